/* SPDX-License-Identifier: MIT */
/* The startup of a gossip process with one node: it enters the node, opens its sockets, drops its privileges
 * and waits for time zero. loop.c then runs the protocol. shared_process.c uses the same steps. */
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

#include "live/node/gossip/socket_server.h"
#include "proto/membership/transport.h"
#include "util/privileges.h"
#include "util/spawn.h"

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

/* All signals get their default action except SIGINT: the parent handles Ctrl-C and then sends SIGTERM. */
int gn_gossip_set_up(struct gn_gossip_common *c, uint32_t n_members, struct gn_err *err)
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
	return gn_loop_new(c->topology, n_members, &c->loop, err);
}

void gn_gossip_prepare(void *common)
{
	gn_gossip_set_up(common, 1, NULL);
}

int gn_gossip_open_loop(struct gn_gossip_common *c, struct gn_loop_config *config, struct gn_err *err)
{
	sigprocmask(SIG_SETMASK, GN_SIGSET(SIGTERM, GN_SIGNAL_ORDERS), NULL);
	config->addresses = &c->addresses;
	config->signals = signalfd(-1, GN_SIGSET(SIGTERM, GN_SIGNAL_ORDERS), SFD_CLOEXEC | SFD_NONBLOCK);
	if (config->signals < 0)
		return gn_fail(err, -errno, "cannot create a signalfd to receive signals: %m");
	return gn_loop_open(c->loop, config, err);
}

/* ---- the sockets of a member ---- */

static int open_datagram_socket(const struct gn_loop_member *m, int *ret, struct gn_err *err)
{
	*ret = gn_member_socket(m->index, SOCK_DGRAM);
	if (*ret < 0)
		return gn_fail(err, -errno, "cannot create a UDP socket for gossip: %m");
	if (setsockopt(*ret, SOL_SOCKET, SO_TIMESTAMPNS, &(int){ 1 }, sizeof(int)) < 0)
		return gn_fail(err, -errno, "cannot enable receive timestamps on a gossip socket: %m");
	return 0;
}

int gn_member_open(const struct gn_gossip_common *c, struct gn_loop_member *m, struct gn_err *err)
{
	const struct gn_topology *t = c->topology;

	m->ipc = gn_alloc(1, sizeof(*m->ipc));
	m->ipc->fd = -1;
	m->ipc->has_program = t->nodes[t->gossip.members[m->index]].program != NULL;
	int r = open_datagram_socket(m, &m->socket, err) ?: open_datagram_socket(m, &m->ipc->fd, err);

	if (!r && c->uses_tcp)
		r = gn_tcp_new(&c->addresses, m->index, &m->tcp, err);
	if (!r && c->has_streams)
		r = gn_streams_new(&c->addresses, m->index, &m->slice->counters, &m->streams, err);
	return r;
}

int gn_member_bind(const struct gn_topology *t, struct gn_loop_member *m, struct gn_err *err)
{
	const struct sockaddr_in here = gn_socket_address(gn_address_of(t, m->index), t->gossip.port);
	char text[INET_ADDRSTRLEN];

	if (bind(m->socket, (const struct sockaddr *)&here, sizeof(here)) < 0)
		return gn_fail(err, -errno, "cannot bind the gossip socket to %s port %d: %m",
			       inet_ntop(AF_INET, &here.sin_addr, text, sizeof(text)), t->gossip.port);
	const int r = m->streams ? gn_streams_listen(m->streams, err)
		      : m->tcp	 ? gn_tcp_listen(m->tcp, err)
				 : 0;

	return r ? r : gn_ipc_bind(m->ipc, t, t->gossip.members[m->index], err);
}

void gn_member_close(struct gn_loop_member *m)
{
	if (m->streams)
		gn_streams_close(gn_steal_ptr(&m->streams), false);
	m->tcp = gn_tcp_free(m->tcp);
	if (m->ipc) {
		gn_close_p(&m->ipc->fd);
		gn_buffer_done(&m->ipc->backlog);
	}
	free(gn_steal_ptr(&m->ipc));
	gn_close_p(&m->socket);
	m->socket = -1;
}

/* ---- waiting for the start ---- */

int gn_gossip_notify_ready(int fd, struct gn_err *err)
{
	while (fd >= 0 && write(fd, "", 1) != 1) {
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

/* A futex cannot be polled together with the signalfd, so SIGTERM exits directly here, which is safe before
 * the protocol has started. */
gn_time gn_gossip_await_go(const struct gn_control *control, const struct gn_loop_member *members, uint32_t n)
{
	const _Atomic uint32_t *restarts = &members->slice->orders.generation;
	uint32_t go, generation;

	signal(SIGTERM, exit_on_signal);
	sigprocmask(SIG_UNBLOCK, GN_SIGSET(SIGTERM), NULL);
	while ((go = atomic_load_explicit(&control->go, memory_order_acquire)) != GN_GO) {
		for (uint32_t i = 0; go == GN_WAKE && i < n; i++)
			atomic_store_explicit(&members[i].slice->counters.awake, 1, memory_order_relaxed);
		sleep_while(&control->go, go);
	}
	while ((generation = atomic_load_explicit(restarts, memory_order_acquire)) < members->generation)
		sleep_while(restarts, generation);
	sigprocmask(SIG_BLOCK, GN_SIGSET(SIGTERM), NULL);
	signal(SIGTERM, SIG_DFL);
	return atomic_load_explicit(&control->start, memory_order_relaxed);
}

void gn_gossip_store_failure(struct gn_slice *slice, const struct gn_err *err)
{
	struct gn_counters *c = &slice->counters;

	snprintf(c->failure, sizeof(c->failure), "%.*s", (int)sizeof(c->failure) - 1, err->text);
}

/* ---- a process with one node ---- */

/* Make the node reachable. */
static int bind_node(const struct gn_node_job *job, struct gn_loop_member *m, struct gn_err *err)
{
	prctl(PR_SET_NAME, job->topology->nodes[job->node].name, 0, 0, 0);
	return gn_member_bind(job->topology, m, err);
}

/* Return the process's limit on descriptors. The standard streams alone leave none to open, which confines a
 * plugin. */
static unsigned descriptor_limit(const struct gn_gossip_common *c)
{
	enum { OWN = 4, STANDARD = 3 };

	if (c->has_streams)
		return STANDARD + OWN + gn_streams_descriptors(c->topology);
	return c->uses_tcp ? STANDARD + OWN + GN_TCP_FDS_MAX : STANDARD;
}

static int enter_node(struct gn_gossip_common *c, const struct gn_node_job *job,
		      const struct gn_node_mapping *own, struct gn_err *err)
{
	struct gn_loop_member *m = gn_loop_members(c->loop);
	GN_CLEANUP(gn_close_p) int netns = job->netns;

	m->index = job->topology->nodes[job->node].member;
	m->generation = job->generation;
	m->slice = own->slice;
	gn_close_all_but(GN_FDS(0, 1, 2, netns, c->shared.fd, job->ready_fd));
	gn_shared_done(&c->shared);
	if (netns >= 0 && setns(netns, CLONE_NEWNET) < 0)
		return gn_fail(err, -errno, "cannot enter the node's network namespace: %m");
	const int r = gn_gossip_open_loop(c, &(struct gn_loop_config){ .memory = own }, err)
			      ?: gn_member_open(c, m, err);

	if (r)
		return r;
	gn_loop_warm_up(c->loop, m);
	return job->standby ? 0 : bind_node(job, m, err);
}

static int run_node(struct gn_gossip_common *c, const struct gn_node_job *job,
		    const struct gn_node_mapping *own, struct gn_err *err)
{
	int ready = job->ready_fd;
	int r = gn_die_with_parent(job->parent_pid, err) ?: gn_gossip_set_up(c, 1, err);

	if (!r)
		r = enter_node(c, job, own, err);
	if (r)
		return r;
	struct gn_loop_member *m = gn_loop_members(c->loop);

	r = gn_privileges_drop(m->index, descriptor_limit(c), job->parent_pid, err)
		    ?: gn_gossip_notify_ready(ready, err);
	gn_close_p(&ready);
	if (r)
		return r;
	const gn_time start = gn_gossip_await_go(own->control, m, 1);

	r = job->standby ? bind_node(job, m, err) : 0;
	return r ? r : gn_loop_run(c->loop, start, err);
}

int gn_gossip_main(void *common, const struct gn_node_job *job)
{
	struct gn_gossip_common *c = common;
	const uint32_t member = job->topology->nodes[job->node].member;
	struct gn_node_mapping own;
	struct gn_err err = { .text = "" };

	if (gn_node_mapping_init(&own, &c->shared, member, &err)) {
		gn_gossip_store_failure(gn_shared_slice(&c->shared, member), &err);
		return EXIT_FAILURE;
	}
	if (!run_node(c, job, &own, &err))
		return EXIT_SUCCESS;
	gn_gossip_store_failure(own.slice, &err);
	return EXIT_FAILURE;
}
