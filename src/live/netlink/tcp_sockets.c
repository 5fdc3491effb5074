/* SPDX-License-Identifier: MIT */
#include "live/netlink/tcp_sockets.h"

#include <linux/sock_diag.h>
#include <netinet/in.h>
#include <string.h>

#include "live/netlink/netlink.h"

struct request {
	struct nlmsghdr header;
	struct inet_diag_req_v2 body;
};

static struct gn_ip address_of(uint8_t family, const uint32_t words[4])
{
	const bool is_mapped = family == AF_INET6 && !words[0] && !words[1] && words[2] == htonl(0xffff);
	struct gn_ip ip = { .family = is_mapped ? AF_INET : family };

	ip.bits = (uint8_t)(8 * gn_ip_size(&ip));
	memcpy(ip.bytes, is_mapped ? &words[3] : words, gn_ip_size(&ip));
	return ip;
}

static int add_socket(const struct nlmsghdr *m, void *context)
{
	const struct inet_diag_msg *d = mnl_nlmsg_get_payload(m);
	struct gn_tcp_sockets *s = context;

	if (mnl_nlmsg_get_payload_len(m) < sizeof(*d))
		return 0;
	*GN_APPEND(s->all, s->n, s->cap) =
		(struct gn_tcp_socket){ address_of(d->idiag_family, d->id.idiag_src),
					address_of(d->idiag_family, d->id.idiag_dst), *d };
	return 0;
}

int gn_tcp_sockets_read(struct gn_tcp_sockets *s, uint32_t states, struct gn_err *err)
{
	static const uint8_t families[] = { AF_INET, AF_INET6 };
	int r = s->fd < 0 ? gn_nl_open(NETLINK_SOCK_DIAG, &s->fd, err) : 0;

	s->n = 0;
	for (size_t i = 0; r == 0 && i < GN_ARRAY_LEN(families); i++) {
		struct request q = { .header = { .nlmsg_len = sizeof(q), .nlmsg_type = SOCK_DIAG_BY_FAMILY },
				     .body = { .sdiag_family = families[i],
					       .sdiag_protocol = IPPROTO_TCP,
					       .idiag_states = states } };

		r = gn_nl_dump(s->fd, &q.header, add_socket, s, err);
	}
	return r < 0 ? gn_wrap(err, r, "cannot list the TCP sockets") : 0;
}

void gn_tcp_sockets_done(struct gn_tcp_sockets *s)
{
	gn_close_p(&s->fd);
	free(s->all);
}

bool gn_tcp_socket_is_internal(const struct gn_tcp_socket *socket)
{
	return !gn_ip_compare(&socket->local, &socket->remote) ||
	       (socket->remote.family == AF_INET && socket->remote.bytes[0] == IN_LOOPBACKNET);
}

int gn_tcp_sockets_abort(const struct gn_tcp_sockets *s, const struct gn_tcp_socket *socket)
{
	const struct request q = { .header = { .nlmsg_len = sizeof(q),
					       .nlmsg_type = SOCK_DESTROY,
					       .nlmsg_flags = NLM_F_REQUEST | NLM_F_ACK },
				   .body = { .sdiag_family = socket->diag.idiag_family,
					     .sdiag_protocol = IPPROTO_TCP,
					     .id = socket->diag.id } };
	struct {
		struct nlmsghdr header;
		struct nlmsgerr body;
	} reply;

	if (send(s->fd, &q, sizeof(q), 0) < 0)
		return -errno;
	return recv(s->fd, &reply, sizeof(reply), MSG_DONTWAIT) == sizeof(reply) ? reply.body.error : -EIO;
}
