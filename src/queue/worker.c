/* SPDX-License-Identifier: MIT */
#include "queue/worker.h"

#include <sys/wait.h>

#include "util/log.h"
#include "util/printable.h"
#include "util/privileges.h"
#include "util/signals.h"
#include "util/version.h"

#define GOODBYE (20 * GN_SEC)

struct worker {
	const struct gn_worker_options *o;
	char name[80];
	struct gn_signals signals;
	struct gn_patience patience;
	pid_t consumers[GN_WORKER_CORES_MAX + 1]; /* that of live runs behind the others; 0: none */
};

/* After a fork the same descriptor reads the child's signals. */
static bool goes_on(void *context)
{
	struct gn_signals *signals = context;

	gn_signals_read(signals);
	return signals->first == GN_NEVER;
}

static int start(struct worker *w, unsigned i, struct gn_err *err)
{
	const pid_t parent = getpid(), child = fork();

	if (child < 0)
		return gn_fail(err, -errno, "cannot start a process: %m; give fewer --cores");
	w->consumers[i] = child;
	if (child)
		return 0;
	int r = gn_die_with_parent(parent, err);

	if (!r)
		r = gn_worker_consume(w->o, w->name, i == w->o->cores, &w->patience, err);
	if (r)
		gn_log(GN_LOG_ERROR, "%s", err->text);
	_exit(r != 0);
}

/* One that was killed is replaced the next time. Return: 0; 1: it has given up, and said why; -Exxx. */
static int look_after(struct worker *w, unsigned i, struct gn_err *err)
{
	int status;

	if (!w->consumers[i])
		return start(w, i, err);
	if (waitpid(w->consumers[i], &status, WNOHANG) <= 0)
		return 0;
	w->consumers[i] = 0;
	if (WIFSIGNALED(status))
		gn_log(GN_LOG_WARNING, "a process was ended by signal %d; another takes its place",
		       WTERMSIG(status));
	return WIFEXITED(status) && WEXITSTATUS(status);
}

static int supervise(struct worker *w, struct gn_err *err)
{
	const unsigned n = w->o->cores + w->o->live;
	int r = 0;

	while (!r && goes_on(&w->signals)) {
		for (unsigned i = 0; !r && i < n; i++)
			r = look_after(w, i, err);
		gn_wait_for(w->signals.fd, POLLIN, r ? 0 : gn_now() + GN_SEC);
	}
	for (unsigned i = 0; i < n; i++)
		if (w->consumers[i])
			kill(w->consumers[i], SIGTERM);
	/* They hand their jobs back. If they cannot, they die with us, and the broker takes them. */
	for (const gn_time end = gn_now() + GOODBYE;
	     gn_now() < end && gn_signals_read(&w->signals) != GN_SIGNALS_INSIST;) {
		const pid_t ended = waitpid(-1, NULL, WNOHANG);

		if (ended < 0)
			break;
		gn_wait_for(w->signals.fd, POLLIN, ended ? 0 : end);
	}
	return r;
}

/* Once for all processes: what is wrong is said once. */
static int reach_broker(struct worker *w, struct gn_err *err)
{
	struct gn_broker *b = w->o->broker;
	int r = gn_broker_connect(b, err);

	if (r == -ENOTCONN)
		r = gn_broker_reconnect(b, &w->patience, err);
	if (!r)
		gn_log(GN_LOG_INFO,
		       "worker %s, version %s, takes jobs from %s: simulations on %u core%s, %slive runs",
		       w->name, gn_exact_version, gn_broker_name(b), w->o->cores, w->o->cores == 1 ? "" : "s",
		       w->o->live ? "and " : "no ");
	gn_broker_disconnect(b);
	return r;
}

int gn_worker_run(const struct gn_worker_options *o, struct gn_err *err)
{
	struct worker w = { .o = o, .signals = GN_SIGNALS_NONE, .patience = { goes_on, &w.signals } };
	char host[66] = "";

	gethostname(host, sizeof(host) - 1);
	gn_make_printable(host);
	snprintf(w.name, sizeof(w.name), "%s:%d", host, getpid());
	signal(SIGTERM, SIG_DFL); /* also if it was ignored: it ends the consumers */
	int r = gn_signals_open(&w.signals, err);

	r = r ? r : reach_broker(&w, err);
	r = r ? r : supervise(&w, err);
	gn_signals_close(&w.signals);
	return r == -ECANCELED ? 0 : r;
}
