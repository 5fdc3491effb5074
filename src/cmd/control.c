/* SPDX-License-Identifier: MIT */
/*
 * The commands that change or examine a running network: `gossipnet fault`, `set`, `publish`, `exec`, `probe`
 * and `capture`.
 */
#include <inttypes.h>
#include <limits.h>
#include <string.h>
#include <time.h>

#include "cmd/cmd.h"
#include "config/scalar.h"
#include "config/units.h"
#include "config/verbs.h"
#include "live/control/capture.h"
#include "live/control/client.h"
#include "live/control/entry.h"
#include "live/control/path_probe.h"
#include "live/control/running.h"
#include "util/compat.h"
#include "util/log.h"
#include "util/save.h"

/* ---- fault, set and publish ---- */

/* Warn about each rate in an argument such as rate=10Mbps or "a_to_b={rate: 10Mbps}". */
static void warn_of_rates(const char *argument)
{
	struct gn_err warning;

	for (const char *at = argument; *(at += strcspn(at, "=:"));) {
		char value[64];

		at += strspn(at, "=: \"'");
		snprintf(value, sizeof(value), "%.*s", (int)strcspn(at, ",}\"'"), at);
		if (gn_rate_warning(value, &warning))
			gn_log(GN_LOG_WARNING, "%s: %s", argument, warning.text);
	}
}

/* Perform a roll, and wait for its end. An image is unpacked here, because that would stall the run. */
static int roll(const char *run, char **words, int n, struct gn_acted *ret, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *argument = NULL;
	struct gn_acted end = { .t = 0 };
	char request[64];
	int r = 0;

	for (int i = 0; r == 0 && !argument && i < n; i++) {
		GN_CLEANUP(gn_free_p) char *image = NULL;

		if (!strncmp(words[i], "image=", strlen("image=")))
			r = gn_cache_add_image(words[i] + strlen("image="), false, &image, err);
		if (image)
			words[i] = argument = gn_format("image=%s", image);
	}
	if (r < 0 || (r = gn_act(run, words, n, ret, err)) < 0)
		return r;
	snprintf(request, sizeof(request), GN_AWAIT_ROLL_VERB "%" PRId64, ret->t);
	r = gn_act_entry(run, request, &end, err);
	ret->t = end.t;
	return r;
}

/* A test must not pass because its fault has missed. A fixture may heal a network that has no fault. */
static bool must_have_effect(const char *command, const char *verb)
{
	return getenv(GN_RUN_VARIABLE) && !strcmp(command, "fault") && !gn_verbs[gn_verb_named(verb)].clears;
}

int cmd_act(const struct gn_options *o, int argc, char **argv, struct gn_err *err)
{
	const char *run = argv[1], *command = argv[0];
	struct gn_acted acted = { .t = 0 };

	for (int i = 2; i < argc && strcmp(command, "publish"); i++)
		warn_of_rates(argv[i]);
	argv[1] = argv[0];
	const bool is_roll = !strcmp(command, "fault") && !strcmp(argv[2], "roll");
	int r = (is_roll ? roll : gn_act)(run, argv + 1, argc - 1, &acted, err);

	if (r == 0 && acted.is_futile && must_have_effect(command, argv[2]))
		return gn_fail(err, -EIO, "the fault had no effect on %s", acted.no_effect);
	if (r == 0 && o->verbosity >= 0)
		printf("%s, %.3f s after the run's start%s%s%s%s\n",
		       acted.is_futile		    ? "nothing done"
		       : strcmp(command, "publish") ? "done"
						    : "published",
		       (double)acted.t / GN_SEC, *acted.chosen ? "; chosen: " : "", acted.chosen,
		       *acted.no_effect ? "; no effect on " : "", acted.no_effect);
	return r;
}

/* ---- exec ---- */

int cmd_exec(const struct gn_options *o, int argc, char **argv, struct gn_err *err)
{
	GN_CLEANUP(gn_node_names_done) struct gn_node_names nodes = { 0 };
	struct gn_err lookup_err = { "" };
	char **command = argv + 3;

	if (argc > 3 && !strcmp(*command, "--"))
		command++;
	if (argc < 4 || !*command)
		return gn_fail(err, -EINVAL,
			       "exec: a command is missing; usage: gossipnet exec RUN NODES -- CMD...");
	gn_exec_share_pids(!o->isolated);
	if (gn_exec_nodes(argv[1], argv[2], &nodes, &lookup_err) < 0)
		return strchr(argv[2], ',') ? gn_fail(err, -ENOENT, "%s", lookup_err.text)
					    : gn_exec(argv[1], argv[2], command, err);
	if (nodes.n == 1)
		return gn_exec(argv[1], nodes.names[0], command, err);
	return gn_exec_many(argv[1], &nodes, command, err);
}

/* ---- probe ---- */

enum { SIZE_DEFAULT = 64 };

#define DURATION_DEFAULT (5 * GN_SEC)
#define INTERVAL_DEFAULT (20 * GN_MSEC)

static int parse_quantity(const char *option, const char *text, enum gn_quantity q, const char *what,
			  uint64_t *ret, struct gn_err *err)
{
	const char *unit;
	struct gn_err warning;

	if (gn_unit_parse(q, text, ret, &unit) != GN_UNIT_OK || *ret == 0)
		return gn_fail(err, -EINVAL, "--%s %s: expected %s", option, text, what);
	if (gn_rate_warning(text, &warning))
		gn_log(GN_LOG_WARNING, "--%s: %s", option, warning.text);
	return 0;
}

static int choose_interval(const struct gn_options *o, struct gn_probe_flow *flow, struct gn_err *err)
{
	uint64_t rate;

	if (!!o->interval + !!o->rate + o->flood > 1)
		return gn_fail(err, -EINVAL,
			       "probe: only one of --interval, --rate and --flood can be given");
	if (o->flood)
		return 0;
	flow->interval = INTERVAL_DEFAULT;
	if (o->interval)
		return parse_quantity("interval", o->interval, GN_QUANTITY_DURATION, "a time such as 10ms",
				      &flow->interval, err);
	if (!o->rate)
		return 0;
	int r = parse_quantity("rate", o->rate, GN_QUANTITY_RATE, "a rate such as 5mbit", &rate, err);

	if (r == 0)
		flow->interval = (flow->size + GN_PROBE_HEADERS) * 8 * GN_SEC / rate;
	if (r == 0 && flow->interval == 0)
		r = gn_fail(err, -EINVAL,
			    "--rate %s: more than one datagram per nanosecond; use "
			    "--flood to send as fast as possible",
			    o->rate);
	return r;
}

static int choose_length(const struct gn_options *o, struct gn_probe_flow *flow, struct gn_err *err)
{
	int r = 0;

	flow->count = GN_PROBE_COUNT_MAX;
	flow->duration = o->count ? GN_NEVER : DURATION_DEFAULT;
	if (o->count && o->duration)
		return gn_fail(err, -EINVAL, "probe: only one of --count and --duration can be given");
	if (o->count)
		return gn_option_count("count", o->count, 1, GN_PROBE_COUNT_MAX, &flow->count, err);
	if (o->duration)
		r = parse_quantity("duration", o->duration, GN_QUANTITY_DURATION, "a time such as 10s",
				   &flow->duration, err);
	if (r == 0 && flow->interval && flow->duration / flow->interval > GN_PROBE_COUNT_MAX)
		r = gn_fail(err, -EINVAL,
			    "probe: cannot send more than %d datagrams; use --count, a "
			    "shorter --duration or a longer --interval",
			    GN_PROBE_COUNT_MAX);
	return r;
}

static int choose_flow(const struct gn_options *o, struct gn_probe_flow *flow, struct gn_err *err)
{
	uint64_t size = SIZE_DEFAULT;
	int r = gn_option_count("size", o->size, GN_PROBE_SIZE_MIN, GN_PROBE_SIZE_MAX, &size, err);

	flow->size = (uint32_t)size;
	if (r == 0)
		r = choose_interval(o, flow, err);
	if (r == 0)
		r = choose_length(o, flow, err);
	return r;
}

int cmd_probe(const struct gn_options *o, int argc GN_UNUSED, char **argv, struct gn_err *err)
{
	const char *run = argv[1], *from = argv[2], *to = argv[3];
	struct gn_probe_flow flow = { 0 };
	struct gn_probe_report report;
	int r = choose_flow(o, &flow, err);

	if (r == 0 && !strcmp(from, to))
		r = gn_fail(err, -EINVAL,
			    "probe: source %s and destination %s are the same "
			    "node; name two different nodes",
			    from, to);
	if (r == 0)
		r = gn_probe_path(run, from, to, &flow, &report, err);
	if (r < 0)
		return r;
	if (report.refused)
		gn_log(GN_LOG_WARNING,
		       "%" PRIu64 " probe datagrams that reached %s were corrupted, or "
		       "dropped because the receiver was too slow",
		       report.refused, to);
	if (o->json)
		gn_probe_print_json(stdout, &report);
	else
		gn_probe_print(stdout, &report);
	return 0;
}

/* ---- capture ---- */

/* Write @text as the inside of a single-quoted YAML string. */
static void write_quoted(FILE *f, const char *text)
{
	for (; *text; text++) {
		if (*text == '\'')
			fputc('\'', f);
		fputc(*text, f);
	}
}

/* Translate the arguments into the YAML value of a topology's `capture:` key. A,B always names a link; A-B
 * names a link unless a node or group has that name. */
static int make_plan(const struct gn_options *o, char **args, int n, char **ret, struct gn_err *err)
{
	struct gn_string plan;
	FILE *f = gn_string_begin(&plan);
	GN_CLEANUP(gn_node_names_done) struct gn_node_names nodes = { 0 };
	int r = strchr(args[1], ',') ? -ENOENT : gn_exec_nodes(args[0], args[1], &nodes, err);

	if (r == 0) {
		fprintf(f, "{nodes: %s", args[1]);
	} else if (r == -ENOENT && strpbrk(args[1], "-,")) {
		fprintf(f, "{links: [");
		r = gn_entry_write_link(f, args[1], err);
		fprintf(f, "]");
	}
	if (o->count)
		fprintf(f, ", packets: %s", o->count);
	for (int i = 2; i < n; i++) {
		fprintf(f, i == 2 ? ", filter: '" : " ");
		write_quoted(f, args[i]);
	}
	fprintf(f, n > 2 ? "'}" : "}");
	*ret = gn_string_finish(&plan);
	return r;
}

/* Redirect standard output to the capture file, so that the file can be read while it grows. */
static int open_output(const char *output, struct gn_err *err)
{
	if (!strcmp(output, "-"))
		return isatty(STDOUT_FILENO)
			       ? gn_fail(err, -EINVAL,
					 "capture: refusing to write binary packet data to a terminal; "
					 "use -o FILE, or pipe -o - into wireshark -k -i -")
			       : 0;
	GN_CLEANUP(gn_close_p) int fd = gn_save_open(output);

	if (fd < 0)
		return gn_fail(err, fd, "cannot open %s: %s", output, strerror(-fd));
	return dup2(fd, STDOUT_FILENO) < 0
		       ? gn_fail(err, -errno, "cannot redirect the output to %s: %m", output)
		       : 0;
}

/* The coordinator of a distributed run collects the packets of all machines, so read them here. */
static int read_from_coordinator(const struct gn_running_found *found, char **args, bool quiet,
				 struct gn_err *err)
{
	struct gn_running_server server;
	struct gn_channel *connection;
	const int r = gn_running_connect(found->socket, &connection, &server, err);

	if (r < 0)
		return r;
	gn_channel_free(connection);
	GN_CLEANUP(gn_close_p) int run = pidfd_open(server.pid, 0);

	return run < 0 ? gn_fail(err, -errno, "cannot find the coordinator's process: %m")
		       : gn_capture_manual(args, run, quiet, err);
}

/* Start the packet reader inside a node. Only there is it certain to run on the network's kernel, which
 * may be the guest kernel. Return: as gn_exec(), with -EPIPE if the run has ended. */
static int read_in_node(const char *run, const char *node, uint64_t tap_id, const char *plan, bool quiet,
			struct gn_err *err)
{
	struct gn_running_found found, later;
	char program[PATH_MAX] = "", tap[24];
	int r = gn_running_find(run, &found, err);

	if (r == 0 && readlink("/proc/self/exe", program, sizeof(program) - 1) < 0)
		r = gn_fail(err, -errno, "cannot read /proc/self/exe: %m");
	if (r < 0)
		return r;
	snprintf(tap, sizeof(tap), "%" PRIu64, tap_id);
	char *command[] = { program,   (char *)"capture-node",	tap,
			    found.dir, (char *)(uintptr_t)plan, (char *)(quiet ? "-q" : NULL),
			    NULL };

	r = found.distributed ? read_from_coordinator(&found, command + 2, quiet, err)
			      : gn_exec(run, node, command, err);
	/* The reader exits with status 0 if it gets the hangup signal before gn_exec() notices the end. */
	return r == 0 && gn_running_find(found.dir, &later, NULL) < 0 ? -EPIPE : r;
}

/* Wait until the run has started, and list its hosts and routers. */
static int wait_for_nodes(const char *run, struct gn_node_names *ret, struct gn_err *err)
{
	struct gn_running_found found;
	struct gn_err not_yet;
	int r;

	while ((r = gn_running_find(run, &found, err)) == 0) {
		if (found.untrusted)
			return gn_fail(err, -EPERM, "the network %s belongs to another user", run);
		if (gn_exec_nodes(run, "all", ret, &not_yet) == 0)
			return 0;
		nanosleep(&(struct timespec){ .tv_nsec = 50 * GN_MSEC }, NULL);
	}
	return r;
}

int cmd_capture(const struct gn_options *o, int argc, char **argv, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *plan = NULL;
	GN_CLEANUP(gn_free_p) char *default_output = gn_format("%s.pcapng", argv[2]);
	const char *output = o->output ? o->output : default_output;
	struct gn_acted tap = { .t = 0 }; /* .t is the ID of the tap */
	GN_CLEANUP(gn_node_names_done) struct gn_node_names nodes = { 0 };
	int r = wait_for_nodes(argv[1], &nodes, err);

	if (r == 0)
		r = make_plan(o, argv + 1, argc - 1, &plan, err);
	GN_CLEANUP(gn_free_p) char *entry = r ? NULL : gn_format(GN_CAPTURE_VERB "%s", plan);

	if (r == 0)
		r = open_output(output, err);
	if (r == 0)
		r = gn_act_entry(argv[1], entry, &tap, err);
	if (r < 0)
		return r;
	/* Truncate an existing file only now that the capture has started. A pipe cannot be truncated
	 * (EINVAL). */
	if (strcmp(output, "-") && ftruncate(STDOUT_FILENO, 0) < 0 && errno != EINVAL)
		return gn_fail(err, -errno, "cannot truncate %s: %m", output);
	if (strcmp(output, "-"))
		gn_log(GN_LOG_INFO, "writing packets to %s; press Ctrl-C to stop", output);
	r = read_in_node(argv[1], nodes.names[0], (uint64_t)tap.t, plan, o->verbosity < 0, err);
	if (r != -EPIPE)
		return r;
	gn_log(GN_LOG_INFO, "the network has stopped; all packets captured until then were written");
	return 0;
}
