/* SPDX-License-Identifier: MIT */
/* The probe as a step of a live hunt: how long it may wait, and what its outcome changes. probe.c executes
 * it. */
#include <string.h>

#include "hunt/hunter.h"
#include "hunt/output.h"
#include "topo/hunt.h"
#include "util/printable.h"

/* How long the probe waits for a failover. The default timeouts of common systems are below a minute. */
#define PROBE_LIMIT	  (120 * GN_SEC)
#define HASTY_PROBE_LIMIT (40 * GN_SEC)

static struct gn_candidate probe_with(const struct gn_hunter *h, gn_dur limit)
{
	const struct gn_topology *t = h->o->space->topology;

	return (struct gn_candidate){ .seed = t->seed,
				      .duration = t->duration,
				      .probe = GN_MAX(limit, t->duration) };
}

/* A hunt that continues with another budget keeps its measurement, and so its runs. */
void gn_hunter_plan_probe(struct gn_hunter *h)
{
	const struct gn_candidate hasty = probe_with(h, HASTY_PROBE_LIMIT),
				  patient = probe_with(h, PROBE_LIMIT);
	struct gn_hunt_probe *p = &h->result->probe;
	struct gn_trial_outcome o;
	const bool haste_sufficed =
		gn_hunter_recall(h, &hasty, &o) && o.notes.pace.start && o.notes.pace.failover != GN_NEVER;

	p->is_hasty = !h->is_exact && hasty.probe < patient.probe && !gn_hunter_recall(h, &patient, &o) &&
		      (haste_sufficed || h->o->limits[GN_HUNT_TIME] < GN_PATIENT_BUDGET);
	p->limit = p->is_hasty ? hasty.probe : patient.probe;
	p->is_pending = true;
}

int gn_hunter_run_probe(struct gn_hunter *h, gn_hunter_step *step, struct gn_err *err)
{
	const struct gn_candidate c = probe_with(h, h->result->probe.limit);
	struct gn_trial_outcome o;

	return step(h, &(struct gn_hunter_runs){ &c, &o, 1, .is_search = true }, err);
}

bool gn_hunter_has_new_pace(struct gn_hunter *h, struct gn_trial_outcome *ret)
{
	const struct gn_candidate c = probe_with(h, h->result->probe.limit);

	return h->result->probe.is_pending && gn_hunter_recall(h, &c, ret);
}

uint64_t gn_hunter_premature_failures(const struct gn_hunter *h, const struct gn_trial_outcome *o)
{
	const struct gn_subject *s = h->o->subject;
	uint64_t eventual = 0, proofs = 0;

	if (!h->result->probe.is_pending || s->topology->hunt->quiet)
		return 0;
	for (uint32_t p = 0; p < s->n_properties; p++) {
		eventual |= (uint64_t)s->properties[p].is_eventual << p;
		proofs |= (uint64_t)(p == s->crash || p == s->assertion ||
				     gn_property_is_about_data(&s->properties[p]))
			  << p;
	}
	return o->broken & eventual ? o->broken & ~proofs : 0;
}

void gn_hunter_apply_pace(struct gn_hunter *h, const struct gn_trial_outcome *o)
{
	struct gn_hunt_probe *p = &h->result->probe;

	p->pace = o->notes.pace;
	gn_fail(&p->obstacle, 0, "%.*s", (int)strcspn(o->reasons, "\n"), o->reasons);
	if (!p->pace.start && !*o->reasons)
		gn_fail(&p->obstacle, 0, "the worker has an older version of gossipnet");
	gn_make_printable(p->obstacle.text);
	p->has_restarted = !gn_space_fits(h->o->space, &p->pace);
	p->is_pending = false;
	h->o->space->failover = gn_pace_known(p->pace.failover); /* only steered runs depend on it alone */
	if (p->has_restarted) {
		gn_space_fit(h->o->space, &p->pace);
		gn_agenda_reset(h);
		h->result->coverage.recovered_late = 0;
	}
	gn_agenda_refill(h);
	gn_hunt_announce_pace(h->o->space, p);
}
