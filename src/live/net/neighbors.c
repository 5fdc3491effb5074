/* SPDX-License-Identifier: MIT */
/* Flushes the neighbor cache of a running node. */
#include <linux/rtnetlink.h>
#include <string.h>

#include "live/net/network.h"
#include "live/netlink/namespace.h"
#include "live/netlink/netlink.h"

static int save_if_learned(const struct nlmsghdr *m, void *stream)
{
	const struct ndmsg *neighbor = mnl_nlmsg_get_payload(m);

	if (neighbor->ndm_state & (NUD_REACHABLE | NUD_STALE | NUD_DELAY | NUD_PROBE))
		fwrite(m, 1, m->nlmsg_len, stream);
	return 0;
}

int gn_network_flush_neighbors(const struct gn_network *net, uint32_t node, struct gn_err *err)
{
	GN_CLEANUP(gn_close_p) int fd = -1;
	struct gn_string learned;
	int r = gn_netns_socket(gn_network_netns(net, node), &fd, err), n = 0;

	if (r < 0)
		return r;
	r = gn_nl_dump_all(fd, RTM_GETNEIGH, AF_UNSPEC, sizeof(struct ndmsg), save_if_learned,
			   gn_string_begin(&learned), err);
	GN_CLEANUP(gn_free_p) void *messages = gn_string_finish(&learned);
	GN_CLEANUP(gn_free_p) struct gn_nl_batch *b = gn_alloc(1, sizeof(*b));
	int left = (int)learned.n;

	gn_nl_use(b, fd);
	for (const struct nlmsghdr *m = messages; r == 0 && mnl_nlmsg_ok(m, left);
	     m = mnl_nlmsg_next(m, &left)) {
		struct nlmsghdr *request = gn_nl_request(b, "cannot remove a neighbor entry");
		const size_t size = mnl_nlmsg_get_payload_len(m);

		request->nlmsg_type = RTM_DELNEIGH;
		memcpy(mnl_nlmsg_put_extra_header(request, size), mnl_nlmsg_get_payload(m), size);
		r = gn_nl_flush(b, err);
		n += r == 0;
		if (r == -ENOENT) /* the entry has expired meanwhile */
			r = 0;
	}
	return r < 0 ? r : n;
}
