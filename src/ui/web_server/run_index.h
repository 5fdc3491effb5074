/* SPDX-License-Identifier: MIT */
/* The index of the runs that the web UI offers. A run has an address that identifies it in URLs: NAME/RUN for
 * the directory results/NAME/RUN, or the name of the control socket for a running network that writes its
 * results elsewhere. */
#pragma once

#include "ui/observed_run.h"

/* Write the index of runs as JSON; see gossipnet-view(7) for the format. */
void gn_run_index_write(FILE *f);

/* Return the absolute path of the result directory results/@address, where @address has the form NAME/RUN;
 * or NULL if the address is invalid or the directory does not exist. The caller frees the path. */
char *gn_run_index_directory(const char *address);

/* Connect to the run that the web UI's URLs identify as @address, and open its result database. Return: 0
 * or a negative errno. */
int gn_run_index_open(const char *address, struct gn_observed_run *ret, struct gn_err *err);
