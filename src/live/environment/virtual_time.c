/* SPDX-License-Identifier: MIT */
#include "live/environment/virtual_time.h"

#include "live/node/container/container.h"
#include "live/uml/virtual_kernel.h"
#include "topo/published_ports.h"

/* Refuse what needs the wall clock, or would keep a run from repeating. */
static int check_topology(const struct gn_topology *t, struct gn_err *err)
{
	if (t->until_command)
		return gn_fail(err, -EINVAL,
			       "a test command runs on the wall clock; make it a command of the schedule");
	if (t->stays_up)
		return gn_fail(
			err, -EINVAL,
			"the run would last until it is interrupted, which no replay can repeat; set \"until: duration\"");
	for (const struct gn_node *n = t->nodes; n < t->nodes + t->n_nodes; n++) {
		if (n->program && *n->program->writable)
			return gn_fail(
				err, -EINVAL,
				"node %s has a \"writable\" path, whose files would outlast the run and change its "
				"replay; keep the node's data in /var/lib",
				n->name);
	}
	/* The ports of a container often come with its Compose file, so they are only left out. */
	for (uint32_t i = 0; t->published && i < t->published->n; i++)
		if (!gn_container_of(t, t->published->all[i].node))
			return gn_fail(err, -EINVAL,
				       "the users of published ports run on the wall clock; remove the key "
				       "\"ports\", and run those users in a node");
	for (const struct gn_action *a = t->actions; a < t->actions + t->n_actions; a++)
		if (a->what == GN_ACTION_CPU)
			return gn_fail(
				err, -EINVAL,
				"computation takes no time, so the CPU limit of %s would have no effect; remove the "
				"limit, or use \"pause\"",
				a->target);
	return 0;
}

struct gn_environment gn_virtual_time_environment(const char *kernel)
{
	struct gn_environment e = GN_GUEST_ENVIRONMENT;

	e.has_virtual_time = true;
	e.computes_instantly = true;
	e.has_exact_timers = true;
	e.skips_idle_time = true;
	e.is_repeatable = true;
	e.has_memory_disk = true;
	e.is_sealed = true;
	e.lacks_time_namespaces = false;
	return gn_is_virtual_kernel(kernel) ? e : (struct gn_environment){ 0 };
}

int gn_virtual_time_plan(const struct gn_topology *t, struct gn_environment *ret, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *kernel = NULL;

	if (check_topology(t, err))
		return gn_wrap(err, -EINVAL, "--virtual-time");
	*ret = gn_virtual_time_environment(GN_VIRTUAL_KERNEL);
	return gn_virtual_kernel_find(NULL, &kernel, err);
}
