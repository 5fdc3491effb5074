/* SPDX-License-Identifier: MIT */
#include "config/program_keys.h"

#include "util/time.h"

#define BUILD(member)	  .offset = offsetof(struct gn_raw_build, member)
#define VOLUME(member)	  .offset = offsetof(struct gn_raw_volume, member)
#define CONTAINER(member) .offset = offsetof(struct gn_raw_container, member)
#define BYTES_MAX	  (UINT64_C(1) << 40)

/* clang-format off */
static const struct gn_key build_keys[] = {
	{ "context", "directory with the files of the build", GN_TYPE_STRING, BUILD(context), .max = 4095, .required = true },
	{ "dockerfile", "path of the Dockerfile, relative to the context", GN_TYPE_STRING, BUILD(dockerfile), .max = 4095,
	  .default_note = "Dockerfile" },
	{ "args", "values of the Dockerfile's ARG instructions", GN_TYPE_STRING_MAP, BUILD(args) },
	{ "target", "stage of the Dockerfile to build", GN_TYPE_STRING, BUILD(target), .max = 255,
	  .default_note = "the last stage" },
};
const struct gn_schema gn_build_schema = GN_SCHEMA("build", build_keys, gn_raw_build, "{context: .}");

/* In the order of enum gn_volume_type. */
static const char *const volume_types[] = { "volume", "bind", "tmpfs", "text", NULL };
static const struct gn_key volume_keys[] = {
	{ "type", "volume: a directory that the run creates; bind: a path of this machine; tmpfs: memory; text: a file "
	  "with the given text", GN_TYPE_CHOICE, VOLUME(type), .choices = volume_types, .value = "volume" },
	{ "source", "name of the volume, which all nodes that name it share, or the path to bind", GN_TYPE_STRING,
	  VOLUME(source), .max = 4095, .default_note = "a volume that belongs to the node" },
	{ "target", "absolute path in the container", GN_TYPE_STRING, VOLUME(target), .max = 4095, .required = true },
	{ "text", "contents of the file", GN_TYPE_STRING, VOLUME(text), .max = 1 << 20, .multiline = true },
	{ "read_only", "mount the volume read-only", GN_TYPE_BOOL, VOLUME(read_only), .max = 1, .value = "false" },
	{ "copy", "fill an empty volume with the image's files at the target", GN_TYPE_BOOL, VOLUME(copy), .max = 1,
	  .value = "true" },
	{ "create", "create the source of a bind mount as a directory if it is missing", GN_TYPE_BOOL, VOLUME(create),
	  .max = 1, .value = "false" },
	{ "subpath", "mount this subdirectory of the volume", GN_TYPE_STRING, VOLUME(subpath), .max = 4095 },
	{ "size", "capacity of a tmpfs", GN_TYPE_SIZE, VOLUME(size), .min = 1, .max = BYTES_MAX,
	  .default_note = "half of the machine's memory" },
	{ "mode", "permissions of a tmpfs or a text file, in octal", GN_TYPE_STRING, VOLUME(mode), .max = 6,
	  .default_note = "1777 for a tmpfs, 444 for a text file" },
	{ "uid", "user ID of the owner of a tmpfs or a text file", GN_TYPE_UINT, VOLUME(uid), .max = UINT32_MAX - 1, .value = "0" },
	{ "gid", "group ID of a tmpfs or a text file", GN_TYPE_UINT, VOLUME(gid), .max = UINT32_MAX - 1, .value = "0" },
};
const struct gn_schema gn_volume_schema =
	GN_SCHEMA("a volume", volume_keys, gn_raw_volume, "{source: data, target: /data}");

/* In the order of enum gn_image_pull. */
static const char *const pulls[] = { "missing", "always", "never", NULL };
static const struct gn_key container_keys[] = {
	{ "pull", "when to fetch the image from its registry", GN_TYPE_CHOICE, CONTAINER(pull), .choices = pulls,
	  .value = "missing", .synonyms = "pull_policy" },
	{ "platform", "variant of a multi-platform image, such as linux/arm64", GN_TYPE_STRING, CONTAINER(platform),
	  .max = 63, .default_note = "that of this machine" },
	{ "variables", "add gossipnet's variables, such as NAME and IP, to the program's environment", GN_TYPE_BOOL,
	  CONTAINER(variables), .max = 1, .value = "true" },
	{ "init", "start the program as the child of an init process instead of as process 1", GN_TYPE_BOOL,
	  CONTAINER(init), .max = 1, .value = "false" },
	{ "read_only", "mount the container's root read-only", GN_TYPE_BOOL, CONTAINER(read_only), .max = 1,
	  .value = "false" },
	{ "tty", "connect the program to a pseudoterminal", GN_TYPE_BOOL, CONTAINER(tty), .max = 1, .value = "false" },
	{ "stdin_open", "keep the program's standard input open", GN_TYPE_BOOL, CONTAINER(stdin_open), .max = 1,
	  .value = "false" },
	{ "shm_size", "capacity of /dev/shm", GN_TYPE_SIZE, CONTAINER(shm_size), .min = 1, .max = BYTES_MAX,
	  .value = "64m" },
	{ "ulimits", "resource limits as LIMIT or SOFT:HARD, such as {nofile: 65536, memlock: -1}", GN_TYPE_STRING_MAP,
	  CONTAINER(ulimits) },
	{ "group_add", "supplementary groups of the program, by name or number", GN_TYPE_VALUES, CONTAINER(group_add) },
	{ "cap_add", "capabilities in addition to Docker's default set, or ALL", GN_TYPE_VALUES, CONTAINER(cap_add) },
	{ "cap_drop", "capabilities to remove from Docker's default set, or ALL", GN_TYPE_VALUES, CONTAINER(cap_drop) },
	{ "no_new_privileges", "ignore the set-user-ID bits and capabilities of executables", GN_TYPE_BOOL,
	  CONTAINER(no_new_privileges), .max = 1, .value = "false" },
	{ "seccomp", "deny the system calls that containers do not need; false requires the option --trust", GN_TYPE_BOOL,
	  CONTAINER(seccomp), .max = 1, .value = "true" },
	{ "privileged", "grant all capabilities within the container's user namespace; requires the option --trust",
	  GN_TYPE_BOOL, CONTAINER(privileged), .max = 1, .value = "false" },
	{ "devices", "devices of this machine, as PATH or PATH:TARGET; requires the option --trust", GN_TYPE_VALUES,
	  CONTAINER(devices) },
};
const struct gn_schema gn_container_schema = GN_SCHEMA("container", container_keys, gn_raw_container, "{init: true}");

#define STATE(member)	   .offset = offsetof(struct gn_raw_node_state, member)
#define VARIABLE(member)   .offset = offsetof(struct gn_raw_group_variable, member)
#define HEALTH(member)	   .offset = offsetof(struct gn_raw_healthcheck, member)
#define DEPENDENCY(member) .offset = offsetof(struct gn_raw_dependency, member)

static const struct gn_key state_keys[] = {
	{ "name", "name of the state; nodes whose states have the same name are compared with each other", GN_TYPE_NAME,
	  STATE(name), .value = "state" },
	{ "output", "regular expression for the output lines that announce a new value", GN_TYPE_STRING, STATE(output),
	  .max = 4095, .synonyms = "log line" },
	{ "command", "command to run repeatedly in the node; its output gives the value", GN_COMMAND_VALUE,
	  STATE(exchange.of[GN_EXCHANGE_COMMAND]) },
	{ "http", "HTTP request to send repeatedly from the node; the response body gives the value", GN_HTTP_VALUE,
	  STATE(exchange.of[GN_EXCHANGE_HTTP]) },
	{ "every", "polling interval of the command or HTTP request", GN_TYPE_DURATION, STATE(every), .min = 10 * GN_MSEC,
	  .max = GN_RUN_MAX, .value = "200ms", .synonyms = "interval period" },
	{ "timeout", "time after which a poll fails and the value becomes unknown", GN_TYPE_DURATION, STATE(timeout),
	  .min = GN_MSEC, .max = 3600 * GN_SEC, .value = "1s" },
	{ "match", "regular expression that finds the value in the reply to a poll", GN_TYPE_STRING, STATE(match),
	  .max = 4095, .inner = &gn_bytes_schema, .default_note = "the first line that is not blank",
	  .synonyms = "pattern regex expect" },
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
	  .min = GN_MSEC, .max = GN_DAY, .default_note = "that of the image, or else 30s", .synonyms = "every period" },
	{ "timeout", "time after which a probe is killed and fails", GN_TYPE_DURATION, HEALTH(timeout), .min = GN_MSEC,
	  .max = GN_DAY, .default_note = "that of the image, or else 30s" },
	{ "retries", "number of consecutive failures that make the program unhealthy", GN_TYPE_UINT, HEALTH(retries),
	  .min = 1, .max = 1000000, .default_note = "that of the image, or else 3" },
	{ "start_period", "time after the start in which failures do not count until a probe has succeeded",
	  GN_TYPE_DURATION, HEALTH(start_period), .max = GN_DAY, .default_note = "that of the image, or else 0s" },
	{ "start_interval", "the interval during the start period", GN_TYPE_DURATION, HEALTH(start_interval),
	  .min = GN_MSEC, .max = GN_DAY, .default_note = "that of the image, or else 5s" },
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
