/* SPDX-License-Identifier: MIT */
/* The nodes of a supernode, their files and their health. For any thread. */
#ifndef GN_APP_SHARE_REGISTRY_H
#define GN_APP_SHARE_REGISTRY_H

#include <sys/queue.h>

#include "app/share_client.h"
#include "app/share_hash.h"
#include "app/share_lock.h"

enum { GN_LOCATIONS_MAX = 16 }; /* that one supernode names for a file */

struct gn_registry {
	gn_dur interval, timeout; /* of health checks */
	pthread_mutex_t lock;
	LIST_HEAD(gn_registered_list, gn_registered) nodes;
	size_t n_nodes, n_hashes;
};

/**
 * gn_registry_put() - from now on the node @at has these files and no others.
 * @hashes: of malloc(), taken over.
 *
 * Return: the node as gn_registry_list() has it; NULL: there is no room for it.
 */
json_t *gn_registry_put(struct gn_registry *r, const struct gn_authority *at, struct gn_sha256 *hashes,
			size_t n);

/* New arrays: of the nodes; of the URLs of a file. */
json_t *gn_registry_list(struct gn_registry *r);
json_t *gn_registry_locate(struct gn_registry *r, const struct gn_sha256 *hash);

#endif
