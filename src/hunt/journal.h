/* SPDX-License-Identifier: MIT */
/* The database hunt.db, which holds the outcome of every trial. A hunt is a deterministic function of these
 * outcomes, so it resumes by starting again and executing only the trials that the journal lacks. */
#pragma once

#include "hunt/hunt.h"

struct gn_journal;

/* Create or lock the directory @o->dir and open its journal. *@ret_spent receives the time that a resumed
 * hunt has used. Close *@ret even after a failure. */
int gn_journal_open(const struct gn_hunt_options *o, struct gn_journal **ret, gn_dur *ret_spent,
		    struct gn_err *err);
void gn_journal_close(struct gn_journal *j);

/* Return: 1 if the outcome of the attempt @attempt of @trial is stored, 0 if it is not, or -Exxx. */
int gn_journal_find(struct gn_journal *j, const struct gn_trial *trial, uint32_t attempt,
		    struct gn_trial_outcome *ret, struct gn_err *err);
int gn_journal_add(struct gn_journal *j, const struct gn_trial *trial, uint32_t attempt,
		   const struct gn_trial_outcome *o, struct gn_err *err);

/* Store the JSON @text of a trial's sightings under the new ID *@ret. */
int gn_journal_add_sightings(struct gn_journal *j, const char *text, int64_t *ret, struct gn_err *err);
/* Return the sightings with @id, or NULL. */
json_t *gn_journal_sightings(struct gn_journal *j, int64_t id);

/* Make the added outcomes durable, with the time that the hunt has used. */
int gn_journal_commit(struct gn_journal *j, gn_dur spent, struct gn_err *err);

/* Record that the hunt has ended, and how much of each limit it @used. A later command resumes the hunt only
 * if each of its limits exceeds that amount. */
int gn_journal_finish(struct gn_journal *j, const uint64_t used[GN_HUNT_LIMITS], struct gn_err *err);

/* Forget all outcomes. */
int gn_journal_clear(struct gn_journal *j, struct gn_err *err);

/* If the hunt in the journal @path cannot be resumed, set *@ret to a description of it. A finished hunt is
 * resumed only if the limits allow more runs, because the programs under test may have changed since. */
int gn_journal_find_obstacle(const char *path, const struct gn_hunt_options *o, uint64_t definition,
			     const char **ret, struct gn_err *err);

/* Lock @o->dir, which then is empty or has a journal @path that can be resumed. The caller closes
 * *@lock_fd. */
int gn_hunt_claim_directory(const char *path, int *lock_fd, const struct gn_hunt_options *o,
			    uint64_t definition, struct gn_err *err);
