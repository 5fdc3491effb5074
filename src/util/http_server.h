/* SPDX-License-Identifier: MIT */
/* A small HTTP server on top of libmicrohttpd, which is loaded when the first server starts. */
#pragma once

#include <sys/socket.h>

#include "util/buffer.h"
#include "util/err.h"

/* An HTTP request, valid during the callback that receives it. */
struct gn_http_request {
	const char *method, *path;   /* the path is decoded and has no query string */
	const struct sockaddr *peer; /* address of the client */
	int fd;			     /* socket of the connection */
	size_t max_body;	     /* size limit of the body in bytes, set by on_headers() */
	struct gn_buffer body;	     /* complete when on_request() is called */
	bool body_too_large;	     /* the body exceeded @max_body, and part of it was discarded */
	bool responded;		     /* gn_http_respond() has queued a response */
	void *connection;	     /* private to the server */
};

/* An HTTP response. Its body is either a buffer or an open file; the server takes ownership of both. */
struct gn_http_response {
	unsigned status;
	const char *const *headers; /* name, value, name, value, ..., NULL */
	char *text;		    /* the body, allocated with malloc() */
	bool is_file;		    /* the body is read from @fd instead of @text */
	int fd;
	uint64_t size; /* of the body, in bytes */
};

/* An HTTP server. The caller fills in all fields but @daemon and keeps the struct while the server runs. */
struct gn_http_server {
	bool threaded; /* one thread per connection; otherwise the caller runs gn_http_server_run() */
	unsigned max_connections;
	unsigned max_connections_per_address; /* 0: no limit */
	unsigned idle_timeout;		      /* seconds until an idle connection is closed */
	size_t connection_memory;	      /* bytes per connection; the request headers must fit */
	bool close_on_large_body;	      /* close the connection instead of setting body_too_large */
	/* Callback that decides from the headers whether to accept a request, before the body is read. It
	 * returns true to accept the request, or sends a response and returns false. */
	bool (*on_headers)(void *context, struct gn_http_request *r);
	/* Handle a complete request. If the callback sends no response, the connection is closed. */
	void (*on_request)(void *context, struct gn_http_request *r);
	void *context;
	void *daemon; /* private to the server */
};

/* Start serving HTTP on the listening socket @fd, which the server owns on success. @name is the socket's
 * address for error messages. Return: 0, -ELIBACC if libmicrohttpd cannot be loaded, or -EIO. */
int gn_http_server_start(struct gn_http_server *s, int fd, const char *name, struct gn_err *err);

/* Run the event loop of an HTTP server that is not threaded. The function returns only on a fatal error. */
void gn_http_server_run(struct gn_http_server *s);

/* Stop a started server and close its listening socket. */
void gn_http_server_stop(struct gn_http_server *s);

/* Return the value of the request header @name, or NULL if the request has none. */
const char *gn_http_header(const struct gn_http_request *r, const char *name);
/* Return the value of the query parameter @name, or NULL if the request has none. */
const char *gn_http_parameter(const struct gn_http_request *r, const char *name);

/* Queue the response to the HTTP request @r. If that fails, the connection is closed. */
void gn_http_respond(struct gn_http_request *r, const struct gn_http_response *response);
