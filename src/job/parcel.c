/* SPDX-License-Identifier: MIT */
#include "job/parcel.h"

#include <fcntl.h>
#include <fts.h>
#include <string.h>
#include <sys/stat.h>

#include "store/folder.h"
#include "util/save.h"
#include "util/sha256.h"

/* ---- packing ---- */

static int too_large(const struct gn_packing *p, const char *what, size_t bytes, struct gn_err *err)
{
	return gn_fail(
		err, -EFBIG,
		"with %s there are %zu MiB to send, and the limit is %zu MiB; make it smaller, or run it without other machines",
		what, (p->contents.n + bytes + (1 << 20) - 1) >> 20, p->max >> 20);
}

static int add_content(struct gn_packing *p, const char *from, json_t **ret_entry, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *bytes = NULL;
	const size_t room = p->max - p->contents.n;
	struct stat st;
	size_t n = 0;

	if (stat(from, &st))
		return gn_fail(err, -errno, "cannot read %s: %m", from);
	if (!S_ISREG(st.st_mode))
		return gn_fail(err, -EINVAL, "%s cannot be sent: it is not a file", from);
	if ((uint64_t)st.st_size > room)
		return too_large(p, from, (size_t)st.st_size, err);
	FILE *f = fopen(from, "re");
	int r = f ? gn_slurp(f, room, &bytes, &n) : -errno;

	gn_fclose_p(&f);
	if (!r && !gn_buffer_add(&p->contents, bytes, n, p->max))
		r = -ENOMEM;
	if (r)
		return gn_fail(err, r, "cannot read %s: %s", from, strerror(-r));
	*ret_entry = json_pack("{sI ss sb}", "size", (json_int_t)n, "sha256", gn_sha256_of(bytes, n).text,
			       "executable", !!(st.st_mode & S_IXUSR));
	return 0;
}

int gn_packing_add(struct gn_packing *p, const char *path, const char *from, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *plain = gn_path_below("", path);
	json_t *files = json_object_get(p->head, "files"), *entry = json_null();

	if (!plain || (!files && json_object_set_new(p->head, "files", files = json_object())))
		return gn_fail(err, -ENOMEM, "out of memory");
	if (json_object_get(files, plain))
		return 0;
	const int r = from ? add_content(p, from, &entry, err) : 0;

	if (!r && json_object_set_new(files, plain, entry))
		return gn_fail(err, -EINVAL, "%s cannot be sent: its name is not in UTF-8; rename it", plain);
	return r;
}

int gn_packing_add_tree(struct gn_packing *p, const char *path, const char *from, struct gn_err *err)
{
	FTS *tree =
		fts_open((char *[]){ (char *)from, NULL }, FTS_PHYSICAL | FTS_COMFOLLOW | FTS_NOCHDIR, NULL);
	int r = 0;

	if (!tree)
		return gn_fail(err, -errno, "cannot read %s: %m", from);
	for (const FTSENT *e; !r && (e = fts_read(tree));) {
		GN_CLEANUP(gn_free_p) char *there = gn_format("%s/%s", path, e->fts_path + strlen(from));

		if (!there)
			r = gn_fail(err, -ENOMEM, "out of memory");
		else if (e->fts_info == FTS_D)
			r = gn_packing_add(p, there, NULL, err);
		else if (e->fts_info == FTS_F || e->fts_info == FTS_NS) /* which says why not */
			r = gn_packing_add(p, there, e->fts_path, err);
	}
	fts_close(tree);
	return r;
}

int gn_packing_close(const struct gn_packing *p, struct gn_buffer *ret, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *line = json_dumps(p->head, JSON_COMPACT);

	*ret = (struct gn_buffer){ 0 };
	if (line && strlen(line) >= p->max - p->contents.n)
		return too_large(p, "its description", strlen(line) + 1, err);
	if (line && gn_buffer_add(ret, line, strlen(line), p->max) && gn_buffer_add(ret, "\n", 1, p->max) &&
	    gn_buffer_add(ret, p->contents.text, p->contents.n, p->max))
		return 0;
	gn_buffer_done(ret);
	return gn_fail(err, -ENOMEM, "out of memory");
}

void gn_packing_done(struct gn_packing *p)
{
	json_decref(gn_steal_ptr(&p->head));
	gn_buffer_done(&p->contents);
}

/* ---- unpacking ---- */

int gn_parcel_open(const char *bytes, size_t n, struct gn_parcel *ret, struct gn_err *err)
{
	const char *end = n ? memchr(bytes, '\n', n) : NULL;
	json_auto_t *head =
		end ? json_loadb(bytes, (size_t)(end - bytes), JSON_REJECT_DUPLICATES, NULL) : NULL;

	if (!json_is_object(head))
		return gn_fail(err, -EBADMSG, "it is damaged, or not of gossipnet");
	*ret = (struct gn_parcel){ json_incref(head), end + 1, (size_t)(bytes + n - end - 1) };
	return 0;
}

static int write_file(char *path, const char *bytes, size_t n, bool executable, struct gn_err *err)
{
	char *slash = strrchr(path, '/');

	*slash = '\0';
	int r = gn_folder_make(path, err);

	if (r)
		return r;
	*slash = '/';
	GN_CLEANUP(gn_close_p)
	int fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, executable ? 0777 : 0666);

	r = fd < 0 ? -errno : gn_write_all(fd, bytes, n);
	return r ? gn_fail(err, r, "cannot write %s: %s", path, strerror(-r)) : 0;
}

int gn_parcel_unpack(const struct gn_parcel *p, const char *root, struct gn_err *err)
{
	json_t *files = json_object_get(p->head, "files");
	size_t at = 0;
	int r = 0;

	for (void *i = json_object_iter(files); !r && i; i = json_object_iter_next(files, i)) {
		GN_CLEANUP(gn_free_p) char *path = gn_path_below(root, json_object_iter_key(i));
		const json_t *entry = json_object_iter_value(i);
		const size_t n = (size_t)gn_integer_at(entry, "size");

		if (!path)
			r = gn_fail(err, -ENOMEM, "out of memory");
		else if (json_is_null(entry))
			r = gn_folder_make(path, err);
		else if (n > p->n - at ||
			 strcmp(gn_sha256_of(p->contents + at, n).text, gn_text_at(entry, "sha256")))
			r = gn_fail(err, -EBADMSG, "%s is damaged: it has another hash than it was sent with",
				    json_object_iter_key(i));
		else
			r = write_file(path, p->contents + at, n, gn_true_at(entry, "executable"), err);
		at += n;
	}
	return r;
}

void gn_parcel_done(struct gn_parcel *p)
{
	json_decref(gn_steal_ptr(&p->head));
}
