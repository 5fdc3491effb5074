/* SPDX-License-Identifier: MIT */
#include "util/data_files.h"

#include <string.h>

#include "util/util.h"

const char *gn_data_directory(const char *name, size_t i, char *buf, size_t size)
{
	/* Relative to the executable in PREFIX/bin, in the source tree, and in build/VARIANT of the source
	 * tree. */
	static const char *const relative[] = { "../share/gossipnet/", "", "../../" };
	ssize_t n = readlink("/proc/self/exe", buf, size - 1);

#ifdef GN_DATADIR
	if (i == GN_ARRAY_LEN(relative))
		return (size_t)snprintf(buf, size, GN_DATADIR "/%s", name) < size ? buf : NULL;
#endif
	if (n <= 0 || i >= GN_ARRAY_LEN(relative))
		return NULL;
	buf[n] = '\0';
	char *base = strrchr(buf, '/') + 1;
	size_t room = size - (size_t)(base - buf);

	return (size_t)snprintf(base, room, "%s%s", relative[i], name) < room ? buf : NULL;
}
