/* SPDX-License-Identifier: MIT */
/* Puts the witness of an anomaly of transactions into words. Its transactions are called T1, T2 and so on. */
#include "history/wording.h"

#include "history/transactions/key.h"

enum { ELEMENTS_SHOWN = 5 };

/*
 * In a sentence, % is followed by a letter and a position in the witness:
 *
 *	t  its transaction		r  "read key 2 as [1 3]"
 *	x  the anomaly's value		w  "appended 4 to key 2"
 *	v  the value of its write	a  "appended" or "wrote"
 */
static const char *const sentences[GN_TXN_G0] = {
	[GN_TXN_INVENTED] = "%t0 %r0, but no transaction %a0 %x0.",
	[GN_TXN_DUPLICATED] = "%t0 %r0, which has %x0 more than once.",
	[GN_TXN_ABORTED_READ] = "%t0 %r0, but %t1, which %a1 %v1, was aborted.",
	[GN_TXN_INTERMEDIATE_READ] = "%t0 %r0, but %t1 %a1 %v1 and then %v2 before its commit.",
	[GN_TXN_INTERNAL] = "%t1 %w1, but then %r0.",
	[GN_TXN_INCOMPATIBLE_ORDER] = "%t0 %r0, but %t1 %r1, and neither list is the beginning of the other.",
	[GN_TXN_NONREPEATABLE_READ] = "%t0 %r0, and then %r1, without having changed it.",
	[GN_TXN_LOST_UPDATE] = "%t0 %r0, and %a1 %v1.\n%t2 read the same, and %a3 %v3.",
};
static const char premature_read[] = "%t0 %r0, but %a1 %v1 only afterward.",
		  misordered_appends[] = "%t0 %r0, but %t1 appended %v1 before %v2.";

/* The positions 0 and 1 are the two ends of the dependency. */
static const char *const dependencies[] = {
	[GN_WRITE_WRITE] = "%t0 %w0 before %t1 %a1 %v1",
	[GN_WRITE_READ] = "%t0 %w0, and %t1 then %r1",
	[GN_READ_WRITE] = "%t0 %r0 before %t1 %a1 %v1",
	[GN_COMMIT_BEGIN] = "%t0 committed before %t1 began",
};

/* By whether the dependency is GN_COMMIT_BEGIN, and by the order that it assumes. */
static const char *const reasons[2][GN_REAL_TIME_ORDER + 1] = {
	{ ".", ", going by the order of a session.", ", going by real time." },
	{ ".", " in the same session.", "." },
};

struct txn_writer {
	struct gn_wording_output out;
	const struct gn_txn_finding *a;
	uint32_t ops[GN_TXN_LINKS_SHOWN + 1]; /* T1, T2 and so on */
	uint32_t n_ops;
};

static void put_value(const struct txn_writer *w, const char *before, uint32_t id)
{
	gn_put_text(&w->out, before, id, id ? "" : "nil");
}

static void put_elements(const struct txn_writer *w, const uint32_t *elements, uint32_t from, uint32_t to)
{
	for (uint32_t i = from; i < to; i++)
		put_value(w, i ? " " : "", elements[i]);
}

/* A long list shows its end, and the neighbors of the anomaly's value. */
static void put_list(const struct txn_writer *w, const struct gn_txn_step *read)
{
	const uint32_t n = read->n_elements, *elements = n ? w->out.h->elements + read->first_element : NULL;
	const uint32_t tail = n > ELEMENTS_SHOWN + 1 ? n - ELEMENTS_SHOWN : 0;
	uint32_t at = 0, shown = 0;

	while (at < tail && elements[at] != w->a->value)
		at++;
	fputc('[', w->out.f);
	if (at < tail) {
		fputs(at > 1 ? "..." : "", w->out.f);
		put_elements(w, elements, at ? at - 1 : 0, shown = at + 2);
	}
	fputs(shown >= tail ? "" : shown ? " ..." : "...", w->out.f);
	put_elements(w, elements, GN_MAX(shown, tail), n);
	fputc(']', w->out.f);
}

static uint32_t number_of(const struct txn_writer *w, uint32_t op)
{
	uint32_t i = 0;

	while (i < w->n_ops && w->ops[i] != op)
		i++;
	return i + 1;
}

static void put_field(const struct txn_writer *w, char letter, const struct gn_txn_link *link)
{
	const bool has_lists = w->out.h->model == GN_HISTORY_LIST_APPEND;
	const struct gn_txn_step *step = letter == 't' ? NULL : &w->out.h->steps[link->step];

	switch (letter) {
	case 't':
		return (void)fprintf(w->out.f, "T%u", number_of(w, link->op));
	case 'r':
		put_value(w, "read key ", step->key);
		fputs(" as ", w->out.f);
		return has_lists ? put_list(w, step) : put_value(w, "", step->value);
	case 'w':
		put_value(w, has_lists ? "appended " : "wrote ", step->value);
		return put_value(w, " to key ", step->key);
	case 'a':
		return (void)fputs(has_lists ? "appended" : "wrote", w->out.f);
	default:
		return put_value(w, "", letter == 'x' ? w->a->value : step->value);
	}
}

static void put_sentence(const struct txn_writer *w, const char *p, const struct gn_txn_link *links)
{
	for (; *p; p += *p == '%' ? 3 : 1) {
		if (*p == '%')
			put_field(w, p[1], &links[p[2] - '0']);
		else
			fputc(*p, w->out.f);
	}
}

static void put_transaction(const struct txn_writer *w, const struct gn_op *op)
{
	gn_put_session(&w->out, op);
	gn_put_text(&w->out, op->replica ? " at " : "", op->replica, "");
	gn_put_time(&w->out, ", from ", op->start);
	if (op->outcome == GN_OP_UNKNOWN)
		fputs(", without a reply", w->out.f);
	else
		gn_put_time(&w->out, " to ", op->end);
}

static void put_cycle(const struct txn_writer *w, const struct gn_txn_link *links)
{
	const uint32_t n = w->a->n_links;

	for (uint32_t i = 0; i < GN_MIN(n, (uint32_t)GN_TXN_LINKS_SHOWN); i++) {
		const struct gn_txn_link ends[] = { links[i],
						    { .op = links[(i + 1) % n].op, links[i].next_step } };

		put_sentence(w, dependencies[links[i].dependency], ends);
		fputs(links[i].is_unread ? ", which no read shows" : "", w->out.f);
		fprintf(w->out.f, "%s\n", reasons[links[i].dependency == GN_COMMIT_BEGIN][links[i].order]);
	}
	if (n > GN_TXN_LINKS_SHOWN)
		fprintf(w->out.f, "After %u more of these dependencies, the cycle returns to T1.\n",
			n - GN_TXN_LINKS_SHOWN);
}

static const char *sentence_for(const struct gn_txn_finding *a, const struct gn_txn_link *links)
{
	if (a->kind == GN_TXN_INTERNAL && links[0].step < links[1].step)
		return premature_read;
	return a->kind == GN_TXN_INCOMPATIBLE_ORDER && a->n_links > 2 ? misordered_appends
								      : sentences[a->kind];
}

char *gn_txn_finding_title(const struct gn_txn_finding *a, bool many)
{
	const struct gn_txn_anomaly_info *kind = &gn_txn_anomalies[a->kind];
	const struct gn_txn_order_info *order = &gn_txn_orders[a->order];
	const char *words = many ? kind->many : kind->one;

	return *kind->name == 'G' ? gn_format("%s%s (%s%s)", words, order->words, kind->name, order->suffix)
				  : gn_strdup(words);
}

char *gn_txn_finding_text(const struct gn_history *h, const struct gn_txn_findings *f,
			  const struct gn_txn_finding *a)
{
	const struct gn_txn_link *links = f->links + a->first_link;
	struct gn_string text;
	struct txn_writer w = { { gn_string_begin(&text), h, 0 }, .a = a };

	for (uint32_t i = 0; i < a->n_links && w.n_ops < GN_ARRAY_LEN(w.ops); i++)
		if (number_of(&w, links[i].op) > w.n_ops)
			w.ops[w.n_ops++] = links[i].op;
	gn_choose_decimals(&w.out, w.ops, w.n_ops);
	w.out.decimals = GN_MAX(w.out.decimals, 3); /* transactions take a few milliseconds */
	if (a->kind >= GN_TXN_G0) {
		put_cycle(&w, links);
	} else {
		put_sentence(&w, sentence_for(a, links), links);
		fputc('\n', w.out.f);
	}
	for (uint32_t i = 0; i < w.n_ops; i++) {
		fprintf(w.out.f, "T%u is by ", i + 1);
		put_transaction(&w, &h->ops[w.ops[i]]);
		fputs(".\n", w.out.f);
	}
	return gn_string_finish(&text);
}

char *gn_repeated_write_text(const struct gn_history *h, uint32_t op, const struct gn_txn_step *step)
{
	struct gn_string text;
	const struct txn_writer w = { .out = { gn_string_begin(&text), h, 2 } };

	put_value(&w, "key ", step->key);
	put_value(&w, " gets the value ", step->value);
	fputs(", which it has or had already, by ", w.out.f);
	put_transaction(&w, &h->ops[op]);
	fputs("; write each value to a key only once", w.out.f);
	return gn_string_finish(&text);
}
