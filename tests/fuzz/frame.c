/* SPDX-License-Identifier: MIT */
/*
 * Fuzz the userspace shaper's handling of frames that a program forges. The input is a sequence of records:
 * one byte of length, one byte of flags, two bytes that locate the checksum, and the frame.
 */
#include <string.h>

#include "live/shaper/frame.h"

enum { HEADER = 4, FRAMES_MAX = 16 };
enum { UNFINISHED = 1, TAGGED = 2, CORRUPTED = 4, MARKED = 8 };

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void require(bool holds)
{
	if (!holds)
		abort();
}

/* Do everything to a frame that a link can do. */
static void cross_link(struct gn_frame *f, uint8_t flags)
{
	struct gn_address_key source, destination;

	gn_frame_stamp(f, 0x0a000001, 7946, GN_SEC);
	const uint64_t fingerprint = gn_frame_fingerprint(f);

	gn_frame_addresses(f, &source, &destination);
	if (gn_frame_is_plain_ip(f))
		gn_frame_address_on_lan(f);
	require(gn_frame_fingerprint(f) == fingerprint);
	if (flags & MARKED && gn_frame_is_ecn_capable(f))
		gn_frame_mark_congestion(f);
	if (flags & CORRUPTED)
		gn_frame_corrupt(f, fingerprint);
	gn_frame_ports(f, &(struct gn_fragment_ports){ .of = { 0 } });
	free(gn_frame_copy(f));
}

static void merge(struct gn_frame **frames, size_t n)
{
	for (size_t i = 0; i < n;) {
		struct gn_segments s;
		uint32_t size = frames[i]->size, skipped;

		gn_segments_begin(&s, frames[i++]);
		for (; i < n && (skipped = gn_segments_add(&s, frames[i])); i++) {
			require(skipped < frames[i]->size);
			size += frames[i]->size - skipped;
		}
		gn_segments_end(&s);
		require(s.n == 1 || size == 14u + (s.first->data[16] << 8 | s.first->data[17]));
	}
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static const uint8_t tag[] = { 0x81, 0, 0, 7 };
	struct gn_frame *frames[FRAMES_MAX];
	size_t n = 0;

	while (size >= HEADER && n < FRAMES_MAX) {
		const uint32_t length = (uint32_t)GN_MIN((size_t)data[0], size - HEADER);
		const struct virtio_net_hdr offload = { .flags = data[1] & UNFINISHED,
							.csum_start = data[2],
							.csum_offset = data[3] };

		frames[n] = gn_frame_new(&offload, data + HEADER, length, data[1] & TAGGED ? tag : NULL);
		require(frames[n]);
		cross_link(frames[n++], data[1]);
		data += HEADER + length;
		size -= HEADER + length;
	}
	merge(frames, n);
	while (n)
		free(frames[--n]);
	return 0;
}
