/* SPDX-License-Identifier: MIT */
/* The entry point of a live run in an agent: prepares the machine, and passes the run's messages and files to
 * the coordinator. */
#include <string.h>

#include "live/distributed/node_files.h"
#include "live/node/container/container.h"
#include "live/start.h"
#include "util/user_namespace.h"

#define STATUS_INTERVAL (50 * GN_MSEC)

struct agent_run {
	const struct gn_agent_options *o;
	pid_t pid;
	struct gn_status shown;
	gn_time shown_at;
};

static void send_text(const struct agent_run *a, enum gn_message_type type, uint32_t number, const char *text)
{
	struct gn_pack p;

	gn_pack_init(&p);
	gn_pack_u32(&p, number);
	gn_pack_string(&p, text);
	gn_dispatcher_send_pack(a->o->coordinator, 0, type, &p);
}

/* A child process inherits this callback, but must not use the connection. */
static bool on_log(void *context, enum gn_log_level level, const char *text)
{
	const struct agent_run *a = context;

	if (getpid() != a->pid)
		return false;
	send_text(a, GN_MESSAGE_LOG, level, text);
	return true;
}

static void on_error(void *context, const char *text)
{
	on_log(context, GN_LOG_ERROR, text);
}

static void on_warning(void *context, const char *text)
{
	on_log(context, GN_LOG_WARNING, text);
}

static void on_status(void *context, const struct gn_status *s)
{
	struct agent_run *a = context;

	if (!strcmp(s->phase, a->shown.phase) &&
	    (s->done == a->shown.done || gn_now() < a->shown_at + STATUS_INTERVAL))
		return;
	a->shown = *s;
	a->shown_at = gn_now();
	gn_dispatcher_send(a->o->coordinator, 0, GN_MESSAGE_STATUS, s, sizeof(*s));
}

static void on_network(void *context GN_UNUSED, const struct gn_network *net GN_UNUSED,
		       const struct gn_nodes *nodes GN_UNUSED)
{
}

static int prepare(const struct gn_agent_options *o, struct gn_environment *ret, struct gn_err *err)
{
	int r = o->trust ? 0 : gn_live_check_trust(o->topology, err);

	if (r == 0)
		r = gn_live_prepare(o->topology, "host", "user", ret, err);
	if (r == 0)
		r = gn_containers_load(o->topology, err);
	return r == 0 && ret->is_rootless ? gn_user_namespace_enter_with(gn_containers_ids(), err) : r;
}

static bool has_output(void *dispatcher, uint32_t i)
{
	return gn_channel_queued(gn_dispatcher_channel(dispatcher, i));
}

static void send_files(struct agent_run *a)
{
	struct gn_err why;

	if (gn_node_files_send_all(a->o->coordinator, a->o->dir, &why) < 0)
		on_warning(a, why.text);
}

int gn_live_run_as_agent(const struct gn_agent_options *o, struct gn_err *err)
{
	struct agent_run a = { .o = o, .pid = getpid() };
	struct gn_emulation_options eo = { .topology = o->topology,
					   .dir = o->dir,
					   .dispatcher = o->coordinator,
					   .tunnels = o->tunnels,
					   .context = &a,
					   .on_status = on_status,
					   .on_error = on_error,
					   .on_warning = on_warning,
					   .on_network = on_network,
					   .extra_fd = -1 };
	struct gn_outcome outcome = { .failed_node = GN_NONE };

	gn_log_divert(on_log, &a);
	int r = prepare(o, &eo.environment, err);

	if (r < 0)
		send_text(&a, GN_MESSAGE_FAILURE, 0, err->text);
	else
		r = gn_emulate(&eo, &outcome, err);
	send_files(&a);
	gn_log_divert(NULL, NULL);
	send_text(&a, GN_MESSAGE_DONE, outcome.failed_node, "");
	gn_dispatcher_wait(o->coordinator, has_output, o->coordinator, NULL);
	return r;
}
