/* SPDX-License-Identifier: MIT */
/* `gossipnet inspect`: print the current state of a running network as JSON. */
#include <math.h>
#include <poll.h>
#include <string.h>

#include "cmd/cmd.h"
#include "live/control/client.h"
#include "live/control/entry.h"
#include "metrics/derive.h"
#include "metrics/metrics.h"
#include "report/json.h"

#define WRITER_TIMEOUT (60 * GN_SEC)
enum { POLL_MS = 10 };

/* Write a digit for the status of each node to @f. @ret_t receives the time of the last answer. */
static int read_statuses(const char *run, FILE *f, int64_t *ret_t, struct gn_err *err)
{
	struct gn_acted answer;

	do {
		GN_CLEANUP(gn_free_p) char *request = gn_format(GN_INSPECT_VERB "%ld", ftell(f));
		const int r = gn_act_entry(run, request, &answer, err);

		if (r < 0)
			return r;
		fputs(answer.chosen, f);
	} while (strlen(answer.chosen) == sizeof(answer.chosen) - 1);
	*ret_t = answer.t;
	return 0;
}

/* Open run.db once it has all rows up to the time @t. */
static int open_as_of(const char *dir, int64_t t, sqlite3 **ret, struct gn_err *err)
{
	for (const gn_time end = gn_now() + WRITER_TIMEOUT; gn_now() < end; poll(NULL, 0, POLL_MS)) {
		const int r = gn_result_open(dir, ret, err);

		if (r < 0 || gn_run_meta_int(*ret, "inspected_ns", -1) >= t)
			return r < 0 ? r : gn_run_derive_missing(*ret, err);
		sqlite3_close(gn_steal_ptr(ret));
	}
	return gn_fail(err, -ETIMEDOUT,
		       "inspect: %s/run.db is not being written; another program may have locked it", dir);
}

/* Open an object with the columns of @q from @first on. */
static void open_row(struct gn_json *j, const char *key, sqlite3_stmt *q, int first)
{
	gn_json_open(j, key, '{');
	for (int i = first; i < sqlite3_column_count(q); i++)
		gn_json_column(j, sqlite3_column_name(q, i), q, i);
}

static int write_nodes(struct gn_json *j, sqlite3 *db, const char *statuses, struct gn_err *err)
{
	const size_t n = strlen(statuses);
	int r = 0;

	gn_json_open(j, "nodes", '{');
	GN_EACH_ROW (q, db, "SELECT id - 1, name, kind, ip, region FROM node ORDER BY id", GN_NO_ARGS, r,
		     err) {
		const uint32_t node = (uint32_t)sqlite3_column_int(q, 0);
		const unsigned status = node < n ? (unsigned)statuses[node] - '0' : GN_NODE_STATUSES;

		open_row(j, gn_db_string(q, 1), q, 2);
		gn_json_text(j, "status", status < GN_NODE_STATUSES ? gn_node_status_names[status] : NULL);
		gn_json_open(j, "states", '{');
		GN_EACH_ROW (s, db, "SELECT name, value, max(rowid) FROM state WHERE node = ? GROUP BY name",
			     GN_ROW(gn_id(node)), r, err)
			gn_json_column(j, gn_db_string(s, 0), s, 1);
		gn_json_close(j, '}');
		gn_json_close(j, '}');
	}
	gn_json_close(j, '}');
	return r;
}

/* Write the metrics that have a value for the client @name, or for the whole run if it is NULL. */
static int write_metrics(struct gn_json *j, sqlite3 *db, const char *name, struct gn_err *err)
{
	struct gn_measurement all[GN_METRICS] = { 0 };
	int r = 0;

	gn_json_open(j, "metrics", '{');
	for (enum gn_metric_id id = 0; !r && id < GN_METRICS; id++) {
		if (gn_metrics[id].source != GN_FROM_SERVICE)
			continue;
		r = gn_metric_measure(db, id, name, &all[id], err);
		if (!isnan(all[id].value))
			gn_json_real(j, gn_metrics[id].key, all[id].value);
	}
	gn_json_close(j, '}');
	gn_json_open(j, "doubts", '{');
	for (enum gn_metric_id id = 0; id < GN_METRICS; id++)
		if (*all[id].unknown)
			gn_json_text(j, gn_metrics[id].key, all[id].unknown);
	gn_json_close(j, '}');
	return r;
}

static int write_clients(struct gn_json *j, sqlite3 *db, struct gn_err *err)
{
	static const char sql[] =
		"SELECT name, ifnull(sum(requests), 0) AS requests, ifnull(sum(errors), 0) AS errors"
		" FROM client LEFT JOIN client_total ON client = id GROUP BY name";
	int r = 0;

	gn_json_open(j, "clients", '{');
	GN_EACH_ROW (q, db, sql, GN_NO_ARGS, r, err) {
		open_row(j, gn_db_string(q, 0), q, 1);
		r = write_metrics(j, db, gn_db_string(q, 0), err);
		gn_json_close(j, '}');
	}
	gn_json_close(j, '}');
	return r;
}

int cmd_inspect(const struct gn_options *o GN_UNUSED, int argc GN_UNUSED, char **argv, struct gn_err *err)
{
	GN_CLEANUP(gn_db_close_p) sqlite3 *db = NULL;
	struct gn_json j = { .f = stdout, .standalone = true };
	struct gn_running_found run;
	struct gn_string text;
	int64_t t = 0;
	int r = gn_running_find(argv[1], &run, err);

	if (r < 0)
		return r;
	if (run.untrusted) /* root must not open a path that another user's process supplies */
		return gn_fail(err, -EPERM,
			       "network %s belongs to another user; run this command as that user", argv[1]);
	r = read_statuses(run.dir, gn_string_begin(&text), &t, err);
	GN_CLEANUP(gn_free_p) char *statuses = gn_string_finish(&text);

	r = r ? r : open_as_of(run.dir, t, &db, err);
	if (r < 0)
		return r;
	gn_json_open(&j, NULL, '{');
	gn_json_integer(&j, "t_ns", t);
	r = write_nodes(&j, db, statuses, err);
	r = r ? r
	      : gn_json_list(&j, "faults", db, "SELECT what, title, t_ns, until_ns FROM fault ORDER BY id",
			     err);
	r = r ? r : gn_json_list(&j, "marks", db, "SELECT name, t_ns, until_ns FROM mark ORDER BY id", err);
	r = r ? r : gn_json_list(&j, "events", db, "SELECT * FROM spread", err);
	r = r ? r : write_clients(&j, db, err);
	r = r ? r : write_metrics(&j, db, NULL, err);
	gn_json_close(&j, '}');
	putchar('\n');
	return r;
}
