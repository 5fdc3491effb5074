/* SPDX-License-Identifier: MIT */
#include "live/node/ipc_socket.h"

#include <string.h>
#include <sys/uio.h>

#include "live/node/addresses.h"

static const uint8_t magic[4] = { 'G', 'n', 'd', 1 };

#define BACKLOG_MAX (4 << 20) /* maximum bytes buffered until the supervisor's HELLO */

/* ---- the program supervisor's end ---- */

int gn_ipc_connect(const struct gn_topology *t, uint32_t node)
{
	const struct sockaddr_in to = gn_socket_address(t->nodes[node].ip, gn_ipc_port(t));
	GN_CLEANUP(gn_close_p) int fd = gn_socket_bind(t->nodes[node].ip, 0);

	return fd >= 0 && connect(fd, (const struct sockaddr *)&to, sizeof(to)) < 0 ? -errno
										    : gn_steal_fd(&fd);
}

int gn_ipc_request(int fd, const struct gn_ipc_message *m, const void *data, size_t size)
{
	struct iovec parts[] = { { (void *)(uintptr_t)m, sizeof(*m) }, { (void *)(uintptr_t)data, size } };

	return writev(fd, parts, size ? 2 : 1) < 0 ? -errno : 0;
}

/* ---- the gossip process's end ---- */

int gn_ipc_bind(struct gn_ipc *d, const struct gn_topology *t, uint32_t node, struct gn_err *err)
{
	const struct sockaddr_in here = gn_socket_address(t->nodes[node].ip, gn_ipc_port(t));

	d->ip = t->nodes[node].ip;
	return bind(d->fd, (const struct sockaddr *)&here, sizeof(here)) < 0
		       ? gn_fail(err, -errno, "cannot bind the gossip process's IPC socket to port %d: %m",
				 gn_ipc_port(t))
		       : 0;
}

/* Parse a datagram from another member: piggybacked gossip, followed by data. */
static bool read_frame(struct gn_ipc *d, size_t size)
{
	const size_t gossip = size < GN_IPC_HEADER_SIZE ? 0 : (size_t)d->data[4] << 8 | d->data[5];

	if (size < GN_IPC_HEADER_SIZE || memcmp(d->data, magic, sizeof(magic)) ||
	    gossip > size - GN_IPC_HEADER_SIZE)
		return false;
	d->gossip = d->data + GN_IPC_HEADER_SIZE;
	d->gossip_size = gossip;
	d->payload = d->gossip + gossip;
	d->size = size - GN_IPC_HEADER_SIZE - gossip;
	return true;
}

/* ---- to the program ---- */

static void send_to_program(const struct gn_ipc *d, const void *message, size_t n, const void *data,
			    size_t size)
{
	struct iovec parts[] = { { (void *)(uintptr_t)message, n }, { (void *)(uintptr_t)data, size } };
	const struct msghdr m = { .msg_name = (void *)(uintptr_t)&d->program,
				  .msg_namelen = sizeof(d->program),
				  .msg_iov = parts,
				  .msg_iovlen = size ? 2 : 1 };

	sendmsg(d->fd, &m, MSG_DONTWAIT);
}

void gn_ipc_notify(struct gn_ipc *d, const struct gn_ipc_message *m, const void *data, size_t size)
{
	const uint32_t n = (uint32_t)(sizeof(*m) + size);

	if (d->program.sin_family)
		send_to_program(d, m, sizeof(*m), data, size);
	else if (d->has_program && d->backlog.n + sizeof(n) + n <= BACKLOG_MAX &&
		 gn_buffer_add(&d->backlog, (const char *)&n, sizeof(n), BACKLOG_MAX) &&
		 gn_buffer_add(&d->backlog, (const char *)m, sizeof(*m), BACKLOG_MAX))
		gn_buffer_add(&d->backlog, data, size, BACKLOG_MAX);
}

/* Send the messages that were buffered before the supervisor's HELLO. */
static void flush_backlog(struct gn_ipc *d)
{
	for (size_t at = 0, n; at + sizeof(uint32_t) < d->backlog.n; at += n) {
		uint32_t size;

		memcpy(&size, d->backlog.text + at, sizeof(size));
		at += sizeof(size);
		n = GN_MIN((size_t)size, d->backlog.n - at);
		send_to_program(d, d->backlog.text + at, n, NULL, 0);
	}
	gn_buffer_done(&d->backlog);
}

/* ---- receiving ---- */

static bool read_message(struct gn_ipc *d, size_t size, const struct sockaddr_in *from)
{
	if (size < sizeof(d->message))
		return false;
	memcpy(&d->message, d->data, sizeof(d->message));
	d->payload = d->data + sizeof(d->message);
	d->size = size - sizeof(d->message);
	if (d->message.kind != GN_IPC_HELLO)
		return true;
	d->program = *from;
	flush_backlog(d);
	return false;
}

/* The source address can be trusted: the kernel drops external datagrams that claim a local address. */
int gn_ipc_read(struct gn_ipc *d)
{
	struct sockaddr_in from = { 0 };
	struct iovec part = { d->data, sizeof(d->data) };

	d->header = (struct msghdr){ .msg_name = &from,
				     .msg_namelen = sizeof(from),
				     .msg_iov = &part,
				     .msg_iovlen = 1,
				     .msg_control = &d->control,
				     .msg_controllen = sizeof(d->control) };
	const ssize_t size = recvmsg(d->fd, &d->header, MSG_DONTWAIT);
	const uint32_t ip = ntohl(from.sin_addr.s_addr);
	const bool own = ip == d->ip;

	if (size < 0)
		return -1;
	if (size == sizeof(d->data))
		return 0;
	d->gossip_size = 0;
	d->from = own ? 0 : ip;
	return own ? read_message(d, (size_t)size, &from) : read_frame(d, (size_t)size);
}

int gn_ipc_send(const struct gn_ipc *d, const struct gn_topology *t, uint32_t member, const void *gossip,
		size_t gossip_size, const void *data, size_t size)
{
	const struct sockaddr_in to = gn_socket_address(gn_address_of(t, member), gn_ipc_port(t));
	uint8_t frame[GN_IPC_HEADER_SIZE] = { [4] = (uint8_t)(gossip_size >> 8), [5] = (uint8_t)gossip_size };
	struct iovec parts[] = { { frame, sizeof(frame) },
				 { (void *)(uintptr_t)gossip, gossip_size },
				 { (void *)(uintptr_t)data, size } };
	const struct msghdr message = { .msg_name = (void *)(uintptr_t)&to,
					.msg_namelen = sizeof(to),
					.msg_iov = parts,
					.msg_iovlen = 3 };

	memcpy(frame, magic, sizeof(magic));
	if (gossip_size && gossip_size + size > GN_IPC_DATA_MAX)
		return 0;
	const ssize_t sent = sendmsg(d->fd, &message, MSG_DONTWAIT);

	return sent < 0 ? -errno : (int)sent;
}
