/* SPDX-License-Identifier: MIT */
/* Starting a live run, here or in the guest kernel, and what it has in hand meanwhile. */
#ifndef GN_RUN_START_H
#define GN_RUN_START_H

#include "control/control.h"
#include "run/emulate.h"
#include "store/folder.h"
#include "util/log.h"
#include "view/grades.h"

struct gn_run {
	const struct gn_topology *topology; /* borrowed */
	struct gn_folder folder;
	struct gn_control_server *control;
	struct gn_progress progress;
	struct gn_ending_wanted wanted;
	FILE *tell;	    /* who wants to know when run.db exists; or NULL */
	bool has_database;  /* run.db exists */
	char phase[24];	    /* the last one shown */
	struct gn_err said; /* the last error of which the user has been told */
};

struct gn_live_options {
	const struct gn_topology *topology; /* borrowed, as the next two */
	const char *output;		    /* the result's folder; NULL: the default place */
	const char *kernel;		    /* "host", "uml", or "auto", which is NULL as well */
	struct gn_ending_wanted wanted;	    /* quiet: no progress either */
	bool trust;			    /* programs run as whom the file names */
	FILE *tell;			    /* from gn_beside_view(), taken over; or NULL */
	struct gn_err *last_line;	    /* gets that of a program which spoils the start; or NULL */
	struct gn_grades *grades;	    /* is filled; NULL: a check that fails makes the run fail */
};

/* Carry out a live run and leave its result. Return: the exit status; or -Exxx. With any but 0 @err has the
 * cause; of a status the user has been told. */
int gn_live_run(const struct gn_live_options *o, struct gn_err *err);

/* Its first step without --trust. Return: 0, or -EINVAL: the file names a user. */
int gn_live_check_users(const struct gn_topology *t, struct gn_err *err);

/* The next one. Return: 0, or what this machine lacks for the topology. */
int gn_live_prepare(const struct gn_topology *t, const char *kernel, bool *ret_guest, struct gn_err *err);

/* The guest's side: this process is the first of the guest kernel. Return: 0, or -Exxx with a sentence. */
int gn_live_run_as_guest(struct gn_err *err);

/* Carry out the run on this kernel, or in the guest. Return: the exit status, or -Exxx with a sentence. */
int gn_run_here(struct gn_run *r, struct gn_err *err);
int gn_run_in_guest(struct gn_run *r, struct gn_err *err);

/* Show where the run is: progress, control socket, log. */
void gn_run_status(struct gn_run *r, const struct gn_status *s);

/* Tell the user, in place of the progress, and the log. */
void gn_run_say(struct gn_run *r, enum gn_log_level level, const char *text);

/* run.db exists now. */
void gn_run_database(struct gn_run *r);

/* The node called @name in a network that stands here: its namespace, or -ENOENT with a sentence. */
int gn_run_netns(const struct gn_topology *t, const struct gn_network *net, const char *name,
		 struct gn_err *err);

/* The exit status that belongs to how a run ended; says what is worth saying through @say. */
int gn_run_ending(const struct gn_outcome *outcome, void (*say)(void *context, const char *text),
		  void *context);

#endif
