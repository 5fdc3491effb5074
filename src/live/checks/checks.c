/* SPDX-License-Identifier: MIT */
#include "live/checks/checks.h"

static int prepare(struct gn_probed_network *net, const struct gn_checks_options *o, uint32_t check,
		   struct gn_err *err)
{
	const struct gn_check *c = &net->t->checks[check];
	struct gn_held_addresses *own = &net->held[c->node], *theirs = &net->held[c->other];
	int r = own->n ? 0 : gn_probes_read_addresses(o, c->node, own, err);

	if (r == 0 && c->kind->claim != GN_CLAIM_HAS_ADDRESS && !theirs->n)
		r = gn_probes_read_addresses(o, c->other, theirs, err);
	if (r == 0 && gn_check_pings(c))
		gn_choose_pings(net, check);
	return r;
}

static void write_row(const struct gn_probed_network *net, uint32_t check, struct gn_store *store)
{
	const struct gn_check *c = &net->t->checks[check];
	const struct gn_judgment j = gn_judge_probes(net, c);
	struct gn_value values[GN_CHECK_COLUMNS];

	gn_store_row(store, GN_TABLE_GRADE, gn_check_row(c, check, &j, values));
}

int gn_checks_evaluate(const struct gn_checks_options *o, struct gn_store *store, struct gn_err *err)
{
	const struct gn_topology *t = o->topology;
	struct gn_probed_network net = { .t = t,
					 .faults = o->faults,
					 .held = gn_alloc(t->n_nodes, sizeof(*net.held)) };
	int r = 0;

	for (uint32_t i = 0; r == 0 && i < t->n_checks; i++)
		r = t->checks[i].failure_reason || gn_check_uses_records(&t->checks[i])
			    ? 0
			    : prepare(&net, o, i, err);
	if (r == 0 && net.n_pings && gn_components_new(t, &net.reach))
		r = gn_fail(err, -ENOMEM, "out of memory");
	if (net.reach) {
		gn_components_update(net.reach, o->faults);
		r = gn_probes_ping(o, net.pings, (uint32_t)net.n_pings, err);
	}
	for (uint32_t i = 0; r == 0 && i < t->n_checks; i++)
		if (!gn_check_uses_records(&t->checks[i]))
			write_row(&net, i, store);
	for (uint32_t v = 0; v < t->n_nodes; v++)
		free(net.held[v].all);
	gn_components_free(net.reach);
	free(net.held);
	free(net.pings);
	return r;
}
