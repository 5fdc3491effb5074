/* SPDX-License-Identifier: MIT */
#include "study/analysis/lines.h"

#include <math.h>
#include <string.h>

#include "config/scalar.h"
#include "config/units.h"

enum { LONG_LINE = 3, SHORT_WORDS = 26, POINTS_MAX = 2000 };

/* ---- values as numbers ---- */

/* Units for axis labels. The first unit that is not too large for the largest value is used. */
static const struct unit {
	enum gn_quantity quantity;
	double size; /* in base units of the quantity */
	const char *name;
} units[] = {
	{ GN_QUANTITY_DECIMAL, GN_DECIMAL_ONE, "" }, { GN_QUANTITY_PERCENT, 10000, " (%)" },
	{ GN_QUANTITY_DURATION, 1e9, " (s)" },	     { GN_QUANTITY_DURATION, 1e6, " (ms)" },
	{ GN_QUANTITY_DURATION, 1e3, " (us)" },	     { GN_QUANTITY_RATE, 1e9, " (Gbit/s)" },
	{ GN_QUANTITY_RATE, 1e6, " (Mbit/s)" },	     { GN_QUANTITY_RATE, 1e3, " (kbit/s)" },
	{ GN_QUANTITY_SIZE, 1024, " (KiB)" },
};

/* The suffix k means 1024 for such a key, and 1000 in a count. */
static bool is_size(const char *key)
{
	return gn_ends_with(key, "size") || gn_ends_with(key, "memory") || gn_ends_with(key, "bytes");
}

/* Parse a value of @key in the unit @u. A plain 0 needs no unit. */
static bool parse(const struct unit *u, const char *key, const char *text, double *ret)
{
	uint64_t value;
	const char *unknown;
	char count[GN_NUMBER_TEXT];

	if (!is_size(key) && u->quantity == GN_QUANTITY_DECIMAL && gn_scalar_count(text, true, count))
		text = count;
	if (gn_unit_parse(u->quantity, text, &value, &unknown) != GN_UNIT_OK) {
		*ret = 0;
		return !strcmp(text, "0");
	}
	*ret = (double)value / u->size;
	return true;
}

/* Return the unit in which all values of the axis can be parsed, or NULL. */
static const struct unit *find_unit(const struct gn_grid_axis *a)
{
	for (size_t i = 0; i < GN_ARRAY_LEN(units); i++) {
		double most = 0, value;
		size_t k = 1;

		for (; k < a->n && parse(&units[i], a->key, a->values[k], &value); k++)
			most = GN_MAX(most, value);
		if (k == a->n && (most >= 1 || !units[i].name[0] || i + 1 == GN_ARRAY_LEN(units) ||
				  units[i + 1].quantity != units[i].quantity))
			return &units[i];
	}
	return NULL;
}

/* ---- lines ---- */

struct first {
	size_t point, length;
	uint32_t number;
};

/* Check whether the value on axis @a determines the value on axis @b. */
static bool determines(const struct gn_grid *g, size_t a, size_t b, uint32_t *other)
{
	memset(other, 0xff, g->axes[a].n * sizeof(*other));
	for (size_t i = 0; i < g->n; i++) {
		const uint32_t *v = g->points[i].values;

		if (other[v[a]] != GN_LINE_NONE && other[v[a]] != v[b])
			return false;
		other[v[a]] = v[b];
	}
	return true;
}

/* Check whether two axes always change together, such as 8 slow and 120 fast members, then 16 and 112.
 * @scratch has room for the values of either axis. */
static bool change_together(const struct gn_grid *g, size_t a, size_t b, uint32_t *scratch)
{
	return determines(g, a, b, scratch) && determines(g, b, a, scratch);
}

/* The axis index g->n_axes stands for the number of members. @together marks the axes that change with
 * @axis. */
static bool same_line(const struct gn_grid *g, size_t axis, const bool *together,
		      const struct gn_grid_point *a, const struct gn_grid_point *b)
{
	if (axis == g->n_axes)
		return a->series == b->series;
	if (a->live != b->live || a->n != b->n || !a->values[axis] || !b->values[axis])
		return false;
	for (size_t k = 0; k < g->n_axes; k++)
		if (!together[k] && a->values[k] != b->values[k])
			return false;
	return true;
}

/* Assign the points to lines and drop lines with a single point. @firsts has room for one entry per line.
 * Return: the length of the longest line. */
static size_t trace(const struct gn_grid *g, size_t axis, const bool *together, struct gn_lines *l,
		    struct first *firsts)
{
	size_t n = 0, longest = 0;

	for (size_t i = 0; i < g->n; i++) {
		size_t line = 0;

		while (line < n &&
		       !same_line(g, axis, together, &g->points[firsts[line].point], &g->points[i]))
			line++;
		if (line == n)
			firsts[n++] = (struct first){ .point = i };
		l->places[i].line = (uint32_t)line;
		firsts[line].length++;
		longest = GN_MAX(longest, firsts[line].length);
	}
	for (size_t i = 0; i < n; i++)
		firsts[i].number = firsts[i].length > 1 ? (uint32_t)l->n++ : GN_LINE_NONE;
	for (size_t i = 0; i < g->n; i++)
		l->places[i].line = firsts[l->places[i].line].number;
	return longest;
}

/* ---- names ---- */

/* Check whether the comma-separated @name has an item equal to the first @n characters of @part. */
static bool has_part(const char *name, const char *part, size_t n)
{
	while (strncmp(name, part, n) != 0 || (name[n] && name[n] != ',')) {
		name = strstr(name, ", ");
		if (!name)
			return false;
		name += 2;
	}
	return true;
}

/* Return the items that two names share: "push, loss 10%" and "push, loss 20%" give "push". */
static const char *common(struct gn_arena *arena, const char *a, const char *b)
{
	const char *shared = "";

	while (*a) {
		const char *end = strstr(a, ", ");
		const size_t n = end ? (size_t)(end - a) : strlen(a);

		if (has_part(b, a, n))
			shared = gn_arena_format(arena, "%s%s%.*s", shared, *shared ? ", " : "", (int)n, a);
		a += end ? n + 2 : n;
	}
	return shared;
}

static const char *name_of(struct gn_grid *g, const struct gn_grid_point *p, bool with_n)
{
	return with_n ? gn_arena_format(&g->arena, "%s, N = %lld", p->name, (long long)p->n) : p->name;
}

/* Name each line after what its points have in common, including N if that varies between lines. */
static void name_lines(struct gn_grid *g, size_t axis, struct gn_lines *l)
{
	const bool include_n = g->has_sizes && axis < g->n_axes;

	l->names = gn_arena_alloc(&g->arena, (l->n + 1) * sizeof(*l->names));
	for (size_t i = 0; i < g->n; i++) {
		const struct gn_grid_point *p = &g->points[i];
		const char **name = l->places[i].line == GN_LINE_NONE ? NULL : &l->names[l->places[i].line];

		if (!name)
			continue;
		const char *own = name_of(g, p, include_n);

		*name = *name ? common(&g->arena, *name, own) : own;
	}
}

/* ---- axes ---- */

/* Compute the x coordinates: categories, or numbers in the largest suitable unit. */
static void place_values(struct gn_grid *g, size_t axis, struct gn_lines *l)
{
	const struct gn_grid_axis *a = &g->axes[axis];
	const struct unit *u = find_unit(a);
	size_t chars = 0;

	l->title = gn_arena_format(&g->arena, "%s%s", a->key, u ? u->name : "");
	l->categories = u ? NULL : a->values + 1;
	l->n_categories = a->n - 1;
	for (size_t i = 0; i < l->n_categories; i++)
		chars += strlen(l->categories ? l->categories[i] : "");
	l->rotate_labels = chars > SHORT_WORDS;
	for (size_t i = 0; i < g->n; i++) {
		const uint32_t value = g->points[i].values[axis];

		l->places[i].x = value - 1.0;
		if (u && value)
			parse(u, a->key, a->values[value], &l->places[i].x);
	}
}

/* Check whether the x range is wide enough for a logarithmic axis, such as 1 to 32. */
static bool is_wide(const struct gn_grid *g, const struct gn_lines *l)
{
	double low = INFINITY, high = 0;

	for (size_t i = 0; i < g->n; i++) {
		if (l->places[i].line == GN_LINE_NONE)
			continue;
		low = GN_MIN(low, l->places[i].x);
		high = GN_MAX(high, l->places[i].x);
	}
	return !l->categories && low > 0 && high >= 20 * low;
}

/* Lay out a plot against @axis. Return: whether the plot is useful. */
static bool lay_out_axis(struct gn_grid *g, size_t axis, struct gn_lines *l)
{
	GN_CLEANUP(gn_free_p) struct first *firsts = gn_alloc(g->n, sizeof(*firsts));
	GN_CLEANUP(gn_free_p) bool *together = gn_alloc(g->n_axes + 1, sizeof(*together));
	GN_CLEANUP(gn_free_p) uint32_t *scratch = gn_alloc(g->n + 1, sizeof(*scratch));

	*l = (struct gn_lines){ .places = gn_arena_alloc(&g->arena, g->n * sizeof(*l->places)) };
	for (size_t k = 0; k < g->n_axes && axis < g->n_axes; k++) {
		together[k] = k == axis || change_together(g, axis, k, scratch);
		if (k < axis && together[k]) /* the earlier axis already has this plot */
			return false;
	}
	if (trace(g, axis, together, l, firsts) < LONG_LINE || l->n > GN_LINES_MAX)
		return false;
	if (axis < g->n_axes) {
		snprintf(l->file, sizeof(l->file), "estimates-%zu.svg", axis + 1);
		place_values(g, axis, l);
	} else {
		snprintf(l->file, sizeof(l->file), "estimates-n.svg");
		l->title = "N";
		for (size_t i = 0; i < g->n; i++)
			l->places[i].x = (double)g->points[i].n;
	}
	l->logarithmic = is_wide(g, l);
	name_lines(g, axis, l);
	return !l->categories || !g->has_curves;
}

/* Lay out all points side by side, each as its own line, identified by the legend. */
static void lay_out_by_name(struct gn_grid *g, struct gn_lines *l)
{
	const char **categories = gn_arena_alloc(&g->arena, g->n * sizeof(*categories));

	*l = (struct gn_lines){
		.file = "estimates.svg", .title = "", .categories = categories, .n_categories = g->n
	};
	l->names = gn_arena_alloc(&g->arena, g->n * sizeof(*l->names));
	l->places = gn_arena_alloc(&g->arena, g->n * sizeof(*l->places));
	for (size_t i = 0; i < g->n; i++) {
		categories[i] = "";
		l->places[i] = (struct gn_line_place){ .line = (uint32_t)i, .x = (double)i };
		l->names[i] = name_of(g, &g->points[i], g->has_sizes);
	}
	l->n = g->n;
}

struct gn_lines *gn_lines_find(struct gn_grid *g, size_t *ret_n)
{
	struct gn_lines *all = gn_arena_alloc(&g->arena, (g->n_axes + 1) * sizeof(*all));
	size_t n = 0;

	for (size_t axis = 0; axis <= g->n_axes && g->n <= POINTS_MAX; axis++)
		if (axis == g->n_axes || !g->axes[axis].resizes) /* the plot against N covers the others */
			n += lay_out_axis(g, axis, &all[n]);
	if (!n && g->n <= GN_LINES_MAX)
		lay_out_by_name(g, &all[n++]);
	*ret_n = n;
	return all;
}
