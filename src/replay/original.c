/* SPDX-License-Identifier: MIT */
#include "replay/original.h"

#include <libgen.h>
#include <stdarg.h>
#include <string.h>

#include "config/relocation.h"
#include "live/node/container/container.h"
#include "live/node/user.h"
#include "live/uml/virtual_kernel.h"
#include "replay/archive.h"
#include "store/directory.h"
#include "store/reader.h"
#include "store/tree.h"
#include "topo/load/load.h"
#include "util/log.h"
#include "util/printable.h"
#include "util/version.h"

enum { CHANGES_MAX = 20 }; /* lines */

static const char *source_of(const void *inputs, const char *path)
{
	const struct gn_run_input *in = gn_inputs_find(inputs, path);

	return in ? in->source : NULL;
}

int gn_original_open(const char *name, struct gn_original *ret, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *unpacked = NULL;
	int r = gn_is_archive(name) ? gn_archive_unpack(name, &unpacked, err) : 0;

	r = r ?: gn_result_dir_find(unpacked ?: name, &ret->dir, err) ?: gn_result_open(ret->dir, &ret->db, err);
	if (r)
		return r;
	if (!gn_run_meta_is(ret->db, "time", "virtual"))
		return gn_fail(
			err, -EINVAL,
			"%s did not run in virtual time, so it cannot be replayed; look for the same failure "
			"with gossipnet run --virtual-time and several seeds",
			ret->dir);
	if (!gn_run_meta_is(ret->db, "system_calls_digest", NULL))
		return gn_fail(err, -EINVAL, "%s is incomplete; replay a run that has reached its end",
			       ret->dir);
	gn_yaml_relocate(source_of, &ret->view.now);
	r = gn_view_open(ret->dir, &ret->view, err);
	if (!r && *ret->view.archive && gn_ends_with(ret->dir, ".unpacked"))
		gn_log(GN_LOG_INFO,
		       "the programs come from %s/project; %zu of the files that they read %s changed",
		       ret->dir, ret->view.n_changes, ret->view.n_changes == 1 ? "has" : "have");
	return r;
}

/* Return the release of Linux on which the result in @dir ran, or NULL if the machine lacks that kernel. The
 * caller frees it. */
static char *original_release(const char *dir)
{
	GN_CLEANUP(gn_db_close_p) sqlite3 *db = NULL;
	GN_CLEANUP(gn_free_p) char *kernel = NULL;
	char release[128];

	if (gn_result_open(dir, &db, NULL) || !gn_run_meta(db, "kernel", release, sizeof(release)))
		return NULL;
	if (!gn_virtual_kernel_find(release, &kernel, NULL))
		return gn_strdup(release);
	gn_make_printable(release);
	if (!gn_virtual_kernel_find(NULL, &kernel, NULL))
		gn_log(GN_LOG_WARNING,
		       "%s ran on Linux %s, but the replay uses %s and may differ; to get the same kernel, run "
		       "\"make kernel LINUX=%s\"",
		       dir, release, kernel, strchr(release, '+') ? "PATH-OF-ITS-SOURCE" : release);
	return NULL;
}

/* Return the directory for a replay of the result in @dir, or NULL. The caller frees it. */
static char *default_output(const char *dir, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *usual = gn_format("%s/replay", dir);
	GN_CLEANUP(gn_free_p)
	char *other = gn_format("%s/gossipnet-replay.XXXXXX", getenv("TMPDIR") ?: "/tmp");
	const int error = access(dir, W_OK) ? errno : 0;

	if (!error)
		gn_tree_remove(usual);
	if (!error && access(usual, F_OK))
		return gn_steal_ptr(&usual);
	gn_fail(err, 0, "cannot write %s: %s; use -o DIR to choose a directory", usual,
		strerror(error ?: EACCES));
	if (!mkdtemp(other))
		return NULL;
	gn_log(GN_LOG_ERROR, "warning: %s other than %s", err->text, other); /* even with --quiet */
	return gn_steal_ptr(&other);
}

static bool has_bind_mounts(const struct gn_topology *t)
{
	for (uint32_t v = 0; v < t->n_nodes; v++)
		for (uint32_t i = 0; gn_container_of(t, v) && i < gn_container_of(t, v)->n_volumes; i++)
			if (gn_container_of(t, v)->volumes[i].type == GN_VOLUME_BIND)
				return true;
	return false;
}

int gn_original_prepare(struct gn_original *o, const char *output, bool trust, struct gn_err *err)
{
	struct gn_err why;

	o->output = output ? gn_strdup(output) : default_output(o->dir, &why);
	if (!o->output)
		return gn_fail(err, -EACCES, "%s", why.text);
	o->release = original_release(o->dir);
	o->run = (struct gn_live_options){ o->topology,
					   o->output,
					   GN_VIRTUAL_KERNEL,
					   .trust = trust,
					   .kernel_release = o->release,
					   .inputs = o->view.now.n ? &o->view.now : NULL };
	if (gn_run_meta_is(o->db, "shaper", "user") && gn_run_meta_is(o->db, "shaper_reason", ""))
		o->run.shaper = "user"; /* the original had that option */
	if (has_bind_mounts(o->topology) && strcmp(o->dir, gn_inputs_fact(&o->view.then, "result")))
		gn_log(GN_LOG_INFO,
		       "bind mounts have the files of the original, even in a copy of its project");
	gn_containers_adopt(*o->view.archive ? o->dir : NULL);
	return *o->view.archive ? 0 : gn_containers_recall(o->topology, o->dir, trust, err);
}

/* ---- what has changed ---- */

struct changes {
	FILE *out;
	unsigned n;
};

GN_PRINTF(2, 3) static void print_change(struct changes *c, const char *fmt, ...)
{
	char line[1024];
	va_list ap;

	va_start(ap, fmt);
	vsnprintf(line, sizeof(line), fmt, ap);
	va_end(ap);
	gn_make_printable(line);
	if (++c->n <= CHANGES_MAX)
		fprintf(c->out, "changed: %s\n", line);
}

static void compare_fact(struct changes *c, const char *what, const char *then, const char *now)
{
	if (*then && *now && strcmp(then, now))
		print_change(c, "%s, from %.*s to %.*s", what, (int)strcspn(then, "\n"), then,
			     (int)strcspn(now, "\n"), now);
}

static void print_facts(struct changes *c, const struct gn_original *o, const struct gn_inputs *used)
{
	const struct gn_view *v = &o->view;
	const char *topology = gn_inputs_fact(&v->then, "topology");
	char build[128] = "";

	gn_run_meta(o->db, "build", build, sizeof(build));
	compare_fact(c, "the version of gossipnet", *build ? build : "an unknown one", gn_exact_version);
	if (!v->then.n)
		print_change(
			c, "possibly the user or a file at the original's paths, which it has not recorded");
	if (*topology && used->n && !strcmp(build, gn_exact_version) &&
	    strcmp(topology, gn_inputs_fact(used, "topology")))
		print_change(c, "%s/topology.yaml has other contents", o->dir);
	compare_fact(c, "the build of the kernel", gn_inputs_fact(&v->then, "kernel"),
		     gn_inputs_fact(used, "kernel"));
	compare_fact(c, "the processor", gn_inputs_fact(&v->then, "processor"),
		     gn_inputs_fact(used, "processor"));
}

/* These changes are hidden from the programs. */
static void print_hidden(struct changes *c, const struct gn_original *o)
{
	const struct gn_view *v = &o->view;
	const struct gn_sha256 origin = gn_input_digest(v->origin);
	const struct gn_program_user u = gn_invoking_user();
	GN_CLEANUP(gn_free_p) char *user = gn_format("%u:%u", u.uid, u.gid);
	GN_CLEANUP(gn_free_p) char *project = gn_strdup(v->project);
	const char *parent = dirname(project);

	compare_fact(c, "the user (which the programs do not see)", gn_inputs_fact(&v->then, "user"), user);
	compare_fact(c, "the directory of the project", v->project, *v->archive ? "" : v->present);
	if (*origin.text && strcmp(origin.text, gn_inputs_fact(&v->then, "origin_digest")))
		print_change(c, "%s, which a replay does not use; edit %s/topology.yaml instead", v->origin,
			     o->dir);
	for (size_t i = 0; !*v->archive && !gn_is_below(v->present, parent) && i < v->now.n; i++) {
		const struct gn_run_input *in = &v->now.all[i];

		if (gn_input_has_contents(in) && gn_is_below(in->source, parent)) {
			print_change(c,
				     "the project has left %s, but still gets files from there, such as %s",
				     parent, in->source);
			break;
		}
	}
}

/* Name the first entry in which two sorted listings differ. */
static void compare_listings(struct changes *c, const char *dir, const char *then, const char *now)
{
	for (size_t n; then[n = strcspn(then, "/")] && !strncmp(then, now, n + 1); now += n + 1)
		then += n + 1;
	const bool is_new = !*then || (*now && strcmp(now + 1, then + 1) < 0);
	const char *name = (is_new ? now : then) + 1;

	if (*then || *now)
		print_change(c, "the names in the directory %s, beginning with the %s entry %.*s", dir,
			     is_new ? "new" : "missing", (int)strcspn(name, "/"), name);
}

/* Results and logs keep appearing in a project, so a listing is worth naming only if nothing else explains a
 * difference. */
static void print_files(struct changes *c, const struct gn_view *v, const struct gn_inputs *used,
			bool differs)
{
	const unsigned before = c->n;

	for (int in_project = 1; in_project >= 0; in_project--)
		for (size_t i = 0; i < v->then.n; i++) {
			const struct gn_run_input *in = &v->now.all[i],
						  *seen = gn_inputs_find(used, in->path);

			if (v->changes[i] && gn_is_below(in->path, v->project) == in_project &&
			    (!used->n || (seen && seen->mode == in->mode)))
				print_change(c, "%s %s", in->source, v->changes[i]);
		}
	const bool is_unexplained = differs && c->n == before;

	if (is_unexplained)
		compare_fact(c, "the system whose libraries gossipnet's clients use",
			     gn_inputs_fact(&v->then, "system"), gn_inputs_fact(used, "system"));
	for (size_t i = 0; i < used->n; i++) {
		const struct gn_run_input *now = &used->all[i], *then = gn_inputs_find(&v->then, now->path);
		const bool was_read = then && then->flags & GN_INPUT_READ;

		if (*v->archive && gn_input_has_contents(now) && !was_read &&
		    !gn_is_below(now->source, v->archive))
			print_change(c, "%s is not in the archive, and came from this machine", now->path);
		if (is_unexplained && was_read && S_ISDIR(now->mode) && now->flags & GN_INPUT_READ)
			compare_listings(c, now->source, then->data, now->data);
	}
}

unsigned gn_original_print_changes(const struct gn_original *o, const char *replay, FILE *out)
{
	GN_CLEANUP(gn_inputs_done) struct gn_inputs used = { 0 };
	GN_CLEANUP(gn_db_close_p) sqlite3 *db = NULL;
	struct changes c = { .out = out };
	char digest[32];

	if (gn_inputs_read(replay, &used))
		used.n = 0;
	print_hidden(&c, o);
	const unsigned harmless = c.n;

	print_facts(&c, o, &used);
	print_files(&c, &o->view, &used,
		    !gn_result_open(replay, &db, NULL) &&
			    gn_run_meta(db, "system_calls_digest", digest, sizeof(digest)) &&
			    !gn_run_meta_is(o->db, "system_calls_digest", digest));
	if (c.n > CHANGES_MAX)
		fprintf(out, "changed: %u more files\n", c.n - CHANGES_MAX);
	return c.n - harmless;
}

void gn_original_done(struct gn_original *o)
{
	gn_topology_free(o->topology);
	gn_yaml_relocate(NULL, NULL);
	gn_containers_adopt(NULL);
	gn_view_done(&o->view);
	gn_db_close_p(&o->db);
	free(o->dir);
	free(o->output);
	free(o->release);
}
