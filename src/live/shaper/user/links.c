/* SPDX-License-Identifier: MIT */
#include "live/shaper/user/links.h"

#include <string.h>

#include "live/shaper/user/senders.h"
#include "topo/ethernet.h"
#include "topo/machines/protocol_clock.h"

/* ---- frames that cross machines ---- */

/* A table of a distribution has no value beyond this many standard deviations. */
enum { DEVIATIONS_MAX = 4 };

/* Return whether a frame's departure time depends on the frames that entered the queue before it. */
static bool depends_on_order(const struct gn_shape *s)
{
	return s->rate_bps || s->trace || (s->keep_order && s->jitter) || gn_shape_has_slots(s);
}

static gn_dur least_delay(gn_dur delay, gn_dur jitter, const struct gn_distribution *table)
{
	return delay - GN_MIN(delay, table ? DEVIATIONS_MAX * jitter : jitter);
}

/* Return for how long the admission of frames to a link direction with the shaping @s can be put off, so that
 * frames from other machines take their places in the order of their times. */
static gn_dur admission_delay(const struct gn_links *l, uint32_t direction, const struct gn_shape *s)
{
	if (!depends_on_order(s) || s->reorder_ppm || !gn_is_modelled_at_receiver(l->t, direction))
		return 0;
	gn_dur least = least_delay(s->delay, s->jitter, s->distribution);

	for (size_t i = 0; i < l->rules.n; i++) {
		const struct gn_pair_shape *pair = &l->rules.all[i].shape;

		if (!gn_pair_rule_replaces_delay(&l->rules.all[i]))
			continue;
		if (!gn_is_end_host(l->t->nodes[gn_sender_of(l->t, direction ^ 1)].kind))
			return 0;
		least = GN_MIN(least, least_delay(pair->delay, pair->jitter, pair->distribution));
	}
	/* A capture learns of a frame on its admission, and should not lag by a long delay. */
	return l->taps.first ? GN_MIN(least, l->transit_bound) : least;
}

/* Send a copy of @f to @machine, where it continues in @stage at the time @t. */
static void forwarder_export(struct gn_forwarder *fw, uint32_t machine, struct gn_frame *f,
			     enum gn_frame_stage stage, gn_time t)
{
	f->stage = stage;
	fw->tunnels[machine].sent++;
	fw->export(fw, machine, f, t);
}

/* Tell the other machines whether a local switch has learned the host of @link. */
static void forwarder_announce_port(struct gn_forwarder *fw, uint32_t link, gn_time t)
{
	const struct gn_placement *p = fw->links->t->placement;
	const uint8_t learned = gn_user_switches_has_learned(&fw->links->switches, link);
	struct gn_frame *f = gn_frame_new(&(struct virtio_net_hdr){ .flags = 0 }, &learned, 1, NULL);

	if (!f)
		return;
	f->direction = 2 * link;
	for (uint32_t m = 0; m < p->n_machines; m++)
		if (m != p->here)
			forwarder_export(fw, m, f, GN_PORT_STATE, t);
	free(f);
}

static void forwarder_count_late(struct gn_forwarder *fw, struct gn_frame *f, gn_dur lateness)
{
	if (!f->origin)
		return;
	struct gn_tunnel_counters *c = &fw->tunnels[f->origin - 1];

	c->late++;
	c->lateness_max = GN_MAX(c->lateness_max, lateness);
	f->origin = 0;
}

/* Return whether the node that receives a frame will pass it back to the shaper, which then recognizes the
 * frame and shortens the next delay; see forwarding.c. */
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

/* Count a frame that reached this machine after the time @due of its delivery, unless the next link can make
 * up for that. */
static void forwarder_judge_late(struct gn_forwarder *fw, struct gn_frame *f, gn_time due)
{
	if (!returns_to_shaper(fw->links, f))
		forwarder_count_late(fw, f, f->received - due);
}

/* What a netem qdisc is in the kernel: the queue of a link direction, or of a switch's shared rate. */
struct gn_link_queue {
	pthread_mutex_t lock;
	struct gn_link_model model;
	struct gn_rand random;
	gn_time latest;	   /* the latest arrival; the model's time must not decrease */
	gn_dur behind;	   /* what to subtract from the model's times for the frame that is being admitted */
	gn_time last_sent; /* see keep_sending_order() */
	struct gn_qdisc_counters counters;
	/* For a link direction: the queue of the shared rate before or after it, or NULL. */
	struct gn_link_queue *before, *after;
};

static struct gn_link_queue *queue_of(const struct gn_links *l, const struct gn_frame *f)
{
	struct gn_link_queue *link = &l->queues[f->direction];

	return f->stage == GN_BEFORE_LINK ? link->before : f->stage == GN_AFTER_LINK ? link->after : link;
}

/* ---- the nodes that a frame is from and for; the rules are those of live/shaper/cut.c ---- */

/* Find the sender and the receiver of a frame; either may be GN_NONE. A host that owns the interface at the
 * sending or receiving end of the link takes precedence over the frame's source or destination address. */
static void find_ends(const struct gn_links *l, const struct gn_frame *f, bool arriving, uint32_t ret[2])
{
	const uint32_t end = f->direction ^ arriving;
	const struct gn_address_key here = { .interface = gn_link_ifindex(end / 2, (int)(end % 2)) };
	struct gn_address_key addresses[2];

	ret[0] = ret[1] = GN_NONE;
	if (!gn_frame_addresses(f, &addresses[0], &addresses[1]))
		return;
	ret[arriving] = gn_address_map_get(&l->nodes, here);
	if (ret[arriving] == GN_NONE)
		ret[arriving] = gn_address_map_get(&l->nodes, addresses[arriving]);
	ret[!arriving] = gn_address_map_get(&l->nodes, addresses[!arriving]);
}

/* Find the first sender and the receiver of a frame. Return whether the frame's link ends at the receiver. A
 * broadcast has a receiver only on such a link. */
static bool find_hosts(const struct gn_links *l, const struct gn_frame *f, uint32_t ret[2])
{
	const uint32_t next = gn_sender_of(l->t, f->direction ^ 1);

	find_ends(l, f, true, ret);
	if (f->history.sender)
		ret[0] = f->history.sender - 1;
	if (ret[1] == GN_NONE && gn_is_end_host(l->t->nodes[next].kind))
		ret[1] = next;
	return ret[1] == next;
}

static bool meets_pair_rules(const struct gn_links *l, const struct gn_frame *f)
{
	return l->rules.n && f->stage != GN_BEFORE_LINK && f->stage != GN_AFTER_LINK;
}

/* Return the delay and loss of a frame's pair of hosts. @ret_is_last receives the result of find_hosts(). */
static struct gn_pair_effect find_pair(const struct gn_links *l, const struct gn_frame *f, bool *ret_is_last)
{
	uint32_t ends[2];

	*ret_is_last = false;
	if (!meets_pair_rules(l, f))
		return (struct gn_pair_effect){ .delay = NULL };
	*ret_is_last = find_hosts(l, f, ends);
	return gn_pair_rules_find(&l->rules, ends[0], ends[1]);
}

static bool names_link(const struct gn_topology *t, const struct gn_pair_rule *r, uint32_t direction)
{
	const char *label = t->links[direction / 2].label;

	return r->on_links &&
	       gn_pair_rule_applies(r, gn_sender_of(t, direction), gn_sender_of(t, direction ^ 1)) &&
	       (!r->label || (label && !strcmp(label, r->label)));
}

static bool loses(struct gn_links *l, const struct gn_pair_effect *effect, struct gn_rand *random)
{
	if (!gn_rand_chance(random, effect->loss_ppm))
		return false;
	l->rule_drops[effect->loss_counter]++;
	return true;
}

/* Return false if the settings of a frame's pair of hosts lose it, which happens on its last link. */
static bool apply_pair_rules(struct gn_links *l, const struct gn_frame *f, struct gn_rand *random)
{
	struct gn_pair_effect effect = { .delay = NULL };
	uint32_t ends[2];

	if (!meets_pair_rules(l, f) || !find_hosts(l, f, ends))
		return true;
	for (const struct gn_pair_rule *r = l->rules.all; r < l->rules.all + l->rules.n; r++) {
		if (!r->port && gn_pair_rule_applies(r, ends[0], ends[1])) {
			gn_pair_effect_add(&effect, r);
			l->rule_hits[r->counter]++;
		}
	}
	return !loses(l, &effect, random);
}

/* Draw f->port_delay for a frame that enters a queue. Return false if the settings of its port lose it. */
static bool apply_port_rules(struct gn_links *l, struct gn_frame *f, struct gn_rand *random)
{
	const uint32_t ports =
		l->has_port_rules && f->stage == GN_ON_LINK ? gn_frame_ports(f, &l->fragments) : 0;

	f->port_delay = 0;
	if (!ports)
		return true;
	struct gn_pair_effect effects[2] = { { .delay = NULL } }; /* of its hosts, and of its link */
	uint32_t ends[2];
	const bool is_last = find_hosts(l, f, ends);

	for (const struct gn_pair_rule *r = l->rules.all; r < l->rules.all + l->rules.n; r++) {
		if (!r->port || (r->port != ports >> 16 && r->port != (uint16_t)ports))
			continue;
		if (r->on_links ? names_link(l->t, r, f->direction)
				: is_last && gn_pair_rule_applies(r, ends[0], ends[1])) {
			gn_pair_effect_add(&effects[r->on_links], r);
			l->rule_hits[r->counter]++;
		}
	}
	for (int i = 0; i < 2; i++)
		f->port_delay += effects[i].delay ? gn_pair_delay(effects[i].delay, random) : 0;
	return !loses(l, &effects[0], random) && !loses(l, &effects[1], random);
}

static bool may_forward(const struct gn_topology *t, uint32_t node)
{
	return gn_bridges(t->nodes[node].kind) || t->ethernet->setups[node].forwards;
}

/* Take a frame's sender from its link or its address, unless it is known. GN_NONE + 1 is 0. */
static void find_sender(const struct gn_links *l, struct gn_frame *f)
{
	uint32_t ends[2];

	if (f->history.sender)
		return;
	find_ends(l, f, false, ends);
	f->history.sender = ends[0] + 1;
}

/* ---- queues ---- */

/* Decide whether the loss model drops a frame. Like netem, count a frame that ECN saves as a drop. */
static bool is_lost(struct gn_link_queue *q, struct gn_frame *f)
{
	if (!gn_link_model_loses(&q->model, &q->random))
		return false;
	if (!q->model.shape.ecn || !gn_frame_is_ecn_capable(f))
		return true;
	gn_frame_mark_congestion(f);
	q->counters.dropped++;
	return false;
}

static void drop(struct gn_link_queue *q, struct gn_frame *f)
{
	q->counters.dropped++;
	free(f);
}

/* Return the link direction into which a switch is expected to forward a frame, or GN_NONE. */
static uint32_t predict_next(const struct gn_links *l, struct gn_frame *f, gn_time t)
{
	return l->queues[f->direction].after ? GN_NONE : gn_user_switches_predict(&l->switches, f, t);
}

/* Send a frame ahead to @machine. Its headers stay, to be counted and captured when it leaves the link. */
static int export_early(struct gn_forwarder *fw, uint32_t machine, struct gn_frame *f, gn_time due)
{
	struct gn_frame *headers = gn_frame_copy_headers(f);

	if (!headers || gn_departures_add(f->numbered ? &fw->waiting : &fw->exported, headers, due)) {
		free(headers);
		return -ENOMEM;
	}
	headers->stage = GN_EXPORTED;
	forwarder_export(fw, machine, f, GN_ARRIVING, due);
	free(f);
	return 0;
}

/* Let a frame wait for its departure, on the machine that handles it next. Return: 0 or -ENOMEM. */
static int schedule(struct gn_forwarder *fw, const struct gn_link_queue *q, struct gn_frame *f, gn_time due)
{
	const struct gn_topology *t = fw->links->t;

	if (f->stage != GN_ON_LINK)
		return gn_departures_add(&fw->waiting, f, due);
	const uint32_t next = predict_next(fw->links, f, q->latest);

	if (t->placement) {
		const uint32_t machine = next == GN_NONE ? gn_receiving_machine(t, f->direction)
							 : gn_modelling_machine(t, next);

		if (machine != t->placement->here)
			return export_early(fw, machine, f, due);
	}
	return gn_departures_add(next == GN_NONE ? &fw->waiting : &fw->passing, f, due);
}

/* Schedule the departure of a frame that was not lost, unless the queue is full or congested. */
static void admit(struct gn_forwarder *fw, struct gn_link_queue *q, struct gn_frame *f)
{
	bool is_last;
	struct gn_pair_effect pair = find_pair(fw->links, f, &is_last);
	struct gn_pair_shape rest;
	gn_time due;

	/* Before NAT had revealed its receiver, the frame got the delays of its links. */
	if (pair.delay && f->history.delay_us) {
		rest = *pair.delay;
		rest.delay -=
			GN_MIN(f->history.delay_us * GN_USEC, rest.delay - GN_MIN(rest.delay, rest.jitter));
		pair.delay = &rest;
	} else if (!pair.delay && fw->links->senders) {
		f->history.delay_us += (uint32_t)(q->model.shape.delay / GN_USEC);
	}
	if (gn_link_model_corrupts(&q->model, &q->random))
		gn_frame_corrupt(f, gn_rand_next(&q->random));
	if (gn_link_model_is_full(&q->model, q->latest)) {
		drop(q, f);
		return;
	}
	q->model.ecn_capable = q->model.shape.ecn && gn_frame_is_ecn_capable(f);
	const int r = pair.delay ? gn_pair_enqueue(&q->model, &q->random, f->size, q->latest, pair.delay,
						   is_last, &due)
				 : gn_link_model_enqueue(&q->model, &q->random, f->size, q->latest, &due);

	if (r == GN_LINK_MARKED)
		gn_frame_mark_congestion(f);
	if (r == GN_LINK_CONGESTED) {
		drop(q, f);
	} else if (schedule(fw, q, f, due - q->behind + f->port_delay)) {
		fw->missed++;
		free(f);
	} else {
		q->counters.queued++;
	}
}

static void admit_copy(struct gn_forwarder *fw, struct gn_link_queue *q, const struct gn_frame *f)
{
	struct gn_frame *copy = gn_frame_copy(f);

	if (!copy)
		fw->missed++;
	else if (is_lost(q, copy))
		drop(q, copy);
	else
		admit(fw, q, copy);
}

/* Return false after dropping a frame that the settings of its hosts or of its port lose. */
static bool passes_rules(struct gn_links *l, struct gn_link_queue *q, struct gn_frame *f)
{
	if (apply_pair_rules(l, f, &q->random) && apply_port_rules(l, f, &q->random))
		return true;
	q->counters.pair_dropped++;
	free(f);
	return false;
}

/* Handle a frame that enters a queue at the time @t, after a frame with a later time. Return: by how much its
 * departure can be moved forward. */
static gn_dur catch_up(struct gn_forwarder *fw, const struct gn_link_queue *q, struct gn_frame *f, gn_time t)
{
	if (!depends_on_order(&q->model.shape))
		return q->latest - t;
	if (f->received > t + admission_delay(fw->links, f->direction, &q->model.shape))
		forwarder_count_late(fw, f, q->latest - t);
	return 0;
}

/* The kernel's netem_enqueue(). A frame that is both duplicated and lost is sent once. */
static void enqueue(struct gn_forwarder *fw, struct gn_frame *f, enum gn_frame_stage stage, gn_time t)
{
	f->stage = stage;
	struct gn_link_queue *q = queue_of(fw->links, f);

	pthread_mutex_lock(&q->lock);
	if (!passes_rules(fw->links, q, f)) {
		pthread_mutex_unlock(&q->lock);
		return;
	}
	q->behind = t < q->latest && fw->links->t->placement ? catch_up(fw, q, f, t) : 0;
	q->latest = GN_MAX(q->latest, t);
	const bool twice = gn_link_model_duplicates(&q->model, &q->random), lost = is_lost(q, f);

	if (twice && !lost)
		admit_copy(fw, q, f);
	if (lost && !twice)
		drop(q, f);
	else
		admit(fw, q, f);
	pthread_mutex_unlock(&q->lock);
}

/* Like enqueue(), for a frame that the hidden switch sends to a host. */
static void enqueue_on_path(struct gn_forwarder *fw, struct gn_frame *f, gn_time t)
{
	struct gn_link_queue *q = &fw->links->queues[f->direction];
	gn_dur delays[2];

	f->stage = GN_ON_LINK;
	pthread_mutex_lock(&q->lock);
	if (!passes_rules(fw->links, q, f)) {
		pthread_mutex_unlock(&q->lock);
		return;
	}
	unsigned copies = gn_user_paths_draw(&fw->links->paths, f, &q->random, delays);

	if (!copies)
		drop(q, f);
	while (copies--) {
		struct gn_frame *copy = copies ? gn_frame_copy(f) : f;

		if (copy && !gn_departures_add(&fw->waiting, copy, t + delays[copies] + copy->port_delay)) {
			q->counters.queued++;
		} else {
			fw->missed++;
			free(copy);
		}
	}
	pthread_mutex_unlock(&q->lock);
}

/* ---- cuts ---- */

static bool crosses_partition(const struct gn_links *l, const struct gn_frame *f, bool arriving)
{
	uint32_t ends[2];

	if (!l->partitioned)
		return false;
	find_ends(l, f, arriving, ends);
	if (ends[1] == GN_NONE)
		return false;
	return (ends[0] != GN_NONE && gn_is_blocked(&l->cuts.reach, ends[0], ends[1])) ||
	       (f->history.sender && gn_is_blocked(&l->cuts.reach, f->history.sender - 1, ends[1]));
}

static bool met_link_down(const struct gn_links *l, const struct gn_frame *f)
{
	return f->changes % 2 || f->changes != l->changes[f->direction / 2];
}

/* Return the value of f->changes for a frame that entered its link in the past, maybe on another machine. */
static uint32_t changes_on_entry(const struct gn_links *l, const struct gn_frame *f)
{
	return l->changes[f->direction / 2] | (f->entered < l->changed[f->direction / 2]);
}

/* Drop a frame if its link is down or went down under it, or if a partition or cut blocks it. */
static bool is_cut(struct gn_links *l, struct gn_frame *f, bool arriving)
{
	if (met_link_down(l, f))
		l->down_drops++;
	else if (crosses_partition(l, f, arriving))
		l->partition_drops++;
	else
		return false;
	free(f);
	return true;
}

/* ---- the path of a frame ---- */

static void enter(struct gn_forwarder *fw, struct gn_frame *f, gn_time t);

/* Pass a frame to the machine of the node at the end of its link. Return: false if that node is local. */
static bool exports_on_arrival(struct gn_forwarder *fw, struct gn_frame *f, gn_time t)
{
	const struct gn_topology *topology = fw->links->t;

	if (gn_is_local(topology, gn_sender_of(topology, f->direction ^ 1)))
		return false;
	forwarder_export(fw, gn_receiving_machine(topology, f->direction), f, GN_ARRIVING, t);
	free(f);
	return true;
}

static void deliver(struct gn_forwarder *fw, struct gn_frame *f, gn_time t)
{
	uint32_t changed;
	const uint32_t next = gn_user_switches_forward(&fw->links->switches, f, t, &changed);

	if (changed != GN_NONE && fw->links->t->placement)
		forwarder_announce_port(fw, changed, t);
	if (f->stage == GN_ON_LINK)
		gn_user_taps_arrived(&fw->links->taps, f, next == GN_NONE ? GN_MAX(fw->now, t) : t);
	if (next != GN_NONE) {
		f->direction = next;
		enter(fw, f, t);
	} else if (!exports_on_arrival(fw, f, t)) {
		if (f->received > t)
			forwarder_judge_late(fw, f, t);
		if (fw->links->senders &&
		    may_forward(fw->links->t, gn_sender_of(fw->links->t, f->direction ^ 1)))
			gn_senders_remember(fw->links->senders, f);
		fw->transmit(fw, f, t);
	}
}

static void arrive(struct gn_forwarder *fw, struct gn_frame *f, gn_time t)
{
	f->stage = GN_ON_LINK;
	if (is_cut(fw->links, f, true))
		return;
	if (!fw->links->queues[f->direction].after) {
		deliver(fw, f, t);
		return;
	}
	gn_user_taps_arrived(&fw->links->taps, f, t);
	if (!exports_on_arrival(fw, f, t))
		enqueue(fw, f, GN_AFTER_LINK, t);
}

static void cross(struct gn_forwarder *fw, struct gn_frame *f, gn_time t)
{
	if (fw->links->paths.shapes && f->direction % 2)
		enqueue_on_path(fw, f, t);
	else if (fw->links->queues[f->direction].counters.present)
		enqueue(fw, f, GN_ON_LINK, t);
	else
		arrive(fw, f, t);
}

/* Let a frame enter a link that this machine models. */
static void enter_here(struct gn_forwarder *fw, struct gn_frame *f, gn_time t)
{
	struct gn_links *l = fw->links;

	gn_user_taps_sent(&l->taps, f, t);
	f->changes = l->t->placement ? changes_on_entry(l, f) : l->changes[f->direction / 2];
	if (is_cut(l, f, false))
		return;
	if (l->queues[f->direction].before)
		enqueue(fw, f, GN_BEFORE_LINK, t);
	else
		cross(fw, f, t);
}

static void enter(struct gn_forwarder *fw, struct gn_frame *f, gn_time t)
{
	const struct gn_links *l = fw->links;

	f->entered = t;
	if (!l->t->placement) {
		enter_here(fw, f, t);
		return;
	}
	const uint32_t machine = gn_modelling_machine(l->t, f->direction);

	if (machine != l->t->placement->here) {
		forwarder_export(fw, machine, f, GN_ENTERING, t);
		free(f);
		return;
	}
	const gn_dur delay = admission_delay(l, f->direction, &l->queues[f->direction].model.shape);

	if (!delay || gn_departures_add(&fw->held, f, t + delay))
		enter_here(fw, f, t);
}

/* The times of a node's frames may decrease a little, which a local queue evens out. Between machines the
 * times alone carry the order. Only one thread reads each link direction, so no lock is needed. */
static gn_time keep_sending_order(struct gn_forwarder *fw, struct gn_frame *f, gn_time sent)
{
	struct gn_link_queue *q = &fw->links->queues[f->direction];

	if (fw->links->paths.shapes && f->direction % 2)
		return sent;
	if (sent < q->last_sent)
		forwarder_count_late(fw, f, q->last_sent - sent);
	return q->last_sent = GN_MAX(q->last_sent, sent);
}

void gn_forwarder_enter(struct gn_forwarder *fw, struct gn_frame *f, gn_time sent)
{
	const struct gn_topology *t = fw->links->t;
	const struct gn_node *sender = &t->nodes[gn_sender_of(t, f->direction)];

	if (fw->links->senders && may_forward(t, gn_sender_of(t, f->direction)))
		gn_senders_recall(fw->links->senders, f);
	if (fw->links->senders)
		find_sender(fw->links, f);
	if (!gn_bridges(sender->kind))
		gn_frame_stamp(f, sender->ip, t->gossip.port,
			       sent + gn_protocol_clock_shift(t, fw->links->queues->model.origin));
	enter(fw, f, t->placement ? keep_sending_order(fw, f, sent) : sent);
}

void gn_forwarder_import(struct gn_forwarder *fw, struct gn_frame *f, gn_time t)
{
	struct gn_links *l = fw->links;
	struct gn_tunnel_counters *counters = &fw->tunnels[f->origin - 1];

	if (f->stage == GN_PORT_STATE) {
		counters->received++;
		gn_user_switches_set_learned(&l->switches, f->direction / 2, f->data[0]);
	} else if ((f->stage != GN_ARRIVING && f->stage != GN_ENTERING) || t > INT64_MAX / 2 ||
		   f->history.sender > l->t->n_nodes) {
		counters->forged++;
	} else {
		const bool passes = f->stage == GN_ENTERING || predict_next(l, f, t) != GN_NONE;

		counters->received++;
		if (!gn_departures_add(passes ? &fw->passing : &fw->waiting, f, t))
			return;
		fw->missed++;
	}
	free(f);
}

gn_time gn_forwarder_deadline(const struct gn_forwarder *fw, gn_dur min_delay)
{
	if (!fw->passing.n || fw->links->diversions->exposes_switches)
		return gn_forwarder_next(fw);
	const gn_time next = GN_MIN(gn_departures_next(&fw->waiting), gn_departures_next(&fw->held));

	return GN_MIN(next, gn_departures_next(&fw->passing) + min_delay);
}

/* Move on a frame that leaves its queue at the time @t. */
static void leave_queue(struct gn_forwarder *fw, struct gn_frame *f, gn_time t)
{
	struct gn_links *l = fw->links;
	struct gn_link_queue *q = queue_of(l, f);

	pthread_mutex_lock(&q->lock);
	q->counters.queued--;
	q->counters.sent++;
	pthread_mutex_unlock(&q->lock);
	if (f->stage == GN_BEFORE_LINK) {
		cross(fw, f, t);
	} else if (f->stage == GN_ON_LINK) {
		arrive(fw, f, t);
	} else if (f->stage == GN_AFTER_LINK) {
		deliver(fw, f, t);
	} else { /* The machine that has the frame counts a cut. */
		if (f->numbered && !met_link_down(l, f) && !crosses_partition(l, f, true))
			gn_user_taps_arrived(&l->taps, f, t);
		free(f);
	}
}

static void admit_next_held(struct gn_forwarder *fw)
{
	struct gn_frame *f = gn_departures_take(&fw->held);

	enter_here(fw, f, f->entered);
}

void gn_forwarder_depart(struct gn_forwarder *fw)
{
	const gn_time t = gn_forwarder_next(fw);

	if (t == gn_departures_next(&fw->held)) {
		admit_next_held(fw);
		return;
	}
	struct gn_frame *f =
		gn_departures_take(t == gn_departures_next(&fw->waiting) ? &fw->waiting : &fw->passing);

	if (f->stage == GN_ENTERING) {
		enter(fw, f, t);
	} else if (f->stage == GN_ARRIVING) {
		f->changes = changes_on_entry(fw->links, f);
		arrive(fw, f, t);
	} else {
		leave_queue(fw, f, t);
	}
}

void gn_forwarder_settle(struct gn_forwarder *fw, gn_time now)
{
	while (fw->exported.n && gn_departures_next(&fw->exported) <= now)
		leave_queue(fw, gn_departures_take(&fw->exported), now);
}

void gn_forwarder_admit_held(struct gn_forwarder *fw)
{
	while (fw->held.n)
		admit_next_held(fw);
}

/* ---- the state of the links ---- */

void gn_links_shape(struct gn_links *l, uint32_t queue, const struct gn_shape *shape, uint32_t changes)
{
	struct gn_link_queue *q = &l->queues[queue];

	gn_rand_init(&q->random, l->t->seed, GN_RAND_NETEM,
		     gn_rand_generation_index(gn_direction_stream(l->t, queue), changes));
	gn_link_model_set(&q->model, shape, &q->random);
	q->counters.present = true;
}

/* Frames from another machine arrive ahead of their departure, but without the state of their queue. A higher
 * rate can be applied to them all the same, because it moves none by more than its remaining time. */
bool gn_links_retime(struct gn_links *l, uint32_t queue, const struct gn_shape *shape, gn_time now)
{
	struct gn_link_model *e = &l->queues[queue].model;

	if (!l->t->placement || queue >= 2 * l->t->n_links ||
	    gn_modelling_machine(l->t, queue) == l->t->placement->here)
		return gn_link_model_retime(e, shape, now);
	const struct gn_retiming m = gn_link_retiming(&e->shape, shape, now);

	if (!m.old_bps || (m.new_bps && m.new_bps < m.old_bps))
		return false;
	e->moved = m;
	return true;
}

static void retime_all(const struct gn_links *l, struct gn_departures *all, gn_time now)
{
	for (size_t i = 0; i < all->n; i++) {
		struct gn_departure *d = &all->heap[i];
		const struct gn_link_model *e = &queue_of(l, d->frame)->model;
		bool is_last;

		if (!e->moved.old_bps || d->frame->stage == GN_ENTERING)
			continue;
		const struct gn_pair_effect pair = find_pair(l, d->frame, &is_last);
		const gn_dur added = d->frame->port_delay;

		d->due = gn_pair_retime(e, pair.delay, is_last, d->due - added, now) + added;
	}
	gn_departures_sort(all);
}

void gn_forwarder_retime(struct gn_forwarder *fw, gn_time now)
{
	retime_all(fw->links, &fw->waiting, now);
	retime_all(fw->links, &fw->passing, now);
	retime_all(fw->links, &fw->exported, now);
}

void gn_links_end_retiming(struct gn_links *l)
{
	for (uint32_t i = 0; i < gn_shapes_queues(l->t); i++)
		l->queues[i].model.moved = (struct gn_retiming){ .old_bps = 0 };
}

/* A frame waits for its pair's delay in the queue of its last link, so that link needs a queue. */
static bool needs_queue(const struct gn_links *l, uint32_t direction)
{
	for (size_t i = 0; l->has_port_rules && i < l->rules.n; i++)
		if (names_link(l->t, &l->rules.all[i], direction))
			return true;
	return gn_is_end_host(l->t->nodes[gn_sender_of(l->t, direction ^ 1)].kind);
}

void gn_links_set_pair_rules(struct gn_links *l, struct gn_pair_rules rules)
{
	free(l->rules.all);
	l->rules = rules;
	l->has_port_rules = false;
	for (size_t i = 0; i < rules.n; i++)
		l->has_port_rules |= rules.all[i].port != 0;
	for (uint32_t d = 0; d < 2 * l->t->n_links; d++)
		if (!l->queues[d].counters.present && needs_queue(l, d))
			gn_links_shape(l, d, &(struct gn_shape){ .delay = 0 }, 0);
}

void gn_links_set_down(struct gn_links *l, uint32_t link, bool down, gn_time now)
{
	if (l->changes[link] % 2 == down)
		return;
	l->changes[link]++;
	l->changed[link] = now;
}

void gn_links_set_origin(struct gn_links *l, gn_time origin)
{
	for (uint32_t i = 0; i < gn_shapes_queues(l->t); i++)
		l->queues[i].model.origin = origin;
}

struct gn_qdisc_counters gn_links_counters(const struct gn_links *l, uint32_t queue)
{
	return l->queues[queue].counters;
}

gn_dur gn_links_min_delay(const struct gn_links *l)
{
	gn_dur least = GN_NEVER;

	if (l->paths.shapes)
		return l->paths.min_delay;
	for (size_t i = 0; i < l->rules.n; i++)
		if (gn_pair_rule_replaces_delay(&l->rules.all[i]))
			return 0;
	for (uint32_t d = 0; d < 2 * l->t->n_links; d++) {
		const struct gn_shape *s = &l->queues[d].model.shape;
		const bool unbounded = s->reorder_ppm || s->distribution || s->jitter > s->delay;
		const bool is_near = gn_is_local(l->t, gn_sender_of(l->t, d)) ||
				     gn_is_local(l->t, gn_sender_of(l->t, d ^ 1));

		if (is_near && l->diversions->since[d] != GN_BYPASSED)
			least = GN_MIN(least, unbounded ? 0 : s->delay - s->jitter);
	}
	return least;
}

static int shape_queues(struct gn_links *l, const struct gn_shapes *shapes, struct gn_err *err)
{
	for (uint32_t i = 0; i < gn_shapes_queues(l->t); i++) {
		struct gn_link_queue *q = &l->queues[i];
		struct gn_shape shape;

		pthread_mutex_init(&q->lock, NULL);
		if (!gn_shapes_has_queue(shapes, i))
			continue;
		const int r = gn_shapes_of_queue(shapes, i, &shape, err);

		if (r)
			return r;
		gn_links_shape(l, i, &shape, 0);
	}
	for (uint32_t d = 0; d < 2 * l->t->n_links; d++) {
		const uint32_t shared = gn_shapes_shared_queue_at(l->t, d);

		if (shared != GN_NONE)
			*(shared % 2 == GN_TO_SWITCH ? &l->queues[d].after : &l->queues[d].before) =
				&l->queues[shared];
	}
	return 0;
}

int gn_links_init(struct gn_links *l, const struct gn_shapes *shapes, const struct gn_diversions *diversions,
		  struct gn_err *err)
{
	const struct gn_topology *t = shapes->t;

	*l = (struct gn_links){ .t = t,
				.diversions = diversions,
				.queues = gn_alloc(gn_shapes_queues(t), sizeof(*l->queues)),
				.changes = gn_alloc(t->n_links, sizeof(*l->changes)),
				.changed = gn_alloc(t->n_links, sizeof(*l->changed)),
				.taps.lock = PTHREAD_MUTEX_INITIALIZER };
	gn_reach_copy_init(&l->cuts, t->n_nodes);
	gn_user_switches_init(&l->switches, t, diversions);
	if (gn_has_nat(t)) {
		l->senders = gn_alloc(1, sizeof(*l->senders));
		pthread_mutex_init(&l->senders->lock, NULL);
	}
	gn_address_map_of_nodes(&l->nodes, t);
	return shape_queues(l, shapes, err);
}

void gn_links_done(struct gn_links *l)
{
	for (uint32_t i = 0; l->queues && i < gn_shapes_queues(l->t); i++)
		gn_link_model_done(&l->queues[i].model);
	free(l->queues);
	free(l->changes);
	free(l->changed);
	free(l->senders);
	free(l->rules.all);
	gn_reach_copy_done(&l->cuts);
	gn_address_map_done(&l->nodes);
	gn_user_switches_done(&l->switches);
	gn_user_paths_done(&l->paths);
}
