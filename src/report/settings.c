/* SPDX-License-Identifier: MIT */
#include "report/settings.h"

#include <string.h>

#include "report/format.h"
#include "store/reader.h"

enum { LISTED = 3, VALUE_COLUMNS = 40 };

/* The settings, with their keys in the table "meta". @absent is the value of a run that lacks the key. A
 * network with links lacks all keys of the ideal network; only the delay reports that difference. */
static const struct setting {
	const char *name, *key;
	enum { TEXT, DURATION, PPM } kind;
	const char *absent;
} settings[GN_SETTINGS] = {
	[GN_SETTING_BACKEND] = { "backend", "backend", TEXT, "unknown" },
	{ "nodes", "members", TEXT, "unknown" },
	{ "protocol", "protocol", TEXT, "unknown" },
	{ "fanout", "fanout", TEXT, "1" },
	{ "period", "period_ns", DURATION, "unknown" },
	{ "clock", "clock", TEXT, "unknown" },
	{ "overlay", "overlay", TEXT, "unknown" },
	{ "degree", "degree", TEXT, "any" },
	{ "members that newcomers ask", "join", TEXT, "none (all know all)" },
	{ "duration", "duration_ns", DURATION, "unknown" },
	{ "delay of the ideal network", "network_delay_ns", DURATION, "none (it has links)" },
	{ "jitter of the ideal network", "network_jitter_ns", DURATION, "0 s" },
	{ "distribution of the ideal network", "network_distribution", TEXT, "uniform" },
	{ "loss of the ideal network", "network_loss_ppm", PPM, "0 %" },
	{ "duplicates of the ideal network", "network_duplicate_ppm", PPM, "0 %" },
	{ "shortest delay in the matrix", "matrix_min_delay_ns", DURATION, "none" },
	{ "longest delay in the matrix", "matrix_max_delay_ns", DURATION, "none" },
	{ "highest loss in the matrix", "matrix_max_loss_ppm", PPM, "none" },
	{ "lost calls of the ideal network", "call_loss_ppm", PPM, "0 %" },
};

static char *value_of(sqlite3 *db, const struct setting *setting)
{
	char text[256], number[GN_NUMBER_MAX];

	if (setting == &settings[GN_SETTING_BACKEND] && gn_run_meta_is(db, "time", "virtual"))
		return gn_strdup("virtual time");
	if (!gn_run_meta(db, setting->key, text, sizeof(text)))
		return gn_strdup(setting->absent);
	switch (setting->kind) {
	case DURATION:
		return gn_strdup(gn_duration_short(number, strtoll(text, NULL, 10)));
	case PPM:
		return gn_format("%.4g %%", strtod(text, NULL) / 1e4);
	default:
		return gn_printable(text, VALUE_COLUMNS);
	}
}

/* Takes ownership of @value. */
static void add_value(struct gn_setting_values *values, char *value)
{
	for (size_t i = 0; i < values->n; i++) {
		if (!strcmp(values->v[i], value)) {
			free(value);
			return;
		}
	}
	*GN_APPEND(values->v, values->n, values->cap) = value;
}

static struct gn_parameter_values *find(const struct gn_settings *s, const char *key)
{
	for (size_t i = 0; i < s->n; i++)
		if (!strcmp(s->parameters[i].key, key))
			return &s->parameters[i];
	return NULL;
}

static void add_parameter(struct gn_settings *s, const char *key, const char *value)
{
	struct gn_parameter_values *p = find(s, key);

	if (!p) {
		p = GN_APPEND(s->parameters, s->n, s->cap);
		p->key = gn_strdup(key);
	}
	add_value(&p->values, gn_printable(value, VALUE_COLUMNS));
}

int gn_settings_add(struct gn_settings *s, sqlite3 *db, struct gn_err *err)
{
	static const char sql[] = "SELECT key, value FROM parameter WHERE key NOT IN"
				  " ('protocol', 'fanout', 'period', 'clock', 'overlay', 'degree')";
	int r = 0;

	for (int i = 0; i < GN_SETTINGS; i++)
		add_value(&s->of[i], value_of(db, &settings[i]));
	GN_EACH_ROW (q, db, sql, GN_NO_ARGS, r, err)
		add_parameter(s, gn_db_string(q, 0), gn_db_string(q, 1));
	return r;
}

static void values_done(struct gn_setting_values *values)
{
	for (size_t k = 0; k < values->n; k++)
		free(values->v[k]);
	free(values->v);
}

void gn_settings_done(struct gn_settings *s)
{
	for (int i = 0; i < GN_SETTINGS; i++)
		values_done(&s->of[i]);
	for (size_t i = 0; i < s->n; i++) {
		values_done(&s->parameters[i].values);
		free(s->parameters[i].key);
	}
	free(s->parameters);
}

static void print_list(const void *context, FILE *f)
{
	const struct gn_setting_values *values = context;
	const size_t listed = values->n > LISTED + 1 ? LISTED : values->n;

	for (size_t i = 0; i < listed; i++)
		fprintf(f, "%s%s", !i ? "" : i + 1 == values->n ? " and " : ", ", values->v[i]);
	if (listed < values->n)
		fprintf(f, " and %zu more", values->n - listed);
}

char *gn_settings_list(const struct gn_setting_values *values)
{
	return gn_write_to_string(print_list, values);
}

static void compare_values(const char *name, const struct gn_setting_values *a,
			   const struct gn_setting_values *b, gn_setting_difference_fn *each, void *context)
{
	if (a->n != 1 || b->n != 1 || strcmp(a->v[0], b->v[0]) != 0)
		each(context, name, a, b);
}

void gn_settings_compare(const struct gn_settings *a, const struct gn_settings *b,
			 gn_setting_difference_fn *each, void *context)
{
	for (int i = 0; i < GN_SETTINGS; i++)
		if (i != GN_SETTING_BACKEND)
			compare_values(settings[i].name, &a->of[i], &b->of[i], each, context);
	/* A parameter that only one side has belongs to a protocol that the other side does not use. */
	for (size_t i = 0; i < a->n; i++) {
		const struct gn_parameter_values *p = &a->parameters[i], *other = find(b, p->key);

		GN_CLEANUP(gn_free_p) char *name = gn_format("gossip.%s", p->key);

		if (other)
			compare_values(name, &p->values, &other->values, each, context);
	}
}

/* Print a difference such as "period 1 s in A, 200 ms in B". */
static void print_difference(void *f, const char *name, const struct gn_setting_values *a,
			     const struct gn_setting_values *b)
{
	fprintf(f, "%s%s ", ftell(f) ? "; " : "", name);
	print_list(a, f);
	fputs(" in A, ", f);
	print_list(b, f);
	fputs(" in B", f);
}

char *gn_settings_differences(const struct gn_settings *a, const struct gn_settings *b)
{
	struct gn_string out;

	gn_settings_compare(a, b, print_difference, gn_string_begin(&out));
	return gn_string_finish(&out);
}
