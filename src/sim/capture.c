/* SPDX-License-Identifier: MIT */
#include "sim/capture.h"

#include <netinet/ip_icmp.h>
#include <string.h>

#include "proto/core/format.h"
#include "util/log.h"

enum { ETHERNET = GN_SIM_ETHERNET_BYTES, IPV4 = GN_SIM_IP_BYTES, UDP = GN_SIM_UDP_BYTES, ICMP = 8 };
enum { DONT_FRAGMENT = 0x4000, MORE_FRAGMENTS = 0x2000 };

struct frame {
	gn_time t, arrives; /* @arrives is GN_NEVER for a lost frame */
	uint32_t number, direction, size;
	uint8_t *data;
};

struct gn_sim_capture {
	const struct gn_topology *t;
	struct gn_capture *file;
	struct frame *frames; /* in the order of gn_sim_capture_sent() calls */
	size_t n, cap;
	bool no_memory;	   /* the frames of a long run can exhaust the memory */
	uint32_t from, to; /* nodes of the current datagram */
	const uint8_t *data;
};

int gn_sim_capture_new(const struct gn_topology *t, int fd, struct gn_sim_capture **ret, struct gn_err *err)
{
	struct gn_sim_capture *c = gn_alloc(1, sizeof(*c));
	const struct gn_capture_options o = { .topology = t, .plan = t->capture, .fd = fd };

	c->t = t;
	int r = gn_capture_begin(&o, &c->file, err);

	if (r)
		free(c);
	else
		*ret = c;
	return r;
}

struct gn_sim_capture *gn_sim_capture_free(struct gn_sim_capture *c)
{
	struct gn_capture_counts unused;

	if (!c)
		return NULL;
	if (c->file)
		gn_capture_end(c->file, 0, &unused);
	for (size_t i = 0; i < c->n; i++)
		free(c->frames[i].data);
	free(c->frames);
	free(c);
	return NULL;
}

void gn_sim_capture_datagram(struct gn_sim_capture *c, uint32_t from, uint32_t to, const uint8_t *data)
{
	c->from = from;
	c->to = to;
	c->data = data;
}

/* ---- frames ---- */

static uint16_t checksum(const uint8_t *at, size_t n)
{
	return (uint16_t)~gn_ip_fold(gn_ip_sum(0, at, n));
}

/* Write the IP header of the packet @ip, which has @size bytes of IP payload. */
static void write_ip(const struct gn_sim_capture *c, const struct gn_sim_ip *ip, uint32_t size, uint8_t ttl,
		     uint8_t *out)
{
	const uint32_t more = ip->offset + size < ip->total ? MORE_FRAGMENTS : 0;

	out[0] = 0x45;
	put16(out + 2, IPV4 + size);
	put16(out + 4, ip->id);
	if (!ip->mtu)
		put16(out + 6, ip->may_fragment ? more | ip->offset / 8u : DONT_FRAGMENT);
	out[8] = ttl;
	out[9] = ip->mtu ? IPPROTO_ICMP : IPPROTO_UDP;
	put32(out + 12, c->t->nodes[ip->mtu ? ip->router : ip->source].ip);
	put32(out + 16, c->t->nodes[ip->mtu ? ip->source : ip->destination].ip);
	put16(out + 10, checksum(out, IPV4));
}

/* Write @size bytes of the UDP datagram, from the offset of @ip. The UDP checksum is 0 (unused). */
static void write_udp(const struct gn_sim_capture *c, const struct gn_sim_ip *ip, uint32_t size, uint8_t *out)
{
	if (ip->offset) {
		memcpy(out, c->data + ip->offset - UDP, size);
		return;
	}
	put16(out, c->t->gossip.port);
	put16(out + 2, c->t->gossip.port);
	put16(out + 4, ip->total);
	memcpy(out + UDP, c->data, size - UDP);
}

/* Write an ICMP error of @size bytes, which quotes the start of the datagram. */
static void write_icmp(const struct gn_sim_capture *c, const struct gn_sim_ip *ip, uint32_t size,
		       uint8_t *out)
{
	struct gn_sim_ip quoted = *ip;

	quoted.mtu = 0;
	out[0] = ICMP_DEST_UNREACH;
	out[1] = ICMP_FRAG_NEEDED;
	put16(out + 6, ip->mtu);
	write_ip(c, &quoted, ip->total, GN_TTL, out + ICMP);
	write_udp(c, &quoted, size - ICMP - IPV4, out + ICMP + IPV4);
	put16(out + 2, checksum(out, size));
}

/* Fill the zeroed @frame as the live network would. */
static void write_packet(const struct gn_sim_capture *c, const struct gn_sim_flight *f,
			 const struct gn_sim_ip *ip, uint8_t *frame)
{
	const struct gn_node *nodes = c->t->nodes;
	const uint32_t origin = ip->mtu ? ip->router : ip->source, size = f->size - ETHERNET - IPV4;

	gn_mac_of(nodes[gn_bridges(nodes[f->next].kind) ? f->to : f->next].ip, frame);
	gn_mac_of(nodes[gn_bridges(nodes[f->at].kind) ? origin : f->at].ip, frame + 6);
	put16(frame + 12, 0x0800);
	write_ip(c, ip, size, f->ttl, frame + ETHERNET);
	if (ip->mtu)
		write_icmp(c, ip, size, frame + ETHERNET + IPV4);
	else
		write_udp(c, ip, size, frame + ETHERNET + IPV4);
}

uint32_t gn_sim_capture_sent(struct gn_sim_capture *c, uint32_t direction, const struct gn_sim_flight *f,
			     const struct gn_sim_ip *ip, gn_time t)
{
	const uint32_t size = f->size;
	const struct gn_sim_ip whole = { .source = c->from,
					 .destination = c->to,
					 .total = (uint16_t)(size - ETHERNET - IPV4) };

	if (!c->t->capture->links[direction / 2])
		return 0;
	uint8_t *data = gn_grow(&c->frames, c->n, &c->cap, sizeof(*c->frames)) ? NULL : calloc(1, size);

	if (!data) {
		c->no_memory = true;
		return 0;
	}
	write_packet(c, f, ip ? ip : &whole, data);
	if (!gn_capture_accept(c->file, data, size, size)) {
		free(data);
		return 0;
	}
	c->frames[c->n] = (struct frame){ .t = t,
					  .arrives = GN_NEVER,
					  .number = (uint32_t)c->n,
					  .direction = direction,
					  .size = size,
					  .data = data };
	return (uint32_t)++c->n;
}

void gn_sim_capture_arrives(struct gn_sim_capture *c, uint32_t number, gn_time when)
{
	if (number)
		c->frames[number - 1].arrives = when;
}

/* ---- writing the capture ---- */

static int compare_frames(const void *a, const void *b)
{
	const struct frame *x = a, *y = b;

	if (x->t != y->t)
		return x->t < y->t ? -1 : 1;
	return (x->number > y->number) - (x->number < y->number);
}

static void write_frame(struct gn_sim_capture *c, const struct frame *f, gn_time now, struct gn_store *store)
{
	struct gn_packet_row row;
	const struct gn_packet p = { .t = (int64_t)f->t,
				     .fate = f->arrives == GN_NEVER ? GN_PACKET_LOST
					     : f->arrives > now	    ? GN_PACKET_IN_FLIGHT
								    : GN_PACKET_ARRIVED,
				     .arrived = (int64_t)f->arrives,
				     .copies = 1,
				     .direction = f->direction,
				     .number = f->number,
				     .size = f->size,
				     .captured = f->size,
				     .data = f->data };

	gn_capture_write(c->file, &p, &row);
	if (store)
		gn_store_packet(store, &row);
}

int gn_sim_capture_end(struct gn_sim_capture *c, gn_time now, struct gn_store *store, struct gn_err *err)
{
	struct gn_capture_counts counts;
	int r = c->no_memory ? gn_fail(err, -ENOMEM, "out of memory for captured packets") : 0;

	if (c->n)
		qsort(c->frames, c->n, sizeof(*c->frames), compare_frames);
	/* Paths are simulated ahead of time, so some frames lie after the end of the run. */
	for (size_t i = 0; !r && i < c->n && c->frames[i].t <= now; i++)
		write_frame(c, &c->frames[i], now, i < GN_PACKET_ROWS ? store : NULL);
	int ended = gn_capture_end(gn_steal_ptr(&c->file), 0, &counts);
	GN_CLEANUP(gn_free_p) char *warning = gn_capture_missing_warning(&counts);

	if (warning)
		gn_log(GN_LOG_WARNING, "%s", warning);

	if (!r && ended)
		r = gn_fail(err, ended, "cannot write the packet capture: %s", strerror(-ended));
	if (!r && store)
		gn_store_capture(store, &counts);
	return r;
}
