/* SPDX-License-Identifier: MIT */
#include "store/service/faults.h"

#include <string.h>

/* An edge of the graph that a selection searches. The first edge of each vertex has its mark. */
struct gn_fault_edge {
	int64_t from, to, is_reached;
};

/* ---- reading ---- */

/* A router or host forwarded packets if more bytes left it than it sent itself. For a host, which usually
 * does not, the margin covers the sampling of large transfers. */
static const char places[] =
	"WITH excess AS (SELECT node, max(sent_bytes) AS sent, ifnull(own, 0) AS own FROM resource LEFT JOIN"
	"  (SELECT src AS node, total(bytes) AS own FROM traffic GROUP BY src) USING (node) GROUP BY node)"
	" SELECT CAST(fault AS INTEGER), CAST(node AS INTEGER),"
	" sum(DISTINCT ifnull(link_end << 1, 1 << (ifnull(side, 0) & 31)) & 0xffffffff),"
	" iif(kind = 'host', sent > 1.2 * own + 1000, ifnull(sent != own, 1)), node IN (SELECT node FROM client)"
	" FROM fault_node NATURAL LEFT JOIN (SELECT NULL AS link_end)" /* which older results lack */
	" LEFT JOIN node ON id = node LEFT JOIN excess USING (node) GROUP BY 1, 2 ORDER BY 1, 2";

static const char separations[] =
	"SELECT t_ns, src, first_dst, last_dst, iif(blocked, 1, -1), fault FROM separation ORDER BY 1, 2";

/* In a result from before that table, only partitions and cuts are known to separate nodes. */
static const char old_separations[] =
	"WITH side AS (SELECT * FROM fault_node WHERE side NOT NULL AND node IN"
	"  (SELECT node FROM state_source UNION SELECT node FROM client UNION SELECT target FROM request)),"
	" pair AS (SELECT t_ns, until_ns, a.node AS src, b.node AS dst, id FROM side AS a JOIN side AS b USING (fault)"
	"  JOIN fault ON id = fault WHERE a.node != b.node GROUP BY id, src, dst"
	"  HAVING iif(what = 'cut', max(a.side != b.side), NOT max(a.side = b.side)))"
	" SELECT t_ns, src, dst, dst, 1, id FROM pair"
	" UNION ALL SELECT until_ns, src, dst, dst, -1, NULL FROM pair WHERE until_ns NOT NULL ORDER BY 1, 2";

/*
 * A client depends on its node and its targets, and hosts that exchanged packets depend on each other. Node 0
 * stands for unknown receivers. A host in which only clients run does not depend on their targets, and so
 * does not join the services that they use.
 */
static const char dependencies[] =
	"WITH used AS (SELECT client, node, target FROM client JOIN (SELECT DISTINCT client, target FROM request"
	"  UNION SELECT client, target FROM audit"
	"  UNION SELECT client, target FROM operation WHERE final) ON id = client WHERE target NOT NULL),"
	" passive AS (SELECT node FROM resource GROUP BY node HAVING max(cpu_ns) IS NULL"
	"  EXCEPT SELECT node FROM command"
	"  EXCEPT SELECT node FROM fault_node JOIN fault ON id = fault WHERE what = 'operation'),"
	" sent(a, b) AS (SELECT src, ifnull(dst, 0) FROM traffic"
	"  WHERE dst NOT NULL OR protocol NOT IN ('arp', 'icmpv6', 'igmp') UNION SELECT node, target FROM used),"
	" edge AS (SELECT a, b FROM sent UNION SELECT b, a FROM sent"
	"  EXCEPT SELECT node, target FROM used WHERE node IN passive UNION SELECT id, id FROM node"
	"  UNION SELECT -id, node FROM client UNION SELECT -client, target FROM used)"
	" SELECT CAST(a AS INTEGER), b, 0 FROM edge WHERE EXISTS (SELECT 1 FROM traffic UNION ALL SELECT 1 FROM resource)"
	"  AND NOT EXISTS (SELECT 1 FROM meta WHERE key IN ('traffic_warning', 'resource_warning')"
	"   OR (key = 'traffic_missed_packets' AND value + 0 > 0)) ORDER BY 1";

/* Return the rows of a query as an array of structs that have one int64_t for each column. */
static void *read_rows(sqlite3 *db, const char *sql, size_t *ret_n, int *r, struct gn_err *err)
{
	int64_t *values = NULL;
	size_t n = 0, cap = 0;

	GN_EACH_ROW (q, db, sql, GN_NO_ARGS, *r, err) {
		for (int i = 0; i < sqlite3_column_count(q); i++)
			*GN_APPEND(values, n, cap) = gn_time_column(q, i);
		++*ret_n;
	}
	return values;
}

int gn_recorded_faults_read(sqlite3 *db, struct gn_recorded_faults *ret, struct gn_err *err)
{
	size_t cap = 0;
	int r = 0;

	GN_EACH_ROW (
		q, db,
		"SELECT id, t_ns, until_ns, delay_ns, jitter_ns, what, title,"
		" 'unfinished_fault_' || id IN (SELECT key FROM meta) FROM fault"
		" LEFT JOIN fault_delay ON fault = id WHERE what IS NOT 'load'"
		" OR (? AND CAST(substr(title, instr(title, ':') + 1) AS REAL) >= 100) ORDER BY t_ns, id",
		GN_ROW(gn_integer(ret->includes_bursts)), r, err) {
		const enum gn_action_what what = gn_verb_named(gn_db_string(q, 5));

		*GN_APPEND(ret->every, ret->n_every, cap) = (struct gn_recorded_fault){
			.id = sqlite3_column_int64(q, 0),
			.begin = gn_time_column(q, 1),
			.end = gn_db_is_null(q, 2) ? INT64_MAX : gn_time_column(q, 2),
			.delay = gn_time_column(q, 3),
			.jitter = gn_time_column(q, 4),
			.what = what < GN_N_VERBS ? what : GN_ACTION_SIGNAL, /* which may have any effect */
			.title = gn_strdup(gn_db_string(q, 6)),
			.is_unfinished = sqlite3_column_int(q, 7),
		};
	}
	ret->all = gn_alloc(ret->n_every, sizeof(*ret->all));
	if (!ret->n_every)
		return r;
	ret->places = read_rows(db, places, &ret->n_places, &r, err);
	ret->separations =
		read_rows(db, gn_run_meta_is(db, "separation", NULL) ? separations : old_separations,
			  &ret->n_separations, &r, err);
	ret->dependencies = read_rows(db, dependencies, &ret->n_dependencies, &r, err);
	return r;
}

void gn_recorded_faults_done(struct gn_recorded_faults *f)
{
	for (size_t i = 0; i < f->n_every; i++)
		free(f->every[i].title);
	free(f->every);
	free(f->all);
	free(f->places);
	free(f->separations);
	free(f->dependencies);
}

/* ---- times and places ---- */

size_t gn_faults_begun(const struct gn_recorded_faults *f, int64_t t)
{
	return GN_BISECT(i, 0, f->n, f->all[i].begin <= t);
}

int64_t gn_last_change(const struct gn_recorded_faults *f, int64_t t)
{
	int64_t last = 0;

	for (size_t i = gn_faults_begun(f, t); i--;)
		last = GN_MAX(last, f->all[i].end <= t ? f->all[i].end : f->all[i].begin);
	return last;
}

const struct gn_fault_place *gn_fault_places(const struct gn_recorded_faults *f,
					     const struct gn_recorded_fault *x, size_t *ret_n)
{
	const size_t first = GN_BISECT(i, 0, f->n_places, f->places[i].fault < x->id);

	*ret_n = GN_BISECT(i, first, f->n_places, f->places[i].fault == x->id) - first;
	return *ret_n ? f->places + first : NULL;
}

int64_t gn_fault_sides(const struct gn_recorded_faults *f, const struct gn_recorded_fault *x, int64_t node)
{
	size_t n;
	const struct gn_fault_place *p = gn_fault_places(f, x, &n);
	const size_t at = GN_BISECT(i, 0, n, p[i].node < node);

	return at < n && p[at].node == node ? p[at].sides : 0;
}

bool gn_fault_is_between(const struct gn_recorded_fault *x, int64_t a, int64_t b)
{
	enum { FIRST = 1 << 1, SECOND = 1 << 2 };

	return a && b && (x->what == GN_ACTION_PARTITION ? !(a & b) : (a | b) != FIRST && (a | b) != SECOND);
}

static bool blocks(const struct gn_recorded_faults *f, const struct gn_recorded_fault *x, int64_t src,
		   int64_t dst)
{
	const struct gn_separation *s = f->separations;
	size_t i = GN_BISECT(k, 0, f->n_separations,
			     s[k].t < x->begin || (s[k].t == x->begin && s[k].src < src));

	for (; i < f->n_separations && s[i].t == x->begin && s[i].src == src; i++)
		if (s[i].fault == x->id && s[i].change > 0 && s[i].first <= dst && dst <= s[i].last)
			return true;
	return false;
}

bool gn_fault_separates(const struct gn_recorded_faults *f, const struct gn_recorded_fault *x, int64_t a,
			int64_t b)
{
	return blocks(f, x, a, b) || blocks(f, x, b, a);
}

bool gn_fault_is_separating(const struct gn_recorded_faults *f, const struct gn_recorded_fault *x)
{
	size_t i = GN_BISECT(k, 0, f->n_separations, f->separations[k].t < x->begin);

	while (i < f->n_separations && f->separations[i].t == x->begin && f->separations[i].fault != x->id)
		i++;
	return i < f->n_separations && f->separations[i].fault == x->id;
}

/* ---- related faults ---- */

/* Return the index of the first edge of @vertex, or f->n_dependencies. */
static size_t edges_of(const struct gn_recorded_faults *f, int64_t vertex)
{
	const size_t at = GN_BISECT(i, 0, f->n_dependencies, f->dependencies[i].from < vertex);

	return at < f->n_dependencies && f->dependencies[at].from == vertex ? at : f->n_dependencies;
}

bool gn_is_related(const struct gn_recorded_faults *f, int64_t node)
{
	const size_t at = edges_of(f, node);

	return at == f->n_dependencies || f->dependencies[at].is_reached;
}

static int64_t count_related_pairs(const struct gn_recorded_faults *f, const struct gn_separation *s)
{
	int64_t n = 0;

	if (!f->n_dependencies || !gn_is_related(f, s->src))
		return f->n_dependencies ? 0 : s->last - s->first + 1;
	for (size_t i = edges_of(f, s->first); i < f->n_dependencies && f->dependencies[i].from <= s->last;
	     i++)
		n += f->dependencies[i].is_reached;
	return n;
}

/* Mark @vertex and all that it depends on. @stack has room for all edges. */
static void reach(struct gn_recorded_faults *f, int64_t vertex, int64_t *stack)
{
	size_t n = 0;

	for (stack[n++] = vertex; n;) {
		vertex = stack[--n];
		if (gn_is_related(f, vertex))
			continue;
		size_t i = edges_of(f, vertex);

		f->dependencies[i].is_reached = true;
		for (; i < f->n_dependencies && f->dependencies[i].from == vertex; i++)
			stack[n++] = f->dependencies[i].to;
	}
}

/* Any node that forwards packets may carry the packets of the related hosts. A partition or cut, however,
 * blocks packets only by their source and destination. */
static bool is_related(const struct gn_recorded_faults *f, const struct gn_recorded_fault *x)
{
	const bool by_address = x->what == GN_ACTION_PARTITION || x->what == GN_ACTION_CUT;
	size_t n, related = 0;
	const struct gn_fault_place *p = gn_fault_places(f, x, &n);
	int64_t any = 0, common = -1;

	for (size_t i = 0; i < n; i++) {
		if (!gn_is_related(f, p[i].node) && (by_address || !p[i].forwards))
			continue;
		related++;
		any |= p[i].sides;
		common &= p[i].sides;
	}
	if (!n || !f->n_dependencies || gn_verb_is_on_nodes(x->what))
		return related || !n;
	return related > 1 && (x->what == GN_ACTION_PARTITION ? !common : gn_fault_is_between(x, any, any));
}

static bool separates_related(const struct gn_recorded_faults *f, const struct gn_recorded_fault *x)
{
	const struct gn_separation *s = f->separations;

	for (size_t i = GN_BISECT(k, 0, f->n_separations, s[k].t < x->begin);
	     i < f->n_separations && s[i].t == x->begin; i++)
		if (s[i].fault == x->id && count_related_pairs(f, &s[i]))
			return true;
	return false;
}

int gn_faults_select(sqlite3 *db, struct gn_recorded_faults *f, const char *sql, struct gn_value subject,
		     struct gn_err *err)
{
	int r = f->all ? 0 : gn_recorded_faults_read(db, f, err);

	if (r)
		return r;
	GN_CLEANUP(gn_free_p) int64_t *stack = gn_alloc(f->n_dependencies + 1, sizeof(*stack));

	for (size_t i = 0; i < f->n_dependencies; i++)
		f->dependencies[i].is_reached = false;
	GN_EACH_ROW (q, db, sql, GN_ROW(subject), r, err)
		reach(f, sqlite3_column_int64(q, 0), stack);
	f->n = 0;
	for (size_t i = 0; i < f->n_every; i++)
		if ((f->every[i].is_related =
			     is_related(f, &f->every[i]) || separates_related(f, &f->every[i])))
			f->all[f->n++] = f->every[i];
	f->last_loss = INT64_MIN;
	GN_EACH_ROW (q, db, "SELECT node, max(t_ns) FROM disk_damage WHERE what GLOB '* lost' GROUP BY node",
		     GN_NO_ARGS, r, err)
		if (gn_is_related(f, sqlite3_column_int64(q, 0)))
			f->last_loss = GN_MAX(f->last_loss, gn_time_column(q, 1));
	return r;
}

const char *gn_lasting_division(const struct gn_recorded_faults *f)
{
	const char *title = NULL;
	int64_t pairs = 0;

	for (size_t i = 0; i < f->n_separations; i++)
		pairs += f->separations[i].change * count_related_pairs(f, &f->separations[i]);
	/* A setting is the least likely fault to divide the network. */
	for (const struct gn_recorded_fault *x = f->all; x < f->all + f->n; x++)
		if (x->end == INT64_MAX &&
		    (!gn_verb_is_on_nodes(x->what) || gn_verbs[x->what].switches_power) &&
		    (!title || x->what != GN_ACTION_SET))
			title = x->title;
	return pairs > 0 ? title : NULL;
}

static bool covers(const struct gn_recorded_faults *f, const struct gn_recorded_fault *y,
		   const struct gn_recorded_fault *x)
{
	const enum gn_fault_kind kind = gn_verbs[x->what].kind;
	size_t n;
	const struct gn_fault_place *own = gn_fault_places(f, x, &n);

	if (!gn_verb_is_on_nodes(x->what))
		return !gn_verb_is_on_nodes(y->what) && !x->delay && !x->jitter &&
		       (kind != GN_FAULT_SET || gn_fault_is_separating(f, x) || gn_fault_is_separating(f, y));
	while (n && gn_fault_sides(f, y, own[n - 1].node))
		n--;
	return !n && kind == gn_verbs[y->what].kind && (kind == GN_FAULT_STOPPED || kind == GN_FAULT_PAUSE);
}

bool gn_fault_is_covered(const struct gn_recorded_faults *f, const struct gn_recorded_fault *x, int64_t t)
{
	const size_t at = GN_BISECT(i, 0, f->n_separations, f->separations[i].t < t);

	for (const struct gn_recorded_fault *y = f->all; y < f->all + f->n && y->begin < t; y++)
		if (y->end > t && covers(f, y, x))
			return at == f->n_separations || f->separations[at].t != t;
	return false;
}

const char *gn_why_unexposed(const struct gn_recorded_faults *f, int64_t first)
{
	int64_t last_end = INT64_MIN, last_start = INT64_MIN;

	for (const struct gn_recorded_fault *x = f->all; x < f->all + f->n; x++) {
		last_end = GN_MAX(last_end, x->end);
		if (gn_verbs[x->what].kind == GN_FAULT_STOPPED)
			last_start = GN_MAX(last_start, x->end);
	}
	if (f->n && first > last_end)
		return "no write was acknowledged before the last fault";
	if (f->last_loss != INT64_MIN && first > f->last_loss)
		return "no write was acknowledged before the last power loss";
	return last_start != INT64_MIN && first > last_start
		       ? "no write was acknowledged before the last restart"
		       : NULL;
}
