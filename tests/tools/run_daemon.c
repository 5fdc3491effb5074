/* SPDX-License-Identifier: MIT */
/* run_daemon USER|- ARG...: run a program in the sandbox of a daemon, with CAP_NET_ADMIN, and print its
 * output. */
#include <fcntl.h>
#include <sched.h>
#include <string.h>

#include "live/net/daemons/daemon.h"

int main(int argc, char **argv)
{
	if (argc < 3 || unshare(CLONE_NEWNET) < 0)
		return 2;
	GN_CLEANUP(gn_daemons_done) struct gn_daemons all = { 0 };
	GN_CLEANUP(gn_free_p) char *output = NULL;
	struct gn_daemon *first = NULL;
	struct gn_err err;
	struct gn_daemon_options o = {
		.argv = (const char *const[]){ "sh", "-c", "cp in/given a; mv a copy; sleep 600", NULL },
		.files = (const struct gn_daemon_file[]){ { "in/given", "from memory\n" }, { NULL, NULL } },
		.node = "n",
		.netns = open("/proc/self/ns/net", O_RDONLY),
		.user = strcmp(argv[1], "-") ? argv[1] : NULL,
		.capabilities = GN_CAP(NET_ADMIN),
	};
	int r = gn_daemon_start(&all, &o, &first, &err);

	if (r == 0)
		r = gn_daemon_await(first, "copy", NULL, &err);
	o.argv = (const char *const *)argv + 2;
	o.beside = first;
	if (r == 0)
		r = gn_daemon_run(&o, NULL, &output, &err);
	puts(r ? err.text : output);
	return r != 0;
}
