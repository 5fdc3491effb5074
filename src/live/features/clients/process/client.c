/* SPDX-License-Identifier: MIT */
/* The life of a client process: it enters its node, sends the requests of its timetable as the main
 * process orders, and reports their outcomes. */
#include "live/features/clients/process/client.h"

#include <fcntl.h>
#include <stdarg.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/socket.h>

#include "live/node/faults/setup.h"
#include "live/node/container/container.h"
#include "live/node/sandbox/sandbox.h"
#include "topo/networks.h"
#include "topo/new_addresses.h"
#include "live/node/triggers.h"
#include "util/fd_passing.h"
#include "util/reaper.h"

/* ---- requests ---- */

enum {
	SPARE_FILES = 64,
	TOO_MANY_REQUESTS = 429,
	BURST_MAX = 16, /* overdue requests to send before replies are read again */
};

void gn_client_variables_for(const struct gn_client *c, uint32_t number, uint32_t target,
			     struct gn_request_variables *ret)
{
	*ret = (struct gn_request_variables){ .all = { { "VALUE", ret->value },
						       { "PADDING", c->load.padding ?: "AAAA" } } };
	gn_client_value(c->o->instance, number, ret->value);
	if (!c->plan->n_targets)
		return;
	const struct gn_net_port *shared = gn_nets_shared_port(c->o->topology, c->o->node, target);

	gn_node_variables(c->o->topology, target, &ret->target);
	if (shared && !gn_changes_address(c->o->topology, shared->node))
		gn_ip_text(shared->ip, ret->target.ip);
	ret->all[2] = (struct gn_named_text){
		"TARGET", c->o->topology->nodes[gn_network_owner(c->o->topology, target)].name
	};
	ret->all[3] = (struct gn_named_text){ "TARGET_IP", ret->target.ip };
}

void gn_client_variables(const struct gn_client *c, uint32_t number, struct gn_request_variables *ret)
{
	gn_client_variables_for(c, number, gn_client_target(c, c->failovers), ret);
}

void gn_client_start(struct gn_client *c, struct gn_exchanger *x, uint32_t number, uint32_t tag,
		     gn_time deadline)
{
	struct gn_request_variables v;

	gn_client_variables(c, number, &v);
	gn_exchange_start(x, v.all, deadline, (uint64_t)c->failovers << 32 | tag);
}

/* The instances of a client are spread evenly over the interval, but their bursts coincide. */
gn_time gn_client_due(const struct gn_client *c, uint32_t number)
{
	const struct gn_client_plan *p = c->plan;

	if (number >= GN_FIRST_EXTRA_WRITE)
		return gn_client_time(c, c->extra.times[number - GN_FIRST_EXTRA_WRITE]);
	if (number >= GN_FIRST_SURPLUS)
		return c->load.times[number - GN_FIRST_SURPLUS];
	const uint32_t place = number % gn_client_burst(p);

	if (gn_client_burst(p) > 1)
		return p->start + (number - place) * p->interval + place * GN_USEC;
	return p->start + (c->o->instance - p->first) * p->interval / p->n_nodes + number * p->interval;
}

static gn_time planned(const struct gn_client *c, uint32_t number)
{
	return c->start + gn_client_due(c, number);
}

/* Report a request that says nothing about the service, because the client was unable to send it or, if it
 * @was_sent, to await its reply. */
static void report_unsent(struct gn_client *c, struct gn_client_record *r, bool was_sent, const char *cause)
{
	r->outcome = GN_REPLY_UNFINISHED;
	r->unsent = true;
	snprintf(r->text, sizeof(r->text), "%s%s", was_sent ? "" : "not sent: ", cause);
	gn_client_report(c, r);
}

void gn_client_remember(struct gn_client *c, struct gn_acknowledgment write)
{
	if (!c->read_back)
		return;
	if (gn_grow(&c->writes, c->n_writes, &c->cap_writes, sizeof(*c->writes)))
		c->out_of_memory = true;
	else
		c->writes[c->n_writes++] = write;
}

void gn_client_complete(struct gn_client *c, uint64_t tag, uint32_t target, enum gn_op_function function,
			const struct gn_exchange_result *result, gn_time now)
{
	const uint32_t number = (uint32_t)tag;
	struct gn_client_record r = { .type = GN_CLIENT_REQUEST,
				      .outcome = (uint8_t)result->outcome,
				      .number = number,
				      .target = target,
				      .latency = now - planned(c, number),
				      .connect = result->connect,
				      .rejected = result->rejected,
				      .operation = { gn_client_due(c, number),
						     .function = (uint8_t)function } };

	c->in_flight--;
	gn_load_adapt(c, result->outcome ? GN_NEVER : r.latency);
	if (result->local && number >= GN_FIRST_SURPLUS && number < GN_FIRST_EXTRA_WRITE) {
		gn_client_report_gap(c, GN_GAP_REDUCED_LOAD, "gave up an additional request: %s",
				     result->detail);
		return;
	}
	gn_extra_writes_plan(c, result->outcome ? GN_NEVER : r.latency, now);
	if (c->audit && result->outcome && result->status == TOO_MANY_REQUESTS)
		gn_client_report_gap(c, GN_GAP_RATE_LIMIT,
				     "met a rate limit, which its audit may have used up");
	c->is_served = !result->outcome;
	if (c->is_served && c->started_early)
		gn_client_report_gap(c, GN_GAP_UNREADY_SERVICE,
				     "reached a service that had not answered before time zero");
	if (result->local) {
		report_unsent(c, &r, !result->no_effect, result->detail);
		return;
	}
	strcpy(r.text, result->detail);
	gn_client_report(c, &r);
	if (result->outcome == GN_REPLY_ABORTED || number >= GN_FIRST_EXTRA_WRITE)
		return;
	if (result->outcome != GN_REPLY_OK) {
		gn_client_fail_over(c, tag);
		gn_client_seek_state(c);
		return;
	}
	gn_triggers_count_acknowledgment(c->plan->name, c->o->node, target);
}

static void on_done(void *context, uint64_t tag, const struct gn_exchange_result *result)
{
	struct gn_client *c = context;
	const uint32_t number = (uint32_t)tag, target = gn_client_target(c, gn_failovers_of(tag));
	const gn_time now = gn_now();
	struct gn_exchange_result reply = *result;

	if (gn_reply_examine(c, GN_OP_ADD, false, &reply))
		gn_client_remember(
			c, (struct gn_acknowledgment){ now - planned(c, number), number, .target = target });
	gn_client_complete(c, tag, target, GN_OP_ADD, &reply, now);
}

void gn_client_send(struct gn_client *c, uint32_t number)
{
	const gn_time deadline = planned(c, number) + c->plan->timeout;

	c->in_flight++;
	gn_load_pad(c, planned(c, number));
	if (c->workload)
		gn_workload_start(c->workload, (uint64_t)c->failovers << 32 | number,
				  gn_client_target(c, c->failovers), deadline);
	else
		gn_client_start(c, c->requests, number, number, deadline);
	free(gn_steal_ptr(&c->load.padding));
	c->has_sent = true;
}

static void send_request(struct gn_client *c, uint32_t number, gn_dur lateness)
{
	struct gn_client_record r = { .type = GN_CLIENT_REQUEST,
				      .number = number,
				      .target = gn_client_target(c, c->failovers),
				      .latency = lateness,
				      .operation.t = gn_client_due(c, number) };
	char cause[64];

	c->lateness[gn_lateness_bucket(lateness)]++;
	c->lateness_max = GN_MAX(c->lateness_max, lateness);
	if (lateness >= c->plan->timeout) {
		report_unsent(c, &r, false, "the client was late by more than the timeout");
	} else if (c->in_flight >= c->in_flight_max) {
		snprintf(cause, sizeof(cause), "the limit of %u requests in flight was reached",
			 c->in_flight_max);
		report_unsent(c, &r, false, cause);
	} else {
		gn_client_send(c, number);
	}
}

/* Send the requests that are due before c->end, and arm c->next for the next one. */
static void send_due(struct gn_timer *timer)
{
	struct gn_client *c = timer->context;
	gn_time at = planned(c, c->sent), now;

	for (int i = 0; i < BURST_MAX && at < c->end && at <= (now = gn_now()); i++) {
		if (gn_load_admits(c, at))
			send_request(c, c->sent, now - at);
		at = planned(c, ++c->sent);
	}
	gn_timer_set(&c->loop, &c->next, at < c->end ? at : GN_NEVER);
}

/* Raise the limit on open files as far as allowed, and return how many requests can be in flight. */
static uint32_t in_flight_limit(enum gn_transport_kind kind)
{
	const struct gn_exchange_limits most = gn_exchange_limits(kind);
	const rlim_t wanted = 2 * most.requests + SPARE_FILES;
	struct rlimit files = { 0 };

	getrlimit(RLIMIT_NOFILE, &files);
	files.rlim_cur = GN_MAX(files.rlim_cur, GN_MIN(files.rlim_max, wanted));
	setrlimit(RLIMIT_NOFILE, &files);
	const rlim_t usable = files.rlim_cur > SPARE_FILES + 2 ? files.rlim_cur - SPARE_FILES : 2;

	return (uint32_t)GN_MIN(usable / most.files, most.requests);
}

int gn_client_exchanger(struct gn_client *c, struct gn_exchanger_options o, struct gn_exchanger **ret,
			struct gn_err *err)
{
	o.loop = &c->loop;
	o.topology = c->o->topology;
	o.node = c->o->node;
	o.session = o.session ?: &c->session;
	const int r = gn_exchanger_new(&o, ret, err);

	if (r == 0)
		c->exchangers[c->n_exchangers++] = *ret;
	return r;
}

static int client_requests_open(struct gn_client *c, struct gn_err *err)
{
	const struct gn_exchanger_options o = {
		.plan = &c->plan->exchange, .reply_max = GN_REPLY_MAX, .on_done = on_done, .context = c
	};

	c->next = (struct gn_timer){ .on_expire = send_due, .context = c };
	gn_client_order_targets(c);
	c->in_flight_max = in_flight_limit(c->plan->exchange.kind);
	for (uint32_t f = 0; f < GN_WORKLOAD_FUNCTIONS; f++) {
		const enum gn_transport_kind kind = c->plan->workload.operations[f].exchange.kind;

		if (kind && in_flight_limit(kind) < c->in_flight_max)
			c->in_flight_max = in_flight_limit(kind);
	}
	return c->plan->workload.model ? gn_workload_open(c, err)
				       : gn_client_exchanger(c, o, &c->requests, err);
}

#define FLUSH_INTERVAL	     (20 * GN_MSEC)
#define EXACT_FLUSH_INTERVAL (200 * GN_MSEC) /* with exact timers, a client cannot stall */
#define ALIVE_INTERVAL	     GN_SEC

enum { QUEUE_MAX = 1 << 19 }; /* records that may wait for the main process during the run */

struct process {
	struct gn_client c;
	struct gn_descriptor orders;
	struct gn_reaper reaper;
	struct gn_timer flush;
	gn_time flushed;
	enum { RUNNING, FINISHING, VERIFYING } stage;
	struct gn_client_order finish; /* GN_CLIENT_FINISH, once it has arrived */
	struct gn_client_order final;  /* GN_CLIENT_READ_REPLICAS, once it has arrived */
	int adds;		       /* the file of that order */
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

void gn_client_tell(struct gn_client *c, enum gn_client_record_type type, const char *fmt, ...)
{
	struct gn_client_record r = { .type = (uint8_t)type };
	va_list args;

	va_start(args, fmt);
	vsnprintf(r.text, sizeof(r.text), fmt, args);
	va_end(args);
	send(c->o->socket, &r, sizeof(r), MSG_NOSIGNAL);
}

void gn_client_report_gap(struct gn_client *c, enum gn_gap_kind kind, const char *fmt, ...)
{
	struct gn_client_record r = { .type = GN_CLIENT_GAP, .number = kind };
	va_list args;

	if (c->has_reported_gap[kind])
		return;
	c->has_reported_gap[kind] = true;
	r.operation.t = gn_client_time(c, gn_now());
	va_start(args, fmt);
	vsnprintf(r.text, sizeof(r.text), fmt, args);
	va_end(args);
	gn_client_report(c, &r);
}

void gn_client_report_wait(struct gn_client *c, gn_time deadline, const char *fmt, ...)
{
	struct gn_client_record r = { .type = GN_CLIENT_WAITING };
	const gn_time now = gn_now();
	va_list args;

	if (c->has_reported_wait || deadline <= now)
		return;
	c->has_reported_wait = true;
	r.latency = deadline - now;
	va_start(args, fmt);
	vsnprintf(r.text, sizeof(r.text), fmt, args);
	va_end(args);
	gn_client_report(c, &r);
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

	if (c->in_flight || (c->n_queued && p->stage < VERIFYING))
		c->lateness_max = GN_MAX(c->lateness_max, now - timer->at);
	if (!c->n_queued && p->stage != RUNNING && now > p->flushed + ALIVE_INTERVAL)
		gn_client_report(c, &(struct gn_client_record){ .type = GN_CLIENT_ALIVE });
	if (c->n_queued) {
		p->flushed = now;
		gn_activity_note();
	}
	deliver(c, MSG_DONTWAIT);
	gn_timer_poll(&c->loop, timer, c->o->has_exact_timers ? EXACT_FLUSH_INTERVAL : FLUSH_INTERVAL,
		      p->stage == RUNNING ? GN_ACTIVITY_RECORDS : GN_ACTIVITY_ALWAYS);
}

/* ---- orders and signals ---- */

static void on_order(struct gn_descriptor *d)
{
	struct process *p = d->context;
	struct gn_client *c = &p->c;
	struct gn_client_order order = { 0 };
	GN_CLEANUP(gn_close_p) int file = -1;

	if (!gn_receive_with_fd(d->fd, &order, sizeof(order), &file) || order.type == GN_CLIENT_ABORT) {
		c->is_aborted = true;
		return;
	}
	if (order.type == GN_CLIENT_FOLLOW) {
		if (p->stage == RUNNING)
			gn_client_follow(c, &order.in_state);
		return;
	}
	if (order.type == GN_CLIENT_READ_REPLICAS) {
		p->final = order;
		p->adds = gn_steal_fd(&file);
		return;
	}
	if (order.type == GN_CLIENT_BEGIN) {
		c->start = order.t;
		c->end = c->start + GN_MIN(c->plan->until, c->o->topology->duration);
		gn_timer_set(&c->loop, &p->flush, c->start + FLUSH_INTERVAL);
		gn_load_begin(c);
		if (c->audit)
			gn_audit_begin(c->audit);
	} else {
		c->end = GN_MIN(c->end, order.t);
		p->stage = FINISHING;
		p->finish = order;
	}
	send_due(&c->next);
}

static void on_child_exit(void *context, pid_t pid, int status)
{
	struct gn_client *c = context;

	gn_session_reaped(&c->session, pid, status);
	for (uint32_t i = 0; i < c->n_exchangers; i++)
		if (gn_exchanger_reaped(c->exchangers[i], pid, status))
			return;
}

/* ---- setup and main loop ---- */

static int open_driver_log(const struct gn_client_plan *plan, int dir, int *ret, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *name = gn_format(GN_DRIVER_LOG, plan->name);

	if (!gn_client_uses(plan, GN_EXCHANGE_DRIVER))
		return 0;
	*ret = openat(dir, name, O_WRONLY | O_CREAT | O_TRUNC | O_NOFOLLOW | O_CLOEXEC, 0644);
	return *ret < 0 ? gn_fail(err, -errno, "cannot create %s: %m", name) : 0;
}

/* Do the setup that needs privileges or the host's files, then drop the privileges. */
static int enter(const struct gn_client_process_options *o, int *ret_log, struct gn_err *err)
{
	GN_CLEANUP(gn_close_p) int dir = -1;
	struct gn_program_user user = { 0 };
	int r = 0;

	for (uint32_t i = 0; r == 0 && i < GN_CLIENT_EXCHANGES; i++)
		r = gn_exchange_load(gn_client_exchange(o->plan, i)->kind, err);
	if (r == 0)
		r = gn_sandbox_enter(o->topology, o->node, &o->enter, o->result_dir, &user, &dir, err);
	if (r == 0)
		r = open_driver_log(o->plan, dir, ret_log, err);
	if (r == 0)
		r = gn_program_switch_user(&user, err);
	gn_close_all_but(GN_FDS(0, 1, 2, o->socket, o->parent, dir, *ret_log, gn_container_fd(),
				gn_intercept_undo_log()->fd, gn_intercept_undo_log()->shadows,
				gn_triggers_fd()));
	return r < 0 ? r : gn_die_with_parent_fd(o->parent, err);
}

static int set_up(struct process *p, struct gn_err *err)
{
	struct gn_client *c = &p->c;

	c->session = (struct gn_session){ .timeout = c->plan->timeout, .log = -1 };
	int r = enter(c->o, &c->session.log, err);

	if (r == 0)
		r = gn_event_loop_open(&c->loop, err);
	if (r < 0)
		return r;
	p->flush = (struct gn_timer){ .on_expire = on_flush, .context = p };
	p->orders = (struct gn_descriptor){ .fd = c->o->socket, .on_ready = on_order, .context = p };
	p->reaper = (struct gn_reaper){ .on_exit = on_child_exit, .context = c };
	if (gn_descriptor_watch(&c->loop, &p->orders, EPOLLIN) < 0 ||
	    gn_reaper_open(&p->reaper, &c->loop, NULL, NULL) < 0)
		return gn_fail(err, -ENOMEM, "cannot add the client's file descriptors to its event loop");
	r = client_requests_open(c, err);
	if (r == 0 && c->plan->verify.exchange.kind)
		r = gn_read_back_open(c, err);
	r = r ?: gn_audit_open(c, err);
	return r ?: gn_client_prepare(c, err);
}

bool gn_client_wait(struct gn_client *c, gn_time until)
{
	if (!gn_client_goes_on(c) || (until != GN_NEVER && gn_now() >= until))
		return false;
	gn_event_loop_run_once(&c->loop, until);
	return true;
}

static void read_replicas(struct process *p)
{
	struct gn_client *c = &p->c;

	while (p->final.type != GN_CLIENT_READ_REPLICAS)
		if (!gn_client_wait(c, GN_NEVER))
			return;
	gn_workload_read_replicas(c->workload, &p->final, p->adds);
	while (!gn_workload_is_over(c->workload) && gn_client_wait(c, GN_NEVER))
		;
}

static void run(struct process *p)
{
	struct gn_client *c = &p->c;

	if (c->audit)
		gn_audit_await_service(c->audit);
	gn_extra_writes_open(c);
	gn_client_tell(c, GN_CLIENT_SETTLED, "%s", c->session.failure);
	while ((p->stage == RUNNING || c->next.serial || c->in_flight || c->session.is_waiting) &&
	       gn_client_wait(c, GN_NEVER))
		;
	p->stage = VERIFYING;
	gn_load_end(c);
	if (c->audit) {
		gn_audit_finish(c->audit, &p->finish.in_state);
		gn_audit_cancel(c->audit);
	}
	if (c->read_back)
		gn_read_back_run(c->read_back);
	if (gn_reads_replicas(c->plan, c->o->instance))
		read_replicas(p);
	if (c->workload)
		gn_workload_cancel(c->workload);
	else
		gn_exchanger_cancel(c->requests);
}

/* The exit of the process releases the client's memory, sockets and commands. */
int gn_client_process_main(const struct gn_client_process_options *o)
{
	struct process p = { .c = { .o = o, .plan = o->plan } };
	struct gn_err err = { "" };

	prctl(PR_SET_NAME, "client", 0, 0, 0);
	const int r = set_up(&p, &err);

	gn_client_tell(&p.c, GN_CLIENT_READY, "%s", r < 0 ? err.text : "");
	if (r < 0)
		return EXIT_FAILURE;
	run(&p);
	const int64_t p99 = gn_lateness_quantile(p.c.lateness, 99);
	struct gn_client_record record = { .type = GN_CLIENT_DONE,
					   .lateness_p99 =
						   p99 < 0 ? 0 : GN_MIN((gn_dur)p99, p.c.lateness_max),
					   .lateness_max = GN_MAX(p.c.lateness_max, p.c.session.lateness) };

	if (*p.c.session.failure) {
		record.type = GN_CLIENT_FAILED;
		strcpy(record.text, p.c.session.failure);
	}
	if (!p.c.out_of_memory) /* otherwise the main process treats the client as lost */
		gn_client_report(&p.c, &record);
	deliver(&p.c, 0);
	return EXIT_SUCCESS;
}
