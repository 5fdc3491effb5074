/* SPDX-License-Identifier: MIT */
/* `gossipnet members`: prints the true state of each member at a given time, and the other members'
 * beliefs about it. */
#include <string.h>

#include "report/format.h"
#include "report/report.h"
#include "store/membership/belief_rows.h"
#include "store/membership/replay.h"
#include "store/reader.h"

enum {
	BELIEFS = GN_LEFT + 2, /* the membership states, preceded by "unknown" */
	MAX_IDENTICAL = 20,    /* if more members than this have identical lines, they are merged */
	LINES_MAX = 100,
	NAMES_SHOWN = 10,
};

static const char *const belief_names[BELIEFS] = { "unknown", "alive", "suspect", "dead", "left" };

struct line {
	uint32_t member;
	char *text;
	uint32_t n; /* number of members that this line covers; 0 if merged into another line */
};

/* A group of members with consecutive numbers below @end. */
struct group {
	char *name;
	uint32_t end;
};

struct table {
	struct gn_replay run;
	struct group *groups;
	size_t n_groups, cap_groups;
	const struct gn_members_options *wanted;
	gn_time at;
	uint32_t of; /* the observer whose beliefs are shown, or GN_NO_MEMBER for all */
	bool so_far; /* the run has no end time, so the latest known state is shown */
	bool partitioned;
	struct line *lines;
	uint32_t n_lines;
};

static int truth_width(const struct table *t)
{
	return t->partitioned ? (int)sizeof("paused, part 1") - 1 : (int)sizeof("paused") - 1;
}

static void table_done(struct table *t)
{
	for (uint32_t m = 0; m < t->n_lines; m++)
		free(t->lines[m].text);
	free(t->lines);
	for (size_t i = 0; i < t->n_groups; i++)
		free(t->groups[i].name);
	free(t->groups);
	gn_replay_done(&t->run);
}

/* ---- one member ---- */

/* Selects the observers of a subject. Paused and dead members do not count as observers. */
struct side {
	uint32_t subject;
	bool across; /* observers on the other sides of a partition, instead of the subject's side */
};

static bool is_observer(const struct table *t, uint32_t observer, const struct side *side)
{
	const bool across = t->run.part[observer] != t->run.part[side->subject];

	return observer != side->subject && t->run.absence[observer] == GN_PRESENT && across == side->across;
}

static int belief(const struct table *t, uint32_t observer, uint32_t subject)
{
	return gn_beliefs_of(t->run.beliefs, observer, subject) + 1;
}

/* A comma-separated list of names, truncated unless @all is set. */
struct names {
	FILE *f;
	bool all;
	uint32_t shown, left;
};

static void add_name(struct names *names, const char *name, uint32_t members)
{
	if (names->shown < NAMES_SHOWN || names->all)
		fprintf(names->f, "%s %s", names->shown++ ? "," : "", name);
	else
		names->left += members;
}

/* Print the observers that hold the belief @held. If all observers in a group hold it, print the group's
 * name. */
static void print_holders(const struct table *t, FILE *f, const struct side *side, int held)
{
	struct names names = { .f = f, .all = t->wanted->all };
	uint32_t o = 0;

	for (size_t g = 0; g < t->n_groups; g++) {
		const uint32_t first = o, end = t->groups[g].end;
		uint32_t holders = 0, others = 0;

		for (; o < end; o++)
			if (is_observer(t, o, side)) {
				holders += belief(t, o, side->subject) == held;
				others += belief(t, o, side->subject) != held;
			}
		if (holders > 1 && !others && !names.all) {
			add_name(&names, t->groups[g].name, holders);
			continue;
		}
		for (uint32_t m = first; holders && m < end; m++)
			if (is_observer(t, m, side) && belief(t, m, side->subject) == held)
				add_name(&names, t->run.names[m], 1);
	}
	if (names.left)
		fprintf(f, " and %u more", names.left);
}

/* Print the most common belief, then the observers that disagree. */
static void print_side(const struct table *t, FILE *f, const struct side *side)
{
	uint32_t counts[BELIEFS] = { 0 }, all = 0;
	int most = GN_ALIVE + 1;

	for (uint32_t o = 0; o < t->run.n; o++)
		if (is_observer(t, o, side)) {
			counts[belief(t, o, side->subject)]++;
			all++;
		}
	for (int i = 0; i < BELIEFS; i++)
		if (counts[i] > counts[most])
			most = i;
	fprintf(f, "%s%s", side->across ? "; across: " : "", all ? belief_names[most] : "-");
	for (int i = 0; i < BELIEFS; i++) {
		if (i == most || !counts[i])
			continue;
		fprintf(f, "; %s for %u of %u:", belief_names[i], counts[i], all);
		print_holders(t, f, side, i);
	}
}

static void print_beliefs(const struct table *t, FILE *f, uint32_t subject)
{
	print_side(t, f, &(struct side){ subject, false });
	if (t->partitioned)
		print_side(t, f, &(struct side){ subject, true });
}

static char *describe(const struct table *t, uint32_t member)
{
	struct gn_string text;
	FILE *f = gn_string_begin(&text);
	char truth[32];

	snprintf(truth, sizeof(truth), t->partitioned ? "%s, part %u" : "%s",
		 gn_presence_name((enum gn_member_status)t->run.absence[member]), t->run.part[member]);
	fprintf(f, "%-*s  ", truth_width(t), truth);
	if (t->of == GN_NO_MEMBER)
		print_beliefs(t, f, member);
	else
		fputs(belief_names[belief(t, t->of, member)], f);
	return gn_string_finish(&text);
}

/* ---- all members ---- */

static int by_text(const void *a, const void *b)
{
	const struct line *x = a, *y = b;
	const int order = strcmp(x->text, y->text);

	return order ? order : (x->member > y->member) - (x->member < y->member);
}

/* Merged lines sort last. */
static int by_place(const void *a, const void *b)
{
	const struct line *x = a, *y = b;

	return (x->n > 1) != (y->n > 1) ? (x->n > 1) - (y->n > 1)
					: (x->member > y->member) - (x->member < y->member);
}

/* Merge large sets of identical lines. */
static void merge_identical(struct line *lines, uint32_t n)
{
	uint32_t alike;

	qsort(lines, n, sizeof(*lines), by_text);
	for (uint32_t i = 0; i < n; i += alike) {
		for (alike = 1; i + alike < n && !strcmp(lines[i].text, lines[i + alike].text);)
			alike++;
		for (uint32_t k = 0; alike > MAX_IDENTICAL && k < alike; k++)
			lines[i + k].n = k ? 0 : alike;
	}
	qsort(lines, n, sizeof(*lines), by_place);
}

static void make_lines(struct table *t)
{
	t->lines = gn_alloc(t->run.n, sizeof(*t->lines));
	for (uint32_t m = 0; m < t->run.n; m++)
		if (m != t->of)
			t->lines[t->n_lines++] = (struct line){ .member = m, .text = describe(t, m), .n = 1 };
	if (!t->wanted->all)
		merge_identical(t->lines, t->n_lines);
}

static const char *name_of(const struct table *t, const struct line *line, char many[32])
{
	snprintf(many, 32, line->n == t->n_lines ? "all %u" : "%u others", line->n);
	return line->n > 1 ? many : t->run.names[line->member];
}

static void print_header(const struct table *t, FILE *f, int width)
{
	uint32_t present = 0;

	for (uint32_t m = 0; m < t->run.n; m++)
		present += t->run.absence[m] == GN_PRESENT;
	fprintf(f, "%s%s, %u of %u members are there", t->so_far ? "so far" : "after ",
		t->so_far ? "" : GN_DURATION((int64_t)t->at), present, t->run.n);
	if (t->of != GN_NO_MEMBER && t->run.absence[t->of] != GN_PRESENT)
		fprintf(f, "; %s is %s, and these were its last beliefs", t->run.names[t->of],
			gn_presence_name((enum gn_member_status)t->run.absence[t->of]));
	fputc('\n', f);
	fprintf(f, "%-*s  %-*s  %s%s%s\n", width, "node", truth_width(t), "is", "taken for",
		t->of == GN_NO_MEMBER ? "" : " by ", t->of == GN_NO_MEMBER ? "" : t->run.names[t->of]);
}

static void print_lines(const struct table *t, FILE *f)
{
	uint32_t shown = 0, left = 0;
	char many[32];
	int width = 4;

	for (uint32_t i = 0; i < t->n_lines; i++)
		if (t->lines[i].n)
			width = GN_MAX(width, (int)strlen(name_of(t, &t->lines[i], many)));
	print_header(t, f, width);
	for (uint32_t i = 0; i < t->n_lines; i++) {
		const struct line *line = &t->lines[i];

		if (line->n > 1 || (line->n && (t->wanted->all || shown++ < LINES_MAX)))
			fprintf(f, "%-*s  %s\n", width, name_of(t, line, many), line->text);
		else
			left += line->n;
	}
	if (left)
		fprintf(f, "and %u more; use -v to show all\n", left);
}

/* ---- reading run.db ---- */

static int read_groups(struct table *t, sqlite3 *db, struct gn_err *err)
{
	static const char sql[] = "SELECT coalesce(grp, '?'), count(*) FROM node WHERE member IS NOT NULL"
				  " GROUP BY grp ORDER BY min(member)";
	uint32_t end = 0;
	int r = 0;

	GN_EACH_ROW (q, db, sql, GN_NO_ARGS, r, err) {
		end += GN_MIN((uint32_t)sqlite3_column_int64(q, 1), t->run.n - end);
		*GN_APPEND(t->groups, t->n_groups, t->cap_groups) =
			(struct group){ gn_printable(gn_db_text(q, 0), SIZE_MAX), end };
	}
	return r;
}

static const char *member_name(const void *context, size_t i)
{
	const struct gn_replay *run = context;

	return i < run->n ? run->names[i] : NULL;
}

static int find_member(struct table *t, struct gn_err *err)
{
	const char *name = t->wanted->of;

	t->of = GN_NO_MEMBER;
	if (!name)
		return 0;
	for (uint32_t m = 0; m < t->run.n; m++)
		if (!strcmp(t->run.names[m], name))
			t->of = m;
	if (t->of != GN_NO_MEMBER)
		return 0;
	const char *near = gn_nearest(name, member_name, &t->run);

	return gn_fail(err, -EINVAL, "--of %s: no such member%s%s%s", name, near ? "; did you mean " : "",
		       near ? near : "", near ? "?" : "");
}

/* Return the time of the last membership record in ns, for a run that has no end time. */
static int64_t latest(sqlite3 *db)
{
	return gn_db_number(db,
			    "SELECT max(coalesce((SELECT max(t_ns) FROM presence), 0),"
			    " coalesce((SELECT max(t_ns) FROM belief), 0))",
			    GN_NO_ARGS);
}

/* Determine the time to display: the requested time, or the end of the run. A run that is in progress or
 * was killed has no end time. */
static int find_time(struct table *t, sqlite3 *db, struct gn_err *err)
{
	const int64_t ended = gn_run_meta_int(db, "ended_ns", -1);

	t->at = t->wanted->at;
	if (ended < 0)
		t->so_far = t->at == GN_NEVER || t->at > (gn_time)latest(db);
	else if (t->at == GN_NEVER)
		t->at = (gn_time)ended;
	else if (t->at > (gn_time)ended)
		return gn_fail(err, -EINVAL, "the time given with --at is too late: the run ended after %s",
			       GN_DURATION(ended));
	return 0;
}

static int replay(struct table *t, sqlite3 *db, struct gn_err *err)
{
	int r = gn_replay_begin(db, t->wanted->at, &t->run, err);

	if (!r)
		r = find_member(t, err);
	while (gn_replay_step(&t->run, &r, err))
		continue;
	return r ? r : find_time(t, db, err);
}

int gn_members_print(const char *path, const struct gn_members_options *wanted, FILE *f, struct gn_err *err)
{
	GN_CLEANUP(gn_db_close_p) sqlite3 *db = NULL;
	GN_CLEANUP(table_done) struct table t = { .wanted = wanted };
	int r = gn_run_open(path, &db, err);

	if (r)
		return r;
	/* Use one transaction, to get a consistent snapshot of a run in progress. */
	sqlite3_exec(db, "BEGIN", NULL, NULL, NULL);
	r = replay(&t, db, err);
	if (!r)
		r = read_groups(&t, db, err);
	if (r)
		return r;
	for (uint32_t m = 0; m < t.run.n; m++)
		t.partitioned |= t.run.part[m] != 0;
	make_lines(&t);
	print_lines(&t, f);
	return 0;
}
