/* SPDX-License-Identifier: MIT */
/* The commands that keep a test suite in step with its run: `gossipnet await` and `mark`. */
#include <inttypes.h>
#include <poll.h>

#include "cmd/cmd.h"
#include "config/units.h"
#include "live/control/client.h"
#include "live/control/entry.h"
#include "util/printable.h"

#define DEFAULT_TIMEOUT (60 * GN_SEC)

enum { POLL_MS = 10 };

int cmd_await(const struct gn_options *o, int argc, char **argv, struct gn_err *err)
{
	const gn_dur timeout = o->timeout ? o->timeout : DEFAULT_TIMEOUT;
	const gn_time end = gn_now() + timeout;
	uint64_t count = 0;
	int r = gn_option_count("count", o->count, 0, INT32_MAX, &count, err);
	struct gn_acted answer;
	char text[GN_UNIT_TEXT], since[24] = "now";

	for (bool is_first = true; r == 0; is_first = false) {
		GN_CLEANUP(gn_free_p)
		char *request = gn_format(GN_AWAIT_VERB "%s %d %s %s", since, o->count ? (int)count : -1,
					  argc > 3 ? argv[3] : "all", argv[2]);

		r = gn_act_entry(argv[1], request, &answer, err);
		if (r || !*answer.no_effect)
			break;
		if (is_first)
			snprintf(since, sizeof(since), "%" PRId64, answer.t);
		else if (gn_now() > end)
			return gn_fail(err, -ETIMEDOUT,
				       "await: the condition \"%s\" was not met within %s: %s", argv[2],
				       gn_unit_format(GN_QUANTITY_DURATION, timeout, text), answer.no_effect);
		poll(NULL, 0, POLL_MS);
	}
	if (r == 0 && o->verbosity >= 0)
		puts(answer.chosen);
	return r;
}

int cmd_mark(const struct gn_options *o, int argc GN_UNUSED, char **argv, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p)
	char *request = gn_format("%s%.1000s", o->end ? GN_UNMARK_VERB : GN_MARK_VERB, argv[2]);
	struct gn_acted answer;

	gn_make_printable(request);
	return *argv[2] ? gn_act_entry(argv[1], request, &answer, err)
			: gn_fail(err, -EINVAL, "mark: the name is empty");
}
