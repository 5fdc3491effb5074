/* SPDX-License-Identifier: MIT */
#include "hunt/kinds.h"

#define ROW(constant, name, what, rest, like, ...) \
	{ .verb = GN_ACTION_##what, .entry = rest, .simpler = GN_DRAWN_##like, __VA_ARGS__ },

const struct gn_kind_row gn_kind_rows[GN_DRAWN_KINDS] = { GN_DRAWN_FAULTS(ROW) };

uint32_t gn_kind_severities(enum gn_drawn_kind kind)
{
	uint32_t n = 1;

	while (gn_kind_rows[kind].amounts[n])
		n++;
	return n;
}

bool gn_fault_simplify(struct gn_drawn_fault *f)
{
	const enum gn_drawn_kind simpler = gn_kind_rows[f->kind].simpler;

	if (simpler == f->kind)
		return false;
	if (gn_kind_rows[simpler].scope != gn_kind_rows[f->kind].scope)
		f->peers.n = 0;
	f->kind = simpler;
	f->severity = GN_MIN(f->severity, gn_kind_severities(simpler) - 1);
	return true;
}
