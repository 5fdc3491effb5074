/* SPDX-License-Identifier: MIT */
/* Compares the beliefs of members with the ground truth, to measure detections, false alarms and disputes.
 * One byte per pair of members holds the belief of one about the other. Running counts of these beliefs, by
 * subject and across the partition, make the cost of a change independent of the cluster size. */
#include <string.h>

#include "store/membership/beliefs.h"

/* A belief byte holds a state (enum gn_state or UNHEARD) and flags. */
#define UNHEARD	  4u /* the observer has not heard of the subject */
#define STATE	  7u
#define FALSELY	  8u  /* a doubt that arose while the two could communicate, as they still can */
#define SUSPECTED 16u /* the observer has suspected the subject during this false alarm */
#define BELIEVED  32u /* the observer has declared the subject dead during this false alarm */

/* Number of beliefs in each state. */
struct tally {
	int64_t of[UNHEARD + 1];
};

struct member {
	enum gn_member_status absence;
	bool was_absent;
	bool known;			 /* all other present members consider it alive */
	struct tally held;		 /* beliefs of the other present members about it */
	uint32_t doubted, declared_dead; /* observers that doubt it falsely; those that consider it dead */
	size_t detection, alarm;	 /* index + 1 of the latest unsettled entry, or 0 */
	/* highest incarnation + 1 that was ever doubted; highest that an absence may explain */
	uint64_t max_doubted, max_explained;
	gn_time disputed; /* since when some present member has been wrong about it, or GN_NEVER */
};

struct gn_beliefs {
	uint32_t n, present;
	bool start_unknown;
	bool has_incarnations; /* the protocol has incarnation numbers */
	uint32_t known;	       /* present members that all others consider alive */
	gn_time acquainted;
	uint8_t *held; /* held[subject * n + observer] */
	struct member *members;
	gn_time changed; /* time of the changes of the ground truth that are not counted yet, or GN_NEVER */
	uint32_t *next_part; /* each member's side after those changes */
	uint32_t *part;	     /* each member's side of the latest partition */
	bool parted;	     /* the partition is in effect */
	struct tally across; /* beliefs between present members on different sides */
	size_t partition;    /* index + 1 of the unsettled partition in detections, or 0 */
	struct gn_detection *detections;
	size_t n_detections, detections_cap;
	struct gn_false_alarm *alarms;
	size_t n_alarms, alarms_cap;
};

static const struct gn_detection_times never = { GN_NEVER, GN_NEVER, GN_NEVER, GN_NEVER };

static uint8_t *belief_byte(const struct gn_beliefs *b, uint32_t observer, uint32_t subject)
{
	return &b->held[(size_t)subject * b->n + observer];
}

/* Change the state but keep the flags, which record the observers that a false alarm has counted. */
static void set_state(uint8_t *held, unsigned state)
{
	*held = (uint8_t)((*held & ~STATE) | state);
}

static bool is_present(const struct gn_beliefs *b, uint32_t member)
{
	return b->members[member].absence == GN_PRESENT;
}

static bool has_ended(enum gn_member_status a)
{
	return a == GN_KILLED || a == GN_DEPARTED;
}

static bool is_across(const struct gn_beliefs *b, uint32_t m, uint32_t other)
{
	return b->partition && b->part[m] != b->part[other];
}

static bool can_communicate(const struct gn_beliefs *b, uint32_t m, uint32_t other)
{
	return is_present(b, m) && is_present(b, other) && !(b->parted && is_across(b, m, other));
}

/* ---- detection progress ---- */

static void mark(struct gn_detection_times *m, gn_dur since, int64_t n, int64_t all)
{
	if (n <= 0)
		return;
	m->first = GN_MIN(m->first, since);
	if (2 * n >= all)
		m->half = GN_MIN(m->half, since);
	if (10 * n >= 9 * all)
		m->most = GN_MIN(m->most, since);
	if (n >= all)
		m->all = GN_MIN(m->all, since);
}

/* Update a detection. Return: whether it is settled, because the absence is over and all beliefs are
 * "alive". */
static bool update_detection(struct gn_detection *d, gn_time t, const struct tally *held)
{
	const int64_t alive = held->of[GN_ALIVE], gone = held->of[GN_DEAD] + held->of[GN_LEFT];
	const int64_t heard = alive + held->of[GN_SUSPECTED] + gone;

	if (d->until == GN_NEVER || (d->t == t && !d->beliefs)) { /* a member may be back at once */
		d->beliefs = (uint64_t)heard;
		d->changed = (uint64_t)gone;
		if (heard > alive)
			d->suspected = GN_MIN(d->suspected, t - d->t);
		mark(&d->dead, t - d->t, gone, heard);
	}
	if (d->until == GN_NEVER || !alive || alive < heard + held->of[UNHEARD])
		return false;
	d->back = t - d->until;
	return true;
}

static void update_member(struct gn_beliefs *b, gn_time t, uint32_t subject)
{
	struct member *m = &b->members[subject];

	const bool known = is_present(b, subject) && m->held.of[GN_ALIVE] == (int64_t)b->present - 1;
	const bool disputed = is_present(b, subject) ? !known : has_ended(m->absence) && m->held.of[GN_ALIVE];

	m->disputed = disputed ? GN_MIN(m->disputed, t) : GN_NEVER;
	b->known += known - m->known;
	m->known = known;
	if (m->detection && update_detection(&b->detections[m->detection - 1], t, &m->held))
		m->detection = 0;
	/* Without incarnation numbers, only full agreement separates an old suspicion from a new one. */
	if (!b->has_incarnations && m->held.of[GN_ALIVE] == (int64_t)b->present - is_present(b, subject))
		m->max_explained = 0;
	if (m->alarm) {
		struct gn_false_alarm *a = &b->alarms[m->alarm - 1];

		mark(&a->dead, t - a->t, m->declared_dead, (int64_t)b->present - 1);
	}
}

static void update_cluster(struct gn_beliefs *b, gn_time t)
{
	if (b->known == b->present && b->present > 1)
		b->acquainted = GN_MIN(b->acquainted, t);
	if (b->partition && update_detection(&b->detections[b->partition - 1], t, &b->across))
		b->partition = 0;
}

static void update_all(struct gn_beliefs *b, gn_time t)
{
	for (uint32_t m = 0; m < b->n; m++)
		update_member(b, t, m);
	update_cluster(b, t);
}

/* Return the index + 1 of the new detection. */
static size_t begin_detection(struct gn_beliefs *b, gn_time t, enum gn_member_status what, uint32_t subject)
{
	*GN_APPEND(b->detections, b->n_detections, b->detections_cap) = (struct gn_detection){
		.what = what,
		.subject = subject,
		.t = t,
		.until = GN_NEVER,
		.suspected = GN_NEVER,
		.dead = never,
		.back = GN_NEVER,
	};
	return b->n_detections;
}

/* ---- false alarms ---- */

/* Record that the observer falsely doubts the subject. */
static void add_false_doubt(struct gn_beliefs *b, gn_time t, uint32_t observer, uint32_t subject)
{
	struct member *m = &b->members[subject];
	uint8_t *held = belief_byte(b, observer, subject);
	const bool dead = (*held & STATE) == GN_DEAD;

	if (!m->alarm) {
		*GN_APPEND(b->alarms, b->n_alarms, b->alarms_cap) =
			(struct gn_false_alarm){ .subject = subject,
						 .t = t,
						 .until = GN_NEVER,
						 .dead = never,
						 .healthy = !m->was_absent };
		m->alarm = b->n_alarms;
	}
	struct gn_false_alarm *a = &b->alarms[m->alarm - 1];

	a->suspecting += !dead && !(*held & SUSPECTED);
	a->believing += dead && !(*held & BELIEVED);
	m->doubted++;
	m->declared_dead += dead;
	*held |= FALSELY | (dead ? BELIEVED : SUSPECTED);
}

/* Record that the observer's doubt has ended or has become justified. */
static void clear_false_doubt(struct gn_beliefs *b, uint32_t observer, uint32_t subject)
{
	struct member *m = &b->members[subject];
	uint8_t *held = belief_byte(b, observer, subject);

	if (!(*held & FALSELY))
		return;
	*held &= (uint8_t)~FALSELY;
	m->doubted--;
	m->declared_dead -= (*held & STATE) == GN_DEAD;
}

static void end_alarm(struct gn_beliefs *b, gn_time t, uint32_t subject)
{
	struct member *m = &b->members[subject];
	uint8_t *held = belief_byte(b, 0, subject);

	if (!m->alarm || m->doubted)
		return;
	b->alarms[m->alarm - 1].until = t;
	m->alarm = 0;
	for (uint32_t observer = 0; observer < b->n; observer++)
		held[observer] &= STATE;
}

/* ---- ground truth ---- */

/* Add (@by 1) or remove (@by -1) the beliefs held by a member in the running counts. */
static void count_beliefs(struct gn_beliefs *b, uint32_t member, int by)
{
	for (uint32_t other = 0; other < b->n; other++) {
		const unsigned state = *belief_byte(b, member, other) & STATE;

		if (other == member)
			continue;
		b->members[other].held.of[state] += by;
		if (is_present(b, other) && is_across(b, member, other)) {
			b->across.of[state] += by;
			b->across.of[*belief_byte(b, other, member) & STATE] += by;
		}
	}
}

/* After its first absence, a member no longer counts as healthy, even for its earlier false alarms. */
static void mark_unhealthy(struct gn_beliefs *b, uint32_t member)
{
	struct member *m = &b->members[member];

	for (size_t i = 0; i < b->n_alarms && !m->was_absent; i++)
		b->alarms[i].healthy &= b->alarms[i].subject != member;
	m->was_absent = true;
}

static void begin_absence(struct gn_beliefs *b, gn_time t, uint32_t member, enum gn_member_status how)
{
	struct member *m = &b->members[member];

	m->detection = begin_detection(b, t, how, member);
	count_beliefs(b, member, -1);
	for (uint32_t other = 0; other < b->n; other++) {
		clear_false_doubt(b, member, other);
		clear_false_doubt(b, other, member);
		end_alarm(b, t, other);
	}
	end_alarm(b, t, member);
	m->absence = how;
	mark_unhealthy(b, member);
	b->present--;
}

static void end_absence(struct gn_beliefs *b, gn_time t, uint32_t member)
{
	struct member *m = &b->members[member];

	b->detections[m->detection - 1].until = t;
	m->max_explained = m->max_doubted;
	count_beliefs(b, member, 1);
	m->absence = GN_PRESENT;
	b->present++;
}

static void reset_beliefs(struct gn_beliefs *b, uint32_t member)
{
	for (uint32_t subject = 0; subject < b->n; subject++)
		set_state(belief_byte(b, member, subject),
			  b->start_unknown && subject != member ? UNHEARD : GN_ALIVE);
}

/* A paused member that is killed or leaves has a new absence, which is measured from that time. */
static void end_while_paused(struct gn_beliefs *b, gn_time t, uint32_t member, enum gn_member_status how)
{
	struct member *m = &b->members[member];
	struct gn_detection *d = &b->detections[m->detection - 1];

	m->absence = how;
	if (d->t == t) {
		d->what = how;
		return;
	}
	d->until = t;
	m->detection = begin_detection(b, t, how, member);
}

/* Prepare for a change of the ground truth at time @t. */
static void begin_change(struct gn_beliefs *b, gn_time t)
{
	if (b->changed != t)
		gn_beliefs_settle(b);
	b->changed = t;
}

void gn_beliefs_presence(struct gn_beliefs *b, gn_time t, uint32_t member, enum gn_member_status now)
{
	const enum gn_member_status before = b->members[member].absence;

	if (now == before)
		return;
	begin_change(b, t);
	if (has_ended(before) && !has_ended(now))
		reset_beliefs(b, member);
	if (before == GN_PRESENT)
		begin_absence(b, t, member, now);
	else if (now == GN_PRESENT)
		end_absence(b, t, member);
	else if (before == GN_PAUSED)
		end_while_paused(b, t, member, now);
	else
		b->members[member].absence = now;
}

static void count_across_partition(struct gn_beliefs *b, gn_time t)
{
	b->across = (struct tally){ 0 };
	for (uint32_t subject = 0; subject < b->n; subject++) {
		for (uint32_t observer = 0; observer < b->n; observer++) {
			if (!is_across(b, observer, subject))
				continue;
			clear_false_doubt(b, observer, subject);
			if (is_present(b, observer) && is_present(b, subject))
				b->across.of[*belief_byte(b, observer, subject) & STATE]++;
		}
		end_alarm(b, t, subject);
	}
}

/* Return whether two numberings of the sides divide the members in the same way. */
static bool is_same_division(const uint32_t *a, const uint32_t *b, uint32_t n)
{
	if (!memcmp(a, b, n * sizeof(*a)))
		return true;
	for (uint32_t m = 1; m < n; m++) {
		uint32_t other = 0;

		while (a[other] != a[m] && b[other] != b[m])
			other++;
		if (a[other] != a[m] || b[other] != b[m])
			return false;
	}
	return true;
}

/* End the current partition and begin the next one, unless the two are the same. */
static void settle_partition(struct gn_beliefs *b, gn_time t)
{
	const bool parted = memcmp(b->next_part, b->next_part + 1, (b->n - 1) * sizeof(*b->part));

	if (parted ? b->parted && is_same_division(b->next_part, b->part, b->n) : !b->parted)
		return;
	if (b->parted) {
		b->detections[b->partition - 1].until = t;
		for (uint32_t m = 0; m < b->n; m++)
			b->members[m].max_explained = b->members[m].max_doubted;
	}
	b->parted = parted;
	if (parted) {
		b->partition = begin_detection(b, t, GN_PARTITIONED, GN_NO_MEMBER);
		memcpy(b->part, b->next_part, b->n * sizeof(*b->part));
		count_across_partition(b, t);
	}
}

void gn_beliefs_partition(struct gn_beliefs *b, gn_time t, const uint32_t *parts)
{
	begin_change(b, t);
	for (uint32_t m = 0; m < b->n; m++)
		b->next_part[m] = parts ? parts[m] : 0;
}

void gn_beliefs_settle(struct gn_beliefs *b)
{
	const gn_time t = b->changed;

	if (t == GN_NEVER)
		return;
	settle_partition(b, t);
	b->changed = GN_NEVER;
	update_all(b, t);
}

/* ---- beliefs ---- */

/*
 * Record a doubt about @m that the observer found itself. If no running member holds a doubt that an absence
 * explains, the doubt is new even if its incarnation was doubted before, as happens after restarts.
 */
static void note_finding(struct member *m, uint64_t incarnation)
{
	const int64_t doubting = m->held.of[GN_SUSPECTED] + m->held.of[GN_DEAD] + m->held.of[GN_LEFT];

	if (doubting == m->doubted)
		m->max_explained = GN_MIN(m->max_explained, incarnation - 1);
	if (!doubting)
		m->max_doubted = incarnation;
}

static bool is_finding(const struct gn_belief *belief, unsigned before)
{
	return before == GN_ALIVE && (belief->why == GN_BY_PROBE || belief->why == GN_BY_TIMEOUT);
}

void gn_beliefs_change(struct gn_beliefs *b, gn_time t, uint32_t observer, const struct gn_belief *belief)
{
	gn_beliefs_settle(b);
	const uint32_t subject = belief->subject;
	const uint64_t incarnation = (uint64_t)belief->incarnation + 1;
	const bool doubts = belief->state == GN_SUSPECTED || belief->state == GN_DEAD;
	const bool across = is_across(b, observer, subject) && is_present(b, subject);
	struct member *m = &b->members[subject];
	uint8_t *held = belief_byte(b, observer, subject);

	if (doubts && is_finding(belief, *held & STATE))
		note_finding(m, incarnation);
	const bool falsely = doubts && (*held & FALSELY || (can_communicate(b, observer, subject) &&
							    incarnation > m->max_explained));

	b->has_incarnations |= belief->incarnation > 0;
	if (doubts)
		m->max_doubted = GN_MAX(m->max_doubted, incarnation);
	clear_false_doubt(b, observer, subject);
	if (is_present(b, observer)) {
		m->held.of[*held & STATE]--;
		m->held.of[belief->state]++;
		b->across.of[*held & STATE] -= across;
		b->across.of[belief->state] += across;
	}
	set_state(held, belief->state);
	if (falsely)
		add_false_doubt(b, t, observer, subject);
	update_member(b, t, subject);
	update_cluster(b, t);
	end_alarm(b, t, subject);
}

int gn_beliefs_of(const struct gn_beliefs *b, uint32_t observer, uint32_t subject)
{
	const unsigned state = *belief_byte(b, observer, subject) & STATE;

	return state == UNHEARD ? -1 : (int)state;
}

struct gn_belief_counts gn_beliefs_count(const struct gn_beliefs *b, uint32_t subject)
{
	const struct tally *t = subject == GN_NO_MEMBER ? &b->across : &b->members[subject].held;

	return (struct gn_belief_counts){ .alive = (uint64_t)t->of[GN_ALIVE],
					  .suspected = (uint64_t)t->of[GN_SUSPECTED],
					  .gone = (uint64_t)(t->of[GN_DEAD] + t->of[GN_LEFT]),
					  .unheard = (uint64_t)t->of[UNHEARD] };
}

bool gn_beliefs_find_dispute(const struct gn_beliefs *b, gn_time since, uint32_t *ret_observer,
			     uint32_t *ret_subject)
{
	for (uint32_t subject = 0; subject < b->n; subject++) {
		for (uint32_t m = 0; b->members[subject].disputed <= since && m < b->n; m++) {
			if (m == subject || !is_present(b, m) ||
			    (gn_beliefs_of(b, m, subject) == GN_ALIVE) == is_present(b, subject))
				continue;
			*ret_observer = m;
			*ret_subject = subject;
			return true;
		}
	}
	return false;
}

gn_time gn_beliefs_converged(const struct gn_beliefs *b)
{
	return b->acquainted;
}

/* ---- creation and results ---- */

int gn_beliefs_new(uint32_t members, bool start_unknown, struct gn_beliefs **ret)
{
	struct gn_beliefs *b = gn_alloc(1, sizeof(*b));

	b->n = b->present = members;
	b->start_unknown = start_unknown;
	b->held = calloc(members, members); /* GN_ALIVE is 0, so pages without doubts are never touched */
	b->acquainted = b->changed = GN_NEVER;
	b->members = calloc(members, sizeof(*b->members));
	b->part = calloc(members, sizeof(*b->part));
	b->next_part = calloc(members, sizeof(*b->next_part));
	if (!b->held || !b->members || !b->part || !b->next_part) {
		gn_beliefs_free(b);
		return -ENOMEM;
	}
	if (start_unknown)
		memset(b->held, UNHEARD, (size_t)members * members);
	for (uint32_t m = 0; m < members; m++) {
		if (start_unknown)
			*belief_byte(b, m, m) = GN_ALIVE;
		b->members[m].held.of[start_unknown ? UNHEARD : GN_ALIVE] = (int64_t)members - 1;
	}
	update_all(b, 0);
	*ret = b;
	return 0;
}

struct gn_beliefs *gn_beliefs_free(struct gn_beliefs *b)
{
	if (!b)
		return NULL;
	free(b->held);
	free(b->members);
	free(b->part);
	free(b->next_part);
	free(b->detections);
	free(b->alarms);
	free(b);
	return NULL;
}

const struct gn_detection *gn_beliefs_detections(const struct gn_beliefs *b, size_t *ret_n)
{
	*ret_n = b->n_detections;
	return b->detections;
}

const struct gn_false_alarm *gn_beliefs_false_alarms(const struct gn_beliefs *b, size_t *ret_n)
{
	*ret_n = b->n_alarms;
	return b->alarms;
}
