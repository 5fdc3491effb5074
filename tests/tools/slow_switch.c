/* SPDX-License-Identifier: MIT */
/*
 * The network of tests/machines: an Ethernet switch with a constant delay, for kernels without netem.
 *
 *	slow_switch MICROSECONDS LOSS-PERCENT FILE
 *
 * FILE has one byte per port, which is 1 while the port is cut off. Port I is the interface pI, and the last
 * byte of a station's address is its port. The socket's receive buffer is the only queue: since all frames
 * have the same delay, they leave in the order of the kernel's arrival timestamps.
 */
#include <arpa/inet.h>
#include <err.h>
#include <fcntl.h>
#include <linux/if_ether.h>
#include <linux/if_packet.h>
#include <linux/virtio_net.h>
#include <net/if.h>
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <time.h>
#include <unistd.h>

/* The virtio header carries unfinished checksums and segmentation along. */
static struct {
	struct virtio_net_hdr offloads;
	unsigned char bytes[1 << 17];
} frame;

static int open_socket(void)
{
	const int fd = socket(AF_PACKET, SOCK_RAW, htons(ETH_P_ALL)), on = 1, buffer = 32 << 20;

	if (fd < 0 || setsockopt(fd, SOL_PACKET, PACKET_VNET_HDR, &on, sizeof(on)) ||
	    setsockopt(fd, SOL_PACKET, PACKET_IGNORE_OUTGOING, &on, sizeof(on)) ||
	    setsockopt(fd, SOL_SOCKET, SO_TIMESTAMPNS, &on, sizeof(on)) ||
	    setsockopt(fd, SOL_SOCKET, SO_RCVBUFFORCE, &buffer, sizeof(buffer)) ||
	    setsockopt(fd, SOL_SOCKET, SO_SNDBUFFORCE, &buffer, sizeof(buffer)))
		err(1, "packet socket");
	return fd;
}

/* Receive a frame and wait until it is due. Return: its length with the virtio header, or -1. */
static ssize_t receive(int fd, long delay_us, struct sockaddr_ll *from)
{
	_Alignas(struct cmsghdr) char control[CMSG_SPACE(sizeof(struct timespec))];
	struct msghdr m = { .msg_name = from,
			    .msg_namelen = sizeof(*from),
			    .msg_iov = &(struct iovec){ &frame, sizeof(frame) },
			    .msg_iovlen = 1,
			    .msg_control = control,
			    .msg_controllen = sizeof(control) };
	const ssize_t n = recvmsg(fd, &m, 0);
	struct timespec due, now;

	if (n < 0 || !m.msg_controllen)
		return -1;
	memcpy(&due, control + CMSG_LEN(0), sizeof(due));
	due.tv_nsec += delay_us * 1000;
	due.tv_sec += due.tv_nsec / 1000000000;
	due.tv_nsec %= 1000000000;
	clock_gettime(CLOCK_REALTIME, &now);
	if (now.tv_sec < due.tv_sec || (now.tv_sec == due.tv_sec && now.tv_nsec < due.tv_nsec))
		clock_nanosleep(CLOCK_REALTIME, TIMER_ABSTIME, &due, NULL);
	return n;
}

int main(int argc, char **argv)
{
	if (argc != 4)
		errx(2, "usage: slow_switch MICROSECONDS LOSS-PERCENT FILE");
	const long delay_us = strtol(argv[1], NULL, 10);
	const double loss = strtod(argv[2], NULL) / 100;
	const int file = open(argv[3], O_RDONLY), n_ports = (int)lseek(file, 0, SEEK_END), fd = open_socket();
	const volatile char *cut = mmap(NULL, 256, PROT_READ, MAP_SHARED, file, 0);
	int interfaces[256];

	if (cut == MAP_FAILED || n_ports > 256)
		err(1, "%s", argv[3]);
	for (int i = 0; i < n_ports; i++) {
		char name[IF_NAMESIZE];

		snprintf(name, sizeof(name), "p%d", i);
		interfaces[i] = (int)if_nametoindex(name);
	}
	if (sched_setscheduler(0, SCHED_FIFO, &(struct sched_param){ .sched_priority = 90 }))
		warn("no real-time priority");
	for (;;) {
		struct sockaddr_ll from;
		const ssize_t n = receive(fd, delay_us, &from);

		if (n < 0 || cut[from.sll_addr[ETH_ALEN - 1]] == '1' || drand48() < loss)
			continue;
		for (int i = 0; i < n_ports; i++) {
			const struct sockaddr_ll to = { .sll_family = AF_PACKET,
							.sll_protocol = from.sll_protocol,
							.sll_ifindex = interfaces[i] };

			if (cut[i] != '1' && interfaces[i] != from.sll_ifindex &&
			    (frame.bytes[0] & 1 || frame.bytes[ETH_ALEN - 1] == i))
				sendto(fd, &frame, (size_t)n, MSG_DONTWAIT, (const void *)&to, sizeof(to));
		}
	}
}
