/* SPDX-License-Identifier: MIT */
/*
 * Waiting until the links of a new network work. A veth has carrier once both ends are up. A kernel worker
 * then activates the end that came up first and lets bridge ports forward; datagrams sent earlier would be
 * lost. With STP, a port first listens and learns, and may end up blocked.
 */
#include <linux/if_bridge.h>
#include <linux/rtnetlink.h>

#include "live/net/builder.h"
#include "live/net/tree_watch.h"

#define TIMEOUT	      (10 * GN_SEC) /* without progress */
#define POLL_INTERVAL (1 * GN_MSEC)
#define OPER_UP	      6 /* IF_OPER_UP of linux/if.h, which conflicts with net/if.h */

/* The operational state of the @n interfaces from the index @first on. */
struct working {
	bool *is_up;
	uint32_t first, n;
	uint32_t undecided; /* ports in the STP states listening and learning */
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

static int store_link_state(const struct nlmsghdr *m, void *context)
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
	/* The port state is not enough: a port that the worker has not handled yet also reports
	 * forwarding. */
	if ((uint32_t)i->ifi_index - w->first < w->n)
		w->is_up[(uint32_t)i->ifi_index - w->first] = up && state != BR_STATE_DISABLED;
	return 0;
}

static int read_links(int socket, uint8_t family, struct working *w, struct gn_err *err)
{
	w->undecided = 0;
	return gn_nl_dump_all(socket, RTM_GETLINK, family, sizeof(struct ifinfomsg), store_link_state, w,
			      err);
}

struct wait {
	struct builder *b;
	struct working working;
	gn_time deadline;
};

/* The kernel worker handles 100 links at a time and may delay the rest by a second. From Linux 6.8 on,
 * querying a link makes the kernel handle that link at once. */
static void query_link(struct wait *w, uint32_t index)
{
	gn_msg_get_link(gn_nl_request(w->b->batch, "cannot query an interface"), index);
}

/* On older kernels the worker resumes when another link comes up, so create a temporary one. */
static void wake_link_worker(struct wait *w)
{
	static const char what[] = "cannot create a temporary veth pair";
	const uint32_t index = w->working.first + w->working.n;
	const struct gn_veth_end end[2] = {
		{ .name = "spare0", .index = index, .mac = { 2, 2 }, .netns = -1, .mtu = ETH_MIN_MTU },
		{ .name = "spare1", .index = index + 1, .mac = { 2, 3 }, .netns = -1, .mtu = ETH_MIN_MTU },
	};
	struct gn_nl_batch *b = w->b->batch;
	gn_msg_veth(gn_nl_request(b, what), end, 0);
	for (int e = 0; e < 2; e++)
		gn_msg_up(gn_nl_request(b, what), end[e].index);
	gn_msg_remove_link(gn_nl_request(b, what), end[0].index);
}

static bool must_forward(const struct wait *w, uint32_t link_end)
{
	return w->b->plan.bridge_of[link_end] != GN_NONE && !w->b->t->links[link_end / 2].blocked;
}

/* Query the ports that do not forward yet, and name the last one in @err. Return: their number. */
static uint32_t query_ports(struct wait *w, struct gn_err *err)
{
	const struct gn_topology *t = w->b->t;
	uint32_t n = 0;

	for (uint32_t e = 0; e < 2 * t->n_links; e++) {
		const struct gn_link *l = &t->links[e / 2];
		const uint32_t index = gn_link_ifindex(e / 2, (int)(e % 2));

		if (!must_forward(w, e) || w->working.is_up[index])
			continue;
		query_link(w, index);
		n++;
		gn_fail(err, -ETIMEDOUT, "link %s - %s: its port at %s does not come up",
			t->nodes[l->node[0]].name, t->nodes[l->node[1]].name, t->nodes[l->node[e % 2]].name);
	}
	for (uint32_t i = 0; i < 2 * w->b->plan.n_bridges; i++) {
		const struct gn_bridge *b = &w->b->plan.bridges[i / 2];

		if (b->leaf == GN_NONE || !gn_is_local(t, b->node) || w->working.is_up[b->trunk[i % 2]])
			continue;
		query_link(w, b->trunk[i % 2]);
		n++;
		gn_fail(err, -ETIMEDOUT, "switch %s: an internal trunk does not come up",
			t->nodes[b->node].name);
	}
	return n;
}

static int wait_for_switches(struct wait *w, struct gn_err *err)
{
	const struct timespec pause = gn_timespec(POLL_INTERVAL);
	const int socket = w->b->switches;

	gn_nl_use(w->b->batch, socket);
	for (uint32_t before = UINT32_MAX, waiting;; before = waiting) {
		int r = read_links(socket, AF_BRIDGE, &w->working, err);

		if (r)
			return gn_wrap(err, r, "cannot list the ports of the emulated switches");
		waiting = query_ports(w, err);
		if (!waiting)
			return 0;
		if (waiting < before)
			w->deadline = gn_now() + TIMEOUT;
		else
			wake_link_worker(w);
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
	const struct timespec pause = gn_timespec(50 * POLL_INTERVAL);
	const gn_time deadline = gn_now() + 6 * TIMEOUT;
	int r = 0;

	while (!r) {
		const int unsettled = w->working.undecided ? 1 : gn_build_rstp_unsettled(w->b, err);

		if (unsettled <= 0)
			return unsettled;
		if (gn_now() > deadline)
			return gn_fail(err, -ETIMEDOUT,
				       "the spanning tree does not converge; chain fewer "
				       "switches or reduce the loss on their links");
		nanosleep(&pause, NULL);
		r = read_links(w->b->switches, AF_BRIDGE, &w->working, err);
		if (!r)
			r = gn_build_report(w->b, err);
	}
	return r;
}

/* Return how often the agents must wait for their own trees and then for each other. A change on one machine
 * can unsettle ports that another machine has already seen settled, and each round follows such a change
 * across at least one link. */
static uint32_t count_rounds(const struct gn_topology *t)
{
	uint32_t crossing = 0;

	if (!t->placement || !gn_any_switch_runs_stp(t))
		return 0;
	for (const struct gn_link *l = t->links; l < t->links + t->n_links; l++)
		crossing += t->placement->machine_of[l->node[0]] != t->placement->machine_of[l->node[1]] &&
			    gn_bridges(t->nodes[l->node[0]].kind) && gn_bridges(t->nodes[l->node[1]].kind);
	return crossing + 1;
}

/* Before the first round, the other machines may not have had their links. */
static int wait_for_shared_trees(struct wait *w, struct gn_err *err)
{
	int r = 0;

	for (uint32_t round = 0, n = count_rounds(w->b->t); !r && round < n; round++) {
		r = gn_network_await_agents(w->b->net, err);
		if (!round)
			w->b->rstp_changed = gn_now();
		if (!r && w->b->switches >= 0)
			r = read_links(w->b->switches, AF_BRIDGE, &w->working, err);
		if (!r)
			r = wait_for_trees(w, err);
	}
	return r;
}

/* Query the node's interfaces that are not up yet, on links that have no switch to report their state. */
static uint32_t query_node(struct wait *w, const struct gn_node *n, struct gn_err *err)
{
	const struct gn_topology *t = w->b->t;
	char name[GN_INTERFACE_NAME_MAX + 1];
	uint32_t waiting = 0;

	for (uint32_t k = 0; k < n->n_ports; k++) {
		const struct gn_port *port = &t->ports[n->first_port + k];
		const uint32_t index = gn_link_ifindex(port->link, port->end);

		if (w->b->plan.bridge_of[2 * port->link + !port->end] != GN_NONE || w->working.is_up[index])
			continue;
		query_link(w, index);
		waiting++;
		gn_fail(err, -ETIMEDOUT, "node %s: %s does not come up", n->name,
			gn_port_name(t, port->link, port->end, name));
	}
	return waiting;
}

static bool has_only_switch_links(const struct builder *b, const struct gn_node *n)
{
	for (uint32_t k = n->first_port; k < n->first_port + n->n_ports; k++)
		if (b->plan.bridge_of[2 * b->t->ports[k].link + !b->t->ports[k].end] == GN_NONE)
			return false;
	return true;
}

static int wait_for_node(struct wait *w, uint32_t node, struct gn_err *err)
{
	const struct gn_node *n = &w->b->t->nodes[node];
	GN_CLEANUP(gn_close_p) int socket = -1;
	int r = gn_netns_open(w->b->net->netns.nodes[node], &socket, err);

	if (r)
		return gn_wrap(err, r, "node %s", n->name);
	w->deadline = gn_now() + TIMEOUT;
	gn_nl_use(w->b->batch, socket);
	for (uint32_t attempt = 0; query_node(w, n, err); attempt++) {
		if (attempt)
			wake_link_worker(w);
		r = gn_now() > w->deadline ? -ETIMEDOUT : gn_nl_flush(w->b->batch, err);
		if (r)
			return r;
		r = read_links(socket, AF_UNSPEC, &w->working, err);
		if (r)
			return gn_wrap(err, r, "node %s: cannot list the interfaces", n->name);
	}
	return 0;
}

/* Query the interfaces through which the bypasses of the userspace shaper send, unless they are up. The
 * shaper itself does not use the qdiscs, and so need not wait. Return: the number of those interfaces. */
static uint32_t query_bypasses(struct wait *w)
{
	uint32_t waiting = 0;

	for (uint32_t d = 0; d < w->working.n; d++) {
		if (!gn_user_shaper_bypasses(w->b->user, d) || w->working.is_up[d ^ 1])
			continue;
		query_link(w, gn_wire_ifindex(d ^ 1));
		waiting++;
	}
	return waiting;
}

static int wait_for_bypasses(struct builder *b, struct gn_err *err)
{
	const int socket = b->user->wire.socket;
	GN_CLEANUP(gn_free_p) bool *is_up = gn_alloc(2 * (size_t)b->t->n_links, sizeof(*is_up));
	struct wait w = { b, { is_up, gn_wire_ifindex(0), 2 * b->t->n_links, 0 }, gn_now() + TIMEOUT };
	int r = 0;

	gn_nl_use(b->batch, socket);
	for (uint32_t attempt = 0; !r && query_bypasses(&w); attempt++) {
		if (attempt)
			wake_link_worker(&w);
		r = gn_nl_flush(b->batch, err);
		if (!r && attempt && gn_now() > w.deadline)
			r = gn_fail(err, -ETIMEDOUT, "the interfaces of the link shaper do not come up");
		if (!r)
			r = read_links(socket, AF_UNSPEC, &w.working, err);
	}
	return r;
}

int gn_build_wait_up(struct builder *b, struct gn_err *err)
{
	const struct gn_topology *t = b->t;
	const uint32_t n = gn_link_ifindex(t->n_links, 0) + 3 * b->plan.n_bridges;
	GN_CLEANUP(gn_free_p) bool *is_up = gn_alloc(n, sizeof(*is_up));
	struct wait w = { .b = b, .working = { .is_up = is_up, .n = n } };
	int r = 0;

	if (b->user)
		r = wait_for_bypasses(b, err);
	if (!r && b->switches >= 0)
		r = wait_for_switches(&w, err);
	if (!r)
		r = count_rounds(t) ? wait_for_shared_trees(&w, err) : wait_for_trees(&w, err);
	for (uint32_t i = 0; !r && i < t->n_nodes; i++) {
		if (gn_bridges(t->nodes[i].kind) || !gn_is_local(t, i) ||
		    has_only_switch_links(b, &t->nodes[i]))
			continue;
		r = wait_for_node(&w, i, err);
		if (!r)
			r = gn_build_report(b, err);
	}
	return r;
}
