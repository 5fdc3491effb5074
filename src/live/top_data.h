/* SPDX-License-Identifier: MIT */
/* What `gossipnet top` shows of a running network: its nodes and events, brought up to date again and again.
 */
#ifndef GN_LIVE_TOP_DATA_H
#define GN_LIVE_TOP_DATA_H

#include "live/look.h"

enum gn_top_value {
	GN_TOP_STATE,	 /* enum gn_top_state */
	GN_TOP_KNOWS,	 /* events */
	GN_TOP_DOUBTED,	 /* by so many members, that do not take it for alive */
	GN_TOP_SENT,	 /* datagrams a second; of programs packets, as in the others */
	GN_TOP_RECEIVED, /* datagrams a second */
	GN_TOP_OUT,	 /* bytes a second */
	GN_TOP_IN,	 /* bytes a second */
	GN_TOP_LATE,	 /* ns: how late timers were, 99th percentile since the start */
	GN_TOP_VALUES,
};

enum gn_top_state { GN_TOP_GONE, GN_TOP_PAUSED, GN_TOP_ALIVE };

struct gn_top_node {
	char *name;		      /* printable */
	bool runs;		      /* something does; the others are not shown */
	double value[GN_TOP_VALUES];  /* NAN: not known */
	int64_t total[GN_TOP_VALUES]; /* of those that are a second's */
};

struct gn_top_event {
	bool published;
	char *label; /* printable, or NULL */
	int64_t informed;
};

struct gn_top_data {
	struct gn_look look;
	char *name;		   /* of the run, printable */
	int64_t t_ns;		   /* after the run's start */
	int64_t counted;	   /* nodes that count for an event */
	struct gn_top_node *nodes; /* by their ids, from 1 on */
	size_t n_nodes;
	bool any_runs;
	struct gn_top_event *events; /* likewise */
	size_t n_events, cap_events;

	/* Its own: rows that have been read, and for each pair of nodes whether one doubts the other. */
	int64_t arrivals, forgotten, beliefs, presences;
	uint8_t *doubts;
};

/* @run: as for gn_running_find(). @ret: gn_top_data_done() releases it, also after a failure. */
int gn_top_data_open(const char *run, struct gn_top_data *ret, struct gn_err *err);

/* Return: 0; -EPIPE: the run has ended; -Exxx. */
int gn_top_data_renew(struct gn_top_data *d, struct gn_err *err);

void gn_top_data_done(struct gn_top_data *d);

#endif
