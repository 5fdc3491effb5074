/* SPDX-License-Identifier: MIT */
/*
 * DHCP and DNS with `lan: ethernet`: runs the clients and servers of the nodes, and applies the address,
 * default route and name server of each lease. One dnsmasq process is both servers of a node.
 *
 * The client is BusyBox udhcpc. It calls the hook `gossipnet dhcp-hook`, which sends the lease to the run's
 * main process. Neither udhcpc nor the hook has the privilege to set an address.
 */
#pragma once

#include "live/net/daemons/daemon.h"
#include "live/net/network.h"
#include "topo/ethernet.h"

/* A DHCP lease. Addresses are IPv4 in host byte order; 0 means none. */
struct gn_lease {
	uint32_t client; /* the ID passed to gn_udhcpc_start() */
	uint32_t ip, bits, gateway, dns;
};

/* The file descriptors that all DHCP clients of a network share. */
struct gn_udhcpc {
	int leases; /* readable when gn_udhcpc_next() has a lease */
	int hooks;  /* the sending end of @leases, which udhcpc's hook processes inherit */
	int self;   /* the gossipnet executable */
};

int gn_udhcpc_open(struct gn_udhcpc *u, struct gn_err *err);
void gn_udhcpc_close(struct gn_udhcpc *u);
int gn_udhcpc_start(const struct gn_udhcpc *u, struct gn_network *net, const struct gn_interface *i,
		    uint32_t client, struct gn_err *err);

/* Receive the next lease change from the DHCP clients: a new or renewed lease, or a lost lease, whose
 * address is 0. Return: false if no change is pending. */
bool gn_udhcpc_next(const struct gn_udhcpc *u, struct gn_lease *ret);

/* Implement the hook that udhcpc calls when its DHCP lease changes: read the lease from the environment
 * variables and send it to the run's main process. @event is the argument from udhcpc, such as "bound". */
int gn_udhcpc_hook(const char *event, struct gn_err *err);

/* Apply a changed DHCP lease to the interface @i: replace the address and gateway of the old lease @before
 * with those of the new lease @now. */
int gn_network_lease(const struct gn_network *net, const struct gn_interface *i,
		     const struct gn_lease *before, const struct gn_lease *now, struct gn_err *err);

/* Replace @before, the static IPv4 address of the interface @i, with @now, which is in the same subnet. */
int gn_network_change_address(const struct gn_network *net, const struct gn_interface *i, uint32_t before,
			      uint32_t now, struct gn_err *err);

/* Set the DNS server for processes that enter @node from now on. A @server of family 0 means none. */
int gn_network_nameserver(const struct gn_network *net, uint32_t node, const struct gn_ip *server,
			  struct gn_err *err);

/* The file that appears when dnsmasq is listening; pass it to gn_daemon_await(). */
#define GN_DNSMASQ_READY "dnsmasq.pid"

/* Start dnsmasq as the DHCP and DNS server of @node. @ret receives the daemon, which @net owns. */
int gn_dnsmasq_start(struct gn_network *net, uint32_t node, struct gn_daemon **ret, struct gn_err *err);

/* Update the DNS server @d with the address that the interface @client has leased by DHCP.
 * An @ip of family 0 removes the entry. */
int gn_dnsmasq_update_host(const struct gn_daemon *d, const struct gn_topology *t,
			   const struct gn_interface *client, const struct gn_ip *ip, struct gn_err *err);
