/* SPDX-License-Identifier: MIT */
/* Chooses a rare moment of a kept run, and continues that run with a fault at this moment. The start and the
 * end of a run are costly, so the run then provokes and interrupts further moments. */
#include <string.h>

#include "hunt/behavior.h"
#include "hunt/kinds.h"
#include "topo/hunt.h"

enum { ATTEMPTS = 20, PLACES_MAX = 5, EPISODES_MAX = 4, CAUSES_MAX = 3, FOLLOW_UPS_MAX = 2, CALLS_MAX = 4 };

/* ---- choosing a moment ---- */

/* A change of the files or an assertion marks a step of the program. A line may only repeat an error. */
static uint32_t interest_of(const struct gn_space *s, const struct gn_known_behavior *b, bool needs_pattern)
{
	static const uint32_t by_source[GN_FEEDBACK_SOURCES] = {
		[GN_FEEDBACK_OUTPUT] = 2,   [GN_FEEDBACK_STATES] = 2,	  [GN_FEEDBACK_FILES] = 4,
		[GN_FEEDBACK_COVERAGE] = 1, [GN_FEEDBACK_ASSERTIONS] = 8,
	};
	const struct gn_sighting *e = &b->example;

	if (b->kept_run == GN_NONE || !(s->topology->hunt->feedback >> e->source & 1) ||
	    gn_is_common_counter(b) || (needs_pattern && !*e->pattern) ||
	    !gn_space_can_meet(s, e->node, e->at))
		return 0;
	const uint32_t per_run = e->count / GN_MAX(b->runs, 1u);

	if (e->source == GN_FEEDBACK_FILES && !(s->triggers & 1u << GN_ON_SYNC))
		return 1 << 12; /* a fault without a trigger comes too late for most steps */
	/* A long way to a behavior leaves little room to go on. */
	return (by_source[e->source] << (b->was_attempted ? 15 : 16)) /
	       (33 - (uint32_t)__builtin_clz(per_run | 1)) /
	       (b->fewest_faults == UINT32_MAX ? 1 : GN_MAX(b->fewest_faults, 1u));
}

/* One step of weighted reservoir sampling. Return: whether the item replaces the chosen one. */
static bool takes_over(struct gn_rand *random, uint64_t weight, uint64_t *total)
{
	*total += weight;
	return weight && gn_rand_below(random, *total) < weight;
}

/* A moment with more behaviors has more places at which it can be interrupted. Its weight is limited, because
 * a step may also just be verbose. */
static struct gn_known_behavior *choose(struct gn_behaviors *b, const struct gn_space *s, bool needs_pattern,
					struct gn_rand *random)
{
	GN_CLEANUP(gn_free_p) struct interest {
		uint64_t best, sum;
	} *interests = gn_alloc(b->n_moments + 1, sizeof(*interests));
	struct gn_known_behavior *chosen = NULL;
	uint32_t moment = GN_NONE;
	uint64_t total = 0;

	for (size_t i = 0; i < b->n; i++) {
		const uint32_t interest = interest_of(s, &b->all[i], needs_pattern);

		if (!interest)
			continue;
		struct interest *of_moment = &interests[*b->all[i].moment];

		of_moment->best = GN_MAX(of_moment->best, interest);
		of_moment->sum += interest;
	}
	for (uint32_t m = 0; m < b->n_moments; m++) {
		const uint64_t weight = GN_MIN(interests[m].sum, PLACES_MAX * interests[m].best);

		if (takes_over(random, weight / (UINT64_C(4) + b->attempts[m]), &total))
			moment = m;
	}
	if (moment == GN_NONE)
		return NULL;
	total = 0;
	for (size_t i = 0; i < b->n; i++)
		if (*b->all[i].moment == moment &&
		    takes_over(random, interest_of(s, &b->all[i], needs_pattern), &total))
			chosen = &b->all[i];
	return chosen;
}

/* ---- aiming at it ---- */

struct plan {
	const struct gn_space *s;
	struct gn_rand *random;
	struct gn_faults *faults;
	bool is_first_attempt; /* at the behavior, which therefore gets the likeliest fault: a crash of its
				  node */
};

static bool try_append(const struct plan *p, const struct gn_drawn_fault *f)
{
	if (p->faults->n == GN_FAULTS_MAX)
		return false;
	p->faults->all[p->faults->n++] = *f;
	if (gn_space_admits(p->s, p->faults))
		return true;
	p->faults->n--;
	return false;
}

/* The faults that interrupt a step of a program depend most on their moment. */
static enum gn_drawn_kind draw_kind(const struct plan *p, bool is_at_file)
{
	static const uint8_t weights[GN_DRAWN_KINDS] = {
		[GN_DRAWN_KILL] = 24,	  [GN_DRAWN_LOSE_DATA] = 24, [GN_DRAWN_OPERATION] = 24,
		[GN_DRAWN_CUT] = 16,	  [GN_DRAWN_PAUSE] = 10,     [GN_DRAWN_PARTITION] = 8,
		[GN_DRAWN_SLOW_DISK] = 8, [GN_DRAWN_DELAY] = 6,	     [GN_DRAWN_ONE_WAY] = 4,
		[GN_DRAWN_REORDER] = 4,	  [GN_DRAWN_LOAD] = 4,
	};
	enum gn_drawn_kind chosen = 0;
	uint64_t total = 0;

	for (enum gn_drawn_kind kind = 0; kind < GN_DRAWN_KINDS; kind++) {
		const uint64_t weight =
			(weights[kind] ?: 1u) * (is_at_file && kind == GN_DRAWN_LOSE_DATA ? 4u : 1u);

		if (p->s->kinds >> kind & 1 && takes_over(p->random, weight, &total))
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

/* Append a fault that meets the behavior @e, which is expected in the period @due. Most faults hit the node
 * that shows the behavior. The others may hit the peer with which it is working. */
static bool strike(const struct plan *p, const struct gn_sighting *e, struct gn_period due, bool is_exact)
{
	for (int i = 0; i < ATTEMPTS; i++) {
		const bool must_crash = p->is_first_attempt && i < ATTEMPTS / 2;
		const enum gn_drawn_kind kind = draw_kind(p, e->source == GN_FEEDBACK_FILES);
		const uint32_t victim = !must_crash && gn_one_in(p->random, 3) ? GN_NONE : e->node;
		struct gn_drawn_fault f = gn_space_draw_step(p->s, p->random, kind, victim);

		if (must_crash && !gn_verb_stops_processes(gn_kind_rows[kind].verb))
			continue;
		f.when = draw_trigger(p, e, is_exact && !must_crash);
		f.at = GN_MAX(due.from / GN_MSEC * GN_MSEC, p->s->from);
		if (f.when.count)
			f.when.within_ms = (uint32_t)((due.until - due.from) / GN_MSEC);
		else
			f.at += GN_MSEC + gn_up_to(p->random, GN_SEC / 4 >> gn_rand_below(p->random, 8));
		if (try_append(p, &f))
			return true;
	}
	return false;
}

/* The program often repeats the interrupted step. Damage may also stay hidden until a restart or an election.
 */
static void follow_up(const struct plan *p, const struct gn_sighting *e)
{
	const struct gn_drawn_fault *last = &p->faults->all[p->faults->n - 1];
	const gn_time end = last->at + last->duration;

	if (*e->pattern && gn_one_in(p->random, 4)) {
		strike(p, e, (struct gn_period){ end, end + p->s->role_wait }, false);
		return;
	}
	const uint32_t victims[] = { GN_TARGET_LEADER, e->node, GN_NONE };

	for (int i = 0; i < ATTEMPTS; i++) {
		const uint32_t victim = victims[gn_rand_below(p->random, GN_ARRAY_LEN(victims))];
		struct gn_drawn_fault f = gn_space_draw_step(p->s, p->random, draw_kind(p, false), victim);

		f.at = gn_draw_next_start(p->random, last, gn_space_time_scale(p->s), true);
		if (f.kind == GN_DRAWN_LOSE_DATA &&
		    p->s->triggers & 1u << GN_ON_SYNC) /* there is data to lose */
			f.when = (struct gn_drawn_trigger){
				GN_ON_SYNC, 1, .within_ms = (uint32_t)(p->s->role_wait / 2 / GN_MSEC)
			};
		if (try_append(p, &f))
			return;
	}
}

/* Repeat the faults @kept up to the behavior @e, and interrupt it. */
static bool replay(const struct plan *p, const struct gn_faults *kept, const struct gn_sighting *e,
		   bool is_exact)
{
	const gn_time at = (gn_time)e->at;
	const gn_dur wait = p->s->role_wait;
	const gn_dur lead = e->source == GN_FEEDBACK_COVERAGE
				    ? gn_up_to(p->random, GN_SEC) /* it is read late */
			    : is_exact || !*e->pattern ? 0
						       : wait / 2;

	for (const struct gn_drawn_fault *f = kept->all; f < kept->all + kept->n; f++)
		if (f->at <= at)
			try_append(p, f);
	return strike(p, e, (struct gn_period){ at - GN_MIN(lead, at), at + wait / 2 }, is_exact);
}

/* After the faults so far, repeat those of @kept that closely precede the behavior @e, and interrupt it. */
static bool provoke(const struct plan *p, const struct gn_faults *kept, const struct gn_sighting *e)
{
	const gn_dur scale = gn_space_time_scale(p->s), wait = p->s->role_wait;
	const gn_time at = (gn_time)e->at;
	gn_time origin = at, start = p->s->steady;
	uint32_t first, end = 0;

	for (const struct gn_drawn_fault *f = p->faults->all; f < p->faults->all + p->faults->n; f++)
		if (f->kind != GN_DRAWN_LOAD)
			start = GN_MAX(start, gn_fault_end(p->s, f));
	start += gn_up_to(p->random, scale / 4);
	while (end < kept->n && kept->all[end].at <= at)
		end++;
	for (first = end; first && end - first < CAUSES_MAX &&
			  gn_fault_end(p->s, &kept->all[first - 1]) + scale / 2 > origin;)
		origin = kept->all[--first].at;
	if (first == end) /* the behavior recurs by itself */
		return strike(p, e, (struct gn_period){ start, start + GN_MIN(at + wait / 2, 2 * wait) },
			      false);
	if (first && kept->all[first].when.count) /* its own cause is missing */
		return false;
	for (uint32_t i = first; i < end; i++) {
		struct gn_drawn_fault f = kept->all[i];

		f.at = start + (f.at - origin);
		if (!try_append(p, &f))
			return false;
	}
	const gn_time due = start + (at - origin);

	return strike(p, e, (struct gn_period){ due - GN_MIN(wait / 4, at - origin), due + wait / 2 }, false);
}

bool gn_behaviors_steer(struct gn_behaviors *b, const struct gn_space *s, struct gn_rand *random,
			struct gn_kept_run *ret)
{
	struct plan p = { s, random, &ret->faults, false };

	ret->faults.n = 0;
	for (size_t episode = 0; episode < GN_MIN(b->n_kept / 2 + 1, (size_t)EPISODES_MAX); episode++) {
		const uint32_t before = ret->faults.n;
		struct gn_known_behavior *aim = choose(b, s, before, random);

		if (!aim)
			break;
		const struct gn_kept_run *kept = &b->kept[aim->kept_run];
		const bool is_exact = s->environment.is_repeatable && aim->kept_run >= b->n_inherited_runs;

		p.is_first_attempt = !aim->was_attempted;
		if (!before && replay(&p, &kept->faults, &aim->example, is_exact)) {
			ret->seed = s->fixed_seed ? ret->seed : kept->seed;
		} else {
			ret->faults.n = before;
			if (!provoke(&p, &kept->faults, &aim->example)) {
				ret->faults.n = before;
				continue;
			}
		}
		b->attempts[*aim->moment]++;
		aim->was_attempted = true;
		p.is_first_attempt = false;
		for (uint64_t n = gn_rand_below(random, FOLLOW_UPS_MAX + 1); n; n--)
			follow_up(&p, &aim->example);
	}
	gn_faults_sort(&ret->faults);
	return ret->faults.n;
}
