/* SPDX-License-Identifier: MIT */
/* Draws a schedule of faults at random, or a random mutation of one. Each run enables only a few kinds (Groce
 * et al., "Swarm testing", ISSTA 2012). Uniform times and targets rarely meet each other, so most draws are
 * biased toward the events, toward the run's other faults and toward a few nodes. Each run also draws the
 * strength of these biases. A drawn fault that would leave the space is drawn again. */
#include "hunt/kinds.h"
#include "topo/hunt.h"

enum { ATTEMPTS = 8, MUTATION_ATTEMPTS = 200, SEARCH_ATTEMPTS = 5000 };

struct draw {
	const struct gn_space *s;
	const struct gn_topology *t;
	struct gn_rand *random;
	struct gn_faults *faults;
	uint32_t focus[2]; /* nodes that several faults of the run hit */
	bool is_focused;   /* nearly all faults hit focus[0] */
	uint64_t burst;	   /* if not 0, faults follow each other closely, at this time scale in ms */
	const struct gn_event_plan *event; /* the event that the latest times refer to, or NULL */
};

static uint32_t below(struct draw *d, uint32_t n)
{
	return (uint32_t)gn_rand_below(d->random, n);
}

static bool chance(struct draw *d, uint32_t percent)
{
	return below(d, 100) < percent;
}

static uint64_t uniform(struct draw *d, uint64_t low, uint64_t high)
{
	return low + gn_rand_below(d->random, high - low + 1);
}

/* Draw a power of two, and then a value of that magnitude. Integers give the same result on every machine. */
static uint64_t log_uniform(struct draw *d, uint64_t low, uint64_t high)
{
	const uint64_t base = low << below(d, 64 - (uint32_t)__builtin_clzll(high / low));

	return uniform(d, base, GN_MIN(2 * base - 1, high));
}

static enum gn_drawn_kind draw_kind(struct draw *d)
{
	/* A live hunt has too few runs for any kind to be rare. */
	const bool equal = d->s->live || chance(d, 40);
	uint32_t total = 0;
	enum gn_drawn_kind kind = 0;

	for (enum gn_drawn_kind k = 0; k < GN_DRAWN_KINDS; k++) {
		const uint32_t weight = !(d->s->kinds & 1u << k) ? 0 : equal ? 1 : gn_kind_rows[k].weight;

		total += weight;
		if (weight && below(d, total) < weight)
			kind = k;
	}
	return kind;
}

/* ---- times, in whole milliseconds ---- */

/* Return a time shortly before or after @anchor, within the window. */
static gn_time draw_near(struct draw *d, gn_time anchor, uint32_t percent_before)
{
	const struct gn_space *s = d->s;
	const uint64_t least = d->s->live ? 10 : 1,
		       most = GN_MAX(d->burst ? d->burst : (s->until - s->from) / GN_MSEC / 2, least);
	const gn_dur offset = (chance(d, d->burst ? 70 : 10) ? uniform(d, 0, most)
							     : log_uniform(d, least, most + 1) - least) *
			      GN_MSEC;
	const gn_time time = chance(d, percent_before) ? anchor - GN_MIN(offset, anchor) : anchor + offset;

	return GN_MIN(GN_MAX(time / GN_MSEC * GN_MSEC, s->from), s->until);
}

static gn_time draw_time(struct draw *d)
{
	const struct gn_space *s = d->s;
	const uint32_t roll = below(d, 100);

	if (roll < (d->burst ? 90u : 35u) && d->faults->n) {
		const struct gn_drawn_fault *other = &d->faults->all[below(d, d->faults->n)];

		return chance(d, 40) ? draw_near(d, other->at, 35)
				     : draw_near(d, other->at + other->duration, 45);
	}
	if (roll < 65 && d->event)
		return draw_near(d, d->event->at, 50);
	/* An early start leaves room for a long fault. */
	const gn_time latest = chance(d, 50) ? s->until : s->from + (s->until - s->from) / 3;

	return uniform(d, s->from / GN_MSEC, latest / GN_MSEC) * GN_MSEC;
}

static void draw_duration(struct draw *d, struct gn_drawn_fault *f)
{
	const struct gn_space *s = d->s;
	const uint64_t low = s->shortest / GN_MSEC;
	const uint64_t high = GN_MAX(GN_MIN(d->s->longest, gn_fault_room(s, f)) / GN_MSEC, low);
	const gn_time end = draw_time(d);
	const uint32_t roll = below(d, 100);

	if (gn_fault_is_instant(s, f))
		f->duration = 0;
	else if (roll < 20 && end >= f->at + low * GN_MSEC && end <= f->at + high * GN_MSEC)
		f->duration = end - f->at;
	else if (d->burst && chance(d, 90))
		f->duration = uniform(d, low, GN_MIN(low + 2 * d->burst, high)) * GN_MSEC;
	else
		f->duration = (roll < 60   ? uniform(d, low, high)
			       : roll < 92 ? log_uniform(d, low, high)
					   : high) *
			      GN_MSEC;
}

/* ---- targets ---- */

static uint32_t any_target(struct draw *d)
{
	return d->s->targets[below(d, d->s->n_targets)];
}

/* Return a node that has @trait if possible. */
static uint32_t draw_node(struct draw *d, uint64_t trait)
{
	const uint32_t roll = below(d, 100);
	uint32_t node = any_target(d);

	if (roll < 23 || (d->is_focused && chance(d, 90)))
		node = d->focus[0];
	else if (roll < 35)
		node = d->focus[1];
	else if (roll < 50 && d->event)
		node = d->event->node;
	else if ((roll < 60 && d->t->n_clients) || roll >= 88)
		node = d->s->notable.all[below(d, d->s->notable.n)];
	for (int i = 0; i < ATTEMPTS && !(d->s->traits[node] & trait); i++)
		node = any_target(d);
	return node;
}

/* Return a host that @node is likely to talk to. */
static uint32_t draw_peer(struct draw *d, uint32_t node)
{
	const struct gn_gossip *g = &d->t->gossip;
	const uint32_t m = g->first_peer ? gn_member_of(d->t, node) : GN_NONE;

	if (m != GN_NONE && g->first_peer[m] < g->first_peer[m + 1] && chance(d, 70))
		return gn_node_of(d->t, g->peers[uniform(d, g->first_peer[m], g->first_peer[m + 1] - 1)]);
	if (d->s->bystanders.n && chance(d, 15))
		return d->s->bystanders.all[below(d, d->s->bystanders.n)];
	if (d->t->hunt->n_targets && chance(d, 50))
		return below(d, d->t->n_nodes);
	const uint32_t peer = draw_node(d, GN_TRAIT_HOST);

	return peer != node ? peer : chance(d, 50) ? d->focus[1] : any_target(d);
}

/* Add targets until @f has @size of them, as far as the limits allow. */
static void add_targets(struct draw *d, struct gn_drawn_fault *f, uint32_t size)
{
	const uint32_t trait = 1u << f->kind;

	size = GN_MIN(GN_MIN(size, d->s->n_targets), d->s->max_broken ? d->s->max_broken : GN_NONE);
	size = GN_MIN(size, GN_TARGETS_MAX - (f->kind == GN_DRAWN_PARTITION ? d->s->bystanders.n / 2 : 0));
	for (uint32_t i = 0; i < ATTEMPTS * size && f->targets.n < size; i++) {
		const uint32_t node = size == d->s->n_targets ? d->s->targets[i % size]
				      : i < 2		      ? draw_node(d, trait)
							      : any_target(d);

		if (d->s->traits[node] & trait)
			gn_targets_add(&f->targets, node);
	}
}

/* Draw the second set of a cut. If it stays empty, the targets are cut off from all hosts. */
static void draw_peers(struct draw *d, struct gn_drawn_fault *f)
{
	const uint32_t first = f->targets.all[0], roll = below(d, 100);

	if (!f->targets.n || roll < 40)
		return;
	if (gn_is_role(first) && roll >= 70) {
		for (uint32_t i = 0; i < d->s->n_targets; i++)
			gn_targets_add(&f->peers, d->s->targets[i]);
		return;
	}
	if (gn_is_role(first)) {
		gn_targets_add(&f->peers, first == GN_TARGET_LEADER ? GN_TARGET_FOLLOWER : GN_TARGET_LEADER);
		return;
	}
	const bool is_pair = f->targets.n == 1 && roll < 85;
	const uint32_t size =
		is_pair ? 1 : (uint32_t)uniform(d, 1, GN_MIN(d->s->n_hosts, (uint32_t)GN_TARGETS_MAX));

	for (uint32_t i = 0; i < ATTEMPTS + 2 * size && f->peers.n < size; i++) {
		const uint32_t node = draw_peer(d, first);

		if (!bsearch(&node, f->targets.all, f->targets.n, sizeof(node), gn_compare_ids))
			gn_targets_add(&f->peers, node);
	}
}

static void draw_link(struct draw *d, struct gn_drawn_fault *f)
{
	const struct gn_topology *t = d->t;
	const bool has_links = !gn_is_pairwise(t) && t->n_links;
	/* A random link is often that of a switch or router. */
	const struct gn_link *l =
		has_links && !d->is_focused && chance(d, 30) ? &t->links[below(d, t->n_links)] : NULL;
	const uint32_t node = l ? l->node[0] : draw_node(d, 1u << f->kind);
	const struct gn_group *g = gn_group_of(t, node);
	const bool whole_group = g->count <= GN_TARGETS_MAX && chance(d, 25);

	for (uint32_t i = 0; i < (whole_group ? g->count : 1); i++)
		gn_targets_add(&f->targets, whole_group ? g->first + i : node);
	if (has_links && t->nodes[node].n_ports) {
		const struct gn_port *port =
			&t->ports[t->nodes[node].first_port + below(d, t->nodes[node].n_ports)];

		gn_targets_add(&f->peers, l ? l->node[1] : t->links[port->link].node[!port->end]);
	} else if (!whole_group && chance(d, 30)) {
		gn_targets_add(&f->peers, draw_peer(d, node));
	}
}

static void draw_targets(struct draw *d, struct gn_drawn_fault *f)
{
	const struct gn_space *s = d->s;
	const enum gn_fault_scope scope = gn_kind_rows[f->kind].scope;
	const uint32_t roll = below(d, 100), half = GN_MAX(s->n_targets / 2, 1u);

	f->targets.n = f->peers.n = 0;
	if (scope == GN_ON_CLIENTS || (scope == GN_ON_LINK && s->live && roll < 15))
		return;
	if (scope == GN_ON_LINK)
		draw_link(d, f);
	else if (s->roles[0] && s->role_kinds & 1u << f->kind && chance(d, 30))
		gn_targets_add(&f->targets,
			       s->roles[1] && chance(d, 35) ? GN_TARGET_FOLLOWER : GN_TARGET_LEADER);
	else if (roll < (d->is_focused ? 85u : scope == GN_ON_PART ? 55u : 70u))
		add_targets(d, f, 1);
	else if (roll < 87)
		add_targets(d, f, (uint32_t)log_uniform(d, 2, GN_MAX(half, 2u)));
	else if (scope == GN_ON_NODES)
		add_targets(d, f, roll < 94 ? (uint32_t)uniform(d, half, s->n_targets) : s->n_targets);
	else
		add_targets(d, f, half);
	if (scope == GN_ON_SETS)
		draw_peers(d, f);
	for (uint32_t i = 0; scope == GN_ON_PART && i < s->bystanders.n; i++)
		if (chance(d, 60))
			gn_targets_add(&f->targets, s->bystanders.all[i]);
}

/* ---- runs ---- */

static void draw_event(struct draw *d)
{
	d->event = d->t->n_events ? &d->t->events[below(d, d->t->n_events)] : NULL;
}

static struct draw start(const struct gn_space *s, struct gn_rand *random, struct gn_faults *faults)
{
	struct draw d = { .s = s, .t = s->topology, .random = random, .faults = faults };
	const uint64_t window = (s->until - s->from) / GN_MSEC;

	draw_event(&d);
	d.focus[0] = any_target(&d);
	d.focus[1] = any_target(&d);
	d.focus[0] = draw_node(&d, GN_TRAIT_TARGET);
	d.is_focused = chance(&d, d.s->live ? 20 : 45);
	if (chance(&d, d.s->live ? 20 : d.is_focused ? 70 : 35))
		d.burst = log_uniform(&d, window / 64 + 1, window / 4 + 1);
	return d;
}

/* Append a fault of @kind unless that leaves the space. */
static bool try_add(struct draw *d, enum gn_drawn_kind kind)
{
	struct gn_drawn_fault f = { .kind = kind, .severity = below(d, gn_kind_severities(kind)) };

	if (chance(d, 30))
		draw_event(d);
	if (kind == GN_DRAWN_OPERATION)
		f.operation = below(d, d->t->n_operations);
	f.at = draw_time(d);
	draw_targets(d, &f);
	draw_duration(d, &f);
	d->faults->all[d->faults->n++] = f;
	if (gn_space_contains(d->s, d->faults))
		return true;
	d->faults->n--;
	return false;
}

bool gn_space_can_draw(const struct gn_space *s, enum gn_drawn_kind kind)
{
	struct gn_faults faults = { .n = 0 };
	struct gn_rand random;

	gn_rand_init(&random, 0, GN_RAND_SCHEDULE, kind);
	for (int i = 0; i < SEARCH_ATTEMPTS && !faults.n; i++) {
		struct draw d = start(s, &random, &faults);

		try_add(&d, kind);
	}
	return faults.n;
}

/* Let some faults wait for a trigger. A loss of data depends most on its moment. */
static void draw_triggers(struct draw *d)
{
	for (struct gn_drawn_fault *f = d->faults->all; f < d->faults->all + d->faults->n; f++) {
		const struct gn_drawn_fault timed = *f;

		if (!chance(d, f->kind == GN_DRAWN_LOSE_DATA || d->t->hunt->has_triggers ? 60 : 20))
			continue;
		do
			f->when.kind = below(d, GN_ON_OUTPUT);
		while (!(d->s->triggers & 1u << f->when.kind));
		f->when.count = f->when.kind == GN_ON_STATE ? 1 : (uint32_t)log_uniform(d, 1, 31);
		f->when.client = f->when.kind == GN_ON_ACKNOWLEDGED ? below(d, d->t->n_clients) : 0;
		if (gn_space_contains(d->s, d->faults))
			continue;
		f->duration -=
			GN_MIN(f->duration, d->s->role_wait); /* so that it ends no later than before */
		if (!gn_space_contains(d->s, d->faults))
			*f = timed;
	}
}

void gn_space_draw(const struct gn_space *s, struct gn_rand *random, struct gn_faults *ret)
{
	static const uint32_t sizes[] = { 1, 2, 2, 2, 3, 3, 3, 4, 8 };
	const uint32_t max_faults = s->topology->hunt->max_faults;
	enum gn_drawn_kind kinds[8] = { 0 };

	for (ret->n = 0; !ret->n && s->kinds;) {
		struct draw d = start(s, random, ret);
		/* A live hunt has few runs, so each enables more kinds. */
		const uint32_t n_kinds = sizes[uniform(&d, d.s->live ? 3 : 0, GN_ARRAY_LEN(sizes) - 1)];
		/* Many faults meet more often, but can also hide each other's effects. */
		const uint32_t n = 1 + below(&d, chance(&d, 30) ? GN_MIN(max_faults, 4u) : max_faults);

		for (uint32_t i = 0; i < n_kinds; i++)
			kinds[i] = draw_kind(&d);
		for (uint32_t i = 0; i < n; i++) {
			const enum gn_drawn_kind kind = kinds[i < n_kinds ? i : below(&d, n_kinds)];

			for (int k = 0; k < ATTEMPTS && !try_add(&d, kind); k++)
				;
		}
	}
	gn_faults_sort(ret);
	if (s->triggers & ~(1u << GN_ON_OUTPUT)) /* only feedback knows which lines a program prints */
		draw_triggers(&(struct draw){ .s = s, .t = s->topology, .random = random, .faults = ret });
}

void gn_space_draw_load(const struct gn_space *s, struct gn_rand *random, struct gn_faults *f)
{
	if (!(s->kinds & 1u << GN_DRAWN_LOAD) || !f->n || !gn_one_in(random, 3))
		return;
	const bool is_history = gn_one_in(random, 3);
	struct gn_drawn_fault load = { GN_DRAWN_LOAD, s->steady,
				       .severity = (is_history ? 3u : 1u) + gn_one_in(random, 2) };
	struct gn_faults loaded = *f;

	loaded.n -= loaded.n == s->topology->hunt->max_faults;
	load.duration = (s->until - s->steady) / GN_MSEC / (is_history ? 3 : 1) * GN_MSEC;
	load.duration = GN_MIN(GN_MIN(load.duration, s->longest), gn_load_limit(s, load.severity));
	for (uint32_t i = 0; is_history && i < loaded.n; i++)
		loaded.all[i].at += load.duration;
	loaded.all[loaded.n++] = load;
	gn_faults_sort(&loaded);
	if (loaded.n > 1 && gn_space_admits(s, &loaded))
		*f = loaded;
}

/* Make one random change to d->faults, which may leave the space. */
static void change(struct draw *d)
{
	const uint32_t roll = d->faults->n ? below(d, 100) : 0, i = below(d, GN_MAX(d->faults->n, 1u));
	struct gn_drawn_fault *f = &d->faults->all[i];
	const gn_time end = roll ? f->at + f->duration : 0;

	if (roll < 20) {
		if (d->faults->n < GN_FAULTS_MAX)
			try_add(d, draw_kind(d));
	} else if (roll < 30) {
		gn_faults_remove(d->faults, i, 1);
	} else if (roll < 45) {
		f->at = chance(d, 70) ? draw_near(d, f->at, 50) : draw_time(d);
	} else if (roll < 55) {
		f->at = GN_MIN(draw_near(d, f->at, 70), end);
		f->duration = end - f->at;
	} else if (roll < 70) {
		f->duration = GN_MAX(draw_near(d, end, 30), f->at) - f->at;
	} else if (roll < 85) {
		draw_targets(d, f);
	} else {
		f->kind = roll < 92 ? f->kind : draw_kind(d);
		f->severity = below(d, gn_kind_severities(f->kind));
	}
}

void gn_space_mutate(const struct gn_space *s, struct gn_rand *random, struct gn_faults *f)
{
	for (int i = 0; i < MUTATION_ATTEMPTS; i++) {
		struct gn_faults changed = *f;
		struct draw d = start(s, random, &changed);

		change(&d);
		if (!changed.n || !gn_space_contains(s, &changed) || gn_faults_equal(&changed, f))
			continue;
		gn_faults_sort(&changed);
		*f = changed;
		return;
	}
}
