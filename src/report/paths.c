/* SPDX-License-Identifier: MIT */
#include "report/paths.h"

#include <stdlib.h>
#include <string.h>

#include "store/reader.h"
#include "report/numbers.h"

/* A fault is reported for a hop only if it lasted at least 1/FAULT_THRESHOLD_DIVISOR of the hop's time. */
#define FAULT_THRESHOLD_DIVISOR 10

enum { HOPS_MAX = 10000 };

/* The first arrival of the event at a node. Node IDs start at 1, as in run.db. */
struct arrival {
	int64_t t, sent;
	int64_t via; /* the sender; 0 if there is none or it is unknown */
	bool informed;
};

struct paths {
	sqlite3 *db;
	struct gn_history *history;
	struct gn_json *j;
	sqlite3_stmt *name, *arrivals, *queued, *include_node;
	struct arrival *of; /* indexed by node ID */
	int64_t n_nodes;
	int64_t event, published;
	int64_t median, last; /* node IDs; 0: none */
};

struct hop {
	int64_t from, to;
	int64_t learned, sent, arrived; /* ns since the run's start */
	int64_t delay;			/* configured delay of the links on the path */
	int64_t queued;			/* time in the stream's queue; negative without a stream */
	struct gn_past_path path;
	const struct gn_past_fault *fault; /* the fault that delayed the hop, or NULL */
	gn_dur held_up;
};

/* The returned name is valid until the next call. */
static const char *name_of(const struct paths *p, int64_t node)
{
	sqlite3_reset(p->name);
	sqlite3_bind_int64(p->name, 1, node);
	return sqlite3_step(p->name) == SQLITE_ROW ? (const char *)sqlite3_column_text(p->name, 0) : "?";
}

static char *copy_name(const struct paths *p, int64_t node)
{
	return gn_strdup(name_of(p, node));
}

/* ---- reading ---- */

/* Return @id, or 0 if there is no such node. */
static int64_t node_within(const struct paths *p, int64_t id)
{
	return id >= 1 && id <= p->n_nodes ? id : 0;
}

static int read_arrivals(struct paths *p, int64_t counted, struct gn_err *err)
{
	const int64_t half = (counted + 1) / 2;
	int64_t n = 0;
	int step;

	memset(p->of, 0, (size_t)(p->n_nodes + 1) * sizeof(*p->of));
	p->median = p->last = 0;
	sqlite3_reset(p->arrivals);
	sqlite3_bind_int64(p->arrivals, 1, p->event);
	while ((step = sqlite3_step(p->arrivals)) == SQLITE_ROW) {
		const int64_t node = node_within(p, sqlite3_column_int64(p->arrivals, 0));

		if (!node)
			continue;
		p->of[node] = (struct arrival){ .t = sqlite3_column_int64(p->arrivals, 1),
						.via = node_within(p, sqlite3_column_int64(p->arrivals, 2)),
						.sent = sqlite3_column_int64(p->arrivals, 3),
						.informed = true };
		if (!sqlite3_column_int(p->arrivals, 4))
			continue;
		p->last = node;
		if (++n == half)
			p->median = node;
	}
	return gn_run_end(p->db, step, err);
}

/* Return how long the first copy for @node waited in the queue of a stream, or -1 if it used none. */
static int64_t time_queued(const struct paths *p, int64_t node)
{
	sqlite3_reset(p->queued);
	gn_db_bind(p->queued, GN_ROW(gn_integer(p->event), gn_integer(node)));
	return sqlite3_step(p->queued) == SQLITE_ROW ? sqlite3_column_int64(p->queued, 0) : -1;
}

/* Return the hop that delivered the event to node @to. */
static struct hop hop_to(struct paths *p, int64_t to)
{
	const struct arrival *a = &p->of[to], *sender = &p->of[a->via];
	struct hop h = { .from = a->via, .to = to, .arrived = a->t, .queued = -1 };

	if (!a->via || !sender->informed) { /* a program reported the arrival, without a sender */
		h.from = 0;
		h.learned = p->published;
		h.sent = a->t;
		return h;
	}
	h.learned = sender->t;
	h.sent = GN_MIN(GN_MAX(a->sent, sender->t), a->t);
	h.queued = time_queued(p, to);
	h.queued = GN_MIN(h.queued, a->t - h.sent);
	gn_history_path(p->history, (uint32_t)a->via - 1, (uint32_t)to - 1, (gn_time)GN_MAX(h.sent, 0),
			&h.path);
	/* paths through a real Ethernet are unknown */
	if (p->history->topology && p->history->topology->ethernet)
		h.path.delay = h.path.slowest_delay = (gn_dur)(a->t - h.sent);
	h.delay = GN_MIN((int64_t)h.path.delay, a->t - h.sent);
	h.fault =
		gn_history_longest_fault(p->history, (uint32_t)a->via - 1, (uint32_t)to - 1, &h.path,
					 (gn_time)GN_MAX(h.learned, 0), (gn_time)GN_MAX(a->t, 0), &h.held_up);
	if ((int64_t)h.held_up < (a->t - h.learned) / FAULT_THRESHOLD_DIVISOR)
		h.fault = NULL;
	return h;
}

/* Collect the hops from the origin to @node in *@ret, which the caller frees. Return: their number. */
static size_t find_hops(struct paths *p, int64_t node, struct hop **ret)
{
	const int64_t to = node;
	size_t n = 0;

	for (; node && p->of[node].informed && p->of[node].t > p->published && n < HOPS_MAX; n++)
		node = p->of[node].via;
	*ret = calloc(n + 1, sizeof(**ret));
	node = to;
	for (size_t i = n; *ret && i-- > 0; node = (*ret)[i].from)
		(*ret)[i] = hop_to(p, node);
	return *ret ? n : 0;
}

/* ---- explanations ---- */

static char *link_name(const struct paths *p, uint32_t link)
{
	const struct gn_topology *t = p->history->topology;

	return gn_format("%s - %s", t->nodes[t->links[link].node[0]].name,
			 t->nodes[t->links[link].node[1]].name);
}

/* Describe the fault @f that delayed the event between two nodes, such as "n3 was paused for 2 s". Return
 * NULL if @f is NULL. */
static char *fault_text(const struct paths *p, const struct gn_past_fault *f, int64_t from, int64_t to,
			int64_t lasted)
{
	GN_CLEANUP(gn_free_p) char *a = NULL;
	char duration[GN_NUMBER_MAX];

	if (!f)
		return NULL;
	gn_duration(duration, lasted);
	if (f->sides) {
		a = copy_name(p, from);
		return a ? gn_format("a %s separated %s and %s for %s",
				     f->kind == GN_FAULT_CUT ? "cut" : "partition", a, name_of(p, to),
				     duration)
			 : NULL;
	}
	a = f->kind == GN_FAULT_DOWN ? link_name(p, f->target) : copy_name(p, (int64_t)f->target + 1);
	return a ? gn_format("%s was %s for %s", a,
			     f->kind == GN_FAULT_DOWN	 ? "down"
			     : f->kind == GN_FAULT_PAUSE ? "paused"
							 : "dead",
			     duration)
		 : NULL;
}

/* The largest contribution to the latency: a fault, a link's delay, waiting at the sender, or queuing.
 * On a stream, queuing consists of the time in the sender's queue and the transfer. */
struct cause {
	enum { ORIGIN, FAULT, LINK, WAIT, QUEUE, STREAM_QUEUE, TRANSFER } what;
	int64_t lasted;
	const struct gn_past_fault *fault;
	const struct hop *hop;
};

static void consider(struct cause *c, int what, int64_t lasted, const struct gn_past_fault *fault,
		     const struct hop *hop)
{
	if (lasted > c->lasted)
		*c = (struct cause){ .what = what, .lasted = lasted, .fault = fault, .hop = hop };
}

/* Consider the faults between the origin and the last node, whichever path the event finally took. */
static void consider_end_to_end(struct paths *p, struct cause *c, const struct hop *hops, size_t n)
{
	const uint32_t from = (uint32_t)hops[0].from - 1, to = (uint32_t)hops[n - 1].to - 1;
	const gn_time begin = (gn_time)GN_MAX(p->published, 0), end = (gn_time)GN_MAX(hops[n - 1].arrived, 0);
	struct gn_past_path path;
	gn_dur lasted;

	gn_history_path(p->history, from, to, begin, &path);
	const struct gn_past_fault *fault =
		gn_history_longest_fault(p->history, from, to, &path, begin, end, &lasted);

	consider(c, FAULT, (int64_t)lasted, fault, NULL);
}

static struct cause find_cause(struct paths *p, const struct hop *hops, size_t n)
{
	struct cause c = { .what = ORIGIN };

	if (n)
		consider_end_to_end(p, &c, hops, n);
	for (size_t i = 0; i < n; i++) {
		const struct hop *h = &hops[i];
		const int64_t held = h->fault ? (int64_t)h->held_up : 0;

		consider(&c, FAULT, held, h->fault, h);
		consider(&c, LINK, (int64_t)h->path.slowest_delay, NULL, h);
		consider(&c, WAIT, h->sent - h->learned - held, NULL, h);
		consider(&c, STREAM_QUEUE, h->queued - held, NULL, h);
		consider(&c, h->queued < 0 ? QUEUE : TRANSFER,
			 h->arrived - h->sent - GN_MAX(h->queued, 0) - h->delay - held, NULL, h);
	}
	return c;
}

static char *stream_text(const struct paths *p, const struct hop *h, bool transfer)
{
	GN_CLEANUP(gn_free_p) char *from = copy_name(p, h->from);
	char duration[GN_NUMBER_MAX];

	gn_duration(duration, transfer ? h->arrived - h->sent - h->queued : h->queued);
	return from ? gn_format("the event spent %s in %s from %s to %s", duration,
				transfer ? "transfer" : "the queue", from, name_of(p, h->to))
		    : NULL;
}

static char *cause_text(struct paths *p, const struct hop *hops, size_t n)
{
	const struct cause c = find_cause(p, hops, n);
	char duration[GN_NUMBER_MAX];
	GN_CLEANUP(gn_free_p) char *name = NULL;

	gn_duration(duration, c.lasted);
	switch (c.what) {
	case ORIGIN:
		break;
	case FAULT:
		return fault_text(p, c.fault, (c.hop ? c.hop : hops)->from,
				  (c.hop ? c.hop : hops + n - 1)->to, c.lasted);
	case LINK:
		if (c.hop->path.slowest == GN_NONE)
			return gn_format("the network delay was %s", duration);
		name = link_name(p, c.hop->path.slowest / 2);
		return name ? gn_format("the link %s added a delay of %s", name, duration) : NULL;
	case WAIT:
		if (!c.hop->from)
			return gn_strdup("the path is unknown, because programs do not report the sender");
		name = copy_name(p, c.hop->from);
		return name ? gn_format("%s held the event for %s before sending it to %s", name, duration,
					name_of(p, c.hop->to))
			    : NULL;
	case QUEUE:
		return gn_format("queuing and transmission took %s on the path to %s", duration,
				 name_of(p, c.hop->to));
	case STREAM_QUEUE:
	case TRANSFER:
		return stream_text(p, c.hop, c.what == TRANSFER);
	}
	return gn_strdup("the event originated there");
}

/* ---- writing ---- */

/* Include @node in the data of the HTML report, even if the report omits other nodes. */
static void include_node(const struct paths *p, int64_t node)
{
	sqlite3_reset(p->include_node);
	sqlite3_bind_int64(p->include_node, 1, node);
	sqlite3_step(p->include_node);
}

static void write_hop(const struct paths *p, const struct hop *h)
{
	struct gn_json *j = p->j;
	GN_CLEANUP(gn_free_p) char *why = fault_text(p, h->fault, h->from, h->to, (int64_t)h->held_up);

	include_node(p, h->from ? h->from : h->to);
	include_node(p, h->to);
	gn_json_open(j, NULL, '{');
	if (h->from)
		gn_json_integer(j, "from", h->from);
	else
		gn_json_null(j, "from");
	gn_json_integer(j, "to", h->to);
	gn_json_integer(j, "wait_ns", h->sent - h->learned);
	gn_json_integer(j, "queue_ns", h->arrived - h->sent - h->delay);
	gn_json_integer(j, "delay_ns", h->delay);
	if (h->queued >= 0) {
		gn_json_integer(j, "sender_queue_ns", h->queued);
		gn_json_integer(j, "transfer_ns", h->arrived - h->sent - h->queued);
	}
	if (h->path.slowest == GN_NONE || !h->from)
		gn_json_null(j, "link");
	else
		gn_json_integer(j, "link", (int64_t)h->path.slowest + 1);
	gn_json_text(j, "why", why);
	gn_json_close(j, '}');
}

/* Explain the latency to @node in one sentence. Return NULL if out of memory. */
static char *path_text(struct paths *p, int64_t node, bool last, const struct hop *hops, size_t n)
{
	char duration[GN_NUMBER_MAX];
	GN_CLEANUP(gn_free_p) char *name = copy_name(p, node);

	if (name && !n)
		return gn_format("The event originated at %s%s.", name,
				 last ? " and reached no other node" : "");
	GN_CLEANUP(gn_free_p) char *why = name ? cause_text(p, hops, n) : NULL;

	gn_duration(duration, p->of[node].t - p->published);
	return why ? gn_format("%s was the %s node to receive the event, after %s: %s.", name,
			       last ? "last" : "median", duration, why)
		   : NULL;
}

static int write_path(struct paths *p, int64_t node, const char *which)
{
	GN_CLEANUP(gn_free_p) struct hop *hops = NULL;
	const size_t n = find_hops(p, node, &hops);
	const int64_t t = p->of[node].t - p->published;
	GN_CLEANUP(gn_free_p)
	char *explanation = hops ? path_text(p, node, !strcmp(which, "last"), hops, n) : NULL;

	if (!explanation)
		return -ENOMEM;
	gn_json_open(p->j, NULL, '{');
	gn_json_integer(p->j, "event", p->event);
	gn_json_integer(p->j, "node", node);
	gn_json_text(p->j, "which", which);
	gn_json_integer(p->j, "t_ns", t);
	gn_json_text(p->j, "say", explanation);
	gn_json_open(p->j, "hops", '[');
	for (size_t i = 0; i < n; i++)
		write_hop(p, &hops[i]);
	gn_json_close(p->j, ']');
	gn_json_close(p->j, '}');
	return 0;
}

static int write_event(struct paths *p, int64_t counted, struct gn_err *err)
{
	int r = read_arrivals(p, counted, err);

	if (!r && p->last)
		r = write_path(p, p->last, "last");
	if (!r && p->median)
		r = write_path(p, p->median, "median");
	return r == -ENOMEM ? gn_fail(err, r, "out of memory") : r;
}

static int prepare(struct paths *p, sqlite3_stmt **events, struct gn_err *err)
{
	GN_CLEANUP(gn_query_done_p) sqlite3_stmt *q = NULL;
	int r = gn_run_query(p->db, "SELECT count(*) FROM node", &q, err);

	if (!r && sqlite3_step(q) == SQLITE_ROW)
		p->n_nodes = sqlite3_column_int64(q, 0);
	p->of = calloc((size_t)p->n_nodes + 1, sizeof(*p->of));
	if (!r && !p->of)
		r = gn_fail(err, -ENOMEM, "out of memory");
	if (!r)
		r = gn_run_query(p->db, "INSERT OR IGNORE INTO temp.page_node VALUES(?)", &p->include_node,
				 err);
	if (!r)
		r = gn_run_query(p->db, "SELECT name FROM node WHERE id = ?", &p->name, err);
	if (!r)
		r = gn_run_query(p->db,
				 "SELECT wait_ns FROM transfer WHERE event = ? AND node = ? AND first = 1",
				 &p->queued, err);
	if (!r)
		r = gn_run_query(
			p->db,
			"SELECT a.node, a.t_ns, a.via, a.sent_ns, n.counted IS NOT 0 FROM arrival AS a"
			" JOIN node AS n ON n.id = a.node WHERE a.event = ? AND a.first = 1"
			" ORDER BY a.t_ns, a.node",
			&p->arrivals, err);
	return r ? r
		 : gn_run_query(p->db,
				"SELECT id, t_ns, nodes FROM temp.page_event WHERE place <= ? ORDER BY id",
				events, err);
}

int gn_paths_write(sqlite3 *db, struct gn_history *h, int events, struct gn_json *j, struct gn_err *err)
{
	struct paths p = { .db = db, .history = h, .j = j };
	GN_CLEANUP(gn_query_done_p) sqlite3_stmt *q = NULL;
	int step = SQLITE_DONE, r = prepare(&p, &q, err);

	gn_json_open(j, "paths", '[');
	if (!r)
		sqlite3_bind_int(q, 1, events);
	while (!r && (step = sqlite3_step(q)) == SQLITE_ROW) {
		p.event = sqlite3_column_int64(q, 0);
		p.published = sqlite3_column_int64(q, 1);
		r = write_event(&p, sqlite3_column_int64(q, 2), err);
	}
	gn_json_close(j, ']');
	sqlite3_finalize(p.name);
	sqlite3_finalize(p.include_node);
	sqlite3_finalize(p.arrivals);
	sqlite3_finalize(p.queued);
	free(p.of);
	return r ? r : gn_run_end(db, step, err);
}
