/* SPDX-License-Identifier: MIT */
/* The process type of programs (struct gn_process_type), through which the main process controls their
 * supervisors and judges their exits. */
#include <fcntl.h>
#include <signal.h>
#include <sys/eventfd.h>
#include <sys/inotify.h>
#include <sys/stat.h>

#include "live/node/enter.h"
#include "live/node/mounts.h"
#include "live/node/program/process.h"
#include "live/node/shm.h"
#include "util/compat.h"

/* Maximum wait for a supervisor to confirm that it has paused or resumed its node's processes. */
#define PAUSE_TIMEOUT (50 * GN_MSEC)

static bool runs_in(const struct gn_topology *t, uint32_t node)
{
	return t->nodes[node].program != NULL;
}

static void close_common(void *common)
{
	struct gn_program_common *c = common;

	if (!c)
		return;
	gn_node_dirs_clean_up(c);
	gn_shm_close();
	gn_close_p(&c->hosts);
	gn_close_p(&c->begun[0]);
	gn_close_p(&c->begun[1]);
	gn_close_p(&c->progress[0]);
	gn_close_p(&c->progress[1]);
	gn_close_p(&c->doorbell);
	gn_close_p(&c->parent);
	while (c->n_watchers)
		gn_close_p(&c->watchers[--c->n_watchers]);
	free(c);
}

static int open_all(struct gn_program_common *c, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *nodes = gn_format("%s/nodes", c->setting.result_dir);
	int r = gn_hosts_open(c->setting.topology, &c->hosts, err);

	if (r == 0 && !gn_is_coordinator(c->setting.topology)) /* it has neither nodes nor privileges */
		r = gn_shm_create(err);
	if (r < 0)
		return r;
	gn_node_mounts_find_links();
	if (mkdir(nodes, 0755) < 0 && errno != EEXIST)
		return gn_fail(err, -errno, "cannot create %s/nodes: %m", c->setting.result_dir);
	if (pipe2(c->begun, O_CLOEXEC) < 0 || pipe2(c->progress, O_CLOEXEC | O_NONBLOCK) < 0)
		return gn_fail(err, -errno, "cannot create a pipe: %m");
	if (gn_is_agent(c->setting.topology) && (c->doorbell = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)) < 0)
		return gn_fail(err, -errno, "cannot create an eventfd: %m");
	while (c->setting.topology->observes &&
	       c->n_watchers < GN_MIN(c->setting.topology->gossip.n_runners, GN_ARRAY_LEN(c->watchers)))
		c->watchers[c->n_watchers++] = inotify_init1(IN_NONBLOCK | IN_CLOEXEC);
	c->parent = pidfd_open(getpid(), 0);
	return c->parent < 0 ? gn_fail(err, -errno, "cannot open a pidfd for the main process: %m") : 0;
}

/* Commands and ping checks need the nodes' directories too, so this state also exists without programs. */
static int open_common(const struct gn_process_setting *s, void **ret, struct gn_err *err)
{
	if (!gn_needs_node_dirs(s->topology))
		return 0;
	struct gn_program_common *c = gn_alloc(1, sizeof(*c));

	*c = (struct gn_program_common){ .setting = *s,
					 .hosts = -1,
					 .begun = { -1, -1 },
					 .progress = { -1, -1 },
					 .doorbell = -1,
					 .parent = -1 };
	const int r = open_all(c, err);

	if (r == 0)
		*ret = c;
	else
		close_common(c);
	return r;
}

static void go(void *common, gn_time start)
{
	struct gn_program_common *c = common;

	if (!c)
		return;
	atomic_store_explicit(&gn_shared_control(c->setting.shared)->start, start, memory_order_release);
	gn_close_p(&c->begun[1]);
	c->begun[1] = -1;
}

static struct gn_slice *slice_of(const struct gn_program_common *c, uint32_t node)
{
	return gn_shared_slice(c->setting.shared, gn_runner_of(c->setting.topology, node));
}

static void wait_until_paused(const struct gn_slice *slice, bool paused)
{
	const gn_time end = gn_now() + PAUSE_TIMEOUT;

	while (atomic_load_explicit(&slice->counters.awake, memory_order_acquire) == paused && gn_now() < end)
		nanosleep(&(struct timespec){ .tv_nsec = 50000 }, NULL);
}

/* The node's supervisor forwards the signal to all processes of the node. */
static void send_signal(void *common, uint32_t node, pid_t pid, int signal)
{
	struct gn_slice *slice = slice_of(common, node);

	if (signal == SIGTERM)
		atomic_store_explicit(&slice->orders.leave, 1, memory_order_relaxed);
	if (signal == SIGCONT)
		atomic_store_explicit(&slice->orders.resumed, gn_now(), memory_order_relaxed);
	kill(pid, signal == SIGSTOP ? SIGUSR1 : signal == SIGCONT ? SIGUSR2 : signal);
	if (signal == SIGSTOP || signal == SIGCONT)
		wait_until_paused(slice, signal == SIGSTOP);
}

static bool is_done(void *common, uint32_t node)
{
	return atomic_load_explicit(&slice_of(common, node)->counters.done, memory_order_acquire);
}

enum gn_crash_kind gn_program_classify_crash(const struct gn_program *program, struct gn_slice *slice)
{
	if (atomic_exchange(&slice->orders.expect_crash, 0))
		return GN_CRASH_AS_EXPECTED;
	return program->expect == GN_EXPECT_ANY ? GN_CRASH_AS_TOLERATED : GN_CRASH_UNEXPECTED;
}

/* The supervisor shares the program's memory limit, so the kernel may kill it instead of the program. */
static bool accepts_exit(void *common, uint32_t node, int status)
{
	const struct gn_program_common *c = common;
	const struct gn_control *control = gn_shared_control(c->setting.shared);

	if (WIFEXITED(status))
		return WEXITSTATUS(status) == GN_EXIT_CRASH_ACCEPTED;
	if (WTERMSIG(status) != SIGKILL || !atomic_load(&control->start) || atomic_load(&control->quiet))
		return false;
	const enum gn_crash_kind kind =
		gn_program_classify_crash(c->setting.topology->nodes[node].program, slice_of(c, node));

	gn_ring_write(slice_of(c, node), c->setting.shared->capacity,
		      &(struct gn_record){
			      .type = GN_RECORD_CRASH, .t = gn_now(), .crash = { status, kind, false } });
	return kind != GN_CRASH_UNEXPECTED;
}

/* Clear the message, so that it is reported only once. */
static void get_error(void *common, uint32_t node, char *ret, size_t size)
{
	struct gn_counters *c = &slice_of(common, node)->counters;

	snprintf(ret, size, "%.*s", (int)sizeof(c->failure), c->failure);
	*c->failure = '\0';
}

/* Programs may keep sending after the end of the run, so there is nothing to wait for. */
static uint64_t quiet(void *common)
{
	struct gn_program_common *c = common;

	if (c)
		atomic_store_explicit(&gn_shared_control(c->setting.shared)->quiet, 1, memory_order_relaxed);
	return 0;
}

const struct gn_process_type gn_program_process = {
	.own_pids = true,
	.open = open_common,
	.close = close_common,
	.runs_in = runs_in,
	.run = gn_supervisor_main,

	.go = go,
	.signal = send_signal,
	.is_done = is_done,
	.accepts_exit = accepts_exit,
	.get_error = get_error,
	.quiet = quiet,
};
