/* SPDX-License-Identifier: MIT */
/*
 * A study's stay on a machine: a folder of its own there, and the array jobs that run its script `task`.
 * A note in the study's folder names that folder, and a file there the arrays: both are found again.
 */
#ifndef GN_BATCH_SITE_H
#define GN_BATCH_SITE_H

#include <limits.h>

#include "batch/batch.h"
#include "machine/scheduler.h"

enum { GN_SITE_ARRAYS = 4 };

struct gn_site {
	const struct gn_computer *computer;
	struct gn_machine machine;
	char note[PATH_MAX];
	char folder[PATH_MAX]; /* absolute; empty: there is none */
	uint64_t purpose;      /* a hash of the study and the version that it is for */
	uint64_t home;	       /* the inode of the study's folder: a copy of that has no claim */
	uint32_t tasks;
	bool reached;	    /* from then on an outage is waited out */
	bool keep;	    /* the folder may have answers that are not at home */
	gn_time down_since; /* 0: there is no outage */

	char ids[GN_SITE_ARRAYS][GN_SCHEDULER_ID]; /* the newest first; then empty ones */
	enum gn_scheduled_state state;		   /* of the newest that is alive, else of the newest */
	struct gn_scheduled said;		   /* the last reason why it waits */
	gn_time submitted;
	unsigned in_vain; /* arrays since the caller has cleared it */
};

/* site.c */

/* With what the note says, if there is one. @patience: borrowed. */
void gn_site_init(struct gn_site *s, const struct gn_computer *c, const char *study_folder,
		  const struct gn_patience *patience);
/* Make the folder, or find it again, ready for tasks. @login: they are workers there; or NULL. */
int gn_site_open(struct gn_site *s, const struct gn_study_work *w, const struct gn_broker_login *login,
		 struct gn_err *err);
/* Cancel, and remove the folder, even when the user wants the end. It warns of what is left. */
void gn_site_close(struct gn_site *s);

/* install.c: the program and the script. @architecture: as uname -m says there. */
int gn_site_install(struct gn_site *s, const char *architecture, bool live,
		    const struct gn_broker_login *login, struct gn_err *err);

/* contact.c */

/* Add a change to the folder. Return: the program, as a word of @script. */
const char *gn_site_enter(const struct gn_site *s, struct gn_script *script);
/* gn_shell_must(), through outages. */
int gn_site_call(struct gn_site *s, struct gn_shell_call *c, const char *failure, struct gn_err *err);
/* After a call that has returned *@r: pause if that is an outage. Return: whether to call again. */
bool gn_site_again(struct gn_site *s, int *r, const struct gn_err *err);
/* The longer ago @since is, the longer. Return: 0 or -ECANCELED. */
int gn_site_pause(const struct gn_site *s, gn_time since);
/* Patience for what should not be left half done: until a further Ctrl-C, or for two minutes. @since: a
 * gn_time. */
bool gn_site_bears(void *since);

/* arrays.c */

/* Read the ids from the folder, and ask for the state. */
int gn_site_recall(struct gn_site *s, struct gn_err *err);
int gn_site_ask(struct gn_site *s, struct gn_err *err);
/* An array, for so many @jobs. Return: also -EIO: three have been in vain. */
int gn_site_submit(struct gn_site *s, uint32_t jobs, bool live, struct gn_err *err);
/* All of them, and wait for their end. */
int gn_site_cancel(struct gn_site *s, struct gn_err *err);

#endif
