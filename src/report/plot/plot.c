/* SPDX-License-Identifier: MIT */
/* Drives gnuplot for all plots: begins a script in the common style, quotes its text, and renders it to a
 * file or the terminal. gnuplot writes to a memory file, so that only a complete plot reaches the
 * destination. Untrusted text is encoded by write_string(), and gnuplot's enhanced text mode is off, so that
 * no character has a special meaning. */
#include "report/plot/plot.h"

#include <stdarg.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/wait.h>

#include "report/format.h"
#include "util/save.h"
#include "util/spawn.h"

/* ---- running gnuplot ---- */

/* Report the last non-empty line of gnuplot's standard error. The lines before it only quote the script. */
static int report_failure(int fd, int status, struct gn_err *err)
{
	char text[4096];
	const off_t end = lseek(fd, 0, SEEK_END), room = sizeof(text) - 1;
	ssize_t n = pread(fd, text, sizeof(text) - 1, GN_MAX(end - room, 0));

	text[n > 0 ? n : 0] = '\0';
	while (n > 0 && strchr(" \n", text[n - 1]))
		text[--n] = '\0';
	const char *line = strrchr(text, '\n');

	if (WIFSIGNALED(status))
		return gn_fail(err, -EIO, "gnuplot was killed by signal %d", WTERMSIG(status));
	return gn_fail(err, -EIO, "gnuplot failed: %s", line ? line + 1 : *text ? text : "no error message");
}

/**
 * run_gnuplot() - run gnuplot without a shell and without the user's configuration files.
 * @script: a file that becomes gnuplot's standard input; it is read from the start.
 * @out: a file that becomes gnuplot's standard output.
 *
 * Return: 0, -ENOENT if gnuplot is not installed, or -EIO with gnuplot's error message.
 */
static int run_gnuplot(int script, int out, struct gn_err *err)
{
	/* Use a file instead of a pipe, so that gnuplot never blocks on its standard error. */
	GN_CLEANUP(gn_close_p) int errors = memfd_create("gnuplot-stderr", MFD_CLOEXEC);
	const struct gn_spawn_options o = { .name = "gnuplot", .stdio = (int[]){ script, out, errors } };

	if (errors < 0 || lseek(script, 0, SEEK_SET) < 0)
		return gn_fail(err, -errno, "cannot start gnuplot: %m");
	const pid_t child = gn_spawn_program(&o, (const char *[]){ "gnuplot", "-d", NULL }, err);

	if (child == -ENOENT)
		return gn_fail(err, child, "gnuplot is not installed: install the package gnuplot-nox");
	if (child < 0)
		return child;
	const int status = gn_reap(child);

	if (status < 0)
		return gn_fail(err, status, "cannot wait for gnuplot: %s", strerror(-status));
	return status ? report_failure(errors, status, err) : 0;
}

/* ---- scripts ---- */

/* Write untrusted @text as a gnuplot string. Unless the text is plain words and numbers, it is written
 * entirely as octal escapes, so that gnuplot's parser never sees a quote, backquote or macro in it. */
static void write_string(FILE *f, const char *text)
{
	static const char plain[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789 .,:-";

	if (!text[strspn(text, plain)]) {
		fprintf(f, "'%s'", text);
		return;
	}
	/* Escape every byte, because gnuplot would read a plain digit as part of the escape before it. */
	fputc('"', f);
	for (; *text; text++)
		fprintf(f, "\\%03o", (unsigned char)*text);
	fputc('"', f);
}

enum { SVG, PNG, PDF, FORMATS };

static const struct gn_plot_format formats[FORMATS] = {
	[SVG] = { ".svg", 18, 12, { 0.120, 0.0165, 0.068, 0.0790 } },
	[PNG] = { ".png", 26, 17, { 0.096, 0.0128, 0.098, 0.0465 } },
	[PDF] = { ".pdf", 13, 8, { 0.096, 0.0128, 0.098, 0.0465 } },
};

const char *const gn_plot_palette[GN_PLOT_COLORS] = { "#0072b2", "#d55e00", "#009e73", "#cc79a7",
						      "#e69f00", "#56b4e9", "#000000", "#7f7f7f" };
const char gn_plot_dashes[] = "(10,4)";

static int choose_format(const char *path, const struct gn_plot_format **ret, struct gn_err *err)
{
	size_t n = strlen(path);

	*ret = NULL;
	if (!strcmp(path, "-"))
		return 0;
	for (size_t i = 0; i < FORMATS; i++)
		if (n > 4 && !strcasecmp(path + n - 4, formats[i].extension))
			*ret = &formats[i];
	if (*ret)
		return 0;
	return gn_fail(err, -EINVAL,
		       "cannot plot to %s: expected a file name ending in .svg, "
		       ".png or .pdf, or - for the terminal",
		       path);
}

static void set_terminal(const struct gn_plot_script *f, unsigned width, unsigned height)
{
	struct winsize w;

	if (f->format == &formats[SVG])
		fprintf(f->script,
			"set terminal svg noenhanced size %u,%u dynamic background 'white'"
			" font 'Helvetica,Arial,sans-serif,15' linewidth 1.2\n",
			width, height);
	else if (f->format == &formats[PNG])
		fprintf(f->script,
			"set terminal pngcairo noenhanced size %u,%u font 'sans,21' linewidth 2.2\n",
			2 * width, 2 * height);
	else if (f->format)
		fprintf(f->script,
			"set terminal pdfcairo noenhanced size %ucm,%ucm font 'sans,11' linewidth 1.5\n",
			width / 50, height / 50);
	else if (!ioctl(STDOUT_FILENO, TIOCGWINSZ, &w) && w.ws_col >= 40 && w.ws_row >= 12)
		fprintf(f->script, "set terminal dumb noenhanced size %u, %u\n", w.ws_col, w.ws_row - 2u);
	else
		fputs("set terminal dumb noenhanced size 80, 24\n", f->script);
}

int gn_plot_begin(struct gn_plot_script *ret, const char *path, unsigned width, unsigned height,
		  struct gn_err *err)
{
	struct gn_plot_script f = { .path = path };
	int r = choose_format(path, &f.format, err);

	if (r)
		return r;
	int script = memfd_create("gnuplot-script", MFD_CLOEXEC);

	f.script = script < 0 ? NULL : fdopen(script, "w");
	if (!f.script) {
		r = gn_fail(err, -errno, "cannot create the gnuplot script: %m");
		gn_close_p(&script);
		return r;
	}
	fputs("set encoding utf8\n", f.script);
	set_terminal(&f, width, height);
	*ret = f;
	return 0;
}

void gn_plot_done(struct gn_plot_script *f)
{
	if (f->script)
		fclose(f->script);
	f->script = NULL;
}

/* gnuplot escapes text for XML, but leaves "&#x" and "]]>" as they are, which makes the file invalid. */
static char *escape_for_svg(const char *text)
{
	char *escaped = gn_alloc(strlen(text) + 1, strlen("&#x26;")), *to = escaped;

	for (const char *c = text; *c; c++)
		if (!strncmp(c, "&#x", 3) || (c - text >= 2 && !strncmp(c - 2, "]]>", 3)))
			to += sprintf(to, "&#x%02x;", (unsigned char)*c);
		else
			*to++ = *c;
	*to = '\0';
	return escaped;
}

static char *drawable(const struct gn_plot_script *f, const char *text, size_t columns)
{
	GN_CLEANUP(gn_free_p) char *printable = gn_printable(text, columns);

	/* An SVG file is rendered with the fonts of the viewer's machine. */
	if (f->format == &formats[SVG])
		return escape_for_svg(printable);
	if (f->format)
		gn_plot_replace_missing_glyphs(printable);
	return gn_steal_ptr(&printable);
}

void gn_plot_string(const struct gn_plot_script *f, const char *text, size_t columns)
{
	GN_CLEANUP(gn_free_p) char *printable = drawable(f, text, columns);

	write_string(f->script, printable);
}

void gn_plot_legend(const struct gn_plot_script *f, const char *fmt, ...)
{
	struct gn_string s;
	va_list args;

	va_start(args, fmt);
	vfprintf(gn_string_begin(&s), fmt, args);
	va_end(args);
	GN_CLEANUP(gn_free_p) char *text = gn_string_finish(&s);

	fputs(" title ", f->script);
	gn_plot_string(f, text, SIZE_MAX);
}

void gn_plot_tic_label(const struct gn_plot_script *f, const char *text, size_t columns)
{
	/* gnuplot expands a label with a percent sign into a small buffer, and may cut a character in two. */
	enum { EXPANDED_MAX = 48 };
	GN_CLEANUP(gn_free_p) char *label = drawable(f, text, columns);
	char format[2 * EXPANDED_MAX + 1], *to = format;

	while (strchr(label, '%') && strlen(label) > EXPANDED_MAX) {
		free(label);
		columns = GN_MIN(columns - 1, (size_t)EXPANDED_MAX);
		label = drawable(f, text, columns);
	}
	if (!strchr(label, '%')) {
		write_string(f->script, label);
		return;
	}
	for (const char *c = label; *c; c++) {
		if (*c == '%')
			*to++ = '%';
		*to++ = *c;
	}
	*to = '\0';
	write_string(f->script, format);
}

void gn_plot_style(const struct gn_plot_script *f)
{
	if (!f->format)
		return;
	fputs("set tics nomirror out scale 0.6\n"
	      "set border 3 linewidth 0.8 linecolor rgb '#404040'\n"
	      "set grid linetype 1 linewidth 0.5 linecolor rgb '#e0e0e0'\n"
	      "set key Left reverse samplen 2.2 spacing 1.15 width 1\n"
	      "set rmargin 3\n",
	      f->script);
}

/* ---- output ---- */

static int copy(int from, off_t at, int to)
{
	char buffer[65536];
	ssize_t n;

	while ((n = pread(from, buffer, sizeof(buffer), at)) > 0) {
		const int r = gn_write_all(to, buffer, (size_t)n);

		if (r)
			return r;
		at += n;
	}
	return n < 0 ? -errno : 0;
}

static int write_file(const char *path, int figure, struct gn_err *err)
{
	struct gn_save file;
	int r = gn_save_begin(path, &file);

	if (!r)
		r = gn_save_end(&file, copy(figure, 0, file.fd));
	return r ? gn_fail(err, r, "cannot write the plot to %s: %s", path, strerror(-r)) : 0;
}

/* Print a text plot, without the form feed that gnuplot's "dumb" terminal writes first. */
static int show(int figure, struct gn_err *err)
{
	char first = '\0';

	if (pread(figure, &first, 1, 0) < 0)
		return gn_fail(err, -errno, "cannot read gnuplot's output: %m");
	fflush(stdout);
	int r = copy(figure, first == '\f', STDOUT_FILENO);

	return r ? gn_fail(err, r, "cannot write to standard output: %s", strerror(-r)) : 0;
}

int gn_plot_end(struct gn_plot_script *f, struct gn_err *err)
{
	GN_CLEANUP(gn_close_p) int figure = memfd_create("figure", MFD_CLOEXEC);

	if (figure < 0)
		return gn_fail(err, -errno, "cannot create a memory file for the plot: %m");
	if (fflush(f->script))
		return gn_fail(err, -errno, "cannot write the gnuplot script: %m");
	int r = run_gnuplot(fileno(f->script), figure, err);

	if (r)
		return r;
	return f->format ? write_file(f->path, figure, err) : show(figure, err);
}
