/* SPDX-License-Identifier: MIT */
#include "hunt/watch.h"

#include <fcntl.h>
#include <signal.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>

#include "judge/judge.h"
#include "live/roles/start.h"
#include "metrics/derive.h"
#include "study/outcome.h"
#include "topo/load/inputs.h"
#include "util/proc.h"
#include "util/save.h"

#define CHECK_INTERVAL GN_SEC
#define INTERRUPT      SIGTERM /* a hunt in the background of a script ignores SIGINT */

/* ---- the programs ---- */

static int note_file(void *watch, const char *name GN_UNUSED, const char *path)
{
	struct gn_watch *w = watch;

	for (size_t i = 0; path && i < w->n_files; i++)
		if (!strcmp(w->files[i], path))
			return 0;
	if (path)
		*GN_APPEND(w->files, w->n_files, w->cap_files) = gn_strdup(path);
	return 0;
}

/* The path of a container's executable leads to another file here. run.db identifies its image instead. */
static int note_executables(void *watch, pid_t pid)
{
	GN_CLEANUP(gn_free_p) char *link = gn_format("/proc/%d/exe", (int)pid);
	char path[PATH_MAX] = "";
	struct stat its, here;

	if (readlink(link, path, sizeof(path) - 1) > 0 && !stat(link, &its) && !stat(path, &here) &&
	    its.st_dev == here.st_dev && its.st_ino == here.st_ino)
		note_file(watch, NULL, path);
	gn_proc_visit_children(pid, note_executables, watch);
	return 0;
}

static int write_digests(const void *watch, FILE *out, struct gn_err *err GN_UNUSED)
{
	const struct gn_watch *w = watch;

	for (size_t i = 0; i < w->n_files; i++) {
		GN_CLEANUP(gn_close_p) int fd = open(w->files[i], O_RDONLY | O_NONBLOCK | O_CLOEXEC);
		struct gn_sha256 digest;
		struct stat st;

		if (!fstat(fd, &st) && S_ISREG(st.st_mode) && !gn_sha256_of_file(fd, st.st_size, &digest))
			fprintf(out, "%s  %.*s\n", digest.text, (int)strcspn(w->files[i], "\n"), w->files[i]);
	}
	return 0;
}

int gn_watch_save_digests(struct gn_watch *w, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *path = gn_format("%s/SHA256SUMS", w->dir);

	gn_topology_inputs(w->topology, &(struct gn_input_visitor){ note_file, w });
	return gn_save(path, write_digests, w, err);
}

/* ---- the end of the run ---- */

/* Without this, a run in progress seems to end with its latest row, and a lasting disturbance seems brief. */
static const char pretend_end[] =
	"CREATE TEMP TABLE meta AS SELECT * FROM main.meta UNION ALL VALUES ('ended_ns', ?), ('end_is_proposed', 1)";

/* Open the result as it would be if the run ended now. The caller closes *@ret even after a failure. */
static int open_snapshot(const struct gn_watch *w, sqlite3 **ret, struct gn_err *err)
{
	const int64_t now = (int64_t)(gn_now() - w->control->start);
	int r = gn_result_open(w->dir, ret, err);

	/* In a transaction, all queries see the same rows. */
	r = r ? r : gn_db_execute(*ret, "BEGIN", GN_NO_ARGS, err);
	r = r ? r : gn_db_execute(*ret, pretend_end, GN_ROW(gn_integer(now)), err);
	return r ? r : gn_run_derive_missing(*ret, err);
}

/* Look for a broken decisive property. Return: whether every check `eventually` passes so far. */
static bool judge_so_far(struct gn_watch *w)
{
	const struct gn_topology *t = w->topology;
	GN_CLEANUP(gn_db_close_p) sqlite3 *db = NULL;
	bool has_recovered = w->subject->undo == GN_NONE || w->control->is_ready;
	struct gn_err ignored;
	int r = open_snapshot(w, &db, &ignored);

	for (uint32_t i = 0; !r && w->broken == GN_NONE && i < t->n_checks; i++) {
		const uint32_t property = w->subject->first_check + i;
		const bool is_decisive = w->decisive >> property & 1;
		struct gn_judgment j = { GN_CHECK_PASSED, "" };

		if (t->checks[i].eventual == GN_EVENTUALLY_READY) /* run.db has no record of it yet */
			has_recovered &= w->control->is_ready;
		else if (is_decisive || t->checks[i].kind->claim == GN_CLAIM_EVENTUALLY)
			r = gn_judge_check(t, &t->checks[i], db, GN_AS_EXECUTED, &j, &ignored);
		if (!r && is_decisive && j.outcome == GN_CHECK_FAILED) {
			w->broken = property;
			gn_fail(&w->reason, 0, "%s", j.why);
		}
		has_recovered &= is_decisive || j.outcome == GN_CHECK_PASSED;
	}
	return !r && has_recovered;
}

static void poll_run(void *watch, pid_t pid)
{
	struct gn_watch *w = watch;
	const gn_time start = w->control->start, now = gn_now();

	if (!start || now < start || w->control->ends || w->broken != GN_NONE)
		return;
	if (w->notes_executables && now >= w->next_scan) {
		note_executables(w, pid);
		w->next_scan = now + CHECK_INTERVAL + (now - start); /* most programs start early */
	}
	const bool may_end = now >= start + w->duration;

	if (now < w->next_check || now >= start + w->topology->duration || !(may_end || w->decisive))
		return;
	const bool has_recovered = judge_so_far(w);

	/* An orderly end would wait for final reads, which the faults in effect may block. */
	if (w->broken != GN_NONE)
		kill(pid, INTERRUPT);
	w->control->ends = may_end && has_recovered;
	w->has_waited |= may_end && !has_recovered;
	w->next_check = gn_now() + CHECK_INTERVAL;
}

static void probe_run(void *watch, pid_t pid)
{
	struct gn_watch *w = watch;
	struct gn_err why;
	const int r = w->has_probed ? -EAGAIN
				    : gn_probe(w->space, w->dir, w->probe,
					       w->space->environment.is_repeatable, &w->pace, &why);

	if (r == -EAGAIN)
		return;
	if (r)
		w->reason = why;
	w->has_probed = true;
	w->has_timed_out = r == -ETIMEDOUT;
	if (!w->control->ends)
		kill(pid, INTERRUPT);
}

int gn_watch_run(struct gn_watch *w, struct gn_err *err)
{
	const struct gn_subject *s = w->subject;

	w->broken = GN_NONE;
	w->control =
		mmap(NULL, sizeof(*w->control), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
	if (w->control == MAP_FAILED)
		return gn_fail(err, -ENOMEM, "out of memory");
	w->control->ends_at_crash = s->crash != GN_NONE && !s->metric;
	struct gn_live_options o = s->options.original ? *s->options.original : (struct gn_live_options){ 0 };

	o.topology = w->topology;
	o.output = w->dir;
	o.kernel = s->options.kernel;
	o.shaper = s->options.shaper ?: o.shaper;
	o.trust = s->options.trust;
	o.wanted = (struct gn_result_options){ .quiet = true, .no_report = true };
	o.control = w->control;
	o.replay.is_stepped = w->probe;
	o.context = w;
	const int r = gn_study_run_live(&o, w->probe ? probe_run : poll_run, err);

	w->needs_real_disk = w->control->needs_real_disk;
	munmap(w->control, sizeof(*w->control));
	return r;
}

void gn_watch_done(struct gn_watch *w)
{
	while (w->n_files)
		free(w->files[--w->n_files]);
	free(w->files);
	gn_space_free(w->space);
}
