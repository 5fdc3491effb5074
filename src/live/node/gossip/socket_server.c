/* SPDX-License-Identifier: MIT */
#include "live/node/gossip/socket_server.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sched.h>
#include <string.h>
#include <sys/socket.h>

#include "live/node/gossip/streams.h"
#include "live/node/socket.h"
#include "util/fd_passing.h"

/* The reply is 0 with the socket, or an errno value. */
struct request {
	uint32_t member;
	int type;
};

static int create_socket(int type)
{
	return type == SOCK_DGRAM ? gn_socket_open()
				  : socket(AF_INET, type | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
}

/* ---- the client ---- */

static int server_socket = -1;

void gn_socket_server_use(int socket)
{
	server_socket = socket;
}

int gn_member_socket(uint32_t member, int type)
{
	const struct request request = { member, type };
	int code = 0, fd = -1;

	if (server_socket < 0)
		return create_socket(type);
	if (!gn_send_with_fd(server_socket, &request, sizeof(request), -1) ||
	    !gn_receive_with_fd(server_socket, &code, sizeof(code), &fd))
		code = EPIPE;
	if (fd < 0) /* the kernel discards a descriptor for which this process has no room */
		errno = code ?: EMFILE;
	return fd;
}

/* ---- the server ---- */

struct server {
	const char *algorithm; /* of the streams' congestion control, or NULL */
	int parent;
	int *namespaces; /* by member; 0 until the main process has sent it */
	uint32_t entered;
};

static void receive_namespace(struct server *s)
{
	uint32_t member;
	int fd;

	if (gn_receive_with_fd(s->parent, &member, sizeof(member), &fd))
		s->namespaces[member] = fd;
	else
		s->parent = -1;
}

/* Return: a socket with the settings that need privileges, or -errno. */
static int open_in_node(struct server *s, const struct request *r)
{
	while (!s->namespaces[r->member] && s->parent >= 0)
		receive_namespace(s);
	if (r->member != s->entered && setns(s->namespaces[r->member], CLONE_NEWNET) < 0)
		return -errno;
	s->entered = r->member;
	const int fd = create_socket(r->type);

	/* The client sets the algorithm again, which needs no privilege then, and reports a failure. */
	if (fd >= 0 && r->type == SOCK_STREAM && s->algorithm)
		setsockopt(fd, IPPROTO_TCP, TCP_CONGESTION, s->algorithm, (socklen_t)strlen(s->algorithm));
	return fd < 0 ? -errno : fd;
}

/* The client parses what the nodes send, so it is untrusted. Return: whether to continue serving it. */
static bool serve(struct server *s, const struct gn_socket_client *c)
{
	struct request r;

	if (recv(c->socket, &r, sizeof(r), 0) != sizeof(r) || r.member < c->first || r.member > c->last ||
	    (r.type != SOCK_DGRAM && r.type != SOCK_STREAM))
		return false;
	GN_CLEANUP(gn_close_p) int fd = open_in_node(s, &r);
	const int code = fd < 0 ? -fd : 0;

	return gn_send_with_fd(c->socket, &code, sizeof(code), fd);
}

void gn_socket_server_run(const struct gn_topology *t, int parent, const struct gn_socket_client *clients,
			  uint32_t n)
{
	struct server s = {
		.algorithm = !gn_has_streams(t)			       ? NULL
			     : t->gossip.congestion_control == GN_RENO ? "reno"
								       : "cubic",
		.parent = parent,
		.namespaces = gn_alloc(t->gossip.n_members, sizeof(int)),
		.entered = GN_NONE,
	};
	struct pollfd *fds = gn_alloc(n, sizeof(*fds));

	for (uint32_t i = 0; i < n; i++)
		fds[i] = (struct pollfd){ .fd = clients[i].socket, .events = POLLIN };
	for (uint32_t open = n; open;) {
		if (poll(fds, n, -1) < 0)
			continue;
		for (uint32_t i = 0; i < n; i++) {
			if (!fds[i].revents || serve(&s, &clients[i]))
				continue;
			close(gn_steal_fd(&fds[i].fd));
			open--;
		}
	}
	_exit(EXIT_SUCCESS);
}
