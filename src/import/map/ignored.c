/* SPDX-License-Identifier: MIT */
/* Warns about the parts of an imported file that its parser did not use. */
#include <string.h>

#include "import/map/map.h"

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
