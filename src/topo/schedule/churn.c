/* SPDX-License-Identifier: MIT */
/* Plans `churn`: nodes that are killed at random and restarted. The choices are drawn when the file is
 * loaded, so every run with the same seed has the same churn. */
#include "topo/schedule/active_faults.h"
#include "topo/schedule/schedule.h"

struct churn {
	struct gn_schedule *s;
	struct gn_active_faults *faults; /* tracks which nodes are stopped */
	const uint32_t *nodes;		 /* candidate nodes, in ascending order */
	uint32_t n;
	uint32_t *up; /* indexes into nodes of the running candidates, unordered */
	uint32_t n_up;
	uint32_t *at; /* by index into nodes: position in up, or GN_NONE */
	/* Replay cursors: into the other entries' actions, which are sorted by time, and into this entry's
	 * actions. */
	size_t n_others, next_other;
	size_t next_own;
};

static void mark_up(struct churn *c, uint32_t place)
{
	if (c->at[place] != GN_NONE)
		return;
	c->at[place] = c->n_up;
	c->up[c->n_up++] = place;
}

static void mark_down(struct churn *c, uint32_t place)
{
	uint32_t gap = c->at[place];

	if (gap == GN_NONE)
		return;
	c->at[place] = GN_NONE;
	c->up[gap] = c->up[--c->n_up];
	if (gap < c->n_up)
		c->at[c->up[gap]] = gap;
}

/* Apply an action to the set of running nodes. */
static void replay(struct churn *c, const struct gn_action *a)
{
	const char *note;

	if (a->selection) /* its nodes are not known yet */
		return;
	for (uint32_t i = 0; gn_fault_kind_of(a) == GN_FAULT_STOPPED && i < a->n_targets; i++) {
		const uint32_t *node =
			bsearch(&a->targets[i], c->nodes, c->n, sizeof(*c->nodes), gn_compare_ids);

		gn_active_faults_apply_node(c->faults, a, i, &note);
		if (!node)
			continue;
		if (gn_active_fault_at(c->faults, GN_FAULT_STOPPED, *node))
			mark_down(c, (uint32_t)(node - c->nodes));
		else
			mark_up(c, (uint32_t)(node - c->nodes));
	}
}

/* Return the next action to replay, or NULL. This entry's kills were replayed when they were drawn, and
 * its restarts are in the same order as its kills. */
static const struct gn_action *next_action(struct churn *c, bool *ret_own)
{
	const struct gn_schedule *s = c->s;

	while (c->next_own < s->n && s->drafts[c->next_own].action.what == GN_ACTION_KILL)
		c->next_own++;
	const struct gn_action *own = c->next_own < s->n ? &s->drafts[c->next_own].action : NULL;
	const struct gn_action *other = c->next_other < c->n_others ? &s->drafts[c->next_other].action : NULL;

	*ret_own = own && (!other || own->at < other->at);
	return *ret_own ? own : other;
}

static void replay_until(struct churn *c, gn_time t)
{
	const struct gn_action *next;
	bool own;

	while ((next = next_action(c, &own)) && next->at <= t) {
		replay(c, next);
		c->next_own += own;
		c->next_other += !own;
	}
}

/* Kill a random running node at time @t. */
static void draw_one(struct churn *c, gn_time t, struct gn_random *random)
{
	struct gn_schedule *s = c->s;
	uint32_t place = c->up[gn_random_below(random, c->n_up)];
	const char *target = gn_arena_format(&s->p->arena, "%s", GN_NODE_NAME(&s->p->t, c->nodes[place]));
	struct gn_action a = { .at = t,
			       .what = GN_ACTION_KILL,
			       .targets = &c->nodes[place],
			       .n_targets = 1,
			       .target = target,
			       .detail = "churn" };

	gn_schedule_add(s, &a);
	if (s->is_full)
		return;
	replay(c, &s->drafts[s->n - 1].action);
	a.what = GN_ACTION_RESTART;
	a.at = t + s->raw->down_for.number;
	if (s->raw->down_for.at && a.at < s->p->t.duration)
		gn_schedule_add_end(s, a);
}

/* Advance *t until a candidate runs again; this is valid because a Poisson process is memoryless. Return
 * false if no candidate ever runs again. */
static bool wait_for_one(struct churn *c, gn_time *t)
{
	const struct gn_action *next;
	bool own;

	while (!c->n_up && (next = next_action(c, &own))) {
		*t = next->at;
		replay_until(c, *t);
	}
	return c->n_up;
}

static void draw_all(struct churn *c)
{
	const struct gn_raw_action *raw = c->s->raw;
	const uint64_t seed = raw->seed.at ? raw->seed.number : c->s->p->t.seed;
	const gn_time end =
		raw->until.at ? GN_MIN(raw->until.number, c->s->p->t.duration) : c->s->p->t.duration;
	struct gn_random random = { gn_rand_seed(seed, GN_RAND_SCHEDULE, raw->seed.at ? 0 : c->s->index) };
	gn_time t = raw->at.number;

	while (!c->s->is_full && (t += gn_random_exponential(&random, raw->every.number)) < end) {
		replay_until(c, t);
		if (c->n_up)
			draw_one(c, t, &random);
		else if (!wait_for_one(c, &t))
			break;
	}
}

void gn_schedule_churn(struct gn_schedule *s)
{
	struct churn c = { .s = s };

	c.n = gn_schedule_nodes(s, &s->raw->verb[GN_ACTION_CHURN], &c.nodes);
	if (!c.n)
		return;
	if (s->raw->until.at && s->raw->until.number <= s->raw->at.number) {
		gn_value_error(s->p, s->raw->until.at,
			       "churn would end before it begins; \"until\" must be later than \"at\"");
		return;
	}
	gn_schedule_sort(s);
	c.next_own = s->n;
	/* Ignore actions that follow a different command, because their relative time is unknown. */
	for (size_t i = 0; i < s->n; i++) {
		c.next_other += s->drafts[i].action.after < s->after;
		c.n_others += s->drafts[i].action.after <= s->after;
	}
	GN_CLEANUP(gn_free_p) uint32_t *up = c.up = gn_alloc(c.n, sizeof(*up));
	GN_CLEANUP(gn_free_p) uint32_t *at = c.at = gn_alloc(c.n, sizeof(*at));

	c.faults = gn_active_faults_new(&s->p->t);
	for (uint32_t i = 0; i < c.n; i++) {
		c.at[i] = GN_NONE;
		mark_up(&c, i);
	}
	draw_all(&c);
	gn_active_faults_free(c.faults);
}
