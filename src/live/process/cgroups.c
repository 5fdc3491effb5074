/* SPDX-License-Identifier: MIT */
/* Manages the cgroups that limit the CPU and memory of a run's nodes: creates and removes them, sets their
 * limits, moves processes into them, and reads whether a limit was hit. */
#include "live/process/cgroups.h"

#include <dirent.h>
#include <fcntl.h>
#include <inttypes.h>
#include <poll.h>
#include <string.h>
#include <sys/stat.h>

#include "live/process/scope.h"
#include "util/cleaner.h"
#include "util/compat.h"
#include "util/held_dir.h"
#include "util/log.h"
#include "util/proc.h"
#include "util/sysctl.h"

enum {
	REMOVE_TRIES = 500, /* 20 ms apart; dying processes leave their cgroups quickly */
	ONE_CPU_PPM = 1000000,
	QUOTA_MIN_US = 1000, /* the kernel's minimum */
	PERIOD_MIN_US = 10000,
	PERIOD_DOCKER_US = 100000,
};

/* Versions before 0.15.1 do not hold their cgroups, which a sweep must therefore spare. Their names lack this
 * suffix. */
#define HELD_SUFFIX ".run"

static const char *const controllers[GN_CGROUP_KINDS] = {
	[GN_CGROUP_CPU] = "cpu", [GN_CGROUP_MEMORY] = "memory"
};

struct hierarchy {
	struct gn_err failure; /* why optional limits are skipped, or empty */
	char *base;	       /* the run's directory in this hierarchy; NULL if it is not mounted */
	int lock;	       /* holds @base against the sweep of other runs, or -1 */
	int version;
	bool ready;
};

struct gn_cgroups {
	struct hierarchy of[GN_CGROUP_KINDS];
	struct gn_cleaner cleaner; /* removes the directories if the run is killed */
	struct gn_err no_scope;	   /* why systemd has not delegated a cgroup, or empty */
	struct throttled {
		const char *node;
		gn_dur time;
	} * at_zero; /* how long containers were throttled during their start */
	size_t n_at_zero, at_zero_cap;
};

/* ---- files ---- */

static int write_file(const char *dir, const char *file, const char *text)
{
	GN_CLEANUP(gn_free_p) char *path = gn_format("%s/%s", dir, file);

	return gn_sysctl_write(path, text);
}

static char *node_dir(const struct hierarchy *h, const char *node)
{
	return gn_format("%s/node.%s", h->base, node);
}

/* ---- cleanup ---- */

/* The kernel refuses to remove a cgroup that has processes. */
static void remove_run(const char *base)
{
	DIR *d = opendir(base);
	struct dirent *e;

	while (d && (e = readdir(d)))
		if (!strncmp(e->d_name, "node.", 5))
			unlinkat(dirfd(d), e->d_name, AT_REMOVEDIR);
	if (d)
		closedir(d);
	rmdir(base);
}

static bool is_removed(const char *base)
{
	if (!base)
		return true;
	remove_run(base);
	return access(base, F_OK) < 0;
}

static void remove_all(const void *cgroups)
{
	const struct gn_cgroups *c = cgroups;

	for (int tries = 0; tries < REMOVE_TRIES; tries++) {
		bool done = true;

		for (int k = 0; k < GN_CGROUP_KINDS; k++)
			done &= is_removed(c->of[k].base);
		if (done)
			return;
		poll(NULL, 0, 20);
	}
}

/* ---- creation ---- */

/*
 * Return the highest cgroup above this process in which it may create cgroups and move processes, or else
 * @mount. For an ordinary user, that is the subtree that the service manager has delegated. The process's own
 * cgroup does not qualify, because in version 2 a cgroup with processes cannot limit its children.
 */
static char *highest_writable(const char *mount, const char *controller, int version)
{
	GN_CLEANUP(gn_free_p) char *own = gn_cgroup_own_dir(mount, controller, version);

	for (char *end = own ? own + strlen(mount) : NULL; end && *end; end = strchr(end + 1, '/')) {
		GN_CLEANUP(gn_free_p) char *dir = gn_strndup(own, (size_t)(end - own));
		GN_CLEANUP(gn_free_p) char *procs = gn_format("%s/cgroup.procs", dir);

		if (!access(dir, W_OK) && !access(procs, W_OK))
			return gn_steal_ptr(&dir);
	}
	return gn_strdup(mount);
}

/* Return the directory in which this user's runs create their cgroups for a kind of limit, or NULL. */
static char *parent_of_runs(enum gn_cgroup_kind kind, int *ret_version)
{
	GN_CLEANUP(gn_free_p) char *mount = gn_cgroup_find_mount(controllers[kind], ret_version);

	return mount ? highest_writable(mount, controllers[kind], *ret_version) : NULL;
}

void gn_cgroups_remove_abandoned(void)
{
	for (int k = 0, version = 0; k < GN_CGROUP_KINDS; k++) {
		GN_CLEANUP(gn_free_p) char *parent = parent_of_runs(k, &version);

		if (parent)
			gn_held_dir_sweep(parent, "gossipnet-*" HELD_SUFFIX, remove_run);
	}
}

static void choose_bases(struct gn_cgroups *c)
{
	const uint32_t id = arc4random();

	for (int k = 0; k < GN_CGROUP_KINDS; k++) {
		struct hierarchy *h = &c->of[k];
		GN_CLEANUP(gn_free_p) char *parent = parent_of_runs(k, &h->version);

		free(h->base);
		h->base = parent ? gn_format("%s/gossipnet-%d-%08" PRIx32 HELD_SUFFIX, parent, (int)getpid(),
					     id)
				 : NULL;
	}
}

struct gn_cgroups *gn_cgroups_new(void)
{
	struct gn_cgroups *c = gn_alloc(1, sizeof(*c));

	for (int k = 0; k < GN_CGROUP_KINDS; k++)
		c->of[k].lock = -1;
	choose_bases(c);
	return c;
}

/* systemd delegates cgroups to ordinary users only in version 2. */
static void enter_scope_if_needed(struct gn_cgroups *c, enum gn_cgroup_kind kind)
{
	int version = 0;
	GN_CLEANUP(gn_free_p) char *parent = parent_of_runs(kind, &version);

	if (version != 2 || !geteuid() || !access(parent, W_OK) || gn_scope_enter(&c->no_scope) < 0)
		return;
	gn_cgroups_remove_abandoned();
	choose_bases(c);
}

/* Move the processes of the cgroup @dir into its child "init". Return: how many there were, or -Exxx. */
static int move_to_leaf(const char *dir)
{
	GN_CLEANUP(gn_free_p)
	char *leaf = gn_format("%s/init", dir), *path = gn_format("%s/cgroup.procs", dir);
	GN_CLEANUP(gn_fclose_p) FILE *f = fopen(path, "re");
	char pid[16];
	int n = 0;

	for (; f && fscanf(f, "%15s", pid) == 1; n++) {
		if (mkdir(leaf, 0755) < 0 && errno != EEXIST)
			return -errno;
		write_file(leaf, "cgroup.procs", pid); /* it may have exited */
	}
	return n;
}

/*
 * In version 2, only the machine's root cgroup, which has no type, may have both processes and children with
 * limits. The top cgroup of a container looks like the root, but is none. It is emptied if it has process 1
 * and no process of another PID namespace (listed as 0), so that it cannot belong to the machine's service
 * manager.
 */
static int vacate(const char *dir)
{
	int n = 1;

	if (!gn_cgroup_has_word(dir, "cgroup.type", "domain") ||
	    gn_cgroup_read_number(dir, "cgroup.procs", "", UINT64_MAX) == UINT64_MAX)
		return 0;
	if (gn_cgroup_has_word(dir, "cgroup.procs", "0") ||
	    !(gn_cgroup_has_word(dir, "cgroup.procs", "1") ||
	      gn_cgroup_has_word(dir, "init/cgroup.procs", "1")))
		return -EBUSY;
	/* Processes may be forking or exiting. */
	for (int tries = 0; n > 0 && tries < REMOVE_TRIES; tries++) {
		poll(NULL, 0, tries > 1 ? 20 : 0);
		n = move_to_leaf(dir);
	}
	return n > 0 ? -EBUSY : n;
}

/* In version 2, every ancestor must enable the controller for its children. */
static int enable(const struct hierarchy *h, const char *controller)
{
	GN_CLEANUP(gn_free_p) char *parent = gn_strdup(h->base), *text = gn_format("+%s", controller);

	if (h->version == 1)
		return 0;
	*strrchr(parent, '/') = '\0';
	const int r = vacate(parent);

	if (r < 0)
		return r;
	write_file(parent, "cgroup.subtree_control", text); /* it may already be enabled */
	return write_file(h->base, "cgroup.subtree_control", text);
}

#define IN_GUEST " with --kernel uml if no node is a container"

static const char *remedy_for(int code)
{
	if (code == -EBUSY)
		return "; the cgroup above it has processes that gossipnet must not move, so move them into a child "
		       "cgroup, or start the container with --cgroupns=host";
	if (code != -EACCES && code != -EPERM && code != -EROFS && code != -ENOENT)
		return "";
	return geteuid()
		       ? "; run as root, in a cgroup to which this controller is delegated "
			 "(`systemd-run --user --scope gossipnet ...`), or" IN_GUEST
		       : "; make the cgroups writable, in a container with `docker run --privileged`, or run" IN_GUEST;
}

/* Create and hold the run's directory, unless the run has done so for a controller of the same hierarchy. */
static int create_base(struct hierarchy *h)
{
	const int fd = gn_held_dir_create(h->base);

	if (fd < 0)
		return fd == -EEXIST ? 0 : fd;
	h->lock = fd;
	return fchmod(fd, 0755) < 0 ? -errno : 0;
}

/* Create the run's cgroup for a kind of limit. */
static int prepare(struct gn_cgroups *c, enum gn_cgroup_kind kind, struct gn_err *err)
{
	struct hierarchy *h = &c->of[kind];
	const char *what = controllers[kind];

	if (h->ready)
		return 0;
	if (!h->base)
		return gn_fail(err, -EOPNOTSUPP,
			       "a %s limit needs the cgroup controller \"%s\" "
			       "(version 1 or 2), which is not mounted; mount it, or run" IN_GUEST,
			       what, what);
	if (!c->cleaner.pid)
		enter_scope_if_needed(c, kind);
	int r = c->cleaner.pid ? 0 : gn_cleaner_start(&c->cleaner, remove_all, c, -1, err);

	if (r < 0)
		return r;
	r = create_base(h);
	if (r == 0)
		r = enable(h, what);
	if (r < 0 && *c->no_scope.text)
		return gn_fail(err, r, "a %s limit needs a cgroup, which systemd has not delegated (%s)%s",
			       what, c->no_scope.text, remedy_for(r));
	if (r < 0)
		return gn_fail(err, r, "cannot set up a cgroup for a %s limit at %s: %s%s", what, h->base,
			       strerror(-r), remedy_for(r));
	h->ready = true;
	return 0;
}

static enum gn_cgroup_kind kind_of(const struct gn_action *a)
{
	return a->what == GN_ACTION_CPU ? GN_CGROUP_CPU : GN_CGROUP_MEMORY;
}

static bool has_local_target(const struct gn_topology *t, const struct gn_action *a)
{
	for (uint32_t i = 0; i < a->n_targets; i++)
		if (gn_is_local(t, a->targets[i]))
			return true;
	return false;
}

int gn_cgroups_prepare_for(struct gn_cgroups *c, const struct gn_topology *t, struct gn_err *err)
{
	for (const struct gn_action *a = t->actions; a < t->actions + t->n_actions; a++) {
		if ((a->what != GN_ACTION_CPU && a->what != GN_ACTION_MEMORY) || gn_cgroups_skips(c, a) ||
		    !has_local_target(t, a))
			continue;
		const int r = prepare(c, kind_of(a), a->optional ? &c->of[kind_of(a)].failure : err);

		if (r < 0 && !a->optional)
			return r;
		/* A JVM sizes its heap and thread pools at startup. The action reports a failure later. */
		for (uint32_t i = 0; r == 0 && a->optional && i < a->n_targets; i++)
			if (gn_is_local(t, a->targets[i]))
				gn_cgroups_limit(c, kind_of(a), t->nodes[a->targets[i]].name, 0, a->value,
						 true, NULL);
	}
	return 0;
}

bool gn_cgroups_skips(const struct gn_cgroups *c, const struct gn_action *a)
{
	return a->optional && *c->of[kind_of(a)].failure.text;
}

void gn_cgroups_free(struct gn_cgroups *c)
{
	if (!c)
		return;
	if (c->cleaner.pid)
		remove_all(c);
	gn_cleaner_dismiss(&c->cleaner);
	for (int k = 0; k < GN_CGROUP_KINDS; k++) {
		gn_close_p(&c->of[k].lock);
		free(c->of[k].base);
	}
	free(c->at_zero);
	free(c);
}

int gn_cgroups_check(const struct gn_topology *t, bool warns, struct gn_err *err)
{
	struct gn_cgroups *probe = gn_cgroups_new();
	const int r = gn_cgroups_prepare_for(probe, t, err);

	for (int k = 0; warns && r == 0 && k < GN_CGROUP_KINDS; k++)
		if (*probe->of[k].failure.text)
			gn_log(GN_LOG_WARNING, "the containers run without their %s limits: %s",
			       controllers[k], probe->of[k].failure.text);
	gn_cgroups_free(probe);
	return r;
}

/* ---- limits ---- */

/* A fault uses the shortest period that the minimum quota allows, so that the process is slowed down rather
 * than frozen. */
static int limit_cpu(const struct hierarchy *h, const char *dir, uint64_t cpu_ppm, bool of_container)
{
	const uint64_t shortest = of_container ? PERIOD_DOCKER_US : PERIOD_MIN_US;
	const uint64_t quota = GN_MAX((uint64_t)QUOTA_MIN_US, shortest * cpu_ppm / ONE_CPU_PPM);
	const uint64_t period = cpu_ppm ? quota * ONE_CPU_PPM / cpu_ppm : 0;
	char text[2][48];

	if (h->version == 2) {
		snprintf(text[0], sizeof(text[0]), "%" PRIu64 " %" PRIu64, quota, period);
		return write_file(dir, "cpu.max", cpu_ppm ? text[0] : "max");
	}
	snprintf(text[0], sizeof(text[0]), "%" PRIu64, period);
	snprintf(text[1], sizeof(text[1]), "%" PRIu64, quota);
	int r = cpu_ppm ? write_file(dir, "cpu.cfs_period_us", text[0]) : 0;

	return r < 0 ? r : write_file(dir, "cpu.cfs_quota_us", cpu_ppm ? text[1] : "-1");
}

/* Disable swap, which would defeat the limit. Version 1 requires that the memory+swap limit is never below
 * the memory limit, so it is written both before and after. */
static int limit_memory(const struct hierarchy *h, const char *dir, uint64_t bytes)
{
	char text[32];

	snprintf(text, sizeof(text), "%" PRIu64, bytes);
	if (h->version == 2) {
		write_file(dir, "memory.swap.max", bytes ? "0" : "max");
		return write_file(dir, "memory.max", bytes ? text : "max");
	}
	write_file(dir, "memory.memsw.limit_in_bytes", bytes ? text : "-1");
	int r = write_file(dir, "memory.limit_in_bytes", bytes ? text : "-1");

	write_file(dir, "memory.memsw.limit_in_bytes", bytes ? text : "-1");
	return r;
}

/* Move a process and its descendants into the cgroup. Later children inherit the cgroup. */
static int join(void *dir, pid_t pid)
{
	GN_CLEANUP(gn_free_p) char *text = gn_format("%d", (int)pid);
	const int r = write_file(dir, "cgroup.procs", text);

	if (r >= 0)
		gn_proc_visit_children(pid, join, dir);
	return GN_MIN(r, 0);
}

int gn_cgroups_limit(struct gn_cgroups *c, enum gn_cgroup_kind kind, const char *node, pid_t pid,
		     uint64_t value, bool of_container, struct gn_err *err)
{
	const struct hierarchy *h = &c->of[kind];
	int r = prepare(c, kind, err);

	if (r < 0)
		return r;
	GN_CLEANUP(gn_free_p) char *dir = node_dir(h, node);

	if (mkdir(dir, 0755) < 0 && errno != EEXIST)
		r = -errno;
	if (r == 0)
		r = kind == GN_CGROUP_CPU ? limit_cpu(h, dir, value, of_container)
					  : limit_memory(h, dir, value);
	if (r == 0 && of_container && kind == GN_CGROUP_CPU)
		*GN_APPEND(c->at_zero, c->n_at_zero, c->at_zero_cap) =
			(struct throttled){ node, gn_cgroup_read_throttled(dir, h->version) };
	if (r == 0 && pid)
		r = join(dir, pid);
	return r < 0 && r != -ESRCH ? gn_fail(err, r, "node %s: cannot set the %s limit in %s: %s", node,
					      controllers[kind], dir, strerror(-r))
				    : 0;
}

int gn_cgroups_join(struct gn_cgroups *c, const char *node, pid_t pid, struct gn_err *err)
{
	for (int k = 0; k < GN_CGROUP_KINDS; k++) {
		GN_CLEANUP(gn_free_p) char *dir = c->of[k].ready ? node_dir(&c->of[k], node) : NULL;
		int r = dir ? join(dir, pid) : 0;

		/* no limit is set, or the process has already died */
		if (r < 0 && r != -ENOENT && r != -ESRCH)
			return gn_fail(err, r, "node %s: cannot move its process into cgroup %s: %s", node,
				       dir, strerror(-r));
	}
	return 0;
}

void gn_cgroups_join_early(const struct gn_cgroups *c, const struct gn_node *node)
{
	for (int k = 0; k < GN_CGROUP_KINDS; k++) {
		if (!c->of[k].ready ||
		    (k != GN_CGROUP_MEMORY && !(node->program && node->program->container)))
			continue;
		GN_CLEANUP(gn_free_p) char *dir = node_dir(&c->of[k], node->name);

		write_file(dir, "cgroup.procs", "0"); /* "0" means the writer, in any PID namespace */
	}
}

gn_dur gn_cgroups_end_cpu(const struct gn_cgroups *c, const char *node)
{
	const struct hierarchy *h = &c->of[GN_CGROUP_CPU];
	GN_CLEANUP(gn_free_p) char *dir = h->ready ? node_dir(h, node) : NULL;

	/* The kernel accounts throttled time only when it unthrottles the process. */
	if (!dir || limit_cpu(h, dir, 0, false) < 0)
		return 0;
	for (size_t i = c->n_at_zero; i--;)
		if (!strcmp(c->at_zero[i].node, node))
			return gn_cgroup_read_throttled(dir, h->version) - c->at_zero[i].time;
	return gn_cgroup_read_throttled(dir, h->version);
}

bool gn_cgroups_oom_killed(const struct gn_cgroups *c, const char *node)
{
	const struct hierarchy *h = &c->of[GN_CGROUP_MEMORY];
	GN_CLEANUP(gn_free_p) char *dir = h->ready ? node_dir(h, node) : NULL;

	return dir && gn_cgroup_read_number(dir, h->version == 1 ? "memory.oom_control" : "memory.events",
					    "oom_kill ", 0) > 0;
}
