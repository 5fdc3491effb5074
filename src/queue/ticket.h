/* SPDX-License-Identifier: MIT */
/*
 * A single run as the broker holds it, in two queues. One has the last note. The other has what was asked and
 * the pieces of the answer; without it the run is revoked. Readers put back what they take.
 */
#ifndef GN_QUEUE_TICKET_H
#define GN_QUEUE_TICKET_H

#include "queue/messages.h"

struct gn_ticket {
	struct gn_broker *broker; /* borrowed */
	struct gn_id id;
	char state[48], result[48]; /* the queues */
};

/* Return: 0 or -EINVAL: @id is none. */
int gn_ticket_init(struct gn_ticket *t, struct gn_broker *b, const char *id, struct gn_err *err);

/* Make the queues, or have them kept for another week. */
int gn_ticket_declare(const struct gn_ticket *t, struct gn_err *err);

/* Return: also -ENOENT: the broker knows no such run. */
int gn_ticket_read(const struct gn_ticket *t, struct gn_note *ret, struct gn_err *err);

/* Not confirmed yet. */
int gn_ticket_write(const struct gn_ticket *t, const struct gn_note *n, struct gn_err *err);

/* Send the answer, and then note that the run is done; confirmed. */
int gn_ticket_answer(const struct gn_ticket *t, const char *worker, const struct gn_buffer *answer,
		     struct gn_err *err);

/* Of a run that is @done: what was asked, and the answer; the caller's also after a failure. */
int gn_ticket_collect(const struct gn_ticket *t, const struct gn_note *done, json_t **ret_question,
		      struct gn_buffer *ret, struct gn_err *err);

#endif
