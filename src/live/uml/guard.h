/* SPDX-License-Identifier: MIT */
/*
 * The guard process, which runs the User-Mode Linux guest kernel as its confined child. It kills the kernel
 * and all guest processes when gossipnet exits for any reason, or when the kernel exits.
 *
 * Guest processes are host processes that the kernel controls with ptrace. If only the kernel were killed,
 * they would continue as ordinary processes on the host. The guard is therefore init of a PID
 * namespace, so that its exit kills them all at once. If the user may not create a PID namespace, the
 * guard stops the kernel, kills its children, and then kills the kernel.
 */
#pragma once

#include <sys/types.h>

#include "util/err.h"

struct gn_vm_guard_job {
	char *const *command;	  /* the kernel's path and arguments */
	char *const *environment; /* the kernel's environment */
	int channel;		  /* becomes the kernel's descriptor 3 */
	int console;		  /* becomes the kernel's standard output and standard error */
	int file;		  /* becomes the kernel's descriptor 4; or -1 */
	int cpu;		  /* the only CPU of the kernel and its processes; or -1 */
	uid_t uid;		  /* unless 0, the user that the kernel switches to from root */
	gid_t gid;
	bool plain; /* for tests: create no namespaces */
};

struct gn_vm_guard {
	pid_t pid;
	int pidfd;    /* readable when the guard and the kernel have exited */
	int lifeline; /* closing this pipe makes the guard kill the guest */
};

/* Start the User-Mode Linux guest kernel under a guard process, which kills it when gossipnet exits.
 * The descriptors in @job are borrowed. Return: 0, or a negative errno with a message in @err. */
int gn_vm_guard_start(const struct gn_vm_guard_job *job, struct gn_vm_guard *ret, struct gn_err *err);

/* Wait at most @timeout_ms for the guard to exit. Return: whether it has exited. */
bool gn_vm_guard_wait(const struct gn_vm_guard *g, int timeout_ms);

/* Kill the guest and wait until all its processes have exited. */
void gn_vm_guard_stop(struct gn_vm_guard *g);
