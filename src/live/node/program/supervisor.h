/* SPDX-License-Identifier: MIT */
/*
 * Internal state of the program supervisor, the init process of a node that runs a user's program. The
 * supervisor starts and stops the program (process.c), reports its progress (progress.c), and searches its
 * output for the events that it has received (informed.c).
 */
#ifndef GN_LIVE_NODE_PROGRAM_SUPERVISOR_H
#define GN_LIVE_NODE_PROGRAM_SUPERVISOR_H

#include <sys/stat.h>

#include "live/node/program/output.h"
#include "live/node/program/process.h"
#include "util/loop.h"
#include "util/pattern.h"
#include "util/reaper.h"

/* Splits the contents of a pipe or a file into lines. */

enum { GN_LINE_MAX = 1 << 20 }; /* bytes; a longer line is split into pieces */

enum gn_line_state {
	GN_LINE_COMPLETE,   /* a newline or the end of the stream follows */
	GN_LINE_UNFINISHED, /* a preview: the text will be passed again, possibly extended */
	GN_LINE_PIECE,	    /* a piece of an overlong line, which has already been previewed */
};

struct gn_buffered_line {
	const char *text; /* without the newline; may contain NUL bytes */
	size_t n;
	size_t previewed; /* bytes at the start that an earlier preview contained */
	gn_time t;	  /* when the last byte was read */
	enum gn_line_state state;
	bool continued; /* the text follows a piece, so it is not the start of a line */
};

/* The owner sets the first two fields and zeroes the others. */
struct gn_line_buffer {
	void (*take)(const struct gn_line_buffer *l, const struct gn_buffered_line *line);
	void *context;
	size_t n, previewed;
	gn_time t;
	bool continued;
	char text[GN_LINE_MAX];
};

/* Follows a file by its name, like `tail -F`, but also notices when the file is overwritten in place. */

struct gn_follower {
	const char *path;
	struct gn_event_loop *loop;
	struct gn_line_buffer *lines;
	struct gn_descriptor inotify;
	struct gn_timer poll;
	gn_dur poll_interval;
	int fd;			     /* -1 while the file does not exist */
	struct stat seen;	     /* the file's status at the last check */
	gn_time changed_at, read_at; /* when that status was first seen; when the file was last read */
	off_t offset;		     /* bytes read so far */
	uint64_t hash;		     /* of all those bytes */
	off_t recent;		     /* the offset at which the most recent read began */
	uint64_t hash_before_recent;
};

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

/* ---- process.c: starting processes and probing for readiness ---- */

/*
 * Start the command line @words in the node, with the node's environment variables. If the command's
 * purpose is to publish an event, @event is the event's name; otherwise it is NULL. Return: the PID, or 0
 * on failure.
 */
pid_t gn_supervisor_spawn(struct gn_supervisor *k, gn_strv words, const char *event);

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

/* ---- api.c: the server of the node API, gossipnet-api(7) ---- */

/*
 * Start the server of the node API, the Unix socket through which a user's program talks to its node. Call
 * this function inside the node, as the program's user. The callback @on_ready should start the program.
 * It is called as soon as the node's gossip process is listening, or at once if the node has none.
 */
int gn_program_api_open(struct gn_supervisor *k, void (*on_ready)(struct gn_supervisor *k),
			struct gn_program_api **ret, struct gn_err *err);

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
int gn_hosted_commands_open(struct gn_supervisor *k, struct gn_err *err);

/* Return whether the child @pid, which has exited with the wait() @status, was a scheduled command. */
bool gn_hosted_commands_reaped(struct gn_supervisor *k, pid_t pid, int status);

/* Exempt the commands from a pause of the node. */
void gn_hosted_commands_resume(const struct gn_supervisor *k);

/* After the program has ended by itself, wait for the commands, one of which may have stopped it. */
void gn_hosted_commands_finish(struct gn_supervisor *k);

#endif
