/* SPDX-License-Identifier: MIT */
/* `gossipnet ls`: list the running networks. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "cmd/cmd.h"
#include "live/control/running.h"
#include "util/printable.h"

static void print_run(const struct gn_running *r)
{
	/* The name is "?" if the run did not answer the query; the phase then gives the reason. */
	if (*r->name == '?')
		printf("%-20s %8d %7s  %-7s %-10s %8s  %s\n", "?", r->pid, "?", "?", r->phase, "?", "?");
	else
		printf("%-20s %8d %7" PRIu32 "  %-7s %-10s %7" PRIu64 "s  %s\n", r->name, r->pid, r->nodes,
		       r->guest ? "uml" : "host", r->phase, (uint64_t)(r->elapsed / GN_SEC), r->dir);
	if (r->machines)
		printf("  distributed over %" PRIu32 " machine%s\n", r->machines,
		       r->machines == 1 ? "" : "s");
	for (char *rest = r->ports, *line; (line = strsep(&rest, "\n")) && *line;) {
		gn_make_printable(line);
		printf("  %s\n", line);
	}
}

int cmd_ls(const struct gn_options *o GN_UNUSED, int argc GN_UNUSED, char **argv GN_UNUSED,
	   struct gn_err *err)
{
	struct gn_running *runs;
	size_t n;
	int r = gn_running_list(&runs, &n, err);

	if (r < 0)
		return r;
	if (n == 0)
		puts("no network is running");
	else
		printf("%-20s %8s %7s  %-7s %-10s %8s  %s\n", "NAME", "PID", "NODES", "KERNEL", "PHASE",
		       "ELAPSED", "FOLDER");
	for (size_t i = 0; i < n; i++)
		print_run(&runs[i]);
	gn_running_free(runs, n);
	return 0;
}
