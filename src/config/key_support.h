/* SPDX-License-Identifier: MIT */
/*
 * Which kinds of run act on a topology key. A row of the key table points to a struct gn_key_support if
 * the simulator or a live run ignores or rejects the key; the keys of a nested map share the support of
 * the map's key. The warnings, the errors and the descriptions in the JSON Schema are derived from it.
 */
#pragma once

#include <stdbool.h>

enum gn_backend {
	GN_BACKEND_SIM = 1,
	GN_BACKEND_LIVE = 2,
	GN_BACKEND_ANY = GN_BACKEND_SIM | GN_BACKEND_LIVE,
};

/* Features of a topology that give an otherwise ignored key an effect. */
enum gn_key_need {
	GN_NEEDS_LINKS = 1,
	GN_NEEDS_CAPTURE = 2,
	GN_NEEDS_COMMANDS = 4,
	GN_NEEDS_ETHERNET = 8,
	GN_NEEDS_CHECKS = 16,
	GN_NEEDS_STREAMS = 32,
};

/* A key that has its default value, or an empty list, is never reported. */
struct gn_key_support {
	const char *value; /* the only value that is affected, or NULL for all values */

	/* These backends run the topology with a warning, unless it has one of the features in @unless. */
	unsigned ignored_by, unless;
	bool unless_distributed; /* a run on several machines acts on the key nevertheless */
	const char *warning;	 /* follows "the key ... has no effect " */

	/*
	 * These backends refuse the topology with the message @error. If @error is NULL, the refusal depends
	 * on the plan and not on this key alone: for example, `restart` needs a `command`, which has the
	 * message.
	 */
	unsigned rejected_by;
	const char *error;
	const char *exception; /* what these backends accept nevertheless, for the JSON Schema; or NULL */
};
