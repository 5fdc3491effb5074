/* SPDX-License-Identifier: MIT */
/* Programs as the run's process handles them. */
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/pidfd.h>
#include <sys/stat.h>
#include <sys/wait.h>

#include "node/enter.h"
#include "node/program_places.h"
#include "node/program_process.h"
#include "topo/check.h"
#include "util/log.h"

/* All of a node's processes are to sleep before it is noted that they do. */
#define SLEEP_PATIENCE (50 * GN_MSEC)

uint32_t gn_runner_of(const struct gn_topology *t, uint32_t node)
{
	const struct gn_gossip *g = &t->gossip;
	uint32_t low = g->n_members, high = g->n_runners;

	if (g->by_programs && t->nodes[node].member != GN_NONE)
		return t->nodes[node].member;
	while (low < high) {
		const uint32_t middle = low + (high - low) / 2;

		if (g->members[middle] < node)
			low = middle + 1;
		else
			high = middle;
	}
	return low;
}

static bool runs_in(const struct gn_topology *t, uint32_t node)
{
	return t->nodes[node].program != NULL;
}

/* ---- in the guest ---- */

/* The host's folders know no owners but the host's: while the run lasts, the nodes have theirs in memory. */
static int cover_nodes(const char *nodes, struct gn_err *err)
{
	return mount("tmpfs", nodes, "tmpfs", MS_NOSUID | MS_NODEV, "mode=755") < 0
		       ? gn_fail(err, -errno, "memory for the nodes' files: %m")
		       : 0;
}

static void run_command(const char *const words[])
{
	const pid_t pid = fork();

	if (pid == 0) {
		execvp(words[0], (char *const *)words);
		_exit(127);
	}
	if (pid > 0)
		waitpid(pid, NULL, 0);
}

/* What they left goes to the host. */
static void save_nodes(const char *folder)
{
	GN_CLEANUP(gn_free_p) char *nodes = gn_format("%s/nodes", folder);
	GN_CLEANUP(gn_free_p) char *copy = gn_format("%s/nodes.part", folder);

	if (!nodes || !copy)
		return;
	run_command((const char *const[]){ "cp", "-r", "--", nodes, copy, NULL });
	umount2(nodes, MNT_DETACH);
	rmdir(nodes);
	if (rename(copy, nodes) < 0)
		gn_log(GN_LOG_WARNING, "%s: %m", nodes);
}

/* What only stood there to have something in its place. */
static void clean_up(const struct gn_program_common *c)
{
	const struct gn_topology *t = c->setting.topology;

	for (uint32_t v = 0; v < t->n_nodes; v++) {
		GN_CLEANUP(gn_free_p)
		char *bin = gn_surroundings(t, v) ? gn_format("%s/nodes/%s" GN_PROGRAM_OWN_BIN,
							      c->setting.folder, t->nodes[v].name)
						  : NULL;
		GN_CLEANUP(gn_free_p) char *file = bin ? gn_format("%s/gossipnet", bin) : NULL;

		GN_CLEANUP(gn_free_p)
		char *sock = bin ? gn_format("%s/nodes/%s" GN_API_SOCKET, c->setting.folder, t->nodes[v].name)
				 : NULL;

		if (file && unlink(file) == 0)
			rmdir(bin);
		if (sock)
			unlink(sock); /* of one that was killed */
	}
}

static void close_common(void *common)
{
	struct gn_program_common *c = common;

	if (!c)
		return;
	clean_up(c);
	if (c->setting.guest)
		save_nodes(c->setting.folder);
	gn_close_p(&c->hosts);
	gn_close_p(&c->begun[0]);
	gn_close_p(&c->begun[1]);
	gn_close_p(&c->parent);
	free(c);
}

static int open_all(struct gn_program_common *c, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *nodes = gn_format("%s/nodes", c->setting.folder);
	int r = gn_hosts_open(c->setting.topology, &c->hosts, err);

	if (r < 0)
		return r;
	if (!nodes || (mkdir(nodes, 0755) < 0 && errno != EEXIST))
		return gn_fail(err, -errno, "%s/nodes: %m", c->setting.folder);
	if (c->setting.guest)
		r = cover_nodes(nodes, err);
	if (r < 0)
		return r;
	if (pipe2(c->begun, O_CLOEXEC) < 0)
		return gn_fail(err, -errno, "cannot make a pipe: %m");
	c->parent = pidfd_open(getpid(), 0);
	return c->parent < 0 ? gn_fail(err, -errno, "pidfd_open: %m") : 0;
}

/* Without programs there is nothing to have in common, but the nodes' folders, which commands need too. */
static int open_common(const struct gn_process_setting *s, void **ret, struct gn_err *err)
{
	struct gn_program_common *c;
	int r;

	if (!gn_has_programs(s->topology) && !s->topology->n_commands && !gn_any_check_pings(s->topology))
		return 0;
	c = malloc(sizeof(*c));
	if (!c)
		return gn_fail(err, -ENOMEM, "out of memory");
	*c = (struct gn_program_common){ .setting = *s, .hosts = -1, .begun = { -1, -1 }, .parent = -1 };
	r = open_all(c, err);
	if (r == 0)
		*ret = c;
	else
		close_common(c);
	return r;
}

static void wake(void *common GN_UNUSED, const struct gn_patience *patience GN_UNUSED)
{
	/* They are awake, and do not wait for the start. */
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

static void wait_until_asleep(const struct gn_slice *slice, bool asleep)
{
	const gn_time end = gn_now() + SLEEP_PATIENCE;

	while (atomic_load_explicit(&slice->counters.awake, memory_order_acquire) == asleep && gn_now() < end)
		nanosleep(&(struct timespec){ .tv_nsec = 50000 }, NULL);
}

/* The node's first process passes it on to all others. */
static void send_signal(void *common, uint32_t node, pid_t pid, int signal)
{
	struct gn_slice *slice = slice_of(common, node);

	if (signal == SIGTERM)
		atomic_store_explicit(&slice->orders.leave, 1, memory_order_relaxed);
	if (signal == SIGCONT)
		atomic_store_explicit(&slice->orders.resumed, gn_now(), memory_order_relaxed);
	kill(pid, signal == SIGSTOP ? SIGUSR1 : signal == SIGCONT ? SIGUSR2 : signal);
	if (signal == SIGSTOP || signal == SIGCONT)
		wait_until_asleep(slice, signal == SIGSTOP);
}

static bool is_done(void *common, uint32_t node)
{
	return atomic_load_explicit(&slice_of(common, node)->counters.done, memory_order_acquire);
}

/* Said once. */
static void last_words(void *common, uint32_t node, char *ret, size_t size)
{
	struct gn_counters *c = &slice_of(common, node)->counters;

	snprintf(ret, size, "%.*s", (int)sizeof(c->failure), c->failure);
	*c->failure = '\0';
}

/* Whatever they still send is their own. */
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
	.live = gn_program_live,
	.wake = wake,
	.go = go,
	.signal = send_signal,
	.is_done = is_done,
	.last_words = last_words,
	.quiet = quiet,
};
