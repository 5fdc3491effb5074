/* SPDX-License-Identifier: MIT */
/* Plans a client's exchange with PostgreSQL: the connection, and the statement with its parameters. */
#include <ctype.h>
#include <string.h>

#include "topo/programs/programs.h"

#define WORD "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_"

/* By default, PostgreSQL accepts 100 connections, and its operators need some of them. */
enum { CONNECTIONS_SHARED = 80 };

/* ---- statements ---- */

static size_t length_through(const char *text, size_t from, const char *end, size_t n)
{
	const char *found = memmem(text + from, strlen(text + from), end, n);

	return found ? (size_t)(found - text) + n : strlen(text);
}

/* Return the length of the comment that begins at @at, or 0. PostgreSQL's manual describes comments and
 * quoted text under "Lexical Structure". */
static size_t comment_length(const char *at)
{
	size_t n = 2;

	if (!strncmp(at, "--", 2))
		return strcspn(at, "\r\n");
	if (strncmp(at, "/*", 2))
		return 0;
	for (int depth = 1; at[n] && depth;) {
		const int change = !strncmp(at + n, "/*", 2) - !strncmp(at + n, "*/", 2);

		depth += change;
		n += change ? 2 : 1;
	}
	return n;
}

/* Return the length of the quoted text or the comment that begins at @at, or 0. */
static size_t quoted_length(const char *statement, const char *at)
{
	const size_t tag = *at == '$' ? 1 + strspn(at + 1, WORD) : 0;
	size_t n = 1;

	if (*at == '\'' && at > statement && toupper((unsigned char)at[-1]) == 'E') {
		while (at[n] && at[n] != '\'')
			n += at[n] == '\\' && at[n + 1] ? 2 : 1;
		return n + (at[n] != '\0');
	}
	if (*at == '\'' || *at == '"')
		return length_through(at, 1, at, 1);
	if (tag && at[tag] == '$')
		return length_through(at, tag + 1, at, tag + 1);
	return comment_length(at);
}

/* Return whether the @statement is a query or changes rows. Any other, such as CALL, may commit before it
 * fails. The server accepts only one statement with parameters, so its first keyword decides. */
static bool is_atomic(const char *statement)
{
	for (size_t n; (n = strspn(statement, " \t\r\n(") ?: comment_length(statement));)
		statement += n;
	GN_CLEANUP(gn_free_p) char *keyword = gn_strndup(statement, strspn(statement, WORD));

	for (char *c = keyword; *c; c++)
		*c = (char)toupper((unsigned char)*c);
	return gn_has_word("SELECT INSERT UPDATE DELETE MERGE UPSERT WITH VALUES TABLE", keyword);
}

/* Return whether the @n quoted bytes at @at contain one of the @variables, which the server would not see. */
static bool hides_variable(const char *at, size_t n, const char *variables)
{
	for (const char *end = at + n; (at = memchr(at, '$', (size_t)(end - at))); at++) {
		GN_CLEANUP(gn_free_p) char *name = gn_strndup(at + 1, strspn(at + 1, WORD));

		if (*name && gn_has_word(variables, name))
			return true;
	}
	return false;
}

/* Each occurrence of a variable is a parameter of its own, so that the server can infer its type. */
static void plan_statement(struct gn_planning *p, const struct gn_field *written, const char *variables,
			   struct gn_exchange_plan *ret)
{
	GN_CLEANUP(gn_free_p) char *all = gn_format("%s NAME IP INDEX", variables);
	const char **names = gn_arena_alloc(&p->arena, (GN_SQL_PARAMETERS_MAX + 1) * sizeof(*names));
	const size_t before = gn_diag_count(p->diag);
	const struct gn_location loc = written->at->loc;
	struct gn_string statement;
	FILE *f = gn_string_begin(&statement);
	unsigned n = 0;

	if (!written->text[strspn(written->text, " \t\r\n;")])
		gn_diag_error(p->diag, loc, "sql is empty; write a statement such as SELECT 1");
	for (const char *at = written->text; *at && gn_diag_count(p->diag) == before;) {
		const size_t quoted = quoted_length(written->text, at);

		if (hides_variable(at, quoted, all))
			gn_diag_error(
				p->diag, loc,
				"a variable in SQL is a parameter, which cannot stand within quotes or a "
				"comment; write VALUES ($VALUE) or 'text' || $VALUE");
		if (quoted || *at != '$') {
			fwrite(at, 1, GN_MAX(quoted, 1u), f);
			at += GN_MAX(quoted, 1u);
			continue;
		}
		const char *name = gn_arena_copy(&p->arena, at + 1, strspn(at + 1, WORD));

		if (!*name || !gn_has_word(all, name))
			gn_diag_error(
				p->diag, loc,
				"unknown variable \"$%.60s\" in sql; write $ and, without braces, one of: %s",
				name, all);
		else if (n == GN_SQL_PARAMETERS_MAX)
			gn_diag_error(p->diag, loc, "the statement has too many variables; the limit is %u",
				      n);
		else
			names[n++] = name;
		fprintf(f, "$%u", n);
		at += 1 + strlen(name);
	}
	GN_CLEANUP(gn_free_p) char *text = gn_string_finish(&statement);

	ret->text = ret->sql = written->text;
	ret->statement = gn_arena_copy(&p->arena, text, statement.n);
	ret->parameters = names;
	ret->is_atomic = is_atomic(written->text);
}

/* ---- the connection ---- */

static void plan_options(struct gn_planning *p, const struct gn_raw_database *raw,
			 struct gn_database_plan *ret)
{
	const struct gn_field *items = raw->connect.items;

	gn_planning_texts(p, &raw->connect, &ret->options, &ret->n_options);
	for (uint32_t i = 0; i < ret->n_options; i++) {
		const char *name = ret->options[i].name;

		if (gn_has_word("host hostaddr port user dbname password service", name))
			gn_value_error(p, items[i].at,
				       "connect cannot set %s; use the keys host, port, user, database and "
				       "password of postgres",
				       name);
		else if (!strcmp(name, "connect_timeout"))
			gn_value_error(
				p, items[i].at,
				"connect_timeout would have no effect; use the client's key \"timeout\"");
	}
}

void gn_planning_lists_table(struct gn_planning *p, struct gn_database_plan *database)
{
	size_t n = 0;

	while (database->setup[n])
		n++;
	const char **statements = gn_planning_copy(p, database->setup, n, n + 3, sizeof(*statements));

	statements[n] =
		"CREATE TABLE IF NOT EXISTS " GN_LISTS_TABLE " (key bigint PRIMARY KEY, list bigint[])";
	statements[n + 1] = "DELETE FROM " GN_LISTS_TABLE;
	database->setup = statements;
}

static struct gn_database_plan *plan_connection(struct gn_planning *p, const struct gn_raw_database *raw,
						const char *variables)
{
	struct gn_database_plan *ret = gn_arena_alloc(&p->arena, sizeof(*ret));

	*ret = (struct gn_database_plan){ .port = (uint16_t)raw->port.number,
					  .user = raw->user.text,
					  .database = raw->database.text,
					  .password = raw->password.text,
					  .connections = (uint32_t)raw->connections.number,
					  .shared = CONNECTIONS_SHARED,
					  .setup = gn_planning_words(p, &raw->setup),
					  .setup_timeout = raw->setup_timeout.number };
	ret->host = gn_planning_host(p, &raw->host, variables, &ret->server);
	plan_options(p, raw, ret);
	return ret;
}

const struct gn_exchange_planner gn_postgres_planner = { plan_statement, plan_connection };
