/* SPDX-License-Identifier: MIT */
#include "study/analysis/panels.h"

enum { NAME_COLUMNS = 34 };

void gn_panel_place(FILE *f, double left, double right, double bottom, double top)
{
	fprintf(f,
		"set lmargin at screen %g\nset rmargin at screen %g\nset bmargin at screen %g\n"
		"set tmargin at screen %g\n",
		left, right, bottom, top);
}

void gn_panel_line_style(FILE *f, size_t i)
{
	static const int marks[] = { 7, 5, 9, 13 }; /* circle, square, triangle, diamond */
	const size_t cycle = i / GN_PLOT_COLORS;

	fprintf(f,
		" with yerrorlines linecolor rgb '%s' linewidth 1.2 dashtype %s pointtype %d pointsize 0.5",
		gn_plot_palette[i % GN_PLOT_COLORS], cycle % 2 ? gn_plot_dashes : "1",
		marks[cycle / 2 % GN_ARRAY_LEN(marks)]);
}

void gn_panel_legend(struct gn_plot_script *figure, double left,
		     const char *(*name)(const void *context, size_t i), const void *context, size_t n)
{
	FILE *f = figure->script;

	gn_panel_place(f, left, 0.99, 0.02, 0.98);
	fputs("unset border\nunset tics\nunset xlabel\nunset ylabel\nset key left top\nplot ", f);
	for (size_t i = 0; i < n; i++) {
		fprintf(f, "%s'+' using (0):(NaN):(0)", i ? ", " : "");
		gn_panel_line_style(f, i);
		fputs(" title ", f);
		gn_plot_string(figure, name(context, i), NAME_COLUMNS);
	}
	fputc('\n', f);
}
