/* SPDX-License-Identifier: MIT */
#include "sim/network.h"

#include <linux/if_ether.h>

#include "sim/capture.h"

/* Index of the simulator's netem random stream; the links of a live network use the other indices. */
#define RANDOM_INDEX UINT64_MAX
#define LOST	     1

enum {
	IP_HEADERS = GN_SIM_ETHERNET_BYTES + GN_SIM_IP_BYTES, /* bytes of a frame before the IP payload */
	VLAN_TAG_BYTES = 4,
	ICMP_ERROR_MAX = 576, /* RFC 1812, section 4.3.2.3 */
};

/* One direction of a link. Most directions only delay, lose and duplicate packets, which needs no
 * per-packet state. The others have a full netem model. */
struct direction {
	gn_dur delay;
	uint32_t jitter, loss_ppm, duplicate_ppm;
	uint32_t to; /* node at the far end */
	struct gn_link_model *netem;
};

/* An access network (a switch with `shared: true`): the two queues that the links of its hosts share. */
struct access {
	uint32_t node;
	struct gn_link_model up, down; /* up: toward the switch */
	bool stale;		       /* the queue limits must be recomputed */
};

struct gn_sim_network {
	const struct gn_topology *t;
	struct gn_rand random;
	struct gn_sim_network_counts counts;
	struct direction *directions; /* [2 * link + direction] */
	struct access *accesses;      /* sorted by node */
	uint32_t n_accesses;
	/* Per link, the number of up/down transitions; odd while the link is down. NULL if the topology
	 * injects no faults, so that packets can advance to the next queue in one step. */
	uint16_t *changes;
	/* The schedule may set a link down or change a rate; otherwise, TCP packets ignore @changes. */
	bool stops_trains;
	struct gn_topology routed; /* a shallow copy of @t for @ways; see gn_ethernet.direct_nodes */
	struct gn_paths ways;
	struct gn_sim_capture *capture; /* NULL without packet capture */
	uint32_t captured;		/* see gn_sim_network_captured() */
	bool has_small_mtu;		/* the largest datagram does not fit every link */
	bool has_other_mtu;		/* some link does not have the default MTU */
	struct gn_sim_ip ip;		/* see gn_sim_network_ip() */
	struct gn_sim_fragments fragments;
	struct gn_pair_effect pair; /* see gn_sim_network_pair() */
};

/* State of one gn_sim_network_move() call. */
struct move {
	struct gn_sim_network *network;
	gn_time now;
	gn_sim_hop_callback *land;
	void *host;
	struct gn_sim_train *train; /* the TCP packets that are being moved; NULL for a datagram */
	unsigned copies;
	struct gn_err *err;
};

/* ---- crossing a link ---- */

static const struct direction *direction_from(const struct gn_sim_network *n, uint32_t link, uint32_t from)
{
	return &n->directions[2 * (size_t)link + (n->t->links[link].node[0] != from)];
}

/* Return true if the link from the switch @at to @other shares its rate with other links. */
static bool is_shared(const struct gn_sim_network *n, uint32_t at, uint32_t other)
{
	return n->n_accesses && n->t->nodes[at].shared && !gn_bridges(n->t->nodes[other].kind);
}

void gn_sim_network_pair(struct gn_sim_network *n, struct gn_pair_effect effect)
{
	n->pair = effect;
}

/* An ICMP error about a datagram does not belong to the datagram's pair of hosts. */
static bool is_icmp(const struct gn_sim_network *n)
{
	return n->has_small_mtu && n->ip.mtu;
}

/* Like netem's tabledist(), including the kernel's modulo bias. */
static gn_dur draw_delay(struct gn_sim_network *n, const struct direction *d, const struct gn_sim_flight *f)
{
	if (n->pair.delay && !is_icmp(n))
		return d->to == f->to ? gn_pair_delay(n->pair.delay, &n->random) : 0;
	if (!d->jitter)
		return d->delay;
	return d->delay - d->jitter + (gn_rand_next(&n->random) >> 32) % (2 * (uint64_t)d->jitter);
}

static int travel(struct move *m, struct gn_sim_flight f, gn_time t);

/* Send the duplicate, which netem queues first. It may be lost, but is not duplicated again on this link. */
static int send_copy(struct move *m, const struct gn_sim_flight *f, const struct direction *d, gn_time t)
{
	struct gn_sim_network *n = m->network;

	n->counts.duplicated++;
	if (gn_rand_chance(&n->random, d->loss_ppm)) {
		n->counts.lost++;
		return 0;
	}
	return travel(m, *f, t + draw_delay(n, d, f));
}

static int cross_plain(struct move *m, const struct direction *d, struct gn_sim_flight *f, gn_time *t)
{
	struct gn_sim_network *n = m->network;
	const bool twice = gn_rand_chance(&n->random, d->duplicate_ppm),
		   lost = gn_rand_chance(&n->random, d->loss_ppm);
	int r = 0;

	if (lost && !twice) {
		n->counts.lost++;
		return LOST;
	}
	f->at = d->to;
	if (twice && !lost)
		r = send_copy(m, f, d, *t);
	*t += draw_delay(n, d, f);
	return r;
}

/*
 * Flip one bit of the frame. The next node rejects an error in the destination MAC address, the EtherType
 * or the IPv4 header; the destination rejects one in the UDP datagram. The source MAC address is never
 * checked. Return: 0, or LOST if the next node rejects the frame.
 */
static int corrupt(struct gn_sim_network *n, struct gn_sim_flight *f)
{
	enum { SENDER = 6, TYPE = 12, UDP = 34 }; /* offsets in the frame */
	const uint64_t byte = gn_rand_below(&n->random, f->size);

	if (byte >= SENDER && byte < TYPE)
		return 0;
	f->corrupt = true;
	return byte < UDP ? LOST : 0;
}

/* Pass a packet through a netem queue. Return: 0 with *@t set to the arrival time, or LOST if CoDel
 * drops the packet or the next node rejects it. */
static int enqueue(struct move *m, struct gn_link_model *e, struct gn_sim_flight *f, gn_time *t)
{
	struct gn_sim_network *n = m->network;
	const int r = gn_link_model_corrupts(e, &n->random) ? corrupt(n, f) : 0;
	const int verdict =
		n->pair.delay && !is_icmp(n)
			? gn_pair_enqueue(e, &n->random, f->size, *t, n->pair.delay, f->at == f->to, t)
			: gn_link_model_enqueue(e, &n->random, f->size, *t, t);

	if (verdict == GN_LINK_CONGESTED) {
		n->counts.queue_drops++;
		return LOST;
	}
	if (r)
		n->counts.corrupted++;
	return r;
}

static int queue_copy(struct move *m, struct gn_link_model *e, struct gn_sim_flight f, gn_time t)
{
	struct gn_sim_network *n = m->network;

	n->counts.duplicated++;
	if (gn_link_model_loses(e, &n->random)) {
		n->counts.lost++;
		return 0;
	}
	const int r = enqueue(m, e, &f, &t);

	return r ? GN_MIN(r, 0) : travel(m, f, t);
}

/* The kernel's netem_enqueue(). */
static int cross_netem(struct move *m, const struct direction *d, struct gn_sim_flight *f, gn_time *t)
{
	struct gn_sim_network *n = m->network;
	struct gn_link_model *e = d->netem;
	const bool twice = gn_link_model_duplicates(e, &n->random), lost = gn_link_model_loses(e, &n->random);
	int r = 0;

	if (lost && !twice) {
		n->counts.lost++;
		return LOST;
	}
	if (gn_link_model_is_full(e, *t)) {
		n->counts.queue_drops++;
		return LOST;
	}
	f->at = d->to;
	if (twice && !lost)
		r = queue_copy(m, e, *f, *t);
	return r ? r : enqueue(m, e, f, t);
}

/* Cross @link, without capturing; the packet reaches the far end at *@t. Return: 0, LOST or -Exxx. */
static int cross_uncaptured(struct move *m, uint32_t link, struct gn_sim_flight *f, gn_time *t)
{
	struct gn_sim_network *n = m->network;
	const struct direction *d = direction_from(n, link, f->at);

	if (n->changes) {
		if (n->changes[link] & 1) {
			n->counts.down_drops++;
			return LOST;
		}
		f->link = link;
		f->changes = n->changes[link];
		if (n->pair.loss_ppm && d->to == f->to && !is_icmp(n) &&
		    gn_rand_chance(&n->random, n->pair.loss_ppm)) {
			n->counts.lost++;
			return LOST;
		}
	}
	f->access = is_shared(n, d->to, f->at) ? GN_SIM_BEFORE_ACCESS : GN_SIM_NO_ACCESS;
	return d->netem ? cross_netem(m, d, f, t) : cross_plain(m, d, f, t);
}

static int cross_link(struct move *m, uint32_t link, struct gn_sim_flight *f, gn_time *t)
{
	struct gn_sim_network *n = m->network;

	if (!n->capture || m->train)
		return cross_uncaptured(m, link, f, t);
	const uint32_t direction = 2 * link + (n->t->links[link].node[0] != f->at);
	const uint32_t number = n->captured =
		gn_sim_capture_sent(n->capture, direction, f, gn_sim_network_ip(n), *t);
	int r = cross_uncaptured(m, link, f, t);

	if (!r)
		gn_sim_capture_arrives(n->capture, number, *t);
	n->captured = number; /* duplicates may have crossed further links in the meantime */
	return r;
}

/* ---- access networks ---- */

static struct access *access_of(const struct gn_sim_network *n, uint32_t node)
{
	return &n->accesses[GN_BISECT(i, 0, n->n_accesses - 1, n->accesses[i].node < node)];
}

/* Pass through the shared queue of an access network. Toward the switch, the link's delay comes before
 * this queue; away from the switch, it comes after. */
static int cross_access(struct move *m, struct gn_link_model *e, struct gn_sim_flight *f, gn_time *t)
{
	if (gn_link_model_is_full(e, *t)) {
		m->network->counts.queue_drops++;
		return LOST;
	}
	f->access = f->access == GN_SIM_BEFORE_ACCESS ? GN_SIM_NO_ACCESS : GN_SIM_BEHIND_ACCESS;
	return enqueue(m, e, f, t);
}

/* ---- fragmentation ---- */

static uint32_t mtu_of(const struct gn_sim_network *n, uint32_t link)
{
	return n->t->links[link].mtu ? n->t->links[link].mtu : ETH_DATA_LEN;
}

typedef int packet_handler(struct move *m, struct gn_sim_flight f, gn_time t);

/* Split the packet @f into fragments that fit @mtu, like the kernel's ip_do_fragment(), and pass each to
 * @handle. A packet that fits stays whole. */
static int fragment(struct move *m, struct gn_sim_flight f, gn_time t, uint32_t mtu, packet_handler *handle)
{
	struct gn_sim_network *n = m->network;
	const struct gn_sim_ip whole = n->ip;
	const uint32_t size = f.size - IP_HEADERS, room = mtu - GN_SIM_IP_BYTES;
	int r = 0;

	for (uint32_t done = 0, part; !r && done < size; done += part) {
		part = size - done <= room ? size - done : room / 8 * 8;
		f.size = (uint16_t)(IP_HEADERS + part);
		n->ip.offset = (uint16_t)(whole.offset + done);
		r = handle(m, f, t);
	}
	n->ip = whole;
	return r;
}

/* Return the link on which the node @from sends a packet to @to, or GN_NONE. */
static uint32_t first_link(struct gn_sim_network *n, uint32_t from, uint32_t to)
{
	struct gn_sim_flight f = gn_sim_flight(from, to, 0);

	return gn_paths_next_link(&n->ways, from, to, &f.next, &f.ttl);
}

/* Pass a datagram at its sender to @handle, in fragments if it exceeds the path MTU. */
static int send_datagram(struct move *m, const struct gn_sim_flight *f, packet_handler *handle)
{
	struct gn_sim_network *n = m->network;
	const uint32_t link = first_link(n, f->at, f->to);
	uint32_t mtu = link == GN_NONE ? ETH_DATA_LEN : mtu_of(n, link);

	gn_sim_fragments_send(&n->fragments, &n->ip, m->now, &mtu);
	return fragment(m, *f, m->now, mtu, handle);
}

/* Send "fragmentation needed" (RFC 1191) from the router that dropped @dropped to the datagram's sender.
 * The error quotes as much of the datagram as fits. */
static int report_mtu(struct move *m, const struct gn_sim_flight *dropped, gn_time t, uint32_t mtu)
{
	struct gn_sim_network *n = m->network;
	const struct gn_sim_ip datagram = n->ip;
	struct gn_sim_flight icmp =
		gn_sim_flight(dropped->at, datagram.source, dropped->size - GN_SIM_ETHERNET_BYTES);
	const uint32_t link = first_link(n, icmp.at, icmp.to);

	if (link == GN_NONE)
		return 0;
	const uint32_t largest = GN_SIM_ETHERNET_BYTES + GN_MIN(mtu_of(n, link), (uint32_t)ICMP_ERROR_MAX);

	icmp.size = (uint16_t)GN_MIN((uint32_t)icmp.size, largest);
	icmp.target = GN_SIM_NO_PORT;
	n->ip.router = dropped->at;
	n->ip.mtu = (uint16_t)mtu;
	const int r = travel(m, icmp, t);

	n->ip = datagram;
	return r;
}

/* Return true if the packet cannot leave on @link. Bridges allow for a VLAN tag (is_skb_forwardable()). */
static bool is_too_big(const struct gn_sim_network *n, const struct gn_sim_flight *f, uint32_t link)
{
	const uint32_t tag = gn_bridges(n->t->nodes[f->at].kind) ? VLAN_TAG_BYTES : 0;

	return f->access != GN_SIM_BEFORE_ACCESS && f->size > GN_SIM_ETHERNET_BYTES + tag + mtu_of(n, link);
}

/* Fragment or drop a packet that is too big for @link. An ICMP error that does not fit is dropped. */
static int handle_too_big(struct move *m, const struct gn_sim_flight *f, gn_time t, uint32_t link)
{
	struct gn_sim_network *n = m->network;
	const bool silent = gn_bridges(n->t->nodes[f->at].kind) || n->ip.mtu || m->train;

	if (!silent && n->ip.may_fragment)
		return fragment(m, *f, t, mtu_of(n, link), travel);
	n->counts.mtu_drops++;
	return silent ? 0 : report_mtu(m, f, t, mtu_of(n, link));
}

struct gn_sim_ip *gn_sim_network_ip(struct gn_sim_network *n)
{
	return n->has_small_mtu ? &n->ip : NULL;
}

bool gn_sim_network_receive(struct gn_sim_network *n, const struct gn_sim_flight *f, gn_time now)
{
	return gn_sim_fragments_receive(&n->fragments, &n->ip, f->size - IP_HEADERS, now);
}

/* ---- trains ---- */

/* A train takes at most this fraction of a queue's limit, so that its burst alone causes no drops. */
#define TRAINS_PER_QUEUE 8

/* The next step of a train: over a link, or through the shared queue of an access network. */
struct stage {
	struct gn_sim_flight before, after;
	struct gn_link_model *queue; /* NULL on a link without state */
	gn_dur delay;
	uint32_t loss_ppm;
	gn_dur skipped, added; /* the delay of a pair of hosts replaces that of the links */
};

static bool has_pair_jitter(const struct gn_sim_network *n)
{
	return n->pair.delay && n->pair.delay->jitter;
}

static int travel_part(struct move *m, struct gn_sim_flight f, struct gn_sim_train part, gn_time t)
{
	*m->train = part;
	f.size = part.count > 1 ? part.size : part.last_size;
	return travel(m, f, t);
}

/* Let each packet of the train continue alone from where it is. */
static int scatter(struct move *m, const struct gn_sim_flight *f, gn_time t)
{
	const struct gn_sim_train whole = *m->train;
	int r = 0;

	for (uint32_t i = 0; !r && i < whole.count; i++)
		r = travel_part(m, *f, gn_sim_train_part(&whole, i, 1), t + gn_sim_train_offset(&whole, i));
	return r;
}

/* Pass @part, whose first packet arrives at @arrives, through a stage that its whole train enters at @t. */
static int pass_stage(struct move *m, const struct stage *s, struct gn_sim_train part, gn_dur gap, gn_time t,
		      gn_time arrives)
{
	const gn_dur last_gap = s->queue && gap && part.last_size != part.size
					? gn_link_model_frame_time(s->queue, part.last_size)
					: gap;
	const gn_dur busy = (part.count - 1u) * gap + last_gap;
	const gn_time start = s->queue ? gn_link_model_enqueue_train(s->queue, part.count, gap, busy, t) : 0;
	const gn_time first = GN_MAX(start, arrives + s->delay) + (part.count > 1 ? gap : last_gap);
	const gn_time last = GN_MAX(start + busy, arrives + part.spread + s->delay + last_gap);

	part.spread = last - GN_MIN(first, last);
	return travel_part(m, s->after, part, last - part.spread - s->skipped + s->added);
}

/* Return the length of the equal parts into which a link splits @train, if each packet takes @gap. */
static uint32_t part_length(const struct stage *s, const struct gn_sim_train *train, gn_dur gap)
{
	uint32_t most = gap * train->count > train->longest ? (uint32_t)(train->longest / gap) : train->count;

	if (s->queue && s->queue->shape.limit)
		most = GN_MIN(most, s->queue->shape.limit / TRAINS_PER_QUEUE);
	if (most >= train->count)
		return train->count;
	const uint32_t parts = most ? (train->count + most - 1) / most : train->count;

	return (train->count + parts - 1) / parts;
}

/* Return how many of the next @most packets precede the first one that is lost. */
static uint32_t count_survivors(struct gn_sim_network *n, const struct stage *s, uint32_t most)
{
	if (!s->loss_ppm && (!s->queue || s->queue->shape.loss_model == GN_LOSS_RANDOM))
		return most;
	for (uint32_t i = 0; i < most; i++) {
		if (s->queue ? gn_link_model_loses(s->queue, &n->random)
			     : gn_rand_chance(&n->random, s->loss_ppm))
			return i;
	}
	return most;
}

static int cross_stage(struct move *m, const struct stage *s, gn_time t)
{
	const struct gn_sim_train whole = *m->train;
	const gn_dur gap = s->queue ? gn_link_model_frame_time(s->queue, whole.size) : 0;
	const uint32_t length = part_length(s, &whole, gap);
	int r = 0;

	if (s->queue && gn_link_model_room(s->queue, t) < whole.count)
		return scatter(m, &s->before, t);
	for (uint32_t i = 0; !r && i < whole.count;) {
		const uint32_t most = GN_MIN(length, whole.count - i),
			       n = count_survivors(m->network, s, most);

		if (n)
			r = pass_stage(m, s, gn_sim_train_part(&whole, i, n), gap, t,
				       t + gn_sim_train_offset(&whole, i));
		m->network->counts.lost += n < most;
		i += n + (n < most);
	}
	return r;
}

/* Move a train from @f through the shared queue @access, or else over @link. @advanced is @f after routing.
 */
static int cross_train(struct move *m, const struct gn_sim_flight *f, const struct gn_sim_flight *advanced,
		       struct gn_link_model *access, uint32_t link, gn_time t)
{
	const struct gn_sim_network *n = m->network;
	const struct direction *d = direction_from(n, link, f->at);
	struct stage s = { .before = *f, .after = access ? *f : *advanced, .queue = access };

	if (has_pair_jitter(n) || (n->pair.loss_ppm && d->to == f->to) ||
	    (n->has_other_mtu && is_too_big(n, f, link)))
		return scatter(m, f, t);
	if (access) {
		s.after.access = f->access == GN_SIM_BEFORE_ACCESS ? GN_SIM_NO_ACCESS : GN_SIM_BEHIND_ACCESS;
		return cross_stage(m, &s, t);
	}
	if (d->jitter || d->duplicate_ppm || (d->netem && !gn_link_model_keeps_trains(d->netem)) ||
	    (n->changes && n->changes[link] & 1))
		return scatter(m, f, t);
	if (n->changes) {
		s.after.link = link;
		s.after.changes = n->changes[link];
	}
	s.after.at = d->to;
	s.after.access = is_shared(n, d->to, f->at) ? GN_SIM_BEFORE_ACCESS : GN_SIM_NO_ACCESS;
	s.queue = d->netem;
	s.delay = d->delay;
	s.loss_ppm = d->loss_ppm;
	s.skipped = n->pair.delay ? d->delay : 0;
	s.added = n->pair.delay && d->to == f->to ? n->pair.delay->delay : 0;
	return cross_stage(m, &s, t);
}

/* Note whether a single TCP packet can overtake others on @link. Return: false if it exceeds the MTU. */
static bool admit_segment(struct move *m, const struct gn_sim_flight *f, uint32_t link)
{
	const struct gn_sim_network *n = m->network;
	const struct direction *d = direction_from(n, link, f->at);

	m->train->may_overtake |=
		d->jitter || has_pair_jitter(n) || (d->netem && d->netem->shape.reorder_ppm);
	return !n->has_other_mtu || !is_too_big(n, f, link);
}

int gn_sim_network_move_train(struct gn_sim_network *n, const struct gn_sim_flight *f,
			      struct gn_sim_train *train, gn_time now, gn_sim_hop_callback *land, void *host,
			      struct gn_err *err)
{
	struct move m = { .network = n, .now = now, .land = land, .host = host, .train = train, .err = err };
	const uint16_t icmp_mtu = n->ip.mtu; /* of a datagram that the caller may still be handling */

	n->ip.mtu = 0;
	const int r = travel_part(&m, *f, *train, now);

	n->ip.mtu = icmp_mtu;
	return r;
}

uint32_t gn_sim_network_tcp_mtu(struct gn_sim_network *n, uint32_t from, uint32_t to)
{
	struct gn_sim_flight f = gn_sim_flight(from, to, 0);
	uint32_t mtu = n->has_other_mtu ? UINT16_MAX - GN_SIM_ETHERNET_BYTES : ETH_DATA_LEN;

	while (n->has_other_mtu && f.at != to) {
		const uint32_t link = gn_paths_next_link(&n->ways, f.at, to, &f.next, &f.ttl);

		if (link == GN_NONE)
			break;
		if (!gn_bridges(n->t->nodes[f.at].kind) || gn_other_end(n->t, link, f.at) == to)
			mtu = GN_MIN(mtu, mtu_of(n, link));
		f.at = gn_other_end(n->t, link, f.at);
	}
	return mtu;
}

void gn_sim_network_prefetch(const struct gn_sim_network *n, struct gn_sim_turn *turns, size_t n_turns)
{
	for (struct gn_sim_turn *u = turns; u < turns + n_turns; u++) {
		const struct gn_node *host = &n->t->nodes[u->host];
		const struct gn_port *port = host->n_ports ? &n->t->ports[host->first_port] : NULL;

		if (!port)
			continue;
		u->queue = n->directions[2 * port->link + (u->sends ? port->end : !port->end)].netem;
		__builtin_prefetch(&n->t->links[port->link]);
		if (host->n_routes)
			__builtin_prefetch(&n->t->routes[host->first_route]);
	}
	for (const struct gn_sim_turn *u = turns; u < turns + n_turns; u++) {
		for (size_t at = 0; u->queue && at < offsetof(struct gn_link_model, trace_at); at += 64)
			__builtin_prefetch((const char *)u->queue + at);
	}
	for (const struct gn_sim_turn *u = turns; u < turns + n_turns; u++) {
		if (u->queue && u->queue->trains.ring)
			__builtin_prefetch(&u->queue->trains.ring[u->queue->trains.first]);
		if (u->queue)
			__builtin_prefetch(u->queue->departures);
	}
}

/* ---- the whole path ---- */

static int hand_over(struct move *m, const struct gn_sim_flight *f, gn_time when)
{
	if (f->at == f->to && f->corrupt) {
		m->network->counts.corrupted++;
		return 0;
	}
	if (++m->copies > GN_SIM_COPIES_MAX)
		return gn_fail(m->err, -EOVERFLOW,
			       "links with `duplicate` created more than %d copies of one "
			       "datagram to %s; lower the duplication probability",
			       GN_SIM_COPIES_MAX, m->network->t->nodes[f->to].name);
	m->land(m->host, f, when);
	return 0;
}

/* Return the current queue limit of a direction. Only a direction with a netem model can differ from the
 * topology file. */
static uint32_t limit_of(const struct gn_sim_network *n, uint32_t direction)
{
	const struct gn_link_model *e = n->directions[direction].netem;

	return e ? e->shape.limit : n->t->links[direction / 2].shape[direction % 2].limit;
}

/* Set the limit of each shared queue to the largest current limit among the attached links. */
static void update_limits(const struct gn_sim_network *n, struct access *a)
{
	const struct gn_node *node = &n->t->nodes[a->node];

	a->up.shape.limit = a->down.shape.limit = 0;
	a->stale = false;
	for (uint32_t k = 0; k < node->n_ports; k++) {
		const struct gn_port *port = &n->t->ports[node->first_port + k];
		const uint32_t in = 2 * port->link + !port->end, out = in ^ 1;

		if (!is_shared(n, a->node, n->directions[out].to))
			continue;
		a->up.shape.limit = GN_MAX(a->up.shape.limit, limit_of(n, in));
		a->down.shape.limit = GN_MAX(a->down.shape.limit, limit_of(n, out));
	}
}

static struct access *current_access(const struct gn_sim_network *n, uint32_t node)
{
	struct access *a = access_of(n, node);

	if (a->stale)
		update_limits(n, a);
	return a;
}

/* Return the shared queue that the packet must pass next, or NULL. A direction without a rate has no
 * queue. */
static struct gn_link_model *next_shared_queue(const struct gn_sim_network *n, struct gn_sim_flight *f,
					       uint32_t link)
{
	if (f->access == GN_SIM_BEFORE_ACCESS) {
		struct gn_link_model *up = &current_access(n, f->at)->up;

		if (up->shape.rate_bps)
			return up;
		f->access = GN_SIM_NO_ACCESS;
	}
	if (f->access != GN_SIM_NO_ACCESS || !is_shared(n, f->at, gn_other_end(n->t, link, f->at)))
		return NULL;
	struct gn_link_model *down = &current_access(n, f->at)->down;

	return down->shape.rate_bps ? down : NULL;
}

/* Return true if the firewall of the packet's current node drops it. */
static bool is_blocked(const struct gn_sim_network *n, const struct gn_sim_flight *f)
{
	const struct gn_setup *s = &n->t->ethernet->setups[f->at];

	for (uint32_t i = 0; f->target != GN_SIM_NO_PORT && i < s->n_drops; i++) {
		if (s->drops[i].number == n->t->gossip.port &&
		    (f->target == GN_SIM_TCP_PORT ? s->drops[i].tcp : s->drops[i].udp))
			return true;
	}
	return false;
}

/* Advance a packet that is at its current node at time @t. Stop at a queue that the packet reaches in the
 * future, because all earlier packets must enter it first; the engine resumes the packet then. */
static int travel(struct move *m, struct gn_sim_flight f, gn_time t)
{
	struct gn_sim_network *n = m->network;
	const bool is_stepwise = m->train ? n->stops_trains : n->changes != NULL;

	while (f.at != f.to) {
		if (n->t->ethernet && f.ttl < GN_TTL && is_blocked(n, &f))
			return 0;
		struct gn_sim_flight advanced = f;
		const uint32_t link =
			gn_paths_next_link(&n->ways, advanced.at, advanced.to, &advanced.next, &advanced.ttl);

		if (link == GN_NONE) {
			n->counts.unreachable++;
			return 0;
		}
		struct gn_link_model *access = n->n_accesses ? next_shared_queue(n, &f, link) : NULL;

		if (t > m->now && (is_stepwise || access || direction_from(n, link, f.at)->netem))
			break;
		if (m->train && m->train->count > 1)
			return cross_train(m, &f, &advanced, access, link, t);
		if (m->train ? !admit_segment(m, &f, link) : n->has_small_mtu && is_too_big(n, &f, link))
			return handle_too_big(m, &f, t, link);
		const int r = access ? cross_access(m, access, &f, &t) : cross_link(m, link, &advanced, &t);

		if (r)
			return r == LOST ? 0 : r;
		if (!access)
			f = advanced;
	}
	return f.at == f.to && n->t->ethernet && is_blocked(n, &f) ? 0 : hand_over(m, &f, t);
}

bool gn_sim_network_arrives(struct gn_sim_network *n, const struct gn_sim_flight *f)
{
	if (!n->changes || f->link == GN_NONE || n->changes[f->link] == f->changes)
		return true;
	n->counts.down_drops++;
	return false;
}

bool gn_sim_network_train_arrives(struct gn_sim_network *n, const struct gn_sim_flight *f,
				  const struct gn_sim_train *train)
{
	if (gn_sim_network_arrives(n, f))
		return true;
	n->counts.down_drops += train->count - 1u;
	return false;
}

int gn_sim_network_move(struct gn_sim_network *n, const struct gn_sim_flight *f, gn_time now,
			gn_sim_hop_callback *land, void *host, struct gn_err *err)
{
	struct move m = { .network = n, .now = now, .land = land, .host = host, .err = err };

	if (n->has_small_mtu && f->at == n->ip.source)
		return send_datagram(&m, f, travel);
	return travel(&m, *f, now);
}

void gn_sim_network_capture(struct gn_sim_network *n, struct gn_sim_capture *c)
{
	n->capture = c;
}

static int capture_stopped(struct move *m, struct gn_sim_flight f, gn_time t)
{
	struct gn_sim_network *n = m->network;
	const uint32_t link = gn_paths_next_link(&n->ways, f.at, f.to, &f.next, &f.ttl);

	if (link != GN_NONE)
		gn_sim_capture_sent(n->capture, 2 * link + (n->t->links[link].node[0] != f.at), &f,
				    gn_sim_network_ip(n), t);
	return 0;
}

void gn_sim_network_stop(struct gn_sim_network *n, const struct gn_sim_flight *f, gn_time now)
{
	struct move m = { .network = n, .now = now };

	if (n->capture && n->has_small_mtu)
		send_datagram(&m, f, capture_stopped);
	else if (n->capture)
		capture_stopped(&m, *f, now);
}

uint32_t gn_sim_network_captured(const struct gn_sim_network *n)
{
	return n->captured;
}

const struct gn_sim_network_counts *gn_sim_network_counts(const struct gn_sim_network *n)
{
	return &n->counts;
}

/* ---- setup ---- */

/* Return true if the link parameters need no state about earlier packets. */
static bool is_plain(const struct gn_shape *s)
{
	return !s->distribution && !s->correlation_ppm && !s->keep_order && s->loss_model == GN_LOSS_RANDOM &&
	       !s->loss_correlation_ppm && !s->duplicate_correlation_ppm && !s->corrupt_ppm &&
	       !s->reorder_ppm && !gn_shape_has_bottleneck(s) && !gn_shape_has_slots(s) && !s->limit_given;
}

/* @always: use a netem model from the start, because the schedule changes this direction's parameters
 * later. */
static void shape_direction(struct gn_sim_network *n, struct direction *d, const struct gn_shape *s,
			    bool always)
{
	if (!d->netem && (always || !is_plain(s)))
		d->netem = gn_alloc(1, sizeof(*d->netem));
	if (d->netem)
		gn_link_model_set(d->netem, s, &n->random);
	d->delay = s->delay;
	d->jitter = (uint32_t)s->jitter;
	d->loss_ppm = s->loss_ppm;
	d->duplicate_ppm = s->duplicate_ppm;
}

/* Apply the rate, which all links of an access network share. The limit is computed lazily, because many
 * links may change at once. */
static void shape_access(struct gn_sim_network *n, struct access *a, struct gn_link_model *e,
			 const struct gn_shape *s)
{
	const struct gn_shape shared = {
		.rate_bps = s->rate_bps,
		.packet_overhead = s->packet_overhead,
		.cell_size = s->cell_size,
		.cell_overhead = s->cell_overhead,
	};

	gn_link_model_set(e, &shared, &n->random);
	a->stale = true;
}

static void set_shape(struct gn_sim_network *n, uint32_t direction, const struct gn_shape *s, bool always)
{
	struct direction *d = &n->directions[direction];
	const uint32_t from = n->t->links[direction / 2].node[direction % 2];
	const bool up = is_shared(n, d->to, from), down = is_shared(n, from, d->to);
	struct gn_shape own = *s;

	if (up || down) {
		struct access *a = access_of(n, up ? d->to : from);

		shape_access(n, a, up ? &a->up : &a->down, s);
		own.keep_order |= own.rate_bps > 0; /* a rate prevents reordering */
		own.rate_bps = 0;
	}
	shape_direction(n, d, &own, always);
}

bool gn_sim_network_shape(struct gn_sim_network *n, uint32_t direction, const struct gn_shape *s, gn_time now)
{
	const struct direction *d = &n->directions[direction];
	const uint32_t from = n->directions[direction ^ 1].to;
	struct gn_link_model *e = is_shared(n, d->to, from)   ? &access_of(n, d->to)->up
				  : is_shared(n, from, d->to) ? &access_of(n, from)->down
							      : d->netem;
	const bool moved = e && gn_link_model_retime(e, s, now);

	set_shape(n, direction, s, true);
	return moved;
}

/* Return the queue that a packet has entered last, or NULL. */
static const struct gn_link_model *queue_of(const struct gn_sim_network *n, const struct gn_sim_flight *f)
{
	if (f->access == GN_SIM_BEHIND_ACCESS)
		return &access_of(n, f->at)->down;
	if (f->link == GN_NONE)
		return NULL;
	const uint32_t from = gn_other_end(n->t, f->link, f->at);

	return f->access == GN_SIM_NO_ACCESS && is_shared(n, f->at, from)
		       ? &access_of(n, f->at)->up
		       : direction_from(n, f->link, from)->netem;
}

gn_time gn_sim_network_retime(const struct gn_sim_network *n, const struct gn_sim_flight *f,
			      struct gn_pair_effect pair, gn_time t, gn_time now)
{
	const struct gn_link_model *e = queue_of(n, f);

	return e && e->moved.old_bps ? gn_pair_retime(e, pair.delay, f->at == f->to, t, now) : t;
}

void gn_sim_network_end_retiming(struct gn_sim_network *n)
{
	for (uint32_t i = 0; i < 2 * n->t->n_links; i++)
		if (n->directions[i].netem)
			n->directions[i].netem->moved.old_bps = 0;
	for (uint32_t i = 0; i < n->n_accesses; i++)
		n->accesses[i].up.moved.old_bps = n->accesses[i].down.moved.old_bps = 0;
}

void gn_sim_network_down(struct gn_sim_network *n, uint32_t link, bool down)
{
	n->changes[link] = (uint16_t)(n->changes[link] + ((n->changes[link] & 1) != down));
}

static int make_directions(struct gn_sim_network *n)
{
	const struct gn_topology *t = n->t;

	n->directions = calloc(2 * (size_t)t->n_links + 1, sizeof(*n->directions));
	if (!n->directions)
		return -ENOMEM;
	for (uint32_t i = 0; i < 2 * t->n_links; i++) {
		n->directions[i].to = t->links[i / 2].node[!(i % 2)];
		n->has_small_mtu |= mtu_of(n, i / 2) < GN_SIM_IP_BYTES + GN_SIM_UDP_BYTES + GN_DATAGRAM_MAX;
		n->has_other_mtu |= mtu_of(n, i / 2) != ETH_DATA_LEN;
		set_shape(n, i, &t->links[i / 2].shape[i % 2], false);
	}
	for (uint32_t a = 0; a < t->n_actions; a++) {
		const struct gn_action *action = &t->actions[a];

		n->stops_trains |= action->what == GN_ACTION_DOWN || action->what == GN_ACTION_POWER_OFF ||
				   action->fields & (GN_SHAPE_RATE | GN_SHAPE_TRACE);
		for (uint32_t i = 0; action->what == GN_ACTION_SET && i < action->n_targets; i++)
			set_shape(n, action->targets[i],
				  &t->links[action->targets[i] / 2].shape[action->targets[i] % 2], true);
	}
	return 0;
}

static void make_accesses(struct gn_sim_network *n)
{
	const struct gn_topology *t = n->t;

	for (uint32_t v = 0; v < t->n_nodes; v++)
		n->n_accesses += t->nodes[v].shared;
	n->accesses = gn_alloc(n->n_accesses, sizeof(*n->accesses));
	for (uint32_t v = 0, i = 0; v < t->n_nodes; v++) {
		if (t->nodes[v].shared)
			n->accesses[i++].node = v;
	}
}

int gn_sim_network_new(const struct gn_topology *t, struct gn_sim_network **ret, struct gn_err *err)
{
	struct gn_sim_network *n = gn_alloc(1, sizeof(*n));

	n->t = t;
	n->routed = *t;
	if (t->ethernet)
		n->routed.nodes = t->ethernet->direct_nodes;
	gn_rand_init(&n->random, t->seed, GN_RAND_NETEM, RANDOM_INDEX);
	n->changes = t->n_actions ? calloc(t->n_links + 1, sizeof(*n->changes)) : NULL;
	make_accesses(n);
	gn_paths_init(&n->ways, &n->routed);
	if ((t->n_actions && !n->changes) || make_directions(n)) {
		gn_sim_network_free(n);
		return gn_fail(err, -ENOMEM, "out of memory for the simulated network");
	}
	*ret = n;
	return 0;
}

static void free_directions(struct gn_sim_network *n)
{
	for (uint32_t i = 0; n->directions && i < 2 * n->t->n_links; i++) {
		if (n->directions[i].netem)
			gn_link_model_done(n->directions[i].netem);
		free(n->directions[i].netem);
	}
	free(n->directions);
}

struct gn_sim_network *gn_sim_network_free(struct gn_sim_network *n)
{
	if (!n)
		return NULL;
	gn_paths_done(&n->ways);
	gn_sim_fragments_done(&n->fragments);
	for (uint32_t i = 0; i < n->n_accesses; i++) {
		gn_link_model_done(&n->accesses[i].up);
		gn_link_model_done(&n->accesses[i].down);
	}
	free_directions(n);
	free(n->accesses);
	free(n->changes);
	free(n);
	return NULL;
}
