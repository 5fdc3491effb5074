/* SPDX-License-Identifier: MIT */
/* Reads the counters of the packets that an overloaded kernel has dropped. */
#include <inttypes.h>
#include <linux/rtnetlink.h>
#include <string.h>

#include "live/fidelity/cpu_load.h"
#include "live/netlink/netlink.h"

/* The file has one line of hexadecimal numbers per CPU, and the drops are the second. */
static uint64_t softnet_drops(const char *path)
{
	GN_CLEANUP(gn_fclose_p) FILE *file = fopen(path, "re");
	uint64_t sum = 0, dropped;

	while (file && fscanf(file, "%*x %" SCNx64 "%*[^\n]", &dropped) == 1)
		sum += dropped;
	return sum;
}

static int read_table_fulls(const struct nlmsghdr *m, void *ret)
{
	const struct nlattr *a;

	mnl_attr_for_each(a, m, sizeof(struct ndtmsg))
	{
		if (mnl_attr_get_type(a) == NDTA_STATS &&
		    mnl_attr_get_payload_len(a) >= sizeof(struct ndt_stats))
			memcpy(ret,
			       (const char *)mnl_attr_get_payload(a) +
				       offsetof(struct ndt_stats, ndts_table_fulls),
			       sizeof(uint64_t));
	}
	return 0;
}

/* /proc/net/stat/arp_cache has the same counter, but exists only in the initial network namespace. */
static uint64_t arp_table_overflows(void)
{
	GN_CLEANUP(gn_close_p) int fd = -1;
	uint64_t overflows = 0;

	if (gn_nl_open(NETLINK_ROUTE, &fd, NULL) == 0)
		gn_nl_dump_all(fd, RTM_GETNEIGHTBL, AF_INET, sizeof(struct ndtmsg), read_table_fulls,
			       &overflows, NULL);
	return overflows;
}

struct gn_kernel_drops gn_kernel_drops(void)
{
	return (struct gn_kernel_drops){ .softnet = softnet_drops("/proc/net/softnet_stat"),
					 .neighbours = arp_table_overflows() };
}
