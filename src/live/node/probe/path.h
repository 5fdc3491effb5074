/* SPDX-License-Identifier: MIT */
/* Delay, loss, reordering, duplication and throughput of a network path, computed from a flow of probe
 * datagrams as the IETF's IP Performance Metrics (IPPM) define them. */
#pragma once

#include "util/err.h"
#include "util/time.h"

/* A test datagram that the receiver of a path measurement got. Times are CLOCK_MONOTONIC. */
struct gn_probe_arrival {
	uint64_t number; /* sequence number, from 0 */
	gn_time sent, arrived;
};

struct gn_probe_sent {
	gn_time start;	      /* when datagram 0 was due */
	gn_time first, last;  /* send times of the first and the last datagram */
	gn_dur interval;      /* datagram i was due at start + i * interval; 0 for back-to-back */
	uint64_t n;	      /* datagrams sent, including n_refused */
	uint64_t n_refused;   /* datagrams that the sender's kernel rejected; they count as lost */
	uint32_t frame_bytes; /* size of each frame, for computing rates */
};

/* Statistics of delays, in ns. p90 and p99 are nearest-rank quantiles. */
struct gn_path_delays {
	gn_dur min, median, p90, p99, max;
	/* 95 % confidence intervals from the binomial distribution of ranks, assuming independent values. */
	struct gn_delay_interval {
		gn_dur low, high;
	} median_interval, p99_interval;
	double mean;
	double deviation;  /* sample standard deviation */
	double mean_error; /* standard error of the mean, assuming independent values */
};

enum { GN_LOSS_BURST_MAX = 64 };

struct gn_path {
	uint64_t sent;
	uint64_t received;	     /* distinct datagrams */
	struct gn_path_delays delay; /* one-way delay (RFC 7679) of first copies; all 0 if none arrived */

	/* Loss ratio (RFC 7680). The error estimates account for bursts: they use an effective sample
	 * size, derived from the correlation between consecutive losses. */
	double loss;
	double loss_error;	    /* standard error */
	double loss_low, loss_high; /* 95 % Wilson score interval */

	/* A burst is a run of consecutive lost datagrams (a loss period in RFC 3357). */
	uint64_t bursts;
	double burst_mean, burst_error; /* mean length in datagrams, and its standard error */
	uint64_t burst_longest;
	/* burst_lengths[k] counts the bursts of k datagrams. The last element includes longer bursts. */
	uint64_t burst_lengths[GN_LOSS_BURST_MAX + 1];

	uint64_t reordered; /* RFC 4737: first copies that arrived after a later datagram */
	double reordering;  /* reordered / received */

	uint64_t duplicates; /* RFC 5560: copies beyond the first */
	double duplication;  /* duplicates / received */

	/* Bit rates of whole frames at the sender and at the receiver; 0 for fewer than two frames. */
	double sent_bps, received_bps;

	gn_dur late_p99, late_max; /* how late the sender sent datagrams; 0 without an interval */
};

/**
 * gn_path_measure() - compute the delay, loss, reordering and rate of a flow of test datagrams.
 * @sent: the sender's summary of the flow.
 * @arrivals: the @n received datagrams in order of arrival, including duplicates.
 *
 * Return: 0; -EBADMSG if a received datagram was never sent; -ENOMEM.
 */
int gn_path_measure(const struct gn_probe_sent *sent, const struct gn_probe_arrival *arrivals, size_t n,
		    struct gn_path *ret, struct gn_err *err);
