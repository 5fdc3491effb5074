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

struct gn_packet_watch {
	const struct gn_action *action;
	uint32_t row, plan; /* see gn_fault_log_row() and gn_faults_plan() */
	int64_t t;
	gn_time due;
	bool is_manual, is_shared;
	bool is_masked;	    /* a fault that was due at the same time has overridden it */
	bool is_overridden; /* its fault may come back into effect */
	bool is_replaced;   /* it has come back, and has a later watch */
	enum { BEGUN, OPEN, CLOSED, UNCOUNTED } state;
	struct counts counts; /* the readings at its start, and once it is CLOSED, their increase */
};

static enum counter counter_of(const struct gn_action *a)
{
	if (a->rule)
		return OF_RULES + gn_rule_counter(a->fault);
	return a->what == GN_ACTION_SET ? OF_QUEUES : a->sides ? OF_CUTS : OF_DOWN_LINKS;
}

/* A fault that comes back into effect has a new row. */
static void watch_uncovered(struct gn_live_faults *c, int64_t t)
{
	for (size_t i = c->packets.first_open, n = c->packets.n; i < n; i++) {
		const struct gn_packet_watch old = c->packets.all[i];

		if (old.state > OPEN && !old.is_overridden)
			continue;
		const uint32_t row = gn_fault_log_row(c->log, old.action);

		if (row == GN_NONE || row == old.row || old.is_replaced)
			continue;
		c->packets.all[i].is_replaced = true;
		*GN_APPEND(c->packets.all, c->packets.n, c->packets.cap) = (struct gn_packet_watch){
			.action = old.action, .row = row, .plan = old.plan, .t = t, .is_manual = old.is_manual
		};
	}
}

void gn_faults_watch_packets(struct gn_live_faults *c, const struct queued *q, int64_t t)
{
	const struct gn_action *a = q->action;

	if (c->issuer || (targets_nodes(a) && !(gn_switches_power(a) && c->has_cut)))
		return;
	const uint32_t row = gn_fault_log_row(c->log, a);

	watch_uncovered(c, t);
	for (size_t i = c->packets.n; row != GN_NONE && i-- && c->packets.all[i].due == q->at;)
		c->packets.all[i].is_masked = gn_fault_log_row(c->log, c->packets.all[i].action) == GN_NONE;
	if (row != GN_NONE)
		*GN_APPEND(c->packets.all, c->packets.n, c->packets.cap) = (struct gn_packet_watch){
			.action = a, .row = row, .plan = q->plan, .t = t, .due = q->at, .is_manual = q->manual
		};
	c->packets.is_stale = c->packets.first_open < c->packets.n;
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
	}
	if (w->state == OPEN && !lasts) {
		*first = (struct counts){ { increase(first->packets.met, now.packets.met),
					    increase(first->packets.dropped, now.packets.dropped) },
					  now.bypassing - first->bypassing,
					  now.bypassing_own - first->bypassing_own };
		w->state = CLOSED;
	}
	return r;
}

static int read_counters(struct gn_live_faults *c, bool has_ended, struct gn_err *err)
{
	struct gn_packet_watch *const first = c->packets.all + c->packets.first_open;
	struct gn_packet_watch *const end = c->packets.all + c->packets.n;
	uint32_t before[COUNTERS] = { 0 }, begun[COUNTERS] = { 0 }, after[COUNTERS] = { 0 };
	struct gn_fault_hits hits = c->packets.hits;
	bool needs_hits = false;

	for (const struct gn_packet_watch *w = first; w < end; w++) {
		before[counter_of(w->action)] += w->state == OPEN;
		begun[counter_of(w->action)] += w->state == BEGUN;
		needs_hits |= w->state <= OPEN && counter_of(w->action) != OF_QUEUES;
	}
	int r = needs_hits ? gn_network_fault_hits(c->o.network, &hits, err) : 0;

	for (struct gn_packet_watch *w = first; r == 0 && w < end; w++) {
		const enum counter counter = counter_of(w->action);
		const bool lasts =
			w->state <= OPEN && !has_ended && gn_fault_log_row(c->log, w->action) == w->row;

		w->is_overridden = (w->state <= OPEN || w->is_overridden) && !lasts && !w->is_replaced &&
				   gn_active_faults_has(c->in_force, w->action);
		w->is_shared |= w->state == BEGUN && counter != OF_QUEUES && begun[counter] > 1;
		if (w->state == BEGUN || (w->state == OPEN && !lasts))
			r = advance(c, w, &hits, before[counter], lasts, err);
		after[counter] += lasts;
	}
	for (struct gn_packet_watch *w = first; w < end; w++)
		w->is_shared |= w->state == OPEN && counter_of(w->action) != OF_QUEUES &&
				after[counter_of(w->action)] > 1;
	while (c->packets.first_open < c->packets.n && c->packets.all[c->packets.first_open].state > OPEN &&
	       !c->packets.all[c->packets.first_open].is_overridden)
		c->packets.first_open++;
	c->packets.hits = hits;
	c->packets.is_stale = false;
	return r;
}

int gn_faults_count_packets(struct gn_live_faults *c, struct gn_err *err)
{
	return c->packets.is_stale ? read_counters(c, false, err) : 0;
}

/* ---- the result ---- */

int gn_faults_write_packets(struct gn_live_faults *c, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) struct gn_counted_fault *counted = gn_alloc(c->packets.n, sizeof(*counted));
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
