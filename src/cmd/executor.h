/* SPDX-License-Identifier: MIT */
/* Sets up and releases the executor of a study or a hunt, as --queue, --machine and --with choose it,
 * and shows the progress of its runs. */
#pragma once

#include "cmd/cmd.h"
#include "report/report.h"
#include "remote/batch/batch.h"
#include "remote/queue/queued_study.h"
#include "util/signals.h"

/* @context points into this struct, which therefore must not be copied. */
struct gn_executor_choice {
	gn_study_executor *executor; /* NULL for the local cores */
	const void *context;
	/* private */
	struct gn_hpc_cluster cluster;
	struct gn_queue_study_options queue;
	struct gn_batch batch;
	char *parked;
};

/**
 * gn_executor_choose() - choose the executor that the options @o ask for, without connecting to anything.
 * @file: the study or topology file; a file of machines is looked for next to it.
 * @signals: interrupts waits for the broker. The caller may open it later.
 * @ret: zeroed by the caller, who calls gn_executor_choice_done() even after a failure.
 */
int gn_executor_choose(const struct gn_options *o, const char *file, struct gn_signals *signals,
		       struct gn_executor_choice *ret, struct gn_err *err);

/* Remove what is left on the machine, if there is one, once the work in the local @dir is complete. */
void gn_executor_finish(struct gn_executor_choice *c, const char *dir);

/* Also remove the remote directory of a hunt that has ended between two batches. */
void gn_executor_choice_done(struct gn_executor_choice *c);

/* What a study, a hunt or a retest needs to show its progress, and to be interrupted. */
struct gn_display {
	struct gn_signals signals;
	struct gn_progress progress;
	bool quiet;
};

int gn_display_progress(void *display, const struct gn_status *s);
