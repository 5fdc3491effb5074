/* SPDX-License-Identifier: MIT */
/* A study over a queue whose workers are tasks. A process beside it submits new ones when they have ended. */
#include <signal.h>
#include <sys/socket.h>
#include <sys/wait.h>

#include "batch/site.h"
#include "queue/queued_study.h"
#include "util/privileges.h"
#include "util/save.h"

#define SETTLED (120 * GN_SEC) /* workers that live so long have found their broker */

static bool is_wanted(void *fd)
{
	return !gn_wait_for(*(int *)fd, POLLIN, 0);
}

static int submit_if_ended(struct gn_site *s, const struct gn_study_order *order, struct gn_err *err)
{
	return gn_scheduled_is_alive(s->state)
		       ? 0
		       : gn_site_submit(s, order->n, order->n_simulated < order->n, err);
}

/* Return: -ECANCELED or -Exxx. */
static int keep_workers(struct gn_site *s, const struct gn_study_order *order, struct gn_err *err)
{
	gn_time running = GN_NEVER;
	int r = 0;

	while (!r && !(r = gn_site_pause(s, s->submitted)) && !(r = gn_site_ask(s, err))) {
		running = s->state == GN_SCHEDULED_RUNNING ? GN_MIN(running, gn_now()) : GN_NEVER;
		if (s->state == GN_SCHEDULED_TIMEOUT || (running != GN_NEVER && gn_now() - running > SETTLED))
			s->in_vain = 0;
		r = submit_if_ended(s, order, err);
	}
	return r;
}

/* Until @fd ends. If it fails, it says why there, and interrupts the study. */
static _Noreturn void be_keeper(struct gn_site *s, const struct gn_study_order *order, int fd, pid_t study)
{
	struct gn_err why = { "" };

	s->machine.patience = &(struct gn_patience){ is_wanted, &fd };
	gn_close_all_but((int[]){ STDIN_FILENO, STDOUT_FILENO, STDERR_FILENO, fd }, 4, NULL);
	if (keep_workers(s, order, &why) != -ECANCELED && !gn_write_all(fd, &why, sizeof(why)) &&
	    is_wanted(&fd))
		kill(study, SIGTERM);
	_exit(0);
}

static int study_beside_keeper(const struct gn_batch *b, struct gn_site *s, struct gn_study_work *w,
			       struct gn_err *err)
{
	int ends[2] = { -1, -1 };
	const pid_t study = getpid(),
		    keeper = socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends) ? -1 : fork();
	GN_CLEANUP(gn_close_p) int fd = ends[0];

	if (keeper == 0)
		be_keeper(s, &w->order, ends[1], study);
	gn_close_p(&ends[1]);
	if (keeper < 0)
		return gn_fail(err, -errno, "starting a process: %m");
	const int r = gn_queue_study(&(struct gn_queue_study_options){ .broker = b->broker, .with = b->with },
				     w, err);

	shutdown(fd, SHUT_WR);
	TEMP_FAILURE_RETRY(waitpid(keeper, NULL, 0));
	return r == GN_STUDY_STOPPED && read(fd, err, sizeof(*err)) > 0 ? -EIO : r;
}

int gn_batch_workers(const void *context, struct gn_study_work *w, struct gn_err *err)
{
	const struct gn_batch *b = context;
	const struct gn_patience patience = { gn_study_work_goes_on, w };
	struct gn_broker_login login;
	struct gn_site site;
	int r = gn_broker_connect(b->broker, err); /* a wrong password is not worth a wait for nodes */

	r = r < 0 ? r : gn_broker_get_login(b->broker, &login, err);
	gn_broker_disconnect(b->broker);
	if (r < 0)
		return r;
	gn_site_init(&site, b->computer, w->folder, &patience);
	r = gn_site_open(&site, w, &login, err);
	r = r < 0 ? r : submit_if_ended(&site, &w->order, err);
	r = r < 0 ? r : study_beside_keeper(b, &site, w, err);
	gn_site_close(&site);
	return r == -ECANCELED ? GN_STUDY_STOPPED : r;
}
