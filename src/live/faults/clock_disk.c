/* SPDX-License-Identifier: MIT */
#include "live/faults/clock_disk.h"

#include <fcntl.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/stat.h>

#include "live/node/clock_disk/disk.h"
#include "live/node/clock_disk/reach.h"
#include "live/node/clock_disk/setup.h"
#include "topo/clock_disk.h"
#include "util/printable.h"
#include "util/save.h"
#include "util/spawn.h"

/* The preloaded library tells deadlines on the wall clock from monotonic ones by their size. */
#define STEPS_MAX (INT64_C(2 * 3650 * 24 * 3600) * (int64_t)GN_SEC)

struct active {
	uint32_t number; /* gn_action.fault */
	enum gn_action_what what;
	struct gn_clock_disk_fault fault; /* .step includes what the fault's drift has added so far */
};

struct node {
	struct gn_clock_disk_settings *settings; /* NULL if the node is not prepared */
	struct active *faults;			 /* oldest first */
	size_t n, cap;
	gn_time changed; /* time of the last change of the clock */
};

struct gn_clock_disk {
	const struct gn_topology *t;
	const struct gn_nodes *nodes;
	const char *result;
	int dir; /* GN_SETTINGS_IN_RESULT */
	struct node of[];
};

/* ---- checks ---- */

/* The child cannot write its result through a filter that nobody serves, so it only exits. */
static int probe_filter(struct gn_err *err)
{
	const pid_t pid = gn_spawn(&(struct gn_spawn_options){ .name = "a child process" }, err);

	if (pid == 0) {
		prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0);
		const int listener = gn_disk_filter_install(NULL);

		_exit(listener < 0 ? -listener : 0);
	}
	if (pid < 0)
		return pid;
	const int code = gn_exit_status(gn_reap(pid));

	return code ? gn_fail(err, -ENOTSUP,
			      "disk faults need seccomp user notification on x86-64, ARM64 or RISC-V, which "
			      "this kernel or container refuses (%s); try --kernel uml",
			      strerror(code))
		    : 0;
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
	return n->prepared & GN_PREPARED_CLOCK ? gn_clock_reaches_command(n->program, err) : 0;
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

/* Until a new supervisor has mounted its own /proc, the path leads to that of the machine. */
static bool has_own_proc(const char *proc)
{
	struct stat its, own;

	return !stat(proc, &its) && !stat("/proc", &own) && its.st_dev != own.st_dev;
}

/* A node that is dead or still starting is checked later by its monitor. */
static int check_processes(const struct gn_clock_disk *c, uint32_t node, struct gn_err *err)
{
	char proc[48];
	struct gn_err why;

	snprintf(proc, sizeof(proc), "/proc/%d/root/proc", (int)gn_nodes_program(c->nodes, node)->pid);
	if (!has_own_proc(proc) || gn_clock_reaches_processes(proc, &why) != -ENOTSUP)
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

/* ---- the active faults of a node ---- */

static int update_faults(struct node *n, const struct gn_action *a)
{
	size_t kept = 0;

	if (a->clock_disk && !a->ends) {
		if (gn_grow(&n->faults, n->n, &n->cap, sizeof(*n->faults)))
			return -ENOMEM;
		n->faults[n->n++] = (struct active){ a->fault, a->what, *a->clock_disk };
		return 0;
	}
	for (size_t i = 0; i < n->n; i++)
		if (n->faults[i].what != a->what || (a->ends && n->faults[i].number != a->fault))
			n->faults[kept++] = n->faults[i];
	n->n = kept;
	return 0;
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

static int change_clock(struct node *n, const struct gn_action *a, gn_dur shift)
{
	struct gn_clock_disk_fault *before = drifting(n);
	const int64_t drift_ppm = before ? before->drift_ppm : 0;

	n->settings->sequence++;
	const gn_time now = gn_now();

	if (before)
		before->step += gn_clock_gain((int64_t)(now - n->changed), drift_ppm);
	n->changed = now;
	const int r = update_faults(n, a);

	publish_clocks(n, shift, drift_ppm);
	n->settings->sequence++;
	return r;
}

/* Each setting comes from the most recent fault that has it. */
static int change_disk(struct node *n, const struct gn_action *a)
{
	struct gn_clock_disk_settings *s = n->settings;
	uint64_t delay = 0, rate_bps = 0;
	bool is_full = false;
	const int r = update_faults(n, a);

	for (size_t i = 0; i < n->n; i++) {
		const struct gn_clock_disk_fault *f = &n->faults[i].fault;

		is_full |= f->disk == GN_DISK_FULL;
		delay = f->sync_delay ? f->sync_delay : delay;
		rate_bps = f->write_rate_bps ? f->write_rate_bps : rate_bps;
	}
	s->is_full = is_full;
	s->sync_delay = delay;
	s->write_rate_bps = rate_bps;
	s->busy_until = 0;
	s->disk_changes++;
	return r;
}

int gn_clock_disk_check_action(const struct gn_clock_disk *c, const struct gn_action *a, struct gn_err *err)
{
	int r = 0;

	if (!c || a->what != GN_ACTION_CLOCK || !a->clock_disk || a->ends)
		return 0;
	for (uint32_t i = 0; r == 0 && i < a->n_targets; i++) {
		const uint32_t v = a->targets[i];

		if (!gn_is_local(c->t, v))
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

int gn_clock_disk_act(struct gn_clock_disk *c, const struct gn_action *a, uint32_t i, struct gn_err *err)
{
	const uint32_t v = a->targets[i];
	const bool is_clock = a->what == GN_ACTION_CLOCK;
	uint32_t first = 0;

	while (!gn_is_local(c->t, a->targets[first]))
		first++;
	int r = i == first ? gn_clock_disk_check_action(c, a, err) : 0;

	if (r < 0)
		return r;
	r = is_clock ? change_clock(&c->of[v], a, c->t->nodes[v].program->monotonic_offset)
		     : change_disk(&c->of[v], a);
	return r < 0 ? gn_fail(err, r, "out of memory") : 0;
}

/* ---- creation and destruction ---- */

/* The file is written instead of extended, so that a change cannot fail for lack of space. */
static int create_settings(struct gn_clock_disk *c, uint32_t node)
{
	static const struct gn_clock_disk_settings none;
	GN_CLEANUP(gn_close_p)
	int fd = openat(c->dir, c->t->nodes[node].name, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0644);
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
		      struct gn_clock_disk **ret, struct gn_err *err)
{
	uint32_t first = 0;

	while (first < t->n_nodes && !has_files(t, first))
		first++;
	if (first == t->n_nodes)
		return 0;
	struct gn_clock_disk *c = calloc(1, sizeof(*c) + t->n_nodes * sizeof(*c->of));

	if (!c)
		return gn_fail(err, -ENOMEM, "out of memory");
	*c = (struct gn_clock_disk){ .t = t, .nodes = nodes, .result = dir, .dir = -1 };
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

	if (path)
		rmdir(path);
}

struct gn_clock_disk *gn_clock_disk_free(struct gn_clock_disk *c)
{
	if (!c)
		return NULL;
	for (uint32_t v = 0; v < c->t->n_nodes; v++) {
		if (!has_files(c->t, v))
			continue;
		if (c->of[v].settings)
			munmap(c->of[v].settings, sizeof(*c->of[v].settings));
		free(c->of[v].faults);
		unlinkat(c->dir, c->t->nodes[v].name, 0);
		remove_dir(c, "nodes/", c->t->nodes[v].name, GN_CLOCK_DISK_DIR); /* the mount point */
	}
	gn_close_p(&c->dir);
	remove_dir(c, GN_SETTINGS_IN_RESULT, "", "");
	free(c);
	return NULL;
}
