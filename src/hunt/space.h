/* SPDX-License-Identifier: MIT */
/* The search space of a hunt: the faults that apply to a topology, as narrowed by its `hunt:` block. */
#ifndef GN_HUNT_SPACE_H
#define GN_HUNT_SPACE_H

#include "hunt/fault.h"
#include "util/rand.h"

enum { GN_ROLES = 2 };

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
	struct gn_faults *openings; /* the schedules with which a live hunt begins */
	size_t n_openings;

	/* The remaining members are for the code that draws and formats faults. */
	bool live;
	bool has_jitter; /* anywhere in the topology or its schedule */
	gn_dur longest;
	gn_time last_activity; /* of the file's own events and schedule */
	uint32_t max_broken;   /* 0: unlimited */
	uint32_t *traits;      /* by node */
	uint32_t *targets, n_targets, n_hosts;
	struct gn_targets bystanders; /* a sample: those with clients, then the lowest IDs */
	struct gn_targets notable;    /* the first target, the seed members and the clients' first targets */
	const struct gn_group *largest_group;
	/* The state values of GN_TARGET_LEADER and GN_TARGET_FOLLOWER, or NULL if unknown. */
	const char *roles[GN_ROLES];
	uint32_t role_kinds;
	gn_dur role_wait;  /* how long a fault waits for a node to have its role, or for its trigger */
	uint32_t triggers; /* mask by enum gn_trigger_kind */
	struct gn_reservation *reserved;
	size_t n_reserved;
};

/**
 * gn_space_new() - derive the search space of @t, which must outlive it.
 * @live: the runs are live rather than simulated.
 *
 * Return: 0; -EINVAL if no fault applies, or if `hunt.kinds` names one that does not; -ENOMEM.
 */
int gn_space_new(const struct gn_topology *t, bool live, struct gn_space **ret, struct gn_err *err);
struct gn_space *gn_space_free(struct gn_space *s);

/* Draw at least one fault. The result depends only on @s and @random. */
void gn_space_draw(const struct gn_space *s, struct gn_rand *random, struct gn_faults *ret);

/* Likewise, but combine and repeat the faults of the opening scenarios. */
void gn_space_vary_openings(const struct gn_space *s, struct gn_rand *random, struct gn_faults *ret);

/* Change, add or remove one fault of @f at random. The result stays in the space. */
void gn_space_mutate(const struct gn_space *s, struct gn_rand *random, struct gn_faults *f);

/* Return whether @f lies in the space: each fault has an enabled kind, suitable targets and a permitted
 * time and duration, and the faults never break more nodes at once than the file allows. */
bool gn_space_contains(const struct gn_space *s, const struct gn_faults *f);

/* Change @f into the next simpler kind of fault with a similar effect, such as a power loss into a kill.
 * Return: false if there is none. The result may lie outside the space. */
bool gn_fault_simplify(struct gn_drawn_fault *f);

/* Format @f as lines such as "  - {at: 2s, kill: n1, for: 1s}\n". Return: a string that the caller frees. */
char *gn_space_format(const struct gn_space *s, const struct gn_faults *f);

#endif
