/* SPDX-License-Identifier: MIT */
/*
 * plumtree: epidemic broadcast trees (Leitao, Pereira and Rodrigues, SRDS 2007).
 *
 * Each member has a few peers, its view, and each peer is eager or lazy. A member pushes an event to its
 * eager peers at once and announces it to the lazy ones in its next round (IHAVE). Initially all peers are
 * eager, so the first event floods the graph. A duplicate is answered with PRUNE, which makes the link
 * lazy at both ends. The remaining eager links form a tree, on which an event costs n - 1 pushes. If an
 * announced event does not arrive within graft_timeout rounds, the member fetches it from a peer that
 * announced it (GRAFT). That link becomes eager, which repairs the tree.
 *
 * With `overlay: full`, the view consists of view / 2 rings through all members, in orders derived from
 * the cluster's seed. It is symmetric and connected, and needs no messages to set up. Otherwise the view
 * is the member's peers in the overlay.
 *
 * The paper assumes lossless TCP links. Here, each end of a link waits for evidence that the other end has
 * an event: a push, a PRUNE or an IHAVE, which therefore also acknowledges a push. Without such evidence,
 * a member repeats its IHAVE and requests an answer, so every loss is eventually repaired. Without loss, a
 * tree link carries one push and one IHAVE per event, and any other link two IHAVEs. The lazy interval is
 * the period. The tree is not optimized for other origins, and the view is static.
 *
 * A link changes state as soon as a datagram arrives, and the first announcement decides which peer is
 * asked. The order of simultaneous inputs therefore affects the redundant traffic and, under loss, which
 * peer makes a repair.
 *
 * In a run with large payloads, all messages travel over streams, and the control messages are urgent. A
 * transfer can then take many rounds, so four more rules keep a slow copy from being taken for a lost one:
 *
 * - A member waits graft_timeout transfer times longer before each GRAFT. The transfer time is that of its
 *   latest large copy, or a longer one that the announcer of a missing event reports.
 * - A member sends a peer at most one copy of an event, unless the stream fails.
 * - An IHAVE is repeated only to a peer whose queue is empty, so it never overtakes the copy.
 * - A queued copy is canceled when the peer turns out to have the event.
 */
#include "gossipnet/protocol.h"

enum { VIEW, GRAFT_TIMEOUT };

#define VIEW_MAX    64
#define TIMEOUT_MAX 200

static const struct gn_parameter parameters[] = {
	[VIEW] = { "view", "number of peers of each member with overlay: full; must be even",
		   GN_PARAMETER_WHOLE, 2, VIEW_MAX, NULL, 6 },
	[GRAFT_TIMEOUT] = { "graft_timeout", "rounds to wait for an announced event before requesting it",
			    GN_PARAMETER_WHOLE, 1, TIMEOUT_MAX, NULL, 2 },
};

/* Datagram kinds. IHAVE and GRAFT list events in a digest, whose set bits are the events that the sender
 * has (IHAVE) or does not want (GRAFT). The number of a PRUNE is the duplicated event, and
 * that of an IHAVE on a stream is the sender's transfer time. */
enum { PUSH = 1, IHAVE, GRAFT, PRUNE };
static const char *const message_kinds[] = { "message", "ihave", "graft", "prune", NULL }; /* from PUSH on */
enum { WANTS_ANSWER = 1 }; /* note of an IHAVE that requests an answer */

/* A slot is a peer's index in the view. */
#define NO_SLOT	  UINT16_MAX
#define SLOTS_MAX UINT16_MAX

struct head {
	struct gn_rumors_head rumors;
	uint32_t work;	  /* first event in the work list + 1, or 0 */
	uint32_t to_push; /* first event to push + 1, or 0 */
	uint64_t push;	  /* time of the next push, or GN_NO_DEADLINE */
	uint64_t round;	  /* time of the next round; in the past while there is no work */
};

/* The shared memory. */
struct layout {
	uint32_t slots;			/* size of the largest view */
	uint32_t words;			/* words in a bitmap of slots */
	uint32_t view_size, event_size; /* bytes before the rumor table, and bytes of a struct event */
};

/* The phase of an event at a member. Events in all phases except UNHEARD and OVER are in the work list. */
enum phase {
	UNHEARD,
	MISSING,   /* announced by a peer, but not received */
	LEARNED,   /* to be pushed */
	PUSHED,	   /* pushed, and still to be announced */
	ANNOUNCED, /* waiting until all peers are known to have the event */
	OVER,
};

struct event {
	uint32_t next; /* next event in the work list + 1, or 0 */
	union {
		uint32_t next_push; /* if LEARNED: next event to push + 1, or 0 */
		uint32_t waited;    /* if MISSING: rounds allowed so far for a transfer over a stream */
	};
	uint16_t slot; /* if MISSING, the peer to ask; otherwise the sender, or NO_SLOT */
	uint8_t phase;
	uint8_t wait; /* rounds until the next action */
	/* Bitmaps of slots: peers notified by this member, peers known to have the event and, only with
	 * streams, peers to which a copy is queued or has been sent. */
	uint32_t map[];
};

/* The context of one step. */
struct member {
	struct gn_rumors t;
	struct head *head;
	const struct gn_input *in;
	const struct gn_output *out;
	uint32_t words;
	const uint32_t *view; /* sorted; a duplicated peer counts once */
	uint32_t slots;
	uint32_t *eager; /* bit map of slots */
	uint8_t *events; /* the first struct event in the rumor table */
};

/* ---- memory ---- */

static uint32_t largest_view(const struct gn_cluster *c)
{
	uint32_t most = 1;

	if (!c->peers)
		return (uint32_t)c->parameters[VIEW];
	for (uint32_t m = 0; m < c->members; m++) {
		uint32_t n = c->first_peer[m + 1] - c->first_peer[m];

		most = n > most ? n : most;
	}
	return most;
}

/* A member's body holds the eager bitmap, the view unless there is an overlay, and the rumor table. With
 * streams, the arrival times of the slots and the transfer time directly precede the table. */
static struct layout layout_of(const struct gn_cluster *c)
{
	const uint32_t slots = largest_view(c), words = (slots + 31) / 32;

	return (struct layout){
		.slots = slots,
		.words = words,
		.view_size =
			(4 * (words + (c->peers ? 0 : slots) + (c->streams ? slots + 1 : 0)) + 7) / 8 * 8,
		.event_size = (uint32_t)sizeof(struct event) + (c->streams ? 12 : 8) * words,
	};
}

static void sizes(const struct gn_cluster *c, struct gn_sizes *ret)
{
	const struct layout s = layout_of(c);

	*ret = (struct gn_sizes){
		.head = sizeof(struct head),
		.body = s.view_size + gn_rumors_size(c, s.event_size),
		.shared = sizeof(struct layout),
	};
}

static const char *prepare(const struct gn_cluster *c, void *shared)
{
	const struct layout s = layout_of(c);

	if (c->avoid_last)
		return "the key `memory` does not apply, because plumtree sends "
		       "to all peers of its view; remove it";
	if (c->parameters[VIEW] % 2)
		return "`view` must be even, because the view consists of "
		       "rings that give each member two peers";
	if (s.slots > SLOTS_MAX)
		return "a member has more than 65535 peers; choose another overlay";
	*(struct layout *)shared = s;
	return NULL;
}

static struct member member(const struct gn_cluster *c, void *head, void *body, const struct gn_input *in,
			    const struct gn_output *out)
{
	const struct layout *s = c->shared;
	uint32_t *own = body;
	struct member m = {
		.t = { .cluster = c,
		       .head = &((struct head *)head)->rumors,
		       .body = (uint8_t *)body + s->view_size,
		       .extra = s->event_size },
		.head = head,
		.in = in,
		.out = out,
		.words = s->words,
		.eager = own,
	};

	m.events = gn_rumors_extra(m.t, 0);
	if (c->peers) {
		m.view = c->peers + c->first_peer[in->self];
		m.slots = c->first_peer[in->self + 1] - c->first_peer[in->self];
	} else {
		m.view = own + s->words;
		m.slots = s->slots;
	}
	return m;
}

static struct event *event_at(const struct member *m, uint32_t event)
{
	return (void *)(m->events + (size_t)event * m->t.extra);
}

/* Return the address of the member's transfer time, in whole periods. It exists only with streams. */
static uint32_t *transfer_time(const struct member *m)
{
	return (uint32_t *)(void *)m->t.body - 1;
}

/* Return the address of the time, in periods modulo 2^32, at which the latest large copy came from @slot. */
static uint32_t *arrival_time(const struct member *m, uint32_t slot)
{
	return transfer_time(m) - 1 - slot;
}

/* ---- bit maps and slots ---- */

static bool is_set(const uint32_t *map, uint32_t slot)
{
	return map[slot / 32] >> slot % 32 & 1;
}

static void set(uint32_t *map, uint32_t slot)
{
	map[slot / 32] |= UINT32_C(1) << slot % 32;
}

static void clear(uint32_t *map, uint32_t slot)
{
	map[slot / 32] &= ~(UINT32_C(1) << slot % 32);
}

static uint32_t *notified(struct event *e)
{
	return e->map;
}

static uint32_t *has(const struct member *m, struct event *e)
{
	return e->map + m->words;
}

static uint32_t *copied(const struct member *m, struct event *e)
{
	return e->map + 2 * (size_t)m->words;
}

/* Return true if the slot duplicates the previous peer; only the first of such slots is used. */
static bool repeats(const struct member *m, uint32_t slot)
{
	return slot && m->view[slot] == m->view[slot - 1];
}

/* Return the first slot of a peer, or NO_SLOT. */
static uint32_t slot_of(const struct member *m, uint32_t peer)
{
	uint32_t low = 0, high = m->slots;

	while (low < high) {
		uint32_t middle = low + (high - low) / 2;

		if (m->view[middle] < peer)
			low = middle + 1;
		else
			high = middle;
	}
	return low < m->slots && m->view[low] == peer ? low : NO_SLOT;
}

/* ---- the view ---- */

/* Insert a peer into the sorted @view of @n peers. */
static void add_peer(uint32_t *view, uint32_t n, uint32_t peer)
{
	for (; n && view[n - 1] > peer; n--)
		view[n] = view[n - 1];
	view[n] = peer;
}

/* Fill the view, stored after the eager bitmap, with the member's neighbors on the rings. */
static void make_view(const struct member *m)
{
	const uint32_t n = m->t.cluster->members;

	for (uint32_t i = 0; i < m->slots; i += 2) {
		const struct gn_permutation ring = gn_permutation(n, gn_hash(m->t.cluster->seed, i));
		const uint64_t place = gn_permute(&ring, m->in->self);

		add_peer(m->eager + m->words, i, gn_permute_back(&ring, (uint32_t)((place + 1) % n)));
		add_peer(m->eager + m->words, i + 1, gn_permute_back(&ring, (uint32_t)((place + n - 1) % n)));
	}
}

static void start(const struct member *m)
{
	if (!m->t.cluster->peers)
		make_view(m);
	for (uint32_t s = 0; s < m->slots; s++) {
		if (!repeats(m, s))
			set(m->eager, s);
	}
	m->head->push = GN_NO_DEADLINE;
	m->head->round = gn_first_round(m->t.cluster, m->in);
}

/* ---- the work list ---- */

/* Advance to the next future round, skipping those that passed while the member was idle or the host was
 * late. */
static void advance(struct member *m)
{
	while (m->head->round <= m->in->now)
		m->head->round = gn_next_round(m->t.cluster, m->in, m->head->round);
}

static void begin_work(struct member *m, uint32_t event)
{
	if (!m->head->work)
		advance(m);
	event_at(m, event)->next = m->head->work;
	m->head->work = event + 1;
}

static void learned(struct member *m, uint32_t event, uint32_t slot)
{
	struct event *e = event_at(m, event);

	if (e->phase == UNHEARD)
		begin_work(m, event);
	e->phase = LEARNED;
	e->slot = (uint16_t)slot;
	e->next_push = m->head->to_push;
	m->head->to_push = event + 1;
	if (m->head->push == GN_NO_DEADLINE)
		m->head->push = gn_soon(m->t.cluster, m->in->now);
}

/* ---- sending ---- */

static void send_control(const struct member *m, uint32_t slot, uint8_t kind, const struct gn_wire_writer *w)
{
	if (m->t.cluster->streams)
		m->out->stream(m->out->host, &(struct gn_stream_message){
						     .to = m->view[slot],
						     .event = GN_NO_EVENT,
						     .data = w->data,
						     .size = w->size,
						     .kind = (uint8_t)(kind - PUSH),
						     .urgent = true,
					     });
	else
		m->out->send(m->out->host, m->view[slot], w->data, w->size);
}

static void send_copy(const struct member *m, uint32_t slot, uint32_t event)
{
	if (m->t.cluster->streams) {
		uint32_t *map = copied(m, event_at(m, event));

		if (is_set(map, slot))
			return;
		set(map, slot);
	}
	gn_send_event(m->t, m->in, m->out, m->view[slot], PUSH, 0, event);
}

/* ---- streams ---- */

static bool has_backlog(const struct member *m, uint32_t slot)
{
	return m->t.cluster->streams && m->out->backlog(m->out->host, m->view[slot]).messages;
}

static void cancel_copy(const struct member *m, uint32_t slot, uint32_t event)
{
	uint32_t *map = copied(m, event_at(m, event));

	if (is_set(map, slot) && m->out->cancel(m->out->host, m->view[slot], event))
		clear(map, slot);
}

/* Measure the transfer of the large copy @d. The wait behind the sender's previous copy does not count,
 * because it would make the timeouts grow with the length of a burst. */
static void time_transfer(const struct member *m, const struct gn_wire_datagram *d, uint32_t slot)
{
	const uint64_t periods = m->in->now > d->sent ? (m->in->now - d->sent) / m->t.cluster->period : 0;
	const uint32_t now = (uint32_t)(m->in->now / m->t.cluster->period),
		       gap = now - *arrival_time(m, slot);

	*transfer_time(m) = periods < gap ? (uint32_t)periods : gap;
	*arrival_time(m, slot) = now;
}

/* Return true if the event is missing, but a copy may still be on its way over a stream. */
static bool may_be_in_transfer(const struct member *m, const struct event *e)
{
	const struct gn_cluster *c = m->t.cluster;

	return c->streams && e->phase == MISSING &&
	       e->waited / c->parameters[GRAFT_TIMEOUT] < *transfer_time(m);
}

/* The link of a failed stream becomes lazy. The events that the peer has not acknowledged are announced
 * again in any case, and the peer may then fetch them. */
static void disconnected(const struct member *m)
{
	const uint32_t slot = slot_of(m, m->in->from);

	if (slot == NO_SLOT)
		return;
	clear(m->eager, slot);
	for (uint32_t next = m->head->work; next; next = event_at(m, next - 1)->next)
		clear(copied(m, event_at(m, next - 1)), slot);
}

/* ---- eager ---- */

static void send_prune(struct member *m, uint32_t slot, uint32_t event)
{
	struct gn_wire_writer w;

	clear(m->eager, slot);
	set(notified(event_at(m, event)), slot);
	gn_wire_begin(&w, PRUNE, 0, event, m->in->now);
	send_control(m, slot, PRUNE, &w);
}

/* The link that delivered the event becomes eager, in case it was grafted. Of several simultaneous copies,
 * only one link stays eager. */
static void push(struct member *m, uint32_t event)
{
	struct event *e = event_at(m, event);

	if (e->slot != NO_SLOT)
		set(m->eager, e->slot);
	for (uint32_t s = 0; s < m->slots; s++) {
		if (s == e->slot || !is_set(m->eager, s))
			continue;
		if (is_set(has(m, e), s)) {
			send_prune(m, s, event);
			continue;
		}
		send_copy(m, s, event);
		set(notified(e), s);
	}
	e->phase = PUSHED;
	e->wait = 1;
}

static void push_learned(struct member *m)
{
	uint32_t left = GN_STEP_DATAGRAMS_MAX / 2; /* leaves room for a round in the same step */
	uint32_t *at = &m->head->to_push;

	while (*at && left >= m->slots) {
		const uint32_t event = *at - 1;
		struct event *e = event_at(m, event);

		if (!gn_rumors_is_settled(m->t, event)) {
			at = &e->next_push;
			continue;
		}
		*at = e->next_push;
		left -= m->slots;
		push(m, event);
	}
	m->head->push = m->head->to_push ? gn_soon(m->t.cluster, m->in->now) : GN_NO_DEADLINE;
}

static void receive_push(struct member *m, struct gn_wire_datagram *d, uint32_t slot)
{
	for (uint32_t i = 0; i < d->n_records; i++) {
		struct gn_wire_record copy;

		d->records = gn_wire_next(d->records, &copy);
		const bool is_new = gn_take_record(m->t, m->in, m->out, d, &copy);
		struct event *e = event_at(m, copy.event);

		set(has(m, e), slot);
		if (m->t.cluster->streams) {
			cancel_copy(m, slot, copy.event);
			if (m->in->length)
				time_transfer(m, d, slot);
		}
		if (is_new)
			learned(m, copy.event, slot);
		else if (!gn_rumors_is_settled(m->t, copy.event))
			e->slot = (uint16_t)(slot < e->slot ? slot : e->slot);
		else if (slot != e->slot) /* not a duplicate made by the network */
			send_prune(m, slot, copy.event);
	}
}

static void receive_prune(struct member *m, const struct gn_wire_datagram *d, uint32_t slot)
{
	clear(m->eager, slot);
	set(has(m, event_at(m, d->number)), slot);
	/* Copies of other events stay queued, because concurrent events can prune all links of a member. */
	if (m->t.cluster->streams)
		cancel_copy(m, slot, d->number);
}

/* ---- lazy ---- */

/* Build a digest in @map of the events that @belongs selects for a peer, covering at most
 * GN_WIRE_DIGEST_BITS from the lowest. Return: false if there are none. */
static bool list(const struct member *m, uint32_t slot,
		 bool (*belongs)(const struct member *m, struct event *e, uint32_t slot), uint8_t *map,
		 struct gn_wire_digest *ret)
{
	uint32_t base = UINT32_MAX, last = 0;

	for (uint32_t next = m->head->work; next; next = event_at(m, next - 1)->next) {
		if (next - 1 < base && belongs(m, event_at(m, next - 1), slot))
			base = next - 1;
	}
	if (base == UINT32_MAX)
		return false;
	base -= base % 8;
	for (uint32_t i = 0; i < GN_WIRE_DIGEST_BITS / 8; i++)
		map[i] = 0;
	for (uint32_t next = m->head->work; next; next = event_at(m, next - 1)->next) {
		const uint32_t bit = next - 1 - base;

		if (next <= base || bit >= GN_WIRE_DIGEST_BITS || !belongs(m, event_at(m, next - 1), slot))
			continue;
		map[bit / 8] |= (uint8_t)(1u << bit % 8);
		last = bit > last ? bit : last;
	}
	*ret = (struct gn_wire_digest){ .base = base, .bits = last + 1, .map = map };
	return true;
}

static bool is_listed(const struct gn_wire_digest *d, uint32_t bit)
{
	return bit < d->bits && d->map[bit / 8] >> bit % 8 & 1;
}

static void send_list(struct member *m, uint32_t slot, uint8_t kind, uint8_t note,
		      const struct gn_wire_digest *d)
{
	struct gn_wire_writer w;

	gn_wire_begin(&w, kind, note, m->t.cluster->streams && kind == IHAVE ? *transfer_time(m) : 0,
		      m->in->now);
	gn_wire_put_digest(&w, d);
	send_control(m, slot, kind, &w);
}

static bool is_to_be_announced(const struct member *m, struct event *e, uint32_t slot)
{
	if (e->wait)
		return false;
	return e->phase == PUSHED
		       ? !is_set(notified(e), slot)
		       : e->phase == ANNOUNCED && !is_set(has(m, e), slot) && !has_backlog(m, slot);
}

static void announce(struct member *m, uint32_t slot)
{
	uint8_t map[GN_WIRE_DIGEST_BITS / 8], note = 0;
	struct gn_wire_digest d;

	if (!list(m, slot, is_to_be_announced, map, &d))
		return;
	for (uint32_t bit = 0; bit < d.bits; bit++) {
		if (!is_listed(&d, bit))
			continue;
		struct event *e = event_at(m, d.base + bit);

		set(notified(e), slot);
		if (e->phase == ANNOUNCED)
			note = WANTS_ANSWER;
	}
	send_list(m, slot, IHAVE, note, &d);
}

static void note_announcement(struct member *m, uint32_t event, uint32_t slot)
{
	struct event *e = event_at(m, event);

	set(has(m, e), slot);
	if (e->phase != UNHEARD)
		return;
	begin_work(m, event);
	e->phase = MISSING;
	e->slot = (uint16_t)slot;
	/* A round that is due at this very instant does not count, whether or not it has already run. */
	e->wait = (uint8_t)(m->t.cluster->parameters[GRAFT_TIMEOUT] + (m->head->round <= m->in->now));
}

static void receive_ihave(struct member *m, const struct gn_wire_datagram *d, uint32_t slot)
{
	uint8_t map[GN_WIRE_DIGEST_BITS / 8] = { 0 };
	const struct gn_wire_digest ours = { .base = d->digest.base, .bits = d->digest.bits, .map = map };
	bool any = false;

	for (uint32_t bit = 0; bit < d->digest.bits; bit++) {
		const uint32_t event = d->digest.base + bit;

		if (!is_listed(&d->digest, bit))
			continue;
		note_announcement(m, event, slot);
		if (m->t.cluster->streams) {
			cancel_copy(m, slot, event);
			if (event_at(m, event)->phase == MISSING && d->number > *transfer_time(m))
				*transfer_time(m) = d->number;
		}
		if (d->note != WANTS_ANSWER || !gn_rumors_is_settled(m->t, event))
			continue;
		map[bit / 8] |= (uint8_t)(1u << bit % 8);
		set(notified(event_at(m, event)), slot);
		any = true;
	}
	if (any)
		send_list(m, slot, IHAVE, 0, &ours);
}

/* ---- grafts ---- */

static bool is_to_be_grafted(const struct member *m, struct event *e, uint32_t slot)
{
	(void)m;
	return e->phase == MISSING && !e->wait && e->slot == slot;
}

static void graft(struct member *m, uint32_t slot)
{
	uint8_t map[GN_WIRE_DIGEST_BITS / 8];
	struct gn_wire_digest d;

	if (!list(m, slot, is_to_be_grafted, map, &d))
		return;
	for (uint32_t i = 0; i < sizeof(map); i++)
		map[i] = (uint8_t)~map[i];
	send_list(m, slot, GRAFT, 0, &d);
}

static void receive_graft(struct member *m, const struct gn_wire_datagram *d, uint32_t slot)
{
	const struct gn_message wanted = {
		.to = m->in->from,
		.kind = PUSH,
		.events = true,
		.asked = &d->digest,
	};

	set(m->eager, slot);
	if (!m->t.cluster->streams) {
		gn_send_message(m->t, m->in, m->out, &wanted);
		return;
	}
	for (uint32_t bit = 0; bit < d->digest.bits; bit++) {
		if (!is_listed(&d->digest, bit) && gn_rumors_is_settled(m->t, d->digest.base + bit))
			send_copy(m, slot, d->digest.base + bit);
	}
}

/* Return the next peer, in round-robin order, that is known to have the event. */
static uint16_t next_to_ask(const struct member *m, struct event *e)
{
	uint32_t slot = e->slot;

	do
		slot = (slot + 1) % m->slots;
	while (!is_set(has(m, e), slot));
	return (uint16_t)slot;
}

/* ---- rounds ---- */

static bool all_set(const struct member *m, const uint32_t *map)
{
	for (uint32_t s = 0; s < m->slots; s++) {
		if (!repeats(m, s) && !is_set(map, s))
			return false;
	}
	return true;
}

/* Advance an event's phase after a round. */
static void proceed(const struct member *m, struct event *e)
{
	const uint8_t timeout = (uint8_t)m->t.cluster->parameters[GRAFT_TIMEOUT];

	switch ((enum phase)e->phase) {
	case MISSING:
		if (!e->wait) {
			e->slot = next_to_ask(m, e);
			e->wait = (uint8_t)((timeout + 1) / 2);
			e->waited = 0;
		}
		break;
	case PUSHED:
	case ANNOUNCED:
		if (all_set(m, notified(e)))
			e->phase = all_set(m, has(m, e)) ? OVER : ANNOUNCED;
		/* Long enough for a peer to fetch the event and acknowledge it. */
		if (!e->wait)
			e->wait = (uint8_t)(timeout + 1);
		break;
	case UNHEARD:
	case LEARNED:
	case OVER:
		break;
	}
}

static void act(struct member *m)
{
	uint32_t *at = &m->head->work;

	for (uint32_t next = *at; next; next = event_at(m, next - 1)->next) {
		struct event *e = event_at(m, next - 1);

		if (may_be_in_transfer(m, e))
			e->waited++;
		else if (e->wait)
			e->wait--;
	}
	for (uint32_t s = 0; s < m->slots; s++) {
		if (repeats(m, s))
			continue;
		announce(m, s);
		graft(m, s);
	}
	while (*at) {
		struct event *e = event_at(m, *at - 1);

		proceed(m, e);
		if (e->phase == OVER)
			*at = e->next;
		else
			at = &e->next;
	}
	advance(m);
}

/* ---- inputs ---- */

static bool is_valid(const struct gn_cluster *c, const struct gn_wire_datagram *d)
{
	const bool is_list = d->has_digest && !d->digest.end && !d->n_records;

	switch (d->kind) {
	case PUSH:
		return !d->note && !d->has_digest && d->n_records;
	case IHAVE:
		return (d->note == 0 || d->note == WANTS_ANSWER) && is_list;
	case GRAFT:
		return !d->note && is_list;
	case PRUNE:
		return !d->note && !d->has_digest && !d->n_records && d->number < c->max_events;
	}
	return false;
}

static int receive(struct member *m)
{
	const struct gn_cluster *c = m->t.cluster;
	const uint32_t slot = slot_of(m, m->in->from);
	struct gn_wire_datagram d;

	if (slot == NO_SLOT || gn_wire_read(c, m->in->data, m->in->size, &d) || !is_valid(c, &d))
		return -1;
	if (c->streams && !gn_wire_matches_stream(&d, m->in))
		return -1;
	gn_rumors_settle(m->t, m->in->now);
	switch (d.kind) {
	case PUSH:
		receive_push(m, &d, slot);
		break;
	case IHAVE:
		receive_ihave(m, &d, slot);
		break;
	case GRAFT:
		receive_graft(m, &d, slot);
		break;
	case PRUNE:
		receive_prune(m, &d, slot);
		break;
	}
	return 0;
}

static int publish(struct member *m)
{
	const struct gn_input *in = m->in;
	const bool is_new = in->event < m->t.cluster->max_events && !gn_rumors_knows(m->t, in->event);

	gn_rumors_settle(m->t, in->now);
	if (gn_take_publish(m->t, in, m->out))
		return -1;
	if (is_new)
		learned(m, in->event, NO_SLOT);
	return 0;
}

static int step(const struct gn_cluster *c, void *head, void *body, const struct gn_input *in,
		const struct gn_output *out, uint64_t *deadline)
{
	struct member m = member(c, head, body, in, out);
	struct head *h = head;
	int r = 0;

	switch (in->type) {
	case GN_START:
		start(&m);
		break;
	case GN_TIMER:
		gn_rumors_settle(m.t, in->now);
		if (h->push <= in->now)
			push_learned(&m);
		if (h->work && h->round <= in->now)
			act(&m);
		break;
	case GN_DATAGRAM:
		r = receive(&m);
		break;
	case GN_PUBLISH:
		r = publish(&m);
		break;
	default:
		if (in->type == GN_DISCONNECTED)
			disconnected(&m);
	}
	*deadline = h->work && h->round < h->push ? h->round : h->push;
	return r;
}

const struct gn_protocol gn_plumtree = {
	.abi = GN_PROTOCOL_ABI,
	.name = "plumtree",
	.help = "eager push on a tree that forms itself, lazy announcements, graft and prune",
	.parameters = parameters,
	.n_parameters = sizeof(parameters) / sizeof(parameters[0]),
	.endless = true,
	.sizes = sizes,
	.prepare = prepare,
	.step = step,
	.streams = GN_STREAMS_IF_NEEDED,
	.message_kinds = message_kinds,
};
