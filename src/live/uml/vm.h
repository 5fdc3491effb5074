/* SPDX-License-Identifier: MIT */
/*
 * Runs the guest kernel, from checking that the host can support it to explaining why it died. The kernel is
 * User-Mode Linux, which runs as an ordinary process of the calling user. Its init is gossipnet, and its root
 * file system is the host's. It is the last resort, for devices that only a kernel provides, such as VLANs or
 * GRE.
 *
 * The kernel runs below a guard process, in its own PID namespace if the user may create one. When gossipnet
 * exits for any reason, including SIGKILL, the kernel and all guest processes are killed.
 */
#pragma once

#include <sys/types.h>

#include "live/channel/channel.h"
#include "live/uml/disk.h"

struct gn_vm;

struct gn_vm_options {
	const char *program;  /* the guest's init; NULL for this executable */
	const char *argument; /* init's first argument, without spaces: "guest" */
	uint32_t nodes;	      /* number of nodes, for sizing the guest's memory */
	uint32_t programs;    /* number of user programs, for sizing the guest's memory */
	uint64_t own_memory;  /* additional bytes of guest memory that the node processes need */
	uint64_t limits;      /* the sum of the nodes' memory limits, in bytes; granted as far as possible */
	const char *disk_dir; /* directory for the image of the guest's disk (disk.h), or NULL */
	uid_t uid;	      /* unless 0, the owner of the host files that a guest of root creates */
	gid_t gid;
	bool has_virtual_time; /* boot the kernel of virtual_kernel.h, which has no disk */
	const char *release;   /* of that kernel, as for gn_virtual_kernel_find() */
	time_t start_date;     /* of that kernel's clock */
	gn_dur limit;	       /* the real time after which that kernel raises its alarm */
	uint64_t seed;	       /* of all randomness in that kernel */
	const char *trace;     /* a new file in which that kernel lists the system calls, or NULL */
	const char *inputs;    /* the file from which that kernel reads its inputs (inputs.h) */
	bool plain;	       /* for tests: behave as if namespaces were not permitted */
};

/* Check that a guest kernel is installed. Return: 0, or -ENOENT with the package to install in @err. */
int gn_vm_available(struct gn_err *err);

/* Check that @absolute_path, which need not exist yet, is visible in the guest, which mounts its own /dev,
 * /proc and /sys. Return: 0, or -EINVAL with a message in @err. */
int gn_vm_check_path(const char *absolute_path, struct gn_err *err);

/**
 * gn_vm_start() - start the guest kernel, without waiting for it to boot.
 * @ret: owned by the caller on success.
 *
 * The first message on the channel is the guest's HELLO. Messages that are sent earlier stay queued until
 * then.
 *
 * Return: 0, or a negative errno with a message in @err.
 */
int gn_vm_start(const struct gn_vm_options *o, struct gn_vm **ret, struct gn_err *err);

/* Return the borrowed channel to the guest. -EPIPE on it means that the guest has died; see gn_vm_fail(). */
struct gn_channel *gn_vm_channel(const struct gn_vm *vm);

/* Return the process from which the kernel and its processes descend. */
pid_t gn_vm_pid(const struct gn_vm *vm);

/* Fail if the guest's memory file cannot grow, which a program may see as an I/O error. */
int gn_vm_check_space(const struct gn_vm *vm, struct gn_err *err);

/* Handle a guest that has died or stopped responding: kill its remaining processes, and set @err to a
 * message with the last lines of its console. Return: -EIO, or -ENOSPC as above. */
int gn_vm_fail(struct gn_vm *vm, struct gn_err *err);

/* Kill the guest if it is still running, and free @vm, which may be NULL. Return: NULL. */
struct gn_vm *gn_vm_free(struct gn_vm *vm);
