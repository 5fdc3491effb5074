/* SPDX-License-Identifier: MIT */
#include "live/uml/guest_init.h"

#include <fcntl.h>
#include <libkmod.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/reboot.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/utsname.h>
#include <termios.h>

#include "live/net/firewall.h"
#include "live/net/rstp.h"
#include "live/netlink/namespace.h"
#include "live/shaper/address_keys.h"
#include "topo/disk.h"
#include "util/library.h"
#include "util/reaper.h"
#include "util/spawn.h"
#include "util/sysctl.h"

#define MODULES "/usr/lib/uml/modules"
#define ALWAYS	"veth bridge nf_tables sch_netem sch_ingress cls_bpf ifb cls_u32 act_mirred overlay"

#define KMOD(F)                            \
	F(kmod_module_new_from_name)       \
	F(kmod_module_probe_insert_module) \
	F(kmod_module_unref)               \
	F(kmod_new)                        \
	F(kmod_unref)
static struct {
	KMOD(GN_FUNCTION)
} lib;

static int load_module(struct kmod_ctx *ctx, const char *name, struct gn_err *err)
{
	struct kmod_module *module = NULL;
	int r = lib.kmod_module_new_from_name(ctx, name, &module);

	if (r == 0)
		r = lib.kmod_module_probe_insert_module(module, 0, NULL, NULL, NULL, NULL);
	if (module)
		lib.kmod_module_unref(module);
	return r < 0 ? gn_fail(err, r, "cannot load the module %s in the guest kernel: %s", name,
			       strerror(-r))
		     : 0;
}

/* Load the modules in the space-separated list @names. Call this in a child: libkmod's dependencies cannot
 * be unloaded, and every node would inherit them. */
static int load_modules(const void *names, struct gn_err *err)
{
	/* Ignore the host's /etc/modprobe.d, which configures a different kernel. */
	const char *const no_configuration[] = { NULL };
	struct utsname u;
	int r = gn_library_load(GN_FILE_libkmod, KMOD(GN_FUNCTION_NAME), &lib, err);

	if (r < 0)
		return r;
	uname(&u);
	GN_CLEANUP(gn_free_p) char *dir = gn_format(MODULES "/%s", u.release);
	struct kmod_ctx *ctx = lib.kmod_new(dir, no_configuration);

	if (!ctx)
		return gn_fail(err, -ENOMEM, "out of memory while loading the guest kernel's modules");
	for (char *rest = strdupa(names); r == 0 && rest;)
		r = load_module(ctx, strsep(&rest, " "), err);
	lib.kmod_unref(ctx);
	return r;
}

/* Load the congestion control algorithms that nodes choose, and allow them in namespaces. Building the node
 * reports a name that has no module. */
static void offer_congestion_control(const struct gn_topology *t)
{
	const char *loaded = NULL;
	char text[256] = "";

	for (uint32_t v = 0; v < t->n_nodes; v++) {
		const char *name = gn_sysctl_value(t->nodes[v].sysctls, GN_SYSCTL_CONGESTION_CONTROL);
		struct gn_err ignored;

		if (!name || name == loaded)
			continue;
		snprintf(text, sizeof(text), "tcp_%s", name);
		gn_run_in_child(load_modules, text, &ignored);
		loaded = name;
	}
	GN_CLEANUP(gn_fclose_p)
	FILE *f = loaded ? fopen("/proc/sys/net/ipv4/tcp_available_congestion_control", "re") : NULL;

	if (f && fgets(text, sizeof(text), f))
		gn_sysctl_write("/proc/sys/net/ipv4/tcp_allowed_congestion_control", text);
}

int gn_guest_load_modules_for(const struct gn_topology *t, struct gn_err *err)
{
	const struct {
		bool needed;
		const char *names;
	} groups[] = {
		{ gn_ethernet_has(t, GN_INTERFACE_VLAN), "8021q" },
		{ gn_ethernet_has(t, GN_INTERFACE_VXLAN), "vxlan" },
		{ gn_ethernet_has(t, GN_INTERFACE_IPIP), "ipip" },
		{ gn_ethernet_has(t, GN_INTERFACE_GRE), "ip_gre" },
		{ gn_has_nat(t), "iptable_nat xt_addrtype xt_nat xt_MASQUERADE xt_tcpudp" },
		{ gn_firewall_has_drops(t), "iptable_raw ip6table_raw xt_tcpudp" },
		{ gn_rstp_any_uses_ovs(t), "macvlan tun" },
		{ gn_any_real_disk(t), "loop fuse" },
	};
	int r = 0;

	for (size_t i = 0; r == 0 && i < GN_ARRAY_LEN(groups); i++)
		if (groups[i].needed)
			r = gn_run_in_child(load_modules, groups[i].names, err);
	offer_congestion_control(t);
	if (gn_any_real_disk(t)) { /* Linux's defaults, in place of the early write-back of raise_limits() */
		gn_sysctl_write("/proc/sys/vm/dirty_expire_centisecs", "3000");
		gn_sysctl_write("/proc/sys/vm/dirty_writeback_centisecs", "500");
	}
	return r;
}

#define CHANNEL "/dev/ttyS0" /* ssl0 on the kernel command line */

enum { QUEUE_MAX = 16 * 1024 * 1024 };

/* The kernel has already mounted devtmpfs. */
static int mount_all(struct gn_err *err)
{
	static const struct {
		const char *type, *where, *options;
	} mounts[] = {
		{ "proc", "/proc", NULL },
		{ "sysfs", "/sys", NULL },
		{ "devpts", "/dev/pts", "mode=620,ptmxmode=666" },
		{ "tmpfs", "/dev/shm", "mode=1777" },
	};

	for (size_t i = 0; i < GN_ARRAY_LEN(mounts); i++) {
		if (strncmp(mounts[i].where, "/dev/", 5) == 0)
			mkdir(mounts[i].where, 0755);
		if (mount(mounts[i].type, mounts[i].where, mounts[i].type, MS_NOSUID | MS_NOEXEC,
			  mounts[i].options) < 0)
			return gn_fail(err, -errno, "cannot mount %s in the guest kernel: %m",
				       mounts[i].where);
	}
	/* Only the resource limits of nodes need cgroups, so ignore a failure. */
	mount("cgroup2", "/sys/fs/cgroup", "cgroup2", MS_NOSUID | MS_NOEXEC | MS_NODEV, NULL);
	symlink("/proc/self/fd", "/dev/fd");
	symlink("/proc/self/fd/0", "/dev/stdin");
	symlink("/proc/self/fd/1", "/dev/stdout");
	symlink("/proc/self/fd/2", "/dev/stderr");
	return 0;
}

static int write_setting(const char *name, const char *value)
{
	char path[256];

	snprintf(path, sizeof(path), "/proc/sys/%s", name);
	return gn_sysctl_write(path, value);
}

/* Raise the limits for thousands of nodes. Settings that this kernel lacks are ignored. */
static void raise_limits(void)
{
	static const struct {
		const char *name, *value;
	} settings[] = {
		{ "kernel/printk", "3 4 1 7" },
		{ "kernel/panic_on_oops", "1" }, /* results after an oops are worthless, so fail visibly */
		{ "kernel/hotplug", "\n" },	 /* or each new device and queue would start a process */
		{ "kernel/pid_max", "4194304" },
		{ "kernel/threads-max", "500000" },
		{ "fs/file-max", "10000000" },
		{ "fs/nr_open", "1048576" },
		{ "fs/mount-max", "10000000" },
		{ "vm/max_map_count", "1000000" },
		{ "vm/overcommit_memory", "1" },
		{ "net/core/rmem_max", "268435456" },
		{ "net/core/wmem_max", "268435456" },
		{ "net/core/netdev_max_backlog", "100000" },
		{ "net/core/optmem_max", GN_OPTMEM_MAX },
		/* New namespaces inherit these, which saves two writes for each node. */
		{ "net/ipv4/tcp_rmem", GN_TCP_RMEM },
		{ "net/ipv4/tcp_wmem", GN_TCP_WMEM },
		{ "net/ipv4/tcp_max_orphans", "131072" },
		{ "user/max_net_namespaces", "1000000" },
		{ "user/max_mnt_namespaces", "1000000" },
		{ "user/max_uts_namespaces", "1000000" },
		/* Write dirty pages to the host within half a second. */
		{ "vm/dirty_writeback_centisecs", "25" },
		{ "vm/dirty_expire_centisecs", "25" },
	};
	const struct rlimit files = { 1048576, 1048576 }, all = { RLIM_INFINITY, RLIM_INFINITY };

	for (size_t i = 0; i < GN_ARRAY_LEN(settings); i++)
		write_setting(settings[i].name, settings[i].value);
	setrlimit(RLIMIT_NOFILE, &files);
	setrlimit(RLIMIT_NPROC, &all);
	setrlimit(RLIMIT_MEMLOCK, &all);
}

/* All nodes share these limits. The defaults, 9% of the small memory for TCP, would throttle a few flows. */
static void raise_socket_memory(void)
{
	const long pages = sysconf(_SC_PHYS_PAGES);
	char value[80];

	snprintf(value, sizeof(value), "%ld %ld %ld", pages * 3 / 8, pages / 2, pages * 5 / 8);
	write_setting("net/ipv4/tcp_mem", value);
	write_setting("net/ipv4/udp_mem", value);
}

static int open_channel(struct gn_channel **ret, struct gn_err *err)
{
	GN_CLEANUP(gn_close_p) int fd = open(CHANNEL, O_RDWR | O_NOCTTY | O_CLOEXEC);
	struct termios t;

	if (fd < 0 || tcgetattr(fd, &t) < 0)
		return gn_fail(err, -errno, "cannot open the guest kernel's serial line " CHANNEL ": %m");
	cfmakeraw(&t);
	t.c_cflag |= CLOCAL | CREAD;
	t.c_cc[VMIN] = 1;
	t.c_cc[VTIME] = 0;
	if (tcsetattr(fd, TCSANOW, &t) < 0)
		return gn_fail(err, -errno,
			       "cannot configure the guest kernel's serial line " CHANNEL ": %m");
	int r = gn_channel_new(gn_steal_fd(&fd), QUEUE_MAX, ret, err);

	if (r == 0)
		gn_channel_set_serial(*ret, GN_SERIAL_GUEST);
	return r;
}

static int send_hello(struct gn_channel *c, struct gn_err *err)
{
	struct gn_pack p;
	struct utsname u;

	uname(&u);
	gn_pack_init(&p);
	gn_pack_string(&p, GN_VERSION);
	gn_pack_string(&p, u.release);
	return gn_channel_send_pack(c, GN_MESSAGE_HELLO, &p, err);
}

/* Flush all writes to the host's file system, then power off. */
static _Noreturn void power_off(void)
{
	sync();
	reboot(RB_POWER_OFF);
	_exit(0); /* an exit of init causes a panic, which also stops the kernel */
}

/* Act as init: reap all children until @program exits, then power off. */
static _Noreturn void run_init(pid_t program)
{
	const int status = gn_reap_as_init(program, false);

	if (WIFSIGNALED(status))
		dprintf(STDERR_FILENO, "gossipnet in the guest was killed by signal %d (%s)%s\n",
			WTERMSIG(status), strsignal(WTERMSIG(status)),
			gn_sysctl_read("/proc/vmstat", "oom_kill ", 0) ? ": the guest ran out of memory"
								       : "");
	power_off();
}

int gn_guest_start(struct gn_channel **ret, struct gn_err *err)
{
	struct gn_channel *c;

	if (getpid() != 1)
		return gn_fail(err, -EINVAL,
			       "guest is an internal command that only runs as init of the guest kernel");
	clearenv();
	setenv("PATH", "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin", 1);
	sethostname("guest", strlen("guest"));
	int r = mount_all(err);

	if (r < 0)
		return r;
	raise_limits();
	raise_socket_memory();
	r = gn_run_in_child(load_modules, ALWAYS, err);
	if (r < 0)
		return r;
	const pid_t program = gn_spawn(
		&(struct gn_spawn_options){ .name = "gossipnet in the guest", .new_session = true }, err);

	if (program < 0)
		return program;
	if (program > 0)
		run_init(program);
	r = open_channel(&c, err);
	if (r < 0)
		return r;
	r = send_hello(c, err);
	if (r < 0)
		gn_channel_free(c);
	else
		*ret = c;
	return r;
}
