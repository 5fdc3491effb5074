/* SPDX-License-Identifier: MIT */
#include "util/pattern.h"

#define PCRE2_CODE_UNIT_WIDTH 8
#include <pcre2.h>
#include <string.h>

/* Lines are untrusted input. A match that would take more than a few milliseconds fails. */
enum { STEPS_MAX = 100000, STEPS_PER_BYTE = 4 };

/* The callout lets the group EVENT be set only at the wanted name. */
#define DIGITS "(?:(?C1)(?<EVENT>)|)[0-9]++"

static const struct placeholder {
	const char *text, *prefix, *expansion;
} by_name = { "$EVENT", GN_EVENT_NAME, "(?:" GN_EVENT_NAME DIGITS ")" },
  by_number = { "$NUMBER", "", "(?:(?<![0-9])" DIGITS ")" };

/* Ends the user's pattern, even in a quotation or a comment, and rejects a match without the wanted name. */
#define REQUIRE_NAME "\\E(?x)\n)(?(<EVENT>)|(*FAIL))"

struct gn_pattern {
	pcre2_code *code;
	pcre2_match_data *match_data;
	pcre2_match_context *limits;
	const struct placeholder *placeholder; /* NULL if the pattern has none */
	size_t wanted;			       /* offset of the number in the wanted name */
};

/* Replace each @placeholder, which may be NULL, with its expansion. Return: a string to free(). */
static char *expand(const char *text, const struct placeholder *placeholder)
{
	struct gn_string s;
	FILE *f = gn_string_begin(&s);

	for (const char *place; placeholder && (place = strstr(text, placeholder->text));
	     text = place + strlen(placeholder->text))
		fprintf(f, "%.*s%s", (int)(place - text), text, placeholder->expansion);
	fputs(text, f);
	return gn_string_finish(&s);
}

/* The error offset is omitted because it refers to the expanded pattern, which the user never sees. */
static int compile_error(int code, struct gn_err *err)
{
	PCRE2_UCHAR reason[128];

	pcre2_get_error_message(code, reason, sizeof(reason));
	return gn_fail(err, code == PCRE2_ERROR_NOMEMORY ? -ENOMEM : -EINVAL, "%s", (const char *)reason);
}

/* Return the length of the options such as (*UTF) that begin @text, which must stay at the start. */
static int options_length(const char *text)
{
	const char *p = text;

	while (!strncmp(p, "(*", 2)) {
		const size_t n = strspn(p + 2, "ABCDEFGHIJKLMNOPQRSTUVWXYZ_=0123456789");

		if (p[2 + n] != ')')
			break;
		p += n + 3;
	}
	return (int)(p - text);
}

static pcre2_code *compile(const char *text, int *ret_error)
{
	PCRE2_SIZE at;

	*ret_error = PCRE2_ERROR_NOMEMORY;
	return text ? pcre2_compile((PCRE2_SPTR)text, PCRE2_ZERO_TERMINATED, PCRE2_DUPNAMES, ret_error, &at,
				    NULL)
		    : NULL;
}

/* Compile the pattern by itself first, because the added group could hide a syntax error. */
static pcre2_code *compile_expanded(const char *text, const struct placeholder *placeholder, int *ret_error)
{
	GN_CLEANUP(gn_free_p) char *whole = expand(text, placeholder);
	pcre2_code *code = compile(whole, ret_error);

	if (!code || !placeholder)
		return code;
	const int n = options_length(whole);
	GN_CLEANUP(gn_free_p) char *wrapped = gn_format("%.*s(?:%s" REQUIRE_NAME, n, whole, whole + n);

	pcre2_code_free(code);
	return compile(wrapped, ret_error);
}

/* Return: 0 to go on, or 1 to backtrack. */
static int on_callout(pcre2_callout_block *block, void *context)
{
	const struct gn_pattern *p = context;

	return block->callout_number == 1 && block->current_position != p->wanted;
}

int gn_pattern_new(const char *text, struct gn_pattern **ret, struct gn_err *err)
{
	const bool named = strstr(text, by_name.text), numbered = strstr(text, by_number.text);
	const struct placeholder *placeholder = named ? &by_name : numbered ? &by_number : NULL;

	if (named && numbered)
		return gn_fail(err, -EINVAL, "it contains both $EVENT and $NUMBER; use only one of them");
	struct gn_pattern *p = gn_alloc(1, sizeof(*p));
	int code = PCRE2_ERROR_NOMEMORY;

	p->code = compile_expanded(text, placeholder, &code);
	if (!p->code) {
		gn_pattern_free(p);
		return compile_error(code, err);
	}
	p->match_data = pcre2_match_data_create_from_pattern(p->code, NULL);
	p->limits = pcre2_match_context_create(NULL);
	if (!p->match_data || !p->limits)
		gn_out_of_memory();
	pcre2_set_callout(p->limits, on_callout, p);
	p->placeholder = placeholder;
	*ret = p;
	return 0;
}

struct gn_pattern *gn_pattern_free(struct gn_pattern *p)
{
	if (!p)
		return NULL;
	pcre2_match_context_free(p->limits);
	pcre2_match_data_free(p->match_data);
	pcre2_code_free(p->code);
	free(p);
	return NULL;
}

const char *gn_pattern_name_prefix(const struct gn_pattern *p)
{
	return p && p->placeholder ? p->placeholder->prefix : GN_EVENT_NAME;
}

static bool is_digit(char c)
{
	return c >= '0' && c <= '9';
}

bool gn_event_name_next(const char *prefix, const struct gn_pattern_subject *s, struct gn_event_name *name)
{
	const size_t length = strlen(prefix);

	for (size_t at = name->end; at + length < s->n; at++) {
		uint64_t number = 0;
		size_t end = at + length;

		if (!is_digit(s->text[end]) || (end && is_digit(s->text[end - 1])) ||
		    strncasecmp(s->text + at, prefix, length))
			continue;
		for (; end < s->n && is_digit(s->text[end]) && number <= UINT32_MAX; end++)
			number = 10 * number + (uint64_t)(s->text[end] - '0');
		if (number && number <= UINT32_MAX) {
			*name = (struct gn_event_name){ at, end, (uint32_t)number };
			return true;
		}
	}
	return false;
}

/* Match the bytes of @s from the offset @start up to @end. */
static bool matches(struct gn_pattern *p, const struct gn_pattern_subject *s, size_t start, size_t end)
{
	const uint32_t options = (s->continued && !start ? PCRE2_NOTBOL : 0) |
				 (s->unfinished && end == s->n ? PCRE2_NOTEOL : 0);

	pcre2_set_match_limit(p->limits, (uint32_t)(STEPS_MAX + STEPS_PER_BYTE * (end - start)));
	return pcre2_match(p->code, (PCRE2_SPTR)s->text + start, end - start, 0, options, p->match_data,
			   p->limits) >= 0;
}

bool gn_pattern_can_match_later(struct gn_pattern *p, const struct gn_pattern_subject *s)
{
	uint32_t options = 0;

	pcre2_pattern_info(p->code, PCRE2_INFO_ALLOPTIONS, &options);
	pcre2_set_match_limit(p->limits, (uint32_t)(STEPS_MAX + STEPS_PER_BYTE * s->n));
	return !s->n || !(options & PCRE2_ANCHORED) ||
	       pcre2_match(p->code, (PCRE2_SPTR)s->text, s->n, 0, PCRE2_PARTIAL_SOFT, p->match_data,
			   p->limits) != PCRE2_ERROR_NOMATCH;
}

/* Match without the carriage returns and NUL bytes that surround the name. */
static bool reports_in_segment(struct gn_pattern *p, const struct gn_pattern_subject *s,
			       const struct gn_event_name *name)
{
	size_t start = name->start, end = name->end;

	while (start && s->text[start - 1] && s->text[start - 1] != '\r')
		start--;
	while (end < s->n && s->text[end] && s->text[end] != '\r')
		end++;
	p->wanted -= start;
	return end - start < s->n && matches(p, s, start, end);
}

static bool matches_line(struct gn_pattern *p, const struct gn_pattern_subject *s)
{
	return matches(p, s, 0, s->n) || (s->n && s->text[s->n - 1] == '\r' && matches(p, s, 0, s->n - 1));
}

bool gn_pattern_reports(struct gn_pattern *p, const struct gn_pattern_subject *s,
			const struct gn_event_name *name)
{
	p->wanted = name->start + strlen(gn_pattern_name_prefix(p));
	return matches_line(p, s) || reports_in_segment(p, s, name);
}

bool gn_pattern_find(struct gn_pattern *p, const struct gn_pattern_subject *s)
{
	for (struct gn_event_name name = { 0 };
	     p->placeholder && gn_event_name_next(p->placeholder->prefix, s, &name);)
		if (gn_pattern_reports(p, s, &name))
			return true;
	return !p->placeholder && matches_line(p, s);
}

uint32_t gn_pattern_groups(const struct gn_pattern *p)
{
	return pcre2_get_ovector_count(p->match_data) - 1;
}

bool gn_pattern_capture(const struct gn_pattern *p, const struct gn_pattern_subject *s, uint32_t group,
			struct gn_pattern_subject *ret)
{
	const PCRE2_SIZE *offsets = pcre2_get_ovector_pointer(p->match_data);

	if (group > gn_pattern_groups(p))
		return false;
	const PCRE2_SIZE start = offsets[2 * group], end = offsets[2 * group + 1];

	if (start > end || end > s->n) /* includes PCRE2_UNSET */
		return false;
	*ret = (struct gn_pattern_subject){ .text = s->text + start, .n = end - start };
	return true;
}
