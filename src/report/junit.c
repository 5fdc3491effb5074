/* SPDX-License-Identifier: MIT */
#include "report/junit.h"

#include <string.h>

#include "util/printable.h"

static void write_xml(const char *text, FILE *out)
{
	while (text && *text) {
		const size_t n = gn_printable_length(text);

		if (strchr("<>&\"", *text))
			fprintf(out, "&#%d;", *text);
		else if (n && strncmp(text, "\xef\xbf\xbe", 3) && strncmp(text, "\xef\xbf\xbf", 3))
			fwrite(text, 1, n, out); /* XML forbids U+FFFE and U+FFFF */
		else
			fputc(*text == '\n' ? '\n' : '?', out);
		text += GN_MAX(n, 1u);
	}
}

void gn_junit_begin(struct gn_junit *j, const char *class_name)
{
	*j = (struct gn_junit){ .class_name = class_name };
	gn_string_begin(&j->cases);
}

static void add_case(struct gn_junit *j, const char *name, const char *tag, const char *message,
		     const char *detail)
{
	FILE *out = j->cases.f;

	j->tests++;
	fputs("  <testcase classname=\"", out);
	write_xml(j->class_name, out);
	fputs("\" name=\"", out);
	write_xml(name, out);
	fputs("\">", out);
	if (message) {
		fprintf(out, "<%s message=\"", tag);
		write_xml(message, out);
		fputs("\">", out);
		write_xml(detail, out);
		fprintf(out, "</%s>", tag);
	}
	fputs("</testcase>\n", out);
}

void gn_junit_add(struct gn_junit *j, const char *name, const char *failure, const char *error,
		  const char *detail)
{
	j->errors += error != NULL;
	j->failures += failure && !error;
	add_case(j, name, error ? "error" : "failure", error ?: failure, detail);
}

void gn_junit_skip(struct gn_junit *j, const char *name, const char *why)
{
	add_case(j, name, "skipped", why, NULL);
}

void gn_junit_finish(struct gn_junit *j, const char *name, gn_dur spent, const char *output, FILE *out)
{
	fprintf(out,
		"<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n"
		"<testsuite name=\"%s\" tests=\"%u\" failures=\"%u\" errors=\"%u\" time=\"%.3f\">\n%s  <system-out>",
		name, j->tests, j->failures, j->errors, (double)spent / GN_SEC, gn_string_finish(&j->cases));
	write_xml(output, out);
	fputs("</system-out>\n", out);
	if (j->warnings && *j->warnings) {
		fputs("  <system-err>", out);
		write_xml(j->warnings, out);
		fputs("</system-err>\n", out);
	}
	fputs("</testsuite>\n", out);
	free(j->cases.text);
}
