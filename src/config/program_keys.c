/* SPDX-License-Identifier: MIT */
#include "config/program_keys.h"

#include "util/time.h"

#define STATE(member)	   .offset = offsetof(struct gn_raw_node_state, member)
#define VARIABLE(member)   .offset = offsetof(struct gn_raw_group_variable, member)
#define HEALTH(member)	   .offset = offsetof(struct gn_raw_healthcheck, member)
#define DEPENDENCY(member) .offset = offsetof(struct gn_raw_dependency, member)
#define DAY		   (86400 * GN_SEC)

/* clang-format off */
static const struct gn_key state_keys[] = {
	{ "name", "name of the state; nodes whose states have the same name are compared with each other", GN_TYPE_NAME,
	  STATE(name), .value = "state" },
	{ "output", "regular expression for the output lines that announce a new value", GN_TYPE_STRING, STATE(output),
	  .max = 4095, .synonyms = "log line" },
	GN_COMMAND_KEY(gn_raw_node_state, "command to run repeatedly in the node; its output gives the value"),
	GN_HTTP_KEY(gn_raw_node_state, "HTTP request to send repeatedly from the node; the response body gives the value"),
	{ "every", "polling interval of the command or HTTP request", GN_TYPE_DURATION, STATE(every), .min = 10 * GN_MSEC,
	  .max = 3600 * GN_SEC, .value = "200ms", .synonyms = "interval period" },
	{ "timeout", "time after which a poll fails and the value becomes unknown", GN_TYPE_DURATION, STATE(timeout),
	  .min = GN_MSEC, .max = 3600 * GN_SEC, .value = "1s" },
	{ "match", "regular expression that finds the value in the reply to a poll", GN_TYPE_STRING, STATE(match),
	  .max = 4095, .default_note = "the first line that is not blank", .synonyms = "pattern regex expect" },
	{ "as", "the value, in which $1 to $9 stand for the groups of the regular expression", GN_TYPE_STRING, STATE(as),
	  .max = 255, .default_note = "the first group that matched, or else the whole match", .synonyms = "value" },
	{ "otherwise", "the value if the reply to a poll does not match", GN_TYPE_STRING, STATE(otherwise), .max = 255,
	  .default_note = "unknown", .synonyms = "else default" },
	{ "rename", "map from values to the values that replace them, such as {master: leader}", GN_TYPE_STRING_MAP,
	  STATE(rename), .synonyms = "map values" },
	{ "leader", "the value that marks a node as a leader", GN_TYPE_STRING, STATE(leader), .max = 255, .value = "leader" },
	{ "leaders", "number of nodes that are leaders when the cluster is healthy", GN_TYPE_UINT, STATE(leaders), .min = 1,
	  .max = GN_NODES_MAX, .value = "1" },
};
const struct gn_schema gn_node_state_schema =
	GN_SCHEMA("a state", state_keys, gn_raw_node_state, "{output: \"became (leader|follower)\"}");

static const struct gn_key variable_keys[] = {
	{ "each", "text for each node of the group, in which $NAME, $IP and $INDEX are substituted", GN_TYPE_STRING,
	  VARIABLE(each), .max = 4095, .required = true, .multiline = true },
	{ "join", "separator between the texts of two nodes", GN_TYPE_STRING, VARIABLE(join), .max = 255, .value = " ",
	  .multiline = true, .synonyms = "separator sep" },
	{ "of", "the groups or nodes to list", GN_TYPE_REFERENCES, VARIABLE(of), .default_note = "the node's own group",
	  .synonyms = "group in nodes" },
};
const struct gn_schema gn_group_variable_schema =
	GN_SCHEMA("a variable with a map as its value", variable_keys, gn_raw_group_variable, "{each: $IP:80, join: \",\"}");

static const struct gn_key healthcheck_keys[] = {
	{ "command", "command that exits with status 0 if the program is healthy: a shell command or an argument list",
	  GN_TYPE_COMMAND, HEALTH(command), .default_note = "that of the image", .synonyms = "test" },
	{ "interval", "time between the end of a probe and the start of the next", GN_TYPE_DURATION, HEALTH(interval),
	  .min = GN_MSEC, .max = DAY, .default_note = "that of the image, or else 30s", .synonyms = "every period" },
	{ "timeout", "time after which a probe is killed and fails", GN_TYPE_DURATION, HEALTH(timeout), .min = GN_MSEC,
	  .max = DAY, .default_note = "that of the image, or else 30s" },
	{ "retries", "number of consecutive failures that make the program unhealthy", GN_TYPE_UINT, HEALTH(retries),
	  .min = 1, .max = 1000000, .default_note = "that of the image, or else 3" },
	{ "start_period", "time after the start in which failures do not count until a probe has succeeded",
	  GN_TYPE_DURATION, HEALTH(start_period), .max = DAY, .default_note = "that of the image, or else 0s" },
	{ "start_interval", "the interval during the start period", GN_TYPE_DURATION, HEALTH(start_interval),
	  .min = GN_MSEC, .max = DAY, .default_note = "that of the image, or else 5s" },
};
const struct gn_schema gn_healthcheck_schema =
	GN_SCHEMA("healthcheck", healthcheck_keys, gn_raw_healthcheck, "{command: redis-cli ping, interval: 1s}");

/* In the order of enum gn_condition. */
static const char *const conditions[] = { "started", "healthy", "completed", NULL };
static const struct gn_key dependency_keys[] = {
	{ "condition", "what the other program must reach", GN_TYPE_CHOICE, DEPENDENCY(condition), .choices = conditions,
	  .value = "started" },
	{ "required", "false starts the program with a warning if the condition cannot be met", GN_TYPE_BOOL,
	  DEPENDENCY(required), .max = 1, .value = "true" },
};
const struct gn_schema gn_dependency_schema =
	GN_SCHEMA("a dependency", dependency_keys, gn_raw_dependency, "{condition: healthy, required: false}");
/* clang-format on */
