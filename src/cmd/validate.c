/* SPDX-License-Identifier: MIT */
/* `gossipnet validate`: check a topology, or print the JSON Schema with which an editor can check it. */
#include "cmd/cmd.h"
#include "config/keys.h"
#include "proto/proto.h"
#include "topo/load/load.h"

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
