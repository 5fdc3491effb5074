/* SPDX-License-Identifier: MIT */
#include "remote/agent/guard.h"

#include <fcntl.h>
#include <linux/sockios.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/wait.h>

#include "remote/agent/handshake.h"
#include "remote/agent/liveness.h"
#include "remote/job/execute.h"
#include "store/tree.h"
#include "util/priority.h"
#include "util/reaper.h"
#include "util/spawn.h"

/* What the processes of an agent share in memory. */
struct gn_agent_state {
	struct gn_heartbeat heartbeat;
	const struct gn_agent_state *read_only; /* a second mapping, for the worker's children */
	pid_t guard;
	/* The errors of the two processes, which are valid if they exit with a nonzero status. */
	struct gn_agent_error {
		int code;
		struct gn_err err;
	} monitor, worker;
};

#define CHECK_INTERVAL (100 * GN_MSEC)
/* The watchdog reports the silence first, which says more than a closed connection. */
#define FROZEN_LIMIT (GN_SILENCE_LIMIT + 500 * GN_MSEC)
/* Orphans die with their parents, except the process that removes the cgroups, which needs some time. */
#define ORPHAN_GRACE (4 * GN_SEC)
#define ORPHAN_LIMIT (6 * GN_SEC)

static void for_each_child(void (*act)(pid_t pid))
{
	GN_CLEANUP(gn_fclose_p) FILE *children = fopen("/proc/thread-self/children", "re");

	for (int pid; children && fscanf(children, "%d", &pid) == 1;)
		act(pid);
}

/* Wait until all descendants of the caller, which must be a subreaper, have ended, and remove @directory. */
static void agent_clean_up(const char *directory)
{
	const gn_time began = gn_now();

	for (pid_t pid;
	     (pid = waitpid(-1, NULL, WNOHANG | __WALL)) >= 0 && gn_now() < began + ORPHAN_LIMIT;) {
		if (pid)
			continue;
		if (gn_now() > began + CHECK_INTERVAL)
			for_each_child(gn_now() > began + ORPHAN_GRACE ? gn_kill_frozen : gn_thaw);
		poll(NULL, 0, 10);
	}
	gn_tree_remove(directory);
}

/* ---- the monitor ---- */

#define ADMISSION_MINUTES      10
#define MONITOR_CHECK_INTERVAL (250 * GN_MSEC)
#define WORKER_GRACE	       GN_SEC	       /* to end by itself once the coordinator is gone */
#define DRAIN_LIMIT	       (3600 * GN_SEC) /* no real limit: the monitor notices a lost coordinator */

struct agent_monitor {
	struct gn_agent_monitor_options *o;
	struct gn_agent_state *state;
	const char *directory;
	struct gn_signals *signals; /* of the guard; the worker closes them */
	struct gn_event_loop loop;
	struct gn_reaper reaper;
	struct gn_handshake tcp; /* stays open here, so that the worker's exit resets nothing */
	struct gn_probe_socket udp;
	struct gn_clock_estimate target;
	pid_t worker; /* 0 before its start and after its end */
	struct gn_stopwatch silence, grace, guard_frozen, worker_frozen;
	gn_time checked;
	bool has_ended;	   /* the agent's part of the run is over, with @result and @cause */
	bool is_reported;  /* the watchdog knows that */
	bool has_returned; /* the worker was not killed, so its last messages matter */
	int result;
	struct gn_err cause;
};

/* End the agent's part of the run. The first cause counts. */
static void end(struct agent_monitor *s, int result, const char *cause)
{
	if (s->worker > 0) {
		kill(-s->worker, SIGKILL);
		gn_kill_frozen(s->worker);
	}
	s->worker = 0;
	if (!s->has_ended)
		s->result = gn_fail(&s->cause, result, "%s", cause);
	s->has_ended = true;
}

static int work(struct agent_monitor *s, struct gn_err *err)
{
	struct gn_run_connection c = { .name = "the coordinator",
				       .heartbeat = &s->state->read_only->heartbeat };

	prctl(PR_SET_NAME, "agent-worker", 0, 0, 0);
	close(s->udp.fd);
	close(s->reaper.signals.fd);
	gn_event_loop_close(&s->loop);
	gn_signals_close(s->signals);
	int r = gn_handshake_channel(&s->tcp, &c.channel, err);

	/* The processes of the nodes are forks of the worker, and the secret may also admit later runs. */
	explicit_bzero(&s->o->secret, sizeof(s->o->secret));
	if (r == 0 && gn_hide_from_children(s->state, sizeof(*s->state)) < 0)
		r = gn_fail(err, -ENOMEM, "out of memory");
	if (r < 0)
		return r;
	r = s->o->work(s->o->context, &c, s->directory, err);
	gn_channel_drain(c.channel, DRAIN_LIMIT, NULL);
	fflush(NULL);
	return r;
}

/* With its own session, the worker and its nodes do not share an autogroup with the monitor. */
static void start_worker(struct agent_monitor *s)
{
	const struct gn_spawn_options o = { .name = "the worker",
					    .death_signal = SIGKILL,
					    .new_session = true };
	struct gn_agent_error *e = &s->state->worker;
	struct gn_err why = { "" };

	s->worker = gn_spawn(&o, &why);
	if (s->worker == 0) {
		e->code = work(s, &why); /* its children may write to the error, but not to the state */
		e->err = why;
		_exit(e->code != 0);
	}
	if (s->worker < 0)
		end(s, s->worker, why.text);
}

static void on_child_exit(void *context, pid_t pid, int status)
{
	struct agent_monitor *s = context;
	const struct gn_agent_error *e = &s->state->worker;
	struct gn_err why = { "" };

	if (pid != s->worker)
		return;
	s->worker = 0;
	s->has_returned = WIFEXITED(status) && (!status || e->code);
	if (s->has_returned)
		end(s, e->code, e->code && *e->err.text ? e->err.text : "its worker has ended");
	else
		end(s, gn_wrap(&why, gn_fail_wait_status(status, &why), "its worker failed"), why.text);
}

static void on_signal(void *context, const struct signalfd_siginfo *info GN_UNUSED)
{
	end(context, -EINTR, "the agent was stopped by a signal");
}

static void check_processes(struct agent_monitor *s)
{
	if (gn_now() < s->checked + MONITOR_CHECK_INTERVAL)
		return;
	s->checked = gn_now();
	if (getppid() != s->state->guard)
		end(s, -EIO, "the agent was killed");
	else if (gn_frozen_for(s->state->guard, &s->guard_frozen) > GN_SILENCE_LIMIT)
		end(s, -EIO, "the agent was frozen");
	if (s->worker && gn_frozen_for(s->worker, &s->worker_frozen) > GN_SILENCE_LIMIT)
		end(s, -EIO, "its worker was frozen");
}

/* The end is reported only after the worker's last messages have reached the coordinator's machine. */
static bool may_report(const struct agent_monitor *s)
{
	int unacknowledged = 0;

	return s->has_ended &&
	       (!s->has_returned || ioctl(s->tcp.fd, SIOCOUTQ, &unacknowledged) || !unacknowledged);
}

static void answer_probes(struct agent_monitor *s)
{
	struct gn_clock_probe p;

	for (gn_time arrived; (arrived = gn_clock_probe_receive(&s->udp, &p));) {
		s->silence = (struct gn_stopwatch){ 0 };
		s->target = p.estimate;
		s->is_reported = p.knows_cause;
		if (may_report(s))
			strcpy(p.cause, s->cause.text);
		p.trip.arrived = arrived;
		p.trip.answered = gn_now();
		gn_clock_probe_send(&s->udp, &p);
	}
}

static int serve(struct agent_monitor *s, struct gn_err *err)
{
	struct gn_heartbeat *h = &s->state->heartbeat;
	struct gn_descriptor closed = { .fd = s->tcp.fd }, probes = { .fd = s->udp.fd };
	struct gn_err why;

	if (gn_descriptor_watch(&s->loop, &closed, EPOLLRDHUP) ||
	    gn_descriptor_watch(&s->loop, &probes, EPOLLIN))
		return gn_fail(err, -errno, "cannot watch the sockets to the coordinator: %m");
	while (!s->has_ended || !(s->is_reported || h->is_lost)) {
		gn_event_loop_run_once(&s->loop, gn_now() + GN_PROBE_INTERVAL);
		answer_probes(s);
		if (s->target.error)
			gn_clock_steer_on_agent(&h->clock, &s->target, gn_now());
		check_processes(s);
		if (closed.ready)
			gn_heartbeat_lose(h, "its connection was closed");
		if (gn_stopwatch_read(&s->silence) > GN_SILENCE_LIMIT)
			gn_heartbeat_lose(h, "its heartbeats have stopped");
		if (h->is_lost)
			gn_descriptor_watch(&s->loop, &closed, 0);
		if (h->is_lost && (!s->worker || gn_stopwatch_read(&s->grace) > WORKER_GRACE))
			end(s, gn_fail(&why, -ENOTCONN, "the coordinator was lost: %s", h->cause.text),
			    why.text);
		if (s->target.error && !s->worker && !s->has_ended)
			start_worker(s);
	}
	return s->result ? gn_fail(err, s->result, "%s", s->cause.text) : 0;
}

static int admit(struct agent_monitor *s, struct gn_err *err)
{
	const gn_time deadline = gn_now() + ADMISSION_MINUTES * 60 * GN_SEC;
	struct gn_admission a;
	int r = gn_admission_open(&a, s->o->port, &s->o->secret, err);

	if (r == 0)
		dprintf(STDOUT_FILENO, GN_AGENT_ANNOUNCEMENT "%u\n", a.port);
	while (r == 0 && !gn_admission_wait(&a, GN_PROBE_INTERVAL, &s->tcp)) {
		gn_event_loop_run_once(&s->loop, 0);
		check_processes(s);
		if (s->has_ended)
			r = gn_fail(err, s->result, "%s", s->cause.text);
		else if (gn_now() > deadline)
			r = gn_fail(err, -ETIMEDOUT,
				    "no coordinator has connected to port %u within %d minutes", a.port,
				    ADMISSION_MINUTES);
	}
	gn_admission_close(&a);
	return r;
}

/* On a machine with several addresses, the answers must come from the one that the coordinator uses. */
static int open_probes(struct agent_monitor *s, struct gn_err *err)
{
	union gn_inet_address local = { .v6 = { 0 } };

	getsockname(s->tcp.fd, &local.any, &(socklen_t){ sizeof(local) });
	s->udp.keys = gn_handshake_keys(&s->tcp, "probes");
	return gn_probe_socket_open(&s->udp, &local, true, err);
}

/* The end of the stream tells the coordinator that the agent has cleaned up. Closing a socket with unread
 * input would reset the connection instead, and a proxy on the path would then discard what it has not
 * delivered. */
static void hang_up(const struct agent_monitor *s)
{
	const gn_time deadline = gn_now() + (s->state->heartbeat.is_lost ? 0 : GN_SEC);
	char ignored[4096];

	shutdown(s->tcp.fd, SHUT_WR);
	while (gn_wait_for(s->tcp.fd, POLLIN, deadline) && recv(s->tcp.fd, ignored, sizeof(ignored), 0) > 0)
		continue;
}

/* The main function of the monitor. It removes @directory before it returns. */
static int monitor_run(struct gn_agent_monitor_options *o, struct gn_agent_state *state,
		       const char *directory, struct gn_signals *signals, struct gn_err *err)
{
	struct agent_monitor s = {
		.o = o,
		.state = state,
		.directory = directory,
		.signals = signals,
		.tcp.fd = -1,
		.reaper = { .on_exit = on_child_exit, .on_signal = on_signal, .context = &s },
	};
	const sigset_t interrupts = gn_interrupt_signals();

	prctl(PR_SET_NAME, "agent-super", 0, 0, 0);
	prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0);
	int r = gn_event_loop_open(&s.loop, err);

	r = r ? r : gn_reaper_open(&s.reaper, &s.loop, &interrupts, err);
	r = r ? r : admit(&s, err);
	r = r ? r : open_probes(&s, err);
	if (r == 0) {
		gn_priority_set(0, GN_PRIORITY_REALTIME_HIGH);
		r = serve(&s, err);
		gn_priority_set(0, GN_PRIORITY_HIGH);
	}
	agent_clean_up(directory);
	if (s.tcp.fd >= 0)
		hang_up(&s);
	if (s.guard_frozen.elapsed && getppid() == state->guard)
		gn_thaw(state->guard);
	return r;
}

/* ---- the guard, which owns the work directory and watches the monitor ---- */

/* The released messages call the monitor "supervisor". */
static int watch_monitor(pid_t monitor, const struct gn_agent_state *state, struct gn_signals *signals,
			 struct gn_err *err)
{
	struct gn_stopwatch frozen = { 0 };
	int status, r;

	while ((r = gn_reap_any(&monitor, 1, signals, gn_now() + CHECK_INTERVAL, &status)) < 0) {
		if (r != -ETIMEDOUT)
			kill(monitor, SIGTERM);
		if (gn_frozen_for(monitor, &frozen) > FROZEN_LIMIT) {
			gn_kill_frozen(monitor);
			return gn_fail(err, -EIO, "the agent's supervisor was frozen");
		}
	}
	if (WIFEXITED(status) && state->monitor.code)
		return gn_fail(err, state->monitor.code, "%s", state->monitor.err.text);
	return status ? gn_wrap(err, gn_fail_wait_status(status, err), "the agent's supervisor failed") : 0;
}

/* The monitor has its own session, so that it survives a signal to the guard's process group. */
static int guard(struct gn_agent_monitor_options *o, struct gn_agent_state *state, const char *directory,
		 struct gn_signals *signals, struct gn_err *err)
{
	state->guard = getpid();
	prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0);
	sigprocmask(SIG_BLOCK, GN_SIGSET(SIGPIPE), NULL);
	fflush(NULL);
	const pid_t pid =
		gn_spawn(&(struct gn_spawn_options){ .name = "the monitor", .new_session = true }, err);

	if (pid == 0) {
		state->monitor.code = monitor_run(o, state, directory, signals, &state->monitor.err);
		_exit(state->monitor.code != 0);
	}
	const int r = pid < 0 ? pid : watch_monitor(pid, state, signals, err);

	agent_clean_up(directory);
	return r;
}

/* The seal keeps mprotect() from making the second mapping writable. Return: NULL on failure. */
static struct gn_agent_state *map_state(void)
{
	GN_CLEANUP(gn_close_p) int fd = memfd_create("agent", MFD_CLOEXEC | MFD_ALLOW_SEALING);
	struct gn_agent_state *s;

	if (fd < 0 || ftruncate(fd, sizeof(*s)) ||
	    (s = mmap(NULL, sizeof(*s), PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0)) == MAP_FAILED)
		return NULL;
	fcntl(fd, F_ADD_SEALS, F_SEAL_FUTURE_WRITE);
	s->read_only = mmap(NULL, sizeof(*s), PROT_READ, MAP_SHARED, fd, 0);
	return s->read_only == MAP_FAILED ? NULL : s;
}

int gn_agent_serve(struct gn_agent_monitor_options *o, struct gn_err *err)
{
	struct gn_agent_state *state = map_state();
	struct gn_signals signals = GN_SIGNALS_NONE;
	struct gn_job_workdir work = { .lock = -1 };

	if (!state)
		return gn_fail(err, -errno, "cannot create shared memory: %m");
	int r = gn_aead_init(err);

	if (r == 0)
		r = gn_signals_open(&signals, err);
	if (r == 0)
		r = gn_job_workdir_create(&work, err);
	if (r == 0)
		r = guard(o, state, work.directory, &signals, err);
	gn_job_workdir_remove(&work);
	gn_signals_close(&signals);
	munmap((void *)(uintptr_t)state->read_only, sizeof(*state));
	munmap(state, sizeof(*state));
	return r;
}
