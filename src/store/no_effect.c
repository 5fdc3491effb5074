/* SPDX-License-Identifier: MIT */
#include "store/no_effect.h"

#include <string.h>

#include "topo/schedule/selectors.h"
#include "topo/warnings/partitions.h"

enum progress { NOT_DUE, EXECUTED, UNREACHED };

void gn_no_effect_done(struct gn_no_effect_log *log)
{
	free(log->cuts);
	free(log->entries);
}

/* The end of a duration, a delayed start and the limits under `nodes:` are not what an entry asks for. */
static bool is_requested(const struct gn_action *a)
{
	return a->entry && !a->ends;
}

/* Return whether @a only asks for a condition, which holds if there was nothing to do. */
static bool restores(const struct gn_action *a)
{
	return a->what == GN_ACTION_UP || a->what == GN_ACTION_HEAL || a->what == GN_ACTION_RESUME ||
	       a->what == GN_ACTION_POWER_ON || a->what == GN_ACTION_SET;
}

static int write_row(struct gn_no_effect_log *log, const struct gn_timed_action *e, uint32_t node,
		     const char *reason, bool missed, struct gn_err *err)
{
	const struct gn_action *a = e->action;
	char name[GN_NODE_NAME_MAX + 1];
	const char *target = node != GN_NONE ? gn_node_name(log->t, node, name)
			     : a->selection  ? a->selection->text
			     : *a->target    ? a->target
					     : a->detail;

	return gn_store_row(log->store, GN_TABLE_NO_EFFECT,
			    GN_ROW(gn_integer(e->t), e->manual ? GN_NULL : gn_integer(a->entry),
				   gn_text(gn_action_name(a->what)), gn_text(target), gn_text(reason),
				   gn_integer(missed)),
			    err);
}

int gn_no_effect_add(struct gn_no_effect_log *log, const struct gn_timed_action *e, uint32_t node,
		     const char *note, bool wholly, struct gn_err *err)
{
	static const char prefix[] = "no effect: ";
	const char *reason = strncmp(note, prefix, strlen(prefix)) ? note : note + strlen(prefix);

	return is_requested(e->action) ? write_row(log, e, node, reason, wholly && !restores(e->action), err)
				       : 0;
}

/* Return the progress of an entry, or NULL if out of memory. */
static uint8_t *progress_of(struct gn_no_effect_log *log, uint32_t entry)
{
	while (log->n_entries <= entry) {
		if (gn_grow(&log->entries, log->n_entries, &log->cap_entries, sizeof(*log->entries)))
			return NULL;
		log->entries[log->n_entries++] = NOT_DUE;
	}
	return &log->entries[entry];
}

int gn_no_effect_executed(struct gn_no_effect_log *log, const struct gn_timed_action *e, struct gn_err *err)
{
	uint8_t *progress = progress_of(log, e->manual ? 0 : e->action->entry);

	if (!progress || gn_grow(&log->cuts, log->n_cuts, &log->cap_cuts, sizeof(*log->cuts)))
		return gn_fail(err, -ENOMEM, "out of memory");
	*progress = EXECUTED;
	if (e->action->sides && is_requested(e->action))
		log->cuts[log->n_cuts++] = *e;
	return 0;
}

int gn_no_effect_unreached(struct gn_no_effect_log *log, const struct gn_timed_action *e, struct gn_err *err)
{
	uint8_t *progress = progress_of(log, e->action->entry);

	if (!progress)
		return gn_fail(err, -ENOMEM, "out of memory");
	if (e->manual || !is_requested(e->action) || *progress == UNREACHED)
		return 0;
	const bool wholly = *progress == NOT_DUE;

	*progress = UNREACHED;
	return gn_no_effect_add(log, e, GN_NONE, "the run ended before it was due", wholly, err);
}

static bool lasts(const struct gn_active_faults *active, const struct gn_action *a)
{
	const struct gn_fault *partition = gn_active_fault_at(active, GN_FAULT_PARTITION, 0);

	return a->what == GN_ACTION_CUT ? gn_active_faults_has_additive(active, a->fault)
					: partition && partition->number == a->fault;
}

int gn_no_effect_count_drops(struct gn_no_effect_log *log, const struct gn_active_faults *active,
			     uint64_t drops, struct gn_err *err)
{
	const size_t n = drops > log->drops ? 0 : log->n_cuts;
	int r = 0;

	log->drops = drops;
	log->n_cuts = 0;
	for (size_t i = 0; r == 0 && i < n; i++) {
		const struct gn_timed_action e = log->cuts[i];

		if (active && lasts(active, e.action))
			log->cuts[log->n_cuts++] = e;
		else if (gn_separates_nodes(log->t, &e.action->sides->reach, false))
			r = write_row(log, &e, GN_NONE, "it dropped no packet", false, err);
		else
			r = write_row(log, &e, GN_NONE, "it separates no hosts", true, err);
	}
	return r;
}
