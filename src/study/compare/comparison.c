/* SPDX-License-Identifier: MIT */
#include "study/compare/comparison.h"

#include <dirent.h>
#include <math.h>
#include <string.h>
#include <sys/stat.h>

#include "store/curves.h"
#include "store/directory.h"
#include "store/service/derive.h"

static void side_done(struct gn_compared_side *s)
{
	for (size_t i = 0; i < s->n; i++)
		free(s->databases[i]);
	free(s->databases);
	free(s->flaws);
	free(s->crashes);
	for (size_t i = 0; i < s->n_subjects; i++) {
		free(s->subjects[i].name);
		free(s->subjects[i].of_run);
	}
	free(s->subjects);
	for (int i = 0; i < GN_COMPARE_ORIGINS; i++)
		free(s->events[i].all);
	gn_settings_done(&s->settings);
	for (int i = 0; i < GN_COMPARE_QUANTITIES; i++)
		free(s->values[i].v);
}

static int out_of_memory(struct gn_err *err)
{
	return gn_fail(err, -ENOMEM, "out of memory");
}

/* ---- finding runs ---- */

/* Takes ownership of @database; NULL means that its allocation failed. */
static int add_database(struct gn_compared_side *s, char *database, struct gn_err *err)
{
	if (!database || gn_grow(&s->databases, s->n, &s->cap, sizeof(*s->databases))) {
		free(database);
		return out_of_memory(err);
	}
	s->databases[s->n++] = database;
	return 0;
}

static bool has(const char *dir, const char *name)
{
	GN_CLEANUP(gn_free_p) char *path = gn_format("%s/%s", dir, name);

	return path && access(path, F_OK) == 0;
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

		if (!r && path && strcmp(entries[i]->d_name, "..") && has(path, "run.db"))
			r = add_database(s, gn_format("%s/run.db", path), err);
		else if (!r && path &&
			 (has(path, GN_START_FAILED) ||
			  (*entries[i]->d_name != '.' && has(path, "topology.yaml"))))
			r = gn_fail(err, -ENODATA, "the run %s did not start; repeat it or remove it", path);
		free(entries[i]);
	}
	free(entries);
	return r;
}

static int find_runs(struct gn_compared_side *s, struct gn_err *err)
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
	return r ? r : add_database(s, gn_format("%s/run.db", dir), err);
}

/* ---- values ---- */

static int add_value(struct gn_compared_values *values, double x, struct gn_err *err)
{
	if (gn_grow(&values->v, values->n, &values->cap, sizeof(*values->v)))
		return out_of_memory(err);
	values->v[values->n++] = x;
	return 0;
}

/* Replace the values from index @from on by their mean, which is infinite if any of them is. */
static void average(struct gn_compared_values *values, size_t from)
{
	if (values->n > from) {
		values->v[from] = gn_mean(values->v + from, values->n - from).mean;
		values->n = from + 1;
	}
}

static int add_event(struct gn_compared_events *events, const struct gn_compared_event *new,
		     struct gn_err *err)
{
	if (gn_grow(&events->all, events->n, &events->cap, sizeof(*events->all)))
		return out_of_memory(err);
	events->all[events->n++] = *new;
	return 0;
}

/* @end is the time at which the observation of the run ended. */
static int add_spread(struct gn_compared_side *s, size_t run, const struct gn_spread *spread, int64_t end,
		      struct gn_err *err)
{
	static const enum gn_spread_time times[GN_COMPARE_TIMES_PER_ORIGIN] = { GN_T50, GN_T90, GN_T100 };
	struct gn_compared_event event = { .run = run, .observed = INT64_MAX };

	for (int i = 0; i < GN_COMPARE_TIMES_PER_ORIGIN; i++)
		event.t[i] = spread->t[times[i]] == INT64_MAX ? INFINITY : (double)spread->t[times[i]];
	if (!isfinite(event.t[GN_COMPARE_TIMES_PER_ORIGIN - 1]))
		event.observed = GN_MAX(end - spread->published, 0);
	return add_event(&s->events[GN_COMPARE_EVENTS], &event, err);
}

static int add_spreads(struct gn_compared_side *s, size_t run, sqlite3 *db, struct gn_err *err)
{
	GN_CLEANUP(gn_run_spreads_done) struct gn_spreads spreads = { 0 };
	int64_t end = 0;
	int r = gn_run_observed(db, &end, err);

	if (!r)
		r = gn_run_spreads(db, &spreads, err);
	for (size_t i = 0; !r && i < spreads.n; i++)
		r = add_spread(s, run, &spreads.events[i], end, err);
	return r;
}

/* Add the detection times of members that died or left. */
static int add_departures(struct gn_compared_side *s, size_t run, sqlite3 *db, struct gn_err *err)
{
	GN_CLEANUP(gn_query_done_p) sqlite3_stmt *q = NULL;
	int64_t end = 0;
	int step, r = gn_run_observed(db, &end, err);

	if (!r)
		r = gn_db_select(db,
				 "SELECT coalesce(until_ns, ?) - t_ns, suspected_ns, first_ns, t100_ns"
				 " FROM detection WHERE what IN ('kill', 'leave') ORDER BY t_ns",
				 GN_ROW(gn_integer(end)), &q, err);
	if (r)
		return r;
	while ((step = sqlite3_step(q)) == SQLITE_ROW) {
		struct gn_compared_event event = { .run = run, .observed = INT64_MAX };

		for (int i = 0; i < GN_COMPARE_TIMES_PER_ORIGIN; i++)
			event.t[i] = sqlite3_column_type(q, 1 + i) == SQLITE_NULL
					     ? INFINITY
					     : sqlite3_column_double(q, 1 + i);
		if (!isfinite(event.t[GN_COMPARE_TIMES_PER_ORIGIN - 1]))
			event.observed = GN_MAX(sqlite3_column_int64(q, 0), 0);
		r = add_event(&s->events[GN_COMPARE_DEPARTURES], &event, err);
		if (r)
			return r;
	}
	return gn_run_end(db, step, err);
}

/* Add the partition metrics and the number of false alarms. */
static int add_membership_metrics(struct gn_compared_side *s, sqlite3 *db, struct gn_err *err)
{
	GN_CLEANUP(gn_query_done_p) sqlite3_stmt *q = NULL;
	int r = gn_run_query(db,
			     "SELECT count(*), avg(1.0 * changed / beliefs), count(back_ns), avg(back_ns),"
			     " (SELECT count(*) FROM false_alarm)"
			     " FROM detection WHERE what = 'partition' AND beliefs > 0",
			     &q, err);

	if (r || sqlite3_step(q) != SQLITE_ROW)
		return r;
	const int64_t partitions = sqlite3_column_int64(q, 0), healed = sqlite3_column_int64(q, 2);

	if (partitions)
		r = add_value(&s->values[GN_COMPARE_GONE_ACROSS], sqlite3_column_double(q, 1), err);
	if (partitions && !r)
		r = add_value(&s->values[GN_COMPARE_HEALED],
			      healed < partitions ? INFINITY : sqlite3_column_double(q, 3), err);
	return r ? r : add_value(&s->values[GN_COMPARE_FALSE_ALARMS], sqlite3_column_double(q, 4), err);
}

/* Each run gives one value: its nodes are not independent, because their traffic grows with the run's
 * length. */
static int add_datagrams(struct gn_compared_side *s, sqlite3 *db, struct gn_err *err)
{
	double sent;
	int r = gn_run_per_member(db, "datagrams_sent", "datagrams", &sent, err);

	return r || isnan(sent) || gn_run_has_streams(db)
		       ? r
		       : add_value(&s->values[GN_COMPARE_DATAGRAMS], sent, err);
}

static int add_messages(struct gn_compared_side *s, sqlite3 *db, struct gn_err *err)
{
	struct gn_message_totals t;
	int r = gn_run_messages(db, &t, err);

	if (r || !t.n_kinds || !t.members)
		return r;
	for (int i = 0; !r && i < GN_MESSAGE_METRICS; i++)
		if (!isnan(gn_messages_metric(&t, i)))
			r = add_value(&s->values[GN_COMPARE_MESSAGES + i], gn_messages_metric(&t, i), err);
	return r ? r
		 : add_value(&s->values[GN_COMPARE_BYTES],
			     (double)gn_messages_sum(&t, 0).sent_bytes / (double)t.members, err);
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

	if (new || gn_grow(&s->subjects, s->n_subjects, &s->cap_subjects, sizeof(*s->subjects)))
		return new;
	new = &s->subjects[s->n_subjects++];
	*new = (struct gn_compared_subject){ gn_strdup(name), of_many, calloc(s->n, sizeof(*new->of_run)) };
	if (!new->name || !new->of_run)
		return NULL;
	for (size_t i = 0; i < s->n * GN_SERVICE_METRICS; i++)
		new->of_run[i / GN_SERVICE_METRICS][i % GN_SERVICE_METRICS].value = NAN;
	return new;
}

/* Measure the clients or states that @sql selects, with their names and the flag `of_many`. */
static int add_subjects(struct gn_compared_side *s, size_t run, sqlite3 *db, const char *sql,
			struct gn_err *err)
{
	GN_CLEANUP(gn_query_done_p) sqlite3_stmt *q = NULL;
	int step = SQLITE_DONE, r = gn_run_query(db, sql, &q, err);

	while (!r && (step = sqlite3_step(q)) == SQLITE_ROW) {
		const char *name = (const char *)sqlite3_column_text(q, 0);
		struct gn_compared_subject *subject =
			add_subject(s, name ? name : "", sqlite3_column_int(q, 1));

		if (!subject)
			return out_of_memory(err);
		for (int i = 0; !r && i < GN_SERVICE_METRICS; i++)
			r = gn_service_measure(db, i, subject->name, &subject->of_run[run][i], err);
	}
	return r ? r : gn_run_end(db, step, err);
}

/* Metrics are measured by name. This hides the clients behind a table with a name for each node of those that
 * run in several. */
static const char name_by_node[] =
	"CREATE TEMP TABLE instance AS SELECT *, count(*) OVER (PARTITION BY name) AS nodes FROM client;"
	"DROP TABLE IF EXISTS temp.client; CREATE TEMP TABLE client AS SELECT * FROM instance WHERE nodes > 1;"
	"UPDATE temp.client SET name = name || ' in ' || (SELECT n.name FROM node AS n WHERE n.id = client.node)";

/* A value that is only a lower bound ranks after all others. */
static int add_service(struct gn_compared_side *s, size_t run, sqlite3 *db, struct gn_err *err)
{
	if (!gn_run_has_service(db))
		return 0;
	int r = gn_run_derive_missing(db, err);

	s->has_service = true;
	for (int i = 0; !r && i < GN_SERVICE_METRICS; i++) {
		struct gn_service_value v;

		r = gn_service_measure(db, i, NULL, &v, err);
		if (!r && !isnan(v.value))
			r = add_value(&s->values[GN_COMPARE_SERVICE + i], *v.unknown ? INFINITY : v.value,
				      err);
	}
	if (!r)
		r = add_subjects(s, run, db,
				 "SELECT name, 0 FROM client UNION SELECT name, 0 FROM state_source", err);
	if (!r && sqlite3_exec(db, name_by_node, NULL, NULL, NULL))
		r = gn_run_end(db, SQLITE_ERROR, err);
	return r ? r : add_subjects(s, run, db, "SELECT name, nodes > 5 FROM client", err);
}

static int count_crashes(sqlite3 *db, double *ret, struct gn_err *err)
{
	GN_CLEANUP(gn_query_done_p) sqlite3_stmt *q = NULL;
	const int r = gn_db_select_one(
		db,
		"SELECT count(*) + (SELECT count(*) FROM action WHERE what = 'crash' AND detail LIKE '%tolerated')"
		" FROM meta WHERE key = 'restarted_crash' OR (key = 'failure' AND value = 'crash')",
		GN_NO_ARGS, &q, err);

	*ret = r ? 0 : sqlite3_column_double(q, 0);
	return r;
}

static const char interrupted[] = "was interrupted";

static const char *find_flaw(sqlite3 *db, const char *verdict)
{
	char ended_by[16], failure[16];

	gn_run_meta(db, "ended_by", ended_by, sizeof(ended_by));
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
	char verdict[16], beliefs[16];
	int r = gn_run_open(s->databases[run], &db, err);

	if (r)
		return r;
	const int64_t gossiping = gn_run_meta_int(db, "members", 0);
	const int64_t members = gossiping ? gossiping : gn_run_meta_int(db, "nodes", 0);

	gn_run_meta(db, "verdict", verdict, sizeof(verdict));
	s->suspect += !strcmp(verdict, "suspect");
	s->invalid += !strcmp(verdict, "invalid");
	s->flaws[run] = find_flaw(db, verdict);
	s->flawed += s->flaws[run] != NULL;
	s->interrupted += s->flaws[run] == interrupted;
	s->fewest_members = run ? GN_MIN(s->fewest_members, members) : members;
	s->most_members = GN_MAX(s->most_members, members);
	r = gn_settings_add(&s->settings, db, err);
	if (!r)
		r = count_crashes(db, &s->crashes[run], err);
	if (!r)
		r = add_spreads(s, run, db, err);
	const bool has_beliefs = gn_run_meta(db, "beliefs", beliefs, sizeof(beliefs));

	if (!r && has_beliefs)
		r = add_departures(s, run, db, err);
	if (!r && has_beliefs)
		r = add_membership_metrics(s, db, err);
	if (!r)
		r = add_service(s, run, db, err);
	if (!r)
		r = add_messages(s, db, err);
	return r ? r : add_datagrams(s, db, err);
}

static int find_half_observed(struct gn_compared_events *events, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) int64_t *observed = calloc(events->n + 1, sizeof(*observed));

	if (!observed)
		return out_of_memory(err);
	for (size_t i = 0; i < events->n; i++)
		observed[i] = events->all[i].observed;
	events->half_observed = events->n ? gn_half_observed(observed, events->n) : INT64_MAX;
	return 0;
}

static int load_side(struct gn_compared_side *s, struct gn_err *err)
{
	s->flaws = calloc(s->n, sizeof(*s->flaws));
	s->crashes = calloc(s->n, sizeof(*s->crashes));
	int r = s->flaws && s->crashes ? 0 : out_of_memory(err);

	for (size_t i = 0; i < s->n && !r; i++)
		r = load_run(s, i, err);
	for (int i = 0; i < GN_COMPARE_ORIGINS && !r; i++)
		r = find_half_observed(&s->events[i], err);
	return r;
}

/* ---- unequal observation times ---- */

static double time_of(const struct gn_compared_event *e, int quantity)
{
	return e->t[quantity % GN_COMPARE_TIMES_PER_ORIGIN];
}

/* Return the largest finite value of a time on either side, in ns, or 0 if there is none. */
static int64_t latest(const struct gn_compared_side sides[2], int quantity)
{
	double t = 0;

	for (int k = 0; k < 2; k++) {
		const struct gn_compared_events *events = gn_compared_events_of(&sides[k], quantity);

		for (size_t i = 0; i < events->n; i++)
			if (isfinite(time_of(&events->all[i], quantity)))
				t = GN_MAX(t, time_of(&events->all[i], quantity));
	}
	return (int64_t)t;
}

/*
 * Return the horizon up to which times are compared, or INT64_MAX if none is needed. An incomplete event
 * whose observation ended before the largest measured time cannot be ranked. If there are such events, the
 * horizon is the time for which half of the events of each side were observed. Events observed for less
 * are dropped whether or not they completed, because dropping only incomplete ones would favor fast
 * events.
 */
static int64_t horizon(const struct gn_compared_side sides[2], int quantity)
{
	int64_t until = latest(sides, quantity);
	const int64_t last = until;
	bool open = false;

	for (int k = 0; k < 2; k++) {
		const struct gn_compared_events *events = gn_compared_events_of(&sides[k], quantity);

		until = GN_MIN(until, events->half_observed);
		for (size_t i = 0; i < events->n; i++)
			open |= !isfinite(time_of(&events->all[i], quantity)) &&
				events->all[i].observed < last;
	}
	return open ? until : INT64_MAX;
}

/* With @whole, each run gives one value; otherwise each event does. */
static int collect_times(struct gn_compared_side *s, int quantity, int64_t until, bool whole,
			 struct gn_err *err)
{
	const struct gn_compared_events *events = gn_compared_events_of(s, quantity);
	struct gn_compared_values *values = &s->values[quantity];
	size_t run_start = 0; /* index of the current run's first value */
	int r = 0;

	for (size_t i = 0; i < events->n && !r; i++) {
		const struct gn_compared_event *e = &events->all[i];
		const double t = time_of(e, quantity);

		if (until != INT64_MAX && e->observed < until)
			s->left_out[quantity]++;
		else
			r = add_value(values, t <= (double)until ? t : INFINITY, err);
		if (whole && (i + 1 == events->n || e[1].run != e->run)) {
			average(values, run_start);
			run_start = values->n;
		}
	}
	return r;
}

static int collect_values(struct gn_compared_side sides[2], int64_t until[GN_COMPARE_TIMES], bool whole,
			  struct gn_err *err)
{
	int r = 0;

	for (int i = 0; i < GN_COMPARE_TIMES && !r; i++) {
		until[i] = horizon(sides, i);
		for (int k = 0; k < 2 && !r; k++)
			r = collect_times(&sides[k], i, until[i], whole, err);
	}
	for (int i = 0; i < GN_COMPARE_QUANTITIES && !r; i++)
		for (int k = 0; k < 2; k++)
			gn_sort(sides[k].values[i].v, sides[k].values[i].n);
	return r;
}

/* ---- the tests ---- */

static bool is_tested(const struct gn_compared_side sides[2], int quantity)
{
	return sides[0].values[quantity].n && sides[1].values[quantity].n;
}

static int test(const struct gn_compared_side sides[2], struct gn_ks *ret, bool *ret_differ,
		struct gn_err *err)
{
	for (int i = 0; i < GN_COMPARE_QUANTITIES; i++) {
		const struct gn_compared_values *a = &sides[0].values[i], *b = &sides[1].values[i];

		if (!is_tested(sides, i))
			continue;
		if (gn_ks_test(a->v, a->n, b->v, b->n, &ret[i]))
			return out_of_memory(err);
		*ret_differ |= ret[i].p < GN_KS_DIFFER;
	}
	return 0;
}

int gn_compare(const char *a, const char *b, struct gn_comparison *c, struct gn_err *err)
{
	*c = (struct gn_comparison){ .sides = { { .given = a }, { .given = b } } };
	int r = find_runs(&c->sides[0], err);

	if (!r)
		r = find_runs(&c->sides[1], err);
	c->per_run = c->sides[0].n > 1 && c->sides[1].n > 1;
	for (int k = 0; k < 2 && !r; k++)
		r = load_side(&c->sides[k], err);
	if (!r)
		r = collect_values(c->sides, c->until, c->per_run, err);
	return r ? r : test(c->sides, c->tests, &c->differ, err);
}

static bool both_have(const struct gn_compared_side sides[2], int origin)
{
	return sides[0].events[origin].n && sides[1].events[origin].n;
}

void gn_comparison_curves(const struct gn_comparison *c, struct gn_comparison_side ret[2])
{
	const bool members =
		!both_have(c->sides, GN_COMPARE_EVENTS) && both_have(c->sides, GN_COMPARE_DEPARTURES);

	for (int k = 0; k < 2; k++)
		ret[k] = (struct gn_comparison_side){ c->sides[k].given, c->sides[k].databases, c->sides[k].n,
						      members };
}

void gn_comparison_done(struct gn_comparison *c)
{
	side_done(&c->sides[0]);
	side_done(&c->sides[1]);
}
