/* SPDX-License-Identifier: MIT */
/* The commands for the agents of a distributed run: `gossipnet agent` runs this machine's part, and
 * `gossipnet stack` prints a stack file that starts the agents on Docker Swarm. */
#include <string.h>

#include "cmd/cmd.h"
#include "config/units.h"
#include "remote/agent/agent_run.h"
#include "remote/agent/guard.h"
#include "remote/agent/handshake.h"
#include "remote/agent/swarm.h"
#include "topo/load/load.h"

int cmd_agent(const struct gn_options *o, int argc GN_UNUSED, char **argv GN_UNUSED, struct gn_err *err)
{
	uint64_t port = 0;

	if (o->port && (!gn_parse_u64(o->port, &port) || port >= UINT16_MAX))
		return gn_fail(err, -EINVAL, "--port %s: expected an integer from 0 to %d", o->port,
			       UINT16_MAX - 1);
	if (!o->secret_file)
		return gn_fail(
			err, -EINVAL,
			"agent: the secret is missing; add --secret-file FILE, or let gossipnet run --on start the agent");
	struct gn_agent_worker_options wo = { .tunnel_port = (uint16_t)(port ? port + 1 : 0),
					      .trust = o->trust };
	struct gn_agent_monitor_options ao = { .port = (uint16_t)port,
					       .work = gn_agent_work,
					       .context = &wo };
	int r = gn_aead_init(err);

	r = r ? r : gn_secret_read(o->secret_file, &ao.secret, err);
	return r ? r : gn_agent_serve(&ao, err);
}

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
