/* SPDX-License-Identifier: MIT */
#include "view/headline.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "store/reader.h"
#include "view/commands.h"
#include "view/grades.h"
#include "view/numbers.h"
#include "view/remarks.h"
#include "view/view.h"

static void say(struct gn_json *j, char *sentence)
{
	gn_json_text(j, NULL, sentence);
	free(sentence);
}

static void verdict(sqlite3 *db, bool live, bool has_commands, struct gn_json *j)
{
	char backend[16], ended_by[16], text[16], reason[1024];
	const bool known = gn_run_meta(db, "verdict", text, sizeof(text));

	gn_run_meta(db, "backend", backend, sizeof(backend));
	gn_run_meta(db, "ended_by", ended_by, sizeof(ended_by));
	gn_run_meta(db, "verdict_reason", reason, sizeof(reason));
	if (!strcmp(ended_by, "failure"))
		say(j, gn_strdup("The run ended in a failure: this is what it had written."));
	else if (!strcmp(ended_by, "interrupt"))
		say(j, gn_strdup("The run was interrupted before its end."));
	else if (live)
		say(j, gn_strdup("The run goes on."));
	else if (!known)
		say(j, gn_strdup("The run was killed or is still going on: this is what it has written."));
	if (known && !strcmp(backend, "sim"))
		say(j, gn_strdup("A simulation, exactly repeatable."));
	else if (known && !strcmp(text, "valid"))
		say(j, gn_strdup(has_commands ? "Valid: links and faults were as the file asked for."
					      : "Valid: the network did what the file asked for."));
	else if (known)
		say(j, gn_format("%s: %s", !strcmp(text, "invalid") ? "Do not trust this run" : "Suspect",
				 reason));
}

/* Of events or absences: a time in which some learned of it, and one in which all did. */
struct times {
	int64_t *some, *all; /* INT64_MAX: never */
	size_t n, cap, cap_all;
	int64_t nodes;	  /* that could learn of it */
	int64_t complete; /* those of which all learned */
};

static void times_done(struct times *t)
{
	free(t->some);
	free(t->all);
}

static int64_t time_of(sqlite3_stmt *q, int column)
{
	return sqlite3_column_type(q, column) == SQLITE_NULL ? INT64_MAX : sqlite3_column_int64(q, column);
}

/* @query: nodes, and the two times. */
static int read_times(sqlite3 *db, const char *query, struct times *t, struct gn_err *err)
{
	GN_CLEANUP(gn_query_done_p) sqlite3_stmt *q = NULL;
	int step, r = gn_run_query(db, query, &q, err);

	if (r)
		return r;
	while ((step = sqlite3_step(q)) == SQLITE_ROW) {
		if (gn_grow(&t->some, t->n, &t->cap, sizeof(*t->some)) ||
		    gn_grow(&t->all, t->n, &t->cap_all, sizeof(*t->all)))
			return gn_fail(err, -ENOMEM, "out of memory");
		t->nodes = sqlite3_column_int64(q, 0);
		t->some[t->n] = time_of(q, 1);
		t->all[t->n++] = time_of(q, 2);
		t->complete += time_of(q, 2) != INT64_MAX;
	}
	return gn_run_end(db, step, err);
}

/* "Half of the 50 nodes knew an event after 504 ms, all after 764 ms." */
static int spread(sqlite3 *db, bool live, struct gn_json *j, struct gn_err *err)
{
	GN_CLEANUP(times_done) struct times t = { 0 };
	int r = read_times(db, "SELECT nodes, t50_ns, t100_ns FROM temp.page_event", &t, err);
	char a[GN_NUMBER_MAX], b[GN_NUMBER_MAX];

	if (r || !t.n || !t.nodes)
		return r;
	const char *event = t.n > 1 ? "an event" : "the event";
	const int64_t half = gn_median_time(t.some, t.n), all = gn_median_time(t.all, t.n);

	if (half == INT64_MAX)
		say(j, gn_format("Fewer than half of the %" PRId64 " nodes %s %s.", t.nodes,
				 live ? "know" : "learned of", t.n > 1 ? "most events" : event));
	else if (all == INT64_MAX)
		say(j, gn_format("Half of the %" PRId64 " nodes knew %s after %s, but not all %s.", t.nodes,
				 event, gn_duration(a, half), live ? "do yet" : "ever did"));
	else
		say(j,
		    gn_format("Half of the %" PRId64 " nodes knew %s after %s, all after %s%s.", t.nodes,
			      event, gn_duration(a, half), gn_duration(b, all), t.n > 1 ? " (medians)" : ""));
	if (t.n > 1)
		say(j, gn_format("%" PRId64 " of %zu events reached every node.", t.complete, t.n));
	GN_CLEANUP(gn_free_p) char *names = live ? NULL : gn_uninformed(db, (int64_t)t.n);

	if (names)
		say(j,
		    gn_format("In the end these did not know %s: %s.", t.n > 1 ? "all events" : "it", names));
	return 0;
}

static void sent(sqlite3 *db, struct gn_json *j)
{
	struct gn_run_counter datagrams = { 0 }, bytes = { 0 };
	char text[GN_NUMBER_MAX];

	gn_run_counter(db, "datagrams_sent", &datagrams, NULL);
	gn_run_counter(db, "bytes_sent", &bytes, NULL);
	if (datagrams.nodes)
		say(j, gn_format("Each node sent %.1f datagrams, %s, on average.",
				 datagrams.sum / (double)datagrams.nodes,
				 gn_bytes(text, bytes.sum / (double)datagrams.nodes)));
}

/* How soon members that were gone were taken for dead, and whether others were. */
static int absences(sqlite3 *db, struct gn_json *j, struct gn_err *err)
{
	GN_CLEANUP(times_done) struct times t = { 0 };
	GN_CLEANUP(gn_query_done_p) sqlite3_stmt *q = NULL;
	int r = read_times(db,
			   "SELECT beliefs, first_ns, t100_ns FROM detection WHERE what IN ('kill', 'leave')"
			   " AND beliefs > 0",
			   &t, err);
	char a[GN_NUMBER_MAX], b[GN_NUMBER_MAX];

	if (!r)
		r = gn_run_query(db, "SELECT count(*) FROM false_alarm WHERE believing > 0", &q, err);
	if (r)
		return r;
	const int64_t first = t.n ? gn_median_time(t.some, t.n) : INT64_MAX;
	const int64_t all = t.n ? gn_median_time(t.all, t.n) : INT64_MAX;

	if (t.n && first == INT64_MAX)
		say(j, gn_strdup("Nobody noticed that members were gone."));
	else if (t.n)
		say(j,
		    gn_format(
			    "A member that was gone was taken for dead by the first of the others after %s, %s%s%s.",
			    gn_duration(a, first), all == INT64_MAX ? "but not by all" : "by all after ",
			    all == INT64_MAX ? "" : gn_duration(b, all), t.n > 1 ? " (medians)" : ""));
	if (sqlite3_step(q) == SQLITE_ROW && sqlite3_column_int64(q, 0))
		say(j, gn_format("Members that were there were taken for dead %lld times.",
				 sqlite3_column_int64(q, 0)));
	return 0;
}

/* What programs recorded, a sentence for each kind of number. */
static void samples(sqlite3 *db, struct gn_json *j)
{
	GN_CLEANUP(gn_free_p) char *text = NULL;
	size_t size;
	FILE *f = open_memstream(&text, &size);

	if (!f)
		return;
	gn_samples_print(db, f);
	fclose(f);
	for (char *rest = text, *line; rest && (line = strsep(&rest, "\n")) && *line;)
		gn_json_text(j, NULL, line);
}

static void grades(sqlite3 *db, struct gn_json *j)
{
	GN_CLEANUP(gn_grades_done) struct gn_grades g = { 0 };
	char total[GN_GRADES_TEXT];

	if (gn_grades_read(db, &g, NULL) == 0 && g.n)
		say(j, gn_format("%s.", gn_grades_total(&g, total)));
}

int gn_headline_write(sqlite3 *db, bool live, struct gn_json *j, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *commands = gn_commands_total(db);

	gn_json_open(j, "headline", '[');
	if (commands)
		say(j, gn_format("%s%s.", commands, live ? " so far" : ""));
	verdict(db, live, commands, j);
	grades(db, j);
	int r = spread(db, live, j, err);

	if (!r)
		r = absences(db, j, err);
	samples(db, j);
	sent(db, j);
	gn_json_close(j, ']');
	return r;
}
