/* SPDX-License-Identifier: MIT */
/*
 * A file is a sequence of entries, each the invocation or the completion of an operation. Their times decide
 * which operation precedes which, and their order does where the times are equal, missing or implausible.
 */
#include "history/files/jepsen.h"

#include <ctype.h>
#include <jansson.h>
#include <string.h>

#include "history/checker.h"
#include "history/files/edn.h"

enum { OPERATIONS_MAX = 10000000, SETS_MAX = 100000, QUOTED_MAX = 40 };

/* The arguments that quote a scalar with "%.*s". */
#define QUOTE(v) (int)(gn_edn_is_collection(v) ? 0 : GN_MIN((v)->n, QUOTED_MAX)), (v)->text

enum field { PROCESS, TYPE, FUNCTION, VALUE, ERROR, KEY, TIME, SESSION, NODE, FINAL, FIELDS };

static const char *const field_names[FIELDS] = { "process", "type", "f",       "value", "error",
						 "key",	    "time", "session", "node",	"final" };

enum type { INVOKE, OK, FAIL, INFO, TYPES };

static const char *const type_names[TYPES] = { "invoke", "ok", "fail", "info" };

static const struct function {
	const char *name;
	enum gn_op_function function;
	bool is_final;
} functions[] = {
	{ "read", GN_OP_READ, false },	    { "get", GN_OP_READ, false },
	{ "final-read", GN_OP_READ, true }, { "strong-read", GN_OP_READ, true },
	{ "write", GN_OP_WRITE, false },    { "put", GN_OP_WRITE, false },
	{ "cas", GN_OP_CAS, false },	    { "append", GN_OP_APPEND, false },
	{ "add", GN_OP_ADD, false },	    { "broadcast", GN_OP_ADD, false },
};

struct entry {
	const struct gn_edn *of[FIELDS]; /* NULL if the field is absent */
	uint32_t line;
	enum type type;
	enum gn_op_function function;
	bool is_final;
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
	} * named;
	size_t n_named, named_cap;
	/* Until the end of the file, the start and end of an operation are indexes in this array. */
	struct place {
		int64_t time; /* or -1 */
		uint32_t line;
	} * places;
	size_t n_places, places_cap, n_ops;
	bool has_instant; /* an operation succeeded in no time, so the times may not cover the operations */
	struct gn_text_range *members;
	size_t members_cap;
};

static void reader_done(struct reader *r)
{
	gn_history_done(&r->names);
	free(r->p.values);
	free(r->named);
	free(r->places);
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

/* A store that is given 4 must not return "4", so an integer of the other type gets another text. */
static int intern_value(struct reader *r, struct gn_history *h, const struct gn_edn *v, uint32_t *ret)
{
	const uint32_t n = integer_length(v);

	if (!n)
		return intern(r, h, v, ret);
	if (r->written != (v->is_quoted ? NUMBERS : STRINGS))
		return gn_history_intern(h, v->text, n, ret) ? fail_memory(r) : 0;
	GN_CLEANUP(gn_free_p)
	char *text = gn_format("%.*s as a %s", (int)n, v->text, v->is_quoted ? "string" : "number");

	return gn_history_intern(h, text, strlen(text), ret) ? fail_memory(r) : 0;
}

/* Return the value of @v if it is a natural number, or else -1. */
static int64_t natural(const struct gn_edn *v)
{
	if (!v || v->kind != GN_EDN_SCALAR || !v->n || v->n > 19)
		return -1;
	uint64_t number = 0;

	for (uint32_t i = 0; i < v->n; i++) {
		if (!isdigit((unsigned char)v->text[i]))
			return -1;
		number = 10 * number + (uint64_t)(v->text[i] - '0');
	}
	return number >> 61 ? -1 : (int64_t)number;
}

static bool is_pair(const struct gn_edn *v)
{
	return v && v->kind == GN_EDN_LIST && v->n == 2;
}

/* Jepsen's independent workloads make each value a pair of the key and the value proper. */
static void split_key(struct entry *e, enum gn_history_model model)
{
	const struct gn_edn *pair = e->of[VALUE];

	if (e->of[KEY] || !is_pair(pair))
		return;
	const struct gn_edn *second = gn_edn_next(pair + 1);
	const bool is_set = model == GN_HISTORY_SET && e->function == GN_OP_READ && !gn_edn_is_nil(second);

	if ((e->function == GN_OP_CAS || is_set) && !gn_edn_is_collection(second))
		return;
	e->of[KEY] = pair + 1;
	e->of[VALUE] = second;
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

/* Take the arguments or the result of @op from @e. */
static int read_value(struct reader *r, struct gn_history *h, const struct entry *e, struct gn_op *op)
{
	const struct gn_edn *value = e->of[VALUE];

	if (!value && (e->function != GN_OP_READ || e->type == OK))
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

/* ---- operations ---- */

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
	if (natural(e->of[FINAL]) > 0)
		op->final = (uint16_t)GN_MIN(natural(e->of[FINAL]), UINT16_MAX);
	else if (gn_edn_is(e->of[FINAL], "true") || e->is_final)
		op->final = 1;
	op->final *= e->function == GN_OP_READ;
	return (e->of[SESSION] ? intern(r, h, e->of[SESSION], &op->session) : 0)
		       ?: e->of[NODE] ? intern(r, h, e->of[NODE], &op->replica)
				      : 0;
}

static int invoke(struct reader *r, const struct entry *e, uint32_t process)
{
	struct gn_op op = { .start = (int64_t)r->n_places - 1,
			    .end = (int64_t)r->n_places - 1,
			    .function = e->function,
			    .outcome = GN_OP_UNKNOWN };
	uint32_t history;

	if (r->named[process].op)
		return gn_fail(r->err, -EINVAL,
			       "process %.*s invokes an operation before its previous one is complete;"
			       " give concurrent operations different processes",
			       QUOTE(e->of[PROCESS]));
	if (r->n_ops++ == OPERATIONS_MAX)
		return gn_fail(r->err, -EINVAL, "more than %d operations; divide the history by key",
			       OPERATIONS_MAX);
	int failed = find_history(r, e, &history);

	if (failed)
		return failed;
	struct gn_history *h = &r->file->histories[history].h;
	GN_CLEANUP(gn_free_p) char *session = gn_format("process %s", gn_history_text(&r->names, process));

	if (!e->of[SESSION] && gn_history_intern(h, session, strlen(session), &op.session))
		return fail_memory(r);
	failed = read_labels(r, h, e, &op) ?: read_value(r, h, e, &op);
	r->named[process].history = history;
	r->named[process].op = (uint32_t)h->n_ops + 1;
	return failed ?: gn_history_add(h, &op) ? fail_memory(r) : 0;
}

static int complete(struct reader *r, const struct entry *e, uint32_t process)
{
	const struct name pending = r->named[process];

	if (!pending.op)
		return gn_fail(
			r->err, -EINVAL,
			"process %.*s completes an operation that it has not invoked; an entry may be missing",
			QUOTE(e->of[PROCESS]));
	uint32_t history = pending.history;
	const int failed = e->of[KEY] && e->type == OK ? find_history(r, e, &history) : 0;

	if (failed)
		return failed;
	struct gn_history *h = &r->file->histories[pending.history].h;
	struct gn_op *op = &h->ops[pending.op - 1];
	const struct gn_op invoked = *op;

	r->named[process].op = 0;
	op->end = (int64_t)r->n_places - 1;
	op->outcome = e->type == OK							? GN_OP_OK
		      : e->type == INFO							? GN_OP_UNKNOWN
		      : e->function == GN_OP_CAS && gn_edn_is(e->of[ERROR], "mismatch") ? GN_OP_REJECTED
											: GN_OP_FAILED;
	const bool has_result = e->type == OK && (e->function == GN_OP_READ || !gn_edn_is_nil(e->of[VALUE]));
	const int invalid = read_labels(r, h, e, op) ?: has_result ? read_value(r, h, e, op) : 0;

	if (!invalid && (e->function != op->function || history != pending.history ||
			 (invoked.key && invoked.key != op->key)))
		return gn_fail(r->err, -EINVAL,
			       "process %.*s completes another function or key than it invoked in line %u",
			       QUOTE(e->of[PROCESS]), r->places[op->start].line);
	if (!invalid && op->function != GN_OP_READ && invoked.value &&
	    (invoked.value != op->value || invoked.expected != op->expected))
		return gn_fail(r->err, -EINVAL,
			       "the value differs from the one that process %.*s invoked in line %u;"
			       " repeat that value or leave it out",
			       QUOTE(e->of[PROCESS]), r->places[op->start].line);
	r->has_instant |= e->type == OK && r->places[op->end].time <= r->places[op->start].time;
	return invalid;
}

static int take_operation(struct reader *r, struct entry *e)
{
	uint32_t process;
	const int failed = find_name(r, e->of[PROCESS], &process);

	if (failed)
		return failed;
	if (e->function != GN_OP_READ && (e->function == GN_OP_ADD) != (r->model == GN_HISTORY_SET))
		return gn_fail(r->err, -EINVAL,
			       "the history has operations on both registers and sets; divide it by model");
	if (gn_grow(&r->places, r->n_places, &r->places_cap, sizeof(*r->places)))
		return fail_memory(r);
	r->places[r->n_places++] = (struct place){ natural(e->of[TIME]), e->line };
	split_key(e, r->model);
	return e->type == INVOKE ? invoke(r, e, process) : complete(r, e, process);
}

/* What a read means depends on what is written, so a first pass looks for a change. */
static int take_model(struct reader *r, struct entry *e)
{
	const struct gn_edn *value = e->of[VALUE];

	if (e->function == GN_OP_READ)
		return 0;
	r->model = e->function == GN_OP_ADD ? GN_HISTORY_SET : GN_HISTORY_REGISTER;
	if (value && e->function != GN_OP_APPEND) /* of [KEY [EXPECTED NEW]], the last scalar is written */
		r->written = gn_edn_next(value)[-1].is_quoted ? STRINGS : NUMBERS;
	return 1;
}

/* ---- entries ---- */

static int take_entry(struct reader *r, struct entry *e)
{
	const struct function *f = functions;

	if (gn_edn_is(e->of[PROCESS], "nemesis"))
		return 0;
	for (enum field needed = PROCESS; needed <= FUNCTION; needed++)
		if (gn_edn_is_nil(e->of[needed]))
			return gn_fail(r->err, -EINVAL, "the entry has no \"%s\"; see gossipnet-history(5)",
				       field_names[needed]);
	while (e->type < TYPES && !gn_edn_is(e->of[TYPE], type_names[e->type]))
		e->type++;
	if (e->type == TYPES)
		return gn_fail(r->err, -EINVAL, "unknown type \"%.*s\"; expected invoke, ok, fail or info",
			       QUOTE(e->of[TYPE]));
	while (f < functions + GN_ARRAY_LEN(functions) && !gn_edn_is(e->of[FUNCTION], f->name))
		f++;
	if (f == functions + GN_ARRAY_LEN(functions))
		return gn_fail(
			r->err, -EINVAL,
			"the function \"%.*s\" cannot be judged; expected read, write, cas or append on"
			" registers, add and read on sets, or the process nemesis for faults",
			QUOTE(e->of[FUNCTION]));
	e->function = f->function;
	e->is_final = f->is_final;
	return r->take(r, e);
}

static int read_map(struct reader *r)
{
	struct entry e = { .line = r->p.line };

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

			if ((size_t)(end - colon) > n + 1 && !memcmp(colon + 1, type_names[t], n) &&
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

/* Make the times distinct, and ascending in the order of the entries unless they may be @trusted. */
static void separate_times(struct place *places, size_t n, bool trusted)
{
	struct gn_ranked *pairs = gn_alloc(n, sizeof(*pairs));

	for (uint32_t i = 0; i < n; i++)
		pairs[i] = (struct gn_ranked){ trusted ? places[i].time : 0, i };
	GN_CLEANUP(gn_free_p) uint32_t *order = gn_sort_ranked(pairs, n);

	for (size_t i = 1; i < n; i++)
		places[order[i]].time = GN_MAX(places[order[i]].time, places[order[i - 1]].time + 1);
}

/* Give each place the number that represents it: its time if all have one, its line if these differ, or else
 * its position. Return: the name of that unit, or NULL for times. */
static const char *number_places(struct place *places, size_t n, bool trust_times, bool *ret_has_lines)
{
	bool has_times = true, has_lines = true;

	for (size_t i = 0; i < n; i++) {
		has_times &= places[i].time >= 0;
		has_lines &= !i || places[i].line > places[i - 1].line;
	}
	*ret_has_lines = has_lines;
	if (has_times) {
		separate_times(places, n, trust_times);
		return NULL;
	}
	for (size_t i = 0; i < n; i++)
		places[i].time = has_lines ? places[i].line : (int64_t)i + 1;
	return has_lines ? "line" : "entry";
}

static void finish_history(struct gn_history *h, const struct place *places)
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

int gn_history_file_read(const char *text, size_t n, struct gn_history_file *ret, struct gn_err *err)
{
	GN_CLEANUP(reader_done) struct reader r = { .file = ret, .err = err, .take = take_model };

	*ret = (struct gn_history_file){ 0 };
	if (n > 1 && !memcmp(text, "\x1f\x8b", 2))
		return gn_fail(err, -EINVAL,
			       "1: the file is compressed; use `zcat FILE | gossipnet judge -`");
	int result = read_entries(&r, text, n);

	r.take = take_operation;
	result = result < 0 ? result : read_entries(&r, text, n);
	if (result)
		return gn_wrap(err, result, "%u", r.p.line);
	if (!ret->n)
		return gn_fail(err, -EINVAL,
			       "1: the file has no operations of clients; expected maps, or lines such as"
			       " \"0 :invoke :write 1\"; see gossipnet-history(5)");
	bool has_lines;
	const char *unit = number_places(r.places, r.n_places, !r.has_instant, &has_lines);

	for (size_t i = 0; i < ret->n; i++) {
		struct gn_history *h = &ret->histories[i].h;

		h->unit = unit;
		h->lines = has_lines && !unit ? gn_alloc(h->n_ops, sizeof(*h->lines)) : NULL;
		finish_history(h, r.places);
	}
	return 0;
}

void gn_history_file_done(struct gn_history_file *f)
{
	for (size_t i = 0; i < f->n; i++) {
		gn_history_done(&f->histories[i].h);
		free(f->histories[i].set);
	}
	free(f->histories);
}
