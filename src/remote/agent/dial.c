/* SPDX-License-Identifier: MIT */
/* Connects the coordinator to one agent without blocking, and retries until the agent listens. */
#include <string.h>

#include "remote/agent/handshake.h"

#define RETRY_INTERVAL (50 * GN_MSEC)
#define CHECK_INTERVAL GN_SEC
#define CONNECT_LIMIT  (2500 * GN_MSEC) /* for one address; it allows for a retransmitted SYN */

/* An agent may still be starting while its machine refuses connections, but silence means trouble. */
enum { REFUSED_SECONDS = 30, SILENT_SECONDS = 8 };

static int resolve(struct gn_dial *d, const struct gn_agent_address *agent)
{
	const struct addrinfo hints = { .ai_socktype = SOCK_STREAM, .ai_flags = AI_NUMERICSERV };
	char port[8];

	snprintf(port, sizeof(port), "%u", agent->port);
	const int r = d->addresses ? 0 : getaddrinfo(agent->host, port, &hints, &d->addresses);

	return r ? gn_fail(&d->why, -EHOSTUNREACH, "%s; use a host name that all machines know",
			   gai_strerror(r))
		 : 0;
}

static int fail_to_connect(struct gn_dial *d, int error)
{
	return gn_fail(&d->why, -error,
		       "%s; check the address, and that the firewall allows TCP and UDP to this port",
		       strerror(error));
}

static int begin_attempt(struct gn_dial *d, const struct gn_engine *engine, uint32_t machine)
{
	const int r = resolve(d, &engine->agents[machine]);

	d->attempted = gn_now();
	if (r < 0)
		return r;
	const struct addrinfo *a = d->untried ? d->untried : d->addresses;
	const int fd = socket(a->ai_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);

	d->untried = a->ai_next;
	if (fd < 0)
		return fail_to_connect(d, errno);
	memcpy(&d->address, a->ai_addr, GN_MIN(a->ai_addrlen, sizeof(d->address)));
	gn_handshake_init(&d->tcp, fd, false, &engine->secret);
	return connect(fd, a->ai_addr, a->ai_addrlen) && errno != EINPROGRESS ? fail_to_connect(d, errno) : 0;
}

static int continue_attempt(struct gn_dial *d)
{
	int error = 0;

	if (!d->is_connected) {
		if (!gn_wait_for(d->tcp.fd, POLLOUT, 0))
			return gn_now() > d->attempted + CONNECT_LIMIT ? fail_to_connect(d, ETIMEDOUT) : 0;
		getsockopt(d->tcp.fd, SOL_SOCKET, SO_ERROR, &error, &(socklen_t){ sizeof(error) });
		if (error)
			return fail_to_connect(d, error);
		d->is_connected = true;
		gn_fail(&d->why, 0, "it accepts the connection but does not answer, so it may be frozen");
	}
	return gn_handshake_step(&d->tcp, &d->why);
}

int gn_dial_step(struct gn_dial *d, struct gn_engine *engine, uint32_t machine, struct gn_err *err)
{
	const gn_time now = gn_now();
	const int r = d->tcp.fd >= 0			     ? continue_attempt(d)
		      : now >= d->attempted + RETRY_INTERVAL ? begin_attempt(d, engine, machine)
							     : 0;

	if (r > 0 || r == -EPROTO || r == -EACCES || r == -ENOEXEC)
		return r > 0 ? r : gn_fail(err, r, "%s", d->why.text);
	if (r < 0) {
		gn_close_p(&d->tcp.fd);
		d->tcp.fd = -1;
		d->is_connected = false;
	}
	if (r == -ECONNREFUSED || r == -ECONNRESET)
		d->silence = (struct gn_stopwatch){ 0 };
	if (gn_stopwatch_read(&d->total) > REFUSED_SECONDS * GN_SEC ||
	    gn_stopwatch_read(&d->silence) > SILENT_SECONDS * GN_SEC)
		return gn_fail(err, -ETIMEDOUT, "%s", d->why.text);
	if (!*d->why.text || d->is_connected || now < d->checked + CHECK_INTERVAL)
		return 0;
	d->checked = now;
	return engine->ops->check(engine, machine, err);
}

void gn_dial_done(struct gn_dial *d)
{
	gn_close_p(&d->tcp.fd);
	if (d->addresses)
		freeaddrinfo(d->addresses);
}
