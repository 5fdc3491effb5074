/* SPDX-License-Identifier: MIT */
#include "remote/agent/fleet.h"

#include <limits.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>

#include "remote/agent/handshake.h"
#include "remote/agent/liveness.h"
#include "store/directory.h"
#include "util/compat.h"
#include "util/log.h"
#include "util/priority.h"
#include "util/spawn.h"

/* ---- the watchdog ---- */

struct gn_watched_agent {
	/* The coordinator sets these fields, and @is_admitted last. */
	union gn_inet_address address;
	struct gn_key_pair keys;
	atomic_bool is_admitted;
	/* The watchdog sets these. */
	atomic_bool has_clock; /* at both ends */
	atomic_bool is_silent;
	struct gn_heartbeat heartbeat;
};

/* The memory that the coordinator shares with the watchdog. */
struct gn_watchdog {
	pid_t pid; /* 0 once it has been reaped */
	uint32_t n_agents;
	atomic_bool has_result;
	char result[PATH_MAX];
	struct gn_watched_agent agents[];
};

#define BURST_INTERVAL	(4 * GN_MSEC)
#define CHECK_INTERVAL	(250 * GN_MSEC)
#define EXIT_LIMIT	(2 * GN_SEC) /* for a killed coordinator */
#define AGENTS_GRACE_MS 1500	     /* to remove their files, before the engine kills them */

enum { BURST = 64 /* round trips before the first estimate */ };

struct probed_agent {
	struct gn_watched_agent *shared;
	struct gn_probe_socket udp;
	struct gn_descriptor readable;
	struct gn_clock_filter filter;
	struct gn_clock_estimate target;
	struct gn_stopwatch silence;
	gn_time next_probe; /* 0 before the socket is open */
};

struct watchdog_process {
	struct gn_watchdog *shared;
	struct gn_event_loop loop;
	pid_t coordinator;
	struct gn_descriptor exited; /* a pidfd of the coordinator */
	struct probed_agent *agents;
};

static void on_answer(struct gn_descriptor *d)
{
	struct probed_agent *a = d->context;
	struct gn_clock_probe p;

	while ((p.trip.returned = gn_clock_probe_receive(&a->udp, &p))) {
		a->silence = (struct gn_stopwatch){ 0 };
		gn_clock_filter_add(&a->filter, &p.trip);
		if (a->filter.n >= BURST) {
			a->target = gn_clock_filter_estimate(&a->filter);
			gn_clock_steer(&a->shared->heartbeat.clock, &a->target, gn_now());
		}
		if (p.estimate.error)
			a->shared->has_clock = true;
		if (*p.cause)
			gn_heartbeat_lose(&a->shared->heartbeat, p.cause);
	}
}

static void open_socket(struct watchdog_process *w, struct probed_agent *a)
{
	struct gn_err why = { "cannot watch a UDP socket" };
	const int r = gn_probe_socket_open(&a->udp, &a->shared->address, false, &why);

	a->udp.keys = a->shared->keys;
	a->readable = (struct gn_descriptor){ .fd = a->udp.fd, .on_ready = on_answer, .context = a };
	if (r < 0 || gn_descriptor_watch(&w->loop, &a->readable, EPOLLIN) < 0)
		gn_heartbeat_lose(&a->shared->heartbeat, why.text);
}

static void lose_by_silence(const struct watchdog_process *w, struct probed_agent *a)
{
	const char *hint = "it is down, frozen or cut off";
	uint32_t silent = 0;
	struct gn_err why;

	for (uint32_t i = 0; i < w->shared->n_agents; i++)
		silent += w->agents[i].silence.elapsed > GN_SILENCE_LIMIT / 2;
	if (!a->filter.n)
		hint = "TCP works, so allow UDP to the same port in the firewall";
	else if (silent > 1 && silent == w->shared->n_agents)
		hint = "neither has any other machine, so the coordinator is probably cut off";
	a->shared->is_silent = true;
	gn_fail(&why, 0, "it has not answered for %d s; %s", GN_SILENCE_SECONDS, hint);
	gn_heartbeat_lose(&a->shared->heartbeat, why.text);
}

/* Probe @a if that is due. An agent that is lost is still probed, so that it learns that its cause is known.
 */
static void probe(struct watchdog_process *w, struct probed_agent *a, gn_time now)
{
	struct gn_heartbeat *h = &a->shared->heartbeat;

	h->watched = now;
	if (!a->shared->is_admitted || now < a->next_probe)
		return;
	if (!a->next_probe)
		open_socket(w, a);
	/* All agents are probed in the same wakeup. */
	const gn_dur interval = a->shared->has_clock ? GN_PROBE_INTERVAL : BURST_INTERVAL;

	a->next_probe = now - now % interval + interval;
	if (gn_stopwatch_read(&a->silence) > GN_SILENCE_LIMIT && !h->is_lost)
		lose_by_silence(w, a);
	if (a->target.error && !h->is_lost)
		gn_clock_steer(&h->clock, &a->target, gn_now());
	if (a->silence.elapsed > GN_SILENCE_LIMIT)
		return;
	struct gn_clock_probe p = { .estimate = a->target, .knows_cause = h->is_lost };

	p.trip.sent = gn_now();
	gn_clock_probe_send(&a->udp, &p);
}

/* Return the cause once the coordinator is dead. */
static const char *watch(struct watchdog_process *w)
{
	struct gn_stopwatch frozen = { 0 };

	while (!w->exited.ready) {
		const gn_time now = gn_now();
		gn_time next = now + GN_PROBE_INTERVAL;

		for (struct probed_agent *a = w->agents; a < w->agents + w->shared->n_agents; a++) {
			probe(w, a, now);
			next = a->next_probe ? GN_MIN(next, a->next_probe) : next;
		}
		if (now > frozen.read_at + CHECK_INTERVAL &&
		    gn_frozen_for(w->coordinator, &frozen) > GN_SILENCE_LIMIT) {
			gn_kill_frozen(w->coordinator);
			gn_wait_for(w->exited.fd, POLLIN, gn_now() + EXIT_LIMIT);
			return "the coordinator was frozen, so its watchdog killed it";
		}
		gn_event_loop_run_once(&w->loop, next);
	}
	return "the coordinator was killed";
}

/* Standard error may be a pipe that nobody reads, or whose reader waits for its end. */
static void end_run(const struct gn_watchdog *shared, struct gn_engine *engine, const char *cause)
{
	struct gn_err why;
	const int r = shared->has_result ? gn_result_abandon(shared->result, "machine", cause, &why) : 0;

	if (gn_wait_for(STDERR_FILENO, POLLOUT, 0)) {
		gn_log(GN_LOG_ERROR, "%s", cause);
		if (r < 0)
			gn_log(GN_LOG_WARNING, "%s", why.text);
	}
	dup2(STDOUT_FILENO, STDERR_FILENO);
	poll(NULL, 0, AGENTS_GRACE_MS);
	engine->ops->remove(engine);
}

static void run_watchdog(struct watchdog_process *w, struct gn_engine *engine)
{
	static const int ignored[] = { SIGINT, SIGTERM, SIGHUP, SIGQUIT, SIGPIPE };

	prctl(PR_SET_NAME, "watchdog", 0, 0, 0);
	for (size_t i = 0; i < GN_ARRAY_LEN(ignored); i++)
		signal(ignored[i], SIG_IGN);
	sigprocmask(SIG_SETMASK, GN_SIGSET(0), NULL);
	gn_log_set_file(-1);
	w->agents = gn_alloc(w->shared->n_agents, sizeof(*w->agents));
	if (gn_event_loop_open(&w->loop, NULL) || gn_descriptor_watch(&w->loop, &w->exited, EPOLLIN))
		return;
	for (uint32_t i = 0; i < w->shared->n_agents; i++)
		w->agents[i].shared = &w->shared->agents[i];
	gn_priority_set(0, GN_PRIORITY_REALTIME_HIGH);
	const char *cause = watch(w);

	gn_priority_set(0, GN_PRIORITY_NORMAL);
	end_run(w->shared, engine, cause);
}

static size_t shared_size(uint32_t n_agents)
{
	return sizeof(struct gn_watchdog) + n_agents * sizeof(struct gn_watched_agent);
}

/* Call this function before the engine's start(), so that no agent can be left behind. */
static int watchdog_start(struct gn_engine *engine, struct gn_watchdog **ret, struct gn_err *err)
{
	GN_CLEANUP(gn_close_p) int self = pidfd_open(getpid(), 0);
	struct watchdog_process w = { .coordinator = getpid(), .exited.fd = self };
	const struct gn_spawn_options o = { .name = "the watchdog",
					    .new_session = true,
					    .block_signals = true,
					    .stdio = (const int[]){ GN_STDIO_NULL, GN_STDIO_NULL,
								    GN_STDIO_INHERIT },
					    .keep = GN_FDS(0, 1, 2, self) };

	if (self < 0 || (w.shared = mmap(NULL, shared_size(engine->n_machines), PROT_READ | PROT_WRITE,
					 MAP_SHARED | MAP_ANONYMOUS, -1, 0)) == MAP_FAILED)
		return gn_fail(err, -errno, "cannot start the watchdog: %m");
	w.shared->n_agents = engine->n_machines;
	for (uint32_t i = 0; i < engine->n_machines; i++)
		w.shared->agents[i].heartbeat.watched = gn_now();
	const pid_t pid = gn_spawn(&o, err);

	if (pid == 0) {
		run_watchdog(&w, engine);
		_exit(0);
	}
	w.shared->pid = GN_MAX(pid, 0);
	*ret = w.shared;
	return GN_MIN(pid, 0);
}

/* Kill the watchdog. @w may be NULL. */
static void watchdog_stop(struct gn_watchdog *w)
{
	if (!w)
		return;
	if (w->pid) {
		gn_kill_frozen(w->pid);
		gn_reap(w->pid);
	}
	munmap(w, shared_size(w->n_agents));
}

/* ---- the connections to the agents ---- */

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
		r = watchdog_start(engine, &f->watchdog, err);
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
	watchdog_stop(f->watchdog);
	free(f->connections);
	free(f);
	return NULL;
}
