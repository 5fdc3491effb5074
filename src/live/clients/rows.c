/* SPDX-License-Identifier: MIT */
#include "live/clients/instance.h"
#include "util/printable.h"

static struct gn_value duration_or_null(gn_dur d)
{
	return d ? gn_integer((int64_t)d) : GN_NULL;
}

/* With a @reason, the number of lost writes is unknown. */
static int write_durability(struct gn_clients *c, const struct gn_client_instance *i, uint32_t unverified,
			    const char *reason, struct gn_err *err)
{
	return gn_store_row(c->store, GN_TABLE_DURABILITY,
			    GN_ROW(gn_id(i->id), gn_integer(i->acknowledged),
				   reason ? GN_NULL : gn_integer(i->lost), gn_integer(unverified),
				   gn_text(reason)),
			    err);
}

int gn_client_rows_begin(struct gn_clients *c, const struct gn_client_instance *i, struct gn_err *err)
{
	const struct gn_client_plan *p = i->plan;
	const int r = gn_store_row(c->store, GN_TABLE_CLIENT,
				   GN_ROW(gn_id(i->id), gn_text(p->name), gn_id(i->node),
					  gn_text(gn_client_kind(p)), duration_or_null(p->interval),
					  duration_or_null(p->timeout), duration_or_null(p->stall)),
				   err);

	if (r < 0 || !p->verify.exchange.kind)
		return r;
	/* This row remains only if the main process is killed. */
	return gn_store_row(c->store, GN_TABLE_DURABILITY,
			    GN_ROW(gn_id(i->id), GN_NULL, GN_NULL, GN_NULL,
				   gn_text("the values have not been read back")),
			    err);
}

static int write_request(struct gn_clients *c, struct gn_client_instance *i, const struct gn_client_record *r,
			 struct gn_err *err)
{
	i->acknowledged += r->outcome == GN_REPLY_OK;
	if (r->unsent && !i->unsent++)
		snprintf(i->first_unsent, sizeof(i->first_unsent), "%s, %s", i->label, r->text);
	return gn_store_row(
		c->store, GN_TABLE_REQUEST,
		GN_ROW(gn_id(i->id), gn_integer((int64_t)gn_client_planned(i->plan, i->id, r->number)),
		       gn_integer((int64_t)r->latency), gn_id(r->target),
		       gn_text(gn_exchange_outcome_name(r->outcome)), gn_text(r->outcome ? r->text : NULL)),
		err);
}

static int write_lost(struct gn_clients *c, struct gn_client_instance *i, const struct gn_client_record *r,
		      struct gn_err *err)
{
	const gn_time t = gn_client_planned(i->plan, i->id, r->number);
	char value[GN_VALUE_TEXT_SIZE];

	i->lost++;
	gn_client_value(i->id, r->number, value);
	return gn_store_row(c->store, GN_TABLE_LOST_WRITE,
			    GN_ROW(gn_id(i->id), gn_integer((int64_t)t),
				   gn_integer((int64_t)(t + r->latency)), gn_id(r->target), gn_text(value)),
			    err);
}

static bool is_valid(const struct gn_clients *c, const struct gn_client_instance *i,
		     const struct gn_client_record *r)
{
	const struct gn_topology *t = c->o.topology;

	if (r->type != GN_CLIENT_REQUEST && r->type != GN_CLIENT_LOST)
		return r->type != GN_CLIENT_VERDICT || i->plan->verify.exchange.kind;
	return r->outcome < GN_REPLY_OUTCOMES && (r->target == GN_NONE || r->target < t->n_nodes) &&
	       r->number <= t->duration / i->plan->interval && r->latency <= INT64_MAX / 2;
}

int gn_client_rows_add(struct gn_clients *c, struct gn_client_instance *i, struct gn_client_record *r,
		       struct gn_err *err)
{
	if (!is_valid(c, i, r))
		return -EBADMSG;
	r->text[sizeof(r->text) - 1] = '\0';
	gn_make_printable(r->text);
	switch ((enum gn_client_record_type)r->type) {
	case GN_CLIENT_REQUEST:
		return write_request(c, i, r, err);
	case GN_CLIENT_LOST:
		return write_lost(c, i, r, err);
	case GN_CLIENT_VERDICT:
		i->judged = true;
		return write_durability(c, i, r->number,
					!i->acknowledged ? "no write was acknowledged"
					: *r->text	 ? r->text
							 : NULL,
					err);
	case GN_CLIENT_DONE:
		i->done = true;
		i->lateness_p99 = r->lateness_p99;
		i->lateness_max = r->lateness_max;
		return 0;
	case GN_CLIENT_ALIVE:
		return 0;
	case GN_CLIENT_READY:
		break;
	}
	return -EBADMSG;
}

int gn_client_rows_end(struct gn_clients *c, const struct gn_client_instance *i, struct gn_err *err)
{
	if (!i->plan->verify.exchange.kind || (i->judged && i->done))
		return 0;
	return write_durability(c, i, i->acknowledged,
				i->done ? c->unread.text : "the client's process was lost", err);
}
