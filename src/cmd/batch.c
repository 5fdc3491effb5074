/* SPDX-License-Identifier: MIT */
/* What `study --machine` calls on that machine. */
#include <string.h>

#include "batch/spool.h"
#include "cmd/cmd.h"
#include "util/version.h"

int cmd_batch(const struct gn_options *o, int argc GN_UNUSED, char **argv, struct gn_err *err)
{
	if (!strcmp(argv[1], "task"))
		return gn_spool_task(o->trust, err);
	if (!strcmp(argv[1], "visit"))
		return gn_spool_visit(err);
	if (strcmp(argv[1], "version"))
		return gn_fail(err, -EINVAL,
			       "a batch computer is used with gossipnet study STUDY --machine NAME");
	puts(gn_exact_version);
	return 0;
}
