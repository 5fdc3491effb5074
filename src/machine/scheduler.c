/* SPDX-License-Identifier: MIT */
#include <regex.h>
#include <string.h>

#include "machine/dialect.h"

static const struct gn_dialect *const dialects[] = {
	[GN_SCHEDULER_NONE] = &gn_dialect_none,
	[GN_SCHEDULER_SLURM] = &gn_dialect_slurm,
	[GN_SCHEDULER_PBS] = &gn_dialect_pbs,
};

static const struct {
	const char *name;
	int weight;	   /* the heaviest task speaks for an array */
	const char *words; /* squeue(1), JOB STATE CODES; any other is QUEUED */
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

const char *gn_scheduled_name(enum gn_scheduled_state state)
{
	return states[state].name;
}

/* ---- what is asked ---- */

void gn_dialect_option(struct gn_script *s, const char *option, const char *value)
{
	if (value)
		gn_script_add(s, " %s%s", option, gn_script_word(s, value));
}

const char *gn_dialect_walltime(const struct gn_scheduler_request *q, char buf[GN_WALLTIME_TEXT])
{
	return q->walltime ? gn_walltime_text((int64_t)((q->walltime + GN_SEC - 1) / GN_SEC), buf) : NULL;
}

static bool is_id(const struct gn_dialect *d, const char *text)
{
	regex_t pattern;

	if (strlen(text) >= GN_SCHEDULER_ID || regcomp(&pattern, d->id, REG_EXTENDED | REG_NOSUB))
		return false;
	const bool matches = !regexec(&pattern, text, 0, NULL, 0);

	regfree(&pattern);
	return matches;
}

/* The words that are added next become "$@". */
static const struct gn_dialect *begin(const struct gn_machine *m, struct gn_script *s)
{
	const struct gn_dialect *d = dialects[m->scheduler];

	gn_script_add(s,
		      "say() { printf '%%s\\n' \"$1\"; }; fail() { say \"$1\" >&2; exit 1; }\n"
		      "command -v %s >/dev/null ||\n"
		      "	fail 'there is no %s in the PATH: name another scheduler, or a setup that finds it'\n"
		      "folder=%s\n%s\nset --",
		      d->program, d->program, gn_script_path(s, m->folder ? m->folder : "~"), d->prelude);
	return d;
}

/* ---- what is answered ---- */

static enum gn_scheduled_state state_of(char *word, const char *reason)
{
	word[strcspn(word, " +")] = '\0'; /* CANCELLED by 1000 */
	for (size_t i = 0; i < GN_ARRAY_LEN(states); i++) {
		if (gn_has_word(states[i].words, word))
			return (enum gn_scheduled_state)i;
	}
	return strcasestr(reason, "held") ? GN_SCHEDULED_HELD : GN_SCHEDULED_QUEUED;
}

/* Seconds, good for differences only; -1: it is none. */
static int64_t moment_of(const char *text)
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

/* A line that tells of no job is UNKNOWN. */
static struct gn_scheduled read_line(char *line, int64_t now)
{
	enum { ID, STATE, LIMIT, SUBMITTED, STARTED, USED, REASON, FIELDS };
	char *f[FIELDS], nothing[] = "";

	for (int i = 0; i < FIELDS; i++)
		f[i] = line ? strsep(&line, "|") : nothing;
	struct gn_scheduled j = {
		.id = f[ID],
		.state = *f[STATE] ? state_of(f[STATE], f[REASON]) : GN_SCHEDULED_UNKNOWN,
		.walltime_s = gn_walltime_parse(f[LIMIT]),
		.run_s = gn_walltime_parse(f[USED]),
	};
	const bool waits = j.state == GN_SCHEDULED_QUEUED || (j.state == GN_SCHEDULED_HELD && j.run_s <= 0);

	snprintf(j.reason, sizeof(j.reason), "%s", waits ? gn_shell_one_line(f[REASON]) : "");
	j.queued_s = between(moment_of(f[SUBMITTED]), waits ? now : moment_of(f[STARTED]));
	if (waits)
		j.run_s = -1;
	else if (j.run_s < 0 && gn_scheduled_is_alive(j.state))
		j.run_s = between(moment_of(f[STARTED]), now);
	return j;
}

/* 12_3 is of 12, and 12[3].server.example of 12[].server. */
static bool is_of(const char *task, const char *id)
{
	const size_t n = strcspn(id, strstr(id, "[]") ? "[" : ".@");

	return !strncmp(task, id, n) && strchr("_+[.@", task[n]);
}

/* ---- calls ---- */

int gn_scheduler_submit(struct gn_machine *m, const struct gn_scheduler_request *q, char ret[GN_SCHEDULER_ID],
			struct gn_err *err)
{
	GN_CLEANUP(gn_shell_call_done) struct gn_shell_call c = { 0 };
	struct gn_script *s = &c.script;
	const struct gn_dialect *d = begin(m, s);
	struct gn_scheduler_request whole = *q;

	whole.walltime = q->walltime ? q->walltime : m->walltime;
	for (const char *const *option = m->options; option && *option; option++)
		gn_dialect_option(s, "", *option);
	gn_script_add(s, "\ncd %s || exit\nscript=%s\nid=$(",
		      gn_script_path(s, q->directory ? q->directory : "."), gn_script_path(s, q->executable));
	d->submit(s, m, &whole);
	gn_script_add(s,
		      "\n) && [ -n \"$id\" ] || fail \"$id\"\n"
		      "id=$(say \"$id\" | sed -n '$s/;.*//; $p'); say \"$id\" >>%s; say \"$id\"",
		      gn_script_path(s, q->note ? q->note : "/dev/null"));
	const int r = gn_shell_must(m, &c, "the job is not accepted", err);

	if (r < 0)
		return r;
	const char *id = gn_shell_one_line(c.output.text);

	if (!is_id(d, id))
		return gn_fail(err, -EREMOTEIO, "%s: %s answers \"%s\", which is no job's id", m->name,
			       d->program, id);
	strcpy(ret, id);
	return 0;
}

int gn_scheduler_status(struct gn_machine *m, struct gn_scheduled *jobs, size_t n, struct gn_err *err)
{
	GN_CLEANUP(gn_shell_call_done) struct gn_shell_call c = { 0 };
	const struct gn_dialect *d = begin(m, &c.script);

	for (size_t i = 0; i < n; i++) {
		jobs[i] = (struct gn_scheduled){ jobs[i].id, GN_SCHEDULED_UNKNOWN, -1, -1, -1, "" };
		gn_dialect_option(&c.script, "", is_id(d, jobs[i].id) ? jobs[i].id : NULL);
	}
	gn_script_add(&c.script, "\n[ $# != 0 ] || exit 0\n%s", d->status);
	const int r = gn_shell_must(m, &c, "the scheduler does not answer", err);

	if (r < 0)
		return r;
	char *rest = c.output.text;

	for (const int64_t now = moment_of(strsep(&rest, "\n")); rest;) {
		const struct gn_scheduled task = read_line(strsep(&rest, "\n"), now);

		for (size_t i = 0; i < n; i++) {
			const char *id = jobs[i].id;

			if (states[task.state].weight > states[jobs[i].state].weight && is_of(task.id, id) &&
			    is_id(d, id))
				jobs[i] = task;
			jobs[i].id = id;
		}
	}
	return 0;
}

int gn_scheduler_cancel(struct gn_machine *m, const char *id, struct gn_err *err)
{
	GN_CLEANUP(gn_shell_call_done) struct gn_shell_call c = { 0 };
	const struct gn_dialect *d = begin(m, &c.script);

	if (!is_id(d, id))
		return gn_fail(err, -EINVAL, "%s: that is no id of a job", m->name);
	gn_script_add(&c.script, " %s\n%s", gn_script_word(&c.script, id), d->cancel);
	return gn_shell_must(m, &c, "the job is not cancelled", err);
}

int gn_scheduler_summary(struct gn_machine *m, struct gn_scheduler_summary *ret, struct gn_err *err)
{
	GN_CLEANUP(gn_shell_call_done) struct gn_shell_call c = { .max = 256 << 20 };
	uint32_t n[GN_ARRAY_LEN(states)] = { 0 };

	gn_script_add(&c.script, "\n%s", begin(m, &c.script)->all);
	const int r = gn_shell_must(m, &c, "the scheduler does not answer", err);

	if (r < 0)
		return r;
	for (char *rest = c.output.text; rest;)
		n[read_line(strsep(&rest, "\n"), -1).state]++;
	*ret = (struct gn_scheduler_summary){ n[GN_SCHEDULED_QUEUED], n[GN_SCHEDULED_HELD],
					      n[GN_SCHEDULED_RUNNING], n[GN_SCHEDULED_ENDING] };
	return 0;
}
