/* SPDX-License-Identifier: MIT */
/* The diagnostics for an input file, such as a topology: collects errors and warnings, suggests spellings for
 * them, and formats the errors in the order of their source locations. */
#pragma once

#include "util/arena.h"
#include "util/err.h"

/* A list of formatted diagnostics, each "FILE:LINE:COL: message", sorted by location. */
struct gn_diag_lines {
	char **lines; /* heap-allocated, owned by the list */
	size_t n, cap;
};

/* Append the heap-allocated diagnostic message @line to the list @f, which takes ownership of it. */
void gn_diag_lines_add(struct gn_diag_lines *f, char *line);

/* Free all lines of the list and leave it empty. */
void gn_diag_lines_done(struct gn_diag_lines *f);

/* A location in an input file. Lines and columns count from 1; line 0 means that the source has no lines,
 * as with a --set option. */
struct gn_location {
	uint32_t source; /* index of the file or option in the table of sources */
	uint32_t line, col;
};

/* The location reported for an error that concerns the main input file as a whole: line 1, column 1. */
#define GN_FILE_START ((struct gn_location){ .line = 1, .col = 1 })

/* The errors collected while an input such as a topology is read, and the names of the files and
 * command-line options in which the errors are located. */
struct gn_diagnostics {
	struct gn_arena texts;
	const char **sources;
	size_t n_sources, cap_sources;
	const char *sets_from, *root;  /* copied from struct gn_load_options */
	struct gn_yaml_reader *reader; /* collects the warnings about values; NULL: they are logged */
	struct gn_diag_entry *errors;
	size_t n, cap;
	size_t dropped; /* number of errors discarded because the list was full */
	bool no_memory;
	size_t suggestions_left; /* remaining budget of spelling comparisons for "did you mean" hints */
};

/* Register @name, a file name or command-line option, as a source of input in which errors can be located.
 * Return: the index to store in gn_location.source. */
uint32_t gn_diag_add_source(struct gn_diagnostics *r, const char *name);

/* Buffer size for gn_location_text(). */
#define GN_LOCATION_TEXT 256
/* Format the input location @at as "FILE:LINE:COL", or as "FILE" if it has no line. Return: @buf. */
const char *gn_location_text(const struct gn_diagnostics *r, struct gn_location at,
			     char buf[GN_LOCATION_TEXT]);

/* Record an error at location @at. The message has no location prefix and no final period. Once the list
 * of errors is full, further errors are only counted. */
void gn_diag_error(struct gn_diagnostics *r, struct gn_location at, const char *fmt, ...) GN_PRINTF(3, 4);

/**
 * gn_diag_suggest() - build a "did you mean" hint for the misspelled @word, to append to an error message.
 * @next: returns the i-th valid word when called with @ctx and i.
 * @n: the number of valid words. The total number of comparisons is limited, so that a file with thousands
 * of errors is still checked quickly.
 *
 * Return: ` (did you mean "x"?)`, or "" if no valid word is similar.
 */
const char *gn_diag_suggest(struct gn_diagnostics *r, const char *word,
			    const char *(*next)(const void *, size_t), const void *ctx, size_t n);

/* Like gn_diag_suggest(), for the @n words from *@first on, which are @stride bytes apart. */
const char *gn_diag_suggest_among(struct gn_diagnostics *r, const char *word, const char *const *first,
				  size_t n, size_t stride);

/* The same for the @member of each of the @n structs in @array. */
#define GN_SUGGEST(r, word, array, n, member) \
	gn_diag_suggest_among(r, word, (n) ? &(array)->member : NULL, n, sizeof(*(array)))

/* A comma-separated list of words in a fixed buffer, for use in a message. */
struct gn_word_list {
	char text[600];
	size_t n; /* length of text in bytes */
};

/* Append @word to the comma-separated list. Text that does not fit in the buffer is truncated. */
void gn_word_list_add(struct gn_word_list *t, const char *word);

/* Return true if an error has been recorded or memory has run out. */
static inline bool gn_diag_has_errors(const struct gn_diagnostics *r)
{
	return r->n > 0 || r->no_memory;
}

/* Return the number of errors recorded so far, including discarded ones. */
static inline size_t gn_diag_count(const struct gn_diagnostics *r)
{
	return r->n + r->dropped;
}

/* Record an out-of-memory error in the diagnostics @r if @allocated is false. Callers pass the pointer
 * that an allocation returned. Return true if the allocation failed. */
static inline bool gn_diag_oom(struct gn_diagnostics *r, bool allocated)
{
	if (!allocated)
		r->no_memory = true;
	return !allocated;
}

/* Sort the collected errors, merge repeated ones and append them to @ret as formatted lines, at most 100.
 * Return: 0 if there are no errors, -EINVAL if there are, or -ENOMEM. */
int gn_diag_format(struct gn_diagnostics *r, struct gn_diag_lines *ret);
/* Store the message of the first collected error, without its location, in @err. Use this for input that
 * is not a file, such as a command. Return: 0 if there are no errors, -EINVAL if there are, or -ENOMEM. */
int gn_diag_first_error(struct gn_diagnostics *r, struct gn_err *err);
void gn_diag_done(struct gn_diagnostics *r);
