/* SPDX-License-Identifier: MIT */
/* What all built-in workloads share: their options, and the functions that record results, wait and
 * open sockets. */
#pragma once

#include <netinet/in.h>
#include <pthread.h>

#include "util/err.h"
#include "util/ip.h"
#include "util/time.h"

enum { GN_APP_PORT = 7000 };

struct gn_app_options {
	const char *server;    /* host name, group name or address; NULL if the app is a server */
	uint64_t port;	       /* UDP or TCP port */
	gn_dur interval;       /* time between requests; the mean for the app "caller" */
	gn_dur timeout;	       /* time to wait for a reply */
	uint64_t size;	       /* size of a request or datagram, in bytes */
	uint64_t rate;	       /* bits per second */
	uint64_t burst;	       /* datagrams per burst */
	gn_dur duration;       /* time until the app exits; 0: unlimited */
	uint64_t load;	       /* CPU load in parts per million */
	const char *transport; /* "udp" or "tcp" */
	const char *address;   /* local address to listen on; NULL: all */
	const char *senders;   /* "all" or "first" */
	const char *name;      /* name of a supernode; NULL: its address and port */
	const char *dir;       /* directory to share */
	const char *hash, *to; /* SHA-256 and destination path of the file to fetch */
};

/* The header of the test datagrams that the built-in traffic generators "stream" and "caller" send: a
 * sequence number and the send time. */
struct gn_app_header {
	uint64_t number;
	gn_time sent; /* CLOCK_MONOTONIC, which all nodes on a machine share */
};

typedef int gn_app(const struct gn_app_options *o, struct gn_err *err);

gn_app gn_app_echo, gn_app_reader, gn_app_caller, gn_app_stream, gn_app_sink, gn_app_cpu;
gn_app gn_app_send, gn_app_listen;
gn_app gn_app_node, gn_app_supernode, gn_app_fetch;

/* Print a line to standard output without buffering. Control characters are replaced, so untrusted text is
 * safe. */
void gn_app_log(const char *fmt, ...) GN_PRINTF(1, 2);

/* Record a measured value in the run's results. @name is at most 12 bytes long. */
void gn_app_record(const char *name, double value);

/* Wait with microsecond precision until the time @until or until @fd is readable; @fd may be -1. Return:
 * whether @fd is readable. */
bool gn_app_wait(int fd, gn_time until);

/*
 * Return the time at which to perform a periodic action that is due at @due. This is normally @due itself.
 * If @due is more than 100 ms in the past, as after the process was paused, return the current time, so
 * that the missed actions are skipped instead of performed in a burst.
 */
static inline gn_time gn_app_next_deadline(gn_time due)
{
	const gn_time now = gn_now();

	return due + 100 * GN_MSEC < now ? now : due;
}

static inline double gn_app_seconds(gn_dur t)
{
	return (double)t / GN_SEC;
}

static inline void gn_unlock_p(pthread_mutex_t **m)
{
	pthread_mutex_unlock(*m);
}

/* Lock the mutex @m until the end of the enclosing block. */
#define GN_LOCK_GUARD(m)                  \
	GN_UNUSED GN_CLEANUP(gn_unlock_p) \
	pthread_mutex_t *held = (pthread_mutex_lock(m), (m))

/* ---- sockets ---- */

union gn_endpoint {
	struct sockaddr_in6 v6;
	struct sockaddr_in v4;
	struct sockaddr any;
};

/* Return the IP address of a socket address. An IPv4-mapped IPv6 address is converted to IPv4. */
struct gn_ip gn_endpoint_ip(const union gn_endpoint *e);

static inline unsigned gn_endpoint_port(const union gn_endpoint *e)
{
	return ntohs(e->v4.sin_port); /* the port has the same offset in both address families */
}

/* Connect a non-blocking socket of @type to @to. Return: the socket, -ETIMEDOUT at the time @until, or
 * -errno. */
int gn_endpoint_connect(const union gn_endpoint *to, int type, gn_time until);

/* Resolve @host and try its addresses in turn until a socket of @type (SOCK_STREAM or SOCK_DGRAM) connects
 * to @port. Each attempt may take up to @timeout. Return: a non-blocking socket or -Exxx. */
int gn_endpoint_dial(const char *host, unsigned port, int type, gn_dur timeout, struct gn_err *err);

/* Open a listening socket of @type on @address; NULL means all IPv4 and IPv6 addresses. Return: the socket
 * or -Exxx. */
int gn_endpoint_listen(const char *address, unsigned port, int type, struct gn_err *err);

enum { GN_ENDPOINTS_MAX = 256 };

/* Resolve @host to its addresses of @family, which may be AF_UNSPEC. Return: their number, or -ENOENT. */
int gn_endpoint_resolve(const char *host, unsigned port, int family, union gn_endpoint ret[GN_ENDPOINTS_MAX],
			struct gn_err *err);
