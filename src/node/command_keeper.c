/* SPDX-License-Identifier: MIT */
#include "node/command_keeper.h"

#include <fcntl.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/wait.h>

#include "node/command_job.h"
#include "node/surroundings.h"
#include "util/privileges.h"

#define STOP_PATIENCE GN_SEC /* from SIGTERM to SIGKILL */

struct keeper {
	const struct gn_command_keeper_options *o;
	struct gn_event_loop loop;
	struct gn_descriptor orders, children;
	struct gn_timer patience;
	struct gn_command_job *jobs;
	bool stopping;
};

/* Return: whether there are processes left. */
static bool reap(struct keeper *k)
{
	int status;
	pid_t pid;

	while ((pid = waitpid(-1, &status, WNOHANG)) > 0)
		for (struct gn_command_job *j = k->jobs; j; j = j->next)
			if (j->pid == pid)
				gn_command_job_reaped(j, status);
	return pid == 0;
}

static void on_child(struct gn_descriptor *d)
{
	struct signalfd_siginfo s;

	if (read(d->fd, &s, sizeof(s)) > 0)
		reap(d->context);
}

/* All others of this namespace. */
static void on_patience(struct gn_timer *timer GN_UNUSED)
{
	kill(-1, SIGKILL);
}

static void stop(struct keeper *k)
{
	k->stopping = true;
	gn_descriptor_watch(&k->loop, &k->orders, 0);
	reap(k);
	for (struct gn_command_job *j = k->jobs; j; j = j->next)
		gn_command_job_stop(j);
	kill(-1, SIGTERM);
	gn_timer_set(&k->loop, &k->patience, gn_now() + STOP_PATIENCE);
}

static void forget_spent(struct keeper *k)
{
	for (struct gn_command_job **at = &k->jobs, *j; (j = *at);) {
		if (gn_command_job_is_spent(j)) {
			*at = j->next;
			free(j);
		} else {
			at = &j->next;
		}
	}
}

static void on_order(struct gn_descriptor *d)
{
	struct keeper *k = d->context;
	uint32_t command;
	struct gn_command_job *j = read(d->fd, &command, sizeof(command)) > 0 ? calloc(1, sizeof(*j)) : NULL;

	if (!j) {
		stop(k);
		return;
	}
	forget_spent(k);
	j->o = k->o;
	j->loop = &k->loop;
	j->next = k->jobs;
	k->jobs = j;
	gn_command_job_start(j, command);
}

/* All that takes rights: afterwards there are none. */
static int enter(const struct gn_command_keeper_options *o, struct gn_err *err)
{
	int kept[] = { 0, 1, 2, o->socket, o->parent, o->enter.netns, o->enter.hosts };
	const int null = open("/dev/null", O_RDWR | O_CLOEXEC);
	GN_CLEANUP(gn_close_p) int folder = -1;
	struct gn_program_user user = { 0 };

	for (int fd = 0; fd <= STDERR_FILENO; fd++)
		dup2(null, fd);
	int r = gn_close_all_but(kept, GN_ARRAY_LEN(kept), err);

	if (r == 0)
		r = gn_surroundings_enter(o->topology, o->node, &o->enter, o->folder, &user, &folder, err);
	if (r == 0)
		r = gn_program_become(&user, err);
	return r < 0 ? r : gn_stay_with_parent(o->parent, err);
}

static int open_loop(struct keeper *k, struct gn_err *err)
{
	const int r = gn_event_loop_open(&k->loop, err);
	sigset_t child;

	if (r < 0)
		return r;
	sigemptyset(&child);
	sigaddset(&child, SIGCHLD);
	k->children = (struct gn_descriptor){ .fd = signalfd(-1, &child, SFD_CLOEXEC | SFD_NONBLOCK),
					      .on_ready = on_child,
					      .context = k };
	k->orders = (struct gn_descriptor){ .fd = k->o->socket, .on_ready = on_order, .context = k };
	if (gn_descriptor_watch(&k->loop, &k->children, EPOLLIN) < 0 ||
	    gn_descriptor_watch(&k->loop, &k->orders, EPOLLIN) < 0)
		return gn_fail(err, -ENOMEM, "cannot wait for commands");
	return 0;
}

int gn_command_keeper_live(const struct gn_command_keeper_options *o)
{
	struct keeper k = { .o = o, .patience.on_time = on_patience };
	struct gn_command_report entered = { .what = GN_REPORT_ENTERED };

	prctl(PR_SET_NAME, o->enter.node, 0, 0, 0);
	if (enter(o, &entered.reason) < 0 || open_loop(&k, &entered.reason) < 0)
		entered.outcome = GN_COMMAND_ERROR;
	gn_command_report_send(o->socket, &entered);
	if (entered.outcome == GN_COMMAND_ERROR)
		return EXIT_FAILURE;
	while (!k.stopping || reap(&k))
		gn_event_loop_turn(&k.loop, GN_NEVER);
	return EXIT_SUCCESS;
}
