/* SPDX-License-Identifier: MIT */
#include "config/program_keys.h"

#include "util/time.h"

#define HTTP(member)   .offset = offsetof(struct gn_raw_http, member)
#define SOCKET(member) .offset = offsetof(struct gn_raw_socket, member)

enum { TEXT_MAX = 1 << 20, DATAGRAM_MAX = 65000 };

/* clang-format off */
static const struct gn_key bytes_keys[] = {
	{ "hex", "bytes as pairs of hexadecimal digits, between which spaces and variables may stand", GN_TYPE_STRING,
	  .offset = offsetof(struct gn_raw_bytes, hex), .max = 4 * TEXT_MAX, .multiline = true, .required = true,
	  .synonyms = "bytes binary base64" },
};
const struct gn_schema gn_bytes_schema = GN_SCHEMA("bytes", bytes_keys, gn_raw_bytes, "{hex: e3 01 ff}");

static const struct gn_key http_keys[] = {
	{ "url", "URL of the request, with the scheme http or https", GN_TYPE_STRING, HTTP(url), .max = 4095,
	  .required = true, .synonyms = "uri path" },
	{ "method", "method of the request", GN_TYPE_STRING, HTTP(method), .max = 31,
	  .default_note = "POST with a body, otherwise GET" },
	{ "headers", "additional header fields of the request", GN_TYPE_STRING_MAP, HTTP(headers), .synonyms = "header" },
	{ "body", "body of the request", GN_TYPE_STRING, HTTP(body), .max = TEXT_MAX, .multiline = true, .inner = &gn_bytes_schema,
	  .synonyms = "data json send" },
	{ "status", "status codes that count as success", GN_TYPE_VALUES, HTTP(status), .default_note = "200 to 299",
	  .synonyms = "code" },
};
const struct gn_schema gn_http_schema =
	GN_SCHEMA("an HTTP request", http_keys, gn_raw_http, "{url: \"http://server/\"}");

#define ADDRESS_KEYS \
	{ "host", "name or address of the server", GN_TYPE_STRING, SOCKET(host), .max = 255, .default_note = "$TARGET", \
	  .synonyms = "address server" }, \
	{ "port", "port of the server", GN_TYPE_UINT, SOCKET(port), .min = 1, .max = 65535, .required = true }

static const struct gn_key tcp_keys[] = {
	ADDRESS_KEYS,
	{ "send", "text to send", GN_TYPE_STRING, SOCKET(send), .max = TEXT_MAX, .multiline = true, .inner = &gn_bytes_schema,
	  .default_note = "nothing; each request opens a connection", .synonyms = "body data" },
	{ "end", "regular expression that matches once any reply is complete; or resp, for the protocol of Redis",
	  GN_TYPE_STRING, SOCKET(end), .max = 4095, .multiline = true, .inner = &gn_bytes_schema,
	  .default_note = "the reply is complete when expect matches, or else at a line break" },
};
const struct gn_schema gn_tcp_schema =
	GN_SCHEMA("a TCP exchange", tcp_keys, gn_raw_socket, "{port: 6379, send: \"PING\\r\\n\"}");

static const struct gn_key udp_keys[] = {
	ADDRESS_KEYS,
	{ "send", "text of the datagram", GN_TYPE_STRING, SOCKET(send), .max = DATAGRAM_MAX, .multiline = true, .inner = &gn_bytes_schema,
	  .required = true, .synonyms = "body data" },
};
const struct gn_schema gn_udp_schema = GN_SCHEMA("a UDP exchange", udp_keys, gn_raw_socket, "{port: 7, send: hello}");
/* clang-format on */

#define CLIENT(member)	  .offset = offsetof(struct gn_raw_client, member)
#define VERIFY(member)	  .offset = offsetof(struct gn_raw_verify, member)
#define POSTGRES(member)  .offset = offsetof(struct gn_raw_postgres, member)
#define VALUE(member)	  .offset = offsetof(struct gn_raw_value, member)
#define OPERATION(member) .offset = offsetof(struct gn_raw_operation, member)
#define FINAL(member)	  .offset = offsetof(struct gn_raw_final, member)

#define RATE_MAX    20000 /* requests per second */
#define TIMEOUT_MAX (600 * GN_SEC)
#define TIME_MAX    (7 * 24 * 3600 * GN_SEC)

/* clang-format off */
static const struct gn_key postgres_keys[] = {
	{ "host", "name or address of the server", GN_TYPE_STRING, POSTGRES(host), .max = 255, .default_note = "$TARGET",
	  .synonyms = "address server" },
	{ "port", "port of the server", GN_TYPE_UINT, POSTGRES(port), .min = 1, .max = 65535, .value = "5432" },
	{ "user", "name of the database user", GN_TYPE_STRING, POSTGRES(user), .max = 255, .value = "postgres",
	  .synonyms = "username role" },
	{ "database", "name of the database", GN_TYPE_STRING, POSTGRES(database), .max = 255, .value = "postgres",
	  .synonyms = "dbname db" },
	{ "password", "password of the database user", GN_TYPE_STRING, POSTGRES(password), .max = 1023 },
	{ "connect", "further connection options of libpq, such as {sslmode: require}", GN_TYPE_STRING_MAP,
	  POSTGRES(connect), .synonyms = "options sslmode" },
	{ "connections", "the most connections from each of the client's nodes to one server", GN_TYPE_UINT,
	  POSTGRES(connections), .min = 1, .max = 1000, .default_note = "an equal share of 80", .synonyms = "pool" },
	{ "setup", "statements to run once before the run begins, such as CREATE TABLE", GN_TYPE_VALUES, POSTGRES(setup),
	  .multiline = true, .synonyms = "init schema" },
	{ "setup_timeout", "how long to try the targets until one accepts the setup", GN_TYPE_DURATION,
	  POSTGRES(setup_timeout), .min = GN_MSEC, .max = TIMEOUT_MAX, .value = "60s" },
};
static const struct gn_schema postgres_schema = GN_SCHEMA("postgres", postgres_keys, gn_raw_postgres, "{user: app}");

static const char *const driver_reads[] = { "all", "each", NULL };
static const struct gn_key verify_keys[] = {
	GN_HTTP_KEY(gn_raw_verify, "read the values with this HTTP request: a URL, or a map"),
	GN_TCP_KEY(gn_raw_verify, "read the values with this TCP exchange"),
	GN_UDP_KEY(gn_raw_verify, "read the values with this UDP exchange"),
	GN_COMMAND_KEY(gn_raw_verify, "read the values with this command, which prints them"),
	{ "driver", "ask the client's driver for all values at once, or for each value", GN_TYPE_CHOICE,
	  VERIFY(exchange.driver), .choices = driver_reads },
	GN_SQL_KEY(gn_raw_verify, "read the values with this SQL statement"),
	GN_EXPECT_KEY(gn_raw_verify, "regular expression that every valid reply matches, even one without the values"),
	{ "found", "if each value is read separately: regular expression for a reply that shows the value to exist",
	  GN_TYPE_STRING, VERIFY(found), .max = 4095, .multiline = true, .inner = &gn_bytes_schema,
	  .default_note = "the reply contains the value" },
	{ "timeout", "give up after this long without a valid reply", GN_TYPE_DURATION, VERIFY(timeout), .min = GN_MSEC,
	  .max = TIMEOUT_MAX, .value = "10s", .synonyms = "within" },
};
static const struct gn_schema verify_schema =
	GN_SCHEMA("verify", verify_keys, gn_raw_verify, "{http: \"http://$TARGET/values\"}");

static const char *const encodings[] = { "none", "base64", NULL };
static const struct gn_key value_keys[] = {
	{ "json", "JSON pointer to the value, such as /kvs/0/value; for a set, * stands for every element", GN_TYPE_STRING,
	  VALUE(json), .max = 4095, .synonyms = "pointer path" },
	{ "pattern", "regular expression whose first group, or else whole match, is the value; for a set, each match is one",
	  GN_TYPE_STRING, VALUE(pattern), .max = 4095, .multiline = true, .inner = &gn_bytes_schema,
	  .synonyms = "match regex" },
	{ "decode", "the encoding that the service applies to a value", GN_TYPE_CHOICE, VALUE(decode), .choices = encodings,
	  .value = "none", .synonyms = "encoding base64" },
};
static const struct gn_schema value_schema = GN_SCHEMA("value", value_keys, gn_raw_value, "{json: /value}");

#define OPERATION_KEYS \
	GN_HTTP_KEY(gn_raw_operation, "send this HTTP request: a URL, or a map"), \
	GN_TCP_KEY(gn_raw_operation, "send a request over TCP and wait for the reply"), \
	GN_UDP_KEY(gn_raw_operation, "send a datagram and wait for one in reply"), \
	GN_COMMAND_KEY(gn_raw_operation, "run this command, which must exit with status 0"), \
	GN_SQL_KEY(gn_raw_operation, "run this SQL statement, whose variables become parameters"), \
	GN_EXPECT_KEY(gn_raw_operation, "regular expression that a successful reply matches"), \
	{ "weight", "how often this operation is drawn, relative to the others", GN_TYPE_UINT, OPERATION(weight), .min = 1, \
	  .max = 1000000, .default_note = "1, but a set is read at most once a second", .synonyms = "share ratio" }
#define FAILED_KEY \
	{ "failed", "regular expression or HTTP status of an error reply which proves that nothing was changed", \
	  GN_TYPE_STRING, OPERATION(failed), .max = 4095, .multiline = true, .inner = &gn_bytes_schema, \
	  .synonyms = "fail refused" }

static const struct gn_key read_keys[] = {
	OPERATION_KEYS,
	{ "value", "where the reply has the value", GN_TYPE_MAP, OPERATION(value), .inner = &value_schema,
	  .default_note = "each line of the reply is a value", .synonyms = "values found" },
};
static const struct gn_key write_keys[] = { OPERATION_KEYS, FAILED_KEY };
static const struct gn_key cas_keys[] = {
	OPERATION_KEYS,
	FAILED_KEY,
	{ "rejected", "regular expression or HTTP status of the reply which says that the key did not have the value $OLD",
	  GN_TYPE_STRING, OPERATION(rejected), .max = 4095, .multiline = true, .inner = &gn_bytes_schema,
	  .synonyms = "conflict mismatch" },
};
static const struct gn_schema read_schema = GN_SCHEMA("read", read_keys, gn_raw_operation, "{http: \"http://$TARGET/$KEY\"}");
static const struct gn_schema write_schema =
	GN_SCHEMA("a write", write_keys, gn_raw_operation, "{http: {url: \"http://$TARGET/$KEY\", body: $VALUE}}");
static const struct gn_schema cas_schema =
	GN_SCHEMA("cas", cas_keys, gn_raw_operation, "{http: \"http://$TARGET/$KEY/$OLD/$VALUE\", rejected: 412}");

static const struct gn_key final_keys[] = {
	{ "replicas", "the servers to read", GN_TYPE_REFERENCES, FINAL(replicas),
	  .default_note = "the targets of all clients of the history", .synonyms = "target targets nodes" },
	{ "timeout", "how long the replicas may take to agree", GN_TYPE_DURATION, FINAL(timeout), .min = GN_MSEC,
	  .max = TIMEOUT_MAX, .value = "10s", .synonyms = "within" },
};
static const struct gn_schema final_schema = GN_SCHEMA("final", final_keys, gn_raw_final, "{timeout: 30s}");

#define TARGET(member) .offset = offsetof(struct gn_raw_target, member)
static const struct gn_key target_keys[] = {
	{ "state", "send each request to a server that is in this state at that time", GN_TYPE_STRING, TARGET(state),
	  .max = 255, .synonyms = "role follow" },
	{ "among", "the servers, in failover order", GN_TYPE_REFERENCES, TARGET(among),
	  .default_note = "all nodes that have a state", .synonyms = "random nodes group of in" },
	{ "nearest", "the servers, which each node of the client orders by their round-trip delay", GN_TYPE_REFERENCES,
	  TARGET(nearest), .synonyms = "closest local" },
};
static const struct gn_schema target_schema = GN_SCHEMA("target", target_keys, gn_raw_target, "{state: leader}");

/* In the order of enum gn_workload_model, after GN_WORKLOAD_NONE. */
static const char *const models[] = { "register", "set", NULL };
static const struct gn_key client_keys[] = {
	{ "name", "name of the client in the results", GN_TYPE_NAME, CLIENT(name), .required = true, .synonyms = "id label" },
	{ "node", "the nodes or groups in which the client runs", GN_TYPE_REFERENCES, CLIENT(node), .required = true,
	  .synonyms = "nodes from on in" },
	{ "target", "the servers, in failover order; $TARGET is the name of the current one, and $TARGET_IP its address",
	  GN_TYPE_REFERENCES, CLIENT(target), .inner = &target_schema, .synonyms = "targets to server servers endpoints" },
	{ "spread", "the client's first node begins at the first target, its second node at the second, and so on",
	  GN_TYPE_BOOL, CLIENT(spread), .max = 1, .value = "false", .synonyms = "balance rotate" },
	{ "rate", "requests per second, in each node", GN_TYPE_DECIMAL, CLIENT(rate), .min = GN_DECIMAL_ONE / 1000,
	  .max = RATE_MAX * (uint64_t)GN_DECIMAL_ONE, .value = "10", .synonyms = "rps qps" },
	{ "every", "interval between requests, instead of a rate", GN_TYPE_DURATION, CLIENT(every), .min = GN_SEC / RATE_MAX,
	  .max = 1000 * GN_SEC, .synonyms = "interval period" },
	{ "timeout", "a request fails if it has no reply this long after its planned time", GN_TYPE_DURATION,
	  CLIENT(timeout), .min = GN_MSEC, .max = TIMEOUT_MAX, .value = "1s" },
	{ "start", "time of the first request", GN_TYPE_DURATION, CLIENT(start), .max = TIME_MAX, .value = "0s",
	  .synonyms = "at" },
	{ "until", "time from which no more requests are sent", GN_TYPE_DURATION, CLIENT(until), .min = GN_MSEC,
	  .max = TIME_MAX, .default_note = "the end of the run", .synonyms = "stop end" },
	{ "stall", "a pause of this length in the successful replies is an outage, even without errors", GN_TYPE_DURATION,
	  CLIENT(stall), .min = GN_MSEC, .max = TIME_MAX, .default_note = "chosen from the rate and the latency" },
	GN_HTTP_KEY(gn_raw_client, "send this HTTP request: a URL, or a map"),
	GN_TCP_KEY(gn_raw_client, "send a request over TCP and wait for the reply"),
	GN_UDP_KEY(gn_raw_client, "send a datagram and wait for one in reply"),
	GN_COMMAND_KEY(gn_raw_client, "run this command, which must exit with status 0"),
	{ "driver", "pass the requests to this long-lived program; see gossipnet-driver(7)", GN_TYPE_COMMAND,
	  CLIENT(exchange.driver) },
	GN_SQL_KEY(gn_raw_client, "run this SQL statement, whose variables become parameters"),
	{ "postgres", "the connection to PostgreSQL for the key sql", GN_TYPE_MAP, CLIENT(postgres),
	  .inner = &postgres_schema, .always_decoded = true, .synonyms = "postgresql pg" },
	{ "api", "the node's program sends the requests itself and reports them; see gossipnet-api(7)", GN_TYPE_BOOL,
	  CLIENT(api), .max = 1, .value = "false", .synonyms = "program socket reports" },
	GN_EXPECT_KEY(gn_raw_client, "regular expression that a successful reply matches"),
	{ "verify", "how to read back, at the end of the run, each $VALUE that the client wrote", GN_TYPE_MAP,
	  CLIENT(verify), .inner = &verify_schema, .synonyms = "durability" },
	{ "model", "the data type of a workload: register, with read, write and cas; or set, with add and read",
	  GN_TYPE_CHOICE, CLIENT(model), .choices = models, .synonyms = "workload" },
	{ "keys", "number of registers", GN_TYPE_UINT, CLIENT(keys), .min = 1, .max = 10000, .value = "50" },
	{ "history", "clients with the same history share their keys and are checked together", GN_TYPE_NAME,
	  CLIENT(history), .default_note = "the name of the model" },
	{ "read", "how to read the register or set $KEY", GN_TYPE_MAP, CLIENT(read), .inner = &read_schema },
	{ "write", "how to write $VALUE to the register $KEY", GN_TYPE_MAP, CLIENT(write), .inner = &write_schema,
	  .synonyms = "put set" },
	{ "cas", "how to write $VALUE to the register $KEY if it has the value $OLD", GN_TYPE_MAP, CLIENT(cas),
	  .inner = &cas_schema, .synonyms = "compare compare_and_set" },
	{ "add", "how to add $VALUE to the set $KEY", GN_TYPE_MAP, CLIENT(add), .inner = &write_schema,
	  .synonyms = "insert append" },
	{ "final", "how this client reads every replica at the end of the run", GN_TYPE_MAP, CLIENT(final),
	  .inner = &final_schema, .always_decoded = true, .synonyms = "replicas converge" },
};
const struct gn_schema gn_client_schema =
	GN_SCHEMA("a client", client_keys, gn_raw_client, "{name: get, node: h1, http: \"http://h2/\"}");
/* clang-format on */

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
/* clang-format on */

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
