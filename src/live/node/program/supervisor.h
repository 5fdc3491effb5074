/* SPDX-License-Identifier: MIT */
/* The state and the parts of the program supervisor, the parent of a user's program in a node. It is process
 * 1 of a PID namespace, so all of the program's descendants end with it, even after `kill -9`. */
#pragma once

#include "live/node/program/follower.h"
#include "live/node/program/output.h"
#include "live/node/program/process.h"
#include "util/pattern.h"
#include "util/reaper.h"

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
	struct gn_reaper reaper;
	/* Watched descriptors: the start of the run, and the program's stdout and stderr. */
	struct gn_descriptor begun, inputs[2];
	struct gn_timer event, sample, probe, restart, kill_timer, timeout;
	struct gn_follower file;      /* the file in which the program reports received events */
	struct gn_line_buffer *lines; /* for stdout, stderr and that file */
	int ends[2];		      /* write ends of the stdout and stderr pipes */
	struct gn_program_output output;
	struct gn_pattern *informed, *ready;
	struct gn_program_api *api;
	struct gn_descriptor command_listener;
	struct gn_hosted_command *commands;
	struct gn_state_watcher *states; /* one for each state of the program */
	struct gn_maelstrom *maelstrom;	 /* NULL unless the program uses the Maelstrom protocol */
	int ipc, messages;		 /* sockets to the gossip process and for Maelstrom messages, or -1 */
	uint64_t *known;		 /* bitmap of the events that have arrived */
	uint8_t *noticed;		 /* per event: a mask of the enum gn_notice that were logged */
	uint32_t max_events;		 /* includes events that may be published during the run */
	gn_time stopped_at;		 /* when the stop signal was sent; valid if .stopping */
	gn_time resumed_at;		 /* when the last pause ended, or 0 */
	uint64_t packets_before, bytes_before;
	uint32_t next;				    /* index of the next event that this node publishes */
	pid_t pid;				    /* the program's PID, or 0 if it is not running */
	pid_t *publishers;			    /* per event: PID of the command that publishes it */
	bool paused, to_stop, stopping, done, over; /* to_stop: stop as soon as the node is resumed */
	struct gn_awaited awaited;
	unsigned progress; /* see gn_counters.progress */
	bool waiting;	   /* for the program's dependencies */
	bool starting;	   /* the program has yet to become ready, healthy or complete */
	bool is_overdue;   /* its time to become ready is over */
	bool probing;	   /* its `ready` condition is being checked */
	bool has_health;
	uint32_t restarts;			      /* by the restart policy */
	gn_time started_at;			      /* of the program's last start, or 0 */
	gn_dur restart_delay;			      /* before that start, or 0 */
	struct gn_exchanger *prober;		      /* runs the readiness command */
	char probe_failure[128], health_failure[128]; /* the last status and output of each, or "" */
	int result;
};

static inline int gn_supervisor_watch(struct gn_supervisor *s, struct gn_descriptor *d, int fd,
				      void (*on_ready)(struct gn_descriptor *d))
{
	*d = (struct gn_descriptor){ .fd = fd, .on_ready = on_ready, .context = s };
	return gn_descriptor_watch(&s->loop, d, EPOLLIN);
}

/* Return the start time of the run (CLOCK_MONOTONIC), or 0 if it is not known yet. */
static inline gn_time gn_supervisor_start_time(const struct gn_supervisor *s)
{
	return atomic_load_explicit(&s->own.control->start, memory_order_acquire);
}

static inline bool gn_supervisor_run_started(const struct gn_supervisor *s)
{
	const gn_time start = gn_supervisor_start_time(s);

	return start && gn_now() >= start;
}

/* ---- supervisor.c ---- */

/* Add a message from gossipnet to the program's recorded output. */
void gn_supervisor_log(struct gn_supervisor *s, const char *fmt, ...) GN_PRINTF(2, 3);

/* Mark the supervised node as failed, with a printf-style error message. Only the first message is kept. */
void gn_supervisor_fail(struct gn_supervisor *s, const char *fmt, ...) GN_PRINTF(2, 3);

/* If a fault has paused the node, rearm the expired @timer so that it fires again later. Return: whether
 * the node is paused, in which case the caller should skip the timer's work. */
bool gn_supervisor_defer_if_paused(struct gn_supervisor *s, struct gn_timer *timer);

/* Start the command line @words with the standard input @input. Its resources count as the program's. @event
 * is the name of the event that the command publishes, or NULL. Return: the PID, or 0 on failure. */
pid_t gn_supervisor_spawn(struct gn_supervisor *s, gn_strv words, int input, const char *event);

/* ---- sampling.c ---- */

void gn_supervisor_start_sampling(struct gn_supervisor *s);
/* Update the counters of the packets and bytes that the node has sent since the start of the run. */
void gn_supervisor_count_packets(struct gn_supervisor *s);

/* ---- progress.c ---- */

/* Show s->progress to the main process, and make that process look at the dependencies again. */
void gn_supervisor_publish(struct gn_supervisor *s);

/* Report the supervisor's first start of the program, and begin to wait until the program is ready. */
void gn_supervisor_report_start(struct gn_supervisor *s);

/* Report an exit with the wait() @status that does not fail the node. */
void gn_supervisor_report_exit(struct gn_supervisor *s, int status, bool restarts);

void gn_supervisor_notify_ready(struct gn_supervisor *s);

void gn_supervisor_reach(struct gn_supervisor *s, enum gn_condition condition);

/* Report why the program does not meet the @conditions, a mask of GN_REACHED() bits. */
void gn_supervisor_miss(struct gn_supervisor *s, unsigned conditions, const char *fmt, ...) GN_PRINTF(3, 4);

/* ---- reader.c ---- */

/* Create the pipes for the program's output, and compile the patterns that detect in that output when the
 * program is ready and when it has received an event. */
int gn_supervisor_open_output(struct gn_supervisor *s, struct gn_err *err);

/* Process all pending output of the program, including an unterminated last line. */
void gn_supervisor_flush_output(struct gn_supervisor *s);

/* ---- informed.c ---- */

int gn_supervisor_open_events(struct gn_supervisor *s, struct gn_err *err);

/* Handle each event that @line names. @has_reports: the program's reports are expected in this stream. */
void gn_supervisor_find_events(struct gn_supervisor *s, const struct gn_buffered_line *line,
			       const struct gn_pattern_subject *subject, bool has_reports);

/* Record that the node's program received event number @event at time @t, after @hop hops (0 at the node
 * that published it). Return: false if the event has not been published or the run is over. */
bool gn_supervisor_record_arrival(struct gn_supervisor *s, uint32_t event, gn_time t, uint32_t hop);

/* Forget which gossip events the node's program has received. Call this when the program restarts. */
void gn_supervisor_reset_arrivals(struct gn_supervisor *s);

/* Handle the exit of the child @pid, with wait() status @status, if the supervisor started that child to
 * publish an event. Return: false if @pid is some other child. */
bool gn_supervisor_publisher_exited(struct gn_supervisor *s, pid_t pid, int status);

/* ---- api.c: the server of the node API, gossipnet-api(7) ---- */

/* Call this inside the node, as the program's user. @on_ready should start the program. It is called as soon
 * as the node's gossip process is listening, or at once if the node has none. */
int gn_program_api_open(struct gn_supervisor *s, void (*on_ready)(struct gn_supervisor *s),
			struct gn_program_api **ret, struct gn_err *err);

/* ---- file_watcher.c; call the first function before entering the node ---- */

void gn_file_watcher_open(const char *node, int inotify);
void gn_file_watcher_start(struct gn_supervisor *s);

/* ---- wipe.c ---- */

/*
 * Delete the contents of the private directories of @node, which are stored below the result directory
 * @result. Call this function before entering the node, so that the working directory and the `writable`
 * paths are not mounted there. Symbolic links are deleted and never followed, even if the node's commands
 * change the tree meanwhile.
 */
int gn_wipe_node(const struct gn_topology *t, uint32_t node, const char *result, struct gn_err *err);

/* ---- hosted_commands.c ---- */

/* Accept the requests of the node's command runner, if the schedule has commands. */
int gn_hosted_commands_open(struct gn_supervisor *s, struct gn_err *err);

/* Return whether the child @pid, which has exited with the wait() @status, was a scheduled command. */
bool gn_hosted_commands_reaped(struct gn_supervisor *s, pid_t pid, int status);

/* Exempt the commands from a pause of the node. */
void gn_hosted_commands_resume(const struct gn_supervisor *s);

/* After the program has ended by itself, wait for the commands, one of which may have stopped it. */
void gn_hosted_commands_finish(struct gn_supervisor *s);

/* ---- signal.c ---- */

/* Return whether the running program is process 1 of a container, and @signal would have no effect on it.
 *
 * The kernel discards the signals for which the init process of a PID namespace is not prepared. The masks
 * are read twice, because the process may enter or leave sigwait() meanwhile. */
bool gn_supervisor_program_ignores(const struct gn_supervisor *s, int signal);

/* Send @signal to the program, rather than to a shell that only waits for the program. */
void gn_supervisor_signal_program(struct gn_supervisor *s, int signal);

/* ---- readiness.c ---- */

int gn_supervisor_open_probe(struct gn_supervisor *s, struct gn_err *err);

/* Describe, in @ret, which probe the program has yet to pass and what it showed. The text may be empty. */
void gn_supervisor_explain_probe(const struct gn_supervisor *s, struct gn_err *ret);

/* Check the port or run the command of the `ready` condition repeatedly, as long as s->probing is set. */
void gn_supervisor_probe(struct gn_supervisor *s);
