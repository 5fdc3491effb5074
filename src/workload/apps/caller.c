/* SPDX-License-Identifier: MIT */
/* The workload "caller": sends UDP requests to echo servers at Poisson-distributed times and records the
 * latency. */
#include <math.h>
#include <string.h>
#include <sys/random.h>
#include <sys/socket.h>

#include "util/rand.h"
#include "workload/common/app.h"

enum { MAX_IN_FLIGHT = 4096 }; /* outstanding requests; a power of two */

struct caller {
	const struct gn_app_options *o;
	union gn_endpoint servers[GN_ENDPOINTS_MAX];
	int n_servers, fd;
	gn_time sent[MAX_IN_FLIGHT]; /* send time by sequence number; 0 once answered or timed out */
	uint64_t first, next;	     /* sequence numbers; all requests below @first are complete */
	struct gn_rand rand;
};

static void send_request(struct caller *c)
{
	char datagram[65536] = { 0 };
	const struct gn_app_header h = { .number = c->next, .sent = gn_now() };
	const union gn_endpoint *to = &c->servers[gn_rand_below(&c->rand, (uint64_t)c->n_servers)];

	memcpy(datagram, &h, sizeof(h));
	c->sent[c->next++ % MAX_IN_FLIGHT] = h.sent;
	sendto(c->fd, datagram, c->o->size, MSG_DONTWAIT, &to->any, sizeof(to->v4));
}

static void receive_replies(struct caller *c)
{
	struct gn_app_header h;

	while (recv(c->fd, &h, sizeof(h), MSG_DONTWAIT) == sizeof(h)) {
		gn_time *sent = &c->sent[h.number % MAX_IN_FLIGHT];

		if (h.number < c->first || h.number >= c->next || *sent != h.sent)
			continue;
		gn_app_record("latency", gn_app_seconds(gn_now() - h.sent));
		*sent = 0;
	}
}

/* Record a timeout for each expired request. Return: the time at which the next request expires. */
static gn_time expire_requests(struct caller *c)
{
	for (; c->first < c->next; c->first++) {
		const gn_time sent = c->sent[c->first % MAX_IN_FLIGHT];

		if (sent && sent + c->o->timeout > gn_now() && c->next - c->first < MAX_IN_FLIGHT)
			return sent + c->o->timeout;
		if (sent)
			gn_app_record("timeout", 1);
	}
	return GN_NEVER;
}

/* Return an exponentially distributed interval. */
static gn_dur random_interval(struct caller *c)
{
	const double uniform = (double)((gn_rand_next(&c->rand) >> 11) + 1) / 9007199254740993.0;

	return (gn_dur)(-log(uniform) * (double)c->o->interval);
}

int gn_app_caller(const struct gn_app_options *o, struct gn_err *err)
{
	static struct caller c;
	uint64_t seed = 0;

	c.o = o;
	c.n_servers = gn_endpoint_resolve(o->server, o->port, AF_INET, c.servers, err);
	if (c.n_servers < 0)
		return c.n_servers;
	c.fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	if (c.fd < 0)
		return gn_fail(err, -errno, "cannot create a socket: %m");
	if (getrandom(&seed, sizeof(seed), 0) < 0)
		seed = gn_now();
	gn_rand_init(&c.rand, seed, GN_RAND_PROTOCOL, 0);
	for (gn_time due = gn_now() + random_interval(&c);;) {
		gn_app_wait(c.fd, GN_MIN(due, expire_requests(&c)));
		receive_replies(&c);
		for (; due <= gn_now() && c.next - c.first < MAX_IN_FLIGHT;
		     due = gn_app_next_deadline(due + random_interval(&c)))
			send_request(&c);
	}
}
