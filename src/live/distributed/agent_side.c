/* SPDX-License-Identifier: MIT */
/* The entry point of a live run in an agent: prepares the machine, passes the run's messages and files to
 * the coordinator, and serves `gossipnet exec` and the published ports. */
#include <string.h>

#include "live/control/exec_server.h"
#include "live/distributed/node_files.h"
#include "live/node/container/container.h"
#include "live/ports/ports.h"
#include "live/shaper/tunnel/tunnels.h"
#include "live/start.h"
#include "util/user_namespace.h"

#define STATUS_INTERVAL (50 * GN_MSEC)

struct agent_run {
	const struct gn_agent_options *o;
	pid_t pid;
	struct gn_status shown;
	gn_time shown_at;
	const struct gn_network *net; /* NULL unless the nodes exist */
	const struct gn_nodes *nodes;
	struct gn_exec_server *exec;
	struct gn_ports *ports;
	int hosts;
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

/* ---- commands and ports ---- */

static int netns_of(void *context, const char *node, struct gn_err *err)
{
	const struct agent_run *a = context;

	return a->net ? gn_run_netns(a->o->topology, a->net, node, err)
		      : gn_fail(err, -EAGAIN, "the network's nodes are not available now");
}

static int program_of(void *context, const char *node)
{
	const struct agent_run *a = context;

	return gn_run_program(a->o->topology, a->nodes, node);
}

static int on_exec_message(void *context, uint32_t from, const struct gn_channel_message *m,
			   struct gn_err *err GN_UNUSED)
{
	const struct agent_run *a = context;

	gn_exec_server_message(a->exec, m);
	gn_dispatcher_watch(a->o->coordinator, from);
	return 0;
}

static int on_exec_ready(void *context)
{
	const struct agent_run *a = context;

	gn_exec_server_handle(a->exec);
	gn_dispatcher_watch(a->o->coordinator, 0);
	return 0;
}

static void listen_for_exec(struct agent_run *a, gn_message_handler *handler)
{
	for (enum gn_message_type type = GN_MESSAGE_EXEC_START; type <= GN_MESSAGE_EXEC_CREDIT; type++)
		gn_dispatcher_on(a->o->coordinator, type, handler, a);
}

static int start_exec_server(struct agent_run *a, struct gn_err *err)
{
	int r = gn_hosts_open(a->o->topology, &a->hosts, err);
	const struct gn_exec_server_options o = { .channel = gn_dispatcher_channel(a->o->coordinator, 0),
						  .netns = netns_of,
						  .program = program_of,
						  .context = a,
						  .topology = a->o->topology,
						  .hosts = a->hosts,
						  .clock = a->o->tunnels->clock };

	if (r == 0)
		r = gn_exec_server_new(&o, &a->exec, err);
	if (r == 0)
		listen_for_exec(a, on_exec_message);
	return r;
}

static void stop_serving(struct agent_run *a)
{
	listen_for_exec(a, NULL);
	a->ports = gn_ports_free(a->ports);
	a->exec = gn_exec_server_free(a->exec);
	gn_dispatcher_watch(a->o->coordinator, 0);
}

static void publish_ports(const struct agent_run *a)
{
	GN_CLEANUP(gn_free_p) char *text = gn_strdup(gn_ports_text(a->ports));
	struct gn_err why;

	if (gn_ports_start(a->ports, a->net, &why) < 0) {
		send_text(a, GN_MESSAGE_LOG, GN_LOG_ERROR, why.text);
		return;
	}
	for (char *rest = text, *line; (line = strsep(&rest, "\n")) && *line;)
		send_text(a, GN_MESSAGE_PORT, 0, line);
}

static void on_network(void *context, const struct gn_network *net, const struct gn_nodes *nodes)
{
	struct agent_run *a = context;

	a->net = net;
	a->nodes = nodes;
	if (net)
		publish_ports(a);
	else
		stop_serving(a);
}

/* ---- the run ---- */

static int prepare(struct agent_run *a, struct gn_environment *ret, struct gn_err *err)
{
	const struct gn_agent_options *o = a->o;
	int r = o->trust ? 0 : gn_live_check_trust(o->topology, err);

	if (r == 0)
		r = gn_live_prepare(o->topology, "host", "user", ret, err);
	if (r == 0)
		r = gn_containers_load(o->topology, err);
	if (r == 0 && o->topology->published)
		r = gn_ports_open(o->topology, &a->ports, err);
	if (r == 0 && ret->is_rootless)
		r = gn_user_namespace_enter_with(gn_containers_ids(), err);
	return r < 0 ? r : start_exec_server(a, err);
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
	struct agent_run a = { .o = o, .pid = getpid(), .hosts = -1 };
	struct gn_emulation_options eo = { .topology = o->topology,
					   .dir = o->dir,
					   .dispatcher = o->coordinator,
					   .tunnels = o->tunnels,
					   .context = &a,
					   .on_status = on_status,
					   .on_error = on_error,
					   .on_warning = on_warning,
					   .on_network = on_network,
					   .on_extra = on_exec_ready };
	struct gn_outcome outcome = { .failed_node = GN_NONE };

	gn_log_divert(on_log, &a);
	int r = prepare(&a, &eo.environment, err);

	if (r < 0) {
		send_text(&a, GN_MESSAGE_FAILURE, 0, err->text);
	} else {
		eo.extra_fd = gn_exec_server_fd(a.exec);
		r = gn_emulate(&eo, &outcome, err);
	}
	stop_serving(&a);
	gn_close_p(&a.hosts);
	send_files(&a);
	gn_log_divert(NULL, NULL);
	send_text(&a, GN_MESSAGE_DONE, outcome.failed_node, "");
	gn_dispatcher_wait(o->coordinator, has_output, o->coordinator, NULL);
	return r;
}
