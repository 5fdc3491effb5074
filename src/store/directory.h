/* SPDX-License-Identifier: MIT */
/*
 * Manages a result directory from its creation until its user owns it, also if the run fails or is killed.
 * The default is results/<name>/<UTC time>-<seed>/, with the symbolic link results/<name>/latest; see
 * gossipnet-results(5).
 */
#pragma once

#include <sys/stat.h>

#include "topo/topology.h"
#include "util/cleaner.h"

#define GN_CAPTURE_FILE	 "packets.pcapng"
#define GN_SNAPSHOT_FILE "processes.txt" /* of a replay that was stopped */
/* The core files of a run in virtual time, and their stacks. */
#define GN_CORES_DIR	"cores"
#define GN_IMAGES_FILE	"images.json"  /* what the containers of a run in virtual time were made of */
#define GN_START_FAILED "start-failed" /* the file that marks the directory of a run that did not start */

struct gn_result_dir {
	char *path;  /* absolute path; owned */
	char *shown; /* path as shown to the user; owned */
	/* path of the `latest` symbolic link, or NULL if the option -o chose the directory; owned */
	char *latest;
	char *previous_latest; /* target of `latest` when the directory was created, or NULL; owned */
	bool created;	       /* this run created the directory, which did not exist before */
	int log_fd;	       /* the file `log`, open for appending, or -1 */
};

/**
 * gn_result_dir_create() - create the result directory of a new run, with its topology.yaml and an empty log.
 * @output: the argument of -o, or NULL for the default location below the working directory.
 * @resolved: the contents of topology.yaml.
 *
 * If root runs this in another user's directory, as under sudo, that user owns the new files.
 *
 * Return: 0, or -Exxx with an error message; a failure leaves nothing behind.
 */
int gn_result_dir_create(struct gn_result_dir *f, const struct gn_topology *t, const char *output,
			 const char *resolved, struct gn_err *err);

/* Create a directory and its parents, like mkdir -p. Under sudo, each new directory gets the owner of its
 * parent. @path is modified temporarily. */
int gn_mkdir_parents(char *path, struct gn_err *err);

/* Create the missing directories above the output file or directory @path. *@ret_missing receives the number
 * of those directories, also after an error. */
int gn_mkdir_above(const char *path, unsigned *ret_missing, struct gn_err *err);

/* Remove the @missing directories that gn_mkdir_above() created for @path, as far as they are empty. */
void gn_rmdir_above(const char *path, unsigned missing);

/* Create the output directory given with the option -o, or accept an existing one if it is empty and
 * writable. @ret_made is set to true if the directory was created. */
int gn_mkdir_output(const char *output, bool *ret_made, struct gn_err *err);

/* Lock @dir for one @activity, such as "study", until *@ret_fd is closed. The caller closes it even after a
 * failure. Return: 0; -EINVAL if another process holds the lock; another -Exxx. */
int gn_lock_directory(const char *dir, const char *activity, int *ret_fd, struct gn_err *err);

/* Under sudo, change the owner of a directory and of all root-owned files in it to the owner of its
 * parent. */
void gn_result_dir_chown_tree(const char *path);

/* Make the directory @path of a run, study or hunt its user's even if the calling process is killed: start a
 * cleaner, if one is needed, that does the work of gn_result_dir_reclaim() and gn_result_dir_chown_tree().
 * The caller dismisses it. */
struct gn_cleaner gn_result_dir_guard(const char *path, bool has_containers);

/* Point the `latest` link at this result directory. Call this once run.db exists. */
int gn_result_dir_set_latest(const struct gn_result_dir *f, struct gn_err *err);

/* Take over the files that containers have left in the result directory @path; see gn_tree_reclaim(). Signals
 * wait until that is done. Call this function after the containers have ended, and then
 * gn_result_dir_chown(). */
int gn_result_dir_reclaim(const char *path, struct gn_err *err);

/* Under sudo, change the owner of the result files to the owner of the parent directory. Call this after
 * run.db is complete. */
void gn_result_dir_chown(const struct gn_result_dir *f);

/* Keep the logs and the nodes' files of a run that failed to start because of @reason. The directory gets no
 * run.db, and the next run that is given the same directory with -o replaces it. */
void gn_result_dir_keep_logs(const struct gn_result_dir *f, const char *reason);

/* Remove the result directory of a run that produced no result, undoing gn_result_dir_create(). */
void gn_result_dir_remove(const struct gn_result_dir *f);
void gn_result_dir_done(struct gn_result_dir *f);

/* Append @reason to the log in the result directory @path, and record the run as failed with the key
 * `failure` set to @kind. A run that has recorded its own end keeps it, and one that has recorded nothing
 * counts as not started. */
int gn_result_abandon(const char *path, const char *kind, const char *reason, struct gn_err *err);

/* ---- lookup.c ---- */

/**
 * gn_result_dir_find() - resolve a command-line argument to the result directory of a run.
 * @run: a result directory, its run.db, or the name or file of a topology.
 * @ret: receives the absolute path, which the caller frees.
 *
 * Return: 0; -EINVAL with an error message.
 */
int gn_result_dir_find(const char *run, char **ret, struct gn_err *err);

/**
 * gn_result_dir_find_any() - resolve a command-line argument to the result directory of a run or a study.
 * @result: anything that gn_result_dir_find() accepts, or a study's directory, study.db, name or file.
 * @ret_study: set to true for a study. If @result matches both, the run wins.
 */
int gn_result_dir_find_any(const char *result, char **ret, bool *ret_study, struct gn_err *err);

/* Check whether root is working in another user's directory, as under sudo. New files then go to that
 * user. */
bool gn_needs_chown(const char *dir, struct stat *ret);

/* Give @path to the owner of the parent of @dir. */
void gn_chown_like_parent(const char *dir, const char *path);
