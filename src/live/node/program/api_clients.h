/* SPDX-License-Identifier: MIT */
/* Client connections of the node API socket, gossipnet-api(7): line-based input, buffered output and
 * subscriptions. */
#pragma once

#include <jansson.h>

#include "util/buffer.h"
#include "util/loop.h"

enum {
	GN_API_CLIENTS = 16,
	GN_API_LINE_MAX = 16384, /* maximum bytes per request */
	GN_API_HISTORY_MAX = 64 << 20,
	GN_API_UNREAD_MAX = 4 << 20, /* a client with more unread bytes is disconnected */
};

enum gn_api_topic { GN_API_EVENTS = 1 /* includes data */, GN_API_MEMBERS = 2 };

struct gn_api_client {
	struct gn_api_clients *all;
	struct gn_descriptor d;
	struct gn_buffer out;
	uint64_t number;  /* connection number, never reused */
	size_t n;	  /* bytes in the input buffer */
	unsigned waiting; /* requests whose replies are still pending */
	unsigned topics;  /* subscriptions: a mask of enum gn_api_topic */
	/* The slot is in use; the client has stopped sending; the client has stopped reading. */
	bool in_use, input_closed, output_closed;
	char in[GN_API_LINE_MAX];
};

struct gn_api_clients {
	struct gn_event_loop *loop;
	void (*on_line)(void *context, struct gn_api_client *c, const char *line, size_t n);
	void *context;
	uint64_t n_accepted;
	struct gn_buffer history; /* past events, replayed to new subscribers */
	struct gn_api_client clients[GN_API_CLIENTS];
};

/* Accept a client connection on the node API socket @listener. The connection is closed at once if there
 * are already GN_API_CLIENTS clients. */
void gn_api_accept(struct gn_api_clients *all, int listener);

/* Send the @n bytes of @text, which end with a newline, to one client of the node API. Replayed events do not
 * count toward the client's limit of unread bytes. */
void gn_api_send_text(struct gn_api_client *c, const char *text, size_t n);

/* Send the JSON value @line to one client of the node API, as a line of text. */
void gn_api_send(struct gn_api_client *c, const json_t *line);

/* Send the JSON value @line, which may be NULL, to all node API clients that subscribe to the topic @what.
 * With @keep, also store the value so that it is replayed to later subscribers. */
void gn_api_broadcast(struct gn_api_clients *all, enum gn_api_topic what, const json_t *line, bool keep);

void gn_api_subscribe(struct gn_api_client *c, enum gn_api_topic what);
