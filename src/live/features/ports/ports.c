/* SPDX-License-Identifier: MIT */
#include "live/features/ports/ports.h"

#include <ifaddrs.h>
#include <net/if.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sched.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/wait.h>

#include "topo/load/load.h"
#include "topo/networks.h"
#include "topo/published_ports.h"
#include "util/fd_passing.h"
#include "util/log.h"
#include "util/privileges.h"
#include "util/spawn.h"

/*
 * The forwarder stores no data. It peeks at the bytes of a TCP connection, and consumes only as many as the
 * other socket accepts, so that the kernel's flow control reaches from end to end.
 */

enum { BATCH = 16 }; /* operations on one socket before the others get their turn */

static void note_transfer(const struct gn_port_forwarder *f, uint32_t target)
{
	if (f->on_transfer)
		f->on_transfer(f->context, target);
}

/* ---- TCP ---- */

enum flow { FLOWING, BLOCKED, ENDED };

struct connection {
	struct gn_port_forwarder *forwarder;
	struct gn_descriptor ends[2]; /* the client and the target */
	enum flow from[2];	      /* the state of the data from each end to the other */
	uint32_t target;
};

static void close_with_reset(int fd)
{
	setsockopt(fd, SOL_SOCKET, SO_LINGER, &(struct linger){ .l_onoff = 1 }, sizeof(struct linger));
	close(fd);
}

static void end_connection(struct connection *c, bool reset)
{
	for (int i = 0; i < 2; i++) {
		gn_descriptor_watch(&c->forwarder->loop, &c->ends[i], 0);
		if (reset)
			close_with_reset(c->ends[i].fd);
		else
			close(c->ends[i].fd);
	}
	c->forwarder->n_connections--;
	free(c);
}

/* Move data from the end @i to the other. Return: the number of bytes, 0 at the end of the data, or -Exxx. */
static ssize_t move_data(struct connection *c, int i)
{
	char *buffer = c->forwarder->buffer;
	const ssize_t got = recv(c->ends[i].fd, buffer, sizeof(c->forwarder->buffer), MSG_PEEK);

	if (got <= 0)
		return got ? -errno : 0;
	note_transfer(c->forwarder, c->target);
	const ssize_t sent = send(c->ends[!i].fd, buffer, (size_t)got, MSG_NOSIGNAL);

	if (sent < got)
		c->from[i] = BLOCKED;
	return sent < 0 || recv(c->ends[i].fd, buffer, (size_t)sent, MSG_TRUNC) < 0 ? -errno : sent;
}

/* A server may answer a request with an error and a reset. Pass on what has arrived before the reset. */
static void abort_connection(struct connection *c)
{
	for (int i = 0; i < 2; i++)
		for (int k = 0; k < BATCH && move_data(c, i) > 0;)
			k++;
	end_connection(c, true);
}

/* Return false if the connection has failed. */
static bool advance(struct connection *c, int i)
{
	c->from[i] = FLOWING;
	for (int k = 0; k < BATCH && c->from[i] == FLOWING; k++) {
		const ssize_t moved = move_data(c, i);

		if (moved < 0)
			return moved == -EAGAIN;
		if (moved == 0) {
			c->from[i] = ENDED;
			return shutdown(c->ends[!i].fd, SHUT_WR) == 0;
		}
	}
	return true;
}

/* An idle end is watched for a reset, unless it is shut down: it would then report a hang-up incessantly. */
static bool watch_ends(struct connection *c)
{
	static const uint32_t as_source[] = { [FLOWING] = EPOLLIN, [BLOCKED] = 0, [ENDED] = 0 };
	static const uint32_t as_sink[] = { [FLOWING] = EPOLLERR, [BLOCKED] = EPOLLOUT, [ENDED] = 0 };

	for (int i = 0; i < 2; i++)
		if (gn_descriptor_watch(&c->forwarder->loop, &c->ends[i],
					as_source[c->from[i]] | as_sink[c->from[!i]]))
			return false;
	return true;
}

static void on_connection(struct gn_descriptor *d)
{
	struct connection *c = d->context;
	const int i = d == &c->ends[1];
	bool alive = !(d->ready & EPOLLERR) && (!(d->ready & EPOLLHUP) || c->from[!i] == ENDED);

	if (alive && c->from[i] == FLOWING)
		alive = advance(c, i);
	if (alive && c->from[!i] == BLOCKED && (d->ready & EPOLLOUT))
		alive = advance(c, !i);
	if (alive && c->from[0] == ENDED && c->from[1] == ENDED)
		end_connection(c, false);
	else if (!alive || !watch_ends(c))
		abort_connection(c);
}

static bool has_room(struct gn_port_forwarder *f)
{
	if (f->n_connections < f->max_connections)
		return true;
	if (!f->has_warned)
		gn_log(GN_LOG_WARNING,
		       "the published ports have reached their limit of %u connections; further "
		       "ones are reset until some are closed",
		       f->max_connections);
	f->has_warned = true;
	return false;
}

static void start_connection(struct gn_port_forwarder *f, int client, uint32_t target)
{
	const int fds[2] = { client, has_room(f) ? f->connect(f->context, target) : -1 };

	if (fds[1] < 0) {
		close_with_reset(client);
		return;
	}
	struct connection *c = gn_alloc(1, sizeof(*c));

	/* The client's data, and above all its end, must wait until the target has accepted. */
	*c = (struct connection){ .forwarder = f, .from = { BLOCKED, FLOWING }, .target = target };
	note_transfer(f, target);
	for (int i = 0; i < 2; i++) {
		c->ends[i] = (struct gn_descriptor){ .fd = fds[i], .on_ready = on_connection, .context = c };
		setsockopt(fds[i], IPPROTO_TCP, TCP_NODELAY, &(int){ 1 }, sizeof(int));
	}
	f->n_connections++;
	if (!watch_ends(c))
		end_connection(c, true);
}

static void on_tcp_listener(struct gn_descriptor *d)
{
	for (int k = 0, client; k < BATCH && (client = accept4(d->fd, NULL, NULL, SOCK_NONBLOCK)) >= 0; k++)
		start_connection(d->context, client, ((struct gn_port_listener *)d)->target);
}

/* ---- UDP ---- */

/* Each client has its own socket to the target, so that replies find their way back. */
struct gn_udp_session {
	struct gn_descriptor target; /* must be the first member */
	const struct gn_port_listener *listener;
	struct sockaddr_in6 client; /* or a struct sockaddr_in */
	socklen_t client_size;
	gn_time used;
};

static void end_session(struct gn_port_forwarder *f, unsigned i)
{
	struct gn_udp_session *s = f->sessions[i];

	gn_descriptor_watch(&f->loop, &s->target, 0);
	close(s->target.fd);
	free(s);
	f->sessions[i] = f->sessions[--f->n_sessions];
}

static unsigned idlest_session(const struct gn_port_forwarder *f)
{
	unsigned idlest = 0;

	for (unsigned i = 1; i < f->n_sessions; i++)
		if (f->sessions[i]->used < f->sessions[idlest]->used)
			idlest = i;
	return idlest;
}

static void on_expiry(struct gn_timer *t)
{
	struct gn_port_forwarder *f = t->context;
	const gn_time now = gn_now();

	for (unsigned i = f->n_sessions; i-- > 0;)
		if (f->sessions[i]->used + f->session_timeout <= now)
			end_session(f, i);
	if (f->n_sessions)
		gn_timer_set(&f->loop, t, f->sessions[idlest_session(f)]->used + f->session_timeout);
}

/* recv() also consumes the error that a closed port causes. The session outlasts a restart of its server. */
static void on_reply(struct gn_descriptor *d)
{
	struct gn_udp_session *s = (struct gn_udp_session *)d;
	struct gn_port_forwarder *f = d->context;
	ssize_t got;

	for (int k = 0; k < BATCH && (got = recv(d->fd, f->buffer, sizeof(f->buffer), 0)) >= 0; k++) {
		sendto(s->listener->socket.fd, f->buffer, (size_t)got, 0, (struct sockaddr *)&s->client,
		       s->client_size);
		s->used = gn_now();
	}
}

/* Find or create the session with the listener and the client of @key. Return NULL on failure. */
static struct gn_udp_session *session_for(struct gn_port_forwarder *f, const struct gn_udp_session *key)
{
	for (unsigned i = 0; i < f->n_sessions; i++)
		if (f->sessions[i]->listener == key->listener &&
		    !memcmp(&f->sessions[i]->client, &key->client, key->client_size))
			return f->sessions[i];
	if (f->n_sessions == f->max_sessions)
		end_session(f, idlest_session(f));
	GN_CLEANUP(gn_close_p) int fd = f->connect(f->context, key->listener->target);

	if (fd < 0)
		return NULL;
	GN_CLEANUP(gn_free_p) struct gn_udp_session *s = gn_memdup(key, sizeof(*key));

	s->target = (struct gn_descriptor){ .fd = fd, .on_ready = on_reply, .context = f };
	if (gn_descriptor_watch(&f->loop, &s->target, EPOLLIN))
		return NULL;
	gn_steal_fd(&fd);
	if (!f->n_sessions)
		gn_timer_set(&f->loop, &f->expiry, gn_now() + f->session_timeout);
	return f->sessions[f->n_sessions++] = gn_steal_ptr(&s);
}

static void on_udp_listener(struct gn_descriptor *d)
{
	struct gn_port_forwarder *f = d->context;

	for (int k = 0; k < BATCH; k++) {
		struct gn_udp_session key = { .listener = (struct gn_port_listener *)d,
					      .client_size = sizeof(key.client) };
		const ssize_t got = recvfrom(d->fd, f->buffer, sizeof(f->buffer), 0,
					     (struct sockaddr *)&key.client, &key.client_size);
		struct gn_udp_session *s = got < 0 ? NULL : session_for(f, &key);

		if (!s)
			return;
		s->used = gn_now();
		note_transfer(f, key.listener->target);
		/* The error belongs to an earlier datagram. */
		if (send(s->target.fd, f->buffer, (size_t)got, 0) < 0 && errno == ECONNREFUSED)
			send(s->target.fd, f->buffer, (size_t)got, 0);
	}
}

/* ---- both protocols ---- */

int gn_port_forwarder_run(struct gn_port_forwarder *f, struct gn_port_listener *listeners, size_t n,
			  struct gn_err *err)
{
	f->expiry = (struct gn_timer){ .on_expire = on_expiry, .context = f };
	f->sessions = gn_alloc(f->max_sessions, sizeof(*f->sessions));
	int r = gn_event_loop_open(&f->loop, err);

	for (struct gn_port_listener *l = listeners; !r && l < listeners + n; l++) {
		l->socket.on_ready = l->udp ? on_udp_listener : on_tcp_listener;
		l->socket.context = f;
		if ((r = gn_descriptor_watch(&f->loop, &l->socket, EPOLLIN)))
			gn_fail(err, r, "cannot watch a listening socket: %s", strerror(-r));
	}
	while (!r)
		gn_event_loop_run_once(&f->loop, GN_NEVER);
	return r;
}

#define FORWARDER_USER	UINT32_C(0x0ffdfff0) /* added to GN_NODE_UID */
#define SESSION_TIMEOUT (90 * GN_SEC)

enum { CONNECTIONS_MAX = 4096, SESSIONS_MAX = 1024, FREE_PORT_ATTEMPTS = 20, LINES_SHOWN = 20 };

struct gn_ports {
	const struct gn_topology *t;
	struct gn_published_ports bound; /* the plan, with the ports that were chosen */
	struct gn_port_listener listeners[2 * GN_PUBLISHED_PORTS_MAX];
	size_t n_listeners;
	char *text;
	_Atomic uint64_t *bypasses; /* shared with the forwarder */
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

int gn_ports_open(const struct gn_topology *t, bool any_free, struct gn_ports **ret, struct gn_err *err)
{
	struct gn_ports *p = gn_alloc(1, sizeof(*p));
	int r = check_machines(t, err);

	p->t = t;
	p->bypasses = mmap(NULL, t->n_nodes * sizeof(*p->bypasses), PROT_READ | PROT_WRITE,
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
	if (r)
		gn_ports_free(p);
	else
		*ret = p;
	return r;
}

const struct gn_published_ports *gn_ports_bound(const struct gn_ports *p)
{
	return p ? &p->bound : NULL;
}

const char *gn_ports_text(const struct gn_ports *p)
{
	return p ? p->text : "";
}

const _Atomic uint64_t *gn_ports_bypasses(const struct gn_ports *p)
{
	return p ? p->bypasses : NULL;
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
	const bool is_direct = !crosses_links(p->t, port);
	const struct gn_net_port *shared =
		is_direct ? NULL : gn_nets_shared_port(p->t, port->from, port->node);

	if (setns(gn_network_netns(net, port->node), CLONE_NEWNET))
		return -1;
	const struct gn_ip ip = shared	  ? *shared->ip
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

void gn_ports_log(unsigned i, const char *line)
{
	if (i == LINES_SHOWN)
		gn_log(GN_LOG_INFO, "`gossipnet ls` lists the other published ports");
	gn_log(i < LINES_SHOWN ? GN_LOG_INFO : GN_LOG_DEBUG, "published %.*s", (int)strcspn(line, "\n"),
	       line);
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
	unsigned i = 0;

	for (const char *line = p->text; *line; line += strcspn(line, "\n") + 1)
		gn_ports_log(i++, line);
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
	if (!p)
		return NULL;
	munmap((void *)p->bypasses, p->t->n_nodes * sizeof(*p->bypasses));
	free(p->text);
	free(p);
	return NULL;
}
