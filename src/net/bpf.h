/* SPDX-License-Identifier: MIT */
/* eBPF without a compiler: programs written as instructions, and the maps that they share with this process.
 */
#ifndef GN_NET_BPF_H
#define GN_NET_BPF_H

#include <linux/bpf.h>
#include <stdint.h>

#include "util/err.h"

#define GN_BPF_INSTRUCTIONS 256 /* of a program */
#define GN_BPF_LABELS	    16

/* A jump's offset holds a label until gn_bpf_load(). */
struct gn_bpf_program {
	struct bpf_insn code[GN_BPF_INSTRUCTIONS];
	uint32_t n;
	uint32_t labels[GN_BPF_LABELS]; /* their places */
};

#define INSN(c, d, s, o, i)                                                                           \
	{                                                                                             \
		.code = (c), .dst_reg = (d), .src_reg = (s), .off = (int16_t)(o), .imm = (int32_t)(i) \
	}
#define ALU(op, dst, value)	      INSN(BPF_ALU64 | BPF_K | (op), dst, 0, 0, value)
#define ALU_REG(op, dst, src)	      INSN(BPF_ALU64 | BPF_X | (op), dst, src, 0, 0)
#define LOAD(size, dst, src, offset)  INSN(BPF_LDX | BPF_MEM | (size), dst, src, offset, 0)
#define STORE(size, dst, offset, src) INSN(BPF_STX | BPF_MEM | (size), dst, src, offset, 0)
#define JUMP(op, dst, value, label)   INSN(BPF_JMP | BPF_K | (op), dst, 0, label, value)
#define JUMP_REG(op, dst, src, label) INSN(BPF_JMP | BPF_X | (op), dst, src, label, 0)
#define CALL(function)		      INSN(BPF_JMP | BPF_CALL, 0, 0, 0, function)
#define EXIT()			      INSN(BPF_JMP | BPF_EXIT, 0, 0, 0, 0)
#define MAP(dst, fd)		      INSN(BPF_LD | BPF_DW | BPF_IMM, dst, BPF_PSEUDO_MAP_FD, 0, fd), INSN(0, 0, 0, 0, 0)
/* The address of a byte of the only element of an array. */
#define ADDRESS(dst, fd, offset) \
	INSN(BPF_LD | BPF_DW | BPF_IMM, dst, BPF_PSEUDO_MAP_VALUE, 0, fd), INSN(0, 0, 0, 0, offset)
/* Of the packet, which is in R6. */
#define FIELD(dst, name) LOAD(BPF_W, dst, BPF_REG_6, offsetof(struct __sk_buff, name))

#define EMIT(program, ...)                                             \
	gn_bpf_emit(program, (const struct bpf_insn[]){ __VA_ARGS__ }, \
		    sizeof((const struct bpf_insn[]){ __VA_ARGS__ }) / sizeof(struct bpf_insn))
void gn_bpf_emit(struct gn_bpf_program *p, const struct bpf_insn *code, size_t n);

/* Have the kernel check a program for the hooks of interfaces. Return, like those below: 0, or the kernel's
 * refusal. What is returned is a descriptor, the caller's. */
int gn_bpf_load(struct gn_bpf_program *p, const char *name, int *ret, struct gn_err *err);

/* With keys of 4 bytes. */
int gn_bpf_map(enum bpf_map_type type, size_t value_size, uint32_t entries, int *ret, struct gn_err *err);
/* From keys of any size to 4 bytes. */
int gn_bpf_hash(size_t key_size, uint32_t entries, int *ret, struct gn_err *err);
/* An array of one element. */
int gn_bpf_array(size_t size, int *ret, struct gn_err *err);
/* The same, but of one page that a process can map into its memory. */
int gn_bpf_page(size_t size, int *ret, struct gn_err *err);
/* Where programs put what this process reads; @size: a power of two, of whole pages. */
int gn_bpf_ring(size_t size, int *ret, struct gn_err *err);
/* Its only element, as a whole. */
int gn_bpf_read(int map, void *value, struct gn_err *err);
int gn_bpf_write(int map, const void *value, struct gn_err *err);
/* A map's number in this kernel, by which another process of root's finds it. */
int gn_bpf_number(int map, uint32_t *ret, struct gn_err *err);
int gn_bpf_find(uint32_t number, int *ret, struct gn_err *err);
/* Many at once. */
int gn_bpf_fill(int map, const void *keys, const void *values, uint32_t n, struct gn_err *err);

#endif
