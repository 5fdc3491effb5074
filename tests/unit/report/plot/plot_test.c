/* SPDX-License-Identifier: MIT */
/* Seeded random strings pass through gnuplot as labels, legend entries and tic labels, and must appear
 * unchanged in the SVG file. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <string.h>

#include "report/format.h"
#include "report/plot/plot.h"
#include "util/rand.h"

enum { STRINGS = 400, PIECES_MAX = 8, TEXT_MAX = 128 };
enum place { LABEL, LEGEND, TIC, PLACES };

static char texts[PLACES][STRINGS][TEXT_MAX];

static void random_text(struct gn_rand *rng, char *text)
{
	static const char *const pieces[] = { "'",    "'",   "''",     "\"", "\\", "\\n", "\\0",  "`",
					      "`id`", "@a",  "$1",     "#",  ";",  "%",	  "%s",	  "%%",
					      "7",    " ",   "{/",     "^",  "_",  "&",	  "&lt;", "&#x41",
					      "<",    "]]>", "\\U+41", "é",  "€",  "\n",  "\xff" };

	for (uint64_t n = 1 + gn_rand_next(rng) % PIECES_MAX; n; n--)
		if (gn_rand_next(rng) % 4)
			text = stpcpy(text, pieces[gn_rand_next(rng) % GN_ARRAY_LEN(pieces)]);
		else
			*text++ = (char)(1 + gn_rand_next(rng) % 127);
	*text = '\0';
}

static void write_script(const struct gn_plot_script *f)
{
	for (int i = 0; i < STRINGS; i++) {
		fputs("set label ", f->script);
		gn_plot_string(f, texts[LABEL][i], SIZE_MAX);
		fputs(i ? "\nset xtics add (" : "\nset xtics (", f->script);
		gn_plot_tic_label(f, texts[TIC][i], SIZE_MAX);
		fprintf(f->script, " %d)\n", i);
	}
	fprintf(f->script, "set samples 2\nplot [0:%d] [0:2] ", STRINGS);
	for (int i = 0; i < STRINGS; i++) {
		fputs(i ? ", 1 title " : "1 title ", f->script);
		gn_plot_string(f, texts[LEGEND][i], SIZE_MAX);
	}
	fputc('\n', f->script);
}

/* Check whether @svg has a text element with exactly the printable form of @text. */
static bool is_drawn(const char *svg, const char *text)
{
	GN_CLEANUP(gn_free_p) char *printable = gn_printable(text, SIZE_MAX);
	char element[8 * TEXT_MAX], *to = stpcpy(element, ">");

	for (const char *c = printable; *c; c++)
		if (*c == '&')
			to = stpcpy(to, strncmp(c, "&#x", 3) ? "&amp;" : "&#x26;");
		else if (c - printable >= 2 && !strncmp(c - 2, "]]>", 3))
			to = stpcpy(to, "&#x3e;");
		else
			to = stpcpy(to, *c == '<' ? "&lt;" : (char[]){ *c, '\0' });
	strcpy(to, "</text>");
	if (!strstr(svg, element))
		print_error("not drawn: %s\n", printable);
	return strstr(svg, element);
}

static void random_strings_are_drawn_unchanged(void **state)
{
	char path[] = "/tmp/plot_test-XXXXXX.svg";
	GN_CLEANUP(gn_plot_done) struct gn_plot_script f = { 0 };
	GN_CLEANUP(gn_free_p) char *svg = NULL;
	struct gn_rand rng;
	struct gn_err err;
	size_t size = 0, missing = 0;

	(void)state;
	gn_rand_init(&rng, 1, GN_RAND_RESAMPLE, 0);
	for (int i = 0; i < PLACES * STRINGS; i++)
		random_text(&rng, texts[i % PLACES][i / PLACES]);
	assert_int_equal(close(mkstemps(path, 4)), 0);
	assert_int_equal(gn_plot_begin(&f, path, 2000, 12000, &err), 0);
	write_script(&f);
	const int r = gn_plot_end(&f, &err);
	GN_CLEANUP(gn_fclose_p) FILE *file = fopen(path, "r");

	unlink(path);
	if (r == -ENOENT)
		skip();
	if (r)
		fail_msg("%s", err.text);
	assert_true(file && getdelim(&svg, &size, '\0', file) > 0);
	for (int i = 0; i < PLACES * STRINGS; i++)
		missing += !is_drawn(svg, texts[i % PLACES][i / PLACES]);
	assert_int_equal(missing, 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = { cmocka_unit_test(random_strings_are_drawn_unchanged) };

	return cmocka_run_group_tests(tests, NULL, NULL);
}
