/* SPDX-License-Identifier: MIT */
/*
 * Hides gossipnet's executable from a container.
 *
 * An image can name /proc/self/exe as its program, and so run gossipnet's executable with its own libraries
 * (CVE-2019-5736). That matters if the executable belongs to a user of the container, who could then modify
 * it. So the process first lets the link point to an empty file, which requires that it unmaps the
 * executable.
 */
#include <link.h>
#include <sys/mman.h>
#include <sys/prctl.h>

#include "live/node/container/launch.h"

/* Replace the segments of the first object, the executable, by copies. Return: 1 or -errno. */
static int copy_segments(struct dl_phdr_info *info, size_t size GN_UNUSED, void *context GN_UNUSED)
{
	const uintptr_t page = (uintptr_t)sysconf(_SC_PAGESIZE);

	for (const ElfW(Phdr) *s = info->dlpi_phdr; s < info->dlpi_phdr + info->dlpi_phnum; s++) {
		const uintptr_t start = (info->dlpi_addr + s->p_vaddr) / page * page;
		const size_t n =
			(info->dlpi_addr + s->p_vaddr + s->p_filesz - start + page - 1) / page * page;

		if (s->p_type != PT_LOAD || !s->p_filesz)
			continue;
		void *copy = mmap(NULL, n, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);

		if (copy == MAP_FAILED)
			return -errno;
		memcpy(copy, (void *)start, n);
		if ((s->p_flags & PF_X && mprotect(copy, n, PROT_READ | PROT_EXEC) < 0) ||
		    mremap(copy, n, n, MREMAP_MAYMOVE | MREMAP_FIXED, start) == MAP_FAILED)
			return -errno;
	}
	return 1;
}

int gn_hide_executable(struct gn_err *err)
{
	GN_CLEANUP(gn_close_p) int executable = open("/proc/self/exe", O_RDONLY | O_NOATIME | O_CLOEXEC);

	if (executable < 0 && errno != EACCES)
		return 0;
	GN_CLEANUP(gn_close_p) int empty = memfd_create("gossipnet", MFD_CLOEXEC);
	char link[32];

	snprintf(link, sizeof(link), "/proc/self/fd/%d", empty);
	GN_CLEANUP(gn_close_p) int read_only = open(link, O_RDONLY | O_CLOEXEC);
	/* The addresses only have to be valid, because the process is about to execute a program. */
	const uintptr_t name = (uintptr_t)program_invocation_name,
			end = name + strlen(program_invocation_name) + 1;
	const uintptr_t heap = (uintptr_t)sbrk(0);
	struct prctl_mm_map map = { name, end, name, name, heap, heap, name,
				    name, end, end,  end,  NULL, 0,    (uint32_t)read_only };

	close(gn_steal_fd(&empty));
	if (dl_iterate_phdr(copy_segments, NULL) < 0 ||
	    prctl(PR_SET_MM, PR_SET_MM_MAP, &map, sizeof(map), 0) < 0)
		return gn_fail(err, -errno,
			       "cannot hide the executable of gossipnet from the container: %m; use one that "
			       "belongs to root, as after `sudo make install`");
	return 0;
}
