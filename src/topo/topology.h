/* SPDX-License-Identifier: MIT */
/*
 * The complete description of a network, also called its plan: the content of a topology file with all
 * defaults applied, all generated graphs expanded, and all addresses and routes computed.
 * gn_topology_load() in load/load.h creates it. The topology owns all its data, which is read-only after
 * loading.
 *
 * The files of this directory are the model that the engines read; its subdirectories compute the model from
 * a file. Other modules derive information from it, such as packet paths (paths.h) and active faults
 * (schedule/active_faults.h).
 *
 * Nodes and links are numbered consecutively from 0, in file order.
 */
#pragma once

#include <string.h>

#include "config/shape.h"
#include "gossipnet/protocol.h"
#include "plugin/plugin.h"
#include "link/pair.h"
#include "topo/command.h"
#include "util/time.h"

#define GN_NONE UINT32_MAX
/* 169.254.0.1, a dummy gateway address for routes to destinations on the sender's own LAN. One permanent
 * neighbor entry for this address replaces ARP for all those destinations; see struct gn_route. */
#define GN_LAN_NEXT_HOP UINT32_C(0xa9fe0001)
#define GN_ADDRESS_POOL UINT32_C(0x0a000000) /* 10.0.0.0/8 */

/* A link, implemented as a veth pair. shape[0] applies from node[0] to node[1], and shape[1] in the
 * opposite direction. */
struct gn_link {
	uint32_t node[2];
	uint32_t port[2];	/* port number at each end; eth<port> on a host or router */
	struct gn_shape *shape; /* shaping of both directions; identical links share the array */
	const char *label;	/* or NULL */
	uint32_t mtu;		/* in bytes; 0 for the kernel's default, 1500 */
	bool blocked;		/* inter-switch link outside the spanning tree; created but unused */
};

/*
 * Return the kernel interface index for one end of a link. gossipnet assigns the indexes itself, so it
 * need not look them up after creating an interface. The indexes are unique across all namespaces, because
 * the kernel may delay carrier-up by up to a second if a veth and its peer have the same index. Indexes
 * below 32 are left for the devices that a new namespace starts with, such as lo, tunl0, gre0 and sit0.
 */
static inline uint32_t gn_link_ifindex(uint32_t link, int end)
{
	return 32 + 2 * link + (uint32_t)end;
}

/*
 * An IPv4 route of a host or router in a network that works without ARP (`lan: direct`). In this mode,
 * each host and router has one IPv4 address on all its interfaces and a MAC address derived from it, and
 * every next hop has a permanent neighbor entry.
 *
 * Normally the next hop is the node @via. If @via is GN_NONE, the destinations are on the LAN attached to
 * @port. The route then uses the dummy gateway GN_LAN_NEXT_HOP, which has a placeholder MAC address, and
 * the first switch replaces that MAC address with the one derived from the packet's destination IP
 * address.
 */
struct gn_route {
	uint32_t prefix; /* IPv4, host byte order */
	uint8_t bits;	 /* prefix length, 0 .. 32; 0 for the default route */
	uint16_t port;	 /* outgoing port number of the node */
	uint32_t via;	 /* node ID of the next hop, or GN_NONE */
};

/* A port: a node's network interface at one end of a link. */
struct gn_port {
	uint32_t link;
	uint8_t end;	     /* the port's end of the link, 0 or 1 */
	uint8_t prefix_bits; /* prefix length of the node's address here: that of the LAN, or 32 */
};

struct gn_node {
	const char *name;
	const char *group;	/* name of the node's entry in the topology file */
	const char *class_name; /* see gn_name.only; may be NULL */
	const char *pinned_to;	/* from the key `machine:`, or NULL */
	enum gn_kind kind;
	/* first IPv4 address, host byte order; 0 without a static address */
	uint32_t ip;
	uint32_t member;		    /* gossip member number, or GN_NONE */
	const struct gn_program *program;   /* user program that runs in the node, or NULL */
	const struct gn_program *variables; /* without a program: holds only `environment:`; or NULL */
	const struct gn_sysctl *sysctls;    /* from the key `sysctl:`, or NULL */
	const struct gn_region *region;	    /* see regions.h; may be NULL */
	uint32_t sidecar_of;		    /* 1 + the node whose network this one uses, or 0 */
	/* Slices of the topology's ports and routes arrays. A node's k-th port is eth<k>. */
	uint32_t first_port, n_ports;
	uint32_t first_route, n_routes;
	/* For a switch, the link toward the root of its LAN's spanning tree, or GN_NONE at the root. */
	uint32_t uplink;
	/* For a switch, the number of its LAN, from 0. GN_NONE for a host or router. */
	uint32_t lan;
	/* The switch has `shared: true` and models a shared access network: all links between the switch
	 * and its hosts and routers have the same rate, and share that bandwidth in each direction. */
	bool shared;
	uint8_t prepared; /* mask of enum gn_preparation */
	uint32_t mtu;	  /* default MTU of the node's links; 0 for the kernel's default */
};

/* One gossip setting of a run (a key under `gossip:` in the topology file) with the value in effect,
 * formatted as text. */
struct gn_gossip_setting {
	const char *key, *value;
	bool written; /* set in the file; false for a default */
};

struct gn_gossip {
	const struct gn_protocol *protocol; /* built in, or in a shared object that is never unloaded */
	const int64_t *parameters;	    /* values for protocol->parameters, in that order */
	enum gn_clock clock;
	uint32_t fanout;			  /* peers contacted per round, >= 1 */
	gn_dur period;				  /* ns, > 0 */
	uint32_t forget_after, lost_interest_ppm; /* see struct gn_cluster */
	uint16_t port;				  /* UDP */
	bool avoid_last;			  /* `memory:`; see struct gn_cluster */
	enum gn_overlay overlay;
	enum gn_congestion_control congestion_control;
	bool shares_processes; /* `processes: shared`; see live/process/pool.h */
	/* The members are user programs that report the events they receive, and no gossip process runs. */
	bool by_programs;
	bool maelstrom;	       /* all member programs use the Maelstrom protocol */
	uint32_t spare_events; /* number of events that a live run can publish beyond the planned ones */
	/* Node IDs of the gossip members, indexed by member number and ascending. If NULL, node m is
	 * member m, as in an ideal network without `on:`. Use gn_node_of() and gn_member_of() to convert. */
	const uint32_t *members;
	uint32_t n_members;
	/* The entries members[n_members .. n_runners - 1] list the nodes whose program is not a member. A
	 * node that runs both such a program and a gossip process appears twice in the array. */
	uint32_t n_runners;
	/*
	 * Adjacency lists of the overlay, as member numbers: the peers of member m are peers[first_peer[m]
	 * .. first_peer[m + 1] - 1]. A peer may repeat in a multigraph. Both pointers are NULL for the
	 * full overlay.
	 */
	const uint32_t *first_peer;
	const uint32_t *peers;
	/* Seed members, which the other members contact to join the cluster. Without seeds, every member
	 * starts with the full member list. */
	const uint32_t *seeds;
	uint32_t n_seeds;
	/*
	 * Marks the members of the overlay's largest connected component; in a tie, the component with the
	 * lowest member number wins. Events start in this component, and coverage is measured only there.
	 * NULL if all members count.
	 */
	const uint8_t *counted; /* 1 or 0, by member */
	uint32_t n_counted;
	/* All effective `gossip:` settings, including defaults, except those that the protocol or overlay
	 * does not use. */
	const struct gn_gossip_setting *configured;
	uint32_t n_configured;
};

/*
 * A scheduled event: an update that one node publishes and that gossip then spreads to the other nodes.
 * Each repetition of a repeated event has its own struct. A topology's events are sorted by time, and an
 * event's position in that array identifies it.
 */
struct gn_event_plan {
	gn_time at;	    /* ns after the start of the run */
	uint32_t node;	    /* node ID of the publishing member */
	uint32_t size;	    /* payload size in bytes, 0 .. GN_LARGE_PAYLOAD_MAX */
	bool random_origin; /* the origin was chosen by `from: random` */
	bool scripted;	    /* the origin's program publishes the event by itself, at .at or later */
	const char *label;  /* "" if the file sets no label */
	gn_strv command;    /* command that publishes the event; NULL if it needs none */
};

/*
 * One fault injection action, such as taking links down or restarting nodes, which is applied to all its
 * @targets at the same time. One entry of a topology's schedule can produce several actions, for example
 * one that starts a fault and one that ends it.
 */
struct gn_action {
	gn_time at;	/* ns after the start of the run, or after the command .after */
	uint32_t after; /* if not 0, the number of the command that must complete first */
	enum gn_action_what what;
	/* ID of the fault that the action starts or, with .ends, ends; see schedule/active_faults.h. */
	uint32_t fault;
	bool ends;
	bool is_temporary; /* its entry gives the fault an end, which may lie after that of the run */
	bool optional;	   /* the limit of a container, which runs without it if there are no cgroups, as in
			      Docker */
	/* The position of the action's entry in the schedule, from 1; 1 for a manual action; 0 for the limits
	 * and delayed starts under `nodes:`. */
	uint32_t entry;
	/*
	 * If the entry has selectors or a trigger (see schedule/selectors.h), the topology's actions are
	 * stand-ins that point to @selection. They tell the code that prepares a run what may happen, and are
	 * never executed. When the stand-in with @chooses is due, the nodes are chosen and the real actions
	 * are planned, which point to @choice.
	 */
	bool chooses;
	const struct gn_selection *selection;
	const struct gn_choice *choice;
	enum gn_data_loss loses; /* for POWER_OFF */
	bool may_fail;		 /* the operation counts even if its command fails */
	bool wipes;		 /* the program's next start begins with empty private directories */
	bool expects_crash;	 /* the program must exit abnormally after this action */
	uint32_t ip;		 /* if not 0, the address with which the only target starts again */
	/*
	 * The targets depend on the action. SET and RESET have link directions (2 * link + direction), or
	 * no targets in an ideal network. DOWN and UP have links. PARTITION, CUT, UNCUT, HEAL and an action
	 * with a @rule have no targets. All other actions have node IDs.
	 */
	const uint32_t *targets;
	uint32_t n_targets;
	/* The paths that SET and RESET change if the topology has a matrix; see gn_pair_index(). */
	const uint32_t *pairs;
	uint32_t n_pairs;
	/* For SET, values[i] holds the new shaping of targets[i]; an ideal network uses values[0]. SET and
	 * RESET affect only the settings selected by @fields. */
	const struct gn_shape *values;
	uint32_t fields; /* enum gn_shape_field bits */
	/* For SET and RESET between hosts that have no link in a topology with links; see pair_rules.h. */
	const struct gn_pair_rule *rule;
	const struct gn_sides *sides; /* for PARTITION and CUT; see schedule/active_faults.h */
	const uint32_t *peers;	      /* node IDs, for RESET_CONNECTIONS */
	uint32_t n_peers;
	/* The number of datagrams to drop, the signal, the port of the connections to reset, or the limit in
	 * millionths of a CPU or in bytes, where 0 removes the limit. For DOWN, 1 also removes the carrier.
	 */
	uint64_t value;
	/* Both are NULL if the action ends all faults of its kind. */
	const struct gn_clock_fault *clock; /* for CLOCK; see topo/clock.h */
	const struct gn_disk_fault *disk;   /* for DISK, FLIP_BIT and TRUNCATE; see topo/disk.h */
	const char *process; /* for SIGNAL, the pattern of the processes; NULL for the program */
	/* For ROLL, the image, command and variables that change; the other members are zero. @value is the
	 * time to settle. */
	const struct gn_program *upgrade;
	const struct gn_load *load;		   /* for the start of LOAD; see client.h */
	const struct gn_user_operation *operation; /* for OPERATION; @value is the time until the undo */
	/* Text for the `action` table of run.db, such as "n1 - lan" and "loss 5%". An action on nodes gets
	 * one row per node, with the node's name as the target. */
	const char *target, *detail;
};

/* Return the number of places at which an action takes effect: its targets, its paths, or else the whole
 * network. */
static inline uint32_t gn_action_places(const struct gn_action *a)
{
	return a->n_targets ? a->n_targets : a->n_pairs ? a->n_pairs : 1;
}

/* Return the @i-th target or path of an action, or 0 for the whole network. */
static inline uint32_t gn_action_place(const struct gn_action *a, uint32_t i)
{
	return a->n_targets ? a->targets[i] : a->n_pairs ? a->pairs[i] : 0;
}

/* The nodes first .. first + count - 1, which one entry of `nodes:` or `generate:` creates. They are named
 * name1, name2 and so on, or just name if .single is set. */
struct gn_group {
	const char *name;
	enum gn_kind kind;
	uint32_t first, count;
	bool single;
	bool from_zero;			/* the names start with name0 */
	const char *names, *ips;	/* space-separated, or NULL; see gn_group_variables() */
	const struct gn_naming *naming; /* further names, or NULL; see hosts.h */
};

/* The settings of a packet capture, from `capture:` or from a request during the run. */
struct gn_capture_plan {
	const bool *links;  /* by link: whether to capture it, in both directions */
	const char *filter; /* tcpdump syntax, with node names replaced by addresses; may be NULL */
	uint64_t packets;   /* maximum number of packets */
	uint32_t bytes;	    /* maximum bytes per packet (snapshot length) */
};

enum { GN_CLASS_BLOCK = 4096, GN_CLASS_MIXED = UINT16_MAX };

/* The shaping of the paths between the hosts of an ideal network. Consecutive hosts that the topology file
 * treats alike form a class, so the size of the table does not depend on the number of hosts. */
struct gn_matrix {
	uint32_t n_classes;
	const uint16_t *class_of; /* by host */
	/* By host / GN_CLASS_BLOCK: the class of all those hosts, or GN_CLASS_MIXED. With millions of hosts,
	 * this array stays in the CPU cache and @class_of does not. */
	const uint16_t *class_of_block;
	const uint32_t *first;		   /* class c has the hosts first[c] .. first[c + 1] - 1 */
	const struct gn_pair_shape *pairs; /* from class a to class b at a * n_classes + b */
	/* Like @first, for the classes that the file distinguishes. A live run may divide them further. */
	const uint32_t *ranges;
	uint32_t n_ranges;
	bool written; /* the file has values under `network.matrix` */
};

enum { GN_MACHINES_MAX = 1024 };

/* A machine of a distributed run. */
struct gn_placed_machine {
	const char *name;
	uint32_t cores;
	uint64_t memory; /* bytes */
};

/* Which machine runs each node of a distributed run; see machines/placement.h. */
struct gn_placement {
	const struct gn_placed_machine *machines;
	uint32_t n_machines;
	const uint16_t *machine_of; /* by node */
	uint32_t here;		    /* the machine of this process, or GN_NONE in the coordinator */
};

struct gn_topology {
	const char *name;
	uint64_t seed;
	bool draws_by_name; /* see gn_node_stream() */
	gn_dur duration;
	time_t start_date;	/* in virtual time; 0 for the default */
	gn_dur real_time_limit; /* likewise */
	bool until_informed;	/* end when every event has reached every member */
	bool observes;		/* record file operations and coverage counters */
	bool until_done;	/* end when the schedule is complete */
	bool until_command;	/* end when the test command exits */
	bool stays_up; /* with until_done: also wait for all programs, unless the user ends the run */
	enum gn_record_level log;
	const struct gn_usage_plan *usage; /* see usage.h */
	const struct gn_hunt_plan *hunt;   /* see hunt.h; never NULL */

	/*
	 * A topology file without links describes an ideal network: every host reaches every other host,
	 * and `network` shapes each packet independently. Its plan has one of two forms.
	 *
	 * @ideal is the form for the simulator. It can have ten million nodes, so the nodes array is NULL
	 * and only the groups describe them. gn_node_name() works in both cases.
	 *
	 * @hidden_switch is the form for a live run. The last node is a switch that the file cannot name,
	 * and link v, which is unshaped, leads from host v to that switch.
	 */
	bool ideal, hidden_switch;
	struct gn_shape network; /* ideal network: default shaping between two hosts, without a rate */
	/* NULL if @network applies to all paths throughout the run; never NULL with @hidden_switch */
	const struct gn_matrix *matrix;
	/* ideal network: probability of losing a whole exchange; not applied to replies */
	uint32_t call_loss_ppm;
	const struct gn_names *names;  /* of the nodes, groups and classes; see names.h */
	const struct gn_group *groups; /* sorted by .first */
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
	const struct gn_regions *regions; /* see regions.h; NULL without `regions:` */
	/* NULL with `lan: direct`. Otherwise the routes above are unused and no link is blocked; see
	 * ethernet.h. */
	const struct gn_ethernet *ethernet;
	const struct gn_nets *nets;  /* from `networks:`, or NULL; see networks.h */
	const char *lan_reason;	     /* why `lan: direct` or `lan: ethernet` was chosen */
	const char *const *warnings; /* each formatted as "FILE:LINE:COL: message" */
	uint32_t n_warnings;

	struct gn_gossip gossip;
	const struct gn_event_plan *events;
	uint32_t n_events;
	const struct gn_action *actions; /* sorted by .after, then by time, then in file order */
	uint32_t n_actions;
	const struct gn_command_plan *commands;
	uint32_t n_commands;
	const struct gn_user_operation *operations; /* see operation.h */
	uint32_t n_operations;
	const struct gn_trigger *triggers; /* see trigger.h */
	uint32_t n_triggers;
	const struct gn_check *checks; /* see check.h */
	uint32_t n_checks;
	const struct gn_client_plan *clients; /* see client.h */
	uint32_t n_clients;
	/* time from the start of the run to the end of the entries before any command */
	gn_dur tail;
	const struct gn_program *default_program; /* settings for commands in nodes without a program */
	struct gn_published_ports *published;	  /* see published_ports.h; NULL if there are none */
	const struct gn_capture_plan *capture;	  /* NULL if no packets are captured */
	const struct gn_placement *placement;	  /* NULL unless the run is distributed */
};

/* Return the ID of the node named @name, or GN_NONE. */
uint32_t gn_topology_find(const struct gn_topology *t, const char *name);

static inline bool gn_is_sidecar(const struct gn_topology *t, uint32_t node)
{
	return t->nodes && t->nodes[node].sidecar_of;
}

/* Return the node whose network namespace, addresses and host name @node uses. That is @node itself unless it
 * is a sidecar. A sidecar is planned and built as an unconnected host, whose own namespace stays unused. */
static inline uint32_t gn_network_owner(const struct gn_topology *t, uint32_t node)
{
	return gn_is_sidecar(t, node) ? t->nodes[node].sidecar_of - 1 : node;
}

/* Return the node at the other end of a port's link. */
static inline uint32_t gn_peer_of(const struct gn_topology *t, const struct gn_port *port)
{
	return t->links[port->link].node[!port->end];
}

/* Return whether this process builds and runs @node. The coordinator of a distributed run has no nodes. */
static inline bool gn_is_local(const struct gn_topology *t, uint32_t node)
{
	return !t->placement || t->placement->machine_of[node] == t->placement->here;
}

static inline bool gn_is_coordinator(const struct gn_topology *t)
{
	return t->placement && t->placement->here == GN_NONE;
}

static inline bool gn_is_agent(const struct gn_topology *t)
{
	return t->placement && t->placement->here != GN_NONE;
}

/* Return whether the topology is an ideal network in either form, in which pairs of hosts are shaped instead
 * of links. */
static inline bool gn_is_pairwise(const struct gn_topology *t)
{
	return t->ideal || t->hidden_switch;
}

/* Return the number of path indexes of an ideal network. */
static inline uint32_t gn_pair_count(const struct gn_topology *t)
{
	return t->matrix ? t->matrix->n_classes * t->matrix->n_classes : 1;
}

static inline uint32_t gn_class_of(const struct gn_matrix *m, uint32_t host)
{
	const uint32_t c = m->class_of_block[host / GN_CLASS_BLOCK];

	return c == GN_CLASS_MIXED ? m->class_of[host] : c;
}

/* Return the index of the path from the host @from to the host @to in an ideal network. */
static inline uint32_t gn_pair_index(const struct gn_topology *t, uint32_t from, uint32_t to)
{
	const struct gn_matrix *m = t->matrix;

	return m ? gn_class_of(m, from) * m->n_classes + gn_class_of(m, to) : 0;
}

/* Return false for the path within a class of one host, which no packet takes. */
static inline bool gn_pair_is_used(const struct gn_matrix *m, uint32_t pair)
{
	const uint32_t c = pair / m->n_classes;

	return c != pair % m->n_classes || m->first[c + 1] - m->first[c] > 1;
}

struct gn_name;

/* List the indexes of the paths from the hosts @from to the hosts @to in @ret, which may be NULL, and return
 * their number. Both sets of hosts must consist of whole classes. */
uint32_t gn_matrix_select(const struct gn_matrix *m, const struct gn_name *from, const struct gn_name *to,
			  uint32_t *ret);

/* Return the shaping that the file gives to a path of an ideal network. */
static inline struct gn_shape gn_pair_shape_at(const struct gn_topology *t, uint32_t pair)
{
	return t->matrix ? gn_shape_of_pair(&t->matrix->pairs[pair]) : t->network;
}

/* Return the number of link directions or, in an ideal network, of paths. */
static inline uint32_t gn_direction_count(const struct gn_topology *t)
{
	return gn_is_pairwise(t) ? gn_pair_count(t) : 2 * t->n_links;
}

/* Return the shaping that the file gives to one of them. */
static inline struct gn_shape gn_written_shape(const struct gn_topology *t, uint32_t direction)
{
	return gn_is_pairwise(t) ? gn_pair_shape_at(t, direction)
				 : t->links[direction / 2].shape[direction % 2];
}

static inline uint32_t gn_node_of(const struct gn_topology *t, uint32_t member)
{
	return t->gossip.members ? t->gossip.members[member] : member;
}

/* Return the index of @node among the nodes that take part in gossip (its member number), or GN_NONE if
 * the node does not take part. */
static inline uint32_t gn_member_of(const struct gn_topology *t, uint32_t node)
{
	const struct gn_gossip *g = &t->gossip;

	if (t->nodes)
		return t->nodes[node].member;
	if (!g->members)
		return node;
	const uint32_t m = GN_BISECT(i, 0, g->n_members, g->members[i] < node);

	return m < g->n_members && g->members[m] == node ? m : GN_NONE;
}

/* Return the group (the entry of `nodes:` or `generate:`) that a node belongs to. */
static inline const struct gn_group *gn_group_of(const struct gn_topology *t, uint32_t node)
{
	return &t->groups[GN_BISECT(i, 1, t->n_groups, t->groups[i].first <= node) - 1];
}

/* Return the program of the nodes of @g, or NULL. An ideal network has no data by node. */
static inline const struct gn_program *gn_group_program(const struct gn_topology *t, const struct gn_group *g)
{
	return t->nodes && g->count ? t->nodes[g->first].program : NULL;
}

/* Return the time at which the user program of @node starts, if the topology file delays its start. The
 * nodes of a group start one after another, at the configured interval. */
static inline gn_time gn_program_start_time(const struct gn_topology *t, uint32_t node)
{
	const struct gn_program *p = t->nodes[node].program;

	return p->start + (node - gn_group_of(t, node)->first) * p->start_every;
}

/* Return the number in the name of @node, which belongs to the group @g. */
static inline uint32_t gn_number_in_group(const struct gn_group *g, uint32_t node)
{
	return node - g->first + !g->from_zero;
}

/* Return a node's name. If the name has to be generated, it is stored in @buf. */
static inline const char *gn_node_name(const struct gn_topology *t, uint32_t node,
				       char buf[GN_NODE_NAME_MAX + 1])
{
	if (t->nodes)
		return t->nodes[node].name;
	const struct gn_group *g = gn_group_of(t, node);

	if (g->single)
		return g->name;
	snprintf(buf, GN_NODE_NAME_MAX + 1, "%s%u", g->name, gn_number_in_group(g, node));
	return buf;
}

/* The same with a temporary buffer, which lasts until the end of the enclosing block. */
#define GN_NODE_NAME(t, node) gn_node_name(t, node, (char[GN_NODE_NAME_MAX + 1]){ 0 })

/* Placeholder for the gossip protocol in topologies that do not run gossipnet's own gossip process, for
 * example because the user's programs spread the events. */
extern const struct gn_protocol gn_programs_protocol;

/* Return when the protocol @p, which may be NULL, uses streams. */
static inline enum gn_stream_use gn_stream_use_of(const struct gn_protocol *p)
{
	return p && p->abi >= GN_ABI_STREAMS ? p->streams : GN_STREAMS_NEVER;
}

/* Return the length of the large payload of @event, or 0 if @event has none. @event may be GN_NO_EVENT. */
static inline uint32_t gn_large_payload_of(const struct gn_topology *t, uint32_t event)
{
	return event < t->n_events && t->events[event].size > GN_PAYLOAD_MAX ? t->events[event].size : 0;
}

/*
 * Return the configuration that the gossip protocol receives (number of nodes, fanout, period, peer lists
 * and so on) for the topology @t. The pointer to the protocol's shared memory is left for the caller to
 * set.
 */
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
	c.streams = gn_stream_use_of(g->protocol) == GN_STREAMS_ALWAYS;
	for (uint32_t i = 0; i < t->n_events; i++) {
		if (t->events[i].size > GN_PAYLOAD_MAX)
			c.streams = gn_stream_use_of(g->protocol) != GN_STREAMS_NEVER;
		else if (t->events[i].size > c.max_payload)
			c.max_payload = t->events[i].size;
	}
	return c;
}

/*
 * Return whether the gossip protocol @p, with the configuration @c, tracks which nodes are alive and
 * reports changes in their state. Always false for plugins built for ABI version 4, which lacks this
 * feature.
 */
static inline bool gn_tracks_membership(const struct gn_protocol *p, const struct gn_cluster *c)
{
	return p->abi >= GN_ABI_MEMBERSHIP && p->membership && p->membership(c);
}

/*
 * Return whether the parameter with the index @parameter of the gossip protocol @p concerns membership
 * tracking (detecting which nodes are alive). Such a parameter either enables tracking or has an effect
 * only when tracking is enabled.
 */
static inline bool gn_is_membership_param(const struct gn_protocol *p, uint32_t parameter)
{
	return p->abi >= GN_ABI_MEMBERSHIP && p->membership_parameter && parameter >= p->membership_parameter;
}

/*
 * Return the gossip protocol's configuration for a live (not simulated) run. It equals gn_cluster_of(),
 * but with higher limits on the number and size of events, because users can publish extra events during
 * the run.
 */
static inline struct gn_cluster gn_live_cluster_of(const struct gn_topology *t)
{
	struct gn_cluster c = gn_cluster_of(t);

	if (!t->gossip.spare_events)
		return c;
	c.max_events = t->n_events + t->gossip.spare_events;
	c.max_payload = GN_PAYLOAD_MAX;
	return c;
}

/* Return whether @node takes part in gossip but lies outside the largest connected component of the
 * overlay (the graph of gossip peers). No event reaches such a node, and the statistics exclude it. */
static inline bool gn_is_cut_off(const struct gn_topology *t, uint32_t node)
{
	const uint32_t member = t->nodes[node].member;

	return member != GN_NONE && t->gossip.counted && !t->gossip.counted[member];
}
#define GN_CUT_OFF "is outside the overlay's largest connected component, where events must start"

/* Return the port of the second UDP socket of a gossip process; see live/node/ipc_socket.h. */
static inline uint16_t gn_ipc_port(const struct gn_topology *t)
{
	return (uint16_t)(t->gossip.port < 65535 ? t->gossip.port + 1 : t->gossip.port - 1);
}

/* Return whether a gossip process runs in the node. */
static inline bool gn_gossips(const struct gn_topology *t, uint32_t node)
{
	return t->nodes[node].member != GN_NONE && !t->gossip.by_programs;
}

/* Return the length of t->commands, in which the run and the undo of each operation follow the scheduled
 * commands. An undo that does not exist has no nodes. */
static inline uint32_t gn_all_commands(const struct gn_topology *t)
{
	return t->n_commands + 2 * t->n_operations;
}

static inline bool gn_has_programs(const struct gn_topology *t)
{
	return t->gossip.by_programs || t->gossip.n_runners > t->gossip.n_members;
}

/* Return the settings (user, files, working directory and environment) that apply to a node's program and
 * commands. */
static inline const struct gn_program *gn_exec_settings(const struct gn_topology *t, uint32_t node)
{
	return t->nodes[node].program ? t->nodes[node].program : t->default_program;
}

/* Derive a locally administered MAC address from an IPv4 address: 02:00, then the address in network byte
 * order. */
static inline void gn_mac_of(uint32_t ip, uint8_t mac[6])
{
	const uint8_t bytes[6] = {
		0x02, 0x00, (uint8_t)(ip >> 24), (uint8_t)(ip >> 16), (uint8_t)(ip >> 8), (uint8_t)ip
	};

	memcpy(mac, bytes, sizeof(bytes));
}

/*
 * The IPv4 address from which gn_mac_of() derives the placeholder MAC address 02:00:ff:ff:ff:ff. In a
 * network without ARP (`lan: direct`), a node sends frames for its own LAN to this MAC address, and the
 * first switch replaces it with the destination's real MAC address.
 */
#define GN_LAN_MAC_IP UINT32_C(0xffffffff)

/* The programs that a run may start are numbered: first those of the nodes, and then the upgrades of the
 * actions. */
static inline uint32_t gn_program_slots(const struct gn_topology *t)
{
	return t->nodes ? t->n_nodes + t->n_actions : 0;
}

/* Return the program or the upgrade with the number @slot, or NULL. */
static inline const struct gn_program *gn_program_in_slot(const struct gn_topology *t, uint32_t slot)
{
	return slot >= gn_program_slots(t) ? NULL
	       : slot < t->n_nodes	   ? t->nodes[slot].program
					   : t->actions[slot - t->n_nodes].upgrade;
}

/* Return the node that runs the program or the upgrade in @slot. */
static inline uint32_t gn_node_of_slot(const struct gn_topology *t, uint32_t slot)
{
	return slot < t->n_nodes ? slot : t->actions[slot - t->n_nodes].targets[0];
}

/* Return the index of the random streams of @node. In virtual time, another node must not shift it. */
static inline uint32_t gn_node_stream(const struct gn_topology *t, uint32_t node)
{
	const char *name = t->nodes[node].name;

	return t->draws_by_name ? (uint32_t)gn_hash_bytes(GN_HASH_START, name, strlen(name)) : node;
}

/* The same for a link's @direction. Its port tells parallel links apart, but the ports of a switch shift. */
static inline uint32_t gn_direction_stream(const struct gn_topology *t, uint32_t direction)
{
	if (!t->draws_by_name || direction >= 2 * t->n_links)
		return direction;
	const struct gn_link *l = &t->links[direction / 2];
	const uint32_t parts[] = { gn_node_stream(t, l->node[0]), gn_node_stream(t, l->node[1]),
				   GN_MIN(l->port[0], l->port[1]), direction % 2 };

	return (uint32_t)gn_hash_bytes(GN_HASH_START, parts, sizeof(parts));
}
