/* SPDX-License-Identifier: MIT */
/* Settles the timing of the imported links. A missing delay is estimated from the coordinates of the sites;
 * the delay then limits the jitter and the rate that a link can have. */
#include <math.h>
#include <string.h>

#include "config/units.h"
#include "import/map/map.h"
#include "topo/cities.h"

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
	/* Each offset starts at the end of its list, and moves to the start as the list is filled. */
	for (size_t i = 0; i < m->n_links; i++) {
		first[m->links[i].site[0]]++;
		first[m->links[i].site[1]]++;
	}
	for (size_t s = 0; s < m->n_sites; s++)
		first[s + 1] += first[s];
	for (size_t i = m->n_links; i-- > 0;) {
		const uint32_t *site = m->links[i].site;

		neighbors[--first[site[0]]] = site[1];
		neighbors[--first[site[1]]] = site[0];
	}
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
	gn_map_apply_loops(m);
	clamp_jitter(m);
	drop_rates_beyond_netem(m);
}
