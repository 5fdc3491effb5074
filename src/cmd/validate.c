/* SPDX-License-Identifier: MIT */
#include <stdio.h>

#include "cmd/cmd.h"
#include "config/keys.h"
#include "proto/proto.h"
#include "topo/load.h"
#include "util/log.h"

int cmd_validate(const struct gn_options *o, int argc, char **argv, struct gn_err *err)
{
	GN_CLEANUP(gn_topology_free_p) struct gn_topology *t = NULL;

	if (o->schema) {
		GN_CLEANUP(gn_free_p) char *schema = gn_topology_schema(gn_protocol_at);

		if (!schema)
			return gn_fail(err, -ENOMEM, "out of memory");
		fputs(schema, stdout);
		return 0;
	}
	if (argc < 2)
		return gn_fail(err, -EINVAL,
			       "validate: an argument is missing; usage: gossipnet validate TOPO");
	int r = gn_options_load(o, argv[1], &t, err);

	if (r < 0)
		return r;
	if (o->verbosity >= 0 && t->n_checks && !t->gossip.n_members)
		printf("%s: fine: %u nodes, %u links, %u check%s\n", argv[1], t->n_nodes, t->n_links,
		       t->n_checks, t->n_checks == 1 ? "" : "s");
	else if (o->verbosity >= 0 && t->n_commands && !t->gossip.n_members)
		printf("%s: fine: %u nodes, %u links, %u command%s\n", argv[1], t->n_nodes, t->n_links,
		       t->n_commands, t->n_commands == 1 ? "" : "s");
	else if (o->verbosity >= 0)
		printf("%s: fine: %u nodes, %u links, %u of them %s, %u event%s\n", argv[1], t->n_nodes,
		       t->n_links, t->gossip.n_members,
		       t->gossip.by_programs ? "with an informed program" : "gossip", t->n_events,
		       t->n_events == 1 ? "" : "s");
	return 0;
}
