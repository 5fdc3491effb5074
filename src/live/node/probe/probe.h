/* SPDX-License-Identifier: MIT */
/*
 * Sender and receiver of the UDP flow with which `gossipnet probe` measures a path.
 *
 * Each datagram carries a sequence number and its send time (CLOCK_MONOTONIC, read just before the system
 * call). The arrival time is the receiving kernel's timestamp (SO_TIMESTAMPNS), so CPU scheduling at
 * either end does not count as delay. On an agent, both ends get the machine's @clock, and convert all times
 * to the coordinator's clock. Elsewhere, @clock is NULL.
 */
#pragma once

#include <netinet/in.h>

#include "live/node/probe/path.h"
#include "util/machine_clock.h"

enum {
	GN_PROBE_SIZE_MIN = 24,	  /* bytes of UDP payload: the size of struct gn_probe_datagram */
	GN_PROBE_SIZE_MAX = 1472, /* largest payload that is not fragmented */
	/* Header bytes per test datagram: Ethernet 14 (without preamble and checksum, as netem counts),
	 * IPv4 20 and UDP 8. */
	GN_PROBE_HEADERS = 42,
	/* Maximum number of test datagrams per measurement. The limit exists because the receiver stores
	 * 24 bytes per datagram, and the guest kernel has little memory. */
	GN_PROBE_COUNT_MAX = 1000000,
};

struct gn_probe_flow {
	uint64_t id;	 /* random flow ID; the receiver ignores other datagrams */
	uint64_t count;	 /* maximum number of datagrams */
	gn_dur interval; /* time between datagrams; 0 for as fast as possible */
	gn_dur duration; /* maximum sending time, or GN_NEVER */
	uint32_t size;	 /* bytes of UDP payload */
};

static inline struct gn_clock_estimate gn_probe_clock(const struct gn_machine_clock *clock)
{
	return clock ? gn_machine_clock_get(clock) : (struct gn_clock_estimate){ 0 };
}

/* Get the first non-loopback IPv4 address of the node that this process runs in. Return: 0, or
 * -EADDRNOTAVAIL if the node has none, like a switch. */
int gn_probe_own_address(struct in_addr *ret, struct gn_err *err);

/* Send the UDP test datagrams that @flow describes to @to, one per flow->interval, and store a summary in
 * @ret. Return: 0 or a negative errno. */
int gn_probe_send(const struct sockaddr_in *to, const struct gn_probe_flow *flow,
		  const struct gn_machine_clock *clock, struct gn_probe_sent *ret, struct gn_err *err);

/* Open a UDP socket with receive timestamps on an ephemeral port of @here. */
int gn_probe_open(const struct in_addr *here, struct sockaddr_in *ret_bound, int *ret, struct gn_err *err);

struct gn_probe_arrivals {
	struct gn_probe_arrival *list; /* in order of arrival; owned */
	size_t n, capacity;
	/* Datagrams that the socket dropped because they were corrupted or its buffer was full. */
	uint64_t refused;
};

/**
 * gn_probe_receive() - receive the test datagrams of the flow @id, and record their arrivals in @a.
 * @fd: a socket from gn_probe_open().
 * @end: a descriptor that becomes readable when the last datagram has been sent.
 *
 * Once @end is readable, receiving stops after a silence of 0.5 s plus the longest delay seen, or after 5
 * s if no datagram has arrived at all. The caller frees a->list.
 *
 * Return: 0; -EIO if the system clock was set during the measurement; another negative errno.
 */
int gn_probe_receive(int fd, int end, uint64_t id, const struct gn_machine_clock *clock,
		     struct gn_probe_arrivals *a, struct gn_err *err);
