/* SPDX-License-Identifier: MIT */
/* Small programs for networks that need traffic: `gossipnet app`. Each records what it measures in the
 * results, over the socket of gossipnet-api(7); where there is none it prints it. Most run until they are
 * killed. */
#ifndef GN_APP_H
#define GN_APP_H

#include <netinet/in.h>
#include <stdbool.h>
#include <stdio.h>

#include "util/err.h"
#include "util/time.h"

enum { GN_APP_PORT = 7000 };

struct gn_app_options {
	const char *server;    /* a host's or a group's name, or an address; NULL: it is one itself */
	uint64_t port;	       /* UDP and TCP */
	gn_dur interval;       /* between two requests; of caller the mean */
	gn_dur timeout;	       /* for an answer */
	uint64_t size;	       /* bytes of a request or a datagram */
	uint64_t rate;	       /* bits per second */
	uint64_t burst;	       /* datagrams at once */
	gn_dur duration;       /* it ends after so long; 0: never */
	uint64_t load;	       /* of a CPU, in millionths */
	const char *transport; /* "udp" or "tcp" */
	const char *address;   /* its own; NULL: all */
	const char *senders;   /* "all" or "first" */
	const char *name;      /* of a supernode; NULL: its address and port */
	const char *folder;    /* that is shared */
	const char *hash, *to; /* which file is fetched, and where to */
};

/* What datagrams of stream and caller begin with. */
struct gn_app_header {
	uint64_t number;
	gn_time sent; /* CLOCK_MONOTONIC, which all nodes of a machine share */
};

typedef int gn_app(const struct gn_app_options *o, struct gn_err *err);

gn_app gn_app_echo, gn_app_reader, gn_app_caller, gn_app_stream, gn_app_sink, gn_app_cpu;
gn_app gn_app_send, gn_app_listen;
gn_app gn_app_node, gn_app_supernode, gn_app_fetch;

/* @words: the app's name, its arguments, KEY=VALUE...; n >= 1. Return: -EINVAL: not so; -Exxx.
 */
int gn_app_run(char **words, int n, struct gn_err *err);

/* The apps, a line each. */
void gn_app_print_all(FILE *f);

/* ---- for them ---- */

/* Print a line at once. What others have put into it does a terminal no harm. */
void gn_app_say(const char *fmt, ...) GN_PRINTF(1, 2);

/* Keep a number in the results. @name: up to 12 bytes. */
void gn_app_record(const char *name, double value);

enum { GN_APP_SERVERS_MAX = 256 };

/* All addresses of the server, with the port. Return: how many, or -Exxx. */
int gn_app_servers(const struct gn_app_options *o, struct sockaddr_in ret[GN_APP_SERVERS_MAX],
		   struct gn_err *err);

/* Until then, to the microsecond; @fd: or until something comes in, -1: nothing does. Return: whether it has.
 */
bool gn_app_wait(int fd, gn_time until);

/* When a regular thing that was due at @due happens: as planned, but what was missed for long, as the node
 * was paused, is not made up. */
static inline gn_time gn_app_next(gn_time due)
{
	const gn_time now = gn_now();

	return due + 100 * GN_MSEC < now ? now : due;
}

static inline double gn_app_seconds(gn_dur t)
{
	return (double)t / GN_SEC;
}

#endif
