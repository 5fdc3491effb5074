/* SPDX-License-Identifier: MIT */
#include "remote/job/outcome_json.h"

#include <math.h>
#include <string.h>
#include "hunt/probe.h"

#define LAST_SECOND INT64_C(253402300799) /* Unix time of the end of the year 9999 */

json_t *gn_outcome_to_json(const struct gn_study_outcome *o)
{
	json_auto_t *metrics = json_object(), *curve = json_array(), *times = json_array();
	int failed = 0;

	for (uint32_t i = 0; i < o->n_metrics; i++)
		failed |= json_object_set_new(metrics, o->metrics[i].key, json_real(o->metrics[i].value));
	for (uint32_t i = 0; i < o->n_curve; i++)
		failed |= json_array_append_new(curve, json_pack("[II]", (json_int_t)o->curve[i].t,
								 (json_int_t)o->curve[i].informed));
	for (uint32_t i = 0; i < o->n_events * GN_STUDY_N_QUANTILES; i++) {
		const double t = o->times[i / GN_STUDY_N_QUANTILES][i % GN_STUDY_N_QUANTILES];

		failed |= json_array_append_new(times, isnan(t) ? json_null() : json_real(t));
	}
	if (failed)
		return NULL;
	return json_pack("{ss sI sI sI sI sI sO sO sO}", "ended_by", o->ended_by, "counted",
			 (json_int_t)o->counted, "period_ns", (json_int_t)o->period, "started",
			 (json_int_t)o->started, "wall_ns", (json_int_t)o->wall, "curve_event",
			 (json_int_t)o->curve_event, "metrics", metrics, "curve", curve, "times", times);
}

/* These strings become the names of plots and columns, so only identifiers are accepted. */
static bool is_identifier(const char *text, size_t size)
{
	const size_t n = strspn(text, "abcdefghijklmnopqrstuvwxyz0123456789_");

	return n && n < size && !text[n];
}

static bool read_metrics(json_t *metrics, struct gn_study_outcome *o)
{
	for (void *i = json_object_iter(metrics); i; i = json_object_iter_next(metrics, i)) {
		const char *key = json_object_iter_key(i);
		const json_t *value = json_object_iter_value(i);

		if (o->n_metrics == GN_STUDY_METRICS_MAX || !is_identifier(key, sizeof(o->metrics[0].key)) ||
		    !json_is_number(value))
			return false;
		gn_study_add_metric(o, key, json_number_value(value));
	}
	return json_is_object(metrics);
}

static bool read_curve(const json_t *curve, struct gn_study_outcome *o)
{
	for (json_int_t t, informed, before = -1; o->n_curve < json_array_size(curve); before = informed) {
		if (o->n_curve == GN_STUDY_CURVE_MAX ||
		    json_unpack(json_array_get(curve, o->n_curve), "[II]", &t, &informed) || t < 0 ||
		    informed <= before || informed > UINT32_MAX)
			return false;
		o->curve[o->n_curve++] = (struct gn_sim_point){ (gn_time)t, (uint32_t)informed };
	}
	return json_is_array(curve);
}

static bool read_times(const json_t *times, struct gn_study_outcome *o)
{
	const size_t n = json_array_size(times);

	o->n_events = (uint32_t)(n / GN_STUDY_N_QUANTILES);
	o->times = calloc((size_t)o->n_events + 1, sizeof(*o->times));
	for (size_t i = 0; o->times && i < n; i++) {
		const json_t *t = json_array_get(times, i);

		if (!json_is_null(t) && !(json_is_number(t) && json_number_value(t) < (double)INT64_MAX))
			return false;
		o->times[i / GN_STUDY_N_QUANTILES][i % GN_STUDY_N_QUANTILES] =
			json_is_null(t) ? NAN : json_number_value(t);
	}
	return o->times && json_is_array(times) && n % GN_STUDY_N_QUANTILES == 0;
}

bool gn_outcome_from_json(json_t *json, struct gn_study_outcome *ret)
{
	json_int_t counted, period, started, wall, event;
	json_t *metrics, *curve, *times;
	const char *ended_by;

	if (json_unpack(json, "{ss sI sI sI sI sI so so so}", "ended_by", &ended_by, "counted", &counted,
			"period_ns", &period, "started", &started, "wall_ns", &wall, "curve_event", &event,
			"metrics", &metrics, "curve", &curve, "times", &times))
		return false;
	if (!is_identifier(ended_by, sizeof(ret->ended_by)) ||
	    (counted | period | started | wall | event) < 0 || (counted | event) > UINT32_MAX ||
	    started > LAST_SECOND)
		return false;
	strcpy(ret->ended_by, ended_by);
	ret->counted = (uint32_t)counted;
	ret->period = (gn_dur)period;
	ret->started = started;
	ret->wall = (gn_dur)wall;
	ret->curve_event = (uint32_t)event;
	return read_metrics(metrics, ret) && read_curve(curve, ret) && read_times(times, ret);
}

/* ---- the trials of a hunt ---- */

bool gn_trial_from_json(json_t *request, const char *result, struct gn_trial *ret)
{
	json_int_t seed, duration, extension = 0, probe = 0;
	const char *faults;
	int keep;

	if (json_unpack(request, "{sI sI ss sb s?I s?I}", "seed", &seed, "duration_ns", &duration, "faults",
			&faults, "keep", &keep, "extension_ns", &extension, "probe_ns", &probe) ||
	    duration <= 0 || extension < 0 || (gn_dur)probe > GN_PACE_MAX)
		return false;
	*ret = (struct gn_trial){ (uint64_t)seed,
				  (gn_dur)duration,
				  faults,
				  keep ? result : NULL,
				  .extension = (gn_dur)extension,
				  .probe = (gn_dur)probe };
	return true;
}

/* JSON strings must be valid UTF-8, which the output of a program need not be. */
static json_t *text_to_json(const struct gn_trial_outcome *o)
{
	json_t *valid = json_string(o->reasons);
	struct gn_trial_outcome copy = *o;

	for (char *c = copy.reasons; !valid && *c; c++)
		*c = *c & 0x80 ? '?' : *c;
	return valid ? valid : json_string(copy.reasons);
}

#define NOTES_FORMAT "s[IIIII] si si sb sb"

static json_t *notes_to_json(const struct gn_trial_notes *n)
{
	const struct gn_pace *p = &n->pace;

	return json_pack("{" NOTES_FORMAT " sb s[ss]}", "pace_ns", (json_int_t)p->start,
			 (json_int_t)p->warm_up, (json_int_t)p->notice, (json_int_t)p->failover,
			 (json_int_t)p->recovery, "futile", n->futile, "deposing", n->deposing, "invalid",
			 n->is_invalid, "strained", n->is_strained, "unread_assertion",
			 n->has_unread_assertion, "roles", p->roles[0], p->roles[1]);
}

/* A worker of an older version sends no notes. */
static bool notes_from_json(json_t *json, struct gn_trial_notes *ret)
{
	json_int_t t[5] = { 0 };
	int futile = 0, deposing = 0, invalid = 0, strained = 0;

	if (json &&
	    json_unpack(json, "{" NOTES_FORMAT "}", "pace_ns", &t[0], &t[1], &t[2], &t[3], &t[4], "futile",
			&futile, "deposing", &deposing, "invalid", &invalid, "strained", &strained))
		return false;
	const struct gn_pace p = { (gn_dur)t[0], (gn_dur)t[1], (gn_dur)t[2], (gn_dur)t[3],
				   .recovery = (gn_dur)t[4] };

	*ret = (struct gn_trial_notes){ p,	 (uint32_t)futile, (uint32_t)deposing,
					invalid, strained,	   .digest = 0 };
	ret->has_unread_assertion = json_is_true(json_object_get(json, "unread_assertion"));
	for (int i = 0; i < GN_ROLES; i++)
		gn_pace_set_role(&ret->pace, i,
				 json_string_value(json_array_get(json_object_get(json, "roles"), (size_t)i))
					 ?: "");
	return p.warm_up <= p.start &&
	       (p.start | p.notice | gn_pace_known(p.failover) | gn_pace_known(p.recovery)) <= GN_PACE_MAX;
}

json_t *gn_trial_outcome_to_json(const struct gn_trial_outcome *o)
{
	return json_pack("{si sI sI so* sb so sI so}", "status", (int)o->status, "held", (json_int_t)o->held,
			 "broken", (json_int_t)o->broken, "value", json_real(o->value), "censored",
			 o->censored, "reasons", text_to_json(o), "extended_ns", (json_int_t)o->extended,
			 "notes", notes_to_json(&o->notes));
}

bool gn_trial_outcome_from_json(json_t *json, uint32_t n_properties, struct gn_trial_outcome *ret)
{
	json_int_t status, held, broken, extended = 0;
	const char *reasons;
	double value = NAN;
	int censored;

	if (json_unpack(json, "{sI sI sI s?F sb ss s?I}", "status", &status, "held", &held, "broken", &broken,
			"value", &value, "censored", &censored, "reasons", &reasons, "extended_ns",
			&extended) ||
	    extended < 0)
		return false;
	if (status < GN_TRIAL_COMPLETE || status > GN_TRIAL_REFUSED || (held & broken) ||
	    (status != GN_TRIAL_COMPLETE && (held | broken)) || value < 0 || value >= 0x1p63 ||
	    (n_properties < GN_PROPERTIES_MAX && (uint64_t)(held | broken) >> n_properties) ||
	    strlen(reasons) >= sizeof(ret->reasons))
		return false;
	*ret = (struct gn_trial_outcome){ .status = (enum gn_trial_status)status,
					  .held = (uint64_t)held,
					  .broken = (uint64_t)broken,
					  .value = value,
					  .censored = censored,
					  .extended = (gn_dur)extended };
	strcpy(ret->reasons, reasons);
	return notes_from_json(json_object_get(json, "notes"), &ret->notes);
}
