/* SPDX-License-Identifier: MIT */
/* The server of a run's control socket: accepts clients, and answers their requests for information,
 * commands, faults and counters, locally or by relaying them to the guest kernel or an agent. */
#include <sched.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>

#include "live/channel/dispatcher.h"
#include "live/control/acceptor.h"
#include "live/control/control.h"
#include "live/control/exec_server.h"
#include "live/netlink/namespace.h"
#include "live/node/container/container.h"
#include "topo/variables.h"
#include "util/compat.h"
#include "util/fd_passing.h"
#include "util/log.h"
#include "util/privileges.h"
#include "util/spawn.h"

enum {
	/* The extra slots remain when all guest sessions are in use: for gossipnet ls, and for one more
	 * command, which the guest then refuses. */
	CLIENTS = GN_EXEC_SESSIONS + 16,
	QUEUE_MAX = 4 * GN_EXEC_WINDOW,
	/* Maximum number of messages read from a client at once. A client that sends more is dropped. */
	BURST = 1000,
};

struct client {
	struct gn_channel *channel; /* NULL if the slot is free */
	struct gn_control_server *server;
	struct gn_descriptor channel_ready; /* watches @channel */
	uint32_t session;		    /* session number in the guest or the agent, or 0 */
	uint32_t machine;		    /* of that agent */
	uint32_t name;			    /* session number that the client uses */
	size_t input_credit;		    /* bytes of input that the client may send */
	struct gn_exec_server *exec; /* runs the command of a client that cannot enter the nodes; or NULL */
	struct gn_descriptor exec_ready;
};

struct gn_control_server {
	struct gn_control_options o; /* strings are owned */
	char *ports;		     /* see gn_control_add_ports() */
	char phase[24];
	char name[32]; /* name of the socket */
	gn_time start;
	int listener;	/* or the connection to @acceptor */
	pid_t acceptor; /* only in a rootless run */
	struct gn_event_loop loop;
	struct gn_descriptor listener_ready; /* watches @listener */
	struct gn_descriptor in_node;	     /* the listener in the node of the test command */
	struct gn_control_network network;
	bool has_network;
	gn_control_act *act;
	void *act_context;
	struct gn_channel *guest;
	uint32_t last_session;
	struct client clients[CLIENTS];
};

/* ---- relaying to the guest kernel or an agent ---- */

/* Forward @m with a different session number. Return: as gn_channel_send(). */
static int send_as(struct gn_channel *to, const struct gn_channel_message *m, uint32_t session)
{
	uint8_t data[GN_MESSAGE_MAX];

	if (m->len < 4)
		return -EBADMSG;
	memcpy(data, m->data, m->len);
	for (int i = 0; i < 4; i++)
		data[i] = (uint8_t)(session >> (8 * i));
	return gn_channel_send(to, m->type, data, m->len, NULL);
}

/* Forward @m to where the session of @c runs. If that end is gone, the session is about to be ended. */
static int relay(struct gn_control_server *s, const struct client *c, const struct gn_channel_message *m)
{
	if (!s->o.agents)
		return s->guest ? send_as(s->guest, m, c->session) : 0;
	if (!gn_dispatcher_is_open(s->o.agents, c->machine))
		return 0;
	const int r = send_as(gn_dispatcher_channel(s->o.agents, c->machine), m, c->session);

	gn_dispatcher_watch(s->o.agents, c->machine);
	return r == -EPIPE ? 0 : r;
}

static void drop(struct gn_control_server *s, struct client *c)
{
	if (c->session)
		relay(s, c,
		      &(struct gn_channel_message){ GN_MESSAGE_EXEC_CLOSE, (const uint8_t[4]){ 0 }, 4 });
	gn_descriptor_watch(&s->loop, &c->exec_ready, 0);
	gn_exec_server_free(c->exec);
	gn_descriptor_watch(&s->loop, &c->channel_ready, 0);
	c->channel = gn_channel_free(c->channel);
	*c = (struct client){ 0 };
}

static void rewatch(struct gn_control_server *s, struct client *c)
{
	gn_descriptor_watch(&s->loop, &c->channel_ready, (uint32_t)gn_channel_events(c->channel));
}

bool gn_control_message(struct gn_control_server *s, const struct gn_channel_message *m)
{
	struct gn_unpack u = gn_message_payload(m);

	if ((m->type < GN_MESSAGE_EXEC_CREDIT || m->type > GN_MESSAGE_EXEC_FAILED) &&
	    m->type != GN_MESSAGE_ACTED && m->type != GN_MESSAGE_COUNTED)
		return false;
	uint32_t session = gn_unpack_u32(&u), number = gn_unpack_u32(&u);

	for (size_t i = 0; session && i < CLIENTS; i++) {
		struct client *c = &s->clients[i];

		if (!c->channel || c->session != session)
			continue;
		if (m->type == GN_MESSAGE_EXEC_CREDIT)
			c->input_credit = GN_MIN(c->input_credit + number, (size_t)GN_EXEC_WINDOW);
		if (m->type == GN_MESSAGE_EXEC_EXIT || m->type >= GN_MESSAGE_EXEC_FAILED)
			c->session = 0;
		/* The credit bounds the queued output, so only a client that does not read is dropped. */
		if (send_as(c->channel, m, c->name) < 0)
			drop(s, c);
		else
			rewatch(s, c);
		break;
	}
	return true;
}

void gn_control_set_channel(struct gn_control_server *s, struct gn_channel *channel)
{
	s->guest = NULL;
	for (size_t i = 0; i < CLIENTS; i++)
		if (s->clients[i].session)
			drop(s, &s->clients[i]);
	s->guest = channel;
}

static int on_agent(void *context, uint32_t from GN_UNUSED, const struct gn_channel_message *m,
		    struct gn_err *err GN_UNUSED)
{
	gn_control_message(context, m);
	return 0;
}

static void listen_to_agents(struct gn_control_server *s, gn_message_handler *handler)
{
	for (enum gn_message_type type = GN_MESSAGE_EXEC_CREDIT; type <= GN_MESSAGE_EXEC_FAILED; type++)
		gn_dispatcher_on(s->o.agents, type, handler, s);
}

/* An agent ends its own sessions, so those that remain belong to a machine that was lost. */
static void end_agent_sessions(struct gn_control_server *s)
{
	struct gn_err cause = { "the run is over" };

	gn_dispatcher_check(s->o.agents, &cause);
	for (struct client *c = s->clients; c < s->clients + CLIENTS; c++) {
		if (c->session)
			gn_channel_send_failure(c->channel, c->name, -EPIPE, cause.text);
		c->session = 0;
	}
}

/* ---- serving clients ---- */

static void send_info(const struct gn_control_server *s, struct client *c)
{
	enum { PORTS_TEXT_MAX = GN_MESSAGE_MAX - 4096 };
	const char *all = s->ports;
	GN_CLEANUP(gn_free_p)
	char *ports = gn_format("%.*s%s", PORTS_TEXT_MAX, all,
				strlen(all) > PORTS_TEXT_MAX ? "...\nthe result's log lists the other ports\n"
							     : "");
	struct gn_pack p;

	gn_pack_init(&p);
	gn_pack_string(&p, s->o.name);
	gn_pack_string(&p, s->o.dir);
	gn_pack_string(&p, s->phase);
	gn_pack_u32(&p, s->o.environment.is_guest);
	gn_pack_u32(&p, s->o.nodes);
	gn_pack_u64(&p, gn_now() - s->start);
	gn_pack_string(&p, ports);
	gn_pack_u32(&p, s->o.agents ? gn_dispatcher_count(s->o.agents) : 0);
	gn_channel_send_pack(c->channel, GN_MESSAGE_INFO, &p, NULL);
}

/* Append a variable as a name, a flag, and the value if the flag is set. A value that would leave too
 * little room for the other names is omitted. */
static void pack_variable(void *context, const char *name, const char *value)
{
	enum { RESERVE = 4096 };
	struct gn_pack *p = context;
	const bool fits = p->len + strlen(name) + strlen(value) + RESERVE < GN_MESSAGE_MAX;

	gn_pack_string(p, name);
	gn_pack_u32(p, fits);
	if (fits)
		gn_pack_string(p, value);
}

/* On the host kernel, pass the node's namespaces to the client, which enters them and runs the command. */
static void send_namespaces(struct gn_control_server *s, struct client *c, uint32_t name, const char *node)
{
	struct gn_err err;
	int netns = s->network.netns(s->network.context, node, &err);
	GN_CLEANUP(gn_close_p)
	int program = s->network.program ? s->network.program(s->network.context, node) : -1;
	struct gn_pack p;
	uint32_t id;

	if (netns < 0) {
		gn_channel_send_failure(c->channel, name, netns, err.text);
		return;
	}
	gn_pack_init(&p);
	gn_pack_u32(&p, name);
	gn_pack_string(&p, node);
	const bool is_known = s->network.topology && gn_node_find(s->network.topology, node, &id, &err) == 0;

	gn_pack_u32(&p, is_known && gn_container_of(s->network.topology, id));
	if (is_known)
		gn_group_variables(s->network.topology, id, pack_variable, &p);
	int r = gn_channel_send_fds(
		c->channel, GN_MESSAGE_EXEC_ENTER, &p,
		(const int[GN_CHANNEL_FDS]){ netns, program < 0 ? s->network.hosts : program }, &err);

	if (r < 0)
		gn_channel_send_failure(c->channel, name, r, err.text);
}

/* Open a session and forward the request to the guest kernel or the agent, which replies to it. */
static int open_session(struct gn_control_server *s, struct client *c, const struct gn_channel_message *m,
			uint32_t name)
{
	c->session = ++s->last_session;
	c->name = name;
	c->input_credit = GN_EXEC_WINDOW;
	return relay(s, c, m);
}

static int forward_to_agent(struct gn_control_server *s, struct client *c, const struct gn_channel_message *m,
			    uint32_t name, const char *node)
{
	const struct gn_topology *t = s->network.topology;
	struct gn_err err;
	uint32_t id;
	const int r = gn_node_find(t, node, &id, &err);

	if (r < 0) {
		gn_channel_send_failure(c->channel, name, r, err.text);
		return 0;
	}
	c->machine = t->placement->machine_of[id];
	return open_session(s, c, m, name);
}

static void refuse_now(struct gn_control_server *s, struct client *c, uint32_t name, const char *what)
{
	GN_CLEANUP(gn_free_p)
	char *message = gn_format("network %s is in the phase \"%s\"; %s", s->o.name, s->phase, what);

	gn_channel_send_failure(c->channel, name, -EAGAIN, message);
}

static bool guest_has_nodes(const struct gn_control_server *s)
{
	return s->guest && gn_has_word("starting running debugging", s->phase);
}

static void on_exec(struct gn_descriptor *d)
{
	struct client *c = d->context;

	gn_exec_server_handle(c->exec);
	rewatch(c->server, c);
}

/* Under sudo, the test command cannot enter root's namespaces, so its commands are started here. The guest
 * kernel and the agents would run them as root. */
static int exec_for_sudo_user(struct gn_control_server *s, struct client *c,
			      const struct gn_channel_message *m, uint32_t name)
{
	const struct gn_control_network *n = &s->network;
	const struct gn_exec_server_options o = { .channel = c->channel,
						  .netns = n->netns,
						  .program = n->program,
						  .context = n->context,
						  .topology = n->topology,
						  .hosts = n->hosts,
						  .as_sudo_user = true };
	struct gn_err err = {
		"under sudo, a test command can use exec only while the nodes run in this machine's kernel; run gossipnet without sudo"
	};
	const int r = !s->has_network || s->o.agents ? -EPERM : gn_exec_server_new(&o, &c->exec, &err);

	if (r < 0) {
		gn_channel_send_failure(c->channel, name, r, err.text);
		return 0;
	}
	c->exec_ready =
		(struct gn_descriptor){ .fd = gn_exec_server_fd(c->exec), .on_ready = on_exec, .context = c };
	gn_exec_server_message(c->exec, m);
	return gn_descriptor_watch(&s->loop, &c->exec_ready, EPOLLIN);
}

static int handle_start(struct gn_control_server *s, struct client *c, const struct gn_channel_message *m)
{
	struct gn_unpack u = gn_message_payload(m);
	uint32_t name = gn_unpack_u32(&u);
	GN_CLEANUP(gn_free_p) char *node = gn_unpack_string(&u);

	if (u.bad || c->session)
		return -EBADMSG;
	if (gn_sudo_uid() && gn_socket_peer(gn_channel_fd(c->channel)).uid)
		return exec_for_sudo_user(s, c, m, name);
	if (guest_has_nodes(s))
		return open_session(s, c, m, name);
	if (s->has_network && s->o.agents)
		return forward_to_agent(s, c, m, name, node);
	if (s->has_network)
		send_namespaces(s, c, name, node);
	else
		refuse_now(s, c, name, "the network's nodes are not available now");
	return 0;
}

/* On the host kernel, execute an action and reply. */
static void act_locally(struct gn_control_server *s, struct client *c, uint32_t name, const char *text)
{
	struct gn_err err;
	struct gn_acted acted;
	const int r = s->act(s->act_context, text, &acted, &err);

	gn_channel_send_acted(c->channel, name, r, &acted, err.text);
}

static bool is_before_start(const struct gn_control_server *s)
{
	return gn_has_word("booting wiring starting", s->phase);
}

static int handle_act(struct gn_control_server *s, struct client *c, const struct gn_channel_message *m)
{
	struct gn_unpack u = gn_message_payload(m);
	uint32_t name = gn_unpack_u32(&u);
	GN_CLEANUP(gn_free_p) char *text = gn_unpack_string(&u);

	if (u.bad || c->session)
		return -EBADMSG;
	if (s->guest && !strcmp(s->phase, "running"))
		return open_session(s, c, m, name);
	if (s->act)
		act_locally(s, c, name, text);
	else if (is_before_start(s))
		gn_channel_send_failure(c->channel, name, -EINPROGRESS, "the run has not started yet");
	else
		refuse_now(s, c, name, "the network accepts no faults or changes now");
	return 0;
}

/* Reply with one chunk of counters. The client requests the next chunk itself. */
static int handle_count(struct gn_control_server *s, struct client *c, const struct gn_channel_message *m)
{
	struct gn_unpack u = gn_message_payload(m);
	struct gn_pack p;
	const uint32_t name = gn_unpack_u32(&u), process = gn_unpack_u32(&u);

	if (u.bad || c->session)
		return -EBADMSG;
	if (guest_has_nodes(s))
		return open_session(s, c, m, name);
	if (!s->has_network) {
		refuse_now(s, c, name, "the network's nodes are not available now");
		return 0;
	}
	gn_pack_init(&p);
	gn_pack_u32(&p, name);
	s->network.count(s->network.context, process, &p);
	gn_channel_send_pack(c->channel, GN_MESSAGE_COUNTED, &p, NULL);
	return 0;
}

/* Return: 0, or a negative errno if the client must be dropped. */
static int handle_message(struct gn_control_server *s, struct client *c, const struct gn_channel_message *m)
{
	if (m->type == GN_MESSAGE_INFO) {
		send_info(s, c);
		return 0;
	}
	if (c->exec)
		return gn_exec_server_message(c->exec, m) ? 0 : -EBADMSG;
	if (m->type == GN_MESSAGE_EXEC_START)
		return handle_start(s, c, m);
	if (m->type == GN_MESSAGE_ACT)
		return handle_act(s, c, m);
	if (m->type == GN_MESSAGE_COUNT)
		return handle_count(s, c, m);
	if (m->type < GN_MESSAGE_EXEC_START || m->type > GN_MESSAGE_EXEC_CREDIT)
		return -EBADMSG;
	if (!c->session)
		return 0; /* the session has just ended, and the client has not noticed yet */
	if (m->type == GN_MESSAGE_EXEC_INPUT) {
		if (m->len < 4 || m->len - 4 > c->input_credit)
			return -EBADMSG;
		c->input_credit -= m->len - 4;
	}
	return relay(s, c, m);
}

static void on_client(struct gn_descriptor *d)
{
	struct client *c = d->context;
	struct gn_control_server *s = c->server;
	struct gn_channel_message m;
	int r = gn_channel_flush(c->channel, NULL);

	for (int i = 0; r >= 0; i++) {
		r = i < BURST ? gn_channel_next(c->channel, &m, NULL) : -EBADMSG;
		if (r == 0)
			break;
		r = r < 0 ? r : handle_message(s, c, &m);
	}
	if (r < 0)
		drop(s, c);
	else
		rewatch(s, c);
}

/* Return: the next connection of a trusted user, or -1. */
static int next_connection(struct gn_control_server *s)
{
	int fd = -1;

	if (!s->acceptor)
		return gn_accept_trusted(s->listener, s->o.test_guard, false);
	if (!gn_receive_with_fd(s->listener, &(char){ 0 }, 1, &fd)) {
		gn_descriptor_watch(&s->loop, &s->listener_ready, 0);
		gn_log(GN_LOG_WARNING, "the control socket's process died; the run continues, but commands "
				       "such as exec and fault can no longer reach it");
	}
	return fd;
}

static void on_connection(struct gn_descriptor *d)
{
	struct gn_control_server *s = d->context;
	GN_CLEANUP(gn_close_p)
	int fd = d == &s->in_node ? gn_accept_trusted(d->fd, s->o.test_guard, true) : next_connection(s);
	struct client *c = NULL;

	if (fd < 0)
		return;
	for (size_t i = 0; i < CLIENTS && !c; i++)
		c = s->clients[i].channel ? NULL : &s->clients[i];
	/* If no slot is free, the connection is closed. */
	if (!c || gn_channel_new(gn_steal_fd(&fd), QUEUE_MAX, &c->channel, NULL) < 0)
		return;
	c->server = s;
	c->channel_ready = (struct gn_descriptor){ .fd = gn_channel_fd(c->channel),
						   .on_ready = on_client,
						   .context = c };
	rewatch(s, c);
}

void gn_control_handle(struct gn_control_server *s)
{
	gn_event_loop_run_once(&s->loop, 0);
}

/* ---- creation and destruction ---- */

/* An abstract name starts with a NUL byte and is not NUL-terminated. */
static int bind_abstract(int fd, const char *name)
{
	struct sockaddr_un a = { .sun_family = AF_UNIX };

	memcpy(a.sun_path + 1, name, strlen(name));
	return bind(fd, (struct sockaddr *)&a,
		    (socklen_t)(offsetof(struct sockaddr_un, sun_path) + 1 + strlen(name)));
}

/* Bind to a random name, which is returned in @name. The random part avoids collisions with other users
 * and with other PID namespaces in this network namespace. */
static int bind_random(int fd, char name[32])
{
	for (int tries = 0; tries < 10; tries++) {
		snprintf(name, 32, "gossipnet-%d-%08x", (int)getpid(), arc4random());
		if (bind_abstract(fd, name) == 0)
			return 0;
		if (errno != EADDRINUSE)
			return -1;
	}
	return -1;
}

static int start_listening(struct gn_control_server *s)
{
	int r = gn_event_loop_open(&s->loop, NULL);

	if (r < 0)
		return r;
	s->listener = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
	if (s->listener < 0 || bind_random(s->listener, s->name) < 0 || listen(s->listener, CLIENTS) < 0)
		return -errno;
	if (s->o.environment.is_rootless &&
	    (s->acceptor = gn_acceptor_start(&s->listener, s->o.test_guard, NULL)) < 0)
		return s->acceptor;
	s->listener_ready =
		(struct gn_descriptor){ .fd = s->listener, .on_ready = on_connection, .context = s };
	return gn_descriptor_watch(&s->loop, &s->listener_ready, EPOLLIN);
}

int gn_control_listen_in(struct gn_control_server *s, int netns, struct gn_err *err)
{
	GN_NETNS_GUARD home = { -1 };
	const int r = gn_netns_guard_open(&home, err);

	if (r < 0)
		return r;
	const int fd = setns(netns, CLONE_NEWNET)
			       ? -1
			       : socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);

	s->in_node = (struct gn_descriptor){ .fd = fd, .on_ready = on_connection, .context = s };
	if (fd < 0 || bind_abstract(fd, s->name) || listen(fd, CLIENTS) ||
	    gn_descriptor_watch(&s->loop, &s->in_node, EPOLLIN))
		return gn_fail(err, -errno, "cannot create a control socket for the test command: %m");
	return 0;
}

int gn_control_open(const struct gn_control_options *o, struct gn_control_server **ret, struct gn_err *err)
{
	struct gn_control_server *s = gn_alloc(1, sizeof(*s));

	s->o = *o;
	s->o.name = gn_strdup(o->name);
	s->o.dir = gn_strdup(o->dir);
	s->ports = gn_strdup("");
	s->start = gn_now();
	s->listener = s->in_node.fd = -1;
	s->loop = (struct gn_event_loop)GN_EVENT_LOOP_NONE;
	gn_control_set_phase(s, o->environment.is_guest ? "booting" : "wiring");
	int r = start_listening(s);

	if (r < 0) {
		gn_control_free(s);
		return gn_fail(err, r, "cannot create the control socket: %s", strerror(-r));
	}
	*ret = s;
	return 0;
}

struct gn_control_server *gn_control_free(struct gn_control_server *s)
{
	if (!s)
		return NULL;
	for (size_t i = 0; i < CLIENTS; i++)
		if (s->clients[i].channel)
			drop(s, &s->clients[i]);
	gn_kill_and_reap(s->acceptor);
	gn_close_p(&s->listener);
	gn_close_p(&s->in_node.fd);
	gn_event_loop_close(&s->loop);
	free((void *)(uintptr_t)s->o.name);
	free((void *)(uintptr_t)s->o.dir);
	free(s->ports);
	free(s);
	return NULL;
}

const char *gn_control_name(const struct gn_control_server *s)
{
	return s->name;
}

int gn_control_fd(const struct gn_control_server *s)
{
	return s->loop.fd;
}

void gn_control_set_phase(struct gn_control_server *s, const char *phase)
{
	snprintf(s->phase, sizeof(s->phase), "%s", phase);
}

void gn_control_add_ports(struct gn_control_server *s, const char *text)
{
	char *longer = gn_format("%s%s", s->ports, text);

	free(s->ports);
	s->ports = longer;
}

void gn_control_set_network(struct gn_control_server *s, const struct gn_control_network *network)
{
	s->has_network = network != NULL;
	if (network)
		s->network = *network;
	for (struct client *c = s->clients; !network && c < s->clients + CLIENTS; c++)
		if (c->exec)
			drop(s, c);
	if (s->o.agents)
		listen_to_agents(s, network ? on_agent : NULL);
	if (s->o.agents && !network)
		end_agent_sessions(s);
}

void gn_control_set_act(struct gn_control_server *s, gn_control_act *act, void *context)
{
	s->act = act;
	s->act_context = context;
}
