/* SPDX-License-Identifier: MIT */
/*
 * What differs between schedulers: texts for sh. They tell of jobs in one form, a line for each job or task:
 *
 *	ID|STATE|LIMIT|SUBMITTED|STARTED|USED|REASON
 *
 * States are in Slurm's words, durations walltimes, moments seconds since 1970 or as ctime(3) has them.
 * What is not known is anything else.
 */
#ifndef GN_MACHINE_DIALECT_H
#define GN_MACHINE_DIALECT_H

#include "machine/scheduler.h"

struct gn_dialect {
	const char *program; /* without which there is no such scheduler */
	const char *id;	     /* an extended regular expression */
	const char *prelude; /* before each of the others; $folder is the machine's */
	/* Submits $script, with the user's options in "$@", and prints the id last. */
	void (*submit)(struct gn_script *s, const struct gn_machine *m, const struct gn_scheduler_request *q);
	const char *status; /* prints the present moment, then the jobs "$@" */
	const char *all;    /* prints the jobs of all users */
	const char *cancel; /* the job $1 */
};

extern const struct gn_dialect gn_dialect_none, gn_dialect_slurm, gn_dialect_pbs;

/* Add both, unless @value is NULL. */
void gn_dialect_option(struct gn_script *s, const char *option, const char *value);
/* In @buf; NULL: there is none. */
const char *gn_dialect_walltime(const struct gn_scheduler_request *q, char buf[GN_WALLTIME_TEXT]);

#endif
