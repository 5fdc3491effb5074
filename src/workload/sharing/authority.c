/* SPDX-License-Identifier: MIT */
/* Parses the addresses of file-sharing servers: HOST, HOST:PORT, a URL, or a list of these. */
#include <string.h>

#include "config/units.h"
#include "workload/common/app.h"
#include "workload/sharing/client.h"

/* Return the length of the host name or address at the start of @text. */
static size_t host_length(const char *text)
{
	if (*text != '[')
		return strspn(text, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789.-_");
	const size_t n = 1 + strspn(text + 1, "0123456789abcdefABCDEF:.");

	return text[n] == ']' ? n + 1 : 0;
}

bool gn_authority_parse(const char *text, struct gn_authority *ret)
{
	static const char scheme[] = "http://";
	const bool url = !strncmp(text, scheme, strlen(scheme));
	const char *start = url ? text + strlen(scheme) : text;
	uint64_t port = url ? 80 : GN_APP_PORT;
	char host[256];
	struct gn_ip ip;

	if (snprintf(host, sizeof(host), "%.*s", (int)strcspn(start, "/,"), start) >= (int)sizeof(host))
		return false;
	const bool bare_ipv6 = gn_ip_parse(host, &ip) && ip.family == AF_INET6;
	const size_t n = bare_ipv6 ? strlen(host) : host_length(host);

	if (!n || (host[n] && (host[n] != ':' || !gn_parse_u64(host + n + 1, &port))) || !port ||
	    port > UINT16_MAX)
		return false;
	host[n] = '\0';
	snprintf(ret->text, sizeof(ret->text), bare_ipv6 ? "[%s]:%u" : "%s:%u", host, (unsigned)port);
	return true;
}

int gn_authority_parse_list(const char *text, struct gn_authority ret[GN_AUTHORITIES_MAX], struct gn_err *err)
{
	const char *next = text;

	for (int n = 0; n < GN_AUTHORITIES_MAX && gn_authority_parse(next, &ret[n++]); next++) {
		next = strchr(next, ',');
		if (!next)
			return n;
	}
	return gn_fail(err, -EINVAL,
		       "invalid server \"%s\": expected HOST or HOST:PORT, or a "
		       "comma-separated list of up to %d",
		       text, GN_AUTHORITIES_MAX);
}
