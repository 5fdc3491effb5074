/* SPDX-License-Identifier: MIT */
/*
 * Gives each agent its part of a run: places the nodes by the resources that the agents report, and serves
 * the job, that placement and the images.
 *
 * An agent sends GN_MESSAGE_HELLO, and then requests one item after another, so it receives only what it
 * lacks. It may send its warnings as GN_MESSAGE_LOG and an error as GN_MESSAGE_FAILURE, both as a u32 and a
 * string. When it has everything, it sends GN_MESSAGE_JOB. When all agents have, the coordinator answers with
 * the same message, and the connection passes to the code of the live run.
 */
#pragma once

#include "remote/agent/fleet.h"
#include "topo/topology.h"
#include "util/buffer.h"

/* Serialize @t as a worker's job (remote/job/job.h) with the sources of bind mounts and the paths @with,
 * and warn about writes that stay on the agents' machines. The caller releases @ret. */
int gn_agent_job_pack(const struct gn_topology *t, gn_strv with, bool trust, struct gn_buffer *ret,
		      struct gn_err *err);

/* Unpack @job below @root, which then stands for "/", and load its topology. The caller frees *@ret even
 * after a failure. */
int gn_agent_job_load(const struct gn_buffer *job, const char *root, bool trust, struct gn_topology **ret,
		      struct gn_err *err);

/* GN_MESSAGE_HELLO */
struct gn_agent_hello {
	uint64_t memory; /* available bytes */
	uint32_t cores, tunnel_port;
};

/*
 * A request has the type GN_MESSAGE_FILES for the job, GN_MESSAGE_PLACEMENT, or
 * GN_MESSAGE_IMAGES. The item follows in messages of the same type, of which the last is empty.
 */
struct gn_delivery_request {
	uint32_t node;	/* whose image is meant */
	uint32_t layer; /* or GN_NONE for the image's offer; see struct gn_image_sender */
};

/* The placement as it is delivered. gn_placement.machine_of follows the machines. */
struct gn_delivered_placement {
	struct gn_aead_key tunnel_key;
	uint32_t n_machines, here;
	struct gn_delivered_machine {
		char name[256];
		struct gn_agent_hello hello;
		struct sockaddr_in6 tunnel;
	} machines[];
};

struct gn_delivery_options {
	struct gn_topology *topology; /* receives its placement */
	const struct gn_buffer *job;
	const struct gn_engine *engine;
	const struct gn_fleet *fleet;
	struct gn_dispatcher *agents;
	const struct gn_cancel_check *cancel;
};

/* Place the nodes, and serve the agents until they begin the run. Call gn_live_run() next, without
 * dispatching in between. Return: 0, -EINTR if @o->cancel ended the wait, or another negative errno. */
int gn_deliver(const struct gn_delivery_options *o, struct gn_err *err);
