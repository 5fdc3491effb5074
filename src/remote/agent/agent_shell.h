/* SPDX-License-Identifier: MIT */
/* Installing and running an agent on a machine that executes shell scripts, through ssh, srun or locally. */
#ifndef GN_REMOTE_AGENT_AGENT_SHELL_H
#define GN_REMOTE_AGENT_AGENT_SHELL_H

#include <limits.h>

#include "remote/batch/cluster.h"
#include "remote/machine/shell.h"

/* Find this build of gossipnet on the machine, or upload it to the machine's cache. Store its path in @ret.
 */
int gn_agent_install(struct gn_hpc_cluster *c, char ret[PATH_MAX], struct gn_err *err);

/* Write the script that runs the agent @program. The script reads the secret from its first line of input,
 * and ends the agent when the input ends. Its exit status is that of the agent. */
void gn_agent_script(const struct gn_hpc_cluster *c, const char *program, struct gn_script *s);

#endif
