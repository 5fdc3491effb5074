/* SPDX-License-Identifier: MIT */
#include "live/net/services/dns_server.h"

#include <arpa/inet.h>
#include <fcntl.h>
#include <linux/netlink.h>
#include <sched.h>
#include <string.h>
#include <sys/prctl.h>

#include "live/net/state.h"
#include "live/netlink/nft.h"
#include "topo/dns.h"
#include "topo/hosts.h"
#include "util/privileges.h"
#include "util/spawn.h"

#define OWN_USER ((UINT32_C(1) << 27) - 1) /* added to GN_NODE_UID; just below the users of the daemons */

enum {
	DNS_PORT = 53,
	REDIRECTED_PORT = 61053, /* above the ephemeral ports */
	QUERY_MAX = 1024,
	SPARE_CONNECTIONS = 128,
	SPARE_FILES = 16,
};

struct server;

/* A socket of a node. */
struct channel {
	struct gn_descriptor d;
	struct server *server;
	uint32_t node;
};

struct connection {
	struct channel channel; /* d.fd is 0 if the slot is free */
	size_t n;
	uint8_t received[2 + QUERY_MAX];
};

struct server {
	struct gn_event_loop loop;
	struct gn_dns_zone zone;
	struct gn_nl_batch batch;
	enum { BY_REWRITING, BY_NAT, NO_REDIRECTION } redirection; /* the first that has not been refused */
	struct channel *sockets;				   /* two per node */
	struct connection *connections;
	uint32_t n_connections, evicted;
	uint8_t answer[2 + GN_DNS_MESSAGE_MAX];
};

static void on_datagram(struct gn_descriptor *d)
{
	const struct channel *c = d->context;
	struct sockaddr_in from;
	socklen_t size = sizeof(from);
	uint8_t query[QUERY_MAX];
	const ssize_t got = recvfrom(d->fd, query, sizeof(query), 0, (struct sockaddr *)&from, &size);
	const size_t n = got < 0 ? 0
				 : gn_dns_answer(&c->server->zone, c->node, query, (size_t)got, false,
						 c->server->answer);

	if (n)
		sendto(d->fd, c->server->answer, n, 0, (struct sockaddr *)&from, size);
}

static void disconnect(struct connection *c)
{
	gn_descriptor_watch(&c->channel.server->loop, &c->channel.d, 0);
	close(c->channel.d.fd);
	c->channel.d.fd = 0;
}

/* Each message follows its length in two bytes (RFC 1035, section 4.2.2). Return false to end the connection,
 * also if the client does not read its answers. */
static bool answer_received(struct connection *c)
{
	struct server *s = c->channel.server;

	for (size_t size; c->n >= 2 && c->n >= (size = 2u + (c->received[0] << 8 | c->received[1]));) {
		const size_t n = gn_dns_answer(&s->zone, c->channel.node, c->received + 2, size - 2, true,
					       s->answer + 2);

		s->answer[0] = (uint8_t)(n >> 8);
		s->answer[1] = (uint8_t)n;
		if (!n || send(c->channel.d.fd, s->answer, n + 2, MSG_NOSIGNAL) != (ssize_t)n + 2)
			return false;
		memmove(c->received, c->received + size, c->n -= size);
	}
	return c->n < sizeof(c->received);
}

static void on_stream(struct gn_descriptor *d)
{
	struct connection *c = d->context;
	const ssize_t got = recv(d->fd, c->received + c->n, sizeof(c->received) - c->n, 0);

	if (got < 0 && errno == EAGAIN)
		return;
	c->n += got > 0 ? (size_t)got : 0;
	if (got <= 0 || !answer_received(c))
		disconnect(c);
}

/* If all slots are in use, end the connections in turn. */
static struct connection *free_slot(struct server *s)
{
	for (struct connection *c = s->connections; c < s->connections + s->n_connections; c++)
		if (!c->channel.d.fd)
			return c;
	struct connection *victim = &s->connections[s->evicted++ % s->n_connections];

	disconnect(victim);
	return victim;
}

static void on_connection(struct gn_descriptor *d)
{
	const struct channel *listener = d->context;
	const int fd = accept4(d->fd, NULL, NULL, SOCK_NONBLOCK);

	if (fd < 0)
		return;
	struct connection *c = free_slot(listener->server);

	c->channel = (struct channel){ { .fd = fd, .on_ready = on_stream, .context = c },
				       listener->server,
				       listener->node };
	c->n = 0;
	if (gn_descriptor_watch(&listener->server->loop, &c->channel.d, EPOLLIN) < 0)
		disconnect(c);
}

/* Leave port 53 to the node's programs, if the kernel has nf_tables. Return the port to listen on. */
static uint16_t redirect(struct server *s)
{
	for (; s->redirection != NO_REDIRECTION; s->redirection++) {
		GN_CLEANUP(gn_close_p) int netfilter = -1;

		if (gn_nl_open(NETLINK_NETFILTER, &netfilter, NULL))
			continue;
		memset(&s->batch, 0, sizeof(s->batch));
		gn_nl_use(&s->batch, netfilter);
		gn_nft_queue_redirect(&s->batch, GN_EMBEDDED_DNS, DNS_PORT, REDIRECTED_PORT,
				      s->redirection == BY_NAT);
		if (gn_nl_flush(&s->batch, NULL) == 0)
			return REDIRECTED_PORT;
	}
	return DNS_PORT;
}

/* Return: 0 or -errno. The send buffer of a connection holds the longest answer. */
static int open_socket(struct server *s, uint32_t node, bool stream, uint16_t port)
{
	const struct sockaddr_in at = { .sin_family = AF_INET,
					.sin_port = htons(port),
					.sin_addr.s_addr = htonl(GN_EMBEDDED_DNS) };
	const int fd = socket(AF_INET, (stream ? SOCK_STREAM : SOCK_DGRAM) | SOCK_NONBLOCK, 0);
	struct channel *c = &s->sockets[2 * node + stream];

	*c = (struct channel){ { .fd = fd, .on_ready = stream ? on_connection : on_datagram, .context = c },
			       s,
			       node };
	if (fd < 0 ||
	    setsockopt(fd, SOL_SOCKET, SO_SNDBUF, &(int){ 2 * GN_DNS_MESSAGE_MAX }, sizeof(int)) < 0 ||
	    bind(fd, (const struct sockaddr *)&at, sizeof(at)) < 0 ||
	    (stream && listen(fd, SPARE_CONNECTIONS) < 0))
		return -errno;
	return gn_descriptor_watch(&s->loop, &c->d, EPOLLIN);
}

/* Close @netns, which the sockets then keep alive. */
static int listen_in(struct server *s, uint32_t node, int netns, struct gn_err *err)
{
	int r = setns(netns, CLONE_NEWNET) < 0 ? -errno : 0;
	const uint16_t port = r ? 0 : redirect(s);

	close(netns);
	for (int stream = 0; !r && stream < 2; stream++)
		r = open_socket(s, node, stream, port);
	return r ? gn_fail(err, r, "node %s: cannot open the socket of its name server: %s",
			   s->zone.t->nodes[node].name, strerror(-r))
		 : 0;
}

static int set_up(struct server *s, const struct gn_network *net, pid_t parent, struct gn_err *err)
{
	const struct gn_topology *t = net->topology;
	uint32_t n_local = 0;
	int r = gn_event_loop_open(&s->loop, err);

	for (uint32_t v = 0; v < t->n_nodes; v++)
		n_local += gn_is_local(t, v);
	s->n_connections = n_local + SPARE_CONNECTIONS;
	s->connections = gn_alloc(s->n_connections, sizeof(*s->connections));
	s->sockets = gn_alloc(2 * (size_t)t->n_nodes, sizeof(*s->sockets));
	gn_dns_zone_init(&s->zone, t);
	for (uint32_t v = 0; !r && v < t->n_nodes; v++) {
		if ((t->nets ? gn_is_end_host(t->nodes[v].kind) : !gn_bridges(t->nodes[v].kind)) &&
		    gn_is_local(t, v))
			r = listen_in(s, v, net->netns.nodes[v], err);
		else if (net->netns.nodes[v] >= 0)
			close(net->netns.nodes[v]);
	}
	if (!r)
		r = gn_clear_bounding_set(err);
	return r ? r
		 : gn_privileges_drop(OWN_USER,
				      GN_DNS_FILES_PER_NODE * n_local + SPARE_CONNECTIONS + SPARE_FILES,
				      parent, err);
}

/* Report the outcome of the start on @status, as an error message that is empty on success. */
static _Noreturn void serve(const struct gn_network *net, pid_t parent, int status)
{
	struct server *s = gn_alloc(1, sizeof(*s));
	struct gn_err err = { "" };

	prctl(PR_SET_NAME, "gossipnet-dns", 0, 0, 0);
	const int r = set_up(s, net, parent, &err);

	if (write(status, &err, sizeof(err)) < 0 || r)
		_exit(1);
	for (;;)
		gn_event_loop_run_once(&s->loop, GN_NEVER);
}

pid_t gn_dns_server_start(const struct gn_network *net, int *ret_fd, struct gn_err *err)
{
	const uint32_t n = net->topology->n_nodes;
	GN_CLEANUP(gn_free_p) int *keep = gn_alloc(n + 4, sizeof(*keep));
	const pid_t parent = getpid();
	struct gn_err outcome;
	int status[2];

	if (pipe2(status, O_CLOEXEC) < 0)
		return gn_fail(err, -errno, "cannot start the name server: %m");
	GN_CLEANUP(gn_close_p) int reader = status[0];

	memcpy(keep, (const int[]){ 0, 1, 2, status[1] }, 4 * sizeof(*keep));
	memcpy(keep + 4, net->netns.nodes, n * sizeof(*keep));
	const struct gn_spawn_options o = { .name = "the name server",
					    .death_signal = SIGKILL,
					    .block_signals = true,
					    .stdio = GN_STDIO_ALL_NULL,
					    .keep = { keep, n + 4 } };
	const pid_t pid = gn_spawn(&o, err);

	if (!pid)
		serve(net, parent, status[1]);
	close(status[1]);
	if (pid < 0)
		return pid;
	const bool reported = TEMP_FAILURE_RETRY(read(reader, &outcome, sizeof(outcome))) == sizeof(outcome);

	if (reported && !*outcome.text) {
		*ret_fd = gn_steal_fd(&reader);
		return pid;
	}
	gn_kill_and_reap(pid);
	return gn_fail(err, -EIO, "%s", reported ? outcome.text : "the name server exited while it started");
}
