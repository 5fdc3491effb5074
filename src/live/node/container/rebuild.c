/* SPDX-License-Identifier: MIT */
/* Rebuilds a container's root between two starts of its program, for a roll or a wipe. As when Docker
 * recreates a container, another image discards the changes to the root and keeps the volumes. A wipe also
 * empties the volumes that no other node uses. The stage's file /image has the ID of the present image. */
#include <sched.h>

#include "live/node/container/stage.h"
#include "topo/hosts.h"
#include "util/spawn.h"
#include "util/walk.h"

struct task {
	const struct gn_topology *t;
	uint32_t node;
	int stage;
};

/* /image is empty meanwhile, so that the next start repeats a replacement that a fault has interrupted. */
static int replace_image(struct gn_stage *s, const int *layers, struct gn_err *err)
{
	GN_CLEANUP(gn_close_p) int top = open("/", O_PATH | O_CLOEXEC);
	char path[GN_STAGE_PATH_MAX];
	int r = gn_stage_write("/image", "", 1, 0644);

	umount2("/overlay", MNT_DETACH);
	for (uint32_t i = 0; r == 0 && i < s->image->n_layers; i++) {
		snprintf(path, sizeof(path), "/layers/%u", i);
		umount2(path, MNT_DETACH);
		r = gn_root_attach(layers[i], top, path);
	}
	if (r < 0 || (r = gn_empty_directory(AT_FDCWD, "/state", NULL, NULL)) < 0)
		return gn_fail(err, r, "cannot replace the container's image: %s", strerror(-r));
	r = gn_root_mount_overlay(s, err) ?: gn_root_assemble(s, err);
	if (r == 0 && (r = gn_stage_write("/image", s->image->id, strlen(s->image->id), 0644)) < 0)
		gn_fail(err, r, "cannot store the container's settings: %s", strerror(-r));
	return r;
}

static int upgrade_in_child(const void *context, struct gn_err *err)
{
	const struct task *u = context;
	struct gn_stage s;
	int r = gn_stage_init(&s, u->t, u->node, err);

	if (r < 0)
		return r;
	if (unshare(CLONE_NEWNS) < 0) /* an ordinary user cannot clone the mounts of the machine */
		return gn_fail(err, -errno, "cannot create a mount namespace: %m");
	int *layers = gn_arena_alloc(&s.arena, s.image->n_layers * sizeof(*layers));

	for (uint32_t i = 0; i < s.image->n_layers; i++)
		layers[i] = gn_mount_restrict(gn_mount_clone(s.image->layers[i].path), MOUNT_ATTR_RDONLY);
	r = gn_stage_reenter(&s, u->stage, err);
	if (r < 0)
		return r;
	char **id = gn_stage_read_list("/image");

	if (strcmp(id && *id ? *id : gn_container_image(u->t->nodes[u->node].program->original)->id,
		   s.image->id))
		r = replace_image(&s, layers, err);
	return r < 0 ? r : gn_settings_write(&s, gn_host_name(u->t, u->node), err);
}

int gn_container_upgrade(const struct gn_topology *t, uint32_t node, struct gn_err *err)
{
	GN_CLEANUP(gn_close_p) int stage = gn_container_open_stage(node, err);

	return stage < 0 ? stage : gn_run_in_child(upgrade_in_child, &(struct task){ t, node, stage }, err);
}

static int wipe_stage(struct gn_stage *s, struct gn_err *err)
{
	char path[32];

	umount2("/overlay", MNT_DETACH);
	int r = gn_empty_directory(AT_FDCWD, "/state", NULL, NULL);

	for (uint32_t i = 0; r == 0 && i < s->n_mounts; i++) {
		snprintf(path, sizeof(path), "/sources/%u", i);
		if (s->mounts[i].v.type != GN_VOLUME_MANAGED ||
		    gn_volume_is_shared(s->t, s->node, &s->mounts[i].v))
			continue;
		r = gn_empty_directory(AT_FDCWD, path, NULL, NULL);
		if (r == -EBUSY && !umount2("/root", MNT_DETACH)) /* another mount lies in the volume */
			r = gn_empty_directory(AT_FDCWD, path, NULL, NULL);
	}
	if (r < 0)
		return gn_fail(err, r, "cannot wipe the container: %s", strerror(-r));
	r = gn_root_mount_overlay(s, err);
	if (r == 0)
		r = gn_root_fill_volumes(s, err);
	return r < 0 ? r : gn_root_assemble(s, err);
}

static int wipe_in_child(const void *context, struct gn_err *err)
{
	const struct task *at = context;
	GN_CLEANUP(gn_close_p) int stage = gn_container_open_stage(at->node, err);
	struct gn_stage s;
	int r = stage < 0 ? stage : gn_stage_init(&s, at->t, at->node, err);

	if (r == 0)
		r = gn_stage_reenter(&s, stage, err);
	return r < 0 ? r : wipe_stage(&s, err);
}

int gn_container_wipe(const struct gn_topology *t, uint32_t node, struct gn_err *err)
{
	return gn_run_in_child(wipe_in_child, &(struct task){ .t = t, .node = node }, err);
}
