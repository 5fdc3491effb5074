/* SPDX-License-Identifier: MIT */
#include "live/usage/meters.h"

#include <linux/if_link.h>
#include <linux/rtnetlink.h>
#include <string.h>

#include "live/netlink/netlink.h"

/* The time of reaped children is reported in clock ticks, so the sum for a tree may fall by this much. */
#define ROUNDING (50 * GN_MSEC)

void gn_process_meter_read(struct gn_process_meter *m, pid_t pid, const _Atomic uint64_t *reaped_cpu)
{
	struct gn_process_usage now = { 0 };

	if (pid != m->pid) {
		m->current = 0;
		gn_proc_files_close(&m->files);
	}
	m->pid = pid;
	m->memory = 0;
	if (!pid || !gn_process_usage(pid, reaped_cpu, &m->files, &now))
		return;
	/* A child that is reaped during the walk is missed once. If the time stays away, then its parent
	 * ignores SIGCHLD and the kernel has discarded it. */
	if (now.cpu + ROUNDING < m->current && gn_process_usage(pid, reaped_cpu, &m->files, &now) &&
	    !now.cpu_unknown && now.cpu + ROUNDING < m->current)
		m->current = now.cpu;
	if (!now.cpu_unknown && now.cpu > m->current) {
		m->cpu += now.cpu - m->current;
		m->current = now.cpu;
	}
	m->memory = now.resident;
}

struct dump {
	struct gn_byte_counts *counts;
	const struct gn_far_ends *ends;
	uint32_t netns;
};

/* What a far end receives is what the node has sent. */
static int take_interface(const struct nlmsghdr *m, void *context)
{
	const struct dump *d = context;
	const struct if_stats_msg *header = mnl_nlmsg_get_payload(m);
	const struct nlattr *attr = mnl_nlmsg_get_payload_offset(m, sizeof(*header));
	const uint32_t direction = gn_far_end_direction(d->ends, d->netns, header->ifindex);
	struct rtnl_link_stats64 stats = { .rx_bytes = 0 };

	/* Only one attribute was requested, but padding may precede it. */
	for (const char *end = (const char *)m + m->nlmsg_len;
	     direction != GN_NONE && mnl_attr_ok(attr, (int)(end - (const char *)attr));
	     attr = mnl_attr_next(attr)) {
		if (mnl_attr_get_type(attr) != IFLA_STATS_LINK_64)
			continue;
		struct gn_byte_counts *c = &d->counts[direction];

		memcpy(&stats, mnl_attr_get_payload(attr),
		       GN_MIN(sizeof(stats), (size_t)mnl_attr_get_payload_len(attr)));
		c->sent = GN_MAX(c->sent, (uint64_t)stats.rx_bytes);
		c->received = GN_MAX(c->received, (uint64_t)stats.tx_bytes);
	}
	return 0;
}

int gn_byte_counts_read(struct gn_byte_counts *counts, const struct gn_far_ends *ends, uint32_t netns,
			int socket, struct gn_err *err)
{
	_Alignas(8) char buffer[64] = { 0 };
	struct nlmsghdr *request = mnl_nlmsg_put_header(buffer);
	struct if_stats_msg *header = mnl_nlmsg_put_extra_header(request, sizeof(*header));

	request->nlmsg_type = RTM_GETSTATS;
	header->filter_mask = IFLA_STATS_FILTER_BIT(IFLA_STATS_LINK_64);
	return gn_nl_dump(socket, request, take_interface, &(struct dump){ counts, ends, netns }, err);
}
