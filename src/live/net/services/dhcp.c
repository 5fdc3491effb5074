/* SPDX-License-Identifier: MIT */
/* The DHCP client of a node: runs udhcpc, serves as the hook that reports its leases, and gives the node
 * their address, gateway and name server. A restart with a new address uses the same requests. */
#include "live/net/services/dhcp.h"

#include <fcntl.h>
#include <linux/rtnetlink.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/sendfile.h>
#include <sys/stat.h>

#include "live/net/services/nameserver.h"
#include "live/net/state.h"
#include "live/netlink/request.h"

#define CLIENT_VARIABLE "GOSSIPNET_CLIENT"
#define HOOK		"#!/proc/self/fd/6 dhcp-hook\n" /* descriptor 6 follows HOOK_SOCKET */
enum { HOOK_SOCKET = GN_DAEMON_FIRST_FD };

/* Open this executable, or a copy if the DHCP client's user may not execute it. Return: a descriptor or
 * -1. */
static int open_self(void)
{
	GN_CLEANUP(gn_close_p) int self = open("/proc/self/exe", O_RDONLY | O_CLOEXEC);
	struct stat st;

	if (self < 0 || fstat(self, &st) < 0)
		return -1;
	if (st.st_mode & S_IXOTH)
		return gn_steal_fd(&self);
	GN_CLEANUP(gn_close_p) int copy = memfd_create("gossipnet", MFD_CLOEXEC | MFD_ALLOW_SEALING);

	if (copy < 0 || sendfile(copy, self, NULL, (size_t)st.st_size) != st.st_size ||
	    fcntl(copy, F_ADD_SEALS, F_SEAL_WRITE | F_SEAL_SHRINK | F_SEAL_GROW) < 0)
		return -1;
	return gn_steal_fd(&copy);
}

int gn_udhcpc_open(struct gn_udhcpc *u, struct gn_err *err)
{
	GN_CLEANUP(gn_close_p) int self = open_self();
	int ends[2];

	if (self < 0 || socketpair(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0, ends) < 0)
		return gn_fail(err, -errno,
			       "cannot prepare the hook for DHCP clients to report their leases: %m");
	*u = (struct gn_udhcpc){ .leases = ends[0], .hooks = ends[1], .self = gn_steal_fd(&self) };
	return 0;
}

void gn_udhcpc_close(struct gn_udhcpc *u)
{
	gn_close_p(&u->leases);
	gn_close_p(&u->hooks);
	gn_close_p(&u->self);
}

int gn_udhcpc_start(const struct gn_udhcpc *u, struct gn_network *net, const struct gn_interface *i,
		    uint32_t client, struct gn_err *err)
{
	char number[sizeof(CLIENT_VARIABLE) + 12];
	/* udhcpc tries ten times, a second apart, and starts over after 5 s. A server that pings first
	 * needs 3 s. */
	const char *retry_interval = net->topology->ethernet->untuned ? "-T6" : "-T1";
	const char *const words[] = { "busybox",     "udhcpc", "-f",	       "-i",  i->name,
				      "-s/run/hook", "-t10",   retry_interval, "-A5", NULL };
	const struct gn_daemon_options o = {
		.argv = words,
		.environment = (const char *const[]){ number, NULL },
		.node = net->topology->nodes[i->node].name,
		.netns = net->netns.nodes[i->node],
		.capabilities = GN_CAP(NET_RAW) | GN_CAP(NET_BIND_SERVICE),
		.files = (const struct gn_daemon_file[]){ { "hook", HOOK }, { NULL, NULL } },
		.fds = { u->hooks, u->self },
	};

	snprintf(number, sizeof(number), CLIENT_VARIABLE "=%u", client);
	return gn_daemon_start(&net->daemons, &o, NULL, err);
}

bool gn_udhcpc_next(const struct gn_udhcpc *u, struct gn_lease *ret)
{
	return recv(u->leases, ret, sizeof(*ret), MSG_DONTWAIT) == sizeof(*ret) && ret->bits <= 32;
}

/* ---- the hook ---- */

/* Return the first IPv4 address listed in an environment variable, or 0. */
static uint32_t address_in(const char *variable)
{
	const char *list = getenv(variable);
	char first[16];
	struct gn_ip ip;

	return list && sscanf(list, "%15[0-9.]", first) == 1 && gn_ip_parse(first, &ip) ? gn_ip_to_u32(&ip)
											: 0;
}

int gn_udhcpc_hook(const char *event, struct gn_err *err)
{
	const char *client = getenv(CLIENT_VARIABLE);

	if (!client)
		return gn_fail(err, -EINVAL,
			       "this command is internal: only the DHCP clients of a run call it");
	struct gn_lease lease = { .client = (uint32_t)strtoul(client, NULL, 10) };

	if (gn_has_word("bound renew", event)) {
		const uint32_t mask = address_in("subnet");

		lease.ip = address_in("ip");
		lease.bits = mask ? (uint32_t)__builtin_popcount(mask) : 32;
		lease.gateway = address_in("router");
		lease.dns = address_in("dns");
	} else if (strcmp(event, "deconfig")) {
		return 0;
	}
	return send(HOOK_SOCKET, &lease, sizeof(lease), 0) < 0
		       ? gn_fail(err, -errno, "cannot send the DHCP lease to the main gossipnet process: %m")
		       : 0;
}

/* ---- applying a lease ---- */

/* A static gateway has metric 0 and takes precedence; DHCP gateways follow in interface order. */
enum { FIRST_METRIC = 100 };

static void close_batch(struct gn_nl_batch **b)
{
	gn_close_p(&(*b)->fd);
	free(*b);
}

/* The caller closes *@ret, even after a failure. */
static int open_batch(int netns, struct gn_nl_batch **ret, struct gn_err *err)
{
	*ret = gn_alloc(1, sizeof(**ret));
	(*ret)->fd = -1;
	return gn_netns_socket(netns, &(*ret)->fd, err);
}

static struct nlmsghdr *address_request(struct gn_nl_batch *b, const struct gn_interface *i,
					const struct gn_lease *l)
{
	const struct gn_ip ip = gn_ip_from_u32(l->ip, (uint8_t)l->bits);
	struct nlmsghdr *m = gn_nl_request(b, "cannot assign the address %s", GN_PREFIX(&ip));

	gn_msg_ip_address(m, i->index, &ip);
	return m;
}

static void remove_address(struct gn_nl_batch *b, const struct gn_interface *i, const struct gn_lease *l,
			   struct gn_err *err)
{
	struct nlmsghdr *m = address_request(b, i, l);

	m->nlmsg_type = RTM_DELADDR;
	m->nlmsg_flags = 0;
	gn_nl_flush(b, err); /* the user may have removed the address already */
}

/* The leased address is the route's source, so the kernel deletes the route with the address. */
static void add_gateway(struct gn_nl_batch *b, const struct gn_interface *i, const struct gn_lease *l,
			uint32_t metric)
{
	const struct gn_ip leased = gn_ip_from_u32(l->ip, 32);
	const struct gn_ip_route route = { .to.family = AF_INET,
					   .via = gn_ip_from_u32(l->gateway, 32),
					   .interface = i,
					   .src = &leased,
					   .metric = metric };
	struct nlmsghdr *m =
		gn_nl_request(b, "cannot add the default route via the DHCP gateway %s", GN_IP(&route.via));

	gn_msg_ip_route(m, &route);
	struct rtmsg *header = mnl_nlmsg_get_payload(m);

	header->rtm_protocol = RTPROT_DHCP;
	header->rtm_flags = 0;
}

int gn_network_lease(const struct gn_network *net, const struct gn_interface *i,
		     const struct gn_lease *before, const struct gn_lease *now, struct gn_err *err)
{
	const struct gn_interface *first = net->topology->ethernet->setups[i->node].interfaces;
	GN_CLEANUP(close_batch) struct gn_nl_batch *b = NULL;
	const int r = open_batch(net->netns.nodes[i->node], &b, err);

	if (r < 0)
		return r;
	if (before->ip &&
	    (before->ip != now->ip || before->bits != now->bits || before->gateway != now->gateway))
		remove_address(b, i, before, err);
	if (now->ip)
		address_request(b, i, now);
	if (now->ip && now->gateway)
		add_gateway(b, i, now, i->metric ? i->metric : FIRST_METRIC + (uint32_t)(i - first));
	return gn_nl_flush(b, err);
}

/* The interface always has an address, so the kernel keeps its routes and neighbor entries. */
int gn_network_change_address(const struct gn_network *net, const struct gn_interface *i, uint32_t before,
			      uint32_t now, struct gn_err *err)
{
	GN_CLEANUP(close_batch) struct gn_nl_batch *b = NULL;
	int r = open_batch(net->netns.nodes[i->node], &b, err);

	if (r < 0)
		return r;
	gn_msg_promote_secondaries(gn_nl_request(b, "cannot configure %s", i->name), i->index);
	address_request(b, i, &(struct gn_lease){ .ip = now, .bits = i->ips->bits });
	if ((r = gn_nl_flush(b, err)) < 0)
		return r;
	remove_address(b, i, &(struct gn_lease){ .ip = before, .bits = i->ips->bits }, err);
	return 0;
}

int gn_network_nameserver(const struct gn_network *net, uint32_t node, const struct gn_ip *server,
			  struct gn_err *err)
{
	GN_CLEANUP(close_batch) struct gn_nl_batch *b = NULL;
	const int r = open_batch(net->netns.nodes[node], &b, err);

	if (r < 0)
		return r;
	gn_nameserver_store(b, server);
	return gn_nl_flush(b, err);
}
