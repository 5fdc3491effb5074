/* SPDX-License-Identifier: MIT */
/* The plan of an exchange: one request to a service and its reply. live/node/exchange/exchange.h executes
 * it. All texts are templates, in which variables such as $NAME are replaced for each request. */
#ifndef GN_TOPO_CLIENTS_EXCHANGE_H
#define GN_TOPO_CLIENTS_EXCHANGE_H

#include "topo/program.h"

enum gn_transport_kind {
	GN_EXCHANGE_NONE,
	GN_EXCHANGE_HTTP,
	GN_EXCHANGE_TCP,
	GN_EXCHANGE_UDP,
	GN_EXCHANGE_COMMAND
};

/* The value of `tcp.end` that stands for the Redis serialization protocol. */
#define GN_END_RESP "resp"

struct gn_exchange_plan {
	enum gn_transport_kind kind;
	const char *text;   /* for display: the URL, HOST:PORT or the command line */
	const char *send;   /* the HTTP body or the TCP or UDP payload; NULL if there is none */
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
	gn_strv command;
};

/* Return the key that selects @kind, such as "http". */
const char *gn_exchange_kind_name(enum gn_transport_kind kind);

/* Return whether the request or the expected reply contains the variable @name, given without "$". */
bool gn_exchange_uses(const struct gn_exchange_plan *plan, const char *name);

static inline bool gn_exchange_uses_target(const struct gn_exchange_plan *plan)
{
	return gn_exchange_uses(plan, "TARGET") || gn_exchange_uses(plan, "TARGET_IP");
}

/* Return whether @text, which may be NULL, contains the variable @name. */
bool gn_template_uses(const char *text, const char *name);

/* Replace the @variables in @text, and leave any other "$" unchanged. The list ends with a NULL name.
 * Return: a string to free(), or NULL if out of memory. */
char *gn_template_expand(const char *text, const struct gn_named_text *variables);

/* Like gn_template_expand(), but put the host in brackets if it is a variable with an IPv6 address. */
char *gn_url_expand(const char *url, const struct gn_named_text *variables);

enum { GN_URL_HOST_SIZE = 256 };

/* Copy the host of @url (RFC 3986, 3.2) to @ret. Return: NULL, or what is wrong with the URL. */
const char *gn_url_parse(const char *url, char ret[GN_URL_HOST_SIZE]);

struct gn_planning;
struct gn_raw_exchange;
struct gn_field;

/**
 * gn_planning_exchange() - validate the keys of an exchange and build its plan. The nodes must exist.
 * @variables: the space-separated names of the variables that the caller will supply, besides NAME, IP and
 * INDEX.
 * @ret: its kind is GN_EXCHANGE_NONE if @raw has none of the keys http, tcp, udp and command, which the
 * caller reports.
 *
 * Return: 0 or -ENOMEM. Errors in the input are added to the diagnostics.
 */
int gn_planning_exchange(struct gn_planning *p, const struct gn_raw_exchange *raw, const char *variables,
			 struct gn_exchange_plan *ret);

/* Return the regular expression @written, or NULL if it is absent or has an error, which is reported. */
const char *gn_planning_reply_pattern(struct gn_planning *p, const struct gn_field *written);

#endif
