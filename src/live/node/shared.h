/* SPDX-License-Identifier: MIT */
/*
 * Shared memory between the main process and the node processes, created before the fork. It consists of a
 * control page, followed by one page-aligned region ("slice") per node process. A node maps only its own
 * slice for writing, and the control page for reading.
 *
 * A slice holds the node's counters, fault injection settings from the main process, and a ring buffer of
 * log records that the node writes and the main process reads. Writing a record costs no system call. If
 * the ring is full, the new record is dropped and counted. The slice outlives the node's process, so its
 * last records can still be read, and a restarted node continues with the same slice.
 */
#pragma once

#include "link/stream_queue.h"
#include "live/node/event_table.h"

/* The column `kind` of the table `crash`. */
enum gn_crash_kind {
	GN_CRASH_AS_EXPECTED,
	GN_CRASH_AS_TOLERATED,
	GN_CRASH_UNEXPECTED,
	GN_CRASH_WHILE_STOPPING,
	GN_CRASH_KINDS
};

enum { GN_LAST_OUTPUT_SIZE = 240 };

enum gn_record_type {
	GN_RECORD_ARRIVAL,    /* an event reached this member */
	GN_RECORD_CALL,	      /* the member chose a peer for an exchange */
	GN_RECORD_BELIEF,     /* the member changed its belief about another member */
	GN_RECORD_OUTPUT,     /* a program wrote a line */
	GN_RECORD_RESTART,    /* a program exited by itself and is restarted */
	GN_RECORD_SAMPLE,     /* a program reported a measurement */
	GN_RECORD_REQUEST,    /* a program reported a request that it made to a service */
	GN_RECORD_NOTICE,     /* a program's supervisor noticed something about an event */
	GN_RECORD_STATE_TEXT, /* a piece of the text of the next GN_RECORD_STATE */
	GN_RECORD_STATE,      /* a state of a program has changed */
	GN_RECORD_CRASH,      /* a program exited abnormally */
	GN_RECORD_CRASH_TEXT, /* part of the last output before the next GN_RECORD_CRASH; see .state_text */
	GN_RECORD_WAIT,	      /* the next GN_RECORD_ARRIVAL spent this long in the queue of a stream */
};

/* How an event reached a member. Over TCP, the delay may include a handshake and retransmissions. */
enum gn_arrival_transport { GN_BY_UDP, GN_BY_TCP, GN_BY_STREAM };

/* The first four values are reasons why naming an event did not inform a node, the most telling first. */
enum gn_notice {
	GN_NOTICE_LATE,		    /* the report came after the end of the run */
	GN_NOTICE_EARLY,	    /* the report came before the publication */
	GN_NOTICE_ELSEWHERE,	    /* the name is in the output, but reports go to a file or the socket */
	GN_NOTICE_UNMATCHED,	    /* the line does not match the pattern */
	GN_NOTICE_FLUSHED,	    /* the report came when the program was stopped at the end of the run */
	GN_NOTICE_PUBLISHER_EXITED, /* the command that publishes the event has exited */
	GN_NOTICE_ORIGIN_REPORTED,  /* the program in the publishing node reported the event */
	GN_N_NOTICES
};

/* The hop count that is logged when a user's program reports that it received an event. In that case,
 * neither the number of hops nor the sender is known. */
#define GN_HOP_UNKNOWN	   UINT32_MAX
#define GN_SAMPLE_NAME_MAX 12

/* One log record in a node's ring buffer. The union is packed so that the whole record, including .type,
 * fits into 32 bytes. */
struct gn_record {
	gn_time t; /* CLOCK_MONOTONIC */
	union __attribute__((packed)) {
		struct __attribute__((packed)) {
			gn_time sent; /* the sender's CLOCK_MONOTONIC; 0 at the origin */
			uint32_t event;
			uint32_t via; /* sending member, or GN_NO_MEMBER */
			uint32_t hop;
			uint8_t first;	   /* 1: the member did not have the event before */
			uint8_t transport; /* enum gn_arrival_transport */
		} arrival;
		gn_dur wait;
		struct {
			uint32_t round, peer;
		} call;
		struct {
			uint32_t event;
			uint32_t what; /* enum gn_notice */
		} notice;
		struct {
			int32_t status;	  /* from wait() */
			uint8_t kind;	  /* enum gn_crash_kind */
			uint8_t restarts; /* 1: the supervisor starts the program again */
		} crash;
		struct gn_belief belief;
		struct __attribute__((packed)) {
			uint64_t offset; /* position of the line in the node's output file */
			uint32_t length; /* bytes */
			uint32_t stream; /* enum gn_stream */
		} output;
		struct __attribute__((packed)) {
			double value;
			char name[GN_SAMPLE_NAME_MAX]; /* NUL-terminated only if shorter than the array */
		} sample;
		struct __attribute__((packed)) {
			gn_dur latency;		 /* ends at .t */
			uint32_t client, target; /* index into the topology's clients; a node or GN_NONE */
			uint8_t outcome;	 /* enum gn_exchange_outcome */
		} request;
		struct {
			uint8_t offset;
			char bytes[22];
		} state_text;
		struct __attribute__((packed)) {
			gn_time earliest;    /* the change happened between this time and .t */
			uint32_t generation; /* as in struct gn_node_job */
			uint8_t index;	     /* position among the program's states */
			uint8_t status;	     /* enum gn_state_status */
			uint8_t length;	     /* bytes of the value, or of the cause of a failed poll */
		} state;
	};
	uint8_t type; /* enum gn_record_type: selects the member of the union */
};

_Static_assert(sizeof(struct gn_record) == 32, "two records fill a cache line");

/* Number of buckets in the histogram of how late timers fire. Bucket 0 counts values below 1 us. From 1 us
 * up, each power of two is divided into 8 buckets, so the error of a quantile is at most 12.5 %. */
#define GN_LATENESS_BUCKETS 200

/* Return the histogram bucket for a timer that fired @lateness ns late. */
unsigned gn_lateness_bucket(gn_dur lateness);

/* Return the exclusive upper bound, in ns, of a bucket of the timer lateness histogram. */
gn_dur gn_lateness_upper(unsigned bucket);

/* Return the upper bound, in ns, of the bucket that contains the percentile @percent (the lower bound for the
 * last bucket, which is unbounded), or -1 if the histogram is empty. */
int64_t gn_lateness_quantile(const uint64_t buckets[GN_LATENESS_BUCKETS], unsigned percent);

/* Statistics of one node. Only the node writes them, except that the parent resets some at a restart, and
 * records a stall that a fault cuts short. They use relaxed atomics, so they can be read at any time. */
struct gn_counters {
	_Atomic uint64_t datagrams_sent, datagrams_received, bytes_sent, bytes_received; /* payload only */
	_Atomic uint64_t tcp_sent, tcp_received; /* those of the datagrams that are messages over TCP */
	/* Stream messages by kind. They are not atomic, and are read only after the process has exited. */
	struct gn_message_counts messages[GN_MESSAGE_KINDS_MAX];
	_Atomic uint64_t malformed;    /* datagrams that were invalid or came from an unknown sender */
	_Atomic uint64_t send_errors;  /* messages that the node could not send */
	_Atomic uint64_t socket_drops; /* receive buffer full (SK_MEMINFO_DROPS) */
	_Atomic uint64_t log_dropped;  /* records lost to a full ring */
	_Atomic uint64_t calls;	       /* exchanges started with a peer */
	_Atomic uint64_t timers;       /* timer expirations passed to the protocol */
	_Atomic uint64_t lateness_max; /* ns */
	_Atomic uint64_t stalled;      /* longest wait of a due timer or a received datagram, ns */
	_Atomic uint64_t due;	       /* when the node's next timer is due, or its current turn began */
	_Atomic uint64_t phase;	       /* time from the start to the first timer, ns */
	_Atomic uint64_t informed;     /* events known since the last restart */
	_Atomic uint64_t ignored;      /* datagrams dropped by the `drop_next` fault */
	_Atomic uint64_t packets_sent, packet_bytes_sent; /* whole frames sent by a node with a program */
	/* Maelstrom messages between nodes. A message is lost if it is too long or the program does not
	 * read it. */
	_Atomic uint64_t messages_sent, messages_received, messages_lost;
	_Atomic uint64_t messages_misaddressed; /* Maelstrom messages to a node that does not exist */
	_Atomic uint64_t messages_invalid;	/* lines of a Maelstrom program that are not messages */
	char unknown_destination[48];		/* of the first misaddressed message, as JSON */
	_Atomic uint64_t lines_left_out; /* program output lines omitted from run.db, or also from the file */
	/* Nonzero once a gossip process has woken up for the start of the run, or while a program is not
	 * paused. */
	_Atomic uint32_t awake;
	_Atomic uint32_t lateness[GN_LATENESS_BUCKETS];
	_Atomic uint32_t done; /* 1 if the program has exited as expected */
	/* The supervisor's generation in the upper half, and bits of program/process.h in the lower. */
	_Atomic uint64_t progress;
	_Atomic uint64_t started_at, ready_at; /* when the program first did so, CLOCK_MONOTONIC; or 0 */
	_Atomic uint64_t reaped_cpu;	       /* see gn_reap_and_account() */
	_Atomic uint64_t confirmed_at[2];      /* see gn_state_watchers_confirm() */
	char setback[456];		       /* why the program has missed a condition */
	char failure[512];		       /* the node's error message, or "" */
};

/* Increase a counter. No atomic read-modify-write is needed, because the node is the only writer. */
static inline void gn_counter_add(_Atomic uint64_t *counter, uint64_t n)
{
	atomic_store_explicit(counter, atomic_load_explicit(counter, memory_order_relaxed) + n,
			      memory_order_relaxed);
}

/* Fault injection settings that the main process passes to one node through shared memory. The node only
 * reads them, except that it decrements .drop_next and clears .wipe and .expect_crash. */
struct gn_orders {
	/* End of the node's last pause (CLOCK_MONOTONIC). A timer that expired during the pause counts as
	 * late only from this time. */
	_Atomic uint64_t resumed;
	_Atomic uint64_t restarted_at; /* time of the last restart, CLOCK_MONOTONIC; 0 if there was none */
	_Atomic uint32_t drop_next;    /* number of received datagrams still to drop */
	_Atomic uint32_t leave;	       /* 1 if SIGTERM means a graceful leave from the cluster */
	_Atomic uint32_t wipe;	       /* 1 until a supervisor has emptied the private directories */
	_Atomic uint32_t expect_crash; /* 1 until the program has exited abnormally */
	_Atomic uint32_t released;     /* 1 once the program's dependencies are met */
	/* Number of restarts so far, and a futex: a process forked in advance for a restart waits until
	 * this reaches its own number. */
	_Atomic uint32_t generation;
	bool is_interrupted; /* a fault has paused or stopped the node */
};

struct gn_slice {
	struct gn_counters counters;
	_Alignas(64) struct gn_orders orders;
	_Alignas(64) _Atomic uint64_t head; /* total records written */
	_Alignas(64) _Atomic uint64_t tail; /* total records read */
	/* Size of the ring in records, a power of two. The parent sets it, and the node keeps its own
	 * copy. */
	_Alignas(64) uint64_t capacity;
	struct gn_record records[];
};

/*
 * The start signal for the node processes. They sleep (GN_WAIT) until all are ready. The parent wakes them
 * once (GN_WAKE) to measure how long waking them all takes. It then wakes them again (GN_GO) with a start
 * time far enough ahead for all to be awake by then.
 */
enum gn_go { GN_WAIT, GN_WAKE, GN_GO };

/* The page of shared memory through which the main process starts and stops all nodes. Nodes only read it. */
struct gn_control {
	_Atomic uint32_t go;	/* futex: enum gn_go */
	_Atomic uint32_t quiet; /* 1 after the run: stop sending, only count received datagrams */
	_Atomic uint64_t start; /* start of the run, CLOCK_MONOTONIC; valid with GN_GO */
	/* Offset of CLOCK_REALTIME from CLOCK_MONOTONIC; valid once .go is GN_GO. */
	_Atomic uint64_t realtime_ahead;
	_Atomic uint64_t ended; /* end of the run, CLOCK_MONOTONIC; 0 until then */
};

struct gn_shared {
	int fd; /* memfd: the control page, then the slices */
	uint32_t n;
	size_t page_size;
	size_t slice_size; /* bytes, a multiple of the page size */
	uint64_t capacity;
	uint8_t *base; /* the parent's mapping of everything */
	struct gn_event_table
		*event_table; /* NULL if no events can be added during the run; gn_shared_done() frees it */
};

/* Create the shared memory for @n node processes, each with a ring buffer of @capacity log records (a
 * power of two). */
int gn_shared_init(struct gn_shared *s, uint32_t n, uint64_t capacity, struct gn_err *err);
void gn_shared_done(struct gn_shared *s);

static inline struct gn_control *gn_shared_control(const struct gn_shared *s)
{
	return (struct gn_control *)(void *)s->base;
}
/* Return the shared memory region (counters and ring buffer) of @member, as mapped in the main process. */
struct gn_slice *gn_shared_slice(const struct gn_shared *s, uint32_t member);

/* Return the index of the shared memory region (struct gn_slice) that holds the counters and log records
 * of the program in @node. */
uint32_t gn_runner_of(const struct gn_topology *t, uint32_t node);

/* A node process's view of the memory that it shares with the main process: the read-only control page,
 * and the node's own writable region with its counters and ring buffer. */
struct gn_node_mapping {
	const struct gn_control *control;
	struct gn_slice *slice;
	uint64_t capacity;
	size_t page_size;
};

/* In a node process, map the control page and the slice of @member. Then call gn_shared_done() on @s to unmap
 * the inherited slices of other nodes. The mappings last until the process exits. */
int gn_node_mapping_init(struct gn_node_mapping *own, const struct gn_shared *s, uint32_t member,
			 struct gn_err *err);

/* Append the log record @r to the ring buffer in @s, which holds @capacity records. Return: false if the
 * ring is full; the record is then dropped and counted. */
bool gn_ring_write(struct gn_slice *s, uint64_t capacity, const struct gn_record *r);

/* Return the number of unread records in the ring buffer in @s. Only the ring's writer may call this. */
uint64_t gn_ring_unread(const struct gn_slice *s);

/* Append the low-priority log record @r to the ring buffer in @s, unless that would use the last quarter
 * of the ring, which is reserved for other records. Return: whether the record was written. */
bool gn_ring_write_spare(struct gn_slice *s, uint64_t capacity, const struct gn_record *r);

/*
 * Get the unread log records of the ring buffer in @s as at most two contiguous ranges (@run, @len), and
 * return their total number. The caller copies what it needs, then calls gn_ring_release(). The node that
 * writes the ring is untrusted, so at most @capacity records are returned even if the write index is
 * corrupt.
 */
size_t gn_ring_peek(struct gn_slice *s, uint64_t capacity, const struct gn_record *run[2], size_t len[2]);
void gn_ring_release(struct gn_slice *s, size_t n);
