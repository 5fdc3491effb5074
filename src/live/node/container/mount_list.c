/* SPDX-License-Identifier: MIT */
/* Lists the mounts of a container, from its settings and its image, in the order in which they are made. */
#include "live/node/container/stage.h"

/* The first mount at a target wins. */
static void add_mount(struct gn_stage *s, struct gn_container_mount m)
{
	for (uint32_t i = 0; i < s->n_mounts; i++)
		if (!strcmp(s->mounts[i].v.target, m.v.target))
			return;
	m.tree = -1;
	s->mounts[s->n_mounts++] = m;
}

static int compare_targets(const void *a, const void *b)
{
	return strcmp(((const struct gn_container_mount *)a)->v.target,
		      ((const struct gn_container_mount *)b)->v.target);
}

static void add_named(struct gn_stage *s, const struct gn_named_text *all, uint32_t n,
		      struct gn_container_mount m)
{
	for (uint32_t i = 0; i < n; i++) {
		m.v.target = all[i].name;
		m.v.source = all[i].text;
		add_mount(s, m);
	}
}

int gn_stage_init(struct gn_stage *s, const struct gn_topology *t, uint32_t node, struct gn_err *err)
{
	static const struct gn_named_text names[] = { { "/etc/hosts", NULL },
						      { "/etc/hostname", NULL },
						      { "/etc/resolv.conf", NULL } };
	const struct gn_program *p = t->nodes[node].program;
	const struct gn_container *c = p->container;
	const struct gn_image *first = gn_container_image(p->original ?: p); /* a roll keeps the volumes */
	size_t n = c->n_volumes + c->n_devices + p->n_files + GN_ARRAY_LEN(names);

	*s = (struct gn_stage){ .t = t, .node = node, .container = c, .image = gn_container_image(p) };
	for (size_t i = 0; s->image && first->config.volumes[i]; i++)
		n++;
	s->mounts = gn_arena_alloc(&s->arena, n * sizeof(*s->mounts));
	if (!s->image)
		return gn_fail(err, -ENOENT, "the container's image is not loaded");
	for (uint32_t i = 0; i < c->n_volumes; i++)
		add_mount(s, (struct gn_container_mount){ .v = c->volumes[i] });
	add_named(s, p->files, p->n_files,
		  (struct gn_container_mount){ .v = { .type = GN_VOLUME_TEXT, .mode = 0644 },
					       .role = GN_MOUNT_FILE });
	add_named(s, c->devices, c->n_devices,
		  (struct gn_container_mount){ .v.type = GN_VOLUME_BIND, .role = GN_MOUNT_DEVICE });
	add_named(s, names, GN_ARRAY_LEN(names),
		  (struct gn_container_mount){ .v = { .type = GN_VOLUME_TEXT, .read_only = c->read_only },
					       .role = GN_MOUNT_NAMES });
	for (gn_strv path = first->config.volumes; *path; path++) {
		const char *target = gn_path_in_root("", *path);

		if (strlen(target) < 2)
			return gn_fail(err, -EINVAL, "the image declares its root as a volume; rebuild it");
		add_mount(s, (struct gn_container_mount){ .v = { .target = target, .copy = true } });
	}
	qsort(s->mounts, s->n_mounts, sizeof(*s->mounts), compare_targets);
	return 0;
}
