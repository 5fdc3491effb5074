/* SPDX-License-Identifier: MIT */
#include "config/selector_keys.h"

#include "config/key_support.h"
#include "util/time.h"

#define FIELD(member) .offset = offsetof(struct gn_raw_selector, member)

static const struct gn_key_support live_only = { .rejected_by = GN_BACKEND_SIM };

static const char *const scopes[] = { "node", "region", NULL };

/* clang-format off */
static const struct gn_key selector_keys[] = {
	{ "random", "choose at random among these nodes and groups", GN_TYPE_REFERENCES, FIELD(random),
	  .synonyms = "any one group of from in" },
	{ "minority", "choose the largest minority of these nodes and groups at random", GN_TYPE_REFERENCES, FIELD(minority) },
	{ "majority", "choose the smallest majority of these nodes and groups at random", GN_TYPE_REFERENCES, FIELD(majority) },
	{ "state", "choose only nodes that are in this state at that time", GN_TYPE_STRING, FIELD(state), .max = 255,
	  .synonyms = "role", .support = &live_only },
	{ "count", "number of nodes to choose, or all for all nodes in the state", GN_TYPE_STRING, FIELD(count), .max = 20,
	  .value = "1", .synonyms = "n size" },
	{ "within", "wait up to this time for enough nodes to be in the state", GN_TYPE_DURATION, FIELD(within),
	  .min = GN_MSEC, .max = GN_RUN_MAX, .default_note = "do not wait", .synonyms = "wait timeout", .support = &live_only },
	{ "triggered", "true chooses the node that has fired the entry's trigger", GN_TYPE_BOOL, FIELD(triggered), .max = 1,
	  .value = "false", .synonyms = "trigger triggering self", .support = &live_only },
	{ "scope", "region chooses and counts the regions that hold the nodes, instead of the nodes", GN_TYPE_CHOICE,
	  FIELD(scope), .choices = scopes, .value = "node", .synonyms = "region regions region_of zone" },
};

#define OF_TRIGGER(member) .offset = offsetof(struct gn_raw_trigger, member)

static const struct gn_key trigger_keys[] = {
	{ "write", "a write to a file that matches this pattern, such as *.wal, or / for all files", GN_TYPE_STRING,
	  OF_TRIGGER(event[GN_ON_WRITE]), .max = 255, .synonyms = "writes" },
	{ "sync", "a sync of a file that matches this pattern, such as *.wal, or / for all files", GN_TYPE_STRING,
	  OF_TRIGGER(event[GN_ON_SYNC]), .max = 255, .synonyms = "fsync fdatasync" },
	{ "state", "a change of a node's state to this value", GN_TYPE_STRING, OF_TRIGGER(event[GN_ON_STATE]), .max = 255,
	  .synonyms = "role becomes" },
	{ "acknowledged", "a successful request of the client with this name", GN_TYPE_STRING,
	  OF_TRIGGER(event[GN_ON_ACKNOWLEDGED]), .max = 255, .synonyms = "ack client" },
	{ "output", "a line of a program's output that matches this regular expression", GN_TYPE_STRING,
	  OF_TRIGGER(event[GN_ON_OUTPUT]), .max = 4095, .synonyms = "log line" },
	{ "node", "the nodes whose events count", GN_TYPE_REFERENCES, OF_TRIGGER(node),
	  .default_note = "all nodes that can have the event", .synonyms = "nodes in" },
	{ "count", "fire when one node has had this many events", GN_TYPE_UINT, OF_TRIGGER(count), .min = 1,
	  .max = UINT32_MAX, .value = "1", .synonyms = "nth n" },
	{ "within", "give up after this time", GN_TYPE_DURATION, OF_TRIGGER(within), .min = GN_MSEC,
	  .max = GN_RUN_MAX, .default_note = "the rest of the run, or 60s if the run ends with its schedule",
	  .synonyms = "wait timeout" },
};
/* clang-format on */

const struct gn_schema gn_selector_schema =
	GN_SCHEMA("a selector", selector_keys, gn_raw_selector, "{state: leader}");
const struct gn_schema gn_trigger_schema =
	GN_SCHEMA("a trigger", trigger_keys, gn_raw_trigger, "{output: elected, node: n1}");
