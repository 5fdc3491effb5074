/* SPDX-License-Identifier: MIT */
/*
 * DHCP clients. udhcpc only speaks the protocol, and runs a hook with what it has heard. That is `gossipnet
 * dhcp-hook`, which passes it on to the run: neither of the two may set an address.
 */
#ifndef GN_NET_UDHCPC_H
#define GN_NET_UDHCPC_H

#include "net/network.h"
#include "topo/ethernet.h"

/* IPv4 in host byte order; 0: none. */
struct gn_lease {
	uint32_t client; /* the caller's number for it */
	uint32_t ip, bits, gateway, dns;
};

/* What the clients of a network share. */
struct gn_udhcpc {
	int leases; /* readable when gn_udhcpc_next() has one */
	int hooks;  /* its other end */
	int self;   /* this program */
};
#define GN_UDHCPC_NONE     \
	{                  \
		-1, -1, -1 \
	}

int gn_udhcpc_open(struct gn_udhcpc *u, struct gn_err *err);
void gn_udhcpc_close(struct gn_udhcpc *u);
int gn_udhcpc_start(const struct gn_udhcpc *u, struct gn_network *net, const struct gn_interface *i,
		    uint32_t client, struct gn_err *err);

/* A lease that was given, renewed or, without an address, lost. Return: false: none is waiting. */
bool gn_udhcpc_next(const struct gn_udhcpc *u, struct gn_lease *ret);

/* In the hook. @event: udhcpc's argument; the rest is in the environment. */
int gn_udhcpc_hook(const char *event, struct gn_err *err);

#endif
