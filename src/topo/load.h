/* SPDX-License-Identifier: MIT */
/* Reading topology files. No system calls but reading the files. */
#ifndef GN_TOPO_LOAD_H
#define GN_TOPO_LOAD_H

#include <stdio.h>

#include "config/yaml.h"
#include "topo/topology.h"
#include "util/arena.h"

struct gn_load_options {
	const char *file;	 /* path of the topology; "-" is not special */
	const char *within;	 /* the topology is the map at this key of the file, or NULL: the file */
	const char *name;	 /* of a topology that gives none; NULL: made from the file's */
	const char *const *sets; /* "path.to.key=value", as given with --set; later ones win */
	size_t n_sets;
	bool sets_once; /* one that undoes another is a mistake instead */
	const char
		*sets_from; /* the file that paths in them are relative to; NULL: to the working directory */
	const char *root;   /* of a resolved topology from elsewhere: stands for / in its paths; or NULL */
	const uint64_t *seed; /* --seed; NULL: the file's */
	/* Other protocols than gn_plugin_find() and gn_protocol_at() give, which NULL stands for. */
	int (*find_protocol)(const char *name, const struct gn_protocol **ret, struct gn_err *err);
	const struct gn_protocol *(*protocol_at)(size_t i);
	/* The network and its schedule alone are wanted: of gossip only who takes part is read. So nobody's
	 * code is loaded. */
	bool network_only;
	const struct gn_yaml_editor *editor; /* or NULL */
	/* Where profiles are looked for by name, after the folder netem beside the file: the i-th folder's
	 * path, in @buf, or NULL past the last. NULL: gn_profile_folder(). */
	const char *(*profile_folder)(size_t i, char *buf, size_t size);
	gn_translator *translate; /* is asked first for each file; NULL: all are YAML */
};

/**
 * gn_topology_load() - read, check and work out a topology.
 * @ret: on success owned by the caller, released with gn_topology_free().
 * @mistakes: initialised by the caller to zeros; filled when -EINVAL is returned.
 *
 * Return: 0; -EINVAL: the file is wrong, all mistakes are in @mistakes; -ENOMEM.
 */
int gn_topology_load(const struct gn_load_options *o, struct gn_topology **ret, struct gn_mistakes *mistakes);
struct gn_topology *gn_topology_free(struct gn_topology *t);

static inline void gn_topology_free_p(struct gn_topology **t)
{
	gn_topology_free(*t);
}

/**
 * gn_topology_resolved() - the topology as one YAML document that stands alone: includes, --set and
 * --seed worked in, comments gone, paths of files absolute. Loading it gives the same topology.
 *
 * Return: NUL-terminated text, owned by @t.
 */
const char *gn_topology_resolved(const struct gn_topology *t);

/* A hash of what is resolved, but for the seed. Return: 0 or -ENOMEM. */
int gn_topology_hash(const struct gn_topology *t, uint64_t *ret);

/* The i-th file besides itself that the resolved topology needs, an absolute path; NULL past the last. */
const char *gn_topology_file(const struct gn_topology *t, size_t i);

/* Actions by hand, on a network that runs. */
struct gn_actions {
	struct gn_action *actions; /* owned, as what they point to; ordered by time */
	uint32_t n;
	struct gn_arena arena;
};

/**
 * gn_topology_act() - work out an entry of `schedule:` that is not in the file.
 * @text: the entry as YAML in one line, without braces and without at: "kill: n7, for: 3s".
 * @now: its `at`, ns after the run's start.
 * @ret: on success owned by the caller, released with gn_actions_done(); valid as long as @t.
 *
 * Whether the values of a `set` go together with those in force is for who carries it out to check.
 * Return: 0; -EINVAL or -E2BIG with a sentence; -ENOMEM.
 */
int gn_topology_act(const struct gn_topology *t, const char *text, gn_time now, struct gn_actions *ret,
		    struct gn_err *err);
void gn_actions_done(struct gn_actions *a);

/* A capture by hand, on a network that runs. */
struct gn_capture_made {
	struct gn_capture_plan plan; /* valid as long as the arena */
	struct gn_arena arena;
};

/* Work out what could stand behind `capture:`, as YAML in one line: "{nodes: n7, filter: icmp}". Return: 0;
 * -EINVAL with a sentence; -ENOMEM. @ret: on success the caller's, gn_arena_done(). */
int gn_topology_capture(const struct gn_topology *t, const char *text, struct gn_capture_made *ret,
			struct gn_err *err);

/* Can it be simulated, can it run live? Return: 0; -EINVAL: it is for the other one alone, @err says why. */
int gn_topology_for_sim(const struct gn_topology *t, struct gn_err *err);
int gn_topology_for_live(const struct gn_topology *t, struct gn_err *err);

/* The id of the node called @name, or GN_NONE. */
uint32_t gn_topology_find(const struct gn_topology *t, const char *name);

/* Print the plan, one line per element (nodes, links with shaping, routes, overlay, schedule), to
 * @f: identical for the same file and seed on every machine. */
void gn_topology_print(const struct gn_topology *t, FILE *f);

#endif
