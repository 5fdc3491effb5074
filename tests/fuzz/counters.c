/* SPDX-License-Identifier: MIT */
/* Fuzz the search for coverage counters in an ELF file. */
#include <sys/mman.h>

#include "live/features/behavior/counters.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	GN_CLEANUP(gn_close_p) int fd = memfd_create("elf", 0);

	if (gn_write_all(fd, data, size) || gn_counter_array_find(fd).n > GN_ARRAY_COUNTERS_MAX)
		abort();
	return 0;
}
