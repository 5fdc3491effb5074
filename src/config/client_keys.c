/* SPDX-License-Identifier: MIT */
#include "config/client_keys.h"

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

#define CLIENT(member)	  .offset = offsetof(struct gn_raw_client, member)
#define VERIFY(member)	  .offset = offsetof(struct gn_raw_verify, member)
#define VALUE(member)	  .offset = offsetof(struct gn_raw_value, member)
#define OPERATION(member) .offset = offsetof(struct gn_raw_operation, member)
#define FINAL(member)	  .offset = offsetof(struct gn_raw_final, member)

#define RATE_MAX    20000 /* requests per second */
#define TIMEOUT_MAX (600 * GN_SEC)

/* Rows for a key table, in which @AT gives the offset of a member. */
#define KIND_KEY(AT, id, key, help, value) { key, help, GN_UNPACK(value), AT(exchange.of[GN_EXCHANGE_##id]) },
#define EXPECT_KEY(AT, help) \
	{ "expect", help, GN_TYPE_STRING, AT(exchange.expect), .max = 4095, .multiline = true, .inner = &gn_bytes_schema }

#define IN_CLIENT(id, key, help, verify_help, value, ...) KIND_KEY(CLIENT, id, key, help, value)
#define IN_OPERATION(id, key, help, verify_help, value, ...) KIND_KEY(OPERATION, id, key, help, value)
#define IN_VERIFY(id, key, help, verify_help, value, ...) KIND_KEY(VERIFY, id, key, verify_help, value)
#define DRIVER_IN_VERIFY(id, key, help, verify_help, ...) \
	KIND_KEY(VERIFY, id, key, verify_help, (GN_TYPE_CHOICE, .choices = driver_reads))
#define DATABASE_KEY(id, key, help, schema, others) \
	{ key, help, GN_TYPE_MAP, CLIENT(database[GN_EXCHANGE_##id]), .inner = &schema, .always_decoded = true, .synonyms = others },

#define KIND(id, key, help, verify_help, value, ...) { key, __VA_ARGS__ },
const struct gn_client_kind gn_client_kinds[] = { { .name = "" }, GN_CLIENT_KINDS(KIND, KIND) };

static const char *const driver_reads[] = { "all", "each", NULL };
static const struct gn_key verify_keys[] = {
	GN_CLIENT_KINDS(IN_VERIFY, DRIVER_IN_VERIFY)
	EXPECT_KEY(VERIFY, "regular expression that every valid reply matches, even one without the values"),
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
	GN_CLIENT_KINDS(IN_OPERATION, GN_NO_ROW) \
	EXPECT_KEY(OPERATION, "regular expression that a successful reply matches"), \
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

#define MODEL_NAME(id, name, ...) name,
static const char *const models[] = { GN_MODELS(MODEL_NAME) NULL };
static const char *const sql_levels[] = { "read-uncommitted", "read-committed", "repeatable-read", "serializable", NULL };
static const struct gn_key client_keys[] = {
	{ "name", "name of the client in the results", GN_TYPE_NAME, CLIENT(name), .required = true, .synonyms = "id label" },
	{ "node", "the nodes or groups in which the client runs", GN_TYPE_REFERENCES, CLIENT(node), .required = true,
	  .synonyms = "nodes from on in" },
	{ "target", "the servers, in failover order; $TARGET is the name of the current one, and $TARGET_IP its address",
	  GN_TYPE_REFERENCES, CLIENT(target), .inner = &target_schema, .synonyms = "targets to server servers endpoints" },
	{ "spread", "the client's first node begins at the first target, its second node at the second, and so on",
	  GN_TYPE_BOOL, CLIENT(spread), .max = 1, .value = "false", .synonyms = "balance rotate" },
	{ "audit", "also send the request to every target on new connections, and let time zero wait for an answer",
	  GN_TYPE_BOOL, CLIENT(audit), .max = 1, .default_note = "true if a check concerns the client" },
	{ "rate", "requests per second, in each node; for transactions, the default is 100", GN_TYPE_DECIMAL, CLIENT(rate), .min = GN_DECIMAL_ONE / 1000,
	  .max = RATE_MAX * (uint64_t)GN_DECIMAL_ONE, .value = "10", .synonyms = "rps qps" },
	{ "every", "interval between requests, instead of a rate", GN_TYPE_DURATION, CLIENT(every), .min = GN_SEC / RATE_MAX,
	  .max = GN_RUN_MAX, .synonyms = "interval period" },
	{ "timeout", "a request fails if it has no reply this long after its planned time", GN_TYPE_DURATION,
	  CLIENT(timeout), .min = GN_MSEC, .max = TIMEOUT_MAX, .value = "1s" },
	{ "start", "time of the first request", GN_TYPE_DURATION, CLIENT(start), .max = GN_RUN_MAX, .value = "0s",
	  .synonyms = "at" },
	{ "until", "time from which no more requests are sent", GN_TYPE_DURATION, CLIENT(until), .min = GN_MSEC,
	  .max = GN_RUN_MAX, .default_note = "the end of the run", .synonyms = "stop end" },
	{ "stall", "a pause of this length in the successful replies is an outage, even without errors", GN_TYPE_DURATION,
	  CLIENT(stall), .min = GN_MSEC, .max = GN_RUN_MAX, .default_note = "chosen from the rate and the latency" },
	GN_CLIENT_KINDS(IN_CLIENT, IN_CLIENT)
	GN_DATABASES(DATABASE_KEY)
	{ "api", "the node's program sends the requests itself and reports them; see gossipnet-api(7)", GN_TYPE_BOOL,
	  CLIENT(api), .max = 1, .value = "false", .synonyms = "program socket reports" },
	EXPECT_KEY(CLIENT, "regular expression that a successful reply matches"),
	{ "verify", "how to read back, at the end of the run, each $VALUE that the client wrote", GN_TYPE_MAP,
	  CLIENT(verify), .inner = &verify_schema, .synonyms = "durability" },
	{ "model", "the data type of a workload: register, with read, write and cas; set, with add and read; or list-append, with transactions",
	  GN_TYPE_CHOICE, CLIENT(model), .choices = models, .synonyms = "workload" },
	{ "isolation", "run transactions at this level of SQL, with PostgreSQL or a driver; implies the model list-append",
	  GN_TYPE_CHOICE, CLIENT(isolation), .choices = sql_levels, .synonyms = "isolation_level level transactions" },
	{ "keys", "number of registers; or of the lists that transactions use at a time, by default 5", GN_TYPE_UINT, CLIENT(keys), .min = 1, .max = 10000, .value = "50" },
	{ "history", "clients with the same history share their keys and are checked together", GN_TYPE_NAME,
	  CLIENT(history), .default_note = "the name of the model" },
	{ "read", "how to read the register or set $KEY", GN_TYPE_MAP, CLIENT(operation[GN_OP_READ]), .inner = &read_schema },
	{ "write", "how to write $VALUE to the register $KEY", GN_TYPE_MAP, CLIENT(operation[GN_OP_WRITE]), .inner = &write_schema,
	  .synonyms = "put set" },
	{ "cas", "how to write $VALUE to the register $KEY if it has the value $OLD", GN_TYPE_MAP, CLIENT(operation[GN_OP_CAS]),
	  .inner = &cas_schema, .synonyms = "compare compare_and_set" },
	{ "add", "how to add $VALUE to the set $KEY", GN_TYPE_MAP, CLIENT(operation[GN_OP_ADD]), .inner = &write_schema,
	  .synonyms = "insert append" },
	{ "final", "how this client reads every replica at the end of the run", GN_TYPE_MAP, CLIENT(final),
	  .inner = &final_schema, .always_decoded = true, .synonyms = "replicas converge" },
};
const struct gn_schema gn_client_schema =
	GN_SCHEMA("a client", client_keys, gn_raw_client, "{name: get, node: h1, http: \"http://h2/\"}");
/* clang-format on */
