/* SPDX-License-Identifier: MIT */
/*
 * Netlink transport: batched requests over one socket, and dumps.
 *
 * A batch is not a transaction: the kernel continues after a failed request. The kernel replies within
 * send(), so all replies are available when send() returns. Only the last request of a batch asks for an
 * acknowledgment; errors are reported for every request regardless, and an overflow of the receive buffer
 * is an error too. So no failure goes unnoticed, and a batch costs two system calls.
 *
 * For tests, this module can also make any request to the kernel fail.
 */
#pragma once

#include <inttypes.h>
#include <libmnl/libmnl.h>

#include "util/err.h"

/* Each request to the kernel counts as one step, and a
 * test can make any step fail and then check for leaked resources. */

struct gn_steps {
	uint64_t count;
	uint64_t fail_at; /* number of the step that fails, counted from 1; 0: none */
};

/* Count one step of building a network. Return: -EIO if it is step number s->fail_at, otherwise 0. @s may be
 * NULL. */
static inline int gn_step(struct gn_steps *s, struct gn_err *err)
{
	if (!s || ++s->count != s->fail_at)
		return 0;
	return gn_fail(err, -EIO, "fault injection for testing: setup step %" PRIu64 " was made to fail",
		       s->count);
}

/* Maximum number of netlink requests in one batch. The replies to a larger batch might be lost. */
#define GN_NL_BATCH 128

/* Maximum size of an ordinary netlink request, in bytes. The switches' nf_tables rule needs 400. */
#define GN_NL_REQUEST_MAX 1024

/* Size in bytes of the text that describes a netlink request in error messages. It has room for three node
 * names of 63 bytes. */
#define GN_NL_WHAT_MAX 288

struct gn_nl_batch {
	int fd; /* socket, borrowed */
	struct gn_steps *steps;
	uint32_t seq;	       /* sequence number of the first queued request */
	uint32_t n;	       /* number of queued requests */
	struct nlmsghdr *open; /* the request being built, which @n and @used do not count yet */
	/* The request that asks for an acknowledgment, and its index in the batch. */
	struct nlmsghdr *last_request;
	uint32_t last;
	size_t used;	 /* bytes queued */
	size_t capacity; /* maximum size of the request being built, in bytes */
	/* The first error. Later requests are dropped until gn_nl_flush() has reported it. */
	int failed;
	struct gn_err error;
	char what[GN_NL_BATCH][GN_NL_WHAT_MAX];
	_Alignas(8) char buffer[GN_NL_BATCH * GN_NL_REQUEST_MAX];
};

/* Open a netlink socket (NETLINK_ROUTE, NETLINK_NETFILTER) in the current network namespace. */
int gn_nl_open(int protocol, int *ret, struct gn_err *err);

/* Select @fd as the netlink socket for the requests that are added to the batch @b from now on. The batch
 * must be empty. */
void gn_nl_use(struct gn_nl_batch *b, int fd);

/**
 * gn_nl_request() - begin a netlink request; if the batch is full, send it first.
 * @what: the start of the error message if the request fails, such as "link a - b: cannot create it".
 *
 * Return: an empty header with space for GN_NL_REQUEST_MAX bytes. The caller fills it before the next request
 * or flush.
 */
#define gn_nl_request(b, what, ...) gn_nl_request_large(b, GN_NL_REQUEST_MAX, what, ##__VA_ARGS__)

/* Like gn_nl_request(), for a request of up to @capacity bytes, at most sizeof(b->buffer). A netem
 * distribution table needs 8 KB, for example. */
struct nlmsghdr *gn_nl_request_large(struct gn_nl_batch *b, size_t capacity, const char *what, ...)
	GN_PRINTF(3, 4);

/* Expect no acknowledgment for the request that has just been filled. The kernel never acknowledges the begin
 * and end markers of an nf_tables transaction. */
void gn_nl_end_no_ack(struct gn_nl_batch *b);

/* Send the queued netlink requests and read all replies. Return: 0 or the first error since the last
 * flush. */
int gn_nl_flush(struct gn_nl_batch *b, struct gn_err *err);

/* Process one datagram of the kernel's replies to the netlink batch just sent. Set *@done if it contains
 * the reply to the last request. gn_nl_flush() calls this function; it is exported for the unit tests. */
void gn_nl_replies(struct gn_nl_batch *b, const void *data, size_t len, bool *done);

/**
 * gn_nl_dump() - request a netlink dump and iterate over the objects.
 * @request: the dump request, in a buffer of the caller.
 * @each: called for each object; a nonzero result stops the dump and is returned.
 *
 * A dump that the kernel marks as inconsistent is restarted, so @each may see an object twice.
 */
int gn_nl_dump(int fd, struct nlmsghdr *request, int (*each)(const struct nlmsghdr *, void *), void *context,
	       struct gn_err *err);

/* Call gn_nl_dump() with an unfiltered request of @type, such as RTM_GETLINK. @header_size is the size of
 * that type's rtnetlink header, whose first byte is the address family. */
int gn_nl_dump_all(int fd, uint16_t type, uint8_t family, size_t header_size,
		   int (*each)(const struct nlmsghdr *, void *), void *context, struct gn_err *err);

/* Describe the negative kernel error @code in @err and return @code. @ext is the kernel's extended
 * acknowledgment text, or NULL. */
int gn_nl_fail(struct gn_err *err, int code, const char *ext);

/* Two netlink attributes, one nested in the other, that have been started but not yet ended. */
struct gn_msg_nests {
	struct nlattr *outer, *inner;
};

/* End the two nested attributes @nests in the netlink message @m. */
void gn_msg_end_nests(struct nlmsghdr *m, struct gn_msg_nests nests);
