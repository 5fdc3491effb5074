/* SPDX-License-Identifier: MIT */
/*
 * Writing pcapng, the format of Wireshark (draft-ietf-opsawg-pcapng), block by block. Whatever happens to the
 * process, what is in the file is whole: blocks are given to the system together, and in one piece.
 */
#ifndef GN_STORE_PCAPNG_H
#define GN_STORE_PCAPNG_H

#include <stdbool.h>
#include <stddef.h>
#include <stdio.h>

#include "topo/owners.h"

enum { GN_PCAPNG_BUFFER = 1 << 18 };

struct gn_pcapng {
	int fd;	    /* borrowed: a file or a pipe */
	int failed; /* -Exxx of the first write that did; -EPIPE: nobody reads any more */
	size_t n;
	_Alignas(4) uint8_t buffer[GN_PCAPNG_BUFFER];
};

/* The first block. */
void gn_pcapng_begin(struct gn_pcapng *p, const char *comment);

/* Interfaces are numbered from 0 in this order; all come before the packets. @filter: what was asked for, or
 * NULL. */
void gn_pcapng_interface(struct gn_pcapng *p, const char *name, const char *description, const char *filter,
			 uint32_t bytes);

/* Addresses are shown as the names of their nodes. */
void gn_pcapng_names(struct gn_pcapng *p, const struct gn_topology *t, const struct gn_owner *owners,
		     uint32_t n);

struct gn_pcapng_packet {
	uint64_t t; /* ns since 1970 */
	uint32_t interface, size, kept;
	uint64_t number;
	bool lost;
	const uint8_t *data;
	const char *comments[2]; /* NULL or "": none */
};
void gn_pcapng_packet(struct gn_pcapng *p, const struct gn_pcapng_packet *packet);

/* The last block: @left_out packets passed that are not in the file. */
void gn_pcapng_end(struct gn_pcapng *p, uint64_t written, uint64_t left_out);

/* Hand over what waits. Return: 0, or why the file is not complete. */
int gn_pcapng_flush(struct gn_pcapng *p);

/* Give the packets of a file that was written so to @take: time, interface, sizes and data, borrowed for the
 * call. Return: 0; -EBADMSG: it is another file, or a part of one; -ENOMEM; what @take returned, if not 0. */
int gn_pcapng_read(FILE *f, int (*take)(void *context, const struct gn_pcapng_packet *p), void *context);

#endif
