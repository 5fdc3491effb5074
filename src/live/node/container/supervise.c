/* SPDX-License-Identifier: MIT */
/* Gives a supervisor access to its container, in order to start processes and open files there. A
 * supervisor keeps a read-only view of the machine, so it never loads a library of the image, and it has
 * capabilities only in the containers' user namespace. A process supervises only one container, so the
 * state is per process. */
#include <sched.h>
#include <sys/file.h>
#include <sys/prctl.h>
#include <sys/stat.h>

#include "live/node/container/launch.h"
#include "live/node/faults/setup.h"
#include "topo/new_addresses.h"
#include "util/spawn.h"

static struct {
	int stage, top; /* the mount namespace and its root directory */
	int input;	/* a pipe that never ends, for `stdin_open` */
	bool runs_program;
	struct gn_name_files names;
} own = { .stage = -1, .top = -1, .input = -1 };

struct place {
	const struct gn_topology *t;
	uint32_t node;
};

/* ---- entering ---- */

/* Share /run with the stage, for the socket of the node API. A name server may have been set up since the
 * stage was created, and commands need it even if the program has not been started. */
static int visit_stage(struct gn_err *err)
{
	GN_CLEANUP(gn_close_p) int home = open("/proc/self/ns/mnt", O_RDONLY | O_CLOEXEC);

	if (home < 0 || setns(own.stage, CLONE_NEWNS) < 0)
		return gn_fail(err, -errno, "cannot enter the container: %m");
	GN_CLEANUP(gn_close_p) int run = gn_mount_clone("/run");
	const int r = access("/started", F_OK) < 0 ? gn_stage_write_names(&own.names, err) : 0;

	own.top = open("/", O_PATH | O_CLOEXEC);
	if (run < 0 || own.top < 0 || setns(home, CLONE_NEWNS) < 0 || gn_mount_attach(run, "/run") < 0)
		return gn_fail(err, -errno, "cannot mount /run for the container: %m");
	return r;
}

static int restrict_view(struct gn_err *err)
{
	if (gn_mount_read_only(AT_FDCWD, "/") < 0 ||
	    mount("proc", "/proc", "proc", MS_NOSUID | MS_NODEV | MS_NOEXEC, NULL) < 0)
		return gn_fail(err, -errno, "cannot set up the mounts of the container's supervisor: %m");
	const int r = gn_stage_join_owner(own.stage, err);

	return r == 0 && unshare(CLONE_NEWNS) < 0
		       ? gn_fail(err, -errno, "cannot create a mount namespace: %m")
		       : r;
}

int gn_container_enter(const struct gn_topology *t, uint32_t node, const struct gn_enter *e,
		       const char *result, int *ret_dir, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *dir = gn_format("%s/nodes/%s", result, e->node);
	GN_CLEANUP(gn_close_p) int settings = -1;
	int r = own.stage = gn_container_open_stage(node, err);

	gn_settings_raise_limits(gn_container_of(t, node));
	if (r >= 0)
		r = gn_enter_namespaces(e, err);
	if (r == 0)
		r = gn_name_files_read(e->hosts, e->node, &own.names, err);
	if (r == 0)
		r = gn_intercept_open(&t->nodes[node], result, &settings, err);
	if (r == 0 && (*ret_dir = gn_mount_clone(dir)) < 0)
		r = gn_fail(err, *ret_dir, "cannot open the node's directory: %s", strerror(-*ret_dir));
	if (r == 0)
		r = gn_hosts_mount(e->hosts, e->node, GN_ETC_OVERLAY, err) ?: restrict_view(err);
	if (r == 0)
		r = visit_stage(err);
	umask(0); /* every user of the container may connect to the socket */
	return r;
}

int gn_container_fd(void)
{
	return own.stage;
}

void gn_container_hold_root(void)
{
	if (own.top >= 0)
		flock(openat(own.top, ".", O_RDONLY | O_CLOEXEC), LOCK_SH);
}

int gn_container_open(const char *path, int flags)
{
	if (own.top < 0)
		return open(path, flags);
	GN_CLEANUP(gn_close_p) int root = openat(own.top, "root", O_PATH | O_CLOEXEC);
	const int fd = gn_root_open(root, path, flags);

	return GN_MAX(fd, -1);
}

/* ---- starting processes ---- */

/* As in Docker, each start of the program has new name files and empty tmpfs mounts. */
static int prepare_program(const void *context, struct gn_err *err)
{
	const struct place *at = context;
	struct gn_stage s;
	int r = gn_stage_write_names(&own.names, err);

	if (r == 0)
		r = gn_stage_init(&s, at->t, at->node, err);
	if (r == 0 && mknod("/started", S_IFREG, 0) < 0)
		r = gn_root_assemble(&s, err);
	if (r == 0 && gn_changes_address(at->t, at->node)) /* for $IP */
		r = gn_settings_write_variables(&s, own.names.host_name, err);
	if (r == 0)
		gn_root_show_limits(&s);
	return r;
}

static int endless_input(void)
{
	int ends[2];

	if (own.input < 0 && pipe2(ends, O_CLOEXEC) == 0)
		own.input = ends[0];
	return own.input < 0 ? GN_STDIO_NULL : own.input;
}

pid_t gn_container_spawn(const struct gn_topology *t, uint32_t node, gn_strv words, const int stdio[3],
			 const char *event)
{
	const struct gn_container *c = gn_container_of(t, node);
	const bool keeps_input = !words && c->stdin_open && stdio[0] == GN_STDIO_NULL;
	const struct gn_launch l = {
		.stage = own.stage,
		.keep = gn_intercept_socket(),
		.words = words,
		.stdio = (const int[]){ keeps_input ? endless_input() : stdio[0], stdio[1], stdio[2] },
		/* The program's PID namespace is below that of its supervisor, where others cannot join. */
		.keeps_pid_namespace = words && !own.runs_program,
		.terminal = !words && c->tty ? GN_TERMINAL_OUTPUT : GN_NO_TERMINAL,
		.variable = { "EVENT", event },
		.in_stage = words ? NULL : prepare_program,
		.context = &(struct place){ t, node },
	};
	struct gn_err err;

	own.runs_program |= !words;
	const pid_t pid = prctl(PR_SET_DUMPABLE, 0, 0, 0, 0) < 0
				  ? gn_fail(&err, -errno, "cannot make the process non-dumpable: %m")
				  : gn_launch(&l, NULL, &err);

	if (pid < 0 && stdio[2] >= 0)
		dprintf(stdio[2], "%s\n", err.text);
	return pid;
}
