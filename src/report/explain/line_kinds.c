/* SPDX-License-Identifier: MIT */
/* Reduces each line of output to its kind: a hash of what remains without numbers, times, IDs, addresses and
 * node names. */
#include "report/explain/line_kinds.h"

#include <ctype.h>
#include <string.h>

#include "report/explain/steps.h"

#define CALENDAR "Mon Tue Wed Thu Fri Sat Sun Jan Feb Mar Apr May Jun Jul Aug Sep Oct Nov Dec"
enum { ID_LENGTH = 8 }; /* a word of this many hexadecimal or random letters is an ID */

static int compare_hashes(const void *a, const void *b)
{
	return memcmp(a, b, sizeof(uint64_t));
}

static bool is_in_word(char c)
{
	return isalnum((unsigned char)c) || c & 0x80;
}

/* Random letters have more capitals than a name in camel case. */
bool gn_is_number_or_id(const char *word, size_t n)
{
	size_t upper = 0, lower = 0;

	for (size_t i = 0; i < n; i++) {
		if (isdigit((unsigned char)word[i]))
			return true;
		upper += isupper((unsigned char)word[i]) != 0;
		lower += islower((unsigned char)word[i]) != 0;
	}
	return n >= ID_LENGTH && (strspn(word, "abcdefABCDEF") == n || (lower && 3 * upper > n));
}

static bool is_variable(const struct gn_name_hashes *names, const char *word, size_t n)
{
	const uint64_t h = gn_hash_bytes(GN_HASH_START, word, n);

	return (n == 3 && memmem(CALENDAR, strlen(CALENDAR), word, n)) || gn_is_number_or_id(word, n) ||
	       (names->n && bsearch(&h, names->hashes, names->n, sizeof(h), compare_hashes));
}

/* A word may have inner hyphens, like a UUID, and a sign, like "-sdown" in the log of Redis. Other
 * punctuation and the escape sequences of colors do not count. */
const char *gn_constant_word(const struct gn_name_hashes *names, const char *line, size_t *ret_length)
{
	for (size_t n; *line; line += n ?: 1) {
		for (n = 0;
		     is_in_word(line[n]) || (line[n] && strchr("+-", line[n]) && is_in_word(line[n + 1]));)
			n++;
		*ret_length = n;
		if (n && !is_variable(names, line, n))
			return line;
		if (!strncmp(line, "\033[", 2)) {
			n = 2 + strspn(line + 2, "0123456789;");
			n += line[n] == 'm';
		}
	}
	return NULL;
}

static int64_t kind_of(const struct gn_name_hashes *names, const char *line)
{
	uint64_t h = GN_HASH_START;

	for (size_t n = 0; (line = gn_constant_word(names, line, &n)); line += n)
		h = gn_hash_bytes(gn_hash_bytes(h, line, n), " ", 1);
	return (int64_t)h;
}

struct gn_name_hashes gn_name_hashes_read(sqlite3 *run)
{
	struct gn_name_hashes names = { 0 };

	GN_EACH_OPTIONAL_ROW (q, run, "SELECT name FROM node WHERE EXISTS (SELECT 1 FROM output)", GN_NO_ARGS)
		*GN_APPEND(names.hashes, names.n, names.cap) =
			gn_hash_bytes(GN_HASH_START, gn_db_string(q, 0), strlen(gn_db_string(q, 0)));
	if (names.n)
		qsort(names.hashes, names.n, sizeof(*names.hashes), compare_hashes);
	return names;
}

int64_t gn_explain_kind_of_line(sqlite3 *db, const char *line)
{
	const struct gn_name_hashes names = gn_name_hashes_read(db);
	const int64_t kind = kind_of(&names, line);

	free(names.hashes);
	return kind;
}

/* Execute @sql in @db with the row ID and the kind of each line of @run. */
static int classify(sqlite3 *run, sqlite3 *db, const char *sql, struct gn_err *err)
{
	GN_CLEANUP(gn_query_done_p) sqlite3_stmt *insert = NULL;
	struct gn_name_hashes names = gn_name_hashes_read(run);
	int r = gn_run_query(db, sql, &insert, err);

	GN_EACH_ROW (q, run, "SELECT rowid, line FROM output", GN_NO_ARGS, r, err) {
		const int64_t kind = kind_of(&names, gn_db_string(q, 1));

		r = gn_db_insert(insert, GN_ROW(gn_integer(sqlite3_column_int64(q, 0)), gn_integer(kind)),
				 err);
	}
	free(names.hashes);
	return r;
}

int gn_explain_classify_lines(sqlite3 *db, sqlite3 *baseline, struct gn_err *err)
{
	static const char tables[] =
		"DROP TABLE IF EXISTS temp.line_kind; CREATE TEMP TABLE line_kind(id INTEGER PRIMARY KEY, kind);"
		"DROP TABLE IF EXISTS temp.usual_kind; CREATE TEMP TABLE usual_kind(kind INTEGER PRIMARY KEY)";
	const int r =
		gn_db_script(db, tables, err) ?: classify(db, db, "INSERT INTO line_kind VALUES(?, ?)", err);

	return r || !baseline ? r
			      : classify(baseline, db, "INSERT OR IGNORE INTO usual_kind VALUES(?2)", err);
}
