/* SPDX-License-Identifier: MIT */
/* A topology while it is worked out, and the steps from the decoded file to the finished plan. */
#ifndef GN_TOPO_PLANNING_H
#define GN_TOPO_PLANNING_H

#include "topo/load.h"
#include "topo/names.h"
#include "config/decode.h"
#include "topo/ethernet.h"
#include "util/rand.h"

struct gn_lan {
	uint32_t prefix; /* of its block of addresses */
	uint32_t n_own;	 /* members whose address is in the block; 0: it has no block */
	uint8_t bits;
	uint32_t first_member, n_members; /* hosts and routers on it, in plan->lan_members */
	uint32_t n_routers, router;	  /* one of them */
	uint32_t first_switch;
};

/* An `a:` or `b:` of the file, and the links that its entry has made. */
struct gn_written_end {
	const struct gn_yaml *map;
	uint32_t first_link, n_links;
	int end;
};

struct gn_planning {
	struct gn_topology t;  /* what callers see, first */
	struct gn_arena arena; /* names, labels and the tree */
	struct gn_yaml *tree;
	char *resolved;	    /* made when it is asked for */
	const char **files; /* gn_topology_file() */
	size_t n_files, cap_files;
	const struct gn_delay_table *tables;
	struct gn_names names;

	/* What t points to. */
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
	struct gn_command_plan *commands; /* in the arena */
	struct gn_configured *configured;

	/* While it is worked out. */
	const struct gn_raw_topology *raw;
	struct gn_yaml_reader *reader; /* with the report, the arena and the limits below */
	struct gn_report *report;
	const struct gn_limits *limits;
	const struct gn_load_options *options;
	bool nodes_missing;    /* entries of nodes or generate have mistakes */
	bool members_doubtful; /* so has gossip.on */
	bool laboratory;       /* the file has addresses or NAT; known from gn_planning_lan_kind() on */
	struct gn_place *link_places; /* where each link is written */
	size_t cap_link_places;
	struct gn_written_end *ends;
	size_t n_ends, cap_ends;
	struct gn_ethernet
		*ethernet;	   /* is t.ethernet once it has its interfaces; NULL: the LANs are direct */
	struct gn_shape **shapes;  /* of links, those seen last, by a hash of their values */
	struct gn_name *generated; /* the nodes of each item of `generate:`; count 0: it has a mistake */
	struct gn_lan *lans;
	uint32_t *lan_members;
	uint32_t *by_address; /* hosts and routers in the order of their addresses */
	uint32_t n_addresses;
};

/*
 * The steps, in this order. Each returns 0 or -ENOMEM (-E2BIG where going on makes no sense); mistakes go
 * to the report. From gn_planning_lans() on, everything before must be free of mistakes.
 */
int gn_planning_nodes(struct gn_planning *p);
int gn_planning_links(struct gn_planning *p);	 /* links: and, after nodes, those that generate: brings */
int gn_planning_lan_kind(struct gn_planning *p); /* lan: */
int gn_planning_access(struct gn_planning *p); /* shared: of switches; looks at links if all is fine so far */
int gn_planning_network(struct gn_planning *p);	 /* network: */
int gn_planning_members(struct gn_planning *p);	 /* gossip: who */
int gn_planning_gossip(struct gn_planning *p);	 /* gossip: how */
int gn_planning_events(struct gn_planning *p);	 /* events: */
int gn_planning_schedule(struct gn_planning *p); /* schedule: */
int gn_planning_ports(struct gn_planning *p);	 /* interfaces from links */
int gn_planning_lans(struct gn_planning *p);	 /* LANs and their spanning trees */
int gn_planning_addresses(struct gn_planning *p);
int gn_planning_routes(struct gn_planning *p);
int gn_planning_ethernet(struct gn_planning *p);
int gn_planning_overlay(struct gn_planning *p);	   /* in an ideal network (t.ideal) nodes is NULL */
int gn_planning_prepare(struct gn_planning *p);	   /* what the protocol itself refuses */
int gn_planning_configured(struct gn_planning *p); /* what `gossip:` comes to */
int gn_planning_capture(struct gn_planning *p);	   /* capture: */
int gn_planning_checks(struct gn_planning *p);	   /* checks: */
int gn_planning_origins(struct gn_planning *p);	   /* where events begin depends on the overlay's parts */

/* programs.c: the program of an entry of `nodes:`; *ret stays if there is none. And a command's words; NULL
 * after a mistake. */
int gn_planning_program(struct gn_planning *p, const struct gn_raw_node *n, const struct gn_program **ret);
int gn_planning_command(struct gn_planning *p, const struct gn_field *written, gn_words *ret);
/* For people: as it is written, words with blanks between them. NULL without memory. */
const char *gn_planning_command_text(struct gn_planning *p, const struct gn_field *written);
/* The @folder that is written, or that of the file with @beside; absolute. NULL after a mistake. */
const char *gn_planning_folder(struct gn_planning *p, const struct gn_field *folder,
			       const struct gn_yaml *beside);

/* schedule_commands.c: does the file's schedule have any? And how the run ends, which depends on that. */
bool gn_planning_has_commands(const struct gn_planning *p);
void gn_planning_until(struct gn_planning *p);

/* gossip.c: what stands under a key of `gossip:`, or NULL. */
const struct gn_yaml *gn_planning_find_written(const struct gn_planning *p, const char *key);

/* join.c: a name or a list of names. Return: 0 or -ENOMEM; mistakes go to the report. */
int gn_planning_join(struct gn_planning *p, const struct gn_key *key, const struct gn_yaml *join);

/* In place of a protocol where programs are the members. */
extern const struct gn_protocol gn_programs_protocol;

/* overlay.c: values of its keys that depend on each other or on the number of members, at least two. */
void gn_overlay_check_values(struct gn_planning *p);

/* generate.c: the nodes and the links of each item of `generate:`. */
int gn_generate_nodes(struct gn_planning *p);
int gn_generate_links(struct gn_planning *p);

/* Add a group of @count nodes name1 .. (or, @single, one node called name). 0 or -ENOMEM. */
int gn_planning_add_group(struct gn_planning *p, const struct gn_raw *raw, const struct gn_field *name,
			  uint64_t count, bool single, enum gn_kind kind);

/* The nodes that a written name stands for. Return: false if there are none; then, unless it depends on an
 * entry that has a mistake itself, a mistake was reported. */
bool gn_planning_resolve(struct gn_planning *p, const struct gn_field *written, struct gn_name *ret);

/* The links of an entry with `spread:`. Return: as gn_planning_add_link(); mistakes go to the report. */
int gn_planning_spread(struct gn_planning *p, const struct gn_raw_link *l, const struct gn_shape shape[2]);

/* Add a link. Return: 0, -ENOMEM or -E2BIG (with a mistake at @at). */
int gn_planning_add_link(struct gn_planning *p, uint32_t a, uint32_t b, const struct gn_shape shape[2],
			 struct gn_place at);

/* Has each host and router one address on all its ports, as address.c and route.c work them out? */
static inline bool gn_planning_numbers_nodes(const struct gn_planning *p)
{
	return !p->ethernet || !p->ethernet->own_addresses;
}

/* The node at the other end of a port. */
static inline uint32_t gn_peer_of(const struct gn_topology *t, const struct gn_port *port)
{
	return t->links[port->link].node[!port->end];
}

/* Where mistakes of the whole plan are said to be: the file's beginning. */
static inline struct gn_place gn_planning_start(const struct gn_planning *p)
{
	return (struct gn_place){ .source = p->raw->raw.place.source, .line = 1, .col = 1 };
}

#endif
