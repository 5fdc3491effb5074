/* SPDX-License-Identifier: MIT */
/* The life cycle of the program supervisor: it enters the node, then starts, restarts, pauses and stops the
 * program, and logs whether each exit was a crash or a failure. */
#include "live/node/program/supervisor.h"

#include <fcntl.h>
#include <stdarg.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/wait.h>

#include "live/node/container/container.h"
#include "live/node/exchange/exchange.h"
#include "live/node/faults/clock/tracer.h"
#include "live/node/ipc_socket.h"
#include "live/node/program/maelstrom.h"
#include "live/node/program/probe_usage.h"
#include "live/node/program/state_watcher.h"
#include "live/node/sandbox/sandbox.h"
#include "live/node/shm.h"
#include "live/node/triggers.h"
#include "util/proc.h"
#include "util/rand.h"
#include "util/observer.h"

#define RESTART_DELAY	    (100 * GN_MSEC) /* delay before restarting a program that has exited */
#define RESTART_DELAY_MAX   (60 * GN_SEC)   /* as in Docker, a container's delay doubles up to this limit, */
#define STABLE_TIME	    (10 * GN_SEC)   /* unless its program has run for this long */
#define PAUSE_POLL_INTERVAL (5 * GN_MSEC)   /* interval for checking whether the node is still paused */
#define STAGGER_MAX	    (50 * GN_MSEC)  /* see start_soon() */

/* ---- messages ---- */

void gn_supervisor_log(struct gn_supervisor *s, const char *fmt, ...)
{
	char text[200] = "gossipnet: ";
	const size_t n = strlen(text);
	va_list ap;

	va_start(ap, fmt);
	vsnprintf(text + n, sizeof(text) - n, fmt, ap);
	va_end(ap);
	gn_program_output_add(&s->output, GN_STREAM_NOTE, text, strlen(text), gn_now());
}

void gn_supervisor_fail(struct gn_supervisor *s, const char *fmt, ...)
{
	struct gn_counters *c = &s->own.slice->counters;
	va_list ap;

	va_start(ap, fmt);
	if (!*c->failure)
		vsnprintf(c->failure, sizeof(c->failure), fmt, ap);
	va_end(ap);
	s->result = EXIT_FAILURE;
}

/* ---- starting and stopping ---- */

pid_t gn_supervisor_spawn(struct gn_supervisor *s, gn_strv words, int input, const char *event)
{
	const int stdio[] = { input, s->ends[0], s->ends[1] };

	gn_mark_probes(false);
	const pid_t pid = gn_sandbox_spawn(s->t, s->job->node, words, stdio, event);

	if (pid < 0)
		gn_supervisor_log(s, "cannot start a process: %s", strerror(-pid));
	gn_mark_probes(true);
	return GN_MAX(pid, 0);
}

bool gn_supervisor_defer_if_paused(struct gn_supervisor *s, struct gn_timer *timer)
{
	if (s->paused)
		gn_timer_poll(&s->loop, timer, PAUSE_POLL_INTERVAL, GN_ACTIVITY_RECORDS);
	return s->paused;
}

static void start_program(struct gn_supervisor *s)
{
	int ends[2] = { -1, -1 };

	if (s->maelstrom && pipe2(ends, O_CLOEXEC) == 0)
		fcntl(ends[1], F_SETFL, O_NONBLOCK);
	s->started_at = gn_now();
	if (!s->own.slice->counters.started_at)
		s->own.slice->counters.started_at = s->started_at;
	gn_state_watchers_start(s);
	s->pid = gn_supervisor_spawn(s, s->program->command, ends[0] < 0 ? GN_STDIO_NULL : ends[0], NULL);
	gn_close_p(&ends[0]);
	if (s->pid && s->maelstrom)
		gn_maelstrom_begin(s->maelstrom, ends[1]);
	if (s->pid)
		return;
	gn_supervisor_fail(s, "cannot start the program's process; raise the process limit (ulimit -u)");
	s->over = true;
}

static void on_start(struct gn_timer *timer)
{
	struct gn_supervisor *s = timer->context;
	const bool is_first = !s->started_at;

	if (gn_supervisor_defer_if_paused(s, timer))
		return;
	start_program(s);
	if (is_first && s->pid)
		gn_supervisor_report_start(s);
}

/* With exact timers, programs that start together would tick in lockstep, which splits the votes of Raft far
 * more often than on real machines. */
static void start_soon(struct gn_supervisor *s)
{
	struct gn_rand rand;

	gn_rand_init(&rand, s->t->seed, GN_RAND_START,
		     gn_rand_generation_index(gn_node_stream(s->t, s->job->node), s->job->generation));
	gn_timer_set(&s->loop, &s->restart, gn_now() + gn_rand_below(&rand, STAGGER_MAX));
}

/* Start the program for the first time, unless it must wait for its dependencies. */
static void begin(struct gn_supervisor *s)
{
	s->waiting = s->program->n_dependencies && !atomic_load(&s->own.slice->orders.released);
	if (s->waiting)
		gn_supervisor_publish(s);
	else if (!s->stopping && s->common->setting.environment.has_exact_timers)
		start_soon(s);
	else if (!s->stopping)
		on_start(&s->restart);
}

static bool should_restart(const struct gn_supervisor *s, bool succeeded)
{
	const struct gn_program *p = s->program;

	return (p->restart == GN_RESTART_ALWAYS || (p->restart == GN_RESTART_ON_FAILURE && !succeeded)) &&
	       (!p->max_restarts || s->restarts < p->max_restarts);
}

static void log_crash(struct gn_supervisor *s, int status, enum gn_crash_kind kind, bool restarts)
{
	struct gn_record r = { .type = GN_RECORD_CRASH_TEXT,
			       .t = gn_now() - gn_observer_ask(GN_OBSERVER_EXIT_LAG, 0) };
	const size_t n = strlen(s->output.last) + 1;

	for (size_t at = 0; at < n; at += sizeof(r.state_text.bytes)) {
		r.state_text.offset = (uint8_t)at;
		memcpy(r.state_text.bytes, s->output.last + at, GN_MIN(n - at, sizeof(r.state_text.bytes)));
		gn_ring_write(s->own.slice, s->own.capacity, &r);
	}
	r = (struct gn_record){ .type = GN_RECORD_CRASH, .t = r.t, .crash = { status, kind, restarts } };
	gn_ring_write(s->own.slice, s->own.capacity, &r);
}

/* Many programs answer their stop signal with some status other than 0. Only the signals of a defect count,
 * also if a shell reports them, the panics of Go and Rust, and the exceptions of Python. */
static bool has_crashed_while_stopping(const struct gn_supervisor *s, int status)
{
	enum { PYTHON_ERROR = 1, GO_PANIC = 2, RUST_PANIC = 101, SIGNALED = 128 };
	const int code = gn_exit_status(status), signal = code - SIGNALED;

	return code == RUST_PANIC || (code == GO_PANIC && gn_program_output_is_panic(&s->output)) ||
	       (code == PYTHON_ERROR && s->output.traceback_at >= s->stopped_at &&
		strcmp(s->output.last, "KeyboardInterrupt")) ||
	       (signal != s->program->stop_signal &&
		sigismember(GN_SIGSET(SIGILL, SIGTRAP, SIGABRT, SIGBUS, SIGFPE, SIGSEGV, SIGSYS), signal) ==
			1);
}

static void restart_later(struct gn_supervisor *s)
{
	const struct gn_record restarted = { .type = GN_RECORD_RESTART, .t = gn_now() };
	const bool backs_off =
		s->program->container && s->restarts && restarted.t - s->started_at < STABLE_TIME;

	s->restarts++;
	s->restart_delay = backs_off ? GN_MIN(2 * s->restart_delay, RESTART_DELAY_MAX) : RESTART_DELAY;
	gn_ring_write(s->own.slice, s->own.capacity, &restarted);
	gn_supervisor_reset_arrivals(s);
	gn_timer_set(&s->loop, &s->restart, restarted.t + s->restart_delay);
}

/* Return whether the run begins although the program has just failed for good, as a Compose project stays up
 * without a service for which no other one waits. The supervisor then exits at time zero. */
static bool begins_without(const struct gn_supervisor *s)
{
	const struct gn_program *p = s->program;

	return !gn_supervisor_start_time(s) && !(s->awaited.conditions & ~s->progress) &&
	       (p->expect == GN_EXPECT_NO_FAILURE || (p->expect == GN_EXPECT_ANY && p->container));
}

/* A project in /tmp cannot reach its own files outside the working directory. */
static const char *hint_at_private_tmp(const struct gn_program *p, int status)
{
	return gn_exit_status(status) == GN_STATUS_NOT_FOUND && !p->container &&
			       gn_is_below(p->directory, "/tmp")
		       ? "; of this machine's /tmp, a node sees only its \"folder\""
		       : "";
}

static void on_end(struct gn_supervisor *s, int status)
{
	const struct gn_program *p = s->program;
	const bool succeeded = !status, restarts = should_restart(s, succeeded);
	char text[GN_STATUS_TEXT];

	s->pid = 0;
	if (s->maelstrom)
		gn_maelstrom_end(s->maelstrom);
	if (s->stopping && p->container) /* a container ends with its main process */
		kill(-1, SIGKILL);
	if (s->stopping)
		return; /* the program's children may need time to exit too */
	const bool tolerates = !restarts && p->container && !(s->awaited.conditions & ~s->progress);
	const bool counts = !succeeded && (gn_supervisor_run_started(s) || tolerates);
	const enum gn_crash_kind kind =
		counts ? gn_program_classify_crash(p, s->own.slice) : GN_CRASH_UNEXPECTED;
	const bool accepted = kind != GN_CRASH_UNEXPECTED;
	const bool is_dispensable = !succeeded && s->starting && s->awaited.is_optional;

	if (counts)
		log_crash(s, status, kind, restarts);
	if (!succeeded && !accepted && !s->starting) {
		s->progress |= GN_PROGRAM_CRASHED;
		gn_supervisor_publish(s);
	}
	gn_status_text(status, text);
	if (restarts) {
		gn_supervisor_log(s, "the program terminated %s and is being restarted", text);
		restart_later(s);
	} else if (accepted) {
		gn_supervisor_log(s, "the program terminated %s", text);
		/* A restart may be due before the main process has noticed the supervisor's exit. */
		atomic_store_explicit(&s->own.slice->counters.done, 1, memory_order_release);
		s->result = GN_EXIT_CRASH_ACCEPTED;
		s->over = !begins_without(s);
	} else if ((p->expect != GN_EXPECT_RUNNING && succeeded) || is_dispensable) {
		s->done = true;
		atomic_store_explicit(&s->own.slice->counters.done, 1, memory_order_release);
	} else {
		gn_supervisor_fail(s, "the program terminated %s%s%s%s%s", text,
				   s->restarts && s->restarts == p->max_restarts
					   ? " after its last restart (\"max_restarts\")"
					   : "",
				   *s->output.last ? "; last output: " : "", s->output.last,
				   hint_at_private_tmp(p, status));
		s->over = !begins_without(s);
		if (s->over)
			return;
	}
	gn_supervisor_report_exit(s, status, restarts);
}

/* What `sudo gossipnet exec` has left behind does not count, because only the end of the namespace can kill
 * it. */
static bool has_children(void)
{
	struct gn_proc_stat st;

	GN_EACH_PID (it, "/proc")
		if (gn_proc_stat(it.pid, &st) && st.parent == 1 && kill(it.pid, 0) == 0)
			return true;
	return false;
}

static pid_t reap_one(void *context, int *ret_status)
{
	struct gn_supervisor *s = context;
	const pid_t pid = gn_reap_and_account(ret_status, &s->own.slice->counters.reaped_cpu);

	s->over |= pid <= 0 && s->stopping && !has_children();
	return pid;
}

static void on_child_exit(void *context, pid_t pid, int status)
{
	struct gn_supervisor *s = context;

	if (gn_state_watchers_reaped(s, pid, status) || gn_hosted_commands_reaped(s, pid, status) ||
	    (s->prober && gn_exchanger_reaped(s->prober, pid, status)))
		return;
	if (pid == s->pid || s->stopping)
		gn_supervisor_flush_output(s); /* the last output may explain the exit */
	if (s->stopping &&
	    has_crashed_while_stopping(s, status)) /* the program may have outlived its shell */
		log_crash(s, status, GN_CRASH_WHILE_STOPPING, false);
	if (pid != s->pid) {
		gn_supervisor_publisher_exited(s, pid, status);
		return;
	}
	on_end(s, status);
	gn_state_watchers_stop(s, s->done && !status && !s->program->container);
}

static void on_stop_timeout(struct gn_timer *timer)
{
	struct gn_supervisor *s = timer->context;

	gn_supervisor_log(s, "the program did not exit in time after its stop signal and was killed");
	kill(-1, SIGKILL);
}

/* Return whether the run has lasted its full duration. */
static bool is_complete(const struct gn_supervisor *s)
{
	return atomic_load_explicit(&s->own.control->quiet, memory_order_relaxed) &&
	       gn_now() >= gn_supervisor_start_time(s) + s->t->duration;
}

/* Send the stop signal. Return: false if no process is left. */
static bool ask_to_exit(const struct gn_supervisor *s)
{
	const struct gn_image *image = gn_container_image(s->program);
	const int usual = image && image->config.stop_signal ? image->config.stop_signal : SIGTERM;
	const int signal = s->program->stop_signal ? s->program->stop_signal : usual;

	/* A program of this machine may be the child of a shell, so all processes get the signal. */
	if (!s->program->container)
		return kill(-1, signal) == 0 && has_children();
	return s->pid && kill(s->pid, gn_supervisor_program_ignores(s, signal) ? SIGKILL : signal) == 0;
}

/* Stop the node, on behalf of the schedule or at the end of the run. A paused node stops when it is
 * resumed. */
static void stop(struct gn_supervisor *s)
{
	s->to_stop = s->paused;
	if (s->stopping || s->paused)
		return;
	gn_supervisor_count_packets(s);
	s->stopping = true;
	s->stopped_at = gn_now();
	if (is_complete(s) && s->program->expect == GN_EXPECT_EXIT_0 && !s->done && !s->waiting)
		gn_supervisor_fail(s, "the program was still running at the end of the run, but "
				      "was expected to exit with status 0");
	gn_timer_set(&s->loop, &s->restart, GN_NEVER);
	gn_timer_set(&s->loop, &s->event, GN_NEVER);
	if (!ask_to_exit(s)) {
		s->over = true;
		return;
	}
	gn_timer_set(&s->loop, &s->kill_timer, gn_now() + s->program->stop_timeout);
}

/* Pause or resume all other processes of this PID namespace. kill(-1) also reaches one that is being
 * forked. */
static void pause_all(struct gn_supervisor *s, bool pause)
{
	if (s->paused && !pause)
		s->resumed_at = gn_now();
	s->paused = pause;
	kill(-1, pause ? SIGSTOP : SIGCONT);
	if (pause)
		gn_clock_continue_tracers();
	gn_hosted_commands_resume(s);
	atomic_store_explicit(&s->own.slice->counters.awake, !pause, memory_order_release);
	if (!pause)
		gn_supervisor_publish(s);
	if (!pause && s->to_stop)
		stop(s);
}

static void on_signal(void *context, const struct signalfd_siginfo *info)
{
	struct gn_supervisor *s = context;

	if (info->ssi_pid) /* ignore senders inside the PID namespace; outside ones have PID 0 */
		return;
	if (info->ssi_signo == SIGTERM)
		stop(s);
	else if (info->ssi_signo == (uint32_t)GN_SIGNAL_FORWARD)
		gn_supervisor_signal_program(s, info->ssi_int);
	else if (info->ssi_signo == (uint32_t)GN_SIGNAL_CONFIRM)
		gn_state_watchers_confirm(s, info->ssi_int);
	else if (info->ssi_signo == SIGUSR1 || info->ssi_signo == SIGUSR2)
		pause_all(s, info->ssi_signo == SIGUSR1);
	else if (s->waiting)
		begin(s);
}

/* ---- setup and main loop ---- */

/* All signals have been blocked since the process was created. */
static int open_loop(struct gn_supervisor *s, struct gn_err *err)
{
	const sigset_t *signals =
		GN_SIGSET(SIGTERM, SIGUSR1, SIGUSR2, GN_SIGNAL_FORWARD, GN_SIGNAL_RELEASE, GN_SIGNAL_CONFIRM);
	const int r = gn_event_loop_open(&s->loop, err);

	s->restart = (struct gn_timer){ .on_expire = on_start, .context = s };
	s->kill_timer = (struct gn_timer){ .on_expire = on_stop_timeout, .context = s };
	s->reaper = (struct gn_reaper){
		.on_exit = on_child_exit, .on_signal = on_signal, .context = s, .wait = reap_one
	};
	return r < 0 ? r : gn_reaper_open(&s->reaper, &s->loop, signals, err);
}

/* Open the sockets while still privileged, so that their buffers may exceed the system limit. */
static int open_sockets(struct gn_supervisor *s, struct gn_err *err)
{
	int r = 0;

	if (gn_gossips(s->t, s->job->node))
		r = s->ipc = gn_ipc_connect(s->t, s->job->node);
	if (r >= 0 && s->program->speaks == GN_SPEAKS_MAELSTROM)
		r = s->messages = gn_socket_bind(s->t->nodes[s->job->node].ip, s->t->gossip.port);
	return r < 0 ? gn_fail(err, r, "cannot open a socket for the program's messages: %s", strerror(-r))
		     : 0;
}

/* Do the setup that needs privileges, then drop them. */
static int enter(struct gn_supervisor *s, struct gn_err *err)
{
	const struct gn_node *n = &s->t->nodes[s->job->node];
	struct gn_program_user user = { 0 };
	const struct gn_enter e = { .netns = s->job->netns, .node = n->name, .hosts = s->common->hosts };
	GN_CLEANUP(gn_close_p) int own = -1;
	_Atomic uint32_t *wipe = &s->own.slice->orders.wipe;
	const bool wipes = atomic_load(wipe);
	int r = s->program->container && s->program->original ? gn_container_upgrade(s->t, s->job->node, err)
							      : 0;

	if (r == 0 && wipes)
		r = gn_wipe_node(s->t, s->job->node, s->common->setting.result_dir, err);
	if (r == 0)
		r = gn_sandbox_enter(s->t, s->job->node, &e, s->common->setting.result_dir, &user, &own, err);
	if (r == 0 && wipes) /* the copies of `files:` exist again */
		atomic_store(wipe, 0);
	if (r == 0)
		r = gn_program_output_open(&s->output, &s->own, own, err);
	if (r == 0)
		r = open_sockets(s, err);
	if (r == 0)
		r = s->common->setting.environment.is_rootless ? gn_program_switch_user_rootless(&user, err)
							       : gn_program_switch_user(&user, err);
	return r < 0 ? r : gn_die_with_parent_fd(s->common->parent, err);
}

static int set_up(struct gn_supervisor *s, struct gn_err *err)
{
	struct gn_shared all = *s->common->setting.shared;
	const int null = open("/dev/null", O_RDWR | O_CLOEXEC);
	const uint32_t runner = gn_runner_of(s->t, s->job->node);
	const int inotify = runner < s->common->n_watchers ? s->common->watchers[runner] : -1;
	int r = gn_node_mapping_init(&s->own, &all, runner, err);

	if (r < 0)
		return r;
	for (int fd = 0; fd <= STDERR_FILENO; fd++)
		dup2(null, fd);
	gn_close_all_but(GN_FDS(0, 1, 2, s->job->netns, s->job->ready_fd, s->common->hosts,
				s->common->begun[0], s->common->progress[1], s->common->doorbell,
				s->common->parent, all.fd, gn_triggers_fd(), inotify, GN_SHM_FDS));
	all.event_table = NULL;
	gn_shared_done(&all);
	if (s->t->observes)
		gn_file_watcher_open(s->t->nodes[s->job->node].name, inotify);
	r = gn_die_with_parent_fd(s->common->parent, err);
	if (r == 0)
		r = gn_state_watchers_load(s->program, err);
	if (r == 0)
		r = gn_triggers_watch(s->job->node, err);
	if (r == 0)
		r = enter(s, err);
	if (r == 0)
		r = open_loop(s, err);
	return r < 0 ? r : gn_supervisor_open_output(s, err);
}

static int supervise(struct gn_supervisor *s, struct gn_err *err)
{
	atomic_store_explicit(&s->own.slice->counters.informed, 0, memory_order_relaxed);
	atomic_store_explicit(&s->own.slice->counters.done, 0, memory_order_relaxed);
	atomic_store_explicit(&s->own.slice->counters.awake, 1, memory_order_release);
	atomic_store_explicit(&s->own.slice->counters.reaped_cpu, 0, memory_order_relaxed);
	gn_mark_probes(true);
	gn_supervisor_start_sampling(s);
	if (s->t->observes)
		gn_file_watcher_start(s);
	int r = s->program->speaks == GN_SPEAKS_MAELSTROM ? gn_maelstrom_open(s, &s->maelstrom, err) : 0;

	if (r == 0)
		r = gn_state_watchers_open(s, err);
	if (r == 0)
		r = gn_supervisor_open_probe(s, err);
	if (r == 0)
		r = gn_hosted_commands_open(s, err);
	if (r == 0)
		r = gn_program_api_open(s, begin, &s->api, err);

	while (r == 0 && !s->over)
		gn_event_loop_run_once(&s->loop, GN_NEVER);
	gn_hosted_commands_finish(s);
	kill(-1, SIGKILL);
	gn_supervisor_flush_output(s);
	unlink(GN_API_SOCKET);
	return r;
}

int gn_supervisor_main(void *common, const struct gn_node_job *job)
{
	struct gn_err err = { "" };
	struct gn_supervisor s = {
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
	if ((set_up(&s, &err) < 0 || supervise(&s, &err) < 0) && s.own.slice)
		gn_supervisor_fail(&s, "%s", err.text);
	return s.own.slice ? s.result : EXIT_FAILURE;
}
