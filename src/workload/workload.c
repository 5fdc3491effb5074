/* SPDX-License-Identifier: MIT */
#include "workload/workload.h"

#include <arpa/inet.h>
#include <netdb.h>
#include <poll.h>
#include <signal.h>
#include <stdarg.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <sys/un.h>

#include "config/diagnostics.h"
#include "config/scalar.h"
#include "config/units.h"
#include "util/log.h"
#include "util/printable.h"

/* ---- command line ---- */

#define FIELD(name) offsetof(struct gn_app_options, name)

enum {
	PORT = 1 << 0,
	INTERVAL = 1 << 1,
	TIMEOUT = 1 << 2,
	SIZE = 1 << 3,
	RATE = 1 << 4,
	BURST = 1 << 5,
	LOAD = 1 << 6,
	DURATION = 1 << 7,
	ANY_SIZE = 1 << 8,
	ADDRESS = 1 << 9,
	SENDERS = 1 << 10,
	NAME = 1 << 11,
	DIRECTORY = 1 << 12,
	TO = 1 << 13,
	/* Positional arguments. They precede the KEY=VALUE options, in this order. */
	TRANSPORT = 1 << 20,
	SERVER = 1 << 21,
	HASH = 1 << 22,
};

static const struct app {
	const char *name, *help;
	gn_app *run;
	unsigned accepted;
	const char *defaults[3]; /* overrides of the common defaults */
} apps[] = {
	{ "echo", "run a UDP and TCP echo server", gn_app_echo, .accepted = PORT | DURATION },
	{ "reader", "send periodic requests to an echo server over TCP", gn_app_reader,
	  .accepted = SERVER | PORT | INTERVAL | TIMEOUT | SIZE | DURATION },
	{ "caller", "send UDP requests to echo servers at random times", gn_app_caller,
	  .accepted = SERVER | PORT | INTERVAL | TIMEOUT | SIZE | DURATION },
	{ "stream", "send datagrams at a constant rate, singly or in bursts", gn_app_stream,
	  .accepted = SERVER | PORT | SIZE | RATE | BURST | DURATION },
	{ "sink", "receive the datagrams of streams and count losses", gn_app_sink,
	  .accepted = PORT | DURATION },
	{ "cpu", "use a fraction of a CPU", gn_app_cpu, .accepted = LOAD | DURATION },
	{ "send", "send a given number of bytes, then exit", gn_app_send,
	  .accepted = TRANSPORT | SERVER | PORT | TIMEOUT | ANY_SIZE, .defaults = { "timeout=5s" } },
	{ "listen", "print the sender and the size of each transfer", gn_app_listen,
	  .accepted = TRANSPORT | PORT | ADDRESS | SENDERS | DURATION, .defaults = { "senders=all" } },
	{ "supernode", "index the files of nodes and query other supernodes", gn_app_supernode,
	  .accepted = PORT | ADDRESS | NAME | INTERVAL | TIMEOUT | DURATION,
	  .defaults = { "interval=5s", "timeout=2s" } },
	{ "node", "share the files of a directory through a supernode", gn_app_node,
	  .accepted = SERVER | PORT | DIRECTORY | INTERVAL | TIMEOUT | DURATION,
	  .defaults = { "timeout=10s" } },
	{ "fetch", "find a shared file by its SHA-256, download and verify it", gn_app_fetch,
	  .accepted = SERVER | HASH | TO | TIMEOUT | ANY_SIZE, .defaults = { "timeout=10s", "size=16384m" } },
};

static const struct argument {
	const char *name, *what, *example;
	unsigned bit;
	size_t at;
	const char *words; /* allowed values; NULL: any */
} arguments[] = {
	{ "udp|tcp", "udp or tcp", "udp", TRANSPORT, FIELD(transport), "udp tcp" },
	{ "SERVER", "a server", "n1", SERVER, FIELD(server), NULL },
	{ "HASH", "a file's SHA-256", "HASH", HASH, FIELD(hash), NULL },
};

enum { INTEGER = -1, TEXT = -2 };

static const struct {
	const char *name;
	unsigned key;
	int quantity; /* enum gn_quantity, INTEGER or TEXT */
	size_t at;
	uint64_t min, max;
} keys[] = {
	{ "port", PORT, INTEGER, FIELD(port), 1, 65535 },
	{ "address", ADDRESS, TEXT, .at = FIELD(address) },
	{ "senders", SENDERS, TEXT, .at = FIELD(senders) },
	{ "name", NAME, TEXT, .at = FIELD(name) },
	{ "folder", DIRECTORY, TEXT, .at = FIELD(dir) },
	{ "to", TO, TEXT, .at = FIELD(to) },
	{ "interval", INTERVAL, GN_QUANTITY_DURATION, FIELD(interval), GN_USEC, 3600 * GN_SEC },
	{ "timeout", TIMEOUT, GN_QUANTITY_DURATION, FIELD(timeout), GN_USEC, 3600 * GN_SEC },
	{ "size", SIZE, GN_QUANTITY_SIZE, FIELD(size), sizeof(struct gn_app_header), 65000 },
	{ "size", ANY_SIZE, GN_QUANTITY_SIZE, FIELD(size), 0, UINT64_C(1) << 40 },
	{ "rate", RATE, GN_QUANTITY_RATE, FIELD(rate), 1, UINT64_C(100) * 1000 * 1000 * 1000 },
	{ "burst", BURST, INTEGER, FIELD(burst), 1, 10000 },
	{ "duration", DURATION, GN_QUANTITY_DURATION, FIELD(duration), GN_USEC, 24 * 3600 * GN_SEC },
	{ "load", LOAD, GN_QUANTITY_PERCENT, FIELD(load), 1, 1000000 },
};

enum { USAGE_TEXT = 64 };

/* Format the app's name followed by its positional arguments, or by example values for them. */
static const char *usage(const struct app *app, bool example, char buf[USAGE_TEXT])
{
	char *end = stpcpy(buf, app->name);

	for (const struct argument *a = arguments; a < arguments + GN_ARRAY_LEN(arguments); a++)
		if (app->accepted & a->bit)
			end = stpcpy(stpcpy(end, " "), example ? a->example : a->name);
	return buf;
}

void gn_app_print_help(FILE *f)
{
	char text[USAGE_TEXT];

	fputs("Apps:\n", f);
	for (size_t i = 0; i < GN_ARRAY_LEN(apps); i++) {
		fprintf(f, "  %-19s %s", usage(&apps[i], false, text), apps[i].help);
		for (size_t k = 0, n = 0; k < GN_ARRAY_LEN(keys); k++)
			if (apps[i].accepted & keys[k].key)
				fprintf(f, "%s%s=", n++ ? " " : ": ", keys[k].name);
		fputc('\n', f);
	}
}

static const char *value_text(size_t key, uint64_t value, char buf[GN_UNIT_TEXT])
{
	if (keys[key].quantity >= 0)
		return gn_unit_format((enum gn_quantity)keys[key].quantity, value, buf);
	snprintf(buf, GN_UNIT_TEXT, "%llu", (unsigned long long)value);
	return buf;
}

static int value_out_of_range(const char *app, size_t key, const char *text, struct gn_err *err)
{
	char min[GN_UNIT_TEXT], max[GN_UNIT_TEXT];

	return gn_fail(err, -EINVAL, "app %s: %s must be from %s to %s, not \"%s\"", app, keys[key].name,
		       value_text(key, keys[key].min, min), value_text(key, keys[key].max, max), text);
}

static int parse_value(const char *app, size_t key, const char *text, struct gn_app_options *ret,
		       struct gn_err *err)
{
	const int quantity = keys[key].quantity;
	const char *unit;
	struct gn_err warning;
	uint64_t value = 0;

	if (quantity == TEXT) {
		memcpy((char *)ret + keys[key].at, &text, sizeof(text));
		return *text ? 0 : gn_fail(err, -EINVAL, "app %s: %s= needs a value", app, keys[key].name);
	}
	const bool good = quantity == INTEGER ? gn_parse_count(text, &value)
					      : gn_unit_parse((enum gn_quantity)quantity, text, &value,
							      &unit) == GN_UNIT_OK;

	if (!good || value < keys[key].min || value > keys[key].max)
		return value_out_of_range(app, key, text, err);
	if (gn_rate_warning(text, &warning))
		gn_log(GN_LOG_WARNING, "app %s: %s: %s", app, keys[key].name, warning.text);
	memcpy((char *)ret + keys[key].at, &value, sizeof(value));
	return 0;
}

static int parse_key(const struct app *app, const char *word, struct gn_app_options *ret, struct gn_err *err)
{
	const size_t n = strcspn(word, "=");

	for (size_t i = 0; i < GN_ARRAY_LEN(keys); i++)
		if (app->accepted & keys[i].key && strlen(keys[i].name) == n &&
		    !strncmp(keys[i].name, word, n))
			return parse_value(app->name, i, word[n] ? word + n + 1 : "", ret, err);
	return gn_fail(err, -EINVAL, "app %s: unknown key %.*s; see gossipnet app --help", app->name, (int)n,
		       word);
}

/* @words are the arguments after the app's name. */
static int parse_arguments(const struct app *app, char **words, int n, struct gn_app_options *ret,
			   struct gn_err *err)
{
	char text[USAGE_TEXT];
	int r = 0, next = 0;

	for (const struct argument *a = arguments; a < arguments + GN_ARRAY_LEN(arguments); a++) {
		if (!(app->accepted & a->bit))
			continue;
		if (next == n || strchr(words[next], '=') ||
		    (a->words && !gn_has_word(a->words, words[next])))
			return gn_fail(err, -EINVAL, "app %s needs %s, for example: gossipnet app %s",
				       app->name, a->what, usage(app, true, text));
		memcpy((char *)ret + a->at, &words[next++], sizeof(*words));
	}
	for (size_t i = 0; r == 0 && i < GN_ARRAY_LEN(app->defaults) && app->defaults[i]; i++)
		r = parse_key(app, app->defaults[i], ret, err);
	while (r == 0 && next < n)
		r = parse_key(app, words[next++], ret, err);
	return r;
}

static void on_alarm(int signal GN_UNUSED)
{
	_exit(EXIT_SUCCESS);
}

static void exit_after(gn_dur duration)
{
	const struct itimerval when = { .it_value = { .tv_sec = (time_t)(duration / GN_SEC),
						      .tv_usec =
							      (suseconds_t)(duration % GN_SEC / GN_USEC) } };

	signal(SIGALRM, on_alarm);
	setitimer(ITIMER_REAL, &when, NULL);
}

static int no_such_app(const char *name, struct gn_err *err)
{
	struct gn_word_list list = { .n = 0 };

	for (size_t i = 0; i < GN_ARRAY_LEN(apps); i++)
		gn_word_list_add(&list, apps[i].name);
	return gn_fail(err, -EINVAL, "unknown app %s; expected one of %s; see gossipnet app --help", name,
		       list.text);
}

int gn_app_run(char **words, int n, struct gn_err *err)
{
	struct gn_app_options o = { .port = GN_APP_PORT,
				    .interval = GN_SEC,
				    .timeout = GN_SEC,
				    .size = 100,
				    .rate = 1000 * 1000,
				    .burst = 1,
				    .load = 1000000 };
	size_t i = 0;

	while (i < GN_ARRAY_LEN(apps) && strcmp(apps[i].name, words[0]))
		i++;
	if (i == GN_ARRAY_LEN(apps))
		return no_such_app(words[0], err);
	const int r = parse_arguments(&apps[i], words + 1, n - 1, &o, err);

	if (r < 0)
		return r;
	exit_after(o.duration);
	return apps[i].run(&o, err);
}

/* ---- results ---- */

void gn_app_log(const char *fmt, ...)
{
	char line[2048];
	va_list args;

	va_start(args, fmt);
	vsnprintf(line, sizeof(line), fmt, args);
	va_end(args);
	gn_make_printable(line);
	dprintf(STDOUT_FILENO, "%s\n", line);
}

static int open_node(void)
{
	const char *path = getenv("GOSSIPNET_SOCKET");
	struct sockaddr_un node = { .sun_family = AF_UNIX };
	const int fd = path ? socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0) : -1;

	snprintf(node.sun_path, sizeof(node.sun_path), "%s", path ? path : "");
	if (fd >= 0 && connect(fd, (const struct sockaddr *)&node, sizeof(node)) < 0) {
		close(fd);
		return -1;
	}
	return fd;
}

/* Values that are recorded before the run has started are discarded on purpose. */
void gn_app_record(const char *name, double value)
{
	static int node = -2;
	char answers[4096];

	if (node == -2)
		node = open_node();
	if (node < 0) {
		printf("%s %g\n", name, value);
		fflush(stdout);
		return;
	}
	if (dprintf(node, "{\"record\": \"%s\", \"value\": %.9g}\n", name, value) < 0) {
		gn_close_p(&node); /* a node's API socket accepts at most 16 clients */
		node = -1;
	}
	while (node >= 0 && recv(node, answers, sizeof(answers), MSG_DONTWAIT) > 0)
		;
}

/* ---- time and sockets ---- */

bool gn_app_wait(int fd, gn_time until)
{
	struct pollfd p = { .fd = fd, .events = POLLIN };
	const gn_time now = gn_now();
	const struct timespec left = gn_timespec(until > now ? until - now : 0);

	return ppoll(&p, 1, until == GN_NEVER ? NULL : &left, NULL) > 0;
}

int gn_app_resolve_servers(const struct gn_app_options *o, struct sockaddr_in ret[GN_APP_SERVERS_MAX],
			   struct gn_err *err)
{
	const struct addrinfo hints = { .ai_family = AF_INET, .ai_socktype = SOCK_DGRAM };
	struct addrinfo *found = NULL;
	const int code = getaddrinfo(o->server, NULL, &hints, &found);
	int n = 0;

	if (code)
		return gn_fail(err, -ENOENT, "cannot resolve %s: %s", o->server, gai_strerror(code));
	for (const struct addrinfo *a = found; a && n < GN_APP_SERVERS_MAX; a = a->ai_next) {
		memcpy(&ret[n], a->ai_addr, sizeof(*ret));
		ret[n++].sin_port = htons((uint16_t)o->port);
	}
	freeaddrinfo(found);
	return n;
}
