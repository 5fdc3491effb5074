/* SPDX-License-Identifier: MIT */
/* Keeps account of what the runs of a hunt have covered, and of the kinds of fault that cannot be
 * injected. */
#include "hunt/hunter.h"
#include "util/log.h"
#include "util/printable.h"

static void count_faults(struct gn_hunt_coverage *c, const struct gn_faults *f, uint32_t futile)
{
	for (const struct gn_drawn_fault *a = f->all; a < f->all + f->n; a++) {
		const uint64_t operation = a->kind == GN_DRAWN_OPERATION ? UINT64_C(1) << a->operation : 0;

		c->tried_operations |= operation;
		c->working_operations |= futile >> (a - f->all) & 1 ? 0 : operation;
		c->faults[a->kind]++;
		for (const struct gn_drawn_fault *b = a + 1; b < f->all + f->n && b->at < a->at + a->duration;
		     b++) {
			c->overlapped[a->kind] |= 1u << b->kind;
			c->overlapped[b->kind] |= 1u << a->kind;
		}
	}
}

/* Some faults turn out to be impossible only in a run, such as a clock fault in a 32-bit program.
 * Of the kinds in the refused run @c, test separately each one that no run has injected yet. */
static int exclude_refused_kinds(struct gn_hunter *h, const struct gn_candidate *c, struct gn_err *err)
{
	uint32_t *enabled = &h->o->space->kinds;

	for (uint32_t kind = 0; kind < GN_DRAWN_KINDS; kind++) {
		struct gn_candidate alone = *c;
		struct gn_trial_outcome o;

		if (!((gn_faults_kinds(&c->faults) & *enabled & ~h->injected_kinds) >> kind & 1))
			continue;
		for (uint32_t i = alone.faults.n; i--;) {
			alone.faults.all[i].when.count = 0; /* the trigger may be what was refused */
			if (alone.faults.all[i].kind != kind)
				gn_faults_remove(&alone.faults, i, 1);
		}
		alone.attempt = 1;
		const int r = gn_hunter_execute_one(h, &alone, &o, err);

		if (r)
			return r;
		h->injected_kinds |= (uint32_t)(o.status == GN_TRIAL_COMPLETE) << kind;
		if (o.status != GN_TRIAL_REFUSED)
			continue;
		gn_make_printable(o.reasons);
		h->result->coverage.refused_kinds |= 1u << kind;
		if (!(*enabled &= ~(1u << kind)))
			return gn_fail(err, -EIO, "no fault can be injected: %s", o.reasons);
		gn_log(GN_LOG_WARNING, "drawing no more faults of the kind %s: %s", gn_drawn_kind_names[kind],
		       o.reasons);
	}
	return 0;
}

/* A failed or unjudged run is not kept, because most of its continuations would end in the same way. A fault
 * without an effect is left out, but a failed operation may have had one. */
static void count_behavior(struct gn_hunter *h, const struct gn_candidate *c,
			   const struct gn_trial_outcome *o)
{
	json_auto_t *sightings = gn_journal_sightings(h->journal, o->notes.sightings);
	struct gn_behaviors *b = &h->result->behaviors;
	struct gn_kept_run run = { c->seed, c->faults };

	for (uint32_t i = run.faults.n; i--;) {
		if (!(o->notes.futile >> i & 1) || run.faults.all[i].kind == GN_DRAWN_OPERATION)
			continue;
		gn_steering_miss(b, &run.faults.all[i]);
		gn_crash_points_miss(b, h->o->space, &run.faults.all[i]);
		gn_faults_remove(&run.faults, i, 1);
	}
	b->steered_runs += c->is_steered;
	b->draws = GN_MAX(b->draws, c->number);
	gn_behaviors_add(b, h->o->space, sightings, h->result->coverage.runs,
			 o->broken || gn_hunter_leaves_data_unjudged(h, o) ? NULL : &run);
}

int gn_hunter_count_run(struct gn_hunter *h, const struct gn_candidate *c, const struct gn_trial_outcome *o,
			struct gn_err *err)
{
	struct gn_hunt_coverage *coverage = &h->result->coverage;

	coverage->runs++;
	if (o->notes.sightings)
		count_behavior(h, c, o);
	if (o->status == GN_TRIAL_COMPLETE) {
		h->injected_kinds |= gn_faults_kinds(&c->faults);
		count_faults(coverage, &c->faults, o->notes.futile);
		for (uint32_t i = 0; i < h->o->subject->n_properties; i++) {
			coverage->held[i] += o->held >> i & 1;
			coverage->broken[i] += o->broken >> i & 1;
			if (!((o->held | o->broken) >> i & 1))
				coverage->last_unjudged[i] = *o;
		}
		coverage->complete_with_faults += c->faults.n > 0;
		coverage->unread_assertions += o->notes.has_unread_assertion;
		coverage->failovers += o->notes.deposing != 0;
		coverage->held_with_faults |= c->faults.n ? o->held : 0;
		coverage->recovered_late += o->extended && o->extended < c->extension && o->held;
		return 0;
	}
	coverage->last_unusable = *o;
	gn_make_printable(coverage->last_unusable.reasons);
	if (o->status == GN_TRIAL_INVALID) {
		coverage->invalid++;
		return 0;
	}
	coverage->refused++;
	if (c->faults.n || coverage->runs > 1)
		return exclude_refused_kinds(h, c, err);
	gn_journal_clear(h->journal, NULL); /* the user may correct the cause without changing the file */
	return gn_fail(err, -EIO, "the topology does not run even without faults: %s",
		       coverage->last_unusable.reasons);
}
