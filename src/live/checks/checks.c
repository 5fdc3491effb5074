/* SPDX-License-Identifier: MIT */
#include "live/checks/checks.h"

#include <ifaddrs.h>
#include <net/if.h>
#include <netinet/icmp6.h>
#include <netinet/in.h>
#include <netinet/ip_icmp.h>
#include <sched.h>
#include <string.h>

#include "live/netlink/namespace.h"
#include "live/process/command_runners.h"
#include "topo/schedule/components.h"

/* ---- reading addresses ---- */

struct held_addresses {
	struct held_address {
		struct gn_ip ip;
		struct gn_attachment at;
	} * all; /* the caller frees it, even after a failure */
	size_t n, cap;
};

static bool read_ip(const struct ifaddrs *a, struct gn_ip *ret)
{
	const int family = a->ifa_addr && a->ifa_netmask ? a->ifa_addr->sa_family : 0;
	const size_t at = family == AF_INET ? offsetof(struct sockaddr_in, sin_addr)
					    : offsetof(struct sockaddr_in6, sin6_addr);

	if (family != AF_INET && family != AF_INET6)
		return false;
	*ret = (struct gn_ip){ .family = (uint8_t)family };
	for (size_t i = 0; i < gn_ip_size(ret); i++) {
		ret->bytes[i] = ((const uint8_t *)a->ifa_addr)[at + i];
		ret->bits += __builtin_popcount(((const uint8_t *)a->ifa_netmask)[at + i]);
	}
	return family == AF_INET || !gn_ip_is_link_local(ret);
}

static void add_interface_addresses(const struct gn_attachment *at, const struct ifaddrs *all,
				    struct held_addresses *ret)
{
	char name[IF_NAMESIZE];
	struct gn_ip ip;

	for (const struct ifaddrs *a = if_indextoname(at->index, name) ? all : NULL; a; a = a->ifa_next) {
		if (strcmp(a->ifa_name, name) || !read_ip(a, &ip))
			continue;
		*GN_APPEND(ret->all, ret->n, ret->cap) = (struct held_address){ ip, *at };
	}
}

/* Read a node's addresses from the kernel, except loopback and IPv6 link-local ones. @ret must be zeroed. */
static int held_addresses_read(const struct gn_topology *t, const struct gn_network *net, uint32_t node,
			       struct held_addresses *ret, struct gn_err *err)
{
	GN_NETNS_GUARD guard = { .fd = -1 };
	struct gn_attachment at;
	struct ifaddrs *all;
	int r = gn_netns_guard_open(&guard, err);

	if (r < 0)
		return r;
	if (setns(gn_network_netns(net, node), CLONE_NEWNET) || getifaddrs(&all))
		return gn_fail(err, -errno, "node %s: cannot read its addresses: %m", t->nodes[node].name);
	for (uint32_t k = 0; gn_attachment_of(t, node, k, &at); k++)
		add_interface_addresses(&at, all, ret);
	freeifaddrs(all);
	return 0;
}

static const char *list_addresses(const struct held_addresses *h, struct gn_word_list *list)
{
	char text[GN_IP_TEXT];

	for (size_t i = 0; i < h->n; i++)
		gn_word_list_add(list, gn_ip_prefix_text(&h->all[i].ip, text));
	return h->n ? list->text : "no address";
}

#define ADDRESSES(h) list_addresses(h, &(struct gn_word_list){ .n = 0 })

/* ---- checks ---- */

/* RFC 1918, 3; RFC 4193, 3.1. */
static bool is_private(const struct gn_ip *ip)
{
	static const struct gn_ip networks[] = {
		{ AF_INET, { 10 }, 8 },
		{ AF_INET, { 172, 16 }, 12 },
		{ AF_INET, { 192, 168 }, 16 },
		{ AF_INET6, { 0xfc }, 7 },
	};

	for (size_t i = 0; i < GN_ARRAY_LEN(networks); i++)
		if (gn_ip_within(ip, &networks[i]))
			return true;
	return false;
}

/*
 * Return whether the node c->node has an address within the prefix c->network, or a private address if the
 * check gives no prefix. @held lists the addresses of each node. If the check fails, @why lists the node's
 * actual addresses.
 */
static bool check_address(const struct gn_topology *t, const struct gn_check *c,
			  const struct held_addresses *held, struct gn_err *why)
{
	const struct held_addresses *h = &held[c->node];

	for (size_t i = 0; i < h->n; i++)
		if (c->network.family ? gn_ip_within(&h->all[i].ip, &c->network) : is_private(&h->all[i].ip))
			return true;
	gn_fail(why, 0, "%s has %s", t->nodes[c->node].name, ADDRESSES(h));
	return false;
}

/* If a node has one address for all its ports, routes replace the comparison of prefixes. */
static bool in_same_network(const struct gn_topology *t, const struct gn_ip *a, const struct gn_ip *b)
{
	return !t->ethernet || !t->ethernet->own_addresses ||
	       (gn_ip_compare(a, b) && gn_ip_same_network(a, b));
}

static bool are_joined(const struct gn_attachment *a, const struct gn_attachment *b)
{
	return a->segment == b->segment || (a->lan != GN_NONE && a->lan == b->lan);
}

/* Return whether the nodes c->node and c->other have addresses in the same subnet and are on the same LAN.
 * @held lists the addresses of each node. If the check fails, @why gives the reason. */
static bool check_network(const struct gn_topology *t, const struct gn_check *c,
			  const struct held_addresses *held, struct gn_err *why)
{
	const struct held_addresses *a = &held[c->node], *b = &held[c->other];

	gn_fail(why, 0, "%s has %s; %s has %s", t->nodes[c->node].name, ADDRESSES(a), t->nodes[c->other].name,
		ADDRESSES(b));
	for (size_t i = 0; i < a->n; i++) {
		for (size_t k = 0; k < b->n; k++) {
			if (!in_same_network(t, &a->all[i].ip, &b->all[k].ip))
				continue;
			if (are_joined(&a->all[i].at, &b->all[k].at))
				return true;
			gn_fail(why, 0, "the two nodes are not on the same LAN");
		}
	}
	return false;
}

/* The VLAN relation of two interfaces. The closest pair of interfaces decides a check. */
enum closeness { NO_VLAN, APART, BRIDGED, CUT, TOGETHER };

static enum closeness closeness(const struct gn_attachment *a, const struct gn_attachment *b)
{
	if (!a->vlan || !b->vlan)
		return NO_VLAN;
	if (a->vlan == b->vlan)
		return a->segment == b->segment ? TOGETHER : CUT;
	return a->segment == b->segment ? BRIDGED : APART;
}

/* Return whether the nodes c->node and c->other are in the same VLAN. If they are not, @why gives the
 * reason. */
static bool check_vlan(const struct gn_topology *t, const struct gn_check *c, struct gn_err *why)
{
	static const char *const but[TOGETHER + 1] = {
		[BRIDGED] = ", but the two VLANs are bridged",
		[CUT] = ", but no link carries this VLAN between them"
	};
	enum closeness closest = NO_VLAN;
	struct gn_attachment a, b;

	gn_fail(why, 0, "one of the two nodes is in no VLAN: it sends untagged frames to a trunk port");
	for (uint32_t i = 0; gn_attachment_of(t, c->node, i, &a); i++) {
		for (uint32_t k = 0; gn_attachment_of(t, c->other, k, &b); k++) {
			if (closeness(&a, &b) <= closest)
				continue;
			closest = closeness(&a, &b);
			gn_fail(why, 0, "%s is in VLAN %u and %s is in VLAN %u%s", t->nodes[c->node].name,
				a.vlan, t->nodes[c->other].name, b.vlan, but[closest] ? but[closest] : "");
		}
	}
	return closest == (c->kind->claim == GN_CLAIM_SAME_VLAN ? TOGETHER : APART);
}

/* Reconstructs the path of a ping through the network from the packets captured on the links. A marker in
 * the ICMP payload identifies the ping's packets, even behind NAT and inside tunnels. */

enum { TRAIL_BYTES = 512 /* bytes captured per frame, including tunnel headers */, TRAIL_PATTERN = 15 };

/* The payload size in bytes for `ping -s`. It is too small for ping's timestamp, so the payload holds only
 * the identifying pattern given with `ping -p`. */
#define TRAIL_SIZE "7"

struct trail {
	/* source and destination node of the ping; the caller zeroes all other fields */
	uint32_t from, to;
	struct trail_hop *hops; /* the caller frees it */
	size_t n, cap;
	uint32_t arrivals;
	/* Position in @hops, counted from 1, at which the last answered echo request reached the
	 * destination; 0 if no request was answered. */
	uint32_t answered;
	bool overrun; /* too many hops were seen */
};

enum { HOPS_MAX = 20000, MARK = 4, NUMBER = 3 /* payload bytes */, IPV4_HEADER = 20, IPV6_HEADER = 40 };

static const uint8_t mark[MARK] = { 0xe7, 'g', 'n', 0xc4 };

/* One traversal of a link by a packet. */
struct trail_hop {
	uint32_t number, direction; /* as reported by the tap */
	uint32_t to;
	uint32_t before;  /* previous hop, 1-based; 0: none */
	uint32_t arrival; /* arrival order within the trace, 1-based; 0: not arrived */
	uint16_t sequence;
	bool request;
	bool is_continued; /* the node forwarded or answered the packet */
};

/* Format the hexadecimal payload pattern for `ping -p` that identifies the packets of ping number @ping. */
static void trail_pattern(uint32_t ping, char ret[TRAIL_PATTERN])
{
	snprintf(ret, TRAIL_PATTERN, "%02x%02x%02x%02x%06x", mark[0], mark[1], mark[2], mark[3],
		 ping & 0xffffff);
}

/* Return whether an echo packet is only quoted inside an ICMP error, behind the error's own IP and ICMP
 * headers. */
static bool is_quoted(const uint8_t *frame, const uint8_t *icmp)
{
	const bool six = *icmp >= ICMP6_ECHO_REQUEST;
	const ptrdiff_t back = 2 * (six ? IPV6_HEADER : IPV4_HEADER) + ICMP_MINLEN;

	if (icmp - frame < back)
		return false;
	const uint8_t *ip = icmp - back;

	return six ? ip[0] >> 4 == 6 && ip[6] == IPPROTO_ICMPV6 : ip[0] == 0x45 && ip[9] == IPPROTO_ICMP;
}

/* Return the latest hop that arrived at @node. A node forwards the latest copy; flooded copies may have
 * arrived earlier on blocked ports. */
static uint32_t latest_at(const struct trail *trail, uint32_t node, uint16_t sequence)
{
	uint32_t latest = 0, arrival = 0;

	for (uint32_t i = 0; i < trail->n; i++) {
		const struct trail_hop *h = &trail->hops[i];

		if (h->to == node && h->sequence == sequence && h->arrival > arrival) {
			latest = i + 1;
			arrival = h->arrival;
		}
	}
	return latest;
}

static void record_sent(const struct gn_topology *t, struct trail *trail, const struct gn_tap_record *r,
			const uint8_t *icmp)
{
	const uint32_t *ends = t->links[r->direction / 2].node, from = ends[r->direction % 2];
	struct trail_hop h = { r->number, r->direction, .to = ends[!(r->direction % 2)],
			       .sequence = (uint16_t)(icmp[6] << 8 | icmp[7]),
			       .request = *icmp == ICMP_ECHO || *icmp == ICMP6_ECHO_REQUEST };

	trail->overrun |= trail->n == HOPS_MAX;
	if (trail->overrun)
		return;
	h.before = from == trail->from ? 0 : latest_at(trail, from, h.sequence);
	if (from == trail->to && !h.request && h.before && trail->hops[h.before - 1].request)
		trail->answered = h.before;
	if (h.before)
		trail->hops[h.before - 1].is_continued = true;
	*GN_APPEND(trail->hops, trail->n, trail->cap) = h;
}

/* Tap numbers increase, so the backward search ends quickly. */
static void record_arrival(struct trail *trail, const struct gn_tap_record *r)
{
	enum { OVERTAKEN = 4096 }; /* maximum reordering by packets on other CPUs */

	for (size_t i = trail->overrun ? 0 : trail->n;
	     i-- > 0 && (int32_t)(r->number - trail->hops[i].number) < OVERTAKEN;) {
		if (trail->hops[i].number == r->number && trail->hops[i].direction == r->direction) {
			trail->hops[i].arrival = ++trail->arrivals;
			return;
		}
	}
}

/* Add the captured packet @r to the trail (recorded path) of the ping that it belongs to. @trails holds
 * the trails of the @n pings numbered from @first. */
static void trails_add(const struct gn_topology *t, struct trail *trails, uint32_t first, uint32_t n,
		       const struct gn_tap_record *r)
{
	for (uint32_t i = 0; !r->size && i < n; i++)
		record_arrival(&trails[i], r);
	if (r->size < ICMP_MINLEN + MARK + NUMBER || r->captured < r->size)
		return;
	/* Frames are not padded here, so the payload is at the end of the frame. */
	const uint8_t *number = r->data + r->size - NUMBER, *icmp = number - MARK - ICMP_MINLEN;
	const uint32_t i = (uint32_t)(number[0] << 16 | number[1] << 8 | number[2]) - first;

	if (i < n && !memcmp(number - MARK, mark, MARK) && !is_quoted(r->data, icmp))
		record_sent(t, &trails[i], r, icmp);
}

/* Store in @ret the nodes that the answered echo request of a ping passed between its source and its
 * destination. Return: the number of these nodes. */
static uint32_t trail_path(const struct trail *trail, uint32_t ret[GN_TRAIL_PATH_MAX])
{
	uint32_t n = 0;

	for (uint32_t h = trail->answered; h && (h = trail->hops[h - 1].before) && n < GN_TRAIL_PATH_MAX;)
		ret[GN_TRAIL_PATH_MAX - ++n] = trail->hops[h - 1].to;
	memmove(ret, ret + GN_TRAIL_PATH_MAX - n, n * sizeof(*ret));
	return n;
}

/* Return the last node that a ping's echo request reached, or the source node if no request left the
 * source. */
static uint32_t trail_end(const struct trail *trail)
{
	uint32_t node = trail->from;

	for (size_t i = 0; i < trail->n && node != trail->to; i++)
		if (trail->hops[i].request && trail->hops[i].arrival)
			node = trail->hops[i].to;
	return node;
}

/* Count the packets of @trail that a link did not deliver, and those that a node received and did not pass
 * on. */
static void trail_count(const struct trail *trail, struct gn_ping *p)
{
	p->n_sent = (uint32_t)trail->n;
	p->n_missing = p->n_absorbed = 0;
	for (size_t i = 0; i < trail->n; i++) {
		const struct trail_hop *h = &trail->hops[i];

		p->n_missing += !h->arrival;
		p->n_absorbed += h->arrival && !h->is_continued && h->to != trail->from;
	}
}

#define RETRY_DELAY  (500 * GN_MSEC)
#define HANG_TIMEOUT (60 * GN_SEC) /* added to ping's own timeout */

enum { STORM = 100 }; /* broadcasts per second and link that indicate a storm */

struct ping_command {
	char pattern[TRAIL_PATTERN], seconds[24], ip[GN_IP_TEXT];
	const char *words[16];
	gn_time due, until; /* next attempt (GN_NEVER: none); deadline for all attempts (0: not known yet) */
};

/* The pings that run concurrently. */
struct batch {
	const struct gn_checks_options *o;
	struct gn_tap_reader reader; /* not open in an agent */
	struct gn_ping *pings;
	uint32_t first, n; /* range within all pings */
	uint32_t ended;	   /* number of finished pings */
	uint64_t broadcasts;
	struct ping_command commands[GN_CONCURRENT_PINGS];
	struct gn_command_plan plans[GN_CONCURRENT_PINGS];
	struct trail trails[GN_CONCURRENT_PINGS];
};

/* With -w, ping continues until the first reply or error. Unlike `within`, this timeout excludes the time
 * that a slow machine needs to start ping. The command is isolated, because the supervisor of the node's
 * program would take its number for that of a scheduled command. */
static struct gn_command_plan plan(const struct gn_ping *p, uint32_t number, struct ping_command *c)
{
	*c = (struct ping_command){ .words = { "ping", "-nc1", "-i0.2", "-s" TRAIL_SIZE, "-p", c->pattern,
					       "-w", c->seconds, c->ip } };
	trail_pattern(number, c->pattern);
	gn_ip_text(&p->ip, c->ip);
	snprintf(c->seconds, sizeof(c->seconds), "%llu",
		 (unsigned long long)((p->timeout + GN_SEC - 1) / GN_SEC));
	return (struct gn_command_plan){ .nodes = &p->from,
					 .n_nodes = 1,
					 .argv = c->words,
					 .is_isolated = true,
					 .command_text = "ping",
					 .expected = GN_EXPECTED_OK,
					 .timeout = p->timeout + HANG_TIMEOUT };
}

/* Distinguish a broken ping program from a broken network. */
static int handle_report(struct batch *b, const struct gn_command_report *report, struct gn_err *err)
{
	struct gn_ping *p = &b->pings[report->command];
	struct ping_command *c = &b->commands[report->command];

	if (report->status < 0 || !strstr(report->output, c->pattern) || strstr(report->output, "socket:"))
		return gn_fail(err, -EIO,
			       "node %s: cannot run ping for the checks (they need "
			       "the package iputils-ping): %s",
			       b->o->topology->nodes[p->from].name, report->reason.text);
	p->got_answer = report->outcome == GN_COMMAND_PASSED;
	if (!c->until)
		c->until = report->began + p->timeout;
	if (!p->got_answer && report->ended + RETRY_DELAY < c->until) /* a route may still appear */
		c->due = report->ended + RETRY_DELAY;
	else
		b->ended++;
	return 0;
}

static int on_packet(void *context, const struct gn_tap_record *r)
{
	struct batch *b = context;

	/* IPv6 neighbor solicitations go to 33:33:ff (RFC 2464, section 7). */
	b->broadcasts +=
		r->size >= 3 && (!memcmp(r->data, "\xff\xff\xff", 3) || !memcmp(r->data, "\x33\x33\xff", 3));
	trails_add(b->o->topology, b->trails, b->first, b->n, r);
	return 0;
}

/* The cancel callback while pings run. */
static bool read_packets(void *context)
{
	struct batch *b = context;

	if (b->reader.control)
		gn_tap_read(&b->reader, on_packet, b);
	return gn_keep_waiting(b->o->cancel);
}

static int watch(struct batch *b, struct gn_command_runners *runners, struct gn_err *err)
{
	struct gn_command_report report;
	uint32_t node;
	int r = 0;

	while (r == 0 && b->ended < b->n) {
		for (uint32_t i = 0; i < b->n; i++)
			if (b->commands[i].due <= gn_now() &&
			    gn_command_runners_run(runners, b->pings[i].from, i))
				b->commands[i].due = GN_NEVER;
		r = gn_command_runners_read(runners, &node, &report, err);
		if (r > 0)
			r = handle_report(b, &report, err);
		else if (r == 0 && !read_packets(b))
			r = -EINTR;
	}
	return r;
}

/* Return a copy of the nodes without their containers, because an image need not have the program ping. */
static struct gn_node *without_containers(const struct gn_topology *t)
{
	struct gn_node *nodes = gn_alloc(t->n_nodes, sizeof(*nodes));

	for (uint32_t v = 0; v < t->n_nodes; v++) {
		nodes[v] = t->nodes[v];
		if (nodes[v].program && nodes[v].program->container) {
			nodes[v].program = NULL;
			nodes[v].prepared = 0;
		}
	}
	return nodes;
}

/* Command runners read their commands from a topology, so give them a copy in which the pings replace
 * the schedule's commands. */
static int send_local(struct batch *b, struct gn_err *err)
{
	static const char *const nothing[] = { NULL };
	static const struct gn_program none = { .directory = "/", .writable = nothing };
	struct gn_topology t = *b->o->topology;
	GN_CLEANUP(gn_free_p) struct gn_node *nodes = without_containers(&t);
	struct gn_command_runners *runners = NULL;

	for (uint32_t i = 0; i < b->n; i++) {
		b->plans[i] = plan(&b->pings[i], b->first + i, &b->commands[i]);
		if (gn_is_local(&t, b->pings[i].from))
			continue;
		b->commands[i].due = GN_NEVER;
		b->ended++;
	}
	t.nodes = nodes;
	t.commands = b->plans;
	t.n_commands = b->n;
	t.default_program = &none;
	int r = gn_command_runners_new(&t, b->o->network, b->o->dir, NULL, b->o->cancel, &runners, err);

	if (r == 0)
		r = watch(b, runners, err);
	gn_command_runners_free(runners);
	return r;
}

/* An answer has a u32 mask of the pings that got a reply, and then a series of struct held_address. */

#define TAP_LAG (100 * GN_MSEC) /* an agent reports the records of its taps at least this often */

struct exchange {
	uint32_t replies;
	struct held_addresses *addresses;
	bool has_answered[GN_MACHINES_MAX];
};

static int on_answer(void *context, uint32_t from, const struct gn_channel_message *m,
		     struct gn_err *err GN_UNUSED)
{
	struct exchange *x = context;
	struct held_addresses *h = x->addresses;
	struct gn_unpack u = gn_message_payload(m);

	x->has_answered[from] = true;
	x->replies |= gn_unpack_u32(&u);
	while (h && u.left && !u.bad)
		gn_unpack_bytes(&u, GN_APPEND(h->all, h->n, h->cap), sizeof(*h->all));
	return u.bad ? -EBADMSG : 0;
}

static int ask(const struct gn_checks_options *o, const struct gn_check_request *request, struct exchange *x,
	       const struct gn_cancel_check *cancel, struct gn_err *err)
{
	int r = 0;

	gn_dispatcher_on(o->dispatcher, GN_MESSAGE_CHECK, on_answer, x);
	gn_dispatcher_send(o->dispatcher, GN_DISPATCH_ALL, GN_MESSAGE_CHECK, request, sizeof(*request));
	for (uint32_t i = 0; i < gn_dispatcher_count(o->dispatcher); i++)
		while (r == 0 && !x->has_answered[i])
			r = gn_keep_waiting(cancel) ? gn_dispatcher_check(o->dispatcher, err) : -EINTR;
	gn_dispatcher_on(o->dispatcher, GN_MESSAGE_CHECK, NULL, NULL);
	return r;
}

/* Like held_addresses_read(). */
static int remote_addresses_read(const struct gn_checks_options *o, uint32_t node, struct held_addresses *ret,
				 struct gn_err *err)
{
	return ask(o, &(struct gn_check_request){ .node = node }, &(struct exchange){ .addresses = ret },
		   o->cancel, err);
}

/* Have the agents call send_local(), and call @while_waiting until all of them have finished. When this
 * function returns, the packets of the pings have reached the coordinator's taps. */
static int remote_pings_send(const struct gn_checks_options *o, struct gn_ping *pings, uint32_t first,
			     uint32_t n, const struct gn_cancel_check *while_waiting, struct gn_err *err)
{
	struct gn_check_request request = { .node = GN_NONE, .first = first, .n = n };
	struct exchange x = { .replies = 0 };

	memcpy(request.pings, pings, n * sizeof(*pings));
	int r = ask(o, &request, &x, while_waiting, err);

	for (uint32_t i = 0; i < n; i++)
		pings[i].got_answer = x.replies >> i & 1;
	for (const gn_time until = gn_now() + TAP_LAG; r == 0 && gn_now() < until;)
		r = gn_keep_waiting(while_waiting) ? 0 : -EINTR;
	/* The answers to an empty request follow the reports that the agents have sent by now. */
	request.n = 0;
	return r < 0 ? r : ask(o, &request, &(struct exchange){ .replies = 0 }, while_waiting, err);
}

static int run_batch(struct batch *b, struct gn_err *err)
{
	const struct gn_cancel_check while_waiting = { read_packets, b };

	for (uint32_t i = 0; i < b->n; i++)
		b->trails[i] = (struct trail){ .from = b->pings[i].from, .to = b->pings[i].to };
	gn_tap_read(&b->reader, on_packet, b); /* consume the backlog */
	const uint64_t missed = b->reader.control->missed;
	const gn_time began = gn_now();

	b->broadcasts = b->ended = 0;
	const int r = b->o->dispatcher
			      ? remote_pings_send(b->o, b->pings, b->first, b->n, &while_waiting, err)
			      : send_local(b, err);

	gn_tap_read(&b->reader, on_packet, b);
	const bool storm =
		b->broadcasts / b->o->topology->n_links > STORM * (1 + (gn_now() - began) / GN_SEC);

	for (uint32_t i = 0; i < b->n; i++) {
		struct gn_ping *p = &b->pings[i];

		p->answered = b->trails[i].answered;
		p->inconclusive = storm || b->trails[i].overrun || b->reader.control->missed != missed;
		p->end = trail_end(&b->trails[i]);
		p->n_hops = trail_path(&b->trails[i], p->hops);
		trail_count(&b->trails[i], p);
		free(b->trails[i].hops);
	}
	return r;
}

/* Run the @n pings in @pings, and store the outcome of each one in its fields from .got_answer on. Return:
 * 0; -EINTR if canceled; or another negative errno if the pings could not be run. */
static int pings_run(const struct gn_checks_options *o, struct gn_ping *pings, uint32_t n, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) bool *all = gn_alloc(o->topology->n_links, 1);
	struct batch b = { .o = o };
	struct gn_tap *tap = NULL;

	memset(all, true, o->topology->n_links);
	int r = gn_network_capture(o->network, all, TRAIL_BYTES, 0, &tap, err);

	if (r == 0)
		r = gn_tap_open(&b.reader, tap->maps, err);
	for (; r == 0 && b.first < n; b.first += b.n) {
		b.pings = pings + b.first;
		b.n = GN_MIN(n - b.first, (uint32_t)GN_CONCURRENT_PINGS);
		r = run_batch(&b, err);
	}
	if (b.reader.control)
		gn_tap_close(&b.reader);
	gn_tap_free(tap);
	return r;
}

int gn_check_request_answer(const struct gn_checks_options *o, struct gn_check_request *request,
			    struct gn_err *err)
{
	const struct gn_topology *t = o->topology;
	struct held_addresses held = { .n = 0 };
	uint32_t replies = 0;
	struct gn_pack p;
	int r = request->n ? send_local(&(struct batch){ .o = o,
							 .pings = request->pings,
							 .first = request->first,
							 .n = request->n },
					err)
			   : 0;

	if (r == 0 && request->node < t->n_nodes && gn_is_local(t, request->node))
		r = held_addresses_read(t, o->network, request->node, &held, err);
	for (uint32_t i = 0; i < request->n; i++)
		replies |= (uint32_t)request->pings[i].got_answer << i;
	gn_pack_init(&p);
	gn_pack_u32(&p, replies);
	for (size_t i = 0; i < held.n; i++)
		gn_pack_bytes(&p, &held.all[i], sizeof(*held.all));
	free(held.all);
	if (r == 0)
		gn_dispatcher_send_pack(o->dispatcher, 0, GN_MESSAGE_CHECK, &p);
	return r;
}

enum { TARGETS_MAX = 32 }; /* maximum number of addresses that one check pings */

struct evaluation {
	const struct gn_topology *t;
	const struct gn_active_faults *faults;
	struct gn_components *reach; /* NULL without pings */
	struct held_addresses *held; /* indexed by node; filled only for nodes that checks name */
	struct gn_ping *pings;
	size_t n_pings, cap_pings;
};

/* ---- choosing the pings ---- */

static bool is_target(const struct gn_check *c, const struct held_addresses *h, size_t i)
{
	for (size_t k = 0; k < i; k++)
		if (!gn_ip_compare(&h->all[k].ip, &h->all[i].ip))
			return false;
	return !c->network.family || gn_ip_within(&h->all[i].ip, &c->network);
}

/* A node without an address reaches nothing, but does not show that the network blocks anything. */
static bool can_ping(const struct evaluation *e, const struct gn_check *c, struct gn_judgment *j)
{
	const enum gn_check_outcome outcome =
		c->kind->claim == GN_CLAIM_REACHES ? GN_CHECK_FAILED : GN_CHECK_UNJUDGED;
	const struct held_addresses *h = &e->held[c->other];
	const char *other = e->t->nodes[c->other].name;
	size_t n = 0;

	for (size_t i = 0; i < h->n && n <= TARGETS_MAX; i++)
		n += is_target(c, h, i);
	if (!e->held[c->node].n)
		gn_judge(j, outcome, "%s has no address", e->t->nodes[c->node].name);
	else if (!n)
		gn_judge(j, outcome, "%s has no %saddress", other, h->n ? "matching " : "");
	else if (n > TARGETS_MAX)
		gn_judge(j, GN_CHECK_UNJUDGED,
			 "%s has more than %d addresses, the most that a check can ping", other, TARGETS_MAX);
	return j->outcome == GN_CHECK_PASSED;
}

static int read_addresses(const struct gn_checks_options *o, uint32_t node, struct held_addresses *ret,
			  struct gn_err *err)
{
	return o->dispatcher ? remote_addresses_read(o, node, ret, err)
			     : held_addresses_read(o->topology, o->network, node, ret, err);
}

static int prepare(struct evaluation *e, const struct gn_checks_options *o, uint32_t check,
		   struct gn_err *err)
{
	const struct gn_check *c = &e->t->checks[check];
	struct held_addresses *own = &e->held[c->node], *theirs = &e->held[c->other];
	int r = own->n ? 0 : read_addresses(o, c->node, own, err);

	if (r == 0 && c->kind->claim != GN_CLAIM_HAS_ADDRESS && !theirs->n)
		r = read_addresses(o, c->other, theirs, err);
	if (r < 0 || !gn_check_pings(c) || !can_ping(e, c, &(struct gn_judgment){ 0 }))
		return r;
	for (size_t i = 0; i < theirs->n; i++) {
		if (is_target(c, theirs, i))
			*GN_APPEND(e->pings, e->n_pings, e->cap_pings) =
				(struct gn_ping){ check, c->node, c->other, theirs->all[i].ip,
						  .timeout = c->timeout };
	}
	return 0;
}

/* ---- evaluating the results ---- */

/* The outcome of a ping. The highest value among a check's pings decides the check. Those from UNLUCKY to
 * INCONCLUSIVE prove nothing. */
enum fate { NOT_SENT, LOST, NO_REPLY, OTHER_NODE, UNLUCKY, LATE, INCONCLUSIVE, OTHER_PATH, REACHED };

/* The worst that the settings in force can do to a request and its reply. */
struct hazards {
	double delay; /* ns */
	bool loses, corrupts;
};

static void add_hazards(struct hazards *h, const struct gn_shape *s, bool queues)
{
	enum { PING_BITS = 128 * 8 }; /* with the headers of IPv6 and a tunnel */

	h->delay += (double)gn_shape_max_delay(s, queues) +
		    (s->rate_bps ? PING_BITS * 1e9 / (double)s->rate_bps : 0);
	h->loses |= s->loss_ppm || s->loss_model != GN_LOSS_RANDOM || s->corrupt_ppm;
	h->corrupts |= s->corrupt_ppm != 0;
}

/* Add the hazards of the packets of @p from the node @from to @to. Return: false if the network blocks them.
 */
static bool add_path(const struct evaluation *e, const struct gn_ping *p, uint32_t from, uint32_t to,
		     struct hazards *h)
{
	const struct gn_topology *t = e->t;
	const struct gn_pair_effect pair =
		gn_pair_rules_find(gn_active_faults_pair_rules(e->faults), from, to);
	GN_CLEANUP(gn_free_p) bool *crossed = gn_alloc(2 * (size_t)t->n_links, sizeof(*crossed));
	struct gn_shape s = pair.delay ? gn_shape_of_pair(pair.delay) : (struct gn_shape){ 0 };

	if (gn_active_faults_powered_off(e->faults, from) ||
	    !gn_components_trace(e->reach, from, to, &p->ip, to != p->to, crossed))
		return false;
	s.loss_ppm = pair.loss_ppm;
	add_hazards(h, &s, false);
	if (gn_is_pairwise(t) && !gn_active_faults_shape(e->faults, gn_pair_index(t, from, to), 0, &s, NULL))
		add_hazards(h, &s, false);
	for (uint32_t d = 0; d < 2 * t->n_links; d++) {
		if (!crossed[d] || gn_active_faults_shape(e->faults, d, 0, &s, NULL))
			continue;
		if (pair.delay &&
		    !t->ethernet) /* the pair's delay replaces that of the link, except for ARP */
			s.delay = s.jitter = 0;
		add_hazards(h, &s, p->n_missing && !p->n_absorbed); /* the pings may be behind a backlog */
	}
	return true;
}

/* Return the fate of a ping without a reply. It proves something only if the network blocks the path, if a
 * node drops the packets, or if the path is quick and loses nothing. */
static enum fate fate_of_silence(const struct evaluation *e, const struct gn_ping *p)
{
	const enum fate fate = p->end == p->to ? NO_REPLY : p->end == p->from ? NOT_SENT : LOST;
	struct hazards h = { 0 };

	if (!add_path(e, p, p->from, p->to, &h) || !add_path(e, p, p->to, p->from, &h))
		return fate;
	/* With ARP, a node may be waiting for its neighbor. One packet may have arrived as the capture ended.
	 */
	if (!e->t->ethernet && (!p->n_sent || (p->n_absorbed > 1 && !h.corrupts)))
		return fate;
	/* A reply takes two round trips if address resolution precedes the ping. */
	return 2 * h.delay >= (double)p->timeout ? LATE : h.loses ? UNLUCKY : fate;
}

static enum fate fate_of(const struct evaluation *e, const struct gn_check *c, const struct gn_ping *p)
{
	const bool on_path = !c->path || (p->n_hops == c->n_path &&
					  !memcmp(p->hops, c->path, p->n_hops * sizeof(*p->hops)));

	if (p->got_answer && p->answered)
		return on_path ? REACHED : OTHER_PATH;
	if (p->inconclusive)
		return INCONCLUSIVE;
	return p->got_answer ? OTHER_NODE : fate_of_silence(e, p);
}

static int explain(const struct gn_topology *t, const struct gn_ping *p, enum fate fate, struct gn_err *why)
{
	const char *end = t->nodes[p->end].name;
	struct gn_word_list hops = { .n = 0 };
	char ip[GN_IP_TEXT];

	gn_ip_text(&p->ip, ip);
	switch (fate) {
	case NOT_SENT:
		return gn_fail(why, 0, "a ping to %s never leaves %s", ip, end);
	case LOST:
		return gn_fail(why, 0, "a ping to %s gets only as far as %s", ip, end);
	case NO_REPLY:
		return gn_fail(why, 0, "a ping to %s arrives, but no reply comes back", ip);
	case OTHER_NODE:
		return gn_fail(why, 0, "a ping to %s is answered by a node other than %s", ip,
			       t->nodes[p->to].name);
	case UNLUCKY:
		return gn_fail(why, 0,
			       "a ping to %s gets no reply, but the loss on its path may explain that", ip);
	case LATE:
		return gn_fail(why, 0,
			       "the delay leaves a reply no time to arrive; raise the check's timeout");
	case INCONCLUSIVE:
		return gn_fail(why, 0,
			       "the network is flooded with packets, which suggests a forwarding loop");
	case OTHER_PATH:
	case REACHED:
		break;
	}
	for (uint32_t i = 0; i < p->n_hops; i++)
		gn_word_list_add(&hops, t->nodes[p->hops[i]].name);
	return gn_fail(why, 0, "a ping to %s succeeds and travels %s%s", ip, hops.n ? "via " : "directly",
		       hops.text);
}

static enum fate best_fate(const struct evaluation *e, const struct gn_check *c, struct gn_err *why)
{
	enum fate best = NOT_SENT;

	for (const struct gn_ping *p = e->pings; p < e->pings + e->n_pings; p++) {
		if (&e->t->checks[p->check] != c)
			continue;
		const enum fate fate = fate_of(e, c, p);

		if (fate < best)
			continue;
		best = fate;
		explain(e->t, p, best, why);
	}
	return best;
}

static void judge_pings(const struct evaluation *e, const struct gn_check *c, struct gn_judgment *j)
{
	struct gn_err why = { "" };

	if (!can_ping(e, c, j))
		return;
	const enum fate fate = best_fate(e, c, &why);

	if (c->kind->claim == GN_CLAIM_REACHES ? fate != REACHED : fate > NO_REPLY)
		gn_judge(j, fate >= UNLUCKY && fate <= INCONCLUSIVE ? GN_CHECK_UNJUDGED : GN_CHECK_FAILED,
			 "%s", why.text);
}

static bool holds(const struct evaluation *e, const struct gn_check *c, struct gn_err *why)
{
	return c->kind->claim == GN_CLAIM_HAS_ADDRESS	 ? check_address(e->t, c, e->held, why)
	       : c->kind->claim == GN_CLAIM_SAME_NETWORK ? check_network(e->t, c, e->held, why)
							 : check_vlan(e->t, c, why);
}

static void write_row(const struct evaluation *e, uint32_t check, struct gn_store *store)
{
	const struct gn_check *c = &e->t->checks[check];
	struct gn_value values[GN_CHECK_COLUMNS];
	struct gn_judgment j = { 0 };
	struct gn_err why = { "" };
	const char *reason = c->failure_reason ? c->failure_reason : j.why;

	if (gn_check_pings(c))
		judge_pings(e, c, &j);
	else if (!c->failure_reason && !holds(e, c, &why))
		reason = why.text;
	gn_store_row(store, GN_TABLE_GRADE, gn_check_row(e->t, check, reason, values));
}

int gn_checks_evaluate(const struct gn_checks_options *o, struct gn_store *store, struct gn_err *err)
{
	const struct gn_topology *t = o->topology;
	struct evaluation e = { .t = t, .faults = o->faults, .held = gn_alloc(t->n_nodes, sizeof(*e.held)) };
	int r = 0;

	for (uint32_t i = 0; r == 0 && i < t->n_checks; i++)
		r = t->checks[i].failure_reason || gn_check_is_bound(&t->checks[i]) ? 0
										    : prepare(&e, o, i, err);
	if (r == 0 && e.n_pings && gn_components_new(t, &e.reach))
		r = gn_fail(err, -ENOMEM, "out of memory");
	if (e.reach) {
		gn_components_update(e.reach, o->faults);
		r = pings_run(o, e.pings, (uint32_t)e.n_pings, err);
	}
	for (uint32_t i = 0; r == 0 && i < t->n_checks; i++)
		if (!gn_check_is_bound(&t->checks[i]))
			write_row(&e, i, store);
	for (uint32_t v = 0; v < t->n_nodes; v++)
		free(e.held[v].all);
	gn_components_free(e.reach);
	free(e.held);
	free(e.pings);
	return r;
}
