/* SPDX-License-Identifier: MIT */
/* An ethernet while it is worked out, and the steps from what is written to ethernet.h. */
#ifndef GN_TOPO_LAB_H
#define GN_TOPO_LAB_H

#include "config/ethernet_keys.h"
#include "topo/planning.h"

/* What the file says of an interface. */
struct gn_lab_written {
	const struct gn_raw_interface *raw; /* empty where it says nothing */
	uint32_t nth;			    /* of those that one entry makes, from 0: addresses count up */
};

struct gn_segment {
	struct gn_interface **members; /* of hosts and routers, without the ports of their bridges */
	uint32_t n;
	bool tunnelled;
	const struct gn_dhcp_server *dhcp; /* one of its servers, or NULL */
};

struct gn_lab {
	struct gn_planning *p;
	struct gn_ethernet *e;
	const struct gn_raw_node **nodes; /* by node; all defaults for those of `generate:` */
	struct gn_lab_written *written;	  /* as e->interfaces */
	struct gn_segment *segments;
	uint64_t n_routes;
};

/* The steps, in this order; each needs those before it to be free of mistakes. These go to the report, as
 * does a lack of memory. */
void gn_lab_ports(struct gn_lab *l);	/* the ends of links; what all interfaces have */
void gn_lab_devices(struct gn_lab *l);	/* VLANs, tunnels, bridges */
void gn_lab_segments(struct gn_lab *l); /* and where spanning trees are needed */
void gn_lab_dhcp_ranges(struct gn_lab *l);
void gn_lab_number(struct gn_lab *l); /* addresses that are not written */
void gn_lab_check_addresses(struct gn_lab *l);
void gn_lab_check_realms(struct gn_lab *l);
void gn_lab_written_routes(struct gn_lab *l);
void gn_lab_static_routes(struct gn_lab *l);
void gn_lab_services(struct gn_lab *l);
void gn_lab_dhcp_options(struct gn_lab *l);

/* Zeros for as long as the topology lives; NULL without memory, which is noted. */
void *gn_lab_alloc(struct gn_lab *l, size_t n, size_t size);

#define gn_lab_mistake(l, ...) gn_mistake_at((l)->p->report, __VA_ARGS__)
#define gn_lab_warn(l, ...)    gn_yaml_warn((l)->p->reader, __VA_ARGS__)
/* What is wrong but can be built: a mistake, or with `strict: false` a warning. */
#define gn_lab_doubt(l, ...) \
	((l)->p->raw->strict.number ? gn_lab_mistake(l, __VA_ARGS__) : gn_lab_warn(l, __VA_ARGS__))

/* lab_values.c: what stands at @y, of the key @key. Return: false or NULL after a mistake. */
enum { GN_LAB_IPV4 = 1, GN_LAB_PREFIX = 2 }; /* it has to be of IPv4; it may have a slash */
bool gn_lab_read_ip(struct gn_lab *l, const char *key, const struct gn_yaml *y, unsigned form,
		    struct gn_ip *ret);
bool gn_lab_read_mac(struct gn_lab *l, const struct gn_yaml *y, uint8_t ret[6]);
bool gn_lab_read_port(struct gn_lab *l, const struct gn_yaml *y, struct gn_service_port *ret);
struct gn_interface *gn_lab_read_interface(struct gn_lab *l, uint32_t node, const struct gn_yaml *y);
/* Are all keys of a decoded map for the node's kind? */
bool gn_lab_check_kinds(struct gn_lab *l, const struct gn_schema *s, const void *decoded, uint32_t node);

/* As gn_interface_ip_near(), with the address that DHCP will bring. */
const struct gn_ip *gn_lab_near(const struct gn_interface *i, const struct gn_ip *other);

/* The interface of a node, or of a segment, that has @ip; that of a node in whose network it is. Or NULL. */
const struct gn_interface *gn_lab_own(const struct gn_lab *l, uint32_t node, const struct gn_ip *ip);
const struct gn_interface *gn_lab_owner(const struct gn_lab *l, uint32_t segment, const struct gn_ip *ip);
const struct gn_interface *gn_lab_towards(const struct gn_lab *l, uint32_t node, const struct gn_ip *ip);

/* All addresses, ascending; or, @networks, theirs, each once for a segment. NULL without memory. */
struct gn_lab_address {
	struct gn_ip ip;
	const struct gn_interface *of;
};
struct gn_lab_address *gn_lab_addresses(struct gn_lab *l, bool networks, size_t *ret_n);

/* Return: false after a mistake, or without memory. */
bool gn_lab_room_for_routes(struct gn_lab *l, uint32_t node, size_t more);

/* Would the node only say again what is wrong with the one before it in its group? */
static inline bool gn_lab_repeats(const struct gn_lab *l, uint32_t node)
{
	return node && l->nodes[node] == l->nodes[node - 1] && gn_report_has_mistakes(l->p->report);
}

static inline const struct gn_raw_interface *gn_lab_raw(const struct gn_lab *l, const struct gn_interface *i)
{
	return l->written[i - l->e->interfaces].raw;
}

static inline struct gn_place gn_lab_place_of_ip(const struct gn_lab *l, const struct gn_interface *i)
{
	return gn_lab_raw(l, i)->ip.at ? gn_lab_raw(l, i)->ip.at->place : i->place;
}

static inline const char *gn_lab_name(const struct gn_lab *l, uint32_t node)
{
	return l->p->nodes[node].name;
}

#endif
