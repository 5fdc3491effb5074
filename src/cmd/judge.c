/* SPDX-License-Identifier: MIT */
/* `gossipnet judge`: check a history that another tool recorded. */
#include <string.h>

#include "cmd/cmd.h"
#include "history/files/jepsen.h"
#include "report/isolation.h"
#include "report/service.h"
#include "util/text.h"

static int read_history_file(const char *path, char **ret, size_t *ret_n, struct gn_err *err)
{
	GN_CLEANUP(gn_fclose_p)
	FILE *f = strcmp(path, "-") ? fopen(path, "re") : fdopen(dup(STDIN_FILENO), "r");
	const int r = f ? gn_text_slurp(f, GN_HISTORY_FILE_MAX, ret, ret_n) : -errno;

	if (r == -EFBIG)
		return gn_fail(err, r, "%s: the file is larger than 1 GiB; divide the history by key", path);
	if (r == -EISDIR)
		return gn_fail(err, r, "%s is a directory; name a file such as history.edn", path);
	return r ? gn_fail(err, r, "cannot read %s: %s", path, strerror(-r)) : 0;
}

enum { JUDGE_HOLDS, JUDGE_VIOLATED, JUDGE_REFUSED, JUDGE_UNJUDGED };

/* Judge and release @file. Return: the exit status, and in @ret the summary to free(). */
static int judge_file(struct gn_history_file *file, const struct gn_options *o, char **ret)
{
	const enum gn_level level =
		o->isolation ? gn_level_named(o->isolation) : GN_LEVEL_STRICT_SERIALIZABLE;
	const char *initial = o->initial;
	struct gn_history *first = &file->histories->h;
	bool any[GN_FINDING_VIOLATED + 1] = { false };
	struct gn_string summary;
	FILE *f = gn_string_begin(&summary);
	const size_t all = strlen(initial ?: ""),
		     n = initial && file->has_numbers ? gn_decimal_length(initial, all) : all;

	if (initial && gn_history_intern(first, initial, n, &first->initial))
		gn_out_of_memory();
	for (const struct gn_file_history *x = file->histories; x < file->histories + file->n; x++)
		any[gn_is_transactional(x->h.model)
			    ? gn_isolation_judge(&x->h, level, f)
			    : gn_consistency_judge(&x->h, file->n > 1 ? x->set : NULL, f)] = true;
	*ret = gn_string_finish(&summary);
	gn_history_file_done(file);
	return any[GN_FINDING_VIOLATED]	  ? JUDGE_VIOLATED
	       : any[GN_FINDING_UNJUDGED] ? JUDGE_UNJUDGED
					  : JUDGE_HOLDS;
}

int cmd_judge(const struct gn_options *o, int argc GN_UNUSED, char **argv, struct gn_err *err)
{
	GN_CLEANUP(gn_history_file_done) struct gn_history_file file = { 0 };
	GN_CLEANUP(gn_free_p) char *text = NULL, *summary = NULL, *second_summary = NULL;
	struct gn_err cause;
	size_t n = 0;

	int r = read_history_file(argv[1], &text, &n, err);

	if (r)
		return r;
	if ((r = gn_history_file_read(text, n, false, &file, &cause)))
		return gn_fail(err, r, "%s:%s", argv[1], cause.text);
	const enum gn_history_model model = file.histories->h.model;

	if (o->initial && (model == GN_HISTORY_SET || model == GN_HISTORY_LIST_APPEND))
		return gn_fail(err, -EINVAL, "--initial: %s has %s, which begin empty", argv[1],
			       model == GN_HISTORY_SET ? "sets" : "lists");
	if (o->isolation && !gn_is_transactional(model))
		return gn_fail(err, -EINVAL, "--isolation: %s has no transactions", argv[1]);
	const char *doubt = file.doubt;

	if (!doubt) /* leave the memory to the checkers */
		free(gn_steal_ptr(&text));
	const int status = judge_file(&file, o, &summary);

	if (doubt && (r = gn_history_file_read(text, n, true, &file, &cause)))
		return gn_fail(err, r, "%s:%s", argv[1], cause.text);
	if (doubt && judge_file(&file, o, &second_summary) != status) {
		printf("cannot be judged: the verdict depends on %s\n", doubt);
		return JUDGE_UNJUDGED;
	}
	fputs(summary, stdout);
	return status;
}
