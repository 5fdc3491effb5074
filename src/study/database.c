/* SPDX-License-Identifier: MIT */
#include "study/database.h"

#include <inttypes.h>
#include <math.h>
#include <string.h>

#include "live/uml/virtual_kernel.h"
#include "store/reader.h"
#include "util/log.h"
#include "util/version.h"

enum statement {
	ADD_META,
	ADD_AXIS,
	ADD_SERIES,
	ADD_POINT,
	ADD_SETTING,
	ADD_RUN,
	ADD_RESULT,
	ADD_METRIC,
	ADD_CURVE,
	ADD_TIMING,
	ADD_BUILD,
	STATEMENTS
};

static const char *const statement_sql[STATEMENTS] = {
	[ADD_META] = "INSERT INTO meta VALUES(?, ?)",
	[ADD_AXIS] = "INSERT INTO axis VALUES(?, ?)",
	[ADD_SERIES] = "INSERT INTO series VALUES(?, ?, ?)",
	[ADD_POINT] = "INSERT INTO point VALUES(?, ?, ?)",
	[ADD_SETTING] = "INSERT INTO setting VALUES(?, ?, ?)",
	[ADD_RUN] = "INSERT INTO run VALUES(?, ?, ?, ?, ?, ?)",
	[ADD_RESULT] = "INSERT INTO result VALUES(?, ?, ?, ?, ?)",
	[ADD_METRIC] = "INSERT INTO metric VALUES(?, ?, ?)",
	[ADD_CURVE] = "INSERT INTO curve(run, event, t_ns, informed) VALUES(?, ?, ?, ?)",
	[ADD_TIMING] = "INSERT INTO timing VALUES(?, ?, ?)",
	[ADD_BUILD] = "INSERT INTO build VALUES(?, ?)",
};

struct gn_study_database {
	const struct gn_study_plan *plan;
	char *path;
	char topologies[17]; /* plan->topologies in hexadecimal, as stored in `meta` */
	sqlite3 *db;
	sqlite3_stmt *statements[STATEMENTS];
	uint8_t *has;	 /* indexed by run: 1 if the run is stored */
	uint32_t beyond; /* stored runs that the plan lacks, from an earlier command with a larger --runs */
};

static int db_fail(struct gn_study_database *d, struct gn_err *err)
{
	int code = sqlite3_errcode(d->db);

	if (code == SQLITE_NOMEM)
		return gn_fail(err, -ENOMEM, "out of memory");
	if (code == SQLITE_NOTADB ||
	    code == SQLITE_ERROR) /* our SQL is valid, so the tables must be foreign */
		return gn_fail(err, -EINVAL,
			       "%s is not a study database (%s); choose another directory with -o", d->path,
			       sqlite3_errmsg(d->db));
	return gn_fail(err, code == SQLITE_FULL ? -ENOSPC : -EIO, "%s: %s", d->path, sqlite3_errmsg(d->db));
}

static int execute(struct gn_study_database *d, const char *sql, struct gn_err *err)
{
	return sqlite3_exec(d->db, sql, NULL, NULL, NULL) == SQLITE_OK ? 0 : db_fail(d, err);
}

static int prepare(struct gn_study_database *d, const char *sql, sqlite3_stmt **ret, struct gn_err *err)
{
	return sqlite3_prepare_v2(d->db, sql, -1, ret, NULL) == SQLITE_OK ? 0 : db_fail(d, err);
}

static int insert(struct gn_study_database *d, enum statement which, struct gn_row row, struct gn_err *err)
{
	sqlite3_stmt **s = &d->statements[which];
	int r = *s ? 0 : prepare(d, statement_sql[which], s, err);

	if (r)
		return r;
	gn_db_bind(*s, row);
	r = sqlite3_step(*s) == SQLITE_DONE ? 0 : db_fail(d, err);
	sqlite3_reset(*s);
	return r;
}

/* Store the first value that the query @sql returns in *@ret, or "" if there is none. The caller frees it. */
static int read_text(struct gn_study_database *d, const char *sql, struct gn_row args, char **ret,
		     struct gn_err *err)
{
	GN_CLEANUP(gn_query_done_p) sqlite3_stmt *s = NULL;

	if (gn_db_select(d->db, sql, args, &s, NULL))
		return db_fail(d, err);
	const int code = sqlite3_step(s);

	if (code != SQLITE_ROW && code != SQLITE_DONE)
		return db_fail(d, err);
	*ret = gn_strdup(code == SQLITE_ROW ? gn_db_string(s, 0) : "");
	return 0;
}

/* ---- creating a study ---- */

/* Write a line "HASH PATH" for each input file of the plan. */
static void write_files(const void *plan, FILE *f)
{
	const struct gn_study_plan *p = plan;

	for (uint32_t i = 0; i < p->n_files; i++)
		fprintf(f, "%016" PRIx64 " %s\n", p->files[i].hash, p->files[i].path);
}

/* Describe where events originate: "random nodes", or a node and its point. The caller frees the result. */
static char *origin_text(const struct gn_study_plan *p)
{
	char point[GN_STUDY_POINT_TEXT];

	if (!strchr(p->origin, ','))
		return gn_strdup(p->origin);
	return gn_format("%s (%s)", p->origin, gn_study_point_text(p, p->origin_point, point));
}

static int write_meta(struct gn_study_database *d, struct gn_err *err)
{
	const struct gn_study_plan *p = d->plan;
	GN_CLEANUP(gn_free_p) char *files = gn_write_to_string(write_files, p);
	GN_CLEANUP(gn_free_p) char *origin = origin_text(p);
	const struct gn_value rows[][2] = {
		{ gn_text("name"), gn_text(p->name) },
		{ gn_text("file"), gn_text(p->text) },
		{ gn_text("topology"), gn_text(p->topology) },
		{ gn_text("topologies"), gn_text(d->topologies) },
		{ gn_text("files"), gn_text(files) },
		{ gn_text("version"), gn_text(GN_VERSION) },
		{ gn_text("seed"), gn_integer((int64_t)p->seed) },
		{ gn_text("origin"), gn_text(origin) },
		{ gn_text("points"), gn_integer(p->n_points) },
		{ gn_text("runs"), gn_integer(p->n_runs) },
		{ gn_text("complete"), gn_integer(0) },
	};
	int r = 0;

	for (size_t i = 0; !r && i < GN_ARRAY_LEN(rows); i++)
		r = insert(d, ADD_META, (struct gn_row){ rows[i], 2 }, err);
	return r;
}

static int write_point(struct gn_study_database *d, uint32_t i, struct gn_err *err)
{
	const struct gn_study_point *p = &d->plan->points[i];
	int r = insert(d, ADD_POINT, GN_ROW(gn_id(i), gn_id(p->series), gn_integer(p->n)), err);

	for (uint32_t k = 0; !r && k < p->n_sets; k++)
		r = insert(d, ADD_SETTING, GN_ROW(gn_id(i), gn_id(p->axes[k]), gn_text(p->values[k])), err);
	return r;
}

/* Create and fill the tables in one transaction, so that an interruption leaves an empty database. */
static int create(struct gn_study_database *d, struct gn_err *err)
{
	const struct gn_study_plan *p = d->plan;
	int r = execute(d, "BEGIN", err);

	if (!r)
		r = execute(d, gn_study_tables, err);
	if (!r)
		r = write_meta(d, err);
	if (!r && gn_is_virtual_kernel(d->plan->kernel))
		r = insert(d, ADD_META, GN_ROW(gn_text("time"), gn_text("virtual")), err);
	if (!r && d->plan->shaper)
		r = insert(d, ADD_META, GN_ROW(gn_text("shaper"), gn_text(d->plan->shaper)), err);
	for (uint32_t i = 0; !r && i < p->n_axes; i++)
		r = insert(d, ADD_AXIS, GN_ROW(gn_id(i), gn_text(p->axes[i])), err);
	for (uint32_t i = 0; !r && i < p->n_series; i++)
		r = insert(d, ADD_SERIES,
			   GN_ROW(gn_id(i), gn_text(p->series[i].live ? "live" : "sim"),
				  gn_text(p->series[i].label)),
			   err);
	for (uint32_t i = 0; !r && i < p->n_points; i++)
		r = write_point(d, i, err);
	return r ? r : execute(d, "COMMIT", err);
}

/* ---- resuming a study ---- */

/* Starting over needs an empty directory, because -o refuses one that holds an old report and plots. */
static int refuse(struct gn_study_database *d, const char *source, const char *name, struct gn_err *err)
{
	return gn_fail(
		err, -EINVAL,
		"%s was created from %s%s; choose another directory with -o, or remove the directory %.*s to start over",
		d->path, source, name, (int)(strrchr(d->path, '/') - d->path), d->path);
}

static int read_meta(struct gn_study_database *d, const char *key, char **ret, struct gn_err *err)
{
	return read_text(d, "SELECT value FROM meta WHERE key = ?", GN_ROW(gn_text(key)), ret, err);
}

/* Refuse a study whose topologies differ from the plan's. The cause may be the upgrade and not an edit. */
static int refuse_topology(struct gn_study_database *d, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *version = NULL;
	const int r = read_meta(d, "version", &version, err);

	if (r)
		return r;
	if (strverscmp(version, "0.6") < 0 &&
	    (strstr(d->plan->text, "\\n") || strstr(d->plan->topology, "\\n")))
		return refuse(d, "a different topology, or one whose YAML blocks lost their line breaks",
			      " (write >- to keep that meaning)", err);
	return refuse(d, "a different or modified topology", "", err);
}

/* Check that the stored study has the study file, the topologies and the input files of the plan. Where the
 * line breaks of a block in the study file matter, they also change a topology. */
static int check_same_study(struct gn_study_database *d, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *file = NULL, *topologies = NULL, *files = NULL;
	int r = read_meta(d, "file", &file, err);

	if (!r)
		r = read_meta(d, "topologies", &topologies, err);
	if (!r)
		r = read_meta(d, "files", &files, err);
	if (r)
		return r;
	if (strcmp(file, d->plan->text) != 0 && strcmp(file, d->plan->joined_text) != 0)
		return refuse(d, "a different or modified study file", "", err);
	if (strcmp(topologies, d->topologies) != 0)
		return refuse_topology(d, err);
	for (uint32_t i = 0; i < d->plan->n_files; i++) {
		const struct gn_study_file *f = &d->plan->files[i];
		GN_CLEANUP(gn_free_p) char *line = gn_format("%016" PRIx64 " %s\n", f->hash, f->path);

		if (!strstr(files, line))
			return refuse(d, "a different version of ", f->path, err);
	}
	return 0;
}

static int find_runs(struct gn_study_database *d, struct gn_err *err)
{
	GN_CLEANUP(gn_query_done_p) sqlite3_stmt *s = NULL;
	int r = prepare(d, "SELECT id FROM run", &s, err), code = SQLITE_DONE;

	while (!r && (code = sqlite3_step(s)) == SQLITE_ROW) {
		int64_t id = sqlite3_column_int64(s, 0);

		if (id >= 1 && id <= d->plan->n_runs)
			d->has[id - 1] = 1;
		else
			d->beyond++;
	}
	return r || code == SQLITE_DONE ? r : db_fail(d, err);
}

/* Record the size of the study, which --runs may have changed. No stored run is discarded. */
static int update_size(struct gn_study_database *d, struct gn_err *err)
{
	const uint32_t planned = d->plan->n_runs;

	if (d->beyond)
		gn_log(GN_LOG_WARNING,
		       "an earlier --runs added %" PRIu32 " runs to the %" PRIu32
		       " that this command asks for, and the results include them",
		       d->beyond, planned);
	return gn_db_execute(
		d->db,
		"UPDATE meta SET value = CASE key WHEN 'runs' THEN ?1 ELSE 0 END"
		" WHERE key = 'runs' OR key = 'complete' AND ?2",
		GN_ROW(gn_integer(planned + d->beyond), gn_integer(!!memchr(d->has, 0, planned))), err);
}

/* The table `meta` has the key `shaper` only if the study was started with --shaper. */
static int check_same_shaper(struct gn_study_database *d, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *stored = NULL;
	const int r = read_meta(d, "shaper", &stored, err);
	const char *before = stored && *stored ? stored : "auto";
	const char *now = d->plan->shaper ? d->plan->shaper : "auto";

	if (!r && strcmp(before, now) && memchr(d->has, 0, d->plan->n_runs))
		gn_log(GN_LOG_WARNING,
		       "this study was started with --shaper %s and continues with --shaper %s, so its runs may "
		       "mix shapers, whose results may differ",
		       before, now);
	return r;
}

static int check_same_time(struct gn_study_database *d, struct gn_err *err)
{
	const bool was_virtual = gn_run_meta_is(d->db, "time", "virtual");

	if (was_virtual == gn_is_virtual_kernel(d->plan->kernel))
		return 0;
	return gn_fail(
		err, -EINVAL,
		"this study was started %s --virtual-time, and its runs must not mix the two kinds of time; "
		"choose another directory with -o",
		was_virtual ? "with" : "without");
}

/* Version 0.4.0 recorded no builds, so runs without one are attributed to the version in `meta`. */
static int resume(struct gn_study_database *d, struct gn_err *err)
{
	int r = check_same_study(d, err) ?: check_same_time(d, err);

	if (!r)
		r = execute(
			d,
			"CREATE TABLE IF NOT EXISTS " GN_STUDY_BUILD_TABLE ";"
			"INSERT OR IGNORE INTO build SELECT id, value FROM run, meta WHERE key = 'version'",
			err);
	if (!r)
		r = find_runs(d, err);
	if (!r)
		r = update_size(d, err);
	return r ? r : check_same_shaper(d, err);
}

int gn_study_database_mixed_builds(struct gn_study_database *d, char **ret, struct gn_err *err)
{
	const bool incomplete = memchr(d->has, 0, d->plan->n_runs);

	return read_text(d,
			 "SELECT CASE WHEN count(*) > 1 THEN group_concat(version, ', ') END"
			 " FROM (SELECT version FROM build UNION SELECT ?1 WHERE ?2 ORDER BY 1)",
			 GN_ROW(gn_text(gn_exact_version), gn_integer(incomplete)), ret, err);
}

int gn_study_database_suspect_runs(struct gn_study_database *d, char **ret, struct gn_err *err)
{
	return read_text(d,
			 "SELECT CASE WHEN sum(value) THEN sum(value > 0) || ' of ' || count(*) END"
			 " FROM metric WHERE key = ?",
			 GN_ROW(gn_text("suspect")), ret, err);
}

/* ---- adding runs ---- */

static int add_results(struct gn_study_database *d, uint32_t run, const struct gn_study_outcome *o,
		       struct gn_err *err)
{
	int r = 0;

	for (uint32_t i = 0; !r && i < o->n_events * GN_STUDY_N_QUANTILES; i++) {
		const uint32_t event = i / GN_STUDY_N_QUANTILES, quantile = i % GN_STUDY_N_QUANTILES;
		const double t = o->times[event][quantile];

		if (!isnan(t))
			r = insert(d, ADD_RESULT,
				   GN_ROW(gn_id(run), gn_id(event), gn_integer(gn_study_quantiles[quantile]),
					  t < 0 ? GN_NULL : gn_real(t),
					  t < 0 ? GN_NULL : gn_real(t / (double)o->period)),
				   err);
	}
	return r;
}

/* Record when the run was made, and by which build. Remote workers always have the build of this process. */
static int add_provenance(struct gn_study_database *d, uint32_t run, const struct gn_study_outcome *o,
			  struct gn_err *err)
{
	char date[GN_DATE_TEXT];
	const struct gn_value started = gn_text(gn_format_date(date, (time_t)o->started));
	const int r = insert(d, ADD_TIMING, GN_ROW(gn_id(run), started, gn_integer((int64_t)o->wall)), err);

	return r ? r : insert(d, ADD_BUILD, GN_ROW(gn_id(run), gn_text(gn_exact_version)), err);
}

int gn_study_database_add(struct gn_study_database *d, uint32_t run, const struct gn_study_outcome *o,
			  struct gn_err *err)
{
	int r = execute(d, "BEGIN", err);

	if (!r)
		r = insert(d, ADD_RUN,
			   GN_ROW(gn_id(run), gn_id(gn_study_point_of(d->plan, run)),
				  gn_integer((int64_t)gn_study_seed_of(d->plan, run)), gn_text(o->ended_by),
				  gn_integer(o->counted), gn_integer((int64_t)o->period)),
			   err);
	if (!r)
		r = add_results(d, run, o, err);
	for (uint32_t i = 0; !r && i < o->n_metrics; i++)
		r = insert(d, ADD_METRIC,
			   GN_ROW(gn_id(run), gn_text(o->metrics[i].key), gn_real(o->metrics[i].value)), err);
	for (uint32_t i = 0; !r && i < o->n_curve; i++)
		r = insert(d, ADD_CURVE,
			   GN_ROW(gn_id(run), gn_id(o->curve_event), gn_integer((int64_t)o->curve[i].t),
				  gn_integer(o->curve[i].informed)),
			   err);
	if (!r)
		r = add_provenance(d, run, o, err);
	if (!r)
		r = execute(d, "COMMIT", err);
	if (!r)
		d->has[run] = 1;
	return r;
}

/* ---- opening and closing ---- */

/* There is no fsync, because the kernel's page cache keeps the writes of a killed process. A study that was
 * killed early leaves a file without tables. */
static int open_file(struct gn_study_database *d, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *any_table = NULL;
	int r = sqlite3_open(d->path, &d->db) == SQLITE_OK ? 0 : db_fail(d, err);

	if (!r)
		r = execute(
			d, "PRAGMA busy_timeout = 5000; PRAGMA journal_mode = WAL; PRAGMA synchronous = OFF;",
			err);
	if (!r)
		r = read_text(d, "SELECT name FROM sqlite_master", GN_NO_ARGS, &any_table, err);
	if (r)
		return r;
	return *any_table ? resume(d, err) : create(d, err);
}

int gn_study_database_open(const char *path, const struct gn_study_plan *plan, struct gn_study_database **ret,
			   struct gn_err *err)
{
	struct gn_study_database *d = gn_alloc(1, sizeof(*d));

	*d = (struct gn_study_database){ .plan = plan,
					 .path = gn_strdup(path),
					 .has = gn_alloc(plan->n_runs, 1) };
	snprintf(d->topologies, sizeof(d->topologies), "%016" PRIx64, plan->topologies);
	const int r = open_file(d, err);

	if (r)
		gn_study_database_close(d, NULL);
	else
		*ret = d;
	return r;
}

const uint8_t *gn_study_database_runs(const struct gn_study_database *d)
{
	return d->has;
}

int gn_study_database_complete(struct gn_study_database *d, struct gn_err *err)
{
	return execute(d, "UPDATE meta SET value = 1 WHERE key = 'complete'", err);
}

int gn_study_database_close(struct gn_study_database *d, struct gn_err *err)
{
	int r = 0;

	if (!d)
		return 0;
	for (size_t i = 0; i < STATEMENTS; i++)
		sqlite3_finalize(d->statements[i]);
	/* An open reader keeps the file in WAL mode; the last connection to close then merges the log. */
	if (d->db)
		sqlite3_exec(d->db, "PRAGMA journal_mode = DELETE", NULL, NULL, NULL);
	if (d->db && sqlite3_close(d->db) != SQLITE_OK)
		r = db_fail(d, err);
	free(d->path);
	free(d->has);
	free(d);
	return r;
}
