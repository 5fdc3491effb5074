/* SPDX-License-Identifier: MIT */
#include "store/membership/replay.h"

#include <inttypes.h>
#include <string.h>

#include "store/membership/belief_rows.h"
#include "store/reader.h"
#include "util/printable.h"

/* ---- members ---- */

/* Count the members and allocate the arrays. Return: 0; -EINVAL if there are no members; -Exxx. */
static int count_members(struct gn_replay *r, struct gn_err *err)
{
	GN_CLEANUP(gn_query_done_p) sqlite3_stmt *q = NULL;
	const int e =
		gn_db_select_one(r->db, "SELECT count(member), count(*) FROM node", GN_NO_ARGS, &q, err);

	if (e)
		return e;
	const int64_t members = sqlite3_column_int64(q, 0), nodes = sqlite3_column_int64(q, 1);

	if (members < 1)
		return gn_fail(err, -EINVAL, "the table \"node\" in run.db has no gossip members");
	r->names = calloc((size_t)members, sizeof(*r->names));
	r->absence = calloc((size_t)members, 1);
	r->part = calloc((size_t)members, sizeof(*r->part));
	r->members = malloc((size_t)nodes * sizeof(*r->members));
	if (!r->names || !r->absence || !r->part || !r->members)
		return gn_fail(err, -ENOMEM, "out of memory for %" PRId64 " nodes", nodes);
	memset(r->members, 0xff, (size_t)nodes * sizeof(*r->members));
	r->n = (uint32_t)members;
	r->n_nodes = (uint32_t)nodes;
	return 0;
}

static int read_members(struct gn_replay *r, struct gn_err *err)
{
	uint32_t found = 0;
	int e = count_members(r, err);

	if (!e && gn_beliefs_new(r->n, gn_run_meta_is(r->db, "join", NULL), &r->beliefs))
		e = gn_fail(err, -ENOMEM, "out of memory for the beliefs of %u members", r->n);
	GN_EACH_ROW (q, r->db, "SELECT id, member, name FROM node WHERE member NOT NULL AND name NOT NULL",
		     GN_NO_ARGS, e, err) {
		const int64_t id = sqlite3_column_int64(q, 0), member = sqlite3_column_int64(q, 1);

		if (id < 1 || id > r->n_nodes || member < 0 || member >= r->n || r->names[member])
			continue;
		r->members[id - 1] = (uint32_t)member;
		r->names[member] = gn_strdup(gn_db_text(q, 2));
		gn_make_printable(r->names[member]);
		found++;
	}
	return e || found == r->n
		       ? e
		       : gn_fail(err, -EINVAL,
				 "run.db is corrupt: some gossip members are missing from the table \"node\"");
}

/* ---- replaying rows ---- */

/* Step to the next row. After the last row, finalize *@q and set it to NULL. */
static int advance(sqlite3_stmt **q, struct gn_err *err)
{
	int e = 0;

	if (!gn_db_next(*q, &e, err))
		sqlite3_finalize(gn_steal_ptr(q));
	return e;
}

static int begin_table(struct gn_replay *r, const char *query, gn_time until, sqlite3_stmt **ret,
		       struct gn_err *err)
{
	int e = gn_db_select(r->db, query, GN_ROW(gn_integer((int64_t)GN_MIN(until, INT64_MAX))), ret, err);

	return e ? e : advance(ret, err);
}

static gn_time time_of(sqlite3_stmt *q)
{
	return q ? (gn_time)sqlite3_column_int64(q, 0) : GN_NEVER;
}

static uint32_t member_of(const struct gn_replay *r, sqlite3_stmt *q, int column)
{
	const int64_t id = sqlite3_column_int64(q, column);

	return id < 1 || id > r->n_nodes ? GN_NO_MEMBER : r->members[id - 1];
}

static int presence_of(const char *text)
{
	int now = GN_DEPARTED;

	while (now >= 0 && strcmp(text, gn_presence_name((enum gn_member_status)now)))
		now--;
	return now;
}

static int state_of(const char *text)
{
	int state = GN_LEFT;

	while (state >= 0 && strcmp(text, gn_state_name((enum gn_state)state)))
		state--;
	return state;
}

static enum gn_reason reason_of(const char *text)
{
	int why = GN_BY_EXCHANGE;

	while (why > 0 && strcmp(text, gn_reason_name((enum gn_reason)why)))
		why--;
	return (enum gn_reason)why;
}

static int replay_presence(struct gn_replay *r, struct gn_err *err)
{
	const uint32_t member = member_of(r, r->presence, 1);
	const int now = presence_of(gn_db_string(r->presence, 2));

	if (member == GN_NO_MEMBER || now < 0)
		return gn_fail(err, -EINVAL, "run.db is corrupt: the table \"presence\" has an invalid row");
	r->absence[member] = (uint8_t)now;
	r->part[member] = (uint32_t)sqlite3_column_int(r->presence, 3);
	gn_beliefs_presence(r->beliefs, r->t, member, (enum gn_member_status)now);
	return advance(&r->presence, err);
}

static int replay_belief(struct gn_replay *r, struct gn_err *err)
{
	const uint32_t observer = member_of(r, r->belief, 1), subject = member_of(r, r->belief, 2);
	const int state = state_of(gn_db_string(r->belief, 3));
	const struct gn_belief belief = {
		.subject = subject,
		.state = (enum gn_state)state,
		.why = reason_of(gn_db_string(r->belief, 5)),
		.incarnation = (uint32_t)sqlite3_column_int64(r->belief, 4),
	};

	if (observer == GN_NO_MEMBER || subject == GN_NO_MEMBER || subject == observer || state < 0)
		return gn_fail(err, -EINVAL, "run.db is corrupt: the table \"belief\" has an invalid row");
	gn_beliefs_change(r->beliefs, r->t, observer, &belief);
	return advance(&r->belief, err);
}

bool gn_replay_step(struct gn_replay *r, int *failed, struct gn_err *err)
{
	const gn_time t = GN_MIN(time_of(r->presence), time_of(r->belief));
	const bool changes = time_of(r->presence) == t;
	int e = 0;

	if (*failed || t == GN_NEVER)
		return false;
	r->t = t;
	while (!e && time_of(r->presence) == t)
		e = replay_presence(r, err);
	if (changes) {
		gn_beliefs_partition(r->beliefs, t, r->part);
		gn_beliefs_settle(r->beliefs);
	}
	while (!e && time_of(r->belief) == t)
		e = replay_belief(r, err);
	*failed = e;
	return !e;
}

/* ---- setup and cleanup ---- */

/* Check that the run recorded beliefs, and explain why not otherwise. */
static int check_has_beliefs(sqlite3 *db, struct gn_err *err)
{
	char kept[16], protocol[64];

	if (gn_run_meta(db, "beliefs", kept, sizeof(kept)) && !strcmp(kept, "all"))
		return 0;
	gn_run_meta(db, "protocol", protocol, sizeof(protocol));
	if (!strcmp(protocol, "none"))
		return gn_fail(err, -ENODATA,
			       "this run has no members, because no node ran a gossip protocol");
	return *kept ? gn_fail(err, -ENODATA,
			       "this run recorded no membership beliefs, because its topology has "
			       "\"log: coverage\"; remove that key and run it again")
		     : gn_fail(err, -ENODATA,
			       "the protocol %s keeps no membership table; use swim, or "
			       "memberlist with \"membership: true\"",
			       protocol);
}

int gn_replay_begin(sqlite3 *db, gn_time until, struct gn_replay *ret, struct gn_err *err)
{
	int r = check_has_beliefs(db, err);

	if (r)
		return r;
	ret->db = db;
	r = read_members(ret, err);
	if (!r)
		r = begin_table(ret,
				"SELECT t_ns, node, state, part FROM presence WHERE t_ns <= ?1"
				" ORDER BY t_ns, rowid",
				until, &ret->presence, err);
	/* A simulation writes its beliefs in time order. */
	const bool sorted = gn_run_meta_is(db, "backend", "sim");

	if (!r)
		r = begin_table(ret,
				sorted ? "SELECT t_ns, observer, subject, state, incarnation, why FROM belief"
					 " WHERE t_ns <= ?1 ORDER BY rowid"
				       : "SELECT t_ns, observer, subject, state, incarnation, why FROM belief"
					 " WHERE t_ns <= ?1 ORDER BY t_ns, rowid",
				until, &ret->belief, err);
	return r;
}

void gn_replay_done(struct gn_replay *r)
{
	for (uint32_t m = 0; r->names && m < r->n; m++)
		free(r->names[m]);
	free(r->names);
	free(r->absence);
	free(r->part);
	free(r->members);
	sqlite3_finalize(r->presence);
	sqlite3_finalize(r->belief);
	gn_beliefs_free(r->beliefs);
	*r = (struct gn_replay){ 0 };
}
