/* SPDX-License-Identifier: MIT */
/* The command line of `gossipnet app`. One table of the built-in workloads and their options serves to print
 * the help, parse the arguments and start the workload. */
#include "workload/workload.h"

#include <signal.h>
#include <string.h>
#include <sys/time.h>

#include "config/diagnostics.h"
#include "config/scalar.h"
#include "config/units.h"
#include "util/log.h"
#include "workload/common/app.h"

#define FIELD(name) offsetof(struct gn_app_options, name)

static const struct app {
	const char *name, *help;
	gn_app *run;
	const char *accepted;	 /* the ids of its arguments and keys */
	const char *defaults[3]; /* overrides of the common defaults */
} apps[] = {
	{ "echo", "run a UDP and TCP echo server", gn_app_echo, .accepted = "port duration" },
	{ "reader", "send periodic requests to an echo server over TCP", gn_app_reader,
	  .accepted = "server port interval timeout size duration" },
	{ "caller", "send UDP requests to echo servers at random times", gn_app_caller,
	  .accepted = "server port interval timeout size duration" },
	{ "stream", "send datagrams at a constant rate, singly or in bursts", gn_app_stream,
	  .accepted = "server port size rate burst duration" },
	{ "sink", "receive the datagrams of streams and count losses", gn_app_sink,
	  .accepted = "port duration" },
	{ "cpu", "use a fraction of a CPU", gn_app_cpu, .accepted = "load duration" },
	{ "send", "send a given number of bytes, then exit", gn_app_send,
	  .accepted = "transport server port timeout any_size", .defaults = { "timeout=5s" } },
	{ "listen", "print the sender and the size of each transfer", gn_app_listen,
	  .accepted = "transport port address senders duration", .defaults = { "senders=all" } },
	{ "supernode", "index the files of nodes and query other supernodes", gn_app_supernode,
	  .accepted = "port address name interval timeout duration",
	  .defaults = { "interval=5s", "timeout=2s" } },
	{ "node", "share the files of a directory through a supernode", gn_app_node,
	  .accepted = "server port folder interval timeout duration", .defaults = { "timeout=10s" } },
	{ "fetch", "find a shared file by its SHA-256, download and verify it", gn_app_fetch,
	  .accepted = "server hash to timeout any_size", .defaults = { "timeout=10s", "size=16384m" } },
};

/* The positional arguments. They precede the KEY=VALUE options, in this order. */
static const struct argument {
	const char *name, *what, *example, *id;
	size_t at;
	const char *words; /* allowed values; NULL: any */
} arguments[] = {
	{ "udp|tcp", "udp or tcp", "udp", "transport", FIELD(transport), "udp tcp" },
	{ "SERVER", "a server", "n1", "server", FIELD(server), NULL },
	{ "HASH", "a file's SHA-256", "HASH", "hash", FIELD(hash), NULL },
};

enum { INTEGER = -1, TEXT = -2 };

static const struct {
	const char *name, *id;
	int quantity; /* enum gn_quantity, INTEGER or TEXT */
	size_t at;
	uint64_t min, max;
} keys[] = {
	{ "port", "port", INTEGER, FIELD(port), 1, 65535 },
	{ "address", "address", TEXT, .at = FIELD(address) },
	{ "senders", "senders", TEXT, .at = FIELD(senders) },
	{ "name", "name", TEXT, .at = FIELD(name) },
	{ "folder", "folder", TEXT, .at = FIELD(dir) },
	{ "to", "to", TEXT, .at = FIELD(to) },
	{ "interval", "interval", GN_QUANTITY_DURATION, FIELD(interval), GN_USEC, 3600 * GN_SEC },
	{ "timeout", "timeout", GN_QUANTITY_DURATION, FIELD(timeout), GN_USEC, 3600 * GN_SEC },
	{ "size", "size", GN_QUANTITY_SIZE, FIELD(size), sizeof(struct gn_app_header), 65000 },
	{ "size", "any_size", GN_QUANTITY_SIZE, FIELD(size), 0, UINT64_C(1) << 40 },
	{ "rate", "rate", GN_QUANTITY_RATE, FIELD(rate), 1, UINT64_C(100) * 1000 * 1000 * 1000 },
	{ "burst", "burst", INTEGER, FIELD(burst), 1, 10000 },
	{ "duration", "duration", GN_QUANTITY_DURATION, FIELD(duration), GN_USEC, 24 * 3600 * GN_SEC },
	{ "load", "load", GN_QUANTITY_PERCENT, FIELD(load), 1, 1000000 },
};

enum { USAGE_TEXT = 64 };

/* Format the app's name followed by its positional arguments, or by example values for them. */
static const char *usage(const struct app *app, bool example, char buf[USAGE_TEXT])
{
	char *end = stpcpy(buf, app->name);

	for (const struct argument *a = arguments; a < arguments + GN_ARRAY_LEN(arguments); a++)
		if (gn_has_word(app->accepted, a->id))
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
			if (gn_has_word(apps[i].accepted, keys[k].id))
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
		if (gn_has_word(app->accepted, keys[i].id) && strlen(keys[i].name) == n &&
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
		if (!gn_has_word(app->accepted, a->id))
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
