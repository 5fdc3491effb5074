/* SPDX-License-Identifier: MIT */
/*
 * Packets as their senders send them, and when they come out of the link.
 *
 * A program where packets leave an interface, before everything that may lose them, numbers each one and puts
 * a copy of it into a ring. A program at the other end of the link, behind all that, puts the number there
 * again. What never comes back was lost. A packet bears its number in the field of the kernel that is a hash
 * of its flow; copies of it bear the same.
 */
#ifndef GN_NET_TAP_H
#define GN_NET_TAP_H

#include "net/network.h"

struct gn_tap;

struct gn_tap_record {
	gn_time t; /* CLOCK_MONOTONIC */
	uint32_t number;
	uint32_t direction; /* 2 * link + which */
	uint32_t size;	    /* of the frame; 0: it has arrived, and nothing follows */
	uint32_t kept;	    /* bytes of it in data */
	uint8_t data[];
};

/**
 * gn_tap_new() - see what passes over links from now on.
 * @links: by link: whether it is meant.
 * @bytes: so much of each packet at most.
 * @start: for gn_tap_reader.control.
 * @ret: the caller's, released by gn_tap_free() before the network. The network may be in use.
 *
 * Return: 0; -EOPNOTSUPP: this kernel cannot; or the kernel's refusal.
 */
int gn_tap_new(struct gn_network *net, const bool *links, uint32_t bytes, gn_time start, struct gn_tap **ret,
	       struct gn_err *err);
struct gn_tap *gn_tap_free(struct gn_tap *t);

/* What a process needs that reads: descriptors, borrowed. Or, for one that has none of ours, a number by
 * which it finds them: these are then its own. */
struct gn_tap_ends {
	int ring, control;
};
struct gn_tap_ends gn_tap_ends(const struct gn_tap *t);
int gn_tap_number(const struct gn_tap *t, uint64_t *ret, struct gn_err *err);
int gn_tap_find(uint64_t number, struct gn_tap_ends *ret, struct gn_err *err);

/* Has the process ended that read it? Not before there was one. */
bool gn_tap_is_forsaken(const struct gn_tap *t);

/* In memory that all have. */
struct gn_tap_control {
	uint64_t missed; /* packets that found no room since the beginning */
	gn_time start;
	int32_t reader; /* its process */
};

/* The one reader of a tap, in a process that does not fork while it reads. */
struct gn_tap_reader {
	struct gn_tap_control *control;
	uint64_t *consumed;
	const uint64_t *produced; /* a page, and behind it the data, twice */
};
int gn_tap_open(struct gn_tap_reader *r, struct gn_tap_ends ends, struct gn_err *err);
void gn_tap_close(struct gn_tap_reader *r); /* for one that lives on */

/* Give what there is to @take, in the order in which it came; a record is borrowed for the call. Return: how
 * many; or what @take returned, if that was negative. */
typedef int gn_tap_take(void *context, const struct gn_tap_record *r);
int gn_tap_read(struct gn_tap_reader *r, gn_tap_take *take, void *context);

#endif
