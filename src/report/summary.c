/* SPDX-License-Identifier: MIT */
/* Prints the summary of a run from its run.db: the verdict, the spread of events and the other results, the
 * checks, and then the resources, traffic, setup and warnings. */
#include <inttypes.h>
#include <limits.h>
#include <sqlite3.h>
#include <string.h>
#include <sys/ioctl.h>

#include "metrics/derive.h"
#include "report/commands.h"
#include "report/format.h"
#include "report/grades.h"
#include "report/headline.h"
#include "report/machines.h"
#include "report/median.h"
#include "report/remarks.h"
#include "report/report.h"
#include "report/service.h"
#include "report/streams.h"
#include "store/messages.h"
#include "store/reader.h"

enum { NARROWEST = 40 }; /* a narrower terminal breaks the lines itself */

/* A counter that cannot be read is returned as empty and is not printed. */
static struct gn_run_counter counter(sqlite3 *db, const char *key)
{
	struct gn_run_counter c = { 0 };

	gn_run_counter(db, key, &c, NULL);
	return c;
}

/* ---- resources and traffic ---- */

enum { GROUPS_SHOWN = 8, SERVICES_SHOWN = 5, NAME_COLUMNS = 24 };

static const char *bytes_at(char out[GN_NUMBER_MAX], sqlite3_stmt *q, int column)
{
	return gn_db_is_null(q, column) ? "-" : gn_bytes(out, sqlite3_column_double(q, column));
}

/* Routers without a process are left out, because their bytes repeat those of the hosts. */
static void print_groups(sqlite3 *db, FILE *f)
{
	static const char format[] = "%-*s %5s %9s %12s %9s %9s\n";
	static const char sql[] =
		"SELECT grp, count(*), avg(cpu), max(memory), avg(sent), avg(received), count(*) OVER ()"
		" FROM (SELECT node, 1.0 * max(cpu_ns) / max(t_ns) AS cpu, max(memory_bytes) AS memory,"
		"  max(sent_bytes) AS sent, max(received_bytes) AS received FROM resource GROUP BY node)"
		" JOIN node ON id = node WHERE kind = 'host' OR cpu NOTNULL"
		" GROUP BY grp ORDER BY sum(cpu) DESC, min(id)";
	char a[GN_NUMBER_MAX], b[GN_NUMBER_MAX], c[GN_NUMBER_MAX], d[GN_NUMBER_MAX];
	int row = 0;

	GN_EACH_OPTIONAL_ROW (q, db, sql, GN_NO_ARGS) {
		if (row == GROUPS_SHOWN) {
			fprintf(f, "(%d more in the table \"resource\")\n", sqlite3_column_int(q, 6) - row);
			return;
		}
		if (!row++)
			fprintf(f, format, NAME_COLUMNS, "resources per node", "nodes", "CPU", "peak memory",
				"sent", "received");
		fprintf(f, format, NAME_COLUMNS, GN_PRINTABLE(gn_db_string(q, 0), NAME_COLUMNS),
			gn_db_text(q, 1), gn_percent_at(a, q, 2), bytes_at(b, q, 3), bytes_at(c, q, 4),
			bytes_at(d, q, 5));
	}
}

static void print_services(sqlite3 *db, FILE *f)
{
	static const char sql[] =
		"SELECT coalesce(service, port || '/' || protocol, protocol), sum(bytes) FROM traffic"
		" GROUP BY 1 ORDER BY 2 DESC, 1";
	char size[GN_NUMBER_MAX];
	double rest = 0;
	int row = 0;

	GN_EACH_OPTIONAL_ROW (q, db, sql, GN_NO_ARGS) {
		if (row++ < SERVICES_SHOWN)
			fprintf(f, "%s%s %s",
				row > 1 ? ", " : "traffic: ", GN_PRINTABLE(gn_db_string(q, 0), NAME_COLUMNS),
				bytes_at(size, q, 1));
		else
			rest += sqlite3_column_double(q, 1);
	}
	if (row > SERVICES_SHOWN)
		fprintf(f, ", %d more with %s", row - SERVICES_SHOWN, gn_bytes(size, rest));
	if (row)
		fputc('\n', f);
}

/* Print the warning that the run stored under @key in the table `meta`, if any. */
static void print_warning(FILE *f, sqlite3 *db, const char *key)
{
	char text[1024];

	if (gn_run_meta(db, key, text, sizeof(text)))
		fprintf(f, "warning: %s\n", text);
}

static void print_gaps(sqlite3 *db, FILE *f)
{
	const int64_t longest = gn_run_meta_int(db, "resource_interval_max_ns", 0);
	const int64_t missed = gn_run_meta_int(db, "traffic_missed_packets", 0);
	const int64_t merged = gn_run_meta_int(db, "traffic_merged_packets", 0);
	char text[GN_NUMBER_MAX];

	if (longest > gn_run_meta_int(db, "resource_interval_ns", 0))
		fprintf(f,
			"to save CPU time, samples of resources are up to %s apart; see resource_interval\n",
			gn_duration_short(text, longest));
	if (gn_run_meta_int(db, "traffic_estimated_packets", 0))
		fputs("the traffic of bulk transfers is estimated from a random sample of their packets\n",
		      f);
	if (merged)
		fprintf(f,
			"to limit the rows of traffic, %" PRId64 " packets lack their port or destination\n",
			merged);
	if (missed)
		fprintf(f,
			"warning: the traffic lacks %" PRId64 " packets, which came too fast to be counted\n",
			missed);
	print_warning(f, db, "resource_warning");
	print_warning(f, db, "traffic_warning");
}

/* Print the section, if the run has samples and any node has a program. */
static void print_usage(sqlite3 *db, FILE *f)
{
	/* Only the nodes with a program have this counter. */
	if (!counter(db, "packets_sent").nodes)
		return;
	print_groups(db, f);
	print_services(db, f);
	print_gaps(db, f);
}

/* ---- events ---- */

enum { EVENTS_SHOWN = 20, LABEL_COLUMNS = 24 };

/* Read the events and sanitize their labels for the terminal. */
static int read_events(sqlite3 *db, struct gn_spreads *t, struct gn_err *err)
{
	int r = gn_run_spreads(db, t, err);

	for (size_t i = 0; !r && i < t->n; i++) {
		GN_CLEANUP(gn_free_p) char *label = t->events[i].label;

		t->events[i].label = label ? gn_printable(label, LABEL_COLUMNS) : NULL;
	}
	return r;
}

static void print_row(FILE *f, const char *name, int pad, const char *informed,
		      const int64_t t[GN_SPREAD_TIMES])
{
	fprintf(f, "%s%*s  %13s", name, pad, "", informed);
	for (int i = 0; i < GN_SPREAD_TIMES; i++)
		fprintf(f, "  %9s", GN_DURATION(t[i]));
	fputc('\n', f);
}

static void print_median(FILE *f, const struct gn_spreads *t, int width)
{
	GN_CLEANUP(gn_free_p) int64_t *values = gn_alloc(t->n, sizeof(*values));
	char name[48], informed[48];
	int64_t times[GN_SPREAD_TIMES];

	for (int i = 0; i < GN_SPREAD_TIMES; i++) {
		for (size_t k = 0; k < t->n; k++)
			values[k] = t->events[k].t[i];
		times[i] = gn_median_time(values, t->n);
	}
	for (size_t k = 0; k < t->n; k++)
		values[k] = t->events[k].informed;
	snprintf(informed, sizeof(informed), "%.15g/%" PRId64, gn_median(values, t->n), t->events[0].nodes);
	snprintf(name, sizeof(name), "median of %zu", t->n);
	print_row(f, name, GN_MAX(0, width - (int)strlen(name)), informed, times);
}

static const char *name_of(const struct gn_spread *row, char number[GN_NUMBER_MAX])
{
	snprintf(number, GN_NUMBER_MAX, "%" PRId64, row->event);
	return row->label ? row->label : number;
}

/* Explain why the latencies can cover more nodes than the column "informed". */
static void print_forgotten(FILE *f, const struct gn_spreads *t)
{
	int64_t forgotten = 0;

	for (size_t i = 0; i < t->n; i++)
		forgotten += t->events[i].forgotten;
	if (forgotten)
		fprintf(f,
			"informed nodes that died later: %" PRId64
			" (counted in t50 to t100, but not in informed)\n",
			forgotten);
}

static int slowest_first(const void *a, const void *b)
{
	const struct gn_spread *x = a, *y = b;

	if (x->informed != y->informed)
		return x->informed < y->informed ? -1 : 1;
	if (x->t[GN_T100] != y->t[GN_T100])
		return x->t[GN_T100] > y->t[GN_T100] ? -1 : 1;
	return (x->event > y->event) - (x->event < y->event);
}

static void print_events(FILE *f, struct gn_spreads *t)
{
	size_t shown = GN_MIN(t->n, (size_t)EVENTS_SHOWN);
	int width = t->n > 1 ? (int)sizeof("median of 1000") - 1 : 5;
	char number[GN_NUMBER_MAX], informed[48];

	if (t->n > shown)
		qsort(t->events, t->n, sizeof(*t->events), slowest_first);
	for (size_t i = 0; i < shown; i++)
		width = GN_MAX(width, gn_text_columns(name_of(&t->events[i], number)));
	fprintf(f, "%-*s  %13s  %9s  %9s  %9s  %9s\n", width, "event", "informed", "t50", "t90", "t99",
		"t100");
	for (size_t i = 0; i < shown; i++) {
		const struct gn_spread *row = &t->events[i];
		const char *name = name_of(row, number);

		snprintf(informed, sizeof(informed), "%" PRId64 "/%" PRId64, row->informed, row->nodes);
		print_row(f, name, width - gn_text_columns(name), informed, row->t);
	}
	if (t->n > shown)
		fprintf(f, "and %zu more\n", t->n - shown);
	if (t->n > 1)
		print_median(f, t, width);
	print_forgotten(f, t);
}

/* ---- costs and warnings ---- */

/* Print the traffic per node, from the per-node counters or else from the run's totals. */
static void print_sent(FILE *f, sqlite3 *db)
{
	struct gn_run_counter datagrams = counter(db, "datagrams_sent"), bytes = counter(db, "bytes_sent");
	struct gn_run_counter packets = counter(db, "packets_sent");
	double members = (double)gn_run_meta_int(db, "members", 0);
	int64_t all = gn_run_meta_int(db, "datagrams", -1);
	const char *unit = gn_run_has_streams(db) ? "messages" : "datagrams";

	if (datagrams.nodes) {
		fprintf(f, "sent per node: %.1f %s (at most %.0f)", datagrams.sum / (double)datagrams.nodes,
			unit, datagrams.max);
		if (bytes.nodes)
			fprintf(f, ", %s (at most %s)", GN_BYTES(bytes.sum / (double)bytes.nodes),
				GN_BYTES(bytes.max));
		fputc('\n', f);
	} else if (packets.nodes) {
		fprintf(f, "sent per node: %.1f packets (at most %.0f)\n",
			packets.sum / (double)packets.nodes, packets.max);
	} else if (all >= 0 && members > 0) {
		fprintf(f, "sent per node: %.1f %s, %s\n", (double)all / members, unit,
			GN_BYTES((double)gn_run_meta_int(db, "bytes", 0) / members));
	}
}

static void print_costs(FILE *f, sqlite3 *db)
{
	struct gn_run_counter late = counter(db, "timer_lateness_p99_ns");
	int64_t all = gn_run_meta_int(db, "timer_lateness_p99_ns", INT64_MAX);
	int64_t fan_out = gn_run_meta_int(db, "largest_fan_out", -1);

	print_sent(f, db);
	if (fan_out >= 0 && !gn_run_has_streams(db))
		fprintf(f, "maximum per node and round: %" PRId64 " sent unsolicited, %" PRId64 " received\n",
			fan_out, gn_run_meta_int(db, "largest_in_degree", 0));
	if (all == INT64_MAX)
		return;
	fprintf(f, "timers late by, p99: %s", GN_DURATION(all));
	if (late.nodes)
		fprintf(f, " (worst node %s)", GN_DURATION((int64_t)late.max));
	fputc('\n', f);
}

/* Print the metrics that Maelstrom's broadcast exercises ask for. */
static void print_messages(FILE *f, sqlite3 *db, const struct gn_spreads *t)
{
	const struct gn_run_counter sent = counter(db, "messages_sent");
	size_t lost = 0;
	int64_t longest = 0;

	if (!sent.nodes || !t->n)
		return;
	for (size_t i = 0; i < t->n; i++) {
		const int64_t all = t->events[i].t[GN_SPREAD_TIMES - 1];

		lost += all == INT64_MAX;
		longest = all == INT64_MAX ? longest : GN_MAX(longest, all);
	}
	fprintf(f,
		"messages between nodes: %.1f per value; maximum time to reach "
		"all nodes: %s; lost: %zu of %zu values\n",
		sent.sum / (double)t->n, GN_DURATION(longest), lost, t->n);
}

/* Test whether the fidelity check found the metric @what consistent with the topology file. */
static bool is_expected(sqlite3 *db, const char *what)
{
	return gn_db_number(db, "SELECT 1 FROM fidelity WHERE what = ? AND verdict = 'valid'",
			    GN_ROW(gn_text(what)));
}

/* Warn about data that the emulator itself lost, and explain the effect on the results. */
static void print_losses(FILE *f, sqlite3 *db)
{
	static const struct {
		const char *key, *meaning;
	} losses[] = {
		{ "log_dropped", "log records were lost because ring buffers were full; "
				 "arrivals are missing from these results" },
		{ "socket_drops",
		  "datagrams were dropped at full receive buffers, in addition to the configured loss" },
		{ "send_errors",
		  "datagrams were refused by the kernel when sent, in addition to the configured loss" },
		{ "malformed", "datagrams were malformed or came from unknown senders, and were ignored" },
	};

	for (size_t i = 0; i < GN_ARRAY_LEN(losses); i++) {
		struct gn_run_counter s = counter(db, losses[i].key);

		if (s.sum > 0 && !is_expected(db, losses[i].key))
			fprintf(f, "warning: %.0f %s (%" PRId64 " of %" PRId64 " nodes)\n", s.sum,
				losses[i].meaning, s.above, s.nodes);
	}
	int64_t refused = gn_run_meta_int(db, "records_refused", 0);

	if (refused)
		fprintf(f, "warning: %" PRId64 " log records were invalid and were discarded\n", refused);
}

/* Lines about how the run was set up. Older results lack the columns `region` and `written`. */
static const char *const setup_lines[] = {
	/* the hosts of each region */
	"SELECT 'region ' || region || ': ' || group_concat(name, ', ') FILTER (WHERE i <= 10)"
	" || iif(count(*) > 10, ' and ' || (count(*) - 10) || ' more', '') FROM"
	" (SELECT *, row_number() OVER (PARTITION BY region ORDER BY id) AS i FROM node"
	"  WHERE region NOT NULL AND kind = 'host') GROUP BY region ORDER BY count(*) DESC, min(id)",
	/* the protocol parameters that the topology file did not set */
	"SELECT 'by default: ' || group_concat(key || ' ' || value, ', ') FROM"
	" (SELECT key, value FROM parameter WHERE written = 0 ORDER BY key)",
	"SELECT 'time: virtual, in which computation and disks take no time' FROM meta WHERE key = 'time'",
	/* what shaped the links of a live run, unless netem had no link to shape */
	"SELECT 'shaper: ' || s.value || ', kernel: ' || w.value || coalesce('; ' || nullif(r.value, ''), '')"
	" FROM meta s, meta w, meta r WHERE s.key = 'shaper' AND w.key = 'where' AND r.key = 'shaper_reason'"
	" AND (s.value <> 'netem' OR EXISTS (SELECT 1 FROM link_stat))",
};

static void print_setup(FILE *f, sqlite3 *db)
{
	for (size_t i = 0; i < GN_ARRAY_LEN(setup_lines); i++) {
		GN_EACH_OPTIONAL_ROW (q, db, setup_lines[i], GN_NO_ARGS) {
			GN_CLEANUP(gn_free_p) char *line = gn_printable(gn_db_string(q, 0), SIZE_MAX);

			if (*line)
				fprintf(f, "%s\n", line);
		}
	}
}

/* Print the fidelity verdict unless it is "valid", with a line for each reason. */
static void print_verdict(FILE *f, sqlite3 *db)
{
	char verdict[16], reason[1024];

	if (!gn_run_meta(db, "verdict", verdict, sizeof(verdict)) || !strcmp(verdict, "valid"))
		return;
	gn_run_meta(db, "verdict_reason", reason, sizeof(reason));
	const char *rest = *reason ? reason : "no reason given";

	fprintf(f, "verdict: %s: ", verdict);
	for (const char *end; (end = strstr(rest, "; ")); rest = end + strlen("; "))
		fprintf(f, "%.*s;\n  ", (int)(end - rest), rest);
	fprintf(f, "%s\n", rest);
}

/* Warn if the run ended early, so that its results are partial. */
static void print_ending(FILE *f, sqlite3 *db)
{
	char ended_by[32];

	/* The value is "killed" until the run records another ending. */
	if (!gn_run_meta(db, "ended_by", ended_by, sizeof(ended_by)) || !strcmp(ended_by, "killed"))
		fputs("warning: the run was killed or is still running; "
		      "these results are partial\n",
		      f);
	else if (!strcmp(ended_by, "failure") && !gn_run_meta_is(db, "failure", "assertion"))
		fputs("warning: the run failed; these results are partial\n", f);
	else if (!strcmp(ended_by, "interrupt"))
		fputs("the run was interrupted before its end\n", f);
}

static void print_uninformed(FILE *f, sqlite3 *db, const struct gn_spreads *t)
{
	GN_CLEANUP(gn_free_p) char *names = gn_uninformed_nodes(db, (int64_t)t->n);

	if (names)
		fprintf(f, "not informed%s: %s\n", t->n == 1 ? "" : " of all events", names);
}

/* The result comes first. The verdict describes the machine, and qualifies the figures that follow it. */
static int print_opening(sqlite3 *db, const struct gn_grades *grades, FILE *f, struct gn_err *err)
{
	/* The checks of a failed run are unjudged, unless one of them has failed too. */
	const bool leads_with_failure = gn_run_meta_is(db, "violated_assertion", NULL) ||
					(gn_run_meta_is(db, "failure_reason", NULL) &&
					 grades->passed + grades->unjudged == grades->n);
	int r = leads_with_failure ? gn_worst_fact_print(db, f, err) : 0;

	if (grades->n)
		fprintf(f, "checks: %s\n", gn_grades_outcome(grades));
	if (!leads_with_failure)
		r = gn_worst_fact_print(db, f, err);
	print_verdict(f, db);
	return r;
}

static int print_figures(sqlite3 *db, struct gn_spreads *t, FILE *f, struct gn_err *err)
{
	if (!t->n && gn_run_meta_int(db, "members", 1))
		fputs("no event was published\n", f);
	else if (t->n)
		print_events(f, t);
	print_messages(f, db, t);
	gn_program_remarks_print(db, f);
	int r = gn_detection_print(db, f, err);

	if (!r)
		r = gn_service_print(db, f, err);
	if (!r && gn_run_has_streams(db))
		r = gn_streams_print(db, f, err);
	if (r)
		return r;
	gn_samples_print(db, f);
	gn_commands_print(db, f);
	gn_fault_packets_print(db, f);
	gn_disk_damage_print(db, f);
	gn_crashes_print(db, f);
	gn_gaps_print(db, f);
	return 0;
}

static void print_circumstances(sqlite3 *db, const struct gn_spreads *t, FILE *f)
{
	print_usage(db, f);
	gn_images_print(db, f);
	if (gn_run_meta_int(db, "members", 1) || !gn_run_has_service(db))
		print_costs(f, db);
	print_setup(f, db);
	gn_machines_print(db, f);
	print_losses(f, db);
	print_warning(f, db, "blocked_links");
	print_warning(f, db, "crowding");
	print_ending(f, db);
	print_uninformed(f, db, t);
}

/* Return the width of the terminal @f. The lines in a file stay whole, for the sake of grep. */
static int columns_of(FILE *f)
{
	struct winsize w;

	return ioctl(fileno(f), TIOCGWINSZ, &w) || w.ws_col < NARROWEST ? INT_MAX : w.ws_col;
}

int gn_summary_print(const char *path, FILE *f, struct gn_err *err)
{
	GN_CLEANUP(gn_db_close_p) sqlite3 *db = NULL;
	GN_CLEANUP(gn_run_spreads_done) struct gn_spreads t = { 0 };
	GN_CLEANUP(gn_grades_done) struct gn_grades grades = { 0 };
	struct gn_string s;
	int r = gn_run_open(path, &db, err);

	if (!r)
		r = read_events(db, &t, err);
	if (r)
		return r;
	gn_grades_read(db, &grades, NULL);
	gn_string_begin(&s);
	r = print_opening(db, &grades, s.f, err) ?: print_figures(db, &t, s.f, err);
	GN_CLEANUP(gn_free_p) char *above = gn_string_finish(&s);

	gn_print_wrapped(above, columns_of(f), f);
	if (r)
		return r;
	gn_grades_print(&grades, above, gn_string_begin(&s));
	print_circumstances(db, &t, s.f);
	GN_CLEANUP(gn_free_p) char *rest = gn_string_finish(&s);

	gn_print_wrapped(rest, columns_of(f), f);
	return 0;
}
