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
 *   /inbox      the directory for assertions
 *
 * Each process of the container gets a copy of the stage, mounts /proc, and makes /root its root. All sources
 * are mounted before any container runs, so no container can replace one with a symbolic link.
 *
 * A fault can kill a restart at any point, and commands and the damage of files still need the stage then. So
 * /root and the files in /ns are symbolic links, which alternate between two mount points, and always lead to
 * a complete one.
 */
#pragma once

#include "live/node/container/container.h"
#include "live/node/mounts.h"
#include "util/mount.h"

/* The paths of the stage's /run and of GN_API_SOCKET in the container. */
#define GN_CONTAINER_RUN	"/dev/gossipnet"
#define GN_CONTAINER_API_SOCKET GN_CONTAINER_RUN "/gossipnet.sock"

enum { GN_CONTAINER_GROUPS_MAX = 256, GN_STAGE_PATH_MAX = 32 };

/* The attributes that all processes of a container start with. */
struct gn_container_process {
	uid_t uid;
	gid_t gid, groups[GN_CONTAINER_GROUPS_MAX];
	uint32_t n_groups;
	uint64_t capabilities;
	uint32_t limited; /* bit n: limits[n] is valid */
	struct rlimit limits[RLIM_NLIMITS];
	bool no_new_privileges, seccomp, privileged, has_init;
	bool has_one_id;       /* the user namespace maps only root, so other IDs are emulated */
	bool guards_machine;   /* the container can reach a writable bind mount, and has a filter */
	bool hides_executable; /* see gn_hide_executable() */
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
	/* Only while the stage is created: the contents of a text; and a detached mount, or -1. */
	char *text;
	size_t size;
	int tree;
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

/* ---- stage.c, mount_list.c and mount_points.c; all functions return 0, a descriptor or -errno ---- */

int gn_stage_init(struct gn_stage *s, const struct gn_topology *t, uint32_t node, struct gn_err *err);

/* Log @text as a warning about the node, unless the run has had a warning of this @kind. */
void gn_stage_warn(struct gn_stage *s, enum gn_container_warning kind, const char *text);

/* Join the user namespace that owns the stage @fd, and keep the present IDs. */
int gn_stage_join_owner(int fd, struct gn_err *err);

/* Become the user 0 of the containers' user namespace. */
int gn_stage_become_root(struct gn_err *err);

/* Lock the current stage with the flock() @operation, until the returned descriptor is closed. */
int gn_stage_lock(int operation);

/* Enter the existing stage @fd as its root user in order to change it, and lock it until the caller exits. */
int gn_stage_reenter(struct gn_stage *s, int fd, struct gn_err *err);

/* Replace the contents of the file @path, or create it with @mode. */
int gn_stage_write(const char *path, const void *bytes, size_t n, mode_t mode);

/* Read a file of NUL-terminated strings into a NULL-terminated array. Return NULL on failure. */
char **gn_stage_read_list(const char *path);

/* Write the files @f to the directory /etc of the current stage. */
int gn_stage_write_names(const struct gn_name_files *f, struct gn_err *err);

/* Unmount the mount point to which @link does not lead, and write its path. It may not exist yet. */
void gn_stage_clear_spare(const char *link, char ret[GN_STAGE_PATH_MAX]);

/* Let @link lead to its mount point @spare, and unmount the other one. */
int gn_stage_switch(const char *link, const char *spare);

/* Mount the namespace /proc/self/ns/@file as /ns/@name, in place of the previous one. */
int gn_stage_keep_namespace(const char *file, const char *name);

/* Make the working directory the root, and make the previous root unreachable. */
int gn_pivot_root(void);

/* Like gn_root_open() with O_PATH, but create a missing directory or empty file, and its parents. */
int gn_root_make(int root, const char *path, bool is_dir);

/* Attach the detached mount @tree at @path in @root, and close @tree. If @tree is negative, return it. */
int gn_root_attach(int tree, int root, const char *path);

/* ---- root.c; the caller is in the stage ---- */

/* Mount /overlay with the upper directory in /state. */
int gn_root_mount_overlay(struct gn_stage *s, struct gn_err *err);

int gn_root_fill_volumes(struct gn_stage *s, struct gn_err *err);

/* Mount /root anew, with empty tmpfs mounts and a new IPC namespace. */
int gn_root_assemble(struct gn_stage *s, struct gn_err *err);

/* If the caller is in a cgroup of the node, make that the container's root cgroup. This needs /root. */
void gn_root_show_limits(const struct gn_stage *s);

/* ---- images.c and ids.c ---- */

/* Add the large IDs that the containers of @t need to gn_containers_ids(), and return the latter. */
const struct gn_container_ids *gn_containers_complete_ids(const struct gn_topology *t);

/* Find the IDs that this user can map, once. gn_ids_of_layers() is empty until then. */
void gn_ids_find(void);
const struct gn_container_ids *gn_ids_of_layers(void);

/* In the guest kernel, give the containers all IDs, with their own numbers. */
void gn_ids_use_all(void);

/* Unless @program has an image, give it that of gn_image_restore(). Return: whether it has one now. */
bool gn_images_restore(const struct gn_program *program, json_t *record, const char *path);

/* Load the images of @t that are missing for the present gn_ids_of_layers(). */
int gn_images_load(const struct gn_topology *t, struct gn_err *err);
bool gn_images_are_received(void);

/* Open the file @path, such as /etc/passwd, in the untrusted tree @top; or return NULL. */
FILE *gn_ids_open_accounts(const char *top, const char *path);

/* Return whether @text, up to its end or a colon, is a numeric ID. */
bool gn_ids_parse(const char *text, uint32_t *ret);

/* ---- guest.c ---- */

bool gn_containers_are_in_guest(void);

/* ---- settings.c ---- */

const char *gn_stage_working_dir(const struct gn_stage *s);

/* Write /process and the files with the command line and the variables. This needs /root. */
int gn_settings_write(struct gn_stage *s, const char *host_name, struct gn_err *err);
/* Like gn_settings_write(), but keep /process. */
int gn_settings_write_variables(struct gn_stage *s, const char *host_name, struct gn_err *err);

/* Return the container's user ID according to /overlay, unless a volume replaces /etc/passwd. */
uid_t gn_settings_guess_user(struct gn_stage *s);

/* Raise the caller's hard resource limits to those of @c. Return: a limit that stays lower, or NULL. */
const struct gn_ulimit *gn_settings_raise_limits(const struct gn_container *c);

/* ---- sources.c ---- */

/* With the privileges of the run: create the node's directories, and open the source of each mount. @userns
 * is the containers' user namespace. Return: a detached mount for /state, or -Exxx. */
int gn_sources_open(struct gn_stage *s, const char *result, int userns, struct gn_err *err);

/* Put the sources into the current stage. This needs /overlay. */
int gn_sources_attach(struct gn_stage *s, const char *result, struct gn_err *err);
