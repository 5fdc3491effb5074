/* SPDX-License-Identifier: MIT */
/* The image of the library that the build makes of preload.c. It is part of the executable, so that it also
 * reaches the guest kernel and other machines. */
__asm__(".section .rodata\n"
	".global gn_clock_library, gn_clock_library_end\n"
	"gn_clock_library:\n"
	".incbin \"" GN_PRELOAD "\"\n"
	"gn_clock_library_end:\n"
	".previous\n");
