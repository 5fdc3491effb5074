/* SPDX-License-Identifier: MIT */
/*
 * Fuzz the sampler's accounting of packets that a program forges. The input is a sequence of records: one
 * byte each for the length, the flags, the number of repetitions and the offset of a byte that each
 * repetition increments, and then the headers that follow the Ethernet header.
 */
#include <linux/if_ether.h>
#include <string.h>

#include "live/features/usage/tcp_events.h"
#include "topo/load/load.h"

enum { HEADER = 4, PACKET_BYTES = 100 };
enum { ROUTER = 3 }; /* the last node; it is the only one whose packets may be left out */
enum { NODE_MASK = 3, TYPE_SHIFT = 2, FLUSH = 16 };

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static struct gn_topology *topology;
/* All inputs share one table, because allocating it takes far longer than an input. */
static struct gn_flows *flows;
static struct gn_tcp_events events;

static void require(bool holds)
{
	if (!holds)
		abort();
}

static void set_up(void)
{
	static const char text[] =
		"lan: ethernet\n"
		"nodes: [{name: a}, {name: b}, {name: c}, {name: r, kind: router}]\n"
		"links:\n"
		"- {between: [a, b], a: {ip: [10.0.0.1/24, 'fd00::1/64']}, b: {ip: [10.0.0.2/24, 'fd00::2/64']}}\n"
		"- {between: [c, r], a: {ip: 10.0.1.1/24}, b: {ip: 10.0.1.2/24}}\n";
	struct gn_diag_lines errors = { 0 };

	require(!gn_topology_load_text(&(struct gn_load_options){ .file = "t.yaml" }, text, strlen(text),
				       gn_limits_default(), &topology, &errors) &&
		topology);
	flows = gn_flows_new(topology);
	require(flows);
}

/* Return: the number of packets that must appear in the table. */
static uint64_t add_record(const uint8_t *record, uint32_t length)
{
	static const uint16_t types[] = { ETH_P_IP, ETH_P_IPV6, ETH_P_ARP, ETH_P_8021Q };
	/* A copy of the exact size lets the sanitizer see a read beyond the headers. */
	GN_CLEANUP(gn_free_p) uint8_t *header = malloc(length);
	const struct gn_sent_packet p = { .node = record[1] & NODE_MASK,
					  .ethertype = types[record[1] >> TYPE_SHIFT & 3],
					  .size = PACKET_BYTES,
					  .header = header,
					  .header_size = length,
					  .count = 1 };

	require(header);
	memcpy(header, record + HEADER, length);
	for (unsigned i = 0; i <= record[2]; i++) {
		const struct gn_tcp_segment segment = gn_flows_add(flows, &p);

		require(!segment.header || gn_tcp_events_add(&events, &segment, 0) < GN_TCP_EVENTS);
		if (record[3] < length)
			header[record[3]]++;
	}
	return p.node == ROUTER ? 0 : record[2] + 1u;
}

static void take(void *context, const struct gn_flow *flow)
{
	uint64_t *pending = context;
	char buf[8];

	require(flow->src < topology->n_nodes && (flow->dst < topology->n_nodes || flow->dst == GN_NONE));
	require(flow->bytes == flow->packets * PACKET_BYTES && *gn_flow_protocol_name(flow->protocol, buf));
	if (flow->src != ROUTER)
		*pending -= flow->packets;
}

static void flush(uint64_t *pending)
{
	require(gn_flows_count(flows) <= gn_flows_max(topology));
	gn_flows_flush(flows, take, pending);
	require(!*pending && !gn_flows_count(flows));
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	uint64_t pending = 0;

	if (!flows)
		set_up();
	while (size >= HEADER) {
		const uint32_t length = (uint32_t)GN_MIN((size_t)data[0], size - HEADER);

		pending += add_record(data, length);
		if (data[1] & FLUSH)
			flush(&pending);
		data += HEADER + length;
		size -= HEADER + length;
	}
	flush(&pending);
	return 0;
}
