/* SPDX-License-Identifier: MIT */
#include "live/start.h"

#include <fcntl.h>
#include <stdio.h>
#include <string.h>

#include "live/node/container/container.h"
#include "live/process/cgroups.h"
#include "live/conclude.h"
#include "live/counts.h"
#include "live/distributed/mirror.h"
#include "live/faults/clock_disk.h"
#include "live/faults/faults.h"
#include "live/process/processes.h"
#include "live/capacity.h"
#include "live/clients/clients.h"
#include "live/ports/ports.h"
#include "live/services.h"
#include "topo/container.h"
#include "topo/load.h"
#include "topo/regions/regions.h"
#include "live/net/firewall.h"
#include "live/net/network.h"
#include "live/net/rstp.h"
#include "live/node/enter.h"
#include "topo/warnings/unsupported_keys.h"
#include "util/printable.h"
#include "util/user_namespace.h"
#include "report/commands.h"

void gn_run_status(struct gn_run *r, const struct gn_status *s)
{
	if (strcmp(r->phase, s->phase)) {
		snprintf(r->phase, sizeof(r->phase), "%s", s->phase);
		gn_control_set_phase(r->control, s->phase);
		gn_log(GN_LOG_DEBUG, "phase: %s", s->phase);
	}
	if (!r->wanted.quiet)
		gn_progress_show(&r->progress, s, gn_now());
}

void gn_run_log(struct gn_run *r, enum gn_log_level level, const char *text)
{
	if (!r->wanted.quiet)
		gn_progress_end(&r->progress);
	gn_log(level, "%s", text);
	if (level == GN_LOG_ERROR)
		snprintf(r->last_error.text, sizeof(r->last_error.text), "%s", text);
}

void gn_run_database(struct gn_run *r)
{
	struct gn_err err;

	r->has_database = true;
	if (r->topology->stays_up) {
		GN_CLEANUP(gn_free_p)
		char *text =
			gn_format("running until all programs exit or you press Ctrl-C; their output is in "
				  "%s/nodes/*/output",
				  r->dir.shown);

		if (text)
			gn_run_log(r, GN_LOG_INFO, text);
	}
	if (gn_result_dir_set_latest(&r->dir, &err) < 0)
		gn_log(GN_LOG_WARNING, "%s", err.text);
	if (r->notify) {
		fprintf(r->notify, "%s %s", gn_control_name(r->control), r->dir.path);
		fclose(r->notify);
	}
	r->notify = NULL;
}

int gn_run_netns(const struct gn_topology *t, const struct gn_network *net, const char *name,
		 struct gn_err *err)
{
	uint32_t node;
	int r = gn_node_find(t, name, &node, err);

	if (r == 0 && gn_bridges(t->nodes[node].kind))
		gn_network_expose_switches(net);
	return r < 0 ? r : gn_network_netns(net, node);
}

int gn_run_program(const struct gn_topology *t, const struct gn_nodes *nodes, const char *name)
{
	uint32_t node;

	if (gn_node_find(t, name, &node, NULL) == 0 && gn_container_of(t, node))
		return gn_container_open_stage(node, NULL);
	return gn_nodes_program_mntns(nodes, name);
}

int gn_run_exit_status(const struct gn_outcome *outcome, void (*report)(void *context, const char *text),
		       void *context)
{
	const bool invalid = outcome->verdict.grade == GN_INVALID;
	GN_CLEANUP(gn_free_p)
	char *warning = invalid ? gn_format("this run is invalid: %s", outcome->verdict.reason) : NULL;

	if (warning)
		report(context, warning);
	switch (outcome->ending) {
	case GN_ENDED_DURATION:
	case GN_ENDED_INFORMED:
	case GN_ENDED_DONE:
		return invalid ? 3 : 0;
	case GN_ENDED_INTERRUPT:
		report(context, "interrupted; the data recorded so far was kept");
		return 1;
	case GN_ENDED_FAILURE:
		break;
	}
	return 1;
}

/* ---- running on the host kernel ---- */

struct host_run {
	struct gn_run *run;
	const struct gn_network *net;
	const struct gn_nodes *nodes;
	int hosts;
	unsigned ports_logged;
};

static void on_status(void *context, const struct gn_status *s)
{
	struct host_run *h = context;

	gn_run_status(h->run, s);
}

static void on_error(void *context, const char *text)
{
	struct host_run *h = context;

	gn_run_log(h->run, GN_LOG_ERROR, text);
}

static void on_warning(void *context, const char *text)
{
	struct host_run *h = context;

	gn_run_log(h->run, GN_LOG_WARNING, text);
}

static void on_database(void *context)
{
	struct host_run *h = context;

	gn_run_database(h->run);
}

static int netns_of(void *context, const char *node, struct gn_err *err)
{
	struct host_run *h = context;

	return gn_run_netns(h->run->topology, h->net, node, err);
}

static int program_of(void *context, const char *node)
{
	const struct host_run *h = context;

	return gn_run_program(h->run->topology, h->nodes, node);
}

static int on_port(void *context, uint32_t from, const struct gn_channel_message *m,
		   struct gn_err *err GN_UNUSED)
{
	struct host_run *h = context;
	struct gn_run *run = h->run;
	struct gn_unpack u = gn_message_payload(m);
	struct gn_err line;

	gn_unpack_u32(&u);
	GN_CLEANUP(gn_free_p) char *text = gn_unpack_string(&u);

	if (!text)
		return -EBADMSG;
	gn_make_printable(text);
	gn_fail(&line, 0, "%s on machine %s", text, run->topology->placement->machines[from].name);
	gn_control_add_port(run->control, line.text);
	gn_ports_log(h->ports_logged++, line.text);
	return 0;
}

static void count(void *context, uint32_t process, struct gn_pack *p)
{
	const struct host_run *h = context;

	if (h->run->agents && !process)
		gn_mirror_refresh_counters(h->run->agents);
	gn_counts_pack(h->nodes, process, p);
}

static void on_network(void *context, const struct gn_network *net, const struct gn_nodes *nodes)
{
	struct host_run *h = context;
	const struct gn_control_network network = {
		.netns = netns_of,
		.program = program_of,
		.count = count,
		.context = h,
		.topology = h->run->topology,
		.hosts = h->hosts,
	};
	struct gn_err err;

	h->net = net;
	h->nodes = nodes;
	gn_control_set_network(h->run->control, net ? &network : NULL);
	if (h->run->agents)
		gn_dispatcher_on(h->run->agents, GN_MESSAGE_PORT, net ? on_port : NULL, h);
	if (!net)
		gn_ports_stop(h->run->ports);
	else if (gn_ports_start(h->run->ports, net, &err) < 0)
		gn_run_log(h->run, GN_LOG_ERROR, err.text);
}

static int act(void *context, const char *text, struct gn_acted *ret, struct gn_err *err)
{
	return gn_live_faults_manual(context, text, ret, err);
}

static void on_faults(void *context, struct gn_live_faults *faults)
{
	struct host_run *h = context;

	gn_control_set_act(h->run->control, faults ? act : NULL, faults);
}

static int on_control(void *context)
{
	struct host_run *h = context;

	gn_control_handle(h->run->control);
	return 0;
}

int gn_run_on_host(struct gn_run *run, struct gn_err *err)
{
	struct host_run h = { .run = run, .hosts = -1 };
	const struct gn_emulation_options o = {
		.topology = run->topology,
		.dir = run->dir.path,
		.environment = run->environment,
		.dispatcher = run->agents,
		.context = &h,
		.on_status = on_status,
		.on_error = on_error,
		.on_warning = on_warning,
		.on_database = on_database,
		.on_network = on_network,
		.on_faults = on_faults,
		.extra_fd = gn_control_fd(run->control),
		.on_extra = on_control,
	};
	struct gn_outcome outcome = { .ending = GN_ENDED_FAILURE, .failed_node = GN_NONE };
	int r = run->environment.is_rootless ? gn_user_namespace_enter_with(gn_containers_ids(), err) : 0;

	if (r == 0)
		r = gn_hosts_open(run->topology, &h.hosts, err);
	if (r == 0)
		r = gn_emulate(&o, &outcome, err);
	run->failed_node = outcome.failed_node;
	gn_close_p(&h.hosts);
	return r < 0 ? r : gn_run_exit_status(&outcome, on_error, &h);
}

/* ---- preparation ---- */

static int check_packages(const struct gn_topology *t, struct gn_err *err)
{
	struct gn_err warning;
	const int r = gn_services_installed(t, err);

	if (gn_rstp_installed(t, &warning) < 0)
		gn_log(GN_LOG_WARNING, "%s", warning.text);
	return r < 0 ? r : gn_firewall_installed(t, err);
}

int gn_live_prepare(const struct gn_topology *t, const char *kernel, const char *shaper,
		    struct gn_environment *ret, struct gn_err *err)
{
	int r = check_packages(t, err);

	if (r == 0)
		r = gn_clients_check(t, err);
	if (r == 0)
		r = gn_environment_choose(t, kernel, shaper, ret, err);
	if (r == 0)
		r = gn_clock_disk_check(t, ret, err);
	if (r < 0 || ret->is_guest) /* the guest sets its own limits */
		return r;
	r = gn_cgroups_check(t, err);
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

	if (status < 0 || !r->has_database || !r->topology->n_checks)
		return status;
	const int read = gn_grades_read_directory(r->dir.path, ret ? ret : &own, err);

	if (read < 0 || own.passed == own.n)
		return read < 0 ? read : status;
	fflush(stdout);
	gn_run_log(r, GN_LOG_ERROR, gn_grades_total(&own, total));
	return status && own.passed + own.unjudged == own.n ? status
							    : 1; /* an invalid run keeps its status */
}

static int open_ports(struct gn_run *r, bool wanted, struct gn_err *err)
{
	if (!r->topology->published || r->agents) /* each agent publishes the ports of its nodes */
		return 0;
	if (wanted && !r->environment.is_guest)
		return gn_ports_open(r->topology, &r->ports, err);
	gn_log(GN_LOG_WARNING, "the key \"ports\" has no effect %s",
	       wanted ? "in the guest kernel; use --kernel host, or run the client with gossipnet exec"
		      : "here, because only gossipnet run publishes ports");
	return 0;
}

static void reclaim_files(const struct gn_run *r)
{
	const struct gn_topology *t = r->topology;
	bool has_containers = false;
	struct gn_err err;

	for (const struct gn_node *n = t->nodes; n < t->nodes + t->n_nodes; n++)
		has_containers |= n->program && n->program->container;
	if (has_containers && gn_result_dir_reclaim(r->dir.path, &err) < 0)
		gn_log(GN_LOG_WARNING, "%s", err.text);
}

/* Execute the run in its result directory, which already exists. */
static int run_in_directory(struct gn_run *r, struct gn_err *err)
{
	const struct gn_control_options co = { .name = r->topology->name,
					       .dir = r->dir.path,
					       .nodes = r->topology->n_nodes,
					       .agents = r->agents,
					       .ports = gn_ports_text(r->ports),
					       .environment = r->environment };
	struct gn_err quiet;

	gn_log_set_file(r->dir.log_fd);
	gn_progress_init(&r->progress, stderr);
	int status = gn_control_open(&co, &r->control, err);

	if (status == 0)
		status = r->environment.is_guest ? gn_run_in_guest(r, err) : gn_run_on_host(r, err);
	if (!r->wanted.quiet)
		gn_progress_end(&r->progress);
	r->control = gn_control_free(r->control);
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
	GN_CLEANUP(gn_close_p) int fd = path ? open(path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW) : -1;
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

/* The topology file may come from an untrusted source. */
int gn_live_check_trust(const struct gn_topology *t, struct gn_err *err)
{
	for (uint32_t v = 0; v < t->n_nodes; v++) {
		const struct gn_program *program = t->nodes[v].program;

		if (program && program->container && program->container->distrust)
			return gn_fail(err, -EINVAL, "%s; add --trust if you trust this file",
				       program->container->distrust);
		if (program && program->user)
			return gn_fail(err, -EINVAL,
				       "the program of node %s would run as user %s; add "
				       "--trust if you trust this topology file",
				       t->nodes[v].name, program->user);
	}
	return 0;
}

int gn_live_run(const struct gn_live_options *o, struct gn_err *err)
{
	const struct gn_topology *t = o->topology;
	struct gn_run run = { .topology = t,
			      .wanted = o->wanted,
			      .notify = o->notify,
			      .agents = o->agents,
			      .failed_node = GN_NONE };
	int r = gn_topology_check_live(t, err);

	for (size_t i = 0; !r && gn_ignored_key_warning(t, GN_BACKEND_LIVE, i); i++)
		gn_log(GN_LOG_WARNING, "%s", gn_ignored_key_warning(t, GN_BACKEND_LIVE, i));
	if (r == 0 && !o->trust)
		r = gn_live_check_trust(t, err);
	if (r == 0)
		r = o->agents ? prepare_coordinator(&run, err)
			      : gn_live_prepare(t, o->kernel, o->shaper, &run.environment, err);
	if (r == 0)
		r = open_ports(&run, o->publishes_ports, err);
	if (r == 0)
		r = gn_containers_load(t, err);
	if (r == 0)
		r = gn_result_dir_create(&run.dir, t, o->output, gn_topology_resolved(t), err);
	if (r < 0) {
		gn_ports_free(run.ports);
		return r;
	}
	if (o->on_directory)
		o->on_directory(o->context, run.dir.path);
	if (!o->wanted.quiet)
		gn_regions_print_placement(t, stderr);
	r = run_in_directory(&run, err);
	gn_ports_free(run.ports);
	r = report_checks(&run, r, o->grades, err);
	if (r != 0 && !run.has_database)
		end_failed_start(&run, o, r, err);
	if (r > 0)
		gn_fail(err, r, "%s", run.last_error.text);
	gn_result_dir_done(&run.dir);
	/* Callers treat -EINVAL as invalid user input, which an EINVAL from the kernel is not. */
	return r == -EINVAL ? -EIO : r;
}
