/* SPDX-License-Identifier: MIT */
/* Derives valid, unique node names from the labels of imported sites. */
#include <ctype.h>
#include <stdio.h>
#include <string.h>

#include "import/map.h"
#include "util/transliterate.h"
#include "util/utf8.h"
#include "topo/names.h"
#include "config/keys.h"
#include "topo/topology.h"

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

/* Set *@ret to the suffix counter of @stem. Return: 0 or -ENOMEM. */
static int suffix_counter(struct gn_map *m, struct naming *n, const char *stem, uint32_t **ret)
{
	const struct gn_name *found = gn_names_find(&n->stems, stem);
	const struct gn_name new = { .text = found ? "" : gn_arena_format(&m->arena, "%s", stem),
				     .first = 1 };

	if (!found && (!new.text || gn_names_add(&n->stems, &new, &found)))
		return -ENOMEM;
	*ret = &n->stems.names[found ? (size_t)(found - n->stems.names) : n->stems.n - 1].first;
	return 0;
}

static int name_site(struct gn_map *m, struct naming *n, struct gn_map_site *site)
{
	char base[BASE_MAX + 1], name[GN_NODE_NAME_MAX + 1];
	const struct gn_name *taken;
	uint32_t *number;

	make_name(*site->label ? site->label : site->id, base);
	const char *stem = *base ? base : "place";
	int r = suffix_counter(m, n, stem, &number);

	if (r)
		return r;
	do {
		if (*number == 1)
			snprintf(name, sizeof(name), "%s", stem);
		else
			snprintf(name, sizeof(name), "%s-%u", stem, *number);
		++*number;
	} while ((!m->own_hosts && is_host_name(name)) || gn_names_find(&n->taken, name));
	const struct gn_name own = { .text = gn_arena_format(&m->arena, "%s", name) };

	site->name = own.text;
	return own.text ? gn_names_add(&n->taken, &own, &taken) : -ENOMEM;
}

int gn_map_assign_names(struct gn_map *m)
{
	struct naming n = { 0 };
	int r = 0;

	/* Hosts come first, so that a host keeps a name that it shares with a site. */
	for (int hosts = 1; hosts >= 0; hosts--) {
		for (size_t i = 0; !r && i < m->n_sites; i++) {
			if ((m->sites[i].role == GN_MAP_HOST) == hosts)
				r = name_site(m, &n, &m->sites[i]);
		}
	}
	gn_names_done(&n.taken);
	gn_names_done(&n.stems);
	return r;
}
