/* SPDX-License-Identifier: MIT */
/* The scenarios with which a live hunt begins, because every cluster should survive them, and their random
 * variations. */
#include "hunt/kinds.h"
#include "topo/client.h"
#include "topo/hunt.h"

enum victim {
	LEADER,
	LEADER_WITH_CLIENTS, /* for a partition */
	FOLLOWER,
	LEADER_AND_FOLLOWER, /* the two ends of a cut */
	LEADER_AND_PEERS,    /* likewise */
	EACH_IN_TURN,
	ALL,
};

/* Without roles, this many targets stand in for the leader, each in a run of its own. */
enum { STAND_INS = 3 };

enum timing {
	UNUSED,
	LONG, /* until the quiet period */
	BRIEF,
	/* The following are for the second fault of a scenario. The first one then gets half of the time. */
	ALONGSIDE,
	BEFORE_END,
	AFTERWARD,
	AT_ACKNOWLEDGMENT, /* like BEFORE_END if no client can provide that trigger */
};

#define MOMENT (50 * GN_MSEC) /* longer than a round trip, and shorter than an election */

static const struct step {
	enum gn_drawn_kind kind;
	uint32_t severity;
	enum victim victim;
	enum timing timing;
} openings[][2] = {
	{ { GN_DRAWN_PARTITION, 0, LEADER, LONG } },
	{ { GN_DRAWN_PARTITION, 0, LEADER_WITH_CLIENTS, LONG } },
	{ { GN_DRAWN_SLOW_DISK, 3, LEADER, LONG } },
	{ { GN_DRAWN_ONE_WAY, 0, LEADER, LONG } },
	{ { GN_DRAWN_ONE_WAY, 1, LEADER, LONG } },
	{ { GN_DRAWN_LOSE_DATA, 0, EACH_IN_TURN, BRIEF } },
	{ { GN_DRAWN_LOSE_DATA, 0, ALL, BRIEF } },
	{ { GN_DRAWN_LOSE_DATA, 2, ALL, BRIEF } },
	{ { GN_DRAWN_KILL, 0, LEADER, BRIEF } },
	{ { GN_DRAWN_PAUSE, 0, LEADER, LONG } },
	{ { GN_DRAWN_PARTITION, 0, FOLLOWER, LONG } },
	{ { GN_DRAWN_CUT, 0, LEADER_AND_FOLLOWER, LONG } },
	{ { GN_DRAWN_CLOCK, 2, LEADER, LONG } },
	{ { GN_DRAWN_CLOCK, 3, LEADER, LONG } },
	{ { GN_DRAWN_CLOCK, 2, FOLLOWER, LONG } },
	/* The clients reach both the old and the new leader, and may still be waiting when the cut heals. */
	{ { GN_DRAWN_CUT, 0, LEADER_AND_PEERS, LONG } },
	{ { GN_DRAWN_CUT, 0, LEADER_AND_PEERS, BRIEF } },
	/* A lease outlives the election. */
	{ { GN_DRAWN_CUT, 0, LEADER_AND_PEERS, LONG }, { GN_DRAWN_CLOCK, 3, LEADER, ALONGSIDE } },
	/* A log that has been overwritten is read from the disk. */
	{ { GN_DRAWN_CUT, 0, LEADER_AND_PEERS, LONG }, { GN_DRAWN_KILL, 0, ALL, AFTERWARD } },
	/* A member with an outdated log takes part in an election. */
	{ { GN_DRAWN_CUT, 0, LEADER_AND_PEERS, LONG }, { GN_DRAWN_KILL, 0, ALL, BEFORE_END } },
	/* A write is acknowledged while it is being synced. */
	{ { GN_DRAWN_SLOW_DISK, 1, ALL, LONG }, { GN_DRAWN_LOSE_DATA, 0, ALL, AT_ACKNOWLEDGMENT } },
};

/* The target that takes the place of the leader. */
struct stand_in {
	uint32_t index;
	bool overrides_roles;
};

/* Add the victims of @o to the fault @f, which is the @turn-th of its run. */
static void aim(const struct gn_space *s, const struct step *o, struct stand_in stand_in, uint32_t turn,
		struct gn_drawn_fault *f)
{
	const bool has_leader =
		!stand_in.overrides_roles && s->roles[0] && s->role_kinds & 1u << f->kind && s->n_targets > 1;
	const bool by_role =
		has_leader && (s->roles[1] || (o->victim != FOLLOWER && o->victim != LEADER_AND_FOLLOWER));
	const uint32_t leader = by_role ? GN_TARGET_LEADER : s->targets[stand_in.index % s->n_targets];
	const uint32_t follower =
		by_role ? GN_TARGET_FOLLOWER : s->targets[(stand_in.index + 1) % s->n_targets];

	for (uint32_t i = 0; o->victim == ALL && i < s->n_targets; i++)
		if (s->traits[s->targets[i]] & 1u << f->kind)
			gn_targets_add(&f->targets, s->targets[i]);
	if (o->victim != ALL)
		gn_targets_add(&f->targets, o->victim == EACH_IN_TURN ? s->targets[turn % s->n_targets]
					    : o->victim == FOLLOWER   ? follower
								      : leader);
	for (uint32_t i = 0; o->victim == LEADER_WITH_CLIENTS && i < s->bystanders.n; i++)
		gn_targets_add(&f->targets, s->bystanders.all[i]);
	if (o->victim == LEADER_AND_FOLLOWER)
		gn_targets_add(&f->peers, follower);
	for (uint32_t i = 0; o->victim == LEADER_AND_PEERS && i < s->n_targets; i++)
		if (s->targets[i] != leader)
			gn_targets_add(&f->peers, s->targets[i]);
}

/* Round @time down to a tenth of a second, unless the runs are too short for that. */
static gn_dur round_down(const struct gn_space *s, gn_dur time)
{
	return time - time % (s->until - s->from >= GN_SEC ? 100 * GN_MSEC : GN_MSEC);
}

static void set_duration(const struct gn_space *s, struct gn_drawn_fault *f, gn_dur wanted)
{
	f->duration = GN_MIN(GN_MAX(round_down(s, wanted), s->shortest), s->longest);
}

static struct gn_drawn_fault *append(const struct gn_space *s, const struct step *o, struct stand_in stand_in,
				     gn_time at, struct gn_faults *faults)
{
	struct gn_drawn_fault *f = &faults->all[faults->n];

	*f = (struct gn_drawn_fault){ o->kind, at, .severity = o->severity };
	while (!(s->kinds & 1u << f->kind) && gn_fault_simplify(f))
		;
	aim(s, o, stand_in, faults->n++, f);
	return f;
}

/* Return the first client whose writes are read back, or GN_NONE. */
static uint32_t find_writer(const struct gn_topology *t)
{
	for (uint32_t i = 0; i < t->n_clients; i++) {
		const struct gn_operation_plan *operations = t->clients[i].workload.operations;

		if (t->clients[i].verify.exchange.kind || operations[GN_WORKLOAD_WRITE].weight ||
		    operations[GN_WORKLOAD_ADD].weight)
			return i;
	}
	return GN_NONE;
}

static void append_second(const struct gn_space *s, const struct step *o, struct stand_in stand_in,
			  struct gn_faults *faults)
{
	struct gn_drawn_fault *first = faults->all;
	const uint32_t writer = find_writer(s->topology);
	const bool waits =
		o->timing == AT_ACKNOWLEDGMENT && writer != GN_NONE && s->triggers & 1u << GN_ON_ACKNOWLEDGED;

	set_duration(s, first, first->duration / 2);
	const gn_dur length = first->duration, half = round_down(s, length / 2);
	const gn_dur delay = waits		      ? half
			     : o->timing == ALONGSIDE ? MOMENT
			     : o->timing == AFTERWARD ? length + half
						      : length - GN_MIN(MOMENT, length);
	struct gn_drawn_fault *second = append(s, o, stand_in, first->at + delay, faults);

	set_duration(s, second, o->timing == ALONGSIDE ? length : length / 4);
	if (waits)
		second->when = (struct gn_drawn_trigger){ GN_ON_ACKNOWLEDGED, 1, writer };
}

/* The cluster first works undisturbed, so that it has something to lose. The result may lie outside @s. */
static void build(const struct gn_space *s, const struct step o[2], struct stand_in stand_in,
		  struct gn_faults *ret)
{
	const gn_time start = s->from + round_down(s, (s->until - s->from) / (o->timing == BRIEF ? 3 : 6));
	const uint32_t n =
		o->victim == EACH_IN_TURN ? GN_MIN(s->n_targets, s->topology->hunt->max_faults) : 1;
	const gn_dur turn = (s->until - start) / n;

	for (ret->n = 0; ret->n < n;) {
		struct gn_drawn_fault *f = append(s, o, stand_in, start + round_down(s, ret->n * turn), ret);

		set_duration(s, f, o->timing == BRIEF ? turn / 8 : gn_fault_room(s, f));
	}
	if (o[1].timing != UNUSED)
		append_second(s, &o[1], stand_in, ret);
}

void gn_space_list_openings(struct gn_space *s)
{
	size_t cap = 0;

	for (struct stand_in stand_in = { 0 }; stand_in.index < STAND_INS; stand_in.index++) {
		for (size_t k = 0; k < GN_ARRAY_LEN(openings); k++) {
			struct gn_faults f;

			build(s, openings[k], stand_in, &f);
			bool is_new = gn_space_contains(s, &f);

			for (size_t i = 0; is_new && i < s->n_openings; i++)
				is_new = !gn_faults_equal(&f, &s->openings[i]);
			if (is_new)
				*GN_APPEND(s->openings, s->n_openings, cap) = f;
		}
	}
}

/* ---- variations ---- */

/* A variation repeats a pattern of the scenarios' faults, because races need many attempts. */
enum { PATTERN_MAX = 3 };

static bool one_in(struct gn_rand *random, uint32_t n)
{
	return !gn_rand_below(random, n);
}

static gn_dur up_to(struct gn_rand *random, gn_dur most)
{
	return gn_rand_below(random, most / GN_MSEC + 1) * GN_MSEC;
}

static bool restarts(enum gn_drawn_kind kind)
{
	return kind == GN_DRAWN_KILL || kind == GN_DRAWN_POWER_OFF || kind == GN_DRAWN_LOSE_DATA;
}

static struct step draw_step(struct gn_rand *random, bool must_restart, bool is_by_name)
{
	struct step o;

	do
		o = openings[gn_rand_below(random, GN_ARRAY_LEN(openings))][gn_rand_below(random, 2)];
	while (o.timing == UNUSED || (must_restart && !restarts(o.kind)));
	o.severity = (uint32_t)gn_rand_below(random, gn_kind_severities(o.kind));
	if (is_by_name && (o.victim == FOLLOWER || (o.victim == ALL && one_in(random, 3))))
		o.victim = LEADER; /* so that several faults meet in one node */
	return o;
}

/* Append the fault @o unless it leaves @s. Return: the fault, or NULL. */
static const struct gn_drawn_fault *try_step(const struct gn_space *s, const struct step *o,
					     struct stand_in stand_in, struct gn_period wanted,
					     struct gn_faults *faults)
{
	struct gn_drawn_fault *f = append(s, o, stand_in, wanted.from, faults);

	set_duration(s, f, GN_MIN(wanted.until - wanted.from, gn_fault_room(s, f)));
	if (!gn_space_contains(s, faults)) {
		faults->n--;
		return NULL;
	}
	/* There is data to lose at a sync. */
	f->when = (struct gn_drawn_trigger){ GN_ON_SYNC, 1, 0 };
	if (f->kind != GN_DRAWN_LOSE_DATA || !f->severity || !(s->triggers & 1u << GN_ON_SYNC) ||
	    !gn_space_contains(s, faults))
		f->when = (struct gn_drawn_trigger){ .count = 0 };
	return f;
}

/* Return a time just after the start of @f, or around its end. */
static gn_time draw_next_start(struct gn_rand *random, const struct gn_drawn_fault *f, gn_dur scale,
			       bool may_overlap)
{
	const gn_dur soon = MOMENT + up_to(random, scale / 2 >> gn_rand_below(random, 4));

	if (!may_overlap || one_in(random, 2))
		return f->at + f->duration + soon;
	return f->at + (one_in(random, 2) ? soon : f->duration - GN_MIN(soon, f->duration));
}

void gn_space_vary_openings(const struct gn_space *s, struct gn_rand *random, struct gn_faults *ret)
{
	const gn_dur window = s->until - s->from, scale = window / 4 * 3 >> gn_rand_below(random, 3);
	const uint32_t length = 1 + (uint32_t)gn_rand_below(random, PATTERN_MAX);
	const struct stand_in named = { (uint32_t)gn_rand_below(random, s->n_targets), true };
	gn_time at = s->from + up_to(random, (window - scale) / 3);
	struct step pattern[PATTERN_MAX] = { { 0 } };
	struct stand_in stand_ins[PATTERN_MAX] = { { 0 } };

	for (uint32_t i = 0; i < length; i++) {
		/* A restart reveals what the faults before it have left on the disks. */
		const bool must_restart = i == length - 1 && one_in(random, 2);

		stand_ins[i] = (struct stand_in){ named.index, one_in(random, 2) };
		pattern[i] = draw_step(random, must_restart, stand_ins[i].overrides_roles);
	}
	ret->n = 0;
	for (uint32_t i = 0; i < 2 * GN_FAULTS_MAX && ret->n < s->topology->hunt->max_faults; i++) {
		const struct step *o = &pattern[i % length];
		const bool is_brief = restarts(o->kind) && (o->victim == ALL || !one_in(random, 4));
		const gn_dur duration = (scale - up_to(random, scale / 2)) / (is_brief ? 16 : 1);
		const struct gn_period wanted = { at, at + duration };
		/* A fault on a role needs more distance from the other faults, and from the end. */
		const struct gn_drawn_fault *f = try_step(s, o, stand_ins[i % length], wanted, ret)
							 ?: try_step(s, o, named, wanted, ret);

		if (f)
			at = draw_next_start(random, f, scale, (i + 1) % length);
	}
	gn_faults_sort(ret);
	if (!ret->n)
		gn_space_draw(s, random, ret);
}
