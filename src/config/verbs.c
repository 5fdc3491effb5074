/* SPDX-License-Identifier: MIT */
#include "config/verbs.h"

#include <string.h>

#define VERB(constant, word, key, ...) \
	[GN_ACTION_##constant] = { .name = word, .has_key = true, __VA_ARGS__ },
#define END(constant, word, ...)  [GN_ACTION_##constant] = { .name = word, __VA_ARGS__ },
#define NAME(constant, word, ...) word,

const struct gn_verb gn_verbs[GN_N_VERBS] = { GN_VERBS(VERB, END) };
const char *const gn_drawn_kind_names[GN_DRAWN_KINDS + 1] = { GN_DRAWN_FAULTS(NAME) NULL };

enum gn_action_what gn_verb_named(const char *name)
{
	enum gn_action_what what = 0;

	while (what < GN_N_VERBS && strcmp(name, gn_verbs[what].name))
		what++;
	return what;
}
