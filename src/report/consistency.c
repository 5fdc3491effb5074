/* SPDX-License-Identifier: MIT */
/* Prints which consistency guarantees a history keeps or violates, with witnesses. The verdicts come from
 * run.db or, for a history from a file, directly from the checker. */
#include <inttypes.h>
#include <string.h>

#include "report/format.h"
#include "report/isolation.h"
#include "report/service.h"
#include "store/reader.h"

enum { HISTORIES_SHOWN = 10, CAUSES_SHOWN = 3, NAME_COLUMNS = 48, TEXT_COLUMNS = 480, LINE_COLUMNS = 100 };

struct verdicts {
	sqlite3 *db; /* or NULL, if the history belongs to no run */
	FILE *f;
	const char *history;
	char *prefix;	   /* of each line */
	int64_t staleness; /* the greatest, or 0 if the history has no times */
	struct {
		enum { ABSENT, HOLDS, VIOLATED, UNJUDGED } outcome;
		int64_t count;
		char *text;
	} of[GN_N_GUARANTEES];
};

static void verdicts_done(struct verdicts *v)
{
	for (size_t p = 0; p < GN_N_GUARANTEES; p++)
		free(v->of[p].text);
	free(v->prefix);
}

static char *prefix_for(const char *what, const char *name)
{
	return name ? gn_format("%s %s: ", what, GN_PRINTABLE(name, NAME_COLUMNS)) : gn_strdup("");
}

static int read_verdicts(struct verdicts *v, struct gn_err *err)
{
	int r = 0;

	v->staleness = gn_db_number(v->db, "SELECT max(staleness_ns) FROM anomaly WHERE history = ?",
				    GN_ROW(gn_text(v->history)));
	for (size_t p = 0; p < GN_N_GUARANTEES; p++) {
		GN_EACH_ROW (
			q, v->db,
			"SELECT outcome, count, text FROM consistency WHERE history = ? AND property = ? LIMIT 1",
			GN_ROW(gn_text(v->history), gn_text(gn_guarantees[p].name)), r, err) {
			const char outcome = *gn_db_string(q, 0);

			v->of[p].outcome = outcome == 'h' ? HOLDS : outcome == 'v' ? VIOLATED : UNJUDGED;
			v->of[p].count = sqlite3_column_int64(q, 1);
			v->of[p].text = gn_printable(gn_db_string(q, 2), TEXT_COLUMNS);
		}
	}
	return r;
}

/* Print @text indented, and break it after a clause where it would exceed a line. */
static void print_witness(FILE *f, const char *text)
{
	for (size_t n; *text; text += n + (text[n] == ' ')) {
		n = strlen(text);
		for (size_t i = 1, end = n; end > LINE_COLUMNS && i < end && (i < LINE_COLUMNS || n == end);
		     i++)
			if (text[i] == ' ' && strchr(",;:.", text[i - 1]))
				n = i;
		fprintf(f, "  %.*s\n", (int)n, text);
	}
}

/* Print the faults behind the anomalies of @p, unless none is known. */
static void print_causes(const struct verdicts *v, enum gn_guarantee p)
{
	static const char sql[] =
		"SELECT count(*), title, f.t_ns, count(*) OVER () FROM anomaly LEFT JOIN fault AS f ON f.id = fault"
		" WHERE history = ? AND kind = ? GROUP BY fault ORDER BY fault IS NULL, 1 DESC, 3";
	int n = 0;

	GN_EACH_OPTIONAL_ROW (q, v->db, sql, GN_ROW(gn_text(v->history), gn_text(gn_guarantees[p].anomaly))) {
		if (gn_db_is_null(q, 1))
			break;
		if (n == CAUSES_SHOWN) {
			fputs(" and more", v->f);
			break;
		}
		fputs(n++ ? ", " : "; ", v->f);
		if (sqlite3_column_int(q, 3) > 1)
			fprintf(v->f, "%s ", gn_db_string(q, 0));
		fprintf(v->f, "due to %s at %.2f s", GN_PRINTABLE(gn_db_text(q, 1), NAME_COLUMNS),
			sqlite3_column_double(q, 2) / GN_SEC);
	}
}

static void print_count(const struct verdicts *v, enum gn_guarantee p)
{
	fprintf(v->f, "%" PRId64 " %s", v->of[p].count,
		v->of[p].count == 1 ? gn_guarantees[p].one : gn_guarantees[p].many);
	if (p == GN_GUARANTEE_NO_STALE_READS && v->staleness)
		fprintf(v->f, ", by up to %s", GN_DURATION(v->staleness));
}

/* Stale reads break all of the first four properties, so one witness is enough for them. */
static void print_violations(const struct verdicts *v)
{
	const enum gn_guarantee stale = GN_GUARANTEE_NO_STALE_READS;
	const bool has_stale = v->of[stale].count, is_register = v->of[GN_GUARANTEE_LINEARIZABLE].outcome;

	if (has_stale) {
		fprintf(v->f, "%s%s", v->prefix, is_register ? "not linearizable: " : "");
		print_count(v, stale);
		for (enum gn_guarantee p = GN_GUARANTEE_READ_YOUR_WRITES; p < stale; p++) {
			if (v->of[p].count) {
				fputs("; ", v->f);
				print_count(v, p);
			}
		}
		fputc('\n', v->f);
		print_witness(v->f, v->of[stale].text);
	}
	for (enum gn_guarantee p = has_stale ? stale + 1 : 0; p < GN_N_GUARANTEES; p++) {
		bool is_repeated = false;

		if (!v->of[p].count)
			continue;
		fputs(v->prefix, v->f);
		if (p == GN_GUARANTEE_CONVERGED && !is_register)
			fputs("the replicas have diverged", v->f);
		else
			print_count(v, p);
		if (v->db)
			print_causes(v, p);
		fputc('\n', v->f);
		for (enum gn_guarantee later = p + 1; later < GN_N_GUARANTEES; later++)
			is_repeated |= v->of[later].count && !strcmp(v->of[later].text, v->of[p].text);
		print_witness(v->f, is_repeated ? "" : v->of[p].text);
	}
}

/* Return the property whose words also stand for @p if they hold. */
static enum gn_guarantee covered_by(const struct verdicts *v, enum gn_guarantee p)
{
	if (v->of[GN_GUARANTEE_LINEARIZABLE].outcome)
		return p == GN_GUARANTEE_CONVERGED ? p : GN_GUARANTEE_LINEARIZABLE;
	if (v->of[p].outcome != HOLDS)
		return p;
	return p == GN_GUARANTEE_NO_FLICKER   ? GN_GUARANTEE_NO_STALE_READS
	       : p == GN_GUARANTEE_NO_REVOKED ? GN_GUARANTEE_NO_LOST
	       : p == GN_GUARANTEE_NO_REFUSED ? GN_GUARANTEE_NO_INVENTED
					      : p;
}

/* Print the properties that hold, and the first that cannot be judged. Return: whether there is one. */
static bool print_rest(const struct verdicts *v)
{
	enum gn_guarantee unjudged = GN_N_GUARANTEES;
	int n = 0, n_unjudged = 0, n_all = 0;

	for (enum gn_guarantee p = 0; p < GN_N_GUARANTEES; p++) {
		if (!v->of[p].outcome || (covered_by(v, p) != p && v->of[covered_by(v, p)].outcome == HOLDS))
			continue;
		n_all++;
		if (v->of[p].outcome == HOLDS && n++)
			fprintf(v->f, ", %s", gn_guarantees[p].holds);
		else if (v->of[p].outcome == HOLDS)
			fprintf(v->f, "%sholds: %s", v->prefix, gn_guarantees[p].holds);
		if (v->of[p].outcome == UNJUDGED && !n_unjudged++)
			unjudged = p;
	}
	fputs(n ? "\n" : "", v->f);
	if (n_unjudged == n_all && n_all)
		fprintf(v->f, "%sconsistency cannot be judged: %s\n", v->prefix, v->of[unjudged].text);
	else if (n_unjudged)
		fprintf(v->f, "%s\"%s\"%s cannot be judged: %s\n", v->prefix, gn_guarantees[unjudged].holds,
			n_unjudged > 1 ? " and other properties" : "", v->of[unjudged].text);
	return n_unjudged;
}

int gn_consistency_print(sqlite3 *db, FILE *f, struct gn_err *err)
{
	static const char sql[] = "SELECT history, count(*) OVER () FROM consistency GROUP BY history"
				  " ORDER BY sum(count) = 0, min(rowid)";
	int n = 0, r = 0;

	GN_EACH_ROW (q, db, sql, GN_NO_ARGS, r, err) {
		if (n++ == HISTORIES_SHOWN) {
			fprintf(f, "  and %d more histories; see the table consistency\n",
				sqlite3_column_int(q, 1) - HISTORIES_SHOWN);
			break;
		}
		GN_CLEANUP(verdicts_done)
		struct verdicts v = { db, f, gn_db_string(q, 0),
				      .prefix = prefix_for("history", sqlite3_column_int(q, 1) > 1
									      ? gn_db_string(q, 0)
									      : NULL) };

		r = read_verdicts(&v, err);
		if (r)
			break;
		if (v.of[GN_GUARANTEE_READ_COMMITTED].outcome) {
			gn_isolation_print(db, v.history, v.prefix, f);
			continue;
		}
		print_violations(&v);
		print_rest(&v);
	}
	return r;
}

static bool has_two_final_readers(const struct gn_history *h)
{
	const struct gn_op *first = NULL;

	for (const struct gn_op *op = h->ops; op < h->ops + h->n_ops; op++) {
		first = first ?: op->final ? op : NULL;
		if (op->final && gn_op_replica(op) != gn_op_replica(first))
			return true;
	}
	return false;
}

/* Say how the file was understood. */
static void print_contents(const struct verdicts *v, const struct gn_history *h)
{
	GN_CLEANUP(gn_free_p) bool *is_key = gn_alloc(h->n_texts + 1, sizeof(*is_key));
	size_t n[GN_OP_UNKNOWN + 1] = { 0 }, keys = 0;

	for (const struct gn_op *op = h->ops; op < h->ops + h->n_ops; op++) {
		n[op->outcome]++;
		keys += !is_key[op->key];
		is_key[op->key] = true;
	}
	fprintf(v->f, "%soperations on %zu %s%s: %zu succeeded, %zu failed, %zu unknown\n", v->prefix, keys,
		gn_models[h->model].name, keys == 1 ? "" : "s", n[GN_OP_OK],
		n[GN_OP_FAILED] + n[GN_OP_REJECTED], n[GN_OP_UNKNOWN]);
}

/* Return whether a value that nobody wrote could be what the registers held at the start. */
static bool lacks_initial_value(const struct gn_history *h, const struct gn_findings *f)
{
	const bool is_read = f->of[GN_GUARANTEE_NO_INVENTED].count;
	const struct gn_finding *of = &f->of[is_read ? GN_GUARANTEE_NO_INVENTED : GN_GUARANTEE_LINEARIZABLE];

	if (!of->count || h->initial || h->model == GN_HISTORY_SET ||
	    !(is_read || gn_is_baseless_cas(h, &f->anomalies[of->example])))
		return false;
	const struct gn_op *read = &h->ops[f->anomalies[of->example].op];

	for (const struct gn_op *op = h->ops; op < h->ops + h->n_ops; op++)
		if (op->key == read->key && op->function != GN_OP_READ && op->outcome == GN_OP_OK &&
		    op->end < read->start)
			return false;
	return true;
}

enum gn_finding_outcome gn_consistency_judge(const struct gn_history *h, const char *name, FILE *f)
{
	GN_CLEANUP(verdicts_done) struct verdicts v = { .f = f, .prefix = prefix_for("set", name) };
	GN_CLEANUP(gn_findings_done) struct gn_findings findings;

	gn_history_check(h, GN_SEARCH_BUDGET, &findings);
	for (enum gn_guarantee p = 0; p < GN_N_GUARANTEES; p++) {
		const struct gn_finding *of = &findings.of[p];

		if (!gn_guarantee_applies(p, h->model) ||
		    (p == GN_GUARANTEE_CONVERGED && !has_two_final_readers(h)))
			continue;
		/* Jepsen often reads a set only once. */
		if (p == GN_GUARANTEE_NO_FLICKER && of->outcome == GN_FINDING_UNJUDGED)
			continue;
		v.of[p].outcome = of->count ? VIOLATED : of->outcome == GN_FINDING_HOLDS ? HOLDS : UNJUDGED;
		v.of[p].count = (int64_t)of->count;
		v.of[p].text = gn_printable(of->text ?: "", TEXT_COLUMNS);
		if (of->count && p == GN_GUARANTEE_NO_STALE_READS && !h->unit)
			v.staleness = findings.anomalies[of->example].staleness;
	}
	print_contents(&v, h);
	print_violations(&v);
	if (lacks_initial_value(h, &findings))
		fputs("If the registers began with that value, give it with --initial.\n", f);
	const bool is_unjudged = print_rest(&v);

	return findings.n_anomalies ? GN_FINDING_VIOLATED
	       : is_unjudged	    ? GN_FINDING_UNJUDGED
				    : GN_FINDING_HOLDS;
}
