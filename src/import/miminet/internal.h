/* SPDX-License-Identifier: MIT */
/* Types and functions shared by the source files that translate a Miminet network into a topology. */
#pragma once

#include "config/node_kind.h"
#include "config/yaml.h"
#include "util/ip.h"

struct mimi_interface {
	struct mimi_interface *next;
	const char *name;
	const struct gn_yaml *json; /* NULL if a job created the interface */
	struct gn_yaml *out, *link; /* the interface's map in the output, and the link of a port */
};

/*
 * An IP address or a route that an imported Miminet node has so far. The importer replays the node's
 * configuration commands in order, and uses these entries to decide whether Linux would accept the next
 * one.
 */
struct mimi_prefix {
	struct mimi_prefix *next;
	struct gn_ip ip;
	const struct mimi_interface *interface; /* the interface with this address; NULL for a route */
};

struct mimi_node {
	const char *id;
	enum gn_kind kind;
	const struct gn_yaml *json;
	struct gn_yaml *out;
	struct mimi_interface *interfaces; /* ports in the order of the edges, then other interfaces */
	struct mimi_prefix *prefixes;
};

struct mimi {
	struct gn_yaml_reader *reader;
	struct gn_location at; /* location of the last value read; used for output nodes and diagnostics */
	struct gn_yaml *out;
	struct mimi_node *nodes;
	uint32_t n_nodes;
	uintptr_t *read; /* addresses of the JSON values that have been read; on the heap */
	size_t n_read, cap_read;
};

#define MIMI_ERROR(m, ...)   gn_diag_error((m)->reader->diag, (m)->at, __VA_ARGS__)
#define MIMI_WARNING(m, ...) gn_yaml_warn((m)->reader, (m)->at, __VA_ARGS__)

/*
 * ---- values.c: reading Miminet's JSON ----
 *
 * Null and "" count as absent, and numbers may be strings. Each function accepts NULL for an absent value
 * without reporting an error, but reports a value that is present and invalid.
 */

const struct gn_yaml *gn_mimi_get(const struct gn_yaml *map, const char *key);
const char *gn_mimi_get_text(const struct gn_yaml *map, const char *key); /* "" if absent or not a scalar */
/* Like gn_mimi_get(), but report an error if the value is absent. */
const struct gn_yaml *gn_mimi_require(struct mimi *m, const struct gn_yaml *map, const char *key);
const struct gn_yaml *gn_mimi_first(struct mimi *m, const struct gn_yaml *list);
const char *gn_mimi_text(struct mimi *m, const struct gn_yaml *y);
bool gn_mimi_number(struct mimi *m, const struct gn_yaml *y, uint32_t min, uint32_t max, uint32_t *ret);
bool gn_mimi_address(struct mimi *m, const struct gn_yaml *y, struct gn_ip *ret);
bool gn_mimi_mask(struct mimi *m, const struct gn_yaml *y, uint32_t *ret); /* accepts 24 or 255.255.255.0 */
const char *gn_mimi_interface_name(struct mimi *m, const struct gn_yaml *y);

/* ---- tree.c: building the topology's YAML tree; @key is NULL for a list item ---- */

/* Return the list or map at @key of @parent, which is created with @kind if there is none. */
struct gn_yaml *gn_mimi_open(struct mimi *m, struct gn_yaml *parent, const char *key, enum gn_yaml_kind kind);
/* Append a new map to the list at @key of @parent and return the map. */
struct gn_yaml *gn_mimi_entry(struct mimi *m, struct gn_yaml *parent, const char *key);
/* Set @key of @parent to a formatted scalar, replacing any previous value. */
void gn_mimi_put(struct mimi *m, struct gn_yaml *parent, const char *key, const char *fmt, ...)
	GN_PRINTF(4, 5);
/* Add @text to the values at @key of @map, unless it is already present. A second value turns the scalar
 * into a list. */
void gn_mimi_add(struct mimi *m, struct gn_yaml *map, const char *key, const char *text);

/* ---- node.c: tracking the state of a node during its configuration ---- */

/* Return the node with @id, or NULL after reporting an error. */
struct mimi_node *gn_mimi_node(struct mimi *m, const struct gn_yaml *id);
struct mimi_interface *gn_mimi_interface(const struct mimi_node *n, const char *name);
/* For an interface at the end of a link, @out is the map that receives its settings. If @out is NULL, a new
 * entry in the node's `interfaces:` list receives them. */
struct mimi_interface *gn_mimi_add_interface(struct mimi *m, struct mimi_node *n, const char *name,
					     struct gn_yaml *out);
void gn_mimi_add_address(struct mimi *m, struct mimi_node *n, const struct mimi_interface *i, struct gn_ip ip,
			 uint32_t bits);
/* Return the address of node @n that equals @ip, or else one whose subnet contains @ip, or NULL. */
const struct mimi_prefix *gn_mimi_find_subnet(const struct mimi_node *n, const struct gn_ip *ip);
/* If Linux would reject the route, given the node's configuration so far, skip it with a warning. */
void gn_mimi_add_route(struct mimi *m, struct mimi_node *n, const struct gn_ip *to, const struct gn_ip *via);
void gn_mimi_use_dhcp(struct mimi *m, struct mimi_node *n, struct mimi_interface *i);

/* ---- unread.c: reporting the input that has no effect ---- */

/* Record that the JSON value @y, with everything in it, is accounted for. gn_mimi_text() calls this. */
void gn_mimi_mark_read(struct mimi *m, const struct gn_yaml *y);
/* Warn of all other values below @root. */
void gn_mimi_warn_unread(struct mimi *m, const struct gn_yaml *root);

/* ---- the translation passes ---- */

void gn_mimi_network(struct mimi *m, const struct gn_yaml *root);
void gn_mimi_jobs(struct mimi *m, const struct gn_yaml *jobs);

/* ---- options.c: filtering the options of commands ---- */

/* Validate the ping or traceroute options in @y and append them to @words, the argument list of @program. */
void gn_mimi_append_options(struct mimi *m, const char *program, const struct gn_yaml *y,
			    struct gn_yaml *words);
