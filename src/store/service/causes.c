/* SPDX-License-Identifier: MIT */
/*
 * Time alone cannot tell which fault caused an outage, so the search also uses what the run recorded about
 * places: the targets of the requests, the routes to them, and which hosts exchanged any packets. Faults that
 * this evidence cannot tell apart are all returned.
 */
#include "store/service/causes.h"

#include <string.h>

/* The end of a fault can cause an outage too, for example when a returning member forces an election. */
#define AFTERMATH ((int64_t)(10 * GN_SEC))

/* The part of the traffic of a node that may matter to any client, such as a router. */
enum { ANY_PART = -1, NO_PART = -2 };

/* ---- reading ---- */

static int read_rows(sqlite3 *db, const char *sql, struct gn_sorted_rows *ret, struct gn_err *err)
{
	int r = 0;

	GN_EACH_ROW (q, db, sql, GN_NO_ARGS, r, err) {
		int64_t *row = *GN_APPEND(ret->all, ret->n, ret->cap);

		for (int i = 0; i < 3; i++)
			row[i] = sqlite3_column_int64(q, i);
	}
	return r;
}

/* Return the index of the first row that does not sort before (@a, @b). */
static size_t seek(const struct gn_sorted_rows *rows, int64_t a, int64_t b)
{
	return GN_BISECT(i, 0, rows->n, rows->all[i][0] < a || (rows->all[i][0] == a && rows->all[i][1] < b));
}

/* Return the third column of the row (@a, @b), or @otherwise if there is no such row. */
static int64_t find(const struct gn_sorted_rows *rows, int64_t a, int64_t b, int64_t otherwise)
{
	const size_t i = seek(rows, a, b);

	return i < rows->n && rows->all[i][0] == a && rows->all[i][1] == b ? rows->all[i][2] : otherwise;
}

/* Return the row that represents the part of a node, or NULL. The third column links the rows of a part. */
static int64_t *root_of(const struct gn_recorded_faults *f, int64_t node)
{
	size_t i = seek(&f->nodes, node, 0);

	if (i == f->nodes.n || f->nodes.all[i][0] != node)
		return NULL;
	for (int64_t(*all)[3] = f->nodes.all; all[i][2] != (int64_t)i; i = (size_t)all[i][2])
		all[i][2] = all[all[i][2]][2];
	return f->nodes.all[i];
}

static int64_t part_of(const struct gn_recorded_faults *f, int64_t node)
{
	const int64_t *root = root_of(f, node);

	return root && !f->nodes.all[seek(&f->nodes, node, 0)][1] ? root[2] : ANY_PART;
}

/* Join the nodes that exchanged packets, directly or through others. Node 0 stands for unknown receivers. */
static int read_parts(sqlite3 *db, struct gn_recorded_faults *f, struct gn_err *err)
{
	struct gn_sorted_rows pairs = { 0 };
	int r = read_rows(
		db,
		"SELECT id, kind IS NOT 'host', 0 FROM (SELECT id, kind FROM node UNION SELECT 0, '')"
		" WHERE EXISTS (SELECT 1 FROM traffic) AND NOT EXISTS (SELECT 1 FROM meta"
		"  WHERE key IN ('traffic_warning', 'resource_warning')) ORDER BY id",
		&f->nodes, err);

	for (size_t i = 0; i < f->nodes.n; i++)
		f->nodes.all[i][2] = (int64_t)i;
	if (!r)
		r = read_rows(db,
			      "SELECT src, dst, 0 FROM traffic"
			      " WHERE dst IS NOT NULL OR protocol NOT IN ('arp', 'icmpv6', 'igmp')"
			      " UNION SELECT node, target, 0 FROM request JOIN client ON id = client"
			      " WHERE outcome != 'ok'",
			      &pairs, err);
	for (size_t i = 0; i < pairs.n; i++) {
		int64_t *a = root_of(f, pairs.all[i][0]);
		const int64_t *b = root_of(f, pairs.all[i][1]);

		if (a && b)
			a[2] = b[2];
	}
	free(pairs.all);
	return r;
}

static enum gn_action_what action_named(const char *name)
{
	const enum gn_action_what what = gn_verb_named(name ? name : "");

	return what < GN_N_VERBS ? what : GN_ACTION_SIGNAL; /* which may have any effect on its nodes */
}

int gn_recorded_faults_read(sqlite3 *db, struct gn_recorded_faults *ret, struct gn_err *err)
{
	int r = 0;

	GN_EACH_ROW (q, db,
		     "SELECT id, t_ns, until_ns, delay_ns, jitter_ns, what FROM fault"
		     " LEFT JOIN fault_delay ON fault = id ORDER BY t_ns, id",
		     GN_NO_ARGS, r, err) {
		*GN_APPEND(ret->all, ret->n, ret->cap) = (struct gn_recorded_fault){
			.id = sqlite3_column_int64(q, 0),
			.begin = gn_time_column(q, 1),
			.end = sqlite3_column_type(q, 2) == SQLITE_NULL ? INT64_MAX : gn_time_column(q, 2),
			.delay = gn_time_column(q, 3),
			.jitter = gn_time_column(q, 4),
			.what = action_named((const char *)sqlite3_column_text(q, 5)),
		};
	}
	ret->part = NO_PART;
	if (r || !ret->n)
		return r;
	/* The third column has one bit for each side of a partition or cut that lists the node. */
	r = read_rows(db,
		      "SELECT fault + 0, node + 0, sum(DISTINCT 1 << (ifnull(side, 0) & 31)) FROM fault_node"
		      " GROUP BY 1, 2 ORDER BY 1, 2",
		      &ret->places, err);
	if (!r)
		r = read_rows(db, "SELECT src, dst, node FROM route ORDER BY src, dst, hop", &ret->routes,
			      err);
	return r ? r : read_parts(db, ret, err);
}

void gn_recorded_faults_done(struct gn_recorded_faults *f)
{
	free(f->all);
	free(f->places.all);
	free(f->routes.all);
	free(f->nodes.all);
}

size_t gn_faults_begun(const struct gn_recorded_faults *f, int64_t t)
{
	return GN_BISECT(i, 0, f->n, f->all[i].begin <= t);
}

/* ---- places ---- */

enum { CUT_SIDES = 1 << 1 | 1 << 2 };

/* Return whether the fault @x can affect the nodes of @part. */
static bool is_involved(const struct gn_recorded_faults *f, const struct gn_recorded_fault *x, int64_t part)
{
	int64_t nodes = 0, involved = 0, any_sides = 0, common_sides = -1;

	for (size_t i = seek(&f->places, x->id, 0); i < f->places.n && f->places.all[i][0] == x->id; i++) {
		const int64_t own = part_of(f, f->places.all[i][1]);

		nodes++;
		if (own != part && own != ANY_PART && part != ANY_PART)
			continue;
		involved++;
		any_sides |= f->places.all[i][2];
		common_sides &= f->places.all[i][2];
	}
	if (!nodes || !f->nodes.n)
		return true;
	if (x->what == GN_ACTION_PARTITION)
		return !common_sides;
	if (x->what == GN_ACTION_CUT)
		return any_sides == CUT_SIDES;
	return involved > (x->what == GN_ACTION_SET || x->what == GN_ACTION_DOWN);
}

static void mark_involved(struct gn_recorded_faults *f, int64_t node)
{
	const int64_t part = part_of(f, node);

	for (size_t i = 0; part != f->part && i < f->n; i++)
		f->all[i].involved = is_involved(f, &f->all[i], part);
	f->part = part;
}

/* Return whether the fault @x acts on @length consecutive nodes of the route, or else @otherwise if the route
 * is unknown. */
static bool is_on_route(const struct gn_recorded_faults *f, const struct gn_recorded_fault *x, int64_t from,
			int64_t to, int length, bool otherwise)
{
	int found = 0;

	for (size_t i = seek(&f->routes, from, to);
	     i < f->routes.n && f->routes.all[i][0] == from && f->routes.all[i][1] == to; i++) {
		found = find(&f->places, x->id, f->routes.all[i][2], 0) ? found + 1 : 0;
		if (found == length)
			return true;
		otherwise = false;
	}
	return otherwise;
}

/* Return whether the fault @x by itself keeps the client from getting replies from the node @target. */
static bool blocks(const struct gn_recorded_faults *f, const struct gn_recorded_fault *x,
		   const struct gn_past_client *c, int64_t target)
{
	const int64_t here = find(&f->places, x->id, c->node, 0), there = find(&f->places, x->id, target, 0);

	switch (x->what) {
	case GN_ACTION_PARTITION:
		return here && there && !(here & there);
	case GN_ACTION_CUT:
		return here && there && (here | there) == CUT_SIDES;
	case GN_ACTION_DOWN:
		return is_on_route(f, x, c->node, target, 2, here || there);
	case GN_ACTION_POWER_OFF:
		return is_on_route(f, x, c->node, target, 1, here || there);
	case GN_ACTION_KILL:
	case GN_ACTION_LEAVE:
	case GN_ACTION_ROLL:
	case GN_ACTION_RESTART:
	case GN_ACTION_PAUSE:
		return there || (here && c->reported);
	default:
		return false;
	}
}

enum reach { NO_REQUEST, SOME_REQUESTS, ALL_REQUESTS };

static enum reach reach_of(const struct gn_recorded_faults *f, const struct gn_recorded_fault *x,
			   const struct gn_past_client *c, const struct gn_symptom *s)
{
	/* If no request is left, as after the last report of a program, the one before stands in. */
	const size_t first = GN_MIN(s->first, c->n - 1);
	bool some = false, all = true;

	for (size_t i = first; i < GN_MAX(s->after, first + 1) && (all || !some); i++) {
		if (i > first && c->requests[i].target == c->requests[i - 1].target)
			continue;
		const bool blocked = blocks(f, x, c, c->requests[i].target);

		some |= blocked;
		all &= blocked;
	}
	return all ? ALL_REQUESTS : some ? SOME_REQUESTS : NO_REQUEST;
}

/* ---- the search ---- */

/* Add a cause; as the first one if it @is_likeliest so far. */
static void add(struct gn_causes *causes, size_t fault, bool is_likeliest)
{
	causes->all[causes->n++] = fault;
	if (is_likeliest) {
		causes->all[causes->n - 1] = causes->all[0];
		causes->all[0] = fault;
	}
}

/* A loaded server answers old requests, so a fault can be over although it began after the last of them. */
static bool is_new(const struct gn_recorded_fault *x, const struct gn_symptom *s)
{
	return x->begin > s->healthy - GN_RECORDING_DELAY && x->end > s->replied - GN_RECORDING_DELAY;
}

/* Add the new faults before @after, or only those among them that block all of the requests. */
static void add_new(const struct gn_recorded_faults *f, size_t after, const struct gn_past_client *c,
		    const struct gn_symptom *s, struct gn_causes *ret)
{
	enum reach widest = NO_REQUEST;

	for (size_t i = 0; i < after; i++) {
		if (!is_new(&f->all[i], s))
			continue;
		const enum reach reach = reach_of(f, &f->all[i], c, s);

		if ((!reach && !f->all[i].involved) || (widest == ALL_REQUESTS && reach < widest))
			continue;
		if (reach == ALL_REQUESTS && widest < reach)
			ret->n = 0;
		add(ret, i, reach > widest);
		widest = GN_MAX(widest, reach);
	}
	ret->direct = widest > NO_REQUEST;
}

/* Add the other faults before @after that are still in effect. Without a new fault, also add the one that
 * began or ended last. If one fault ends as another begins, the one that begins is the later. */
static void add_older(const struct gn_recorded_faults *f, size_t after, const struct gn_symptom *s,
		      struct gn_causes *ret)
{
	const bool has_new = ret->n;
	size_t last = SIZE_MAX;
	int64_t latest = INT64_MIN;

	for (size_t i = 0; !has_new && i < after; i++) {
		const struct gn_recorded_fault *x = &f->all[i];
		const int64_t changed =
			x->end <= s->noticed ? GN_MAX(x->begin, x->end - GN_RECORDING_DELAY) : x->begin;

		if (x->involved && x->end >= s->healthy - AFTERMATH && changed >= latest) {
			latest = changed;
			last = i;
		}
	}
	for (size_t i = 0; i < after; i++)
		if (i == last || (f->all[i].involved && f->all[i].end > s->noticed && !is_new(&f->all[i], s)))
			add(ret, i, i == last);
}

void gn_causes_find(struct gn_recorded_faults *f, const struct gn_past_client *c, const struct gn_symptom *s,
		    struct gn_causes *ret)
{
	const size_t begun = gn_faults_begun(f, s->noticed + GN_RECORDING_DELAY);

	mark_involved(f, c->node);
	ret->n = 0;
	add_new(f, begun, c, s, ret);
	if (!ret->direct)
		add_older(f, begun, s, ret);
}

/* ---- wrong data ---- */

/* A fault is suspect if it acts on the target, or if it began at about the right time. One that does both is
 * preferred. Return: 0 for a fault that is no suspect. */
static int rank_of(struct gn_recorded_faults *f, const struct gn_recorded_fault *x,
		   const struct gn_suspects *s)
{
	const int signs = (find(&f->places, x->id, s->target, 0) != 0) + (x->begin >= s->from - GN_SHORTLY);

	mark_involved(f, s->target);
	if (!x->involved || !signs || x->end < s->from - GN_SHORTLY || x->begin > s->to + GN_RECORDING_DELAY)
		return 0;
	/* A replica takes a while to catch up after a fault, but any fault in effect is likelier. */
	return signs + 2 * (x->end >= s->from);
}

struct gn_suspects gn_suspects_find(struct gn_recorded_faults *f, int64_t target, int64_t from, int64_t to)
{
	struct gn_suspects s = { .target = target, .from = from, .to = to };

	for (size_t i = gn_faults_begun(f, to + GN_RECORDING_DELAY); i--;) {
		const int rank = rank_of(f, &f->all[i], &s);

		if (rank < s.rank)
			continue;
		s.only = rank > s.rank ? &f->all[i] : NULL;
		s.rank = rank;
	}
	return s;
}

bool gn_is_suspect(struct gn_recorded_faults *f, const struct gn_suspects *s,
		   const struct gn_recorded_fault *x)
{
	return s->only ? x == s->only : s->rank && rank_of(f, x, s) == s->rank;
}

static bool stops(const struct gn_recorded_faults *f, const struct gn_recorded_fault *x, int64_t node)
{
	return (gn_verb_stops_processes(x->what) || x->what == GN_ACTION_RESTART) &&
	       find(&f->places, x->id, node, 0);
}

/* A series of losses ends where its cause does: just before a kill, or during a partition. */
const struct gn_recorded_fault *gn_cause_of_loss(struct gn_recorded_faults *f, int64_t target, int64_t sent,
						 int64_t last)
{
	const struct gn_recorded_fault *stop = NULL;
	size_t stopped = 0;

	for (size_t i = f->n, first = gn_faults_begun(f, sent - GN_RECORDING_DELAY); i-- > first;) {
		if (stops(f, &f->all[i], target)) {
			stop = &f->all[i];
			stopped++;
		}
	}
	if (stop && stop->begin <= last + GN_SHORTLY)
		return stop;
	return gn_suspects_find(f, target, last, last + GN_SHORTLY).only ?: stopped == 1 ? stop : NULL;
}
