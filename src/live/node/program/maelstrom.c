/* SPDX-License-Identifier: MIT */
#include "live/node/program/maelstrom.h"

#include <inttypes.h>
#include <jansson.h>
#include <string.h>
#include <sys/socket.h>

#include "live/node/addresses.h"
#include "live/node/ipc_socket.h"

#define READ_INTERVAL (100 * GN_MSEC) /* interval of read requests while no messages arrive */
#define READ_TIMEOUT  GN_SEC	      /* repeat a read request that the program may have lost */

enum {
	MESSAGE_MAX = 65507,   /* maximum UDP payload in bytes */
	UNREAD_MAX = 16 << 20, /* maximum bytes queued for a program that does not read */
	NODE_NOT_FOUND = 1,    /* Maelstrom error code */
	ID_SIZE = 16,	       /* bytes for a node ID */
	PENDING_MAX = 64,
	BATCH_MAX = 32, /* messages handled per turn of the event loop */
	FULL_TOPOLOGY_MAX =
		20000, /* with more neighbor entries, a node gets only its own part of the topology */
};

struct pending {
	uint64_t id; /* 0 for a free slot */
	void (*on_reply)(void *context, struct gn_json_span body);
	void *context;
};

struct gn_maelstrom {
	struct gn_supervisor *supervisor;
	struct gn_descriptor peer_socket; /* UDP socket for messages from other nodes */
	struct gn_descriptor input;	  /* the program's standard input; fd is -1 if it is not running */
	struct gn_buffer unread;
	struct gn_timer read;
	char client[16]; /* the supervisor's client name, which no node has */
	uint64_t last_id;
	struct pending pending[PENDING_MAX];
	bool reading, changed; /* changed: a message has arrived since the last read request */
	gn_time read_at;
	bool has_topology;
	uint32_t dropped;
	bool names_are_ids; /* the members are called n0, n1 and so on, in any order */
};

/* ---- node IDs ---- */

static const char *name_of(const struct gn_topology *t, uint32_t member)
{
	return t->nodes[t->gossip.members[member]].name;
}

/* Return the number in a node ID such as "n3", or GN_NONE if @text does not have that form. */
static uint32_t number_in(const char *text)
{
	const size_t digits = *text == 'n' ? strspn(text + 1, "0123456789") : 0;

	if (!digits || digits > 9 || text[1 + digits] || (text[1] == '0' && digits > 1))
		return GN_NONE;
	return (uint32_t)strtoul(text + 1, NULL, 10);
}

/* Maelstrom numbers its nodes from n0, and programs rely on that. Return: @id. */
static const char *id_of(const struct gn_maelstrom *m, uint32_t member, char id[ID_SIZE])
{
	snprintf(id, ID_SIZE, "n%u",
		 m->names_are_ids ? number_in(name_of(m->supervisor->t, member)) : member);
	return id;
}

static uint32_t own_member(const struct gn_maelstrom *m)
{
	return m->supervisor->t->nodes[m->supervisor->job->node].member;
}

/* Return the member that @dest addresses, or GN_NONE. A node's name works too, unless it looks like an ID. */
static uint32_t member_of(const struct gn_maelstrom *m, const char *dest)
{
	const struct gn_topology *t = m->supervisor->t;
	const uint32_t number = number_in(dest);

	if (number != GN_NONE && !m->names_are_ids)
		return number < t->gossip.n_members ? number : GN_NONE;
	for (uint32_t i = 0; i < t->gossip.n_members; i++)
		if (!strcmp(name_of(t, i), dest))
			return i;
	return GN_NONE;
}

/* ---- to the program ---- */

static void write_input(struct gn_descriptor *input)
{
	struct gn_maelstrom *m = input->context;

	if (input->fd < 0)
		return;
	if (gn_buffer_write(&m->unread, input->fd) < 0)
		m->unread.n = 0; /* the program has closed its input */
	gn_descriptor_watch(&m->supervisor->loop, input, m->unread.n ? EPOLLOUT : 0);
}

/* Queue a message for the program, and append a newline. */
static void queue_line(struct gn_maelstrom *m, const char *text, size_t n)
{
	if (m->unread.n + n + 1 > UNREAD_MAX || !gn_buffer_add(&m->unread, text, n, UNREAD_MAX) ||
	    !gn_buffer_add(&m->unread, "\n", 1, UNREAD_MAX))
		atomic_fetch_add_explicit(&m->supervisor->own.slice->counters.messages_lost, 1,
					  memory_order_relaxed);
	write_input(&m->input);
}

/* Queue the message @text and free it. */
static void queue_message(struct gn_maelstrom *m, char *text)
{
	queue_line(m, text, strlen(text));
	free(text);
}

/* Return a request from the client with the members of @body and the message ID @msg_id. */
static char *format_request(const struct gn_maelstrom *m, struct gn_json_span body, uint64_t msg_id)
{
	char id[ID_SIZE];
	struct gn_string text;
	FILE *f = gn_string_begin(&text);

	fprintf(f, "{\"src\":\"%s\",\"dest\":\"%s\",\"body\":{", m->client, id_of(m, own_member(m), id));
	for (struct gn_json_span item = { 0 }; gn_json_span_next(body, &item);) {
		const struct gn_json_span name = item;

		if (!gn_json_span_next(body, &item) || gn_json_span_equals(name, "msg_id"))
			continue;
		gn_json_span_print(name, f);
		fputc(':', f);
		gn_json_span_print(item, f);
		fputc(',', f);
	}
	fprintf(f, "\"msg_id\":%" PRIu64 "}}", msg_id);
	return gn_string_finish(&text);
}

static void complete_request(struct pending *a, struct gn_json_span body)
{
	const struct pending before = *a;

	a->id = 0;
	if (before.id && before.on_reply)
		before.on_reply(before.context, body);
}

/* If all slots are in use, the oldest request fails. */
void gn_maelstrom_request(struct gn_maelstrom *m, struct gn_json_span body,
			  void (*on_reply)(void *context, struct gn_json_span body), void *context)
{
	struct pending *a = m->pending;

	for (size_t i = 1; i < PENDING_MAX; i++)
		if (m->pending[i].id < a->id)
			a = &m->pending[i];
	complete_request(a, (struct gn_json_span){ 0 });
	*a = (struct pending){ .id = ++m->last_id, .on_reply = on_reply, .context = context };
	queue_message(m, format_request(m, body, a->id));
}

/* Send one of the supervisor's own requests. Takes ownership of @body. */
static void request(struct gn_maelstrom *m, json_t *body,
		    void (*on_reply)(void *context, struct gn_json_span body), void *context)
{
	GN_CLEANUP(gn_free_p) char *text = json_dumps(body, JSON_COMPACT);

	json_decref(body);
	if (text)
		gn_maelstrom_request(m, (struct gn_json_span){ text, strlen(text) }, on_reply, context);
}

/* ---- polling for received events ---- */

static void on_read(void *context, struct gn_json_span body);

/* Send a read request. Only one is outstanding at a time, because the reply may be long. */
static void request_values(struct gn_maelstrom *m)
{
	const struct gn_event_table *table = m->supervisor->common->setting.shared->event_table;

	if (!m->supervisor->t->n_events && (!table || !gn_event_table_end(table)))
		return;
	m->changed = m->reading;
	if (m->reading && gn_now() < m->read_at + READ_TIMEOUT)
		return;
	m->reading = true;
	m->read_at = gn_now();
	request(m, json_pack("{s:s}", "type", "read"), on_read, m);
}

static void on_read(void *context, struct gn_json_span body)
{
	struct gn_maelstrom *m = context;
	const struct gn_json_span values = gn_json_span_member(body, "messages");
	const gn_time now = gn_now();

	for (struct gn_json_span item = { 0 }; gn_json_span_next(values, &item);) {
		const uint64_t value = gn_json_span_natural(item);

		if (value > 0 && value <= m->supervisor->max_events)
			gn_supervisor_record_arrival(m->supervisor, (uint32_t)value - 1, now, GN_HOP_UNKNOWN);
	}
	m->reading = false;
	if (m->changed && body.text)
		request_values(m);
}

static void count_drops(struct gn_maelstrom *m)
{
	const uint32_t dropped = gn_socket_drops(m->peer_socket.fd);

	atomic_fetch_add_explicit(&m->supervisor->own.slice->counters.messages_lost, dropped - m->dropped,
				  memory_order_relaxed);
	m->dropped = dropped;
}

static void on_read_time(struct gn_timer *timer)
{
	struct gn_maelstrom *m = timer->context;

	count_drops(m);
	if (!m->supervisor->paused)
		request_values(m);
	gn_timer_set(&m->supervisor->loop, timer, gn_now() + READ_INTERVAL);
}

static void send_topology(struct gn_maelstrom *m);

/* If the topology file has no events, send the topology message only once an event has been published. */
static void complete_topology(struct gn_maelstrom *m)
{
	const struct gn_event_table *table = m->supervisor->common->setting.shared->event_table;

	if (!m->has_topology && table && gn_event_table_end(table))
		send_topology(m);
}

void gn_maelstrom_broadcast(struct gn_maelstrom *m, uint32_t event)
{
	complete_topology(m);
	request(m, json_pack("{s:s, s:i}", "type", "broadcast", "message", (int)event + 1), NULL, NULL);
}

/* ---- initialization ---- */

static void on_topology(void *context, struct gn_json_span body)
{
	struct gn_maelstrom *m = context;

	if (!body.text)
		return;
	gn_supervisor_notify_ready(m->supervisor);
	gn_timer_set(&m->supervisor->loop, &m->read, gn_now() + READ_INTERVAL);
}

/* Return the neighbors of @member in the overlay, or all other members if there is no overlay. */
static json_t *neighbors_of(const struct gn_maelstrom *m, uint32_t member)
{
	const struct gn_gossip *g = &m->supervisor->t->gossip;
	const uint32_t first = g->peers ? g->first_peer[member] : 0;
	const uint32_t end = g->peers ? g->first_peer[member + 1] : g->n_members;
	json_t *list = json_array();
	char id[ID_SIZE];

	for (uint32_t i = first; i < end; i++) {
		const uint32_t other = g->peers ? g->peers[i] : i;

		if (other != member)
			json_array_append_new(list, json_string(id_of(m, other, id)));
	}
	return list;
}

/* Send the whole topology, as Maelstrom does, or only this node's part if the whole is too large. */
static void send_topology(struct gn_maelstrom *m)
{
	const struct gn_topology *t = m->supervisor->t;
	const struct gn_gossip *g = &t->gossip;
	const uint64_t all = g->peers ? g->first_peer[g->n_members] : (uint64_t)g->n_members * g->n_members;
	json_t *topology = json_object();
	char id[ID_SIZE];

	for (uint32_t i = 0; i < g->n_members; i++)
		if (all <= FULL_TOPOLOGY_MAX || g->members[i] == m->supervisor->job->node)
			json_object_set_new(topology, id_of(m, i, id), neighbors_of(m, i));
	m->has_topology = true;
	request(m, json_pack("{s:s, s:o}", "type", "topology", "topology", topology), on_topology, m);
}

/* Without events there is nothing to broadcast, and the program may not support the topology message. */
static void on_init(void *context, struct gn_json_span body)
{
	struct gn_maelstrom *m = context;

	if (body.text && m->supervisor->t->n_events)
		send_topology(m);
	else if (body.text)
		on_topology(m, body);
}

void gn_maelstrom_end(struct gn_maelstrom *m)
{
	for (size_t i = 0; i < PENDING_MAX; i++)
		complete_request(&m->pending[i], (struct gn_json_span){ 0 });
}

void gn_maelstrom_begin(struct gn_maelstrom *m, int input)
{
	const struct gn_topology *t = m->supervisor->t;
	json_t *ids = json_array();
	char id[ID_SIZE];

	gn_descriptor_watch(&m->supervisor->loop, &m->input, 0);
	gn_close_p(&m->input.fd);
	m->input.fd = input;
	m->unread.n = 0; /* discard the input for the previous process */
	gn_maelstrom_end(m);
	m->reading = m->changed = m->has_topology = false;
	for (uint32_t i = 0; i < t->gossip.n_members; i++)
		json_array_append_new(ids, json_string(id_of(m, i, id)));
	gn_supervisor_log(m->supervisor, "the Maelstrom ID of this node is %s", id_of(m, own_member(m), id));
	request(m, json_pack("{s:s, s:s, s:o}", "type", "init", "node_id", id, "node_ids", ids), on_init, m);
}

/* ---- from the program ---- */

static void handle_reply(struct gn_maelstrom *m, struct gn_json_span body)
{
	const uint64_t id = gn_json_span_natural(gn_json_span_member(body, "in_reply_to"));

	for (size_t i = 0; id && i < PENDING_MAX; i++)
		if (m->pending[i].id == id)
			complete_request(&m->pending[i], body);
}

/* Report a message to a node that does not exist. If the message is a request, reply with an error. */
static void reject(struct gn_maelstrom *m, struct gn_json_span dest, struct gn_json_span body)
{
	struct gn_counters *c = &m->supervisor->own.slice->counters;
	const struct gn_json_span msg_id = gn_json_span_member(body, "msg_id");
	char id[ID_SIZE];

	if (!atomic_fetch_add_explicit(&c->messages_misaddressed, 1, memory_order_relaxed)) {
		snprintf(c->unknown_destination, sizeof(c->unknown_destination), "%.*s", (int)dest.n,
			 dest.text);
		gn_supervisor_log(m->supervisor,
				  "cannot deliver a message to the unknown node %s; the IDs are n0 to n%u",
				  c->unknown_destination, m->supervisor->t->gossip.n_members - 1);
	}
	if (msg_id.text)
		queue_message(m, gn_format("{\"src\":%.*s,\"dest\":\"%s\",\"body\":{\"type\":\"error\","
					   "\"in_reply_to\":%.*s,\"code\":%d,\"text\":\"node not found\"}}",
					   (int)dest.n, dest.text, id_of(m, own_member(m), id), (int)msg_id.n,
					   msg_id.text, NODE_NOT_FOUND));
}

static void send_to(struct gn_maelstrom *m, uint32_t member, const char *line, size_t n)
{
	struct gn_counters *c = &m->supervisor->own.slice->counters;
	const struct gn_topology *t = m->supervisor->t;
	const struct sockaddr_in to = gn_socket_address(gn_address_of(t, member), t->gossip.port);

	if (n > MESSAGE_MAX)
		gn_supervisor_log(m->supervisor,
				  "a Maelstrom message of %zu bytes is too long for a UDP datagram", n);
	const bool sent = sendto(m->peer_socket.fd, line, n, MSG_DONTWAIT, (const struct sockaddr *)&to,
				 sizeof(to)) >= 0;

	atomic_fetch_add_explicit(sent ? &c->messages_sent : &c->messages_lost, 1, memory_order_relaxed);
}

void gn_maelstrom_handle_line(struct gn_maelstrom *m, const char *line, size_t n)
{
	const struct gn_json_span message = gn_json_span_of(line, n);
	const struct gn_json_span body = gn_json_span_member(message, "body");
	const struct gn_json_span dest = gn_json_span_member(message, "dest");
	json_t *decoded = dest.text ? json_loadb(dest.text, dest.n, JSON_DECODE_ANY, NULL) : NULL;
	const char *to = json_string_value(decoded);
	const bool to_client = to && !strcmp(to, m->client);
	const uint32_t member = to && !to_client ? member_of(m, to) : GN_NONE;

	if (!to || !gn_json_span_is_object(body)) {
		atomic_fetch_add_explicit(&m->supervisor->own.slice->counters.messages_invalid, 1,
					  memory_order_relaxed);
		gn_supervisor_log(m->supervisor,
				  "a Maelstrom program must write only JSON messages "
				  "to standard output, found: %.*s",
				  (int)GN_MIN(n, (size_t)60), line);
	} else if (to_client) {
		handle_reply(m, body);
	} else if (member == GN_NONE) {
		reject(m, dest, body);
	} else if (member == own_member(m)) {
		queue_line(m, line, n);
	} else {
		send_to(m, member, line, n);
	}
	json_decref(decoded);
}

/* ---- from other nodes ---- */

static void on_message(struct gn_descriptor *d)
{
	struct gn_maelstrom *m = d->context;
	char text[MESSAGE_MAX + 1];
	ssize_t n;

	for (int i = 0; i < BATCH_MAX && (n = recv(d->fd, text, sizeof(text), MSG_DONTWAIT)) > 0; i++) {
		if (gn_json_span_is_object(gn_json_span_of(text, (size_t)n)) &&
		    !memchr(text, '\n', (size_t)n)) {
			atomic_fetch_add_explicit(&m->supervisor->own.slice->counters.messages_received, 1,
						  memory_order_relaxed);
			complete_topology(m);
			queue_line(m, text, (size_t)n);
			request_values(m);
		}
	}
}

/* Choose a client name. Maelstrom names its clients c1, c2 and so on, and programs may rely on that. */
static void name_client(struct gn_maelstrom *m)
{
	uint32_t n = 1;

	do
		snprintf(m->client, sizeof(m->client), "c%u", n++);
	while (member_of(m, m->client) != GN_NONE);
}

int gn_maelstrom_open(struct gn_supervisor *s, struct gn_maelstrom **ret, struct gn_err *err)
{
	struct gn_maelstrom *m = *ret = gn_alloc(1, sizeof(*m));

	m->supervisor = s;
	m->peer_socket = (struct gn_descriptor){ .fd = s->messages, .on_ready = on_message, .context = m };
	m->input = (struct gn_descriptor){ .fd = -1, .on_ready = write_input, .context = m };
	m->read = (struct gn_timer){ .on_expire = on_read_time, .context = m };
	m->names_are_ids = true;
	for (uint32_t i = 0; i < s->t->gossip.n_members; i++)
		m->names_are_ids &= number_in(name_of(s->t, i)) < s->t->gossip.n_members;
	name_client(m);
	return gn_descriptor_watch(&s->loop, &m->peer_socket, EPOLLIN) < 0
		       ? gn_fail(err, -ENOMEM, "cannot add the Maelstrom socket to the event loop")
		       : 0;
}
