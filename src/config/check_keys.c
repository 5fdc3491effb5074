/* SPDX-License-Identifier: MIT */
#include "config/check_keys.h"

#include "util/time.h"

#define FIELD(member) .offset = offsetof(struct gn_raw_check, member)

/* clang-format off */
#define KIND(claim, others, ...) \
	.check = &(const struct gn_check_kind){ GN_CLAIM_##claim, .keys = others " points hint title", __VA_ARGS__ }
/* An assertion key that takes the next element of gn_raw_check.claim. */
#define CLAIM(...) FIELD(claim[__COUNTER__]), KIND(__VA_ARGS__)

static const char *const eventuals[] = { "informed", "agreed", "served", "ready", NULL }; /* as in enum gn_eventual */

static const char *const levels[] = { GN_LEVELS(GN_LEVEL_NAME, ) NULL };

#define ANOMALY_NAME(id, property, anomaly, ...) anomaly,
#define ANOMALY_CHECK(id, property, anomaly, metric_id, prerequisite, title, check, ...) \
	{ GN_CLAIM_BOUND, "client", title, .metric = GN_METRIC_##metric_id, .needs = GN_WITH_##prerequisite, GN_UNPACK(check) },

static const char *const anomalies[] = { GN_ANOMALIES(ANOMALY_NAME, ANOMALY_NAME) NULL };
const struct gn_check_kind gn_anomaly_checks[] = { GN_ANOMALIES(ANOMALY_CHECK, ANOMALY_CHECK) };

static const struct gn_key keys[] = {
	{ "reaches", "target node that must answer a ping from the checked node", GN_TYPE_NAME, .synonyms = "ping to",
	  CLAIM(REACHES, "node path address timeout", "reaches", "unreachable") },
	{ "does_not_reach", "target node that must not answer a ping from the checked node", GN_TYPE_NAME,
	  .synonyms = "unreachable not_reaches",
	  CLAIM(DOES_NOT_REACH, "node address timeout", "does not reach", "reachable") },
	{ "has_address", "address that the node must have: an IP address, any address in a given network, or private",
	  GN_TYPE_STRING, .max = 255, .synonyms = "private private_address ip",
	  CLAIM(HAS_ADDRESS, "node", "has an address in", "address") },
	{ "same_network", "node that must be in the same IP network as the checked node", GN_TYPE_NAME,
	  .synonyms = "in_one_network_with same_subnet",
	  CLAIM(SAME_NETWORK, "node", "is in one network with", "network") },
	{ "same_vlan", "node that must be in the same VLAN as the checked node", GN_TYPE_NAME, .synonyms = "vlan equal_vlan",
	  CLAIM(SAME_VLAN, "node", "is in one VLAN with", "vlan") },
	{ "different_vlan", "node that must be in a different VLAN from the checked node", GN_TYPE_NAME,
	  .synonyms = "other_vlan",
	  CLAIM(DIFFERENT_VLAN, "node", "is in another VLAN than", "vlan") },
	{ "max_outage", "upper bound on the longest outage of a client", GN_TYPE_DURATION, .max = GN_RUN_MAX, .synonyms = "outage",
	  CLAIM(BOUND, "client", "longest outage", "outage", GN_METRIC_OUTAGE, GN_WITH_CLIENT) },
	{ "max_downtime", "upper bound on the sum of the outages of a client", GN_TYPE_DURATION, .max = GN_RUN_MAX, .synonyms = "downtime",
	  CLAIM(BOUND, "client", "downtime", "downtime", GN_METRIC_DOWNTIME, GN_WITH_CLIENT) },
	{ "max_error_rate", "upper bound on the percentage of a client's requests that fail", GN_TYPE_PERCENT,
	  .max = 1000000, .synonyms = "error_rate errors max_errors",
	  CLAIM(BOUND, "client", "error rate", "error-rate", GN_METRIC_ERROR_RATE, GN_WITH_CLIENT) },
	{ "max_latency", "upper bound on a percentile of the latency of a client's requests", GN_TYPE_DURATION,
	  .max = GN_RUN_MAX, .synonyms = "latency p99 max_p99",
	  CLAIM(BOUND, "client percentile", "latency p", "latency", GN_METRIC_P99, GN_WITH_CLIENT) },
	{ "max_lost_writes", "upper bound on the number of acknowledged writes that are lost", GN_TYPE_UINT,
	  .max = UINT32_MAX, .synonyms = "lost lost_writes",
	  CLAIM(BOUND, "client", "lost writes", "lost-writes", GN_METRIC_LOST_WRITES, GN_WITH_VERIFY) },
	{ "linearizable", "each register must behave like a single copy", GN_TYPE_BOOL, .synonyms = "linearizability linearisable",
	  CLAIM(BOUND, "client", NULL, "not-linearizable", GN_METRIC_NONLINEARIZABLE, GN_WITH_REGISTER, "linearizable") },
	{ "read_your_writes", "each client must see its own acknowledged writes to a register", GN_TYPE_BOOL,
	  .synonyms = "read_my_writes read_own_writes",
	  CLAIM(BOUND, "client", NULL, "missed-own-write", GN_METRIC_MISSED_OWN_WRITES, GN_WITH_REGISTER, "clients read their own writes") },
	{ "monotonic_reads", "no client may read an older value of a register than before", GN_TYPE_BOOL, .synonyms = "monotonic",
	  CLAIM(BOUND, "client", NULL, "nonmonotonic-read", GN_METRIC_NONMONOTONIC, GN_WITH_REGISTER, "reads are monotonic") },
	{ "converged", "all replicas must hold the same data at the end", GN_TYPE_BOOL, .synonyms = "converge convergence",
	  CLAIM(BOUND, "client", NULL, "divergence", GN_METRIC_DIVERGED, GN_WITH_REPLICAS, "the replicas converge") },
	{ "max_staleness", "upper bound on how long the result of a read has been out of date", GN_TYPE_DURATION, .max = GN_RUN_MAX,
	  .synonyms = "staleness stale",
	  CLAIM(BOUND, "client", "staleness", "staleness", GN_METRIC_STALENESS, GN_WITH_MODEL) },
	{ "max_anomalies", "upper bound on the number of stale reads, wrong values and other anomalies", GN_TYPE_UINT,
	  .max = UINT32_MAX, .synonyms = "anomalies max_stale_reads max_duplicates",
	  CLAIM(BOUND, "client kind", "anomalies", "anomaly", GN_METRIC_ANOMALIES, GN_WITH_MODEL, "no anomaly occurs") },
	{ "isolation", "the isolation level that the transactions must keep", GN_TYPE_CHOICE, .choices = levels,
	  .synonyms = "serializable isolation_level consistency_model",
	  CLAIM(BOUND, "client", NULL, NULL, GN_METRIC_NOT_STRICT_SERIALIZABLE, GN_WITH_LIST_APPEND) },
	{ "agree_within", "upper bound on the time until the states of the nodes agree after each fault", GN_TYPE_DURATION,
	  .max = GN_RUN_MAX, .synonyms = "agree agreement max_agreement",
	  CLAIM(BOUND, "state", "time to agree", "slow-agreement", GN_METRIC_AGREEMENT, GN_WITH_STATE) },
	{ "max_needless_elections", "upper bound on how often a leader with an undisturbed majority is deposed", GN_TYPE_UINT,
	  .max = UINT32_MAX, .synonyms = "elections max_elections needless_elections",
	  CLAIM(BOUND, "state", "needless elections", "needless-election", GN_METRIC_NEEDLESS_ELECTIONS, GN_WITH_LEADER,
		"no leader is deposed needlessly") },
	{ "max_split_brain", "upper bound on the longest time in which too many nodes report the leader role", GN_TYPE_DURATION,
	  .max = GN_RUN_MAX, .synonyms = "split_brain two_leaders",
	  CLAIM(BOUND, "state", "split brain", "split-brain", GN_METRIC_SPLIT_BRAIN, GN_WITH_STATE) },
	{ "eventually", "what must hold at the end: informed (every event reaches every live node), agreed (all members "
	  "agree), served (the clients' requests succeed) or ready (every program is ready, or has exited if it should); "
	  "the only check that a simulation evaluates", GN_TYPE_CHOICE,
	  .choices = eventuals, .synonyms = "finally liveness",
	  FIELD(eventually), KIND(EVENTUALLY, "client state") },
	{ "node", "the host or router to check", GN_TYPE_NAME, FIELD(node),
	  .synonyms = "from host" },
	{ "client", "the client to check", GN_TYPE_NAME, FIELD(client),
	  .default_note = "all clients" },
	{ "state", "name of the state to check", GN_TYPE_NAME, FIELD(state), .default_note = "all states" },
	{ "kind", "the kind of anomaly that max_anomalies counts", GN_TYPE_CHOICE, FIELD(kind), .choices = anomalies,
	  .default_note = "all kinds", .synonyms = "type" },
	{ "percentile", "the percentile that max_latency bounds", GN_TYPE_DECIMAL, FIELD(percentile), .min = 100,
	  .max = 100 * GN_DECIMAL_ONE, .value = "99" },
	{ "path", "all nodes, including switches, that the ping must traverse to reach the target", GN_TYPE_REFERENCES,
	  FIELD(path), .default_note = "any path", .synonyms = "via by through route" },
	{ "address", "ping only the target's addresses that are in this network", GN_TYPE_STRING, FIELD(address), .max = 255,
	  .default_note = "all addresses" },
	{ "timeout", "how long to keep pinging the target", GN_TYPE_DURATION, FIELD(timeout), .min = GN_SEC,
	  .max = 600 * GN_SEC, .value = "3s", .synonyms = "within" },
	{ "points", "points awarded if the check passes", GN_TYPE_DECIMAL, FIELD(points), .max = 1000 * GN_DECIMAL_ONE,
	  .value = "1", .synonyms = "score weight" },
	{ "hint", "text to show if the check fails", GN_TYPE_STRING, FIELD(hint), .max = 1000, .multiline = true },
	{ "title", "name of the check in the results table", GN_TYPE_STRING, FIELD(title), .max = 255, .multiline = true,
	  .default_note = "a description of the assertion", .synonyms = "name label" },
};
_Static_assert(__COUNTER__ <= GN_CHECK_KINDS_MAX, "raise GN_CHECK_KINDS_MAX");
const struct gn_schema gn_check_schema = GN_SCHEMA("a check", keys, gn_raw_check, "{node: h1, reaches: h2}");
/* clang-format on */
