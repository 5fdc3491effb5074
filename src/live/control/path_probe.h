/* SPDX-License-Identifier: MIT */
/* `gossipnet probe`: measures delay, loss, reordering and rate between two nodes of a running network with
 * UDP test datagrams. */
#pragma once

#include "live/node/probe/probe.h"

struct gn_probe_report {
	const char *from, *to; /* node names; borrowed */
	uint32_t size;	       /* bytes of UDP payload */
	gn_dur interval;       /* time between datagrams; 0: as fast as possible */
	uint64_t refused;      /* datagrams dropped by the receiver's socket */
	uint64_t unsent;       /* datagrams refused by the sender's kernel */
	struct gn_path path;
};

/**
 * gn_probe_path() - send a test flow from one node to another, and wait for the measurements.
 * @run: a running network, as for gn_exec().
 * @from: the sending node, which must differ from @to.
 * @flow: the parameters of the flow; its .id is ignored.
 * @ret: the report, which borrows @from and @to.
 *
 * Return: 0, or a negative errno with a message in @err, which may come from one of the two probe
 * processes.
 */
int gn_probe_path(const char *run, const char *from, const char *to, const struct gn_probe_flow *flow,
		  struct gn_probe_report *ret, struct gn_err *err);

void gn_probe_print(FILE *f, const struct gn_probe_report *r);
void gn_probe_print_json(FILE *f, const struct gn_probe_report *r);

/* Run the sender or the receiver that gn_probe_path() starts inside a node. @args holds the @n arguments
 * after `gossipnet probe-node`. Return: 0 or a negative errno. */
int gn_probe_end(int n, char **args, const struct gn_machine_clock *clock, struct gn_err *err);

/* With this name in place of gossipnet's path, the exec server calls gn_probe_end() in a child process.
 * Unlike a new program, that child can follow the current estimate of the agent's clock. */
#define GN_PROBE_BUILT_IN ""
