/* SPDX-License-Identifier: MIT */
/* Examines whether one node reaches another. Silence alone proves nothing on a slow or lossy path. */
#include <string.h>

#include "judge/network.h"

enum { TARGETS_MAX = 32 }; /* maximum number of addresses that one check pings */

/* ---- choosing the pings ---- */

static bool is_target(const struct gn_check *c, const struct gn_held_addresses *h, size_t i)
{
	for (size_t k = 0; k < i; k++)
		if (!gn_ip_compare(&h->all[k].ip, &h->all[i].ip))
			return false;
	return !c->network.family || gn_ip_within(&h->all[i].ip, &c->network);
}

/* A node without an address reaches nothing, but does not show that the network blocks anything. */
static bool can_ping(const struct gn_probed_network *net, const struct gn_check *c, struct gn_evidence *e)
{
	struct gn_note *unaddressed = c->kind->claim == GN_CLAIM_REACHES ? &e->violation : &e->doubt;
	const struct gn_held_addresses *h = &net->held[c->other];
	const char *other = net->t->nodes[c->other].name;
	size_t n = 0;

	for (size_t i = 0; i < h->n && n <= TARGETS_MAX; i++)
		n += is_target(c, h, i);
	if (!net->held[c->node].n)
		gn_note(unaddressed, "%s has no address", net->t->nodes[c->node].name);
	else if (!n)
		gn_note(unaddressed, "%s has no %saddress", other, h->n ? "matching " : "");
	else if (n > TARGETS_MAX)
		gn_note(&e->doubt, "%s has more than %d addresses, the most that a check can ping", other,
			TARGETS_MAX);
	return !e->violation.exists && !e->doubt.exists;
}

void gn_choose_pings(struct gn_probed_network *net, uint32_t check)
{
	const struct gn_check *c = &net->t->checks[check];
	const struct gn_held_addresses *theirs = &net->held[c->other];

	if (!can_ping(net, c, &(struct gn_evidence){ 0 }))
		return;
	for (size_t i = 0; i < theirs->n; i++)
		if (is_target(c, theirs, i))
			*GN_APPEND(net->pings, net->n_pings, net->cap_pings) =
				(struct gn_ping){ check, c->node, c->other, theirs->all[i].ip,
						  .timeout = c->timeout };
}

/* ---- evaluating the results ---- */

/* The outcome of a ping. The highest value among a check's pings decides the check. Those from UNLUCKY to
 * INCONCLUSIVE prove nothing. */
enum fate { NOT_SENT, LOST, NO_REPLY, OTHER_NODE, UNLUCKY, LATE, INCONCLUSIVE, OTHER_PATH, REACHED };

/* The worst that the settings in force can do to a request and its reply. */
struct hazards {
	double delay; /* ns */
	bool loses, corrupts;
};

static void add_hazards(struct hazards *h, const struct gn_shape *s, bool queues)
{
	enum { PING_BITS = 128 * 8 }; /* with the headers of IPv6 and a tunnel */

	h->delay += (double)gn_shape_max_delay(s, queues) +
		    (s->rate_bps ? PING_BITS * 1e9 / (double)s->rate_bps : 0);
	h->loses |= s->loss_ppm || s->loss_model != GN_LOSS_RANDOM || s->corrupt_ppm;
	h->corrupts |= s->corrupt_ppm != 0;
}

/* Add the hazards of the packets of @p from the node @from to @to. Return: false if the network blocks them.
 */
static bool add_path(const struct gn_probed_network *net, const struct gn_ping *p, uint32_t from, uint32_t to,
		     struct hazards *h)
{
	const struct gn_topology *t = net->t;
	const struct gn_pair_effect pair =
		gn_pair_rules_find(gn_active_faults_pair_rules(net->faults), from, to);
	GN_CLEANUP(gn_free_p) bool *crossed = gn_alloc(2 * (size_t)t->n_links, sizeof(*crossed));
	struct gn_shape s = pair.delay ? gn_shape_of_pair(pair.delay) : (struct gn_shape){ 0 };

	if (gn_active_faults_powered_off(net->faults, from) ||
	    !gn_components_trace(net->reach, from, to, &p->ip, to != p->to, crossed))
		return false;
	s.loss_ppm = pair.loss_ppm;
	add_hazards(h, &s, false);
	if (gn_is_pairwise(t) &&
	    !gn_active_faults_shape(net->faults, gn_pair_index(t, from, to), 0, &s, NULL))
		add_hazards(h, &s, false);
	for (uint32_t d = 0; d < 2 * t->n_links; d++) {
		if (!crossed[d] || gn_active_faults_shape(net->faults, d, 0, &s, NULL))
			continue;
		if (pair.delay &&
		    !t->ethernet) /* the pair's delay replaces that of the link, except for ARP */
			s.delay = s.jitter = 0;
		add_hazards(h, &s, p->n_missing && !p->n_absorbed); /* the pings may be behind a backlog */
	}
	return true;
}

/* Return the fate of a ping without a reply. It proves something only if the network blocks the path, if a
 * node drops the packets, or if the path is quick and loses nothing. */
static enum fate fate_of_silence(const struct gn_probed_network *net, const struct gn_ping *p)
{
	const enum fate fate = p->end == p->to ? NO_REPLY : p->end == p->from ? NOT_SENT : LOST;
	struct hazards h = { 0 };

	if (!add_path(net, p, p->from, p->to, &h) || !add_path(net, p, p->to, p->from, &h))
		return fate;
	/* With ARP, a node may be waiting for its neighbor. One packet may have arrived as the capture ended.
	 */
	if (!net->t->ethernet && (!p->n_sent || (p->n_absorbed > 1 && !h.corrupts)))
		return fate;
	/* A reply takes two round trips if address resolution precedes the ping. */
	return 2 * h.delay >= (double)p->timeout ? LATE : h.loses ? UNLUCKY : fate;
}

static enum fate fate_of(const struct gn_probed_network *net, const struct gn_check *c,
			 const struct gn_ping *p)
{
	const bool on_path = !c->path || (p->n_hops == c->n_path &&
					  !memcmp(p->hops, c->path, p->n_hops * sizeof(*p->hops)));

	if (p->got_answer && p->answered)
		return on_path ? REACHED : OTHER_PATH;
	if (p->inconclusive)
		return INCONCLUSIVE;
	return p->got_answer ? OTHER_NODE : fate_of_silence(net, p);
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
	case UNLUCKY:
		return gn_fail(why, 0,
			       "a ping to %s gets no reply, but the loss on its path may explain that", ip);
	case LATE:
		return gn_fail(why, 0,
			       "the delay leaves a reply no time to arrive; raise the check's timeout");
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

static enum fate best_fate(const struct gn_probed_network *net, const struct gn_check *c, struct gn_err *why)
{
	enum fate best = NOT_SENT;

	for (const struct gn_ping *p = net->pings; p < net->pings + net->n_pings; p++) {
		if (&net->t->checks[p->check] != c)
			continue;
		const enum fate fate = fate_of(net, c, p);

		if (fate < best)
			continue;
		best = fate;
		explain(net->t, p, best, why);
	}
	return best;
}

void gn_examine_pings(const struct gn_probed_network *net, const struct gn_check *c, struct gn_evidence *e)
{
	struct gn_err why = { "" };

	if (!can_ping(net, c, e))
		return;
	const enum fate fate = best_fate(net, c, &why);

	if (c->kind->claim == GN_CLAIM_REACHES ? fate != REACHED : fate > NO_REPLY)
		gn_note(fate >= UNLUCKY && fate <= INCONCLUSIVE ? &e->doubt : &e->violation, "%s", why.text);
}
