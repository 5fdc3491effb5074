/* SPDX-License-Identifier: MIT */
/* Crashes the programs at the writes and syncs of each kind of file that they have created or renamed. A run
 * waits for many such crash points at once, so it needs no knowledge of when a program reaches them. */
#include <string.h>

#include "hunt/behavior.h"
#include "hunt/kinds.h"
#include "topo/hunt.h"

enum { POINTS_MAX = 256, ATTEMPTS = 100, CALLS_MAX = 4, CATCH_UPS_MAX = 3 };
/* A crash point that a run has not reached counts as this many further attempts. */
enum { MISS_PENALTY = 2 };
/* Once each point has had this many attempts, half of the turns go to other strategies. */
enum { THOROUGH = 2 };

static struct gn_crash_point *find(const struct gn_behaviors *b, const struct gn_space *s, uint32_t node,
				   const struct gn_drawn_trigger *when)
{
	for (size_t i = 0; i < b->n_points; i++) {
		struct gn_crash_point *p = &b->points[i];

		if (node < s->topology->n_nodes && p->group == gn_group_of(s->topology, node) &&
		    p->when.kind == when->kind && !strcmp(p->when.pattern, when->pattern))
			return p;
	}
	return NULL;
}

static void add(struct gn_behaviors *b, const struct gn_space *s, uint32_t node, enum gn_trigger_kind call,
		const char *pattern)
{
	struct gn_crash_point p = { gn_group_of(s->topology, node), .when = { call, .count = 1 } };

	if (!(s->triggers & 1u << call) || !gn_is_drawn_pattern(pattern) || b->n_points == POINTS_MAX)
		return;
	strcpy(p.when.pattern, pattern);
	if (!find(b, s, node, &p.when))
		*GN_APPEND(b->points, b->n_points, b->cap_points) = p;
}

/* The empty pattern also matches directories, and the files that exist from the start. */
static void list_points(struct gn_behaviors *b, const struct gn_space *s)
{
	for (size_t i = 0; i < b->n; i++) {
		const struct gn_sighting *e = &b->all[i].example;
		const char *path = strchr(e->text, '/');

		if (e->source != GN_FEEDBACK_FILES || !path || !strncmp(e->text, "delete ", 7) ||
		    e->node >= s->topology->n_nodes || !(s->traits[e->node] & GN_TRAIT_TARGET))
			continue;
		add(b, s, e->node, GN_ON_SYNC, "");
		add(b, s, e->node, GN_ON_SYNC, path);
		add(b, s, e->node, GN_ON_WRITE, path);
	}
}

static struct gn_crash_point *least_attempted(const struct gn_behaviors *b, struct gn_rand *random)
{
	struct gn_crash_point *least = b->points;
	uint32_t ties = 0;

	for (struct gn_crash_point *p = b->points; p < b->points + b->n_points; p++) {
		ties = p->attempts < least->attempts ? 0 : ties;
		if (p->attempts <= least->attempts && gn_one_in(random, ++ties))
			least = p;
	}
	return least;
}

static bool takes_turn(struct gn_behaviors *b, const struct gn_space *s, struct gn_rand *random)
{
	if (s->topology->hunt->feedback & 1u << GN_FEEDBACK_FILES)
		list_points(b, s);
	return b->n_points && (least_attempted(b, random)->attempts < THOROUGH || !gn_one_in(random, 2));
}

/* A program has the most unsynced data when it begins a sync. Its peers hide a loss unless they crash too. */
static struct gn_drawn_fault draw_crash(const struct gn_space *s, struct gn_rand *random,
					const struct gn_crash_point *p, uint32_t member)
{
	const bool loses_data =
		s->kinds & 1u << GN_DRAWN_LOSE_DATA && (p->when.kind == GN_ON_SYNC || gn_one_in(random, 2));
	const gn_dur scale = gn_space_time_scale(s);
	struct gn_drawn_fault f = { loses_data ? GN_DRAWN_LOSE_DATA : GN_DRAWN_KILL, .when = p->when };
	const bool hits_all = gn_one_in(random, 8), falls_behind = !hits_all && gn_one_in(random, 8);

	for (uint32_t i = 0; i < (hits_all ? p->group->count : 1); i++)
		gn_targets_add(&f.targets, p->group->first + (member + i) % p->group->count);
	f.severity = loses_data && !gn_one_in(random, 5) ? 1u + gn_one_in(random, 2) : 0;
	f.duration = GN_MIN(s->shortest + gn_up_to(random, falls_behind ? scale : scale / 16), s->longest);
	if (p->attempts && gn_one_in(random, 3))
		f.when.count += (uint32_t)gn_rand_below(random, CALLS_MAX);
	return f;
}

/* Append @f, which waits for its crash point from the time @at until the window ends. */
static void arm(const struct gn_space *s, struct gn_faults *faults, struct gn_drawn_fault f, gn_time at)
{
	f.at = at;
	f.when.within_ms = (uint32_t)((s->until - GN_MIN(at + f.duration, s->until)) / GN_MSEC);
	gn_space_try_append(s, faults, &f);
}

/* A wrong recovery from a torn record shows in the next recovery, unless a compaction comes first. So crash
 * @member at the frequent point @p, and again each time that it has worked for a moment. */
static void crash_repeatedly(const struct gn_space *s, struct gn_rand *random, const struct gn_crash_point *p,
			     uint32_t member, struct gn_faults *faults)
{
	const gn_dur scale = gn_space_time_scale(s);
	gn_time at = s->steady + gn_up_to(random, (s->until - s->steady) / 2);

	for (uint32_t i = 0; i < s->topology->hunt->max_faults / 3; i++) {
		const struct gn_drawn_fault f = draw_crash(s, random, p, member);

		arm(s, faults, f, at);
		at += (f.duration + s->startup + scale / 8) / GN_MSEC * GN_MSEC + gn_up_to(random, scale / 8);
	}
}

/* Damage often shows only in a later recovery of the same node, so most crashes of a run hit one. A higher
 * load brings more compactions. */
bool gn_crash_points_draw(struct gn_behaviors *b, const struct gn_space *s, struct gn_rand *random,
			  struct gn_kept_run *ret)
{
	const uint32_t most = s->topology->hunt->max_faults,
		       member = (uint32_t)gn_rand_below(random, 1 << 20);
	const gn_dur window = (s->until - s->steady) / GN_MSEC * GN_MSEC;

	if (!takes_turn(b, s, random))
		return false;
	ret->faults.n = 0;
	if (most > 1 && gn_one_in(random, 2))
		gn_space_try_append(s, &ret->faults,
				    &(struct gn_drawn_fault){ GN_DRAWN_LOAD, s->steady,
							      window / 2 / GN_MSEC * GN_MSEC,
							      .severity = 1 });
	const uint32_t loads = ret->faults.n;

	/* The first point is any sync. The next member is used because the crashes below mostly spare it. */
	crash_repeatedly(s, random, b->points, member + 1, &ret->faults);
	for (int i = 0; i < ATTEMPTS && ret->faults.n < most; i++) {
		struct gn_crash_point *p = least_attempted(b, random);
		const struct gn_drawn_fault f =
			draw_crash(s, random, p, member + (gn_one_in(random, 4) ? (uint32_t)i : 0));
		/* A program writes some files only in its first start. */
		const bool is_early = gn_space_can_meet_start(s, f.targets.all[0]) && gn_one_in(random, 2);

		p->attempts++;
		arm(s, &ret->faults, f, is_early ? s->from : s->steady + gn_up_to(random, window / 3 * 2));
	}
	gn_faults_sort(&ret->faults);
	return ret->faults.n > loads;
}

/* Let @node fall behind from the time @at on, and crash it at its @count-th write or sync afterward. A higher
 * load makes its peers compact their logs meanwhile. Return: when the node has probably recovered. */
static gn_time interrupt_catch_up(const struct gn_space *s, struct gn_rand *random, uint32_t node,
				  uint32_t count, gn_time at, struct gn_faults *faults)
{
	const gn_dur length = GN_MIN(gn_space_time_scale(s) / GN_MSEC * GN_MSEC, s->longest);
	const uint32_t recovery_ms = (uint32_t)((s->startup + length / 2) / GN_MSEC), before = faults->n;
	const struct gn_drawn_fault load = { GN_DRAWN_LOAD, at, length, .severity = 1 };
	const struct gn_drawn_fault outage = { gn_one_in(random, 2) ? GN_DRAWN_KILL : GN_DRAWN_PARTITION, at,
					       length, .targets = { 1, { node } } };
	struct gn_drawn_fault crash = { GN_DRAWN_KILL, at + length, s->shortest, .targets = outage.targets };

	crash.when = (struct gn_drawn_trigger){ gn_one_in(random, 4) ? GN_ON_SYNC : GN_ON_WRITE, count,
						.within_ms = recovery_ms };
	if (s->kinds & 1u << GN_DRAWN_LOSE_DATA) {
		crash.kind = GN_DRAWN_LOSE_DATA;
		crash.severity = (uint32_t)gn_rand_below(random, gn_kind_severities(crash.kind));
	}
	if (!gn_space_try_append(s, faults, &outage) || !gn_space_try_append(s, faults, &crash)) {
		faults->n = before;
		return at;
	}
	gn_space_try_append(s, faults, &load);
	return gn_fault_end(s, &crash);
}

/* Each member falls behind only once, because a later transfer of the state would repair the damage. */
bool gn_crash_points_draw_catch_ups(struct gn_behaviors *b, const struct gn_space *s, struct gn_rand *random,
				    struct gn_kept_run *ret)
{
	if (s->n_targets < 2 || !takes_turn(b, s, random))
		return false;
	const uint32_t first = (uint32_t)gn_rand_below(random, 1 << 20);
	gn_time at = s->steady + gn_up_to(random, gn_space_time_scale(s) / 2);

	ret->faults.n = 0;
	/* An unknown number of calls, such as those for a vote, precedes the catch-up. The earliest crash
	 * comes last, because the next failover would restart a transfer that is stuck. */
	for (uint32_t i = GN_MIN(s->n_targets, (uint32_t)CATCH_UPS_MAX); i--;)
		at = interrupt_catch_up(s, random, s->targets[(first + i) % s->n_targets],
					(2u << i) - (uint32_t)gn_rand_below(random, 1u << i), at,
					&ret->faults);
	gn_faults_sort(&ret->faults);
	return ret->faults.n;
}

void gn_crash_points_miss(struct gn_behaviors *b, const struct gn_space *s, const struct gn_drawn_fault *f)
{
	struct gn_crash_point *p = f->when.count == 1 && *f->when.pattern && !f->when.has_node
					   ? find(b, s, f->targets.all[0], &f->when)
					   : NULL;

	if (p)
		p->attempts += MISS_PENALTY;
}
