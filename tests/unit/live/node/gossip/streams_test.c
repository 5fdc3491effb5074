/* SPDX-License-Identifier: MIT */
/* tests/run: real-time */
/* Tests of the streams between two members in this process, on the loopback interface. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <arpa/inet.h>
#include <poll.h>
#include <string.h>

#include "live/node/gossip/streams.h"
#include "proto/proto.h"
#include "util/util.h"

enum { SENDER, RECEIVER };
enum { HUGE_EVENT, LARGE_EVENT, SMALL_EVENT };

static const struct gn_node nodes[] = { { .name = "a", .ip = INADDR_LOOPBACK + 1, .member = SENDER },
					{ .name = "b", .ip = INADDR_LOOPBACK, .member = RECEIVER } };
static const uint32_t members[] = { 0, 1 };
static const struct gn_event_plan events[] = { { .size = GN_LARGE_PAYLOAD_MAX },
					       { .size = 130000 },
					       { .size = 5 } };

struct fixture {
	struct gn_topology topology;
	struct gn_addresses addresses;
	struct gn_counters counters[2];
	struct gn_streams *streams[2];
	int reserved; /* holds the gossip port */
	gn_time start, waited_since;
	char log[16]; /* the first byte of each received message, and '!' for a failure */
};

static void on_received(void *context, uint32_t from, const struct gn_stream_frame *frame)
{
	struct fixture *f = context;

	assert_int_equal(from, SENDER);
	assert_int_equal(frame->length, gn_large_payload_of(&f->topology, frame->event));
	f->log[strlen(f->log)] = (char)frame->data[0];
}

static void on_disconnected(void *context, uint32_t to)
{
	struct fixture *f = context;

	assert_int_equal(to, RECEIVER);
	f->log[strlen(f->log)] = '!';
}

static void on_waited(void *context, gn_time since)
{
	((struct fixture *)context)->waited_since = since;
}

static void start(struct fixture *f, uint32_t member)
{
	struct gn_err err;

	if (gn_streams_new(&f->addresses, member, &f->counters[member], &f->streams[member], &err) ||
	    gn_streams_listen(f->streams[member], &err))
		fail_msg("%s", err.text);
}

static void stop(struct fixture *f, uint32_t member, bool gracefully)
{
	if (f->streams[member])
		gn_streams_close(gn_steal_ptr(&f->streams[member]), gracefully);
}

static int set_up(void **state)
{
	struct fixture *f = *state = calloc(1, sizeof(*f));
	struct sockaddr_in here = { .sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK) };
	socklen_t size = sizeof(here);

	assert_non_null(f);
	f->reserved = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
	assert_int_equal(setsockopt(f->reserved, SOL_SOCKET, SO_REUSEADDR, &(int){ 1 }, sizeof(int)), 0);
	assert_int_equal(bind(f->reserved, (struct sockaddr *)&here, size), 0);
	assert_int_equal(getsockname(f->reserved, (struct sockaddr *)&here, &size), 0);
	f->topology = (struct gn_topology){ .nodes = nodes,
					    .n_nodes = 2,
					    .gossip = { .protocol = gn_protocol_find("flood"),
							.port = ntohs(here.sin_port),
							.congestion_control = GN_RENO,
							.members = members,
							.n_members = 2 },
					    .events = events,
					    .n_events = GN_ARRAY_LEN(events) };
	f->start = gn_now();
	gn_addresses_init(&f->addresses, &f->topology);
	start(f, SENDER);
	start(f, RECEIVER);
	return 0;
}

static int tear_down(void **state)
{
	struct fixture *f = *state;

	stop(f, SENDER, false);
	stop(f, RECEIVER, false);
	free(f->addresses.by_ip);
	close(f->reserved);
	free(f);
	return 0;
}

static void put(struct fixture *f, uint8_t mark, uint32_t event, bool urgent)
{
	const struct gn_stream_message m = {
		.to = RECEIVER, .event = event, .data = &mark, .size = 1, .urgent = urgent
	};

	assert_int_equal(gn_streams_put(f->streams[SENDER], &m, gn_now(), NULL), 0);
	gn_streams_flush(f->streams[SENDER], gn_now());
}

/* Wait until a member has work, and let the members do theirs. */
static void step(struct fixture *f)
{
	const struct gn_stream_callbacks cb = { f, on_received, on_disconnected, on_waited };
	struct pollfd fds[2];

	for (int m = 0; m < 2; m++)
		fds[m] = (struct pollfd){ .fd = f->streams[m] ? gn_streams_fd(f->streams[m]) : -1,
					  .events = POLLIN };
	assert_true(poll(fds, 2, 60000) > 0);
	for (int m = 0; m < 2; m++)
		if (fds[m].revents)
			gn_streams_dispatch(f->streams[m], &cb, f->start);
}

static void expect(struct fixture *f, const char *log)
{
	while (strlen(f->log) < strlen(log))
		step(f);
	assert_string_equal(f->log, log);
}

static void queued_messages_can_be_overtaken_and_canceled(void **state)
{
	struct fixture *f = *state;
	const struct gn_message_counts *counts = f->counters[SENDER].messages;

	put(f, 'a', HUGE_EVENT, false);
	put(f, 'b', LARGE_EVENT, false);
	put(f, 'c', SMALL_EVENT, false);
	while (!counts->sent)
		step(f);
	put(f, 'd', GN_NO_EVENT, true);
	assert_int_equal(gn_streams_backlog(f->streams[SENDER], RECEIVER).bytes, 3 * 21 + 130000);
	assert_int_equal(gn_streams_cancel(f->streams[SENDER], RECEIVER, HUGE_EVENT), 0);
	assert_int_equal(gn_streams_cancel(f->streams[SENDER], RECEIVER, LARGE_EVENT), 1);
	expect(f, "adc");
	assert_int_equal(counts->sent, 3);
	assert_int_equal(counts->sent_bytes, 3 * 21 + GN_LARGE_PAYLOAD_MAX);
	assert_int_equal(counts->canceled, 1);
}

static void a_failed_stream_is_reported_and_reopened(void **state)
{
	struct fixture *f = *state;

	put(f, 'a', LARGE_EVENT, false);
	expect(f, "a");
	stop(f, RECEIVER, false); /* resets an idle stream */
	expect(f, "a!");
	put(f, 'b', LARGE_EVENT, false); /* is refused */
	expect(f, "a!!");
	start(f, RECEIVER);
	put(f, 'c', LARGE_EVENT, false);
	expect(f, "a!!c");
	assert_int_equal(f->counters[SENDER].send_errors, 0);
}

static void the_last_message_of_a_leaving_member_arrives(void **state)
{
	struct fixture *f = *state;

	put(f, 'a', SMALL_EVENT, false);
	expect(f, "a");
	put(f, 'b', LARGE_EVENT, false); /* fits into the send buffer, but not into the receive window */
	stop(f, SENDER, true);
	expect(f, "ab");
	start(f, SENDER);
	put(f, 'c', SMALL_EVENT, false);
	expect(f, "abc");
}

static void a_stalled_receiver_is_noticed(void **state)
{
	struct fixture *f = *state;

	put(f, 'a', SMALL_EVENT, false);
	expect(f, "a");
	put(f, 'b', SMALL_EVENT, false);
	assert_int_equal(poll(&(struct pollfd){ .fd = gn_streams_fd(f->streams[RECEIVER]), .events = POLLIN },
			      1, 60000),
			 1);
	usleep(100000);
	f->waited_since = 0;
	expect(f, "ab");
	assert_in_range(f->waited_since, f->start - 20 * GN_MSEC, gn_now() - 80 * GN_MSEC);
}

static void a_sender_that_stalls_within_a_payload_is_noticed(void **state)
{
	struct fixture *f = *state;
	const struct gn_stream_callbacks cb = { f, on_received, on_disconnected, on_waited };
	struct pollfd receiver = { .fd = gn_streams_fd(f->streams[RECEIVER]), .events = POLLIN };

	put(f, 'a', HUGE_EVENT, false);
	while (!f->counters[SENDER].messages->sent)
		step(f);
	do { /* until the connection has been idle for a while, which delayed ACKs may postpone */
		while (poll(&receiver, 1, 300) > 0)
			gn_streams_dispatch(f->streams[RECEIVER], &cb, f->start);
		f->waited_since = 0;
		step(f);
		assert_in_range(f->waited_since, f->start, gn_now());
	} while (f->waited_since > gn_now() - 80 * GN_MSEC);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(queued_messages_can_be_overtaken_and_canceled),
		TEST(a_failed_stream_is_reported_and_reopened),
		TEST(the_last_message_of_a_leaving_member_arrives),
		TEST(a_stalled_receiver_is_noticed),
		TEST(a_sender_that_stalls_within_a_payload_is_noticed),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
