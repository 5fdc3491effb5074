/* SPDX-License-Identifier: MIT */
/*
 * Baseline for the setup benchmark: build a minimal LAN with one process and network namespace per node,
 * and a veth pair from each namespace to a 64-port bridge. The LAN has no addresses, routes or gossip.
 *
 *	floor NODES	build the LAN, kill the processes, and print the duration of each phase in seconds
 *	floor clean	wait until the kernel has destroyed all released namespaces, and print the seconds
 */
#include <linux/rtnetlink.h>
#include <linux/veth.h>
#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/wait.h>

#include "live/netlink/netlink.h"
#include "live/netlink/request.h"
#include "util/time.h"

enum { PORTS = 64, FIRST_BRIDGE = 2, FIRST_PORT = 1000000 };

static struct gn_nl_batch batch;
static int ready[2];

static void must(bool holds, const char *what)
{
	if (holds)
		return;
	fprintf(stderr, "floor: %s: %m\n", what);
	exit(1);
}

static void ask(void)
{
	struct gn_err err = { "" };

	must(!gn_nl_flush(&batch, &err), err.text);
}

static void make_bridge(uint32_t index)
{
	struct nlmsghdr *m = gn_nl_request(&batch, "a bridge");
	char name[IFNAMSIZ];

	snprintf(name, sizeof(name), "br%u", index);
	gn_msg_bridge(m, name, index, (const uint8_t[6]){ 2 }, "");
	ask();
}

static void make_link(uint32_t index, uint32_t bridge, pid_t node)
{
	struct nlmsghdr *m = gn_nl_request(&batch, "a link");
	char name[IFNAMSIZ];

	snprintf(name, sizeof(name), "p%u", index);
	gn_msg_up(m, index);
	m->nlmsg_flags = NLM_F_CREATE | NLM_F_EXCL;
	mnl_attr_put_strz(m, IFLA_IFNAME, name);
	mnl_attr_put_u32(m, IFLA_MASTER, bridge);
	struct nlattr *info = mnl_attr_nest_start(m, IFLA_LINKINFO);
	mnl_attr_put_strz(m, IFLA_INFO_KIND, "veth");
	struct nlattr *data = mnl_attr_nest_start(m, IFLA_INFO_DATA);
	struct nlattr *peer = mnl_attr_nest_start(m, VETH_INFO_PEER);
	mnl_nlmsg_put_extra_header(m, sizeof(struct ifinfomsg));
	mnl_attr_put_strz(m, IFLA_IFNAME, "eth0");
	mnl_attr_put_u32(m, IFLA_NET_NS_PID, (uint32_t)node);
	mnl_attr_nest_end(m, peer);
	mnl_attr_nest_end(m, data);
	mnl_attr_nest_end(m, info);
	ask();
}

static void start_nodes(pid_t *nodes, uint32_t n)
{
	bool made;

	for (uint32_t i = 0; i < n; i++) {
		nodes[i] = fork();
		must(nodes[i] >= 0, "fork");
		if (nodes[i])
			continue;
		prctl(PR_SET_PDEATHSIG, SIGKILL);
		made = !unshare(CLONE_NEWNET);
		must(write(ready[1], &made, 1) == 1, "write");
		for (;;)
			pause();
	}
	for (uint32_t i = 0; i < n; i++)
		must(read(ready[0], &made, 1) == 1 && made, "a namespace");
}

static void stop_nodes(const pid_t *nodes, uint32_t n)
{
	for (uint32_t i = 0; i < n; i++)
		kill(nodes[i], SIGKILL);
	for (uint32_t i = 0; i < n; i++)
		waitpid(nodes[i], NULL, 0);
}

static gn_time say(const char *phase, gn_time since)
{
	const gn_time now = gn_now();

	printf("%s %.3f\n", phase, (double)(now - since) / GN_SEC);
	return now;
}

static void build(uint32_t n)
{
	GN_CLEANUP(gn_free_p) pid_t *nodes = calloc(n, sizeof(*nodes));
	const gn_time began = gn_now();

	must(nodes, "memory");
	start_nodes(nodes, n);
	gn_time t = say("namespaces", began);

	for (uint32_t i = 0; i < n; i++) {
		if (i % PORTS == 0)
			make_bridge(FIRST_BRIDGE + i / PORTS);
		make_link(FIRST_PORT + i, FIRST_BRIDGE + i / PORTS, nodes[i]);
	}
	say("links", t);
	t = say("ready", began);
	close(batch.fd); /* Releasing the bridges together with the nodes is the fastest teardown. */
	must(!unshare(CLONE_NEWNET), "a namespace");
	stop_nodes(nodes, n);
	say("stop", t);
}

/*
 * Return the time that the kernel takes to destroy a newly released namespace, detected by the removal of
 * its link. A single kernel worker destroys namespaces in order, so this time includes the worker's
 * backlog.
 */
static gn_dur remove_one_more(void)
{
	const gn_time began = gn_now();
	char name[IFNAMSIZ];
	pid_t node;

	start_nodes(&node, 1);
	make_link(FIRST_PORT, 0, node);
	stop_nodes(&node, 1);
	while (if_indextoname(FIRST_PORT, name))
		usleep(5000);
	return gn_now() - began;
}

/* Wait until the kernel's cleanup worker is idle: several namespaces in a row are destroyed quickly. */
static void wait_until_clean(void)
{
	const gn_time began = gn_now();
	gn_time busy = began;

	for (int quick = 0; quick < 4; quick++) {
		if (remove_one_more() < 100 * GN_MSEC)
			continue;
		busy = gn_now();
		quick = -1;
		must(busy - began < 600 * GN_SEC, "the kernel does not come to rest");
	}
	printf("cleaning %.3f\n", (double)(busy - began) / GN_SEC);
}

int main(int argc, char **argv)
{
	must(argc == 2, "usage: floor NODES | clean");
	must(!unshare(CLONE_NEWNET) && !pipe(ready) && !gn_nl_open(NETLINK_ROUTE, &batch.fd, NULL),
	     "a namespace");
	if (!strcmp(argv[1], "clean"))
		wait_until_clean();
	else
		build((uint32_t)atoi(argv[1]));
	return 0;
}
