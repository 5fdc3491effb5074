/* SPDX-License-Identifier: MIT */
#include "node/gossip_process.h"

#include <arpa/inet.h>
#include <fcntl.h>
#include <linux/futex.h>
#include <netinet/in.h>
#include <sched.h>
#include <signal.h>
#include <stdbool.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <sys/syscall.h>

#include "node/addresses.h"
#include "node/gossip_loop.h"
#include "node/socket.h"
#include "util/privileges.h"

/* What a node owns while it lives. */
struct node {
	const struct gn_node_job *job;
	struct gn_gossip_common *common;
	const struct gn_shared *shared;
	uint32_t member;
	struct gn_own own;
	int socket, stop_fd;
	struct gn_door door;
};

/* A sanitizer says what it finds on standard error. */
#if defined(__SANITIZE_ADDRESS__)
#define GN_KEEP_STDERR true
#elif defined(__has_feature)
#if __has_feature(address_sanitizer)
#define GN_KEEP_STDERR true
#endif
#endif
#ifndef GN_KEEP_STDERR
#define GN_KEEP_STDERR false
#endif

/* The caller's terminal is nothing for a process without privileges: whoever controls it could type there. */
static int let_go_of_terminal(struct gn_err *err)
{
	int null = open("/dev/null", O_RDWR | O_CLOEXEC);

	if (null < 0)
		return gn_fail(err, -errno, "/dev/null: %m");
	for (int fd = 0; fd <= STDERR_FILENO - GN_KEEP_STDERR; fd++) {
		if (dup2(null, fd) < 0)
			return gn_fail(err, -errno, "dup2: %m");
	}
	return 0; /* @null is closed with all others */
}

/* All that is the same for every node. Signals do what they do by default, but: the interrupt key is for the
 * parent, which then sends SIGTERM. */
static int prepare(struct gn_gossip_common *c, struct gn_err *err)
{
	if (c->prepared)
		return 0;
	prctl(PR_SET_TIMERSLACK, 1, 0, 0, 0); /* ns; the default would make every timer up to 50 us late */
	for (int s = 1; s < NSIG; s++)
		signal(s, s == SIGINT ? SIG_IGN : SIG_DFL);
	if (chdir("/") < 0)
		return gn_fail(err, -errno, "chdir to /: %m");
	int r = let_go_of_terminal(err);

	if (!r)
		r = gn_privileges_bound(err);
	if (!r && gn_addresses_init(&c->addresses, c->topology))
		r = gn_fail(err, -ENOMEM, "no memory for the members' addresses");
	c->prepared = !r;
	return r;
}

void gn_gossip_prepare(void *common)
{
	prepare(common, NULL);
}

static int take_sigterm(int *ret_stop_fd, struct gn_err *err)
{
	sigset_t term;

	sigemptyset(&term);
	sigaddset(&term, SIGTERM);
	sigprocmask(SIG_SETMASK, &term, NULL);
	int fd = signalfd(-1, &term, SFD_CLOEXEC | SFD_NONBLOCK);

	if (fd < 0)
		return gn_fail(err, -errno, "signalfd: %m");
	*ret_stop_fd = fd;
	return 0;
}

static int open_socket(const struct gn_node_job *job, int *ret, struct gn_err *err)
{
	GN_CLEANUP(gn_close_p) int fd = -1;
	const int on = 1;

	if (job->netns >= 0 && setns(job->netns, CLONE_NEWNET) < 0)
		return gn_fail(err, -errno, "entering the network namespace: %m");
	fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	if (fd < 0)
		return gn_fail(err, -errno, "socket: %m");
	if (setsockopt(fd, SOL_SOCKET, SO_TIMESTAMPNS, &on, sizeof(on)) < 0)
		return gn_fail(err, -errno, "asking for the times of arrival: %m");
	gn_socket_enlarge(fd);
	*ret = gn_steal_fd(&fd);
	return 0;
}

/* From now on the node is there for others. */
static int bind_sockets(struct node *n, struct gn_err *err)
{
	const struct gn_topology *t = n->job->topology;
	const struct sockaddr_in here = {
		.sin_family = AF_INET,
		.sin_port = htons(t->gossip.port),
		.sin_addr.s_addr = htonl(gn_address_of(t, n->member)),
	};
	char text[INET_ADDRSTRLEN];

	prctl(PR_SET_NAME, t->nodes[n->job->node].name, 0, 0, 0);
	if (bind(n->socket, (const struct sockaddr *)&here, sizeof(here)) < 0)
		return gn_fail(err, -errno, "binding to %s port %d: %m",
			       inet_ntop(AF_INET, &here.sin_addr, text, sizeof(text)), t->gossip.port);
	return gn_door_bind(&n->door, t, n->job->node, err);
}

/* What the parent lent for the setting up: the shared memory as a whole, the namespace. */
static void give_back(const struct node *n)
{
	struct gn_shared all = *n->shared;
	int netns = n->job->netns;

	gn_shared_done(&all);
	gn_close_p(&netns);
}

static int make_loop(struct node *n, struct gn_err *err)
{
	const struct gn_loop_config config = {
		.topology = n->job->topology,
		.member = n->member,
		.life = n->job->life,
		.addresses = &n->common->addresses,
		.own = &n->own,
		.socket = n->socket,
		.stop_fd = n->stop_fd,
		.door = &n->door,
	};

	return gn_loop_new(&config, &n->common->loop, err);
}

static int set_up(struct node *n, struct gn_err *err)
{
	const struct gn_node_job *job = n->job;
	int r = gn_die_with_parent(job->parent_pid, err);

	if (!r)
		r = prepare(n->common, err);
	if (!r)
		r = gn_close_all_but((int[]){ 0, 1, 2, job->netns, n->shared->fd, job->ready_fd }, 6, err);
	if (!r)
		r = take_sigterm(&n->stop_fd, err);
	if (!r)
		r = open_socket(job, &n->socket, err);
	if (!r)
		r = gn_door_open(&n->door, err);
	if (!r)
		r = make_loop(n, err);
	if (!r && !job->standby)
		r = bind_sockets(n, err);
	give_back(n);
	return r ? r : gn_privileges_drop(n->member, job->parent_pid, err);
}

static int say_ready(int fd, struct gn_err *err)
{
	GN_CLEANUP(gn_close_p) int mine = fd;

	while (mine >= 0 && write(mine, "", 1) != 1) {
		if (errno != EINTR)
			return gn_fail(err, -errno, "telling the parent that the node is ready: %m");
	}
	return 0;
}

static void leave(int signal GN_UNUSED)
{
	_exit(EXIT_SUCCESS);
}

static void sleep_while(const _Atomic uint32_t *futex, uint32_t value)
{
	syscall(SYS_futex, futex, FUTEX_WAIT, value, NULL, NULL, 0);
}

/* A futex cannot be awaited together with a descriptor. Nothing has been done
 * yet, so SIGTERM may end it all. */
static gn_time wait_for_go(const struct node *n)
{
	const struct gn_control *control = n->own.control;
	struct gn_slice *slice = n->own.slice;
	sigset_t term;
	uint32_t go, life;

	sigemptyset(&term);
	sigaddset(&term, SIGTERM);
	signal(SIGTERM, leave);
	sigprocmask(SIG_UNBLOCK, &term, NULL);
	while ((go = atomic_load_explicit(&control->go, memory_order_acquire)) != GN_GO) {
		if (go == GN_WAKE)
			atomic_store_explicit(&slice->counters.awake, 1, memory_order_relaxed);
		sleep_while(&control->go, go);
	}
	while (n->job->standby &&
	       (life = atomic_load_explicit(&slice->orders.life, memory_order_acquire)) != n->job->life)
		sleep_while(&slice->orders.life, life);
	sigprocmask(SIG_BLOCK, &term, NULL);
	signal(SIGTERM, SIG_DFL);
	return atomic_load_explicit(&control->start, memory_order_relaxed);
}

static int live(struct node *n, struct gn_err *err)
{
	int r = set_up(n, err);

	if (!r)
		r = say_ready(n->job->ready_fd, err);
	if (r)
		return r;
	const gn_time start = wait_for_go(n);

	r = n->job->standby ? bind_sockets(n, err) : 0;
	return r ? r : gn_loop_run(n->common->loop, start, err);
}

static void leave_failure(struct gn_counters *c, const struct gn_err *err)
{
	size_t n = strnlen(err->text, sizeof(c->failure) - 1);

	memcpy(c->failure, err->text, n);
	c->failure[n] = '\0';
}

int gn_gossip_live(void *common, const struct gn_node_job *job)
{
	struct gn_gossip_common *c = common;
	struct node n = {
		.job = job,
		.common = c,
		.shared = &c->shared,
		.member = job->topology->nodes[job->node].member,
		.socket = -1,
		.stop_fd = -1,
		.door.fd = -1,
	};
	struct gn_err err = { .text = "" };
	n.door.has_program = job->topology->nodes[job->node].program != NULL;
	int r = gn_own_init(&n.own, n.shared, n.member, &err);

	if (r) {
		leave_failure(&gn_shared_slice(n.shared, n.member)->counters, &err);
		return EXIT_FAILURE;
	}
	r = live(&n, &err);
	if (r)
		leave_failure(&n.own.slice->counters, &err);
	return r ? EXIT_FAILURE : EXIT_SUCCESS;
}
