/* SPDX-License-Identifier: MIT */
/* Unpacks a layer as the OCI image specification prescribes ("Image Layer Filesystem Changeset"). */
#ifndef GN_IMAGE_UNPACK_H
#define GN_IMAGE_UNPACK_H

#include "image/stack.h"
#include "image/tar.h"
#include "util/container_ids.h"

struct gn_layer_job {
	struct gn_blob archive;
	const struct gn_container_ids *ids;
	struct gn_stack stack; /* its top layer is empty and belongs to root of the container */
	uint64_t limit;	       /* for @bytes, and for the uncompressed archive */

	uint64_t bytes;		  /* result: an estimate of the disk space */
	struct gn_sha256 diff_id; /* result: the hash of the uncompressed archive */
};

/* Unpack u->archive in a child process that is root of a container. Return: 0, -EDQUOT if the layer exceeds
 * the limit, or another -Exxx. After a failure, the caller removes the top layer. */
int gn_layer_unpack(struct gn_layer_job *u, struct gn_err *err);

#endif
