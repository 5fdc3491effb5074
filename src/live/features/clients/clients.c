/* SPDX-License-Identifier: MIT */
#include "live/features/clients/clients.h"

#include <fcntl.h>
#include <sched.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/socket.h>

#include "live/features/clients/process/client.h"
#include "live/node/exchange/exchange.h"
#include "live/node/shm.h"
#include "live/node/triggers.h"
#include "topo/client.h"
#include "util/compat.h"
#include "util/fd_passing.h"
#include "util/log.h"
#include "util/printable.h"
#include "util/priority.h"
#include "util/save.h"
#include "util/spawn.h"

/* The state of the clients in the main process. */

/* A client in one node. */
struct gn_client_instance {
	const struct gn_client_plan *plan;
	uint32_t id, node;
	char label[2 * GN_NODE_NAME_MAX + 16]; /* "client write in node h1" */
	pid_t pid;			       /* 0 if the node's program reports the requests */
	int socket;			       /* -1 unless the process is running */
	gn_time heard;			       /* when the latest record arrived */
	bool done, judged;
	uint32_t acknowledged, lost, unsent;
	gn_dur lateness_p99, lateness_max;
	char failure[sizeof((struct gn_client_record){ 0 }.text)]; /* see GN_CLIENT_FAILED */
	char first_unsent[320];					   /* the label and the cause */
	struct gn_client_order follow; /* waits to be sent while its type is GN_CLIENT_FOLLOW */
	/* Of a workload. */
	struct gn_buffer value; /* the parts of the next operation's value */
	char *doubt;
	uint64_t *adds; /* the gn_value_id() of each acknowledged add */
	size_t n_adds, cap_adds;
	bool awaits_silence; /* it will read the replicas when the other clients of its history have ended */
};

struct gn_clients {
	struct gn_clients_options o;
	struct gn_store *store;
	gn_time start, ended; /* ended: 0 until gn_clients_finish() */
	struct gn_err unread; /* why the values were not read back */
	int epoll;
	uint32_t n, running, starting;
	bool aborted;
	struct gn_err failure; /* see gn_clients_failure() */
	struct gn_client_instance of[];
};

static struct gn_value duration_or_null(gn_dur d)
{
	return d ? gn_integer((int64_t)d) : GN_NULL;
}

/* With a @reason, the number of lost writes is unknown. */
static void write_durability(struct gn_clients *c, const struct gn_client_instance *i, uint32_t unverified,
			     const char *reason)
{
	gn_store_row(c->store, GN_TABLE_DURABILITY,
		     GN_ROW(gn_id(i->id), gn_integer(i->acknowledged), reason ? GN_NULL : gn_integer(i->lost),
			    gn_integer(unverified), gn_text(reason)));
}

/* @unread: why the final reads, if they are this instance's task, are no evidence. */
static void write_workload(struct gn_clients *c, const struct gn_client_instance *i, const char *unread)
{
	const struct gn_topology *t = c->o.topology;
	const uint32_t replicas = gn_reads_replicas(i->plan, i->id) ? i->plan->workload.n_replicas : 0;
	uint32_t instances = 0;

	for (const struct gn_client_plan *p = t->clients; p < t->clients + t->n_clients; p++)
		instances += gn_share_history(p, i->plan) ? p->n_nodes : 0;
	gn_store_row(c->store, GN_TABLE_WORKLOAD,
		     GN_ROW(gn_id(i->id), gn_integer(i->plan->workload.keys), gn_integer(instances),
			    gn_integer(i->done), gn_text(i->doubt), gn_integer(replicas),
			    gn_text(replicas ? unread : NULL)));
}

/* Write the rows that describe an instance before its first request. */
static void client_rows_begin(struct gn_clients *c, const struct gn_client_instance *i)
{
	const struct gn_client_plan *p = i->plan;

	gn_store_row(c->store, GN_TABLE_CLIENT,
		     GN_ROW(gn_id(i->id), gn_text(p->name), gn_id(i->node), gn_text(gn_client_kind(p)),
			    duration_or_null(p->interval), duration_or_null(p->timeout),
			    duration_or_null(p->stall), gn_text(p->workload.history),
			    gn_text(gn_workload_model_name(p->workload.model))));
	if (p->workload.model)
		write_workload(c, i, "the replicas have not been read");
	if (!p->verify.exchange.kind)
		return;
	/* This row remains only if the main process is killed. */
	gn_store_row(c->store, GN_TABLE_DURABILITY,
		     GN_ROW(gn_id(i->id), GN_NULL, GN_NULL, GN_NULL,
			    gn_text("the values have not been read back")));
}

static void write_request(struct gn_clients *c, struct gn_client_instance *i,
			  const struct gn_client_record *r)
{
	const char *operation = !i->plan->workload.model || r->unsent ? NULL
				: r->rejected			      ? "rejected"
					      : gn_workload_function_name(r->operation.function);

	i->acknowledged += r->outcome == GN_REPLY_OK;
	if (r->unsent && !i->unsent++)
		snprintf(i->first_unsent, sizeof(i->first_unsent), "%s, %s", i->label, r->text);
	gn_store_row(c->store, GN_TABLE_REQUEST,
		     GN_ROW(gn_id(i->id), gn_integer((int64_t)gn_client_planned(i->plan, i->id, r->number)),
			    gn_integer((int64_t)r->latency), gn_id(r->target),
			    gn_text(gn_exchange_outcome_name(r->outcome)),
			    gn_text(r->outcome ? r->text : NULL), duration_or_null(r->connect),
			    gn_text(operation)));
}

static void write_lost(struct gn_clients *c, struct gn_client_instance *i, const struct gn_client_record *r)
{
	const gn_time t = gn_client_planned(i->plan, i->id, r->number);
	char value[GN_VALUE_TEXT_SIZE];

	i->lost++;
	gn_client_value(i->id, r->number, value);
	gn_store_row(c->store, GN_TABLE_LOST_WRITE,
		     GN_ROW(gn_id(i->id), gn_integer((int64_t)t), gn_integer((int64_t)(t + r->latency)),
			    gn_id(r->target), gn_text(value)));
}

/* Return: false if the value is too long. */
static bool write_operation(struct gn_clients *c, struct gn_client_instance *i, struct gn_client_record *r)
{
	static const char *const outcomes[] = { "ok", "failed", "rejected", "unknown" };
	const gn_time until = r->operation.t + r->latency;
	char *expected = r->operation.expected;

	if (!gn_buffer_add(&i->value, r->text, strlen(r->text) + 1, GN_READING_MAX + 1))
		return false;
	expected[sizeof(r->operation.expected) - 1] = '\0';
	gn_make_printable(expected);
	gn_store_row(c->store, GN_TABLE_OPERATION,
		     GN_ROW(gn_id(i->id), gn_ns(r->operation.t), gn_ns(until), gn_id(r->target),
			    gn_text(gn_workload_function_name(r->operation.function)), gn_integer(r->number),
			    gn_text(*i->value.text ? i->value.text : NULL),
			    gn_text(*expected ? expected : NULL), gn_text(outcomes[r->outcome]),
			    gn_integer(r->operation.round)));
	if (r->operation.function == GN_WORKLOAD_ADD && r->outcome == GN_OPERATION_OK)
		*GN_APPEND(i->adds, i->n_adds, i->cap_adds) = gn_value_id(r->text, strlen(r->text));
	i->value.n = 0;
	return true;
}

static bool is_valid(const struct gn_clients *c, const struct gn_client_instance *i,
		     const struct gn_client_record *r)
{
	const struct gn_topology *t = c->o.topology;
	const bool is_in_range = (r->target == GN_NONE || r->target < t->n_nodes) &&
				 r->latency <= INT64_MAX / 2 && r->connect <= r->latency &&
				 r->operation.function < GN_WORKLOAD_FUNCTIONS;

	if (r->type == GN_CLIENT_OPERATION)
		return is_in_range && r->outcome <= GN_OPERATION_UNKNOWN &&
		       r->number < i->plan->workload.keys && r->operation.t <= INT64_MAX / 2 &&
		       i->plan->workload.operations[r->operation.function].weight;
	if (r->type == GN_CLIENT_VERDICT)
		return i->plan->verify.exchange.kind || gn_reads_replicas(i->plan, i->id);
	if (r->type != GN_CLIENT_REQUEST && r->type != GN_CLIENT_LOST)
		return true;
	return is_in_range && r->outcome < GN_REPLY_OUTCOMES && r->number <= t->duration / i->plan->interval;
}

/* Store an untrusted record of a running client. Return: false if it is invalid. */
static bool client_rows_add(struct gn_clients *c, struct gn_client_instance *i, struct gn_client_record *r)
{
	if (!is_valid(c, i, r))
		return false;
	r->text[sizeof(r->text) - 1] = '\0';
	gn_make_printable(r->text);
	switch ((enum gn_client_record_type)r->type) {
	case GN_CLIENT_REQUEST:
		write_request(c, i, r);
		return true;
	case GN_CLIENT_LOST:
		write_lost(c, i, r);
		return true;
	case GN_CLIENT_VERDICT:
		i->judged = true;
		if (i->plan->verify.exchange.kind)
			write_durability(c, i, r->number,
					 !i->acknowledged ? "no write was acknowledged"
					 : *r->text	  ? r->text
							  : NULL);
		return true;
	case GN_CLIENT_TEXT:
		return gn_buffer_add(&i->value, r->text, strlen(r->text), GN_READING_MAX);
	case GN_CLIENT_OPERATION:
		return write_operation(c, i, r);
	case GN_CLIENT_DOUBT:
		free(i->doubt);
		i->doubt = gn_strdup(r->text);
		return true;
	case GN_CLIENT_WAITING:
		gn_log(GN_LOG_INFO, "%s: %s; reading again for up to %.0f s", i->label, r->text,
		       (double)r->latency / GN_SEC);
		return true;
	case GN_CLIENT_DONE:
		i->done = true;
		i->lateness_p99 = r->lateness_p99;
		i->lateness_max = r->lateness_max;
		return true;
	case GN_CLIENT_FAILED:
		strcpy(i->failure, r->text);
		return true;
	case GN_CLIENT_ALIVE:
		return true;
	case GN_CLIENT_READY:
		break;
	}
	return false;
}

/* Record why an instance has no verdict on its writes, if it should have one. */
static void client_rows_end(struct gn_clients *c, const struct gn_client_instance *i)
{
	const char *lost = *i->failure ? "the client failed" : "the client's process was lost";
	const char *unread = !i->done ? lost : i->judged ? NULL : c->unread.text;

	if (i->plan->workload.model)
		write_workload(c, i, unread);
	if (i->plan->verify.exchange.kind && unread)
		write_durability(c, i, i->acknowledged, unread);
}

#define SILENCE_MAX   (30 * GN_SEC) /* a running client sends a record every second */
#define ABORT_SILENCE (5 * GN_SEC)

/* A client that is late by less than this, or than its interval, cannot cause an outage by itself. */
#define HARMLESS_LATENESS (25 * GN_MSEC)

enum { STARTING_MAX = 16, SOCKET_BUFFER = 1 << 20, UNREAD_MAX = 1 << 14 };

static int load_libraries(const void *topology, struct gn_err *err)
{
	int r = 0;

	for (enum gn_transport_kind kind = 0; r == 0 && kind < GN_TRANSPORT_KINDS; kind++)
		r = gn_clients_use(topology, kind) ? gn_exchange_load(kind, err) : 0;
	return r;
}

/* A child loads the libraries, which would slow down every later fork of this process. */
int gn_clients_check(const struct gn_topology *t, struct gn_err *err)
{
	return t->n_clients ? gn_run_in_child(load_libraries, t, err) : 0;
}

/* Describe the failure @text that the client @i has reported. Return: -ECHILD. */
static int explain(const struct gn_clients *c, const struct gn_client_instance *i, const char *before,
		   const char *text, struct gn_err *err)
{
	if (strncmp(text, "its driver", strlen("its driver")))
		return gn_fail(err, -ECHILD, "%s%s: %s", before, i->label, text);
	return gn_fail(err, -ECHILD, "%s%s: %s (standard error: nodes/%s/" GN_DRIVER_LOG ")", before,
		       i->label, text, c->o.topology->nodes[i->node].name, i->plan->name);
}

/* ---- starting ---- */

/* Without commands, the topology has no settings for a node without a program. */
static int run_process(struct gn_client_process_options o)
{
	static const char *const nothing[] = { NULL };
	static const struct gn_program none = { .directory = "/", .writable = nothing };
	struct gn_topology t = *o.topology;

	if (!t.default_program) {
		t.default_program = &none;
		o.topology = &t;
	}
	gn_priority_set(0, GN_PRIORITY_HIGH);
	if (setsockopt(o.socket, SOL_SOCKET, SO_SNDBUFFORCE, &(int){ SOCKET_BUFFER }, sizeof(int)) < 0)
		setsockopt(o.socket, SOL_SOCKET, SO_SNDBUF, &(int){ SOCKET_BUFFER }, sizeof(int));
	return gn_client_process_main(&o);
}

static int start_one(struct gn_clients *c, struct gn_client_instance *i, int hosts, int self,
		     struct gn_err *err)
{
	struct epoll_event e = { .events = EPOLLIN, .data.ptr = i };
	int ends[2];

	if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends) < 0)
		return gn_fail(err, -errno, "%s: cannot create a socket: %m", i->label);
	const struct gn_client_process_options o = {
		.topology = c->o.topology,
		.plan = i->plan,
		.instance = i->id,
		.node = i->node,
		.enter = { gn_network_netns(c->o.network, i->node), c->o.topology->nodes[i->node].name,
			   .hosts = hosts },
		.result_dir = c->o.dir,
		.socket = ends[1],
		.parent = self,
	};
	const struct gn_spawn_options options = { .name = i->label,
						  .clone_flags = CLONE_NEWPID,
						  .block_signals = true,
						  .stdio = GN_STDIO_ALL_NULL,
						  .keep = GN_FDS(0, 1, 2, ends[1], self, o.enter.netns, hosts,
								 gn_triggers_fd(), GN_SHM_FDS) };

	i->pid = gn_spawn(&options, err);
	if (i->pid == 0)
		_exit(run_process(o));
	close(ends[1]);
	i->socket = ends[0];
	if (i->pid < 0)
		return i->pid;
	c->running++;
	c->starting++;
	return epoll_ctl(c->epoll, EPOLL_CTL_ADD, i->socket, &e) < 0
		       ? gn_fail(err, -errno, "%s: epoll_ctl: %m", i->label)
		       : 0;
}

/* Wait until at most @most clients are still starting. */
static int await(struct gn_clients *c, uint32_t most, struct gn_err *err)
{
	while (c->starting > most) {
		struct gn_client_record r;
		struct epoll_event e;

		if (epoll_wait(c->epoll, &e, 1, 0) <= 0) {
			if (!gn_keep_waiting(c->o.cancel))
				return gn_fail(err, -EINTR,
					       "interrupted during startup; no result was written");
			continue;
		}
		const struct gn_client_instance *i = e.data.ptr;

		if (recv(i->socket, &r, sizeof(r), MSG_DONTWAIT) != sizeof(r))
			return gn_fail(err, -ECHILD, "%s: its process died", i->label);
		r.text[sizeof(r.text) - 1] = '\0';
		gn_make_printable(r.text);
		if (*r.text)
			return explain(c, i, "cannot start ", r.text, err);
		c->starting--;
	}
	return 0;
}

static int start_all(struct gn_clients *c, struct gn_err *err)
{
	GN_CLEANUP(gn_close_p) int hosts = -1;
	GN_CLEANUP(gn_close_p) int self = pidfd_open(getpid(), 0);

	c->epoll = epoll_create1(EPOLL_CLOEXEC);
	int r = self < 0 || c->epoll < 0 ? gn_fail(err, -errno, "cannot prepare the clients: %m")
					 : gn_hosts_open(c->o.topology, &hosts, err);

	for (struct gn_client_instance *i = c->of; r == 0 && i < c->of + c->n; i++) {
		/* Two processes must not set up the files of one node at the same time. */
		r = await(c, i == c->of || i->plan != i[-1].plan ? 0 : STARTING_MAX, err);
		if (r == 0 && i->plan->exchange.kind)
			r = start_one(c, i, hosts, self, err);
	}
	return r < 0 ? r : await(c, 0, err);
}

int gn_clients_new(const struct gn_clients_options *o, struct gn_clients **ret, struct gn_err *err)
{
	const struct gn_topology *t = o->topology;
	struct gn_clients *c = gn_alloc(1, sizeof(*c) + gn_client_instances(t) * sizeof(*c->of));

	c->o = *o;
	c->epoll = -1;
	gn_fail(&c->unread, 0, "the run was interrupted before the values were read back");
	for (uint32_t k = 0; k < t->n_clients; k++) {
		const struct gn_client_plan *p = &t->clients[k];

		for (uint32_t v = 0; v < p->n_nodes; v++) {
			if (!gn_is_local(t, p->nodes[v]))
				continue;
			struct gn_client_instance *i = &c->of[c->n++];

			*i = (struct gn_client_instance){
				.plan = p, .id = p->first + v, .node = p->nodes[v], .socket = -1
			};
			snprintf(i->label, sizeof(i->label), "client %s in %s", p->name,
				 t->nodes[i->node].name);
		}
	}
	const int r = c->n ? start_all(c, err) : 0;

	if (r < 0)
		gn_clients_free(c);
	else
		*ret = c;
	return r;
}

struct gn_clients *gn_clients_free(struct gn_clients *c)
{
	if (!c)
		return NULL;
	for (uint32_t k = 0; k < c->n; k++)
		if (c->of[k].pid > 0)
			kill(c->of[k].pid, SIGKILL);
	for (uint32_t k = 0; k < c->n; k++) {
		if (c->of[k].pid > 0)
			gn_reap(c->of[k].pid);
		gn_close_p(&c->of[k].socket);
		gn_buffer_done(&c->of[k].value);
		free(c->of[k].doubt);
		free(c->of[k].adds);
	}
	gn_close_p(&c->epoll);
	free(c);
	return NULL;
}

/* ---- running ---- */

static void order_all(const struct gn_clients *c, struct gn_client_order order)
{
	for (uint32_t k = 0; k < c->n; k++)
		if (c->of[k].socket >= 0)
			send(c->of[k].socket, &order, sizeof(order), MSG_DONTWAIT | MSG_NOSIGNAL);
}

/* A client that stalls gets only the latest states, so that its socket keeps room for the other orders. */
static void send_states(struct gn_clients *c)
{
	int unread;

	for (struct gn_client_instance *i = c->of; i < c->of + c->n; i++)
		if (i->follow.type == GN_CLIENT_FOLLOW && i->socket >= 0 &&
		    !ioctl(i->socket, TIOCOUTQ, &unread) && unread < UNREAD_MAX &&
		    send(i->socket, &i->follow, sizeof(i->follow), MSG_DONTWAIT | MSG_NOSIGNAL) > 0)
			i->follow = (struct gn_client_order){ .t = 0 };
}

void gn_clients_follow(struct gn_clients *c, uint32_t client, const struct gn_target_set *in_state)
{
	for (struct gn_client_instance *i = c->of; i < c->of + c->n; i++)
		if (i->plan - c->o.topology->clients == client)
			i->follow =
				(struct gn_client_order){ .type = GN_CLIENT_FOLLOW, .in_state = *in_state };
	send_states(c);
}

void gn_clients_begin(struct gn_clients *c, struct gn_store *store, gn_time start)
{
	c->store = store;
	c->start = start;
	order_all(c, (struct gn_client_order){ .type = GN_CLIENT_BEGIN, .t = start });
	for (uint32_t k = 0; k < c->n; k++)
		client_rows_begin(c, &c->of[k]);
}

/* Stop listening to a client. @how describes its end, if that was not orderly. */
static void drop(struct gn_clients *c, struct gn_client_instance *i, const char *how)
{
	struct gn_err why;

	epoll_ctl(c->epoll, EPOLL_CTL_DEL, i->socket, NULL);
	close(gn_steal_fd(&i->socket));
	c->running--;
	if (i->done)
		return;
	kill(i->pid, SIGKILL);
	if (*i->failure)
		explain(c, i, "", i->failure, &why);
	else
		gn_fail(&why, 0, "%s: its process %s, so requests are missing from the result", i->label,
			how);
	c->o.on_error(c->o.context, why.text);
	if (!*c->failure.text)
		gn_fail(&c->failure, 0, "%s",
			*i->failure ? why.text : "a client's process died or stopped responding");
}

static void read_batch(struct gn_clients *c, struct gn_client_instance *i)
{
	struct gn_client_record batch[GN_CLIENT_BATCH];
	const ssize_t n = recv(i->socket, batch, sizeof(batch), MSG_DONTWAIT);
	bool are_valid = true;

	/* If a client exits with an unread order, ECONNRESET precedes its last records. */
	if (n < 0 && (errno == EAGAIN || errno == ECONNRESET))
		return;
	i->heard = gn_now();
	for (ssize_t k = 0; are_valid && k < n / (ssize_t)sizeof(*batch); k++)
		are_valid = client_rows_add(c, i, &batch[k]);
	if (n <= 0 || !are_valid || i->done)
		drop(c, i, are_valid ? "died or ran out of memory" : "sent an invalid record");
}

/* Let @reader read the replicas if no other client of its history runs here any more. The clients on other
 * machines cannot be heard, so it waits until their last requests must have ended. */
static void release_reader(const struct gn_clients *c, struct gn_client_instance *reader)
{
	const struct gn_topology *t = c->o.topology;
	struct gn_client_order order = { .type = GN_CLIENT_READ_REPLICAS };

	for (const struct gn_client_instance *i = c->of; i < c->of + c->n; i++)
		if (i != reader && i->socket >= 0 && gn_share_history(i->plan, reader->plan))
			return;
	GN_CLEANUP(gn_close_p) int adds = memfd_create("adds", MFD_CLOEXEC);

	/* The reader notices a file that is missing or too short. */
	for (const struct gn_client_instance *i = c->of; i < c->of + c->n; i++) {
		if (i == reader || !gn_share_history(i->plan, reader->plan))
			continue;
		gn_write_all(adds, i->adds, i->n_adds * sizeof(*i->adds));
		order.n_adds += i->n_adds;
	}
	for (const struct gn_client_plan *p = t->clients; p < t->clients + t->n_clients; p++) {
		for (uint32_t k = 0; gn_share_history(p, reader->plan) && k < p->n_nodes; k++) {
			if (gn_is_local(t, p->nodes[k]))
				continue;
			order.t = GN_MAX(order.t,
					 c->start + GN_MIN(p->until, c->ended - c->start) + p->timeout);
			order.n_adds =
				p->workload.operations[GN_WORKLOAD_ADD].weight ? SIZE_MAX : order.n_adds;
		}
	}
	reader->awaits_silence = false;
	fcntl(reader->socket, F_SETFL, O_NONBLOCK);
	gn_send_with_fd(reader->socket, &order, sizeof(order), adds);
}

void gn_clients_collect(struct gn_clients *c, gn_time until)
{
	struct epoll_event e;

	send_states(c);
	while (c->running && epoll_wait(c->epoll, &e, 1, 0) > 0) {
		if (!c->aborted && gn_store_has_backlog(c->store))
			return;
		read_batch(c, e.data.ptr);
		if (gn_now() > until)
			return;
	}
	for (struct gn_client_instance *i = c->of; c->ended && i < c->of + c->n; i++)
		if (i->socket >= 0 && gn_now() > GN_MAX(i->heard, c->ended) + SILENCE_MAX)
			drop(c, i, "stopped responding");
		else if (i->socket >= 0 && i->awaits_silence)
			release_reader(c, i);
}

/* ---- ending ---- */

void gn_clients_finish(struct gn_clients *c, gn_time ended)
{
	c->ended = ended;
	for (struct gn_client_instance *i = c->of; i < c->of + c->n; i++)
		i->awaits_silence = gn_reads_replicas(i->plan, i->id);
	order_all(c, (struct gn_client_order){ .type = GN_CLIENT_FINISH, .t = ended });
}

bool gn_clients_are_done(const struct gn_clients *c)
{
	return !c->running;
}

const char *gn_clients_failure(const struct gn_clients *c)
{
	return *c->failure.text ? c->failure.text : NULL;
}

/* A client may have many records queued, so keep reading while they arrive. */
static void abort_all(struct gn_clients *c)
{
	const gn_time deadline = gn_now() + SILENCE_MAX;

	c->aborted = true;
	order_all(c, (struct gn_client_order){ .type = GN_CLIENT_ABORT });
	while (c->running && gn_now() < deadline && gn_wait_for(c->epoll, POLLIN, gn_now() + ABORT_SILENCE))
		gn_clients_collect(c, deadline);
	for (uint32_t k = 0; k < c->n; k++)
		if (c->of[k].socket >= 0)
			drop(c, &c->of[k], "stopped responding");
}

static void measure(const struct gn_client_instance *i, struct gn_measures *m)
{
	const gn_dur harmless = i->plan->stall ? i->plan->stall : i->plan->interval;
	const gn_dur allowed = GN_MAX(GN_MIN(harmless, i->plan->timeout / 2), HARMLESS_LATENESS);
	struct gn_measure *unsent = &m->of[GN_MEASURE_CLIENT_UNSENT];

	gn_measure_keep_worst(&m->of[GN_MEASURE_CLIENT_LATENESS_P99], (double)i->lateness_p99,
			      (double)allowed / 100, i->label);
	gn_measure_keep_worst(&m->of[GN_MEASURE_CLIENT_LATENESS_MAX], (double)i->lateness_max,
			      (double)(allowed - HARMLESS_LATENESS), i->label);
	unsent->value = (isnan(unsent->value) ? 0 : unsent->value) + i->unsent;
	if (i->unsent && !unsent->detail) {
		unsent->detail = i->first_unsent;
		unsent->remedy = "lower the client's rate or timeout";
	}
}

void gn_clients_end(struct gn_clients *c, struct gn_measures *measures)
{
	abort_all(c);

	for (const struct gn_client_instance *i = c->of; i < c->of + c->n; i++) {
		client_rows_end(c, i);
		if (i->done)
			measure(i, measures);
	}
}
