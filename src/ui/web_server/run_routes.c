/* SPDX-License-Identifier: MIT */
#include "ui/web_server/run_routes.h"

#include <jansson.h>
#include <time.h>

#include "live/control/entry.h"
#include "live/control/running.h"
#include "report/json.h"
#include "report/html_template.h"
#include "report/html_data.h"

/*
 * Rate limiting. The browser polls every MIN_POLL_INTERVAL, or less often if the responses would use more
 * than 1/BRIEF_CPU_DIVISOR of a CPU. The expensive parts of a response are limited to 1/FULL_CPU_DIVISOR
 * of a CPU.
 */
#define MIN_POLL_INTERVAL (300 * GN_MSEC)
#define BRIEF_CPU_DIVISOR 100
#define FULL_CPU_DIVISOR  200

void gn_serve_error(struct gn_web_response *a, unsigned status, const struct gn_err *err)
{
	rewind(a->f);
	fprintf(a->f, "%s\n", err->text);
	a->status = status;
	a->type = "text/plain; charset=utf-8";
}

void gn_serve_report(const char *title, struct gn_web_response *a)
{
	struct gn_err err;

	a->type = "text/html; charset=utf-8";
	if (gn_html_begin(a->f, title, &err) < 0) {
		gn_serve_error(a, 500, &err);
		return;
	}
	fputs("null", a->f);
	gn_html_end(a->f);
}

/* ---- data ---- */

static gn_dur cpu_time(void)
{
	struct timespec t;

	clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &t);
	return (gn_dur)t.tv_sec * GN_SEC + (gn_dur)t.tv_nsec;
}

static unsigned wait_ms(const struct gn_served_run *s)
{
	const gn_time now = gn_now();

	return (unsigned)(GN_MAX(MIN_POLL_INTERVAL, s->brief_due > now ? s->brief_due - now : 0) / GN_MSEC);
}

/* Charge the CPU time used since the previous response, including the time to send it, to a budget that
 * all clients share. */
static void charge_cpu_time(struct gn_served_run *s, bool brief)
{
	const gn_dur used = cpu_time(), cost = s->used ? used - s->used : 0;
	gn_time *brief_due = brief ? &s->brief_due : &s->full_due;

	*brief_due = GN_MAX(*brief_due, gn_now()) + (brief ? BRIEF_CPU_DIVISOR : FULL_CPU_DIVISOR) * cost;
	s->used = used;
}

void gn_serve_data(struct gn_served_run *s, const char *after, struct gn_web_response *a)
{
	struct gn_observed_run *l = &s->observed;

	gn_observed_run_refresh(l);
	const struct gn_html_counters counters = { .keys = (const char *const *)l->counts.keys,
						   .n_keys = l->counts.n_keys,
						   .nodes = l->counts.nodes,
						   .values = l->counts.values,
						   .n = l->counts.n };
	const struct gn_html_options o = { .directory = l->directory,
					   .after = after,
					   .live = l->run != NULL,
					   .wait_ms = wait_ms(s),
					   .t_ns = l->run ? l->counts.t_ns : 0,
					   .brief = after && l->run && gn_now() < s->full_due,
					   /* If the run is just ending, these counters are from the
					    * previous poll. */
					   .counters = l->run && l->counts.n ? &counters : NULL };
	struct gn_err err;
	const int r = gn_html_write_data(l->db, &o, a->f, &err);

	if (r < 0)
		gn_serve_error(a, r == -EINVAL ? 400 : 500, &err);
	charge_cpu_time(s, o.brief);
}

/* ---- control requests ---- */

/* Convert the words in the JSON request @body to a schedule entry. The caller frees *@ret. */
static int read_entry(const char *body, char **ret, struct gn_err *err)
{
	json_error_t parse_error = { .text = "" };
	json_t *request = json_loads(body, 0, &parse_error);
	const json_t *words = json_object_get(request, "words");
	const size_t n = json_array_size(words);
	GN_CLEANUP(gn_free_p) char **list = calloc(n + 1, sizeof(*list));
	size_t texts = 0;

	while (list && texts < n && json_is_string(json_array_get(words, texts))) {
		list[texts] = (char *)(uintptr_t)json_string_value(json_array_get(words, texts));
		texts++;
	}
	const int r = n && texts == n ? gn_entry_from_args(list, (int)n, ret, err)
				      : gn_fail(err, -EINVAL,
						"expected a request body such as {\"words\": "
						"[\"fault\", \"pause\", \"n1\"]}%s%s",
						request ? "" : ": ", parse_error.text);

	json_decref(request);
	return r;
}

void gn_serve_command(struct gn_served_run *s, const char *body, struct gn_web_response *a)
{
	GN_CLEANUP(gn_free_p) char *entry = NULL;
	struct gn_json j = { .f = a->f };
	struct gn_err err;
	struct gn_acted acted;
	int r = read_entry(body, &entry, &err);

	if (r == 0)
		r = s->observed.run ? gn_act_over(s->observed.run, entry, &acted, &err)
				    : gn_fail(&err, -ESRCH, "the run has ended and accepts no more commands");
	if (r < 0) {
		gn_serve_error(a, r == -EINVAL ? 400 : 409, &err);
		return;
	}
	gn_json_open(&j, NULL, '{');
	gn_json_integer(&j, "t_ns", acted.t);
	if (*acted.chosen)
		gn_json_text(&j, "chosen", acted.chosen);
	gn_json_close(&j, '}');
}
