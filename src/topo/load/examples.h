/* SPDX-License-Identifier: MIT */
/* Lookup and listing of the example topologies and studies that ship with gossipnet. Users can refer to an
 * example by its name, without a path. */
#pragma once

#include "util/err.h"

#define GN_TOPOLOGIES ".yaml"
#define GN_STUDIES    ".study.yaml"

/*
 * Resolve the command-line argument @name to an existing file or, failing that, to a shipped example.
 * @suffix is GN_TOPOLOGIES or GN_STUDIES. The caller frees the path in @ret. Return 0, or -EINVAL
 * if @name is neither a file nor an example.
 */
int gn_example_find(const char *name, const char *suffix, char **ret, struct gn_err *err);

/* Print one line for each example file shipped with gossipnet whose name ends in @suffix. The line has the
 * example's name and the start of its first comment. */
void gn_examples_print(const char *suffix, FILE *f);

/* Print the names of the example files shipped with gossipnet that end in @suffix to standard output, one
 * per line. */
void gn_examples_print_names(const char *suffix);
