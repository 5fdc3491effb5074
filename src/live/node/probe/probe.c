/* SPDX-License-Identifier: MIT */
#include "live/node/probe/probe.h"

#include <ifaddrs.h>
#include <net/if.h>
#include <string.h>
#include <sys/prctl.h>

#include "live/node/socket.h"
#include "topo/topology.h"
#include "util/loop.h"

/* Payload of a `gossipnet probe` datagram. It uses host byte order, because both ends are the same
 * build. */
struct gn_probe_datagram {
	uint64_t id;
	uint64_t number;
	gn_time sent;
};

_Static_assert(sizeof(struct gn_probe_datagram) == GN_PROBE_SIZE_MIN,
	       "the smallest probe datagram holds exactly this struct");

/* ---- the sender ---- */

int gn_probe_own_address(struct in_addr *ret, struct gn_err *err)
{
	struct ifaddrs *all;
	bool found = false;

	if (getifaddrs(&all) < 0)
		return gn_fail(err, -errno, "cannot list the node's addresses: %m");
	for (const struct ifaddrs *a = all; a && !found; a = a->ifa_next) {
		if (!a->ifa_addr || a->ifa_addr->sa_family != AF_INET || a->ifa_flags & IFF_LOOPBACK)
			continue;
		*ret = ((const struct sockaddr_in *)(const void *)a->ifa_addr)->sin_addr;
		found = true;
	}
	freeifaddrs(all);
	if (found)
		return 0;
	char name[GN_NODE_NAME_MAX + 1] = "";

	gethostname(name, sizeof(name) - 1);
	return gn_fail(err, -EADDRNOTAVAIL, "node %s has no IPv4 address; probe needs one at both ends",
		       name);
}

struct sender {
	const struct gn_probe_flow *flow;
	int fd;
	uint8_t data[GN_PROBE_SIZE_MAX];
	struct gn_probe_sent sent;
	const struct gn_machine_clock *clock;
};

static gn_time now(const struct sender *s)
{
	const struct gn_clock_estimate clock = gn_probe_clock(s->clock);

	return gn_clock_to_coordinator(&clock, gn_now());
}

/* Return at once if @moment has passed, so that late datagrams are sent immediately. */
static void sleep_until(const struct sender *s, gn_time moment)
{
	const struct gn_clock_estimate clock = gn_probe_clock(s->clock);
	struct timespec at = gn_timespec(gn_clock_to_agent(&clock, moment));

	while (clock_nanosleep(CLOCK_MONOTONIC, TIMER_ABSTIME, &at, NULL) == EINTR)
		;
}

/* Wait until datagram @number is due. Return: false if the flow's duration has elapsed. */
static bool wait_for_turn(const struct sender *s, uint64_t number)
{
	gn_dur after = number * s->flow->interval;

	if (number == 0 || s->flow->interval)
		sleep_until(s, s->sent.start + after);
	else
		after = now(s) - s->sent.start;
	return after < s->flow->duration;
}

static void send_one(struct sender *s, uint64_t number)
{
	struct gn_probe_datagram d = { .id = s->flow->id, .number = number };

	d.sent = now(s);
	memcpy(s->data, &d, sizeof(d));
	if (send(s->fd, s->data, s->flow->size, 0) < 0)
		s->sent.n_refused++;
	if (number == 0)
		s->sent.first = d.sent;
	s->sent.last = d.sent;
	s->sent.n++;
}

int gn_probe_send(const struct sockaddr_in *to, const struct gn_probe_flow *flow,
		  const struct gn_machine_clock *clock, struct gn_probe_sent *ret, struct gn_err *err)
{
	GN_CLEANUP(gn_close_p) int fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	struct sender s = { .flow = flow, .fd = fd, .clock = clock };

	if (fd < 0 || connect(fd, (const struct sockaddr *)to, sizeof(*to)) < 0)
		return gn_fail(err, -errno, "cannot open a socket to the probe's destination: %m");
	prctl(PR_SET_TIMERSLACK, 1, 0, 0, 0); /* ns; the default would make every datagram up to 50 us late */
	s.sent.start = now(&s) + GN_MSEC;
	s.sent.interval = flow->interval;
	s.sent.frame_bytes = flow->size + GN_PROBE_HEADERS;
	for (uint64_t i = 0; i < flow->count && wait_for_turn(&s, i); i++)
		send_one(&s, i);
	*ret = s.sent;
	return 0;
}

/* ---- the receiver ---- */

enum {
	BATCH = 64,
	BUFFER = 32 << 20, /* one second of maximum-size datagrams at the guest kernel's top rate */
};

/* CLOCK_REALTIME - CLOCK_MONOTONIC varies by less than this, unless the system clock is set. */
#define CLOCK_TOLERANCE (50 * GN_USEC)
#define IDLE_TIMEOUT	(500 * GN_MSEC)
#define NO_DATA_TIMEOUT (5 * GN_SEC)

struct batch {
	struct mmsghdr message[BATCH];
	struct iovec part[BATCH];
	struct gn_probe_datagram data[BATCH];
	struct gn_timestamp_control control[BATCH];
};

struct receiver {
	struct gn_probe_arrivals *arrivals;
	const struct gn_machine_clock *clock;
	uint64_t id;
	int fd, end;
	bool ended;	       /* the last datagram has been sent */
	gn_dur realtime_ahead; /* gn_realtime_offset() */
	gn_time last_activity;
	gn_dur longest_delay;
	struct batch batch;
};

int gn_probe_open(const struct in_addr *here, struct sockaddr_in *ret_bound, int *ret, struct gn_err *err)
{
	GN_CLEANUP(gn_close_p) int fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	struct sockaddr_in a = { .sin_family = AF_INET, .sin_addr = *here };
	const int on = 1, size = BUFFER;
	socklen_t len = sizeof(a);

	if (fd < 0)
		return gn_fail(err, -errno, "cannot create the probe socket: %m");
	if (setsockopt(fd, SOL_SOCKET, SO_TIMESTAMPNS, &on, sizeof(on)) < 0)
		return gn_fail(err, -errno, "cannot enable receive timestamps on the probe socket: %m");
	/* Without root, net.core.rmem_max limits the buffer. The report counts what did not fit. */
	if (setsockopt(fd, SOL_SOCKET, SO_RCVBUFFORCE, &size, sizeof(size)) < 0 &&
	    setsockopt(fd, SOL_SOCKET, SO_RCVBUF, &size, sizeof(size)) < 0)
		return gn_fail(err, -errno, "cannot enlarge the receive buffer of the probe socket: %m");
	if (bind(fd, (const struct sockaddr *)&a, sizeof(a)) < 0 ||
	    getsockname(fd, (struct sockaddr *)&a, &len) < 0)
		return gn_fail(err, -errno, "cannot bind the probe socket to the node's address: %m");
	*ret_bound = a;
	*ret = gn_steal_fd(&fd);
	return 0;
}

/* Return the kernel's receive time. The two clocks are not read at the same instant, so clamp it to the
 * send time. */
static gn_time arrival_of(const struct receiver *r, struct msghdr *m, gn_time sent)
{
	const struct gn_clock_estimate clock = gn_probe_clock(r->clock);
	const gn_time stamp = gn_socket_timestamp(m), t = stamp ? stamp - r->realtime_ahead : gn_now();

	return GN_MAX(gn_clock_to_coordinator(&clock, t), sent);
}

static int record_arrival(struct receiver *r, unsigned i, struct gn_err *err)
{
	struct gn_probe_arrivals *all = r->arrivals;
	struct mmsghdr *m = &r->batch.message[i];
	const struct gn_probe_datagram *d = &r->batch.data[i];

	if (m->msg_len < sizeof(*d) || d->id != r->id)
		return 0;
	if (gn_grow(&all->list, all->n, &all->capacity, sizeof(*all->list)) < 0)
		return gn_fail(err, -ENOMEM, "out of memory");
	const struct gn_probe_arrival a = {
		.number = d->number,
		.sent = d->sent,
		.arrived = arrival_of(r, &m->msg_hdr, d->sent),
	};

	all->list[all->n++] = a;
	r->longest_delay = GN_MAX(r->longest_delay, a.arrived - a.sent);
	return 0;
}

/*
 * Receive at most one batch. Only the header of each datagram is needed, so truncation is no error. The
 * idle timeout restarts at the time of reading, not of arrival, because a receiver that lags behind would
 * otherwise abandon queued datagrams. Return: the number of datagrams read, of any flow, or a negative
 * errno.
 */
static int receive_batch(struct receiver *r, struct gn_err *err)
{
	const size_t before = r->arrivals->n;
	int n = 0, result = 0;

	for (unsigned i = 0; i < BATCH; i++) {
		r->batch.part[i] = (struct iovec){ &r->batch.data[i], sizeof(r->batch.data[i]) };
		r->batch.message[i].msg_hdr = (struct msghdr){
			.msg_iov = &r->batch.part[i],
			.msg_iovlen = 1,
			.msg_control = &r->batch.control[i],
			.msg_controllen = sizeof(r->batch.control[i]),
		};
	}
	n = recvmmsg(r->fd, r->batch.message, BATCH, MSG_DONTWAIT, NULL);
	if (n < 0)
		return errno == EAGAIN || errno == EINTR
			       ? 0
			       : gn_fail(err, -errno, "cannot receive probe datagrams: %m");
	for (unsigned i = 0; i < (unsigned)n && result == 0; i++)
		result = record_arrival(r, i, err);
	if (r->arrivals->n > before)
		r->last_activity = gn_now();
	return result < 0 ? result : n;
}

/* Return when to stop waiting, or GN_NEVER while the sender is still sending. */
static gn_time idle_deadline(const struct receiver *r)
{
	if (!r->ended)
		return GN_NEVER;
	return r->last_activity + (r->arrivals->n ? IDLE_TIMEOUT + r->longest_delay : NO_DATA_TIMEOUT);
}

static int receive_until_idle(struct receiver *r, struct gn_event_loop *loop, struct gn_err *err)
{
	struct gn_descriptor datagrams = { .fd = r->fd }, end = { .fd = r->end };

	if (gn_descriptor_watch(loop, &datagrams, EPOLLIN) < 0 ||
	    gn_descriptor_watch(loop, &end, EPOLLIN) < 0)
		return gn_fail(err, -ENOMEM, "cannot wait for probe datagrams: %m");
	for (;;) {
		const gn_time now = gn_now();

		gn_event_loop_run_once(loop, idle_deadline(r));
		int taken = receive_batch(r, err);

		if (taken < 0)
			return taken;
		if (idle_deadline(r) <= now && taken < BATCH)
			return 0;
		if (end.ready && !r->ended) {
			gn_descriptor_watch(loop, &end, 0);
			r->ended = true;
			r->last_activity = gn_now();
		}
	}
}

int gn_probe_receive(int fd, int end, uint64_t id, const struct gn_machine_clock *clock,
		     struct gn_probe_arrivals *a, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) struct receiver *r = gn_alloc(1, sizeof(*r));
	struct gn_event_loop loop;

	*r = (struct receiver){ .arrivals = a,
				.clock = clock,
				.id = id,
				.fd = fd,
				.end = end,
				.realtime_ahead = gn_realtime_offset() };
	int result = gn_event_loop_open(&loop, err);

	if (result == 0)
		result = receive_until_idle(r, &loop, err);
	gn_event_loop_close(&loop);
	gn_dur moved = gn_realtime_offset() - r->realtime_ahead;

	if (result == 0 && moved + CLOCK_TOLERANCE > 2 * CLOCK_TOLERANCE)
		result = gn_fail(err, -EIO,
				 "the system clock was set during the probe, which "
				 "invalidates the delays; run the probe again");
	if (result == 0)
		a->refused = gn_socket_drops(fd);
	return result;
}
