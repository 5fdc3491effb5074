/* SPDX-License-Identifier: MIT */
/* Writes and reads pcapng, Wireshark's capture file format (draft-ietf-opsawg-pcapng). Only complete
 * blocks are passed to write(), so the file remains valid if the process is killed. */
#pragma once

#include "topo/addresses.h"

enum { GN_PCAPNG_BUFFER = 1 << 18 };

struct gn_pcapng {
	int fd;	    /* output file or pipe; borrowed */
	int failed; /* -Exxx of the first failed write; -EPIPE if the reader closed the pipe */
	size_t n;
	_Alignas(4) uint8_t buffer[GN_PCAPNG_BUFFER];
};

/* Write the section header block, which must come first. */
void gn_pcapng_begin(struct gn_pcapng *p, const char *comment);

/* Write an interface description block. Interfaces are numbered from 0 in call order and must precede all
 * packets. @filter is the capture filter or NULL, and @bytes is the snapshot length. */
void gn_pcapng_interface(struct gn_pcapng *p, const char *name, const char *description, const char *filter,
			 uint32_t bytes);

/* Write name resolution blocks, so that Wireshark shows node names in place of IP addresses. */
void gn_pcapng_names(struct gn_pcapng *p, const struct gn_topology *t, const struct gn_owner *owners,
		     uint32_t n);

struct gn_pcapng_packet {
	uint64_t t; /* timestamp, ns since the Unix epoch */
	uint32_t interface, size, captured;
	uint64_t number;
	bool lost;
	const uint8_t *data;
	const char *comments[2]; /* NULL or "" for no comment */
};
void gn_pcapng_packet(struct gn_pcapng *p, const struct gn_pcapng_packet *packet);

/* Write the statistics block that ends the pcapng file. @written is the number of packets in the file, and
 * @left_out the number of packets that were not captured. */
void gn_pcapng_end(struct gn_pcapng *p, uint64_t written, uint64_t left_out);

/* Write the buffered blocks to the file. Return: 0, or -Exxx if this or an earlier write failed. */
int gn_pcapng_flush(struct gn_pcapng *p);

/*
 * Read a pcapng file that gossipnet wrote, and call @take for each packet. Only the packet's time,
 * interface, sizes and data are set, and the data is valid only during the call. Return: 0; -EBADMSG if
 * the file is truncated or was written by another program; or the first nonzero result of @take.
 */
int gn_pcapng_read(FILE *f, int (*take)(void *context, const struct gn_pcapng_packet *p), void *context);
