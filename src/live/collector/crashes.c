/* SPDX-License-Identifier: MIT */
/* Keeps the history of the programs that exit by themselves: their crashes and automatic restarts. */
#include <string.h>

#include "live/collector/collector.h"
#include "util/printable.h"
#include "util/spawn.h"

static struct gn_crashes *crashes_of(struct gn_collector *c, uint32_t member)
{
	c->crashes = c->crashes ?: gn_alloc(c->topology->gossip.n_runners, sizeof(*c->crashes));
	return c->crashes[member] = c->crashes[member] ?: gn_alloc(1, sizeof(**c->crashes));
}

/* Handle a program that exited and was restarted automatically. It has lost all events. */
void gn_collector_add_restart(struct gn_collector *c, uint32_t member, const struct gn_record *r)
{
	const gn_time born = GN_MAX(r->t, c->start);
	const int64_t t = (int64_t)(born - c->start);
	const char *name = c->topology->nodes[c->topology->gossip.members[member]].name;

	gn_store_action(c->store, t, "restart", name, "it ended by itself", GN_ACTION_APPLIED);
	crashes_of(c, member)->restarted = t;
	if (c->lifetimes[member].gone) /* the schedule has stopped it in the meantime */
		return;
	gn_collector_ended(c, member, t, false);
	gn_collector_forget(c, t);
	gn_collector_begin_generation(c, member, born);
}

void gn_collector_add_crash_text(struct gn_collector *c, uint32_t member, const struct gn_record *r)
{
	const size_t room = GN_LAST_OUTPUT_SIZE - 1, at = GN_MIN((size_t)r->state_text.offset, room);

	memcpy(crashes_of(c, member)->output + at, r->state_text.bytes,
	       GN_MIN(sizeof(r->state_text.bytes), room - at));
}

static void record_crash(struct gn_collector *c, uint32_t member, const struct gn_record *r, int64_t t)
{
	static const char *const kinds[GN_CRASH_KINDS] = { "expected", "tolerated", "unexpected",
							   "stopping" };
	const uint32_t node = c->topology->gossip.members[member];
	struct gn_crashes *all = crashes_of(c, member);
	const char *label = *all->output ? "; last output: " : "";
	char status[GN_STATUS_TEXT], times[32] = "";

	gn_status_text(r->crash.status, status);
	gn_make_printable(all->output);
	gn_store_row(c->store, GN_TABLE_CRASH,
		     GN_ROW(gn_integer(t), gn_id(node), gn_text(kinds[r->crash.kind]), gn_text(status),
			    gn_text(*all->output ? all->output : NULL)));
	if (r->crash.kind == GN_CRASH_UNEXPECTED && r->crash.restarts && !c->n_restarted_crashes++)
		gn_fail(&c->restarted_crash, 0,
			"node %s: the program terminated %s at %.3f s and was restarted",
			c->topology->nodes[node].name, status, (double)t / GN_SEC);
	if (r->crash.kind != GN_CRASH_AS_EXPECTED) {
		if (all->n++)
			snprintf(times, sizeof(times), " %u times, last", all->n);
		all->last = t;
		all->kind = r->crash.kind;
		gn_fail(&all->text, 0, "crashed%s at %.3f s %s%s%s%s", times, (double)t / GN_SEC, status,
			all->kind == GN_CRASH_WHILE_STOPPING ? " while it was stopping" : "", label,
			all->output);
	}
	*all->output = '\0';
}

const struct gn_crashes *gn_collector_crashes(struct gn_collector *c, uint32_t node, int64_t since)
{
	const uint32_t member = gn_runner_of(c->topology, node);

	gn_collector_drain_one(c, member);
	const struct gn_crashes *all = c->crashes ? c->crashes[member] : NULL;

	return all && all->n && all->last >= since ? all : NULL;
}

bool gn_collector_has_restarted(struct gn_collector *c, uint32_t node, int64_t since)
{
	const uint32_t member = gn_runner_of(c->topology, node);

	gn_collector_drain_one(c, member);
	return c->crashes && c->crashes[member] && c->crashes[member]->restarted >= GN_MAX(since, (int64_t)1);
}

/* A crash that the topology expects or tolerates is also an action. */
void gn_collector_add_crash(struct gn_collector *c, uint32_t member, const struct gn_record *r)
{
	const int64_t t = (int64_t)(GN_MAX(r->t, c->start) - c->start);
	const char *name = c->topology->nodes[c->topology->gossip.members[member]].name;
	const bool is_expected = r->crash.kind == GN_CRASH_AS_EXPECTED;
	char status[GN_STATUS_TEXT], detail[2 * GN_STATUS_TEXT];

	record_crash(c, member, r, t);
	if (!is_expected && r->crash.kind != GN_CRASH_AS_TOLERATED)
		return;
	snprintf(detail, sizeof(detail), "terminated %s; %s", gn_status_text(r->crash.status, status),
		 is_expected ? "expected" : "tolerated");
	gn_store_action(c->store, t, "crash", name, detail,
			is_expected ? GN_CRASH_EXPECTED : GN_CRASH_TOLERATED);
	if (r->crash.restarts || member >= c->topology->gossip.n_members)
		return;
	gn_collector_ended(c, member, t, false);
	gn_collector_forget(c, t);
}
