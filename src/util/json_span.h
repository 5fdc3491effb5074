/* SPDX-License-Identifier: MIT */
/* Finds values in JSON text (RFC 8259) without converting them. Unlike a parser that builds a tree, this
 * accepts numbers of any size and every string escape, and it leaves the text unchanged. */
#pragma once

#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>

/* The borrowed text of one valid JSON value. .text is NULL if there is no such value; all functions accept
 * that. */
struct gn_json_span {
	const char *text;
	size_t n;
};

/* Return the value that the @n bytes at @text consist of, or no value if they are not valid JSON. */
struct gn_json_span gn_json_span_of(const char *text, size_t n);

static inline bool gn_json_span_is_object(struct gn_json_span s)
{
	return s.text && *s.text == '{';
}

/* Advance @item, which starts as no value, to the next element of the array @s. For an object, the items are
 * its names and values in turn. Return: false after the last item, or if @s is neither. */
bool gn_json_span_next(struct gn_json_span s, struct gn_json_span *item);

/* Return whether @s is the string @text, written without escapes. */
bool gn_json_span_equals(struct gn_json_span s, const char *text);

/* Return the value of the last member called @name in @object. */
struct gn_json_span gn_json_span_member(struct gn_json_span object, const char *name);

/* Return the value of @s if it is an integer of at most 18 digits without a sign, otherwise 0. */
uint64_t gn_json_span_natural(struct gn_json_span s);

/* Print @s without the white space between its tokens. */
void gn_json_span_print(struct gn_json_span s, FILE *f);
