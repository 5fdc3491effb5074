/* SPDX-License-Identifier: MIT */
#include "config/exchange_keys.h"

#define HTTP(member)   .offset = offsetof(struct gn_raw_http, member)
#define SOCKET(member) .offset = offsetof(struct gn_raw_socket, member)

enum { TEXT_MAX = 1 << 20, DATAGRAM_MAX = 65000 };

/* clang-format off */
static const struct gn_key http_keys[] = {
	{ "url", "URL of the request, with the scheme http or https", GN_TYPE_STRING, HTTP(url), .max = 4095,
	  .required = true, .synonyms = "uri path" },
	{ "method", "method of the request", GN_TYPE_STRING, HTTP(method), .max = 31,
	  .default_note = "POST with a body, otherwise GET" },
	{ "headers", "additional header fields of the request", GN_TYPE_STRING_MAP, HTTP(headers), .synonyms = "header" },
	{ "body", "body of the request", GN_TYPE_STRING, HTTP(body), .max = TEXT_MAX, .multiline = true,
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
	{ "send", "text to send", GN_TYPE_STRING, SOCKET(send), .max = TEXT_MAX, .multiline = true,
	  .default_note = "nothing; each request opens a connection", .synonyms = "body data" },
	{ "end", "regular expression that matches once any reply is complete; or resp, for the protocol of Redis",
	  GN_TYPE_STRING, SOCKET(end), .max = 4095, .multiline = true,
	  .default_note = "the reply is complete when expect matches, or else at a line break" },
};
const struct gn_schema gn_tcp_schema =
	GN_SCHEMA("a TCP exchange", tcp_keys, gn_raw_socket, "{port: 6379, send: \"PING\\r\\n\"}");

static const struct gn_key udp_keys[] = {
	ADDRESS_KEYS,
	{ "send", "text of the datagram", GN_TYPE_STRING, SOCKET(send), .max = DATAGRAM_MAX, .multiline = true,
	  .required = true, .synonyms = "body data" },
};
const struct gn_schema gn_udp_schema = GN_SCHEMA("a UDP exchange", udp_keys, gn_raw_socket, "{port: 7, send: hello}");
/* clang-format on */
