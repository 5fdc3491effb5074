/* SPDX-License-Identifier: MIT */
/* The text form of the values that clients write: generates it, extracts it from a reply in lines, RESP or
 * JSON or by a pattern, and says when such a reading is doubtful. */
#include "live/features/clients/process/values.h"

#include <ctype.h>
#include <inttypes.h>
#include <string.h>

#include "config/units.h"
#include "util/base64.h"
#include "util/json_span.h"
#include "util/pattern.h"

#define SPACE	      " \t\r\n"
#define NUMBERS	      UINT64_C(1000000000) /* per instance */
#define SHAPE	      "gn0000x000000000"
#define BASE64_PREFIX "Z24w" /* "gn0" */

enum { FOREIGN_MAX = 40 }; /* bytes that are kept of a value that no client wrote */

/* ---- our values ---- */

static void format_id(uint64_t id, char ret[GN_VALUE_TEXT_SIZE])
{
	snprintf(ret, GN_VALUE_TEXT_SIZE, "gn%04ux%09u", (unsigned)(id / NUMBERS % 10000),
		 (unsigned)(id % NUMBERS));
}

void gn_client_value(uint32_t instance, uint32_t number, char ret[GN_VALUE_TEXT_SIZE])
{
	format_id((instance + 1) * NUMBERS + number % NUMBERS, ret);
}

uint64_t gn_value_id(const char *text, size_t n)
{
	uint64_t id = 0;

	if (n != strlen(SHAPE))
		return 0;
	for (size_t i = 0; i < n; i++) {
		if (SHAPE[i] == '0' ? !isdigit((unsigned char)text[i]) : text[i] != SHAPE[i])
			return 0;
		id = SHAPE[i] == '0' ? 10 * id + (uint64_t)(text[i] - '0') : id;
	}
	return id < NUMBERS ? 0 : id;
}

/* Return whether a $VALUE that @r lacks occurs anywhere in @reply. */
static bool has_overlooked(const struct gn_reading *r, const char *reply, size_t n)
{
	for (size_t i = 0; i + strlen(SHAPE) <= n; i++) {
		const uint64_t id = reply[i] == *SHAPE ? gn_value_id(reply + i, strlen(SHAPE)) : 0;

		if (id && !gn_reading_contains(r, id))
			return true;
	}
	return !r->n_ids && memmem(reply, n, BASE64_PREFIX, strlen(BASE64_PREFIX));
}

/* ---- collecting values ---- */

struct parser {
	const struct gn_reading_options *o;
	struct gn_reading *r;
	bool undecodable;
};

static void append(struct gn_reading *r, const char *text)
{
	r->too_long |= !gn_buffer_add(&r->text, text, strlen(text), GN_READING_MAX);
}

static void begin_element(struct gn_reading *r)
{
	append(r, r->text.n > strlen("[") ? "," : "");
}

/* The stored form needs no escapes in JSON, and is safe to print. */
static void add_foreign(struct parser *p, const char *value, size_t n, uint64_t hash)
{
	const char *const quote = p->o->is_set ? "\"" : "";
	char part[24];

	p->r->n_foreign++;
	begin_element(p->r);
	append(p->r, quote);
	for (size_t i = 0; i < n && i < FOREIGN_MAX; i++) {
		const unsigned char c = (unsigned char)value[i];

		snprintf(part, sizeof(part), c < ' ' || c > '~' || strchr("\"\\%", c) ? "%%%02X" : "%c", c);
		append(p->r, part);
	}
	snprintf(part, sizeof(part), "...%016" PRIx64, hash);
	append(p->r, n > FOREIGN_MAX ? part : "");
	append(p->r, quote);
}

/* FNV-1a alone is too regular for a sum to tell two sets apart. */
static uint64_t hash_value(const char *value, size_t n)
{
	const uint64_t hash = gn_hash_bytes(GN_HASH_START, value, n);

	return gn_hash_bytes(GN_HASH_START, &hash, sizeof(hash));
}

static void add_value(struct parser *p, const char *value, size_t n)
{
	GN_CLEANUP(gn_free_p) char *decoded = p->o->read->base64 ? gn_strndup(value, n) : NULL;
	struct gn_reading *r = p->r;

	if (decoded) {
		const ssize_t length = gn_bytes_from_base64(decoded, decoded);

		p->undecodable |= length < 0;
		value = decoded;
		n = length < 0 ? 0 : (size_t)length;
	}
	if (!n) {
		r->says_none = true;
		return;
	}
	const uint64_t id = gn_value_id(value, n), hash = hash_value(value, n);

	r->hash += hash;
	if (!id)
		add_foreign(p, value, n, hash);
	else if (gn_grow(&r->ids, r->n_ids, &r->cap_ids, sizeof(*r->ids)))
		r->too_long = true;
	else
		r->ids[r->n_ids++] = id;
}

static int compare_ids(const void *a, const void *b)
{
	const uint64_t x = *(const uint64_t *)a, y = *(const uint64_t *)b;

	return (x > y) - (x < y);
}

/* Append the values that have IDs to the text, where the others already are. */
static void append_ids(struct gn_reading *r, bool is_set)
{
	char first[GN_VALUE_TEXT_SIZE], last[GN_VALUE_TEXT_SIZE], element[2 * GN_VALUE_TEXT_SIZE + 8];

	if (r->n_ids)
		qsort(r->ids, r->n_ids, sizeof(*r->ids), compare_ids);
	for (size_t i = 0, k; i < r->n_ids; i = k + 1) {
		for (k = i; k + 1 < r->n_ids && r->ids[k + 1] == r->ids[k] + 1 && r->ids[k + 1] % NUMBERS;)
			k++;
		format_id(r->ids[i], first);
		format_id(r->ids[k], last);
		if (k > i)
			snprintf(element, sizeof(element), "[\"%s\",\"%s\"]", first, last);
		else
			snprintf(element, sizeof(element), is_set ? "\"%s\"" : "%s", first);
		begin_element(r);
		append(r, element);
	}
}

/* ---- the forms of a reply ---- */

static void take_lines(struct parser *p, const char *at, const char *end)
{
	for (const char *next; at < end; at = next) {
		const char *stop = memchr(at, '\n', (size_t)(end - at));

		next = stop ? stop + 1 : end;
		for (stop = next; stop > at && isspace((unsigned char)stop[-1]);)
			stop--;
		add_value(p, at, (size_t)(stop - at));
	}
}

/* Take the strings and numbers of a reply in the protocol of Redis. */
static void take_resp(struct parser *p, const char *at, const char *end)
{
	for (const char *next; at < end && (next = memchr(at, '\n', (size_t)(end - at))); at = next) {
		const size_t n = strtoul(at + 1, NULL, 10);

		next++;
		if (*at == '$' && at[1] != '-' && n + strlen("\r\n") <= (size_t)(end - next) &&
		    n < INT32_MAX) {
			add_value(p, next, n);
			next += n + strlen("\r\n");
		} else if (*at == '+' || *at == ':') {
			take_lines(p, at + 1, next);
		} else {
			p->r->says_none = true;
		}
	}
}

struct gn_pattern *gn_reply_pattern(const char *text, const struct gn_named_text *variables)
{
	GN_CLEANUP(gn_free_p) char *expanded = gn_template_expand(text, variables);
	struct gn_pattern *pattern = NULL;

	gn_pattern_new(expanded, &pattern, NULL);
	return pattern;
}

static void take_matches(struct parser *p, const char *reply, size_t n)
{
	struct gn_pattern *pattern = gn_reply_pattern(p->o->read->pattern, p->o->variables);
	struct gn_pattern_subject rest = { .text = reply, .n = n }, match, value;

	while (pattern && gn_pattern_find(pattern, &rest) && gn_pattern_capture(pattern, &rest, 0, &match)) {
		const char *next = match.text + GN_MAX(match.n, (size_t)1);

		if (gn_pattern_capture(pattern, &rest, gn_pattern_groups(pattern) > 0, &value) && value.n)
			add_value(p, value.text, value.n);
		else
			p->r->says_none |= match.n > 0;
		if (!p->o->is_set || next >= reply + n)
			break;
		rest = (struct gn_pattern_subject){ next, (size_t)(reply + n - next),
						    .continued = next[-1] != '\n' };
	}
	gn_pattern_free(pattern);
}

/* Return the member or element of @s that the @n bytes of a JSON pointer's @token name (RFC 6901). */
static struct gn_json_span child_of(struct gn_json_span s, const char *token, size_t n)
{
	GN_CLEANUP(gn_free_p) char *name = gn_alloc(n + 1, 1);
	struct gn_json_span item = { 0 };
	uint64_t index;

	for (size_t i = 0, k = 0; i < n; i++)
		name[k++] = token[i] != '~' ? token[i] : token[++i] == '1' ? '/' : '~';
	if (gn_json_span_is_object(s) || !gn_parse_u64(name, &index))
		return gn_json_span_member(s, name);
	while (gn_json_span_next(s, &item))
		if (!index--)
			return item;
	return (struct gn_json_span){ 0 };
}

static void take_json(struct parser *p, struct gn_json_span s, const char *pointer)
{
	const size_t n = *pointer ? strcspn(pointer + 1, "/") : 0;
	struct gn_json_span item = { 0 };

	if (!s.text)
		return;
	if (*s.text == 'n' || (*s.text == '[' && !gn_json_span_next(s, &(struct gn_json_span){ 0 })))
		p->r->says_none = true;
	else if (!*pointer && *s.text == '"')
		add_value(p, s.text + 1, s.n - 2);
	else if (!*pointer)
		add_value(p, s.text, s.n);
	else if (n != 1 || pointer[1] != '*')
		take_json(p, child_of(s, pointer + 1, n), pointer + 1 + n);
	else
		while (*s.text == '[' && gn_json_span_next(s, &item))
			take_json(p, item, pointer + 2);
}

/* Return whether @reply is blank, or is how JSON or Redis says "nothing". */
static bool is_plainly_empty(const char *reply, size_t n)
{
	static const char *const words[] = { "", "null", "[]", "{}", "$-1", "*-1", "*0", "~0", "_" };
	const size_t start = strspn(reply, SPACE), length = strcspn(reply + start, SPACE);

	if (start + length + strspn(reply + start + length, SPACE) != n)
		return false;
	for (size_t i = 0; i < GN_ARRAY_LEN(words); i++)
		if (strlen(words[i]) == length && !memcmp(words[i], reply + start, length))
			return true;
	return false;
}

/* ---- readings ---- */

/* Return why the values that were taken from @reply may not be what the service meant, or NULL. */
static const char *doubt_about(const struct parser *p, const char *reply, size_t n)
{
	const struct gn_operation_plan *read = p->o->read;
	const size_t found = p->r->n_ids + p->r->n_foreign;
	const bool is_untried = !p->r->n_ids && !p->o->is_proven;
	const bool selects_key =
		gn_template_uses(read->pointer, "KEY") || gn_template_uses(read->pattern, "KEY");

	if (p->r->too_long)
		return "a reply has too many scattered values to store; lower the rate";
	if (p->undecodable)
		return "a value is not base64; check \"value\" in read";
	if ((is_untried || (p->o->is_set && !p->r->n_foreign)) && !selects_key &&
	    has_overlooked(p->r, reply, n))
		return "a reply has a written value that read does not extract; check \"value\" and \"decode\"";
	if (found > 1 && !p->o->is_set)
		return "a reply has several values for one register; select one with \"value\" in read";
	if (!found && !p->r->says_none && !read->exchange.expect)
		return "a reply without a value may be an error; let \"expect\" in read match all valid replies";
	return NULL;
}

enum gn_reading_result gn_reading_parse(const struct gn_reading_options *o, const char *reply, size_t n,
					struct gn_reading *ret, const char **ret_why)
{
	struct parser p = { .o = o, .r = ret };

	append(ret, o->is_set ? "[" : "");
	if (is_plainly_empty(reply, n)) {
		ret->says_none = true;
	} else if (o->read->pointer) {
		GN_CLEANUP(gn_free_p) char *pointer = gn_template_expand(o->read->pointer, o->variables);
		const struct gn_json_span document = gn_json_span_of(reply, n);

		*ret_why = "the reply is not JSON";
		if (!document.text)
			return GN_READING_MALFORMED;
		take_json(&p, document, pointer);
	} else if (o->read->pattern) {
		take_matches(&p, reply, n);
	} else {
		(o->read->exchange.resp ? take_resp : take_lines)(&p, reply, reply + n);
	}
	append_ids(ret, o->is_set);
	append(ret, o->is_set ? "]" : "");
	*ret_why = doubt_about(&p, reply, n);
	return *ret_why ? GN_READING_DOUBTFUL : GN_READING_VALID;
}

void gn_reading_done(struct gn_reading *r)
{
	free(r->ids);
	gn_buffer_done(&r->text);
}

bool gn_reading_contains(const struct gn_reading *r, uint64_t id)
{
	return r->n_ids && bsearch(&id, r->ids, r->n_ids, sizeof(id), compare_ids);
}
