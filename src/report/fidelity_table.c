/* SPDX-License-Identifier: MIT */
/* Printing the fidelity table, which shows for each metric how far a live run deviated from its topology
 * file. */
#include <string.h>

#include "report/format.h"
#include "report/report.h"
#include "store/reader.h"

/* Format a column for display; NULL becomes "-". */
static const char *format_value(char out[GN_NUMBER_MAX], sqlite3_stmt *q, int column, const char *unit)
{
	const double value = sqlite3_column_double(q, column);

	if (gn_db_is_null(q, column))
		return "-";
	if (!strcmp(unit, "ns"))
		return gn_duration(out, (int64_t)value);
	if (!strcmp(unit, "share"))
		snprintf(out, GN_NUMBER_MAX, "%.4g %%", 100 * value);
	else
		snprintf(out, GN_NUMBER_MAX, "%.6g", value);
	return out;
}

static void print_metric(FILE *f, sqlite3_stmt *q)
{
	const char *unit = gn_db_text(q, 2);
	const char *verdict = gn_db_text(q, 5);
	const char *detail = gn_db_text(q, 6);
	char value[GN_NUMBER_MAX], suspect[GN_NUMBER_MAX], invalid[GN_NUMBER_MAX];

	if (gn_db_is_null(q, 1))
		verdict = "unknown";
	fprintf(f, "%-22s  %10s  %10s  %10s  ", gn_db_text(q, 0), format_value(value, q, 1, unit),
		format_value(suspect, q, 3, unit), format_value(invalid, q, 4, unit));
	if (detail)
		fprintf(f, "%-7s  %s\n", verdict, detail);
	else
		fprintf(f, "%s\n", verdict);
}

static void print_verdict(FILE *f, sqlite3 *db, char ret_verdict[16])
{
	char reason[1024], ended_by[32];

	if (!gn_run_meta(db, "verdict_reason", reason, sizeof(reason)) &&
	    gn_run_meta_is(db, "backend", "sim"))
		snprintf(reason, sizeof(reason), "a simulation follows the topology file exactly");
	if (gn_run_meta(db, "verdict", ret_verdict, 16))
		fprintf(f, "verdict: %s%s%s\n", ret_verdict, *reason ? ": " : "", reason);
	else if (!gn_run_meta(db, "ended_by", ended_by, sizeof(ended_by)) || !strcmp(ended_by, "killed"))
		fputs("verdict: none: the run was killed or is still running; "
		      "the verdict is computed at its end\n",
		      f);
	else
		fprintf(f, "verdict: none: the run ended before its fidelity was checked (%s)\n", ended_by);
}

int gn_fidelity_print(const char *path, FILE *f, char ret_verdict[16], struct gn_err *err)
{
	GN_CLEANUP(gn_db_close_p) sqlite3 *db = NULL;
	static const char sql[] =
		"SELECT what, value, unit, threshold_suspect, threshold_invalid, verdict, detail"
		" FROM fidelity ORDER BY rowid";
	int r = gn_run_open(path, &db, err);

	if (!r && !gn_run_meta_is(db, "backend", "sim"))
		fprintf(f, "%-22s  %10s  %10s  %10s  %s\n", "figure", "value", "suspect >", "invalid >",
			"verdict");
	GN_EACH_ROW (q, db, sql, GN_NO_ARGS, r, err)
		print_metric(f, q);
	if (r)
		return r;
	print_verdict(f, db, ret_verdict);
	return ferror(f) ? gn_fail(err, -EIO, "cannot write the fidelity table") : 0;
}
