/* SPDX-License-Identifier: MIT */
/*
 * The stage of a container: a mount namespace that holds the container's mounts, namespaces and settings. The
 * main process keeps it open for the whole run, so it outlives the node's processes, and it disappears with
 * the run. It belongs to the containers' user namespace, and its root is a tmpfs:
 *
 *   /layers/N   the layers of the image           /process      a struct gn_container_process
 *   /state      the overlay's upper directory     /command      the program's arguments
 *   /overlay    the overlay without other mounts  /environment  the variables of the program
 *   /sources/N  the source of the N-th mount      /variables    the variables of other commands
 *   /root       the container's root              /started      exists once the program has been started
 *   /run        the supervisors' /run             /ns           the namespaces that commands join
 *
 * Each process of the container gets a copy of the stage, mounts /proc, and makes /root its root. All sources
 * are mounted before any container runs, so no container can replace one with a symbolic link.
 */
#ifndef GN_LIVE_NODE_CONTAINER_STAGE_H
#define GN_LIVE_NODE_CONTAINER_STAGE_H

#include "live/node/container/container.h"
#include "live/node/program/mounts.h"
#include "util/arena.h"
#include "util/compat.h"

/* The paths of the stage's /run and of GN_API_SOCKET in the container. */
#define GN_CONTAINER_RUN	"/dev/gossipnet"
#define GN_CONTAINER_API_SOCKET GN_CONTAINER_RUN "/gossipnet.sock"

enum { GN_CONTAINER_GROUPS_MAX = 256 };

/* The attributes that all processes of a container start with. */
struct gn_container_process {
	uid_t uid;
	gid_t gid, groups[GN_CONTAINER_GROUPS_MAX];
	uint32_t n_groups;
	uint64_t capabilities;
	uint32_t limited; /* bit n: limits[n] is valid */
	struct rlimit limits[RLIM_NLIMITS];
	bool no_new_privileges, seccomp, privileged, has_init;
	bool has_one_id;     /* the user namespace maps only root, so other IDs are emulated */
	bool guards_machine; /* the container can reach a writable bind mount, and has a filter */
	char working_dir[PATH_MAX];
};

/* A mount in a container, apart from /proc, /sys and /dev. */
struct gn_container_mount {
	struct gn_volume v;
	enum {
		GN_MOUNT_VOLUME,
		GN_MOUNT_NAMES,	 /* a file such as /etc/hosts, which has the same path in the stage */
		GN_MOUNT_FILE,	 /* a text from `files:`; .v.source is its path on the machine */
		GN_MOUNT_DEVICE, /* a bind mount of a device */
	} role;
	/* Only while the stage is created: the contents of a text; a detached mount, or -1; and a variant of
	 * that mount for a container whose user has the ID @owner, or -1. */
	char *text;
	size_t size;
	int tree, tree_for_owner;
	uid_t owner;
};

/* Warnings that a run prints only once. */
enum gn_container_warning { GN_WARNED_UPPER = 1, GN_WARNED_ID_MAP = 2, GN_WARNED_ULIMIT = 4 };

/* A container during a change of its stage. Such changes happen in short-lived processes, which free
 * nothing. */
struct gn_stage {
	const struct gn_topology *t;
	uint32_t node;
	const struct gn_container *container;
	const struct gn_image *image;
	struct gn_container_mount *mounts; /* each comes after the mounts above its target */
	uint32_t n_mounts;
	unsigned warned; /* enum gn_container_warning */
	struct gn_arena arena;
};

/* ---- stage.c; all functions return 0 or a descriptor, or else -errno ---- */

int gn_stage_init(struct gn_stage *s, const struct gn_topology *t, uint32_t node, struct gn_err *err);

/* Log @text as a warning about the node, unless the run has had a warning of this @kind. */
void gn_stage_warn(struct gn_stage *s, enum gn_container_warning kind, const char *text);

/* Join the user namespace that owns the stage @fd, and keep the present IDs. */
int gn_stage_join_owner(int fd, struct gn_err *err);

/* Become the user 0 of the containers' user namespace. */
int gn_stage_become_root(struct gn_err *err);

/* Lock the current stage with the flock() @operation, until the returned descriptor is closed. */
int gn_stage_lock(int operation);

/* Replace the contents of the file @path, or create it with @mode. */
int gn_stage_write(const char *path, const void *bytes, size_t n, mode_t mode);

/* Write the files @f to the directory /etc of the current stage. */
int gn_stage_write_names(const struct gn_name_files *f, struct gn_err *err);

/* Mount the namespace /proc/self/ns/@file as /ns/@name, in place of the previous one. */
int gn_stage_keep_namespace(const char *file, const char *name);

/* Make the working directory the root, and make the previous root unreachable. */
int gn_pivot_root(void);

/* Open @path as if the directory @root were the root. */
int gn_root_open(int root, const char *path, int flags);

/* Like gn_root_open() with O_PATH, but create a missing directory or empty file, and its parents. */
int gn_root_make(int root, const char *path, bool is_dir);

/* Attach the detached mount @tree at @path in @root, and close @tree. If @tree is negative, return it. */
int gn_root_attach(int tree, int root, const char *path);

/* Create a detached mount of a new file system with the MOUNT_ATTR_* @attributes. @options lists names and
 * values in turn, or is NULL; an empty value makes a flag. */
int gn_mount_new(const char *type, unsigned attributes, gn_strv options);

/* Like gn_mount_clone(), for the descriptor @fd. If @fd is negative, return it. */
int gn_mount_clone_fd(int fd);

/* Add the MOUNT_ATTR_* @attributes to the detached mount @tree and its submounts. Return: @tree or -errno. */
int gn_mount_restrict(int tree, unsigned attributes);

/* ---- sources.c ---- */

/* With the privileges of the run: create the node's directories, and open the source of each mount. @userns
 * is the containers' user namespace. Return: a detached mount for /state, or -Exxx. */
int gn_sources_open(struct gn_stage *s, const char *result, int userns, struct gn_err *err);

/* Put the sources into the current stage. This needs /overlay. */
int gn_sources_attach(struct gn_stage *s, const char *result, struct gn_err *err);

/* ---- root.c; the caller is in the stage ---- */

/* Mount /overlay with an empty upper directory. */
int gn_root_mount_overlay(struct gn_stage *s, struct gn_err *err);

/* Fill the empty volumes with the image's files. */
int gn_root_fill_volumes(struct gn_stage *s, struct gn_err *err);

/* Mount /root anew, with empty tmpfs mounts and a new IPC namespace. */
int gn_root_assemble(struct gn_stage *s, struct gn_err *err);

/* ---- copy.c ---- */

/* If the directory @to is empty, give it the contents, the owner and the mode of the directory @from. */
int gn_copy_if_empty(int from, int to);

/* ---- settings.c ---- */

const char *gn_stage_working_dir(const struct gn_stage *s);

/* Write /process and the files with the command line and the variables. This needs /root. */
int gn_settings_write(struct gn_stage *s, const char *host_name, struct gn_err *err);

/* Return the container's user ID according to /overlay, unless a volume replaces /etc/passwd. */
uid_t gn_settings_guess_user(struct gn_stage *s);

/* Read a file of NUL-terminated strings into a NULL-terminated array. Return NULL on failure. */
char **gn_settings_read_list(const char *path);

/* Raise the caller's hard resource limits to those of @c. Return: a limit that stays lower, or NULL. */
const struct gn_ulimit *gn_settings_raise_limits(const struct gn_container *c);

#endif
