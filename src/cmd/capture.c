/* SPDX-License-Identifier: MIT */
/* `gossipnet capture`: write the packets of a running network to a file or a pipe. */
#include <inttypes.h>
#include <limits.h>
#include <string.h>
#include <time.h>

#include "cmd/cmd.h"
#include "live/control/capture.h"
#include "live/control/client.h"
#include "live/control/entry.h"
#include "live/control/running.h"
#include "util/compat.h"
#include "util/log.h"
#include "util/save.h"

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
