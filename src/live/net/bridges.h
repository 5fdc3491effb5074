/* SPDX-License-Identifier: MIT */
/*
 * The mapping from the switches of a topology to Linux bridges, with their ports, their forwarding
 * entries, and the names and MAC addresses of the interfaces. It is computed before the network is built,
 * without system calls.
 *
 * A switch with at most GN_UNSPLIT_PORTS links is one bridge. A larger switch is split into a core bridge,
 * which has the uplink toward the root of the LAN's spanning tree, and leaf bridges with all other links.
 * Unshaped veth pairs ("trunks") join the leaves to the core. The bridges form a tree, in which the parent
 * of a leaf is its core and the parent of a core is at the other end of its uplink. Each bridge has static
 * entries for the addresses below it and sends all other frames up; the root drops them. Nothing is
 * flooded, and the number of entries is the number of hosts times the depth of their switches.
 *
 * With `lan: ethernet`, each switch is a single learning bridge.
 *
 * In a distributed run, the plan lists the bridges of all machines, so that their indexes and MAC addresses,
 * and with them the spanning trees, are those of a local run. It has only the local ports and entries.
 */
#pragma once

#include <linux/if_ether.h>
#include <net/if.h>

#include "live/shaper/shapes.h"

#define GN_BRIDGE_PORTS 1023 /* Linux: BR_MAX_PORTS - 1 */
/*
 * A switch with more ports than this is split into several Linux bridges. Small bridges are faster to set
 * up, because every change to a port makes the kernel scan all ports of the bridge. Small switches stay
 * whole, because splitting lengthens the path of frames that cannot use the eBPF fast path (shortcut.c).
 */
#define GN_UNSPLIT_PORTS 320

/* Ports per leaf bridge when a large switch is split into leaf bridges around one core bridge. The leaves
 * get more ports if the core could not otherwise connect them all. */
#define GN_LEAF_PORTS 64

struct gn_bridge {
	uint32_t node;	 /* the switch */
	uint32_t leaf;	 /* leaf number; GN_NONE for a core or an unsplit switch */
	uint32_t index;	 /* interface index */
	uint32_t parent; /* parent bridge, or GN_NONE at the root */
	uint32_t down;	 /* index of the parent's port that leads to this bridge */
	/* Interface indexes of the veth pair that joins a leaf bridge to its core bridge: [0] is the end
	 * at the core, and [1] the end at the leaf. */
	uint32_t trunk[2];
};

/* A static forwarding entry: the node with the address @ip is reached through the bridge port @index. */
struct gn_fdb_entry {
	uint32_t index;
	uint32_t ip;
};

struct gn_bridge_plan {
	struct gn_bridge *bridges;
	uint32_t n_bridges;
	uint32_t *bridge_of; /* by 2 * link + end: the bridge at that link end, or GN_NONE */
	struct gn_fdb_entry *entries;
	size_t n_entries, entries_cap;
};

/* Compute the bridges and forwarding entries of a topology. Return: 0; -EINVAL if the uplinks of the
 * switches do not form a tree. On failure @p is empty. */
int gn_bridge_plan_init(struct gn_bridge_plan *p, const struct gn_topology *t, struct gn_err *err);
void gn_bridge_plan_done(struct gn_bridge_plan *p);

static inline bool gn_switch_is_split(const struct gn_topology *t, const struct gn_node *n)
{
	return !t->ethernet && gn_bridges(n->kind) && n->n_ports > GN_UNSPLIT_PORTS;
}

static inline uint32_t gn_link_mtu(const struct gn_topology *t, uint32_t link)
{
	return t->links[link].mtu ? t->links[link].mtu : ETH_DATA_LEN;
}

/* Return whether @link is the uplink of the switch at its end @end (0 or 1), that is, the link that leads
 * from that switch toward the root of the LAN's spanning tree. */
bool gn_link_is_uplink(const struct gn_topology *t, uint32_t link, int end);

/* Compute the MAC address of the switch interface with index @index. Its second byte differs from that of
 * the hosts' and routers' addresses, so the addresses never collide. */
void gn_switch_mac(uint32_t index, uint8_t mac[6]);

/* Format the name of the interface at the end @end (0 or 1) of @link: eth<port> at a host or router,
 * p<link> at a switch, and p<link>a or p<link>b on a link between two switches. */
void gn_link_ifname(const struct gn_topology *t, uint32_t link, int end, char name[IFNAMSIZ]);

/* Format the interface name of a bridge: sw<node>, or leaf<index> for a leaf bridge of a split switch. */
void gn_bridge_ifname(const struct gn_bridge *b, char name[IFNAMSIZ]);

/* Format the name of one end of the veth pair that joins the leaf bridge @b to the core bridge of its
 * switch: trunk<index>d or trunk<index>u. */
void gn_trunk_ifname(const struct gn_bridge *b, int end, char name[IFNAMSIZ]);

/* Format the name of an ifb device that limits the combined rate of the links of the switch @node:
 * shared<node>u for traffic to the switch, and shared<node>d for traffic from it. */
void gn_shared_ifname(uint32_t node, enum gn_shared_dir way, char name[IFNAMSIZ]);
