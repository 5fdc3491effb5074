/* SPDX-License-Identifier: MIT */
#include "remote/machine/scheduler.h"

#include <inttypes.h>
#include <regex.h>
#include <string.h>

#include "config/units.h"

/* ---- dialects ---- */

/*
 * Scheduler dialects: the shell fragments that differ between Slurm, PBS and running without a scheduler.
 * Every dialect reports jobs in the same format, one line per job or task:
 *
 *	ID|STATE|LIMIT|SUBMITTED|STARTED|USED|NODES|REASON
 *
 * States use Slurm's names, durations use the walltime format, and timestamps are Unix time or in the
 * format of ctime(3). Any other value means that the field is unknown.
 */
struct dialect {
	const char *program; /* command that must be in $PATH for this scheduler */
	const char *id;	     /* extended regular expression that matches a job ID */
	/* Runs before each fragment below. $folder is the machine's base directory, and $cluster is the name
	 * that follows the semicolon of a job ID, if any. IDs are passed to the fragments without that name.
	 */
	const char *prelude;
	/* Append commands that submit $script with the user's options in "$@" and print the job ID last. */
	void (*submit)(struct gn_script *s, const struct gn_machine *m, const struct gn_scheduler_request *q);
	const char *status;  /* prints the current time, then a line for each job in "$@" */
	const char *all;     /* prints the current time, then a line for each job of every user */
	const char *history; /* like @all, for the jobs between the times $1 and $2 */
	/* prints each limit on the tasks of an array job that is submitted with the options "$@"; or NULL */
	const char *array_limits;
	const char *cancel; /* cancels the job $1 */
};

/* Append the command-line @option, followed by the shell-quoted @value, to the shell script @s. Do nothing
 * if @value is NULL. */
static void add_option(struct gn_script *s, const char *option, const char *value)
{
	if (value)
		gn_script_add(s, " %s%s", option, gn_script_word(s, value));
}

/* Format the request's walltime as HH:MM:SS. Return: @buf, or NULL if the request has no walltime. */
static const char *walltime_of(const struct gn_scheduler_request *q, char buf[GN_WALLTIME_TEXT])
{
	return q->walltime ? gn_walltime_text((int64_t)((q->walltime + GN_SEC - 1) / GN_SEC), buf) : NULL;
}

/* ---- the dialect without a scheduler ---- */

/*
 * A job is a process group whose leader appends shell variable assignments to a state file; the name of
 * that file is the job ID. A PID may have been reused, so check that the process has the job ID in its
 * arguments.
 */
static const char plain_prelude[] =
	"case $folder in /*) ;; *) folder=$PWD/$folder ;; esac; notes=$folder/.gossipnet-jobs\n"
	"load() { pid= start= end= limit= state= why=; [ -f \"$notes/$1\" ] && . \"$notes/$1\"; }\n"
	"lives() { load \"$1\" && [ -z \"$end\" ] && tr '\\0' ' ' <\"/proc/$pid/cmdline\" | grep -q \"/$1 \"; }\n"
	"line() {\n"
	"	if lives \"$1\"; then\n"
	"		state=RUNNING; [ -z \"$why\" ] || state=COMPLETING\n"
	"	else\n"
	"		load \"$1\" || return 0; state=${why:-${state:-FAILED}}\n"
	"	fi\n"
	"	used=$((${end:-0} - ${start:-0}))\n"
	"	say \"$1|$state|$limit|$start|$start|${end:+$((used / 60)):$((used % 60))}|1\"\n"
	"}";

/* Arguments: the state file as $0, the number of tasks, the walltime in seconds, and the command. */
static const char leader[] =
	"trap '(trap \"\" TERM; sleep 30; kill -KILL 0) &' TERM\n"
	"tasks=$1 seconds=$2 pids= state=COMPLETED; shift 2\n"
	"echo \"pid=$$ start=$(date +%s)\" >>\"$0\" && exec 3>&1 >>\"job-${0##*/}.out\" 2>&1 || exit\n"
	"while [ $((tasks -= 1)) -ge 0 ]; do \"$@\" 3>&- & pids=\"$pids $!\"; done\n"
	"echo \"${0##*/}\" >&3; exec 3>&-\n"
	"[ $seconds = 0 ] || { sleep $seconds && { echo why=TIMEOUT >>\"$0\"; kill -TERM 0; } & }\n"
	"for p in $pids; do\n"
	"	until wait $p; do state=FAILED; kill -0 $p 2>/dev/null || break; done\n"
	"done\n"
	"echo \"state=$state end=$(date +%s)\" >>\"$0\"; kill -KILL 0";

static void plain_submit(struct gn_script *s, const struct gn_machine *m GN_UNUSED,
			 const struct gn_scheduler_request *q)
{
	char buf[GN_WALLTIME_TEXT];

	gn_script_add(
		s,
		"[ -f \"$script\" ] || fail \"$script: no such file\"\n"
		"[ \"${script#/}\" != \"$script\" ] || script=./$script\n"
		"shell=sh; [ ! -x \"$script\" ] || shell=\n"
		"mkdir -p \"$folder\" && mkdir -p -m 700 \"$notes\" && note=$(mktemp \"$notes/XXXXXXXX\") || exit\n"
		"find \"$notes\" -type f -mtime +30 -exec grep -q end= {} \\; -exec rm {} \\;\n"
		"echo limit=%s >\"$note\" || exit\n"
		"setsid sh -c %s \"$note\" %u %" PRIu64 " $shell \"$script\" </dev/null &",
		q->walltime ? walltime_of(q, buf) : "", gn_script_word(s, leader), GN_MAX(q->tasks, 1),
		(q->walltime + GN_SEC - 1) / GN_SEC);
}

static const struct dialect no_scheduler = {
	.program = "setsid",
	.id = "^[A-Za-z0-9]{8}$",
	.prelude = plain_prelude,
	.submit = plain_submit,
	.status = "date +%s; for id; do line \"$id\"; done",
	.all = "date +%s; for note in \"$notes\"/*; do line \"${note##*/}\"; done",
	.history = "date +%s", /* no job has ever waited in a queue */
	.cancel = "load \"$1\" || fail 'there is no such job'\n"
		  "if lives \"$1\"; then echo why=CANCELLED >>\"$notes/$1\"; kill -TERM \"-$pid\" || :; fi",
};

/* ---- the dialect of OpenPBS and PBS Professional ($pro), Torque ($torque), and compatible wrappers ---- */

/* A job that exceeds its walltime has exit status -29, or -11 with Torque. A job deleted by qdel has exit
 * status 256 + SIGTERM or substate 91. */
static const char pbs_prelude[] =
	"pro= torque=\n"
	"case $(qstat --version 2>&1) in *pbs_version*) pro=1 ;; [Vv]ersion:*) torque=1 ;; esac\n"
	"lines() { awk -v late=\"${pro:+-29}${torque:+-11}\" '\n"
	"function state(s, e) {\n"
	"	if (s ~ /[RB]/) return \"RUNNING\"\n"
	"	if (s ~ /[HSU]/) return \"SUSPENDED\"\n"
	"	if (s == \"E\") return \"COMPLETING\"\n"
	"	if (s !~ /[CFX]/) return \"PENDING\"\n"
	"	if (late != \"\" && e == late) return \"TIMEOUT\"\n"
	"	if (e == 271 || v[\"substate\"] == 91) return \"CANCELLED\"\n"
	"	return e + 0 ? \"FAILED\" : \"COMPLETED\"\n"
	"}\n"
	"function put() {\n"
	"	if (id != \"\") print id, state(v[\"job_state\"], v[\"exit_status\"]),\n"
	"		v[\"resource_list.walltime\"], v[\"qtime\"], v[\"stime\"] v[\"start_time\"],\n"
	"		v[\"resources_used.walltime\"], v[\"resource_list.nodect\"]\n"
	"	split(\"\", v)\n"
	"}\n"
	"BEGIN { OFS = \"|\" }\n"
	"/^Job Id:/ { put(); id = $3 }\n"
	"$2 == \"=\" { v[tolower($1)] = substr($0, index($0, \"=\") + 2) }\n"
	"END { put() }'; }\n"
	"now() { LC_ALL=C date '+%a %b %e %T %Y'; }\n"
	/* Exit status of qstat: 153 if the job is unknown, 35 if it has finished. */
	"ask() {\n"
	"	said=$(qstat -f \"$@\" 2>&1)\n"
	"	case $? in 0) say \"$said\" | lines ;; 153 | 35) return 1 ;; *) fail \"$said\" ;; esac\n"
	"}";

static void pbs_submit(struct gn_script *s, const struct gn_machine *m, const struct gn_scheduler_request *q)
{
	char buf[GN_WALLTIME_TEXT];

	gn_script_add(s, "array=-t nodes=nodes; [ -z \"$pro\" ] || array=-J nodes=select; list=");
	if (q->nodes)
		gn_script_add(s, ",$nodes=%u", q->nodes);
	if (q->walltime)
		gn_script_add(s, ",walltime=%s", walltime_of(q, buf));
	gn_script_add(s, "\nqsub ${list:+-l \"${list#,}\"}");
	add_option(s, "-N ", q->name);
	add_option(s, "-A ", m->account);
	add_option(s, "-q ", m->partition);
	if (q->tasks > 1) /* OpenPBS rejects arrays that have one task or are not rerunnable */
		gn_script_add(s, " -r y $array 1-%u", q->tasks);
	if (q->exclusive)
		gn_script_add(s, " ${pro:+-l place=excl} ${torque:+-n}");
	gn_script_add(s, " \"$@\" \"$script\"");
}

static const struct dialect pbs = {
	.program = "qsub",
	.id = "^[0-9]+(\\[[0-9]*\\])?([.@][A-Za-z0-9_.:@-]+)?$",
	.prelude = pbs_prelude,
	.submit = pbs_submit,
	/* qstat -x shows the job history, if one is kept; with Torque the option selects XML output
	 * instead. */
	.status =
		"now\n"
		"for id; do ask ${torque:+-t} \"$id\" || [ -z \"$pro\" ] || qstat -x -f \"$id\" | lines; done",
	.all = "now; all=$(ask ${pro:+-t} ${torque:+-t} || :) && say \"$all\" | sed '/\\[]/d'",
	.history = "fail 'the history of jobs is available only with Slurm'",
	.array_limits = "qstat -Bf | awk '$1 ~ /^max_(job_)?array_size$/ { print $3 }'",
	.cancel = "qdel \"$1\" >&2",
};

/* ---- the dialect of Slurm ---- */

static void slurm_submit(struct gn_script *s, const struct gn_machine *m,
			 const struct gn_scheduler_request *q)
{
	char buf[GN_WALLTIME_TEXT];

	gn_script_add(s, "sbatch --parsable%s", q->exclusive ? " --exclusive" : "");
	add_option(s, "--job-name=", q->name);
	add_option(s, "--account=", m->account);
	add_option(s, "--partition=", m->partition);
	add_option(s, "--time=", walltime_of(q, buf));
	if (q->tasks)
		gn_script_add(s, " --array=1-%u", q->tasks);
	if (q->nodes)
		gn_script_add(s, " --nodes=%u", q->nodes);
	gn_script_add(s, " \"$@\" \"$script\"");
}

/* These environment variables are filters, which would hide a job from squeue or scancel. */
static const char slurm_prelude[] =
	"export SLURM_TIME_FORMAT=%s; format='%i|%T|%l|%V|%S|%M|%D|%r'\n"
	"unset SQUEUE_ACCOUNT SQUEUE_NAMES SQUEUE_PARTITION SQUEUE_QOS SQUEUE_STATES SQUEUE_USERS\n"
	"unset SCANCEL_ACCOUNT SCANCEL_NAME SCANCEL_PARTITION SCANCEL_QOS SCANCEL_STATE SCANCEL_USER\n"
	"unset SCANCEL_WCKEY SCANCEL_INTERACTIVE\n"
	"on_cluster() { tool=$1; shift; \"$tool\" ${cluster:+\"--clusters=$cluster\"} \"$@\"; }\n"
	"accounted() { on_cluster sacct -nXP --noconvert \"$@\" -o JobID,State,Timelimit,Submit,Start,Elapsed,ReqNodes; }";

/* squeue drops a job minutes after it ends, and not every cluster has the accounting database of sacct. */
static const char slurm_status[] =
	"said=$(IFS=,; on_cluster squeue -ahr -t all -j \"$*\" -o \"$format\" 2>&1) ||\n"
	"	case $said in *'Invalid job id'*) ;; *) fail \"$said\" ;; esac\n"
	"date +%s; say \"$said\"; old=\n"
	"for id; do say \"$said\" | grep -q \"^$id[|_+]\" || old=$old,$id; done\n"
	"[ -z \"$old\" ] || accounted -j \"${old#,}\" || :";

/*
 * VESTEC's status manager sends times of day, so a period that spans midnight seems to end before it starts.
 * Without an accounting database, only the jobs that squeue still lists are known.
 */
static const char slurm_history[] =
	"case $1$2 in [0-9][0-9]:[0-9][0-9][0-9][0-9]:[0-9][0-9])\n"
	"	[ \"1${1%:*}${1#*:}\" -le \"1${2%:*}${2#*:}\" ] || set -- \"$(date -d yesterday +%F)T$1\" \"$2\"\n"
	"esac\n"
	"date +%s\n"
	"scontrol show config | grep -Eq '^AccountingStorageType *= *(.*/none|\\(null\\))' ||\n"
	"	{ accounted -a -S \"$1\" -E \"$2\"; exit; }\n"
	"from=$(date -d \"$1\" +%s) && to=$(date -d \"$2\" +%s) &&\n"
	"	said=$(squeue -hr --noconvert -t all -o \"%e|$format\") || exit\n"
	"say \"$said\" | awk -F'|' -v from=$from -v to=$to '$5 <= to && !($1 + 0 && $1 < from)' | cut -d'|' -f2-";

/* sbatch chooses among the requested clusters, so the limits of each apply. Task indices start at 1 and must
 * be less than MaxArraySize. */
static const char slurm_array_limits[] =
	"clusters=${SBATCH_CLUSTERS:-$SLURM_CLUSTERS}\n"
	"while [ $# != 0 ]; do\n"
	"	case $1 in\n"
	"	-M | --cluster | --clusters) clusters=$2 ;;\n"
	"	--cluster=* | --clusters=*) clusters=${1#*=} ;;\n"
	"	-M*) clusters=${1#-M} ;;\n"
	"	esac; shift\n"
	"done\n"
	"[ \"$clusters\" != all ] || clusters=$(sacctmgr -nP list clusters format=cluster)\n"
	"say \"$clusters\" | tr , '\\n' | while read -r cluster; do on_cluster scontrol show config </dev/null; done |\n"
	"	awk '$1 == \"MaxArraySize\" { print ($3 ? $3 - 1 : 0) }\n"
	"		sub(/.*max_array_tasks=/, \"\") { print $0 + 0 }'";

static const struct dialect slurm = {
	.program = "sbatch",
	/* `sbatch --parsable` appends the cluster's name if the job was submitted with --clusters. */
	.id = "^[1-9][0-9]{0,9}(_[0-9]{1,7})?(;[A-Za-z0-9_.+-]+)?$",
	.prelude = slurm_prelude,
	.submit = slurm_submit,
	.status = slurm_status,
	.all = "date +%s; squeue -hr --noconvert -o \"$format\"",
	.history = slurm_history,
	.array_limits = slurm_array_limits,
	.cancel = "on_cluster scancel \"$1\"",
};

static const struct dialect *const dialects[] = {
	[GN_SCHEDULER_NONE] = &no_scheduler,
	[GN_SCHEDULER_SLURM] = &slurm,
	[GN_SCHEDULER_PBS] = &pbs,
};

static const struct {
	const char *name;
	int weight;	   /* an array job has the state of its task with the highest weight */
	const char *words; /* JOB STATE CODES of squeue(1); unlisted codes mean QUEUED */
} states[] = {
	[GN_SCHEDULED_UNKNOWN] = { "UNKNOWN", 0, NULL },
	[GN_SCHEDULED_QUEUED] = { "QUEUED", 7, NULL },
	[GN_SCHEDULED_HELD] = { "HELD", 6, "SUSPENDED STOPPED REQUEUE_HOLD RESV_DEL_HOLD SPECIAL_EXIT" },
	[GN_SCHEDULED_RUNNING] = { "RUNNING", 8, "RUNNING RESIZING SIGNALING" },
	[GN_SCHEDULED_ENDING] = { "ENDING", 5, "COMPLETING STAGE_OUT" },
	[GN_SCHEDULED_COMPLETED] = { "COMPLETED", 1, "COMPLETED" },
	[GN_SCHEDULED_CANCELLED] = { "CANCELLED", 2, "CANCELLED PREEMPTED REVOKED" },
	[GN_SCHEDULED_TIMEOUT] = { "TIMEOUT", 3, "TIMEOUT DEADLINE" },
	[GN_SCHEDULED_FAILED] = { "FAILED", 4, "FAILED NODE_FAIL BOOT_FAIL OUT_OF_MEMORY" },
};

const char *gn_scheduler_state_name(enum gn_scheduler_state state)
{
	return states[state].name;
}

/* ---- building scripts ---- */

static bool is_id(const struct dialect *d, const char *text)
{
	regex_t pattern;

	if (strlen(text) >= GN_SCHEDULER_ID || regcomp(&pattern, d->id, REG_EXTENDED | REG_NOSUB))
		return false;
	const bool matches = !regexec(&pattern, text, 0, NULL, 0);

	regfree(&pattern);
	return matches;
}

/* Return: the cluster name in the job ID @id, or an empty string. */
static const char *cluster_of(const char *id)
{
	const char *semicolon = strchr(id, ';');

	return semicolon ? semicolon + 1 : "";
}

/* Append the well-formed job ID @id without its cluster name. */
static void add_id(struct gn_script *s, const char *id)
{
	char local[GN_SCHEDULER_ID];

	snprintf(local, sizeof(local), "%.*s", (int)strcspn(id, ";"), id);
	add_option(s, "", local);
}

static void add_user_options(struct gn_script *s, const struct gn_machine *m)
{
	for (const char *const *option = m->options; option && *option; option++)
		add_option(s, "", *option);
}

/* Start a scheduler script for @cluster, or for the default cluster if the name is empty. The words that the
 * caller appends next become "$@". */
static const struct dialect *begin(const struct gn_machine *m, const char *cluster, struct gn_script *s)
{
	const struct dialect *d = dialects[m->scheduler];

	gn_script_add(s,
		      "say() { printf '%%s\\n' \"$1\"; }; fail() { say \"$1\" >&2; exit 1; }\n"
		      "command -v %s >/dev/null ||\n"
		      "	fail 'cannot find %s in PATH; choose another scheduler, "
		      "or extend PATH with the setup key'\n"
		      "folder=%s cluster=%s\n%s\nset --",
		      d->program, d->program, gn_script_path(s, m->directory ? m->directory : "~"),
		      gn_script_word(s, cluster), d->prelude);
	return d;
}

/* ---- parsing the output ---- */

static enum gn_scheduler_state parse_state(char *word, const char *reason)
{
	word[strcspn(word, " +")] = '\0'; /* sacct prints, for example, "CANCELLED by 1000" */
	for (size_t i = 0; i < GN_ARRAY_LEN(states); i++) {
		if (gn_has_word(states[i].words, word))
			return (enum gn_scheduler_state)i;
	}
	return strcasestr(reason, "held") ? GN_SCHEDULED_HELD : GN_SCHEDULED_QUEUED;
}

/* Parse a timestamp. Return: seconds that are meaningful only in differences, or -1 if the text is
 * invalid. */
static int64_t parse_timestamp(const char *text)
{
	struct tm t = { 0 };

	if (strptime(text, "%a %b %d %T %Y", &t))
		return timegm(&t);
	return *text && !text[strspn(text, "0123456789")] ? strtoll(text, NULL, 10) : -1;
}

static int64_t between(int64_t from, int64_t to)
{
	return from < 0 || to < 0 ? -1 : GN_MAX(to - from, 0);
}

/* A line that describes no job yields the state UNKNOWN. */
static struct gn_scheduler_job read_line(char *line, int64_t now)
{
	enum { ID, STATE, LIMIT, SUBMITTED, STARTED, USED, NODES, REASON, FIELDS };
	char *f[FIELDS], nothing[] = "";

	for (int i = 0; i < FIELDS; i++)
		f[i] = line ? strsep(&line, "|") : nothing;
	struct gn_scheduler_job j = {
		.id = f[ID],
		.state = *f[STATE] ? parse_state(f[STATE], f[REASON]) : GN_SCHEDULED_UNKNOWN,
		.walltime_s = gn_walltime_parse(f[LIMIT]),
		.run_s = gn_walltime_parse(f[USED]),
		.nodes = (uint32_t)strtoul(f[NODES], NULL, 10),
	};
	const bool waits = j.state == GN_SCHEDULED_QUEUED || (j.state == GN_SCHEDULED_HELD && j.run_s <= 0);

	snprintf(j.reason, sizeof(j.reason), "%s", waits ? gn_shell_one_line(f[REASON]) : "");
	j.queued_s = between(parse_timestamp(f[SUBMITTED]), waits ? now : parse_timestamp(f[STARTED]));
	if (waits)
		j.run_s = -1;
	else if (j.run_s < 0 && gn_scheduler_is_active(j.state))
		j.run_s = between(parse_timestamp(f[STARTED]), now);
	return j;
}

/* For example, task 12_3 belongs to job 12, and task 12[3].server.example to job 12[].server. */
static bool belongs_to(const char *task, const char *id)
{
	const size_t n = strcspn(id, strstr(id, "[]") ? "[" : ".@;");

	return !strncmp(task, id, n) && strchr("_+[.@", task[n]);
}

/* ---- scheduler operations ---- */

int gn_scheduler_array_limit(struct gn_machine *m, uint32_t *ret, struct gn_err *err)
{
	GN_CLEANUP(gn_shell_call_done) struct gn_shell_call c = { 0 };
	const struct dialect *d = begin(m, "", &c.script);
	uint64_t smallest = UINT32_MAX, limit;
	int r = 0;

	if (d->array_limits) {
		add_user_options(&c.script, m);
		gn_script_add(&c.script, "\n%s", d->array_limits);
		r = gn_shell_run_checked(m, &c, "cannot query the scheduler", err);
	}
	if (r < 0)
		return r;
	for (char *rest = c.output.text; rest;) {
		if (gn_parse_u64(strsep(&rest, "\n"), &limit))
			smallest = GN_MIN(smallest, limit);
	}
	*ret = (uint32_t)smallest;
	return 0;
}

int gn_scheduler_submit(struct gn_machine *m, const struct gn_scheduler_request *q, char ret[GN_SCHEDULER_ID],
			struct gn_err *err)
{
	GN_CLEANUP(gn_shell_call_done) struct gn_shell_call c = { 0 };
	struct gn_script *s = &c.script;
	const struct dialect *d = begin(m, "", s);
	struct gn_scheduler_request request = *q;

	request.walltime = q->walltime ? q->walltime : m->walltime;
	add_user_options(s, m);
	gn_script_add(s, "\ncd %s || exit\nscript=%s\nid=$(",
		      gn_script_path(s, q->directory ? q->directory : "."), gn_script_path(s, q->executable));
	d->submit(s, m, &request);
	gn_script_add(s,
		      "\n) && [ -n \"$id\" ] || fail \"$id\"\n"
		      "id=$(say \"$id\" | tail -n 1); say \"$id\" >>%s; say \"$id\"",
		      gn_script_path(s, q->id_file ? q->id_file : "/dev/null"));
	const int r = gn_shell_run_checked(m, &c, "cannot submit the job", err);

	if (r < 0)
		return r;
	const char *id = gn_shell_one_line(c.output.text);

	if (!is_id(d, id))
		return gn_fail(err, -EREMOTEIO, "%s: %s printed \"%s\" instead of a job ID", m->name,
			       d->program, id);
	strcpy(ret, id);
	return 0;
}

/* Query those of the @n @jobs whose entry in @pending is set and that belong to @cluster, and clear their
 * entries. */
static int query_cluster(struct gn_machine *m, const char *cluster, struct gn_scheduler_job *jobs,
			 bool *pending, size_t n, struct gn_err *err)
{
	GN_CLEANUP(gn_shell_call_done) struct gn_shell_call c = { 0 };
	const struct dialect *d = begin(m, cluster, &c.script);

	for (size_t i = 0; i < n; i++) {
		if (pending[i] && !strcmp(cluster_of(jobs[i].id), cluster))
			add_id(&c.script, jobs[i].id);
	}
	gn_script_add(&c.script, "\n%s", d->status);
	const int r = gn_shell_run_checked(m, &c, "cannot query the scheduler", err);

	if (r < 0)
		return r;
	char *rest = c.output.text;

	for (const int64_t now = parse_timestamp(strsep(&rest, "\n")); rest;) {
		const struct gn_scheduler_job task = read_line(strsep(&rest, "\n"), now);

		for (size_t i = 0; i < n; i++) {
			const char *id = jobs[i].id;

			if (pending[i] && states[task.state].weight > states[jobs[i].state].weight &&
			    belongs_to(task.id, id) && !strcmp(cluster_of(id), cluster))
				jobs[i] = task;
			jobs[i].id = id;
		}
	}
	for (size_t i = 0; i < n; i++)
		pending[i] &= !!strcmp(cluster_of(jobs[i].id), cluster);
	return 0;
}

int gn_scheduler_status(struct gn_machine *m, struct gn_scheduler_job *jobs, size_t n, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) bool *pending = gn_alloc(n, sizeof(*pending));
	int r = 0;

	for (size_t i = 0; i < n; i++) {
		jobs[i] = (struct gn_scheduler_job){ jobs[i].id, GN_SCHEDULED_UNKNOWN, -1, -1, -1, 0, "" };
		pending[i] = is_id(dialects[m->scheduler], jobs[i].id);
	}
	for (size_t i = 0; !r && i < n; i++) {
		if (pending[i])
			r = query_cluster(m, cluster_of(jobs[i].id), jobs, pending, n, err);
	}
	return r;
}

int gn_scheduler_cancel(struct gn_machine *m, const char *id, struct gn_err *err)
{
	GN_CLEANUP(gn_shell_call_done) struct gn_shell_call c = { 0 };
	const struct dialect *d = begin(m, cluster_of(id), &c.script);

	if (!is_id(d, id))
		return gn_fail(err, -EINVAL, "%s: invalid job ID", m->name);
	add_id(&c.script, id);
	gn_script_add(&c.script, "\n%s", d->cancel);
	return gn_shell_run_checked(m, &c, "cannot cancel the job", err);
}

/* ---- the jobs of all users ---- */

/* Complete the script of @list with the dialect's @fragment, run it and parse its output. */
static int read_list(struct gn_machine *m, const char *fragment, struct gn_scheduler_list *list,
		     struct gn_err *err)
{
	list->call.max = 256 << 20;
	gn_script_add(&list->call.script, "\n%s", fragment);
	const int r = gn_shell_run_checked(m, &list->call, "cannot query the scheduler", err);

	if (r < 0)
		return r;
	char *rest = list->call.output.text;

	for (const int64_t now = parse_timestamp(strsep(&rest, "\n")); rest;) {
		const struct gn_scheduler_job job = read_line(strsep(&rest, "\n"), now);

		if (job.state != GN_SCHEDULED_UNKNOWN)
			*GN_APPEND(list->jobs, list->n, list->cap) = job;
	}
	return 0;
}

int gn_scheduler_list_current(struct gn_machine *m, struct gn_scheduler_list *list, struct gn_err *err)
{
	return read_list(m, begin(m, "", &list->call.script)->all, list, err);
}

int gn_scheduler_list_history(struct gn_machine *m, const char *from, const char *to,
			      struct gn_scheduler_list *list, struct gn_err *err)
{
	const struct dialect *d = begin(m, "", &list->call.script);

	add_option(&list->call.script, "", from);
	add_option(&list->call.script, "", to);
	return read_list(m, d->history, list, err);
}

uint32_t gn_scheduler_list_count(const struct gn_scheduler_list *list, enum gn_scheduler_state state)
{
	uint32_t n = 0;

	for (size_t i = 0; i < list->n; i++)
		n += list->jobs[i].state == state;
	return n;
}

void gn_scheduler_list_done(struct gn_scheduler_list *list)
{
	free(list->jobs);
	gn_shell_call_done(&list->call);
}
