/* SPDX-License-Identifier: MIT */
/* Single runs that are submitted to a broker and executed by its workers. All state is kept at the broker,
 * so any machine can query a run by its ID. */
#pragma once

#include "remote/queue/ticket.h"
#include "report/report.h"

struct gn_queued_run {
	const struct gn_topology *topology;
	const char *const *with; /* extra files for the job; see gn_job_describe() */
	bool live;
	const char *shaper; /* the value of --shaper, or NULL */
	bool fresh;	    /* run even if the broker or the cache has an identical simulation */
};

/*
 * Connect to the broker @b and queue the run @s for execution by a remote worker. @ret receives the ID by
 * which the run can be queried. Identical simulations get the same ID, so that they can share one result,
 * unless @s->fresh is set.
 */
int gn_single_submit(struct gn_broker *b, const struct gn_queued_run *s, struct gn_id *ret,
		     struct gn_err *err);

/*
 * Wait until the run that was submitted to a broker under the ticket @t has finished, failed or been
 * canceled, and store its final status in @ret. Reconnect if the broker restarts, and log a message
 * whenever a worker refuses the run.
 */
int gn_single_wait(const struct gn_ticket *t, struct gn_job_status *ret, struct gn_err *err);

/*
 * Download the result of the remotely executed run @t from the broker, and write it to the result
 * directory @output as a local run would. @wanted controls the printed summary and the HTML report.
 * Return: the run's exit status, or -Exxx.
 */
int gn_single_fetch(const struct gn_ticket *t, const char *output, const struct gn_result_options *wanted,
		    struct gn_err *err);

int gn_single_revoke(const struct gn_ticket *t, struct gn_err *err);

/* Format a job status into @buf, for example "running on worker a:17". Return: the text in @buf. */
const char *gn_single_state_text(const struct gn_job_status *n, struct gn_err *buf);

/* Return true if @n is the status of a failed run whose logs gn_single_fetch() can download. */
static inline bool gn_single_has_logs(const struct gn_job_status *n)
{
	return n->state == GN_STATE_FAILED && n->bytes;
}
