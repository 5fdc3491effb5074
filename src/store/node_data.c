/* SPDX-License-Identifier: MIT */
#include "store/node_data.h"

#include <fcntl.h>
#include <string.h>

#include "store/tree.h"
#include "util/walk.h"

/* Return whether the walk of a result is at volumes or nodes/NAME/DIR. The walk goes no deeper than that. */
static bool is_data(struct gn_walk *w)
{
	const bool in_nodes = gn_is_below(w->path, "/nodes");

	if (!w->depth || w->is_leaving || !S_ISDIR(w->st.st_mode))
		return false;
	w->skip = !in_nodes || w->depth == 3;
	return in_nodes ? w->skip : !strcmp(w->path, "/volumes");
}

uint64_t gn_node_data_size(const char *dir)
{
	uint64_t size = 0;

	GN_WALK (w, AT_FDCWD, dir, true) {
		if (!is_data(&w))
			continue;
		GN_WALK (file, w.dir, w.name, false)
			size += S_ISREG(file.st.st_mode) ? (uint64_t)file.st.st_blocks * 512 : 0;
	}
	return size;
}

void gn_node_data_remove(const char *dir)
{
	GN_WALK (w, AT_FDCWD, dir, true) {
		if (!is_data(&w))
			continue;
		/* Under sudo, the result's owner could replace a directory of the path with a link. */
		GN_CLEANUP(gn_free_p) char *path = gn_format("/proc/self/fd/%d/%s", w.dir, w.name);

		gn_tree_remove(path);
	}
}
