/* SPDX-License-Identifier: MIT */
/*
 * Writes a history in Jepsen's forms; see gossipnet-history(5). A process of Jepsen has one operation at a
 * time, and none after an unknown outcome. The operations of a client overlap, so each takes a free process.
 */
#include <inttypes.h>
#include <string.h>

#include "report/export/export.h"
#include "report/json.h"
#include "store/consistency/histories.h"
#include "util/log.h"
#include "util/save.h"

struct event {
	int64_t time;
	uint32_t op;
	bool completes;
};

struct writer {
	const struct gn_history *h;
	bool json, transactions;
	FILE *f;
};

/* Operations that only touch are concurrent, so invocations come first. */
static int compare_events(const void *a, const void *b)
{
	const struct event *x = a, *y = b;

	return (x->time > y->time) - (x->time < y->time) ?: x->completes - y->completes ?: (x->op > y->op) - (x->op < y->op);
}

static void put_keyword(const struct writer *w, const char *word)
{
	fprintf(w->f, w->json ? "\"%s\"" : ":%s", word);
}

static void put_name(const struct writer *w, const char *before, const char *name)
{
	fputs(before, w->f);
	put_keyword(w, name);
	fputs(w->json ? ": " : " ", w->f);
}

/* The escapes of a JSON string are also those of EDN. */
static void put_text(const struct writer *w, const char *before, uint32_t id)
{
	fputs(before, w->f);
	if (id)
		gn_json_text(&(struct gn_json){ w->f, .standalone = true }, NULL, gn_history_text(w->h, id));
	else
		fputs(w->json ? "null" : "nil", w->f);
}

/* A vector, unlike a set of EDN, can show a duplicate. */
static void put_members(const struct writer *w, const struct gn_op *read)
{
	const char *before = "";

	fputc('[', w->f);
	for (uint32_t i = read->first_range; i < read->first_range + read->n_ranges; i++)
		for (uint32_t id = w->h->ranges[i].first; id <= w->h->ranges[i].last; id++, before = ", ")
			put_text(w, before, id);
	fputc(']', w->f);
}

/* Keys and values are numbers, unless the result was damaged. */
static void put_number(const struct writer *w, const char *before, uint32_t id)
{
	const char *text = gn_history_text(w->h, id);

	if (*text && !text[strspn(text, "0123456789")])
		fprintf(w->f, "%s%s", before, text);
	else
		put_text(w, before, id);
}

static void put_steps(const struct writer *w, const struct gn_op *txn, bool has_result)
{
	fputc('[', w->f);
	for (uint32_t i = 0; i < txn->n_steps; i++) {
		const struct gn_txn_step *step = &w->h->steps[txn->first_step + i];
		const bool is_read = step->function == GN_OP_READ;

		fputs(i ? ", [" : "[", w->f);
		put_keyword(w, is_read ? "r" : "append");
		put_number(w, ", ", step->key);
		if (is_read && has_result) {
			fputs(", [", w->f);
			for (uint32_t k = 0; k < step->n_elements; k++)
				put_number(w, k ? ", " : "", w->h->elements[step->first_element + k]);
			fputc(']', w->f);
		} else {
			put_number(w, ", ", is_read ? GN_NO_TEXT : step->value);
		}
		fputc(']', w->f);
	}
	fputc(']', w->f);
}

static void put_value(const struct writer *w, const struct gn_op *op, bool has_result)
{
	const uint32_t value = op->function != GN_OP_READ || has_result ? op->value : GN_NO_TEXT;
	const bool is_cas = op->function == GN_OP_CAS;

	if (op->function == GN_OP_TXN) {
		put_steps(w, op, has_result);
	} else if (w->h->model == GN_HISTORY_SET && op->function == GN_OP_READ && has_result) {
		put_members(w, op);
	} else if (w->h->model == GN_HISTORY_SET) {
		put_text(w, "", value);
	} else if (w->transactions) {
		if (is_cas) {
			put_text(w, "[[:r ", op->key);
			put_text(w, " ", has_result ? op->expected : GN_NO_TEXT);
		}
		put_text(w, is_cas ? "] [:w " : op->function == GN_OP_READ ? "[[:r " : "[[:w ", op->key);
		put_text(w, " ", value);
		fputs("]]", w->f);
	} else {
		put_text(w, "[", op->key);
		if (is_cas)
			put_text(w, ", [", op->expected);
		put_text(w, ", ", value);
		fputs(is_cas ? "]]" : "]", w->f);
	}
}

static void put_entry(const struct writer *w, const struct event *e, size_t index, uint32_t process)
{
	static const char *const outcomes[] = { "ok", "fail", "fail", "info" };
	const struct gn_op *op = &w->h->ops[e->op];

	put_name(w, "{", "type");
	put_keyword(w, e->completes ? outcomes[op->outcome] : "invoke");
	put_name(w, ", ", "f");
	put_keyword(w, w->transactions ? "txn" : gn_op_function_name(op->function));
	put_name(w, ", ", "value");
	put_value(w, op, e->completes && op->outcome == GN_OP_OK);
	if (e->completes && op->outcome == GN_OP_REJECTED) {
		put_name(w, ", ", "error");
		put_keyword(w, "mismatch");
	}
	const struct {
		const char *name;
		int64_t value;
	} numbers[] = { { "process", process },
			{ "time", e->time },
			{ "index", (int64_t)index },
			{ "final", op->final } };

	for (size_t i = 0; i < GN_ARRAY_LEN(numbers) - !op->final; i++) {
		put_name(w, ", ", numbers[i].name);
		fprintf(w->f, "%" PRId64, numbers[i].value);
	}
	put_name(w, ", ", "session");
	put_text(w, "", op->session);
	put_name(w, ", ", "node");
	put_text(w, "", op->replica);
	fputc('}', w->f);
}

static int write_history(const void *context, FILE *f, struct gn_err *err GN_UNUSED)
{
	struct writer w = *(const struct writer *)context;
	const struct gn_history *h = w.h;
	GN_CLEANUP(gn_free_p) struct event *events = gn_alloc(2 * h->n_ops, sizeof(*events));
	GN_CLEANUP(gn_free_p) uint32_t *process_of = gn_alloc(h->n_ops, sizeof(*process_of));
	/* For each session, a stack of its idle processes. Both arrays hold the number of a process plus 1.
	 */
	GN_CLEANUP(gn_free_p) uint32_t *idle = gn_alloc(h->n_texts + 1, sizeof(*idle));
	GN_CLEANUP(gn_free_p) uint32_t *below = gn_alloc(h->n_ops + 1, sizeof(*below));
	uint32_t n_processes = 0;

	w.f = f;
	for (uint32_t i = 0; i < h->n_ops; i++) {
		const struct gn_op *op = &h->ops[i];

		events[2 * i] = (struct event){ GN_MAX(op->start - h->clock_error, 0), i, false };
		events[2 * i + 1] =
			(struct event){ GN_MAX(GN_MAX(op->start, op->end) + h->clock_error, 0), i, true };
	}
	qsort(events, 2 * h->n_ops, sizeof(*events), compare_events);
	fputs(w.json ? "[" : "", f);
	for (size_t i = 0; i < 2 * h->n_ops; i++) {
		const struct gn_op *op = &h->ops[events[i].op];
		uint32_t *process = &process_of[events[i].op], *top = &idle[op->session];

		if (!events[i].completes) {
			*process = *top ?: ++n_processes;
			*top = below[*process];
		} else if (op->outcome != GN_OP_UNKNOWN) {
			below[*process] = *top;
			*top = *process;
		}
		fputs(!i ? "" : w.json ? ",\n" : "\n", f);
		put_entry(&w, &events[i], i, *process - 1);
	}
	fputs(w.json ? "]\n" : "\n", f);
	return 0;
}

int gn_export_history(sqlite3 *db, const char *name, const char *form, const char *path, struct gn_err *err)
{
	GN_CLEANUP(gn_past_history_done) struct gn_past_history p;
	const int r = gn_past_history_read(db, name, &p, err);
	const struct writer w = { &p.h, !strcmp(form, "json"),
				  .transactions = !strcmp(form, "elle") && p.h.model == GN_HISTORY_REGISTER };

	if (r)
		return r;
	if (p.h.incomplete || p.doubt)
		gn_log(GN_LOG_WARNING, "the verdict of another checker on the history %s may be wrong: %s",
		       name, p.doubt ?: "some operations were not recorded");
	return gn_save(path, write_history, &w, err);
}
