/* SPDX-License-Identifier: MIT */
/* Settings of clang's sanitizers, linked into the programs of `make check-sanitizers` and `make fuzz`. The
 * tests start thousands of short processes, which spend most of their time in page faults. */
#include <stdbool.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <unistd.h>

const char *__asan_default_options(void);
void __ubsan_handle_pointer_overflow_abort(void *location, uintptr_t base, uintptr_t result);
void __wrap___ubsan_handle_pointer_overflow(void *location, uintptr_t base, uintptr_t result);

/* Do not return freed memory to the kernel. */
const char *__asan_default_options(void)
{
	return "allocator_release_to_os_interval_ms=-1";
}

/* clang 14's check for pointer overflow also rejects NULL + 0, the end of an empty array, which C2y defines
 * (N3322). mk/build.mk links this function in place of the check's handler. As with gcc, a finding ends
 * the program only if the offset, taken as signed, leads out of the address space. */
void __wrap___ubsan_handle_pointer_overflow(void *location, uintptr_t base, uintptr_t result)
{
	bool backward = (intptr_t)(result - base) < 0;

	if (backward != (result < base))
		__ubsan_handle_pointer_overflow_abort(location, base, result);
}

#ifdef MADV_POPULATE_READ
/* The leak check at exit reads all static data, including 11 MB of the sanitizers' own. Map it at once. */
static void map_static_data(void)
{
	extern char edata, end;
	uintptr_t start = (uintptr_t)&edata & -(uintptr_t)getpagesize();

	madvise((void *)start, (uintptr_t)&end - start, MADV_POPULATE_READ);
}

/* Exit handlers run in reverse order, so this one precedes the leak check. */
__attribute__((constructor)) static void prepare_leak_check(void)
{
	atexit(map_static_data);
}
#endif
