/* SPDX-License-Identifier: MIT */
/* Converts the command-line arguments of `gossipnet fault`, `set` and `publish` into YAML text for the
 * running network. The text has the form of an entry in a topology's fault schedule, but without a time. */
#pragma once

#include "util/err.h"

/* Prefix of the control socket request that publishes a gossip event. A node name and the payload follow
 * the prefix. */
#define GN_PUBLISH_VERB "publish "

/* Prefix of the request for the result of a roll. The time of the reply that began the roll follows it. */
#define GN_AWAIT_ROLL_VERB "await-roll "

/* The requests of test suites, with their arguments. The answer is in gn_acted.chosen. */
#define GN_MARK_VERB   "mark "	 /* NAME: begin a period */
#define GN_UNMARK_VERB "unmark " /* NAME: end it */
#define GN_SETTLE_VERB "settle " /* gn_acted.pending: update that field */
/* COUNT NODES CONDITION, with -1 for the default count: answer with the nodes that meet the condition. If
 * their number is wrong, gn_acted.no_effect explains that. */
#define GN_AWAIT_VERB "await "
/* FIRST: answer with a digit, the enum gn_node_status, for each node from that ID on, as far as they fit.
 * Also store the time as `inspected_ns` in the table `meta`, after all earlier rows. */
#define GN_INSPECT_VERB "inspect "

/* Let a stepped run in virtual time continue for a moment. The reply comes once it stands still again. */
#define GN_ADVANCE_VERB "advance"

enum gn_node_status {
	GN_STATUS_READY,
	GN_STATUS_UNREADY,
	GN_STATUS_PAUSED,
	GN_STATUS_STOPPED,
	GN_STATUS_COMPLETED,
	GN_NODE_STATUSES
};
extern const char *const gn_node_status_names[GN_NODE_STATUSES];

/**
 * gn_entry_from_args() - convert a command for a running network into a schedule entry.
 * @args: "fault" VERB ARGS... [KEY=VALUE...], "set" LINK KEY=VALUE..., or "publish" NODE TEXT.
 * @ret: the entry, which the caller frees.
 *
 * Node names and keys are not validated here, but by the running network.
 *
 * Return: 0 or -EINVAL.
 */
int gn_entry_from_args(char **args, int n, char **ret, struct gn_err *err);

/* Write a link given as "a-b" or "a,b" in the YAML form "[a, b]". Return: 0 or -EINVAL. */
int gn_entry_write_link(FILE *f, const char *link, struct gn_err *err);

/* Print the verbs of `gossipnet fault`, one per line with an example. */
void gn_entry_print_verbs(FILE *f);

/* Print the candidates for shell completion: the verbs if @verb is NULL, and otherwise the keywords that can
 * follow @verb. */
void gn_entry_print_words(FILE *f, const char *verb);
