/* SPDX-License-Identifier: MIT */
/*
 * Built-in workloads (`gossipnet app`): small clients and servers that generate traffic or CPU load in an
 * emulated node. Each records its measurements in the run's results through the node API socket (see
 * gossipnet-api(7)), or prints them if there is no such socket. Most run until they are killed.
 */
#pragma once

#include "util/err.h"

/* Run a built-in workload. The @n >= 1 @words are its name, its arguments and KEY=VALUE options. Return:
 * 0, -EINVAL for a usage error, or another -Exxx. */
int gn_app_run(char **words, int n, struct gn_err *err);

/* Print one line of help for each built-in workload. */
void gn_app_print_help(FILE *f);
