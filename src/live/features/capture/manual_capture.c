/* SPDX-License-Identifier: MIT */
#include "live/features/capture/manual_capture.h"

#include <inttypes.h>
#include <signal.h>
#include <string.h>

#include "live/features/capture/in_flight.h"
#include "topo/load/load.h"
#include "util/log.h"
#include "util/loop.h"
#include "util/spawn.h"

#define POLL_INTERVAL GN_SEC

int gn_manual_taps_add(struct gn_manual_taps *h, struct gn_network *net, const struct gn_topology *t,
		       const char *text, gn_time start, uint64_t *ret_number, struct gn_err *err)
{
	struct gn_owned_capture_plan made;
	size_t i = 0;

	while (i < GN_MANUAL_TAPS && h->at[i])
		i++;
	if (i == GN_MANUAL_TAPS)
		return gn_fail(err, -EAGAIN,
			       "cannot start another packet capture: the limit of %d "
			       "concurrent captures is reached",
			       GN_MANUAL_TAPS);
	int r = gn_topology_plan_capture(t, text, &made, err);

	if (r)
		return r;
	r = gn_network_capture(net, made.plan.links, made.plan.filter ? UINT16_MAX : made.plan.bytes, start,
			       &h->at[i], err);
	gn_arena_done(&made.arena);
	return r ? r : gn_tap_id(h->at[i], ret_number, err);
}

void gn_manual_taps_poll(struct gn_manual_taps *h)
{
	const gn_time now = gn_now();

	if (now < h->last_poll + POLL_INTERVAL)
		return;
	h->last_poll = now;
	for (size_t i = 0; i < GN_MANUAL_TAPS; i++)
		if (h->at[i] && gn_tap_reader_exited(h->at[i]))
			h->at[i] = gn_tap_free(h->at[i]);
}

void gn_manual_taps_done(struct gn_manual_taps *h)
{
	for (size_t i = 0; i < GN_MANUAL_TAPS; i++)
		h->at[i] = gn_tap_free(h->at[i]);
}

#define UPDATE_EVERY (20 * GN_MSEC)

int gn_result_topology(const char *dir, struct gn_topology **ret, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *file = gn_format("%s/topology.yaml", dir);
	GN_CLEANUP(gn_diag_lines_done) struct gn_diag_lines errors = { 0 };
	const struct gn_load_options o = { .file = file, .live = true };
	int r = gn_topology_load(&o, ret, &errors);

	if (r == -EINVAL && errors.n)
		return gn_fail(err, -EIO, "%s", errors.lines[0]);
	return r ? gn_fail(err, r, "cannot load the topology in %s: %s", dir, strerror(-r)) : 0;
}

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
