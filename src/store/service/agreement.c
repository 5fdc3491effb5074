/* SPDX-License-Identifier: MIT */
/*
 * Finds out whether the nodes agree on a state: how soon they did after each fault, and whether they do at
 * the end of the run. gossipnet-results(5) has the definitions.
 *
 * One sweep over the run finds the episodes in which the nodes are not known to agree. The start and the end
 * of each fault are then charged with the episodes up to the next such moment.
 */
#include <ctype.h>
#include <inttypes.h>
#include <stdarg.h>
#include <string.h>

#include "store/service/largest_part.h"
#include "topo/states.h"

/* Faults that are scheduled for one instant start a little apart, and are recorded after their first effects.
 */
#define SIMULTANEOUS ((int64_t)(50 * GN_MSEC))
/* After this much agreement, the cluster has recovered from a fault. */
#define SETTLED ((int64_t)(10 * GN_SEC))
#define NEVER	INT64_MAX

/* The start or the end of a fault. */
struct moment {
	int64_t t, fault;
	bool is_end;
	bool is_remote;	 /* the fault acts only on hosts without the state */
	bool is_covered; /* another fault keeps up the same condition, so nothing changes */
};

/* A period without agreement. If the nodes pass from one agreement to another at once, it has no length. */
struct episode {
	int64_t begin, end; /* @end may be NEVER */
	int64_t proven;	    /* the last time at which the nodes were known to disagree, or INT64_MIN */
	bool has_news;	    /* a node took a new value, and did not merely fail to show its old one */
};

struct watched_node {
	const char *known; /* the last value */
	bool counts;
	int64_t lost; /* when the node last left the largest part, or INT64_MIN */
};

struct sweep {
	const struct gn_state_history *h;
	struct gn_largest_part *part;
	struct watched_node *nodes;
	struct moment *moments; /* by time, like the episodes */
	struct episode *episodes;
	size_t n_moments, n_episodes, cap_episodes;
	struct gn_agreement last; /* whether the nodes agree at the end */
};

/* ---- one instant ---- */

/* Keep the first reason for the worst @degree. */
static GN_PRINTF(3, 4) void note(struct gn_agreement *a, enum gn_agreement_degree degree, const char *fmt,
				 ...)
{
	va_list args;

	if (degree <= a->degree)
		return;
	a->degree = degree;
	va_start(args, fmt);
	vsnprintf(a->why, sizeof(a->why), fmt, args);
	va_end(args);
}

static bool has_word(const char *text, const char *word)
{
	for (const char *at = text; word && *word && (at = strstr(at, word)); at++)
		if ((at == text || !isalnum((unsigned char)at[-1])) &&
		    !isalnum((unsigned char)at[strlen(word)]))
			return true;
	return false;
}

static bool was_held(const struct sweep *s, const char *value, int64_t t)
{
	for (size_t i = 0; i < s->h->n; i++) {
		const char *old = gn_state_before(&s->h->nodes[i], t)->value;

		if (s->nodes[i].counts && old && !strcmp(old, value))
			return true;
	}
	return false;
}

/* A view is stale if it names a node and is older than the loss of that node. */
static void examine_view(const struct sweep *s, const char *value, const char *holder,
			 struct gn_agreement *ret)
{
	for (size_t i = 0; i < s->h->n; i++) {
		const struct gn_state_holder *node = &s->h->nodes[i];
		const bool is_named =
			!s->nodes[i].counts && (has_word(value, node->name) || has_word(value, node->ip));
		const char *own = s->nodes[i].known;

		if (!s->nodes[i].counts && !s->h->leaders && own && gn_has_word("master primary", own) &&
		    strcmp(own, value))
			note(ret, GN_NODES_MAY_DISAGREE,
			     "no node is \"%s\" since %s was lost; if that value is a role, give %s the key \"leader: %s\"",
			     own, node->name, s->h->name, own);
		if (s->nodes[i].counts || (!is_named && strlen(value) < GN_STATE_VALUE_MAX) ||
		    !was_held(s, value, s->nodes[i].lost))
			continue;
		note(ret, is_named ? GN_NODES_DISAGREE : GN_NODES_MAY_DISAGREE,
		     "%s is still \"%.60s\" at %s, which %s", s->h->name, value, holder,
		     is_named ? "names a lost node" : "is too long to be searched for a lost node");
	}
}

/* Return how many bytes a message must skip to show where two different values differ. */
static size_t shared_prefix(const char *a, const char *b)
{
	size_t n = 0;

	while (a[n] == b[n])
		n++;
	return n > 50 ? n - 30 : 0;
}

/* Return whether a role is that of Raft or of ZooKeeper during an election. */
static bool is_campaigning(const char *role)
{
	return strcasestr(role, "candidate") || !strcasecmp(role, "looking");
}

/* The value of `otherwise` can mean "no failed node" as well as "no leader". It is healthy if all nodes had
 * it before the faults, and if the pattern is known to match at other times. */
static bool is_fallback_healthy(const struct gn_state_history *h)
{
	const int64_t calm = h->faults->n ? h->faults->all->begin - GN_RECORDING_DELAY : INT64_MIN;
	bool was_usual = false, had_match = false;

	for (size_t i = 0; i < h->n; i++) {
		const struct gn_state_change *c = gn_state_before(&h->nodes[i], calm);

		if (c->value && !c->is_fallback)
			return false;
		was_usual |= c->is_fallback;
		had_match |= h->nodes[i].had_match;
	}
	return was_usual && had_match;
}

/* Examine whether the nodes that count agree just before @t. A node proves no disagreement until it has shown
 * the state. */
static void examine(const struct sweep *s, int64_t t, struct gn_agreement *ret)
{
	const struct gn_state_history *h = s->h;
	const char *value = NULL, *holder = NULL, *silent = NULL;
	int64_t leaders = 0, own_roles = 0;
	bool is_fallback = false;

	for (size_t i = 0; i < h->n && ret->degree != GN_NODES_DISAGREE; i++) {
		const struct gn_state_change *c = gn_state_before(&h->nodes[i], t);
		const char *name = h->nodes[i].name;

		if (!s->nodes[i].counts)
			continue;
		if (c->is_starting || !h->nodes[i].had_value) {
			silent = name;
		} else if (!c->value) {
			note(ret, GN_NODES_DISAGREE, "%s is running, but its %s has no value", name, h->name);
		} else if (c->is_leader) {
			leaders++;
		} else if (c->has_own_role && h->leaders) {
			own_roles++;
		} else if (!value) {
			value = c->value;
			holder = name;
			is_fallback = c->is_fallback;
		} else if (strcmp(value, c->value)) {
			const size_t skip = shared_prefix(value, c->value);
			const char *dots = skip ? "..." : "";

			note(ret, GN_NODES_DISAGREE, "%s is \"%s%.60s\" at %s, but \"%s%.60s\" at %s",
			     h->name, dots, value + skip, holder, dots, c->value + skip, name);
		}
	}
	if (silent && leaders <= h->leaders)
		note(ret, GN_NODES_MAY_DISAGREE, "%s has not shown its %s since it started", silent, h->name);
	else if (!value && !leaders && !own_roles)
		note(ret, GN_NODES_MAY_DISAGREE, "no node with the state %s is running at the end", h->name);
	else if (leaders != h->leaders)
		note(ret, GN_NODES_DISAGREE, "%s: the number of leaders is %" PRId64 " instead of %" PRId64,
		     h->name, leaders, h->leaders);
	else if (leaders && value && is_campaigning(value))
		note(ret, GN_NODES_DISAGREE, "%s: no node follows the leader; %s is \"%.60s\"", h->name,
		     holder, value);
	else if (!leaders && is_fallback && !is_fallback_healthy(h))
		note(ret, GN_NODES_MAY_DISAGREE,
		     "%s is \"%.60s\" only because no reply matches; if that is healthy, extend \"match\"",
		     h->name, value);
	if (value && ret->degree != GN_NODES_DISAGREE)
		examine_view(s, value, holder, ret);
}

/* ---- the sweep ---- */

/* Update s->nodes to the changes at @t. Return whether a node that counts has taken a new value. */
static bool watch(struct sweep *s, int64_t t)
{
	const bool *counts = gn_largest_part_before(s->part, t + 1);
	bool has_news = false;

	for (size_t i = 0; i < s->h->n; i++) {
		struct watched_node *node = &s->nodes[i];
		const char *value = gn_state_before(&s->h->nodes[i], t + 1)->value;

		if (node->counts && !counts[i])
			node->lost = t;
		node->counts = counts[i];
		if (!value || value == node->known)
			continue;
		has_news |= counts[i] && (!node->known || strcmp(value, node->known));
		node->known = value;
	}
	return has_news;
}

/* Examine the period from @t to @next, in which nothing changes. */
static void step(struct sweep *s, int64_t t, int64_t next)
{
	const bool has_news = watch(s, t),
		   is_open = s->n_episodes && s->episodes[s->n_episodes - 1].end == NEVER;

	s->last = (struct gn_agreement){ 0 };
	examine(s, t + 1, &s->last);
	if (!is_open && !has_news && s->last.degree == GN_NODES_AGREE)
		return;
	if (!is_open)
		*GN_APPEND(s->episodes, s->n_episodes, s->cap_episodes) =
			(struct episode){ t, NEVER, INT64_MIN, false };
	struct episode *e = &s->episodes[s->n_episodes - 1];

	e->has_news |= has_news;
	if (s->last.degree == GN_NODES_AGREE)
		e->end = t;
	if (s->last.degree == GN_NODES_DISAGREE)
		e->proven = next;
}

/* The file is untrusted, so times are limited to a range in which differences cannot overflow. */
static int sweep(sqlite3 *db, struct sweep *s, struct gn_err *err)
{
	static const char sql[] =
		"SELECT t, lead(t, 1, ?2) OVER (ORDER BY t) FROM (SELECT t_ns AS t FROM state WHERE name = ?1"
		" UNION SELECT t_ns FROM fault UNION SELECT until_ns FROM fault UNION SELECT t_ns FROM separation"
		" UNION SELECT 0) WHERE t BETWEEN -(1 << 58) AND min(?2, 1 << 58) ORDER BY t";
	int r = 0;

	GN_EACH_ROW (q, db, sql, GN_ROW(gn_text(s->h->name), gn_integer(s->h->end)), r, err)
		step(s, sqlite3_column_int64(q, 0), sqlite3_column_int64(q, 1));
	return r;
}

static int sweep_init(sqlite3 *db, struct sweep *s, struct gn_err *err)
{
	s->part = gn_largest_part_new(s->h);
	s->nodes = gn_alloc(s->h->n, sizeof(*s->nodes));
	for (size_t i = 0; i < s->h->n; i++)
		s->nodes[i].lost = INT64_MIN;
	return sweep(db, s, err);
}

static void sweep_done(struct sweep *s)
{
	gn_largest_part_free(s->part);
	free(s->nodes);
	free(s->moments);
	free(s->episodes);
}

/* ---- the time to agree ---- */

/* In the order in which they outweigh each other. */
enum outcome { UNCHANGED, AGREED, UNKNOWN, DISAGREED };
static const char *const outcomes[] = { "unchanged", "agreed", "unknown", "never" };

struct finding {
	enum outcome outcome;
	int64_t after; /* a lower bound if the nodes did not agree */
	int64_t since; /* when the last agreement began */
};

static bool loses_node(const struct sweep *s, int64_t t)
{
	for (size_t i = 0; i < s->h->n; i++)
		if (gn_largest_part_before(s->part, t - SIMULTANEOUS)[i] &&
		    !gn_largest_part_before(s->part, t + SIMULTANEOUS)[i])
			return true;
	return false;
}

/* Return the next moment after @m. A stale view can look like agreement, so after the loss of a node, faults
 * on other hosts do not end the wait for the first episode, which is number @first. */
static int64_t horizon_of(const struct sweep *s, const struct moment *m, size_t first)
{
	const struct moment *next = m, *end = s->moments + s->n_moments;

	while (next < end && (next->t - m->t <= SIMULTANEOUS || next->is_covered))
		next++;
	if (next < end && next->is_remote && first < s->n_episodes && !s->h->leaders && loses_node(s, m->t))
		while (next < end && next->is_remote && next->t <= s->episodes[first].begin + SIMULTANEOUS)
			next++;
	return next < end ? next->t : NEVER;
}

/* Charge the moment @m with its episodes. Once the nodes have reacted to it and then agreed for the time
 * @settled, an episode counts only with its own length. */
static struct finding follow(const struct sweep *s, const struct moment *m, int64_t settled)
{
	const size_t first =
		GN_BISECT(i, 0, s->n_episodes, s->episodes[i].begin < m->t && s->episodes[i].end <= m->t);
	const int64_t horizon = horizon_of(s, m, first);
	struct finding found = { UNCHANGED, 0, m->t };
	bool has_reacted = m->is_end, has_settled = false;

	for (size_t i = first; i < s->n_episodes; i++) {
		const struct episode *e = &s->episodes[i];

		if (e->begin >= horizon - SIMULTANEOUS && e->end >= horizon)
			break;
		has_settled |= has_reacted && e->begin - found.since >= settled;
		has_reacted |= e->has_news;
		const bool is_effect = e->begin <= m->t + SIMULTANEOUS || (e->has_news && !has_settled);
		const int64_t from = is_effect ? m->t : e->begin,
			      until = e->end == NEVER ? e->proven : e->end;

		found.after = GN_MAX(found.after, GN_MAX(until, from) - from);
		found.since = e->end;
		found.outcome = e->end != NEVER			      ? AGREED
				: s->last.degree == GN_NODES_DISAGREE ? DISAGREED
								      : UNKNOWN;
	}
	return found;
}

/* Return the agreed value at @t or the names of the leaders, as a string to free(); or NULL. */
static char *value_at(const struct sweep *s, int64_t t)
{
	const bool *counts = gn_largest_part_before(s->part, t + 1);

	for (size_t i = 0; !s->h->leaders && i < s->h->n; i++)
		if (counts[i])
			return gn_strdup(gn_state_before(&s->h->nodes[i], t + 1)->value);
	return gn_state_leaders(s->h, counts, t + 1);
}

static int write_moment(sqlite3 *db, const struct sweep *s, const struct moment *m, struct gn_err *err)
{
	const struct finding found = follow(s, m, SETTLED);
	const struct gn_value fault = gn_integer(m->fault), name = gn_text(s->h->name),
			      outcome = gn_text(outcomes[found.outcome]);
	const int r = gn_db_execute(db, "INSERT INTO convergence VALUES(?, ?, ?, ?, ?)",
				    GN_ROW(fault, name, gn_text(m->is_end ? "end" : "start"), outcome,
					   found.outcome == UNCHANGED ? GN_NULL : gn_integer(found.after)),
				    err);

	if (r || (m->is_end && found.outcome <= AGREED))
		return r;
	if (m->is_end)
		return gn_db_execute(db,
				     "UPDATE agreement SET outcome = ?, after_ns = NULL, value = NULL"
				     " WHERE fault = ? AND name = ?",
				     GN_ROW(outcome, fault, name), err);
	GN_CLEANUP(gn_free_p) char *value = found.outcome <= AGREED ? value_at(s, found.since) : NULL;

	return gn_db_execute(db, "INSERT INTO agreement VALUES(?, ?, ?, ?, ?)",
			     GN_ROW(fault, name, outcome,
				    found.outcome == AGREED ? gn_integer(found.after) : GN_NULL,
				    gn_text(value)),
			     err);
}

static bool is_remote(const struct gn_state_history *h, const struct gn_recorded_fault *x)
{
	size_t n, hosts = 0, holders = 0;
	const struct gn_fault_place *places = gn_fault_places(h->faults, x, &n);

	for (size_t i = 0; i < n; i++) {
		hosts += !places[i].forwards;
		holders += gn_is_holder(h, places[i].node);
	}
	return hosts && !holders;
}

static int compare_moments(const void *pa, const void *pb)
{
	const struct moment *a = pa, *b = pb;

	return a->t != b->t ? (a->t > b->t) - (a->t < b->t) : (a->fault > b->fault) - (a->fault < b->fault);
}

static void list_moments(struct sweep *s)
{
	const struct gn_recorded_faults *f = s->h->faults;

	s->moments = gn_alloc(2 * f->n, sizeof(*s->moments));
	for (const struct gn_recorded_fault *x = f->all; x < f->all + f->n; x++) {
		const bool remote = is_remote(s->h, x);

		if (x->begin < 0 || x->begin > s->h->end)
			continue;
		s->moments[s->n_moments++] = (struct moment){ x->begin, x->id, false, remote,
							      gn_fault_is_covered(f, x, x->begin) };
		if (x->end > x->begin && x->end <= s->h->end)
			s->moments[s->n_moments++] = (struct moment){ x->end, x->id, true, remote,
								      gn_fault_is_covered(f, x, x->end) };
	}
	qsort(s->moments, s->n_moments, sizeof(*s->moments), compare_moments);
}

static bool ends_with_run(const struct sweep *s, const struct moment *m)
{
	return m->is_end && m->t >= s->h->end - SIMULTANEOUS;
}

int gn_derive_agreement(sqlite3 *db, const struct gn_state_history *h, struct gn_err *err)
{
	GN_CLEANUP(sweep_done) struct sweep s = { .h = h };

	list_moments(&s);
	int r = s.n_moments ? sweep_init(db, &s, err) : 0;

	for (size_t i = 0; !r && i < s.n_moments; i++)
		if (!ends_with_run(&s, &s.moments[i]))
			r = write_moment(db, &s, &s.moments[i], err);
	return r;
}

int gn_time_to_agree(sqlite3 *db, const struct gn_state_history *h, int64_t settled, int64_t *longest,
		     struct gn_err *err)
{
	GN_CLEANUP(sweep_done) struct sweep s = { .h = h };

	list_moments(&s);
	const int r = sweep_init(db, &s, err);

	for (size_t i = 0; !r && i < s.n_moments; i++)
		if (!ends_with_run(&s, &s.moments[i]))
			*longest = GN_MAX(*longest, follow(&s, &s.moments[i], settled).after);
	return r;
}

/* ---- the end of the run ---- */

int gn_final_agreement_read(sqlite3 *db, const struct gn_state_history *h, struct gn_final_agreement *ret,
			    struct gn_err *err)
{
	GN_CLEANUP(sweep_done) struct sweep s = { .h = h };
	const int r = sweep_init(db, &s, err);

	*ret = (struct gn_final_agreement){ s.last,
					    .since = s.n_episodes ? s.episodes[s.n_episodes - 1].begin : 0 };
	for (size_t i = 0; i < h->n; i++) {
		ret->had_value |= h->nodes[i].had_value;
		ret->is_divided |=
			!s.nodes[i].counts && gn_state_before(&h->nodes[i], h->end + 1)->is_running;
	}
	return r;
}
