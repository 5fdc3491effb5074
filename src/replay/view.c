/* SPDX-License-Identifier: MIT */
#include "replay/view.h"

#include <limits.h>
#include <string.h>

#include "util/log.h"

#define TEXT(v, ...) gn_arena_format(&(v)->now.arena, __VA_ARGS__)

/* ---- finding the project ---- */

static bool cut_last_name(char *path)
{
	char *slash = strrchr(path, '/');

	if (slash)
		*slash = '\0';
	return slash;
}

/* Return whether @dir has one of the files that the original has read in its project. */
static bool has_project(struct gn_view *v, const char *dir)
{
	bool needs_files = false;
	struct stat st;

	for (const struct gn_run_input *in = v->then.all; in < v->then.all + v->then.n; in++) {
		if (!gn_input_has_contents(in) || !gn_is_below(in->path, v->project))
			continue;
		GN_CLEANUP(gn_free_p) char *path = gn_format("%s%s", dir, in->path + strlen(v->project));

		if (!stat(path, &st) &&
		    S_ISREG(st.st_mode)) /* results/NAME often has the name of a program */
			return true;
		needs_files = true;
	}
	return !needs_files && !strcmp(dir, v->project);
}

/* The project lies where it did relative to some directory above the result. That directory is unknown,
 * because hunts and users also move a result within its project. */
static int find_project(struct gn_view *v, const char *result, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *top = gn_strdup(v->project), *above = gn_strdup(result);
	GN_CLEANUP(gn_free_p) char *here = getcwd(NULL, 0);
	bool is_found = false;

	while (*top && !gn_is_below(gn_inputs_fact(&v->then, "result"), top))
		cut_last_name(top);
	while (!is_found && cut_last_name(above))
		is_found = has_project(v, v->present = TEXT(v, "%s%s", above, v->project + strlen(top)));
	if (is_found && gn_is_below(result, v->present))
		return 0;
	/* A result outside its project belongs to the copy in which the user works. */
	if (here && has_project(v, here))
		v->present = TEXT(v, "%s", here);
	else if (!is_found)
		v->present = v->project;
	if (access(v->present, F_OK) && !has_project(v, v->present))
		return gn_fail(
			err, -EINVAL,
			"%s needs the files of its project %s, which is gone or inaccessible; run this command in a copy of that "
			"directory, or ask for an archive from gossipnet pack",
			result, v->project);
	if (v->present == v->project && !gn_is_below(result, top) && !access(v->project, F_OK))
		gn_log(GN_LOG_ERROR, /* even with --quiet */
		       "warning: no copy of the project lies near %s, so the programs get the files of %s",
		       result, v->project);
	return 0;
}

const char *gn_view_own_project(struct gn_view *v)
{
	GN_CLEANUP(gn_free_p) char *here = getcwd(NULL, 0);

	for (const char *tail = v->project; here && *v->archive && *tail;) {
		tail = strchrnul(tail + 1, '/');
		const char *dir = TEXT(v, "%s%s", here, tail);

		if (has_project(v, dir))
			return dir;
	}
	return v->present;
}

/* A program can also use a neighbor of its directory, such as ../bin, which has moved along with it. */
static const char *moved_path(struct gn_view *v, const char *path)
{
	GN_CLEANUP(gn_free_p) char *from = gn_strdup(v->project), *to = gn_strdup(v->present);

	while (*from && *to && !gn_is_below(path, from) && !strcmp(strrchr(from, '/'), strrchr(to, '/'))) {
		cut_last_name(from);
		cut_last_name(to);
	}
	return *from && gn_is_below(path, from) ? TEXT(v, "%s%s", to, path + strlen(from)) : path;
}

/* ---- comparing the inputs ---- */

/* Take the present state @st of @in if it differs. Return: the change, or NULL. */
static const char *adopt(struct gn_view *v, struct gn_run_input *in, const struct stat *st)
{
	const bool is_elsewhere = strcmp(in->path, in->source), had_contents = gn_input_has_contents(in);
	const unsigned mode = in->mode, kept_bits = S_ISREG(mode) ? S_IFMT | S_IXUSR : S_IFMT;
	const bool has_same_mode = !((mode ^ st->st_mode) & kept_bits);
	char data[PATH_MAX] = "";

	if (S_ISLNK(st->st_mode))
		readlink(in->source, data, sizeof(data) - 1);
	if (S_ISREG(st->st_mode) && had_contents && !*strcpy(data, gn_input_digest(in->source).text))
		return TEXT(v, "cannot be read: %s", strerror(errno));
	const bool has_same_data =
		had_contents || S_ISLNK(mode)
			? !strcmp(data, in->data)
			: !S_ISREG(mode) || (in->size == st->st_size &&
					     (is_elsewhere || in->mtime == gn_input_mtime(st)));

	if (has_same_mode && has_same_data)
		return NULL;
	if (!has_same_mode) /* the programs have the original's user, who may not own the file */
		in->mode = st->st_mode | (st->st_uid == geteuid() ? (st->st_mode >> 6 & 5) * 011 : 0);
	in->size = S_ISDIR(st->st_mode) ? 0 : st->st_size;
	in->mtime = gn_input_mtime(st);
	in->data = TEXT(v, "%s", data);
	if (!mode || !in->mode)
		return mode ? "is missing" : "is new";
	return !has_same_mode  ? "has another type or mode"
	       : S_ISLNK(mode) ? "has another target"
	       : had_contents  ? "has other contents"
			       : "has another size or time";
}

/* Choose the source of @in. Return: the change, or NULL. */
static const char *locate(struct gn_view *v, struct gn_run_input *in)
{
	const char *self = gn_inputs_fact(&v->then, "gossipnet");
	const bool in_project = *v->project && gn_is_below(in->path, v->project);
	struct stat st = { 0 };

	in->source = *v->archive ? TEXT(v, "%s%s", v->archive, in->path) : moved_path(v, in->path);
	if (*v->archive || !in_project)
		in->flags |= GN_INPUT_FALLS_BACK;
	if (!*v->archive && S_ISDIR(in->mode))
		in->data = ""; /* a new file in a listing must reach the programs */
	if (!lstat(in->source, &st))
		return adopt(v, in, &st);
	/* An archive has only contents, and takes everything else from the list. */
	if (*v->archive && !gn_input_has_contents(in)) {
		in->source = S_ISREG(in->mode) ? in->path : in->source;
		return NULL;
	}
	if (!in_project && !lstat(in->source = in->path, &st))
		return adopt(v, in, &st);
	if ((errno == EACCES && !gn_input_has_contents(in)) || gn_is_below(v->project, in->path) ||
	    gn_is_below(self, in->path))
		return NULL;
	return errno == EACCES ? "cannot be read: Permission denied" : adopt(v, in, &st);
}

static int locate_all(struct gn_view *v, struct gn_err *err)
{
	struct gn_run_input *self = gn_inputs_find(&v->now, gn_inputs_fact(&v->now, "gossipnet"));
	GN_CLEANUP(gn_free_p) char *executable = realpath("/proc/self/exe", NULL);

	if (!executable)
		return gn_fail(err, -errno, "cannot find the gossipnet executable: %m");
	v->changes = gn_alloc(v->then.n, sizeof(*v->changes));
	for (size_t i = 0; i < v->then.n; i++) {
		struct gn_run_input *in = &v->now.all[i];

		if (in == self)
			in->source = TEXT(v, "%s", executable);
		else if (*in->path == '/')
			v->n_changes += !!(v->changes[i] = locate(v, in));
	}
	/* An edited program may look for more than the original found, and Python does so in listings. */
	for (struct gn_run_input *in = v->now.all; *v->archive && in < v->now.all + v->now.n; in++)
		if (!*in->data ||
		    (v->n_changes && !gn_is_below(in->path, v->project) && !gn_is_below(in->path, "/etc")))
			in->flags |= GN_INPUT_LISTS_MACHINE;
	if (!*v->archive)
		v->origin = moved_path(v, gn_inputs_fact(&v->then, "origin"));
	gn_inputs_find(&v->now, "archive")->data = v->archive;
	return 0;
}

int gn_view_open(const char *result, struct gn_view *v, struct gn_err *err)
{
	const int r = gn_inputs_read(result, &v->then);
	const char *root = TEXT(v, "%s/" GN_ARCHIVE_ROOT, result);

	if (access(root, F_OK) && gn_ends_with(result, ".unpacked/replay"))
		root = TEXT(v, "%s/../" GN_ARCHIVE_ROOT, result);
	v->archive = access(root, F_OK) ? gn_inputs_fact(&v->then, "archive") : root;
	v->present = v->project = gn_inputs_fact(&v->then, "project");
	v->origin = "";
	if (r == -ENOENT && !*v->archive)
		return 0;
	if (r || !gn_inputs_find(&v->then, "archive"))
		return gn_fail(err, -EINVAL,
			       "%s/" GN_INPUTS_FILE ": %s; get the result again, or make a new run", result,
			       r && r != -EBADMSG ? strerror(-r) : "the file is damaged");
	v->now.all = gn_memdup(v->then.all, v->then.n * sizeof(*v->then.all));
	v->now.n = v->now.cap = v->then.n;
	if (*v->archive && *v->project)
		v->present = TEXT(v, "%s%s", v->archive, v->project);
	return (*v->archive || !*v->project ? 0 : find_project(v, result, err)) ?: locate_all(v, err);
}

void gn_view_done(struct gn_view *v)
{
	gn_inputs_done(&v->then);
	gn_inputs_done(&v->now);
	free(v->changes);
}
