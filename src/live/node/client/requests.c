/* SPDX-License-Identifier: MIT */
/* A client's requests. They follow a fixed timetable whatever the replies, and latency counts from the
 * planned time, so that a slow server cannot reduce the number of requests that see it. */
#include <string.h>
#include <sys/resource.h>

#include "live/node/client/client.h"
#include "topo/networks/networks.h"

enum {
	SOCKETS_MAX = 16384, /* requests in flight */
	COMMANDS_MAX = 256,
	SPARE_FILES = 64,
	BURST_MAX = 16,	    /* overdue requests to send before replies are read again */
	REPLY_MAX = 1 << 20 /* bytes that `expect` sees */
};

void gn_client_value(uint32_t instance, uint32_t number, char ret[GN_VALUE_TEXT_SIZE])
{
	snprintf(ret, GN_VALUE_TEXT_SIZE, "gn%04ux%09u", (instance + 1) % 10000, number % 1000000000);
}

uint32_t gn_client_target(const struct gn_client *c, uint32_t failovers)
{
	return c->plan->n_targets ? c->plan->targets[failovers % c->plan->n_targets]
				  : c->plan->exchange.server;
}

void gn_client_variables(const struct gn_client *c, uint32_t number, struct gn_request_variables *ret)
{
	*ret = (struct gn_request_variables){ .all = { { "VALUE", ret->value } } };
	gn_client_value(c->o->instance, number, ret->value);
	if (!c->plan->n_targets)
		return;
	const uint32_t target = gn_client_target(c, c->failovers);
	const struct gn_net_port *shared = gn_nets_shared_port(c->o->topology->nets, c->o->node, target);

	gn_node_variables(c->o->topology, target, &ret->target);
	if (shared)
		gn_ip_text(shared->ip, ret->target.ip);
	ret->all[1] = (struct gn_named_text){ "TARGET", c->o->topology->nodes[target].name };
	ret->all[2] = (struct gn_named_text){ "TARGET_IP", ret->target.ip };
}

int gn_client_start(struct gn_client *c, struct gn_exchanger *x, uint32_t number, uint32_t tag,
		    gn_time deadline)
{
	struct gn_request_variables v;

	gn_client_variables(c, number, &v);
	return gn_exchange_start(x, v.all, deadline, (uint64_t)c->failovers << 32 | tag);
}

static gn_time planned(const struct gn_client *c, uint32_t number)
{
	return c->start + gn_client_planned(c->plan, c->o->instance, number);
}

/* Report a request that says nothing about the service, because the client was unable to send it. */
static void report_unsent(struct gn_client *c, struct gn_client_record *r, const char *cause)
{
	r->outcome = GN_REPLY_UNFINISHED;
	r->unsent = true;
	snprintf(r->text, sizeof(r->text), "not sent: %s", cause);
	gn_client_report(c, r);
}

static void remember(struct gn_client *c, const struct gn_client_record *r)
{
	if (gn_grow(&c->writes, c->n_writes, &c->cap_writes, sizeof(*c->writes)))
		c->out_of_memory = true;
	else
		c->writes[c->n_writes++] =
			(struct gn_acknowledgment){ r->latency, r->number, r->target, false };
}

static void on_done(void *context, uint64_t tag, const struct gn_exchange_result *result)
{
	struct gn_client *c = context;
	const uint32_t number = (uint32_t)tag;
	struct gn_client_record r = { .type = GN_CLIENT_REQUEST,
				      .outcome = (uint8_t)result->outcome,
				      .number = number,
				      .target = gn_client_target(c, gn_failovers_of(tag)),
				      .latency = gn_now() - planned(c, number) };

	if (result->local) {
		report_unsent(c, &r, result->detail);
		return;
	}
	strcpy(r.text, result->detail);
	gn_client_report(c, &r);
	if (result->outcome != GN_REPLY_OK)
		gn_client_fail_over(c, tag);
	else if (c->read_back)
		remember(c, &r);
}

static void send_request(struct gn_client *c, uint32_t number, gn_dur lateness)
{
	struct gn_client_record r = { .type = GN_CLIENT_REQUEST,
				      .number = number,
				      .target = gn_client_target(c, c->failovers),
				      .latency = lateness };
	char cause[64];

	c->lateness[gn_lateness_bucket(lateness)]++;
	c->lateness_max = GN_MAX(c->lateness_max, lateness);
	if (lateness >= c->plan->timeout) {
		report_unsent(c, &r, "the client was late by more than the timeout");
	} else if (gn_exchanger_in_flight(c->requests) >= c->in_flight_max) {
		snprintf(cause, sizeof(cause), "the limit of %u requests in flight was reached",
			 c->in_flight_max);
		report_unsent(c, &r, cause);
	} else if (gn_client_start(c, c->requests, number, number, planned(c, number) + c->plan->timeout)) {
		report_unsent(c, &r, "out of memory");
	}
}

void gn_client_send_due(struct gn_client *c)
{
	gn_time at = planned(c, c->sent), now;

	for (int i = 0; i < BURST_MAX && at < c->end && at <= (now = gn_now()); i++) {
		send_request(c, c->sent++, now - at);
		at = planned(c, c->sent);
	}
	gn_timer_set(&c->loop, &c->next, at < c->end ? at : GN_NEVER);
}

static void on_due(struct gn_timer *timer)
{
	gn_client_send_due(timer->context);
}

/* Raise the limit on open files as far as allowed, and return how many requests can be in flight. */
static uint32_t in_flight_limit(enum gn_transport_kind kind)
{
	const bool is_command = kind == GN_EXCHANGE_COMMAND;
	const rlim_t wanted = 2 * (is_command ? COMMANDS_MAX : SOCKETS_MAX) + SPARE_FILES;
	struct rlimit files = { 0 };

	getrlimit(RLIMIT_NOFILE, &files);
	files.rlim_cur = GN_MAX(files.rlim_cur, GN_MIN(files.rlim_max, wanted));
	setrlimit(RLIMIT_NOFILE, &files);
	const rlim_t usable = files.rlim_cur > SPARE_FILES + 2 ? files.rlim_cur - SPARE_FILES : 2;

	return (uint32_t)(is_command ? GN_MIN(usable / 2, COMMANDS_MAX) : GN_MIN(usable, SOCKETS_MAX));
}

int gn_client_requests_open(struct gn_client *c, struct gn_err *err)
{
	const struct gn_exchanger_options o = { .loop = &c->loop,
						.topology = c->o->topology,
						.node = c->o->node,
						.plan = &c->plan->exchange,
						.reply_max = REPLY_MAX,
						.on_done = on_done,
						.context = c };

	c->next = (struct gn_timer){ .on_expire = on_due, .context = c };
	c->in_flight_max = in_flight_limit(c->plan->exchange.kind);
	return gn_exchanger_new(&o, &c->requests, err);
}
