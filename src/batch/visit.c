/* SPDX-License-Identifier: MIT */
/* The login node's side of a visit: new jobs in, answers out. */
#include <string.h>

#include "batch/spool.h"
#include "batch/upload.h"
#include "util/save.h"

static int obey(struct gn_err *err)
{
	GN_CLEANUP(gn_buffer_done) struct gn_buffer input = { 0 };
	int r = gn_slurp(stdin, 1 << 30, &input.text, &input.n);
	struct gn_spool_record record;
	char path[GN_SPOOL_PATH];

	if (r < 0)
		return gn_fail(err, r, "standard input: %s", strerror(-r));
	for (size_t at = 0; !r && at < input.n && !(r = gn_spool_record_next(&input, &at, &record, err));) {
		if (record.n)
			r = gn_spool_save(&record.file, record.bytes, record.n, err);
		else if (unlink(gn_spool_path(&record.file, path)) < 0 && errno != ENOENT)
			r = gn_fail(err, -errno, "%s: %m", path);
	}
	return r;
}

static int tell_of(const struct gn_spool_file *f, struct gn_buffer *to, struct gn_err *err)
{
	GN_CLEANUP(gn_buffer_done) struct gn_buffer content = { 0 };
	const bool goes_home = f->stage >= GN_SPOOL_DONE && to->n < GN_SPOOL_LOAD;
	char path[GN_SPOOL_PATH];
	const int r = goes_home ? gn_batch_read(gn_spool_path(f, path), &content, err) : 0;

	if (r < 0)
		return r == -ENOENT ? 0 : r;
	if (goes_home && !content.n) /* its node died before the bytes were on the disk */
		return gn_spool_record_add(to, &(struct gn_spool_record){ *f, "?", 1 }, err);
	return gn_spool_record_add(to, &(struct gn_spool_record){ *f, content.text, content.n }, err);
}

/* In the order in which jobs move, so that none slips through. */
int gn_spool_visit(struct gn_err *err)
{
	GN_CLEANUP(gn_buffer_done) struct gn_buffer output = { 0 };
	int r = obey(err);

	for (enum gn_spool_stage stage = GN_SPOOL_TODO; !r && stage < GN_SPOOL_STAGES; stage++) {
		GN_CLEANUP(gn_free_p) struct gn_spool_file *files = NULL;
		const int n = gn_spool_list(stage, &files, err);

		r = GN_MIN(n, 0);
		for (int i = 0; !r && i < n; i++)
			r = tell_of(&files[i], &output, err);
	}
	return r < 0 ? r : gn_write_all(STDOUT_FILENO, output.text, output.n);
}
