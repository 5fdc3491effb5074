/* SPDX-License-Identifier: MIT */
/*
 * Loads a student's topology file together with a teacher's checks, for grading. Only the network is taken
 * from the student's file: the file cannot run programs, read other files, or influence when and how it is
 * checked. Settings with errors are dropped so that the rest of the network can still earn points.
 */
#pragma once

#include "topo/load/load.h"

struct gn_submission {
	struct gn_topology *tasks;	  /* the checks alone, in a placeholder network */
	struct gn_topology *topology;	  /* the student's network with the checks; NULL if unusable */
	struct gn_diag_lines diagnostics; /* errors and warnings */
};

/**
 * gn_submission_load() - load the student's file @o->file with the checks from the teacher's file @tasks.
 * @ret: zero-initialized by the caller, who releases it with gn_submission_done() even on failure.
 *
 * Return: 0, -EINVAL if @tasks or @o->sets has errors, or -ENOMEM.
 */
int gn_submission_load(const struct gn_load_options *o, const char *tasks, struct gn_submission *ret);
void gn_submission_done(struct gn_submission *s);
