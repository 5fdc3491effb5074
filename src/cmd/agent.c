/* SPDX-License-Identifier: MIT */
/* `gossipnet agent`: run this machine's part of a distributed run. */

#include "cmd/cmd.h"
#include "config/units.h"
#include "remote/agent/agent_run.h"
#include "remote/agent/guard.h"
#include "remote/agent/handshake.h"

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
