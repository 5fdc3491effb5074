/* SPDX-License-Identifier: MIT */
/* Parses the URL of an HTTP exchange. */
#include <string.h>

#include "config/units.h"
#include "topo/exchange.h"
#include "util/printable.h"

static bool is_port(const char *text)
{
	uint64_t port;

	return strchr(text, '$') || (gn_parse_u64(text, &port) && port && port <= UINT16_MAX);
}

const char *gn_url_parse(const char *url, char ret[GN_URL_HOST_SIZE])
{
	char authority[256];

	if (strncmp(url, "http://", strlen("http://")) && strncmp(url, "https://", strlen("https://")))
		return "it must begin with http:// or https://";
	if (strchr(url, ' ') || gn_has_control(url))
		return "it contains white space; write %20 for a space";
	url = strchr(url, '/') + 2;
	if (snprintf(authority, sizeof(authority), "%.*s", (int)strcspn(url, "/?#"), url) >= 256)
		return "its host is too long";
	const char *at = strrchr(authority, '@'), *host = at ? at + 1 : authority;
	const bool bracket = *host == '[';
	const size_t n = strcspn(host += bracket, bracket ? "]" : ":");

	if (!n || (bracket && !host[n]))
		return "it has no valid host";
	const char *port = host + n + bracket;

	if (*port && (*port != ':' || !is_port(port + 1)))
		return "its port must be a number from 1 to 65535";
	snprintf(ret, GN_URL_HOST_SIZE, "%.*s", (int)n, host);
	return NULL;
}
