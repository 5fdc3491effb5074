/* SPDX-License-Identifier: MIT */
/* The final reads of a client with a model. One instance of each history reads every key from every
 * replica, in rounds, until the replicas agree or the time is up. */
#include <string.h>

#include "live/features/clients/process/operations.h"

#define FIRST_PAUSE (100 * GN_MSEC) /* between rounds; it doubles up to LAST_PAUSE */
#define LAST_PAUSE  GN_SEC

/* Return for how long the replicas must agree unchanged. */
static gn_dur settle_time(const struct gn_workload *w)
{
	return w->plan->model->accumulates ? GN_MAX(w->plan->final_timeout / 10, GN_SEC) : 0;
}

/* Return whether the replicas have answered, agree, and have all acknowledged adds; if not, tell the user. A
 * replica that has always refused reads is not waited for, unless all have. */
static bool replicas_agree(struct gn_workload *w, uint64_t *ret_hash)
{
	const struct final_reads *f = &w->final;
	const struct replica *first = NULL;

	for (uint32_t i = 0; i < w->plan->n_replicas; i++) {
		const struct replica *r = &f->replicas[i];
		const uint32_t node = w->plan->replicas[i];
		const char *name = node == GN_NONE ? "the server" : w->c->o->topology->nodes[node].name;

		if (r->refused && w->answers[i] == ONLY_REFUSED)
			continue;
		first = first ?: r;
		*ret_hash = first->hash;
		if (r->failed)
			gn_client_report_wait(w->c, f->give_up, "a final read from %s has failed", name);
		else if (r->missing)
			gn_client_report_wait(w->c, f->give_up, "%s lacks %zu of the acknowledged values",
					      name, r->missing);
		else if (r->hash != first->hash)
			gn_client_report_wait(w->c, f->give_up, "%s differs from another replica", name);
		else
			continue;
		return false;
	}
	if (!first || !f->knows_adds)
		gn_client_report_wait(w->c, f->give_up, "%s",
				      first ? "other machines may have values that are still missing"
					    : "all replicas refuse to be read");
	return first && f->knows_adds;
}

/* Return whether the round shows the final state. An add with an unknown outcome may still take effect. */
static bool has_settled(struct gn_workload *w)
{
	struct final_reads *f = &w->final;
	uint64_t hash = 0;
	const bool agree = replicas_agree(w, &hash);

	if (!agree || !f->agreed_since || f->agreed_on != hash)
		f->agreed_since = agree ? gn_now() : 0;
	f->agreed_on = hash;
	return agree && (!settle_time(w) || f->began >= f->agreed_since + settle_time(w));
}

static void end_round(struct gn_workload *w)
{
	struct final_reads *f = &w->final;

	f->over = has_settled(w) || f->began >= f->give_up;
	if (f->over) {
		gn_client_report(w->c, &(struct gn_client_record){ .type = GN_CLIENT_VERDICT });
		return;
	}
	const gn_time next = f->agreed_since ? f->agreed_since + settle_time(w) : gn_now() + f->delay;

	f->delay = GN_MIN(2 * f->delay, LAST_PAUSE);
	gn_timer_set(&w->c->loop, &f->pause, GN_MIN(next, f->give_up));
}

/* Start more reads, or end the round. A replica that has failed is left alone, or each of its keys would cost
 * a timeout. */
static void continue_round(struct gn_workload *w)
{
	const struct gn_exchange_plan *read = &w->plan->operations[GN_OP_READ].exchange;
	/* A pool serves its latest request first, so any read that waited for a connection would starve. */
	const uint32_t most = GN_MIN(gn_exchange_limits(read->kind).reads,
				     read->database ? read->database->connections : UINT32_MAX);
	const gn_dur timeout = GN_MAX(w->c->plan->timeout, w->plan->final_timeout / 4);
	const uint64_t n = w->plan->n_replicas;
	struct final_reads *f = &w->final;

	for (; f->next < n * f->keys && gn_exchanger_in_flight(f->reader) < most; f->next++) {
		const struct operation op = { .key = (uint32_t)(f->next / n),
					      .target = w->plan->replicas[f->next % n],
					      .request = f->next % n };

		if (!f->replicas[op.request].failed)
			gn_workload_send(w, f->reader, &op, gn_now() + timeout);
	}
	if (!gn_exchanger_in_flight(f->reader))
		end_round(w);
}

static void begin_round(struct gn_timer *timer)
{
	struct gn_workload *w = timer->context;

	memset(w->final.replicas, 0, w->plan->n_replicas * sizeof(*w->final.replicas));
	w->final.round++;
	w->final.next = 0;
	w->final.began = gn_now();
	continue_round(w);
}

void gn_workload_on_final_read(void *context, uint64_t tag, const struct gn_exchange_result *result)
{
	GN_CLEANUP(gn_free_p) struct operation *op = (void *)(uintptr_t)tag;
	GN_CLEANUP(gn_reading_done) struct gn_reading reading = { 0 };
	struct gn_exchange_result reply = *result;
	struct gn_workload *w = context;
	struct replica *replica = &w->final.replicas[op->request];

	replica->failed |= !gn_workload_finish_read(w, op, gn_now(), &reply, &reading);
	replica->hash += gn_hash_bytes(reading.hash, &op->key, sizeof(op->key));
	replica->refused |= gn_reply_is_refusal(&reply);
	for (size_t i = 0; i < w->n_adds; i++)
		replica->missing += !gn_reading_contains(&reading, w->adds[i]);
	continue_round(w);
}

/* Append the @n IDs in the file @fd to w->adds. Return: whether it has so many. */
static bool read_adds(struct gn_workload *w, int fd, size_t n)
{
	const size_t size = n * sizeof(*w->adds);

	if (n == SIZE_MAX)
		return false;
	w->adds = gn_resize(w->adds, w->cap_adds = w->n_adds + n, sizeof(*w->adds));
	if (n && pread(fd, w->adds + w->n_adds, size, 0) != (ssize_t)size)
		return false;
	w->n_adds += n;
	return true;
}

/* Transactions have used new lists until the last client of the history stopped. */
static uint32_t count_keys(const struct gn_workload *w)
{
	const struct gn_topology *t = w->c->o->topology;
	const gn_time end = GN_MIN(gn_client_time(w->c, gn_now()), t->duration);
	gn_time last = 0;

	for (const struct gn_client_plan *c = t->clients; c < t->clients + t->n_clients; c++)
		last = gn_share_history(c, w->c->plan) ? GN_MAX(last, GN_MIN(c->until, end)) : last;
	return w->plan->keys + (w->plan->model->has_transactions ? gn_first_list_at(w, last) : 0);
}

void gn_workload_read_replicas(struct gn_workload *w, const struct gn_client_order *order, int adds)
{
	struct final_reads *f = &w->final;

	f->replicas = gn_alloc(w->plan->n_replicas, sizeof(*f->replicas));
	f->pause = (struct gn_timer){ .on_expire = begin_round, .context = w };
	f->knows_adds = read_adds(w, adds, order->n_adds);
	f->keys = count_keys(w);
	f->delay = FIRST_PAUSE;
	f->give_up = GN_MAX(order->t, gn_now()) + w->plan->final_timeout;
	gn_timer_set(&w->c->loop, &f->pause, f->give_up - w->plan->final_timeout);
}

bool gn_workload_is_over(const struct gn_workload *w)
{
	return w->final.over;
}
