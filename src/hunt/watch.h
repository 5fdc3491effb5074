/* SPDX-License-Identifier: MIT */
/* Supervises the live run of a trial: ends it once its outcome is decided or its probe is done, and records
 * the digests of the files that it uses. The run itself waits for a late recovery, because a second, longer
 * run could pass by chance, and a rare hang would then look like a slow recovery. */
#pragma once

#include "hunt/probe.h"
#include "hunt/trial.h"

struct gn_watch {
	const struct gn_subject *subject;
	const struct gn_topology *topology;
	const char *dir;	/* the result directory */
	gn_dur duration;	/* from this time on, the run ends as soon as the cluster has recovered */
	uint64_t decisive;	/* as in struct gn_trial */
	gn_dur probe;		/* likewise */
	struct gn_space *space; /* for a probe; owned */
	bool notes_executables;

	bool has_probed, has_timed_out, needs_real_disk;
	struct gn_pace pace;
	bool has_waited;      /* the cluster had not recovered after @duration */
	uint32_t broken;      /* the decisive property for which the run was interrupted, or GN_NONE */
	struct gn_err reason; /* why that property is broken, or why the probe ended early */

	/* The remaining members are private. */
	struct gn_run_control *control;
	gn_time next_check, next_scan;
	char **files;
	size_t n_files, cap_files;
};

/* Return: as gn_study_run_live(). */
int gn_watch_run(struct gn_watch *w, struct gn_err *err);

/* Judge the finished run from its result @db. Return: as gn_trial_run(). */
int gn_watch_judge(sqlite3 *db, const struct gn_watch *w, struct gn_trial_outcome *ret, struct gn_err *err);

/* Write the digests of the executables and of the topology's files to SHA256SUMS in the result directory. */
int gn_watch_save_digests(struct gn_watch *w, struct gn_err *err);

void gn_watch_done(struct gn_watch *w);
