/* SPDX-License-Identifier: MIT */
#include "ui/web_server/http.h"

#include <arpa/inet.h>
#include <netdb.h>
#include <string.h>
#include <sys/random.h>
#include <sys/resource.h>
#include <sys/socket.h>

#include "util/privileges.h"

/* Format the IP address of a socket for a URL: IPv6 in brackets, and an IPv4-mapped address as IPv4. */
static void address_text(const struct sockaddr *a, char *out, size_t size)
{
	const struct sockaddr_in6 *six = (const void *)a;
	char text[INET6_ADDRSTRLEN];

	if (a->sa_family == AF_INET)
		inet_ntop(AF_INET, &((const struct sockaddr_in *)(const void *)a)->sin_addr, text,
			  sizeof(text));
	else if (IN6_IS_ADDR_V4MAPPED(&six->sin6_addr))
		inet_ntop(AF_INET, six->sin6_addr.s6_addr + 12, text, sizeof(text));
	else
		inet_ntop(AF_INET6, &six->sin6_addr, text, sizeof(text));
	snprintf(out, size, strchr(text, ':') ? "[%s]" : "%s", text);
}

/* Split @where, which is HOST, HOST:PORT, [IPV6], [IPV6]:PORT or a bare IPv6 address. *@ret_port is "" if
 * there is no port. Return: false if the syntax is invalid. */
static bool split(const char *where, char host[256], const char **ret_port)
{
	const bool brackets = *where == '[';
	const char *end = strchr(where, brackets ? ']' : ':');

	if (brackets && (!end || (end[1] && end[1] != ':')))
		return false;
	if (!brackets && end && strchr(end + 1, ':'))
		end = NULL;
	*ret_port = end && end[brackets] ? end + brackets + 1 : "";
	snprintf(host, 256, "%.*s", (int)(end ? end - where - brackets : 255), where + brackets);
	return true;
}

/* Return: the port, 0 if @text is empty, or -EINVAL. */
static int parse_port(const char *where, const char *text, struct gn_err *err)
{
	char *end;
	const long port = strtol(text, &end, 10);

	if (*text && (*end || port < 1 || port > 65535))
		return gn_fail(err, -EINVAL, "--listen %s: expected a port from 1 to 65535, found \"%s\"",
			       where, text);
	return (int)port;
}

static bool is_loopback(const struct sockaddr *a)
{
	if (a->sa_family == AF_INET)
		return ntohl(((const struct sockaddr_in *)(const void *)a)->sin_addr.s_addr) >> 24 == 127;
	return IN6_IS_ADDR_LOOPBACK(&((const struct sockaddr_in6 *)(const void *)a)->sin6_addr);
}

/* Return: a listening socket, or -errno. */
static int listen_at(struct addrinfo *a, int port)
{
	GN_CLEANUP(gn_close_p) int fd = socket(a->ai_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
	const int on = 1;

	/* The port has the same offset in sockaddr_in and sockaddr_in6. */
	((struct sockaddr_in *)(void *)a->ai_addr)->sin_port = htons((uint16_t)port);
	if (fd < 0 || setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof(on)) < 0 ||
	    bind(fd, a->ai_addr, a->ai_addrlen) < 0 || listen(fd, SOMAXCONN) < 0)
		return -errno;
	return gn_steal_fd(&fd);
}

static bool is_any(const struct sockaddr *a)
{
	if (a->sa_family == AF_INET)
		return !((const struct sockaddr_in *)(const void *)a)->sin_addr.s_addr;
	return IN6_IS_ADDR_UNSPECIFIED(&((const struct sockaddr_in6 *)(const void *)a)->sin6_addr);
}

/*
 * Open a listening TCP socket on @where, which is HOST[:PORT] or [IPV6]:PORT; NULL means 127.0.0.1. If no
 * port is given, use the first free port from GN_LISTEN_PORT up. The caller owns @ret->fd. Return: 0;
 * -EINVAL for an invalid address; -EADDRINUSE; or another negative errno.
 */
static int open_listener(const char *where, struct gn_listener *ret, struct gn_err *err)
{
	const struct addrinfo hints = { .ai_socktype = SOCK_STREAM, .ai_flags = AI_PASSIVE };
	const char *text;
	char address[64];
	struct addrinfo *found;
	int fd = -EADDRINUSE;

	if (!split(where ? where : "127.0.0.1", ret->host, &text))
		return gn_fail(err, -EINVAL, "--listen %s: expected [IPV6] or [IPV6]:PORT", where);
	int port = parse_port(where, text, err);

	if (port < 0)
		return port;
	const int code = getaddrinfo(ret->host, NULL, &hints, &found);

	if (code)
		return gn_fail(err, -EINVAL, "--listen %s: %s", where, gai_strerror(code));
	const int first = port ? port : GN_LISTEN_PORT, last = port ? port : first + GN_LISTEN_PORTS - 1;

	for (port = first; port <= last && fd == -EADDRINUSE; port++)
		fd = listen_at(found, port);
	address_text(found->ai_addr, address, sizeof(address));
	ret->loopback = is_loopback(found->ai_addr);
	const bool any = is_any(found->ai_addr) && gethostname(ret->host, sizeof(ret->host)) == 0;

	freeaddrinfo(found);
	if (fd < 0)
		return gn_fail(err, fd, "cannot listen on %s:%d: %s", address, first, strerror(-fd));
	ret->fd = fd;
	snprintf(ret->name, sizeof(ret->name), "%s:%d", any ? ret->host : address, port - 1);
	return 0;
}

static int generate_tokens(struct gn_web_access *a, const struct gn_listener *listener, struct gn_err *err)
{
	uint8_t random[GN_TOKEN_DIGITS];

	a->listener = listener;
	a->user = geteuid() ? geteuid() : gn_sudo_uid();
	if (getrandom(random, sizeof(random), 0) != sizeof(random))
		return gn_fail(err, -errno, "cannot generate an access token: %m");
	for (int i = 0; i < GN_TOKEN_DIGITS; i++) {
		a->token[i] = "0123456789abcdef"[random[i] & 15];
		a->one_time_token[i] = "0123456789abcdef"[random[i] >> 4];
	}
	return 0;
}

/* Test in constant time whether the first component of @path is @token. */
static bool has_token(const char *path, const char *token)
{
	unsigned difference = 0;

	if (!*token || strlen(path) <= GN_TOKEN_DIGITS ||
	    (path[GN_TOKEN_DIGITS + 1] && path[GN_TOKEN_DIGITS + 1] != '/'))
		return false;
	for (int i = 0; i < GN_TOKEN_DIGITS; i++)
		difference |= (unsigned)(path[i + 1] ^ token[i]);
	return !difference;
}

/* Test whether the client's socket belongs to @a->user. Any local user can read the one-time token from the
 * browser's command line and race the browser. Only IPv4 clients are checked. */
static bool is_from_user(const struct gn_web_access *a, const struct gn_http_request *r)
{
	const struct sockaddr_in *from = (const void *)r->peer;
	GN_CLEANUP(gn_fclose_p) FILE *f = from->sin_family == AF_INET ? fopen("/proc/net/tcp", "re") : NULL;
	char line[256], local[16], client[16];
	unsigned uid;

	snprintf(client, sizeof(client), "%08X:%04X", from->sin_addr.s_addr, ntohs(from->sin_port));
	while (f && fgets(line, sizeof(line), f))
		if (sscanf(line, "%*s %15s %*s %*s %*s %*s %*s %u", local, &uid) == 2 &&
		    !strcmp(local, client) && uid == a->user)
			return true;
	return from->sin_family != AF_INET;
}

/* Test whether the Host header names this server, as a defense against DNS rebinding. */
static bool is_own_host(const struct gn_listener *listener, int fd, const char *host)
{
	struct sockaddr_storage address;
	socklen_t size = sizeof(address);
	const char *port = strrchr(host, ':');
	const size_t n = port && !strchr(port, ']') ? (size_t)(port - host) : strlen(host);
	char local[64];

	if (getsockname(fd, (struct sockaddr *)&address, &size) < 0)
		return false;
	address_text((struct sockaddr *)&address, local, sizeof(local));
	const char *const names[] = { local, listener->loopback ? "localhost" : local, listener->host };

	for (size_t i = 0; i < GN_ARRAY_LEN(names); i++)
		if (n == strlen(names[i]) && !strncasecmp(host, names[i], n))
			return true;
	return false;
}

/* Following a link from another site is allowed, because only the user sees the response. */
static bool is_cross_site(const struct gn_http_request *r, const char *host)
{
	const char *origin = gn_http_header(r, "Origin"), *site = gn_http_header(r, "Sec-Fetch-Site");
	const char *destination = gn_http_header(r, "Sec-Fetch-Dest");
	const bool navigation = !strcmp(r->method, "GET") && destination && !strcmp(destination, "document");

	if (origin && (strncmp(origin, "http://", 7) || strcasecmp(origin + 7, host)))
		return true;
	return site && !gn_has_word("same-origin none", site) && !navigation;
}

/* Return NULL if the HTTP request @r is authorized, otherwise the reason for denying it. */
static const char *reason_to_deny(const struct gn_web_access *a, const struct gn_http_request *r)
{
	const char *host = gn_http_header(r, "Host");

	if (!host || !is_own_host(a->listener, r->fd, host))
		return "the Host header does not name this server";
	if (is_cross_site(r, host))
		return "cross-site requests are not allowed";
	if (!has_token(r->path, a->token) && !(has_token(r->path, a->one_time_token) && is_from_user(a, r)))
		return "missing or invalid access token; use the URL that gossipnet printed";
	return NULL;
}

/* If the request path @path starts with the one-time token, invalidate the token and return true. */
static bool redeem_one_time_token(struct gn_web_access *a, const char *path)
{
	const bool matches = has_token(path, a->one_time_token);

	if (matches)
		*a->one_time_token = '\0';
	return matches;
}

/* Return the part of an authorized request's @path after "/TOKEN/", or NULL if no slash follows the token. */
static const char *path_after_token(const char *path)
{
	return path[GN_TOKEN_DIGITS + 1] ? path + GN_TOKEN_DIGITS + 2 : NULL;
}

enum { MAX_CONNECTIONS = 2000, MAX_BODY = 64 * 1024 };

/* Respond with the security headers and the header @name. Takes ownership of @text. */
static void respond(struct gn_http_request *r, unsigned status, const char *name, const char *value,
		    char *text, size_t size)
{
	/* A <meta> element of the HTML report has the rest of the content security policy. */
	const char *const headers[] = { "Cache-Control",
					"no-store",
					"Referrer-Policy",
					"no-referrer",
					"X-Content-Type-Options",
					"nosniff",
					"Cross-Origin-Resource-Policy",
					"same-origin",
					"Content-Security-Policy",
					"frame-ancestors 'none'",
					name,
					value,
					NULL };

	gn_http_respond(r, &(struct gn_http_response){ status, headers, text, .size = size });
}

/* Respond with an error message. Return: false. */
static bool reject(struct gn_http_request *r, unsigned status, const char *reason)
{
	char *text = gn_format("%s\n", reason);

	respond(r, status, "Content-Type", "text/plain", text, strlen(text));
	return false;
}

static bool on_headers(void *context, struct gn_http_request *r)
{
	const struct gn_web *w = context;
	const char *length = gn_http_header(r, "Content-Length"), *denial = reason_to_deny(&w->access, r);

	if (denial)
		return reject(r, 403, denial);
	if (strcmp(r->method, "GET") && strcmp(r->method, "HEAD") && strcmp(r->method, "POST"))
		return reject(r, 405, "method not allowed; use GET, HEAD or POST");
	if (length && strtoull(length, NULL, 10) > MAX_BODY)
		return reject(r, 413, "the request body is larger than 64 KiB");
	r->max_body = MAX_BODY;
	return true;
}

static void on_request(void *context, struct gn_http_request *r)
{
	struct gn_web *w = context;
	struct gn_web_response response = { .status = 200, .type = "application/json" };
	char home[GN_TOKEN_DIGITS + 3];
	struct gn_string body;

	if (redeem_one_time_token(&w->access, r->path) || !path_after_token(r->path)) {
		/* The redirect names no host, because a client behind a tunnel uses another one. */
		snprintf(home, sizeof(home), "/%s/", w->access.token);
		respond(r, 303, "Location", home, NULL, 0);
		return;
	}
	if (!gn_buffer_add(&r->body, "", 1, SIZE_MAX))
		return;
	const struct gn_web_request request = {
		.post = !strcmp(r->method, "POST"),
		.path = path_after_token(r->path),
		.after = gn_http_parameter(r, "after"),
		.body = r->body.text,
	};

	response.f = gn_string_begin(&body);
	w->handler(w->context, &request, &response);
	gn_string_finish(&body);
	respond(r, response.status, "Content-Type", response.type, body.text, body.n);
}

/* Each connection needs a file descriptor. */
static void raise_fd_limit(void)
{
	struct rlimit l;

	if (getrlimit(RLIMIT_NOFILE, &l) == 0 && l.rlim_cur < MAX_CONNECTIONS + 100) {
		l.rlim_cur = GN_MIN(l.rlim_max, (rlim_t)MAX_CONNECTIONS + 100);
		setrlimit(RLIMIT_NOFILE, &l);
	}
}

int gn_web_open(struct gn_web *w, const char *address, struct gn_err *err)
{
	int r = open_listener(address, &w->listener, err);

	if (r < 0)
		return r;
	raise_fd_limit();
	w->server = (struct gn_http_server){
		.max_connections = MAX_CONNECTIONS,
		.idle_timeout = 10,
		.connection_memory = 16 * 1024,
		.close_on_large_body = true,
		.on_headers = on_headers,
		.on_request = on_request,
		.context = w,
	};
	r = generate_tokens(&w->access, &w->listener, err);
	if (r == 0)
		r = gn_http_server_start(&w->server, w->listener.fd, w->listener.name, err);
	if (r < 0)
		close(w->listener.fd);
	return r;
}
