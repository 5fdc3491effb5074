/* SPDX-License-Identifier: MIT */
/* Plans the faults of a program's clock: the verb `clock`, the node key `monotonic_offset`, and the preloaded
 * library that these faults need under a debugger. */
#include <string.h>

#include "topo/clock.h"
#include "topo/schedule/schedule.h"

#define OFFSET_MAX ((int64_t)(3650 * GN_DAY))

enum { DRIFT_MIN_PPM = -900000, DRIFT_MAX_PPM = 9000000 }; /* a tenth and ten times the true rate */

/* Parse a quantity with an optional sign. @min must not be positive, and @max must not be negative. */
static bool parse_signed(enum gn_quantity q, const char *text, int64_t min, int64_t max, int64_t *ret)
{
	const bool negative = *text == '-';
	const char *unit;
	uint64_t size;

	if (gn_unit_parse(q, text + (negative || *text == '+'), &size, &unit) != GN_UNIT_OK ||
	    size > (uint64_t)(negative ? -min : max))
		return false;
	*ret = negative ? -(int64_t)size : (int64_t)size;
	return true;
}

void gn_planning_clock(struct gn_planning *p, const struct gn_raw_node *n, struct gn_program *ret)
{
	const struct gn_field *shift = &n->monotonic_offset;
	int64_t offset = 0;

	if (shift->at && !parse_signed(GN_QUANTITY_DURATION, shift->text, 0, OFFSET_MAX, &offset))
		gn_value_error(
			p, shift->at,
			"monotonic_offset must be a time from 0s to 3650d, such as 90m or 49d, not \"%s\"",
			shift->text);
	ret->monotonic_offset = (gn_dur)offset;
}

static bool names_debugger(gn_strv words)
{
	static const char *const debuggers[] = { "strace", "ltrace", "gdb", "lldb" };

	for (; words && *words; words++)
		for (size_t i = 0; i < GN_ARRAY_LEN(debuggers); i++)
			for (const char *at = *words; (at = strstr(at, debuggers[i])); at++)
				if ((at == *words || strchr(" \t\n;&|(/", at[-1])) &&
				    strchr(" \t\n", at[strlen(debuggers[i])]))
					return true;
	return false;
}

void gn_planning_debuggers(struct gn_planning *p)
{
	for (uint32_t v = 0; p->nodes && v < p->t.n_nodes; v++)
		if (p->nodes[v].prepared & GN_PREPARED_CLOCK && names_debugger(p->nodes[v].program->command))
			p->nodes[v].prepared |= GN_PREPARED_PRELOAD;
	for (uint32_t k = 0; p->nodes && k < gn_all_commands(&p->t); k++) {
		const struct gn_command_plan *c = &p->t.commands[k];

		for (uint32_t i = 0; i < c->n_nodes; i++)
			if (p->nodes[c->nodes[i]].prepared & GN_PREPARED_CLOCK && names_debugger(c->argv))
				p->nodes[c->nodes[i]].prepared |= GN_PREPARED_PRELOAD;
	}
}

static void read_clock(struct gn_schedule *s, struct gn_clock_fault *ret)
{
	const struct gn_field *step = &s->raw->verb[GN_ACTION_CLOCK], *drift = &s->raw->drift;

	ret->sets_drift = drift->at != NULL;
	if (!parse_signed(GN_QUANTITY_DURATION, step->text, -OFFSET_MAX, OFFSET_MAX, &ret->step))
		gn_value_error(s->p, step->at,
			       "clock must be normal or a step of at most 3650d, such as +5s, -200ms or +2h, "
			       "not \"%s\"",
			       step->text);
	else if (!ret->step && !drift->at)
		gn_value_error(
			s->p, step->at,
			"a step of %s has no effect; add the key \"drift\", or write \"clock: normal\" to "
			"end the clock faults",
			step->text);
	if (drift->at &&
	    !parse_signed(GN_QUANTITY_PERCENT, drift->text, DRIFT_MIN_PPM, DRIFT_MAX_PPM, &ret->drift_ppm))
		gn_value_error(
			s->p, drift->at,
			"drift must be a percentage from -90%% to 900%%, such as 10%% or -0.01%%, not \"%s\"",
			drift->text);
}

void gn_schedule_clock(struct gn_schedule *s)
{
	const size_t errors = gn_diag_count(s->p->diag);
	struct gn_clock_fault *fault = gn_arena_alloc(&s->p->arena, sizeof(*fault));
	struct gn_action a;

	if (gn_schedule_begin_prepared(s, &a)) {
		read_clock(s, fault);
		a.clock = fault;
	}
	gn_schedule_prepare(s, &a, "clock");
	a.detail = gn_schedule_describe(s, a.detail, &s->raw->drift);
	if (gn_diag_count(s->p->diag) == errors)
		gn_schedule_add_prepared(s, a);
}
