/* SPDX-License-Identifier: MIT */
#include "live/checks/checks.h"

#include <string.h>

#include "live/checks/remote.h"

enum { TARGETS_MAX = 32 }; /* maximum number of addresses that one check pings */

struct evaluation {
	const struct gn_topology *t;
	struct gn_held_addresses *held; /* indexed by node; filled only for nodes that checks name */
	struct gn_ping *pings;
	size_t n_pings, cap_pings;
};

/* ---- choosing the pings ---- */

static bool is_target(const struct gn_check *c, const struct gn_held_addresses *h, size_t i)
{
	for (size_t k = 0; k < i; k++)
		if (!gn_ip_compare(&h->all[k].ip, &h->all[i].ip))
			return false;
	return !c->network.family || gn_ip_within(&h->all[i].ip, &c->network);
}

/* A node without an address reaches nothing, but does not show that the network blocks anything. */
static bool can_ping(const struct evaluation *e, const struct gn_check *c, struct gn_judgment *j)
{
	const enum gn_check_outcome outcome =
		c->claim == GN_CLAIM_REACHES ? GN_CHECK_FAILED : GN_CHECK_UNJUDGED;
	const struct gn_held_addresses *h = &e->held[c->other];
	const char *other = e->t->nodes[c->other].name;
	size_t n = 0;

	for (size_t i = 0; i < h->n && n <= TARGETS_MAX; i++)
		n += is_target(c, h, i);
	if (!e->held[c->node].n)
		gn_judge(j, outcome, "%s has no address", e->t->nodes[c->node].name);
	else if (!n)
		gn_judge(j, outcome, "%s has no %saddress", other, h->n ? "matching " : "");
	else if (n > TARGETS_MAX)
		gn_judge(j, GN_CHECK_UNJUDGED,
			 "%s has more than %d addresses, the most that a check can ping", other, TARGETS_MAX);
	return j->outcome == GN_CHECK_PASSED;
}

static int read_addresses(const struct gn_checks_options *o, uint32_t node, struct gn_held_addresses *ret,
			  struct gn_err *err)
{
	return o->dispatcher ? gn_remote_addresses_read(o, node, ret, err)
			     : gn_held_addresses_read(o->topology, o->network, node, ret, err);
}

static int prepare(struct evaluation *e, const struct gn_checks_options *o, uint32_t check,
		   struct gn_err *err)
{
	const struct gn_check *c = &e->t->checks[check];
	struct gn_held_addresses *own = &e->held[c->node], *theirs = &e->held[c->other];
	int r = own->n ? 0 : read_addresses(o, c->node, own, err);

	if (r == 0 && c->claim != GN_CLAIM_HAS_ADDRESS && !theirs->n)
		r = read_addresses(o, c->other, theirs, err);
	if (r < 0 || !gn_check_pings(c) || !can_ping(e, c, &(struct gn_judgment){ 0 }))
		return r;
	for (size_t i = 0; i < theirs->n; i++) {
		if (gn_grow(&e->pings, e->n_pings, &e->cap_pings, sizeof(*e->pings)))
			return gn_fail(err, -ENOMEM, "out of memory");
		if (is_target(c, theirs, i))
			e->pings[e->n_pings++] = (struct gn_ping){ check, c->node, c->other,
								   theirs->all[i].ip, .timeout = c->timeout };
	}
	return 0;
}

/* ---- evaluating the results ---- */

/* The outcome of a ping. The highest value among a check's pings decides the check. */
enum fate { NOT_SENT, LOST, NO_REPLY, OTHER_NODE, INCONCLUSIVE, OTHER_PATH, REACHED };

static enum fate fate_of(const struct gn_check *c, const struct gn_ping *p)
{
	const bool on_path = !c->path || (p->n_hops == c->n_path &&
					  !memcmp(p->hops, c->path, p->n_hops * sizeof(*p->hops)));

	if (p->got_answer && p->answered)
		return on_path ? REACHED : OTHER_PATH;
	if (p->inconclusive)
		return INCONCLUSIVE;
	if (p->got_answer)
		return OTHER_NODE;
	if (p->end == p->to)
		return NO_REPLY;
	return p->end == p->from ? NOT_SENT : LOST;
}

static int explain(const struct gn_topology *t, const struct gn_ping *p, enum fate fate, struct gn_err *why)
{
	const char *end = t->nodes[p->end].name;
	struct gn_word_list hops = { .n = 0 };
	char ip[GN_IP_TEXT];

	gn_ip_text(&p->ip, ip);
	switch (fate) {
	case NOT_SENT:
		return gn_fail(why, 0, "a ping to %s never leaves %s", ip, end);
	case LOST:
		return gn_fail(why, 0, "a ping to %s gets only as far as %s", ip, end);
	case NO_REPLY:
		return gn_fail(why, 0, "a ping to %s arrives, but no reply comes back", ip);
	case OTHER_NODE:
		return gn_fail(why, 0, "a ping to %s is answered by a node other than %s", ip,
			       t->nodes[p->to].name);
	case INCONCLUSIVE:
		return gn_fail(why, 0,
			       "the network is flooded with packets, which suggests a forwarding loop");
	case OTHER_PATH:
	case REACHED:
		break;
	}
	for (uint32_t i = 0; i < p->n_hops; i++)
		gn_word_list_add(&hops, t->nodes[p->hops[i]].name);
	return gn_fail(why, 0, "a ping to %s succeeds and travels %s%s", ip, hops.n ? "via " : "directly",
		       hops.text);
}

static enum fate best_fate(const struct evaluation *e, const struct gn_check *c, struct gn_err *why)
{
	enum fate best = NOT_SENT;

	for (const struct gn_ping *p = e->pings; p < e->pings + e->n_pings; p++) {
		if (&e->t->checks[p->check] != c || fate_of(c, p) < best)
			continue;
		best = fate_of(c, p);
		explain(e->t, p, best, why);
	}
	return best;
}

/* Return the lowest delay that the file sets from the node @from to @to, or GN_NEVER without a path. */
static gn_dur planned_delay(const struct gn_topology *t, uint32_t from, uint32_t to)
{
	GN_CLEANUP(gn_free_p) gn_dur *delays = malloc(t->n_nodes * sizeof(*delays));

	for (uint32_t v = 0; delays && v < t->n_nodes; v++)
		delays[v] = v == from ? gn_pair_shape_at(t, gn_pair_index(t, from, to)).delay : GN_NEVER;
	for (bool improved = delays; improved;) { /* Bellman-Ford */
		improved = false;
		for (uint32_t i = 0; i < 2 * t->n_links; i++) {
			const struct gn_link *l = &t->links[i / 2];
			const gn_dur near = delays[l->node[i % 2]], delay = l->shape[i % 2].delay;
			gn_dur *far = &delays[l->node[!(i % 2)]];

			if (near != GN_NEVER && near + delay < *far) {
				*far = near + delay;
				improved = true;
			}
		}
	}
	return delays ? delays[to] : GN_NEVER;
}

/* A reply takes two round trips, because address resolution precedes the ping. */
static bool is_too_far(const struct gn_topology *t, const struct gn_check *c)
{
	const gn_dur there = planned_delay(t, c->node, c->other);

	return there != GN_NEVER && 2 * (there + planned_delay(t, c->other, c->node)) >= c->timeout;
}

static void judge_pings(const struct evaluation *e, const struct gn_check *c, struct gn_judgment *j)
{
	struct gn_err why = { "" };

	if (!can_ping(e, c, j))
		return;
	const enum fate fate = best_fate(e, c, &why);

	if (c->claim == GN_CLAIM_REACHES ? fate != REACHED : fate > NO_REPLY)
		gn_judge(j, fate == INCONCLUSIVE ? GN_CHECK_UNJUDGED : GN_CHECK_FAILED, "%s", why.text);
	else if (c->claim == GN_CLAIM_DOES_NOT_REACH && is_too_far(e->t, c))
		gn_judge(j, GN_CHECK_UNJUDGED,
			 "the delay leaves a reply no time to arrive; raise the check's timeout");
}

static bool holds(const struct evaluation *e, const struct gn_check *c, struct gn_err *why)
{
	return c->claim == GN_CLAIM_HAS_ADDRESS	   ? gn_check_address(e->t, c, e->held, why)
	       : c->claim == GN_CLAIM_SAME_NETWORK ? gn_check_network(e->t, c, e->held, why)
						   : gn_check_vlan(e->t, c, why);
}

static int write_row(const struct evaluation *e, uint32_t check, struct gn_store *store, struct gn_err *err)
{
	const struct gn_check *c = &e->t->checks[check];
	struct gn_value values[GN_CHECK_COLUMNS];
	struct gn_judgment j = { 0 };
	struct gn_err why = { "" };
	const char *reason = c->failure_reason ? c->failure_reason : j.why;

	if (gn_check_pings(c))
		judge_pings(e, c, &j);
	else if (!c->failure_reason && !holds(e, c, &why))
		reason = why.text;
	return gn_store_row(store, GN_TABLE_GRADE, gn_check_row(e->t, check, reason, values), err);
}

int gn_checks_evaluate(const struct gn_checks_options *o, struct gn_store *store, struct gn_err *err)
{
	const struct gn_topology *t = o->topology;
	struct evaluation e = { .t = t, .held = calloc(t->n_nodes, sizeof(*e.held)) };
	int r = 0;

	if (!e.held)
		return gn_fail(err, -ENOMEM, "out of memory");
	for (uint32_t i = 0; r == 0 && i < t->n_checks; i++)
		r = t->checks[i].failure_reason || gn_check_is_bound(&t->checks[i]) ? 0
										    : prepare(&e, o, i, err);
	if (r == 0 && e.n_pings)
		r = gn_pings_run(o, e.pings, (uint32_t)e.n_pings, err);
	for (uint32_t i = 0; r == 0 && i < t->n_checks; i++)
		r = gn_check_is_bound(&t->checks[i]) ? 0 : write_row(&e, i, store, err);
	for (uint32_t v = 0; v < t->n_nodes; v++)
		free(e.held[v].all);
	free(e.held);
	free(e.pings);
	return r;
}
