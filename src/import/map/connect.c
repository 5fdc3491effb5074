/* SPDX-License-Identifier: MIT */
/*
 * Completes the graph of an imported network: connects its sites, accounts for the edges from a site to
 * itself, and estimates missing delays.
 */
#include <math.h>
#include <stdio.h>
#include <string.h>

#include "config/units.h"
#include "import/map/map.h"
#include "topo/graph.h"
#include "topo/cities.h"
#include "topo/topology.h"

/*
 * In Shadow, the edge from a site to itself is the path between two hosts at that site, and it adds nothing
 * to other paths. To get the same delays, half of its delay is moved from the site's links to other sites
 * onto the link of each host. That also shortens paths that lead through the site, so the result is checked.
 */

/* The check takes time cubic in the number of sites. */
enum { CHECKED_SITES_MAX = 256 };

static gn_dur half_loop(const struct gn_map_site *s)
{
	return s->hosts > 1 ? s->loop.delay / 2 : 0;
}

static bool is_host_link(const struct gn_map *m, const struct gn_map_link *link)
{
	return m->sites[link->site[0]].role == GN_MAP_HOST;
}

/* Return the delay that moves from @link, which is between two sites, to the links of their hosts. */
static gn_dur moved_delay(const struct gn_map *m, const struct gn_map_link *link)
{
	return half_loop(&m->sites[link->site[0]]) + half_loop(&m->sites[link->site[1]]);
}

/* Fill @d with the lowest delays between the first @n sites, before or after the move (Floyd-Warshall). */
static void find_distances(const struct gn_map *m, size_t n, bool moved, gn_dur *d)
{
	for (size_t i = 0; i < n * n; i++)
		d[i] = GN_NEVER / 2;
	for (size_t i = 0; i < m->n_links; i++) {
		const struct gn_map_link *link = &m->links[i];

		for (int e = 0; e < 2 && !is_host_link(m, link); e++)
			d[link->site[e] * n + link->site[!e]] =
				link->dir[e].delay - (moved ? moved_delay(m, link) : 0);
	}
	for (size_t k = 0; k < n; k++) {
		for (size_t a = 0; a < n; a++) {
			for (size_t b = 0; b < n; b++)
				d[a * n + b] = GN_MIN(d[a * n + b], d[a * n + k] + d[k * n + b]);
		}
	}
}

/* Return true if the move keeps the delay between all hosts at different sites. */
static bool keeps_delays(const struct gn_map *m, size_t n)
{
	if (n > CHECKED_SITES_MAX)
		return false;
	for (size_t i = 0; i < m->n_links; i++) {
		const struct gn_map_link *link = &m->links[i];

		if (!is_host_link(m, link) &&
		    GN_MIN(link->dir[0].delay, link->dir[1].delay) < moved_delay(m, link))
			return false;
	}
	GN_CLEANUP(gn_free_p) gn_dur *before = gn_alloc(2 * n * n, sizeof(*before));
	gn_dur *after = before + n * n;

	find_distances(m, n, false, before);
	find_distances(m, n, true, after);
	for (size_t i = 0; i < n * n; i++) {
		const struct gn_map_site *a = &m->sites[i / n], *b = &m->sites[i % n];

		if (a != b && a->hosts && b->hosts && a->component == b->component &&
		    before[i] != after[i] + half_loop(a) + half_loop(b))
			return false;
	}
	return true;
}

/* Give a host's @link half of the delay, jitter and loss of @loop, the path between two hosts at a site. */
static void halve_loop(const struct gn_map_direction *loop, struct gn_map_direction *link)
{
	link->delay = loop->delay / 2;
	link->jitter = loop->jitter / 2;
	link->loss_ppm = (uint32_t)lround(1e6 * (1 - sqrt(1 - loop->loss_ppm / 1e6)));
}

/* With only one site, the loop's jitter and loss can be split between the hosts' links too. */
static void move_delays(struct gn_map *m, bool one_site)
{
	for (size_t i = 0; i < m->n_links; i++) {
		struct gn_map_link *link = &m->links[i];
		const struct gn_map_site *site = &m->sites[link->site[1]];

		for (int d = 0; d < 2; d++) {
			if (!is_host_link(m, link))
				link->dir[d].delay -= moved_delay(m, link);
			else if (one_site)
				halve_loop(&site->loop, &link->dir[d]);
			else
				link->dir[d].delay = half_loop(site);
		}
	}
	if (one_site && !m->own_hosts)
		halve_loop(&m->sites[0].loop, &m->host_link);
}

/* Turn the edges from sites to themselves into the delay between the file's hosts at each site. All links
 * must have their delays. */
static void apply_loops(struct gn_map *m)
{
	bool any = false, delay = false, impaired = false;
	size_t n = 0; /* the sites come before the hosts */

	for (; n < m->n_sites && m->sites[n].role != GN_MAP_HOST; n++) {
		const struct gn_map_site *s = &m->sites[n];

		any |= s->loop.given;
		delay |= half_loop(s) > 0;
		impaired |= s->hosts > 1 && (s->loop.jitter || s->loop.loss_ppm);
	}
	if (!any)
		return;
	const bool exact = !delay || keeps_delays(m, n);

	if (exact)
		move_delays(m, n == 1);
	if (!exact)
		gn_map_warn(
			m,
			"ignored the edges from a node to itself, to keep the delays between nodes; hosts at the same node have no delay between them");
	else if (n > 1 && impaired)
		gn_map_warn(m, "ignored the jitter and loss of the edges from a node to itself");
	if (exact && n > 1 && delay)
		gn_map_warn(
			m,
			"where hosts share a node, half of the node's delay to itself was moved from its edges to the hosts' links; the delays between hosts are those of the file");
	else if (exact && n > 1)
		gn_map_warn(m, "ignored the edges from a node to itself");
}

/* Estimates missing link delays from the coordinates of the sites, and clamps link values to what netem
 * supports. */

static const double degree = M_PI / 180;

/* Limits on the relaxation passes that position the sites without coordinates. */
enum { SWEEPS = 1000, STEPS_MAX = 10000000 };

struct vector {
	double x, y, z;
};

static struct vector vector_of(const struct gn_map_site *s)
{
	double latitude = s->latitude * degree, longitude = s->longitude * degree;

	return (struct vector){ cos(latitude) * cos(longitude), cos(latitude) * sin(longitude),
				sin(latitude) };
}

static bool is_located(const struct gn_map_site *s)
{
	return (s->has_latitude && s->has_longitude) || s->interpolated;
}

/* Move site @s to the spherical centroid of its located neighbors. Return: false if there are none or
 * their positions cancel out. */
static bool move_to_centroid(struct gn_map *m, uint32_t s, const uint32_t *first, const uint32_t *neighbors)
{
	struct gn_map_site *site = &m->sites[s];
	struct vector sum = { 0 };

	for (uint32_t i = first[s]; i < first[s + 1]; i++) {
		const struct gn_map_site *other = &m->sites[neighbors[i]];
		struct vector v = is_located(other) ? vector_of(other) : (struct vector){ 0 };

		sum = (struct vector){ sum.x + v.x, sum.y + v.y, sum.z + v.z };
	}
	if (hypot(hypot(sum.x, sum.y), sum.z) < 1e-9)
		return false;
	site->latitude = atan2(sum.z, hypot(sum.x, sum.y)) / degree;
	site->longitude = atan2(sum.y, sum.x) / degree;
	return true;
}

/* Build adjacency lists: the neighbors of site s are at the indexes from first[s] up to, but excluding,
 * first[s + 1]. */
static void list_neighbors(const struct gn_map *m, uint32_t *first, uint32_t *neighbors)
{
	for (size_t i = 0; i < m->n_links; i++) {
		first[m->links[i].site[0] + 1]++;
		first[m->links[i].site[1] + 1]++;
	}
	for (size_t s = 0; s < m->n_sites; s++)
		first[s + 1] += first[s];
	for (size_t i = m->n_links; i-- > 0;) {
		const uint32_t *site = m->links[i].site;

		/* Fill each list from its end. This leaves the start of list s in first[s + 1]. */
		neighbors[--first[site[0] + 1]] = site[1];
		neighbors[--first[site[1] + 1]] = site[0];
	}
	for (size_t s = 0; s < m->n_sites; s++)
		first[s] = first[s + 1];
	first[m->n_sites] = 2 * (uint32_t)m->n_links;
}

/*
 * Position each site without coordinates at the centroid of its neighbors, as if the links were springs,
 * so that a chain of such sites is spread evenly between its ends. Initial positions propagate outward
 * from the located sites.
 */
static void interpolate(struct gn_map *m, const uint32_t *first, const uint32_t *neighbors)
{
	bool more = true;

	while (more) {
		more = false;
		for (uint32_t s = 0; s < m->n_sites; s++) {
			if (is_located(&m->sites[s]) || !move_to_centroid(m, s, first, neighbors))
				continue;
			more = m->sites[s].interpolated = true;
		}
	}
	size_t sweeps = GN_MIN((size_t)SWEEPS, STEPS_MAX / (2 * m->n_links + 1) + 1);

	for (size_t i = 0; i < sweeps; i++) {
		for (uint32_t s = 0; s < m->n_sites; s++) {
			if (m->sites[s].interpolated)
				move_to_centroid(m, s, first, neighbors);
		}
	}
}

static void warn_interpolated(struct gn_map *m)
{
	char names[3000] = "", more[40] = "";
	size_t used = 0;
	uint32_t n = 0, unnamed = 0;

	for (size_t s = 0; s < m->n_sites; s++) {
		const struct gn_map_site *site = &m->sites[s];
		const char *name = *site->label ? site->label : site->id;

		if (!site->interpolated)
			continue;
		n++;
		if (unnamed || strlen(name) + 3 > sizeof(names) - used)
			unnamed++; /* never truncate a name */
		else
			used += (size_t)snprintf(names + used, sizeof(names) - used, "%s%s",
						 n > 1 ? ", " : "", name);
	}
	if (unnamed)
		snprintf(more, sizeof(more), " and %u more", unnamed);
	if (n)
		gn_map_warn(m, "%u %s without coordinates placed midway between %s neighbors: %s%s", n,
			    n == 1 ? "site" : "sites", n == 1 ? "its" : "their", names, more);
}

static void locate(struct gn_map *m)
{
	GN_CLEANUP(gn_free_p) uint32_t *first = gn_alloc(m->n_sites + 1, sizeof(*first));
	GN_CLEANUP(gn_free_p) uint32_t *neighbors = gn_alloc(2 * m->n_links, sizeof(*neighbors));

	list_neighbors(m, first, neighbors);
	interpolate(m, first, neighbors);
	warn_interpolated(m);
}

static double distance_km(const struct gn_map_site *a, const struct gn_map_site *b)
{
	return gn_distance_km((struct gn_position){ a->latitude, a->longitude },
			      (struct gn_position){ b->latitude, b->longitude });
}

static bool has_delays(const struct gn_map_link *link)
{
	return link->dir[0].has_delay && link->dir[1].has_delay;
}

/* Fill in a missing delay from the distance, or else from --delay (@given). Return: false if neither is
 * available. */
static bool estimate_delay(struct gn_map *m, struct gn_map_link *link, const gn_dur *given)
{
	const struct gn_map_site *a = &m->sites[link->site[0]], *b = &m->sites[link->site[1]];
	const bool located = is_located(a) && is_located(b);

	if (has_delays(link))
		return true;
	if (!located && !given)
		return false;
	const gn_dur delay =
		located ? (gn_dur)llround(distance_km(a, b) / GN_FIBER_KM_PER_MS * 1e3) * GN_USEC : *given;

	for (int d = 0; d < 2; d++) {
		if (!link->dir[d].has_delay)
			link->dir[d].delay = delay;
	}
	m->by_distance += located;
	return true;
}

static void estimate_delays(struct gn_map *m, const gn_dur *given)
{
	struct gn_location first = { 0 };
	uint32_t n = 0;

	for (size_t i = 0; i < m->n_links; i++) {
		if (estimate_delay(m, &m->links[i], given))
			continue;
		first = n++ ? first : m->links[i].at;
	}
	if (n)
		gn_diag_error(m->diag, first,
			      "%u %s neither a delay nor coordinates at both ends; set a "
			      "default delay, such as --delay 5ms",
			      n, n == 1 ? "link has" : "links have");
}

/* Limit the jitter to the delay, because a packet cannot arrive before it is sent. */
static void clamp_jitter(struct gn_map *m)
{
	uint32_t n = 0;

	for (size_t i = 0; i < m->n_links; i++) {
		bool beyond = false;

		for (int d = 0; d < 2; d++) {
			struct gn_map_direction *dir = &m->links[i].dir[d];
			const gn_dur most = GN_MIN(dir->delay, (gn_dur)INT32_MAX);

			beyond |= dir->jitter > most;
			dir->jitter = GN_MIN(dir->jitter, most);
		}
		n += beyond;
	}
	if (n)
		gn_map_warn(m, "%u %s more jitter than delay; the jitter was reduced to the delay", n,
			    n == 1 ? "link has" : "links have");
}

/* netem's queue limit is a 32-bit packet count, and the smallest packet has 42 bytes. */
static void drop_rates_beyond_netem(struct gn_map *m)
{
	uint32_t n = 0;

	for (size_t i = 0; i < m->n_links; i++) {
		bool beyond = false;

		for (int d = 0; d < 2; d++) {
			struct gn_map_direction *dir = &m->links[i].dir[d];

			if ((double)dir->delay / 1e9 * (double)dir->rate_bps / (42 * 8) < 4e9)
				continue;
			dir->rate_bps = 0;
			beyond = true;
		}
		n += beyond;
	}
	if (n)
		gn_map_warn(m,
			    "removed the rate limit of %u %s whose bandwidth-delay "
			    "product is too large for netem",
			    n, n == 1 ? "link" : "links");
}

/* Parse --delay. Return: false after reporting an error. */
static bool parse_delay_option(struct gn_map *m, gn_dur *ret)
{
	const char *unit;

	if (gn_unit_parse(GN_QUANTITY_DURATION, m->options->delay, ret, &unit) == GN_UNIT_OK &&
	    *ret <= 3600 * GN_SEC)
		return true;
	gn_diag_error(m->diag, (struct gn_location){ 0 },
		      "--delay %s: expected a duration such as 5ms, at most 60m", m->options->delay);
	return false;
}

void gn_map_estimate_delays(struct gn_map *m)
{
	const char *text = m->options->delay;
	gn_dur given = 0;
	bool needed = false;

	if (text && !parse_delay_option(m, &given))
		return;
	for (size_t i = 0; i < m->n_links; i++)
		needed |= !has_delays(&m->links[i]);
	if (m->lab && needed && !text)
		gn_map_warn(m, "the links of the lab have no delay; use --delay to set one");
	if (needed && !m->lab)
		locate(m);
	estimate_delays(m, text || m->lab ? &given : NULL);
	apply_loops(m);
	clamp_jitter(m);
	drop_rates_beyond_netem(m);
}

/* Resolves the endpoints of the imported links, merges parallel links and finds the connected components. */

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
			halve_loop(&link->dir[0], &m->host_link);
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
	if (!m->n_sites)
		gn_diag_error(m->diag, GN_FILE_START,
			      "every node in this file is marked as external to the network (Internal 0)");
	if (gn_diag_has_errors(m->diag))
		return;
	drop_loops_and_parallels(m);
	promote_forwarding_hosts(m);
	count_hosts_per_site(m);
	find_components(m);
}
