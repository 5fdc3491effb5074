/* SPDX-License-Identifier: MIT */
/* tests/run: real-time */
/* Tests the forwarder's limits and timeouts, which are too large to reach in a run (tests/net/ports.sh). */
#include <netinet/in.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdint.h>
#include <sys/socket.h>

#include <cmocka.h>

#include "live/features/ports/forwarder.h"
#include "util/spawn.h"

struct fixture {
	int type, server;
	struct sockaddr_in target, published;
	pid_t forwarder;
};

static int patient_socket(int type)
{
	const int fd = socket(AF_INET, type, 0);

	setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &(struct timeval){ .tv_sec = 60 }, sizeof(struct timeval));
	return fd;
}

/* Bind to @address, which receives the port if it has none. Return: the socket, or -1. */
static int bound(int type, struct sockaddr_in *address)
{
	GN_CLEANUP(gn_close_p) int fd = patient_socket(type);

	address->sin_family = AF_INET;
	address->sin_addr.s_addr = htonl(INADDR_LOOPBACK);
	if (bind(fd, (struct sockaddr *)address, sizeof(*address)))
		return -1;
	listen(fd, 8);
	getsockname(fd, (struct sockaddr *)address, &(socklen_t){ sizeof(*address) });
	return gn_steal_fd(&fd);
}

/* A failure shows when the socket is used. */
static int connected(int type, const struct sockaddr_in *address)
{
	const int fd = patient_socket(type);

	errno = connect(fd, (const struct sockaddr *)address, sizeof(*address)) ? errno : 0;
	return fd;
}

static int connect_to_target(void *context, uint32_t target GN_UNUSED)
{
	const struct fixture *x = context;

	return connected(x->type | SOCK_NONBLOCK, &x->target);
}

static void start(struct fixture *x, int type, gn_dur session_timeout)
{
	*x = (struct fixture){ .type = type };
	x->server = bound(type, &x->target);
	struct gn_port_listener listener = { .socket.fd = bound(type | SOCK_NONBLOCK, &x->published),
					     .udp = type == SOCK_DGRAM };
	struct gn_port_forwarder f = { .connect = connect_to_target,
				       .context = x,
				       .max_connections = 2,
				       .max_sessions = 2,
				       .session_timeout = session_timeout };

	x->forwarder = gn_spawn(&(struct gn_spawn_options){ .name = "it", .death_signal = SIGKILL }, NULL);
	if (!x->forwarder)
		_exit(gn_port_forwarder_run(&f, &listener, 1, NULL));
	close(listener.socket.fd);
}

/* Send a datagram from @client. Return: the source address that the server sees. */
static struct sockaddr_in source_of(const struct fixture *x, int client)
{
	struct sockaddr_in from;
	char byte;

	assert_int_equal(send(client, "x", 1, 0), 1);
	assert_int_equal(
		recvfrom(x->server, &byte, 1, 0, (struct sockaddr *)&from, &(socklen_t){ sizeof(from) }), 1);
	return from;
}

/* The port of a session is free once the session has ended. */
static void await_end(struct sockaddr_in session)
{
	const gn_time deadline = gn_now() + 60 * GN_SEC;

	while (bound(SOCK_DGRAM, &session) < 0) {
		assert_true(gn_now() < deadline);
		usleep(1000);
	}
}

static void idle_sessions_expire(void **state GN_UNUSED)
{
	struct fixture x;

	start(&x, SOCK_DGRAM, 10 * GN_MSEC);
	const int client = connected(SOCK_DGRAM, &x.published);

	await_end(source_of(&x, client));
	await_end(source_of(&x, client));
	gn_kill_and_reap(x.forwarder);
}

static void a_new_client_replaces_the_idlest(void **state GN_UNUSED)
{
	struct fixture x;
	int clients[3];

	start(&x, SOCK_DGRAM, 1000 * GN_SEC);
	for (int i = 0; i < 3; i++)
		clients[i] = connected(SOCK_DGRAM, &x.published);
	const struct sockaddr_in active = source_of(&x, clients[0]), idle = source_of(&x, clients[1]);

	source_of(&x, clients[0]);
	if (source_of(&x, clients[2]).sin_port != idle.sin_port)
		await_end(idle);
	assert_int_equal(source_of(&x, clients[0]).sin_port, active.sin_port);
	gn_kill_and_reap(x.forwarder);
}

static void connections_beyond_the_limit_are_reset(void **state GN_UNUSED)
{
	struct fixture x;
	int clients[3], accepted[2];
	char byte;

	start(&x, SOCK_STREAM, 0);
	for (int i = 0; i < 2; i++) {
		clients[i] = connected(SOCK_STREAM, &x.published);
		accepted[i] = accept(x.server, NULL, NULL);
	}
	clients[2] = connected(SOCK_STREAM, &x.published);
	assert_true(errno || recv(clients[2], &byte, 1, 0) < 0);
	assert_int_equal(errno, ECONNRESET);

	/* A client that gives up after the end of its request makes room, although the server is silent. */
	shutdown(clients[0], SHUT_WR);
	assert_int_equal(recv(accepted[0], &byte, 1, 0), 0);
	setsockopt(clients[0], SOL_SOCKET, SO_LINGER, &(struct linger){ .l_onoff = 1 },
		   sizeof(struct linger));
	close(clients[0]);
	assert_true(gn_wait_for(accepted[0], 0, gn_now() + 60 * GN_SEC));
	connected(SOCK_STREAM, &x.published);
	assert_true(accept(x.server, NULL, NULL) >= 0);
	gn_kill_and_reap(x.forwarder);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(idle_sessions_expire),
		cmocka_unit_test(a_new_client_replaces_the_idlest),
		cmocka_unit_test(connections_beyond_the_limit_are_reset),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
