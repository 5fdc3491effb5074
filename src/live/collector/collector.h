/* SPDX-License-Identifier: MIT */
/*
 * The collector of a live run. It is the only reader of the nodes' shared-memory ring buffers: it validates
 * their records, writes them to run.db, and tracks which nodes have received each event.
 */
#pragma once

#include "judge/members.h"
#include "live/collector/beliefs.h"
#include "live/collector/notices.h"
#include "live/fidelity/delays.h"
#include "report/report.h"

struct gn_live_states;

/* The crashes of one program that no fault has asked for. */
struct gn_crashes {
	uint32_t n;
	int64_t last;		 /* ns after the start of the run */
	enum gn_crash_kind kind; /* of the last one */
	struct gn_err text;	 /* "crashed 3 times, ...", with the last status and output */
	int64_t restarted;	 /* when its restart policy last started it, even after the status 0; or 0 */
	char output[GN_LAST_OUTPUT_SIZE]; /* for the next GN_RECORD_CRASH */
};

struct gn_member_lifetime {
	gn_time began;	/* last restart, ns after the start of the run; 0: never restarted */
	int64_t ended;	/* exit time, ns after the start of the run; valid if @gone */
	gn_dur wait;	/* from the last GN_RECORD_WAIT */
	bool gone;	/* the process has exited */
	bool permanent; /* the process will not be restarted */
	bool uncounted; /* not included when counting the members that an event has reached */
	bool limited;	/* throttled by a CPU limit */
};

struct gn_collector {
	const struct gn_topology *topology; /* borrowed, like the next two */
	const struct gn_shared *shared;
	struct gn_store *store;
	const char *dir; /* result directory, which holds the programs' output; borrowed */
	int output;	 /* open output file of node @output_of, or -1 */
	uint32_t output_of;
	gn_time start;	    /* start of the run, CLOCK_MONOTONIC */
	gn_time now;	    /* last clock reading */
	uint32_t *informed; /* per event: number of live members that have received the event */
	/* Per event: number of members that had received the event and have exited since the last call of
	 * gn_collector_forget(). */
	uint32_t *forgotten;
	uint64_t *seen; /* one bit per event and member: received since the member's last start */
	/* One bit per event and member: set if the member received the event before a restart. NULL until
	 * the first restart. */
	uint64_t *before;
	/* One entry per ring buffer: first the gossip members, then the programs in nodes that do not
	 * gossip. */
	struct gn_member_lifetime *lifetimes;
	/* per event: 1 once the originating node has logged its publication */
	uint8_t *published_events;
	uint32_t living;
	uint32_t next_drain; /* member whose ring is drained next */
	/* A ring buffer was at least a quarter full during the last drain that found any records. */
	bool under_pressure;
	uint32_t published;
	uint64_t first_arrivals;
	struct gn_crashes **crashes; /* per ring buffer; the array and its entries are allocated on demand */
	struct gn_err restarted_crash; /* the first unexpected crash that led to a restart, or "" */
	uint32_t n_restarted_crashes;
	struct gn_delays delays;
	struct gn_notices notices;
	/* The link settings that were changed during the run, as a mask of enum gn_shape_field. */
	uint32_t fields_set;
	/* True if nodes and switches may legitimately drop datagrams without counting them, for lack of a
	 * route or a neighbor entry. This happens in Ethernet topologies and behind unplugged cables. */
	bool nodes_drop;
	uint64_t refused;	       /* number of invalid records */
	uint64_t dropped;	       /* number of records from agents that found their ring full */
	struct gn_belief_log *beliefs; /* NULL if the protocol does not track membership */
	struct gn_live_states *states; /* borrowed */
};

/* All pointers are borrowed. @start is the start of the run (CLOCK_MONOTONIC). Return: 0 or -ENOMEM. */
int gn_collector_init(struct gn_collector *c, const struct gn_topology *t, const struct gn_shared *shared,
		      struct gn_store *store, const char *dir, gn_time start, struct gn_err *err);
void gn_collector_done(struct gn_collector *c);

/* Move log records from the nodes' ring buffers to the result database. Stop early at time @until, or when
 * writing would block; the next call continues from there. Return: whether all ring buffers were emptied. */
bool gn_collector_drain(struct gn_collector *c, gn_time until);

/* Move all log records of one ring buffer to the result database. Return: their number. */
size_t gn_collector_drain_one(struct gn_collector *c, uint32_t member);

/*
 * Record that the process of the gossip member @member exited @t ns after the start of the run, so that
 * the member no longer counts among those that have received an event. Set @permanent if the process will
 * not be restarted. The call does nothing if @member is GN_NONE. Call gn_collector_forget() afterwards,
 * once for all members that exited together.
 */
void gn_collector_ended(struct gn_collector *c, uint32_t member, int64_t t, bool permanent);

/* A member that exits loses the events that it had received. For the members that exited since the last
 * call, write these losses to the database table `forgotten`. @t is the time of the last exit. */
void gn_collector_forget(struct gn_collector *c, int64_t t);

/* Read the rest of the ring buffer of @member, which restarts at @born (CLOCK_MONOTONIC), and mark all events
 * as not received by it. The call does nothing for GN_NONE. */
void gn_collector_restarted(struct gn_collector *c, uint32_t member, gn_time born);

/* Record that a CPU limit has throttled the node of the process with the index @runner. */
void gn_collector_throttled(struct gn_collector *c, uint32_t runner);

/* Return one more than the highest gossip event number, including events added during the run. */
uint32_t gn_collector_end_of_events(const struct gn_collector *c);

/* Describe @event in @ret. If it was added during the run, the optional buffer @text receives its label.
 * Return: false if there is no such event. */
bool gn_collector_event(const struct gn_collector *c, uint32_t event, struct gn_event_plan *ret,
			char text[GN_PAYLOAD_MAX + 1]);

/*
 * Return whether the gossip event @event will certainly never be published, because the node that should
 * publish it was dead at the planned time. @now is in ns after the start of the run. The result is false
 * while that node's ring buffer holds unread records, which might include the publication.
 */
bool gn_collector_is_lost(const struct gn_collector *c, uint32_t event, gn_time now);

/* Write the nodes' counters to the database table `node_stat` and their totals to table `meta`. Also fill
 * in those @measures of emulation accuracy that are computed from the counters. */
void gn_collector_write_stats(struct gn_collector *c, struct gn_measures *measures);

/* Return the number of sent datagrams that were neither received nor dropped by a socket, or NAN if that
 * is unknown because processes exited during the run. @ret_sent: total number of datagrams sent. Both
 * numbers exclude TCP messages, which can wait in a socket for any length of time. */
double gn_collector_missing(const struct gn_collector *c, double *ret_sent);

/* Fill in the counts of gossip events and members in @s, the status that the progress line shows. */
void gn_collector_status(const struct gn_collector *c, struct gn_status *s);

/* Return whether every live member has received every gossip event since that member's last start. Events
 * that were never published, because their node was dead at the planned time, are ignored. */
bool gn_collector_all_informed(const struct gn_collector *c);

/* Return whether @member has received @event since its last start. A program that received it earlier may
 * have kept it on disk without reporting it again. */
enum gn_holding gn_collector_holding(const struct gn_collector *c, uint32_t event, uint32_t member);

/* Return whether the restart policy has started the program of @node again at @since or later. */
bool gn_collector_has_restarted(struct gn_collector *c, uint32_t node, int64_t since);

/* Return the crashes of the program of @node if the last one was at @since or later, and otherwise NULL. */
const struct gn_crashes *gn_collector_crashes(struct gn_collector *c, uint32_t node, int64_t since);

/* Mark all events as not received by @member, which restarts at @born. Its ring buffer is not read. */
void gn_collector_begin_generation(struct gn_collector *c, uint32_t member, gn_time born);

/* Handle a GN_RECORD_RESTART, a GN_RECORD_CRASH_TEXT or a validated GN_RECORD_CRASH of @member. */
void gn_collector_add_restart(struct gn_collector *c, uint32_t member, const struct gn_record *r);
void gn_collector_add_crash_text(struct gn_collector *c, uint32_t member, const struct gn_record *r);
void gn_collector_add_crash(struct gn_collector *c, uint32_t member, const struct gn_record *r);

/* Mark an arrival as first at most once per event and node, across restarts, whatever the node logged. */
void gn_collector_mark_first(struct gn_collector *c, uint32_t member, struct gn_arrival *a);

/* Return the number of events in the topology file plus the capacity for events published at run time. */
static inline uint32_t gn_collector_max_events(const struct gn_topology *t, const struct gn_shared *shared)
{
	return t->n_events + (shared->event_table ? shared->event_table->capacity : 0);
}

static inline uint32_t gn_collector_origin(const struct gn_collector *c, const struct gn_event_plan *event)
{
	return c->topology->nodes[event->node].member;
}
