/* SPDX-License-Identifier: MIT */
/* Resolves the hosts of machines.yaml that --on names into the machines of a shell engine. */
#include <string.h>

#include "remote/agent/engine.h"
#include "remote/batch/cluster.h"
#include "remote/machine/shell.h"

/* The key `host` may be an alias, which only ssh can resolve. `ssh -G` makes no connection. */
static int find_address(struct gn_hpc_cluster *c, const struct gn_cancel_check *cancel, struct gn_err *err)
{
	GN_CLEANUP(gn_shell_call_done) struct gn_shell_call call = { 0 };
	struct gn_machine here = { .name = c->machine.name, .cancel = cancel };
	const char *argv[GN_SSH_ARGUMENTS];
	int r = gn_ssh_arguments(&c->machine, "true", &c->arena, argv, err);

	if (r < 0)
		return gn_wrap(err, r, "%s", c->machine.name);
	gn_script_add(
		&call.script,
		"echo; command -v ssh >/dev/null || { echo install the package openssh-client >&2; exit 1; }; ssh -G");
	for (const char **word = argv + 1; *word; word++)
		gn_script_add(&call.script, " %s", gn_script_word(&call.script, *word));
	r = gn_shell_run_checked(&here, &call, "cannot run ssh", err);
	if (r < 0)
		return r;
	const char *line = strstr(call.output.text, "\nhostname "),
		   *name = line ? line + strlen("\nhostname ") : c->machine.host;

	c->agent.address = gn_arena_copy(&c->arena, name, strcspn(name, "\n"));
	return 0;
}

static int load_host(const struct gn_engine_options *o, const char *name, struct gn_hpc_cluster *c,
		     struct gn_err *err)
{
	GN_CLEANUP(gn_diag_lines_done) struct gn_diag_lines errors = { 0 };
	const int r = gn_hpc_cluster_load(c, name, o->machines_file, o->topology_file ? o->topology_file : "",
					  &errors, err);

	if (r < 0)
		return errors.n ? gn_fail(err, r, "%s", errors.lines[0]) : r;
	if (c->machine.scheduler != GN_SCHEDULER_NONE)
		return gn_fail(
			err, -EINVAL,
			"%s has a batch scheduler, so the agent would run on its login node; log in there "
			"and use --on slurm inside an allocation, or set \"scheduler: none\"",
			name);
	if (!c->agent.address && c->machine.type == GN_MACHINE_LOCAL)
		c->agent.address = "127.0.0.1";
	return c->agent.address ? 0 : find_address(c, o->cancel, err);
}

int gn_ssh_engine_open(const struct gn_engine_options *o, struct gn_engine **ret, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *list = gn_strdup(o->on + (strncmp(o->on, "ssh:", 4) ? 0 : 4));
	uint32_t n = 1;

	for (const char *at = o->on; *at; at++)
		n += *at == ',';
	struct gn_hpc_cluster *hosts = gn_alloc(n, sizeof(*hosts));
	char *rest = list;
	int r = 0;

	for (uint32_t i = 0; r == 0 && i < n; i++) {
		const char *name = strsep(&rest, ",");

		if (!*name)
			r = gn_fail(err, -EINVAL,
				    "--on has an empty machine name; write it as in --on a,b,c");
		for (uint32_t j = 0; j < i; j++) {
			if (!strcmp(name, hosts[j].machine.name))
				r = gn_fail(err, -EINVAL, "--on names the machine %s twice", name);
		}
		r = r < 0 ? r : load_host(o, name, &hosts[i], err);
	}
	return gn_shell_engine_new(o, hosts, n, r, ret);
}
