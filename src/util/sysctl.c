/* SPDX-License-Identifier: MIT */
#include "util/sysctl.h"

#include <fcntl.h>
#include <inttypes.h>
#include <string.h>

#include "util/util.h"

uint64_t gn_sysctl_read(const char *path, const char *key, uint64_t fallback)
{
	GN_CLEANUP(gn_close_p) int fd = open(path, O_RDONLY | O_CLOEXEC);
	char text[4096] = "";
	const char *at = fd >= 0 && read(fd, text, sizeof(text) - 1) > 0 ? strstr(text, key) : NULL;
	uint64_t value;

	return at && sscanf(at + strlen(key), "%" SCNu64, &value) == 1 ? value : fallback;
}

int gn_sysctl_write(const char *path, const char *text)
{
	GN_CLEANUP(gn_close_p) int fd = open(path, O_WRONLY | O_CLOEXEC);

	return fd < 0 || write(fd, text, strlen(text)) < 0 ? -errno : 0;
}
