/* SPDX-License-Identifier: MIT */
#include "ui/top/data.h"

#include <math.h>

#include "live/control/client.h"
#include "store/reader.h"
#include "report/numbers.h"

enum { NAME_COLUMNS = 40, LABEL_COLUMNS = 60 };

/* ---- nodes ---- */

static int read_nodes(struct gn_top_data *d, struct gn_err *err)
{
	GN_CLEANUP(gn_query_done_p) sqlite3_stmt *q = NULL;
	int step, r = gn_run_query(d->observed.db, "SELECT id, name, max(id) OVER () FROM node", &q, err);

	while (!r && (step = sqlite3_step(q)) == SQLITE_ROW) {
		const int64_t id = sqlite3_column_int64(q, 0);

		if (!d->nodes) {
			d->n_nodes = (size_t)sqlite3_column_int64(q, 2);
			d->nodes = calloc(d->n_nodes, sizeof(*d->nodes));
		}
		if (!d->nodes || id < 1)
			return gn_fail(err, -ENOMEM, "out of memory for %zu nodes", d->n_nodes);
		d->nodes[id - 1].name = gn_printable((const char *)sqlite3_column_text(q, 1), NAME_COLUMNS);
	}
	return r ? r : gn_run_end(d->observed.db, step, err);
}

static int read_machines(struct gn_top_data *d, struct gn_err *err)
{
	static const char query[] = "SELECT n.id, m.name FROM node n JOIN machine m ON m.id = n.machine";
	GN_CLEANUP(gn_query_done_p) sqlite3_stmt *q = NULL;
	int step, r = gn_run_query(d->observed.db, query, &q, err);

	while (!r && (step = sqlite3_step(q)) == SQLITE_ROW) {
		const size_t i = (size_t)sqlite3_column_int64(q, 0) - 1;

		if (i < d->n_nodes && !d->nodes[i].machine)
			d->nodes[i].machine =
				gn_printable((const char *)sqlite3_column_text(q, 1), NAME_COLUMNS);
	}
	d->has_machines = true;
	return r ? r : gn_run_end(d->observed.db, step, err);
}

int gn_top_data_open(const char *run, struct gn_top_data *ret, struct gn_err *err)
{
	struct gn_running_found found;
	char name[256];
	int r = gn_running_find(run, &found, err);

	if (r == 0)
		r = gn_observed_run_connect(found.socket, found.dir, &ret->observed, err);
	if (r == 0)
		r = gn_observed_run_open(&ret->observed, true, err);
	if (r == 0)
		r = read_nodes(ret, err);
	if (r == 0 && found.distributed)
		r = read_machines(ret, err);
	if (r < 0)
		return r;
	gn_run_meta(ret->observed.db, "name", name, sizeof(name));
	ret->name = gn_printable(name, NAME_COLUMNS);
	return ret->name ? 0 : gn_fail(err, -ENOMEM, "out of memory");
}

void gn_top_data_done(struct gn_top_data *d)
{
	gn_observed_run_done(&d->observed);
	for (size_t i = 0; i < d->n_nodes && d->nodes; i++) {
		free(d->nodes[i].name);
		free(d->nodes[i].machine);
	}
	for (size_t i = 0; i < d->n_events; i++)
		free(d->events[i].label);
	free(d->name);
	free(d->nodes);
	free(d->events);
	free(d->doubts);
	*d = (struct gn_top_data){ 0 };
}

/* ---- per-node counters ---- */

static void update_rate(struct gn_top_node *n, enum gn_top_value what, int64_t total, double seconds)
{
	n->value[what] = total < 0 || seconds <= 0 ? NAN : (double)(total - n->total[what]) / seconds;
	n->total[what] = GN_MAX(total, (int64_t)0);
}

/* Return the counter @one, or the counter @other if the node lacks the first. */
static int64_t either(const int64_t *values, size_t one, size_t other)
{
	return values[one] < 0 ? values[other] : values[one];
}

static double value_or_nan(int64_t value)
{
	return value < 0 ? NAN : (double)value;
}

static int update_counters(struct gn_top_data *d, struct gn_err *err)
{
	static const char *const names[] = {
		"alive",      "paused",		"informed",	"datagrams_sent",    "datagrams_received",
		"bytes_sent", "bytes_received", "packets_sent", "packet_bytes_sent", "timer_lateness_p99_ns"
	};
	enum { ALIVE, PAUSED, INFORMED, SENT, RECEIVED, OUT, IN, PACKETS, PACKET_BYTES, LATE };
	const struct gn_counts *c = &d->observed.counts;
	const double seconds = (double)(c->t_ns - d->t_ns) / GN_SEC;
	size_t key[GN_ARRAY_LEN(names)];

	for (size_t i = 0; i < GN_ARRAY_LEN(names); i++)
		if ((key[i] = gn_counts_key(c, names[i])) == c->n_keys)
			return gn_fail(err, -EBADMSG,
				       "the running network was started by an "
				       "incompatible version of gossipnet");
	for (size_t i = 0; i < c->n; i++) {
		const int64_t *v = &c->values[i * c->n_keys];
		struct gn_top_node *n = &d->nodes[c->nodes[i] - 1];

		if (c->nodes[i] < 1 || c->nodes[i] > d->n_nodes)
			continue;
		n->runs = d->any_runs = true;
		n->value[GN_TOP_STATE] = v[key[PAUSED]]	 ? GN_TOP_PAUSED
					 : v[key[ALIVE]] ? GN_TOP_ALIVE
							 : GN_TOP_GONE;
		n->value[GN_TOP_EVENTS_RECEIVED] = value_or_nan(v[key[INFORMED]]);
		n->value[GN_TOP_LATENESS] = value_or_nan(v[key[LATE]]);
		update_rate(n, GN_TOP_SENT, either(v, key[SENT], key[PACKETS]), seconds);
		update_rate(n, GN_TOP_RECEIVED, v[key[RECEIVED]], seconds);
		update_rate(n, GN_TOP_OUT, either(v, key[OUT], key[PACKET_BYTES]), seconds);
		update_rate(n, GN_TOP_IN, v[key[IN]], seconds);
	}
	d->t_ns = c->t_ns;
	return 0;
}

/* ---- rows of run.db ---- */

/* Call @on_row for each row after *@last and advance *@last. The first column of @query is the row ID. */
static int read_new(struct gn_top_data *d, const char *query, int64_t *last,
		    void (*on_row)(struct gn_top_data *d, sqlite3_stmt *q), struct gn_err *err)
{
	GN_CLEANUP(gn_query_done_p) sqlite3_stmt *q = NULL;
	int step, r = gn_run_query(d->observed.db, query, &q, err);

	if (r)
		return r;
	sqlite3_bind_int64(q, 1, *last);
	while ((step = sqlite3_step(q)) == SQLITE_ROW) {
		*last = GN_MAX(*last, sqlite3_column_int64(q, 0));
		on_row(d, q);
	}
	return gn_run_end(d->observed.db, step, err);
}

/* Events published interactively are numbered after those of the topology file, which may be published
 * later. */
static void on_event_row(struct gn_top_data *d, sqlite3_stmt *q)
{
	const size_t id = (size_t)sqlite3_column_int64(q, 0);
	const char *label = (const char *)sqlite3_column_text(q, 1);

	while (d->n_events < id && gn_grow(&d->events, d->n_events, &d->cap_events, sizeof(*d->events)) == 0)
		d->events[d->n_events++] = (struct gn_top_event){ .published = false };
	if (id < 1 || id > d->n_events || d->events[id - 1].published)
		return;
	d->events[id - 1].published = true;
	d->events[id - 1].label = label ? gn_printable(label, LABEL_COLUMNS) : NULL;
}

static void on_informed_row(struct gn_top_data *d, sqlite3_stmt *q)
{
	const int64_t event = sqlite3_column_int64(q, 1);

	if (event >= 1 && (size_t)event <= d->n_events)
		d->events[event - 1].informed += sqlite3_column_int64(q, 2);
}

/* @observer and @subject are node IDs. */
static void set_doubt(struct gn_top_data *d, size_t observer, size_t subject, bool doubts)
{
	const size_t at = (observer - 1) * d->n_nodes + subject - 1;
	const uint8_t bit = (uint8_t)(1 << at % 8);

	if (!(d->doubts[at / 8] & bit) == !doubts)
		return;
	d->doubts[at / 8] ^= bit;
	d->nodes[subject - 1].value[GN_TOP_DOUBTED] += doubts ? 1 : -1;
}

static void on_belief_row(struct gn_top_data *d, sqlite3_stmt *q)
{
	const size_t observer = (size_t)sqlite3_column_int64(q, 1),
		     subject = (size_t)sqlite3_column_int64(q, 2);

	if (!d->doubts)
		d->doubts = calloc(d->n_nodes * d->n_nodes / 8 + 1, 1);
	if (d->doubts && observer - 1 < d->n_nodes && subject - 1 < d->n_nodes)
		set_doubt(d, observer, subject, sqlite3_column_int(q, 3));
}

/* Clear the beliefs of a member that was killed or has left. */
static void on_departure_row(struct gn_top_data *d, sqlite3_stmt *q)
{
	const size_t observer = (size_t)sqlite3_column_int64(q, 1);

	for (size_t subject = 1; d->doubts && observer - 1 < d->n_nodes && subject <= d->n_nodes; subject++)
		set_doubt(d, observer, subject, false);
}

int gn_top_data_refresh(struct gn_top_data *d, struct gn_err *err)
{
	int64_t all = 0;

	gn_observed_run_refresh(&d->observed);
	if (!d->observed.run)
		return gn_fail(err, -EPIPE, "%s has ended; its results are in %s", d->name,
			       d->observed.directory);
	d->counted = gn_run_meta_int(d->observed.db, "counted", 0);
	int r = update_counters(d, err);

	if (!r)
		r = read_new(d, "SELECT id, label FROM event WHERE id > ?", &all, on_event_row, err);
	if (!r)
		r = read_new(
			d,
			"SELECT max(rowid), event, count(*) FILTER (WHERE first = 1 AND node NOT IN"
			" (SELECT id FROM node WHERE counted = 0)) FROM arrival WHERE rowid > ? GROUP BY event",
			&d->arrivals, on_informed_row, err);
	if (!r)
		r = read_new(
			d,
			"SELECT max(rowid), event, -sum(nodes) FROM forgotten WHERE rowid > ? GROUP BY event",
			&d->forgotten, on_informed_row, err);
	if (!r)
		r = read_new(d,
			     "SELECT rowid, observer, subject, state <> 'alive' FROM belief WHERE rowid > ?",
			     &d->beliefs, on_belief_row, err);
	if (!r)
		r = read_new(
			d, "SELECT rowid, node FROM presence WHERE rowid > ? AND state IN ('killed', 'left')",
			&d->presences, on_departure_row, err);
	return r;
}
