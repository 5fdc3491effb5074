/* SPDX-License-Identifier: MIT */
#include "study/tables.h"

#include <string.h>

#define STRING(x) #x
#define NUMBER(x) STRING(x)
#define VERSION	  NUMBER(GN_STUDY_SCHEMA_VERSION)

const int gn_study_quantiles[GN_STUDY_N_QUANTILES] = { 50, 90, 99, 100 };

/*
 * IDs count from 1 in the order of the study file, not in the order of execution. Equal studies therefore
 * have equal rows, however they were scheduled or interrupted; only `timing` and `build` can differ.
 *
 * The points of a series differ only in n, and growth laws are fitted to them. A series is identified by
 * its backend and its label, which names the settings that distinguish it from other series.
 */
const char gn_study_tables[] =
	"PRAGMA user_version = " VERSION ";"
	"CREATE TABLE meta(key TEXT PRIMARY KEY, value) WITHOUT ROWID;"
	"CREATE TABLE axis(id INTEGER PRIMARY KEY, key TEXT NOT NULL UNIQUE);"
	"CREATE TABLE series(id INTEGER PRIMARY KEY, backend TEXT NOT NULL, label TEXT NOT NULL);"
	"CREATE TABLE point(id INTEGER PRIMARY KEY, series INTEGER NOT NULL REFERENCES series,"
	"  n INTEGER NOT NULL);"
	"CREATE TABLE setting(point INTEGER NOT NULL REFERENCES point, axis INTEGER NOT NULL REFERENCES axis,"
	"  value TEXT NOT NULL, PRIMARY KEY(point, axis)) WITHOUT ROWID;"
	"CREATE TABLE run(id INTEGER PRIMARY KEY, point INTEGER NOT NULL REFERENCES point,"
	"  seed INTEGER NOT NULL, ended_by TEXT NOT NULL, counted INTEGER NOT NULL, period_ns INTEGER NOT NULL);"
	/* t_ns counts from the event's publication, and is NULL if the run ended first. */
	"CREATE TABLE result(run INTEGER NOT NULL REFERENCES run, event INTEGER NOT NULL,"
	"  quantile INTEGER NOT NULL, t_ns REAL, rounds REAL, PRIMARY KEY(run, event, quantile)) WITHOUT ROWID;"
	"CREATE TABLE metric(run INTEGER NOT NULL REFERENCES run, key TEXT NOT NULL, value REAL NOT NULL,"
	"  PRIMARY KEY(run, key)) WITHOUT ROWID;"
	"CREATE TABLE curve(run INTEGER NOT NULL REFERENCES run, event INTEGER NOT NULL,"
	"  informed INTEGER NOT NULL, t_ns INTEGER NOT NULL, PRIMARY KEY(run, event, informed)) WITHOUT ROWID;"
	"CREATE TABLE timing(run INTEGER PRIMARY KEY REFERENCES run, started_utc TEXT NOT NULL,"
	"  wall_ns INTEGER NOT NULL);"
	"CREATE TABLE " GN_STUDY_BUILD_TABLE ";"
	"CREATE INDEX run_point ON run(point);"
	"INSERT INTO meta VALUES('schema', " VERSION ");";

char *gn_study_unquote(char *value)
{
	if (!value || (*value != '\'' && *value != '"') || !value[1])
		return value;
	const char escape = *value == '"' ? '\\' : '\'', *last = value + strlen(value) - 1;
	char *to = value, *end = value;

	for (const char *from = value + 1; from < last; from++) {
		const bool escaped = *from == escape;

		if (escaped && !strchr("'\"\\", *++from))
			*to++ = escape;
		*to++ = *from;
		if (!escaped || *from != 'n')
			end = to;
	}
	*end = '\0';
	return value;
}

struct gn_value gn_rounded(double x)
{
	char text[32];

	snprintf(text, sizeof(text), "%.9g", x);
	return (struct gn_value){ .type = GN_VALUE_REAL, .real = strtod(text, NULL) };
}
