/* SPDX-License-Identifier: MIT */
/* The node API's request "request", by which a program reports a request that it has made to a service. */
#ifndef GN_LIVE_NODE_PROGRAM_REPORTED_REQUEST_H
#define GN_LIVE_NODE_PROGRAM_REPORTED_REQUEST_H

#include <jansson.h>

#include "live/node/program/supervisor.h"

/* Validate the JSON object @report and log it for the main process. Return: 0 or -Exxx. */
int gn_supervisor_record_request(struct gn_supervisor *k, const json_t *report, struct gn_err *err);

#endif
