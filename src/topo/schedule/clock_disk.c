/* SPDX-License-Identifier: MIT */
/* Plans the actions `clock` and `disk`, and the node keys that belong to them. */
#include "topo/clock_disk.h"

#include <string.h>

#include "topo/schedule/schedule.h"

#define OFFSET_MAX (3650 * 86400 * GN_SEC)

enum { DRIFT_MIN_PPM = -900000, DRIFT_MAX_PPM = 9000000 }; /* a tenth and ten times the true rate */

/* ---- values ---- */

static const char *skip_sign(const char *text)
{
	return text + (*text == '+' || *text == '-');
}

static bool parse_offset(const char *text, int64_t *ret)
{
	const char *unit;
	uint64_t ns;

	if (gn_unit_parse(GN_QUANTITY_DURATION, skip_sign(text), &ns, &unit) != GN_UNIT_OK || ns > OFFSET_MAX)
		return false;
	*ret = *text == '-' ? -(int64_t)ns : (int64_t)ns;
	return true;
}

static bool parse_drift(const char *text, int64_t *ret)
{
	const char *unit;
	uint64_t ppm;

	if (gn_unit_parse(GN_QUANTITY_PERCENT, skip_sign(text), &ppm, &unit) != GN_UNIT_OK ||
	    ppm > (*text == '-' ? -DRIFT_MIN_PPM : DRIFT_MAX_PPM))
		return false;
	*ret = *text == '-' ? -(int64_t)ppm : (int64_t)ppm;
	return true;
}

/* ---- node keys ---- */

void gn_planning_clock_disk(struct gn_planning *p, const struct gn_raw_node *n, struct gn_program *ret)
{
	const struct gn_field *faults = n->faults.items, *shift = &n->monotonic_offset;
	int64_t offset = 0;

	for (uint32_t i = 0; i < n->faults.n; i++) {
		if (!strcmp(faults[i].text, "clock"))
			ret->prepared |= GN_PREPARED_CLOCK;
		else if (!strcmp(faults[i].text, "disk"))
			ret->prepared |= GN_PREPARED_DISK;
		else
			gn_diag_error(p->diag, faults[i].at->loc,
				      "\"faults\" accepts clock and disk, not \"%s\"; other faults need no "
				      "preparation",
				      faults[i].text);
	}
	if (shift->at && (!parse_offset(shift->text, &offset) || offset < 0))
		gn_diag_error(
			p->diag, shift->at->loc,
			"monotonic_offset must be a time from 0s to 3650d, such as 90m or 49d, not \"%s\"",
			shift->text);
	ret->monotonic_offset = (gn_dur)offset;
}

/* ---- schedule entries ---- */

/* Report @f if the entry has that key. */
static void refuse_key(struct gn_schedule *s, const struct gn_field *f)
{
	const struct gn_field *verb = &s->raw->verb[s->verb];

	if (f->at)
		gn_diag_error(s->p->diag, f->at->key_loc,
			      "\"%s: %s\" does not accept the key \"%s\"; remove it", verb->at->key,
			      verb->text, f->at->key);
}

static void read_clock(struct gn_schedule *s, struct gn_clock_disk_fault *ret)
{
	const struct gn_field *step = &s->raw->verb[GN_VERB_CLOCK], *drift = &s->raw->drift;

	ret->sets_drift = drift->at != NULL;
	if (!parse_offset(step->text, &ret->step))
		gn_diag_error(s->p->diag, step->at->loc,
			      "clock must be normal or a step of at most 3650d, such as +5s, -200ms or +2h, "
			      "not \"%s\"",
			      step->text);
	else if (!ret->step && !drift->at)
		gn_diag_error(
			s->p->diag, step->at->loc,
			"a step of %s has no effect; add the key \"drift\", or write \"clock: normal\" to "
			"end the clock faults",
			step->text);
	if (drift->at && !parse_drift(drift->text, &ret->drift_ppm))
		gn_diag_error(
			s->p->diag, drift->at->loc,
			"drift must be a percentage from -90%% to 900%%, such as 10%% or -0.01%%, not \"%s\"",
			drift->text);
}

static void read_disk(struct gn_schedule *s, struct gn_clock_disk_fault *ret)
{
	const struct gn_raw_action *raw = s->raw;

	ret->disk = (enum gn_disk_mode)raw->verb[GN_VERB_DISK].number;
	ret->sync_delay = raw->sync_delay.number;
	ret->write_rate_bps = raw->write_rate.number;
	if (ret->disk != GN_DISK_SLOW) {
		refuse_key(s, &raw->sync_delay);
		refuse_key(s, &raw->write_rate);
	} else if (!raw->sync_delay.at && !raw->write_rate.at) {
		gn_diag_error(s->p->diag, raw->verb[GN_VERB_DISK].at->loc,
			      "a slow disk needs the key \"sync_delay\", the key \"write_rate\" or both");
	}
}

/* Mark the targets, so that their programs start with what the fault needs. During a run, it is too late
 * for that. */
static void prepare_targets(struct gn_schedule *s, const struct gn_action *a)
{
	const enum gn_preparation needed = a->what == GN_ACTION_CLOCK ? GN_PREPARED_CLOCK : GN_PREPARED_DISK;
	const char *verb = gn_action_name(a->what);
	struct gn_planning *p = s->p;
	char text[GN_NODE_NAME_MAX + 1];

	for (uint32_t i = 0; i < a->n_targets; i++) {
		const uint32_t v = a->targets[i];

		if (!p->t.nodes || !p->t.nodes[v].program) {
			gn_diag_error(p->diag, s->raw->node.at->loc,
				      "the action \"%s\" works only on programs, but %s runs only a gossip "
				      "process; slow that down with \"pause\" or \"cpu\"",
				      verb, gn_node_name(&p->t, v, text));
			return;
		}
		if (p->nodes) {
			p->nodes[v].prepared |= needed;
		} else if (!(p->t.nodes[v].prepared & needed)) {
			gn_diag_error(
				p->diag, s->raw->node.at->loc,
				"the program of %s was not started for %s faults; add \"faults: [%s]\" to "
				"the node, and start the run again",
				p->t.nodes[v].name, verb, verb);
			return;
		}
	}
}

/* Return @text followed by the key and value of @f, if the entry has that key. */
static const char *describe(struct gn_schedule *s, const char *text, const struct gn_field *f)
{
	return text && f->at ? gn_arena_format(&s->p->arena, "%s, %s %s", text, f->at->key, f->at->text)
			     : text;
}

int gn_schedule_clock_disk(struct gn_schedule *s)
{
	const struct gn_raw_action *raw = s->raw;
	const char *value = raw->verb[s->verb].text;
	const bool is_normal = !strcmp(value, "normal");
	const size_t errors = gn_planning_errors(s->p);
	struct gn_clock_disk_fault *fault = gn_arena_alloc(&s->p->arena, sizeof(*fault));
	struct gn_action a = { .what = s->verb == GN_VERB_CLOCK ? GN_ACTION_CLOCK : GN_ACTION_DISK,
			       .clock_disk = is_normal ? NULL : fault };
	const int r = fault ? gn_schedule_nodes(s, &raw->node, &a.targets, &a.n_targets) : -ENOMEM;

	if (r)
		return r;
	if (is_normal) {
		refuse_key(s, &raw->lasting);
		refuse_key(s, &raw->drift);
	}
	if (a.what == GN_ACTION_DISK)
		read_disk(s, fault);
	else if (!is_normal)
		read_clock(s, fault);
	prepare_targets(s, &a);
	if (!a.n_targets || gn_planning_errors(s->p) != errors)
		return 0;
	a.target = gn_schedule_text(s, raw->node.at);
	a.detail =
		describe(s, describe(s, describe(s, value, &raw->drift), &raw->sync_delay), &raw->write_rate);
	struct gn_action end = a;

	end.detail = a.detail ? gn_arena_format(&s->p->arena, "end of %s", a.detail) : NULL;
	return gn_schedule_add_fault(s, a, end);
}
