/* SPDX-License-Identifier: MIT */
/* Single runs by the workers of a broker. Nothing of them is kept at home: any machine can ask for an id. */
#ifndef GN_QUEUE_SINGLE_H
#define GN_QUEUE_SINGLE_H

#include "queue/ticket.h"
#include "view/view.h"

struct gn_submission {
	const struct gn_topology *topology;
	const char *const *with; /* as gn_job_describe() takes it */
	bool live;
	bool fresh; /* also if broker or cache have that simulation */
};

/* @b: not connected. The same simulation has the same id. */
int gn_single_submit(struct gn_broker *b, const struct gn_submission *s, struct gn_id *ret,
		     struct gn_err *err);

/* Until it is done, failed or revoked, through restarts of the broker. Logs why workers refuse it. */
int gn_single_wait(const struct gn_ticket *t, struct gn_note *ret, struct gn_err *err);

/* Leave its result as a run here would. Return: the run's exit status, or -Exxx. */
int gn_single_fetch(const struct gn_ticket *t, const char *output, const struct gn_ending_wanted *wanted,
		    struct gn_err *err);

int gn_single_revoke(const struct gn_ticket *t, struct gn_err *err);

/* "running on worker a:17". Return: @buf's text. */
const char *gn_single_state_text(const struct gn_note *n, struct gn_err *buf);

#endif
