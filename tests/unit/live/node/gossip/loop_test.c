/* SPDX-License-Identifier: MIT */
/* tests/run: alone */
/* Tests of the gossip event loop, run in this process on a loopback socket. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <arpa/inet.h>
#include <poll.h>
#include <signal.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <sys/timerfd.h>
#include <sys/wait.h>

#include "live/node/gossip/loop.h"
#include "live/node/gossip/process.h"
#include "proto/proto.h"
#include "util/util.h"

enum { CAPACITY = 256 };

struct fixture {
	struct gn_shared shared;
	struct gn_node_mapping own;
	struct gn_addresses addresses;
	struct gn_loop *loop;
	int socket, stop;
};

/* Two members, of which only member 0 runs. Event 0 originates there at the start of the run. */
static const struct gn_node nodes[] = { { .name = "a", .ip = GN_ADDRESS_POOL + 1, .member = 0 },
					{ .name = "b", .ip = GN_ADDRESS_POOL + 2, .member = 1 } };
static const uint32_t members[] = { 0, 1 };
static const struct gn_event_plan events[] = { { .at = 0, .node = 0, .label = "" },
					       { .at = 150 * GN_MSEC, .node = 0, .label = "" } };

static struct gn_topology topology(gn_dur period)
{
	return (struct gn_topology){
		.name = "loop",
		.seed = 1,
		.log = GN_RECORDS_CALLS,
		.nodes = nodes,
		.n_nodes = 2,
		.gossip = { .protocol = gn_protocol_find("push-pull"),
			    .port = 7946,
			    .fanout = 1,
			    .period = period,
			    .members = members,
			    .n_members = 2 },
		.events = events,
		.n_events = 2,
	};
}

static void set_up_life(struct fixture *p, const struct gn_topology *t, gn_dur stop_after, uint32_t life)
{
	const struct sockaddr_in here = { .sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK) };
	const struct itimerspec end = { .it_value = gn_timespec(stop_after) };
	struct gn_err err;

	*p = (struct fixture){ .socket = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0),
			       .stop = timerfd_create(CLOCK_MONOTONIC, TFD_CLOEXEC) };
	assert_int_equal(bind(p->socket, (const struct sockaddr *)&here, sizeof(here)), 0);
	assert_int_equal(gn_shared_init(&p->shared, 2, CAPACITY, &err), 0);
	assert_int_equal(gn_node_mapping_init(&p->own, &p->shared, 0, &err), 0);
	gn_addresses_init(&p->addresses, t);
	const struct gn_loop_config config = { .addresses = &p->addresses,
					       .memory = &p->own,
					       .signals = p->stop };

	if (gn_loop_new(t, 1, &p->loop, &err) || gn_loop_open(p->loop, &config, &err))
		fail_msg("%s", err.text);
	struct gn_loop_member *m = gn_loop_members(p->loop);

	m->slice = p->own.slice;
	m->socket = p->socket;
	m->generation = life;
	if (gn_has_streams(t) && gn_streams_new(&p->addresses, 0, &m->slice->counters, &m->streams, &err))
		fail_msg("%s", err.text);
	gn_loop_warm_up(p->loop, m);
	assert_int_equal(timerfd_settime(p->stop, 0, &end, NULL), 0);
}

static void set_up(struct fixture *p, const struct gn_topology *t, gn_dur stop_after)
{
	set_up_life(p, t, stop_after, 0);
}

static void tear_down(struct fixture *p)
{
	gn_loop_free(p->loop);
	free(p->addresses.by_ip);
	gn_shared_done(&p->shared);
	close(p->socket);
	close(p->stop);
}

static size_t records(struct fixture *p, enum gn_record_type type, struct gn_record ret[CAPACITY])
{
	const struct gn_record *run[2];
	size_t len[2], n = 0;

	gn_ring_peek(p->own.slice, CAPACITY, run, len);
	for (int i = 0; i < 2; i++)
		for (size_t k = 0; k < len[i]; k++)
			if (run[i][k].type == type)
				ret[n++] = run[i][k];
	return n;
}

static void nothing_happens_before_the_start(void **unused)
{
	const struct gn_topology t = topology(20 * GN_MSEC);
	struct gn_record found[CAPACITY];
	struct gn_err err;
	struct fixture p;

	(void)unused;
	set_up(&p, &t, 1); /* stop at once */
	gn_time start = gn_now() + 100 * GN_MSEC;

	assert_int_equal(gn_loop_run(p.loop, start, &err), 0);
	assert_true(gn_now() >= start);
	assert_int_equal(records(&p, GN_RECORD_ARRIVAL, found), 1);
	/* The record has the actual time, which is shortly after the start. */
	assert_in_range(found[0].t, start + 1, start + 90 * GN_MSEC);
	tear_down(&p);
}

/* The parent expects all events that are due after the restart, however long the process took to start. */
static void a_restarted_node_publishes_later_events(void **unused)
{
	const struct gn_topology t = topology(20 * GN_MSEC);
	struct gn_record found[CAPACITY];
	struct gn_err err;
	struct fixture p;

	(void)unused;
	set_up_life(&p, &t, 1, 1);
	const gn_time start = gn_now() - 200 * GN_MSEC;

	p.own.slice->orders.restarted_at = start + 149 * GN_MSEC;
	assert_int_equal(gn_loop_run(p.loop, start, &err), 0);
	assert_int_equal(records(&p, GN_RECORD_ARRIVAL, found), 1);
	assert_int_equal(found[0].arrival.event, 1);
	tear_down(&p);
}

static void a_restart_keeps_the_drop_count(void **unused)
{
	const struct gn_topology t = topology(20 * GN_MSEC);
	struct gn_err err;
	struct fixture p;

	(void)unused;
	set_up_life(&p, &t, 1, 1);
	p.own.slice->counters.socket_drops = 7;
	assert_int_equal(gn_loop_run(p.loop, gn_now(), &err), 0);
	assert_int_equal(p.own.slice->counters.socket_drops, 7); /* a new socket has dropped nothing */
	tear_down(&p);
}

/* The new process may be paused before it first runs. */
static void a_restart_resets_the_informed_count(void **unused)
{
	const struct gn_topology t = topology(20 * GN_MSEC);
	struct gn_shared shared;
	const struct gn_process_setting setting = { .topology = &t, .shared = &shared };
	void *common = NULL;
	struct gn_err err;

	(void)unused;
	assert_int_equal(gn_shared_init(&shared, t.gossip.n_members, 8, &err), 0);
	assert_int_equal(gn_gossip_process.open(&setting, &common, &err), 0);
	struct gn_counters *c = &gn_shared_slice(&shared, 1)->counters;

	c->informed = 3;
	c->calls = 4;
	gn_gossip_process.begin(common, 1, 1, gn_now());
	assert_int_equal(c->informed, 0);
	assert_int_equal(c->calls, 4);
	gn_gossip_process.close(common);
	gn_shared_done(&shared);
}

static void ignore(int signal)
{
	(void)signal;
}

/* For example, SIGSTOP followed by SIGCONT. */
static void a_signal_does_not_bring_the_start_forward(void **unused)
{
	const struct gn_topology t = topology(20 * GN_MSEC);
	const struct itimerval early = { .it_value = { .tv_usec = 20000 } };
	const struct sigaction action = { .sa_handler = ignore };
	struct gn_err err;
	struct fixture p;

	(void)unused;
	set_up(&p, &t, 1);
	gn_time start = gn_now() + 100 * GN_MSEC;

	assert_int_equal(sigaction(SIGALRM, &action, NULL), 0);
	assert_int_equal(setitimer(ITIMER_REAL, &early, NULL), 0);
	assert_int_equal(gn_loop_run(p.loop, start, &err), 0);
	assert_true(gn_now() >= start);
	tear_down(&p);
}

/* Work that became due during a pause is done on resume, and is not delayed by the length of the pause. */
static void a_node_that_was_stopped_is_in_time(void **unused)
{
	static const struct gn_event_plan late[] = { { .at = GN_SEC, .node = 0, .label = "" } };
	struct gn_topology t = topology(3600 * GN_SEC);
	struct gn_record found[CAPACITY];
	struct gn_err err;
	struct fixture p;
	int status;

	(void)unused;
	t.events = late;
	t.n_events = 1;
	set_up(&p, &t, 1800 * GN_MSEC);
	const pid_t pid = fork();

	assert_true(pid >= 0);
	if (!pid)
		_exit(gn_loop_run(p.loop, gn_now(), &err) != 0);
	usleep(100 * 1000);
	kill(pid, SIGSTOP);
	usleep(1100 * 1000);
	kill(pid, SIGCONT);
	assert_int_equal(waitpid(pid, &status, 0), pid);
	assert_int_equal(status, 0);
	assert_int_equal(records(&p, GN_RECORD_ARRIVAL, found), 1);
	tear_down(&p);
}

/* A period so short that calls alone would fill the ring long before the second event. */
static void calls_leave_room_for_arrivals(void **unused)
{
	const struct gn_topology t = topology(100 * GN_USEC);
	struct gn_record found[CAPACITY];
	struct gn_err err;
	struct fixture p;

	(void)unused;
	set_up(&p, &t, 300 * GN_MSEC);
	assert_int_equal(gn_loop_run(p.loop, gn_now(), &err), 0);
	assert_true(p.own.slice->counters.calls > CAPACITY);
	assert_int_equal(records(&p, GN_RECORD_ARRIVAL, found), 2);
	assert_int_equal(found[1].arrival.event, 1);
	size_t calls = records(&p, GN_RECORD_CALL, found);

	assert_in_range(calls, CAPACITY / 2, CAPACITY - CAPACITY / 4);
	assert_int_equal(p.own.slice->counters.log_dropped, p.own.slice->counters.calls - calls);
	tear_down(&p);
}

static void echo_sizes(const struct gn_cluster *c, struct gn_sizes *ret)
{
	(void)c;
	*ret = (struct gn_sizes){ 0 };
}

/* A protocol that replies to every datagram, relying on the guarantees of the API. */
static int echo(const struct gn_cluster *c, void *head, void *body, const struct gn_input *in,
		const struct gn_output *out, uint64_t *deadline)
{
	(void)c, (void)head, (void)body, (void)deadline;
	if (in->type == GN_DATAGRAM)
		out->send(out->host, in->from, in->data, in->size);
	else if (in->type == GN_PUBLISH)
		out->deliver(out->host,
			     &(struct gn_delivery){ .event = in->event, .via = GN_NO_MEMBER, .first = 1 });
	return 0;
}

/* Send from the gossip port of @ip to the fixture's socket. */
static void send_from(const struct fixture *p, uint32_t ip, const void *data, size_t n)
{
	struct sockaddr_in from = { .sin_family = AF_INET,
				    .sin_port = htons(7946),
				    .sin_addr.s_addr = htonl(ip) },
			   to;
	socklen_t size = sizeof(to);
	int s = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);

	assert_int_equal(bind(s, (const struct sockaddr *)&from, sizeof(from)), 0);
	assert_int_equal(getsockname(p->socket, (struct sockaddr *)&to, &size), 0);
	assert_int_equal(sendto(s, data, n, 0, (const struct sockaddr *)&to, sizeof(to)), n);
	close(s);
}

static const struct gn_protocol echoing = { .name = "echo", .sizes = echo_sizes, .step = echo };
static const uint32_t ip = 0x7f4f2e01; /* 127.79.46.1 */
static const struct gn_node here[] = { { .name = "a", .ip = ip, .member = 0 },
				       { .name = "b", .ip = ip + 1, .member = 1 } };

/* The event is rejected both alone and when protocol-specific data follows it. */
static void an_event_before_its_time_is_not_taken(void **unused)
{
	const struct gn_wire_record early = { .event = 1, .origin = 1, .hop = 0 };
	struct gn_topology t = topology(20 * GN_MSEC);
	struct gn_wire_writer w;
	struct gn_err err;
	struct fixture p;

	(void)unused;
	t.nodes = here;
	t.gossip.protocol = &echoing;
	set_up(&p, &t, 500 * GN_MSEC);
	gn_wire_begin(&w, 1, 0, 0, gn_now());
	assert_true(gn_wire_put_record(&w, &early));
	send_from(&p, ip + 1, w.data, w.size);
	assert_true(gn_wire_put_own(&w, (const uint8_t *)"x", 1));
	send_from(&p, ip + 1, w.data, w.size);
	if (gn_loop_run(p.loop, gn_now(), &err))
		fail_msg("%s", err.text);
	assert_int_equal(p.own.slice->counters.datagrams_received, 2);
	assert_int_equal(p.own.slice->counters.malformed, 2);
	tear_down(&p);
}

static void a_datagram_with_the_own_address_is_not_taken(void **unused)
{
	struct gn_topology t = topology(20 * GN_MSEC);
	struct gn_err err;
	struct fixture p;

	(void)unused;
	t.nodes = here;
	t.gossip.protocol = &echoing;
	set_up(&p, &t, 500 * GN_MSEC);
	send_from(&p, ip, "x", 1);
	send_from(&p, ip + 1, "x", 1);
	if (gn_loop_run(p.loop, gn_now(), &err))
		fail_msg("%s", err.text);
	assert_int_equal(p.own.slice->counters.datagrams_received, 2);
	assert_int_equal(p.own.slice->counters.malformed, 1);
	assert_int_equal(p.own.slice->counters.datagrams_sent + p.own.slice->counters.send_errors, 1);
	tear_down(&p);
}

static bool always(const struct gn_cluster *c)
{
	(void)c;
	return true;
}

/* A protocol that reports its generation as an incarnation number, and reports GN_LEAVE as a belief. */
static int lives_and_leaves(const struct gn_cluster *c, void *head, void *body, const struct gn_input *in,
			    const struct gn_output *out, uint64_t *deadline)
{
	struct gn_belief b = { .subject = 1, .state = GN_SUSPECTED, .incarnation = in->life };

	(void)c, (void)head, (void)body, (void)deadline;
	if (in->type == GN_LEAVE)
		b = (struct gn_belief){ .subject = 1, .state = GN_LEFT, .why = GN_BY_HEARSAY };
	out->believe(out->host, &b);
	return 0;
}

/* The protocol gets GN_LEAVE if the node was ordered to leave, but not at the end of the run. */
static void a_member_is_told_to_leave(void **unused)
{
	static const struct gn_protocol protocol = { .abi = GN_PROTOCOL_ABI,
						     .name = "leaver",
						     .sizes = echo_sizes,
						     .step = lives_and_leaves,
						     .membership = always };
	struct gn_topology t = topology(20 * GN_MSEC);
	struct gn_record found[CAPACITY];
	struct gn_err err;
	struct fixture p;

	(void)unused;
	t.gossip.protocol = &protocol;
	t.n_events = 0;
	for (uint32_t leaves = 0; leaves < 2; leaves++) {
		set_up_life(&p, &t, 1, 3);
		p.own.slice->orders.leave = leaves;
		if (gn_loop_run(p.loop, gn_now(), &err))
			fail_msg("%s", err.text);
		assert_int_equal(records(&p, GN_RECORD_BELIEF, found), 1 + leaves);
		const struct gn_belief first = found[0].belief, last = found[leaves].belief;

		assert_int_equal(first.subject, 1);
		assert_int_equal(first.state, GN_SUSPECTED);
		assert_int_equal(first.incarnation, 3);
		assert_int_equal(last.state, leaves ? GN_LEFT : GN_SUSPECTED);
		assert_int_equal(last.why, leaves ? GN_BY_HEARSAY : GN_BY_PROBE);
		tear_down(&p);
	}
}

/* What mixed_step() has observed. */
static struct mixed_observations {
	bool received;
	uint32_t event, queued;
} mixed;

static void mixed_sizes(const struct gn_cluster *c GN_UNUSED, struct gn_sizes *ret)
{
	ret->head = 1;
}

/* Open a stream, and wait for a datagram. Then queue a message, send many datagrams, and violate the API. */
static int mixed_step(const struct gn_cluster *c GN_UNUSED, void *head GN_UNUSED, void *body GN_UNUSED,
		      const struct gn_input *in, const struct gn_output *out, uint64_t *deadline)
{
	static const uint8_t byte;
	const struct gn_stream_message m = { .to = 1, .event = GN_NO_EVENT, .data = &byte, .size = 1 };

	*deadline = in->now + GN_MSEC;
	if (in->type == GN_START) {
		out->stream(out->host, &m);
	} else if (in->type == GN_DATAGRAM) {
		mixed = (struct mixed_observations){ .received = true, .event = in->event };
	} else if (mixed.received && !out->backlog(out->host, 1).messages) {
		out->stream(out->host, &m);
		for (int i = 0; i < 100; i++)
			out->send(out->host, 1, &byte, 1);
		mixed.queued = out->backlog(out->host, 1).messages;
		out->backlog(out->host, in->self);
		*deadline = GN_NO_DEADLINE;
	}
	return 0;
}

/* Bind a TCP listener and a UDP socket to one free port of the loopback address. Return: the port. */
static uint16_t open_peer(int *ret_tcp, int *ret_udp)
{
	for (;;) {
		struct sockaddr_in peer = { .sin_family = AF_INET,
					    .sin_addr.s_addr = htonl(INADDR_LOOPBACK) };
		socklen_t size = sizeof(peer);

		*ret_tcp = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
		*ret_udp = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
		assert_int_equal(bind(*ret_tcp, (struct sockaddr *)&peer, size), 0);
		assert_int_equal(listen(*ret_tcp, 1), 0);
		assert_int_equal(getsockname(*ret_tcp, (struct sockaddr *)&peer, &size), 0);
		if (bind(*ret_udp, (struct sockaddr *)&peer, size) == 0)
			return ntohs(peer.sin_port);
		assert_int_equal(errno, EADDRINUSE);
		close(*ret_tcp);
		close(*ret_udp);
	}
}

static void a_protocol_can_mix_datagrams_and_streams(void **unused)
{
	const struct gn_protocol protocol = { .abi = GN_PROTOCOL_ABI,
					      .name = "mixed",
					      .sizes = mixed_sizes,
					      .step = mixed_step,
					      .streams = GN_STREAMS_ALWAYS,
					      .message_kinds = (const char *const[]){ "copy", NULL } };
	const struct gn_node local[] = { { .name = "a", .ip = INADDR_LOOPBACK + 1, .member = 0 },
					 { .name = "b", .ip = INADDR_LOOPBACK, .member = 1 } };
	struct gn_topology t = topology(GN_SEC);
	struct sockaddr_in loop;
	socklen_t size = sizeof(loop);
	struct gn_err err;
	struct fixture p;
	int tcp, udp;

	(void)unused;
	t.nodes = local;
	t.n_events = 0;
	t.gossip.protocol = &protocol;
	t.gossip.congestion_control = GN_RENO;
	t.gossip.port = open_peer(&tcp, &udp);
	set_up(&p, &t, 10 * GN_SEC);
	mixed.received = false; /* set by the warm-up */
	assert_int_equal(getsockname(p.socket, (struct sockaddr *)&loop, &size), 0);
	assert_int_equal(sendto(udp, "", 1, 0, (struct sockaddr *)&loop, size), 1);
	assert_int_equal(gn_loop_run(p.loop, gn_now(), &err), -EPROTO);
	assert_non_null(strstr(err.text, "used a stream to itself"));
	assert_int_equal(mixed.event, GN_NO_EVENT);
	assert_int_equal(mixed.queued, 1); /* no message leaves a queue during a step */
	/* The violation has ended the loop, which has not waited for the order to stop. */
	assert_int_equal(poll(&(struct pollfd){ .fd = p.stop, .events = POLLIN }, 1, 0), 0);
	close(tcp);
	close(udp);
	tear_down(&p);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(nothing_happens_before_the_start),
		cmocka_unit_test(a_protocol_can_mix_datagrams_and_streams),
		cmocka_unit_test(a_restarted_node_publishes_later_events),
		cmocka_unit_test(a_restart_keeps_the_drop_count),
		cmocka_unit_test(a_restart_resets_the_informed_count),
		cmocka_unit_test(a_signal_does_not_bring_the_start_forward),
		cmocka_unit_test(a_node_that_was_stopped_is_in_time),
		cmocka_unit_test(calls_leave_room_for_arrivals),
		cmocka_unit_test(an_event_before_its_time_is_not_taken),
		cmocka_unit_test(a_datagram_with_the_own_address_is_not_taken),
		cmocka_unit_test(a_member_is_told_to_leave),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
