/* SPDX-License-Identifier: MIT */
/* The layout of vdso.c: one read-only segment at the start of the file. See GN_VDSO_SIZE. */
PHDRS {
	text PT_LOAD FLAGS(5) FILEHDR PHDRS;
	dynamic PT_DYNAMIC FLAGS(4);
	stack PT_GNU_STACK FLAGS(6);
}

SECTIONS {
	PROVIDE_HIDDEN(kernel_clock_gettime = . + 4088);
	PROVIDE_HIDDEN(settings = . + 4096);
	. = SIZEOF_HEADERS;
	.hash : { *(.hash) } :text
	.gnu.hash : { *(.gnu.hash) }
	.dynsym : { *(.dynsym) }
	.dynstr : { *(.dynstr) }
	.gnu.version : { *(.gnu.version) }
	.gnu.version_d : { *(.gnu.version_d) }
	.dynamic : { *(.dynamic) } :text :dynamic
	.text : { *(.rodata*) *(.text*) } :text
	ASSERT(. <= 4088, "the vDSO exceeds its page")
	/DISCARD/ : { *(.eh_frame*) *(.note*) *(.comment) }
}

VERSION {
	LINUX_2.6 { global: __vdso_*; local: *; };
}
