/* SPDX-License-Identifier: MIT */
/* tests/run: real-time */
/* Tests of the buffer that holds captured packets until they arrive or are lost. */
#include <fcntl.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "live/shaper/in_flight.c"

static const struct gn_node nodes[] = { { .name = "a" }, { .name = "b" } };
static struct gn_shape shapes[2];
static const struct gn_link links[] = { { .node = { 0, 1 }, .shape = shapes } };
static const struct gn_protocol nothing = { .name = "push" };
static const struct gn_topology topology = { .name = "wire",
					     .nodes = nodes,
					     .n_nodes = 2,
					     .links = links,
					     .n_links = 1,
					     .gossip = { .protocol = &nothing } };
static const bool all[] = { true };
static const struct gn_capture_plan plan = { .links = all, .packets = 1000, .bytes = 100 };

/* Send a frame of 14 bytes. */
static void send_one(struct gn_in_flight *f, uint32_t number, gn_time t)
{
	_Alignas(struct gn_tap_record) uint8_t room[sizeof(struct gn_tap_record) + 14] = { 0 };
	struct gn_tap_record *r = (void *)room;

	*r = (struct gn_tap_record){ .t = f->start + t, .number = number, .size = 14, .captured = 14 };
	handle_record(f, r);
}

static void arrive(struct gn_in_flight *f, uint32_t number, gn_time t)
{
	const struct gn_tap_record r = { .t = f->start + t, .number = number };

	handle_record(f, &r);
}

/* A packet number far outside the window must not make the window scan the whole number space. */
static void outlying_numbers_are_fast(void **state GN_UNUSED)
{
	const int fd = open("/dev/null", O_WRONLY | O_CLOEXEC);
	const struct gn_capture_options o = { .topology = &topology, .plan = &plan, .fd = fd };
	struct gn_packet_row rows[8];
	struct gn_in_flight f = { .topology = &topology, .start = gn_now(), .rows = rows };
	struct gn_capture_counts counts;
	struct gn_err err;

	assert_int_equal(gn_capture_begin(&o, &f.capture, &err), 0);
	gn_in_flight_begin(&f, &plan);
	send_one(&f, 5000, 1);
	send_one(&f, 5000 - SLACK - 1, 2);
	send_one(&f, UINT32_C(5000) + INT32_MAX, 3);
	send_one(&f, 5001, 4);
	arrive(&f, 5001, 5);
	gn_in_flight_end(&f, true);
	assert_int_equal(gn_capture_end(f.capture, 0, &counts), 0);
	assert_int_equal(counts.written, 4);
	assert_int_equal(f.n_rows, 4);
	assert_int_equal(rows[2].fate, GN_PACKET_LOST);
	assert_int_equal(rows[3].fate, GN_PACKET_ARRIVED);
	assert_int_equal(rows[3].arrived, 5);
	assert_true(gn_now() - f.start < GN_SEC);
	close(fd);
}

int main(void)
{
	const struct CMUnitTest tests[] = { cmocka_unit_test(outlying_numbers_are_fast) };

	return cmocka_run_group_tests(tests, NULL, NULL);
}
