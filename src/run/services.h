/* SPDX-License-Identifier: MIT */
/* DHCP, DNS and OSPF in a live run: their start before time zero, and leases as they come and go. */
#ifndef GN_RUN_SERVICES_H
#define GN_RUN_SERVICES_H

#include "net/network.h"
#include "store/store.h"
#include "util/loop.h"

struct gn_services;

/* Before anything is made. Return: 0, or -ENOENT with the package that is missing. */
int gn_services_missing(const struct gn_topology *t, struct gn_err *err);

/* How many daemons they take, and how many bytes these. */
uint32_t gn_services_daemons(const struct gn_topology *t);
uint64_t gn_services_memory(const struct gn_topology *t);

/* All borrowed until gn_services_free(). */
struct gn_services_options {
	const struct gn_topology *topology; /* an ethernet */
	struct gn_network *network;
	struct gn_event_loop *loop;
	const struct gn_patience *patience; /* takes turns of the loop */
	void (*warn)(void *context, const char *text);
	void *context;
};

/* Start them, and wait for leases and routes; those that do not come are warned of. @ret: the caller's. */
int gn_services_start(const struct gn_services_options *o, struct gn_services **ret, struct gn_err *err);

/* Add the leases that are new to the table `address`. Both accept NULL. */
int gn_services_record(struct gn_services *s, struct gn_store *store, struct gn_err *err);
struct gn_services *gn_services_free(struct gn_services *s);

#endif
