/* SPDX-License-Identifier: MIT */
/*
 * The membership state machine that swim and memberlist share. From a member's start to its departure, it
 * applies datagrams and suspicion timeouts to the member table, draws peers from that table, and piggybacks
 * the table's updates on the datagrams that it sends. Each update is sent a limited number of times: those
 * with the fewest transmissions first, and among equals the newest.
 *
 * In the member table, a higher incarnation number wins; within one incarnation, left overrides dead, dead
 * overrides suspected, and suspected overrides alive. Members that have received the same updates, in any
 * order, therefore have the same table.
 *
 * Two rules differ from SWIM, in which "dead" is final. A member that was wrongly declared dead, or that
 * restarts, returns with a higher incarnation. A death learned through an anti-entropy sync starts as a
 * suspicion, so that after a partition no member declares the living members of its own side dead.
 *
 * memberlist makes one exception to the order: a suspicion changes only a member that is believed alive,
 * whatever its incarnation.
 */
#include "proto/core/format.h"
#include "proto/membership/membership.h"
#include "util/heap.h"

/* ---- suspicion timeouts: a min-heap by expiry time; each subject's table entry stores its index ---- */

static inline struct gn_suspicion *suspicion_at(const struct gn_member *m, uint32_t place)
{
	return place < GN_INLINE_ENTRIES ? &m->own->suspicions[place]
					 : &m->suspicions[place - GN_INLINE_ENTRIES];
}

GN_DEFINE_HEAP(suspicions, struct gn_member *, struct gn_suspicion, *suspicion_at(h, (uint32_t)i),
	       a->expires < b->expires,
	       gn_entry_of(h, suspicions_at(h, i)->subject)->suspicion = (uint32_t)i + 1)

/* Store @s at heap index @index and sift it up or down. */
static void sift(struct gn_member *m, uint32_t index, struct gn_suspicion s)
{
	if (index && suspicion_at(m, (index - 1) / 2)->expires > s.expires)
		suspicions_up(m, index, s);
	else
		suspicions_down(m, m->own->n_suspicions, index, s);
}

static uint64_t multiply_q32(uint64_t value, uint64_t q32)
{
	return (uint64_t)((unsigned __int128)value * q32 >> 32);
}

static uint32_t cluster_size(const struct gn_member *m)
{
	return m->own->living + m->own->lingering;
}

/* Return the minimum timeout: suspicion_mult * max(1, log10 n) periods, for a cluster of size n. */
static uint64_t min_timeout(const struct gn_member *m)
{
	const uint64_t log10_of_2 = 1292913986; /* Q32 */
	const uint64_t scale = multiply_q32(gn_log2_q32(cluster_size(m) ? cluster_size(m) : 1), log10_of_2);

	return multiply_q32(m->config->suspicion_mult * m->config->clock.period,
			    scale > UINT64_C(1) << 32 ? scale : UINT64_C(1) << 32);
}

/* Return the number of confirmations to wait for; 0 if the cluster is too small to provide them. */
static uint32_t expected(const struct gn_member *m)
{
	return cluster_size(m) < m->config->confirmations + 2 ? 0 : m->config->confirmations;
}

/* The timeout shrinks logarithmically with the number of independent confirmations. */
static uint64_t timeout(const struct gn_member *m, const struct gn_suspicion *s)
{
	const uint32_t confirmations = s->n_accusers - 1, k = s->expected;
	const uint64_t longest = s->min_timeout * m->config->suspicion_max_mult;

	if (confirmations >= k)
		return s->min_timeout;
	const uint64_t fraction = (gn_log2_q32(confirmations + 1) << 16) / (gn_log2_q32(k + 1) >> 16);

	return longest - multiply_q32(longest - s->min_timeout, fraction);
}

static void suspicion_begin(struct gn_member *m, uint32_t subject, uint32_t from)
{
	struct gn_suspicion s = { .since = m->in->now,
				  .min_timeout = min_timeout(m),
				  .subject = subject,
				  .expected = expected(m),
				  .n_accusers = 1,
				  .accusers = { from } };

	s.expires = s.since + timeout(m, &s);
	sift(m, m->own->n_suspicions++, s);
}

/* Record that the member @from also suspects @subject, which shortens the time until @subject is declared
 * dead. Return: false if @from was already recorded or the timeout is already at its minimum. */
static bool suspicion_confirm(struct gn_member *m, uint32_t subject, uint32_t from)
{
	const uint32_t index = gn_entry_of(m, subject)->suspicion - 1;
	struct gn_suspicion s = *suspicion_at(m, index);

	if (s.n_accusers > s.expected)
		return false;
	for (uint32_t i = 0; i < s.n_accusers; i++) {
		if (s.accusers[i] == from)
			return false;
	}
	s.accusers[s.n_accusers++] = from;
	s.expires = s.since + timeout(m, &s);
	sift(m, index, s);
	return true;
}

static void suspicion_end(struct gn_member *m, uint32_t subject)
{
	const uint32_t index = gn_entry_of(m, subject)->suspicion - 1;

	gn_entry_of(m, subject)->suspicion = 0;
	if (index != --m->own->n_suspicions)
		sift(m, index, *suspicion_at(m, m->own->n_suspicions));
}

enum { ARGUMENT_SIZE = 8, UPDATES_MAX = (GN_DATAGRAM_MAX - GN_WIRE_HEADER - ARGUMENT_SIZE) / GN_UPDATE_SIZE };

/* ---- lists of pending updates ---- */

static void link_first(struct gn_member *m, struct gn_member_entry *e)
{
	uint32_t *first = &m->updates[e->transmits];

	e->next = *first;
	e->previous = 0;
	if (*first)
		gn_entry_of(m, *first - 1)->previous = e->subject + 1;
	*first = e->subject + 1;
	e->queued = true;
	m->own->n_updates++;
}

static void unlink_update(struct gn_member *m, struct gn_member_entry *e)
{
	if (e->previous)
		gn_entry_of(m, e->previous - 1)->next = e->next;
	else
		m->updates[e->transmits] = e->next;
	if (e->next)
		gn_entry_of(m, e->next - 1)->previous = e->previous;
	e->queued = false;
	m->own->n_updates--;
}

/* Queue the changed member table entry @e as an update to be piggybacked on outgoing datagrams. */
static void queue_update(struct gn_member *m, struct gn_member_entry *e)
{
	if (e->queued)
		unlink_update(m, e);
	e->transmits = 0;
	link_first(m, e);
}

/* ---- encoding ---- */

struct gn_member_update gn_read_update(const uint8_t *at)
{
	return (struct gn_member_update){
		.subject = get32(at),
		.incarnation = get32(at + 4),
		.from = get32(at + 8),
		.state = (enum gn_state)at[12],
	};
}

/* Return true if the @size bytes at @at are a sequence of valid membership updates. */
static bool updates_are_valid(const struct gn_cluster *c, const uint8_t *at, size_t size)
{
	if (size % GN_UPDATE_SIZE)
		return false;
	for (size_t i = 0; i < size; i += GN_UPDATE_SIZE) {
		const struct gn_member_update u = gn_read_update(at + i);

		if (u.subject >= c->members || u.from >= c->members || u.incarnation >= GN_INCARNATION_MAX ||
		    u.state > GN_LEFT)
			return false;
	}
	return true;
}

static size_t put_update(const struct gn_member *m, uint8_t *at, uint32_t subject)
{
	const struct gn_member_entry *e = gn_entry_of(m, subject);
	const struct gn_suspicion *s = e && e->suspicion ? suspicion_at(m, e->suspicion - 1) : NULL;

	put32(at, subject);
	put32(at + 4, gn_incarnation_of(m, subject));
	put32(at + 8, s ? s->accusers[s->n_accusers - 1] : m->in->self);
	at[12] = (uint8_t)gn_state_of(m, subject);
	return GN_UPDATE_SIZE;
}

/* Encode up to @size bytes of pending updates, except those learned at this instant. Return: the bytes
 * written. */
static size_t take_updates(struct gn_member *m, uint8_t *at, size_t size)
{
	struct gn_member_entry *taken[UPDATES_MAX];
	uint32_t n = 0;
	size_t used = 0;

	for (uint32_t t = 0; m->own->n_updates > 0 && t < m->config->limit; t++) {
		for (uint32_t next, id = m->updates[t]; id && used + GN_UPDATE_SIZE <= size; id = next) {
			struct gn_member_entry *e = gn_entry_of(m, id - 1);

			next = e->next;
			if (e->changed == m->in->now)
				continue;
			used += put_update(m, at + used, id - 1);
			unlink_update(m, e);
			taken[n++] = e;
		}
	}
	while (n-- > 0) {
		if (++taken[n]->transmits < m->config->limit)
			link_first(m, taken[n]);
	}
	return used;
}

/* ---- datagrams ---- */

/* Reserve half of the space for events. Otherwise a mass join would fill every datagram with updates, as
 * it does in memberlist. */
static size_t room_for_updates(const struct gn_member *m, size_t room)
{
	return m->broadcast.head->queue && !m->config->memberlist ? room / 2 : room;
}

bool gn_swim_send(struct gn_member *m, const struct gn_swim_msg *l)
{
	const uint8_t first_bare =
		m->config->tcp_mode == GN_TCP_AS_UDP ? GN_MEMBER_COMPARE : GN_MEMBER_CONNECT;
	const bool full = l->kind < first_bare && l->note != GN_NOTE_TCP;
	uint8_t own[GN_DATAGRAM_MAX];
	struct gn_wire_writer w;
	size_t size = ARGUMENT_SIZE;

	put64(own, l->argument);
	if (l->about != GN_NO_MEMBER)
		size += put_update(m, own + size, l->about);
	gn_wire_begin(&w, l->kind, l->note, l->number, m->in->now);
	if (full) {
		size += take_updates(m, own + size, room_for_updates(m, sizeof(w.data) - w.size - size));
		gn_broadcast_fill(m->broadcast, &w, sizeof(w.data) - size);
	}
	if (l->kind == GN_MSG_GOSSIP && size == ARGUMENT_SIZE && !w.n_records)
		return false;
	gn_wire_put_own(&w, own, size);
	m->out->send(m->out->host, l->to, w.data, w.size);
	return true;
}

bool gn_send_gossip(struct gn_member *m, uint32_t to)
{
	return gn_swim_send(m,
			    &(struct gn_swim_msg){ .to = to, .kind = GN_MSG_GOSSIP, .about = GN_NO_MEMBER });
}

void gn_send_table(struct gn_member *m, uint32_t to, uint8_t note)
{
	uint8_t own[ARGUMENT_SIZE + UPDATES_MAX * GN_UPDATE_SIZE];
	struct gn_wire_writer w;
	size_t size = ARGUMENT_SIZE;

	put64(own, m->own->hash);
	for (uint32_t i = 0; i <= m->own->n_entries; i++) {
		const bool last = i == m->own->n_entries;
		const struct gn_member_entry *e = last ? NULL : gn_entry_at(m, i);

		if (last || size == sizeof(own)) {
			gn_wire_begin(&w, GN_MEMBER_TABLE, last ? note : 0, 0, m->in->now);
			gn_wire_put_own(&w, own, size);
			m->out->send(m->out->host, to, w.data, w.size);
			size = ARGUMENT_SIZE;
		}
		if (!last && e->changed < m->in->now)
			size += put_update(m, own + size, e->subject);
	}
}

const char *gn_membership_check(const struct gn_cluster *c, const struct gn_swim_config *w)
{
	if (c->members > GN_MEMBERSHIP_MAX)
		return "failure detection supports at most 20000 members, because "
		       "each member keeps a table of all others";
	if (c->peers)
		return "failure detection needs every member to reach all "
		       "others; remove the key `overlay`";
	if (c->avoid_last)
		return "the key `memory` cannot be combined with failure detection; remove it";
	if (w->timeout >= w->clock.period)
		return "probe_timeout must be shorter than the interval between probes";
	return NULL;
}

/* ---- entries ---- */

struct gn_member_entry *gn_find_entry(const struct gn_member *m, uint32_t subject)
{
	const uint32_t n = m->own->n_entries;

	for (uint32_t i = 0; i < n && i < GN_INLINE_ENTRIES; i++) {
		if (m->own->entries[i].subject == subject)
			return &m->own->entries[i];
	}
	return n > GN_INLINE_ENTRIES && m->indices[subject] ? gn_entry_at(m, m->indices[subject] - 1u) : NULL;
}

static struct gn_member_entry *make_entry(struct gn_member *m, uint32_t subject)
{
	struct gn_member_entry *e = gn_entry_of(m, subject);

	if (e)
		return e;
	const uint32_t place = m->own->n_entries++;

	if (place >= GN_INLINE_ENTRIES)
		m->indices[subject] = (uint16_t)(place + 1);
	m->own->touched[subject / 64 % 8] |= UINT64_C(1) << subject % 64;
	e = gn_entry_at(m, place);
	e->subject = subject;
	return e;
}

uint32_t gn_incarnation_of(const struct gn_member *m, uint32_t subject)
{
	const struct gn_member_entry *e = gn_entry_of(m, subject);

	return e ? e->incarnation : 0;
}

/* ---- changes ---- */

/* Return a hash of this member's entry for the subject, or 0 for the initial state. Suspicions are
 * transient, so they hash like alive. */
static uint64_t fingerprint(const struct gn_member *m, uint32_t subject)
{
	const uint32_t incarnation = gn_incarnation_of(m, subject);
	const int state = gn_state_of(m, subject), gone = state > GN_SUSPECTED ? state : 0;

	if (state < 0 || (!m->cluster->n_seeds && !gone && !incarnation))
		return 0;
	return gn_hash(subject, (uint64_t)incarnation << 2 | (unsigned)gone);
}

static void count(struct gn_member *m, int state, uint32_t by)
{
	if (state == GN_ALIVE || state == GN_SUSPECTED)
		m->own->living += by;
	m->own->dead += state == GN_DEAD ? by : 0;
}

static void set_lingering(struct gn_member *m, struct gn_member_entry *e, bool lingers)
{
	m->own->lingering = m->own->lingering - e->lingers + lingers;
	e->lingers = lingers;
}

void gn_reap_members(struct gn_member *m)
{
	for (uint32_t i = 0; m->own->lingering && i < m->own->n_entries; i++) {
		struct gn_member_entry *e = gn_entry_at(m, i);

		if (m->in->now - e->changed > m->config->dead_time)
			set_lingering(m, e, false);
	}
}

static void change(struct gn_member *m, const struct gn_member_update *u, enum gn_reason why)
{
	struct gn_member_entry *e = make_entry(m, u->subject);
	const int before = gn_state_of(m, u->subject);
	const struct gn_belief b = {
		.subject = u->subject, .state = u->state, .why = why, .incarnation = u->incarnation
	};

	count(m, before, UINT32_MAX);
	m->own->hash ^= fingerprint(m, u->subject);
	e->state = (uint8_t)(u->state + 1);
	e->incarnation = u->incarnation;
	e->changed = m->in->now;
	m->own->hash ^= fingerprint(m, u->subject);
	count(m, (int)u->state, 1);
	if (m->config->memberlist && (before == GN_ALIVE || before == GN_SUSPECTED || u->state < GN_DEAD))
		set_lingering(m, e, u->state >= GN_DEAD);
	queue_update(m, e);
	if (before != (int)u->state && u->subject != m->in->self)
		m->out->believe(m->out->host, &b);
}

void gn_change_health(struct gn_member *m, int by)
{
	const int most = m->config->memberlist ? GN_HEALTH_MAX - 1 : GN_HEALTH_MAX;
	const int health = m->own->health + by;

	if (m->config->lifeguard)
		m->own->health = (uint8_t)(health < 0 ? 0 : health > most ? most : health);
}

/* Refute an update about this member that is false or refers to an earlier incarnation. */
static void refute(struct gn_member *m, const struct gn_member_update *u)
{
	const uint32_t own = gn_incarnation_of(m, m->in->self);
	const struct gn_member_update alive = { .subject = m->in->self,
						.incarnation = u->incarnation + 1,
						.state = GN_ALIVE };

	if (m->own->leaving || u->incarnation < own || (u->state == GN_ALIVE && u->incarnation == own))
		return;
	change(m, &alive, GN_BY_HEARSAY);
	gn_change_health(m, 1);
}

/* Another member confirms a suspicion: broadcast the suspicion again with that member as the accuser. */
static void confirm(struct gn_member *m, const struct gn_member_update *u)
{
	struct gn_member_entry *e = gn_entry_of(m, u->subject);

	if (!suspicion_confirm(m, u->subject, u->from))
		return;
	e->changed = m->in->now;
	queue_update(m, e);
}

void gn_apply_update(struct gn_member *m, const struct gn_member_update *received, enum gn_reason why)
{
	const uint32_t incarnation = gn_incarnation_of(m, received->subject);
	const int current = gn_state_of(m, received->subject);
	struct gn_member_update u = *received;

	if (why == GN_BY_EXCHANGE && m->config->memberlist) /* memberlist records itself as the accuser */
		u.from = m->in->self;
	if (u.subject == m->in->self) {
		refute(m, &u);
		return;
	}
	if (why == GN_BY_EXCHANGE && u.state == GN_DEAD && (current == GN_ALIVE || current == GN_SUSPECTED)) {
		if (!m->config->suspicion_mult)
			return; /* leave the decision to this member's own probes */
		u.state = GN_SUSPECTED;
	}
	if (u.state == GN_SUSPECTED && !m->config->suspicion_mult)
		u.state = GN_DEAD;
	if (m->config->memberlist && u.state == GN_SUSPECTED && current >= GN_SUSPECTED &&
	    u.incarnation > incarnation)
		u.incarnation = incarnation; /* at most a confirmation, which does not restart the timeout */
	if (current >= 0 && u.incarnation <= incarnation &&
	    (u.incarnation < incarnation || (int)u.state <= current)) {
		if (u.incarnation == incarnation && u.state == GN_SUSPECTED && current == GN_SUSPECTED)
			confirm(m, &u);
		return;
	}
	if (current == GN_SUSPECTED)
		suspicion_end(m, u.subject);
	change(m, &u, why);
	if (u.state == GN_SUSPECTED)
		suspicion_begin(m, u.subject, u.from);
}

static void declare_dead(struct gn_member *m, uint32_t subject)
{
	const struct gn_member_update u = { .subject = subject,
					    .incarnation = gn_incarnation_of(m, subject),
					    .from = m->in->self,
					    .state = GN_DEAD };

	gn_apply_update(m, &u, GN_BY_TIMEOUT);
}

/* ---- random selection ---- */

struct gn_member_iterator gn_draw_members(const struct gn_member *m)
{
	return (struct gn_member_iterator){ .order = gn_permutation(m->cluster->members - 1,
								    gn_random_next(m->in->random)) };
}

static unsigned wanted_as(const struct gn_member *m, uint32_t subject)
{
	const int state = gn_state_of(m, subject);

	if (state < 0)
		return 0;
	if (state == GN_DEAD && m->in->now - gn_entry_of(m, subject)->changed <= m->config->dead_time)
		return GN_WANT_DEAD | GN_WANT_DYING;
	return 1u << state;
}

uint32_t gn_draw_next(const struct gn_member *m, struct gn_member_iterator *d, unsigned wanted)
{
	while (d->place < m->cluster->members - 1) {
		const uint32_t other = gn_permute(&d->order, d->place++);
		const uint32_t subject = other + (other >= m->in->self);

		if (wanted_as(m, subject) & wanted)
			return subject;
	}
	return GN_NO_MEMBER;
}

/* ---- inputs ---- */

/* Return the number of entries that are stored in the body instead of the head. */
static size_t n_overflow(const struct gn_cluster *c)
{
	return c->members > GN_INLINE_ENTRIES ? c->members - GN_INLINE_ENTRIES : 0;
}

size_t gn_membership_head(const struct gn_swim_config *w)
{
	return (w->limit + 1) / 2 * 2 * sizeof(uint32_t);
}

size_t gn_membership_body(const struct gn_cluster *c)
{
	return n_overflow(c) * (sizeof(struct gn_member_entry) + sizeof(struct gn_suspicion)) +
	       (c->members + 3) / 4 * 4 * sizeof(uint16_t);
}

void gn_member_lay_out(struct gn_member *m, void *head, void *body)
{
	m->updates = head;
	m->entries = body;
	m->suspicions = (struct gn_suspicion *)(void *)(m->entries + n_overflow(m->cluster));
	m->indices = (uint16_t *)(void *)(m->suspicions + n_overflow(m->cluster));
}

void gn_member_start(struct gn_member *m)
{
	const struct gn_cluster *c = m->cluster;
	struct gn_membership *own = m->own;

	own->living = c->n_seeds ? 1 : c->members;
	own->tick = gn_first_round(&m->config->clock, m->in);
	own->pass = gn_random_next(m->in->random);
	own->pass_index = gn_random_below(m->in->random, c->members - 1);
	own->walk = gn_random_next(m->in->random);
	own->joining = gn_join_sync_count(m);
	if (c->n_seeds) { /* without seeds all tables start equal, and no entry is needed */
		make_entry(m, m->in->self)->state = GN_ALIVE + 1;
		own->hash = fingerprint(m, m->in->self);
	}
	if (m->in->life) /* at the initial start, the member joins in its first period instead */
		gn_join(m);
}

/* Announce the departure at once to as many members as the retransmission limit allows. */
void gn_member_leave(struct gn_member *m)
{
	const struct gn_member_update last = { .subject = m->in->self,
					       .incarnation = gn_incarnation_of(m, m->in->self),
					       .state = GN_LEFT };
	struct gn_member_iterator d = gn_draw_members(m);
	uint32_t to;

	m->own->leaving = true;
	gn_rumors_settle(m->broadcast.table, m->in->now);
	change(m, &last, GN_BY_PROBE);
	for (uint32_t i = 0; i < m->config->limit; i++) {
		to = gn_draw_next(m, &d, GN_WANT_ALIVE | GN_WANT_SUSPECTED);
		if (to == GN_NO_MEMBER)
			return;
		gn_swim_send(m,
			     &(struct gn_swim_msg){ .to = to, .kind = GN_MSG_GOSSIP, .about = m->in->self });
	}
}

void gn_member_act(struct gn_member *m)
{
	struct gn_membership *own = m->own;

	gn_ping_act(m); /* may confirm a suspicion and make it expire */
	while (own->n_suspicions && own->suspicions[0].expires <= m->in->now)
		declare_dead(m, own->suspicions[0].subject);
}

static bool is_valid(const struct gn_wire_datagram *d)
{
	const bool has_note =
		d->kind == GN_MEMBER_PING || d->kind == GN_MEMBER_ACK || d->kind == GN_MEMBER_TABLE;

	return !d->has_digest && d->note <= has_note &&
	       (d->kind == GN_MSG_GOSSIP || (d->kind >= GN_MEMBER_PING && d->kind < GN_MEMBER_KINDS));
}

int gn_member_receive(struct gn_member *m)
{
	const struct gn_input *in = m->in;
	struct gn_wire_datagram d;
	const uint8_t *own;
	uint64_t argument;
	size_t size;

	if (in->from >= m->cluster->members || in->from == in->self ||
	    gn_wire_read_own(m->cluster, in->data, in->size, &d, &own, &size))
		return -1;
	if (!size && gn_broadcast_is_valid(&d)) {
		gn_broadcast_receive(m->broadcast, in, m->out, &d);
		return 0;
	}
	if (!is_valid(&d) || size < sizeof(argument) ||
	    !updates_are_valid(m->cluster, own + sizeof(argument), size - sizeof(argument)))
		return -1;
	argument = get64(own);
	for (size_t at = sizeof(argument); at < size; at += GN_UPDATE_SIZE) {
		const struct gn_member_update u = gn_read_update(own + at);

		gn_apply_update(m, &u, d.kind >= GN_MEMBER_COMPARE ? GN_BY_EXCHANGE : GN_BY_HEARSAY);
	}
	gn_broadcast_receive(m->broadcast, in, m->out, &d);
	if (d.kind >= GN_MEMBER_COMPARE)
		gn_sync_receive(m, &d, argument);
	else if (d.kind >= GN_MEMBER_PING)
		gn_ping_receive(m, &d, argument);
	return 0;
}

/* A deadline may already be overdue while a datagram is processed; the timer then fires at once. */
static uint64_t valid_deadline(const struct gn_input *in, uint64_t next, uint64_t before)
{
	return next > in->now ? next : before <= in->now ? before : in->now + 1;
}

uint64_t gn_member_deadline(const struct gn_member *m, uint64_t other, uint64_t before)
{
	const struct gn_membership *own = m->own;
	const struct gn_member_probe *p = &own->ping;
	uint64_t next = p->phase ? p->end : own->tick;

	next = other < next ? other : next;
	if (p->phase == GN_PING_DIRECT && p->due < next)
		next = p->due;
	if (p->phase && p->stream_due < next)
		next = p->stream_due;
	if (own->n_suspicions && own->suspicions[0].expires < next)
		next = own->suspicions[0].expires;
	for (uint32_t i = 0; i < own->n_pending_nacks; i++)
		next = own->pending_nacks[i].due < next ? own->pending_nacks[i].due : next;
	return valid_deadline(m->in, next, before);
}
