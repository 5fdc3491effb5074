/* SPDX-License-Identifier: MIT */
#include "replay/archive.h"

#include <fcntl.h>
#include <fnmatch.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/statvfs.h>

#include "image/packed.h"
#include "store/directory.h"
#include "store/tree.h"
#include "util/json_fields.h"
#include "util/log.h"
#include "util/printable.h"
#include "util/save.h"
#include "util/walk.h"

#define SUMS	     "SHA256SUMS"
#define ORIGIN	     ".archive" /* in an unpacked archive: a link whose target is the archive's digest */
#define UNPACKED_MAX (UINT64_C(16) << 30)

enum { BLOCK = 4096, SUMS_MAX = 32 << 20 };

/* ---- packing ---- */

struct packing {
	const struct gn_view *view;
	struct archive *tar;
	struct stat archive, replaced; /* the file that is being written, and an earlier one of its name */
	json_t *names;		       /* of the entries so far, as keys */
	struct gn_string sums, listing;
	bool lists_all;
	size_t unlisted;
};

/* Add the file @source as the entry @name. */
static int add_file(struct packing *p, const char *name, const char *source, struct gn_err *err)
{
	const char *path = gn_is_below(name, GN_ARCHIVE_ROOT) ? name + strlen(GN_ARCHIVE_ROOT) : NULL;
	GN_CLEANUP(gn_free_p) char *shown = gn_escape(path ?: name, "");
	GN_CLEANUP(gn_close_p) int fd = open(source, O_RDONLY | O_CLOEXEC);

	if (fd < 0)
		return gn_fail(err, -errno, "cannot read %s: %m", source);
	if (json_object_get(p->names, name))
		return 0;
	gn_json_add(p->names, name, json_true());
	fprintf(p->sums.f, "%s  %s\n", gn_input_digest(source).text, name);
	if (p->lists_all || (path && (!gn_is_below(path, "/usr") || gn_is_below(path, "/usr/local") ||
				      (*p->view->project && gn_is_below(path, p->view->project)))))
		fprintf(p->listing.f, "  %s\n", shown);
	else
		p->unlisted += !!path;
	return gn_tar_add(p->tar, name, fd, err);
}

static bool is_output(const struct packing *p, const struct stat *st)
{
	return st->st_dev == p->archive.st_dev &&
	       (st->st_ino == p->archive.st_ino || st->st_ino == p->replaced.st_ino);
}

/* A replay creates the nodes' data and the core files again. A finding's README names commands that
 * work only on the finder's machine, unlike its README.md. */
static bool travels(const struct gn_walk *w, bool is_result)
{
	if (!is_result)
		return !w->depth || (strcmp(w->name, ".git") && faccessat(w->fd, "run.db", F_OK, 0) &&
				     faccessat(w->fd, "hunt.db", F_OK, 0));
	if (S_ISDIR(w->st.st_mode))
		return !w->depth || gn_has_word("/baseline /" GN_CORES_DIR, w->path) ||
		       (gn_is_below(w->path, "/nodes") && w->depth < 3);
	return S_ISREG(w->st.st_mode) && !gn_has_word(SUMS " run.db-shm README", w->name) &&
	       !gn_ends_with(w->name, ".core");
}

/* Add the tree @dir under the name @top, which is "" for the result. */
static int add_tree(struct packing *p, const char *top, const char *dir, struct gn_err *err)
{
	GN_WALK (w, AT_FDCWD, dir, true) {
		GN_CLEANUP(gn_free_p) char *source = gn_format("%s%s", dir, w.path);
		GN_CLEANUP(gn_free_p) char *name = gn_format("%s%s", top, w.path);
		int r = 0;

		if (w.error)
			return gn_fail(err, w.error, "cannot read %s: %s", source, strerror(-w.error));
		if (w.is_leaving || (w.skip = !travels(&w, !*top) || is_output(p, &w.st)))
			continue;
		if (S_ISREG(w.st.st_mode))
			r = add_file(p, name + !*top, source, err);
		else if (!S_ISDIR(w.st.st_mode) && strcmp(w.name, "latest"))
			gn_log(GN_LOG_WARNING, "--with: %s is not a regular file, and is left out", source);
		if (r)
			return r;
	}
	return 0;
}

/* A tree in a project that has moved gets its original path. */
static int add_requested(struct packing *p, const char *path, struct gn_err *err)
{
	const struct gn_view *v = p->view;
	GN_CLEANUP(gn_free_p) char *real = realpath(path, NULL);

	if (!real)
		return gn_fail(err, -errno, "--with %s: %m", path);
	const bool in_project = gn_is_below(real, v->present);
	GN_CLEANUP(gn_free_p)
	char *top = gn_format(GN_ARCHIVE_ROOT "%s%s", in_project ? v->project : "",
			      real + (in_project ? strlen(v->present) : 0));

	return add_tree(p, top, real, err);
}

static int add_inputs(struct packing *p, struct gn_err *err)
{
	const struct gn_view *v = p->view;
	int r = 0;

	for (size_t i = 0; !r && i < v->then.n; i++) {
		const struct gn_run_input *in = &v->now.all[i];
		GN_CLEANUP(gn_free_p) char *name = gn_format(GN_ARCHIVE_ROOT "%s", in->path);

		if (gn_input_has_contents(&v->then.all[i]))
			r = v->changes[i]
				    ? gn_fail(err, -ESTALE,
					      "%s %s, so the archive would not repeat the run; restore the "
					      "file, or replay the run and pack the replay",
					      in->source, v->changes[i])
				    : add_file(p, name, in->source, err);
	}
	return r;
}

static int add_all(struct packing *p, const char *dir, const char *const *with, struct gn_err *err)
{
	GN_CLEANUP(gn_close_p) int sums = memfd_create(SUMS, MFD_CLOEXEC);

	gn_string_begin(&p->sums);
	int r = add_tree(p, "", dir, err) ?: add_inputs(p, err);

	while (!r && *with)
		r = add_requested(p, *with++, err);
	GN_CLEANUP(gn_free_p) char *text = gn_string_finish(&p->sums);

	if (!r && (gn_write_all(sums, text, p->sums.n) || fchmod(sums, 0644)))
		r = gn_fail(err, -errno, "cannot store the digests: %m");
	return r ?: gn_tar_add(p->tar, SUMS, sums, err);
}

int gn_archive_pack(const struct gn_original *o, const char *const *with, const char *file, bool lists_all,
		    FILE *out, struct gn_err *err)
{
	json_auto_t *names = json_object();
	struct packing p = { &o->view, .names = names, .lists_all = lists_all };
	struct gn_save save;

	if (!o->view.then.n)
		return gn_fail(
			err, -EINVAL,
			"%s is from a version that did not record its files; replay it, and pack the replay",
			o->dir);
	int r = gn_save_begin(file, &save);

	if (r)
		return gn_fail(err, r, "cannot create %s: %s; choose another file with -o", file,
			       strerror(-r));
	fstat(save.fd, &p.archive);
	stat(file, &p.replaced);
	gn_string_begin(&p.listing);
	r = gn_tar_create(save.fd, file, &p.tar, err) ?: add_all(&p, o->dir, with, err);
	r = gn_tar_finish(p.tar, r, err);
	GN_CLEANUP(gn_free_p) char *listing = gn_string_finish(&p.listing);
	const off_t size = lseek(save.fd, 0, SEEK_CUR);
	const int saved = gn_save_end(&save, r);

	if (saved)
		return r ?: gn_fail(err, saved, "cannot write %s: %s", file, strerror(-saved));
	fprintf(out,
		"%s (%.1f MB) contains the following; check it for secrets before you share it:\n"
		"  the result, with its topology and the programs' output\n"
		"  the names of the files in /etc, and in the directories that the programs listed\n%s",
		file, (double)size / 1e6, listing);
	if (strstr(listing, "/" GN_PACKED_FILE "\n"))
		fputs("  (each file " GN_PACKED_FILE " has a whole image, or all files of the bind mounts)\n",
		      out);
	if (p.unlisted)
		fprintf(out, "  %zu file%s in /usr, which -v lists\n", p.unlisted, p.unlisted > 1 ? "s" : "");
	return 0;
}

/* ---- unpacking ---- */

struct unpacking {
	const char *dir;
	uint64_t room; /* bytes */
	struct gn_string sums;
	bool is_verified; /* the latest entry has the digests of all earlier ones */
};

static int unpack_entry(void *context, struct gn_tar *tar, const struct gn_tar_entry *e, struct gn_err *err)
{
	struct unpacking *u = context;
	GN_CLEANUP(gn_free_p) char *path = gn_path_in_root(u->dir, e->path);
	struct gn_sha256 digest;
	unsigned directories = 0;

	if (strcmp(path + strlen(u->dir) + 1, e->path))
		return gn_fail(err, -EBADMSG, "the path %.200s could leave the archive's directory", e->path);
	if (!S_ISREG(e->mode) || e->hard_link || e->sparse)
		return gn_fail(err, -EBADMSG, "%.200s is not a regular file", e->path);
	int r = gn_mkdir_above(path, &directories, err);
	const uint64_t cost = GN_MIN(e->size, UNPACKED_MAX) + (directories + UINT64_C(1)) * BLOCK;

	if (r || cost > u->room || u->sums.n > SUMS_MAX)
		return r
			       ?: gn_fail(err, -EDQUOT,
					  "its files need more than 16 GiB, or half of the free space");
	u->room -= cost;
	GN_CLEANUP(gn_close_p)
	int fd = open(path, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, e->mode & S_IXUSR ? 0755 : 0644);

	if (fd < 0)
		return gn_fail(err, -errno, "cannot create %.200s: %m", e->path);
	r = gn_tar_extract(tar, fd, err) ?: gn_sha256_of_file(fd, (off_t)e->size, &digest);
	if (r)
		return r;
	futimens(fd, (struct timespec[]){ e->mtime, e->mtime }); /* for make(1) */
	fflush(u->sums.f);
	u->is_verified =
		!strcmp(e->path, SUMS) && !strcmp(digest.text, gn_sha256_of(u->sums.text, u->sums.n).text);
	fprintf(u->sums.f, "%s  %s\n", digest.text, e->path);
	return 0;
}

/* Links come last. The one to the project cannot lead outside, because the inputs have only normal paths. */
static int finish_unpacking(const char *dir, const char *digest, struct gn_err *err)
{
	GN_CLEANUP(gn_inputs_done) struct gn_inputs inputs = { 0 };
	GN_CLEANUP(gn_close_p) int fd = open(dir, O_PATH | O_CLOEXEC);

	if (gn_inputs_read(dir, &inputs))
		return gn_fail(err, -EBADMSG, "its file \"" GN_INPUTS_FILE "\" is missing or damaged");
	GN_CLEANUP(gn_free_p)
	char *project = gn_format("%s/" GN_ARCHIVE_ROOT "%s", dir, gn_inputs_fact(&inputs, "project"));
	const int r = gn_mkdir_parents(project, err);

	return !r && (symlinkat(project + strlen(dir) + 1, fd, "project") || symlinkat(digest, fd, ORIGIN))
		       ? gn_fail(err, -errno, "cannot create a link: %m")
		       : r;
}

static int unpack(const char *file, const char *dir, const char *digest, struct gn_err *err)
{
	GN_CLEANUP(gn_close_p) int fd = open(file, O_RDONLY | O_CLOEXEC);
	struct statvfs fs = { 0 };

	statvfs(dir, &fs);
	struct unpacking u = { dir, .room = GN_MIN(UNPACKED_MAX, (uint64_t)fs.f_bavail * fs.f_frsize / 2) };

	gn_string_begin(&u.sums);
	const int r = gn_tar_load(err)
			      ?: gn_tar_read((struct gn_blob){ fd, 0, (uint64_t)lseek(fd, 0, SEEK_END) },
					     (struct gn_tar_options){ UNPACKED_MAX, -1 }, unpack_entry, &u,
					     NULL, err);

	free(gn_string_finish(&u.sums));
	if (!r && !u.is_verified)
		return gn_fail(err, -EBADMSG, "it is damaged, because its files do not match its " SUMS);
	return r ?: finish_unpacking(dir, digest, err);
}

bool gn_is_archive(const char *name)
{
	struct stat st;

	return !fnmatch("*.@(tgz|tar?(.gz|.xz|.zst))", name, FNM_EXTMATCH) &&
	       (stat(name, &st) || !S_ISDIR(st.st_mode));
}

int gn_archive_unpack(const char *file, char **ret, struct gn_err *err)
{
	const char *base = basename(file), *suffix = strstr(base, ".tar") ?: strrchr(base, '.');
	const char *dir = *ret = gn_format("%.*s.unpacked", (int)(suffix - base), base);
	GN_CLEANUP(gn_free_p)
	char *origin = gn_format("%s/" ORIGIN, dir), *work = gn_format("%s.XXXXXX", dir);
	struct gn_sha256 earlier = { "" }, digest = gn_input_digest(file);
	struct gn_err why = { "cannot read what was unpacked" };

	if (!*digest.text)
		return gn_fail(err, -EINVAL, "cannot read %s: %s", file, strerror(errno));
	if (readlink(origin, earlier.text, GN_SHA256_DIGITS) > 0 && !strcmp(earlier.text, digest.text))
		return 0;
	if (!access(dir, F_OK))
		return gn_fail(err, -EINVAL, "%s exists, and is not from %s; rename or remove it", dir, file);
	if (!mkdtemp(work))
		return gn_fail(err, -errno, "cannot create %s: %m; change to a directory of your own", dir);
	int r = unpack(file, work, digest.text, &why);

	if (!r && rename(work, dir))
		r = gn_fail(&why, -errno, "cannot create %s: %m", dir);
	if (!r)
		return 0;
	gn_tree_remove(work);
	gn_make_printable(why.text);
	if (r == -EBADMSG)
		return gn_fail(err, -EINVAL, "%s is refused: %s; get a new archive from gossipnet pack", file,
			       why.text);
	return gn_fail(err, r, "cannot unpack %s: %s", file, why.text);
}
