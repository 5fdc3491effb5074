/* SPDX-License-Identifier: MIT */
#include "live/shaper/user/packet_io.h"

#include <linux/if_packet.h>
#include <string.h>
#include <sys/mman.h>
#include <linux/filter.h>
#include <linux/if_ether.h>

#include "live/shaper/user/wire.h"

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

int gn_packet_io_open(struct gn_packet_io *io, const struct gn_topology *t, struct gn_err *err)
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

int gn_packet_io_select(struct gn_packet_io *io, const struct gn_links *l, uint32_t k, uint32_t n)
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

gn_time gn_packet_io_peek(const struct gn_packet_io *io)
{
	const struct tpacket2_hdr *h = oldest(io);

	if (!(__atomic_load_n(&h->tp_status, __ATOMIC_ACQUIRE) & TP_STATUS_USER))
		return GN_NEVER;
	return h->tp_sec * GN_SEC + h->tp_nsec;
}

struct gn_frame *gn_packet_io_receive(struct gn_packet_io *io)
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

uint32_t gn_packet_io_overflows(const struct gn_packet_io *io)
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

void gn_packet_io_add(struct gn_packet_io *io, struct gn_frame *f, gn_time due)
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

void gn_packet_io_send(struct gn_packet_io *io)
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
