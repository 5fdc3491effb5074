/* SPDX-License-Identifier: MIT */
/*
 * The intermediate representation of a network imported from another tool's file: a graph of sites (locations
 * such as cities or data centers) and links. The parser of each file format fills in the graph, which is then
 * written out as a topology file with one router per site. If the file lists its own hosts and switches, they
 * are vertices of the graph too.
 */
#pragma once

#include "config/diagnostics.h"
#include "import/map/options.h"
#include "import/map/quantity.h"
#include "topo/names.h"
#include "util/time.h"

#define GN_IMPORT_GROUP "n" /* the hosts of an imported network are called n1, n2, ... */

/* The properties of one direction of an imported link. */
struct gn_map_direction {
	bool given, has_delay;
	gn_dur delay, jitter;
	uint64_t rate_bps; /* 0: not given */
	uint32_t loss_ppm;
};

enum gn_map_role { GN_MAP_ROUTER, GN_MAP_HOST, GN_MAP_SWITCH };

struct gn_map_site {
	const char *id;	   /* the id that links refer to; NULL if missing */
	const char *label; /* UTF-8 without control characters; "" if missing */
	const char *name;  /* the node name in the topology */
	struct gn_location at;
	bool has_latitude, has_longitude;
	double latitude, longitude; /* degrees */
	bool interpolated;
	bool label_is_name;	   /* .label comes from the attribute "name", which "label" overrides */
	bool external;		   /* external to the network; removed together with its links */
	bool container;		   /* a group that only contains other nodes; also removed */
	bool transit;		   /* a transit node, to which no hosts are attached */
	uint64_t up_bps, down_bps; /* access rates of a host at this site; 0: not given */
	uint32_t component;	   /* connected component, identified by its lowest site index */
	enum gn_map_role role;
	uint32_t hosts;		      /* number of the file's own hosts that are linked to the site */
	struct gn_map_direction loop; /* the edge from the site to itself */
};

/* One end of an imported link. */
struct gn_map_port {
	const char *name;      /* the interface name, or NULL */
	const char *addresses; /* quoted and separated by commas, or NULL */
};

struct gn_map_link {
	const char *ends[2]; /* ids of the two sites; NULL if missing */
	uint32_t site[2];
	struct gn_location at, end_at[2];
	double speed, unit; /* the LinkSpeed attribute and its unit in bit/s; 0: not given */
	bool directed;	    /* the edge does not imply a reverse direction */
	/* Index 0 is the direction from the first site to the second, and index 1 the reverse. Attributes
	 * in the file set index 0. */
	struct gn_map_direction dir[2];
	uint32_t mtu; /* 0: not given */
	struct gn_map_port ports[2];
};

/* The kinds of input that an importer can ignore. */
enum gn_ignored {
	GN_IGNORED_OF_NODE,
	GN_IGNORED_OF_LINK,
	GN_IGNORED_OF_FILE,
	GN_IGNORED_COMMAND,
	GN_IGNORED_KINDS
};

/* The distinct names of the ignored input of one kind, for a warning. */
struct gn_ignored_words {
	const char *words[64];
	size_t n;
	bool more;
};

struct gn_map {
	struct gn_arena arena; /* holds all strings */
	char *text;	       /* the decoded input */
	struct gn_diagnostics *diag;
	const struct gn_import_options *options;
	const char *file, *network, *source; /* network, source: metadata from the file, or NULL */
	struct gn_map_site *sites;
	size_t n_sites, cap_sites;
	struct gn_map_link *links;
	size_t n_links, cap_links;
	bool directed; /* default for edges that do not specify whether they are directed */
	bool measured; /* the links are measured end-to-end paths, so each is the route between its sites */
	bool one_way;  /* the measured times are one-way delays */
	bool lab;      /* the links are cables: their delay defaults to 0, and parallel links are kept */
	bool has_addresses; /* write the interface names and addresses of the ports */
	bool own_hosts;	    /* the file connects at least two hosts, so none are generated */
	bool full;	    /* the link limit has been reached and reported */
	struct gn_ignored_words ignored[GN_IGNORED_KINDS];
	struct gn_diag_lines *warnings;
	uint32_t component, component_sites; /* the component with the most host sites, and their number */
	struct gn_map_direction host_link;   /* each host's link, if the network has a single site */
	uint32_t by_distance;		     /* number of links whose delay was estimated from their length */
};

/* Append an empty site or link, whose position in the input file is @at. Return: NULL if out of memory or at
 * the link limit, which is also recorded in the diagnostics. */
struct gn_map_site *gn_map_add_site(struct gn_map *m, struct gn_location at);
struct gn_map_link *gn_map_add_link(struct gn_map *m, struct gn_location at);
/* Return true if @n more links fit into a topology. Otherwise report an error at @at, once. */
bool gn_map_links_fit(struct gn_map *m, uint64_t n, struct gn_location at);

/* Record that the attribute, key, element or command @name was ignored. Drawing attributes are left out. */
void gn_map_ignore(struct gn_map *m, enum gn_ignored kind, const char *name);
/* Add the warnings that list everything recorded with gn_map_ignore(). */
void gn_map_warn_ignored(struct gn_map *m);

/* Copy @n bytes of UTF-8 into the graph's arena, replacing control characters with spaces and trimming
 * trailing spaces. */
char *gn_map_strndup(struct gn_map *m, const char *s, size_t n);

/* Enter @text, which is borrowed, into @names with .first = @index. Return: false if the name is taken. */
bool gn_map_add_name(struct gn_names *names, const char *text, uint32_t index);

void gn_map_warn(struct gn_map *m, const char *fmt, ...) GN_PRINTF(2, 3);

/* Convert the *@n bytes of an input file to UTF-8 with LF line endings and no byte order mark, and update
 * *@n. Return: a string that lives as long as the graph, or NULL after reporting an error. */
const char *gn_map_decode(struct gn_map *m, const char *text, size_t *n);

/* Free the graph and its diagnostics. */
void gn_map_done(struct gn_map *m);

/* A parser for one importable file format. It adds the nodes and links described by the @n bytes of UTF-8
 * @text to the graph @m, and reports errors to the diagnostics of @m. */
typedef void gn_import_reader(struct gn_map *m, const char *text, size_t n);

/* The steps that prepare the graph for output, in their order. They report errors to m->diag. */
void gn_map_connect(struct gn_map *m);	       /* resolve endpoints, drop loops, merge parallel links */
void gn_map_estimate_delays(struct gn_map *m); /* fill in missing coordinates and delays */
void gn_map_assign_names(struct gn_map *m);    /* give each site a valid, unique node name */

/* Return true if two connected links join the same two sites. gn_map_connect() makes such links adjacent. */
bool gn_map_same_ends(const struct gn_map_link *a, const struct gn_map_link *b);

/* Give a host's @link half of the delay, jitter and loss of @loop, the path between two hosts at a site. */
void gn_map_halve_loop(const struct gn_map_direction *loop, struct gn_map_direction *link);
/* Turn the edges from sites to themselves into the delay between the file's hosts at each site. All links
 * must have their delays. */
void gn_map_apply_loops(struct gn_map *m);

/* Format the imported graph as a topology file. Return: a string that the caller frees. */
char *gn_map_write(const struct gn_map *m);
