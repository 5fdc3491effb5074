/* SPDX-License-Identifier: MIT */
/*
 * Exchanges with PostgreSQL, through libpq's asynchronous interface. Each is one transaction, on a connection
 * from the pool of its server: either the user's statement, or the steps that gossipnet has generated.
 *
 * A server may not notice that a client has left while a statement waits, as for a lock or a standby. The
 * connection of a statement that timed out therefore keeps its place in the pool until the server answers.
 * Otherwise, the client would soon use up all of the server's connections.
 */
#include <inttypes.h>
#include <libpq-fe.h>
#include <linux/sockios.h>
#include <net/if.h>
#include <netdb.h>
#include <netinet/tcp.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/queue.h>

#include "live/node/exchange/lookup.h"
#include "live/node/exchange/transport.h"
#include "util/json_span.h"
#include "util/library.h"

#define NO_FILE "/nonexistent/gossipnet"

/* While a server accepts no connection, attempts are this far apart even if the pool is full of them. */
#define ATTEMPT_INTERVAL    (20 * GN_MSEC)
#define AUTHENTICATION_TIME (5 * GN_SEC) /* that an accepted connection gets in addition to the timeout */

/* For so many timeouts after a failure, a queue is the server's backlog and not a sign of a small pool. */
enum { BACKLOG_TIMEOUTS = 5 };

enum {
	BOOLEAN_TYPE = 16,
	TEXT_TYPE = 25,
	VARCHAR_TYPE = 1043,
	VOID_TYPE = 2278
}; /* in the catalog pg_type */

/* clang-format off */
#define PQ_FUNCTIONS(F) \
	F(PQclear) F(PQcmdStatus) F(PQcmdTuples) F(PQconnectPoll) F(PQconnectStartParams) F(PQconsumeInput) \
	F(PQerrorMessage) F(PQfinish) F(PQflush) F(PQftype) F(PQgetResult) F(PQgetisnull) F(PQgetvalue) \
	F(PQhostaddr) F(PQisBusy) F(PQnfields) F(PQntuples) F(PQresultErrorField) F(PQresultStatus) \
	F(PQsendQuery) F(PQsendQueryParams) F(PQsetNoticeReceiver) F(PQsetnonblocking) F(PQsocket) F(PQstatus) \
	F(PQtransactionStatus)
/* clang-format on */
static struct {
	PQ_FUNCTIONS(GN_FUNCTION)
} pq;

enum state { RESOLVING, CONNECTING, AUTHENTICATING, IDLE, BUSY, ABANDONED, STATES };

struct connection {
	struct gn_descriptor d; /* the lookup while RESOLVING, and then libpq's socket */
	struct server *server;
	LIST_ENTRY(connection) link;
	PGconn *pg;
	enum state state;
	gn_time opened;		       /* or when libpq turned to its current address */
	gn_time ready;		       /* when the login ended; 0 once it has carried a statement */
	bool has_alternatives;	       /* libpq has several addresses */
	struct sql_exchange *exchange; /* while BUSY */
};

struct address {
	char text[INET6_ADDRSTRLEN + IF_NAMESIZE];
};

struct server {
	struct server *next;
	struct pool *pool;
	struct gn_host_addresses fixed; /* none if each new connection needs a DNS lookup */
	LIST_HEAD(connection_list, connection) connections;
	uint32_t count[STATES];
	LIST_HEAD(sql_exchange_list, sql_exchange) waiting; /* for a connection, the latest first */
	uint32_t n_waiting;
	/* The addresses at which an attempt has expired, the latest last. New connections leave them out,
	 * unless the others have failed. */
	struct address silent[GN_HOST_ADDRESSES_MAX];
	unsigned n_silent;
	bool others_failed;
	gn_time attempted, succeeded, failed;
	struct gn_timer dispatch;
	char host[];
};

struct pool {
	struct gn_session *s;
	struct gn_event_loop *loop;
	const struct gn_database_plan *plan;
	uint32_t connections; /* the most to one server */
	struct server *servers;
	uint64_t cas_text; /* the hash of the first text that a cas has returned, or 0 */
	bool has_inserted; /* an INSERT of a value has reported a row */
};

struct sql_exchange {
	struct gn_transfer e;
	struct server *server;
	LIST_ENTRY(sql_exchange) link; /* while it waits, which it does unless it has @c */
	struct connection *c;
	char *parameters[GN_SQL_PARAMETERS_MAX];
	int n_parameters;
	bool is_read, is_cas, is_uncertain;
	/* The statements of a generated transaction, each followed by a NUL, and the one sent last. */
	struct gn_string script;
	const char *current;
};

static int load(struct gn_err *err)
{
	return pq.PQtransactionStatus
		       ? 0
		       : gn_library_load(GN_FILE_libpq, PQ_FUNCTIONS(GN_FUNCTION_NAME), &pq, err);
}

/* ---- the pool ---- */

static void set_state(struct connection *c, enum state state)
{
	c->server->count[c->state]--;
	c->server->count[c->state = state]++;
}

/* The pool changes only from the event loop, so that no callback runs within another. */
static void schedule_dispatch(struct server *server)
{
	if (server->n_waiting && !server->dispatch.serial)
		gn_timer_set(server->pool->loop, &server->dispatch, 0);
}

/* Call this with 0 before libpq may close or replace its socket. */
static void watch(struct connection *c, uint32_t events)
{
	if (events && c->pg)
		c->d.fd = pq.PQsocket(c->pg);
	gn_descriptor_watch(c->server->pool->loop, &c->d, events);
}

/* With @on, have the kernel end a connection whose server has lost it or is unreachable for a few seconds. */
static void probe(const struct connection *c, bool on)
{
	const int fd = pq.PQsocket(c->pg), timeout_ms = on ? 3000 : 0;

	setsockopt(fd, IPPROTO_TCP, TCP_KEEPIDLE, &(int){ 1 }, sizeof(int));
	setsockopt(fd, IPPROTO_TCP, TCP_KEEPINTVL, &(int){ 1 }, sizeof(int));
	setsockopt(fd, IPPROTO_TCP, TCP_USER_TIMEOUT, &timeout_ms, sizeof(int));
	setsockopt(fd, SOL_SOCKET, SO_KEEPALIVE, &(int){ on }, sizeof(int));
}

static void close_connection(struct connection *c)
{
	LIST_REMOVE(c, link);
	c->server->count[c->state]--;
	c->server->pool->s->connecting -= c->state < IDLE;
	schedule_dispatch(c->server);
	watch(c, 0);
	if (c->pg)
		pq.PQfinish(c->pg);
	else
		gn_close_p(&c->d.fd);
	free(c);
}

/* Close the connections in @state that were opened before @time. */
static void close_all(struct server *server, enum state state, gn_time time)
{
	for (struct connection *c = LIST_FIRST(&server->connections), *next; c && server->count[state];
	     c = next) {
		next = LIST_NEXT(c, link);
		if (c->state == state && c->opened < time)
			close_connection(c);
	}
}

/* Return the number of connections that the server knows of. */
static uint32_t count_accepted(const struct server *s)
{
	return s->count[AUTHENTICATING] + s->count[IDLE] + s->count[BUSY] + s->count[ABANDONED];
}

static void join_queue(struct sql_exchange *q)
{
	LIST_INSERT_HEAD(&q->server->waiting, q, link);
	q->server->n_waiting++;
	schedule_dispatch(q->server);
}

static void leave_queue(struct sql_exchange *q)
{
	LIST_REMOVE(q, link);
	q->server->n_waiting--;
}

/* ---- results ---- */

/* libpq reports the cause only as text, such as: connection to server at ... failed: Connection refused. */
static void fail_connection(struct gn_transfer *e, const char *message)
{
	static const int known[] = { ECONNREFUSED, EHOSTUNREACH, ENETUNREACH,  ETIMEDOUT,
				     EMFILE,	   ENFILE,	 EADDRNOTAVAIL };
	const char *fatal = strstr(message, "FATAL:  "), *failed = strstr(message, "failed: ");
	const char *cause = fatal    ? fatal + strlen("FATAL:  ")
			    : failed ? failed + strlen("failed: ")
				     : message;

	for (size_t i = 0; !fatal && !e->result.outcome && i < GN_ARRAY_LEN(known); i++)
		if (strstr(message, strerror(known[i])))
			gn_exchange_fail_errno(e, known[i]);
	gn_exchange_fail(e, e->sent ? GN_REPLY_RESET : GN_REPLY_REFUSED, "%.*s", (int)strcspn(cause, "\n"),
			 cause);
}

/* Return whether an error with this SQLSTATE proves that the transaction was rolled back (PostgreSQL's
 * manual, "Error Codes"). In a distributed database, errors of the connection (08), the system (53, 58, XX)
 * and the operator (57, which includes timeouts) may come after the commit, and 40003 says so. */
static bool is_definite(const char *state)
{
	const char class[] = { state[0], state[1], '\0' };

	return gn_has_word("0A 21 22 23 25 27 28 3D 3F 42 44 54 55 P0", class) ||
	       gn_has_word("40001 40002 40P01", state);
}

/* If the wait for a synchronous standby is cancelled, the statement succeeds with only a warning. */
static void on_notice(void *context, const PGresult *notice)
{
	struct sql_exchange *q = ((struct connection *)context)->exchange;
	const char *function = pq.PQresultErrorField(notice, PG_DIAG_SOURCE_FUNCTION);

	if (!q || !function || strcmp(function, "SyncRepWaitForLSN"))
		return;
	q->is_uncertain = true;
	gn_exchange_fail(&q->e, GN_REPLY_ERROR, "committed only locally: %s",
			 pq.PQresultErrorField(notice, PG_DIAG_MESSAGE_PRIMARY));
}

static void take_error(struct sql_exchange *q, const PGresult *result)
{
	const char *state = pq.PQresultErrorField(result, PG_DIAG_SQLSTATE);

	if (!state || strlen(state) != 5) {
		fail_connection(&q->e, pq.PQerrorMessage(q->c->pg));
		return;
	}
	q->e.result.no_effect = !q->is_uncertain && is_definite(state);
	gn_exchange_fail(&q->e, gn_has_word("40001 40P01", state) ? GN_REPLY_ABORTED : GN_REPLY_ERROR,
			 "%s: %s", state, pq.PQresultErrorField(result, PG_DIAG_MESSAGE_PRIMARY));
}

/* A statement that cannot express its operation would make a healthy service look broken. */
static void refuse_statement(struct sql_exchange *q, const char *why)
{
	gn_session_fail(q->server->pool->s, "%s", why);
	gn_exchange_fail_locally(&q->e, why);
}

/* Return whether the results of a cas vary in a text that echoes no parameter, such as "ok" or "conflict". */
static bool reports_in_text(struct sql_exchange *q, const PGresult *result)
{
	if (pq.PQntuples(result) != 1 || pq.PQnfields(result) != 1 ||
	    (pq.PQftype(result, 0) != TEXT_TYPE && pq.PQftype(result, 0) != VARCHAR_TYPE))
		return false;
	const char *text = pq.PQgetvalue(result, 0, 0);
	const uint64_t hash = gn_hash_bytes(0, text, strlen(text));
	uint64_t *first = &q->server->pool->cas_text;

	for (int i = 0; i < q->n_parameters; i++)
		if (q->parameters[i] && *q->parameters[i] && strstr(text, q->parameters[i]))
			return false;
	*first = *first ?: hash;
	return hash != *first;
}

/* A cas has failed its comparison if it has no row, or if a function has returned false or 0. A function
 * without a result must raise an error instead. */
static void take_comparison(struct sql_exchange *q, PGresult *result)
{
	const bool selects_row = !strcmp(pq.PQcmdStatus(result), "SELECT 1");
	const int n = selects_row ? pq.PQnfields(result) : 0;
	int nulls = 0, falses = 0;

	for (int i = 0; i < n; i++) {
		nulls += pq.PQgetisnull(result, 0, i) && pq.PQftype(result, i) != VOID_TYPE;
		falses += (n == 1 || pq.PQftype(result, i) == BOOLEAN_TYPE) &&
			  gn_has_word("f false 0", pq.PQgetvalue(result, 0, i));
	}
	if (n && nulls == n)
		refuse_statement(q, "the SQL of its cas has selected NULL, which may mean success or failure;"
				    " select true or false, as in SELECT coalesce(..., false)");
	else if (!selects_row && pq.PQntuples(result) == 1 && pq.PQnfields(result) == 1 &&
		 pq.PQftype(result, 0) == BOOLEAN_TYPE && !strcmp(pq.PQgetvalue(result, 0, 0), "f"))
		refuse_statement(
			q,
			"the SQL of its cas has changed a row and returned false; compare in its WHERE clause");
	else if (n > 1 && falses)
		refuse_statement(
			q, "the SQL of its cas has selected false among several columns; select one column");
	else if (!falses && reports_in_text(q, result))
		refuse_statement(
			q,
			"the SQL of its cas returns various texts, which may mean success or failure; select true or false");
	else
		q->e.result.rejected = falses || !strcmp(pq.PQcmdTuples(result), "0");
}

/* An INSERT also reports no row if a trigger or a rule has stored that row elsewhere. */
static void take_change(struct sql_exchange *q, const char *tag, bool has_changed)
{
	struct pool *pool = q->server->pool;
	const bool inserts = !strncmp(tag, "INSERT", strlen("INSERT"));

	if (has_changed)
		pool->has_inserted |= inserts;
	else if (inserts && !pool->has_inserted)
		refuse_statement(
			q,
			"its first INSERT reports no row; if a trigger stores it, write WITH i AS (INSERT ...) SELECT 1");
	else
		gn_exchange_fail(&q->e, GN_REPLY_UNEXPECTED, "the statement changed no row (%s)", tag);
}

static void take_result(struct sql_exchange *q, PGresult *result)
{
	const ExecStatusType status = pq.PQresultStatus(result);
	const char *rows = pq.PQcmdTuples(result), *tag = pq.PQcmdStatus(result);
	struct gn_transfer *e = &q->e;

	if (status == PGRES_FATAL_ERROR || status == PGRES_BAD_RESPONSE)
		take_error(q, result);
	else if (status != PGRES_COMMAND_OK && status != PGRES_TUPLES_OK)
		refuse_statement(q, "its SQL is empty or a COPY; write a statement that returns a result");
	else if (q->is_read && pq.PQnfields(result) != 1)
		refuse_statement(q, "the SQL of its read must return exactly one column");
	else if (q->is_cas && !*rows)
		refuse_statement(q, "the SQL of its cas must report a number of rows, as UPDATE does");
	else if (q->is_cas)
		take_comparison(q, result);
	else if (strncmp(tag, "SELECT", strlen("SELECT")) && gn_exchange_uses(e->x->o.plan, "VALUE"))
		take_change(q, tag, strcmp(rows, "0"));
	for (int row = 0; row < pq.PQntuples(result); row++) {
		for (int column = 0; column < pq.PQnfields(result); column++) {
			char *text = pq.PQgetvalue(result, row, column);

			for (char *c = text; (c = strchr(c, '\n'));)
				*c = ' ';
			if (!pq.PQgetisnull(result, row, column))
				gn_exchange_receive_value(e, text, strlen(text));
		}
	}
}

/* Return: whether the exchange is over. The commit follows the statement's result and may fail, so success
 * needs the server's final message. */
static bool receive(struct sql_exchange *q)
{
	PGconn *pg = q->c->pg;
	const int unsent = pq.PQflush(pg);
	const bool is_open = pq.PQconsumeInput(pg) && unsent >= 0;

	while (!q->e.result.local && !pq.PQisBusy(pg)) {
		PGresult *result = pq.PQgetResult(pg);

		if (!result)
			break;
		take_result(q, result);
		pq.PQclear(result);
	}
	if (!is_open || pq.PQstatus(pg) != CONNECTION_OK) {
		fail_connection(&q->e, pq.PQerrorMessage(pg));
	} else if (!q->e.result.local && pq.PQisBusy(pg)) {
		watch(q->c, unsent ? EPOLLIN | EPOLLOUT : EPOLLIN);
		return false;
	} else if (!q->e.result.outcome && pq.PQtransactionStatus(pg) != PQTRANS_IDLE && !q->current) {
		refuse_statement(
			q, "its SQL left a transaction open; each statement is a transaction of its own");
	}
	return true;
}

/* ---- generated transactions ---- */

static const char commit[] = "COMMIT", rollback[] = "ROLLBACK";

/* If the client is cut off, the server must release the locks of its transaction in the end. */
static void write_script(struct sql_exchange *q, const char *text)
{
	const struct gn_json_span steps = gn_json_span_of(text, strlen(text));
	FILE *f = gn_string_begin(&q->script);

	fprintf(f, "BEGIN ISOLATION LEVEL %s; SET LOCAL idle_in_transaction_session_timeout = %" PRIu64 "%c",
		q->e.x->o.plan->isolation, 2 * GN_MAX(q->server->pool->s->timeout, GN_SEC) / GN_MSEC, '\0');
	for (struct gn_json_span step = { NULL, 0 }; gn_json_span_next(steps, &step); fputc('\0', f)) {
		struct gn_json_span item = { NULL, 0 }, parts[3];

		for (size_t i = 0; i < GN_ARRAY_LEN(parts) && gn_json_span_next(step, &item); i++)
			parts[i] = item;
		if (gn_json_span_equals(parts[0], "r"))
			fprintf(f,
				"SELECT coalesce((SELECT to_json(list) FROM " GN_LISTS_TABLE
				" WHERE key = %" PRIu64 "), '[]')",
				gn_json_span_natural(parts[1]));
		else
			fprintf(f,
				"INSERT INTO " GN_LISTS_TABLE " AS t VALUES (%" PRIu64 ", '{%" PRIu64 "}')"
				" ON CONFLICT (key) DO UPDATE SET list = t.list || excluded.list",
				gn_json_span_natural(parts[1]), gn_json_span_natural(parts[2]));
	}
	fputs(commit, f);
	gn_string_finish(&q->script);
}

static bool may_have_committed(const struct sql_exchange *q)
{
	return !q->script.text || (q->current && !strcmp(q->current, commit));
}

/* Advance to the next statement of an open transaction. Return: whether there is one. */
static bool advance_script(struct sql_exchange *q)
{
	const PGTransactionStatusType status = pq.PQtransactionStatus(q->c->pg);

	if (may_have_committed(q) || q->current == rollback ||
	    (status != PQTRANS_INTRANS && status != PQTRANS_INERROR))
		return false;
	q->current = q->e.result.outcome ? rollback : q->current + strlen(q->current) + 1;
	return true;
}

/* Send the statement of @q on its connection, which has nothing else in progress. */
static void send_statement(struct sql_exchange *q)
{
	const struct gn_exchange_plan *plan = q->e.x->o.plan;
	PGconn *pg = q->c->pg;
	const int unsent =
		!(plan->parameters ? pq.PQsendQueryParams(pg, plan->statement, q->n_parameters, NULL,
							  (const char *const *)q->parameters, NULL, NULL, 0)
				   : pq.PQsendQuery(pg, q->current ?: plan->statement))
			? -1
			: pq.PQflush(pg);

	if (unsent < 0) {
		fail_connection(&q->e, pq.PQerrorMessage(pg));
		gn_exchange_finish(&q->e);
	} else {
		watch(q->c, unsent ? EPOLLIN | EPOLLOUT : EPOLLIN);
	}
}

/* ---- connecting ---- */

static PGconn *start_connecting(const struct gn_database_plan *plan, const char *host, const char *address)
{
	char port[8];
	/* The user's files must not affect a run, and Kerberos would block. */
	const struct gn_named_text fixed[] = {
		{ "dbname", plan->database },
		{ "host", host },
		{ "hostaddr", address },
		{ "port", port },
		{ "user", plan->user },
		{ "password", plan->password },
		{ "application_name", "gossipnet" },
		{ "gssencmode", "disable" },
		{ "passfile", NO_FILE },
		{ "sslcert", NO_FILE },
		{ "sslrootcert", NO_FILE },
		{ "sslcrl", NO_FILE },
	};
	const size_t n = GN_ARRAY_LEN(fixed) + plan->n_options;
	GN_CLEANUP(gn_free_p) const char **names = gn_alloc(n + 1, sizeof(*names));
	GN_CLEANUP(gn_free_p) const char **values = gn_alloc(n + 1, sizeof(*values));

	snprintf(port, sizeof(port), "%u", plan->port);
	for (size_t i = 0; i < n; i++) {
		const struct gn_named_text *option =
			i < GN_ARRAY_LEN(fixed) ? &fixed[i] : &plan->options[i - GN_ARRAY_LEN(fixed)];

		names[i] = option->name;
		values[i] = option->text;
	}
	PGconn *pg = pq.PQconnectStartParams(names, values, false);

	if (!pg)
		gn_out_of_memory();
	return pg;
}

/* Return the time before which an attempt to connect says nothing about the requests that wait now. */
static gn_time expiry(const struct server *server)
{
	const gn_time now = gn_now(), age = GN_MAX(server->pool->s->timeout, GN_SEC);

	return now > age ? now - age : 0;
}

/* Return whether @address was silent, and forget that. */
static bool forget_silence(struct server *s, const char *address)
{
	const unsigned n = s->n_silent;

	s->n_silent = 0;
	for (unsigned i = 0; i < n; i++)
		if (strcmp(s->silent[i].text, address))
			s->silent[s->n_silent++] = s->silent[i];
	return s->n_silent < n;
}

/* libpq's asynchronous interface ignores connect_timeout, and would wait at a silent address for ever. */
static void give_up_silent_addresses(struct server *s)
{
	const gn_time expired = expiry(s);

	for (struct connection *c = LIST_FIRST(&s->connections), *next; c; c = next) {
		next = LIST_NEXT(c, link);
		if ((c->state != CONNECTING && c->state != AUTHENTICATING) || c->opened >= expired)
			continue;
		if (!forget_silence(s, pq.PQhostaddr(c->pg)))
			s->others_failed = false;
		s->n_silent -= s->n_silent == GN_ARRAY_LEN(s->silent);
		snprintf(s->silent[s->n_silent++].text, sizeof(s->silent->text), "%s", pq.PQhostaddr(c->pg));
		if (c->state == CONNECTING || c->opened + AUTHENTICATION_TIME < expired ||
		    (c->has_alternatives && !s->others_failed))
			close_connection(c);
	}
}

/* Store the addresses that a new connection should try in @ret, in order. Return: their number. */
static unsigned choose_addresses(const struct server *s, const struct gn_host_addresses *found,
				 struct address *ret)
{
	bool is_current[GN_HOST_ADDRESSES_MAX] = { false };
	unsigned n = 0;

	for (unsigned i = 0; i < found->n; i++) {
		unsigned k = 0;

		getnameinfo(&found->of[i].any, sizeof(*found->of), ret[n].text, sizeof(ret->text), NULL, 0,
			    NI_NUMERICHOST);
		while (k < s->n_silent && strcmp(s->silent[k].text, ret[n].text))
			k++;
		if (k < s->n_silent)
			is_current[k] = true;
		else
			n++;
	}
	const bool tries_all = !n || s->others_failed;

	for (unsigned k = 0; tries_all && k < s->n_silent; k++)
		if (is_current[k])
			ret[n++] = s->silent[k];
	return n;
}

/* An attempt that failed costs the request that has waited longest. Without a @message, the cause is the
 * @error of getaddrinfo(). */
static void fail_attempt(struct connection *c, const char *message, int error)
{
	struct server *server = c->server;
	struct sql_exchange *q = c->opened < expiry(server) ? NULL : LIST_FIRST(&server->waiting);

	server->others_failed |= message != NULL;
	while (q && LIST_NEXT(q, link))
		q = LIST_NEXT(q, link);
	if (q && message) {
		fail_connection(&q->e, message);
	} else if (q) {
		q->e.result.local = error == EAI_MEMORY || error == EAI_SYSTEM;
		gn_exchange_fail(&q->e, GN_REPLY_UNREACHABLE, "cannot resolve %s: %s", server->host,
				 gai_strerror(error));
	}
	close_connection(c);
	if (q)
		gn_exchange_finish(&q->e);
}

/* libpq gets numeric addresses, because its own lookup blocks. It tries them in turn. */
static void connect_to(struct connection *c, const struct gn_host_addresses *found)
{
	struct address chosen[GN_HOST_ADDRESSES_MAX] = { 0 };
	struct gn_string hosts, addresses;

	if (found->error) {
		fail_attempt(c, NULL, found->error);
		return;
	}
	const unsigned n = choose_addresses(c->server, found, chosen);

	gn_string_begin(&hosts);
	gn_string_begin(&addresses);
	for (unsigned i = 0; i < n; i++) {
		fprintf(hosts.f, "%s%s", i ? "," : "", c->server->host);
		fprintf(addresses.f, "%s%s", i ? "," : "", chosen[i].text);
	}
	GN_CLEANUP(gn_free_p) char *host = gn_string_finish(&hosts);
	GN_CLEANUP(gn_free_p) char *address = gn_string_finish(&addresses);

	gn_close_p(&c->d.fd);
	c->pg = start_connecting(c->server->pool->plan, host, address);
	c->has_alternatives = n > 1;
	set_state(c, CONNECTING);
	pq.PQsetNoticeReceiver(c->pg, on_notice, c);
	if (pq.PQstatus(c->pg) == CONNECTION_BAD)
		fail_attempt(c, pq.PQerrorMessage(c->pg), 0);
	else
		watch(c, EPOLLOUT);
}

static void continue_connecting(struct connection *c)
{
	if (c->state == CONNECTING && count_accepted(c->server) >= c->server->pool->connections) {
		close_connection(c);
		return;
	}
	const PostgresPollingStatusType status = pq.PQconnectPoll(c->pg);

	if (status == PGRES_POLLING_FAILED) {
		fail_attempt(c, pq.PQerrorMessage(c->pg), 0);
		return;
	}
	if (status == PGRES_POLLING_OK) {
		pq.PQsetnonblocking(c->pg, true);
		probe(c, false);
		set_state(c, IDLE);
		c->ready = gn_now();
		c->server->pool->s->connecting--;
		forget_silence(c->server, pq.PQhostaddr(c->pg));
		schedule_dispatch(c->server);
	} else if (pq.PQstatus(c->pg) == CONNECTION_STARTED) { /* at the next address */
		set_state(c, CONNECTING);
		c->opened = gn_now();
	} else if (c->state == CONNECTING) {
		set_state(c, AUTHENTICATING);
		probe(c, true); /* after a power loss, the connection would keep its place in silence */
	}
	watch(c, status == PGRES_POLLING_WRITING ? EPOLLOUT : EPOLLIN);
}

/* A failure that the server reported before the statement arrived is the end of an idle session, as after
 * idle_session_timeout. The statement then waits for another connection. */
static void on_reply(struct connection *c)
{
	struct sql_exchange *q = c->exchange;
	/* libpq may close the socket. */
	const bool had_crossed = q->current == q->script.text && gn_exchange_has_crossed(&q->e, c->d.fd);
	const bool is_over = receive(q);

	if (had_crossed && q->e.result.outcome &&
	    (pq.PQsocket(c->pg) < 0 || gn_exchange_has_crossed(&q->e, c->d.fd))) {
		q->e.result = (struct gn_exchange_result){ 0 };
		close_connection(gn_steal_ptr(&q->c));
		join_queue(q);
	} else if (is_over && advance_script(q)) {
		send_statement(q);
	} else if (is_over) {
		gn_exchange_finish(&q->e);
	}
}

static void on_ready(struct gn_descriptor *d)
{
	struct connection *c = d->context;
	struct gn_host_addresses found;

	watch(c, 0);
	if (c->state == RESOLVING) {
		if (recv(d->fd, &found, sizeof(found), 0) != sizeof(found))
			found.error = EAI_SYSTEM;
		connect_to(c, &found);
	} else if (c->state == CONNECTING || c->state == AUTHENTICATING) {
		continue_connecting(c);
	} else if (c->state != BUSY) { /* the server is closing it, or has answered too late */
		close_connection(c);
	} else {
		on_reply(c);
	}
}

static void open_connection(struct server *server)
{
	struct connection *c = gn_alloc(1, sizeof(*c));

	*c = (struct connection){ .d = { .fd = -1, .on_ready = on_ready, .context = c },
				  .server = server,
				  .opened = server->attempted = gn_now() };
	LIST_INSERT_HEAD(&server->connections, c, link);
	server->count[RESOLVING]++;
	server->pool->s->connecting++;
	if (server->fixed.n)
		connect_to(c, &server->fixed);
	else if ((c->d.fd = gn_host_lookup_start(server->host, server->pool->plan->port)) < 0)
		fail_attempt(c, NULL, EAI_SYSTEM);
	else
		watch(c, EPOLLIN);
}

/* ---- requests ---- */

static void begin_exchange(struct connection *c, struct sql_exchange *q)
{
	leave_queue(q);
	set_state(c, BUSY);
	c->exchange = q;
	q->c = c;
	q->e.sent = true;
	q->e.result.connect = c->ready > q->e.started ? c->ready - q->e.started : 0;
	q->current = q->script.text;
	q->e.result.queued = q->current ? gn_now() - q->e.started : 0;
	c->ready = 0;
	send_statement(q);
}

/* The latest request goes first. If the pool is too small, some requests are thus not sent at all, instead of
 * all being sent just before they time out. */
static void on_dispatch(struct gn_timer *timer)
{
	struct server *s = timer->context;
	const gn_time now = gn_now();

	while (s->n_waiting && s->count[IDLE]) {
		struct connection *c = LIST_FIRST(&s->connections);

		while (c->state != IDLE)
			c = LIST_NEXT(c, link);
		if (gn_exchange_reuse(&LIST_FIRST(&s->waiting)->e, c->d.fd))
			begin_exchange(c, LIST_FIRST(&s->waiting));
		else
			close_connection(c);
	}
	close_all(s, RESOLVING, expiry(s));
	give_up_silent_addresses(s);
	for (uint32_t left = s->n_waiting; left; left--) {
		const uint32_t attempts = s->count[RESOLVING] + s->count[CONNECTING];
		const uint32_t room = s->pool->connections - count_accepted(s);

		if (!s->n_waiting || !room ||
		    (now < s->attempted + ATTEMPT_INTERVAL &&
		     (attempts >= room || attempts + s->count[AUTHENTICATING] >= s->n_waiting)))
			break;
		open_connection(s);
	}
}

static struct server *find_server(struct pool *pool, const char *host)
{
	struct server *s = pool->servers;

	while (s && strcmp(s->host, host))
		s = s->next;
	if (s)
		return s;
	s = gn_alloc(1, sizeof(*s) + strlen(host) + 1);
	if (gn_host_is_static(host))
		gn_host_lookup(host, pool->plan->port, &s->fixed);
	strcpy(s->host, host);
	s->pool = pool;
	s->dispatch = (struct gn_timer){ .on_expire = on_dispatch, .context = s };
	s->next = pool->servers;
	return pool->servers = s;
}

static void start(struct gn_transfer *e, const struct gn_named_text *variables)
{
	struct sql_exchange *q = (struct sql_exchange *)e;
	const struct gn_exchange_plan *plan = e->x->o.plan;
	const char *operation = gn_variable(variables, "OPERATION");
	GN_CLEANUP(gn_free_p) char *host = gn_template_expand(plan->host, variables);

	q->server = find_server(e->x->o.session->pools[GN_EXCHANGE_SQL], host);
	for (gn_strv name = plan->parameters; name && *name; name++)
		q->parameters[q->n_parameters++] = gn_strdup(gn_variable(variables, *name));
	if (plan->isolation)
		write_script(q, gn_variable(variables, "STEPS"));
	q->is_read = operation && !strcmp(operation, "read") && !plan->isolation;
	q->is_cas = operation && !strcmp(operation, "cas");
	q->is_uncertain = !plan->is_atomic;
	join_queue(q);
}

static void on_timeout(struct gn_transfer *e)
{
	const struct sql_exchange *q = (struct sql_exchange *)e;
	const struct server *s = q->server;

	if (q->c)
		return;
	if (s->succeeded > e->started &&
	    (!s->failed || s->failed + BACKLOG_TIMEOUTS * s->pool->s->timeout < e->started))
		gn_exchange_fail_locally(e, "all connections were busy; raise \"connections\" in postgres");
	else if (s->count[BUSY] || s->count[ABANDONED])
		gn_exchange_fail(e, GN_REPLY_TIMEOUT, "no reply to the earlier statements on any connection");
	else
		gn_exchange_fail(e, GN_REPLY_TIMEOUT,
				 s->count[RESOLVING] ? "no reply from the name server"
						     : "no reply to the connection attempt");
}

static void stop(struct gn_transfer *e)
{
	struct sql_exchange *q = (struct sql_exchange *)e;
	struct server *s = q->server;
	struct connection *c = q->c;
	int unacknowledged = 1;

	while (q->n_parameters)
		free(q->parameters[--q->n_parameters]);
	e->result.no_effect |= e->result.outcome && !may_have_committed(q);
	free(q->script.text);
	if (!c)
		leave_queue(q);
	const PGTransactionStatusType status = c ? pq.PQtransactionStatus(c->pg) : PQTRANS_UNKNOWN;

	if (status == PQTRANS_IDLE)
		s->succeeded = gn_now();
	else if (!e->result.local && (c || s->succeeded < e->started))
		s->failed = gn_now();
	if (!c)
		return;
	c->exchange = NULL;
	if (status == PQTRANS_ACTIVE)
		ioctl(pq.PQsocket(c->pg), SIOCOUTQ, &unacknowledged);
	if (status == PQTRANS_IDLE ? !e->x->o.never_reuses : !unacknowledged) {
		set_state(c, status == PQTRANS_IDLE ? IDLE : ABANDONED);
		if (c->state == ABANDONED)
			probe(c, true);
		watch(c, EPOLLIN);
		schedule_dispatch(s);
		return;
	}
	/* What broke this connection has probably broken the idle ones too, and each would cost a request. */
	close_connection(c);
	close_all(s, IDLE, e->started);
}

/* libpq takes its defaults from variables such as PGOPTIONS. */
static void clear_environment(void)
{
	for (char **entry = environ; entry && *entry;) {
		GN_CLEANUP(gn_free_p) char *name = gn_strndup(*entry, strcspn(*entry, "="));

		if (strncmp(name, "PG", 2) || !strchr(*entry, '=') || unsetenv(name))
			entry++;
	}
}

static void open_pool(struct gn_exchanger *x)
{
	struct gn_session *s = x->o.session;

	if (s->pools[GN_EXCHANGE_SQL])
		return;
	struct pool *pool = s->pools[GN_EXCHANGE_SQL] = gn_alloc(1, sizeof(*pool));

	*pool = (struct pool){ .s = s, .loop = x->o.loop, .plan = x->o.plan->database };
	pool->connections = x->o.never_reuses ? 2 : pool->plan->connections; /* a read and a write */
	clear_environment();
	/* A socket that does not exist ends this attempt as soon as libpq has accepted the options. */
	PGconn *pg = start_connecting(pool->plan, NO_FILE, NULL);
	const char *message = pq.PQerrorMessage(pg);

	if (!strstr(message, NO_FILE "/.s.PGSQL"))
		gn_session_fail(s, "its key \"connect\" is refused by libpq: %.*s",
				(int)strcspn(message, "\n"), message);
	pq.PQfinish(pg);
}

/* The detail of an error begins with its SQLSTATE. */
static bool is_duplicate(const char *detail)
{
	GN_CLEANUP(gn_free_p) char *state = gn_strndup(detail, strcspn(detail, ":"));

	return gn_has_word("23505 42701 42710 42723 42P04 42P06 42P07", state);
}

static bool is_malformed(const char *detail)
{
	return !strncmp(detail, "42", 2);
}

const struct gn_transport gn_postgres_transport = {
	.size = sizeof(struct sql_exchange),
	.limits = GN_SOCKET_LIMITS,
	.load = load,
	.dialect = { "SELECT 1", "SHOW transaction_read_only", "^off", is_duplicate, is_malformed },
	.open = open_pool,
	.start = start,
	.on_timeout = on_timeout,
	.stop = stop,
};
