/* SPDX-License-Identifier: MIT */
/*
 * A history in memory: the operations that clients performed on registers or on a set, or their transactions,
 * in any order. history/check.h judges it. Every text (key, value, name of a session or replica) is stored
 * once, and is represented by its number.
 */
#pragma once

#include "config/consistency.h"
#include "util/util.h"

enum gn_op_outcome {
	GN_OP_OK,
	GN_OP_FAILED,	/* it certainly had no effect, and tells nothing about the state */
	GN_OP_REJECTED, /* a cas that found another value than the expected one */
	GN_OP_UNKNOWN,	/* it may take effect at any time after its start, even after its end, or never */
};

/* The number of the empty text, which also stands for no value, no key, and an unknown name. */
#define GN_NO_TEXT 0

struct gn_op {
	/* The invocation and the completion, in nanoseconds or as positions in a file, within +-2^62. An
	 * operation precedes another only if its end is less than the other's start. */
	int64_t start, end;
	uint32_t session; /* the name of the client instance or process, whose operations may overlap */
	uint32_t replica; /* the name of the server that was asked */
	uint32_t key;	  /* of a register; a history has only one set */
	union {
		struct {
			uint32_t value;	   /* read, written, appended or added */
			uint32_t expected; /* by a cas */
		};
		struct {
			uint32_t first_range, n_ranges; /* a read of a set; see gn_history_set_members() */
		};
		struct {
			uint32_t first_step, n_steps; /* of GN_OP_TXN, in gn_history.steps */
		};
	};
	uint16_t final;	  /* 0, or the round (1, 2, ...) of the reads of all replicas at the end */
	uint8_t function; /* enum gn_op_function */
	uint8_t outcome;  /* enum gn_op_outcome */
};

/* In a history that does not name replicas, each session is taken to stay with one. */
static inline uint32_t gn_op_replica(const struct gn_op *op)
{
	return op->replica ?: op->session;
}

/* One read or change within a transaction. A read has a result only if its transaction has committed. */
struct gn_txn_step {
	uint32_t key;
	union {
		uint32_t value;		/* written, appended, or read from a register */
		uint32_t first_element; /* a read of a list, in gn_history.elements */
	};
	uint32_t n_elements;
	uint8_t function; /* GN_OP_READ, GN_OP_WRITE or GN_OP_APPEND */
};

/* The texts with the numbers from @first to @last, inclusive. */
struct gn_text_range {
	uint32_t first, last;
};

/* A zeroed history is an empty history of registers. The caller sets the first five members, and may change
 * the operations that it has added. */
struct gn_history {
	enum gn_history_model model;
	uint32_t initial; /* the value of each register before its first write */
	const char *unit; /* NULL, or what start and end count if they only give the order, such as "line" */
	bool incomplete;  /* some writes, each of a value of its own, may have no record */
	int64_t clock_error; /* the checkers widen every operation by this much at both ends */

	struct gn_op *ops;
	size_t n_ops, ops_cap;
	uint32_t *lines; /* NULL, or the line of each invocation in a file, if the unit is another */
	struct gn_text_range *ranges;
	size_t n_ranges, ranges_cap;
	struct gn_txn_step *steps; /* in the order of their transactions */
	size_t n_steps, steps_cap;
	uint32_t *elements;
	size_t n_elements, elements_cap;

	size_t n_texts; /* the highest number of a text */
	struct gn_history_texts *texts;
};

/* Store in @ret the number of the @n bytes at @text. New texts get consecutive numbers, from 1.
 * Return: 0 or -ENOMEM. */
int gn_history_intern(struct gn_history *h, const char *text, size_t n, uint32_t *ret);

/* Return the text with the number @id, which ends with a NUL and is valid until the next text is added. */
const char *gn_history_text(const struct gn_history *h, uint32_t id);
size_t gn_history_text_length(const struct gn_history *h, uint32_t id);

/* Append a copy of @op to h->ops. Return: 0 or -ENOMEM. */
int gn_history_add(struct gn_history *h, const struct gn_op *op);

/*
 * Record in @read, before or after it is added, that it returned the values in the @n @ranges, which this
 * function reorders. A value that was returned twice is in two ranges. Adjacent ranges are merged, so a read
 * takes little memory if the values were interned in about the order in which they were added.
 * Return: 0 or -ENOMEM.
 */
int gn_history_set_members(struct gn_history *h, struct gn_op *read, struct gn_text_range *ranges, size_t n);

/* Append a copy of @step to @txn, before any other operation gets a step. Return: 0 or -ENOMEM. */
int gn_history_add_step(struct gn_history *h, struct gn_op *txn, const struct gn_txn_step *step);

/* Append @value to the list that @read returned, before any other read gets one. Return: 0 or -ENOMEM. */
int gn_history_add_element(struct gn_history *h, struct gn_txn_step *read, uint32_t value);

void gn_history_done(struct gn_history *h);
