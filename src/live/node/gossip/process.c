/* SPDX-License-Identifier: MIT */
/* The startup of a gossip process: it enters its node, opens its sockets, drops its privileges and waits for
 * time zero. loop.c then runs the protocol. */
#include "live/node/gossip/process.h"

#include <arpa/inet.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <sched.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/syscall.h>

#include <linux/futex.h>

#include "live/node/gossip/loop.h"
#include "proto/membership/transport.h"
#include "util/privileges.h"
#include "util/spawn.h"

struct node {
	const struct gn_node_job *job;
	struct gn_gossip_common *common;
	const struct gn_shared *shared;
	uint32_t member;
	struct gn_node_mapping own;
	int socket, stop_fd;
	struct gn_ipc ipc;
	struct gn_streams *streams; /* NULL if the run has none */
};

/* Keep standard error open in sanitizer builds, which print their reports there. */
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

/* Redirect the standard streams to /dev/null. A compromised process could inject input into the caller's
 * terminal. */
static int detach_terminal(struct gn_err *err)
{
	int null = open("/dev/null", O_RDWR | O_CLOEXEC);

	if (null < 0)
		return gn_fail(err, -errno, "cannot open /dev/null: %m");
	for (int fd = 0; fd <= STDERR_FILENO - GN_KEEP_STDERR; fd++) {
		if (dup2(null, fd) < 0)
			return gn_fail(err, -errno, "cannot redirect the standard streams to /dev/null: %m");
	}
	return 0; /* @null is closed later, with all other descriptors */
}

/* Do the setup that is the same for every node. All signals get their default action except SIGINT: the
 * parent handles Ctrl-C and then sends SIGTERM. */
static int prepare(struct gn_gossip_common *c, struct gn_err *err)
{
	if (c->loop)
		return 0;
	prctl(PR_SET_TIMERSLACK, 1, 0, 0, 0); /* ns; the default would make every timer up to 50 us late */
	for (int s = 1; s < NSIG; s++)
		signal(s, s == SIGINT ? SIG_IGN : SIG_DFL);
	if (chdir("/") < 0)
		return gn_fail(err, -errno, "cannot change to the directory /: %m");
	int r = detach_terminal(err);

	if (!r)
		r = gn_clear_bounding_set(err);
	if (r)
		return r;
	c->uses_tcp = gn_uses_tcp(c->topology->gossip.protocol);
	c->has_streams = gn_has_streams(c->topology);
	gn_addresses_init(&c->addresses, c->topology);
	return gn_loop_new(c->topology, &c->loop, err);
}

void gn_gossip_prepare(void *common)
{
	prepare(common, NULL);
}

static int open_sigterm_fd(int *ret_stop_fd, struct gn_err *err)
{
	sigprocmask(SIG_SETMASK, GN_SIGSET(SIGTERM), NULL);
	*ret_stop_fd = signalfd(-1, GN_SIGSET(SIGTERM), SFD_CLOEXEC | SFD_NONBLOCK);
	return *ret_stop_fd < 0 ? gn_fail(err, -errno, "cannot create a signalfd to receive signals: %m") : 0;
}

static int open_socket(const struct gn_node_job *job, int *ret, struct gn_err *err)
{
	GN_CLEANUP(gn_close_p) int fd = -1;
	const int on = 1;

	if (job->netns >= 0 && setns(job->netns, CLONE_NEWNET) < 0)
		return gn_fail(err, -errno, "cannot enter the node's network namespace: %m");
	fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	if (fd < 0)
		return gn_fail(err, -errno, "cannot create the gossip socket: %m");
	if (setsockopt(fd, SOL_SOCKET, SO_TIMESTAMPNS, &on, sizeof(on)) < 0)
		return gn_fail(err, -errno, "cannot enable receive timestamps on the gossip socket: %m");
	gn_socket_enlarge(fd);
	*ret = gn_steal_fd(&fd);
	return 0;
}

/* Bind the sockets, which makes the node reachable. */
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
		return gn_fail(err, -errno, "cannot bind the gossip socket to %s port %d: %m",
			       inet_ntop(AF_INET, &here.sin_addr, text, sizeof(text)), t->gossip.port);
	const int r = n->streams       ? gn_streams_listen(n->streams, err)
		      : n->common->tcp ? gn_tcp_listen(n->common->tcp, err)
				       : 0;

	return r ? r : gn_ipc_bind(&n->ipc, t, n->job->node, err);
}

/* Release what only the setup needed: the mapping of the whole shared memory, and the namespace
 * descriptor. */
static void release_inherited(const struct node *n)
{
	struct gn_shared all = *n->shared;
	int netns = n->job->netns;

	gn_shared_done(&all);
	gn_close_p(&netns);
}

static void attach_loop(struct node *n)
{
	const struct gn_loop_config config = {
		.member = n->member,
		.generation = n->job->generation,
		.addresses = &n->common->addresses,
		.own = &n->own,
		.socket = n->socket,
		.stop_fd = n->stop_fd,
		.ipc = &n->ipc,
		.tcp = n->common->tcp,
		.streams = n->streams,
	};

	gn_loop_attach(n->common->loop, &config);
}

/* Return the process's limit on descriptors. ppoll() requires one for each descriptor that it watches. With
 * three, the standard streams leave none to open, which confines a plugin. */
static unsigned descriptor_limit(const struct node *n)
{
	enum { WATCHED = 3, STANDARD = 3 };

	if (n->streams)
		return STANDARD + WATCHED + gn_streams_descriptors(n->job->topology);
	return n->common->tcp ? STANDARD + WATCHED + GN_TCP_FDS_MAX : WATCHED;
}

static int set_up(struct node *n, struct gn_err *err)
{
	const struct gn_node_job *job = n->job;
	int r = gn_die_with_parent(job->parent_pid, err);

	if (!r)
		r = prepare(n->common, err);
	if (!r)
		gn_close_all_but(GN_FDS(0, 1, 2, job->netns, n->shared->fd, job->ready_fd));
	if (!r)
		r = open_sigterm_fd(&n->stop_fd, err);
	if (!r)
		r = open_socket(job, &n->socket, err);
	if (!r)
		r = gn_ipc_open(&n->ipc, err);
	if (!r && n->common->uses_tcp)
		r = gn_tcp_new(&n->common->addresses, n->member, &n->common->tcp, err);
	if (!r && n->common->has_streams)
		r = gn_streams_new(&n->common->addresses, n->member, &n->own.slice->counters, &n->streams,
				   err);
	if (!r)
		attach_loop(n);
	if (!r && !job->standby)
		r = bind_sockets(n, err);
	release_inherited(n);
	return r ? r : gn_privileges_drop(n->member, descriptor_limit(n), job->parent_pid, err);
}

static int notify_ready(int fd, struct gn_err *err)
{
	GN_CLEANUP(gn_close_p) int mine = fd;

	while (mine >= 0 && write(mine, "", 1) != 1) {
		if (errno != EINTR)
			return gn_fail(err, -errno,
				       "cannot report to the parent process that the node is ready: %m");
	}
	return 0;
}

static void exit_on_signal(int signal GN_UNUSED)
{
	_exit(EXIT_SUCCESS);
}

static void sleep_while(const _Atomic uint32_t *futex, uint32_t value)
{
	syscall(SYS_futex, futex, FUTEX_WAIT, value, NULL, NULL, 0);
}

/* Wait for the start, and return its time. A futex cannot be polled together with the signalfd, so SIGTERM
 * exits directly here, which is safe before the protocol has started. */
static gn_time wait_for_go(const struct node *n)
{
	const struct gn_control *control = n->own.control;
	struct gn_slice *slice = n->own.slice;
	uint32_t go, generation;

	signal(SIGTERM, exit_on_signal);
	sigprocmask(SIG_UNBLOCK, GN_SIGSET(SIGTERM), NULL);
	while ((go = atomic_load_explicit(&control->go, memory_order_acquire)) != GN_GO) {
		if (go == GN_WAKE)
			atomic_store_explicit(&slice->counters.awake, 1, memory_order_relaxed);
		sleep_while(&control->go, go);
	}
	while (n->job->standby &&
	       (generation = atomic_load_explicit(&slice->orders.generation, memory_order_acquire)) !=
		       n->job->generation)
		sleep_while(&slice->orders.generation, generation);
	sigprocmask(SIG_BLOCK, GN_SIGSET(SIGTERM), NULL);
	signal(SIGTERM, SIG_DFL);
	return atomic_load_explicit(&control->start, memory_order_relaxed);
}

static int run_node(struct node *n, struct gn_err *err)
{
	int r = set_up(n, err);

	if (!r)
		r = notify_ready(n->job->ready_fd, err);
	if (r)
		return r;
	const gn_time start = wait_for_go(n);

	r = n->job->standby ? bind_sockets(n, err) : 0;
	return r ? r : gn_loop_run(n->common->loop, start, err);
}

static void store_failure(struct gn_counters *c, const struct gn_err *err)
{
	snprintf(c->failure, sizeof(c->failure), "%.*s", (int)sizeof(c->failure) - 1, err->text);
}

int gn_gossip_main(void *common, const struct gn_node_job *job)
{
	struct gn_gossip_common *c = common;
	struct node n = {
		.job = job,
		.common = c,
		.shared = &c->shared,
		.member = job->topology->nodes[job->node].member,
		.socket = -1,
		.stop_fd = -1,
		.ipc.fd = -1,
	};
	struct gn_err err = { .text = "" };
	n.ipc.has_program = job->topology->nodes[job->node].program != NULL;
	int r = gn_node_mapping_init(&n.own, n.shared, n.member, &err);

	if (r) {
		store_failure(&gn_shared_slice(n.shared, n.member)->counters, &err);
		return EXIT_FAILURE;
	}
	r = run_node(&n, &err);
	if (r)
		store_failure(&n.own.slice->counters, &err);
	return r ? EXIT_FAILURE : EXIT_SUCCESS;
}
