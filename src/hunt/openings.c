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
	MEMBER,		     /* a node by its name, which a trigger on its calls needs */
	EACH_IN_TURN,
	ALL,
};

/* Without roles, this many targets stand in for the leader, each in a run of its own. */
enum { STAND_INS = 3 };

enum timing {
	UNUSED,
	LONG, /* longer than a failover */
	BRIEF,
	AT_FIRST_START, /* brief, at an early sync of a program that starts during the run */
	/* The following are for the second fault of a scenario. The first one then gets half of the time or
	   more. */
	ALONGSIDE,
	WITHIN, /* like ALONGSIDE, but ends before the first fault does */
	BEFORE_END,
	AFTERWARD,
	AT_ACKNOWLEDGMENT, /* like BEFORE_END if no client can provide that trigger */
	AT_ELECTION,	   /* like BEFORE_END if no state marks a leader */
	IN_RESTART,	   /* halfway through the start that follows the first fault */
	AT_CATCH_UP, /* at an early write of the victim after the first fault, or just after that fault */
};

#define MOMENT (50 * GN_MSEC) /* longer than a round trip, and shorter than an election */

struct step {
	enum gn_drawn_kind kind;
	uint32_t severity; /* or the index of an operation */
	enum victim victim;
	enum timing timing;
};

#define CUT_OFF_LEADER                                  \
	{                                               \
		GN_DRAWN_CUT, 0, LEADER_AND_PEERS, LONG \
	}

/* The scenarios that differ most or have found bugs come first, for hunts that end early. */
/* clang-format off */
static const struct scenario {
	const char *title;
	struct step steps[2];
} scenarios[] = {
	{ "isolate the leader with the clients", { { GN_DRAWN_PARTITION, 0, LEADER_WITH_CLIENTS, LONG } } },
	{ "power off all nodes", { { GN_DRAWN_LOSE_DATA, 0, ALL, BRIEF } } },
	{ "pause the leader", { { GN_DRAWN_PAUSE, 0, LEADER, LONG } } },
	{ "step the leader's clock back", { { GN_DRAWN_CLOCK, 3, LEADER, LONG } } },
	{ "stall the leader's syncs", { { GN_DRAWN_SLOW_DISK, 3, LEADER, LONG } } },
	{ "restart the leader", { { GN_DRAWN_KILL, 0, LEADER, BRIEF } } },
	{ "reorder all packets", { { GN_DRAWN_REORDER, 1, ALL, LONG } } },
	/* The clients reach both the old and the new leader, and may still be waiting when the cut heals. */
	{ "cut the leader off from its peers", { CUT_OFF_LEADER } },
	{ "cut the leader off briefly", { { GN_DRAWN_CUT, 0, LEADER_AND_PEERS, BRIEF } } },
	{ "cut the leader's outgoing traffic", { { GN_DRAWN_ONE_WAY, 0, LEADER, LONG } } },
	{ "restart a new leader",
	  { { GN_DRAWN_KILL, 0, LEADER, LONG }, { GN_DRAWN_KILL, 0, LEADER, AT_ELECTION } } },
	{ "power off a node that catches up after a restart",
	  { { GN_DRAWN_KILL, 0, MEMBER, LONG }, { GN_DRAWN_LOSE_DATA, 0, MEMBER, AT_CATCH_UP } } },
	{ "power off a node in its first start", { { GN_DRAWN_LOSE_DATA, 1, MEMBER, AT_FIRST_START } } },
	{ "kill a node while it restarts",
	  { { GN_DRAWN_KILL, 0, MEMBER, LONG }, { GN_DRAWN_KILL, 0, MEMBER, IN_RESTART } } },
	{ "isolate the leader", { { GN_DRAWN_PARTITION, 0, LEADER, LONG } } },
	{ "power off each node in turn", { { GN_DRAWN_LOSE_DATA, 0, EACH_IN_TURN, BRIEF } } },
	{ "step the leader's clock forward", { { GN_DRAWN_CLOCK, 2, LEADER, LONG } } },
	{ "cut the leader's incoming traffic", { { GN_DRAWN_ONE_WAY, 1, LEADER, LONG } } },
	{ "power off all nodes and lose metadata", { { GN_DRAWN_LOSE_DATA, 2, ALL, BRIEF } } },
	{ "isolate a follower", { { GN_DRAWN_PARTITION, 0, FOLLOWER, LONG } } },
	{ "cut a follower off from the leader", { { GN_DRAWN_CUT, 0, LEADER_AND_FOLLOWER, LONG } } },
	/* The log is compacted while a member lacks it. */
	{ "restart a follower under a high load",
	  { { GN_DRAWN_KILL, 0, FOLLOWER, LONG }, { GN_DRAWN_LOAD, 2, ALL, ALONGSIDE } } },
	/* A leader has had no time to step down, and cannot learn of its successor. */
	{ "wake a leader that is cut off", { CUT_OFF_LEADER, { GN_DRAWN_PAUSE, 0, LEADER, WITHIN } } },
	{ "delay each node in turn", { { GN_DRAWN_DELAY, 1, EACH_IN_TURN, LONG } } },
	{ "step a follower's clock forward", { { GN_DRAWN_CLOCK, 2, FOLLOWER, LONG } } },
	/* A lease outlives the election. */
	{ "cut off the leader and step its clock", { CUT_OFF_LEADER, { GN_DRAWN_CLOCK, 3, LEADER, ALONGSIDE } } },
	/* A log that has been overwritten is read from the disk. */
	{ "restart all nodes after a cut", { CUT_OFF_LEADER, { GN_DRAWN_KILL, 0, ALL, AFTERWARD } } },
	/* A member with an outdated log takes part in an election. */
	{ "restart all nodes at the end of a cut", { CUT_OFF_LEADER, { GN_DRAWN_KILL, 0, ALL, BEFORE_END } } },
	/* A vote or a term is not yet on the disk. */
	{ "power off all nodes at an election", { CUT_OFF_LEADER, { GN_DRAWN_LOSE_DATA, 0, ALL, AT_ELECTION } } },
	{ "power off a node that catches up after a partition",
	  { { GN_DRAWN_PARTITION, 0, MEMBER, LONG }, { GN_DRAWN_LOSE_DATA, 0, MEMBER, AT_CATCH_UP } } },
	/* A write is acknowledged while it is being synced. */
	{ "power off all nodes at an acknowledgment",
	  { { GN_DRAWN_SLOW_DISK, 1, ALL, LONG }, { GN_DRAWN_LOSE_DATA, 0, ALL, AT_ACKNOWLEDGMENT } } },
	/* Syncs as slow as those may exceed the timeout of the clients. */
	{ "power off all nodes at a prompt acknowledgment",
	  { { GN_DRAWN_SLOW_DISK, 0, ALL, LONG }, { GN_DRAWN_LOSE_DATA, 0, ALL, AT_ACKNOWLEDGMENT } } },
	{ "restart the leader while a node catches up",
	  { { GN_DRAWN_PARTITION, 0, FOLLOWER, LONG }, { GN_DRAWN_KILL, 0, LEADER, AT_CATCH_UP } } },
	{ "preempt all threads", { { GN_DRAWN_PREEMPT, 1, ALL, LONG } } },
};
/* clang-format on */

/* The target that takes the place of the leader. */
struct stand_in {
	uint32_t index;
	bool overrides_roles;
};

/* The ends of a link cannot be roles. Without links, a fault without targets affects all paths. */
static void aim_at_link(const struct gn_space *s, uint32_t index, bool is_for_all, struct gn_drawn_fault *f)
{
	const struct gn_topology *t = s->topology;
	const uint32_t node = s->targets[index % s->n_targets];
	const struct gn_group *g = gn_group_of(t, node);
	const bool is_for_group = is_for_all && !s->max_broken && !t->hunt->n_targets;

	if (is_for_group && gn_is_pairwise(t))
		return;
	for (uint32_t i = 0; i < (is_for_group ? g->count : 1); i++)
		gn_targets_add(&f->targets, is_for_group ? g->first + i : node);
	if (!gn_is_pairwise(t) && t->nodes[node].n_ports) {
		const struct gn_port *port = &t->ports[t->nodes[node].first_port];

		gn_targets_add(&f->peers, t->links[port->link].node[!port->end]);
	} else if (g != s->largest_group || g->count == 1) {
		gn_targets_add(&f->peers, s->targets[(index + 1) % s->n_targets]);
	}
}

/* Add the victims of @o to the fault @f, which is the @turn-th of its run. */
static void aim(const struct gn_space *s, const struct step *o, struct stand_in stand_in, uint32_t turn,
		struct gn_drawn_fault *f)
{
	const bool has_leader = !stand_in.overrides_roles && o->victim != MEMBER && s->roles[0] &&
				s->role_kinds & 1u << f->kind && s->n_targets > 1;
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
	f->duration = gn_fault_is_instant(s, f)
			      ? 0
			      : GN_MIN(GN_MAX(round_down(s, wanted), s->shortest), s->longest);
}

static struct gn_drawn_fault *append(const struct gn_space *s, const struct step *o, struct stand_in stand_in,
				     gn_time at, struct gn_faults *faults)
{
	const enum gn_fault_scope scope = gn_kind_rows[o->kind].scope;
	struct gn_drawn_fault *f = &faults->all[faults->n];

	*f = (struct gn_drawn_fault){ o->kind, at, .severity = o->severity };
	if (o->kind == GN_DRAWN_OPERATION)
		*f = (struct gn_drawn_fault){ o->kind, at, .operation = o->severity };
	while (scope != GN_ON_LINK && !(s->kinds & 1u << f->kind) && gn_fault_simplify(f))
		;
	if (scope == GN_ON_LINK)
		aim_at_link(s, o->victim == EACH_IN_TURN ? faults->n : stand_in.index, o->victim == ALL, f);
	else if (scope != GN_ON_CLIENTS)
		aim(s, o, stand_in, faults->n, f);
	faults->n++;
	return f;
}

/* Return the first client whose writes are read back, or GN_NONE. */
static uint32_t find_writer(const struct gn_topology *t)
{
	for (uint32_t i = 0; i < t->n_clients; i++) {
		const struct gn_operation_plan *operations = t->clients[i].workload.operations;

		if (t->clients[i].verify.exchange.kind || operations[GN_OP_WRITE].weight ||
		    operations[GN_OP_ADD].weight)
			return i;
	}
	return GN_NONE;
}

static bool restarts(enum gn_drawn_kind kind)
{
	return kind == GN_DRAWN_KILL || kind == GN_DRAWN_POWER_OFF || kind == GN_DRAWN_LOSE_DATA;
}

/* Return the trigger for the timing of @o, which has no count if @s offers none. @wait suits an election. */
static struct gn_drawn_trigger trigger_for(const struct gn_space *s, const struct step *o, gn_dur wait)
{
	const uint32_t writer = find_writer(s->topology), wait_ms = (uint32_t)(wait / GN_MSEC);
	struct gn_drawn_trigger when = { .count = 0 };

	if (o->timing == AT_ACKNOWLEDGMENT && writer != GN_NONE)
		when = (struct gn_drawn_trigger){ GN_ON_ACKNOWLEDGED, 1, .client = writer };
	else if (o->timing == AT_ELECTION)
		when = (struct gn_drawn_trigger){ GN_ON_STATE, 1, .within_ms = wait_ms };
	else if (o->timing == AT_CATCH_UP && o->victim == MEMBER)
		when = (struct gn_drawn_trigger){ GN_ON_WRITE, 2, .within_ms = wait_ms / 2 };
	else if (o->timing == AT_FIRST_START)
		when = (struct gn_drawn_trigger){ GN_ON_SYNC, 1, .within_ms = wait_ms };
	return s->triggers & 1u << when.kind ? when : (struct gn_drawn_trigger){ .count = 0 };
}

/* Return the time from the start of a fault of @length to that of the second fault @o. */
static gn_dur delay_of(const struct gn_space *s, const struct step *o, gn_dur length)
{
	const bool waits = trigger_for(s, o, length).count;

	if (o->timing == ALONGSIDE || o->timing == WITHIN || (o->timing == AT_ELECTION && waits))
		return MOMENT;
	if (o->timing == AT_CATCH_UP)
		return length + (waits ? 0 : MOMENT);
	if (o->timing == IN_RESTART)
		return length + (round_down(s, GN_MIN(s->startup, length) / 2) ?: 2 * MOMENT);
	if (o->timing == AFTERWARD)
		return length + round_down(s, length / 2);
	return waits ? round_down(s, length / 2) : length - GN_MIN(MOMENT, length);
}

static void append_second(const struct gn_space *s, const struct step *o, struct stand_in stand_in,
			  struct gn_faults *faults)
{
	struct gn_drawn_fault *first = faults->all;

	if (o->timing != WITHIN)
		set_duration(s, first, s->hold ?: first->duration / (o->timing == AT_ELECTION ? 4 : 6) * 3);
	stand_in.index += o->timing == AT_ELECTION;
	const gn_dur length = first->duration;
	struct gn_drawn_fault *second = append(s, o, stand_in, first->at + delay_of(s, o, length), faults);

	set_duration(s, second, o->timing == ALONGSIDE ? length : length / 4 * (o->timing == WITHIN ? 3 : 1));
	second->when = trigger_for(s, o, length);
	if (o->timing == AT_CATCH_UP) /* an unknown number of writes, such as votes, precedes the catch-up */
		second->when.count <<= stand_in.index;
}

/* The cluster first works undisturbed, so that it has something to lose. The result may lie outside @s. */
static void build(const struct gn_space *s, const struct step o[2], struct stand_in stand_in,
		  struct gn_faults *ret)
{
	const gn_dur span = s->hold ?: s->until - s->steady;
	const gn_dur lead = round_down(s, span / (o->timing == BRIEF ? 3 : 6));
	const gn_time start = o->timing == AT_FIRST_START ? s->from : s->steady + lead;
	const uint32_t n =
		o->victim == EACH_IN_TURN ? GN_MIN(s->n_targets, s->topology->hunt->max_faults) : 1;
	const gn_dur turn = (span - lead) / n;
	/* A brief cut heals soon after the failover. */
	const gn_dur brief = s->hold && !restarts(o->kind) ? s->hold / 8 * 5 : turn / 8;

	for (ret->n = 0; ret->n < n;) {
		struct gn_drawn_fault *f = append(s, o, stand_in, start + round_down(s, ret->n * turn), ret);

		f->when = trigger_for(s, o, round_down(s, turn));
		set_duration(s, f, o->timing != LONG ? brief : n > 1 ? turn : s->hold ?: gn_fault_room(s, f));
	}
	if (o[1].timing != UNUSED)
		append_second(s, &o[1], stand_in, ret);
}

/* Other faults, such as a cut, may leave the leader a way to keep its lease. */
static bool deposes(const struct step *o, const struct gn_drawn_fault *f)
{
	return o[0].timing == LONG && o[1].timing == UNUSED && o->victim != FOLLOWER &&
	       gn_has_role(&f->targets) && (o->kind == GN_DRAWN_PARTITION || o->kind == GN_DRAWN_PAUSE);
}

static void add_opening(struct gn_space *s, const struct scenario *c, struct stand_in stand_in)
{
	struct gn_opening o = { c->title, .is_at_start = c->steps->timing == AT_FIRST_START };

	build(s, c->steps, stand_in, &o.faults);
	o.deposes = s->has_known_leader && deposes(c->steps, o.faults.all);
	bool is_new = gn_space_contains(s, &o.faults) &&
		      (!o.is_at_start || gn_space_can_meet_start(s, o.faults.all->targets.all[0]));

	for (size_t i = 0; is_new && i < s->n_openings; i++)
		is_new = !gn_faults_equal(&o.faults, &s->openings[i].faults);
	if (is_new && s->n_openings < GN_OPENINGS_MAX)
		s->openings[s->n_openings++] = o;
}

static void add_operation(struct gn_space *s, uint32_t operation, struct stand_in stand_in)
{
	const struct scenario c = { s->topology->operations[operation].name,
				    { { GN_DRAWN_OPERATION, operation, stand_in.index ? FOLLOWER : LEADER,
					LONG } } };
	const size_t before = s->n_openings;

	add_opening(s, &c, stand_in);
	if (!stand_in.index && s->n_openings == before) /* only some nodes can perform it */
		add_opening(s, &c, (struct stand_in){ gn_space_operator(s, operation), true });
}

/* The user's operations come first, so that an error in their commands shows at once. */
void gn_space_list_openings(struct gn_space *s)
{
	const struct gn_topology *t = s->topology;

	if (!s->live || !t->hunt->openings)
		return;
	s->openings = s->openings ?: gn_alloc(GN_OPENINGS_MAX, sizeof(*s->openings));
	s->n_openings = 0;
	for (struct stand_in stand_in = { 0 }; stand_in.index < STAND_INS; stand_in.index++) {
		for (uint32_t i = 0; i < t->n_operations; i++)
			add_operation(s, i, stand_in);
		for (const struct scenario *c = scenarios; c < scenarios + GN_ARRAY_LEN(scenarios); c++)
			add_opening(s, c, stand_in);
	}
}

bool gn_space_append_opening(const struct gn_space *s, const struct gn_opening *o, struct gn_faults *f)
{
	struct gn_faults both = *f;
	gn_dur shift = 0;

	if (f->n && (!s->spacing || o->is_at_start || f->n + o->faults.n > GN_FAULTS_MAX))
		return false;
	for (uint32_t i = 0; i < f->n; i++)
		shift = GN_MAX(shift,
			       GN_MAX(gn_fault_end(s, &f->all[i]) + s->spacing, s->steady) - s->steady);
	for (uint32_t i = 0; i < o->faults.n; i++) {
		both.all[both.n] = o->faults.all[i];
		both.all[both.n++].at += shift;
	}
	if (!gn_space_contains(s, &both))
		return false;
	*f = both;
	return true;
}

/* ---- variations ---- */

/* A variation repeats a pattern of the scenarios' faults, because races need many attempts. */
enum { PATTERN_MAX = 3, CALLS_MAX = 8 };

static struct step draw_step(const struct gn_space *s, struct gn_rand *random, bool must_restart,
			     bool is_by_name)
{
	struct step o;

	do
		o = scenarios[gn_rand_below(random, GN_ARRAY_LEN(scenarios))].steps[gn_rand_below(random, 2)];
	while (o.timing == UNUSED || (must_restart && !restarts(o.kind)));
	o.severity = (uint32_t)gn_rand_below(random, gn_kind_severities(o.kind));
	if (s->kinds & 1u << GN_DRAWN_OPERATION && !must_restart && gn_one_in(random, 3)) {
		o = (struct step){ GN_DRAWN_OPERATION, 0, gn_one_in(random, 2) ? LEADER : FOLLOWER, LONG };
		o.severity = (uint32_t)gn_rand_below(random, s->topology->n_operations);
	}
	if (is_by_name && (o.victim == FOLLOWER || (o.victim == ALL && gn_one_in(random, 3))))
		o.victim = LEADER; /* so that several faults meet in one node */
	return o;
}

struct gn_drawn_fault gn_space_draw_step(const struct gn_space *s, struct gn_rand *random,
					 enum gn_drawn_kind kind, uint32_t node)
{
	const uint32_t *target = bsearch(&node, s->targets, s->n_targets, sizeof(node), gn_compare_ids);
	const uint64_t index = target ? (uint64_t)(target - s->targets) : gn_rand_below(random, s->n_targets);
	const uint32_t variants =
		kind == GN_DRAWN_OPERATION ? s->topology->n_operations : gn_kind_severities(kind);
	const gn_dur scale = gn_space_time_scale(s);
	struct step o = { kind, (uint32_t)gn_rand_below(random, variants),
			  node == GN_TARGET_FOLLOWER ? FOLLOWER : LEADER, LONG };
	struct gn_faults faults = { .n = 0 };

	/* Only a long delay exceeds the timeouts of the peers. */
	if ((kind == GN_DRAWN_SLOW_DISK || kind == GN_DRAWN_DELAY) && gn_one_in(random, 2))
		o.severity = variants - 1;
	if (kind == GN_DRAWN_CUT)
		o.victim = gn_one_in(random, 4) ? LEADER_AND_FOLLOWER : LEADER_AND_PEERS;
	else if (node == GN_NONE && (restarts(kind) || gn_kind_rows[kind].scope == GN_ON_LINK) &&
		 gn_one_in(random, 3))
		o.victim = ALL;
	struct gn_drawn_fault *f =
		append(s, &o, (struct stand_in){ (uint32_t)index, !gn_is_role(node) }, 0, &faults);
	const bool is_brief = restarts(kind) || kind == GN_DRAWN_OPERATION
				      ? o.victim == ALL || gn_one_in(random, 2)
				      : gn_one_in(random, 6);
	const gn_dur length = scale - gn_up_to(random, scale / 2);

	set_duration(s, f, is_brief ? length / 8 : gn_one_in(random, 6) ? 2 * length : length);
	return *f;
}

/* Append the fault @o unless it leaves @s. A trigger on calls waits for @count of them. Return: the fault, or
 * NULL. */
static const struct gn_drawn_fault *try_step(const struct gn_space *s, const struct step *o,
					     struct stand_in stand_in, struct gn_period wanted,
					     uint32_t count, struct gn_faults *faults)
{
	struct gn_drawn_fault *f = append(s, o, stand_in, wanted.from, faults);

	set_duration(s, f, GN_MIN(wanted.until - wanted.from, gn_fault_room(s, f)));
	if (!gn_space_contains(s, faults)) {
		faults->n--;
		return NULL;
	}
	if (f->kind == GN_DRAWN_LOSE_DATA && f->severity && s->triggers & 1u << GN_ON_SYNC)
		f->when = (struct gn_drawn_trigger){ GN_ON_SYNC, .count = 1 }; /* there is data to lose */
	else if (faults->n > 1 || o->timing != AT_ELECTION)
		f->when = trigger_for(s, o, s->hold);
	if (f->when.count && gn_trigger_holds_call(f->when.kind))
		f->when.count = count;
	if (!gn_space_contains(s, faults))
		f->when = (struct gn_drawn_trigger){ .count = 0 };
	return f;
}

gn_time gn_draw_next_start(struct gn_rand *random, const struct gn_drawn_fault *f, gn_dur scale,
			   bool may_overlap)
{
	const gn_dur soon = MOMENT + gn_up_to(random, scale / 2 >> gn_rand_below(random, 4));

	if (!may_overlap || gn_one_in(random, 2))
		return f->at + f->duration + soon;
	return f->at + (gn_one_in(random, 2) ? soon : f->duration - GN_MIN(soon, f->duration));
}

void gn_space_vary_openings(const struct gn_space *s, struct gn_rand *random, struct gn_faults *ret)
{
	const gn_dur window = s->until - s->steady;
	const gn_dur scale = (s->hold ? s->hold / 2 * 3 : window / 4 * 3) >> gn_rand_below(random, 3);
	const uint32_t length = 1 + (uint32_t)gn_rand_below(random, PATTERN_MAX);
	const struct stand_in named = { (uint32_t)gn_rand_below(random, s->n_targets), true };
	gn_time at = s->steady + gn_up_to(random, (window - scale) / 3);
	struct step pattern[PATTERN_MAX] = { { 0 } };
	struct stand_in stand_ins[PATTERN_MAX] = { { 0 } };

	for (uint32_t i = 0; i < length; i++) {
		/* A restart reveals what the faults before it have left on the disks. */
		const bool must_restart = i == length - 1 && gn_one_in(random, 2);

		stand_ins[i] = (struct stand_in){ named.index, gn_one_in(random, 2) };
		pattern[i] = draw_step(s, random, must_restart, stand_ins[i].overrides_roles);
	}
	if (pattern->victim == MEMBER && gn_space_can_meet_start(s, s->targets[named.index]))
		at = s->from;
	ret->n = 0;
	for (uint32_t i = 0; i < 2 * GN_FAULTS_MAX && ret->n < s->topology->hunt->max_faults; i++) {
		const struct step *o = &pattern[i % length];
		const bool is_brief = restarts(o->kind) && (o->victim == ALL || !gn_one_in(random, 4));
		const gn_dur duration = (scale - gn_up_to(random, scale / 2)) / (is_brief ? 16 : 1);
		const struct gn_period wanted = { at, at + duration };
		const uint32_t count =
			gn_one_in(random, 2) ? 1 : 1 + (uint32_t)gn_rand_below(random, CALLS_MAX);
		/* A fault on a role needs more distance from the other faults, and from the end. */
		const struct gn_drawn_fault *f = try_step(s, o, stand_ins[i % length], wanted, count, ret)
							 ?: try_step(s, o, named, wanted, count, ret);

		if (f)
			at = gn_draw_next_start(random, f, scale, (i + 1) % length);
	}
	gn_faults_sort(ret);
	if (!ret->n)
		gn_space_draw(s, random, ret);
}
