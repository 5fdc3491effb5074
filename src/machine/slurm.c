/* SPDX-License-Identifier: MIT */
#include "machine/dialect.h"

static void submit(struct gn_script *s, const struct gn_machine *m, const struct gn_scheduler_request *q)
{
	char buf[GN_WALLTIME_TEXT];

	gn_script_add(s, "sbatch --parsable%s", q->exclusive ? " --exclusive" : "");
	gn_dialect_option(s, "--job-name=", q->name);
	gn_dialect_option(s, "--account=", m->account);
	gn_dialect_option(s, "--partition=", m->partition);
	gn_dialect_option(s, "--time=", gn_dialect_walltime(q, buf));
	if (q->tasks)
		gn_script_add(s, " --array=1-%u", q->tasks);
	if (q->nodes)
		gn_script_add(s, " --nodes=%u", q->nodes);
	gn_script_add(s, " \"$@\" \"$script\"");
}

/* squeue forgets a job minutes after its end, and not every cluster has sacct's database. */
static const char status[] =
	"said=$(IFS=,; squeue -ahr -t all -j \"$*\" -o '%i|%T|%l|%V|%S|%M|%r' 2>&1) ||\n"
	"	case $said in *'Invalid job id'*) ;; *) fail \"$said\" ;; esac\n"
	"date +%s; say \"$said\"; old=\n"
	"for id; do say \"$said\" | grep -q \"^$id[|_+]\" || old=$old,$id; done\n"
	"[ -z \"$old\" ] || sacct -nXP -j \"${old#,}\" -o JobID,State,Timelimit,Submit,Start,Elapsed || :";

const struct gn_dialect gn_dialect_slurm = {
	.program = "sbatch",
	.id = "^[1-9][0-9]{0,9}(_[0-9]{1,7})?$",
	.prelude = "export SLURM_TIME_FORMAT=%s\n"
		   "unset SQUEUE_ACCOUNT SQUEUE_NAMES SQUEUE_PARTITION SQUEUE_QOS SQUEUE_STATES SQUEUE_USERS",
	.submit = submit,
	.status = status,
	.all = "squeue -hr -o '%i|%T|||||%r'",
	.cancel = "scancel \"$1\"",
};
