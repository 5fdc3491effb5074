/* SPDX-License-Identifier: MIT */
#include "report/paths.h"

#include <string.h>

#include "report/format.h"
#include "store/reader.h"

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
	struct gn_past *history;
	struct gn_json *j;
	struct gn_arena texts; /* node names and explanations */
	struct arrival *of;    /* indexed by node ID */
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

static const char *name_of(struct paths *p, int64_t node)
{
	GN_EACH_OPTIONAL_ROW (q, p->db, "SELECT name FROM node WHERE id = ?", GN_ROW(gn_integer(node)))
		return gn_arena_format(&p->texts, "%s", gn_db_string(q, 0));
	return "?";
}

/* ---- reading ---- */

/* Return @id, or 0 if there is no such node. */
static int64_t node_within(const struct paths *p, int64_t id)
{
	return id >= 1 && id <= p->n_nodes ? id : 0;
}

static int read_arrivals(struct paths *p, int64_t counted, struct gn_err *err)
{
	static const char sql[] =
		"SELECT a.node, a.t_ns, a.via, a.sent_ns, n.counted IS NOT 0 FROM arrival AS a"
		" JOIN node AS n ON n.id = a.node WHERE a.event = ? AND a.first = 1"
		" ORDER BY a.t_ns, a.node";
	const int64_t half = (counted + 1) / 2;
	int64_t n = 0;
	int r = 0;

	memset(p->of, 0, (size_t)(p->n_nodes + 1) * sizeof(*p->of));
	p->median = p->last = 0;
	GN_EACH_ROW (q, p->db, sql, GN_ROW(gn_integer(p->event)), r, err) {
		const int64_t node = node_within(p, sqlite3_column_int64(q, 0));

		if (!node)
			continue;
		p->of[node] = (struct arrival){ .t = sqlite3_column_int64(q, 1),
						.via = node_within(p, sqlite3_column_int64(q, 2)),
						.sent = sqlite3_column_int64(q, 3),
						.informed = true };
		if (!sqlite3_column_int(q, 4))
			continue;
		p->last = node;
		if (++n == half)
			p->median = node;
	}
	return r;
}

/* Return how long the first copy for @node waited in the queue of a stream, or -1 if it used none. */
static int64_t time_queued(const struct paths *p, int64_t node)
{
	GN_EACH_OPTIONAL_ROW (q, p->db,
			      "SELECT wait_ns FROM transfer WHERE event = ? AND node = ? AND first = 1",
			      GN_ROW(gn_integer(p->event), gn_integer(node)))
		return sqlite3_column_int64(q, 0);
	return -1;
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
	gn_past_find_path(p->history, (uint32_t)a->via - 1, (uint32_t)to - 1, (gn_time)GN_MAX(h.sent, 0),
			  &h.path);
	/* paths through a real Ethernet are unknown */
	if (p->history->topology && p->history->topology->ethernet)
		h.path.delay = h.path.slowest_delay = (gn_dur)(a->t - h.sent);
	h.delay = GN_MIN((int64_t)h.path.delay, a->t - h.sent);
	h.fault = gn_past_longest_fault(p->history, (uint32_t)a->via - 1, (uint32_t)to - 1, &h.path,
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
	*ret = gn_alloc(n, sizeof(**ret));
	node = to;
	for (size_t i = n; i-- > 0; node = (*ret)[i].from)
		(*ret)[i] = hop_to(p, node);
	return n;
}

/* ---- explanations ---- */

static const char *link_name(struct paths *p, uint32_t link)
{
	const struct gn_topology *t = p->history->topology;

	return gn_arena_format(&p->texts, "%s - %s", t->nodes[t->links[link].node[0]].name,
			       t->nodes[t->links[link].node[1]].name);
}

/* Describe the fault @f that delayed the event between two nodes, such as "n3 was paused for 2 s". Return
 * NULL if @f is NULL. */
static const char *fault_text(struct paths *p, const struct gn_past_fault *f, int64_t from, int64_t to,
			      int64_t lasted)
{
	if (!f)
		return NULL;
	if (f->sides)
		return gn_arena_format(&p->texts, "a %s separated %s and %s for %s",
				       f->kind == GN_FAULT_CUT ? "cut" : "partition", name_of(p, from),
				       name_of(p, to), GN_DURATION(lasted));
	if (f->kind == GN_FAULT_DOWN)
		return gn_arena_format(&p->texts, "%s was down for %s", link_name(p, f->target),
				       GN_DURATION(lasted));
	return gn_arena_format(&p->texts, "%s was %s for %s", name_of(p, (int64_t)f->target + 1),
			       f->kind == GN_FAULT_PAUSE ? "paused" : "dead", GN_DURATION(lasted));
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

	gn_past_find_path(p->history, from, to, begin, &path);
	const struct gn_past_fault *fault =
		gn_past_longest_fault(p->history, from, to, &path, begin, end, &lasted);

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

static const char *stream_text(struct paths *p, const struct hop *h, bool transfer)
{
	return gn_arena_format(&p->texts, "the event spent %s in %s from %s to %s",
			       GN_DURATION(transfer ? h->arrived - h->sent - h->queued : h->queued),
			       transfer ? "transfer" : "the queue", name_of(p, h->from), name_of(p, h->to));
}

static const char *cause_text(struct paths *p, const struct hop *hops, size_t n)
{
	const struct cause c = find_cause(p, hops, n);
	const char *duration = GN_DURATION(c.lasted);

	switch (c.what) {
	case ORIGIN:
		break;
	case FAULT:
		return fault_text(p, c.fault, (c.hop ? c.hop : hops)->from,
				  (c.hop ? c.hop : hops + n - 1)->to, c.lasted);
	case LINK:
		if (c.hop->path.slowest == GN_NONE)
			return gn_arena_format(&p->texts, "the network delay was %s", duration);
		return gn_arena_format(&p->texts, "the link %s added a delay of %s",
				       link_name(p, c.hop->path.slowest / 2), duration);
	case WAIT:
		if (!c.hop->from)
			return "the path is unknown, because programs do not report the sender";
		return gn_arena_format(&p->texts, "%s held the event for %s before sending it to %s",
				       name_of(p, c.hop->from), duration, name_of(p, c.hop->to));
	case QUEUE:
		return gn_arena_format(&p->texts, "queuing and transmission took %s on the path to %s",
				       duration, name_of(p, c.hop->to));
	case STREAM_QUEUE:
	case TRANSFER:
		return stream_text(p, c.hop, c.what == TRANSFER);
	}
	return "the event originated there";
}

/* ---- writing ---- */

/* Include @node in the data of the HTML report, even if the report omits other nodes. */
static void include_node(const struct paths *p, int64_t node)
{
	gn_db_execute(p->db, "INSERT OR IGNORE INTO temp.page_node VALUES(?)", GN_ROW(gn_integer(node)),
		      NULL);
}

static void write_hop(struct paths *p, const struct hop *h)
{
	struct gn_json *j = p->j;

	include_node(p, h->from ? h->from : h->to);
	include_node(p, h->to);
	gn_json_open(j, NULL, '{');
	gn_json_value(j, "from", h->from ? gn_integer(h->from) : GN_NULL);
	gn_json_integer(j, "to", h->to);
	gn_json_integer(j, "wait_ns", h->sent - h->learned);
	gn_json_integer(j, "queue_ns", h->arrived - h->sent - h->delay);
	gn_json_integer(j, "delay_ns", h->delay);
	if (h->queued >= 0) {
		gn_json_integer(j, "sender_queue_ns", h->queued);
		gn_json_integer(j, "transfer_ns", h->arrived - h->sent - h->queued);
	}
	gn_json_value(j, "link", h->from ? gn_id(h->path.slowest) : GN_NULL);
	gn_json_text(j, "why", fault_text(p, h->fault, h->from, h->to, (int64_t)h->held_up));
	gn_json_close(j, '}');
}

/* Explain the latency to @node in one sentence. */
static const char *path_text(struct paths *p, int64_t node, bool last, const struct hop *hops, size_t n)
{
	if (!n)
		return gn_arena_format(&p->texts, "The event originated at %s%s.", name_of(p, node),
				       last ? " and reached no other node" : "");
	return gn_arena_format(&p->texts, "%s was the %s node to receive the event, after %s: %s.",
			       name_of(p, node), last ? "last" : "median",
			       GN_DURATION(p->of[node].t - p->published), cause_text(p, hops, n));
}

static void write_path(struct paths *p, int64_t node, const char *which)
{
	GN_CLEANUP(gn_free_p) struct hop *hops = NULL;
	const size_t n = find_hops(p, node, &hops);

	gn_json_open(p->j, NULL, '{');
	gn_json_integer(p->j, "event", p->event);
	gn_json_integer(p->j, "node", node);
	gn_json_text(p->j, "which", which);
	gn_json_integer(p->j, "t_ns", p->of[node].t - p->published);
	gn_json_text(p->j, "say", path_text(p, node, !strcmp(which, "last"), hops, n));
	gn_json_open(p->j, "hops", '[');
	for (size_t i = 0; i < n; i++)
		write_hop(p, &hops[i]);
	gn_json_close(p->j, ']');
	gn_json_close(p->j, '}');
}

int gn_paths_write(sqlite3 *db, struct gn_past *h, int events, struct gn_json *j, struct gn_err *err)
{
	static const char sql[] = "SELECT id, t_ns, nodes FROM temp.page_event WHERE place <= ? ORDER BY id";
	struct paths p = { .db = db, .history = h, .j = j };
	int r = 0;

	p.n_nodes = gn_db_number(db, "SELECT count(*) FROM node", GN_NO_ARGS);
	p.of = calloc((size_t)p.n_nodes + 1, sizeof(*p.of));
	if (!p.of)
		return gn_fail(err, -ENOMEM, "out of memory");
	gn_json_open(j, "paths", '[');
	GN_EACH_ROW (q, db, sql, GN_ROW(gn_integer(events)), r, err) {
		p.event = sqlite3_column_int64(q, 0);
		p.published = sqlite3_column_int64(q, 1);
		r = read_arrivals(&p, sqlite3_column_int64(q, 2), err);
		if (!r && p.last)
			write_path(&p, p.last, "last");
		if (!r && p.median)
			write_path(&p, p.median, "median");
	}
	gn_json_close(j, ']');
	gn_arena_done(&p.texts);
	free(p.of);
	return r;
}
