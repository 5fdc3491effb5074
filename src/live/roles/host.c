/* SPDX-License-Identifier: MIT */
/* Connects a run to its user, for all roles on the host: it passes the run's state to the terminal, the
 * control socket and the test command. */
#include <string.h>

#include "live/roles/roles.h"

static bool follow_test(struct gn_run *r, const struct gn_status *s)
{
	if (strcmp(s->phase, "running")) {
		gn_test_command_stop(r->test);
	} else if (r->test->phase == GN_TEST_WAITING) {
		gn_progress_end(&r->progress);
		gn_test_command_start(r->test);
	} else if (r->test->phase == GN_TEST_RUNNING) {
		return gn_test_command_wait(r->test, 0);
	}
	return false;
}

bool gn_run_status(struct gn_run *r, const struct gn_status *s)
{
	if (strcmp(r->phase, s->phase)) {
		snprintf(r->phase, sizeof(r->phase), "%s", s->phase);
		gn_control_set_phase(r->control, s->phase);
		gn_log(GN_LOG_DEBUG, "phase: %s", s->phase);
	}
	const bool ends = r->test && follow_test(r, s);

	if (!r->wanted.quiet && (!r->test || r->test->phase == GN_TEST_WAITING))
		gn_progress_show(&r->progress, s, gn_now());
	return ends;
}

void gn_run_log(void *run, enum gn_log_level level, const char *text)
{
	struct gn_run *r = run;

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

static void on_control(struct gn_descriptor *d)
{
	gn_control_handle(d->context);
}

int gn_host_serve_control(struct emulation *e, struct gn_err *err)
{
	struct gn_run *r = e->o->context;

	r->control_ready = (struct gn_descriptor){ .fd = gn_control_fd(r->control),
						   .on_ready = on_control,
						   .context = r->control };
	return gn_emulation_watch(e, &r->control_ready, err);
}

void gn_host_show(struct emulation *e)
{
	struct gn_run *r = e->o->context;

	if (gn_run_status(r, &e->status))
		gn_emulation_end_test(e, r->test->is_interrupted);
}

bool gn_host_defers_interrupt(struct emulation *e, enum gn_signals_request request)
{
	const struct gn_run *r = e->o->context;

	return gn_test_command_interrupt(r->test, &e->signals, request);
}

/* After an error, the test command fails to enter its node. */
static int prepare_test_node(struct gn_run *r, struct emulation *e, struct gn_err *err)
{
	const int netns = gn_emulation_netns(e, r->test->node, err);
	const int result = netns < 0 ? netns : gn_control_listen_in(r->control, netns, err);

	if (result == 0)
		gn_test_command_set_node(r->test, netns, e->hosts);
	return result;
}

void gn_host_serve_nodes(struct emulation *e, void (*count)(void *e, uint32_t first, struct gn_pack *p))
{
	struct gn_run *r = e->o->context;
	const struct gn_control_network network = { .netns = gn_emulation_netns,
						    .program = gn_emulation_program,
						    .count = count,
						    .context = e,
						    .topology = e->t,
						    .hosts = e->hosts };
	struct gn_err err;

	gn_control_set_network(r->control, &network);
	if (r->test && r->test->node && prepare_test_node(r, e, &err) < 0)
		gn_run_log(r, GN_LOG_ERROR, err.text);
}

void gn_host_stop_serving(struct emulation *e)
{
	const struct gn_run *r = e->o->context;

	gn_control_set_network(r->control, NULL);
}

void gn_host_serve_faults(struct emulation *e, bool serves)
{
	const struct gn_run *r = e->o->context;

	gn_control_set_act(r->control, serves ? gn_emulation_request : NULL, e);
}
