/* SPDX-License-Identifier: MIT */
/*
 * A student's file, with a teacher's checks. Only its network counts: it runs nothing, reads no other file,
 * and has no say in when and how it is checked. What has a mistake is left out, so that the rest can earn
 * its points.
 */
#ifndef GN_TOPO_SUBMISSION_H
#define GN_TOPO_SUBMISSION_H

#include "topo/load.h"

struct gn_submission {
	struct gn_topology *tasks;    /* the checks, in a network of nothing */
	struct gn_topology *topology; /* the checks, in the student's network; NULL: none can be made of it */
	struct gn_mistakes mistakes;  /* with the warnings */
};

/**
 * gn_submission_load() - read @o->file and the file @tasks.
 * @ret: zeros; the caller's however it ends, gn_submission_done().
 *
 * Return: 0; -EINVAL: the mistakes are the teacher's, in @tasks or @o->sets; -ENOMEM.
 */
int gn_submission_load(const struct gn_load_options *o, const char *tasks, struct gn_submission *ret);
void gn_submission_done(struct gn_submission *s);

#endif
