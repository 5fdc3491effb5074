/* SPDX-License-Identifier: MIT */
/* The steps of clock faults in a live run, which check that the faults will reach the programs.
 * live/faults/clock.h executes the faults. */
#include "live/faults/clock.h"
#include "live/node/faults/clock/reach.h"
#include "live/node/faults/setup.h"
#include "live/phases/emulation.h"

static bool has_own_clock(const struct gn_topology *t, uint32_t node)
{
	const struct gn_node *n = &t->nodes[node];

	return gn_is_local(t, node) && n->program &&
	       (n->prepared & GN_PREPARED_CLOCK || n->program->monotonic_offset);
}

static bool is_used(const struct gn_topology *t)
{
	for (uint32_t v = 0; v < t->n_nodes; v++)
		if (has_own_clock(t, v))
			return true;
	return false;
}

static int check_node(const struct gn_node *n, const struct gn_environment *environment, struct gn_err *err)
{
	if (n->program->monotonic_offset && environment->lacks_time_namespaces)
		return gn_fail(
			err, -ENOTSUP,
			"\"monotonic_offset\" needs a time namespace, which the guest kernel lacks; use "
			"--kernel host, or the action \"clock\"");
	if (n->program->monotonic_offset && access("/proc/self/ns/time", F_OK) < 0)
		return gn_fail(err, -ENOTSUP,
			       "\"monotonic_offset\" needs a time namespace, which this kernel lacks; use a "
			       "kernel with CONFIG_TIME_NS, or the action \"clock\"");
	if (n->program->monotonic_offset && n->prepared && !gn_intercept_can_monitor_shifted())
		return gn_fail(err, -ENOTSUP,
			       "\"monotonic_offset\" together with clock or disk faults needs Linux 6.2 "
			       "or later; remove one of them");
	return gn_clock_needs_library(n) ? gn_clock_reaches_command(n->program, err) : 0;
}

static int check_kernel(struct gn_feature *f, const struct gn_environment *environment, struct gn_err *err)
{
	for (uint32_t v = 0; v < f->t->n_nodes; v++) {
		const int r = has_own_clock(f->t, v) ? check_node(&f->t->nodes[v], environment, err) : 0;

		if (r < 0)
			return gn_wrap(err, r, "node %s", f->t->nodes[v].name);
	}
	return 0;
}

static int check_programs(struct gn_feature *f, struct gn_err *err)
{
	for (uint32_t v = 0; v < f->t->n_nodes; v++)
		if (gn_is_local(f->t, v) && f->t->nodes[v].prepared & GN_PREPARED_CLOCK &&
		    gn_clock_check_processes(&f->e->nodes, v, err) < 0)
			return -ENOTSUP;
	return 0;
}

const struct gn_feature_type gn_feature_clock = {
	.is_used = is_used,
	.check_kernel = check_kernel,
	.on_ready = check_programs,
};
