/* SPDX-License-Identifier: MIT */
/* Converts the typed records of a live run or a simulation into rows of the tables of run.db. */
#include "store/disk_damage.h"
#include "store/store.h"

void gn_store_meta(struct gn_store *s, const char *key, const char *text)
{
	gn_store_row(s, GN_TABLE_META, GN_ROW(gn_text(key), gn_text(text)));
}

void gn_store_meta_int(struct gn_store *s, const char *key, int64_t value)
{
	gn_store_row(s, GN_TABLE_META, GN_ROW(gn_text(key), gn_integer(value)));
}

void gn_store_arrival(struct gn_store *s, const struct gn_arrival *a)
{
	gn_store_row(s, GN_TABLE_ARRIVAL,
		     GN_ROW(gn_id(a->event), gn_id(a->node), gn_integer(a->t), gn_id(a->via),
			    a->hop == GN_NONE	? GN_NULL
			    : a->via == GN_NONE ? gn_integer(a->t)
						: gn_integer(a->sent),
			    a->hop == GN_NONE ? GN_NULL : gn_integer(a->hop), gn_integer(a->first)));
}

void gn_store_transfer(struct gn_store *s, const struct gn_arrival *a, gn_dur wait)
{
	gn_store_row(s, GN_TABLE_TRANSFER,
		     GN_ROW(gn_id(a->event), gn_id(a->node), gn_integer(a->t), gn_id(a->via),
			    gn_integer((int64_t)wait), gn_integer(a->first)));
}

void gn_store_message_counts(struct gn_store *s, uint32_t node, const char *const *kinds,
			     const struct gn_message_counts *counts)
{
	for (const struct gn_message_counts *c = counts; *kinds; c++, kinds++)
		gn_store_row(
			s, GN_TABLE_MESSAGE_STAT,
			GN_ROW(gn_id(node), gn_text(*kinds), gn_integer((int64_t)c->sent),
			       gn_integer((int64_t)c->sent_bytes), gn_integer((int64_t)c->received),
			       gn_integer((int64_t)c->received_bytes), gn_integer((int64_t)c->duplicates),
			       gn_integer((int64_t)c->duplicate_bytes), gn_integer((int64_t)c->canceled)));
}

void gn_store_event(struct gn_store *s, uint32_t event, const struct gn_event_plan *plan, int64_t t)
{
	const char *label = plan->label && *plan->label ? plan->label : NULL;

	gn_store_row(s, GN_TABLE_EVENT,
		     GN_ROW(gn_id(event), gn_id(plan->node), gn_integer(t), gn_text(label),
			    gn_integer(plan->size)));
}

void gn_store_action(struct gn_store *s, int64_t t, const char *what, const char *target, const char *detail,
		     enum gn_action_outcome outcome)
{
	static const char *const names[] = { [GN_ACTION_APPLIED] = "applied",
					     [GN_ACTION_HAD_NO_EFFECT] = "no effect",
					     [GN_CRASH_EXPECTED] = "expected",
					     [GN_CRASH_TOLERATED] = "tolerated" };

	gn_store_row(s, GN_TABLE_ACTION,
		     GN_ROW(gn_integer(t), gn_text(what), gn_text(target), gn_text(detail)));
	gn_store_row(s, GN_TABLE_ACTION_OUTCOME, GN_ROW(GN_NULL, gn_text(names[outcome])));
}

void gn_store_call(struct gn_store *s, uint32_t node, uint32_t round, int64_t t, uint32_t partner)
{
	gn_store_row(s, GN_TABLE_CALL, GN_ROW(gn_id(node), gn_integer(round), gn_integer(t), gn_id(partner)));
}

void gn_store_coverage(struct gn_store *s, uint32_t event, uint32_t informed, int64_t t)
{
	gn_store_row(s, GN_TABLE_COVERAGE_POINT, GN_ROW(gn_id(event), gn_integer(informed), gn_integer(t)));
}

void gn_store_damage(struct gn_store *s, int64_t t, uint32_t node, enum gn_damage_kind what, const char *path,
		     uint64_t amount)
{
#define NAME(id, name) name,
	static const char *const names[] = { GN_DAMAGE_KINDS(NAME) };

	gn_store_row(s, GN_TABLE_DISK_DAMAGE,
		     GN_ROW(gn_integer(t), gn_id(node), gn_text(names[what]), gn_text(*path ? path : NULL),
			    gn_integer((int64_t)amount)));
}

void gn_store_node_stat(struct gn_store *s, uint32_t node, const char *key, int64_t value)
{
	gn_store_row(s, GN_TABLE_NODE_STAT, GN_ROW(gn_id(node), gn_text(key), gn_integer(value)));
}

void gn_store_link_stat(struct gn_store *s, uint32_t direction, const char *key, int64_t value)
{
	gn_store_row(s, GN_TABLE_LINK_STAT, GN_ROW(gn_id(direction), gn_text(key), gn_integer(value)));
}

void gn_store_fidelity(struct gn_store *s, const struct gn_store_fidelity *f)
{
	gn_store_row(s, GN_TABLE_FIDELITY,
		     GN_ROW(gn_text(f->what), gn_real(f->value), gn_text(f->unit), gn_real(f->suspect),
			    gn_real(f->invalid), gn_text(f->verdict), gn_text(f->detail)));
}
