/* SPDX-License-Identifier: MIT */
#include "report/isolation.h"

#include <ctype.h>
#include <string.h>

#include "history/transactions/isolation.h"
#include "util/printable.h"

/* Print @count anomalies like @a, and the lines of their @witness. */
static void print_anomalies(const struct gn_txn_finding *a, size_t count, char *witness, FILE *f)
{
	GN_CLEANUP(gn_free_p) char *title = gn_txn_finding_title(a, count != 1);

	fprintf(f, "%zu %s\n", count, title);
	for (const char *line; (line = strsep(&witness, "\n")) && *line;)
		fprintf(f, "  %s\n", line);
}

/* Print the weakest of the levels that are ruled out, or the strongest of those that hold. */
static void print_levels(const enum gn_finding_outcome *outcomes, enum gn_finding_outcome which,
			 const char *prefix, FILE *f)
{
	const bool holds = which == GN_FINDING_HOLDS;
	size_t n = 0, shown = 0;

	for (enum gn_level l = 0; l < GN_N_LEVELS; l++) {
		bool is_implied = outcomes[l] != which;

		for (enum gn_level other = 0; other < GN_N_LEVELS; other++) {
			const enum gn_level weak = holds ? l : other, strong = holds ? other : l;

			is_implied |=
				outcomes[other] == which && weak < strong &&
				gn_isolation_includes(gn_levels[strong].promise, gn_levels[weak].promise);
		}
		n += outcomes[l] == which;
		if (!is_implied && !shown++)
			fprintf(f, "%s%s: %s", prefix, holds ? "holds" : "ruled out", gn_levels[l].name);
		else if (!is_implied)
			fprintf(f, ", %s", gn_levels[l].name);
	}
	if (n)
		fprintf(f, "%s\n",
			n == shown ? ""
			: holds	   ? ", and all weaker levels"
				   : ", and all stronger levels");
}

/* @doubt: why the weakest of the unjudged levels is so. */
static void print_outcomes(const enum gn_finding_outcome *outcomes, const char *doubt, const char *prefix,
			   FILE *f)
{
	enum gn_level unjudged = 0;

	print_levels(outcomes, GN_FINDING_VIOLATED, prefix, f);
	print_levels(outcomes, GN_FINDING_HOLDS, prefix, f);
	while (unjudged < GN_N_LEVELS && outcomes[unjudged] != GN_FINDING_UNJUDGED)
		unjudged++;
	if (unjudged < GN_N_LEVELS)
		fprintf(f, "%s%s cannot be judged: %s\n", prefix,
			unjudged ? gn_levels[unjudged].name : "isolation", doubt);
}

/* ---- a run ---- */

/* Return the sentences in the @text of a row of the table anomaly as lines, to free(). */
static char *witness_lines(const char *text)
{
	char *lines = gn_format("%s.", strstr(text, ": ") ? strstr(text, ": ") + 2 : text);

	gn_make_printable(lines);
	for (char *end = lines; (end = strstr(end, ". ")); end++)
		end[1] = isupper((unsigned char)end[2]) ? '\n' : ' ';
	return lines;
}

void gn_isolation_print(sqlite3 *db, const char *history, const char *prefix, FILE *f)
{
	/* The example is the one that the table consistency quotes, or else the shortest. */
	static const char anomalies[] =
		"SELECT count(*) OVER (), text FROM anomaly WHERE history = ? AND kind = ? || ?"
		" ORDER BY text IS NULL, text NOT IN (SELECT text FROM consistency WHERE count), length(text) LIMIT 1";
	enum gn_finding_outcome outcomes[GN_N_LEVELS] = { GN_FINDING_UNJUDGED };
	GN_CLEANUP(gn_free_p) char *doubt = NULL;

	for (size_t i = 0; i < GN_N_TXN_TALLIES; i++) {
		const struct gn_txn_finding a = { i % GN_N_TXN_ANOMALIES, .order = i / GN_N_TXN_ANOMALIES };

		GN_EACH_OPTIONAL_ROW (q, db, anomalies,
				      GN_ROW(gn_text(history), gn_text(gn_txn_anomalies[a.kind].name),
					     gn_text(gn_txn_orders[a.order].suffix))) {
			GN_CLEANUP(gn_free_p) char *witness = witness_lines(gn_db_string(q, 1));

			fputs(prefix, f);
			print_anomalies(&a, (size_t)sqlite3_column_int64(q, 0), witness, f);
		}
	}
	for (enum gn_level l = 0; l < GN_N_LEVELS; l++) {
		GN_EACH_OPTIONAL_ROW (
			q, db, "SELECT outcome, text FROM consistency WHERE history = ? AND property = ?",
			GN_ROW(gn_text(history), gn_text(gn_levels[l].name))) {
			const char outcome = *gn_db_string(q, 0);

			outcomes[l] = outcome == 'h'   ? GN_FINDING_HOLDS
				      : outcome == 'v' ? GN_FINDING_VIOLATED
						       : GN_FINDING_UNJUDGED;
			if (!doubt && outcomes[l] == GN_FINDING_UNJUDGED)
				gn_make_printable(doubt = gn_strdup(gn_db_string(q, 1)));
		}
	}
	print_outcomes(outcomes, doubt ?: "its outcome is missing", prefix, f);
}

/* ---- a file ---- */

static void print_contents(const struct gn_history *h, FILE *f)
{
	GN_CLEANUP(gn_free_p) bool *is_key = gn_alloc(h->n_texts + 1, sizeof(*is_key));
	size_t n[GN_OP_UNKNOWN + 1] = { 0 }, keys = 0;

	for (const struct gn_op *op = h->ops; op < h->ops + h->n_ops; op++)
		n[op->outcome]++;
	for (size_t i = 0; i < h->n_steps; i++) {
		keys += !is_key[h->steps[i].key];
		is_key[h->steps[i].key] = true;
	}
	fprintf(f, "transactions on %zu %s%s: %zu committed, %zu aborted, %zu unknown\n", keys,
		h->model == GN_HISTORY_LIST_APPEND ? "list" : "register", keys == 1 ? "" : "s", n[GN_OP_OK],
		n[GN_OP_FAILED], n[GN_OP_UNKNOWN]);
}

enum gn_finding_outcome gn_isolation_judge(const struct gn_history *h, enum gn_level promised, FILE *f)
{
	GN_CLEANUP(gn_txn_findings_done) struct gn_txn_findings found = { 0 };
	struct gn_txn_tally tallies[GN_N_TXN_TALLIES] = { 0 };
	enum gn_finding_outcome outcomes[GN_N_LEVELS];

	gn_transactions_check(h, &found);
	gn_txn_findings_tally(&found, tallies);
	print_contents(h, f);
	for (enum gn_level l = 0; l < GN_N_LEVELS; l++)
		outcomes[l] = found.doubt ? GN_FINDING_UNJUDGED : GN_FINDING_HOLDS;
	for (const struct gn_txn_tally *t = tallies; t < tallies + GN_N_TXN_TALLIES; t++) {
		if (!t->count)
			continue;
		GN_CLEANUP(gn_free_p) char *witness = gn_txn_finding_text(h, &found, t->example);

		for (enum gn_level l = 0; l < GN_N_LEVELS; l++)
			outcomes[l] = gn_rules_out(t->example, l) ? GN_FINDING_VIOLATED : outcomes[l];
		fprintf(f, "%s %s: ", gn_rules_out(t->example, promised) ? "not" : "allowed by",
			gn_levels[promised].name);
		print_anomalies(t->example, t->count, witness, f);
	}
	print_outcomes(outcomes, found.doubt, "", f);
	if (h->model == GN_HISTORY_RW_REGISTER && outcomes[GN_LEVEL_SNAPSHOT] == GN_FINDING_HOLDS)
		fputs("Registers hide a part of the order of their versions; lists can show more anomalies.\n",
		      f);
	return outcomes[promised];
}
