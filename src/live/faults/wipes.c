/* SPDX-License-Identifier: MIT */
/*
 * A wipe never deletes the machine's files. A node that keeps its data there would seem to recover from the
 * loss of its disk, so such a file is a gap. A directory that several nodes share may hold their backups, and
 * counts only with the subdirectories that have the name of the node.
 */
#include <fcntl.h>
#include <string.h>

#include "live/faults/injector.h"
#include "live/faults/programs.h"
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
	struct stat result = { 0 };
	int n = 0;

	stat(c->o.dir, &result);
	GN_WALK (w, AT_FDCWD, top, true) {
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

void gn_faults_examine_wipe(struct gn_live_faults *c, const struct gn_action *a, uint32_t node)
{
	const struct gn_node *n = &c->o.topology->nodes[node];
	const char *top;
	uint32_t i = 0;

	while ((top = machine_path(n->program, i)) && !has_own_file(c, node, top))
		i++;
	if (!top)
		return;
	GN_CLEANUP(gn_free_p) char *subject = gn_format("the data of %s in %s", n->name, top);

	gn_make_printable(subject);
	gn_store_gap(c->o.store,
		     (struct gn_gap){ GN_GAP_UNWIPED_FILE, elapsed(c), node, subject, .entry = a->entry });
}
