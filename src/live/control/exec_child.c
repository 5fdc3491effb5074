/* SPDX-License-Identifier: MIT */
#include "live/control/exec_child.h"

#include <sched.h>

#include "live/control/exec_local.h"
#include "live/control/path_probe.h"
#include "live/node/faults/clock/tracer.h"
#include "live/node/sandbox/sandbox.h"
#include "topo/variables.h"
#include "util/compat.h"
#include "util/log.h"
#include "util/privileges.h"
#include "util/observer.h"

static void set_default_variable(void *context GN_UNUSED, const char *name, const char *value)
{
	setenv(name, value, 0);
}

/* Take the caller's environment. An agent keeps its own variables that describe the machine or the user. */
static void adopt_environment(const struct gn_exec_server_options *o, const struct gn_exec_start *start)
{
	static const char *const names[] = { "PATH",
					     "HOME",
					     "USER",
					     "LOGNAME",
					     "SHELL",
					     "TMPDIR",
					     "XDG_RUNTIME_DIR",
					     "LD_LIBRARY_PATH",
					     "LD_PRELOAD" };
	const char *own[GN_ARRAY_LEN(names)];

	for (size_t i = 0; i < GN_ARRAY_LEN(names); i++)
		own[i] = getenv(names[i]);
	environ = start->environment;
	for (size_t i = 0; o->clock && i < GN_ARRAY_LEN(names); i++)
		if (own[i])
			setenv(names[i], own[i], 1);
		else
			unsetenv(names[i]);
}

/* The three ways to run a command return its exit status or a negative errno, if they return at all. */
static int run_program(const struct gn_exec_start *start, const struct gn_enter *e, struct gn_err *err)
{
	int r = gn_sandbox_join(e, err);

	if (r == 0 && geteuid()) { /* see run_command() in exec_local.c */
		setenv("XTABLES_LOCKFILE", "/proc/self/ns/net", 0);
		r = gn_capabilities_keep_across_exec(err);
	}
	if (r < 0)
		return r;
	/* The directory may exist only on the caller's machine, which is no error. */
	if (chdir(start->dir) < 0 && chdir("/") < 0)
		return gn_fail(err, -errno, "cannot change to the directory /: %m");
	gn_close_all_but(GN_FDS(0, 1, 2));
	return gn_enter_exec(start->command, gn_clock_execvp, err);
}

/* The client's variables and directory apply only after root's privileges are gone. */
static int become_sudo_user(const void *context, struct gn_err *err)
{
	const struct gn_exec_start *start = context;
	const int r = gn_switch_to_sudo_user(err);

	if (r < 0)
		return r;
	for (char **variable = start->environment; *variable; variable++)
		putenv(*variable);
	return chdir(start->dir) && chdir("/") ? gn_fail(err, -errno, "cannot change to the directory /: %m")
					       : 0;
}

/* Run a command in a container, or for the user who ran sudo. */
static int run_guarded(const struct gn_exec_start *start, const struct gn_enter *e, struct gn_err *err)
{
	const struct gn_exec_local x = { .node = *e,
					 .is_container = start->in_container,
					 .prepare = become_sudo_user,
					 .context = start,
					 .command = start->command,
					 .run = pidfd_open(getppid(), 0) };

	gn_reset_signals();
	return x.run < 0 ? gn_fail(err, -errno, "cannot monitor the running network: %m")
			 : gn_exec_local(&x, err);
}

static int run_probe(const struct gn_exec_server_options *o, const struct gn_exec_start *start, int netns,
		     struct gn_err *err)
{
	int n = 0;

	if (setns(netns, CLONE_NEWNET) < 0)
		return gn_fail(err, -errno, "cannot enter the network namespace of %s: %m", start->node);
	while (start->command[2 + n])
		n++;
	gn_reset_signals();
	const int r = gn_probe_end(n, start->command + 2, o->clock, err);

	fflush(stdout);
	return r;
}

_Noreturn void gn_exec_child(const struct gn_exec_server_options *o, const struct gn_exec_start *start,
			     int netns, int hosts)
{
	const struct gn_enter e = { .netns = netns,
				    .node = start->node,
				    .hosts = hosts,
				    .shares_pids = start->shares_pids,
				    .is_debugger = o->serves_debugger };
	struct gn_err err = { "" };
	uint32_t node;

	if (e.is_debugger)
		gn_observer_ask(GN_OBSERVER_DEBUG, 0);
	gn_log_set_file(-1);
	gn_close_all_but(GN_FDS(0, 1, 2, netns, hosts));
	if (start->terminal)
		ioctl(STDIN_FILENO, TIOCSCTTY, 0);
	if (!o->as_sudo_user)
		adopt_environment(o, start);
	if (o->topology && gn_node_find(o->topology, start->node, &node, NULL) == 0)
		gn_group_variables(o->topology, node, set_default_variable, NULL);
	const int status = start->in_container || o->as_sudo_user ? run_guarded(start, &e, &err)
			   : start->is_probe			  ? run_probe(o, start, netns, &err)
								  : run_program(start, &e, &err);

	if (status && *err.text)
		dprintf(STDERR_FILENO, "gossipnet: %s\n", err.text);
	_exit(status < 0 ? 126 : status);
}
