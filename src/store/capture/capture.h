/* SPDX-License-Identifier: MIT */
/* Records the packets that pass the filter and the limit of a capture: their bytes in a pcapng file, and
 * their summaries and counts in run.db. Each packet appears once, as it was sent, with a note on whether it
 * arrived or was lost. A timestamp is the run's start time, in whole seconds, plus the time since the start.
 * The fractional part of a timestamp therefore equals that of the corresponding time in run.db. */
#pragma once

#include "store/capture/packet_text.h"
#include "store/store.h"

/* Maximum number of rows in the table `packet`, which is as many as the HTML report can show. */
#define GN_PACKET_ROWS 20000

struct gn_capture;

struct gn_capture_options {
	/* the topology being run; borrowed, as is the capture plan below */
	const struct gn_topology *topology;
	const struct gn_capture_plan *plan;
	int fd;		  /* output file or pipe; borrowed */
	uint64_t started; /* start of the run, Unix time in whole seconds */
};

/* Start a capture and write its file header. The caller ends *@ret with gn_capture_end(). Return: 0 or
 * -Exxx. */
int gn_capture_begin(const struct gn_capture_options *o, struct gn_capture **ret, struct gn_err *err);

struct gn_packet {
	int64_t t; /* send time, ns since the start of the run */
	enum gn_packet_fate { GN_PACKET_LOST, GN_PACKET_ARRIVED, GN_PACKET_IN_FLIGHT } fate;
	int64_t arrived; /* arrival time of the first copy, ns since the start of the run */
	uint32_t copies; /* number of copies that arrived */
	uint32_t direction, number;
	uint32_t size, captured; /* frame length and captured length, bytes */
	const uint8_t *data;
};

/*
 * Return true if a frame passes the capture filter and the capture's packet limit is not reached yet.
 * @size is the frame's length, and @kept the number of its bytes at @frame. Call this exactly once per
 * packet, because it counts the packets.
 */
bool gn_capture_accept(struct gn_capture *c, const uint8_t *frame, uint32_t size, uint32_t kept);

bool gn_capture_is_full(const struct gn_capture *c);

/* A row of the table `packet` in run.db. */
struct gn_packet_row {
	int64_t t, arrived;
	enum gn_packet_fate fate;
	uint32_t direction, size, src, dst; /* src and dst are node IDs or GN_NONE */
	char what[GN_PACKET_TEXT];
};

/* Append a packet to the capture. If @row is not NULL, it receives the packet's row for the table
 * `packet`. */
void gn_capture_write(struct gn_capture *c, const struct gn_packet *p, struct gn_packet_row *row);
void gn_store_packet(struct gn_store *s, const struct gn_packet_row *row);

/* Write all buffered packets to the capture file. Return: 0; -EPIPE if the reader closed the pipe; -Exxx. */
int gn_capture_flush(struct gn_capture *c);

struct gn_capture_counts {
	uint64_t written;
	uint64_t over_limit; /* packets omitted because of the packet limit */
	uint64_t missed;     /* packets missed because they arrived too fast */
};

/* Finish the capture file, store its packet counts in @ret, and free @c. @missed is the number of packets
 * that the caller failed to capture. Return: 0; -EPIPE if the reader closed the pipe; or another -Exxx. */
int gn_capture_end(struct gn_capture *c, uint64_t missed, struct gn_capture_counts *ret);

/* Return a warning about packets that are missing from the capture, or NULL if none are. The caller frees
 * it. */
char *gn_capture_missing_warning(const struct gn_capture_counts *counts);

/* Store the capture's packet counts in the table `meta`. */
void gn_store_capture(struct gn_store *s, const struct gn_capture_counts *counts);
