/* SPDX-License-Identifier: MIT */
/* tests/run: real-time */
/* The tunnels on real sockets of the loopback interface. Each agent is a thread. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <arpa/inet.h>
#include <cmocka.h>
#include <poll.h>
#include <pthread.h>
#include <string.h>

#include "live/shaper/tunnel/endpoint.h"
#include "util/rand.h"

enum { AGENTS_MAX = 12, BLACK_HOLE_MTU = 1280, FRAMES = 60 };

struct agent {
	struct gn_tunnels tunnels;
	struct gn_tunnel_peer peers[AGENTS_MAX];
	struct gn_machine_clock clock;
	pthread_t thread;
	useconds_t starts_after;
	_Atomic int result;
};

static struct sockaddr_in6 loopback(uint16_t port)
{
	struct sockaddr_in6 a = { .sin6_family = AF_INET6, .sin6_port = htons(port) };

	inet_pton(AF_INET6, "::ffff:127.0.0.1", &a.sin6_addr);
	return a;
}

static struct agent *open_agents(uint32_t n)
{
	struct agent *all = calloc(n, sizeof(*all));

	for (uint32_t i = 0; i < n; i++) {
		struct gn_tunnels *t = &all[i].tunnels;

		assert_int_equal(gn_tunnels_open(t, 0, NULL), 0);
		t->clock = &all[i].clock;
		t->peers = all[i].peers;
		t->n_machines = n;
		t->here = i;
		for (uint32_t k = 0; k < n; k++)
			all[k].peers[i].address = loopback(t->port);
	}
	return all;
}

static void close_agents(struct agent *all)
{
	for (uint32_t i = 0; i < all->tunnels.n_machines; i++)
		gn_tunnels_close(&all[i].tunnels);
	free(all);
}

static void *measure(void *agent)
{
	struct agent *a = agent;

	usleep(a->starts_after);
	a->result = gn_tunnels_measure(&a->tunnels, NULL, NULL);
	return NULL;
}

static void measure_all(struct agent *all)
{
	for (uint32_t i = 0; i < all->tunnels.n_machines; i++)
		pthread_create(&all[i].thread, NULL, measure, &all[i]);
	for (uint32_t i = 0; i < all->tunnels.n_machines; i++) {
		pthread_join(all[i].thread, NULL);
		assert_int_equal(all[i].result, 0);
	}
}

static void agents_that_start_apart_get_all_answers(void **state GN_UNUSED)
{
	struct agent *all = open_agents(AGENTS_MAX);

	all[3].starts_after = 400000;
	measure_all(all);
	for (uint32_t i = 0; i < AGENTS_MAX * AGENTS_MAX; i++) {
		const struct gn_tunnel_path *path = &all[i / AGENTS_MAX].peers[i % AGENTS_MAX].path;

		if (i / AGENTS_MAX == i % AGENTS_MAX)
			continue;
		assert_true(path->probes > 0 && !path->lost && path->transit < 50 * GN_MSEC);
		assert_int_equal(path->datagram_bytes, 9000 - 28);
		assert_int_equal(all[i / AGENTS_MAX].peers[i % AGENTS_MAX].uses_aes, gn_aes_gcm_is_fast());
	}
	close_agents(all);
}

/* The path from agent 0 to agent 1. It silently drops large datagrams, and one in seven of the others. */
static void *relay(void *agents)
{
	const struct agent *all = agents;
	const struct sockaddr_in to = { .sin_family = AF_INET,
					.sin_port = htons(all[1].tunnels.port),
					.sin_addr = { htonl(INADDR_LOOPBACK) } };
	uint8_t datagram[9000];
	struct gn_rand random;

	gn_rand_init(&random, 1, GN_RAND_NETEM, 0);
	while (all[2].result == 0) {
		gn_wait_for(all[2].tunnels.socket, POLLIN, gn_now() + 10 * GN_MSEC);
		const ssize_t size = recv(all[2].tunnels.socket, datagram, sizeof(datagram), 0);

		if (size > 0 && size <= BLACK_HOLE_MTU - 28 && gn_rand_below(&random, 7))
			sendto(all[2].tunnels.socket, datagram, (size_t)size, 0, (const void *)&to,
			       sizeof(to));
	}
	return NULL;
}

static void probes_find_a_black_hole_and_loss(void **state GN_UNUSED)
{
	struct agent *all = open_agents(3);

	all[0].tunnels.n_machines = all[1].tunnels.n_machines = 2;
	all[0].peers[1].address = loopback(all[2].tunnels.port);
	pthread_create(&all[2].thread, NULL, relay, all);
	measure_all(all);
	all[2].result = 1;
	pthread_join(all[2].thread, NULL);
	assert_int_equal(all[0].peers[1].path.datagram_bytes, BLACK_HOLE_MTU - 28);
	assert_int_equal(all[1].peers[0].path.datagram_bytes, 9000 - 28);
	assert_true(all[0].peers[1].path.lost + all[1].peers[0].path.lost > 0);
	all[0].tunnels.n_machines = 3;
	close_agents(all);
}

static bool refuse(void *context GN_UNUSED)
{
	return false;
}

static void the_wait_for_an_absent_peer_can_be_cancelled(void **state GN_UNUSED)
{
	struct agent *all = open_agents(2);

	assert_int_equal(gn_tunnels_measure(&all->tunnels, &(struct gn_cancel_check){ refuse, NULL }, NULL),
			 -EINTR);
	assert_int_equal(all->peers[1].path.transit, GN_NEVER);
	close_agents(all);
}

struct arrivals {
	uint32_t n;
	gn_time times[FRAMES];
};

static void take(void *arrivals, struct gn_frame *f, gn_time time)
{
	struct arrivals *a = arrivals;

	assert_int_equal(f->data[f->size - 1], a->n);
	assert_true(f->received <= gn_now());
	a->times[a->n++] = time;
	free(f);
}

/* The sender's clock is 5 hours ahead of the coordinator's, until a new estimate adds 10 us to that. The
 * receiver's clock is 2 hours behind. */
static void send_between_clocks(bool offloads)
{
	static struct gn_tunnel_sender senders[2];
	static struct gn_tunnel_receiver receivers[2];
	const gn_dur hour = 3600 * GN_SEC;
	struct agent *all = open_agents(2);
	struct gn_tunnel_sender *s = &senders[offloads];
	struct gn_tunnel_receiver *r = &receivers[offloads];
	struct gn_tunnel_counters counters[2] = { { 0 } };
	struct arrivals arrivals = { .n = 0 };
	GN_CLEANUP(gn_free_p) struct gn_frame *f = calloc(1, sizeof(*f) + 1514);

	all[0].peers[1].path.datagram_bytes = 1252;
	gn_machine_clock_set(&all[1].clock, &(struct gn_clock_estimate){ .offset = -(int64_t)(2 * hour) });
	gn_tunnel_sender_init(s, &all[0].tunnels, 2, 0);
	gn_tunnel_receiver_init(r, &all[1].tunnels, 2, counters);
	s->offloads &= offloads;
	r->take = take;
	r->context = &arrivals;
	f->size = 1514;
	for (uint32_t i = 0; i < FRAMES; i++) {
		const gn_dur offset = 5 * hour + (i < 20 ? 0 : 10 * GN_USEC);

		gn_machine_clock_set(&all[0].clock, &(struct gn_clock_estimate){ .offset = (int64_t)offset });
		f->data[f->size - 1] = (uint8_t)i;
		gn_tunnel_sender_add(s, 1, f, 8 * hour + i * GN_USEC);
	}
	gn_tunnel_sender_flush(s);
	while (arrivals.n < FRAMES && gn_wait_for(all[1].tunnels.socket, POLLIN, gn_now() + 10 * GN_SEC))
		gn_tunnel_receive(r);
	for (uint32_t i = 0; i < FRAMES; i++)
		assert_int_equal(arrivals.times[i], hour + (i < 20 ? i : GN_MAX(i - 10, 19)) * GN_USEC);
	close_agents(all);
}

static void frames_keep_their_times_and_order_with_and_without_offload(void **state GN_UNUSED)
{
	send_between_clocks(true);
	send_between_clocks(false);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(agents_that_start_apart_get_all_answers),
		cmocka_unit_test(probes_find_a_black_hole_and_loss),
		cmocka_unit_test(the_wait_for_an_absent_peer_can_be_cancelled),
		cmocka_unit_test(frames_keep_their_times_and_order_with_and_without_offload),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
