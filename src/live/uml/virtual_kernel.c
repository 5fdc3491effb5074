/* SPDX-License-Identifier: MIT */
#include "live/uml/virtual_kernel.h"

#include <dirent.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <limits.h>
#include <sched.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>

#include "store/cache.h"
#include "util/data_files.h"
#include "util/printable.h"
#include "util/proc.h"

#define FILE_NAME(release) "kernel-" release "-" GN_KERNEL_ID

const char gn_virtual_kernel_id[] = GN_KERNEL_ID;

bool gn_is_virtual_kernel(const char *kernel)
{
	return kernel && !strcmp(kernel, GN_VIRTUAL_KERNEL);
}

const char *gn_system_call_name(const char *function)
{
	const char *prefix = strstr(function, "sys_");

	return prefix ? prefix + strlen("sys_") : function;
}

void gn_virtual_kernel_busiest(struct gn_err *ret)
{
	char text[128], node[72] = "", process[24] = "";
	unsigned percent = 0;

	gn_proc_read(text, sizeof(text), AT_FDCWD, GN_VIRTUAL_PARAMETERS "/busiest");
	if (sscanf(text, "%u %71s %23[^\n]", &percent, node, process) < 2)
		gn_fail(ret, 0, "%u %% of it for gossipnet's own processes", percent);
	else if (!strcmp(node, "guest")) /* a helper, such as a DHCP client, has the guest's own host name */
		gn_fail(ret, 0, "%u %% of it for the process %s", percent, process);
	else
		gn_fail(ret, 0, "%u %% of it for the process %s in node %s", percent, process, node);
	gn_make_printable(ret->text);
}

/* Return the path of the kernel in @dir that has this @release or, without one, is the newest; or NULL. */
static char *find_in(const char *dir, const char *release)
{
	GN_CLEANUP(gn_free_p) char *wanted = release ? gn_format(FILE_NAME("%s"), release) : NULL;
	DIR *d = dir ? opendir(dir) : NULL;
	struct timespec newest = { 0 };
	char *path = NULL;
	struct stat st;

	if (!d)
		return NULL;
	for (const struct dirent *e; (e = readdir(d));) {
		if ((wanted ? strcmp(wanted, e->d_name) : fnmatch(FILE_NAME("*"), e->d_name, 0)) ||
		    fstatat(dirfd(d), e->d_name, &st, 0) || faccessat(dirfd(d), e->d_name, X_OK, 0))
			continue;
		if (path && (st.st_mtim.tv_sec == newest.tv_sec ? st.st_mtim.tv_nsec < newest.tv_nsec
								: st.st_mtim.tv_sec < newest.tv_sec))
			continue;
		newest = st.st_mtim;
		free(path);
		path = gn_format("%s/%s", dir, e->d_name);
	}
	closedir(d);
	return path;
}

int gn_virtual_kernel_find(const char *release, char **ret, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *own = gn_cache_dir();
	/* The kernels that this user has built, those of root, and that of the package gossipnet-kernel. */
	const char *const dirs[] = { own, "/var/cache/gossipnet", "/usr/lib/gossipnet" };

#ifndef __x86_64__
	return gn_fail(err, -ENOENT, "virtual time needs an x86-64 machine");
#endif
	for (size_t i = 0; i < GN_ARRAY_LEN(dirs); i++) {
		*ret = find_in(dirs[i], release);
		if (*ret)
			return 0;
	}
	char buffer[PATH_MAX];
	GN_CLEANUP(gn_free_p) char *script = NULL;
	const char *candidate;

	for (size_t i = 0; !script && (candidate = gn_data_directory("kernel/build", i, buffer, PATH_MAX));
	     i++)
		script = realpath(candidate, NULL);
	return gn_fail(err, -ENOENT,
		       "virtual time needs a kernel of its own; build it once, in about ten minutes, with "
		       "\"make kernel\" in gossipnet's source tree, or with %s",
		       script ?: "the script kernel/build");
}

/* Each system call passes control between two processes of the host, which is much faster on one CPU. The
 * claim is an abstract socket, which vanishes with its process. */
int gn_virtual_kernel_choose_cpu(int *ret_claim)
{
	const int current = GN_MAX(sched_getcpu(), 0);
	cpu_set_t allowed = { 0 };

	*ret_claim = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
	sched_getaffinity(0, sizeof(allowed), &allowed);
	for (int i = 0; i < CPU_SETSIZE; i++) {
		const int cpu = (current + i) % CPU_SETSIZE;
		struct sockaddr_un name = { .sun_family = AF_UNIX };

		snprintf(name.sun_path + 1, sizeof(name.sun_path) - 1, "virtual-time-cpu-%d", cpu);
		if (CPU_ISSET((size_t)cpu, &allowed) &&
		    !bind(*ret_claim, (struct sockaddr *)&name, sizeof(name)))
			return cpu;
	}
	return current;
}
