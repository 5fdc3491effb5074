/* SPDX-License-Identifier: MIT */
#include "live/environment/capacity.h"

#include <inttypes.h>
#include <stdarg.h>
#include <string.h>
#include <sys/klog.h>
#include <sys/resource.h>
#include <sys/sysinfo.h>

#include "live/checks/checks.h"
#include "live/net/routes.h"
#include "live/net/services/dns_server.h"
#include "live/net/services/services.h"
#include "live/node/gossip/streams.h"
#include "live/process/cgroups.h"
#include "topo/check.h"
#include "topo/client.h"
#include "topo/ethernet.h"
#include "topo/new_addresses.h"
#include "topo/published_ports.h"
#include "util/log.h"
#include "util/sysctl.h"

enum {
	SPARE_FILES = 256,   /* file descriptors for the rest of gossipnet */
	SPARE = 8,	     /* processes and namespaces for the rest of gossipnet */
	RESERVED_PIDS = 300, /* the kernel does not reuse the lowest PIDs */
	/* Measured memory use per namespace and per process. */
	NAMESPACE_KIB = 250,
	PROCESS_KIB = 200,
	STREAM_KIB = 10, /* the two sockets of an idle stream */
	/* Unacknowledged and unsent payload: per stream, and per member for the few streams that are fast. */
	STREAM_BUFFER_KIB = 16,
	MEMBER_BUFFER_KIB = 4096,
};

struct needs {
	uint32_t nodes; /* on this machine */
	uint64_t namespaces, programs, processes, services_kib, streams_kib;
	uint64_t containers; /* each has a second PID namespace, and two more mount namespaces */
	uint64_t helpers;    /* maximum number of command runners and client processes */
	struct gn_err shortages;
	bool dry_run; /* change no sysctl */
	const struct gn_environment *environment;
};

static uint64_t count_streams(const struct gn_topology *t)
{
	if (!gn_has_streams(t))
		return 0;
	const struct gn_cluster c = gn_cluster_of(t);
	/* Such an overlay lists only the dialed peers, and each of them opens a stream back. */
	const bool dials = t->gossip.overlay == GN_OVERLAY_K_OUT &&
			   gn_stream_use_of(t->gossip.protocol) == GN_STREAMS_ALWAYS;

	if (!c.first_peer)
		return (uint64_t)c.members * (c.members - 1);
	return (uint64_t)c.first_peer[c.members] * (dials ? 2 : 1);
}

/* Estimate the bytes in the send buffers of all streams while the largest event spreads. */
static uint64_t stream_buffers(const struct gn_topology *t)
{
	const uint64_t streams = count_streams(t), members = t->gossip.n_members;
	uint32_t largest = 0;

	for (uint32_t e = 0; e < t->n_events; e++)
		largest = GN_MAX(largest, t->events[e].size);
	return GN_MIN(streams * largest, (streams * STREAM_BUFFER_KIB + members * MEMBER_BUFFER_KIB) * 1024);
}

uint64_t gn_capacity_stream_memory(const struct gn_topology *t)
{
	return count_streams(t) * STREAM_KIB * 1024 + stream_buffers(t);
}

static struct needs needs_of(const struct gn_topology *t)
{
	const uint64_t shared = t->gossip.shares_processes ? (uint64_t)sysconf(_SC_NPROCESSORS_ONLN) : 0;
	struct needs n = { .namespaces = SPARE + shared, .processes = SPARE + shared };

	for (uint32_t v = 0; v < t->n_nodes; v++) {
		const struct gn_program *program = t->nodes[v].program;

		if (!gn_is_local(t, v))
			continue;
		n.nodes++;
		n.namespaces += !gn_bridges(t->nodes[v].kind);
		n.processes += (uint64_t)(gn_gossips(t, v) && (program || !t->gossip.shares_processes)) +
			       (program != NULL);
		n.programs += program != NULL;
		n.containers += program && program->container;
	}
	for (uint32_t i = 0; i < gn_all_commands(t); i++)
		n.helpers = GN_MIN(n.helpers + t->commands[i].n_nodes, (uint64_t)n.nodes);
	n.helpers += gn_any_check_pings(t) ? GN_CONCURRENT_PINGS : 0;
	n.helpers += gn_client_instances(t);
	n.programs += 2 * n.containers + n.helpers + gn_services_daemons(t);
	n.processes += n.helpers + gn_services_daemons(t);
	n.services_kib = gn_services_memory(t) / 1024;
	n.streams_kib = gn_capacity_stream_memory(t) / 1024 * n.nodes / t->n_nodes;
	n.processes += n.programs; /* every program has a supervisor process */
	return n;
}

GN_PRINTF(2, 3) static void add_shortage(struct needs *n, const char *format, ...)
{
	char one[sizeof(n->shortages.text)];
	const struct gn_err before = n->shortages;
	va_list ap;

	va_start(ap, format);
	vsnprintf(one, sizeof(one), format, ap);
	va_end(ap);
	gn_fail(&n->shortages, -ENOSPC, "%s%s%s", before.text, *before.text ? "; " : "", one);
}

static void raise_ulimit(struct needs *n, int resource, uint64_t needed, const char *what, char option)
{
	struct rlimit l;

	if (getrlimit(resource, &l) || l.rlim_cur >= needed)
		return;
	if (setrlimit(resource, &(struct rlimit){ needed, GN_MAX(l.rlim_max, (rlim_t)needed) }))
		add_shortage(n, "more %s than the limit of %" PRIu64 " (run `ulimit -%c %" PRIu64 "`)", what,
			     (uint64_t)l.rlim_max, option, needed);
}

/* Raise a sysctl to twice @needed, which leaves room for other processes. Change nothing if the run has
 * already been refused, or if the limit is 0, which disables the feature. */
static void raise_sysctl(struct needs *n, const char *name, uint64_t needed, const char *what)
{
	char path[64], value[24];

	snprintf(path, sizeof(path), "/proc/sys/%s", name);
	for (char *dot; (dot = strchr(path, '.'));)
		*dot = '/';
	snprintf(value, sizeof(value), "%" PRIu64, 2 * needed);
	const uint64_t limit = gn_sysctl_read(path, "", UINT64_MAX);

	if (limit >= needed)
		return;
	const bool dry_run = n->dry_run || *n->shortages.text;

	if (!limit || (dry_run ? access(path, W_OK) : gn_sysctl_write(path, value)))
		add_shortage(n, "more %s than the limit of %" PRIu64 " (run `sysctl %s=%s`)", what, limit,
			     name, value);
	else if (!dry_run && !n->environment->owns_sysctls)
		gn_log(GN_LOG_WARNING, "raised sysctl %s from %" PRIu64 " to %s", name, limit, value);
}

static void check_memory(struct needs *n)
{
	const uint64_t needed =
		n->namespaces * NAMESPACE_KIB + n->processes * PROCESS_KIB + n->services_kib + n->streams_kib;
	const uint64_t available = gn_sysctl_read("/proc/meminfo", "MemAvailable:", UINT64_MAX);
	const uint64_t usable = GN_MIN(available, gn_cgroups_own_memory() / 1024);

	if (usable < needed)
		add_shortage(n,
			     "about %" PRIu64 " MiB of memory, but %s %" PRIu64
			     " MiB (`gossipnet sim` needs much less)",
			     needed / 1024,
			     usable < available ? "this cgroup allows only" : "the available memory is only",
			     usable / 1024);
}

/* Above the second of the three values of tcp_mem, the kernel shrinks the buffers of all TCP sockets. */
static void check_tcp_memory(const struct gn_topology *t)
{
	const uint64_t page = (uint64_t)sysconf(_SC_PAGESIZE), pages = stream_buffers(t) / page;
	const uint64_t limit = pages ? gn_sysctl_read("/proc/sys/net/ipv4/tcp_mem", "\t", UINT64_MAX) : 0;

	if (pages > limit)
		gn_log(GN_LOG_WARNING,
		       "the streams may buffer %" PRIu64 " MiB, but the kernel slows TCP down above %" PRIu64
		       " MiB (run `sysctl net.ipv4.tcp_mem='%" PRIu64 " %" PRIu64 " %" PRIu64 "'`)",
		       pages * page >> 20, limit * page >> 20, pages, 3 * pages / 2, 2 * pages);
}

static void raise_process_limits(struct needs *n)
{
	const uint64_t all = n->processes + gn_sysctl_read("/proc/loadavg", "/", 0);
	const uint64_t left = gn_cgroups_own_processes();

	if (left < n->processes)
		add_shortage(n,
			     "%" PRIu64 " processes, but this cgroup allows only %" PRIu64
			     " more (raise its pids.max, or systemd's TasksMax=)",
			     n->processes, left);
	if (!n->environment->is_real_root)
		raise_ulimit(n, RLIMIT_NPROC, all, "processes", 'u');
	raise_sysctl(n, "kernel.pid_max", all + RESERVED_PIDS, "processes");
	raise_sysctl(n, "kernel.threads-max", all, "processes");
}

/* These limits apply to all namespaces together. Above gc_thresh2, neighbor entries are evicted after 5 s. */
void gn_capacity_reserve_neighbors(const struct gn_topology *t, const struct gn_environment *environment)
{
	static const char *const tables[] = { "net.ipv4.neigh.default.gc_thresh3",
					      "net.ipv4.neigh.default.gc_thresh2",
					      "net.ipv6.neigh.default.gc_thresh3",
					      "net.ipv6.neigh.default.gc_thresh2" };
	enum { BROADCASTS = 16 }; /* broadcasts whose copies are queued at the same time */
	const struct gn_ethernet *e = t->ethernet;
	struct needs n = { .environment = environment };

	if (!e)
		return;
	for (int i = 0; i < (e->ipv6 ? 4 : 2); i++)
		raise_sysctl(&n, tables[i], e->neighbors, "neighbor entries");
	raise_sysctl(&n, "net.core.netdev_max_backlog", (uint64_t)BROADCASTS * e->largest_segment,
		     "queued frames");
	if (*n.shortages.text)
		gn_log(GN_LOG_WARNING,
		       "if all hosts communicate with each other, this "
		       "Ethernet topology needs %s",
		       n.shortages.text);
}

static int raise_limits(struct needs *n, const struct gn_topology *t, struct gn_err *err)
{
	static const char *const program_limits[] = { "user.max_pid_namespaces", "user.max_mnt_namespaces",
						      "user.max_uts_namespaces", "user.max_ipc_namespaces" };
	const uint32_t listeners = t->published ? 2 * t->published->n : 0;
	const uint64_t own_files = (gn_has_embedded_dns(t) ? GN_DNS_FILES_PER_NODE : 1) * (uint64_t)n->nodes +
				   n->programs + listeners + gn_route_watch_descriptors(t);
	const uint64_t stream_files = gn_has_streams(t) ? gn_streams_descriptors(t) : 0;

	/* The gossip processes inherit the limit of the main process. */
	raise_ulimit(n, RLIMIT_NOFILE, GN_MAX(own_files, stream_files) + SPARE_FILES, "open files", 'n');
	raise_process_limits(n);
	raise_sysctl(n, "user.max_net_namespaces", n->namespaces, "namespaces");
	for (size_t i = 0; n->programs && i < GN_ARRAY_LEN(program_limits); i++)
		raise_sysctl(n, program_limits[i], n->programs + SPARE, "namespaces");
	return *n->shortages.text
		       ? gn_fail(err, -ENOSPC, "%" PRIu32 " nodes need %s", n->nodes, n->shortages.text)
		       : 0;
}

int gn_capacity_check_limits(const struct gn_topology *t, const struct gn_environment *environment,
			     struct gn_err *err)
{
	struct needs n = needs_of(t);

	n.environment = environment;
	n.dry_run = true;
	return raise_limits(&n, t, err);
}

int gn_capacity_reserve(const struct gn_topology *t, const struct gn_environment *environment,
			struct gn_err *err)
{
	struct needs n = needs_of(t);

	n.environment = environment;
	check_memory(&n);
	const int r = raise_limits(&n, t, err);

	if (r)
		return r;
	gn_capacity_reserve_neighbors(t, environment);
	check_tcp_memory(t);
	return 0;
}

/* The kernel's counter includes the kills by a node's memory limit. Only its log tells the two apart. */
int gn_capacity_check_guest_memory(const struct gn_environment *environment, struct gn_err *err)
{
	enum { READ_ALL = 3, LOG_SIZE = 1 << 20 };
	struct sysinfo memory = { 0 };

	if (!environment->is_guest || !gn_sysctl_read("/proc/vmstat", "oom_kill ", 0))
		return 0;
	GN_CLEANUP(gn_free_p) char *log = gn_alloc(LOG_SIZE + 1, 1);

	if (klogctl(READ_ALL, log, LOG_SIZE) > 0 && !strstr(log, "Out of memory"))
		return 0;
	sysinfo(&memory);
	return gn_fail(err, -ENOMEM,
		       "the guest kernel has used up its %" PRIu64 " MiB of memory, and killed a process; "
		       "set \"memory\" for the nodes that need more, which enlarges the guest",
		       (uint64_t)memory.totalram * memory.mem_unit >> 20);
}
