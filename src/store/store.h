/* SPDX-License-Identifier: MIT */
/* The results of a run: one SQLite file with one writer. The schema is gossipnet-results(5). */
#ifndef GN_STORE_H
#define GN_STORE_H

#include "store/row.h"
#include "store/tables.h"
#include "topo/topology.h"
#include "util/loop.h"

struct gn_store;

struct gn_store_options {
	const char *path; /* run.db; must not exist */
	/* In a guest, whose page cache dies with it and whose locks nobody outside sees: exclusive WAL, no
	 * checkpoint during the run, and to programs outside the file can only be read. */
	bool own_page_cache;
	/* Not NULL: a process of its own writes the file, so that rows and commits never wait for a lock or a
	 * disk. This is for what must be waited for all the same: the file's making and its closing, and a
	 * queue that is full. When it ends, a process that does not get on is killed; what it has committed
	 * is kept. Borrowed for the store's life. */
	const struct gn_patience *patience;
};

/* Create the file with its tables and fill node, link and the meta rows that the topology gives
 * (name, seed, nodes, members, protocol, fanout, period_ns, overlay, duration_ns). */
int gn_store_create(const struct gn_store_options *o, const struct gn_topology *t, struct gn_store **ret,
		    struct gn_err *err);

/* Commits what is there, turns the file into a single self-contained one, closes. NULL-safe. */
int gn_store_close(struct gn_store *s, struct gn_err *err);

/**
 * gn_store_row() - write a row: `gn_store_row(s, GN_TABLE_CALL, GN_ROW(gn_id(node), gn_integer(round), ..),
 * err)`.
 * @row: a value for each of the table's columns, in their order.
 *
 * Return: 0 or -Exxx. That a row could not be written may be said as late as at the next commit. After a
 * failure the store takes no more rows, and says why at each.
 */
int gn_store_row(struct gn_store *s, enum gn_table table, struct gn_row row, struct gn_err *err);

/* The functions below write rows of one table each. */

/* A row of meta; one that is there is replaced. Return: as gn_store_row(). */
int gn_store_meta(struct gn_store *s, const char *key, const char *text, struct gn_err *err);
int gn_store_meta_int(struct gn_store *s, const char *key, int64_t value, struct gn_err *err);

/* Times in ns from the run's start. Ids: event as in the topology + 1 in the table; node = node id + 1. */
struct gn_arrival {
	uint32_t event; /* place in the topology's events */
	uint32_t node;	/* node id */
	uint32_t via;	/* node id or GN_NONE at the origin */
	uint32_t hop;
	int64_t t, sent; /* sent is ignored at the origin (stored as t) */
	bool first;
};
int gn_store_arrival(struct gn_store *s, const struct gn_arrival *a, struct gn_err *err);
int gn_store_event(struct gn_store *s, uint32_t event, const struct gn_event_plan *plan, int64_t t,
		   struct gn_err *err);
int gn_store_action(struct gn_store *s, int64_t t, const char *what, const char *target, const char *detail,
		    struct gn_err *err);
int gn_store_call(struct gn_store *s, uint32_t node, uint32_t round, int64_t t, uint32_t partner,
		  struct gn_err *err);
/* With log: coverage: a point of an event's curve instead of its arrivals; t since the event, ns. */
int gn_store_coverage(struct gn_store *s, uint32_t event, uint32_t informed, int64_t t, struct gn_err *err);
int gn_store_node_stat(struct gn_store *s, uint32_t node, const char *key, int64_t value, struct gn_err *err);
/* @direction: 2 * link + which. */
int gn_store_link_stat(struct gn_store *s, uint32_t direction, const char *key, int64_t value,
		       struct gn_err *err);

/* One figure of how far reality was from what was asked, and what follows from it. */
struct gn_store_fidelity {
	const char *what, *unit, *verdict;
	const char *detail;	 /* which node or link it is of, or NULL */
	double value;		 /* NAN: not known */
	double suspect, invalid; /* thresholds; INFINITY: none */
};
int gn_store_fidelity(struct gn_store *s, const struct gn_store_fidelity *f, struct gn_err *err);

/* Everything given so far is safe against kill -9 after this. Call it about four times a second. A process of
 * its own does that by itself: then this says whether it lives and has failed. */
int gn_store_commit(struct gn_store *s, struct gn_err *err);

/* Is so much waiting for the process that writes that only what cannot wait should be given now? */
bool gn_store_is_behind(const struct gn_store *s);

/* The run is over: wait until that is not so. Return: 0 or -Exxx. */
int gn_store_catch_up(struct gn_store *s, struct gn_err *err);

/*
 * For the host's side of a run whose file a guest writes with own_page_cache. Other programs may read the
 * file at any time; they are kept from writing, from deleting the log and from playing back the guest's
 * journal, also when they keep it open beyond the end of the run. See guard.c.
 */

/**
 * gn_store_guard() - hold a lock on an existing run.db so that nobody can lock it exclusively.
 * @ret_fd: closing it ends the guard. The lock belongs to the open file, not to the process: other
 *	descriptors of run.db may be opened and closed meanwhile, but a child that inherits this one
 *	across fork() keeps the lock too.
 *
 * Return: 0; -ENOENT: no such file (yet); -EBUSY: somebody has it locked, or another -Exxx.
 */
int gn_store_guard(const char *path, int *ret_fd, struct gn_err *err);

/* When the guest is gone, whatever way it ended: remove what kept others from writing. A log that is not
 * empty stays; it is then like that of any killed program. */
void gn_store_tidy(const char *path);

struct gn_interface;
struct gn_ip;

/* @source: "fixed" or "dhcp". */
int gn_store_address(struct gn_store *s, const struct gn_interface *i, const struct gn_ip *ip,
		     const char *source, struct gn_err *err);

#endif
