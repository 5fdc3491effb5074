/* SPDX-License-Identifier: MIT */
#include "metrics/totals.h"
#include "report/headline.h"

#include <inttypes.h>
#include <string.h>

#include "metrics/derive.h"
#include "report/commands.h"
#include "report/format.h"
#include "report/grades.h"
#include "report/median.h"
#include "report/remarks.h"
#include "store/actions.h"
#include "store/reader.h"

enum facts {
	FACTS_ALARMS, /* lost writes, crashes, failed checks and the like, in any kind of run */
	FACTS_OUTAGE, /* the longest outage */
	FACTS_OTHERS, /* the remaining results of a service */
};

/*
 * Each query selects one sentence, or no row if it has nothing to say. ?1 is " so far" during the run, and
 * empty afterwards. A second column is a shorter form for the summary. The worst facts come first. SQLite
 * takes the bare columns from the row with the maximum.
 */
static const char *const alarms[] = {
	"SELECT 'An assertion failed: ' || value || '.' FROM meta WHERE key = 'violated_assertion'",

	"SELECT printf('%,d of %,d acknowledged writes were lost', sum(lost), sum(acknowledged))"
	" || iif(sum(unverified) > 0, printf('; %,d could not be read back.', sum(unverified)), '.')"
	" FROM durability WHERE lost IS NOT NULL GROUP BY NULL HAVING sum(lost) > 0",

	"SELECT printf(CASE property WHEN 'no_lost_writes' THEN 'Acknowledged writes were lost (%,d).'"
	" WHEN 'no_invented_values' THEN 'Reads returned values that nobody had written (%,d).'"
	" WHEN 'no_refused_writes_applied' THEN 'Writes were refused, but applied (%,d).'"
	" WHEN 'no_duplicates' THEN 'Values were duplicated (%,d).' ELSE 'The replicas differed at the end.' END,"
	" sum(count)) FROM consistency WHERE count > 0 AND property IN ('no_lost_writes', 'no_invented_values',"
	" 'no_refused_writes_applied', 'no_duplicates', 'converged') GROUP BY property"
	" ORDER BY property != 'no_lost_writes', min(rowid)",

	"SELECT iif(key = 'failure_reason', 'The run failed: ', 'A program crashed: ') || value || '.' FROM meta"
	" WHERE key IN ('failure_reason', 'restarted_crash')"
	" AND value NOT GLOB 'node * violated the assertion *' ORDER BY key LIMIT 1",

	"SELECT printf('The program of %s crashed at %s%s.', target, duration(min(t_ns)),"
	" iif(count(*) > 1, ', the first of ' || count(*) || ' crashes', '')) FROM action"
	" WHERE " GN_ACTION_OUTCOME_SQL " = 'tolerated' GROUP BY NULL",

	"SELECT 'Too many nodes claimed to be a leader for ' || duration(sum(until_ns - t_ns))"
	" || iif(count(*) > 1, ' in total.', '.') FROM leadership WHERE leaders > expected AND certain"
	" GROUP BY NULL",

	"SELECT 'The service had not recovered by the end of the run for ' || count(DISTINCT client)"
	" || iif(count(DISTINCT client) = 1, ' client', ' clients') || ', after an outage of at least '"
	" || duration(max(until_ns - t_ns)) || '.' FROM outage WHERE NOT recovered AND ?1 = ''"
	" AND NOT EXISTS (SELECT 1 FROM meta WHERE key = 'ended_by' AND value IN ('killed', 'interrupt'))"
	" GROUP BY NULL",

	"SELECT 'After \"' || title || '\", the nodes did not agree before '"
	" || iif(?1 = '', 'the end of the run.', 'now.') FROM agreement"
	" JOIN fault ON id = fault WHERE outcome = 'never' ORDER BY t_ns LIMIT 1",

	"SELECT printf('The check \"%s\" %s%s.', title, iif(outcome = 'failed', 'failed: ', ''), reason),"
	" printf('The check \"%s\" %s.', title, iif(outcome = 'failed', 'failed', 'cannot be judged'))"
	" FROM " GN_GRADES_SQL " WHERE outcome <> 'passed' ORDER BY outcome <> 'failed', id LIMIT 1",

	"SELECT 'The command \"' || text || '\" did not pass.' FROM command WHERE outcome <> 'passed'"
	" AND EXISTS (SELECT 1 FROM client UNION ALL SELECT 1 FROM state) ORDER BY id LIMIT 1",

	"SELECT 'Whether client ' || name || ' lost writes is unknown: ' || coalesce(reason, 'no reason given')"
	" || '.' FROM durability JOIN client ON id = client WHERE lost IS NULL LIMIT 1",

	"SELECT printf('%,d of %,d acknowledged writes could not be read back; none of the others was lost.',"
	" sum(unverified), sum(acknowledged)) FROM durability WHERE lost IS NOT NULL"
	" GROUP BY NULL HAVING sum(lost) = 0 AND sum(unverified) > 0",
};

/* A fault is expected to cause an outage or, in many stores, stale reads, so these are not alarms. */
static const char *const outages[] = {
	"SELECT printf('%,d %s stale%s, by up to %s%s.', count(*), iif(count(*) = 1, 'read was', 'reads were'), ?1,"
	" duration(max(staleness_ns)), ' after \"' || title || '\"') FROM anomaly LEFT JOIN fault AS f ON f.id = fault"
	" WHERE kind = 'stale_read' GROUP BY NULL",

	"SELECT 'The registers were not linearizable.' FROM consistency WHERE property = 'linearizable' AND count > 0",

	"SELECT 'The transactions rule out the level ' || property || ', by ' || substr(text, 1, instr(text, ':') - 1)"
	" || '.' FROM consistency WHERE count > 0 AND history IN (SELECT history FROM consistency WHERE property = 'serializable')"
	" ORDER BY rowid LIMIT 1",

	"SELECT 'Client \"' || c.name || '\" saw an outage of ' || iif(recovered, '', 'at least ')"
	" || duration(max(o.until_ns - o.t_ns)) || coalesce(' after \"' || f.title || '\"', ' without a fault')"
	" || iif((o.client, o.t_ns) IN (SELECT client, t_ns FROM candidate), ' or another fault', '')"
	" || iif(count(*) = 1, '', ', the longest of ' || count(*) || ?1) || '.'"
	" FROM outage AS o JOIN client AS c ON c.id = o.client LEFT JOIN fault AS f ON f.id = o.fault"
	" GROUP BY NULL",
};

static const char *const others[] = {
	"SELECT iif(min(outcome = 'holds'), 'The registers were linearizable.', NULL) FROM consistency"
	" WHERE property = 'linearizable'",

	"SELECT iif(min(outcome = 'holds'), 'The transactions were strictly serializable.', NULL) FROM consistency"
	" WHERE property = 'strict-serializable'",

	"SELECT iif(EXISTS (SELECT 1 FROM client_total WHERE requests > 0), 'No client saw an outage',"
	" 'No request completed') || ?1 || '.'"
	" WHERE EXISTS (SELECT 1 FROM client) AND NOT EXISTS (SELECT 1 FROM outage)",

	"SELECT printf('%,d of %,d requests failed%s.', sum(errors), sum(requests), ?1) FROM client_total"
	" GROUP BY NULL HAVING sum(requests) > 0",

	"SELECT printf('0 of %,d acknowledged writes were lost.', sum(acknowledged)) FROM durability"
	" WHERE lost IS NOT NULL GROUP BY NULL HAVING sum(lost) = 0 AND total(unverified) = 0",

	"SELECT 'The nodes agreed again at most ' || duration(max(after_ns)) || ' after a fault.'"
	" FROM (SELECT outcome, after_ns FROM agreement UNION ALL SELECT outcome, after_ns FROM convergence)"
	" WHERE outcome = 'agreed' AND NOT EXISTS (SELECT 1 FROM agreement WHERE outcome IN ('never', 'unknown'))"
	" GROUP BY NULL",

	"SELECT printf('%,d changes of state were recorded in %,d nodes%s.', count(*), count(DISTINCT node), ?1)"
	" FROM state WHERE NOT EXISTS (SELECT 1 FROM client) GROUP BY NULL",
};

static void sql_duration(sqlite3_context *context, int n GN_UNUSED, sqlite3_value **args)
{
	char text[GN_NUMBER_MAX];

	sqlite3_result_text(context, gn_duration(text, sqlite3_value_int64(args[0])), -1, SQLITE_TRANSIENT);
}

/* Call @visit for each sentence, which contains untrusted text. The derived tables must exist. @live: the run
 * is in progress. Return: the number of sentences, or -Exxx. */
static int visit_facts(sqlite3 *db, enum facts which, bool live,
		       void (*visit)(void *context, const char *text, const char *brief), void *context,
		       struct gn_err *err)
{
	static const struct {
		const char *const *sql;
		size_t n;
	} lists[] = { [FACTS_ALARMS] = { alarms, GN_ARRAY_LEN(alarms) },
		      [FACTS_OUTAGE] = { outages, GN_ARRAY_LEN(outages) },
		      [FACTS_OTHERS] = { others, GN_ARRAY_LEN(others) } };
	int n = 0, r = 0;

	if (sqlite3_create_function(db, "duration", 1, SQLITE_UTF8, NULL, sql_duration, NULL, NULL))
		return gn_db_error(db, err);
	for (size_t i = 0; i < lists[which].n; i++) {
		GN_EACH_ROW (q, db, lists[which].sql[i], GN_ROW(gn_text(live ? " so far" : "")), r, err) {
			if (!gn_db_is_null(q, 0)) {
				visit(context, gn_db_text(q, 0),
				      gn_db_string(q, sqlite3_column_count(q) - 1));
				n++;
			}
			break;
		}
	}
	return r ? r : n;
}

static void keep_first(void *context, const char *text GN_UNUSED, const char *brief)
{
	char **first = context;

	if (!*first)
		*first = gn_strdup(brief);
}

int gn_worst_fact_print(sqlite3 *db, FILE *f, struct gn_err *err)
{
	enum { COLUMNS = 240 };
	GN_CLEANUP(gn_free_p) char *worst = NULL;
	int r = gn_run_derive_missing(db, err);

	if (!r)
		r = visit_facts(db, FACTS_ALARMS, false, keep_first, &worst, err);
	if (!r)
		r = visit_facts(db, FACTS_OUTAGE, false, keep_first, &worst, err);
	GN_CLEANUP(gn_free_p) char *shown = worst ? gn_printable(worst, COLUMNS) : NULL;

	if (shown)
		fprintf(f, "%s\n", shown);
	return GN_MIN(r, 0);
}

static void add_sentence(struct gn_json *j, char *sentence)
{
	gn_json_text(j, NULL, sentence);
	free(sentence);
}

static void add_fact(void *j, const char *sentence, const char *brief GN_UNUSED)
{
	gn_json_text(j, NULL, sentence);
}

/* Write the verdict with its reason if it is suspect or invalid. */
static void doubt(sqlite3 *db, bool has_proof, struct gn_json *j)
{
	const char *invalid = has_proof ? "The measured times are invalid" : "Invalid, do not trust this run";
	char text[16], reason[1024];

	if (!gn_run_meta(db, "verdict", text, sizeof(text)) || !strcmp(text, "valid"))
		return;
	gn_run_meta(db, "verdict_reason", reason, sizeof(reason));
	add_sentence(j, gn_format("%s: %s", !strcmp(text, "invalid") ? invalid : "Suspect",
				  *reason ? reason : "no reason given"));
}

/* Write how the run ended if it is incomplete. */
static void ending(sqlite3 *db, bool live, struct gn_json *j)
{
	char ended_by[16], text[16];
	const bool known = gn_run_meta(db, "verdict", text, sizeof(text));

	gn_run_meta(db, "ended_by", ended_by, sizeof(ended_by));
	if (!strcmp(ended_by, "failure") && !gn_run_meta_is(db, "failure", "assertion"))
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

/* Two latencies for each event or absence: until some of the nodes noticed it, and until all did. */
struct times {
	int64_t *some, *all; /* INT64_MAX: never */
	size_t n, cap, cap_all;
	int64_t nodes;	  /* number of nodes that could notice it */
	int64_t complete; /* number of events or absences that all nodes noticed */
};

static void times_done(struct times *t)
{
	free(t->some);
	free(t->all);
}

/* @query returns the number of nodes and the two latencies. */
static int read_times(sqlite3 *db, const char *query, struct times *t, struct gn_err *err)
{
	size_t n_some = 0;
	int r = 0;

	GN_EACH_ROW (q, db, query, GN_NO_ARGS, r, err) {
		t->nodes = sqlite3_column_int64(q, 0);
		*GN_APPEND(t->some, n_some, t->cap) = gn_db_time(q, 1);
		*GN_APPEND(t->all, t->n, t->cap_all) = gn_db_time(q, 2);
		t->complete += !gn_db_is_null(q, 2);
	}
	return r;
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
	struct gn_totals totals = gn_totals_none();
	struct gn_message_totals t;

	if (gn_run_messages(db, &t, NULL) || !t.n_kinds || !t.events || !t.members)
		return;
	gn_totals_add_messages(&totals, &t);
	const double unreceived = totals.of[GN_METRIC_UNRECEIVED];

	add_sentence(j, gn_format("Each node received %.2f duplicates per event, on average.",
				  totals.of[GN_METRIC_DUPLICATES]));
	if (unreceived >= 0.005)
		add_sentence(
			j, gn_format("Another %.2f copies per node and event were lost or still in transfer "
				     "at the end.",
				     unreceived));
}

static int64_t departure_time(const struct gn_detection *d, enum gn_metric_id id)
{
	return (int64_t)GN_MIN(gn_departure_time(d, id), (gn_dur)INT64_MAX);
}

/* Summarize the failure detection times and the false alarms. */
static int write_detection(sqlite3 *db, struct gn_json *j, struct gn_err *err)
{
	GN_CLEANUP(gn_detections_done) struct gn_detections d;
	const int r = gn_detections_read(db, &d, err);
	char a[GN_NUMBER_MAX], b[GN_NUMBER_MAX];
	size_t deaths = 0;

	if (r)
		return r;
	GN_CLEANUP(times_done)
	struct times t = { .some = gn_alloc(d.n_outages, sizeof(*t.some)),
			   .all = gn_alloc(d.n_outages, sizeof(*t.all)) };

	for (size_t i = 0; i < d.n_outages; i++) {
		if (!gn_is_departure(&d.outages[i]) || !d.outages[i].beliefs)
			continue;
		t.some[t.n] = departure_time(&d.outages[i], GN_METRIC_DETECTED);
		t.all[t.n++] = departure_time(&d.outages[i], GN_METRIC_ALL_DETECTED);
	}
	for (size_t i = 0; i < d.n_alarms; i++)
		deaths += d.alarms[i].believing > 0;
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
	if (deaths)
		add_sentence(j, gn_format("Live members were wrongly declared dead %zu times.", deaths));
	return 0;
}

/* Add each line that @print writes as a sentence. */
static void add_lines(sqlite3 *db, void (*print)(sqlite3 *db, FILE *f), struct gn_json *j)
{
	struct gn_string lines;

	print(db, gn_string_begin(&lines));
	GN_CLEANUP(gn_free_p) char *text = gn_string_finish(&lines);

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

int gn_headline_write(sqlite3 *db, bool live, bool has_proof, struct gn_json *j, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *commands = gn_commands_total(db);
	const bool is_service = gn_run_has_service(db);
	char ended_by[16];

	gn_json_open(j, "headline", '[');
	doubt(db, has_proof, j);
	/* Like the verdict, an early stop qualifies everything else. */
	const bool stopped = is_service && !live && gn_run_meta(db, "ended_by", ended_by, sizeof(ended_by)) &&
			     (!strcmp(ended_by, "killed") || !strcmp(ended_by, "interrupt"));

	if (stopped)
		ending(db, live, j);
	const int n_alarms = visit_facts(db, FACTS_ALARMS, live, add_fact, j, err);
	int r = GN_MIN(n_alarms, 0);

	if (is_service && !stopped)
		ending(db, live, j);
	for (int which = FACTS_OUTAGE; is_service && !r && which <= FACTS_OTHERS; which++) {
		const int n = visit_facts(db, which, live, add_fact, j, err);

		r = GN_MIN(n, 0);
	}
	if (commands)
		add_sentence(j, gn_format("%s%s.", commands, live ? " so far" : ""));
	if (!is_service)
		ending(db, live, j);
	add_lines(db, gn_fault_packets_print, j);
	add_lines(db, gn_crashes_print, j);
	add_lines(db, gn_gaps_print, j);
	verdict(db, commands, j);
	grades(db, j);
	if (!r)
		r = spread(db, live, j, err);
	if (!r)
		r = write_detection(db, j, err);
	add_lines(db, gn_program_remarks_print, j);
	add_lines(db, gn_samples_print, j);
	duplicates(db, j);
	sent(db, j);
	gn_json_close(j, ']');
	gn_json_integer(j, "alarms", n_alarms + stopped);
	return r;
}
