/* SPDX-License-Identifier: MIT */
/* Maintains the mesh: GRAFT and PRUNE of GossipSub v1.0, with the backoff and outbound quota of v1.1. */
#include "proto/gossipsub/gossipsub.h"

/* Heartbeats to wait after the end of a backoff, because the peer's backoff may have started later. */
enum { BACKOFF_SLACK = 2 };

static bool is_subscribed(const struct gn_gossipsub *g, const struct gn_gossipsub_peer *p)
{
	(void)g;
	return p->subscribed;
}

static bool in_mesh(const struct gn_gossipsub *g, const struct gn_gossipsub_peer *p)
{
	(void)g;
	return p->in_mesh;
}

static bool outbound_in_mesh(const struct gn_gossipsub *g, const struct gn_gossipsub_peer *p)
{
	return p->outbound && in_mesh(g, p);
}

static bool inbound_in_mesh(const struct gn_gossipsub *g, const struct gn_gossipsub_peer *p)
{
	return !p->outbound && in_mesh(g, p);
}

static bool is_eligible(const struct gn_gossipsub *g, const struct gn_gossipsub_peer *p)
{
	return p->subscribed && (!p->backoff || g->in->now > p->backoff + BACKOFF_SLACK * g->cluster->period);
}

static bool is_candidate(const struct gn_gossipsub *g, const struct gn_gossipsub_peer *p)
{
	return !p->in_mesh && is_eligible(g, p);
}

static bool is_outbound_candidate(const struct gn_gossipsub *g, const struct gn_gossipsub_peer *p)
{
	return p->outbound && is_candidate(g, p);
}

/*
 * A new mesh peer has missed the recent events and gets no more gossip, so it is told about them once. This
 * is an addition to the specification, without which events that precede the mesh could be lost.
 */
static void add_to_mesh(const struct gn_gossipsub *g, struct gn_gossipsub_peer *p)
{
	p->in_mesh = true;
	gn_gossipsub_announce(g, p);
}

static void graft(const struct gn_gossipsub *g, struct gn_gossipsub_peer *p)
{
	if (p->in_mesh)
		return;
	gn_gossipsub_send(g, p, GRAFT, NULL, 0);
	add_to_mesh(g, p);
}

void gn_gossipsub_on_prune(const struct gn_gossipsub *g, struct gn_gossipsub_peer *p)
{
	p->in_mesh = false;
	p->backoff = g->in->now + (uint64_t)g->cluster->parameters[BACKOFF];
}

static void prune(const struct gn_gossipsub *g, struct gn_gossipsub_peer *p)
{
	gn_gossipsub_send(g, p, PRUNE, NULL, 0);
	gn_gossipsub_on_prune(g, p);
}

void gn_gossipsub_on_graft(const struct gn_gossipsub *g, struct gn_gossipsub_peer *p)
{
	if (p->in_mesh)
		return;
	if (g->in->now < p->backoff ||
	    (!p->outbound && gn_gossipsub_count(g, in_mesh) >= setting(g, MESH_HIGH)))
		prune(g, p);
	else
		add_to_mesh(g, p);
}

/*
 * A joining member has no mesh in the specification, so its choice ignores the GRAFTs that it has received.
 * It waits for missing subscriptions until its second heartbeat, which is at least a period after its start.
 */
void gn_gossipsub_join(const struct gn_gossipsub *g)
{
	struct gn_gossipsub_head *h = g->head;

	if (h->joined || (!h->heartbeats && gn_gossipsub_count(g, is_subscribed) < h->n_peers))
		return;
	h->joined = true;
	gn_gossipsub_sample(g, setting(g, MESH_DEGREE), is_eligible, graft);
}

/* Prune @n random peers, but no outbound peer that the quota needs. */
static void shrink(const struct gn_gossipsub *g, uint32_t n)
{
	while (n--) {
		const bool above_quota = gn_gossipsub_count(g, outbound_in_mesh) > setting(g, MESH_OUTBOUND);

		gn_gossipsub_sample(g, 1, above_quota ? in_mesh : inbound_in_mesh, prune);
	}
}

void gn_gossipsub_maintain_mesh(const struct gn_gossipsub *g)
{
	gn_gossipsub_join(g);
	if (!g->head->joined)
		return;
	const uint32_t degree = gn_gossipsub_count(g, in_mesh);

	if (degree < setting(g, MESH_LOW))
		gn_gossipsub_sample(g, setting(g, MESH_DEGREE) - degree, is_candidate, graft);
	else if (degree > setting(g, MESH_HIGH))
		shrink(g, degree - setting(g, MESH_DEGREE));
	const uint32_t outbound = gn_gossipsub_count(g, outbound_in_mesh);

	if (outbound < setting(g, MESH_OUTBOUND))
		gn_gossipsub_sample(g, setting(g, MESH_OUTBOUND) - outbound, is_outbound_candidate, graft);
}
