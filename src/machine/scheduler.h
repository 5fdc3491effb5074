/* SPDX-License-Identifier: MIT */
/*
 * A machine's scheduler. Each call takes one connection, and returns as gn_shell_must() does.
 * `none` starts processes at once, and keeps notes of them below the machine's folder.
 */
#ifndef GN_MACHINE_SCHEDULER_H
#define GN_MACHINE_SCHEDULER_H

#include "machine/shell.h"

enum { GN_SCHEDULER_ID = 128 };

struct gn_scheduler_request {
	const char *directory;	/* in which it is submitted, as gn_script_path() takes it; or NULL */
	const char *executable; /* a script there */
	const char *name;	/* or NULL */
	uint32_t tasks;		/* an array of so many; 0: none */
	uint32_t nodes;		/* 0: the scheduler's default */
	gn_dur walltime;	/* 0: the machine's */
	bool exclusive;		/* no other job on its nodes */
	const char *note; /* a file there that gets the id as a further line, in case the answer is lost; or
			     NULL */
};

enum gn_scheduled_state {
	GN_SCHEDULED_UNKNOWN, /* there never was such a job, or it is forgotten */
	GN_SCHEDULED_QUEUED,
	GN_SCHEDULED_HELD,
	GN_SCHEDULED_RUNNING,
	GN_SCHEDULED_ENDING,
	GN_SCHEDULED_COMPLETED,
	GN_SCHEDULED_CANCELLED,
	GN_SCHEDULED_TIMEOUT,
	GN_SCHEDULED_FAILED,
};

/* Of an array: of the task that is most alive. */
struct gn_scheduled {
	const char *id; /* the caller sets it */
	enum gn_scheduled_state state;
	int64_t walltime_s;	 /* its limit; -1: none, or not known */
	int64_t queued_s, run_s; /* so far; -1: not known, or not begun */
	char reason[64];	 /* why it waits, in the scheduler's word */
};

/* Jobs of all users; each task of an array counts. */
struct gn_scheduler_summary {
	uint32_t queued, held, running, ending;
};

int gn_scheduler_submit(struct gn_machine *m, const struct gn_scheduler_request *q, char ret[GN_SCHEDULER_ID],
			struct gn_err *err);
/* A text that can be no id is UNKNOWN. */
int gn_scheduler_status(struct gn_machine *m, struct gn_scheduled *jobs, size_t n, struct gn_err *err);
/* Return: also -EINVAL: that can be no id. */
int gn_scheduler_cancel(struct gn_machine *m, const char *id, struct gn_err *err);
int gn_scheduler_summary(struct gn_machine *m, struct gn_scheduler_summary *ret, struct gn_err *err);

static inline bool gn_scheduled_is_alive(enum gn_scheduled_state state)
{
	return state >= GN_SCHEDULED_QUEUED && state <= GN_SCHEDULED_ENDING;
}

/* "QUEUED". */
const char *gn_scheduled_name(enum gn_scheduled_state state);

/* [DAYS-]HOURS:MM:SS or MINUTES:SS. Return: seconds, or -1. */
int64_t gn_walltime_parse(const char *text);
/* HH:MM:SS. Return: @buf. */
#define GN_WALLTIME_TEXT 32
const char *gn_walltime_text(int64_t seconds, char buf[GN_WALLTIME_TEXT]);

#endif
