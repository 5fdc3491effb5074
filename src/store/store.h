/* SPDX-License-Identifier: MIT */
/* Writes the results of a run to run.db, an SQLite database with a single writer. The schema is documented
 * in gossipnet-results(5). */
#pragma once

#include "link/stream_queue.h"
#include "store/row.h"
#include "store/tables.h"
#include "topo/topology.h"
#include "util/loop.h"

struct gn_store;

struct gn_store_options {
	const char *path; /* path of run.db, which must not exist yet */
	/*
	 * Set this when writing from inside a guest kernel (User-Mode Linux). The guest's page cache is
	 * lost when the guest dies, and the host cannot see the guest's file locks. The database therefore
	 * uses exclusive WAL mode without checkpoints, and programs on the host can only read it.
	 */
	bool own_page_cache;
	/*
	 * Setting this callback moves the writing of run.db to a separate process, so that adding rows
	 * does not block on a lock or the disk. The caller still waits while the file is created or closed
	 * and while the row queue is full, and the callback is polled to cancel those waits. After a
	 * cancellation, a writer process that makes no progress is killed; the rows that it has committed
	 * are kept. Borrowed until the store is closed.
	 */
	const struct gn_cancel_check *cancel;
	/* SQLite's busy handler for a store that lasts long, or NULL. Such a store also creates its indexes
	 * first, so that a long run ends as quickly as a short one. */
	int (*on_locked)(void *context, int times);
	void *context;
};

/* Create run.db with its tables, and store the description of the topology @t: its nodes, its links, and
 * meta rows such as name, seed and protocol. */
int gn_store_create(const struct gn_store_options *o, const struct gn_topology *t, struct gn_store **ret,
		    struct gn_err *err);

/* Takes the rows of a store that writes no file. The functions stand in for those of the store. */
struct gn_store_sink {
	void (*add)(struct gn_store_sink *s, enum gn_db_table table, struct gn_row row);
	void (*commit)(struct gn_store_sink *s);
	bool (*has_backlog)(const struct gn_store_sink *s);
};

/* Create a store that passes its rows to @sink, which is borrowed. */
struct gn_store *gn_store_create_forwarding(struct gn_store_sink *sink);

/* Commit the pending rows, merge the write-ahead log into run.db and close it. @s may be NULL. */
int gn_store_close(struct gn_store *s, struct gn_err *err);

/**
 * gn_store_row() - insert a row into a table of run.db.
 * @row: one value per column, in order, such as GN_ROW(gn_id(node), gn_integer(round), ...).
 *
 * The store remembers a write error. Every later commit and gn_store_close() report it.
 */
void gn_store_row(struct gn_store *s, enum gn_db_table table, struct gn_row row);

/*
 * Commit all rows added so far to run.db, so that they survive kill -9. Call this about four times a
 * second. If a separate process writes the database, that process commits on its own, and this function
 * only checks that it is alive and has not failed.
 */
int gn_store_commit(struct gn_store *s, struct gn_err *err);

/* Return true if the process that writes run.db has fallen so far behind that the caller should postpone
 * all rows that are not urgent. */
bool gn_store_has_backlog(const struct gn_store *s);

/* After the run, wait until the process that writes run.db has worked off most of its queued rows. Return:
 * 0 or -Exxx. */
int gn_store_drain(struct gn_store *s, struct gn_err *err);

/* ---- functions that insert a row into a particular table ---- */

/* Store the description of the topology @t, as gn_store_create() does. */
void gn_store_describe(struct gn_store *s, const struct gn_topology *t);

struct gn_interface;
struct gn_ip;

/* Store an IP address of an interface in the table `address`. @source is "fixed" or "dhcp". */
void gn_store_address(struct gn_store *s, const struct gn_interface *i, const struct gn_ip *ip,
		      const char *source);

/* Set a key in the table `meta`, replacing any previous value. */
void gn_store_meta(struct gn_store *s, const char *key, const char *text);
void gn_store_meta_int(struct gn_store *s, const char *key, int64_t value);

/* The arrival of an event at a node. Times are in ns since the start of the run. IDs count from 0 here and
 * from 1 in the table. */
struct gn_arrival {
	uint32_t event; /* index into the topology's events */
	uint32_t node;	/* ID of the receiving node */
	uint32_t via;	/* ID of the sending node, or GN_NONE at the origin */
	uint32_t hop;
	int64_t t, sent; /* arrival and send time; at the origin, t is stored for both */
	bool first;
};
void gn_store_arrival(struct gn_store *s, const struct gn_arrival *a);
/* Record that the arrival @a came over a stream, after @wait ns in the sender's queue. */
void gn_store_transfer(struct gn_store *s, const struct gn_arrival *a, gn_dur wait);
/* Record the stream messages of @node. @counts has an entry for each of the NULL-terminated @kinds. */
void gn_store_message_counts(struct gn_store *s, uint32_t node, const char *const *kinds,
			     const struct gn_message_counts *counts);
void gn_store_event(struct gn_store *s, uint32_t event, const struct gn_event_plan *plan, int64_t t);
/* What became of an action. The last two are for the action "crash". */
enum gn_action_outcome { GN_ACTION_APPLIED, GN_ACTION_HAD_NO_EFFECT, GN_CRASH_EXPECTED, GN_CRASH_TOLERATED };
/* Add a row to the table `action`, and one with the same row ID to `action_outcome`. @detail is for people.
 */
void gn_store_action(struct gn_store *s, int64_t t, const char *what, const char *target, const char *detail,
		     enum gn_action_outcome outcome);
void gn_store_call(struct gn_store *s, uint32_t node, uint32_t round, int64_t t, uint32_t partner);
/* Record that @informed members knew @event @t ns after its publication. With `log: coverage`, run.db
 * stores these samples instead of every single arrival. */
void gn_store_coverage(struct gn_store *s, uint32_t event, uint32_t informed, int64_t t);
void gn_store_node_stat(struct gn_store *s, uint32_t node, const char *key, int64_t value);
/* Store the counter @key of one direction of a link in the table `link_stat`. @direction is 2 * the link
 * index, plus 0 or 1. */
void gn_store_link_stat(struct gn_store *s, uint32_t direction, const char *key, int64_t value);

/* The result of one fidelity check: a measure of how far the live emulation deviated from what the
 * topology specifies, and the verdict on it (valid, suspect or invalid). */
struct gn_store_fidelity {
	const char *what, *unit, *verdict;
	const char *detail; /* the node or link concerned, or NULL */
	double value;	    /* NAN if unknown */
	/* thresholds of the value for the verdicts "suspect" and "invalid"; INFINITY if there is none */
	double suspect, invalid;
};
void gn_store_fidelity(struct gn_store *s, const struct gn_store_fidelity *f);

/* ---- on the host, for a run.db that a guest kernel writes; see guard.c ---- */

/**
 * gn_store_guard() - hold a shared lock on an existing run.db, so that no program can lock it exclusively.
 * @ret_fd: receives a file descriptor; closing it releases the lock. The lock belongs to the open file
 * description, so closing other descriptors of run.db does not affect it, but a forked child shares it.
 *
 * Return: 0; -ENOENT if the file does not exist yet; -EBUSY if another program has locked it; or another
 * -Exxx.
 */
int gn_store_guard(const char *path, int *ret_fd, struct gn_err *err);

/* Make the run.db at @path writable for other programs again, after the guest kernel that wrote it has
 * exited for any reason. A nonempty write-ahead log is kept, because it holds committed rows. */
void gn_store_unprotect(const char *path);

/* After gn_store_unprotect(), record in the run.db at the absolute @path that the run has failed because the
 * host ran out of memory. */
void gn_store_record_out_of_memory(const char *path);
