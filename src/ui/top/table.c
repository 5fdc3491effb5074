/* SPDX-License-Identifier: MIT */
#include "ui/top/table.h"

#include <inttypes.h>
#include <math.h>
#include <string.h>

#include "report/commands.h"
#include "report/numbers.h"

static const struct column {
	const char *title;
	int width;
} columns[GN_TOP_VALUES] = {
	[GN_TOP_STATE] = { "STATE", 7 },     [GN_TOP_EVENTS_RECEIVED] = { "KNOWS", 6 },
	[GN_TOP_DOUBTED] = { "DOUBTED", 8 }, [GN_TOP_SENT] = { "SENT/s", 7 },
	[GN_TOP_RECEIVED] = { "RECV/s", 7 }, [GN_TOP_OUT] = { "OUT/s", 9 },
	[GN_TOP_IN] = { "IN/s", 9 },	     [GN_TOP_LATENESS] = { "LATE", 9 },
};

enum { NAME_MIN = 8, NAME_MAX_COLUMNS = 40, BAR = 20, MACHINE_COLUMNS = 12 };

/* Return the width that the value columns leave. */
static int spare_width(int width)
{
	for (int i = 0; i < GN_TOP_VALUES; i++)
		width -= columns[i].width + 1;
	return width;
}

/* The last column names the node's machine if the terminal is wide enough. */
static bool has_room_for_machine(int width)
{
	return spare_width(width) > NAME_MIN + MACHINE_COLUMNS;
}

static int name_width(int width, bool shows_machine)
{
	width = spare_width(width) - (shows_machine ? MACHINE_COLUMNS + 1 : 0);
	return GN_MIN(GN_MAX(width, (int)NAME_MIN), (int)NAME_MAX_COLUMNS);
}

/* ---- sorting and filtering ---- */

/* Unknown values sort last. Names are compared in natural order, so n2 precedes n10. */
static int compare(const void *a, const void *b, void *context)
{
	const struct gn_top_node *const *x = a, *const *y = b;
	const struct gn_top_order *o = context;
	const double left = o->by == GN_TOP_VALUES ? 0 : (*x)->value[o->by],
		     right = o->by == GN_TOP_VALUES ? 0 : (*y)->value[o->by];
	const int order =
		isnan(left) || isnan(right) ? isnan(left) - isnan(right) : (left < right) - (left > right);

	return order ? (o->reverse ? -order : order)
		     : strverscmp((*x)->name, (*y)->name) * (o->by == GN_TOP_VALUES && o->reverse ? -1 : 1);
}

size_t gn_top_select_nodes(const struct gn_top_data *d, const struct gn_top_order *o,
			   const struct gn_top_node **ret)
{
	size_t n = 0;

	for (size_t i = 0; i < d->n_nodes; i++)
		if (d->nodes[i].runs && strcasestr(d->nodes[i].name, o->filter))
			ret[n++] = &d->nodes[i];
	if (n)
		qsort_r(ret, n, sizeof(*ret), compare, (void *)(uintptr_t)o);
	return n;
}

/* ---- lines ---- */

void gn_top_summary(FILE *f, const struct gn_top_data *d)
{
	size_t of[3] = { 0 }, published = 0, complete = 0;

	for (size_t i = 0; i < d->n_nodes; i++)
		if (d->nodes[i].runs)
			of[(int)d->nodes[i].value[GN_TOP_STATE]]++;
	for (size_t i = 0; i < d->n_events; i++) {
		published += d->events[i].published;
		complete += d->events[i].published && d->events[i].informed >= d->counted;
	}
	fprintf(f, "%s, %.1f s: ", d->name, (double)d->t_ns / GN_SEC);
	if (!d->any_runs) {
		fprintf(f, "%zu nodes, without gossip or programs", d->n_nodes);
		return;
	}
	GN_CLEANUP(gn_free_p) char *commands = gn_commands_total(d->observed.db);

	fprintf(f, "%zu alive, %zu paused, %zu gone", of[GN_TOP_ALIVE], of[GN_TOP_PAUSED], of[GN_TOP_GONE]);
	if (commands)
		fprintf(f, "; %s", commands);
	if (published)
		fprintf(f, "; %zu of %zu events complete", complete, published);
}

void gn_top_event(FILE *f, const struct gn_top_data *d, size_t event, int width)
{
	const struct gn_top_event *e = &d->events[event];
	const int full = d->counted > 0 ? (int)(e->informed * BAR / d->counted) : 0;
	char bar[BAR + 1];

	memset(bar, '.', BAR);
	memset(bar, '#', (size_t)GN_MAX(0, GN_MIN(full, (int)BAR)));
	bar[BAR] = '\0';
	const int used =
		fprintf(f, "event %zu [%s] %" PRId64 " of %" PRId64, event + 1, bar, e->informed, d->counted);
	GN_CLEANUP(gn_free_p)
	char *label =
		e->label && width > used + 10 ? gn_printable(e->label, (size_t)(width - used - 2)) : NULL;

	if (label)
		fprintf(f, "  %s", label);
}

void gn_top_header(FILE *f, const struct gn_top_data *d, const struct gn_top_order *o, int width)
{
	const bool shows_machine = d->has_machines && has_room_for_machine(width);
	const int room = name_width(width, shows_machine);

	fprintf(f, "%-*s", room, o->by == GN_TOP_VALUES ? "NODE*" : "NODE");
	for (int i = 0; i < GN_TOP_VALUES; i++)
		fprintf(f, " %*s%s", columns[i].width - (o->by == i), columns[i].title,
			o->by == i ? "*" : "");
	if (shows_machine)
		fputs(" MACHINE", f);
}

static const char *text_of(int what, double value, char out[GN_NUMBER_MAX])
{
	static const char *const states[] = { "gone", "paused", "alive" };

	if (isnan(value))
		return "-";
	switch (what) {
	case GN_TOP_STATE:
		return states[(int)value];
	case GN_TOP_OUT:
	case GN_TOP_IN:
		return gn_bytes(out, value);
	case GN_TOP_LATENESS:
		return gn_duration(out, (int64_t)value);
	default:
		snprintf(out, GN_NUMBER_MAX, "%.0f", value);
		return out;
	}
}

void gn_top_line(FILE *f, const struct gn_top_node *n, int width)
{
	const bool shows_machine = n->machine && has_room_for_machine(width);
	const int room = name_width(width, shows_machine);
	GN_CLEANUP(gn_free_p) char *name = gn_printable(n->name, (size_t)room);
	char text[GN_NUMBER_MAX];

	/* An ellipsis takes three bytes but only one column. */
	fprintf(f, "%-*s", name && strlen(name) > (size_t)room ? room + 2 : room, name ? name : "?");
	for (int i = 0; i < GN_TOP_VALUES; i++)
		fprintf(f, " %*s", columns[i].width, text_of(i, n->value[i], text));
	GN_CLEANUP(gn_free_p)
	char *machine = shows_machine ? gn_printable(n->machine, MACHINE_COLUMNS) : NULL;

	if (machine)
		fprintf(f, " %s", machine);
}
