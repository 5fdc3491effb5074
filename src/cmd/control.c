/* SPDX-License-Identifier: MIT */
/* Sends one action to a running network, for `gossipnet fault`, `set` and `publish`. */
#include <inttypes.h>
#include <string.h>

#include "cmd/cmd.h"
#include "config/scalar.h"
#include "config/verbs.h"
#include "live/control/client.h"
#include "live/control/entry.h"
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

/* Perform a roll, and wait for its end. An image is unpacked here, because that would stall the run. */
static int roll(const char *run, char **words, int n, struct gn_acted *ret, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *argument = NULL;
	struct gn_acted end = { .t = 0 };
	char request[64];
	int r = 0;

	for (int i = 0; r == 0 && !argument && i < n; i++) {
		GN_CLEANUP(gn_free_p) char *image = NULL;

		if (!strncmp(words[i], "image=", strlen("image=")))
			r = gn_cache_add_image(words[i] + strlen("image="), false, &image, err);
		if (image)
			words[i] = argument = gn_format("image=%s", image);
	}
	if (r < 0 || (r = gn_act(run, words, n, ret, err)) < 0)
		return r;
	snprintf(request, sizeof(request), GN_AWAIT_ROLL_VERB "%" PRId64, ret->t);
	r = gn_act_entry(run, request, &end, err);
	ret->t = end.t;
	return r;
}

/* A test must not pass because its fault has missed. A fixture may heal a network that has no fault. */
static bool must_have_effect(const char *command, const char *verb)
{
	return getenv(GN_RUN_VARIABLE) && !strcmp(command, "fault") && !gn_verbs[gn_verb_named(verb)].clears;
}

int cmd_act(const struct gn_options *o, int argc, char **argv, struct gn_err *err)
{
	const char *run = argv[1], *command = argv[0];
	struct gn_acted acted = { .t = 0 };

	for (int i = 2; i < argc && strcmp(command, "publish"); i++)
		warn_of_rates(argv[i]);
	argv[1] = argv[0];
	const bool is_roll = !strcmp(command, "fault") && !strcmp(argv[2], "roll");
	int r = (is_roll ? roll : gn_act)(run, argv + 1, argc - 1, &acted, err);

	if (r == 0 && acted.is_futile && must_have_effect(command, argv[2]))
		return gn_fail(err, -EIO, "the fault had no effect on %s", acted.no_effect);
	if (r == 0 && o->verbosity >= 0)
		printf("%s, %.3f s after the run's start%s%s%s%s\n",
		       acted.is_futile		    ? "nothing done"
		       : strcmp(command, "publish") ? "done"
						    : "published",
		       (double)acted.t / GN_SEC, *acted.chosen ? "; chosen: " : "", acted.chosen,
		       *acted.no_effect ? "; no effect on " : "", acted.no_effect);
	return r;
}
