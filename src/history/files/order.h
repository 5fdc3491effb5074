/* SPDX-License-Identifier: MIT */
/*
 * Decides which entry of a history file precedes which. The evidence is the sequence of the entries, and
 * their times. Where the two disagree, a file can have two readings, and a verdict needs both.
 */
#pragma once

#include "history/files/edn.h"

/* The invocation or the completion of an operation. */
struct gn_place {
	int64_t time; /* or -1 */
	uint32_t line;
	/* Orders the entries of one process that have the same time. It is even for an invocation. */
	uint32_t step;
};

/* The latest entry of a process; zeroed at first. */
struct gn_process_clock {
	struct gn_edn time; /* the latest time of its own that an entry had */
	size_t place;	    /* plus 1 */
};

/* A zeroed order is empty. */
struct gn_entry_order {
	struct gn_place *places;
	size_t n, cap;
	struct gn_edn latest_time;
	bool has_duration;	      /* a completion has a time of its own */
	int64_t index, invoked_index; /* of the latest entry and invocation */
	/* The line of the first entry with each defect, or 0. */
	uint32_t unordered_index;  /* its index is missing, or not above that of the entry before */
	uint32_t earlier_index;	   /* it is an invocation with a lower index than the invocation before */
	uint32_t untimed;	   /* its time is missing, or no natural number */
	uint32_t earlier_time;	   /* its time is before that of the entry before */
	uint32_t earlier_own_time; /* its time is before that of the previous entry of its process */
};

struct gn_ordered_entry {
	const struct gn_edn *time, *index; /* NULL if absent */
	uint32_t line;
	bool is_invocation; /* otherwise it completes the previous entry of its process */
};

/* Append @e, an entry of the process with @clock. Return: 0 or -ENOMEM. */
int gn_entry_order_add(struct gn_entry_order *o, const struct gn_ordered_entry *e,
		       struct gn_process_clock *clock);

struct gn_order_reading {
	const char *unit; /* what the numbers of the places count, or NULL if they are times */
	bool needs_lines; /* each entry has a line of its own, which its number does not tell */
	/* If there are two readings, the reason, which follows "the verdict depends on"; otherwise NULL. */
	const char *doubt;
};

/*
 * Replace the time of each place by a number, so that an entry precedes those with greater numbers in the
 * first or the @second reading.
 * Return: 0, or -EINVAL with a message that begins with the number of a line and a colon.
 */
int gn_entry_order_resolve(struct gn_entry_order *o, bool second, struct gn_order_reading *ret,
			   struct gn_err *err);
