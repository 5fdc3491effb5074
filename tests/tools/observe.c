/* SPDX-License-Identifier: MIT */
/*
 * observe [FILE | -]: print what a process can observe of its surroundings as lines "NAME=VALUE", and last
 * the line "end=". Without an argument, act as a node's program: create IPC objects, and wait for a signal at
 * the end. tests/net/node-differences.py compares the lists.
 */
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <grp.h>
#include <mqueue.h>
#include <netdb.h>
#include <pwd.h>
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ipc.h>
#include <sys/mman.h>
#include <sys/personality.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/shm.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/syscall.h>
#include <sys/sysinfo.h>
#include <sys/utsname.h>
#include <sys/vfs.h>
#include <unistd.h>

#include "util/util.h"

static void outcome(const char *name, long result)
{
	printf("%s=%s\n", name, result < 0 ? strerror(errno) : "ok");
}

/* Print the lines of @path that begin with @prefix. */
static void lines(const char *name, const char *path, const char *prefix)
{
	FILE *f = fopen(path, "re");
	char line[4096];

	printf("%s=%s", name, f ? "" : strerror(errno));
	while (f && fgets(line, sizeof(line), f))
		if (!strncmp(line, prefix, strlen(prefix)))
			printf("%.*s ", (int)strcspn(line + strlen(prefix), "\n"), line + strlen(prefix));
	putchar('\n');
	if (f)
		fclose(f);
}

static void entries(const char *path)
{
	struct dirent **all;
	const int n = scandir(path, &all, NULL, alphasort);

	printf("entries %s=", path);
	for (int i = 0; i < n; i++)
		printf("%s ", all[i]->d_name);
	putchar('\n');
}

static void scheduling(void)
{
	uint64_t attributes[7] = { 0 }; /* struct sched_attr, whose fourth word is the time slice */
	const int policy = sched_getscheduler(0);

	syscall(SYS_sched_getattr, 0, attributes, sizeof(attributes), 0);
	printf("policy=%d\nnice=%d\nslice=%llu\n", policy, getpriority(PRIO_PROCESS, 0),
	       (unsigned long long)attributes[3]);
	printf("timer slack=%d\nI/O priority=%ld\n", prctl(PR_GET_TIMERSLACK, 0, 0, 0, 0),
	       syscall(SYS_ioprio_get, 1, 0));
	outcome("normal policy", sched_setscheduler(0, SCHED_OTHER, &(struct sched_param){ 0 }));
	lines("OOM score", "/proc/self/oom_score_adj", "");
	printf("CPUs=%d\n", get_nprocs());
}

static void process(void)
{
	static const char *const status[] = { "Umask:",	      "SigPnd:",       "ShdPnd:",      "SigBlk:",
					      "SigIgn:",      "CapInh:",       "CapPrm:",      "CapEff:",
					      "CapBnd:",      "CapAmb:",       "Uid:",	       "Gid:",
					      "Groups:",      "Seccomp:",      "NoNewPrivs:",  "TracerPid:",
					      "THP_enabled:", "Cpus_allowed:", "Mems_allowed:" };
	static const char *const limits[] = { "cpu time",	 "file size",	   "data size",
					      "stack size",	 "core file size", "resident set",
					      "processes",	 "open files",	   "locked memory",
					      "address space",	 "file locks",	   "pending signals",
					      "msgqueue size",	 "nice priority",  "realtime priority",
					      "realtime timeout" };
	char name[64];
	int signal = 0;

	for (size_t i = 0; i < GN_ARRAY_LEN(status); i++)
		lines(status[i], "/proc/self/status", status[i]);
	for (size_t i = 0; i < GN_ARRAY_LEN(limits); i++) {
		snprintf(name, sizeof(name), "Max %s", limits[i]);
		lines(name, "/proc/self/limits", name);
	}
	prctl(PR_GET_PDEATHSIG, &signal, 0, 0, 0);
	printf("personality=%d\ndumpable=%d\nsecurebits=%d\ndeath signal=%d\n", personality(0xffffffff),
	       prctl(PR_GET_DUMPABLE, 0, 0, 0, 0), prctl(PR_GET_SECUREBITS, 0, 0, 0, 0), signal);
	printf("leads group=%d\nleads session=%d\n", getpgrp() == getpid(), getsid(0) == getpid());
	lines("process 1", "/proc/1/comm", "");
	outcome("io_uring", syscall(SYS_io_uring_setup, 1, (char[120]){ 0 }));
	printf("variables=");
	for (char **variable = environ; *variable; variable++)
		printf("%.*s ", (int)strcspn(*variable, "="), *variable);
	putchar('\n');
}

static void directory(const char *path)
{
	struct statfs fs = { 0 };
	struct stat st = { 0 }, shm = { 0 };

	statfs(path, &fs);
	stat(path, &st);
	stat("/dev/shm", &shm);
	printf("type %s=%lx\n", path, (unsigned long)fs.f_type);
	printf("mode %s=%o\n", path, st.st_mode);
	printf("owner %s=%u\n", path, st.st_uid);
	printf("read-only %s=%d\n", path, !!(fs.f_flags & ST_RDONLY));
	printf("noexec %s=%d\n", path, !!(fs.f_flags & ST_NOEXEC));
	printf("on the device of /dev/shm %s=%d\n", path, st.st_dev == shm.st_dev);
}

static void files(void)
{
	static const char *const directories[] = {
		"/",	    "/etc",	   "/usr",     "/tmp",	     "/run",	      "/run/lock",
		"/var/tmp", "/var/lib",	   "/var/log", "/var/cache", "/dev",	      "/dev/shm",
		"/dev/pts", "/dev/mqueue", "/proc",    "/sys",	     "/sys/fs/cgroup"
	};
	static const char *const devices[] = { "/dev/null",    "/dev/zero", "/dev/full", "/dev/random",
					       "/dev/urandom", "/dev/ptmx", "/dev/tty" };
	char from[] = "/tmp/observe-XXXXXX", to[64];

	for (size_t i = 0; i < GN_ARRAY_LEN(directories); i++)
		directory(directories[i]);
	for (size_t i = 0; i < GN_ARRAY_LEN(devices); i++)
		outcome(devices[i], open(devices[i], O_RDWR | O_NOCTTY));
	outcome("/dev/stderr", open("/dev/stderr", O_WRONLY));
	entries("/sys/class/net");
	const int fd = mkstemp(from);

	outcome("mapping",
		ftruncate(fd, 1) < 0 || mmap(NULL, 1, PROT_WRITE, MAP_SHARED, fd, 0) == MAP_FAILED ? -1 : 0);
	snprintf(to, sizeof(to), "/var%s", from);
	outcome("rename from /tmp to /var/tmp", rename(from, to));
	unlink(from);
	unlink(to);
}

/* The program of a node creates the segment, and the other processes look for it. */
static void ipc(bool creates)
{
	char name[32], path[64];

	outcome("System V segment", shmget(0x6f6273, 1, creates ? IPC_CREAT | 0666 : 0));
	snprintf(name, sizeof(name), "/observe-%d", (int)getpid());
	snprintf(path, sizeof(path), "/dev/mqueue%s", name);
	outcome("message queue", mq_open(name, O_RDWR | O_CREAT, 0600, NULL) < 0 ? -1 : access(path, F_OK));
	mq_unlink(name);
	outcome("shared memory", shm_open("/observe", O_RDONLY | (creates ? O_CREAT : 0), 0444));
}

static void names(void)
{
	const struct passwd *user = getpwuid(getuid());
	const struct group *group = getgrgid(getgid());
	struct addrinfo *found;
	struct utsname u;

	uname(&u);
	printf("host name=%s\nkernel=%s %s\n", u.nodename, u.release, u.machine);
	printf("user has a name=%d\ngroup has a name=%d\n", user != NULL, group != NULL);
	printf("localhost resolves=%d\n", !getaddrinfo("localhost", NULL, NULL, &found));
	printf("host name resolves=%d\n", !getaddrinfo(u.nodename, NULL, NULL, &found));
	lines("/etc/hostname", "/etc/hostname", "");
	lines("/etc/machine-id", "/etc/machine-id", "");
	lines("/etc/resolv.conf", "/etc/resolv.conf", "");
	lines("boot ID", "/proc/sys/kernel/random/boot_id", "");
	lines("memory", "/proc/meminfo", "MemTotal:");
	lines("first unprivileged port", "/proc/sys/net/ipv4/ip_unprivileged_port_start", "");
}

int main(int argc, char **argv)
{
	if (argc > 1 && strcmp(argv[1], "-") && !freopen(argv[1], "w", stdout))
		return EXIT_FAILURE;
	entries("/proc/self/fd");
	scheduling();
	process();
	files();
	ipc(argc == 1);
	names();
	puts("end=");
	fflush(stdout);
	if (argc == 1)
		pause();
	_exit(EXIT_SUCCESS);
}
