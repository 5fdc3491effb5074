/* SPDX-License-Identifier: MIT */
/*
 * Internal state of the program supervisor, the init process of a node that runs a user's program. The
 * supervisor starts the program (start.c), reports its progress (progress.c), searches its output for the
 * events that it has received (informed.c), and stops it (process.c).
 */
#ifndef GN_LIVE_NODE_PROGRAM_SUPERVISOR_H
#define GN_LIVE_NODE_PROGRAM_SUPERVISOR_H

#include "live/node/program/follower.h"
#include "live/node/program/output.h"
#include "live/node/program/process.h"
#include "util/loop.h"
#include "util/pattern.h"

struct gn_exchanger;
struct gn_maelstrom;
struct gn_program_api;
struct gn_state_watcher;

struct gn_supervisor {
	const struct gn_program_common *common;
	const struct gn_node_job *job;
	const struct gn_topology *t;
	const struct gn_program *program;
	struct gn_node_mapping own;
	int ready_fd; /* -1 once readiness has been reported */
	struct gn_event_loop loop;
	/* Watched descriptors: signals, the start of the run, and the program's stdout and stderr. */
	struct gn_descriptor signalled, begun, inputs[2];
	struct gn_timer event, sample, probe, restart, kill_timer, timeout;
	struct gn_follower file;      /* the file in which the program reports received events */
	struct gn_line_buffer *lines; /* for stdout, stderr and that file */
	int ends[2];		      /* write ends of the stdout and stderr pipes */
	struct gn_program_output output;
	struct gn_pattern *informed, *ready;
	struct gn_program_api *api;
	struct gn_state_watcher *states; /* one for each state of the program */
	struct gn_maelstrom *maelstrom;	 /* NULL unless the program uses the Maelstrom protocol */
	int ipc, messages;		 /* sockets to the gossip process and for Maelstrom messages, or -1 */
	uint64_t *known;		 /* bitmap of the events that have arrived */
	uint8_t *noticed;		 /* per event: a mask of the enum gn_notice that were logged */
	uint32_t max_events;		 /* includes events that may be published during the run */
	gn_time sample_at;
	gn_time stopped_at; /* when the stop signal was sent; valid if .stopping */
	gn_time resumed_at; /* when the last pause ended, or 0 */
	uint64_t packets_before, bytes_before;
	uint32_t next;				    /* index of the next event that this node publishes */
	pid_t pid;				    /* the program's PID, or 0 if it is not running */
	pid_t *publishers;			    /* per event: PID of the command that publishes it */
	bool paused, to_stop, stopping, done, over; /* to_stop: stop as soon as the node is resumed */
	struct gn_awaited awaited;
	unsigned progress; /* see gn_counters.progress */
	bool waiting;	   /* for the program's dependencies */
	bool starting;	   /* the program has yet to become ready, healthy or complete */
	bool probing;	   /* its `ready` condition is being checked */
	bool has_health;
	uint32_t restarts;			      /* by the restart policy */
	gn_time started_at;			      /* of the program's last start, or 0 */
	gn_dur restart_delay;			      /* before that start, or 0 */
	struct gn_exchanger *prober;		      /* runs the readiness command */
	char probe_failure[128], health_failure[128]; /* the last status and output of each, or "" */
	int result;
};

static inline int gn_supervisor_watch(struct gn_supervisor *k, struct gn_descriptor *d, int fd,
				      void (*on_ready)(struct gn_descriptor *d))
{
	*d = (struct gn_descriptor){ .fd = fd, .on_ready = on_ready, .context = k };
	return gn_descriptor_watch(&k->loop, d, EPOLLIN);
}

/* Add a message from gossipnet to the program's recorded output. */
void gn_supervisor_log(struct gn_supervisor *k, const char *fmt, ...) GN_PRINTF(2, 3);

/* Mark the supervised node as failed, with a printf-style error message. Only the first message is kept. */
void gn_supervisor_fail(struct gn_supervisor *k, const char *fmt, ...) GN_PRINTF(2, 3);

/* Size of a buffer for gn_status_text(), in bytes. */
enum { GN_STATUS_TEXT = 100 };

/* Format a wait() status in @buf as "with status 3" or "by signal 9 (Killed)". */
const char *gn_status_text(int status, char buf[GN_STATUS_TEXT]);

/* If a fault has paused the node, rearm the expired @timer so that it fires again later. Return: whether
 * the node is paused, in which case the caller should skip the timer's work. */
bool gn_supervisor_defer_if_paused(struct gn_supervisor *k, struct gn_timer *timer);

/* ---- start.c ---- */

/* Start the node's program with the standard input @input. Return: the PID, or 0 on failure. */
pid_t gn_supervisor_spawn_program(struct gn_supervisor *k, int input);

/*
 * Start the command line @words in the node, with the node's environment variables. If the command's
 * purpose is to publish an event, @event is the event's name; otherwise it is NULL. Return: the PID, or 0
 * on failure.
 */
pid_t gn_supervisor_spawn(struct gn_supervisor *k, gn_strv words, const char *event);

/* Return whether a TCP or UDP socket in this network namespace listens on @port. */
bool gn_program_port_is_open(unsigned port);

/* Prepare the readiness command, if the program has one. */
int gn_supervisor_open_probe(struct gn_supervisor *k, struct gn_err *err);

/* Describe, in @ret, which probe the program has yet to pass and what it showed. The text may be empty. */
void gn_supervisor_explain_probe(const struct gn_supervisor *k, struct gn_err *ret);

/* Check the port or run the command of the `ready` condition repeatedly, as long as k->probing is set. */
void gn_supervisor_probe(struct gn_supervisor *k);

/* ---- progress.c ---- */

/* Show k->progress to the main process, and make that process look at the dependencies again. */
void gn_supervisor_publish(struct gn_supervisor *k);

/* Report the supervisor's first start of the program, and begin to wait until the program is ready. */
void gn_supervisor_report_start(struct gn_supervisor *k);

/* Report an exit with the wait() @status that does not fail the node. */
void gn_supervisor_report_exit(struct gn_supervisor *k, int status, bool restarts);

/* Report that the program's `ready` condition holds. */
void gn_supervisor_notify_ready(struct gn_supervisor *k);

void gn_supervisor_reach(struct gn_supervisor *k, enum gn_condition condition);

/* Report why the program does not meet the @conditions, a mask of GN_REACHED() bits. */
void gn_supervisor_miss(struct gn_supervisor *k, unsigned conditions, const char *fmt, ...) GN_PRINTF(3, 4);

/* ---- signal.c ---- */

/* Return whether the running program is process 1 of a container, and @signal would have no effect on it. */
bool gn_supervisor_program_ignores(const struct gn_supervisor *k, int signal);

/* Send @signal to the program, rather than to a shell that only waits for the program. */
void gn_supervisor_signal_program(struct gn_supervisor *k, int signal);

/* ---- informed.c ---- */

/* Create the pipes for the program's output, and compile the patterns that detect in that output when the
 * program is ready and when it has received an event. */
int gn_supervisor_open_output(struct gn_supervisor *k, struct gn_err *err);

/* Record that the node's program received event number @event at time @t, after @hop hops (0 at the node
 * that published it). Return: false if the event has not been published or the run is over. */
bool gn_supervisor_record_arrival(struct gn_supervisor *k, uint32_t event, gn_time t, uint32_t hop);

/* Forget which gossip events the node's program has received. Call this when the program restarts. */
void gn_supervisor_reset_arrivals(struct gn_supervisor *k);

/* Log the @value of a metric that the node's program reported. The metric's @name has at most
 * GN_SAMPLE_NAME_MAX bytes. Return: false if the node's ring buffer is full or the run has not started. */
bool gn_supervisor_record_sample(struct gn_supervisor *k, const char *name, double value);

/* Return the start time of the run (CLOCK_MONOTONIC), or 0 if it is not known yet. */
static inline gn_time gn_supervisor_start_time(const struct gn_supervisor *k)
{
	return atomic_load_explicit(&k->own.control->start, memory_order_acquire);
}

static inline bool gn_supervisor_run_started(const struct gn_supervisor *k)
{
	const gn_time start = gn_supervisor_start_time(k);

	return start && gn_now() >= start;
}

/* Handle the exit of the child @pid, with wait() status @status, if the supervisor started that child to
 * publish an event. Return: false if @pid is some other child. */
bool gn_supervisor_publisher_exited(struct gn_supervisor *k, pid_t pid, int status);

/* Process all pending output of the program, including an unterminated last line. */
void gn_supervisor_flush_output(struct gn_supervisor *k);

/* Update the counters of the packets and bytes that the node has sent since the start of the run. */
void gn_supervisor_count_packets(struct gn_supervisor *k);

#endif
