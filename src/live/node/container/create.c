/* SPDX-License-Identifier: MIT */
/* Creates the stages and the network namespaces of a run's containers, and holds them in the main process. */
#include <glob.h>
#include <sched.h>
#include <sys/prctl.h>
#include <sys/stat.h>

#include "live/net/sysctls.h"
#include "live/node/container/stage.h"
#include "live/node/faults/clock/reach.h"
#include "live/node/faults/setup.h"
#include "live/node/shm.h"
#include "util/fd_passing.h"
#include "util/spawn.h"
#include "util/sysctl.h"

#define CHECK_INTERVAL (100 * GN_MSEC) /* between checks for an interrupt, which sleep */
#define SYS_ATTRIBUTES (MOUNT_ATTR_RDONLY | MOUNT_ATTR_NOSUID | MOUNT_ATTR_NODEV | MOUNT_ATTR_NOEXEC)

static struct {
	int *stages, *networks; /* by node; -1 for a node without a container */
	uint32_t n;
	char holder[16]; /* the main process's name in /proc */
} containers;

struct task {
	const struct gn_topology *t;
	uint32_t node;
	const char *result;
	int userns, hosts;
	int socket; /* receives the stage and then the network namespace, each with @warned */
	unsigned warned;
};

/* Detached mounts of the parts of the machine that the stage needs, besides the sources. */
struct parts {
	int state, faults, inbox;
	int *layers;
};

/* ---- with the privileges of the run ---- */

static int open_layers(struct gn_stage *s, struct parts *p, struct gn_err *err)
{
	p->layers = gn_arena_alloc(&s->arena, s->image->n_layers * sizeof(*p->layers));
	for (uint32_t i = 0; i < s->image->n_layers; i++) {
		const char *path = s->image->layers[i].path;

		p->layers[i] = gn_mount_restrict(gn_mount_clone(path), MOUNT_ATTR_RDONLY);
		if (p->layers[i] < 0)
			return gn_fail(err, p->layers[i], "cannot open the layer %s: %s", path,
				       strerror(-p->layers[i]));
	}
	return 0;
}

static int open_parts(struct gn_stage *s, const struct task *task, struct parts *p, struct gn_err *err)
{
	const struct gn_ulimit *failed = gn_settings_raise_limits(s->container);
	struct gn_err why;

	if (failed) {
		gn_fail(&why, 0,
			"the ulimit %s stays at this session's hard limit, which the run may not raise; raise "
			"it before the run, for example in /etc/security/limits.conf",
			failed->name);
		gn_stage_warn(s, GN_WARNED_ULIMIT, why.text);
	}
	if (unshare(CLONE_NEWNS) < 0 || mount("none", "/", NULL, MS_REC | MS_PRIVATE, NULL) < 0)
		return gn_fail(err, -errno, "cannot create a mount namespace for the container: %m");
	p->inbox = gn_shm_clone_inbox(s->t->nodes[s->node].name);
	p->state = gn_sources_open(s, task->result, task->userns, err);
	const int r = p->state < 0 ? p->state : open_layers(s, p, err);

	return r < 0 ? r : gn_intercept_open(&s->t->nodes[s->node], task->result, &p->faults, err);
}

/* ---- as the root user of the container ---- */

/* The network namespace belongs to the containers' user namespace, so that capabilities such as NET_RAW apply
 * to it. Of a host and its sidecars, the first container creates it, and the others get it as @netns. */
static int enter_namespaces(const struct gn_node *n, int userns, int netns, struct gn_err *err)
{
	const char *const ping = "net/ipv4/ping_group_range";
	const struct gn_id_range *ids = &gn_containers_ids()->groups;
	char groups[24];

	if (setns(userns, CLONE_NEWUSER) < 0 || unshare(CLONE_NEWNS | CLONE_NEWUTS) < 0 ||
	    (netns < 0 ? unshare(CLONE_NEWNET) : setns(netns, CLONE_NEWNET)) < 0)
		return gn_fail(err, -errno, "cannot create the namespaces of the container: %m%s",
			       errno == ENOSPC ? "; raise the sysctls user.max_*_namespaces" : "");
	const int r = gn_stage_become_root(err);

	prctl(PR_SET_DUMPABLE, 1, 0, 0, 0); /* gives the files in /proc/self to the new user */
	umask(0);
	gn_sysctls_allow_unprivileged(n);
	snprintf(groups, sizeof(groups), "%u %u", gn_id_in_slot(ids, 0), ids->count);
	if (!gn_sysctl_value(n->sysctls, ping))
		gn_sysctl_write("/proc/sys/net/ipv4/ping_group_range", groups);
	return r;
}

/* Where a new sysfs is forbidden, /sys/class/net shows the interfaces of another namespace. */
static int attach_sys(int stage)
{
	GN_CLEANUP(gn_close_p)
	int cgroups = gn_mount_restrict(gn_mount_clone("/sys/fs/cgroup"), SYS_ATTRIBUTES);
	int r = gn_root_attach(gn_mount_new("sysfs", SYS_ATTRIBUTES, NULL), stage, "/sys");

	if (r < 0)
		r = gn_root_attach(gn_mount_restrict(gn_mount_clone("/sys"), SYS_ATTRIBUTES), stage, "/sys");
	else
		gn_root_attach(gn_steal_fd(&cgroups), stage, "/sys/fs/cgroup");
	gn_root_attach(gn_mount_new("tmpfs", SYS_ATTRIBUTES, NULL), stage, "/sys/firmware");
	return r;
}

static int fill_stage(const struct gn_stage *s, const struct parts *p, int stage)
{
	static const char *const dirs[] = { "etc", "ns", "overlay", "root.0", "root.1", "run", "sources" };
	static const char *const shared[] = { "/dev/null",    "/dev/zero", "/dev/full", "/dev/random",
					      "/dev/urandom", "/dev/tty",  "/proc" };
	char path[32];
	int r = gn_root_attach(p->state, stage, "/state") ?: gn_root_attach(p->inbox, stage, "/inbox");

	for (size_t i = 0; r == 0 && i < GN_ARRAY_LEN(dirs); i++)
		r = mkdirat(stage, dirs[i], 0755) < 0 ? -errno : 0;
	for (size_t i = 0; r == 0 && i < GN_ARRAY_LEN(shared); i++)
		r = gn_root_attach(gn_mount_clone(shared[i]), stage, shared[i]);
	for (uint32_t i = 0; r == 0 && i < s->image->n_layers; i++) {
		snprintf(path, sizeof(path), "/layers/%u", i);
		r = gn_root_attach(p->layers[i], stage, path);
	}
	return r < 0 ? r : attach_sys(stage);
}

/* A mount on top of the root is reachable only by descriptor, so the machine's files remain visible until the
 * stage is complete. */
static int enter_stage(const struct gn_stage *s, const struct parts *p, struct gn_err *err)
{
	GN_CLEANUP(gn_close_p) int stage = gn_mount_new("tmpfs", 0, (const char *[]){ "mode", "755", NULL });
	int r = stage < 0 ? stage : gn_mount_attach(stage, "/");

	if (r == 0)
		r = fill_stage(s, p, stage);
	if (r == 0)
		r = fchdir(stage) < 0 ? -errno : gn_pivot_root();
	return r < 0 ? gn_fail(err, r, "cannot set up the mounts of the container: %s", strerror(-r)) : 0;
}

static int prepare_faults(const struct gn_node *n, int settings, struct gn_err *err)
{
	if (n->prepared & GN_PREPARED_DISK && !gn_containers_ids()->users.count)
		return gn_fail(
			err, -ENOTSUP,
			"disk faults do not work in a container with only one user ID; get subordinate "
			"IDs as `gossipnet doctor` describes, or run as root");
	const int r = gn_intercept_mount(n, settings, &(struct gn_program_user){ 0, 0 }, err);

	if (r == 0 && n->program->monotonic_offset &&
	    gn_stage_keep_namespace("time_for_children", "time") < 0)
		return gn_fail(err, -errno, "cannot keep the time namespace of the container: %m");
	return r;
}

/* Refuse a clock fault that cannot reach the program. The caller's root is the container's afterwards. */
static int check_clock(const struct gn_stage *s, struct gn_err *err)
{
	char **command = gn_stage_read_list("/command"), **all = gn_stage_read_list("/environment");
	struct gn_named_text path = { "PATH", "" };
	glob_t found;

	if (!command || !all || chroot("/root") < 0)
		return gn_fail(err, -errno, "cannot inspect the container's program: %m");
	for (; *all; all++)
		if (!strncmp(*all, "PATH=", strlen("PATH=")))
			path.text = *all + strlen("PATH=");
	if (glob("/lib/ld-musl-*", 0, NULL, &found) == 0 && glob("/lib*/ld-linux*", 0, NULL, &found) != 0)
		return gn_fail(
			err, -ENOTSUP,
			"a clock fault cannot reach the image %s: it has musl instead of glibc; use the node "
			"key \"monotonic_offset\" or the action \"pause\" instead",
			s->container->image.text);
	return gn_clock_reaches_command(&(struct gn_program){ .command = (gn_strv)command,
							      .directory = gn_stage_working_dir(s),
							      .environment = &path,
							      .n_environment = 1 },
					err);
}

static int furnish(struct gn_stage *s, const struct task *task, int faults, struct gn_err *err)
{
	const struct gn_node *n = &s->t->nodes[s->node];
	GN_CLEANUP(gn_name_files_done) struct gn_name_files names;
	int r = gn_name_files_read(task->hosts, n->name, &names, err);

	if (r == 0 && (gn_name_files_set_host(&names) < 0 || gn_stage_keep_namespace("uts", "uts") < 0))
		r = gn_fail(err, -errno, "cannot set the container's host name: %m");
	if (r == 0)
		r = gn_stage_write_names(&names, err);
	if (r == 0)
		r = prepare_faults(n, faults, err);
	if (r == 0)
		r = gn_root_mount_overlay(s, err);
	if (r == 0)
		r = gn_sources_attach(s, task->result, err);
	if (r == 0)
		r = gn_root_fill_volumes(s, err);
	if (r == 0)
		r = gn_root_assemble(s, err);
	return r < 0 ? r : gn_settings_write(s, names.host_name, err);
}

static int send_namespace(const struct task *task, unsigned warned, const char *path, struct gn_err *err)
{
	GN_CLEANUP(gn_close_p) int fd = open(path, O_RDONLY | O_CLOEXEC);

	return fd >= 0 && gn_send_with_fd(task->socket, &warned, sizeof(warned), fd)
		       ? 0
		       : gn_fail(err, -errno, "cannot pass on the namespaces of the container: %m");
}

static int create_in_child(const void *context, struct gn_err *err)
{
	const struct task *task = context;
	const struct gn_node *n = &task->t->nodes[task->node];
	struct parts p = { .faults = -1 };
	struct gn_stage s;
	int r = gn_stage_init(&s, task->t, task->node, err);

	s.warned = task->warned;
	if (r == 0)
		r = open_parts(&s, task, &p, err);
	if (r == 0)
		r = enter_namespaces(n, task->userns,
				     containers.networks[gn_network_owner(task->t, task->node)], err);
	if (r == 0)
		r = enter_stage(&s, &p, err);
	if (r == 0)
		r = furnish(&s, task, p.faults, err);
	if (r == 0)
		r = send_namespace(task, s.warned, "/proc/self/ns/mnt", err);
	if (r == 0)
		r = send_namespace(task, s.warned, "/proc/self/ns/net", err);
	return r == 0 && gn_clock_uses_library() ? check_clock(&s, err) : r;
}

/* ---- the main process ---- */

const struct gn_node *gn_first_container(const struct gn_topology *t)
{
	for (uint32_t v = 0; t->nodes && v < t->n_nodes; v++)
		if (gn_container_of(t, v))
			return &t->nodes[v];
	return NULL;
}

static bool has_local_container(const struct gn_topology *t)
{
	for (uint32_t v = 0; v < t->n_nodes; v++)
		if (gn_container_of(t, v) && gn_is_local(t, v))
			return true;
	return false;
}

static int create_all(struct task *task, int socket, const struct gn_cancel_check *cancel, struct gn_err *err)
{
	gn_time checked = gn_now();

	for (uint32_t v = 0; v < containers.n; v++) {
		if (!gn_container_of(task->t, v) || !gn_is_local(task->t, v))
			continue;
		if (gn_now() > checked + CHECK_INTERVAL) {
			if (!gn_keep_waiting(cancel))
				return gn_fail(err, -EINTR,
					       "interrupted during startup; no result was written");
			checked = gn_now();
		}
		task->node = v;
		int *netns = &containers.networks[gn_network_owner(task->t, v)];
		int r = gn_run_in_child(create_in_child, task, err);

		if (*netns >= 0) /* the child has sent the same namespace again */
			close(gn_steal_fd(netns));
		if (r == 0 &&
		    !(gn_receive_with_fd(socket, &task->warned, sizeof(task->warned),
					 &containers.stages[v]) &&
		      gn_receive_with_fd(socket, &task->warned, sizeof(task->warned), netns) && *netns >= 0))
			r = gn_fail(
				err, -EMFILE,
				"cannot keep the container open; raise the limit of open files (ulimit -n)");
		if (r < 0)
			return gn_wrap(err, r, "node %s", task->t->nodes[v].name);
	}
	return 0;
}

int gn_containers_create(const struct gn_topology *t, const char *result,
			 const struct gn_cancel_check *cancel, struct gn_err *err)
{
	int ends[2];

	if (!has_local_container(t))
		return 0;
	containers.stages = gn_alloc(2 * (size_t)t->n_nodes, sizeof(*containers.stages));
	if (readlink("/proc/self", containers.holder, sizeof(containers.holder) - 1) < 0 ||
	    socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends) < 0)
		return gn_fail(err, -errno, "cannot create the containers: %m");
	containers.networks = containers.stages + t->n_nodes;
	for (; containers.n < t->n_nodes; containers.n++)
		containers.stages[containers.n] = containers.networks[containers.n] = -1;
	GN_CLEANUP(gn_close_p) int ours = ends[0];
	GN_CLEANUP(gn_close_p) int theirs = ends[1];
	GN_CLEANUP(gn_close_p) int hosts = -1;
	GN_CLEANUP(gn_close_p) int userns = gn_container_namespace_new(gn_containers_complete_ids(t), err);
	const int r = userns < 0 ? userns : gn_hosts_open(t, &hosts, err);
	struct task task = { .t = t, .result = result, .userns = userns, .hosts = hosts, .socket = theirs };

	return r < 0 ? r : create_all(&task, ours, cancel, err);
}

void gn_containers_destroy(void)
{
	for (uint32_t v = 0; v < containers.n; v++) {
		gn_close_p(&containers.stages[v]);
		gn_close_p(&containers.networks[v]);
	}
	free(containers.stages);
	memset(&containers, 0, sizeof(containers));
}

const int *gn_containers_network_namespaces(void)
{
	return containers.networks;
}

/* The caller may have closed the descriptors that it inherited. */
int gn_container_open_stage(uint32_t node, struct gn_err *err)
{
	char path[64];

	if (node >= containers.n || containers.stages[node] < 0)
		return gn_fail(err, -ENOENT, "the node's container is not on this machine");
	snprintf(path, sizeof(path), "/proc/%s/fd/%d", containers.holder, containers.stages[node]);
	const int fd = open(path, O_RDONLY | O_CLOEXEC);

	return fd < 0 ? gn_fail(err, -errno, "cannot open the node's container: %m") : fd;
}
