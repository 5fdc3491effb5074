/* SPDX-License-Identifier: MIT */
/* From the answer to a single run to its result folder. */
#include "config/keys.h"
#include "job/job.h"
#include "queue/single.h"
#include "store/reader.h"
#include "util/log.h"
#include "util/printable.h"

static int make_folder(const json_t *question, const char *output, struct gn_folder *ret, struct gn_err *err)
{
	struct gn_topology named = { .name = gn_text_at(question, "name") };

	if (gn_name_mistake(named.name) || !gn_whole_parse(gn_text_at(question, "seed"), &named.seed))
		return gn_fail(err, -EBADMSG, "what the broker has of the run is damaged");
	return gn_folder_create(ret, &named, output, gn_text_at(question, "topology"), err);
}

static int check_seed(const char *folder, const char *asked, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *path = gn_format("%s/run.db", folder);
	GN_CLEANUP(gn_db_close_p) sqlite3 *db = NULL;
	char seed[24];

	if (!path)
		return gn_fail(err, -ENOMEM, "out of memory");
	if (gn_run_open(path, &db, NULL))
		return gn_fail(err, -EBADMSG, "its result has no run.db that can be read");
	gn_run_meta(db, "seed", seed, sizeof(seed));
	return strcmp(seed, asked)
		       ? gn_fail(err, -EBADMSG, "its result is of seed %s instead of %s", seed, asked)
		       : 0;
}

static int fill(const struct gn_folder *f, const json_t *question, const struct gn_parcel *answer,
		struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *log = gn_format("%s/log", f->path);

	if (log && json_object_get(json_object_get(answer->head, "files"), "/log"))
		unlink(log);
	int r = gn_job_unpack_result(answer, f->path, err);

	r = r ? r : check_seed(f->path, gn_text_at(question, "seed"), err);
	gn_folder_give(f);
	return r;
}

static int show(const struct gn_folder *f, const json_t *head, const struct gn_ending_wanted *wanted,
		struct gn_err *err)
{
	const json_int_t status = gn_integer_at(head, "status");
	struct gn_err why;

	if (gn_folder_publish(f, &why))
		gn_log(GN_LOG_WARNING, "%s", why.text);
	const int r = gn_result_show(f, wanted, err);

	if (!status)
		return r;
	gn_fail(&why, 0, "%s", gn_text_at(head, "why"));
	gn_make_printable(why.text);
	fflush(stdout);
	gn_log(GN_LOG_ERROR, "%s", why.text);
	return status == 3 ? 3 : 1;
}

static int leave(const json_t *question, const struct gn_buffer *bytes, const char *output,
		 const struct gn_ending_wanted *wanted, struct gn_err *err)
{
	GN_CLEANUP(gn_parcel_done) struct gn_parcel answer = { 0 };
	GN_CLEANUP(gn_folder_done) struct gn_folder folder = { .log_fd = -1 };
	int r = gn_parcel_open(bytes->text, bytes->n, &answer, err);

	r = r ? r : make_folder(question, output, &folder, err);
	if (r)
		return r;
	r = fill(&folder, question, &answer, err);
	if (r)
		gn_folder_remove(&folder);
	return r ? r : show(&folder, answer.head, wanted, err);
}

/* The run counts as failed, or the same question would get the same answer. */
static int disbelieve(const struct gn_ticket *t, struct gn_note *n, struct gn_err *err)
{
	gn_make_printable(err->text);
	n->state = GN_STATE_FAILED;
	n->why = *err;
	if (!gn_broker_connect(t->broker, NULL) && !gn_ticket_write(t, n, NULL))
		gn_broker_confirm(t->broker, NULL);
	return gn_fail(err, -EBADMSG, "worker %s is not believed: %s; submit the run again", n->worker,
		       n->why.text);
}

int gn_single_fetch(const struct gn_ticket *t, const char *output, const struct gn_ending_wanted *wanted,
		    struct gn_err *err)
{
	GN_CLEANUP(gn_buffer_done) struct gn_buffer answer = { 0 };
	json_auto_t *question = NULL;
	struct gn_note n;
	struct gn_err text;
	int r = gn_ticket_read(t, &n, err);

	if (!r && n.state != GN_STATE_DONE)
		return gn_fail(err, -ENODATA, "run %s has no result: %s%s", t->id.text,
			       gn_single_state_text(&n, &text),
			       n.state < GN_STATE_DONE ? "; gossipnet wait waits for it" : "");
	r = r ? r : gn_ticket_collect(t, &n, &question, &answer, err);
	r = r ? r : leave(question, &answer, output, wanted, err);
	return r == -EBADMSG ? disbelieve(t, &n, err) : r;
}
