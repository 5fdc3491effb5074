/* SPDX-License-Identifier: MIT */
/* A call in a child process: what it does to its process goes away with it. */
#ifndef GN_UTIL_APART_H
#define GN_UTIL_APART_H

#include "util/err.h"

/* Return: what @function returns, with its sentence; or why there was no such process. */
int gn_call_apart(int (*function)(const void *context, struct gn_err *err), const void *context,
		  struct gn_err *err);

/* Say how a process has ended that should have answered; @status: of waitpid(). Return: -EIO. */
int gn_fail_ended(int status, struct gn_err *err);

#endif
