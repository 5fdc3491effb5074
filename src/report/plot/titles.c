/* SPDX-License-Identifier: MIT */
/* The title and subtitle of a run's plot: the run's name and its main parameters. */
#include <inttypes.h>
#include <string.h>

#include "report/format.h"
#include "report/plot/plot.h"
#include "store/reader.h"

/* A list such as ": delay 10 ms, jitter 0.5 ms to 2 ms", with a colon before the first item. */
struct list {
	FILE *f;
	int n;
};

static void item(struct list *l, const char *name, const char *low, const char *high)
{
	fprintf(l->f, "%s%s %s", l->n++ ? ", " : ": ", name, low);
	if (strcmp(low, high) != 0)
		fprintf(l->f, " to %s", high);
}

static void duration_item(struct list *l, const char *name, int64_t low, int64_t high)
{
	char a[GN_NUMBER_MAX], b[GN_NUMBER_MAX];

	if (high > 0)
		item(l, name, gn_duration_short(a, low), gn_duration_short(b, high));
}

static void loss_item(struct list *l, double low, double high)
{
	char a[GN_NUMBER_MAX], b[GN_NUMBER_MAX];

	snprintf(a, sizeof(a), "%.4g %%", low * 100);
	snprintf(b, sizeof(b), "%.4g %%", high * 100);
	if (high > 0)
		item(l, "loss", a, b);
}

static void rate_item(struct list *l, double low, double high)
{
	char a[GN_NUMBER_MAX], b[GN_NUMBER_MAX];

	if (high > 0)
		item(l, "rate", gn_bit_rate(a, low), gn_bit_rate(b, high));
}

/* Describe an ideal network, which has no links. Only a network with a matrix has ranges. */
static void describe_ideal(FILE *f, sqlite3 *db)
{
	struct list l = { .f = f };
	int64_t delay = gn_run_meta_int(db, "network_delay_ns", 0);
	int64_t jitter = gn_run_meta_int(db, "network_jitter_ns", 0);
	int64_t loss = gn_run_meta_int(db, "network_loss_ppm", 0);
	const int64_t max_delay = gn_run_meta_int(db, "matrix_max_delay_ns", delay);
	const int64_t max_jitter = gn_run_meta_int(db, "matrix_max_jitter_ns", jitter);
	const int64_t max_loss = gn_run_meta_int(db, "matrix_max_loss_ppm", loss);

	if (max_delay || max_jitter || max_loss)
		fputs("; between any two nodes, one way", f);
	duration_item(&l, "delay", gn_run_meta_int(db, "matrix_min_delay_ns", delay), max_delay);
	duration_item(&l, "jitter", gn_run_meta_int(db, "matrix_min_jitter_ns", jitter), max_jitter);
	loss_item(&l, (double)gn_run_meta_int(db, "matrix_min_loss_ppm", loss) / 1e6, (double)max_loss / 1e6);
}

/* Describe the range of the parameters of all shaped links. */
static void describe_links(FILE *f, sqlite3 *db)
{
	static const char ranges[] =
		"SELECT min(delay_ns), max(delay_ns), min(jitter_ns), max(jitter_ns), min(loss), max(loss),"
		" min(rate_bps), max(rate_bps) FROM link"
		" WHERE delay_ns > 0 OR jitter_ns > 0 OR loss > 0 OR rate_bps > 0 GROUP BY NULL";
	struct list l = { .f = f };

	if (gn_run_meta_int(db, "network_delay_ns", -1) >= 0) {
		describe_ideal(f, db);
		return;
	}
	/* Results of older versions lack the column. */
	const bool traced = gn_db_number(db, "SELECT 1 FROM link WHERE trace IS NOT NULL", GN_NO_ARGS);

	GN_EACH_OPTIONAL_ROW (q, db, ranges, GN_NO_ARGS) {
		fputs(traced ? "; links with traces, one way" : "; links, one way", f);
		duration_item(&l, "delay", sqlite3_column_int64(q, 0), sqlite3_column_int64(q, 1));
		duration_item(&l, "jitter", sqlite3_column_int64(q, 2), sqlite3_column_int64(q, 3));
		loss_item(&l, sqlite3_column_double(q, 4), sqlite3_column_double(q, 5));
		rate_item(&l, sqlite3_column_double(q, 6), sqlite3_column_double(q, 7));
		return;
	}
	fputs(traced ? "; links with traces" : "; links not shaped", f);
}

/* For a membership protocol, list the parameters that the topology file sets, such as ", suspicion_mult
 * 8". */
static void describe_membership(FILE *f, sqlite3 *db)
{
	static const char sql[] =
		"SELECT key, value FROM parameter WHERE written = 1 AND key NOT IN"
		" ('protocol', 'membership', 'period', 'clock', 'overlay', 'memory') ORDER BY key";

	if (gn_run_meta_is(db, "beliefs", NULL))
		GN_EACH_OPTIONAL_ROW (q, db, sql, GN_NO_ARGS)
			fprintf(f, ", %s %s", gn_db_text(q, 0), gn_db_text(q, 1));
}

/* "50 nodes, push-pull, fanout 1, period 200 ms, seed 1; links, one way: delay 10 ms, .." */
static char *describe_run(sqlite3 *db, int64_t members)
{
	char text[GN_NUMBER_MAX];
	struct gn_string out;
	FILE *f = gn_string_begin(&out);

	fprintf(f, "%" PRId64 " %snode%s", members, gn_run_meta_is(db, "backend", "sim") ? "simulated " : "",
		members == 1 ? "" : "s");
	if (gn_run_meta(db, "protocol", text, sizeof(text)) && strcmp(text, "none") != 0)
		fprintf(f, ", %s", text);
	if (gn_run_meta(db, "fanout", text, sizeof(text)))
		fprintf(f, ", fanout %s", text);
	if (gn_run_meta(db, "period_ns", text, sizeof(text)) && gn_run_meta_int(db, "members", 1))
		fprintf(f, ", period %s", gn_duration_short(text, strtoll(text, NULL, 10)));
	if (gn_run_meta(db, "clock", text, sizeof(text)) && strcmp(text, "periodic") != 0)
		fprintf(f, ", clock %s", text);
	if (gn_run_meta(db, "overlay", text, sizeof(text)) && strcmp(text, "full") != 0)
		fprintf(f, ", overlay %s", text);
	describe_membership(f, db);
	if (gn_run_meta(db, "seed", text, sizeof(text)))
		fprintf(f, ", seed %s", text);
	describe_links(f, db);
	return gn_string_finish(&out);
}

void gn_plot_titles(const struct gn_plot_script *g, sqlite3 *db, int64_t members)
{
	GN_CLEANUP(gn_free_p) char *subtitle = describe_run(db, members);
	FILE *f = g->script;
	char name[256];

	gn_run_meta(db, "name", name, sizeof(name));
	fputs(g->format ? "set tmargin 4\nset label 1 " : "set title ", f);
	gn_plot_string(g, name, 60);
	if (!g->format) {
		fputc('\n', f);
		return;
	}
	fprintf(f, " at graph 0, graph 1 left offset character 0, 2.3 font ',%d'\n", g->format->name_size);
	fputs("set label 2 ", f);
	gn_plot_string(g, subtitle, 130);
	fprintf(f, " at graph 0, graph 1 left offset character 0, 1.1 font ',%d' textcolor rgb '#404040'\n",
		g->format->text_size);
}
