/* SPDX-License-Identifier: MIT */
/* The data model of `gossipnet top`: the nodes and events of a running network, refreshed periodically. */
#ifndef GN_UI_TOP_DATA_H
#define GN_UI_TOP_DATA_H

#include "ui/observed_run.h"

enum gn_top_value {
	GN_TOP_STATE,		/* enum gn_top_state */
	GN_TOP_EVENTS_RECEIVED, /* number of events that the node has received */
	GN_TOP_DOUBTED,		/* number of members that do not consider the node alive */
	GN_TOP_SENT,		/* messages per second; packets per second for a node that runs a program */
	GN_TOP_RECEIVED,	/* messages per second: datagrams, and those on streams */
	GN_TOP_OUT,		/* bytes per second */
	GN_TOP_IN,		/* bytes per second */
	GN_TOP_LATENESS,	/* timer lateness in ns, 99th percentile since the start */
	GN_TOP_VALUES,
};

enum gn_top_state { GN_TOP_GONE, GN_TOP_PAUSED, GN_TOP_ALIVE };

struct gn_top_node {
	char *name;		      /* sanitized for the terminal */
	char *machine;		      /* likewise; NULL in a local run */
	bool runs;		      /* has a gossip process or a program; other nodes are hidden */
	double value[GN_TOP_VALUES];  /* NAN if unknown */
	int64_t total[GN_TOP_VALUES]; /* cumulative counters from which the rates are computed */
};

struct gn_top_event {
	bool published;
	char *label; /* sanitized for the terminal, or NULL */
	int64_t informed;
};

struct gn_top_data {
	struct gn_observed_run observed;
	char *name;		   /* name of the run, sanitized for the terminal */
	int64_t t_ns;		   /* time of the latest poll, since the start of the run */
	int64_t counted;	   /* number of nodes that an event must reach to count as fully spread */
	struct gn_top_node *nodes; /* indexed by node ID - 1 */
	size_t n_nodes;
	bool any_runs, has_machines;
	struct gn_top_event *events; /* indexed by event ID - 1 */
	size_t n_events, cap_events;

	/* Private: the last row ID that has been read from each of four tables of the result database. */
	int64_t arrivals, forgotten, beliefs, presences;
	/* Private: one bit per pair of nodes, set if one node does not consider the other alive. */
	uint8_t *doubts;
};

/* Connect to the running network named @run (see gn_running_find()) and read its nodes. Release @ret with
 * gn_top_data_done(), even after a failure. */
int gn_top_data_open(const char *run, struct gn_top_data *ret, struct gn_err *err);

/* Refresh the counters and events from the running network. Return: 0, -EPIPE if the run has ended, or
 * -Exxx. */
int gn_top_data_refresh(struct gn_top_data *d, struct gn_err *err);

void gn_top_data_done(struct gn_top_data *d);

#endif
