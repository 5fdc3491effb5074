/* SPDX-License-Identifier: MIT */
/* Reports the latency and the message costs of gossip over streams, in the summary and the HTML report. */
#pragma once

#include <sqlite3.h>

#include "report/json.h"
#include "util/err.h"

/* Print the path to the last node, the duplicates, and the messages and bytes by kind. */
int gn_streams_print(sqlite3 *db, FILE *f, struct gn_err *err);

/* Write the fields `cdf`, `message_kind` and `message_node` of gossipnet-view(7). */
int gn_streams_write(sqlite3 *db, struct gn_json *j, struct gn_err *err);
