/* SPDX-License-Identifier: MIT */
/*
 * Support for programs that use the Maelstrom protocol (jepsen-io/maelstrom, doc/protocol.md): JSON
 * messages on standard input and output. Messages between nodes travel as UDP datagrams. The node's
 * supervisor acts as the program's client "c1", which broadcasts events and polls for the received ones.
 */
#pragma once

#include "live/node/program/supervisor.h"
#include "util/json_span.h"

struct gn_maelstrom;

int gn_maelstrom_open(struct gn_supervisor *s, struct gn_maelstrom **ret, struct gn_err *err);

/* Send `init` to a program that has just started, and take over @input, the pipe to its standard input. The
 * program counts as ready once it has replied to the initial messages. */
void gn_maelstrom_begin(struct gn_maelstrom *m, int input);

/* Fail all Maelstrom requests that the program has not answered yet. Call this function when the program
 * has exited. */
void gn_maelstrom_end(struct gn_maelstrom *m);

/* Handle one line of @n bytes from the standard output of a program that uses the Maelstrom protocol. */
void gn_maelstrom_handle_line(struct gn_maelstrom *m, const char *line, size_t n);

/* Publish event number @event from this node, by sending a Maelstrom `broadcast` request to its program. */
void gn_maelstrom_broadcast(struct gn_maelstrom *m, uint32_t event);

/* Send a Maelstrom request with the JSON object @body to the node's program. @on_reply is called once, with
 * the body of the reply, or with no value if no reply will come. */
void gn_maelstrom_request(struct gn_maelstrom *m, struct gn_json_span body,
			  void (*on_reply)(void *context, struct gn_json_span body), void *context);
