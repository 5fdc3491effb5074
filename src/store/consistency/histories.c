/* SPDX-License-Identifier: MIT */
#include "store/consistency/histories.h"

#include <string.h>

#include "store/service/requests.h"
#include "topo/client.h"
#include "util/json_span.h"

#define OF_HISTORY " client IN (SELECT id FROM client WHERE history = ?1)"

/* A $VALUE ends with a number of so many digits. No reply has room for more than RANGE_MAX of them. */
enum { DIGITS = 9, VALUE_MAX = 32, RANGE_MAX = 1 << 22 };

struct loader {
	struct gn_past_history *p;
	struct gn_history *h;
	uint32_t sessions[GN_CLIENT_INSTANCES_MAX + 1]; /* by client ID */
	struct replica {
		uint32_t name, store; /* texts; a store has the name of one of its clients */
		uint16_t answered;    /* the last round of final reads in which a read succeeded */
	} * replicas;		      /* by node ID */
	size_t n_replicas;
	/* The texts that begin a series, in which both the texts' numbers and the values' are consecutive. */
	uint32_t *series;
	size_t n_series, series_cap;
	struct gn_text_range *members; /* of the current read of a set */
	size_t n_members, members_cap;
	bool out_of_memory;
};

static void loader_done(struct loader *l)
{
	free(l->replicas);
	free(l->series);
	free(l->members);
}

/* ---- values ---- */

static int64_t number_of(const char *text, size_t n)
{
	int64_t number = 0;

	for (size_t i = n - DIGITS; i < n; i++) {
		if (text[i] < '0' || text[i] > '9')
			return -1;
		number = 10 * number + (text[i] - '0');
	}
	return n < DIGITS || n >= VALUE_MAX ? -1 : number;
}

/* Return how far the value @b is ahead of @a, or -1 if they are not of the same client. */
static int64_t distance(const char *a, size_t n_a, const char *b, size_t n_b)
{
	const int64_t first = number_of(a, n_a);

	return first < 0 || n_a != n_b || memcmp(a, b, n_a - DIGITS) ? -1 : number_of(b, n_b) - first;
}

static uint32_t intern(struct loader *l, const char *text, size_t n)
{
	const uint32_t last = (uint32_t)l->h->n_texts;
	uint32_t id = GN_NO_TEXT;

	l->out_of_memory |= n && gn_history_intern(l->h, text, n, &id);
	if (id > last && l->h->model == GN_HISTORY_SET &&
	    (!last ||
	     distance(gn_history_text(l->h, last), gn_history_text_length(l->h, last), text, n) != 1))
		*GN_APPEND(l->series, l->n_series, l->series_cap) = id;
	return id;
}

static uint32_t intern_column(struct loader *l, sqlite3_stmt *q, int column)
{
	const char *text = gn_db_string(q, column);

	return intern(l, text, strlen(text));
}

/* Add to the current read the @count consecutive values from the JSON string @first on. This takes one step
 * for each series that they belong to. */
static void add_members(struct loader *l, struct gn_json_span first, int64_t count)
{
	const char *text = first.text + 1;
	const size_t n = first.n - 2;
	char next[VALUE_MAX + 1];

	for (uint32_t id; count && (id = intern(l, text, n)); text = next) {
		const size_t i = GN_BISECT(k, 0, l->n_series, l->series[k] <= id);
		const int64_t after = i < l->n_series ? l->series[i] : (int64_t)l->h->n_texts + 1;
		const int64_t taken = GN_MIN(count, after - id), number = number_of(text, n) + taken;

		*GN_APPEND(l->members, l->n_members, l->members_cap) =
			(struct gn_text_range){ id, (uint32_t)(id + taken - 1) };
		if (count -= taken)
			snprintf(next, sizeof(next), "%.*s%0*d", (int)n - DIGITS, first.text + 1, DIGITS,
				 (int)number);
	}
}

static bool is_string(struct gn_json_span s)
{
	return s.text && *s.text == '"';
}

/* Take the members of a set from the JSON array @text. Return: whether it is valid. */
static bool read_members(struct loader *l, const char *text, struct gn_op *read)
{
	const struct gn_json_span array = gn_json_span_of(text, strlen(text));

	l->n_members = 0;
	for (struct gn_json_span item = { 0 }; gn_json_span_next(array, &item);) {
		struct gn_json_span first = { 0 }, last;

		if (is_string(item)) {
			add_members(l, item, 1);
			continue;
		}
		if (!gn_json_span_next(item, &first))
			return false;
		last = first;
		if (!gn_json_span_next(item, &last) || !is_string(first) || !is_string(last))
			return false;
		const int64_t span = distance(first.text + 1, first.n - 2, last.text + 1, last.n - 2);

		if (span < 0 || span > RANGE_MAX)
			return false;
		add_members(l, first, span + 1);
	}
	l->out_of_memory |= gn_history_set_members(l->h, read, l->members, l->n_members) != 0;
	return array.text && *array.text == '[';
}

static uint32_t intern_span(struct loader *l, struct gn_json_span s)
{
	return intern(l, s.text, s.n);
}

/* Take the steps of a transaction from the JSON array @text. A damaged step counts as a lost record. */
static void read_steps(struct loader *l, const char *text, struct gn_op *txn)
{
	const struct gn_json_span array = gn_json_span_of(text, strlen(text));

	l->h->incomplete |= !array.text;
	for (struct gn_json_span item = { 0 }; gn_json_span_next(array, &item);) {
		struct gn_json_span part = { 0 }, key = { 0 };
		const bool is_read = gn_json_span_next(item, &part) && gn_json_span_equals(part, "r");

		if (gn_json_span_next(item, &part))
			key = part;
		if (!key.text || !gn_json_span_next(item, &part)) {
			l->h->incomplete = true;
			continue;
		}
		struct gn_txn_step step = { intern_span(l, key), .value = is_read ? 0 : intern_span(l, part),
					    .function = is_read ? GN_OP_READ : GN_OP_APPEND };

		for (struct gn_json_span value = { 0 }; is_read && gn_json_span_next(part, &value);)
			l->out_of_memory |= gn_history_add_element(l->h, &step, intern_span(l, value)) != 0;
		l->out_of_memory |= gn_history_add_step(l->h, txn, &step) != 0;
	}
}

/* ---- rows ---- */

/* The times of every machine but the coordinator's were converted by estimates, which change during the run.
 */
static const char overview[] =
	"SELECT max(model), total(complete) < ifnull(max(instances), 1)"
	"  OR EXISTS (SELECT 1 FROM fidelity WHERE what = 'records_lost' AND value > 0), max(doubt),"
	" CASE WHEN max(replicas > 0 AND complete) THEN max(unread)"
	"  ELSE ifnull(max(unread), 'the final reads are incomplete') END,"
	" (SELECT max(error_ns) FROM clock WHERE machine IN (SELECT machine FROM node"
	"  WHERE id IN (SELECT node FROM client WHERE history = ?1))), max(replicas) = 1"
	" FROM client LEFT JOIN workload ON client = id WHERE history = ?1";

static int read_overview(sqlite3 *db, struct gn_row name, struct gn_past_history *p, struct gn_err *err)
{
	int r = 0;

	GN_EACH_ROW (q, db, overview, name, r, err) {
		for (enum gn_history_model m = 0; m <= GN_HISTORY_LIST_APPEND; m++)
			if (!strcmp(gn_models[m].name, gn_db_string(q, 0)))
				p->h.model = m;
		p->h.incomplete = sqlite3_column_int(q, 1);
		p->doubt = gn_strdup(gn_db_text(q, 2));
		p->unread = gn_strdup(gn_db_text(q, 3));
		p->h.clock_error = GN_MAX(gn_time_column(q, 4), (int64_t)0);
		p->has_one_replica = sqlite3_column_int(q, 5);
	}
	return r;
}

/* A session has the name of its node, unless several clients share that node. */
static const char sessions[] =
	"SELECT c.id, iif(count(*) OVER (PARTITION BY node) > 1, c.name || ' in ', '') || n.name"
	" FROM client AS c LEFT JOIN node AS n ON n.id = node WHERE history = ?1";

static int read_names(sqlite3 *db, struct gn_row name, struct loader *l, struct gn_err *err)
{
	int r = 0;

	GN_EACH_ROW (q, db, sessions, name, r, err)
		if ((uint64_t)sqlite3_column_int64(q, 0) < GN_ARRAY_LEN(l->sessions))
			l->sessions[sqlite3_column_int(q, 0)] = intern_column(l, q, 1);
	l->n_replicas = (size_t)gn_db_number(db, "SELECT count(*) FROM node", GN_NO_ARGS) + 1;
	l->replicas = gn_alloc(l->n_replicas, sizeof(*l->replicas));
	GN_EACH_ROW (q, db, "SELECT id, name FROM node", GN_NO_ARGS, r, err)
		if ((uint64_t)sqlite3_column_int64(q, 0) < l->n_replicas)
			l->replicas[sqlite3_column_int(q, 0)].name = intern_column(l, q, 1);
	return r;
}

/* A store is all that packets connect to the targets of a client that both reads and writes. A transaction
 * does both, and its column `reads` is NULL. The last column says whether a group of nodes spans several
 * stores, or a target belongs to none. */
static const char stores[] =
	"WITH RECURSIVE used AS (SELECT DISTINCT name, target, nullif(function, 'txn') = 'read' AS reads FROM operation"
	"  JOIN client ON id = client WHERE history = ?1 AND NOT final),"
	" edge(a, b) AS (SELECT src, dst FROM traffic UNION SELECT dst, src FROM traffic"
	"  UNION SELECT a.target, b.target FROM used AS a JOIN used AS b USING (name)),"
	" reached(name, node) AS (SELECT name, min(target) FROM used GROUP BY name HAVING count(DISTINCT reads) != 1"
	"  UNION SELECT name, b FROM reached JOIN edge ON a = node"
	"  WHERE b NOT IN (SELECT node FROM client EXCEPT SELECT target FROM used)),"
	" store AS (SELECT node, grp, min(reached.name) AS name FROM reached JOIN node ON id = node GROUP BY node)"
	" SELECT node, name, EXISTS (SELECT 1 FROM store GROUP BY ifnull(grp, node) HAVING count(DISTINCT name) > 1)"
	"  OR EXISTS (SELECT target FROM used EXCEPT SELECT node FROM store)"
	" FROM store WHERE (SELECT count(DISTINCT name) FROM store) > 1";

static void find_stores(sqlite3 *db, struct gn_row name, struct loader *l)
{
	static const char may_be_accidental[] =
		"SELECT count(DISTINCT name) > 1 AND EXISTS (SELECT 1 FROM traffic) AND NOT EXISTS"
		" (SELECT 1 FROM meta WHERE key = 'traffic_warning') FROM client WHERE history = ? AND history = model";

	if (!gn_db_number(db, may_be_accidental, name))
		return;
	GN_EACH_OPTIONAL_ROW (q, db, stores, name) {
		const uint64_t node = (uint64_t)sqlite3_column_int64(q, 0);

		l->p->stores = sqlite3_column_int(q, 2) || l->h->model != GN_HISTORY_REGISTER
				       ? GN_MIXED_STORES
				       : GN_SEPARATED_STORES;
		if (l->p->stores == GN_SEPARATED_STORES && node < l->n_replicas)
			l->replicas[node].store = intern_column(l, q, 1);
	}
}

static const char operations[] =
	"SELECT rowid, client, target, t_ns, until_ns, function, outcome, final, key, value, expected,"
	" (client, t_ns, ifnull(target, 0)) IN (SELECT client, t_ns, ifnull(target, 0) FROM audit)"
	" FROM operation WHERE" OF_HISTORY;

enum { ROW, CLIENT, TARGET, START, END, FUNCTION, OUTCOME, FINAL, KEY, VALUE, EXPECTED, IS_AUDIT };

/* Return the text "@what of @owner". */
static uint32_t intern_owned(struct loader *l, const char *what, uint32_t owner)
{
	GN_CLEANUP(gn_free_p)
	char *text = owner ? gn_format("%s of %s", what, gn_history_text(l->h, owner)) : NULL;

	return intern(l, text ?: what, strlen(text ?: what));
}

static void add_operation(struct loader *l, sqlite3_stmt *q)
{
	const uint64_t client = (uint64_t)sqlite3_column_int64(q, CLIENT),
		       node = (uint64_t)sqlite3_column_int64(q, TARGET);
	const size_t target = node < l->n_replicas ? node : 0;
	const char function = *gn_db_string(q, FUNCTION), outcome = *gn_db_string(q, OUTCOME);
	const bool is_set = l->h->model == GN_HISTORY_SET, is_audit = sqlite3_column_int(q, IS_AUDIT);
	const bool is_txn = gn_is_transactional(l->h->model);
	struct gn_op op = {
		.start = gn_time_column(q, START),
		.end = gn_time_column(q, END),
		.replica = l->replicas[target].name,
		.final = (uint16_t)sqlite3_column_int(q, FINAL),
		.function = is_txn	      ? GN_OP_TXN
			    : function == 'r' ? GN_OP_READ
			    : is_set	      ? GN_OP_ADD
			    : function == 'c' ? GN_OP_CAS
					      : GN_OP_WRITE,
		.outcome = outcome == 'o'   ? GN_OP_OK
			   : outcome == 'f' ? GN_OP_FAILED
			   : outcome == 'r' ? GN_OP_REJECTED
					    : GN_OP_UNKNOWN,
	};

	if (client >= GN_ARRAY_LEN(l->sessions) || (op.final && l->p->unread))
		return;
	/* The guarantees of the client's session do not extend to the targets that its audit visits. */
	op.session = is_audit ? intern_owned(l, "the audit", op.replica) : l->sessions[client];
	if (is_txn && op.final)
		op.session = intern_owned(l, "the final read", op.replica);
	if (!is_set && !is_txn) {
		op.key = intern_owned(l, gn_db_string(q, KEY), l->replicas[target].store);
		op.expected = op.function == GN_OP_CAS ? intern_column(l, q, EXPECTED) : GN_NO_TEXT;
	}
	if (is_txn)
		read_steps(l, gn_db_string(q, VALUE), &op);
	else if (!is_set || op.function == GN_OP_ADD)
		op.value = intern_column(l, q, VALUE);
	else if (op.outcome == GN_OP_OK && !read_members(l, gn_db_string(q, VALUE), &op))
		op.outcome = GN_OP_FAILED;
	if (op.outcome == GN_OP_OK)
		l->replicas[target].answered = GN_MAX(l->replicas[target].answered, op.final);
	l->out_of_memory |=
		gn_grow(&l->p->sources, l->h->n_ops, &l->p->sources_cap, sizeof(*l->p->sources)) ||
		gn_history_add(l->h, &op);
	if (!l->out_of_memory)
		l->p->sources[l->h->n_ops - 1] =
			(struct gn_operation_source){ sqlite3_column_int64(q, ROW), (int32_t)client,
						      (int32_t)target, is_audit };
}

/* The final reads go to replicas that the clients may never have used, and wait for them to catch up. */
static void drop_early_rounds(const struct loader *l)
{
	size_t kept = 0;

	for (size_t i = 0; i < l->h->n_ops; i++) {
		if (l->h->ops[i].final && l->h->ops[i].final < l->replicas[l->p->sources[i].target].answered)
			continue;
		l->p->sources[kept] = l->p->sources[i];
		l->h->ops[kept++] = l->h->ops[i];
	}
	l->h->n_ops = kept;
}

int gn_past_history_read(sqlite3 *db, const char *name, struct gn_past_history *ret, struct gn_err *err)
{
	GN_CLEANUP(loader_done) struct loader l = { .p = ret, .h = &ret->h };
	const struct gn_row args = GN_ROW(gn_text(name));

	*ret = (struct gn_past_history){ 0 };
	/* During a run, rows that are read after the overview can only make the history more complete. */
	int r = read_overview(db, args, ret, err);

	if (!r)
		r = read_names(db, args, &l, err);
	if (!r)
		find_stores(db, args, &l);
	/* In this order, the values of each client form one series. */
	if (ret->h.model == GN_HISTORY_SET)
		GN_EACH_ROW (q, db,
			     "SELECT value FROM operation WHERE function = 'add' AND" OF_HISTORY
			     " ORDER BY 1",
			     args, r, err)
			intern_column(&l, q, 0);
	GN_EACH_ROW (q, db, operations, args, r, err) {
		add_operation(&l, q);
		if (l.out_of_memory)
			return gn_fail(err, -ENOMEM, "out of memory");
	}
	if (!r)
		drop_early_rounds(&l);
	return r;
}

void gn_past_history_done(struct gn_past_history *p)
{
	gn_history_done(&p->h);
	free(p->sources);
	free(p->doubt);
	free(p->unread);
}
