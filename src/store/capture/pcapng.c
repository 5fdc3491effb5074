/* SPDX-License-Identifier: MIT */
#include "store/capture/pcapng.h"

#include <string.h>

enum block { SECTION = 0x0a0d0d0a, INTERFACE = 1, NAMES = 4, STATISTICS = 5, PACKET = 6 };
enum option { END, COMMENT, NAME, DESCRIPTION, APPLICATION };
enum { OF_INTERFACE_RESOLUTION = 9, OF_INTERFACE_FILTER = 11 };
enum { OF_PACKET_FLAGS = 2, OF_PACKET_NUMBER = 5, OF_PACKET_VERDICT = 7 };
enum { OF_STATISTICS_RECEIVED = 4, OF_STATISTICS_DROPPED = 5 };

#define BYTE_ORDER_MAGIC UINT32_C(0x1a2b3c4d)
#define ETHERNET	 1 /* LINKTYPE_ETHERNET */
#define OUTBOUND	 2
/* The packet verdict is encoded as a tc eBPF verdict, on which Wireshark can filter. */
#define BY_TC	 1
#define ACCEPTED 0 /* TC_ACT_OK */
#define DROPPED	 2 /* TC_ACT_SHOT */

/* The largest block is a packet of 64 KiB with its options. */
enum { BLOCK_MAX = 80 * 1024, TEXT_MAX = 1024, NAMES_IN_BLOCK = 512 };

static void put(struct gn_pcapng *p, const void *data, size_t n)
{
	if (n)
		memcpy(p->buffer + p->n, data, n);
	p->n += n;
	for (; p->n % 4; p->n++)
		p->buffer[p->n] = 0;
}

static void put32(struct gn_pcapng *p, uint32_t value)
{
	put(p, &value, sizeof(value));
}

static void put64(struct gn_pcapng *p, uint64_t value)
{
	put(p, &value, sizeof(value));
}

static void put_times(struct gn_pcapng *p, uint64_t t)
{
	put32(p, (uint32_t)(t >> 32));
	put32(p, (uint32_t)t);
}

/* Start a block. Return: its offset in the buffer. */
static size_t begin(struct gn_pcapng *p, enum block type)
{
	if (p->n + BLOCK_MAX > sizeof(p->buffer))
		gn_pcapng_flush(p);
	const size_t at = p->n;

	put32(p, type);
	put32(p, 0); /* placeholder for the block length, which end() fills in */
	return at;
}

static void end(struct gn_pcapng *p, size_t at)
{
	const uint32_t length = (uint32_t)(p->n - at) + 4;

	put32(p, length);
	memcpy(p->buffer + at + 4, &length, sizeof(length));
}

static void put_option(struct gn_pcapng *p, int code, const void *data, size_t n)
{
	const uint16_t head[2] = { (uint16_t)code, (uint16_t)n };

	put(p, head, sizeof(head));
	put(p, data, n);
}

static void put_text(struct gn_pcapng *p, int code, const char *text)
{
	if (text && *text)
		put_option(p, code, text, strnlen(text, TEXT_MAX));
}

void gn_pcapng_begin(struct gn_pcapng *p, const char *comment)
{
	const size_t at = begin(p, SECTION);
	const uint16_t version[2] = { 1, 0 };

	put32(p, BYTE_ORDER_MAGIC);
	put(p, version, sizeof(version));
	put64(p, UINT64_MAX); /* the section length is unspecified */
	put_text(p, COMMENT, comment);
	put_text(p, APPLICATION, "gossipnet " GN_VERSION);
	put_option(p, END, NULL, 0);
	end(p, at);
}

void gn_pcapng_interface(struct gn_pcapng *p, const char *name, const char *description, const char *filter,
			 uint32_t bytes)
{
	const size_t at = begin(p, INTERFACE);
	const uint8_t nanoseconds = 9;
	char text[TEXT_MAX] = ""; /* a first byte of 0 marks a filter string */

	put32(p, ETHERNET);
	put32(p, bytes);
	put_text(p, NAME, name);
	put_text(p, DESCRIPTION, description);
	if (filter) {
		const size_t n = strnlen(filter, sizeof(text) - 1);

		memcpy(text + 1, filter, n);
		put_option(p, OF_INTERFACE_FILTER, text, n + 1);
	}
	put_option(p, OF_INTERFACE_RESOLUTION, &nanoseconds, 1);
	put_option(p, END, NULL, 0);
	end(p, at);
}

static void put_name(struct gn_pcapng *p, const struct gn_ip *ip, const char *name)
{
	const size_t n = strnlen(name, TEXT_MAX);
	const uint16_t head[2] = { ip->family == AF_INET ? 1 : 2, (uint16_t)(gn_ip_size(ip) + n + 1) };
	char text[TEXT_MAX + 1] = "";

	memcpy(text, name, n);
	put(p, head, sizeof(head));
	put(p, ip->bytes, gn_ip_size(ip));
	put(p, text, n + 1);
}

void gn_pcapng_names(struct gn_pcapng *p, const struct gn_topology *t, const struct gn_owner *owners,
		     uint32_t n)
{
	for (uint32_t i = 0; i < n;) {
		const size_t at = begin(p, NAMES);

		for (uint32_t k = 0; k < NAMES_IN_BLOCK && i < n && p->n - at < BLOCK_MAX / 2; k++, i++)
			put_name(p, &owners[i].ip, t->nodes[owners[i].node].name);
		put32(p, 0); /* end-of-records marker */
		end(p, at);
	}
}

void gn_pcapng_packet(struct gn_pcapng *p, const struct gn_pcapng_packet *packet)
{
	const size_t at = begin(p, PACKET);
	const uint32_t flags = OUTBOUND;
	const uint64_t code = packet->lost ? DROPPED : ACCEPTED;
	uint8_t verdict[9] = { BY_TC };

	put32(p, packet->interface);
	put_times(p, packet->t);
	put32(p, packet->captured);
	put32(p, packet->size);
	put(p, packet->data, packet->captured);
	for (size_t i = 0; i < 2; i++)
		put_text(p, COMMENT, packet->comments[i]);
	put_option(p, OF_PACKET_FLAGS, &flags, sizeof(flags));
	put_option(p, OF_PACKET_NUMBER, &packet->number, sizeof(packet->number));
	memcpy(verdict + 1, &code, sizeof(code));
	put_option(p, OF_PACKET_VERDICT, verdict, sizeof(verdict));
	put_option(p, END, NULL, 0);
	end(p, at);
}

void gn_pcapng_end(struct gn_pcapng *p, uint64_t written, uint64_t left_out)
{
	const uint64_t received = written + left_out;
	const size_t at = begin(p, STATISTICS);

	put32(p, 0);
	put_times(p, 0);
	put_option(p, OF_STATISTICS_RECEIVED, &received, sizeof(received));
	put_option(p, OF_STATISTICS_DROPPED, &left_out, sizeof(left_out));
	put_option(p, END, NULL, 0);
	end(p, at);
}

int gn_pcapng_flush(struct gn_pcapng *p)
{
	if (!p->failed)
		p->failed = gn_write_all(p->fd, p->buffer, p->n);
	p->n = 0;
	return p->failed;
}

/* ---- reading ---- */

struct read_block {
	uint32_t type, length;
	uint32_t interface, high, low, kept, size; /* valid only in a packet block */
	uint8_t data[BLOCK_MAX];
};

static bool read_block(FILE *f, struct read_block *b)
{
	const size_t head = offsetof(struct read_block, interface);

	return fread(b, head, 1, f) == 1 && b->length > head && b->length <= sizeof(*b) &&
	       fread((char *)b + head, b->length - head, 1, f) == 1 &&
	       (b->type != PACKET || offsetof(struct read_block, data) + (uint64_t)b->kept < b->length);
}

int gn_pcapng_read(FILE *f, int (*on_packet)(void *context, const struct gn_pcapng_packet *p), void *context)
{
	GN_CLEANUP(gn_free_p) struct read_block *b = gn_alloc(1, sizeof(*b));
	int r = read_block(f, b) && b->type == SECTION ? 0 : -EBADMSG;

	while (!r && ungetc(getc(f), f) != EOF) {
		if (!read_block(f, b))
			r = -EBADMSG;
		else if (b->type == PACKET)
			r = on_packet(context,
				      &(struct gn_pcapng_packet){ .t = (uint64_t)b->high << 32 | b->low,
								  .interface = b->interface,
								  .size = b->size,
								  .captured = b->kept,
								  .data = b->data });
	}
	return r;
}
