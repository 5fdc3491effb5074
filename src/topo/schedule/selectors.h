/* SPDX-License-Identifier: MIT */
/*
 * Selectors: maps such as {state: leader} or {minority: etcd} that stand for nodes in a schedule entry.
 *
 * The code that plans a verb never sees a selector. When the topology is loaded, the entry is planned with
 * the candidates in place of the selectors, which validates it and gives the stand-in actions that struct
 * gn_action describes. When the entry is due, gn_selection_choose() picks the nodes, and gn_selection_plan()
 * plans the entry again with their names. An entry with a trigger is planned in the same way when the trigger
 * has fired, even if it has no selector.
 */
#pragma once

#include "config/yaml.h"
#include "topo/regions.h"
#include "topo/schedule/actions.h"
#include "topo/schedule/active_faults.h"

/* The nodes that a selector has chosen during a run. */
struct gn_chosen {
	const char *label;     /* the selector in words, such as "leader" or "random follower" */
	const uint32_t *nodes; /* in ascending order */
	uint32_t n;
	bool are_regions; /* the nodes are the routers of regions, and stand for all their nodes */
};

static inline bool gn_chosen_has(const struct gn_topology *t, const struct gn_chosen *c, uint32_t node)
{
	if (c->are_regions && t->nodes[node].region)
		node = t->nodes[node].region->router;
	return c->n && bsearch(&node, c->nodes, c->n, sizeof(node), gn_compare_ids);
}

struct gn_choice {
	const char *label;	    /* the labels of all selectors */
	const char *names;	    /* the nodes of all selectors, such as "n1, n4; n2" */
	const struct gn_chosen *of; /* by selector, in the order of the entry */
	uint32_t n;
};

/* Return the label of the first selector that chose @node, or NULL. @c may be NULL. */
static inline const char *gn_chosen_as(const struct gn_topology *t, const struct gn_choice *c, uint32_t node)
{
	for (uint32_t i = 0; c && i < c->n; i++)
		if (gn_chosen_has(t, &c->of[i], node))
			return c->of[i].label;
	return NULL;
}

enum {
	GN_SELECTORS_MAX = 64,	     /* in one entry */
	GN_CANDIDATES_MAX = 1000000, /* of one selector */
	GN_CHOSEN_PAIRS_MAX = 4096,  /* combinations of the two ends of links or paths */
};

/* Where in its entry a selector stands. */
enum gn_selector_role {
	GN_SELECTS_NODES, /* in a list of nodes */
	GN_SELECTS_END,	  /* as one end of links or paths */
	GN_SELECTS_PART,  /* in one of several sets of nodes, such as the parts of a partition */
};

struct gn_selector {
	const struct gn_yaml *written;
	enum gn_selector_role role;
	const char *label, *text;     /* in words and as written */
	const char *state;	      /* or NULL */
	bool is_triggered;	      /* it stands for the node that has fired the entry's trigger */
	const struct gn_name *groups; /* the candidates as nodes and groups */
	uint32_t n_groups;
	const uint32_t *candidates; /* in ascending order */
	uint32_t n_candidates;
	/* With `scope: region`, the candidates are the routers of the regions that hold these nodes. */
	const uint32_t *residents;
	uint32_t n_residents;
	uint32_t count; /* number of nodes to choose; 0 for all in the state */
};

/* A schedule entry that has selectors or a trigger, or that is a roll. */
struct gn_selection {
	const struct gn_program *upgrade; /* see struct gn_action */
	const struct gn_trigger *trigger; /* or NULL */
	const struct gn_yaml **values;	  /* the values of the entry's keys, except those that time it */
	uint32_t n_values;
	struct gn_selector *selectors;
	uint32_t n;
	/* The indexes of the selectors in the order in which they choose. Those with a state or with fewer
	 * candidates go first, so that the others do not take their only nodes. */
	uint8_t order[GN_SELECTORS_MAX];
	const uint32_t *named; /* the nodes that the entry names itself, in ascending order */
	uint32_t n_named;
	const char *text, *place; /* the entry without its timing; "FILE:LINE:COL" */
	uint64_t index;		  /* see struct gn_schedule */
	gn_dur within;		  /* how long the entry may wait for nodes in a state */
	/* The entries after this one up to @last_follower have no time of their own, and so wait with its
	 * first repetition, which is at @first_at. */
	uint32_t entry, last_follower;
	gn_time first_at;
};

/* Return whether an entry names @node itself, besides its selectors. */
static inline bool gn_selection_names(const struct gn_selection *s, uint32_t node)
{
	return s->n_named && bsearch(&node, s->named, s->n_named, sizeof(node), gn_compare_ids);
}

/* The condition of the nodes at the time of a choice. */
struct gn_node_view {
	const struct gn_active_faults *active;
	bool (*has_state)(const void *context, uint32_t node, const char *state); /* NULL: none has a state */
	bool (*has_exited)(const void *context, uint32_t node); /* NULL: only faults stop nodes */
	const void *context;
	uint32_t triggering; /* the node that has fired the entry's trigger, if it has one */
};

/**
 * gn_selection_choose() - choose the nodes for the selectors of an entry.
 * @stand_in: the stand-in action that is due, or NULL for a command.
 * @at: the planned time of this repetition, which is combined with the seed.
 * @arena: holds *@ret.
 *
 * Nodes that the verb can affect and that the entry does not use yet are preferred. Among equals, the choice
 * is uniformly random and depends only on the seed, the entry and @at.
 *
 * Return: 0, or -ENOENT with a message in @err if too few nodes are in a state.
 */
int gn_selection_choose(const struct gn_topology *t, const struct gn_selection *s,
			const struct gn_action *stand_in, gn_time at, const struct gn_node_view *view,
			struct gn_arena *arena, const struct gn_choice **ret, struct gn_err *err);

/* Rebuild a choice from its gn_choice.names. Return: 0 or -EINVAL. */
int gn_selection_recall(const struct gn_topology *t, const struct gn_selection *s, const char *names,
			struct gn_arena *arena, const struct gn_choice **ret);

/* Plan one repetition of an entry at the time @at for the nodes of @choice, which must outlive the actions.
 * Otherwise like gn_topology_plan_action(). */
int gn_selection_plan(const struct gn_topology *t, const struct gn_selection *s,
		      const struct gn_choice *choice, gn_time at, struct gn_actions *ret, struct gn_err *err);

/* ---- for the planning of the schedule ---- */

struct gn_schedule;

/* Return whether a decoded schedule entry has a selector. */
struct gn_raw_action;
bool gn_has_selectors(const struct gn_raw_action *raw);

/* List the nodes of @groups in ascending order. *@ret_n is 0 if there are more than GN_CANDIDATES_MAX. */
struct gn_planning;
void gn_list_nodes(struct gn_planning *p, const struct gn_name *groups, uint32_t n_groups,
		   const uint32_t **ret, uint32_t *ret_n);

/* Validate the selectors and the trigger of the entry @s->raw, and set @s->selection. Return false after
 * reporting an error. */
bool gn_schedule_read_selectors(struct gn_schedule *s);

/* Add the stand-in actions, or the command, for one repetition of the entry @s->raw. */
void gn_schedule_stand_ins(struct gn_schedule *s);
