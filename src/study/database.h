/* SPDX-License-Identifier: MIT */
/* Keeps the plan and the finished runs of a study in study.db: creates the file, or resumes it if it holds
 * the same study, adds runs, and tells which runs it has and how they were made. There is only one writer. */
#pragma once

#include "study/outcome.h"

struct gn_study_database;

/**
 * gn_study_database_open() - create an empty study.db, or open the existing file to resume the study.
 * @path: the path of study.db.
 * @plan: the study's runs and their parameters; borrowed until the database is closed.
 *
 * Return: 0; -EINVAL if the existing file is not a study database or belongs to a different study
 * definition; or another -Exxx.
 */
int gn_study_database_open(const char *path, const struct gn_study_plan *plan, struct gn_study_database **ret,
			   struct gn_err *err);

/* Return an array indexed by run: 1 if the run is stored in the database, otherwise 0. */
const uint8_t *gn_study_database_runs(const struct gn_study_database *d);

/*
 * Detect a study whose runs come from different builds of gossipnet. The running build counts too if runs
 * remain to be done. *@ret receives the comma-separated versions, or "" if there is only one build; the
 * caller frees the string.
 */
int gn_study_database_mixed_builds(struct gn_study_database *d, char **ret, struct gn_err *err);

/* Count the suspect runs. *@ret receives a text such as "2 of 30", or "" if no run is suspect; the caller
 * frees the string. */
int gn_study_database_suspect_runs(struct gn_study_database *d, char **ret, struct gn_err *err);

/* Store the outcome of a run. After this call the run survives even if the process is killed. */
int gn_study_database_add(struct gn_study_database *d, uint32_t run, const struct gn_study_outcome *o,
			  struct gn_err *err);

/* Mark the study as complete, which means that all its runs are stored. */
int gn_study_database_complete(struct gn_study_database *d, struct gn_err *err);

/* Merge the write-ahead log into study.db and close the database. @d may be NULL. */
int gn_study_database_close(struct gn_study_database *d, struct gn_err *err);
