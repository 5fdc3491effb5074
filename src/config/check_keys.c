/* SPDX-License-Identifier: MIT */
#include "config/check_keys.h"

#include "util/time.h"

#define FIELD(member) .offset = offsetof(struct gn_raw_check, member)
#define CLAIM(c)      FIELD(claim[GN_CLAIM_##c])
#define OF(c)	      (1u << GN_CLAIM_##c)

/* clang-format off */
static const struct gn_key keys[] = {
	{ "reaches", "this node answers its ping", GN_TYPE_NAME, CLAIM(REACHES), .also = "ping to" },
	{ "does_not_reach", "this node does not", GN_TYPE_NAME, CLAIM(DOES_NOT_REACH), .also = "unreachable not_reaches" },
	{ "has_address", "private, an address, or a network in which it has one", GN_TYPE_TEXT, CLAIM(HAS_ADDRESS), .max = 255,
	  .also = "private private_address ip" },
	{ "same_network", "it is in one network with this node", GN_TYPE_NAME, CLAIM(SAME_NETWORK),
	  .also = "in_one_network_with same_subnet" },
	{ "same_vlan", "it is in one VLAN with this node", GN_TYPE_NAME, CLAIM(SAME_VLAN), .also = "vlan equal_vlan" },
	{ "different_vlan", "it is in another VLAN than this node", GN_TYPE_NAME, CLAIM(DIFFERENT_VLAN), .also = "other_vlan" },
	{ "node", "the host or router that is checked", GN_TYPE_NAME, FIELD(node), .required = true, .also = "from host" },
	{ "path", "all that the ping passes on its way there, switches too", GN_TYPE_REFERENCES, FIELD(path),
	  .verbs = OF(REACHES), .default_note = "any", .also = "via by through route" },
	{ "address", "ping only those of its addresses that are in this network", GN_TYPE_TEXT, FIELD(address), .max = 255,
	  .verbs = OF(REACHES) | OF(DOES_NOT_REACH), .default_note = "all" },
	{ "timeout", "so long it is pinged", GN_TYPE_DURATION, FIELD(timeout), .min = GN_SEC, .max = 600 * GN_SEC,
	  .value = "3s", .verbs = OF(REACHES) | OF(DOES_NOT_REACH), .also = "within" },
	{ "points", "what it earns", GN_TYPE_DECIMAL, FIELD(points), .max = 1000 * GN_DECIMAL_ONE, .value = "1",
	  .also = "score weight" },
	{ "hint", "is shown if it fails", GN_TYPE_TEXT, FIELD(hint), .max = 1000 },
	{ "title", "what the table calls it", GN_TYPE_TEXT, FIELD(title), .max = 255, .default_note = "what it claims",
	  .also = "name label" },
};
const struct gn_schema gn_check_schema = {
	"a check", keys, GN_ARRAY_LEN(keys), sizeof(struct gn_raw_check), "{node: h1, reaches: h2}"
};
/* clang-format on */
