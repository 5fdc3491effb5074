/* SPDX-License-Identifier: MIT */
/* The server of the node API, gossipnet-api(7): the JSON requests that a program sends to its node. */
#include <jansson.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>

#include "live/node/enter.h"
#include "live/node/exchange/exchange.h"
#include "live/node/ipc_socket.h"
#include "live/node/program/maelstrom.h"
#include "live/node/mounts.h"
#include "store/membership/belief_rows.h"
#include "live/node/triggers.h"
#include "topo/client.h"
#include "topo/topology.h"
#include "util/buffer.h"
#include "util/loop.h"
#include "util/proc.h"
#include "util/util.h"

/* Client connections of the node API socket, gossipnet-api(7): line-based input, buffered output and
 * subscriptions. */

enum {
	GN_API_CLIENTS = 16,
	GN_API_LINE_MAX = 16384, /* maximum bytes per request */
	GN_API_HISTORY_MAX = 64 << 20,
	GN_API_UNREAD_MAX = 4 << 20, /* a client with more unread bytes is disconnected */
};

/* The kinds of notification to which a client of the node API can subscribe. */
enum gn_api_topic { GN_API_EVENTS = 1 /* includes data */, GN_API_MEMBERS = 2 };

struct gn_api_client {
	struct gn_api_clients *all;
	struct gn_descriptor d;
	struct gn_buffer out;
	uint64_t number;  /* connection number, never reused */
	size_t n;	  /* bytes in the input buffer */
	unsigned waiting; /* requests whose replies are still pending */
	unsigned topics;  /* subscriptions: a mask of enum gn_api_topic */
	/* The slot is in use; the client has stopped sending; the client has stopped reading. */
	bool in_use, input_closed, output_closed;
	char in[GN_API_LINE_MAX];
};

struct gn_api_clients {
	struct gn_event_loop *loop;
	void (*on_line)(void *context, struct gn_api_client *c, const char *line, size_t n);
	void *context;
	uint64_t n_accepted;
	struct gn_buffer history; /* past events, replayed to new subscribers */
	struct gn_api_client clients[GN_API_CLIENTS];
};

static void drop(struct gn_api_client *c)
{
	gn_descriptor_watch(c->all->loop, &c->d, 0);
	gn_close_p(&c->d.fd);
	gn_buffer_done(&c->out);
	c->in_use = false;
}

/* Write as much as the socket accepts, and poll for writability if data remains. A client that has stopped
 * reading stays connected, because it may still send requests. */
static void flush(struct gn_api_client *c)
{
	if (!c->output_closed && gn_buffer_write(&c->out, c->d.fd) < 0)
		c->output_closed = true;
	if (c->output_closed)
		c->out.n = 0;
	if (c->input_closed && (c->output_closed || (!c->out.n && !c->topics && !c->waiting)))
		drop(c);
	else
		gn_descriptor_watch(c->all->loop, &c->d,
				    (c->input_closed ? 0 : EPOLLIN) | (c->out.n ? EPOLLOUT : 0) | EPOLLHUP);
}

/* Send the @n bytes of @text, which end with a newline, to one client of the node API.
 *
 * Queue @text. Replayed events do not count toward the client's limit of unread bytes. */
static void api_send_text(struct gn_api_client *c, const char *text, size_t n)
{
	if (!c->in_use || c->output_closed)
		return;
	if (gn_buffer_add(&c->out, text, n, GN_API_UNREAD_MAX + c->all->history.n))
		flush(c);
	else
		drop(c);
}

static char *text_of(const json_t *line, size_t *ret_n)
{
	char *text = line ? json_dumps(line, JSON_COMPACT) : NULL,
	     *whole = text ? gn_format("%s\n", text) : NULL;

	free(text);
	*ret_n = whole ? strlen(whole) : 0;
	return whole;
}

/* Send the JSON value @line to one client of the node API, as a line of text. */
static void api_send(struct gn_api_client *c, const json_t *line)
{
	size_t n;
	GN_CLEANUP(gn_free_p) char *text = text_of(line, &n);

	if (text)
		api_send_text(c, text, n);
}

/* Send the JSON value @line, which may be NULL, to all node API clients that subscribe to the topic @what.
 * With @keep, also store the value so that it is replayed to later subscribers. */
static void api_broadcast(struct gn_api_clients *all, enum gn_api_topic what, const json_t *line, bool keep)
{
	size_t n;
	GN_CLEANUP(gn_free_p) char *text = text_of(line, &n);

	if (!text)
		return;
	if (keep)
		gn_buffer_add(&all->history, text, n, GN_API_HISTORY_MAX);
	for (size_t i = 0; i < GN_API_CLIENTS; i++)
		if (all->clients[i].topics & what)
			api_send_text(&all->clients[i], text, n);
}

static void api_subscribe(struct gn_api_clients *all, struct gn_api_client *c, enum gn_api_topic what)
{
	if (what == GN_API_EVENTS && !(c->topics & what) && all->history.n)
		api_send_text(c, all->history.text, all->history.n);
	if (c->in_use)
		c->topics |= what;
}

/* ---- requests ---- */

static void handle_lines(struct gn_api_client *c)
{
	char *line = c->in, *end;

	while (c->in_use && (end = memchr(line, '\n', c->n - (size_t)(line - c->in)))) {
		if (end > line)
			c->all->on_line(c->all->context, c, line, (size_t)(end - line));
		line = end + 1;
	}
	c->n -= (size_t)(line - c->in);
	memmove(c->in, line, c->n);
	if (c->n == sizeof(c->in)) /* the request is too long */
		drop(c);
}

static void on_client(struct gn_descriptor *d)
{
	struct gn_api_client *c = d->context;

	if (d->ready & EPOLLIN) {
		const ssize_t got = recv(d->fd, c->in + c->n, sizeof(c->in) - c->n, MSG_DONTWAIT);

		if (got > 0) {
			c->n += (size_t)got;
			handle_lines(c);
		} else if (!got) { /* half-closed: the client may still read */
			c->input_closed = true;
		} else if (errno != EAGAIN && errno != EINTR) {
			c->input_closed = c->output_closed = true;
		}
	} else if (d->ready & (EPOLLHUP | EPOLLERR)) {
		drop(c);
	}
	if (c->in_use)
		flush(c);
}

/* Accept a client connection on the node API socket @listener. The connection is closed at once if there
 * are already GN_API_CLIENTS clients. */
static void api_accept(struct gn_api_clients *all, int listener)
{
	GN_CLEANUP(gn_close_p) int fd = accept4(listener, NULL, NULL, SOCK_CLOEXEC | SOCK_NONBLOCK);
	struct gn_api_client *c = NULL;

	for (size_t i = 0; i < GN_API_CLIENTS && !c; i++)
		c = all->clients[i].in_use ? NULL : &all->clients[i];
	if (fd < 0 || !c)
		return;
	c->all = all;
	c->in_use = true;
	c->number = ++all->n_accepted;
	c->input_closed = c->output_closed = false;
	c->topics = 0;
	c->waiting = 0;
	c->n = 0;
	c->d = (struct gn_descriptor){ .fd = gn_steal_fd(&fd), .on_ready = on_client, .context = c };
	if (gn_descriptor_watch(all->loop, &c->d, EPOLLIN) < 0)
		drop(c);
}

/*
 * A copy of the cluster membership table of a node's gossip process, kept by the supervisor of the user's
 * program in that node. The supervisor uses it to answer the `members` request and subscription of the
 * node API, gossipnet-api(7).
 */

struct gn_program_members {
	const struct gn_topology *topology; /* borrowed */
	/* This node's view of each member's state; NULL if the protocol does not track membership. */
	struct gn_belief *beliefs;
	bool *known; /* per member: whether the gossip process knows it */
};

/* Initialize the copy of the cluster membership table of @node. */
static void program_members_init(struct gn_program_members *m, const struct gn_topology *t, uint32_t node)
{
	const struct gn_cluster c = gn_live_cluster_of(t);

	*m = (struct gn_program_members){ .topology = t };
	if (!gn_gossips(t, node) || !gn_tracks_membership(t->gossip.protocol, &c))
		return;
	m->beliefs = gn_alloc(c.members, sizeof(*m->beliefs));
	m->known = gn_alloc(c.members, sizeof(*m->known));
	for (uint32_t i = 0; i < c.members; i++) {
		m->beliefs[i].subject = i;
		m->known[i] = !c.n_seeds && i != t->nodes[node].member;
	}
}

static json_t *describe(const struct gn_program_members *m, const struct gn_belief *b, const char *name_key)
{
	return json_pack("{s:s, s:s, s:I}", name_key,
			 m->topology->nodes[m->topology->gossip.members[b->subject]].name, "state",
			 gn_state_name(b->state), "incarnation", (json_int_t)b->incarnation);
}

/* Update the membership table with the change @b in one member's state, as reported by the node's gossip
 * process. Return: the JSON notification to send to subscribed API clients, or NULL if there is none. */
static json_t *program_members_update(struct gn_program_members *m, const struct gn_belief *b)
{
	if (!m->beliefs || b->subject >= m->topology->gossip.n_members)
		return NULL;
	m->beliefs[b->subject] = *b;
	m->known[b->subject] = true;
	json_t *line = describe(m, b, "member");

	json_object_set_new(line, "why", json_string(gn_reason_name(b->why)));
	return line;
}

/* Return a JSON array of all cluster members that the node's gossip process knows about. */
static json_t *program_members_list(const struct gn_program_members *m)
{
	json_t *list = json_array();

	for (uint32_t i = 0; i < m->topology->gossip.n_members; i++)
		if (m->known[i])
			json_array_append_new(list, describe(m, &m->beliefs[i], "name"));
	return list;
}

/* The node API's request "request", by which a program reports a request that it has made to a service. */

static int find_client(const struct gn_supervisor *k, const char *name, struct gn_err *err)
{
	for (uint32_t i = 0; i < k->t->n_clients; i++) {
		const struct gn_client_plan *c = &k->t->clients[i];

		if (!c->exchange.kind && !strcmp(c->name, name) &&
		    gn_client_instance(c, k->job->node) != GN_NONE)
			return (int)i;
	}
	return gn_fail(err, -ENOENT,
		       "this node has no such client; add {name: %.63s, node: %s, api: true} to \"clients\"",
		       name, k->t->nodes[k->job->node].name);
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
static int supervisor_record_request(struct gn_supervisor *k, const json_t *report, struct gn_err *err)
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
	const int client = find_client(k, name, err),
		  outcome = client < 0 ? client : find_outcome(outcome_name, err);

	if (outcome < 0 || (target_name && gn_node_find(k->t, target_name, &target, err) < 0))
		return -EINVAL;
	const gn_time start = gn_supervisor_start_time(k);

	if (!start || r.t < start || latency > (double)(r.t - start))
		return gn_fail(err, -EAGAIN, "the request began before the start of the run");
	if (atomic_load_explicit(&k->own.control->quiet, memory_order_relaxed))
		return gn_fail(err, -ESHUTDOWN, "the run is over");
	r.request.latency = (gn_dur)latency;
	r.request.client = (uint32_t)client;
	r.request.target = target;
	r.request.outcome = (uint8_t)outcome;
	if (outcome == GN_REPLY_OK)
		gn_triggers_count_acknowledgment(name, k->job->node, target);
	return gn_ring_write(k->own.slice, k->own.capacity, &r)
		       ? 0
		       : gn_fail(err, -ENOBUFS, "the node's log buffer is full");
}

#define NO_GOSSIP "no gossip process runs in this node; add the node to gossip.on"

enum { BATCH_MAX = 32 };	       /* IPC messages handled per turn of the event loop */
#define CONNECT_INTERVAL (2 * GN_MSEC) /* for polling until the gossip process listens */

struct gn_program_api {
	struct gn_supervisor *k;
	void (*on_ready)(struct gn_supervisor *k);
	struct gn_descriptor listener; /* the listening Unix socket */
	struct gn_descriptor ipc;      /* socket to the gossip process; fd is -1 if there is none */
	uint32_t dropped;
	struct gn_timer connect_timer;
	struct gn_program_members members;
	struct gn_api_clients clients;
};

/* ---- replies ---- */

/* Build an error reply. The fallback text is for messages that are not valid UTF-8, such as truncated
 * ones. */
static json_t *error_reply(const char *why)
{
	json_t *answer = json_pack("{s:s}", "error", why);

	return answer ? answer : json_pack("{s:s}", "error", "the request failed");
}

static json_t *ok_reply(void)
{
	return json_pack("{s:b}", "ok", 1);
}

static const char *member_name(const struct gn_topology *t, uint32_t member)
{
	return member < t->gossip.n_members ? t->nodes[t->gossip.members[member]].name : "";
}

static json_t *event_name(uint32_t event)
{
	char name[32];

	snprintf(name, sizeof(name), GN_EVENT_NAME "%u", event + 1);
	return json_string(name);
}

/* ---- request handlers: each receives the value of its key and the whole request ---- */

static json_t *publish(struct gn_program_api *a, const json_t *text, const json_t *request GN_UNUSED)
{
	const struct gn_supervisor *k = a->k;
	struct gn_event_table *table = k->common->setting.shared->event_table;
	struct gn_ipc_message m = { .kind = GN_IPC_PUBLISH };
	struct gn_err err;

	if (!json_is_string(text))
		return error_reply("the request \"publish\" needs a string: {\"publish\": \"hello\"}");
	if (!table)
		return error_reply("this protocol needs the number of events in "
				   "advance; set \"gossip.spare_events\" to publish more");
	if (a->ipc.fd < 0 && k->t->nodes[k->job->node].member == GN_NONE)
		return error_reply("this node takes no part in spreading events; add it to "
				   "\"gossip.on\", or give its program the key \"informed\", "
				   "which defines how the program reports a received event");
	if (gn_is_cut_off(k->t, k->job->node))
		return error_reply("this node " GN_CUT_OFF);
	if (atomic_load_explicit(&k->own.control->quiet, memory_order_relaxed))
		return error_reply("the run is over");
	if (a->ipc.fd < 0 && !gn_supervisor_run_started(k)) /* a gossip process would queue the event */
		return error_reply("the run has not started yet; try again");
	const char *payload = json_string_value(text);
	const size_t size = json_string_length(text);

	if (k->t->placement ? gn_event_table_ask(table, k->t, k->common->doorbell, k->job->node, payload,
						 size, &m.event, &err)
			    : gn_event_table_add(table, k->job->node, payload, size, &m.event, &err))
		return error_reply(err.text);
	if (a->ipc.fd < 0)
		gn_supervisor_record_arrival(a->k, m.event, gn_now(), 0);
	else /* if the socket drops this message, the main process sends it again */
		gn_ipc_request(a->ipc.fd, &m, payload, size);
	if (k->maelstrom)
		gn_maelstrom_broadcast(k->maelstrom, m.event);
	return json_pack("{s:o}", "published", event_name(m.event));
}

static json_t *arrived(struct gn_program_api *a, const json_t *event, const json_t *request GN_UNUSED)
{
	const struct gn_supervisor *k = a->k;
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
	if (k->t->nodes[k->job->node].member == GN_NONE)
		return error_reply("this program's arrivals are not measured; set \"informed: "
				   "{socket: true}\" on its node so that it can report received events");
	return gn_supervisor_record_arrival(a->k, number - 1, gn_now(), GN_HOP_UNKNOWN)
		       ? ok_reply()
		       : error_reply("the event has not been published yet, or the run is over");
}

static json_t *send_data(struct gn_program_api *a, const json_t *data, const json_t *request)
{
	const struct gn_topology *t = a->k->t;
	const char *to = json_string_value(json_object_get(request, "to"));
	struct gn_ipc_message m = { .kind = GN_IPC_SEND };
	uint32_t node;
	struct gn_err err;

	if (!json_is_string(data) || !to)
		return error_reply("the request \"send\" needs a string and a destination "
				   "node: {\"send\": \"hello\", \"to\": \"n2\"}");
	if (gn_node_find(t, to, &node, &err) < 0)
		return error_reply(err.text);
	if (node == a->k->job->node)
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
	const struct gn_topology *t = a->k->t;
	json_t *list = json_array();

	for (uint32_t v = 0; v < t->n_nodes; v++) {
		struct gn_node_variables own;

		if (!t->nodes[gn_network_owner(t, v)].ip)
			continue;
		gn_node_variables(t, v, &own);
		json_array_append_new(list, json_pack("{s:s, s:s, s:s, s:b, s:b}", "name", t->nodes[v].name,
						      "ip", own.ip, "group", t->nodes[v].group, "gossips",
						      gn_gossips(t, v), "self", v == a->k->job->node));
	}
	return json_pack("{s:o}", "nodes", list);
}

/* Return an error reply if this node has no membership table, otherwise NULL. */
static json_t *check_membership(const struct gn_program_api *a)
{
	if (a->ipc.fd < 0)
		return error_reply(NO_GOSSIP);
	return a->members.beliefs ? NULL
				  : error_reply("this protocol has no membership table; see "
						"gossipnet-gossip(5) for the protocols that do");
}

static json_t *list_members(struct gn_program_api *a, const json_t *value GN_UNUSED,
			    const json_t *request GN_UNUSED)
{
	json_t *refused = check_membership(a);

	return refused ? refused : json_pack("{s:o}", "members", program_members_list(&a->members));
}

/* Store a named measurement in the result. */
static json_t *record(struct gn_program_api *a, const json_t *name, const json_t *request)
{
	const json_t *value = json_object_get(request, "value");

	if (!json_is_string(name) || !json_is_number(value) || !json_string_length(name) ||
	    json_string_length(name) > GN_SAMPLE_NAME_MAX)
		return error_reply("the request \"record\" needs a name of 1 to 12 bytes "
				   "and a number: {\"record\": \"latency\", \"value\": 0.25}");
	return gn_supervisor_record_sample(a->k, json_string_value(name), json_number_value(value))
		       ? ok_reply()
		       : error_reply("cannot record the value: the node's log buffer is "
				     "full, or the run has not started");
}

static json_t *report_request(struct gn_program_api *a, const json_t *name GN_UNUSED, const json_t *request)
{
	struct gn_err err;

	return supervisor_record_request(a->k, request, &err) < 0 ? error_reply(err.text) : ok_reply();
}

/* An `ask` request that waits for the reply of a Maelstrom program. */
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

	api_send_text(c, text, reply.n);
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

	if (!a->k->maelstrom || !a->k->pid || !gn_json_span_is_object(body))
		return false;
	struct pending_request *q = gn_alloc(1, sizeof(*q) + id.n);

	*q = (struct pending_request){ c, c->number, id.n };
	if (id.text)
		memcpy(q->id, id.text, id.n);
	c->waiting++;
	gn_maelstrom_request(a->k->maelstrom, body, on_answer, q);
	return true;
}

/* Explain why an `ask` request was not forwarded. */
static json_t *refuse_ask(struct gn_program_api *a, const json_t *body, const json_t *request GN_UNUSED)
{
	if (!a->k->maelstrom || !json_is_object(body))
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
	api_send(c, reply);
	if (json_object_get(request, "subscribe") && json_object_get(reply, "ok"))
		api_subscribe(&a->clients, c,
			      is_members_topic(json_object_get(request, "subscribe")) ? GN_API_MEMBERS
										      : GN_API_EVENTS);
	json_decref(reply);
	json_decref(request);
}

/* ---- messages from the gossip process ---- */

/* Return the text of a message. An event from the topology file has a dummy payload, so use its label. */
static json_t *api_text_of(const struct gn_topology *t, const struct gn_ipc_message *m, const char *data,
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
	const struct gn_event_table *table = a->k->common->setting.shared->event_table;
	struct gn_event_plan plan = { .node = GN_NONE };

	if (m->event < a->k->t->n_events)
		plan = a->k->t->events[m->event];
	else if (!table || !gn_event_table_get(table, m->event, 0, &plan, NULL))
		return NULL;
	json_t *line = json_pack("{s:o, s:o, s:s, s:i, s:I}", "event", event_name(m->event), "text", text,
				 "from", a->k->t->nodes[plan.node].name, "hop", (int)m->hop, "t_ns", t);

	if (m->member != GN_NO_MEMBER)
		json_object_set_new(line, "via", json_string(member_name(a->k->t, m->member)));
	return line;
}

/* Log how many messages the IPC socket has dropped since the last call. */
static void log_drops(struct gn_program_api *a)
{
	const uint32_t dropped = gn_socket_drops(a->ipc.fd);

	if (dropped != a->dropped)
		gn_supervisor_log(a->k,
				  "%u events or data messages arrived too fast and "
				  "were not delivered to programs",
				  dropped - a->dropped);
	a->dropped = dropped;
}

static void notify_event_or_data(struct gn_program_api *a, const struct gn_ipc_message *m, const char *data,
				 size_t n)
{
	const json_int_t t = (json_int_t)(m->t - gn_supervisor_start_time(a->k));
	const bool is_event = m->kind == GN_IPC_EVENT;
	json_t *text = api_text_of(a->k->t, m, data, n);
	json_t *line = is_event ? describe_event(a, m, text, t)
				: json_pack("{s:o, s:s, s:I}", "data", text, "from",
					    member_name(a->k->t, m->member), "t_ns", t);

	api_broadcast(&a->clients, GN_API_EVENTS, line, is_event);
	json_decref(line);
}

static void notify_beliefs(struct gn_program_api *a, const struct gn_ipc_message *m, const char *data,
			   size_t n)
{
	const json_int_t t = (json_int_t)(m->t - gn_supervisor_start_time(a->k));
	struct gn_belief b;

	for (size_t at = 0; at + sizeof(b) <= n; at += sizeof(b)) {
		memcpy(&b, data + at, sizeof(b));
		json_t *line = program_members_update(&a->members, &b);

		json_object_set_new(line, "t_ns", json_integer(t));
		api_broadcast(&a->clients, GN_API_MEMBERS, line, false);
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

	if (gn_supervisor_defer_if_paused(a->k, timer))
		return;
	if (!gn_port_is_open(gn_ipc_port(a->k->t))) {
		gn_timer_set(&a->k->loop, timer, gn_now() + CONNECT_INTERVAL);
		return;
	}
	gn_ipc_request(a->ipc.fd, &(struct gn_ipc_message){ .kind = GN_IPC_HELLO }, NULL, 0);
	a->on_ready(a->k);
}

/* ---- setup ---- */

static void on_accept(struct gn_descriptor *d)
{
	struct gn_program_api *a = d->context;

	api_accept(&a->clients, d->fd);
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

int gn_program_api_open(struct gn_supervisor *k, void (*on_ready)(struct gn_supervisor *k),
			struct gn_program_api **ret, struct gn_err *err)
{
	struct gn_program_api *a = *ret = gn_alloc(1, sizeof(*a));
	const bool gossips = gn_gossips(k->t, k->job->node);

	a->k = k;
	a->on_ready = on_ready;
	a->clients = (struct gn_api_clients){ .loop = &k->loop, .on_line = on_line, .context = a };
	a->listener = (struct gn_descriptor){ .fd = open_listener(err), .on_ready = on_accept, .context = a };
	a->ipc = (struct gn_descriptor){ .fd = k->ipc, .on_ready = on_gossip, .context = a };
	a->connect_timer = (struct gn_timer){ .on_expire = on_connect_timer, .context = a };
	if (a->listener.fd < 0)
		return a->listener.fd;
	program_members_init(&a->members, k->t, k->job->node);
	if (gn_descriptor_watch(&k->loop, &a->listener, EPOLLIN) < 0 ||
	    (gossips && gn_descriptor_watch(&k->loop, &a->ipc, EPOLLIN) < 0))
		return gn_fail(err, -ENOMEM, "cannot add the node API sockets to the event loop");
	if (gossips)
		gn_timer_set(&k->loop, &a->connect_timer, gn_now());
	else
		on_ready(k);
	return 0;
}
