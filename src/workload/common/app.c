/* SPDX-License-Identifier: MIT */
/* Reports a workload's messages and measurements, on standard output or through the node API. */
#include "workload/common/app.h"

#include <stdarg.h>
#include <sys/un.h>

#include "util/printable.h"

void gn_app_log(const char *fmt, ...)
{
	char line[2048];
	va_list args;

	va_start(args, fmt);
	vsnprintf(line, sizeof(line), fmt, args);
	va_end(args);
	gn_make_printable(line);
	dprintf(STDOUT_FILENO, "%s\n", line);
}

static int open_node(void)
{
	const char *path = getenv("GOSSIPNET_SOCKET");
	struct sockaddr_un node = { .sun_family = AF_UNIX };
	const int fd = path ? socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0) : -1;

	snprintf(node.sun_path, sizeof(node.sun_path), "%s", path ? path : "");
	if (fd >= 0 && connect(fd, (const struct sockaddr *)&node, sizeof(node)) < 0) {
		close(fd);
		return -1;
	}
	return fd;
}

/* Values that are recorded before the run has started are discarded on purpose. */
void gn_app_record(const char *name, double value)
{
	static int node = -2;
	char answers[4096];

	if (node == -2)
		node = open_node();
	if (node < 0) {
		printf("%s %g\n", name, value);
		fflush(stdout);
		return;
	}
	if (dprintf(node, "{\"record\": \"%s\", \"value\": %.9g}\n", name, value) < 0) {
		gn_close_p(&node); /* a node's API socket accepts at most 16 clients */
		node = -1;
	}
	while (node >= 0 && recv(node, answers, sizeof(answers), MSG_DONTWAIT) > 0)
		;
}
