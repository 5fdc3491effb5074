/* SPDX-License-Identifier: MIT */
/* Tells an analysis which recorded faults a client or a state was exposed to: when and where they acted, whom
 * they separated, and whether they overlapped or came after any write. An analysis sees only the related
 * faults, so the others cannot change its result. They are selected from the recorded traffic, so no rule
 * needs an exception for an idle host. */
#pragma once

#include "store/service/requests.h"

/* A fault is recorded after it has taken effect, so its first symptom can be slightly older. */
#define GN_RECORDING_DELAY ((int64_t)(10 * GN_MSEC))

struct gn_recorded_fault {
	int64_t id, begin, end; /* @end is INT64_MAX if the fault never ended */
	int64_t delay, jitter;	/* see the table fault_delay; otherwise 0 */
	enum gn_action_what what;
	char *title;
	bool is_related, is_unfinished; /* the latter if the run ended before its planned end */
};

/* A node on which a fault acts. @sides has a bit for each part of a partition, set of a cut or end of a link
 * that the node belongs to, and is 1 for other faults. */
struct gn_fault_place {
	int64_t fault, node, sides, forwards, has_client;
};

/* From @t on, one more fault (@change is 1) or one less (-1) blocks @src from the nodes @first to @last. */
struct gn_separation {
	int64_t t, src, first, last, change, fault;
};

struct gn_recorded_faults {
	struct gn_recorded_fault *all, *every; /* the related faults and those of the run, sorted by .begin */
	size_t n, n_every;
	/* Set before reading. A high load can cause an outage, but neither excuses nor tests anything in a
	 * check. */
	bool includes_bursts;
	int64_t last_loss; /* the last related power loss that could undo changes, or INT64_MIN */
	struct gn_separation *separations; /* sorted by .t and .src */
	struct gn_fault_place *places;
	struct gn_fault_edge *dependencies; /* none if the traffic is unknown */
	size_t n_separations, n_places, n_dependencies;
};

/* Read the faults. The caller zeroes @ret and releases it, even after a failure. */
int gn_recorded_faults_read(sqlite3 *db, struct gn_recorded_faults *ret, struct gn_err *err);
void gn_recorded_faults_done(struct gn_recorded_faults *f);

/* Queries for gn_faults_select(). */
#define GN_OF_CLIENTS(condition) "SELECT -id FROM client WHERE " condition
#define GN_OF_STATES		 "SELECT node FROM state_source WHERE ?1 IS NULL OR name = ?1"

/* Fill f->all with the faults that can affect what the query @sql returns for the parameter @subject: IDs of
 * nodes, and negated IDs of clients. If @f is still zeroed, read the faults first. */
int gn_faults_select(sqlite3 *db, struct gn_recorded_faults *f, const char *sql, struct gn_value subject,
		     struct gn_err *err);

/* Only a fault after a write can damage it. Return why the selected faults have not tested the writes from
 * the time @first on, or NULL. */
const char *gn_why_unexposed(const struct gn_recorded_faults *f, int64_t first);

/* Return whether the subject of the last selection may depend on the host @node. */
bool gn_is_related(const struct gn_recorded_faults *f, int64_t node);

/* Return the number of related faults that had begun at @t. */
size_t gn_faults_begun(const struct gn_recorded_faults *f, int64_t t);

/* Return the last start or end of a related fault at or before @t, or 0 if there is none. */
int64_t gn_last_change(const struct gn_recorded_faults *f, int64_t t);

/* Return the places of the fault @x, and their number in @ret_n. */
const struct gn_fault_place *gn_fault_places(const struct gn_recorded_faults *f,
					     const struct gn_recorded_fault *x, size_t *ret_n);

/* Return gn_fault_place.sides, or 0 if the fault @x does not act on @node. */
int64_t gn_fault_sides(const struct gn_recorded_faults *f, const struct gn_recorded_fault *x, int64_t node);

/* Return whether the network fault @x acts between two different nodes that are on the sides @a and @b. */
bool gn_fault_is_between(const struct gn_recorded_fault *x, int64_t a, int64_t b);

/* Return whether the start of the fault @x blocked the packets between two nodes, in either direction. */
bool gn_fault_separates(const struct gn_recorded_faults *f, const struct gn_recorded_fault *x, int64_t a,
			int64_t b);

/* Return whether the start of the fault @x blocked any packets. */
bool gn_fault_is_separating(const struct gn_recorded_faults *f, const struct gn_recorded_fault *x);

/* Return whether the start or end of the fault @x at @t changed nothing, because a related fault kept up the
 * same condition. */
bool gn_fault_is_covered(const struct gn_recorded_faults *f, const struct gn_recorded_fault *x, int64_t t);

/* Return the title of a fault that separates two related nodes at the end of the run, or NULL. */
const char *gn_lasting_division(const struct gn_recorded_faults *f);
