/* SPDX-License-Identifier: MIT */
/* Maps the host names, domains and aliases of nodes to the nodes and their addresses, both for lookups by
 * gossipnet and as the hosts(5) and resolv.conf(5) lines that the nodes use. */
#pragma once

#include "topo/ethernet.h"

/* 127.0.0.11, at which a node on `networks:` finds its name server, as a container does in Docker. */
#define GN_EMBEDDED_DNS UINT32_C(0x7f00000b)

struct gn_extra_host {
	const char *name;
	struct gn_ip ip;
	uint32_t first, count; /* the nodes whose addresses the name has instead of .ip */
};

/* The keys `hostname`, `domainname`, `aliases`, `hosts` and `resolv_conf` of an entry of `nodes:`. */
struct gn_naming {
	const char *const *host_names; /* by member of the group, or NULL */
	const char *domain;	       /* or NULL */
	const char *const *aliases;    /* @n_aliases for each member in turn */
	const char *resolv_conf;       /* further lines, or NULL */
	const struct gn_extra_host *hosts;
	uint32_t n_aliases, n_hosts;
};

const char *gn_host_name(const struct gn_topology *t, uint32_t node);
const char *gn_domain_name(const struct gn_topology *t, uint32_t node); /* "" without one */
const char *gn_resolv_conf_lines(const struct gn_topology *t, uint32_t node);
/* Return the number of names in the node's key `aliases`, and the names in *@ret. */
uint32_t gn_aliases(const struct gn_topology *t, uint32_t node, const char *const **ret);

/* Return the IPv4 address that the name of @node resolves to, or 0.0.0.0 if the plan has none. */
struct gn_ip gn_host_address(const struct gn_topology *t, uint32_t node);

/* Return whether @name is one of the names of the node @v that the node @from can resolve. */
bool gn_host_has_name(const struct gn_topology *t, uint32_t from, uint32_t v, const char *name);

/* Return the only node that the host name @name denotes in the node @from, or GN_NONE. */
uint32_t gn_node_of_host(const struct gn_topology *t, uint32_t from, const char *name);

/* Write the line that maps @ip to all names of @node. These include the name of its group, which therefore
 * resolves to every member. */
void gn_hosts_write_line(const struct gn_topology *t, uint32_t node, const struct gn_ip *ip, FILE *f);

/*
 * Return the content of an /etc/hosts file for the topology's nodes. It lists every static address if @all
 * is true, and otherwise only each node's first IPv4 and first IPv6 address. It omits the names of the nodes
 * that change their address. The caller frees the text.
 */
char *gn_hosts_text(const struct gn_topology *t, bool all);

/* Write the hosts file of a node that has a name server, which lists only localhost and the node itself. */
void gn_hosts_write_own(const struct gn_topology *t, uint32_t node, FILE *f);

/* Write the lines for the node's key `hosts`. */
void gn_hosts_write_extra(const struct gn_topology *t, uint32_t node, FILE *f);
