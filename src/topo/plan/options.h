/* SPDX-License-Identifier: MIT */
/* What the caller of gn_topology_load() can choose: overrides, limits and hooks. */
#pragma once

#include "config/yaml.h"
#include "topo/topology.h"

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
	bool trust;	/* see struct gn_compose_options */
	bool stays_up;	/* a project without an experiment runs until its services exit */
	bool needs_end; /* such a project runs for its duration instead, with a warning if it has none */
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
	/* The file is in a result, and so not in its project. A replay neither writes to bind mounts nor
	 * builds images without asking, so those do not require --trust. */
	bool is_replay;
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

/* Return the size limits that gn_topology_load() enforces. */
const struct gn_limits *gn_limits_default(void);
