/* SPDX-License-Identifier: MIT */
/* JSON on its way out, piece by piece. Whatever somebody's text holds, it is one string, also within a page:
 * no tag, no end of a script, no broken UTF-8. */
#ifndef GN_VIEW_JSON_H
#define GN_VIEW_JSON_H

#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>

struct gn_json {
	FILE *f;    /* borrowed */
	bool more;  /* something stands before what comes next */
	bool alone; /* it is a file of its own, in no page: < > & stay, and a line break is \n */
};

/* In an object each value has its key; in an array the key is NULL. */
void gn_json_open(struct gn_json *j, const char *key, char bracket);	 /* '{' or '[' */
void gn_json_close(struct gn_json *j, char bracket);			 /* '}' or ']' */
void gn_json_text(struct gn_json *j, const char *key, const char *text); /* NULL: null */
void gn_json_integer(struct gn_json *j, const char *key, int64_t value);
void gn_json_real(struct gn_json *j, const char *key, double value); /* what is not finite: null */
void gn_json_bool(struct gn_json *j, const char *key, bool value);
void gn_json_null(struct gn_json *j, const char *key);

/* A table, as an object: its columns' names, with a blank between two, then its rows, each an array. */
void gn_json_open_table(struct gn_json *j, const char *key, const char *columns);
void gn_json_close_table(struct gn_json *j);

#endif
