/* SPDX-License-Identifier: MIT */
/*
 * Packet capture in a live run. For the key `capture:`, a separate process writes the capture file, so that
 * slow writes cannot delay the run. For `gossipnet capture`, the run only keeps a tap open for the reader in
 * live/control/capture.h.
 */
#include <fcntl.h>
#include <signal.h>
#include <stdatomic.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/wait.h>

#include "live/control/capture.h"
#include "live/net/services/services.h"
#include "live/phases/emulation.h"
#include "live/shaper/in_flight.h"
#include "live/uml/vm.h"
#include "store/directory.h"
#include "util/priority.h"
#include "util/spawn.h"

#define POLL_INTERVAL  (10 * GN_MSEC)
#define SWEEP_INTERVAL GN_SEC

/* Memory shared between the capture process and its parent. */
struct shared {
	_Atomic gn_time start; /* 0 until it is known */
	_Atomic uint32_t over;
	bool drained; /* valid once @over is set: a packet that has not arrived by then was lost */
	int failed;   /* this and the following fields are valid once the process has exited */
	struct gn_err reason;
	struct gn_capture_counts counts;
	uint32_t n_rows;
	struct gn_packet_row rows[GN_PACKET_ROWS];
};

struct gn_live_capture {
	struct shared *shared; /* NULL unless the capture of the key `capture:` has started */
	struct gn_tap *tap;
	pid_t pid; /* 0 once it has been reaped */
	struct gn_tap *manual[GN_MANUAL_TAPS];
	gn_time swept; /* when the manual taps without a reader were last closed */
};

/* ---- in the capture process ---- */

/* Read the tap until the run is over, and once more after that. */
static int read_all(struct shared *s, struct gn_tap_reader *reader, struct gn_in_flight *f)
{
	const struct timespec pause = gn_timespec(POLL_INTERVAL);
	uint64_t seen = 0;
	int r = 0;

	while (!r) {
		const bool over = atomic_load(&s->over);

		r = gn_in_flight_poll(f, reader);
		if (over)
			break;
		gn_activity_await(GN_ACTIVITY_PACKETS | GN_ACTIVITY_RECORDS, &seen);
		nanosleep(&pause, NULL);
	}
	return r;
}

static int capture(struct shared *s, const struct gn_topology *t, int file, struct gn_tap_maps ends,
		   struct gn_err *err)
{
	const struct timespec moment = gn_timespec(GN_MSEC);
	struct gn_tap_reader reader = { .consumed = NULL };
	struct gn_in_flight f = { .topology = t, .rows = s->rows };

	while (!(f.start = atomic_load(&s->start)) && !atomic_load(&s->over))
		nanosleep(&moment, NULL);
	const struct gn_capture_options o = { .topology = t,
					      .plan = t->capture,
					      .fd = file,
					      .started = (f.start + gn_realtime_offset()) / GN_SEC };
	int r = gn_tap_open(&reader, ends, err);

	if (!r)
		r = gn_capture_begin(&o, &f.capture, err);
	if (r)
		return r;
	gn_in_flight_begin(&f, t->capture);
	r = read_all(s, &reader, &f);
	gn_in_flight_end(&f, s->drained);
	s->n_rows = f.n_rows;
	int ended = gn_capture_end(f.capture, reader.control->missed, &s->counts);

	r = r ? r : ended;
	return r ? gn_fail(err, r, "cannot write " GN_CAPTURE_FILE ": %s", strerror(-r)) : 0;
}

static int start_process(struct gn_live_capture *c, const struct gn_topology *t, int file, struct gn_err *err)
{
	const struct gn_tap_maps ends = c->tap->maps;
	const struct gn_spawn_options o = { .name = "the packet capture process",
					    .death_signal = SIGKILL,
					    .block_signals = true,
					    .keep = GN_FDS(0, 1, 2, file, ends.ring, ends.control) };
	const pid_t pid = gn_spawn(&o, err);

	if (pid == 0) {
		prctl(PR_SET_NAME, "packet capture", 0, 0, 0);
		c->shared->failed = capture(c->shared, t, file, ends, &c->shared->reason);
		_exit(0);
	}
	c->pid = GN_MAX(pid, 0);
	return GN_MIN(pid, 0);
}

/* ---- in the parent ---- */

/* `gossipnet capture` works with any topology. The coordinator captures for its agents. */
static bool is_used(const struct gn_topology *t)
{
	return !gn_is_agent(t);
}

static void size_guest(struct gn_feature *f, struct gn_vm_options *o)
{
	o->own_memory += f->t->capture ? GN_TAP_MEMORY : 0;
}

static void init(struct gn_feature *f)
{
	f->state = gn_alloc(1, sizeof(struct gn_live_capture));
}

/* A filter may inspect bytes beyond the snapshot length. */
static int open_tap(const struct emulation *e, const struct gn_capture_plan *p, struct gn_tap **ret,
		    struct gn_err *err)
{
	return gn_network_capture(e->net, p->links, p->filter ? UINT16_MAX : p->bytes, e->start, ret, err);
}

static int start(struct gn_feature *f, struct gn_err *err)
{
	struct gn_live_capture *c = f->state;

	if (!f->t->capture || c->shared)
		return 0;
	GN_CLEANUP(gn_free_p) char *path = gn_format("%s/" GN_CAPTURE_FILE, f->e->o->dir);
	GN_CLEANUP(gn_close_p) int file = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0644);

	if (file < 0)
		return gn_fail(err, -errno, "cannot create %s: %m", path);
	c->shared = mmap(NULL, sizeof(*c->shared), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
	if (c->shared == MAP_FAILED)
		gn_out_of_memory();
	return open_tap(f->e, f->t->capture, &c->tap, err) ?: start_process(c, f->t, file, err);
}

/* A capture includes the first packets of DHCP and routing. The coordinator orders its tap in advance. */
static int start_early(struct gn_feature *f, struct gn_err *err)
{
	return gn_is_coordinator(f->t) || gn_services_daemons(f->t) ? start(f, err) : 0;
}

static void set_start(struct gn_feature *f)
{
	const struct gn_live_capture *c = f->state;

	if (c->shared)
		atomic_store(&c->shared->start, f->e->start);
}

/* The reply has the ID of the tap in place of a time. */
static int add_manual_tap(struct gn_feature *f, const char *text, struct gn_acted *ret, struct gn_err *err)
{
	struct gn_live_capture *c = f->state;
	struct gn_owned_capture_plan made;
	size_t i = 0;

	if (strncmp(text, GN_CAPTURE_VERB, strlen(GN_CAPTURE_VERB)))
		return 0;
	*ret = (struct gn_acted){ .t = 0 };
	while (i < GN_MANUAL_TAPS && c->manual[i])
		i++;
	if (i == GN_MANUAL_TAPS)
		return gn_fail(
			err, -EAGAIN,
			"cannot start another packet capture: the limit of %d concurrent captures is reached",
			GN_MANUAL_TAPS);
	int r = gn_topology_plan_capture(f->t, text + strlen(GN_CAPTURE_VERB), &made, err);

	if (r)
		return r;
	r = open_tap(f->e, &made.plan, &c->manual[i], err)
		    ?: gn_tap_id(c->manual[i], (uint64_t *)&ret->t, err);
	gn_arena_done(&made.arena);
	return r ?: 1;
}

static void sweep_manual_taps(struct gn_feature *f)
{
	struct gn_live_capture *c = f->state;

	if (gn_now() < c->swept + SWEEP_INTERVAL)
		return;
	c->swept = gn_now();
	for (size_t i = 0; i < GN_MANUAL_TAPS; i++)
		if (c->manual[i] && gn_tap_reader_exited(c->manual[i]))
			c->manual[i] = gn_tap_free(c->manual[i]);
}

/* The capture process continues to write the packets that it has already seen. */
static void stop(struct gn_feature *f)
{
	struct gn_live_capture *c = f->state;

	if (!c->tap || !f->e->ended)
		return;
	c->tap = gn_tap_free(c->tap);
	c->shared->drained = f->e->settled && !f->e->losses.all.queued;
	atomic_store(&c->shared->over, 1);
	gn_activity_note();
}

static int write_rows(struct gn_feature *f, struct gn_err *err)
{
	struct gn_live_capture *c = f->state;
	int status = 0;

	if (!c->shared)
		return 0;
	gn_priority_set(c->pid, GN_PRIORITY_HIGH);
	while (waitpid(c->pid, &status, WNOHANG) == 0)
		if (!gn_keep_waiting(&f->e->cancel))
			return gn_fail(err, -EINTR, "interrupted before all captured packets were written");
	c->pid = 0;
	if (!WIFEXITED(status))
		return gn_fail(err, -EIO, "the packet capture process was killed by signal %d",
			       WTERMSIG(status));
	if (c->shared->failed)
		return gn_fail(err, c->shared->failed, "%s", c->shared->reason.text);
	GN_CLEANUP(gn_free_p) char *incomplete = gn_capture_missing_warning(&c->shared->counts);

	if (incomplete)
		gn_emulation_error(f->e, incomplete);
	gn_store_capture(f->e->store, &c->shared->counts);
	for (uint32_t i = 0; i < c->shared->n_rows; i++)
		gn_store_packet(f->e->store, &c->shared->rows[i]);
	return 0;
}

static void detach(struct gn_feature *f)
{
	struct gn_live_capture *c = f->state;

	for (size_t i = 0; i < GN_MANUAL_TAPS; i++)
		gn_tap_free(c->manual[i]);
	gn_tap_free(c->tap);
	gn_kill_and_reap(c->pid);
	if (c->shared)
		munmap(c->shared, sizeof(*c->shared));
	free(c);
}

const struct gn_feature_type gn_feature_capture = {
	.is_used = is_used,
	.size_guest = size_guest,
	.init = init,
	.on_links = start_early,
	.on_ready = start,
	.set_start = set_start,
	.after_faults = sweep_manual_taps,
	.answer = add_manual_tap,
	.stop = stop,
	.write = write_rows,
	.detach = detach,
};
