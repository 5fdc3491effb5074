/* SPDX-License-Identifier: MIT */
#include "history/checker.h"

static void (*const checkers[])(struct gn_checker *c) = {
	[GN_HISTORY_REGISTER] = gn_check_registers,
	[GN_HISTORY_SET] = gn_check_set,
};
_Static_assert(GN_ARRAY_LEN(checkers) == GN_HISTORY_LIST_APPEND, "each model without transactions needs one");

/* Return why no property of @h can hold, or NULL. */
static const char *lack_of_evidence(const struct gn_history *h)
{
	/* By key, the write that was acknowledged first. */
	GN_CLEANUP(gn_free_p) const struct gn_op **first = gn_alloc(h->n_texts + 1, sizeof(*first));
	bool any_read = false, any_write = false, any_both = false, any_later = false;

	for (const struct gn_op *op = h->ops; op < h->ops + h->n_ops; op++)
		if (op->outcome == GN_OP_OK && op->function != GN_OP_READ &&
		    (!first[op->key] || op->end < first[op->key]->end))
			first[op->key] = op;
	for (const struct gn_op *op = h->ops; op < h->ops + h->n_ops; op++) {
		any_write |= op == first[op->key];
		if (op->outcome != GN_OP_OK || op->function != GN_OP_READ)
			continue;
		const bool saw_write = h->model == GN_HISTORY_SET ? op->n_ranges : op->value != h->initial;

		any_read = true;
		any_both |= first[op->key] != NULL;
		any_later |= first[op->key] && (saw_write || first[op->key]->end < op->start);
	}
	if (!any_read || !any_write)
		return any_read ? "no write was acknowledged" : "no read succeeded";
	if (!any_later)
		return any_both ? "no read followed a write" : "no key was both written and read";
	return h->incomplete ? "some operations were not recorded" : NULL;
}

static void survey_final_reads(struct gn_checker *c)
{
	GN_CLEANUP(gn_free_p) bool *asked = gn_alloc(c->h->n_texts + 1, sizeof(*asked));

	for (size_t i = 0; i < c->h->n_ops; i++) {
		const struct gn_op *op = &c->h->ops[i];

		if (!op->final)
			continue;
		c->last_round = GN_MAX(c->last_round, op->final);
		c->n_replicas += !asked[gn_op_replica(op)];
		asked[gn_op_replica(op)] = true;
	}
}

static void choose_examples(const struct gn_history *h, struct gn_findings *f)
{
	for (size_t i = 0; i < f->n_anomalies; i++) {
		const struct gn_anomaly *a = &f->anomalies[i];
		struct gn_finding *of = &f->of[a->property];
		const struct gn_anomaly *best = &f->anomalies[of->example];

		if (!of->count++ || a->staleness > best->staleness ||
		    (a->staleness == best->staleness && h->ops[a->op].start < h->ops[best->op].start))
			of->example = i;
	}
}

void gn_history_check(const struct gn_history *h, uint64_t budget, struct gn_findings *ret)
{
	struct gn_checker c = { .h = h, .f = ret, .budget = budget };
	const char *lack = lack_of_evidence(h);

	*ret = (struct gn_findings){ 0 };
	survey_final_reads(&c);
	checkers[h->model](&c);
	choose_examples(h, ret);
	for (size_t p = 0; p < GN_N_GUARANTEES; p++) {
		struct gn_finding *of = &ret->of[p];

		if (of->count) {
			of->outcome = GN_FINDING_VIOLATED;
			of->text = gn_anomaly_text(h, ret, &ret->anomalies[of->example]);
		} else if (gn_guarantee_applies(p, h->model)) {
			of->text = gn_strdup(lack ?: c.doubts[p]);
			of->outcome = of->text ? GN_FINDING_UNJUDGED : GN_FINDING_HOLDS;
		}
	}
}

void gn_findings_done(struct gn_findings *f)
{
	for (size_t p = 0; p < GN_N_GUARANTEES; p++)
		free(f->of[p].text);
	free(f->anomalies);
	free(f->witnesses);
	*f = (struct gn_findings){ 0 };
}
