/* SPDX-License-Identifier: MIT */
/*
 * Counts the packets that each fault on the network meets and drops, from the shaper's counters at its start
 * and its end. judge/no_effect.c decides which faults were idle. The coordinator of a distributed run cannot
 * wait for the counters of its agents, and counts nothing.
 */
#include "live/faults/injector.h"
#include "topo/published_ports.h"

/* All cuts share a counter, and so do all links that are down. Queues, paths and rules have their own. */
enum counter { OF_QUEUES, OF_CUTS, OF_DOWN_LINKS, OF_RULES, COUNTERS = OF_RULES + GN_RULE_COUNTERS };

struct counts {
	struct gn_traffic packets;
	uint64_t bypassing, bypassing_own; /* transfers into any node, and into one that the fault concerns */
};

struct gn_counter_use {
	uint32_t open;	 /* the OPEN watches */
	uint32_t shared; /* the readings after which there were several */
};

struct gn_packet_watch {
	const struct gn_action *action;
	uint32_t row, plan; /* see gn_fault_log_row() and gn_faults_plan() */
	int64_t t;
	gn_time due;
	bool is_manual, is_shared;
	bool is_masked;		/* a fault that was due at the same time has overridden it */
	uint32_t shared_before; /* gn_counter_use.shared at its first reading */
	enum { BEGUN, OPEN, CLOSED, UNCOUNTED } state;
	struct counts counts; /* the readings at its start, and once it is CLOSED, their increase */
};

static enum counter counter_of(const struct gn_action *a)
{
	if (a->rule)
		return OF_RULES + gn_rule_counter(a->fault);
	return a->what == GN_ACTION_SET ? OF_QUEUES : a->sides ? OF_CUTS : OF_DOWN_LINKS;
}

static void request_reading(struct gn_live_faults *c, size_t watch)
{
	*GN_APPEND(c->packets.pending, c->packets.n_pending, c->packets.cap_pending) = watch;
}

static void add_watch(struct gn_live_faults *c, struct gn_packet_watch w)
{
	request_reading(c, c->packets.n);
	*GN_APPEND(c->packets.all, c->packets.n, c->packets.cap) = w;
}

/* Follow the end of the row @id, or the return of its fault, which then has a new row. */
static void follow_row(struct gn_live_faults *c, uint32_t id, int64_t t)
{
	const size_t i = GN_BISECT(k, 0, c->packets.n, c->packets.all[k].row < id);

	if (i == c->packets.n || c->packets.all[i].row != id)
		return;
	const struct gn_packet_watch old = c->packets.all[i];
	const uint32_t row = gn_fault_log_row(c->log, old.action);

	if (old.state == OPEN)
		request_reading(c, i);
	if (row != GN_NONE && row > c->packets.all[c->packets.n - 1].row)
		add_watch(c, (struct gn_packet_watch){ .action = old.action,
						       .row = row,
						       .plan = old.plan,
						       .t = t,
						       .is_manual = old.is_manual });
}

void gn_faults_watch_packets(struct gn_live_faults *c, const struct queued *q, int64_t t)
{
	const struct gn_action *a = q->action;

	if (c->issuer || (targets_nodes(a) && !(gn_switches_power(a) && c->has_cut)))
		return;
	const uint32_t row = gn_fault_log_row(c->log, a);
	size_t n;
	const uint32_t *changed = gn_fault_log_changed(c->log, &n);

	for (size_t i = 0; i < n; i++)
		follow_row(c, changed[i], t);
	for (size_t i = c->packets.n; row != GN_NONE && i-- && c->packets.all[i].due == q->at;)
		c->packets.all[i].is_masked = gn_fault_log_row(c->log, c->packets.all[i].action) == GN_NONE;
	if (row != GN_NONE)
		add_watch(c, (struct gn_packet_watch){ .action = a,
						       .row = row,
						       .plan = q->plan,
						       .t = t,
						       .due = q->at,
						       .is_manual = q->manual });
}

/* ---- reading the counters ---- */

static struct gn_traffic traffic_in(const struct gn_fault_hits *hits, enum counter counter)
{
	if (counter >= OF_RULES)
		return (struct gn_traffic){ hits->met[counter - OF_RULES], hits->lost[counter - OF_RULES] };
	const uint64_t dropped = counter == OF_CUTS	    ? hits->partition
				 : counter == OF_DOWN_LINKS ? hits->down
							    : 0;

	return (struct gn_traffic){ dropped, dropped };
}

static bool publishes(const struct gn_topology *t, uint32_t node, uint16_t port)
{
	for (uint32_t i = 0; i < t->published->n; i++)
		if (t->published->all[i].node == node && t->published->all[i].port == port)
			return true;
	return false;
}

/* Return whether @a, if it does not act on whole links, may be meant for requests to a published port of
 * @node. */
static bool concerns_paths_to(const struct gn_topology *t, const struct gn_action *a, uint32_t node)
{
	if (a->rule)
		return (gn_pair_rule_includes(a->rule, 0, node) || gn_pair_rule_includes(a->rule, 1, node)) &&
		       (!a->rule->port || publishes(t, node, a->rule->port));
	for (uint32_t i = 0; i < a->n_pairs; i++) {
		const uint32_t *first = &t->matrix->first[a->pairs[i] % t->matrix->n_classes];

		if (node >= first[0] && node < first[1])
			return true;
	}
	return !a->n_pairs && !a->n_targets;
}

static void count_bypasses(const struct gn_live_faults *c, const struct gn_action *a, struct counts *ret)
{
	const struct gn_topology *t = c->o.topology;

	if (!c->o.support.bypasses || targets_nodes(a))
		return;
	for (uint32_t v = 0; v < t->n_nodes; v++) {
		const uint64_t n = c->o.support.bypasses[v];

		ret->bypassing += n;
		ret->bypassing_own += n && concerns_paths_to(t, a, v) ? n : 0;
	}
	for (uint32_t i = 0; i < a->n_targets; i++) {
		const uint32_t *ends = t->links[a->targets[i] / (a->what == GN_ACTION_SET ? 2 : 1)].node;

		ret->bypassing_own += c->o.support.bypasses[ends[0]] + c->o.support.bypasses[ends[1]];
	}
}

static uint64_t increase(uint64_t from, uint64_t to)
{
	return to > from ? to - from : 0;
}

/*
 * Take the first or the last reading for @w, or both. A shared counter stands still while no fault uses it,
 * so its previous reading is exact unless it @was_in_use.
 */
static int advance(struct gn_live_faults *c, struct gn_packet_watch *w, const struct gn_fault_hits *hits,
		   bool was_in_use, bool lasts, struct gn_err *err)
{
	const enum counter counter = counter_of(w->action);
	struct gn_counter_use *use = &c->packets.uses[counter];
	const bool has_baseline = counter != OF_QUEUES && !was_in_use;
	struct counts now = { traffic_in(hits, counter), .bypassing = 0 }, *first = &w->counts;
	const int r =
		counter == OF_QUEUES ? gn_network_traffic(c->o.network, w->action, &now.packets, err) : 0;

	count_bypasses(c, w->action, &now);
	if (w->state == BEGUN) {
		*first = now;
		if (has_baseline)
			first->packets = traffic_in(&c->packets.hits, counter);
		w->state = lasts || has_baseline ? OPEN : UNCOUNTED;
		w->shared_before = use->shared;
		use->open += w->state == OPEN;
	}
	if (w->state == OPEN && !lasts) {
		*first = (struct counts){ { increase(first->packets.met, now.packets.met),
					    increase(first->packets.dropped, now.packets.dropped) },
					  now.bypassing - first->bypassing,
					  now.bypassing_own - first->bypassing_own };
		w->state = CLOSED;
		w->is_shared |= counter != OF_QUEUES && use->shared != w->shared_before;
		use->open--;
	}
	return r;
}

/* Take the readings of the pending watches. The cost does not depend on how many others are open. */
static int read_counters(struct gn_live_faults *c, bool has_ended, struct gn_err *err)
{
	uint32_t before[COUNTERS], begun[COUNTERS] = { 0 };
	struct gn_fault_hits hits = c->packets.hits;
	bool needs_hits = false;

	if (!c->packets.uses)
		c->packets.uses = gn_alloc(COUNTERS, sizeof(*c->packets.uses));
	for (size_t i = 0; i < COUNTERS; i++)
		before[i] = c->packets.uses[i].open;
	for (size_t i = 0; i < c->packets.n_pending; i++) {
		const struct gn_packet_watch *w = &c->packets.all[c->packets.pending[i]];

		begun[counter_of(w->action)] += w->state == BEGUN;
		needs_hits |= counter_of(w->action) != OF_QUEUES;
	}
	int r = needs_hits ? gn_network_fault_hits(c->o.network, &hits, err) : 0;

	for (size_t i = 0; r == 0 && i < c->packets.n_pending; i++) {
		struct gn_packet_watch *w = &c->packets.all[c->packets.pending[i]];
		const enum counter counter = counter_of(w->action);
		const bool lasts = !has_ended && gn_fault_log_row(c->log, w->action) == w->row;

		w->is_shared |= w->state == BEGUN && counter != OF_QUEUES && begun[counter] > 1;
		if (w->state <= OPEN)
			r = advance(c, w, &hits, before[counter], lasts, err);
	}
	for (size_t i = 0; i < COUNTERS; i++)
		c->packets.uses[i].shared += c->packets.uses[i].open > 1;
	c->packets.hits = hits;
	c->packets.n_pending = 0;
	return r;
}

int gn_faults_count_packets(struct gn_live_faults *c, struct gn_err *err)
{
	return c->packets.n_pending ? read_counters(c, false, err) : 0;
}

/* ---- the result ---- */

int gn_faults_write_packets(struct gn_live_faults *c, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) struct gn_counted_fault *counted = gn_alloc(c->packets.n, sizeof(*counted));

	for (size_t i = 0; i < c->packets.n; i++)
		if (c->packets.all[i].state == OPEN)
			request_reading(c, i);
	const int r = c->packets.n ? read_counters(c, true, err) : 0;

	for (size_t i = 0; r == 0 && i < c->packets.n; i++) {
		const struct gn_packet_watch *w = &c->packets.all[i];

		counted[i] = (struct gn_counted_fault){ .began = { w->action, w->t, w->is_manual },
							.plan = w->plan,
							.is_masked = w->is_masked,
							.is_counted = w->state == CLOSED,
							.met = w->counts.packets.met,
							.bypassing = w->counts.bypassing,
							.bypassing_own = w->counts.bypassing_own };
		if (w->state != CLOSED)
			continue;
		gn_store_row(c->o.store, GN_TABLE_FAULT_PACKETS,
			     GN_ROW(gn_id(w->row), gn_integer((int64_t)w->counts.packets.met),
				    gn_integer((int64_t)w->counts.packets.dropped),
				    gn_integer(w->is_shared)));
	}
	if (r == 0)
		gn_no_effect_examine_counts(&c->futile, counted, c->packets.n);
	return r;
}
