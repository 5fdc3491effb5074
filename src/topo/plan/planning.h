/* SPDX-License-Identifier: MIT */
/*
 * The state of the planner, and the functions that its steps share.
 *
 * The planner computes a struct gn_topology from a decoded topology file. Each subject directory of src/topo
 * declares its steps, and the table in load/load.c defines their order. A step adds input errors to
 * @p->diag. One that can end the planning returns 0, -ENOMEM, or -E2BIG if a size limit is exceeded.
 */
#pragma once

#include "topo/names.h"
#include "config/decode.h"
#include "topo/ethernet.h"
#include "topo/plan/options.h"
#include "topo/regions.h"

struct gn_lan {
	uint32_t prefix; /* prefix of the LAN's address block */
	uint32_t n_own;	 /* number of members with an address in the block; 0 if there is no block */
	uint8_t bits;
	uint32_t first_member, n_members; /* the LAN's hosts and routers, a slice of lan_members */
	uint32_t n_routers, router;	  /* router is any one of the LAN's routers */
	uint32_t first_switch;
};

/* The interface settings that an entry of `links:` in a topology file gives for one end of its links (the
 * key `a:` or `b:`), and the range of links that the entry created. */
struct gn_written_end {
	const struct gn_yaml *map;
	uint32_t first_link, n_links;
	int end;
};

struct gn_planning {
	struct gn_topology t;  /* the public part; must be the first member */
	struct gn_arena arena; /* holds names, labels and the YAML tree */
	struct gn_yaml *tree;
	char *resolved;	    /* cached result of gn_topology_resolved() */
	char *origin;	    /* see gn_topology_origin() */
	const char **files; /* referenced files, see gn_topology_file() */
	size_t n_files, cap_files;
	const struct gn_delay_table *tables;
	struct gn_names names;
	struct gn_unsupported_key *unsupported; /* a list in the arena; see load/backends.c */

	/* Writable pointers to the arrays that t exposes. */
	struct gn_node *nodes;
	size_t cap_nodes;
	struct gn_group *groups;
	size_t cap_groups;
	struct gn_link *links;
	size_t cap_links;
	struct gn_port *ports;
	struct gn_route *routes;
	size_t n_routes, cap_routes;
	uint32_t *members, *first_peer, *peers;
	struct gn_event_plan *events;
	size_t n_events, cap_events;
	struct gn_action *actions;
	struct gn_command_plan *commands; /* allocated in the arena */
	struct gn_gossip_setting *configured;
	struct gn_nets *nets;

	/* The remaining fields are valid only during planning. */
	const struct gn_raw_topology *raw;
	struct gn_yaml_reader *reader; /* uses the same report, arena and limits */
	struct gn_diagnostics *diag;
	const struct gn_limits *limits;
	const struct gn_load_options *options;
	bool nodes_missing;   /* entries of `nodes:` or `generate:` have errors */
	bool members_invalid; /* the member list is unreliable because of earlier errors */
	/* the file configures addresses, NAT or interfaces; set by gn_planning_lan_kind() */
	bool explicit_addressing;
	struct gn_location *link_places; /* position of each link in the file */
	size_t cap_link_places;
	struct gn_written_end *ends;
	size_t n_ends, cap_ends;
	struct gn_access_entry *access_entries; /* see layout/networks.c */
	struct gn_ethernet
		*ethernet;	   /* NULL with `lan: direct`; becomes t.ethernet once the interfaces exist */
	struct gn_shape **shapes;  /* hash-indexed cache of recently used link shaping settings */
	struct gn_name *generated; /* nodes of each `generate:` entry; count is 0 after an error */
	struct gn_lan *lans;
	uint32_t *lan_members;
	uint32_t *by_address; /* hosts and routers, sorted by address */
	uint32_t n_addresses;
};

/* Report an error at the YAML value @y, or at its key. */
#define gn_value_error(p, y, ...) gn_diag_error((p)->diag, (y)->loc, __VA_ARGS__)
#define gn_key_error(p, y, ...)	  gn_diag_error((p)->diag, (y)->key_loc, __VA_ARGS__)

/* Copy a map or a list of NAME=VALUE strings. If @written has errors, *@ret_n is 0. */
void gn_planning_texts(struct gn_planning *p, const struct gn_field *written,
		       const struct gn_named_text **ret, uint32_t *ret_n);
/* Return the texts of the items of @list. */
gn_strv gn_planning_words(struct gn_planning *p, const struct gn_field *list);
/* Return @at as "FILE:LINE:COL", in a text that lives as long as the topology. */
const char *gn_planning_location_text(struct gn_planning *p, struct gn_location at);
/* Build the argument vector for the command @written from a topology file. *@ret is NULL if the command
 * has an error. */
void gn_planning_command(struct gn_planning *p, const struct gn_field *written, gn_strv *ret);
/* Return a command as display text, with its arguments joined by spaces. */
const char *gn_planning_command_text(struct gn_planning *p, const struct gn_field *written);
/* Return the absolute path of a working directory: the value of @written if set, otherwise the directory of
 * the file that contains the YAML node @beside. Return NULL after reporting an error. */
const char *gn_planning_directory(struct gn_planning *p, const struct gn_field *written,
				  const struct gn_yaml *beside);

/* Return whether the file has a check other than `eventually`, which only observes a run. */
bool gn_planning_has_live_checks(const struct gn_planning *p);
/* Return whether the key `checks` changes the defaults of the file, which it does if the list is empty or has
 * a check other than `eventually`. */
bool gn_planning_is_checked(const struct gn_planning *p);

/* Resolve a node or group name from the topology file to a range of nodes. On failure, return false and
 * report an error, unless the name refers to an entry that already has an error. */
bool gn_planning_resolve(struct gn_planning *p, const struct gn_field *written, struct gn_name *ret);
/* Like gn_planning_resolve(), but also accept a class, which is only a part of the range. The caller must
 * test each node with gn_name_includes(). */
bool gn_planning_resolve_any(struct gn_planning *p, const struct gn_field *written, struct gn_name *ret);
/* Like gn_planning_resolve_any(), for the ends of links or paths, where a sidecar stands for its host. */
bool gn_planning_resolve_ends(struct gn_planning *p, const struct gn_field *written, struct gn_name *ret);

/* Return whether each host and router has a single address on all its ports. In that case,
 * routing/address.c and routing/route.c compute the addresses and routes. */
static inline bool gn_planning_one_ip_per_node(const struct gn_planning *p)
{
	return !p->ethernet || !p->ethernet->own_addresses;
}

/* Return the start of the topology file, the position used for errors that concern the whole topology. */
static inline struct gn_location gn_planning_start(const struct gn_planning *p)
{
	return (struct gn_location){ .source = p->raw->raw.loc.source, .line = 1, .col = 1 };
}

/* A growing list of nodes and groups. The owner frees @of. */
struct gn_name_list {
	struct gn_name *of;
	size_t n, cap;
};

static inline void gn_name_list_done(struct gn_name_list *l)
{
	free(l->of);
}

/* Which nodes of a region its name stands for. */
enum gn_region_part {
	GN_REGION_ROUTER,
	GN_REGION_HOSTS,
	GN_REGION_PROCESSES,
	GN_REGION_MEMBERS,
	GN_REGION_STATEFUL
};

/* Resolve @written like gn_planning_resolve(), and append the result to @list. For a region, append each node
 * of its @part instead, and likewise for a class. Return 0, or -EINVAL after reporting an error,
 * such as an empty part. */
int gn_planning_expand(struct gn_planning *p, const struct gn_field *written, enum gn_region_part part,
		       struct gn_name_list *list);

/* Allocate a zeroed array that lives as long as the topology.  */
static inline void *gn_planning_array(struct gn_planning *p, size_t n, size_t size)
{
	return gn_arena_alloc(&p->arena, n * size);
}

/* Allocate such an array of @room elements that begins with the @n elements of @from. */
static inline void *gn_planning_copy(struct gn_planning *p, const void *from, size_t n, size_t room,
				     size_t size)
{
	void *copy = gn_planning_array(p, room, size);

	return n ? memcpy(copy, from, n * size) : copy;
}
