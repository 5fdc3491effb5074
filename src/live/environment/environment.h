/* SPDX-License-Identifier: MIT */
/*
 * Chooses the kernel and the shaper of a live run, and whether it needs a user namespace, by trying what this
 * machine allows. netem is the first choice, because it defines what a link key means, but it needs root and
 * a kernel that has it. Otherwise, and for keys that netem lacks, the userspace shaper takes its place. The
 * User-Mode Linux guest is the last resort, as for a device that only a kernel provides.
 */
#pragma once

#include "topo/topology.h"
#include "util/environment.h"

struct gn_kernel_feature;

/**
 * gn_environment_plan() - decide how the topology would run, without any effect on this process.
 * @kernel: "host", "uml", GN_VIRTUAL_KERNEL, or "auto" (also NULL), which chooses the guest only if the host
 *	cannot run @t.
 * @shaper: "netem", "user", or "auto" (also NULL), which prefers netem on the host kernel, then the
 *	userspace shaper on the host kernel.
 * @ret_reason: why the run does not use netem on the host kernel; empty if it does, or if the options say so.
 *
 * Return: 0, or -Exxx if no combination that the options allow can run the topology.
 */
int gn_environment_plan(const struct gn_topology *t, const char *kernel, const char *shaper,
			struct gn_environment *ret, struct gn_err *ret_reason, struct gn_err *err);

/* Like gn_environment_plan(), but log the reason. */
int gn_environment_choose(const struct gn_topology *t, const char *kernel, const char *shaper,
			  struct gn_environment *ret, struct gn_err *err);

/* Load the images of @t in the form that runs with this @kernel need, so that later runs inherit them. */
int gn_environment_load_images(const struct gn_topology *t, const char *kernel, struct gn_err *err);

/* Like gn_network_probe(), but inside a user namespace if a run of this process would need one. */
int gn_environment_probe(const struct gn_kernel_feature *f, struct gn_err *err);

/* In a child process, try each privileged step that a rootless run needs. Return: 0, or -Exxx with the first
 * obstacle and its remedy in @err. */
int gn_try_rootless(const struct gn_topology *t, const struct gn_environment *environment,
		    struct gn_err *err);
