/* SPDX-License-Identifier: MIT */
/* The array jobs of a study. One is alive at a time, unless the answer to a submission was lost. */
#include <string.h>

#include "batch/site.h"
#include "util/log.h"

enum { IN_VAIN_MAX = 3 };

static void remember(struct gn_site *s, const char *id)
{
	for (size_t i = 0; i < GN_SITE_ARRAYS; i++) {
		if (!strcmp(s->ids[i], id))
			return;
	}
	memmove(s->ids + 1, s->ids, sizeof(s->ids) - sizeof(s->ids[0]));
	snprintf(s->ids[0], sizeof(s->ids[0]), "%s", id);
}

static int ask_each(struct gn_site *s, struct gn_scheduled ret[GN_SITE_ARRAYS], struct gn_err *err)
{
	int r;

	for (size_t i = 0; i < GN_SITE_ARRAYS; i++)
		ret[i] = (struct gn_scheduled){ .id = s->ids[i] };
	if (!*s->ids[0])
		return 0;
	do {
		r = gn_scheduler_status(&s->machine, ret, GN_SITE_ARRAYS, err);
		r = r == -EREMOTEIO ? -ENOTCONN : r; /* schedulers are restarted, and keep their jobs */
	} while (gn_site_again(s, &r, err));
	s->state = ret[0].state;
	for (size_t i = GN_SITE_ARRAYS; i--;) {
		if (gn_scheduled_is_alive(ret[i].state))
			s->state = ret[i].state;
	}
	return r;
}

int gn_site_ask(struct gn_site *s, struct gn_err *err)
{
	const enum gn_scheduled_state before = s->state;
	struct gn_scheduled arrays[GN_SITE_ARRAYS];
	const int r = ask_each(s, arrays, err);

	if (r == 0 && s->state != before)
		gn_log(s->state == GN_SCHEDULED_HELD ? GN_LOG_WARNING : GN_LOG_DEBUG, "%s: job %s is %s",
		       s->machine.name, s->ids[0], gn_scheduled_name(s->state));
	if (r == 0 && *arrays->reason && strcmp(arrays->reason, "None") &&
	    strcmp(arrays->reason, s->said.reason)) {
		gn_log(GN_LOG_INFO, "%s: job %s waits; the scheduler's reason: %s", s->machine.name,
		       s->ids[0], arrays->reason);
		s->said = *arrays;
	}
	return r;
}

static int read_ids(struct gn_site *s, struct gn_err *err)
{
	GN_CLEANUP(gn_shell_call_done) struct gn_shell_call c = { 0 };

	gn_script_add(&c.script, "ids=%s/ids; [ ! -e \"$ids\" ] || tail -n %d \"$ids\"",
		      gn_script_word(&c.script, s->folder), GN_SITE_ARRAYS);
	const int r = gn_site_call(s, &c, "its jobs are not known", err);

	for (char *rest = c.output.text; r == 0 && rest && *rest;)
		remember(s, gn_shell_one_line(strsep(&rest, "\n")));
	return r;
}

int gn_site_recall(struct gn_site *s, struct gn_err *err)
{
	const int r = read_ids(s, err);

	return r < 0 ? r : gn_site_ask(s, err);
}

/* On a full disk the tasks could not even say so. */
static int fail_in_vain(struct gn_site *s, struct gn_err *err)
{
	GN_CLEANUP(gn_shell_call_done) struct gn_shell_call c = { 0 };

	gn_site_enter(s, &c.script);
	gn_script_add(&c.script,
		      "head -c 100000 /dev/urandom >probe || exit\n"
		      "ls -t logs | while read -r log; do tail -n 1 \"logs/$log\"; done | head -n 1");
	const int r = gn_site_call(s, &c, "its folder cannot be written", err);

	if (r < 0)
		return r;
	const char *said = gn_shell_one_line(c.output.text);

	return gn_fail(err, -EIO, "%s: %d jobs in a row have done nothing; the last is %s: %s",
		       s->machine.name, IN_VAIN_MAX, gn_scheduled_name(s->state),
		       *said ? said : "it has left no log; do the nodes see the folder?");
}

int gn_site_submit(struct gn_site *s, uint32_t jobs, bool live, struct gn_err *err)
{
	const struct gn_patience *usual = s->machine.patience, bearing = { gn_site_bears, &s->submitted };
	char logs[PATH_MAX + 8], id[GN_SCHEDULER_ID];
	const struct gn_scheduler_request q = {
		.directory = logs,
		.executable = "../task",
		.note = "../ids",
		.name = "gossipnet",
		.tasks = GN_MIN(s->tasks, jobs),
		.exclusive = live,
	};

	if (s->in_vain == IN_VAIN_MAX)
		return fail_in_vain(s, err);
	snprintf(logs, sizeof(logs), "%s/logs", s->folder);
	s->submitted = gn_now();
	s->machine.patience = &bearing;
	int r = gn_scheduler_submit(&s->machine, &q, id, err);

	s->machine.patience = usual;
	if (r == -EREMOTEIO && *s->ids[0] &&
	    gn_scheduler_status(&s->machine, &(struct gn_scheduled){ .id = s->ids[0] }, 1, NULL))
		r = -ENOTCONN; /* no refusal: it answers nothing */
	if (gn_site_again(s, &r, err) || r == -ECANCELED)
		return gn_site_recall(s, err);
	if (r < 0)
		return r;
	gn_log(GN_LOG_INFO, "%s: submitted job %s with %u task%s", s->machine.name, id, q.tasks,
	       q.tasks == 1 ? "" : "s");
	remember(s, id);
	s->state = GN_SCHEDULED_QUEUED;
	s->in_vain++;
	return 0;
}

/* Cancelling fails for one that has just ended: the state decides. */
int gn_site_cancel(struct gn_site *s, struct gn_err *err)
{
	const gn_time since = gn_now();
	struct gn_scheduled arrays[GN_SITE_ARRAYS];
	int r = read_ids(s, err);

	while (r == 0 && (r = ask_each(s, arrays, err)) == 0 && gn_scheduled_is_alive(s->state)) {
		for (size_t i = 0; i < GN_SITE_ARRAYS; i++) {
			if (gn_scheduled_is_alive(arrays[i].state) && arrays[i].state != GN_SCHEDULED_ENDING)
				gn_scheduler_cancel(&s->machine, arrays[i].id, NULL);
		}
		r = gn_site_pause(s, since);
	}
	return r;
}
