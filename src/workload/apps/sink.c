/* SPDX-License-Identifier: MIT */
/* The workload "sink": receives the datagrams of "stream" workloads and records throughput, loss and
 * delay. */
#include <string.h>
#include <sys/socket.h>

#include "workload/common/app.h"

enum { SENDERS = 1024 };

struct sender {
	struct sockaddr_in from; /* sin_family 0 marks a free slot */
	uint64_t next;		 /* expected sequence number */
};

struct sink {
	struct sender senders[SENDERS];
	uint64_t received, bytes, lost;
	gn_dur delay; /* sum over the received datagrams */
};

static struct sender *sender_of(struct sink *s, const struct sockaddr_in *from, uint64_t number)
{
	size_t i = 0;

	while (i < SENDERS && s->senders[i].from.sin_family &&
	       memcmp(&s->senders[i].from, from, sizeof(*from)))
		i++;
	if (i < SENDERS && !s->senders[i].from.sin_family)
		s->senders[i] = (struct sender){ *from, number };
	return i < SENDERS ? &s->senders[i] : NULL;
}

/* Count a datagram. One that arrives out of order was counted as lost before, so correct that count. */
static void count_datagram(struct sink *s, const struct sockaddr_in *from, const struct gn_app_header *h,
			   size_t size)
{
	struct sender *sender = sender_of(s, from, h->number);

	s->received++;
	s->bytes += size;
	s->delay += gn_now() - h->sent;
	if (!sender)
		return;
	if (h->number >= sender->next) {
		s->lost += h->number - sender->next;
		sender->next = h->number + 1;
	} else if (s->lost) {
		s->lost--;
	}
}

/* Record and reset the counters of the last second. */
static void report(struct sink *s)
{
	if (!s->received && !s->lost)
		return;
	gn_app_record("received", (double)s->received);
	gn_app_record("bytes", (double)s->bytes);
	gn_app_record("lost", (double)s->lost);
	if (s->received)
		gn_app_record("delay", gn_app_seconds(s->delay) / (double)s->received);
	s->received = s->bytes = s->lost = s->delay = 0;
}

int gn_app_sink(const struct gn_app_options *o, struct gn_err *err)
{
	static char datagram[65536];
	static struct sink s;
	const int fd = gn_endpoint_listen("0.0.0.0", o->port, SOCK_DGRAM, err), buffer = 4 << 20;

	if (fd < 0)
		return fd;
	setsockopt(fd, SOL_SOCKET, SO_RCVBUF, &buffer, sizeof(buffer));
	for (gn_time due = gn_now() + GN_SEC;;) {
		struct sockaddr_in from = { 0 };
		socklen_t n = sizeof(from);
		struct gn_app_header h;

		if (gn_app_wait(fd, due)) {
			const ssize_t size = recvfrom(fd, datagram, sizeof(datagram), MSG_DONTWAIT,
						      (struct sockaddr *)&from, &n);

			memcpy(&h, datagram, sizeof(h));
			if (size >= (ssize_t)sizeof(h))
				count_datagram(&s, &from, &h, (size_t)size);
		}
		if (gn_now() >= due) {
			report(&s);
			due += GN_SEC;
		}
	}
}
