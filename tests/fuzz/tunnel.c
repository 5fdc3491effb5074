/* SPDX-License-Identifier: MIT */
/*
 * Fuzz the parser of the tunnels between machines. The input is a sequence of records: one byte of length,
 * one byte of flags, and that many bytes. They are a datagram from a stranger, or the payload of one from a
 * peer that has the key.
 */
#include <string.h>

#include "live/shaper/tunnel/packing.h"

enum { HEADER = 2, MACHINES = 2 };
enum { AUTHENTIC = 1, REPEATED = 2, OTHER_LANE = 4 };

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void require(bool holds)
{
	if (!holds)
		abort();
}

static void take(void *count, struct gn_frame *f, gn_time time GN_UNUSED, gn_dur age GN_UNUSED)
{
	require(f->size > 0 && f->origin == 1);
	free(gn_frame_copy(f));
	free(f);
	++*(uint64_t *)count;
}

static uint64_t count_dropped(const struct gn_tunnel_counters *all)
{
	uint64_t n = 0;

	for (int m = 0; m < MACHINES; m++)
		n += all[m].forged + all[m].replayed + all[m].truncated;
	return n;
}

/* The copy has the exact size, so that the sanitizer notices a read beyond it. */
static void unpack(struct gn_unpacker *u, const uint8_t *datagram, size_t size, bool is_invalid)
{
	const uint64_t dropped = count_dropped(u->opener.counters), frames = *(uint64_t *)u->context;
	uint8_t *copy = memcpy(malloc(size), datagram, size);

	gn_unpack(u, copy, size);
	free(copy);
	if (is_invalid)
		require(count_dropped(u->opener.counters) == dropped + 1 &&
			*(uint64_t *)u->context == frames);
}

static void unpack_authentic(struct gn_unpacker *u, struct gn_sealer *s, const uint8_t *payload, size_t size,
			     bool is_repeated)
{
	uint8_t datagram[UINT8_MAX + GN_DATAGRAM_OVERHEAD];

	memcpy(datagram + GN_DATAGRAM_HEADER, payload, size);
	gn_datagram_seal(s, datagram, size + GN_DATAGRAM_OVERHEAD);
	unpack(u, datagram, size + GN_DATAGRAM_OVERHEAD, false);
	if (is_repeated)
		unpack(u, datagram, size + GN_DATAGRAM_OVERHEAD, true);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static struct gn_tunnel_peer peers[MACHINES];
	static struct gn_tunnels sender = { .peers = peers, .n_machines = MACHINES };
	static struct gn_tunnels receiver = { .peers = peers, .n_machines = MACHINES, .here = 1 };
	static bool is_loaded;
	struct gn_tunnel_counters counters[MACHINES] = { { 0 } };
	uint64_t frames = 0;
	struct gn_unpacker u = { .take = take, .context = &frames };
	struct gn_sealer lanes[2];

	is_loaded = is_loaded || !gn_aead_init(NULL);
	peers[0].uses_aes = gn_aes_gcm_is_fast();
	peers[1].uses_aes = false;
	require(is_loaded);
	gn_unpacker_init(&u, &receiver, counters);
	gn_sealer_init(&lanes[0], &sender, 1, 0, GN_SEC);
	peers[1].uses_aes = gn_aes_gcm_is_fast();
	gn_sealer_init(&lanes[1], &sender, 1, GN_FRAME_LANES - 1, GN_SEC);
	while (size >= HEADER) {
		const size_t length = GN_MIN((size_t)data[0], size - HEADER);

		if (data[1] & AUTHENTIC)
			unpack_authentic(&u, &lanes[!!(data[1] & OTHER_LANE)], data + HEADER, length,
					 data[1] & REPEATED);
		else
			unpack(&u, data + HEADER, length, true);
		data += HEADER + length;
		size -= HEADER + length;
	}
	gn_sealer_done(&lanes[1]);
	gn_unpacker_done(&u);
	return 0;
}
