/* SPDX-License-Identifier: MIT */
#include "net/rstp.h"

#include "net/builder.h"
#include "net/ovs.h"

#define PATH_COST "2" /* what the kernel's bridges take for a veth: both kinds choose the same tree */

/* IEEE 802.1D-2004 allows 6 to 40. Open vSwitch checks it against its default forward delay first. */
enum { MAX_AGE_MIN = 6, MAX_AGE_MAX = 28 };

static bool is_wanted(const struct gn_topology *t, uint32_t node)
{
	return t->ethernet && t->ethernet->setups[node].stp == GN_STP_RAPID;
}

static int find(struct gn_err *err)
{
	return gn_daemon_find("ovs-vswitchd", "openvswitch-switch", NULL, err);
}

bool gn_rstp_serves(const struct gn_topology *t, uint32_t node)
{
	return is_wanted(t, node) && find(NULL) == 0;
}

bool gn_rstp_serves_any(const struct gn_topology *t)
{
	for (uint32_t v = 0; v < t->n_nodes; v++)
		if (gn_rstp_serves(t, v))
			return true;
	return false;
}

int gn_rstp_installed(const struct gn_topology *t, struct gn_err *err)
{
	for (uint32_t v = 0; v < t->n_nodes; v++)
		if (is_wanted(t, v) && find(err))
			return gn_wrap(err, -ENOENT, "switches speak STP, which is slower, in place of RSTP");
	return 0;
}

void gn_rstp_port_name(const struct gn_interface *i, char name[IFNAMSIZ])
{
	snprintf(name, IFNAMSIZ, "ovs%u", i->index);
}

/* ---- rows: each function takes the values that it is given, and passes NULL on ---- */

static json_t *append(json_t *array, json_t *value)
{
	if (json_array_append_new(array, value) == 0)
		return array;
	json_decref(array);
	return NULL;
}

/* Return: a reference to the row. */
static json_t *insert(json_t **all, const char *table, json_t *row)
{
	char name[32];

	snprintf(name, sizeof(name), "row%zu", json_array_size(*all));
	*all = append(*all, json_pack("{ss ss ss so}", "op", "insert", "table", table, "uuid-name", name,
				      "row", row));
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

/* Behind an edge port there is no bridge, so it forwards at once. One to a hub finds that out by itself. */
static json_t *port_settings(const struct gn_topology *t, uint32_t node, uint32_t k)
{
	const struct gn_port *port = &t->ports[t->nodes[node].first_port + k];
	const struct gn_interface *peer = gn_interface_at(t, port->link, !port->end);
	const bool edge = !gn_bridges(t->nodes[peer->node].kind) && !peer->bridge;

	return map_of(json_pack("[o [ss] [ss]]", setting("rstp-port-num", k + 1), "rstp-path-cost", PATH_COST,
				"rstp-port-admin-edge", edge ? "true" : "false"));
}

/* A trunk that names no VLAN passes all frames as they are. */
static json_t *insert_port(json_t **all, const struct gn_topology *t, uint32_t node, uint32_t k)
{
	const struct gn_setup *s = &t->ethernet->setups[node];
	const struct gn_interface *i = &s->interfaces[k];
	const bool untagged = s->vlans && i->vlan;
	const char *mode = !untagged ? "trunk" : i->n_trunk ? "native-untagged" : "access";
	json_t *trunks = json_array(), *tag = untagged ? json_integer(i->vlan) : set_of(json_array());
	char name[IFNAMSIZ];

	for (uint32_t n = 0; n < i->n_trunk; n++)
		trunks = append(trunks, json_integer(i->trunk[n]));
	gn_rstp_port_name(i, name);
	json_t *interface = insert(all, "Interface", json_pack("{ss}", "name", name));

	return insert(all, "Port",
		      json_pack("{ss so ss so so so}", "name", name, "interfaces", interface, "vlan_mode",
				mode, "tag", tag, "trunks", set_of(trunks), "other_config",
				port_settings(t, node, k)));
}

/* Nobody uses a bridge's own port. But one that is missing is looked for all the time, and each time the
 * kernel runs modprobe. */
static json_t *insert_own_port(json_t **all, const char *name)
{
	json_t *interface = insert(all, "Interface", json_pack("{ss ss}", "name", name, "type", "internal"));
	json_t *settings = map_of(json_pack("[[ss]]", "rstp-enable", "false"));

	return insert(
		all, "Port",
		json_pack("{ss so so}", "name", name, "interfaces", interface, "other_config", settings));
}

/* It is also how many hops the root is heard. Beside classic STP it is waited for: so no more than needed. */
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

	gn_build_switch_mac(b->index, mac);
	return map_of(json_pack("[[ss] oooo]", "rstp-address", gn_mac_text(mac, text),
				setting("rstp-priority", t->ethernet->setups[b->node].priority),
				setting("rstp-max-age", max_age),
				setting("rstp-forward-delay", (max_age + 1) / 2 + 1),
				setting("rstp-transmit-hold-count", 10)));
}

static json_t *insert_bridge(json_t **all, const struct gn_topology *t, const struct gn_bridge *b)
{
	json_t *ports = json_array();
	char name[IFNAMSIZ];

	for (uint32_t k = 0; k < t->nodes[b->node].n_ports; k++)
		ports = append(ports, insert_port(all, t, b->node, k));
	gn_plan_bridge_name(b, name);
	ports = append(ports, insert_own_port(all, name));
	return insert(all, "Bridge",
		      json_pack("{ss ss sb so so}", "name", name, "datapath_type", "netdev", "rstp_enable",
				true, "ports", set_of(ports), "other_config", bridge_settings(t, b)));
}

/* No flows are cached: they would outlast a change of the tree, and teach the old places of addresses anew.
 */
json_t *gn_rstp_transaction(const struct gn_topology *t, const struct gn_plan *plan)
{
	json_t *all = json_pack("[s]", GN_OVS_DATABASE), *bridges = json_array();
	json_t *settings = map_of(
		json_pack("[oooo]", setting("flow-limit", 0), setting("stats-update-interval", INT32_MAX),
			  setting("n-handler-threads", 1), setting("n-revalidator-threads", 1)));

	for (uint32_t i = 0; i < plan->n_bridges; i++)
		if (gn_rstp_serves(t, plan->bridges[i].node))
			bridges = append(bridges, insert_bridge(&all, t, &plan->bridges[i]));
	json_decref(insert(&all, "Open_vSwitch",
			   json_pack("{so so}", "bridges", set_of(bridges), "other_config", settings)));
	return all;
}
