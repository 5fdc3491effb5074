/* SPDX-License-Identifier: MIT */
/* The coordinator's connections to the agents of a distributed run, from their start to their removal. */
#pragma once

#include <netinet/in.h>

#include "live/channel/dispatcher.h"
#include "remote/agent/engine.h"

struct gn_fleet;

/* Start the agents of @engine, which is borrowed, connect to them and measure their clocks. Call
 * gn_fleet_free() even after a failure. */
int gn_fleet_start(struct gn_engine *engine, const struct gn_cancel_check *cancel, struct gn_fleet **ret,
		   struct gn_err *err);

/* Return the authenticated and encrypted connections to the agents' workers, by machine. */
const struct gn_run_connection *gn_fleet_connections(const struct gn_fleet *f);

/* Return the address at which the coordinator has reached @machine. An IPv4 address is mapped. */
struct in6_addr gn_fleet_address(const struct gn_fleet *f, uint32_t machine);

/* Tell the watchdog the absolute path of the result directory. */
void gn_fleet_set_result(struct gn_fleet *f, const char *directory);

/* Close the connections, and remove the agents. Return: NULL. */
struct gn_fleet *gn_fleet_free(struct gn_fleet *f);
