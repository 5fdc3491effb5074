/* SPDX-License-Identifier: MIT */
#include "live/faults/publish.h"

#include <sched.h>
#include <string.h>
#include <sys/eventfd.h>

#include "live/netlink/namespace.h"
#include "live/node/enter.h"
#include "live/node/ipc_socket.h"
#include "live/node/program/process.h"

/* The payload of GN_MESSAGE_EVENT, without the unused part of the text. */
struct event_message {
	enum {
		EVENT_REQUEST, /* to the coordinator: the program in .node wants to publish .text */
		EVENT_ENTRY,   /* to all agents: the next entry of the table */
		EVENT_CONFIRM, /* to the coordinator: the table has all events before .event */
		EVENT_ANSWER,  /* to the origin's agent: the request .ticket got .event or GN_NONE */
		EVENT_PUBLISH, /* to the origin's agent: pass .event to the gossip process */
	} what;
	uint32_t node, event, ticket;
	gn_time t; /* on the coordinator's clock */
	char text[GN_PAYLOAD_MAX + 1];
};

#define HEADER_SIZE offsetof(struct event_message, text)

struct gn_event_relay {
	const struct gn_topology *t;
	struct gn_event_table *table;
	struct gn_network *const *net;
	struct gn_event_loop *loop;
	struct gn_dispatcher *d;
	struct gn_descriptor doorbell;
	/* In the coordinator, the ticket of each added event, or 0 for a manual one. In an agent, the last
	 * ticket that was forwarded for each node. */
	uint32_t *tickets;
	uint32_t sent, granted; /* one more than the last event that was sent, and that all have confirmed */
	uint32_t confirmed[];	/* by machine */
};

static void send_message(struct gn_event_relay *r, uint32_t to, const struct event_message *m, size_t size)
{
	gn_dispatcher_send(r->d, to, GN_MESSAGE_EVENT, m, HEADER_SIZE + size);
}

/* ---- the coordinator ---- */

static void send_entry(struct gn_event_relay *r)
{
	struct event_message m = { .what = EVENT_ENTRY, .event = r->sent++ };
	struct gn_event_plan plan = { .size = 0 };

	gn_event_table_get(r->table, m.event, 0, &plan, m.text);
	m.node = plan.node;
	m.t = plan.at;
	send_message(r, GN_DISPATCH_ALL, &m, plan.size);
}

static void send_to_origin(struct gn_event_relay *r, uint32_t event, uint32_t ticket)
{
	struct event_message m = { .what = ticket ? EVENT_ANSWER : EVENT_PUBLISH,
				   .event = event,
				   .ticket = ticket };
	struct gn_event_plan plan;

	if (!gn_event_table_get(r->table, event, 0, &plan, NULL))
		return;
	m.node = plan.node;
	send_message(r, r->t->placement->machine_of[plan.node], &m, 0);
}

/* In the coordinator, have @event of its table published by the gossip process of its origin. An event that
 * has been added since the last call is first sent to the agents. */
static void relay_publish(struct gn_event_relay *r, uint32_t event)
{
	if (event == r->sent)
		send_entry(r);
	else if (event < r->granted)
		send_to_origin(r, event, 0);
}

static void number_event(struct gn_event_relay *r, uint32_t from, const struct event_message *m, size_t size)
{
	struct event_message refusal = {
		.what = EVENT_ANSWER, .node = m->node, .event = GN_NONE, .ticket = m->ticket
	};
	uint32_t event;

	if (gn_event_table_add(r->table, m->node, m->text, size, &event, NULL) < 0) {
		send_message(r, from, &refusal, 0);
		return;
	}
	r->tickets[event - r->t->n_events] = m->ticket;
	send_entry(r);
}

static void grant_confirmed(struct gn_event_relay *r)
{
	uint32_t end = r->sent;

	for (uint32_t i = 0; i < gn_dispatcher_count(r->d); i++)
		end = GN_MIN(end, r->confirmed[i]);
	for (; r->granted < end; r->granted++)
		send_to_origin(r, r->granted, r->tickets[r->granted - r->t->n_events]);
}

/* ---- an agent ---- */

static void on_doorbell(struct gn_descriptor *doorbell)
{
	struct gn_event_relay *r = doorbell->context;
	struct event_message m = { .what = EVENT_REQUEST };

	eventfd_read(doorbell->fd, &(eventfd_t){ 0 });
	for (m.node = 0; m.node < r->t->n_nodes; m.node++) {
		if (!r->t->nodes[m.node].program || !gn_is_local(r->t, m.node))
			continue;
		const struct gn_event_request *q = gn_event_table_request(r->table, r->t, m.node);

		m.ticket = atomic_load(&q->asked);
		if (m.ticket == r->tickets[m.node])
			continue;
		r->tickets[m.node] = m.ticket;
		memcpy(m.text, q->text, sizeof(q->text));
		send_message(r, 0, &m, q->size % (GN_PAYLOAD_MAX + 1));
	}
}

static int add_entry(struct gn_event_relay *r, const struct event_message *m, size_t size, struct gn_err *err)
{
	const struct gn_clock_estimate clock = gn_dispatcher_clock(r->d, 0);
	const struct event_message confirmation = { .what = EVENT_CONFIRM, .event = m->event + 1 };
	uint32_t event;
	const int e = gn_event_table_add_at(r->table, m->node, m->text, size, gn_clock_to_agent(&clock, m->t),
					    &event, err);

	if (e < 0 || event != m->event)
		return e < 0 ? e : -EBADMSG;
	send_message(r, 0, &confirmation, 0);
	return 0;
}

/* Send a publish request to the IPC socket of the gossip process of the local @node. */
static void publish_send(const struct gn_topology *t, const struct gn_network *net, uint32_t node,
			 uint32_t event, const char *text)
{
	const struct gn_ipc_message m = { .kind = GN_IPC_PUBLISH, .event = event };
	GN_NETNS_GUARD guard = { -1 };
	struct gn_err err;

	if (gn_netns_guard_open(&guard, &err) < 0 || setns(gn_network_netns(net, node), CLONE_NEWNET) < 0)
		return;
	GN_CLEANUP(gn_close_p) int fd = gn_ipc_connect(t, node);

	if (fd >= 0)
		gn_ipc_request(fd, &m, text, strlen(text));
}

static void publish(const struct gn_event_relay *r, struct event_message *m)
{
	struct gn_event_plan plan;

	if (*r->net && gn_event_table_get(r->table, m->event, 0, &plan, m->text))
		publish_send(r->t, *r->net, m->node, m->event, m->text);
}

/* ---- both ---- */

static int on_message(void *context, uint32_t from, const struct gn_channel_message *message,
		      struct gn_err *err)
{
	struct gn_event_relay *r = context;
	struct event_message m;

	if (message->len < HEADER_SIZE || message->len > HEADER_SIZE + GN_PAYLOAD_MAX)
		return -EBADMSG;
	memcpy(&m, message->data, message->len);
	if (m.node >= r->t->n_nodes ||
	    gn_is_coordinator(r->t) != (m.what == EVENT_REQUEST || m.what == EVENT_CONFIRM))
		return -EBADMSG;
	switch (m.what) {
	case EVENT_REQUEST:
		number_event(r, from, &m, message->len - HEADER_SIZE);
		break;
	case EVENT_ENTRY:
		return add_entry(r, &m, message->len - HEADER_SIZE, err);
	case EVENT_CONFIRM:
		r->confirmed[from] = m.event;
		grant_confirmed(r);
		break;
	case EVENT_ANSWER:
		gn_event_request_answer(gn_event_table_request(r->table, r->t, m.node), m.ticket, m.event);
		break;
	case EVENT_PUBLISH:
		publish(r, &m);
	}
	return 0;
}

int gn_event_relay_new(const struct gn_nodes *nodes, struct gn_network *const *net,
		       struct gn_event_loop *loop, struct gn_dispatcher *d, struct gn_event_relay **ret,
		       struct gn_err *err)
{
	const struct gn_topology *t = nodes->topology;

	if (!d || !nodes->shared.event_table)
		return 0;
	struct gn_event_relay *r = *ret =
		gn_alloc(1, sizeof(*r) + gn_dispatcher_count(d) * sizeof(*r->confirmed));

	*r = (struct gn_event_relay){ .t = t,
				      .table = nodes->shared.event_table,
				      .net = net,
				      .loop = loop,
				      .d = d,
				      .doorbell = { .fd = -1, .on_ready = on_doorbell, .context = r },
				      .tickets = gn_alloc(GN_MAX(t->n_nodes, t->gossip.spare_events),
							  sizeof(*r->tickets)),
				      .sent = t->n_events,
				      .granted = t->n_events };
	for (uint32_t v = 0; v < t->n_nodes; v++)
		if (t->nodes[v].program && gn_is_local(t, v))
			r->doorbell.fd =
				((const struct gn_program_common *)gn_nodes_program(nodes, v)->common)
					->doorbell;
	if (r->doorbell.fd >= 0 && gn_descriptor_watch(loop, &r->doorbell, EPOLLIN) < 0)
		return gn_fail(err, -ENOMEM, "out of memory");
	gn_dispatcher_on(d, GN_MESSAGE_EVENT, on_message, r);
	return 0;
}

void gn_event_relay_free(struct gn_event_relay *r)
{
	if (!r)
		return;
	gn_dispatcher_on(r->d, GN_MESSAGE_EVENT, NULL, NULL);
	gn_descriptor_watch(r->loop, &r->doorbell, 0);
	free(r->tickets);
	free(r);
}

/* ---- manual events, in any run ---- */

#define RETRY_AFTER (100 * GN_MSEC) /* the collector normally sees an event within one tick */
enum { MAX_RETRIES_PER_CALL = 16 };

int gn_publish_manual(const struct gn_nodes *n, const struct gn_network *net, struct gn_event_relay *relay,
		      const char *text, struct gn_err *err)
{
	const struct gn_topology *t = n->topology;
	const char *space = strchr(text, ' ');
	GN_CLEANUP(gn_free_p) char *name = gn_strndup(text, strcspn(text, " "));
	uint32_t node, event;

	if (gn_node_find(t, name, &node, err) < 0)
		return -EINVAL;
	if (!gn_gossips(t, node))
		return gn_fail(err, -EINVAL,
			       "node %s cannot publish an event because it runs no gossip process", name);
	if (gn_is_cut_off(t, node))
		return gn_fail(err, -EINVAL, "%s " GN_CUT_OFF, name);
	if (!n->processes[node].pid || n->processes[node].ending)
		return gn_fail(err, -ESRCH,
			       "node %s cannot publish an event because its process is not running", name);
	if (!n->shared.event_table)
		return gn_fail(err, -ENOSPC,
			       "cannot publish: protocol %s fixes the number of events "
			       "at startup; set \"gossip.spare_events\" to reserve more",
			       t->gossip.protocol->name);
	const char *payload = space ? space + 1 : "";
	int r = gn_event_table_add(n->shared.event_table, node, payload, strlen(payload), &event, err);

	if (r == 0 && relay)
		relay_publish(relay, event);
	else if (r == 0)
		publish_send(t, net, node, event, payload);
	return r;
}

void gn_publish_retry(const struct gn_nodes *n, const struct gn_network *net, struct gn_event_relay *relay,
		      const struct gn_collector *c)
{
	const struct gn_topology *t = n->topology;
	const gn_time now = gn_now() - c->start;
	char text[GN_PAYLOAD_MAX + 1];
	struct gn_event_plan plan;

	for (uint32_t e = t->n_events, sent = 0;
	     sent < MAX_RETRIES_PER_CALL && e < gn_collector_end_of_events(c); e++) {
		if (c->published_events[e] || !gn_collector_event(c, e, &plan, text) ||
		    now < plan.at + RETRY_AFTER || !gn_gossips(t, plan.node) ||
		    gn_collector_is_lost(c, e, now))
			continue;
		const struct gn_node_process *p = &n->processes[plan.node];

		if (!p->pid || p->ending || p->paused)
			continue;
		if (relay)
			relay_publish(relay, e);
		else
			publish_send(t, net, plan.node, e, text);
		sent++;
	}
}
