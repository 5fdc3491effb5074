/* SPDX-License-Identifier: MIT */
/*
 * Judges the consistency of a history. A property is violated only if the history proves it, and holds only
 * if the history could have shown a violation. gossipnet-consistency(7) defines the properties. The checkers
 * judge operations alone; store/consistency adds what only a run knows. The budget of a search counts steps
 * and not time, so that load cannot change a verdict.
 */
#pragma once

#include "history/history.h"

struct gn_anomaly {
	int64_t staleness;  /* of a stale read: how long it had certainly been out of date when it began */
	uint32_t op;	    /* the index in h->ops of the read that shows it; for a lost value, of the add */
	uint32_t value;	    /* the value concerned, or GN_NO_TEXT */
	uint32_t witness;   /* the index of its first operation in gn_findings.witnesses */
	uint32_t n_witness; /* these operations are a violation by themselves */
	uint8_t property;   /* enum gn_guarantee */
	uint8_t wording;    /* for gn_anomaly_text() */
};

enum gn_finding_outcome { GN_FINDING_UNJUDGED, GN_FINDING_HOLDS, GN_FINDING_VIOLATED };

struct gn_findings {
	struct gn_finding {
		enum gn_finding_outcome outcome;
		size_t count;	/* of anomalies */
		size_t example; /* if violated: the index of the earliest anomaly, or of the stalest read */
		/* If violated, the text of the example. If unjudged, the reason, such as "no read succeeded".
		 * NULL if the property holds or does not apply to the model. */
		char *text;
	} of[GN_N_GUARANTEES];
	struct gn_anomaly *anomalies; /* in no particular order */
	size_t n_anomalies, anomalies_cap;
	uint32_t *witnesses; /* indexes in h->ops */
	size_t n_witnesses, witnesses_cap;
	uint64_t search_steps; /* 0 if no key needed the search */
};

/* The default for the steps that searches may take, which is about two seconds' work. */
#define GN_SEARCH_BUDGET UINT64_C(400000000)

/* Judge all properties of the model of @h, which has no transactions. The @budget also bounds the searches'
 * memory, to about one byte for two steps. The caller releases @ret with gn_findings_done(). */
void gn_history_check(const struct gn_history *h, uint64_t budget, struct gn_findings *ret);

/* Return whether the whole witness of @a is a cas that found a value which nobody had written. */
static inline bool gn_is_baseless_cas(const struct gn_history *h, const struct gn_anomaly *a)
{
	return a->n_witness == 1 && h->ops[a->op].function == GN_OP_CAS && h->ops[a->op].outcome == GN_OP_OK;
}

/* Describe the anomaly @a of @f in one or two sentences, without a final period. Return: one printable line,
 * to free(). It quotes names and values, so HTML must still escape it. */
char *gn_anomaly_text(const struct gn_history *h, const struct gn_findings *f, const struct gn_anomaly *a);

void gn_findings_done(struct gn_findings *f);
