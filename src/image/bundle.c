/* SPDX-License-Identifier: MIT */
#include "image/bundle.h"

#include <fcntl.h>
#include <string.h>

#include "image/manifest.h"
#include "util/json_fields.h"

enum { MEMBERS_MAX = 20000, LINKS_MAX = 8 };

/* `docker save` writes a layer that occurs twice as a link. */
static int add_member(void *context, struct gn_tar *tar GN_UNUSED, const struct gn_tar_entry *e,
		      struct gn_err *err)
{
	struct gn_bundle *b = context;
	GN_CLEANUP(gn_free_p) char *path = gn_path_in_root("", e->path);
	GN_CLEANUP(gn_free_p)
	char *link = e->symlink ? gn_format("%s/../%s", e->path, e->symlink) : gn_strdup(e->hard_link);

	if (json_object_size(b->members) >= MEMBERS_MAX ||
	    strlen(e->path) + (link ? strlen(link) : 0) >= PATH_MAX)
		return gn_fail(err, -EBADMSG,
			       "the archive has too many files, or too long a path, to be an image");
	if (link)
		gn_json_add(b->members, path, json_string_nocheck(link));
	else if (S_ISREG(e->mode) && !e->sparse)
		gn_json_add(b->members, path, json_pack("[II]", (json_int_t)e->offset, (json_int_t)e->size));
	return 0;
}

int gn_bundle_open(struct gn_bundle *b, const char *path, int scratch, uint64_t limit, struct gn_err *err)
{
	struct stat st;

	b->fd = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
	if (b->fd < 0 || fstat(b->fd, &st))
		return gn_fail(err, -errno, "cannot open %s: %m", path);
	if (S_ISDIR(st.st_mode))
		return 0;
	if (!S_ISREG(st.st_mode))
		return gn_fail(err, -EINVAL, "%s is neither a regular file nor a directory", path);
	GN_CLEANUP(gn_close_p)
	int copy = openat(scratch, "expanded.tar", O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0600);

	if (copy < 0 || unlinkat(scratch, "expanded.tar", 0) || !(b->members = json_object()))
		return gn_fail(err, -errno, "cannot create a file in the cache: %m");
	/* A plain archive takes no space in the cache, and may have more images than fit there. */
	const struct gn_tar_options options = { GN_MAX(limit, (uint64_t)st.st_size), copy };
	const int r = gn_tar_read((struct gn_blob){ b->fd, 0, (uint64_t)st.st_size }, options, add_member, b,
				  NULL, err);

	if (lseek(copy, 0, SEEK_CUR) > 0) {
		close(b->fd);
		b->fd = gn_steal_fd(&copy);
	}
	return r;
}

void gn_bundle_done(struct gn_bundle *b)
{
	gn_close_p(&b->fd);
	json_decref(b->members);
}

static int find_member(const struct gn_bundle *b, const char *path, struct gn_blob *ret)
{
	for (int links = 0; path && links < LINKS_MAX; links++) {
		GN_CLEANUP(gn_free_p) char *absolute = gn_path_in_root("", path);
		const json_t *member = json_object_get(b->members, absolute);

		if (json_is_array(member)) {
			*ret = (struct gn_blob){ fcntl(b->fd, F_DUPFD_CLOEXEC, 0),
						 (uint64_t)json_integer_value(json_array_get(member, 0)),
						 (uint64_t)json_integer_value(json_array_get(member, 1)) };
			return ret->fd < 0 ? -errno : 0;
		}
		path = json_string_value(member);
	}
	return -ENOENT;
}

/* Some build tools fill a layout with symbolic links. The digests are verified wherever those lead. */
static int find_file(const struct gn_bundle *b, const char *path, struct gn_blob *ret)
{
	struct stat st;

	if (fstatat(b->fd, path, &st, 0))
		return -errno;
	if (!S_ISREG(st.st_mode))
		return -ENOENT;
	*ret = (struct gn_blob){ openat(b->fd, path, O_RDONLY | O_NONBLOCK | O_CLOEXEC), 0,
				 (uint64_t)st.st_size };
	return ret->fd < 0 ? -errno : 0;
}

int gn_bundle_find(const struct gn_bundle *b, const char *path, struct gn_blob *ret, struct gn_err *err)
{
	const int r = b->members ? find_member(b, path, ret) : find_file(b, path, ret);

	if (r == -ENOENT)
		return gn_fail(err, r, "it lacks the file %.200s, so it is incomplete or not an image", path);
	return r ? gn_fail(err, r, "cannot open %.200s: %s", path, strerror(-r)) : 0;
}

int gn_bundle_read(void *bundle, const char *path, char **ret, size_t *ret_n, struct gn_err *err)
{
	struct gn_blob blob;
	const int r = gn_bundle_find(bundle, path, &blob, err);

	if (r)
		return r;
	GN_CLEANUP(gn_close_p) int fd = blob.fd;

	if (blob.size > GN_IMAGE_JSON_MAX)
		return gn_fail(err, -EBADMSG, "%.200s is larger than %d MiB", path, GN_IMAGE_JSON_MAX >> 20);
	GN_CLEANUP(gn_free_p) char *text = gn_alloc(blob.size + 1, 1);

	if (pread(fd, text, blob.size, (off_t)blob.offset) != (ssize_t)blob.size)
		return gn_fail(err, -EIO, "cannot read %.200s", path);
	*ret = gn_steal_ptr(&text);
	*ret_n = blob.size;
	return 0;
}
