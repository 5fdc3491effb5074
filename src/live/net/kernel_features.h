/* SPDX-License-Identifier: MIT */
/* The kernel feature tests that the network builder needs. network.h declares the public ones. */
#pragma once

#include "topo/topology.h"

/* Return whether the topology needs eBPF at interfaces: for link failures, partitions or packet capture. */
bool gn_network_needs_ebpf(const struct gn_topology *t);

/* Test whether the kernel can run eBPF programs at interfaces. Return: 0 if it can; -EPERM if the test is
 * not permitted; -EOPNOTSUPP if the feature is missing; another negative errno if the test could not run. */
int gn_network_probe_ebpf(struct gn_err *err);

/* Return whether the switches of @t need the rule of live/netlink/nft.h, and the kernel does not accept it.
 * Some kernels let no rule change a frame in a user namespace. The userspace shaper then does the rule's job.
 */
bool gn_network_needs_shaper_for_switches(const struct gn_topology *t);
