/* SPDX-License-Identifier: MIT */
/* Reads the schedule entries that a user entered by hand during a run. For results of versions up to 0.13,
 * they are rebuilt from the wording of the table `action`. */
#include "store/actions.h"

#include <string.h>

/* The manual actions of an old result, with their durations.
 * The table `fault` has the end of a cut, a partition or a "set". A "set" that others hid for a while
 * has a further row for each return, and in a result without that table, it ends at the next "reset".
 * Other faults are ended by their inverse action. A "heal" row that some cut or partition outlasts
 * only marks the end of one partition. */
static const char old_actions[] =
	"WITH sets AS (SELECT t_ns, detail LIKE '%by hand' AS manual FROM action WHERE what = 'set'),"
	" shown AS (SELECT t_ns, until_ns, title, max(iif(t_ns IN (SELECT t_ns FROM sets WHERE manual),"
	"   t_ns, NULL)) OVER (PARTITION BY title ORDER BY t_ns) AS began FROM fault WHERE what = 'set'"
	"   AND t_ns NOT IN (SELECT t_ns FROM sets WHERE NOT manual)),"
	" lasted AS (SELECT began, iif(count(until_ns) = count(*), max(until_ns) - began, 0) AS ns"
	"   FROM shown GROUP BY title, began)"
	" SELECT t_ns, what, coalesce(target, ''), detail, CASE what WHEN 'set' THEN coalesce("
	"  (SELECT ns FROM lasted WHERE began = a.t_ns),"
	"  (SELECT min(b.t_ns) - a.t_ns FROM action AS b WHERE b.what = 'reset'"
	"   AND b.target = a.target AND b.t_ns > a.t_ns AND b.detail LIKE '%by hand'"
	"   AND b.detail NOT LIKE '%by selector%')) ELSE (SELECT until_ns - f.t_ns FROM fault AS f"
	"   WHERE f.what = a.what AND f.t_ns = a.t_ns AND f.what IN ('cut', 'partition')) END"
	" FROM action AS a WHERE t_ns >= 0 AND what NOT IN ('reset', 'uncut', 'publish')"
	" AND NOT (what = 'heal' AND EXISTS (SELECT 1 FROM fault AS f WHERE f.t_ns <= a.t_ns"
	"   AND f.what IN ('cut', 'partition') AND coalesce(until_ns > a.t_ns, 1)))"
	" AND detail LIKE '%by hand' AND detail NOT LIKE '%no effect%'"
	" AND detail NOT LIKE '%by selector%' AND rowid NOT IN (SELECT action FROM action_outcome)"
	" ORDER BY t_ns, rowid";

/* Convert "delay 20ms, loss 5%; by hand" to ", delay: 20ms, loss: 5%". The detail can start with a direction,
 * such as "a_to_b: ", and a value can be a map. */
static void put_values(FILE *f, const char *detail)
{
	const bool one_way = !strncmp(detail, "a_to_b: ", 8) || !strncmp(detail, "b_to_a: ", 8);
	bool in_key = true;
	int depth = 0;

	fprintf(f, one_way ? ", %.8s{" : ", %.0s", detail);
	for (const char *c = detail + (one_way ? 8 : 0); *c && *c != ';'; c++) {
		depth += (*c == '{' || *c == '[') - (*c == '}' || *c == ']');
		if (*c == ' ' && !depth && c > detail && (in_key || c[-1] == ',')) {
			fputs(in_key ? ":" : "", f);
			in_key = !in_key;
		}
		fputc(*c, f);
	}
	fputs(one_way ? "}" : "", f);
}

/* Rebuild the schedule entry for a row of the table "action", such as "set: [n1, lan], delay: 20ms". */
static char *entry_of(const char *what, const char *target, const char *detail, long long duration)
{
	const char *middle = strstr(target, " - ");
	struct gn_string text;
	FILE *f = gn_string_begin(&text);

	if (!strcmp(what, "partition"))
		fprintf(f, "%s: %.*s", what, (int)strcspn(detail, ";"), detail);
	else if (!strcmp(what, "cut") && strrchr(detail, ']'))
		fprintf(f, "cut: %.*s], one_way: %s", (int)(strrchr(detail, ']') - detail), detail,
			strstr(detail, ", one way") ? "true" : "false");
	else if (!strcmp(what, "heal"))
		fputs("heal: true", f);
	else if (middle)
		fprintf(f, "%s: [%.*s, %s]", what, (int)(middle - target), target, middle + 3);
	else
		fprintf(f, "%s: %s", what, *target ? target : "network");
	if (!strcmp(what, "set"))
		put_values(f, detail);
	if (duration)
		fprintf(f, ", for: %lldns", duration);
	return gn_string_finish(&text);
}

int gn_run_manual_entries(sqlite3 *db, void (*take)(void *context, const struct gn_manual_entry *entry),
			  void *context, struct gn_err *err)
{
	int r = 0;

	GN_EACH_ROW (q, db, old_actions, GN_NO_ARGS, r, err) {
		const int64_t t = sqlite3_column_int64(q, 0);
		GN_CLEANUP(gn_free_p)
		char *text = entry_of(gn_db_text(q, 1), gn_db_text(q, 2), gn_db_text(q, 3),
				      sqlite3_column_int64(q, 4));

		take(context, &(struct gn_manual_entry){ text, t, t });
	}
	GN_EACH_ROW (q, db,
		     "SELECT text, planned_ns, t_ns FROM manual_entry"
		     " WHERE text IS NOT NULL AND min(planned_ns, t_ns) >= 0 ORDER BY rowid",
		     GN_NO_ARGS, r, err)
		take(context, &(struct gn_manual_entry){ gn_db_text(q, 0), sqlite3_column_int64(q, 1),
							 sqlite3_column_int64(q, 2) });
	return r;
}
