/* SPDX-License-Identifier: MIT */
#include "report/html_data.h"

#include <inttypes.h>
#include <string.h>

#include "config/verbs.h"
#include "metrics/derive.h"
#include "report/explain.h"
#include "report/headline.h"
#include "report/html_timeline.h"
#include "report/json.h"
#include "report/machines.h"
#include "report/paths.h"
#include "report/streams.h"
#include "store/actions.h"
#include "store/messages.h"
#include "store/reader.h"
#include "util/arena.h"
#include "util/text.h"

/* Size limits for the data of a finished run. The JSON field `left_out` reports what exceeded them. */
#define ARRIVALS_MAX "40000"
#define BELIEFS_MAX  "40000"
#define NODES_MAX    "20000"
#define CURVES_MAX   "200"
#define POINTS_MAX   "300"     /* per curve */
#define OUTPUTS_MAX  "1000000" /* characters, for all commands together */
enum { PATHS_MAX = 50, TOPOLOGY_MAX = 1 << 20 };

/* Rows per table in one response about a running network; the next response continues from there. */
enum { CHUNK = 40000 };

/* Rank all events, the slowest first. The data include every arrival for the events marked `detailed`, and
 * only a coverage curve for the others. */
static const char make_events[] =
	"DROP TABLE IF EXISTS temp.page_event;"
	"DROP TABLE IF EXISTS temp.page_node;"
	"CREATE TEMP TABLE page_node AS SELECT id FROM node WHERE id <= " NODES_MAX " OR kind <> 'host';"
	"CREATE UNIQUE INDEX temp.page_node_id ON page_node(id);"
	"CREATE TEMP TABLE page_event AS SELECT e.id AS id, e.t_ns AS t_ns, nodes, informed,"
	"  t50_ns, t90_ns, t99_ns, t100_ns, row_number() OVER slowest AS place,"
	"  sum(nodes) OVER slowest <= " ARRIVALS_MAX " AND EXISTS (SELECT 1 FROM arrival) AS detailed"
	"  FROM event AS e LEFT JOIN spread AS s ON s.event = e.id"
	"  WINDOW slowest AS (ORDER BY t100_ns IS NOT NULL, t100_ns DESC, e.id);";

/* The members whose beliefs are included; those with an absence or a false alarm take precedence. */
#define SUBJECTS                                                                                           \
	"(SELECT subject FROM (SELECT subject, sum(count(*)) OVER (ORDER BY"                               \
	"   subject NOT IN (SELECT node FROM detection WHERE node IS NOT NULL),"                           \
	"   subject NOT IN (SELECT node FROM false_alarm), subject) AS rows FROM belief GROUP BY subject)" \
	" WHERE rows <= " BELIEFS_MAX ")"

/* Tables that grow during a run. For a running network, the response has the new rows, with row IDs in
 * (?1, ?2]. For a finished run, it has the rows that match @filter. */
static const struct growing {
	const char *table, *columns, *filter;
} growing[] = {
	{ "arrival", "event, node, t_ns, via, sent_ns, hop",
	  "first = 1 AND event IN (SELECT id FROM temp.page_event WHERE detailed)" },
	{ "forgotten", "event, t_ns, nodes", "1" },
	{ "action", "t_ns, what, target, detail, " GN_ACTION_OUTCOME_SQL " AS outcome", "1" },
	{ "belief", "observer, subject, t_ns, state", "subject IN " SUBJECTS },
	{ "presence", "node, t_ns, state, part", "1" },
	{ "output", "node, t_ns, stream, line", "rowid IN temp.page_output" },
	{ "packet", "link, t_ns, arrived_ns, size, src, dst, what", "1" },
	{ "fault_node", "*", "node IN temp.page_node" },
};

/* Growing tables that can be too large to copy. A function condenses their new rows. */
static const struct condensed {
	const char *table;
	int (*write)(const struct gn_html_rows *rows, struct gn_json *j, struct gn_err *err);
	bool costly; /* its new rows wait for a response that is not brief */
} condensed[] = {
	{ "request", gn_html_write_requests, false },
	{ "state", gn_html_write_states, false },
	{ "resource", gn_html_write_resources, false },
	{ "traffic", gn_html_write_traffic, true },
};

enum { N_GROWING = GN_ARRAY_LEN(growing), N_CURSORS = N_GROWING + GN_ARRAY_LEN(condensed) };

/* Tables that are always sent in full. */
static const struct whole {
	enum {
		ONCE, /* constant, so only in the first response */
		ALWAYS,
		COSTLY, /* omitted from brief responses */
	} when;
	const char *name, *query;
} whole[] = {
	{ ONCE, "node",
	  "SELECT id, name, kind, grp, coalesce(ip, other) AS ip, member, counted,"
	  /* In an older result without a column, its name refers to the NULL. */
	  " (SELECT (SELECT region FROM node AS own WHERE own.id = node.id) FROM (SELECT NULL AS region))"
	  " AS region,"
	  " (SELECT (SELECT machine FROM node AS own WHERE own.id = node.id) FROM (SELECT NULL AS machine))"
	  " AS machine FROM node"
	  " LEFT JOIN (SELECT node AS id, min(ip) AS other FROM address GROUP BY 1) USING (id)"
	  " WHERE id IN temp.page_node" },
	{ ONCE, "container", "SELECT * FROM container WHERE node IN temp.page_node" },
	{ ONCE, "parameter", "SELECT key, value, written FROM parameter" },
	{ ALWAYS, "event", "SELECT id, node, t_ns, label, size FROM event" },
	{ ALWAYS, "mark", "SELECT * FROM mark ORDER BY id" },
	{ ALWAYS, "fault", "SELECT * FROM fault ORDER BY t_ns, id" },
	{ COSTLY, "client", "SELECT * FROM client JOIN temp.page_client USING (id)" },
	{ COSTLY, "spread",
	  "SELECT id AS event, nodes, informed, t50_ns, t90_ns, t99_ns, t100_ns FROM temp.page_event ORDER BY id" },
	{ COSTLY, "coverage",
	  "SELECT event, t_ns, informed FROM (SELECT event, t_ns, informed,"
	  "  row_number() OVER (PARTITION BY event ORDER BY t_ns, informed) AS i,"
	  "  count(*) OVER (PARTITION BY event) AS n FROM coverage WHERE event IN"
	  "   (SELECT id FROM temp.page_event WHERE NOT detailed AND place <= " CURVES_MAX "))"
	  " WHERE i % (n / " POINTS_MAX " + 1) = 0 OR i IN (1, n) ORDER BY event, i" },
	{ COSTLY, "detection", "SELECT * FROM detection" },
	{ COSTLY, "false_alarm", "SELECT * FROM false_alarm" },
	{ COSTLY, "command",
	  "SELECT id, node, t_ns, ended_ns, text, expect, status, outcome, reason, tries,"
	  " iif(sum(length(output)) OVER (ORDER BY outcome = 'passed', id, node) <= " OUTPUTS_MAX
	  ", output, NULL)"
	  " AS output FROM command ORDER BY id, node" },
	{ COSTLY, "fidelity", "SELECT * FROM fidelity" },
	{ COSTLY, "machine", GN_MACHINES_QUERY },
	{ COSTLY, "tunnel", "SELECT * FROM tunnel" },
};

/* Queries that return sentences about omitted data, or no row if nothing was omitted. */
static const char *const left_out[] = {
	"SELECT 'Individual arrivals are omitted for ' || count(*) || ' of ' || (SELECT count(*) "
	"FROM event) || ' events, which have only a coverage curve. The slowest events are "
	"complete.' FROM temp.page_event WHERE NOT detailed AND place <= " CURVES_MAX
	" AND EXISTS (SELECT 1 FROM arrival) GROUP BY NULL",
	"SELECT 'The spread of ' || count(*) || ' of ' || (SELECT count(*) FROM event) || ' events is "
	"omitted. The slowest events are included.' FROM temp.page_event WHERE NOT detailed AND place > " CURVES_MAX
	" GROUP BY NULL",
	"SELECT count(*) || ' of ' || (SELECT count(*) FROM node) || ' nodes are omitted. The first " NODES_MAX
	" nodes and the nodes on the paths shown are included.' FROM node "
	"WHERE id NOT IN temp.page_node GROUP BY NULL",
	"SELECT 'Beliefs about ' || count(*) || ' members are omitted. Members that failed or were "
	"declared dead take precedence.' FROM (SELECT DISTINCT subject FROM belief WHERE subject NOT IN " SUBJECTS
	") GROUP BY NULL",
	"SELECT 'The output of some commands is omitted. Commands that did not pass take "
	"precedence.' WHERE (SELECT sum(length(output)) FROM command) > " OUTPUTS_MAX,
	gn_html_timeline_omissions,
};

struct data {
	sqlite3 *db;
	const struct gn_html_options *o;
	struct gn_json j;
	bool brief;
	int64_t after[N_CURSORS], until[N_CURSORS]; /* row IDs in the growing, then the condensed tables */
};

/* The table "link" has a column for every link parameter. Write only the columns that are nonzero for some
 * link. */
static int write_links(struct data *d, struct gn_err *err)
{
	struct gn_string text;
	int r = 0;

	fputs("SELECT id", gn_string_begin(&text));
	GN_EACH_ROW (q, d->db,
		     "SELECT replace(name, '\"', '\"\"') FROM pragma_table_info('link') WHERE cid > 0",
		     GN_NO_ARGS, r, err) {
		const char *column = gn_db_text(q, 0);
		GN_CLEANUP(gn_free_p) char *used = gn_format("SELECT 1 FROM link WHERE +\"%s\" <> 0", column);

		if (gn_db_number(d->db, used, GN_NO_ARGS))
			fprintf(text.f, ", \"%s\"", column);
	}
	fputs(" FROM link WHERE src IN temp.page_node AND dst IN temp.page_node", text.f);
	GN_CLEANUP(gn_free_p) char *query = gn_string_finish(&text);

	return r ? r : gn_json_query(&d->j, "link", d->db, query, err);
}

/* Describe the verbs of the actions and of the controls. */
static void write_verbs(struct gn_json *j)
{
	gn_json_open_table(j, "verb", "name summary example needs lasts inverse state");
	for (enum gn_action_what what = 0; what < GN_N_VERBS; what++) {
		const struct gn_verb *v = &gn_verbs[what];

		gn_json_open(j, NULL, '[');
		gn_json_text(j, NULL, v->name);
		gn_json_text(j, NULL, v->summary);
		gn_json_text(j, NULL, v->preset ? v->preset : v->example);
		gn_json_text(j, NULL,
			     v->targets == GN_ACTS_ON_PROGRAMS ? "program"
			     : gn_verb_needs_process(what)     ? "process"
							       : NULL);
		gn_json_bool(j, NULL, v->kind != GN_FAULT_NONE);
		gn_json_text(j, NULL,
			     gn_has_word(v->accepts, "for") && v->inverse != what ? gn_action_name(v->inverse)
										  : NULL);
		gn_json_text(j, NULL, v->state);
		gn_json_close(j, ']');
	}
	gn_json_close_table(j);
}

/* ---- incremental updates ---- */

/* Return the highest row ID of the table @name, which has the cursor @i, but at least the cursor. */
static int64_t last_row(const struct data *d, size_t i, const char *name)
{
	GN_CLEANUP(gn_free_p) char *text = gn_format("SELECT max(rowid) FROM %s", name);
	const int64_t last = gn_db_number(d->db, text, GN_NO_ARGS);

	return GN_MAX(last, d->after[i]);
}

static int read_after(struct data *d, struct gn_err *err)
{
	const char *at = d->o->after;
	char *end = NULL;

	for (size_t i = 0; at && i < N_CURSORS; i++, at = end + 1) {
		d->after[i] = strtoll(at, &end, 10);
		if (end == at || d->after[i] < 0 || *end != (i + 1 < N_CURSORS ? '.' : '\0'))
			return gn_fail(err, -EINVAL,
				       "invalid cursor after=%s: expected the field "
				       "\"next\" of an earlier response",
				       d->o->after);
	}
	return 0;
}

static int write_growing(struct data *d, size_t i, struct gn_err *err)
{
	const struct growing *g = &growing[i];
	GN_CLEANUP(gn_free_p)
	char *text = gn_format("SELECT %s FROM %s WHERE rowid > ?1 AND rowid <= ?2 AND %s", g->columns,
			       g->table, d->o->live ? (i ? "1" : "first = 1") : g->filter);

	d->until[i] = last_row(d, i, g->table);
	if (d->o->live && d->until[i] - d->after[i] > CHUNK)
		d->until[i] = d->after[i] + CHUNK;
	return gn_json_select(&d->j, g->table, d->db, text,
			      GN_ROW(gn_integer(d->after[i]), gn_integer(d->until[i])), err);
}

static int write_condensed(struct data *d, size_t i, struct gn_err *err)
{
	const struct condensed *c = &condensed[i - N_GROWING];

	d->until[i] = d->after[i];
	if (c->costly && d->brief)
		return 0;
	d->until[i] = last_row(d, i, c->table);
	return c->write(&(struct gn_html_rows){ d->db, d->after[i], d->until[i], d->o->live }, &d->j, err);
}

static void write_cursor(struct data *d)
{
	char text[N_CURSORS * 21 + 1];
	size_t n = 0;

	for (size_t i = 0; i < N_CURSORS; i++)
		n += (size_t)sprintf(text + n, "%s%" PRId64, i ? "." : "", d->until[i]);
	gn_json_text(&d->j, "next", text);
}

/* ---- counters: a row for each node, link or machine, a column for each key ---- */

static void open_counters(struct gn_json *j, const char *name, const char *first, const char *const *keys,
			  size_t n)
{
	gn_json_open(j, name, '{');
	gn_json_open(j, "columns", '[');
	gn_json_text(j, NULL, first);
	for (size_t i = 0; i < n; i++)
		gn_json_text(j, NULL, keys[i]);
	gn_json_close(j, ']');
	gn_json_open(j, "rows", '[');
}

/* Pivot the table @name, which has the columns @of, key and value. */
static int write_counters(struct data *d, const char *name, const char *of, const char *which,
			  struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *distinct = gn_format("SELECT DISTINCT key FROM %s ORDER BY key", name);
	GN_CLEANUP(gn_free_p)
	char *text = gn_format("SELECT %s, key, value FROM %s WHERE %s ORDER BY 1, 2", of, name, which);
	GN_CLEANUP(gn_arena_done) struct gn_arena texts = { 0 };
	GN_CLEANUP(gn_free_p) const char **keys = NULL;
	size_t n = 0, cap = 0;
	int r = 0;

	GN_EACH_ROW (key, d->db, distinct, GN_NO_ARGS, r, err)
		*GN_APPEND(keys, n, cap) = gn_arena_format(&texts, "%s", gn_db_string(key, 0));
	GN_CLEANUP(gn_query_done_p) sqlite3_stmt *q = gn_db_first(d->db, text, GN_NO_ARGS, &r, err);

	open_counters(&d->j, name, of, keys, n);
	for (bool more = gn_db_next(q, &r, err); more;) {
		const int64_t id = sqlite3_column_int64(q, 0);

		gn_json_open(&d->j, NULL, '[');
		gn_json_integer(&d->j, NULL, id);
		for (size_t i = 0; i < n; i++) {
			if (more && sqlite3_column_int64(q, 0) == id &&
			    !strcmp(gn_db_string(q, 1), keys[i])) {
				gn_json_column(&d->j, NULL, q, 2);
				more = gn_db_next(q, &r, err);
			} else {
				gn_json_null(&d->j, NULL);
			}
		}
		gn_json_close(&d->j, ']');
	}
	gn_json_close_table(&d->j);
	return r;
}

/* Write the counters polled from a running network in the same format. */
static void write_polled_counters(struct gn_json *j, const struct gn_html_counters *c)
{
	open_counters(j, "node_stat", "node", c->keys, c->n_keys);
	for (size_t i = 0; i < c->n; i++) {
		gn_json_open(j, NULL, '[');
		gn_json_integer(j, NULL, c->nodes[i]);
		for (size_t k = 0; k < c->n_keys; k++) {
			const int64_t known = c->values[i * c->n_keys + k];

			gn_json_value(j, NULL, known < 0 ? GN_NULL : gn_integer(known));
		}
		gn_json_close(j, ']');
	}
	gn_json_close_table(j);
}

/* ---- the complete object ---- */

static int write_meta(struct data *d, struct gn_err *err)
{
	int r = 0;

	gn_json_open(&d->j, "meta", '{');
	GN_EACH_ROW (q, d->db, "SELECT key, value FROM meta", GN_NO_ARGS, r, err)
		gn_json_column(&d->j, gn_db_text(q, 0), q, 1);
	gn_json_close(&d->j, '}');
	return r;
}

/* Write the topology file of the run. A missing file is not an error. */
static void write_topology(struct data *d)
{
	GN_CLEANUP(gn_free_p) char *path = gn_format("%s/topology.yaml", d->o->directory);
	GN_CLEANUP(gn_free_p) char *text = NULL;
	GN_CLEANUP(gn_fclose_p) FILE *f = fopen(path, "re");
	size_t n;

	if (f && gn_text_slurp(f, TOPOLOGY_MAX, &text, &n) == 0) {
		GN_CLEANUP(gn_free_p) char *copy = gn_strndup(text, n);

		gn_json_text(&d->j, "topology", copy);
	}
}

static int write_omissions(struct data *d, const char *first, struct gn_err *err)
{
	int r = 0;

	gn_json_open(&d->j, "left_out", '[');
	if (first)
		gn_json_text(&d->j, NULL, first);
	for (size_t i = 0; !d->o->live && i < GN_ARRAY_LEN(left_out); i++)
		GN_EACH_ROW (q, d->db, left_out[i], GN_NO_ARGS, r, err)
			gn_json_text(&d->j, NULL, gn_db_text(q, 0));
	gn_json_close(&d->j, ']');
	return r;
}

/* Write the headline, the results of the service, the paths of the events and the notes on omitted data. */
static int write_analysis(struct data *d, struct gn_err *err)
{
	GN_CLEANUP(gn_past_done) struct gn_past history = { 0 };
	GN_CLEANUP(gn_free_p) char *unknown = NULL;
	struct gn_err history_err;
	int r = gn_past_load(d->o->directory, d->db, &history, &history_err);

	if (r == -ENOMEM)
		return gn_fail(err, r, "out of memory");
	if (r)
		unknown = gn_format("The configured link delays are unknown: %s.", history_err.text);
	gn_html_write_link_history(&history, &d->j);
	r = d->o->live ? 0 : gn_explanation_write(d->db, d->o->directory, &d->j, err);
	if (!r)
		r = gn_headline_write(d->db, d->o->live, gn_explanation_is_proof(d->db), &d->j, err);
	if (!r)
		r = gn_html_write_service(d->db, d->o->live, &d->j, err);
	if (!r)
		r = gn_paths_write(d->db, &history, PATHS_MAX, &d->j, err);
	if (!r && gn_run_has_streams(d->db))
		r = gn_streams_write(d->db, &d->j, err);
	return r ? r : write_omissions(d, unknown, err);
}

static int write_parts(struct data *d, struct gn_err *err)
{
	const bool first = !d->o->after;
	int64_t observed = d->o->t_ns;
	int r = d->o->counters || observed ? 0 : gn_run_observed(d->db, &observed, err);

	gn_json_integer(&d->j, "t_ns", observed);
	if (!r)
		r = write_meta(d, err);
	if (!r && !d->brief)
		r = write_analysis(d, err);
	for (size_t i = 0; !r && i < GN_ARRAY_LEN(whole); i++)
		if (whole[i].when == ALWAYS || (whole[i].when == ONCE ? first : !d->brief))
			r = gn_json_query(&d->j, whole[i].name, d->db, whole[i].query, err);
	for (size_t i = 0; !r && i < N_CURSORS; i++)
		r = i < N_GROWING ? write_growing(d, i, err) : write_condensed(d, i, err);
	if (!r && d->o->counters)
		write_polled_counters(&d->j, d->o->counters);
	else if (!r && !d->brief)
		r = write_counters(d, "node_stat", "node", "node IN temp.page_node", err);
	if (!r && !d->brief)
		r = write_counters(d, "link_stat", "link", "1", err);
	if (!r && !d->brief)
		r = write_counters(d, "machine_stat", "machine", "1", err);
	if (!r && first)
		r = write_links(d, err);
	if (!r && first) {
		write_verbs(&d->j);
		write_topology(d);
	}
	return r;
}

int gn_html_write_data(sqlite3 *db, const struct gn_html_options *o, FILE *f, struct gn_err *err)
{
	struct data d = { .db = db, .o = o, .j = { .f = f }, .brief = o->brief && o->after };
	int r = read_after(&d, err);

	/* Read all tables in one transaction. */
	if (!r && (sqlite3_exec(db, "BEGIN", NULL, NULL, NULL) ||
		   (!d.brief && sqlite3_exec(db, make_events, NULL, NULL, NULL))))
		r = gn_fail(err, -EIO, "cannot read the results in %s: %s", o->directory, sqlite3_errmsg(db));
	if (!r && !d.brief)
		r = gn_run_derive_missing(db, err);
	if (!r)
		r = gn_html_timeline_prepare(db, o->live, err);
	if (r) {
		sqlite3_exec(db, "ROLLBACK", NULL, NULL, NULL);
		return r;
	}
	gn_json_open(&d.j, NULL, '{');
	gn_json_text(&d.j, "kind", "run");
	gn_json_integer(&d.j, "format", 1);
	gn_json_bool(&d.j, "live", o->live);
	if (o->live)
		gn_json_integer(&d.j, "wait_ms", o->wait_ms);
	r = write_parts(&d, err);
	write_cursor(&d);
	gn_json_close(&d.j, '}');
	sqlite3_exec(db, "COMMIT", NULL, NULL, NULL);
	return r;
}
