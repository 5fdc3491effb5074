/* SPDX-License-Identifier: MIT */
#include "remote/agent/fleet.h"

#include <string.h>

#include "remote/agent/handshake.h"
#include "remote/agent/watchdog.h"
#include "util/log.h"

#define CLEANUP_LIMIT \
	(2500 * GN_MSEC) /* for the agents to remove their files, before the engine kills them */

struct fleet_member {
	struct gn_dial dial;
	char name[sizeof("machine ") + NI_MAXHOST];
};

struct gn_fleet {
	struct gn_engine *engine;
	struct gn_watchdog *watchdog;
	struct gn_run_connection *connections;
	gn_time watched; /* the last sign of life of the watchdog, and the time since then */
	struct gn_stopwatch unwatched;
	struct fleet_member members[];
};

static int connect_to(struct gn_fleet *f, uint32_t i, struct gn_err *err)
{
	struct gn_watched_agent *watched = &f->watchdog->agents[i];
	struct gn_dial *dial = &f->members[i].dial;
	const int r = gn_dial_step(dial, f->engine, i, err);

	if (r <= 0)
		return r;
	watched->address = dial->address;
	watched->keys = gn_handshake_keys(&dial->tcp, "probes");
	watched->is_admitted = true;
	return gn_handshake_channel(&dial->tcp, &f->connections[i].channel, err);
}

/* Return: 1 if the machine @i is ready, 0 if it is not yet, or -Exxx. */
static int advance(struct gn_fleet *f, uint32_t i, struct gn_err *err)
{
	const struct gn_watched_agent *watched = &f->watchdog->agents[i];
	const struct gn_channel *channel = f->connections[i].channel;

	if (!channel)
		return connect_to(f, i, err);
	if (watched->heartbeat.is_lost)
		return gn_fail(err, -ENOTCONN, "%s", watched->heartbeat.cause.text);
	if (gn_wait_for(gn_channel_fd(channel), POLLRDHUP, 0))
		return gn_fail(err, -ENOTCONN, "its connection was closed");
	return watched->has_clock;
}

/* The agents give up after GN_SILENCE_LIMIT, and would then be blamed. */
static int check_watchdog(struct gn_fleet *f, struct gn_err *err)
{
	const gn_time watched = f->watchdog->agents[0].heartbeat.watched;

	if (watched != f->watched)
		f->unwatched = (struct gn_stopwatch){ 0 };
	f->watched = watched;
	return gn_stopwatch_read(&f->unwatched) > GN_SILENCE_LIMIT - GN_SEC
		       ? gn_fail(err, -EIO, "the watchdog process of the coordinator was killed or frozen")
		       : 0;
}

static int connect_all(struct gn_fleet *f, const struct gn_cancel_check *cancel, struct gn_err *err)
{
	for (;;) {
		uint32_t ready = 0;

		for (uint32_t i = 0; i < f->engine->n_machines; i++) {
			const struct gn_agent_address *a = &f->engine->agents[i];
			const int r = advance(f, i, err);

			if (r < 0)
				return gn_wrap(err, r, "cannot use the agent of %s at %s port %u",
					       f->members[i].name, a->host, a->port);
			ready += (uint32_t)r;
		}
		if (ready == f->engine->n_machines)
			return 0;
		if (check_watchdog(f, err) < 0)
			return -EIO;
		if (!gn_keep_waiting(cancel))
			return gn_fail(err, -EINTR, "interrupted while connecting to the agents");
		poll(NULL, 0, 2);
	}
}

int gn_fleet_start(struct gn_engine *engine, const struct gn_cancel_check *cancel, struct gn_fleet **ret,
		   struct gn_err *err)
{
	struct gn_fleet *f = *ret = gn_alloc(1, sizeof(*f) + engine->n_machines * sizeof(*f->members));

	f->connections = gn_alloc(engine->n_machines, sizeof(*f->connections));
	int r = gn_aead_init(err);

	if (r == 0)
		r = gn_watchdog_start(engine, &f->watchdog, err);
	if (r < 0)
		return r;
	f->engine = engine;
	for (uint32_t i = 0; i < engine->n_machines; i++) {
		struct fleet_member *m = &f->members[i];

		m->dial.tcp.fd = -1;
		snprintf(m->name, sizeof(m->name), "machine %s", engine->machines[i].name);
		f->connections[i].name = m->name;
		f->connections[i].heartbeat = &f->watchdog->agents[i].heartbeat;
	}
	r = engine->ops->start(engine, err);
	return r < 0 ? r : connect_all(f, cancel, err);
}

const struct gn_run_connection *gn_fleet_connections(const struct gn_fleet *f)
{
	return f->connections;
}

struct in6_addr gn_fleet_address(const struct gn_fleet *f, uint32_t machine)
{
	const union gn_inet_address *a = &f->members[machine].dial.address;
	struct in6_addr mapped = { .s6_addr = { [10] = 0xff, [11] = 0xff } };

	memcpy(&mapped.s6_addr[12], &a->v4.sin_addr, sizeof(a->v4.sin_addr));
	return a->any.sa_family == AF_INET6 ? a->v6.sin6_addr : mapped;
}

void gn_fleet_set_result(struct gn_fleet *f, const char *directory)
{
	snprintf(f->watchdog->result, sizeof(f->watchdog->result), "%s", directory);
	f->watchdog->has_result = true;
}

/* Only the engine can know why an agent has closed its connection without giving a cause. */
static void explain_losses(struct gn_fleet *f)
{
	struct gn_err why;

	for (uint32_t i = 0; i < f->engine->n_machines; i++) {
		const struct gn_run_connection *c = &f->connections[i];

		if (c->channel && gn_wait_for(gn_channel_fd(c->channel), POLLRDHUP, 0) &&
		    !c->heartbeat->is_lost && gn_now() < c->heartbeat->watched + GN_SEC &&
		    f->engine->ops->check(f->engine, i, &why) < 0) {
			gn_log(GN_LOG_WARNING, "%s", why.text);
			return;
		}
	}
}

/* An agent closes its end of the connection when it has cleaned up. */
static void hang_up(struct gn_fleet *f)
{
	const gn_time deadline = gn_now() + CLEANUP_LIMIT;
	char ignored[GN_MESSAGE_MAX];

	for (uint32_t i = 0; i < f->engine->n_machines; i++)
		if (f->connections[i].channel)
			shutdown(gn_channel_fd(f->connections[i].channel), SHUT_WR);
	for (uint32_t i = 0; i < f->engine->n_machines; i++) {
		struct gn_channel *c = f->connections[i].channel;

		while (c && !f->watchdog->agents[i].is_silent && gn_now() < deadline &&
		       gn_wait_for(gn_channel_fd(c), POLLIN, deadline) &&
		       recv(gn_channel_fd(c), ignored, sizeof(ignored), 0) > 0)
			continue;
		gn_channel_free(c);
		gn_dial_done(&f->members[i].dial);
	}
}

/* The watchdog goes last, because it takes over if the coordinator is killed meanwhile. */
struct gn_fleet *gn_fleet_free(struct gn_fleet *f)
{
	if (!f)
		return NULL;
	if (f->engine) {
		explain_losses(f);
		hang_up(f);
		f->engine->ops->remove(f->engine);
	}
	gn_watchdog_stop(f->watchdog);
	free(f->connections);
	free(f);
	return NULL;
}
