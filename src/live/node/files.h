/* SPDX-License-Identifier: MIT */
/* Writes and mounts the files that a node has in place of the machine's: the copies that the topology key
 * `files:` asks for, and an /etc/passwd and /etc/group that have entries for the program's user. */
#pragma once

#include "live/node/user.h"
#include "topo/variables.h"

struct gn_program_files {
	/* Per file: the descriptor of a detached mount of the node's copy, or -1 if the file lies in one
	 * of the node's private directories, such as /tmp. */
	int *trees;
	int passwd, group; /* detached mounts of the extended files; -1 if the machine's file has the entry */
};

struct gn_file_target {
	int tree;	  /* the mount of the private directory in which a file lies, or -1 */
	const char *rest; /* the file's path below that directory */
	bool is_on_disk;  /* the directory is on a real disk */
};

/* Read @path as user @u and expand the variables of @node. The caller frees @ret. Return: 0 or -errno. */
int gn_program_file_read(const struct gn_topology *t, uint32_t node, const char *path,
			 const struct gn_program_user *u, char **ret, size_t *ret_n);

/* Create the node's own copies of the files that the topology lists under `files:`, in the node's
 * directory @dir. @targets has an entry for each. Call this function while the whole host file system is
 * still visible. */
int gn_program_files_prepare(const struct gn_topology *t, uint32_t node, const char *dir,
			     const struct gn_file_target *targets, const struct gn_program_user *u,
			     struct gn_program_files *ret, struct gn_err *err);

/* Mount the file copies from gn_program_files_prepare() at their target paths in the node. Call this
 * function before the node's file system becomes read-only. */
int gn_program_files_mount(const struct gn_program *program, struct gn_program_files *files,
			   struct gn_err *err);

/* Create the parent directories of @path, owned by @u. */
void gn_make_parent_dirs_for(const char *path, const struct gn_program_user *u);
