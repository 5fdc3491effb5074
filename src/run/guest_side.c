/* SPDX-License-Identifier: MIT */
/* `run` with the network in the guest kernel: the guest's side. This program is its
 * init and carries out one run. */
#include <stdio.h>
#include <string.h>

#include "run/counts.h"
#include "run/faults.h"
#include "run/processes.h"
#include "run/room.h"
#include "run/start.h"
#include "topo/load.h"
#include "util/log.h"
#include "util/loop.h"
#include "node/enter.h"
#include "vm/guest_init.h"
#include "vm/guest_modules.h"
#include "vm/guest_exec.h"

#define JOB_PATIENCE   (30 * GN_SEC)
#define DRAIN_PATIENCE (5 * GN_SEC)
/* The host answers at once unless it is much too busy, which is then said by what the run itself has seen. */
#define MACHINE_PATIENCE GN_SEC

struct guest {
	struct gn_channel *channel;
	char *folder;
	struct gn_topology *topology;
	const struct gn_network *net;
	const struct gn_nodes *nodes;
	struct gn_live_faults *faults; /* while the run lasts */
	struct gn_guest_exec *exec;    /* while the network stands */
	int hosts;
	struct gn_event_loop loop;
	struct gn_descriptor heard, exec_ready; /* of the channel; of @exec */
	bool interrupted;
	bool gone; /* the host: nobody is there any more */
	struct gn_machine_figures machine;
	bool has_machine; /* the host has sent it */
};

static void say(struct guest *g, enum gn_log_level level, const char *text)
{
	GN_CLEANUP(gn_free_p) struct gn_pack *p = malloc(sizeof(*p));

	if (!p)
		return;
	gn_pack_init(p);
	gn_pack_u32(p, level);
	gn_pack_string(p, text);
	gn_channel_send_pack(g->channel, GN_MESSAGE_LOG, p, NULL);
}

static void on_error(void *context, const char *text)
{
	say(context, GN_LOG_ERROR, text);
}

static void on_warning(void *context, const char *text)
{
	say(context, GN_LOG_WARNING, text);
}

static void on_status(void *context, const struct gn_status *s)
{
	struct guest *g = context;

	/* A status that finds the line full is not worth waiting for: the next one comes soon. */
	gn_channel_send(g->channel, GN_MESSAGE_STATUS, s, sizeof(*s), NULL);
}

static int netns_of(void *context, const char *node, struct gn_err *err)
{
	struct guest *g = context;

	return gn_run_netns(g->topology, g->net, node, err);
}

static void on_exec(struct gn_descriptor *d)
{
	gn_guest_exec_handle(d->context);
}

static int program_of(void *context, const char *node)
{
	const struct guest *g = context;

	return gn_nodes_program_files(g->nodes, node);
}

static void on_network(void *context, const struct gn_network *net, const struct gn_nodes *nodes)
{
	struct guest *g = context;
	const struct gn_guest_exec_options o = { .channel = g->channel,
						 .netns = netns_of,
						 .program = program_of,
						 .context = g,
						 .hosts = g->hosts };
	struct gn_err err;

	g->net = net;
	g->nodes = nodes;
	gn_descriptor_watch(&g->loop, &g->exec_ready, 0);
	g->exec = gn_guest_exec_free(g->exec);
	if (!net)
		return;
	if (gn_guest_exec_new(&o, &g->exec, &err) < 0) {
		on_error(g, err.text);
		return;
	}
	g->exec_ready = (struct gn_descriptor){ .fd = gn_guest_exec_fd(g->exec),
						.on_ready = on_exec,
						.context = g->exec };
	gn_descriptor_watch(&g->loop, &g->exec_ready, EPOLLIN);
}

static void on_faults(void *context, struct gn_live_faults *faults)
{
	struct guest *g = context;

	g->faults = faults;
}

/* An action by hand, that a client of the host has sent. */
static void take_act(struct guest *g, const struct gn_vm_message *m)
{
	struct gn_err err = { "the run is about to end" };
	struct gn_pack p;
	struct gn_unpack u;
	int64_t t = 0;

	gn_unpack_init(&u, m->data, m->len);
	uint32_t session = gn_unpack_u32(&u);
	GN_CLEANUP(gn_free_p) char *text = gn_unpack_string(&u);
	int r = text && g->faults ? gn_live_faults_by_hand(g->faults, text, &t, &err) : -EAGAIN;

	gn_pack_init(&p);
	gn_pack_u32(&p, session);
	if (r < 0) {
		gn_pack_u32(&p, (uint32_t)-r);
		gn_pack_string(&p, err.text);
	} else {
		gn_pack_u64(&p, (uint64_t)t);
	}
	gn_channel_send_pack(g->channel, r < 0 ? GN_MESSAGE_EXEC_FAILED : GN_MESSAGE_ACTED, &p, NULL);
}

/* What nodes have counted, for a client of the host. */
static void take_count(struct guest *g, const struct gn_vm_message *m)
{
	struct gn_pack p;
	struct gn_unpack u;

	gn_unpack_init(&u, m->data, m->len);
	gn_pack_init(&p);
	gn_pack_u32(&p, gn_unpack_u32(&u));
	if (g->nodes) {
		gn_counts_pack(g->nodes, gn_unpack_u32(&u), &p);
	} else {
		gn_pack_u32(&p, EAGAIN);
		gn_pack_string(&p, "the run is about to end");
	}
	gn_channel_send_pack(g->channel, g->nodes ? GN_MESSAGE_COUNTED : GN_MESSAGE_EXEC_FAILED, &p, NULL);
}

/* The channel is watched for writing only while something waits to be written. */
static int watch_channel(struct guest *g)
{
	return gn_descriptor_watch(&g->loop, &g->heard, (uint32_t)gn_channel_events(g->channel));
}

static void take_machine(struct guest *g, const struct gn_vm_message *m)
{
	g->has_machine = m->len == sizeof(g->machine);
	if (g->has_machine)
		memcpy(&g->machine, m->data, sizeof(g->machine));
}

static void on_channel(struct gn_descriptor *d)
{
	struct guest *g = d->context;
	struct gn_vm_message m;
	int r = gn_channel_flush(g->channel, NULL);

	while (r == 0 && (r = gn_channel_next(g->channel, &m, NULL)) == 1) {
		r = 0;
		if (m.type == GN_MESSAGE_INTERRUPT)
			g->interrupted = true;
		else if (m.type == GN_MESSAGE_MACHINE)
			take_machine(g, &m);
		else if (m.type == GN_MESSAGE_ACT)
			take_act(g, &m);
		else if (m.type == GN_MESSAGE_COUNT)
			take_count(g, &m);
		else if (g->exec)
			gn_guest_exec_message(g->exec, &m);
	}
	g->gone = r < 0;
}

static int on_extra(void *context)
{
	struct guest *g = context;

	gn_event_loop_turn(&g->loop, 0);
	watch_channel(g);
	return g->interrupted || g->gone;
}

static bool ask_machine(void *context, struct gn_machine_figures *ret)
{
	struct guest *g = context;
	const gn_time patience = gn_now() + MACHINE_PATIENCE;

	g->gone = gn_channel_send(g->channel, GN_MESSAGE_MACHINE, NULL, 0, NULL) < 0;
	while (!g->has_machine && !g->gone && gn_now() < patience) {
		watch_channel(g);
		gn_event_loop_turn(&g->loop, patience);
	}
	if (g->has_machine)
		*ret = g->machine;
	return g->has_machine;
}

/* The host's first message: what to do. */
static int take_job(struct guest *g, struct gn_err *err)
{
	struct gn_vm_message m;
	int r = gn_channel_wait(g->channel, JOB_PATIENCE, &m, err);

	if (r < 0)
		return r;
	if (m.type == GN_MESSAGE_INTERRUPT)
		return gn_fail(err, -EINTR, "interrupted while booting; nothing is left");
	struct gn_unpack u;

	gn_unpack_init(&u, m.data, m.len);
	while (m.type == GN_MESSAGE_JOB && u.left && !u.bad) {
		GN_CLEANUP(gn_free_p) char *key = gn_unpack_string(&u);
		char *value = gn_unpack_string(&u);

		if (key && value && !strcmp(key, "folder") && !g->folder)
			g->folder = gn_steal_ptr(&value);
		else if (key && value && !strcmp(key, "user"))
			setenv("SUDO_UID", value, 1); /* as gn_program_user() expects it */
		free(value);
	}
	return g->folder ? 0 : gn_fail(err, -EBADMSG, "the host sent no job");
}

static int load(struct guest *g, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *file = gn_format("%s/topology.yaml", g->folder);
	const struct gn_load_options lo = { .file = file };
	GN_CLEANUP(gn_mistakes_done) struct gn_mistakes mistakes = { 0 };

	if (!file)
		return gn_fail(err, -ENOMEM, "out of memory");
	int r = gn_topology_load(&lo, &g->topology, &mistakes);

	if (r == -EINVAL && mistakes.n)
		return gn_fail(err, r, "%s", mistakes.lines[0]);
	return r < 0 ? gn_fail(err, r, "%s: %m", file) : 0;
}

static int carry_out(struct guest *g, struct gn_outcome *ret, struct gn_err *err)
{
	int r = take_job(g, err);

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
	gn_room_make_for_neighbours(g->topology, true);
	g->heard = (struct gn_descriptor){ .fd = gn_channel_fd(g->channel),
					   .on_ready = on_channel,
					   .context = g };
	r = watch_channel(g);
	if (r < 0)
		return gn_fail(err, r, "cannot wait for the host: %s", strerror(-r));
	const struct gn_emulation_options o = {
		.topology = g->topology,
		.folder = g->folder,
		.guest = true,
		.context = g,
		.on_status = on_status,
		.on_error = on_error,
		.on_warning = on_warning,
		.on_network = on_network,
		.on_faults = on_faults,
		.ask_machine = ask_machine,
		.extra_fd = g->loop.fd,
		.on_extra = on_extra,
	};

	return gn_emulate(&o, ret, err);
}

static void send_done(struct guest *g, int status)
{
	GN_CLEANUP(gn_free_p) struct gn_pack *p = malloc(sizeof(*p));

	if (!p)
		return; /* the host sees the guest end without a word and says so */
	gn_pack_init(p);
	gn_pack_u32(p, (uint32_t)status);
	sync(); /* the host reads run.db as soon as it hears DONE */
	gn_channel_send_pack(g->channel, GN_MESSAGE_DONE, p, NULL);
	gn_channel_drain(g->channel, DRAIN_PATIENCE, NULL);
}

int gn_live_run_as_guest(struct gn_err *err)
{
	struct guest g = { .hosts = -1, .loop = GN_EVENT_LOOP_NONE };
	struct gn_outcome outcome = { .ending = GN_ENDED_FAILURE };

	if (getpid() != 1)
		return gn_fail(err, -EINVAL,
			       "guest: is the guest kernel's first process, not a command for people");
	int r = gn_guest_start(&g.channel, err);

	if (r < 0)
		return r;
	r = carry_out(&g, &outcome, err);
	if (r < 0)
		say(&g, GN_LOG_ERROR, err->text);
	send_done(&g, r < 0 ? 1 : gn_run_ending(&outcome, on_error, &g));
	gn_close_p(&g.hosts);
	gn_event_loop_close(&g.loop);
	gn_topology_free(g.topology);
	free(g.folder);
	g.channel = gn_channel_free(g.channel);
	return 0;
}
