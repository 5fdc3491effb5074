/* SPDX-License-Identifier: MIT */
/* Conducts `gossipnet run` from the check of its prerequisites to the report of its outcome and its exit
 * status. In between, a role executes the run on the host kernel or in a guest. */
#include "live/roles/start.h"

#include <fcntl.h>
#include <string.h>

#include "live/control/running.h"
#include "live/environment/capacity.h"
#include "live/features/features.h"
#include "live/net/firewall.h"
#include "live/net/network.h"
#include "live/net/rstp.h"
#include "live/process/cgroups.h"
#include "live/roles/roles.h"
#include "report/commands.h"
#include "store/node_data.h"
#include "topo/load/load.h"
#include "topo/load/warnings.h"
#include "util/printable.h"
#include "util/user_namespace.h"

/* ---- preparation ---- */

int gn_live_prepare(const struct gn_topology *t, const char *kernel, const char *shaper,
		    struct gn_environment *ret, struct gn_err *err)
{
	GN_CLEANUP(gn_features_free_p) struct gn_feature *features = gn_features_new(t);
	struct gn_err warning;

	if (gn_rstp_installed(t, &warning) < 0)
		gn_log(GN_LOG_WARNING, "%s", warning.text);
	gn_cgroups_remove_abandoned();
	int r = GN_FEATURES_TRY(features, check_packages, err);

	if (r == 0)
		r = gn_firewall_installed(t, err);
	if (r == 0)
		r = gn_environment_choose(t, kernel, shaper, ret, err);
	if (r == 0)
		r = GN_FEATURES_TRY(features, check_kernel, ret, err);
	if (r < 0 || ret->is_guest) /* the guest sets its own limits */
		return r;
	r = gn_cgroups_check(t, true, err);
	return r < 0 ? r : gn_capacity_reserve(t, ret, err);
}

static int prepare_coordinator(struct gn_run *r, struct gn_err *err)
{
	r->environment = (struct gn_environment){ .shaper = GN_SHAPER_USER,
						  .shares_page_cache = true,
						  .reason = "the run is distributed" };
	return gn_network_check_placement(r->topology, err);
}

/* ---- the run command ---- */

/* Execute the live run on the host kernel. Return: the exit status, or a negative errno with a message in
 * @err. */
static int run_on_host(struct gn_run *run, struct gn_err *err)
{
	const struct gn_emulation_options o = { .role = run->agents ? &gn_coordinator_role : &gn_local_role,
						.context = run,
						.topology = run->topology,
						.dir = run->dir.path,
						.environment = run->environment,
						.dispatcher = run->agents,
						.control = run->parent_control,
						.features = run->features,
						.server = run->control,
						.test = run->test };
	struct gn_outcome outcome = { .failed_node = GN_NONE };
	int r = run->environment.is_rootless ? gn_user_namespace_enter_with(run->opening.ids, err) : 0;

	if (r == 0)
		r = gn_emulate(&o, &outcome, err);
	run->failed_node = outcome.failed_node;
	return r < 0 ? r : gn_emulation_exit_status(&o, &outcome);
}

static void report_failure(void *context, const char *text)
{
	gn_run_log(context, GN_LOG_ERROR, text);
}

/* Report failed commands from the result. This happens on the host, because the guest has a copy of the
 * topology file with different line numbers. Return: @status, or a worse status. */
static int report_commands(struct gn_run *r, int status, struct gn_err *err)
{
	if (status < 0 || !r->topology->n_commands)
		return status;
	fflush(stdout);
	const int failed = gn_commands_report_failures(r->dir.path, r->topology, report_failure, r, err);

	return failed ? GN_MIN(failed, 1) : status;
}

/* Report failed checks. Return: @status, or a worse status. */
static int report_checks(struct gn_run *r, int status, struct gn_grades *ret, struct gn_err *err)
{
	GN_CLEANUP(gn_grades_done) struct gn_grades own = { 0 };
	char total[GN_GRADES_TEXT];

	if (status < 0 || !r->has_database || (!r->topology->n_checks && !r->test))
		return status;
	const int read = gn_grades_read_directory(r->dir.path, ret ? ret : &own, err);

	if (read < 0 || own.passed == own.n)
		return read < 0 ? read : status;
	fflush(stdout);
	gn_run_log(r, GN_LOG_ERROR, gn_grades_total(&own, total));
	return status && own.passed + own.unjudged == own.n ? status
							    : 1; /* an invalid run keeps its status */
}

/* @status does not include the checks. Return: @status, or an error. */
static int report_junit(const struct gn_run *r, const struct gn_live_options *o, gn_time began, int status,
			struct gn_err *err)
{
	const char *failure = status < 0 ? err->text : status ? r->last_error.text : NULL;
	struct gn_err *why = status < 0 ? NULL : err;
	int saved = o->junit ? gn_run_save_junit(r, o->junit, gn_now() - began, failure, why) : 0;

	if (!saved && o->writes_junit && r->has_database && (r->test || r->topology->n_checks)) {
		GN_CLEANUP(gn_free_p) char *path = gn_format("%s/junit.xml", r->dir.path);

		saved = gn_run_save_junit(r, path, gn_now() - began, failure, why);
	}
	return saved && status >= 0 ? saved : status;
}

static int check_test_node(const struct gn_run *r, struct gn_err *err)
{
	const char *name = r->test ? r->test->node : NULL;
	uint32_t node;

	if (name && gn_node_find(r->topology, name, &node, err) < 0)
		return gn_wrap(err, -EINVAL, "--in");
	if (name && (r->agents || r->environment.is_guest))
		return gn_fail(err, -EINVAL,
			       "--in: node %s runs %s; use -- gossipnet exec %s -- COMMAND instead", name,
			       r->agents ? "on an agent" : "in the guest kernel", name);
	return 0;
}

static void export_to_test(const struct gn_run *r)
{
	gn_test_command_export(r->test, GN_RUN_VARIABLE, r->dir.path);
	gn_test_command_export(r->test, GN_CONTROL_VARIABLE, gn_control_name(r->control));
}

/* Wait for the test command, and record its outcome. Its own load may make the verdict invalid, which matters
 * only to the checks of the topology. Return: the new @status of the run. */
static int end_test(struct gn_run *r, int status, struct gn_err *err)
{
	gn_test_command_stop(r->test);
	gn_test_command_wait(r->test, GN_NEVER);
	const int judged = r->has_database ? gn_run_judge_test(r, status < 0 ? NULL : err) : 0;

	if (judged && status >= 0)
		return judged;
	return status == 3 && !r->topology->n_checks ? 0 : status;
}

static void reclaim_files(const struct gn_run *r)
{
	struct gn_err err;

	if (r->opening.has_foreign_files && gn_result_dir_reclaim(r->dir.path, &err) < 0)
		gn_log(GN_LOG_WARNING, "%s", err.text);
}

/* Execute the run in its result directory, which already exists. */
static int run_in_directory(struct gn_run *r, struct gn_err *err)
{
	const struct gn_control_options co = { .name = r->topology->name,
					       .dir = r->dir.path,
					       .nodes = r->topology->n_nodes,
					       .agents = r->agents,
					       .test_guard = r->test ? r->test->guard : 0,
					       .environment = r->environment };
	struct gn_err quiet;

	gn_log_set_file(r->dir.log_fd);
	gn_progress_init(&r->progress, stderr);
	int status = gn_control_open(&co, &r->control, err);

	if (status == 0 && r->test)
		export_to_test(r);
	if (status == 0)
		status = r->environment.is_guest ? gn_run_in_guest(r, err) : run_on_host(r, err);
	if (!r->wanted.quiet)
		gn_progress_end(&r->progress);
	r->control = gn_control_free(r->control);
	if (r->has_database && status >= 0 && gn_run_record_exceeded_limits(r, err) < 0)
		status = -EIO;
	if (r->test)
		status = end_test(r, status, err);
	reclaim_files(r);
	if (r->has_database) {
		const int concluded = gn_run_conclude(r->topology, r->dir.path, status ? &quiet : err);

		if (status == 0)
			status = concluded;
		gn_result_dir_chown(&r->dir);
		/* After a failure, report that failure rather than an error in the summary. */
		int shown = gn_result_show(&r->dir, &r->wanted, status ? &quiet : err);

		if (status == 0 && shown < 0)
			status = shown;
		status = report_commands(r, status, err);
	}
	gn_log_set_file(-1);
	return status;
}

/* Print the end of the output of the node that failed during startup. */
static void show_output(const struct gn_run *r, struct gn_err *last_line)
{
	enum { SHOWN = 2000 };
	const char *node = r->topology->nodes[r->failed_node].name;
	GN_CLEANUP(gn_free_p) char *path = gn_format("%s/nodes/%s/output", r->dir.path, node);
	GN_CLEANUP(gn_close_p) int fd = open(path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW);
	char text[SHOWN + 1];
	const off_t size = fd < 0 ? 0 : lseek(fd, 0, SEEK_END);
	const ssize_t got = size > 0 ? pread(fd, text, SHOWN, GN_MAX(size - SHOWN, (off_t)0)) : 0;

	if (got <= 0)
		return;
	text[got] = '\0';
	char *line = size > SHOWN ? strchr(text, '\n') : text;

	fprintf(stderr, "last output of node %s:\n", node);
	for (char *rest = line, *next; (next = strsep(&rest, "\n"));) {
		gn_make_printable(next);
		if (!*next)
			continue;
		fprintf(stderr, "  %s\n", next);
		gn_fail(last_line, 0, "%s", next);
	}
}

/* Keep the logs of a run that has no result, unless it failed before it did anything. @err has the cause if
 * @status is negative; the caller shows it. */
static void end_failed_start(const struct gn_run *r, const struct gn_live_options *o, int status,
			     const struct gn_err *err)
{
	if (r->failed_node < r->topology->n_nodes)
		show_output(r, o->last_line);
	if (!*r->phase) {
		gn_result_dir_remove(&r->dir);
		return;
	}
	if (status < 0)
		dprintf(r->dir.log_fd, "gossipnet: %s\n", err->text);
	gn_result_dir_keep_logs(&r->dir, status < 0 ? err->text : r->last_error.text);
	if (!o->wanted.quiet)
		gn_log(GN_LOG_INFO, "the run did not start; its logs are in %s", r->dir.shown);
}

/* Apply --keep-data to a run that ends with @status, or point out that its node data is large. */
static void settle_node_data(const struct gn_run *r, const char *keep, int status)
{
	enum { MB = 1000000, LARGE = 50 * MB };

	if (keep && gn_has_word(status ? "never" : "never failed", keep))
		gn_node_data_remove(r->dir.path);
	const uint64_t size = r->wanted.quiet ? 0 : gn_node_data_size(r->dir.path);

	if (size >= LARGE)
		printf("node data: %.0f MB in %s%s\n", (double)size / MB, r->dir.shown,
		       keep ? "" : "; --keep-data failed keeps it only if the run fails");
}

int gn_live_run(const struct gn_live_options *o, struct gn_err *err)
{
	const struct gn_topology *t = o->topology;
	GN_CLEANUP(gn_features_free_p) struct gn_feature *features = gn_features_new(t);
	struct gn_run run = { .topology = t,
			      .features = features,
			      .opening = { &run.environment, .listening = o->listening },
			      .wanted = o->wanted,
			      .parent_control = o->control,
			      .notify = o->notify,
			      .agents = o->agents,
			      .test = o->test,
			      .failed_node = GN_NONE };
	const gn_time began = gn_now();
	int r = gn_topology_check_live(t, err);

	for (size_t i = 0; !r && gn_ignored_key_warning(t, GN_BACKEND_LIVE, i); i++)
		gn_log(GN_LOG_WARNING, "%s", gn_ignored_key_warning(t, GN_BACKEND_LIVE, i));
	if (r == 0 && !o->trust)
		r = gn_live_check_trust(t, err);
	if (r == 0)
		r = o->agents ? prepare_coordinator(&run, err)
			      : gn_live_prepare(t, o->kernel, o->shaper, &run.environment, err);
	if (r == 0)
		r = check_test_node(&run, err);
	if (r == 0)
		r = GN_FEATURES_TRY(features, open, &run.opening, err);
	if (r == 0)
		r = gn_result_dir_create(&run.dir, t, o->output, gn_topology_resolved(t), err);
	if (r < 0)
		return report_junit(&run, o, began, r, err);
	if (o->on_directory)
		o->on_directory(o->context, run.dir.path);
	if (!o->wanted.quiet)
		gn_regions_print_placement(t, stderr);
	GN_CLEANUP(gn_cleaner_dismiss)
	struct gn_cleaner guard GN_UNUSED = gn_result_dir_guard(run.dir.path, run.opening.has_foreign_files);

	r = run_in_directory(&run, err);
	r = report_junit(&run, o, began, r, err);
	r = report_checks(&run, r, o->grades, err);
	if (r != 0 && !run.has_database)
		end_failed_start(&run, o, r, err);
	if (r > 0)
		gn_fail(err, r, "%s", run.last_error.text);
	settle_node_data(&run, o->keep_data, r);
	gn_result_dir_done(&run.dir);
	/* Callers treat -EINVAL as invalid user input, which an EINVAL from the kernel is not. */
	return r == -EINVAL ? -EIO : r;
}
