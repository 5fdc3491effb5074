/* SPDX-License-Identifier: MIT */
#include "live/shaper/user/forwarding.h"

#include <arpa/inet.h>
#include <string.h>
#include <sys/eventfd.h>
#include <sys/mman.h>

#include <linux/filter.h>
#include <linux/if_ether.h>

#include "live/shaper/user/wire.h"
#include "topo/ethernet.h"

#define INTERVAL (100 * GN_MSEC)

enum { STEP_BITS = 3, STEPS = 1 << STEP_BITS };

static uint32_t bucket_of(gn_dur d)
{
	const int shift = 63 - __builtin_clzll(d | STEPS) - STEP_BITS;

	return (uint32_t)shift * STEPS + (uint32_t)(d >> shift);
}

/* Return the largest duration in a bucket. */
static gn_dur top_of(uint32_t bucket)
{
	const uint32_t shift = GN_MAX(bucket / STEPS, 1u) - 1;

	return ((gn_dur)(bucket - shift * STEPS + 1) << shift) - 1;
}

void gn_load_add_lateness(struct gn_thread_load *l, gn_dur lateness)
{
	l->lateness[bucket_of(lateness)]++;
	l->lateness_max = GN_MAX(l->lateness_max, lateness);
}

/* End the current sampling interval if it is long enough. */
static void load_sample(struct gn_thread_load *l, gn_time now)
{
	if (now < l->began + INTERVAL)
		return;
	const gn_dur elapsed = now - l->began;

	if (l->began && l->slept < elapsed / 20)
		l->saturated += elapsed;
	l->peak_rate = GN_MAX(l->peak_rate, l->frames * GN_SEC / elapsed);
	l->began = now;
	l->slept = l->frames = 0;
}

static void load_merge(struct gn_thread_load *sum, const struct gn_thread_load *l)
{
	for (uint32_t i = 0; i < GN_LATENESS_BUCKETS; i++)
		sum->lateness[i] += l->lateness[i];
	sum->lateness_max = GN_MAX(sum->lateness_max, l->lateness_max);
	sum->saturated = GN_MAX(sum->saturated, l->saturated);
	sum->missed += l->missed;
	sum->peak_rate += l->peak_rate;
}

struct gn_shaper_load gn_load_summary(const struct gn_thread_load *l)
{
	struct gn_shaper_load s = { .missed = l->missed,
				    .lateness_max = l->lateness_max,
				    .saturated = l->saturated,
				    .peak_rate = l->peak_rate };
	uint64_t below = 0;

	for (uint32_t i = 0; i < GN_LATENESS_BUCKETS; i++)
		s.packets += l->lateness[i];
	for (uint32_t i = 0; below < s.packets - s.packets / 100; i++) {
		below += l->lateness[i];
		s.lateness_p99 = GN_MIN(top_of(i), s.lateness_max);
	}
	return s;
}

enum { RING_BYTES = 16 << 20, BLOCK_BYTES = 128 << 10, SLOTS_MIN = 1024 };
enum { SLOT_HEADERS = 128 }; /* the kernel's headers, the Ethernet header and two VLAN tags */

struct mtus {
	uint32_t least, most;
};

static void include_mtu(struct mtus *all, uint32_t mtu)
{
	if (mtu)
		*all = (struct mtus){ GN_MIN(all->least, mtu), GN_MAX(all->most, mtu) };
}

static struct mtus mtus_of(const struct gn_topology *t)
{
	struct mtus all = { ETH_DATA_LEN, ETH_DATA_LEN };

	for (uint32_t i = 0; i < t->n_links; i++)
		include_mtu(&all, t->links[i].mtu);
	for (uint32_t i = 0; t->ethernet && i < t->ethernet->n_interfaces; i++)
		include_mtu(&all, t->ethernet->interfaces[i].mtu);
	return all;
}

/* A veth does not check merged segments against its MTU, and Open vSwitch cannot read them at all. */
static uint32_t largest_merged_frame(const struct gn_topology *t)
{
	for (uint32_t v = 0; t->ethernet && v < t->n_nodes; v++)
		if (t->ethernet->setups[v].stp == GN_STP_RAPID)
			return 0;
	return ETH_HLEN + mtus_of(t).least;
}

static int set_option(const struct gn_packet_io *io, int option, int value)
{
	return setsockopt(io->fd, SOL_PACKET, option, &value, sizeof(value));
}

static int map_ring(struct gn_packet_io *io, uint32_t mtu)
{
	io->slot_size = (mtu + SLOT_HEADERS + 63) / 64 * 64;
	io->slots_per_block = BLOCK_BYTES / io->slot_size;
	const uint32_t blocks = GN_MAX((uint32_t)(RING_BYTES / BLOCK_BYTES), SLOTS_MIN / io->slots_per_block);
	const struct tpacket_req ring = { .tp_block_size = BLOCK_BYTES,
					  .tp_block_nr = blocks,
					  .tp_frame_size = io->slot_size,
					  .tp_frame_nr = blocks * io->slots_per_block };

	io->n_slots = ring.tp_frame_nr;
	if (setsockopt(io->fd, SOL_PACKET, PACKET_RX_RING, &ring, sizeof(ring)))
		return -1;
	io->ring = mmap(NULL, (size_t)blocks * BLOCK_BYTES, PROT_READ | PROT_WRITE, MAP_SHARED, io->fd, 0);
	return io->ring == MAP_FAILED ? -1 : 0;
}

static int attach_filter(const struct gn_packet_io *io, struct sock_filter *code, uint32_t n)
{
	const struct sock_fprog program = { .len = (uint16_t)n, .filter = code };

	return setsockopt(io->fd, SOL_SOCKET, SO_ATTACH_FILTER, &program, sizeof(program)) ? -errno : 0;
}

/* Open a socket in the current network namespace. It receives nothing before packet_io_select(). */
static int packet_io_open(struct gn_packet_io *io, const struct gn_topology *t, struct gn_err *err)
{
	const struct sockaddr_ll all = { .sll_family = AF_PACKET, .sll_protocol = htons(ETH_P_ALL) };
	const int on = 1;

	io->merges_up_to = largest_merged_frame(t);
	io->fd = socket(AF_PACKET, SOCK_RAW | SOCK_CLOEXEC, 0);
	if (io->fd < 0)
		return gn_fail(err, -errno, "cannot create a packet socket (CONFIG_PACKET): %m");
	/* SO_TIMESTAMPNS makes the kernel take the time before a frame waits in its input queue. */
	if (set_option(io, PACKET_VERSION, TPACKET_V2) || set_option(io, PACKET_VNET_HDR, 1) ||
	    set_option(io, PACKET_QDISC_BYPASS, 1) || set_option(io, PACKET_IGNORE_OUTGOING, 1) ||
	    setsockopt(io->fd, SOL_SOCKET, SO_TIMESTAMPNS, &on, sizeof(on)) ||
	    attach_filter(io, &(struct sock_filter)BPF_STMT(BPF_RET | BPF_K, 0), 1) ||
	    map_ring(io, mtus_of(t).most) || bind(io->fd, (const struct sockaddr *)&all, sizeof(all)))
		return gn_fail(err, -errno, "cannot set up a packet ring: %m");
	return 0;
}

/* Make the socket receive the part @k of @n of the link directions that are not bypassed. It may receive
 * some bypassed directions too. Return: 0 or -Exxx. */
static int packet_io_select(struct gn_packet_io *io, const struct gn_links *l, uint32_t k, uint32_t n)
{
	enum { RANGES_MAX = 128, RANGE = 4, PROLOGUE = 9 };
	const uint32_t directions = 2 * l->t->n_links;
	/* (direction + 1) / 2 separates the two directions of a link, and spreads the uplinks of a star. */
	struct sock_filter code[PROLOGUE + RANGE * RANGES_MAX + 1] = {
		BPF_STMT(BPF_LD | BPF_W | BPF_ABS, (uint32_t)(SKF_AD_OFF + SKF_AD_IFINDEX)),
		BPF_STMT(BPF_ALU | BPF_SUB | BPF_K, gn_wire_ifindex(0)),
		BPF_STMT(BPF_MISC | BPF_TAX, 0),
		BPF_STMT(BPF_ALU | BPF_ADD | BPF_K, 1),
		BPF_STMT(BPF_ALU | BPF_RSH | BPF_K, 1),
		BPF_STMT(BPF_ALU | BPF_MOD | BPF_K, n),
		BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, k, 1, 0),
		BPF_STMT(BPF_RET | BPF_K, 0),
		BPF_STMT(BPF_MISC | BPF_TXA, 0),
	};
	uint32_t used = PROLOGUE;

	/* Test each range of consecutive directions. The last possible range takes all that remain. */
	for (uint32_t first = 0, end; first < directions; first = end + 1) {
		const bool is_last = used == PROLOGUE + RANGE * (RANGES_MAX - 1);

		for (end = first; end < directions && (is_last || l->diversions->since[end] != GN_BYPASSED);)
			end++;
		if (end == first)
			continue;
		code[used++] = (struct sock_filter)BPF_JUMP(BPF_JMP | BPF_JGE | BPF_K, end, 3, 0);
		code[used++] = (struct sock_filter)BPF_JUMP(BPF_JMP | BPF_JGE | BPF_K, first, 0, 1);
		code[used++] = (struct sock_filter)BPF_STMT(BPF_RET | BPF_K, UINT32_MAX);
		code[used++] = (struct sock_filter)BPF_STMT(BPF_RET | BPF_K, 0);
	}
	code[used++] = (struct sock_filter)BPF_STMT(BPF_RET | BPF_K, 0);
	return attach_filter(io, code, used);
}

/* ---- receiving ---- */

static struct tpacket2_hdr *oldest(const struct gn_packet_io *io)
{
	const size_t block = io->next_slot / io->slots_per_block, slot = io->next_slot % io->slots_per_block;

	return (void *)(io->ring + block * BLOCK_BYTES + slot * io->slot_size);
}

/* Return the time (CLOCK_REALTIME) at which the kernel received the oldest unread frame, or GN_NEVER. */
static gn_time packet_io_peek(const struct gn_packet_io *io)
{
	const struct tpacket2_hdr *h = oldest(io);

	if (!(__atomic_load_n(&h->tp_status, __ATOMIC_ACQUIRE) & TP_STATUS_USER))
		return GN_NEVER;
	return h->tp_sec * GN_SEC + h->tp_nsec;
}

/* Remove the oldest unread frame, which must exist, from the ring. Return: a frame for the caller, with its
 * direction set, or NULL if the frame was too large or memory is exhausted. */
static struct gn_frame *packet_io_receive(struct gn_packet_io *io)
{
	struct tpacket2_hdr *h = oldest(io);
	const struct sockaddr_ll *from = (const void *)((const uint8_t *)h + TPACKET_ALIGN(sizeof(*h)));
	const uint8_t *data = (const uint8_t *)h + h->tp_mac;
	const uint16_t tag[2] = { htons(h->tp_vlan_tpid), htons(h->tp_vlan_tci) };
	struct virtio_net_hdr offload;
	struct gn_frame *f = NULL;

	memcpy(&offload, data - sizeof(offload), sizeof(offload));
	if (h->tp_snaplen == h->tp_len)
		f = gn_frame_new(&offload, data, h->tp_len,
				 h->tp_status & TP_STATUS_VLAN_VALID ? (const uint8_t *)tag : NULL);
	if (f)
		f->direction = (uint32_t)from->sll_ifindex - gn_wire_ifindex(0);
	__atomic_store_n(&h->tp_status, TP_STATUS_KERNEL, __ATOMIC_RELEASE);
	io->next_slot = (io->next_slot + 1) % io->n_slots;
	return f;
}

/* Return the number of frames that the kernel has dropped since the previous call, because the ring was
 * full. */
static uint32_t packet_io_overflows(const struct gn_packet_io *io)
{
	struct tpacket_stats stats = { .tp_drops = 0 };
	socklen_t size = sizeof(stats);

	getsockopt(io->fd, SOL_PACKET, PACKET_STATISTICS, &stats, &size);
	return stats.tp_drops;
}

/* ---- sending ---- */

/* Return the latest packet of the batch in a link direction, if it is among the last few. Appending to an
 * earlier packet would reorder the frames of that direction. */
static struct gn_outgoing_packet *latest_packet(struct gn_packet_io *io, uint32_t direction)
{
	enum { SEARCHED = 8 };

	for (uint32_t i = io->n_packets; i && io->n_packets - i < SEARCHED; i--)
		if (io->packets[i - 1].first->frame->direction == direction)
			return &io->packets[i - 1];
	return NULL;
}

/* Take over a frame and add it to the batch, which must not be full. @due is only kept for the caller. */
static void packet_io_add(struct gn_packet_io *io, struct gn_frame *f, gn_time due)
{
	struct gn_outgoing_packet *p = latest_packet(io, f->direction);
	struct gn_outgoing *o = &io->outgoing[io->n_outgoing++];

	*o = (struct gn_outgoing){ .frame = f,
				   .due = due,
				   .skipped = p ? gn_segments_add(&p->segments, f) : 0 };
	if (p && o->skipped) {
		p->last->next = o;
	} else {
		p = &io->packets[io->n_packets++];
		p->first = o;
		gn_segments_begin(&p->segments, f);
		if (f->size > io->merges_up_to)
			p->segments.headers = 0;
	}
	p->last = o;
}

/* Fill @parts with the pieces of a packet. Return: their number. */
static size_t describe(const struct gn_outgoing_packet *p, struct iovec *parts)
{
	struct gn_frame *first = p->first->frame;
	size_t n = 0;

	gn_segments_end(&p->segments);
	parts[n++] = (struct iovec){ (uint8_t *)first + offsetof(struct gn_frame, offload),
				     sizeof(first->offload) + first->size };
	for (const struct gn_outgoing *o = p->first->next; o; o = o->next)
		parts[n++] = (struct iovec){ o->frame->data + o->skipped, o->frame->size - o->skipped };
	return n;
}

/* Send and free the frames of the batch. A frame that the receiving interface rejects is dropped, as on a
 * veth. io->outgoing[].due stays readable until the next frame is added. */
static void packet_io_send(struct gn_packet_io *io)
{
	struct mmsghdr messages[GN_SEND_BATCH];
	struct sockaddr_ll to[GN_SEND_BATCH];
	struct iovec parts[GN_SEND_BATCH];
	size_t used = 0;

	for (uint32_t i = 0; i < io->n_packets; i++) {
		const struct gn_outgoing_packet *p = &io->packets[i];

		to[i] = (struct sockaddr_ll){
			.sll_family = AF_PACKET,
			.sll_ifindex = (int)gn_wire_ifindex(p->first->frame->direction ^ 1),
		};
		messages[i].msg_hdr = (struct msghdr){ .msg_name = &to[i],
						       .msg_namelen = sizeof(to[i]),
						       .msg_iov = parts + used,
						       .msg_iovlen = describe(p, parts + used) };
		used += messages[i].msg_hdr.msg_iovlen;
	}
	/* A call ends before the first packet that fails. */
	for (uint32_t i = 0; i < io->n_packets; i++) {
		const int sent = sendmmsg(io->fd, messages + i, io->n_packets - i, MSG_DONTWAIT);

		i += (uint32_t)GN_MAX(sent, 0);
	}
	for (uint32_t i = 0; i < io->n_outgoing; i++)
		free(io->outgoing[i].frame);
	io->n_outgoing = io->n_packets = 0;
}

#define CLOCK_STEP  GN_MSEC	    /* a larger change of the clock offset means that the clock was set */
#define NAP_MAX	    (2 * GN_MSEC)   /* longest sleep during which the ring is not watched */
#define NAP_MIN	    (100 * GN_USEC) /* under load, departures within this time share one wakeup */
#define LONG_SLEEP  (500 * GN_USEC) /* after this time the CPU is likely to be idle, and slow to wake */
#define LEAD_MAX    (250 * GN_USEC)
#define LEAD_STEP   (2 * GN_USEC)
#define CREDIT_MASK UINT64_C(0xffffffff)

enum { EXCHANGE_INTERVAL = 128 };    /* events after which a busy thread attends to the tunnels */
enum { NAP_BUFFER_BYTES = 4 << 20 }; /* holds what arrives at 10 Gbit/s during the longest nap */

/* ---- lateness over several hops ---- */

static bool forwards(const struct gn_topology *t, uint32_t link_end)
{
	return t->nodes[gn_sender_of(t, link_end)].kind != GN_HOST;
}

static _Atomic uint64_t *credit_of(struct gn_workers *all, uint64_t fingerprint)
{
	return &all->credits[fingerprint % GN_CREDITS];
}

static void note_lateness(struct gn_workers *all, const struct gn_frame *f, gn_time due, gn_time now)
{
	const gn_dur lateness = now - due;
	const uint64_t fingerprint = forwards(all->links.t, f->direction ^ 1) ? gn_frame_fingerprint(f) : 0;

	if (!fingerprint)
		return;
	atomic_store_explicit(credit_of(all, fingerprint),
			      (fingerprint & ~CREDIT_MASK) | GN_MIN(lateness, CREDIT_MASK),
			      memory_order_relaxed);
	if (all->tunnels)
		all->origins[fingerprint % GN_CREDITS] = f->received > due ? f->origin : 0;
}

/* Return how late a frame, which returned at the time @t, left its previous link. The next link's delay is
 * shortened by that much. */
static gn_dur earlier_lateness(struct gn_workers *all, struct gn_frame *f, gn_time t)
{
	const uint64_t fingerprint = forwards(all->links.t, f->direction) ? gn_frame_fingerprint(f) : 0;
	const uint64_t credit = atomic_load_explicit(credit_of(all, fingerprint), memory_order_relaxed);

	if (!fingerprint || (credit ^ fingerprint) & ~CREDIT_MASK)
		return 0;
	f->origin = all->tunnels ? all->origins[fingerprint % GN_CREDITS] : 0;
	f->received = f->origin ? t : 0;
	return credit & CREDIT_MASK;
}

/* ---- tunnels ---- */

static void note_arrival(struct gn_worker *w, gn_time t)
{
	w->load.frames++;
	w->arrival_gap = t - GN_MIN(t, w->last_arrival);
	w->last_arrival = t;
}

static void export(struct gn_forwarder *fw, uint32_t machine, const struct gn_frame *f, gn_time t)
{
	gn_tunnel_sender_add(&((struct gn_worker *)fw)->sender, machine, f, t);
}

static void import(struct gn_worker *w, struct gn_frame *f, gn_time t)
{
	note_arrival(w, f->received);
	gn_forwarder_import(&w->forwarder, f, t);
}

/* Runs in the first thread. The directions are divided as by packet_io_select(). */
static void distribute(void *workers, struct gn_frame *f, gn_time t)
{
	struct gn_workers *all = workers;
	const uint32_t k = (f->direction + 1) / 2 % all->n;
	struct gn_worker *w = &all->each[k];

	if (!k) {
		import(w, f, t);
		return;
	}
	pthread_mutex_lock(&w->inbox_lock);
	all->to_wake |= (uint32_t)!w->inbox.n << k;
	if (gn_departures_add(&w->inbox, f, t))
		free(f); /* it counts as lost on the way */
	pthread_mutex_unlock(&w->inbox_lock);
}

static void read_tunnels(struct gn_worker *w)
{
	struct gn_workers *all = w->all;

	if (w == all->each) {
		gn_tunnel_receive(all->receiver);
		for (; all->to_wake; all->to_wake &= all->to_wake - 1)
			eventfd_write(all->each[__builtin_ctz(all->to_wake)].wake, 1);
		return;
	}
	pthread_mutex_lock(&w->inbox_lock);
	while (w->inbox.n) {
		const gn_time t = gn_departures_next(&w->inbox);

		import(w, gn_departures_take(&w->inbox), t);
	}
	pthread_mutex_unlock(&w->inbox_lock);
}

/* ---- frames ---- */

/* Send the batch. The kernel delivers the frames one after the other, so their times are interpolated. */
static void flush(struct gn_worker *w)
{
	const uint32_t n = w->io.n_outgoing;

	if (!n)
		return;
	const gn_time began = gn_now();

	for (struct gn_outgoing *o = w->io.outgoing; o < w->io.outgoing + n; o++) {
		note_lateness(w->all, o->frame, o->due, began);
		/* The lateness that a transit causes is counted for the tunnel, not for the shaper. */
		o->due = GN_MIN(GN_MAX(o->due, o->frame->received), began);
	}
	packet_io_send(&w->io);
	w->forwarder.now = n > 1 ? gn_now() : began;
	for (uint32_t i = 0; i < n; i++)
		gn_load_add_lateness(&w->load,
				     began + (w->forwarder.now - began) * i / n - w->io.outgoing[i].due);
}

static void transmit(struct gn_forwarder *fw, struct gn_frame *f, gn_time due)
{
	struct gn_worker *w = (struct gn_worker *)fw;

	packet_io_add(&w->io, f, due);
	if (w->io.n_outgoing == GN_SEND_BATCH)
		flush(w);
}

static void receive(struct gn_worker *w, gn_time t)
{
	struct gn_frame *f = packet_io_receive(&w->io);

	note_arrival(w, t);
	if (!f)
		w->load.missed++;
	else if (t < w->all->links.diversions->since[f->direction])
		free(f); /* the kernel has forwarded it */
	else
		gn_forwarder_enter(&w->forwarder, f, t - earlier_lateness(w->all, f, t));
}

/* Return the current time, and follow the system clock if it was set. */
static gn_time read_clocks(struct gn_worker *w)
{
	struct timespec real;

	clock_gettime(CLOCK_REALTIME, &real);
	const gn_time now = gn_now();
	const int64_t error =
		(int64_t)((gn_time)real.tv_sec * GN_SEC + (gn_time)real.tv_nsec - w->clock_offset - now);

	if (llabs(error) > (int64_t)CLOCK_STEP)
		w->clock_offset = gn_realtime_offset();
	return now;
}

/* Return the time of the oldest unread frame, or GN_NEVER. A frame that was stamped before the clock was set
 * back counts as arriving @now. */
static gn_time next_arrival(const struct gn_worker *w, gn_time now)
{
	const gn_time stamp = packet_io_peek(&w->io), t = stamp - w->clock_offset;

	if (stamp == GN_NEVER)
		return GN_NEVER;
	return t > now && t > gn_now() + CLOCK_STEP ? now : t;
}

/* Handle all arrivals and departures up to the present. */
static void step(struct gn_worker *w)
{
	const gn_time now = w->forwarder.now = w->handled = read_clocks(w);

	for (uint32_t events = 0;; events++) {
		if (w->all->tunnels && events % EXCHANGE_INTERVAL == 0) {
			gn_tunnel_sender_flush(&w->sender);
			read_tunnels(w);
		}
		const gn_time arrival = next_arrival(w, now);
		const gn_time departure = gn_forwarder_next(&w->forwarder);

		if (GN_MIN(arrival, departure) > now)
			break;
		if (departure <= arrival)
			gn_forwarder_depart(&w->forwarder);
		else
			receive(w, arrival);
	}
	flush(w);
	gn_tunnel_sender_flush(&w->sender);
	gn_forwarder_settle(&w->forwarder, now);
}

/* ---- sleeping ---- */

struct sleep {
	gn_time until; /* or GN_NEVER */
	bool watches;  /* an arriving frame ends the sleep */
	bool early;    /* the sleep ends w->lead before the next departure */
};

/*
 * Waking for an arrival costs as much as forwarding the frame. No frame leaves sooner than the shortest
 * delay, so under load the thread ignores the ring for up to that time. After a long sleep, the thread
 * wakes early and spins until the departure, because an idle CPU responds slowly.
 */
static struct sleep plan_sleep(const struct gn_worker *w, gn_time now)
{
	const gn_time due = gn_forwarder_deadline(&w->forwarder, w->all->min_delay);
	const gn_dur nap = GN_MIN(w->all->min_delay, NAP_MAX);
	const gn_time nap_end = w->handled + nap;
	const bool has_frames = due != GN_NEVER || w->forwarder.exported.n;

	if (has_frames && w->arrival_gap < nap / 4 && now < w->last_arrival + nap)
		return (struct sleep){ .until = GN_MIN(GN_MAX(due, now + NAP_MIN), nap_end) };
	if (due != GN_NEVER && due > now + LONG_SLEEP)
		return (struct sleep){ .until = due - w->lead, .watches = due > nap_end, .early = true };
	return (struct sleep){ .until = due, .watches = due > nap_end };
}

/* Return: whether the sleep lasted until its planned end. */
static bool sleep_for(const struct gn_worker *w, const struct sleep *s, gn_time now)
{
	const struct gn_workers *all = w->all;
	const bool watches_tunnels = all->tunnels && w == all->each && (s->watches || all->small_buffer);
	struct pollfd fds[] = { { w->wake, POLLIN, 0 },
				{ s->watches ? w->io.fd : -1, POLLIN, 0 },
				{ watches_tunnels ? all->tunnels->socket : -1, POLLIN, 0 } };
	const struct timespec timeout = gn_timespec(s->until - now);
	eventfd_t ignored;
	const int ready = ppoll(fds, GN_ARRAY_LEN(fds), s->until == GN_NEVER ? NULL : &timeout, NULL);

	if (fds[0].revents)
		eventfd_read(w->wake, &ignored);
	return !ready;
}

/* Wait for the departure after an early wakeup. Adapt the lead so that three wakeups in four are in time. */
static void spin(struct gn_worker *w, gn_time due, gn_time now)
{
	w->lead =
		now > due ? GN_MIN(w->lead + 3 * LEAD_STEP, LEAD_MAX) : w->lead - GN_MIN(w->lead, LEAD_STEP);
	while (gn_now() < due && (w->all->min_delay > LEAD_MAX || packet_io_peek(&w->io) == GN_NEVER))
		;
}

static void wait_for_work(struct gn_worker *w)
{
	const gn_time now = gn_now();
	const struct sleep s = plan_sleep(w, now);

	if (s.until <= now || (s.watches && packet_io_peek(&w->io) != GN_NEVER))
		return;
	pthread_mutex_unlock(&w->lock);
	const bool expired = sleep_for(w, &s, now);
	const gn_time woke = gn_now();

	pthread_mutex_lock(&w->lock);
	w->load.slept += woke - now;
	if (expired && s.early)
		spin(w, s.until + w->lead, woke);
}

static void *work(void *worker)
{
	struct gn_worker *w = worker;

	pthread_mutex_lock(&w->lock);
	for (;;) {
		step(w);
		/* A pause must not take this sample, because it cannot count a sleep that has not ended. */
		load_sample(&w->load, w->forwarder.now);
		wait_for_work(w);
		if (!w->all->pausing)
			continue;
		/* A mutex is not fair, so a busy thread must wait elsewhere until the pause is over. */
		pthread_mutex_unlock(&w->lock);
		pthread_mutex_lock(&w->all->pause);
		pthread_mutex_unlock(&w->all->pause);
		pthread_mutex_lock(&w->lock);
	}
	return NULL;
}

/* ---- all workers ---- */

static void open_tunnels(struct gn_workers *all)
{
	const struct gn_tunnels *t = all->tunnels;
	const uint32_t directions = 2 * all->links.t->n_links;

	for (uint32_t m = 0; m < t->n_machines; m++)
		if (t->peers[m].path.transit != GN_NEVER)
			all->transit = GN_MAX(all->transit, t->peers[m].path.transit);
	all->links.transit_bound = 2 * (all->transit + NAP_MAX);
	all->small_buffer = gn_tunnel_socket_buffer(t) < NAP_BUFFER_BYTES;
	for (uint32_t i = 0; i < all->n; i++) {
		struct gn_worker *w = &all->each[i];

		pthread_mutex_init(&w->inbox_lock, NULL);
		w->forwarder.export = export;
		w->forwarder.tunnels = gn_alloc(t->n_machines, sizeof(*w->forwarder.tunnels));
		gn_tunnel_sender_init(&w->sender, t, directions, i);
	}
	all->receiver = gn_alloc(1, sizeof(*all->receiver));
	all->receiver->take = distribute;
	all->receiver->context = all;
	gn_tunnel_receiver_init(all->receiver, t, directions, all->each->forwarder.tunnels);
}

/* A frame between machines may meet a nap on each, and some of its delay must remain as a margin. */
static void update_min_delay(struct gn_workers *all)
{
	const gn_dur least = gn_links_min_delay(&all->links);

	all->min_delay = all->tunnels ? (least - GN_MIN(least, all->transit)) / 4 : least;
}

int gn_workers_open(struct gn_workers *all, uint32_t n, struct gn_err *err)
{
	int r = 0;

	pthread_mutex_init(&all->pause, NULL);
	all->each = gn_alloc(n, sizeof(*all->each));
	for (; !r && all->n < n; all->n++) {
		struct gn_worker *w = &all->each[all->n];

		w->all = all;
		w->forwarder = (struct gn_forwarder){ .links = &all->links, .transmit = transmit };
		w->clock_offset = gn_realtime_offset();
		w->lead = LEAD_MAX / 4;
		pthread_mutex_init(&w->lock, NULL);
		w->wake = eventfd(0, EFD_CLOEXEC);
		r = w->wake < 0 ? gn_fail(err, -errno, "cannot create an eventfd: %m")
				: packet_io_open(&w->io, all->links.t, err);
	}
	if (r)
		return r;
	if (all->tunnels)
		open_tunnels(all);
	r = gn_workers_select(all);
	return r ? gn_fail(err, r, "cannot attach a socket filter: %s", strerror(-r)) : 0;
}

int gn_workers_start(struct gn_workers *all, struct gn_err *err)
{
	pthread_t thread;
	int r = 0;

	update_min_delay(all);
	for (uint32_t i = 0; !r && i < all->n; i++)
		r = pthread_create(&thread, NULL, work, &all->each[i]);
	return r ? gn_fail(err, -r, "cannot create a thread: %s", strerror(r)) : 0;
}

void gn_workers_pause(struct gn_workers *all)
{
	pthread_mutex_lock(&all->pause);
	all->pausing = true;
	for (uint32_t i = 0; i < all->n; i++)
		pthread_mutex_lock(&all->each[i].lock);
	for (uint32_t i = 0; i < all->n; i++)
		step(&all->each[i]);
}

void gn_workers_resume(struct gn_workers *all)
{
	update_min_delay(all);
	all->pausing = false;
	for (uint32_t i = 0; i < all->n; i++) {
		pthread_mutex_unlock(&all->each[i].lock);
		eventfd_write(all->each[i].wake, 1);
	}
	pthread_mutex_unlock(&all->pause);
}

int gn_workers_select(struct gn_workers *all)
{
	int r = 0;

	for (uint32_t i = 0; !r && i < all->n; i++)
		r = packet_io_select(&all->each[i].io, &all->links, i, all->n);
	return r;
}

void gn_workers_admit_held(struct gn_workers *all)
{
	for (uint32_t i = 0; i < all->n; i++)
		gn_forwarder_admit_held(&all->each[i].forwarder);
}

void gn_workers_tunnel_counters(const struct gn_workers *all, struct gn_tunnel_counters *ret)
{
	for (uint32_t m = 0; m < all->tunnels->n_machines; m++) {
		struct gn_tunnel_counters sum = all->each->forwarder.tunnels[m];

		for (uint32_t i = 1; i < all->n; i++) {
			const struct gn_tunnel_counters *c = &all->each[i].forwarder.tunnels[m];

			sum.sent += c->sent;
			sum.received += c->received;
			sum.late += c->late;
			sum.lateness_max = GN_MAX(sum.lateness_max, c->lateness_max);
			sum.forged += c->forged;
		}
		ret[m] = sum;
	}
}

struct gn_shaper_load gn_workers_load(struct gn_workers *all, bool reset)
{
	struct gn_thread_load sum = { .missed = 0 };

	for (struct gn_worker *w = all->each; w < all->each + all->n; w++) {
		w->load.missed += packet_io_overflows(&w->io) + w->forwarder.missed;
		w->forwarder.missed = 0;
		load_merge(&sum, &w->load);
		if (reset)
			w->load = (struct gn_thread_load){ .missed = 0 };
	}
	return gn_load_summary(&sum);
}
