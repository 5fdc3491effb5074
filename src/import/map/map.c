/* SPDX-License-Identifier: MIT */
#include "import/map/map.h"

#include <stdarg.h>
#include <string.h>

#include "config/keys.h"
#include "util/utf8.h"

struct gn_map_site *gn_map_add_site(struct gn_map *m, struct gn_location at)
{
	if (gn_grow(&m->sites, m->n_sites, &m->cap_sites, sizeof(*m->sites))) {
		m->diag->no_memory = true;
		return NULL;
	}
	m->sites[m->n_sites] = (struct gn_map_site){ .label = "", .at = at };
	return &m->sites[m->n_sites++];
}

bool gn_map_links_fit(struct gn_map *m, uint64_t n, struct gn_location at)
{
	if (!m->full && n > GN_LINKS_MAX - m->n_links) {
		gn_diag_error(
			m->diag, at,
			"the network has more than %d links, which is the limit of a topology; import a part of it",
			GN_LINKS_MAX);
		m->full = true;
	}
	return !m->full;
}

struct gn_map_link *gn_map_add_link(struct gn_map *m, struct gn_location at)
{
	if (!gn_map_links_fit(m, 1, at))
		return NULL;
	if (gn_grow(&m->links, m->n_links, &m->cap_links, sizeof(*m->links))) {
		m->diag->no_memory = true;
		return NULL;
	}
	m->links[m->n_links] = (struct gn_map_link){ .at = at, .end_at = { at, at } };
	return &m->links[m->n_links++];
}

bool gn_map_add_name(struct gn_names *names, const char *text, uint32_t index)
{
	return !gn_names_add(names, &(struct gn_name){ .text = text, .first = index });
}

void gn_map_done(struct gn_map *m)
{
	free(m->text);
	free(m->sites);
	free(m->links);
	gn_arena_done(&m->arena);
	gn_diag_done(m->diag);
}

void gn_map_warn(struct gn_map *m, const char *fmt, ...)
{
	char text[4096];
	va_list ap;

	va_start(ap, fmt);
	vsnprintf(text, sizeof(text), fmt, ap);
	va_end(ap);
	/* Truncation may have split a UTF-8 character, which would make the topology invalid. */
	gn_diag_lines_add(m->warnings, gn_strdup(gn_map_strndup(m, text, strlen(text))));
}

char *gn_map_strndup(struct gn_map *m, const char *s, size_t n)
{
	const unsigned char *in = (const unsigned char *)s;
	char *out = gn_arena_alloc(&m->arena, n + 1), *end = out;
	size_t len;

	for (size_t i = 0; i < n; i += len ? len : 1) {
		uint32_t c = 0;

		len = gn_utf8_read(in + i, n - i, &c);
		if (gn_utf8_is_printable(c))
			end += gn_utf8_write(c, end);
		else
			*end++ = ' ';
	}
	while (end > out && end[-1] == ' ')
		end--;
	*end = '\0';
	return out;
}

/* ---- ignored input ---- */

/* LIST_BYTES leaves room for two lists in one warning. */
enum { WORD_MAX = 100, LIST_BYTES = 2000 };

/* Drawing attributes are irrelevant to the network, so they are ignored without a warning. */
static bool is_drawing(const char *key)
{
	return gn_is_one_of(
		key,
		" graphics labelgraphics color colour fillcolor fontcolor fontname fontsize fontstyle "
		"shape style pos position thickness x y z width height penwidth size viz pencolor arrowhead arrowtail dir "
		"labelloc labeldistance labelangle rank rankdir layout splines overlap bgcolor ");
}

void gn_map_ignore(struct gn_map *m, enum gn_ignored kind, const char *name)
{
	struct gn_ignored_words *list = &m->ignored[kind];

	if (!*name || list->more || is_drawing(name))
		return;
	for (size_t i = 0; i < list->n; i++) {
		if (!strncasecmp(list->words[i], name, WORD_MAX))
			return;
	}
	list->more = list->n == GN_ARRAY_LEN(list->words);
	if (!list->more)
		list->words[list->n++] = gn_map_strndup(m, name, strnlen(name, WORD_MAX));
}

/* Format @list after @title. Return: @buf, which is empty if the list is. */
static const char *format_list(const struct gn_ignored_words *list, const char *title, char buf[LIST_BYTES])
{
	size_t used = 0, i;

	*buf = '\0';
	for (i = 0; i < list->n && used < LIST_BYTES - 2 * WORD_MAX; i++)
		used += (size_t)snprintf(buf + used, LIST_BYTES - used, "%s%s", i ? ", " : title,
					 list->words[i]);
	if (list->more || i < list->n)
		snprintf(buf + used, LIST_BYTES - used, ", and more");
	return buf;
}

void gn_map_warn_ignored(struct gn_map *m)
{
	char nodes[LIST_BYTES], links[LIST_BYTES], text[LIST_BYTES];

	if (*format_list(&m->ignored[GN_IGNORED_OF_FILE], "ignored parts of the file: ", text))
		gn_map_warn(m, "%s", text);
	format_list(&m->ignored[GN_IGNORED_OF_NODE], "of nodes: ", nodes);
	format_list(&m->ignored[GN_IGNORED_OF_LINK], "of links: ", links);
	if (*nodes || *links)
		gn_map_warn(m, "ignored attributes %s%s%s", nodes, *nodes && *links ? "; " : "", links);
	if (*format_list(&m->ignored[GN_IGNORED_COMMAND], "ignored exec commands: ", text))
		gn_map_warn(m, "%s", text);
}
