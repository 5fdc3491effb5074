/* SPDX-License-Identifier: MIT */
#include "history/files/order.h"

#include <string.h>

#include "history/checker.h"

static bool read_number(const struct gn_edn *v, long double *ret)
{
	char text[48] = "", *end;

	memcpy(text, v->text, GN_MIN(v->n, sizeof(text) - 1));
	*ret = strtold(text, &end);
	return (size_t)(end - text) == v->n;
}

/* Times in any unit, and dates in the form of ISO 8601, can show that the entries are out of order. */
static int compare_times(const struct gn_edn *a, const struct gn_edn *b)
{
	const int64_t i = gn_edn_natural(a), j = gn_edn_natural(b);
	long double x, y;

	if (i >= 0 && j >= 0)
		return (i > j) - (i < j);
	if (read_number(a, &x) && read_number(b, &y))
		return (x > y) - (x < y);
	return memcmp(a->text, b->text, GN_MIN(a->n, b->n));
}

static void note(uint32_t *first_line, bool applies, const struct gn_place *p)
{
	if (applies && !*first_line)
		*first_line = p->line;
}

/* Some tools give a completion the time of its invocation. It then follows the entry before it. */
static void add_time(struct gn_entry_order *o, struct gn_place *p, bool is_invocation,
		     const struct gn_edn *time, struct gn_edn *own_time)
{
	const int own_step = own_time->text ? compare_times(time, own_time) : 1;

	if (!is_invocation && own_step <= 0) {
		p->time = GN_MAX(p->time, p[-1].time);
		return;
	}
	o->has_duration |= !is_invocation;
	note(&o->earlier_own_time, own_step < 0, p);
	note(&o->earlier_time, o->latest_time.text && compare_times(time, &o->latest_time) < 0, p);
	o->latest_time = *own_time = *time;
}

int gn_entry_order_add(struct gn_entry_order *o, const struct gn_ordered_entry *e,
		       struct gn_process_clock *clock)
{
	if (gn_grow(&o->places, o->n, &o->cap, sizeof(*o->places)))
		return -ENOMEM;
	const struct gn_place *previous = clock->place ? &o->places[clock->place - 1] : NULL;
	const int64_t index = gn_edn_natural(e->index);
	struct gn_place *p = &o->places[o->n];

	*p = (struct gn_place){ .time = gn_edn_natural(e->time), .line = e->line };
	note(&o->unordered_index, index <= (o->n ? o->index : -1), p);
	o->index = index;
	if (e->is_invocation && index >= 0) {
		note(&o->earlier_index, index < o->invoked_index, p);
		o->invoked_index = index;
	}
	note(&o->untimed, p->time < 0, p);
	/* Jepsen writes -1 for an unknown time. */
	if (!gn_edn_is_nil(e->time) && !gn_edn_is_collection(e->time) && !gn_edn_is(e->time, "-1"))
		add_time(o, p, e->is_invocation, e->time, &clock->time);
	p->step = previous && previous->time == p->time ? previous->step + 1 : !e->is_invocation;
	clock->place = ++o->n;
	return 0;
}

/* Refuse a file whose sequence is contradicted by times or indexes that cannot replace it. */
static int check_evidence(const struct gn_entry_order *o, struct gn_err *err)
{
	if (o->untimed && o->earlier_index)
		return gn_fail(err, -EINVAL,
			       "%u: the index is lower than the one before, but the entries cannot be sorted;"
			       " give each entry an index of its own, or a time",
			       o->earlier_index);
	if (!o->earlier_time)
		return 0;
	if (o->untimed)
		return gn_fail(
			err, -EINVAL,
			"%u: the entry has no time in whole nanoseconds, and the times are out of order in"
			" line %u; give each entry such a time, or sort the entries",
			o->untimed, o->earlier_time);
	if (o->earlier_own_time)
		return gn_fail(err, -EINVAL,
			       "%u: the time of a process runs backward; use a monotonic clock, or remove the"
			       " times if the entries are in order",
			       o->earlier_own_time);
	if (!o->has_duration)
		return gn_fail(
			err, -EINVAL,
			"%u: the times are out of order, and no operation ends later than it begins; give"
			" completions their own times, or remove the times if the entries are in order",
			o->earlier_time);
	return 0;
}

/* Make the times distinct, and ascending in the sequence of the entries. */
static void follow_sequence(struct gn_entry_order *o)
{
	for (size_t i = 1; i < o->n; i++)
		o->places[i].time = GN_MAX(o->places[i].time, o->places[i - 1].time + 1);
}

/*
 * Order the entries by time, and then by step. Of the entries with one time, only those of one process have a
 * known order. The steps keep it, but if several processes complete an operation at that time and one of them
 * begins another, the steps also invent an order between processes. With @keeps_ties, such entries are
 * simultaneous instead, so the truth lies between the two readings. Return: whether the readings differ.
 */
static bool follow_times(struct gn_entry_order *o, bool keeps_ties)
{
	struct gn_place *places = o->places;
	struct gn_ranked *pairs = gn_alloc(o->n, sizeof(*pairs));

	for (uint32_t i = 0; i < o->n; i++)
		pairs[i] = (struct gn_ranked){ places[i].time, i };
	GN_CLEANUP(gn_free_p) uint32_t *sorted = gn_sort_ranked(pairs, o->n);
	int64_t unused = 0;
	bool has_ties = false;

	for (size_t i = 0, end = 0; i < o->n;) {
		const int64_t time = places[sorted[i]].time, first = GN_MAX(time, unused);
		uint32_t completing = 0, last_step = 0;

		for (; end < o->n && places[sorted[end]].time == time; end++) {
			completing += places[sorted[end]].step == 1;
			last_step = GN_MAX(last_step, places[sorted[end]].step);
		}
		const bool is_tie = completing > 1 && last_step > 1;

		for (; i < end; i++)
			places[sorted[i]].time = first + (is_tie && keeps_ties ? 0 : places[sorted[i]].step);
		unused = first + last_step + 1;
		has_ties |= is_tie;
	}
	return has_ties;
}

/* Number the places by their lines if these ascend, or else by their positions. Return: whether by lines. */
static bool count_places(struct gn_entry_order *o)
{
	bool lines_ascend = true;

	for (size_t i = 1; i < o->n; i++)
		lines_ascend &= o->places[i].line > o->places[i - 1].line;
	for (size_t i = 0; i < o->n; i++)
		o->places[i].time = lines_ascend ? o->places[i].line : (int64_t)i + 1;
	return lines_ascend;
}

int gn_entry_order_resolve(struct gn_entry_order *o, bool second, struct gn_order_reading *ret,
			   struct gn_err *err)
{
	const bool has_indexes = !o->unordered_index, ignores_times = o->untimed || (second && has_indexes);
	const int r = check_evidence(o, err);

	if (r)
		return r;
	*ret = (struct gn_order_reading){ .needs_lines = true };
	for (size_t i = 1; i < o->n; i++)
		ret->needs_lines &= o->places[i].line != o->places[i - 1].line;
	if (ignores_times && count_places(o))
		*ret = (struct gn_order_reading){ .unit = "line" };
	else if (ignores_times)
		ret->unit = "entry";
	else if (!o->earlier_time)
		follow_sequence(o);
	else if (follow_times(o, !second))
		ret->doubt = "the order of entries that have the same time; use a finer clock, or put all"
			     " entries in the order in which they happened";
	if (o->earlier_time && has_indexes)
		ret->doubt =
			"whether the times or the indexes give the order of the entries; remove the field"
			" that is wrong";
	return 0;
}
