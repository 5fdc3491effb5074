/* SPDX-License-Identifier: MIT */
/* Reads and writes tar archives. One reader decompresses and a second one parses, so that the bytes in
 * between can be counted and hashed. */
#include "image/tar.h"

#include <archive.h>
#include <archive_entry.h>
#include <locale.h>
#include <sha2.h>
#include <string.h>

#include "util/library.h"

/* clang-format off */
#define ARCHIVE_FUNCTIONS(F) \
	F(archive_entry_gid) F(archive_entry_hardlink) F(archive_entry_mode) F(archive_entry_mtime) \
	F(archive_entry_mtime_nsec) F(archive_entry_pathname) F(archive_entry_rdev) F(archive_entry_size) \
	F(archive_entry_sparse_count) F(archive_entry_symlink) F(archive_entry_uid) \
	F(archive_entry_xattr_next) F(archive_entry_xattr_reset) F(archive_error_string) \
	F(archive_filter_bytes) F(archive_read_append_filter) F(archive_read_data_block) \
	F(archive_read_data_skip) F(archive_read_free) F(archive_read_new) F(archive_read_next_header) \
	F(archive_read_open) F(archive_read_support_format_empty) F(archive_read_support_format_raw) \
	F(archive_read_support_format_tar) F(archive_entry_copy_stat) F(archive_entry_free) \
	F(archive_entry_new) F(archive_entry_set_pathname) F(archive_errno) F(archive_write_add_filter) \
	F(archive_write_close) F(archive_write_data) F(archive_write_free) F(archive_write_header) \
	F(archive_write_new) F(archive_write_open_fd) F(archive_write_set_format_gnutar)
/* clang-format on */

static struct {
	ARCHIVE_FUNCTIONS(GN_FUNCTION)
} lib;

/* libarchive keeps the headers of an entry in memory, and the map of a sparse file has no limit there. */
enum { HEADER_MAX = 16 << 20 };

struct gn_tar {
	struct archive *decompressor, *parser;
	struct archive_entry *entry;
	struct gn_blob unread;
	struct gn_tar_options options;
	SHA2_CTX *hash;	      /* or NULL */
	uint64_t header_left; /* the bytes that the current entry may still use for its headers */
	bool at_end;
	int failure; /* of a callback, with the message in @why */
	struct gn_err why;
	char block[1 << 16];
};

int gn_tar_load(struct gn_err *err)
{
	setlocale(LC_CTYPE, "C"); /* in other locales, libarchive converts and normalizes file names */
	return gn_library_load(GN_FILE_libarchive, ARCHIVE_FUNCTIONS(GN_FUNCTION_NAME), &lib, err);
}

static int fail(const struct gn_tar *t, struct archive *a, struct gn_err *err)
{
	const char *reason = lib.archive_error_string(a);

	if (t->failure)
		return gn_fail(err, t->failure, "%s", t->why.text);
	return gn_fail(err, -EBADMSG, "not a valid tar archive (%s)", reason ? reason : "truncated");
}

static la_ssize_t read_blob(struct archive *a GN_UNUSED, void *context, const void **ret)
{
	struct gn_tar *t = context;
	const ssize_t n = pread(t->unread.fd, t->block, (size_t)GN_MIN(t->unread.size, sizeof(t->block)),
				(off_t)t->unread.offset);

	if (n < 0) {
		t->failure = gn_fail(&t->why, -errno, "cannot read the archive: %m");
		return -1;
	}
	t->unread.offset += (size_t)n;
	t->unread.size -= (size_t)n;
	*ret = t->block;
	return n;
}

static la_ssize_t read_uncompressed(struct archive *a GN_UNUSED, void *context, const void **ret)
{
	struct gn_tar *t = context;
	size_t n = 0;
	la_int64_t offset;
	int r = t->at_end ? ARCHIVE_EOF : lib.archive_read_data_block(t->decompressor, ret, &n, &offset);

	t->at_end = r == ARCHIVE_EOF;
	if (t->at_end)
		return 0;
	if (r != ARCHIVE_OK && !t->failure)
		t->failure = fail(t, t->decompressor, &t->why);
	else if (n > t->options.limit)
		t->failure = gn_fail(&t->why, -EDQUOT, "the archive is too large");
	else if (n > t->header_left)
		t->failure =
			gn_fail(&t->why, -EBADMSG, "refused, because the header of an entry is too large");
	else if (t->options.copy >= 0 && (r = gn_write_all(t->options.copy, *ret, n)))
		t->failure = gn_fail(&t->why, r, "cannot decompress the archive into the cache: %m");
	if (t->failure)
		return -1;
	t->options.limit -= n;
	t->header_left -= n;
	if (t->hash)
		SHA256Update(t->hash, *ret, n);
	return (la_ssize_t)n;
}

/* libarchive's own detection also undoes nested compression, which can take forever and yield nothing. */
static int find_compression(struct gn_blob blob)
{
	char start[10] = "";

	if (pread(blob.fd, start, GN_MIN(blob.size, sizeof(start)), (off_t)blob.offset) < 0)
		return ARCHIVE_FILTER_NONE;
	if (!memcmp(start, "\x1f\x8b\x08", 3))
		return ARCHIVE_FILTER_GZIP;
	if (!memcmp(start, "\x28\xb5\x2f\xfd", 4) || !memcmp(start + 1, "\x2a\x4d\x18", 3))
		return ARCHIVE_FILTER_ZSTD; /* a frame with data, or a skippable frame */
	if (!memcmp(start, "\3757zXZ", 5))
		return ARCHIVE_FILTER_XZ;
	return !memcmp(start + 4, "1AY&SY", 6) ? ARCHIVE_FILTER_BZIP2 : ARCHIVE_FILTER_NONE;
}

static int open_readers(struct gn_tar *t, struct gn_err *err)
{
	struct archive *d = t->decompressor = lib.archive_read_new(), *p = t->parser = lib.archive_read_new();
	const int compression = find_compression(t->unread);

	if (!d || !p)
		return gn_fail(err, -ENOMEM, "out of memory");
	if (compression == ARCHIVE_FILTER_NONE)
		t->options.copy = -1;
	lib.archive_read_support_format_raw(d);
	lib.archive_read_support_format_empty(d);
	lib.archive_read_support_format_tar(p);
	lib.archive_read_support_format_empty(p);
	if (lib.archive_read_append_filter(d, compression) < ARCHIVE_WARN ||
	    lib.archive_read_open(d, t, NULL, read_blob, NULL) != ARCHIVE_OK)
		return fail(t, d, err);
	const int r = lib.archive_read_next_header(d, &t->entry);

	t->at_end = r == ARCHIVE_EOF;
	if (r != ARCHIVE_OK && !t->at_end)
		return fail(t, d, err);
	return lib.archive_read_open(p, t, NULL, read_uncompressed, NULL) == ARCHIVE_OK ? 0 : fail(t, p, err);
}

/* Return: 1, 0 at the end of the archive, or -Exxx. */
static int next_entry(struct gn_tar *t, struct gn_tar_entry *ret, struct gn_err *err)
{
	t->header_left = HEADER_MAX;
	const int r = lib.archive_read_next_header(t->parser, &t->entry);
	struct archive_entry *e = t->entry;

	t->header_left = UINT64_MAX;
	if (r == ARCHIVE_EOF)
		return 0;
	/* A name that is not ASCII causes a warning, and keeps its bytes. */
	if ((r != ARCHIVE_OK && r != ARCHIVE_WARN) || !lib.archive_entry_pathname(e))
		return fail(t, t->parser, err);
	lib.archive_entry_xattr_reset(e);
	*ret = (struct gn_tar_entry){
		.path = lib.archive_entry_pathname(e),
		.hard_link = lib.archive_entry_hardlink(e),
		.symlink = lib.archive_entry_symlink(e),
		.mode = lib.archive_entry_mode(e),
		.uid = lib.archive_entry_uid(e),
		.gid = lib.archive_entry_gid(e),
		.device = lib.archive_entry_rdev(e),
		.mtime = { lib.archive_entry_mtime(e), lib.archive_entry_mtime_nsec(e) },
		.size = (uint64_t)lib.archive_entry_size(e),
		.offset = (uint64_t)lib.archive_filter_bytes(t->parser, 0),
		.sparse = lib.archive_entry_sparse_count(e) > 0,
	};
	return 1;
}

int gn_tar_read(struct gn_blob blob, struct gn_tar_options options,
		int (*visit)(void *context, struct gn_tar *tar, const struct gn_tar_entry *e,
			     struct gn_err *err),
		void *context, struct gn_sha256 *ret_hash, struct gn_err *err)
{
	SHA2_CTX hash = { 0 };
	struct gn_tar t = {
		.unread = blob, .options = options, .hash = ret_hash ? &hash : NULL, .header_left = UINT64_MAX
	};
	struct gn_tar_entry e;
	const void *padding;

	SHA256Init(&hash);
	int r = open_readers(&t, err);

	while (!r && (r = next_entry(&t, &e, err)) > 0)
		if (!(r = visit(context, &t, &e, err)) && lib.archive_read_data_skip(t.parser) < ARCHIVE_WARN)
			r = fail(&t, t.parser, err);
	while (!r && !t.at_end)
		if (read_uncompressed(NULL, &t, &padding) < 0)
			r = fail(&t, t.decompressor, err);
	if (!r && ret_hash)
		SHA256End(&hash, ret_hash->text);
	lib.archive_read_free(t.parser);
	lib.archive_read_free(t.decompressor);
	return r;
}

int gn_tar_extract(struct gn_tar *t, int fd, struct gn_err *err)
{
	const la_int64_t size = lib.archive_entry_size(t->entry), start = lseek(fd, 0, SEEK_CUR);
	la_int64_t offset, end = 0;
	const void *block;
	size_t n;
	int r;

	while ((r = lib.archive_read_data_block(t->parser, &block, &n, &offset)) == ARCHIVE_OK) {
		if (offset < 0 || offset > size)
			return gn_fail(err, -EBADMSG, "not a valid tar archive (data outside a sparse file)");
		if ((offset != end && lseek(fd, start + offset, SEEK_SET) < 0) || gn_write_all(fd, block, n))
			return gn_fail(err, -errno, "cannot write the unpacked file: %m");
		end = offset + (la_int64_t)n;
	}
	if (r != ARCHIVE_EOF)
		return fail(t, t->parser, err);
	return end == size || !ftruncate(fd, start + size)
		       ? 0
		       : gn_fail(err, -errno, "cannot write the unpacked file: %m");
}

bool gn_tar_next_xattr(struct gn_tar *t, const char **ret_name, const void **ret_value, size_t *ret_size)
{
	return lib.archive_entry_xattr_next(t->entry, ret_name, ret_value, ret_size) == ARCHIVE_OK;
}

/* ---- writing ---- */

static int fail_to_write(struct archive *a, struct gn_err *err)
{
	return gn_fail(err, -EIO, "cannot write the archive: %s (%s)",
		       lib.archive_error_string(a) ?: "failure", strerror(lib.archive_errno(a)));
}

int gn_tar_create(int fd, const char *name, struct archive **ret, struct gn_err *err)
{
	const int r = gn_tar_load(err), filter = gn_ends_with(name, "gz")    ? ARCHIVE_FILTER_GZIP
						 : gn_ends_with(name, "xz")  ? ARCHIVE_FILTER_XZ
						 : gn_ends_with(name, "zst") ? ARCHIVE_FILTER_ZSTD
									     : ARCHIVE_FILTER_NONE;

	if (r)
		return r;
	if (!(*ret = lib.archive_write_new()))
		gn_out_of_memory();
	lib.archive_write_set_format_gnutar(*ret);
	return lib.archive_write_add_filter(*ret, filter) || lib.archive_write_open_fd(*ret, fd)
		       ? fail_to_write(*ret, err)
		       : 0;
}

int gn_tar_add(struct archive *a, const char *name, int fd, struct gn_err *err)
{
	struct archive_entry *e = lib.archive_entry_new();
	struct stat st = { 0 };
	char block[1 << 16];

	if (!e)
		gn_out_of_memory();
	fstat(fd, &st);
	st.st_uid = st.st_gid = 0;
	lib.archive_entry_copy_stat(e, &st);
	lib.archive_entry_set_pathname(e, name);
	bool ok = lib.archive_write_header(a, e) >= ARCHIVE_WARN;

	lib.archive_entry_free(e);
	for (off_t at = 0, n; ok && at < st.st_size; at += n) {
		if ((n = pread(fd, block, sizeof(block), at)) <= 0 || at + n > st.st_size)
			return gn_fail(err, -EIO, "cannot read %s: %s", name,
				       n < 0 ? strerror(errno) : "it is changing");
		ok = lib.archive_write_data(a, block, (size_t)n) == n;
	}
	return ok ? 0 : fail_to_write(a, err);
}

int gn_tar_finish(struct archive *a, int r, struct gn_err *err)
{
	if (!r && lib.archive_write_close(a))
		r = fail_to_write(a, err);
	if (a)
		lib.archive_write_free(a);
	return r;
}
