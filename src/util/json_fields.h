/* SPDX-License-Identifier: MIT */
/* Lenient accessors for fields of untrusted JSON objects: a field that is missing or has the wrong type
 * reads as "", 0 or false. Also builders for small documents, which cannot fail. */
#pragma once

#include <jansson.h>
#include <stdbool.h>

#include "util/alloc.h"

static inline const char *gn_json_get_str(const json_t *object, const char *key)
{
	const char *text = json_string_value(json_object_get(object, key));

	return text ? text : "";
}

static inline json_int_t gn_json_get_int(const json_t *object, const char *key)
{
	return json_integer_value(json_object_get(object, key));
}

static inline bool gn_json_get_bool(const json_t *object, const char *key)
{
	return json_is_true(json_object_get(object, key));
}

/* Add @value, which the container then owns, under @key or, if @key is NULL, as the last element. Like the
 * functions of util/alloc.h, this ends the process if memory has run out, which a NULL @value also means. */
static inline void gn_json_add(json_t *container, const char *key, json_t *value)
{
	if (key ? json_object_set_new_nocheck(container, key, value)
		: json_array_append_new(container, value))
		gn_out_of_memory();
}
