/* SPDX-License-Identifier: MIT */
#include "remote/queue/worker.h"

#include <sys/wait.h>

#include "util/log.h"
#include "util/printable.h"
#include "util/reaper.h"
#include "util/spawn.h"
#include "util/version.h"

#define RESTART_DELAY	 GN_SEC
#define SHUTDOWN_TIMEOUT (20 * GN_SEC)

struct worker {
	const struct gn_worker_options *o;
	char name[80];
	struct gn_signals signals;
	struct gn_cancel_check cancel;
	pid_t consumers[GN_WORKER_CORES_MAX + 1]; /* the consumer of live runs comes last; 0: not running */
};

/* In a child process, the inherited signalfd reads the child's own signals. */
static bool is_running(void *context)
{
	return gn_signals_requested(context) == GN_SIGNALS_NO_REQUEST;
}

/* A consumer gets Ctrl-C both from the terminal and from its parent, which handles repeated requests. */
static enum gn_signals_request consumer_interrupt(void *signals)
{
	return is_running(signals) ? GN_SIGNALS_NO_REQUEST : GN_SIGNALS_INTERRUPT;
}

static int start(struct worker *w, unsigned i, struct gn_err *err)
{
	const pid_t child = gn_spawn(&(struct gn_spawn_options){ .name = "a process for each of the --cores",
								 .death_signal = SIGKILL },
				     err);

	w->consumers[i] = GN_MAX(child, 0);
	if (child)
		return GN_MIN(child, 0);
	gn_broker_set_interrupt(w->o->broker, consumer_interrupt, &w->signals);
	const int r = gn_consumer_run(w->o, w->name, i == w->o->cores, &w->cancel, err);

	if (r)
		gn_log(GN_LOG_ERROR, "%s", err->text);
	_exit(r != 0);
}

/* Keep the @n consumers running until an interrupt. Return: 0; 1 if a consumer failed and has logged the
 * reason; -Exxx. */
static int keep_consumers(struct worker *w, unsigned n, struct gn_err *err)
{
	gn_time start_at = 0;
	int status;

	while (is_running(&w->signals)) {
		const int ended = gn_reap_any(w->consumers, n, &w->signals, start_at, &status);

		if (ended == -ETIMEDOUT) {
			for (unsigned i = 0; i < n; i++) {
				const int r = w->consumers[i] ? 0 : start(w, i, err);

				if (r)
					return r;
			}
			start_at = GN_NEVER;
		} else if (ended >= 0) {
			if (WIFSIGNALED(status))
				gn_log(GN_LOG_WARNING,
				       "a worker process was killed by signal %d; starting a replacement",
				       WTERMSIG(status));
			else if (status)
				return 1;
			start_at = GN_MIN(start_at, gn_now() + RESTART_DELAY);
		}
	}
	return 0;
}

static int run_consumers(struct worker *w, struct gn_err *err)
{
	const unsigned n = w->o->cores + w->o->live;
	const int r = keep_consumers(w, n, err);

	for (unsigned i = 0; i < n; i++)
		if (w->consumers[i])
			kill(w->consumers[i], SIGTERM);
	/* The consumers requeue their jobs. If one cannot, it dies with this process and the broker
	 * requeues its job. */
	gn_reap_all(w->consumers, n, &w->signals, gn_now() + SHUTDOWN_TIMEOUT);
	return r;
}

/* Test the connection before the consumers start, so that an error is reported only once. */
static int test_connection(struct worker *w, struct gn_err *err)
{
	struct gn_broker *b = w->o->broker;
	int r = gn_broker_connect(b, err);

	if (r == -ENOTCONN)
		r = gn_broker_reconnect(b, &w->cancel, err);
	if (!r)
		gn_log(GN_LOG_INFO,
		       "worker %s, version %s, accepts jobs from %s: simulations on %u core%s, %slive runs",
		       w->name, gn_exact_version, gn_broker_name(b), w->o->cores, w->o->cores == 1 ? "" : "s",
		       w->o->live ? "and " : "no ");
	gn_broker_disconnect(b);
	return r;
}

int gn_worker_run(const struct gn_worker_options *o, struct gn_err *err)
{
	struct worker w = { .o = o, .signals = GN_SIGNALS_NONE, .cancel = { is_running, &w.signals } };
	char host[66] = "";

	gethostname(host, sizeof(host) - 1);
	gn_make_printable(host);
	snprintf(w.name, sizeof(w.name), "%s:%d", host, getpid());
	signal(SIGTERM, SIG_DFL); /* reset even if ignored, because SIGTERM stops the consumers */
	int r = gn_signals_open(&w.signals, err);

	gn_broker_set_interrupt(o->broker, gn_signals_requested, &w.signals);
	r = r ? r : test_connection(&w, err);
	r = r ? r : run_consumers(&w, err);
	gn_broker_set_interrupt(o->broker, NULL, NULL);
	gn_signals_close(&w.signals);
	return r == -ECANCELED ? 0 : r;
}
