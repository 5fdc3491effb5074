/* SPDX-License-Identifier: MIT */
/* Checks whether the final reads of all replicas agree, for any model. */
#include "history/checker.h"

enum { COMPARED_MAX = 8 };

/* The first final reads of a key. Comparing all pairs of very many would take too long. */
struct results {
	uint32_t reads[COMPARED_MAX], n;
};

/* Compare @read with the @results so far, and add it to them. Return: whether further reads are of use. The
 * final reads are repeated while they differ, so a race explains a difference only in their first round. */
static bool add_result(struct gn_checker *c, struct results *results, uint32_t read,
		       gn_read_comparison *compare, const void *context)
{
	for (uint32_t i = 0, value; i < results->n; i++) {
		const enum gn_difference difference = compare(context, results->reads[i], read, &value);

		if (difference == GN_READS_EQUAL)
			continue;
		if (difference == GN_READS_DIFFER || c->last_round > 1) {
			gn_checker_report(c,
					  (struct gn_anomaly){ .property = GN_GUARANTEE_CONVERGED,
							       .wording = GN_SAY_DIVERGED,
							       .value = value },
					  (uint32_t[]){ results->reads[i], read }, 2);
			return false;
		}
		c->doubts[GN_GUARANTEE_CONVERGED] =
			"a write with an unknown outcome may have taken effect between the final reads";
		if (results->n == COMPARED_MAX)
			return false;
	}
	if (results->n < COMPARED_MAX)
		results->reads[results->n++] = read;
	return true;
}

void gn_check_convergence(struct gn_checker *c, const uint32_t *ops, size_t n, gn_read_comparison *compare,
			  const void *context)
{
	const struct gn_history *h = c->h;
	const char **doubt = &c->doubts[GN_GUARANTEE_CONVERGED];
	int64_t last_write = INT64_MIN;
	struct results results = { .n = 0 };
	uint32_t answered = 0;

	for (size_t i = 0; i < n; i++) {
		const struct gn_op *op = &h->ops[ops[i]];

		if (op->function != GN_OP_READ && (op->outcome == GN_OP_OK || op->outcome == GN_OP_UNKNOWN))
			last_write = GN_MAX(last_write, gn_op_end(h, ops[i]));
	}
	for (size_t i = 0; i < n && c->last_round; i++) {
		const struct gn_op *op = &h->ops[ops[i]];

		if (op->final != c->last_round || op->outcome != GN_OP_OK)
			continue;
		answered++;
		if (gn_op_start(h, ops[i]) <= last_write)
			*doubt = "a write was still in progress when the final reads began";
		else if (!add_result(c, &results, ops[i], compare, context))
			return;
	}
	if (!c->last_round)
		*doubt = "the replicas were not read at the end";
	else if (answered < c->n_replicas)
		*doubt = "a replica did not answer the final read";
	else if (answered < 2)
		*doubt = "only one replica was read at the end";
}
