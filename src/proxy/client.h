/* SPDX-License-Identifier: MIT */
/* One call to a proxy. */
#ifndef GN_PROXY_CLIENT_H
#define GN_PROXY_CLIENT_H

#include <jansson.h>

#include "amqp/broker.h"

struct gn_rpc_request {
	const char *machine, *method, *body;
	gn_dur timeout;
};

/**
 * gn_rpc_call() - connect, send the request once, and wait for its answer.
 * @ret: the result, the caller's.
 *
 * Return: 0; -EREMOTEIO: the answer is a failure, or no JSON; -EHOSTUNREACH: it has reached no proxy;
 * -ETIMEDOUT: there is no answer, but it may be carried out.
 */
int gn_rpc_call(struct gn_broker *b, const struct gn_rpc_request *q, json_t **ret, struct gn_err *err);

#endif
