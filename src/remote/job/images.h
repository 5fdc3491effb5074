/* SPDX-License-Identifier: MIT */
/* Transfers the container images of a job from its submitter to its process. The job's header only describes
 * them: "images" has the offer (image/image.h) for each node, and "layers" the size of each layer's archive
 * by its digest. The job's process requests the layers that its cache lacks from its parent, which reads them
 * from the transport. */
#pragma once

#include "topo/topology.h"
#include "util/buffer.h"
#include "util/json_fields.h"
#include "util/loop.h"

/* Load the images of @t, and describe them in the job's header @head. @paths receives the path of each
 * layer's archive by its digest. */
int gn_job_offer_images(const struct gn_topology *t, json_t *head, json_t *paths, struct gn_err *err);

/* Read up to 1 MiB at the offset @at of the archive @path. The caller releases @ret. */
int gn_job_read_layer(const char *path, uint64_t at, struct gn_buffer *ret, struct gn_err *err);

struct gn_layer_source {
	/* Like gn_job_read_layer(), for the layer with the well-formed @digest. */
	int (*read)(void *context, const char *digest, uint64_t at, struct gn_buffer *ret,
		    struct gn_err *err);
	void *context;
};

/* In the job's process, load the images of @t through the packet socket @parent. Return: 0; -EBADMSG if the
 * job is at fault; another -Exxx. */
int gn_job_receive_images(const struct gn_topology *t, const json_t *head, int parent, struct gn_err *err);

/* Answer the requests on the socket @child until the job's process shuts it down. Return: 0; -ECANCELED; an
 * error of @source. */
int gn_job_serve_layers(const struct gn_layer_source *source, int child, const struct gn_cancel_check *cancel,
			struct gn_err *err);
