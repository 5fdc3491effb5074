/* SPDX-License-Identifier: MIT */
/* Loads one side of a comparison: finds the runs of a result, and reads the metrics, settings and flaws of
 * each. */
#include <dirent.h>
#include <math.h>
#include <string.h>
#include <sys/stat.h>

#include "metrics/derive.h"
#include "store/directory.h"
#include "study/compare/comparison.h"

/* ---- finding runs ---- */

static bool has(const char *dir, const char *name)
{
	GN_CLEANUP(gn_free_p) char *path = gn_format("%s/%s", dir, name);

	return access(path, F_OK) == 0;
}

/* Add the results in the subdirectories of @dir, in alphabetical order. */
static int add_results_of(struct gn_compared_side *s, const char *dir, struct gn_err *err)
{
	struct dirent **entries;
	int n = scandir(dir, &entries, NULL, alphasort), r = 0;

	if (n < 0)
		return gn_fail(err, -errno, "cannot read %s: %m", dir);
	for (int i = 0; i < n; i++) {
		GN_CLEANUP(gn_free_p) char *path = gn_format("%s/%s", dir, entries[i]->d_name);

		if (!r && strcmp(entries[i]->d_name, "..") && has(path, "run.db"))
			*GN_APPEND(s->databases, s->n, s->cap) = gn_format("%s/run.db", path);
		else if (!r && (has(path, GN_START_FAILED) ||
				(*entries[i]->d_name != '.' && has(path, "topology.yaml"))))
			r = gn_fail(err, -ENODATA, "the run %s did not start; repeat it or remove it", path);
		free(entries[i]);
	}
	free(entries);
	return r;
}

int gn_compared_side_find(struct gn_compared_side *s, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *dir = NULL;
	struct stat st;
	int r = 0;

	if (has(s->given, "study.db"))
		return gn_fail(
			err, -EINVAL,
			"%s is a study, whose report compares its points; name a run or a directory of runs",
			s->given);
	/* As in other commands, a directory with a `latest` link stands for its latest run. */
	if (stat(s->given, &st) == 0 && S_ISDIR(st.st_mode) && !has(s->given, "run.db") &&
	    !has(s->given, "latest"))
		r = add_results_of(s, s->given, err);
	if (r || s->n)
		return r;
	r = gn_result_dir_find(s->given, &dir, err);
	if (!r)
		*GN_APPEND(s->databases, s->n, s->cap) = gn_format("%s/run.db", dir);
	return r;
}

/* ---- values ---- */

void gn_compared_values_add(struct gn_compared_values *values, double x)
{
	if (!isnan(x))
		*GN_APPEND(values->v, values->n, values->cap) = x;
}

/* @observed is the time from the event to the end of its observation, or INT64_MAX. */
static void add_event(struct gn_compared_events *events, size_t run, int64_t observed, uint64_t t)
{
	*GN_APPEND(events->all, events->n, events->cap) =
		(struct gn_compared_event){ run, GN_MAX(observed, 0), t >= INT64_MAX ? INFINITY : (double)t };
}

/* Add the times of the metric @id for the events or the departures of a run. */
static void add_events(struct gn_compared_side *s, size_t run, const struct gn_detections *d,
		       enum gn_metric_id id)
{
	const struct gn_compared_run *own = &s->runs[run];

	for (size_t i = 0; gn_metrics[id].source == GN_FROM_EVENTS && i < own->spreads.n; i++) {
		const struct gn_spread *e = &own->spreads.events[i];

		add_event(&s->events[id], run,
			  e->t[GN_T100] == INT64_MAX ? own->end - e->published : INT64_MAX,
			  (uint64_t)e->t[gn_metrics[id].stage]);
	}
	for (size_t i = 0; gn_metrics[id].source == GN_FROM_DEPARTURES && i < d->n_outages; i++) {
		const struct gn_detection *o = &d->outages[i];
		const gn_time until = o->until == GN_NEVER ? (gn_time)own->end : o->until;

		if (gn_is_departure(o))
			add_event(&s->events[id], run,
				  o->dead.all == GN_NEVER ? (int64_t)(until - o->t) : INT64_MAX,
				  gn_departure_time(o, id));
	}
}

struct gn_compared_subject *gn_compared_subject(const struct gn_compared_side *s, const char *name)
{
	for (size_t i = 0; i < s->n_subjects; i++)
		if (!strcmp(s->subjects[i].name, name))
			return &s->subjects[i];
	return NULL;
}

static struct gn_compared_subject *add_subject(struct gn_compared_side *s, const char *name, bool of_many)
{
	struct gn_compared_subject *new = gn_compared_subject(s, name);

	if (new)
		return new;
	new = GN_APPEND(s->subjects, s->n_subjects, s->cap_subjects);
	*new = (struct gn_compared_subject){ gn_strdup(name), of_many, gn_alloc(s->n, sizeof(*new->of_run)) };
	for (size_t i = 0; i < s->n * GN_METRICS; i++)
		new->of_run[i / GN_METRICS][i % GN_METRICS].value = NAN;
	return new;
}

/* Measure the clients or states that @sql selects, with their names and the flag `of_many`. */
static int add_subjects(struct gn_compared_side *s, size_t run, sqlite3 *db, const char *sql,
			struct gn_err *err)
{
	int r = 0;

	GN_EACH_ROW (q, db, sql, GN_NO_ARGS, r, err) {
		const char *name = gn_db_text(q, 0);
		struct gn_compared_subject *subject =
			add_subject(s, name ? name : "", sqlite3_column_int(q, 1));

		for (int i = 0; !r && i < GN_METRICS; i++)
			if (gn_metrics[i].source == GN_FROM_SERVICE && gn_metrics[i].uses & GN_FOR_GATE)
				r = gn_metric_measure(db, i, subject->name, &subject->of_run[run][i], err);
	}
	return r;
}

/* Metrics are measured by name. This hides the clients behind a table with a name for each node of those that
 * run in several. */
static const char name_by_node[] =
	"CREATE TEMP TABLE instance AS SELECT *, count(*) OVER (PARTITION BY name) AS nodes FROM client;"
	"DROP TABLE IF EXISTS temp.client; CREATE TEMP TABLE client AS SELECT * FROM instance WHERE nodes > 1;"
	"UPDATE temp.client SET name = name || ' in ' || (SELECT n.name FROM node AS n WHERE n.id = client.node);"
	/* A history belongs to all instances together. */
	"DROP TABLE IF EXISTS temp.consistency; CREATE TEMP TABLE consistency(history, property, outcome, count, text, doubt);"
	"DROP TABLE IF EXISTS temp.anomaly; CREATE TEMP TABLE anomaly(history, kind, staleness_ns, text)";

/* A value that is only a lower bound ranks after all others. */
static int add_service(struct gn_compared_side *s, size_t run, sqlite3 *db, struct gn_err *err)
{
	if (!gn_run_has_service(db))
		return 0;
	int r = gn_run_derive_missing(db, err);

	s->has_service = true;
	for (int i = 0; !r && i < GN_METRICS; i++) {
		struct gn_measurement v = { .value = NAN };

		if (gn_metrics[i].source == GN_FROM_SERVICE && gn_metrics[i].uses & GN_FOR_COMPARE)
			r = gn_metric_measure(db, i, NULL, &v, err);
		if (!isnan(v.value))
			gn_compared_values_add(&s->values[i], *v.unknown ? INFINITY : v.value);
	}
	if (!r)
		r = add_subjects(s, run, db,
				 "SELECT name, 0 FROM client UNION SELECT name, 0 FROM state_source", err);
	r = r ? r : gn_db_script(db, name_by_node, err);
	return r ? r : add_subjects(s, run, db, "SELECT name, nodes > 5 FROM client", err);
}

static int measure_run(struct gn_compared_side *s, size_t run, sqlite3 *db, struct gn_err *err)
{
	GN_CLEANUP(gn_detections_done) struct gn_detections detections = { 0 };
	struct gn_compared_run *own = &s->runs[run];
	struct gn_message_totals messages;
	struct gn_measurement count;
	int r = gn_totals_read(db, &own->totals, &messages, err);

	r = r ? r : gn_run_observed(db, &own->end, err);
	r = r ? r : gn_run_spreads(db, &own->spreads, err);
	r = r ? r : gn_detections_read(db, &detections, err);
	for (int id = 0; !r && id < GN_METRICS; id++) {
		add_events(s, run, &detections, id);
		if (gn_metrics[id].source == GN_FROM_TOTALS && gn_metrics[id].uses & GN_FOR_COMPARE)
			gn_compared_values_add(&s->values[id], own->totals.of[id]);
		if (gn_metrics[id].source != GN_FROM_MISHAPS)
			continue;
		r = gn_metric_measure(db, id, NULL, &count, err);
		own->totals.of[id] = count.value;
	}
	return r ? r : add_service(s, run, db, err);
}

static const char interrupted[] = "was interrupted";

static const char *find_flaw(sqlite3 *db, const char *verdict, const char *ended_by)
{
	char failure[16];

	if (!strcmp(ended_by, "interrupt"))
		return interrupted;
	if (!strcmp(ended_by, "killed"))
		return "was killed or is still running";
	if (!strcmp(ended_by, "failure") || gn_run_meta(db, "failure", failure, sizeof(failure)))
		return "ended with a failure";
	return strcmp(verdict, "invalid") ? NULL : "has the verdict invalid";
}

static int load_run(struct gn_compared_side *s, size_t run, struct gn_err *err)
{
	GN_CLEANUP(gn_db_close_p) sqlite3 *db = NULL;
	char verdict[16], ended_by[16];
	int r = gn_run_open(s->databases[run], &db, err);

	if (r)
		return r;
	const int64_t gossiping = gn_run_meta_int(db, "members", 0);
	const int64_t members = gossiping ? gossiping : gn_run_meta_int(db, "nodes", 0);

	gn_run_meta(db, "verdict", verdict, sizeof(verdict));
	s->suspect += !strcmp(verdict, "suspect");
	s->invalid += !strcmp(verdict, "invalid");
	gn_run_meta(db, "ended_by", ended_by, sizeof(ended_by));
	s->runs[run].informed = !strcmp(ended_by, "informed");
	s->runs[run].complete = gn_has_word("informed done", ended_by);
	s->flaws[run] = find_flaw(db, verdict, ended_by);
	s->flawed += s->flaws[run] != NULL;
	s->interrupted += s->flaws[run] == interrupted;
	s->fewest_members = run ? GN_MIN(s->fewest_members, members) : members;
	s->most_members = GN_MAX(s->most_members, members);
	r = gn_settings_add(&s->settings, db, err);
	return r ? r : measure_run(s, run, db, err);
}

int gn_compared_side_load(struct gn_compared_side *s, struct gn_err *err)
{
	int r = 0;

	s->flaws = gn_alloc(s->n, sizeof(*s->flaws));
	s->runs = gn_alloc(s->n, sizeof(*s->runs));
	for (size_t i = 0; i < s->n && !r; i++)
		r = load_run(s, i, err);
	return r;
}

void gn_compared_side_done(struct gn_compared_side *s)
{
	for (size_t i = 0; i < s->n; i++) {
		free(s->databases[i]);
		if (s->runs)
			gn_run_spreads_done(&s->runs[i].spreads);
	}
	free(s->databases);
	free(s->flaws);
	free(s->runs);
	for (size_t i = 0; i < s->n_subjects; i++) {
		free(s->subjects[i].name);
		free(s->subjects[i].of_run);
	}
	free(s->subjects);
	gn_settings_done(&s->settings);
	for (int i = 0; i < GN_METRICS; i++) {
		free(s->events[i].all);
		free(s->values[i].v);
	}
}
