/* SPDX-License-Identifier: MIT */
/* The options of the subcommands: their table, from which they are parsed, checked and listed. */
#include <getopt.h>
#include <inttypes.h>
#include <string.h>

#include "cmd/cmd.h"
#include "config/isolation.h"
#include "config/scalar.h"
#include "config/units.h"
#include "live/uml/virtual_kernel.h"
#include "util/log.h"
#include "util/privileges.h"

int gn_option_count(const char *option, const char *text, uint64_t min, uint64_t max, uint64_t *ret,
		    struct gn_err *err)
{
	if (text && (!gn_parse_count(text, ret) || *ret < min || *ret > max))
		return gn_fail(err, -EINVAL, "--%s %s: expected an integer from %" PRIu64 " to %" PRIu64,
			       option, text, min, max);
	return 0;
}

#define TO(field) .offset = offsetof(struct gn_options, field)

enum { LONG = 256 }; /* getopt_long() returns LONG plus the table index for a long option */

static int parse_output(struct gn_options *o, const char *value, struct gn_err *err)
{
	o->output = value;
	return *value ? 0 : gn_fail(err, -EINVAL, "--output: the path is empty");
}

static int parse_seed(struct gn_options *o, const char *value, struct gn_err *err)
{
	char *end;

	errno = 0;
	o->seed = strtoull(value, &end, 10);
	if (errno || *end || *value < '0' || *value > '9')
		return gn_fail(err, -EINVAL, "--seed %s: expected an integer from 0 to 18446744073709551615",
			       value);
	o->has_seed = true;
	return 0;
}

static int parse_set(struct gn_options *o, const char *value, struct gn_err *err GN_UNUSED)
{
	o->sets[o->n_sets++] = value;
	return 0;
}

static void append(const char **list, const char *value)
{
	while (*list)
		list++;
	*list = value;
}

static int parse_with(struct gn_options *o, const char *value, struct gn_err *err)
{
	append(o->with, value);
	return access(value, R_OK) ? gn_fail(err, -EINVAL, "--with %s: %s", value, strerror(errno)) : 0;
}

static int parse_without(struct gn_options *o, const char *value, struct gn_err *err)
{
	if (o->without)
		return gn_fail(err, -EINVAL, "--without is given twice; separate the entries with commas");
	o->without = value;
	return 0;
}

static int parse_duration(const char *option, const char *value, gn_dur *ret, struct gn_err *err)
{
	const char *unit;

	if (gn_unit_parse(GN_QUANTITY_DURATION, value, ret, &unit) != GN_UNIT_OK || !*ret || *ret > INT64_MAX)
		return gn_fail(err, -EINVAL, "--%s %s: expected a duration such as 30s or 10m", option,
			       value);
	return 0;
}

static int parse_timeout(struct gn_options *o, const char *value, struct gn_err *err)
{
	return parse_duration("timeout", value, &o->timeout, err);
}

/* Hunts are long enough to need hours, which durations do not have elsewhere. */
static int parse_for(struct gn_options *o, const char *value, struct gn_err *err)
{
	char minutes[GN_UNIT_TEXT];

	snprintf(minutes, sizeof(minutes), "%.*sm", (int)strlen(value) - 1, value);
	if (!gn_ends_with(value, "h") || parse_duration("for", minutes, &o->budget, NULL) ||
	    o->budget > INT64_MAX / 60)
		return parse_duration("for", value, &o->budget, err);
	o->budget *= 60;
	return 0;
}

static int parse_worse_than(struct gn_options *o, const char *value, struct gn_err *err)
{
	return gn_cost_limits_add(&o->worse_than, value, err);
}

static int parse_quiet(struct gn_options *o, const char *value GN_UNUSED, struct gn_err *err GN_UNUSED)
{
	o->verbosity = -1;
	return 0;
}

static int parse_verbose(struct gn_options *o, const char *value GN_UNUSED, struct gn_err *err GN_UNUSED)
{
	o->verbosity = 1;
	return 0;
}

static int parse_help(struct gn_options *o GN_UNUSED, const char *value GN_UNUSED,
		      struct gn_err *err GN_UNUSED)
{
	return 1;
}

#define CHOICES(...)                     \
	.choices = (const char *const[]) \
	{                                \
		__VA_ARGS__, NULL        \
	}

static const struct option_row {
	char letter; /* short option, or 0 */
	const char *name, *value, *help;
	/* Offset of the option's field in struct gn_options: a string, or a boolean if the option has no
	 * value. */
	size_t offset;
	bool repeats; /* the field is a NULL-terminated list of strings */
	/* Custom parser, or NULL to store the value at @offset. Return: the same as gn_options_parse(). */
	int (*parse)(struct gn_options *o, const char *value, struct gn_err *err);
	const char *const *choices; /* NULL, or the only values that the option accepts, followed by NULL */
} options[] = {
	{ 'o', "output", "PATH", "write the output to PATH instead of the default location",
	  .parse = parse_output },
	{ 0, "seed", "N", "use random seed N instead of the seed in the topology file", .parse = parse_seed },
	{ 0, "set", "PATH=VALUE", "override a topology key, such as gossip.fanout=3; repeatable",
	  .parse = parse_set },
	{ 0, "model", NULL, "print how a Compose project is read, as JSON", TO(model) },
	{ 0, "regions", "A,B,...", "spread the nodes over these cities or cloud regions", TO(regions) },
	{ 'f', "file", "FILE", "merge FILE into the Compose project; repeatable", TO(files),
	  .repeats = true },
	{ 0, "profile", "NAME", "enable the Compose services of this profile; repeatable", TO(profiles),
	  .repeats = true },
	{ 0, "env-file", "FILE", "read the Compose variables from FILE instead of .env; repeatable",
	  TO(env_files), .repeats = true },
	{ 0, "kernel", "WHICH", "kernel to run the network on: auto (default), host or uml", TO(kernel),
	  CHOICES("auto", "host", "uml") },
	{ 0, "virtual-time", NULL, "run the programs in virtual time, so that the run repeats exactly",
	  TO(virtual_time) },
	{ 0, "capture", NULL, "also capture the packets of all links", TO(capture) },
	{ 0, "without", "ENTRIES", "omit the later faults of these entries of the schedule, or all",
	  .parse = parse_without },
	{ 0, "outside", NULL, "run CMD with this machine's files instead of those of a container",
	  TO(outside) },
	{ 0, "bisect", NULL, "find the moment from which the failure is inevitable", TO(bisect) },
	{ 0, "shaper", "WHICH", "link shaper of live runs: auto (default), netem or user", TO(shaper),
	  CHOICES("auto", "netem", "user") },
	{ 0, "keep-data", "WHEN", "keep the nodes' files: always (default), failed or never", TO(keep_data),
	  CHOICES("always", "failed", "never") },
	{ 0, "trust", NULL, "allow the users, privileges and host files that the file asks for", TO(trust) },
	{ 0, "no-report", NULL, "do not write the HTML report (report.html)", TO(no_report) },
	{ 0, "in", "NODE", "run the test command CMD in the network of NODE", TO(in) },
	{ 0, "free-ports", NULL, "publish on any free ports instead of those in the file", TO(free_ports) },
	{ 0, "junit", "FILE", "write the checks to FILE as JUnit XML", TO(junit) },
	{ 0, "end", NULL, "end the period instead of beginning it", TO(end) },
	{ 0, "schema", NULL, "print the JSON Schema of topology files, for editors", TO(schema) },
	{ 0, "count", "N", "stop after N packets, or await exactly N nodes", TO(count) },
	{ 0, "duration", "TIME", "send datagrams for TIME (default: 5s)", TO(duration) },
	{ 0, "interval", "TIME", "send one datagram every TIME (default: 20ms)", TO(interval) },
	{ 0, "rate", "RATE", "send at the bit rate RATE, headers included, such as 5mbit", TO(rate) },
	{ 0, "flood", NULL, "send datagrams as fast as possible", TO(flood) },
	{ 0, "size", "N", "send N bytes of UDP payload, 24 to 1472 (default: 64)", TO(size) },
	{ 0, "json", NULL, "write the output as JSON", TO(json) },
	{ 0, "netviz", NULL, "export the spread of events as a trace for the netviz viewer", TO(netviz) },
	{ 0, "miminet", NULL, "export the captured packets for Miminet's packet animation", TO(miminet) },
	{ 0, "history", "FORM", "export the clients' operations for Jepsen's checkers: edn, json or elle",
	  TO(history), CHOICES("edn", "json", "elle") },
	{ 0, "initial", "VALUE", "the value of each register before its first write (default: none)",
	  TO(initial) },
	{ 0, "isolation", "LEVEL", "the level that transactions must keep (default: strict-serializable)",
	  TO(isolation), .choices = (const char *const[]){ GN_LEVELS(GN_LEVEL_NAME, ) NULL } },
	{ 0, "members", NULL, "plot how quickly failed members were detected as dead", TO(members) },
	{ 0, "cdf", NULL, "plot the distribution of the arrival latency over all events", TO(cdf) },
	{ 0, "coverage", NULL, "plot the number of informed nodes for each event", TO(coverage) },
	{ 0, "timeline", NULL, "plot faults, requests, states and resources on one time axis", TO(timeline) },
	{ 0, "worse-than", "PERCENT", "exit with 3 if latency, traffic or coverage is over PERCENT worse",
	  .parse = parse_worse_than },
	{ 0, "at", "TIME", "show the state at TIME into the run (default: the end, or now)", TO(at) },
	{ 0, "of", "NODE", "show only what NODE believes about the other members", TO(of) },
	{ 0, "from", "TIME", "begin at TIME into the run instead of near the witness", TO(from) },
	{ 0, "until", "TIME", "end at TIME into the run instead of near the witness", TO(until) },
	{ 0, "all", NULL, "show every record, without merging or omitting any", TO(all) },
	{ 0, "baseline", "RUN", "mark the kinds of output that the passing run RUN lacks", TO(baseline) },
	{ 0, "delay", "TIME", "delay for links that have neither a delay nor node coordinates",
	  TO(import.delay) },
	{ 0, "unit", "UNIT", "unit of times that have none: s, ms (default), us or ns", TO(import.unit) },
	{ 0, "one-way", NULL, "read the times in a table as one-way delays, not round-trip times",
	  TO(import.one_way) },
	{ 0, "encoding", "NAME", "character encoding of the input file (see iconv -l)", TO(import.encoding) },
	{ 'c', "config", "FILE", "read the broker and the machines from FILE; see gossipnet-proxy(7)",
	  TO(config) },
	{ 0, "timeout", "TIME", "wait at most TIME for the reply or condition (default: 60s)",
	  .parse = parse_timeout },
	{ 0, "view", NULL, "show the run in the browser, as gossipnet view does", TO(view) },
	{ 0, "listen", "ADDRESS[:PORT]", "listen on this local address, so that other machines can connect",
	  TO(listen) },
	{ 0, "no-open", NULL, "print the URL without opening a browser", TO(no_open) },
	{ 0, "machine", "NAME", "execute the runs on the server or HPC cluster NAME", TO(machine) },
	{ 0, "machines", "FILE", "read the machine definitions from FILE instead of machines.yaml",
	  TO(machines) },
	{ 0, "on", "MACHINES", "divide the network among machines: swarm, slurm or NAME,NAME,...", TO(on) },
	{ 0, "secret-file", "FILE", "read the secret of the agents from FILE, or from standard input if -",
	  TO(secret_file) },
	{ 0, "agent-image", "IMAGE", "start the agents on Docker Swarm from this image", TO(agent_image) },
	{ 0, "port", "N", "listen on the ports N (TCP and UDP) and N + 1 (UDP) instead of any", TO(port) },
	{ 0, "queue", "BROKERS", "comma-separated AMQP broker URLs: amqp://USER@HOST/ or amqps://...",
	  TO(broker.addresses) },
	{ 0, "password-file", "FILE", "read the broker password from FILE", TO(broker.password_file) },
	{ 0, "ca-file", "FILE", "verify the broker's TLS certificate with the CA certificate in FILE",
	  TO(broker.ca_file) },
	{ 0, "with", "PATH", "also send this file or directory, for use by programs; repeatable",
	  .parse = parse_with },
	{ 0, "for", "TIME", "stop the hunt after TIME (default: 20m, unless --runs is given)",
	  .parse = parse_for },
	{ 0, "runs", "N", "extend a study to N runs", TO(runs) },
	{ 0, "save", "FILE", "also write the test to FILE, with relative paths, for a repository", TO(save) },
	{ 0, "findings", "N", "stop the hunt after N findings", TO(findings) },
	{ 0, "strict", NULL, "fail a hunt whose budget is too short for its opening scenarios", TO(strict) },
	{ 0, "inherit", "DIR", "start from the runs that the hunt in DIR has kept", TO(inherit) },
	{ 0, "maximize", "METRIC", "search for the worst value of a metric, such as outage or t100",
	  TO(maximize) },
	{ 0, "cores", "N", "execute at most N runs at once (default: as the CPUs allow)", TO(cores) },
	{ 0, "live", NULL, "run the topology on an emulated network instead of simulating it", TO(live) },
	{ 0, "no-live", NULL, "accept only simulation jobs, not live runs", TO(no_live) },
	{ 0, "isolated", NULL, "neither see the node's processes nor end with them", TO(isolated) },
	{ 0, "fresh", NULL, "reuse neither a cached simulation nor an earlier hunt", TO(fresh) },
	{ 'q', "quiet", NULL, "print errors only, without progress or summary", .parse = parse_quiet },
	{ 'v', "verbose", NULL, "print more detail", .parse = parse_verbose },
	{ 'h', "help", NULL, "show this help", .parse = parse_help },
};

static bool allows(const struct gn_command_row *c, const struct option_row *o)
{
	return gn_has_word("quiet verbose help", o->name) || gn_has_word(c->options, o->name);
}

/* An option that several commands share may mean something else to one of them. */
static const char *help_of(const struct gn_command_row *c, const struct option_row *o)
{
	static const struct {
		const char *command, *option, *help;
	} own[] = {
		{ "hunt", "runs", "stop after N runs (default: 10000 without --for)" },
		{ "retest", "runs", "execute N variations (default: as many as a decision needs)" },
		{ "replay", "at", "stop at TIME, failure or failure-TIME; show the stacks, or run CMD" },
		{ "replay", "in", "show only NODE, or run CMD there (default: where the failure is)" },
		{ "replay", "from", "continue differently from TIME or failure-TIME on" },
		{ "replay", "seed", "continue with the seed N" },
		{ "replay", "runs", "bisect with N continuations from each moment (default: 6)" },
	};

	for (size_t i = 0; i < GN_ARRAY_LEN(own); i++)
		if (!strcmp(own[i].command, c->name) && !strcmp(own[i].option, o->name))
			return own[i].help;
	return o->help;
}

static const struct option_row *find_option(int code)
{
	size_t i = 0;

	while (code != LONG + (int)i && code != options[i].letter)
		i++;
	return &options[i];
}

static int check_choice(const struct option_row *row, const char *value, struct gn_err *err)
{
	struct gn_string all;

	for (const char *const *c = row->choices; *c; c++)
		if (!strcmp(value, *c))
			return 0;
	gn_string_begin(&all);
	for (const char *const *c = row->choices; *c; c++)
		fprintf(all.f, "%s%s", c == row->choices ? "" : c[1] ? ", " : " or ", *c);
	GN_CLEANUP(gn_free_p) char *expected = gn_string_finish(&all);

	return gn_fail(err, -EINVAL, "--%s %s: expected %s", row->name, value, expected);
}

static int parse_option(struct gn_options *o, const struct option_row *row, const char *value,
			struct gn_err *err)
{
	char *field = (char *)o + row->offset;

	if (row->parse)
		return row->parse(o, value, err);
	if (row->choices && check_choice(row, value, err))
		return -EINVAL;
	if (row->repeats)
		append(*(const char ***)(void *)field, value);
	else if (row->value)
		memcpy(field, &value, sizeof(value));
	else
		*(bool *)field = true;
	return 0;
}

void gn_options_print(const struct gn_command_row *c)
{
	char left[40];

	for (const struct option_row *o = options; o < options + GN_ARRAY_LEN(options); o++) {
		if (!allows(c, o))
			continue;
		snprintf(left, sizeof(left), o->letter ? "-%c, --%s%s%s" : "%c   --%s%s%s",
			 o->letter ? o->letter : ' ', o->name, o->value ? " " : "", o->value ? o->value : "");
		printf("  %-24s %s\n", left, help_of(c, o));
	}
}

void gn_options_print_names(const struct gn_command_row *c)
{
	for (size_t i = 0; i < GN_ARRAY_LEN(options); i++)
		if (allows(c, &options[i]))
			printf("--%s\n", options[i].name);
}

bool gn_options_print_values(const struct gn_command_row *c, const char *word)
{
	for (const struct option_row *o = options; o < options + GN_ARRAY_LEN(options); o++) {
		if (!o->choices || !allows(c, o) || strncmp(word, "--", 2) || strcmp(word + 2, o->name))
			continue;
		for (size_t i = 0; o->choices[i]; i++)
			puts(o->choices[i]);
		return true;
	}
	return false;
}

/* Report a bad option. Unlike getopt's own messages, these point to the command's help. */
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

int gn_check_virtual_time_user(struct gn_err *err)
{
	if (gn_sudo_uid())
		return gn_fail(
			err, -EINVAL,
			"virtual time needs no root, and its guest kernel does not confine the programs; run "
			"gossipnet without sudo");
	if (!geteuid())
		gn_log(GN_LOG_WARNING,
		       "in virtual time, a hostile program could leave the guest kernel and act as root");
	return 0;
}

/* The lower layers know virtual time as a third kernel. */
static int choose_virtual_kernel(struct gn_options *o, struct gn_err *err)
{
	const char *other = o->kernel		  ? "--kernel"
			    : o->on		  ? "--on"
			    : o->machine	  ? "--machine"
			    : o->broker.addresses ? "--queue"
						  : NULL;

	if (other)
		return gn_fail(
			err, -EINVAL,
			"--virtual-time uses a kernel of its own on this machine; remove that option or %s",
			other);
	o->kernel = GN_VIRTUAL_KERNEL;
	return gn_check_virtual_time_user(err);
}

static int parse_options(const struct gn_command_row *c, int argc, char **argv, struct gn_options *o,
			 int *ret_first, struct gn_err *err)
{
	struct option longs[GN_ARRAY_LEN(options) + 1] = { 0 };
	/* `exec` passes its trailing arguments to a command, so its options end at the first argument. */
	char shorts[32] = "+:";
	size_t n = 0;

	if (strcmp(c->name, "exec"))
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
	for (int code; (code = getopt_long(argc, argv, shorts, longs, NULL)) != -1;) {
		if (code == '?' || code == ':')
			return bad_option(c, argc, argv, code, err);
		int r = parse_option(o, find_option(code), optarg, err);

		if (r)
			return r;
	}
	*ret_first = optind;
	return o->virtual_time ? choose_virtual_kernel(o, err) : 0;
}

/* The step in `fault RUN clock -5s` is not an option, so its sign is hidden from getopt_long(). */
int gn_options_parse(const struct gn_command_row *c, int argc, char **argv, struct gn_options *o,
		     int *ret_first, struct gn_err *err)
{
	char *step = NULL;

	for (int i = 2; !step && i < argc && !strcmp(c->name, "fault"); i++)
		if (!strcmp(argv[i - 1], "clock") && argv[i][0] == '-' && argv[i][1] >= '0' &&
		    argv[i][1] <= '9')
			step = ++argv[i];
	const int r = parse_options(c, argc, argv, o, ret_first, err);

	for (int i = 0; step && i < argc; i++)
		argv[i] -= argv[i] == step;
	return r;
}
