/* SPDX-License-Identifier: MIT */
/* Converts the command-line arguments of `gossipnet fault`, `set` and `publish` into YAML text for the
 * running network. The text has the form of an entry in a topology's fault schedule, but without a time. */
#ifndef GN_LIVE_CONTROL_ENTRY_H
#define GN_LIVE_CONTROL_ENTRY_H

#include <stdio.h>

#include "util/err.h"

/* Prefix of the control socket request that publishes a gossip event. A node name and the payload follow
 * the prefix. */
#define GN_PUBLISH_VERB "publish "

/**
 * gn_entry_from_args() - convert a command for a running network into a schedule entry.
 * @args: "fault" VERB ARGS... [KEY=VALUE...], "set" LINK KEY=VALUE..., or "publish" NODE TEXT.
 * @ret: the entry, which the caller frees.
 *
 * Node names and keys are not validated here, but by the running network.
 *
 * Return: 0, -EINVAL or -ENOMEM.
 */
int gn_entry_from_args(char **args, int n, char **ret, struct gn_err *err);

/* Write a link given as "a-b" or "a,b" in the YAML form "[a, b]". Return: 0 or -EINVAL. */
int gn_entry_write_link(FILE *f, const char *link, struct gn_err *err);

/* Print the verbs of `gossipnet fault`, one per line with an example. */
void gn_entry_print_verbs(FILE *f);

/* Print the candidates for shell completion: the verbs if @verb is NULL, and otherwise the keywords that can
 * follow @verb. */
void gn_entry_print_words(FILE *f, const char *verb);

#endif
