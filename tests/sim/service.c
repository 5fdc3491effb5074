/* SPDX-License-Identifier: MIT */
/*
 * The properties of the checks of a service, on generated records. A modeled proxy and its back end, which
 *know when they were unavailable, answer a modeled client. The requests become the tables of a run, from
 *which gossipnet finds the outages and their causes and judges the checks. Each scenario is then changed in a
 *way that must not change the result, or must not improve it. tests/service_oracle.py uses real processes.
 *
 *	service			800 scenarios
 *	service long		4000 scenarios
 *	service FIRST COUNT	the scenarios with these seeds
 */
#include <malloc.h>

#include "judge/judge.h"
#include "metrics/derive.h"
#include "models.h"
#include "store/schema.h"

#define MS    ((int64_t)GN_MSEC)
#define NEVER (INT64_MAX / 4)

enum { FAULTS_MAX = 80, REQUESTS_MAX = 8192 };
/* The proxy depends on the back end. It also talks to the peer, but does not need it. The last two hosts are
 * unrelated to the client, although another client in its node may use OTHER. */
enum node { CLIENT = 1, PROXY, BACK_END, PEER, IDLE, OTHER, SWITCH };
enum client { UDP, POOLED, COMMAND, PROGRAM, CLIENT_KINDS };
enum jitter { STEADY, UNIFORM, EXPONENTIAL, BIMODAL, JITTER_KINDS };
enum effect { NONE, FREEZES, REFUSES, DROPS, DELAYS };
enum { OUTAGE, DOWNTIME, LATENCY, SERVED, AGREEMENT, ELECTIONS, CHECKS };
enum { ISOLATING = 4 }; /* so many of the first verbs separate a node from all others */

static const struct verb {
	const char *what; /* NULL if the node does it by itself */
	enum effect effect;
	bool is_instant;
} verbs[] = {
	{ "cut", DROPS, false },     { "partition", DROPS, false }, { "down", DROPS, false },
	{ "set", DROPS, false },     { "set", DELAYS, false },	    { "pause", FREEZES, false },
	{ "pause", FREEZES, false }, { "kill", REFUSES, false },    { "leave", REFUSES, false },
	{ "roll", REFUSES, false },  { "power-off", DROPS, false }, { "restart", REFUSES, true },
	{ "signal", FREEZES, true }, { "disk", FREEZES, false },    { "cpu", NONE, false },
	{ "memory", NONE, false },   { "clock", NONE, false },	    { "reset-connections", NONE, true },
	{ "flush-arp", NONE, true }, { "flip-bit", NONE, true },    { "truncate", NONE, true },
	{ "drop-next", NONE, true }, { NULL, FREEZES, false },	    { NULL, REFUSES, false },
};

struct fault {
	const struct verb *verb;
	enum node node;
	int64_t from, until, delay;
	bool overlaps; /* it begins while the previous fault has the same effect */
};

struct scenario {
	uint64_t seed;
	struct gn_rand random;
	enum client client;
	enum jitter jitter_kind;
	int64_t limit, interval, timeout, delay, latency, jitter, work, batch, duration, stop;
	int64_t rejected; /* the percentage of the requests that fail all the time */
	int64_t election; /* how long the peer takes to replace an isolated proxy; 0 without states */
	bool is_mesh, has_other_client;
	struct fault faults[FAULTS_MAX];
	int n_faults;
};

struct result {
	enum gn_check_outcome of[CHECKS];
	char why[CHECKS][200];
};

struct tally {
	int cases, wrong;
};

enum property {
	SOUND,
	HEALTHY,
	PROVABLE,
	ACCURATE,
	BLAMED,
	UNRELATED,
	STEADY_ERRORS,
	SAME,
	WORSE,
	PROPERTIES
};

static struct tally tallies[PROPERTIES];
static sqlite3 *db;

/* ---- scenarios ---- */

static int64_t between(struct scenario *s, int64_t low, int64_t high)
{
	return low + (int64_t)gn_rand_below(&s->random, (uint64_t)(high - low + 1));
}

#define ONE_OF(s, ...)      \
	((const int64_t[]){ \
		__VA_ARGS__ })[between(s, 0, GN_ARRAY_LEN(((const int64_t[]){ __VA_ARGS__ })) - 1)]
#define EACH_FAULT(f, s) for (const struct fault *f = (s)->faults; f < (s)->faults + (s)->n_faults; f++)

static bool isolates(const struct fault *f)
{
	return f->verb < verbs + ISOLATING;
}

/* Faults on the processes of its node spare a client. */
static enum effect effect_of(const struct fault *f)
{
	const bool is_on_network = isolates(f) || f->verb->effect == DELAYS;

	return f->node == PROXY || f->node == BACK_END || (f->node == CLIENT && is_on_network)
		       ? f->verb->effect
		       : NONE;
}

static bool harms(const struct fault *f)
{
	return effect_of(f) != NONE && effect_of(f) != DELAYS;
}

static struct fault draw_fault(struct scenario *s, enum node node, int64_t from, int64_t length)
{
	const struct verb *v = &verbs[between(s, 0, GN_ARRAY_LEN(verbs) - 1)];

	return (struct fault){
		v, node, from, from + length, v->effect == DELAYS ? between(s, 10, 400) * MS : 0, false
	};
}

/* The lengths of the faults lie around the limit. One in five is repeated, and is shorter. */
static void draw_faults(struct scenario *s)
{
	const int64_t calm = 10 * s->interval + 4 * (s->latency + s->jitter + s->batch) + 100 * MS +
			     (s->client == PROGRAM ? s->timeout : 0);
	int64_t t = calm + between(s, 0, 20 * s->interval);

	for (int64_t n = between(s, 1, 4); n-- && (!s->n_faults || t < 1200 * s->interval);) {
		const int64_t repeats = between(s, 0, 4) ? 1 : between(s, 2, 14);
		const int64_t length = s->limit * between(s, 10, repeats > 1 ? 40 : 200) / 100;
		const enum node node = (enum node)ONE_OF(s, CLIENT, PROXY, PROXY, BACK_END, BACK_END, PEER);
		struct fault f = draw_fault(s, node, t, length);

		/* The client's node has a program only if that is the client. */
		if (node == CLIENT && (s->client == PROGRAM || !effect_of(&f)))
			f.node = PEER;
		const int64_t period = length + calm / 2 + between(s, 0, s->interval) * between(s, 0, 1);

		for (int64_t i = 0; i < repeats && (!i || f.from < 1200 * s->interval);
		     i++, f.from += period, f.until += period)
			s->faults[s->n_faults++] = f;
		t = s->faults[s->n_faults - 1].until + calm + 12 * f.delay + between(s, 0, 10 * s->interval);
	}
	s->stop = s->duration = t + calm;
	if (!between(s, 0, 7) && !s->faults[s->n_faults - 1].verb->is_instant) {
		s->faults[s->n_faults - 1].until = NEVER;
		s->stop = s->duration += harms(&s->faults[s->n_faults - 1]) ? 2 * s->timeout : 0;
	}
}

static void draw(struct scenario *s, uint64_t seed)
{
	*s = (struct scenario){ .seed = seed };
	gn_rand_init(&s->random, seed, GN_RAND_SCHEDULE, 0);
	s->client = (enum client)between(s, 0, CLIENT_KINDS - 1);
	s->interval = ONE_OF(s, 1, 5, 20, 50, 100, 100, 200, 500, 1000, 5000) * MS;
	s->limit = s->interval * ONE_OF(s, 1, 4, 10, 10, 20, 40, 100) / 2 +
		   (s->interval < 20 * MS ? 100 * MS : 0);
	s->delay = GN_MIN(ONE_OF(s, 0, 1, 1, 10, 40) * MS, s->interval);
	s->latency = GN_MIN(ONE_OF(s, 1, 1, 20, 200) * MS, 10 * s->interval);
	s->jitter_kind = (enum jitter)between(s, 0, JITTER_KINDS - 1);
	s->jitter = s->jitter_kind ? GN_MIN(ONE_OF(s, 10, 60, 150) * MS, 8 * s->interval) : 0;
	s->batch = GN_MIN(ONE_OF(s, 0, 0, 0, 50, 250) * MS, 8 * s->interval);
	s->work = s->interval * ONE_OF(s, 0, 0, 0, 50, 99) / 100;
	/* A short timeout would turn the backlog of a loaded server into errors, and so into more outages. */
	s->timeout = s->work && s->client != PROGRAM
			     ? 100 * s->limit + 10000 * MS
			     : 2 * s->interval + 4 * (s->latency + s->jitter + s->batch) + 8 * s->delay +
				       s->limit * between(s, 0, 3) / 2;
	s->election = between(s, 0, 3) ? 0 : s->limit * between(s, 50, 150) / 100;
	s->is_mesh = between(s, 0, 1);
	draw_faults(s);
	EACH_FAULT (f, s)
		s->timeout =
			GN_MAX(s->timeout,
			       effect_of(f) == DELAYS ? s->timeout / 2 + 1700 * MS + 2 * s->interval : 0);
	s->stop = s->duration = GN_MIN(s->duration, 4000 * s->interval);
}

/* ---- the model ---- */

struct server {
	const struct scenario *s;
	int64_t busy_until;
	int64_t idle_at[REQUESTS_MAX]; /* by connection */
	int n_connections;
};

/* Return the first fault with this @effect that overlaps the period, or NULL. */
static const struct fault *during(const struct scenario *s, enum effect effect, int64_t from, int64_t until)
{
	EACH_FAULT (f, s)
		if (f->from <= until && from < f->until && effect_of(f) == effect)
			return f;
	return NULL;
}

static int64_t one_way(const struct scenario *s, int64_t t)
{
	const struct fault *f = during(s, DELAYS, t, t);

	return f ? GN_MAX(f->delay, s->delay) : s->delay;
}

static int64_t thawed(const struct scenario *s, int64_t t)
{
	for (const struct fault *f; (f = during(s, FREEZES, t, t));)
		t = f->until;
	return t;
}

/* Return a number up to 1 that depends only on the time of a request, so that all variants agree on it. */
static double luck(const struct scenario *s, int64_t t, uint64_t purpose)
{
	struct gn_rand r;

	gn_rand_init(&r, s->seed * 2 + purpose, GN_RAND_PROTOCOL, (uint64_t)t);
	return (double)(gn_rand_below(&r, 1000) + 1) / 1000;
}

/* Return when the proxy answers a request that was sent at @sent and arrives at @t. */
static int64_t serve(struct server *v, int64_t sent, int64_t t, bool *ret_ok)
{
	const struct scenario *s = v->s;
	const double u = luck(s, sent, 0), part = s->jitter_kind == BIMODAL	  ? u < 0.3
						  : s->jitter_kind == EXPONENTIAL ? fmin(-log(u) / 4, 1)
										  : u;

	v->busy_until = thawed(s, thawed(s, s->work ? GN_MAX(t, v->busy_until) : t) + s->work);
	int64_t done = v->busy_until + s->latency + (int64_t)(part * (double)s->jitter);

	done = thawed(s, s->batch ? (done / s->batch + 1) * s->batch : done);
	const struct fault *refusal = during(s, REFUSES, t, done);

	*ret_ok = !refusal && 100 * luck(s, sent, 1) > (double)s->rejected;
	if (refusal)
		v->busy_until = GN_MIN(v->busy_until, refusal->until);
	return refusal ? GN_MAX(t, refusal->from) : done;
}

struct exchange {
	int64_t ended, connect;
	const char *outcome;
};

static struct exchange exchange(struct server *v, int64_t t)
{
	const struct scenario *s = v->s;
	struct exchange x = { t + s->timeout, 0, "timeout" };
	int k = 0;
	bool ok;

	while (s->client == POOLED && k < v->n_connections && v->idle_at[k] > t)
		k++;
	if (s->client == COMMAND || (k == v->n_connections && s->client != UDP))
		x.connect = 2 * one_way(s, t);
	v->n_connections += k == v->n_connections;
	const int64_t arrived = t + x.connect + one_way(s, t + x.connect);

	if (!during(s, DROPS, t, arrived)) {
		const int64_t done = serve(v, t, arrived, &ok), back = done + one_way(s, done);

		if (back < x.ended && !during(s, DROPS, arrived, back))
			x = (struct exchange){ back, x.connect, ok ? "ok" : "refused" };
	}
	v->idle_at[k] = x.ended;
	return x;
}

/* ---- the tables ---- */

static void execute(const char *sql, struct gn_row args)
{
	struct gn_err err;

	if (gn_db_execute(db, sql, args, &err)) {
		printf("not ok - %s\n", err.text);
		exit(1);
	}
}

static void write_requests(const struct scenario *s)
{
	static struct server v;
	GN_CLEANUP(gn_query_done_p) sqlite3_stmt *q = NULL;

	v.s = s;
	v.busy_until = v.n_connections = 0;
	gn_run_query(
		db,
		"INSERT INTO request(client, t_ns, latency_ns, target, outcome, connect_ns) VALUES(1, ?, ?, 2, ?, ?)",
		&q, NULL);
	for (int64_t t = 0; t < s->stop;) {
		const struct exchange x = exchange(&v, t);

		if (s->client == PROGRAM && x.ended > s->duration)
			break;
		gn_db_insert(q,
			     GN_ROW(gn_integer(t), gn_integer(x.ended - t), gn_text(x.outcome),
				    s->client == POOLED ? gn_integer(x.connect) : GN_NULL),
			     NULL);
		t = (s->client == PROGRAM ? x.ended : t) + s->interval;
	}
}

/* Return whether a fault other than @f isolates @node at the time @t. */
static bool is_isolated(const struct scenario *s, const struct fault *f, enum node node, int64_t t)
{
	EACH_FAULT (g, s)
		if (g != f && isolates(g) && g->node == node && g->from < t && t < g->until)
			return true;
	return false;
}

static void write_separation(const struct scenario *s, const struct fault *f, bool begins)
{
	const int64_t t = begins ? f->from : f->until;

	for (enum node v = CLIENT; t < s->duration && !is_isolated(s, f, f->node, t) && v <= OTHER; v++)
		if (v != f->node && !is_isolated(s, f, v, t))
			execute("INSERT INTO separation VALUES(?1, ?2, ?3, ?3, ?4, ?5), (?1, ?3, ?2, ?2, ?4, ?5)",
				GN_ROW(gn_integer(t), gn_integer(f->node), gn_integer(v), gn_integer(begins),
				       begins ? gn_integer(f - s->faults + 1) : GN_NULL));
}

static void write_fault(const struct scenario *s, const struct fault *f)
{
	const struct gn_value id = gn_integer(f - s->faults + 1);
	const bool has_sides = f->verb < verbs + 2, is_on_links = !has_sides && (isolates(f) || f->delay);
	const int64_t until = f->verb->is_instant ? f->from : f->until;

	execute("INSERT INTO fault VALUES(?1, ?2, ?3, ?4, 'fault ' || ?1)",
		GN_ROW(id, gn_integer(f->from), until >= s->duration ? GN_NULL : gn_integer(until),
		       gn_text(f->verb->what)));
	for (enum node v = CLIENT; v <= SWITCH; v++) {
		const struct gn_value side = gn_integer(1 + (v != f->node));

		if (v == f->node ||
		    ((has_sides || is_on_links) && (v == SWITCH) == (is_on_links && !s->is_mesh)))
			execute("INSERT INTO fault_node(fault, node, side, link_end) VALUES(?, ?, ?, ?)",
				GN_ROW(id, gn_integer(v), has_sides ? side : GN_NULL,
				       is_on_links ? side : GN_NULL));
	}
	if (f->delay)
		execute("INSERT INTO fault_delay VALUES(?, ?, 0)",
			GN_ROW(id, gn_integer(GN_MAX(f->delay, s->delay))));
	if (isolates(f)) {
		write_separation(s, f, true);
		write_separation(s, f, false);
	}
}

static void write_state(enum node node, int64_t t, const char *value)
{
	execute("INSERT INTO state(node, t_ns, name, value) VALUES(?, ?, 'role', ?)",
		GN_ROW(gn_integer(node), gn_integer(t), gn_text(value)));
}

/* The proxy leads. The peer replaces it after the first fault that isolates it, or else for no reason. */
static void write_states(const struct scenario *s)
{
	int64_t lost = s->duration / 2;

	for (int i = s->n_faults; i--;)
		if (isolates(&s->faults[i]) && s->faults[i].node == PROXY && !s->faults[i].overlaps)
			lost = s->faults[i].from;
	execute("INSERT INTO state_source SELECT column1, 'role', 'output', NULL, 'leader', 1 FROM (VALUES (2), (3), (4))",
		GN_NO_ARGS);
	for (enum node v = PROXY; v <= PEER; v++)
		write_state(v, -1, v == PROXY ? "leader" : "follower");
	write_state(PROXY, lost + s->election / 2, "follower");
	write_state(PEER, lost + s->election, "leader");
}

static const char other_client[] =
	"INSERT INTO client(id, name, node, kind, interval_ns) VALUES(2, 'x', 1, 'tcp', 1e8);"
	"INSERT INTO request(client, t_ns, latency_ns, target, outcome) VALUES(2, 0, 1e6, 6, 'ok'), (2, 1e8, 1e9, 6, 'timeout');"
	"INSERT INTO traffic(src, dst) VALUES(1, 6), (6, 1)";

/* Replace the tables by those of the run @s, and judge its checks. */
static struct result run(const struct scenario *s)
{
	static const struct gn_check_kind kinds[CHECKS] = {
		[OUTAGE] = { GN_CLAIM_BOUND, .metric = GN_METRIC_OUTAGE, .phrase = "" },
		[DOWNTIME] = { GN_CLAIM_BOUND, .metric = GN_METRIC_DOWNTIME, .phrase = "" },
		[LATENCY] = { GN_CLAIM_BOUND, .metric = GN_METRIC_P99, .phrase = "" },
		[SERVED] = { .claim = GN_CLAIM_EVENTUALLY },
		[AGREEMENT] = { GN_CLAIM_BOUND, .metric = GN_METRIC_AGREEMENT, .phrase = "" },
		[ELECTIONS] = { GN_CLAIM_BOUND, .metric = GN_METRIC_NEEDLESS_ELECTIONS, .phrase = "" },
	};
	struct result r = { .of = { 0 } };

	execute("ROLLBACK TO empty", GN_NO_ARGS);
	execute("INSERT INTO client(id, name, node, kind, interval_ns) VALUES(1, 'w', 1, ?, ?)",
		GN_ROW(gn_text(s->client == PROGRAM ? "api" : "tcp"), gn_integer(s->interval)));
	execute("INSERT INTO meta VALUES('ended_ns', ?)", GN_ROW(gn_integer(s->duration)));
	write_requests(s);
	EACH_FAULT (f, s)
		if (f->verb->what && f->from < s->duration)
			write_fault(s, f);
	if (s->election)
		write_states(s);
	if ((s->has_other_client && gn_db_script(db, other_client, NULL)) || gn_run_derive(db, NULL))
		abort();
	for (int i = 0; i < (s->election ? CHECKS : AGREEMENT); i++) {
		const struct gn_check c = { &kinds[i], .subject = i < AGREEMENT ? "w" : "role",
					    .bound = i == ELECTIONS ? 0 : (double)s->limit,
					    .eventual = GN_EVENTUALLY_SERVED };
		struct gn_judgment j;

		if (gn_judge_check(&(struct gn_topology){ 0 }, &c, db, GN_AS_EXECUTED, &j, NULL))
			abort();
		r.of[i] = j.outcome;
		snprintf(r.why[i], sizeof(r.why[i]), "%.190s", *j.why ? j.why : "passed");
	}
	return r;
}

/* Return the text of the query's only value, to be freed. */
static char *text_of(const char *sql, int64_t parameter)
{
	GN_CLEANUP(gn_query_done_p) sqlite3_stmt *q = NULL;

	if (gn_db_select_one(db, sql, GN_ROW(gn_integer(parameter)), &q, NULL))
		abort();
	return gn_strdup(gn_db_string(q, 0));
}

/* ---- the properties ---- */

static GN_PRINTF(4, 5) void expect(const struct scenario *s, enum property p, bool holds, const char *format,
				   ...)
{
	va_list ap;

	tallies[p].cases++;
	if (holds || ++tallies[p].wrong > 5)
		return;
	printf("# seed %d, property %d: ", (int)s->seed, p);
	va_start(ap, format);
	vprintf(format, ap);
	va_end(ap);
	printf("\n#   client %d; in ms: limit %g, interval %g, timeout %g, delay %g, latency %g, jitter %g, work %g, batch %g, end %g",
	       s->client, s->limit / 1e6, s->interval / 1e6, s->timeout / 1e6, s->delay / 1e6,
	       s->latency / 1e6, s->jitter / 1e6, s->work / 1e6, s->batch / 1e6, s->duration / 1e6);
	for (const struct fault *f = s->faults; f < s->faults + GN_MIN(s->n_faults, 8); f++)
		printf("; %s/%d of %d at %.0f for %.0f", f->verb->what ?: "failure", effect_of(f), f->node,
		       f->from / 1e6, (GN_MIN(f->until, s->duration) - f->from) / 1e6);
	putchar('\n');
}

static int64_t length_of(const struct scenario *s, const struct fault *f)
{
	return GN_MAX(GN_MIN(f->until, s->duration) - f->from, (int64_t)0);
}

/* Return the highest latency of a request that meets no harmful fault, on a new connection. */
static int64_t slowest(const struct scenario *s)
{
	int64_t delay = s->delay;

	EACH_FAULT (f, s)
		delay = GN_MAX(delay, effect_of(f) == DELAYS ? f->delay : 0);
	return 4 * delay + s->latency + s->jitter + s->batch + s->work;
}

/* Property 1. The truth may lie too close to the limit for the service to be either broken or healthy. A
 * downtime excludes what gossipnet-service(7) calls latency: brief failures without a fault. */
static void test_bounds(const struct scenario *s, const struct result *r)
{
	const int64_t margin = 2 * s->interval + slowest(s);
	int64_t longest[2] = { 0, 0 }, sum[2] = { 0, 0 }; /* at least, and at most */
	int64_t unseen = 0; /* what harmless faults could have caused between two requests */
	bool recovers = true, is_brief = false;

	EACH_FAULT (f, s) {
		const int64_t length = length_of(s, f);
		/* A program sends nothing until its request has timed out. */
		const int64_t waits = s->client == PROGRAM && effect_of(f) == DROPS ? s->timeout : 0;

		unseen += harms(f) || !f->verb->what ? 0 : s->interval + slowest(s);
		if (!harms(f) || !length)
			continue;
		recovers &= f->until < s->duration - margin - waits;
		is_brief |= f->until > s->duration - margin - waits && f->until < s->duration;
		longest[0] = GN_MAX(longest[0], length);
		longest[1] = GN_MAX(longest[1], length + waits + margin);
		sum[0] += f->verb->what || length > s->limit / 5 + margin ? length : 0;
		sum[1] += length + waits + margin;
		if (f->until == NEVER && length > 1000 * MS + margin + waits)
			expect(s, SOUND, r->of[SERVED] != GN_CHECK_PASSED, "a dead service has recovered");
	}
	const bool is_resolved =
		5 * s->interval <= s->limit && 5 * slowest(s) <= s->limit && recovers && !is_brief;

	for (int i = OUTAGE; i <= DOWNTIME; i++) {
		const int64_t *truth = i == OUTAGE ? longest : sum;

		if (truth[0] > s->limit)
			expect(s, SOUND, r->of[i] != GN_CHECK_PASSED, "check %d passed with %g ms", i,
			       truth[0] / 1e6);
		/* The backlog of a loaded server is latency, which can exceed any fraction of the limit. */
		if (!is_resolved || truth[1] > s->limit || (s->work && sum[1] && s->client != PROGRAM))
			continue;
		expect(s, HEALTHY, r->of[i] == GN_CHECK_PASSED, "check %d: %s", i, r->why[i]);
		if (i == OUTAGE ||
		    (sum[1] + unseen <= s->limit && s->jitter + s->batch < 2 * s->interval + 25 * MS))
			expect(s, PROVABLE, r->of[i] == GN_CHECK_PASSED, "check %d: %s", i, r->why[i]);
	}
	if (is_resolved)
		expect(s, HEALTHY, r->of[SERVED] == GN_CHECK_PASSED, "%s", r->why[SERVED]);
}

#define OVERLAPS "client = 1 AND until_ns > ?1 AND t_ns < ?2"

/* The estimates have the accuracy that gossipnet-service(7) states, and the true cause among their
 * candidates. */
static void test_estimates(const struct scenario *s)
{
	const int64_t accuracy = s->interval + 2 * slowest(s);
	/* In a run of about a second, a backlog is the typical latency. */
	const bool is_jittery = s->jitter || s->batch || (s->work && s->duration < 2000 * MS);
	int spontaneous = 0; /* three such outages make a fourth one usual */

	EACH_FAULT (f, s) {
		const int64_t length = length_of(s, f);
		const int64_t waits = s->client == PROGRAM && effect_of(f) == DROPS ? s->timeout : 0;
		const struct gn_row period =
			GN_ROW(gn_integer(f->from + length / 2), gn_integer(f->until + accuracy),
			       gn_integer(f - s->faults + 1));

		spontaneous += !f->verb->what;
		/* A backlog or a timeout can join the outages of neighboring faults. */
		if (!harms(f) || s->n_faults > 4 || (s->work && s->client != PROGRAM && f > s->faults) ||
		    (waits && s->n_faults > 1) || length < 2 * accuracy + (is_jittery ? 500 : 25) * MS)
			continue;
		const int64_t found = gn_db_number(
			db, "SELECT max(until_ns - t_ns) FROM outage WHERE " OVERLAPS " AND t_ns < ?1",
			period);

		expect(s, ACCURATE,
		       found >= length - accuracy &&
			       (f->until >= s->duration || s->work || found <= length + accuracy + waits),
		       "an outage of %g ms shows as %g ms", length / 1e6, found / 1e6);
		if (f->verb->what && spontaneous < 3 && f->from > slowest(s)) /* the service has worked */
			expect(s, BLAMED,
			       gn_db_number(db,
					    "SELECT max(ifnull(c.fault, o.fault) = ?3) FROM outage AS o"
					    " LEFT JOIN candidate AS c USING (client, t_ns) WHERE " OVERLAPS,
					    period),
			       "fault %d is not a cause of its outage", (int)(f - s->faults) + 1);
	}
}

static void expect_equal(const struct scenario *changed, enum property p, const struct result *r,
			 const char *figures, int faults)
{
	GN_CLEANUP(gn_free_p) char *before = text_of(figures, faults);
	const struct result other = run(changed);
	GN_CLEANUP(gn_free_p) char *after = text_of(figures, faults);
	int i = 0;

	while (i < CHECKS - 1 && r->of[i] == other.of[i])
		i++;
	expect(changed, p, r->of[i] == other.of[i] && !strcmp(before, after),
	       "check %d: %s / %s; %.300s / %.300s", i, r->why[i], other.why[i], before, after);
}

#define ROWS(columns, table) "ifnull((SELECT group_concat(json_array(" columns ")) FROM " table "), '')"

/* Property 2: any faults on unrelated hosts, and a client of another service. */
static void test_unrelated(struct scenario s, const struct result *r)
{
	const int n = s.n_faults;

	for (int64_t i = between(&s, 1, 6); i--;) {
		const int64_t from =
			between(&s, 0, 1) ? between(&s, 0, s.duration)
					  : s.faults[between(&s, 0, n - 1)].from + between(&s, -60, 60) * MS;
		const enum node node = s.client == PROGRAM ? IDLE : (enum node)between(&s, IDLE, OTHER);

		s.faults[s.n_faults++] = draw_fault(&s, node, GN_MAX(from, (int64_t)0) + 1,
						    between(&s, 0, 3) ? between(&s, 1, 2 * s.limit) : NEVER);
	}
	s.has_other_client = s.client != PROGRAM;
	expect_equal(
		&s, UNRELATED, r,
		"SELECT " ROWS("t_ns, until_ns, recovered, errors, fault", "outage WHERE client = 1") " || " ROWS(
			"t_ns, fault",
			"candidate WHERE client = 1") " || " ROWS("fault, outage_ns, requests, errors, p99_before_ns, p99_after_ns",
								  "impact WHERE client = 1 AND fault <= ?1") " || " ROWS("fault, moment, outcome, after_ns",
															 "convergence"),
		n);
}

/* Property 2: a service rejects the same fraction of the requests before, during and after a harmless fault.
 */
static void test_steady_errors(struct scenario s)
{
	s.client = UDP;
	s.rejected = ONE_OF(&s, 10, 30, 60);
	s.work = 0;
	s.n_faults = 1;
	s.faults[0] =
		draw_fault(&s, PEER, between(&s, 100, 150) * s.interval, between(&s, 1, 50) * s.interval);
	s.stop = s.duration = 250 * s.interval;
	run(&s);
	const int64_t charged = gn_db_number(db, "SELECT total(errors) FROM impact", GN_NO_ARGS);

	expect(&s, STEADY_ERRORS, charged <= s.rejected / 4, "%d errors are charged at a rate of %d %%",
	       (int)charged, (int)s.rejected);
}

/* Property 3: other verbs isolate the same nodes in another layout, or a harmful fault becomes two that
 * overlap. Only the second of two pauses or separations is known to change nothing, and any other needs a
 * proof that a backlog delays. */
static void test_same(struct scenario s, const struct result *r)
{
	struct fault *f = &s.faults[between(&s, 0, s.n_faults - 1)];

	if (between(&s, 0, 1) && harms(f) && !f->verb->is_instant && !s.election &&
	    (!s.work || isolates(f) || f->verb == &verbs[5]) &&
	    length_of(&s, f) >
		    6 * s.interval + 3 * slowest(&s) + 1500 * MS * (s.jitter || s.batch) + 100 * MS) {
		s.faults[s.n_faults] = *f;
		s.faults[s.n_faults].from += length_of(&s, f) / 2;
		s.faults[s.n_faults++].overlaps = true;
		f->until = f->from + length_of(&s, f) * 3 / 4;
	}
	for (f = s.faults; f < s.faults + s.n_faults; f++)
		f->verb = isolates(f) ? &verbs[between(&s, 0, ISOLATING - 1)] : f->verb;
	s.is_mesh = between(&s, 0, 1);
	expect_equal(
		&s, SAME, r,
		"SELECT " ROWS("t_ns, until_ns, recovered, errors", "outage") " || " ROWS(
			"fault, moment, outcome, after_ns",
			"convergence") " || (SELECT total(outage_ns) > (SELECT total(until_ns - t_ns) FROM outage) FROM impact)",
		0);
}

/*
 * Property 4: longer freezes, more freezes, a lower rate, or a client that stops before the last harmful
 * fault. A failure must not become a pass. Nor may an unjudged outcome, unless the change also shifts the
 * requests of a program, relieves a loaded server, or changes which of the server's own delays are seen.
 */
static void test_worse(struct scenario s, const struct result *r)
{
	const int64_t kind = between(&s, 0, 3);
	const struct fault *last = NULL;

	for (struct fault *f = s.faults; f < s.faults + s.n_faults; f++) {
		last = harms(f) && f->verb->what && f->from < s.duration ? f : last;
		f->until += kind == 0 && effect_of(f) == FREEZES ? between(&s, 0, s.limit) : 0;
	}
	for (int64_t i = kind == 1 ? between(&s, 1, 14) : 0; i--;) {
		const int64_t from = between(&s, 0, s.duration - s.interval);

		s.faults[s.n_faults++] =
			(struct fault){ &verbs[5], BACK_END, from, from + between(&s, 1, s.limit), 0, false };
	}
	s.interval *= kind == 2 ? between(&s, 2, 10) : 1;
	s.stop = kind == 3 && last ? between(&s, 1, last->from) : s.stop;
	const struct result worse = run(&s);
	bool is_exact = s.client != PROGRAM && !s.work && !s.jitter && !s.batch;

	EACH_FAULT (f, &s)
		is_exact &= effect_of(f) != DELAYS && f->verb->what;
	for (int i = OUTAGE; i <= (kind < 2 && is_exact ? LATENCY : DOWNTIME); i++)
		if (r->of[i] == GN_CHECK_FAILED ? is_exact || i == OUTAGE || kind != 2
						: r->of[i] == GN_CHECK_UNJUDGED && is_exact)
			expect(&s, WORSE, worse.of[i] != GN_CHECK_PASSED,
			       "check %d passes after change %d; before: %s", i, (int)kind, r->why[i]);
}

static const char network[] =
	"INSERT INTO meta VALUES('separation', 1);"
	"INSERT INTO node(kind) VALUES('host'), ('host'), ('host'), ('host'), ('host'), ('host'), ('switch');"
	"INSERT INTO resource(node, cpu_ns) SELECT id, nullif(id, 1) FROM node WHERE kind = 'host';"
	"INSERT INTO traffic(src, dst) VALUES(1, 2), (2, 1), (2, 3), (4, 2); SAVEPOINT empty";

int main(int argc, char **argv)
{
	static const struct {
		const char *text;
		int allowed; /* in percent */
	} claims[PROPERTIES] = {
		[SOUND] = { "checks passed on a broken service", 0 },
		[HEALTHY] = { "checks did not pass on a healthy service", 5 },
		[PROVABLE] = { "of them did not although the limit has room for one request per fault", 1 },
		[ACCURATE] = { "outages are outside the stated accuracy", 0 },
		[BLAMED] = { "outages lack their cause", 0 },
		[UNRELATED] = { "results changed with what is unrelated", 0 },
		[STEADY_ERRORS] = { "harmless faults were charged with steady errors", 3 },
		[SAME] = { "results differ for the same fault", 0 },
		[WORSE] = { "checks passed after a change for the worse", 0 },
	};
	static struct scenario s;
	struct test t;

	mallopt(M_TRIM_THRESHOLD, 64 << 20); /* the queries free their temporary tables all the time */
	mallopt(M_MMAP_THRESHOLD, 16 << 20);
	test_begin(&t, argc, argv);
	const uint64_t first = argc > 2 ? (uint64_t)atoi(argv[1]) : 1,
		       count = argc > 2	   ? (uint64_t)atoi(argv[2])
			       : t.is_long ? 4000
					   : 800;

	if (sqlite3_open(":memory:", &db) || gn_schema_create(db) || gn_db_script(db, network, NULL))
		return 1;
	for (uint64_t seed = first; seed < first + count; seed++) {
		draw(&s, seed);
		const struct result r = run(&s);

		test_bounds(&s, &r);
		test_estimates(&s);
		if (seed % 8 == 7)
			test_steady_errors(s);
		else
			(seed % 8 < 2 ? test_unrelated : seed % 8 < 4 ? test_same : test_worse)(s, &r);
	}
	sqlite3_close(db);
	for (int p = 0; p < PROPERTIES; p++)
		check(&t, tallies[p].cases && 100 * tallies[p].wrong <= claims[p].allowed * tallies[p].cases,
		      "%d of %d %s", tallies[p].wrong, tallies[p].cases, claims[p].text);
	return test_end(&t);
}
