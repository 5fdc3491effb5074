/* SPDX-License-Identifier: MIT */
/* Puts the witness of an anomaly into words. */
#include <inttypes.h>
#include <string.h>

#include "history/checker.h"
#include "util/printable.h"

enum { TEXT_MAX = 40, LISTED_MAX = 8 };

/*
 * In a sentence, % is followed by a letter and the position of an operation in the witness:
 *
 *	n  its session			r  "app3 read key 2 from etcd3 at 4.21 s"
 *	s  when it started		v  what a read returned, by the time of its write
 *	e  when it ended		q  what a read returned, quoted
 *	c  when a write was complete	f  " from etcd3", if the replica is known
 *	x  the anomaly's value		l  the list of all operations
 *	k  its key
 */
static const char *const sentences[] = {
	[GN_SAY_NO_ORDER] =
		"no order of the operations on %k0 explains these results, whatever the other writes did: %l0",
	[GN_SAY_OVERWRITTEN] = "%r0 and got %v0, but %n1 had overwritten it %c1",
	[GN_SAY_OWN_WRITE] = "%r0 and got %v0, but it had itself overwritten that %e1",
	[GN_SAY_NONMONOTONIC] = "%r1 and got %v1, but then read%f0 %s0 and got something older, %v0",
	[GN_SAY_INVENTED] = "%r0 and got %x0, which nobody had written by then",
	[GN_SAY_REFUSED] = "%r0 and got %x0, but the write of that value by %n1 had been refused %e1",
	[GN_SAY_MISSING] = "%r0 and did not get %x0, which %n1 had added %e1",
	[GN_SAY_LOST] =
		"%n0 added %x0, which was acknowledged %e0, but no replica that was read at the end had it",
	[GN_SAY_REVOKED] =
		"%r0 and got %x0, whose add was not acknowledged, but no replica that was read at the end had it",
	[GN_SAY_DUPLICATED] = "%r0 and got %x0 more than once",
	[GN_SAY_FLICKER] = "%r1 and got %x0. That value was missing there %s0, and was back %s2",
	[GN_SAY_DIVERGED] = "at the end, %r0 and got %q0, but %r1 and got %q1",
};

struct writer {
	FILE *f;
	const struct gn_history *h;
	const struct gn_anomaly *a;
	const uint32_t *witness;
	int decimals;
};

static const struct gn_op *op_at(const struct writer *w, size_t i)
{
	return &w->h->ops[w->witness[i]];
}

/* A long text keeps both ends, because values that are built by appending differ at the end. */
static void put_text(const struct writer *w, const char *before, uint32_t id, const char *after)
{
	const char *text = gn_history_text(w->h, id), *tail = text + strlen(text);
	int head = (int)GN_MIN(tail - text, TEXT_MAX);

	if (tail - text > TEXT_MAX) {
		for (head = TEXT_MAX / 4; head && (text[head] & 0xc0) == 0x80;)
			head--;
		for (tail -= TEXT_MAX / 2; (*tail & 0xc0) == 0x80;)
			tail++;
	}
	fprintf(w->f, "%s%.*s%s%s%s", before, head, text, text + head < tail ? "..." : "", tail, after);
}

static void put_value(const struct writer *w, uint32_t id)
{
	if (id)
		put_text(w, "\"", id, "\"");
	else
		fputs("no value", w->f);
}

static void put_time(const struct writer *w, const char *before, int64_t t)
{
	if (w->h->unit)
		fprintf(w->f, "%s%s %" PRId64, before, w->h->unit, t);
	else
		fprintf(w->f, "%s%.*f s", before, w->decimals, (double)t / 1e9);
}

static void put_session(const struct writer *w, const struct gn_op *op)
{
	put_text(w, op->session ? "" : "a client", op->session, "");
	if (w->h->lines)
		fprintf(w->f, " (line %" PRIu32 ")", w->h->lines[op - w->h->ops]);
}

static void put_key(const struct writer *w, const struct gn_op *op)
{
	if (w->h->model == GN_HISTORY_SET)
		fputs("the set", w->f);
	else
		put_text(w, op->key ? "key " : "the register", op->key, "");
}

/* Return when the witness first shows that @value was written. Its first operation is the wrong read. */
static int64_t completion_of(const struct writer *w, uint32_t value)
{
	int64_t t = GN_FOREVER;

	for (size_t i = 1; i < w->a->n_witness; i++)
		if (op_at(w, i)->value == value && op_at(w, i)->outcome == GN_OP_OK)
			t = GN_MIN(t, op_at(w, i)->end);
	return t;
}

static void put_origin(const struct writer *w, const struct gn_op *read)
{
	const int64_t written = completion_of(w, read->value);

	if (written == GN_FOREVER || !read->value) {
		put_value(w, read->value);
		fputs(read->value ? ", the initial value" : "", w->f);
	} else if (w->h->unit || w->h->lines) {
		put_value(w, read->value);
		put_time(w, ", written at ", written);
	} else {
		put_time(w, "the value written at ", written);
	}
}

static void put_result(const struct writer *w, const struct gn_op *read)
{
	bool has = false;

	if (w->h->model == GN_HISTORY_REGISTER) {
		put_value(w, read->value);
		return;
	}
	for (uint32_t i = 0; i < read->n_ranges; i++) {
		const struct gn_text_range *range = &w->h->ranges[read->first_range + i];

		has |= range->first <= w->a->value && w->a->value <= range->last;
	}
	fputs(has ? "values with " : "values without ", w->f);
	put_value(w, w->a->value);
}

static void put_operation(const struct writer *w, const struct gn_op *op)
{
	static const char *const verbs[][2] = {
		[GN_OP_READ] = { " read " },
		[GN_OP_WRITE] = { " wrote ", " tried to write " },
		[GN_OP_CAS] = { " changed ", " tried to change " },
		[GN_OP_APPEND] = { " appended ", " tried to append " },
	};

	put_session(w, op);
	fputs(op->outcome == GN_OP_REJECTED ? " was told that the value was not "
					    : verbs[op->function][op->outcome != GN_OP_OK],
	      w->f);
	if (op->function == GN_OP_CAS)
		put_value(w, op->expected);
	if (op->outcome != GN_OP_REJECTED) {
		fputs(op->function == GN_OP_CAS ? " to " : "", w->f);
		put_value(w, op->value);
	}
	put_text(w, op->replica ? " at " : "", op->replica, "");
	put_time(w, op->outcome == GN_OP_UNKNOWN ? " (from " : " (", op->start);
	if (op->outcome != GN_OP_UNKNOWN)
		put_time(w, " to ", op->end);
	fputc(')', w->f);
}

static void put_list(const struct writer *w)
{
	const size_t n = w->a->n_witness, skipped = n - GN_MIN(n, LISTED_MAX);
	struct gn_ranked *pairs = gn_alloc(n, sizeof(*pairs));

	for (uint32_t i = 0; i < n; i++)
		pairs[i] = (struct gn_ranked){ op_at(w, i)->start, i };
	GN_CLEANUP(gn_free_p) uint32_t *order = gn_sort_ranked(pairs, n);

	if (skipped)
		fprintf(w->f, "after %zu more, ", skipped);
	for (size_t i = skipped; i < n; i++) {
		fputs(i > skipped ? "; " : "", w->f);
		put_operation(w, op_at(w, order[i]));
	}
}

static void put_field(const struct writer *w, char letter, const struct gn_op *op)
{
	switch (letter) {
	case 'r':
		put_session(w, op);
		fputs(" read ", w->f);
		put_key(w, op);
		put_field(w, 'f', op);
		return put_time(w, " at ", op->start);
	case 'n':
		return put_session(w, op);
	case 'k':
		return put_key(w, op);
	case 'f':
		return put_text(w, op->replica ? " from " : "", op->replica, "");
	case 's':
		return put_time(w, "at ", op->start);
	case 'e':
		return put_time(w, "at ", op->end);
	case 'c':
		return put_time(w, "at ", completion_of(w, op->value));
	case 'v':
		return put_origin(w, op);
	case 'q':
		return put_result(w, op);
	case 'x':
		return put_value(w, w->a->value);
	default:
		return put_list(w);
	}
}

/* Return enough decimals to show which operations of the witness precede which. */
static int choose_decimals(const struct writer *w)
{
	const size_t n = GN_MIN(w->a->n_witness, 2 * LISTED_MAX);
	int64_t unit = 10000000;
	int decimals = 2;

	for (size_t i = 0; i < n * n; i++) {
		const int64_t gap = op_at(w, i / n)->start - op_at(w, i % n)->end;

		for (; gap > 0 && gap < unit; unit /= 10)
			decimals++;
	}
	return decimals;
}

char *gn_anomaly_text(const struct gn_history *h, const struct gn_findings *f, const struct gn_anomaly *a)
{
	struct gn_string text;
	struct writer w = { gn_string_begin(&text), h, a, f->witnesses + a->witness, 0 };
	const char *p = sentences[a->wording];

	if (a->wording == GN_SAY_OVERWRITTEN && !a->value)
		p = "%r0 and got no value, but %n1 had written one %c1";
	if (a->wording == GN_SAY_OWN_WRITE && !a->value)
		p = "%r0 and got no value, but it had itself written one %e1";
	if (a->wording == GN_SAY_INVENTED && h->ops[a->op].key)
		p = "%r0 and got %x0, which nobody had written to that key by then";
	if (a->wording == GN_SAY_NO_ORDER && gn_is_baseless_cas(h, a))
		p = "%l0, but nobody had written the first of these values by then";
	w.decimals = choose_decimals(&w);
	for (; *p; p += *p == '%' ? 3 : 1) {
		if (*p == '%')
			put_field(&w, p[1], op_at(&w, (size_t)(p[2] - '0')));
		else
			fputc(*p, w.f);
	}
	char *result = gn_string_finish(&text);

	gn_make_printable(result);
	return result;
}
