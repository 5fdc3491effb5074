/* SPDX-License-Identifier: MIT */
/* The mistakes of a topology, collected in any order and given out in order of place. */
#ifndef GN_CONFIG_MISTAKES_H
#define GN_CONFIG_MISTAKES_H

#include <stdbool.h>

#include "util/arena.h"
#include "util/err.h"

/* What is wrong with a file: any number of lines "FILE:LINE:COL: sentence", in order of place. */
struct gn_mistakes {
	char **lines; /* owned */
	size_t n, cap;
};

/* Free the lines; it is empty then. */
void gn_mistakes_done(struct gn_mistakes *f);

/* Where something is written. Line and column count from 1; line 0: the source has no lines (--set). */
struct gn_place {
	uint32_t source; /* number of a file or option in the report */
	uint32_t line, col;
};

struct gn_report {
	struct gn_arena texts;
	const char **sources;
	size_t n_sources, cap_sources;
	const char *sets_from, *root; /* as in struct gn_load_options */
	struct gn_mistake *mistakes;
	size_t n, cap;
	size_t dropped; /* mistakes beyond what is worth keeping */
	bool no_memory;
	size_t suggestions_left; /* candidates that may still be compared: suggesting must stay cheap */
};

/* Register a file or option as a source of places. Return: its number. */
uint32_t gn_report_source(struct gn_report *r, const char *name);

/* "FILE:LINE:COL", within a sentence. */
#define GN_PLACE_TEXT 256
const char *gn_place_text(const struct gn_report *r, struct gn_place at, char buf[GN_PLACE_TEXT]);

/* Note a mistake: a sentence without place and full stop. Beyond what is worth keeping it is counted. */
void gn_mistake_at(struct gn_report *r, struct gn_place at, const char *fmt, ...) GN_PRINTF(3, 4);

/**
 * gn_report_nearest() - gn_nearest() as a piece of a sentence.
 * @n: number of candidates that @next has, to keep the time for thousands of mistakes bounded.
 *
 * Return: ` (did you mean "x"?)` or "".
 */
const char *gn_report_nearest(struct gn_report *r, const char *word,
			      const char *(*next)(const void *, size_t), const void *ctx, size_t n);

/* Words of a sentence, with commas between them, as many as fit. */
struct gn_list {
	char text[600];
	size_t n; /* bytes */
};

/* Too much is cut off. */
void gn_list_add(struct gn_list *t, const char *word);

static inline bool gn_report_has_mistakes(const struct gn_report *r)
{
	return r->n > 0 || r->no_memory;
}

/* Move the mistakes, sorted and cut to a readable number, to @ret. Return: 0, -EINVAL (mistakes), -ENOMEM. */
int gn_report_give(struct gn_report *r, struct gn_mistakes *ret);
/* The same for one text that a person gave: the first of them as a sentence, without its place. */
int gn_report_give_first(struct gn_report *r, struct gn_err *err);
void gn_report_done(struct gn_report *r);

#endif
