/* SPDX-License-Identifier: MIT */
/*
 * haeupler-malkhi: gossip with direct addressing (Haeupler and Malkhi, PODC 2014, arXiv 1402.2701). A
 * member can call any member that it has heard of. Members form clusters with a known leader, which are
 * few and large after O(log log n) rounds. Events go to the leader and from there to all members. The cost
 * is that a leader answers its whole cluster in one round.
 *
 * All members follow one schedule, which depends only on n and the parameter c:
 *
 *	grow	ceil(log2(4 c ln n)) + 1 rounds. A member is a leader with probability 1 / (4 c ln n). A
 *		member with a leader pushes the leader's ID to a random member, which joins that cluster
 *		if it has no leader yet.
 *	square	8 rounds for each s, starting at s = c ln n and continuing with s^2 / 2 while s < sqrt n.
 *		Members report to their leader, which dissolves a cluster smaller than s and splits a
 *		larger one into parts of s to 2 s members. A part is active with probability 1 / s. Then,
 *		twice, members of active clusters push their leader's ID; receivers in inactive clusters
 *		relay it to their leader, and their whole cluster joins one of the clusters it heard of.
 *	merge	3 rounds of the same kind, in which all members push and the smallest ID wins.
 *	ready	A member without a leader asks random members for theirs. A member whose leader has joined
 *		another cluster follows it. Members give their events to the leader and pull from it.
 *
 * A leader starts to share events when all n members have reported to it, or when no new member has
 * reported for two rounds, since there may be other leaders or dead members. The algorithm succeeds only
 * with high probability. It often fails for small n (at n = 10, nearly half of the runs have no leader),
 * and when the last s is just below sqrt n (n around 10^4 with c = 1.5), where no part may be active.
 * Neither the paper nor this implementation repairs that; an event then stays within its cluster.
 *
 * The paper spreads a single event and terminates. Here, events may be published at any time, so every
 * member sends a digest to its leader once per round and receives what it lacks, and the leader requests
 * what it lacks itself. Nothing is pushed blindly, and lost events are requested again. An event takes two
 * rounds, and the idle cost equals that of push-pull: one small datagram per member and round.
 *
 * A leader keeps no member list, which would need O(n) memory at every member. It numbers the reports as
 * they arrive, and every s-th reporter leads a new part. These numbers are the only state that depends on
 * the order of simultaneous inputs and is passed on within the same instant. They are mere labels, so any
 * order is equally good.
 *
 * Random members are drawn from the overlay, but leaders are called regardless of the overlay.
 *
 * With the periodic clock each member counts its own rounds. All members start within one period, so
 * nearly all datagrams of a round arrive before those of the next, and the algorithm works with slightly
 * different cluster sizes. With the Poisson clock the members' rounds drift apart and the clusters do not
 * merge.
 */
#include "gossipnet/protocol.h"

enum { C };

static const struct gn_parameter parameters[] = {
	[C] = { "c", "size of the initial clusters, in units of 4 ln n for n members", GN_PARAMETER_DECIMAL,
		100000, 100000000, NULL, 1500000 },
};

/* Datagram kinds. `number` is a member ID. `note` is the sender's round, capped at 255, except in a CALL. */
enum kind {
	PUSH = 1, /* number: the sender's leader */
	REPORT,	  /* to the leader; answered by PART */
	PART,	  /* number: the leader of the receiver's part, unless that part is the last */
	SPLIT,	  /* to the leader; number: the ID received in PART, or none; answered by LEAD */
	RELAY,	  /* to the leader; number: an ID that the sender has heard */
	PULL,	  /* to the leader: asks whether the cluster heard an ID; if so, answered by LEAD */
	ASK,	  /* to any member: asks for its leader; answered by LEAD if it has one */
	LEAD,	  /* number: the receiver's new leader, or none */
	CALL,	  /* digest to the leader; note 1: not welcomed yet; answered by LEAD or the kinds below */
	WELCOME,  /* the leader has counted the receiver */
	WANTED,	  /* digest from the leader, which lacks events of the receiver; answered by EVENTS */
	EVENTS,
};

#define SQUARES_MAX  16
#define ROUND_MAX    255
#define ONE_Q32	     (UINT64_C(1) << 32)
#define SQUARE_STEPS 8

/* Shared by all members. */
struct schedule {
	uint32_t grow, squares;	 /* number of grow rounds, and of 8-round square phases */
	uint32_t ready;		 /* first round after the grow, square and merge phases */
	uint64_t clustering_q32; /* 4 c ln n: the number of members per initial leader */
	uint64_t s_q32[SQUARES_MAX];
};

enum act { GROW, REPORTING, SPLITTING, PUSHING, RELAYING, PULLING, READY };

/* A position in the schedule. IDs heard and members counted are valid only within one stage. */
struct position {
	enum act act;
	uint32_t stage, square;
};

struct head {
	struct gn_rumors_head rumors;
	uint32_t round;
	uint32_t last;	     /* peer of the last random call + 1 */
	uint32_t lead, next; /* leader + 1, or 0: in this round, and from the next round if WILL_CHANGE */
	uint32_t count;	     /* members that have reported, including the leader */
	union {
		struct {
			uint32_t part, part_before; /* leaders of the current and the previous part */
		};
		uint32_t heard; /* a pushed or relayed ID + 1 */
		struct {
			uint32_t count_before, quiet; /* @quiet: rounds since the last new report */
		};
	};
	uint8_t stage; /* the stage to which @count and the union belong */
	uint8_t flags;
};

enum { WILL_CHANGE = 1, REPORTED = 2, SHARES = 4, LED = 8 }; /* LED: was a leader at the start of the stage */

struct member {
	const struct gn_cluster *cluster;
	const struct schedule *schedule;
	struct gn_rumors rumors;
	struct head *head;
	uint32_t self;
};

/* ---- the schedule ---- */

static struct position position_of(const struct schedule *s, uint32_t round)
{
	static const struct {
		enum act act;
		uint32_t stage;
	} steps[SQUARE_STEPS] = {
		{ REPORTING, 0 }, { SPLITTING, 0 }, { PUSHING, 1 },  { RELAYING, 1 },
		{ PULLING, 1 },	  { PUSHING, 2 },   { RELAYING, 2 }, { PULLING, 2 },
	};
	static const enum act merging[] = { PUSHING, RELAYING, PULLING };
	const uint32_t merge_stage = 1 + 3 * s->squares;

	if (round <= s->grow)
		return (struct position){ .act = GROW };
	round -= s->grow + 1;
	if (round < SQUARE_STEPS * s->squares) {
		const uint32_t square = round / SQUARE_STEPS;

		return (struct position){
			.act = steps[round % SQUARE_STEPS].act,
			.stage = 1 + 3 * square + steps[round % SQUARE_STEPS].stage,
			.square = square,
		};
	}
	round -= SQUARE_STEPS * s->squares;
	if (round < 3)
		return (struct position){ .act = merging[round], .stage = merge_stage, .square = s->squares };
	return (struct position){ .act = READY, .stage = merge_stage + 1 };
}

/* Return the last position of a stage. */
static struct position end_of_stage(const struct schedule *s, uint32_t stage)
{
	const uint32_t merge_stage = 1 + 3 * s->squares;
	struct position at = { .act = PULLING, .stage = stage, .square = (stage - 1) / 3 };

	if (stage == 0)
		at.act = GROW;
	else if (stage > merge_stage)
		at.act = READY;
	else if (stage < merge_stage && stage % 3 == 1)
		at.act = SPLITTING;
	return at;
}

static bool is_merge(const struct member *m, const struct position *at)
{
	return at->square == m->schedule->squares;
}

/* All members of a cluster compute the same coin flip. */
static bool is_active(const struct member *m, const struct position *at, uint32_t leader)
{
	const uint64_t coin = gn_hash(gn_hash(m->cluster->seed, leader), at->square) >> 32;

	return (unsigned __int128)coin * m->schedule->s_q32[at->square] < (unsigned __int128)1 << 64;
}

static uint32_t smallest_part(const struct member *m, const struct position *at)
{
	return (uint32_t)((m->schedule->s_q32[at->square] + ONE_Q32 - 1) >> 32);
}

static const char *prepare(const struct gn_cluster *c, void *shared)
{
	struct schedule *s = shared;
	/* The product is at most 22.2 * 2^32 * 10^8. */
	uint64_t s_q32 = gn_ln_q32(c->members) * (uint64_t)c->parameters[C] / 1000000;
	const uint64_t one = gn_log2_q32(ONE_Q32);

	s->clustering_q32 = 4 * s_q32;
	s->grow = 1;
	if (s->clustering_q32 > ONE_Q32)
		s->grow += (uint32_t)((gn_log2_q32(s->clustering_q32) - one + ONE_Q32 - 1) >> 32);
	/* For s > 2, s^2 / 2 is larger than s. */
	while (s_q32 > 2 * ONE_Q32 && s->squares < SQUARES_MAX &&
	       (unsigned __int128)s_q32 * s_q32 < (unsigned __int128)c->members << 64) {
		s->s_q32[s->squares++] = s_q32;
		s_q32 = (uint64_t)((unsigned __int128)s_q32 * s_q32 >> 33);
	}
	s->ready = s->grow + SQUARE_STEPS * s->squares + 3 + 1;
	return NULL;
}

/* ---- sending ---- */

static void send_control(const struct member *m, const struct gn_input *in, const struct gn_output *out,
			 uint32_t to, enum kind kind, uint32_t number)
{
	struct gn_wire_writer w;
	const uint32_t round = m->head->round < ROUND_MAX ? m->head->round : ROUND_MAX;

	gn_wire_begin(&w, kind, (uint8_t)round, number, in->now);
	out->send(out->host, to, w.data, w.size);
}

static void log_call(const struct member *m, const struct gn_output *out, uint32_t partner)
{
	if (out->call)
		out->call(out->host, m->head->round, partner);
}

static void send_to_random(const struct member *m, const struct gn_input *in, const struct gn_output *out,
			   enum kind kind, uint32_t number)
{
	const struct gn_cluster *c = m->cluster;
	const uint32_t to = c->avoid_last ? gn_draw_another(c, in, &m->head->last) : gn_draw_partner(c, in);

	if (to == GN_NO_MEMBER)
		return;
	log_call(m, out, to);
	send_control(m, in, out, to, kind, number);
}

static struct gn_wire_digest digest_of(const struct member *m)
{
	return gn_rumors_digest(m->rumors, m->head->round);
}

static void call_leader(const struct member *m, const struct gn_input *in, const struct gn_output *out)
{
	const struct gn_wire_digest digest = digest_of(m);
	const struct gn_message call = {
		.to = m->head->lead - 1,
		.kind = CALL,
		.note = !(m->head->flags & REPORTED),
		.number = m->head->round,
		.digest = &digest,
	};

	gn_send_message(m->rumors, in, out, &call);
}

/* Send this round's datagram from a follower to its leader. */
static void act_as_member(const struct member *m, const struct gn_input *in, const struct gn_output *out,
			  const struct position *at)
{
	const struct head *h = m->head;
	const uint32_t leader = h->lead - 1;

	switch (at->act) {
	case REPORTING:
		send_control(m, in, out, leader, REPORT, GN_NO_MEMBER);
		break;
	case SPLITTING:
		send_control(m, in, out, leader, SPLIT, h->stage == at->stage ? h->part : GN_NO_MEMBER);
		break;
	case RELAYING:
		if (h->stage != at->stage || !h->heard)
			return;
		send_control(m, in, out, leader, RELAY, h->heard - 1);
		break;
	case PULLING:
		if (!is_merge(m, at) && is_active(m, at, leader))
			return;
		send_control(m, in, out, leader, PULL, GN_NO_MEMBER);
		break;
	case READY:
		call_leader(m, in, out);
		break;
	case GROW:
	case PUSHING:
		return;
	}
	log_call(m, out, leader);
}

static void act(const struct member *m, const struct gn_input *in, const struct gn_output *out)
{
	const struct position at = position_of(m->schedule, m->head->round);
	const uint32_t lead = m->head->lead;

	if (lead &&
	    (at.act == GROW || (at.act == PUSHING && (is_merge(m, &at) || is_active(m, &at, lead - 1))))) {
		for (uint32_t i = 0; i < m->cluster->fanout; i++)
			send_to_random(m, in, out, PUSH, lead - 1);
	} else if (!lead && at.act == READY) {
		send_to_random(m, in, out, ASK, GN_NO_MEMBER);
	} else if (lead && lead - 1 != m->self) {
		act_as_member(m, in, out, &at);
	}
}

/* ---- the end of a round ---- */

static void will_follow(struct member *m, uint32_t leader)
{
	m->head->next = leader == GN_NO_MEMBER ? 0 : leader + 1;
	m->head->flags |= WILL_CHANGE;
}

static bool leads(const struct member *m)
{
	return m->head->lead == m->self + 1 && !(m->head->flags & WILL_CHANGE);
}

/* Decide the leader's own next leader at the end of a stage. The followers learn theirs from replies. */
static void conclude(struct member *m)
{
	struct head *h = m->head;
	const struct position at = end_of_stage(m->schedule, h->stage);

	if (!leads(m))
		return;
	if (at.act == SPLITTING && h->flags & LED && h->count < smallest_part(m, &at))
		will_follow(m, GN_NO_MEMBER);
	else if (at.act == PULLING && h->heard)
		will_follow(m, h->heard - 1);
}

/* Enter the stage of a received datagram. Return: false if that stage is over. With unsynchronized clocks,
 * other members may enter a stage before this member has finished the previous one. */
static bool enter(struct member *m, const struct position *at)
{
	struct head *h = m->head;

	if (at->stage <= h->stage)
		return at->stage == h->stage;
	conclude(m);
	h->flags = (uint8_t)((h->flags & ~LED) | (leads(m) ? LED : 0));
	h->stage = (uint8_t)at->stage;
	h->count = 1;
	h->part = h->part_before = 0;
	if (at->act == REPORTING || at->act == SPLITTING)
		h->part = h->part_before = m->self;
	return true;
}

/* Start sharing events once all members have reported, or no new member has for two rounds; some may be
 * dead or have another leader. */
static void consider_sharing(struct member *m)
{
	struct head *h = m->head;

	h->quiet = h->count == h->count_before ? h->quiet + 1 : 0;
	h->count_before = h->count;
	if (h->count >= m->cluster->members || h->quiet >= 2)
		h->flags |= SHARES;
}

static void end_round(struct member *m)
{
	const struct position at = position_of(m->schedule, m->head->round);
	struct head *h = m->head;

	if (leads(m) && enter(m, &at)) {
		if (at.act == SPLITTING || at.act == PULLING)
			conclude(m);
		else if (at.act == READY && !(h->flags & SHARES))
			consider_sharing(m);
	}
	if (!(h->flags & WILL_CHANGE))
		return;
	if (h->lead != h->next)
		h->flags &= (uint8_t) ~(REPORTED | SHARES);
	h->lead = h->next;
	h->flags &= (uint8_t)~WILL_CHANGE;
}

/* ---- inputs ---- */

/* Choose one of two IDs (each + 1, or 0 for none) with equal probability, regardless of their order of
 * arrival. */
static uint32_t choose_either(const struct member *m, uint32_t a, uint32_t b)
{
	const uint64_t salt = gn_hash(m->cluster->seed, m->self);

	if (!a || !b)
		return a ? a : b;
	return gn_hash(salt, a) < gn_hash(salt, b) ? a : b;
}

/* Handle a pushed or relayed leader ID. */
static void receive_leader_id(struct member *m, const struct position *at, uint32_t leader)
{
	struct head *h = m->head;

	if (at->act == GROW && !h->lead)
		will_follow(m, choose_either(m, h->flags & WILL_CHANGE ? h->next : 0, leader + 1) - 1);
	if ((at->act != PUSHING && at->act != RELAYING) || !h->lead || !enter(m, at))
		return;
	if (is_merge(m, at)) {
		if (leader + 1 < (h->heard ? h->heard : h->lead))
			h->heard = leader + 1;
	} else if (!is_active(m, at, h->lead - 1)) {
		h->heard = choose_either(m, h->heard, leader + 1);
	}
}

/* Count a reporting member; every s-th one leads a new part. Return: the leader of the member's part. */
static uint32_t count_report(struct member *m, const struct position *at, uint32_t from)
{
	struct head *h = m->head;

	if (h->count++ % smallest_part(m, at) == 0) {
		h->part_before = h->part;
		h->part = from;
	}
	return h->part;
}

/* Return the final leader of a member that count_report() assigned to @assigned. If the last part is too
 * small, it joins the previous one. */
static uint32_t part_of(struct member *m, const struct position *at, uint32_t assigned)
{
	struct head *h = m->head;
	const uint32_t s = smallest_part(m, at);

	if (h->count < s)
		return GN_NO_MEMBER;
	if (h->count % s && (assigned == h->part || assigned == GN_NO_MEMBER))
		return h->part_before;
	return assigned == GN_NO_MEMBER ? h->part : assigned;
}

/* Redirect a member that wrongly takes this member for its leader. */
static void redirect(const struct member *m, const struct gn_input *in, const struct gn_output *out)
{
	const uint32_t lead = m->head->flags & WILL_CHANGE ? m->head->next : m->head->lead;

	send_control(m, in, out, in->from, LEAD, lead ? lead - 1 : GN_NO_MEMBER);
}

/* Answer a REPORT, SPLIT or PULL. */
static void answer(struct member *m, const struct gn_input *in, const struct gn_output *out,
		   const struct gn_wire_datagram *d, const struct position *at)
{
	const struct head *h = m->head;

	if (!leads(m))
		redirect(m, in, out);
	else if (!enter(m, at))
		return;
	else if (d->kind == REPORT && at->act == REPORTING)
		send_control(m, in, out, in->from, PART, count_report(m, at, in->from));
	else if (d->kind == SPLIT && at->act == SPLITTING)
		send_control(m, in, out, in->from, LEAD, part_of(m, at, d->number));
	else if (d->kind == PULL && at->act == PULLING && h->heard)
		send_control(m, in, out, in->from, LEAD, h->heard - 1);
}

/* Return true if the sender of the digest knows an event that this member lacks. */
static bool lacks_any(const struct member *m, const struct gn_wire_digest *theirs)
{
	for (uint32_t e = gn_rumors_digest(m->rumors, 0).base; e < theirs->base + theirs->bits; e++) {
		if (!(gn_wire_lacks(theirs, e / 8) >> e % 8 & 1) && !gn_rumors_knows(m->rumors, e))
			return true;
	}
	return false;
}

static void answer_call(struct member *m, const struct gn_input *in, const struct gn_output *out,
			const struct gn_wire_datagram *d)
{
	const struct position ready = position_of(m->schedule, m->schedule->ready);
	const struct gn_wire_digest mine = digest_of(m);
	const struct gn_message wanted = {
		.to = in->from, .kind = WANTED, .number = d->number, .digest = &mine
	};
	const struct gn_message events = {
		.to = in->from, .kind = EVENTS, .number = d->number, .events = true, .asked = &d->digest
	};

	if (!leads(m)) {
		redirect(m, in, out);
		return;
	}
	if (d->note && enter(m, &ready)) {
		m->head->count++;
		send_control(m, in, out, in->from, WELCOME, m->self);
	}
	if (lacks_any(m, &d->digest))
		gn_send_message(m->rumors, in, out, &wanted);
	if (m->head->flags & SHARES)
		gn_send_message(m->rumors, in, out, &events);
}

/* Handle PART or LEAD. Only a member without a leader accepts them from a member other than its leader. */
static void receive_lead(struct member *m, const struct gn_input *in, const struct gn_wire_datagram *d)
{
	const struct position at = position_of(m->schedule, m->head->round);
	const uint32_t lead = m->head->lead;

	if (lead && lead != in->from + 1)
		return;
	if (d->kind == LEAD)
		will_follow(m, d->number);
	else if (lead && at.act == REPORTING && enter(m, &at))
		m->head->part = d->number;
}

static void receive_events(struct member *m, const struct gn_input *in, const struct gn_output *out,
			   const struct gn_wire_datagram *d)
{
	const uint8_t *at = d->records;

	for (uint32_t i = 0; i < d->n_records; i++) {
		struct gn_wire_record copy;

		at = gn_wire_next(at, &copy);
		gn_take_record(m->rumors, in, out, d, &copy);
	}
}

static bool is_valid(const struct member *m, const struct gn_wire_datagram *d)
{
	const bool digest = d->kind == CALL || d->kind == WANTED;

	if (d->kind < PUSH || d->kind > EVENTS || d->has_digest != digest ||
	    (d->n_records > 0) != (d->kind == EVENTS))
		return false;
	if (d->kind == PUSH || d->kind == PART || d->kind == RELAY)
		return d->number < m->cluster->members;
	if (d->kind == SPLIT || d->kind == LEAD)
		return d->number < m->cluster->members || d->number == GN_NO_MEMBER;
	return true;
}

static void receive(struct member *m, const struct gn_input *in, const struct gn_output *out,
		    const struct gn_wire_datagram *d)
{
	const struct position at = position_of(m->schedule, d->note);
	const struct gn_message wanted = {
		.to = in->from, .kind = EVENTS, .number = d->number, .events = true, .asked = &d->digest
	};

	switch ((enum kind)d->kind) {
	case PUSH:
	case RELAY:
		receive_leader_id(m, &at, d->number);
		break;
	case REPORT:
	case SPLIT:
	case PULL:
		answer(m, in, out, d, &at);
		break;
	case ASK:
		if (m->head->lead)
			send_control(m, in, out, in->from, LEAD, m->head->lead - 1);
		break;
	case PART:
	case LEAD:
		receive_lead(m, in, d);
		break;
	case CALL:
		answer_call(m, in, out, d);
		break;
	case WELCOME:
		if (m->head->lead == in->from + 1)
			m->head->flags |= REPORTED;
		break;
	case WANTED:
		gn_send_message(m->rumors, in, out, &wanted);
		break;
	case EVENTS:
		receive_events(m, in, out, d);
		break;
	}
}

/* ---- the interface ---- */

static void sizes(const struct gn_cluster *c, struct gn_sizes *ret)
{
	*ret = (struct gn_sizes){
		.head = sizeof(struct head),
		.body = gn_rumors_size(c, 0),
		.shared = sizeof(struct schedule),
	};
}

static void start(struct member *m, const struct gn_input *in)
{
	const uint64_t coin = gn_random_next(in->random) >> 32;

	if ((unsigned __int128)coin * m->schedule->clustering_q32 < (unsigned __int128)1 << 64)
		m->head->lead = m->self + 1;
}

/* Settle the events received earlier, and end the round if a new one has begun. */
static void advance_time(struct member *m, const struct gn_input *in)
{
	const bool rounds = m->cluster->clock == GN_CLOCK_ROUNDS;

	gn_rumors_settle(m->rumors, in->now);
	if (rounds ? in->round == m->head->round : in->type != GN_TIMER)
		return;
	end_round(m);
	m->head->round = rounds ? in->round : m->head->round + 1;
}

static int step(const struct gn_cluster *c, void *head, void *body, const struct gn_input *in,
		const struct gn_output *out, uint64_t *deadline)
{
	struct member m = {
		.cluster = c,
		.schedule = c->shared,
		.rumors = { .cluster = c, .head = head, .body = body },
		.head = head,
		.self = in->self,
	};
	struct gn_wire_datagram d;

	switch (in->type) {
	case GN_START:
		if (*deadline != GN_NO_DEADLINE)
			return 0;
		start(&m, in);
		*deadline = gn_first_round(c, in);
		return 0;
	case GN_TIMER:
		advance_time(&m, in);
		act(&m, in, out);
		*deadline = gn_next_round(c, in, *deadline);
		return 0;
	case GN_DATAGRAM:
		if (in->from >= c->members || in->from == in->self ||
		    gn_wire_read(c, in->data, in->size, &d) || !is_valid(&m, &d))
			return -1;
		advance_time(&m, in);
		receive(&m, in, out, &d);
		return 0;
	case GN_PUBLISH:
		advance_time(&m, in);
		return gn_take_publish(m.rumors, in, out);
	}
	return -1;
}

const struct gn_protocol gn_haeupler_malkhi = {
	.abi = GN_PROTOCOL_ABI,
	.name = "haeupler-malkhi",
	.help = "direct addressing: members form clusters, and events "
		"spread through the cluster leaders",
	.fans_out = true,
	.parameters = parameters,
	.n_parameters = sizeof(parameters) / sizeof(parameters[0]),
	.sizes = sizes,
	.prepare = prepare,
	.step = step,
};
