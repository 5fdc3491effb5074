/* SPDX-License-Identifier: MIT */
/*
 * The IPC socket: a gossip process's second UDP socket, on the port next to the gossip port, through which
 * user programs use the gossip protocol. It carries two kinds of traffic.
 *
 * Local messages are exchanged with the supervisor of the program in the same node, which is recognized by
 * its source address. The supervisor sends events to publish and data to send, and receives delivered
 * events, data and membership changes. Each local message is a struct gn_ipc_message in host byte order,
 * followed by its payload.
 *
 * The IPC sockets of other nodes send their programs' data, with a gossip datagram piggybacked on it:
 *
 * 	'G' 'n' 'd' 1 | gossip length (2 bytes, big endian) | gossip datagram | data
 */
#pragma once

#include <netinet/in.h>
#include <sys/socket.h>

#include "live/node/socket.h"
#include "topo/topology.h"
#include "util/buffer.h"

enum gn_ipc_kind {
	GN_IPC_HELLO = 1, /* from the supervisor: deliver events and data to this address */
	GN_IPC_PUBLISH,	  /* from the supervisor: event; payload is the text */
	GN_IPC_SEND,	  /* from the supervisor: member (destination); payload is the data */
	GN_IPC_EVENT,	  /* to the supervisor: event, member (via), hop, t; payload is the text */
	GN_IPC_DATA,	  /* to the supervisor: member (source); payload is the data */
	GN_IPC_BELIEFS,	  /* to the supervisor: t; payload is an array of struct gn_belief */
};

struct gn_ipc_message {
	uint32_t kind, event, member, hop;
	gn_time t; /* arrival time at the node, CLOCK_MONOTONIC */
};

enum {
	GN_IPC_DATA_MAX = GN_DATAGRAM_MAX, /* maximum bytes of data plus piggybacked gossip */
	GN_IPC_HEADER_SIZE = 6,
	GN_IPC_BUFFER_SIZE = sizeof(struct gn_ipc_message) + GN_IPC_DATA_MAX + GN_IPC_HEADER_SIZE + 1,
};

/* Connect to the gossip process of @node. Call this in the node's network namespace. Return: the socket,
 * or -errno. */
int gn_ipc_connect(const struct gn_topology *t, uint32_t node);

/* Send @m and its payload @data on a socket from gn_ipc_connect(). Return: 0 or a negative errno. */
int gn_ipc_request(int fd, const struct gn_ipc_message *m, const void *data, size_t size);

/* ---- the gossip process's end ---- */

struct gn_ipc {
	uint32_t ip;		    /* the node's address */
	int fd;			    /* non-blocking, with receive timestamps */
	struct sockaddr_in program; /* the supervisor's address; sin_family is 0 before its HELLO */
	/* The node has a user program, so messages for it are buffered until its supervisor sends
	 * GN_IPC_HELLO. */
	bool has_program;
	struct gn_buffer backlog;
	struct gn_ipc_message message;
	uint8_t data[GN_IPC_BUFFER_SIZE];
	/* The last received datagram. */
	uint32_t from;	      /* source address, or 0 for a local message */
	struct msghdr header; /* holds the kernel's receive timestamp */
	struct gn_timestamp_control control;
	const uint8_t *gossip, *payload;
	size_t gossip_size, size; /* lengths of the gossip and of the payload */
};

int gn_ipc_bind(struct gn_ipc *d, const struct gn_topology *t, uint32_t node, struct gn_err *err);

/* Read one datagram into @d. Return: 1 for a message from the local supervisor or for data from another node;
 * 0 if the datagram needs no further handling; -1 if none is pending. */
int gn_ipc_read(struct gn_ipc *d);

/* Send a message to the supervisor of the node's program, if there is one. */
void gn_ipc_notify(struct gn_ipc *d, const struct gn_ipc_message *m, const void *data, size_t size);

/* Send a program's @data to @member, with @gossip piggybacked on it. Return: the number of bytes sent; 0 if
 * the two do not fit in one datagram; or a negative errno. */
int gn_ipc_send(const struct gn_ipc *d, const struct gn_topology *t, uint32_t member, const void *gossip,
		size_t gossip_size, const void *data, size_t size);
