/* SPDX-License-Identifier: MIT */
#include "live/features/features.h"

/* The row X(name) stands for gn_feature_name in the file or directory of that name. Each step visits the
 * features in this order. */
/* clang-format off */
#define FEATURES(X) \
	X(ports)	/* first, so that a busy port is reported before images are fetched */ \
	X(clock)	\
	X(disk)		\
	X(intercept)	/* what clock and disk faults share */ \
	X(behavior)	\
	X(containers)	/* after the disks, the inboxes and the settings, which containers mount */ \
	X(mount_points)	\
	X(clients)	\
	X(capture)	/* after the preparation of the clients, which a capture omits */ \
	X(virtual_time)	/* directly after the capture, whose start it isolates */ \
	X(usage)	/* after the capture, whose end must not wait for the sampler */ \
	X(services)	/* after the capture, which includes their first packets */
/* clang-format on */

#define DECLARE(name) extern const struct gn_feature_type gn_feature_##name;
#define ADDRESS(name) &gn_feature_##name,
FEATURES(DECLARE)

struct gn_feature *gn_features_new(const struct gn_topology *t)
{
	static const struct gn_feature_type *const types[] = { FEATURES(ADDRESS) };
	struct gn_feature *used = gn_alloc(GN_ARRAY_LEN(types) + 1, sizeof(*used));

	/* An ideal network has no array of nodes, and the run is going to refuse it. */
	for (size_t i = 0, n = 0; !t->ideal && i < GN_ARRAY_LEN(types); i++)
		if (types[i]->is_used(t))
			used[n++] = (struct gn_feature){ .type = types[i], .t = t };
	return used;
}

void gn_features_free_p(struct gn_feature **features)
{
	GN_FEATURES_UNDO(*features, close);
	free(*features);
}
