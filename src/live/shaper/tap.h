/* SPDX-License-Identifier: MIT */
/*
 * Packet capture on emulated links, which records when each packet is sent and when it arrives.
 *
 * A tap numbers each packet that enters one of its links, copies it into a ring buffer, and records the
 * number again on arrival. A packet without an arrival record was lost, and duplicates have the same number.
 * The ring is an eBPF map (tap_programs.h), or ordinary memory of the same layout that the userspace shaper
 * writes. tcpdump on a sender would see only the packets that the shaper let through.
 */
#pragma once

#include "topo/topology.h"

/* Memory is committed only when it is used. Packets may fill at most half of the ring, so that arrival
 * records always fit. */
#define GN_TAP_RING_SIZE (UINT32_C(1) << 24)

/* The bytes that a tap and its reader need, for the ring and for the packets in flight. */
#define GN_TAP_MEMORY  (UINT64_C(64) << 20)
#define GN_MANUAL_TAPS 16 /* the limit of concurrent commands `gossipnet capture` */

struct gn_tap_record {
	gn_time t; /* CLOCK_MONOTONIC */
	uint32_t number;
	uint32_t direction; /* 2 * link + sending end */
	uint32_t size;	    /* frame length in bytes; 0: an arrival record, without data */
	uint32_t captured;  /* bytes of the frame in @data */
	uint8_t data[];
};

struct gn_tap_options {
	const bool *links; /* by link: whether to capture it; read only while the tap is created */
	uint32_t bytes;	   /* snapshot length: maximum bytes kept of each packet */
	gn_time start;	   /* passed on to the reader in gn_tap_control.start */
};

/* The file descriptors that a reader needs: the ring, and the struct gn_tap_control. They are equal for a
 * ring in ordinary memory. */
struct gn_tap_maps {
	int ring, control;
};

/* The part that the taps of both shapers begin with. */
struct gn_tap {
	struct gn_tap_maps maps;
	void (*detach)(struct gn_tap *t); /* stops the capture, and frees what only that shaper uses */
};

/* Give @t a ring in ordinary memory. Call gn_tap_free() even after a failure. */
int gn_tap_create_memory(struct gn_tap *t, gn_time start, struct gn_err *err);
struct gn_tap *gn_tap_free(struct gn_tap *t);

/* Store in @ret an ID with which another process can open the packet capture @t, using gn_tap_find(). */
int gn_tap_id(const struct gn_tap *t, uint64_t *ret, struct gn_err *err);

/* Open the ring of the packet capture whose ID, from gn_tap_id(), is @number. The caller owns the
 * descriptors in @ret. */
int gn_tap_find(uint64_t number, struct gn_tap_maps *ret, struct gn_err *err);

/* Return whether the packet capture @t had a reader process and that process has exited. */
bool gn_tap_reader_exited(const struct gn_tap *t);

/* The state of a packet capture that its writer, its reader and the process that created it share. */
struct gn_tap_control {
	uint64_t consumed; /* the reader's position in a ring in ordinary memory, whose first page this is */
	uint64_t missed;   /* packets not captured because the ring was full */
	gn_time start;
	int32_t reader; /* PID of the reader */
};

/* The single writer of a ring in ordinary memory. */
struct gn_tap_writer {
	struct gn_tap_control *control;
	uint64_t *produced;
	uint8_t *data;
};

/* Map the ring @fd. Return: 0 or -Exxx. */
int gn_tap_writer_open(struct gn_tap_writer *w, int fd);
void gn_tap_writer_close(struct gn_tap_writer *w);

/* Append the record @r with r->captured bytes of @data, or count it as missed if the ring is full. */
void gn_tap_write(struct gn_tap_writer *w, const struct gn_tap_record *r, const uint8_t *data);

/* The single reader of a packet capture ring. Its process must not fork while it reads. */
struct gn_tap_reader {
	struct gn_tap_control *control;
	uint64_t *consumed;
	const uint64_t *produced; /* producer page, followed by the data mapped twice */
};
int gn_tap_open(struct gn_tap_reader *r, struct gn_tap_maps ends, struct gn_err *err);

/* Release the reader of a packet capture. A process that is about to exit need not call this function. */
void gn_tap_close(struct gn_tap_reader *r);

/* Pass all pending packet capture records to @each, in order. A record is valid only during the call. */
void gn_tap_read(struct gn_tap_reader *r, void (*each)(void *context, const struct gn_tap_record *r),
		 void *context);
