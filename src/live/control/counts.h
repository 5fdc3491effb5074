/* SPDX-License-Identifier: MIT */
/* Queries the current per-node counters of a running network over its control socket. */
#pragma once

#include "live/channel/channel.h"

struct gn_counts {
	int64_t t_ns; /* time after the start of the run */
	/* Names of the counters: those of the database table `node_stat`, and the booleans "alive" and
	 * "paused". */
	char **keys;
	size_t n_keys;
	uint32_t *nodes; /* IDs as in table node */
	int64_t *values; /* n_keys values per node; -1 if unknown */
	size_t n, cap;
};

/**
 * gn_counts_fetch() - fetch the counters of a running network, which replies immediately.
 * @c: a connection from gn_running_connect(), which can be reused.
 * @ret: zeroed, or the result of an earlier call. Release it with gn_counts_done(), even after a failure.
 *
 * Return: 0; -EAGAIN if the nodes do not exist at present; -EPIPE if the run has ended; or another
 * negative errno.
 */
int gn_counts_fetch(struct gn_channel *c, struct gn_counts *ret, struct gn_err *err);
void gn_counts_done(struct gn_counts *c);

/* Return the index of the counter named @key in c->keys, or c->n_keys if there is no such counter. */
size_t gn_counts_key(const struct gn_counts *c, const char *key);
