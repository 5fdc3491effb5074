/* SPDX-License-Identifier: MIT */
/*
 * Fuzz the parser of stream frames against a reader that sees the whole stream. However the stream is cut,
 * the parser must return the same frames and reject the same header. The first byte of the input selects
 * the size of the pieces, and the rest is the stream.
 */
#include "live/node/gossip/stream_frame.c"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

enum { LARGE = GN_PAYLOAD_MAX + 1, NOW = 1000000, MAX_EVENTS = 4 };

/* Event 0 is small, event 1 is large, event 2 lies in the future, and event 3 is a spare one. */
static const struct gn_event_plan events[] = { { .size = 10 }, { .size = LARGE }, { .at = NOW + 1 } };
static const char *const kinds[] = { "first", "second", NULL };
static const struct gn_protocol protocol = { .message_kinds = kinds };
static const struct gn_topology topology = { .gossip.protocol = &protocol, .events = events, .n_events = 3 };
static const struct gn_stream_rules the_rules = { &topology, MAX_EVENTS, NOW };

static void require(bool holds)
{
	if (!holds)
		abort();
}

/* Return the size of the frame with the header @h, or 0 if the header is invalid. */
static size_t frame_size(const uint8_t *h)
{
	const uint32_t event = get32(h), length = get32(h + 4), size = get16(h + 8);

	if ((event != 0 && event != 1 && event != 3 && event != GN_NO_EVENT) ||
	    length != (event == 1 ? LARGE : 0) || !size || size > 1400 || h[10] > 1 || h[11] ||
	    get64(h + 12) > NOW)
		return 0;
	return 20 + size + length;
}

/* Writing the frame @f again must give the bytes at @start. */
static void check_frame(const struct gn_stream_frame *f, const uint8_t *start)
{
	GN_CLEANUP(gn_free_p) struct gn_queued_message *m = malloc(sizeof(*m) + f->size);
	uint8_t head[GN_STREAM_HEAD_MAX];

	require(m);
	*m = (struct gn_queued_message){
		.wait = f->wait, .event = f->event, .length = f->length, .size = f->size, .kind = f->kind
	};
	memcpy(m->data, f->data, f->size);
	require(!memcmp(head, start, gn_stream_frame_write(head, m)));
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static const uint8_t nothing[1];
	struct gn_stream_parser p = { .have = 0 };

	for (size_t start = 1, at = 1, used; at < size;) {
		const size_t piece = GN_MIN(size - at, 1u + (size_t)data[0] * data[0]);
		const uint32_t payload = gn_stream_payload_left(&p);
		/* The receiver does not have the bytes of a payload. */
		const int r =
			gn_stream_parse(&p, &the_rules, piece <= payload ? nothing : data + at, piece, &used);

		require(used && used <= piece && (r || used == piece));
		at += used;
		if (at - start < 20) {
			require(!r);
			continue;
		}
		const size_t expected = frame_size(data + start);

		require(expected ? at - start <= expected && r == (at - start == expected) : r == -EBADMSG);
		if (r < 0)
			break;
		if (r) {
			check_frame(&p.frame, data + start);
			start = at;
		}
	}
	return 0;
}
