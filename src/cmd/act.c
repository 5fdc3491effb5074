/* SPDX-License-Identifier: MIT */
/* The commands that change a running network: `gossipnet fault`, `set` and `publish`. */
#include <stdio.h>
#include <string.h>

#include "cmd/cmd.h"
#include "config/scalar.h"
#include "live/control/running.h"
#include "util/log.h"

/* Warn about each rate in an argument such as rate=10Mbps or "a_to_b={rate: 10Mbps}". */
static void warn_of_rates(const char *argument)
{
	struct gn_err warning;

	for (const char *at = argument; *(at += strcspn(at, "=:"));) {
		char value[64];

		at += strspn(at, "=: \"'");
		snprintf(value, sizeof(value), "%.*s", (int)strcspn(at, ",}\"'"), at);
		if (gn_rate_warning(value, &warning))
			gn_log(GN_LOG_WARNING, "%s: %s", argument, warning.text);
	}
}

int cmd_act(const struct gn_options *o, int argc, char **argv, struct gn_err *err)
{
	const char *run = argv[1], *command = argv[0];
	struct gn_acted acted;

	for (int i = 2; i < argc && strcmp(command, "publish"); i++)
		warn_of_rates(argv[i]);
	argv[1] = argv[0];
	int r = gn_act(run, argv + 1, argc - 1, &acted, err);

	if (r == 0 && o->verbosity >= 0)
		printf("%s, %.3f s after the run's start%s%s\n",
		       strcmp(command, "publish") ? "done" : "published", (double)acted.t / GN_SEC,
		       *acted.chosen ? "; chosen: " : "", acted.chosen);
	return r;
}
