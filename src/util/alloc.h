/* SPDX-License-Identifier: MIT */
/*
 * Allocations that cannot fail: if memory runs out, the process prints one line and exits.
 *
 * An allocation that the input can make huge, such as the state of ten million simulated nodes or the
 * contents of a file, uses calloc() or gn_grow() instead, and its caller refuses the input with a message.
 */
#pragma once

#include <stddef.h>
#include <stdio.h>

#define GN_NEVER_NULL __attribute__((returns_nonnull))

/* Report that memory has run out, call the handlers of this process, the latest first, and exit with
 * gn_failure_status. */
_Noreturn void gn_out_of_memory(void);

/*
 * Have gn_out_of_memory() call @handler, until gn_forget_on_out_of_memory(@context). A handler records the
 * failure in files. It interrupts arbitrary code, and can allocate a reserve of a few megabytes. A forked
 * child does not call the handlers of its parent.
 */
void gn_on_out_of_memory(void (*handler)(void *context), void *context);
void gn_forget_on_out_of_memory(const void *context);

/* Return @n zeroed elements of @size bytes, to be released with free(). @n may be 0. */
GN_NEVER_NULL void *gn_alloc(size_t n, size_t size);

/* Resize the array @p to @n elements of @size bytes, like reallocarray(). */
GN_NEVER_NULL void *gn_resize(void *p, size_t n, size_t size);

GN_NEVER_NULL void *gn_memdup(const void *p, size_t size);

/* Like strdup(), but return NULL if @s is NULL. */
char *gn_strdup(const char *s);
GN_NEVER_NULL char *gn_strndup(const char *s, size_t n);

/* Return a formatted string to free(), like asprintf(). */
GN_NEVER_NULL char *gn_format(const char *fmt, ...) __attribute__((format(printf, 1, 2)));

/* A string that is written through the stream @f. */
struct gn_string {
	FILE *f;
	char *text;
	size_t n;
};

/* Begin an empty string; @s must not move until it is finished. Return: @s->f. */
GN_NEVER_NULL FILE *gn_string_begin(struct gn_string *s);

/* Close the stream. Return: the text, of @s->n bytes, to free(). */
GN_NEVER_NULL char *gn_string_finish(struct gn_string *s);

/* Return the output of the callback @write as a string to free(). */
char *gn_write_to_string(void (*write)(const void *context, FILE *f), const void *context);

/* Add a zeroed element to @array, which has @n of @cap elements in use, and return its address. The address
 * is valid until the next element is added. */
#define GN_APPEND(array, n, cap) (gn_append_room(&(array), (n), &(cap), sizeof(*(array))), &(array)[(n)++])
void gn_append_room(void *array, size_t n, size_t *cap, size_t size);
