/* SPDX-License-Identifier: MIT */
/* What the files that translate a network of Miminet share. */
#ifndef GN_IMPORT_MIMINET_PARTS_H
#define GN_IMPORT_MIMINET_PARTS_H

#include "config/node_kind.h"
#include "config/yaml.h"
#include "util/ip.h"

struct mimi_interface {
	struct mimi_interface *next;
	const char *name;
	const struct gn_yaml *json; /* NULL: a job made it */
	struct gn_yaml *out, *link; /* its map in the topology, and a port's link */
};

/* What a node knows at some point of its configuration: an address of its own, or a route. */
struct mimi_prefix {
	struct mimi_prefix *next;
	struct gn_ip ip;
	const struct mimi_interface *interface; /* NULL: a route */
};

struct mimi_node {
	const char *id;
	enum gn_kind kind;
	const struct gn_yaml *json;
	struct gn_yaml *out;
	struct mimi_interface *interfaces; /* its ports in the order of the edges, then others */
	struct mimi_prefix *prefixes;
};

struct mimi {
	struct gn_yaml_reader *reader;
	struct gn_place at; /* of what was read last: what is written, or said, gets that place */
	struct gn_yaml *out;
	struct mimi_node *nodes;
	uint32_t n_nodes;
};

#define MIMI_MISTAKE(m, ...) gn_mistake_at((m)->reader->report, (m)->at, __VA_ARGS__)
#define MIMI_WARNING(m, ...) gn_yaml_warn((m)->reader, (m)->at, __VA_ARGS__)

/* ---- miminet_values.c: reading. Null and "" are as if absent; numbers may be texts. Each takes NULL for
 * what is absent, and says nothing of it; what is there and wrong is a mistake. ---- */

const struct gn_yaml *gn_mimi_get(const struct gn_yaml *map, const char *key);
/* The same, but its absence is a mistake. */
const struct gn_yaml *gn_mimi_need(struct mimi *m, const struct gn_yaml *map, const char *key);
const struct gn_yaml *gn_mimi_first(struct mimi *m, const struct gn_yaml *list);
const char *gn_mimi_text(struct mimi *m, const struct gn_yaml *y);
bool gn_mimi_number(struct mimi *m, const struct gn_yaml *y, uint32_t min, uint32_t max, uint32_t *ret);
bool gn_mimi_address(struct mimi *m, const struct gn_yaml *y, struct gn_ip *ret);
bool gn_mimi_mask(struct mimi *m, const struct gn_yaml *y, uint32_t *ret); /* 24, or 255.255.255.0 */
const char *gn_mimi_interface_name(struct mimi *m, const struct gn_yaml *y);

/* ---- miminet_tree.c: writing. @key is NULL in a list. Without memory, which is noted in the report, they
 * return NULL, and they do nothing to NULL. ---- */

void *gn_mimi_alloc(struct mimi *m, size_t size);
/* The list or map at @key, which is made if it is not there. */
struct gn_yaml *gn_mimi_open(struct mimi *m, struct gn_yaml *parent, const char *key, enum gn_yaml_kind kind);
/* A new map at the end of the list at @key. */
struct gn_yaml *gn_mimi_entry(struct mimi *m, struct gn_yaml *parent, const char *key);
/* Instead of what was there. */
void gn_mimi_put(struct mimi *m, struct gn_yaml *parent, const char *key, const char *fmt, ...)
	GN_PRINTF(4, 5);
/* Beside what was there, unless it is among that: one value, or a list of several. */
void gn_mimi_add(struct mimi *m, struct gn_yaml *map, const char *key, const char *text);
const char *gn_mimi_written(const struct gn_yaml *map, const char *key); /* "": no text is there */

/* ---- miminet_node.c: a node while it is configured ---- */

/* NULL after a mistake. */
struct mimi_node *gn_mimi_node(struct mimi *m, const struct gn_yaml *id);
struct mimi_interface *gn_mimi_interface(const struct mimi_node *n, const char *name);
/* @out NULL: it is no port, and gets an entry in `interfaces:`. */
struct mimi_interface *gn_mimi_add_interface(struct mimi *m, struct mimi_node *n, const char *name,
					     struct gn_yaml *out);
void gn_mimi_add_address(struct mimi *m, struct mimi_node *n, const struct mimi_interface *i, struct gn_ip ip,
			 uint32_t bits);
/* The interface that has the address @ip, or else one in whose network it is; or NULL. */
const struct mimi_prefix *gn_mimi_towards(const struct mimi_node *n, const struct gn_ip *ip);
/* One that Linux would refuse at this point is left out, with a warning. */
void gn_mimi_add_route(struct mimi *m, struct mimi_node *n, const struct gn_ip *to, const struct gn_ip *via);
void gn_mimi_use_dhcp(struct mimi *m, struct mimi_node *n, struct mimi_interface *i);

/* ---- the steps ---- */

void gn_mimi_network(struct mimi *m, const struct gn_yaml *root);
void gn_mimi_switch(struct mimi *m, struct mimi_node *n);
void gn_mimi_vxlan(struct mimi *m, struct mimi_node *n);
void gn_mimi_jobs(struct mimi *m, const struct gn_yaml *jobs);

/* Append the options in @y to the @words of @program, ping or traceroute. */
void gn_mimi_options(struct mimi *m, const char *program, const struct gn_yaml *y, struct gn_yaml *words);

#endif
