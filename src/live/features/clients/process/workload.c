/* SPDX-License-Identifier: MIT */
/*
 * The operations of a client with a model. Each request of the timetable becomes an operation and a key that
 * are drawn from the run's seed. A change is recorded as failed only with proof that it had no effect, and
 * otherwise as unknown.
 */
#include <stdarg.h>
#include <string.h>

#include "live/features/clients/process/operations.h"
#include "util/pattern.h"

enum { SET_REPLY_MAX = 64 << 20, NOT_FOUND = 404 };

/* ---- operations ---- */

static void remember(struct seen *s, const char *value)
{
	if (!strncmp(s->latest, value, GN_VALUE_TEXT_SIZE - 1))
		return;
	strcpy(s->earlier, s->latest);
	memcpy(s->latest, value, GN_VALUE_TEXT_SIZE - 1);
}

/* Complete the variables of a single operation, which end at @v. */
static void add_variables(struct gn_workload *w, struct operation *op, struct gn_named_text *v)
{
	w->n_values += op->function != GN_OP_READ;
	snprintf(op->key_text, sizeof(op->key_text), "key%04uk%04u", w->plan->history_id % 10000,
		 op->key % 10000);
	if (op->function == GN_OP_CAS)
		strcpy(op->old, op->is_outdated ? w->seen[op->key].earlier : w->seen[op->key].latest);
	if (op->function == GN_OP_READ)
		*op->variables.value = '\0';
	*v++ = (struct gn_named_text){ "OPERATION", gn_op_function_name(op->function) };
	*v++ = (struct gn_named_text){ "KEY", op->key_text };
	*v = (struct gn_named_text){ "OLD", op->old };
}

gn_time gn_workload_send(struct gn_workload *w, struct gn_exchanger *x, const struct operation *drawn,
			 gn_time deadline)
{
	struct operation *op = gn_memdup(drawn, sizeof(*drawn));
	struct gn_named_text *v = op->variables.all;
	GN_CLEANUP(gn_free_p) char *steps = NULL;

	gn_client_variables_for(w->c, w->n_values, op->target, &op->variables);
	while (v->name)
		v++;
	if (w->plan->model->has_transactions && !op->n_steps) /* a probe or a final read */
		op->steps[op->n_steps++].key = op->key;
	if (op->n_steps)
		*v = (struct gn_named_text){ "STEPS", steps = gn_transaction_text(w, op, NULL) };
	else
		add_variables(w, op, v);
	op->started = gn_now();
	gn_exchange_start(x, op->variables.all, deadline, (uintptr_t)op);
	op->variables.all[1].text = ""; /* $PADDING does not last until the reply, and neither do the steps */
	v->text = steps ? "" : v->text;
	return op->started;
}

gn_time gn_workload_probe(struct gn_workload *w, struct gn_exchanger *x, enum gn_op_function function,
			  uint32_t target, uint32_t index, gn_time deadline)
{
	const struct operation op = { function, w->audited.key, target, index, .is_audit = true };

	return gn_workload_send(w, x, &op, deadline);
}

/* Races show on keys that are written often. A lost write shows only on a key that is read before its next
 * write, so half of the operations are spread over all keys. */
static uint32_t draw_key(struct gn_rand *rand, uint32_t keys)
{
	enum { HOT_KEYS = 5 };

	return (uint32_t)gn_rand_below(rand, keys > HOT_KEYS && gn_rand_below(rand, 2) ? HOT_KEYS : keys);
}

/* The multiples of the golden ratio are spread evenly, and never repeat. Independent draws would leave long
 * periods without a read or without a write, in which a check cannot rule out an outage. */
static enum gn_op_function draw_function(const struct gn_workload *w, uint32_t number)
{
	const uint32_t golden = 0x9e3779b9;
	const uint32_t offset =
		(uint32_t)gn_rand_seed(w->c->o->topology->seed, GN_RAND_WORKLOAD, w->c->o->instance);
	uint64_t left = (uint64_t)(offset + number * golden) * w->total_weight >> 32;
	enum gn_op_function f = 0;

	while (left >= w->plan->operations[f].weight)
		left -= w->plan->operations[f++].weight;
	return f;
}

void gn_workload_start(struct gn_workload *w, uint64_t tag, uint32_t target, gn_time deadline)
{
	const struct gn_operation_plan *plans = w->plan->operations;
	const uint32_t number = (uint32_t)tag;
	struct operation op = { .target = target, .request = tag };
	struct gn_rand rand;

	gn_rand_init(&rand, w->c->o->topology->seed, GN_RAND_WORKLOAD,
		     (uint64_t)w->c->o->instance << 32 | number);
	op.key = draw_key(&rand, w->plan->keys);
	/* More reads of a set that also grows faster would multiply the work twice. */
	op.function =
		number >= GN_FIRST_SURPLUS && plans[GN_OP_ADD].weight ? GN_OP_ADD : draw_function(w, number);
	if (!w->c->has_sent && plans[GN_OP_READ].weight) /* this reveals data from before the run */
		op.function = GN_OP_READ;
	if (op.function == GN_OP_CAS && !*w->seen[op.key].latest)
		op.function = plans[GN_OP_WRITE].weight ? GN_OP_WRITE : GN_OP_READ;
	if (w->plan->model->has_transactions)
		gn_transaction_draw(w, &op, gn_client_due(w->c, number), &rand);
	/* Otherwise no comparison of a single client would have to fail. */
	op.is_outdated = *w->seen[op.key].earlier && !gn_rand_below(&rand, 4);
	if (plans[op.function].exchange.server != GN_NONE || !w->c->plan->n_targets)
		op.target = plans[op.function].exchange.server;
	gn_workload_send(w, w->exchangers[op.function], &op, deadline);
}

/* Report @op with the @n bytes of @value, which may take several records. */
static void report(struct gn_workload *w, const struct operation *op, gn_time ended,
		   enum gn_operation_outcome outcome, const char *value, size_t n)
{
	struct gn_client_record r = { .type = GN_CLIENT_TEXT };
	const gn_time started = gn_client_time(w->c, op->started);

	/* Before time zero, only what may have changed the data belongs to the history. */
	if (!w->c->start && (op->function == GN_OP_READ || outcome == GN_OPERATION_FAILED))
		return;
	for (; n >= sizeof(r.text); n -= sizeof(r.text) - 1, value += sizeof(r.text) - 1) {
		memcpy(r.text, value, sizeof(r.text) - 1);
		gn_client_report(w->c, &r);
	}
	r = (struct gn_client_record){ .type = GN_CLIENT_OPERATION,
				       .outcome = (uint8_t)outcome,
				       .number = op->n_steps ? 0 : op->key,
				       .target = op->target,
				       .latency = gn_client_time(w->c, ended) - started,
				       .operation = { started, w->final.round,
						      .function = (uint8_t)op->function } };
	strcpy(r.operation.expected, op->old);
	if (n)
		memcpy(r.text, value, n);
	gn_client_report(w->c, &r);
}

static GN_PRINTF(2, 3) void set_unexpected(struct gn_exchange_result *reply, const char *fmt, ...)
{
	va_list args;

	reply->outcome = GN_REPLY_UNEXPECTED;
	va_start(args, fmt);
	vsnprintf(reply->detail, sizeof(reply->detail), fmt, args);
	va_end(args);
}

/* ---- reads ---- */

static void report_doubt(struct gn_workload *w, const char *why, const char *reply)
{
	struct gn_client_record r = { .type = GN_CLIENT_DOUBT };

	snprintf(r.text, sizeof(r.text), "%s (reply: %.60s)", why, reply);
	if (!w->has_doubted)
		gn_client_report(w->c, &r);
	w->has_doubted = true;
}

static void note_currency(struct gn_workload *w, const struct operation *op, const struct gn_reading *reading)
{
	const char *latest = w->seen[op->key].latest;
	const bool is_current = !*latest || gn_reading_contains(reading, gn_value_id(latest, strlen(latest)));

	w->audited.current_reads = is_current ? w->audited.current_reads + 1 : 0;
}

/* The wait for a connection is no part of a transaction, or a small pool would feign concurrency. A probe
 * keeps its start, by which its row in the table `audit` names it. */
static bool finish_transaction(struct gn_workload *w, struct operation op, gn_time ended,
			       struct gn_exchange_result *reply, struct gn_reading *ret)
{
	GN_CLEANUP(gn_free_p)
	char *text = reply->outcome || reply->truncated ? NULL : gn_transaction_text(w, &op, reply->reply);

	if (!text && !reply->outcome) {
		report_doubt(w, "a transaction did not return a list of its numbers for each read",
			     reply->reply);
		set_unexpected(reply, "not a list for each read: %s", reply->reply);
	}
	const enum gn_operation_outcome outcome = text ? GN_OPERATION_OK
						  : reply->no_effect || op.function == GN_OP_READ
							  ? GN_OPERATION_FAILED
							  : GN_OPERATION_UNKNOWN;

	for (uint32_t i = 0; text && i < op.n_steps; i++)
		w->audited.key = op.steps[i].value ? op.steps[i].key : w->audited.key;
	text = text ?: gn_transaction_text(w, &op, NULL);
	op.started += op.is_audit ? 0 : reply->queued;
	ret->hash = gn_hash_bytes(0, text, strlen(text));
	report(w, &op, ended, outcome, text, strlen(text));
	return outcome == GN_OPERATION_OK;
}

bool gn_workload_finish_read(struct gn_workload *w, const struct operation *op, gn_time ended,
			     struct gn_exchange_result *reply, struct gn_reading *ret)
{
	if (op->n_steps)
		return finish_transaction(w, *op, ended, reply, ret);
	const struct gn_reading_options o = { &w->plan->operations[GN_OP_READ], op->variables.all,
					      w->plan->model->accumulates, w->is_proven };
	const char *why = "a reply is too long to be read whole; lower the rate or the duration";
	enum gn_reading_result result = GN_READING_DOUBTFUL;

	if (reply->status == NOT_FOUND && reply->outcome == GN_REPLY_UNEXPECTED && !o.read->exchange.statuses)
		*reply = (struct gn_exchange_result){ .reply = "" };
	if (!reply->outcome && !reply->truncated)
		result = gn_reading_parse(&o, reply->reply, reply->n, ret, &why);
	if (result == GN_READING_DOUBTFUL && !op->is_audit && (!reply->outcome || reply->truncated))
		report_doubt(w, why, reply->reply);
	if (result != GN_READING_VALID && !reply->outcome)
		set_unexpected(reply, "%.*s: %s", (int)strcspn(why, ";"), why, reply->reply);
	if (reply->outcome) {
		report(w, op, ended, GN_OPERATION_FAILED, "", 0);
		return false;
	}
	w->is_proven |= ret->n_ids > 0;
	if (op->is_audit)
		note_currency(w, op, ret);
	else if (!o.is_set &&
		 ret->n_ids) /* no other text may become $OLD, because it would enter a command */
		remember(&w->seen[op->key], ret->text.text);
	report(w, op, ended, GN_OPERATION_OK, ret->text.text, ret->text.n);
	return true;
}

static void note_answer(struct gn_workload *w, uint32_t target, const struct gn_exchange_result *reply)
{
	const enum answers answer = !reply->outcome		 ? SERVED
				    : gn_reply_is_refusal(reply) ? ONLY_REFUSED
								 : NO_ANSWER;

	for (uint32_t i = 0; i < w->plan->n_replicas; i++)
		if (w->plan->replicas[i] == target)
			w->answers[i] = GN_MAX(w->answers[i], answer);
}

/* ---- changes ---- */

static bool passes(struct gn_reply_test test, const struct operation *op,
		   const struct gn_exchange_result *reply)
{
	struct gn_pattern *pattern = test.pattern ? gn_reply_pattern(test.pattern, op->variables.all) : NULL;
	const bool matches =
		pattern &&
		gn_pattern_find(pattern, &(struct gn_pattern_subject){ .text = reply->reply, .n = reply->n });

	gn_pattern_free(pattern);
	return matches || (test.status && test.status == reply->status);
}

/* Return the outcome of the write, cas or add @op, and correct the outcome of its @reply. */
static enum gn_operation_outcome classify(const struct gn_workload *w, const struct operation *op,
					  struct gn_exchange_result *reply)
{
	const struct gn_operation_plan *plan = &w->plan->operations[op->function];
	const bool has_exited =
		reply->outcome == GN_REPLY_ERROR && plan->exchange.kind == GN_EXCHANGE_COMMAND;

	if (reply->no_effect)
		return GN_OPERATION_FAILED;
	if (reply->rejected)
		return op->function == GN_OP_CAS ? GN_OPERATION_REJECTED : GN_OPERATION_FAILED;
	if (!reply->outcome && plan->exchange.expect)
		return GN_OPERATION_OK;
	if (reply->local || (reply->outcome && reply->outcome != GN_REPLY_UNEXPECTED && !has_exited))
		return GN_OPERATION_UNKNOWN;
	if (passes(plan->failed, op, reply)) {
		if (!reply->outcome)
			set_unexpected(reply, "%s", reply->reply);
		return GN_OPERATION_FAILED;
	}
	/* A server's error may contain any words, and says nothing about the comparison. */
	if ((reply->status < 500 || plan->rejected.status) && passes(plan->rejected, op, reply)) {
		*reply = (struct gn_exchange_result){ .reply = "", .rejected = true };
		return GN_OPERATION_REJECTED;
	}
	return gn_reply_examine(w->c, op->function, op->is_audit, reply) ? GN_OPERATION_OK
									 : GN_OPERATION_UNKNOWN;
}

static void on_done(void *context, uint64_t tag, const struct gn_exchange_result *result)
{
	GN_CLEANUP(gn_free_p) struct operation *op = (void *)(uintptr_t)tag;
	GN_CLEANUP(gn_reading_done) struct gn_reading reading = { 0 };
	struct gn_exchange_result reply = *result;
	struct gn_workload *w = context;
	const gn_time now = gn_now();

	if (op->function == GN_OP_READ) {
		gn_workload_finish_read(w, op, now, &reply, &reading);
		note_answer(w, op->target, &reply);
	} else if (op->n_steps) {
		finish_transaction(w, *op, now, &reply, &reading);
	} else {
		enum gn_operation_outcome outcome = classify(w, op, &reply);

		if (outcome == GN_OPERATION_OK && !w->c->start)
			outcome = GN_OPERATION_UNKNOWN;
		if (outcome == GN_OPERATION_OK && op->function == GN_OP_ADD)
			*GN_APPEND(w->adds, w->n_adds, w->cap_adds) =
				gn_value_id(op->variables.value, strlen(op->variables.value));
		else if (outcome == GN_OPERATION_OK)
			remember(&w->seen[op->key], op->variables.value);
		if (outcome == GN_OPERATION_OK && w->audited.current_reads >= w->c->plan->n_targets)
			w->audited = (typeof(w->audited)){ .key = op->key };
		report(w, op, now, outcome, op->variables.value, strlen(op->variables.value));
	}
	reply.connect = result->connect;
	if (op->is_audit)
		gn_audit_complete(w->c->audit, (uint32_t)op->request, &reply);
	else
		gn_client_complete(w->c, op->request, op->target, op->function, &reply, now);
}

/* ---- setup ---- */

void gn_workload_cancel(struct gn_workload *w)
{
	for (uint32_t f = 0; f < GN_WORKLOAD_FUNCTIONS; f++)
		if (w->exchangers[f])
			gn_exchanger_cancel(w->exchangers[f]);
}

struct gn_exchanger_options gn_workload_exchanger_options(struct gn_workload *w)
{
	const size_t reply_max = w->plan->model->accumulates ? SET_REPLY_MAX : GN_REPLY_MAX;

	return (struct gn_exchanger_options){ .reply_max = reply_max, .on_done = on_done, .context = w };
}

int gn_workload_open(struct gn_client *c, struct gn_err *err)
{
	const struct gn_workload_plan *plan = &c->plan->workload;
	struct gn_workload *w = c->workload = gn_alloc(1, sizeof(*w));
	int r = 0;

	*w = (struct gn_workload){ .c = c, .plan = plan, .seen = gn_alloc(plan->keys, sizeof(*w->seen)) };
	w->answers = gn_alloc(plan->n_replicas, sizeof(*w->answers));
	struct gn_exchanger_options o = gn_workload_exchanger_options(w);

	for (uint32_t f = 0; r == 0 && f < GN_WORKLOAD_FUNCTIONS; f++) {
		o.plan = &plan->operations[f].exchange;
		w->total_weight += plan->operations[f].weight;
		if (plan->operations[f].weight)
			r = gn_client_exchanger(c, o, &w->exchangers[f], err);
	}
	o.plan = &plan->operations[GN_OP_READ].exchange;
	o.on_done = gn_workload_on_final_read;
	return r < 0 || !gn_reads_replicas(c->plan, c->o->instance)
		       ? r
		       : gn_client_exchanger(c, o, &w->final.reader, err);
}
