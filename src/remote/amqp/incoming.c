/* SPDX-License-Identifier: MIT */
/* Assembles an incoming message from its method, header and body frames (AMQP 0-9-1, section 4.2.6). */
#include "remote/amqp/connection.h"

#define BODY_MAX (512u << 20) /* upper bound of RabbitMQ's max_message_size */

void gn_amqp_delivery_done(struct gn_amqp_delivery *d)
{
	const struct gn_amqp_message *m = &d->message;
	const char *owned[] = { m->exchange,	     m->routing_key,	m->type,
				m->reply_to,	     m->correlation_id, m->content_type,
				m->content_encoding, m->success,	m->body };

	for (size_t i = 0; i < GN_ARRAY_LEN(owned); i++)
		free((char *)owned[i]);
	*d = (struct gn_amqp_delivery){ 0 };
}

void gn_amqp_incoming_free(struct gn_amqp_incoming *in)
{
	for (struct gn_amqp_incoming *next; in; in = next) {
		next = in->next;
		gn_amqp_delivery_done(&in->delivery);
		free(in);
	}
}

static const char *copy(amqp_bytes_t text)
{
	return gn_strndup(text.len ? text.bytes : "", text.len);
}

static void copy_routing(struct gn_amqp_delivery *d, uint64_t tag, bool redelivered, amqp_bytes_t exchange,
			 amqp_bytes_t key)
{
	d->tag = tag;
	d->redeliveries = redelivered;
	d->message.exchange = copy(exchange);
	d->message.routing_key = copy(key);
}

static int begin(struct gn_broker *b, amqp_channel_t channel, const amqp_method_t *method)
{
	struct gn_amqp_incoming *in = b->c.partial[channel] = gn_alloc(1, sizeof(*in));
	const amqp_basic_deliver_t *sent = method->decoded;
	const amqp_basic_get_ok_t *got = method->decoded;

	in->method = method->id;
	in->delivery.connection = b->n_connections;
	in->delivery.channel = channel;
	if (method->id == AMQP_BASIC_DELIVER_METHOD)
		copy_routing(&in->delivery, sent->delivery_tag, sent->redelivered, sent->exchange,
			     sent->routing_key);
	if (method->id == AMQP_BASIC_GET_OK_METHOD)
		copy_routing(&in->delivery, got->delivery_tag, got->redelivered, got->exchange,
			     got->routing_key);
	return 0;
}

/* Return the header @name if it has the type @kind, or NULL. */
static const amqp_field_value_t *field(const amqp_basic_properties_t *p, const char *name, uint8_t kind)
{
	for (int i = 0; p->_flags & AMQP_BASIC_HEADERS_FLAG && i < p->headers.num_entries; i++) {
		const amqp_table_entry_t *e = &p->headers.entries[i];

		if (e->value.kind == kind && e->key.len == strlen(name) && gn_amqp_contains(e->key, name))
			return &e->value;
	}
	return NULL;
}

static void copy_properties(struct gn_amqp_delivery *d, const amqp_basic_properties_t *p)
{
	const amqp_field_value_t *count = field(p, "x-delivery-count", AMQP_FIELD_KIND_I64);
	const amqp_field_value_t *success = field(p, "success", AMQP_FIELD_KIND_UTF8);
	struct gn_amqp_message *m = &d->message;

	if (d->redeliveries && count && count->value.i64 > 0)
		d->redeliveries = (uint32_t)GN_MIN(count->value.i64, INT32_MAX);
	m->persistent =
		p->_flags & AMQP_BASIC_DELIVERY_MODE_FLAG && p->delivery_mode == AMQP_DELIVERY_PERSISTENT;
#define TAKE(name, flag) m->name = p->_flags & (flag) ? copy(p->name) : NULL;
	GN_AMQP_STRING_PROPERTIES(TAKE)
	m->success = success ? copy(success->value.bytes) : NULL;
}

static int read_header(struct gn_amqp_delivery *d, const amqp_frame_t *frame)
{
	if (d->message.body || frame->payload.properties.class_id != AMQP_BASIC_CLASS ||
	    frame->payload.properties.body_size > BODY_MAX)
		return -EPROTO;
	d->message.n = (size_t)frame->payload.properties.body_size;
	d->message.body = calloc(d->message.n + 1, 1);
	copy_properties(d, frame->payload.properties.decoded);
	return d->message.body ? 0 : -ENOMEM;
}

static int append_fragment(struct gn_amqp_incoming *in, const amqp_frame_t *frame)
{
	const struct gn_amqp_message *m = &in->delivery.message;
	const amqp_bytes_t fragment = frame->payload.body_fragment;

	if (frame->frame_type != AMQP_FRAME_BODY || !m->body || fragment.len > m->n - in->filled)
		return -EPROTO;
	memcpy((char *)m->body + in->filled, fragment.bytes, fragment.len);
	in->filled += fragment.len;
	return 0;
}

static void finish(struct gn_amqp_connection *c, struct gn_amqp_incoming *in)
{
	if (in->method == AMQP_BASIC_DELIVER_METHOD) {
		*(c->first ? &c->last->next : &c->first) = in;
		c->last = in;
	} else if (in->method == AMQP_BASIC_GET_OK_METHOD) {
		in->next = c->got;
		c->got = in;
		c->n_held++;
		c->answer = (amqp_method_t){ .id = in->method };
	} else {
		c->returned = true;
		gn_amqp_incoming_free(in);
	}
}

int gn_amqp_assemble(struct gn_broker *b, const amqp_frame_t *frame)
{
	struct gn_amqp_incoming *in = b->c.partial[frame->channel];

	if (frame->frame_type == AMQP_FRAME_METHOD)
		return in ? -EPROTO : begin(b, frame->channel, &frame->payload.method);
	if (!in)
		return -EPROTO;

	const int r = frame->frame_type == AMQP_FRAME_HEADER ? read_header(&in->delivery, frame)
							     : append_fragment(in, frame);

	b->c.progress = gn_now();
	if (!r && in->filled == in->delivery.message.n) {
		b->c.partial[frame->channel] = NULL;
		finish(&b->c, in);
	}
	return r;
}
