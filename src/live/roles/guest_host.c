/* SPDX-License-Identifier: MIT */
/* Supervises the User-Mode Linux guest kernel of `gossipnet run` from the host: chooses its memory and users,
 * boots it, sends it the job, relays its messages and guards the files that it writes. The host keeps the
 * control socket, and passes its requests on to the guest. */
#include "live/fidelity/threads.h"
#include "live/roles/roles.h"

#include <string.h>
#include <sys/stat.h>

#include "live/collector/beliefs.h"
#include "live/control/client.h"
#include "live/environment/capacity.h"
#include "live/fidelity/cpu_load.h"
#include "live/node/mounts.h"
#include "live/node/program/process.h"
#include "live/process/cgroups.h"
#include "live/shaper/tap.h"
#include "live/uml/inputs.h"
#include "live/uml/virtual_kernel.h"
#include "live/uml/vm.h"
#include "store/store.h"
#include "store/tree.h"
#include "topo/check.h"
#include "topo/ethernet.h"
#include "topo/load/load.h"
#include "util/printable.h"
#include "util/proc.h"
#include "util/signals.h"
#include "util/spawn.h"

#define BOOT_TIMEOUT	 (60 * GN_SEC)
#define SHUTDOWN_TIMEOUT (3 * GN_SEC) /* after Ctrl-C; a shutdown normally takes under a second */

enum { HANG_FACTOR = 10 }; /* other load can slow down a healthy guest several times */

struct guest_run {
	struct gn_run *run;
	const char *db;	    /* the path of run.db */
	const char *inputs; /* and that of the inputs, in virtual time */
	struct gn_vm *vm;
	struct gn_channel *channel;    /* owned by @vm */
	struct gn_program_user user;   /* of programs that name none; root gives each node its own user */
	struct gn_program_user writer; /* owner of the host files that the guest creates, unless it is root */
	struct gn_signals signals;
	int guard; /* lock that keeps other writers out of run.db, or -1 */
	bool up;   /* the guest has sent HELLO */
	bool done;
	gn_time end_by;		    /* deadline for the guest's shutdown; GN_NEVER until it is requested */
	struct gn_cpu_load machine; /* host CPU load while the guest runs its nodes */
	bool watching;		    /* @machine is being sampled */
	gn_dur limit, spent;	    /* real time; the limit is 0 without virtual time */
	int status;		    /* exit status of the guest, valid if @done */
	struct gn_cgroup_events before; /* the boot */
	pid_t debugger;			/* relays the command of a stopped replay; or 0 */
	int debugger_fd;		/* its pidfd until it has been reaped, or -1 */
};

static int send_job(const struct guest_run *g, struct gn_err *err)
{
	struct gn_guest_job job = { .environment = g->run->environment,
				    .replay = g->run->replay,
				    .uid = g->user.uid,
				    .gid = g->user.gid };

	snprintf(job.dir, sizeof(job.dir), "%s", g->run->dir.path);
	return gn_channel_send(g->channel, GN_MESSAGE_JOB, &job, sizeof(job), err);
}

/* Announce run.db, and protect it from host processes, which cannot see the guest's file locks. */
static void guard_database(struct guest_run *g)
{
	struct gn_err err;

	if (gn_store_guard(g->db, &g->guard, &err) < 0)
		gn_log(GN_LOG_WARNING, "%s; do not open it for writing before the run is over", err.text);
	gn_run_database(g->run);
}

static void release_database(struct guest_run *g)
{
	gn_close_p(&g->guard);
	if (g->run->has_database)
		gn_store_unprotect(g->db);
}

static void start_debugger(struct guest_run *g)
{
	const struct gn_run *run = g->run;
	const struct gn_spawn_options o = { .name = "the command",
					    .death_signal = SIGTERM,
					    .keep = GN_FDS(0, 1, 2),
					    .ret_pidfd = &g->debugger_fd };
	struct gn_err err = { "" };

	gn_progress_end(&g->run->progress);
	g->limit = 0;
	g->debugger = gn_spawn(&o, &err);
	if (g->debugger < 0) {
		gn_run_log(g->run, GN_LOG_ERROR, err.text);
		gn_channel_send(g->channel, GN_MESSAGE_INTERRUPT, NULL, 0, NULL);
	}
	if (g->debugger)
		return;
	gn_log_set_file(-1);
	gn_reset_signals();
	gn_exec_share_pids(true);
	const int status = gn_exec(run->dir.path, run->topology->nodes[run->replay.node].name,
				   run->replay.command, &err);

	if (status < 0 && *err.text)
		gn_log(GN_LOG_ERROR, "%s", err.text);
	_exit(status < 0 ? EXIT_FAILURE : status);
}

static void reap_debugger(struct guest_run *g)
{
	*g->run->replay.command_status = gn_exit_status(gn_reap(g->debugger));
	close(gn_steal_fd(&g->debugger_fd));
}

static void handle_status(struct guest_run *g, const struct gn_channel_message *m)
{
	struct gn_status s;

	if (gn_message_copy(m, &s, sizeof(s)) < 0 || g->debugger)
		return;
	s.phase[sizeof(s.phase) - 1] = '\0';
	if (!g->watching && !g->run->environment.has_virtual_time && !strcmp(s.phase, "running")) {
		g->watching = true;
		gn_cpu_load_begin(&g->machine, GN_CPU_DESCENDANTS);
	}
	if (!g->run->has_database && gn_has_word("running " GN_PHASE_DEBUGGING, s.phase))
		guard_database(g);
	if (gn_run_status(g->run, &s))
		gn_channel_send(g->channel, GN_MESSAGE_INTERRUPT, &g->run->test->is_interrupted, 1, NULL);
	if (g->run->replay.command && !strcmp(s.phase, GN_PHASE_DEBUGGING))
		start_debugger(g);
}

/* What happens to the nodes while a stopped replay shuts down is not part of the run. */
static bool has_stopped(const struct gn_run *run)
{
	GN_CLEANUP(gn_free_p) char *snapshot = gn_format("%s/" GN_SNAPSHOT_FILE, run->dir.path);

	return run->replay.stops && access(snapshot, F_OK) == 0;
}

static void handle_log(struct guest_run *g, const struct gn_channel_message *m)
{
	struct gn_unpack u = gn_message_payload(m);
	uint32_t level = gn_unpack_u32(&u);
	GN_CLEANUP(gn_free_p) char *line = gn_unpack_string(&u);
	const char *path = line ? strstr(line, GN_VIRTUAL_RESULT) : NULL;
	GN_CLEANUP(gn_free_p)
	char *translated = path ? gn_format("%.*s%s%s", (int)(path - line), line, g->run->dir.path,
					    path + strlen(GN_VIRTUAL_RESULT))
				: NULL;

	if (line && level <= GN_LOG_DEBUG && !has_stopped(g->run))
		gn_run_log(g->run, (enum gn_log_level)level, translated ?: line);
}

static int add_cpu(void *sum, pid_t pid)
{
	*(gn_dur *)sum += gn_process_cpu(pid) + gn_process_reaped_cpu(pid);
	gn_proc_visit_children(pid, add_cpu, sum);
	return 0;
}

static void handle_done(struct guest_run *g, const struct gn_channel_message *m)
{
	struct gn_unpack u = gn_message_payload(m);
	uint32_t status = gn_unpack_u32(&u);

	g->run->failed_node = gn_unpack_u32(&u);
	GN_CLEANUP(gn_free_p) char *busiest = gn_unpack_string(&u);
	gn_dur cpu = 0;

	add_cpu(&cpu, gn_vm_pid(g->vm)); /* time(1) misses the processes that die with the guest */
	snprintf(g->run->guest_usage, sizeof(g->run->guest_usage), "guest: %.1f s of CPU time%s%s",
		 (double)cpu / 1e9, busiest && *busiest ? ", " : "", busiest ?: "");
	gn_make_printable(g->run->guest_usage);
	g->done = true;
	g->status = u.bad || status > 3 ? 1 : (int)status;
	if (g->run->parent_control)
		g->run->parent_control->needs_real_disk = gn_unpack_u32(&u);
}

static int send_machine(struct guest_run *g, struct gn_err *err)
{
	const struct gn_cpu_stats f = g->watching ? gn_cpu_load_end(&g->machine) : (struct gn_cpu_stats){ 0 };

	g->watching = false;
	return gn_channel_send(g->channel, GN_MESSAGE_MACHINE, &f, sizeof(f), err);
}

/* Each process of the guest is one of this machine too. Its limits must not pass for a program's failure. */
static int check_machine(const struct guest_run *g, struct gn_err *err)
{
	const struct gn_cgroup_events now = gn_cgroups_own_events();

	if (now.oom_kills > g->before.oom_kills)
		return gn_fail(err, -ENOMEM,
			       "the guest kernel's cgroup ran out of memory, and lost a process; raise the "
			       "container's --memory or systemd's MemoryMax=, or free some memory");
	if (now.refused_forks > g->before.refused_forks)
		return gn_fail(err, -EAGAIN,
			       "the guest kernel needs more processes than its cgroup allows; raise the "
			       "container's --pids-limit or systemd's TasksMax=");
	return g->vm ? gn_vm_check_space(g->vm, err) : 0;
}

static int handle_message(struct guest_run *g, const struct gn_channel_message *m, struct gn_err *err)
{
	if (gn_control_message(g->run->control, m))
		return 0;
	const int r = m->type == GN_MESSAGE_STATUS ? 0 : check_machine(g, err);

	if (r < 0)
		return r;
	switch (m->type) {
	case GN_MESSAGE_HELLO:
		g->up = true;
		return GN_FEATURES_TRY(g->run->features, hand_over, g->run->dir.path, err)
			       ?: send_job(g, err);
	case GN_MESSAGE_STATUS:
		handle_status(g, m);
		return 0;
	case GN_MESSAGE_LOG:
		handle_log(g, m);
		return 0;
	case GN_MESSAGE_MACHINE:
		return send_machine(g, err);
	case GN_MESSAGE_DONE:
		handle_done(g, m);
		return 0;
	default:
		return 0;
	}
}

static int handle_messages(struct guest_run *g, struct gn_err *err)
{
	struct gn_channel_message m;
	int r = gn_channel_flush(g->channel, err);

	while (r == 0 && (r = gn_channel_next(g->channel, &m, err)) == 1)
		r = handle_message(g, &m, err);
	return r == -EPIPE && !g->done ? gn_vm_fail(g->vm, err) : g->done ? 0 : r;
}

static int handle_signals(struct guest_run *g, struct gn_err *err)
{
	const enum gn_signals_request request = gn_signals_read(&g->signals);

	if (gn_test_command_interrupt(g->run->test, &g->signals, request))
		return 0;
	switch (request) {
	case GN_SIGNALS_NO_REQUEST:
		return 0;
	case GN_SIGNALS_INTERRUPT:
		g->run->was_interrupted = true;
		if (!g->run->has_database)
			return gn_fail(err, -EINTR, "interrupted %s; no result was written",
				       g->up ? "during startup" : "while booting the guest kernel");
		gn_channel_send(g->channel, GN_MESSAGE_INTERRUPT, NULL, 0, NULL);
		g->end_by = GN_MIN(g->end_by, gn_now() + SHUTDOWN_TIMEOUT);
		return 0;
	case GN_SIGNALS_FORCE:
		break;
	}
	return gn_fail(err, -EINTR, "interrupted a second time; the guest kernel was killed");
}

static int wait_and_handle(struct guest_run *g, gn_time booted_by, struct gn_err *err)
{
	struct pollfd fds[] = { { gn_channel_fd(g->channel), gn_channel_events(g->channel), 0 },
				{ g->signals.fd, POLLIN, 0 },
				{ gn_control_fd(g->run->control), POLLIN, 0 },
				{ g->debugger_fd, POLLIN, 0 } };
	const gn_time began = gn_now();
	const bool is_silent = poll(fds, GN_ARRAY_LEN(fds), GN_CPU_LOAD_WINDOW / GN_MSEC) == 0;

	g->spent += GN_MIN(gn_now() - began, GN_CPU_LOAD_WINDOW); /* a suspension does not count */
	if (g->watching)
		gn_cpu_load_poll(&g->machine);
	if (fds[3].revents) {
		reap_debugger(g);
		gn_channel_send(g->channel, GN_MESSAGE_INTERRUPT, NULL, 0, NULL);
	}
	/* None of these calls blocks. */
	int r = handle_signals(g, err);

	if (r == 0)
		r = is_silent ? check_machine(g, err) : 0;
	if (r == 0)
		r = handle_messages(g, err);
	if (r == 0)
		gn_control_handle(g->run->control);
	if (r == 0 && !g->done && gn_now() > g->end_by)
		r = gn_fail(err, -EINTR,
			    "interrupted; the guest kernel did not shut down in time and was killed");
	/* The guest enforces the limit itself, unless it hangs. */
	if (r == 0 && !g->done && g->limit && g->spent / HANG_FACTOR > g->limit + SHUTDOWN_TIMEOUT)
		r = gn_vm_fail(g->vm, err);
	return r == 0 && !g->done && !g->up && gn_now() > booted_by ? gn_vm_fail(g->vm, err) : r;
}

/*
 * Estimate the guest memory that depends on the topology: the protocol state of the nodes, all of which is
 * touched before the start; the log of membership beliefs; the tap of the checks; neighbor tables
 * and streams. TCP may use only half of the memory without being slowed down.
 */
static uint64_t own_memory(const struct gn_topology *t)
{
	enum { NEIGHBOR_BYTES = 512 }; /* bytes per neighbor entry in the kernel */
	const struct gn_cluster cluster = gn_cluster_of(t);
	const uint64_t members = cluster.members;
	struct gn_sizes sizes = { 0 };

	t->gossip.protocol->sizes(&cluster, &sizes);
	return (gn_any_check_pings(t) ? GN_TAP_MEMORY : 0) +
	       (t->ethernet ? t->ethernet->neighbors * NEIGHBOR_BYTES : 0) +
	       2 * gn_capacity_stream_memory(t) +
	       members * ((uint64_t)sizes.head + sizes.body + sizes.shared + cluster.max_events) +
	       (gn_tracks_membership(t->gossip.protocol, &cluster) ? members * members * GN_BELIEF_LOG_MEMORY
								   : 0);
}

static uint64_t memory_limits(const struct gn_topology *t)
{
	uint64_t sum = 0;

	for (const struct gn_action *a = t->actions; a < t->actions + t->n_actions; a++)
		if (a->what == GN_ACTION_MEMORY && !a->entry)
			sum += GN_MIN(a->value, UINT64_C(1) << 40) * a->n_targets;
	return sum;
}

/* Count scheduled commands as a few programs, so that they and their TCP buffers have memory too. */
static uint32_t programs_of(const struct gn_topology *t)
{
	enum { FOR_COMMANDS = 8 };

	return t->gossip.n_runners - (t->gossip.by_programs ? 0 : t->gossip.n_members) +
	       (gn_all_commands(t) ? FOR_COMMANDS : 0);
}

/* The guest creates all host files as one user. Under root, choose the user of the programs with `writable:`.
 */
static int choose_users(struct guest_run *g, struct gn_err *err)
{
	const struct gn_topology *t = g->run->topology;

	g->user = gn_invoking_user();
	sscanf(gn_inputs_fact(g->run->inputs, "user"), "%u:%u", &g->user.uid, &g->user.gid);
	for (uint32_t v = 0; !geteuid() && v < t->n_nodes; v++) {
		const struct gn_program *program = t->nodes[v].program;
		struct gn_program_user u;

		if (!program || !*program->writable)
			continue;
		const int r = gn_program_user(program, 0, &u, err);

		if (r < 0)
			return gn_wrap(err, r, "node %s", t->nodes[v].name);
		if (!program->user)
			g->user = u;
		if (u.uid && g->writer.uid && u.uid != g->writer.uid)
			return gn_fail(
				err, -EINVAL,
				"node %s: in the guest kernel, all programs with \"writable\" must run as the same user; give them the same \"user\"",
				t->nodes[v].name);
		if (u.uid)
			g->writer = u;
	}
	return 0;
}

/* Give the files that the guest has created in the result to the owner of the result. */
static void restore_owner(const struct guest_run *g)
{
	struct stat st;

	if (g->writer.uid && stat(g->run->dir.path, &st) == 0)
		gn_tree_chown(g->run->dir.path, g->writer.uid, st.st_uid, st.st_gid);
}

/* The guest does not outlive this process, so its run.db would otherwise show the run as killed. */
static void end_out_of_memory(void *context)
{
	struct guest_run *g = context;

	g->vm = gn_vm_free(g->vm);
	restore_owner(g);
	release_database(g);
	if (!g->run->has_database)
		gn_result_dir_keep_logs(&g->run->dir, "out of memory");
	else if (!g->done)
		gn_store_record_out_of_memory(g->db);
}

static int boot_and_loop(struct guest_run *g, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p)
	char *trace = g->run->trace ? gn_format("%s/%s", g->run->dir.path, g->run->trace) : NULL;
	struct gn_vm_options vo = {
		.argument = "guest",
		.has_virtual_time = g->run->environment.has_virtual_time,
		.release = g->run->kernel_release,
		.seed = g->run->topology->seed,
		.trace = trace,
		.inputs = g->inputs,
		.program = g->run->inputs ? gn_inputs_fact(g->run->inputs, "gossipnet") : NULL,
		.nodes = g->run->topology->n_nodes,
		.programs = programs_of(g->run->topology),
		.own_memory = own_memory(g->run->topology),
		.limits = memory_limits(g->run->topology),
		.disk_dir = gn_needs_node_dirs(g->run->topology) ? g->run->dir.path : NULL,
		.uid = g->writer.uid,
		.gid = g->writer.gid
	};
	struct gn_status booting = { .phase = "booting" };

	GN_FEATURES_DO(g->run->features, size_guest, &vo);
	g->limit = vo.limit;
	g->before = gn_cgroups_own_events();
	int r = gn_vm_start(&vo, &g->vm, err);

	if (r < 0)
		return check_machine(g, err) ?: r;
	gn_on_out_of_memory(end_out_of_memory, g);
	g->channel = gn_vm_channel(g->vm);
	gn_run_status(g->run, &booting);
	gn_control_set_channel(g->run->control, g->channel);
	for (const gn_time booted_by = gn_now() + BOOT_TIMEOUT; r == 0 && !g->done;)
		r = wait_and_handle(g, booted_by, err);
	const int cause = r == -EIO ? check_machine(g, err) : 0; /* of the kernel's death */

	gn_forget_on_out_of_memory(g);
	gn_control_set_channel(g->run->control, NULL);
	g->vm = gn_vm_free(g->vm);
	if (g->debugger_fd >= 0) {
		if (!gn_wait_for(g->debugger_fd, POLLIN, gn_now() + SHUTDOWN_TIMEOUT))
			kill(g->debugger, SIGKILL);
		reap_debugger(g);
	}
	return cause ?: r;
}

/* Check that the guest can access the topology file, the files that it references, and the result
 * directory. */
static int check_paths(const struct gn_run *run, struct gn_err *err)
{
	const char *file;
	int r = gn_vm_check_path(run->dir.path, err);

	for (size_t i = 0; r == 0 && (file = gn_topology_file(run->topology, i)); i++)
		r = gn_vm_check_path(file, err);
	return r;
}

int gn_run_in_guest(struct gn_run *run, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *db = gn_format("%s/run.db", run->dir.path);
	GN_CLEANUP(gn_free_p)
	char *inputs =
		run->environment.has_virtual_time ? gn_format("%s/" GN_INPUTS_FILE, run->dir.path) : NULL;
	struct guest_run g = { run,
			       db,
			       inputs,
			       .guard = -1,
			       .debugger_fd = -1,
			       .signals = GN_SIGNALS_NONE,
			       .end_by = GN_NEVER };
	int r = check_paths(run, err);

	if (r == 0)
		r = choose_users(&g, err);
	if (r == 0)
		r = gn_signals_open(&g.signals, err);
	if (r == 0 && inputs)
		r = gn_inputs_write(run->inputs, run->dir.path, err);
	if (r == 0)
		r = boot_and_loop(&g, err);
	if (r == 0 && inputs)
		r = gn_inputs_complete(run->topology, run->inputs, run->dir.path, err);
	if (r < 0 && inputs)
		unlink(inputs);
	restore_owner(&g);
	release_database(&g);
	gn_signals_close(&g.signals);
	return r < 0 ? r : g.status;
}
