/* SPDX-License-Identifier: MIT */
/* Reads the backlog of a job queue, and estimates a new job's wait from the durations of recent jobs. */
#include "remote/queue/messages.h"

#define DURATION_MAX 1e18

/* Compute the mean of the recent job durations. The broker requeues these messages when the connection
 * closes. */
static int read_mean(struct gn_broker *b, const struct gn_queue *times, gn_dur *ret, struct gn_err *err)
{
	double sum = 0;

	*ret = GN_NEVER;
	for (uint32_t n = 1; n <= times->max_length; n++) {
		GN_CLEANUP(gn_amqp_delivery_done) struct gn_amqp_delivery d = { 0 };
		const int r = gn_broker_get(b, times->name, &d, err);

		if (r)
			return r == -EAGAIN || r == -ENOENT || r == -EHOSTDOWN ? 0 : r;
		json_auto_t *json = json_loadb(d.message.body, d.message.n, 0, NULL);

		sum += (double)GN_MAX(gn_json_get_int(json, "took_ns"), 0);
		*ret = (gn_dur)GN_MIN(sum / n, DURATION_MAX);
	}
	return 0;
}

int gn_backlog_read(struct gn_broker *b, bool live, struct gn_backlog *ret, struct gn_err *err)
{
	const struct gn_queue_counts *counts = &ret->counts;
	int r = gn_jobs_declare(b, err);

	r = r ? r : gn_broker_inspect(b, gn_jobs_queue(live)->name, &ret->counts, err);
	r = r ? r : read_mean(b, gn_times_queue(live), &ret->job, err);
	if (r || !counts->consumers || (counts->ready && ret->job == GN_NEVER))
		ret->wait = GN_NEVER;
	else
		ret->wait =
			(gn_dur)GN_MIN((double)ret->job * counts->ready / counts->consumers, DURATION_MAX);
	return r;
}
