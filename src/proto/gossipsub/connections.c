/* SPDX-License-Identifier: MIT */
/*
 * The connections of GossipSub. Two members are connected if the overlay lists either as a peer of the other.
 * The member that lists the other has dialed; if both do, a hash of the pair decides.
 *
 * Unless the overlay is full, the shared memory holds members + 1 offsets, followed by the
 * connections of each member.
 */
#include "proto/gossipsub/gossipsub.h"

enum {
	/* Every member gets memory for as many peers as the member with the most. This limits the total. */
	PEER_SLOTS_MAX = 1 << 23,
	MEMBERS_MAX = 1 << 20,
	BLOCK = 1 << 14, /* members whose connections are counted in one pass */
};

/* Return true if the overlay lists @peer as a peer of @member. */
static bool lists(const struct gn_cluster *c, uint32_t member, uint32_t peer)
{
	if (!c->peers)
		return true;
	for (uint32_t low = c->first_peer[member], high = c->first_peer[member + 1]; low < high;) {
		const uint32_t middle = low + (high - low) / 2;

		if (c->peers[middle] == peer)
			return true;
		if (c->peers[middle] < peer)
			low = middle + 1;
		else
			high = middle;
	}
	return false;
}

static bool dials(const struct gn_cluster *c, uint32_t member, uint32_t peer)
{
	const uint64_t pair = member < peer ? (uint64_t)member << 32 | peer : (uint64_t)peer << 32 | member;

	if (!lists(c, member, peer))
		return false;
	return !lists(c, peer, member) || (gn_hash(c->seed, pair) & 1) == (member < peer);
}

/* Return true if c->peers[@i], in the list of @member, is the one entry that stands for a connection. */
static bool is_connection(const struct gn_cluster *c, uint32_t member, uint32_t i)
{
	const bool repeated = i > c->first_peer[member] && c->peers[i] == c->peers[i - 1];

	return !repeated && c->peers[i] != member && dials(c, member, c->peers[i]);
}

/* Add the number of connections of each of the @n members from @first on to @counts. */
static void count_connections(const struct gn_cluster *c, uint32_t first, uint32_t n, uint32_t *counts)
{
	for (uint32_t m = 0; m < c->members; m++) {
		for (uint32_t i = c->first_peer[m]; i < c->first_peer[m + 1]; i++) {
			const uint32_t near = m - first, far = c->peers[i] - first;

			if ((near >= n && far >= n) || !is_connection(c, m, i))
				continue;
			if (near < n)
				counts[near]++;
			if (far < n)
				counts[far]++;
		}
	}
}

/* gn_protocol.sizes() needs the result and cannot allocate memory, so the members are counted in blocks. */
bool gn_gossipsub_max_peers(const struct gn_cluster *c, uint32_t *ret)
{
	const uint32_t limit = PEER_SLOTS_MAX / c->members;

	*ret = c->peers ? 0 : c->members - 1;
	if (c->members > MEMBERS_MAX)
		return false;
	for (uint32_t first = 0; c->peers && first < c->members && *ret <= limit; first += BLOCK) {
		uint32_t counts[BLOCK] = { 0 };

		count_connections(c, first, BLOCK, counts);
		for (uint32_t i = 0; i < BLOCK; i++)
			*ret = counts[i] > *ret ? counts[i] : *ret;
	}
	return *ret <= limit;
}

size_t gn_gossipsub_connections_size(const struct gn_cluster *c)
{
	return c->peers ? (c->members + 1 + 2 * (size_t)c->first_peer[c->members]) * sizeof(uint32_t) : 0;
}

void gn_gossipsub_connect(const struct gn_cluster *c, void *shared)
{
	if (!c->peers)
		return;
	uint32_t *first = shared, *connections = first + c->members + 1;

	/* Each offset starts at the end of its list, and moves to the start as the list is filled. */
	count_connections(c, 0, c->members, first);
	for (uint32_t m = 0; m < c->members; m++)
		first[m + 1] += first[m];
	for (uint32_t m = c->members; m--;) {
		for (uint32_t i = c->first_peer[m + 1]; i-- > c->first_peer[m];) {
			if (is_connection(c, m, i)) {
				connections[--first[m]] = c->peers[i];
				connections[--first[c->peers[i]]] = m;
			}
		}
	}
}

uint32_t gn_gossipsub_n_peers(const struct gn_cluster *c, uint32_t member)
{
	const uint32_t *first = c->shared;

	return c->peers ? first[member + 1] - first[member] : c->members - 1;
}

void gn_gossipsub_list_peers(const struct gn_gossipsub *g)
{
	const struct gn_cluster *c = g->cluster;
	const uint32_t self = g->in->self, *first = c->shared;

	for (uint32_t i = 0; i < g->head->n_peers; i++) {
		const uint32_t member = c->peers ? first[c->members + 1 + first[self] + i] : i + (i >= self);
		uint32_t at = i;

		for (; at && g->peers[at - 1].member > member; at--)
			g->peers[at] = g->peers[at - 1];
		g->peers[at] =
			(struct gn_gossipsub_peer){ .member = member, .outbound = dials(c, self, member) };
	}
}

struct gn_gossipsub_peer *gn_gossipsub_find(const struct gn_gossipsub *g, uint32_t member)
{
	for (uint32_t low = 0, high = g->head->n_peers; low < high;) {
		const uint32_t middle = low + (high - low) / 2;

		if (g->peers[middle].member == member)
			return &g->peers[middle];
		if (g->peers[middle].member < member)
			low = middle + 1;
		else
			high = middle;
	}
	return NULL;
}

uint32_t gn_gossipsub_count(const struct gn_gossipsub *g, gn_gossipsub_filter *filter)
{
	uint32_t n = 0;

	for (uint32_t i = 0; i < g->head->n_peers; i++)
		n += filter(g, &g->peers[i]);
	return n;
}

/* Selection sampling (Knuth, TAOCP volume 2, section 3.4.2, algorithm S). */
void gn_gossipsub_sample(const struct gn_gossipsub *g, uint32_t n, gn_gossipsub_filter *filter,
			 gn_gossipsub_action *action)
{
	uint32_t left = gn_gossipsub_count(g, filter);

	for (struct gn_gossipsub_peer *p = g->peers; n && left; p++) {
		if (filter(g, p) && gn_random_below(g->in->random, left--) < n) {
			action(g, p);
			n--;
		}
	}
}
