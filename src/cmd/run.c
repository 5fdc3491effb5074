/* SPDX-License-Identifier: MIT */
/* The commands that execute a topology: `gossipnet sim` in the simulator, and `gossipnet run` live. */
#include <string.h>
#include <sys/stat.h>

#include "cmd/cmd.h"
#include "live/roles/start.h"
#include "live/control/test_command.h"
#include "remote/agent/coordinator.h"
#include "report/junit.h"
#include "sim/simulated_run.h"
#include "store/directory.h"
#include "topo/load/load.h"
#include "ui/web_server/run_with_view.h"
#include "util/save.h"
#include "util/spawn.h"

int cmd_sim(const struct gn_options *o, int argc GN_UNUSED, char **argv, struct gn_err *err)
{
	GN_CLEANUP(gn_topology_free_p) struct gn_topology *t = NULL;
	int r = gn_options_load(o, argv[1], GN_LOAD_TO_SIMULATE, &t, err);
	const struct gn_simulated_options so = { .topology = t,
						 .output = o->output,
						 .cache = o->fresh ? GN_CACHE_REFRESH : GN_CACHE_USE,
						 .wanted = { .quiet = o->verbosity < 0,
							     .no_report = o->no_report } };

	return r < 0 ? r : gn_simulated_run(&so, err);
}

int gn_options_check_on(const struct gn_options *o, struct gn_err *err)
{
	const char *option = o->machines      ? "--machines"
			     : o->secret_file ? "--secret-file"
			     : o->agent_image ? "--agent-image"
			     : *o->with	      ? "--with"
					      : NULL;

	if (!o->on && option)
		return gn_fail(err, -EINVAL,
			       "%s applies only to a run on several machines; add --on, or remove the option",
			       option);
	if (o->on && o->free_ports)
		return gn_fail(
			err, -EINVAL,
			"--free-ports applies only to this machine; remove it, and omit the host ports in the file");
	if (o->on && o->shaper && !strcmp(o->shaper, "netem"))
		return gn_fail(
			err, -EINVAL,
			"--shaper netem: only the userspace shaper carries frames between machines; remove --shaper or --on");
	if (o->on && o->kernel && !strcmp(o->kernel, "uml"))
		return gn_fail(
			err, -EINVAL,
			"--kernel uml: a guest kernel cannot reach other machines; remove --kernel or --on");
	return 0;
}

struct gn_engine_options gn_options_engine(const struct gn_options *o, const char *file,
					   const struct gn_topology *t)
{
	return (struct gn_engine_options){ .topology = t,
					   .topology_file = file,
					   .on = o->on,
					   .machines_file = o->machines,
					   .secret_file = o->secret_file,
					   .agent_image = o->agent_image,
					   .trust = o->trust };
}

static int write_refusal(const void *message, FILE *out, struct gn_err *err GN_UNUSED)
{
	struct gn_junit junit;

	gn_junit_begin(&junit, "gossipnet");
	gn_junit_add(&junit, "the run succeeds", message, NULL, NULL);
	gn_junit_finish(&junit, "gossipnet run", 0, "", out);
	return 0;
}

static int check_test_options(const struct gn_options *o, struct gn_err *err)
{
	struct stat st;

	if (o->command ? !*o->command : o->in != NULL)
		return gn_fail(err, -EINVAL,
			       "run: a command is missing; usage: gossipnet run TOPO [--in NODE] -- CMD...");
	if (o->junit && lstat(o->junit, &st) == 0 && S_ISREG(st.st_mode)) /* in case this run is killed */
		return gn_save(o->junit, write_refusal, "the run has not finished", err);
	return o->junit ? gn_mkdir_above(o->junit, &(unsigned){ 0 }, err) : 0;
}

int cmd_run(const struct gn_options *o, int argc GN_UNUSED, char **argv, struct gn_err *err)
{
	GN_CLEANUP(gn_topology_free_p) struct gn_topology *t = NULL;
	const struct gn_view_options vo = { .listen = o->listen, .no_open = o->no_open };
	struct gn_test_command test = { .words = o->command, .node = o->in };
	int status = -1, r = gn_options_check_on(o, err);

	r = r ? r : check_test_options(o, err);
	r = r ? r : gn_options_load(o, argv[1], GN_LOAD_TO_RUN, &t, err);
	const struct gn_engine_options eo = gn_options_engine(o, argv[1], t);
	struct gn_live_options lo = { .topology = t,
				      .output = o->output,
				      .kernel = o->kernel,
				      .shaper = o->shaper,
				      .keep_data = o->keep_data,
				      .wanted = { .quiet = o->verbosity < 0, .no_report = o->no_report },
				      .listening =
					      o->free_ports ? GN_LISTEN_ON_FREE_PORTS : GN_LISTEN_AS_PLANNED,
				      .test = o->command ? &test : NULL,
				      .writes_junit = true,
				      .junit = o->junit,
				      .trust = o->trust };

	if (r == 0 && (o->view || o->listen))
		r = gn_fork_run_and_view(&vo, &lo.notify, &status, err);
	if (r == 0 && status < 0 && lo.test)
		r = gn_test_command_open(&test, err);
	if (r < 0 && o->junit) /* or the report of an earlier run would stand for this one */
		gn_save(o->junit, write_refusal, *err->text ? err->text : "the topology is invalid", NULL);
	if (r < 0 || status >= 0)
		return r < 0 ? r : status;
	r = o->on ? gn_coordinate(t, &lo, &eo, o->with, err) : gn_live_run(&lo, err);
	if (lo.test)
		gn_test_command_close(&test);
	return r >= 0 && test.status && !test.is_cut_short ? gn_exit_status(test.status) : r;
}
