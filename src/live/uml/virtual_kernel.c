/* SPDX-License-Identifier: MIT */
#include "live/uml/virtual_kernel.h"

#include <limits.h>
#include <sched.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>

#include "store/cache.h"
#include "util/data_files.h"

#define FILE_NAME "kernel-" GN_KERNEL_ID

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

int gn_virtual_kernel_find(char **ret, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *own = gn_cache_dir();
	const char *const dirs[] = { own, "/var/cache/gossipnet" };

#ifndef __x86_64__
	return gn_fail(err, -ENOENT, "virtual time needs an x86-64 machine");
#endif
	for (size_t i = 0; i < GN_ARRAY_LEN(dirs); i++) {
		GN_CLEANUP(gn_free_p) char *path = dirs[i] ? gn_format("%s/" FILE_NAME, dirs[i]) : NULL;

		if (path && access(path, X_OK) == 0) {
			*ret = gn_steal_ptr(&path);
			return 0;
		}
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
