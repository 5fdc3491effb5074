/* SPDX-License-Identifier: MIT */
#include "live/shaper/tunnel/endpoint.h"

enum { BATCHES_MAX = 16 };

struct gn_converted_time {
	gn_time from, to;
};

/* Return @to, the conversion of @from. A new estimate of the clock shifts times in the future a little, which
 * must not reorder the frames of a link. */
static gn_time keep_order(struct gn_converted_time *latest, gn_time from, gn_time to)
{
	if (from < latest->from)
		return to;
	*latest = (struct gn_converted_time){ from, GN_MAX(to, latest->to) };
	return latest->to;
}

/* ---- sending ---- */

void gn_tunnel_sender_init(struct gn_tunnel_sender *s, const struct gn_tunnels *t, uint32_t directions,
			   uint32_t lane)
{
	*s = (struct gn_tunnel_sender){ .tunnels = t,
					.packers = gn_alloc(t->n_machines, sizeof(*s->packers)),
					.pending = gn_alloc(t->n_machines, sizeof(*s->pending)),
					.latest = gn_alloc(directions, sizeof(*s->latest)),
					.offloads = gn_tunnel_socket_offloads(t) };
	for (uint32_t m = 0; m < t->n_machines; m++)
		gn_packer_init(&s->packers[m], t, m, lane, gn_now());
}

static struct gn_datagram_train finish_train(struct gn_tunnel_sender *s, uint32_t to)
{
	struct gn_packer *p = &s->packers[to];

	return (struct gn_datagram_train){ to, p->datagram_bytes, p->train, gn_packer_finish(p) };
}

void gn_tunnel_sender_add(struct gn_tunnel_sender *s, uint32_t to, const struct gn_frame *f, gn_time time)
{
	const struct gn_clock_estimate clock = gn_machine_clock_get(s->tunnels->clock);
	const gn_time common =
		keep_order(&s->latest[f->direction], time, gn_clock_to_coordinator(&clock, time));
	struct gn_packer *p = &s->packers[to];

	if (!p->sealed && !p->filled && f->size)
		s->pending[s->n_pending++] = to;
	for (uint32_t offset = 0; !gn_packer_add(p, f, common, time - f->entered, &offset);) {
		const struct gn_datagram_train train = finish_train(s, to);

		gn_tunnel_socket_send(s->tunnels, &train, 1, &s->offloads);
	}
}

void gn_tunnel_sender_flush(struct gn_tunnel_sender *s)
{
	struct gn_datagram_train trains[GN_TUNNEL_BATCH];

	while (s->n_pending) {
		uint32_t n = 0;

		while (n < GN_TUNNEL_BATCH && s->n_pending)
			trains[n++] = finish_train(s, s->pending[--s->n_pending]);
		gn_tunnel_socket_send(s->tunnels, trains, n, &s->offloads);
	}
}

/* ---- receiving ---- */

static void take_frame(void *receiver, struct gn_frame *f, gn_time common, gn_dur age)
{
	struct gn_tunnel_receiver *r = receiver;

	if (f->direction >= r->directions) {
		r->unpacker.opener.counters[f->origin - 1].forged++;
		free(f);
		return;
	}
	const gn_time time =
		keep_order(&r->latest[f->direction], common, gn_clock_to_agent(&r->clock, common));

	f->entered = time - age;
	f->received = r->arrived;
	r->take(r->context, f, time);
}

static void take_datagram(void *receiver, uint8_t *data, size_t size, gn_time arrived)
{
	struct gn_tunnel_receiver *r = receiver;

	r->arrived = arrived;
	gn_unpack(&r->unpacker, data, size);
}

void gn_tunnel_receiver_init(struct gn_tunnel_receiver *r, const struct gn_tunnels *t, uint32_t directions,
			     struct gn_tunnel_counters *counters)
{
	r->unpacker = (struct gn_unpacker){ .take = take_frame, .context = r };
	r->reader.handle = take_datagram;
	r->reader.context = r;
	r->directions = directions;
	r->latest = gn_alloc(directions, sizeof(*r->latest));
	gn_unpacker_init(&r->unpacker, t, counters);
}

void gn_tunnel_receive(struct gn_tunnel_receiver *r)
{
	const struct gn_tunnels *t = r->unpacker.opener.tunnels;

	r->clock = gn_machine_clock_get(t->clock);
	for (int i = 0; i < BATCHES_MAX && gn_tunnel_socket_read(t, &r->reader); i++)
		;
}
