/* SPDX-License-Identifier: MIT */
/* The cluster's side of the spool directory's job queue: a job arrives as a record, a task claims and
 * executes it, and its answer leaves as a record. */
#include "remote/batch/spool.h"

#include <dirent.h>
#include <limits.h>
#include <string.h>

#include "remote/job/envelope.h"
#include "remote/job/execute.h"
#include "util/compat.h"
#include "util/save.h"
#include "util/signals.h"

enum { PATH_SIZE = 64 };

static const char *const stage_names[] = { "todo", "taken", "done", "failed" };

/* Format the path of the job queue file @f, relative to the working directory on the HPC cluster. Return:
 * @buf. */
static const char *path_of(const struct gn_spool_file *f, char buf[PATH_SIZE])
{
	snprintf(buf, PATH_SIZE, "%s/%u-%u-%u-%x", stage_names[f->stage], f->rank, f->first, f->n, f->task);
	return buf;
}

/* A file that is still being written has a suffix, so its name does not match. */
static bool read_name(const char *name, struct gn_spool_file *f)
{
	char more;

	return sscanf(name, "%9u-%9u-%9u-%8x%c", &f->rank, &f->first, &f->n, &f->task, &more) == 4;
}

static int by_rank(const void *a, const void *b)
{
	return (int)((const struct gn_spool_file *)a)->rank - (int)((const struct gn_spool_file *)b)->rank;
}

/* List the files of the job queue that are in the state @stage (todo, taken, done or failed), in execution
 * order. The caller frees the array *@ret. Return: the number of files, or -Exxx. */
static int list_files(enum gn_spool_stage stage, struct gn_spool_file **ret, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) struct gn_spool_file *files = NULL;
	DIR *d = opendir(stage_names[stage]);
	struct gn_spool_file file = { .stage = stage };
	size_t n = 0, cap = 0;

	if (!d)
		return gn_fail(err, -errno, "cannot open the spool directory %s: %m", stage_names[stage]);
	for (const struct dirent *e; (e = readdir(d));)
		if (read_name(e->d_name, &file))
			*GN_APPEND(files, n, cap) = file;
	closedir(d);
	if (n)
		qsort(files, n, sizeof(*files), by_rank);
	*ret = gn_steal_ptr(&files);
	return (int)n;
}

/* Atomically write the @n @bytes to the job queue file that @f identifies. */
static int save_file(const struct gn_spool_file *f, const char *bytes, size_t n, struct gn_err *err)
{
	char path[PATH_SIZE];
	const int r = gn_save_bytes(path_of(f, path), bytes, n);

	return r < 0 ? gn_fail(err, r, "cannot write the spool file %s: %s", path, strerror(-r)) : 0;
}

/* A record is a line "STAGE NAME SIZE", followed by SIZE bytes. */
int gn_spool_record_add(struct gn_buffer *to, const struct gn_spool_record *record, struct gn_err *err)
{
	char path[PATH_SIZE], line[2 * PATH_SIZE];

	snprintf(line, sizeof(line), "%u %s %zu\n", (unsigned)record->file.stage,
		 basename(path_of(&record->file, path)), record->n);
	if (!gn_buffer_add(to, line, strlen(line), SIZE_MAX) ||
	    !gn_buffer_add(to, record->bytes, record->n, SIZE_MAX))
		return gn_fail(err, -ENOMEM, "out of memory");
	return 0;
}

int gn_spool_record_next(const struct gn_buffer *from, size_t *at, struct gn_spool_record *ret,
			 struct gn_err *err)
{
	char name[PATH_SIZE], line[2 * PATH_SIZE] = "";
	const char *end = memccpy(line, from->text + *at, '\n', GN_MIN(from->n - *at, sizeof(line) - 1));
	const size_t start = end ? *at + (size_t)(end - line) : 0;
	unsigned stage;

	if (!end || sscanf(line, "%1u %63s %10zu", &stage, name, &ret->n) != 3 || stage >= GN_SPOOL_STAGES ||
	    !read_name(name, &ret->file) || ret->n > from->n - start)
		return gn_fail(err, -EBADMSG, "the list of spooled jobs was corrupted in transit");
	ret->file.stage = (enum gn_spool_stage)stage;
	ret->bytes = from->text + start;
	*at = start + ret->n;
	return 0;
}

/* ---- the login node (`gossipnet batch visit`), which stores new jobs and sends back answers ---- */

static int apply_records(struct gn_err *err)
{
	GN_CLEANUP(gn_buffer_done) struct gn_buffer input = { 0 };
	int r = gn_slurp(stdin, 1 << 30, &input.text, &input.n);
	struct gn_spool_record record;
	char path[PATH_SIZE];

	if (r < 0)
		return gn_fail(err, r, "cannot read standard input: %s", strerror(-r));
	for (size_t at = 0; !r && at < input.n && !(r = gn_spool_record_next(&input, &at, &record, err));) {
		if (record.n)
			r = save_file(&record.file, record.bytes, record.n, err);
		else if (unlink(path_of(&record.file, path)) < 0 && errno != ENOENT)
			r = gn_fail(err, -errno, "cannot remove the spool file %s: %m", path);
	}
	return r;
}

static int report_file(const struct gn_spool_file *f, struct gn_buffer *to, struct gn_err *err)
{
	GN_CLEANUP(gn_buffer_done) struct gn_buffer content = { 0 };
	const bool send_content = f->stage >= GN_SPOOL_DONE && to->n < GN_SPOOL_SYNC_MAX;
	char path[PATH_SIZE];
	const int r = send_content ? gn_job_read_file(path_of(f, path), &content, err) : 0;

	if (r < 0)
		return r == -ENOENT ? 0 : r;
	if (send_content && !content.n) /* the compute node crashed before the data reached the disk */
		return gn_spool_record_add(to, &(struct gn_spool_record){ *f, "?", 1 }, err);
	return gn_spool_record_add(to, &(struct gn_spool_record){ *f, content.text, content.n }, err);
}

/* List the stages in the order in which jobs move through them, so that no job is missed. */
int gn_spool_sync(struct gn_err *err)
{
	GN_CLEANUP(gn_buffer_done) struct gn_buffer output = { 0 };
	int r = apply_records(err);

	for (enum gn_spool_stage stage = GN_SPOOL_TODO; !r && stage < GN_SPOOL_STAGES; stage++) {
		GN_CLEANUP(gn_free_p) struct gn_spool_file *files = NULL;
		const int n = list_files(stage, &files, err);

		r = GN_MIN(n, 0);
		for (int i = 0; !r && i < n; i++)
			r = report_file(&files[i], &output, err);
	}
	return r < 0 ? r : gn_write_all(STDOUT_FILENO, output.text, output.n);
}

/* ---- a task of the array job, which executes jobs on a compute node ---- */

struct task {
	struct gn_job_options options;
	struct gn_signals signals;
	uint32_t id, jobs;
};

static bool should_continue(void *task)
{
	struct task *t = task;

	gn_signals_read(&t->signals);
	return t->signals.first == GN_NEVER;
}

/* A scheduler signals all processes of a task, and the job's process may receive its signal first. */
static bool is_terminating(struct task *t)
{
	if (should_continue(t))
		gn_wait_for(t->signals.fd, POLLIN, gn_now() + 100 * GN_MSEC);
	return !should_continue(t);
}

/* The file consists of the NUL-terminated message of @err and the @logs. */
static int save_failure(const struct gn_spool_file *f, const struct gn_buffer *logs, struct gn_err *err)
{
	GN_CLEANUP(gn_buffer_done) struct gn_buffer file = { 0 };

	if (!gn_buffer_add(&file, err->text, strlen(err->text) + 1, SIZE_MAX) ||
	    !gn_buffer_add(&file, logs->text, logs->n, SIZE_MAX))
		return gn_fail(err, -ENOMEM, "out of memory");
	return save_file(f, file.text, file.n, err);
}

/* Return: 0, or -Exxx if the job must be left to another task. */
static int execute_job(struct task *t, struct gn_spool_file f, struct gn_err *err)
{
	GN_CLEANUP(gn_buffer_done) struct gn_buffer job = { 0 }, answer = { 0 };
	char path[PATH_SIZE];
	const int r = gn_job_read_file(path_of(&f, path), &job, err);

	if (r < 0)
		return r;
	const enum gn_job_result ending = gn_job_run(&t->options, job.text, job.n, &answer, err);

	t->jobs++;
	f.stage = ending == GN_JOB_DONE ? GN_SPOOL_DONE : GN_SPOOL_FAILED;
	if (ending == GN_JOB_DONE)
		return save_file(&f, answer.text, answer.n, err);
	if (ending == GN_JOB_REFUSED)
		return gn_wrap(err, -ENOTSUP, "compute node %s refused a job", t->options.worker);
	if (is_terminating(t)) {
		gn_fail(err, -ECANCELED, "the task was canceled, or the walltime is too short");
		if (t->jobs > 1) /* only a job that had the whole walltime counts as a failed attempt */
			return -ECANCELED;
	}
	return save_failure(&f, &answer, err);
}

/* On NFS, rename(2) may report a failure although it succeeded; see BUGS in its manual page. */
static int claim_and_execute(struct task *t, struct gn_spool_file f, struct gn_err *err)
{
	char todo[PATH_SIZE], taken[PATH_SIZE];

	path_of(&f, todo);
	f.stage = GN_SPOOL_TAKEN;
	f.task = t->id;
	int r = rename(todo, path_of(&f, taken)) < 0 ? -errno : 0;

	if (r < 0 && access(taken, F_OK) < 0)
		return r == -ENOENT || r == -ESTALE
			       ? 0
			       : gn_fail(err, r, "cannot rename the spool file %s: %s", todo, strerror(-r));
	r = execute_job(t, f, err);
	if (r < 0)
		rename(taken, todo);
	else
		unlink(taken);
	return r;
}

static int read_layer(void *context GN_UNUSED, const char *digest, uint64_t at, struct gn_buffer *ret,
		      struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *path = gn_format(GN_SPOOL_LAYERS "/%s", digest);

	return gn_job_read_layer(path, at, ret, err);
}

/* Each directory listing is used for many jobs, because listing is slow on a cluster's file system. */
int gn_spool_task(bool trust, struct gn_err *err)
{
	char node[HOST_NAME_MAX + 1] = "";
	struct task t = { .signals = GN_SIGNALS_NONE, .id = arc4random() };
	const struct gn_cancel_check cancel = { should_continue, &t };
	int r = gn_signals_open(&t.signals, err);

	gethostname(node, sizeof(node) - 1);
	t.options = (struct gn_job_options){
		.worker = node, .trust = trust, .cancel = &cancel, .layers.read = read_layer
	};
	for (uint32_t before = UINT32_MAX; !r && t.jobs != before;) {
		GN_CLEANUP(gn_free_p) struct gn_spool_file *files = NULL;
		const int n = list_files(GN_SPOOL_TODO, &files, err);

		before = t.jobs;
		r = GN_MIN(n, 0);
		for (int i = 0; !r && i < n && should_continue(&t); i++)
			r = claim_and_execute(&t, files[i], err);
	}
	gn_signals_close(&t.signals);
	return r;
}
