/* SPDX-License-Identifier: MIT */
/* The steps of a run in virtual time, which end the run if a process spins, the real time is up or a replay
 * has reached its time, and record the evidence for an exact replay. kernel/virtual_time.c is the counterpart
 * in the guest kernel.
 */
#include <fcntl.h>
#include <inttypes.h>
#include <string.h>
#include <sys/stat.h>

#include "config/units.h"
#include "live/features/virtual_time/snapshot.h"
#include "live/features/virtual_time/stacks.h"
#include "live/phases/emulation.h"
#include "live/uml/virtual_kernel.h"
#include "live/uml/vm.h"
#include "report/format.h"
#include "store/directory.h"
#include "store/gaps.h"
#include "topo/check.h"
#include "util/observer.h"
#include "util/printable.h"
#include "util/proc.h"
#include "util/sysctl.h"

#define DEFAULT_DATE 1893456000 /* 2030-01-01, after the times of the machine's files */
#define CORES	     GN_VIRTUAL_RESULT "/" GN_CORES_DIR

struct virtual_time {
	int alarm;	       /* the kernel's parameter of that name */
	gn_time limit_reached; /* when the real time was used up, or 0 */
	struct gn_timer stop, branch;
};

static bool is_used(const struct gn_topology *t)
{
	return !t->placement;
}

static bool is_active(const struct gn_feature *f)
{
	return f->e->o->environment.has_virtual_time;
}

/* The slowest healthy runs, such as a thousand gossiping hosts, take six times their duration. */
static gn_dur limit_of(const struct gn_topology *t)
{
	gn_dur start = 30 * GN_SEC;

	for (const struct gn_node *n = t->nodes; n < t->nodes + t->n_nodes; n++)
		start += n->program ? 20 * GN_SEC : 100 * GN_MSEC;
	return t->real_time_limit ?: GN_MIN(start + 10 * t->duration, GN_HOUR) / GN_SEC * GN_SEC;
}

static time_t start_date_of(const struct gn_topology *t)
{
	return t->start_date ?: DEFAULT_DATE;
}

/* A replay also writes a trace, and must get as far as its original did. */
static void configure_guest(struct gn_feature *f, struct gn_vm_options *o)
{
	o->start_date = start_date_of(f->t);
	o->limit = o->has_virtual_time ? limit_of(f->t) * (o->trace ? 4 : 1) : 0;
}

static void init(struct gn_feature *f)
{
	struct virtual_time *v = f->state = gn_alloc(1, sizeof(*v));

	v->alarm = is_active(f) ? open(GN_VIRTUAL_PARAMETERS "/alarm", O_RDONLY | O_CLOEXEC) : -1;
	if (is_active(f))
		mkdir(CORES, 0755);
}

/* The kernel derives its own random numbers from the time and their order within that instant. What a capture
 * has drawn while it started must not shift those that follow. */
static int leave_instant(struct gn_feature *f, struct gn_err *err GN_UNUSED)
{
	if (is_active(f))
		usleep(1);
	return 0;
}

static int fail_for_limit(struct gn_feature *f, gn_time reached, struct gn_err *err)
{
	struct virtual_time *v = f->state;
	const gn_time start = f->e->start;
	char limit[GN_UNIT_TEXT], when[GN_NUMBER_MAX];
	struct gn_err busiest;

	v->limit_reached = reached;
	gn_virtual_kernel_busiest(&busiest);
	gn_duration_short(when, (int64_t)(reached - start));
	return gn_fail(
		err, -ETIMEDOUT,
		"the run has used up its %s of real time %s%s, %s; let a process that polls sleep, or raise "
		"\"real_time_limit\"",
		gn_unit_format(GN_QUANTITY_DURATION, limit_of(f->t), limit),
		start && reached > start ? "at " : "before time zero", start && reached > start ? when : "",
		busiest.text);
}

static int check_alarm(struct gn_feature *f, struct gn_err *err)
{
	const struct virtual_time *v = f->state;
	char text[128] = "", node[72], name[24] = "";
	gn_time reached;

	if (!is_active(f) || pread(v->alarm, text, sizeof(text) - 1, 0) <= 0)
		return 0;
	if (sscanf(text, "limit %" SCNu64, &reached) == 1)
		return fail_for_limit(f, reached, err);
	if (sscanf(text, "spin %71s %23[^\n]", node, name) < 1)
		return 0;
	gn_make_printable(name);
	return gn_fail(
		err, -EDEADLK,
		"node %s: the process %s has computed for five seconds with hardly any system call, so "
		"virtual time cannot advance; let it sleep or yield, or run without --virtual-time",
		node, name);
}

static void poll_starting(struct gn_feature *f)
{
	check_alarm(f, &f->e->cannot_start);
}

/* An endless loop is the program's own failure, like a crash. A hunt must not take it for a fault that cannot
 * be injected. */
static int check_health(struct gn_feature *f, struct gn_err *err)
{
	struct emulation *e = f->e;
	struct gn_err why;
	const int r = check_alarm(f, &why);

	if (r && e->start && e->outcome.failure < GN_FAILURE_CRASH) {
		gn_emulation_record_failure(e, GN_FAILURE_CRASH, why.text);
		if (e->ended) /* while the nodes stop, no caller prints the error */
			gn_emulation_error(e, why.text);
	}
	return r ? gn_fail(err, r, "%s", why.text) : 0;
}

static void describe(struct gn_feature *f)
{
	if (!is_active(f))
		return;
	gn_store_meta(f->e->store, "time", "virtual");
	gn_store_meta(f->e->store, "kernel_build", gn_virtual_kernel_id);
	for (const struct gn_check *c = f->t->checks; c < f->t->checks + f->t->n_checks; c++)
		if (c->percentile) {
			gn_store_untimed_gap(f->e->store, GN_GAP_VIRTUAL_TIME, GN_NONE, "the latency");
			break;
		}
}

/* This process takes no time and has the highest priority, so all nodes stand still meanwhile. */
static void on_stop(struct gn_timer *timer)
{
	struct emulation *e = timer->context;
	struct gn_err why;

	if (gn_snapshot_save(e, &why) < 0)
		gn_emulation_fail(e, GN_FAILURE_ERROR, why.text);
	if (e->o->replay.command)
		e->o->role->serve_debugger(e);
	else
		gn_emulation_interrupt(e);
}

static void on_branch(struct gn_timer *timer)
{
	struct emulation *e = timer->context;
	const struct gn_branch *b = &e->o->replay.branch;

	gn_store_meta_int(e->store, "continued_ns", (int64_t)b->at);
	gn_live_faults_omit(e->faults, &b->omitted);
	if (b->has_seed)
		gn_observer_ask(GN_OBSERVER_BRANCH, b->seed);
}

static void set_start(struct gn_feature *f)
{
	const struct gn_replay_options *o = &f->e->o->replay;
	struct virtual_time *v = f->state;
	GN_CLEANUP(gn_free_p) char *zero = gn_format("%" PRIu64, f->e->start);

	if (is_active(f))
		gn_sysctl_write(GN_VIRTUAL_PARAMETERS "/zero", zero);
	v->stop = (struct gn_timer){ .on_expire = on_stop, .context = f->e };
	v->branch = (struct gn_timer){ .on_expire = on_branch, .context = f->e };
	if (gn_branches(&o->branch))
		gn_timer_set(&f->e->loop, &v->branch, f->e->start + o->branch.at);
	if (o->stops)
		gn_timer_set(&f->e->loop, &v->stop, f->e->start + o->stop_at);
}

static void cancel_timers(struct gn_feature *f)
{
	struct virtual_time *v = f->state;

	gn_timer_set(&f->e->loop, &v->stop, GN_NEVER);
	gn_timer_set(&f->e->loop, &v->branch, GN_NEVER);
}

static void save_stacks(struct gn_feature *f)
{
	if (is_active(f) && rmdir(CORES) < 0)
		gn_stacks_save_for_cores(f->e, CORES);
}

static void destroy(struct gn_feature *f)
{
	struct virtual_time *v = f->state;

	cancel_timers(f);
	gn_close_p(&v->alarm);
	free(v);
}

static int write_digest(struct gn_feature *f, struct gn_err *err GN_UNUSED)
{
	const struct virtual_time *v = f->state;
	char digest[32];

	if (!is_active(f))
		return 0;
	gn_proc_read(digest, sizeof(digest), AT_FDCWD, GN_VIRTUAL_PARAMETERS "/digest");
	digest[strcspn(digest, "\n")] = '\0';
	if (!f->e->interrupted)
		gn_store_meta(f->e->store, "system_calls_digest", digest);
	gn_store_meta_int(f->e->store, "zero_ns", (int64_t)f->e->start);
	if (v->limit_reached)
		gn_store_meta_int(f->e->store, "real_time_limit_reached_ns",
				  (int64_t)(v->limit_reached - f->e->start));
	return 0;
}

static bool has_failed_integrity_test(const char *dir, const char *node)
{
	GN_CLEANUP(gn_free_p) char *path = gn_format("%s/nodes/%s/output", dir, node);
	GN_CLEANUP(gn_close_p) int fd = open(path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK);
	char text[4096] = ""; /* the test comes first in a program */

	return read(fd, text, sizeof(text) - 1) > 0 && strstr(text, "FIPS integrity test failed");
}

static void remark_on_failure(struct gn_feature *f, const struct gn_environment *environment, const char *dir)
{
	const struct gn_topology *t = f->t;
	char date[GN_DATE_TEXT];

	if (!environment->has_virtual_time)
		return;
	for (const struct gn_node *n = t->nodes; n < t->nodes + t->n_nodes; n++) {
		if (!n->program || !has_failed_integrity_test(dir, n->name))
			continue;
		gn_log(GN_LOG_WARNING,
		       "node %s: BoringCrypto's integrity test cannot pass in virtual time, which replaces the "
		       "instruction RDRAND in its code; build the program without GOEXPERIMENT=boringcrypto, and "
		       "use GODEBUG=fips140=on",
		       n->name);
		return;
	}
	if (gn_has_programs(t) || gn_all_commands(t))
		gn_log(GN_LOG_INFO, "the programs' clocks started at %s%s",
		       gn_format_date(date, start_date_of(t)),
		       t->start_date
			       ? ""
			       : "; if a certificate or a license was invalid then, use --set start_date=now");
}

const struct gn_feature_type gn_feature_virtual_time = {
	.is_used = is_used,
	.size_guest = configure_guest,
	.init = init,
	.on_links = leave_instant,
	.poll_starting = poll_starting,
	.on_ready = leave_instant,
	.describe = describe,
	.set_start = set_start,
	.check_health = check_health,
	.save = cancel_timers,
	.write = write_digest,
	.remark_on_failure = remark_on_failure,
	.detach = save_stacks,
	.destroy = destroy,
};
