/* SPDX-License-Identifier: MIT */
/* Deletes the contents of a directory tree that other processes may still be changing. */
#include <fcntl.h>
#include "util/walk.h"

int gn_walk_remove(const struct gn_walk *w)
{
	if ((S_ISDIR(w->st.st_mode) && !w->is_leaving) ||
	    !unlinkat(w->dir, w->name, w->is_leaving ? AT_REMOVEDIR : 0))
		return 0;
	return w->error ? w->error : errno == ENOENT ? 0 : -errno;
}

/* These errors mean that another process has changed an entry since the walk began. */
static bool is_concurrent_change(int code)
{
	return code == -ENOENT || code == -ENOTEMPTY || code == -ENOTDIR || code == -EISDIR;
}

static int empty_once(int dir, const char *name, bool (*keeps)(const void *context, const struct gn_walk *w),
		      const void *context)
{
	dev_t device = 0;

	GN_WALK (w, dir, name, false) {
		int r = w.error;

		if (!w.depth && !r && !S_ISDIR(w.st.st_mode))
			return -ENOTDIR;
		if (!w.depth)
			device = w.st.st_dev;
		else if (S_ISDIR(w.st.st_mode) && w.st.st_dev != device)
			r = -EXDEV;
		else if (!keeps || !keeps(context, &w))
			r = gn_walk_remove(&w);
		if (r && !is_concurrent_change(r))
			return r;
	}
	return 0;
}

int gn_empty_directory(int dir, const char *name, bool (*keeps)(const void *context, const struct gn_walk *w),
		       const void *context)
{
	enum { ATTEMPTS = 100 };
	int r = -ESTALE;

	for (int i = 0; r == -ESTALE && i < ATTEMPTS; i++)
		r = empty_once(dir, name, keeps, context);
	return r;
}
