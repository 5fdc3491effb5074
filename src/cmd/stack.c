/* SPDX-License-Identifier: MIT */
/* `gossipnet stack`: print a stack file that starts the agents of a distributed run on Docker Swarm. */
#include <string.h>

#include "cmd/cmd.h"
#include "remote/agent/swarm.h"
#include "topo/load/load.h"

int cmd_stack(const struct gn_options *o, int argc GN_UNUSED, char **argv, struct gn_err *err)
{
	GN_CLEANUP(gn_topology_free_p) struct gn_topology *t = NULL;
	int r = gn_swarm_check_image(o->agent_image, err);

	if (r == 0)
		r = gn_options_load(o, argv[1], GN_LOAD_TO_RUN, &t, err);
	if (r < 0)
		return r;
	const struct gn_swarm_stack stack = {
		.topology = t,
		.name = "gossipnet",
		.image = o->agent_image,
		.port = GN_SWARM_PORT,
		.trust = o->trust,
	};

	printf("# gossipnet's agents for Docker Swarm; see gossipnet-distributed(7). Save this file as stack.yaml.\n"
	       "#   (umask 077; openssl rand -hex 32 >secret)\n"
	       "#   docker secret create gossipnet secret\n"
	       "#   docker stack deploy -c stack.yaml gossipnet\n"
	       "#   gossipnet run %.*s --on swarm:gossipnet --secret-file secret\n"
	       "#   docker stack rm gossipnet && docker secret rm gossipnet\n",
	       (int)strcspn(argv[1], "\r\n"), argv[1]);
	gn_swarm_stack_print(&stack, stdout);
	return 0;
}
