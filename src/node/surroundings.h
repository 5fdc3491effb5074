/* SPDX-License-Identifier: MIT */
/* What programs and commands have in common: who they are in a node, what they see, how they are started. */
#ifndef GN_NODE_SURROUNDINGS_H
#define GN_NODE_SURROUNDINGS_H

#include "node/enter.h"
#include "node/program_places.h"

/**
 * gn_surroundings_enter() - move the first process of a PID namespace into a node, with its places.
 * @result: the result's folder, absolute.
 * @ret_user: for gn_program_become(), which is to follow.
 * @ret_folder: as of gn_places_make().
 */
int gn_surroundings_enter(const struct gn_topology *t, uint32_t node, const struct gn_enter *e,
			  const char *result, struct gn_program_user *ret_user, int *ret_folder,
			  struct gn_err *err);

/* Be killed when the @parent dies, a pidfd: its number cannot be asked for from here. A change of user undoes
 * this. */
int gn_stay_with_parent(int parent, struct gn_err *err);

/* In a child of that process: become @words, in a session of their own. @streams: -1 for /dev/null. @event:
 * the name of the one that they publish, or NULL. */
_Noreturn void gn_surroundings_exec(const struct gn_topology *t, uint32_t node, gn_words words,
				    const int streams[3], const char *event);

#endif
