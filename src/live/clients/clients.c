/* SPDX-License-Identifier: MIT */
#include <sched.h>
#include <string.h>
#include <sys/socket.h>

#include "live/clients/instance.h"
#include "util/compat.h"
#include "util/printable.h"
#include "util/priority.h"
#include "util/spawn.h"

#define SILENCE_MAX   (30 * GN_SEC) /* a running client sends a record every second */
#define ABORT_SILENCE (5 * GN_SEC)

/* A client that is late by less than this, or than its interval, cannot cause an outage by itself. */
#define HARMLESS_LATENESS (25 * GN_MSEC)

enum { STARTING_MAX = 16, SOCKET_BUFFER = 1 << 20 };

static int load_curl(const void *context GN_UNUSED, struct gn_err *err)
{
	return gn_exchange_load(GN_EXCHANGE_HTTP, err);
}

/* A child loads the library, which would slow down every later fork of this process. */
int gn_clients_check(const struct gn_topology *t, struct gn_err *err)
{
	return gn_clients_use(t, GN_EXCHANGE_HTTP) ? gn_run_in_child(load_curl, NULL, err) : 0;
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
			   hosts },
		.result_dir = c->o.dir,
		.socket = ends[1],
		.parent = self,
	};
	const struct gn_spawn_options options = { .name = i->label,
						  .clone_flags = CLONE_NEWPID,
						  .block_signals = true,
						  .stdio = GN_STDIO_ALL_NULL,
						  .keep = GN_FDS(0, 1, 2, ends[1], self, o.enter.netns,
								 hosts) };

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
			return gn_fail(err, -ECHILD, "cannot start %s: %s", i->label, r.text);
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
	struct gn_clients *c = calloc(1, sizeof(*c) + gn_client_instances(t) * sizeof(*c->of));

	if (!c)
		return gn_fail(err, -ENOMEM, "out of memory");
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

int gn_clients_begin(struct gn_clients *c, struct gn_store *store, gn_time start, struct gn_err *err)
{
	int r = 0;

	c->store = store;
	c->start = start;
	order_all(c, (struct gn_client_order){ GN_CLIENT_BEGIN, start });
	for (uint32_t k = 0; r == 0 && k < c->n; k++)
		r = gn_client_rows_begin(c, &c->of[k], err);
	return r;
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
	c->failed = true;
	gn_fail(&why, 0, "%s: its process %s, so requests are missing from the result", i->label, how);
	c->o.on_error(c->o.context, why.text);
}

static int read_batch(struct gn_clients *c, struct gn_client_instance *i, struct gn_err *err)
{
	struct gn_client_record batch[GN_CLIENT_BATCH];
	const ssize_t n = recv(i->socket, batch, sizeof(batch), MSG_DONTWAIT);
	int r = 0;

	/* If a client exits with an unread order, ECONNRESET precedes its last records. */
	if (n < 0 && (errno == EAGAIN || errno == ECONNRESET))
		return 0;
	i->heard = gn_now();
	for (ssize_t k = 0; r == 0 && k < n / (ssize_t)sizeof(*batch); k++)
		r = gn_client_rows_add(c, i, &batch[k], err);
	if (n <= 0 || r == -EBADMSG || i->done)
		drop(c, i, r ? "sent an invalid record" : "died or ran out of memory");
	return r == -EBADMSG ? 0 : r;
}

int gn_clients_collect(struct gn_clients *c, gn_time until, struct gn_err *err)
{
	struct epoll_event e;
	int r = 0;

	while (r == 0 && c->running && epoll_wait(c->epoll, &e, 1, 0) > 0) {
		if (!c->aborted && gn_store_has_backlog(c->store))
			return 0;
		r = read_batch(c, e.data.ptr, err);
		if (gn_now() > until)
			return r;
	}
	for (struct gn_client_instance *i = c->of; c->ended && i < c->of + c->n; i++)
		if (i->socket >= 0 && gn_now() > GN_MAX(i->heard, c->ended) + SILENCE_MAX)
			drop(c, i, "stopped responding");
	return r;
}

/* ---- ending ---- */

void gn_clients_finish(struct gn_clients *c, gn_time ended, const char *split)
{
	c->ended = ended;
	if (split)
		gn_fail(&c->unread, 0,
			"the fault \"%.200s\" still divided the network at the end; end it earlier with \"for\"",
			split);
	order_all(c, (struct gn_client_order){ split ? GN_CLIENT_FINISH : GN_CLIENT_VERIFY, ended });
}

bool gn_clients_are_done(const struct gn_clients *c)
{
	return !c->running;
}

bool gn_clients_failed(const struct gn_clients *c)
{
	return c->failed;
}

/* A client may have many records queued, so keep reading while they arrive. */
static int abort_all(struct gn_clients *c, struct gn_err *err)
{
	const gn_time deadline = gn_now() + SILENCE_MAX;
	int r = 0;

	c->aborted = true;
	order_all(c, (struct gn_client_order){ GN_CLIENT_ABORT, 0 });
	while (r == 0 && c->running && gn_now() < deadline &&
	       gn_wait_for(c->epoll, POLLIN, gn_now() + ABORT_SILENCE))
		r = gn_clients_collect(c, deadline, err);
	for (uint32_t k = 0; r == 0 && k < c->n; k++)
		if (c->of[k].socket >= 0)
			drop(c, &c->of[k], "stopped responding");
	return r;
}

/* Keep the value that exceeds its allowance the most. */
static void keep_worst(struct gn_measure *m, double value, double allowance, const char *detail)
{
	if (!(value - allowance <= m->value - m->allowance)) /* also true if the measure is still NAN */
		*m = (struct gn_measure){ .value = value, .allowance = allowance, .detail = detail };
}

static void measure(const struct gn_client_instance *i, struct gn_measures *m)
{
	const gn_dur harmless = i->plan->stall ? i->plan->stall : i->plan->interval;
	const gn_dur allowed = GN_MAX(GN_MIN(harmless, i->plan->timeout / 2), HARMLESS_LATENESS);
	struct gn_measure *unsent = &m->of[GN_MEASURE_CLIENT_UNSENT];

	keep_worst(&m->of[GN_MEASURE_CLIENT_LATENESS_P99], (double)i->lateness_p99, (double)allowed / 100,
		   i->label);
	keep_worst(&m->of[GN_MEASURE_CLIENT_LATENESS_MAX], (double)i->lateness_max,
		   (double)(allowed - HARMLESS_LATENESS), i->label);
	unsent->value = (isnan(unsent->value) ? 0 : unsent->value) + i->unsent;
	if (i->unsent && !unsent->detail) {
		unsent->detail = i->first_unsent;
		unsent->remedy = "lower the client's rate or timeout";
	}
}

int gn_clients_end(struct gn_clients *c, struct gn_measures *measures, struct gn_err *err)
{
	int r = abort_all(c, err);

	for (const struct gn_client_instance *i = c->of; r == 0 && i < c->of + c->n; i++) {
		r = gn_client_rows_end(c, i, err);
		if (i->done)
			measure(i, measures);
	}
	return r;
}
