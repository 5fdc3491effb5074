/* SPDX-License-Identifier: MIT */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "sim/wheel.h"
#include "util/rand.h"
#include "util/util.h"

/* The reference model for the timing wheel: an unordered array of its entries. */
struct reference {
	struct gn_wheel_entry entries[4096];
	size_t n;
};

/* Remove the earliest entry; among equal times, the one added first, which has the smallest `what`. */
static struct gn_wheel_entry take_reference(struct reference *h)
{
	size_t best = 0;

	for (size_t i = 1; i < h->n; i++) {
		const struct gn_wheel_entry *a = &h->entries[i], *b = &h->entries[best];

		if (a->t < b->t || (a->t == b->t && a->what < b->what))
			best = i;
	}
	struct gn_wheel_entry e = h->entries[best];

	h->entries[best] = h->entries[--h->n];
	return e;
}

static void put(struct gn_wheel *w, struct reference *h, gn_time t, uint64_t what)
{
	h->entries[h->n++] = (struct gn_wheel_entry){ .t = t, .what = what };
	gn_wheel_put(w, t, what);
}

/* @bits: entries are added up to 2^bits ns ahead, for 0 to 63. */
static void play(unsigned bits, uint64_t seed)
{
	GN_CLEANUP(gn_wheel_done) struct gn_wheel w = { 0 };
	struct reference reference = { .n = 0 };
	struct gn_wheel_entry got;
	struct gn_rand r;
	uint64_t what = 0;

	gn_rand_init(&r, seed, GN_RAND_SCHEDULE, bits);
	for (int i = 0; i < 600; i++)
		put(&w, &reference, gn_rand_next(&r) >> (63 - bits) >> 1, what++);
	for (int i = 0; i < 4000 && reference.n; i++) {
		struct gn_wheel_entry wanted = take_reference(&reference);

		assert_int_equal(gn_wheel_take(&w, &got), 1);
		assert_int_equal(got.t, wanted.t);
		assert_int_equal(got.what, wanted.what);
		/* Each entry may schedule further entries, for now or later. */
		for (uint64_t n = gn_rand_below(&r, 3); n && i < 3000; n--) {
			gn_time ahead = gn_rand_below(&r, 4) ? gn_rand_next(&r) >> (63 - bits) >> 1 : 0;

			put(&w, &reference, ahead < UINT64_MAX - got.t ? got.t + ahead : UINT64_MAX, what++);
		}
	}
	if (!reference.n)
		assert_int_equal(gn_wheel_take(&w, &got), 0);
}

static void entries_come_in_order_of_time_and_sequence(void **state GN_UNUSED)
{
	for (unsigned bits = 0; bits < 64; bits++)
		play(bits, bits);
}

/* More entries than are sorted at once: all at one time, at a few times, and spread out. */
static void crowds_keep_their_order(void **state GN_UNUSED)
{
	enum { N = 70000 };

	for (uint64_t moments = 1; moments < GN_SEC; moments *= 200) {
		GN_CLEANUP(gn_wheel_done) struct gn_wheel w = { 0 };
		struct gn_wheel_entry e, last = { 0 };
		uint64_t what = 0, taken = 0;

		for (; what < N; what++)
			gn_wheel_put(&w, GN_SEC + what * 7919 % moments, what);
		for (; gn_wheel_take(&w, &e) == 1; last = e) {
			assert_true(e.t > last.t || (e.t == last.t && e.what > last.what));
			if (++taken % 3 == 0)
				gn_wheel_put(&w, e.t + taken % 2, what++);
		}
		assert_int_equal(taken, what);
	}
}

static void the_end_of_time(void **state GN_UNUSED)
{
	GN_CLEANUP(gn_wheel_done) struct gn_wheel w = { 0 };
	const gn_time times[] = { UINT64_MAX, UINT64_MAX - 1, 0, UINT64_C(1) << 63, UINT64_C(1) << 60 };
	const gn_time ordered[] = { 0, UINT64_C(1) << 60, UINT64_C(1) << 63, UINT64_MAX - 1, UINT64_MAX };
	struct gn_wheel_entry e;

	for (size_t i = 0; i < GN_ARRAY_LEN(times); i++)
		gn_wheel_put(&w, times[i], i);
	for (size_t i = 0; i < GN_ARRAY_LEN(ordered); i++) {
		assert_int_equal(gn_wheel_take(&w, &e), 1);
		assert_true(e.t == ordered[i]);
	}
	assert_int_equal(gn_wheel_take(&w, &e), 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(entries_come_in_order_of_time_and_sequence),
		cmocka_unit_test(crowds_keep_their_order),
		cmocka_unit_test(the_end_of_time),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
