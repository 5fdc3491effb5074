/* SPDX-License-Identifier: MIT */
/* Plans a schedule entry after the topology has been loaded: a manual fault, or an entry whose nodes are
 * chosen during the run. */
#include <inttypes.h>
#include <string.h>
#include "topo/schedule/schedule.h"

struct manual_entry {
	const char *text;
	gn_time now;
};

static void plan_manual(struct gn_schedule *s, const void *context)
{
	const struct manual_entry *m = context;
	struct gn_planning *p = s->p;
	const char *entry = gn_arena_format(&p->arena, "{at: %" PRIu64 "ns, %s}", m->now, m->text);
	struct gn_raw_action *raw = gn_arena_alloc(&p->arena, sizeof(*raw));

	const struct gn_yaml *y = gn_yaml_parse(p->reader, entry, strlen(entry), 0, true);

	if (!y || y->kind != GN_YAML_MAP)
		return;
	gn_schema_walk_as(&gn_action_schema, y, raw, &p->arena, p->diag);
	gn_schedule_entries(s, raw, 1, m->now);
}

int gn_topology_plan_action(const struct gn_topology *t, const char *text, gn_time now,
			    struct gn_actions *ret, struct gn_err *err)
{
	return gn_schedule_plan_late(t, plan_manual, &(struct manual_entry){ text, now }, ret, err);
}

int gn_schedule_plan_late(const struct gn_topology *t,
			  void (*plan)(struct gn_schedule *s, const void *context), const void *context,
			  struct gn_actions *ret, struct gn_err *err)
{
	const struct gn_planning *loaded = (const struct gn_planning *)t;
	struct gn_diagnostics diag = { .suggestions_left = 100000 };
	struct gn_planning p = {
		.t = *t, .names = loaded->names, .diag = &diag, .limits = gn_limits_default()
	};
	struct gn_yaml_reader reader = { .arena = &p.arena, .diag = &diag, .limits = p.limits };
	struct gn_schedule s = { .p = &p };

	p.reader = &reader;
	gn_diag_add_source(&diag, "action");
	plan(&s, context);
	struct gn_actions result = { .actions = gn_schedule_actions(&s),
				     .n = (uint32_t)s.n,
				     .arena = p.arena };
	const int r =
		s.is_full ? gn_fail(err, -E2BIG, "the request expands to too many actions for the schedule")
			  : gn_diag_first_error(&diag, err);

	free(s.drafts);
	gn_diag_done(&diag);
	if (r)
		gn_actions_done(&result);
	else
		*ret = result;
	return r;
}

void gn_actions_done(struct gn_actions *a)
{
	free(a->actions);
	gn_arena_done(&a->arena);
	*a = (struct gn_actions){ .n = 0 };
}
