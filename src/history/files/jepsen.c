/* SPDX-License-Identifier: MIT */
/* Reads a history file in one of Jepsen's formats (EDN, JSON or a log) into histories of registers, sets or
 * transactions. A file is a sequence of entries, each the invocation or the completion of an operation. */
#include "history/files/jepsen.h"

#include <ctype.h>
#include <jansson.h>
#include <string.h>

#include "history/files/order.h"

enum { OPERATIONS_MAX = 10000000, SETS_MAX = 100000, QUOTED_MAX = 40 };

/* The arguments that quote a scalar with "%.*s". */
#define QUOTE(v) (int)(gn_edn_is_collection(v) ? 0 : GN_MIN((v)->n, QUOTED_MAX)), (v)->text

enum field { PROCESS, TYPE, FUNCTION, VALUE, ERROR, KEY, TIME, INDEX, SESSION, NODE, FINAL, FIELDS };

static const char *const field_names[FIELDS] = { "process", "type",  "f",	"value", "error", "key",
						 "time",    "index", "session", "node",	 "final" };

enum type { INVOKE, OK, FAIL, INFO, TYPES };

static const char *const type_names[TYPES] = { "invoke", "ok", "fail", "info" };

static const struct function {
	const char *name;
	enum gn_op_function function;
	bool is_final, is_delete;
} functions[] = {
	{ "read", .function = GN_OP_READ },
	{ "get", .function = GN_OP_READ },
	{ "final-read", GN_OP_READ, .is_final = true },
	{ "strong-read", GN_OP_READ, .is_final = true },
	{ "write", .function = GN_OP_WRITE },
	{ "put", .function = GN_OP_WRITE },
	{ "delete", GN_OP_WRITE, .is_delete = true },
	{ "cas", .function = GN_OP_CAS },
	{ "append", .function = GN_OP_APPEND },
	{ "add", .function = GN_OP_ADD },
	{ "broadcast", .function = GN_OP_ADD },
	{ "txn", .function = GN_OP_TXN },
};

struct entry {
	const struct gn_edn *of[FIELDS]; /* NULL if the field is absent */
	const char *text;		 /* where a map begins */
	uint32_t line;
	enum type type;
	enum gn_op_function function;
	bool is_final, is_delete;
};

/* The maps of a file, to be read in the order of their indexes. */
struct sequence {
	struct position {
		int64_t index;
		const char *text;
		uint32_t line;
	} * all;
	size_t n, cap;
};

struct reader {
	struct gn_edn_parser p;
	struct gn_history_file *file;
	struct gn_err *err;
	/* Takes one entry. Return: 0, 1 to stop reading, or -Exxx. */
	int (*take)(struct reader *r, struct entry *e);
	enum gn_history_model model;
	enum { ANY_TYPE, NUMBERS, STRINGS } written; /* the type of the first value that is written */
	struct gn_history names; /* only numbers the names of processes and the keys of sets */
	struct name {
		uint32_t set;	      /* for a key: the index of its history, plus 1 */
		uint32_t history, op; /* for a process: the indexes of its pending operation; op is plus 1 */
		bool has_key;	      /* that operation was invoked with a key */
		struct gn_process_clock clock;
	} * named;
	size_t n_named, named_cap;
	/* Until the end of the file, the start and end of an operation are indexes in order.places. */
	struct gn_entry_order order;
	size_t n_ops;
	/* The line of the first operation with a key and without one, and of the first read that returns a
	 * pair; or 0. */
	uint32_t keyed_line, unkeyed_line, pair_line;
	bool pairs_have_keys; /* a value cannot be anything but [KEY VALUE] */
	struct sequence *sequence;
	struct gn_text_range *members;
	size_t members_cap;
};

static void reader_done(struct reader *r)
{
	gn_history_done(&r->names);
	free(r->p.values);
	free(r->named);
	free(r->order.places);
	free(r->members);
}

static int fail_memory(struct reader *r)
{
	return gn_fail(r->err, -ENOMEM, "out of memory; divide the history by key");
}

/* ---- values ---- */

static int intern(struct reader *r, struct gn_history *h, const struct gn_edn *v, uint32_t *ret)
{
	if (gn_edn_is_collection(v))
		return gn_fail(r->err, -EINVAL,
			       "expected a number, a string or a keyword instead of a collection;"
			       " see gossipnet-history(5)");
	if (gn_edn_is_nil(v) || v->kind == GN_EDN_SCALAR)
		return gn_history_intern(h, v ? v->text : "", gn_edn_is_nil(v) ? 0 : v->n, ret)
			       ? fail_memory(r)
			       : 0;
	json_t *string = json_loadb(v->text - 1, v->n + 2, JSON_DECODE_ANY | JSON_ALLOW_NUL, NULL);

	if (!string)
		return gn_fail(r->err, -EINVAL, "a string has an invalid escape sequence or is not UTF-8");
	const int failed = gn_history_intern(h, json_string_value(string), json_string_length(string), ret);

	json_decref(string);
	return failed ? fail_memory(r) : 0;
}

/* Return the length of @v without Clojure's suffix N if it is an integer, also in quotes, or else 0. */
static uint32_t integer_length(const struct gn_edn *v)
{
	if (!v || v->kind != GN_EDN_SCALAR || !v->n)
		return 0;
	const uint32_t sign = *v->text == '-', n = v->n - (!v->is_quoted && v->text[v->n - 1] == 'N');

	for (uint32_t i = sign; i < n; i++)
		if (!isdigit((unsigned char)v->text[i]))
			return 0;
	return n > sign ? n : 0;
}

size_t gn_decimal_length(const char *text, size_t n)
{
	const char *point = memchr(text, '.', n);

	for (const char *c = text; point && c < text + n; c++)
		if (c != point && !isdigit((unsigned char)*c) && (c > text || *c != '-'))
			return n;
	while (point && point > text && text + n > point && strchr("0.", text[n - 1]))
		n--;
	return n;
}

/* A store that is given 4 must not return "4", so an integer of the other type gets another text. */
static int intern_value(struct reader *r, struct gn_history *h, const struct gn_edn *v, uint32_t *ret)
{
	const uint32_t n = integer_length(v);

	if (!n && v && v->kind == GN_EDN_SCALAR && !v->is_quoted && r->written == NUMBERS)
		return gn_history_intern(h, v->text, gn_decimal_length(v->text, v->n), ret) ? fail_memory(r)
											    : 0;
	if (!n)
		return intern(r, h, v, ret);
	if (r->written != (v->is_quoted ? NUMBERS : STRINGS))
		return gn_history_intern(h, v->text, n, ret) ? fail_memory(r) : 0;
	GN_CLEANUP(gn_free_p)
	char *text = gn_format("%.*s as a %s", (int)n, v->text, v->is_quoted ? "string" : "number");

	return gn_history_intern(h, text, strlen(text), ret) ? fail_memory(r) : 0;
}

static bool is_pair(const struct gn_edn *v)
{
	return v && v->kind == GN_EDN_LIST && v->n == 2;
}

/* Jepsen's independent workloads make each value a pair of the key and the value proper. */
static void split_key(struct reader *r, struct entry *e)
{
	const struct gn_edn *pair = e->of[VALUE];

	if (e->of[KEY] || e->function == GN_OP_TXN || !is_pair(pair))
		return;
	const struct gn_edn *second = gn_edn_next(pair + 1);
	const bool is_read = e->function == GN_OP_READ;
	const bool is_nested =
		e->function == GN_OP_CAS || (r->model == GN_HISTORY_SET && is_read && !gn_edn_is_nil(second));

	if (is_nested && !gn_edn_is_collection(second))
		return;
	r->pairs_have_keys |= is_nested || (is_read && e->type == INVOKE && gn_edn_is_nil(second));
	if (is_read && e->type == OK && !r->pair_line)
		r->pair_line = e->line;
	e->of[KEY] = pair + 1;
	e->of[VALUE] = second;
}

static void note_key(struct reader *r, bool has_key, uint32_t line)
{
	uint32_t *first = has_key ? &r->keyed_line : &r->unkeyed_line;

	*first = *first ?: line;
}

/* A wrong guess at the keys would separate operations that contradict each other. */
static int check_keys(const struct reader *r)
{
	if (r->pair_line && !r->pairs_have_keys)
		return gn_fail(
			r->err, -EINVAL,
			"%u: the pair may be one value, or a key and a value; invoke reads with [KEY nil],"
			" or make each value one string",
			r->pair_line);
	if (r->keyed_line && r->unkeyed_line)
		return gn_fail(
			r->err, -EINVAL,
			"%u: the operation has no key, but the one in line %u has; give all a key or none,"
			" and make a value of several parts one string",
			r->unkeyed_line, r->keyed_line);
	return 0;
}

static int read_members(struct reader *r, struct gn_history *h, const struct gn_edn *set, struct gn_op *op)
{
	size_t n = 0;

	if (gn_edn_is_nil(set))
		return 0;
	if (!gn_edn_is_collection(set) || set->kind == GN_EDN_MAP)
		return gn_fail(
			r->err, -EINVAL,
			"a read after \"add\" must return a list of members, not \"%.*s\"; counters cannot be judged",
			QUOTE(set));
	for (const struct gn_edn *v = set + 1; v < gn_edn_next(set); v = gn_edn_next(v)) {
		uint32_t id;
		const int failed = intern_value(r, h, v, &id);

		if (failed)
			return failed;
		*GN_APPEND(r->members, n, r->members_cap) = (struct gn_text_range){ id, id };
	}
	return gn_history_set_members(h, op, r->members, n) ? fail_memory(r) : 0;
}

/* ---- transactions ---- */

/* Return the function of a step such as [:append 1 2], or GN_OP_TXN if @v is no step. */
static enum gn_op_function function_of_step(const struct gn_edn *v)
{
	if (v->kind != GN_EDN_LIST || v->n != 3)
		return GN_OP_TXN;
	return gn_edn_is(v + 1, "r")	    ? GN_OP_READ
	       : gn_edn_is(v + 1, "w")	    ? GN_OP_WRITE
	       : gn_edn_is(v + 1, "append") ? GN_OP_APPEND
					    : GN_OP_TXN;
}

static const struct gn_edn *value_of_step(const struct gn_edn *step)
{
	return gn_edn_next(step + 2);
}

static bool has_steps(const struct gn_edn *value)
{
	return value && value->kind == GN_EDN_LIST && value->n && function_of_step(value + 1) != GN_OP_TXN;
}

static int read_list(struct reader *r, struct gn_history *h, const struct gn_edn *list,
		     struct gn_txn_step *ret)
{
	if (list->kind != GN_EDN_LIST && !gn_edn_is_nil(list))
		return gn_fail(r->err, -EINVAL, "a read after \"append\" must return a list, such as [1 2]");
	for (const struct gn_edn *v = list + 1; v < gn_edn_next(list); v = gn_edn_next(v)) {
		uint32_t id;
		const int failed = intern_value(r, h, v, &id);

		if (failed || gn_history_add_element(h, ret, id))
			return failed ?: fail_memory(r);
	}
	return 0;
}

static int read_step(struct reader *r, struct gn_history *h, const struct gn_edn *v, bool has_result,
		     struct gn_txn_step *ret)
{
	const bool has_lists = h->model == GN_HISTORY_LIST_APPEND;

	*ret = (struct gn_txn_step){ .function = (uint8_t)function_of_step(v) };
	if (ret->function == GN_OP_TXN)
		return gn_fail(r->err, -EINVAL,
			       "expected a step such as [:r KEY nil], [:append KEY VALUE] or [:w KEY VALUE]");
	if (ret->function == (has_lists ? GN_OP_WRITE : GN_OP_APPEND))
		return gn_fail(r->err, -EINVAL,
			       "the history has both lists and registers; divide it by model");
	const int failed = intern(r, h, v + 2, &ret->key);

	if (failed || (ret->function == GN_OP_READ && !has_result))
		return failed;
	return ret->function == GN_OP_READ && has_lists ? read_list(r, h, value_of_step(v), ret)
							: intern_value(r, h, value_of_step(v), &ret->value);
}

static int fail_steps(struct reader *r, const struct gn_op *txn)
{
	return gn_fail(
		r->err, -EINVAL,
		"the steps differ from those that were invoked in line %u; repeat them, with the results"
		" of the reads",
		r->order.places[txn->start].line);
}

/* Take the steps of @txn from its invocation, or the results of its reads from its completion. */
static int read_steps(struct reader *r, struct gn_history *h, const struct entry *e, struct gn_op *txn)
{
	const struct gn_edn *list = e->of[VALUE];
	uint32_t i = txn->first_step;

	if (!list || list->kind != GN_EDN_LIST)
		return gn_fail(r->err, -EINVAL,
			       "the value of a transaction must be a list of steps, such as [[:r 1 nil]]");
	if (e->type == OK && list->n != txn->n_steps)
		return fail_steps(r, txn);
	for (const struct gn_edn *v = list + 1; v < gn_edn_next(list); v = gn_edn_next(v), i++) {
		struct gn_txn_step step;
		const int failed = read_step(r, h, v, e->type == OK, &step);

		if (failed || (e->type == INVOKE && gn_history_add_step(h, txn, &step)))
			return failed ?: fail_memory(r);
		if (e->type == INVOKE)
			continue;
		if (step.function != h->steps[i].function || step.key != h->steps[i].key ||
		    (step.function != GN_OP_READ && step.value != h->steps[i].value))
			return fail_steps(r, txn);
		h->steps[i] = step;
	}
	return 0;
}

/* ---- operations ---- */

/* Take the arguments or the result of @op from @e. */
static int read_value(struct reader *r, struct gn_history *h, const struct entry *e, struct gn_op *op)
{
	const struct gn_edn *value = e->of[VALUE];

	if (e->function == GN_OP_TXN)
		return read_steps(r, h, e, op);
	if (e->is_delete && !gn_edn_is_nil(value))
		return gn_fail(r->err, -EINVAL,
			       "a delete has no value; give its key as [KEY nil], or in the field \"key\"");
	if (!value && !e->is_delete && (e->function != GN_OP_READ || e->type == OK))
		return gn_fail(r->err, -EINVAL,
			       "the entry has no \"value\"; use nil or null if there is none");
	if (h->model == GN_HISTORY_SET)
		return e->function == GN_OP_ADD ? intern_value(r, h, value, &op->value)
		       : e->type == OK		? read_members(r, h, value, op)
						: 0;
	const int failed = e->of[KEY] ? intern(r, h, e->of[KEY], &op->key) : 0;

	if (failed || e->function != GN_OP_CAS)
		return failed ?: intern_value(r, h, value, &op->value);
	if (!is_pair(value))
		return gn_fail(r->err, -EINVAL, "the value of a cas must be [EXPECTED NEW]");
	return intern_value(r, h, value + 1, &op->expected)
		       ?: intern_value(r, h, gn_edn_next(value + 1), &op->value);
}

static int find_name(struct reader *r, const struct gn_edn *v, uint32_t *ret)
{
	const int failed = intern(r, &r->names, v, ret);

	while (r->n_named <= r->names.n_texts)
		(void)GN_APPEND(r->named, r->n_named, r->named_cap);
	return failed;
}

static int find_history(struct reader *r, const struct entry *e, uint32_t *ret)
{
	struct gn_history_file *f = r->file;
	uint32_t key;
	const int failed = find_name(r, r->model == GN_HISTORY_SET ? e->of[KEY] : NULL, &key);

	if (failed)
		return failed;
	if (!r->named[key].set) {
		if (f->n == SETS_MAX)
			return gn_fail(r->err, -EINVAL, "more than %d sets; divide the history by key",
				       SETS_MAX);
		*GN_APPEND(f->histories, f->n, f->cap) =
			(struct gn_file_history){ { .model = r->model },
						  key ? gn_strdup(gn_history_text(&r->names, key)) : NULL };
		r->named[key].set = (uint32_t)f->n;
	}
	*ret = r->named[key].set - 1;
	return 0;
}

/* Take the fields that either entry of an operation may have. */
static int read_labels(struct reader *r, struct gn_history *h, const struct entry *e, struct gn_op *op)
{
	if (gn_edn_natural(e->of[FINAL]) > 0)
		op->final = (uint16_t)GN_MIN(gn_edn_natural(e->of[FINAL]), UINT16_MAX);
	else if (gn_edn_is(e->of[FINAL], "true") || e->is_final)
		op->final = 1;
	op->final *= e->function == GN_OP_READ;
	return (e->of[SESSION] ? intern(r, h, e->of[SESSION], &op->session) : 0)
		       ?: e->of[NODE] ? intern(r, h, e->of[NODE], &op->replica)
				      : 0;
}

static const struct gn_edn *process_of(const struct entry *e)
{
	static const struct gn_edn none = { "nil", 3, .kind = GN_EDN_NIL };

	return e->of[PROCESS] ?: &none;
}

static int invoke(struct reader *r, const struct entry *e, uint32_t process)
{
	struct gn_op op = { .start = (int64_t)r->order.n - 1,
			    .end = (int64_t)r->order.n - 1,
			    .function = e->function,
			    .outcome = GN_OP_UNKNOWN };
	uint32_t history;

	if (r->named[process].op)
		return gn_fail(r->err, -EINVAL,
			       "process %.*s invokes an operation before its previous one is complete;"
			       " give concurrent operations different processes",
			       QUOTE(process_of(e)));
	if (r->n_ops++ == OPERATIONS_MAX)
		return gn_fail(r->err, -EINVAL, "more than %d operations; divide the history by key",
			       OPERATIONS_MAX);
	int failed = find_history(r, e, &history);

	if (failed)
		return failed;
	struct gn_history *h = &r->file->histories[history].h;
	GN_CLEANUP(gn_free_p) char *session = gn_format("process %s", gn_history_text(&r->names, process));

	if (!e->of[SESSION] && process && gn_history_intern(h, session, strlen(session), &op.session))
		return fail_memory(r);
	failed = read_labels(r, h, e, &op) ?: read_value(r, h, e, &op);
	if (e->function != GN_OP_READ)
		note_key(r, e->of[KEY], e->line);
	r->named[process].has_key = e->of[KEY];
	r->named[process].history = history;
	r->named[process].op = (uint32_t)h->n_ops + 1;
	return failed ?: gn_history_add(h, &op) ? fail_memory(r) : 0;
}

static int complete(struct reader *r, const struct entry *e, uint32_t process)
{
	const struct name pending = r->named[process];
	uint32_t history = pending.history;
	const int failed = e->of[KEY] && e->type == OK ? find_history(r, e, &history) : 0;

	if (failed)
		return failed;
	struct gn_history *h = &r->file->histories[pending.history].h;
	struct gn_op *op = &h->ops[pending.op - 1];
	const struct gn_op invoked = *op;

	r->named[process].op = 0;
	op->end = (int64_t)r->order.n - 1;
	op->outcome = e->type == OK							? GN_OP_OK
		      : e->type == INFO							? GN_OP_UNKNOWN
		      : e->function == GN_OP_CAS && gn_edn_is(e->of[ERROR], "mismatch") ? GN_OP_REJECTED
											: GN_OP_FAILED;
	/* A delete may return anything, such as the number of keys that it has removed. */
	const bool has_result =
		e->type == OK && !e->is_delete &&
		(e->function == GN_OP_READ || e->function == GN_OP_TXN || !gn_edn_is_nil(e->of[VALUE]));
	const int invalid = read_labels(r, h, e, op) ?: has_result ? read_value(r, h, e, op) : 0;

	if (!invalid && (e->function != op->function || history != pending.history ||
			 (invoked.key && invoked.key != op->key)))
		return gn_fail(r->err, -EINVAL,
			       "process %.*s completes another function or key than it invoked in line %u",
			       QUOTE(process_of(e)), r->order.places[op->start].line);
	if (!invalid && op->function != GN_OP_READ && invoked.value &&
	    (invoked.value != op->value || invoked.expected != op->expected))
		return gn_fail(r->err, -EINVAL,
			       "the value differs from the one that process %.*s invoked in line %u;"
			       " repeat that value or leave it out",
			       QUOTE(process_of(e)), r->order.places[op->start].line);
	if (e->type == OK && e->function == GN_OP_READ)
		note_key(r, pending.has_key || e->of[KEY], e->line);
	return invalid;
}

static int take_operation(struct reader *r, struct entry *e)
{
	uint32_t process;
	const int failed = find_name(r, e->of[PROCESS], &process);

	if (failed)
		return failed;
	if (e->is_delete && r->model == GN_HISTORY_SET)
		return gn_fail(
			r->err, -EINVAL,
			"a set with deletes cannot be judged; make each member a register with its own key");
	if ((e->function == GN_OP_TXN) != gn_is_transactional(r->model))
		return gn_fail(
			r->err, -EINVAL,
			"the history has both transactions and single operations; make each operation a"
			" transaction");
	if (e->function != GN_OP_READ && (e->function == GN_OP_ADD) != (r->model == GN_HISTORY_SET))
		return gn_fail(r->err, -EINVAL,
			       "the history has operations on both registers and sets; divide it by model");
	const struct gn_ordered_entry ordered = { e->of[TIME], e->of[INDEX], e->line, e->type == INVOKE };

	if (e->type != INVOKE && !r->named[process].op)
		return gn_fail(
			r->err, -EINVAL,
			"process %.*s completes an operation that it has not invoked; an entry may be missing",
			QUOTE(process_of(e)));
	if (gn_entry_order_add(&r->order, &ordered, &r->named[process].clock))
		return fail_memory(r);
	split_key(r, e);
	return e->type == INVOKE ? invoke(r, e, process) : complete(r, e, process);
}

static int take_model_of_steps(struct reader *r, const struct gn_edn *list)
{
	if (!gn_is_transactional(r->model))
		r->model = GN_HISTORY_LIST_APPEND;
	if (!has_steps(list))
		return 0;
	for (const struct gn_edn *v = list + 1; v < gn_edn_next(list); v = gn_edn_next(v)) {
		const enum gn_op_function function = function_of_step(v);

		if (function == GN_OP_READ && value_of_step(v)->kind == GN_EDN_SCALAR)
			r->model = GN_HISTORY_RW_REGISTER;
		if (function == GN_OP_READ || function == GN_OP_TXN)
			continue;
		r->model = function == GN_OP_WRITE ? GN_HISTORY_RW_REGISTER : GN_HISTORY_LIST_APPEND;
		r->written = value_of_step(v)->is_quoted ? STRINGS : NUMBERS;
		return 1;
	}
	return 0;
}

/* What a read means depends on what is written, so a first pass looks for a change. */
static int take_model(struct reader *r, struct entry *e)
{
	const struct gn_edn *value = e->of[VALUE];

	if (e->function == GN_OP_TXN)
		return take_model_of_steps(r, value);
	if (e->function == GN_OP_READ || e->is_delete)
		return 0;
	r->model = e->function == GN_OP_ADD ? GN_HISTORY_SET : GN_HISTORY_REGISTER;
	if (value && e->function != GN_OP_APPEND) /* of [KEY [EXPECTED NEW]], the last scalar is written */
		r->written = gn_edn_next(value)[-1].is_quoted ? STRINGS : NUMBERS;
	return 1;
}

/* Stop at an entry without an index. */
static int take_position(struct reader *r, struct entry *e)
{
	const struct position p = { gn_edn_natural(e->of[INDEX]), e->text, e->line };

	*GN_APPEND(r->sequence->all, r->sequence->n, r->sequence->cap) = p;
	return p.index < 0;
}

/* ---- entries ---- */

/* Jepsen's tests give transactions any function, and Elle's examples have neither a function nor a process.
 */
static int take_entry(struct reader *r, struct entry *e)
{
	const bool is_txn = has_steps(e->of[VALUE]) ||
			    (gn_is_transactional(r->model) && !gn_edn_is(e->of[TYPE], "invoke"));
	const struct function *f = functions;

	if (gn_edn_is(e->of[PROCESS], "nemesis"))
		return 0;
	for (enum field needed = PROCESS; needed <= FUNCTION; needed++)
		if (gn_edn_is_nil(e->of[needed]) && (!is_txn || needed == TYPE))
			return gn_fail(r->err, -EINVAL, "the entry has no \"%s\"; see gossipnet-history(5)",
				       field_names[needed]);
	while (e->type < TYPES && !gn_edn_is(e->of[TYPE], type_names[e->type]))
		e->type++;
	if (e->type == TYPES)
		return gn_fail(r->err, -EINVAL, "unknown type \"%.*s\"; expected invoke, ok, fail or info",
			       QUOTE(e->of[TYPE]));
	while (f < functions + GN_ARRAY_LEN(functions) &&
	       !(is_txn ? f->function == GN_OP_TXN : gn_edn_is(e->of[FUNCTION], f->name)))
		f++;
	if (f == functions + GN_ARRAY_LEN(functions))
		return gn_fail(
			r->err, -EINVAL,
			"the function \"%.*s\" cannot be judged; expected read, write, delete, cas or append on"
			" registers, add and read on sets, txn, or the process nemesis for faults",
			QUOTE(e->of[FUNCTION]));
	e->function = f->function;
	e->is_final = f->is_final;
	e->is_delete = f->is_delete;
	return r->take(r, e);
}

static int read_map(struct reader *r)
{
	struct entry e = { .text = r->p.at, .line = r->p.line };

	r->p.n_values = 0;
	int result = gn_edn_parse(&r->p, r->err);

	if (result || !r->p.n_values)
		return result;
	const struct gn_edn *map = r->p.values;

	if (map->kind != GN_EDN_MAP)
		result = gn_fail(r->err, -EINVAL,
				 "expected an entry such as {:process 0, :type :invoke, :f :read}");
	for (const struct gn_edn *name = map + 1; !result && name < gn_edn_next(map);
	     name = gn_edn_next(gn_edn_next(name)))
		for (enum field f = 0; f < FIELDS; f++)
			if (gn_edn_is(name, field_names[f]) || (f == FINAL && gn_edn_is(name, "final?")))
				e.of[f] = gn_edn_next(name);
	result = result ?: take_entry(r, &e);
	r->p.line = result ? e.line : r->p.line;
	return result;
}

/* The entries follow each other, or are the members of one vector or list. */
static int read_maps(struct reader *r)
{
	const int first = gn_edn_peek(&r->p), last = first == '[' ? ']' : first == '(' ? ')' : EOF;
	int result = 0;

	r->p.at += last != EOF;
	for (int c; !result && (c = gn_edn_peek(&r->p)) != last;)
		result = c == EOF ? gn_fail(r->err, -EINVAL,
					    "\"%c\" is missing; the file may have been cut off", last)
				  : read_map(r);
	r->p.at += last != EOF && !result;
	if (!result && gn_edn_peek(&r->p) != EOF)
		return gn_fail(r->err, -EINVAL,
			       "text follows the end of the history; put each history in its own file");
	return result;
}

/* Return the process before a type in the line from @line to @end, or NULL if the line is another message. */
static const char *find_process(const char *line, const char *end)
{
	for (const char *colon = line; (colon = memchr(colon, ':', (size_t)(end - colon))); colon++) {
		const char *digits = colon, *blanks;

		while (digits > line && isblank((unsigned char)digits[-1]))
			digits--;
		for (blanks = digits; digits > line && isdigit((unsigned char)digits[-1]);)
			digits--;
		for (enum type t = 0; digits < blanks && blanks < colon && t < TYPES; t++) {
			const size_t n = strlen(type_names[t]);

			if ((size_t)(end - colon) > n + 1 && !strncasecmp(colon + 1, type_names[t], n) &&
			    isblank((unsigned char)colon[n + 1]))
				return digits;
		}
	}
	return NULL;
}

/* In a log, the process, type, function and value of an entry are columns. An error in any form may follow.
 */
static int read_log(struct reader *r)
{
	const char *end = r->p.end;

	for (const char *line = r->p.at; line < end; line = r->p.end + (r->p.end < end), r->p.line++) {
		struct entry e = { .line = r->p.line };
		int result = 0;

		r->p.end = memchr(line, '\n', (size_t)(end - line)) ?: end;
		r->p.at = find_process(line, r->p.end);
		r->p.n_values = 0;
		if (!r->p.at)
			continue;
		for (enum field f = PROCESS; !result && f <= VALUE && gn_edn_peek(&r->p) != EOF; f++)
			result = gn_edn_parse(&r->p, r->err);
		const struct gn_edn *v = r->p.values;

		for (enum field f = PROCESS; !result && v < r->p.values + r->p.n_values; v = gn_edn_next(v))
			e.of[f++] = v;
		r->p.at += !result && gn_edn_peek(&r->p) == ']';
		if (!result && gn_edn_is(e.of[TYPE], "invoke") && gn_edn_peek(&r->p) != EOF)
			result =
				gn_fail(r->err, -EINVAL, "text follows the value; quote a value with spaces");
		result = result ?: take_entry(r, &e);
		if (result)
			return result;
	}
	return 0;
}

/* A log may begin with a bracket too, as in "[0 :invoke :read nil]" or before a time. */
static int read_entries(struct reader *r, const char *text, size_t n)
{
	r->p.at = text;
	r->p.end = text + n;
	r->p.line = 1;
	struct gn_edn_parser ahead = r->p;
	const int first = gn_edn_peek(&ahead);

	ahead.at += first == '[' || first == '(';
	const int c = gn_edn_peek(&ahead);

	return c > 0 && strchr("{#^", c) ? read_maps(r) : read_log(r);
}

/* ---- the whole file ---- */

static int compare_positions(const void *pa, const void *pb)
{
	const struct position *a = pa, *b = pb;

	return (a->index > b->index) - (a->index < b->index);
}

/* Return whether each entry has an index of its own, and the file has the entries in another order. */
static bool sort_by_index(const char *text, size_t n, struct sequence *ret)
{
	GN_CLEANUP(reader_done) struct reader r = { .take = take_position, .sequence = ret };
	bool has_moved = false;

	if (read_entries(&r, text, n) || !ret->n)
		return false;
	qsort(ret->all, ret->n, sizeof(*ret->all), compare_positions);
	for (const struct position *p = ret->all + 1; p < ret->all + ret->n; p++) {
		if (p->index == p[-1].index)
			return false;
		has_moved |= p->text < p[-1].text;
	}
	return has_moved;
}

static int read_sequence(struct reader *r)
{
	int result = 0;

	for (size_t i = 0; !result && i < r->sequence->n; i++) {
		r->p.at = r->sequence->all[i].text;
		r->p.line = r->sequence->all[i].line;
		result = read_map(r);
	}
	return result;
}

static void finish_history(struct gn_history *h, const struct gn_place *places)
{
	struct gn_op *last_read = NULL;
	bool has_final = false;

	for (struct gn_op *op = h->ops; op < h->ops + h->n_ops; op++) {
		if (h->lines)
			h->lines[op - h->ops] = places[op->start].line;
		op->start = places[op->start].time;
		op->end = places[op->end].time;
		has_final |= op->final;
		if (op->function == GN_OP_READ && op->outcome == GN_OP_OK &&
		    (!last_read || op->start > last_read->start))
			last_read = op;
	}
	if (h->model == GN_HISTORY_SET && last_read && !has_final)
		last_read->final = 1;
}

static int read_histories(struct reader *r, const char *text, size_t n, bool second)
{
	struct gn_history_file *f = r->file;
	struct gn_order_reading reading;

	r->take = take_model;
	int result = read_entries(r, text, n);

	r->take = take_operation;
	if (result >= 0)
		result = r->sequence ? read_sequence(r) : read_entries(r, text, n);
	if (result)
		return gn_wrap(r->err, result, "%u", r->p.line);
	if (!f->n)
		return gn_fail(r->err, -EINVAL,
			       "1: the file has no operations of clients; expected maps, or lines such as"
			       " \"0 :invoke :write 1\"; see gossipnet-history(5)");
	result = check_keys(r) ?: gn_entry_order_resolve(&r->order, second, &reading, r->err);
	if (result)
		return result;
	f->doubt = reading.doubt;
	f->has_numbers = r->written == NUMBERS;
	for (size_t i = 0; i < f->n; i++) {
		struct gn_history *h = &f->histories[i].h;

		h->unit = reading.unit;
		h->lines = reading.needs_lines ? gn_alloc(h->n_ops, sizeof(*h->lines)) : NULL;
		finish_history(h, r->order.places);
	}
	return 0;
}

/* Most files are in the order of their indexes, and sorting takes another pass. */
int gn_history_file_read(const char *text, size_t n, bool second, struct gn_history_file *ret,
			 struct gn_err *err)
{
	GN_CLEANUP(reader_done) struct reader r = { .file = ret, .err = err };
	struct sequence sequence = { 0 };

	*ret = (struct gn_history_file){ 0 };
	if (n > 1 && !memcmp(text, "\x1f\x8b", 2))
		return gn_fail(err, -EINVAL,
			       "1: the file is compressed; use `zcat FILE | gossipnet judge -`");
	int result = read_histories(&r, text, n, second);

	if ((result || r.order.unordered_index) && sort_by_index(text, n, &sequence)) {
		gn_history_file_done(ret);
		reader_done(&r);
		r = (struct reader){ .file = ret, .err = err, .sequence = &sequence };
		result = read_histories(&r, text, n, second);
	}
	free(sequence.all);
	return result;
}

void gn_history_file_done(struct gn_history_file *f)
{
	for (size_t i = 0; i < f->n; i++) {
		gn_history_done(&f->histories[i].h);
		free(f->histories[i].set);
	}
	free(f->histories);
	*f = (struct gn_history_file){ 0 };
}
