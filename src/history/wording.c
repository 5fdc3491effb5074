/* SPDX-License-Identifier: MIT */
/* Puts the witness of an anomaly into words. */
#include "history/wording.h"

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
	struct gn_wording_output out;
	const struct gn_anomaly *a;
	const uint32_t *witness;
};

static const struct gn_op *op_at(const struct writer *w, size_t i)
{
	return &w->out.h->ops[w->witness[i]];
}

/* A long text keeps both ends, because values that are built by appending differ at the end. */
void gn_put_text(const struct gn_wording_output *o, const char *before, uint32_t id, const char *after)
{
	const char *text = gn_history_text(o->h, id), *tail = text + strlen(text);
	int head = (int)GN_MIN(tail - text, TEXT_MAX);
	char shown[TEXT_MAX + 1];

	if (tail - text > TEXT_MAX) {
		for (head = TEXT_MAX / 4; head && (text[head] & 0xc0) == 0x80;)
			head--;
		for (tail -= TEXT_MAX / 2; (*tail & 0xc0) == 0x80;)
			tail++;
	}
	snprintf(shown, sizeof(shown), "%.*s%s%s", head, text, text + head < tail ? "..." : "", tail);
	gn_make_printable(shown);
	fprintf(o->f, "%s%s%s", before, shown, after);
}

static void put_value(const struct writer *w, uint32_t id)
{
	if (id)
		gn_put_text(&w->out, "\"", id, "\"");
	else
		fputs("no value", w->out.f);
}

void gn_put_time(const struct gn_wording_output *o, const char *before, int64_t t)
{
	if (o->h->unit)
		fprintf(o->f, "%s%s %" PRId64, before, o->h->unit, t);
	else
		fprintf(o->f, "%s%.*f s", before, o->decimals, (double)t / 1e9);
}

void gn_put_session(const struct gn_wording_output *o, const struct gn_op *op)
{
	gn_put_text(o, op->session ? "" : "a client", op->session, "");
	if (o->h->lines)
		fprintf(o->f, " (line %" PRIu32 ")", o->h->lines[op - o->h->ops]);
}

static void put_key(const struct writer *w, const struct gn_op *op)
{
	if (w->out.h->model == GN_HISTORY_SET)
		fputs("the set", w->out.f);
	else
		gn_put_text(&w->out, op->key ? "key " : "the register", op->key, "");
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
		fputs(read->value ? ", the initial value" : "", w->out.f);
	} else if (w->out.h->unit || w->out.h->lines) {
		put_value(w, read->value);
		gn_put_time(&w->out, ", written at ", written);
	} else {
		gn_put_time(&w->out, "the value written at ", written);
	}
}

static void put_result(const struct writer *w, const struct gn_op *read)
{
	bool has = false;

	if (w->out.h->model == GN_HISTORY_REGISTER) {
		put_value(w, read->value);
		return;
	}
	for (uint32_t i = 0; i < read->n_ranges; i++) {
		const struct gn_text_range *range = &w->out.h->ranges[read->first_range + i];

		has |= range->first <= w->a->value && w->a->value <= range->last;
	}
	fputs(has ? "values with " : "values without ", w->out.f);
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

	gn_put_session(&w->out, op);
	fputs(op->outcome == GN_OP_REJECTED ? " was told that the value was not "
					    : verbs[op->function][op->outcome != GN_OP_OK],
	      w->out.f);
	if (op->function == GN_OP_CAS)
		put_value(w, op->expected);
	if (op->outcome != GN_OP_REJECTED) {
		fputs(op->function == GN_OP_CAS ? " to " : "", w->out.f);
		put_value(w, op->value);
	}
	gn_put_text(&w->out, op->replica ? " at " : "", op->replica, "");
	gn_put_time(&w->out, op->outcome == GN_OP_UNKNOWN ? " (from " : " (", op->start);
	if (op->outcome != GN_OP_UNKNOWN)
		gn_put_time(&w->out, " to ", op->end);
	fputc(')', w->out.f);
}

static void put_list(const struct writer *w)
{
	const size_t n = w->a->n_witness, skipped = n - GN_MIN(n, LISTED_MAX);
	struct gn_ranked *pairs = gn_alloc(n, sizeof(*pairs));

	for (uint32_t i = 0; i < n; i++)
		pairs[i] = (struct gn_ranked){ op_at(w, i)->start, i };
	GN_CLEANUP(gn_free_p) uint32_t *order = gn_sort_ranked(pairs, n);

	if (skipped)
		fprintf(w->out.f, "after %zu more, ", skipped);
	for (size_t i = skipped; i < n; i++) {
		fputs(i > skipped ? "; " : "", w->out.f);
		put_operation(w, op_at(w, order[i]));
	}
}

static void put_field(const struct writer *w, char letter, const struct gn_op *op)
{
	switch (letter) {
	case 'r':
		gn_put_session(&w->out, op);
		fputs(" read ", w->out.f);
		put_key(w, op);
		put_field(w, 'f', op);
		return gn_put_time(&w->out, " at ", op->start);
	case 'n':
		return gn_put_session(&w->out, op);
	case 'k':
		return put_key(w, op);
	case 'f':
		return gn_put_text(&w->out, op->replica ? " from " : "", op->replica, "");
	case 's':
		return gn_put_time(&w->out, "at ", op->start);
	case 'e':
		return gn_put_time(&w->out, "at ", op->end);
	case 'c':
		return gn_put_time(&w->out, "at ", completion_of(w, op->value));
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

void gn_choose_decimals(struct gn_wording_output *o, const uint32_t *ops, size_t n)
{
	int64_t unit = 10000000;

	o->decimals = 2;
	for (size_t i = 0; i < n * n; i++) {
		const int64_t gap = o->h->ops[ops[i / n]].start - o->h->ops[ops[i % n]].end;

		for (; gap > 0 && gap < unit; unit /= 10)
			o->decimals++;
	}
}

char *gn_anomaly_text(const struct gn_history *h, const struct gn_findings *f, const struct gn_anomaly *a)
{
	struct gn_string text;
	struct writer w = { { gn_string_begin(&text), h, 0 }, a, f->witnesses + a->witness };
	const char *p = sentences[a->wording];

	if (a->wording == GN_SAY_OVERWRITTEN && !a->value)
		p = "%r0 and got no value, but %n1 had written one %c1";
	if (a->wording == GN_SAY_OWN_WRITE && !a->value)
		p = "%r0 and got no value, but it had itself written one %e1";
	if (a->wording == GN_SAY_INVENTED && h->ops[a->op].key)
		p = "%r0 and got %x0, which nobody had written to that key by then";
	if (a->wording == GN_SAY_NO_ORDER && gn_is_baseless_cas(h, a))
		p = "%l0, but nobody had written the first of these values by then";
	gn_choose_decimals(&w.out, w.witness, GN_MIN(a->n_witness, 2 * LISTED_MAX));
	for (; *p; p += *p == '%' ? 3 : 1) {
		if (*p == '%')
			put_field(&w, p[1], op_at(&w, (size_t)(p[2] - '0')));
		else
			fputc(*p, w.out.f);
	}
	return gn_string_finish(&text);
}
