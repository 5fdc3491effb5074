/* SPDX-License-Identifier: MIT */
#include "live/features/usage/header_ring.h"

#include <arpa/inet.h>
#include <linux/filter.h>
#include <linux/if_ether.h>
#include <linux/if_packet.h>
#include <string.h>
#include <sys/mman.h>

#include "live/shaper/frame.h"

enum { BLOCK_BYTES = 32 << 10, FRAME_BYTES = 256 };
enum { RETIRE_MS = 25 }; /* after this time, the kernel hands over a block that is not full */
enum { RANGES_MAX = 128, RANGE = 4, PROLOGUE = 6, EPILOGUE = 10 };

/* A direction is sampled from BULK_FRAMES large frames in a WINDOW on, until it has half as many. */
#define WINDOW (100 * GN_MSEC)
enum { LARGE_BYTES = 1000, BULK_FRAMES = 2000, ONE_IN = 8 };
enum { SAMPLED_BYTES = GN_FLOW_HEADER_BYTES + 1 }; /* this snapshot length marks a frame of the sample */

/* Write the filter's end, which takes a frame if bit 0 of A is set. Return: the number of instructions. */
static uint16_t put_verdict(const struct gn_header_ring *r, struct sock_filter *code)
{
	const uint8_t bulk = (uint8_t)r->n_bulk;
	uint16_t n = 0;

	code[n++] = (struct sock_filter)BPF_JUMP(BPF_JMP | BPF_JSET | BPF_K, 1, 0, bulk + 7);
	code[n++] = (struct sock_filter)BPF_STMT(BPF_LD | BPF_W | BPF_LEN, 0);
	code[n++] = (struct sock_filter)BPF_JUMP(BPF_JMP | BPF_JGE | BPF_K, LARGE_BYTES, 0, bulk + 1);
	code[n++] = (struct sock_filter)BPF_STMT(BPF_LD | BPF_MEM, 0);
	for (uint8_t i = 0; i < bulk; i++)
		code[n++] = (struct sock_filter)BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K,
							 r->bulk[i] ^ r->ends->flip, bulk - i, 0);
	code[n++] = (struct sock_filter)BPF_STMT(BPF_RET | BPF_K, GN_FLOW_HEADER_BYTES);
	code[n++] = (struct sock_filter)BPF_STMT(BPF_LD | BPF_W | BPF_ABS,
						 (uint32_t)(SKF_AD_OFF + SKF_AD_RANDOM));
	code[n++] = (struct sock_filter)BPF_JUMP(BPF_JMP | BPF_JSET | BPF_K, ONE_IN - 1, 1, 0);
	code[n++] = (struct sock_filter)BPF_STMT(BPF_RET | BPF_K, SAMPLED_BYTES);
	code[n++] = (struct sock_filter)BPF_STMT(BPF_RET | BPF_K, 0);
	return n;
}

/* Return which of the two interfaces of @link are far ends in the ring's namespace, as a mask of the bits 1
 * (the lower index) and 2. */
static uint32_t wanted_ends(const struct gn_header_ring *r, uint32_t link)
{
	const uint32_t first = r->ends->first_ifindex + 2 * link;

	return (gn_far_end_direction(r->ends, r->netns, first) != GN_NONE ? 1 : 0) |
	       (gn_far_end_direction(r->ends, r->netns, first + 1) != GN_NONE ? 2 : 0);
}

/* Keep out what switches send, with one test for each range of links that are alike. The last possible range
 * takes all that remain. */
static int attach_filter(const struct gn_header_ring *r)
{
	const uint32_t links = r->ends->n_directions / 2;
	/* A is the position among the interfaces of links, and X is its parity. */
	struct sock_filter code[PROLOGUE + RANGE * RANGES_MAX + EPILOGUE + GN_BULK_SENDERS_MAX] = {
		BPF_STMT(BPF_LD | BPF_W | BPF_ABS, (uint32_t)(SKF_AD_OFF + SKF_AD_IFINDEX)),
		BPF_STMT(BPF_ALU | BPF_SUB | BPF_K, r->ends->first_ifindex),
		BPF_STMT(BPF_ST, 0),
		BPF_STMT(BPF_ALU | BPF_AND | BPF_K, 1),
		BPF_STMT(BPF_MISC | BPF_TAX, 0),
		BPF_STMT(BPF_LD | BPF_MEM, 0),
	};
	uint16_t n = PROLOGUE;

	for (uint32_t link = 0; link < links;) {
		const bool is_last = n == PROLOGUE + RANGE * (RANGES_MAX - 1);
		const uint32_t wanted = is_last ? 3 : wanted_ends(r, link);

		while (link < links && (is_last || wanted_ends(r, link) == wanted))
			link++;
		code[n++] = (struct sock_filter)BPF_JUMP(BPF_JMP | BPF_JGE | BPF_K, 2 * link, 3, 0);
		code[n++] = (struct sock_filter)BPF_STMT(BPF_LD | BPF_IMM, wanted);
		code[n++] = (struct sock_filter)BPF_STMT(BPF_ALU | BPF_RSH | BPF_X, 0);
		code[n++] = (struct sock_filter)BPF_STMT(BPF_JMP | BPF_JA, 0);
	}
	code[n++] = (struct sock_filter)BPF_STMT(BPF_RET | BPF_K, 0);
	for (uint32_t jump = PROLOGUE + RANGE - 1; jump < n; jump += RANGE)
		code[jump].k = n - jump - 1;
	n += put_verdict(r, code + n);
	return setsockopt(r->fd, SOL_SOCKET, SO_ATTACH_FILTER, &(struct sock_fprog){ n, code },
			  sizeof(struct sock_fprog));
}

static int set_option(int fd, int option, int value)
{
	return setsockopt(fd, SOL_PACKET, option, &value, sizeof(value));
}

int gn_header_ring_open(struct gn_header_ring *r, const struct gn_far_ends *ends, uint32_t netns,
			uint32_t bytes)
{
	const struct sockaddr_ll all = { .sll_family = AF_PACKET, .sll_protocol = htons(ETH_P_ALL) };
	const struct tpacket_req3 ring = { .tp_block_size = BLOCK_BYTES,
					   .tp_block_nr = bytes / BLOCK_BYTES,
					   .tp_frame_size = FRAME_BYTES,
					   .tp_frame_nr = bytes / BLOCK_BYTES * (BLOCK_BYTES / FRAME_BYTES),
					   .tp_retire_blk_tov = RETIRE_MS };
	GN_CLEANUP(gn_close_p) int fd = socket(AF_PACKET, SOCK_DGRAM | SOCK_CLOEXEC, 0);

	*r = (struct gn_header_ring){ .ends = ends, .netns = netns, .fd = fd, .n_blocks = ring.tp_block_nr };
	if (fd < 0 || set_option(fd, PACKET_VERSION, TPACKET_V3) ||
	    set_option(fd, PACKET_IGNORE_OUTGOING, 1) || attach_filter(r) ||
	    setsockopt(fd, SOL_PACKET, PACKET_RX_RING, &ring, sizeof(ring)) ||
	    bind(fd, (const struct sockaddr *)&all, sizeof(all)))
		return -errno;
	r->blocks = mmap(NULL, (size_t)r->n_blocks * BLOCK_BYTES, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
	if (r->blocks == MAP_FAILED)
		return -errno;
	r->large = gn_alloc(ends->n_directions, sizeof(*r->large));
	gn_steal_fd(&fd);
	return 0;
}

/* If the filter cannot be replaced, the old one stays, and its frames still say what they stand for. */
static void begin_sampling(struct gn_header_ring *r, uint32_t direction)
{
	for (uint32_t i = 0; i < r->n_bulk; i++)
		if (r->bulk[i] == direction)
			return;
	if (r->n_bulk == GN_BULK_SENDERS_MAX)
		return;
	r->bulk[r->n_bulk++] = direction;
	attach_filter(r);
}

static void advance_window(struct gn_header_ring *r)
{
	const gn_dur elapsed = gn_now() - r->window_began;
	const uint32_t before = r->n_bulk;

	if (elapsed < WINDOW)
		return;
	for (uint32_t i = r->n_bulk; i--;)
		if (r->large[r->bulk[i]] * WINDOW / elapsed < BULK_FRAMES / 2)
			r->bulk[i] = r->bulk[--r->n_bulk];
	if (r->n_bulk != before)
		attach_filter(r);
	memset(r->large, 0, r->ends->n_directions * sizeof(*r->large));
	r->window_began += elapsed;
}

uint32_t gn_header_ring_mark(struct gn_header_ring *r)
{
	struct tpacket_stats_v3 stats = { .tp_packets = 0 };
	socklen_t size = sizeof(stats);

	getsockopt(r->fd, SOL_PACKET, PACKET_STATISTICS, &stats, &size);
	r->marked += stats.tp_packets - stats.tp_drops;
	return stats.tp_drops;
}

static void add_packet(struct gn_header_ring *r, const struct tpacket3_hdr *h,
		       const struct gn_sampler_options *o, struct gn_flows *flows)
{
	const struct sockaddr_ll *from = (const void *)((const uint8_t *)h + TPACKET_ALIGN(sizeof(*h)));
	const uint32_t direction = gn_far_end_direction(r->ends, r->netns, (uint32_t)from->sll_ifindex);
	const uint32_t count = h->tp_snaplen == SAMPLED_BYTES ? ONE_IN : 1;

	if (direction == GN_NONE)
		return;
	if (count > 1)
		r->estimated += count;
	if (h->tp_len >= LARGE_BYTES && (r->large[direction] += count) >= BULK_FRAMES && count == 1)
		begin_sampling(r, direction);
	const struct gn_tcp_segment segment =
		gn_flows_add(flows, &(struct gn_sent_packet){ .node = gn_sender_of(o->t, direction),
							      .ethertype = ntohs(from->sll_protocol),
							      .size = h->tp_len + ETH_HLEN,
							      .header = (const uint8_t *)h + h->tp_net,
							      .header_size = h->tp_snaplen,
							      .count = count });

	if (segment.header)
		gn_sampler_add_segment(o->memory, &segment, h->tp_sec * GN_SEC + h->tp_nsec);
}

void gn_header_ring_read(struct gn_header_ring *r, uint64_t until, const struct gn_sampler_options *o,
			 struct gn_flows *flows)
{
	uint8_t *start = r->blocks + (size_t)r->block * BLOCK_BYTES;
	struct tpacket_hdr_v1 *block = &((struct tpacket_block_desc *)(void *)start)->hdr.bh1;

	advance_window(r);
	if (!(__atomic_load_n(&block->block_status, __ATOMIC_ACQUIRE) & TP_STATUS_USER))
		return;
	if (!r->index)
		r->offset = block->offset_to_first_pkt;
	for (; r->index < block->num_pkts; r->index++, r->read++) {
		const struct tpacket3_hdr *h = (const void *)(start + r->offset);

		if (r->read >= until)
			return;
		add_packet(r, h, o, flows);
		r->offset += h->tp_next_offset;
	}
	__atomic_store_n(&block->block_status, TP_STATUS_KERNEL, __ATOMIC_RELEASE);
	r->block = (r->block + 1) % r->n_blocks;
	r->index = 0;
}
