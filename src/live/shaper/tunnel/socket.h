/* SPDX-License-Identifier: MIT */
/* The UDP socket of the tunnels, which exchanges datagrams in batches, with segmentation offload if
 * possible. */
#pragma once

#include "live/shaper/tunnel/tunnels.h"

enum { GN_TUNNEL_BATCH = 32 };

/* Datagrams of @each bytes for one machine, back to back. The last one may be shorter. */
struct gn_datagram_train {
	uint32_t to, each;
	uint8_t *data;
	size_t size;
};

/* Send up to GN_TUNNEL_BATCH trains, with offload while *@offloads is true. What the kernel rejects is lost.
 * Return: 0, or the error of the last rejected train. */
int gn_tunnel_socket_send(const struct gn_tunnels *t, const struct gn_datagram_train *trains, uint32_t n,
			  bool *offloads);

bool gn_tunnel_socket_offloads(const struct gn_tunnels *t);

/* Return the size of the receive buffer in bytes. */
size_t gn_tunnel_socket_buffer(const struct gn_tunnels *t);

struct gn_tunnel_reader {
	/* Handles a datagram that the kernel received at the time @arrived. It may overwrite the data. */
	void (*handle)(void *context, uint8_t *data, size_t size, gn_time arrived);
	void *context;
	uint8_t buffers[GN_TUNNEL_BATCH][1 << 16];
};

/* Handle one batch of datagrams without waiting. Return: whether more may be ready. */
bool gn_tunnel_socket_read(const struct gn_tunnels *t, struct gn_tunnel_reader *r);
