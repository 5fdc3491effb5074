/* SPDX-License-Identifier: MIT */
#include "live/features/capture/capture.h"

#include <fcntl.h>
#include <signal.h>
#include <stdatomic.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/wait.h>

#include "live/features/capture/in_flight.h"
#include "store/directory.h"
#include "util/priority.h"
#include "util/spawn.h"

#define POLL_INTERVAL (10 * GN_MSEC)

/* Memory shared between the capture process and its parent. */
struct shared {
	_Atomic gn_time start; /* 0 until it is known */
	_Atomic uint32_t over;
	bool drained; /* valid once @over is set */
	int failed;   /* this and the following fields are valid once the process has exited */
	struct gn_err reason;
	struct gn_capture_counts counts;
	uint32_t n_rows;
	struct gn_packet_row rows[GN_PACKET_ROWS];
};

struct gn_live_capture {
	struct shared *shared;
	struct gn_tap *tap;
	pid_t pid; /* 0 once it has been reaped */
};

/* ---- in the capture process ---- */

/* Read the tap until the run is over, and once more after that. */
static int read_all(struct shared *s, struct gn_tap_reader *reader, struct gn_in_flight *f)
{
	const struct timespec pause = gn_timespec(POLL_INTERVAL);
	bool over = false;
	int r = 0;

	while (!r && !over) {
		over = atomic_load(&s->over);
		r = gn_in_flight_poll(f, reader);
		if (!over)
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

int gn_live_capture_new(struct gn_network *net, const struct gn_topology *t, const char *dir,
			struct gn_live_capture **ret, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *path = gn_format("%s/" GN_CAPTURE_FILE, dir);
	GN_CLEANUP(gn_close_p) int file = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0644);

	if (file < 0)
		return gn_fail(err, -errno, "cannot create %s: %m", path);
	struct gn_live_capture *c = *ret = gn_alloc(1, sizeof(*c));

	c->shared = mmap(NULL, sizeof(*c->shared), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
	if (c->shared == MAP_FAILED)
		gn_out_of_memory();
	/* A filter may inspect bytes beyond the snapshot length. */
	const int r = gn_network_capture(
		net, t->capture->links, t->capture->filter ? UINT16_MAX : t->capture->bytes, 0, &c->tap, err);

	return r ? r : start_process(c, t, file, err);
}

void gn_live_capture_begin(struct gn_live_capture *c, gn_time start)
{
	if (c)
		atomic_store(&c->shared->start, start);
}

void gn_live_capture_stop(struct gn_live_capture *c, bool drained)
{
	if (!c || atomic_load(&c->shared->over))
		return;
	c->tap = gn_tap_free(c->tap);
	c->shared->drained = drained;
	atomic_store(&c->shared->over, 1);
}

int gn_live_capture_end(struct gn_live_capture *c, const struct gn_cancel_check *cancel,
			struct gn_store *store, char **ret_warning, struct gn_err *err)
{
	int status = 0;

	if (!c)
		return 0;
	gn_live_capture_stop(c, false);
	gn_priority_set(c->pid, GN_PRIORITY_HIGH);
	while (waitpid(c->pid, &status, WNOHANG) == 0)
		if (!gn_keep_waiting(cancel))
			return gn_fail(err, -EINTR, "interrupted before all captured packets were written");
	c->pid = 0;
	if (!WIFEXITED(status))
		return gn_fail(err, -EIO, "the packet capture process was killed by signal %d",
			       WTERMSIG(status));
	if (c->shared->failed)
		return gn_fail(err, c->shared->failed, "%s", c->shared->reason.text);
	*ret_warning = gn_capture_missing_warning(&c->shared->counts);
	gn_store_capture(store, &c->shared->counts);
	for (uint32_t i = 0; i < c->shared->n_rows; i++)
		gn_store_packet(store, &c->shared->rows[i]);
	return 0;
}

struct gn_live_capture *gn_live_capture_free(struct gn_live_capture *c)
{
	if (!c)
		return NULL;
	gn_tap_free(c->tap);
	gn_kill_and_reap(c->pid);
	munmap(c->shared, sizeof(*c->shared));
	free(c);
	return NULL;
}
