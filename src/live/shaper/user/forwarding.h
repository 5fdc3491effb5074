/* SPDX-License-Identifier: MIT */
/*
 * The pool of forwarding threads of the userspace shaper, which are started, paused and measured together.
 * Each reads frames from its packet socket, passes them through the links and sends them when they are due.
 *
 * The thread handles arrivals and departures in the order of their times, as a discrete-event simulation that
 * follows the clock. A frame's time is the kernel's timestamp, so reading it late changes nothing, and under
 * load the thread can sleep through arrivals. If a frame leaves one link late, the next link's delay is
 * shortened by that much.
 *
 * In a distributed run, every thread sends into the tunnels. The first thread reads them, and passes each
 * frame to the thread of its link direction.
 */
#pragma once

#include "live/shaper/tunnel/endpoint.h"
#include "live/shaper/user/load.h"
#include "live/shaper/user/packet_io.h"

enum { GN_WORKERS_MAX = GN_FRAME_LANES, GN_CREDITS = 4096 };

struct gn_worker {
	struct gn_forwarder forwarder;
	struct gn_workers *all;
	struct gn_packet_io io;
	struct gn_thread_load load;
	pthread_mutex_t lock; /* held by the thread, except while it sleeps */
	int wake;	      /* eventfd that ends a sleep */
	gn_dur clock_offset;  /* CLOCK_REALTIME minus CLOCK_MONOTONIC */
	gn_time handled;      /* all arrivals and departures up to this time have been handled */
	gn_time last_arrival;
	gn_dur arrival_gap; /* time between the last two arrivals */
	gn_dur lead;	    /* how late the thread usually wakes from a long sleep */
	struct gn_tunnel_sender sender;
	pthread_mutex_t inbox_lock;
	struct gn_departures inbox; /* frames from other machines, which the first thread has read */
};

struct gn_workers {
	struct gn_links links;
	struct gn_worker *each;
	uint32_t n;
	gn_dur min_delay;      /* see gn_links_min_delay() */
	bool has_exact_timers; /* every sleep ends on time */
	atomic_bool pausing;
	pthread_mutex_t pause;
	/* How late recent packets were sent to a switch or router, which may pass them to another link. The
	 * upper half of an entry is part of the packet's fingerprint, and the lower half is the lateness. */
	_Atomic uint64_t credits[GN_CREDITS];
	_Atomic uint16_t
		origins[GN_CREDITS]; /* gn_frame.origin of those packets that the transit made late */

	const struct gn_tunnels *tunnels; /* NULL in a local run, like @receiver */
	struct gn_tunnel_receiver *receiver;
	gn_dur transit;	   /* the longest to any machine */
	bool small_buffer; /* the tunnels' socket could overflow during a nap */
	uint32_t to_wake;  /* a bit for each thread whose inbox has been filled */
};

/* Open the sockets of @n workers in the current network namespace. @w must be zeroed except for w->links and
 * w->tunnels. The workers last until the process exits. */
int gn_workers_open(struct gn_workers *w, uint32_t n, struct gn_err *err);
int gn_workers_start(struct gn_workers *w, struct gn_err *err);

/* Handle all frames up to the present, and then keep the threads waiting until gn_workers_resume(). */
void gn_workers_pause(struct gn_workers *w);
void gn_workers_resume(struct gn_workers *w);

/* Adapt the paused workers to changed diversions. Return: 0 or -Exxx. */
int gn_workers_select(struct gn_workers *w);

/* Prepare the paused workers for a change that must not affect frames which have entered their links. */
void gn_workers_admit_held(struct gn_workers *w);

/* Add up the counters of the paused workers' tunnels in @ret, by machine. */
void gn_workers_tunnel_counters(const struct gn_workers *w, struct gn_tunnel_counters *ret);

/* Return the measurements of the paused workers. With @reset, start them anew. */
struct gn_shaper_load gn_workers_load(struct gn_workers *w, bool reset);
