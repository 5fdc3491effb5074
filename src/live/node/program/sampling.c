/* SPDX-License-Identifier: MIT */
/* The part of the program supervisor that samples the node's counters of traffic and timer lateness. */
#include <inttypes.h>

#include "live/node/program/supervisor.h"

#define SAMPLE_INTERVAL (500 * GN_MSEC)

/* Traffic before the start of the run, such as joining the cluster, does not count. */
void gn_supervisor_count_packets(struct gn_supervisor *s)
{
	GN_CLEANUP(gn_fclose_p)
	FILE *f = gn_is_sidecar(s->t, s->job->node) ? NULL : fopen("/proc/net/dev", "re");
	uint64_t bytes = 0, packets = 0, b, p;
	char line[512];

	while (f && fgets(line, sizeof(line), f)) {
		if (sscanf(line, " eth%*u: %*u %*u %*u %*u %*u %*u %*u %*u %" SCNu64 " %" SCNu64, &b, &p) ==
		    2) {
			bytes += b;
			packets += p;
		}
	}
	struct gn_counters *c = &s->own.slice->counters;

	if (s->begun.events) { /* the run, or this restart, is just beginning: set the baseline */
		s->bytes_before = bytes - atomic_load_explicit(&c->packet_bytes_sent, memory_order_relaxed);
		s->packets_before = packets - atomic_load_explicit(&c->packets_sent, memory_order_relaxed);
	}
	atomic_store_explicit(&c->packets_sent, packets - s->packets_before, memory_order_relaxed);
	atomic_store_explicit(&c->packet_bytes_sent, bytes - s->bytes_before, memory_order_relaxed);
}

static void on_sample(struct gn_timer *timer)
{
	struct gn_supervisor *s = timer->context;
	struct gn_counters *c = &s->own.slice->counters;
	const gn_dur late = gn_now() - timer->at;

	if (!s->begun.events) { /* the run has begun */
		atomic_fetch_add_explicit(&c->lateness[gn_lateness_bucket(late)], 1, memory_order_relaxed);
		atomic_fetch_add_explicit(&c->timers, 1, memory_order_relaxed);
		if (late > atomic_load_explicit(&c->lateness_max, memory_order_relaxed))
			atomic_store_explicit(&c->lateness_max, late, memory_order_relaxed);
		gn_supervisor_count_packets(s);
	}
	gn_timer_poll(&s->loop, timer, SAMPLE_INTERVAL,
		      s->begun.events ? GN_ACTIVITY_RECORDS : GN_ACTIVITY_PACKETS);
}

void gn_supervisor_start_sampling(struct gn_supervisor *s)
{
	s->sample = (struct gn_timer){ .on_expire = on_sample, .context = s };
	gn_timer_set(&s->loop, &s->sample, gn_now() + SAMPLE_INTERVAL);
}
