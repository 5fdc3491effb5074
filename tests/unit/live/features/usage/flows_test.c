/* SPDX-License-Identifier: MIT */
/* The table of flows: servers' ports, a naive model of random conversations, the limits, and forged headers.
 */
#include <linux/if_ether.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include "live/features/usage/flows.h"
#include "topo/load/load.h"

#include <cmocka.h>

enum { HOSTS = 200, ROUTER = HOSTS, TCP = IPPROTO_TCP, UDP = IPPROTO_UDP, SIZE = 100 };

static struct gn_topology *t;
static struct gn_flows *table;
static struct gn_flow rows[2 * GN_FLOWS_DETAILED];
static uint32_t n_rows;
static unsigned short seed[3] = { 1, 2, 3 };

static uint32_t below(uint32_t n)
{
	return (uint32_t)nrand48(seed) % n;
}

static int set_up(void **state GN_UNUSED)
{
	static const char text[] = "nodes: [{name: n, count: 200}, {name: r, kind: router}]\n"
				   "links: [{between: [n, r]}]\nport_names: {40000/udp: mine}\n";
	struct gn_diag_lines errors = { 0 };

	if (gn_topology_load_text(&(struct gn_load_options){ .file = "t.yaml" }, text, strlen(text),
				  gn_limits_default(), &t, &errors) ||
	    !t)
		return -1;
	table = gn_flows_new(t);
	return !table;
}

static int tear_down(void **state GN_UNUSED)
{
	gn_flows_free(table);
	t = gn_topology_free(t);
	return 0;
}

struct packet {
	uint32_t src, dst;
	uint8_t protocol;
	uint16_t from, to;
	uint8_t flags;
	uint16_t fragment;
};

static void send_from(uint32_t node, struct packet p)
{
	const uint32_t addresses[] = { htonl(t->nodes[p.src].ip), htonl(t->nodes[p.dst].ip) };
	const uint16_t ports[] = { htons(p.from), htons(p.to) }, fragment = htons(p.fragment);
	uint8_t ip[40] = { 0x45, [5] = 7, [9] = p.protocol, [33] = p.flags };

	memcpy(ip + 6, &fragment, sizeof(fragment));
	memcpy(ip + 12, addresses, sizeof(addresses));
	memcpy(ip + 20, ports, sizeof(ports));
	gn_flows_add(table, &(struct gn_sent_packet){ node, ETH_P_IP, SIZE, ip, sizeof(ip), 1 });
}

static void send_packet(uint32_t src, uint32_t dst, uint8_t protocol, uint32_t from, uint32_t to,
			uint8_t flags)
{
	send_from(src, (struct packet){ src, dst, protocol, (uint16_t)from, (uint16_t)to, flags, 0 });
}

static void take(void *context GN_UNUSED, const struct gn_flow *flow)
{
	rows[n_rows++] = *flow;
}

static uint64_t flush(void)
{
	const uint32_t count = gn_flows_count(table);

	n_rows = 0;
	const uint64_t merged = gn_flows_flush(table, take, NULL);

	assert_int_equal(n_rows, count);
	assert_true(n_rows <= gn_flows_max(t));
	return merged;
}

static void both_directions_count_under_the_servers_port(void **state GN_UNUSED)
{
	static const struct {
		const char *why;
		uint8_t protocol;
		uint16_t client, server;
		uint8_t request, reply;
	} cases[] = {
		{ "a handshake decides against the numbers", TCP, 700, 50000, TH_SYN, TH_SYN | TH_ACK },
		{ "and is remembered", TCP, 701, 50000, TH_ACK, TH_ACK },
		{ "without a handshake, a port outside the ephemeral range", TCP, 33000, 61000, TH_ACK,
		  TH_ACK },
		{ "a refused connection", TCP, 33000, 45000, TH_SYN, TH_RST | TH_ACK },
		{ "the receiver of the first datagram", UDP, 33000, 45000, 0, 0 },
		{ "a name from the file", UDP, 999, 40000, 0, 0 },
		{ "the lower of two servers", UDP, 5353, 53, 0, 0 },
	};

	for (size_t i = 0; i < GN_ARRAY_LEN(cases); i++) {
		print_message("# %s\n", cases[i].why);
		send_packet(0, 1, cases[i].protocol, cases[i].client, cases[i].server, cases[i].request);
		send_packet(1, 0, cases[i].protocol, cases[i].server, cases[i].client, cases[i].reply);
		flush();
		assert_int_equal(n_rows, 2);
		assert_int_equal(rows[0].port, cases[i].server);
		assert_int_equal(rows[1].port, cases[i].server);
	}
}

static void fragments_follow_the_first_and_routers_count_only_their_own(void **state GN_UNUSED)
{
	send_from(0, (struct packet){ 0, 1, UDP, 33000, 9000, 0, 0x2000 });
	send_from(0, (struct packet){ 0, 1, UDP, 1, 2, 0, 185 });
	send_from(ROUTER, (struct packet){ 0, 1, UDP, 33000, 9000, 0, 0 });
	send_packet(ROUTER, 1, IPPROTO_ICMP, 1, 2, 0);
	flush();
	assert_int_equal(n_rows, 2);
	assert_true(rows[0].port == 9000 && rows[0].packets == 2);
	assert_true(rows[1].src == ROUTER && rows[1].port == 0);
}

static void random_conversations_match_a_model(void **state GN_UNUSED)
{
	enum { NODES = 8, PORTS = 4 };
	static const uint16_t ports[PORTS] = { 53, 9000, 33000, 65535 };

	for (int interval = 0; interval < 20; interval++) {
		uint64_t model[NODES][NODES][2][PORTS] = { 0 }, total = 0;

		for (int i = 0; i < 300; i++, total += 4) {
			const uint32_t a = below(NODES), b = (a + 1 + below(NODES - 1)) % NODES;
			const uint32_t k = below(PORTS), udp = below(2), own = 41000 + below(19000);

			for (uint8_t step = 0; step < 2; step++) {
				send_packet(a, b, udp ? UDP : TCP, own, ports[k], step ? TH_ACK : TH_SYN);
				send_packet(b, a, udp ? UDP : TCP, ports[k], own,
					    step ? TH_ACK : TH_SYN | TH_ACK);
			}
			model[a][b][udp][k] += 2;
			model[b][a][udp][k] += 2;
		}
		assert_int_equal(flush(), 0);
		for (const struct gn_flow *f = rows; f < rows + n_rows; f++) {
			uint32_t k = 0;

			while (k < PORTS - 1 && ports[k] != f->port)
				k++;
			assert_int_equal(f->port, ports[k]);
			assert_int_equal(f->packets, model[f->src][f->dst][f->protocol == UDP][k]);
			assert_int_equal(f->bytes, SIZE * f->packets);
			total -= f->packets;
		}
		assert_int_equal(total, 0);
	}
}

static void a_port_scan_leaves_room_for_others(void **state GN_UNUSED)
{
	for (uint32_t port = 1; port <= UINT16_MAX; port++)
		send_packet(0, 1, TCP, 33000, port, TH_SYN);
	send_packet(0, 2, TCP, 33000, 9000, TH_SYN);
	const uint64_t merged = flush();

	assert_in_range(n_rows, GN_FLOWS_PAIR_PORTS + 2, 100); /* with the named ports */
	assert_int_equal(merged, UINT16_MAX - (n_rows - 2));
	assert_true(rows[n_rows - 1].dst == 2 && rows[n_rows - 1].port == 9000);
}

static void a_full_table_keeps_the_totals_of_the_senders(void **state GN_UNUSED)
{
	for (uint32_t ports = 1; ports <= 10000; ports *= 100) {
		uint64_t sent[HOSTS] = { 0 };

		for (int i = 0; i < 100000; i++) {
			const uint32_t src = below(HOSTS);

			send_packet(src, below(HOSTS), UDP, 33000, 7000 + below(ports), 0);
			sent[src]++;
		}
		assert_true(flush() > 0);
		for (uint32_t i = 0; i < n_rows; i++) {
			sent[rows[i].src] -= rows[i].packets;
			assert_true(ports > 1 || rows[i].port == 7000);
		}
		for (uint32_t node = 0; node < HOSTS; node++)
			assert_int_equal(sent[node], 0);
	}
}

/* Each header has its own allocation, so that a sanitizer sees a read beyond it. */
static void forged_headers_are_counted(void **state GN_UNUSED)
{
	static const uint16_t types[] = { ETH_P_IP, ETH_P_IPV6, ETH_P_ARP, ETH_P_802_2 };
	static const uint8_t likely[] = { 0,  0, 1, 0x45, 0x4f, TCP, UDP, IPPROTO_FRAGMENT, IPPROTO_DSTOPTS,
					  255 };
	uint64_t left = 200000;

	for (uint64_t i = 0; i < left; i++) {
		const uint32_t size = below(GN_FLOW_HEADER_BYTES + 1);
		GN_CLEANUP(gn_free_p) uint8_t *header = malloc(size + !size);

		for (uint32_t k = 0; k < size; k++)
			header[k] = likely[below(sizeof(likely))];
		gn_flows_add(table, &(struct gn_sent_packet){ below(HOSTS), types[below(4)], SIZE, header,
							      size, 1 });
	}
	flush();
	for (uint32_t i = 0; i < n_rows; i++)
		left -= rows[i].packets;
	assert_int_equal(left, 0);
}

int main(void)
{
#define TEST(f) cmocka_unit_test_setup_teardown(f, set_up, tear_down)
	const struct CMUnitTest tests[] = {
		TEST(both_directions_count_under_the_servers_port),
		TEST(fragments_follow_the_first_and_routers_count_only_their_own),
		TEST(random_conversations_match_a_model),
		TEST(a_port_scan_leaves_room_for_others),
		TEST(a_full_table_keeps_the_totals_of_the_senders),
		TEST(forged_headers_are_counted),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
