/* SPDX-License-Identifier: MIT */
#include "store/consistency/isolation.h"

#include <string.h>

#include "history/checker.h"
#include "history/transactions/isolation.h"
#include "store/consistency/suspects.h"
#include "util/printable.h"

enum { TEXTS_PER_KIND = 3 };

struct isolation_writer {
	const struct gn_checked_history *s;
	struct gn_txn_findings found;
	struct gn_txn_tally tallies[GN_N_TXN_TALLIES];
	struct {
		size_t written;
		bool is_usual; /* it occurred before the first fault, so no fault is blamed for it */
	} kinds[GN_N_TXN_TALLIES];
};

/* Return @a as one line without a final period, to free(). */
static char *describe(const struct isolation_writer *w, const struct gn_txn_finding *a)
{
	GN_CLEANUP(gn_free_p) char *title = gn_txn_finding_title(a, false);
	GN_CLEANUP(gn_free_p) char *text = gn_txn_finding_text(&w->s->p->h, &w->found, a);

	gn_join_lines(text);
	return gn_format("%s: %.*s", title, (int)strlen(text) - 1, text);
}

/* The example for a level is that of the first kind that rules it out. */
static void summarize(const struct isolation_writer *w, struct gn_findings *ret)
{
	for (enum gn_level level = 0; level < GN_N_LEVELS; level++) {
		struct gn_finding *of = &ret->of[gn_guarantee_of_level(level)];

		for (const struct gn_txn_tally *t = w->tallies; t < w->tallies + GN_N_TXN_TALLIES; t++) {
			if (!t->count || !gn_rules_out(t->example, level))
				continue;
			of->text = of->text ?: describe(w, t->example);
			of->count += t->count;
		}
		of->text = of->text ?: gn_strdup(w->found.doubt);
		of->outcome = of->count	 ? GN_FINDING_VIOLATED
			      : of->text ? GN_FINDING_UNJUDGED
					 : GN_FINDING_HOLDS;
	}
}

/* Return the transaction of the witness of @a that began last, or with @first the one that began first. */
static uint32_t find_outer(const struct isolation_writer *w, const struct gn_txn_finding *a, bool first)
{
	const struct gn_txn_link *links = w->found.links + a->first_link;
	const struct gn_op *ops = w->s->p->h.ops;
	uint32_t op = links->op;

	for (uint32_t i = 1; i < a->n_links; i++)
		op = (ops[links[i].op].start < ops[op].start) == first ? links[i].op : op;
	return op;
}

/* The text of a cycle begins with a line for each link. */
static int write_witness(const struct isolation_writer *w, const struct gn_txn_finding *a, int64_t id,
			 struct gn_err *err)
{
	static const char *const dependencies[] = { "ww", "wr", "rw", NULL, "session", "real-time" };
	const struct gn_txn_link *links = w->found.links + a->first_link;
	GN_CLEANUP(gn_free_p) char *text = gn_txn_finding_text(&w->s->p->h, &w->found, a);
	const bool is_cycle = a->kind >= GN_TXN_G0;
	char *rest = text;
	int r = 0;

	for (uint32_t i = 0, number = 0; !r && i < GN_MIN(a->n_links, (uint32_t)GN_TXN_LINKS_SHOWN + 1);
	     i++) {
		const struct gn_txn_link *l = &links[i];
		const struct gn_value row = gn_integer(w->s->p->sources[l->op].row);
		const char *dependency =
			dependencies[l->dependency + (l->dependency == GN_COMMIT_BEGIN ? l->order : 0)];

		if (!is_cycle && i && l->op == l[-1].op)
			continue;
		r = gn_db_execute(w->s->db, "INSERT INTO witness VALUES(?, ?)", GN_ROW(gn_integer(id), row),
				  err)
			    ?: gn_db_execute(
				       w->s->db, "INSERT INTO witness_transaction VALUES(?, ?, ?, ?, ?)",
				       GN_ROW(gn_integer(id), gn_integer(++number), row,
					      gn_text(is_cycle && i < GN_TXN_LINKS_SHOWN ? dependency : NULL),
					      gn_text(is_cycle ? strsep(&rest, "\n") : NULL)),
				       err);
	}
	return r;
}

static int write_anomaly(struct isolation_writer *w, const struct gn_txn_finding *a, int64_t id,
			 struct gn_err *err)
{
	const struct gn_past_history *p = w->s->p;
	const size_t kind = gn_txn_tally_of(a);
	const uint32_t last = find_outer(w, a, false);
	const int32_t target = p->sources[last].target;
	const struct gn_recorded_fault *fault =
		w->kinds[kind].is_usual
			? NULL
			: gn_suspects_find(w->s->faults, target, p->h.ops[find_outer(w, a, true)].start,
					   p->h.ops[last].end)
				  .only;
	const bool is_example = w->kinds[kind].written++ < TEXTS_PER_KIND || a == w->tallies[kind].example;
	GN_CLEANUP(gn_free_p) char *text = is_example ? describe(w, a) : NULL;
	GN_CLEANUP(gn_free_p)
	char *name = gn_format("%s%s", gn_txn_anomalies[a->kind].name, gn_txn_orders[a->order].suffix);
	const int r = gn_db_execute(
		w->s->db, "INSERT INTO anomaly VALUES(?, ?, ?, NULL, ?, ?, ?, NULL, NULL, ?, ?)",
		GN_ROW(gn_integer(id), gn_text(w->s->name), gn_text(name), gn_integer(p->h.ops[last].start),
		       gn_integer(p->sources[last].client), target ? gn_integer(target) : GN_NULL,
		       fault ? gn_integer(fault->id) : GN_NULL, gn_text(text)),
		err);

	return r || !text ? r : write_witness(w, a, id, err);
}

static int write_anomalies(struct isolation_writer *w, int64_t *last_id, struct gn_err *err)
{
	const struct gn_recorded_faults *f = w->s->faults;
	const struct gn_op *ops = w->s->p->h.ops;
	const size_t standing = gn_faults_begun(f, GN_RECORDING_DELAY), n = w->found.n;
	struct gn_ranked *pairs = gn_alloc(n, sizeof(*pairs));
	int r = 0;

	for (uint32_t i = 0; i < n; i++) {
		const struct gn_op *last = &ops[find_outer(w, &w->found.all[i], false)];

		w->kinds[gn_txn_tally_of(&w->found.all[i])].is_usual |=
			standing < f->n && last->end < f->all[standing].begin;
		pairs[i] = (struct gn_ranked){ last->start, i };
	}
	GN_CLEANUP(gn_free_p) uint32_t *by_time = gn_sort_ranked(pairs, n);

	for (size_t i = 0; !r && i < n; i++)
		r = write_anomaly(w, &w->found.all[by_time[i]], ++*last_id, err);
	return r;
}

int gn_derive_isolation(struct gn_checked_history s, int64_t *last_id, struct gn_err *err)
{
	GN_CLEANUP(gn_findings_done) struct gn_findings levels = { 0 };
	struct isolation_writer w = { .s = &s };

	gn_transactions_check(&s.p->h, &w.found);
	gn_txn_findings_tally(&w.found, w.tallies);
	summarize(&w, &levels);
	s.f = &levels;
	const char *setup_error = gn_find_setup_error(&s);
	const int r = gn_judge_guarantees(&s, setup_error, err)
			      ?: setup_error ? 0
					     : write_anomalies(&w, last_id, err);

	gn_txn_findings_done(&w.found);
	return r;
}
