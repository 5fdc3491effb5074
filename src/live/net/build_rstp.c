/* SPDX-License-Identifier: MIT */
/* Brings up the switches that run RSTP: configures Open vSwitch, connects their links to it, and tells
 * when their ports have settled; see rstp.h and ovs-vswitchd.conf.db(5). */
#include "live/net/builder.h"
#include "live/net/daemons/ovs.h"
#include "live/net/rstp.h"
#include "util/json_fields.h"

#define PATH_COST "2" /* the cost of a veth in kernel bridges, so both kinds choose the same tree */

/* IEEE 802.1D-2004 allows 6 to 40, but Open vSwitch first checks the value against its default forward
 * delay. */
enum { MAX_AGE_MIN = 6, MAX_AGE_MAX = 28 };

/* The following functions take ownership of their JSON arguments, except for the transaction @all. */

/* Append an insert operation to the transaction @all. Return: a reference to the new row. */
static json_t *insert(json_t *all, const char *table, json_t *row)
{
	char name[32];

	snprintf(name, sizeof(name), "row%zu", json_array_size(all));
	gn_json_add(
		all, NULL,
		json_pack("{ss ss ss so}", "op", "insert", "table", table, "uuid-name", name, "row", row));
	return json_pack("[ss]", "named-uuid", name);
}

static json_t *set_of(json_t *array)
{
	return json_pack("[so]", "set", array);
}

static json_t *map_of(json_t *pairs)
{
	return json_pack("[so]", "map", pairs);
}

static json_t *setting(const char *key, unsigned number)
{
	return json_pack("[so]", key, json_sprintf("%u", number));
}

/* An edge port has no bridge behind it and forwards at once. A port that leads to a hub detects this
 * itself. */
static json_t *port_settings(const struct gn_topology *t, uint32_t node, uint32_t k)
{
	const struct gn_port *port = &t->ports[t->nodes[node].first_port + k];
	const struct gn_interface *peer = gn_interface_at(t, port->link, !port->end);
	const bool edge = !gn_bridges(t->nodes[peer->node].kind) && !peer->bridge;

	return map_of(json_pack("[o [ss] [ss]]", setting("rstp-port-num", k + 1), "rstp-path-cost", PATH_COST,
				"rstp-port-admin-edge", edge ? "true" : "false"));
}

/* A trunk port without a VLAN list passes all frames unchanged. */
static json_t *insert_port(json_t *all, const struct gn_topology *t, uint32_t node, uint32_t k)
{
	const struct gn_setup *s = &t->ethernet->setups[node];
	const struct gn_interface *i = &s->interfaces[k];
	const bool untagged = s->vlans && i->vlan;
	const char *mode = !untagged ? "trunk" : i->n_trunk ? "native-untagged" : "access";
	json_t *trunks = json_array(), *tag = untagged ? json_integer(i->vlan) : set_of(json_array());
	char name[IFNAMSIZ];

	for (uint32_t n = 0; n < i->n_trunk; n++)
		gn_json_add(trunks, NULL, json_integer(i->trunk[n]));
	gn_rstp_port_name(i, name);
	json_t *interface = insert(all, "Interface", json_pack("{ss}", "name", name));

	return insert(all, "Port",
		      json_pack("{ss so ss so so so}", "name", name, "interfaces", interface, "vlan_mode",
				mode, "tag", tag, "trunks", set_of(trunks), "other_config",
				port_settings(t, node, k)));
}

/* The bridge's internal port is unused. Without it, Open vSwitch keeps looking for the interface, and each
 * lookup makes the kernel run modprobe. */
static json_t *insert_internal_port(json_t *all, const char *name)
{
	json_t *interface = insert(all, "Interface", json_pack("{ss ss}", "name", name, "type", "internal"));
	json_t *settings = map_of(json_pack("[[ss]]", "rstp-enable", "false"));

	return insert(
		all, "Port",
		json_pack("{ss so so}", "name", name, "interfaces", interface, "other_config", settings));
}

/* Max Age also limits the number of hops from the root. Next to classic STP it delays convergence, so keep
 * it as small as possible. */
static unsigned max_age_of(const struct gn_topology *t, uint32_t lan)
{
	unsigned n = 0;

	for (uint32_t v = 0; v < t->n_nodes; v++)
		n += t->ethernet->setups[v].stp && t->nodes[v].lan == lan;
	return GN_MIN(GN_MAX(n, MAX_AGE_MIN), MAX_AGE_MAX);
}

static json_t *bridge_settings(const struct gn_topology *t, const struct gn_bridge *b)
{
	const unsigned max_age = max_age_of(t, t->nodes[b->node].lan);
	char text[GN_MAC_TEXT];
	uint8_t mac[6];

	gn_switch_mac(b->index, mac);
	return map_of(json_pack("[[ss] oooo]", "rstp-address", gn_mac_text(mac, text),
				setting("rstp-priority", t->ethernet->setups[b->node].priority),
				setting("rstp-max-age", max_age),
				setting("rstp-forward-delay", (max_age + 1) / 2 + 1),
				setting("rstp-transmit-hold-count", 10)));
}

static json_t *insert_bridge(json_t *all, const struct gn_topology *t, const struct gn_bridge *b)
{
	json_t *ports = json_array();
	char name[IFNAMSIZ];

	for (uint32_t k = 0; k < t->nodes[b->node].n_ports; k++)
		gn_json_add(ports, NULL, insert_port(all, t, b->node, k));
	gn_bridge_ifname(b, name);
	gn_json_add(ports, NULL, insert_internal_port(all, name));
	return insert(all, "Bridge",
		      json_pack("{ss ss sb so so}", "name", name, "datapath_type", "netdev", "rstp_enable",
				true, "ports", set_of(ports), "other_config", bridge_settings(t, b)));
}

/* Return the OVSDB transaction that adds the topology's RSTP switches to an empty Open vSwitch database.
 * The caller owns the result.
 *
 * Disable the flow cache: cached flows would survive a topology change and relearn stale MAC locations. */
static json_t *rstp_transaction(const struct gn_topology *t, const struct gn_bridge_plan *plan)
{
	json_t *all = json_pack("[s]", GN_OVS_DATABASE), *bridges = json_array();
	json_t *settings = map_of(
		json_pack("[oooo]", setting("flow-limit", 0), setting("stats-update-interval", INT32_MAX),
			  setting("n-handler-threads", 1), setting("n-revalidator-threads", 1)));

	for (uint32_t i = 0; i < plan->n_bridges; i++)
		if (gn_rstp_uses_ovs(t, plan->bridges[i].node))
			gn_json_add(bridges, NULL, insert_bridge(all, t, &plan->bridges[i]));
	json_decref(insert(all, "Open_vSwitch",
			   json_pack("{so so}", "bridges", set_of(bridges), "other_config", settings)));
	return all;
}

#define MACVLAN_INDEX (GN_SHARED_INDEX + GN_SHARED_INDEX / 2)
#define POLL_INTERVAL (5 * GN_MSEC)
#define BPDU_LATENCY  (200 * GN_MSEC) /* maximum time until the database reflects a received BPDU */

/* Context of a wait for Open vSwitch, which calls the progress callback and keeps its error. */
struct waiting {
	struct builder *b;
	int failed;
	struct gn_err error;
};

static bool keep_waiting(void *context)
{
	const struct timespec pause = gn_timespec(POLL_INTERVAL);
	struct waiting *w = context;

	nanosleep(&pause, NULL);
	w->failed = gn_build_report(w->b, &w->error);
	return !w->failed;
}

static int outcome(const struct waiting *w, int r, struct gn_err *err)
{
	return w->failed ? gn_fail(err, w->failed, "%s", w->error.text) : r;
}

static void queue_ports(struct builder *b, uint32_t node)
{
	const struct gn_setup *s = &b->t->ethernet->setups[node];

	for (const struct gn_interface *i = s->interfaces; i < s->interfaces + s->n_interfaces; i++) {
		char name[IFNAMSIZ];

		gn_rstp_port_name(i, name);
		gn_msg_passthru(
			gn_nl_request(b->batch, "switch %s: cannot create a macvlan", b->t->nodes[node].name),
			name, MACVLAN_INDEX + i->index, i->index);
	}
}

int gn_build_rstp(struct builder *b, struct gn_err *err)
{
	struct waiting w = { .b = b };
	const struct gn_cancel_check waiter = { keep_waiting, &w };

	if (!gn_rstp_any_uses_ovs(b->t))
		return 0;
	gn_nl_use(b->batch, b->switches);
	for (uint32_t v = 0; v < b->t->n_nodes; v++)
		if (gn_rstp_uses_ovs(b->t, v))
			queue_ports(b, v);
	json_auto_t *transaction = rstp_transaction(b->t, &b->plan);
	int r = gn_nl_flush(b->batch, err);

	if (!r)
		r = gn_ovs_start(&b->net->daemons, b->net->netns.switches, transaction, &waiter, &b->net->ovs,
				 err);
	return outcome(&w, r, err);
}

static gn_dur longest_delay(const struct builder *b)
{
	gn_dur longest = 0;

	for (uint32_t e = 0; e < 2 * b->t->n_links; e++) {
		const struct gn_shape *s = &b->t->links[e / 2].shape[e % 2];

		if (gn_build_is_switch(b, e / 2, 0) && gn_build_is_switch(b, e / 2, 1))
			longest = GN_MAX(longest, s->delay + s->jitter);
	}
	return longest;
}

/* All ports may look stable while a BPDU that will change them is still in flight. */
int gn_build_rstp_unsettled(struct builder *b, struct gn_err *err)
{
	struct waiting w = { .b = b };
	const struct gn_cancel_check waiter = { keep_waiting, &w };

	if (!b->net->ovs)
		return 0;
	if (gn_ovs_has_changed(b->net->ovs))
		b->rstp_changed = gn_now();
	if (gn_now() - b->rstp_changed < BPDU_LATENCY + longest_delay(b))
		return 1;
	return outcome(&w, gn_ovs_unsettled(b->net->ovs, &waiter, err), err);
}
