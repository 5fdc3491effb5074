/* SPDX-License-Identifier: MIT */
#include "live/containers.h"

#include <string.h>

#include "live/node/container/container.h"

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

static int record_node(const struct gn_topology *t, uint32_t node, struct gn_store *store, struct gn_err *err)
{
	const struct gn_image *image = gn_container_image(t->nodes[node].program);
	GN_CLEANUP(gn_free_p) char *command = NULL;
	size_t size;
	FILE *f = open_memstream(&command, &size);

	if (!f || (gn_container_write_command(t, node, write_quoted, f) | fclose(f)))
		return gn_fail(err, -ENOMEM, "out of memory");
	int r = gn_store_row(store, GN_TABLE_CONTAINER,
			     GN_ROW(gn_id(node), gn_text(gn_container_of(t, node)->image.text),
				    gn_text(image->id), gn_text(image->digest), gn_text(image->origin),
				    gn_text(command)),
			     err);

	for (uint32_t i = 0; r == 0 && i < image->n_layers; i++)
		r = gn_store_row(store, GN_TABLE_LAYER,
				 GN_ROW(gn_text(image->id), gn_id(i), gn_text(image->layers[i].diff_id)),
				 err);
	return r;
}

int gn_containers_record(const struct gn_topology *t, struct gn_store *store, struct gn_err *err)
{
	int r = 0;

	for (uint32_t v = 0; r == 0 && v < t->n_nodes; v++)
		r = gn_container_of(t, v) ? record_node(t, v, store, err) : 0;
	return r;
}
