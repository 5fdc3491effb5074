/* SPDX-License-Identifier: MIT */
#include "study/analysis/agreement.h"

#include <math.h>

#include "store/reader.h"
#include "study/statistics.h"
#include "study/tables.h"

/* One cluster size of a series that was run on both backends. */
struct size {
	int64_t live, simulated; /* series IDs */
	int64_t n;
};

/* A quantity to compare. The query returns one value per run, NULL if it is censored; ?1 is the series, ?2
 * the number of members, and ?3 the quantile. */
struct quantity {
	char name[16];
	const char *values;
	int quantile;
};

static const char times[] =
	"SELECT CASE WHEN count(x.rounds) = count(*) THEN avg(x.rounds) END AS value"
	" FROM point AS p JOIN run AS r ON r.point = p.id JOIN result AS x ON x.run = r.id"
	" WHERE p.series = ?1 AND p.n = ?2 AND x.quantile = ?3 GROUP BY r.id ORDER BY value NULLS LAST";

/* Datagrams per round, because a live run continues briefly until it notices that all nodes are informed. */
static const char datagrams[] =
	"SELECT d.value * r.period_ns / e.value AS value FROM point AS p JOIN run AS r ON r.point = p.id"
	" JOIN metric AS d ON d.run = r.id AND d.key = 'datagrams_per_node'"
	" JOIN metric AS e ON e.run = r.id AND e.key = 'ended_ns'"
	" WHERE p.series = ?1 AND p.n = ?2 AND e.value > 0 ORDER BY value";

/* A metric of the runs with streams, which are those that count control messages. */
#define OF_STREAMS(key)                                                    \
	"SELECT m.value FROM point AS p JOIN run AS r ON r.point = p.id"   \
	" JOIN metric AS c ON c.run = r.id AND c.key = 'control_per_node'" \
	" JOIN metric AS m ON m.run = r.id AND m.key = '" key "'"          \
	" WHERE p.series = ?1 AND p.n = ?2 ORDER BY m.value"

/* Rounds until one other member, or all members, detected that a member died or left. */
#define DETECTION(key)                                                                                  \
	"SELECT m.value / r.period_ns AS value FROM point AS p JOIN run AS r ON r.point = p.id"         \
	" JOIN metric AS c ON c.run = r.id AND c.key = 'departures' AND c.value > 0"                    \
	" LEFT JOIN metric AS m ON m.run = r.id AND m.key = '" key "' WHERE p.series = ?1 AND p.n = ?2" \
	" ORDER BY value NULLS LAST"

struct sample {
	double *values; /* ascending */
	size_t n, cap;
};

static void sample_done(struct sample *s)
{
	free(s->values);
}

static int load(sqlite3 *db, const struct quantity *what, int64_t series, int64_t n, struct sample *ret,
		struct gn_err *err)
{
	int r = 0;

	GN_EACH_ROW (q, db, what->values,
		     GN_ROW(gn_integer(series), gn_integer(n), gn_integer(what->quantile)), r, err) {
		*GN_APPEND(ret->values, ret->n, ret->cap) =
			gn_db_is_null(q, 0) ? INFINITY : sqlite3_column_double(q, 0);
	}
	return r;
}

/* Return the mean, or NAN (stored as NULL) if any value is censored. */
static double mean_of(const struct sample *s)
{
	const double mean = gn_mean(s->values, s->n).mean;

	return isfinite(mean) ? mean : NAN;
}

static int compare(sqlite3 *db, const struct size *size, const struct quantity *what, struct gn_err *err)
{
	GN_CLEANUP(sample_done) struct sample live = { .n = 0 };
	GN_CLEANUP(sample_done) struct sample simulated = { .n = 0 };
	int r = load(db, what, size->live, size->n, &live, err);

	if (!r)
		r = load(db, what, size->simulated, size->n, &simulated, err);
	if (r || !live.n || !simulated.n)
		return r;
	const struct gn_ks ks = gn_ks_test(live.values, live.n, simulated.values, simulated.n);

	return gn_db_execute(db, "INSERT INTO agreement VALUES(?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?)",
			     GN_ROW(gn_integer(size->live), gn_integer(size->n), gn_text(what->name),
				    gn_integer(size->simulated), gn_integer((int64_t)live.n),
				    gn_integer((int64_t)simulated.n), gn_rounded(mean_of(&live)),
				    gn_rounded(mean_of(&simulated)), gn_rounded(ks.d), gn_rounded(ks.p),
				    gn_text(gn_ks_verdict(ks.p, live.n, simulated.n))),
			     err);
}

static int compare_size(sqlite3 *db, const struct size *size, struct gn_err *err)
{
	struct quantity what = { .values = times };
	int r = 0;

	for (int i = 0; i < GN_STUDY_N_QUANTILES && !r; i++) {
		what.quantile = gn_study_quantiles[i];
		snprintf(what.name, sizeof(what.name), "T%d", what.quantile);
		r = compare(db, size, &what, err);
	}
	static const struct quantity others[] = {
		{ .name = "datagrams", .values = datagrams },
		{ .name = "duplicates", .values = OF_STREAMS("duplicates") },
		{ .name = "bytes", .values = OF_STREAMS("bytes_per_node") },
		{ .name = "detected", .values = DETECTION("detected_ns") },
		{ .name = "detected by all", .values = DETECTION("all_detected_ns") },
	};

	for (size_t i = 0; i < GN_ARRAY_LEN(others) && !r; i++)
		r = compare(db, size, &others[i], err);
	return r;
}

int gn_study_compare_backends(sqlite3 *db, struct gn_err *err)
{
	int r = 0;

	GN_EACH_ROW (q, db,
		     "WITH place AS (SELECT id, backend, label, row_number() OVER (PARTITION BY backend,"
		     " label ORDER BY id) AS number FROM series)"
		     " SELECT DISTINCT l.id, s.id, p.n FROM place AS l JOIN place AS s USING (label, number)"
		     " JOIN point AS p ON p.series = l.id"
		     " WHERE l.backend = 'live' AND s.backend = 'sim' ORDER BY l.id, p.n",
		     GN_NO_ARGS, r, err) {
		const struct size size = { .live = sqlite3_column_int64(q, 0),
					   .simulated = sqlite3_column_int64(q, 1),
					   .n = sqlite3_column_int64(q, 2) };

		r = compare_size(db, &size, err);
	}
	return r;
}
