/* SPDX-License-Identifier: MIT */
/* Distributes the runs of a study or a hunt over local worker processes. A worker receives one request at
 * a time over a socket, for a run or for a study's final analysis, and dies with its parent. */
#pragma once

#include <sys/types.h>

#include "study/execution/work.h"

struct gn_study_worker {
	pid_t pid;
	int fd; /* socket to the worker; -1 if the worker is not running */
	bool busy;
	uint32_t run;			  /* current run or GN_STUDY_ANALYSIS; valid while busy */
	const struct gn_study_work *work; /* borrowed */
};

/* A special run number that asks a worker to analyze study.db and write the reports and plots. */
#define GN_STUDY_ANALYSIS UINT32_MAX

/* Start a worker process that executes runs of @work. An SQLite connection must not be used across a fork,
 * so a study calls this before it opens study.db, which the worker opens for the analysis. */
int gn_study_worker_start(struct gn_study_worker *w, const struct gn_study_work *work, struct gn_err *err);

/* Ask the worker to execute @run, or to perform the analysis if @run is GN_STUDY_ANALYSIS. */
int gn_study_worker_request(struct gn_study_worker *w, uint32_t run, struct gn_err *err);

/* Receive the result of the study's final analysis from the worker, once the worker's socket is readable.
 * Return: the result of gn_study_analyze(), or -Exxx if the worker died. */
int gn_study_worker_collect_analysis(struct gn_study_worker *w, struct gn_err *err);

/* Kill the @n @workers, even if they are busy, and remove any partial files of an interrupted analysis. */
void gn_study_workers_stop(struct gn_study_worker *workers, uint32_t n);

enum { GN_STUDY_WORKERS_MAX = 256 };

/* Execute all remaining runs of the study @w on @n local worker processes, which must already be started.
 * Return: enum gn_study_ending or -Exxx. */
int gn_study_run_locally(struct gn_study_worker *workers, uint32_t n, struct gn_study_work *w,
			 struct gn_err *err);
