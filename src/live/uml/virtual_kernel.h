/* SPDX-License-Identifier: MIT */
/* The guest kernel for virtual time, which kernel/build makes from the files beside it. Its name contains the
 * release of Linux and a hash of those files. gossipnet boots only a kernel that has the expected hash. */
#pragma once

#include "util/err.h"

/* The value of the parameter `kernel` of a live run that selects this kernel. */
#define GN_VIRTUAL_KERNEL "virtual"

/* In that guest: the channel to the host, and the directory of the values that the kernel reports. */
#define GN_HOST_DEVICE	      "/dev/host"
#define GN_VIRTUAL_PARAMETERS "/sys/module/virtual_time/parameters"
/* The result directory is mounted here, because a program can read the table of mounts. */
#define GN_VIRTUAL_RESULT "/dev/result"

extern const char gn_virtual_kernel_id[]; /* that hash */

/* @kernel may be NULL. */
bool gn_is_virtual_kernel(const char *kernel);

/* Return the part of a kernel function's name, such as "sys_read", that names its system call. */
const char *gn_system_call_name(const char *function);

/* In that guest, describe which processes have taken the largest part of the real time, such as "85 % of it
 * for the process sh in node a". */
void gn_virtual_kernel_busiest(struct gn_err *ret);

/* Find the kernel's executable, for this @release of Linux or, if that is NULL, the one built last. The
 * caller frees *@ret. Return: 0, or -ENOENT with the remedy in @err. */
int gn_virtual_kernel_find(const char *release, char **ret, struct gn_err *err);

/* Choose a CPU for a guest, which no other guest has if possible. *@ret_claim receives a descriptor that
 * reserves the CPU until it is closed, or -1. Return: the number of the CPU. */
int gn_virtual_kernel_choose_cpu(int *ret_claim);
