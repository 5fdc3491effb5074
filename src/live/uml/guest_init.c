/* SPDX-License-Identifier: MIT */
#include "live/uml/guest_init.h"

#include <fcntl.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/reboot.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/utsname.h>
#include <termios.h>

#include "live/netlink/namespace.h"
#include "live/uml/virtual_kernel.h"
#include "util/reaper.h"
#include "util/spawn.h"
#include "util/sysctl.h"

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

bool gn_guest_has_virtual_time(void)
{
	return access(GN_HOST_DEVICE, F_OK) == 0;
}

static int make_raw(int fd, struct gn_err *err)
{
	struct termios t = { 0 };

	tcgetattr(fd, &t);
	cfmakeraw(&t);
	t.c_cflag |= CLOCAL | CREAD;
	t.c_cc[VMIN] = 1;
	t.c_cc[VTIME] = 0;
	if (tcsetattr(fd, TCSANOW, &t) < 0)
		return gn_fail(err, -errno,
			       "cannot configure the guest kernel's serial line " CHANNEL ": %m");
	return 0;
}

/* An interrupt of the serial line would come at another virtual time in each run. */
static int open_channel(struct gn_channel **ret, struct gn_err *err)
{
	const char *device = gn_guest_has_virtual_time() ? GN_HOST_DEVICE : CHANNEL;
	GN_CLEANUP(gn_close_p) int fd = open(device, O_RDWR | O_NOCTTY | O_CLOEXEC);

	if (fd < 0)
		return gn_fail(err, -errno, "cannot open the guest kernel's channel %s: %m", device);
	int r = isatty(fd) ? make_raw(fd, err) : 0;

	if (r == 0)
		r = gn_channel_new(gn_steal_fd(&fd), QUEUE_MAX, ret, err);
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
	r = gn_guest_load_base_modules(err);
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
