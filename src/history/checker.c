/* SPDX-License-Identifier: MIT */
#include "history/checker.h"

#include <string.h>

/* Longer witnesses come from the search, which repeats no operation. */
enum { SHORT_WITNESS = 16 };

void gn_checker_report(struct gn_checker *c, struct gn_anomaly a, const uint32_t *witness, size_t n)
{
	struct gn_findings *f = c->f;

	a.witness = (uint32_t)f->n_witnesses;
	for (size_t i = 0; i < n; i++) {
		bool skip = witness[i] == GN_NO_OP;

		for (size_t j = 0; j < i && n <= SHORT_WITNESS; j++)
			skip |= witness[j] == witness[i];
		if (!skip)
			*GN_APPEND(f->witnesses, f->n_witnesses, f->witnesses_cap) = witness[i];
	}
	a.n_witness = (uint32_t)(f->n_witnesses - a.witness);
	a.op = f->witnesses[a.witness];
	*GN_APPEND(f->anomalies, f->n_anomalies, f->anomalies_cap) = a;
}

/* Histories are nearly in order, and then this merge sort takes little more than linear time. */
static void merge_sort(struct gn_ranked *pairs, size_t n, struct gn_ranked *spare)
{
	if (n < 2)
		return;
	size_t right = n / 2, to = right, n_left = 0;

	merge_sort(pairs, right, spare);
	merge_sort(pairs + right, n - right, spare);
	for (; to && pairs[to - 1].rank > pairs[right].rank; to--)
		n_left++;
	memcpy(spare, pairs + to, n_left * sizeof(*pairs));
	for (size_t left = 0; left < n_left; to++)
		pairs[to] =
			right < n && pairs[right].rank < spare[left].rank ? pairs[right++] : spare[left++];
}

uint32_t *gn_sort_ranked(struct gn_ranked *pairs, size_t n)
{
	struct gn_ranked *spare = gn_alloc(n / 2, sizeof(*spare));

	merge_sort(pairs, n, spare);
	free(spare);
	uint32_t *items = gn_alloc(n, sizeof(*items));

	for (size_t i = 0; i < n; i++)
		items[i] = pairs[i].item;
	free(pairs);
	return items;
}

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
