/* SPDX-License-Identifier: MIT */
#include "remote/agent/watchdog.h"

#include <sys/mman.h>
#include <sys/prctl.h>

#include "remote/agent/liveness.h"
#include "store/directory.h"
#include "util/compat.h"
#include "util/log.h"
#include "util/priority.h"
#include "util/spawn.h"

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

int gn_watchdog_start(struct gn_engine *engine, struct gn_watchdog **ret, struct gn_err *err)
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

void gn_watchdog_stop(struct gn_watchdog *w)
{
	if (!w)
		return;
	if (w->pid) {
		gn_kill_frozen(w->pid);
		gn_reap(w->pid);
	}
	munmap(w, shared_size(w->n_agents));
}
