/* SPDX-License-Identifier: MIT */
#include "util/reaper.h"

#include <sched.h>
#include <sys/wait.h>

#include "util/spawn.h"

/* Other threads may trace processes that are not children. */
pid_t gn_exited_child(void)
{
	for (;; sched_yield()) {
		siginfo_t child = { .si_pid = 0 };

		if (waitid(P_ALL, 0, &child, WEXITED | WNOHANG | WNOWAIT | __WNOTHREAD) < 0)
			return -1;
		if (!child.si_pid || child.si_code != CLD_TRAPPED)
			return child.si_pid;
	}
}

static pid_t reap_one(int *ret_status)
{
	const pid_t pid = gn_exited_child();

	return pid > 0 ? waitpid(pid, ret_status, WNOHANG) : pid;
}

bool gn_reaper_reap(struct gn_reaper *r)
{
	int status;
	pid_t pid;

	while ((pid = r->wait ? r->wait(r->context, &status) : reap_one(&status)) > 0)
		r->on_exit(r->context, pid, status);
	r->is_childless = pid < 0;
	return !r->is_childless;
}

static void on_signals(struct gn_descriptor *d)
{
	struct gn_reaper *r = d->context;
	struct signalfd_siginfo info;

	while (read(d->fd, &info, sizeof(info)) == sizeof(info)) {
		if (info.ssi_signo == SIGCHLD)
			gn_reaper_reap(r);
		else
			r->on_signal(r->context, &info);
	}
}

int gn_reaper_open(struct gn_reaper *r, struct gn_event_loop *loop, const sigset_t *signals,
		   struct gn_err *err)
{
	sigset_t set = signals ? *signals : *GN_SIGSET(SIGCHLD);

	sigaddset(&set, SIGCHLD);
	sigprocmask(SIG_BLOCK, &set, NULL);
	r->signals = (struct gn_descriptor){ .fd = signalfd(-1, &set, SFD_CLOEXEC | SFD_NONBLOCK),
					     .on_ready = on_signals,
					     .context = r };
	const int code = r->signals.fd < 0 ? -errno : gn_descriptor_watch(loop, &r->signals, EPOLLIN);

	return code ? gn_fail(err, code, "cannot create a signalfd to receive signals: %m") : 0;
}

int gn_reap_any(pid_t *pids, size_t n, struct gn_signals *signals, gn_time until, int *ret_status)
{
	*ret_status = 0;
	do {
		const enum gn_signals_request request = gn_signals_read(signals);

		if (request != GN_SIGNALS_NO_REQUEST)
			return request == GN_SIGNALS_FORCE ? -ECANCELED : -EINTR;
		for (size_t i = 0; i < n; i++) {
			if (pids[i] > 0 && waitpid(pids[i], ret_status, WNOHANG)) {
				pids[i] = 0;
				return (int)i;
			}
		}
	} while (gn_wait_for(signals->fd, POLLIN, until));
	return -ETIMEDOUT;
}

void gn_reap_all(pid_t *pids, size_t n, struct gn_signals *signals, gn_time until)
{
	int status;

	for (size_t i = 0; i < n; i++)
		while (pids[i] > 0)
			if (gn_signals_requested(signals) == GN_SIGNALS_FORCE ||
			    gn_reap_any(&pids[i], 1, signals, until, &status) == -ETIMEDOUT)
				return;
}

int gn_reap_as_init(pid_t child, bool forwards)
{
	sigset_t all;
	int status;

	sigfillset(&all);
	sigprocmask(SIG_BLOCK, &all, NULL);
	for (;;) {
		for (pid_t pid; (pid = waitpid(-1, &status, WNOHANG)) > 0;)
			if (pid == child)
				return status;
		const int signal = sigwaitinfo(&all, NULL);

		if (forwards && signal > 0 && signal != SIGCHLD)
			kill(child, signal);
	}
}
