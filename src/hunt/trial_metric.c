/* SPDX-License-Identifier: MIT */
/* The metrics that a hunt can maximize. They have the same definitions as in a study. */
#include <math.h>
#include <string.h>

#include "hunt/subject.h"
#include "topo/clients/client.h"

/* What a topology needs for a metric to apply. */
enum need { EVENTS, MEMBERSHIP, CLIENTS, VERIFY, STATES };

static const struct gn_hunt_metric {
	const char *name;
	enum need need;
	unsigned index; /* into gn_study_quantiles with EVENTS; from CLIENTS on, an enum gn_service_metric */
	const char *title, *key; /* unless it is a service metric; @key is that of a study */
} metrics[] = {
	{ "t50", EVENTS, 0, "t50 of the slowest event", NULL },
	{ "t90", EVENTS, 1, "t90 of the slowest event", NULL },
	{ "t99", EVENTS, 2, "t99 of the slowest event", NULL },
	{ "t100", EVENTS, 3, "t100 of the slowest event", NULL },
	{ "detected", MEMBERSHIP, 0, "mean time to detect a failure", "detected_ns" },
	{ "false-alarms", MEMBERSHIP, 0, "false alarms", "false_alarms" },
	{ "outage", CLIENTS, GN_SERVICE_OUTAGE, NULL, NULL },
	{ "downtime", CLIENTS, GN_SERVICE_DOWNTIME, NULL, NULL },
	{ "errors", CLIENTS, GN_SERVICE_ERROR_RATE, NULL, NULL },
	{ "p50", CLIENTS, GN_SERVICE_P50, NULL, NULL },
	{ "p99", CLIENTS, GN_SERVICE_P99, NULL, NULL },
	{ "agreement", STATES, GN_SERVICE_AGREEMENT, NULL, NULL },
	{ "lost", VERIFY, GN_SERVICE_LOST_WRITES, NULL, NULL },
};

/* Return the mask of the needs that @t meets. */
static unsigned needs_met(const struct gn_topology *t)
{
	unsigned met = (t->n_events > 0) << EVENTS | gn_has_membership(t) << MEMBERSHIP |
		       (t->n_clients > 0) << CLIENTS | gn_has_state(t, NULL) << STATES;

	for (uint32_t i = 0; i < t->n_clients; i++)
		met |= !!t->clients[i].verify.exchange.kind << VERIFY;
	return met;
}

int gn_metric_choose(struct gn_subject_state *s, struct gn_err *err)
{
	const unsigned met = needs_met(s->topology);
	const char *name = s->subject.options.metric;
	struct gn_word_list usable = { .n = 0 };

	for (const struct gn_hunt_metric *m = metrics; m < metrics + GN_ARRAY_LEN(metrics); m++) {
		if (!(met & 1u << m->need))
			continue;
		gn_word_list_add(&usable, m->name);
		if (strcasecmp(m->name, name))
			continue;
		s->metric = m;
		s->subject.metric_title = m->title ? m->title : gn_service_metric_kinds[m->index].title;
		s->subject.metric_is_time = m->title ? !m->key || gn_ends_with(m->key, "_ns")
						     : gn_service_metric_kinds[m->index].is_time;
		return 0;
	}
	return gn_fail(err, -EINVAL, "--maximize %s: this topology has no such metric; %s%s", name,
		       usable.n ? "use one of " : "add events, clients or states to it", usable.text);
}

/* An event also stays incomplete if all its holders are killed. No protocol can prevent that, and it would
 * be the worst case of every hunt, so incomplete events count only if the run has left members uninformed. */
static bool counts_incomplete_events(const struct gn_subject_state *s, const struct gn_trial_outcome *o)
{
	const uint32_t check = gn_find_eventual(s->topology, GN_EVENTUALLY_INFORMED);

	return check == GN_NONE || o->broken >> (s->first_check + check) & 1;
}

/* Take the metric from the measurements @o, and free them. For an event that never reaches the quantile, use
 * the time until the end of the run. */
static void pick(const struct gn_subject_state *s, const struct gn_topology *t, struct gn_study_outcome *o,
		 struct gn_trial_outcome *ret)
{
	const struct gn_hunt_metric *m = s->metric;

	for (uint32_t i = 0; m->key && i < o->n_metrics; i++)
		if (!strcmp(o->metrics[i].key, m->key))
			ret->value = o->metrics[i].value;
	for (uint32_t i = 0; !m->key && i < o->n_events; i++) {
		const double time = o->times[i][m->index];

		if (time < 0 && !counts_incomplete_events(s, ret))
			continue;
		ret->censored |= time < 0;
		ret->value = fmax(ret->value, time < 0 ? (double)(t->duration - t->events[i].at) : time);
	}
	free(o->times);
}

int gn_metric_of_simulation(const struct gn_subject_state *s, const struct gn_topology *t,
			    const struct gn_sim_result *result, struct gn_trial_outcome *ret,
			    struct gn_err *err)
{
	struct gn_study_outcome o = { .counted = t->gossip.n_counted };
	const int r = gn_study_measure_simulation(t, result, &o, err);

	pick(s, t, &o, ret);
	return r;
}

int gn_metric_of_result(const struct gn_subject_state *s, const struct gn_topology *t, const char *dir,
			sqlite3 *db, struct gn_trial_outcome *ret, struct gn_err *err)
{
	const struct gn_hunt_metric *m = s->metric;
	struct gn_study_outcome o = { .counted = t->gossip.n_counted };
	struct gn_service_value v = { .value = NAN };
	const int r = m->need < CLIENTS ? gn_study_measure_result(t, dir, &o, err)
					: gn_service_measure(db, m->index, NULL, &v, err);

	ret->value = v.value;
	ret->censored = *v.unknown;
	pick(s, t, &o, ret);
	return r;
}
