/* SPDX-License-Identifier: MIT */
/*
 * Publishes ports of nodes on the machine's loopback interface, with two processes. The forwarder has no
 * privileges and handles all traffic. Entering a node's network namespace needs privileges, so the forwarder
 * gets its sockets in the nodes from the connector, which reads nothing but the index of a published port.
 * The machine needs no route or firewall rule, so no root is required.
 */
#include <ifaddrs.h>
#include <net/if.h>
#include <netinet/in.h>
#include <sched.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/wait.h>

#include "live/control/control.h"
#include "live/features/ports/forwarder.h"
#include "live/features/ports/variables.h"
#include "live/phases/emulation.h"
#include "store/gaps.h"
#include "topo/networks.h"
#include "topo/new_addresses.h"
#include "util/fd_passing.h"
#include "util/log.h"
#include "util/privileges.h"
#include "util/spawn.h"

#define FORWARDER_USER	UINT32_C(0x0ffdfff0) /* added to GN_NODE_UID */
#define SESSION_TIMEOUT (90 * GN_SEC)

enum { CONNECTIONS_MAX = 4096, SESSIONS_MAX = 1024, FREE_PORT_ATTEMPTS = 20, LINES_SHOWN = 20 };

struct gn_ports {
	const struct gn_topology *t;
	struct gn_published_ports bound; /* the plan, with the ports that were chosen */
	struct gn_port_listener listeners[2 * GN_PUBLISHED_PORTS_MAX];
	size_t n_listeners;
	char *text;		    /* the mapping, with a line for each port or range of ports */
	unsigned n_logged;	    /* lines of the mapping */
	_Atomic uint64_t *bypasses; /* see struct gn_fault_support; the forwarder's refusals follow */
	int channel;		    /* in the forwarder: the socket to the connector */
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

static bool crosses_links(const struct gn_topology *t, const struct gn_published_port *port)
{
	return gn_network_owner(t, port->from) != gn_network_owner(t, port->node);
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

	for (int i = 0; (r == -EADDRINUSE || r == -EACCES) && i < attempts; i++)
		r = listen_on(p, index, (uint16_t)(port->host_port ? port->host_port + i : 0));
	if (r >= 0) {
		port->host_port = (uint16_t)r;
		return 0;
	}
	if (r == -EACCES && port->host_port) { /* it is opened again with the ports that have a free choice */
		port->host_port = 0;
		return 0;
	}
	const char *remedy =
		r == -EADDRINUSE
			? "; stop the program or the run that uses it, choose another host port, or add --free-ports"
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

static void warn_of_privileged_ports(const struct gn_ports *p, const struct gn_published_ports *planned)
{
	for (uint32_t i = 0, shown = 0; i < planned->n && shown < LINES_SHOWN; i++) {
		const struct gn_published_port *wanted = &planned->all[i];
		const uint16_t got = p->bound.all[i].host_port;

		if (!wanted->host_port || (got >= wanted->host_port && got <= wanted->host_last))
			continue;
		shown++;
		gn_log(GN_LOG_WARNING,
		       "node %s: only root may listen on this machine's port %u, so port %u is published on port %u instead; for a fixed number, choose one from 1024 on",
		       p->t->nodes[wanted->node].name, wanted->host_port, wanted->port, got);
	}
}

static int check_machines(const struct gn_topology *t, struct gn_err *err)
{
	for (const struct gn_published_port *p = t->published->all; p < t->published->all + t->published->n;
	     p++)
		if (gn_is_local(t, p->node) && !gn_is_local(t, p->from))
			return gn_fail(
				err, -EINVAL,
				"the ports of %s cannot enter at %s, which is on another machine; give both nodes the same \"machine\"",
				t->nodes[p->node].name, t->nodes[p->from].name);
	return 0;
}

/* Each agent of a distributed run opens the ports of its own nodes, and the coordinator opens none. */
static int open_all(struct gn_ports *p, const struct gn_topology *t, bool any_free, struct gn_err *err)
{
	int r = check_machines(t, err);

	p->t = t;
	p->bypasses = mmap(NULL, (t->n_nodes + 1) * sizeof(*p->bypasses), PROT_READ | PROT_WRITE,
			   MAP_SHARED | MAP_ANONYMOUS, -1, 0);
	if (p->bypasses == MAP_FAILED)
		gn_out_of_memory();
	for (uint32_t i = 0; i < t->published->n; i++)
		if (gn_is_local(t, t->published->all[i].node))
			p->bound.all[p->bound.n++] = t->published->all[i];
	warn_of_isolated_node(t, &p->bound);
	for (uint32_t i = 0; any_free && i < p->bound.n; i++)
		p->bound.all[i].host_port = 0;
	const struct gn_published_ports planned = p->bound;

	for (int freedom = 0; freedom <= 2; freedom++)
		for (uint32_t i = 0; !r && i < p->bound.n; i++)
			if (freedom_of(p->bound.all[i].host_port ? &planned.all[i] : &p->bound.all[i]) ==
			    freedom)
				r = open_port(p, i, err);
	if (!r)
		warn_of_privileged_ports(p, &planned);
	struct gn_string text;

	gn_published_ports_print(t, &p->bound, "", gn_string_begin(&text));
	p->text = gn_string_finish(&text);
	return r;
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
	const uint32_t planned = gn_current_ip(p->t, port->node);
	const bool is_direct = !crosses_links(p->t, port);
	const struct gn_net_port *shared =
		is_direct ? NULL : gn_nets_shared_port(p->t, port->from, port->node);

	if (setns(gn_network_netns(net, port->node), CLONE_NEWNET))
		return -1;
	const struct gn_ip ip = shared	  ? gn_present_address(p->t, shared->node, *shared->ip)
				: planned ? gn_ip_from_u32(planned, 32)
					  : current_address();
	const union address a = address_of(&ip, port->port);

	if (!is_direct && setns(gn_network_netns(net, port->from), CLONE_NEWNET))
		return -1;
	GN_CLEANUP(gn_close_p) int fd = open_socket(&ip, port->udp);

	/* While no server has the port, the kernel may give it to this socket, which would talk to itself. */
	if (fd < 0 || (connect(fd, &a.any, sizeof(a)) && errno != EINPROGRESS) ||
	    (!crosses_links(p->t, port) && local_port(fd) == port->port))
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
	const struct gn_ports *p = context;
	int fd = -1;

	if (gn_send_with_fd(p->channel, &index, sizeof(index), -1))
		gn_receive_with_fd(p->channel, &index, sizeof(index), &fd);
	return fd;
}

static void count_bypass(void *context, uint32_t index)
{
	const struct gn_ports *p = context;
	const struct gn_published_port *port = &p->bound.all[index];

	if (!crosses_links(p->t, port))
		p->bypasses[port->node]++;
}

static void run_forwarder(struct gn_ports *p, int channel, pid_t parent)
{
	const rlim_t fixed = p->n_listeners + 16, wanted = 2 * CONNECTIONS_MAX + SESSIONS_MAX;
	struct rlimit files = { 0 };
	struct gn_err err;

	getrlimit(RLIMIT_NOFILE, &files);
	const rlim_t granted = GN_MIN(wanted, files.rlim_max - fixed);
	struct gn_port_forwarder f = { .connect = ask_connector,
				       .on_transfer = count_bypass,
				       .context = p,
				       .refusals = &p->bypasses[p->t->n_nodes],
				       .max_connections = (unsigned)(CONNECTIONS_MAX * granted / wanted),
				       .max_sessions = (unsigned)(SESSIONS_MAX * granted / wanted),
				       .session_timeout = SESSION_TIMEOUT };

	p->channel = channel;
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
	const size_t n = net ? 2 * p->bound.n : p->n_listeners;
	const pid_t parent = getpid();

	for (size_t i = 0; i < n; i++) {
		const struct gn_published_port *port = &p->bound.all[i / 2];

		keep[2 + i] = net ? gn_network_netns(net, i % 2 ? port->from : port->node)
				  : p->listeners[i].socket.fd;
	}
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

/* ---- telling the user ---- */

static void log_line(struct gn_ports *p, const char *line)
{
	if (p->n_logged == LINES_SHOWN)
		gn_log(GN_LOG_INFO, "`gossipnet ls` lists the other published ports");
	gn_log(p->n_logged++ < LINES_SHOWN ? GN_LOG_INFO : GN_LOG_DEBUG, "published %s", line);
}

static int on_port_of_agent(void *context, uint32_t from, const struct gn_channel_message *m,
			    struct gn_err *err GN_UNUSED)
{
	const struct gn_feature *f = context;
	struct gn_err text;
	uint32_t unused;

	if (gn_message_text(m, &unused, &text) < 0)
		return -EBADMSG;
	GN_CLEANUP(gn_free_p)
	char *line = gn_format("%s on machine %s", text.text, f->t->placement->machines[from].name);

	gn_control_add_ports(f->e->o->server, line);
	gn_control_add_ports(f->e->o->server, "\n");
	log_line(f->state, line);
	return 0;
}

/* ---- the steps ---- */

static bool is_used(const struct gn_topology *t)
{
	return t->published;
}

static int open_ports(struct gn_feature *f, struct gn_feature_opening *o, struct gn_err *err)
{
	if (gn_is_coordinator(f->t) || (o->listening && !o->environment->is_guest)) {
		f->state = gn_alloc(1, sizeof(struct gn_ports));
		return open_all(f->state, f->t, o->listening == GN_LISTEN_ON_FREE_PORTS, err);
	}
	if (o->environment->is_sealed) {
		gn_log(o->listening ? GN_LOG_INFO : GN_LOG_DEBUG,
		       "the published ports are left out, because no program of this machine can follow "
		       "virtual time; the nodes still reach each other's ports");
		return 0;
	}
	gn_log(GN_LOG_WARNING, "the key \"ports\" has no effect %s",
	       o->listening ? "in the guest kernel; use --kernel host, or run the client with gossipnet exec"
			    : "here, because only gossipnet run publishes ports");
	return 0;
}

static void announce(struct gn_feature *f)
{
	const struct gn_emulation_options *o = f->e->o;
	const struct gn_ports *p = f->state;

	if (gn_is_coordinator(f->t)) {
		gn_dispatcher_on(o->dispatcher, GN_MESSAGE_PORT, on_port_of_agent, f);
		if (o->test)
			gn_log(GN_LOG_WARNING,
			       "the command gets no variables for the ports, which are published on the agents' machines; run the client with gossipnet exec");
	} else if (p && o->server) {
		f->e->support.bypasses = p->bypasses;
		gn_control_add_ports(o->server, p->text);
		if (o->test)
			gn_ports_export(o->test, f->t, &p->bound);
	}
}

static int start_processes(struct gn_ports *p, const struct gn_network *net, struct gn_err *err)
{
	int pair[2];

	if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, pair))
		return gn_fail(err, -errno, "cannot create a socket for the published ports: %m");
	p->connector = start_process(p, net, pair[0], err);
	p->forwarder = p->connector < 0 ? p->connector : start_process(p, NULL, pair[1], err);
	close(pair[0]);
	close(pair[1]);
	close_listeners(p, 0);
	return GN_MIN(p->forwarder, 0);
}

/* If the processes cannot start, the run continues without its ports. */
static int start(struct gn_feature *f, struct gn_err *err GN_UNUSED)
{
	struct gn_ports *p = f->state;
	struct gn_err why;

	if (!p || !p->bound.n)
		return 0;
	if (start_processes(p, f->e->net, &why) < 0) {
		gn_emulation_error(f->e, why.text);
		return 0;
	}
	for (char *rest = p->text, *line; (line = strsep(&rest, "\n")) && *line;) {
		log_line(p, line);
		if (gn_is_agent(f->t))
			gn_dispatcher_send_text(f->e->o->dispatcher, 0, GN_MESSAGE_PORT, 0, line);
	}
	return 0;
}

static void record_gaps(struct gn_feature *f, bool has_failed GN_UNUSED)
{
	struct gn_ports *p = f->state;

	if (p && p->forwarder > 0 && waitpid(p->forwarder, NULL, WNOHANG))
		p->forwarder = -ESRCH;
	if (p && p->forwarder < 0)
		gn_store_untimed_gap(f->e->store, GN_GAP_DEAD_FORWARDER, GN_NONE, "the published ports");
	if (p && p->bypasses[f->t->n_nodes])
		gn_store_untimed_gap(f->e->store, GN_GAP_FULL_FORWARDER, GN_NONE, "the published ports");
}

static void detach(struct gn_feature *f)
{
	const struct gn_ports *p = f->state;

	if (!p)
		return;
	if (gn_is_coordinator(f->t))
		gn_dispatcher_on(f->e->o->dispatcher, GN_MESSAGE_PORT, NULL, NULL);
	gn_kill_and_reap(p->forwarder);
	gn_kill_and_reap(p->connector);
}

static void close_ports(struct gn_feature *f)
{
	struct gn_ports *p = f->state;

	if (!p)
		return;
	close_listeners(p, 0);
	munmap((void *)p->bypasses, (p->t->n_nodes + 1) * sizeof(*p->bypasses));
	free(p->text);
	free(p);
}

const struct gn_feature_type gn_feature_ports = {
	.is_used = is_used,
	.open = open_ports,
	.init = announce,
	.on_wired = start,
	.end = record_gaps,
	.detach = detach,
	.close = close_ports,
};
