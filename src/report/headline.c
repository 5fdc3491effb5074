/* SPDX-License-Identifier: MIT */
#include "report/headline.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "store/messages.h"
#include "store/reader.h"
#include "store/service/derive.h"
#include "report/commands.h"
#include "report/grades.h"
#include "report/headline_service.h"
#include "report/numbers.h"
#include "report/programs.h"
#include "report/remarks.h"

static void add_sentence(struct gn_json *j, char *sentence)
{
	gn_json_text(j, NULL, sentence);
	free(sentence);
}

static void add_fact(void *j, const char *sentence)
{
	gn_json_text(j, NULL, sentence);
}

/* Write the verdict with its reason if it is suspect or invalid. */
static void doubt(sqlite3 *db, struct gn_json *j)
{
	char text[16], reason[1024];

	if (!gn_run_meta(db, "verdict", text, sizeof(text)) || !strcmp(text, "valid"))
		return;
	gn_run_meta(db, "verdict_reason", reason, sizeof(reason));
	add_sentence(j, gn_format("%s: %s",
				  !strcmp(text, "invalid") ? "Invalid, do not trust this run" : "Suspect",
				  *reason ? reason : "no reason given"));
}

/* Write how the run ended if it is incomplete. */
static void ending(sqlite3 *db, bool live, struct gn_json *j)
{
	char ended_by[16], text[16];
	const bool known = gn_run_meta(db, "verdict", text, sizeof(text));

	gn_run_meta(db, "ended_by", ended_by, sizeof(ended_by));
	if (!strcmp(ended_by, "failure"))
		add_sentence(j, gn_strdup("The run failed; these results are partial."));
	else if (!strcmp(ended_by, "interrupt"))
		add_sentence(j, gn_strdup("The run was interrupted; these results are partial."));
	else if (live)
		add_sentence(j, gn_strdup("The run is in progress."));
	else if (!known)
		add_sentence(j,
			     gn_strdup("The run was killed or is still running; these results are partial."));
}

/* Write the verdict if it is valid. */
static void verdict(sqlite3 *db, bool has_commands, struct gn_json *j)
{
	char backend[16], text[16];
	const bool known = gn_run_meta(db, "verdict", text, sizeof(text));

	gn_run_meta(db, "backend", backend, sizeof(backend));
	if (known && !strcmp(backend, "sim"))
		add_sentence(j, gn_strdup("This run is a simulation and is exactly reproducible."));
	else if (known && !strcmp(text, "valid"))
		add_sentence(
			j,
			gn_strdup(has_commands
					  ? "Valid: links and faults behaved as the topology file specifies."
					  : "Valid: the network behaved as the topology file specifies."));
}

/* Two latencies for each event or outage: until some of the nodes noticed it, and until all did. */
struct times {
	int64_t *some, *all; /* INT64_MAX: never */
	size_t n, cap, cap_all;
	int64_t nodes;	  /* number of nodes that could notice it */
	int64_t complete; /* number of events or outages that all nodes noticed */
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

/* @query returns the number of nodes and the two latencies. */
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

/* Write a sentence such as "Half of the 50 nodes received an event within 504 ms, all within 764 ms." */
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
		add_sentence(j,
			     gn_format("Fewer than half of the %" PRId64 " nodes %s %s.", t.nodes,
				       live ? "have received" : "received", t.n > 1 ? "most events" : event));
	else if (all == INT64_MAX)
		add_sentence(j,
			     gn_format("Half of the %" PRId64 " nodes received %s within %s, but not all %s.",
				       t.nodes, event, gn_duration(a, half),
				       live ? "have received it yet" : "received it"));
	else
		add_sentence(j, gn_format("Half of the %" PRId64
					  " nodes received %s within %s, all within %s%s.",
					  t.nodes, event, gn_duration(a, half), gn_duration(b, all),
					  t.n > 1 ? " (medians)" : ""));
	if (t.n > 1)
		add_sentence(j, gn_format("%" PRId64 " of %zu events reached every node.", t.complete, t.n));
	GN_CLEANUP(gn_free_p) char *names = live ? NULL : gn_uninformed_nodes(db, (int64_t)t.n);

	if (names)
		add_sentence(j, gn_format("Nodes that missed %s: %s.",
					  t.n > 1 ? "at least one event" : "the event", names));
	return 0;
}

static void sent(sqlite3 *db, struct gn_json *j)
{
	struct gn_run_counter datagrams = { 0 }, bytes = { 0 };
	char text[GN_NUMBER_MAX];

	gn_run_counter(db, "datagrams_sent", &datagrams, NULL);
	gn_run_counter(db, "bytes_sent", &bytes, NULL);
	if (datagrams.nodes)
		add_sentence(j, gn_format("Each node sent %.1f %s, %s, on average.",
					  datagrams.sum / (double)datagrams.nodes,
					  gn_run_has_streams(db) ? "messages" : "datagrams",
					  gn_bytes(text, bytes.sum / (double)datagrams.nodes)));
}

static void duplicates(sqlite3 *db, struct gn_json *j)
{
	struct gn_message_totals t;

	if (gn_run_messages(db, &t, NULL) || !t.n_kinds || !t.events || !t.members)
		return;
	const double unreceived = gn_messages_metric(&t, GN_MESSAGE_UNRECEIVED);

	add_sentence(j, gn_format("Each node received %.2f duplicates per event, on average.",
				  gn_messages_metric(&t, GN_MESSAGE_DUPLICATES)));
	if (unreceived >= 0.005)
		add_sentence(
			j, gn_format("Another %.2f copies per node and event were lost or still in transfer "
				     "at the end.",
				     unreceived));
}

/* Summarize the failure detection times and the false alarms. */
static int outages(sqlite3 *db, struct gn_json *j, struct gn_err *err)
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
		add_sentence(j,
			     gn_strdup("The other members did not detect the failed or departed members."));
	else if (t.n)
		add_sentence(
			j,
			gn_format("A failed or departed member was first declared dead after %s, %s%s%s.",
				  gn_duration(a, first),
				  all == INT64_MAX ? "but never by all other members"
						   : "and by all other members after ",
				  all == INT64_MAX ? "" : gn_duration(b, all), t.n > 1 ? " (medians)" : ""));
	if (sqlite3_step(q) == SQLITE_ROW && sqlite3_column_int64(q, 0))
		add_sentence(j, gn_format("Live members were wrongly declared dead %lld times.",
					  sqlite3_column_int64(q, 0)));
	return 0;
}

/* Add each line that @print writes as a sentence. */
static void add_lines(sqlite3 *db, void (*print)(sqlite3 *db, FILE *f), struct gn_json *j)
{
	GN_CLEANUP(gn_free_p) char *text = NULL;
	size_t size;
	FILE *f = open_memstream(&text, &size);

	if (!f)
		return;
	print(db, f);
	fclose(f);
	for (char *rest = text, *line; rest && (line = strsep(&rest, "\n")) && *line;)
		gn_json_text(j, NULL, line);
}

static void grades(sqlite3 *db, struct gn_json *j)
{
	GN_CLEANUP(gn_grades_done) struct gn_grades g = { 0 };
	char total[GN_GRADES_TEXT];

	if (gn_grades_read(db, &g, NULL) == 0 && g.n)
		add_sentence(j, gn_format("%s.", gn_grades_total(&g, total)));
}

int gn_headline_write(sqlite3 *db, bool live, struct gn_json *j, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *commands = gn_commands_total(db);
	const bool is_service = gn_run_has_service(db);
	char ended_by[16];

	gn_json_open(j, "headline", '[');
	doubt(db, j);
	/* Like the verdict, an early stop qualifies everything else. */
	const bool stopped = is_service && !live && gn_run_meta(db, "ended_by", ended_by, sizeof(ended_by)) &&
			     (!strcmp(ended_by, "killed") || !strcmp(ended_by, "interrupt"));

	if (stopped)
		ending(db, live, j);
	const int alarms = gn_facts_visit(db, GN_FACTS_ALARMS, live, add_fact, j, err);
	int r = GN_MIN(alarms, 0);

	if (is_service && !stopped)
		ending(db, live, j);
	for (int which = GN_FACTS_OUTAGE; is_service && !r && which <= GN_FACTS_OTHERS; which++) {
		const int n = gn_facts_visit(db, which, live, add_fact, j, err);

		r = GN_MIN(n, 0);
	}
	if (commands)
		add_sentence(j, gn_format("%s%s.", commands, live ? " so far" : ""));
	if (!is_service)
		ending(db, live, j);
	add_lines(db, gn_no_effect_print, j);
	verdict(db, commands, j);
	grades(db, j);
	if (!r)
		r = spread(db, live, j, err);
	if (!r)
		r = outages(db, j, err);
	add_lines(db, gn_program_remarks_print, j);
	add_lines(db, gn_samples_print, j);
	duplicates(db, j);
	sent(db, j);
	gn_json_close(j, ']');
	gn_json_integer(j, "alarms", alarms + stopped);
	return r;
}
