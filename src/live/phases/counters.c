/* SPDX-License-Identifier: MIT */
/* Packs the nodes' counters for a control client. They are read from shared memory, so that the nodes do no
 * extra work. */
#include "live/phases/emulation.h"

/* The keys of table node_stat, preceded by two booleans. */
static const char *const keys[] = {
	"alive",      "paused",		"informed",	"datagrams_sent",    "datagrams_received",
	"bytes_sent", "bytes_received", "packets_sent", "packet_bytes_sent", "timer_lateness_p99_ns",
	NULL,
};

enum {
	N_KEYS = GN_ARRAY_LEN(keys) - 1,
	CHUNK = 700, /* processes per message of GN_MESSAGE_MAX bytes */
};

#define UNKNOWN UINT64_MAX

_Static_assert(CHUNK *(4 + 8 * N_KEYS) + 1000 < GN_MESSAGE_MAX, "a chunk must fit into one message");

static uint64_t read_count(const _Atomic uint64_t *of)
{
	return atomic_load_explicit(of, memory_order_relaxed);
}

static uint64_t lateness(const struct gn_counters *c)
{
	uint64_t buckets[GN_LATENESS_BUCKETS];

	for (unsigned b = 0; b < GN_LATENESS_BUCKETS; b++)
		buckets[b] = atomic_load_explicit(&c->lateness[b], memory_order_relaxed);
	const int64_t p99 = gn_lateness_quantile(buckets, 99);

	return p99 < 0 ? UNKNOWN : GN_MIN((uint64_t)p99, read_count(&c->lateness_max));
}

/* @process: index in gossip.members. */
static void pack_node(const struct gn_nodes *n, uint32_t process, struct gn_pack *p)
{
	const uint32_t node = n->topology->gossip.members[process];
	const struct gn_node_process *runs = &n->processes[node];
	const struct gn_counters *c = &gn_shared_slice(&n->shared, process)->counters;
	const bool gossips = gn_gossips(n->topology, node), alive = runs->pid && !runs->ending;
	/* the process reports the events that it knows */
	const bool reports_events = process < n->topology->gossip.n_members;
	const uint64_t values[N_KEYS] = {
		alive,
		alive && runs->paused,
		!reports_events ? UNKNOWN
		: alive		? read_count(&c->informed)
				: 0,
		gossips ? read_count(&c->datagrams_sent) : UNKNOWN,
		gossips ? read_count(&c->datagrams_received) : UNKNOWN,
		gossips ? read_count(&c->bytes_sent) : UNKNOWN,
		gossips ? read_count(&c->bytes_received) : UNKNOWN,
		gossips ? UNKNOWN : read_count(&c->packets_sent),
		gossips ? UNKNOWN : read_count(&c->packet_bytes_sent),
		lateness(c),
	};

	gn_pack_u32(p, node + 1);
	for (int i = 0; i < N_KEYS; i++)
		gn_pack_u64(p, values[i]);
}

/* Return the time since the start of the run; it stops advancing when the run ends. */
static gn_dur elapsed(const struct gn_nodes *n)
{
	const struct gn_control *c = gn_shared_control(&n->shared);
	const gn_time start = atomic_load_explicit(&c->start, memory_order_relaxed);
	const gn_time ended = atomic_load_explicit(&c->ended, memory_order_relaxed),
		      now = ended ? ended : gn_now();

	return start && now > start ? now - start : 0;
}

void gn_emulation_count(void *context, uint32_t first, struct gn_pack *p)
{
	const struct gn_nodes *n = &((const struct emulation *)context)->nodes;
	const struct gn_gossip *g = &n->topology->gossip;
	const uint32_t end = first < g->n_runners ? GN_MIN(first + CHUNK, g->n_runners) : first;

	gn_pack_u32(p, end < g->n_runners ? end : 0);
	gn_pack_u64(p, elapsed(n));
	gn_pack_strings(p, (char *const *)keys);
	for (; first < end; first++)
		/* Skip a program that runs beside a gossip process, because its node is already packed. */
		if (first < g->n_members || !gn_gossips(n->topology, g->members[first]))
			pack_node(n, first, p);
}
