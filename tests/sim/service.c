/* SPDX-License-Identifier: MIT */
/*
 * An oracle for the outages of a service. A modeled server, which knows when it was unavailable, answers a
 * modeled client. The requests become the tables of a run, from which gossipnet finds the outages and their
 * causes and judges checks. tests/net/service-oracle.py does the same with real processes.
 *
 *	service		1500 scenarios
 *	service long	10000 scenarios
 */
#include "live/checks/bounds.h"
#include "models.h"
#include "store/schema.h"
#include "store/service/derive.h"

#define MS ((int64_t)GN_MSEC)

enum { FAULTS_MAX = 4, REQUESTS_MAX = 8192 };
/* The server depends on the back end. It also talks to the peer, but does not need it. */
enum node { NOBODY, CLIENT, SERVER, BACK_END, PEER, IDLE };
enum client { UDP, POOLED, COMMAND, PROGRAM, CLIENT_KINDS };
enum jitter { STEADY, UNIFORM, EXPONENTIAL, BIMODAL, JITTER_KINDS };
enum effect { NONE, FREEZES, REFUSES, DROPS, DELAYS };

static const struct kind {
	const char *what; /* NULL if the server does it by itself */
	enum node node;
	enum effect effect;
} kinds[] = {
	{ "pause", SERVER, FREEZES },	{ "kill", SERVER, REFUSES },   { "partition", SERVER, DROPS },
	{ "pause", BACK_END, FREEZES }, { "kill", BACK_END, REFUSES }, { NULL, SERVER, FREEZES },
	{ NULL, SERVER, REFUSES },	{ "set", SERVER, DELAYS },     { "pause", IDLE, NONE },
	{ "partition", IDLE, NONE },	{ "kill", PEER, NONE },
};

struct fault {
	const struct kind *kind;
	int64_t from, until, delay;
};

struct scenario {
	struct gn_rand random;
	enum client client;
	enum jitter jitter_kind;
	int64_t interval, timeout, delay, latency, jitter, work, batch, duration;
	struct fault faults[FAULTS_MAX];
	int n_faults;
	int64_t busy_until;	       /* of the server's queue */
	int64_t idle_at[REQUESTS_MAX]; /* by connection */
	int n_connections;
};

struct tally {
	int outages, inaccurate, misattributed, broken, passed, healthy, alarms;
};

static int64_t between(struct scenario *s, int64_t low, int64_t high)
{
	return low + (int64_t)gn_rand_below(&s->random, (uint64_t)(high - low + 1));
}

#define ONE_OF(s, ...)      \
	((const int64_t[]){ \
		__VA_ARGS__ })[between(s, 0, GN_ARRAY_LEN(((const int64_t[]){ __VA_ARGS__ })) - 1)]

static bool harms(const struct fault *f)
{
	return f->kind->effect != NONE && f->kind->effect != DELAYS;
}

/* Harmful faults follow each other. A harmless one often begins within 60 ms of the fault before it. */
static void draw_faults(struct scenario *s)
{
	int64_t t = between(s, 1000, 4000) * MS;

	s->n_faults = (int)between(s, 1, FAULTS_MAX);
	for (struct fault *f = s->faults; f < s->faults + s->n_faults; f++) {
		*f = (struct fault){ &kinds[between(s, 0, GN_ARRAY_LEN(kinds) - 1)], .from = t };
		if (!harms(f) && f > s->faults && between(s, 0, 1))
			f->from = f[-1].from + between(s, -60, 60) * MS;
		f->until = f->from + between(s, 200, 3000) * MS;
		f->delay = f->kind->effect == DELAYS ? between(s, 10, 100) * MS : 0;
		t = GN_MAX(t, f->until) + between(s, 2000, 3000) * MS +
		    (s->client == PROGRAM ? s->timeout : 0);
	}
	s->duration = t + 3000 * MS;
	if (!between(s, 0, 7))
		s->faults[s->n_faults - 1].until = INT64_MAX / 2;
}

static void draw(struct scenario *s, uint64_t seed)
{
	gn_rand_init(&s->random, seed, GN_RAND_SCHEDULE, 0);
	s->client = (enum client)between(s, 0, CLIENT_KINDS - 1);
	s->interval = ONE_OF(s, 20, 50, 100, 200) * MS;
	s->delay = ONE_OF(s, 0, 1, 1, 10, 40) * MS;
	s->latency = ONE_OF(s, 1, 1, 20, 200) * MS;
	s->jitter_kind = (enum jitter)between(s, 0, JITTER_KINDS - 1);
	s->jitter = s->jitter_kind ? ONE_OF(s, 10, 60, 150) * MS : 0;
	s->batch = ONE_OF(s, 0, 0, 0, 50, 250) * MS;
	s->work = s->interval * ONE_OF(s, 0, 0, 50, 99) / 100;
	/* A short timeout would turn the backlog of a loaded server into errors, and so into more outages. */
	s->timeout = s->work && s->client != PROGRAM ? 30000 * MS : ONE_OF(s, 2000, 5000) * MS;
	s->busy_until = s->n_connections = 0;
	draw_faults(s);
}

/* ---- the model ---- */

/* Return the first fault with this @effect that overlaps the period, or NULL. */
static const struct fault *during(const struct scenario *s, enum effect effect, int64_t from, int64_t until)
{
	for (const struct fault *f = s->faults; f < s->faults + s->n_faults; f++)
		if (f->kind->effect == effect && f->from <= until && from < f->until)
			return f;
	return NULL;
}

static int64_t one_way(const struct scenario *s, int64_t t)
{
	const struct fault *f = during(s, DELAYS, t, t);

	return f ? f->delay : s->delay;
}

static int64_t thawed(const struct scenario *s, int64_t t)
{
	const struct fault *f = during(s, FREEZES, t, t);

	return f ? f->until : t;
}

static int64_t draw_jitter(struct scenario *s)
{
	const double u = (double)between(s, 1, 1000) / 1000;

	return s->jitter_kind == BIMODAL       ? (u < 0.3 ? s->jitter : 0)
	       : s->jitter_kind == EXPONENTIAL ? (int64_t)(fmin(-log(u) / 4, 1) * (double)s->jitter)
					       : (int64_t)(u * (double)s->jitter);
}

/* Return when the server answers a request that arrives at @t. */
static int64_t serve(struct scenario *s, int64_t t, bool *ret_ok)
{
	const int64_t queued = s->busy_until;

	s->busy_until = thawed(s, thawed(s, GN_MAX(t, queued)) + s->work);
	int64_t done = s->busy_until + s->latency + draw_jitter(s);

	done = thawed(s, s->batch ? (done / s->batch + 1) * s->batch : done);
	const struct fault *refusal = during(s, REFUSES, t, done);

	*ret_ok = !refusal;
	if (refusal)
		s->busy_until = GN_MIN(s->busy_until, refusal->until);
	return refusal ? GN_MAX(t, refusal->from) : done;
}

/* Return when a request that is sent at @t ends. */
static int64_t exchange(struct scenario *s, int64_t t, bool *ret_ok)
{
	int64_t *connection = s->idle_at, sent = t;

	while (connection<s->idle_at + s->n_connections && * connection> t)
		connection++;
	const bool is_new = connection == s->idle_at + s->n_connections;

	s->n_connections += is_new;
	if (s->client == COMMAND || (is_new && s->client != UDP))
		sent += 2 * one_way(s, t);
	const int64_t arrived = sent + one_way(s, sent);
	int64_t ended = t + s->timeout;

	*ret_ok = false;
	if (!during(s, DROPS, t, arrived)) {
		const int64_t done = serve(s, arrived, ret_ok), back = done + one_way(s, done);

		if (back < ended && !during(s, DROPS, done, back))
			ended = back;
		else
			*ret_ok = false;
	}
	*connection = ended;
	return ended;
}

/* The stated accuracy: one interval, twice the variation of the latency, and a request on a new connection.
 */
static int64_t accuracy(const struct scenario *s, const struct fault *f)
{
	const struct fault *slow = f ? during(s, DELAYS, f->from - 1000 * MS, f->until + 1000 * MS) : NULL;
	const int64_t trip = 2 * GN_MAX(slow ? slow->delay : 0, s->delay);
	const bool waits = s->client == PROGRAM && f && f->kind->effect == DROPS;
	const int64_t variation = s->jitter + s->batch + s->work + trip - 2 * s->delay;

	return s->interval + 2 * variation + 2 * trip + s->latency + (waits ? s->timeout : 0);
}

/* ---- the tables ---- */

static void execute(sqlite3 *db, const char *sql, struct gn_row args)
{
	struct gn_err err;

	if (gn_db_execute(db, sql, args, &err)) {
		printf("not ok - %s\n", err.text);
		exit(1);
	}
}

static void write_requests(struct scenario *s, sqlite3 *db)
{
	GN_CLEANUP(gn_query_done_p) sqlite3_stmt *q = NULL;

	gn_run_query(db,
		     "INSERT INTO request(client, t_ns, latency_ns, target, outcome) VALUES(1, ?, ?, 2, ?)",
		     &q, NULL);
	for (int64_t t = 0; t < s->duration;) {
		bool ok;
		const int64_t ended = exchange(s, t, &ok);

		if (s->client == PROGRAM && ended > s->duration)
			break;
		gn_db_bind(q, GN_ROW(gn_integer(t), gn_integer(ended - t), gn_text(ok ? "ok" : "error")));
		sqlite3_step(q);
		sqlite3_reset(q);
		t = (s->client == PROGRAM ? ended : t) + s->interval;
	}
}

static void write_fault(const struct scenario *s, const struct fault *f, sqlite3 *db)
{
	const struct gn_value id = gn_integer(f - s->faults + 1);
	const bool divides = !strcmp(f->kind->what, "partition");

	execute(db, "INSERT INTO fault VALUES(?, ?, ?, ?, 'a fault')",
		GN_ROW(id, gn_integer(f->from), f->until > s->duration ? GN_NULL : gn_integer(f->until),
		       gn_text(f->kind->what)));
	for (enum node v = CLIENT; v <= IDLE; v++)
		if (divides || v == f->kind->node || (f->delay && v == CLIENT))
			execute(db, "INSERT INTO fault_node VALUES(?, ?, ?, NULL)",
				GN_ROW(id, gn_integer(v),
				       divides ? gn_integer(v == f->kind->node) : GN_NULL));
	if (f->delay)
		execute(db, "INSERT INTO fault_delay VALUES(?, ?, 0)",
			GN_ROW(id, gn_integer(GN_MAX(f->delay, s->delay))));
}

static void write_run(struct scenario *s, sqlite3 *db)
{
	execute(db,
		"INSERT INTO client(id, name, node, kind, interval_ns, timeout_ns) VALUES(1, 'w', 1, ?, ?, ?)",
		GN_ROW(gn_text(s->client == PROGRAM ? "api" : "tcp"), gn_integer(s->interval),
		       gn_integer(s->timeout)));
	execute(db, "INSERT INTO meta VALUES('ended_ns', ?)", GN_ROW(gn_integer(s->duration)));
	write_requests(s, db);
	for (const struct fault *f = s->faults; f < s->faults + s->n_faults; f++)
		if (f->kind->what)
			write_fault(s, f, db);
	if (gn_run_derive(db, NULL))
		abort();
}

/* ---- the comparison ---- */

static int64_t number(sqlite3 *db, const char *sql, struct gn_row args)
{
	GN_CLEANUP(gn_query_done_p) sqlite3_stmt *q = NULL;

	if (gn_db_select_one(db, sql, args, &q, NULL))
		abort();
	return sqlite3_column_int64(q, 0);
}

static int64_t length_of(const struct scenario *s, const struct fault *f)
{
	return GN_MIN(f->until, s->duration) - f->from;
}

/* Return the longest pause that the manual allows to go uncounted. */
static int64_t invisible(const struct scenario *s, const struct fault *f)
{
	const bool direct = f->kind->what && f->kind->node == SERVER;

	return accuracy(s, f) + s->interval + (direct || !(s->work + s->jitter + s->batch) ? 25 : 500) * MS;
}

#define OVERLAPS "until_ns > ?1 AND t_ns < ?2"

static void compare_outage(const struct scenario *s, const struct fault *f, uint64_t seed, sqlite3 *db,
			   struct tally *t)
{
	const struct gn_row period =
		GN_ROW(gn_integer(f->from + s->delay), gn_integer(f->until + accuracy(s, f)),
		       gn_integer(f - s->faults + 1));
	const int64_t found = number(db, "SELECT max(until_ns - t_ns) FROM outage WHERE " OVERLAPS, period);
	const int64_t length = length_of(s, f);

	t->outages++;
	if (!found && length < invisible(s, f))
		return;
	/* Of an outage that never ends, only a lower bound is known. */
	if (found < length - accuracy(s, f) || (f->until < s->duration && found > length + accuracy(s, f))) {
		printf("# seed %d: an outage of %.3f s shows as %.3f s\n", (int)seed, length / 1e9,
		       found / 1e9);
		t->inaccurate++;
	}
	/* A fault on the server is the only cause. Another must at least be among the candidates. */
	if (f->kind->what &&
	    !number(db,
		    f->kind->node == SERVER
			    ? "SELECT max(fault = ?3) FROM outage WHERE " OVERLAPS
			      " AND t_ns NOT IN (SELECT t_ns FROM candidate WHERE fault IN (SELECT id FROM fault"
			      "  WHERE id != ?3 AND id NOT IN (SELECT fault FROM fault_node WHERE node = 2)))"
			    : "SELECT max(ifnull(c.fault, o.fault) = ?3) FROM outage AS o"
			      " LEFT JOIN candidate AS c USING (t_ns) WHERE " OVERLAPS,
		    period)) {
		printf("# seed %d: the outage of fault %d has another cause\n", (int)seed,
		       (int)(f - s->faults) + 1);
		t->misattributed++;
	}
}

/* A service is neither @broken nor @healthy if the truth lies within the accuracy of the limit. */
static void compare_check(const struct gn_check *c, bool broken, bool healthy, uint64_t seed, sqlite3 *db,
			  struct tally *t)
{
	enum gn_check_outcome outcome;
	struct gn_err why;

	if (gn_check_judge_record(&(struct gn_topology){ 0 }, c, db, &outcome, &why, NULL))
		abort();
	t->broken += broken;
	t->healthy += healthy;
	t->passed += broken && outcome == GN_CHECK_PASSED;
	t->alarms += healthy && outcome != GN_CHECK_PASSED;
	if (outcome == GN_CHECK_PASSED ? broken : healthy)
		printf("# seed %d: %s of %.1f s: %s\n", (int)seed, c->title, c->bound / 1e9,
		       broken ? "passed" : why.text);
}

static void compare(struct scenario *s, uint64_t seed, sqlite3 *db, struct tally *t)
{
	const int64_t limit = ONE_OF(s, 250, 500, 1000, 2000, 4000) * MS;
	int64_t longest[2] = { 0, accuracy(s, NULL) }, sum[2] = { 0, 0 }; /* at least, and at most */
	bool recovers = true;

	for (const struct fault *f = s->faults; f < s->faults + s->n_faults; f++) {
		const int64_t length = length_of(s, f), error = accuracy(s, f);

		if (f->kind->node == IDLE)
			t->misattributed +=
				number(db,
				       "SELECT total(outage_ns) + total(errors) FROM impact WHERE fault = ?",
				       GN_ROW(gn_integer(f - s->faults + 1))) > 0;
		if (!harms(f))
			continue;
		compare_outage(s, f, seed, db, t);
		recovers &= f->until < s->duration;
		longest[0] = GN_MAX(longest[0], length - error);
		longest[1] = GN_MAX(longest[1], length + error);
		sum[0] += length < invisible(s, f) ? 0 : length - error;
		sum[1] += length + error;
	}
	compare_check(&(struct gn_check){ &(struct gn_check_kind){ GN_CLAIM_BOUND, .metric = "outage_ns" },
					  "max_outage", .bound = (double)limit },
		      longest[0] > limit || !recovers, longest[1] <= limit && recovers, seed, db, t);
	compare_check(&(struct gn_check){ &(struct gn_check_kind){ GN_CLAIM_BOUND, .metric = "downtime_ns" },
					  "max_downtime", .bound = (double)limit },
		      sum[0] > limit || !recovers, GN_MAX(sum[1], longest[1]) <= limit && recovers, seed, db,
		      t);
	compare_check(&(struct gn_check){ &(struct gn_check_kind){ .claim = GN_CLAIM_EVENTUALLY }, "served",
					  .eventual = GN_EVENTUALLY_SERVED },
		      !recovers, recovers, seed, db, t);
}

static int errors(const struct tally *t)
{
	return t->inaccurate + t->misattributed + t->passed + t->alarms;
}

static void describe(const struct scenario *s)
{
	printf("#   client %d; in ms: interval %g, delay %g, latency %g, jitter %g, work %g, batch %g",
	       s->client, s->interval / 1e6, s->delay / 1e6, s->latency / 1e6, s->jitter / 1e6, s->work / 1e6,
	       s->batch / 1e6);
	for (const struct fault *f = s->faults; f < s->faults + s->n_faults; f++)
		printf("; %s %d at %g for %g", f->kind->what ? f->kind->what : "failure", f->kind->node,
		       f->from / 1e6, length_of(s, f) / 1e6);
	putchar('\n');
}

int main(int argc, char **argv)
{
	static struct scenario s;
	struct tally n = { 0 };
	struct test t;
	sqlite3 *db;

	test_begin(&t, argc, argv);
	if (sqlite3_open(":memory:", &db) || gn_schema_create(db))
		return 1;
	execute(db, "INSERT INTO node(id, kind) SELECT column1, 'host' FROM (VALUES (1), (2), (3), (4), (5))",
		GN_NO_ARGS);
	execute(db, "INSERT INTO traffic(src, dst) VALUES(1, 2), (2, 3), (4, 2)", GN_NO_ARGS);
	const uint64_t scenarios = t.is_long ? 10000 : 1500;

	for (uint64_t seed = 1; seed <= scenarios; seed++) {
		execute(db, "BEGIN", GN_NO_ARGS);
		draw(&s, seed);
		write_run(&s, db);
		const struct tally before = n;

		compare(&s, seed, db, &n);
		if (errors(&n) > errors(&before))
			describe(&s);
		execute(db, "ROLLBACK", GN_NO_ARGS);
	}
	sqlite3_close(db);
	check(&t, !n.passed, "%d scenarios: %d of %d checks passed on a broken service", (int)scenarios,
	      n.passed, n.broken);
	check(&t, 100 * n.alarms <= n.healthy, "%d of %d checks did not pass on a healthy service", n.alarms,
	      n.healthy);
	check(&t, !n.inaccurate, "%d of %d outages are outside the stated accuracy", n.inaccurate, n.outages);
	check(&t, !n.misattributed, "%d outages have a wrong cause", n.misattributed);
	return test_end(&t);
}
