/* SPDX-License-Identifier: MIT */
#include "sim/stream/receive_window.h"

#include "util/util.h"

/* The default and the maximum of tcp_rmem, without the kernel's overhead for full-size frames. */
#define BUFFER_FIRST (UINT64_C(131072) * 164 / 256)
#define BUFFER_MAX   ((UINT64_C(32) << 20) * 164 / 256)
#define FIRST_FLIGHT 14480	/* the initial congestion window */
#define READ_BATCH   (16 << 10) /* the gossip process wakes up for this much of a payload */

struct gn_receive_window gn_receive_window_new(gn_time now)
{
	return (struct gn_receive_window){ .end = GN_TCP_FIRST_WINDOW,
					   .measured_at = now,
					   .buffer = BUFFER_FIRST,
					   .threshold = GN_TCP_FIRST_WINDOW,
					   .per_rtt = FIRST_FLIGHT };
}

static void grow_buffer(struct gn_receive_window *w, uint64_t bytes)
{
	w->buffer = GN_MAX(w->buffer, (uint32_t)GN_MIN(bytes, BUFFER_MAX));
}

/* Once per round trip, make room for twice what was read, and for further growth at the same pace. Bytes that
 * are waiting to be read count against the process. */
static void measure(struct gn_receive_window *w, const struct gn_receive_state *s)
{
	const uint64_t read = w->read - w->measured,
		       waiting = GN_MIN(w->received - w->read, (uint64_t)READ_BATCH);

	if (s->now - w->measured_at < s->rtt)
		return;
	if (read > waiting + w->per_rtt) {
		const uint64_t n = GN_MIN(read - waiting, BUFFER_MAX);

		grow_buffer(w, 2 * n + 4 * n * (n - w->per_rtt) / w->per_rtt);
		w->per_rtt = (uint32_t)n;
	}
	w->measured = w->read;
	w->measured_at = s->now;
}

void gn_receive_window_update(struct gn_receive_window *w, const struct gn_receive_state *s)
{
	const uint64_t threshold = w->threshold + 2 * (uint64_t)s->bytes;

	w->received = s->received;
	if (s->ends_message || w->received - w->read >= READ_BATCH) {
		measure(w, s);
		w->read = w->received;
	}
	if (s->early)
		grow_buffer(w, 2 * (uint64_t)w->per_rtt + s->early);
	w->threshold = (uint32_t)GN_MIN(threshold, (uint64_t)w->buffer);
	w->end = GN_MAX(w->end, GN_MIN(w->read + w->buffer, w->received + w->threshold));
}
