/* SPDX-License-Identifier: MIT */
#include "config/client_keys.h"

#include "util/time.h"

#define CLIENT(member) .offset = offsetof(struct gn_raw_client, member)
#define VERIFY(member) .offset = offsetof(struct gn_raw_verify, member)

#define RATE_MAX    20000 /* requests per second */
#define TIMEOUT_MAX (600 * GN_SEC)
#define TIME_MAX    (7 * 24 * 3600 * GN_SEC)

/* clang-format off */
static const struct gn_key verify_keys[] = {
	GN_HTTP_KEY(gn_raw_verify, "read the values with this HTTP request: a URL, or a map"),
	GN_TCP_KEY(gn_raw_verify, "read the values with this TCP exchange"),
	GN_UDP_KEY(gn_raw_verify, "read the values with this UDP exchange"),
	GN_COMMAND_KEY(gn_raw_verify, "read the values with this command, which prints them"),
	GN_EXPECT_KEY(gn_raw_verify, "regular expression that every valid reply matches, even one without the values"),
	{ "found", "if each value is read separately: regular expression for a reply that shows the value to exist",
	  GN_TYPE_STRING, VERIFY(found), .max = 4095, .multiline = true, .default_note = "the reply contains the value" },
	{ "timeout", "give up after this long without a valid reply", GN_TYPE_DURATION, VERIFY(timeout), .min = GN_MSEC,
	  .max = TIMEOUT_MAX, .value = "10s", .synonyms = "within" },
};
static const struct gn_schema verify_schema =
	GN_SCHEMA("verify", verify_keys, gn_raw_verify, "{http: \"http://$TARGET/values\"}");

static const struct gn_key client_keys[] = {
	{ "name", "name of the client in the results", GN_TYPE_NAME, CLIENT(name), .required = true, .synonyms = "id label" },
	{ "node", "the nodes or groups in which the client runs", GN_TYPE_REFERENCES, CLIENT(node), .required = true,
	  .synonyms = "nodes from on in" },
	{ "target", "the servers, in failover order; $TARGET is the name of the current one, and $TARGET_IP its address",
	  GN_TYPE_REFERENCES, CLIENT(target), .synonyms = "targets to server servers endpoints" },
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
	{ "api", "the node's program sends the requests itself and reports them; see gossipnet-api(7)", GN_TYPE_BOOL,
	  CLIENT(api), .max = 1, .value = "false", .synonyms = "program socket reports" },
	GN_EXPECT_KEY(gn_raw_client, "regular expression that a successful reply matches"),
	{ "verify", "how to read back, at the end of the run, each $VALUE that the client wrote", GN_TYPE_MAP,
	  CLIENT(verify), .inner = &verify_schema, .synonyms = "read durability" },
};
const struct gn_schema gn_client_schema =
	GN_SCHEMA("a client", client_keys, gn_raw_client, "{name: get, node: h1, http: \"http://h2/\"}");
/* clang-format on */
