/* SPDX-License-Identifier: MIT */
/* The storage of an imported graph: adds its sites, links, names, strings and warnings, and frees them. */
#include "import/map/map.h"

#include <stdarg.h>
#include <string.h>

#include "config/keys.h"
#include "util/utf8.h"

struct gn_map_site *gn_map_add_site(struct gn_map *m, struct gn_location at)
{
	if (gn_diag_oom(m->diag, !gn_grow(&m->sites, m->n_sites, &m->cap_sites, sizeof(*m->sites))))
		return NULL;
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
	if (gn_diag_oom(m->diag, !gn_grow(&m->links, m->n_links, &m->cap_links, sizeof(*m->links))))
		return NULL;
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
