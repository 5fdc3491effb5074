/* SPDX-License-Identifier: MIT */
#include "app/share_registry.h"

#include <string.h>

#include "app/app.h"

enum { NODES_MAX = 1000, HASHES_MAX = 2000000, MISSES = 2 };

struct gn_registered {
	LIST_ENTRY(gn_registered) others;
	struct gn_registry *registry;
	struct gn_authority at;
	struct gn_sha256 *hashes; /* sorted */
	size_t n;
};

static void forget(struct gn_registered *node)
{
	struct gn_registry *r = node->registry;
	GN_HOLD(&r->lock);

	gn_app_say("%s is forgotten: it has missed %d health checks", node->at.text, MISSES);
	LIST_REMOVE(node, others);
	r->n_nodes--;
	r->n_hashes -= node->n;
	free(node->hashes);
	free(node);
}

/* A thread for each node, so that a silent one delays the checks of no other. */
static void *check_health(void *context)
{
	struct gn_registered *node = context;
	const struct gn_registry *r = node->registry;
	const struct gn_share_call call = { &node->at, "/node/health", .timeout = r->timeout };
	gn_time due = gn_now();

	for (int missed = 0; missed < MISSES;) {
		due = gn_app_next(due + r->interval);
		gn_app_wait(-1, due);
		missed = gn_share_ask(&call, NULL, NULL) ? missed + 1 : 0;
	}
	forget(node);
	return NULL;
}

static struct gn_registered *add(struct gn_registry *r, const struct gn_authority *at)
{
	struct gn_registered *node = r->n_nodes < NODES_MAX ? malloc(sizeof(*node)) : NULL;
	pthread_t thread;

	if (!node)
		return NULL;
	*node = (struct gn_registered){ .registry = r, .at = *at };
	if (pthread_create(&thread, NULL, check_health, node)) {
		free(node);
		return NULL;
	}
	pthread_detach(thread);
	LIST_INSERT_HEAD(&r->nodes, node, others);
	r->n_nodes++;
	return node;
}

static json_t *describe(const struct gn_registered *node)
{
	return json_pack("{sssI}", "node", node->at.text, "resources", (json_int_t)node->n);
}

json_t *gn_registry_put(struct gn_registry *r, const struct gn_authority *at, struct gn_sha256 *hashes,
			size_t n)
{
	qsort(hashes, n, sizeof(*hashes), gn_sha256_compare);
	GN_HOLD(&r->lock);
	struct gn_registered *node = LIST_FIRST(&r->nodes);

	while (node && strcmp(node->at.text, at->text))
		node = LIST_NEXT(node, others);
	const size_t total = r->n_hashes - (node ? node->n : 0) + n;

	if (total > HASHES_MAX || (!node && !(node = add(r, at)))) {
		free(hashes);
		return NULL;
	}
	free(node->hashes);
	node->hashes = hashes;
	node->n = n;
	r->n_hashes = total;
	gn_app_say("%s has registered, files: %zu", at->text, n);
	return describe(node);
}

json_t *gn_registry_list(struct gn_registry *r)
{
	json_t *list = json_array();
	GN_HOLD(&r->lock);

	for (const struct gn_registered *node = LIST_FIRST(&r->nodes); node; node = LIST_NEXT(node, others))
		json_array_append_new(list, describe(node));
	return list;
}

json_t *gn_registry_locate(struct gn_registry *r, const struct gn_sha256 *hash)
{
	json_t *list = json_array();
	GN_HOLD(&r->lock);

	for (const struct gn_registered *node = LIST_FIRST(&r->nodes); node; node = LIST_NEXT(node, others))
		if (json_array_size(list) < GN_LOCATIONS_MAX &&
		    bsearch(hash, node->hashes, node->n, sizeof(*hash), gn_sha256_compare))
			json_array_append_new(list, json_sprintf("http://%s/node/resources/%s/content",
								 node->at.text, hash->text));
	return list;
}
