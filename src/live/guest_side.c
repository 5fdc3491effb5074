/* SPDX-License-Identifier: MIT */
/* The guest side of `gossipnet run` in a User-Mode Linux guest kernel. gossipnet is the init process of
 * the guest, and executes one run. */
#include <string.h>

#include "live/counts.h"
#include "live/faults/faults.h"
#include "live/process/processes.h"
#include "live/capacity.h"
#include "live/start.h"
#include "topo/load.h"
#include "util/log.h"
#include "util/loop.h"
#include "live/node/enter.h"
#include "live/node/program/process.h"
#include "live/uml/disk.h"
#include "live/uml/guest_init.h"
#include "live/uml/guest_modules.h"
#include "live/control/exec_server.h"

#define JOB_TIMEOUT   (30 * GN_SEC)
#define DRAIN_TIMEOUT (5 * GN_SEC)
/* The host replies immediately unless it is overloaded, which the run's own measures then show. */
#define HOST_LOAD_TIMEOUT GN_SEC

struct guest {
	struct gn_channel *channel;
	char *dir;
	struct gn_environment environment;
	struct gn_topology *topology;
	const struct gn_network *net;
	const struct gn_nodes *nodes;
	struct gn_live_faults *faults; /* set while the run is active */
	struct gn_exec_server *exec;   /* set while the network exists */
	int hosts;
	struct gn_event_loop loop;
	struct gn_descriptor channel_ready, exec_ready; /* watch @channel and @exec */
	bool interrupted;
	bool host_gone; /* the host has closed the channel */
	struct gn_cpu_stats machine;
	bool has_machine; /* the host has sent @machine */
};

static void on_error(void *context, const char *text)
{
	const struct guest *g = context;

	gn_channel_send_text(g->channel, GN_MESSAGE_LOG, GN_LOG_ERROR, text, NULL);
}

static void on_warning(void *context, const char *text)
{
	const struct guest *g = context;

	gn_channel_send_text(g->channel, GN_MESSAGE_LOG, GN_LOG_WARNING, text, NULL);
}

static void on_status(void *context, const struct gn_status *s)
{
	struct guest *g = context;

	/* Drop the status if the channel is full, because the next one follows soon. */
	gn_channel_send(g->channel, GN_MESSAGE_STATUS, s, sizeof(*s), NULL);
}

static int netns_of(void *context, const char *node, struct gn_err *err)
{
	struct guest *g = context;

	return gn_run_netns(g->topology, g->net, node, err);
}

static void on_exec(struct gn_descriptor *d)
{
	gn_exec_server_handle(d->context);
}

static int program_of(void *context, const char *node)
{
	const struct guest *g = context;

	return gn_nodes_program_mntns(g->nodes, node);
}

static void on_network(void *context, const struct gn_network *net, const struct gn_nodes *nodes)
{
	struct guest *g = context;
	const struct gn_exec_server_options o = { .channel = g->channel,
						  .netns = netns_of,
						  .program = program_of,
						  .context = g,
						  .topology = g->topology,
						  .hosts = g->hosts };
	struct gn_err err;

	g->net = net;
	g->nodes = nodes;
	gn_descriptor_watch(&g->loop, &g->exec_ready, 0);
	g->exec = gn_exec_server_free(g->exec);
	if (!net)
		return;
	if (gn_exec_server_new(&o, &g->exec, &err) < 0) {
		on_error(g, err.text);
		return;
	}
	g->exec_ready = (struct gn_descriptor){ .fd = gn_exec_server_fd(g->exec),
						.on_ready = on_exec,
						.context = g->exec };
	gn_descriptor_watch(&g->loop, &g->exec_ready, EPOLLIN);
}

static void on_faults(void *context, struct gn_live_faults *faults)
{
	struct guest *g = context;

	g->faults = faults;
}

/* Execute a manual action from a control client on the host. */
static void handle_act(struct guest *g, const struct gn_channel_message *m)
{
	struct gn_err err = { "the run is about to end and accepts no more requests" };
	struct gn_unpack u = gn_message_payload(m);
	struct gn_acted acted;
	uint32_t session = gn_unpack_u32(&u);
	GN_CLEANUP(gn_free_p) char *text = gn_unpack_string(&u);
	int r = text && g->faults ? gn_live_faults_manual(g->faults, text, &acted, &err) : -EAGAIN;

	gn_channel_send_acted(g->channel, session, r, &acted, err.text);
}

/* Send the nodes' counters to a control client on the host. */
static void handle_count(struct guest *g, const struct gn_channel_message *m)
{
	struct gn_unpack u = gn_message_payload(m);
	const uint32_t session = gn_unpack_u32(&u);
	struct gn_pack p;

	if (!g->nodes) {
		gn_channel_send_failure(g->channel, session, -EAGAIN,
					"the run is about to end and accepts no more requests");
		return;
	}
	gn_pack_init(&p);
	gn_pack_u32(&p, session);
	gn_counts_pack(g->nodes, gn_unpack_u32(&u), &p);
	gn_channel_send_pack(g->channel, GN_MESSAGE_COUNTED, &p, NULL);
}

/* Watch the channel for writability only while output is pending. */
static int watch_channel(struct guest *g)
{
	return gn_descriptor_watch(&g->loop, &g->channel_ready, (uint32_t)gn_channel_events(g->channel));
}

static void handle_machine(struct guest *g, const struct gn_channel_message *m)
{
	g->has_machine = m->len == sizeof(g->machine);
	if (g->has_machine)
		memcpy(&g->machine, m->data, sizeof(g->machine));
}

static void on_channel(struct gn_descriptor *d)
{
	struct guest *g = d->context;
	struct gn_channel_message m;
	int r = gn_channel_flush(g->channel, NULL);

	while (r == 0 && (r = gn_channel_next(g->channel, &m, NULL)) == 1) {
		r = 0;
		if (m.type == GN_MESSAGE_INTERRUPT)
			g->interrupted = true;
		else if (m.type == GN_MESSAGE_MACHINE)
			handle_machine(g, &m);
		else if (m.type == GN_MESSAGE_ACT)
			handle_act(g, &m);
		else if (m.type == GN_MESSAGE_COUNT)
			handle_count(g, &m);
		else if (g->exec)
			gn_exec_server_message(g->exec, &m);
	}
	g->host_gone = r < 0;
}

static int on_extra(void *context)
{
	struct guest *g = context;

	gn_event_loop_run_once(&g->loop, 0);
	watch_channel(g);
	return g->interrupted || g->host_gone;
}

static bool ask_machine(void *context, struct gn_cpu_stats *ret)
{
	struct guest *g = context;
	const gn_time deadline = gn_now() + HOST_LOAD_TIMEOUT;

	g->host_gone = gn_channel_send(g->channel, GN_MESSAGE_MACHINE, NULL, 0, NULL) < 0;
	while (!g->has_machine && !g->host_gone && gn_now() < deadline) {
		watch_channel(g);
		gn_event_loop_run_once(&g->loop, deadline);
	}
	if (g->has_machine)
		*ret = g->machine;
	return g->has_machine;
}

/* Receive the first message from the host, which describes the job. */
static int receive_job(struct guest *g, struct gn_err *err)
{
	struct gn_channel_message m;
	int r = gn_channel_wait(g->channel, JOB_TIMEOUT, &m, err);

	if (r < 0)
		return r;
	if (m.type == GN_MESSAGE_INTERRUPT)
		return gn_fail(err, -EINTR,
			       "interrupted while booting the guest kernel; no result was written");
	struct gn_unpack u = gn_message_payload(&m);

	while (m.type == GN_MESSAGE_JOB && u.left && !u.bad) {
		GN_CLEANUP(gn_free_p) char *key = gn_unpack_string(&u);
		char *value = gn_unpack_string(&u);

		if (key && value && !strcmp(key, "folder") && !g->dir)
			g->dir = gn_steal_ptr(&value);
		else if (key && value && !strcmp(key, "user"))
			setenv("SUDO_UID", value, 1); /* gn_program_user() reads this variable */
		else if (key && value && !strcmp(key, "group"))
			setenv("SUDO_GID", value, 1);
		else if (key && value && !strcmp(key, "shaper"))
			g->environment.shaper = strcmp(value, "user") ? GN_SHAPER_NETEM : GN_SHAPER_USER;
		else if (key && value && !strcmp(key, "reason"))
			snprintf(g->environment.reason, sizeof(g->environment.reason), "%s", value);
		free(value);
	}
	return g->dir ? 0
		      : gn_fail(err, -EBADMSG,
				"the guest kernel received no job from the host, so it has no topology to run");
}

static int load(struct guest *g, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *file = gn_format("%s/topology.yaml", g->dir);
	const struct gn_load_options lo = { .file = file, .live = true };
	GN_CLEANUP(gn_diag_lines_done) struct gn_diag_lines errors = { 0 };

	if (!file)
		return gn_fail(err, -ENOMEM, "out of memory");
	int r = gn_topology_load(&lo, &g->topology, &errors);

	if (r == -EINVAL && errors.n)
		return gn_fail(err, r, "%s", errors.lines[0]);
	return r < 0 ? gn_fail(err, r, "%s: %m", file) : 0;
}

/* Save the nodes' files even after a failure, which they may explain. */
static int emulate_with_disk(const struct gn_emulation_options *o, struct gn_outcome *ret, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *nodes = gn_format("%s/nodes", o->dir);
	int r = nodes ? gn_guest_disk_mount(nodes, err) : gn_fail(err, -ENOMEM, "out of memory");
	struct gn_err why;

	if (r < 0)
		return r;
	r = gn_emulate(o, ret, err);
	if (gn_guest_disk_save(nodes, &why) < 0) {
		o->on_error(o->context, why.text);
		ret->ending = GN_ENDED_FAILURE;
	}
	return r;
}

static int run_job(struct guest *g, struct gn_outcome *ret, struct gn_err *err)
{
	int r = receive_job(g, err);

	if (r == 0)
		r = load(g, err);
	if (r == 0)
		r = gn_guest_load_modules_for(g->topology, err);
	if (r == 0)
		r = gn_hosts_open(g->topology, &g->hosts, err);
	if (r == 0)
		r = gn_event_loop_open(&g->loop, err);
	if (r < 0)
		return r;
	gn_capacity_reserve_neighbors(g->topology, &g->environment);
	g->channel_ready = (struct gn_descriptor){ .fd = gn_channel_fd(g->channel),
						   .on_ready = on_channel,
						   .context = g };
	r = watch_channel(g);
	if (r < 0)
		return gn_fail(err, r,
			       "the guest kernel cannot wait for control "
			       "messages from gossipnet on the host machine: %s",
			       strerror(-r));
	const struct gn_emulation_options o = {
		.topology = g->topology,
		.dir = g->dir,
		.environment = g->environment,
		.context = g,
		.on_status = on_status,
		.on_error = on_error,
		.on_warning = on_warning,
		.on_network = on_network,
		.on_faults = on_faults,
		.get_host_load = ask_machine,
		.extra_fd = g->loop.fd,
		.on_extra = on_extra,
	};

	return gn_needs_node_dirs(g->topology) ? emulate_with_disk(&o, ret, err) : gn_emulate(&o, ret, err);
}

static void send_done(struct guest *g, int status, uint32_t failed_node)
{
	sync(); /* the host reads run.db as soon as it receives DONE */
	gn_channel_send_u32s(g->channel, GN_MESSAGE_DONE, GN_U32S((uint32_t)status, failed_node), NULL);
	gn_channel_drain(g->channel, DRAIN_TIMEOUT, NULL);
}

int gn_live_run_as_guest(struct gn_err *err)
{
	struct guest g = { .environment = GN_GUEST_ENVIRONMENT, .hosts = -1, .loop = GN_EVENT_LOOP_NONE };
	struct gn_outcome outcome = { .ending = GN_ENDED_FAILURE, .failed_node = GN_NONE };

	if (getpid() != 1)
		return gn_fail(err, -EINVAL,
			       "`gossipnet guest` is an internal command that runs only as "
			       "the init process of the guest kernel");
	int r = gn_guest_start(&g.channel, err);

	if (r < 0)
		return r;
	r = run_job(&g, &outcome, err);
	if (r < 0)
		on_error(&g, err->text);
	send_done(&g, r < 0 ? 1 : gn_run_exit_status(&outcome, on_error, &g), outcome.failed_node);
	gn_close_p(&g.hosts);
	gn_event_loop_close(&g.loop);
	gn_topology_free(g.topology);
	free(g.dir);
	g.channel = gn_channel_free(g.channel);
	return 0;
}
