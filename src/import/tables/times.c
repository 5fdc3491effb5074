/* SPDX-License-Identifier: MIT */
#include "import/tables/times.h"

#include <math.h>
#include <string.h>

#include "util/transliterate.h"
#include "util/utf8.h"

static const double longest_ns = 3600e9;

bool gn_is_summary_label(const char *name)
{
	return !strchr(name, ' ') && gn_is_one_of(name, " total sum average avg mean median min max count ");
}

/* Return @name in lowercase, transliterated to ASCII where possible. */
static const char *fold(struct gn_map *m, const char *name)
{
	char *out = gn_arena_alloc(&m->arena, 4 * strlen(name) + 1), *end = out, buf[6];
	size_t n;

	for (; *name; name += n ? n : 1) {
		uint32_t c = 0;

		n = gn_utf8_read((const unsigned char *)name, strlen(name), &c);
		const char *letters = c < 0x80 ? NULL : gn_transliterate(c, buf);

		if (letters)
			end = stpcpy(end, letters);
		else
			end += gn_utf8_write(c, end);
	}
	for (char *c = out; c < end; c++)
		*c = (char)(*c >= 'A' && *c <= 'Z' ? *c | 0x20 : *c);
	return out;
}

static uint32_t add_site(struct gn_site_times *t, const char *name, const char *folded, struct gn_location at)
{
	struct gn_map *m = t->table->m;

	if (t->n == GN_TABLE_SITES_MAX) {
		gn_diag_error(m->diag, at, "the table has more than %d sites", GN_TABLE_SITES_MAX);
		return UINT32_MAX;
	}
	struct gn_map_site *site = gn_map_add_site(m, at);

	if (!site)
		return UINT32_MAX;
	gn_map_add_name(&t->sites, name, t->n);
	gn_map_add_name(&t->folded, folded, t->n);
	site->id = site->label = name;
	return t->n++;
}

uint32_t gn_times_find_site(struct gn_site_times *t, const char *name, bool alike, struct gn_location at)
{
	const struct gn_name *found = gn_names_find(&t->sites, name);

	if (found)
		return found->first;
	const char *folded = fold(t->table->m, name);

	found = alike ? gn_names_find(&t->folded, folded) : NULL;
	if (!found)
		return add_site(t, name, folded, at);
	gn_word_list_add(&t->alike, name);
	gn_map_add_name(&t->sites, name, found->first);
	return found->first;
}

void gn_times_allocate(struct gn_site_times *t)
{
	t->sum = gn_alloc((size_t)t->n * t->n, sizeof(*t->sum));
	t->count = gn_alloc((size_t)t->n * t->n, sizeof(*t->count));
}

void gn_times_add(struct gn_site_times *t, uint32_t from, uint32_t to, size_t row, uint32_t col)
{
	const struct gn_cell *cell = gn_cell_at(t->table, row, col);
	struct gn_diagnostics *diag = t->table->m->diag;
	const size_t at = (size_t)from * t->n + to;
	double ns = 0;
	const enum gn_cell_kind kind = gn_cell_read(t->table, cell, &ns);

	if (from == to) {
		t->within_site |= kind == GN_CELL_TIME && ns > 0;
		return;
	}
	if (kind == GN_CELL_EMPTY)
		return;
	if (kind == GN_CELL_TEXT) {
		gn_diag_error(diag, gn_cell_location(t->table, row, col),
			      "expected a time, found \"%s\"; leave the cell empty if the time is unknown",
			      cell->text);
		return;
	}
	if (ns < 0 || ns > longest_ns) {
		gn_diag_error(diag, gn_cell_location(t->table, row, col),
			      "a time must be from 0 to one hour, not %s; %s", cell->text,
			      ns < 0 ? "leave the cell empty if the time is unknown"
				     : "use --unit if the table has a different unit");
		return;
	}
	t->sum[at] += ns;
	t->count[at]++;
}

/* Return the mean time from one site to another, or -1 if there is no measurement. */
static double mean(const struct gn_site_times *t, uint32_t from, uint32_t to)
{
	const size_t at = (size_t)from * t->n + to;

	return t->count[at] ? t->sum[at] / t->count[at] : -1;
}

static void link_pair(struct gn_site_times *t, uint32_t a, uint32_t b)
{
	struct gn_map *m = t->table->m;
	double there = mean(t, a, b), back = mean(t, b, a);
	struct gn_map_link *link = gn_map_add_link(m, m->sites[a].at);

	/* A zero in only one direction stands for an empty cell, because no real path has zero delay. */
	there = there < 0 || (there == 0 && back > 0) ? back : there;
	back = back < 0 || (back == 0 && there > 0) ? there : back;
	if (!link)
		return;
	if (!t->table->one_way) /* half the mean of the two round-trip times */
		there = back = (there + back) / 4;
	link->ends[0] = m->sites[a].id;
	link->ends[1] = m->sites[b].id;
	link->site[0] = a;
	link->site[1] = b;
	link->directed = true;
	link->dir[0] = link->dir[1] = (struct gn_map_direction){ .given = true, .has_delay = true };
	link->dir[0].delay = (gn_dur)llround(there);
	link->dir[1].delay = (gn_dur)llround(back);
}

/* Warn about the assumptions made for the table, and name the options that override them. */
static void warn_assumptions(const struct gn_table *t)
{
	const char *unit = t->unit == 1e9 ? "s" : t->unit == 1e6 ? "ms" : t->unit == 1e3 ? "us" : "ns";
	const bool unusual = t->unit_known && !t->m->options->unit && t->unit != 1e6;

	const bool unusual_direction = t->one_way && !t->m->options->one_way;
	const char *other = !t->one_way_known && !t->unit_known ? "; use --one-way or --unit to override"
			    : !t->one_way_known			? "; use --one-way to override"
			    : !t->unit_known || unusual		? "; use --unit to override"
								: "";

	if (*other && t->m->options->for_matrix)
		other = "; state the meaning in a first line such as \"RTT in ms\" or \"one-way delay in us\"";
	if (*other || unusual_direction)
		gn_map_warn(t->m, "the table's values are read as %s in %s%s",
			    t->one_way ? "one-way delays" : "round-trip times", unit, other);
}

/* Exclude the sites that have no measurement. */
static void exclude_unlinked(struct gn_site_times *t, const bool *linked)
{
	struct gn_map *m = t->table->m;
	struct gn_word_list names = { .n = 0 };

	for (uint32_t i = 0; i < t->n; i++) {
		if (linked[i])
			continue;
		m->sites[i].external = true;
		gn_word_list_add(&names, m->sites[i].label);
	}
	if (names.n)
		gn_map_warn(m, "ignored sites that have no measured time: %s", names.text);
}

static void link_sites(struct gn_site_times *t)
{
	struct gn_map *m = t->table->m;
	bool linked[GN_TABLE_SITES_MAX] = { false };
	uint32_t pairs = 0, sites = 0;

	for (uint32_t a = 0; a < t->n; a++) {
		for (uint32_t b = a + 1; b < t->n; b++) {
			if (mean(t, a, b) < 0 && mean(t, b, a) < 0)
				continue;
			link_pair(t, a, b);
			linked[a] = linked[b] = true;
			pairs++;
		}
	}
	for (uint32_t i = 0; i < t->n; i++)
		sites += linked[i];
	if (!pairs) {
		gn_diag_error(m->diag, GN_FILE_START,
			      "the table contains no time between two sites; "
			      "expected a row such as paris,rome,22");
		return;
	}
	m->one_way = t->table->one_way;
	if (t->alike.n)
		gn_map_warn(m,
			    "merged site names that differ from another name "
			    "only in accents or case: %s",
			    t->alike.text);
	if (t->within_site)
		gn_map_warn(m, "ignored the times from a site to itself");
	exclude_unlinked(t, linked);
	const uint32_t missing = sites * (sites - 1) / 2 - pairs;

	if (missing && !m->options->for_matrix)
		gn_map_warn(m,
			    "%u %s no measured time and no direct link; that "
			    "traffic is routed through other sites",
			    missing, missing == 1 ? "pair of sites has" : "pairs of sites have");
	warn_assumptions(t->table);
}

/* Set the unit from --unit, or to the default of ms. */
static bool choose_unit(struct gn_table *t)
{
	const char *unit = t->m->options->unit;

	t->unit = unit ? gn_time_unit(unit, strlen(unit)) : 1e6;
	t->unit_known = unit;
	t->one_way = t->one_way_known = t->m->options->one_way;
	if (t->unit > 0)
		return true;
	gn_diag_error(t->m->diag, (struct gn_location){ .line = 0 }, "--unit %s: expected s, ms, us or ns",
		      unit);
	return false;
}

void gn_table_read(struct gn_map *m, const char *text, size_t n)
{
	struct gn_table table = { .m = m };
	struct gn_site_times times = { .table = &table };

	m->measured = true;
	if (!choose_unit(&table))
		return;
	table.one_way_known |= strcasestr(basename(m->file), "rtt") != NULL;
	if (gn_table_split(&table, text, n)) {
		if (!gn_times_read_pairs(&times))
			gn_times_read_matrix(&times);
		if (!gn_diag_has_errors(m->diag))
			link_sites(&times);
	}
	gn_names_done(&times.sites);
	gn_names_done(&times.folded);
	free(times.sum);
	free(times.count);
	free(table.cells);
	free(table.rows);
}
