/* SPDX-License-Identifier: MIT */
/*
 * Tells silent peers and frozen processes from slow ones, and ends frozen processes. It also defines the
 * probes that serve as heartbeats and measure the clock.
 */
#ifndef GN_REMOTE_AGENT_LIVENESS_H
#define GN_REMOTE_AGENT_LIVENESS_H

#include <netinet/in.h>
#include <stdbool.h>
#include <sys/types.h>

#include "remote/agent/clock_filter.h"
#include "util/aead.h"
#include "util/err.h"
#include "util/time.h"

/* The datagrams between the watchdog and a monitor, which measure the clock and serve as heartbeats. Each
 * consists of a sequence number, which is the nonce, and a sealed struct gn_clock_probe. */

union gn_inet_address {
	struct sockaddr any;
	struct sockaddr_in v4;
	struct sockaddr_in6 v6;
};

/* Both directions have the same size, so that a slow link delays them equally. The monitor returns the
 * probe with its own times and, once the agent's part of the run has ended, the cause. */
struct gn_clock_probe {
	struct gn_round_trip trip;
	struct gn_clock_estimate estimate; /* all zero until the watchdog has one */
	bool knows_cause;		   /* the watchdog has received the cause */
	char cause[sizeof(struct gn_err)]; /* only the bytes before the NUL are sent */
};

struct gn_key_pair {
	struct gn_aead_key send, receive;
};

struct gn_probe_socket {
	int fd; /* owned by the caller */
	struct gn_key_pair keys;
	union gn_inet_address peer; /* in a monitor: the source of the last authentic probe */
	uint64_t sent, received;    /* the last sequence numbers */
	gn_dur realtime_offset;	    /* when the socket was last empty */
};

/* Open a socket that is bound to @address for a monitor, or else connected to it. */
int gn_probe_socket_open(struct gn_probe_socket *s, const union gn_inet_address *address, bool is_monitor,
			 struct gn_err *err);

/* An error is treated like a lost datagram. */
void gn_clock_probe_send(struct gn_probe_socket *s, const struct gn_clock_probe *probe);

/* Receive the next probe that is authentic and newer than all before it. Return: the time at which it reached
 * this machine, or 0 if there is none. */
gn_time gn_clock_probe_receive(struct gn_probe_socket *s, struct gn_clock_probe *ret);

enum { GN_SILENCE_SECONDS = 5 };
#define GN_SILENCE_LIMIT (GN_SILENCE_SECONDS * GN_SEC)

/* Measures for how long the caller has been waiting. Time in which the caller itself did not run hardly
 * counts, so a process that was starved or frozen does not blame its peer. Zero the structure to reset it. */
struct gn_stopwatch {
	gn_time read_at;
	gn_dur elapsed;
};

/* Return the elapsed time. Call this function several times per second. */
gn_dur gn_stopwatch_read(struct gn_stopwatch *w);

/* Return for how long @pid has been stopped by a signal or frozen by a cgroup, as measured with @w. A process
 * that merely waits for a CPU or a disk is not frozen. */
gn_dur gn_frozen_for(pid_t pid, struct gn_stopwatch *w);

/* Let @pid run again, as far as the caller is allowed to. */
void gn_thaw(pid_t pid);

/* Kill @pid and thaw it, because the freezer of cgroup version 1 holds even SIGKILL back. */
void gn_kill_frozen(pid_t pid);

#endif
