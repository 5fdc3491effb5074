/* SPDX-License-Identifier: MIT */
/*
 * Waiting for the links. A veth has a carrier once both ends are up; the kernel then activates the
 * end that was up first, and makes a bridge port forward, in a worker of its own. Until that has
 * been seen, the first datagrams would be lost. With STP a port listens and learns first, and may end up
 * blocked.
 */
#include <linux/if_bridge.h>
#include <linux/rtnetlink.h>
#include <net/if.h>
#include <string.h>

#include "net/builder.h"
#include "net/request.h"
#include "net/netlink.h"

#define PATIENCE (10 * GN_SEC) /* without any progress */
#define PAUSE	 (1 * GN_MSEC)
#define OPER_UP	 6 /* IF_OPER_UP of linux/if.h, which does not go together with net/if.h */

/* Which interfaces work, by index. */
struct working {
	bool *is;
	uint32_t n;
	uint32_t undecided; /* ports that STP still tries */
};

static uint8_t port_state(const struct nlattr *info)
{
	const struct nlattr *attr;

	mnl_attr_for_each_nested(attr, info)
	{
		if (mnl_attr_get_type(attr) == IFLA_BRPORT_STATE && mnl_attr_get_payload_len(attr) >= 1)
			return mnl_attr_get_u8(attr);
	}
	return BR_STATE_DISABLED;
}

static int note_link(const struct nlmsghdr *m, void *context)
{
	const struct ifinfomsg *i = mnl_nlmsg_get_payload(m);
	struct working *w = context;
	const struct nlattr *attr;
	uint8_t state = BR_STATE_FORWARDING;
	bool up = false;

	if (m->nlmsg_type != RTM_NEWLINK || m->nlmsg_len < mnl_nlmsg_size(sizeof(*i)))
		return 0;
	mnl_attr_for_each(attr, m, sizeof(*i))
	{
		if (i->ifi_family == AF_BRIDGE && mnl_attr_get_type(attr) == IFLA_PROTINFO)
			state = port_state(attr);
		if (mnl_attr_get_type(attr) == IFLA_OPERSTATE)
			up = mnl_attr_get_u8(attr) == OPER_UP;
	}
	w->undecided += state == BR_STATE_LISTENING || state == BR_STATE_LEARNING;
	/* The state alone does not tell: a port that the worker has never seen forwards, too. */
	if ((uint32_t)i->ifi_index < w->n)
		w->is[i->ifi_index] = up && state != BR_STATE_DISABLED;
	return 0;
}

static int read_links(int socket, uint8_t family, struct working *w, struct gn_err *err)
{
	_Alignas(8) char buffer[64] = { 0 };
	struct nlmsghdr *request = mnl_nlmsg_put_header(buffer);
	struct ifinfomsg *i = mnl_nlmsg_put_extra_header(request, sizeof(*i));

	request->nlmsg_type = RTM_GETLINK;
	i->ifi_family = family;
	w->undecided = 0;
	return gn_nl_dump(socket, request, note_link, w, err);
}

struct wait {
	struct builder *b;
	struct working working;
	gn_time deadline;
};

/*
 * The worker takes 100 links at a time and may put off the rest by a second. Asking for a link makes
 * newer kernels (6.8 and later) do its part of the work at once.
 */
static void nudge(struct wait *w, uint32_t index)
{
	struct nlmsghdr *m = gn_nl_request(w->b->batch, "cannot ask for an interface");

	gn_msg_get_link(m, index);
	gn_nl_end(w->b->batch, m);
}

/* In older ones the worker goes on when one more link comes up: one that is there for just that. */
static void rouse(struct wait *w)
{
	static const char what[] = "cannot make a spare link";
	const struct gn_veth_end end[2] = {
		{ .name = "spare0", .index = w->working.n, .mac = { 2, 2 }, .netns = -1, .mtu = ETH_MIN_MTU },
		{ .name = "spare1",
		  .index = w->working.n + 1,
		  .mac = { 2, 3 },
		  .netns = -1,
		  .mtu = ETH_MIN_MTU },
	};
	struct gn_nl_batch *b = w->b->batch;
	struct nlmsghdr *m = gn_nl_request(b, what);

	gn_msg_veth(m, end, 0);
	gn_nl_end(b, m);
	for (int e = 0; e < 2; e++) {
		m = gn_nl_request(b, what);
		gn_msg_up(m, end[e].index);
		gn_nl_end(b, m);
	}
	m = gn_nl_request(b, what);
	gn_msg_remove_link(m, end[0].index);
	gn_nl_end(b, m);
}

static bool has_to_work(const struct wait *w, uint32_t link_end)
{
	return w->b->plan.bridge_of[link_end] != GN_NONE && !w->b->net->topology->links[link_end / 2].blocked;
}

/* Nudge the ports that do not forward yet, and name the last of them. Return: their number. */
static uint32_t nudge_ports(struct wait *w, struct gn_err *err)
{
	const struct gn_topology *t = w->b->net->topology;
	uint32_t n = 0;

	for (uint32_t e = 0; e < 2 * t->n_links; e++) {
		const struct gn_link *l = &t->links[e / 2];
		const uint32_t index = gn_plan_index(e / 2, (int)(e % 2));

		if (!has_to_work(w, e) || w->working.is[index])
			continue;
		nudge(w, index);
		n++;
		gn_fail(err, -ETIMEDOUT, "link %s - %s: its port at %s does not come up",
			t->nodes[l->node[0]].name, t->nodes[l->node[1]].name, t->nodes[l->node[e % 2]].name);
	}
	for (uint32_t i = 0; i < 2 * w->b->plan.n_bridges; i++) {
		const struct gn_bridge *b = &w->b->plan.bridges[i / 2];

		if (b->leaf == GN_NONE || w->working.is[b->trunk[i % 2]])
			continue;
		nudge(w, b->trunk[i % 2]);
		n++;
		gn_fail(err, -ETIMEDOUT, "switch %s: an inner link does not come up", t->nodes[b->node].name);
	}
	return n;
}

static void wait_done(struct wait *w)
{
	free(w->working.is);
}

static int wait_for_switches(struct wait *w, struct gn_err *err)
{
	const struct timespec pause = gn_timespec(PAUSE);
	const int socket = w->b->switches;

	gn_nl_use(w->b->batch, socket);
	for (uint32_t before = UINT32_MAX, waiting;; before = waiting) {
		int r = read_links(socket, AF_BRIDGE, &w->working, err);

		if (r)
			return gn_wrap(err, r, "switches: cannot list the ports");
		waiting = nudge_ports(w, err);
		if (!waiting)
			return 0;
		if (waiting < before)
			w->deadline = gn_now() + PATIENCE;
		else
			rouse(w);
		if (gn_now() > w->deadline)
			return -ETIMEDOUT;
		r = gn_nl_flush(w->b->batch, err);
		if (!r)
			r = gn_build_report(w->b, err);
		if (r)
			return r;
		nanosleep(&pause, NULL);
	}
}

static int wait_for_trees(struct wait *w, struct gn_err *err)
{
	const struct timespec pause = gn_timespec(50 * PAUSE);
	const gn_time deadline = gn_now() + 6 * PATIENCE;
	int r = 0;

	while (!r) {
		const int unsettled = w->working.undecided ? 1 : gn_build_rstp_unsettled(w->b, err);

		if (unsettled <= 0)
			return unsettled;
		if (gn_now() > deadline)
			return gn_fail(
				err, -ETIMEDOUT,
				"the switches agree on no spanning tree: take fewer in a row, or links that lose less");
		nanosleep(&pause, NULL);
		r = read_links(w->b->switches, AF_BRIDGE, &w->working, err);
		if (!r)
			r = gn_build_report(w->b, err);
	}
	return r;
}

/* Links without a switch, which would have told: nudge the node's ends that do not work yet. */
static uint32_t nudge_node(struct wait *w, const struct gn_node *n, struct gn_err *err)
{
	const struct gn_topology *t = w->b->net->topology;
	char name[GN_INTERFACE_NAME_MAX + 1];
	uint32_t waiting = 0;

	for (uint32_t k = 0; k < n->n_ports; k++) {
		const struct gn_port *port = &t->ports[n->first_port + k];
		const uint32_t index = gn_plan_index(port->link, port->end);

		if (w->b->plan.bridge_of[2 * port->link + !port->end] != GN_NONE || w->working.is[index])
			continue;
		nudge(w, index);
		waiting++;
		gn_fail(err, -ETIMEDOUT, "node %s: %s does not come up", n->name,
			gn_port_name(t, port->link, port->end, name));
	}
	return waiting;
}

static bool is_on_switches_alone(const struct builder *b, const struct gn_node *n)
{
	for (uint32_t k = n->first_port; k < n->first_port + n->n_ports; k++)
		if (b->plan.bridge_of[2 * b->t->ports[k].link + !b->t->ports[k].end] == GN_NONE)
			return false;
	return true;
}

static int wait_for_node(struct wait *w, uint32_t node, struct gn_err *err)
{
	const struct gn_node *n = &w->b->net->topology->nodes[node];
	GN_CLEANUP(gn_close_p) int socket = -1;
	int r = gn_netns_open(w->b->net->nodes[node], &socket, err);

	if (r)
		return gn_wrap(err, r, "node %s", n->name);
	w->deadline = gn_now() + PATIENCE;
	gn_nl_use(w->b->batch, socket);
	for (uint32_t turn = 0; nudge_node(w, n, err); turn++) {
		if (turn)
			rouse(w);
		r = gn_now() > w->deadline ? -ETIMEDOUT : gn_nl_flush(w->b->batch, err);
		if (r)
			return r;
		r = read_links(socket, AF_UNSPEC, &w->working, err);
		if (r)
			return gn_wrap(err, r, "node %s: cannot list the interfaces", n->name);
	}
	return 0;
}

int gn_build_wait_up(struct builder *b, struct gn_err *err)
{
	const struct gn_topology *t = b->t;
	GN_CLEANUP(wait_done) struct wait w = { .b = b };
	int r = 0;

	w.working.n = gn_plan_index(t->n_links, 0) + 3 * b->plan.n_bridges;
	w.working.is = calloc(w.working.n, sizeof(*w.working.is));
	if (!w.working.is)
		return gn_fail(err, -ENOMEM, "no memory to wait for the links");
	if (b->plan.n_bridges)
		r = wait_for_switches(&w, err);
	if (!r)
		r = wait_for_trees(&w, err);
	for (uint32_t i = 0; !r && i < t->n_nodes; i++) {
		if (gn_bridges(t->nodes[i].kind) || is_on_switches_alone(b, &t->nodes[i]))
			continue;
		r = wait_for_node(&w, i, err);
		if (!r)
			r = gn_build_report(b, err);
	}
	return r;
}
