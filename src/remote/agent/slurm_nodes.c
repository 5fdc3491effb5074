/* SPDX-License-Identifier: MIT */
/* Turns the nodes of the current Slurm allocation into the machines of a shell engine. */
#include <string.h>

#include "remote/agent/engine.h"
#include "remote/batch/cluster.h"
#include "remote/machine/shell.h"

/* Print the line of each allocated node, and append the job's memory there. The details of a job have a line
 * such as "Nodes=m[2-3] CPU_IDs=0 Mem=400" for each range of equal nodes. The last task of a job array has
 * the ID of the array, for which scontrol shows all tasks. */
static const char list_nodes[] =
	"job=$(scontrol --details show job \"$SLURM_JOB_ID\") || exit\n"
	"echo \"$job\" | sed -n \"/^JobId=$SLURM_JOB_ID /,/^\\$/p\" |\n"
	"sed -n 's/^ *Nodes=\\([^ ]*\\) CPU_IDs=.* Mem=\\([0-9]*\\).*/\\1 \\2/p' |\n"
	"while read -r nodes memory; do\n"
	"	scontrol --all --oneliner show node \"$nodes\" | sed -n \"/^NodeName=/s/\\$/ JobMemory=$memory/p\"\n"
	"done | grep . || { echo \"job $SLURM_JOB_ID is not running\" >&2; exit 1; }";

/* Return the number of CPUs of the node at @index from a list such as "72(x2),36", or 0. */
static uint32_t allocated_cpus(const char *list, unsigned long index)
{
	for (char *end; list; list = strchr(end, ',') ? strchr(end, ',') + 1 : NULL) {
		const unsigned long cpus = strtoul(list, &end, 10),
				    repeats = strncmp(end, "(x", 2) ? 1 : strtoul(end + 2, &end, 10);

		if (index < repeats)
			return (uint32_t)cpus;
		index -= repeats;
	}
	return 0;
}

static uint64_t megabytes(const char *text)
{
	return text ? strtoull(text, NULL, 10) << 20 : 0;
}

/* Return the value of @key, such as "NodeAddr=", in a line of scontrol; NULL if it is missing. */
static const char *field(struct gn_arena *arena, const char *line, const char *key)
{
	const char *at = strstr(line, key);

	return at ? gn_arena_copy(arena, at + strlen(key), strcspn(at + strlen(key), " ")) : NULL;
}

/* The options override what the allocation's environment says about tasks. With --overlap, the step does not
 * wait for the user's other steps, and --mem=0 gives it all of the job's memory on the node. */
static const char *const *srun_command(struct gn_hpc_cluster *c)
{
	const char *words[] = { "srun",
				"--job-name=gossipnet",
				"--nodes=1",
				"--ntasks=1",
				"--ntasks-per-node=1",
				"--overlap",
				"--mem=0",
				"--cpu-bind=none",
				"--mpi=none",
				"--chdir=/",
				"--export=ALL",
				"--quiet",
				gn_arena_format(&c->arena, "--nodelist=%s", c->machine.name),
				gn_arena_format(&c->arena, "--cpus-per-task=%u", c->agent.cores),
				NULL };

	return memcpy(gn_arena_alloc(&c->arena, sizeof(words)), words, sizeof(words));
}

/* Remove the user's defaults for srun that redirect or decorate the agent's streams, replace its command, or
 * contradict the options above. Most of them have no option that turns them off. */
static void forget_srun_defaults(void)
{
	static const char *const names[] = {
		"SLURM_LABELIO",    "SLURM_UNBUFFEREDIO", "SLURM_STDINMODE",  "SLURM_STDOUTMODE",
		"SLURM_STDERRMODE", "SRUN_INPUT",	  "SRUN_OUTPUT",      "SRUN_ERROR",
		"SLURM_DEBUG",	    "SLURMD_DEBUG",	  "SLURM_SRUN_MULTI", "SLURM_BCAST",
		"SLURM_EXCLUSIVE",  "SLURM_HINT",	  "SLURM_HOSTFILE",   "SLURM_DISTRIBUTION",
	};

	for (size_t i = 0; i < GN_ARRAY_LEN(names); i++)
		unsetenv(names[i]);
}

static int read_node(struct gn_hpc_cluster *c, const char *line, uint32_t index, struct gn_err *err)
{
	c->machine.name = field(&c->arena, line, "NodeName=");
	c->agent.address = field(&c->arena, line, " NodeAddr=");
	c->agent.cores = allocated_cpus(getenv("SLURM_JOB_CPUS_PER_NODE"), index);
	if (!c->machine.name || !c->agent.address || !c->agent.cores)
		return gn_fail(
			err, -EPROTO,
			"scontrol and SLURM_JOB_CPUS_PER_NODE do not describe node %u of the allocation",
			index + 1);
	c->agent.memory = megabytes(field(&c->arena, line, " JobMemory="));
	if (!c->agent.memory) /* the cluster does not allocate memory */
		c->agent.memory = megabytes(field(&c->arena, line, " RealMemory="));
	c->machine.launcher = srun_command(c);
	return 0;
}

int gn_slurm_engine_open(const struct gn_engine_options *o, struct gn_engine **ret, struct gn_err *err)
{
	GN_CLEANUP(gn_shell_call_done) struct gn_shell_call call = { 0 };
	struct gn_machine here = { .name = "Slurm", .cancel = o->cancel };
	uint32_t n = 0;

	if (!getenv("SLURM_JOB_ID"))
		return gn_fail(
			err, -EINVAL,
			"--on slurm needs an allocation; start gossipnet in a script for sbatch, or as in "
			"\"salloc -N 3 --exclusive gossipnet run ...\"");
	if (getenv("SLURM_HET_SIZE"))
		return gn_fail(
			err, -EINVAL,
			"--on slurm cannot use a heterogeneous job; request all nodes in one component");
	forget_srun_defaults();
	gn_script_add(&call.script, "%s", list_nodes);
	int r = gn_shell_run_checked(&here, &call, "cannot list the allocated nodes", err);

	if (r < 0)
		return r;
	char *rest = call.output.text;

	for (const char *at = rest; *at; at++)
		n += *at == '\n';
	struct gn_hpc_cluster *hosts = gn_alloc(n, sizeof(*hosts));

	for (uint32_t i = 0; r == 0 && i < n; i++)
		r = read_node(&hosts[i], strsep(&rest, "\n"), i, err);
	return gn_shell_engine_new(o, hosts, n, r, ret);
}
