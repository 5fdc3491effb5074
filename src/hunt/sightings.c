/* SPDX-License-Identifier: MIT */
/* Reduces the rows of a run to the behavior of its programs. */
#include <ctype.h>
#include <string.h>

#include "hunt/behavior.h"
#include "report/explain/line_kinds.h"

enum { WORDS_MAX = 16, ROLE_MAX = 32, PHRASE_MIN = 4 };

/* The columns are those of enum column. What the programs do while the run stops them is left out. In virtual
 * time, a line has the time of the file operation that precedes it. */
static const char events[] =
	"SELECT source, node - 1, t_ns, text, detail, ifnull(grp, name) FROM ("
	" SELECT ?1 AS source, node, t_ns, line AS text, NULL AS detail FROM output"
	"  WHERE stream IN ('stdout', 'stderr')"
	" UNION ALL SELECT ?2, node, t_ns, value, name = (SELECT name FROM state_source AS s"
	"  WHERE s.node = state.node ORDER BY name NOT IN (SELECT name FROM state"
	"   JOIN state_source USING (node, name) WHERE value = leader), rowid) FROM state"
	" UNION ALL SELECT ?3, node, t_ns, path, what FROM file_operation"
	" UNION ALL SELECT ?4, node, t_ns, value, executable FROM code_coverage, json_each(reached)"
	" UNION ALL SELECT ?5, node, t_ns, message, hit AND (condition OR kind GLOB 'always*') FROM assertion"
	"  WHERE kind IN ('sometimes', 'reachable', 'always') OR hit AND condition)"
	" JOIN node ON id = node WHERE t_ns < ?6 OR source IN (?4, ?5)"
	" ORDER BY t_ns, source <> ?3, source";
enum column { SOURCE, NODE, TIME, TEXT, DETAIL, GROUP };

struct description {
	char text[GN_BEHAVIOR_TEXT], pattern[GN_DRAWN_PATTERN];
};

static void offer_pattern(struct description *d, const char *text, size_t n)
{
	char pattern[GN_DRAWN_PATTERN];

	snprintf(pattern, sizeof(pattern), "%.*s", (int)n, text);
	if (n < sizeof(pattern) && n > strlen(d->pattern) && gn_is_drawn_pattern(pattern))
		strcpy(d->pattern, pattern);
}

/* The pattern is the longest phrase that has no variable part. */
static void describe_line(const struct gn_name_hashes *names, const char *line, struct description *ret)
{
	const char *word, *phrase = NULL;
	size_t n, length = 0;

	for (int i = 0; i < WORDS_MAX && (word = gn_constant_word(names, line, &n)); i++, line = word + n) {
		if (length + n + 1 < sizeof(ret->text))
			length += (size_t)sprintf(ret->text + length, "%s%.*s", length ? " " : "", (int)n,
						  word);
		if (!phrase || word != line + 1 || *line != ' ')
			phrase = word + (*word == '+');
		if (word + n - phrase >= PHRASE_MIN)
			offer_pattern(ret, phrase, (size_t)(word + n - phrase));
	}
}

/* Each number or ID becomes a wildcard. Only a new file can fire a trigger on writes. */
static void describe_file(const char *what, const char *path, struct description *ret)
{
	char *const glob = ret->text + snprintf(ret->text, ROLE_MAX, "%.10s ", what), *end = glob;

	for (size_t n; *path; path += n) {
		for (n = 1; isalnum((unsigned char)*path) && isalnum((unsigned char)path[n]);)
			n++;
		if (n >= (size_t)(ret->text + sizeof(ret->text) - end))
			return;
		end = gn_is_number_or_id(path, n) ? stpcpy(end, "*") : mempcpy(end, path, n);
	}
	if (!strcmp(what, "create"))
		offer_pattern(ret, glob, (size_t)(end - glob));
}

struct reading {
	struct gn_behaviors run, *known;
	struct gn_name_hashes names;
	struct node_history {
		char role[ROLE_MAX];
		int64_t changed_files; /* when that last happened, or 0 */
		int64_t concluded;     /* the time of the last line if it closely followed that, or 0 */
		size_t conclusion;     /* the behavior of that line */
	} * nodes;
	struct occurrences {
		int64_t first;
		uint32_t conclusions;
	} * seen; /* by behavior */
	size_t n_seen, cap_seen;
	struct gn_rand random;
};

/* A line after a change of files counts as the conclusion of that step until another line follows closely. */
static void track_steps(struct reading *r, const struct gn_sighting *s, size_t behavior)
{
	struct node_history *n = &r->nodes[s->node];

	if (s->source == GN_FEEDBACK_FILES)
		n->changed_files = s->at;
	if (s->source != GN_FEEDBACK_OUTPUT)
		return;
	if (n->concluded && s->at - n->concluded <= GN_MOMENT_GAP)
		r->seen[n->conclusion].conclusions--;
	n->concluded = n->changed_files && s->at - n->changed_files <= GN_MOMENT_GAP ? s->at : 0;
	n->conclusion = behavior;
	r->seen[behavior].conclusions += n->concluded != 0;
}

/* A fault cannot meet what happens before time zero, so later occurrences are preferred as the example. */
static void add(struct reading *r, const struct gn_sighting *s)
{
	const struct gn_known_behavior *before =
		s->source == GN_FEEDBACK_COVERAGE ? gn_behaviors_find(r->known, s) : NULL;
	struct gn_known_behavior *b =
		before && gn_is_common_counter(before) ? NULL : gn_behaviors_find(&r->run, s);

	if (r->n_seen < r->run.n)
		*GN_APPEND(r->seen, r->n_seen, r->cap_seen) = (struct occurrences){ s->at, 0 };
	if (!b || !s->count || (before && b->example.count))
		return;
	track_steps(r, s, (size_t)(b - r->run.all));
	if (!b->example.count++ || b->example.at <= 0 || !gn_rand_below(&r->random, b->example.count))
		gn_behaviors_set_example(&r->run, b, s);
}

static void read_event(struct reading *r, sqlite3_stmt *q)
{
	const char *text = gn_db_string(q, TEXT);
	struct description d = { "", "" }, value = d;
	char role[GN_BEHAVIOR_TEXT];
	struct gn_sighting s = { (enum gn_feedback_source)sqlite3_column_int(q, SOURCE),
				 role,
				 d.text,
				 d.pattern,
				 1,
				 (uint32_t)sqlite3_column_int(q, NODE),
				 .at = sqlite3_column_int64(q, TIME) };
	char *state = r->nodes[s.node].role;

	snprintf(role, sizeof(role), "%s%s%s", gn_db_string(q, GROUP), *state ? " as " : "", state);
	if (s.source == GN_FEEDBACK_OUTPUT) {
		describe_line(&r->names, text, &d);
	} else if (s.source == GN_FEEDBACK_FILES) {
		describe_file(gn_db_string(q, DETAIL), text, &d);
	} else if (s.source == GN_FEEDBACK_STATES) {
		describe_line(&r->names, text, &value);
		if (*value.text)
			snprintf(d.text, sizeof(d.text), "becomes %.*s", ROLE_MAX, value.text);
		if (!strcmp(text, value.text))
			offer_pattern(&d, text, strlen(text));
		if (sqlite3_column_int(q, DETAIL))
			snprintf(state, ROLE_MAX, "%.*s", ROLE_MAX - 1, value.text);
	} else {
		s.text = text;
		s.role = s.source == GN_FEEDBACK_COVERAGE ? gn_db_string(q, DETAIL) : "";
		s.count = s.source == GN_FEEDBACK_COVERAGE || sqlite3_column_int(q, DETAIL);
	}
	if (*s.text)
		add(r, &s);
}

json_t *gn_sightings_read(const char *dir, struct gn_behaviors *known, struct gn_err *err)
{
	static const char counters[] =
		"SELECT sum(n) FROM (SELECT max(total) AS n FROM code_coverage GROUP BY executable)";
	GN_CLEANUP(gn_db_close_p) sqlite3 *db = NULL;
	int failed = gn_result_open(dir, &db, err);

	if (failed)
		return NULL;
	const int64_t nodes = gn_db_number(db, "SELECT max(id) FROM node", GN_NO_ARGS);
	struct reading r = { .known = known,
			     .names = gn_name_hashes_read(db),
			     .nodes = gn_alloc((size_t)nodes + 1, sizeof(*r.nodes)) };
	json_auto_t *list = json_array();

	gn_rand_init(&r.random, (uint64_t)gn_run_meta_int(db, "seed", 0), GN_RAND_MUTATION, 0);
	GN_EACH_ROW (q, db, events,
		     GN_ROW(gn_integer(GN_FEEDBACK_OUTPUT), gn_integer(GN_FEEDBACK_STATES),
			    gn_integer(GN_FEEDBACK_FILES), gn_integer(GN_FEEDBACK_COVERAGE),
			    gn_integer(GN_FEEDBACK_ASSERTIONS),
			    gn_integer(gn_run_meta_int(db, "ended_ns", 0))),
		     failed, err)
		if (sqlite3_column_int(q, NODE) >= 0)
			read_event(&r, q);
	for (size_t i = 0; i < r.run.n; i++) {
		struct gn_sighting *s = &r.run.all[i].example;

		s->concludes = 2 * r.seen[i].conclusions > s->count;
		json_array_append_new(list,
				      json_pack("[Io]", (json_int_t)r.seen[i].first, gn_sighting_to_json(s)));
	}
	gn_behaviors_done(&r.run);
	free(r.names.hashes);
	free(r.nodes);
	free(r.seen);
	return failed ? NULL
		      : json_pack("{sO sI sb}", "sightings", list, "counters",
				  (json_int_t)gn_db_number(db, counters, GN_NO_ARGS), "full", r.run.is_full);
}
