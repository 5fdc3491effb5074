/* SPDX-License-Identifier: MIT */
/* What submitters and workers say to each other, and where. See gossipnet-queue(7), MESSAGES. */
#ifndef GN_QUEUE_MESSAGES_H
#define GN_QUEUE_MESSAGES_H

#include <string.h>

#include "amqp/broker.h"
#include "util/buffer.h"
#include "util/json_fields.h"

/* The types of jobs. */
#define GN_JOB_OF_STUDY "runs"
#define GN_JOB_SINGLE	"run"

#define GN_NOTE_EVERY	(5 * GN_SEC) /* while a job runs */
#define GN_SILENT_AFTER (6 * GN_NOTE_EVERY)

enum { GN_ID_DIGITS = 16 };

struct gn_id {
	char text[GN_ID_DIGITS + 1];
};

struct gn_id gn_random_id(void);

/* Where jobs wait, and how long the last ones took. */
const struct gn_queue *gn_jobs_queue(bool live);
const struct gn_queue *gn_times_queue(bool live);
int gn_jobs_declare(struct gn_broker *b, struct gn_err *err);

/* @m: its type, reply_to, correlation_id and body. Not confirmed yet, as all that is sent here. */
int gn_job_send(struct gn_broker *b, bool live, struct gn_amqp_message m, struct gn_err *err);

/* @json: taken over; NULL: there was no memory. */
int gn_json_send(struct gn_broker *b, const char *queue, const char *type, const char *id, json_t *json,
		 struct gn_err *err);

static inline bool gn_has_type(const struct gn_amqp_message *m, const char *type)
{
	return m->type && !strcmp(m->type, type);
}

enum gn_job_state { GN_STATE_WAITING, GN_STATE_RUNNING, GN_STATE_DONE, GN_STATE_FAILED, GN_STATE_REVOKED };

/* How a job is doing. */
struct gn_note {
	enum gn_job_state state;
	char worker[80];     /* who says so; "": the submitter */
	struct gn_err why;   /* it has failed, or waits again */
	int64_t at;	     /* seconds since 1970; set when it is sent */
	struct gn_id answer; /* of a single run that is done: what its pieces are marked with, */
	size_t bytes;	     /* and their sum */
};

const char *gn_job_state_name(enum gn_job_state state);
int gn_note_send(struct gn_broker *b, const char *queue, const char *id, const struct gn_note *n,
		 struct gn_err *err);

/* Return: whether it is one. Its texts are printable. */
bool gn_note_read(const struct gn_amqp_message *m, struct gn_note *ret);

#endif
