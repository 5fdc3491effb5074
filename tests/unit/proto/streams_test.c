/* SPDX-License-Identifier: MIT */
/* Tests flood and plumtree over streams. The streams have the real queues, and in each period a member's
 * uplink is divided equally among its busy streams. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "cluster.h"
#include "link/stream_queue.h"

enum { MEMBERS = 32, EVENTS = 8, UPLINK = 10000, LENGTH = 10 * UPLINK }; /* a copy takes 10 periods alone */
enum { MESSAGE, IHAVE, GRAFT, PRUNE, KINDS };

struct test_stream {
	struct gn_stream_queue queue;
	struct gn_queued_message *current;
	uint32_t left; /* bytes of @current */
};

struct stream_cluster {
	struct cluster c;
	struct test_stream streams[MEMBERS][MEMBERS];
	struct gn_message_counts counts[KINDS];
	uint32_t copies[MEMBERS][MEMBERS][EVENTS]; /* sent since the stream was opened */
};

static struct stream_cluster net;

static struct test_stream *stream_of(void *host, uint32_t to)
{
	return &net.streams[((struct member *)host)->number][to];
}

/* The last event is small. */
static uint32_t length_of(uint32_t event)
{
	return event < EVENTS - 1 ? LENGTH : 0;
}

static void on_stream(void *host, const struct gn_stream_message *m)
{
	assert_int_equal(m->kind + 1, m->data[3]);
	assert_int_equal(m->urgent, m->kind != MESSAGE);
	assert_int_equal(m->event == GN_NO_EVENT, m->kind != MESSAGE);
	gn_stream_queue_put(&stream_of(host, m->to)->queue, m, length_of(m->event), net.c.now);
}

static struct gn_stream_backlog on_backlog(void *host, uint32_t to)
{
	return stream_of(host, to)->queue.backlog;
}

static uint32_t on_cancel(void *host, uint32_t to, uint32_t event)
{
	return gn_stream_queue_cancel(&stream_of(host, to)->queue, event, net.counts);
}

static int feed(uint32_t from, uint32_t to, const uint8_t *data, size_t size, uint32_t event)
{
	return cluster_feed(&net.c.members[to], (struct gn_input){ .type = GN_DATAGRAM,
								   .from = from,
								   .data = data,
								   .size = size,
								   .event = event,
								   .length = length_of(event) });
}

/* Give @bytes to a stream. Messages that are small share a period, so they are not delayed by rounding. */
static void transmit(uint32_t from, uint32_t to, uint32_t bytes)
{
	struct test_stream *s = &net.streams[from][to];

	while (bytes && (s->current || s->queue.first)) {
		if (!s->current) {
			s->current = gn_stream_queue_take(&s->queue, net.c.now);
			s->left = gn_queued_bytes(s->current);
			net.counts[s->current->kind].sent++;
			if (s->current->kind == MESSAGE)
				assert_int_equal(net.copies[from][to][s->current->event]++, 0);
		}
		const uint32_t n = GN_MIN(bytes, s->left);

		bytes -= n;
		if ((s->left -= n))
			return;
		assert_int_equal(feed(from, to, s->current->data, s->current->size, s->current->event), 0);
		free(gn_steal_ptr(&s->current));
	}
}

static void run(uint32_t periods)
{
	while (periods--) {
		cluster_advance(&net.c, net.c.now + PERIOD);
		for (uint32_t from = 0; from < net.c.config.members; from++) {
			uint32_t busy = 0;

			for (uint32_t to = 0; to < MEMBERS; to++)
				busy += net.streams[from][to].current || net.streams[from][to].queue.first;
			for (uint32_t to = 0; busy && to < MEMBERS; to++)
				transmit(from, to, UPLINK / busy);
		}
	}
}

static void run_until_informed(uint32_t events)
{
	for (int i = 0; !cluster_all_know(&net.c, events); i++) {
		assert_true(i < 10000);
		run(1);
	}
}

static void close_stream(uint32_t from, uint32_t to)
{
	gn_stream_queue_clear(&net.streams[from][to].queue);
	free(gn_steal_ptr(&net.streams[from][to].current));
	memset(net.copies[from][to], 0, sizeof(net.copies[from][to]));
}

static void break_stream(uint32_t from, uint32_t to)
{
	close_stream(from, to);
	assert_int_equal(
		cluster_feed(&net.c.members[from], (struct gn_input){ .type = GN_DISCONNECTED, .from = to }),
		0);
}

static void publish(uint32_t member, uint32_t event)
{
	if (length_of(event))
		assert_int_equal(cluster_feed(&net.c.members[member], (struct gn_input){ .type = GN_PUBLISH,
											 .event = event,
											 .length = LENGTH }),
				 0);
	else
		cluster_publish(&net.c, member, event, 100);
}

static void start(const char *protocol, uint32_t members, uint64_t seed)
{
	memset(&net, 0, sizeof(net));
	cluster_setup(&net.c, protocol, members, EVENTS, 100, seed);
	net.c.config.clock = GN_CLOCK_PERIODIC;
	net.c.config.streams = true;
	cluster_start(&net.c);
	for (uint32_t i = 0; i < members; i++) {
		struct gn_output *out = &net.c.members[i].out;

		out->stream = on_stream;
		out->backlog = on_backlog;
		out->cancel = on_cancel;
	}
}

static void stop(void)
{
	assert_int_equal(net.c.datagrams, 0);
	for (uint32_t i = 0; i < MEMBERS * MEMBERS; i++)
		close_stream(i / MEMBERS, i % MEMBERS);
	cluster_done(&net.c);
}

static void assert_idle(void)
{
	for (uint32_t i = 0; i < net.c.config.members; i++)
		assert_true(net.c.members[i].deadline == GN_NO_DEADLINE);
}

static void flood_sends_each_peer_one_copy(void **state)
{
	(void)state;
	start("flood", 5, 1);
	publish(0, 0);
	publish(0, EVENTS - 1);
	run(100);
	assert_int_equal(net.c.informed[0], 5);
	assert_int_equal(net.c.informed[EVENTS - 1], 5);
	assert_int_equal(net.counts[MESSAGE].sent, 2 * (4 + 4 * 3));
	stop();
}

static void flood_does_not_repair_a_failed_stream(void **state)
{
	(void)state;
	start("flood", 2, 1);
	publish(0, 0);
	run(3);
	break_stream(0, 1);
	publish(0, 1);
	run(100);
	assert_int_equal(net.c.informed[0], 1);
	assert_int_equal(net.c.informed[1], 2);
	stop();
}

/* Each hop takes tens of periods, while graft_timeout is 2. */
static void slow_transfers_cause_no_grafts(void **state)
{
	(void)state;
	for (uint64_t seed = 1; seed <= 4; seed++) {
		start("plumtree", MEMBERS, seed);
		publish(0, 0);
		run(400);
		assert_idle();
		const uint64_t flooded = net.counts[MESSAGE].sent;

		for (uint32_t event = 1; event < 4; event++) {
			publish(0, event);
			run(400);
		}
		assert_true(cluster_all_know(&net.c, 4));
		assert_int_equal(net.counts[GRAFT].sent, 0);
		assert_int_equal(net.counts[MESSAGE].sent - flooded, 3 * (MEMBERS - 1));
		assert_idle();
		stop();
	}
}

/* Feed member 0 a control message from member 1. */
static void control(uint8_t kind, uint32_t number, const struct gn_wire_digest *digest)
{
	struct gn_wire_writer w;

	gn_wire_begin(&w, kind + 1, 0, number, net.c.now);
	if (digest)
		gn_wire_put_digest(&w, digest);
	assert_int_equal(feed(1, 0, w.data, w.size, GN_NO_EVENT), 0);
}

static void useless_copies_are_canceled(void **state)
{
	const struct gn_stream_backlog *queued = &net.streams[0][1].queue.backlog;

	(void)state;
	start("plumtree", 2, 1);
	for (uint32_t event = 0; event < 4; event++)
		publish(0, event);
	run(1);
	assert_int_equal(queued->messages, 3); /* event 3 is in transmission */
	control(GRAFT, 0, &(struct gn_wire_digest){ .bits = 4, .map = (const uint8_t[]){ 0 } });
	assert_int_equal(queued->messages, 3);
	control(IHAVE, 0, &(struct gn_wire_digest){ .bits = 1, .map = (const uint8_t[]){ 1 } });
	assert_int_equal(queued->messages, 2);
	control(PRUNE, 1, NULL);
	assert_int_equal(queued->messages, 1);
	assert_int_equal(net.counts[MESSAGE].canceled, 2);
	run(200);
	assert_int_equal(net.c.informed[0], 1);
	assert_int_equal(net.c.informed[1], 1);
	assert_int_equal(net.c.informed[2], 2);
	stop();
}

static void an_announced_transfer_time_delays_the_graft(void **state)
{
	(void)state;
	start("plumtree", 2, 1);
	control(IHAVE, 20, &(struct gn_wire_digest){ .bits = 1, .map = (const uint8_t[]){ 1 } });
	run(2 * 20 + 1);
	assert_int_equal(net.counts[GRAFT].sent, 0);
	run(1);
	assert_int_equal(net.counts[GRAFT].sent, 1);
	run(2 * 20);
	assert_int_equal(net.counts[GRAFT].sent, 1);
	run(1);
	assert_int_equal(net.counts[GRAFT].sent, 2);
	stop();
}

/* The sixth copy of a burst arrives after 60 periods, of which its own transfer takes 10. */
static void a_burst_does_not_prolong_the_timeout(void **state)
{
	(void)state;
	start("plumtree", 2, 1);
	for (uint32_t event = 1; event <= 6; event++)
		publish(1, event);
	run(100);
	control(IHAVE, 0, &(struct gn_wire_digest){ .bits = 1, .map = (const uint8_t[]){ 1 } });
	run(2 * 10);
	assert_int_equal(net.counts[GRAFT].sent, 0);
	run(5);
	assert_int_equal(net.counts[GRAFT].sent, 1);
	stop();
}

static void plumtree_repairs_failed_streams(void **state)
{
	(void)state;
	for (uint64_t seed = 1; seed <= 30; seed++) {
		struct gn_random random = { seed };
		const uint32_t n = 2 + gn_random_below(&random, 10);

		start("plumtree", n, seed);
		for (uint32_t i = 0; i < EVENTS * 20; i++) {
			const uint32_t from = gn_random_below(&random, n);

			if (i % 20 == 0)
				publish(from, i / 20);
			break_stream(from, (from + 1 + gn_random_below(&random, n - 1)) % n);
			run(gn_random_below(&random, 3));
		}
		run_until_informed(EVENTS);
		run(500);
		assert_idle();
		stop();
	}
}

static int feed_records(uint32_t records, uint32_t event, size_t size, uint32_t stream_event)
{
	static const uint8_t payload[1];
	struct gn_wire_writer w;

	gn_wire_begin(&w, records ? MESSAGE + 1 : PRUNE + 1, 0, 0, net.c.now);
	while (records--)
		gn_wire_put_record(
			&w, &(struct gn_wire_record){ .event = event, .payload = payload, .size = size });
	return feed(1, 0, w.data, w.size, stream_event);
}

static void records_must_match_the_stream_message(void **state)
{
	(void)state;
	for (int plumtree = 0; plumtree < 2; plumtree++) {
		start(plumtree ? "plumtree" : "flood", 2, 1);
		publish(1, 0);
		cluster_advance(&net.c, PERIOD);
		assert_int_equal(feed_records(1, 0, 0, 1), -1);
		assert_int_equal(feed_records(1, 0, 0, GN_NO_EVENT), -1);
		assert_int_equal(feed_records(1, 0, 1, 0), -1);
		assert_int_equal(feed_records(2, 0, 0, 0), -1);
		assert_int_equal(feed_records(0, 0, 0, 0), -1);
		assert_int_equal(net.c.informed[0], 1);
		assert_int_equal(feed_records(1, 0, 0, 0), 0);
		assert_int_equal(net.c.informed[0], 2);
		stop();
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(flood_sends_each_peer_one_copy),
		cmocka_unit_test(flood_does_not_repair_a_failed_stream),
		cmocka_unit_test(slow_transfers_cause_no_grafts),
		cmocka_unit_test(useless_copies_are_canceled),
		cmocka_unit_test(an_announced_transfer_time_delays_the_graft),
		cmocka_unit_test(a_burst_does_not_prolong_the_timeout),
		cmocka_unit_test(plumtree_repairs_failed_streams),
		cmocka_unit_test(records_must_match_the_stream_message),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
