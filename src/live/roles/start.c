/* SPDX-License-Identifier: MIT */
/* Conducts `gossipnet run` from the check of its prerequisites to its exit status. It sets up what surrounds
 * the run (the result directory, the control socket and the test command), has a role execute the run on the
 * host kernel or in a guest, and then winds those up again. */
#include "live/roles/start.h"

#include "live/control/running.h"
#include "live/environment/capacity.h"
#include "live/features/features.h"
#include "live/net/firewall.h"
#include "live/net/network.h"
#include "live/net/rstp.h"
#include "live/process/cgroups.h"
#include "live/roles/roles.h"
#include "live/uml/inputs.h"
#include "store/node_data.h"
#include "topo/ethernet.h"
#include "topo/load/load.h"
#include "topo/load/warnings.h"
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

static bool spans_machines(const struct gn_topology *t)
{
	for (uint32_t v = 1; t->placement && v < t->n_nodes; v++)
		if (t->placement->machine_of[v] != t->placement->machine_of[0])
			return true;
	return false;
}

/* An agent takes the DHCP addresses of other machines' nodes from the plan, for its DNS servers and for the
 * peers of a reset. */
static int check_placement(const struct gn_topology *t, struct gn_err *err)
{
	if (!t->ethernet || !t->ethernet->untuned || !spans_machines(t))
		return 0;
	for (const struct gn_interface *i = NULL; (i = gn_next_interface(t, i));)
		if (i->dhcp_client)
			return gn_fail(
				err, -EINVAL,
				"node %s: with `tuned: false`, the other machines cannot know its DHCP "
				"address; remove `tuned: false`, or run on one machine",
				t->nodes[i->node].name);
	return 0;
}

static int prepare_coordinator(struct gn_run *r, struct gn_err *err)
{
	r->environment = (struct gn_environment){ .shaper = GN_SHAPER_USER,
						  .shares_page_cache = true,
						  .reason = "the run is distributed" };
	return check_placement(r->topology, err);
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
	if (run->parent_control)
		run->parent_control->needs_real_disk = outcome.needs_real_disk;
	return r < 0 ? r : gn_emulation_exit_status(&o, &outcome);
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
		r->wanted.last_line = r->guest_usage;
		/* After a failure, report that failure rather than an error in the summary. */
		int shown = gn_result_show(&r->dir, &r->wanted, status ? &quiet : err);

		if (status == 0 && shown < 0)
			status = shown;
		status = gn_run_report_commands(r, status, err);
	}
	gn_log_set_file(-1);
	return status;
}

/* Apply --keep-data to a run that ends with @status, or point out that its node data is large. */
static void settle_node_data(const struct gn_run *r, const char *keep, int status)
{
	enum { MB = 1000000, LARGE = 50 * MB };

	if (keep && gn_has_word(status ? "never" : "never failed", keep))
		gn_node_data_remove(r->dir.path);
	const uint64_t size = r->wanted.quiet || r->wanted.no_summary ? 0 : gn_node_data_size(r->dir.path);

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
			      .replay = o->replay,
			      .kernel_release = o->kernel_release,
			      .trace = o->trace,
			      .inputs = o->inputs,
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
	if (r == 0 && *gn_inputs_fact(o->inputs, "archive")) /* which has the packages */
		r = gn_environment_choose(t, o->kernel, o->shaper, &run.environment, err);
	else if (r == 0)
		r = o->agents ? prepare_coordinator(&run, err)
			      : gn_live_prepare(t, o->kernel, o->shaper, &run.environment, err);
	if (r == 0)
		r = check_test_node(&run, err);
	if (r == 0)
		r = GN_FEATURES_TRY(features, open, &run.opening, err);
	if (r == 0)
		r = gn_result_dir_create(&run.dir, t, o->output, gn_topology_resolved(t), err);
	if (r < 0)
		return gn_run_report_junit(&run, o, began, r, err);
	if (o->on_directory)
		o->on_directory(o->context, run.dir.path);
	if (!o->wanted.quiet)
		gn_regions_print_placement(t, stderr);
	GN_CLEANUP(gn_cleaner_dismiss)
	struct gn_cleaner guard GN_UNUSED = gn_result_dir_guard(run.dir.path, run.opening.has_foreign_files);

	r = run_in_directory(&run, err);
	r = gn_run_report_junit(&run, o, began, r, err);
	r = gn_run_report_checks(&run, r, o->grades, err);
	if (r != 0 && !run.has_database)
		gn_run_end_failed_start(&run, o, r, err);
	if (r > 0)
		gn_fail(err, r, "%s", run.last_error.text);
	if (r && !run.was_interrupted && *run.guest_usage && !o->wanted.no_summary)
		GN_FEATURES_DO(features, remark_on_failure, &run.environment, run.dir.path);
	settle_node_data(&run, o->keep_data, r);
	gn_result_dir_done(&run.dir);
	/* Callers treat -EINVAL as invalid user input, which an EINVAL from the kernel is not. */
	return r == -EINVAL ? -EIO : r;
}
