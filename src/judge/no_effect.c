/* SPDX-License-Identifier: MIT */
#include "judge/no_effect.h"

#include <string.h>

#include "store/service/faults.h"
#include "topo/load/warnings.h"
#include "topo/schedule/components.h"
#include "topo/schedule/selectors.h"

enum { EXECUTED = 1 << 0, UNREACHED = 1 << 1, HAS_HIT = 1 << 2, MAY_HAVE_MET_PACKETS = 1 << 3 };

#define FIRST_MANUAL (UINT32_C(1) << 31)

const char gn_live_only_reason[] = "the simulator does not model it";

void gn_no_effect_done(struct gn_no_effect_log *log)
{
	gn_components_free(log->reach);
	free(log->cuts);
	free(log->entries);
	free(log->manual);
	free(log->idle);
	gn_arena_done(&log->texts);
}

/* The end of a duration, a delayed start and the limits under `nodes:` are not what an entry asks for. */
static bool is_requested(const struct gn_action *a)
{
	return a->entry && !a->ends;
}

static uint32_t manual_entry(struct gn_no_effect_log *log, uint64_t hash)
{
	uint32_t i = 0;

	while (i < log->n_manual && log->manual[i].hash != hash)
		i++;
	if (i == log->n_manual)
		*GN_APPEND(log->manual, log->n_manual, log->cap_manual) =
			(struct gn_manual_fault){ .hash = hash };
	return FIRST_MANUAL + i;
}

uint32_t gn_no_effect_entry(struct gn_no_effect_log *log, const struct gn_action *a, bool is_manual)
{
	if (!is_manual || !log->t->until_command)
		return is_manual ? 0 : a->entry;
	return manual_entry(log, gn_hash_bytes(gn_hash_bytes(a->what, a->target, strlen(a->target)),
					       a->detail, strlen(a->detail)));
}

static uint8_t *progress_of(struct gn_no_effect_log *log, uint32_t entry)
{
	if (entry >= FIRST_MANUAL)
		return &log->manual[entry - FIRST_MANUAL].progress;
	while (log->n_entries <= entry)
		*GN_APPEND(log->entries, log->n_entries, log->cap_entries) = 0;
	return &log->entries[entry];
}

void gn_no_effect_record(struct gn_no_effect_log *log, struct gn_futile_action a)
{
	GN_CLEANUP(gn_free_p) char *key = gn_format("%s: ", a.what);
	GN_CLEANUP(gn_free_p)
	char *problem = gn_format("%shad no effect: %s", a.kind == GN_GAP_FAILED_OPERATION ? "may have " : "",
				  a.reason);
	GN_CLEANUP(gn_free_p) char *action = gn_format("%s%s%s", a.what, *a.target ? " " : "", a.target);
	const char *subject =
		strstr(a.target, key) ? a.target : action; /* the target may be the whole entry */
	const uint32_t entry = a.entry < FIRST_MANUAL ? a.entry : 0;
	/* A test command learns at once if its fault is missed, but not if that fault stays idle. */
	const bool was_due =
		(a.kind == GN_GAP_MISSED_FAULT ? entry : a.entry) && a.reason != gn_live_only_reason;
	struct gn_gap gap = { was_due ? a.kind : GN_GAP_FUTILE_ACTION, a.t, a.node, subject, problem, entry };

	if (gap.kind == GN_GAP_MISSED_FAULT)
		gn_note(&log->missed, "%s at %.2f s %s", subject, (double)a.t / GN_SEC, problem);
	if (!log->store)
		return;
	gn_store_row(log->store, GN_TABLE_NO_EFFECT,
		     GN_ROW(gn_integer(a.t), entry ? gn_integer(entry) : GN_NULL, gn_text(a.what),
			    gn_text(a.target), gn_text(a.reason), gn_integer(a.kind == GN_GAP_MISSED_FAULT)));
	if (gap.kind == GN_GAP_MISSED_FAULT || gap.kind == GN_GAP_FUTILE_ACTION) {
		gn_store_gap(log->store, gap);
		return;
	}
	gap.entry = a.entry;
	gap.subject = gn_arena_format(&log->texts, "%s", subject);
	gap.problem = gn_arena_format(&log->texts, "%s", problem);
	*GN_APPEND(log->idle, log->n_idle, log->cap_idle) = gap;
}

void gn_no_effect_hit(struct gn_no_effect_log *log, uint32_t entry)
{
	*progress_of(log, entry) |= HAS_HIT;
}

void gn_no_effect_conclude(struct gn_no_effect_log *log, enum gn_gap_kind kind)
{
	for (size_t i = 0; i < log->n_idle; i++) {
		struct gn_gap gap = log->idle[i];

		if (gap.kind != kind)
			continue;
		if (*progress_of(log, gap.entry) & HAS_HIT)
			gap.kind = GN_GAP_FUTILE_ACTION;
		gap.entry = gap.entry < FIRST_MANUAL ? gap.entry : 0;
		gn_store_gap(log->store, gap);
	}
}

static uint32_t entry_of(struct gn_no_effect_log *log, const struct gn_timed_action *e)
{
	return gn_no_effect_entry(log, e->action, e->manual);
}

static void write_row(struct gn_no_effect_log *log, const struct gn_timed_action *e, uint32_t node,
		      const char *reason, enum gn_gap_kind kind)
{
	const struct gn_action *a = e->action;
	char name[GN_NODE_NAME_MAX + 1];
	const char *target = node != GN_NONE ? gn_node_name(log->t, node, name)
			     : a->selection  ? a->selection->text
			     : *a->target    ? a->target
					     : a->detail;

	if (node == GN_NONE && gn_verb_is_on_nodes(a->what) && !a->selection && a->n_targets == 1)
		node = *a->targets;
	gn_no_effect_record(log, (struct gn_futile_action){ kind, e->t, entry_of(log, e), node,
							    gn_action_name(a->what), target ?: "", reason });
}

void gn_no_effect_add(struct gn_no_effect_log *log, const struct gn_timed_action *e, uint32_t node,
		      const char *reason, bool wholly)
{
	const bool is_missed = wholly && !gn_verbs[e->action->what].is_idempotent;

	if (is_requested(e->action))
		write_row(log, e, node, reason, is_missed ? GN_GAP_MISSED_FAULT : GN_GAP_FUTILE_ACTION);
}

/* Return whether the faults in log->reach already block what the cut or partition @r blocks. Two hosts stand
 * for each of its classes. */
static bool is_in_force(const struct gn_no_effect_log *log, const struct gn_reachability *r)
{
	const struct gn_topology *t = log->t;
	uint32_t first[GN_REACH_CLASSES], last[GN_REACH_CLASSES];
	bool any = false;

	memset(first, 0xff, sizeof(first));
	for (const struct gn_group *g = t->groups; g < t->groups + t->n_groups; g++) {
		for (uint32_t v = g->first; gn_is_end_host(g->kind) && v < g->first + g->count; v++) {
			first[r->class_of[v]] = GN_MIN(first[r->class_of[v]], v);
			last[r->class_of[v]] = v;
		}
	}
	for (uint32_t i = 0; i < r->n_classes * r->n_classes; i++) {
		const uint32_t a = i / r->n_classes, b = i % r->n_classes;

		if (!r->blocked[i] || first[a] == GN_NONE || first[b] == GN_NONE ||
		    gn_network_owner(t, first[a]) == gn_network_owner(t, last[b]))
			continue;
		if (!gn_components_blocks(log->reach, first[a], last[b]))
			return false;
		any = true;
	}
	return any;
}

/* Return whether @a is a cut or partition that finds its condition in force. The action has been applied to
 * @active, so the cuts in log->reach stay one action behind until that is decided. */
static bool overlaps(struct gn_no_effect_log *log, const struct gn_active_faults *active,
		     const struct gn_action *a)
{
	const enum gn_fault_kind kind = gn_fault_kind_of(a);

	if (kind != GN_FAULT_CUT && kind != GN_FAULT_PARTITION) {
		log->links_changed |= gn_may_change_reach(log->t, a);
		return false;
	}
	if (!log->reach && gn_components_new(log->t, &log->reach))
		gn_out_of_memory();
	if (log->links_changed)
		gn_components_update_links(log->reach, active);
	log->links_changed = false;
	const bool found = a->sides && is_requested(a) && is_in_force(log, &a->sides->reach);

	gn_components_update_cuts(log->reach, active);
	return found;
}

static bool impairs_port(const struct gn_active_faults *active, const struct gn_action *a)
{
	return a->rule && a->rule->port && gn_active_faults_impairs_port(active, a->fault);
}

void gn_no_effect_executed(struct gn_no_effect_log *log, const struct gn_active_faults *active,
			   const struct gn_timed_action *e)
{
	*progress_of(log, entry_of(log, e)) |= EXECUTED;
	if (!(log->store && overlaps(log, active, e->action)) && is_requested(e->action) &&
	    (e->action->sides || impairs_port(active, e->action)))
		*GN_APPEND(log->cuts, log->n_cuts, log->cap_cuts) = *e;
}

void gn_no_effect_unreached(struct gn_no_effect_log *log, const struct gn_timed_action *e)
{
	uint8_t *progress = progress_of(log, e->action->entry);

	if (e->manual || e->action->load || !is_requested(e->action) || *progress & UNREACHED)
		return;
	const bool is_missed = !(*progress & EXECUTED) &&
			       (e->action->what == GN_ACTION_SET || !gn_verbs[e->action->what].is_idempotent);

	*progress |= UNREACHED;
	write_row(log, e, GN_NONE, "the run ended before it was due",
		  is_missed ? GN_GAP_MISSED_FAULT : GN_GAP_FUTILE_ACTION);
}

static bool lasts(const struct gn_active_faults *active, const struct gn_action *a)
{
	const struct gn_fault *partition = gn_active_fault_at(active, GN_FAULT_PARTITION, 0);

	return a->what == GN_ACTION_CUT ? gn_active_faults_has_additive(active, a->fault)
					: partition && partition->number == a->fault;
}

void gn_no_effect_count_drops(struct gn_no_effect_log *log, const struct gn_active_faults *active,
			      uint64_t drops, const uint64_t *rule_hits)
{
	const size_t n = log->n_cuts;

	log->n_cuts = 0;
	for (size_t i = 0; i < n; i++) {
		const struct gn_timed_action e = log->cuts[i];
		const uint8_t counter = gn_rule_counter(e.action->fault);

		if (e.action->sides ? drops > log->drops
				    : rule_hits && rule_hits[counter] > log->rule_hits[counter])
			gn_no_effect_hit(log, entry_of(log, &e));
		else if (active && (e.action->sides ? lasts : impairs_port)(active, e.action))
			log->cuts[log->n_cuts++] = e;
		else if (!e.action->sides)
			write_row(log, &e, GN_NONE, "no packet had that port", GN_GAP_IDLE_PORT_FAULT);
		else if (gn_separates_nodes(log->t, &e.action->sides->reach, false))
			write_row(log, &e, GN_NONE, "it dropped no packet", GN_GAP_FUTILE_ACTION);
		else
			write_row(log, &e, GN_NONE, "it separates no hosts", GN_GAP_MISSED_FAULT);
	}
	log->drops = drops;
	if (rule_hits)
		memcpy(log->rule_hits, rule_hits, sizeof(log->rule_hits));
	if (!active)
		gn_no_effect_conclude(log, GN_GAP_IDLE_PORT_FAULT);
}

/* ---- the counts of a live run ---- */

/* Return whether @a gives links or paths the values that the topology has for them. */
static bool restores_shapes(const struct gn_topology *t, const struct gn_action *a)
{
	bool restores = a->what == GN_ACTION_SET && !a->rule;

	for (uint32_t i = 0; restores && i < gn_action_places(a); i++) {
		const uint32_t place = gn_action_place(a, i);
		const struct gn_shape planned =
			gn_is_pairwise(t) ? gn_pair_shape_at(t, place) : t->links[place / 2].shape[place % 2];

		restores = gn_shape_equal(&planned, &a->values[a->n_targets ? i : 0], a->fields);
	}
	return restores;
}

static uint8_t *progress_of_counted(struct gn_no_effect_log *log, const struct gn_counted_fault *f)
{
	const uint32_t entry = f->began.action->entry;

	return progress_of(log, f->began.manual ? manual_entry(log, (uint64_t)f->plan << 32 | entry) : entry);
}

/* A host sends nothing to a link without a carrier, so such a fault can bite without a packet. */
static void examine_count(struct gn_no_effect_log *log, const struct gn_counted_fault *f)
{
	const struct gn_action *a = f->began.action;

	if (gn_verb_is_on_nodes(a->what) || restores_shapes(log->t, a))
		return;
	const bool has_hit = *progress_of_counted(log, f) & MAY_HAVE_MET_PACKETS;
	const bool unplugs = a->what == GN_ACTION_DOWN && a->value;
	const bool is_idle = (!unplugs || f->bypassing_own) && !f->met && !has_hit;
	const bool is_reported = a->rule ? a->rule->port : !!a->sides; /* by gn_no_effect_count_drops() */
	GN_CLEANUP(gn_free_p)
	char *subject = gn_format("%s %s", gn_action_name(a->what), *a->target ? a->target : a->detail);
	struct gn_gap gap = {
		.t = f->began.t, .node = GN_NONE, .subject = subject, .entry = f->began.manual ? 0 : a->entry
	};

	if (f->is_masked && !has_hit)
		gap.kind = GN_GAP_MASKED_FAULT;
	else if (!f->is_counted)
		return;
	else if (is_idle && f->bypassing)
		gap.kind = GN_GAP_BYPASSED_FAULT;
	else if (f->bypassing_own)
		gap.kind = GN_GAP_BYPASSING_REQUESTS;
	else if (is_idle && !is_reported)
		gap.kind = GN_GAP_IDLE_NETWORK_FAULT;
	else
		return;
	gn_store_gap(log->store, gap);
}

void gn_no_effect_examine_counts(struct gn_no_effect_log *log, const struct gn_counted_fault *all, size_t n)
{
	for (size_t i = 0; i < n; i++)
		if (!all[i].is_masked && (!all[i].is_counted || all[i].met))
			*progress_of_counted(log, &all[i]) |= MAY_HAVE_MET_PACKETS;
	for (size_t i = 0; i < n; i++)
		examine_count(log, &all[i]);
}

/* ---- a run whose faults were all idle ---- */

static bool warns_of(const struct gn_recorded_gap *gap, const struct gn_recorded_fault *x)
{
	return gap->entry && gap->t == x->begin &&
	       (gap->kind == GN_GAP_IDLE_NETWORK_FAULT || gap->kind == GN_GAP_FUTILE_ACTION);
}

static bool was_idle(sqlite3 *db, const struct gn_recorded_gaps *gaps, const struct gn_recorded_fault *x)
{
	for (size_t i = 0; i < gaps->n; i++)
		if (warns_of(&gaps->all[i], x))
			return gn_db_number(db, "SELECT met = 0 FROM fault_packets WHERE fault = ?",
					    GN_ROW(gn_integer(x->id)));
	return false;
}

int gn_no_effect_escalate(sqlite3 *db, struct gn_err *err)
{
	static const char escalate[] =
		"UPDATE gap SET hides = 'records', remedy = ifnull(remedy, 'check its nodes') WHERE rowid = ?";
	GN_CLEANUP(gn_recorded_faults_done) struct gn_recorded_faults f = { 0 };
	GN_CLEANUP(gn_recorded_gaps_done) struct gn_recorded_gaps gaps = { 0 };

	if (!gn_db_number(db, "SELECT 1 FROM client", GN_NO_ARGS))
		return 0;
	int r = gn_recorded_gaps_read(db, &gaps, err)
			?: gn_faults_select(db, &f, GN_OF_CLIENTS("1"), GN_NULL, err);

	for (size_t i = 0; i < f.n; i++)
		if (!was_idle(db, &gaps, &f.all[i]))
			return r;
	for (size_t i = 0; i < f.n; i++)
		for (size_t k = 0; !r && k < gaps.n; k++)
			if (warns_of(&gaps.all[k], &f.all[i]))
				r = gn_db_execute(db, escalate, GN_ROW(gn_integer(gaps.all[k].row)), err);
	return r;
}
