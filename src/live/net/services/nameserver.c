/* SPDX-License-Identifier: MIT */
#include "live/net/services/nameserver.h"

#include <linux/rtnetlink.h>
#include <string.h>

#include "live/netlink/request.h"

#define ALIAS_PREFIX "nameserver "

void gn_nameserver_store(struct gn_nl_batch *b, const struct gn_ip *server)
{
	struct nlmsghdr *m = gn_nl_request(b, "cannot store the name server address in the alias of lo");
	char alias[sizeof(ALIAS_PREFIX) + GN_IP_TEXT];

	snprintf(alias, sizeof(alias), ALIAS_PREFIX "%s", server->family ? GN_IP(server) : "none");
	gn_msg_up(m, GN_LOOPBACK);
	mnl_attr_put_strz(m, IFLA_IFALIAS, alias);
}

static int parse_alias(const struct nlmsghdr *m, void *context)
{
	const struct ifinfomsg *link = mnl_nlmsg_get_payload(m);
	struct gn_ip *ret = context;
	struct nlattr *a;

	if (link->ifi_index != GN_LOOPBACK)
		return 0;
	mnl_attr_for_each(a, m, sizeof(*link))
	{
		if (mnl_attr_get_type(a) != IFLA_IFALIAS ||
		    strncmp(mnl_attr_get_str(a), ALIAS_PREFIX, strlen(ALIAS_PREFIX)))
			continue;
		if (!gn_ip_parse(mnl_attr_get_str(a) + strlen(ALIAS_PREFIX), ret))
			*ret = (struct gn_ip){ .family = 0 };
		return 1;
	}
	return -ENOENT;
}

bool gn_nameserver_read(struct gn_ip *ret)
{
	_Alignas(8) char request[64];
	struct nlmsghdr *m = mnl_nlmsg_put_header(request);
	GN_CLEANUP(gn_close_p) int fd = -1;

	gn_msg_get_link(m, 0);
	return gn_nl_open(NETLINK_ROUTE, &fd, NULL) == 0 && gn_nl_dump(fd, m, parse_alias, ret, NULL) > 0;
}
