/* SPDX-License-Identifier: MIT */
#include "live/shaper/hooks.h"

#include <linux/pkt_sched.h>
#include <linux/rtnetlink.h>

#include "live/netlink/request.h"

enum { SMALL_NETWORK_LINKS = 500 };

static bool is_large(uint32_t links)
{
	return links > SMALL_NETWORK_LINKS;
}

static uint32_t block_of(uint32_t index, bool ingress)
{
	return 2 * index + ingress;
}

/* Add a clsact qdisc to the interface @at. Unless @of is 0, use the numbered blocks of the interface @of. */
static void queue_clsact(struct gn_nl_batch *b, uint32_t at, uint32_t of, const char *what)
{
	struct nlmsghdr *m = gn_nl_request(b, "%s", what);

	gn_msg_clsact(m, at);
	if (of) {
		mnl_attr_put_u32(m, TCA_INGRESS_BLOCK, block_of(of, true));
		mnl_attr_put_u32(m, TCA_EGRESS_BLOCK, block_of(of, false));
	}
}

void gn_hooks_queue(struct gn_nl_batch *b, uint32_t links, uint32_t index, const char *what)
{
	queue_clsact(b, index, is_large(links) ? index : 0, what);
	if (!is_large(links))
		return;
	queue_clsact(b, GN_LOOPBACK, index, what);
	gn_msg_remove_clsact(gn_nl_request(b, "%s", what), GN_LOOPBACK);
}

void gn_hooks_address(uint32_t links, struct nlmsghdr *filter)
{
	struct tcmsg *t = mnl_nlmsg_get_payload(filter);

	if (is_large(links)) {
		t->tcm_block_index =
			block_of((uint32_t)t->tcm_ifindex, TC_H_MIN(t->tcm_parent) == TC_H_MIN_INGRESS);
		t->tcm_ifindex = (int)TCM_IFINDEX_MAGIC_BLOCK;
	}
}
