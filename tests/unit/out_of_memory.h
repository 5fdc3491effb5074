/* SPDX-License-Identifier: MIT */
/*
 * The C library's functions for memory, replaced by ones that count and fail; a sanitizer brings its own, and
 * then nothing can fail. For one test program each.
 */
#ifndef GN_TEST_OUT_OF_MEMORY_H
#define GN_TEST_OUT_OF_MEMORY_H

#include <errno.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>

struct counter {
	bool on;
	long left; /* allocations until one fails */
	long live; /* blocks that are not yet free */
};

static struct counter counter;

#ifndef __has_feature
#define __has_feature(x) 0 /* clang's question; gcc defines a macro instead */
#endif
#if defined(__SANITIZE_ADDRESS__) || __has_feature(address_sanitizer)
#define CAN_FAIL false
#else
#define CAN_FAIL true

void *__libc_malloc(size_t size);
void *__libc_calloc(size_t n, size_t size);
void *__libc_realloc(void *p, size_t size);
void __libc_free(void *p);

static bool must_fail(void)
{
	if (!counter.on || counter.left-- > 0)
		return false;
	errno = ENOMEM;
	return true;
}

static void *counted(void *p)
{
	if (counter.on && p)
		counter.live++;
	return p;
}

void *malloc(size_t size)
{
	return must_fail() ? NULL : counted(__libc_malloc(size));
}

void *calloc(size_t n, size_t size)
{
	return must_fail() ? NULL : counted(__libc_calloc(n, size));
}

void *realloc(void *p, size_t size)
{
	if (must_fail())
		return NULL;
	return p ? __libc_realloc(p, size) : counted(__libc_realloc(p, size));
}

void *reallocarray(void *p, size_t n, size_t size)
{
	return realloc(p, n * size);
}

void free(void *p)
{
	if (counter.on && p)
		counter.live--;
	__libc_free(p);
}
#endif

enum { CHILD_COMPLETED = 10, CHILD_REFUSED, CHILD_WRONG };

/*
 * Call @attempt in a child process in which only the first @n allocations succeed. It must return @wanted or
 * -ENOMEM without a leak, or end the process with one line. Include cmocka.h before this header.
 *
 * Return: whether @attempt returned @wanted.
 */
static bool completes_with(long n, int (*attempt)(size_t input), size_t input, int wanted)
{
	char said[256] = "";
	int fds[2], status;

	assert_int_equal(pipe(fds), 0);
	const pid_t pid = fork();

	if (pid == 0) {
		dup2(fds[1], STDERR_FILENO);
		counter = (struct counter){ .on = true, .left = n };
		const int r = attempt(input);

		if (counter.live || (r != wanted && r != -ENOMEM))
			_exit(CHILD_WRONG);
		_exit(r == wanted ? CHILD_COMPLETED : CHILD_REFUSED);
	}
	close(fds[1]);
	assert_int_equal(waitpid(pid, &status, 0), pid);
	assert_true(read(fds[0], said, sizeof(said) - 1) >= 0);
	close(fds[0]);
	assert_true(WIFEXITED(status));
	if (WEXITSTATUS(status) == EXIT_FAILURE)
		assert_string_equal(said, "gossipnet: out of memory\n");
	else
		assert_in_range(WEXITSTATUS(status), CHILD_COMPLETED, CHILD_REFUSED);
	return WEXITSTATUS(status) == CHILD_COMPLETED;
}

/* Let memory run out at each allocation of @attempt in turn. Their number includes those of the C library,
 * and differs between its versions; none at all means that the functions above were not called. */
static void fail_each_allocation(int (*attempt)(size_t input), size_t input, int wanted)
{
	long n = 0;

	assert_int_equal(attempt(input), wanted);
	while (CAN_FAIL && !completes_with(n, attempt, input, wanted))
		n++;
	print_message("# %ld allocations\n", n);
	assert_true(n > 0 || !CAN_FAIL);
}

#endif
