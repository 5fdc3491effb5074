/* SPDX-License-Identifier: MIT */
/*
 * The commands that help to write a topology without running it: `gossipnet validate`, `regions` and `plan`.
 */
#include <string.h>

#include "cmd/cmd.h"
#include "config/keys.h"
#include "live/environment/environment.h"
#include "proto/proto.h"
#include "remote/agent/coordinator.h"
#include "topo/cities.h"
#include "topo/load/load.h"
#include "topo/machines/placement.h"
#include "util/log.h"

/* ---- gossipnet validate ---- */

static void print_last_count(uint32_t n, const char *noun)
{
	printf("%u %s%s\n", n, noun, n == 1 ? "" : "s");
}

static uint32_t count_containers(const struct gn_topology *t)
{
	uint32_t n = 0;

	for (uint32_t v = 0; t->nodes && v < t->n_nodes; v++)
		n += t->nodes[v].program && t->nodes[v].program->container;
	return n;
}

static void print_summary(const char *file, const struct gn_topology *t)
{
	printf("%s: fine: %u nodes, %u links, ", file, t->n_nodes, t->n_links);
	if (count_containers(t) && !t->gossip.n_members) {
		print_last_count(count_containers(t), "container");
	} else if (t->n_clients && !t->gossip.n_members) {
		print_last_count(t->n_clients, "client");
	} else if (t->n_checks && !t->gossip.n_members) {
		print_last_count(t->n_checks, "check");
	} else if (t->n_commands && !t->gossip.n_members) {
		print_last_count(t->n_commands, "command");
	} else {
		printf("%u of them %s, ", t->gossip.n_members,
		       t->gossip.by_programs ? "with an informed program" : "gossip");
		print_last_count(t->n_events, "event");
	}
}

int cmd_validate(const struct gn_options *o, int argc, char **argv, struct gn_err *err)
{
	GN_CLEANUP(gn_topology_free_p) struct gn_topology *t = NULL;

	if (o->schema) {
		GN_CLEANUP(gn_free_p) char *schema = gn_json_schema(gn_protocol_at);

		fputs(schema, stdout);
		return 0;
	}
	if (argc < 2)
		return gn_fail(err, -EINVAL,
			       "validate: an argument is missing; usage: gossipnet validate TOPO");
	int r = gn_options_load(o, argv[1], GN_LOAD_TO_CHECK, &t, err);

	if (r < 0)
		return r;
	if (o->verbosity >= 0)
		print_summary(argv[1], t);
	return 0;
}

/* ---- gossipnet regions ---- */

int cmd_regions(const struct gn_options *o GN_UNUSED, int argc GN_UNUSED, char **argv GN_UNUSED,
		struct gn_err *err GN_UNUSED)
{
	const struct gn_city *c;

	printf("%-14s %8s %9s  %s\n", "city", "latitude", "longitude", "aliases");
	for (size_t i = 0; (c = gn_city_at(i)); i++)
		printf("%-14s %8.2f %9.2f%s%s\n", c->name, c->position.latitude, c->position.longitude,
		       *c->aliases ? "  " : "", c->aliases);
	return 0;
}

/* ---- gossipnet plan ---- */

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
		       gn_shaper_kind_name(e.shaper), e.is_guest ? "guest" : "host", *reason.text ? "; " : "",
		       reason.text);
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
