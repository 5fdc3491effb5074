/* SPDX-License-Identifier: MIT */
#include "run/room.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <sys/resource.h>

#include "run/cgroups.h"
#include "run/checks.h"
#include "run/services.h"
#include "topo/check.h"
#include "topo/ethernet.h"
#include "util/log.h"
#include "util/setting.h"

enum {
	SPARE_FILES = 256,   /* for the rest of the program */
	SPARE = 8,	     /* processes and namespaces, likewise */
	RESERVED_PIDS = 300, /* the kernel gives out the lowest ones only once */
	/* Memory that they take, as measured. */
	NAMESPACE_KIB = 250,
	PROCESS_KIB = 200,
};

struct needs {
	uint64_t namespaces, programs, processes, services_kib;
	uint64_t keepers; /* of commands, at most */
	struct gn_err lacks;
	bool guest; /* nobody else lives with its settings */
};

static struct needs needs_of(const struct gn_topology *t)
{
	struct needs n = { .namespaces = SPARE, .processes = SPARE + t->gossip.n_runners };

	for (uint32_t v = 0; v < t->n_nodes; v++) {
		n.namespaces += !gn_bridges(t->nodes[v].kind);
		n.programs += t->nodes[v].program != NULL;
	}
	for (uint32_t i = 0; i < t->n_commands; i++)
		n.keepers = GN_MIN(n.keepers + t->commands[i].n_nodes, (uint64_t)t->n_nodes);
	n.keepers += gn_any_check_pings(t) ? GN_PINGS_AT_ONCE : 0;
	n.programs += n.keepers + gn_services_daemons(t);
	n.processes += n.keepers + gn_services_daemons(t);
	n.services_kib = gn_services_memory(t) / 1024;
	n.processes += n.programs; /* each beside the one that watches it */
	return n;
}

GN_PRINTF(2, 3) static void lack(struct needs *n, const char *format, ...)
{
	char one[sizeof(n->lacks.text)];
	const struct gn_err before = n->lacks;
	va_list ap;

	va_start(ap, format);
	vsnprintf(one, sizeof(one), format, ap);
	va_end(ap);
	gn_fail(&n->lacks, -ENOSPC, "%s%s%s", before.text, *before.text ? "; " : "", one);
}

static void raise_ulimit(struct needs *n, int resource, uint64_t needed, const char *what, char option)
{
	struct rlimit l;

	if (getrlimit(resource, &l) || l.rlim_cur >= needed)
		return;
	if (setrlimit(resource, &(struct rlimit){ needed, GN_MAX(l.rlim_max, (rlim_t)needed) }))
		lack(n, "more %s than %" PRIu64 " (`ulimit -%c %" PRIu64 "`)", what, (uint64_t)l.rlim_max,
		     option, needed);
}

/* To twice the need, as others want some, too. Not once the run is refused, nor what is switched
 * off. */
static void raise_sysctl(struct needs *n, const char *name, uint64_t needed, const char *what)
{
	char path[64], value[24];

	snprintf(path, sizeof(path), "/proc/sys/%s", name);
	for (char *dot; (dot = strchr(path, '.'));)
		*dot = '/';
	snprintf(value, sizeof(value), "%" PRIu64, 2 * needed);
	const uint64_t limit = gn_setting_read(path, "", UINT64_MAX);

	if (limit >= needed)
		return;
	if (!limit || (*n->lacks.text ? access(path, W_OK) : gn_setting_write(path, value)))
		lack(n, "more %s than %" PRIu64 " (`sysctl %s=%s`)", what, limit, name, value);
	else if (!*n->lacks.text && !n->guest)
		gn_log(GN_LOG_WARNING, "raised %s from %" PRIu64 " to %s", name, limit, value);
}

static void check_memory(struct needs *n)
{
	const uint64_t needed = n->namespaces * NAMESPACE_KIB + n->processes * PROCESS_KIB + n->services_kib;
	const uint64_t available = gn_setting_read("/proc/meminfo", "MemAvailable:", UINT64_MAX);
	const uint64_t there = GN_MIN(available, gn_cgroups_own_memory() / 1024);

	if (there < needed)
		lack(n, "about %" PRIu64 " MiB of memory, and %s %" PRIu64 " (`gossipnet sim` needs little)",
		     needed / 1024, there < available ? "this control group allows" : "free are",
		     there / 1024);
}

/* The machine's own root has no limit of processes; that of a user namespace has. */
static bool is_true_root(void)
{
	return !getuid() && gn_setting_read("/proc/self/uid_map", " 0          0", 0) == UINT32_MAX;
}

static void make_room_for_processes(struct needs *n)
{
	const uint64_t all = n->processes + gn_setting_read("/proc/loadavg", "/", 0);
	const uint64_t left = gn_cgroups_own_processes();

	if (left < n->processes)
		lack(n,
		     "%" PRIu64 " processes, and this control group allows %" PRIu64
		     " more (raise its pids.max, or TasksMax= of systemd)",
		     n->processes, left);
	if (!is_true_root())
		raise_ulimit(n, RLIMIT_NPROC, all, "processes", 'u');
	raise_sysctl(n, "kernel.pid_max", all + RESERVED_PIDS, "processes");
	raise_sysctl(n, "kernel.threads-max", all, "processes");
}

/* The limits are of all namespaces together. Beyond gc_thresh2 neighbours are forgotten after 5 s. */
void gn_room_make_for_neighbours(const struct gn_topology *t, bool guest)
{
	static const char *const tables[] = { "net.ipv4.neigh.default.gc_thresh3",
					      "net.ipv4.neigh.default.gc_thresh2",
					      "net.ipv6.neigh.default.gc_thresh3",
					      "net.ipv6.neigh.default.gc_thresh2" };
	enum { BROADCASTS = 16 }; /* whose copies wait at once */
	const struct gn_ethernet *e = t->ethernet;
	struct needs n = { .guest = guest };

	if (!e)
		return;
	for (int i = 0; i < (e->ipv6 ? 4 : 2); i++)
		raise_sysctl(&n, tables[i], e->neighbours, "neighbours");
	raise_sysctl(&n, "net.core.netdev_max_backlog", (uint64_t)BROADCASTS * e->largest_segment,
		     "frames at once");
	if (*n.lacks.text)
		gn_log(GN_LOG_WARNING, "if all hosts talk to all, this ethernet needs %s", n.lacks.text);
}

int gn_room_make(const struct gn_topology *t, struct gn_err *err)
{
	static const char *const of_programs[] = { "user.max_pid_namespaces", "user.max_mnt_namespaces",
						   "user.max_uts_namespaces", "user.max_ipc_namespaces" };
	struct needs n = needs_of(t);

	check_memory(&n);
	raise_ulimit(&n, RLIMIT_NOFILE, t->n_nodes + n.keepers + SPARE_FILES, "open files", 'n');
	make_room_for_processes(&n);
	raise_sysctl(&n, "user.max_net_namespaces", n.namespaces, "namespaces");
	for (size_t i = 0; n.programs && i < GN_ARRAY_LEN(of_programs); i++)
		raise_sysctl(&n, of_programs[i], n.programs + SPARE, "namespaces");
	if (!*n.lacks.text)
		gn_room_make_for_neighbours(t, false);
	return *n.lacks.text ? gn_fail(err, -ENOSPC, "%" PRIu32 " nodes need %s", t->n_nodes, n.lacks.text)
			     : 0;
}
