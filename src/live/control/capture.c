/* SPDX-License-Identifier: MIT */
#include "live/control/capture.h"

#include <inttypes.h>
#include <signal.h>
#include <string.h>

#include "live/shaper/in_flight.h"
#include "store/reader.h"
#include "topo/load/load.h"
#include "util/log.h"
#include "util/loop.h"
#include "util/spawn.h"

#define UPDATE_EVERY (20 * GN_MSEC)

/* Read until a signal arrives, the run ends or the packet limit is reached. */
static int read_until_stopped(struct gn_in_flight *f, struct gn_tap_reader *reader, int run)
{
	const struct timespec pause = gn_timespec(UPDATE_EVERY);
	const sigset_t *ends = GN_SIGSET(SIGINT, SIGTERM, SIGHUP);
	int r = 0;

	sigprocmask(SIG_BLOCK, ends, NULL);
	signal(SIGPIPE, SIG_IGN);
	while (!r && !(gn_capture_is_full(f->capture) && f->first == f->next)) {
		const bool over =
			sigtimedwait(ends, NULL, &pause) > 0 || (run >= 0 && gn_wait_for(run, POLLIN, 0));

		r = gn_in_flight_poll(f, reader);
		if (over)
			break;
	}
	return r == -EPIPE ? 0 : r; /* the reader, such as Wireshark, has exited */
}

static void log_counts(const struct gn_capture_counts *counts)
{
	GN_CLEANUP(gn_free_p) char *warning = counts->missed ? gn_capture_missing_warning(counts) : NULL;

	gn_log(GN_LOG_INFO, "%" PRIu64 " packets captured", counts->written);
	if (warning)
		gn_log(GN_LOG_WARNING, "%s", warning);
}

static int capture(const struct gn_topology *t, const struct gn_capture_plan *plan, struct gn_tap_maps ends,
		   int run, bool quiet, struct gn_err *err)
{
	struct gn_in_flight f = { .topology = t };
	struct gn_tap_reader reader;
	struct gn_capture_counts counts;
	int r = gn_tap_open(&reader, ends, err);

	if (r)
		return r;
	f.start = reader.control->start;
	const struct gn_capture_options o = { .topology = t,
					      .plan = plan,
					      .fd = STDOUT_FILENO,
					      .started = (f.start + gn_realtime_offset()) / GN_SEC };

	r = gn_capture_begin(&o, &f.capture, err);
	if (r)
		return r;
	gn_in_flight_begin(&f, plan);
	r = read_until_stopped(&f, &reader, run);
	gn_in_flight_end(&f, false);
	int ended = gn_capture_end(f.capture, reader.control->missed, &counts);

	r = r || ended == -EPIPE ? r : ended;
	if (!r && !quiet)
		log_counts(&counts);
	return r ? gn_fail(err, r, "cannot write the captured packets: %s", strerror(-r)) : 0;
}

int gn_capture_manual(char **args, int run, bool quiet, struct gn_err *err)
{
	GN_CLEANUP(gn_topology_free_p) struct gn_topology *t = NULL;
	struct gn_tap_maps ends;
	struct gn_owned_capture_plan made;
	int r = gn_tap_find(strtoull(args[0], NULL, 10), &ends, err);

	if (!r)
		r = gn_result_topology(args[1], &t, err);
	if (!r)
		r = gn_topology_plan_capture(t, args[2], &made, err);
	if (r)
		return r;
	r = capture(t, &made.plan, ends, run, quiet, err);
	gn_arena_done(&made.arena);
	return r;
}
