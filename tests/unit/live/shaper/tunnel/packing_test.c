/* SPDX-License-Identifier: MIT */
/* Frames through the datagrams of a tunnel, on a path that reorders, loses, damages and repeats them. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>
#include <string.h>

#include "live/shaper/tunnel/packing.h"

enum { MACHINES = 3, DATAGRAMS_MAX = 4000, LARGEST = 65535 + 18 };

/* Machine 0 sends to machine 1. */
struct bench {
	struct gn_tunnel_peer peers[MACHINES];
	struct gn_tunnels sender, receiver;
	struct gn_tunnel_counters counters[MACHINES];
	struct gn_packer packer;
	struct gn_unpacker unpacker;
	struct {
		uint8_t bytes[1500];
		size_t size;
	} path[DATAGRAMS_MAX];
	uint32_t n, frames;
};

static bool uses_aes;

static void check_frame(void *bench, struct gn_frame *f, gn_time time, gn_dur age)
{
	struct bench *b = bench;

	assert_int_equal(time, GN_NEVER - f->size);
	assert_int_equal(age, f->size);
	assert_int_equal(f->origin, 1);
	for (uint32_t i = 0; i < f->size; i++)
		if (f->data[i] != (i + f->size) % 251)
			fail_msg("byte %u of %u", i, f->size);
	b->frames++;
	free(f);
}

static struct bench *start(uint32_t datagram_bytes)
{
	struct bench *b = calloc(1, sizeof(*b));

	b->peers[1].path.datagram_bytes = b->peers[2].path.datagram_bytes = datagram_bytes;
	for (int m = 0; m < MACHINES; m++)
		b->peers[m].uses_aes = uses_aes;
	b->sender =
		(struct gn_tunnels){ .key = gn_aead_random_key(), .peers = b->peers, .n_machines = MACHINES };
	b->receiver = b->sender;
	b->receiver.here = 1;
	b->unpacker = (struct gn_unpacker){ .take = check_frame, .context = b };
	gn_packer_init(&b->packer, &b->sender, 1, 0, GN_SEC);
	gn_unpacker_init(&b->unpacker, &b->receiver, b->counters);
	return b;
}

static void stop(struct bench *b)
{
	gn_sealer_done(&b->packer.sealer);
	gn_unpacker_done(&b->unpacker);
	free(b);
}

static void change_lane(struct bench *b, uint32_t to, uint32_t lane)
{
	gn_sealer_done(&b->packer.sealer);
	gn_packer_init(&b->packer, &b->sender, to, lane, GN_SEC);
}

static void flush(struct bench *b)
{
	const size_t size = gn_packer_finish(&b->packer), each = b->packer.datagram_bytes;

	assert_true(size <= GN_TRAIN_DATAGRAMS * each);
	for (size_t at = 0; at < size; at += each, b->n++) {
		b->path[b->n].size = GN_MIN(each, size - at);
		memcpy(b->path[b->n].bytes, b->packer.train + at, b->path[b->n].size);
	}
}

static void pack(struct bench *b, uint32_t size)
{
	GN_CLEANUP(gn_free_p) struct gn_frame *f = calloc(1, sizeof(*f) + size);

	f->size = size;
	for (uint32_t i = 0; i < size; i++)
		f->data[i] = (uint8_t)((i + size) % 251);
	for (uint32_t offset = 0; !gn_packer_add(&b->packer, f, GN_NEVER - size, size, &offset);)
		flush(b);
}

static void deliver_part(struct bench *b, uint32_t i, size_t size)
{
	GN_CLEANUP(gn_free_p) uint8_t *copy = memcpy(malloc(size + 1), b->path[i].bytes, size);

	gn_unpack(&b->unpacker, copy, size);
}

static void deliver(struct bench *b, uint32_t i)
{
	deliver_part(b, i, b->path[i].size);
}

static void all_sizes_cross_a_path_that_reorders(void **state GN_UNUSED)
{
	static const uint32_t sizes[] = { 208, 548, 1252, 1472 };

	for (size_t k = 0; k < GN_ARRAY_LEN(sizes); k++) {
		struct bench *b = start(sizes[k]);

		for (uint32_t size = 1; size <= 800; size++)
			pack(b, size % 400 ? size : LARGEST);
		flush(b);
		for (uint32_t i = 0; i < b->n + 8; i++)
			if ((i ^ 7) < b->n)
				deliver(b, i ^ 7);
		assert_int_equal(b->frames, 800);
		assert_memory_equal(b->counters, (struct gn_tunnel_counters[MACHINES]){ { 0 } },
				    sizeof(b->counters));
		stop(b);
	}
}

static void a_lost_datagram_costs_only_its_frames(void **state GN_UNUSED)
{
	struct bench *b = start(1252);

	for (int i = 0; i < 200; i++)
		pack(b, 1514);
	flush(b);
	for (uint32_t i = 0; i < b->n; i++)
		if (i != 20)
			deliver(b, i);
	assert_in_range(b->frames, 198, 199);
	stop(b);
}

static void every_changed_bit_and_every_truncation_is_counted(void **state GN_UNUSED)
{
	struct bench *b = start(1252);
	const struct gn_tunnel_counters *c = b->counters;

	pack(b, 60);
	flush(b);
	const size_t size = b->path[0].size;

	for (size_t part = 0; part < size; part++)
		deliver_part(b, 0, part);
	assert_int_equal(c[0].truncated, size - GN_DATAGRAM_HEADER);
	assert_int_equal(c[1].truncated, GN_DATAGRAM_HEADER);
	for (size_t bit = 0; bit < 8 * size; bit++) {
		b->path[0].bytes[bit / 8] ^= (uint8_t)(1 << bit % 8);
		deliver(b, 0);
		b->path[0].bytes[bit / 8] ^= (uint8_t)(1 << bit % 8);
	}
	deliver_part(b, 0, size + 1);
	assert_int_equal(c[0].truncated + c[1].truncated + c[0].forged + c[1].forged + c[2].forged,
			 9 * size + 1);
	assert_int_equal(b->frames, 0);
	deliver(b, 0);
	assert_int_equal(b->frames, 1);
	stop(b);
}

static void replays_are_counted_at_any_age_in_each_lane(void **state GN_UNUSED)
{
	struct bench *b = start(1252);

	for (uint32_t i = 0; i < DATAGRAMS_MAX; i++) {
		if (i == 3000)
			change_lane(b, 1, GN_FRAME_LANES - 1);
		pack(b, 60);
		flush(b);
		deliver(b, i);
	}
	for (uint32_t i = 0; i < b->n; i++)
		deliver(b, i);
	assert_int_equal(b->frames, DATAGRAMS_MAX);
	assert_int_equal(b->counters[0].replayed, DATAGRAMS_MAX);
	stop(b);
}

static void other_runs_and_receivers_are_forged_but_late_probes_are_not(void **state GN_UNUSED)
{
	struct bench *b = start(1252);

	for (uint32_t i = 0; i < 3; i++) {
		b->sender.key.bytes[0] ^= i == 2;
		change_lane(b, i == 1 ? 2 : 1, i == 0 ? GN_PROBE_LANE : 0);
		pack(b, 60);
		flush(b);
		deliver(b, i);
		assert_int_equal(b->counters[0].forged, i);
	}
	assert_int_equal(b->frames, 0);
	stop(b);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(all_sizes_cross_a_path_that_reorders),
		cmocka_unit_test(a_lost_datagram_costs_only_its_frames),
		cmocka_unit_test(every_changed_bit_and_every_truncation_is_counted),
		cmocka_unit_test(replays_are_counted_at_any_age_in_each_lane),
		cmocka_unit_test(other_runs_and_receivers_are_forged_but_late_probes_are_not),
	};

	if (gn_aead_init(NULL))
		return 77;
	const int failed = cmocka_run_group_tests_name("ChaCha20", tests, NULL, NULL);

	uses_aes = gn_aes_gcm_is_fast();
	return failed + cmocka_run_group_tests_name("AES where available", tests, NULL, NULL);
}
