/* SPDX-License-Identifier: MIT */
/* Runs DHCP, DNS and OSPF for an Ethernet topology: checks what their daemons require, starts them, and
 * applies and records DHCP leases as they change. Time zero waits until the leases are assigned and the
 * routes are known, so a capture shows the earlier packets at negative times. */
#pragma once

#include "live/net/network.h"
#include "store/store.h"
#include "util/loop.h"

struct gn_services;

/* Check that the daemons that the local nodes need are installed. Return: 0, or -ENOENT with the name of the
 * missing package in @err. */
int gn_services_installed(const struct gn_topology *t, struct gn_err *err);

/* Return the number of DHCP, DNS, routing and other service daemons on all machines. */
uint32_t gn_services_daemons(const struct gn_topology *t);

/* Return the estimated memory use, in bytes, of the service daemons that the local nodes need. */
uint64_t gn_services_memory(const struct gn_topology *t);

/* All pointers are borrowed until gn_services_free(). */
struct gn_services_options {
	const struct gn_topology *topology;
	struct gn_network *network;
	struct gn_event_loop *loop;
	const struct gn_cancel_check *cancel; /* must run @loop while it waits */
	void (*warn)(void *context, const char *text);
	void *context;
};

/* Start the DHCP, DNS and OSPF daemons, and wait until the nodes have their DHCP leases and OSPF routes.
 * Missing leases and routes cause only a warning. The caller owns *@ret. All agents of a distributed run must
 * call this function, because they wait for each other. */
int gn_services_start(const struct gn_services_options *o, struct gn_services **ret, struct gn_err *err);

/* Write the new DHCP leases of the local nodes to the database table `address`, and a gap if the name
 * server has exited. */
void gn_services_record(struct gn_services *s, struct gn_store *store);

/* @s may be NULL. */
void gn_services_free(struct gn_services *s);
