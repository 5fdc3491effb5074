/* SPDX-License-Identifier: MIT */
/* The agenda of a search: which runs come next, with which faults, and what budget they need. A run without
 * faults comes first. The opening scenarios follow, with runs of the strategies in between. A live search
 * queues an opening again until a valid run has shown its effect. */
#include <string.h>

#include "hunt/hunter.h"
#include "hunt/strategies.h"
#include "hunt/verdict.h"

/* Each further attempt at an opening lets this many more random runs go first. */
enum { BACKOFF_RUNS = 2 };
/* Another run follows this many runs with openings. It costs about two of them, so the strategies get a
 * quarter of the time until all openings have run. */
enum { OPENINGS_IN_A_ROW = 6 };

static bool has_agenda(const struct gn_hunter *h)
{
	return h->next_number;
}

struct gn_planned_run gn_agenda_peek(struct gn_hunter *h, uint32_t ahead)
{
	const uint32_t number = h->result->coverage.runs + ahead;

	if (!has_agenda(h))
		return (struct gn_planned_run){ number, 0, number && number <= h->o->space->n_openings,
						.openings = { (uint8_t)(number - 1) } };
	for (; h->n_agenda <= ahead; h->next_number++)
		*GN_APPEND(h->agenda, h->n_agenda, h->cap_agenda) = (struct gn_planned_run){
			h->next_number,
			.awaits_feedback = h->o->subject->options.observes &&
					   gn_strategy_uses_feedback(h->o->space, h->next_number)
		};
	return h->agenda[ahead];
}

/* A run is drawn when it comes within a certain distance of the run that is examined next. That distance
 * limits the parallel runs, but does not depend on the machine, so that the hunt does not either. */
static void draw_next_runs(struct gn_hunter *h)
{
	const uint32_t distance =
		GN_MIN((h->is_exact ? 3 : 16) + h->result->coverage.runs / 8, (uint32_t)GN_HUNT_PARALLEL_MAX);

	gn_agenda_peek(h, distance);
	for (struct gn_planned_run *run = h->agenda; run < h->agenda + distance; run++) {
		if (run->awaits_feedback)
			run->is_steered = gn_strategy_draw(h->o->space, &h->result->behaviors, run->number,
							   &run->steered);
		run->awaits_feedback = false;
	}
}

void gn_agenda_draw(const struct gn_space *s, const struct gn_planned_run *run, struct gn_kept_run *ret)
{
	ret->seed = gn_space_seed(s, run->number);
	ret->faults.n = 0;
	for (uint32_t i = 0; i < run->n_openings; i++)
		gn_space_append_opening(s, &s->openings[run->openings[i]], &ret->faults);
	if (run->is_steered && gn_space_admits(s, &run->steered.faults))
		*ret = run->steered;
	if (!ret->faults.n && run->number)
		gn_strategy_draw(s, NULL, run->number, ret);
}

/* Return whether a strategy gets the place @at. A strict hunt must judge all openings within its budget. */
static bool is_for_strategy(const struct gn_hunter *h, size_t at)
{
	size_t row = 0;

	while (row < at && h->agenda[at - row - 1].n_openings)
		row++;
	return !h->o->is_strict && row >= OPENINGS_IN_A_ROW;
}

/* Put @run behind the other openings. */
static void insert(struct gn_hunter *h, const struct gn_planned_run *run, uint32_t earlier_runs)
{
	size_t at = h->n_agenda;

	while (at && h->agenda[at - 1].number && !h->agenda[at - 1].n_openings)
		at--;
	at = GN_MAX(at + is_for_strategy(h, at), earlier_runs > 1 ? BACKOFF_RUNS * earlier_runs : 0);
	gn_agenda_peek(h, (uint32_t)at);
	*GN_APPEND(h->agenda, h->n_agenda, h->cap_agenda) = *run;
	memmove(h->agenda + at + 1, h->agenda + at, (h->n_agenda - 1 - at) * sizeof(*run));
	h->agenda[at] = *run;
}

static bool is_due(const struct gn_hunter *h, uint32_t i)
{
	return !h->result->openings[i].is_queued &&
	       gn_opening_status_of(h->o->space, h->result, i) == GN_OPENING_MISSING;
}

/* An opening without effect may have met a cluster that had not recovered, so it then begins its next run. */
void gn_agenda_refill(struct gn_hunter *h)
{
	const struct gn_space *s = h->o->space;
	struct gn_opening_record *records = h->result->openings;

	for (uint32_t first = 0; first < s->n_openings; first++) {
		/* The attempt 1 is for the test of a refused kind. */
		struct gn_planned_run run = { first + 1, .attempt = 2 * records[first].runs };
		struct gn_faults faults = { .n = 0 };

		if (!is_due(h, first))
			continue;
		for (uint32_t i = first; i < s->n_openings && run.n_openings < GN_SHARED_RUN_MAX; i++) {
			if (!is_due(h, i) || (i != first && records[i].valid_runs) ||
			    !gn_space_append_opening(s, &s->openings[i], &faults))
				continue;
			records[i].is_queued = true;
			run.openings[run.n_openings++] = (uint8_t)i;
		}
		insert(h, &run, records[first].runs);
	}
	draw_next_runs(h);
}

void gn_agenda_reset(struct gn_hunter *h)
{
	memset(h->result->openings, 0, sizeof(h->result->openings));
	h->n_agenda = 0;
	h->next_number = 1 + GN_MAX((uint32_t)h->o->space->n_openings, h->result->behaviors.earlier_draws);
	if (!h->baseline)
		*GN_APPEND(h->agenda, h->n_agenda, h->cap_agenda) = (struct gn_planned_run){ 0 };
	gn_agenda_refill(h);
}

bool gn_hunter_leaves_data_unjudged(const struct gn_hunter *h, const struct gn_trial_outcome *o)
{
	for (uint32_t p = 0; p < h->o->subject->n_properties; p++)
		if (gn_property_is_about_data(&h->o->subject->properties[p]) && h->result->coverage.held[p] &&
		    !(o->held >> p & 1))
			return true;
	return false;
}

/* A failure may have hidden the effects of the other openings in its run. */
static void record_openings(struct gn_hunter *h, const struct gn_planned_run *run,
			    const struct gn_trial_outcome *o)
{
	const bool is_valid = o->status == GN_TRIAL_COMPLETE && !o->notes.is_invalid;
	struct gn_faults faults = { .n = 0 };

	for (uint32_t i = 0; i < run->n_openings; i++) {
		struct gn_opening_record *record = &h->result->openings[run->openings[i]];
		const uint32_t first = faults.n;

		gn_space_append_opening(h->o->space, &h->o->space->openings[run->openings[i]], &faults);
		const uint32_t own = (1u << faults.n) - (1u << first);

		record->is_queued = false;
		record->runs++;
		record->valid_runs += is_valid || o->broken;
		record->has_failed |= o->broken && run->n_openings == 1;
		if (!is_valid || o->broken || o->notes.futile & own || gn_hunter_leaves_data_unjudged(h, o))
			continue;
		record->has_effect = true;
		record->has_deposed |= (o->notes.deposing & own) != 0;
	}
}

void gn_agenda_record(struct gn_hunter *h, const struct gn_candidate *c, const struct gn_trial_outcome *o)
{
	for (size_t i = 0; i < h->n_agenda; i++) {
		struct gn_planned_run *run = &h->agenda[i];

		if (run->number != c->number)
			continue;
		record_openings(h, run, o);
		if (!run->number && o->status == GN_TRIAL_INVALID && !run->attempt)
			run->attempt = 2; /* the findings need this run for comparison */
		else
			memmove(run, run + 1, (--h->n_agenda - i) * sizeof(*run));
		gn_agenda_refill(h);
		return;
	}
}

/* The estimate is doubled for slow recoveries, and for the openings that need another run. */
void gn_agenda_estimate(const struct gn_hunter *h)
{
	const struct gn_space *s = h->o->space;
	struct gn_hunt_result *r = h->result;
	const uint32_t parallel = h->pool ? GN_MAX(gn_live_pool_capacity(h->pool), 1u) : 1;
	const double tries = (r->coverage.runs + 1.0) / (r->coverage.runs + 1 - r->coverage.invalid);
	gn_dur total = 0, longest = 0;
	uint32_t runs = (uint32_t)h->n_agenda;

	while (runs && !h->agenda[runs - 1].n_openings)
		runs--;
	for (size_t i = 0; i < runs; i++) {
		struct gn_kept_run run;

		gn_agenda_draw(s, &h->agenda[i], &run);
		const gn_dur length = r->probe.pace.start + s->duration -
				      (gn_dur)(s->hold ? gn_space_spare_time(s, &run.faults) : 0);

		total += length;
		longest = GN_MAX(longest, length);
	}
	/* The length of a run in virtual time says nothing about its cost, but the runs so far do. */
	const gn_dur spent = gn_hunter_spent(h);
	const gn_dur rest = h->is_exact ? spent / (r->coverage.runs + 1) * runs : total / parallel + longest;

	r->needed[GN_HUNT_RUNS] = r->coverage.runs + (uint64_t)(2 * tries * runs);
	r->needed[GN_HUNT_TIME] = spent + (gn_dur)(2 * tries * (double)rest);
}
