/* SPDX-License-Identifier: MIT */
#include "live/fidelity/losses.h"

#include <linux/if_ether.h>

#include "live/fidelity/shaping.h"
#include "live/shaper/shaper.h"

/* Probability of a false alarm: once in 100,000 runs. */
#define RARE 1e-5
/* With a correlation, netem's loss rate differs from the configured one. This is the accuracy of
 * gn_shape_mean_loss(). */
#define CORRELATED_TOLERANCE 0.001
/* Datagrams that may be between two queues while the counters are read. */
#define IN_FLIGHT 3

int gn_losses_read(struct gn_losses *l, const struct gn_topology *t, const struct gn_network *net,
		   struct gn_err *err)
{
	struct gn_fault_hits hits;

	*l = (struct gn_losses){ .topology = t,
				 .directions = gn_alloc(2 * (size_t)t->n_links, sizeof(*l->directions)) };
	if (t->hidden_switch)
		l->paths = gn_alloc(gn_pair_count(t), sizeof(*l->paths));
	if (gn_network_fault_hits(net, &hits, NULL) == 0)
		l->cut = hits.partition + hits.down;
	if (l->paths)
		gn_network_path_counters(net, l->paths);
	return gn_network_counters(net, l->directions, &l->all, err);
}

void gn_losses_done(struct gn_losses *l)
{
	free(l->directions);
	free(l->paths);
	*l = (struct gn_losses){ .topology = NULL };
}

/* ---- statistical bounds ---- */

/* Return the variance inflation relative to independent losses. An autocorrelation of r^k multiplies the
 * variance of a sum by (1 + r) / (1 - r). */
static double inflation(const struct gn_shape *s)
{
	const double *p = (const double[]){ s->loss_states[0] / 1e6, s->loss_states[1] / 1e6,
					    s->loss_states[2] / 1e6, s->loss_states[3] / 1e6 };
	double r = s->loss_correlation_ppm / 1e6;

	if (s->loss_model == GN_LOSS_GILBERT_ELLIOTT)
		r = 1 - p[0] - p[1];
	if (s->loss_model == GN_LOSS_STATES) /* gap and burst (p13, p31); within a burst (p32, p23) */
		r = GN_MAX(1 - p[0] - p[1], 1 - p[2] - p[3]);
	r = GN_MIN(GN_MAX(r, 0), 0.9999);
	return (1 + r) / (1 - r);
}

/*
 * Return the fraction of a netem's packets (sent or dropped) that are dropped. A packet chosen for both
 * loss and duplication is sent once, and the second copy of a duplicated packet may be lost (see
 * netem_enqueue()).
 */
static double drop_fraction(double loss, double duplicate)
{
	return loss * (1 - duplicate * loss) / (1 + duplicate * (1 - loss));
}

/* Totals over a class of links: those with random loss only, or those whose queue may also overflow. */
struct sum {
	double decisions, dropped;
	double expected, variance, tolerance;
};

static void add(struct sum *sum, const struct gn_qdisc_counters *c, const struct gn_shape *s)
{
	const double n = (double)(c->sent + c->dropped + c->queued);
	const double p = drop_fraction(gn_shape_mean_loss(s), s->duplicate_ppm / 1e6);

	sum->decisions += n;
	sum->dropped += (double)c->dropped;
	sum->expected += n * p;
	sum->variance += n * p * (1 - p) * inflation(s);
	if (s->loss_model == GN_LOSS_RANDOM && s->loss_correlation_ppm)
		sum->tolerance += n * CORRELATED_TOLERANCE;
}

/*
 * Return the deviation from the mean that the sum exceeds with a probability below RARE (Bernstein's
 * inequality). This is 4.9 standard errors for many packets, and more for few, whose sum is not normally
 * distributed.
 */
static double bound(const struct sum *sum)
{
	const double l = log(2 / RARE);

	if (sum->variance <= 0) /* the outcome is deterministic */
		return sum->tolerance;
	return l / 3 + sqrt(l * l / 9 + 2 * l * sum->variance) + sum->tolerance;
}

static bool may_overflow(const struct gn_shape *s)
{
	return gn_shape_has_bottleneck(s) || s->slot.packets || s->slot.bytes || s->limit_given;
}

/* A path loses a packet only if it does not also duplicate it; see gn_pair_copies(). */
static void add_paths(struct sum *sum, const struct gn_losses *l, const gn_time *changed)
{
	const struct gn_topology *t = l->topology;

	for (uint32_t i = 0; i < gn_pair_count(t); i++) {
		const struct gn_pair_shape *s = &t->matrix->pairs[i];
		const double n = (double)(l->paths[i].passed + l->paths[i].lost);
		const double p = s->loss_ppm / 1e6 * (1 - s->duplicate_ppm / 1e6);

		if (changed && changed[gn_shaping_of_pair(t, i)] != GN_NEVER)
			continue;
		sum->decisions += n;
		sum->dropped += (double)l->paths[i].lost;
		sum->expected += n * p;
		sum->variance += n * p * (1 - p);
	}
}

void gn_losses_compare(const struct gn_losses *l, const gn_time *changed, struct gn_measures *measures)
{
	const struct gn_topology *t = l->topology;
	struct gn_measure *deviation = &measures->of[GN_MEASURE_LOSS_DEVIATION];
	struct sum by_chance = { 0 }, queued = { 0 };

	if (l->paths)
		add_paths(&by_chance, l, changed);
	for (uint32_t d = 0; !l->paths && d < 2 * t->n_links; d++) {
		const struct gn_shape *s = &t->links[d / 2].shape[d % 2];

		if (l->directions[d].present && !(changed && changed[d] != GN_NEVER))
			add(may_overflow(s) ? &queued : &by_chance, &l->directions[d], s);
	}
	const double n = by_chance.decisions + queued.decisions;

	if (n <= 0)
		return;
	measures->packets = n;
	measures->of[GN_MEASURE_LOSS].value = (by_chance.dropped + queued.dropped) / n;
	measures->of[GN_MEASURE_LOSS_CONFIGURED].value = (by_chance.expected + queued.expected) / n;
	deviation->value = fabs(by_chance.dropped - by_chance.expected);
	deviation->allowance = bound(&by_chance);
	if (queued.decisions > 0) {
		deviation->value += GN_MAX(0, queued.expected - queued.dropped);
		deviation->allowance += bound(&queued);
	}
}

/* Return whether every datagram can be accounted for. Duplication can hide a loss, and a corrupted
 * datagram may be dropped anywhere. */
static bool are_accountable(const struct gn_losses *l)
{
	const struct gn_topology *t = l->topology;

	for (uint32_t i = 0; i < gn_shaping_count(t); i++) {
		const struct gn_shape s = gn_shaping_at(t, i);

		if (s.duplicate_ppm || s.corrupt_ppm)
			return false;
	}
	return !(l->fields_set & (GN_SHAPE_DUPLICATE | GN_SHAPE_CORRUPT));
}

/* Switches and routers drop packets that are too large for the next link, and no qdisc counts them. Return:
 * a text that names the smallest MTU, or NULL if all links have the same one. */
static const char *name_mtu(struct gn_losses *l)
{
	const struct gn_topology *t = l->topology;
	const struct gn_link *narrow = NULL;
	uint32_t min = UINT32_MAX, max = 0;

	for (const struct gn_link *k = t->links; k < t->links + t->n_links; k++) {
		const uint32_t mtu = k->mtu ? k->mtu : ETH_DATA_LEN;

		narrow = mtu < min ? k : narrow;
		min = GN_MIN(min, mtu);
		max = GN_MAX(max, mtu);
	}
	if (min >= max)
		return NULL;
	snprintf(l->cause, sizeof(l->cause), "possibly too large for the MTU of %u bytes between %s and %s",
		 min, t->nodes[narrow->node[0]].name, t->nodes[narrow->node[1]].name);
	return l->cause;
}

void gn_losses_explain(struct gn_losses *l, double sent, double missing, struct gn_measures *measures)
{
	struct gn_measure *f = &measures->of[GN_MEASURE_LOST_ELSEWHERE];
	const double explained = (double)(l->all.dropped + l->all.pair_dropped + l->all.queued + l->cut);

	measures->of[GN_MEASURE_QDISC_BACKLOG].value = (double)l->all.queued;
	measures->of[GN_MEASURE_QDISC_OVERLIMITS].value = (double)l->all.overlimits;
	measures->of[GN_MEASURE_QDISC_REQUEUES].value = (double)l->all.requeues;
	if (sent <= 0 || !are_accountable(l))
		return;
	f->value = GN_MAX(missing - explained, 0) / sent;
	f->allowance = IN_FLIGHT / sent;
	if (isnan(missing)) /* GN_MAX() above hides a NAN */
		f->value = NAN;
	if (f->value > 0)
		f->detail = name_mtu(l);
}

void gn_losses_write(const struct gn_losses *l, struct gn_store *store)
{
	for (uint32_t d = 0; d < 2 * l->topology->n_links; d++) {
		const struct gn_qdisc_counters *c = &l->directions[d];
		const struct {
			const char *key;
			uint64_t value;
		} rows[] = {
			{ "packets", c->sent },		 { "dropped", c->dropped },   { "queued", c->queued },
			{ "overlimits", c->overlimits }, { "requeues", c->requeues },
		};

		for (size_t i = 0; c->present && i < GN_ARRAY_LEN(rows); i++)
			gn_store_link_stat(store, d, rows[i].key, (int64_t)rows[i].value);
	}
}
