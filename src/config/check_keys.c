/* SPDX-License-Identifier: MIT */
#include "config/check_keys.h"

#include "util/time.h"

#define FIELD(member) .offset = offsetof(struct gn_raw_check, member)
#define CLAIM(c)      FIELD(claim[GN_CLAIM_##c])
#define OF(c)	      (1u << GN_CLAIM_##c)
#define OF_NODE	      (OF(MAX_OUTAGE) - 1)
#define OF_CLIENT     (OF(AGREE_WITHIN) - OF(MAX_OUTAGE))
#define DAY	      (86400 * GN_SEC)

static const char *const eventuals[] = { "informed", "agreed", "served", NULL }; /* as in enum gn_eventual */

/* clang-format off */
static const struct gn_key keys[] = {
	{ "reaches", "target node that must answer a ping from the checked node", GN_TYPE_NAME, CLAIM(REACHES),
	  .synonyms = "ping to" },
	{ "does_not_reach", "target node that must not answer a ping from the checked node", GN_TYPE_NAME,
	  CLAIM(DOES_NOT_REACH), .synonyms = "unreachable not_reaches" },
	{ "has_address", "address that the node must have: an IP address, any address in a given network, or private",
	  GN_TYPE_STRING, CLAIM(HAS_ADDRESS), .max = 255, .synonyms = "private private_address ip" },
	{ "same_network", "node that must be in the same IP network as the checked node", GN_TYPE_NAME, CLAIM(SAME_NETWORK),
	  .synonyms = "in_one_network_with same_subnet" },
	{ "same_vlan", "node that must be in the same VLAN as the checked node", GN_TYPE_NAME, CLAIM(SAME_VLAN),
	  .synonyms = "vlan equal_vlan" },
	{ "different_vlan", "node that must be in a different VLAN from the checked node", GN_TYPE_NAME,
	  CLAIM(DIFFERENT_VLAN), .synonyms = "other_vlan" },
	{ "max_outage", "upper bound on the longest outage of a client", GN_TYPE_DURATION, CLAIM(MAX_OUTAGE), .max = DAY,
	  .synonyms = "outage" },
	{ "max_downtime", "upper bound on the sum of the outages of a client", GN_TYPE_DURATION, CLAIM(MAX_DOWNTIME),
	  .max = DAY, .synonyms = "downtime" },
	{ "max_error_rate", "upper bound on the percentage of a client's requests that fail", GN_TYPE_PERCENT,
	  CLAIM(MAX_ERROR_RATE), .max = 1000000, .synonyms = "error_rate errors max_errors" },
	{ "max_latency", "upper bound on a percentile of the latency of a client's successful requests", GN_TYPE_DURATION,
	  CLAIM(MAX_LATENCY), .max = DAY, .synonyms = "latency p99 max_p99" },
	{ "max_lost_writes", "upper bound on the number of acknowledged writes that are lost", GN_TYPE_UINT,
	  CLAIM(MAX_LOST_WRITES), .max = UINT32_MAX, .synonyms = "lost lost_writes" },
	{ "agree_within", "upper bound on the time until the states of the nodes agree after each fault", GN_TYPE_DURATION,
	  CLAIM(AGREE_WITHIN), .max = DAY, .synonyms = "agree agreement max_agreement" },
	{ "max_needless_elections", "upper bound on how often a leader with an undisturbed majority is deposed", GN_TYPE_UINT,
	  CLAIM(MAX_NEEDLESS_ELECTIONS), .max = UINT32_MAX, .synonyms = "elections max_elections needless_elections" },
	{ "eventually", "what must hold at the end: informed (every event reaches every live node), agreed (all members "
	  "agree) or served (the clients' requests succeed); the only check that a simulation evaluates", GN_TYPE_CHOICE,
	  CLAIM(EVENTUALLY), .choices = eventuals, .synonyms = "finally liveness" },
	{ "node", "the host or router to check", GN_TYPE_NAME, FIELD(node), .verbs = OF_NODE, .needed = OF_NODE,
	  .synonyms = "from host" },
	{ "client", "the client to check", GN_TYPE_NAME, FIELD(client), .verbs = OF_CLIENT | OF(EVENTUALLY),
	  .default_note = "all clients" },
	{ "state", "name of the state to check", GN_TYPE_NAME, FIELD(state),
	  .verbs = OF(AGREE_WITHIN) | OF(MAX_NEEDLESS_ELECTIONS) | OF(EVENTUALLY), .default_note = "all states" },
	{ "percentile", "the percentile that max_latency bounds", GN_TYPE_DECIMAL, FIELD(percentile), .min = 100,
	  .max = 100 * GN_DECIMAL_ONE, .value = "99", .verbs = OF(MAX_LATENCY) },
	{ "path", "all nodes, including switches, that the ping must traverse to reach the target", GN_TYPE_REFERENCES,
	  FIELD(path), .verbs = OF(REACHES), .default_note = "any path", .synonyms = "via by through route" },
	{ "address", "ping only the target's addresses that are in this network", GN_TYPE_STRING, FIELD(address), .max = 255,
	  .verbs = OF(REACHES) | OF(DOES_NOT_REACH), .default_note = "all addresses" },
	{ "timeout", "how long to keep pinging the target", GN_TYPE_DURATION, FIELD(timeout), .min = GN_SEC,
	  .max = 600 * GN_SEC, .value = "3s", .verbs = OF(REACHES) | OF(DOES_NOT_REACH), .synonyms = "within" },
	{ "points", "points awarded if the check passes", GN_TYPE_DECIMAL, FIELD(points), .max = 1000 * GN_DECIMAL_ONE,
	  .value = "1", .synonyms = "score weight" },
	{ "hint", "text to show if the check fails", GN_TYPE_STRING, FIELD(hint), .max = 1000, .multiline = true },
	{ "title", "name of the check in the results table", GN_TYPE_STRING, FIELD(title), .max = 255, .multiline = true,
	  .default_note = "a description of the assertion", .synonyms = "name label" },
};
const struct gn_schema gn_check_schema = GN_SCHEMA("a check", keys, gn_raw_check, "{node: h1, reaches: h2}");
/* clang-format on */
