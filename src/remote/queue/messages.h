/* SPDX-License-Identifier: MIT */
/*
 * The AMQP queues and messages through which clients submit jobs to workers on other machines and receive
 * status updates. See MESSAGES in gossipnet-queue(7).
 */
#pragma once

#include <string.h>

#include "remote/amqp/broker.h"
#include "util/buffer.h"
#include "util/json_fields.h"

enum { GN_CHUNK_SIZE = 1 << 20 };

#define GN_CHUNKS_SHORT_EXPIRY (3600 * GN_SEC) /* for a recipient that is already waiting */

/* A series of chunks in a queue. */
struct gn_chunks {
	const char *queue;
	const char *id; /* distinguishes the series from other messages in the queue */
	size_t n;	/* total bytes */
};

/* Publish @bytes as the series @c, and wait until the broker has confirmed it. */
int gn_chunks_write(struct gn_broker *b, const struct gn_chunks *c, const char *bytes, struct gn_err *err);

/* Fetch the series @c into @ret, skipping other messages, and acknowledge nothing. Return: 0; -EAGAIN if
 * chunks are missing, as when another client holds them; otherwise as gn_broker_get(). */
int gn_chunks_read(struct gn_broker *b, const struct gn_chunks *c, struct gn_buffer *ret, struct gn_err *err);

/* Like gn_broker_publish(), but replace a large body with a reference to its chunks. The broker deletes
 * chunks that nobody has read for the time @expiry. */
int gn_chunks_publish(struct gn_broker *b, struct gn_amqp_message m, gn_dur expiry, struct gn_err *err);

/* If the body of the received message @m is a reference, load the real body into @storage and make @m point
 * to it. The chunks stay at the broker. Return: as gn_chunks_read(). */
int gn_chunks_load(struct gn_broker *b, struct gn_amqp_message *m, struct gn_buffer *storage,
		   struct gn_err *err);

/* If the body of the received message @m is a reference, delete its chunks. */
int gn_chunks_delete(struct gn_broker *b, const struct gn_amqp_message *m, struct gn_err *err);

/* gn_chunks_load() and gn_chunks_delete() in one step, for a message that is read only once. */
int gn_chunks_take(struct gn_broker *b, struct gn_amqp_message *m, struct gn_buffer *storage,
		   struct gn_err *err);

/* The AMQP message type of a job that contains several runs of a study (a parameter sweep). */
#define GN_JOB_OF_STUDY "runs"
/* The AMQP message type of a job that contains one standalone run. */
#define GN_JOB_SINGLE "run"

/* Followed by an ID, the queue in which a worker receives the pieces of image layers. */
#define GN_LAYERS_QUEUE "gossipnet.layers."

#define GN_STATUS_INTERVAL (5 * GN_SEC) /* interval between status messages while a job runs */
#define GN_STATUS_TIMEOUT  (6 * GN_STATUS_INTERVAL)

#define GN_RUN_EXPIRY (7 * 24 * 3600 * GN_SEC) /* how long the broker keeps an unused run or job */

enum { GN_ID_DIGITS = 16 };

struct gn_id {
	char text[GN_ID_DIGITS + 1];
};

struct gn_id gn_random_id(void);
bool gn_is_id(const char *text);

/* Return the AMQP queue in which jobs wait for a worker: the queue for live runs if @live is true,
 * otherwise the queue for simulations. */
const struct gn_queue *gn_jobs_queue(bool live);
/* Return the AMQP queue that holds the durations of recent jobs: of live runs if @live is true, otherwise
 * of simulations. */
const struct gn_queue *gn_times_queue(bool live);
int gn_jobs_declare(struct gn_broker *b, struct gn_err *err);

/* The backlog of a job queue. */
struct gn_backlog {
	struct gn_queue_counts counts;
	gn_dur job;  /* mean duration of recent jobs; GN_NEVER if there were none */
	gn_dur wait; /* time until all waiting jobs have started; GN_NEVER if unknown */
};

/*
 * Query the broker for the number of waiting jobs and the estimated waiting time, for live runs if @live
 * is true and otherwise for simulations. The estimate reads messages with recent job durations, which the
 * broker does not deliver again until the connection closes. Therefore call this only once per connection
 * for each value of @live.
 */
int gn_backlog_read(struct gn_broker *b, bool live, struct gn_backlog *ret, struct gn_err *err);

/* Create the queue @q. If it exists with other properties, for example because an earlier version declared
 * it, replace it with an empty one. */
int gn_queue_renew(struct gn_broker *b, const struct gn_queue *q, struct gn_err *err);

/*
 * Publish the job @m to the broker's queue for live runs (if @live is true) or for simulations. The caller
 * sets the type, reply_to, correlation_id and body of @m. Like the other send functions in this header,
 * this function does not wait for the broker's confirmation.
 */
int gn_job_send(struct gn_broker *b, bool live, struct gn_amqp_message m, struct gn_err *err);

/* Publish a copy of the received job @m. The body is never split into chunks, because the job may be for a
 * worker of a version that cannot read them. */
int gn_job_resend(struct gn_broker *b, bool live, struct gn_amqp_message m, struct gn_err *err);

/* Publish @json to @queue as an AMQP message with the given @type and the correlation ID @id, and release
 * @json. If @json is NULL because its allocation failed, return -ENOMEM. */
int gn_json_send(struct gn_broker *b, const char *queue, const char *type, const char *id, json_t *json,
		 struct gn_err *err);

static inline bool gn_has_type(const struct gn_amqp_message *m, const char *type)
{
	return m->type && !strcmp(m->type, type);
}

enum gn_job_state { GN_STATE_WAITING, GN_STATE_RUNNING, GN_STATE_DONE, GN_STATE_FAILED, GN_STATE_REVOKED };

/* A status update about a job, such as "running" or "failed", that is sent through the broker. Its AMQP
 * message type is "note". */
struct gn_job_status {
	enum gn_job_state state;
	char worker[80];     /* name of the sending worker; empty if the submitter sent it */
	struct gn_err why;   /* reason why the job failed or was requeued */
	int64_t at;	     /* Unix time in seconds; set when the message is sent */
	struct gn_id answer; /* finished single run: ID that marks the chunks of its answer */
	size_t bytes;	     /* finished single run: total size of those chunks */
};

const char *gn_job_state_name(enum gn_job_state state);
int gn_job_status_send(struct gn_broker *b, const char *queue, const char *id, const struct gn_job_status *n,
		       struct gn_err *err);

/* Parse a status message, replacing unprintable characters. Return: false if @m is not a status message. */
bool gn_job_status_parse(const struct gn_amqp_message *m, struct gn_job_status *ret);
