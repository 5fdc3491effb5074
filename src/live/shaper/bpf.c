/* SPDX-License-Identifier: MIT */
#include "live/shaper/bpf.h"

#include <string.h>
#include <sys/syscall.h>

#include "live/netlink/netlink.h"

/* The kernel requires all unused bytes of @attr to be 0, and a union initializer clears only one member. */
static int bpf(int command, union bpf_attr *attr)
{
	const long r = syscall(__NR_bpf, command, attr, sizeof(*attr));

	return r < 0 ? -errno : (int)r;
}

static uint64_t pointer(const void *p)
{
	return (uint64_t)(uintptr_t)p;
}

static int fail_bpf(struct gn_err *err, int code, const char *what)
{
	return gn_wrap(err, gn_nl_fail(err, code, NULL), "%s", what);
}

/* Run a bpf(2) command that returns a file descriptor. */
static int open_object(int command, union bpf_attr *attr, const char *what, int *ret, struct gn_err *err)
{
	const int fd = bpf(command, attr);

	if (fd < 0)
		return fail_bpf(err, fd, what);
	*ret = fd;
	return 0;
}

void gn_bpf_emit(struct gn_bpf_program *p, const struct bpf_insn *code, size_t n)
{
	memcpy(&p->code[p->n], code, n * sizeof(*code));
	p->n += (uint32_t)n;
}

static void link_jumps(struct gn_bpf_program *p)
{
	for (uint32_t i = 0; i < p->n; i++) {
		const uint8_t class = BPF_CLASS(p->code[i].code), op = BPF_OP(p->code[i].code);

		if (class == BPF_JMP && op != BPF_CALL && op != BPF_EXIT)
			p->code[i].off = (int16_t)(p->labels[p->code[i].off] - i - 1);
	}
}

int gn_bpf_load(struct gn_bpf_program *p, const char *name, int *ret, struct gn_err *err)
{
	union bpf_attr attr;

	link_jumps(p);
	memset(&attr, 0, sizeof(attr));
	attr.prog_type = BPF_PROG_TYPE_SCHED_CLS;
	attr.insns = pointer(p->code);
	attr.insn_cnt = p->n;
	attr.license = pointer("MIT");
	snprintf(attr.prog_name, sizeof(attr.prog_name), "%s", name);

	return open_object(BPF_PROG_LOAD, &attr, "cannot load an eBPF program", ret, err);
}

int gn_bpf_map(enum bpf_map_type type, uint32_t flags, size_t key_size, size_t value_size, uint32_t entries,
	       int *ret, struct gn_err *err)
{
	union bpf_attr attr;

	memset(&attr, 0, sizeof(attr));
	attr.map_type = type;
	attr.map_flags = flags;
	attr.key_size = (uint32_t)key_size;
	attr.value_size = (uint32_t)value_size;
	attr.max_entries = entries;

	return open_object(BPF_MAP_CREATE, &attr, "cannot create an eBPF map", ret, err);
}

int gn_bpf_array(size_t size, int *ret, struct gn_err *err)
{
	return gn_bpf_map(BPF_MAP_TYPE_ARRAY, 0, sizeof(uint32_t), size, 1, ret, err);
}

static int access_array(int command, int map, const void *value, struct gn_err *err)
{
	const uint32_t key = 0;
	union bpf_attr attr;

	memset(&attr, 0, sizeof(attr));
	attr.map_fd = (uint32_t)map;
	attr.key = pointer(&key);
	attr.value = pointer(value);

	const int r = bpf(command, &attr);

	return r ? fail_bpf(err, r, "cannot access an eBPF map") : 0;
}

int gn_bpf_read(int map, void *value, struct gn_err *err)
{
	return access_array(BPF_MAP_LOOKUP_ELEM, map, value, err);
}

int gn_bpf_write(int map, const void *value, struct gn_err *err)
{
	return access_array(BPF_MAP_UPDATE_ELEM, map, value, err);
}

int gn_bpf_fill(int map, const void *keys, const void *values, uint32_t n, struct gn_err *err)
{
	union bpf_attr attr;

	memset(&attr, 0, sizeof(attr));
	attr.batch.keys = pointer(keys);
	attr.batch.values = pointer(values);
	attr.batch.count = n;
	attr.batch.map_fd = (uint32_t)map;

	const int r = n ? bpf(BPF_MAP_UPDATE_BATCH, &attr) : 0;

	return r ? fail_bpf(err, r, "cannot fill an eBPF map") : 0;
}

int gn_bpf_map_id(int map, uint32_t *ret, struct gn_err *err)
{
	struct bpf_map_info info = { .id = 0 };
	union bpf_attr attr;

	memset(&attr, 0, sizeof(attr));
	attr.info.bpf_fd = (uint32_t)map;
	attr.info.info_len = sizeof(info);
	attr.info.info = pointer(&info);

	const int r = bpf(BPF_OBJ_GET_INFO_BY_FD, &attr);

	*ret = info.id;
	return r ? fail_bpf(err, r, "cannot get the ID of an eBPF map") : 0;
}

int gn_bpf_map_by_id(uint32_t id, int *ret, struct gn_err *err)
{
	union bpf_attr attr;

	memset(&attr, 0, sizeof(attr));
	attr.map_id = id;

	return open_object(BPF_MAP_GET_FD_BY_ID, &attr, "cannot find an eBPF map", ret, err);
}
