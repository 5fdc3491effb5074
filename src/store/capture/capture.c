/* SPDX-License-Identifier: MIT */
#include "store/capture/capture.h"

#include <inttypes.h>
#include <string.h>

#include "store/capture/pcapng.h"
#include "topo/packet_filter.h"
#include "util/time.h"

struct gn_capture {
	struct gn_capture_options o;
	struct gn_packet_filter *filter; /* NULL accepts all packets */
	uint64_t accepted, written, beyond;
	uint32_t *interfaces; /* pcapng interface number of each link direction */
	struct gn_owner *addresses;
	uint32_t n_addresses;
	struct gn_pcapng file;
};

/* ---- the file header ---- */

static void describe_run(struct gn_capture *c)
{
	char when[GN_DATE_TEXT];
	GN_CLEANUP(gn_free_p)
	char *text =
		gn_format("%s: time 0 of the run is shown as %s. Each packet appears once, as it was sent; "
			  "its comment states when it left the link, or that it was lost.",
			  c->o.topology->name, gn_format_date(when, (time_t)c->o.started));

	gn_pcapng_begin(&c->file, text);
}

/* Describe the sending end of a link direction. The Wireshark dissector parses this description. */
static void describe_interface(struct gn_capture *c, uint32_t direction)
{
	const struct gn_topology *t = c->o.topology;
	const struct gn_link *l = &t->links[direction / 2];
	const uint32_t from = l->node[direction % 2], to = l->node[!(direction % 2)];
	const struct gn_node *n = &t->nodes[from];
	char port[GN_INTERFACE_NAME_MAX + 1], name[GN_NODE_NAME_MAX + 1 + sizeof(port)],
		about[2 * GN_NODE_NAME_MAX + 64];
	int used;

	snprintf(name, sizeof(name), "%s:%s", n->name, gn_port_name(t, direction / 2, direction % 2, port));
	used = snprintf(about, sizeof(about), "%s to %s", n->name, t->nodes[to].name);
	if (gn_gossips(t, from))
		snprintf(about + used, sizeof(about) - (size_t)used, ", member %u of %s", n->member,
			 t->gossip.protocol->name);
	gn_pcapng_interface(&c->file, name, about, c->o.plan->filter, c->o.plan->bytes);
}

static int describe(struct gn_capture *c)
{
	const struct gn_topology *t = c->o.topology;
	uint32_t n = 0;

	c->interfaces = calloc(2 * (size_t)t->n_links + 1, sizeof(*c->interfaces));
	c->addresses = gn_owners_list(t, &c->n_addresses);
	if (!c->interfaces)
		return -ENOMEM;
	describe_run(c);
	for (uint32_t d = 0; d < 2 * t->n_links; d++) {
		if (!c->o.plan->links[d / 2])
			continue;
		c->interfaces[d] = n++;
		describe_interface(c, d);
	}
	gn_pcapng_names(&c->file, t, c->addresses, c->n_addresses);
	return gn_pcapng_flush(&c->file);
}

static void release(struct gn_capture *c)
{
	gn_packet_filter_free(c->filter);
	free(c->interfaces);
	free(c->addresses);
	free(c);
}

int gn_capture_begin(const struct gn_capture_options *o, struct gn_capture **ret, struct gn_err *err)
{
	struct gn_capture *c = gn_alloc(1, sizeof(*c));

	c->o = *o;
	c->file.fd = o->fd;
	int r = o->plan->filter ? gn_packet_filter_new(o->plan->filter, &c->filter, err) : 0;

	if (r == 0) {
		r = describe(c);
		if (r)
			gn_fail(err, r, "cannot write the packet capture: %s", strerror(-r));
	}
	if (r)
		release(c);
	else
		*ret = c;
	return r;
}

/* ---- packets ---- */

bool gn_capture_accept(struct gn_capture *c, const uint8_t *frame, uint32_t size, uint32_t kept)
{
	if (c->filter && !gn_packet_matches(c->filter, frame, size, kept))
		return false;
	if (c->accepted == c->o.plan->packets) {
		c->beyond++;
		return false;
	}
	c->accepted++;
	return true;
}

bool gn_capture_is_full(const struct gn_capture *c)
{
	return c->accepted == c->o.plan->packets;
}

/* Format the packet's comment, which the Wireshark dissector parses. */
static void format_fate(const struct gn_packet *p, char *text, size_t size)
{
	if (p->fate == GN_PACKET_LOST)
		snprintf(text, size, "lost on the link");
	else if (p->fate == GN_PACKET_IN_FLIGHT)
		snprintf(text, size, "under way when the capture ended");
	else if (p->copies > 1)
		snprintf(text, size, "came out of the link %u times, first after %.6f ms", p->copies,
			 (double)(p->arrived - p->t) / GN_MSEC);
	else
		snprintf(text, size, "came out of the link after %.6f ms",
			 (double)(p->arrived - p->t) / GN_MSEC);
}

void gn_capture_write(struct gn_capture *c, const struct gn_packet *p, struct gn_packet_row *row)
{
	struct gn_packet_text text;
	char fate[80];

	gn_packet_describe(c->o.topology, p->data, p->captured, &text);
	format_fate(p, fate, sizeof(fate));
	gn_pcapng_packet(&c->file, &(struct gn_pcapng_packet){
					   .t = c->o.started * GN_SEC + (uint64_t)p->t,
					   .interface = c->interfaces[p->direction],
					   .size = p->size,
					   .captured = GN_MIN(p->captured, c->o.plan->bytes),
					   .number = p->number,
					   .lost = p->fate == GN_PACKET_LOST,
					   .data = p->data,
					   .comments = { fate, text.gossips ? text.what : NULL },
				   });
	c->written++;
	if (!row)
		return;
	*row = (struct gn_packet_row){ .t = p->t,
				       .arrived = p->arrived,
				       .fate = p->fate,
				       .direction = p->direction,
				       .size = p->size,
				       .src = gn_owners_find(c->addresses, c->n_addresses, &text.src),
				       .dst = gn_owners_find(c->addresses, c->n_addresses, &text.dst) };
	memcpy(row->what, text.what, sizeof(row->what));
}

void gn_store_packet(struct gn_store *s, const struct gn_packet_row *row)
{
	gn_store_row(s, GN_TABLE_PACKET,
		     GN_ROW(gn_id(row->direction), gn_integer(row->t),
			    row->fate == GN_PACKET_ARRIVED ? gn_integer(row->arrived) : GN_NULL,
			    gn_integer(row->size), gn_id(row->src), gn_id(row->dst), gn_text(row->what)));
}

int gn_capture_flush(struct gn_capture *c)
{
	return gn_pcapng_flush(&c->file);
}

int gn_capture_end(struct gn_capture *c, uint64_t missed, struct gn_capture_counts *ret)
{
	*ret = (struct gn_capture_counts){ .written = c->written, .over_limit = c->beyond, .missed = missed };
	gn_pcapng_end(&c->file, c->written, c->beyond + missed);
	int r = gn_pcapng_flush(&c->file);

	release(c);
	return r;
}

char *gn_capture_missing_warning(const struct gn_capture_counts *counts)
{
	if (counts->missed)
		return gn_format("%" PRIu64 " packets were not captured because they arrived "
				 "faster than they could be written",
				 counts->missed);
	return counts->over_limit
		       ? gn_format("%" PRIu64 " packets were not captured because the limit of %" PRIu64
				   " packets was reached",
				   counts->over_limit, counts->written)
		       : NULL;
}

void gn_store_capture(struct gn_store *s, const struct gn_capture_counts *counts)
{
	gn_store_meta_int(s, "packets_captured", (int64_t)counts->written);
	gn_store_meta_int(s, "packets_left_out", (int64_t)(counts->over_limit + counts->missed));
}
