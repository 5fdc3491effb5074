/* SPDX-License-Identifier: MIT */
/* At home: which runs are out there, which have failed how often, and which jobs follow from that. */
#ifndef GN_BATCH_LEDGER_H
#define GN_BATCH_LEDGER_H

#include "batch/spool.h"
#include "job/study_jobs.h"

struct gn_ledger {
	struct gn_study_work *work;
	struct gn_study_jobs *jobs;
	uint8_t *tries, *out; /* by run: failures; it is in a job there */
	uint32_t tasks;
	uint64_t share;		 /* of work in a job */
	size_t largest;		 /* job, in bytes */
	struct gn_buffer orders; /* records for the next visit */

	/* By the last visit, and what was offered since. */
	uint32_t n_out, n_live; /* jobs there */
	uint32_t n_ended, n_unread;

	uint32_t n_given_up, first_given_up;
	struct gn_err why; /* of that one */
};

/* @l: zeros, and to be released in any case. */
int gn_ledger_init(struct gn_ledger *l, struct gn_study_work *w, const char *const *with, struct gn_err *err);
void gn_ledger_done(struct gn_ledger *l);
void gn_ledger_divide(struct gn_ledger *l, uint32_t tasks);

/* Take what a visit has brought. @deserted: no task was alive before it began. */
int gn_ledger_read(struct gn_ledger *l, const struct gn_buffer *records, bool deserted, struct gn_err *err);

/* Order jobs for the simulated or the live runs that have none. Return: how many, or -Exxx. */
int gn_ledger_offer(struct gn_ledger *l, bool live, struct gn_err *err);

#endif
