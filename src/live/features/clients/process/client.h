/* SPDX-License-Identifier: MIT */
/*
 * The client process: one instance of an entry of `clients:`. It is the init process of a PID namespace in
 * the node's sandbox. It is an instrument, so faults do not stop it, and the node's limits do not apply.
 *
 * It talks to the main process over a SOCK_SEQPACKET socket. It receives single orders, and sends batches of
 * records. It has the privileges of its commands, so the main process validates the records.
 *
 * Requests follow a fixed timetable whatever the replies, and latency counts from the planned time. A client
 * that waited for replies would send almost nothing during an outage, which would then vanish from the
 * percentiles. A late client makes the verdict suspect instead of blaming the service.
 */
#pragma once

#include "live/features/clients/process/values.h"
#include "live/node/enter.h"
#include "live/node/exchange/exchange.h"
#include "live/node/mounts.h"
#include "live/node/shared.h"
#include "store/gaps.h"
#include "store/service/audit.h"

/* Some targets of a client, by their index in the plan. */
struct gn_target_set {
	uint8_t bits[GN_CLIENT_TARGETS_MAX / 8];
};

static inline bool gn_target_set_has(const struct gn_target_set *set, uint32_t i)
{
	return set->bits[i / 8] >> i % 8 & 1;
}

struct gn_client_order {
	enum {
		GN_CLIENT_BEGIN,	 /* the run starts at .t */
		GN_CLIENT_FINISH,	 /* the run ended at .t: finish the requests, read back, and exit */
		GN_CLIENT_READ_REPLICAS, /* follows GN_CLIENT_FINISH: the other clients of the history are
					    silent from .t on */
		GN_CLIENT_ABORT,	 /* report the requests in flight as unfinished, and exit */
		GN_CLIENT_FOLLOW,	 /* .in_state has changed */
	} type;
	struct gn_target_set
		in_state; /* for GN_CLIENT_FINISH, the targets that no fault keeps from answering */
	gn_time t;	  /* CLOCK_MONOTONIC */
	/* GN_CLIENT_READ_REPLICAS comes with a file that has the gn_value_id() of each add that the other
	 * clients of the history have acknowledged. This is their number, or SIZE_MAX if some are unknown. */
	size_t n_adds;
};

enum gn_client_record_type {
	GN_CLIENT_READY,     /* the first record; .text is empty, or says why the client cannot run */
	GN_CLIENT_SETTLED,   /* time zero need not wait any longer; only GN_CLIENT_WAITING comes in between */
	GN_CLIENT_ALIVE,     /* sent regularly when there is nothing else to send */
	GN_CLIENT_REQUEST,   /* a request has a result; .text is its detail */
	GN_CLIENT_LOST,	     /* the read-back did not find an acknowledged request's value */
	GN_CLIENT_VERDICT,   /* the read-back or the final reads are over; .text says why if they failed */
	GN_CLIENT_TEXT,	     /* .text is a part of the next operation's value */
	GN_CLIENT_OPERATION, /* .number is its key, .latency its length, and .text the rest of its value */
	GN_CLIENT_DOUBT,     /* .text says why the reply to a read could not be interpreted */
	GN_CLIENT_WAITING,   /* .text says why the start or the end of the run is delayed */
	GN_CLIENT_PROBE, /* like a request, but of the audit; .operation.round is its enum gn_audit_stage */
	GN_CLIENT_READ_BACK, /* .target lacks .number of the acknowledged values */
	GN_CLIENT_GAP,	     /* .number is its enum gn_gap_kind, and .text its problem */
	GN_CLIENT_DONE,	     /* the last record */
	GN_CLIENT_FAILED,    /* the last record instead; .text is gn_session.failure */
};

enum gn_operation_outcome {
	GN_OPERATION_OK,
	GN_OPERATION_FAILED,
	GN_OPERATION_REJECTED,
	GN_OPERATION_UNKNOWN
};

struct gn_client_record {
	uint8_t type;	  /* enum gn_client_record_type */
	uint8_t outcome;  /* enum gn_exchange_outcome, or enum gn_operation_outcome */
	uint8_t unsent;	  /* 1: the client itself was unable to send the request */
	uint8_t rejected; /* 1: the request was a cas whose comparison failed */
	uint32_t number;  /* of the request, from 0; for GN_CLIENT_VERDICT, the number of unverified values */
	uint32_t target;  /* a node, or GN_NONE */
	uint32_t acknowledged; /* GN_CLIENT_VERDICT: the writes that the read-back has looked for */
	gn_dur latency;
	gn_dur connect;			   /* as in struct gn_exchange_result */
	gn_dur lateness_p99, lateness_max; /* GN_CLIENT_DONE: of the client itself */
	struct {
		gn_time t; /* since the start of the run; a request and a lost write have it too */
		uint32_t round;
		uint8_t function; /* enum gn_op_function; a workload's request has it too */
		char expected[GN_VALUE_TEXT_SIZE];
	} operation;
	char text[GN_DETAIL_TEXT + 56];
};

/* The file in the node's directory with the standard error of the driver of the client %s. */
#define GN_DRIVER_LOG "driver-%s.log"

enum { GN_CLIENT_BATCH = 40, GN_REPLY_MAX = 1 << 20 /* bytes that `expect` sees */ };

/* As the numbers of requests; no timetable is that long. */
enum { GN_FIRST_SURPLUS = 800000000, GN_FIRST_EXTRA_WRITE = 900000000 };

struct gn_client_process_options {
	const struct gn_topology *topology;
	const struct gn_client_plan *plan;
	uint32_t instance, node;
	struct gn_enter enter;
	const char *result_dir; /* absolute */
	bool has_exact_timers;
	int socket;
	int parent; /* pidfd */
};

/* Call this in a new process that has all signals blocked and no open descriptors other than /dev/null and
 * those in @o. Return: the exit status for the process. */
int gn_client_process_main(const struct gn_client_process_options *o);

/* An acknowledged write. */
struct gn_acknowledgment {
	gn_dur latency;
	uint32_t number, target;
	bool found; /* by the read-back */
	bool is_audit;
};

/* The forms of the replies to one operation; see replies.c. */
struct gn_reply_forms {
	struct gn_form_set {
		uint32_t all[16], n;
	} healthy, tolerated; /* the latter do not fail the audit, but acknowledge nothing */
	uint32_t n_replies;
	uint32_t code_position; /* of the word that is a status code, from 1; or 0 */
	gn_time calm_until;	/* since the start of the run; 0 until it is needed */
};

struct gn_extra_writes {
	struct gn_timer timer;
	gn_time stop;	/* the next planned stop of a program, or GN_NEVER */
	gn_time *times; /* of all requests outside the timetable, including those of the audit */
	size_t n, cap;
};

struct gn_client_load {
	struct gn_load current; /* a cache, which is valid from .since on */
	gn_time since;
	uint32_t credit;   /* toward the next request at a low load, in ppm */
	bool admits_burst; /* the current one, which is sent whole or not at all */
	uint32_t window;   /* a surplus request needs fewer than so many in flight */
	gn_dur fastest;
	struct gn_timer timer;
	gn_time *times; /* of the surplus requests, since the start of the run */
	size_t n, cap;
	double wanted;	 /* their number without any limit */
	char *padding;	 /* of the request that is being sent, or NULL for the normal one */
	uint64_t padded; /* bytes so far */
};

struct gn_client {
	const struct gn_client_process_options *o;
	const struct gn_client_plan *plan;
	struct gn_event_loop loop;
	struct gn_session session;
	struct gn_exchanger *requests;				  /* NULL with a workload */
	struct gn_workload *workload;				  /* NULL without `model` */
	struct gn_exchanger *exchangers[2 * GN_CLIENT_EXCHANGES]; /* all of the process */
	uint32_t n_exchangers;
	struct gn_read_back *read_back; /* NULL without `verify` */
	struct gn_timer next;		/* the next request */
	gn_time start, end;		/* of the run, and of the requests; CLOCK_MONOTONIC */
	uint32_t sent;			/* number of the next request */
	uint32_t failovers;		/* selects the current target */
	uint32_t *order;		/* the indexes of the plan's targets, in failover order */
	struct gn_target_set in_state;
	uint32_t in_flight, in_flight_max;	/* requests and extra writes */
	uint64_t lateness[GN_LATENESS_BUCKETS]; /* of the requests */
	gn_dur lateness_max; /* of a request, or of any timer while requests are in flight */
	struct gn_acknowledgment *writes;
	size_t n_writes, cap_writes;
	struct gn_extra_writes extra;
	struct gn_client_load load;
	struct gn_audit *audit; /* or NULL */
	struct gn_reply_forms forms[GN_WORKLOAD_FUNCTIONS];
	bool has_reported_gap[GN_GAP_UNKNOWN];
	bool started_early; /* time zero gave up waiting for the service */
	bool is_served;	    /* the latest request has succeeded */
	bool has_sent;
	bool is_aborted;
	bool has_reported_wait;
	bool out_of_memory; /* a record or an acknowledgment is missing */
	struct gn_client_record *queue;
	size_t n_queued, cap_queued, n_delivered;
};

/* ---- client.c ---- */

/* Queue a record for the main process. */
void gn_client_report(struct gn_client *c, const struct gn_client_record *r);

/* Before time zero, send a record with this text ahead of the queued ones. */
void gn_client_tell(struct gn_client *c, enum gn_client_record_type type, const char *fmt, ...)
	GN_PRINTF(3, 4);

/* Report a gap with this problem, unless the client has reported one of that @kind. */
void gn_client_report_gap(struct gn_client *c, enum gn_gap_kind kind, const char *fmt, ...) GN_PRINTF(3, 4);

/* Tell the user, once, why the end of the run may take until @deadline. */
void gn_client_report_wait(struct gn_client *c, gn_time deadline, const char *fmt, ...) GN_PRINTF(3, 4);

static inline bool gn_client_goes_on(const struct gn_client *c)
{
	return !c->is_aborted && !c->out_of_memory && !*c->session.failure;
}

/* Run the event loop once. Return: false, without doing so, if the client must stop or @until has passed. */
bool gn_client_wait(struct gn_client *c, gn_time until);

/* Convert @t to the time since the start of the run. All that precedes the run has the time 0. */
static inline gn_time gn_client_time(const struct gn_client *c, gn_time t)
{
	return c->start && t > c->start ? t - c->start : 0;
}

/* Keep a write for the read-back, if the client has one. */
void gn_client_remember(struct gn_client *c, struct gn_acknowledgment write);

/* Create an exchanger in the client's node, event loop and session, which @o need not name. */
int gn_client_exchanger(struct gn_client *c, struct gn_exchanger_options o, struct gn_exchanger **ret,
			struct gn_err *err);

/* Return when the request or extra write @number was due, since the start of the run. */
gn_time gn_client_due(const struct gn_client *c, uint32_t number);

/* Send it to the current target. It ends in gn_client_complete(). */
void gn_client_send(struct gn_client *c, uint32_t number);

/* Report the @result that the request of the timetable with @tag had at the time @now, and fail over if need
 * be. */
void gn_client_complete(struct gn_client *c, uint64_t tag, uint32_t target, enum gn_op_function function,
			const struct gn_exchange_result *result, gn_time now);

/* The variables of one request. The struct must not be moved. */
struct gn_request_variables {
	struct gn_named_text all[8]; /* ended by a NULL name, with room for those of a workload */
	struct gn_node_variables target;
	char value[GN_VALUE_TEXT_SIZE];
};

/* Set the variables for the request @number to the current target. */
void gn_client_variables(const struct gn_client *c, uint32_t number, struct gn_request_variables *ret);
void gn_client_variables_for(const struct gn_client *c, uint32_t number, uint32_t target,
			     struct gn_request_variables *ret);

/* Start an exchange for the request @number with the current target. */
void gn_client_start(struct gn_client *c, struct gn_exchanger *x, uint32_t number, uint32_t tag,
		     gn_time deadline);

/* The tag that on_done() receives has the tag of gn_client_start() in its low half, and the number of
 * failovers before the exchange in its high half. */
static inline uint32_t gn_failovers_of(uint64_t tag)
{
	return (uint32_t)(tag >> 32);
}

/* Move on to the next target, unless the client has done so since it started the exchange with @tag. */
static inline void gn_client_fail_over(struct gn_client *c, uint64_t tag)
{
	c->failovers += gn_failovers_of(tag) == c->failovers;
}

/* ---- targets.c ---- */

/* Order the targets, and choose the first one. */
void gn_client_order_targets(struct gn_client *c);

/* Return the node to which requests go after @failovers failovers, or GN_NONE if it is unknown. */
uint32_t gn_client_target(const struct gn_client *c, uint32_t failovers);

/* Move on to the next target that is in the followed state, unless the current one is, or none. */
void gn_client_seek_state(struct gn_client *c);

/* Take note of a change of the targets' states, and choose the target again. */
void gn_client_follow(struct gn_client *c, const struct gn_target_set *in_state);

/* ---- extra_writes.c ---- */

/* Return a new number for a request that is sent outside the timetable at the time @now. */
uint32_t gn_extra_write_number(struct gn_client *c, gn_time now);

/* Call this last before time zero. */
void gn_extra_writes_open(struct gn_client *c);

/* Set the timer after each reply. @latency is that of the request, or GN_NEVER if it failed. */
void gn_extra_writes_plan(struct gn_client *c, gn_dur latency, gn_time now);

/* ---- load.c; its times are on CLOCK_MONOTONIC ---- */

void gn_load_begin(struct gn_client *c);
void gn_load_end(struct gn_client *c);

/* Return the load at the time @at. Its member .until is the time of the next change. */
struct gn_load gn_load_at(struct gn_client *c, gn_time at);

/* Return whether to send the timetable's request for the time @at. Call this once for each. */
bool gn_load_admits(struct gn_client *c, gn_time at);

/* Set c->load.padding, which the caller frees, for a request at the time @at. */
void gn_load_pad(struct gn_client *c, gn_time at);

/* Take note of the @latency of a request, which is GN_NEVER if it failed. */
void gn_load_adapt(struct gn_client *c, gn_dur latency);

/* ---- replies.c ---- */

/* Turn a successful @reply with an error message into a failure. Return: whether it acknowledges a write. */
bool gn_reply_examine(struct gn_client *c, enum gn_op_function function, bool is_audit,
		      struct gn_exchange_result *reply);

/* ---- audit.c ---- */

/* Set c->audit, if this instance audits the targets. */
int gn_audit_open(struct gn_client *c, struct gn_err *err);

/* The three stages. The first and the last run the event loop until they are over. */
void gn_audit_await_service(struct gn_audit *a);
void gn_audit_begin(struct gn_audit *a);
void gn_audit_finish(struct gn_audit *a, const struct gn_target_set *running);

void gn_audit_complete(struct gn_audit *a, uint32_t index, const struct gn_exchange_result *reply);
void gn_audit_cancel(struct gn_audit *a);

/* Return whether the target at this @position of the plan did not answer after the run. */
bool gn_audit_is_silent(const struct gn_audit *a, uint32_t position);

/* ---- prepare.c ---- */

/* Run the event loop until the client can send requests. Its exchangers must exist. */
int gn_client_prepare(struct gn_client *c, struct gn_err *err);

/* ---- verify.c ---- */

int gn_read_back_open(struct gn_client *c, struct gn_err *err);

/* Run the event loop until the acknowledged writes have been read back, and report the result. */
void gn_read_back_run(struct gn_read_back *b);

/* ---- workload.c and final_reads.c ---- */

int gn_workload_open(struct gn_client *c, struct gn_err *err);

/* Send the operation for the request with @tag. It ends in gn_client_complete(). */
void gn_workload_start(struct gn_workload *w, uint64_t tag, uint32_t target, gn_time deadline);

/* Return the options of an exchanger for gn_workload_probe(), without its plan. */
struct gn_exchanger_options gn_workload_exchanger_options(struct gn_workload *w);

/* Send an operation of the audit, which ends in gn_audit_complete() with @index. Return: its start. */
gn_time gn_workload_probe(struct gn_workload *w, struct gn_exchanger *x, enum gn_op_function function,
			  uint32_t target, uint32_t index, gn_time deadline);

/* End the operations in flight, except for final reads. */
void gn_workload_cancel(struct gn_workload *w);

/* Begin the final reads. No operation may be in flight. @adds is the file of @order,
 * or -1. */
void gn_workload_read_replicas(struct gn_workload *w, const struct gn_client_order *order, int adds);
bool gn_workload_is_over(const struct gn_workload *w);
