/* SPDX-License-Identifier: MIT */
/* The times of a search space: the window for faults, the quiet period and the wait for a slow recovery. They
 * come from the file at first, and a live hunt then fits them to the measured pace of the cluster. */
#include <string.h>

#include "hunt/kinds.h"
#include "topo/client.h"
#include "topo/hunt.h"
#include "topo/states.h"

#define LIVE_DURATION_MAX (3600 * GN_SEC)
#define PATIENCE_MIN	  (15 * GN_SEC)

static gn_dur round_up(gn_dur time)
{
	return (time + GN_MSEC - 1) / GN_MSEC * GN_MSEC;
}

/* Return the time of the last event or action, except for the actions that repeat until the run ends. */
static gn_time last_activity(const struct gn_topology *t)
{
	gn_time last = t->n_events ? t->events[t->n_events - 1].at : 0;

	for (uint32_t i = 0; i < t->n_actions; i++)
		if (!t->actions[i].after && t->actions[i].at <= t->tail)
			last = GN_MAX(last, t->actions[i].at);
	return last;
}

static gn_time last_start(const struct gn_topology *t)
{
	gn_time last = 0;

	for (uint32_t v = 0; t->nodes && v < t->n_nodes; v++)
		if (t->nodes[v].program && t->nodes[v].program->delayed_start)
			last = GN_MAX(last, gn_program_start_time(t, v));
	return last;
}

static int check_duration(const struct gn_space *s, struct gn_err *err)
{
	const struct gn_topology *t = s->topology;

	if (s->live && !s->environment.skips_idle_time && t->duration > LIVE_DURATION_MAX)
		return gn_fail(
			err, -EINVAL,
			"a live run of a hunt can last at most an hour; shorten \"duration\", or use --virtual-time");
	if (t->hunt->quiet >= t->duration)
		return gn_fail(
			err, -EINVAL,
			"the quiet period leaves no time for faults; make \"duration\" longer than \"quiet\"");
	return 0;
}

static int set_times(struct gn_space *s, struct gn_err *err)
{
	const struct gn_topology *t = s->topology;
	const struct gn_hunt_plan *h = t->hunt;
	const gn_dur unit = t->duration >= 6 * GN_SEC ? GN_SEC : GN_MSEC;
	const gn_time last = s->last_activity = last_activity(t);
	gn_dur quiet = h->quiet ? h->quiet : GN_MAX(t->duration / 3 / unit * unit, GN_MSEC);
	char text[2][GN_UNIT_TEXT];

	s->steady = s->from = round_up(h->after == GN_NEVER ? last_start(t) : h->after);
	s->until = (t->duration - quiet) / GN_MSEC * GN_MSEC;
	if (last >= s->until)
		s->until = (last + quiet / 10) / unit * unit + unit;
	if (t->gossip.clock == GN_CLOCK_ROUNDS) /* an action needs a round that follows it */
		quiet = GN_MAX(quiet, t->gossip.period);
	const gn_dur recovery_timeout =
		s->live ? GN_MAX(3 * quiet, PATIENCE_MIN) : GN_MAX(10 * quiet, 120 * GN_SEC);
	const gn_dur window = s->until - GN_MIN(s->from, s->until);

	s->duration = GN_MAX(s->until + quiet, t->duration);
	s->patient_duration = h->quiet ? s->duration : GN_MIN(s->until + recovery_timeout, GN_RUN_MAX);
	s->final_duration = h->quiet || s->live ? s->patient_duration
						: GN_MIN(s->until + 10 * recovery_timeout, GN_RUN_MAX);
	s->longest = h->longest ? GN_MIN(h->longest / GN_MSEC * GN_MSEC, window) : window;
	s->shortest =
		h->shortest ? round_up(h->shortest) : GN_MIN((s->live ? 100 : 10) * GN_MSEC, s->longest);
	s->role_wait = GN_MIN(round_up(window / 4 + 1), 3 * GN_SEC);
	if (s->duration > GN_RUN_MAX)
		return gn_fail(err, -EINVAL,
			       "the run would last over 400 days with its quiet period; shorten \"quiet\"");
	if (s->shortest && s->shortest <= s->longest)
		return 0;
	return gn_fail(
		err, -EINVAL,
		"no fault fits between %s and the quiet period at %s; raise \"duration\", or lower \"after\", "
		"\"shortest\" or \"quiet\"",
		gn_unit_format(GN_QUANTITY_DURATION, s->from, text[0]),
		gn_unit_format(GN_QUANTITY_DURATION, s->until, text[1]));
}

int gn_space_set_times(struct gn_space *s, struct gn_err *err)
{
	return check_duration(s, err) ?: set_times(s, err);
}

/* ---- fitting the times to a cluster ---- */

#define HOLD_MIN   (3 * GN_SEC)
#define SLOW_START (5 * GN_SEC)
/* After a slow start, the window is at least this many times as long as that start. */
enum { WINDOW_PER_START = 4 };

static gn_dur whole_seconds(gn_dur time)
{
	return (time + GN_SEC - 1) / GN_SEC * GN_SEC;
}

/* An election can take several rounds, and TCP backs off for as long as a fault has lasted. */
gn_dur gn_pace_patience(const struct gn_pace *pace)
{
	const gn_dur restart = GN_MAX(pace->start, gn_pace_known(pace->recovery));

	return whole_seconds(GN_MAX(GN_MAX(6 * gn_pace_known(pace->failover), 3 * restart), PATIENCE_MIN));
}

/* Return when the last scheduled command is due, if the commands before it take no time. */
static gn_time last_command(const struct gn_topology *t)
{
	gn_time last = 0;

	for (uint32_t i = 0; i < t->n_commands; i++)
		last = t->commands[i].after ? last + t->commands[i].at : GN_MAX(last, t->commands[i].at);
	return last;
}

/* Return how to lengthen the runs if the file relies on their length, and otherwise NULL. */
static const char *find_tie(const struct gn_topology *t)
{
	if (last_command(t) >= t->duration / 2)
		return "raise \"duration\" and the times of the last scheduled commands";
	for (uint32_t i = 0; i < t->n_clients; i++)
		if (t->clients[i].until != GN_NEVER && t->clients[i].until >= t->duration / 2)
			return "remove \"until\" from the clients, or raise it and \"duration\"";
	return NULL;
}

const char *gn_space_remedy(const struct gn_space *s)
{
	if (s->topology->hunt->longest && s->longest == gn_space_long_fault(s))
		return "raise or remove \"hunt.longest\"";
	return find_tie(s->topology) ?: "raise \"duration\"";
}

gn_dur gn_space_long_fault(const struct gn_space *s)
{
	const gn_dur room = (s->until - s->steady) / 6 * 5;

	return s->hold ?: GN_MIN(room - GN_MIN(s->roles[0] ? s->role_wait : 0, room), s->longest);
}

gn_dur gn_space_time_scale(const struct gn_space *s)
{
	return s->hold
		       ?: GN_MIN(s->failover ? 2 * s->failover + GN_SEC : GN_NEVER,
				 (s->until - s->steady) / 2);
}

/* The probe has seen one failover, and a random election timeout can be twice as long in the next. */
static gn_dur wanted_hold(const struct gn_space *s, gn_dur failover)
{
	const struct gn_hunt_plan *h = s->topology->hunt;
	const gn_dur hold = whole_seconds(GN_MAX(2 * failover + GN_SEC, GN_MAX(HOLD_MIN, s->shortest)));

	return h->longest ? GN_MIN(hold, round_up(h->longest)) : hold;
}

static bool has_delayed_start(const struct gn_topology *t)
{
	for (uint32_t v = 0; t->nodes && v < t->n_nodes; v++)
		if (t->nodes[v].program && t->nodes[v].program->delayed_start)
			return true;
	return false;
}

/* The window has room for two failovers. It is never shorter than a `duration` makes it. */
static void fit_window(struct gn_space *s, const struct gn_pace *pace)
{
	const struct gn_hunt_plan *h = s->topology->hunt;
	const gn_dur length = gn_space_long_fault(s), failover = s->failover;
	const gn_dur spacing =
		whole_seconds(GN_MAX(gn_pace_known(pace->recovery) ?: pace->start / 2, failover));
	const bool starts_slowly = s->startup >= GN_MAX(SLOW_START, spacing);
	const bool starts_late = pace->warm_up > s->from + GN_MIN((s->until - s->from) / 6, GN_SEC);
	const bool is_short = length < GN_MIN(2 * failover, h->longest ?: GN_NEVER);

	if (find_tie(s->topology) ||
	    !(starts_slowly || starts_late || is_short || (failover && !h->has_duration)))
		return;
	s->hold = wanted_hold(s, failover ?: length / 2);
	s->steady = GN_MAX(s->from, whole_seconds(pace->warm_up + GN_MIN(pace->warm_up, failover)));
	if (h->after == GN_NEVER && !has_delayed_start(s->topology))
		s->from = round_up(pace->warm_up);
	s->spacing = starts_slowly ? spacing : 0;
	const gn_dur window = GN_MAX(s->hold / 4 * 9 + 2 * s->role_wait,
				     starts_slowly ? WINDOW_PER_START * pace->start : 0);

	s->until = GN_MAX(whole_seconds(GN_MAX(s->steady + window, s->last_activity + 1)),
			  h->has_duration ? s->until : 0);
	s->longest = h->longest ? round_up(h->longest) : s->until - s->from;
}

static void fit_times(struct gn_space *s, const struct gn_pace *pace)
{
	const struct gn_hunt_plan *h = s->topology->hunt;
	gn_dur quiet = s->duration - s->until, patience = s->patient_duration - s->until;

	s->startup = pace->start - pace->warm_up;
	s->failover = gn_pace_known(pace->failover);
	fit_window(s, pace);
	if (!h->quiet && s->hold)
		quiet = GN_MAX(whole_seconds(GN_MAX(gn_pace_known(pace->recovery), s->failover)),
			       h->has_duration ? quiet : HOLD_MIN);
	if (!h->quiet)
		patience = GN_MAX(GN_MAX(patience, quiet), gn_pace_patience(pace));
	s->duration = s->until + quiet;
	s->final_duration = s->patient_duration = s->until + patience;
}

static bool marks_leader(const struct gn_topology *t, const char *value)
{
	for (uint32_t v = 0; t->nodes && v < t->n_nodes; v++)
		for (uint32_t i = 0; t->nodes[v].program && i < t->nodes[v].program->n_states; i++)
			if (!strcmp(t->nodes[v].program->states[i].leader, value))
				return true;
	return false;
}

/* Return whether the roles have changed. */
static bool fit_roles(struct gn_space *s, const struct gn_pace *pace)
{
	bool has_changed = false;

	if (!*pace->roles[0])
		return false;
	for (int i = 0; i < GN_ROLES && *pace->roles[i]; i++) {
		has_changed |= strcmp(s->roles[i] ?: "", pace->roles[i]) != 0;
		s->roles[i] = pace->roles[i];
	}
	s->has_known_leader = marks_leader(s->topology, s->roles[0]);
	s->triggers |= s->topology->hunt->triggers & 1u << GN_ON_STATE;
	return has_changed;
}

bool gn_space_fits(const struct gn_space *s, const struct gn_pace *pace)
{
	struct gn_space fitted = *s;

	fit_times(&fitted, pace);
	return !fitted.hold && fitted.patient_duration == s->patient_duration && !fit_roles(&fitted, pace);
}

void gn_space_fit(struct gn_space *s, const struct gn_pace *pace)
{
	fit_roles(s, pace);
	fit_times(s, pace);
	gn_space_list_openings(s);
}

/* Unless the window is derived, a command may be due at any time. */
int64_t gn_space_spare_time(const struct gn_space *s, const struct gn_faults *f)
{
	const struct gn_topology *t = s->topology;
	gn_time end = !t->n_commands ? s->steady : s->hold ? t->duration : s->until;

	end = GN_MIN(GN_MAX(end, s->last_activity), s->until);
	for (uint32_t i = 0; i < f->n; i++)
		end = GN_MAX(end, gn_fault_end(s, &f->all[i]));
	return end > s->until ? -(int64_t)whole_seconds(end - s->until)
			      : (int64_t)((s->until - end) / GN_SEC * GN_SEC);
}

/* A recovery from the last fault of the window is worth interrupting too, so a live run may grow. */
static gn_time latest_end(const struct gn_space *s)
{
	const gn_dur growth = 2 * (s->until - s->from);
	const gn_dur most = s->environment.skips_idle_time ? GN_RUN_MAX : LIVE_DURATION_MAX;

	return s->until +
	       (s->live && !find_tie(s->topology) && s->patient_duration + growth < most ? growth : 0);
}

bool gn_space_admits(const struct gn_space *s, const struct gn_faults *f)
{
	struct gn_space wider = *s;

	wider.until = latest_end(s);
	return gn_space_contains(&wider, f);
}

bool gn_space_try_append(const struct gn_space *s, struct gn_faults *faults, const struct gn_drawn_fault *f)
{
	if (faults->n == GN_FAULTS_MAX)
		return false;
	faults->all[faults->n++] = *f;
	if (gn_space_admits(s, faults))
		return true;
	faults->n--;
	return false;
}

bool gn_space_can_meet(const struct gn_space *s, uint32_t node, int64_t at)
{
	return node < s->topology->n_nodes && s->traits[node] & GN_TRAIT_TARGET && at > (int64_t)s->from &&
	       (gn_time)at + s->role_wait + s->shortest < latest_end(s);
}

bool gn_space_can_meet_start(const struct gn_space *s, uint32_t node)
{
	const struct gn_program *program = gn_target_program(s->topology, node);

	return program && program->delayed_start && gn_program_start_time(s->topology, node) >= s->from;
}
