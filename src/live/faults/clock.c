/* SPDX-License-Identifier: MIT */
#include "live/faults/clock.h"

#include "live/node/faults/clock/reach.h"
#include "live/node/faults/clock/tracer.h"
#include "topo/clock.h"
#include "util/printable.h"
#include "util/proc.h"

/* The deadlines of timers on the wall clock are told from monotonic ones by their size. */
#define STEPS_MAX (INT64_C(2 * 3650 * 24 * 3600) * (int64_t)GN_SEC)

struct active {
	uint32_t number;	     /* gn_action.fault */
	struct gn_clock_fault fault; /* .step includes what the fault's drift has added so far */
};

struct gn_node_clock {
	struct gn_intercept_settings *settings;
	struct active *faults; /* oldest first */
	size_t n, cap;
	gn_time changed; /* time of the last change of the clock */
	bool has_drifted, has_stepped;
	/* During a pause, the library's timers stay set for the clock @old. The first expires at @due. */
	pid_t paused; /* the supervisor, if the clock has changed during its pause */
	struct gn_wall_clock old;
	int64_t due;
};

static struct gn_node_clock *clock_of(struct gn_live_faults *c, uint32_t node)
{
	if (!c->clocks)
		c->clocks = gn_alloc(c->o.topology->n_nodes, sizeof(*c->clocks));
	c->clocks[node].settings = settings_of(c, node);
	return &c->clocks[node];
}

bool gn_clock_needs_library(const struct gn_node *n)
{
	return n->prepared & GN_PREPARED_CLOCK && !gn_clock_is_traced(n->prepared);
}

/* A node that is dead or still starting is checked later by its monitor. */
int gn_clock_check_processes(const struct gn_nodes *nodes, uint32_t node, struct gn_err *err)
{
	const pid_t supervisor = gn_nodes_program(nodes, node)->pid;
	char proc[48];
	struct gn_err why;

	snprintf(proc, sizeof(proc), "/proc/%d/root/proc", (int)supervisor);
	if (!gn_has_own_proc(supervisor) ||
	    gn_clock_reaches_processes(proc, !gn_clock_needs_library(&nodes->topology->nodes[node]), &why) !=
		    -ENOTSUP)
		return 0;
	gn_make_printable(why.text);
	return gn_fail(err, -EINVAL, "node %s: %s", nodes->topology->nodes[node].name, why.text);
}

/* `clock: normal` ends all faults. */
static void update_faults(struct gn_node_clock *n, const struct gn_action *a)
{
	size_t kept = 0;

	if (a->clock && !a->ends) {
		*GN_APPEND(n->faults, n->n, n->cap) =
			(struct active){ .number = a->fault, .fault = *a->clock };
		return;
	}
	for (size_t i = 0; i < n->n; i++)
		if (a->ends && n->faults[i].number != a->fault)
			n->faults[kept++] = n->faults[i];
	n->n = kept;
}

/* Return the fault that determines the rate of the clocks, or NULL. */
static struct gn_clock_fault *drifting(const struct gn_node_clock *n)
{
	for (size_t i = n->n; i-- > 0;)
		if (n->faults[i].fault.sets_drift)
			return &n->faults[i].fault;
	return NULL;
}

static int64_t wall_offset(const struct gn_node_clock *n)
{
	int64_t sum = 0;

	for (size_t i = 0; i < n->n; i++)
		sum += n->faults[i].fault.step;
	return sum;
}

static int64_t read_ns(clockid_t id)
{
	struct timespec t = { 0 };

	clock_gettime(id, &t);
	return t.tv_sec * (int64_t)GN_SEC + t.tv_nsec;
}

/* The monotonic clocks keep what they have gained, so that they never jump. @shift is the offset of the
 * node's time namespace, and @old_drift_ppm the drift until now. */
static void publish_clocks(const struct gn_node_clock *n, gn_dur shift, int64_t old_drift_ppm)
{
	static const clockid_t walls[] = { CLOCK_REALTIME, CLOCK_TAI };
	static const clockid_t monotonic[] = { CLOCK_MONOTONIC, CLOCK_MONOTONIC_RAW, CLOCK_BOOTTIME };
	struct gn_intercept_settings *s = n->settings;

	for (size_t i = 0; i < GN_ARRAY_LEN(walls); i++) {
		s->clocks[walls[i]].since = read_ns(walls[i]);
		s->clocks[walls[i]].offset = wall_offset(n);
	}
	for (size_t i = 0; i < GN_ARRAY_LEN(monotonic); i++) {
		struct gn_clock_error *e = &s->clocks[monotonic[i]];
		const int64_t now = read_ns(monotonic[i]) + (int64_t)shift;

		e->offset += gn_clock_gain(now - e->since, old_drift_ppm);
		e->since = now;
	}
	s->drift_ppm = drifting(n) ? drifting(n)->drift_ppm : 0;
	s->has_clock_fault = n->n > 0;
}

static void change_clock(struct gn_node_clock *n, const struct gn_action *a, gn_dur shift)
{
	struct gn_clock_fault *before = drifting(n);
	const int64_t drift_ppm = before ? before->drift_ppm : 0;

	n->settings->sequence++;
	const gn_time now = gn_now();

	if (before)
		before->step += gn_clock_gain((int64_t)(now - n->changed), drift_ppm);
	n->changed = now;
	const int64_t offset = wall_offset(n);

	update_faults(n, a);
	n->settings->steps += wall_offset(n) != offset;
	publish_clocks(n, shift, drift_ppm);
	n->has_drifted |= n->settings->drift_ppm != 0;
	n->settings->sequence++;
	syscall(SYS_futex, &n->settings->sequence, FUTEX_WAKE, INT_MAX);
}

int gn_faults_check_clock(struct gn_live_faults *c, const struct gn_action *a, uint32_t node,
			  struct gn_err *err)
{
	if (llabs(wall_offset(clock_of(c, node)) + a->clock->step) > STEPS_MAX)
		return gn_fail(err, -EINVAL,
			       "node %s: the steps of its clock add up to more than 7300d; end some "
			       "with \"for\" or \"clock: normal\"",
			       c->o.topology->nodes[node].name);
	return gn_clock_check_processes(c->o.nodes, node, err);
}

/* A timer is missed if it has expired while the clock is behind at the end of the pause, or if only a clock
 * that the library never sees makes it due. */
static void check_paused_timers(const struct gn_node_clock *n, bool resumes)
{
	const int64_t now = read_ns(CLOCK_REALTIME);
	const int64_t ahead = gn_clock_lead(n->settings, CLOCK_REALTIME, now) - n->old.offset -
			      gn_clock_gain(now - n->old.since, n->old.drift_ppm);

	n->settings->has_missed_wait |=
		resumes ? ahead < 0 && n->due <= now : ahead > 0 && n->due <= now + ahead;
}

void gn_faults_resume_clock(struct gn_live_faults *c, uint32_t node)
{
	if (!c->clocks || !c->clocks[node].paused)
		return;
	if (c->clocks[node].paused == gn_nodes_program(c->o.nodes, node)->pid)
		check_paused_timers(&c->clocks[node], true);
	c->clocks[node].paused = 0;
}

void gn_faults_change_clock(struct gn_live_faults *c, const struct gn_action *a, uint32_t node, int64_t t)
{
	struct gn_node_clock *n = clock_of(c, node);
	const struct gn_node_process *p = gn_nodes_program(c->o.nodes, node);
	GN_CLEANUP(gn_free_p) char *proc = gn_format("/proc/%d/root/proc", (int)p->pid);

	if (n->paused && n->paused == p->pid) {
		check_paused_timers(n, false);
	} else {
		gn_wall_clock_read(n->settings, &n->old);
		n->due = INT64_MAX;
	}
	n->paused = p->paused ? p->pid : 0;
	/* The search precedes the change, which may end a process. A second one waits for the library. */
	const bool has_library =
		gn_clock_needs_library(&c->o.topology->nodes[node]) && gn_has_own_proc(p->pid);
	const bool misses = has_library && gn_clock_misses_timer(proc, &n->due);

	change_clock(n, a, c->o.topology->nodes[node].program->monotonic_offset);
	if (has_library && (n->old.steps != n->settings->steps || n->old.drift_ppm != n->settings->drift_ppm))
		n->settings->has_missed_wait |= misses || gn_clock_misses_timer(proc, &n->due);
	if (n->has_stepped || llabs(wall_offset(n)) < (int64_t)GN_SEC)
		return;
	GN_CLEANUP(gn_free_p)
	char *subject = gn_format("the clock step of %s", c->o.topology->nodes[node].name);

	n->has_stepped = true;
	gn_store_gap(c->o.store, (struct gn_gap){ GN_GAP_FILE_TIMES, t, node, .subject = subject });
}

void gn_faults_end_clocks(struct gn_live_faults *c)
{
	for (uint32_t v = 0; c->clocks && v < c->o.topology->n_nodes; v++) {
		const struct gn_node_clock *n = &c->clocks[v];
		const char *name = c->o.topology->nodes[v].name;

		if (n->has_drifted && n->settings->has_periodic_timer)
			gn_store_untimed_gap(c->o.store, GN_GAP_PERIODIC_TIMER, v, name);
		if (n->changed && n->settings->has_missed_wait)
			gn_store_untimed_gap(c->o.store, GN_GAP_MISSED_WAIT, v, name);
	}
}

void gn_faults_clocks_done(struct gn_live_faults *c)
{
	for (uint32_t v = 0; c->clocks && v < c->o.topology->n_nodes; v++)
		free(c->clocks[v].faults);
	free(c->clocks);
}
