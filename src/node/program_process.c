/* SPDX-License-Identifier: MIT */
#include "node/program_process.h"

#include <fcntl.h>
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/stat.h>
#include <sys/wait.h>

#include "node/door.h"
#include "node/enter.h"
#include "node/maelstrom.h"
#include "node/program_api.h"
#include "node/surroundings.h"
#include "util/privileges.h"

#define LOOK_EVERY  (500 * GN_MSEC) /* how late this process is, as a measure of how late it sees lines */
#define AGAIN_AFTER (100 * GN_MSEC) /* one that ended by itself */
#define PAUSED_LOOK (5 * GN_MSEC)   /* does the node still sleep? */

/* ---- words ---- */

void gn_program_keeper_note(struct gn_program_keeper *k, const char *fmt, ...)
{
	char text[200] = "gossipnet: ";
	const size_t n = strlen(text);
	va_list ap;

	va_start(ap, fmt);
	vsnprintf(text + n, sizeof(text) - n, fmt, ap);
	va_end(ap);
	gn_program_output_take(&k->output, GN_STREAM_NOTE, text, strlen(text), gn_now());
}

void gn_program_keeper_fail(struct gn_program_keeper *k, const char *why)
{
	struct gn_counters *c = &k->own.slice->counters;

	if (!*c->failure)
		snprintf(c->failure, sizeof(c->failure), "%s", why);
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

/* ---- its end ---- */

bool gn_program_keeper_waits(struct gn_program_keeper *k, struct gn_timer *timer)
{
	if (k->paused)
		gn_timer_set(&k->loop, timer, gn_now() + PAUSED_LOOK);
	return k->paused;
}

static void start_program(struct gn_program_keeper *k)
{
	int ends[2] = { 0, -1 };

	if (k->maelstrom && pipe2(ends, O_CLOEXEC) == 0) {
		fcntl(ends[1], F_SETFL, O_NONBLOCK);
		k->input = ends[0];
	}
	k->pid = gn_program_keeper_start(k, k->program->command, NULL);
	if (k->input)
		gn_close_p(&k->input);
	k->input = 0;
	if (k->pid && k->maelstrom)
		gn_maelstrom_begin(k->maelstrom, ends[1]);
	if (k->pid)
		return;
	gn_program_keeper_fail(k, "its process cannot be started: raise the limit of processes (ulimit -u)");
	k->over = true;
}

static void on_again(struct gn_timer *timer)
{
	struct gn_program_keeper *k = timer->context;

	if (!gn_program_keeper_waits(k, timer))
		start_program(k);
}

static void on_end(struct gn_program_keeper *k, int status)
{
	const struct gn_program *p = k->program;
	const bool good = WIFEXITED(status) && !WEXITSTATUS(status);
	const struct gn_record reborn = { .type = GN_RECORD_REBORN,
					  .t = gn_now(),
					  .event = (uint32_t)status };
	char text[GN_STATUS_TEXT];

	k->pid = 0;
	if (k->maelstrom)
		gn_maelstrom_end(k->maelstrom);
	if (k->stopping) {
		return; /* what it has started may need its time, too */
	} else if (p->restart == GN_RESTART_ALWAYS || (p->restart == GN_RESTART_ON_FAILURE && !good)) {
		gn_program_keeper_note(k, "it ended %s, and is started again", gn_status_text(status, text));
		gn_ring_write(k->own.slice, k->own.capacity, &reborn);
		gn_program_keeper_forget(k);
		gn_timer_set(&k->loop, &k->again, gn_now() + AGAIN_AFTER);
	} else if (p->expect == GN_EXPECT_EXIT_0 && good) {
		k->done = true;
		atomic_store_explicit(&k->own.slice->counters.done, 1, memory_order_release);
	} else {
		GN_CLEANUP(gn_free_p)
		char *why = gn_format("it ended %s%s%s", gn_status_text(status, text),
				      *k->output.last ? "; it said last: " : "", k->output.last);

		gn_program_keeper_fail(k, why ? why : "it ended");
		k->over = true;
	}
}

static void on_child(struct gn_program_keeper *k)
{
	int status;
	pid_t pid;

	while ((pid = waitpid(-1, &status, WNOHANG)) > 0) {
		if (pid == k->prober) {
			k->prober = 0;
			if (!status && k->ready_fd >= 0)
				gn_program_keeper_say_ready(k);
		}
		if (pid != k->pid) {
			gn_program_keeper_published(k, pid, status);
			continue;
		}
		/* What it wrote last may tell why. */
		gn_program_keeper_finish_lines(k);
		on_end(k, status);
	}
	if (pid < 0 && errno == ECHILD && k->stopping)
		k->over = true;
}

static void on_patience(struct gn_timer *timer)
{
	struct gn_program_keeper *k = timer->context;

	gn_program_keeper_note(k, "it did not end in time after its stop signal, and was killed");
	kill(-1, SIGKILL);
}

/* Has the run lasted as long as it should? */
static bool is_complete(const struct gn_program_keeper *k)
{
	return atomic_load_explicit(&k->own.control->quiet, memory_order_relaxed) &&
	       gn_now() >=
		       atomic_load_explicit(&k->own.control->start, memory_order_relaxed) + k->t->duration;
}

/* The node is to end: the schedule wants it, or the run is over. One that sleeps hears of it when it wakes.
 */
static void stop(struct gn_program_keeper *k)
{
	k->to_stop = k->paused;
	if (k->stopping || k->paused)
		return;
	gn_program_keeper_count_packets(k);
	k->stopping = true;
	if (is_complete(k) && k->program->expect == GN_EXPECT_EXIT_0 && !k->done)
		gn_program_keeper_fail(k, "it still runs, and was expected to end with status 0");
	gn_timer_set(&k->loop, &k->again, GN_NEVER);
	gn_timer_set(&k->loop, &k->event, GN_NEVER);
	/* All: a shell may have started the program. */
	if (kill(-1, k->program->stop_signal) < 0) {
		k->over = true;
		return;
	}
	gn_timer_set(&k->loop, &k->patience, gn_now() + k->program->stop_patience);
}

/* All others of this namespace: a process that begins while the signals are sent has it too. */
static void pause_all(struct gn_program_keeper *k, bool pause)
{
	k->paused = pause;
	kill(-1, pause ? SIGSTOP : SIGCONT);
	atomic_store_explicit(&k->own.slice->counters.awake, !pause, memory_order_release);
	if (!pause && k->to_stop)
		stop(k);
}

static void on_signal(struct gn_descriptor *d)
{
	struct gn_program_keeper *k = d->context;
	struct signalfd_siginfo s;

	while (read(d->fd, &s, sizeof(s)) == sizeof(s)) {
		if (s.ssi_signo == SIGCHLD)
			on_child(k);
		else if (s.ssi_pid) /* from within: only who is outside has no number here */
			continue;
		else if (s.ssi_signo == SIGTERM)
			stop(k);
		else
			pause_all(k, s.ssi_signo == SIGUSR1);
	}
}

/* ---- how late it is ---- */

static void on_look(struct gn_timer *timer)
{
	struct gn_program_keeper *k = timer->context;
	struct gn_counters *c = &k->own.slice->counters;
	const gn_time now = gn_now();
	const gn_dur late = now - k->look_at;

	if (!k->begun.events) { /* the run has begun */
		atomic_fetch_add_explicit(&c->lateness[gn_lateness_bucket(late)], 1, memory_order_relaxed);
		atomic_fetch_add_explicit(&c->timers, 1, memory_order_relaxed);
		if (late > atomic_load_explicit(&c->lateness_max, memory_order_relaxed))
			atomic_store_explicit(&c->lateness_max, late, memory_order_relaxed);
		gn_program_keeper_count_packets(k);
	}
	k->look_at = GN_MAX(k->look_at + LOOK_EVERY, now);
	gn_timer_set(&k->loop, timer, k->look_at);
}

/* ---- life ---- */

/* Signals are read, not taken: the first process of a namespace gets no others but from outside. */
static int take_signals(void)
{
	sigset_t all, mine;

	sigfillset(&all);
	sigprocmask(SIG_SETMASK, &all, NULL);
	sigemptyset(&mine);
	sigaddset(&mine, SIGCHLD);
	sigaddset(&mine, SIGTERM);
	sigaddset(&mine, SIGUSR1);
	sigaddset(&mine, SIGUSR2);
	return signalfd(-1, &mine, SFD_CLOEXEC | SFD_NONBLOCK);
}

static int open_loop(struct gn_program_keeper *k, struct gn_err *err)
{
	const int signals = take_signals(), r = gn_event_loop_open(&k->loop, err);

	k->look = (struct gn_timer){ .on_time = on_look, .context = k };
	k->again = (struct gn_timer){ .on_time = on_again, .context = k };
	k->patience = (struct gn_timer){ .on_time = on_patience, .context = k };
	if (r == 0 && gn_program_keeper_watch(k, &k->signalled, signals, on_signal) < 0)
		return gn_fail(err, -ENOMEM, "cannot wait for signals");
	return r;
}

/* With buffers beyond what an ordinary user may have. */
static int open_sockets(struct gn_program_keeper *k, struct gn_err *err)
{
	int r = 0;

	if (gn_gossips(k->t, k->job->node))
		r = k->door = gn_door_call(k->t, k->job->node);
	if (r >= 0 && k->program->speaks == GN_SPEAKS_MAELSTROM)
		r = k->messages = gn_maelstrom_socket(k->t, k->job->node);
	return r < 0 ? gn_fail(err, r, "a socket for the program's messages: %s", strerror(-r)) : 0;
}

/* All that takes rights: afterwards there are none. */
static int enter(struct gn_program_keeper *k, struct gn_err *err)
{
	const struct gn_node *n = &k->t->nodes[k->job->node];
	struct gn_program_user user = { 0 };
	const struct gn_enter e = { .netns = k->job->netns, .node = n->name, .hosts = k->common->hosts };
	GN_CLEANUP(gn_close_p) int own = -1;
	int r = gn_surroundings_enter(k->t, k->job->node, &e, k->common->setting.folder, &user, &own, err);

	if (r == 0)
		r = gn_program_output_open(&k->output, &k->own, own, err);
	if (r == 0)
		r = open_sockets(k, err);
	if (r == 0)
		r = gn_program_become(&user, err);
	return r < 0 ? r : gn_stay_with_parent(k->common->parent, err);
}

static int set_up(struct gn_program_keeper *k, struct gn_err *err)
{
	struct gn_shared all = *k->common->setting.shared;
	const int null = open("/dev/null", O_RDWR | O_CLOEXEC);
	int r = gn_own_init(&k->own, &all, gn_runner_of(k->t, k->job->node), err);

	for (int fd = 0; r == 0 && fd <= STDERR_FILENO; fd++)
		dup2(null, fd);
	if (r == 0)
		r = gn_close_all_but((int[]){ 0, 1, 2, k->job->netns, k->job->ready_fd, k->common->hosts,
					      k->common->begun[0], k->common->parent, all.fd },
				     9, err);
	if (r < 0)
		return r;
	all.board = NULL;
	gn_shared_done(&all);
	r = gn_stay_with_parent(k->common->parent, err);
	if (r == 0)
		r = enter(k, err);
	if (r == 0)
		r = open_loop(k, err);
	return r < 0 ? r : gn_program_keeper_open_lines(k, err);
}

static void begin(struct gn_program_keeper *k)
{
	start_program(k);
	gn_program_keeper_await_ready(k);
}

static int keep(struct gn_program_keeper *k, struct gn_err *err)
{
	atomic_store_explicit(&k->own.slice->counters.informed, 0, memory_order_relaxed);
	atomic_store_explicit(&k->own.slice->counters.done, 0, memory_order_relaxed);
	atomic_store_explicit(&k->own.slice->counters.awake, 1, memory_order_release);
	k->look_at = gn_now() + LOOK_EVERY;
	gn_timer_set(&k->loop, &k->look, k->look_at);
	int r = k->program->speaks == GN_SPEAKS_MAELSTROM ? gn_maelstrom_open(k, &k->maelstrom, err) : 0;

	if (r == 0)
		r = gn_program_api_open(k, begin, &k->api, err);

	while (r == 0 && !k->over)
		gn_event_loop_turn(&k->loop, GN_NEVER);
	kill(-1, SIGKILL);
	gn_program_api_free(k->api);
	return r;
}

int gn_program_live(void *common, const struct gn_node_job *job)
{
	struct gn_err err = { "" };
	struct gn_program_keeper k = {
		.common = common,
		.job = job,
		.t = job->topology,
		.program = job->topology->nodes[job->node].program,
		.ready_fd = job->ready_fd,
		.door = -1,
		.messages = -1,
		.loop = GN_EVENT_LOOP_NONE,
		.result = EXIT_SUCCESS,
	};

	prctl(PR_SET_NAME, job->topology->nodes[job->node].name, 0, 0, 0);
	if ((set_up(&k, &err) < 0 || keep(&k, &err) < 0) && k.own.slice)
		gn_program_keeper_fail(&k, err.text);
	return k.own.slice ? k.result : EXIT_FAILURE;
}
