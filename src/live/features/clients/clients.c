/* SPDX-License-Identifier: MIT */
#include "live/features/clients/clients.h"

#include <fcntl.h>
#include <sched.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/socket.h>

#include "live/node/exchange/exchange.h"
#include "live/node/shm.h"
#include "live/node/triggers.h"
#include "live/uml/vm.h"
#include "store/gaps.h"
#include "topo/schedule/active_faults.h"
#include "util/compat.h"
#include "util/fd_passing.h"
#include "util/log.h"
#include "util/printable.h"
#include "util/priority.h"
#include "util/spawn.h"

#define SILENCE_MAX   (30 * GN_SEC) /* a client that is finishing sends a record every second */
#define ABORT_SILENCE (5 * GN_SEC)

/* A client that is late by less than this, or than its interval, cannot cause an outage by itself. */
#define HARMLESS_LATENESS (25 * GN_MSEC)

enum { STARTING_MAX = 16, SOCKET_BUFFER = 1 << 20, UNREAD_MAX = 1 << 14 };

static bool is_used(const struct gn_topology *t)
{
	return t->n_clients;
}

static int load_libraries(const void *topology, struct gn_err *err)
{
	int r = 0;

	for (enum gn_transport_kind kind = 0; r == 0 && kind < GN_TRANSPORT_KINDS; kind++)
		r = gn_clients_use(topology, kind) ? gn_exchange_load(kind, err) : 0;
	return r;
}

/* A child loads the libraries, which would slow down every later fork of this process. */
static int check_packages(struct gn_feature *f, struct gn_err *err)
{
	return gn_run_in_child(load_libraries, f->t, err);
}

static void size_guest(struct gn_feature *f, struct gn_vm_options *o)
{
	o->programs += gn_client_instances(f->t);
}

/* Describe the failure @text that the client @i has reported. Return: -ECHILD. */
static int explain(const struct gn_clients *c, const struct gn_client_instance *i, const char *before,
		   const char *text, struct gn_err *err)
{
	if (!gn_client_uses(i->plan, GN_EXCHANGE_DRIVER))
		return gn_fail(err, -ECHILD, "%s%s: %s", before, i->label, text);
	return gn_fail(err, -ECHILD, "%s%s: %s (standard error: nodes/%s/" GN_DRIVER_LOG ")", before,
		       i->label, text, c->e->t->nodes[i->node].name, i->plan->name);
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
		.topology = c->e->t,
		.plan = i->plan,
		.instance = i->id,
		.node = i->node,
		.enter = { gn_network_netns(c->e->net, i->node), c->e->t->nodes[i->node].name,
			   .hosts = hosts },
		.result_dir = c->e->o->dir,
		.has_exact_timers = c->e->o->environment.has_exact_timers,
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
	c->unsettled++;
	return epoll_ctl(c->epoll, EPOLL_CTL_ADD, i->socket, &e) < 0
		       ? gn_fail(err, -errno, "%s: epoll_ctl: %m", i->label)
		       : 0;
}

/* Wait until the number of clients in *@pending is at most @most. */
static int await(struct gn_clients *c, const uint32_t *pending, uint32_t most, struct gn_err *err)
{
	bool is_service_late = false;

	while (*pending > most) {
		struct gn_client_record r;
		struct epoll_event e;

		if (epoll_wait(c->epoll, &e, 1, 0) <= 0) {
			if (!gn_keep_waiting(&c->e->cancel))
				return gn_fail(err, -EINTR,
					       "interrupted during startup; no result was written");
			const int death = is_service_late ? gn_emulation_poll_starting(c->e, err) : 0;

			if (death < 0)
				return death;
			continue;
		}
		const struct gn_client_instance *i = e.data.ptr;

		if (recv(i->socket, &r, sizeof(r), MSG_DONTWAIT) != sizeof(r))
			return gn_fail(err, -ECHILD, "%s: its process died", i->label);
		r.text[sizeof(r.text) - 1] = '\0';
		gn_make_printable(r.text);
		is_service_late |= r.type == GN_CLIENT_WAITING;
		if (r.type == GN_CLIENT_WAITING)
			gn_log(GN_LOG_INFO, "%s: %s", i->label, r.text);
		else if (*r.text)
			return explain(c, i, "cannot start ", r.text, err);
		c->starting -= r.type == GN_CLIENT_READY;
		c->unsettled -= r.type == GN_CLIENT_SETTLED;
	}
	return 0;
}

static int start_all(struct gn_feature *f, struct gn_err *err)
{
	struct gn_clients *c = f->state;
	GN_CLEANUP(gn_close_p) int hosts = -1;
	GN_CLEANUP(gn_close_p) int self = pidfd_open(getpid(), 0);

	c->epoll = epoll_create1(EPOLL_CLOEXEC);
	int r = self < 0 || c->epoll < 0 ? gn_fail(err, -errno, "cannot prepare the clients: %m")
					 : gn_hosts_open(c->e->t, &hosts, err);

	for (struct gn_client_instance *i = c->of; r == 0 && i < c->of + c->n; i++) {
		/* Two processes must not set up the files of one node at the same time. */
		r = await(c, &c->starting, i == c->of || i->plan != i[-1].plan ? 0 : STARTING_MAX, err);
		if (r == 0 && i->plan->exchange.kind)
			r = start_one(c, i, hosts, self, err);
	}
	return r < 0 ? r : await(c, &c->unsettled, 0, err);
}

/* The coordinator of a distributed run has no instances. */
static void init(struct gn_feature *f)
{
	const struct gn_topology *t = f->t;
	struct gn_clients *c = f->state = gn_alloc(1, sizeof(*c) + gn_client_instances(t) * sizeof(*c->of));

	c->e = f->e;
	c->epoll = -1;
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
	if (gn_is_agent(t))
		gn_dispatcher_on(f->e->o->dispatcher, GN_MESSAGE_TARGETS, gn_clients_on_targets, c);
}

static void detach(struct gn_feature *f)
{
	struct gn_clients *c = f->state;

	if (gn_is_agent(f->t))
		gn_dispatcher_on(f->e->o->dispatcher, GN_MESSAGE_TARGETS, NULL, NULL);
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
	free(c->announced);
	free(c);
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
		if (i->plan - c->e->t->clients == client)
			i->follow =
				(struct gn_client_order){ .type = GN_CLIENT_FOLLOW, .in_state = *in_state };
	send_states(c);
}

static void begin(struct gn_feature *f)
{
	struct gn_clients *c = f->state;

	gn_clients_announce_targets(f);
	order_all(c, (struct gn_client_order){ .type = GN_CLIENT_BEGIN, .t = f->e->start });
	for (uint32_t k = 0; k < c->n; k++)
		gn_client_rows_begin(c, &c->of[k]);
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
	gn_emulation_error(c->e, why.text);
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
		are_valid = gn_client_rows_add(c, i, &batch[k]);
	if (n <= 0 || !are_valid || i->done)
		drop(c, i, are_valid ? "died or ran out of memory" : "sent an invalid record");
}

/* Let @reader read the replicas if no other client of its history runs here any more. The clients on other
 * machines cannot be heard, so it waits until their last requests must have ended. */
static void release_reader(const struct gn_clients *c, struct gn_client_instance *reader)
{
	const struct gn_topology *t = c->e->t;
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
					 c->e->start + GN_MIN(p->until, c->ended - c->e->start) + p->timeout);
			order.n_adds = p->workload.operations[GN_OP_ADD].weight ? SIZE_MAX : order.n_adds;
		}
	}
	reader->awaits_silence = false;
	fcntl(reader->socket, F_SETFL, O_NONBLOCK);
	gn_send_with_fd(reader->socket, &order, sizeof(order), adds);
}

/* Store the records that have arrived, until the time @until or a backlog of the store. */
static void collect(struct gn_clients *c, gn_time until)
{
	struct epoll_event e;

	send_states(c);
	while (c->running && epoll_wait(c->epoll, &e, 1, 0) > 0) {
		if (!c->aborted && gn_store_has_backlog(c->e->store))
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

static int poll_clients(struct gn_feature *f, gn_time next_fault, struct gn_err *err GN_UNUSED)
{
	collect(f->state, GN_MIN(gn_now() + GN_DRAIN_BUDGET, next_fault));
	return 0;
}

/* ---- ending ---- */

/* Return the targets that can recover now, as far as this machine knows. */
static struct gn_target_set running_targets(const struct emulation *e, const struct gn_client_plan *plan)
{
	const struct gn_active_faults *f = gn_live_faults_in_force(e->faults, &(gn_time){ 0 });
	struct gn_target_set set = { 0 };

	for (uint32_t i = 0; i < GN_MAX(plan->n_targets, 1u); i++) {
		const uint32_t node = plan->n_targets ? plan->targets[i] : plan->exchange.server;
		const struct gn_node_process *p =
			node != GN_NONE && gn_is_local(e->t, node) ? gn_nodes_program(&e->nodes, node) : NULL;

		set.bits[i / 8] |=
			(!(f && gn_active_faults_reach(f)) && (!p || (p->pid && !p->ending && !p->paused)))
			<< i % 8;
	}
	return set;
}

/* End the requests, and have the clients read their values back. */
static void finish(struct gn_feature *f, bool has_failed)
{
	struct gn_clients *c = f->state;

	if (has_failed || f->e->interrupted)
		return;
	c->ended = f->e->ended;
	for (struct gn_client_instance *i = c->of; i < c->of + c->n; i++) {
		const struct gn_client_order order = { GN_CLIENT_FINISH, running_targets(f->e, i->plan),
						       .t = c->ended };

		i->awaits_silence = gn_reads_replicas(i->plan, i->id);
		if (i->socket >= 0)
			send(i->socket, &order, sizeof(order), MSG_DONTWAIT | MSG_NOSIGNAL);
	}
}

/* A client may have many records queued, so keep reading while they arrive. */
static void abort_all(struct gn_clients *c)
{
	const gn_time deadline = gn_now() + SILENCE_MAX;

	c->aborted = true;
	order_all(c, (struct gn_client_order){ .type = GN_CLIENT_ABORT });
	while (c->running && gn_now() < deadline && gn_wait_for(c->epoll, POLLIN, gn_now() + ABORT_SILENCE))
		collect(c, deadline);
	for (uint32_t k = 0; k < c->n; k++)
		if (c->of[k].socket >= 0)
			drop(c, &c->of[k], "stopped responding");
}

static void measure(const struct gn_client_instance *i, struct gn_measures *m)
{
	const gn_dur harmless =
		i->plan->stall ? i->plan->stall : i->plan->interval * gn_client_burst(i->plan);
	const gn_dur allowed = GN_MAX(GN_MIN(harmless, i->plan->timeout / 2), HARMLESS_LATENESS);
	struct gn_measure *unsent = &m->of[GN_MEASURE_CLIENT_UNSENT];

	gn_measure_keep_worst(&m->of[GN_MEASURE_CLIENT_LATENESS_P99], (double)i->lateness_p99,
			      (double)allowed / 100, i->label);
	gn_measure_keep_worst(&m->of[GN_MEASURE_CLIENT_LATENESS_MAX], (double)i->lateness_max,
			      (double)(allowed - HARMLESS_LATENESS), i->label);
	gn_measure_keep_worst(&m->of[GN_MEASURE_CLIENT_LATENESS_ANY], (double)i->lateness_max, 0, i->label);
	unsent->value = (isnan(unsent->value) ? 0 : unsent->value) + i->unsent;
	if (i->unsent && !unsent->detail) {
		unsent->detail = i->first_unsent;
		unsent->remedy = "lower the client's rate or timeout";
	}
}

/* Wait for the requests in flight and for the read-back. The measures borrow texts from the clients. */
static void await_end(struct gn_feature *f, bool has_failed)
{
	struct gn_clients *c = f->state;
	struct emulation *e = f->e;

	while (!has_failed && !e->interrupted && c->running) {
		gn_emulation_await_activity(e, GN_WAIT_INTERVAL, gn_now() + SILENCE_MAX);
		collect(c, gn_now() + GN_TICK);
		has_failed = e->o->role->drain && !e->o->role->drain(e);
		if (e->interrupted)
			e->outcome.ending = GN_ENDED_INTERRUPT;
	}
	abort_all(c);
	for (const struct gn_client_instance *i = c->of; i < c->of + c->n; i++) {
		gn_client_rows_end(c, i);
		if (i->done)
			measure(i, &e->measures);
	}
	if (*c->failure.text)
		gn_emulation_record_failure(e, GN_FAILURE_SUPPORT, c->failure.text);
}

/* The coordinator has the measures of all agents. */
static int write_gaps(struct gn_feature *f, struct gn_err *err GN_UNUSED)
{
	if (!gn_is_agent(f->t) && f->e->measures.of[GN_MEASURE_CLIENT_UNSENT].value > 0)
		gn_store_gap(f->e->store, (struct gn_gap){ GN_GAP_UNSENT_REQUESTS, GN_GAP_UNTIMED, GN_NONE,
							   .subject = "a client" });
	gn_clients_record_unseen_targets(f->state);
	return 0;
}

const struct gn_feature_type gn_feature_clients = {
	.is_used = is_used,
	.check_packages = check_packages,
	.size_guest = size_guest,
	.init = init,
	.on_ready = start_all,
	.begin = begin,
	.after_faults = gn_clients_announce_targets,
	.poll = poll_clients,
	.end = finish,
	.await_end = await_end,
	.write = write_gaps,
	.detach = detach,
};
