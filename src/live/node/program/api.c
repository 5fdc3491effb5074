/* SPDX-License-Identifier: MIT */
/* The server of the node API, gossipnet-api(7): it answers the JSON requests that a program sends to its
 * node, and notifies subscribers of events, data and membership changes. The gossip process has no privileges
 * and cannot accept connections, so the supervisor does, and talks to it over the IPC socket. */
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>

#include "live/node/program/supervisor.h"
#include "live/node/enter.h"
#include "live/node/exchange/exchange.h"
#include "live/node/ipc_socket.h"
#include "live/node/mounts.h"
#include "live/node/program/api_clients.h"
#include "live/node/program/maelstrom.h"
#include "live/node/triggers.h"
#include "store/membership/belief_rows.h"
#include "topo/client.h"
#include "util/proc.h"

#define NO_GOSSIP "no gossip process runs in this node; add the node to gossip.on"

enum { BATCH_MAX = 32 };	       /* IPC messages handled per turn of the event loop */
#define CONNECT_INTERVAL (2 * GN_MSEC) /* for polling until the gossip process listens */

struct gn_program_api {
	struct gn_supervisor *supervisor;
	void (*on_ready)(struct gn_supervisor *s);
	struct gn_descriptor listener; /* the listening Unix socket */
	struct gn_descriptor ipc;      /* socket to the gossip process; fd is -1 if there is none */
	uint32_t dropped;
	struct gn_timer connect_timer;
	/* This node's view of each member's state; NULL if the protocol does not track membership. */
	struct gn_belief *beliefs;
	bool *known; /* per member: whether the gossip process knows it */
	struct gn_api_clients clients;
};

/* ---- a copy of the gossip process's membership table ---- */

static void members_init(struct gn_program_api *a, const struct gn_topology *t, uint32_t node)
{
	const struct gn_cluster c = gn_live_cluster_of(t);

	if (!gn_gossips(t, node) || !gn_tracks_membership(t->gossip.protocol, &c))
		return;
	a->beliefs = gn_alloc(c.members, sizeof(*a->beliefs));
	a->known = gn_alloc(c.members, sizeof(*a->known));
	for (uint32_t i = 0; i < c.members; i++) {
		a->beliefs[i].subject = i;
		a->known[i] = !c.n_seeds && i != t->nodes[node].member;
	}
}

static const char *member_name(const struct gn_topology *t, uint32_t member)
{
	return member < t->gossip.n_members ? t->nodes[t->gossip.members[member]].name : "";
}

static json_t *describe(const struct gn_topology *t, const struct gn_belief *b, const char *name_key)
{
	return json_pack("{s:s, s:s, s:I}", name_key, member_name(t, b->subject), "state",
			 gn_state_name(b->state), "incarnation", (json_int_t)b->incarnation);
}

/* ---- requests to a service, which the program reports ---- */

static int find_client(const struct gn_supervisor *s, const char *name, struct gn_err *err)
{
	for (uint32_t i = 0; i < s->t->n_clients; i++) {
		const struct gn_client_plan *c = &s->t->clients[i];

		if (!c->exchange.kind && !strcmp(c->name, name) &&
		    gn_client_instance(c, s->job->node) != GN_NONE)
			return (int)i;
	}
	return gn_fail(err, -ENOENT,
		       "this node has no such client; add {name: %.63s, node: %s, api: true} to \"clients\"",
		       name, s->t->nodes[s->job->node].name);
}

static int find_outcome(const char *name, struct gn_err *err)
{
	for (enum gn_exchange_outcome o = GN_REPLY_OK; o < GN_REPLY_UNFINISHED; o++)
		if (!strcmp(gn_exchange_outcome_name(o), name))
			return (int)o;
	return gn_fail(
		err, -EINVAL,
		"the outcome must be ok, timeout, refused, reset, unreachable, unexpected, error or aborted");
}

/* Validate the JSON object @report and log it for the main process. Return: 0 or -Exxx. */
static int record_request(struct gn_supervisor *s, const json_t *report, struct gn_err *err)
{
	struct gn_record r = { .type = GN_RECORD_REQUEST, .t = gn_now() };
	const char *name, *outcome_name = "ok", *target_name = NULL;
	uint32_t target = GN_NONE;
	const json_t *id;
	double latency;

	if (json_unpack((json_t *)report, "{s:s, s:F, s?s, s?s, s?o !}", "request", &name, "latency_ns",
			&latency, "outcome", &outcome_name, "target", &target_name, "id", &id) ||
	    latency < 0)
		return gn_fail(err, -EINVAL,
			       "the request \"request\" takes a client's name, a latency, and optionally an "
			       "outcome and a target: {\"request\": \"get\", \"latency_ns\": 2500000, "
			       "\"outcome\": \"ok\", \"target\": \"n2\"}");
	const int client = find_client(s, name, err),
		  outcome = client < 0 ? client : find_outcome(outcome_name, err);

	if (outcome < 0 || (target_name && gn_node_find(s->t, target_name, &target, err) < 0))
		return -EINVAL;
	const gn_time start = gn_supervisor_start_time(s);

	if (!start || r.t < start || latency > (double)(r.t - start))
		return gn_fail(err, -EAGAIN, "the request began before the start of the run");
	if (atomic_load_explicit(&s->own.control->quiet, memory_order_relaxed))
		return gn_fail(err, -ESHUTDOWN, "the run is over");
	r.request.latency = (gn_dur)latency;
	r.request.client = (uint32_t)client;
	r.request.target = target;
	r.request.outcome = (uint8_t)outcome;
	if (outcome == GN_REPLY_OK)
		gn_triggers_count_acknowledgment(name, s->job->node, target);
	return gn_ring_write(s->own.slice, s->own.capacity, &r)
		       ? 0
		       : gn_fail(err, -ENOBUFS, "the node's log buffer is full");
}

/* ---- replies ---- */

/* Build an error reply. The fallback text is for messages that are not valid UTF-8, such as truncated
 * ones. */
static json_t *error_reply(const char *why)
{
	return json_pack("{s:s}", "error", why) ?: json_pack("{s:s}", "error", "the request failed");
}

static json_t *ok_reply(void)
{
	return json_pack("{s:b}", "ok", 1);
}

static json_t *event_name(uint32_t event)
{
	return json_sprintf(GN_EVENT_NAME "%u", event + 1);
}

/* ---- request handlers: each receives the value of its key and the whole request ---- */

static json_t *publish(struct gn_program_api *a, const json_t *text, const json_t *request GN_UNUSED)
{
	const struct gn_supervisor *s = a->supervisor;
	struct gn_event_table *table = s->common->setting.shared->event_table;
	struct gn_ipc_message m = { .kind = GN_IPC_PUBLISH };
	struct gn_err err;

	if (!json_is_string(text))
		return error_reply("the request \"publish\" needs a string: {\"publish\": \"hello\"}");
	if (!table)
		return error_reply("this protocol needs the number of events in "
				   "advance; set \"gossip.spare_events\" to publish more");
	if (a->ipc.fd < 0 && s->t->nodes[s->job->node].member == GN_NONE)
		return error_reply("this node takes no part in spreading events; add it to "
				   "\"gossip.on\", or give its program the key \"informed\", "
				   "which defines how the program reports a received event");
	if (gn_is_cut_off(s->t, s->job->node))
		return error_reply("this node " GN_CUT_OFF);
	if (atomic_load_explicit(&s->own.control->quiet, memory_order_relaxed))
		return error_reply("the run is over");
	if (a->ipc.fd < 0 && !gn_supervisor_run_started(s)) /* a gossip process would queue the event */
		return error_reply("the run has not started yet; try again");
	const char *payload = json_string_value(text);
	const size_t size = json_string_length(text);

	if (s->t->placement ? gn_event_table_ask(table, s->t, s->common->doorbell, s->job->node, payload,
						 size, &m.event, &err)
			    : gn_event_table_add(table, s->job->node, payload, size, &m.event, &err))
		return error_reply(err.text);
	if (a->ipc.fd < 0)
		gn_supervisor_record_arrival(a->supervisor, m.event, gn_now(), 0);
	else /* if the socket drops this message, the main process sends it again */
		gn_ipc_request(a->ipc.fd, &m, payload, size);
	if (s->maelstrom)
		gn_maelstrom_broadcast(s->maelstrom, m.event);
	return json_pack("{s:o}", "published", event_name(m.event));
}

static json_t *arrived(struct gn_program_api *a, const json_t *event, const json_t *request GN_UNUSED)
{
	const struct gn_supervisor *s = a->supervisor;
	const char *name = json_string_value(event);
	unsigned number = 0;

	if (name && !strncmp(name, GN_EVENT_NAME, strlen(GN_EVENT_NAME)))
		number = (unsigned)strtoul(name + strlen(GN_EVENT_NAME), NULL, 10);
	if (!number)
		return error_reply(
			"the request \"arrived\" needs the name of an event: {\"arrived\": \"event-1\"}");
	if (a->ipc.fd >= 0)
		return error_reply("the request \"arrived\" is not allowed in a node "
				   "with a gossip process, which reports arrivals itself");
	if (s->t->nodes[s->job->node].member == GN_NONE)
		return error_reply("this program's arrivals are not measured; set \"informed: "
				   "{socket: true}\" on its node so that it can report received events");
	return gn_supervisor_record_arrival(a->supervisor, number - 1, gn_now(), GN_HOP_UNKNOWN)
		       ? ok_reply()
		       : error_reply("the event has not been published yet, or the run is over");
}

static json_t *send_data(struct gn_program_api *a, const json_t *data, const json_t *request)
{
	const struct gn_topology *t = a->supervisor->t;
	const char *to = json_string_value(json_object_get(request, "to"));
	struct gn_ipc_message m = { .kind = GN_IPC_SEND };
	uint32_t node;
	struct gn_err err;

	if (!json_is_string(data) || !to)
		return error_reply("the request \"send\" needs a string and a destination "
				   "node: {\"send\": \"hello\", \"to\": \"n2\"}");
	if (gn_node_find(t, to, &node, &err) < 0)
		return error_reply(err.text);
	if (node == a->supervisor->job->node)
		return error_reply("a node cannot send to itself");
	if (a->ipc.fd < 0 || !gn_gossips(t, node))
		return error_reply("the request \"send\" needs a gossip process "
				   "in both nodes; add both to \"gossip.on\"");
	if (!json_string_length(data) || json_string_length(data) > GN_IPC_DATA_MAX)
		return error_reply("the request \"send\" takes 1 to 1400 bytes of text");
	m.member = t->nodes[node].member;
	return gn_ipc_request(a->ipc.fd, &m, json_string_value(data), json_string_length(data)) < 0
		       ? error_reply("the node's gossip process has exited")
		       : ok_reply();
}

static json_t *list_nodes(struct gn_program_api *a, const json_t *value GN_UNUSED,
			  const json_t *request GN_UNUSED)
{
	const struct gn_topology *t = a->supervisor->t;
	json_t *list = json_array();

	for (uint32_t v = 0; v < t->n_nodes; v++) {
		struct gn_node_variables own;

		if (!t->nodes[gn_network_owner(t, v)].ip)
			continue;
		gn_node_variables(t, v, &own);
		json_array_append_new(list,
				      json_pack("{s:s, s:s, s:s, s:b, s:b}", "name", t->nodes[v].name, "ip",
						own.ip, "group", t->nodes[v].group, "gossips",
						gn_gossips(t, v), "self", v == a->supervisor->job->node));
	}
	return json_pack("{s:o}", "nodes", list);
}

/* Return an error reply if this node has no membership table, otherwise NULL. */
static json_t *check_membership(const struct gn_program_api *a)
{
	if (a->ipc.fd < 0)
		return error_reply(NO_GOSSIP);
	return a->beliefs ? NULL
			  : error_reply("this protocol has no membership table; see "
					"gossipnet-gossip(5) for the protocols that do");
}

static json_t *list_members(struct gn_program_api *a, const json_t *value GN_UNUSED,
			    const json_t *request GN_UNUSED)
{
	json_t *refused = check_membership(a);

	if (refused)
		return refused;
	json_t *list = json_array();

	for (uint32_t i = 0; i < a->supervisor->t->gossip.n_members; i++)
		if (a->known[i])
			json_array_append_new(list, describe(a->supervisor->t, &a->beliefs[i], "name"));
	return json_pack("{s:o}", "members", list);
}

/* Log the @value of a metric that the node's program reported. The metric's @name has at most
 * GN_SAMPLE_NAME_MAX bytes. Return: false if the node's ring buffer is full or the run has not started. */
static bool record_sample(struct gn_supervisor *s, const char *name, double value)
{
	struct gn_record r = { .type = GN_RECORD_SAMPLE, .t = gn_now(), .sample.value = value };

	if (!gn_supervisor_run_started(s))
		return false;
	memcpy(r.sample.name, name, strnlen(name, sizeof(r.sample.name)));
	return gn_ring_write_spare(s->own.slice, s->own.capacity, &r);
}

static json_t *record(struct gn_program_api *a, const json_t *name, const json_t *request)
{
	const json_t *value = json_object_get(request, "value");

	if (!json_is_string(name) || !json_is_number(value) || !json_string_length(name) ||
	    json_string_length(name) > GN_SAMPLE_NAME_MAX)
		return error_reply("the request \"record\" needs a name of 1 to 12 bytes "
				   "and a number: {\"record\": \"latency\", \"value\": 0.25}");
	return record_sample(a->supervisor, json_string_value(name), json_number_value(value))
		       ? ok_reply()
		       : error_reply("cannot record the value: the node's log buffer is "
				     "full, or the run has not started");
}

static json_t *report_request(struct gn_program_api *a, const json_t *name GN_UNUSED, const json_t *request)
{
	struct gn_err err;

	return record_request(a->supervisor, request, &err) < 0 ? error_reply(err.text) : ok_reply();
}

struct pending_request {
	struct gn_api_client *client;
	uint64_t number; /* the client's connection number */
	size_t id_size;	 /* 0 if the request has no id */
	char id[];	 /* the request's id, as JSON */
};

/* Reply to an `ask` request with the text of @answer or, if there is no such value, with an error. */
static void send_answer(struct gn_api_client *c, struct gn_json_span id, struct gn_json_span answer)
{
	struct gn_string reply;
	FILE *f = gn_string_begin(&reply);

	if (answer.text)
		fputs("{\"answer\":", f);
	else
		fputs("{\"error\":\"the program did not reply\"", f);
	gn_json_span_print(answer, f);
	if (id.text)
		fputs(",\"id\":", f);
	gn_json_span_print(id, f);
	fputs("}\n", f);
	GN_CLEANUP(gn_free_p) char *text = gn_string_finish(&reply);

	gn_api_send_text(c, text, reply.n);
}

static void on_answer(void *context, struct gn_json_span body)
{
	struct pending_request *q = context;

	if (q->client->in_use && q->client->number == q->number) {
		q->client->waiting--;
		send_answer(q->client, gn_json_span_of(q->id, q->id_size), body);
	}
	free(q);
}

/* Forward @request to the Maelstrom program as text, so that its values stay unchanged. Return: false if the
 * request is no `ask` that can be forwarded. */
static bool forward(struct gn_program_api *a, struct gn_api_client *c, struct gn_json_span request)
{
	const struct gn_json_span body = gn_json_span_member(request, "ask");
	const struct gn_json_span id = gn_json_span_member(request, "id");

	if (!a->supervisor->maelstrom || !a->supervisor->pid || !gn_json_span_is_object(body))
		return false;
	struct pending_request *q = gn_alloc(1, sizeof(*q) + id.n);

	*q = (struct pending_request){ c, c->number, id.n };
	if (id.text)
		memcpy(q->id, id.text, id.n);
	c->waiting++;
	gn_maelstrom_request(a->supervisor->maelstrom, body, on_answer, q);
	return true;
}

static json_t *refuse_ask(struct gn_program_api *a, const json_t *body, const json_t *request GN_UNUSED)
{
	if (!a->supervisor->maelstrom || !json_is_object(body))
		return error_reply("the request \"ask\" needs an object and a program with "
				   "\"speaks: maelstrom\", as in {\"ask\": {\"type\": \"read\"}}");
	return error_reply("the program is not running");
}

static bool is_members_topic(const json_t *subscribe)
{
	return json_is_string(subscribe) && !strcmp(json_string_value(subscribe), "members");
}

/* Only validate the request. on_line() subscribes the client after it has sent the reply. */
static json_t *subscribe(struct gn_program_api *a, const json_t *value, const json_t *request GN_UNUSED)
{
	json_t *refused = is_members_topic(value) ? check_membership(a) : NULL;

	if (refused)
		return refused;
	if (!is_members_topic(value) && !json_is_true(value))
		return error_reply(
			"the request \"subscribe\" takes true (for events and data) or \"members\"");
	return a->ipc.fd < 0 ? error_reply(NO_GOSSIP) : ok_reply();
}

static json_t *answer(struct gn_program_api *a, const json_t *request)
{
	static const struct {
		const char *key;
		json_t *(*answer)(struct gn_program_api *a, const json_t *value, const json_t *request);
	} all[] = {
		{ "publish", publish },	     { "subscribe", subscribe }, { "send", send_data },
		{ "nodes", list_nodes },     { "arrived", arrived },	 { "record", record },
		{ "members", list_members }, { "ask", refuse_ask },	 { "request", report_request },
	};

	for (size_t i = 0; i < GN_ARRAY_LEN(all); i++) {
		const json_t *value = json_object_get(request, all[i].key);

		if (value)
			return all[i].answer(a, value, request);
	}
	return error_reply("unknown request; expected publish, subscribe, send, nodes, members, "
			   "arrived, record, request or ask (see gossipnet-api(7))");
}

static void on_line(void *context, struct gn_api_client *c, const char *line, size_t n)
{
	json_error_t error;
	struct gn_program_api *a = context;

	if (forward(a, c, gn_json_span_of(line, n)))
		return;
	json_t *request = json_loadb(line, n, JSON_REJECT_DUPLICATES, &error), *reply;

	if (json_is_object(request))
		reply = answer(a, request);
	else
		reply = request ? error_reply("a request must be a JSON object: {\"publish\": \"hello\"}")
				: error_reply(error.text);
	if (reply && json_object_get(request, "id"))
		json_object_set(reply, "id", json_object_get(request, "id"));
	gn_api_send(c, reply);
	if (json_object_get(request, "subscribe") && json_object_get(reply, "ok"))
		gn_api_subscribe(c, is_members_topic(json_object_get(request, "subscribe")) ? GN_API_MEMBERS
											    : GN_API_EVENTS);
	json_decref(reply);
	json_decref(request);
}

/* ---- messages from the gossip process ---- */

/* Return the text of a message. An event from the topology file has a dummy payload, so use its label. */
static json_t *text_of(const struct gn_topology *t, const struct gn_ipc_message *m, const char *data,
		       size_t n)
{
	json_t *text = m->kind == GN_IPC_EVENT && m->event < t->n_events
			       ? json_string(t->events[m->event].label)
			       : json_stringn(data, n);

	return text ? text : json_null(); /* not UTF-8 */
}

static json_t *describe_event(const struct gn_program_api *a, const struct gn_ipc_message *m, json_t *text,
			      json_int_t t)
{
	const struct gn_event_table *table = a->supervisor->common->setting.shared->event_table;
	struct gn_event_plan plan = { .node = GN_NONE };

	if (m->event < a->supervisor->t->n_events)
		plan = a->supervisor->t->events[m->event];
	else if (!table || !gn_event_table_get(table, m->event, 0, &plan, NULL))
		return NULL;
	json_t *line =
		json_pack("{s:o, s:o, s:s, s:i, s:I}", "event", event_name(m->event), "text", text, "from",
			  a->supervisor->t->nodes[plan.node].name, "hop", (int)m->hop, "t_ns", t);

	if (m->member != GN_NO_MEMBER)
		json_object_set_new(line, "via", json_string(member_name(a->supervisor->t, m->member)));
	return line;
}

static void log_drops(struct gn_program_api *a)
{
	const uint32_t dropped = gn_socket_drops(a->ipc.fd);

	if (dropped != a->dropped)
		gn_supervisor_log(a->supervisor,
				  "%u events or data messages arrived too fast and "
				  "were not delivered to programs",
				  dropped - a->dropped);
	a->dropped = dropped;
}

static void notify_event_or_data(struct gn_program_api *a, const struct gn_ipc_message *m, const char *data,
				 size_t n)
{
	const json_int_t t = (json_int_t)(m->t - gn_supervisor_start_time(a->supervisor));
	const bool is_event = m->kind == GN_IPC_EVENT;
	json_t *text = text_of(a->supervisor->t, m, data, n);
	json_t *line = is_event ? describe_event(a, m, text, t)
				: json_pack("{s:o, s:s, s:I}", "data", text, "from",
					    member_name(a->supervisor->t, m->member), "t_ns", t);

	gn_api_broadcast(&a->clients, GN_API_EVENTS, line, is_event);
	json_decref(line);
}

static void notify_beliefs(struct gn_program_api *a, const struct gn_ipc_message *m, const char *data,
			   size_t n)
{
	const json_int_t t = (json_int_t)(m->t - gn_supervisor_start_time(a->supervisor));
	struct gn_belief b;

	for (size_t at = 0; at + sizeof(b) <= n; at += sizeof(b)) {
		memcpy(&b, data + at, sizeof(b));
		if (!a->beliefs || b.subject >= a->supervisor->t->gossip.n_members)
			continue;
		a->beliefs[b.subject] = b;
		a->known[b.subject] = true;
		json_t *line = describe(a->supervisor->t, &b, "member");

		json_object_set_new(line, "why", json_string(gn_reason_name(b.why)));
		json_object_set_new(line, "t_ns", json_integer(t));
		gn_api_broadcast(&a->clients, GN_API_MEMBERS, line, false);
		json_decref(line);
	}
}

static void on_gossip(struct gn_descriptor *d)
{
	struct gn_program_api *a = d->context;
	char data[GN_IPC_BUFFER_SIZE];
	struct gn_ipc_message m;
	ssize_t n;

	for (int i = 0;
	     i < BATCH_MAX && (n = recv(d->fd, data, sizeof(data), MSG_DONTWAIT)) >= (ssize_t)sizeof(m);
	     i++) {
		memcpy(&m, data, sizeof(m));
		(m.kind == GN_IPC_BELIEFS ? notify_beliefs : notify_event_or_data)(a, &m, data + sizeof(m),
										   (size_t)n - sizeof(m));
	}
	log_drops(a);
}

/* Poll until the gossip process has bound its IPC socket. Messages that are sent before the run starts
 * wait in that socket. */
static void on_connect_timer(struct gn_timer *timer)
{
	struct gn_program_api *a = timer->context;

	if (gn_supervisor_defer_if_paused(a->supervisor, timer))
		return;
	if (!gn_port_is_open(gn_ipc_port(a->supervisor->t))) {
		gn_timer_set(&a->supervisor->loop, timer, gn_now() + CONNECT_INTERVAL);
		return;
	}
	gn_ipc_request(a->ipc.fd, &(struct gn_ipc_message){ .kind = GN_IPC_HELLO }, NULL, 0);
	a->on_ready(a->supervisor);
}

/* ---- setup ---- */

static void on_accept(struct gn_descriptor *d)
{
	struct gn_program_api *a = d->context;

	gn_api_accept(&a->clients, d->fd);
}

static int open_listener(struct gn_err *err)
{
	const struct sockaddr_un here = { .sun_family = AF_UNIX, .sun_path = GN_API_SOCKET };
	const int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);

	unlink(GN_API_SOCKET); /* left over from before a restart */
	if (fd < 0 || bind(fd, (const struct sockaddr *)&here, sizeof(here)) < 0 || listen(fd, 16) < 0)
		return gn_fail(err, -errno, GN_API_SOCKET ": cannot listen on the node API socket: %m");
	return fd;
}

int gn_program_api_open(struct gn_supervisor *s, void (*on_ready)(struct gn_supervisor *s),
			struct gn_program_api **ret, struct gn_err *err)
{
	struct gn_program_api *a = *ret = gn_alloc(1, sizeof(*a));
	const bool gossips = gn_gossips(s->t, s->job->node);

	a->supervisor = s;
	a->on_ready = on_ready;
	a->clients = (struct gn_api_clients){ .loop = &s->loop, .on_line = on_line, .context = a };
	a->listener = (struct gn_descriptor){ .fd = open_listener(err), .on_ready = on_accept, .context = a };
	a->ipc = (struct gn_descriptor){ .fd = s->ipc, .on_ready = on_gossip, .context = a };
	a->connect_timer = (struct gn_timer){ .on_expire = on_connect_timer, .context = a };
	if (a->listener.fd < 0)
		return a->listener.fd;
	members_init(a, s->t, s->job->node);
	if (gn_descriptor_watch(&s->loop, &a->listener, EPOLLIN) < 0 ||
	    (gossips && gn_descriptor_watch(&s->loop, &a->ipc, EPOLLIN) < 0))
		return gn_fail(err, -ENOMEM, "cannot add the node API sockets to the event loop");
	if (gossips)
		gn_timer_set(&s->loop, &a->connect_timer, gn_now());
	else
		on_ready(s);
	return 0;
}
