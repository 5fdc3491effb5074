/* SPDX-License-Identifier: MIT */
/* Assigns nodes to regions: as the key `region` says, and otherwise evenly. */
#include <ctype.h>
#include <string.h>

#include "topo/layout/layout.h"
#include "util/transliterate.h"

/* An entry of `nodes:`. */
struct entry {
	struct gn_name nodes;
	const struct gn_yaml *choices; /* the list under `region` of a single node; otherwise NULL */
	uint32_t rank;		       /* position of the first entry whose name has the same first word */
	char family[GN_NODE_NAME_MAX + 1]; /* the name without its numbering */
};

struct placement {
	struct gn_planning *p;
	const struct gn_regions *regions;
	const bool *linked; /* by node: it has links of its own */
	struct entry *entries;
	uint32_t n_entries;
	uint32_t hosts[GN_REGIONS_MAX], relatives[GN_REGIONS_MAX]; /* by region: all hosts; the family's */
	uint32_t next;						   /* the region that wins a tie */
};

static void put(struct placement *s, uint32_t node, uint32_t region)
{
	s->p->nodes[node].region = &s->regions->all[region];
	s->hosts[region] += gn_is_end_host(s->p->nodes[node].kind);
}

/* ---- the key `region` ---- */

/* Decode @y like the link key `over`, and store the index of each region in @ret_regions. Return false after
 * reporting an error. */
static bool read_regions(struct gn_planning *p, const struct gn_yaml *y, struct gn_field *ret,
			 uint32_t ret_regions[GN_REGIONS_MAX])
{
	struct gn_key key = *gn_key_find(&gn_link_schema, "over");
	struct gn_yaml only = *y;
	struct gn_raw_link link = { .over.at = NULL };
	bool seen[GN_REGIONS_MAX] = { false };

	key.name = y->key;
	only.next = NULL;
	gn_schema_walk_as(&(struct gn_schema){ .keys = &key, .n = 1 },
			  &(struct gn_yaml){ .kind = GN_YAML_MAP, .first = &only }, &link, &p->arena,
			  p->diag);
	*ret = link.over;
	if (!ret->bad && !ret->n)
		gn_value_error(p, y, "region is empty; name a region, or remove the key");
	for (uint32_t i = 0; !ret->bad && i < ret->n; i++) {
		const struct gn_field *name = (const struct gn_field *)ret->items + i;
		const uint32_t region = gn_planning_find_region(p, name->text, name->at->loc);

		if (region != GN_NONE && seen[region])
			gn_value_error(p, name->at, "%s is listed twice; use a weight, as in {%s: 2}",
				       name->text, name->text);
		if (region == GN_NONE || seen[region])
			return false;
		seen[region] = true;
		ret_regions[i] = region;
	}
	return !ret->bad && ret->n;
}

static bool has_weights(const struct gn_yaml *y)
{
	for (const struct gn_yaml *item = y->first; item; item = item->next)
		if (item->key || item->kind == GN_YAML_MAP)
			return true;
	return false;
}

/* Place the first node from *@next on that its class has not placed. Such a node must exist. */
static void put_next(struct placement *s, uint32_t *next, uint32_t region)
{
	while (s->p->nodes[*next].region)
		++*next;
	put(s, *next, region);
}

/* Place the remaining nodes of an entry that has the key `region`, except a single node that has a choice. */
static void place_as_written(struct placement *s, const struct gn_yaml *y, struct entry *e)
{
	uint32_t regions[GN_REGIONS_MAX], v = e->nodes.first, left = 0;
	struct gn_field names;

	for (uint32_t i = 0; i < e->nodes.count; i++)
		left += !s->p->nodes[v + i].region;
	if (y->kind == GN_YAML_SCALAR) {
		const uint32_t region = gn_planning_find_region(s->p, y->text, y->loc);

		while (region != GN_NONE && left--)
			put_next(s, &v, region);
		return;
	}
	if (!read_regions(s->p, y, &names, regions))
		return;
	if (has_weights(y)) {
		const struct gn_field *weights = names.items;
		uint64_t shares[GN_REGIONS_MAX] = { 0 };

		for (uint32_t i = 0; i < names.n; i++)
			shares[i] = weights[i].number;
		gn_planning_apportion(shares, names.n, left);
		for (uint32_t i = 0; i < names.n; i++)
			while (shares[i]--)
				put_next(s, &v, regions[i]);
		return;
	}
	if (e->nodes.count == 1 && names.n > 1) {
		e->choices = y;
		return;
	}
	for (uint32_t i = 0; i < left; i++)
		put_next(s, &v, regions[i % names.n]);
}

static void place_classes(struct placement *s, const struct gn_field *classes)
{
	for (uint32_t i = 0; i < classes->n; i++) {
		const struct gn_raw_class *c = (const struct gn_raw_class *)classes->items + i;
		struct gn_name name;

		if (c->shape.raw.bad || !c->region.at || !gn_names_resolve(&s->p->names, c->name.text, &name))
			continue;
		const uint32_t region = gn_planning_find_region(s->p, c->region.text, c->region.at->loc);

		for (uint32_t v = name.first; region != GN_NONE && v < name.first + name.count; v++)
			if (gn_name_includes(&name, v) && !s->p->nodes[v].region)
				put(s, v, region);
	}
}

/* ---- even spreading ---- */

/* Remove the digits and the words of one letter, so that kafka-1, kafka-2 and kafka-a are one family. */
static void family_of(const char *name, char *ret)
{
	for (const char *c = name; *c; c++) {
		const bool alone =
			(c == name || !isalpha((unsigned char)c[-1])) && !isalpha((unsigned char)c[1]);

		if (isalpha((unsigned char)*c) && (!alone || c == name))
			*ret++ = *c;
	}
	*ret = '\0';
}

/* Give entries whose names start with the same word, such as db-primary and db-replica, the same rank. */
static void rank_entries(struct placement *s)
{
	GN_CLEANUP(gn_names_done) struct gn_names words = { 0 };
	GN_CLEANUP(gn_arena_done) struct gn_arena scratch = { 0 };

	for (uint32_t i = 0; i < s->n_entries; i++) {
		struct entry *e = &s->entries[i];
		const char *name = e->nodes.text;
		const struct gn_name word = {
			.text = gn_arena_copy(&scratch, name, strcspn(name, "-_.0123456789")), .first = i
		};
		const struct gn_name *earlier = gn_names_add(&words, &word);

		e->rank = earlier ? earlier->first : i;
		family_of(name, e->family);
	}
}

static int compare_entries(const void *pa, const void *pb)
{
	const struct entry *a = pa, *b = pb;
	const int order =
		a->rank != b->rank ? gn_compare_ids(&a->rank, &b->rank) : strcmp(a->family, b->family);

	return order ? order : strverscmp(a->nodes.text, b->nodes.text);
}

static bool may_choose(const struct entry *e, const struct gn_region *region)
{
	char buf[GN_NODE_NAME_MAX + 1];

	for (const struct gn_yaml *y = e->choices ? e->choices->first : NULL; y; y = y->next)
		if (!strcmp(gn_place_name(y->text, buf, sizeof(buf)), region->name))
			return true;
	return !e->choices;
}

/* Choose the region with the fewest hosts of the family, then with the fewest hosts. Unless the file places
 * some hosts itself, this deals the hosts to the regions in turn. */
static void choose(struct placement *s, const struct entry *e, uint32_t node)
{
	uint32_t best = GN_NONE;

	for (uint32_t i = 0; i < s->regions->n; i++) {
		const uint32_t r = (s->next + i) % s->regions->n;

		if (!may_choose(e, &s->regions->all[r]))
			continue;
		if (best == GN_NONE || s->relatives[r] < s->relatives[best] ||
		    (s->relatives[r] == s->relatives[best] && s->hosts[r] < s->hosts[best]))
			best = r;
	}
	if (best == GN_NONE)
		return;
	put(s, node, best);
	s->relatives[best]++;
	s->next = best + 1;
}

/* Place the remaining hosts of the entries from @first up to @end, which are one family. */
static void spread_family(struct placement *s, const struct entry *first, const struct entry *end)
{
	const struct gn_node *nodes = s->p->nodes;

	memset(s->relatives, 0, s->regions->n * sizeof(*s->relatives));
	for (const struct entry *e = first; e < end; e++)
		for (uint32_t v = e->nodes.first; gn_name_includes(&e->nodes, v); v++)
			if (nodes[v].region)
				s->relatives[nodes[v].region - s->regions->all]++;
	for (const struct entry *e = first; e < end; e++)
		for (uint32_t v = e->nodes.first; gn_name_includes(&e->nodes, v); v++)
			if (!nodes[v].region &&
			    (e->choices || (!s->linked[v] && gn_is_end_host(nodes[v].kind))))
				choose(s, e, v);
}

static void place_nodes(struct placement *s)
{
	struct gn_planning *p = s->p;
	const struct gn_raw_node *raw = p->raw->nodes.items;

	for (uint32_t i = 0; i < p->raw->nodes.n; i++) {
		struct entry *e = &s->entries[s->n_entries];

		if (raw[i].raw.bad || raw[i].sidecar_of.at ||
		    !gn_names_resolve(&p->names, raw[i].name.text, &e->nodes))
			continue;
		s->n_entries++;
		place_classes(s, &raw[i].classes);
		if (raw[i].region.at)
			place_as_written(s, raw[i].region.at, e);
	}
	rank_entries(s);
	qsort(s->entries, s->n_entries, sizeof(*s->entries), compare_entries);
	for (const struct entry *first = s->entries, *end; first < s->entries + s->n_entries; first = end) {
		for (end = first; end < s->entries + s->n_entries && !strcmp(end->family, first->family);)
			end++;
		spread_family(s, first, end);
	}
}

void gn_planning_place_nodes(struct gn_planning *p)
{
	GN_CLEANUP(gn_free_p) bool *linked = gn_alloc(p->t.n_nodes, sizeof(*linked));
	GN_CLEANUP(gn_free_p) struct entry *entries = gn_alloc(p->raw->nodes.n, sizeof(*entries));
	struct placement s = { .p = p, .regions = p->t.regions, .linked = linked, .entries = entries };

	for (uint32_t l = 0; l < p->t.n_links; l++)
		linked[p->links[l].node[0]] = linked[p->links[l].node[1]] = true;
	place_nodes(&s);
}
