/* SPDX-License-Identifier: MIT */
/* The search space of a hunt: the faults that apply to a topology, as narrowed by its `hunt:` block. A kind
 * applies to a target if the planner accepts a sample entry, so its rules are not repeated here. */
#pragma once

#include "hunt/fault.h"
#include "hunt/subject.h"
#include "util/environment.h"
#include "util/rand.h"

enum { GN_ROLES = 2, GN_ROLE_TEXT = 32, GN_OPENINGS_MAX = 128 };

/* How long a cluster takes. A time is 0 if nothing showed it, and GN_NEVER if the wait for it ran out. */
struct gn_pace {
	gn_dur start;	 /* until every program is ready, a leader is elected and the clients are served */
	gn_dur warm_up;	 /* the part of @start after time zero */
	gn_dur notice;	 /* from the loss of a node until the state of another one changes */
	gn_dur failover; /* from that loss until there is a new leader and the clients are served */
	gn_dur recovery; /* from the node's return until the cluster is whole */
	char roles[GN_ROLES][GN_ROLE_TEXT]; /* the observed states of a leader and of a follower, or "" */
};

#define GN_PACE_MAX (24 * 3600 * GN_SEC) /* the limit for such a time from another machine */

static inline gn_dur gn_pace_known(gn_dur time)
{
	return time == GN_NEVER ? 0 : time;
}

/* A schedule with which a live hunt begins. */
struct gn_opening {
	const char *title;
	bool deposes;	  /* it is meant to make the cluster elect another leader */
	bool is_at_start; /* it cannot follow another one in a run */
	struct gn_faults faults;
};

struct gn_period {
	gn_time from, until;
};

/* A period in which faults of the @kinds would conflict with the file's own schedule. */
struct gn_reservation {
	struct gn_period period;
	uint32_t kinds;
};

struct gn_space {
	const struct gn_topology *topology;
	uint32_t kinds;	     /* mask; a hunt removes the kinds that this machine refuses */
	gn_time from, until; /* all faults start and end within this window */
	gn_dur shortest;     /* the shortest duration of a fault */
	gn_dur duration;     /* of a run, which includes the quiet period after @until */
	/* The duration of the run that confirms a failure to recover. Equals @duration if the file sets
	 * `hunt.quiet`. */
	gn_dur patient_duration;
	/* The duration of a second, longer confirmation. Equals @patient_duration in a live hunt. */
	gn_dur final_duration;
	bool fixed_seed; /* the links depend on the seed, so all runs must use that of the topology */
	struct gn_opening *openings;
	size_t n_openings;
	/* The length of a fault that outlasts a failover, if the window is derived from the cluster's pace.
	 * Each run then ends with the quiet period after its own last fault. Otherwise 0. */
	gn_dur hold;
	gn_dur spacing; /* between the scenarios that share a run because starts are slow; otherwise 0 */

	/* The remaining members are for the code that draws and formats faults. */
	bool live;
	struct gn_environment
		environment; /* of live runs, as far as the choice of the kernel determines it */
	bool has_jitter;     /* anywhere in the topology or its schedule */
	gn_dur longest;
	gn_time steady;		  /* from this time on, the cluster serves its clients */
	gn_dur startup, failover; /* as measured, or 0; the former ends at time zero */
	gn_time last_activity;	  /* of the file's own events and schedule */
	uint32_t max_broken;	  /* 0: unlimited */
	uint64_t *traits;	  /* by node */
	uint32_t *targets, n_targets, n_hosts;
	struct gn_targets bystanders; /* a sample: those with clients, then the lowest IDs */
	struct gn_targets notable;    /* the first target, the seed members and the clients' first targets */
	const struct gn_group *largest_group;
	/* The state values of GN_TARGET_LEADER and GN_TARGET_FOLLOWER, or NULL if unknown. */
	const char *roles[GN_ROLES];
	bool has_known_leader; /* a result marks the elections, because the topology names roles[0] */
	uint32_t role_kinds;
	gn_dur role_wait;  /* how long a fault waits for a node to have its role, or for its trigger */
	uint32_t triggers; /* mask by enum gn_trigger_kind */
	struct gn_reservation *reserved;
	size_t n_reserved;
};

/**
 * gn_space_new() - derive the search space of @t, which must outlive it.
 * @o: says whether the runs are simulated, live or in virtual time.
 *
 * Return: 0; -EINVAL if no fault applies, or if `hunt.kinds` names one that does not; -ENOMEM.
 */
int gn_space_new(const struct gn_topology *t, const struct gn_subject_options *o, struct gn_space **ret,
		 struct gn_err *err);
struct gn_space *gn_space_free(struct gn_space *s);

/* Return how long a cluster with @pace may take to recover before that is a failure. */
gn_dur gn_pace_patience(const struct gn_pace *pace);

/* Return whether the times and roles of the live space @s suit @pace as well as the file allows. */
bool gn_space_fits(const struct gn_space *s, const struct gn_pace *pace);

/* Derive the times of @s, its roles and its openings from @pace, which must outlive @s. */
void gn_space_fit(struct gn_space *s, const struct gn_pace *pace);

/* Return the length of the long faults of the opening scenarios. */
gn_dur gn_space_long_fault(const struct gn_space *s);

/* Return the index in @s->targets of the first node that can perform @operation, or GN_NONE. */
uint32_t gn_space_operator(const struct gn_space *s, uint32_t operation);

/* Return what the user has to change so that the faults can be longer. */
const char *gn_space_remedy(const struct gn_space *s);

/* Return by how much a run can be shorter than @s->duration if its quiet period follows the faults @f. The
 * result is negative if they end after the window. */
int64_t gn_space_spare_time(const struct gn_space *s, const struct gn_faults *f);

/* Append the faults of @o to @f, after a recovery from those in @f. Return: false if they do not fit. */
bool gn_space_append_opening(const struct gn_space *s, const struct gn_opening *o, struct gn_faults *f);

/* Draw at least one fault. The result depends only on @s and @random. */
void gn_space_draw(const struct gn_space *s, struct gn_rand *random, struct gn_faults *ret);

/* Likewise, but combine and repeat the faults of the opening scenarios. */
void gn_space_vary_openings(const struct gn_space *s, struct gn_rand *random, struct gn_faults *ret);

/* Perhaps raise the load during the faults @f, or before them, so that they meet a long history. */
void gn_space_draw_load(const struct gn_space *s, struct gn_rand *random, struct gn_faults *f);

static inline uint64_t gn_space_seed(const struct gn_space *s, uint32_t run)
{
	return s->topology->seed + (s->fixed_seed ? 0 : run);
}

/* Change, add or remove one fault of @f at random. The result stays in the space. */
void gn_space_mutate(const struct gn_space *s, struct gn_rand *random, struct gn_faults *f);

/* Return whether @f lies in the space: each fault has an enabled kind, suitable targets and a permitted
 * time and duration, and the faults never break more nodes at once than the file allows. */
bool gn_space_contains(const struct gn_space *s, const struct gn_faults *f);

/* Likewise, but the faults of a live run may end after the window if the file allows a longer run. */
bool gn_space_admits(const struct gn_space *s, const struct gn_faults *f);

/* Append @f to @faults if @s admits the result. Return: whether it does. */
bool gn_space_try_append(const struct gn_space *s, struct gn_faults *faults, const struct gn_drawn_fault *f);

/* Return whether such a fault can meet what the program of @node does at the time @at. */
bool gn_space_can_meet(const struct gn_space *s, uint32_t node, int64_t at);
/* Return whether a fault can meet the first start of @node. Most programs start before time zero. */
bool gn_space_can_meet_start(const struct gn_space *s, uint32_t node);

/* Change @f into the next simpler kind of fault with a similar effect, such as a power loss into a kill.
 * Return: false if there is none. The result may lie outside the space. */
bool gn_fault_simplify(struct gn_drawn_fault *f);

/* Format @f as lines such as "  - {at: 2s, kill: n1, for: 1s}\n". Return: a string that the caller frees. */
char *gn_space_format(const struct gn_space *s, const struct gn_faults *f);
