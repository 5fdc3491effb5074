/* SPDX-License-Identifier: MIT */
#include "workload/sharing/multicast.h"

#include <ifaddrs.h>
#include <net/if.h>
#include <string.h>

#include "util/printable.h"

#define GROUP UINT32_C(0xe6000000) /* 230.0.0.0 */
enum { PORT = 4321 };

static bool is_printable(const char *text, size_t n)
{
	size_t at = 0;

	for (size_t step; at < n && (step = gn_printable_length(text + at));)
		at += step;
	return at == n;
}

bool gn_share_message_parse(struct gn_share_message *m, size_t n)
{
	char *rest = m->bytes;

	if (n > GN_SHARE_DATAGRAM_MAX)
		return false;
	/* strip a trailing newline (from echo), spaces and NUL padding */
	while (n && strchr("\r\n ", rest[n - 1]))
		n--;
	rest[n] = '\0';
	if (!is_printable(rest, n))
		return false;
	m->supernode = strsep(&rest, ";");
	const char *code = strsep(&rest, ";");

	if (!rest || !*rest || !*m->supernode || strlen(code) != 2 || !gn_has_word("20 21 22", code))
		return false;
	m->code = (enum gn_share_code)strtol(code, NULL, 10);
	m->text = rest;
	m->has_hash = gn_sha256_find(rest, &m->hash);
	return m->code == GN_SHARE_FOUND || (m->has_hash && strlen(rest) == GN_SHA256_DIGITS);
}

/* ---- the multicast group ---- */

static void join_at(struct gn_multicast *g, const struct ifaddrs *a)
{
	const unsigned index = if_nametoindex(a->ifa_name);
	const struct ip_mreqn request = { .imr_multiaddr.s_addr = htonl(GROUP), .imr_ifindex = (int)index };
	union gn_endpoint here = { .any = *a->ifa_addr };
	const struct gn_ip ip = gn_endpoint_ip(&here);
	const char *text = GN_IP(&ip);

	if (g->n_interfaces == GN_ARRAY_LEN(g->interfaces) || (g->o->address && strcmp(g->o->address, text)))
		return;
	if (!g->n_interfaces && !g->o->name)
		snprintf(g->name, sizeof(g->name), "%s:%u", text, (unsigned)g->o->port);
	if (!g->n_interfaces || g->interfaces[g->n_interfaces - 1] != index)
		g->interfaces[g->n_interfaces++] = index;
	setsockopt(g->fd, IPPROTO_IP, IP_ADD_MEMBERSHIP, &request, sizeof(request));
}

static void join_matching(struct gn_multicast *g, const struct ifaddrs *all, unsigned flags)
{
	for (const struct ifaddrs *a = all; a; a = a->ifa_next)
		if (a->ifa_addr && a->ifa_addr->sa_family == AF_INET && (a->ifa_flags & flags) == flags)
			join_at(g, a);
}

/* Join on each interface explicitly, because a LAN without a gateway has no route to the group. */
void gn_multicast_join(struct gn_multicast *g)
{
	struct ifaddrs *all;

	if (getifaddrs(&all))
		return;
	GN_LOCK_GUARD(&g->lock);

	g->n_interfaces = 0;
	join_matching(g, all, IFF_UP | IFF_MULTICAST);
	if (!g->n_interfaces)
		join_matching(g, all, IFF_UP | IFF_LOOPBACK);
	freeifaddrs(all);
}

int gn_multicast_open(struct gn_multicast *g, const struct gn_app_options *o, struct gn_err *err)
{
	const char *name = o->name ? o->name : "supernode";
	const int off = 0;

	if (strlen(name) >= sizeof(g->name) || strchr(name, ';') || !is_printable(name, strlen(name)))
		return gn_fail(err, -EINVAL,
			       "app supernode: the name must be printable, without "
			       "\";\" and at most %zu bytes long",
			       sizeof(g->name) - 1);
	*g = (struct gn_multicast){ .o = o, .lock = PTHREAD_MUTEX_INITIALIZER };
	strcpy(g->name, name);
	g->fd = gn_endpoint_listen("0.0.0.0", PORT, SOCK_DGRAM, err);
	if (g->fd < 0)
		return g->fd;
	setsockopt(g->fd, IPPROTO_IP, IP_MULTICAST_ALL, &off, sizeof(off));
	gn_multicast_join(g);
	if (o->address && !g->n_interfaces)
		return gn_fail(err, -EINVAL, "%s is not an IPv4 address of this node; see \"ip address\"",
			       o->address);
	return 0;
}

const char *gn_multicast_name(struct gn_multicast *g, char buf[GN_SUPERNODE_TEXT])
{
	GN_LOCK_GUARD(&g->lock);

	return strcpy(buf, g->name);
}

void gn_multicast_send(struct gn_multicast *g, enum gn_share_code code, const char *text,
		       const struct gn_share_message *query)
{
	const struct sockaddr_in group = { .sin_family = AF_INET,
					   .sin_port = htons(PORT),
					   .sin_addr.s_addr = htonl(GROUP) };
	char bytes[GN_SHARE_DATAGRAM_MAX];
	GN_LOCK_GUARD(&g->lock);

	snprintf(bytes, sizeof(bytes), "%s;%d;%s", g->name, code, text);
	for (size_t i = 0; i < g->n_interfaces; i++) {
		const struct ip_mreqn by = { .imr_ifindex = (int)g->interfaces[i] };

		if (setsockopt(g->fd, IPPROTO_IP, IP_MULTICAST_IF, &by, sizeof(by)) == 0)
			sendto(g->fd, bytes, strlen(bytes), MSG_DONTWAIT, (const struct sockaddr *)&group,
			       sizeof(group));
	}
	/* A client that queries from another port may not receive the group's traffic, so also reply by
	 * unicast (as in RFC 6762, section 6.7), but only on directly connected networks. */
	if (query && query->from.sin_port != group.sin_port)
		sendto(g->fd, bytes, strlen(bytes), MSG_DONTWAIT | MSG_DONTROUTE,
		       (const struct sockaddr *)&query->from, sizeof(query->from));
}

bool gn_multicast_receive(struct gn_multicast *g, gn_time until, struct gn_share_message *ret)
{
	socklen_t size = sizeof(ret->from);
	char name[GN_SUPERNODE_TEXT];

	if (!gn_app_wait(g->fd, until))
		return false;
	const ssize_t n = recvfrom(g->fd, ret->bytes, sizeof(ret->bytes), MSG_DONTWAIT,
				   (struct sockaddr *)&ret->from, &size);

	return n > 0 && gn_share_message_parse(ret, (size_t)n) &&
	       strcmp(ret->supernode, gn_multicast_name(g, name));
}
