/* SPDX-License-Identifier: MIT */
/* Staying in touch with a machine. */
#include <signal.h>

#include "batch/self.h"
#include "batch/site.h"
#include "util/log.h"

const char *gn_site_enter(const struct gn_site *s, struct gn_script *script)
{
	const char *installed = s->computer->installed;

	gn_script_add(script, "cd %s || exit\n", gn_script_word(script, s->folder));
	return gn_script_path(script, installed ? installed : GN_BATCH_PROGRAM);
}

int gn_site_pause(const struct gn_site *s, gn_time since)
{
	const gn_dur pause = GN_MAX((gn_now() - since) / 4, GN_SEC);

	for (const gn_time until = gn_now() + GN_MIN(pause, s->computer->poll); gn_now() < until;) {
		if (!gn_go_on_waiting(s->machine.patience))
			return -ECANCELED;
		poll(NULL, 0, 50);
	}
	return 0;
}

/* -EPROTO: logins are closed, as during maintenance. */
bool gn_site_again(struct gn_site *s, int *r, const struct gn_err *err)
{
	if (*r == 0 && s->down_since)
		gn_log(GN_LOG_INFO, "%s answers again", s->machine.name);
	if (*r == 0) {
		s->reached = true;
		s->down_since = 0;
	}
	if (!s->reached || (*r != -ENOTCONN && *r != -EPROTO))
		return false;
	if (!s->down_since) {
		gn_log(GN_LOG_WARNING, "%s; trying again", err->text);
		s->down_since = gn_now();
	}
	*r = gn_site_pause(s, s->down_since);
	return *r == 0;
}

int gn_site_call(struct gn_site *s, struct gn_shell_call *c, const char *failure, struct gn_err *err)
{
	int r;

	do
		r = gn_shell_must(&s->machine, c, failure, err);
	while (gn_site_again(s, &r, err));
	return r;
}

/* The study has blocked the signals, and reads them later. */
bool gn_site_bears(void *since)
{
	const gn_dur passed = gn_now() - *(const gn_time *)since;
	sigset_t pending;

	sigpending(&pending);
	return passed < (sigismember(&pending, SIGINT) || sigismember(&pending, SIGTERM) ? 10 : 120) * GN_SEC;
}
