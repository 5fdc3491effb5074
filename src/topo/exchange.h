/* SPDX-License-Identifier: MIT */
/* The plan of an exchange: one request to a service and its reply. live/node/exchange/exchange.h executes
 * it. All texts are templates, in which variables such as $NAME are replaced for each request. */
#pragma once

#include <stdio.h>

#include "config/client_kinds.h"
#include "topo/program.h"

/* The value of `tcp.end` that stands for the Redis serialization protocol. */
#define GN_END_RESP "resp"

/* The table of the transactions that gossipnet generates for PostgreSQL. */
#define GN_LISTS_TABLE "gossipnet_lists"

enum { GN_SQL_PARAMETERS_MAX = 32 };

/* A client's connection to one of GN_DATABASES. */
struct gn_database_plan {
	const char *host;
	uint32_t server; /* as in struct gn_exchange_plan */
	uint16_t port;
	const char *user, *database, *password; /* password: or NULL */
	const struct gn_named_text *options;	/* for its client library */
	uint32_t n_options;
	uint32_t connections; /* the most that one instance of the client has to one server */
	uint32_t shared;      /* by default, all instances of all clients divide so many among them */
	gn_strv setup;	      /* never NULL */
	gn_dur setup_timeout;
};

struct gn_exchange_plan {
	enum gn_transport_kind kind;
	const char *text;   /* for display: the URL, HOST:PORT, the command line or the statement */
	const char *send;   /* the HTTP body or the TCP or UDP payload; NULL if there is none */
	bool sends_bytes;   /* .send has an escape \xNN for each byte */
	const char *expect; /* pattern (util/pattern.h) that the reply must match, or NULL */
	/* HTTP */
	const char *url, *method; /* without a method, GET or POST */
	gn_strv headers;	  /* each "Name: value"; never NULL */
	const uint16_t *statuses; /* ends with 0; NULL: 200 to 299 */
	/* TCP and UDP */
	const char *host;
	uint16_t port;
	const char *end; /* pattern that ends a TCP reply, or NULL */
	bool resp;	 /* instead, a TCP reply is one value of the Redis protocol */
	uint32_t server; /* the node that the URL or the host names without a variable, or GN_NONE */
	gn_strv command; /* also that of a driver */
	/* The operation for a driver: "add", or in `verify` "read" or "find". NULL in a workload, but "txn"
	 * for a transaction, whose steps are in the variable STEPS. */
	const char *operation;
	const char *isolation; /* of a transaction, as in SQL but in lowercase; or NULL */
	/* SQL. Without parameters (NULL), the text may have several statements. */
	const char *sql, *statement; /* as written, and with $1, $2 and so on for the variables */
	gn_strv parameters;	     /* the names of those variables */
	bool is_atomic;		     /* the statement cannot commit before it fails */
	const struct gn_database_plan *database;
};

/* Return whether the request or the expected reply contains the variable @name, given without "$". */
bool gn_exchange_uses(const struct gn_exchange_plan *plan, const char *name);

static inline bool gn_exchange_uses_target(const struct gn_exchange_plan *plan)
{
	return gn_exchange_uses(plan, "TARGET") || gn_exchange_uses(plan, "TARGET_IP");
}

/* A plan that neither sends nor expects anything tests only whether the server accepts connections. */
static inline bool gn_exchange_only_connects(const struct gn_exchange_plan *plan)
{
	return plan->kind == GN_EXCHANGE_TCP && !plan->send && !plan->expect && !plan->end && !plan->resp;
}

/* Return whether @text, which may be NULL, contains the variable @name. */
bool gn_template_uses(const char *text, const char *name);

/* Return the text of the variable @name, or NULL. The list ends with a NULL name. */
const char *gn_variable(const struct gn_named_text *variables, const char *name);

/* Replace the @variables in @text, and leave any other "$" unchanged. The list ends with a NULL name.
 * Return: a string to free(). */
char *gn_template_expand(const char *text, const struct gn_named_text *variables);

/* Like gn_template_expand(), but write the result for the @n bytes of @text to @f. */
void gn_template_write(const char *text, size_t n, const struct gn_named_text *variables, FILE *f);

/* Return the payload of @plan with the @variables replaced, as *@ret_n bytes to free(). */
char *gn_payload_expand(const struct gn_exchange_plan *plan, const struct gn_named_text *variables,
			size_t *ret_n);

/* Like gn_template_expand(), but put the host in brackets if it is a variable with an IPv6 address. */
char *gn_url_expand(const char *url, const struct gn_named_text *variables);

enum { GN_URL_HOST_SIZE = 256 };

/* Copy the host of @url (RFC 3986, 3.2) to @ret. Return: NULL, or what is wrong with the URL. */
const char *gn_url_parse(const char *url, char ret[GN_URL_HOST_SIZE]);
