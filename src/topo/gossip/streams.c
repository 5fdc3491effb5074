/* SPDX-License-Identifier: MIT */
/* Checks that the settings suit the way in which the protocol transfers events: that the events fit into its
 * datagrams, that the clock and the network allow its streams, and that it floods no full overlay by
 * accident. */
#include "topo/dialing.h"
#include "topo/gossip/gossip.h"

/* Report that the protocol cannot carry the large payload whose size is written at @size. */
static void refuse_large_payload(struct gn_planning *p, const struct gn_yaml *size)
{
	const struct gn_protocol *q = p->t.gossip.protocol, *other;
	struct gn_word_list able = { .n = 0 };
	bool built_in = false;

	for (size_t i = 0; (other = p->options->protocol_at(i)); i++) {
		built_in |= other == q;
		if (gn_stream_use_of(other) != GN_STREAMS_NEVER)
			gn_word_list_add(&able, other->name);
	}
	gn_value_error(p, size,
		       "protocol %s sends events in datagrams, which hold at most %d bytes, not %s; "
		       "reduce the size, %sor use one of the protocols %s",
		       q->name, GN_PAYLOAD_MAX, size->text,
		       built_in ? "" : "add streams to the plugin (see gossipnet-protocol(3)), ", able.text);
}

static void check_large_payloads(struct gn_planning *p)
{
	const struct gn_raw_event *events = p->raw->events.items;

	for (uint32_t i = 0; i < p->raw->events.n; i++) {
		if (!events[i].size.bad && events[i].size.number > GN_PAYLOAD_MAX)
			refuse_large_payload(p, events[i].size.at);
	}
}

/* Report the settings that model the exchange of single datagrams. */
static void check_datagram_settings(struct gn_planning *p)
{
	const struct gn_raw_gossip *g = p->raw->gossip.items;
	const struct gn_raw_network *network = p->raw->network.items;
	const struct gn_protocol *q = p->t.gossip.protocol;
	const char *when = gn_stream_use_of(q) == GN_STREAMS_ALWAYS ? "" : " if an event is larger than 1k";

	if (p->t.gossip.clock == GN_CLOCK_ROUNDS)
		gn_value_error(
			p, g->clock.at,
			"protocol %s uses TCP streams%s, and a transfer over a stream does not fit into "
			"a synchronous round; use \"clock: periodic\"",
			q->name, when);
	if (p->t.call_loss_ppm)
		gn_key_error(
			p, network->call_loss.at,
			"protocol %s uses TCP streams%s, and a stream has no requests for \"call_loss\" to drop; "
			"use \"loss\"",
			q->name, when);
}

/* Return the value of the protocol's parameter @name, or 0 if there is none. */
static int64_t parameter(const struct gn_gossip *g, const char *name)
{
	const struct gn_parameter *k = gn_parameter_find(g->protocol, name);

	return k && g->parameters ? g->parameters[k - g->protocol->parameters] : 0;
}

/* A real GossipSub member has a few dozen peers. The default overlay gives it all members. */
static void check_flooding(struct gn_planning *p)
{
	const struct gn_raw_gossip *raw = p->raw->gossip.items;
	const struct gn_gossip *g = &p->t.gossip;

	if (!raw->overlay.at && raw->protocol.at && parameter(g, "flood_publish") &&
	    g->n_members > parameter(g, "mesh_high") + 1)
		gn_yaml_warn(
			p->reader, raw->protocol.at->loc,
			"with the default overlay \"full\" and flood_publish, the publisher sends each event to all "
			"%u other members itself, which bypasses the mesh and can saturate its link; set "
			"\"overlay: k-out\" with a \"degree\", or \"flood_publish: false\", or confirm \"overlay: full\"",
			g->n_members - 1);
}

void gn_planning_streams(struct gn_planning *p)
{
	const struct gn_raw_gossip *g = p->raw->gossip.items;
	const struct gn_protocol *q = p->t.gossip.protocol;

	if (!q || q == &gn_programs_protocol) /* the keys have already been rejected */
		return;
	if (gn_stream_use_of(q) == GN_STREAMS_NEVER)
		check_large_payloads(p);
	else if (gn_cluster_of(&p->t).streams)
		check_datagram_settings(p);
	check_flooding(p);
	if (g->congestion_control.at && !gn_parameter_find(q, "congestion_control") &&
	    !gn_cluster_of(&p->t).streams)
		gn_yaml_warn(
			p->reader, g->congestion_control.at->key_loc,
			"the key \"congestion_control\" has no effect, because protocol %s %s; remove the key",
			q->name,
			gn_stream_use_of(q) == GN_STREAMS_NEVER
				? "uses no streams"
				: "uses streams only if an event is larger than 1k");
}

/* Return a member that accepts no connections and has no peer that does, or GN_NONE. */
static uint32_t find_stranded(const struct gn_topology *t)
{
	const struct gn_gossip *g = &t->gossip;
	GN_CLEANUP(gn_free_p) bool *can_dial = gn_alloc(g->n_members, sizeof(*can_dial));

	for (uint32_t m = 0; gn_dials_all_peers(t->gossip.protocol) && m < g->n_members; m++) {
		if (!g->first_peer && !gn_is_outbound_only(t, m))
			return GN_NONE;
		for (uint32_t i = g->first_peer ? g->first_peer[m] : 0;
		     g->first_peer && i < g->first_peer[m + 1]; i++) {
			can_dial[m] |= !gn_is_outbound_only(t, g->peers[i]);
			can_dial[g->peers[i]] |= !gn_is_outbound_only(t, m);
		}
	}
	for (uint32_t m = 0; m < g->n_members; m++)
		if (gn_is_outbound_only(t, m) && !can_dial[m])
			return m;
	return GN_NONE;
}

void gn_planning_outbound_only(struct gn_planning *p)
{
	const struct gn_topology *t = &p->t;
	const uint32_t m =
		t->ethernet && t->gossip.protocol && gn_cluster_of(t).streams ? find_stranded(t) : GN_NONE;

	if (m == GN_NONE)
		return;
	const uint32_t node = gn_node_of(t, m);
	const struct gn_raw_node *entries = p->raw->nodes.items;

	gn_yaml_warn(
		p->reader, entries[gn_group_of(t, node) - t->groups].drop.at->key_loc,
		"no stream can reach %s, because it drops TCP port %u%s", t->nodes[node].name, t->gossip.port,
		gn_dials_all_peers(t->gossip.protocol)
			? " and has no peer that accepts connections; open the port, or give it such a peer"
			: "; open the port, or use the protocol gossipsub, which also sends over accepted connections");
}
