/* SPDX-License-Identifier: MIT */
/* Carries the result directory of a run, or the logs of a failed run, in a worker's answer. */
#include <string.h>

#include "remote/job/job.h"
#include "util/log.h"

enum { LOGS_MAX = 4 << 20 /* bytes */ };

/* The files of a result directory that are sent back. The receiver has the topology and generates the HTML
 * report itself. */
static const char *const result_files[] = { "run.db",	     "run.db-wal", "log",
					    GN_CAPTURE_FILE, "nodes",	   "SHA256SUMS" };

int gn_job_add_result(struct gn_envelope_writer *p, const char *directory, struct gn_err *err)
{
	int r = 0;

	for (size_t i = 0; !r && i < GN_ARRAY_LEN(result_files); i++) {
		GN_CLEANUP(gn_free_p) char *from = gn_format("%s/%s", directory, result_files[i]);

		if (i == 0 || !access(from, F_OK))
			r = gn_envelope_add_tree(p, result_files[i], from, err);
	}
	if (!r && strlen(p->omitted) > strlen(directory))
		json_object_set_new(p->head, "omitted", json_string(p->omitted + strlen(directory) + 1));
	return r;
}

int gn_job_pack_result(const char *directory, int status, const char *why, struct gn_buffer *ret,
		       struct gn_err *err)
{
	GN_CLEANUP(gn_envelope_writer_done)
	struct gn_envelope_writer p = {
		.head = json_pack("{si so*}", "status", status, "why", json_string(why)), .max = GN_ANSWER_MAX
	};
	const int r = gn_job_add_result(&p, directory, err);

	return r ? r : gn_envelope_finish(&p, ret, err);
}

/* Add the logs, and skip those that do not fit. Return: true if none was skipped. */
static bool add_logs(struct gn_envelope_writer *p, const char *directory)
{
	GN_CLEANUP(gn_free_p) char *log = gn_format("%s/log", directory);
	GN_CLEANUP(gn_free_p) char *nodes = gn_format("%s/nodes", directory);
	const bool has_log = !gn_envelope_add(p, "log", log, NULL);

	p->skip_large_files = true;
	return (access(nodes, F_OK) || !gn_envelope_add_tree(p, "nodes", nodes, NULL)) && has_log &&
	       !p->n_skipped;
}

void gn_job_pack_logs(const char *directory, struct gn_buffer *ret)
{
	GN_CLEANUP(gn_envelope_writer_done)
	struct gn_envelope_writer p = { .head = json_object(), .max = LOGS_MAX };
	const bool complete = add_logs(&p, directory);

	if (!p.contents.n || json_object_set_new(p.head, "incomplete", json_boolean(!complete)))
		return;
	p.max *= 2; /* leaves room for the header */
	gn_envelope_finish(&p, ret, NULL);
}

static bool is_result_file(const char *path)
{
	GN_CLEANUP(gn_free_p) char *normalized = gn_path_in_root("", path);

	for (size_t i = 0; i < GN_ARRAY_LEN(result_files); i++)
		if (!strcmp(normalized + 1, result_files[i]))
			return true;
	return !strncmp(normalized, "/nodes/", strlen("/nodes/"));
}

int gn_job_unpack_result(const struct gn_envelope *answer, const char *directory, struct gn_err *err)
{
	json_t *files = json_object_get(answer->head, "files");

	for (void *i = json_object_iter(files); i; i = json_object_iter_next(files, i))
		if (!is_result_file(json_object_iter_key(i)))
			return gn_fail(err, -EBADMSG, "the worker's result contains the unexpected file %s",
				       json_object_iter_key(i));
	if (gn_json_get_bool(answer->head, "incomplete"))
		gn_log(GN_LOG_WARNING,
		       "the worker left out some files of the failed run, because it sends at most %d MiB",
		       LOGS_MAX >> 20);
	if (json_is_string(json_object_get(answer->head, "omitted")))
		gn_log(GN_LOG_WARNING,
		       "the result lacks %.200s, because a worker returns only regular files and directories",
		       gn_json_get_str(answer->head, "omitted"));
	return gn_envelope_unpack(answer, directory, err);
}

int gn_job_unpack_into(const struct gn_envelope *answer, const struct gn_result_dir *f, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *log = gn_format("%s/log", f->path);

	if (json_object_get(json_object_get(answer->head, "files"), "/log"))
		unlink(log);
	const int r = gn_job_unpack_result(answer, f->path, err);

	gn_result_dir_chown(f);
	return r;
}
