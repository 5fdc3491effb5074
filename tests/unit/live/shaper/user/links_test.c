/* SPDX-License-Identifier: MIT */
/* The links of the userspace shaper without sockets: frames go in at given times, and what comes out is
 * compared with what the settings mean. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "live/shaper/user/forwarding.h"
#include "live/shaper/user/links.h"
#include "tools/made_topology.h"

/* Hosts 1 to HOSTS at switch 0. The link of host h is h - 1, and its direction 0 leads to the switch. */
enum { HOSTS = 3, FRAMES = 4000, SIZE = 125, TCP_AT = 34, PAYLOAD_AT = 54 };

struct bench {
	struct gn_forwarder forwarder;
	struct made made;
	struct gn_shapes shapes;
	struct gn_links links;
	struct gn_diversions *diversions;
	struct {
		gn_time due; /* 0: the frame has not come out */
		uint32_t direction;
	} out[FRAMES];
};

static void put32(uint8_t *at, uint32_t value)
{
	for (int i = 0; i < 4; i++)
		at[i] = (uint8_t)(value >> (24 - 8 * i));
}

static uint16_t sum_of(const uint8_t *bytes, size_t size)
{
	uint32_t sum = 0;

	for (size_t i = 0; i < size; i++)
		sum += (uint32_t)bytes[i] << (i % 2 ? 0 : 8);
	return (uint16_t)(sum % 0xffff);
}

/* Return the TCP segment @number of a stream between two hosts, as Linux would send it over a veth. */
static struct gn_frame *segment(uint32_t from, uint32_t to, uint32_t number)
{
	const struct virtio_net_hdr offload = { .flags = VIRTIO_NET_HDR_F_NEEDS_CSUM,
						.csum_start = TCP_AT,
						.csum_offset = 16 };
	uint8_t d[SIZE] = {
		[12] = 8, [14] = 0x45, 2, 0, SIZE - 14, [20] = 0x40, 0, 64, 6, [46] = 0x50, 0x10
	};

	gn_mac_of(GN_LAN_MAC_IP, d);
	gn_mac_of(made_ip(0, from - 1), d + 6);
	d[18] = (uint8_t)(number >> 8);
	d[19] = (uint8_t)number;
	put32(d + 26, made_ip(0, from - 1));
	put32(d + 30, made_ip(0, to - 1));
	put32(d + TCP_AT + 4, number * (SIZE - PAYLOAD_AT));
	const uint16_t checksum = (uint16_t)~sum_of(d + 14, 20);

	d[24] = (uint8_t)(checksum >> 8);
	d[25] = (uint8_t)checksum;
	struct gn_frame *f = gn_frame_new(&offload, d, SIZE, NULL);

	f->direction = 2 * (from - 1);
	return f;
}

static void on_transmit(struct gn_forwarder *fw, struct gn_frame *f, gn_time due)
{
	struct bench *b = (struct bench *)fw;
	const uint32_t number = (uint32_t)f->data[18] << 8 | f->data[19];

	b->out[number].due = due;
	b->out[number].direction = f->direction;
	free(f);
}

static struct bench *start(struct gn_shape up, struct gn_shape down, bool shared)
{
	struct bench *b = calloc(1, sizeof(*b));
	const struct gn_topology *t = made_lan(&b->made, HOSTS);

	b->made.nodes[0].shared = shared;
	gn_shape_set_limit(&up);
	gn_shape_set_limit(&down);
	for (int i = 0; i < HOSTS; i++) {
		b->made.links[i].shape[0] = up;
		b->made.links[i].shape[1] = down;
	}
	b->diversions = calloc(1, sizeof(*b->diversions) + 2 * HOSTS * sizeof(gn_time));
	gn_shapes_init(&b->shapes, t);
	assert_int_equal(gn_links_init(&b->links, &b->shapes, b->diversions, NULL), 0);
	b->forwarder = (struct gn_forwarder){ .links = &b->links, .transmit = on_transmit };
	return b;
}

static void advance(struct bench *b, gn_time t)
{
	while (gn_forwarder_next(&b->forwarder) <= t)
		gn_forwarder_depart(&b->forwarder);
}

static void stop(struct bench *b)
{
	gn_departures_done(&b->forwarder.waiting);
	gn_departures_done(&b->forwarder.passing);
	gn_links_done(&b->links);
	gn_shapes_done(&b->shapes);
	made_done(&b->made);
	free(b->diversions);
	free(b);
}

/* At 1 Mbit/s a frame takes 1 ms. A naive model keeps the time at which each transmitter is free again. */
static void compare_with_naive_queues(bool shared)
{
	const struct gn_shape up = { .delay = 3 * GN_MSEC, .rate_bps = 1000000 };
	const struct gn_shape down = { .delay = 5 * GN_MSEC, .rate_bps = shared ? 1000000 : 0 };
	struct bench *b = start(up, down, shared);
	gn_time t = 1, free_at[HOSTS + 1] = { 0 }, expected[FRAMES];
	struct gn_rand random;

	gn_rand_init(&random, 1, GN_RAND_NETEM, 0);
	for (uint32_t i = 0; i < FRAMES; i++) {
		const uint32_t from = 1 + (uint32_t)gn_rand_below(&random, HOSTS);
		gn_time *transmitter = &free_at[shared ? 0 : from];

		t += gn_rand_below(&random, 2200 * GN_USEC);
		advance(b, t);
		gn_forwarder_enter(&b->forwarder, segment(from, from % HOSTS + 1, i), t);
		*transmitter = GN_MAX(*transmitter, t + up.delay) + GN_MSEC;
		expected[i] = *transmitter + (shared ? GN_MSEC : 0) + down.delay;
	}
	advance(b, GN_NEVER - 1);
	for (uint32_t i = 0; i < FRAMES; i++)
		assert_int_equal(b->out[i].due, expected[i]);
	stop(b);
}

static void two_hops_equal_a_naive_model(void **state GN_UNUSED)
{
	compare_with_naive_queues(false);
}

static void a_shared_rate_equals_a_naive_model(void **state GN_UNUSED)
{
	compare_with_naive_queues(true);
}

static void change_rate(struct bench *b, uint32_t queue, struct gn_shape shape, gn_time now)
{
	gn_shape_set_limit(&shape);
	advance(b, now);
	assert_true(gn_links_retime(&b->links, queue, &shape, now));
	gn_links_shape(&b->links, queue, &shape, 1);
	gn_forwarder_retime(&b->forwarder, now);
	gn_links_end_retiming(&b->links);
}

/* Two hosts queue 100 frames of 1 ms each. After 10 of them, the rate of the first host changes. */
static void a_new_rate_moves_only_its_own_backlog(void **state GN_UNUSED)
{
	static const struct {
		uint64_t bps;
		gn_dur frame;
	} rates[] = { { 10000000, 100 * GN_USEC }, { 500000, 2 * GN_MSEC }, { 0, 0 } };
	const gn_dur delay = 5 * GN_MSEC, change = 10 * GN_MSEC;

	for (size_t k = 0; k < GN_ARRAY_LEN(rates); k++) {
		struct bench *b = start((struct gn_shape){ .delay = delay, .rate_bps = 1000000 },
					(struct gn_shape){ 0 }, false);

		for (uint32_t i = 0; i < 200; i++)
			gn_forwarder_enter(&b->forwarder, segment(1 + i / 100, 3, i), 0);
		change_rate(b, 0, (struct gn_shape){ .delay = delay, .rate_bps = rates[k].bps }, change);
		gn_forwarder_enter(&b->forwarder, segment(1, 3, 200), change);
		advance(b, GN_SEC);
		for (uint32_t i = 0; i < 200; i++)
			assert_int_equal(b->out[i].due - delay, i < 10 || i >= 100
									? (i % 100 + 1) * GN_MSEC
									: change + (i - 9) * rates[k].frame);
		assert_int_equal(b->out[200].due - delay, change + 91 * rates[k].frame);
		stop(b);
	}
}

/* A frame crosses its first link within 10 ms, and its second within the next 10 ms. */
static void cuts_drop_exactly_the_frames_that_they_meet(void **state GN_UNUSED)
{
	const struct gn_shape shape = { .delay = 10 * GN_MSEC };
	struct bench *b = start(shape, shape, false);

	gn_reach_copy_set(&b->links.cuts, &(struct gn_reachability){ 2, (const uint8_t[HOSTS + 1]){ [2] = 1 },
								     (const uint8_t[]){ 0, 1, 1, 0 } });
	for (uint32_t ms = 0; ms < 400; ms++) {
		b->links.changes[1] += ms == 100 || ms == 102; /* the second link is down for 2 ms */
		b->links.partitioned = ms >= 200 && ms < 300;
		advance(b, ms * GN_MSEC);
		gn_forwarder_enter(&b->forwarder, segment(1, 2, ms), ms * GN_MSEC);
	}
	advance(b, GN_SEC);
	for (uint32_t ms = 0; ms < 400; ms++)
		assert_int_equal(!b->out[ms].due, (ms >= 80 && ms < 92) || (ms >= 180 && ms < 300));
	assert_int_equal(b->links.down_drops, 12);
	assert_int_equal(b->links.partition_drops, 120);
	stop(b);
}

static void only_diverted_links_of_hidden_switches_are_joined(void **state GN_UNUSED)
{
	const struct gn_shape shape = { .delay = GN_MSEC };
	struct bench *b = start(shape, shape, false);

	b->diversions->since[5] = GN_BYPASSED;
	gn_forwarder_enter(&b->forwarder, segment(1, 2, 0), 0);
	assert_int_equal(gn_forwarder_deadline(&b->forwarder, gn_links_min_delay(&b->links)), 2 * GN_MSEC);
	gn_forwarder_enter(&b->forwarder, segment(1, 3, 1), 0);
	assert_int_equal(gn_forwarder_deadline(&b->forwarder, gn_links_min_delay(&b->links)), GN_MSEC);
	gn_forwarder_enter(&b->forwarder, segment(1, 1, 2), 0);
	advance(b, GN_SEC);
	b->diversions->exposes_switches = true;
	gn_forwarder_enter(&b->forwarder, segment(1, 2, 3), GN_SEC);
	advance(b, 2 * GN_SEC);
	for (uint32_t i = 0; i < 4; i++)
		assert_int_equal(b->out[i].direction, i ? 0 : 3);
	stop(b);
}

static void counters_account_for_every_frame(void **state GN_UNUSED)
{
	const struct gn_shape up = {
		.rate_bps = 1000000, .loss_ppm = 100000, .limit = 5, .limit_given = true
	};
	struct bench *b = start(up, (struct gn_shape){ 0 }, false);
	uint64_t arrived = 0;

	for (uint32_t i = 0; i < FRAMES; i++) {
		advance(b, i * GN_MSEC / 2);
		gn_forwarder_enter(&b->forwarder, segment(1, 2, i), i * GN_MSEC / 2);
	}
	const struct gn_qdisc_counters c = gn_links_counters(&b->links, 0);

	for (uint32_t i = 0; i < FRAMES; i++)
		arrived += b->out[i].due > 0;
	assert_int_equal(c.sent, arrived);
	assert_in_range(c.sent, FRAMES / 2 - 10, FRAMES / 2);
	assert_in_range(c.queued, 1, 5);
	assert_int_equal(c.sent + c.dropped + c.queued, FRAMES);
	stop(b);
}

static void only_consecutive_intact_segments_are_merged(void **state GN_UNUSED)
{
	struct gn_frame *f[] = { segment(1, 2, 0), segment(1, 2, 2), segment(1, 3, 1), segment(1, 2, 1),
				 segment(1, 2, 1) };
	struct gn_segments s;

	gn_frame_corrupt(f[3], 8 * (SIZE - 1));
	gn_segments_begin(&s, f[0]);
	for (int i = 1; i < 4; i++)
		assert_int_equal(gn_segments_add(&s, f[i]), 0);
	assert_int_equal(gn_segments_add(&s, f[4]), PAYLOAD_AT);
	gn_frame_mark_congestion(f[1]);
	assert_int_equal(gn_segments_add(&s, f[1]), 0);
	assert_int_equal(sum_of(f[1]->data + 14, 20), 0);
	gn_segments_end(&s);
	assert_int_equal(f[0]->data[17], 2 * SIZE - PAYLOAD_AT - 14);
	assert_int_equal(sum_of(f[0]->data + 14, 20), 0);
	assert_int_equal(f[0]->offload.gso_size, SIZE - PAYLOAD_AT);
	for (size_t i = 0; i < GN_ARRAY_LEN(f); i++)
		free(f[i]);
}

static void the_percentile_of_lateness_is_an_upper_bound(void **state GN_UNUSED)
{
	for (gn_dur step = 1; step < 1000 * GN_SEC; step = 3 * step + 1) {
		struct gn_thread_load load = { .missed = 0 };

		for (gn_dur i = 1; i <= 1000; i++)
			gn_load_add_lateness(&load, i == 1000 ? 5000 * step : i * step);
		const struct gn_shaper_load s = gn_load_summary(&load);

		assert_in_range(s.lateness_p99, 990 * step, 990 * step * 9 / 8);
		assert_int_equal(s.lateness_max, 5000 * step);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(two_hops_equal_a_naive_model),
		cmocka_unit_test(a_shared_rate_equals_a_naive_model),
		cmocka_unit_test(a_new_rate_moves_only_its_own_backlog),
		cmocka_unit_test(cuts_drop_exactly_the_frames_that_they_meet),
		cmocka_unit_test(only_diverted_links_of_hidden_switches_are_joined),
		cmocka_unit_test(counters_account_for_every_frame),
		cmocka_unit_test(only_consecutive_intact_segments_are_merged),
		cmocka_unit_test(the_percentile_of_lateness_is_an_upper_bound),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
