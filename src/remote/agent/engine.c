/* SPDX-License-Identifier: MIT */
#include "remote/agent/engine.h"

#include <string.h>

int gn_engine_open(const struct gn_engine_options *o, struct gn_engine **ret, struct gn_err *err)
{
	const bool slurm = !strcmp(o->on, "slurm"),
		   swarm = !strcmp(o->on, "swarm") || !strncmp(o->on, "swarm:", 6);

	if (o->machines_file && (slurm || swarm))
		return gn_fail(
			err, -EINVAL,
			"--on %s does not read --machines; for a machine of that name, write --on ssh:%.5s",
			o->on, o->on);
	if (swarm)
		return gn_swarm_engine_open(o, ret, err);
	if (o->agent_image || o->secret_file)
		return gn_fail(err, -EINVAL, "%s; remove the option",
			       o->agent_image ? "--agent-image applies only to --on swarm"
					      : "--secret-file applies only to --on swarm:STACK");
	return slurm ? gn_slurm_engine_open(o, ret, err) : gn_ssh_engine_open(o, ret, err);
}
