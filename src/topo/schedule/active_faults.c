/* SPDX-License-Identifier: MIT */
/* Tracks the active faults as actions begin and end them, and derives their combined effect: the state of
 * each node, link and path, and whether an action changes it. active_faults.h gives the rules. */
#include "topo/schedule/active_faults.h"

#include <search.h>
#include <string.h>

#include "util/util.h"

_Static_assert(GN_ADDITIVE_FAULTS_MAX == 1024 && GN_REACH_CLASSES == 256, "the messages state the limits");

/* The active faults that apply together instead of replacing each other: cuts, and the settings between hosts
 * without a link. */
struct additive_faults {
	struct active_cut {
		uint32_t number; /* gn_action.fault */
		const struct gn_reachability *reach;
	} * cuts;
	size_t n_cuts, cap_cuts;
	struct gn_reach_copy combined; /* the cuts and the partition; valid if there is a cut */
	struct gn_pair_rules rules;
	uint32_t rule_numbers[GN_ADDITIVE_FAULTS_MAX];
};

static int exceed(const char *limit, const char **ret_note)
{
	*ret_note = limit;
	return -E2BIG;
}

static void remove_at(void *array, size_t i, size_t n, size_t size)
{
	char *at = (char *)array + i * size;

	memmove(at, at + size, (n - i - 1) * size);
}

/* Bring the combination up to date, given that it already has the first @known cuts. */
static int combine(struct additive_faults *f, size_t known, uint32_t n_nodes,
		   const struct gn_reachability *partition)
{
	int r = 0;

	if (!f->n_cuts)
		return 0;
	if (!f->combined.class_of)
		gn_reach_copy_init(&f->combined, n_nodes);
	if (!known)
		gn_reach_copy_set(&f->combined, partition);
	for (size_t i = known; !r && i < f->n_cuts; i++)
		r = gn_reach_copy_add(&f->combined, f->cuts[i].reach);
	return r;
}

/*
 * Apply an action on cuts or on the partition. @partition is the partition that is in effect after the
 * action, or NULL. Return: 0, or -E2BIG with the exceeded limit in @ret_note.
 */
static int additive_faults_cut(struct additive_faults *f, const struct gn_action *a, uint32_t n_nodes,
			       const struct gn_reachability *partition, const char **ret_note)
{
	size_t known = 0;

	if (a->what == GN_ACTION_HEAL && !a->ends)
		f->n_cuts = 0;
	for (size_t i = f->n_cuts; a->ends && i-- > 0;)
		if (f->cuts[i].number == a->fault)
			remove_at(f->cuts, i, f->n_cuts--, sizeof(*f->cuts));
	if (a->what == GN_ACTION_CUT && !a->ends) {
		if (f->n_cuts == GN_ADDITIVE_FAULTS_MAX)
			return exceed(
				"more than 1024 cuts would be active; end some with \"for\" or \"heal\"",
				ret_note);
		known = f->n_cuts;
		*GN_APPEND(f->cuts, f->n_cuts, f->cap_cuts) =
			(struct active_cut){ a->fault, &a->sides->reach };
	}
	if (combine(f, known, n_nodes, partition) == 0)
		return 0;
	return exceed("the active cuts and the partition would divide the nodes into more than 256 "
		      "groups that they treat differently; use fewer at a time",
		      ret_note);
}

/* Apply an action that has a pair rule. Return: as above. */
static int additive_faults_set(struct additive_faults *f, const struct gn_action *a, const char **ret_note)
{
	struct gn_pair_rules *rules = &f->rules;

	for (size_t i = rules->n; a->ends && i-- > 0;) {
		if (f->rule_numbers[i] != a->fault)
			continue;
		remove_at(f->rule_numbers, i, rules->n, sizeof(*f->rule_numbers));
		remove_at(rules->all, i, rules->n--, sizeof(*rules->all));
	}
	if (a->ends)
		return 0;
	if (rules->n == GN_ADDITIVE_FAULTS_MAX)
		return exceed(
			"more than 1024 settings of ports or between hosts without a link would be active; name groups, "
			"or end some with \"for\"",
			ret_note);
	if (!rules->all)
		rules->all = gn_alloc(GN_ADDITIVE_FAULTS_MAX, sizeof(*rules->all));
	f->rule_numbers[rules->n] = a->fault;
	rules->all[rules->n] = *a->rule;
	rules->all[rules->n++].counter = gn_rule_counter(a->fault);
	return 0;
}

#define NO_FAULT UINT32_MAX

static const char another_lasts[] = "another fault lasts";

/*
 * Each target has a list of its active faults, the most recent first. A fault that a later one overrides
 * completely is moved out of that list until the later one ends, so that the list stays short however many
 * faults overlap.
 */
struct hidden_fault {
	struct gn_fault fault;
	uint64_t order;
	const uint32_t *list; /* identifies the kind of fault and the target */
	struct hidden_fault *newer, *older;
};

struct fault_entry {
	struct gn_fault fault;
	uint64_t order;		    /* increases with each fault that begins */
	struct hidden_fault *hides; /* the most recent of the faults that this one overrides */
	uint32_t before;	    /* previous fault at the same target, or next free slot, or NO_FAULT */
};

struct gn_active_faults {
	const struct gn_topology *t;
	uint32_t *latest[GN_FAULT_KINDS]; /* by target; NULL until the first fault of this kind */
	struct fault_entry *all;
	size_t n, cap;
	uint32_t free; /* head of the free list, or NO_FAULT */
	uint64_t n_begun;
	void *hidden; /* tsearch(3) tree of all hidden faults */
	struct additive_faults additive;
	const struct gn_reachability *reach; /* see gn_active_faults_reach() */
};

struct gn_active_faults *gn_active_faults_free(struct gn_active_faults *f)
{
	for (int k = 0; f && k < GN_FAULT_KINDS; k++)
		free(f->latest[k]);
	if (f) {
		tdestroy(f->hidden, free);
		free(f->all);
		free(f->additive.cuts);
		free(f->additive.rules.all);
		gn_reach_copy_done(&f->additive.combined);
	}
	free(f);
	return NULL;
}

static bool ends_all(const struct gn_action *a)
{
	if (a->what == GN_ACTION_CLOCK || a->what == GN_ACTION_DISK)
		return !a->clock && !a->disk;
	return gn_verbs[a->what].clears;
}

/* A power loss stops a node as a kill does, but neither overrides or ends the other. */
static bool is_power_loss(const struct gn_fault *fault)
{
	return fault->what == GN_ACTION_POWER_OFF;
}

/* Return the index of the most recent fault of @kind at a target, or NO_FAULT. */
static uint32_t latest_at(const struct gn_active_faults *f, enum gn_fault_kind kind, uint32_t target)
{
	return f->latest[kind] ? f->latest[kind][target] : NO_FAULT;
}

static size_t count_targets(const struct gn_topology *t, enum gn_fault_kind kind)
{
	if (kind == GN_FAULT_PARTITION)
		return 1;
	if (kind == GN_FAULT_SET)
		return gn_direction_count(t);
	return kind == GN_FAULT_DOWN ? t->n_links : t->n_nodes;
}

/* Return the head of the list of faults of @kind at a target. */
static uint32_t *find_latest(struct gn_active_faults *f, enum gn_fault_kind kind, uint32_t target)
{
	const size_t n = count_targets(f->t, kind);

	if (!f->latest[kind]) {
		f->latest[kind] = gn_alloc(n, sizeof(*f->latest[kind]));
		for (size_t i = 0; i < n; i++)
			f->latest[kind][i] = NO_FAULT;
	}
	return &f->latest[kind][target];
}

/* A search key with the order 0 matches any fault that has the same list and number. */
static int compare_hidden(const void *pa, const void *pb)
{
	const struct hidden_fault *a = pa, *b = pb;

	if (a->list != b->list)
		return (uintptr_t)a->list < (uintptr_t)b->list ? -1 : 1;
	if (a->fault.number != b->fault.number)
		return a->fault.number < b->fault.number ? -1 : 1;
	return a->order && b->order ? (a->order > b->order) - (a->order < b->order) : 0;
}

/* Return the link to the listed fault that affects the same settings as @fault, or to the end of the list.
 * A link fault with a value also affects the carrier. */
static uint32_t *find_similar(struct gn_active_faults *f, uint32_t *link, const struct gn_fault *fault)
{
	for (; *link != NO_FAULT; link = &f->all[*link].before) {
		const struct gn_fault *listed = &f->all[*link].fault;

		if (listed->fields == fault->fields && !listed->value == !fault->value &&
		    is_power_loss(listed) == is_power_loss(fault))
			break;
	}
	return link;
}

/* Move the fault in @entry to the faults that the entry hides, so that a later fault can take its place. */
static void hide(struct gn_active_faults *f, const uint32_t *list, struct fault_entry *entry)
{
	struct hidden_fault *h = gn_alloc(1, sizeof(*h));

	*h = (struct hidden_fault){ entry->fault, entry->order, list, NULL, entry->hides };
	if (!tsearch(h, &f->hidden, compare_hidden))
		gn_out_of_memory();
	if (h->older)
		h->older->newer = h;
	entry->hides = h;
}

static void free_hidden(struct gn_active_faults *f, struct fault_entry *entry, struct hidden_fault *h)
{
	*(h->newer ? &h->newer->older : &entry->hides) = h->older;
	if (h->older)
		h->older->newer = h->newer;
	tdelete(h, &f->hidden, compare_hidden);
	free(h);
}

/* Return the index of an entry that is in no list and hides nothing. */
static uint32_t new_entry(struct gn_active_faults *f)
{
	const uint32_t k = f->free;

	if (k == NO_FAULT) {
		GN_APPEND(f->all, f->n, f->cap)->hides = NULL;
		return (uint32_t)f->n - 1;
	}
	f->free = f->all[k].before;
	return k;
}

static void begin(struct gn_active_faults *f, uint32_t *latest, const struct gn_action *a, uint32_t i)
{
	const struct gn_fault fault = { .number = a->fault,
					.what = a->what,
					.value = a->value,
					.sides = a->sides,
					.shape = a->values ? &a->values[a->n_targets ? i : 0] : NULL,
					.fields = a->fields };
	uint32_t *similar = find_similar(f, latest, &fault), k = *similar;

	if (k == NO_FAULT) {
		k = new_entry(f);
	} else {
		hide(f, latest, &f->all[k]);
		*similar = f->all[k].before;
	}
	f->all[k].fault = fault;
	f->all[k].order = ++f->n_begun;
	f->all[k].before = *latest;
	*latest = k;
}

/* End the listed fault at @link. The most recent fault that it hid returns to the list. */
static void drop(struct gn_active_faults *f, uint32_t *link)
{
	const uint32_t k = *link;
	struct fault_entry *entry = &f->all[k];

	*link = entry->before;
	if (entry->hides) {
		entry->fault = entry->hides->fault;
		entry->order = entry->hides->order;
		free_hidden(f, entry, entry->hides);
		while (*link != NO_FAULT && f->all[*link].order > entry->order)
			link = &f->all[*link].before;
	} else {
		link = &f->free;
	}
	entry->before = *link;
	*link = k;
}

/* End the fault with this number, if it is still active. */
static void end_one(struct gn_active_faults *f, uint32_t *latest, uint32_t number)
{
	const struct hidden_fault key = { .fault.number = number, .list = latest };
	uint32_t *link = latest;

	while (*link != NO_FAULT && f->all[*link].fault.number != number)
		link = &f->all[*link].before;
	if (*link != NO_FAULT) {
		drop(f, link);
		return;
	}
	struct hidden_fault **found = tfind(&key, &f->hidden, compare_hidden);

	if (found)
		free_hidden(f, &f->all[*find_similar(f, latest, &(*found)->fault)], *found);
}

/* End all faults of a list that are power losses, or all that are not. */
static void end_all(struct gn_active_faults *f, uint32_t *link, bool power_losses)
{
	while (*link != NO_FAULT) {
		if (is_power_loss(&f->all[*link].fault) == power_losses)
			drop(f, link);
		else
			link = &f->all[*link].before;
	}
}

/* Apply an action to its @i-th target, or to the whole network if the action has no targets. */
static void apply(struct gn_active_faults *f, const struct gn_action *a, uint32_t i)
{
	const enum gn_fault_kind kind = gn_fault_kind_of(a);

	if (kind == GN_FAULT_NONE || kind == GN_FAULT_CUT || kind == GN_FAULT_PAIR)
		return;
	uint32_t *latest = find_latest(f, kind, gn_action_place(a, i));

	if (a->ends)
		end_one(f, latest, a->fault);
	else if (!ends_all(a))
		begin(f, latest, a, i);
	else
		end_all(f, latest, a->what == GN_ACTION_POWER_ON);
}

struct gn_active_faults *gn_active_faults_new(const struct gn_topology *t)
{
	struct gn_active_faults *f = gn_alloc(1, sizeof(*f));

	f->t = t;
	f->free = NO_FAULT;
	for (uint32_t v = 0; t->nodes && v < t->n_nodes; v++) {
		const struct gn_action gone = {
			.what = GN_ACTION_KILL, .fault = GN_FAULT_NOT_STARTED, .targets = &v, .n_targets = 1
		};

		if (t->nodes[v].program && t->nodes[v].program->delayed_start)
			apply(f, &gone, 0);
	}
	return f;
}

/* Return whether other faults still cover everything that the action would end at a target. */
static bool is_held(const struct gn_active_faults *f, const struct gn_action *a, uint32_t target)
{
	const enum gn_fault_kind kind = gn_fault_kind_of(a);
	uint32_t k = latest_at(f, kind, target), fields = a->fields;

	if (k == NO_FAULT)
		return false;
	for (; kind == GN_FAULT_SET && k != NO_FAULT; k = f->all[k].before)
		fields &= ~f->all[k].fault.fields;
	return kind != GN_FAULT_SET || !fields;
}

/* Update the cuts and pair rules with an action that apply() has already seen. */
static int apply_additive(struct gn_active_faults *f, const struct gn_action *a, const char **ret_note)
{
	const enum gn_fault_kind kind = gn_fault_kind_of(a);

	if (kind == GN_FAULT_PAIR)
		return additive_faults_set(&f->additive, a, ret_note);
	if (kind != GN_FAULT_PARTITION && kind != GN_FAULT_CUT)
		return 0;
	const struct gn_fault *partition = gn_active_fault_at(f, GN_FAULT_PARTITION, 0);
	const struct gn_reachability *alone = partition ? &partition->sides->reach : NULL;
	const int r = additive_faults_cut(&f->additive, a, f->t->n_nodes, alone, ret_note);

	f->reach = f->additive.n_cuts && f->additive.combined.class_of ? &f->additive.combined.reach : alone;
	return r;
}

const struct gn_reachability *gn_active_faults_reach(const struct gn_active_faults *f)
{
	return f->reach;
}

const struct gn_pair_rules *gn_active_faults_pair_rules(const struct gn_active_faults *f)
{
	return &f->additive.rules;
}

bool gn_active_faults_has_additive(const struct gn_active_faults *f, uint32_t number)
{
	for (size_t i = 0; i < f->additive.n_cuts; i++)
		if (f->additive.cuts[i].number == number)
			return true;
	for (size_t i = 0; i < f->additive.rules.n; i++)
		if (f->additive.rule_numbers[i] == number)
			return true;
	return false;
}

bool gn_active_faults_has(const struct gn_active_faults *f, const struct gn_action *a)
{
	const enum gn_fault_kind kind = gn_fault_kind_of(a);

	if (kind == GN_FAULT_CUT || kind == GN_FAULT_PAIR)
		return gn_active_faults_has_additive(f, a->fault);
	for (uint32_t i = 0; i < gn_action_places(a); i++) {
		const uint32_t place = gn_action_place(a, i);

		for (uint32_t k = latest_at(f, kind, place); k != NO_FAULT; k = f->all[k].before)
			if (f->all[k].fault.number == a->fault)
				return true;
		if (gn_active_fault_is_overridden(f, kind, place, a->fault))
			return true;
	}
	return false;
}

/* Return whether end @i of @outer has all nodes of end @k of @inner. */
static bool has_end(const struct gn_pair_rule *outer, int i, const struct gn_pair_rule *inner, int k)
{
	for (uint32_t v = inner->first[k]; v < inner->first[k] + inner->count[k]; v++)
		if (gn_pair_rule_includes(inner, k, v) && !gn_pair_rule_includes(outer, i, v))
			return false;
	return true;
}

static bool covers_rule(const struct gn_pair_rule *outer, const struct gn_pair_rule *inner)
{
	if (outer->port != inner->port || outer->on_links != inner->on_links ||
	    (inner->both_ways && !outer->both_ways) ||
	    (outer->label && (!inner->label || strcmp(outer->label, inner->label))))
		return false;
	return (has_end(outer, 0, inner, 0) && has_end(outer, 1, inner, 1)) ||
	       (outer->both_ways && has_end(outer, 1, inner, 0) && has_end(outer, 0, inner, 1));
}

bool gn_active_faults_impairs_port(const struct gn_active_faults *f, uint32_t number)
{
	const struct gn_pair_rule *own = NULL;
	bool delays = false, loses = false;

	for (size_t i = 0; i < f->additive.rules.n; i++) {
		const struct gn_pair_rule *rule = &f->additive.rules.all[i];

		if (f->additive.rule_numbers[i] == number) {
			own = rule;
			delays = own->sets_delay && (own->shape.delay || own->shape.jitter);
			loses = own->sets_loss && own->shape.loss_ppm;
		} else if ((delays || loses) && covers_rule(rule, own)) {
			delays &= !rule->sets_delay;
			loses &= !rule->sets_loss;
		}
	}
	return delays || loses;
}

int gn_active_faults_apply(struct gn_active_faults *f, const struct gn_action *a, const char **ret_note)
{
	bool held = a->ends;

	for (uint32_t i = 0; i < gn_action_places(a); i++) {
		apply(f, a, i);
		held &= is_held(f, a, gn_action_place(a, i));
	}
	*ret_note = held ? another_lasts : "";
	return apply_additive(f, a, ret_note);
}

bool gn_active_faults_powered_off(const struct gn_active_faults *f, uint32_t node)
{
	uint32_t k = latest_at(f, GN_FAULT_STOPPED, node);

	while (k != NO_FAULT && !is_power_loss(&f->all[k].fault))
		k = f->all[k].before;
	return k != NO_FAULT;
}

bool gn_active_faults_link_down(const struct gn_active_faults *f, uint32_t link)
{
	for (int end = 0; end < 2; end++) {
		const uint32_t node = f->t->links[link].node[end];

		if (gn_active_faults_powered_off(f, node) && gn_forwards(f->t->nodes[node].kind))
			return true;
	}
	return latest_at(f, GN_FAULT_DOWN, link) != NO_FAULT;
}

/* A change of the power has an effect even if the node's processes are stopped before and after it. */
static const char *power_note(const struct gn_action *a, bool was_off, bool is_off)
{
	if (was_off != is_off || a->what == GN_ACTION_POWER_OFF)
		return "";
	return is_off ? another_lasts : "it has power";
}

/* Return whether a fault has stopped @node, as opposed to the delayed start of its program. */
static bool is_stopped_by_fault(const struct gn_active_faults *f, uint32_t node)
{
	const struct gn_fault *fault;

	for (uint32_t i = 0; (fault = gn_active_fault_nth(f, GN_FAULT_STOPPED, node, i)); i++)
		if (fault->number != GN_FAULT_NOT_STARTED)
			return true;
	return false;
}

/* Return the note that explains why an action did not change a node. The notes are stored in the `action`
 * table. A fault that overlaps one of its kind has none, because it holds the node when the other one ends.
 * @was_stopped: a fault had stopped the node before. */
static const char *no_effect_note(const struct gn_action *a, bool was_stopped, bool was_paused, bool gone,
				  bool sleeps)
{
	const struct gn_verb *verb = &gn_verbs[a->what];

	if (verb->kind == GN_FAULT_STOPPED && verb->clears)
		return gone ? another_lasts : "it runs";
	if (verb->kind == GN_FAULT_STOPPED)
		return was_stopped ? "" : "it does not run";
	if (verb->kind == GN_FAULT_PAUSE && verb->clears)
		return sleeps || was_paused ? another_lasts : "it does not sleep";
	if (verb->kind == GN_FAULT_PAUSE)
		return was_stopped ? another_lasts : gone ? "it does not run" : "";
	return verb->kind == GN_FAULT_NONE && gn_verb_needs_process(a->what) && gone ? "it does not run" : "";
}

enum gn_node_change gn_active_faults_apply_node(struct gn_active_faults *f, const struct gn_action *a,
						uint32_t i, const char **ret_note)
{
	const uint32_t node = a->targets[i];
	const struct gn_fault *before = gn_active_fault_at(f, GN_FAULT_STOPPED, node);
	const bool was_gone = before, leaves = before && before->paused;
	const bool was_paused = gn_active_fault_at(f, GN_FAULT_PAUSE, node);
	const bool was_off = gn_active_faults_powered_off(f, node),
		   was_stopped = is_stopped_by_fault(f, node);

	apply(f, a, i);
	struct gn_fault *gone = (struct gn_fault *)gn_active_fault_at(f, GN_FAULT_STOPPED, node);
	const bool sleeps = gn_active_fault_at(f, GN_FAULT_PAUSE, node);

	*ret_note = "";
	if (gone && !was_gone) {
		gone->paused = sleeps && gn_verb_stops_gracefully(gone->what);
		return GN_NODE_STOPS;
	}
	if (gone) /* the process state is unchanged, except that a kill cancels a pending leave */
		gone->paused = leaves && a->what != GN_ACTION_KILL && a->what != GN_ACTION_POWER_OFF;
	if (was_gone && !gone)
		return GN_NODE_STARTS;
	if (was_paused && !sleeps && (!gone || gone->paused)) {
		if (gone)
			gone->paused = false;
		return GN_NODE_RESUMES;
	}
	if (!was_paused && sleeps && !gone)
		return GN_NODE_PAUSES;
	*ret_note = gn_switches_power(a) ? power_note(a, was_off, gn_active_faults_powered_off(f, node))
					 : no_effect_note(a, was_stopped, was_paused, gone, sleeps);
	return GN_NODE_UNCHANGED;
}

bool gn_did_nothing(const struct gn_action *a, const char *note)
{
	return *note && (gn_fault_kind_of(a) != GN_FAULT_PAUSE || strcmp(note, another_lasts));
}

void gn_active_faults_revert(struct gn_active_faults *f, const struct gn_action *a)
{
	struct gn_action end = *a;
	const char *note;

	end.ends = true;
	for (uint32_t i = 0; i < gn_action_places(a); i++)
		apply(f, &end, i);
	apply_additive(f, &end, &note);
}

const struct gn_fault *gn_active_fault_at(const struct gn_active_faults *f, enum gn_fault_kind kind,
					  uint32_t target)
{
	const uint32_t k = latest_at(f, kind, target);

	return k == NO_FAULT ? NULL : &f->all[k].fault;
}

const struct gn_fault *gn_active_fault_nth(const struct gn_active_faults *f, enum gn_fault_kind kind,
					   uint32_t target, uint32_t i)
{
	uint32_t k = latest_at(f, kind, target);

	for (; i && k != NO_FAULT; i--)
		k = f->all[k].before;
	return k == NO_FAULT ? NULL : &f->all[k].fault;
}

bool gn_active_fault_is_overridden(const struct gn_active_faults *f, enum gn_fault_kind kind, uint32_t target,
				   uint32_t number)
{
	if (!f->latest[kind])
		return false;
	const struct hidden_fault key = { .fault.number = number, .list = &f->latest[kind][target] };

	return tfind(&key, &f->hidden, compare_hidden);
}

bool gn_active_faults_no_carrier(const struct gn_active_faults *f, uint32_t link)
{
	uint32_t k = latest_at(f, GN_FAULT_DOWN, link);

	while (k != NO_FAULT && !f->all[k].fault.value)
		k = f->all[k].before;
	return k != NO_FAULT;
}

/* Return the settings that a `set` fault replaces. A rate also replaces a trace, and a trace a rate. */
static uint32_t replaced_by(const struct gn_fault *fault)
{
	return fault->fields |
	       (fault->fields & GN_SHAPE_RATE && fault->shape->rate_bps ? GN_SHAPE_TRACE : 0) |
	       (fault->fields & GN_SHAPE_TRACE && fault->shape->trace ? GN_SHAPE_RATE : 0);
}

static int check_shareable(const struct gn_topology *t, const struct gn_link *l, const struct gn_shape *s,
			   struct gn_err *err)
{
	const char *key = gn_shape_beyond_netem(s);

	for (int end = 0; key && end < 2; end++) {
		const struct gn_node *n = &t->nodes[l->node[end]];

		if (n->shared && !gn_bridges(t->nodes[l->node[!end]].kind))
			return gn_fail(err, -EINVAL, GN_UNSHAREABLE_FORMAT, key, n->name);
	}
	return 0;
}

int gn_active_faults_shape(const struct gn_active_faults *f, uint32_t direction, uint32_t fields,
			   struct gn_shape *ret, struct gn_err *err)
{
	const struct gn_topology *t = f->t;
	struct gn_shape now = gn_written_shape(t, direction);
	uint32_t k = latest_at(f, GN_FAULT_SET, direction);

	for (uint32_t taken = 0; k != NO_FAULT; k = f->all[k].before) {
		const struct gn_fault *fault = &f->all[k].fault;
		const uint32_t replaced = replaced_by(fault);

		gn_shape_copy(&now, fault->shape, replaced & ~taken);
		taken |= replaced;
	}
	int r = gn_is_pairwise(t) ? 0 : check_shareable(t, &t->links[direction / 2], &now, err);

	if (r == 0)
		r = (gn_is_pairwise(t) ? gn_pair_revalidate : gn_shape_revalidate)(&now, fields, err);
	if (r == 0)
		*ret = now;
	return r;
}

static bool changes_place(const struct gn_active_faults *f, const struct gn_action *a, uint32_t i)
{
	const uint32_t place = gn_action_place(a, i);
	struct gn_shape now;
	struct gn_err ignored;

	if (a->what == GN_ACTION_UP)
		return latest_at(f, GN_FAULT_DOWN, place) != NO_FAULT;
	for (uint32_t k = latest_at(f, GN_FAULT_SET, place); k != NO_FAULT; k = f->all[k].before)
		if (f->all[k].fault.fields & a->fields) /* the action may outlast that fault */
			return true;
	return gn_active_faults_shape(f, place, 0, &now, &ignored) < 0 ||
	       !gn_shape_equal(&now, &a->values[a->n_targets ? i : 0], a->fields);
}

/* Return whether @r sets neither delay nor loss on a port, and has no such fault to end. */
static bool ends_nothing(const struct gn_active_faults *f, const struct gn_pair_rule *r)
{
	for (size_t i = 0; i < f->additive.rules.n; i++) {
		const struct gn_pair_rule *other = &f->additive.rules.all[i];

		if (other->port == r->port && other->on_links == r->on_links &&
		    gn_active_faults_impairs_port(f, f->additive.rule_numbers[i]))
			return false;
	}
	return r->port && !(r->sets_delay && (r->shape.delay || r->shape.jitter)) &&
	       !(r->sets_loss && r->shape.loss_ppm);
}

const char *gn_active_faults_why_futile(const struct gn_active_faults *f, const struct gn_action *a)
{
	if (a->what == GN_ACTION_HEAL)
		return f->reach ? NULL : "no partition or cut is active";
	if (a->what == GN_ACTION_SET && a->rule && ends_nothing(f, a->rule))
		return "no fault on that port was begun between these ends";
	const char *why = a->what == GN_ACTION_UP		 ? "the link is not down"
			  : a->what == GN_ACTION_SET && !a->rule ? "these values already apply"
								 : NULL;

	for (uint32_t i = 0; why && i < gn_action_places(a); i++)
		if (changes_place(f, a, i))
			return NULL;
	return why;
}
