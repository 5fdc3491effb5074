/* SPDX-License-Identifier: MIT */
#include "sim/fragments.h"

#include <search.h>

/* The defaults of the sysctls with the same names in net.ipv4 and net.ipv4.route. */
#define IPFRAG_TIME	(30 * GN_SEC)
#define IPFRAG_MAX_DIST 64
#define MTU_EXPIRES	(600 * GN_SEC)
#define MIN_PMTU	552

/* The fragments of one datagram that have arrived so far. */
struct queue {
	struct queue *next;
	gn_time expires;
	uint32_t last_fragment; /* pair.fragments at the latest arrival */
	uint16_t id, bytes;
	/* one bit per fragment offset, which counts in units of 8 bytes */
	uint64_t offsets[(GN_DATAGRAM_MAX + GN_SIM_UDP_BYTES) / 8 / 64 + 1];
};

struct pair {
	uint64_t key;
	/* State of the source. */
	gn_time mtu_expires;
	uint16_t mtu, next_id;
	bool locked; /* the path MTU is below MIN_PMTU, so routers must fragment */
	/* State of the destination. */
	uint32_t fragments; /* number received */
	struct queue *queues;
};

static int compare_pairs(const void *a, const void *b)
{
	const struct pair *x = a, *y = b;

	return (x->key > y->key) - (x->key < y->key);
}

/* Return NULL if the pair does not exist and @create is false. */
static struct pair *find_pair(struct gn_sim_fragments *f, const struct gn_sim_ip *ip, bool create)
{
	const struct pair wanted = { .key = (uint64_t)ip->source << 32 | ip->destination };
	struct pair *const *found = tfind(&wanted, &f->pairs, compare_pairs);

	if (found || !create)
		return found ? *found : NULL;
	struct pair *p = gn_memdup(&wanted, sizeof(wanted));

	if (!tsearch(p, &f->pairs, compare_pairs))
		gn_out_of_memory();
	return p;
}

static void remove_queue(struct queue **link)
{
	struct queue *q = *link;

	*link = q->next;
	free(q);
}

static void free_pair(void *pair)
{
	struct pair *p = pair;

	while (p->queues)
		remove_queue(&p->queues);
	free(p);
}

void gn_sim_fragments_done(struct gn_sim_fragments *f)
{
	tdestroy(f->pairs, free_pair);
	f->pairs = NULL;
}

void gn_sim_fragments_send(struct gn_sim_fragments *f, struct gn_sim_ip *ip, gn_time now, uint32_t *mtu)
{
	const uint32_t size = GN_SIM_IP_BYTES + ip->total;
	struct pair *p = find_pair(f, ip, size > *mtu);

	if (!p)
		return;
	const bool learned = now < p->mtu_expires;

	if (learned)
		*mtu = GN_MIN(*mtu, p->mtu);
	ip->may_fragment = size > *mtu || (learned && p->locked);
	if (ip->may_fragment)
		ip->id = ++p->next_id;
}

/* The kernel's __ip_rt_update_pmtu(). */
static void learn_mtu(struct pair *p, uint16_t mtu, gn_time now)
{
	if (now < p->mtu_expires && (p->locked || p->mtu <= mtu))
		return;
	p->locked = mtu < MIN_PMTU;
	p->mtu = p->locked ? MIN_PMTU : mtu;
	p->mtu_expires = now + MTU_EXPIRES;
}

/* Return the list position of the queue for @id, or the end of the list. Queues that can no longer be
 * completed are removed on the way, which limits the list to about IPFRAG_MAX_DIST entries. */
static struct queue **find_queue(struct pair *p, uint16_t id, gn_time now)
{
	struct queue **link = &p->queues;

	while (*link) {
		if (now >= (*link)->expires || p->fragments - (*link)->last_fragment > IPFRAG_MAX_DIST)
			remove_queue(link);
		else if ((*link)->id == id)
			break;
		else
			link = &(*link)->next;
	}
	return link;
}

/* The kernel's ip_frag_queue(). Paths are fixed, so two fragments are either duplicates or disjoint. */
static bool reassemble(struct pair *p, const struct gn_sim_ip *ip, uint32_t size, gn_time now)
{
	const uint32_t unit = ip->offset / 8u;
	const uint64_t bit = UINT64_C(1) << unit % 64;

	p->fragments++;
	struct queue **link = find_queue(p, ip->id, now), *q = *link;

	if (!q) {
		q = *link = gn_alloc(1, sizeof(*q));
		*q = (struct queue){ .expires = now + IPFRAG_TIME, .id = ip->id };
	}
	q->last_fragment = p->fragments;
	if (q->offsets[unit / 64] & bit)
		return false;
	q->offsets[unit / 64] |= bit;
	q->bytes = (uint16_t)(q->bytes + size);
	if (q->bytes < ip->total)
		return false;
	remove_queue(link);
	return true;
}

bool gn_sim_fragments_receive(struct gn_sim_fragments *f, const struct gn_sim_ip *ip, uint32_t size,
			      gn_time now)
{
	if (!ip->mtu && size == ip->total)
		return true;
	struct pair *p = find_pair(f, ip, true);

	if (!ip->mtu)
		return reassemble(p, ip, size, now);
	learn_mtu(p, ip->mtu, now);
	return false;
}
