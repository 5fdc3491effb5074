/* SPDX-License-Identifier: MIT */
#include "config/mistakes.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

/* What is said more than EQUAL_SHOWN times is shown once, with a count. */
enum { MISTAKES_KEPT = 10000, MISTAKES_SHOWN = 100, EQUAL_SHOWN = 5 };

struct gn_mistake {
	struct gn_place at;
	uint32_t number; /* in order of discovery */
	const char *text;
	uint32_t others; /* that say the same and are not shown */
};

uint32_t gn_report_source(struct gn_report *r, const char *name)
{
	const char *copy = gn_arena_copy(&r->texts, name, strlen(name));

	if (!copy || gn_grow(&r->sources, r->n_sources, &r->cap_sources, sizeof(*r->sources))) {
		r->no_memory = true;
		return 0;
	}
	r->sources[r->n_sources] = copy;
	return (uint32_t)r->n_sources++;
}

const char *gn_place_text(const struct gn_report *r, struct gn_place at, char buf[GN_PLACE_TEXT])
{
	if (at.line)
		snprintf(buf, GN_PLACE_TEXT, "%.200s:%u:%u", r->sources[at.source], at.line, at.col);
	else
		snprintf(buf, GN_PLACE_TEXT, "%.200s", r->sources[at.source]);
	return buf;
}

void gn_mistake_at(struct gn_report *r, struct gn_place at, const char *fmt, ...)
{
	char text[1024];
	va_list ap;

	if (r->n >= MISTAKES_KEPT) {
		r->dropped++;
		return;
	}
	va_start(ap, fmt);
	vsnprintf(text, sizeof(text), fmt, ap);
	va_end(ap);
	const char *copy = gn_arena_copy(&r->texts, text, strlen(text));

	if (!copy || gn_grow(&r->mistakes, r->n, &r->cap, sizeof(*r->mistakes))) {
		r->no_memory = true;
		return;
	}
	r->mistakes[r->n] = (struct gn_mistake){ .at = at, .number = (uint32_t)r->n, .text = copy };
	r->n++;
}

const char *gn_report_nearest(struct gn_report *r, const char *word,
			      const char *(*next)(const void *, size_t), const void *ctx, size_t n)
{
	/* Of one letter, everything is one change away. */
	if (r->suggestions_left < n || strlen(word) < 2)
		return "";
	r->suggestions_left -= n;
	const char *nearest = gn_nearest(word, next, ctx);
	const char *text = nearest ? gn_arena_format(&r->texts, " (did you mean \"%s\"?)", nearest) : "";

	if (!text)
		r->no_memory = true;
	return text ? text : "";
}

void gn_list_add(struct gn_list *t, const char *word)
{
	int n = snprintf(t->text + t->n, sizeof(t->text) - t->n, "%s%s", t->n ? ", " : "", word);

	t->n = GN_MIN(t->n + (size_t)n, sizeof(t->text) - 1);
}

static int compare_places(const void *pa, const void *pb)
{
	const struct gn_mistake *a = pa, *b = pb;
	const uint32_t ka[] = { a->at.source, a->at.line, a->at.col, a->number };
	const uint32_t kb[] = { b->at.source, b->at.line, b->at.col, b->number };

	for (size_t i = 0; i < GN_ARRAY_LEN(ka); i++) {
		if (ka[i] != kb[i])
			return ka[i] < kb[i] ? -1 : 1;
	}
	return 0;
}

static int compare_texts(const void *pa, const void *pb)
{
	const struct gn_mistake *a = pa, *b = pb;
	const int order = strcmp(a->text, b->text);

	return order ? order : compare_places(pa, pb);
}

/* Of many equal ones the first stays. Return: how many there are left. */
static size_t join_equal(struct gn_mistake *m, size_t n)
{
	size_t left = 0;

	qsort(m, n, sizeof(*m), compare_texts);
	for (size_t i = 0, equal; i < n; i += equal) {
		for (equal = 1; i + equal < n && !strcmp(m[i].text, m[i + equal].text);)
			equal++;
		if (equal > EQUAL_SHOWN) {
			m[left] = m[i];
			m[left++].others = (uint32_t)equal - 1;
		} else {
			memmove(m + left, m + i, equal * sizeof(*m));
			left += equal;
		}
	}
	qsort(m, left, sizeof(*m), compare_places);
	return left;
}

static int add_line(struct gn_mistakes *f, char *line)
{
	if (!line || gn_grow(&f->lines, f->n, &f->cap, sizeof(*f->lines))) {
		free(line);
		return -ENOMEM;
	}
	f->lines[f->n++] = line;
	return 0;
}

static char *mistake_line(const struct gn_report *r, const struct gn_mistake *f)
{
	const char *source = f->at.source < r->n_sources ? r->sources[f->at.source] : "?";
	char others[40] = "";

	if (f->others)
		snprintf(others, sizeof(others), " (and %u more like this)", f->others);
	if (!f->at.line)
		return gn_format("%s: %s%s", source, f->text, others);
	return gn_format("%s:%u:%u: %s%s", source, f->at.line, f->at.col, f->text, others);
}

int gn_report_give(struct gn_report *r, struct gn_mistakes *ret)
{
	if (r->no_memory)
		return -ENOMEM;
	if (!r->n)
		return 0;
	r->n = join_equal(r->mistakes, r->n);
	const size_t shown = GN_MIN(r->n, (size_t)MISTAKES_SHOWN), hidden = r->n - shown + r->dropped;

	for (size_t i = 0; i < shown; i++) {
		if (add_line(ret, mistake_line(r, &r->mistakes[i])))
			return -ENOMEM;
	}
	if (hidden && add_line(ret, gn_format("%s: and %zu more mistakes", r->sources[0], hidden)))
		return -ENOMEM;
	return -EINVAL;
}

void gn_report_done(struct gn_report *r)
{
	gn_arena_done(&r->texts);
	free(r->sources);
	free(r->mistakes);
	*r = (struct gn_report){ 0 };
}

void gn_mistakes_done(struct gn_mistakes *f)
{
	for (size_t i = 0; i < f->n; i++)
		free(f->lines[i]);
	free(f->lines);
	*f = (struct gn_mistakes){ 0 };
}

int gn_report_give_first(struct gn_report *report, struct gn_err *err)
{
	struct gn_mistakes mistakes = { 0 };
	int r = gn_report_give(report, &mistakes);

	if (r == -EINVAL)
		gn_fail(err, r, "%s", strstr(mistakes.lines[0], ": ") + 2);
	gn_mistakes_done(&mistakes);
	return r;
}
