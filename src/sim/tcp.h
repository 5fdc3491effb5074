/* SPDX-License-Identifier: MIT */
/*
 * A simulated TCP connection, which carries the messages of one stream. Internal to src/sim.
 *
 * Sequence numbers count segments. Each message begins a new segment, and only its last segment may be
 * shorter than the MSS. The two ends share one structure, but learn about each other only from packets.
 *
 * If the two streams between two members share a connection (topo/dialing.h), each direction is a struct
 * gn_connection. The return stream has no handshake, and a failure of one direction closes the other.
 *
 * - streams.c connects the protocol and the faults to the connections.
 * - tcp_sender.c and tcp_receiver.c are the two ends.
 * - tcp_wire.c moves their packets through the network.
 */
#pragma once

#include <sys/queue.h>

#include "sim/faults.h"
#include "sim/pool.h"
#include "sim/streams.h"

enum {
	GN_TCP_HEADER_BYTES = 32, /* with the timestamp option */
	GN_TCP_FRAME_BYTES = GN_SIM_ETHERNET_BYTES + GN_SIM_IP_BYTES + GN_TCP_HEADER_BYTES,
	GN_TCP_SYN_BYTES = GN_TCP_FRAME_BYTES + 8,
	GN_TCP_SACK_BLOCKS = 3,
};

#define GN_TCP_INITIAL_WINDOW 10 /* RFC 6928 */

/*
 * The congestion window of a simulated TCP connection: Reno (RFC 5681), or CUBIC (RFC 9438) with HyStart (Ha
 * and Rhee, Computer Networks 55(9), 2011), with the constants of Linux. Windows count segments. The
 * arithmetic is in integers, so that results do not depend on the machine.
 */
struct gn_congestion {
	uint32_t window, threshold;
	uint32_t credit; /* acknowledged segments that have not yet increased the window */
	bool is_cubic;
	/* CUBIC's own minimum of the round-trip time, or 0. As in Linux, it excludes the handshake, so a
	 * queue that already delays the first segments does not end slow start. */
	gn_dur min_rtt;
	struct gn_cubic {
		gn_time epoch;			   /* start of the current curve; 0 if there is none */
		uint32_t last_max, origin;	   /* W_max, and the plateau of the current curve */
		uint32_t plateau_ms;		   /* K */
		uint32_t reno_window, reno_credit; /* W_est */
	} cubic;
	struct gn_hystart {
		gn_time round_began, last_ack;
		gn_dur round_rtt;   /* the smallest sample of this round */
		uint32_t round_end; /* the segment whose acknowledgment begins the next round */
		uint32_t samples;
		bool has_ended;
	} hystart;
};

/* The segments from @first to @end - 1. */
struct gn_segment_range {
	uint32_t first, end;
};

/* Consecutive segments of one message that were last sent together. */
struct gn_span {
	struct gn_span *next;
	gn_time sent;
	uint32_t first, end;
	uint32_t missing; /* bytes by which the last segment is shorter than the MSS */
	bool is_lost, is_repeated;
};

/* The unacknowledged segments, and their loss detection by RACK (RFC 8985). A zeroed struct is empty. */
struct gn_scoreboard {
	struct gn_span *first, *last; /* ascending */
	uint32_t in_flight, lost;     /* segments in the spans, without and with @is_lost */
	gn_time newest_sent;	      /* RACK.xmit_ts */
	gn_dur newest_rtt;	      /* RACK.rtt */
	uint32_t newest_end;	      /* RACK.end_seq */
	uint32_t highest;	      /* RACK.fack */
	uint32_t extra_windows;	      /* RACK.reo_wnd_mult - 1 */
	bool has_seen_reordering;
};

void gn_spans_free(struct gn_span **list, struct gn_pool *pool);

#define GN_TCP_FIRST_WINDOW 65160 /* bytes that the SYN-ACK announces */

/*
 * The window that the receiver announces. As in Linux, the receive buffer grows with the amount that the
 * process reads per round trip (dynamic right-sizing; Fisk and Feng, LACSI 2001). That lags behind slow
 * start, so the window limits a new connection for one or two round trips. Offsets and sizes are in bytes.
 */
struct gn_receive_window {
	uint64_t end;		 /* the announced offset, which never decreases */
	uint64_t received, read; /* offsets up to which the stream has arrived, and has been read */
	uint64_t measured;	 /* @read at the time @measured_at */
	gn_time measured_at;
	uint32_t buffer;    /* what the receive buffer can hold */
	uint32_t threshold; /* the part of it that may be announced; rcv_ssthresh */
	uint32_t per_rtt;   /* the most that was read in a round trip */
};

/* The contents of an acknowledgment. */
struct gn_tcp_ack {
	uint64_t window_end; /* the receiver accepts the bytes of the stream below this offset */
	gn_dur spread;	     /* of the train that is acknowledged */
	uint32_t number;     /* identifies the copies of this acknowledgment */
	uint32_t next;	     /* RCV.NXT */
	uint32_t duplicates; /* segments of the train that had arrived before (D-SACK, RFC 2883) */
	struct gn_segment_range blocks[GN_TCP_SACK_BLOCKS];
};

/* A packet, or a train of them. The first three types travel to the receiver, and the last three to the
 * sender. GN_TCP_ACK_TIMER is the receiver's timer, and never enters the network. */
struct gn_tcp_packet {
	struct gn_connection *connection;
	enum {
		GN_TCP_SYN,
		GN_TCP_DATA,
		GN_TCP_WINDOW_PROBE,
		GN_TCP_ACK_TIMER,
		GN_TCP_SYN_ACK,
		GN_TCP_ACK,
		GN_TCP_RESET
	} type;
	uint32_t rtt_us; /* DATA: the round-trip time, which a real receiver derives from timestamps */
	gn_time stamp;	 /* when the sender sent this packet, or the one that it answers; or GN_NEVER */
	struct gn_sim_flight flight;
	struct gn_sim_train train;
	struct gn_tcp_ack ack; /* allocated only for the type GN_TCP_ACK */
};

struct gn_tcp_sender {
	enum { GN_TCP_CONNECTING, GN_TCP_OPEN, GN_TCP_RECOVERY, GN_TCP_LOSS, GN_TCP_FAILED } state;
	uint32_t unacked, next; /* SND.UNA and SND.NXT */
	uint32_t unsent;	/* bytes of the current message */
	uint64_t sent_bytes, window_end;
	uint32_t last_ack; /* gn_tcp_ack.number */
	gn_time last_sent;
	gn_dur srtt, rtt_deviation, min_rtt;
	struct gn_scoreboard scoreboard;
	struct gn_congestion congestion;
	/* The timer. The event queue has an entry for the time @wakes, which is not after @deadline. */
	enum gn_tcp_timer { GN_TCP_RETRANSMIT, GN_TCP_TAIL_PROBE, GN_TCP_REORDERING, GN_TCP_PERSIST } timer;
	uint32_t backoff; /* timeouts without progress */
	gn_time deadline, wakes;
	gn_time stalled; /* when the first of those timeouts occurred */
	struct gn_window_use {
		bool is_limited;      /* the sender has filled the congestion window in this round trip */
		uint32_t most, until; /* most outstanding segments in the round trip; its last segment */
		uint32_t used;	      /* most outstanding segments after the time @since */
		gn_time since;	      /* when the window was last filled or changed */
	} use;
	uint32_t buffer;    /* the limit for unacknowledged bytes */
	bool keeps_window;  /* an unused window does not decay */
	uint32_t probe_end; /* SND.NXT after a tail loss probe that is still unanswered, or 0 */
	bool probe_repeats; /* that probe is a retransmission */
	struct gn_recovery {
		gn_time began;
		uint32_t end;		    /* RecoveryPoint */
		uint32_t window, threshold; /* before the reduction; @window is 0 once it is undone */
		uint32_t delivered, sent;   /* RFC 6937 */
		uint32_t repeated;	    /* retransmitted segments that no D-SACK has reported */
	} recovery;
};

struct gn_tcp_receiver {
	enum { GN_TCP_LISTENING, GN_TCP_ACCEPTED, GN_TCP_CLOSED } state;
	uint32_t next;	     /* RCV.NXT */
	uint32_t read;	     /* the first segment of the oldest message that has not been delivered */
	uint32_t acks;	     /* gn_tcp_ack.number */
	bool holds_unread;   /* the connection has a reference until the paused member reads */
	uint64_t read_bytes; /* of the delivered messages */
	struct gn_receive_window window;
	struct gn_delayed_ack {
		gn_time stamp;	      /* of the segment whose acknowledgment is delayed */
		gn_time last_data;    /* when the latest segment arrived */
		uint8_t quick;	      /* segments that will be acknowledged without delay */
		bool is_owed, is_set; /* such a segment exists; the timer is in the event queue */
	} delayed;
	struct gn_span *early; /* what has arrived out of order, ascending */
	struct gn_segment_range blocks[GN_TCP_SACK_BLOCKS];
};

struct gn_connection {
	uint32_t from, to; /* members */
	uint32_t mss;
	/* Held by the sender's table of streams, packets, entries of the event queue, and unread messages. */
	uint32_t references;
	/* The messages that have left @queue and have not been delivered, oldest first. */
	struct gn_queued_message *first, *last;
	struct gn_stream_queue queue;
	gn_time last_arrival; /* of the latest train of data that is on its last link */
	struct gn_tcp_receiver receiver;
	struct gn_tcp_sender sender;
	bool is_orphan;			 /* no process has the sender's end any more */
	bool is_touched;		 /* the current step has queued a message */
	struct gn_connection *touched;	 /* the next connection with @is_touched */
	gn_time opened;			 /* when the first SYN was sent */
	LIST_ENTRY(gn_connection) peers; /* the connections to the same member */
	bool is_return;			/* see gn_is_return_stream(); it is CONNECTING until the peer dials */
	bool offers_return;		/* the receiver will send over this connection once it accepts it */
	struct gn_connection *opposite; /* the other direction of a shared connection, or NULL */
};

struct gn_sim_streams {
	struct gn_simulation *s;
	struct gn_sim_network *network; /* NULL for an ideal network */
	struct gn_pool pool;
	struct gn_stream_member *members;
	struct gn_message_counts *counts; /* [member * n_kinds + kind] */
	uint32_t n_kinds;
	struct gn_connection *touched, **touched_end; /* a list in the order of the protocol's calls */
	gn_time instant;			      /* when the latest message was delivered */
	uint64_t at_instant;			      /* messages delivered at that time */
};

/* ---- streams.c ---- */

void gn_connection_release(struct gn_sim_streams *all, struct gn_connection *c);
/* Let the receiver's process accept @c, which has @offers_return, and open its return stream. */
void gn_connection_accept(struct gn_sim_streams *all, struct gn_connection *c);
/* Begin to transmit the next queued message, if there is one. Return: its bytes, or 0. */
uint32_t gn_connection_take(struct gn_sim_streams *all, struct gn_connection *c);
/* Pass the message @m, which has arrived completely, to the receiver's protocol. */
void gn_connection_deliver(struct gn_sim_streams *all, const struct gn_connection *c,
			   const struct gn_queued_message *m);
/* Tell the sender's protocol that the connection has failed, unless that member is paused. */
void gn_connection_report_failure(struct gn_sim_streams *all, struct gn_connection *c);

static inline bool gn_streams_runs(const struct gn_sim_streams *all, uint32_t member)
{
	return !all->s->faults || gn_sim_faults_runs(all->s, member);
}

/* ---- tcp_sender.c ---- */

void gn_tcp_connect(struct gn_sim_streams *all, struct gn_connection *c);
/* End the handshake, which has measured the round-trip time @rtt, and begin to send. */
void gn_tcp_establish(struct gn_sim_streams *all, struct gn_connection *c, gn_dur rtt);
/* Send what the windows allow. */
void gn_tcp_transmit(struct gn_sim_streams *all, struct gn_connection *c);
void gn_tcp_sender_input(struct gn_sim_streams *all, const struct gn_tcp_packet *p);
/* Handle an entry of the event queue for the connection's timer. */
void gn_tcp_wake(struct gn_sim_streams *all, struct gn_connection *c);
/* End the sender's side. The protocol hears of it from the timer, and so never within another step. */
void gn_tcp_fail(struct gn_sim_streams *all, struct gn_connection *c);

/* ---- tcp_receiver.c ---- */

void gn_tcp_open_receiver(const struct gn_sim_streams *all, struct gn_connection *c);
void gn_tcp_receiver_input(struct gn_sim_streams *all, const struct gn_tcp_packet *p);
/* Deliver what has arrived while the receiver was paused, and open the window. */
void gn_tcp_resume_reading(struct gn_sim_streams *all, struct gn_connection *c);
/* Close the receiver's end if it is open, and tell the sender. */
void gn_tcp_close_receiver(struct gn_sim_streams *all, struct gn_connection *c);

/* ---- tcp_wire.c ---- */

/* Send a copy of @p, whose flight need not be set. */
void gn_tcp_emit(struct gn_sim_streams *all, const struct gn_tcp_packet *p);

/* Pass a packet of the type GN_TCP_ACK_TIMER to the receiver at the time @t. */
void gn_tcp_set_ack_timer(struct gn_sim_streams *all, struct gn_connection *c, gn_time t);

/* Return a single packet without data. */
static inline struct gn_tcp_packet gn_tcp_control(struct gn_connection *c, int type, gn_time stamp)
{
	const uint16_t size =
		type == GN_TCP_SYN || type == GN_TCP_SYN_ACK ? GN_TCP_SYN_BYTES : GN_TCP_FRAME_BYTES;

	return (struct gn_tcp_packet){ .connection = c,
				       .type = type,
				       .stamp = stamp,
				       .train = { .count = 1, .size = size, .last_size = size } };
}
