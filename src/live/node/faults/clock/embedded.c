/* SPDX-License-Identifier: MIT */
/* The images that the build makes of preload.c and vdso.c. They are part of the executable, so that they also
 * reach the guest kernel and other machines. */
#define EMBED(name, path)                                                                         \
	__asm__(".section .rodata\n.global " #name ", " #name "_end\n" #name ":\n.incbin \"" path \
		"\"\n" #name "_end:\n.previous\n")

EMBED(gn_clock_library, GN_PRELOAD);
EMBED(gn_clock_vdso, GN_VDSO);
