/* SPDX-License-Identifier: MIT */
/*
 * Finds the files of a node that a wipe or a power loss has spared. Neither a wipe nor the power loss of a
 * real disk touches the machine's files. A node that keeps its data there would seem to recover from the
 * fault, so such a file is a gap. A directory that several nodes share may hold their backups, and counts
 * only with the subdirectories that have the name of the node.
 */
#include <fcntl.h>
#include <string.h>

#include "live/faults/injector.h"
#include "live/faults/programs.h"
#include "live/node/container/container.h"
#include "topo/container.h"
#include "util/printable.h"
#include "util/walk.h"

enum { ENTRIES_MAX = 5000 }; /* of one directory tree, because the search delays the next actions */

/* Return the writable path number @i of @program on the machine, or NULL. @program may be NULL. */
static const char *machine_path(const struct gn_program *program, uint32_t i)
{
	const struct gn_container *c = program ? program->container : NULL;

	for (uint32_t k = 0; c && k < c->n_volumes; k++)
		if (c->volumes[k].type == GN_VOLUME_BIND && !c->volumes[k].read_only && !i--)
			return c->volumes[k].source;
	return program && !c ? program->writable[i] : NULL;
}

static bool is_shared(const struct gn_topology *t, uint32_t node, const char *path)
{
	const char *other;

	for (uint32_t v = 0; v < t->n_nodes; v++)
		for (uint32_t i = 0; v != node && (other = machine_path(t->nodes[v].program, i)); i++)
			if (!strcmp(path, other))
				return true;
	return false;
}

/* Return whether a file of @node below @top may have changed during the run. Its name is not reported,
 * because this process may see more than the user. */
static bool has_own_file(const struct gn_live_faults *c, uint32_t node, const char *top)
{
	const gn_time began = gn_wall_now() - (gn_now() - c->o.began);
	GN_CLEANUP(gn_free_p) char *own = gn_format("/%s/", c->o.topology->nodes[node].name);
	const bool needs_name = is_shared(c->o.topology, node, top);
	GN_CLEANUP(gn_free_p) char *path = gn_bind_mount_path(top);
	struct stat result = { 0 };
	int n = 0;

	stat(c->o.dir, &result);
	GN_WALK (w, AT_FDCWD, path, true) {
		const gn_time changed = (gn_time)w.st.st_ctim.tv_sec * GN_SEC + (gn_time)w.st.st_ctim.tv_nsec;

		if (n++ == ENTRIES_MAX)
			return !needs_name;
		w.skip = w.st.st_dev == result.st_dev && w.st.st_ino == result.st_ino;
		/* A directory that only the container's user can read may hold anything. */
		if ((w.error || (S_ISREG(w.st.st_mode) && changed >= began)) &&
		    (!needs_name || strstr(w.path, own)))
			return true;
	}
	return false;
}

static void examine(struct gn_live_faults *c, struct gn_gap gap, const char *top)
{
	GN_CLEANUP(gn_free_p)
	char *subject = gn_format("the data of %s in %s", c->o.topology->nodes[gap.node].name, top);

	gn_make_printable(subject);
	gap.subject = subject;
	if (has_own_file(c, gap.node, top))
		gn_store_gap(c->o.store, gap);
}

void gn_faults_examine_spared(struct gn_live_faults *c, const struct gn_action *a, uint32_t node,
			      enum gn_gap_kind kind)
{
	const struct gn_topology *t = c->o.topology;
	const struct gn_container *container = kind == GN_GAP_FILE_OFF_DISK ? gn_container_of(t, node) : NULL;
	const struct gn_gap gap = { kind, elapsed(c), node, .entry = container ? 0 : a->entry };
	const char *top;

	for (uint32_t i = 0; (top = machine_path(t->nodes[node].program, i)); i++)
		examine(c, gap, top);
	for (uint32_t i = 0; container && i < container->n_volumes; i++) {
		const struct gn_volume *v = &container->volumes[i];

		if (v->read_only || !gn_volume_is_shared(t, node, v))
			continue;
		GN_CLEANUP(gn_free_p) char *path = gn_format("%s/volumes/%s", c->o.dir, v->source);

		examine(c, gap, path);
	}
}
