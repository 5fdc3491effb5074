/* SPDX-License-Identifier: MIT */
/*
 * Converts the edges from a site to itself. In Shadow, such an edge is the path between two hosts at that
 * site, and it adds nothing to other paths. To get the same delays, half of its delay is moved from the
 * site's links to other sites onto the link of each host. That also shortens paths that lead through the
 * site, so the result is checked.
 */
#include <math.h>

#include "import/map/map.h"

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

void gn_map_halve_loop(const struct gn_map_direction *loop, struct gn_map_direction *link)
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
				gn_map_halve_loop(&site->loop, &link->dir[d]);
			else
				link->dir[d].delay = half_loop(site);
		}
	}
	if (one_site && !m->own_hosts)
		gn_map_halve_loop(&m->sites[0].loop, &m->host_link);
}

void gn_map_apply_loops(struct gn_map *m)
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
