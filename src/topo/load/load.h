/* SPDX-License-Identifier: MIT */
/* The topology loader, which parses and validates a topology file and computes the complete description of
 * the network (nodes, links, addresses, routes and schedule). Its only I/O is reading files. */
#pragma once

#include "topo/evaluation/capture.h"
#include "topo/plan/options.h"
#include "topo/schedule/actions.h"

/**
 * gn_topology_load() - read and validate the topology file @o->file, and compute the nodes, links,
 * addresses, routes and schedule of its network.
 * @ret: receives the topology, which the caller releases with gn_topology_free().
 * @errors: zero-initialized by the caller; receives all diagnostics if the result is -EINVAL.
 *
 * Return: 0, -EINVAL if the file has errors, or -ENOMEM.
 */
int gn_topology_load(const struct gn_load_options *o, struct gn_topology **ret, struct gn_diag_lines *errors);
/* Like gn_topology_load(), but with custom @limits and with the main file's content in @text. Diagnostics
 * use o->file as the file name. If @text is NULL, o->file is read. */
int gn_topology_load_text(const struct gn_load_options *o, const char *text, size_t n,
			  const struct gn_limits *limits, struct gn_topology **ret,
			  struct gn_diag_lines *errors);

struct gn_topology *gn_topology_free(struct gn_topology *t);

static inline void gn_topology_free_p(struct gn_topology **t)
{
	gn_topology_free(*t);
}

/**
 * gn_topology_resolved() - return the topology as one self-contained YAML document.
 *
 * Includes, --set and --seed are applied, comments are removed, and file paths are absolute. Loading the
 * document gives the same topology.
 *
 * Return: NUL-terminated text that @t owns.
 */
const char *gn_topology_resolved(const struct gn_topology *t);

/* Hash the topology's self-contained YAML document, ignoring the seed. */
uint64_t gn_topology_hash(const struct gn_topology *t);

/* Return the absolute path of the file that @t was loaded from, or "". */
const char *gn_topology_origin(const struct gn_topology *t);

/* Return the absolute path of the i-th external file that the topology references, or NULL past the last
 * one. */
const char *gn_topology_file(const struct gn_topology *t, size_t i);

/* Check that the topology uses only features that the simulator supports. Return 0, or -EINVAL with the
 * reason in @err. */
int gn_topology_check_sim(const struct gn_topology *t, struct gn_err *err);
/* Check that the topology uses only features that a live run (in real network namespaces) supports. Return
 * 0, or -EINVAL with the reason in @err. */
int gn_topology_check_live(const struct gn_topology *t, struct gn_err *err);

/* Print the output of `gossipnet plan` to @f, one line per node, link direction, route, gossip member and
 * scheduled action. Only if @verbose, include the elements that implement `networks:`. The same file and seed
 * give the same output on every machine. */
void gn_topology_print(const struct gn_topology *t, bool verbose, FILE *f);

/* Print a line such as "127.0.0.1:8080 -> web:80/tcp" after @prefix for each port or range of ports. @ports
 * may be NULL. */
void gn_published_ports_print(const struct gn_topology *t, const struct gn_published_ports *ports,
			      const char *prefix, FILE *f);

/* Print one line per region with its hosts, such as "region tokyo: etcd3 client"; long lists are shortened.
 * Print nothing for a topology without regions. */
void gn_regions_print_placement(const struct gn_topology *t, FILE *f);

/* Return whether the path of the override @assignment starts with one of the space-separated @keys. */
bool gn_override_has_key(const char *assignment, const char *keys);

/* Derive a topology name from a path: strip the directory and the .yaml suffix, and replace the characters
 * that are not allowed in a name. */
void gn_name_of_file(const char *file, char ret[GN_NODE_NAME_MAX + 1]);

struct gn_planning;

/* Make all paths absolute, so that the resolved topology refers to the same files wherever it is stored. */
void gn_make_paths_absolute(struct gn_planning *p);
