/* SPDX-License-Identifier: MIT */
/* The commands that watch runs: `gossipnet ls` lists the running ones, `top` shows one in the terminal,
 * and `view` shows running and finished ones in a browser. */
#include <inttypes.h>
#include <string.h>

#include "cmd/cmd.h"
#include "live/control/running.h"
#include "report/format.h"
#include "ui/top.h"
#include "ui/web_server/server.h"
#include "util/printable.h"

static void print_run(const struct gn_running *r)
{
	/* The name is "?" if the run did not answer the query; the phase then gives the reason. */
	if (*r->name == '?')
		printf("%-20s %8d %7s  %-7s %-10s %8s  %s\n", "?", r->pid, "?", "?", r->phase, "?", "?");
	else
		printf("%s%*s %8d %7" PRIu32 "  %-7s %-10s %7" PRIu64 "s  %s\n", r->name,
		       GN_MAX(20 - gn_text_columns(r->name), 0), "", r->pid, r->nodes,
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

int cmd_view(const struct gn_options *o, int argc, char **argv, struct gn_err *err)
{
	const struct gn_view_options vo = { .run = argc > 1 ? argv[1] : NULL,
					    .listen = o->listen,
					    .no_open = o->no_open };

	return gn_view(&vo, err);
}

int cmd_top(const struct gn_options *o GN_UNUSED, int argc GN_UNUSED, char **argv, struct gn_err *err)
{
	return gn_top(argv[1], err);
}
