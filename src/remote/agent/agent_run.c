/* SPDX-License-Identifier: MIT */
#include "remote/agent/agent_run.h"

#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>

#include "live/node/container/container.h"
#include "live/process/cgroups.h"
#include "live/roles/start.h"
#include "live/shaper/tunnel/tunnels.h"
#include "remote/agent/delivery.h"
#include "remote/job/execute.h"
#include "sim/sim.h"
#include "topo/load/load.h"
#include "topo/machines/placement.h"
#include "util/sysctl.h"

#define WARNING "gossipnet: warning: "

struct worker {
	const struct gn_agent_worker_options *o;
	struct gn_channel *channel;
	char *root, *result; /* the directories of the job's files and of the nodes' files */
	struct gn_topology *t;
	struct gn_tunnels tunnels;
	uint32_t node; /* whose image is being received */
};

/* ---- requests ---- */

static int receive(struct worker *w, enum gn_message_type type, struct gn_channel_message *ret,
		   struct gn_err *err)
{
	int r;

	do
		r = gn_channel_wait(w->channel, GN_SEC, ret, NULL);
	while (r == -ETIMEDOUT);
	if (r < 0)
		return gn_fail(err, -ENOTCONN, "the coordinator has abandoned the run before its start");
	return ret->type == type ? 0 : gn_fail(err, -EBADMSG, "the coordinator sent an unexpected message");
}

static int download(struct worker *w, enum gn_message_type type, uint32_t layer, FILE *f, struct gn_err *err)
{
	const struct gn_delivery_request request = { w->node, layer };
	struct gn_channel_message m;
	int r = gn_channel_send(w->channel, type, &request, sizeof(request), err);

	while (!r && !(r = receive(w, type, &m, err)) && m.len)
		if (fwrite(m.data, m.len, 1, f) != 1)
			r = gn_fail(err, -errno, "cannot store what the coordinator sends: %m");
	return r;
}

/* The caller releases @ret, whose text ends with a NUL, even after a failure. */
static int download_to_memory(struct worker *w, enum gn_message_type type, struct gn_buffer *ret,
			      struct gn_err *err)
{
	struct gn_string s;
	const int r = download(w, type, GN_NONE, gn_string_begin(&s), err);

	ret->text = gn_string_finish(&s);
	ret->n = s.n;
	return r;
}

static int download_layer(void *worker, uint32_t layer, const char *diff_id GN_UNUSED, FILE *f,
			  struct gn_err *err)
{
	return download(worker, GN_MESSAGE_IMAGES, layer, f, err);
}

/* ---- the steps of the setup ---- */

static int greet(struct worker *w, struct gn_err *err)
{
	const uint64_t available = gn_sysctl_read("/proc/meminfo", "MemAvailable:", 0) * 1024;
	const uint64_t allowed = gn_cgroups_own_memory(), quota = gn_cgroups_own_cpus(),
		       cpus = gn_sim_cpu_count();
	const int r = gn_tunnels_open(&w->tunnels, w->o->tunnel_port, err);
	const struct gn_agent_hello hello = { GN_MIN(available, allowed), (uint32_t)GN_MIN(cpus, quota),
					      w->tunnels.port };

	return r ? r : gn_channel_send(w->channel, GN_MESSAGE_HELLO, &hello, sizeof(hello), err);
}

static int obtain_job(struct worker *w, struct gn_err *err)
{
	GN_CLEANUP(gn_buffer_done) struct gn_buffer job = { 0 };
	int r = gn_mkdir_parents(w->root, err);

	r = r ? r : gn_mkdir_parents(w->result, err);
	r = r ? r : download_to_memory(w, GN_MESSAGE_FILES, &job, err);
	return r ? r : gn_agent_job_load(&job, w->root, w->o->trust, &w->t, err);
}

static int apply_placement(struct worker *w, struct gn_delivered_placement *p, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) struct gn_placed_machine *machines = gn_alloc(p->n_machines, sizeof(*machines));
	const uint16_t *machine_of = (const void *)(p->machines + p->n_machines);

	w->tunnels.peers = gn_alloc(p->n_machines, sizeof(*w->tunnels.peers));
	for (uint32_t v = 0; v < w->t->n_nodes; v++)
		if (machine_of[v] >= p->n_machines)
			return gn_fail(err, -EBADMSG, "the coordinator placed a node on no machine");
	for (uint32_t i = 0; i < p->n_machines; i++) {
		struct gn_delivered_machine *m = &p->machines[i];

		m->name[sizeof(m->name) - 1] = '\0';
		machines[i] = (struct gn_placed_machine){ m->name, m->hello.cores, m->hello.memory };
		w->tunnels.peers[i].address = m->tunnel;
	}
	w->tunnels.key = p->tunnel_key;
	w->tunnels.n_machines = p->n_machines;
	w->tunnels.here = p->here;
	gn_topology_set_placement(w->t,
				  &(struct gn_placement){ machines, p->n_machines, machine_of, p->here });
	return 0;
}

static int obtain_placement(struct worker *w, struct gn_err *err)
{
	GN_CLEANUP(gn_buffer_done) struct gn_buffer item = { 0 };
	int r = download_to_memory(w, GN_MESSAGE_PLACEMENT, &item, err);
	struct gn_delivered_placement *p = (void *)item.text;

	if (!r &&
	    (item.n < sizeof(*p) || p->n_machines > GN_MACHINES_MAX || p->here >= p->n_machines ||
	     item.n != sizeof(*p) + p->n_machines * sizeof(*p->machines) + w->t->n_nodes * sizeof(uint16_t)))
		return gn_fail(err, -EBADMSG, "the coordinator sent an invalid placement");
	return r ? r : apply_placement(w, p, err);
}

static int obtain_images(struct worker *w, struct gn_err *err)
{
	for (w->node = 0; w->node < gn_program_slots(w->t); w->node++) {
		const struct gn_program *program = gn_program_in_slot(w->t, w->node);
		GN_CLEANUP(gn_buffer_done) struct gn_buffer offer = { 0 };

		if (!gn_image_source_of(program) || !gn_is_local(w->t, gn_node_of_slot(w->t, w->node)) ||
		    gn_container_image(program))
			continue;
		int r = download_to_memory(w, GN_MESSAGE_IMAGES, &offer, err);
		const struct gn_image_sender sender = { offer.text, download_layer, w };

		if (r || (r = gn_containers_receive(program, &sender, err)))
			return gn_wrap(err, r, "node %s", w->t->nodes[gn_node_of_slot(w->t, w->node)].name);
	}
	return 0;
}

/* ---- the worker ---- */

static void forward_warnings(struct worker *w, FILE *log)
{
	char line[2048];

	for (rewind(log); fgets(line, sizeof(line), log);) {
		line[strcspn(line, "\n")] = '\0';
		if (!strncmp(line, WARNING, strlen(WARNING)))
			gn_channel_send_text(w->channel, GN_MESSAGE_LOG, GN_LOG_WARNING,
					     line + strlen(WARNING), NULL);
	}
}

/* Child processes unpack the layers, and cannot use the channel. Their warnings pass through a log file. */
static int set_up(struct worker *w, struct gn_err *err)
{
	GN_CLEANUP(gn_fclose_p) FILE *log = fdopen(memfd_create("log", MFD_CLOEXEC), "r");
	int r = log && w->root && w->result ? greet(w, err) : gn_fail(err, -ENOMEM, "out of memory");
	struct gn_channel_message begin;

	if (r)
		return r;
	gn_log_set_file(fileno(log));
	r = obtain_job(w, err);
	r = r ? r : obtain_placement(w, err);
	r = r ? r : obtain_images(w, err);
	gn_log_set_file(-1);
	forward_warnings(w, log);
	r = r ? r : gn_channel_send(w->channel, GN_MESSAGE_JOB, "", 0, err);
	return r ? r : receive(w, GN_MESSAGE_JOB, &begin, err);
}

/* The coordinator closes the connection first. It may still be connecting to other agents, and would then
 * miss the cause. */
static void report_failure(struct worker *w, struct gn_err *err)
{
	struct gn_channel_message ignored;

	gn_job_strip_root(w->root, err->text);
	gn_channel_send_text(w->channel, GN_MESSAGE_FAILURE, 0, err->text, NULL);
	while (receive(w, GN_MESSAGE_JOB, &ignored, NULL) != -ENOTCONN)
		continue;
}

int gn_agent_work(void *options, const struct gn_run_connection *coordinator, const char *directory,
		  struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *real = realpath(directory, NULL);
	GN_CLEANUP(gn_free_p) char *root = real ? gn_format("%s/files", real) : NULL;
	GN_CLEANUP(gn_free_p) char *result = real ? gn_format("%s/result", real) : NULL;
	struct worker w = { .o = options,
			    .channel = coordinator->channel,
			    .root = root,
			    .result = result,
			    .tunnels.socket = -1 };
	struct gn_agent_options run = { .dir = result, .tunnels = &w.tunnels, .trust = w.o->trust };

	umask(022); /* the nodes read the job's files as other users */
	int r = set_up(&w, err);

	r = r ? r : gn_dispatcher_new(coordinator, 1, &run.coordinator, err);
	w.tunnels.clock = &coordinator->heartbeat->clock;
	run.topology = w.t;
	if (r)
		report_failure(&w, err);
	else
		r = gn_live_run_as_agent(&run, err);
	gn_dispatcher_free(run.coordinator);
	GN_CLEANUP(gn_free_p) struct gn_tunnel_peer *peers GN_UNUSED = w.tunnels.peers;

	gn_tunnels_close(&w.tunnels);
	gn_topology_free(w.t);
	return r;
}
