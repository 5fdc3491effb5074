/* SPDX-License-Identifier: MIT */
#include "live/node/program/process.h"

#include <ctype.h>
#include <fcntl.h>
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <sys/wait.h>

#include "live/node/container/container.h"
#include "live/node/enter.h"
#include "live/node/exchange/exchange.h"
#include "live/node/ipc_socket.h"
#include "live/node/program/maelstrom.h"
#include "live/node/program/probe_usage.h"
#include "live/node/program/state_watcher.h"
#include "live/node/program/supervisor.h"
#include "live/node/sandbox/sandbox.h"
#include "live/node/shm.h"
#include "live/node/triggers.h"
#include "topo/container.h"
#include "util/proc.h"
#include "util/spawn.h"

/*
 * The part of the program supervisor that delivers the fault `signal`. Only the program's first process gets
 * the signal, because a server's workers may react differently. If that process is a shell without a trap for
 * the signal, it would die in place of the program, so the processes that it started get the signal instead.
 */

enum { SUBSHELLS_MAX = 16 }; /* depth of nested subshells that are searched for the program */

/* Return whether @pid still is the shell of a @command of the form `sh -c TEXT`, or one of its subshells. */
static bool is_shell(pid_t pid, gn_strv command)
{
	const size_t n = strlen(command[0]);
	char words[256];

	if (n < 2 || strcmp(command[0] + n - 2, "sh") || !command[1] || strcmp(command[1], "-c") ||
	    !command[2])
		return false;
	gn_proc_read(words, sizeof(words), AT_FDCWD, "/proc/%d/cmdline", (int)pid);
	return !strcmp(words, command[0]) && !strcmp(words + n + 1, "-c");
}

/* Return whether @script contains "trap" as a word, unlike in --bootstrap. */
static bool mentions_trap(const char *script)
{
	for (const char *p = script; (p = strstr(p, "trap")); p++)
		if ((p == script || strchr(" \t\n;&|({\"'", p[-1])) &&
		    isblank((unsigned char)p[strlen("trap")]))
			return true;
	return false;
}

/* A shell catches some signals, such as SIGINT, even without a trap. */
static bool has_trap(pid_t pid, gn_strv command, int signal)
{
	return mentions_trap(command[2]) && gn_proc_status(pid, "\nSigCgt:", 16) >> (signal - 1) & 1;
}

static void deliver(pid_t pid, gn_strv command, int signal, unsigned depth)
{
	bool passed_on = false;
	struct gn_proc_stat st;

	if (depth < SUBSHELLS_MAX && is_shell(pid, command) && !has_trap(pid, command, signal)) {
		GN_EACH_PID (other, "/proc") {
			if (!gn_proc_stat(other.pid, &st) || st.parent != pid)
				continue;
			deliver(other.pid, command, signal, depth + 1);
			passed_on = true;
		}
	}
	if (!passed_on)
		kill(pid, signal);
}

/* A process that waits in sigwait() shows its signals as unblocked. */
static bool awaits_signals(pid_t pid)
{
	char call[32];

	gn_proc_read(call, sizeof(call), AT_FDCWD, "/proc/%d/syscall", (int)pid);
	return !*call || atol(call) == SYS_rt_sigtimedwait;
}

static bool handles(pid_t pid, int signal)
{
	return (gn_proc_status(pid, "\nSigCgt:", 16) | gn_proc_status(pid, "\nSigBlk:", 16)) >> (signal - 1) &
	       1;
}

/* Return whether the running program is process 1 of a container, and @signal would have no effect on it.
 *
 * The kernel discards the signals for which the init process of a PID namespace is not prepared. The masks
 * are read twice, because the process may enter or leave sigwait() meanwhile. */
static bool supervisor_program_ignores(const struct gn_supervisor *k, int signal)
{
	return k->program->container && !k->program->container->init && signal != SIGKILL &&
	       signal != SIGSTOP && signal != SIGCONT && !handles(k->pid, signal) &&
	       !awaits_signals(k->pid) && !handles(k->pid, signal);
}

/* Send @signal to the program, rather than to a shell that only waits for the program. */
static void supervisor_signal_program(struct gn_supervisor *k, int signal)
{
	if (signal <= 0 || signal >= SIGRTMIN)
		return;
	if (k->pid && supervisor_program_ignores(k, signal))
		gn_supervisor_log(
			k,
			"the signal %d (%s) has no effect on a process 1 without a handler; set \"container.init\"",
			signal, strsignal(signal));
	else if (k->pid && k->program->container)
		kill(k->pid, signal);
	else if (k->pid)
		deliver(k->pid, k->program->command, signal, 0);
	else
		gn_supervisor_log(k, "the signal %d (%s) was not sent, because the program is not running",
				  signal, strsignal(signal));
}

/* The part of the program supervisor that starts processes and detects when the program is ready. */

#define PROBE_INTERVAL (20 * GN_MSEC) /* interval of readiness probes */

static pid_t spawn(struct gn_supervisor *k, gn_strv argv, const int stdio[3], const char *event)
{
	const pid_t pid = gn_sandbox_spawn(k->t, k->job->node, argv, stdio, event);

	if (pid < 0)
		gn_supervisor_log(k, "cannot start a process: %s", strerror(-pid));
	return GN_MAX(pid, 0);
}

/* Start a process whose resources count as the program's. */
static pid_t spawn_counted(struct gn_supervisor *k, gn_strv argv, int input, const char *event)
{
	gn_mark_probes(false);
	const pid_t pid = spawn(k, argv, (const int[]){ input, k->ends[0], k->ends[1] }, event);

	gn_mark_probes(true);
	return pid;
}

/* Start the node's program with the standard input @input. Return: the PID, or 0 on failure. */
static pid_t supervisor_spawn_program(struct gn_supervisor *k, int input)
{
	return spawn_counted(k, k->program->command, input, NULL);
}

pid_t gn_supervisor_spawn(struct gn_supervisor *k, gn_strv words, const char *event)
{
	return spawn_counted(k, words, GN_STDIO_NULL, event);
}

/* ---- readiness ---- */

static void on_probe(struct gn_timer *timer)
{
	struct gn_supervisor *k = timer->context;
	const unsigned port = k->program->ready.port;

	if (!k->probing || k->stopping || gn_supervisor_defer_if_paused(k, timer))
		return;
	if (port && gn_port_is_open(port)) {
		gn_supervisor_notify_ready(k);
		return;
	}
	if (k->prober && !gn_exchanger_in_flight(k->prober))
		gn_exchange_start(k->prober, NULL, GN_NEVER, 0);
	gn_timer_set(&k->loop, timer, gn_now() + PROBE_INTERVAL);
}

static void on_probe_exit(void *context, uint64_t tag GN_UNUSED, const struct gn_exchange_result *result)
{
	struct gn_supervisor *k = context;

	snprintf(k->probe_failure, sizeof(k->probe_failure), "%s", result->detail);
	if (!result->outcome)
		gn_supervisor_notify_ready(k);
}

/* Prepare the readiness command, if the program has one. */
static int supervisor_open_probe(struct gn_supervisor *k, struct gn_err *err)
{
	static struct gn_exchange_plan plan; /* a process has one supervisor */
	const struct gn_exchanger_options o = { .loop = &k->loop,
						.topology = k->t,
						.node = k->job->node,
						.plan = &plan,
						.reply_max = GN_DETAIL_TEXT,
						.on_done = on_probe_exit,
						.context = k };

	plan = (struct gn_exchange_plan){ .kind = GN_EXCHANGE_COMMAND, .command = k->program->ready.command };
	return plan.command ? gn_exchanger_new(&o, &k->prober, err) : 0;
}

void gn_supervisor_explain_probe(const struct gn_supervisor *k, struct gn_err *ret)
{
	const struct gn_program *p = k->program;

	*ret->text = '\0';
	if (k->probing && p->ready.port)
		gn_fail(ret, 0, ": nothing listens on port %u", p->ready.port);
	else if (k->probing && p->ready.output)
		gn_fail(ret, 0, ": no line of its output matches \"%.60s\"", p->ready.output);
	else if (k->probing && !p->ready.command)
		gn_fail(ret, 0, ": it has not answered the message init");
	else if (k->probing && *k->probe_failure)
		gn_fail(ret, 0, ": the readiness command failed (%s)", k->probe_failure);
	else if (k->probing)
		gn_fail(ret, 0, ": the readiness command has not exited");
	else if (*k->health_failure)
		gn_fail(ret, 0, ": the health check failed (%s)", k->health_failure);
}

void gn_supervisor_probe(struct gn_supervisor *k)
{
	k->probe = (struct gn_timer){ .on_expire = on_probe, .context = k };
	if (k->program->ready.port || k->program->ready.command)
		gn_timer_set(&k->loop, &k->probe, gn_now());
}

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
	k->pid = supervisor_spawn_program(k, ends[0] < 0 ? GN_STDIO_NULL : ends[0]);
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

static void log_crash(struct gn_supervisor *k, int status, enum gn_crash_kind kind, bool restarts)
{
	struct gn_record r = { .type = GN_RECORD_CRASH_TEXT, .t = gn_now() };
	const size_t n = strlen(k->output.last) + 1;

	for (size_t at = 0; at < n; at += sizeof(r.state_text.bytes)) {
		r.state_text.offset = (uint8_t)at;
		memcpy(r.state_text.bytes, k->output.last + at, GN_MIN(n - at, sizeof(r.state_text.bytes)));
		gn_ring_write(k->own.slice, k->own.capacity, &r);
	}
	r = (struct gn_record){ .type = GN_RECORD_CRASH, .t = r.t, .crash = { status, kind, restarts } };
	gn_ring_write(k->own.slice, k->own.capacity, &r);
}

/* Many programs answer their stop signal with some status other than 0. Only the signals of a defect count,
 * also if a shell reports them, the panics of Go and Rust, and the exceptions of Python. */
static bool has_crashed_while_stopping(const struct gn_supervisor *k, int status)
{
	enum { PYTHON_ERROR = 1, GO_PANIC = 2, RUST_PANIC = 101, SIGNALED = 128 };
	const int code = gn_exit_status(status), signal = code - SIGNALED;

	return code == RUST_PANIC || (code == GO_PANIC && gn_program_output_is_panic(&k->output)) ||
	       (code == PYTHON_ERROR && k->output.traceback_at >= k->stopped_at &&
		strcmp(k->output.last, "KeyboardInterrupt")) ||
	       (signal != k->program->stop_signal &&
		sigismember(GN_SIGSET(SIGILL, SIGTRAP, SIGABRT, SIGBUS, SIGFPE, SIGSEGV, SIGSYS), signal) ==
			1);
}

static void restart_later(struct gn_supervisor *k)
{
	const struct gn_record restarted = { .type = GN_RECORD_RESTART, .t = gn_now() };
	const bool backs_off =
		k->program->container && k->restarts && restarted.t - k->started_at < STABLE_TIME;

	k->restarts++;
	k->restart_delay = backs_off ? GN_MIN(2 * k->restart_delay, RESTART_DELAY_MAX) : RESTART_DELAY;
	gn_ring_write(k->own.slice, k->own.capacity, &restarted);
	gn_supervisor_reset_arrivals(k);
	gn_timer_set(&k->loop, &k->restart, restarted.t + k->restart_delay);
}

/* Return whether the run begins although the program has just failed for good, as a Compose project stays up
 * without a service for which no other one waits. The supervisor then exits at time zero. */
static bool begins_without(const struct gn_supervisor *k)
{
	const struct gn_program *p = k->program;

	return !gn_supervisor_start_time(k) && !(k->awaited.conditions & ~k->progress) &&
	       (p->expect == GN_EXPECT_NO_FAILURE || (p->expect == GN_EXPECT_ANY && p->container));
}

/* A project in /tmp cannot reach its own files outside the working directory. */
static const char *hint_at_private_tmp(const struct gn_program *p, int status)
{
	enum { NOT_FOUND = 127 };

	return gn_exit_status(status) == NOT_FOUND && !p->container && gn_is_below(p->directory, "/tmp")
		       ? "; of this machine's /tmp, a node sees only its \"folder\""
		       : "";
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
	const bool tolerates = !restarts && p->container && !(k->awaited.conditions & ~k->progress);
	const bool counts = !succeeded && (gn_supervisor_run_started(k) || tolerates);
	const enum gn_crash_kind kind =
		counts ? gn_program_classify_crash(p, k->own.slice) : GN_CRASH_UNEXPECTED;
	const bool accepted = kind != GN_CRASH_UNEXPECTED;
	const bool is_dispensable = !succeeded && k->starting && k->awaited.is_optional;

	if (counts)
		log_crash(k, status, kind, restarts);
	if (!succeeded && !accepted && !k->starting) {
		k->progress |= GN_PROGRAM_CRASHED;
		gn_supervisor_publish(k);
	}
	gn_status_text(status, text);
	if (restarts) {
		gn_supervisor_log(k, "the program terminated %s and is being restarted", text);
		restart_later(k);
	} else if (accepted) {
		gn_supervisor_log(k, "the program terminated %s", text);
		/* A restart may be due before the main process has noticed the supervisor's exit. */
		atomic_store_explicit(&k->own.slice->counters.done, 1, memory_order_release);
		k->result = GN_EXIT_CRASH_ACCEPTED;
		k->over = !begins_without(k);
	} else if ((p->expect != GN_EXPECT_RUNNING && succeeded) || is_dispensable) {
		k->done = true;
		atomic_store_explicit(&k->own.slice->counters.done, 1, memory_order_release);
	} else {
		gn_supervisor_fail(k, "the program terminated %s%s%s%s%s", text,
				   k->restarts && k->restarts == p->max_restarts
					   ? " after its last restart (\"max_restarts\")"
					   : "",
				   *k->output.last ? "; last output: " : "", k->output.last,
				   hint_at_private_tmp(p, status));
		k->over = !begins_without(k);
		if (k->over)
			return;
	}
	gn_supervisor_report_exit(k, status, restarts);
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
	struct gn_supervisor *k = context;
	const pid_t pid = gn_reap_and_account(ret_status, &k->own.slice->counters.reaped_cpu);

	k->over |= pid <= 0 && k->stopping && !has_children();
	return pid;
}

static void on_child_exit(void *context, pid_t pid, int status)
{
	struct gn_supervisor *k = context;

	if (gn_state_watchers_reaped(k, pid, status) || gn_hosted_commands_reaped(k, pid, status) ||
	    (k->prober && gn_exchanger_reaped(k->prober, pid, status)))
		return;
	if (pid == k->pid || k->stopping)
		gn_supervisor_flush_output(k); /* the last output may explain the exit */
	if (k->stopping &&
	    has_crashed_while_stopping(k, status)) /* the program may have outlived its shell */
		log_crash(k, status, GN_CRASH_WHILE_STOPPING, false);
	if (pid != k->pid) {
		gn_supervisor_publisher_exited(k, pid, status);
		return;
	}
	on_end(k, status);
	gn_state_watchers_stop(k, k->done && !status && !k->program->container);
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
		return kill(-1, signal) == 0 && has_children();
	return k->pid && kill(k->pid, supervisor_program_ignores(k, signal) ? SIGKILL : signal) == 0;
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
	gn_hosted_commands_resume(k);
	atomic_store_explicit(&k->own.slice->counters.awake, !pause, memory_order_release);
	if (!pause)
		gn_supervisor_publish(k);
	if (!pause && k->to_stop)
		stop(k);
}

static void on_signal(void *context, const struct signalfd_siginfo *s)
{
	struct gn_supervisor *k = context;

	if (s->ssi_pid) /* ignore senders inside the PID namespace; outside ones have PID 0 */
		return;
	if (s->ssi_signo == SIGTERM)
		stop(k);
	else if (s->ssi_signo == (uint32_t)GN_SIGNAL_FORWARD)
		supervisor_signal_program(k, s->ssi_int);
	else if (s->ssi_signo == (uint32_t)GN_SIGNAL_CONFIRM)
		gn_state_watchers_confirm(k, s->ssi_int);
	else if (s->ssi_signo == SIGUSR1 || s->ssi_signo == SIGUSR2)
		pause_all(k, s->ssi_signo == SIGUSR1);
	else if (k->waiting)
		begin(k);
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
	const sigset_t *signals =
		GN_SIGSET(SIGTERM, SIGUSR1, SIGUSR2, GN_SIGNAL_FORWARD, GN_SIGNAL_RELEASE, GN_SIGNAL_CONFIRM);
	const int r = gn_event_loop_open(&k->loop, err);

	k->sample = (struct gn_timer){ .on_expire = on_sample, .context = k };
	k->restart = (struct gn_timer){ .on_expire = on_start, .context = k };
	k->kill_timer = (struct gn_timer){ .on_expire = on_stop_timeout, .context = k };
	k->reaper = (struct gn_reaper){
		.on_exit = on_child_exit, .on_signal = on_signal, .context = k, .wait = reap_one
	};
	return r < 0 ? r : gn_reaper_open(&k->reaper, &k->loop, signals, err);
}

/* Open the sockets while still privileged, so that their buffers may exceed the system limit. */
static int open_sockets(struct gn_supervisor *k, struct gn_err *err)
{
	int r = 0;

	if (gn_gossips(k->t, k->job->node))
		r = k->ipc = gn_ipc_connect(k->t, k->job->node);
	if (r >= 0 && k->program->speaks == GN_SPEAKS_MAELSTROM)
		r = k->messages = gn_socket_bind(k->t->nodes[k->job->node].ip, k->t->gossip.port);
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
	int r = k->program->container && k->program->original ? gn_container_upgrade(k->t, k->job->node, err)
							      : 0;

	if (r == 0 && wipes)
		r = gn_wipe_node(k->t, k->job->node, k->common->setting.result_dir, err);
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
				k->common->parent, all.fd, gn_triggers_fd(), GN_SHM_FDS));
	all.event_table = NULL;
	gn_shared_done(&all);
	r = gn_die_with_parent_fd(k->common->parent, err);
	if (r == 0)
		r = gn_state_watchers_load(k->program, err);
	if (r == 0)
		r = gn_triggers_watch(k->job->node, err);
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
		r = supervisor_open_probe(k, err);
	if (r == 0)
		r = gn_hosted_commands_open(k, err);
	if (r == 0)
		r = gn_program_api_open(k, begin, &k->api, err);

	while (r == 0 && !k->over)
		gn_event_loop_run_once(&k->loop, GN_NEVER);
	gn_hosted_commands_finish(k);
	kill(-1, SIGKILL);
	gn_supervisor_flush_output(k);
	unlink(GN_API_SOCKET);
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
