/* SPDX-License-Identifier: MIT */
/* The one-line progress display of a run, study or hunt. Its parts are ordered by importance, and those that
 * do not fit the terminal are dropped from the end. */
#include <inttypes.h>
#include <stdarg.h>
#include <string.h>
#include <sys/ioctl.h>

#include "report/format.h"
#include "report/report.h"
#include "util/log.h"

#define PLAIN_INTERVAL (5 * GN_SEC)
#define DEFAULT_WIDTH  80

struct line {
	char text[256];
	size_t used, width;
};

/* Append a part if it fits completely. */
static void GN_PRINTF(2, 3) part(struct line *l, const char *fmt, ...)
{
	char text[128];
	va_list ap;

	va_start(ap, fmt);
	vsnprintf(text, sizeof(text), fmt, ap);
	va_end(ap);
	size_t n = strlen(text);

	if (l->used + n > l->width) {
		l->width = l->used; /* drop all later parts too */
		return;
	}
	memcpy(l->text + l->used, text, n + 1);
	l->used += n;
}

/* Append the remaining time as M:SS or H:MM:SS. */
static void clock_part(struct line *l, double seconds)
{
	unsigned long s = (unsigned long)(seconds + 0.5);

	if (s >= 360000) /* an estimate of 100 hours or more is not useful */
		return;
	if (s >= 3600)
		part(l, ", %lu:%02lu:%02lu left", s / 3600, s / 60 % 60, s % 60);
	else
		part(l, ", %lu:%02lu left", s / 60, s % 60);
}

static void simulating_parts(struct line *l, const struct gn_status *s)
{
	part(l, ", %.3g million steps/s", s->steps_per_second / 1e6);
	if (s->left_seconds >= 0)
		clock_part(l, s->left_seconds);
}

static void studying_parts(struct line *l, const struct gn_status *s)
{
	if (s->total)
		part(l, ", %" PRIu32 " of %" PRIu32 " runs", s->done, s->total);
	else
		part(l, ", %" PRIu32 " run%s", s->done, gn_plural(s->done));
	if (s->findings)
		part(l, ", %" PRIu32 " finding%s", s->findings, gn_plural(s->findings));
	if (s->left_seconds >= 0)
		clock_part(l, s->left_seconds);
}

static void running_parts(struct line *l, const struct gn_status *s)
{
	const gn_dur whole = s->duration ?: s->elapsed;
	const gn_dur unit = whole > 2 * GN_DAY ? GN_DAY : whole > GN_HOUR ? GN_HOUR : GN_SEC;
	const char *name = unit == GN_DAY ? "days" : unit == GN_HOUR ? "hours" : "s";

	if (s->duration)
		part(l, ", %.1f of %.4g %s", (double)s->elapsed / (double)unit, (double)whole / (double)unit,
		     name);
	else if (s->elapsed)
		part(l, ", %.1f %s", (double)s->elapsed / (double)unit, name);
	if (s->steps_per_second > 0)
		simulating_parts(l, s);
	if (s->event)
		part(l, ", event %" PRIu32 ": %" PRIu32 "/%" PRIu32 " nodes", s->event, s->informed,
		     s->members);
	if (s->n_events)
		part(l, ", %" PRIu32 " of %" PRIu32 " events complete", s->complete, s->n_events);
	if (s->n_events > 1)
		part(l, ", %" PRIu32 " published", s->published);
}

static void compose(struct line *l, const struct gn_status *s)
{
	part(l, "%s", s->phase);
	if (!strcmp(s->phase, "running") || !strcmp(s->phase, "simulating"))
		running_parts(l, s);
	else if (gn_has_word("studying hunting shrinking repeating retesting", s->phase))
		studying_parts(l, s);
	else if (s->total && !strcmp(s->phase, "starting"))
		part(l, ", %" PRIu32 " of %" PRIu32 " nodes ready", s->done, s->total);
	else if (s->total)
		part(l, ", %" PRIu32 " of %" PRIu32, s->done, s->total);
}

static int terminal_width(FILE *f)
{
	struct winsize w;

	return ioctl(fileno(f), TIOCGWINSZ, &w) || !w.ws_col ? DEFAULT_WIDTH : w.ws_col;
}

/* A dumb terminal cannot erase to the end of the line, so it does not count. */
static bool is_terminal(FILE *f)
{
	const char *term = getenv("TERM");

	return isatty(fileno(f)) && term && *term && strcmp(term, "dumb") != 0;
}

void gn_progress_init(struct gn_progress *p, FILE *f)
{
	*p = (struct gn_progress){ .f = f, .terminal = is_terminal(f) };
}

void gn_progress_show(struct gn_progress *p, const struct gn_status *s, gn_time now)
{
	bool new_phase = strcmp(p->last_phase, s->phase) != 0;
	struct line l = { .width = sizeof(l.text) - 1 };

	if (!p->terminal && !new_phase && now - p->last_shown < PLAIN_INTERVAL)
		return;
	/* The window may have been resized. The last column stays empty, because some terminals
	 * would wrap. */
	if (p->terminal)
		l.width = GN_MIN(l.width, (size_t)terminal_width(p->f) - 1);
	compose(&l, s);
	fprintf(p->f, p->terminal ? "\r%s\033[K" : "%s\n", l.text);
	fflush(p->f);
	snprintf(p->last_phase, sizeof(p->last_phase), "%s", s->phase);
	p->last_shown = now;
	gn_log_set_progress_shown(p->terminal);
}

void gn_progress_clear(FILE *f)
{
	if (!is_terminal(f))
		return;
	fputs("\r\033[K", f);
	fflush(f);
}

void gn_progress_end(struct gn_progress *p)
{
	if (p->last_phase[0])
		gn_progress_clear(p->f);
	p->last_phase[0] = '\0';
	gn_log_set_progress_shown(false);
}
