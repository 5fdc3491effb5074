/* SPDX-License-Identifier: MIT */
#include "live/shaper/readback.h"

#include <linux/gen_stats.h>
#include <linux/rtnetlink.h>
#include <string.h>

/* Return the queue (gn_shapes_queues()) that the netem qdisc on the interface @index is, or GN_NONE. */
static uint32_t readback_slot(const struct gn_topology *t, uint32_t index)
{
	const uint32_t n = 2 * t->n_links, link_end = index - gn_link_ifindex(0, 0);
	const uint32_t shared = index - gn_shared_ifindex(0, GN_TO_SWITCH);

	if (link_end < n)
		return link_end;
	return shared < 2 * t->n_nodes ? n + shared : GN_NONE;
}

void gn_readback_init(struct gn_readback *r, const struct gn_shapes *s)
{
	*r = (struct gn_readback){ .shapes = s };
	r->found = gn_alloc(gn_shapes_queues(s->t), sizeof(*r->found));
}

void gn_readback_done(struct gn_readback *r)
{
	free(r->found);
}

static int store_netem(const struct nlmsghdr *m, void *context)
{
	struct gn_readback *r = context;
	struct gn_netem netem;
	uint32_t index;
	const uint32_t slot =
		gn_netem_parse(m, &index, &netem) ? readback_slot(r->shapes->t, index) : GN_NONE;

	if (slot != GN_NONE)
		r->found[slot] = (struct gn_found_netem){ .present = true, .netem = netem };
	return 0;
}

/* A callback that receives the netlink dump message @m of one qdisc. A nonzero result stops the dump. */
typedef int qdisc_handler(const struct nlmsghdr *m, void *context);

static int dump_namespace(int netns, qdisc_handler *each, void *context, struct gn_err *err)
{
	GN_CLEANUP(gn_close_p) int socket = -1;
	const int r = gn_netns_open(netns, &socket, err);

	return r ? r
		 : gn_nl_dump_all(socket, RTM_GETQDISC, AF_UNSPEC, sizeof(struct tcmsg), each, context, err);
}

int gn_readback_read(struct gn_readback *r, int netns, struct gn_err *err)
{
	return dump_namespace(netns, store_netem, r, err);
}

int gn_readback_check(const struct gn_readback *r, uint32_t queue, struct gn_err *err)
{
	const struct gn_topology *t = r->shapes->t;
	const struct gn_found_netem *found = &r->found[queue];
	char name[GN_DIRECTION_NAME_MAX];
	struct gn_netem expected;
	int code = gn_shapes_netem(r->shapes, queue, &expected, err);

	if (!code && found->present != gn_shapes_has_queue(r->shapes, queue))
		code = gn_fail(err, -EIO,
			       found->present ? "found an unexpected netem qdisc"
					      : "the netem qdisc is missing");
	if (!code && found->present)
		code = gn_netem_compare(&expected, &found->netem, err);
	if (!code)
		return 0;
	if (queue >= 2 * t->n_links)
		return gn_wrap(err, code, "switch %s: shared rate limit for traffic %s the switch",
			       t->nodes[queue / 2 - t->n_links].name,
			       queue % 2 == GN_TO_SWITCH ? "to" : "from");
	gn_shapes_direction_name(t, queue, name);
	return gn_wrap(err, code, "%s", name);
}

/* Call @each for every qdisc in every network namespace that contains an end of a link. */
static int readback_each(const struct gn_topology *t, const struct gn_namespaces *netns, qdisc_handler *each,
			 void *context, struct gn_err *err)
{
	GN_NETNS_GUARD home = { .fd = -1 };
	int code = gn_netns_guard_open(&home, err);

	if (!code && netns->switches >= 0) {
		code = dump_namespace(netns->switches, each, context, err);
		if (code)
			return gn_wrap(err, code, "cannot list the qdiscs of the emulated switches");
	}
	for (uint32_t i = 0; !code && i < t->n_nodes; i++) {
		if (gn_bridges(t->nodes[i].kind) || !t->nodes[i].n_ports)
			continue;
		code = dump_namespace(netns->nodes[i], each, context, err);
		if (code)
			return gn_wrap(err, code, "node %s: cannot list the qdiscs", t->nodes[i].name);
	}
	return code;
}

int gn_readback_verify(const struct gn_shapes *s, const struct gn_namespaces *netns, struct gn_err *err)
{
	const struct gn_topology *t = s->t;
	GN_CLEANUP(gn_readback_done) struct gn_readback r = { 0 };
	int code;

	if (!gn_shapes_any(s))
		return 0;
	gn_readback_init(&r, s);
	code = readback_each(t, netns, store_netem, &r, err);
	for (uint32_t i = 0; !code && i < gn_shapes_queues(t); i++)
		if (i < 2 * t->n_links || gn_shapes_has_queue(s, i))
			code = gn_readback_check(&r, i, err);
	return code;
}

/* Copy up to @size bytes of an attribute whose structure grows from one kernel version to the next. */
static void copy_payload(const struct nlattr *attr, void *value, size_t size)
{
	memcpy(value, mnl_attr_get_payload(attr), GN_MIN(size, (size_t)mnl_attr_get_payload_len(attr)));
}

static int parse_statistic(const struct nlattr *attr, void *context)
{
	struct gn_qdisc_counters *c = context;
	struct gnet_stats_basic basic = { 0 };
	struct gnet_stats_queue queue = { 0 };

	switch (mnl_attr_get_type(attr)) {
	case TCA_STATS_BASIC:
		copy_payload(attr, &basic, sizeof(basic));
		c->sent = GN_MAX(c->sent, basic.packets);
		break;
	case TCA_STATS_PKT64: /* sent when the count exceeds 32 bits */
		copy_payload(attr, &c->sent, sizeof(c->sent));
		break;
	case TCA_STATS_QUEUE:
		copy_payload(attr, &queue, sizeof(queue));
		c->dropped = queue.drops;
		c->queued = queue.qlen;
		c->overlimits = queue.overlimits;
		c->requeues = queue.requeues;
		break;
	default:
		break;
	}
	return MNL_CB_OK;
}

/* Counters are stored by slot instead of summed, because a restarted dump reports a netem twice. */
struct reading {
	const struct gn_topology *t;
	struct gn_qdisc_counters *slots;
};

static int store_counters(const struct nlmsghdr *m, void *context)
{
	struct reading *r = context;
	struct gn_qdisc_counters c = { .present = true };
	uint32_t index;
	const struct nlattr *statistics = gn_netem_attribute(m, TCA_STATS2, &index);

	if (!statistics || mnl_attr_parse_nested(statistics, parse_statistic, &c) != MNL_CB_OK)
		return 0;
	const uint32_t slot = readback_slot(r->t, index);

	if (slot != GN_NONE)
		r->slots[slot] = c;
	return 0;
}

int gn_counters_read(const struct gn_shapes *s, const struct gn_namespaces *netns,
		     struct gn_qdisc_counters *queues, struct gn_err *err)
{
	struct reading r = { .t = s->t, .slots = queues };

	return gn_shapes_any(s) ? readback_each(s->t, netns, store_counters, &r, err) : 0;
}

int gn_counters_read_in(const struct gn_topology *t, int netns, struct gn_qdisc_counters *queues,
			struct gn_err *err)
{
	return dump_namespace(netns, store_counters, &(struct reading){ .t = t, .slots = queues }, err);
}
