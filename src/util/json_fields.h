/* SPDX-License-Identifier: MIT */
/* Fields of JSON objects that come from elsewhere: what is absent, or of another type, is empty. */
#ifndef GN_UTIL_JSON_FIELDS_H
#define GN_UTIL_JSON_FIELDS_H

#include <jansson.h>
#include <stdbool.h>

static inline const char *gn_text_at(const json_t *object, const char *key)
{
	const char *text = json_string_value(json_object_get(object, key));

	return text ? text : "";
}

static inline json_int_t gn_integer_at(const json_t *object, const char *key)
{
	return json_integer_value(json_object_get(object, key));
}

static inline bool gn_true_at(const json_t *object, const char *key)
{
	return json_is_true(json_object_get(object, key));
}

#endif
