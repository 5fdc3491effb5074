/* SPDX-License-Identifier: MIT */
/* The methods on a real machine. Each takes one connection. */
#ifndef GN_PROXY_REMOTE_H
#define GN_PROXY_REMOTE_H

#include <limits.h>

#include "proxy/methods.h"

struct gn_remote {
	struct gn_machine machine;
	bool lists_long;	  /* ls gives the lines of ls -l instead of names */
	char directory[PATH_MAX]; /* where cd went; empty: the machine's folder */
};

/* @arguments: of gn_rpc_arguments_read(). @ret: the caller's; NULL without memory. @err: not NULL.
 * Return: as gn_shell_must(). */
int gn_remote_call(struct gn_remote *remote, enum gn_rpc_method_id method, const json_t *arguments,
		   json_t **ret, struct gn_err *err);

#endif
