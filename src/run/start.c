/* SPDX-License-Identifier: MIT */
#include "run/start.h"

#include <fcntl.h>
#include <stdio.h>
#include <string.h>

#include "run/cgroups.h"
#include "run/counts.h"
#include "run/faults.h"
#include "run/processes.h"
#include "run/room.h"
#include "run/services.h"
#include "topo/load.h"
#include "net/firewall.h"
#include "net/network.h"
#include "net/rstp.h"
#include "node/enter.h"
#include "util/printable.h"
#include "view/commands.h"
#include "vm/vm.h"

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

void gn_run_say(struct gn_run *r, enum gn_log_level level, const char *text)
{
	if (!r->wanted.quiet)
		gn_progress_end(&r->progress);
	gn_log(level, "%s", text);
	if (level == GN_LOG_ERROR)
		snprintf(r->said.text, sizeof(r->said.text), "%s", text);
}

void gn_run_database(struct gn_run *r)
{
	struct gn_err err;

	r->has_database = true;
	if (gn_folder_publish(&r->folder, &err) < 0)
		gn_log(GN_LOG_WARNING, "%s", err.text);
	if (r->tell) {
		fprintf(r->tell, "%s %s", gn_control_name(r->control), r->folder.path);
		fclose(r->tell);
	}
	r->tell = NULL;
}

int gn_run_netns(const struct gn_topology *t, const struct gn_network *net, const char *name,
		 struct gn_err *err)
{
	uint32_t node;
	int r = gn_node_find(t, name, &node, err);

	return r < 0 ? r : gn_network_netns(net, node);
}

int gn_run_ending(const struct gn_outcome *outcome, void (*say)(void *context, const char *text),
		  void *context)
{
	const bool invalid = outcome->verdict.grade == GN_INVALID;
	GN_CLEANUP(gn_free_p)
	char *warning = invalid ? gn_format("do not trust this run: %s", outcome->verdict.reason) : NULL;

	if (warning)
		say(context, warning);
	switch (outcome->ending) {
	case GN_ENDED_DURATION:
	case GN_ENDED_INFORMED:
	case GN_ENDED_DONE:
		return invalid ? 3 : 0;
	case GN_ENDED_INTERRUPT:
		say(context, "interrupted; what happened until then is kept");
		return 1;
	case GN_ENDED_FAILURE:
		break;
	}
	return 1;
}

/* ---- on this kernel ---- */

struct here {
	struct gn_run *run;
	const struct gn_network *net;
	const struct gn_nodes *nodes;
	int hosts;
};

static void on_status(void *context, const struct gn_status *s)
{
	struct here *h = context;

	gn_run_status(h->run, s);
}

static void on_error(void *context, const char *text)
{
	struct here *h = context;

	gn_run_say(h->run, GN_LOG_ERROR, text);
}

static void on_warning(void *context, const char *text)
{
	struct here *h = context;

	gn_run_say(h->run, GN_LOG_WARNING, text);
}

static void on_database(void *context)
{
	struct here *h = context;

	gn_run_database(h->run);
}

static int netns_of(void *context, const char *node, struct gn_err *err)
{
	struct here *h = context;

	return gn_run_netns(h->run->topology, h->net, node, err);
}

static int program_of(void *context, const char *node)
{
	const struct here *h = context;

	return gn_nodes_program_files(h->nodes, node);
}

static void count(void *context, uint32_t process, struct gn_pack *p)
{
	const struct here *h = context;

	gn_counts_pack(h->nodes, process, p);
}

static void on_network(void *context, const struct gn_network *net, const struct gn_nodes *nodes)
{
	struct here *h = context;
	const struct gn_control_network network = {
		.netns = netns_of, .program = program_of, .count = count, .context = h, .hosts = h->hosts
	};

	h->net = net;
	h->nodes = nodes;
	gn_control_set_network(h->run->control, net ? &network : NULL);
}

static int act(void *context, const char *text, int64_t *ret_t, struct gn_err *err)
{
	return gn_live_faults_by_hand(context, text, ret_t, err);
}

static void on_faults(void *context, struct gn_live_faults *faults)
{
	struct here *h = context;

	gn_control_set_act(h->run->control, faults ? act : NULL, faults);
}

static int on_control(void *context)
{
	struct here *h = context;

	gn_control_handle(h->run->control);
	return 0;
}

int gn_run_here(struct gn_run *run, struct gn_err *err)
{
	struct here h = { .run = run, .hosts = -1 };
	const struct gn_emulation_options o = {
		.topology = run->topology,
		.folder = run->folder.path,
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
	struct gn_outcome outcome = { .ending = GN_ENDED_FAILURE };
	int r = gn_hosts_open(run->topology, &h.hosts, err);

	if (r == 0)
		r = gn_emulate(&o, &outcome, err);
	gn_close_p(&h.hosts);
	return r < 0 ? r : gn_run_ending(&outcome, on_error, &h);
}

/* ---- which kernel ---- */

/* Decide; *ret_guest. With auto, say why it is the guest. */
static int choose_kernel(const char *asked, const struct gn_topology *t, bool *ret_guest, struct gn_err *err)
{
	struct gn_err lack = { "" }, no_guest = { "" };

	if (asked && !strcmp(asked, "uml")) {
		int r = gn_vm_available(err);

		*ret_guest = true;
		return r < 0 ? gn_wrap(err, r, "--kernel uml") : 0;
	}
	int missing = gn_network_missing(t, &lack);

	*ret_guest = missing < 0;
	if (!missing)
		return 0;
	if (asked && !strcmp(asked, "host"))
		return gn_fail(err, missing,
			       "--kernel host: %s; use --kernel auto or uml to run in a guest kernel",
			       lack.text);
	int guest = gn_vm_available(&no_guest);

	if (guest < 0)
		return gn_fail(err, guest, "%s; and there is no guest kernel to run in: %s", lack.text,
			       no_guest.text);
	gn_log(GN_LOG_INFO, "running in a User-Mode Linux guest: %s", lack.text);
	return 0;
}

static int check_packages(const struct gn_topology *t, struct gn_err *err)
{
	struct gn_err warning;
	const int r = gn_services_missing(t, err);

	if (gn_rstp_installed(t, &warning) < 0)
		gn_log(GN_LOG_WARNING, "%s", warning.text);
	return r < 0 ? r : gn_firewall_installed(t, err);
}

/* Before anything is made: limits that the schedule wants must be possible here. */
static int check_limits(const struct gn_topology *t, struct gn_err *err)
{
	struct gn_cgroups *tried = NULL;
	int r = gn_cgroups_new(&tried, err);

	if (r == 0)
		r = gn_cgroups_prepare_for(tried, t, err);
	gn_cgroups_free(tried);
	return r;
}

int gn_live_prepare(const struct gn_topology *t, const char *kernel, bool *ret_guest, struct gn_err *err)
{
	int r = check_packages(t, err);

	if (r == 0)
		r = choose_kernel(kernel, t, ret_guest, err);
	if (r == 0 && !*ret_guest)
		r = check_limits(t, err);
	return r == 0 && !*ret_guest ? gn_room_make(t, err) : r;
}

/* ---- the command ---- */

static void say_failure(void *context, const char *text)
{
	gn_run_say(context, GN_LOG_ERROR, text);
}

/* Here, and from the result: a guest has a copy of the file, with other places. Return: @status, or a worse
 * one. */
static int judge_commands(struct gn_run *r, int status, struct gn_err *err)
{
	if (status < 0 || !r->topology->n_commands)
		return status;
	fflush(stdout);
	const int failed = gn_commands_blame(r->folder.path, r->topology, say_failure, r, err);

	return failed ? GN_MIN(failed, 1) : status;
}

/* Return: likewise. */
static int judge_checks(struct gn_run *r, int status, struct gn_grades *ret, struct gn_err *err)
{
	GN_CLEANUP(gn_grades_done) struct gn_grades own = { 0 };
	char total[GN_GRADES_TEXT];

	if (status < 0 || !r->has_database || !r->topology->n_checks)
		return status;
	const int read = gn_grades_read_folder(r->folder.path, ret ? ret : &own, err);

	if (read < 0 || own.passed == own.n)
		return read < 0 ? read : status;
	fflush(stdout);
	gn_run_say(r, GN_LOG_ERROR, gn_grades_total(&own, total));
	return 1;
}

/* The folder exists; carry out the run in it. */
static int run_in_folder(struct gn_run *r, bool guest, struct gn_err *err)
{
	const struct gn_control_options co = { .name = r->topology->name,
					       .folder = r->folder.path,
					       .nodes = r->topology->n_nodes,
					       .guest = guest };
	struct gn_err quiet;

	gn_log_set_file(r->folder.log_fd);
	gn_progress_init(&r->progress, stderr);
	int status = gn_control_open(&co, &r->control, err);

	if (status == 0)
		status = guest ? gn_run_in_guest(r, err) : gn_run_here(r, err);
	if (!r->wanted.quiet)
		gn_progress_end(&r->progress);
	r->control = gn_control_free(r->control);
	if (r->has_database) {
		gn_folder_give(&r->folder);
		/* After a failure the failure is what to report, not a summary that cannot be made. */
		int shown = gn_result_show(&r->folder, &r->wanted, status ? &quiet : err);

		if (status == 0 && shown < 0)
			status = shown;
		status = judge_commands(r, status, err);
	}
	gn_log_set_file(-1);
	return status;
}

/* A program that spoils the start takes its output with it: the end of that is shown. @why: "node NAME: ...".
 */
static void show_output(const struct gn_run *r, const char *why, struct gn_err *last_line)
{
	enum { SHOWN = 2000 };
	const size_t n = strncmp(why, "node ", 5) ? 0 : strcspn(why + 5, ":");
	GN_CLEANUP(gn_free_p)
	char *path = n ? gn_format("%s/nodes/%.*s/output", r->folder.path, (int)n, why + 5) : NULL;
	GN_CLEANUP(gn_close_p) int fd = path ? open(path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW) : -1;
	char text[SHOWN + 1];
	const off_t size = fd < 0 ? 0 : lseek(fd, 0, SEEK_END);
	const ssize_t got = size > 0 ? pread(fd, text, SHOWN, GN_MAX(size - SHOWN, (off_t)0)) : 0;

	if (got <= 0)
		return;
	text[got] = '\0';
	char *line = size > SHOWN ? strchr(text, '\n') : text;

	fprintf(stderr, "the end of what %.*s wrote:\n", (int)n, why + 5);
	for (char *rest = line, *next; (next = strsep(&rest, "\n"));) {
		gn_make_printable(next);
		if (!*next)
			continue;
		fprintf(stderr, "  %s\n", next);
		gn_fail(last_line, 0, "%s", next);
	}
}

/* A topology may be somebody else's. */
int gn_live_check_users(const struct gn_topology *t, struct gn_err *err)
{
	for (uint32_t v = 0; v < t->n_nodes; v++) {
		const struct gn_program *program = t->nodes[v].program;

		if (program && program->user)
			return gn_fail(
				err, -EINVAL,
				"the program of %s would run as user %s: add --trust if you trust this file",
				t->nodes[v].name, program->user);
	}
	return 0;
}

int gn_live_run(const struct gn_live_options *o, struct gn_err *err)
{
	const struct gn_topology *t = o->topology;
	struct gn_run run = { .topology = t, .wanted = o->wanted, .tell = o->tell };
	bool guest = false;
	int r = gn_topology_for_live(t, err);

	if (r == 0 && !o->trust)
		r = gn_live_check_users(t, err);
	if (r == 0)
		r = gn_live_prepare(t, o->kernel, &guest, err);
	if (r == 0)
		r = gn_folder_create(&run.folder, t, o->output, gn_topology_resolved(t), err);
	if (r < 0)
		return r;
	r = run_in_folder(&run, guest, err);
	r = judge_checks(&run, r, o->grades, err);
	if (r != 0 && !run.has_database) {
		show_output(&run, r < 0 ? err->text : run.said.text, o->last_line);
		gn_folder_remove(&run.folder);
	}
	if (r > 0)
		gn_fail(err, r, "%s", run.said.text);
	gn_folder_done(&run.folder);
	/* -EINVAL from the kernel is not the user's bad input. */
	return r == -EINVAL ? -EIO : r;
}
