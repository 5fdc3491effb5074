/* SPDX-License-Identifier: MIT */
/*
 * A topology, completely worked out: what the file says with every default, generator, address and
 * route in place. Plain data: src/net, src/live, src/store and src/sim read it and call nothing of
 * src/topo. Everything is owned by the topology and constant after gn_topology_load().
 *
 * Node ids are dense, 0 .. n_nodes - 1, in the order of the file; links likewise.
 */
#ifndef GN_TOPO_TOPOLOGY_H
#define GN_TOPO_TOPOLOGY_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include "config/shape.h"
#include "config/words.h"
#include "gossipnet/protocol.h"
#include "topo/command.h"
#include "topo/program.h"
#include "util/err.h"
#include "util/time.h"

#define GN_NONE		UINT32_MAX
#define GN_LAN_NEXT_HOP UINT32_C(0xa9fe0001) /* 169.254.0.1: "deliver on this LAN", see struct gn_route */
#define GN_ADDRESS_POOL UINT32_C(0x0a000000) /* 10.0.0.0/8 */

/* A link: a veth pair. shape[0] acts from node[0] to node[1], shape[1] the other way. */
struct gn_link {
	uint32_t node[2];
	uint32_t port[2];	/* number of the interface at each end: eth<port> at a host or router */
	struct gn_shape *shape; /* both directions; links that are alike share them */
	const char *label;	/* or NULL */
	uint32_t mtu;		/* bytes of the largest IP packet; 0: the kernel's, 1500 */
	bool blocked;		/* switch to switch, not in the spanning tree: built, but carries nothing */
};

/*
 * Interface indexes are ours to choose, and unique over all namespaces of a network: so nothing has
 * to be looked up after creation, and the kernel, which compares the indexes of a veth and its peer
 * to tell virtual devices, does not put off raising the carrier by up to a second. The lowest are left to
 * what each namespace begins with: lo, and tunl0, gre0, sit0 and the like where their modules are loaded.
 */
static inline uint32_t gn_plan_index(uint32_t link, int end)
{
	return 32 + 2 * link + (uint32_t)end;
}

/*
 * A route, with `lan: direct`. There every host and router has exactly one IPv4 address, on all of its
 * interfaces, and the MAC address gn_mac_of(address): the state of a node is its routes and one
 * permanent neighbour per next hop, and no address is ever resolved at run time.
 *
 * via == GN_NONE: the destinations are on the LAN behind @port. The next hop is GN_LAN_NEXT_HOP with
 * the MAC address gn_mac_of(GN_LAN_MAC_IP); the LAN's switches replace that by the MAC address of the IPv4
 * destination. Else: the next hop is node @via's address, a router behind @port, or the peer itself.
 */
struct gn_route {
	uint32_t prefix; /* IPv4, host byte order */
	uint8_t bits;	 /* 0 .. 32; 0: the default route */
	uint16_t port;	 /* interface number at this node */
	uint32_t via;	 /* node id, or GN_NONE */
};

/* An interface: one end of a link. */
struct gn_port {
	uint32_t link;
	uint8_t end;	     /* which end of the link is ours: 0 or 1 */
	uint8_t prefix_bits; /* of our address on this interface: the LAN's prefix, or 32 */
};

struct gn_node {
	const char *name;
	const char *group; /* the name of its entry in the file */
	enum gn_kind kind;
	uint32_t ip;			  /* its first of IPv4, host byte order; 0: it has no fixed one */
	uint32_t member;		  /* its number among the members, or GN_NONE */
	const struct gn_program *program; /* that runs in it, or NULL */
	/* Slices of the topology's arrays. A node's k-th port is eth<k>. */
	uint32_t first_port, n_ports;
	uint32_t first_route, n_routes;
	/* Switch: the link towards the root of its LAN's spanning tree, or GN_NONE at the root. */
	uint32_t uplink;
	/* Switch: its LAN, numbered from 0; host or router: GN_NONE. */
	uint32_t lan;
	/* Switch: `shared: true`, an access network: what its members' links (those with one end at it and
	 * the other at a host or router) have as rate is one rate for all of them together, in each
	 * direction; all have the same. */
	bool shared;
	uint32_t mtu; /* of its links that have none themselves; 0: the kernel's */
};

/* A key of `gossip:`, and its value as it would be written. */
struct gn_configured {
	const char *key, *value;
	bool written; /* else it is the default */
};

struct gn_gossip {
	const struct gn_protocol *protocol; /* static, or of a loaded shared object that is never unloaded */
	const int64_t *parameters;	    /* values for protocol->parameters, in that order */
	enum gn_clock clock;
	uint32_t fanout;			  /* partners called per round, >= 1 */
	gn_dur period;				  /* ns, > 0 */
	uint32_t forget_after, lost_interest_ppm; /* as in struct gn_cluster */
	uint16_t port;				  /* UDP */
	bool avoid_last;			  /* `memory:`; as in struct gn_cluster */
	enum gn_overlay overlay;
	/* The members are programs that say what they know: no gossip process runs. */
	bool by_programs;
	bool maelstrom;	       /* .. and all speak Maelstrom's protocol */
	uint32_t spare_events; /* in live runs: how many can be published beyond those of the file */
	/* The gossiping nodes, or those programs: member m is node members[m], ascending; NULL: every node is
	 * a member, node m is member m (an ideal network without `on:`). Use gn_node_of() and gn_member_of().
	 */
	const uint32_t *members;
	uint32_t n_members;
	/* Nodes with a program that is no member are behind them, members[n_members] up to
	 * members[n_runners - 1]. One that gossips as well is there twice. */
	uint32_t n_runners;
	/* Who may call whom, as member numbers: member m's partners are peers[first_peer[m]] up to
	 * peers[first_peer[m + 1] - 1]; a multigraph's may repeat. Both NULL for the full overlay. */
	const uint32_t *first_peer;
	const uint32_t *peers;
	/* Members that are asked by those that know of nobody at first; none: all know all. */
	const uint32_t *seeds;
	uint32_t n_seeds;
	/* The members of the overlay's largest connected component, the one with the smallest member among
	 * equals; others do not count: events start in it, and coverage is of it. NULL: everybody counts. */
	const uint8_t *counted; /* by member: 1 or 0 */
	uint32_t n_counted;
	/* All that is configured, defaults too, but what the protocol or the overlay has no use for. */
	const struct gn_configured *configured;
	uint32_t n_configured;
};

/* A published event, `repeat:` already unrolled, ordered by time. Its number is its place. */
struct gn_event_plan {
	gn_time at;	   /* ns after the run's start */
	uint32_t node;	   /* node id of the origin, a gossiping node */
	uint32_t size;	   /* bytes of payload, 0 .. 1024 */
	bool drawn;	   /* `from: random` */
	const char *label; /* "" where the file has none */
	gn_words command;  /* publishes it, of a program; NULL: a gossip process does */
};

/* What is done to the network and its nodes while they run. */
enum gn_action_what {
	GN_ACTION_SET,	 /* link directions (ideal: the network) get other values */
	GN_ACTION_RESET, /* and those of the file again */
	GN_ACTION_DOWN,	 /* links carry nothing, in neither direction; what is under way on them is lost. With
			    @value 1 their ends have no carrier */
	GN_ACTION_UP,	 /* and do again */
	GN_ACTION_PARTITION, /* no packet passes from one part to another; replaces the partition that is in
				force */
	GN_ACTION_HEAL,	     /* no partition is in force */
	GN_ACTION_KILL,	     /* a node's gossip process dies at once, with what it knew */
	GN_ACTION_LEAVE,     /* it calls its partners a last time, at once, and then ends */
	GN_ACTION_RESTART,   /* it starts anew and knows nothing; no effect on one that runs */
	GN_ACTION_PAUSE,     /* it sleeps: takes no input and no timer, what comes in waits in its socket's
			      * buffer */
	GN_ACTION_RESUME,    /* and goes on */
	GN_ACTION_DROP_NEXT, /* it ignores the next @value datagrams that come in, from now on */
	GN_ACTION_CPU,	     /* its process gets at most @value millionths of one CPU; 0: no limit */
	GN_ACTION_MEMORY,    /* at most @value bytes of memory; 0: no limit */
};

/*
 * One action. What the file says in one entry (`flap`, `churn`, `for:`, a group's name) is unrolled into as
 * many as it takes; those of one moment and one entry are carried out as one: all of @targets at once.
 */
struct gn_action {
	gn_time at;	/* ns after the run's start, or .. */
	uint32_t after; /* .. if not 0, after this command is over */
	enum gn_action_what what;
	uint32_t fault; /* what it begins or, .ends, what is over by it, and nothing else: see in_force.h */
	bool ends;
	/* SET, RESET: link directions, 2 * link + direction (ideal: none, the network is meant); DOWN, UP:
	 * links; PARTITION, HEAL: none; others: gossiping nodes, by node id. */
	const uint32_t *targets;
	uint32_t n_targets;
	/* SET: values[i] is for targets[i] (ideal: values[0]); only the fields in
	 * @fields count. RESET: those. */
	const struct gn_shape *values;
	uint32_t fields; /* enum gn_shape_field */
	/* PARTITION: by node id, hosts and routers, the number of its part, 0 .. n_parts - 1. */
	const uint8_t *part;
	uint32_t n_parts;
	uint64_t value;
	/* For the table action, as in the file: "n1 - lan", "loss 5%". Of an action on nodes each has a row
	 * of its own, with its name as target. */
	const char *target, *detail;
};

/* The word for it in the table action. */
static inline const char *gn_action_name(enum gn_action_what what)
{
	switch (what) {
	case GN_ACTION_SET:
		return "set";
	case GN_ACTION_RESET:
		return "reset";
	case GN_ACTION_DOWN:
		return "down";
	case GN_ACTION_UP:
		return "up";
	case GN_ACTION_PARTITION:
		return "partition";
	case GN_ACTION_HEAL:
		return "heal";
	case GN_ACTION_KILL:
		return "kill";
	case GN_ACTION_LEAVE:
		return "leave";
	case GN_ACTION_RESTART:
		return "restart";
	case GN_ACTION_PAUSE:
		return "pause";
	case GN_ACTION_RESUME:
		return "resume";
	case GN_ACTION_DROP_NEXT:
		return "drop-next";
	case GN_ACTION_CPU:
		return "cpu";
	case GN_ACTION_MEMORY:
		return "memory";
	}
	return "";
}

/* An entry of `nodes:` or `generate:`: the nodes first .. first + count - 1, called name1, name2
 * and so on, or, single, name. */
struct gn_group {
	const char *name;
	enum gn_kind kind;
	uint32_t first, count;
	bool single;
};

/* `capture:`, or what is asked for by hand. */
struct gn_capture_plan {
	const bool *links;  /* by link: its packets are written down, of both directions */
	const char *filter; /* in tcpdump's language, without names of nodes; NULL: all of them */
	uint64_t packets;   /* no more than so many, .. */
	uint32_t bytes;	    /* .. and so much of each */
};

struct gn_topology {
	const char *name;
	uint64_t seed;
	gn_dur duration;
	bool until_informed; /* end when every event has reached every member */
	bool until_done;     /* end when the schedule is through */
	enum gn_record_what log;

	/*
	 * A topology without links is an ideal network, for the simulator alone: every host reaches every
	 * other, each datagram on its own as `network` says. Its nodes may be ten millions: nodes is then
	 * NULL, and what there is to know of them is in groups. gn_node_name() serves both.
	 */
	bool ideal;
	struct gn_shape network; /* ideal: from any host to any other; no rate */
	uint32_t call_loss_ppm;	 /* ideal: a call is lost as a whole; what answers it is not lost by this */
	const struct gn_group *groups; /* ascending first */
	uint32_t n_groups;

	const struct gn_node *nodes;
	uint32_t n_nodes;
	const struct gn_link *links;
	uint32_t n_links;
	const struct gn_port *ports;
	uint32_t n_ports;
	const struct gn_route *routes;
	uint32_t n_routes;
	uint32_t n_lans;
	/* NULL: `lan: direct`. Else routes above are not used, and no link is blocked: see ethernet.h. */
	const struct gn_ethernet *ethernet;
	const char *lan_reason;	     /* why it is that kind */
	const char *const *warnings; /* what is doubtful in the file, each "FILE:LINE:COL: sentence" */
	uint32_t n_warnings;

	struct gn_gossip gossip;
	const struct gn_event_plan *events;
	uint32_t n_events;
	const struct gn_action *actions; /* by .after and time, at the same time as in the file */
	uint32_t n_actions;
	const struct gn_command_plan *commands;
	uint32_t n_commands;
	const struct gn_check *checks; /* check.h */
	uint32_t n_checks;
	gn_dur tail;			       /* as a command's, of the run's start */
	const struct gn_program *no_program;   /* with commands: see gn_surroundings() */
	const struct gn_capture_plan *capture; /* NULL: no packets are written down */
};

static inline uint32_t gn_node_of(const struct gn_topology *t, uint32_t member)
{
	return t->gossip.members ? t->gossip.members[member] : member;
}

/* The member number of a node, or GN_NONE. */
static inline uint32_t gn_member_of(const struct gn_topology *t, uint32_t node)
{
	const struct gn_gossip *g = &t->gossip;
	uint32_t low = 0, high = g->n_members;

	if (t->nodes)
		return t->nodes[node].member;
	if (!g->members)
		return node;
	while (low < high) {
		uint32_t middle = low + (high - low) / 2;

		if (g->members[middle] < node)
			low = middle + 1;
		else
			high = middle;
	}
	return low < g->n_members && g->members[low] == node ? low : GN_NONE;
}

/* The entry of the file that brings a node. */
static inline const struct gn_group *gn_group_of(const struct gn_topology *t, uint32_t node)
{
	uint32_t low = 0, high = t->n_groups;

	while (high - low > 1) {
		uint32_t middle = low + (high - low) / 2;

		if (t->groups[middle].first <= node)
			low = middle;
		else
			high = middle;
	}
	return &t->groups[low];
}

/* When a node's program starts that starts later than the run. */
static inline gn_time gn_program_starts(const struct gn_topology *t, uint32_t node)
{
	const struct gn_program *p = t->nodes[node].program;

	return p->start + (node - gn_group_of(t, node)->first) * p->start_every;
}

/* The node's name; @buf holds it if it has to be made. */
static inline const char *gn_node_name(const struct gn_topology *t, uint32_t node,
				       char buf[GN_NODE_NAME_MAX + 1])
{
	if (t->nodes)
		return t->nodes[node].name;
	const struct gn_group *g = gn_group_of(t, node);

	if (g->single)
		return g->name;
	snprintf(buf, GN_NODE_NAME_MAX + 1, "%s%u", g->name, node - g->first + 1);
	return buf;
}

/* What the protocol is told; without the shared memory, which the host adds. */
static inline struct gn_cluster gn_cluster_of(const struct gn_topology *t)
{
	const struct gn_gossip *g = &t->gossip;
	struct gn_cluster c = {
		.members = g->n_members,
		.fanout = g->fanout,
		.period = g->period,
		.clock = g->clock,
		.max_events = t->n_events ? t->n_events : 1,
		.seed = t->seed,
		.first_peer = g->first_peer,
		.peers = g->peers,
		.avoid_last = g->avoid_last,
		.forget_after = g->forget_after,
		.lost_interest_ppm = g->lost_interest_ppm,
		.parameters = g->parameters,
		.seeds = g->seeds,
		.n_seeds = g->n_seeds,
	};

	for (uint32_t i = 0; g->parameters && i < g->protocol->n_parameters; i++) {
		if (g->protocol->parameters[i].type == GN_PARAMETER_MESSAGE)
			c.message_datagrams = (uint32_t)g->parameters[i];
	}
	for (uint32_t i = 0; i < t->n_events; i++) {
		if (t->events[i].size > c.max_payload)
			c.max_payload = t->events[i].size;
	}
	return c;
}

/* Do the members keep a table of one another in this cluster, and tell of its changes? A protocol of version
 * 4 cannot say so. */
static inline bool gn_keeps_members(const struct gn_protocol *p, const struct gn_cluster *c)
{
	return p->abi > GN_PROTOCOL_ABI_BEFORE && p->membership && p->membership(c);
}

/* Is it the parameter that makes members watch each other, or one that has a meaning only then? */
static inline bool gn_is_of_membership(const struct gn_protocol *p, uint32_t parameter)
{
	return p->abi > GN_PROTOCOL_ABI_BEFORE && p->membership_parameter &&
	       parameter >= p->membership_parameter;
}

/* The same for gossip processes, which may have to carry more events than the file has. */
static inline struct gn_cluster gn_live_cluster_of(const struct gn_topology *t)
{
	struct gn_cluster c = gn_cluster_of(t);

	if (!t->gossip.spare_events)
		return c;
	c.max_events = t->n_events + t->gossip.spare_events;
	c.max_payload = GN_PAYLOAD_MAX;
	return c;
}

/* Is it a member outside of the overlay's largest component: whom no event reaches, and who does not count?
 */
static inline bool gn_is_cut_off(const struct gn_topology *t, uint32_t node)
{
	const uint32_t member = t->nodes[node].member;

	return member != GN_NONE && t->gossip.counted && !t->gossip.counted[member];
}
#define GN_CUT_OFF "is not in the overlay's largest component, which alone counts"

/* Does a gossip process run in the node? */
static inline bool gn_gossips(const struct gn_topology *t, uint32_t node)
{
	return t->nodes[node].member != GN_NONE && !t->gossip.by_programs;
}

static inline bool gn_has_programs(const struct gn_topology *t)
{
	return t->gossip.by_programs || t->gossip.n_runners > t->gossip.n_members;
}

/* Whose user, files, folder and variables the program and the commands of a node have. */
static inline const struct gn_program *gn_surroundings(const struct gn_topology *t, uint32_t node)
{
	return t->nodes[node].program ? t->nodes[node].program : t->no_program;
}

/* MAC addresses are locally administered: 02:00 and the IPv4 address, in network order. */
static inline void gn_mac_of(uint32_t ip, uint8_t mac[6])
{
	const uint8_t bytes[6] = {
		0x02, 0x00, (uint8_t)(ip >> 24), (uint8_t)(ip >> 16), (uint8_t)(ip >> 8), (uint8_t)ip
	};

	for (int i = 0; i < 6; i++)
		mac[i] = bytes[i];
}

/* What a frame for "somebody on this LAN" carries until the first switch: 02:00:ff:ff:ff:ff. */
#define GN_LAN_MAC_IP UINT32_C(0xffffffff) /* gn_mac_of(GN_LAN_MAC_IP) */

#endif
