/* SPDX-License-Identifier: MIT */
/* The actions of a schedule while they are worked out: each entry becomes as many as it takes. */
#ifndef GN_TOPO_SCHEDULE_H
#define GN_TOPO_SCHEDULE_H

#include "topo/planning.h"

struct gn_draft {
	struct gn_action action;
	struct gn_place place; /* of its entry */
	uint32_t number;       /* in order of writing */
};

/* As in struct gn_action. */
struct gn_moment {
	uint32_t after;
	gn_time at;
};

struct gn_schedule {
	struct gn_planning *p;
	struct gn_draft *drafts; /* owned */
	size_t n, cap;
	uint64_t n_targets; /* of all together */
	/* The entry at hand. */
	const struct gn_raw_action *raw;
	enum gn_verb verb;
	uint64_t index; /* its number: with the run's seed, what is random in it */
	uint32_t after; /* the command that raw->at counts from */
};

/* Add an action of the entry at hand: what it says in full. Return: 0, -ENOMEM, -E2BIG (with a mistake). */
int gn_schedule_add(struct gn_schedule *s, const struct gn_action *a);

/* The same for what ends the fault that was added last, and no other. */
int gn_schedule_add_end(struct gn_schedule *s, struct gn_action end);

/* An action, and, with `for:` and before the run's end, the one that ends it. */
int gn_schedule_add_lasting(struct gn_schedule *s, struct gn_action a, struct gn_action end);

/* What is to be done then or later never is: the run is over, or, with clock:
 * rounds, there is no round any more. */
gn_time gn_schedule_end(const struct gn_topology *t);

/* By the command that they follow, then by time; at the same time what ends is first, then as they were
 * added. */
void gn_schedule_sort(struct gn_schedule *s);

/* The nodes that are written, but for `run` gossiping ones; GN_NONE in what is none of them never. *ret is in
 * the plan's arena. Return: 0, also after a mistake, then *ret_n is 0; -ENOMEM. */
int gn_schedule_nodes(struct gn_schedule *s, const struct gn_field *written, const uint32_t **ret,
		      uint32_t *ret_n);

/* schedule_links.c and churn.c: verbs. Return: 0, also after a mistake, -ENOMEM, -E2BIG. */
int gn_schedule_set(struct gn_schedule *s);
int gn_schedule_links(struct gn_schedule *s); /* down, up, flap */
int gn_schedule_partition(struct gn_schedule *s);
int gn_schedule_check_links(struct gn_schedule *s, const struct gn_field *f); /* are there such links? */
int gn_schedule_churn(struct gn_schedule *s);				      /* after all that is no churn */

/* schedule_commands.c: before the entries of a file, and the verb. Return: as above. */
int gn_schedule_begin_commands(struct gn_schedule *s);
int gn_schedule_run(struct gn_schedule *s);

/* The schedule is not through before @at, counted as the time of the entry at hand. */
void gn_schedule_lasts(struct gn_schedule *s, gn_time at);

/* After the entries of a file: what `until: done` comes to. */
void gn_schedule_settle_end(struct gn_schedule *s);

/* Do values that are set go together with what is in force at that time? In the order of time. */
int gn_schedule_check_values(struct gn_schedule *s);

/* A value as it is written. Return: in the plan's arena, NULL without memory. */
const char *gn_schedule_text(struct gn_schedule *s, const struct gn_yaml *y);

#endif
