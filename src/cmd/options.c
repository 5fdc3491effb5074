/* SPDX-License-Identifier: MIT */
/* What stands behind a command: its options, and the topology that it names. */
#include "cmd/cmd.h"

#include <getopt.h>
#include <stdio.h>
#include <string.h>

#include "config/units.h"
#include "import/miminet.h"
#include "topo/blocked.h"
#include "topo/crowding.h"
#include "topo/examples.h"
#include "topo/load.h"
#include "topo/parted.h"
#include "topo/uncorrelated.h"
#include "util/log.h"

#define TO(field) .at = offsetof(struct gn_options, field)

enum { LONG = 256 }; /* + its place in the table: what getopt_long() gives for an option's long form */

static int take_output(struct gn_options *o, const char *value, struct gn_err *err)
{
	o->output = value;
	return *value ? 0 : gn_fail(err, -EINVAL, "--output: the path is empty");
}

static int take_seed(struct gn_options *o, const char *value, struct gn_err *err)
{
	char *end;

	errno = 0;
	o->seed = strtoull(value, &end, 10);
	if (errno || *end || *value < '0' || *value > '9')
		return gn_fail(err, -EINVAL,
			       "--seed %s: a whole number from 0 to 18446744073709551615 is needed", value);
	o->has_seed = true;
	return 0;
}

static int take_set(struct gn_options *o, const char *value, struct gn_err *err GN_UNUSED)
{
	o->sets[o->n_sets++] = value;
	return 0;
}

static int take_with(struct gn_options *o, const char *value, struct gn_err *err)
{
	const char **end = o->with;

	while (*end)
		end++;
	*end = value;
	return access(value, R_OK) ? gn_fail(err, -EINVAL, "--with %s: %s", value, strerror(errno)) : 0;
}

static int take_kernel(struct gn_options *o, const char *value, struct gn_err *err)
{
	o->kernel = value;
	if (strcmp(value, "auto") && strcmp(value, "host") && strcmp(value, "uml"))
		return gn_fail(err, -EINVAL, "--kernel %s: one of auto, host and uml is needed", value);
	return 0;
}

static int take_timeout(struct gn_options *o, const char *value, struct gn_err *err)
{
	const char *unit;

	if (gn_unit_parse(GN_QUANTITY_DURATION, value, &o->timeout, &unit) != GN_UNIT_OK || !o->timeout ||
	    o->timeout > INT64_MAX)
		return gn_fail(err, -EINVAL, "--timeout %s: a time such as 30s or 10m is needed", value);
	return 0;
}

static int take_worse_than(struct gn_options *o, const char *value, struct gn_err *err)
{
	return gn_cost_limits_add(&o->worse_than, value, err);
}

static int take_quiet(struct gn_options *o, const char *value GN_UNUSED, struct gn_err *err GN_UNUSED)
{
	o->verbosity = -1;
	return 0;
}

static int take_verbose(struct gn_options *o, const char *value GN_UNUSED, struct gn_err *err GN_UNUSED)
{
	o->verbosity = 1;
	return 0;
}

static int take_help(struct gn_options *o GN_UNUSED, const char *value GN_UNUSED,
		     struct gn_err *err GN_UNUSED)
{
	return 1;
}

static const struct option_row {
	char letter; /* 0: none */
	const char *name, *value, *help;
	/* Where its value goes in struct gn_options; true, if it has none. */
	size_t at;
	/* NULL: no more than that. Return: as gn_options_parse(). */
	int (*take)(struct gn_options *o, const char *value, struct gn_err *err);
} options[] = {
	{ 'o', "output", "PATH", "write to PATH instead of the default place", .take = take_output },
	{ 0, "seed", "N", "use this seed instead of the file's", .take = take_seed },
	{ 0, "set", "PATH=VALUE", "set a value of the file, e.g. gossip.fanout=3; repeatable",
	  .take = take_set },
	{ 0, "kernel", "WHICH", "auto (default), host or uml: which kernel carries the network",
	  .take = take_kernel },
	{ 0, "trust", NULL, "let programs run as the user that the file names, also as root", TO(trust) },
	{ 0, "no-report", NULL, "do not make the page report.html", TO(no_report) },
	{ 0, "schema", NULL, "print the JSON Schema of topology files, for editors", TO(schema) },
	{ 0, "count", "N", "so many datagrams or packets, and no more", TO(count) },
	{ 0, "duration", "TIME", "send for so long (default: 5s)", TO(duration) },
	{ 0, "interval", "TIME", "from one datagram to the next (default: 20ms)", TO(interval) },
	{ 0, "rate", "RATE", "send at this rate of whole frames instead", TO(rate) },
	{ 0, "flood", NULL, "send as fast as possible instead", TO(flood) },
	{ 0, "size", "N", "bytes of UDP payload, 24 to 1472 (default: 64)", TO(size) },
	{ 0, "json", NULL, "as JSON instead", TO(json) },
	{ 0, "netviz", NULL, "how events spread, as a trace that netviz plays", TO(netviz) },
	{ 0, "miminet", NULL, "the captured packets, as Miminet plays them", TO(miminet) },
	{ 0, "members", NULL, "draw how soon members that were gone were taken for dead", TO(members) },
	{ 0, "worse-than", "PERCENT", "end with status 3 if RUN_B costs so much more, else with 0",
	  .take = take_worse_than },
	{ 0, "at", "TIME", "so long after the run's start; default: at its end, or now", TO(at) },
	{ 0, "of", "NODE", "what this node alone holds of the others", TO(of) },
	{ 0, "delay", "TIME", "of links without delay whose ends have no coordinates", TO(import.delay) },
	{ 0, "unit", "UNIT", "of times without one: s, ms (default), us or ns", TO(import.unit) },
	{ 0, "one-way", NULL, "the times of a table are one way, not round trips", TO(import.one_way) },
	{ 0, "encoding", "NAME", "of the file's text, as iconv -l lists them", TO(import.encoding) },
	{ 'c', "config", "FILE", "names the broker and the machines: gossipnet-proxy(7)", TO(config) },
	{ 0, "timeout", "TIME", "wait so long at most", .take = take_timeout },
	{ 0, "view", NULL, "show the run in the browser, as gossipnet view does", TO(view) },
	{ 0, "listen", "ADDRESS[:PORT]", "serve other machines as well, at this address of ours",
	  TO(listen) },
	{ 0, "no-open", NULL, "print the address, but open no browser", TO(no_open) },
	{ 0, "machine", "NAME", "make the runs on this server or batch computer", TO(machine) },
	{ 0, "machines", "FILE", "describes it, instead of machines.yaml", TO(machines) },
	{ 0, "queue", "BROKERS", "amqp://USER@HOST/ or amqps://...; several with commas between",
	  TO(broker.addresses) },
	{ 0, "password-file", "FILE", "has the password for the broker", TO(broker.password_file) },
	{ 0, "ca-file", "FILE", "has the authority that signed the broker's certificate",
	  TO(broker.ca_file) },
	{ 0, "with", "PATH", "send this file or folder along, for programs; repeatable", .take = take_with },
	{ 0, "cores", "N", "so many simulations at once (default: one on each core)", TO(cores) },
	{ 0, "live", NULL, "run it live instead of simulating it", TO(live) },
	{ 0, "no-live", NULL, "take no live runs", TO(no_live) },
	{ 0, "fresh", NULL, "simulate it even if the result is in the cache", TO(fresh) },
	{ 'q', "quiet", NULL, "errors only: no progress, no summary", .take = take_quiet },
	{ 'v', "verbose", NULL, "say more", .take = take_verbose },
	{ 'h', "help", NULL, "show this help", .take = take_help },
};

static bool allows(const struct gn_command_row *c, const struct option_row *o)
{
	return gn_has_word("quiet verbose help", o->name) || gn_has_word(c->options, o->name);
}

static void print_option(const struct option_row *o)
{
	char left[40];

	snprintf(left, sizeof(left), o->letter ? "-%c, --%s%s%s" : "%c   --%s%s%s",
		 o->letter ? o->letter : ' ', o->name, o->value ? " " : "", o->value ? o->value : "");
	printf("  %-24s %s\n", left, o->help);
}

static const struct option_row *find_option(int code)
{
	size_t i = 0;

	while (code != LONG + (int)i && code != options[i].letter)
		i++;
	return &options[i];
}

static int take_option(struct gn_options *o, const struct option_row *row, const char *value,
		       struct gn_err *err)
{
	char *at = (char *)o + row->at;

	if (row->take)
		return row->take(o, value, err);
	if (row->value)
		memcpy(at, &value, sizeof(value));
	else
		*(bool *)at = true;
	return 0;
}

void gn_options_print(const struct gn_command_row *c)
{
	for (size_t i = 0; i < GN_ARRAY_LEN(options); i++)
		if (allows(c, &options[i]))
			print_option(&options[i]);
}

void gn_options_print_names(const struct gn_command_row *c)
{
	for (size_t i = 0; i < GN_ARRAY_LEN(options); i++)
		if (allows(c, &options[i]))
			printf("--%s\n", options[i].name);
}

/* getopt's own messages do not name the command and the remedy: ours do. */
static int bad_option(const struct gn_command_row *c, int argc, char **argv, int kind, struct gn_err *err)
{
	const char *word = argv[optind - 1];

	if (optind > argc)
		word = argv[argc - 1];
	if (optopt && optopt < LONG)
		return gn_fail(err, -EINVAL,
			       kind == ':' ? "option -%c needs a value; see gossipnet %s --help"
					   : "unknown option -%c; see gossipnet %s --help",
			       optopt, c->name);
	return gn_fail(err, -EINVAL,
		       kind == ':' ? "option %s needs a value; see gossipnet %s --help"
				   : "unknown option %s; see gossipnet %s --help",
		       word, c->name);
}

int gn_options_parse(const struct gn_command_row *c, int argc, char **argv, struct gn_options *o,
		     int *ret_first, struct gn_err *err)
{
	struct option longs[GN_ARRAY_LEN(options) + 1] = { 0 };
	/* exec passes on everything behind its node, so its options end at the first argument. */
	char shorts[32] = "+:";
	size_t n = 0;

	if (c->run != cmd_exec)
		snprintf(shorts, sizeof(shorts), ":");
	for (size_t i = 0; i < GN_ARRAY_LEN(options); i++) {
		if (!allows(c, &options[i]))
			continue;
		longs[n++] =
			(struct option){ options[i].name, options[i].value != NULL, NULL, LONG + (int)i };
		if (options[i].letter)
			snprintf(shorts + strlen(shorts), sizeof(shorts) - strlen(shorts), "%c%s",
				 options[i].letter, options[i].value ? ":" : "");
	}
	opterr = 0;
	for (;;) {
		int code = getopt_long(argc, argv, shorts, longs, NULL);

		if (code == -1)
			break;
		if (code == '?' || code == ':')
			return bad_option(c, argc, argv, code, err);
		int r = take_option(o, find_option(code), optarg, err);

		if (r)
			return r;
	}
	*ret_first = optind;
	return 0;
}

int gn_options_load(const struct gn_options *o, const char *file, struct gn_topology **ret,
		    struct gn_err *err)
{
	GN_CLEANUP(gn_mistakes_done) struct gn_mistakes mistakes = { 0 };
	GN_CLEANUP(gn_free_p) char *path = NULL;
	char blocked[GN_BLOCKED_TEXT], uncorrelated[GN_UNCORRELATED_TEXT], crowding[GN_CROWDING_TEXT];
	char parted[GN_PARTED_TEXT];

	int r = gn_example_find(file, GN_TOPOLOGIES, &path, err);

	if (r < 0)
		return r;
	const struct gn_load_options lo = {
		.file = path,
		.sets = o->sets,
		.n_sets = o->n_sets,
		.seed = o->has_seed ? &o->seed : NULL,
		.translate = gn_miminet_translate,
	};

	r = gn_topology_load(&lo, ret, &mistakes);

	if (r == -EINVAL) {
		if (gn_fail_other_file(path, "a topology", err))
			return r;
		for (size_t i = 0; i < mistakes.n; i++)
			fprintf(stderr, "%s\n", mistakes.lines[i]);
		if (err)
			err->text[0] = '\0';
		return r;
	}
	if (r < 0)
		return gn_fail(err, r, "%s: %m", file);
	for (uint32_t i = 0; i < (*ret)->n_warnings; i++)
		gn_log(GN_LOG_WARNING, "%s", (*ret)->warnings[i]);
	if (gn_blocked_text(*ret, blocked))
		gn_log(GN_LOG_WARNING, "%s: %s", file, blocked);
	if (gn_uncorrelated_text(*ret, uncorrelated))
		gn_log(GN_LOG_WARNING, "%s: %s", file, uncorrelated);
	if (gn_crowding_text(*ret, crowding))
		gn_log(GN_LOG_WARNING, "%s: %s", file, crowding);
	if (gn_parted_text(*ret, parted))
		gn_log(GN_LOG_WARNING, "%s: %s", file, parted);
	return 0;
}
