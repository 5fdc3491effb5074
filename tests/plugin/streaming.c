/* SPDX-License-Identifier: MIT */
/*
 * A protocol plugin for the tests of streams. The origin of an event sends it
 * to all other members, who do not forward it. With `fault`, the origin then
 * violates one rule of the interface.
 *
 * The origin queues two copies for each member and cancels both. It queues one
 * copy again, and then an urgent notice that says whether backlog() and
 * cancel() returned the right numbers. A receiver rejects a notice of wrong
 * numbers, and a copy that arrives before its notice.
 */
#include <gossipnet/protocol.h>

enum { COPY = 1, NOTICE };
enum { FRAME = 20 }; /* bytes of the header of a message on a stream */
enum fault {
	NONE,
	ITSELF,
	STRANGER,
	UNKNOWN,
	KIND,
	EMPTY,
	LARGE,
	BACKLOG,
	CANCEL,
	UNASKED
};

static const char *const faults[] = { "none",	 "itself",  "stranger",
				      "unknown", "kind",    "empty",
				      "large",	 "backlog", "cancel",
				      "unasked", NULL };
static const struct gn_parameter parameters[] = {
	{ "fault", "the rule to violate", GN_PARAMETER_CHOICE, 0, 0, faults,
	  NONE },
};
static const char *const kinds[] = { "copy", "notice", NULL };

struct streaming {
	struct gn_rumors_head rumors;
	uint32_t event, length; /* of the event to be sent */
	bool noticed;
};

static void sizes(const struct gn_cluster *c, struct gn_sizes *ret)
{
	ret->head = sizeof(struct streaming);
	ret->body = gn_rumors_size(c, 0);
}

static void misbehave(const struct gn_cluster *c, const struct gn_input *in,
		      const struct gn_output *out)
{
	static const uint8_t data[GN_DATAGRAM_MAX + 1];
	struct gn_stream_message m = {
		.to = !in->self, .event = GN_NO_EVENT, .data = data, .size = 1
	};

	switch ((enum fault)c->parameters[0]) {
	case NONE:
		return;
	case ITSELF:
		m.to = in->self;
		break;
	case STRANGER:
		m.to = c->members;
		break;
	case UNKNOWN:
		m.event = in->event + 1; /* not published */
		break;
	case KIND:
		m.kind = 2;
		break;
	case EMPTY:
		m.size = 0;
		break;
	case LARGE:
		m.size = sizeof(data);
		break;
	case BACKLOG:
		out->backlog(out->host, c->members);
		return;
	case CANCEL:
		out->cancel(out->host, in->self, in->event);
		return;
	case UNASKED: /* a violation in a run without large events */
		break;
	}
	out->stream(out->host, &m);
}

static void send_to(struct gn_rumors t, const struct streaming *r,
		    const struct gn_input *in, const struct gn_output *out,
		    uint32_t to)
{
	const uint64_t bytes =
		FRAME + GN_WIRE_HEADER + GN_WIRE_RECORD_HEADER + r->length;
	struct gn_wire_writer w;

	gn_send_event(t, in, out, to, COPY, 0, r->event);
	gn_send_event(t, in, out, to, COPY, 0, r->event);
	const struct gn_stream_backlog queued = out->backlog(out->host, to);
	const uint32_t canceled = out->cancel(out->host, to, r->event);
	const bool right = queued.messages == 2 && queued.bytes == 2 * bytes &&
			   canceled == 2 && !out->backlog(out->host, to).bytes;

	gn_send_event(t, in, out, to, COPY, 0, r->event);
	gn_wire_begin(&w, NOTICE, right, 0, in->now);
	out->stream(out->host,
		    &(struct gn_stream_message){ .to = to,
						 .event = GN_NO_EVENT,
						 .data = w.data,
						 .size = w.size,
						 .kind = 1,
						 .urgent = true });
}

static int receive(struct gn_rumors t, struct streaming *r,
		   const struct gn_input *in, const struct gn_output *out)
{
	struct gn_wire_datagram d;
	struct gn_wire_record copy;

	if (gn_wire_read(t.cluster, in->data, in->size, &d) ||
	    !gn_wire_matches_stream(&d, in))
		return -1;
	if (d.kind == NOTICE && d.note) {
		r->noticed = true;
		return 0;
	}
	if (d.kind != COPY || !d.n_records || !in->length || !r->noticed)
		return -1;
	gn_wire_next(d.records, &copy);
	gn_take_record(t, in, out, &d, &copy);
	return 0;
}

static int step(const struct gn_cluster *c, void *head, void *body,
		const struct gn_input *in, const struct gn_output *out,
		uint64_t *deadline)
{
	struct streaming *r = head;
	const struct gn_rumors t = { c, &r->rumors, body, 0 };

	gn_rumors_settle(t, in->now);
	if (in->type == GN_DATAGRAM)
		return receive(t, r, in, out);
	if (in->type == GN_PUBLISH) {
		gn_take_publish(t, in, out);
		r->event = in->event;
		r->length = in->length;
		*deadline = gn_soon(c, in->now);
		misbehave(c, in, out);
	} else if (in->type == GN_TIMER && *deadline != GN_NO_DEADLINE) {
		for (uint32_t to = 0; to < c->members; to++) {
			if (to != in->self)
				send_to(t, r, in, out, to);
		}
		*deadline = GN_NO_DEADLINE;
	}
	return 0;
}

const struct gn_protocol gossipnet_protocol = {
	.abi = GN_PROTOCOL_ABI,
	.name = "streaming",
	.help = "the origin sends an event to all members over streams",
	.parameters = parameters,
	.n_parameters = 1,
	.sizes = sizes,
	.step = step,
	.streams = GN_STREAMS_IF_NEEDED,
	.message_kinds = kinds,
};
