/* SPDX-License-Identifier: MIT */
/*
 * CPU and memory limits for node processes, implemented with cgroup v1 or v2, whichever is mounted. A
 * separate process removes the cgroups of a run, even if the run is killed with SIGKILL. A run also holds
 * them with flock(), and the next run removes those that nobody holds.
 */
#pragma once

#include <sys/types.h>

#include "topo/topology.h"

struct gn_cgroups;

enum gn_cgroup_kind { GN_CGROUP_CPU, GN_CGROUP_MEMORY, GN_CGROUP_KINDS };

/* Remove the calling user's cgroups whose run is gone. They stay if the cleanup process was killed too. */
void gn_cgroups_remove_abandoned(void);

/* Find the cgroup mounts. No cgroup is created yet. */
struct gn_cgroups *gn_cgroups_new(void);
/* Remove all cgroups of the run. Their processes must have exited. */
void gn_cgroups_free(struct gn_cgroups *c);

/* Create the cgroups for the CPU and memory limits that the topology's schedule will set on nodes, and set
 * the limits of containers at once. In a login session, this moves the caller into a scope (scope.h).
 * Return: 0, or a negative errno with the reason in @err if the system does not allow it. */
int gn_cgroups_prepare_for(struct gn_cgroups *c, const struct gn_topology *t, struct gn_err *err);

/* Return whether @a is an optional limit that the system does not allow. */
bool gn_cgroups_skips(const struct gn_cgroups *c, const struct gn_action *a);

/* Like gn_cgroups_prepare_for(), but remove the cgroups again. @warns: warn about skipped limits. */
int gn_cgroups_check(const struct gn_topology *t, bool warns, struct gn_err *err);

/**
 * gn_cgroups_limit() - set a resource limit for a node's process.
 * @node: name of the node.
 * @pid: process of the node, or 0 if it has none.
 * @value: millionths of one CPU, or bytes, as in struct gn_action; 0 removes the limit.
 * @of_container: this is a container's own limit, which has Docker's period, and not a fault.
 */
int gn_cgroups_limit(struct gn_cgroups *c, enum gn_cgroup_kind kind, const char *node, pid_t pid,
		     uint64_t value, bool of_container, struct gn_err *err);

/* Move @pid, the new process of @node, into the node's cgroups, so that the node's existing limits apply
 * to it. */
int gn_cgroups_join(struct gn_cgroups *c, const char *node, pid_t pid, struct gn_err *err);

/*
 * Move the calling process, a newly forked node process, into the memory cgroup of @node. Call this
 * function before allocating memory, because the kernel does not charge earlier allocations to the cgroup.
 * Only a container gets its CPU limit now; other processes start quickly. Errors are ignored, because the
 * later call of gn_cgroups_join() repeats the move and reports them.
 */
void gn_cgroups_join_early(const struct gn_cgroups *c, const struct gn_node *node);

/* Remove a node's CPU limit, if it has one. Return: how long the node was throttled after time zero. */
gn_dur gn_cgroups_end_cpu(const struct gn_cgroups *c, const char *node);

/* Return whether the kernel killed a process of the node for exceeding its memory limit. */
bool gn_cgroups_oom_killed(const struct gn_cgroups *c, const char *node);

/* ---- own_cgroups.c ---- */

/* Return how many more processes the cgroups of the calling process allow it to create. */
uint64_t gn_cgroups_own_processes(void);

/* Return the memory limit, in bytes, that the cgroups of the calling process impose. */
uint64_t gn_cgroups_own_memory(void);

/* What the cgroups of the calling process have done to their processes so far. */
struct gn_cgroup_events {
	uint64_t oom_kills, refused_forks;
};

struct gn_cgroup_events gn_cgroups_own_events(void);

/* Return the number of CPUs, rounded up, that the cgroups of the calling process allow; or UINT64_MAX. */
uint64_t gn_cgroups_own_cpus(void);

/* Return how long the CPU quotas of this process's cgroups have throttled them, summed over the CPUs. */
gn_dur gn_cgroups_own_throttled(void);

/* cgroups.c shares these readers of the cgroup file system. The caller frees the returned paths. */
uint64_t gn_cgroup_read_number(const char *dir, const char *file, const char *key, uint64_t fallback);
bool gn_cgroup_has_word(const char *dir, const char *file, const char *word);
char *gn_cgroup_find_mount(const char *controller, int *ret_version);
char *gn_cgroup_own_dir(const char *mount, const char *controller, int version);
gn_dur gn_cgroup_read_throttled(const char *dir, int version);
