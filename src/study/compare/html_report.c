/* SPDX-License-Identifier: MIT */
#include "study/compare/html_report.h"

#include <math.h>
#include <string.h>

#include "report/html_template.h"
#include "report/json.h"
#include "util/save.h"

struct report_data {
	const struct gn_comparison *c;
	const struct gn_cost_changes *changes;
	const struct gn_cost_limits *limits;
	const struct gn_compared_curves *curves; /* empty if there is nothing to plot */
};

/* ---- the headline ---- */

/* Write a line such as "A and B differ in T50, T99". Return: whether any metric has the verdict @verdict. */
static bool list_metrics_with(struct gn_json *j, const struct gn_comparison *c, const char *verdict,
			      const char *begin)
{
	struct gn_comparison_row row;
	char text[256];
	size_t n = (size_t)snprintf(text, sizeof(text), "%s", begin), found = 0;

	for (int i = 0; i < GN_METRICS; i++)
		if (gn_comparison_row(c, i, &row) && !strcmp(row.verdict, verdict) && n < sizeof(text))
			n += (size_t)snprintf(text + n, sizeof(text) - n, "%s%s", found++ ? ", " : " ",
					      row.title);
	if (found)
		gn_json_text(j, NULL, text);
	return found;
}

/* Write a line such as "The fidelity verdict is invalid for 2 of 30 runs of A", unless all runs are valid. */
static void doubt(struct gn_json *j, const struct gn_comparison *c)
{
	char text[384];
	size_t n = 0;

	for (int i = 0; i < 4; i++) {
		const struct gn_compared_side *s = &c->sides[i % 2];
		const size_t runs = i < 2 ? s->invalid : s->suspect;

		if (runs)
			n += (size_t)snprintf(text + n, sizeof(text) - n, "%s %s for %zu of %zu run%s of %c",
					      n ? "," : "The fidelity verdict is",
					      i < 2 ? "invalid" : "suspect", runs, s->n, s->n == 1 ? "" : "s",
					      "AB"[i % 2]);
	}
	if (n)
		gn_json_text(j, NULL, text);
}

static void headline(struct gn_json *j, const struct report_data *p)
{
	char worse[GN_COSTS_WORSE] = "", text[GN_COSTS_WORSE + 32];
	const bool limited = gn_cost_limits_given(p->limits);
	struct gn_err why;
	const bool unjudged = limited && gn_costs_judge(p->changes, p->limits, NULL, worse, &why);

	gn_json_bool(j, "unjudged", unjudged);
	gn_json_open(j, "headline", '[');
	doubt(j, p->c);
	if (unjudged) {
		gn_json_text(j, NULL, why.text);
	} else if (limited) {
		snprintf(text, sizeof(text), *worse ? "B is worse: %s" : "B is within the allowed limits",
			 worse);
		gn_json_text(j, NULL, text);
	}
	const bool differ = list_metrics_with(j, p->c, "differ", "A and B differ in"),
		   may_differ = list_metrics_with(j, p->c, "may differ", "A and B may differ in");

	if (!differ && !may_differ &&
	    !list_metrics_with(j, p->c, "too few to tell", "Too few values to compare"))
		gn_json_text(j, NULL, "No significant difference");
	gn_json_close(j, ']');
}

/* ---- the two sides ---- */

static void sides(struct gn_json *j, const struct gn_comparison *c)
{
	gn_json_open_table(j, "side", "name runs backend fewest_members most_members suspect invalid");
	for (int k = 0; k < 2; k++) {
		const struct gn_compared_side *s = &c->sides[k];
		GN_CLEANUP(gn_free_p) char *backend = gn_settings_list(&s->settings.of[GN_SETTING_BACKEND]);

		gn_json_row(j, GN_ROW(gn_text(s->given), gn_integer((int64_t)s->n), gn_text(backend),
				      gn_integer(s->fewest_members), gn_integer(s->most_members),
				      gn_integer((int64_t)s->suspect), gn_integer((int64_t)s->invalid)));
	}
	gn_json_close_table(j);
}

static void setting(void *json, const char *name, const struct gn_setting_values *a,
		    const struct gn_setting_values *b)
{
	GN_CLEANUP(gn_free_p) char *in_a = gn_settings_list(a);
	GN_CLEANUP(gn_free_p) char *in_b = gn_settings_list(b);

	gn_json_row(json, GN_ROW(gn_text(name), gn_text(in_a), gn_text(in_b)));
}

/* ---- quantities ---- */

static void changes(struct gn_json *j, const struct report_data *p)
{
	gn_json_open_table(j, "change", "quantity is_time a b ratio low high allowed worse bounds");
	for (size_t i = 0; i < p->changes->n; i++) {
		const struct gn_cost_change *c = &p->changes->all[i];
		const double limit = gn_cost_limit(p->limits, c->cost);
		const enum gn_cost_verdict verdict = gn_cost_verdict(c, p->limits);

		if (!c->n_a || !c->n_b || (verdict == GN_COST_UNUSED && (c->of_many || gn_cost_is_absent(c))))
			continue;
		const struct gn_cost_texts t = gn_cost_texts(c, verdict);
		char bounds[sizeof(t) + 32];

		snprintf(bounds, sizeof(bounds), "%s → %s: %s (%s to %s)", t.a, t.b, t.change, t.low, t.high);
		gn_json_open(j, NULL, '[');
		gn_json_text(j, NULL, c->title);
		gn_json_bool(j, NULL, c->is_time);
		gn_json_real(j, NULL, c->a_censored ? NAN : c->a);
		gn_json_real(j, NULL, c->b_censored ? NAN : c->b);
		gn_json_real(j, NULL, verdict == GN_COST_WORSE ? c->ratio.value : c->most.value);
		gn_json_real(j, NULL, c->ratio.low);
		gn_json_real(j, NULL, c->most.high);
		gn_json_real(j, NULL, limit ? gn_cost_allowed(c, limit) : NAN);
		gn_json_bool(j, NULL, verdict == GN_COST_WORSE);
		gn_json_text(j, NULL, c->bounded ? bounds : NULL);
		gn_json_close(j, ']');
	}
	gn_json_close_table(j);
}

static void tests(struct gn_json *j, const struct gn_comparison *c)
{
	struct gn_comparison_row row;

	gn_json_open_table(j, "test", "quantity is_time values_a values_b a b d p verdict");
	for (int i = 0; i < GN_METRICS; i++) {
		if (!gn_comparison_row(c, i, &row))
			continue;
		gn_json_open(j, NULL, '[');
		gn_json_text(j, NULL, row.title);
		gn_json_bool(j, NULL, row.is_time);
		gn_json_integer(j, NULL, (int64_t)row.n_a);
		gn_json_integer(j, NULL, (int64_t)row.n_b);
		gn_json_real(j, NULL, row.a);
		gn_json_real(j, NULL, row.b);
		gn_json_real(j, NULL, row.d);
		gn_json_real(j, NULL, row.p);
		gn_json_text(j, NULL, row.verdict);
		gn_json_close(j, ']');
	}
	gn_json_close_table(j);
}

static void print_notes(const void *comparison, FILE *f)
{
	gn_comparison_print_notes(comparison, f);
}

static void curves(struct gn_json *j, const struct gn_compared_curves *of)
{
	gn_json_open_table(j, "curve", "side t_ns low median high");
	for (int k = 0; k < 2; k++)
		for (size_t i = 0; i < of->of[k].n; i++) {
			const struct gn_compared_point *p = &of->of[k].points[i];

			gn_json_row(j, GN_ROW(gn_integer(k), gn_integer((int64_t)p->t_ns), gn_real(p->low),
					      gn_real(p->median), gn_real(p->high)));
		}
	gn_json_close_table(j);
}

/* ---- the complete report ---- */

static void write_data(const struct report_data *p, bool members, FILE *f)
{
	GN_CLEANUP(gn_free_p) char *notes = gn_write_to_string(print_notes, p->c);
	struct gn_json j = { .f = f };

	gn_json_open(&j, NULL, '{');
	gn_json_text(&j, "kind", "comparison");
	gn_json_integer(&j, "format", 1);
	headline(&j, p);
	sides(&j, p->c);
	gn_json_open_table(&j, "setting", "name a b");
	gn_settings_compare(&p->c->sides[0].settings, &p->c->sides[1].settings, setting, &j);
	gn_json_close_table(&j);
	changes(&j, p);
	tests(&j, p->c);
	gn_json_text(&j, "curves_of", members ? "members" : "events");
	curves(&j, p->curves);
	gn_json_text(&j, "notes", notes);
	gn_json_close(&j, '}');
}

static int write_html(const void *context, FILE *f, struct gn_err *err)
{
	GN_CLEANUP(gn_compared_curves_done) struct gn_compared_curves curves = { .last_ns = 0 };
	struct report_data p = *(const struct report_data *)context;
	const struct gn_compared_side *s = p.c->sides;
	struct gn_comparison_side drawn[2];

	gn_comparison_curves(p.c, drawn);
	p.curves = &curves;
	int r = gn_compared_curves_load(drawn, &curves, err);

	if (r == -ENODATA) /* no event spread, or the runs stored no curves */
		r = 0;
	GN_CLEANUP(gn_free_p) char *title = gn_format("%s and %s", s[0].given, s[1].given);

	if (!r)
		r = gn_html_begin(f, title, err);
	if (r)
		return r;
	write_data(&p, drawn->members, f);
	gn_html_end(f);
	return 0;
}

int gn_comparison_html(const struct gn_comparison *c, const struct gn_cost_changes *of,
		       const struct gn_cost_limits *limits, const char *out, struct gn_err *err)
{
	return gn_save(out, write_html, &(struct report_data){ c, of, limits, NULL }, err);
}
