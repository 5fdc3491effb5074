/* SPDX-License-Identifier: MIT */
/* Anonymous network namespaces, which are held and entered by file descriptor. A new one gets fixed sysctls,
 * so that it does not depend on the machine's settings. */
#pragma once

#include "util/err.h"

/* The network namespaces of an emulated network, as file descriptors. */
struct gn_namespaces {
	int *nodes;   /* by node: the namespace of a host or router; -1 for a switch */
	int switches; /* the namespace that all switches share, or -1 */
};

enum gn_netns_use {
	GN_NETNS_HOST,
	GN_NETNS_ROUTER,
	GN_NETNS_SWITCHES,
	GN_NETNS_ETHERNET_HOST,
	GN_NETNS_ETHERNET_ROUTER,
	GN_NETNS_USES
};

/* Defaults of all nodes, in the form in which the kernel prints them. See gossipnet-nodes(5). */
#define GN_TCP_RMEM	      "4096\t131072\t33554432"
#define GN_TCP_WMEM	      "4096\t16384\t4194304"
#define GN_OPTMEM_MAX	      "131072"
#define GN_CONGESTION_CONTROL "cubic"
/* A namespace may choose only the algorithms that the machine allows. Every kernel has and allows Reno. */
#define GN_CONGESTION_CONTROL_FALLBACK "reno"

enum { GN_NETNS_SETTINGS_MAX = 48 };

/* A cache of the sysctls that a new network namespace must change. All start with the same values, so only
 * the first namespace of each kind is read. */
struct gn_netns_settings {
	bool untuned; /* keep the kernel's ICMP defaults */
	bool known[GN_NETNS_USES];
	const char *to_write[GN_NETNS_USES][GN_NETNS_SETTINGS_MAX]; /* by sysctl: its new value, or NULL */
	int proc;						    /* file descriptor of /proc */
	uint32_t changed;					    /* number of namespaces changed so far */
};
void gn_netns_settings_done(struct gn_netns_settings *s);

/**
 * gn_netns_new() - create a network namespace and set its sysctls before it has any interface.
 * @use: the kind of node that the namespace is for.
 * @needed: a cache of the sysctls to change. Initialize it as { .proc = -1 } and reuse it across calls.
 * @ret: receives the namespace's file descriptor, owned by the caller.
 *
 * Routers get IP forwarding and, with `lan: direct`, send no ICMP redirects. Reverse path filtering is
 * off, ARP and TCP have the same settings on every machine, and the namespace of the switches has no IPv6.
 * The calling thread is in the new namespace afterwards, even on failure.
 */
int gn_netns_new(enum gn_netns_use use, struct gn_netns_settings *needed, int *ret, struct gn_err *err);

/* Like gn_netns_new(), but set up the unused namespace @netns, which the caller keeps. */
int gn_netns_adopt(int netns, enum gn_netns_use use, struct gn_netns_settings *needed, int *ret,
		   struct gn_err *err);

/* A scope guard, declared with GN_NETNS_GUARD, that returns the thread to its original network namespace. If
 * that fails, the process aborts, because it would otherwise modify the wrong network. */
struct gn_netns_guard {
	int fd;
};
int gn_netns_guard_open(struct gn_netns_guard *ret, struct gn_err *err);
void gn_netns_guard_p(struct gn_netns_guard *home);
#define GN_NETNS_GUARD GN_CLEANUP(gn_netns_guard_p) struct gn_netns_guard

/* Move the calling thread into the namespace @netns and open an rtnetlink socket, owned by the caller. */
int gn_netns_open(int netns, int *ret, struct gn_err *err);

/* Like gn_netns_open(), but stay in the current namespace. */
int gn_netns_socket(int netns, int *ret, struct gn_err *err);
