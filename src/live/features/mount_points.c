/* SPDX-License-Identifier: MIT */
/* Records a gap if the machine replaces a file or directory on which nodes have a mount, because Linux then
 * detaches that mount. Only /etc has a cover against that (name_files.h): elsewhere, a cover would hide the
 * machine's new files from the nodes. */
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>

#include "live/node/mounts.h"
#include "live/node/name_files.h"
#include "live/phases/emulation.h"
#include "store/gaps.h"

struct mount_points {
	struct mount_point {
		const char *path;
		int fd; /* keeps a new file from getting the same inode number */
	} * all;
	size_t n, cap;
};

static void watch(struct mount_points *m, const char *path)
{
	for (size_t i = 0; i < m->n; i++)
		if (!strcmp(m->all[i].path, path))
			return;
	const int fd = open(path, O_PATH | O_NOFOLLOW | O_CLOEXEC);

	if (fd >= 0)
		*GN_APPEND(m->all, m->n, m->cap) = (struct mount_point){ path, fd };
}

/* The guest kernel does not notice a rename on the machine, and keeps its mounts. */
static int create(struct gn_feature *f, struct gn_err *err GN_UNUSED)
{
	f->state = gn_alloc(1, sizeof(struct mount_points));
	for (uint32_t v = 0; !f->e->o->environment.is_guest && v < f->t->n_nodes; v++) {
		const struct gn_program *p = f->t->nodes[v].program;

		if (!p || p->container || !gn_is_local(f->t, v))
			continue;
		for (gn_strv path = p->writable; *path; path++)
			watch(f->state, *path);
		for (gn_strv path = gn_name_file_paths; *path && gn_may_write_etc(p); path++)
			watch(f->state, *path);
		for (uint32_t i = 0; i < p->n_files; i++)
			if (gn_is_exposed_mount_point(p->files[i].name))
				watch(f->state, p->files[i].name);
	}
	return 0;
}

static void save(struct gn_feature *f)
{
	const struct mount_points *m = f->state;
	struct stat then, now;

	for (size_t i = 0; m && f->e->ended && i < m->n; i++)
		if (fstat(m->all[i].fd, &then) || lstat(m->all[i].path, &now) || then.st_ino != now.st_ino)
			gn_store_untimed_gap(f->e->store, GN_GAP_REPLACED_FILE, GN_NONE, m->all[i].path);
}

static void destroy(struct gn_feature *f)
{
	GN_CLEANUP(gn_free_p) struct mount_points *m = f->state;

	for (size_t i = 0; m && i < m->n; i++)
		close(m->all[i].fd);
	free(m ? m->all : NULL);
}

const struct gn_feature_type gn_feature_mount_points = {
	.is_used = gn_has_programs,
	.create = create,
	.save = save,
	.destroy = destroy,
};
