/* SPDX-License-Identifier: MIT */
/* Writes the nodes' statistics at the end of a run: their counters become rows of run.db and measures of
 * fidelity. The measures leave out intended effects, such as the lateness of a throttled node. */
#include <string.h>

#include "live/collector/collector.h"
#include "live/node/gossip/streams.h"
#include "util/printable.h"

/* Even an idle machine may stall a process for this long, regardless of the gossip period. */
#define STALL_ALLOWANCE (50.0 * GN_MSEC)

enum { OF_GOSSIP = 1, OF_PROGRAM = 2, OF_ALL = 3, OF_MAELSTROM = 4 };

#define COUNTER(field, of)                                           \
	{                                                            \
#field, offsetof(struct gn_counters, field), OF_##of \
	}

static const struct {
	const char *key;
	size_t offset;
	int of; /* kinds of process to which the counter applies */
} counters[] = {
	COUNTER(datagrams_sent, GOSSIP),
	COUNTER(datagrams_received, GOSSIP),
	COUNTER(bytes_sent, GOSSIP),
	COUNTER(bytes_received, GOSSIP),
	COUNTER(malformed, GOSSIP),
	COUNTER(send_errors, GOSSIP),
	COUNTER(socket_drops, GOSSIP),
	COUNTER(log_dropped, ALL),
	COUNTER(calls, GOSSIP),
	COUNTER(timers, GOSSIP),
	COUNTER(informed, ALL),
	COUNTER(ignored, GOSSIP),
	COUNTER(packets_sent, PROGRAM),
	COUNTER(packet_bytes_sent, PROGRAM),
	COUNTER(lines_left_out, PROGRAM),
	COUNTER(messages_sent, MAELSTROM),
	COUNTER(messages_received, MAELSTROM),
	COUNTER(messages_lost, MAELSTROM),
	COUNTER(messages_misaddressed, MAELSTROM),
	COUNTER(messages_invalid, MAELSTROM),
	{ "phase_ns", offsetof(struct gn_counters, phase), OF_GOSSIP },
	{ "timer_lateness_max_ns", offsetof(struct gn_counters, lateness_max), OF_ALL },
};

static uint64_t counter(const struct gn_counters *c, size_t i)
{
	const void *at = (const char *)c + counters[i].offset;

	return atomic_load_explicit((const _Atomic uint64_t *)at, memory_order_relaxed);
}

/* A throttled node's links are excluded from the delay check, because a datagram may have waited after it was
 * timestamped. */
void gn_collector_throttled(struct gn_collector *c, uint32_t runner)
{
	const struct gn_topology *t = c->topology;
	const uint32_t node = t->gossip.members[runner];
	const struct gn_node *n = &t->nodes[node];

	c->lifetimes[runner].limited = true;
	if (n->program) /* it may run beside the gossip process */
		c->lifetimes[gn_runner_of(t, node)].limited = true;
	for (uint32_t i = 0; i < n->n_ports; i++) {
		const struct gn_port *port = &t->ports[n->first_port + i];

		gn_delays_change(&c->delays, 2 * port->link + port->end, 0);
	}
}

/* Add a node's timer lateness to the fidelity measures. The caller skips CPU-limited nodes, whose lateness
 * is intended. */
static void measure_lateness(const struct gn_collector *c, uint32_t member, uint64_t own[GN_LATENESS_BUCKETS],
			     struct gn_measures *measures)
{
	const struct gn_counters *n = &gn_shared_slice(c->shared, member)->counters;
	const char *name = c->topology->nodes[c->topology->gossip.members[member]].name;

	gn_measure_keep_worst(&measures->of[GN_MEASURE_STALLED],
			      (double)atomic_load_explicit(&n->stalled, memory_order_relaxed),
			      STALL_ALLOWANCE, name);
	if (gn_lateness_quantile(own, 50) < 0)
		return;
	gn_measure_keep_worst(&measures->of[GN_MEASURE_TIMER_LATENESS_NODE],
			      (double)gn_lateness_quantile(own, 50), 0, name);
	gn_measure_keep_worst(&measures->of[GN_MEASURE_TIMER_LATENESS_MAX],
			      (double)atomic_load_explicit(&n->lateness_max, memory_order_relaxed), 0, name);
}

static void write_node_stats(struct gn_collector *c, uint32_t member, uint64_t all[GN_LATENESS_BUCKETS],
			     struct gn_measures *measures)
{
	struct gn_counters *n = &gn_shared_slice(c->shared, member)->counters;
	const uint32_t node = c->topology->gossip.members[member];
	uint64_t own[GN_LATENESS_BUCKETS];

	if (c->lifetimes[member].gone) /* a dead member knows no events */
		atomic_store_explicit(&n->informed, 0, memory_order_relaxed);
	const bool both = gn_gossips(c->topology, node) && c->topology->nodes[node].program;
	const bool gossip = member < c->topology->gossip.n_members && gn_gossips(c->topology, node);
	const int of = gossip			       ? OF_GOSSIP
		       : c->topology->gossip.maelstrom ? OF_PROGRAM | OF_MAELSTROM
						       : OF_PROGRAM;

	for (size_t i = 0; i < GN_ARRAY_LEN(counters); i++) {
		/* `informed` is unknown for a program that does not report its events. */
		if (!(counters[i].of & of) || (both && !gossip && counters[i].of == OF_ALL) ||
		    (member >= c->topology->gossip.n_members && !strcmp(counters[i].key, "informed")))
			continue;
		gn_store_node_stat(c->store, node, counters[i].key, (int64_t)counter(n, i));
	}
	for (unsigned b = 0; b < GN_LATENESS_BUCKETS; b++) {
		own[b] = atomic_load_explicit(&n->lateness[b], memory_order_relaxed);
		all[b] += c->lifetimes[member].limited ? 0 : own[b];
	}
	if (!c->lifetimes[member].limited)
		measure_lateness(c, member, own, measures);
	const int64_t p99 = gn_lateness_quantile(own, 99);
	const int64_t max = (int64_t)atomic_load_explicit(&n->lateness_max, memory_order_relaxed);

	if (p99 < 0 || (both && !gossip))
		return;
	/* The upper bound of a histogram bucket may exceed the true maximum. */
	gn_store_node_stat(c->store, node, "timer_lateness_p99_ns", GN_MIN(p99, max));
}

/* Return the sum of a counter over all nodes. */
static double total(const struct gn_collector *c, const char *key)
{
	uint64_t sum = 0;

	for (size_t i = 0; i < GN_ARRAY_LEN(counters); i++) {
		if (strcmp(counters[i].key, key))
			continue;
		for (uint32_t m = 0; m < c->shared->n; m++)
			sum += counter(&gn_shared_slice(c->shared, m)->counters, i);
	}
	return (double)sum;
}

static bool corrupts(const struct gn_collector *c)
{
	const struct gn_topology *t = c->topology;

	for (uint32_t d = 0; d < 2 * t->n_links; d++)
		if (t->links[d / 2].shape[d % 2].corrupt_ppm)
			return true;
	return c->fields_set & GN_SHAPE_CORRUPT;
}

/* Count unintended socket drops. Sockets also drop corrupted datagrams, and a paused node's receive buffer
 * eventually overflows; the user asked for both. */
static void measure_socket_drops(const struct gn_collector *c, struct gn_measure *ret)
{
	ret->value = 0;
	for (uint32_t m = 0; m < c->shared->n; m++) {
		struct gn_slice *s = gn_shared_slice(c->shared, m);

		if (!atomic_load_explicit(&s->orders.resumed, memory_order_relaxed))
			ret->value +=
				(double)atomic_load_explicit(&s->counters.socket_drops, memory_order_relaxed);
	}
	if (corrupts(c)) {
		ret->allowance = INFINITY;
		ret->detail = "links corrupt datagrams";
	}
}

double gn_collector_missing(const struct gn_collector *c, double *ret_sent)
{
	bool ended = c->before != NULL; /* a member was restarted */
	double received = total(c, "datagrams_received");

	*ret_sent = total(c, "datagrams_sent");
	for (uint32_t m = 0; m < c->topology->gossip.n_members; m++) {
		const struct gn_counters *n = &gn_shared_slice(c->shared, m)->counters;

		ended |= c->lifetimes[m].gone;
		*ret_sent -= (double)atomic_load_explicit(&n->tcp_sent, memory_order_relaxed);
		received -= (double)atomic_load_explicit(&n->tcp_received, memory_order_relaxed);
	}
	return ended || c->topology->gossip.by_programs ? NAN
							: *ret_sent - received - total(c, "socket_drops");
}

/* Store an example of a Maelstrom message to an unknown node, if there was one. */
static void write_misaddressed(const struct gn_collector *c)
{
	const struct gn_gossip *g = &c->topology->gossip;
	char text[128];

	for (uint32_t m = 0; g->maelstrom && m < g->n_members; m++) {
		const struct gn_counters *n = &gn_shared_slice(c->shared, m)->counters;

		if (!*n->unknown_destination)
			continue;
		snprintf(text, sizeof(text), "from node %.32s to %.*s (the IDs are n0 to n%u)",
			 c->topology->nodes[g->members[m]].name, (int)sizeof(n->unknown_destination),
			 n->unknown_destination, g->n_members - 1);
		gn_make_printable(text);
		gn_store_meta(c->store, "misaddressed", text);
		return;
	}
}

static void write_message_counts(const struct gn_collector *c)
{
	const struct gn_gossip *g = &c->topology->gossip;
	const uint32_t n = gn_has_streams(c->topology) ? g->n_members : 0;

	for (uint32_t m = 0; m < n; m++)
		gn_store_message_counts(c->store, g->members[m], g->protocol->message_kinds,
					gn_shared_slice(c->shared, m)->counters.messages);
}

void gn_collector_write_stats(struct gn_collector *c, struct gn_measures *measures)
{
	uint64_t all[GN_LATENESS_BUCKETS] = { 0 };

	for (uint32_t m = 0; m < c->shared->n; m++)
		write_node_stats(c, m, all, measures);
	measures->of[GN_MEASURE_RECORDS_LOST].value =
		total(c, "log_dropped") + (double)(c->refused + c->dropped);
	measure_socket_drops(c, &measures->of[GN_MEASURE_SOCKET_DROPS]);
	measures->of[GN_MEASURE_SEND_ERRORS].value = total(c, "send_errors");
	if (c->nodes_drop)
		measures->of[GN_MEASURE_SEND_ERRORS].allowance = total(c, "send_errors");
	const double max = measures->of[GN_MEASURE_TIMER_LATENESS_MAX].value;
	int64_t p99 = gn_lateness_quantile(all, 99);

	if (p99 > max)
		p99 = (int64_t)max;
	if (p99 >= 0)
		measures->of[GN_MEASURE_TIMER_LATENESS_P99].value = (double)p99;
	write_message_counts(c);
	write_misaddressed(c);
	gn_notices_write(&c->notices, c->store);
	if (p99 >= 0)
		gn_store_meta_int(c->store, "timer_lateness_p99_ns", p99);

	if (c->refused)
		gn_store_meta_int(c->store, "records_refused", (int64_t)c->refused);
	gn_delays_compare(&c->delays, measures);
}
