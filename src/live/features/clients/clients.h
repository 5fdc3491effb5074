/* SPDX-License-Identifier: MIT */
/* The main process's side of `clients:`. It starts and ends the client processes
 * (live/features/clients/process), and stores their records in the tables `client`, `request`, `durability`,
 * `lost_write`, `operation` and `workload`. */
#ifndef GN_LIVE_FEATURES_CLIENTS_CLIENTS_H
#define GN_LIVE_FEATURES_CLIENTS_CLIENTS_H

#include "live/fidelity/verdict.h"
#include "live/net/network.h"
#include "store/store.h"

struct gn_clients;
struct gn_target_set;

struct gn_clients_options {
	const struct gn_topology *topology; /* all borrowed */
	const struct gn_network *network;
	const char *dir; /* absolute path of the result directory */
	const struct gn_cancel_check *cancel;
	void (*on_error)(void *context, const char *text); /* a client process was lost */
	void *context;
};

/* Check, before anything is built, that the libraries which the clients need can be loaded. */
int gn_clients_check(const struct gn_topology *t, struct gn_err *err);

/* Start the client processes, and wait until they are ready. Return: 0; -EINTR if the wait was cancelled; or
 * another -Exxx. */
int gn_clients_new(const struct gn_clients_options *o, struct gn_clients **ret, struct gn_err *err);

/* Kill the client processes. Return: NULL. */
struct gn_clients *gn_clients_free(struct gn_clients *c);

/* Let the clients send their requests in a run that starts at @start (CLOCK_MONOTONIC). */
void gn_clients_begin(struct gn_clients *c, struct gn_store *store, gn_time start);

/* Tell the instances of the topology's client number @client which targets are in the state that it follows.
 */
void gn_clients_follow(struct gn_clients *c, uint32_t client, const struct gn_target_set *in_state);

/* Store the records that have arrived. Unless the clients were aborted, this stops at the time @until, and
 * when the store has a backlog. */
void gn_clients_collect(struct gn_clients *c, gn_time until);

/**
 * gn_clients_finish() - end the requests at @ended, and have the clients read their values back.
 *
 * Call gn_clients_collect() until gn_clients_are_done().
 */
void gn_clients_finish(struct gn_clients *c, gn_time ended);
bool gn_clients_are_done(const struct gn_clients *c);

/* Abort the clients that are not done, store the remaining rows and set the clients' fidelity measures, which
 * borrow texts from @c. */
void gn_clients_end(struct gn_clients *c, struct gn_measures *measures);

/* Return why the run has failed if a client process or its driver has failed, and otherwise NULL. */
const char *gn_clients_failure(const struct gn_clients *c);

#endif
