/* SPDX-License-Identifier: MIT */
/* Chooses a rare moment of a kept run, and continues that run with a fault at this moment. The start and the
 * end of a run are costly, so the run then provokes and interrupts further moments. A second strategy
 * provokes the moments of a recovery with a schedule of its own. */
#include <string.h>

#include "hunt/behavior.h"
#include "hunt/kinds.h"
#include "topo/hunt.h"

enum { ATTEMPTS = 20, POSTPONEMENTS = 6 };
enum { RARE = 10 }; /* a behavior is rare if at most one run in this many shows it */
enum { PLACES_MAX = 2, EPISODES_MAX = 4, CAUSES_MAX = 3, FOLLOW_UPS_MAX = 2, CALLS_MAX = 4 };

/* ---- choosing a moment ---- */

/* At the conclusion of a step, a node's files have changed, but its peers do not know that yet. */
static bool is_conclusion(const struct gn_known_behavior *b)
{
	return b->family->count ? 3 * b->family->conclusions > b->family->count : b->example.concludes;
}

/* Return whether a trigger can expect @b after similar faults. Other behavior needs an exact replay. */
static bool is_provokable(const struct gn_behaviors *all, const struct gn_known_behavior *b)
{
	return *b->example.pattern && b->runs + b->is_inherited > all->runs / RARE;
}

/* An assertion marks a step of the program, whereas a line may only repeat an error. crash_points.c covers
 * the changes of files. */
static uint64_t interest_of(const struct gn_behaviors *all, const struct gn_space *s,
			    const struct gn_known_behavior *b, bool must_provoke)
{
	enum { CONCLUSION = 48 };
	static const uint32_t by_source[GN_FEEDBACK_SOURCES] = {
		[GN_FEEDBACK_OUTPUT] = 2,   [GN_FEEDBACK_STATES] = 4,	   [GN_FEEDBACK_FILES] = 1,
		[GN_FEEDBACK_COVERAGE] = 1, [GN_FEEDBACK_ASSERTIONS] = 24,
	};
	const struct gn_sighting *e = &b->example;

	if (b->kept_run == GN_NONE || !(s->topology->hunt->feedback >> e->source & 1) ||
	    gn_is_common_counter(b) || (must_provoke && !is_provokable(all, b)) ||
	    !gn_space_can_meet(s, e->node, e->at))
		return 0;
	const uint64_t runs = all->runs + UINT64_C(1);
	uint64_t interest = is_conclusion(b) ? CONCLUSION : by_source[e->source];

	interest <<= b->family->was_attempted ? 15 : 16;
	/* Random faults meet frequent behavior anyway. */
	interest = interest * runs / (runs + b->family->count);
	/* A long way to a behavior leaves little room to go on. */
	interest /= b->fewest_faults == UINT32_MAX ? 1 : GN_MAX(b->fewest_faults, 1u);
	return 1 + interest / (1 + b->vain_waits);
}

void gn_steering_miss(struct gn_behaviors *b, const struct gn_drawn_fault *f)
{
	for (size_t i = 0; f->when.count && f->when.has_node && *f->when.pattern && i < b->n; i++)
		b->all[i].vain_waits += b->all[i].example.node == f->when.node &&
					!strcmp(b->all[i].example.pattern, f->when.pattern);
}

/* One step of weighted reservoir sampling. Return: whether the item replaces the chosen one. */
static bool takes_over(struct gn_rand *random, uint64_t weight, uint64_t *total)
{
	*total += weight;
	return weight && gn_rand_below(random, *total) < weight;
}

/* A moment with more behaviors has more places at which it can be interrupted. Its weight is limited, because
 * a step may also just be verbose. */
static struct gn_known_behavior *choose(struct gn_behaviors *b, const struct gn_space *s, bool must_provoke,
					struct gn_rand *random)
{
	GN_CLEANUP(gn_free_p) struct interest {
		uint64_t best, sum;
	} *interests = gn_alloc(b->n_moments + 1, sizeof(*interests));
	struct gn_known_behavior *chosen = NULL;
	uint32_t moment = GN_NONE;
	uint64_t total = 0;

	for (size_t i = 0; i < b->n; i++) {
		const uint64_t interest = interest_of(b, s, &b->all[i], must_provoke);

		if (!interest)
			continue;
		struct interest *of_moment = &interests[b->all[i].family->moment];

		of_moment->best = GN_MAX(of_moment->best, interest);
		of_moment->sum += interest;
	}
	for (uint32_t m = 0; m < b->n_moments; m++) {
		const uint64_t weight = GN_MIN(interests[m].sum, PLACES_MAX * interests[m].best);

		if (takes_over(random, (weight << 16) / (UINT64_C(6) + b->attempts[m]), &total))
			moment = m;
	}
	if (moment == GN_NONE)
		return NULL;
	total = 0;
	for (size_t i = 0; i < b->n; i++)
		if (b->all[i].family->moment == moment &&
		    takes_over(random, interest_of(b, s, &b->all[i], must_provoke), &total))
			chosen = &b->all[i];
	return chosen;
}

/* ---- aiming at it ---- */

struct plan {
	const struct gn_space *s;
	struct gn_rand *random;
	struct gn_faults *faults;
	uint32_t kinds;			      /* mask of those that the run may add */
	bool is_at_conclusion, is_provokable; /* the behavior of the present episode */
	gn_time calm;			      /* when the faults so far will probably have ended */
};

/* Append @f, which will probably begin at the time @due. */
static bool try_append(struct plan *p, const struct gn_drawn_fault *f, gn_time due)
{
	if (!gn_space_try_append(p->s, p->faults, f))
		return false;
	if (f->kind != GN_DRAWN_LOAD)
		p->calm = GN_MAX(p->calm, due + f->duration);
	return true;
}

/* The faults that interrupt a step of a program depend most on their moment. After a stall, the peers have
 * timed out and retried, but the node still remembers the step. */
static enum gn_drawn_kind draw_kind(const struct plan *p, bool prefers_stall)
{
	static const uint8_t weights[GN_DRAWN_KINDS] = {
		[GN_DRAWN_KILL] = 20,	  [GN_DRAWN_LOSE_DATA] = 24, [GN_DRAWN_SLOW_DISK] = 18,
		[GN_DRAWN_CUT] = 16,	  [GN_DRAWN_PAUSE] = 10,     [GN_DRAWN_OPERATION] = 12,
		[GN_DRAWN_PARTITION] = 4, [GN_DRAWN_DELAY] = 8,	     [GN_DRAWN_ONE_WAY] = 4,
		[GN_DRAWN_REORDER] = 4,	  [GN_DRAWN_LOAD] = 2,
	};
	enum gn_drawn_kind chosen = 0;
	uint64_t total = 0;

	for (enum gn_drawn_kind kind = 0; kind < GN_DRAWN_KINDS; kind++) {
		const bool is_preferred =
			prefers_stall && (kind == GN_DRAWN_SLOW_DISK || kind == GN_DRAWN_PAUSE);

		if (p->kinds >> kind & 1 &&
		    takes_over(p->random, (weights[kind] ?: 1u) * (is_preferred ? 4 : 1), &total))
			chosen = kind;
	}
	return chosen;
}

/* Return a trigger that fires at the behavior @e. If the time of @e is exact, the fault can instead wait for
 * one of the next calls on files, or for nothing. */
static struct gn_drawn_trigger draw_trigger(const struct plan *p, const struct gn_sighting *e, bool is_exact)
{
	const enum gn_trigger_kind call = gn_one_in(p->random, 4) ? GN_ON_WRITE : GN_ON_SYNC;
	struct gn_drawn_trigger when = { call, 1, .has_node = true, .node = e->node };

	if (*e->pattern && !(is_exact && gn_one_in(p->random, 3))) {
		when.kind = e->source == GN_FEEDBACK_OUTPUT   ? GN_ON_OUTPUT
			    : e->source == GN_FEEDBACK_STATES ? GN_ON_STATE
							      : call;
		strcpy(when.pattern, e->pattern);
	} else if (e->source == GN_FEEDBACK_FILES || gn_one_in(p->random, 2)) {
		when.count += (uint32_t)gn_rand_below(p->random, CALLS_MAX);
	} else {
		when.count = 0;
	}
	return when.count && p->s->triggers & 1u << when.kind ? when
							      : (struct gn_drawn_trigger){ .count = 0 };
}

/* Append a fault that meets the behavior @e, which is expected at the time @due, or up to @lead earlier. Most
 * faults hit the node that shows the behavior. The others may hit the peer with which it is working. */
static bool strike(struct plan *p, const struct gn_sighting *e, gn_time due, gn_dur lead, bool is_exact)
{
	const gn_dur wait = lead + p->s->role_wait + (is_exact ? 0 : gn_space_time_scale(p->s) / 2);

	for (int i = 0; i < ATTEMPTS; i++) {
		const uint32_t victim = gn_one_in(p->random, 4) ? GN_NONE : e->node;
		struct gn_drawn_fault f =
			gn_space_draw_step(p->s, p->random, draw_kind(p, p->is_at_conclusion), victim);

		f.when = draw_trigger(p, e, is_exact);
		f.at = GN_MAX((due - GN_MIN(lead, due)) / GN_MSEC * GN_MSEC, p->s->from);
		if (f.when.count)
			f.when.within_ms = (uint32_t)(wait / GN_MSEC);
		else
			f.at += GN_MSEC + gn_up_to(p->random, GN_SEC / 4 >> gn_rand_below(p->random, 8));
		if (try_append(p, &f, due))
			return true;
	}
	return false;
}

/* The program often repeats the interrupted step. Damage may also stay hidden until a restart or an election.
 */
static void follow_up(struct plan *p, const struct gn_sighting *e)
{
	const struct gn_drawn_fault *last = &p->faults->all[p->faults->n - 1];

	if (p->is_provokable && gn_one_in(p->random, 4)) {
		strike(p, e, last->at + last->duration, 0, false);
		return;
	}
	const uint32_t victims[] = { GN_TARGET_LEADER, e->node, GN_NONE };

	for (int i = 0; i < ATTEMPTS; i++) {
		const uint32_t victim = victims[gn_rand_below(p->random, GN_ARRAY_LEN(victims))];
		struct gn_drawn_fault f = gn_space_draw_step(p->s, p->random, draw_kind(p, false), victim);

		f.at = gn_draw_next_start(p->random, last, gn_space_time_scale(p->s), true);
		if (try_append(p, &f, f.at))
			return;
	}
}

/* Begin one of the user's operations on @victim shortly before the time @due, when it will be half done. */
static bool try_operation(struct plan *p, uint32_t victim, gn_time due)
{
	const gn_dur scale = gn_space_time_scale(p->s);
	struct gn_drawn_fault f = gn_space_draw_step(p->s, p->random, GN_DRAWN_OPERATION, victim);
	const gn_dur lead = scale / 8 + gn_up_to(p->random, scale / 4);

	f.at = (due - GN_MIN(lead, due)) / GN_MSEC * GN_MSEC;
	return try_append(p, &f, f.at);
}

/* Perhaps begin an operation before the time @due, or before the faults so far end. Return: whether there is
 * one. */
static bool overlay_operation(struct plan *p, gn_time due)
{
	const uint32_t victims[] = { GN_TARGET_FOLLOWER, GN_TARGET_FOLLOWER, GN_TARGET_LEADER, GN_NONE };
	const gn_time latest = p->calm + gn_space_time_scale(p->s) > due ? GN_MIN(due, p->calm) : due;

	if (!(p->s->kinds & 1u << GN_DRAWN_OPERATION) || !p->is_provokable || gn_one_in(p->random, 3))
		return false;
	for (int i = 0; i < ATTEMPTS; i++)
		if (try_operation(p, victims[gn_rand_below(p->random, GN_ARRAY_LEN(victims))], latest))
			return true;
	return false;
}

/* Repeat the fault @f at the time @start. It need not last long beyond the behavior that is expected at @due.
 */
static bool repeat_cause(struct plan *p, struct gn_drawn_fault f, gn_time start, gn_time due)
{
	const gn_dur needed = (due - start) / GN_MSEC * GN_MSEC + p->s->shortest;
	const gn_dur spare = gn_up_to(p->random, gn_space_time_scale(p->s));

	f.at = start;
	f.duration = GN_MIN(f.duration, needed + spare);
	return try_append(p, &f, start);
}

/* Repeat the faults @kept up to the behavior @e, and interrupt it. */
static bool replay(struct plan *p, const struct gn_faults *kept, const struct gn_sighting *e, bool is_exact)
{
	const gn_time at = (gn_time)e->at;

	for (const struct gn_drawn_fault *f = kept->all; f < kept->all + kept->n; f++)
		if (f->at <= at)
			repeat_cause(p, *f, f->at, at);
	is_exact &= !overlay_operation(p, at);
	const gn_dur lead = e->source == GN_FEEDBACK_COVERAGE
				    ? gn_up_to(p->random, GN_SEC) /* it is read late */
			    : !*e->pattern ? 0
			    : is_exact	   ? GN_MSEC
					   : p->s->role_wait / 2;

	return strike(p, e, at, lead, is_exact);
}

/* After the faults so far, repeat those of @kept that closely precede the behavior @e, and interrupt it. */
static bool provoke(struct plan *p, const struct gn_faults *kept, const struct gn_sighting *e)
{
	const gn_dur scale = gn_space_time_scale(p->s);
	const gn_time at = (gn_time)e->at;
	const gn_time start = (p->calm + scale / 8) / GN_MSEC * GN_MSEC + gn_up_to(p->random, scale / 4);
	gn_time origin = at;
	uint32_t first, end = 0;

	while (end < kept->n && kept->all[end].at <= at)
		end++;
	for (first = end; first && end - first < CAUSES_MAX &&
			  gn_fault_end(p->s, &kept->all[first - 1]) + scale / 2 > origin;)
		origin = kept->all[--first].at;
	if (first && first < end && kept->all[first].when.count) /* its own cause is missing */
		return false;
	const gn_time due = start + (at - origin);

	for (uint32_t i = first; i < end; i++)
		if (!repeat_cause(p, kept->all[i], start + (kept->all[i].at - origin), due))
			return false;
	overlay_operation(p, due);
	return strike(p, e, due, GN_MIN(p->s->role_wait / 2, at - origin), false);
}

/* Append an episode at the behavior @aim. Only the first one of a run can replay the past. A later one is
 * postponed while it conflicts with faults that may still be waiting for their triggers. */
static bool add_episode(struct plan *p, const struct gn_behaviors *b, const struct gn_known_behavior *aim,
			uint64_t *seed)
{
	const struct gn_kept_run *kept = &b->kept[aim->kept_run];
	const bool is_exact = p->s->environment.is_repeatable && aim->kept_run >= b->n_inherited_runs;
	const uint32_t before = p->faults->n;
	const gn_time calm = p->calm;

	p->is_at_conclusion = is_conclusion(aim);
	p->is_provokable = is_provokable(b, aim);
	if (!before && replay(p, &kept->faults, &aim->example, is_exact)) {
		*seed = p->s->fixed_seed ? *seed : kept->seed;
		return true;
	}
	for (uint32_t i = 0; i < POSTPONEMENTS; i++) {
		p->faults->n = before;
		p->calm = calm + i * p->s->role_wait / 2;
		if (provoke(p, &kept->faults, &aim->example))
			return true;
	}
	p->faults->n = before;
	p->calm = calm;
	return false;
}

/* A restart repairs all damage to the memory of a program, so half of the runs add none. */
static uint32_t draw_kinds(const struct gn_space *s, struct gn_rand *random)
{
	const uint32_t others =
		s->kinds & ~(1u << GN_DRAWN_KILL | 1u << GN_DRAWN_POWER_OFF | 1u << GN_DRAWN_LOSE_DATA);

	return others && gn_one_in(random, 2) ? others : s->kinds;
}

bool gn_behaviors_steer(struct gn_behaviors *b, const struct gn_space *s, struct gn_rand *random,
			struct gn_kept_run *ret)
{
	struct plan p = { s, random, &ret->faults, draw_kinds(s, random), .calm = s->steady };

	ret->faults.n = 0;
	for (size_t episode = 0; episode < GN_MIN(b->n_kept / 2 + 1, (size_t)EPISODES_MAX); episode++) {
		struct gn_known_behavior *aim = choose(b, s, ret->faults.n, random);

		if (!aim || !add_episode(&p, b, aim, &ret->seed))
			continue;
		b->attempts[aim->family->moment]++;
		aim->family->was_attempted = true;
		for (int n = 0; n < FOLLOW_UPS_MAX && gn_one_in(random, 2); n++)
			follow_up(&p, &aim->example);
	}
	gn_faults_sort(&ret->faults);
	return ret->faults.n;
}

/* ---- stalling a member that has just caught up ---- */

/* Return the conclusion of a step that the first run, which has no faults, has not shown; or NULL. */
static const struct gn_sighting *choose_recovery(const struct gn_behaviors *b, const struct plan *p)
{
	const struct gn_sighting *chosen = NULL;
	uint64_t total = 0;

	for (const struct gn_known_behavior *k = b->all; k < b->all + b->n; k++)
		if (k->family->first_run > 1 && is_conclusion(k) && *k->example.pattern &&
		    takes_over(p->random, interest_of(b, p->s, k, false) * k->runs, &total))
			chosen = &k->example;
	return chosen;
}

/* An operation on a peer can make the cluster depend on the member that is behind. The run has only one such
 * episode, because the failover in a second one would free a member that is stuck. */
bool gn_behaviors_stall_catch_up(struct gn_behaviors *b, const struct gn_space *s, struct gn_rand *random,
				 struct gn_kept_run *ret)
{
	struct plan p = { s, random, &ret->faults, .kinds = s->kinds };
	const struct gn_sighting *line = s->n_targets > 1 ? choose_recovery(b, &p) : NULL;

	if (!line)
		return false;
	const uint64_t index = gn_rand_below(random, s->n_targets);
	const uint32_t member = s->targets[index];
	const uint32_t peer =
		s->targets[(index + 1 + gn_rand_below(random, s->n_targets - 1)) % s->n_targets];
	const gn_dur length = GN_MIN(gn_space_time_scale(s) / GN_MSEC * GN_MSEC, s->longest);
	const bool pauses = !(s->kinds & 1u << GN_DRAWN_SLOW_DISK) || gn_one_in(random, 4);
	const struct gn_drawn_fault outage = { GN_DRAWN_PARTITION, s->steady + gn_up_to(random, length / 2),
					       length, .targets = { 1, { member } } };
	struct gn_drawn_fault stall = { pauses ? GN_DRAWN_PAUSE : GN_DRAWN_SLOW_DISK, outage.at + length,
					length, .targets = outage.targets };

	stall.severity = gn_kind_severities(stall.kind) - 1;
	stall.when = (struct gn_drawn_trigger){ GN_ON_OUTPUT, 1, .has_node = true, .node = member,
						.within_ms = (uint32_t)(length / GN_MSEC) };
	strcpy(stall.when.pattern, line->pattern);
	ret->faults.n = 0;
	if (!try_append(&p, &outage, outage.at) || !try_append(&p, &stall, stall.at))
		return false;
	if (s->kinds & 1u << GN_DRAWN_OPERATION && !gn_one_in(random, 4))
		try_operation(&p, peer, stall.at);
	gn_faults_sort(&ret->faults);
	return true;
}
