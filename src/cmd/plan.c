/* SPDX-License-Identifier: MIT */
/* `gossipnet plan`: show how a topology would run, without running it. */
#include <string.h>

#include "cmd/cmd.h"
#include "live/environment/environment.h"
#include "remote/agent/coordinator.h"
#include "topo/load/load.h"
#include "topo/machines/placement.h"
#include "util/log.h"

static bool uses_shaper(const struct gn_topology *t)
{
	for (uint32_t i = 0; i < t->n_actions; i++)
		if (t->actions[i].what == GN_ACTION_SET)
			return true;
	for (uint32_t i = 0; i < t->n_links; i++)
		if (gn_shape_is_set(&t->links[i].shape[0]) || gn_shape_is_set(&t->links[i].shape[1]))
			return true;
	return gn_is_pairwise(t);
}

/* Say how this machine would run @t. That goes to standard error, so that the plan is the same on every
 * machine. */
static int explain_live_run(const struct gn_options *o, const struct gn_topology *t, struct gn_err *err)
{
	struct gn_environment e;
	struct gn_err reason;
	int r = gn_topology_check_live(t, err);

	r = r ? r : gn_environment_plan(t, o->kernel, o->shaper, &e, &reason, err);
	fflush(stdout);
	if (!r)
		gn_log(GN_LOG_INFO, "a live run would use shaper: %s, kernel: %s%s%s",
		       gn_shaper_kind_name(e.shaper),
		       e.has_virtual_time ? "guest, in virtual time"
		       : e.is_guest	  ? "guest"
					  : "host",
		       *reason.text ? "; " : "", reason.text);
	return r;
}

/* Plan the ideal network @t again as a live run would. Return: the topology, or NULL if that fails. */
static struct gn_topology *plan_live(const struct gn_topology *t, const char *file)
{
	GN_CLEANUP(gn_diag_lines_done) struct gn_diag_lines errors = { 0 };
	const struct gn_load_options o = { .file = file, .live = true };
	const char *text = gn_topology_resolved(t);
	struct gn_topology *live = NULL;

	return gn_topology_load_text(&o, text, strlen(text), gn_limits_default(), &live, &errors) ? NULL
												  : live;
}

static int plan_distributed(const struct gn_options *o, const char *file, struct gn_topology *t,
			    struct gn_err *err)
{
	const struct gn_engine_options eo = gn_options_engine(o, file, t);
	const int r = gn_coordinator_plan(t, &eo, err);

	if (r == 0) {
		gn_topology_print(t, o->verbosity > 0, stdout);
		gn_placement_print(t, stdout);
	}
	return r;
}

int cmd_plan(const struct gn_options *o, int argc GN_UNUSED, char **argv, struct gn_err *err)
{
	GN_CLEANUP(gn_topology_free_p) struct gn_topology *t = NULL;
	const bool is_live = o->kernel || o->shaper || o->on;
	int r = gn_options_check_on(o, err);

	r = r ? r : gn_options_load(o, argv[1], is_live ? GN_LOAD_TO_RUN : GN_LOAD_TO_CHECK, &t, err);
	if (r < 0)
		return r;
	if (o->on)
		return plan_distributed(o, argv[1], t, err);
	gn_topology_print(t, o->verbosity > 0, stdout);
	if (o->kernel || o->shaper)
		return explain_live_run(o, t, err);
	if (o->verbosity < 0)
		return 0;
	GN_CLEANUP(gn_topology_free_p)
	struct gn_topology *replanned = t->ideal ? plan_live(t, argv[1]) : NULL;
	const struct gn_topology *live = replanned ? replanned : t;

	if (uses_shaper(live) && !gn_topology_check_live(live, NULL) && explain_live_run(o, live, err))
		gn_log(GN_LOG_INFO, "a live run would fail on this machine: %s", err->text);
	return 0;
}
