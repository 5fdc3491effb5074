/* SPDX-License-Identifier: MIT */
#include <linux/sockios.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/prctl.h>
#include <sys/wait.h>

#include "remote/agent/admission.h"
#include "remote/agent/guard.h"
#include "remote/agent/liveness.h"
#include "remote/agent/probes.h"
#include "util/loop.h"
#include "util/priority.h"
#include "util/spawn.h"

#define ADMISSION_MINUTES 10
#define CHECK_INTERVAL	  (250 * GN_MSEC)
#define WORKER_GRACE	  GN_SEC	  /* to end by itself once the coordinator is gone */
#define DRAIN_LIMIT	  (3600 * GN_SEC) /* the supervisor ends the wait if the coordinator is lost */

struct agent_supervisor {
	struct gn_agent_supervisor_options *o;
	struct gn_agent_state *state;
	const char *directory;
	struct gn_signals *signals;
	struct gn_handshake
		tcp; /* the supervisor keeps the socket open, so that the worker's exit resets nothing */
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
static void end(struct agent_supervisor *s, int result, const char *cause)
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

static int work(struct agent_supervisor *s, struct gn_err *err)
{
	struct gn_run_connection c = { .name = "the coordinator",
				       .heartbeat = &s->state->read_only->heartbeat };

	prctl(PR_SET_NAME, "agent-worker", 0, 0, 0);
	close(s->udp.fd);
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

/* With its own session, the worker and its nodes do not share an autogroup with the supervisor. */
static void start_worker(struct agent_supervisor *s)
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

static void reap(struct agent_supervisor *s)
{
	const struct gn_agent_error *e = &s->state->worker;
	struct gn_err why = { "" };
	int status;

	for (pid_t pid; (pid = waitpid(-1, &status, WNOHANG)) > 0;) {
		if (pid != s->worker)
			continue;
		s->worker = 0;
		s->has_returned = WIFEXITED(status) && (!status || e->code);
		if (s->has_returned)
			end(s, e->code, e->code && *e->err.text ? e->err.text : "its worker has ended");
		else
			end(s, gn_wrap(&why, gn_fail_wait_status(status, &why), "its worker failed"),
			    why.text);
	}
}

static void check_processes(struct agent_supervisor *s)
{
	if (gn_signals_read(s->signals))
		end(s, -EINTR, "the agent was stopped by a signal");
	reap(s);
	if (gn_now() < s->checked + CHECK_INTERVAL)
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
static bool may_report(const struct agent_supervisor *s)
{
	int unacknowledged = 0;

	return s->has_ended &&
	       (!s->has_returned || ioctl(s->tcp.fd, SIOCOUTQ, &unacknowledged) || !unacknowledged);
}

static void answer_probes(struct agent_supervisor *s)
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

static void lose_coordinator(struct agent_supervisor *s, const char *cause)
{
	struct gn_heartbeat *h = &s->state->heartbeat;

	if (!h->is_lost)
		gn_fail(&h->cause, 0, "%s", cause);
	h->is_lost = true;
}

static void serve(struct agent_supervisor *s)
{
	struct gn_heartbeat *h = &s->state->heartbeat;
	struct gn_err why;

	while (!s->has_ended || !(s->is_reported || h->is_lost)) {
		struct pollfd fds[] = { { h->is_lost ? -1 : s->tcp.fd, POLLRDHUP, 0 },
					{ s->udp.fd, POLLIN, 0 },
					{ s->signals->fd, POLLIN, 0 } };

		poll(fds, GN_ARRAY_LEN(fds), GN_PROBE_INTERVAL / GN_MSEC);
		answer_probes(s);
		if (s->target.error)
			gn_clock_steer_on_agent(&h->clock, &s->target, gn_now());
		check_processes(s);
		if (fds[0].revents)
			lose_coordinator(s, "its connection was closed");
		if (gn_stopwatch_read(&s->silence) > GN_SILENCE_LIMIT)
			lose_coordinator(s, "its heartbeats have stopped");
		if (h->is_lost && (!s->worker || gn_stopwatch_read(&s->grace) > WORKER_GRACE))
			end(s, gn_fail(&why, -ENOTCONN, "the coordinator was lost: %s", h->cause.text),
			    why.text);
		if (s->target.error && !s->worker && !s->has_ended)
			start_worker(s);
	}
}

static int admit(struct agent_supervisor *s, struct gn_err *err)
{
	const gn_time deadline = gn_now() + ADMISSION_MINUTES * 60 * GN_SEC;
	struct gn_admission a;
	int r = gn_admission_open(&a, s->o->port, &s->o->secret, err);

	if (r == 0)
		dprintf(STDOUT_FILENO, GN_AGENT_ANNOUNCEMENT "%u\n", a.port);
	while (r == 0 && !gn_admission_wait(&a, GN_PROBE_INTERVAL, &s->tcp)) {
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
static int open_probes(struct agent_supervisor *s, struct gn_err *err)
{
	union gn_inet_address local = { .v6 = { 0 } };

	getsockname(s->tcp.fd, &local.any, &(socklen_t){ sizeof(local) });
	s->udp.keys = gn_handshake_keys(&s->tcp, "probes");
	return gn_probe_socket_open(&s->udp, &local, true, err);
}

/* The end of the stream tells the coordinator that the agent has cleaned up. Closing a socket with unread
 * input would reset the connection instead, and a proxy on the path would then discard what it has not
 * delivered. */
static void hang_up(const struct agent_supervisor *s)
{
	const gn_time deadline = gn_now() + (s->state->heartbeat.is_lost ? 0 : GN_SEC);
	char ignored[4096];

	shutdown(s->tcp.fd, SHUT_WR);
	while (gn_wait_for(s->tcp.fd, POLLIN, deadline) && recv(s->tcp.fd, ignored, sizeof(ignored), 0) > 0)
		continue;
}

int gn_supervisor_run(struct gn_agent_supervisor_options *o, struct gn_agent_state *state,
		      const char *directory, struct gn_signals *signals, struct gn_err *err)
{
	struct agent_supervisor s = {
		.o = o, .state = state, .directory = directory, .signals = signals, .tcp.fd = -1
	};

	prctl(PR_SET_NAME, "agent-super", 0, 0, 0);
	prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0);
	int r = admit(&s, err);

	if (r == 0)
		r = open_probes(&s, err);
	if (r == 0) {
		gn_priority_set(0, GN_PRIORITY_REALTIME_HIGH);
		serve(&s);
		gn_priority_set(0, GN_PRIORITY_HIGH);
		r = s.result ? gn_fail(err, s.result, "%s", s.cause.text) : 0;
	}
	gn_agent_clean_up(directory);
	if (s.tcp.fd >= 0)
		hang_up(&s);
	if (s.guard_frozen.elapsed && getppid() == state->guard)
		gn_thaw(state->guard);
	return r;
}
