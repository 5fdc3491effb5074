/* SPDX-License-Identifier: MIT */
/* The sockets of the built-in workloads: resolving, connecting, listening and waiting for input. */
#include <netdb.h>
#include <poll.h>
#include <string.h>
#include "util/loop.h"
#include "workload/common/app.h"

enum { DIALED_MAX = 16 }; /* addresses that are tried for a host name */

static const int off = 0, on = 1;

struct gn_ip gn_endpoint_ip(const union gn_endpoint *e)
{
	struct gn_ip ip = { .family = AF_INET6, .bits = 128 };

	if (e->any.sa_family == AF_INET)
		return gn_ip_from_u32(ntohl(e->v4.sin_addr.s_addr), 32);
	if (IN6_IS_ADDR_V4MAPPED(&e->v6.sin6_addr))
		return gn_ip_from_u32(ntohl(e->v6.sin6_addr.s6_addr32[3]), 32);
	memcpy(ip.bytes, &e->v6.sin6_addr, sizeof(ip.bytes));
	return ip;
}

int gn_endpoint_resolve(const char *host, unsigned port, int family, union gn_endpoint ret[GN_ENDPOINTS_MAX],
			struct gn_err *err)
{
	const struct addrinfo hints = { .ai_family = family, .ai_socktype = SOCK_DGRAM };
	struct addrinfo *found = NULL;
	const int code = getaddrinfo(host, NULL, &hints, &found);
	int n = 0;

	if (code)
		return gn_fail(err, -ENOENT, "cannot resolve %s: %s", host, gai_strerror(code));
	memset(ret, 0, GN_ENDPOINTS_MAX * sizeof(*ret));
	for (const struct addrinfo *a = found; a && n < GN_ENDPOINTS_MAX; a = a->ai_next) {
		memcpy(&ret[n], a->ai_addr, a->ai_addrlen);
		ret[n++].v4.sin_port = htons((uint16_t)port);
	}
	freeaddrinfo(found);
	return n;
}

int gn_endpoint_connect(const union gn_endpoint *to, int type, gn_time until)
{
	GN_CLEANUP(gn_close_p) int fd = socket(to->any.sa_family, type | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
	int error = 0;
	socklen_t n = sizeof(error);

	if (fd < 0)
		return -errno;
	if (type == SOCK_DGRAM)
		setsockopt(fd, SOL_SOCKET, SO_BROADCAST, &on, sizeof(on));
	if (connect(fd, &to->any, sizeof(*to)) < 0 && errno != EINPROGRESS)
		return -errno;
	if (!gn_wait_for(fd, POLLOUT, until))
		return -ETIMEDOUT;
	getsockopt(fd, SOL_SOCKET, SO_ERROR, &error, &n);
	return error ? -error : gn_steal_fd(&fd);
}

int gn_endpoint_dial(const char *host, unsigned port, int type, gn_dur timeout, struct gn_err *err)
{
	union gn_endpoint all[GN_ENDPOINTS_MAX];
	const int n = gn_endpoint_resolve(host, port, AF_UNSPEC, all, err);
	int fd = -ENOENT;

	if (n < 0)
		return n;
	for (int i = 0; i < GN_MIN(n, DIALED_MAX) && fd < 0; i++)
		fd = gn_endpoint_connect(&all[i], type, gn_now() + timeout);
	return fd < 0 ? gn_fail(err, fd, "cannot connect to %s port %u: %s", host, port, strerror(-fd)) : fd;
}

static int listen_at(const union gn_endpoint *here, int type)
{
	GN_CLEANUP(gn_close_p) int fd = socket(here->any.sa_family, type | SOCK_CLOEXEC, 0);

	if (fd < 0)
		return -errno;
	setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof(on));
	if (here->any.sa_family == AF_INET6)
		setsockopt(fd, IPPROTO_IPV6, IPV6_V6ONLY, &off, sizeof(off));
	if (bind(fd, &here->any, sizeof(*here)) < 0 || (type == SOCK_STREAM && listen(fd, SOMAXCONN) < 0))
		return -errno;
	return gn_steal_fd(&fd);
}

int gn_endpoint_listen(const char *address, unsigned port, int type, struct gn_err *err)
{
	union gn_endpoint here[GN_ENDPOINTS_MAX];
	const int n = gn_endpoint_resolve(address ? address : "::", port, AF_UNSPEC, here, err);

	if (n < 0)
		return n;
	const int fd = listen_at(here, type);

	if (fd == -EAFNOSUPPORT && !address) /* a kernel without IPv6 */
		return gn_endpoint_listen("0.0.0.0", port, type, err);
	if (fd == -EADDRNOTAVAIL && address)
		return gn_fail(err, fd, "%s is not an address of this node; see \"ip address\"", address);
	return fd < 0 ? gn_fail(err, fd, "cannot listen on port %u: %s", port, strerror(-fd)) : fd;
}

bool gn_app_wait(int fd, gn_time until)
{
	struct pollfd p = { .fd = fd, .events = POLLIN };
	const gn_time now = gn_now();
	const struct timespec left = gn_timespec(until > now ? until - now : 0);

	return ppoll(&p, 1, until == GN_NEVER ? NULL : &left, NULL) > 0;
}
