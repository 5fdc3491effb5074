/* SPDX-License-Identifier: MIT */
#include "remote/job/envelope.h"

#include <fcntl.h>
#include <limits.h>
#include <string.h>

#include "store/directory.h"
#include "util/sha256.h"
#include "util/walk.h"

int gn_job_read_file(const char *path, struct gn_buffer *ret, struct gn_err *err)
{
	GN_CLEANUP(gn_fclose_p) FILE *f = fopen(path, "re");
	const int r = f ? gn_slurp(f, GN_ANSWER_MAX, &ret->text, &ret->n) : -errno;

	ret->cap = ret->n;
	return r < 0 ? gn_fail(err, r, "cannot read %s: %s", path, strerror(-r)) : 0;
}

/* ---- packing ---- */

static int too_large(const struct gn_envelope_writer *p, const char *what, size_t bytes, struct gn_err *err)
{
	return gn_fail(err, -EFBIG,
		       "%s brings the data to send to %zu MiB, above the limit of "
		       "%zu MiB; send less, or run locally",
		       what, (p->contents.n + bytes + (1 << 20) - 1) >> 20, p->max >> 20);
}

static int add_content(struct gn_envelope_writer *p, const char *from, json_t **ret_entry, struct gn_err *err)
{
	GN_CLEANUP(gn_buffer_done) struct gn_buffer file = { 0 };
	struct stat st;

	if (stat(from, &st))
		return gn_fail(err, -errno, "cannot read %s: %m", from);
	if (!S_ISREG(st.st_mode))
		return gn_fail(err, -EINVAL, "cannot send %s: not a regular file", from);
	if ((uint64_t)st.st_size > p->max - p->contents.n)
		return too_large(p, from, (size_t)st.st_size, err);
	const int r = gn_job_read_file(from, &file, err);

	if (r)
		return r;
	if (!gn_buffer_add(&p->contents, file.text, file.n, p->max))
		return gn_fail(err, -ENOMEM, "out of memory");
	*ret_entry = json_pack("{sI ss sb}", "size", (json_int_t)file.n, "sha256",
			       gn_sha256_of(file.text, file.n).text, "executable", !!(st.st_mode & S_IXUSR));
	return 0;
}

int gn_envelope_add(struct gn_envelope_writer *p, const char *path, const char *from, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *normalized = gn_path_in_root("", path);
	json_t *files = json_object_get(p->head, "files"), *entry = json_null();

	if (!files && json_object_set_new(p->head, "files", files = json_object()))
		return gn_fail(err, -ENOMEM, "out of memory");
	if (json_object_get(files, normalized))
		return 0;
	const int r = from ? add_content(p, from, &entry, err) : 0;

	if (!r && json_object_set_new(files, normalized, entry))
		return gn_fail(err, -EINVAL,
			       "cannot send %s: the file name is not valid UTF-8; rename the file",
			       normalized);
	return r;
}

int gn_envelope_add_tree(struct gn_envelope_writer *p, const char *path, const char *from, struct gn_err *err)
{
	struct stat st;

	if (lstat(from, &st))
		return gn_fail(err, -errno, "cannot read %s: %m", from);
	const int n_from = (int)strlen(from) - gn_ends_with(from, "/");
	const bool excludes = p->excluded && !gn_is_below(from, p->excluded);

	GN_WALK (w, AT_FDCWD, from, !stat(from, &st)) { /* a broken link is omitted like any other */
		GN_CLEANUP(gn_free_p)
		char *source = gn_format("%.*s%s", w.depth ? n_from : INT_MAX, from, w.path);
		GN_CLEANUP(gn_free_p) char *destination = gn_format("%s%s", path, w.path);
		int r = 0;

		if ((w.is_leaving && !w.error) || (excludes && gn_is_below(source, p->excluded)))
			continue;
		/* If an entry is out of reach, the attempt to read it reports why. */
		if (S_ISREG(w.st.st_mode) || !w.st.st_mode || strlen(source) >= PATH_MAX)
			r = gn_envelope_add(p, destination, source, err);
		else if (w.error == -ESTALE)
			r = gn_fail(err, w.error, "cannot read %s: it was moved", source);
		else if (S_ISDIR(w.st.st_mode) && !w.error)
			r = gn_envelope_add(p, destination, NULL, err);
		else if (!S_ISSOCK(w.st.st_mode))
			snprintf(p->omitted, sizeof(p->omitted), "%.*s", (int)sizeof(p->omitted) - 1, source);
		if (r == -EFBIG && p->skip_large_files)
			p->n_skipped++;
		else if (r)
			return r;
	}
	return 0;
}

int gn_envelope_finish(const struct gn_envelope_writer *p, struct gn_buffer *ret, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *line = json_dumps(p->head, JSON_COMPACT);

	*ret = (struct gn_buffer){ 0 };
	if (line && strlen(line) >= p->max - p->contents.n)
		return too_large(p, "the message header", strlen(line) + 1, err);
	if (line && gn_buffer_add(ret, line, strlen(line), p->max) && gn_buffer_add(ret, "\n", 1, p->max) &&
	    gn_buffer_add(ret, p->contents.text, p->contents.n, p->max))
		return 0;
	gn_buffer_done(ret);
	return gn_fail(err, -ENOMEM, "out of memory");
}

void gn_envelope_writer_done(struct gn_envelope_writer *p)
{
	json_decref(gn_steal_ptr(&p->head));
	gn_buffer_done(&p->contents);
}

/* ---- unpacking ---- */

int gn_envelope_open(const char *bytes, size_t n, struct gn_envelope *ret, struct gn_err *err)
{
	const char *end = n ? memchr(bytes, '\n', n) : NULL;
	json_auto_t *head =
		end ? json_loadb(bytes, (size_t)(end - bytes), JSON_REJECT_DUPLICATES, NULL) : NULL;

	if (!json_is_object(head))
		return gn_fail(err, -EBADMSG, "the job message is corrupt or was not sent by gossipnet");
	*ret = (struct gn_envelope){ json_incref(head), end + 1, (size_t)(bytes + n - end - 1) };
	return 0;
}

static int write_file(char *path, const char *bytes, size_t n, bool executable, struct gn_err *err)
{
	char *slash = strrchr(path, '/');

	*slash = '\0';
	int r = gn_mkdir_parents(path, err);

	if (r)
		return r;
	*slash = '/';
	GN_CLEANUP(gn_close_p)
	int fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, executable ? 0777 : 0666);

	r = fd < 0 ? -errno : gn_write_all(fd, bytes, n);
	return r ? gn_fail(err, r, "cannot write %s: %s", path, strerror(-r)) : 0;
}

int gn_envelope_unpack(const struct gn_envelope *p, const char *root, struct gn_err *err)
{
	json_t *files = json_object_get(p->head, "files");
	size_t at = 0;
	int r = 0;

	for (void *i = json_object_iter(files); !r && i; i = json_object_iter_next(files, i)) {
		GN_CLEANUP(gn_free_p) char *path = gn_path_in_root(root, json_object_iter_key(i));
		const json_t *entry = json_object_iter_value(i);
		const size_t n = (size_t)gn_json_get_int(entry, "size");

		if (json_is_null(entry))
			r = gn_mkdir_parents(path, err);
		else if (n > p->n - at ||
			 strcmp(gn_sha256_of(p->contents + at, n).text, gn_json_get_str(entry, "sha256")))
			r = gn_fail(err, -EBADMSG,
				    "the received file %s is corrupt: its SHA-256 hash does not match",
				    json_object_iter_key(i));
		else
			r = write_file(path, p->contents + at, n, gn_json_get_bool(entry, "executable"), err);
		at += n;
	}
	return r;
}

void gn_envelope_done(struct gn_envelope *p)
{
	json_decref(gn_steal_ptr(&p->head));
}
