/* SPDX-License-Identifier: MIT */
/*
 * Starting and stopping the guest kernel: User-Mode Linux, which runs as an ordinary process of the
 * calling user. Its init is gossipnet, and its root file system is the host's.
 *
 * The kernel runs below a guard process, in its own PID namespace if the user may create one. When
 * gossipnet exits for any reason, including SIGKILL, the kernel and all guest processes are killed.
 *
 * This module also provides the disk that holds the nodes' directories during the run.
 */
#ifndef GN_LIVE_UML_VM_H
#define GN_LIVE_UML_VM_H

#include <sys/types.h>

#include "live/channel/channel.h"
#include "util/err.h"

/*
 * The disk that holds the nodes' directories while a run is in the guest kernel. They cannot be on hostfs,
 * which has neither the guest's file owners nor the features that overlayfs needs. The disk is a sparse,
 * unlinked ext4 image on the file system of the result.
 */

/* In the guest, create the directory @path and mount the disk on it, or a tmpfs if there is no disk. */
int gn_guest_disk_mount(const char *path, struct gn_err *err);

/*
 * Unmount the disk from @path, and copy its directories, regular files and symbolic links to the host's
 * directory @path. Return: 0, or a negative errno with a message if any data was lost.
 */
int gn_guest_disk_save(const char *path, struct gn_err *err);

struct gn_vm;

struct gn_vm_options {
	const char *program;  /* the guest's init; NULL for this executable */
	const char *argument; /* init's first argument, without spaces: "guest" */
	uint32_t nodes;	      /* number of nodes, for sizing the guest's memory */
	uint32_t programs;    /* number of user programs, for sizing the guest's memory */
	uint64_t own_memory;  /* additional bytes of guest memory that the node processes need */
	const char *disk_dir; /* directory for the image of the guest's disk (live/uml/vm.h), or NULL */
	uid_t uid;	      /* unless 0, the owner of the host files that a guest of root creates */
	gid_t gid;
	bool plain; /* for tests: behave as if namespaces were not permitted */
};

/* Check that a guest kernel is installed. Return: 0, or -ENOENT with the package to install in @err. */
int gn_vm_available(struct gn_err *err);

/*
 * Check that the host path @absolute_path, which need not exist yet, is visible in the guest kernel. Paths
 * below /dev, /proc and /sys are not, because the guest mounts its own. Return: 0, or -EINVAL with a
 * message in @err.
 */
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

/* Handle a guest that has died or stopped responding: kill its remaining processes, and set @err to a
 * message with the last lines of its console. Return: -EIO. */
int gn_vm_fail(struct gn_vm *vm, struct gn_err *err);

/* Kill the guest if it is still running, and free @vm, which may be NULL. Return: NULL. */
struct gn_vm *gn_vm_free(struct gn_vm *vm);

#endif
