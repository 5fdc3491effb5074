/* SPDX-License-Identifier: MIT */
/* Internal state and steps of the planner: the part of the topology loader that computes the nodes, links,
 * addresses, routes and schedule (struct gn_topology) from a decoded topology file. */
#ifndef GN_TOPO_PLANNING_H
#define GN_TOPO_PLANNING_H

#include "topo/load.h"
#include "topo/names.h"
#include "config/decode.h"
#include "topo/ethernet/ethernet.h"
#include "util/rand.h"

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
	const char **files; /* referenced files, see gn_topology_file() */
	size_t n_files, cap_files;
	const struct gn_delay_table *tables;
	struct gn_names names;
	struct gn_unsupported_key *unsupported; /* a list in the arena; see warnings/unsupported_keys.h */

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
	struct gn_access_entry *access_entries; /* see networks/links.c */
	struct gn_ethernet
		*ethernet;	   /* NULL with `lan: direct`; becomes t.ethernet once the interfaces exist */
	struct gn_shape **shapes;  /* hash-indexed cache of recently used link shaping settings */
	struct gn_name *generated; /* nodes of each `generate:` entry; count is 0 after an error */
	struct gn_lan *lans;
	uint32_t *lan_members;
	uint32_t *by_address; /* hosts and routers, sorted by address */
	uint32_t n_addresses;
};

/*
 * Create the nodes that the topology file declares. This function and those below are the steps that build
 * a struct gn_topology; run_steps() in load.c defines their order. Each step adds input errors to @p->diag
 * and returns 0, -ENOMEM, or -E2BIG if a size limit is exceeded. The steps from gn_planning_ports() on run
 * only if there has been no error.
 */
int gn_planning_nodes(struct gn_planning *p);
int gn_planning_links(struct gn_planning *p);	 /* `links:`, then the links of `generate:` */
int gn_planning_lan_kind(struct gn_planning *p); /* `lan:` */
int gn_planning_access(struct gn_planning *p);	 /* `shared:` on switches; skipped after an error */
int gn_planning_network(struct gn_planning *p);	 /* `network:` */
int gn_planning_members(struct gn_planning *p);	 /* which nodes gossip */
int gn_planning_gossip(struct gn_planning *p);	 /* the gossip protocol and its parameters */
int gn_planning_events(struct gn_planning *p);	 /* `events:` */
int gn_planning_streams(struct gn_planning *p);	 /* large events, and the keys that concern streams */
int gn_planning_schedule(struct gn_planning *p); /* `schedule:` */
int gn_planning_pairs(struct gn_planning *p);	 /* the addresses of the hosts in a `set` without a link */
int gn_planning_ports(struct gn_planning *p);	 /* create a port for each link end */
int gn_planning_lans(struct gn_planning *p);	 /* LANs and their spanning trees */
int gn_planning_addresses(struct gn_planning *p);
int gn_planning_routes(struct gn_planning *p);
int gn_planning_ethernet(struct gn_planning *p);
int gn_planning_overlay(struct gn_planning *p);	   /* nodes is NULL in an ideal network (t.ideal) */
int gn_planning_prepare(struct gn_planning *p);	   /* let the protocol validate its configuration */
int gn_planning_configured(struct gn_planning *p); /* list the effective `gossip:` settings */
int gn_planning_capture(struct gn_planning *p);	   /* `capture:` */
int gn_planning_checks(struct gn_planning *p);	   /* `checks:` */
/* Choose the node that publishes each event for which the topology file names no node. Only nodes in the
 * largest connected component of the gossip overlay are eligible. */
int gn_planning_origins(struct gn_planning *p);

/* Decide whether the topology is an ideal network, and in which form; see struct gn_topology. */
void gn_planning_form(struct gn_planning *p);
/* Build t.matrix from @written, the value of `network.matrix`, and from the pairs that the schedule names.
 * Return 0, -ENOMEM or -E2BIG. */
int gn_planning_matrix(struct gn_planning *p, const struct gn_field *written);
/* Return @matrix, the value of the key `matrix` in the top-level map @section, as a map. A latency table is
 * reduced to the sites in @names. Return NULL after reporting an error. */
const struct gn_yaml *gn_planning_matrix_map(struct gn_planning *p, const char *section,
					     const struct gn_yaml *matrix, const struct gn_names *names);
/* Decode a value of a matrix: a delay, or a map of shaping keys. Return false after reporting an error. */
bool gn_planning_matrix_value(struct gn_planning *p, const struct gn_yaml *y, struct gn_pair_shape *ret,
			      uint32_t *ret_fields);
/* List the indexes of the paths from the hosts @from to the hosts @to in @ret, which may be NULL, and return
 * their number. Both sets of hosts must consist of whole classes. */
uint32_t gn_matrix_select(const struct gn_matrix *m, const struct gn_name *from, const struct gn_name *to,
			  uint32_t *ret);

/* Build the settings of the user program that the node entry @n of a topology file runs, and store them in
 * *@ret. If the entry has no program, *@ret is unchanged. Return 0 or -ENOMEM. */
int gn_planning_program(struct gn_planning *p, const struct gn_raw_node *n, const struct gn_program **ret);
/* Copy a map or a list of NAME=VALUE strings. If the array cannot be allocated, *@ret_n is 0. */
void gn_planning_texts(struct gn_planning *p, const struct gn_field *written,
		       const struct gn_named_text **ret, uint32_t *ret_n);
/* Build the argument vector for the command @written from a topology file. *@ret is NULL if the command
 * has an error. Return 0 or -ENOMEM. */
int gn_planning_command(struct gn_planning *p, const struct gn_field *written, gn_strv *ret);
/* Return a command as display text, with its arguments joined by spaces, or NULL if out of memory. */
const char *gn_planning_command_text(struct gn_planning *p, const struct gn_field *written);
/* Return the absolute path of a working directory: the value of @folder if set, otherwise the directory of
 * the file that contains the YAML node @beside. Return NULL after reporting an error. */
const char *gn_planning_directory(struct gn_planning *p, const struct gn_field *folder,
				  const struct gn_yaml *beside);

/* Return whether the `schedule:` of the topology file has any `run:` entry, which executes a command in a
 * node. */
bool gn_planning_has_commands(const struct gn_planning *p);
/* Return whether the file has a check other than `eventually`, which only observes a run. */
bool gn_planning_has_live_checks(const struct gn_planning *p);
/* Return whether the key `checks` changes the defaults of the file, which it does if the list is empty or has
 * a check other than `eventually`. */
bool gn_planning_is_checked(const struct gn_planning *p);
/* Set the duration of the run and the condition that ends it early, from the topology keys `duration:` and
 * `until:`. */
void gn_planning_until(struct gn_planning *p);

/* Return the YAML value that the file sets for a key of `gossip:`, or NULL. */
const struct gn_yaml *gn_planning_find_written(const struct gn_planning *p, const char *key);

/*
 * Resolve @join, the value of the topology key `gossip.join`, to the seed nodes that the other nodes
 * contact to join the cluster. The value is a name or a list of names. Add input errors to @p->diag, and
 * return 0 or -ENOMEM.
 */
int gn_planning_join(struct gn_planning *p, const struct gn_key *key, const struct gn_yaml *join);

/* Placeholder for the gossip protocol in topologies that do not run gossipnet's own gossip process, for
 * example because the user's programs spread the events. */
extern const struct gn_protocol gn_programs_protocol;

/* Check that the parameters of the gossip overlay graph (such as its degree) are consistent with each
 * other and with the number of gossiping nodes, which must be at least two. Errors are added to @p->diag. */
void gn_overlay_check_values(struct gn_planning *p);

/* Create the nodes of each generated graph (an entry of `generate:` in the topology file, such as a ring). */
int gn_generate_nodes(struct gn_planning *p);
/* Create the links of each generated graph (an entry of `generate:` in the topology file, such as a ring). */
int gn_generate_links(struct gn_planning *p);

/* Add @count nodes of the given @kind to the topology, named by appending 1, 2 and so on to @name. If
 * @single is true, add one node called @name itself. Return 0 or -ENOMEM. */
int gn_planning_add_group(struct gn_planning *p, const struct gn_raw *raw, const struct gn_field *name,
			  uint64_t count, bool single, enum gn_kind kind);

/* Resolve a node or group name from the topology file to a range of nodes. On failure, return false and
 * report an error, unless the name refers to an entry that already has an error. */
bool gn_planning_resolve(struct gn_planning *p, const struct gn_field *written, struct gn_name *ret);
/* Like gn_planning_resolve(), but also accept a class, which is only a part of the range. The caller must
 * test each node with gn_name_includes(). */
bool gn_planning_resolve_any(struct gn_planning *p, const struct gn_field *written, struct gn_name *ret);
/* Add @name to the topology's names, or report that it is taken. Return 0 or -ENOMEM. */
int gn_planning_add_name(struct gn_planning *p, const struct gn_name *name);

/*
 * Create the links for an entry @l of `links:` that uses `spread:` to distribute nodes over several
 * other nodes. @shape holds the shaping of the two link directions. Add input errors to @p->diag,
 * and return 0, -ENOMEM or -E2BIG.
 */
int gn_planning_spread(struct gn_planning *p, const struct gn_raw_link *l, const struct gn_shape shape[2]);
/* Divide @members like `spread:` among the weighted names @over, each of which must be a single node. Store
 * each name's number of members in @ret. Return 0 or -ENOMEM. */
int gn_planning_shares(struct gn_planning *p, const struct gn_field *over, uint32_t members, uint32_t *ret);
/* Replace the @n positive weights in @shares with their parts of @members, as for `spread:`. Return 0 or
 * -ENOMEM. */
int gn_apportion(uint64_t *shares, size_t n, uint32_t members);

/*
 * Add a link between the nodes @a and @b to the topology, with one entry of @shape (delay, loss and so on)
 * per direction. Return 0, -ENOMEM, or -E2BIG after reporting at the file position @at that there are too
 * many links.
 */
int gn_planning_add_link(struct gn_planning *p, uint32_t a, uint32_t b, const struct gn_shape shape[2],
			 struct gn_location at);
/* Replace the shaping of a link. Return 0 or -ENOMEM. */
int gn_planning_reshape(struct gn_planning *p, uint32_t link, const struct gn_shape shape[2]);

/* Return whether each host and router has a single address on all its ports. In that case, address.c and
 * route.c compute the addresses and routes. */
static inline bool gn_planning_one_ip_per_node(const struct gn_planning *p)
{
	return !p->ethernet || !p->ethernet->own_addresses;
}

/* Return the node at the other end of a port's link. */
static inline uint32_t gn_peer_of(const struct gn_topology *t, const struct gn_port *port)
{
	return t->links[port->link].node[!port->end];
}

/* Return the start of the topology file, the position used for errors that concern the whole topology. */
static inline struct gn_location gn_planning_start(const struct gn_planning *p)
{
	return (struct gn_location){ .source = p->raw->raw.loc.source, .line = 1, .col = 1 };
}

/* Return the number of errors found in the topology file so far, including those that were discarded
 * because the list of diagnostics was full. */
static inline size_t gn_planning_errors(const struct gn_planning *p)
{
	return p->diag->n + p->diag->dropped;
}

#endif
