/* SPDX-License-Identifier: MIT */
#include "live/visitor.h"

#include <arpa/inet.h>
#include <string.h>
#include <strings.h>
#include <sys/random.h>
#include <sys/socket.h>

int gn_visitors_init(struct gn_visitors *v, const struct gn_listening *at, struct gn_err *err)
{
	uint8_t random[GN_TOKEN];

	const char *sudo = getenv("SUDO_UID");

	v->at = at;
	v->person = geteuid() || !sudo ? geteuid() : (uid_t)strtoul(sudo, NULL, 10);
	if (getrandom(random, sizeof(random), 0) != sizeof(random))
		return gn_fail(err, -errno, "no random numbers: %m");
	for (int i = 0; i < GN_TOKEN; i++) {
		v->token[i] = "0123456789abcdef"[random[i] & 15];
		v->once[i] = "0123456789abcdef"[random[i] >> 4];
	}
	return 0;
}

/* Does @path begin with it? How long that takes does not tell how much of it is right. */
static bool has(const char *path, const char *token)
{
	unsigned wrong = 0;

	if (!*token || strlen(path) <= GN_TOKEN || (path[GN_TOKEN + 1] && path[GN_TOKEN + 1] != '/'))
		return false;
	for (int i = 0; i < GN_TOKEN; i++)
		wrong |= (unsigned)(path[i + 1] ^ token[i]);
	return !wrong;
}

/* Is it a process of the person's that asks? Everybody on this machine can read what the browser was called
 * with, and may be faster. */
static bool is_persons(const struct gn_visitors *v, struct MHD_Connection *c)
{
	const struct sockaddr_in *from =
		(const void *)gn_mhd.MHD_get_connection_info(c, MHD_CONNECTION_INFO_CLIENT_ADDRESS)
			->client_addr;
	FILE *f = from->sin_family == AF_INET ? fopen("/proc/net/tcp", "re") : NULL;
	char line[256], end[16], its[16];
	bool found = false;
	unsigned uid;

	snprintf(its, sizeof(its), "%08X:%04X", from->sin_addr.s_addr, ntohs(from->sin_port));
	while (f && !found && fgets(line, sizeof(line), f))
		found = sscanf(line, "%*s %15s %*s %*s %*s %*s %*s %u", end, &uid) == 2 &&
			!strcmp(end, its) && uid == v->person;
	if (f)
		fclose(f);
	return found || from->sin_family != AF_INET;
}

/* A name that leads here only because somebody else's name server says so is not ours. */
static bool is_ours(const struct gn_visitors *v, struct MHD_Connection *c, const char *host)
{
	const int fd = gn_mhd.MHD_get_connection_info(c, MHD_CONNECTION_INFO_CONNECTION_FD)->connect_fd;
	struct sockaddr_storage a;
	socklen_t size = sizeof(a);
	const char *port = strrchr(host, ':');
	const size_t n = port && !strchr(port, ']') ? (size_t)(port - host) : strlen(host);
	char here[64];

	if (getsockname(fd, (struct sockaddr *)&a, &size) < 0)
		return false;
	gn_address_text((struct sockaddr *)&a, here, sizeof(here));
	const char *const names[] = { here, v->at->loopback ? "localhost" : here, v->at->host };

	for (size_t i = 0; i < GN_ARRAY_LEN(names); i++)
		if (n == strlen(names[i]) && !strncasecmp(host, names[i], n))
			return true;
	return false;
}

static const char *head(struct MHD_Connection *c, const char *key)
{
	return gn_mhd.MHD_lookup_connection_value(c, MHD_HEADER_KIND, key);
}

/* A link to us, on another page, may be followed: that shows the page to the person alone. */
static bool is_from_elsewhere(struct MHD_Connection *c, const char *method, const char *host)
{
	const char *origin = head(c, "Origin"), *site = head(c, "Sec-Fetch-Site"),
		   *to = head(c, "Sec-Fetch-Dest");
	const bool follows = !strcmp(method, "GET") && to && !strcmp(to, "document");

	if (origin && (strncmp(origin, "http://", 7) || strcasecmp(origin + 7, host)))
		return true;
	return site && !gn_has_word("same-origin none", site) && !follows;
}

const char *gn_visitor_refused(const struct gn_visitors *v, struct MHD_Connection *c, const char *method,
			       const char *path)
{
	const char *host = head(c, "Host");

	if (!host || !is_ours(v, c, host))
		return "this server is not known by that name";
	if (is_from_elsewhere(c, method, host))
		return "pages of other sites may not ask";
	if (!has(path, v->token) && !(has(path, v->once) && is_persons(v, c)))
		return "only the address that gossipnet has printed, with its token, leads anywhere";
	return NULL;
}

bool gn_visitor_comes_once(struct gn_visitors *v, const char *path)
{
	const bool comes = has(path, v->once);

	if (comes)
		*v->once = '\0';
	return comes;
}

const char *gn_visitor_path(const char *path)
{
	return path[GN_TOKEN + 1] ? path + GN_TOKEN + 2 : NULL;
}
