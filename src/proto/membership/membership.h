/* SPDX-License-Identifier: MIT */
/*
 * Failure detection and membership, shared by SWIM (Das, Gupta, Motivala, DSN 2002), Lifeguard (Dadgar,
 * Phillips, Currey, DSN 2018) and hashicorp/memberlist; struct gn_swim_config holds their differences.
 *
 * members.c has the member table and its update rules, the suspicion timeouts, and the piggybacked updates
 * and their encoding. probe.c has the pings, and sync.c the anti-entropy sync and joining.
 */
#pragma once

#include "proto/membership/broadcast_queue.h"
#include "proto/membership/transport.h"

/* Maximum cluster size with failure detection. Each member keeps a table of all others, so memory grows
 * quadratically. */
#define GN_MEMBERSHIP_MAX 20000

/* A suspected member is declared dead sooner when other members confirm the suspicion. This is the maximum
 * number of confirmations that have that effect. */
#define GN_CONFIRMATIONS_MAX 4
/* Maximum number of pending nacks per member. A member that pings a target on behalf of another member
 * sends that member a nack if the target does not answer in time. */
#define GN_PENDING_NACKS_MAX 16
#define GN_HEALTH_MAX	     8
#define GN_INCARNATION_MAX   (UINT32_C(1) << 30)

/* The failure detector's configuration, stored in the cluster's shared memory. */
struct gn_swim_config {
	/* a copy of the cluster configuration, with the period set to the probe interval */
	struct gn_cluster clock;
	uint64_t timeout; /* time before an unanswered ping is retried through other members, ns */
	uint32_t indirect_checks;
	/* The time until a suspected member is declared dead, as a multiple of log10(members) probe
	 * intervals. 0: declare the member dead at once. */
	uint32_t suspicion_mult;
	/* multiplier for the suspicion timeout while no other member has confirmed the suspicion */
	uint32_t suspicion_max_mult;
	/* number of confirmations by other members that reduce the suspicion timeout to its minimum */
	uint32_t confirmations;
	uint32_t limit;	    /* number of times that each membership update is transmitted */
	uint64_t dead_time; /* time for which dead members still receive gossip, ns */
	/* enable the Lifeguard extensions: local health score, nacks, and notifying a suspected member */
	bool lifeguard;
	/*
	 * Behave like hashicorp/memberlist: a poor local health score (Lifeguard) lengthens the wait for a
	 * probe's answer but not the probe interval, a TCP ping accompanies the indirect pings, and
	 * anti-entropy syncs use only living members.
	 */
	bool memberlist;
	enum gn_tcp_mode tcp_mode;
};

/* One member's record of the state (alive, suspected, dead or left) of another member, @subject. The
 * member table is sparse: the entry is created only when the record first differs from the initial state. */
struct gn_member_entry {
	uint64_t changed; /* time of the last change of the state or incarnation */
	uint32_t subject, incarnation;
	/* links in the list of updates waiting to be sent: member number + 1, or 0 for none */
	uint32_t next, previous;
	uint32_t suspicion; /* index in the suspicion heap + 1, or 0 */
	uint16_t transmits;
	uint8_t state; /* enum gn_state + 1; 0: the initial state */
	bool queued : 1;
	bool lingers : 1; /* counted in gn_membership.lingering */
};

struct gn_suspicion {
	uint64_t expires, since, min_timeout;
	uint32_t subject;
	uint32_t expected; /* confirmations by other members that reduce the timeout to min_timeout */
	uint32_t n_accusers, accusers[GN_CONFIRMATIONS_MAX + 1];
};

struct gn_member_probe {
	enum { GN_PING_NONE, GN_PING_DIRECT, GN_PING_INDIRECT } phase;
	/* the probed member, and its incarnation number at the time of the ping */
	uint32_t target, incarnation;
	uint32_t number;
	uint32_t expected, nacks;
	uint64_t due, end; /* times at which indirect pings start, and at which the probe fails */
	enum { GN_STREAM_NONE, GN_STREAM_OPENING, GN_STREAM_OPEN, GN_STREAM_ANSWERED } stream;
	uint64_t stream_since, stream_wait;
	uint64_t stream_due; /* time of the next retransmission of the TCP ping, or GN_NO_DEADLINE */
};

/*
 * Number of member table entries, and of suspicions, that are stored inline in struct gn_membership. A
 * member usually has no more than this. Further ones go to overflow arrays, where each access may touch a
 * new page of memory.
 */
#define GN_INLINE_ENTRIES 8

/* The fixed-size part of one member's failure detector state. */
struct gn_membership {
	uint64_t hash; /* hash of the member table; equal tables have equal hashes */
	/* A Bloom-style filter for the member table: bit (m % 512) is set if the table may have an entry
	 * for member m. A clear bit ends most lookups without a search. */
	uint64_t touched[8];
	/* number of entries in the member table, which are stored in order of creation */
	uint32_t n_entries;
	uint64_t tick; /* time of the next probe */
	/* keys of the random permutations that order the ping targets (@pass) and the sync peers (@walk) */
	uint64_t pass, walk;
	uint32_t pass_index, walk_index;
	uint32_t living, dead; /* members believed alive or suspected (including itself), and believed dead */
	/* members that are dead or have left, but that memberlist still counts in the cluster size */
	uint32_t lingering;
	uint32_t n_suspicions, n_updates;
	uint32_t round;
	uint8_t health;
	uint8_t joining; /* anti-entropy syncs that remain to be made to join the cluster, one per period */
	bool leaving;
	struct gn_member_probe ping;
	struct gn_member_entry entries[GN_INLINE_ENTRIES];
	struct gn_suspicion suspicions[GN_INLINE_ENTRIES]; /* min-heap ordered by expiry time */
	uint32_t n_pending_nacks;
	struct gn_pending_nack {
		uint32_t to, number;
		uint64_t due;
	} pending_nacks[GN_PENDING_NACKS_MAX];
};

/* The context of one step of a membership protocol: the member's state, its input and its output. */
struct gn_member {
	const struct gn_cluster *cluster;
	const struct gn_swim_config *config;
	struct gn_membership *own;
	/* Heads of the lists of membership updates waiting to be sent, indexed by how often the updates
	 * were transmitted. Each holds the member number of the newest update + 1, or 0 for an empty list. */
	uint32_t *updates;
	/* Overflow array for the member table entries beyond the first GN_INLINE_ENTRIES. */
	struct gn_member_entry *entries;
	/* For each member whose table entry is in the overflow array, the entry index + 1; otherwise 0. */
	uint16_t *indices;
	/* Overflow array for the suspicions beyond the first GN_INLINE_ENTRIES. */
	struct gn_suspicion *suspicions;
	struct gn_broadcast broadcast;
	const struct gn_input *in;
	const struct gn_output *out;
};

/* Return the number of bytes, a multiple of 8, that the failure detector needs in each member's `head`
 * state block in addition to struct gn_membership. */
size_t gn_membership_head(const struct gn_swim_config *w);
/* Return the bytes, a multiple of 8, that the failure detector needs in each member's body. */
size_t gn_membership_body(const struct gn_cluster *c);
/*
 * Check that failure detection supports the configuration: at most GN_MEMBERSHIP_MAX members, no overlay,
 * no avoid_last, and a probe timeout shorter than the probe interval. Return: NULL, or a constant error
 * message.
 */
const char *gn_membership_check(const struct gn_cluster *c, const struct gn_swim_config *w);
void gn_member_lay_out(struct gn_member *m, void *head, void *body);

/* ---- inputs ---- */

void gn_member_start(struct gn_member *m);
void gn_member_act(struct gn_member *m);
void gn_member_leave(struct gn_member *m);
/* Handle the received datagram in @m->in, which carries either broadcast events or a failure detector
 * message. Return: 0, or -1 if the datagram is malformed. */
int gn_member_receive(struct gn_member *m);
/* Return the earliest of the failure detector's timeouts and @other, the next deadline of the calling
 * protocol. @before is the deadline that was set before this step. */
uint64_t gn_member_deadline(const struct gn_member *m, uint64_t other, uint64_t before);

/* ---- members.c ---- */

struct gn_member_update {
	uint32_t subject, incarnation;
	uint32_t from; /* the member that reported the suspicion */
	enum gn_state state;
};

static inline struct gn_member_entry *gn_entry_at(const struct gn_member *m, uint32_t place)
{
	return place < GN_INLINE_ENTRIES ? &m->own->entries[place] : &m->entries[place - GN_INLINE_ENTRIES];
}

/* Return the member table's entry for @subject, or NULL if there is none. */
struct gn_member_entry *gn_find_entry(const struct gn_member *m, uint32_t subject);
static inline struct gn_member_entry *gn_entry_of(const struct gn_member *m, uint32_t subject)
{
	return m->own->touched[subject / 64 % 8] >> subject % 64 & 1 ? gn_find_entry(m, subject) : NULL;
}

/* Return the state (enum gn_state) that the member @m believes @subject to be in, or -1 if it has not
 * heard of @subject. */
static inline int gn_state_of(const struct gn_member *m, uint32_t subject)
{
	const struct gn_member_entry *e = gn_entry_of(m, subject);

	return e && e->state ? e->state - 1 : m->cluster->n_seeds ? -1 : GN_ALIVE;
}
uint32_t gn_incarnation_of(const struct gn_member *m, uint32_t subject);
void gn_apply_update(struct gn_member *m, const struct gn_member_update *u, enum gn_reason why);
void gn_change_health(struct gn_member *m, int by);
/* Stop counting the members that have been dead or gone for longer than gn_swim_config.dead_time. */
void gn_reap_members(struct gn_member *m);

/* Bit masks that select, by believed state, which members the random iterator gn_draw_next() returns. */
enum {
	GN_WANT_ALIVE = 1 << GN_ALIVE,
	GN_WANT_SUSPECTED = 1 << GN_SUSPECTED,
	GN_WANT_DEAD = 1 << GN_DEAD,
	GN_WANT_DYING = 1 << 8, /* members that were declared dead at most gn_swim_config.dead_time ago */
};
struct gn_member_iterator {
	struct gn_permutation order;
	uint32_t place;
};
struct gn_member_iterator gn_draw_members(const struct gn_member *m);
uint32_t gn_draw_next(const struct gn_member *m, struct gn_member_iterator *d, unsigned wanted);

/* ---- members.c: messages and piggybacked updates ---- */

enum gn_member_kind {
	GN_MEMBER_PING = GN_BROADCAST_KINDS,
	GN_MEMBER_ACK,
	GN_MEMBER_PING_REQ, /* indirect ping request; argument: the target */
	GN_MEMBER_NACK,
	GN_MEMBER_CONNECT, /* models opening a TCP connection */
	GN_MEMBER_CONNECTED,
	GN_MEMBER_COMPARE, /* argument: the hash of the sender's member table */
	GN_MEMBER_SAME,
	/* a chunk of the sender's member table; note = 1 marks the last chunk and requests the receiver's
	 * table */
	GN_MEMBER_TABLE,
	GN_MEMBER_KINDS,
};

/* The note of a ping or ack that travels over TCP, except in the mode GN_TCP_AS_UDP. */
#define GN_NOTE_TCP 1

struct gn_swim_msg {
	uint32_t to;
	uint8_t kind, note;
	uint32_t number;
	uint64_t argument;
	uint32_t about; /* a member whose state is always piggybacked on this message, or GN_NO_MEMBER */
};
/* Send the SWIM message @l. Unless it travels over TCP (see enum gn_tcp_mode), piggyback as many
 * queued membership updates and events as fit. A pure gossip message is not sent if nothing is queued.
 * Return: true if the message was sent. */
bool gn_swim_send(struct gn_member *m, const struct gn_swim_msg *l);
bool gn_send_gossip(struct gn_member *m, uint32_t to);
/* Send the member table to the member @to, omitting the members that are still in their initial state.
 * @note goes into the header of the last datagram; 1 asks the receiver to send its own table back. */
void gn_send_table(struct gn_member *m, uint32_t to, uint8_t note);

/* Size in bytes of one encoded membership update: subject (4 bytes), incarnation (4), accusing member (4)
 * and state (1). In a datagram, the updates follow the event records and an 8-byte message argument. */
#define GN_UPDATE_SIZE 13
struct gn_member_update gn_read_update(const uint8_t *at);

/* ---- probe.c ---- */

void gn_ping_act(struct gn_member *m);
/* Handle a ping, ack, indirect ping request, nack or emulated TCP handshake. @argument is that of the
 * message, such as the target of an indirect ping. */
void gn_ping_receive(struct gn_member *m, const struct gn_wire_datagram *d, uint64_t argument);

/* ---- sync.c ---- */

/* Start an anti-entropy sync of the member table with the member @to. Every sync of memberlist also
 * exchanges the events. */
void gn_sync_start(struct gn_member *m, uint32_t to);
/* Return the peer for the next anti-entropy sync, or GN_NO_MEMBER. */
uint32_t gn_sync_next_peer(struct gn_member *m);
/* Join the cluster: sync the member table with a living member, or with the seeds if none is known. */
void gn_join(struct gn_member *m);
/* Return how many anti-entropy syncs a member performs after it starts, in order to join the cluster. */
uint8_t gn_join_sync_count(const struct gn_member *m);
void gn_sync_receive(struct gn_member *m, const struct gn_wire_datagram *d, uint64_t argument);

/* The implementations of gn_piggyback(). */
void gn_memberlist_piggyback(const struct gn_cluster *c, void *head, void *body, const struct gn_input *in,
			     const struct gn_output *out);
void gn_swim_piggyback(const struct gn_cluster *c, void *head, void *body, const struct gn_input *in,
		       const struct gn_output *out);
