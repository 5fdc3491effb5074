/* SPDX-License-Identifier: MIT */
/* Loader for machines.yaml, which describes the HPC clusters and ssh hosts that can execute a study. See
 * gossipnet-machines(5). */
#pragma once

#include "config/diagnostics.h"
#include "remote/machine/machine.h"

/* The description of one HPC cluster or ssh host, loaded from the configuration file machines.yaml.
 * Zero-initialize the struct before loading it. */
struct gn_hpc_cluster {
	struct gn_machine machine;
	uint32_t tasks;	       /* size of the array job; 0: the default */
	gn_dur poll;	       /* longest interval between two polls of the machine */
	const char *send;      /* local executable or package to upload, or NULL */
	const char *installed; /* gossipnet executable installed on the machine, or NULL */
	bool trust;
	struct {
		const char *address; /* or NULL */
		uint16_t port;	     /* this and the following fields are 0 if they are not given */
		uint32_t cores;
		uint64_t memory;
	} agent; /* of a distributed run */
	struct gn_arena arena;
};

/*
 * Load the description of the HPC cluster or ssh host @name from the configuration file @file into @c. If
 * @file is NULL, search for machines.yaml in the default locations, including the directory of the file
 * @study. Return: 0; -EINVAL with diagnostics in @errors or a message in @err; -ENOMEM.
 */
int gn_hpc_cluster_load(struct gn_hpc_cluster *c, const char *name, const char *file, const char *study,
			struct gn_diag_lines *errors, struct gn_err *err);
void gn_hpc_cluster_done(struct gn_hpc_cluster *c);
