/* SPDX-License-Identifier: MIT */
#include "live/ports/ports.h"

#include <ifaddrs.h>
#include <net/if.h>
#include <netinet/in.h>
#include <sched.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/wait.h>

#include "live/ports/forwarder.h"
#include "topo/published_ports.h"
#include "util/fd_passing.h"
#include "util/log.h"
#include "util/privileges.h"
#include "util/spawn.h"
#include "util/text.h"

#define FORWARDER_USER	UINT32_C(0x0ffdfff0) /* added to GN_NODE_UID */
#define SESSION_TIMEOUT (90 * GN_SEC)

enum { CONNECTIONS_MAX = 4096, SESSIONS_MAX = 1024, FREE_PORT_ATTEMPTS = 20, LINES_SHOWN = 20 };

struct gn_ports {
	const struct gn_topology *t;
	struct gn_published_ports bound; /* the plan, with the ports that were chosen */
	struct gn_port_listener listeners[2 * GN_PUBLISHED_PORTS_MAX];
	size_t n_listeners;
	char *text;
	pid_t connector, forwarder;
};

union address {
	struct sockaddr any;
	struct sockaddr_in v4;
	struct sockaddr_in6 v6;
};

static union address address_of(const struct gn_ip *ip, uint16_t port)
{
	union address a = { .v6 = { .sin6_family = ip->family, .sin6_port = htons(port) } };

	memcpy(ip->family == AF_INET ? (void *)&a.v4.sin_addr : &a.v6.sin6_addr, ip->bytes, gn_ip_size(ip));
	return a;
}

static int open_socket(const struct gn_ip *ip, bool udp)
{
	return socket(ip->family, (udp ? SOCK_DGRAM : SOCK_STREAM) | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
}

static uint16_t local_port(int fd)
{
	union address a = { .v6.sin6_port = 0 };

	getsockname(fd, &a.any, &(socklen_t){ sizeof(a) });
	return ntohs(a.v6.sin6_port);
}

/* ---- listening ---- */

/* Return: the number of the port, or -errno. */
static int add_listener(struct gn_ports *p, uint32_t index, const struct gn_ip *ip, uint16_t number)
{
	const bool udp = p->bound.all[index].udp;
	const union address a = address_of(ip, number);
	GN_CLEANUP(gn_close_p) int fd = open_socket(ip, udp);

	/* For TCP, SO_REUSEADDR only overrides the TIME-WAIT state of the previous run's connections. */
	if (fd < 0 || setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &(int){ !udp }, sizeof(int)) ||
	    bind(fd, &a.any, sizeof(a)) || (!udp && listen(fd, SOMAXCONN)))
		return -errno;
	p->listeners[p->n_listeners++] =
		(struct gn_port_listener){ .socket.fd = fd, .target = index, .udp = udp };
	return local_port(gn_steal_fd(&fd));
}

static void close_listeners(struct gn_ports *p, size_t kept)
{
	while (p->n_listeners > kept)
		close(p->listeners[--p->n_listeners].socket.fd);
}

/* The port must be free on both addresses, or else "localhost" could lead to another server. */
static int listen_on(struct gn_ports *p, uint32_t index, uint16_t number)
{
	const struct gn_ip v4 = gn_ip_from_u32(INADDR_LOOPBACK, 32), v6 = { AF_INET6, { [15] = 1 }, 128 };
	const struct gn_ip *given = &p->bound.all[index].address;
	const int chosen = add_listener(p, index, given->family ? given : &v4, number);
	const int r = chosen < 0 || given->family ? 0 : add_listener(p, index, &v6, (uint16_t)chosen);

	if (r >= 0 || r == -EAFNOSUPPORT || r == -EADDRNOTAVAIL)
		return chosen;
	close_listeners(p, p->n_listeners - 1);
	return r;
}

static int open_port(struct gn_ports *p, uint32_t index, struct gn_err *err)
{
	struct gn_published_port *port = &p->bound.all[index];
	const int attempts = port->host_port ? port->host_last - port->host_port + 1 : FREE_PORT_ATTEMPTS;
	int r = -EADDRINUSE;

	for (int i = 0; r == -EADDRINUSE && i < attempts; i++)
		r = listen_on(p, index, (uint16_t)(port->host_port ? port->host_port + i : 0));
	if (r >= 0) {
		port->host_port = (uint16_t)r;
		return 0;
	}
	const char *remedy =
		r == -EADDRINUSE ? "; stop the program or the run that uses it, or choose another host port"
		: r == -EACCES	 ? "; choose a host port from 1024 on, or lower the sysctl "
				   "net.ipv4.ip_unprivileged_port_start"
				 : "";

	return gn_fail(err, r, "node %s: cannot publish port %u on this machine's %s port %u: %s%s",
		       p->t->nodes[port->node].name, port->port, port->udp ? "UDP" : "TCP", port->host_port,
		       strerror(-r), remedy);
}

/* Ports with less choice are opened first, so that the others cannot take their numbers. */
static int freedom_of(const struct gn_published_port *port)
{
	return port->host_port ? port->host_last > port->host_port : 2;
}

static void print_mapping(const void *context, FILE *f)
{
	const struct gn_ports *p = context;

	gn_published_ports_print(p->t, &p->bound, "", f);
}

static void warn_of_isolated_node(const struct gn_topology *t, const struct gn_published_ports *ports)
{
	for (uint32_t i = 0; t->nets && i < ports->n; i++) {
		const struct gn_node *n = &t->nodes[ports->all[i].node];

		if (!n->n_ports) {
			gn_log(GN_LOG_WARNING,
			       "node %s is on no network, so its published ports lead nowhere; attach it to one",
			       n->name);
			return;
		}
	}
}

int gn_ports_open(const struct gn_topology *t, struct gn_ports **ret, struct gn_err *err)
{
	struct gn_ports *p = calloc(1, sizeof(*p));
	int r = 0;

	if (!p)
		return gn_fail(err, -ENOMEM, "out of memory");
	p->t = t;
	for (uint32_t i = 0; i < t->published->n; i++)
		if (gn_is_local(t, t->published->all[i].node))
			p->bound.all[p->bound.n++] = t->published->all[i];
	warn_of_isolated_node(t, &p->bound);
	const struct gn_published_ports planned = p->bound;

	for (int freedom = 0; freedom <= 2; freedom++)
		for (uint32_t i = 0; !r && i < p->bound.n; i++)
			if (freedom_of(&planned.all[i]) == freedom)
				r = open_port(p, i, err);
	if (!r && !(p->text = gn_write_to_string(print_mapping, p)))
		r = gn_fail(err, -ENOMEM, "out of memory");
	if (r)
		gn_ports_free(p);
	else
		*ret = p;
	return r;
}

const char *gn_ports_text(const struct gn_ports *p)
{
	return p ? p->text : "";
}

/* ---- the connector ---- */

/* The plan lacks addresses from DHCP and of IPv6, so ask the kernel. It lists IPv4 addresses first. */
static struct gn_ip current_address(void)
{
	struct ifaddrs *all = NULL;
	struct gn_ip ip = { 0 };

	getifaddrs(&all);
	for (const struct ifaddrs *i = all; i && !ip.family; i = i->ifa_next) {
		const union address *a = (const void *)i->ifa_addr;
		const int family = a && !(i->ifa_flags & IFF_LOOPBACK) ? i->ifa_addr->sa_family : AF_UNSPEC;

		if (family == AF_INET) {
			ip = gn_ip_from_u32(ntohl(a->v4.sin_addr.s_addr), 32);
		} else if (family == AF_INET6 && !IN6_IS_ADDR_LINKLOCAL(&a->v6.sin6_addr)) {
			ip.family = AF_INET6;
			memcpy(ip.bytes, &a->v6.sin6_addr, sizeof(ip.bytes));
		}
	}
	freeifaddrs(all);
	return ip;
}

static int connect_in_node(const struct gn_ports *p, const struct gn_network *net, uint32_t index)
{
	const struct gn_published_port *port = &p->bound.all[index];
	const uint32_t planned = p->t->nodes[port->node].ip;

	if (setns(gn_network_netns(net, port->node), CLONE_NEWNET))
		return -1;
	const struct gn_ip ip = planned ? gn_ip_from_u32(planned, 32) : current_address();
	const union address a = address_of(&ip, port->port);
	GN_CLEANUP(gn_close_p) int fd = open_socket(&ip, port->udp);

	/* While no server has the port, the kernel may give it to this socket, which would talk to itself. */
	if (fd < 0 || (connect(fd, &a.any, sizeof(a)) && errno != EINPROGRESS) ||
	    local_port(fd) == port->port)
		return -1;
	return gn_steal_fd(&fd);
}

static void run_connector(const struct gn_ports *p, const struct gn_network *net, int channel)
{
	prctl(PR_SET_NAME, "port-connector", 0, 0, 0);
	for (uint32_t index;
	     recv(channel, &index, sizeof(index), 0) == sizeof(index) && index < p->bound.n;) {
		GN_CLEANUP(gn_close_p) int fd = connect_in_node(p, net, index);

		gn_send_with_fd(channel, &index, sizeof(index), fd);
	}
}

/* ---- the forwarder ---- */

static int ask_connector(void *context, uint32_t index)
{
	const int *channel = context;
	int fd = -1;

	if (gn_send_with_fd(*channel, &index, sizeof(index), -1))
		gn_receive_with_fd(*channel, &index, sizeof(index), &fd);
	return fd;
}

static void run_forwarder(struct gn_ports *p, int channel, pid_t parent)
{
	const rlim_t fixed = p->n_listeners + 16, wanted = 2 * CONNECTIONS_MAX + SESSIONS_MAX;
	struct rlimit files = { 0 };
	struct gn_err err;

	getrlimit(RLIMIT_NOFILE, &files);
	const rlim_t granted = GN_MIN(wanted, files.rlim_max - fixed);
	struct gn_port_forwarder f = { .connect = ask_connector,
				       .context = &channel,
				       .max_connections = (unsigned)(CONNECTIONS_MAX * granted / wanted),
				       .max_sessions = (unsigned)(SESSIONS_MAX * granted / wanted),
				       .session_timeout = SESSION_TIMEOUT };

	prctl(PR_SET_NAME, "port-forwarder", 0, 0, 0);
	gn_log_set_file(-1);
	if (!gn_clear_bounding_set(&err) &&
	    !gn_privileges_drop(FORWARDER_USER, (unsigned)(fixed + granted), parent, &err))
		gn_port_forwarder_run(&f, p->listeners, p->n_listeners, &err);
	gn_log(GN_LOG_ERROR, "cannot forward the published ports: %s", err.text);
}

/* ---- both processes ---- */

/* Start the connector if @net is set, and otherwise the forwarder. Return: its PID, or -Exxx. */
static pid_t start_process(struct gn_ports *p, const struct gn_network *net, int channel, struct gn_err *err)
{
	int keep[GN_ARRAY_LEN(p->listeners) + 2] = { channel, STDERR_FILENO };
	const size_t n = net ? p->bound.n : p->n_listeners;
	const pid_t parent = getpid();

	for (size_t i = 0; i < n; i++)
		keep[2 + i] = net ? gn_network_netns(net, p->bound.all[i].node) : p->listeners[i].socket.fd;
	const pid_t pid = gn_spawn(&(struct gn_spawn_options){ .name = "a process for the published ports",
							       .death_signal = SIGKILL,
							       .new_group = true,
							       .keep = { keep, n + 2 } },
				   err);

	if (pid)
		return pid;
	if (net)
		run_connector(p, net, channel);
	else
		run_forwarder(p, channel, parent);
	_exit(EXIT_FAILURE);
}

void gn_ports_log(unsigned i, const char *line)
{
	if (i == LINES_SHOWN)
		gn_log(GN_LOG_INFO, "`gossipnet ls` lists the other published ports");
	gn_log(i < LINES_SHOWN ? GN_LOG_INFO : GN_LOG_DEBUG, "published %.*s", (int)strcspn(line, "\n"),
	       line);
}

static void log_mapping(const char *text)
{
	for (unsigned i = 0; *text; i++, text += strcspn(text, "\n") + 1)
		gn_ports_log(i, text);
}

int gn_ports_start(struct gn_ports *p, const struct gn_network *net, struct gn_err *err)
{
	int pair[2];

	if (!p || !p->bound.n)
		return 0;
	if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, pair))
		return gn_fail(err, -errno, "cannot create a socket for the published ports: %m");
	p->connector = start_process(p, net, pair[0], err);
	p->forwarder = p->connector < 0 ? p->connector : start_process(p, NULL, pair[1], err);
	close(pair[0]);
	close(pair[1]);
	close_listeners(p, 0);
	if (p->forwarder < 0)
		return p->forwarder;
	log_mapping(p->text);
	return 0;
}

void gn_ports_stop(struct gn_ports *p)
{
	if (!p)
		return;
	if (p->forwarder > 0 && waitpid(p->forwarder, NULL, WNOHANG))
		gn_log(GN_LOG_WARNING, "the published ports closed early, because their forwarder died");
	else
		gn_kill_and_reap(p->forwarder);
	gn_kill_and_reap(p->connector);
	p->forwarder = p->connector = 0;
	close_listeners(p, 0);
}

struct gn_ports *gn_ports_free(struct gn_ports *p)
{
	gn_ports_stop(p);
	if (p)
		free(p->text);
	free(p);
	return NULL;
}
