/* SPDX-License-Identifier: MIT */
#include "config/diagnostics.h"

#include <stdarg.h>
#include <string.h>

#include "config/yaml.h"
#include "util/printable.h"

/* A message that occurs more than MAX_REPEATS_SHOWN times is shown once, with a count. */
enum { MAX_ERRORS_KEPT = 10000, MAX_ERRORS_SHOWN = 100, MAX_REPEATS_SHOWN = 5 };

struct gn_diag_entry {
	struct gn_location at;
	uint32_t number; /* sequence number, in order of discovery */
	const char *text;
	uint32_t repeats; /* number of identical messages that are not shown */
};

uint32_t gn_diag_add_source(struct gn_diagnostics *r, const char *name)
{
	*GN_APPEND(r->sources, r->n_sources, r->cap_sources) = gn_arena_copy(&r->texts, name, strlen(name));
	return (uint32_t)r->n_sources - 1;
}

const char *gn_location_text(const struct gn_diagnostics *r, struct gn_location at,
			     char buf[GN_LOCATION_TEXT])
{
	if (at.line)
		snprintf(buf, GN_LOCATION_TEXT, "%.200s:%u:%u", r->sources[at.source], at.line, at.col);
	else
		snprintf(buf, GN_LOCATION_TEXT, "%.200s", r->sources[at.source]);
	return buf;
}

void gn_diag_error(struct gn_diagnostics *r, struct gn_location at, const char *fmt, ...)
{
	char text[1024];
	va_list ap;

	if (r->n >= MAX_ERRORS_KEPT) {
		r->dropped++;
		return;
	}
	va_start(ap, fmt);
	vsnprintf(text, sizeof(text), fmt, ap);
	va_end(ap);
	const struct gn_diag_entry entry = { at, (uint32_t)r->n, gn_arena_copy(&r->texts, text, strlen(text)),
					     0 };

	*GN_APPEND(r->errors, r->n, r->cap) = entry;
}

enum { WARNINGS_MAX = 20 };

void gn_yaml_warn(struct gn_yaml_reader *r, struct gn_location at, const char *fmt, ...)
{
	char text[1024], place[GN_LOCATION_TEXT];
	va_list ap;

	if (r->n_warnings > WARNINGS_MAX)
		return;
	va_start(ap, fmt);
	vsnprintf(text, sizeof(text), fmt, ap);
	va_end(ap);
	if (r->n_warnings == WARNINGS_MAX)
		snprintf(text, sizeof(text), "further warnings are not shown; resolve those above first");
	GN_CLEANUP(gn_free_p) char *raw = gn_format("%s: %s", gn_location_text(r->diag, at, place), text);
	GN_CLEANUP(gn_free_p) char *escaped = gn_escape(raw, "");

	if (!r->warnings)
		r->warnings = gn_arena_alloc(r->arena, (WARNINGS_MAX + 1) * sizeof(*r->warnings));
	r->warnings[r->n_warnings++] = gn_arena_format(r->arena, "%s", escaped);
}

const char *gn_diag_suggest(struct gn_diagnostics *r, const char *word,
			    const char *(*next)(const void *, size_t), const void *ctx, size_t n)
{
	/* A one-letter word is within one edit of too many candidates. */
	if (r->suggestions_left < n || strlen(word) < 2)
		return "";
	r->suggestions_left -= n;
	const char *nearest = gn_nearest(word, next, ctx);

	return nearest ? gn_arena_format(&r->texts, " (did you mean \"%s\"?)", nearest) : "";
}

struct word_array {
	const char *first;
	size_t n, stride;
};

static const char *array_word(const void *array, size_t i)
{
	const struct word_array *a = array;

	return i < a->n ? *(const char *const *)(const void *)(a->first + i * a->stride) : NULL;
}

const char *gn_diag_suggest_among(struct gn_diagnostics *r, const char *word, const char *const *first,
				  size_t n, size_t stride)
{
	return gn_diag_suggest(r, word, array_word, &(struct word_array){ (const char *)first, n, stride },
			       n);
}

void gn_word_list_add(struct gn_word_list *t, const char *word)
{
	int n = snprintf(t->text + t->n, sizeof(t->text) - t->n, "%s%s", t->n ? ", " : "", word);

	t->n = GN_MIN(t->n + (size_t)n, sizeof(t->text) - 1);
}

static int compare_locations(const void *pa, const void *pb)
{
	const struct gn_diag_entry *a = pa, *b = pb;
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
	const struct gn_diag_entry *a = pa, *b = pb;
	const int order = strcmp(a->text, b->text);

	return order ? order : compare_locations(pa, pb);
}

/* Collapse each large group of identical messages into its first one. Return: the number of errors left. */
static size_t merge_repeated(struct gn_diag_entry *m, size_t n)
{
	size_t left = 0;

	qsort(m, n, sizeof(*m), compare_texts);
	for (size_t i = 0, equal; i < n; i += equal) {
		for (equal = 1; i + equal < n && !strcmp(m[i].text, m[i + equal].text);)
			equal++;
		if (equal > MAX_REPEATS_SHOWN) {
			m[left] = m[i];
			m[left++].repeats = (uint32_t)equal - 1;
		} else {
			memmove(m + left, m + i, equal * sizeof(*m));
			left += equal;
		}
	}
	qsort(m, left, sizeof(*m), compare_locations);
	return left;
}

void gn_diag_lines_add(struct gn_diag_lines *f, char *line)
{
	*GN_APPEND(f->lines, f->n, f->cap) = line;
}

static char *format_error(const struct gn_diagnostics *r, const struct gn_diag_entry *f)
{
	const char *source = f->at.source < r->n_sources ? r->sources[f->at.source] : "?";
	char repeats[40] = "";

	if (f->repeats)
		snprintf(repeats, sizeof(repeats), " (and %u more like this)", f->repeats);
	GN_CLEANUP(gn_free_p)
	char *line = f->at.line ? gn_format("%s:%u:%u: %s%s", source, f->at.line, f->at.col, f->text, repeats)
				: gn_format("%s: %s%s", source, f->text, repeats);

	return gn_has_control(line) ? gn_escape(line, "") : gn_steal_ptr(&line);
}

int gn_diag_format(struct gn_diagnostics *r, struct gn_diag_lines *ret)
{
	if (r->no_memory)
		return -ENOMEM;
	if (!r->n)
		return 0;
	r->n = merge_repeated(r->errors, r->n);
	const size_t shown = GN_MIN(r->n, (size_t)MAX_ERRORS_SHOWN), hidden = r->n - shown + r->dropped;

	for (size_t i = 0; i < shown; i++)
		gn_diag_lines_add(ret, format_error(r, &r->errors[i]));
	if (hidden)
		gn_diag_lines_add(ret, gn_format("%s: %zu more errors are not shown", r->sources[0], hidden));
	return -EINVAL;
}

void gn_diag_done(struct gn_diagnostics *r)
{
	gn_arena_done(&r->texts);
	free(r->sources);
	free(r->errors);
	*r = (struct gn_diagnostics){ 0 };
}

void gn_diag_lines_done(struct gn_diag_lines *f)
{
	for (size_t i = 0; i < f->n; i++)
		free(f->lines[i]);
	free(f->lines);
	*f = (struct gn_diag_lines){ 0 };
}

int gn_diag_first_error(struct gn_diagnostics *diag, struct gn_err *err)
{
	struct gn_diag_lines errors = { 0 };
	int r = gn_diag_format(diag, &errors);

	if (r == -EINVAL)
		gn_fail(err, r, "%s", strstr(errors.lines[0], ": ") + 2);
	gn_diag_lines_done(&errors);
	return r;
}
