/* SPDX-License-Identifier: MIT */
/*
 * Running the program of a node, and the commands in that node, in a container. The main process creates the
 * containers before it builds the network. The node's supervisors stay outside a container's root and PID
 * namespace, and start processes in it. stage.h describes how they share it.
 *
 * gossipnet starts containers itself, because an OCI runtime is slower: it would repeat in a further process
 * what the supervisor provides already: namespaces, output, faults and limits.
 */
#pragma once

#include "image/image.h"
#include "live/node/enter.h"
#include "util/loop.h"

static inline const struct gn_container *gn_container_of(const struct gn_topology *t, uint32_t node)
{
	return t->nodes && t->nodes[node].program ? t->nodes[node].program->container : NULL;
}

/* ---- images ---- */

/* Return the image that a program or an upgrade names, or NULL. @p may be NULL. */
static inline const struct gn_image_source *gn_image_source_of(const struct gn_program *p)
{
	return p && p->container && p->container->image.text ? &p->container->image : NULL;
}

/* Return the first node of @t that runs a container, or NULL. */
const struct gn_node *gn_first_container(const struct gn_topology *t);

/* Load the images of @t that this process has not loaded yet; in an agent, only those of its own nodes. They
 * stay loaded until the process exits. Call this function before entering a user namespace. */
int gn_containers_load(const struct gn_topology *t, struct gn_err *err);

enum gn_image_use {
	GN_IMAGES_LOCAL,
	GN_IMAGES_TO_SEND,  /* the process runs no container; see gn_image_as_archives */
	GN_IMAGES_PACKED,   /* the containers run in the guest kernel; see gn_image_as_packed */
	GN_IMAGES_RECEIVED, /* gn_containers_load() refuses to open, fetch or build an image */
};

/* Call this function before the process loads its first image. */
void gn_containers_set_use(enum gn_image_use use);

/* Load the image of the container @program unless it is loaded: from another machine, or from this one if
 * @sender is NULL. */
int gn_containers_receive(const struct gn_program *program, const struct gn_image_sender *sender,
			  struct gn_err *err);

/* Return the IDs of containers, or NULL if no image is loaded. */
const struct gn_container_ids *gn_containers_ids(void);

/* Return the image of @program, or NULL if @program is NULL or no container. The images are loaded before a
 * run creates its first process, so every process of the run can call this function. */
const struct gn_image *gn_container_image(const struct gn_program *program);

/* Call @write with each word of the command line of the container in @node. */
void gn_container_write_command(const struct gn_topology *t, uint32_t node,
				void (*write)(const char *word, FILE *f), FILE *f);

/* ---- the guest kernel of virtual time ---- */

/* Like gn_containers_load(), but for that kernel. Also copy the sources of the bind mounts, unless this
 * process has done so already. */
int gn_containers_pack(const struct gn_topology *t, struct gn_err *err);

/* Like gn_containers_pack(), but take what the earlier run in @result had. If the cache has lost an image, it
 * is fetched again, or built again if @trust is set. */
int gn_containers_recall(const struct gn_topology *t, const char *result, bool trust, struct gn_err *err);

/* Give the following runs the images of the unpacked archive @result, whose inputs have the packed files.
 * They never enter the cache, since nothing proves that they match their keys. NULL ends that. */
void gn_containers_adopt(const char *result);

/* Record in @result what has been packed for @t, if the image cache passes @check_path. */
int gn_containers_hand_over(const struct gn_topology *t, const char *result,
			    int (*check_path)(const char *path, struct gn_err *err), struct gn_err *err);

/* In the guest, mount all that. The directory "volumes" of @result becomes a mount point for a part of
 * GN_GUEST_SCRATCH, which is on the disk of the nodes. */
int gn_containers_enter_guest(const struct gn_topology *t, const char *result, struct gn_err *err);
#define GN_GUEST_SCRATCH "nodes/.containers"

/* Return the path at which this process finds the @source of a bind mount. The caller frees it. */
char *gn_bind_mount_path(const char *source);

/* ---- the main process ---- */

/* Create the local containers of @t, with their files below the result directory @result. A process has one
 * set of containers at a time. Call gn_containers_destroy() even after a failure. */
int gn_containers_create(const struct gn_topology *t, const char *result,
			 const struct gn_cancel_check *cancel, struct gn_err *err);
void gn_containers_destroy(void);

/* Return the containers' network namespaces by node, with -1 for other nodes; or NULL without containers. */
const int *gn_containers_network_namespaces(void);

/* Open the stage of the container in @node. The processes that the main process has forked can call this
 * function too, while they have its privileges. Return: a descriptor, or -Exxx. */
int gn_container_open_stage(uint32_t node, struct gn_err *err);

/* ---- supervisors ---- */

/* Return whether @volume of the container in @node is a managed volume that another node also has. */
bool gn_volume_is_shared(const struct gn_topology *t, uint32_t node, const struct gn_volume *volume);

/* Reset the root of the container in @node, and empty the volumes that no other node has. Call this function
 * before gn_container_enter(). */
int gn_container_wipe(const struct gn_topology *t, uint32_t node, struct gn_err *err);

/* Adapt the container in @node to the program that a roll has given it, before gn_container_wipe(). */
int gn_container_upgrade(const struct gn_topology *t, uint32_t node, struct gn_err *err);

/* In a short-lived process, give the container the present mount of its real disk. */
int gn_container_replace_disk(const struct gn_topology *t, uint32_t node, struct gn_err *err);

/* Implement gn_sandbox_enter(). Afterwards, the caller is in the containers' user namespace and must switch
 * to its user 0. */
int gn_container_enter(const struct gn_topology *t, uint32_t node, const struct gn_enter *e,
		       const char *result, int *ret_dir, struct gn_err *err);

/* Implement gn_sandbox_spawn(). */
pid_t gn_container_spawn(const struct gn_topology *t, uint32_t node, gn_strv words, const int stdio[3],
			 const char *event);

/* Return the descriptor that gn_container_spawn() needs, or -1 if the caller has entered no container. */
int gn_container_fd(void);

/* Keep the root of the container that the caller has entered, if any, from being rebuilt until the caller
 * exits.
 */
void gn_container_hold_root(void);

/* Like open(), but in the container that the caller has entered, if any. */
int gn_container_open(const char *path, int flags);

/* ---- gossipnet exec ---- */

/**
 * gn_container_exec() - start @command as a child in the container whose stage is @e->hosts.
 * @ret_relay: receives the PID of the child that connects the command to the caller's terminal, or 0. After
 * the command has exited, send SIGTERM to that child and reap it.
 *
 * Return: the command's PID, or -Exxx.
 */
pid_t gn_container_exec(const struct gn_enter *e, gn_strv command, pid_t *ret_relay, struct gn_err *err);
