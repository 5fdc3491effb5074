/* SPDX-License-Identifier: MIT */
/* The role of a run inside a User-Mode Linux guest kernel. gossipnet is the init process of
 * the guest, and executes one run. */

#include <string.h>
#include <sys/mount.h>
#include <sys/stat.h>

#include "live/control/entry.h"
#include "live/control/exec_server.h"
#include "live/environment/capacity.h"
#include "live/features/features.h"
#include "live/node/program/process.h"
#include "live/roles/roles.h"
#include "live/roles/start.h"
#include "live/uml/guest_init.h"
#include "live/uml/virtual_kernel.h"
#include "live/uml/vm.h"
#include "store/reader.h"
#include "topo/load/load.h"
#include "util/log.h"
#include "util/sysctl.h"

#define JOB_TIMEOUT   (30 * GN_SEC)
#define DRAIN_TIMEOUT (5 * GN_SEC)
/* The host replies immediately unless it is overloaded, which the run's own measures then show. */
#define HOST_LOAD_TIMEOUT GN_SEC
#define STEP		  (200 * GN_MSEC) /* between two messages of a run in virtual time */

enum { STEP_SHARE = 100 }; /* the steps of a stepped run grow to this part of the time since its last fault */

static const char wall_clock[] =
	"the run is in virtual time, which a command on the wall clock cannot follow; "
	"put it into the schedule, or use gossipnet replay --at TIME -- COMMAND";

struct guest {
	struct gn_channel *channel;
	struct gn_guest_job job;
	struct gn_topology *topology;
	struct emulation *e;
	bool serves_faults;
	struct gn_exec_server *exec;			/* set while the network exists */
	struct gn_descriptor channel_ready, exec_ready; /* watch @channel and @exec */
	bool host_gone;					/* the host has closed the channel */
	struct gn_cpu_stats machine;
	bool has_machine; /* the host has sent @machine */
	uint32_t stepper; /* the session that waits for the end of a step, or 0 */
	gn_time step_end, acted;
	struct gn_timer step;	/* makes sure of a tick after @step_end */
	struct gn_timer listen; /* reads the channel in virtual time while the run ends */
};

static void send_log(void *context, enum gn_log_level level, const char *text)
{
	const struct guest *g = context;

	gn_channel_send_text(g->channel, GN_MESSAGE_LOG, level, text, NULL);
}

static void show(struct emulation *e)
{
	const struct guest *g = e->o->context;

	/* Drop the status if the channel is full, because the next one follows soon. */
	gn_channel_send(g->channel, GN_MESSAGE_STATUS, &e->status, sizeof(e->status), NULL);
}

/* Watch the channel for writability only while output is pending. */
static void watch_channel(struct guest *g)
{
	if (g->job.environment.has_virtual_time && !g->exec)
		return;
	gn_descriptor_watch(&g->e->loop, &g->channel_ready, (uint32_t)gn_channel_events(g->channel));
	/* Virtual time must not pass while a debugger depends on the host. The channel is readable
	 * afterwards. */
	if (g->job.environment.has_virtual_time && !g->e->interrupted &&
	    gn_exec_server_awaits_client(g->exec) && !gn_channel_flush(g->channel, NULL))
		fsync(gn_channel_fd(g->channel));
}

static void on_exec(struct gn_descriptor *d)
{
	struct guest *g = d->context;

	gn_exec_server_handle(g->exec);
	watch_channel(g);
}

static void serve_network(struct emulation *e)
{
	struct guest *g = e->o->context;
	struct gn_err err;

	if (gn_emulation_exec_server(e, g->channel, NULL, &g->exec, &err) < 0) {
		gn_emulation_error(e, err.text);
		return;
	}
	g->exec_ready =
		(struct gn_descriptor){ .fd = gn_exec_server_fd(g->exec), .on_ready = on_exec, .context = g };
	gn_descriptor_watch(&e->loop, &g->exec_ready, EPOLLIN);
}

static void serve_debugger(struct emulation *e)
{
	serve_network(e);
	gn_emulation_show(e, GN_PHASE_DEBUGGING, 0, 0);
	watch_channel(e->o->context);
}

static void stop_serving(struct emulation *e)
{
	struct guest *g = e->o->context;

	gn_descriptor_watch(&e->loop, &g->exec_ready, 0);
	g->exec = gn_exec_server_free(g->exec);
}

static void serve_faults(struct emulation *e, bool serves)
{
	struct guest *g = e->o->context;

	g->serves_faults = serves;
	if (!serves && g->job.environment.has_virtual_time)
		gn_timer_set(&e->loop, &g->listen, gn_now() + STEP);
}

/* Execute a manual action from a control client on the host. */
static void handle_act(struct guest *g, const struct gn_channel_message *m)
{
	struct gn_err err = { "the run is about to end and accepts no more requests" };
	struct gn_unpack u = gn_message_payload(m);
	struct gn_acted acted;
	uint32_t session = gn_unpack_u32(&u);
	GN_CLEANUP(gn_free_p) char *text = gn_unpack_string(&u);

	if (g->job.replay.is_stepped && text && !strcmp(text, GN_ADVANCE_VERB)) {
		g->stepper = session;
		return;
	}
	if (text && strncmp(text, GN_INSPECT_VERB, strlen(GN_INSPECT_VERB))) {
		g->acted = gn_now();
		g->step_end = GN_MIN(g->step_end, g->acted + STEP);
		if (g->step.serial)
			gn_timer_set(&g->e->loop, &g->step, g->step_end);
	}
	int r = text && g->serves_faults ? gn_emulation_request(g->e, text, &acted, &err) : -EAGAIN;

	gn_channel_send_acted(g->channel, session, r, &acted, err.text);
}

/* Send the nodes' counters to a control client on the host. */
static void handle_count(struct guest *g, const struct gn_channel_message *m)
{
	struct gn_unpack u = gn_message_payload(m);
	const uint32_t session = gn_unpack_u32(&u);
	struct gn_pack p;

	if (!g->e->wired) {
		gn_channel_send_failure(g->channel, session, -EAGAIN,
					"the run is about to end and accepts no more requests");
		return;
	}
	gn_pack_init(&p);
	gn_pack_u32(&p, session);
	gn_emulation_count(g->e, gn_unpack_u32(&u), &p);
	gn_channel_send_pack(g->channel, GN_MESSAGE_COUNTED, &p, NULL);
}

/* Only a debugger and the driver of a stepped run act at a time that another run can repeat. */
static bool needs_wall_clock(const struct guest *g, const struct gn_channel_message *m)
{
	return g->job.environment.has_virtual_time &&
	       ((m->type == GN_MESSAGE_EXEC_START && !g->exec) ||
		(m->type == GN_MESSAGE_ACT && !g->job.replay.is_stepped));
}

static void on_channel(struct gn_descriptor *d)
{
	struct guest *g = d->context;
	struct gn_channel_message m;
	int r = gn_channel_flush(g->channel, NULL);

	while (r == 0 && (r = gn_channel_next(g->channel, &m, NULL)) == 1) {
		struct gn_unpack u = gn_message_payload(&m);

		r = 0;
		if (needs_wall_clock(g, &m))
			gn_channel_send_failure(g->channel, gn_unpack_u32(&u), -ENOTSUP, wall_clock);
		else if (m.type == GN_MESSAGE_INTERRUPT && m.len)
			gn_emulation_end_test(g->e, m.data[0]);
		else if (m.type == GN_MESSAGE_INTERRUPT)
			gn_emulation_interrupt(g->e);
		else if (m.type == GN_MESSAGE_MACHINE)
			g->has_machine = !gn_message_copy(&m, &g->machine, sizeof(g->machine));
		else if (m.type == GN_MESSAGE_ACT)
			handle_act(g, &m);
		else if (m.type == GN_MESSAGE_COUNT)
			handle_count(g, &m);
		else if (g->exec)
			gn_exec_server_message(g->exec, &m);
	}
	g->host_gone = r < 0;
	if (g->host_gone)
		gn_emulation_interrupt(g->e);
	watch_channel(g);
}

/* In virtual time, the channel raises no interrupt, so it is read with each status. fsync() on the channel
 * stops the whole guest until the host has sent something. */
static void show_and_listen(struct emulation *e)
{
	struct guest *g = e->o->context;

	if (g->exec) {
		show(e);
		return;
	}
	if (g->serves_faults && gn_now() < g->step_end)
		return;
	const gn_dur step =
		g->job.replay.is_stepped ? GN_MAX(STEP, (gn_now() - g->acted) / STEP_SHARE) : STEP;

	g->step_end = g->serves_faults ? gn_now() + step : 0;
	if (g->job.replay.is_stepped)
		gn_timer_set(&e->loop, &g->step, g->step_end ?: GN_NEVER);
	show(e);
	on_channel(&g->channel_ready);
	if (g->stepper) {
		gn_channel_send_acted(g->channel, g->stepper, 0, &(struct gn_acted){ 0 }, NULL);
		g->stepper = 0;
	}
	while (g->job.replay.is_stepped && g->serves_faults && !g->stepper && !e->interrupted) {
		fsync(gn_channel_fd(g->channel));
		on_channel(&g->channel_ready);
	}
}

static void on_listen(struct gn_timer *timer)
{
	struct guest *g = timer->context;

	on_channel(&g->channel_ready);
	gn_timer_poll(&g->e->loop, timer, STEP, GN_ACTIVITY_RECORDS);
}

static void get_host_load(struct emulation *e, struct gn_cpu_stats *ret)
{
	struct guest *g = e->o->context;
	const gn_time deadline = gn_now() + HOST_LOAD_TIMEOUT;

	g->host_gone = gn_channel_send(g->channel, GN_MESSAGE_MACHINE, NULL, 0, NULL) < 0;
	while (!g->has_machine && !g->host_gone && gn_now() < deadline) {
		watch_channel(g);
		gn_event_loop_run_once(&e->loop, deadline);
	}
	*ret = g->machine;
}

static int run(struct emulation *e, struct gn_err *err)
{
	struct guest *g = e->o->context;

	g->e = e;
	g->listen = (struct gn_timer){ .on_expire = on_listen, .context = g };
	g->channel_ready = (struct gn_descriptor){ .fd = gn_channel_fd(g->channel),
						   .on_ready = on_channel,
						   .context = g };
	int r = g->job.environment.has_virtual_time ? 0 : gn_emulation_watch(e, &g->channel_ready, err);

	if (r == 0)
		r = gn_local_set_up(e, err);
	return r < 0 ? r : gn_local_execute(e, err);
}

/* The guest treats its nodes like a local run. */
static struct gn_role guest_role(bool has_virtual_time)
{
	struct gn_role role = gn_local_role;

	role.run = run;
	role.show = has_virtual_time ? show_and_listen : show;
	role.defers_interrupt = NULL;
	role.log = send_log;
	role.serve_network = has_virtual_time ? NULL : serve_network;
	role.stop_serving = stop_serving;
	role.serve_debugger = serve_debugger;
	role.serve_faults = serve_faults;
	role.get_host_load = has_virtual_time ? NULL : get_host_load;
	return role;
}

/* Receive the first message from the host, which describes the job. */
static int receive_job(struct guest *g, struct gn_err *err)
{
	struct gn_channel_message m;

	if (gn_guest_has_virtual_time()) {
		gn_activity_enable();
		fsync(gn_channel_fd(g->channel)); /* see show_and_listen() */
	}
	int r = gn_channel_wait(g->channel, JOB_TIMEOUT, &m, err);

	if (r < 0)
		return r;
	if (m.type == GN_MESSAGE_INTERRUPT)
		return gn_fail(err, -EINTR,
			       "interrupted while booting the guest kernel; no result was written");
	if (m.type != GN_MESSAGE_JOB || gn_message_copy(&m, &g->job, sizeof(g->job)) < 0)
		return gn_fail(
			err, -EBADMSG,
			"the guest kernel received no job from the host, so it has no topology to run");
	GN_CLEANUP(gn_free_p) char *uid = gn_format("%u", g->job.uid), *gid = gn_format("%u", g->job.gid);

	setenv("SUDO_UID", uid, 1); /* gn_program_user() reads these variables */
	setenv("SUDO_GID", gid, 1);
	return 0;
}

static int mount_result(struct gn_guest_job *job, struct gn_err *err)
{
	if (mkdir(GN_VIRTUAL_RESULT, 0755) < 0 ||
	    mount("result", GN_VIRTUAL_RESULT, "hostfs", 0, job->dir) < 0)
		return gn_fail(err, -errno, "cannot mount %s in the guest kernel: %m", job->dir);
	strcpy(job->dir, GN_VIRTUAL_RESULT);
	return 0;
}

/* Save the nodes' files even after a failure, which they may explain. */
static int emulate_with_disk(const struct gn_emulation_options *o, struct gn_outcome *ret, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *nodes = gn_format("%s/nodes", o->dir);
	int r = gn_guest_disk_mount(nodes, err) ?: GN_FEATURES_TRY(o->features, enter_guest, o->dir, err);
	struct gn_err why;

	if (r < 0)
		return r;
	r = gn_emulate(o, ret, err);
	const int left = GN_FEATURES_TRY(o->features, leave_guest, o->dir, &why);

	if (gn_guest_disk_save(nodes, &why) < 0 || left < 0) {
		send_log(o->context, GN_LOG_ERROR, why.text);
		ret->ending = GN_ENDED_FAILURE;
	}
	return r;
}

/* Return: the exit status, or a negative errno. */
static int run_job(struct guest *g, struct gn_outcome *ret, struct gn_err *err)
{
	int r = receive_job(g, err);

	/* The mount comes first, because stored errors name the path of the topology. */
	if (r == 0 && g->job.environment.has_virtual_time)
		r = mount_result(&g->job, err);
	if (r == 0)
		r = gn_result_topology(g->job.dir, &g->topology, err);
	if (r == 0)
		r = gn_guest_load_modules_for(g->topology, err);
	if (r < 0)
		return r;
	g->topology->draws_by_name = g->job.environment.is_repeatable;
	gn_capacity_reserve_neighbors(g->topology, &g->job.environment);
	const struct gn_role role = guest_role(g->job.environment.has_virtual_time);
	GN_CLEANUP(gn_features_free_p) struct gn_feature *features = gn_features_new(g->topology);
	const struct gn_emulation_options o = { &role,
						g,
						g->topology,
						g->job.dir,
						.environment = g->job.environment,
						.replay = g->job.replay,
						.features = features };

	r = gn_needs_node_dirs(g->topology) ? emulate_with_disk(&o, ret, err) : gn_emulate(&o, ret, err);
	return r < 0 ? r : gn_emulation_exit_status(&o, ret);
}

static void send_done(struct guest *g, int status, const struct gn_outcome *outcome)
{
	struct gn_err busiest = { "" };
	struct gn_pack p;

	if (g->job.environment.has_virtual_time)
		gn_sysctl_write("/sys/module/files/parameters/save", "1"); /* see live/uml/inputs.h */
	sync(); /* the host reads run.db as soon as it receives DONE */
	if (g->job.environment.has_virtual_time)
		gn_virtual_kernel_busiest(&busiest);
	gn_pack_init(&p);
	gn_pack_u32(&p, (uint32_t)status);
	gn_pack_u32(&p, outcome->failed_node);
	gn_pack_string(&p, busiest.text);
	gn_pack_u32(&p, outcome->needs_real_disk);
	gn_channel_send_pack(g->channel, GN_MESSAGE_DONE, &p, NULL);
	gn_channel_drain(g->channel, DRAIN_TIMEOUT, NULL);
}

int gn_live_run_as_guest(struct gn_err *err)
{
	struct guest g = { .channel = NULL };
	struct gn_outcome outcome = { .failed_node = GN_NONE };

	if (getpid() != 1)
		return gn_fail(err, -EINVAL,
			       "`gossipnet guest` is an internal command that runs only as "
			       "the init process of the guest kernel");
	int r = gn_guest_start(&g.channel, err);

	if (r < 0)
		return r;
	r = run_job(&g, &outcome, err);
	if (r < 0)
		send_log(&g, GN_LOG_ERROR, err->text);
	send_done(&g, r < 0 ? 1 : r, &outcome);
	gn_topology_free(g.topology);
	g.channel = gn_channel_free(g.channel);
	return 0;
}
