/* SPDX-License-Identifier: MIT */
/* The steps of containers in a live run, and their rows in run.db. live/node/container implements them. */
#include <string.h>

#include "live/node/container/container.h"
#include "live/phases/emulation.h"
#include "live/uml/vm.h"
#include "store/tree.h"

static bool is_used(const struct gn_topology *t)
{
	return gn_first_container(t);
}

static int load_images(struct gn_feature *f, struct gn_feature_opening *o, struct gn_err *err)
{
	if (o->environment->is_guest)
		return gn_containers_pack(f->t, err);
	const int r = gn_containers_load(f->t, err);

	o->has_foreign_files = true;
	o->ids = gn_containers_ids();
	return r;
}

static int hand_over(struct gn_feature *f, const char *result, struct gn_err *err)
{
	return gn_containers_hand_over(f->t, result, gn_vm_check_path, err);
}

static int enter_guest(struct gn_feature *f, const char *result, struct gn_err *err)
{
	return gn_containers_enter_guest(f->t, result, err);
}

static int leave_guest(struct gn_feature *f GN_UNUSED, const char *result, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *volumes = gn_format("%s/volumes", result);
	GN_CLEANUP(gn_free_p) char *scratch = gn_format("%s/" GN_GUEST_SCRATCH, result);
	const int r = gn_guest_disk_save(volumes, err);

	rmdir(volumes); /* only if it is empty */
	gn_tree_remove(scratch);
	return r;
}

static int create(struct gn_feature *f, struct gn_err *err)
{
	const int r = gn_containers_create(f->t, f->e->o->dir, &f->e->cancel, err);

	f->e->given_namespaces = gn_containers_network_namespaces();
	return r;
}

#define PLAIN "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-+=/.,:@%"

/* Write @word as a shell would need it. */
static void write_quoted(const char *word, FILE *f)
{
	const char *quote = *word && !word[strspn(word, PLAIN)] ? "" : "'";

	fprintf(f, "%s%s", ftell(f) ? " " : "", quote);
	for (; *word; word++)
		fprintf(f, "%s%c", *word == '\'' ? "'\\'" : "", *word);
	fputs(quote, f);
}

static void record_node(const struct gn_topology *t, uint32_t node, struct gn_store *store)
{
	const struct gn_image *image = gn_container_image(t->nodes[node].program);
	struct gn_string text;

	gn_container_write_command(t, node, write_quoted, gn_string_begin(&text));
	GN_CLEANUP(gn_free_p) char *command = gn_string_finish(&text);
	gn_store_row(store, GN_TABLE_CONTAINER,
		     GN_ROW(gn_id(node), gn_text(gn_container_of(t, node)->image.text), gn_text(image->id),
			    gn_text(image->digest), gn_text(image->origin), gn_text(command)));

	for (uint32_t i = 0; i < image->n_layers; i++)
		gn_store_row(store, GN_TABLE_LAYER,
			     GN_ROW(gn_text(image->id), gn_id(i), gn_text(image->layers[i].diff_id)));
}

static void describe(struct gn_feature *f)
{
	for (uint32_t v = 0; v < f->t->n_nodes; v++)
		if (gn_container_of(f->t, v))
			record_node(f->t, v, f->e->store);
}

static int open_mounts(struct gn_feature *f, uint32_t node, int *ret)
{
	if (!gn_container_of(f->t, node))
		return 0;
	*ret = gn_container_open_stage(node, NULL);
	return 1;
}

static void destroy(struct gn_feature *f GN_UNUSED)
{
	gn_containers_destroy();
}

const struct gn_feature_type gn_feature_containers = {
	.is_used = is_used,
	.open = load_images,
	.hand_over = hand_over,
	.enter_guest = enter_guest,
	.leave_guest = leave_guest,
	.create = create,
	.describe = describe,
	.open_mounts = open_mounts,
	.destroy = destroy,
};
