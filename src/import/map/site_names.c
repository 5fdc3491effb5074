/* SPDX-License-Identifier: MIT */
/* Derives valid, unique node names from the labels of imported sites. */
#include <ctype.h>
#include <string.h>

#include "import/map/map.h"
#include "util/transliterate.h"
#include "util/utf8.h"
#include "config/keys.h"

/* Leave room for a numeric suffix that makes the name unique. */
enum { BASE_MAX = GN_NODE_NAME_MAX - 6 };

/* Convert the next UTF-8 character of @s into characters that are valid in a name; *@ret is @buf or a
 * string constant. Return: the number of bytes consumed. */
static size_t next_ascii(const char *s, char buf[6], const char **ret)
{
	uint32_t c = 0;
	const size_t n = gn_utf8_read((const unsigned char *)s, strlen(s), &c);
	const bool kept = c < 0x80 && (isalnum((int)c) || strchr("-_.", (int)c));
	const char *letters = kept ? NULL : gn_transliterate(c, buf);

	if (kept)
		snprintf(buf, 6, "%c", (int)c);
	*ret = kept ? buf : letters ? letters : "_";
	return n;
}

/* Convert @label into a valid name, which is empty if the label has no usable character. */
static void make_name(const char *label, char ret[BASE_MAX + 1])
{
	size_t n = 0, taken;
	const char *letters;
	char buf[6];

	for (; *label; label += taken) {
		taken = next_ascii(label, buf, &letters);
		if (!n && strchr("-._", *letters))
			continue;
		if (n + strlen(letters) > BASE_MAX)
			break;
		if (*letters != '_' || ret[n - 1] != '_')
			n += (size_t)snprintf(ret + n, BASE_MAX + 1 - n, "%s", letters);
	}
	while (n && ret[n - 1] == '_')
		n--;
	ret[n] = '\0';
}

/* Return true if @name is reserved for hosts: the group name followed by digits. */
static bool is_host_name(const char *name)
{
	size_t n = strlen(GN_IMPORT_GROUP);

	return !strncmp(name, GN_IMPORT_GROUP, n) && strspn(name + n, "0123456789") == strlen(name + n);
}

/* The names in use and, in .first of each stem, the next numeric suffix to try. */
struct naming {
	struct gn_names taken, stems;
};

static uint32_t *suffix_counter(struct gn_map *m, struct naming *n, const char *stem)
{
	if (!gn_names_find(&n->stems, stem))
		gn_map_add_name(&n->stems, gn_arena_format(&m->arena, "%s", stem), 1);
	return &n->stems.names[gn_names_find(&n->stems, stem) - n->stems.names].first;
}

static void name_site(struct gn_map *m, struct naming *n, struct gn_map_site *site)
{
	char base[BASE_MAX + 1], name[GN_NODE_NAME_MAX + 1];

	make_name(*site->label ? site->label : site->id, base);
	const char *stem = *base ? base : "place";
	uint32_t *number = suffix_counter(m, n, stem);

	do {
		if (*number == 1)
			snprintf(name, sizeof(name), "%s", stem);
		else
			snprintf(name, sizeof(name), "%s-%u", stem, *number);
		++*number;
	} while ((!m->own_hosts && is_host_name(name)) || gn_names_find(&n->taken, name));
	site->name = gn_arena_format(&m->arena, "%s", name);
	gn_map_add_name(&n->taken, site->name, 0);
}

void gn_map_assign_names(struct gn_map *m)
{
	struct naming n = { 0 };

	/* Hosts come first, so that a host keeps a name that it shares with a site. */
	for (int hosts = 1; hosts >= 0; hosts--) {
		for (size_t i = 0; i < m->n_sites; i++) {
			if ((m->sites[i].role == GN_MAP_HOST) == hosts)
				name_site(m, &n, &m->sites[i]);
		}
	}
	gn_names_done(&n.taken);
	gn_names_done(&n.stems);
}
