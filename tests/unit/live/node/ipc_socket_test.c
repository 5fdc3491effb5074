/* SPDX-License-Identifier: MIT */
/* Tests of the IPC sockets of two members on the loopback interface, and of the shared event table. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <cmocka.h>

#include <arpa/inet.h>

#include "live/node/event_table.h"
#include "live/node/ipc_socket.h"
#include "util/util.h"

static const struct gn_node nodes[] = { { .name = "a", .ip = 0x7f000001 },
					{ .name = "b", .ip = 0x7f000002, .member = 1 } };
static struct gn_topology topology = {
	.nodes = nodes,
	.n_nodes = 2,
	.n_events = 3,
	.gossip = { .members = (const uint32_t[]){ 0, 1 }, .n_members = 2, .spare_events = 2 },
};

struct pair {
	struct gn_ipc a, b;
};

static void open_pair(struct pair *p)
{
	struct gn_err err;

	topology.gossip.port = (uint16_t)(20000 + getpid() % 20000);
	*p = (struct pair){ .b.has_program = true };
	p->a.fd = gn_socket_open();
	p->b.fd = gn_socket_open();
	assert_int_equal(gn_ipc_bind(&p->a, &topology, 0, &err), 0);
	assert_int_equal(gn_ipc_bind(&p->b, &topology, 1, &err), 0);
}

static void close_pair(struct pair *p)
{
	gn_close_p(&p->a.fd);
	gn_close_p(&p->b.fd);
	gn_buffer_done(&p->b.backlog);
}

static void data_come_with_gossip(void **state GN_UNUSED)
{
	static uint8_t long_one[GN_DATAGRAM_MAX];
	struct pair p;

	open_pair(&p);
	assert_true(gn_ipc_send(&p.a, &topology, 1, "gossip", 6, "data", 4) > 0);
	assert_int_equal(gn_ipc_read(&p.b), 1);
	assert_int_equal(p.b.from, 0x7f000001);
	assert_int_equal(p.b.gossip_size, 6);
	assert_memory_equal(p.b.gossip, "gossip", 6);
	assert_int_equal(p.b.size, 4);
	assert_memory_equal(p.b.payload, "data", 4);
	/* Gossip and data do not fit in one datagram, but the data alone always does. */
	assert_int_equal(gn_ipc_send(&p.a, &topology, 1, long_one, sizeof(long_one), "data", 4), 0);
	assert_true(gn_ipc_send(&p.a, &topology, 1, NULL, 0, long_one, sizeof(long_one)) > 0);
	assert_int_equal(gn_ipc_read(&p.b), 1);
	assert_int_equal(p.b.size, sizeof(long_one));
	assert_int_equal(gn_ipc_read(&p.b), -1);
	close_pair(&p);
}

static void messages_are_buffered_until_hello(void **state GN_UNUSED)
{
	struct gn_ipc_message m = { .kind = GN_IPC_EVENT, .event = 7 };
	char received[sizeof(m) + 10];
	struct pair p;

	open_pair(&p);
	gn_ipc_notify(&p.b, &m, "first", 5);
	m.event = 8;
	gn_ipc_notify(&p.b, &m, NULL, 0);
	const int program = gn_ipc_connect(&topology, 1);

	assert_true(program >= 0);
	assert_int_equal(gn_ipc_request(program, &(struct gn_ipc_message){ .kind = GN_IPC_HELLO }, NULL, 0),
			 0);
	assert_int_equal(gn_ipc_read(&p.b), 0);
	assert_int_equal(recv(program, received, sizeof(received), 0), sizeof(m) + 5);
	assert_memory_equal(received + sizeof(m), "first", 5);
	assert_int_equal(recv(program, received, sizeof(received), 0), sizeof(m));
	memcpy(&m, received, sizeof(m));
	assert_int_equal(m.event, 8);
	close(program);
	close_pair(&p);
}

static void malformed_frames_are_ignored(void **state GN_UNUSED)
{
	static const struct {
		const char *data;
		size_t size;
	} bad[] = {
		{ "", 0 },
		{ "Gnd\1", 4 },
		{ "Gnd\1\0", 5 },
		{ "Gnd\1\0\5data", 10 },
		{ "Gnd\1\377\377data", 10 },
		{ "Gnd\2\0\0data", 10 },
	};
	struct pair p;

	open_pair(&p);
	const struct sockaddr_in to = { .sin_family = AF_INET,
					.sin_port = htons(gn_ipc_port(&topology)),
					.sin_addr.s_addr = htonl(0x7f000002) };

	for (size_t i = 0; i < GN_ARRAY_LEN(bad); i++) {
		assert_int_equal(sendto(p.a.fd, bad[i].data, bad[i].size, 0, (const void *)&to, sizeof(to)),
				 bad[i].size);
		assert_int_equal(gn_ipc_read(&p.b), 0);
	}
	close_pair(&p);
}

static void events_are_numbered_until_the_table_is_full(void **state GN_UNUSED)
{
	char text[GN_PAYLOAD_MAX + 1];
	struct gn_event_plan plan;
	struct gn_event_table *b;
	struct gn_err err;
	uint32_t event;

	assert_int_equal(gn_event_table_new(&topology, &b, &err), 0);
	assert_false(gn_event_table_get(b, 3, 0, &plan, text));
	assert_int_equal(gn_event_table_add(b, 1, "", 0, &event, &err), -EINVAL);
	assert_int_equal(gn_event_table_add(b, 1, "one", 3, &event, &err), 0);
	assert_int_equal(event, 3);
	assert_int_equal(gn_event_table_add(b, 0, "two", 3, &event, &err), 0);
	assert_int_equal(gn_event_table_add(b, 0, "three", 5, &event, &err), -ENOSPC);
	assert_int_equal(gn_event_table_end(b), 5);
	assert_true(gn_event_table_get(b, 3, 0, &plan, text));
	assert_int_equal(plan.node, 1);
	assert_string_equal(plan.label, "one");
	assert_false(gn_event_table_get(b, 2, 0, &plan, text)); /* an event of the topology file */
	assert_false(gn_event_table_get(b, 5, 0, &plan, text));
	gn_event_table_free(b);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(data_come_with_gossip),
		cmocka_unit_test(messages_are_buffered_until_hello),
		cmocka_unit_test(malformed_frames_are_ignored),
		cmocka_unit_test(events_are_numbered_until_the_table_is_full),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
