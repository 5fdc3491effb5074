/* SPDX-License-Identifier: MIT */
/*
 * The HTTP endpoint of `gossipnet view`: a single-user server that applies access control, adds security
 * headers and passes each authorized request to a handler. Its URL contains a secret token.
 *
 * The token is part of the path because cookies are not separated by port: a browser would send a cookie to
 * every other server on the loopback address.
 */
#pragma once

#include "util/err.h"
#include "util/http_server.h"

/* The listening TCP socket of the web UI, as selected by the option --listen. */
struct gn_listener {
	int fd;
	bool loopback;	/* reachable only from this machine */
	char host[256]; /* host part of --listen; this machine's host name for a wildcard address */
	char name[300]; /* HOST:PORT, for URLs */
};

/* By default, the web UI tries GN_LISTEN_PORTS consecutive TCP ports, starting at GN_LISTEN_PORT. */
enum { GN_LISTEN_PORT = 4040, GN_LISTEN_PORTS = 20 };

enum { GN_TOKEN_DIGITS = 32 }; /* length of an access token, in hexadecimal digits */

struct gn_web_access {
	const struct gn_listener *listener; /* borrowed */
	char token[GN_TOKEN_DIGITS + 1];
	/* A single-use token for the URL that is passed on the browser's command line, where other local
	 * users could read it. It is emptied after its first use. */
	char one_time_token[GN_TOKEN_DIGITS + 1];
	uid_t user; /* the user who ran gossipnet or sudo, and who may use the one-time token */
};

/* A request to the web UI that has passed access control. */
struct gn_web_request {
	bool post;	   /* POST; otherwise GET or HEAD */
	const char *path;  /* the part after "/TOKEN/" */
	const char *after; /* the query parameter "after", or NULL */
	const char *body;  /* NUL-terminated */
};

/* The response that a handler of the web UI fills in. */
struct gn_web_response {
	unsigned status;  /* default: 200 */
	const char *type; /* Content-Type; default: "application/json" */
	FILE *f;	  /* receives the response body */
};

/* The HTTP endpoint of the web UI. The caller sets @handler and @context and zeroes the rest. */
struct gn_web {
	void (*handler)(void *context, const struct gn_web_request *request,
			struct gn_web_response *response);
	void *context;
	struct gn_listener listener;
	struct gn_web_access access;
	struct gn_http_server server;
};

/* Open the web UI's listening socket at @address (HOST[:PORT], [IPV6]:PORT or NULL), generate its tokens and
 * start the server. Return: 0, -EINVAL for an invalid address, -EADDRINUSE or another -Exxx. */
int gn_web_open(struct gn_web *w, const char *address, struct gn_err *err);
