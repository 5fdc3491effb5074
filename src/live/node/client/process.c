/* SPDX-License-Identifier: MIT */
#include <string.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <sys/wait.h>

#include "live/node/client/client.h"
#include "live/node/container/container.h"
#include "live/node/sandbox.h"

#define FLUSH_INTERVAL (20 * GN_MSEC)
#define ALIVE_INTERVAL GN_SEC

enum { QUEUE_MAX = 1 << 19 }; /* records that may wait for the main process during the run */

struct process {
	struct gn_client c;
	struct gn_descriptor orders, signals;
	struct gn_timer flush;
	gn_time flushed;
	enum { RUNNING, FINISHING, VERIFYING, OVER } stage;
	bool verifies;
};

/* ---- records ---- */

void gn_client_report(struct gn_client *c, const struct gn_client_record *r)
{
	if ((r->type == GN_CLIENT_REQUEST && c->n_queued - c->n_delivered >= QUEUE_MAX) ||
	    gn_grow(&c->queue, c->n_queued, &c->cap_queued, sizeof(*r)))
		c->out_of_memory = true;
	else
		c->queue[c->n_queued++] = *r;
}

/* Send the queued records; with MSG_DONTWAIT, only as many as the socket takes. */
static void deliver(struct gn_client *c, int flags)
{
	while (c->n_delivered < c->n_queued) {
		const size_t n = GN_MIN(c->n_queued - c->n_delivered, (size_t)GN_CLIENT_BATCH);

		if (send(c->o->socket, c->queue + c->n_delivered, n * sizeof(*c->queue),
			 flags | MSG_NOSIGNAL) < 0)
			break;
		c->n_delivered += n;
	}
	if (!c->n_delivered || c->n_delivered < c->n_queued / 2)
		return;
	c->n_queued -= c->n_delivered;
	memmove(c->queue, c->queue + c->n_delivered, c->n_queued * sizeof(*c->queue));
	c->n_delivered = 0;
}

/* The timer's lateness reveals a stall between two requests, which delays the reading of replies. */
static void on_flush(struct gn_timer *timer)
{
	struct process *p = timer->context;
	struct gn_client *c = &p->c;
	const gn_time now = gn_now();

	if (gn_exchanger_in_flight(c->requests) || (c->n_queued && p->stage < VERIFYING))
		c->lateness_max = GN_MAX(c->lateness_max, now - timer->at);
	if (!c->n_queued && now > p->flushed + ALIVE_INTERVAL)
		gn_client_report(c, &(struct gn_client_record){ .type = GN_CLIENT_ALIVE });
	if (c->n_queued)
		p->flushed = now;
	deliver(c, MSG_DONTWAIT);
	gn_timer_set(&c->loop, timer, now + FLUSH_INTERVAL);
}

/* ---- orders and signals ---- */

static void on_order(struct gn_descriptor *d)
{
	struct process *p = d->context;
	struct gn_client *c = &p->c;
	struct gn_client_order order;

	if (recv(d->fd, &order, sizeof(order), 0) != sizeof(order) || order.type == GN_CLIENT_ABORT) {
		p->stage = OVER;
		return;
	}
	if (order.type == GN_CLIENT_BEGIN) {
		c->start = order.t;
		c->end = c->start + GN_MIN(c->plan->until, c->o->topology->duration);
		gn_timer_set(&c->loop, &p->flush, c->start + FLUSH_INTERVAL);
	} else {
		c->end = GN_MIN(c->end, order.t);
		p->stage = FINISHING;
		p->verifies = order.type == GN_CLIENT_VERIFY && c->read_back;
	}
	gn_client_send_due(c);
}

static void on_child(struct gn_descriptor *d)
{
	struct gn_client *c = d->context;
	struct signalfd_siginfo s;
	int status;
	pid_t pid;

	if (read(d->fd, &s, sizeof(s)) <= 0)
		return;
	while ((pid = waitpid(-1, &status, WNOHANG)) > 0)
		if (!gn_exchanger_reaped(c->requests, pid, status))
			gn_read_back_reaped(c->read_back, pid, status);
}

/* ---- setup and main loop ---- */

/* Do the setup that needs privileges or the host's files, then drop the privileges. */
static int enter(const struct gn_client_process_options *o, struct gn_err *err)
{
	GN_CLEANUP(gn_close_p) int dir = -1;
	struct gn_program_user user = { 0 };
	int r = gn_exchange_load(o->plan->exchange.kind, err);

	if (r == 0)
		r = gn_exchange_load(o->plan->verify.exchange.kind, err);
	if (r == 0)
		r = gn_sandbox_enter(o->topology, o->node, &o->enter, o->result_dir, &user, &dir, err);
	if (r == 0)
		r = gn_program_switch_user(&user, err);
	gn_close_all_but(GN_FDS(0, 1, 2, o->socket, o->parent, dir, gn_container_fd()));
	return r < 0 ? r : gn_die_with_parent_fd(o->parent, err);
}

static int set_up(struct process *p, struct gn_err *err)
{
	struct gn_client *c = &p->c;
	int r = enter(c->o, err);

	if (r == 0)
		r = gn_event_loop_open(&c->loop, err);
	if (r < 0)
		return r;
	p->flush = (struct gn_timer){ .on_expire = on_flush, .context = p };
	p->orders = (struct gn_descriptor){ .fd = c->o->socket, .on_ready = on_order, .context = p };
	p->signals =
		(struct gn_descriptor){ .fd = signalfd(-1, GN_SIGSET(SIGCHLD), SFD_CLOEXEC | SFD_NONBLOCK),
					.on_ready = on_child,
					.context = c };
	if (gn_descriptor_watch(&c->loop, &p->orders, EPOLLIN) < 0 ||
	    gn_descriptor_watch(&c->loop, &p->signals, EPOLLIN) < 0)
		return gn_fail(err, -ENOMEM, "cannot add the client's file descriptors to its event loop");
	r = gn_client_requests_open(c, err);
	return r < 0 || !c->plan->verify.exchange.kind ? r : gn_read_back_open(c, err);
}

static void run(struct process *p)
{
	struct gn_client *c = &p->c;

	while (p->stage != OVER && !c->out_of_memory) {
		gn_event_loop_run_once(&c->loop, GN_NEVER);
		if (p->stage == FINISHING && !c->next.serial && !gn_exchanger_in_flight(c->requests)) {
			p->stage = p->verifies ? VERIFYING : OVER;
			if (p->verifies)
				gn_read_back_begin(c->read_back);
		}
		if (p->stage == VERIFYING && gn_read_back_is_over(c->read_back))
			p->stage = OVER;
	}
	gn_exchanger_cancel(c->requests);
}

/* The exit of the process releases the client's memory, sockets and commands. */
int gn_client_process_main(const struct gn_client_process_options *o)
{
	struct process p = { .c = { .o = o, .plan = o->plan } };
	struct gn_client_record record = { .type = GN_CLIENT_READY };
	struct gn_err err = { "" };

	prctl(PR_SET_NAME, "client", 0, 0, 0);
	const int r = set_up(&p, &err);

	if (r < 0)
		snprintf(record.text, sizeof(record.text), "%.*s", (int)sizeof(record.text) - 1, err.text);
	send(o->socket, &record, sizeof(record), MSG_NOSIGNAL);
	if (r < 0)
		return EXIT_FAILURE;
	run(&p);
	const int64_t p99 = gn_lateness_quantile(p.c.lateness, 99);

	record = (struct gn_client_record){ .type = GN_CLIENT_DONE,
					    .lateness_p99 =
						    p99 < 0 ? 0 : GN_MIN((gn_dur)p99, p.c.lateness_max),
					    .lateness_max = p.c.lateness_max };
	if (!p.c.out_of_memory) /* otherwise the main process treats the client as lost */
		gn_client_report(&p.c, &record);
	deliver(&p.c, 0);
	return EXIT_SUCCESS;
}
