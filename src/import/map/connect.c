/* SPDX-License-Identifier: MIT */
/* Reduces an imported graph to a network in which hosts can reach each other. Links get their endpoints,
 * loops, parallel links and external sites disappear, and one connected component is chosen for gossip. */
#include <string.h>

#include "import/map/map.h"
#include "topo/graph.h"
#include "topo/topology.h"

/* More routers than a live run or a simulation can handle. The limit also bounds the work in this file. */
enum { SITES_MAX = 10000 };

/* Enter the sites into @index by their ids, and report missing and duplicate ids. */
static void index_sites(struct gn_map *m, struct gn_names *index)
{
	for (uint32_t i = 0; i < m->n_sites; i++) {
		const struct gn_map_site *s = &m->sites[i];

		if (!s->id)
			gn_diag_error(m->diag, s->at, "a node in the imported graph has no id");
		else if (!gn_map_add_name(index, s->id, i))
			gn_diag_error(m->diag, s->at, "the node on line %u has the same id, \"%s\"",
				      m->sites[gn_names_find(index, s->id)->first].at.line, s->id);
	}
}

static void resolve(struct gn_map *m, struct gn_map_link *link, const struct gn_names *index)
{
	static const char *const words[] = { "source", "target" };

	for (int end = 0; end < 2; end++) {
		const char *id = link->ends[end];
		const struct gn_name *found = id ? gn_names_find(index, id) : NULL;

		if (found)
			link->site[end] = found->first;
		else if (id)
			gn_diag_error(m->diag, link->end_at[end], "no node has the id \"%s\"", id);
		else
			gn_diag_error(m->diag, link->at, "an edge in the imported graph has no %s",
				      words[end]);
	}
}

static int compare_links(const void *pa, const void *pb)
{
	const struct gn_map_link *a = pa, *b = pb;
	const uint32_t ka[] = { GN_MIN(a->site[0], a->site[1]), GN_MAX(a->site[0], a->site[1]) };
	const uint32_t kb[] = { GN_MIN(b->site[0], b->site[1]), GN_MAX(b->site[0], b->site[1]) };

	for (int i = 0; i < 2; i++) {
		if (ka[i] != kb[i])
			return ka[i] < kb[i] ? -1 : 1;
	}
	if (a->at.line != b->at.line)
		return a->at.line < b->at.line ? -1 : 1;
	return (a->at.col > b->at.col) - (a->at.col < b->at.col);
}

/* Merge a parallel link direction into @into. Rates add up if all are known; delay, jitter and loss come
 * from the direction with the lowest delay. Return: true if both directions were defined. */
static bool merge_direction(struct gn_map_direction *into, const struct gn_map_direction *other)
{
	const bool shorter = other->has_delay && (!into->has_delay || other->delay < into->delay);

	if (!other->given)
		return false;
	if (!into->given) {
		*into = *other;
		return false;
	}
	into->rate_bps = into->rate_bps && other->rate_bps ? into->rate_bps + other->rate_bps : 0;
	into->rate_bps = GN_MIN(into->rate_bps, (uint64_t)GN_IMPORT_RATE_MAX);
	if (shorter) {
		into->delay = other->delay;
		into->jitter = other->jitter;
		into->loss_ppm = other->loss_ppm;
	}
	into->has_delay |= other->has_delay;
	return true;
}

/* In a directed graph, two opposite edges are the two directions of one link. Return: true if the links
 * are parallel. */
static bool merge_links(struct gn_map_link *into, const struct gn_map_link *other)
{
	const int reversed = into->site[0] != other->site[0];
	bool parallel = false;

	for (int d = 0; d < 2; d++)
		parallel |= merge_direction(&into->dir[d], &other->dir[d ^ reversed]);
	return parallel;
}

bool gn_map_same_ends(const struct gn_map_link *a, const struct gn_map_link *b)
{
	return GN_MIN(a->site[0], a->site[1]) == GN_MIN(b->site[0], b->site[1]) &&
	       GN_MAX(a->site[0], a->site[1]) == GN_MAX(b->site[0], b->site[1]);
}

/* Links are bidirectional, so an edge without a reverse edge defines both directions. */
static void complete_directions(struct gn_map *m)
{
	uint32_t n = 0;

	for (size_t i = 0; i < m->n_links; i++) {
		struct gn_map_direction *dir = m->links[i].dir;

		n += !dir[0].given || !dir[1].given;
		if (!dir[0].given)
			dir[0] = dir[1];
		if (!dir[1].given)
			dir[1] = dir[0];
	}
	if (n)
		gn_map_warn(m, "%u directed %s without a reverse edge imported as %s", n,
			    n == 1 ? "edge" : "edges", n == 1 ? "a symmetric link" : "symmetric links");
}

static size_t count_hosts(const struct gn_map *m)
{
	size_t n = 0;

	for (size_t i = 0; i < m->n_sites; i++)
		n += m->sites[i].role == GN_MAP_HOST;
	return n;
}

static void drop_loops_and_parallels(struct gn_map *m)
{
	const bool has_hosts = count_hosts(m) > 0;
	uint32_t loops = 0, parallels = 0;
	size_t n = 0;

	if (m->n_links)
		qsort(m->links, m->n_links, sizeof(*m->links), compare_links);
	for (size_t i = 0; i < m->n_links; i++) {
		const struct gn_map_link *link = &m->links[i];

		if (link->site[0] == link->site[1] && has_hosts && !m->lab &&
		    !m->sites[link->site[0]].loop.given)
			m->sites[link->site[0]].loop = link->dir[0];
		else if (link->site[0] == link->site[1] && m->n_sites == 1 && !m->lab)
			gn_map_halve_loop(&link->dir[0], &m->host_link);
		else if (link->site[0] == link->site[1])
			loops++;
		else if (n && !m->lab && gn_map_same_ends(&m->links[n - 1], link))
			parallels += merge_links(&m->links[n - 1], link);
		else
			m->links[n++] = *link;
	}
	m->n_links = n;
	if (loops)
		gn_map_warn(m, "ignored %u %s from a node to itself", loops, loops == 1 ? "edge" : "edges");
	if (parallels)
		gn_map_warn(m,
			    "merged %u parallel %s; a merged link has the sum of the rates "
			    "(if all are given) and the lowest delay",
			    parallels, parallels == 1 ? "edge" : "edges");
	complete_directions(m);
}

/* Remove external nodes and group containers, together with their links. */
static void remove_external_sites(struct gn_map *m)
{
	GN_CLEANUP(gn_free_p) uint32_t *to = gn_alloc(m->n_sites, sizeof(*to));
	struct gn_word_list names = { .n = 0 };
	uint32_t n = 0;
	size_t links = 0;

	for (uint32_t i = 0; i < m->n_sites; i++) {
		const struct gn_map_site site = m->sites[i];

		const bool stays = !site.external && !site.container;

		to[i] = stays ? n : GN_NONE;
		if (stays)
			m->sites[n++] = site;
		else if (site.external && !m->measured) /* the table reader has already warned */
			gn_word_list_add(&names, *site.label ? site.label : site.id);
	}
	for (size_t i = 0; i < m->n_links; i++) {
		struct gn_map_link link = m->links[i];

		link.site[0] = to[link.site[0]];
		link.site[1] = to[link.site[1]];
		if (link.site[0] != GN_NONE && link.site[1] != GN_NONE)
			m->links[links++] = link;
	}
	m->n_sites = n;
	m->n_links = links;
	if (names.n)
		gn_map_warn(m, "ignored nodes that are marked as external to the network: %s", names.text);
}

static void count_hosts_per_site(struct gn_map *m)
{
	for (size_t i = 0; i < m->n_links; i++) {
		const uint32_t *ends = m->links[i].site;

		for (int end = 0; end < 2; end++)
			m->sites[ends[end]].hosts += m->sites[ends[!end]].role == GN_MAP_HOST;
	}
}

/* Return the connected component of each site, which the caller frees. A component is identified by its
 * lowest site. The links of hosts count only if @through_hosts is true. */
static uint32_t *label_components(const struct gn_map *m, bool through_hosts)
{
	uint32_t *parent = gn_alloc(m->n_sites, sizeof(*parent));

	for (uint32_t v = 0; v < m->n_sites; v++)
		parent[v] = v;
	for (size_t i = 0; i < m->n_links; i++) {
		const uint32_t *ends = m->links[i].site;
		const uint32_t a = gn_find_root(parent, ends[0]), b = gn_find_root(parent, ends[1]);

		if (through_hosts ||
		    (m->sites[ends[0]].role != GN_MAP_HOST && m->sites[ends[1]].role != GN_MAP_HOST))
			parent[GN_MAX(a, b)] = GN_MIN(a, b);
	}
	for (uint32_t v = 0; v < m->n_sites; v++)
		parent[v] = gn_find_root(parent, v);
	return parent;
}

/* Hosts do not forward, so a host becomes a router if routers and switches do not connect its neighbors. */
static void promote_forwarding_hosts(struct gn_map *m)
{
	GN_CLEANUP(gn_free_p) uint32_t *component = label_components(m, false);
	GN_CLEANUP(gn_free_p) uint32_t *attached_to = gn_alloc(m->n_sites, sizeof(*attached_to));
	struct gn_word_list names = { .n = 0 };

	for (uint32_t v = 0; v < m->n_sites; v++)
		attached_to[v] = GN_NONE;
	for (size_t i = 0; i < 2 * m->n_links; i++) {
		const uint32_t v = m->links[i / 2].site[i % 2],
			       part = component[m->links[i / 2].site[1 - i % 2]];

		if (m->sites[v].role == GN_MAP_HOST && attached_to[v] != GN_NONE && attached_to[v] != part) {
			m->sites[v].role = GN_MAP_ROUTER;
			m->sites[v].transit = false;
			gn_word_list_add(&names, m->sites[v].id);
		}
		attached_to[v] = part;
	}
	if (names.n)
		gn_map_warn(m, "hosts that join parts of the network were imported as routers: %s",
			    names.text);
}

/* Choose the component with the most of the file's own hosts, if it has two. @sizes is scratch space. */
static void choose_own_hosts(struct gn_map *m, uint32_t *sizes)
{
	uint32_t best = 0;

	memset(sizes, 0, m->n_sites * sizeof(*sizes));
	for (uint32_t v = 0; v < m->n_sites; v++)
		sizes[m->sites[v].component] += m->sites[v].role == GN_MAP_HOST;
	for (uint32_t v = 0; v < m->n_sites; v++)
		best = sizes[v] > sizes[best] ? v : best;
	m->own_hosts = sizes[best] >= 2;
	if (m->own_hosts)
		m->component = best;
	else if (!m->component_sites)
		gn_diag_error(m->diag, GN_FILE_START,
			      "no link connects two nodes; gossip needs two connected hosts");
	else if (sizes[best])
		gn_map_warn(m, "gossip needs two connected hosts, so the group \"" GN_IMPORT_GROUP
			       "\" was added");
}

/* Assign each site to its connected component and find the largest component. */
static void find_components(struct gn_map *m)
{
	GN_CLEANUP(gn_free_p) uint32_t *component = label_components(m, true);
	GN_CLEANUP(gn_free_p) uint32_t *sizes = gn_alloc(m->n_sites, sizeof(*sizes));
	uint32_t components = 0;
	bool has_host_sites = false;

	for (uint32_t v = 0; v < m->n_sites; v++)
		has_host_sites |= !m->sites[v].transit;
	/* If all sites are transit nodes, attach hosts to them anyway. */
	for (uint32_t v = 0; v < m->n_sites; v++)
		m->sites[v].transit &= has_host_sites || m->sites[v].role == GN_MAP_HOST;
	for (uint32_t v = 0; v < m->n_sites; v++) {
		uint32_t root = m->sites[v].component = component[v];

		components += root == v;
		sizes[root] += !m->sites[v].transit;
	}
	for (uint32_t v = 0; v < m->n_sites; v++) {
		if (sizes[v] > m->component_sites) {
			m->component = v;
			m->component_sites = sizes[v];
		}
	}
	choose_own_hosts(m, sizes);
	if (components > 1 && m->own_hosts)
		gn_map_warn(
			m,
			"the network has %u disconnected components; gossip runs only in the one with the most hosts",
			components);
	else if (components > 1)
		gn_map_warn(m,
			    "the network has %u disconnected components; hosts are attached "
			    "only to the largest, which has %u sites",
			    components, m->component_sites);
}

static void finish_link(struct gn_map_link *link)
{
	link->dir[0].given = true;
	if (!link->dir[0].rate_bps)
		link->dir[0].rate_bps = gn_round_rate(link->speed * link->unit);
	if (!link->directed)
		link->dir[1] = link->dir[0];
}

void gn_map_connect(struct gn_map *m)
{
	struct gn_names index = { 0 };

	if (m->n_sites - count_hosts(m) > SITES_MAX) {
		gn_diag_error(m->diag, m->sites[SITES_MAX].at, "the network has more than %d sites",
			      SITES_MAX);
		return;
	}
	index_sites(m, &index);
	for (size_t i = 0; i < m->n_links; i++) {
		resolve(m, &m->links[i], &index);
		finish_link(&m->links[i]);
	}
	gn_names_done(&index);
	if (gn_diag_has_errors(m->diag))
		return;
	remove_external_sites(m);
	if (!m->n_sites) {
		gn_diag_error(m->diag, GN_FILE_START,
			      "every node in this file is marked as external to the network (Internal 0)");
		return;
	}
	drop_loops_and_parallels(m);
	promote_forwarding_hosts(m);
	count_hosts_per_site(m);
	find_components(m);
}
