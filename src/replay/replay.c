/* SPDX-License-Identifier: MIT */
#include "replay/replay.h"

#include <inttypes.h>
#include <string.h>

#include "report/format.h"
#include "store/directory.h"
#include "store/reader.h"
#include "util/log.h"

/* A trace is large, so a run keeps only its digest, and a replay keeps it only after a difference. */
#define TRACE "system-calls.txt"

/* A run that was killed, interrupted or stopped has no digest. */
static bool is_complete(sqlite3 *db)
{
	return gn_run_meta_is(db, "system_calls_digest", NULL);
}

static int check_end(sqlite3 *db, const char *dir, const struct gn_replay_options *o, struct gn_err *err)
{
	const int64_t cut = gn_run_meta_int(db, "real_time_limit_reached_ns", INT64_MAX);
	const int64_t end = GN_MIN(gn_run_meta_int(db, "ended_ns", 0), cut);

	if (!o->stops && cut != INT64_MAX)
		return gn_fail(
			err, -EINVAL,
			"%s ended at its limit of real time, which no replay can repeat; use --at %" PRId64
			"ms or earlier",
			dir, GN_MAX(cut, 0) / (int64_t)GN_MSEC);
	if (o->stops && (int64_t)o->stop_at > end)
		return gn_fail(err, -EINVAL, "--at: the run ends after %.3f s; choose an earlier time",
			       (double)end / 1e9);
	return 0;
}

/* A replay may well fail, as its original did. Return: 0 if it has a result to compare, or -Exxx. */
static int execute(const struct gn_live_options *o, struct gn_err *err)
{
	GN_CLEANUP(gn_db_close_p) sqlite3 *db = NULL;
	GN_CLEANUP(gn_free_p) char *snapshot = gn_format("%s/" GN_SNAPSHOT_FILE, o->output);
	const int status = gn_live_run(o, err);

	if (status == -EINVAL || gn_result_open(o->output, &db, NULL) ||
	    (!is_complete(db) && access(snapshot, F_OK)))
		return status < 0 ? status : gn_wrap(err, -EIO, "the replay is incomplete");
	return 0;
}

/* Tell a program that behaves differently each time from one that has changed since the original. */
static int print_cause(const struct gn_live_options *first, FILE *out, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *dir = gn_format("%s/second", first->output);
	GN_CLEANUP(gn_free_p) char *trace_a = gn_format("%s/" TRACE, first->output);
	GN_CLEANUP(gn_free_p) char *trace_b = gn_format("%s/" TRACE, dir);
	GN_CLEANUP(gn_db_close_p) sqlite3 *db = NULL;
	struct gn_live_options second = *first;

	second.output = dir;
	second.wanted = (struct gn_result_options){ .quiet = true, .no_report = true };
	fflush(out);
	gn_log(GN_LOG_INFO, "replaying once more, to find the cause");
	gn_log_set_level(GN_LOG_ERROR);
	const int r = execute(&second, err) ?: gn_result_open(dir, &db, err);

	if (r)
		return r;
	GN_CLEANUP(gn_free_p)
	char *call = gn_first_different_call(trace_a, trace_b, (gn_time)gn_run_meta_int(db, "zero_ns", 0));

	if (call)
		fprintf(out, "two replays differ from each other too, beginning with this system call:\n%s",
			call);
	else if (!first->kernel_release)
		fputs("two replays are equal to each other, but the original ran on another kernel\n", out);
	else
		fputs("two replays are equal to each other, so a program, a file or the machine has changed since "
		      "the original\n",
		      out);
	return 0;
}

static int print_stopped(const char *dir, gn_time t, FILE *out, struct gn_err *err)
{
	static const char *const lines[] = {
		"SELECT 'fault in effect: ' || title FROM fault WHERE t_ns <= ?1 AND ifnull(until_ns, ?1) >= ?1",
		"SELECT name || ': ' || group_concat(node || ' ' || ifnull(value, 'unknown'), ', ') FROM"
		" (SELECT n.name AS node, s.name, value, max(s.rowid) FROM state AS s JOIN node AS n ON id = s.node"
		"  WHERE t_ns <= ?1 GROUP BY s.name, id) GROUP BY name",
	};
	GN_CLEANUP(gn_free_p) char *path = gn_format("%s/" GN_SNAPSHOT_FILE, dir);
	GN_CLEANUP(gn_db_close_p) sqlite3 *db = NULL;
	const int r = gn_result_open(dir, &db, err);

	if (r)
		return r;
	FILE *snapshot = fopen(path, "re");

	if (!snapshot)
		return gn_fail(err, -EIO, "the replay has ended before the time of --at; see %s/log", dir);
	for (size_t i = 0; i < GN_ARRAY_LEN(lines); i++) {
		GN_EACH_OPTIONAL_ROW (q, db, lines[i], GN_ROW(gn_ns(t))) {
			GN_CLEANUP(gn_free_p) char *line = gn_printable(gn_db_string(q, 0), SIZE_MAX);

			fprintf(out, "%s\n", line);
		}
	}
	for (int c; (c = getc(snapshot)) != EOF;)
		putc(c, out);
	fclose(snapshot);
	return 0;
}

int gn_replay(const struct gn_original *original, FILE *out, struct gn_err *err)
{
	struct gn_live_options o = original->run;
	GN_CLEANUP(gn_free_p) char *trace = gn_format("%s/" TRACE, o.output);
	GN_CLEANUP(gn_free_p) char *row = NULL;
	const gn_time until = o.replay.stops ? o.replay.stop_at : GN_NEVER;

	o.trace = TRACE;
	int r = check_end(original->db, original->dir, &o.replay, err);

	if (!r)
		r = execute(&o, err) ?: gn_first_different_row(original->dir, o.output, until, &row, err);
	if (!r && o.replay.stops)
		r = print_stopped(o.output, until, out, err);
	if (!row)
		unlink(trace);
	if (r)
		return r;
	if (row) {
		fprintf(out, "replay: NOT exact; %s", row);
		gn_original_print_changes(original, o.output, out);
		return print_cause(&o, out, err) ?: 1;
	}
	fputs(o.replay.stops
		      ? "replay: stopped; up to then, the output and the states equal those of the original\n"
		      : "replay: exact; all tables and all system calls equal those of the original\n",
	      out);
	gn_original_print_changes(original, o.output, out);
	return 0;
}
