/* SPDX-License-Identifier: MIT */
/* The one reader of all nodes' rings: moves records into the store and knows who is informed. */
#ifndef GN_RUN_COLLECTOR_H
#define GN_RUN_COLLECTOR_H

#include "run/delays.h"
#include "run/judge.h"
#include "run/opinions.h"
#include "node/shared.h"
#include "store/store.h"
#include "view/view.h"

struct gn_life {
	gn_time began;	/* after the run's start; 0: with it */
	int64_t ended;	/* after the run's start, if it is gone */
	bool gone;	/* its process has ended */
	bool for_good;	/* and nothing will start it again */
	bool uncounted; /* it does not count (gn_gossip.counted) */
	bool limited;	/* its limit of CPU time has held it back */
};

struct gn_collector {
	const struct gn_topology *topology; /* borrowed, as the next two */
	const struct gn_shared *shared;
	struct gn_store *store;
	const char *folder; /* of the result, borrowed: what programs write is there */
	int output;	    /* open: that of node output_of; or -1 */
	uint32_t output_of;
	gn_time start;		   /* the run's zero, CLOCK_MONOTONIC */
	gn_time now;		   /* at the last look at the clock */
	uint32_t *informed;	   /* per event: living members that know it */
	uint32_t *forgotten;	   /* per event: those that ended since the last gn_collector_forget() */
	uint64_t *seen;		   /* one bit per event and member: it knows, in its present life */
	uint64_t *before;	   /* the same for former lives; NULL: nobody was restarted */
	struct gn_life *lives;	   /* per slice: members, and programs that are none */
	uint8_t *published_events; /* per event: 1: its origin has written that it was published */
	uint32_t living;
	uint32_t next_drain; /* the member whose ring comes next */
	bool pressing; /* the last gn_collector_drain() that found records found a ring a quarter full */
	uint32_t published;
	uint64_t first_arrivals;
	struct gn_delays delays;
	uint32_t fields_set; /* enum gn_shape_field: what links were given while it ran, by hand too */
	/* Nodes and switches may drop datagrams uncounted, and rightly: without a route or a neighbour, on an
	 * ethernet or behind a pulled cable. */
	bool nodes_drop;
	uint64_t refused;	      /* records that no honest node writes */
	struct gn_opinions *opinions; /* NULL: the members keep no table of one another */
};

/* All that is given is borrowed. @start: the run's zero, CLOCK_MONOTONIC. Return: 0; -ENOMEM. */
int gn_collector_init(struct gn_collector *c, const struct gn_topology *t, const struct gn_shared *shared,
		      struct gn_store *store, const char *folder, gn_time start, struct gn_err *err);
void gn_collector_done(struct gn_collector *c);

/* Move what is in the rings now into the store: everything, or what there is time for until @until, and room
 * in the store without waiting. The next call goes on from there. Return: 0; 1: there was not enough of them;
 * or the store's error. */
int gn_collector_drain(struct gn_collector *c, gn_time until, struct gn_err *err);

/* A member's process has died @t ns after the run's start: from now on only the living count. @for_good:
 * nothing will start it again. Here and in gn_collector_restarted(), GN_NONE is a node that does not gossip,
 * whose process counts for nothing. gn_collector_forget() follows, once for all that died together. */
void gn_collector_ended(struct gn_collector *c, uint32_t member, int64_t t, bool for_good);

/* Write what those forgot that have ended since the last call. @t: as of the last of them. */
int gn_collector_forget(struct gn_collector *c, int64_t t, struct gn_err *err);

/* It is about to be started again and knows nothing. What it logged before is moved first.
 * @born: as for gn_nodes_restart(). */
int gn_collector_restarted(struct gn_collector *c, uint32_t member, gn_time born, struct gn_err *err);

/* Numbers of events are below this now. */
uint32_t gn_collector_end_of_events(const struct gn_collector *c);

/* What is known of an event: of the file, or published since. Return: false: nothing. @text: room for the
 * label of such a one; NULL: it is not asked for. */
bool gn_collector_event(const struct gn_collector *c, uint32_t event, struct gn_event_plan *ret,
			char text[GN_PAYLOAD_MAX + 1]);

/* Is it certain, @now after the run's start, that the event is never published, as its origin did not live at
 * its time? Not while there is something unread that the origin logged before its end. */
bool gn_collector_is_lost(const struct gn_collector *c, uint32_t event, gn_time now);

/* Write the nodes' counters as node_stat, the totals over all nodes as meta, and what the run is judged by to
 * @measures. */
int gn_collector_write_stats(struct gn_collector *c, struct gn_measures *measures, struct gn_err *err);

/* Of the datagrams that nodes sent, those that came to no node and that no socket dropped; NAN: nobody can
 * know, as processes ended on the way. @ret_sent: all that were sent. */
double gn_collector_missing(const struct gn_collector *c, double *ret_sent);

/* Fill in what the collector knows: events, members informed. */
void gn_collector_status(const struct gn_collector *c, struct gn_status *s);

/* Has every event reached every living member, as far as these know in their present life? One whose origin
 * is dead at its time never will. */
bool gn_collector_all_informed(const struct gn_collector *c);

#endif
