/* SPDX-License-Identifier: MIT */
/* Heap allocation of objects, strings and growing arrays. If memory runs out, all but gn_grow() call the
 * registered handlers and exit. */
#include "util/alloc.h"

#include <stdarg.h>
#include <string.h>

#include "util/err.h"
#include "util/log.h"

enum { RESERVE_BYTES = 4 << 20 };

static struct handler {
	void (*call)(void *context);
	void *context;
	pid_t owner;
	struct handler *next;
} * handlers;

/* Address space for the handlers. It is never touched, so it occupies no memory. */
static void *reserve;

void gn_on_out_of_memory(void (*handler)(void *context), void *context)
{
	if (!reserve)
		reserve = malloc(RESERVE_BYTES);
	handlers = gn_memdup(&(struct handler){ handler, context, getpid(), handlers }, sizeof(*handlers));
}

void gn_forget_on_out_of_memory(const void *context)
{
	struct handler **at = &handlers;

	while (*at && (*at)->context != context)
		at = &(*at)->next;
	struct handler *found = *at;

	if (found)
		*at = found->next;
	free(found);
}

/* If a handler runs out of memory too, the nested call continues with the next one. */
void gn_out_of_memory(void)
{
	static bool reported;

	free(gn_steal_ptr(&reserve));
	if (!reported)
		gn_log(GN_LOG_ERROR, "out of memory");
	reported = true;
	while (handlers) {
		const struct handler *h = handlers;

		handlers = h->next;
		if (h->owner == getpid())
			h->call(h->context);
	}
	_exit(gn_failure_status);
}

/* Return @p, which a library has just allocated, unless it is NULL. */
static void *gn_allocated(void *p)
{
	if (!p)
		gn_out_of_memory();
	return p;
}

void *gn_alloc(size_t n, size_t size)
{
	return gn_allocated(calloc(n ? n : 1, size ? size : 1));
}

void *gn_resize(void *p, size_t n, size_t size)
{
	return gn_allocated(reallocarray(p, n ? n : 1, size));
}

void *gn_memdup(const void *p, size_t size)
{
	return size ? memcpy(gn_allocated(malloc(size)), p, size) : gn_alloc(0, 0);
}

char *gn_strdup(const char *s)
{
	return s ? gn_allocated(strdup(s)) : NULL;
}

char *gn_strndup(const char *s, size_t n)
{
	return gn_allocated(strndup(s, n));
}

char *gn_format(const char *fmt, ...)
{
	va_list ap;
	char *s;

	va_start(ap, fmt);
	if (vasprintf(&s, fmt, ap) < 0)
		gn_out_of_memory();
	va_end(ap);
	return s;
}

FILE *gn_string_begin(struct gn_string *s)
{
	return s->f = gn_allocated(open_memstream(&s->text, &s->n));
}

char *gn_string_finish(struct gn_string *s)
{
	const bool failed = ferror(s->f);

	if (fclose(s->f) || failed)
		gn_out_of_memory();
	return gn_allocated(s->text);
}

char *gn_write_to_string(void (*write)(const void *context, FILE *f), const void *context)
{
	struct gn_string s;

	write(context, gn_string_begin(&s));
	return gn_string_finish(&s);
}

int gn_grow(void *array, size_t n, size_t *cap, size_t size)
{
	void **pp = array;

	if (n < *cap)
		return 0;
	size_t more = *cap ? *cap * 2 : 16;
	void *p = reallocarray(*pp, more, size);

	if (!p)
		return -ENOMEM;
	*pp = p;
	*cap = more;
	return 0;
}

void gn_append_room(void *array, size_t n, size_t *cap, size_t size)
{
	if (gn_grow(array, n, cap, size))
		gn_out_of_memory();
	memset(*(char **)array + n * size, 0, size);
}
