/* SPDX-License-Identifier: MIT */
/* Runs docker, podman or skopeo to completion. */
#pragma once

#include "util/err.h"
#include "util/time.h"

struct gn_tool {
	gn_dur timeout;	      /* 0 for none */
	uint64_t file_limit;  /* the largest file that the program may write, in bytes; 0 for no limit */
	const char *input;    /* the standard input, or NULL */
	bool merges_messages; /* the standard error goes to @output too */
	int output_fd;	      /* receives the standard output; 0 to collect it in @output instead */
	char *output;	      /* NUL-terminated; the caller frees it, also after a failure */
	size_t n_output;
};

/* Return: 0; -ENOENT if the program is not installed; -ETIMEDOUT; -EIO if it fails, with the last line of its
 * messages in @err; or another -Exxx. */
int gn_tool_run(struct gn_tool *t, const char *const argv[], struct gn_err *err);
