/* SPDX-License-Identifier: MIT */
/* Inserts rows into run.db and commits them, either directly or through the writer process. */
#include "store/writer_process.h"
#include "store/writer.h"

int gn_store_execute(struct gn_store *s, const char *text, struct gn_err *err)
{
	if (sqlite3_exec(s->db, text, NULL, NULL, NULL) != SQLITE_OK)
		return gn_store_sql_failed(s, err);
	return 0;
}

int gn_store_row(struct gn_store *s, enum gn_db_table table, struct gn_row row, struct gn_err *err)
{
	if (s->sink) {
		s->sink->add(s->sink, table, row);
		return 0;
	}
	if (s->process)
		return gn_writer_process_enqueue(s->process, table, row, err);
	if (s->failed || (!s->in_transaction && gn_store_execute(s, "BEGIN IMMEDIATE", NULL)))
		return gn_store_failed(s, err);
	s->in_transaction = true;
	return gn_batch_add(s, table, row, err);
}

int gn_store_commit(struct gn_store *s, struct gn_err *err)
{
	int r = 0, moved = 0;

	if (s->sink) {
		s->sink->commit(s->sink);
		return 0;
	}
	if (s->process)
		return gn_writer_process_check(s->process, err);
	if (s->failed)
		return gn_store_failed(s, err);
	for (int i = 0; i < GN_N_TABLES && !r; i++)
		r = gn_batch_flush(s, i, err);
	if (!r && s->in_transaction)
		r = gn_store_execute(s, "COMMIT", err);
	if (r)
		return r;
	s->in_transaction = false;
	sqlite3_file_control(s->db, "main", SQLITE_FCNTL_HAS_MOVED, &moved);
	return moved ? gn_store_moved(s, err) : 0;
}

bool gn_store_has_backlog(const struct gn_store *s)
{
	return s->sink ? s->sink->has_backlog(s->sink)
		       : s->process && gn_writer_process_has_backlog(s->process);
}

int gn_store_drain(struct gn_store *s, struct gn_err *err)
{
	return s->process ? gn_writer_process_drain(s->process, err) : 0;
}

int gn_store_meta(struct gn_store *s, const char *key, const char *text, struct gn_err *err)
{
	return gn_store_row(s, GN_TABLE_META, GN_ROW(gn_text(key), gn_text(text)), err);
}

int gn_store_meta_int(struct gn_store *s, const char *key, int64_t value, struct gn_err *err)
{
	return gn_store_row(s, GN_TABLE_META, GN_ROW(gn_text(key), gn_integer(value)), err);
}

int gn_store_arrival(struct gn_store *s, const struct gn_arrival *a, struct gn_err *err)
{
	return gn_store_row(s, GN_TABLE_ARRIVAL,
			    GN_ROW(gn_id(a->event), gn_id(a->node), gn_integer(a->t), gn_id(a->via),
				   a->hop == GN_NONE   ? GN_NULL
				   : a->via == GN_NONE ? gn_integer(a->t)
						       : gn_integer(a->sent),
				   a->hop == GN_NONE ? GN_NULL : gn_integer(a->hop), gn_integer(a->first)),
			    err);
}

int gn_store_transfer(struct gn_store *s, const struct gn_arrival *a, gn_dur wait, struct gn_err *err)
{
	return gn_store_row(s, GN_TABLE_TRANSFER,
			    GN_ROW(gn_id(a->event), gn_id(a->node), gn_integer(a->t), gn_id(a->via),
				   gn_integer((int64_t)wait), gn_integer(a->first)),
			    err);
}

int gn_store_message_counts(struct gn_store *s, uint32_t node, const char *const *kinds,
			    const struct gn_message_counts *counts, struct gn_err *err)
{
	int r = 0;

	for (const struct gn_message_counts *c = counts; !r && *kinds; c++, kinds++)
		r = gn_store_row(
			s, GN_TABLE_MESSAGE_STAT,
			GN_ROW(gn_id(node), gn_text(*kinds), gn_integer((int64_t)c->sent),
			       gn_integer((int64_t)c->sent_bytes), gn_integer((int64_t)c->received),
			       gn_integer((int64_t)c->received_bytes), gn_integer((int64_t)c->duplicates),
			       gn_integer((int64_t)c->duplicate_bytes), gn_integer((int64_t)c->canceled)),
			err);
	return r;
}

int gn_store_event(struct gn_store *s, uint32_t event, const struct gn_event_plan *plan, int64_t t,
		   struct gn_err *err)
{
	const char *label = plan->label && *plan->label ? plan->label : NULL;

	return gn_store_row(s, GN_TABLE_EVENT,
			    GN_ROW(gn_id(event), gn_id(plan->node), gn_integer(t), gn_text(label),
				   gn_integer(plan->size)),
			    err);
}

int gn_store_action(struct gn_store *s, int64_t t, const char *what, const char *target, const char *detail,
		    struct gn_err *err)
{
	return gn_store_row(s, GN_TABLE_ACTION,
			    GN_ROW(gn_integer(t), gn_text(what), gn_text(target), gn_text(detail)), err);
}

int gn_store_call(struct gn_store *s, uint32_t node, uint32_t round, int64_t t, uint32_t partner,
		  struct gn_err *err)
{
	return gn_store_row(s, GN_TABLE_CALL,
			    GN_ROW(gn_id(node), gn_integer(round), gn_integer(t), gn_id(partner)), err);
}

int gn_store_coverage(struct gn_store *s, uint32_t event, uint32_t informed, int64_t t, struct gn_err *err)
{
	return gn_store_row(s, GN_TABLE_COVERAGE_POINT,
			    GN_ROW(gn_id(event), gn_integer(informed), gn_integer(t)), err);
}

int gn_store_node_stat(struct gn_store *s, uint32_t node, const char *key, int64_t value, struct gn_err *err)
{
	return gn_store_row(s, GN_TABLE_NODE_STAT, GN_ROW(gn_id(node), gn_text(key), gn_integer(value)), err);
}

int gn_store_link_stat(struct gn_store *s, uint32_t direction, const char *key, int64_t value,
		       struct gn_err *err)
{
	return gn_store_row(s, GN_TABLE_LINK_STAT, GN_ROW(gn_id(direction), gn_text(key), gn_integer(value)),
			    err);
}

int gn_store_fidelity(struct gn_store *s, const struct gn_store_fidelity *f, struct gn_err *err)
{
	return gn_store_row(s, GN_TABLE_FIDELITY,
			    GN_ROW(gn_text(f->what), gn_real(f->value), gn_text(f->unit), gn_real(f->suspect),
				   gn_real(f->invalid), gn_text(f->verdict), gn_text(f->detail)),
			    err);
}
