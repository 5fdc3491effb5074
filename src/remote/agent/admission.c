/* SPDX-License-Identifier: MIT */
/* Accepts connections on an agent's port until a coordinator has authenticated itself. */
#include "remote/agent/handshake.h"
#include "util/log.h"

enum { PORT_TRIES = 100 };

/* Return a socket that accepts both IPv4 and IPv6, or only IPv4 if the kernel has no IPv6; or -Exxx. */
static int bind_any(int type, uint16_t port)
{
	union gn_inet_address any = { .v6 = { .sin6_family = AF_INET6, .sin6_port = htons(port) } };
	GN_CLEANUP(gn_close_p) int fd = socket(AF_INET6, type | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);

	if (fd < 0) {
		any.v4 = (struct sockaddr_in){ .sin_family = AF_INET, .sin_port = htons(port) };
		fd = socket(AF_INET, type | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
	}
	if (fd < 0)
		return -errno;
	setsockopt(fd, IPPROTO_IPV6, IPV6_V6ONLY, &(int){ 0 }, sizeof(int));
	setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &(int){ type == SOCK_STREAM }, sizeof(int));
	return bind(fd, &any.any, sizeof(any)) ? -errno : gn_steal_fd(&fd);
}

static int bind_both(struct gn_admission *a, uint16_t port)
{
	union gn_inet_address bound = { .v6 = { 0 } };

	gn_admission_close(a);
	a->listener = bind_any(SOCK_STREAM, port);
	if (a->listener < 0)
		return a->listener;
	if (listen(a->listener, SOMAXCONN) ||
	    getsockname(a->listener, &bound.any, &(socklen_t){ sizeof(bound) }))
		return -errno;
	a->port = ntohs(bound.v4.sin_port);
	a->reserved = bind_any(SOCK_DGRAM, a->port);
	return GN_MIN(a->reserved, 0);
}

int gn_admission_open(struct gn_admission *a, uint16_t port, const struct gn_aead_key *secret,
		      struct gn_err *err)
{
	int r = -EADDRINUSE;

	*a = (struct gn_admission){ .listener = -1, .reserved = -1, .secret = secret };
	for (size_t i = 0; i < GN_CANDIDATES; i++)
		a->candidates[i].fd = -1;
	for (int i = 0; r == -EADDRINUSE && i < (port ? 1 : PORT_TRIES); i++)
		r = bind_both(a, port);
	errno = -r;
	return r ? gn_fail(err, r,
			   "cannot listen on TCP and UDP port %u: %m; choose a different port with --port, or with agent_port in machines.yaml",
			   port)
		 : 0;
}

static void drop(int *fd)
{
	gn_close_p(fd);
	*fd = -1;
}

void gn_admission_close(struct gn_admission *a)
{
	drop(&a->listener);
	drop(&a->reserved);
	for (size_t i = 0; i < GN_CANDIDATES; i++)
		drop(&a->candidates[i].fd);
}

static void accept_one(struct gn_admission *a)
{
	const int fd = accept4(a->listener, NULL, NULL, SOCK_NONBLOCK | SOCK_CLOEXEC);

	if (fd < 0 && errno != EMFILE)
		return;
	struct gn_handshake *oldest = &a->candidates[a->n_accepted++ % GN_CANDIDATES];

	gn_close_p(&oldest->fd);
	gn_handshake_init(oldest, fd, true, a->secret);
}

bool gn_admission_wait(struct gn_admission *a, gn_dur timeout, struct gn_handshake *ret)
{
	struct pollfd fds[GN_CANDIDATES + 1] = { [GN_CANDIDATES] = { a->listener, POLLIN, 0 } };
	struct gn_err why;

	for (size_t i = 0; i < GN_CANDIDATES; i++)
		fds[i] = (struct pollfd){ a->candidates[i].fd, POLLIN, 0 };
	poll(fds, GN_ARRAY_LEN(fds), (int)(timeout / GN_MSEC));
	for (size_t i = 0; i < GN_CANDIDATES; i++) {
		const int r = fds[i].revents ? gn_handshake_step(&a->candidates[i], &why) : 0;

		if (r == -ENOEXEC) /* only a holder of the secret can cause this message */
			gn_log(GN_LOG_WARNING, "refused a coordinator: %s", why.text);
		if (r < 0)
			drop(&a->candidates[i].fd);
		if (r > 0) {
			*ret = a->candidates[i];
			a->candidates[i].fd = -1;
			return true;
		}
	}
	if (fds[GN_CANDIDATES].revents)
		accept_one(a);
	return false;
}
