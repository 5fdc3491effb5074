/* SPDX-License-Identifier: MIT */
#include "remote/agent/guard.h"

#include <fcntl.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/wait.h>

#include "remote/agent/liveness.h"
#include "remote/job/work_directory.h"
#include "store/tree.h"
#include "util/loop.h"
#include "util/spawn.h"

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

void gn_agent_clean_up(const char *directory)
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

static int watch_supervisor(pid_t supervisor, const struct gn_agent_state *state, struct gn_signals *signals,
			    struct gn_err *err)
{
	struct gn_stopwatch frozen = { 0 };
	int status = 0;

	while (!waitpid(supervisor, &status, WNOHANG)) {
		if (gn_frozen_for(supervisor, &frozen) > FROZEN_LIMIT) {
			gn_kill_frozen(supervisor);
			return gn_fail(err, -EIO, "the agent's supervisor was frozen");
		}
		gn_wait_for(signals->fd, POLLIN, gn_now() + CHECK_INTERVAL);
		if (gn_signals_read(signals))
			kill(supervisor, SIGTERM);
	}
	if (WIFEXITED(status) && state->supervisor.code)
		return gn_fail(err, state->supervisor.code, "%s", state->supervisor.err.text);
	return status ? gn_wrap(err, gn_fail_wait_status(status, err), "the agent's supervisor failed") : 0;
}

/* The supervisor has its own session, so that it survives a signal to the guard's process group. */
static int guard(struct gn_agent_supervisor_options *o, struct gn_agent_state *state, const char *directory,
		 struct gn_signals *signals, struct gn_err *err)
{
	state->guard = getpid();
	prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0);
	sigprocmask(SIG_BLOCK, GN_SIGSET(SIGPIPE), NULL);
	fflush(NULL);
	const pid_t pid =
		gn_spawn(&(struct gn_spawn_options){ .name = "the supervisor", .new_session = true }, err);

	if (pid == 0) {
		state->supervisor.code =
			gn_supervisor_run(o, state, directory, signals, &state->supervisor.err);
		_exit(state->supervisor.code != 0);
	}
	const int r = pid < 0 ? pid : watch_supervisor(pid, state, signals, err);

	gn_agent_clean_up(directory);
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

int gn_agent_supervise(struct gn_agent_supervisor_options *o, struct gn_err *err)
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
