/* SPDX-License-Identifier: MIT */
/* Network namespaces held by descriptor, and sockets in them. */
#ifndef GN_NET_NAMESPACE_H
#define GN_NET_NAMESPACE_H

#include <stdbool.h>

#include "util/err.h"

enum gn_netns_use {
	GN_NETNS_HOST,
	GN_NETNS_ROUTER,
	GN_NETNS_SWITCHES,
	GN_NETNS_ETHERNET_HOST,
	GN_NETNS_ETHERNET_ROUTER,
	GN_NETNS_USES
};

/*
 * Which system settings a new namespace needs changed. All begin alike, with the kernel's own values or
 * those of the initial namespace, so the first of a use shows it.
 */
struct gn_netns_settings {
	bool untuned; /* ICMP stays as Linux has it */
	bool known[GN_NETNS_USES];
	uint32_t wrong[GN_NETNS_USES]; /* a bit per setting */
	int proc;		       /* its folder */
	uint32_t changed;	       /* namespaces */
};
void gn_netns_settings_done(struct gn_netns_settings *s);

/**
 * gn_netns_new() - make a namespace, with its settings in place before any interface is there: forwarding
 * and on direct LANs no redirects in routers, no filtering by source address, no IPv6 among the switches.
 * What a host or router sets per interface is gn_msg_settings().
 * @needed: { .proc = -1 } at first; the same for many namespaces.
 * @ret: on success a descriptor, the caller's.
 *
 * The calling thread is in the new namespace afterwards, even on failure.
 */
int gn_netns_new(enum gn_netns_use use, struct gn_netns_settings *needed, int *ret, struct gn_err *err);

/* The calling thread's own namespace, to be put on the stack by whoever enters others: it is entered
 * again at the end of the scope. If the way back is refused, the process aborts: whatever it did next would
 * be done to a wrong network. */
struct gn_netns_home {
	int fd;
};
int gn_netns_home_open(struct gn_netns_home *ret, struct gn_err *err);
void gn_netns_home_p(struct gn_netns_home *home);
#define GN_NETNS_HOME GN_CLEANUP(gn_netns_home_p) struct gn_netns_home

/* Enter it with the calling thread and open an rtnetlink socket there, the caller's. */
int gn_netns_open(int netns, int *ret, struct gn_err *err);

#endif
