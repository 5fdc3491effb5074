/* SPDX-License-Identifier: MIT */
/* Executes the faults that damage a node's files, and records the damage. A child process does the damage, in
 * the node's sandbox and with the rights of its program. */
#include "live/faults/files.h"

#include <fcntl.h>
#include <fnmatch.h>
#include <sched.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/resource.h>

#include "live/disks/disks.h"
#include "live/faults/programs.h"
#include "live/node/container/container.h"
#include "live/node/faults/disk/damage.h"
#include "live/node/faults/setup.h"
#include "live/node/sandbox/sandbox.h"
#include "live/node/shm.h"
#include "topo/container.h"
#include "util/mount.h"
#include "util/printable.h"
#include "util/spawn.h"
#include "util/walk.h"

#define JOB_TIMEOUT (60 * GN_SEC)

/* The child writes reports of the form "KIND AMOUNT PATH" with a NUL byte. The last one has this kind, and an
 * error message or nothing as its path. */
enum { END = GN_N_DAMAGE_KINDS };

struct gn_file_job {
	pid_t pid; /* or 0 */
	int pidfd, reports;
	int64_t t;
	uint64_t count; /* of the node's jobs so far */
};

struct task {
	const struct gn_live_faults *c;
	const struct gn_action *a;
	uint32_t node;
	gn_time when; /* CLOCK_REALTIME */
	int hosts, parent, supervisor, reports, mounts;
	const char *emptied; /* the path in the node of the directory that empty_memory() is emptying */
};

/* ---- in the child ---- */

struct paths {
	const char **of; /* ends with NULL; not freed, because the child exits */
	size_t n, cap;
};

static gn_strv add_path(struct paths *p, const char *path)
{
	*GN_APPEND(p->of, p->n, p->cap) = path;
	return p->of;
}

/* A mount point is at the real path, such as /run/x for /var/run/x. */
static const char *real_path(int root, const char *path)
{
	GN_CLEANUP(gn_close_p) int fd = gn_root_open(root, path, O_PATH);
	GN_CLEANUP(gn_free_p) char *link = gn_format("/proc/self/fd/%d", fd);
	GN_CLEANUP(gn_free_p) char *top = gn_format("/proc/self/fd/%d", root);
	char real[PATH_MAX] = "", prefix[PATH_MAX] = "";

	if (readlink(link, real, sizeof(real) - 1) < 0 || readlink(top, prefix, sizeof(prefix) - 1) < 0)
		return path;
	const char *inside = real + (prefix[1] && gn_is_below(real, prefix) ? strlen(prefix) : 0);

	return gn_strdup(*inside ? inside : "/");
}

static gn_strv real_paths(int root, gn_strv paths)
{
	struct paths p = { 0 };

	for (; *paths; paths++)
		add_path(&p, real_path(root, *paths));
	return add_path(&p, NULL);
}

/* Return the directories with the node's own and expendable files. */
static gn_strv directories(const struct gn_program *program, gn_strv expendable)
{
	struct paths p = { 0 };
	const char *at = "/";

	if (program->container)
		add_path(&p, at);
	for (size_t i = 0; !program->container && gn_private_dir(i, &at); i++)
		add_path(&p, at);
	for (; !program->container && *expendable; expendable++)
		add_path(&p, *expendable);
	return add_path(&p, NULL);
}

static gn_strv foreign_paths(const struct gn_topology *t, uint32_t node)
{
	const struct gn_container *c = gn_container_of(t, node);
	struct paths p = { 0 };

	for (uint32_t i = 0; c && i < c->n_volumes; i++)
		if (c->volumes[i].type == GN_VOLUME_BIND || gn_volume_is_shared(t, node, &c->volumes[i]))
			add_path(&p, c->volumes[i].target);
	return c ? add_path(&p, NULL) : t->nodes[node].program->writable;
}

static void send_report(void *context, enum gn_damage_kind what, const char *path, uint64_t amount)
{
	dprintf(*(const int *)context, "%d %llu %s%c", (int)what, (unsigned long long)amount, path, '\0');
}

static bool survives_in_memory(const void *context, const struct gn_walk *w)
{
	const struct task *k = context;
	GN_CLEANUP(gn_free_p) char *path = gn_format("%s%s", k->emptied, w->path);

	if (gn_is_below(path, GN_PROGRAM_HOME) || gn_has_word(GN_PROGRAM_LOCKS " " GN_API_SOCKET, path) ||
	    gn_leads_to_mount(k->c->o.topology->nodes[k->node].program, path))
		return true;
	send_report(&(int){ k->reports }, GN_DAMAGE_CREATION_LOST, path, 0);
	return false;
}

/* Empty the directory @name in @dir, which the node has at @path. A machine keeps it in memory. */
static void empty_memory(struct task *k, int dir, const char *name, const char *path)
{
	k->emptied = path;
	if (!gn_container_of(k->c->o.topology, k->node) &&
	    gn_empty_directory(dir, name, survives_in_memory, k) < 0)
		send_report(&k->reports, GN_DAMAGE_UNREACHABLE, path, 0);
}

/* The supervisor exits after all other processes of its namespace. */
static int await_power_loss(const struct task *k, int netns, struct gn_err *err)
{
	const struct gn_device *device = gn_disk_of(k->c->o.support.disks, k->node);
	GN_CLEANUP(gn_close_p) int file GN_UNUSED = device ? device->file : -1;
	const int r = gn_die_with_parent_fd(k->parent, err);

	if (r == 0 && k->supervisor >= 0)
		gn_wait_for(k->supervisor, POLLIN, GN_NEVER);
	return r < 0 || !device || k->a->what != GN_ACTION_POWER_OFF
		       ? r
		       : gn_disk_recover(k->c->o.support.disks, k->node, netns, k->mounts, err);
}

static int damage(struct task *k, struct gn_err *err)
{
	const struct gn_topology *t = k->c->o.topology;
	const struct gn_node *n = &t->nodes[k->node];
	const struct gn_enter e = { .netns = gn_network_netns(k->c->o.network, k->node),
				    .node = n->name,
				    .hosts = k->hosts };
	struct gn_damage d = { .report = send_report,
			       .context = &k->reports,
			       .syncs = n->program->disk,
			       .log = gn_intercept_undo_log() };
	struct gn_program_user user = { 0 };
	GN_CLEANUP(gn_close_p) int shm = dup(gn_shm_top());
	struct rlimit files;
	int dir = -1, r = await_power_loss(k, e.netns, err);

	r = r ?: gn_sandbox_enter(t, k->node, &e, k->c->o.dir, &user, &dir, err);
	r = r ?: gn_program_switch_user(&user, err) ?: gn_die_with_parent_fd(k->parent, err);
	if (r < 0)
		return r;
	if (!getrlimit(RLIMIT_NOFILE, &files))
		setrlimit(RLIMIT_NOFILE, &(struct rlimit){ files.rlim_max, files.rlim_max });
	gn_container_hold_root();
	d.root = gn_container_open("/", O_PATH | O_CLOEXEC);
	if (d.root < 0)
		return gn_fail(err, -errno, "cannot open its root directory: %m");
	d.spared = real_paths(d.root, foreign_paths(t, k->node));
	d.expendable = real_paths(d.root, n->program->expendable);
	/* Not by the time of the action, which varies between runs if it follows a command. */
	gn_rand_init(&d.rand, t->seed + k->c->file_jobs[k->node].count, GN_RAND_DISK,
		     gn_rand_generation_index(gn_node_stream(t, k->node), k->a->entry));
	if (k->a->what != GN_ACTION_POWER_OFF)
		return gn_corrupt(&d, directories(n->program, d.expendable), k->a->disk,
				  k->a->what == GN_ACTION_FLIP_BIT, k->when - (gn_now() - k->c->o.began),
				  err);
	r = n->program->disk ? 0 : gn_roll_back(&d, gn_intercept_undo_log(), k->a->loses, k->when, err);
	empty_memory(k, shm, n->name, "/dev/shm");
	empty_memory(k, dir, "run", "/run");
	return r;
}

/* ---- in the main process ---- */

static int start(struct gn_live_faults *c, const struct gn_action *a, uint32_t node, struct gn_err *err)
{
	const pid_t dying = a->what == GN_ACTION_POWER_OFF ? gn_nodes_program(c->o.nodes, node)->pid : 0;
	GN_CLEANUP(gn_close_p) int supervisor = dying ? pidfd_open(dying, 0) : -1;
	GN_CLEANUP(gn_close_p) int parent = pidfd_open(getpid(), 0);
	GN_CLEANUP(gn_close_p) int reports = memfd_create("damage", MFD_CLOEXEC);
	GN_CLEANUP(gn_close_p) int hosts = -1;
	const struct gn_device *device = gn_disk_of(c->o.support.disks, node);
	GN_CLEANUP(gn_close_p)
	int mounts = device ? gn_nodes_program_mntns(c->o.nodes, c->o.topology->nodes[node].name) : -1;
	const int r = parent < 0 || reports < 0
			      ? gn_fail(err, -errno, "cannot prepare the damage of its files: %m")
			      : gn_hosts_open(c->o.topology, &hosts, err);
	struct task k = { c, a, node, gn_wall_now(), hosts, parent, supervisor, reports, mounts, NULL };

	if (r < 0)
		return r;
	c->file_jobs = c->file_jobs ?: gn_alloc(c->o.topology->n_nodes, sizeof(*c->file_jobs));
	struct gn_file_job *j = &c->file_jobs[node];
	const struct gn_spawn_options o = {
		.name = "the process that damages its files",
		.clone_flags = CLONE_NEWPID,
		.block_signals = true,
		.stdio = GN_STDIO_ALL_NULL,
		.keep = GN_FDS(0, 1, 2, hosts, parent, supervisor, reports, mounts,
			       device ? device->file : -1, gn_network_netns(c->o.network, node), GN_SHM_FDS),
		.ret_pidfd = &j->pidfd,
	};

	gn_disk_exempt(c->o.support.disks, node, true);
	const pid_t pid = gn_spawn(&o, err);

	if (pid == 0) {
		struct gn_err why;

		send_report(&k.reports, (enum gn_damage_kind)END, damage(&k, &why) < 0 ? why.text : "", 0);
		_exit(EXIT_SUCCESS);
	}
	if (pid > 0)
		*j = (struct gn_file_job){ pid, j->pidfd, dup(reports), elapsed(c), j->count + 1 };
	return GN_MIN(pid, 0);
}

static void end_job(struct gn_file_job *j)
{
	gn_kill_and_reap(j->pid);
	close(j->pidfd);
	j->pid = 0;
}

/* SQLite, LMDB and the JVM use these files as shared memory, and discard their contents when they start. */
static bool is_scratch_file(const char *path)
{
	static const char *const patterns[] = { "*-shm", "*/lock.mdb", "*.mdb-lock", "*/hsperfdata_*/*" };

	for (size_t i = 0; i < GN_ARRAY_LEN(patterns); i++)
		if (!fnmatch(patterns[i], path, 0))
			return true;
	return false;
}

/* Record a gap in the last power loss of @node. */
static void record_gap(struct gn_live_faults *c, uint32_t node, enum gn_gap_kind kind, const char *what)
{
	GN_CLEANUP(gn_free_p) char *subject = gn_format("%s in %s", what, c->o.topology->nodes[node].name);

	gn_store_gap(c->o.store, (struct gn_gap){ kind, c->file_jobs[node].t, node, .subject = subject });
}

/* Return whether the node has synced a file after a failed sync of it, since the last call. */
static bool take_repeated_sync(struct gn_intercept_settings *s)
{
	return s && atomic_exchange(&s->failed_syncs, 0) && atomic_exchange(&s->has_repeated_sync, 0);
}

/* Record the gap, if any, that a report of a rollback stands for. */
static void examine_rollback(struct gn_live_faults *c, uint32_t node, unsigned what, const char *path)
{
	if (what == GN_DAMAGE_MAPPED)
		record_gap(c, node, GN_GAP_MAPPED_FILE, path);
	else if (what == GN_DAMAGE_SPARED)
		record_gap(c, node, GN_GAP_SPARED_FILE, path);
	else if (what == GN_DAMAGE_UNREACHABLE)
		record_gap(c, node, GN_GAP_UNREACHABLE_FILE, path);
	else if (what == END && take_repeated_sync(settings_of(c, node)))
		record_gap(c, node, GN_GAP_REPEATED_SYNC, "the power loss");
}

static void examine_real_disk(struct gn_live_faults *c, uint32_t node, const struct gn_device *device)
{
	const int64_t t = c->file_jobs[node].t;

	gn_store_damage(c->o.store, t, node, GN_DAMAGE_BLOCKS_LOST, "",
			atomic_exchange(&device->state->lost, 0));
	if (gn_disk_was_saved(c->o.support.disks, node, c->o.start + (gn_time)t))
		record_gap(c, node, GN_GAP_FOREIGN_SYNC, "the power loss");
}

/* Store the reports of the job of @node, and set the outcome or the note of @row from the last one. Return: 0
 * or -Exxx. */
static int collect(struct gn_live_faults *c, uint32_t node, struct action_result *row, struct gn_err *err)
{
	struct gn_file_job *j = &c->file_jobs[node];
	const struct gn_device *device = gn_disk_of(c->o.support.disks, node);
	GN_CLEANUP(gn_fclose_p) FILE *f = fdopen(j->reports, "r");
	GN_CLEANUP(gn_free_p) char *text = NULL;
	unsigned long long amount;
	unsigned what, n = 0;
	size_t cap = 0;

	gn_wait_for(j->pidfd, POLLIN, gn_now() + JOB_TIMEOUT);
	end_job(j);
	gn_disk_exempt(c->o.support.disks, node, false);
	if (!row && device)
		examine_real_disk(c, node, device);
	if (!f)
		return gn_fail(err, -EIO, "cannot read what was done to its files: too many open files");
	rewind(f);
	while (fscanf(f, "%u %llu", &what, &amount) == 2 && getdelim(&text, &cap, '\0', f) > 0 &&
	       what <= END) {
		char *path = text + (*text == ' ');

		gn_make_printable(path);
		if (!row && !is_scratch_file(path))
			examine_rollback(c, node, what, path);
		if (what == END && !n && !row && !device)
			gn_store_damage(c->o.store, j->t, node, GN_DAMAGE_NOTHING_LOST, "", 0);
		if (what == END)
			return *path ? gn_fail(err, -EIO, "%s", path) : 0;
		gn_store_damage(c->o.store, j->t, node, (enum gn_damage_kind)what, path, amount);
		n += what <= GN_DAMAGE_DELETION_LOST;
		if (row && what == GN_DAMAGE_SPARED) {
			row->note =
				"the file is not the node's own, and \"expendable\" does not cover all its names";
		} else if (row) {
			row->note = "";
			snprintf(row->outcome, sizeof(row->outcome), "%s", basename(path));
		}
	}
	return gn_fail(err, -EIO,
		       "the process that damages its files was killed, or took more than a minute");
}

static bool is_recent(const struct gn_unsaved_change *u)
{
	return u->t + GN_WRITE_BACK_TIME > gn_wall_now();
}

/* Return whether a power loss would keep an unsynced change of data, @or_names, that was not saved. */
static bool has_unsaved_change(const struct gn_intercept_settings *s, bool or_names)
{
	return s && (is_recent(&s->unsaved_data) || (or_names && is_recent(&s->unsaved_names)));
}

int gn_faults_lose_data(struct gn_live_faults *c, const struct gn_action *a, uint32_t node,
			struct gn_err *err)
{
	if (!c->o.topology->nodes[node].program)
		return 0;
	if (gn_disk_of(c->o.support.disks, node)) {
		gn_disk_of(c->o.support.disks, node)->state->loses = a->loses ?: GN_LOSE_WRITES;
		gn_activity_note();
		gn_faults_examine_spared(c, a, node, GN_GAP_FILE_OFF_DISK);
	} else if (!a->loses) {
		gn_store_damage(c->o.store, elapsed(c), node, GN_DAMAGE_ALL_KEPT, "", 0);
		return 0;
	}
	const bool has_unsaved = has_unsaved_change(settings_of(c, node), a->loses == GN_LOSE_METADATA);
	const int r = start(c, a, node, err);

	if (r == 0 && has_unsaved)
		record_gap(c, node, GN_GAP_UNSAVED_CHANGE, "the power loss");
	return r;
}

bool gn_faults_is_damaging(const struct gn_live_faults *c, uint32_t node)
{
	return c->file_jobs && c->file_jobs[node].pid;
}

int gn_faults_update_space(struct gn_live_faults *c, uint32_t node, struct gn_err *err)
{
	return gn_faults_is_damaging(c, node) ? 0 : gn_disk_update_space(c->o.support.disks, node, err);
}

int gn_faults_await_files(struct gn_live_faults *c, uint32_t node, struct gn_err *err)
{
	if (!gn_faults_is_damaging(c, node))
		return 0;
	return collect(c, node, NULL, err) ?: gn_disk_update_space(c->o.support.disks, node, err);
}

int gn_faults_corrupt(struct gn_live_faults *c, const struct gn_action *a, uint32_t node,
		      struct action_result *row, struct gn_err *err)
{
	for (const gn_time limit = gn_now() + JOB_TIMEOUT; gn_faults_is_wiping(c, node) && gn_now() < limit;)
		poll(NULL, 0, 1);
	row->note = a->disk->has_offset ? "none of its own or expendable files matches and is large enough"
					: "none of its own or expendable files matches and has data";
	const int r = gn_faults_await_files(c, node, err) ?: start(c, a, node, err) ?: collect(c, node, row, err);

	return r < 0 ? gn_wrap(err, r, "node %s", c->o.topology->nodes[node].name) : 0;
}

void gn_faults_keep_files(const struct gn_live_faults *c, uint32_t node)
{
	if (settings_of(c, node))
		gn_undo_log_clear(settings_of(c, node));
}

void gn_faults_files_done(struct gn_live_faults *c)
{
	for (uint32_t v = 0; c->file_jobs && v < c->o.topology->n_nodes; v++) {
		if (!c->file_jobs[v].pid)
			continue;
		end_job(&c->file_jobs[v]);
		close(c->file_jobs[v].reports);
	}
	free(c->file_jobs);
}
