/* SPDX-License-Identifier: MIT */
#include "report/html_template.h"

#include <string.h>

/* The compiler does not list the file of an .incbin directive as a dependency, so a compiler cache could
 * reuse an object with an old template. This generated header changes whenever the template does. */
#include <../build/page/digest.h>

/* The HTML template that the build bundles from src/report/web, with placeholders for the title and the
 * data. It is empty if the bundling tools were missing. */
__asm__(".section .rodata\n"
	".global gn_html_template\n"
	"gn_html_template:\n"
	".incbin \"" GN_PAGE "\"\n"
	".byte 0\n"
	".previous\n");
extern const char gn_html_template[];

static const char title_mark[] = "@TITLE@", data_mark[] = "@DATA@";

static void put_escaped(FILE *f, const char *text)
{
	for (; *text; text++) {
		if (strchr("<>&", *text))
			fprintf(f, "&#%d;", *text);
		else
			putc(*text, f);
	}
}

int gn_html_begin(FILE *f, const char *title, struct gn_err *err)
{
	const char *t = strstr(gn_html_template, title_mark), *d = strstr(gn_html_template, data_mark);

	if (!t || !d)
		return gn_fail(err, -ENOTSUP,
			       "this gossipnet was built without the HTML report; "
			       "install esbuild and node-d3, then rebuild");
	fwrite(gn_html_template, 1, (size_t)(t - gn_html_template), f);
	put_escaped(f, title);
	t += strlen(title_mark);
	fwrite(t, 1, (size_t)(d - t), f);
	return 0;
}

void gn_html_end(FILE *f)
{
	fputs(strstr(gn_html_template, data_mark) + strlen(data_mark), f);
}
