/* SPDX-License-Identifier: MIT */
/* `gossipnet doctor`: report which system calls, kernel features, tools and resources this machine has. */
#include <gnu/libc-version.h>
#include <sched.h>
#include <sqlite3.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/utsname.h>

#include "cmd/cmd.h"
#include "image/tar.h"
#include "live/environment/environment.h"
#include "live/net/daemons/daemon.h"
#include "live/net/network.h"
#include "live/node/exchange/exchange.h"
#include "live/uml/virtual_kernel.h"
#include "live/uml/vm.h"
#include "topo/load/load.h"
#include "util/aead.h"
#include "util/compat.h"
#include "util/user_namespace.h"
#include "util/version.h"

/* Print whether a feature is available and what needs it. If it is not, add a line with the cause or
 * remedy. */
static void print_finding(const char *name, int state, const char *use, const char *remedy)
{
	printf("  %-22s %-4s needed for %s\n", name, state == 0 ? "yes" : state == -EPERM ? "?" : "NO", use);
	if (state && remedy)
		printf("  %-22s      %s\n", "", remedy);
}

/* Docker's default seccomp profile blocks this call, which only a run on this kernel needs. */
static bool has_mount_setattr(void)
{
	return mount_setattr(-1, "", ~0u, NULL, 0) < 0 && errno == EINVAL;
}

/*
 * Probe the newer system calls, because the kernel version is no proof: distributions backport system calls
 * and sandboxes filter them. An available call rejects these arguments with EINVAL, before it checks
 * privileges or has any effect. Return: whether the calls without a fallback are available.
 */
static bool examine_system(bool has_guest)
{
	const struct {
		const char *name;
		bool available, has_fallback;
		const char *use, *consequence;
	} calls[] = {
		{ "pidfd_open", pidfd_open(-1, 0) < 0 && errno == EINVAL, false,
		  "supervising child processes (Linux 5.3)",
		  "programs, commands, daemons and the guest kernel cannot be started" },
		{ "close_range", syscall(SYS_close_range, 1, 0, 0) < 0 && errno == EINVAL, true,
		  "starting processes quickly (Linux 5.9)",
		  "gossipnet closes file descriptors one by one, so nodes start more slowly" },
		{ "mount_setattr", has_mount_setattr(), has_guest,
		  "the read-only file system of a node (Linux 5.12)",
		  "programs, commands, checks and daemons in nodes work only with --kernel uml" },
	};
	struct utsname u;
	bool complete = true;

	uname(&u);
	printf("System\n  %-22s %s (oldest supported: 5.12)\n", "Linux", u.release);
	printf("  %-22s %s (oldest supported: 2.31)\n", "glibc", gnu_get_libc_version());
	for (size_t i = 0; i < GN_ARRAY_LEN(calls); i++) {
		print_finding(calls[i].name, calls[i].available ? 0 : -ENOSYS, calls[i].use,
			      calls[i].consequence);
		complete &= calls[i].available || calls[i].has_fallback;
	}
	return complete;
}

/* Root needs no user namespace, and is not subject to the restrictions that the test should find. */
static void examine_user_namespaces(void)
{
	struct gn_err why = { "run gossipnet doctor as an ordinary user to test this feature" };
	const int state = !geteuid() ? -EPERM : gn_user_namespace_probe(&why) ? -EOPNOTSUPP : 0;

	print_finding("user namespaces", state, "live runs on this kernel without root", why.text);
}

static bool is_replaced_by_userspace_shaper(const struct gn_kernel_feature *f)
{
	return !strcmp(f->name, "netem") || !strcmp(f->name, "ifb") ||
	       !strcmp(f->name, "eBPF at interfaces") || !strcmp(f->name, "nf_tables for bridges");
}

/* Probe the kernel's network features. Return: whether this user can run every topology on this kernel. */
static bool examine_kernel(void)
{
	bool complete = true;

	printf("\nNetwork features of this kernel\n");
	examine_user_namespaces();
	for (size_t i = 0; gn_network_feature(i); i++) {
		const struct gn_kernel_feature *f = gn_network_feature(i);
		const enum gn_module_state module = gn_network_module_state(f);

		if (module != GN_MODULE_SETTLED) {
			print_finding(f->name, module == GN_MODULE_LOADABLE ? 0 : -EPERM, f->use, NULL);
			printf("  %-22s      not tested, because the module %s can add interfaces to the machine\n",
			       "", f->module);
			continue;
		}
		struct gn_err err = { "" };
		const int r = gn_environment_probe(f, &err);

		print_finding(f->name, r, f->use, r == -EPERM ? "only root can test this feature" : err.text);
		if (r && is_replaced_by_userspace_shaper(f))
			printf("  %-22s      the userspace shaper takes its place\n", "");
		else if (r && r != -ENOPKG)
			complete = false;
	}
	return complete;
}

/* Check whether a command in a node (see live/node/enter.c) or a daemon lookup would find @program. */
static bool in_path(const char *program)
{
	GN_CLEANUP(gn_free_p)
	char *dirs = gn_format("%s:/usr/sbin:/sbin", getenv("PATH") ? getenv("PATH") : "/usr/bin:/bin");
	char *rest = dirs, *dir;

	while ((dir = strsep(&rest, ":"))) {
		GN_CLEANUP(gn_free_p) char *file = gn_format("%s/%s", *dir ? dir : ".", program);

		if (access(file, X_OK) == 0)
			return true;
	}
	return gn_daemon_find(program, "", NULL, NULL) == 0;
}

static void examine_tools(int guest)
{
	static const struct {
		const char *program, *package, *use;
	} tools[] = {
		{ "busybox", "busybox", "DHCP clients (ip: dhcp)" },
		{ "dnsmasq", "dnsmasq-base", "DHCP and DNS servers" },
		{ "gnuplot", "gnuplot-nox", "plots (gossipnet plot)" },
		{ "ip", "iproute2", "inspecting addresses and routes in a node (gossipnet exec)" },
		{ "iptables", "iptables", "the firewall and NAT keys masquerade, forward and drop" },
		{ "ospfd", "frr", "routing: ospf" },
		{ "ovs-vswitchd", "openvswitch-switch", "stp: rstp (falls back to STP if missing)" },
		{ "ping", "iputils-ping", "checks, and measuring round-trip times (gossipnet exec)" },
		{ "rabbitmq-server", "rabbitmq-server", "a local AMQP broker (a remote broker works too)" },
		{ "sbatch", "slurm-client", "Slurm on this machine (study --machine)" },
		{ "ssh", "openssh-client", "access to other machines (study --machine, proxy)" },
		{ "tc", "iproute2", "inspecting the traffic shaping in a node (gossipnet exec)" },
		{ "traceroute", "traceroute", "the traceroute job (job 5) of Miminet networks" },
	};
	struct gn_err why = { "" };
	GN_CLEANUP(gn_free_p) char *kernel = NULL;

	printf("\nTools\n");
	print_finding("User-Mode Linux", guest, "features that this kernel lacks, and --kernel uml",
		      "install the package user-mode-linux");
	print_finding("virtual-time kernel", gn_virtual_kernel_find(NULL, &kernel, &why),
		      "--virtual-time and replay", why.text);
	if (kernel)
		printf("  %-22s      %s\n", "", kernel);
	for (size_t i = 0; i < GN_ARRAY_LEN(tools); i++) {
		GN_CLEANUP(gn_free_p) char *install = gn_format("install the package %s", tools[i].package);

		print_finding(tools[i].program, in_path(tools[i].program) ? 0 : -ENOENT, tools[i].use,
			      install);
	}
	print_finding("librabbitmq", gn_broker_available(&why),
		      "job queues (worker, submit, study --queue, proxy)", why.text);
	print_finding("libcurl", gn_exchange_load(GN_EXCHANGE_HTTP, &why),
		      "HTTP clients, states polled over HTTP, and file sharing", why.text);
	print_finding("libpq", gn_exchange_load(GN_EXCHANGE_SQL, &why), "clients of PostgreSQL", why.text);
	print_finding("libsodium", gn_aead_init(&why), "one network on several machines (run --on, agent)",
		      why.text);
	printf("  %-22s %s\n", "gossipnet", gn_exact_version);
	printf("  %-22s %s\n", "SQLite", sqlite3_libversion());
}

static int try_overlay(const void *context GN_UNUSED, struct gn_err *err)
{
	if (unshare(CLONE_NEWNS) || mount("tmpfs", "/tmp", "tmpfs", 0, NULL) || chdir("/tmp") ||
	    mkdir("lower", 0700) || mkdir("upper", 0700) || mkdir("work", 0700))
		return gn_fail(
			err, -errno,
			"cannot mount in a user namespace (%m); allow that in the container or security "
			"policy that confines this process");
	if (mount("overlay", "lower", "overlay", 0, "lowerdir=lower,upperdir=upper,workdir=work,userxattr"))
		return gn_fail(err, -errno,
			       "cannot mount an overlay (%m); use a kernel with CONFIG_OVERLAY_FS");
	return 0;
}

static void examine_containers(void)
{
	struct gn_container_ids ids;
	struct gn_err why = { "" };

	printf("\nContainers\n");
	print_finding("subordinate IDs", gn_container_ids_find(&ids, &why) ? -ENOENT : 0,
		      "images that change users or the owners of files", why.text);
	if (ids.users.count && GN_MIN(ids.users.count, ids.groups.count) < GN_CONTAINER_IDS)
		printf("  %-22s      containers have only the IDs from 0 to %u\n", "",
		       GN_MIN(ids.users.count, ids.groups.count));
	print_finding("unprivileged overlay",
		      gn_run_as_container_root(&ids, try_overlay, NULL, &why) ? -ENODEV : 0,
		      "the root file system of every container", why.text);
	print_finding("libarchive", gn_tar_load(&why), "unpacking images", why.text);
	print_finding("skopeo", in_path("skopeo") ? 0 : -ENOENT, "fetching images from registries",
		      "install the package skopeo");
	print_finding("docker or podman", in_path("docker") || in_path("podman") ? 0 : -ENOENT,
		      "their local images, and the key build", "install the package podman or docker.io");
}

static void examine_limits(void)
{
	struct rlimit files, processes;
	long pages = sysconf(_SC_PHYS_PAGES), page = sysconf(_SC_PAGESIZE);

	getrlimit(RLIMIT_NOFILE, &files);
	getrlimit(RLIMIT_NPROC, &processes);
	printf("\nLimits\n  %-22s %ld MiB\n  %-22s %ld\n  %-22s %llu (root raises it as needed)\n"
	       "  %-22s %llu\n",
	       "memory", pages / 1024 * (page / 1024), "CPUs", sysconf(_SC_NPROCESSORS_ONLN), "open files",
	       (unsigned long long)files.rlim_max, "processes", (unsigned long long)processes.rlim_max);
}

/* Print the choice that `gossipnet run` makes for an ordinary shaped network. */
static void print_default_shaper(void)
{
	static const char text[] = "nodes: [{name: n, count: 2}, {name: lan, kind: switch}]\n"
				   "links: [{between: [n, lan], delay: 1ms}]\n";
	GN_CLEANUP(gn_diag_lines_done) struct gn_diag_lines errors = { 0 };
	GN_CLEANUP(gn_topology_free_p) struct gn_topology *t = NULL;
	struct gn_err reason, why = { "out of memory" };
	struct gn_environment e;

	if (gn_topology_load_text(&(struct gn_load_options){ .file = "doctor.yaml" }, text, strlen(text),
				  gn_limits_default(), &t, &errors) ||
	    gn_environment_plan(t, NULL, NULL, &e, &reason, &why))
		printf("  Shaped links cannot run: %s.\n", why.text);
	else
		printf("  Shaped links use %s in %s kernel%s%s.\n",
		       e.shaper == GN_SHAPER_USER ? "the userspace shaper" : "netem",
		       e.is_guest ? "the guest" : "this", *reason.text ? ": " : "", reason.text);
}

int cmd_doctor(const struct gn_options *o GN_UNUSED, int argc GN_UNUSED, char **argv GN_UNUSED,
	       struct gn_err *err GN_UNUSED)
{
	const int guest = gn_vm_available(NULL);
	const bool has_system_calls = examine_system(guest == 0);
	const bool has_features = examine_kernel() && has_mount_setattr();

	examine_tools(guest);
	examine_containers();
	examine_limits();
	printf("\nConclusion\n");
	if (!has_system_calls) {
		printf("  A required system call is missing or blocked; the section \"System\" lists what does not work.\n");
		return 1;
	}
	print_default_shaper();
	if (has_features)
		printf("  Everything runs on this kernel.\n");
	else if (guest == 0)
		printf("  Topologies that need a missing feature run in the guest kernel, which --kernel "
		       "auto selects automatically.\n");
	else
		printf("  Topologies that need a missing feature cannot run; install user-mode-linux for them.\n");
	return has_features || guest == 0 ? 0 : 1;
}
