/* SPDX-License-Identifier: MIT */
/*
 * A ticket is the handle of a run that was submitted to an AMQP broker for remote execution. Each such run
 * has two queues: the state queue holds its latest status, and the result queue holds its description and
 * its result, split into chunks. Deleting the result queue cancels the run. Readers put every message
 * back, so that it can be read again.
 */
#pragma once

#include "remote/queue/messages.h"

struct gn_ticket {
	struct gn_broker *broker; /* borrowed */
	struct gn_id id;
	char state[48], result[48]; /* queue names */
};

/* Initialize @t, the handle for accessing the submitted run with the ID @id at the broker @b. Return: 0,
 * or -EINVAL if @id is not a valid run ID. */
int gn_ticket_init(struct gn_ticket *t, struct gn_broker *b, const char *id, struct gn_err *err);

/* Create the two broker queues that hold the status and the result of the submitted run @t. The queues
 * expire after a week without use; if they exist already, this call restarts that period. */
int gn_ticket_declare(const struct gn_ticket *t, struct gn_err *err);

/* Replace the state queue of @t with an empty one if an earlier version declared it. Under a policy with
 * `overflow: reject-publish`, such a queue rejects every new status. */
int gn_ticket_renew_state(const struct gn_ticket *t, struct gn_err *err);

/* Publish the run's description, which a client needs to create the result directory. */
int gn_ticket_describe(const struct gn_ticket *t, const char *name, uint64_t seed, const char *topology,
		       struct gn_err *err);

/* Read the run's latest status. Return: 0; -ENOENT if the broker has no such run; -Exxx. */
int gn_ticket_read(const struct gn_ticket *t, struct gn_job_status *ret, struct gn_err *err);

/* Publish a new status of the run, without waiting for the broker's confirmation. */
int gn_ticket_write(const struct gn_ticket *t, const struct gn_job_status *n, struct gn_err *err);

/* Publish @answer, the serialized result of the run @t, to the broker in chunks, followed by the status
 * "done" in the name of @worker. If the run failed with the message @failure, which is otherwise NULL,
 * @answer holds its logs and the status is "failed". Wait until the broker has confirmed the messages. */
int gn_ticket_answer(const struct gn_ticket *t, const char *worker, const char *failure,
		     const struct gn_buffer *answer, struct gn_err *err);

/*
 * Download a finished run from the broker: its JSON description into *@ret_request and its serialized
 * result into @ret. @done is the run's final status message. The caller releases both outputs, even after
 * a failure.
 */
int gn_ticket_collect(const struct gn_ticket *t, const struct gn_job_status *done, json_t **ret_request,
		      struct gn_buffer *ret, struct gn_err *err);
