/* SPDX-License-Identifier: MIT */
/* What the checkers of all models share. Operations are named by their index in h->ops. */
#pragma once

#include "history/check.h"

#define GN_NO_OP   UINT32_MAX
#define GN_FOREVER INT64_MAX

struct gn_checker {
	const struct gn_history *h;
	struct gn_findings *f;
	uint64_t budget;		     /* what is left for searches */
	const char *doubts[GN_N_GUARANTEES]; /* why a property is unjudged, unless it is violated */
	uint32_t last_round;		     /* of the final reads, or 0 */
	uint32_t n_replicas;		     /* that any final read asked */
};

/* The sentence for an anomaly, and the operations with which its witness begins. */
enum gn_wording {
	GN_SAY_NO_ORDER,     /* any; they are listed */
	GN_SAY_OVERWRITTEN,  /* a read, and the write that it missed */
	GN_SAY_OWN_WRITE,    /* the same */
	GN_SAY_NONMONOTONIC, /* a read, an earlier read, and the write of the earlier read's value */
	GN_SAY_INVENTED,     /* a read */
	GN_SAY_REFUSED,	     /* a read, and the refused write */
	GN_SAY_MISSING,	     /* a read of a set, and the add that it missed */
	GN_SAY_LOST,	     /* an add, and the final reads */
	GN_SAY_REVOKED,	     /* a read, and the final reads */
	GN_SAY_DUPLICATED,   /* a read */
	GN_SAY_FLICKER,	     /* a read without the value, an earlier and a later read with it */
	GN_SAY_DIVERGED,     /* two final reads */
};

static inline int64_t gn_op_start(const struct gn_history *h, uint32_t op)
{
	return h->ops[op].start - h->clock_error;
}

static inline int64_t gn_op_end(const struct gn_history *h, uint32_t op)
{
	return GN_MAX(h->ops[op].start, h->ops[op].end) + h->clock_error;
}

/* Record the anomaly @a with a witness of @n operations, of which the first becomes a.op. GN_NO_OP and
 * repetitions are left out. */
void gn_checker_report(struct gn_checker *c, struct gn_anomaly a, const uint32_t *witness, size_t n);

struct __attribute__((packed, aligned(4))) gn_ranked {
	int64_t rank;
	uint32_t item;
};

/* Sort the @n @pairs by rank, keeping the order of equal ranks, and free them. Return: their items, to
 * free(). */
uint32_t *gn_sort_ranked(struct gn_ranked *pairs, size_t n);

enum gn_difference {
	GN_READS_EQUAL,
	GN_READS_RACE, /* a write with an unknown outcome may have taken effect between them */
	GN_READS_DIFFER,
};

/* Compares two successful reads, and says about which value they disagree. */
typedef enum gn_difference gn_read_comparison(const void *context, uint32_t a, uint32_t b,
					      uint32_t *ret_value);

/* Judge the convergence of a key or the set, whose @n operations are @ops. */
void gn_check_convergence(struct gn_checker *c, const uint32_t *ops, size_t n, gn_read_comparison *compare,
			  const void *context);

void gn_check_registers(struct gn_checker *c);
void gn_check_set(struct gn_checker *c);
