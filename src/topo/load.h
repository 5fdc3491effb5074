/* SPDX-License-Identifier: MIT */
/* The topology loader, which parses and validates a topology file and computes the complete description of
 * the network (nodes, links, addresses, routes and schedule). Its only I/O is reading files. */
#ifndef GN_TOPO_LOAD_H
#define GN_TOPO_LOAD_H

#include <stdio.h>

#include "config/yaml.h"
#include "topo/topology.h"
#include "util/arena.h"

struct gn_names;

/* Callback that converts the latency table file that the scalar @named names into the inline form of
 * `network.matrix`, allocated in the arena of @r. @names are the topology's hosts and groups, or with
 * @of_regions its regions. Return: NULL after reporting an error. */
typedef struct gn_yaml *gn_table_reader(struct gn_yaml_reader *r, const struct gn_yaml *named,
					const struct gn_names *names, bool of_regions);

struct gn_load_options;
/* Callback that replaces the key `compose` of the topology @tree by the services of that project. */
typedef void gn_compose_expander(struct gn_yaml_reader *r, struct gn_yaml *tree,
				 const struct gn_load_options *o);

/* What the command line adds to the key `compose`. The lists may be NULL. */
struct gn_compose_choice {
	gn_strv files, profiles, env_files;
	bool trust;    /* see struct gn_compose_options */
	bool stays_up; /* a project without an experiment runs until its services exit */
};

struct gn_load_options {
	const char *file;	 /* path of the topology file; "-" does not mean standard input */
	const char *within;	 /* key of the map that holds the topology; NULL for the whole file */
	const char *name;	 /* default topology name; NULL derives it from the file name */
	const char *const *sets; /* "path.to.key=value" overrides from --set; later ones win */
	size_t n_sets;
	bool sets_once; /* report an error if one override replaces another */
	const char
		/* Relative paths in the overrides are resolved against this file, or against the working
		 * directory if NULL. */
		*sets_from;
	/* directory that replaces / in the paths of a topology from another machine, or NULL */
	const char *root;
	gn_strv machine_paths; /* the sources of bind mounts to which @root does not apply, or NULL */
	const uint64_t *seed;  /* value of --seed; NULL uses the file's seed */
	/* Protocol lookup hooks. NULL selects gn_plugin_find() and gn_protocol_at(). */
	int (*find_protocol)(const char *name, const struct gn_protocol **ret, struct gn_err *err);
	const struct gn_protocol *(*protocol_at)(size_t i);
	/* Load only the network and its schedule. All keys of `gossip:` except `on` are ignored, so no
	 * protocol plugin is loaded. */
	bool network_only;
	/* Plan for a live run, which gives a topology with `network:` a hidden switch (see struct
	 * gn_topology). This is implied if the file has programs, commands, checks or a capture. */
	bool live;
	gn_table_reader *read_table; /* reads a latency table that `network.matrix` names; may be NULL */
	const struct gn_yaml_editor *editor; /* hooks that modify the YAML tree, or NULL */
	/*
	 * Search path for link profiles, used after the directory netem next to the file. The hook writes
	 * the i-th directory to @buf, and returns NULL past the last one. NULL selects
	 * gn_profile_dir().
	 */
	const char *(*profile_dir)(size_t i, char *buf, size_t size);
	gn_translator *translate; /* converter for other formats, tried first on each file; may be NULL */

	gn_compose_expander *expand_compose; /* NULL refuses the key `compose` */
	struct gn_compose_choice compose;
	const char *regions; /* value of --regions: names separated by commas, or NULL */
};

/**
 * gn_topology_load() - read and validate the topology file @o->file, and compute the nodes, links,
 * addresses, routes and schedule of its network.
 * @ret: receives the topology, which the caller releases with gn_topology_free().
 * @errors: zero-initialized by the caller; receives all diagnostics if the result is -EINVAL.
 *
 * Return: 0, -EINVAL if the file has errors, or -ENOMEM.
 */
int gn_topology_load(const struct gn_load_options *o, struct gn_topology **ret, struct gn_diag_lines *errors);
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
 * Return: NUL-terminated text that @t owns, or NULL if out of memory.
 */
const char *gn_topology_resolved(const struct gn_topology *t);

/* Hash the topology's self-contained YAML document, ignoring the seed. Return 0 or -ENOMEM. */
int gn_topology_hash(const struct gn_topology *t, uint64_t *ret);

/* Return the absolute path of the i-th external file that the topology references, or NULL past the last
 * one. */
const char *gn_topology_file(const struct gn_topology *t, size_t i);

/* The timed actions into which a fault expands when a user injects it into a running network. For example,
 * "kill: n7, for: 3s" becomes a kill and a later restart. */
struct gn_actions {
	struct gn_action *actions; /* sorted by time; owned, together with the data that they point to */
	uint32_t n;
	struct gn_arena arena;
};

/**
 * gn_topology_plan_action() - convert a fault that a user injects into the running network into timed
 * actions.
 * @text: the fault, written like an entry of `schedule:` but without braces and without `at`, such as
 * "kill: n7, for: 3s".
 * @now: the time at which the fault starts, in ns after the start of the run.
 * @ret: receives the actions, which are valid as long as @t. Release them with gn_actions_done().
 *
 * If the fault changes a link's shaping (`set`), the caller must check that the new values are compatible
 * with the link's current settings.
 *
 * Return: 0, -EINVAL or -E2BIG with a message in @err, or -ENOMEM.
 */
int gn_topology_plan_action(const struct gn_topology *t, const char *text, gn_time now,
			    struct gn_actions *ret, struct gn_err *err);
void gn_actions_done(struct gn_actions *a);

/* Like gn_shape_beyond_netem(), for the settings of the `set` actions among the @n @actions. */
const char *gn_actions_beyond_netem(const struct gn_action *actions, uint32_t n);

/* The settings (links, filter and size limits) of a packet capture that a user starts on a running
 * network, together with the arena in which they are allocated. */
struct gn_owned_capture_plan {
	struct gn_capture_plan plan; /* valid as long as the arena */
	struct gn_arena arena;
};

/*
 * Parse and validate the settings of a packet capture on the network @t. @text is one line of YAML in the
 * syntax of the topology key `capture:`, such as "{nodes: n7, filter: icmp}". The caller releases
 * ret->arena with gn_arena_done(). Return 0, -EINVAL with a message in @err, or -ENOMEM.
 */
int gn_topology_plan_capture(const struct gn_topology *t, const char *text, struct gn_owned_capture_plan *ret,
			     struct gn_err *err);

/* Check that the topology uses only features that the simulator supports. Return 0, or -EINVAL with the
 * reason in @err. */
int gn_topology_check_sim(const struct gn_topology *t, struct gn_err *err);
/* Check that the topology uses only features that a live run (in real network namespaces) supports. Return
 * 0, or -EINVAL with the reason in @err. */
int gn_topology_check_live(const struct gn_topology *t, struct gn_err *err);

/* Return the ID of the node named @name, or GN_NONE. */
uint32_t gn_topology_find(const struct gn_topology *t, const char *name);

/* Print the output of `gossipnet plan` to @f, one line per node, link direction, route, gossip member and
 * scheduled action. Only if @verbose, include the elements that implement `networks:`. The same file and seed
 * give the same output on every machine. */
void gn_topology_print(const struct gn_topology *t, bool verbose, FILE *f);

#endif
