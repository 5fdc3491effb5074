/* SPDX-License-Identifier: MIT */
/* A minimal eBPF assembler and bpf(2) wrappers, so that gossipnet needs no eBPF compiler. The functions
 * return 0 or -Exxx; a file descriptor stored in *@ret is owned by the caller. */
#pragma once

#include <linux/bpf.h>

#include "util/err.h"

#ifndef BPF_ATOMIC /* kernel headers before 5.12 */
#define BPF_ATOMIC 0xc0
#define BPF_FETCH  0x01
#endif

#define GN_BPF_INSTRUCTIONS 384 /* maximum per program */
#define GN_BPF_LABELS	    16

/* An eBPF program under construction. A jump's offset holds a label until gn_bpf_load() resolves it. */
struct gn_bpf_program {
	struct bpf_insn code[GN_BPF_INSTRUCTIONS];
	uint32_t n;
	uint32_t labels[GN_BPF_LABELS]; /* instruction index of each label */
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
/* Emit eBPF instructions that load into the register @dst the address of the byte at @offset in the value
 * of the one-element array map @fd. */
#define ADDRESS(dst, fd, offset) \
	INSN(BPF_LD | BPF_DW | BPF_IMM, dst, BPF_PSEUDO_MAP_VALUE, 0, fd), INSN(0, 0, 0, 0, offset)
/* Load a field of the packet's struct __sk_buff, to which register R6 must point. */
#define FIELD(dst, name) LOAD(BPF_W, dst, BPF_REG_6, offsetof(struct __sk_buff, name))

#define EMIT(program, ...)                                             \
	gn_bpf_emit(program, (const struct bpf_insn[]){ __VA_ARGS__ }, \
		    sizeof((const struct bpf_insn[]){ __VA_ARGS__ }) / sizeof(struct bpf_insn))
void gn_bpf_emit(struct gn_bpf_program *p, const struct bpf_insn *code, size_t n);

/* Resolve the jump labels of @p and load it into the kernel as a tc classifier program. */
int gn_bpf_load(struct gn_bpf_program *p, const char *name, int *ret, struct gn_err *err);

/* Create an eBPF map with the BPF_F_* @flags. The sizes are in bytes. */
int gn_bpf_map(enum bpf_map_type type, uint32_t flags, size_t key_size, size_t value_size, uint32_t entries,
	       int *ret, struct gn_err *err);
/* Create an eBPF array map with one element of @size bytes. */
int gn_bpf_array(size_t size, int *ret, struct gn_err *err);
/* Read the whole value of a one-element eBPF array map. */
int gn_bpf_read(int map, void *value, struct gn_err *err);

/* Overwrite the whole value of a one-element eBPF array map. */
int gn_bpf_write(int map, const void *value, struct gn_err *err);
/* Get the system-wide ID of the eBPF map with the file descriptor @map. */
int gn_bpf_map_id(int map, uint32_t *ret, struct gn_err *err);

/* Open the eBPF map with the system-wide ID @id, which another process may have created. This needs root. */
int gn_bpf_map_by_id(uint32_t id, int *ret, struct gn_err *err);
/* Store @n keys and values in an eBPF map with one system call. */
int gn_bpf_fill(int map, const void *keys, const void *values, uint32_t n, struct gn_err *err);
