/* SPDX-License-Identifier: MIT */
#include "live/features/behavior/assertion.h"

#include <jansson.h>
#include <string.h>

#include "util/json_span.h"
#include "util/printable.h"

/* The Go SDK violates this assertion itself if it could not link the library of the Antithesis platform. */
#define SDK_BUILD_CHECK "Go application under test compiled with CGO enabled"

/* Copy a string without its quotes and escapes, and any other value as it is. */
static void copy_member(struct gn_json_span object, const char *name, char *ret, size_t size)
{
	const struct gn_json_span s = gn_json_span_member(object, name);
	json_t *string = s.text && *s.text == '"' ? json_loadb(s.text, s.n, JSON_DECODE_ANY, NULL) : NULL;

	if (string)
		snprintf(ret, size, "%s", json_string_value(string));
	else if (s.text && *s.text != 'n')
		memcpy(ret, s.text, GN_MIN(s.n, size - 1));
	json_decref(string);
	gn_make_printable(ret);
}

/* Return 0 or 1; or -1 if the member is not a Boolean. */
static int flag(struct gn_json_span object, const char *name, int if_absent)
{
	const char *text = gn_json_span_member(object, name).text;

	return !text ? if_absent : *text == 't' ? 1 : *text == 'f' ? 0 : -1;
}

int gn_assertion_parse(const char *line, size_t n, struct gn_assertion *ret)
{
	const struct gn_json_span all = gn_json_span_of(line, n);
	const struct gn_json_span a = gn_json_span_member(all, "antithesis_assert");
	const struct gn_json_span type = gn_json_span_member(a, "assert_type");
	const struct gn_json_span place = gn_json_span_member(a, "location");
	const bool is_always = gn_json_span_equals(type, "always");
	const bool is_reach = gn_json_span_equals(type, "reachability");
	const int hit = flag(a, "hit", 1), must_hit = flag(a, "must_hit", 1);
	const int condition = flag(a, "condition", is_reach || !hit ? hit && must_hit : -1);
	char file[190] = "", number[11] = "";

	if (!a.text)
		return gn_json_span_is_object(all) && !gn_json_span_member(all, "assert_type").text ? 0
												    : -EINVAL;
	if (hit < 0 || must_hit < 0 || condition < 0 ||
	    !(is_always || is_reach || gn_json_span_equals(type, "sometimes")))
		return -EINVAL;
	*ret = (struct gn_assertion){ .kind = is_always	 ? (must_hit ? "always" : "always-or-unreachable")
					      : is_reach ? (must_hit ? "reachable" : "unreachable")
							 : "sometimes",
				      .hit = hit,
				      .condition = condition,
				      .is_violated =
					      hit && (is_always ? !condition : is_reach && !must_hit) };
	copy_member(a, "message", ret->message, sizeof(ret->message));
	copy_member(a, "details", ret->details, sizeof(ret->details));
	copy_member(place, "file", file, sizeof(file));
	copy_member(place, "begin_line", number, sizeof(number));
	if (*file)
		snprintf(ret->location, sizeof(ret->location), "%s%s%s", file, *number ? ":" : "", number);
	return strcmp(ret->message, SDK_BUILD_CHECK) != 0;
}
