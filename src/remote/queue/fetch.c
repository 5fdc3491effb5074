/* SPDX-License-Identifier: MIT */
/* Fetches the answer to a single run from the broker, and turns it into a local result that is verified and
 * shown. */
#include "config/keys.h"
#include "remote/job/job.h"
#include "remote/queue/single.h"
#include "store/reader.h"
#include "util/log.h"
#include "util/printable.h"

static int create_directory(const json_t *request, const char *output, struct gn_result_dir *ret,
			    struct gn_err *err)
{
	struct gn_topology named = { .name = gn_json_get_str(request, "name") };

	if (gn_title_error(named.name) || !gn_parse_u64(gn_json_get_str(request, "seed"), &named.seed))
		return gn_fail(err, -EBADMSG, "the run's description at the broker is corrupt");
	return gn_result_dir_create(ret, &named, output, gn_json_get_str(request, "topology"), err);
}

static int check_seed(const char *directory, const char *expected, struct gn_err *err)
{
	GN_CLEANUP(gn_db_close_p) sqlite3 *db = NULL;
	char seed[24];

	if (gn_result_open(directory, &db, NULL))
		return gn_fail(err, -EBADMSG, "the worker's result contains no readable run.db");
	gn_run_meta(db, "seed", seed, sizeof(seed));
	return strcmp(seed, expected)
		       ? gn_fail(err, -EBADMSG, "the worker's result has seed %s instead of %s", seed,
				 expected)
		       : 0;
}

static int show(const struct gn_result_dir *f, const json_t *head, const struct gn_result_options *wanted,
		struct gn_err *err)
{
	const json_int_t status = gn_json_get_int(head, "status");
	struct gn_err why;

	if (gn_result_dir_set_latest(f, &why))
		gn_log(GN_LOG_WARNING, "%s", why.text);
	const int r = gn_result_show(f, wanted, err);

	if (!status)
		return r;
	gn_fail(&why, 0, "%s", gn_json_get_str(head, "why"));
	gn_make_printable(why.text);
	fflush(stdout);
	gn_log(GN_LOG_ERROR, "%s", why.text);
	return status == 3 ? 3 : 1;
}

static int keep_logs(const struct gn_result_dir *f, const struct gn_job_status *n, struct gn_err *err)
{
	struct gn_err text;

	gn_result_dir_keep_logs(f, n->why.text);
	gn_log(GN_LOG_INFO, "the logs of the failed run are in %s", f->shown);
	return gn_fail(err, -ENODATA, "the run has no result: %s", gn_single_state_text(n, &text));
}

/* If the status @n is "failed", @bytes hold only the run's logs. */
static int store_result(const struct gn_job_status *n, const json_t *request, const struct gn_buffer *bytes,
			const char *output, const struct gn_result_options *wanted, struct gn_err *err)
{
	GN_CLEANUP(gn_envelope_done) struct gn_envelope answer = { 0 };
	GN_CLEANUP(gn_result_dir_done) struct gn_result_dir directory = { .log_fd = -1 };
	int r = gn_envelope_open(bytes->text, bytes->n, &answer, err);

	r = r ? r : create_directory(request, output, &directory, err);
	if (r)
		return r;
	r = gn_job_unpack_into(&answer, &directory, err);
	if (!r && n->state == GN_STATE_FAILED)
		return keep_logs(&directory, n, err);
	r = r ? r : check_seed(directory.path, gn_json_get_str(request, "seed"), err);
	if (r)
		gn_result_dir_remove(&directory);
	return r ? r : show(&directory, answer.head, wanted, err);
}

/* Mark the run as failed. Otherwise, submitting it again would return the same bad result. */
static int reject_result(const struct gn_ticket *t, struct gn_job_status *n, struct gn_err *err)
{
	gn_make_printable(err->text);
	n->state = GN_STATE_FAILED;
	n->why = *err;
	n->bytes = 0;
	if (!gn_broker_connect(t->broker, NULL) && !gn_ticket_write(t, n, NULL))
		gn_broker_confirm(t->broker, NULL);
	return gn_fail(err, -EBADMSG, "rejected the result from worker %s: %s; submit the run again",
		       n->worker, n->why.text);
}

int gn_single_fetch(const struct gn_ticket *t, const char *output, const struct gn_result_options *wanted,
		    struct gn_err *err)
{
	GN_CLEANUP(gn_buffer_done) struct gn_buffer answer = { 0 };
	json_auto_t *request = NULL;
	struct gn_job_status n;
	struct gn_err text;
	int r = gn_ticket_read(t, &n, err);

	if (!r && n.state != GN_STATE_DONE && !gn_single_has_logs(&n))
		return gn_fail(err, -ENODATA, "run %s has no result: %s%s", t->id.text,
			       gn_single_state_text(&n, &text),
			       n.state < GN_STATE_DONE ? "; wait for it with gossipnet wait" : "");
	r = r ? r : gn_ticket_collect(t, &n, &request, &answer, err);
	r = r ? r : store_result(&n, request, &answer, output, wanted, err);
	return r == -EBADMSG ? reject_result(t, &n, err) : r;
}
