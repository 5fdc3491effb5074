/* SPDX-License-Identifier: MIT */
/* Plans ideal networks (topologies without links), validates `clock: rounds`, and checks whether the
 * simulator or the live backend supports a topology. */
#include "topo/load.h"
#include "topo/networks/planning.h"
#include "topo/schedule/selectors.h"
#include "topo/warnings/unsupported_keys.h"

/* Return whether the file uses a feature that needs real hosts. */
static bool needs_hosts(const struct gn_planning *p)
{
	const struct gn_raw_topology *raw = p->raw;
	const struct gn_raw_node *nodes = raw->nodes.items;

	for (uint32_t i = 0; i < raw->nodes.n; i++)
		if (nodes[i].command.at || nodes[i].image.at || nodes[i].build.at)
			return true;
	return gn_planning_has_commands(p) || gn_planning_has_live_checks(p) || raw->clients.n ||
	       raw->capture.items || raw->capture.number;
}

/* A live run requires the key `network`, because a file that has neither links nor that key has more likely
 * forgotten its links. */
void gn_planning_form(struct gn_planning *p)
{
	const struct gn_raw_topology *raw = p->raw;

	/* An empty list of links also makes the network ideal. */
	if (raw->links.n || raw->links.bad || raw->generate.n || raw->generate.bad || raw->regions.at ||
	    raw->lan.number == GN_LAN_ETHERNET || gn_planning_find_networks(p))
		return;
	p->t.hidden_switch = raw->network.at && (p->options->live || needs_hosts(p));
	p->t.ideal = !p->t.hidden_switch;
}

static int plan_ideal(struct gn_planning *p, const struct gn_raw_network *n)
{
	struct gn_shape shape[2] = { 0 };

	if (!n->shape.raw.bad && gn_shape_decode(p->reader, &n->shape, NULL, NULL, shape))
		p->t.network = shape[0];
	p->t.call_loss_ppm = (uint32_t)n->call_loss.number;
	return gn_planning_matrix(p, &n->matrix);
}

static bool paths_add_delay(const struct gn_topology *t)
{
	for (uint32_t i = 0; t->matrix && i < gn_pair_count(t); i++)
		if (t->matrix->pairs[i].delay)
			return true;
	return gn_shape_adds_delay(&t->network);
}

/* Reject shaping that takes time. Report one error per entry of `links:` or `generate:`, not one per link. */
static void check_rounds(struct gn_planning *p)
{
	const struct gn_field *network = &p->raw->network;
	struct gn_location last = { 0 };

	if (paths_add_delay(&p->t))
		gn_diag_error(p->diag, network->at->key_loc,
			      "with \"clock: rounds\", messages arrive instantly; remove "
			      "\"delay\" and \"jitter\" from the \"network\" section");
	for (uint32_t l = 0; l < p->t.n_links; l++) {
		struct gn_location at = p->link_places[l];

		if (!gn_shape_adds_delay(&p->links[l].shape[0]) &&
		    !gn_shape_adds_delay(&p->links[l].shape[1]))
			continue;
		if (at.line == last.line && at.col == last.col && at.source == last.source)
			continue;
		gn_diag_error(p->diag, at,
			      "with \"clock: rounds\", messages arrive instantly; "
			      "remove the link's delay, jitter, rate, trace and slot");
		last = at;
	}
}

/* gossipnet/protocol.h stores the round number in 32 bits. */
static void check_number_of_rounds(struct gn_planning *p, const struct gn_raw_gossip *g)
{
	const struct gn_field *duration = &p->raw->duration;

	if (!g->period.bad && !duration->bad && duration->number / g->period.number >= UINT32_MAX)
		gn_diag_error(p->diag, gn_location_of(duration, &p->raw->raw),
			      "\"clock: rounds\" supports at most 4294967294 rounds; "
			      "shorten \"duration\" or lengthen \"gossip.period\"");
}

int gn_planning_network(struct gn_planning *p)
{
	const struct gn_raw_gossip *g = p->raw->gossip.items;
	const struct gn_field *network = &p->raw->network;
	int r = 0;

	if (gn_is_pairwise(&p->t))
		r = plan_ideal(p, network->items);
	else if (network->at && p->raw->regions.at)
		gn_diag_error(p->diag, network->at->key_loc,
			      "the keys \"network\" and \"regions\" exclude each other; set delay and loss "
			      "under \"regions.links\" and \"regions.matrix\"");
	else if (network->at && p->nets)
		gn_diag_error(
			p->diag, network->at->key_loc,
			"the keys \"network\" and \"networks\" exclude each other; shape the links to a "
			"network with an entry of \"links\", such as {between: [db, default], delay: 5ms}");
	else if (network->at && !p->raw->links.bad && !p->raw->generate.bad)
		gn_diag_error(p->diag, network->at->key_loc,
			      "the key \"network\" applies only to a topology "
			      "without links; set delay and loss on the links");
	if (g->clock.number == GN_CLOCK_ROUNDS) {
		check_rounds(p);
		check_number_of_rounds(p, g);
	}
	return r;
}

static int check_selectors_for_sim(const struct gn_topology *t, struct gn_err *err)
{
	for (const struct gn_action *a = t->actions; a < t->actions + t->n_actions; a++)
		for (uint32_t i = 0; a->chooses && i < a->selection->n; i++)
			if (a->selection->selectors[i].state)
				return gn_fail(
					err, -EINVAL,
					"%s: cannot simulate a selector with \"state\", because states come "
					"from running programs; use gossipnet run",
					a->selection->place);
	return 0;
}

int gn_topology_check_sim(const struct gn_topology *t, struct gn_err *err)
{
	int r = check_selectors_for_sim(t, err);

	if (!r)
		r = gn_check_rejected_keys(t, GN_BACKEND_SIM, err);
	if (r)
		return r;
	if (t->hidden_switch)
		return gn_fail(err, -EINVAL,
			       "the simulator cannot capture packets in a topology without links; "
			       "remove the key \"capture\", or use gossipnet run");
	if (t->ethernet && !t->ethernet->direct_nodes)
		return gn_fail(err, -EINVAL,
			       "cannot simulate a topology with \"lan: ethernet\" "
			       "(chosen because %s); use gossipnet run",
			       t->lan_reason);
	if (!t->gossip.n_members)
		return gn_fail(err, -EINVAL,
			       "nothing to simulate: no node of %s gossips; "
			       "add a \"gossip\" section, or use gossipnet run",
			       t->name);
	return 0;
}

int gn_topology_check_live(const struct gn_topology *t, struct gn_err *err)
{
	if (t->ideal)
		return gn_fail(err, -EINVAL,
			       "%s has no links, so it cannot run live; add links or a \"network\" section, "
			       "or use gossipnet sim",
			       t->name);
	return gn_check_rejected_keys(t, GN_BACKEND_LIVE, err);
}
