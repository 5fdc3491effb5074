/* SPDX-License-Identifier: MIT */
/*
 * A fast server that misbehaves at known times, for testing clients.
 *
 *	stalling_server PORT [stall:FROM:LENGTH | refuse:FROM:LENGTH | forget:FROM:LENGTH]...
 *	stalling_server PORT hang
 *
 * Times are in milliseconds since the first request, and the periods must be in order. During `stall`, the
 * server reads nothing. During `refuse`, its sockets are closed. During `forget`, it acknowledges writes
 * without storing them, and prints "forgot VALUE". It prints "stall begins NS" and "stall ends NS", with the
 * true times, for each period. It listens on IPv4, or on IPv6 if the variable ONLY_IPV6 is set.
 * With the variable FORGETFUL, it forgets every seventh write. With `hang`, it listens but never reads.
 * A period that begins late still has its full length.
 *
 * It serves lines over TCP and UDP, and HTTP on the same TCP port, where "GET /put/x" and "POST /put" with
 * the body x stand for the line "put x":
 *
 *	put VALUE	ok
 *	get VALUE	the value; or "none", with the status 404
 *	all		each value on a line, then "end"
 *	half		like `all`, but the connection closes after half of the reply
 *	echo TEXT	the text
 *	connections	the number of connections accepted so far
 *	drop		ok on a new connection; a reused one is closed, and the server prints "dropped"
 *	close		ok; over HTTP, it tells the client to close the connection
 *	request		only over HTTP: the request itself
 *	anything else	"error", with the status 500
 */
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <signal.h>
#include <string.h>
#include <sys/resource.h>

#include "util/buffer.h"
#include "util/loop.h"
#include "util/save.h"

enum { CONNECTIONS_MAX = 65536, REQUEST_MAX = 2048 };

struct connection {
	struct gn_descriptor d;
	size_t n, served;
	char in[REQUEST_MAX];
};

static struct gn_event_loop loop;
static struct gn_descriptor listener, datagrams;
static struct connection *connections[CONNECTIONS_MAX];
static struct gn_buffer values;
static unsigned accepted, writes;
static gn_time first_request;
static bool forgetting;

struct reply {
	int status; /* 0: close the connection instead */
	const char *text, *end;
	size_t n;
	bool half;
};

static struct reply answer(const char *request, bool reused)
{
	static char line[REQUEST_MAX + 1];
	const char *argument = request + strcspn(request, " ");
	size_t n = (size_t)snprintf(line, sizeof(line), "%s\n", argument + (*argument == ' '));

	if (!first_request)
		first_request = gn_now();
	if (!strncmp(request, "put ", 4)) {
		if (forgetting || (getenv("FORGETFUL") && ++writes % 7 == 0))
			printf("forgot %s", line);
		else
			gn_buffer_add(&values, line, n, SIZE_MAX);
		return (struct reply){ 200, "", "ok\n", 0, false };
	}
	if (!strncmp(request, "get ", 4) && !(values.n && memmem(values.text, values.n, line, n)))
		return (struct reply){ 404, "", "none\n", 0, false };
	if (!strcmp(request, "all") || !strcmp(request, "half"))
		return (struct reply){ 200, values.text, "end\n", values.n, *request == 'h' };
	if ((!strcmp(request, "drop") && !reused) || !strcmp(request, "close"))
		return (struct reply){ 200, "", "ok\n", 0, false };
	if (!strcmp(request, "drop")) {
		puts("dropped");
		return (struct reply){ .status = 0 };
	}
	if (!strcmp(request, "connections"))
		n = (size_t)sprintf(line, "%u\n", accepted);
	else if (strncmp(request, "get ", 4) && strncmp(request, "echo ", 5))
		return (struct reply){ 500, "", "error\n", 0, false };
	return (struct reply){ 200, line, "", n, false };
}

/* Return false if the connection must be closed. */
static bool send_reply(int fd, struct reply r, bool http, bool is_last)
{
	GN_CLEANUP(gn_buffer_done) struct gn_buffer out = { 0 };
	char head[80];

	if (!r.status)
		return false;
	snprintf(head, sizeof(head), "HTTP/1.1 %d X\r\nContent-Length: %zu\r\n%s\r\n", r.status,
		 r.n + strlen(r.end), is_last ? "Connection: close\r\n" : "");
	gn_buffer_add(&out, head, http ? strlen(head) : 0, SIZE_MAX);
	gn_buffer_add(&out, r.text, r.half ? r.n / 2 : r.n, SIZE_MAX);
	gn_buffer_add(&out, r.end, r.half ? 0 : strlen(r.end), SIZE_MAX);
	return gn_write_all(fd, out.text, out.n) == 0 && !r.half;
}

/* Turn the complete request at @in into a line in @ret. Return its length in @in, or 0 if it is incomplete.
 */
static size_t parse(const char *in, bool http, char ret[REQUEST_MAX])
{
	const char *end = strstr(in, http ? "\r\n\r\n" : "\n");

	if (!end)
		return 0;
	if (!http) {
		snprintf(ret, REQUEST_MAX, "%.*s", (int)strcspn(in, "\r\n"), in);
		return (size_t)(end + 1 - in);
	}
	const char *field = strcasestr(in, "Content-Length:"), *path = strchr(in, '/') + 1;
	const size_t length = field && field < end ? strtoul(field + 15, NULL, 10) : 0;

	if (strlen(end + 4) < length)
		return 0;
	snprintf(ret, REQUEST_MAX, "%.*s%s%.*s", (int)strcspn(path, " "), path, length ? " " : "",
		 (int)length, end + 4);
	if (!strcmp(ret, "request"))
		snprintf(ret, REQUEST_MAX, "echo %.1000s", in);
	else if (strchr(ret, '/'))
		*strchr(ret, '/') = ' ';
	return (size_t)(end + 4 - in) + length;
}

static void close_socket(struct gn_descriptor *d)
{
	gn_descriptor_watch(&loop, d, 0);
	close(d->fd);
	free(gn_steal_ptr(&connections[d->fd]));
}

static void on_request(struct gn_descriptor *d)
{
	struct connection *c = d->context;
	const ssize_t got = read(d->fd, c->in + c->n, sizeof(c->in) - 1 - c->n);
	char request[REQUEST_MAX];
	bool open = got > 0;

	c->n += open ? (size_t)got : 0;
	c->in[c->n] = '\0';
	const bool http = strstr(c->in, " /") && *c->in >= 'A' && *c->in <= 'Z';

	for (size_t n; open && (n = parse(c->in, http, request));) {
		open = send_reply(d->fd, answer(request, c->served++), http, !strcmp(request, "close"));
		c->n -= n;
		memmove(c->in, c->in + n, c->n + 1);
	}
	if (!open)
		close_socket(d);
}

static void on_connection(struct gn_descriptor *d)
{
	for (int fd; (fd = accept(d->fd, NULL, NULL)) >= 0; accepted++) {
		struct connection *c = connections[fd] = calloc(1, sizeof(*c));

		setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &(int){ 1 }, sizeof(int));
		c->d = (struct gn_descriptor){ .fd = fd, .on_ready = on_request, .context = c };
		gn_descriptor_watch(&loop, &c->d, EPOLLIN);
	}
}

static void on_datagram(struct gn_descriptor *d)
{
	struct sockaddr_storage from;
	socklen_t size = sizeof(from);
	char request[REQUEST_MAX] = "", text[65000];

	if (recvfrom(d->fd, request, sizeof(request) - 1, 0, (struct sockaddr *)&from, &size) < 0)
		return;
	request[strcspn(request, "\r\n")] = '\0';
	const struct reply r = answer(request, false);

	snprintf(text, sizeof(text), "%.*s%s", (int)r.n, r.n ? r.text : "", r.end);
	sendto(d->fd, text, strlen(text), 0, (struct sockaddr *)&from, size);
}

static void open_socket(struct gn_descriptor *d, int type, int port)
{
	/* The wildcard addresses of both families have the same layout. */
	const struct sockaddr_in6 here = { .sin6_family = getenv("ONLY_IPV6") ? AF_INET6 : AF_INET,
					   .sin6_port = htons((uint16_t)port) };

	*d = (struct gn_descriptor){ .fd = socket(here.sin6_family, type | SOCK_NONBLOCK, 0),
				     .on_ready = type == SOCK_STREAM ? on_connection : on_datagram };
	setsockopt(d->fd, SOL_SOCKET, SO_REUSEADDR, &(int){ 1 }, sizeof(int));
	setsockopt(d->fd, IPPROTO_IPV6, IPV6_V6ONLY, &(int){ 1 }, sizeof(int));
	if (bind(d->fd, (const struct sockaddr *)&here, sizeof(here)) ||
	    (type == SOCK_STREAM && listen(d->fd, CONNECTIONS_MAX)) ||
	    gn_descriptor_watch(&loop, d, EPOLLIN)) {
		perror("stalling_server");
		exit(1);
	}
}

static void open_sockets(int port)
{
	open_socket(&datagrams, SOCK_DGRAM, port);
	open_socket(&listener, SOCK_STREAM, port);
}

static void close_sockets(void)
{
	close_socket(&listener);
	close_socket(&datagrams);
	for (int fd = 0; fd < CONNECTIONS_MAX; fd++)
		if (connections[fd])
			close_socket(&connections[fd]->d);
}

static void serve_until(gn_time end)
{
	while (gn_now() < end)
		gn_event_loop_run_once(&loop, end);
}

static void misbehave(const char *how, gn_time end, int port)
{
	const struct timespec wake = gn_timespec(end);
	const bool refuses = !strcmp(how, "refuse");

	printf("%s begins %llu\n", how, (unsigned long long)(gn_now() - first_request));
	forgetting = !strcmp(how, "forget");
	if (refuses)
		close_sockets();
	if (forgetting)
		serve_until(end);
	else
		clock_nanosleep(CLOCK_MONOTONIC, TIMER_ABSTIME, &wake, NULL);
	if (refuses)
		open_sockets(port);
	forgetting = false;
	printf("%s ends %llu\n", how, (unsigned long long)(gn_now() - first_request));
}

int main(int argc, char **argv)
{
	struct rlimit files;

	if (argc < 2 || gn_event_loop_open(&loop, NULL) || getrlimit(RLIMIT_NOFILE, &files))
		return 2;
	files.rlim_cur = GN_MIN(files.rlim_max, (rlim_t)CONNECTIONS_MAX);
	setrlimit(RLIMIT_NOFILE, &files);
	setvbuf(stdout, NULL, _IOLBF, 0);
	signal(SIGPIPE, SIG_IGN);
	open_sockets(atoi(argv[1]));
	while (argc == 3 && !strcmp(argv[2], "hang"))
		pause();
	while (!first_request)
		gn_event_loop_run_once(&loop, GN_NEVER);
	for (int i = 2; i < argc; i++) {
		unsigned from, length;
		char how[8];

		if (sscanf(argv[i], "%7[a-z]:%u:%u", how, &from, &length) != 3 ||
		    !gn_has_word("stall refuse forget", how))
			return 2;
		serve_until(first_request + from * GN_MSEC);
		misbehave(how, gn_now() + length * GN_MSEC, atoi(argv[1]));
	}
	serve_until(GN_NEVER);
}
