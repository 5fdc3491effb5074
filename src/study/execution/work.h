/* SPDX-License-Identifier: MIT */
/* The interface between a study and the executor that performs its remaining runs: the local CPU cores, a
 * job queue or an HPC cluster. A hunt presents each batch of its trials as a study with one point. */
#pragma once

#include "study/execution/order.h"
#include "study/outcome.h"
#include "util/buffer.h"

struct gn_study_work;
struct gn_trial_batch;

/* What differs between the runs of a study and the trials of a hunt. */
struct gn_work_type {
	const char *name;  /* "study" or "hunt", for messages */
	bool closes_files; /* local workers close the file descriptors that they inherit */
	/* Execute @run in a local worker process, and append its outcome to @reply. */
	int (*execute)(const struct gn_study_work *w, uint32_t run, struct gn_buffer *reply,
		       struct gn_err *err);
	/* Store the outcome that execute() has produced. */
	int (*store)(struct gn_study_work *w, uint32_t run, void *reply, struct gn_err *err);
	/* Set an error message that names the failed @run and the cause @why. Return: @code. */
	int (*fail_run)(const struct gn_study_work *w, uint32_t run, int code, const char *why,
			struct gn_err *err);
	bool (*should_continue)(struct gn_study_work *w);
};

struct gn_study_work {
	const struct gn_work_type *type;
	const struct gn_trial_batch *batch; /* NULL for a study */
	const struct gn_study_plan *plan;
	const char *dir; /* the study's directory, locked */
	/* the runs that were not yet stored when this execution began; never empty */
	struct gn_study_order order;
	const uint8_t *has; /* indexed by run: nonzero if the run is stored in study.db */
	uint32_t done;	    /* number of stored runs */
};

enum gn_study_ending { GN_STUDY_COMPLETE, GN_STUDY_STOPPED };

/* Callback that executes all remaining runs of the study @w and stores each outcome with
 * gn_study_work_add() or gn_trial_batch_add(). Return: enum gn_study_ending or -Exxx. */
typedef int gn_study_executor(const void *context, struct gn_study_work *w, struct gn_err *err);

/* Store the outcome of @run in study.db, unless that run is stored already. */
int gn_study_work_add(struct gn_study_work *w, uint32_t run, const struct gn_study_outcome *o,
		      struct gn_err *err);

#define GN_STUDY_PROGRESS (200 * GN_MSEC)

/*
 * Report the study's progress; call this every GN_STUDY_PROGRESS ns. @work is a struct gn_study_work,
 * passed as void * so that the function can serve as a cancel callback. Return: false once the user has
 * interrupted the study.
 */
static inline bool gn_study_should_continue(void *work)
{
	struct gn_study_work *w = work;

	return w->type->should_continue(w);
}
