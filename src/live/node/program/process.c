/* SPDX-License-Identifier: MIT */
#include "live/node/program/process.h"

#include <fcntl.h>
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/wait.h>

#include "live/node/exchange/exchange.h"
#include "live/node/ipc_socket.h"
#include "live/node/enter.h"
#include "live/node/container/container.h"
#include "live/node/program/maelstrom.h"
#include "live/node/program/api.h"
#include "live/node/program/probe_usage.h"
#include "live/node/program/state_watcher.h"
#include "live/node/program/wipe.h"
#include "live/node/sandbox.h"
#include "util/spawn.h"

#define SAMPLE_INTERVAL	    (500 * GN_MSEC) /* interval for sampling the supervisor's own timer lateness */
#define RESTART_DELAY	    (100 * GN_MSEC) /* delay before restarting a program that has exited */
#define RESTART_DELAY_MAX   (60 * GN_SEC)   /* as in Docker, a container's delay doubles up to this limit, */
#define STABLE_TIME	    (10 * GN_SEC)   /* unless its program has run for this long */
#define PAUSE_POLL_INTERVAL (5 * GN_MSEC)   /* interval for checking whether the node is still paused */

/* ---- messages ---- */

void gn_supervisor_log(struct gn_supervisor *k, const char *fmt, ...)
{
	char text[200] = "gossipnet: ";
	const size_t n = strlen(text);
	va_list ap;

	va_start(ap, fmt);
	vsnprintf(text + n, sizeof(text) - n, fmt, ap);
	va_end(ap);
	gn_program_output_add(&k->output, GN_STREAM_NOTE, text, strlen(text), gn_now());
}

void gn_supervisor_fail(struct gn_supervisor *k, const char *fmt, ...)
{
	struct gn_counters *c = &k->own.slice->counters;
	va_list ap;

	va_start(ap, fmt);
	if (!*c->failure)
		vsnprintf(c->failure, sizeof(c->failure), fmt, ap);
	va_end(ap);
	k->result = EXIT_FAILURE;
}

const char *gn_status_text(int status, char buf[GN_STATUS_TEXT])
{
	if (WIFSIGNALED(status))
		snprintf(buf, GN_STATUS_TEXT, "by signal %d (%s)", WTERMSIG(status),
			 strsignal(WTERMSIG(status)));
	else
		snprintf(buf, GN_STATUS_TEXT, "with status %d", WEXITSTATUS(status));
	return buf;
}

/* ---- starting and stopping ---- */

bool gn_supervisor_defer_if_paused(struct gn_supervisor *k, struct gn_timer *timer)
{
	if (k->paused)
		gn_timer_set(&k->loop, timer, gn_now() + PAUSE_POLL_INTERVAL);
	return k->paused;
}

static void start_program(struct gn_supervisor *k)
{
	int ends[2] = { -1, -1 };

	if (k->maelstrom && pipe2(ends, O_CLOEXEC) == 0)
		fcntl(ends[1], F_SETFL, O_NONBLOCK);
	k->started_at = gn_now();
	if (!k->own.slice->counters.started_at)
		k->own.slice->counters.started_at = k->started_at;
	gn_state_watchers_start(k);
	k->pid = gn_supervisor_spawn_program(k, ends[0] < 0 ? GN_STDIO_NULL : ends[0]);
	gn_close_p(&ends[0]);
	if (k->pid && k->maelstrom)
		gn_maelstrom_begin(k->maelstrom, ends[1]);
	if (k->pid)
		return;
	gn_supervisor_fail(k, "cannot start the program's process; raise the process limit (ulimit -u)");
	k->over = true;
}

static void on_start(struct gn_timer *timer)
{
	struct gn_supervisor *k = timer->context;
	const bool is_first = !k->started_at;

	if (gn_supervisor_defer_if_paused(k, timer))
		return;
	start_program(k);
	if (is_first && k->pid)
		gn_supervisor_report_start(k);
}

/* Start the program for the first time, unless it must wait for its dependencies. */
static void begin(struct gn_supervisor *k)
{
	k->waiting = k->program->n_dependencies && !atomic_load(&k->own.slice->orders.released);
	if (k->waiting)
		gn_supervisor_publish(k);
	else if (!k->stopping)
		on_start(&k->restart);
}

static bool should_restart(const struct gn_supervisor *k, bool succeeded)
{
	const struct gn_program *p = k->program;

	return (p->restart == GN_RESTART_ALWAYS || (p->restart == GN_RESTART_ON_FAILURE && !succeeded)) &&
	       (!p->max_restarts || k->restarts < p->max_restarts);
}

static void restart_later(struct gn_supervisor *k, int status, bool expected)
{
	const struct gn_record restarted = { .type = GN_RECORD_RESTART,
					     .t = gn_now(),
					     .crash = { status, expected, true } };
	const bool backs_off =
		k->program->container && k->restarts && restarted.t - k->started_at < STABLE_TIME;

	k->restarts++;
	k->restart_delay = backs_off ? GN_MIN(2 * k->restart_delay, RESTART_DELAY_MAX) : RESTART_DELAY;
	gn_ring_write(k->own.slice, k->own.capacity, &restarted);
	gn_supervisor_reset_arrivals(k);
	gn_timer_set(&k->loop, &k->restart, restarted.t + k->restart_delay);
}

static void on_end(struct gn_supervisor *k, int status)
{
	const struct gn_program *p = k->program;
	const bool succeeded = !status, restarts = should_restart(k, succeeded);
	char text[GN_STATUS_TEXT];

	k->pid = 0;
	if (k->maelstrom)
		gn_maelstrom_end(k->maelstrom);
	if (k->stopping && p->container) /* a container ends with its main process */
		kill(-1, SIGKILL);
	if (k->stopping)
		return; /* the program's children may need time to exit too */
	const bool accepted = !succeeded && gn_supervisor_run_started(k) &&
			      gn_program_accept_crash(p, k->own.slice, k->own.capacity, status, restarts);
	const bool is_dispensable = !succeeded && k->starting && k->awaited.is_optional;

	gn_status_text(status, text);
	if (restarts) {
		gn_supervisor_log(k, "the program terminated %s and is being restarted", text);
		restart_later(k, status, accepted || !gn_supervisor_run_started(k));
	} else if (accepted) {
		gn_supervisor_log(k, "the program terminated %s", text);
		/* A restart may be due before the main process has noticed the supervisor's exit. */
		atomic_store_explicit(&k->own.slice->counters.done, 1, memory_order_release);
		k->result = GN_EXIT_CRASH_ACCEPTED;
		k->over = true;
	} else if ((p->expect != GN_EXPECT_RUNNING && succeeded) || is_dispensable) {
		k->done = true;
		atomic_store_explicit(&k->own.slice->counters.done, 1, memory_order_release);
	} else {
		gn_supervisor_fail(k, "the program terminated %s%s%s%s", text,
				   k->restarts && k->restarts == p->max_restarts
					   ? " after its last restart (\"max_restarts\")"
					   : "",
				   *k->output.last ? "; last output: " : "", k->output.last);
		k->over = true;
		return;
	}
	gn_supervisor_report_exit(k, status, restarts);
}

static void on_child(struct gn_supervisor *k)
{
	int status;
	pid_t pid;

	while ((pid = gn_reap_and_account(&status, &k->own.slice->counters.reaped_cpu)) > 0) {
		if (gn_state_watchers_reaped(k, pid, status))
			continue;
		if (k->prober && gn_exchanger_reaped(k->prober, pid, status))
			continue;
		if (pid != k->pid) {
			gn_supervisor_publisher_exited(k, pid, status);
			continue;
		}
		/* The last output may explain the exit. */
		gn_supervisor_flush_output(k);
		on_end(k, status);
		gn_state_watchers_stop(k, k->done && !status && !k->program->container);
	}
	if (pid < 0 && errno == ECHILD && k->stopping)
		k->over = true;
}

static void on_stop_timeout(struct gn_timer *timer)
{
	struct gn_supervisor *k = timer->context;

	gn_supervisor_log(k, "the program did not exit in time after its stop signal and was killed");
	kill(-1, SIGKILL);
}

/* Return whether the run has lasted its full duration. */
static bool is_complete(const struct gn_supervisor *k)
{
	return atomic_load_explicit(&k->own.control->quiet, memory_order_relaxed) &&
	       gn_now() >=
		       atomic_load_explicit(&k->own.control->start, memory_order_relaxed) + k->t->duration;
}

/* Send the stop signal. Return: false if no process is left. */
static bool ask_to_exit(const struct gn_supervisor *k)
{
	const struct gn_image *image = gn_container_image(k->program);
	const int usual = image && image->config.stop_signal ? image->config.stop_signal : SIGTERM;
	const int signal = k->program->stop_signal ? k->program->stop_signal : usual;

	/* A program of this machine may be the child of a shell, so all processes get the signal. */
	if (!k->program->container)
		return kill(-1, signal) == 0;
	return k->pid && kill(k->pid, gn_supervisor_program_ignores(k, signal) ? SIGKILL : signal) == 0;
}

/* Stop the node, on behalf of the schedule or at the end of the run. A paused node stops when it is
 * resumed. */
static void stop(struct gn_supervisor *k)
{
	k->to_stop = k->paused;
	if (k->stopping || k->paused)
		return;
	gn_supervisor_count_packets(k);
	k->stopping = true;
	k->stopped_at = gn_now();
	if (is_complete(k) && k->program->expect == GN_EXPECT_EXIT_0 && !k->done && !k->waiting)
		gn_supervisor_fail(k, "the program was still running at the end of the run, but "
				      "was expected to exit with status 0");
	gn_timer_set(&k->loop, &k->restart, GN_NEVER);
	gn_timer_set(&k->loop, &k->event, GN_NEVER);
	if (!ask_to_exit(k)) {
		k->over = true;
		return;
	}
	gn_timer_set(&k->loop, &k->kill_timer, gn_now() + k->program->stop_timeout);
}

/* Pause or resume all other processes of this PID namespace. kill(-1) also reaches one that is being
 * forked. */
static void pause_all(struct gn_supervisor *k, bool pause)
{
	if (k->paused && !pause)
		k->resumed_at = gn_now();
	k->paused = pause;
	kill(-1, pause ? SIGSTOP : SIGCONT);
	atomic_store_explicit(&k->own.slice->counters.awake, !pause, memory_order_release);
	if (!pause)
		gn_supervisor_publish(k);
	if (!pause && k->to_stop)
		stop(k);
}

static void on_signal(struct gn_descriptor *d)
{
	struct gn_supervisor *k = d->context;
	struct signalfd_siginfo s;

	while (read(d->fd, &s, sizeof(s)) == sizeof(s)) {
		if (s.ssi_signo == SIGCHLD)
			on_child(k);
		else if (s.ssi_pid) /* ignore senders inside the PID namespace; outside ones have PID 0 */
			continue;
		else if (s.ssi_signo == SIGTERM)
			stop(k);
		else if (s.ssi_signo == (uint32_t)GN_SIGNAL_FORWARD)
			gn_supervisor_signal_program(k, s.ssi_int);
		else if (s.ssi_signo == SIGUSR1 || s.ssi_signo == SIGUSR2)
			pause_all(k, s.ssi_signo == SIGUSR1);
		else if (k->waiting)
			begin(k);
	}
}

/* ---- timer lateness ---- */

static void on_sample(struct gn_timer *timer)
{
	struct gn_supervisor *k = timer->context;
	struct gn_counters *c = &k->own.slice->counters;
	const gn_time now = gn_now();
	const gn_dur late = now - k->sample_at;

	if (!k->begun.events) { /* the run has begun */
		atomic_fetch_add_explicit(&c->lateness[gn_lateness_bucket(late)], 1, memory_order_relaxed);
		atomic_fetch_add_explicit(&c->timers, 1, memory_order_relaxed);
		if (late > atomic_load_explicit(&c->lateness_max, memory_order_relaxed))
			atomic_store_explicit(&c->lateness_max, late, memory_order_relaxed);
		gn_supervisor_count_packets(k);
	}
	k->sample_at = GN_MAX(k->sample_at + SAMPLE_INTERVAL, now);
	gn_timer_set(&k->loop, timer, k->sample_at);
}

/* ---- setup and main loop ---- */

/* All signals have been blocked since the process was created. */
static int open_loop(struct gn_supervisor *k, struct gn_err *err)
{
	const int signals = signalfd(
		-1, GN_SIGSET(SIGCHLD, SIGTERM, SIGUSR1, SIGUSR2, GN_SIGNAL_FORWARD, GN_SIGNAL_RELEASE),
		SFD_CLOEXEC | SFD_NONBLOCK);
	const int r = gn_event_loop_open(&k->loop, err);

	k->sample = (struct gn_timer){ .on_expire = on_sample, .context = k };
	k->restart = (struct gn_timer){ .on_expire = on_start, .context = k };
	k->kill_timer = (struct gn_timer){ .on_expire = on_stop_timeout, .context = k };
	if (r == 0 && gn_supervisor_watch(k, &k->signalled, signals, on_signal) < 0)
		return gn_fail(err, -ENOMEM, "cannot add the supervisor's signalfd to the event loop");
	return r;
}

/* Open the sockets while still privileged, so that their buffers may exceed the system limit. */
static int open_sockets(struct gn_supervisor *k, struct gn_err *err)
{
	int r = 0;

	if (gn_gossips(k->t, k->job->node))
		r = k->ipc = gn_ipc_connect(k->t, k->job->node);
	if (r >= 0 && k->program->speaks == GN_SPEAKS_MAELSTROM)
		r = k->messages = gn_maelstrom_socket(k->t, k->job->node);
	return r < 0 ? gn_fail(err, r, "cannot open a socket for the program's messages: %s", strerror(-r))
		     : 0;
}

/* Do the setup that needs privileges, then drop them. */
static int enter(struct gn_supervisor *k, struct gn_err *err)
{
	const struct gn_node *n = &k->t->nodes[k->job->node];
	struct gn_program_user user = { 0 };
	const struct gn_enter e = { .netns = k->job->netns, .node = n->name, .hosts = k->common->hosts };
	GN_CLEANUP(gn_close_p) int own = -1;
	_Atomic uint32_t *wipe = &k->own.slice->orders.wipe;
	const bool wipes = atomic_load(wipe);
	int r = wipes ? gn_wipe_node(k->t, k->job->node, k->common->setting.result_dir, err) : 0;

	if (r == 0)
		r = gn_sandbox_enter(k->t, k->job->node, &e, k->common->setting.result_dir, &user, &own, err);
	if (r == 0 && wipes) /* the copies of `files:` exist again */
		atomic_store(wipe, 0);
	if (r == 0)
		r = gn_program_output_open(&k->output, &k->own, own, err);
	if (r == 0)
		r = open_sockets(k, err);
	if (r == 0)
		r = k->common->setting.environment.is_rootless ? gn_program_switch_user_rootless(&user, err)
							       : gn_program_switch_user(&user, err);
	return r < 0 ? r : gn_die_with_parent_fd(k->common->parent, err);
}

static int set_up(struct gn_supervisor *k, struct gn_err *err)
{
	struct gn_shared all = *k->common->setting.shared;
	const int null = open("/dev/null", O_RDWR | O_CLOEXEC);
	int r = gn_node_mapping_init(&k->own, &all, gn_runner_of(k->t, k->job->node), err);

	if (r < 0)
		return r;
	for (int fd = 0; fd <= STDERR_FILENO; fd++)
		dup2(null, fd);
	gn_close_all_but(GN_FDS(0, 1, 2, k->job->netns, k->job->ready_fd, k->common->hosts,
				k->common->begun[0], k->common->progress[1], k->common->doorbell,
				k->common->parent, all.fd));
	all.event_table = NULL;
	gn_shared_done(&all);
	r = gn_die_with_parent_fd(k->common->parent, err);
	if (r == 0)
		r = gn_state_watchers_load(k->program, err);
	if (r == 0)
		r = enter(k, err);
	if (r == 0)
		r = open_loop(k, err);
	return r < 0 ? r : gn_supervisor_open_output(k, err);
}

static int supervise(struct gn_supervisor *k, struct gn_err *err)
{
	atomic_store_explicit(&k->own.slice->counters.informed, 0, memory_order_relaxed);
	atomic_store_explicit(&k->own.slice->counters.done, 0, memory_order_relaxed);
	atomic_store_explicit(&k->own.slice->counters.awake, 1, memory_order_release);
	atomic_store_explicit(&k->own.slice->counters.reaped_cpu, 0, memory_order_relaxed);
	gn_mark_probes(true);
	k->sample_at = gn_now() + SAMPLE_INTERVAL;
	gn_timer_set(&k->loop, &k->sample, k->sample_at);
	int r = k->program->speaks == GN_SPEAKS_MAELSTROM ? gn_maelstrom_open(k, &k->maelstrom, err) : 0;

	if (r == 0)
		r = gn_state_watchers_open(k, err);
	if (r == 0)
		r = gn_supervisor_open_probe(k, err);
	if (r == 0)
		r = gn_program_api_open(k, begin, &k->api, err);

	while (r == 0 && !k->over)
		gn_event_loop_run_once(&k->loop, GN_NEVER);
	kill(-1, SIGKILL);
	gn_supervisor_flush_output(k);
	gn_program_api_free(k->api);
	return r;
}

int gn_supervisor_main(void *common, const struct gn_node_job *job)
{
	struct gn_err err = { "" };
	struct gn_supervisor k = {
		.common = common,
		.job = job,
		.t = job->topology,
		.program = job->topology->nodes[job->node].program,
		.ready_fd = job->ready_fd,
		.awaited = gn_awaited_in(job->topology, job->node),
		.ipc = -1,
		.messages = -1,
		.loop = GN_EVENT_LOOP_NONE,
		.result = EXIT_SUCCESS,
	};

	prctl(PR_SET_NAME, job->topology->nodes[job->node].name, 0, 0, 0);
	if ((set_up(&k, &err) < 0 || supervise(&k, &err) < 0) && k.own.slice)
		gn_supervisor_fail(&k, "%s", err.text);
	return k.own.slice ? k.result : EXIT_FAILURE;
}
