/* SPDX-License-Identifier: MIT */
/* Records an anomaly that a checker has found, with its witness. */
#include "history/checker.h"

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
