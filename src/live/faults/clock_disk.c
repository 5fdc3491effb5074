/* SPDX-License-Identifier: MIT */
#include "live/faults/clock_disk.h"

#include <fcntl.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/stat.h>

#include "live/node/faults/disk/disk.h"
#include "live/node/faults/clock/reach.h"
#include "live/node/faults/setup.h"
#include "live/node/faults/clock/tracer.h"
#include "store/disk_damage.h"
#include "store/no_effect.h"
#include "topo/clock_disk.h"
#include "util/alloc.h"
#include "util/printable.h"
#include "util/proc.h"
#include "util/rand.h"
#include "util/save.h"
#include "util/spawn.h"
#include "util/walk.h"

/* The deadlines of timers on the wall clock are told from monotonic ones by their size. */
#define STEPS_MAX (INT64_C(2 * 3650 * 24 * 3600) * (int64_t)GN_SEC)

struct active {
	uint32_t number; /* gn_action.fault */
	enum gn_action_what what;
	struct gn_clock_disk_fault fault; /* .step includes what the fault's drift has added so far */
	/* For a disk fault: its rule, and the calls that the rule had matched and failed before it began. */
	struct gn_disk_rule *rule;
	uint64_t matched, failed;
	int64_t t;
	uint32_t entry; /* see gn_no_effect_entry() */
};

struct node {
	struct gn_clock_disk_settings *settings; /* NULL if the node is not prepared */
	struct gn_device_state *device;		 /* NULL without a real disk */
	struct active *faults;			 /* oldest first */
	size_t n, cap;
	gn_time changed; /* time of the last change of the clock */
	bool has_drifted, has_stepped;
	uint64_t syncs_read, syncs_left_out;
};

struct gn_clock_disk {
	const struct gn_topology *t;
	const struct gn_nodes *nodes;
	const char *result;
	int dir;       /* GN_SETTINGS_IN_RESULT */
	gn_time start; /* of the run, or 0 */
	struct node of[];
};

/* ---- checks ---- */

static int try_filter(const void *context GN_UNUSED, struct gn_err *err)
{
	prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0);
	return gn_call_filter_install(GN_PREPARED_DISK, err);
}

static int probe_filter(struct gn_err *err)
{
	const int r = gn_run_in_child(try_filter, NULL, NULL);

	return r < 0 ? gn_fail(err, -ENOTSUP,
			       "disk faults need seccomp user notification on x86-64, ARM64 or RISC-V, which "
			       "this kernel or container refuses (%s); try --kernel uml",
			       strerror(-r))
		     : 0;
}

static bool uses_library(const struct gn_node *n)
{
	return n->prepared & GN_PREPARED_CLOCK && !gn_clock_is_traced(n->prepared);
}

static int check_node(const struct gn_node *n, const struct gn_environment *environment, struct gn_err *err)
{
	if (n->program->monotonic_offset && environment->is_guest)
		return gn_fail(
			err, -ENOTSUP,
			"\"monotonic_offset\" needs a time namespace, which the guest kernel lacks; use "
			"--kernel host, or the action \"clock\"");
	if (n->program->monotonic_offset && access("/proc/self/ns/time", F_OK) < 0)
		return gn_fail(err, -ENOTSUP,
			       "\"monotonic_offset\" needs a time namespace, which this kernel lacks; use a "
			       "kernel with CONFIG_TIME_NS, or the action \"clock\"");
	return uses_library(n) ? gn_clock_reaches_command(n->program, err) : 0;
}

int gn_clock_disk_check(const struct gn_topology *t, const struct gn_environment *environment,
			struct gn_err *err)
{
	const struct gn_node *shifted = NULL; /* a prepared node with a time namespace */
	unsigned prepared = 0;

	for (const struct gn_node *n = t->nodes; n < t->nodes + t->n_nodes; n++) {
		if (!gn_is_local(t, (uint32_t)(n - t->nodes)))
			continue;
		const int r = n->program ? check_node(n, environment, err) : 0;

		if (r < 0)
			return gn_wrap(err, r, "node %s", n->name);
		prepared |= n->prepared;
		if (n->program && n->prepared && n->program->monotonic_offset)
			shifted = n;
	}
	if (shifted && !gn_clock_disk_can_monitor_shifted())
		return gn_fail(
			err, -ENOTSUP,
			"node %s: \"monotonic_offset\" together with clock or disk faults needs Linux 6.2 "
			"or later; remove one of them",
			shifted->name);
	return prepared & GN_PREPARED_DISK && !environment->is_guest ? probe_filter(err) : 0;
}

/* A node that is dead or still starting is checked later by its monitor. */
static int check_processes(const struct gn_clock_disk *c, uint32_t node, struct gn_err *err)
{
	const pid_t supervisor = gn_nodes_program(c->nodes, node)->pid;
	char proc[48];
	struct gn_err why;

	snprintf(proc, sizeof(proc), "/proc/%d/root/proc", (int)supervisor);
	if (!gn_has_own_proc(supervisor) ||
	    gn_clock_reaches_processes(proc, !uses_library(&c->t->nodes[node]), &why) != -ENOTSUP)
		return 0;
	gn_make_printable(why.text);
	return gn_fail(err, -EINVAL, "node %s: %s", c->t->nodes[node].name, why.text);
}

int gn_clock_disk_check_programs(const struct gn_clock_disk *c, struct gn_err *err)
{
	for (uint32_t v = 0; c && v < c->t->n_nodes; v++)
		if (c->of[v].settings && c->t->nodes[v].prepared & GN_PREPARED_CLOCK &&
		    check_processes(c, v, err) < 0)
			return -ENOTSUP;
	return 0;
}

int gn_clock_disk_poll(const struct gn_clock_disk *c, struct gn_err *err)
{
	for (uint32_t v = 0; c && v < c->t->n_nodes; v++) {
		const struct gn_clock_disk_settings *s = c->of[v].settings;
		char text[sizeof(s->failure) + 1] = "";

		if (!s || !s->failed)
			continue;
		memcpy(text, s->failure, sizeof(s->failure));
		gn_make_printable(text);
		return gn_fail(err, -ENOTSUP, "node %s: %s", c->t->nodes[v].name, text);
	}
	return 0;
}

void gn_clock_disk_explain_failure(const struct gn_clock_disk *c, uint32_t node, struct gn_err *err)
{
	const struct gn_err cause = *err;

	if (c && node < c->t->n_nodes && c->of[node].settings && c->of[node].settings->wanted_io_uring)
		gn_fail(err, 0, "%.300s; the program " GN_WANTED_IO_URING "; " GN_USE_REAL_DISK, cause.text);
}

/* ---- the active faults of a node ---- */

static bool is_ended_by(const struct active *f, const struct gn_action *a)
{
	return f->what == a->what && (a->ends ? f->number == a->fault : !a->clock_disk);
}

static void update_faults(struct node *n, const struct gn_action *a)
{
	size_t kept = 0;

	if (a->clock_disk && !a->ends) {
		*GN_APPEND(n->faults, n->n, n->cap) =
			(struct active){ .number = a->fault, .what = a->what, .fault = *a->clock_disk };
		return;
	}
	for (size_t i = 0; i < n->n; i++)
		if (!is_ended_by(&n->faults[i], a))
			n->faults[kept++] = n->faults[i];
	n->n = kept;
}

/* Return the fault that determines the rate of the clocks, or NULL. */
static struct gn_clock_disk_fault *drifting(const struct node *n)
{
	for (size_t i = n->n; i-- > 0;)
		if (n->faults[i].fault.sets_drift)
			return &n->faults[i].fault;
	return NULL;
}

static int64_t wall_offset(const struct node *n)
{
	int64_t sum = 0;

	for (size_t i = 0; i < n->n; i++)
		sum += n->faults[i].fault.step;
	return sum;
}

static bool has_clock_fault(const struct node *n)
{
	for (size_t i = 0; i < n->n; i++)
		if (n->faults[i].what == GN_ACTION_CLOCK)
			return true;
	return false;
}

/* ---- publishing the settings ---- */

static int64_t read_ns(clockid_t id)
{
	struct timespec t = { 0 };

	clock_gettime(id, &t);
	return t.tv_sec * (int64_t)GN_SEC + t.tv_nsec;
}

/* The monotonic clocks keep what they have gained, so that they never jump. @shift is the offset of the
 * node's time namespace, and @old_drift_ppm the drift until now. */
static void publish_clocks(const struct node *n, gn_dur shift, int64_t old_drift_ppm)
{
	static const clockid_t walls[] = { CLOCK_REALTIME, CLOCK_TAI };
	static const clockid_t monotonic[] = { CLOCK_MONOTONIC, CLOCK_MONOTONIC_RAW, CLOCK_BOOTTIME };
	struct gn_clock_disk_settings *s = n->settings;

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
	s->has_clock_fault = has_clock_fault(n);
}

static void change_clock(struct node *n, const struct gn_action *a, gn_dur shift)
{
	struct gn_clock_disk_fault *before = drifting(n);
	const int64_t drift_ppm = before ? before->drift_ppm : 0;

	n->settings->sequence++;
	const gn_time now = gn_now();

	if (before)
		before->step += gn_clock_gain((int64_t)(now - n->changed), drift_ppm);
	n->changed = now;
	update_faults(n, a);
	publish_clocks(n, shift, drift_ppm);
	n->has_drifted |= n->settings->drift_ppm != 0;
	n->settings->sequence++;
}

/* ---- disk faults ---- */

static bool affects(const struct gn_clock_disk_fault *f, enum gn_disk_access access)
{
	return f->error_ppm[access] || f->delay[access] ||
	       (access == GN_DISK_WRITE && (f->is_full || f->write_rate_bps));
}

/* Sum the @counters of the kinds of access that @f affects. */
static uint64_t count_calls(const struct gn_clock_disk_fault *f, const _Atomic uint64_t *counters)
{
	uint64_t n = 0;

	for (enum gn_disk_access access = 0; access < GN_DISK_ACCESSES; access++)
		n += affects(f, access) ? counters[access] : 0;
	return n;
}

/* Record what the disk fault @f has done. */
static void record_effect(const struct gn_clock_disk *c, uint32_t node, const struct active *f,
			  struct gn_no_effect_log *log)
{
	static const enum gn_damage_kind kinds[] = { [GN_DISK_READ] = GN_DAMAGE_READS_FAILED,
						     [GN_DISK_WRITE] = GN_DAMAGE_WRITES_FAILED,
						     [GN_DISK_SYNC] = GN_DAMAGE_SYNCS_FAILED };
	const uint64_t failed = count_calls(&f->fault, f->rule->failed) - f->failed;
	const bool is_filled =
		c->of[node].device && f->fault.is_full; /* the device does not see what fails */
	const bool is_unused = !is_filled && count_calls(&f->fault, f->rule->matched) == f->matched;
	bool has_errors = false;

	for (enum gn_disk_access access = 0; access < GN_DISK_ACCESSES; access++) {
		has_errors |= f->fault.error_ppm[access] != 0;
		if (f->fault.error_ppm[access] && failed)
			gn_store_damage(log->store, f->t, node, kinds[access], f->fault.path, failed);
	}
	const char *why = !is_unused	   ? "by chance, no call failed"
			  : *f->fault.path ? "the program made no such call on a file that matches \"path\""
			  : c->of[node].device ? "nothing was written to the device"
					       : "the program made no such call";

	if (has_errors ? failed : !is_unused)
		gn_no_effect_hit(log, f->entry);
	else
		gn_no_effect_record(log,
				    (struct gn_futile_action){ GN_GAP_IDLE_DISK_FAULT, f->t, f->entry, node,
							       "disk", c->t->nodes[node].name, why });
}

/* Return the rule for @path, or else one that is not active, or NULL. */
static struct gn_disk_rule *find_rule(const struct node *n, const char *path)
{
	if (n->device)
		return &n->device->rule;
	for (const struct active *f = n->faults; f < n->faults + n->n; f++)
		if (f->rule && !strcmp(f->fault.path, path))
			return f->rule;
	for (struct gn_disk_rule *r = n->settings->rules; r < n->settings->rules + GN_DISK_RULES; r++)
		if (!r->is_active)
			return r;
	return NULL;
}

/* Each setting comes from the most recent fault that has it. */
static void publish_rule(const struct node *n, struct gn_disk_rule *r)
{
	struct gn_clock_disk_fault all = { 0 };

	for (const struct active *a = n->faults; a < n->faults + n->n; a++) {
		if (a->rule != r)
			continue;
		all.path = a->fault.path;
		all.is_full |= a->fault.is_full;
		all.write_rate_bps = a->fault.write_rate_bps ?: all.write_rate_bps;
		for (size_t i = 0; i < GN_DISK_ACCESSES; i++) {
			all.error_ppm[i] = a->fault.error_ppm[i] ?: all.error_ppm[i];
			all.delay[i] = a->fault.delay[i] ?: all.delay[i];
		}
	}
	if (all.path && !r->is_active)
		snprintf(r->path, sizeof(r->path), "%s", all.path);
	r->is_full = all.is_full;
	r->write_rate_bps = all.write_rate_bps;
	for (size_t i = 0; i < GN_DISK_ACCESSES; i++) {
		r->error_ppm[i] = all.error_ppm[i];
		r->delay[i] = all.delay[i];
	}
	r->is_active = all.path != NULL;
}

static void change_disk(struct gn_clock_disk *c, uint32_t node, const struct gn_action *a, int64_t t,
			struct gn_no_effect_log *log)
{
	struct node *n = &c->of[node];
	struct gn_clock_disk_settings *s = n->settings;
	struct gn_disk_rule *rule = a->clock_disk && !a->ends ? find_rule(n, a->clock_disk->path) : NULL;
	bool has_fault = false;

	for (const struct active *f = n->faults; f < n->faults + n->n; f++)
		if (is_ended_by(f, a))
			record_effect(c, node, f, log);
	update_faults(n, a);
	if (rule) {
		struct active *f = &n->faults[n->n - 1];

		f->rule = rule;
		f->matched = count_calls(&f->fault, rule->matched);
		f->failed = count_calls(&f->fault, rule->failed);
		f->t = t;
		f->entry = gn_no_effect_entry(log, a, a->fault >= c->t->n_actions && !a->choice);
	}
	if (n->device) {
		publish_rule(n, &n->device->rule);
		return;
	}
	for (struct gn_disk_rule *r = s->rules; r < s->rules + GN_DISK_RULES; r++) {
		publish_rule(n, r);
		has_fault |= r->is_active;
	}
	s->has_disk_fault = has_fault;
	s->busy_until = 0;
	s->disk_changes++;
}

/* Return NULL if nothing sees the syncs of @n. */
static const struct gn_sync_log *sync_log_of(const struct node *n)
{
	if (n->device)
		return &n->device->flushes;
	return n->settings && n->settings->prepared & GN_PREPARED_DISK ? &n->settings->syncs : NULL;
}

/* @zero is the start of the run on CLOCK_REALTIME. The log is untrusted. */
static void store_syncs(struct node *n, uint32_t node, gn_time zero, struct gn_store *store)
{
	const struct gn_sync_log *log = sync_log_of(n);
	const uint64_t end = log->n,
		       first = GN_MAX(n->syncs_read, end - GN_MIN(end, (uint64_t)GN_SYNC_LOG_SIZE));

	if (log->ring[first % GN_SYNC_LOG_SIZE].t >= zero)
		n->syncs_left_out += first - n->syncs_read;
	for (n->syncs_read = first; n->syncs_read < end; n->syncs_read++) {
		const struct gn_logged_sync *shared = &log->ring[n->syncs_read % GN_SYNC_LOG_SIZE];
		const uint64_t number = shared->number;
		struct gn_logged_sync s = *shared;

		s.path[GN_SYNC_PATH_MAX] = '\0';
		if (number < end && n->syncs_read + 1 == end) /* the last entry is still being written */
			break;
		if (number != n->syncs_read + 1 || number != shared->number)
			n->syncs_left_out++;
		else if (s.t >= zero)
			gn_store_row(store, GN_TABLE_SYNC,
				     GN_ROW(gn_id(node), gn_ns(s.t - zero), gn_text(*s.path ? s.path : NULL),
					    gn_integer(s.failed)));
	}
}

void gn_clock_disk_store_syncs(struct gn_clock_disk *c, gn_time start, gn_time until, struct gn_store *store)
{
	if (!c || !start)
		return;
	c->start = start;
	for (uint32_t v = 0; v < c->t->n_nodes; v++)
		if (sync_log_of(&c->of[v]) && gn_now() < until)
			store_syncs(&c->of[v], v, gn_wall_now() - gn_now() + start, store);
}

void gn_clock_disk_end(struct gn_clock_disk *c, struct gn_no_effect_log *log)
{
	gn_clock_disk_store_syncs(c, c ? c->start : 0, GN_NEVER, log->store);
	for (uint32_t v = 0; c && v < c->t->n_nodes; v++) {
		if (c->start && sync_log_of(&c->of[v]))
			gn_store_row(log->store, GN_TABLE_NODE_STAT,
				     GN_ROW(gn_id(v), gn_text("syncs_left_out"),
					    gn_integer((int64_t)c->of[v].syncs_left_out)));
		for (size_t i = 0; i < c->of[v].n; i++)
			if (c->of[v].faults[i].rule)
				record_effect(c, v, &c->of[v].faults[i], log);
		if (c->of[v].settings && c->of[v].settings->wanted_io_uring)
			gn_store_gap(log->store, (struct gn_gap){ GN_GAP_IO_URING, GN_GAP_UNTIMED, v,
								  .subject = c->t->nodes[v].name });
		if (c->of[v].has_drifted && c->of[v].settings->has_periodic_timer)
			gn_store_gap(log->store, (struct gn_gap){ GN_GAP_PERIODIC_TIMER, GN_GAP_UNTIMED, v,
								  .subject = c->t->nodes[v].name });
	}
	gn_no_effect_conclude(log, GN_GAP_IDLE_DISK_FAULT);
}

bool gn_clock_disk_take_repeated_sync(const struct gn_clock_disk *c, uint32_t node)
{
	struct gn_clock_disk_settings *s = c ? c->of[node].settings : NULL;

	return s && atomic_exchange(&s->failed_syncs, 0) && atomic_exchange(&s->has_repeated_sync, 0);
}

static bool is_recent(const struct gn_unsaved_change *u)
{
	return u->t + GN_WRITE_BACK_TIME > gn_wall_now();
}

bool gn_clock_disk_has_unsaved(const struct gn_clock_disk *c, uint32_t node, bool or_names)
{
	const struct gn_clock_disk_settings *s = c ? c->of[node].settings : NULL;

	return s && (is_recent(&s->unsaved_data) || (or_names && is_recent(&s->unsaved_names)));
}

void gn_clock_disk_keep_files(const struct gn_clock_disk *c, uint32_t node)
{
	if (c && c->of[node].settings)
		gn_undo_log_clear(c->of[node].settings);
}

/* ---- actions ---- */

int gn_clock_disk_check_action(const struct gn_clock_disk *c, const struct gn_action *a, struct gn_err *err)
{
	int r = 0;

	if (!c || (a->what != GN_ACTION_CLOCK && a->what != GN_ACTION_DISK) || !a->clock_disk || a->ends)
		return 0;
	for (uint32_t i = 0; r == 0 && i < a->n_targets; i++) {
		const uint32_t v = a->targets[i];

		if (!gn_is_local(c->t, v))
			continue;
		if (a->what == GN_ACTION_DISK && !find_rule(&c->of[v], a->clock_disk->path))
			return gn_fail(
				err, -EINVAL,
				"node %s: its disk faults have more than %d paths at once; end some with "
				"\"for\" or \"disk: normal\"",
				c->t->nodes[v].name, GN_DISK_RULES);
		if (a->what == GN_ACTION_DISK)
			continue;
		if (llabs(wall_offset(&c->of[v]) + a->clock_disk->step) > STEPS_MAX)
			return gn_fail(err, -EINVAL,
				       "node %s: the steps of its clock add up to more than 7300d; end some "
				       "with \"for\" or \"clock: normal\"",
				       c->t->nodes[v].name);
		r = check_processes(c, v, err);
	}
	return r;
}

int gn_clock_disk_act(struct gn_clock_disk *c, const struct gn_action *a, uint32_t i, int64_t t,
		      struct gn_no_effect_log *log, struct gn_err *err)
{
	const uint32_t v = a->targets[i];
	const bool is_clock = a->what == GN_ACTION_CLOCK;
	uint32_t first = 0;

	while (!gn_is_local(c->t, a->targets[first]))
		first++;
	int r = i == first ? gn_clock_disk_check_action(c, a, err) : 0;

	if (r < 0)
		return r;
	if (is_clock)
		change_clock(&c->of[v], a, c->t->nodes[v].program->monotonic_offset);
	else
		change_disk(c, v, a, t, log);
	if (is_clock && !c->of[v].has_stepped && llabs(wall_offset(&c->of[v])) >= (int64_t)GN_SEC) {
		GN_CLEANUP(gn_free_p) char *subject = gn_format("the clock step of %s", c->t->nodes[v].name);

		c->of[v].has_stepped = true;
		gn_store_gap(log->store, (struct gn_gap){ GN_GAP_FILE_TIMES, t, v, .subject = subject });
	}
	return 0;
}

/* ---- creation and destruction ---- */

static int open_files(const struct gn_clock_disk *c, uint32_t node)
{
	return openat(c->dir, c->t->nodes[node].name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
}

/* The file is written instead of extended, so that a change cannot fail for lack of space. */
static int create_settings(struct gn_clock_disk *c, uint32_t node)
{
	const struct gn_node *n = &c->t->nodes[node];
	const struct gn_clock_disk_settings none = { .prepared = n->prepared |
								 (uses_library(n) ? GN_PREPARED_PRELOAD : 0u),
						     .seed = gn_rand_seed(c->t->seed, GN_RAND_DISK, node) };
	GN_CLEANUP(gn_close_p) int dir = mkdirat(c->dir, n->name, 0755) < 0 ? -1 : open_files(c, node);

	if (dir < 0 || fchmod(dir, 0755) < 0 || mkdirat(dir, GN_PRIVATE_DIR, 0700) < 0 ||
	    mkdirat(dir, GN_SHADOWS_DIR, 0) < 0 || fchmodat(dir, GN_SHADOWS_DIR, 0777, 0) < 0)
		return -errno;
	const int flags = O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC;
	GN_CLEANUP(gn_close_p) int log = openat(dir, GN_UNDO_LOG_FILE, flags, 0600);
	GN_CLEANUP(gn_close_p) int fd = log < 0 ? -1 : openat(dir, GN_SETTINGS_FILE, flags, 0644);
	const int r = fd < 0 || fchmod(fd, 0644) < 0 ? -errno : gn_write_all(fd, &none, sizeof(none));

	if (r < 0)
		return r;
	void *page = mmap(NULL, sizeof(none), PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);

	if (page == MAP_FAILED)
		return -errno;
	c->of[node].settings = page;
	/* The processes that are forked from this one must not inherit the settings of other nodes. */
	return gn_hide_from_children(page, sizeof(none));
}

static int create_all(struct gn_clock_disk *c)
{
	GN_CLEANUP(gn_close_p) int result = open(c->result, O_PATH | O_CLOEXEC);

	mkdirat(result, "nodes", 0755);
	mkdirat(result, GN_SETTINGS_IN_RESULT, 0700);
	c->dir = openat(result, GN_SETTINGS_IN_RESULT, O_PATH | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
	int r = c->dir < 0 ? -errno : 0;

	for (uint32_t v = 0; r == 0 && v < c->t->n_nodes; v++)
		if (c->t->nodes[v].prepared && gn_is_local(c->t, v))
			r = create_settings(c, v);
	return r;
}

static bool has_files(const struct gn_topology *t, uint32_t node)
{
	const struct gn_node *n = &t->nodes[node];

	return gn_is_local(t, node) && (n->prepared || (n->program && n->program->monotonic_offset));
}

int gn_clock_disk_new(const struct gn_topology *t, const char *dir, const struct gn_nodes *nodes,
		      const struct gn_disks *disks, struct gn_clock_disk **ret, struct gn_err *err)
{
	uint32_t first = 0;

	while (first < t->n_nodes && !has_files(t, first))
		first++;
	if (first == t->n_nodes && !disks)
		return 0;
	struct gn_clock_disk *c = gn_alloc(1, sizeof(*c) + t->n_nodes * sizeof(*c->of));

	*c = (struct gn_clock_disk){ .t = t, .nodes = nodes, .result = dir, .dir = -1 };
	for (uint32_t v = 0; v < t->n_nodes; v++)
		c->of[v].device = gn_disk_of(disks, v) ? gn_disk_of(disks, v)->state : NULL;
	const int r = create_all(c);

	if (r < 0) {
		gn_clock_disk_free(c);
		return gn_fail(err, r, "cannot create the files in %s/%s: %s", dir, GN_SETTINGS_IN_RESULT,
			       strerror(-r));
	}
	*ret = c;
	return 0;
}

static void remove_dir(const struct gn_clock_disk *c, const char *parent, const char *node, const char *rest)
{
	GN_CLEANUP(gn_free_p) char *path = gn_format("%s/%s%s%s", c->result, parent, node, rest);

	rmdir(path);
}

struct gn_clock_disk *gn_clock_disk_free(struct gn_clock_disk *c)
{
	if (!c)
		return NULL;
	for (uint32_t v = 0; v < c->t->n_nodes; v++) {
		free(c->of[v].faults);
		if (!has_files(c->t, v))
			continue;
		if (c->of[v].settings)
			munmap(c->of[v].settings, sizeof(*c->of[v].settings));
		gn_empty_directory(c->dir, c->t->nodes[v].name, NULL, NULL);
		unlinkat(c->dir, c->t->nodes[v].name, AT_REMOVEDIR);
		remove_dir(c, "nodes/", c->t->nodes[v].name, GN_CLOCK_DISK_DIR); /* the mount point */
	}
	gn_close_p(&c->dir);
	remove_dir(c, GN_SETTINGS_IN_RESULT, "", "");
	free(c);
	return NULL;
}
