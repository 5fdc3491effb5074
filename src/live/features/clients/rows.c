/* SPDX-License-Identifier: MIT */
/* Stores the records of the client processes, as in the tables `request`, `durability` and `operation`. */
#include <string.h>

#include "live/features/clients/clients.h"
#include "util/printable.h"

static struct gn_value duration_or_null(gn_dur d)
{
	return d ? gn_integer((int64_t)d) : GN_NULL;
}

/* With a @reason, the number of lost writes is unknown. */
static void write_durability(struct gn_clients *c, const struct gn_client_instance *i, uint32_t unverified,
			     const char *reason)
{
	gn_store_row(c->e->store, GN_TABLE_DURABILITY,
		     GN_ROW(gn_id(i->id), gn_integer(i->acknowledged), reason ? GN_NULL : gn_integer(i->lost),
			    gn_integer(unverified), gn_text(reason)));
}

/* @unread: why the final reads, if they are this instance's task, are no evidence. */
static void write_workload(struct gn_clients *c, const struct gn_client_instance *i, const char *unread)
{
	const struct gn_topology *t = c->e->t;
	const uint32_t replicas = gn_reads_replicas(i->plan, i->id) ? i->plan->workload.n_replicas : 0;
	uint32_t instances = 0;

	for (const struct gn_client_plan *p = t->clients; p < t->clients + t->n_clients; p++)
		instances += gn_share_history(p, i->plan) ? p->n_nodes : 0;
	gn_store_row(c->e->store, GN_TABLE_WORKLOAD,
		     GN_ROW(gn_id(i->id), gn_integer(i->plan->workload.keys), gn_integer(instances),
			    gn_integer(i->done), gn_text(i->doubt), gn_integer(replicas),
			    gn_text(replicas ? unread : NULL)));
}

void gn_client_rows_begin(struct gn_clients *c, const struct gn_client_instance *i)
{
	const struct gn_client_plan *p = i->plan;

	gn_store_row(c->e->store, GN_TABLE_CLIENT,
		     GN_ROW(gn_id(i->id), gn_text(p->name), gn_id(i->node), gn_text(gn_client_kind(p)),
			    duration_or_null(p->interval * gn_client_burst(p)), duration_or_null(p->timeout),
			    duration_or_null(p->stall), gn_text(p->workload.history),
			    gn_text(p->workload.model ? p->workload.model->name : NULL)));
	if (p->workload.model)
		write_workload(c, i, "the replicas have not been read");
	if (!p->verify.exchange.kind)
		return;
	/* This row remains only if the main process is killed. */
	gn_store_row(c->e->store, GN_TABLE_DURABILITY,
		     GN_ROW(gn_id(i->id), GN_NULL, GN_NULL, GN_NULL,
			    gn_text("the values have not been read back")));
}

static void write_request(struct gn_clients *c, struct gn_client_instance *i,
			  const struct gn_client_record *r)
{
	const char *operation = !i->plan->workload.model || r->unsent ? NULL
				: r->rejected			      ? "rejected"
					      : gn_op_function_name(r->operation.function);

	i->acknowledged += r->outcome == GN_REPLY_OK;
	if (r->number >= GN_FIRST_EXTRA_WRITE) {
		gn_store_row(c->e->store, GN_TABLE_EXTRA_WRITE,
			     GN_ROW(gn_id(i->id), gn_ns(r->operation.t), gn_ns(r->latency), gn_id(r->target),
				    gn_text(gn_exchange_outcome_name(r->outcome))));
		return;
	}
	if (r->unsent && !i->unsent++)
		snprintf(i->first_unsent, sizeof(i->first_unsent), "%s, %s", i->label, r->text);
	gn_store_row(c->e->store, GN_TABLE_REQUEST,
		     GN_ROW(gn_id(i->id), gn_ns(r->operation.t), gn_integer((int64_t)r->latency),
			    gn_id(r->target), gn_text(gn_exchange_outcome_name(r->outcome)),
			    gn_text(r->outcome ? r->text : NULL), duration_or_null(r->connect),
			    gn_text(operation)));
}

static void write_probe(struct gn_clients *c, const struct gn_client_instance *i,
			const struct gn_client_record *r)
{
	static const char *const stages[GN_AUDIT_STAGES] = { "before", "during", "after" };

	gn_store_row(
		c->e->store, GN_TABLE_AUDIT,
		GN_ROW(gn_id(i->id), gn_text(stages[r->operation.round]), gn_ns(r->operation.t),
		       gn_ns(r->latency), gn_id(r->target), gn_text(gn_exchange_outcome_name(r->outcome)),
		       gn_text(r->outcome ? r->text : NULL), duration_or_null(r->connect),
		       gn_text(i->plan->workload.model ? gn_op_function_name(r->operation.function) : NULL)));
}

static void write_verdict(struct gn_clients *c, struct gn_client_instance *i,
			  const struct gn_client_record *r)
{
	i->judged = true;
	if (!i->plan->verify.exchange.kind)
		return;
	i->acknowledged = i->acknowledged ? r->acknowledged : 0; /* the audit's writes alone are no test */
	write_durability(c, i, r->number,
			 !i->acknowledged ? "no write was acknowledged"
			 : *r->text	  ? r->text
					  : NULL);
}

static void write_lost(struct gn_clients *c, struct gn_client_instance *i, const struct gn_client_record *r)
{
	const gn_time t = r->operation.t;
	char value[GN_VALUE_TEXT_SIZE];

	i->lost++;
	gn_client_value(i->id, r->number, value);
	gn_store_row(c->e->store, GN_TABLE_LOST_WRITE,
		     GN_ROW(gn_id(i->id), gn_integer((int64_t)t), gn_integer((int64_t)(t + r->latency)),
			    gn_id(r->target), gn_text(value)));
}

/* Return: false if the value is too long. */
static bool write_operation(struct gn_clients *c, struct gn_client_instance *i, struct gn_client_record *r)
{
	static const char *const outcomes[] = { "ok", "failed", "rejected", "unknown" };
	const gn_time until = r->operation.t + r->latency;
	const bool is_txn = gn_has_transactions(i->plan);
	char *expected = r->operation.expected;

	if (!gn_buffer_add(&i->value, r->text, strlen(r->text) + 1, GN_READING_MAX + 1))
		return false;
	expected[sizeof(r->operation.expected) - 1] = '\0';
	gn_make_printable(expected);
	gn_store_row(c->e->store, GN_TABLE_OPERATION,
		     GN_ROW(gn_id(i->id), gn_ns(r->operation.t), gn_ns(until), gn_id(r->target),
			    gn_text(gn_op_function_name(is_txn ? GN_OP_TXN : r->operation.function)),
			    is_txn ? GN_NULL : gn_integer(r->number),
			    gn_text(*i->value.text ? i->value.text : NULL),
			    gn_text(*expected ? expected : NULL), gn_text(outcomes[r->outcome]),
			    gn_integer(r->operation.round)));
	if (r->operation.function == GN_OP_ADD && r->outcome == GN_OPERATION_OK)
		*GN_APPEND(i->adds, i->n_adds, i->cap_adds) = gn_value_id(r->text, strlen(r->text));
	i->value.n = 0;
	return true;
}

static bool is_valid(const struct gn_clients *c, const struct gn_client_instance *i,
		     const struct gn_client_record *r)
{
	const struct gn_topology *t = c->e->t;
	const bool is_in_range = (r->target == GN_NONE || r->target < t->n_nodes) &&
				 r->latency <= INT64_MAX / 2 && r->connect <= r->latency &&
				 r->operation.function < GN_WORKLOAD_FUNCTIONS;

	if (r->type == GN_CLIENT_OPERATION)
		return is_in_range && r->outcome <= GN_OPERATION_UNKNOWN &&
		       r->number < i->plan->workload.keys && r->operation.t <= INT64_MAX / 2 &&
		       i->plan->workload.operations[r->operation.function].weight;
	if (r->type == GN_CLIENT_VERDICT)
		return i->plan->verify.exchange.kind || gn_reads_replicas(i->plan, i->id);
	if (r->type == GN_CLIENT_GAP)
		return r->number >= GN_GAP_FIRST_OF_CLIENT && r->number < GN_GAP_UNKNOWN;
	return is_in_range && r->outcome < GN_REPLY_OUTCOMES && r->operation.round < GN_AUDIT_STAGES &&
	       r->operation.t <= (r->type == GN_CLIENT_REQUEST ? t->duration : INT64_MAX / 2);
}

bool gn_client_rows_add(struct gn_clients *c, struct gn_client_instance *i, struct gn_client_record *r)
{
	if (!is_valid(c, i, r))
		return false;
	r->text[sizeof(r->text) - 1] = '\0';
	gn_make_printable(r->text);
	switch ((enum gn_client_record_type)r->type) {
	case GN_CLIENT_REQUEST:
		write_request(c, i, r);
		return true;
	case GN_CLIENT_LOST:
		write_lost(c, i, r);
		return true;
	case GN_CLIENT_VERDICT:
		write_verdict(c, i, r);
		return true;
	case GN_CLIENT_PROBE:
		write_probe(c, i, r);
		return true;
	case GN_CLIENT_READ_BACK:
		gn_store_row(c->e->store, GN_TABLE_READ_BACK,
			     GN_ROW(gn_id(i->id), gn_id(r->target), gn_integer(r->number)));
		return true;
	case GN_CLIENT_GAP:
		gn_store_gap(c->e->store, (struct gn_gap){ r->number, (int64_t)r->operation.t, i->node,
							   i->label, .problem = r->text });
		return true;
	case GN_CLIENT_TEXT:
		return gn_buffer_add(&i->value, r->text, strlen(r->text), GN_READING_MAX);
	case GN_CLIENT_OPERATION:
		return write_operation(c, i, r);
	case GN_CLIENT_DOUBT:
		free(i->doubt);
		i->doubt = gn_strdup(r->text);
		return true;
	case GN_CLIENT_WAITING:
		gn_log(GN_LOG_INFO, "%s: %s; asking again for up to %.0f s", i->label, r->text,
		       (double)r->latency / GN_SEC);
		return true;
	case GN_CLIENT_DONE:
		i->done = true;
		i->lateness_p99 = r->lateness_p99;
		i->lateness_max = r->lateness_max;
		return true;
	case GN_CLIENT_FAILED:
		strcpy(i->failure, r->text);
		return true;
	case GN_CLIENT_ALIVE:
		return true;
	case GN_CLIENT_READY:
	case GN_CLIENT_SETTLED:
		break;
	}
	return false;
}

void gn_client_rows_end(struct gn_clients *c, const struct gn_client_instance *i)
{
	const char *lost = *i->failure ? "the client failed" : "the client's process was lost";
	const char *unread = !i->done	 ? lost
			     : i->judged ? NULL
					 : "the run was interrupted before the values were read back";

	if (i->plan->workload.model)
		write_workload(c, i, unread);
	if (i->plan->verify.exchange.kind && unread)
		write_durability(c, i, i->acknowledged, unread);
}
