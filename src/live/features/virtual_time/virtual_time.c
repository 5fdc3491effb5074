/* SPDX-License-Identifier: MIT */
/* The steps of a run in virtual time, which end the run if a process spins or a replay has reached its time,
 * and record the evidence for an exact replay. kernel/virtual_time.c is the counterpart in the guest kernel.
 */
#include <fcntl.h>
#include <string.h>

#include "live/features/virtual_time/snapshot.h"
#include "live/phases/emulation.h"
#include "live/uml/virtual_kernel.h"
#include "store/gaps.h"
#include "topo/check.h"
#include "util/printable.h"
#include "util/proc.h"

struct virtual_time {
	int spinner; /* the kernel's parameter of that name */
	struct gn_timer stop;
};

static bool is_used(const struct gn_topology *t)
{
	return !t->placement;
}

static bool is_active(const struct gn_feature *f)
{
	return f->e->o->environment.has_virtual_time;
}

static void init(struct gn_feature *f)
{
	struct virtual_time *v = f->state = gn_alloc(1, sizeof(*v));

	v->spinner = is_active(f) ? open(GN_VIRTUAL_PARAMETERS "/spinner", O_RDONLY | O_CLOEXEC) : -1;
}

/* The kernel derives random numbers from the time and their order within that instant. What a capture has
 * drawn while it started must not shift those that follow. */
static int leave_instant(struct gn_feature *f, struct gn_err *err GN_UNUSED)
{
	if (is_active(f))
		usleep(1);
	return 0;
}

static int check_spinning(struct gn_feature *f, struct gn_err *err)
{
	const struct virtual_time *v = f->state;
	char node[128] = "";
	char *name =
		is_active(f) && pread(v->spinner, node, sizeof(node) - 1, 0) > 0 ? strchr(node, ' ') : NULL;

	if (!name)
		return 0;
	*name++ = '\0';
	name[strcspn(name, "\n")] = '\0';
	gn_make_printable(name);
	return gn_fail(
		err, -EDEADLK,
		"node %s: the process %s has computed for five seconds with hardly any system call, so "
		"virtual time cannot advance; let it sleep or yield, or run without --virtual-time",
		node, name);
}

static void poll_starting(struct gn_feature *f)
{
	check_spinning(f, &f->e->cannot_start);
}

/* A spin is the program's own failure, like a crash. A hunt must not take it for a fault that cannot be
 * injected. */
static int check_health(struct gn_feature *f, struct gn_err *err)
{
	struct emulation *e = f->e;
	struct gn_err why;
	const int r = check_spinning(f, &why);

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
			gn_store_gap(f->e->store, (struct gn_gap){ GN_GAP_VIRTUAL_TIME, GN_GAP_UNTIMED,
								   GN_NONE, .subject = "the latency" });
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
	gn_emulation_interrupt(e);
}

static void set_start(struct gn_feature *f)
{
	const struct gn_replay_options *o = &f->e->o->replay;
	struct virtual_time *v = f->state;

	v->stop = (struct gn_timer){ .on_expire = on_stop, .context = f->e };
	if (o->stops)
		gn_timer_set(&f->e->loop, &v->stop, f->e->start + o->stop_at);
}

static void end(struct gn_feature *f, bool has_failed GN_UNUSED)
{
	struct virtual_time *v = f->state;

	gn_timer_set(&f->e->loop, &v->stop, GN_NEVER);
}

static void destroy(struct gn_feature *f)
{
	struct virtual_time *v = f->state;

	end(f, true);
	gn_close_p(&v->spinner);
	free(v);
}

static int write_digest(struct gn_feature *f, struct gn_err *err GN_UNUSED)
{
	char digest[32];

	if (!is_active(f))
		return 0;
	gn_proc_read(digest, sizeof(digest), AT_FDCWD, GN_VIRTUAL_PARAMETERS "/digest");
	digest[strcspn(digest, "\n")] = '\0';
	if (!f->e->interrupted)
		gn_store_meta(f->e->store, "system_calls_digest", digest);
	gn_store_meta_int(f->e->store, "zero_ns", (int64_t)f->e->start);
	return 0;
}

const struct gn_feature_type gn_feature_virtual_time = {
	.is_used = is_used,
	.init = init,
	.on_links = leave_instant,
	.poll_starting = poll_starting,
	.on_ready = leave_instant,
	.describe = describe,
	.set_start = set_start,
	.check_health = check_health,
	.end = end,
	.write = write_digest,
	.destroy = destroy,
};
