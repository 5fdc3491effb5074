/* SPDX-License-Identifier: MIT */
/*
 * The wire: the network namespace that joins the two ends of each link for the userspace shaper, so that both
 * frames and the state of the carrier pass between them.
 *
 * Each link consists of two veth pairs, one from each of its nodes to the wire. A frame of the link direction
 * d arrives at the interface gn_wire_ifindex(d) and leaves through gn_wire_ifindex(d ^ 1). In between is
 * either the shaper or a bypass: a tc filter that redirects the frames within the kernel. Removing the bypass
 * diverts a direction to the shaper, so that any link can be shaped, cut or captured during a run.
 */
#pragma once

#include "live/netlink/request.h"
#include "topo/topology.h"
#include "util/loop.h"

/* The indexes are above those of all links and bridges, and below GN_SHARED_INDEX. */
static inline uint32_t gn_wire_ifindex(uint32_t link_end)
{
	return (UINT32_C(1) << 29) + link_end;
}

/* Return whether the node at @link_end (2 * link + end) is on this machine. The wire has only those ends. */
static inline bool gn_end_is_local(const struct gn_topology *t, uint32_t link_end)
{
	return gn_is_local(t, t->links[link_end / 2].node[link_end % 2]);
}

struct gn_wire {
	const struct gn_topology *t; /* borrowed, like @loop */
	int netns, socket;
	struct gn_nl_batch batch;
	bool *has_id; /* by node, and last for the switches: whether the namespace has an ID in the wire */
	struct gn_event_loop *loop;
	struct gn_descriptor changes; /* notifications about the interfaces */
	/* For the links to other machines: by link end, whether the node's interface is known to be down; and
	 * an optional callback for when a local node changes that. */
	bool *end_is_down;
	void (*on_end_changed)(void *context, uint32_t link_end, bool up);
	void *context;
};

/* Create the namespace, without changing that of the caller. Call gn_wire_close() even after a failure. */
int gn_wire_open(struct gn_wire *w, const struct gn_topology *t, struct gn_err *err);
void gn_wire_close(struct gn_wire *w);

bool gn_wire_can_bypass(struct gn_wire *w);

/* Create the veth pair from the wire to @outer, which is the interface at the end @link_end (2 * link + end)
 * and stays down. With @bypassed, prepare the inner interface for gn_wire_queue_bypass(). */
void gn_wire_queue_end(struct gn_wire *w, uint32_t link_end, const struct gn_veth_end *outer, bool bypassed);

/* Add or remove the bypass of a link direction. Like the previous function, this one only queues requests in
 * w->batch. */
void gn_wire_queue_bypass(struct gn_wire *w, uint32_t direction, bool add);

/* Return whether a node has deleted its interface at @link_end, and with it the inner interface. */
bool gn_wire_is_deleted(const struct gn_wire *w, uint32_t link_end);

/* Make each end of @link lose its carrier while the other end is down or deleted. */
void gn_wire_pass_carrier(struct gn_wire *w, uint32_t link);

/* Note that the interface at either end of a link to another machine is now down or up, and pass that on to
 * the local end. */
void gn_wire_note_end(struct gn_wire *w, uint32_t link_end, bool up);

/* Call gn_wire_pass_carrier() from @loop whenever the carrier of a link changes. */
int gn_wire_watch(struct gn_wire *w, struct gn_event_loop *loop, struct gn_err *err);
