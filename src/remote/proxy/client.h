/* SPDX-License-Identifier: MIT */
/* The client behind `gossipnet rpc`: builds a request from command-line arguments, sends it through the
 * broker to a proxy, and waits for the reply. */
#pragma once

#include <jansson.h>

#include "remote/amqp/broker.h"
#include "remote/proxy/methods.h"

/*
 * Build the JSON body of a request for the RPC method @m from @n command-line @words, which are either one
 * JSON object or KEY=VALUE pairs. The arguments are validated here, because the server's error reply gives
 * no reason. The caller frees *@ret. Return: 0, -EINVAL or -ENOMEM.
 */
int gn_rpc_body_from_args(const struct gn_rpc_method *m, char *const *words, size_t n, char **ret,
			  struct gn_err *err);

/* Prefix of the name of this client's reply queue. It tells the proxy that the client can read chunks, which
 * earlier versions with the prefix "gossipnet.rpc." cannot. */
#define GN_RPC_REPLY_QUEUE "gossipnet.rpc.v2."

/* Publish the request or reply @m with the JSON text @body, and wait for the broker's confirmation. With
 * @in_chunks, a large body is sent in chunks. */
int gn_rpc_publish(struct gn_broker *b, struct gn_amqp_message m, const char *body, bool in_chunks,
		   struct gn_err *err);

struct gn_rpc_request {
	const char *machine, *method, *body;
	gn_dur timeout;
};

/**
 * gn_rpc_call() - connect to the broker, send the request once and wait for the reply.
 * @ret: receives the result, which the caller owns.
 *
 * Return: 0; -EREMOTEIO if the reply reports a failure or is not JSON; -EHOSTUNREACH if the request
 * reached no proxy; -ETIMEDOUT if there is no reply, in which case the request may still be executed.
 */
int gn_rpc_call(struct gn_broker *b, const struct gn_rpc_request *q, json_t **ret, struct gn_err *err);
