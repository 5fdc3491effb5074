/* SPDX-License-Identifier: MIT */
#include "live/shaper/user/crossings.h"

/* A table of a distribution has no value beyond this many standard deviations. */
enum { DEVIATIONS_MAX = 4 };

bool gn_depends_on_order(const struct gn_shape *s)
{
	return s->rate_bps || s->trace || (s->keep_order && s->jitter) || gn_shape_has_slots(s);
}

static gn_dur least_delay(gn_dur delay, gn_dur jitter, const struct gn_distribution *table)
{
	return delay - GN_MIN(delay, table ? DEVIATIONS_MAX * jitter : jitter);
}

gn_dur gn_admission_delay(const struct gn_links *l, uint32_t direction, const struct gn_shape *s)
{
	if (!gn_depends_on_order(s) || s->reorder_ppm || !gn_is_modelled_at_receiver(l->t, direction))
		return 0;
	gn_dur least = least_delay(s->delay, s->jitter, s->distribution);

	for (size_t i = 0; i < l->rules.n; i++) {
		const struct gn_pair_shape *pair = &l->rules.all[i].shape;

		if (l->rules.all[i].sets_delay &&
		    !gn_is_end_host(l->t->nodes[gn_sender_of(l->t, direction ^ 1)].kind))
			return 0;
		if (l->rules.all[i].sets_delay)
			least = GN_MIN(least, least_delay(pair->delay, pair->jitter, pair->distribution));
	}
	/* A capture learns of a frame on its admission, and should not lag by a long delay. */
	return l->taps.first ? GN_MIN(least, l->transit_bound) : least;
}

void gn_forwarder_export(struct gn_forwarder *fw, uint32_t machine, struct gn_frame *f,
			 enum gn_frame_stage stage, gn_time t)
{
	f->stage = stage;
	fw->tunnels[machine].sent++;
	fw->export(fw, machine, f, t);
}

void gn_forwarder_announce_port(struct gn_forwarder *fw, uint32_t link, gn_time t)
{
	const struct gn_placement *p = fw->links->t->placement;
	const uint8_t learned = gn_user_switches_has_learned(&fw->links->switches, link);
	struct gn_frame *f = gn_frame_new(&(struct virtio_net_hdr){ .flags = 0 }, &learned, 1, NULL);

	if (!f)
		return;
	f->direction = 2 * link;
	for (uint32_t m = 0; m < p->n_machines; m++)
		if (m != p->here)
			gn_forwarder_export(fw, m, f, GN_PORT_STATE, t);
	free(f);
}

void gn_forwarder_count_late(struct gn_forwarder *fw, struct gn_frame *f, gn_dur lateness)
{
	if (!f->origin)
		return;
	struct gn_tunnel_counters *c = &fw->tunnels[f->origin - 1];

	c->late++;
	c->lateness_max = GN_MAX(c->lateness_max, lateness);
	f->origin = 0;
}

/* Return whether the node that receives a frame will pass it back to the shaper, which then recognizes the
 * frame and shortens the next delay; see worker.c. */
static bool returns_to_shaper(const struct gn_links *l, const struct gn_frame *f)
{
	const uint32_t id = gn_sender_of(l->t, f->direction ^ 1);
	const struct gn_node *node = &l->t->nodes[id];
	struct gn_address_key source, destination;

	if (node->kind == GN_HOST || !gn_frame_addresses(f, &source, &destination))
		return false;
	const uint32_t receiver = gn_address_map_get(&l->nodes, destination);

	if (!gn_bridges(node->kind) && (receiver == GN_NONE || receiver == id))
		return false;
	for (uint32_t i = 0; i < node->n_ports; i++) {
		const struct gn_port *port = &l->t->ports[node->first_port + i];

		if (l->diversions->since[2 * port->link + port->end] == GN_BYPASSED)
			return false;
	}
	return true;
}

void gn_forwarder_judge_late(struct gn_forwarder *fw, struct gn_frame *f, gn_time due)
{
	if (!returns_to_shaper(fw->links, f))
		gn_forwarder_count_late(fw, f, f->received - due);
}
