/* SPDX-License-Identifier: MIT */
#include "live/features/usage/sampler.h"

#include <arpa/inet.h>
#include <poll.h>
#include <sched.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/socket.h>

#include <linux/filter.h>
#include <linux/if_ether.h>
#include <linux/if_link.h>
#include <linux/if_packet.h>
#include <linux/rtnetlink.h>

#include "live/fidelity/threads.h"
#include "live/netlink/netlink.h"
#include "live/node/program/process.h"
#include "live/shaper/frame.h"
#include "topo/usage.h"
#include "util/priority.h"
#include "util/privileges.h"

/* Turns the kernel's counters, which vanish with a process or an interface, into totals that only grow. */

/* The resources of a gossip process, or of the successive runs of a program. */
struct gn_process_meter {
	pid_t pid;
	struct gn_proc_files files;
	gn_dur cpu;	 /* total so far */
	gn_dur current;	 /* the part of @cpu that the kernel still attributes to @pid */
	uint64_t memory; /* resident bytes */
};

struct gn_byte_counts {
	uint64_t sent, received;
};

/* The time of reaped children is reported in clock ticks, so the sum for a tree may fall by this much. */
#define ROUNDING (50 * GN_MSEC)

/* Update @m from the process @pid, which is 0 while the node is down. For @reaped_cpu, see
 * gn_process_usage(). */
static void process_meter_read(struct gn_process_meter *m, pid_t pid, const _Atomic uint64_t *reaped_cpu)
{
	struct gn_process_usage now = { 0 };

	if (pid != m->pid) {
		m->current = 0;
		gn_proc_files_close(&m->files);
	}
	m->pid = pid;
	m->memory = 0;
	if (!pid || !gn_process_usage(pid, reaped_cpu, &m->files, &now))
		return;
	/* A child that is reaped during the walk is missed once. If the time stays away, then its parent
	 * ignores SIGCHLD and the kernel has discarded it. */
	if (now.cpu + ROUNDING < m->current && gn_process_usage(pid, reaped_cpu, &m->files, &now) &&
	    !now.cpu_unknown && now.cpu + ROUNDING < m->current)
		m->current = now.cpu;
	if (!now.cpu_unknown && now.cpu > m->current) {
		m->cpu += now.cpu - m->current;
		m->current = now.cpu;
	}
	m->memory = now.resident;
}

struct dump {
	struct gn_byte_counts *counts;
	const struct gn_far_ends *ends;
	uint32_t netns;
};

/* What a far end receives is what the node has sent. */
static int take_interface(const struct nlmsghdr *m, void *context)
{
	const struct dump *d = context;
	const struct if_stats_msg *header = mnl_nlmsg_get_payload(m);
	const struct nlattr *attr = mnl_nlmsg_get_payload_offset(m, sizeof(*header));
	const uint32_t direction = gn_far_end_direction(d->ends, d->netns, header->ifindex);
	struct rtnl_link_stats64 stats = { .rx_bytes = 0 };

	/* Only one attribute was requested, but padding may precede it. */
	for (const char *end = (const char *)m + m->nlmsg_len;
	     direction != GN_NONE && mnl_attr_ok(attr, (int)(end - (const char *)attr));
	     attr = mnl_attr_next(attr)) {
		if (mnl_attr_get_type(attr) != IFLA_STATS_LINK_64)
			continue;
		struct gn_byte_counts *c = &d->counts[direction];

		memcpy(&stats, mnl_attr_get_payload(attr),
		       GN_MIN(sizeof(stats), (size_t)mnl_attr_get_payload_len(attr)));
		c->sent = GN_MAX(c->sent, (uint64_t)stats.rx_bytes);
		c->received = GN_MAX(c->received, (uint64_t)stats.tx_bytes);
	}
	return 0;
}

/* Update @counts, indexed by the link direction in which a node sends, from the far ends in one namespace.
 * @socket is an rtnetlink socket in ends->netns[@netns]. */
static int byte_counts_read(struct gn_byte_counts *counts, const struct gn_far_ends *ends, uint32_t netns,
			    int socket, struct gn_err *err)
{
	_Alignas(8) char buffer[64] = { 0 };
	struct nlmsghdr *request = mnl_nlmsg_put_header(buffer);
	struct if_stats_msg *header = mnl_nlmsg_put_extra_header(request, sizeof(*header));

	request->nlmsg_type = RTM_GETSTATS;
	header->filter_mask = IFLA_STATS_FILTER_BIT(IFLA_STATS_LINK_64);
	return gn_nl_dump(socket, request, take_interface, &(struct dump){ counts, ends, netns }, err);
}

/*
 * A packet ring (TPACKET_V3) into which the kernel copies the headers of the packets that arrive at the far
 * ends in one namespace.
 *
 * Of the ways to count traffic, this is the only one that an ordinary user has in every kernel that can run a
 * network: the guest kernel has no nf_tables hooks for IP, conntrack forgets short flows and reassembles
 * fragments, and the userspace shaper does not see the links that it bypasses. It also needs no setup for
 * each node.
 *
 * Copying every header would cost a bulk transfer a sixth of its throughput. Of the large frames of a sender
 * that is that busy, the ring therefore takes a random sample, as sFlow does (RFC 3176).
 */

enum { GN_BULK_SENDERS_MAX = 32 };

struct gn_header_ring {
	const struct gn_far_ends *ends; /* borrowed */
	uint32_t netns;			/* index in ends->netns */
	int fd;				/* readable when a block of packets is ready */
	uint8_t *blocks;
	uint32_t n_blocks, block; /* @block is read next */
	uint32_t index, offset;	  /* of the next packet in that block */
	uint64_t read, marked;	  /* numbers of packets since the ring was opened */
	uint64_t estimated;	  /* packets that were counted from a sample */
	uint32_t *large;	  /* by link direction: the number of large frames since @window_began */
	gn_time window_began;
	uint32_t bulk[GN_BULK_SENDERS_MAX], n_bulk; /* the link directions that are sampled */
};

enum { BLOCK_BYTES = 32 << 10, FRAME_BYTES = 256 };
enum { RETIRE_MS = 25 }; /* after this time, the kernel hands over a block that is not full */
enum { RANGES_MAX = 128, RANGE = 4, PROLOGUE = 6, EPILOGUE = 10 };

/* A direction is sampled from BULK_FRAMES large frames in a WINDOW on, until it has half as many. */
#define WINDOW (100 * GN_MSEC)
enum { LARGE_BYTES = 1000, BULK_FRAMES = 2000, ONE_IN = 8 };
enum { SAMPLED_BYTES = GN_FLOW_HEADER_BYTES + 1 }; /* this snapshot length marks a frame of the sample */

/* Write the end of the filter, which takes a frame if bit 0 of A is set. Return: the number of instructions.
 */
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

/* Open a ring of @bytes in the caller's namespace, which is ends->netns[@netns]. The ring lasts until the
 * process exits. Return: 0 or -errno. */
static int header_ring_open(struct gn_header_ring *r, const struct gn_far_ends *ends, uint32_t netns,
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

/* Set r->marked to the number of packets that have entered the ring. All of them become readable within some
 * tens of milliseconds. Return: how many packets found the ring full since the previous call. */
static uint32_t header_ring_mark(struct gn_header_ring *r)
{
	struct tpacket_stats_v3 stats = { .tp_packets = 0 };
	socklen_t size = sizeof(stats);

	getsockopt(r->fd, SOL_PACKET, PACKET_STATISTICS, &stats, &size);
	r->marked += stats.tp_packets - stats.tp_drops;
	return stats.tp_drops;
}

/* Queue the event that a segment shows, if there is one. @sent is a time of CLOCK_REALTIME. */
static void add_segment(struct gn_sampler_memory *m, const struct gn_tcp_segment *s, gn_time sent)
{
	static struct gn_tcp_events events;
	const enum gn_tcp_event event = gn_tcp_events_add(&events, s, sent);

	if (!event || !m->start)
		return;
	const int64_t t = (int64_t)(sent - gn_wall_now() + gn_now() - m->start);
	const uint64_t n = m->connections_queued;
	struct gn_connection_row *oldest = &m->connections[n % GN_CONNECTION_ROWS];

	if (t < 0)
		return;
	if (n - m->connections_taken >= GN_CONNECTION_ROWS ||
	    (oldest->event && (gn_dur)t < oldest->t + GN_SEC)) {
		m->connections_left_out++;
		return;
	}
	*oldest = (struct gn_connection_row){ (gn_dur)t, s->src, s->dst, s->port, (uint16_t)event };
	m->connections_queued++;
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
		add_segment(o->memory, &segment, h->tp_sec * GN_SEC + h->tp_nsec);
}

/* Add the readable packets to @flows, but at most one block, and only while r->read is below @until. */
static void header_ring_read(struct gn_header_ring *r, uint64_t until, const struct gn_sampler_options *o,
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

#define SAMPLER_USER UINT32_C(0x0ffdfffd) /* added to GN_NODE_UID */
/* The sampler outranks the nodes, so it works in short slices and leaves them most of its CPU meanwhile. */
#define SLICE	     (500 * GN_USEC)
#define SLICE_PAUSE  (2 * SLICE)
#define FAULT_MARGIN (10 * GN_MSEC)  /* between the end of a reading and the fault that it anticipates */
#define MARK_TIMEOUT (500 * GN_MSEC) /* for the packets before a mark to become readable */

enum {
	/* Before Linux 6.15, each ring slows down every packet of the machine a little. */
	RINGS_MAX = 32,
	FILES_MAX = 8192, /* in /proc; each takes a page of kernel memory */
	RING_MEMORY = 8 << 20,
	TRAFFIC_ROWS_PER_SECOND = 1000,
	/* An interval is at least this many times as long as the CPU time of a sample. */
	COST_FACTOR = 60,
	COST_FACTOR_WRITTEN = 4, /* if the file sets the interval */
};

struct node {
	struct gn_process_meter gossip, program;
	gn_dur cpu_before; /* totals at time zero */
	struct gn_byte_counts bytes_before;
};

struct sampler {
	const struct gn_sampler_options *o;
	const struct gn_topology *t;
	struct gn_sampler_memory *m;
	struct node *nodes;
	struct gn_byte_counts *bytes; /* by link direction */
	int *sockets;		      /* rtnetlink, by namespace of far ends */
	struct gn_header_ring rings[RINGS_MAX];
	uint32_t n_rings;
	struct gn_flows *flows;
	gn_time start;
	gn_dur sampled, flushed; /* times of the last sample, and of the last rows of traffic */
	bool at_mark;		 /* the rings are read only up to their marks, to end an interval there */
	bool is_last;
	gn_time slice_began;
	gn_dur paused;	 /* total time between slices */
	gn_dur costs[2]; /* of the last two samples */
	gn_time anticipated;
};

static void reach_stage(const struct sampler *s)
{
	send(s->o->socket, "", 1, MSG_NOSIGNAL);
}

static void queue_row(struct sampler *s, const struct gn_usage_row *row)
{
	const uint64_t head = atomic_load_explicit(&s->m->head, memory_order_relaxed);

	s->m->rows[head % gn_sampler_capacity(s->t)] = *row;
	atomic_store_explicit(&s->m->head, head + 1, memory_order_release);
}

/* ---- traffic ---- */

static void queue_flow(void *context, const struct gn_flow *flow)
{
	struct sampler *s = context;

	queue_row(s, &(struct gn_usage_row){
			     .t = s->sampled, .interval = s->sampled - s->flushed, .flow = *flow });
}

static bool is_before_mark(const struct gn_header_ring *r)
{
	return r->read < r->marked;
}

/* The packets before time zero only tell which ports are the servers'. */
static void end_interval(struct sampler *s)
{
	const gn_dur allowed = GN_MAX(s->sampled - s->flushed, GN_SEC) / (GN_SEC / TRAFFIC_ROWS_PER_SECOND);

	s->at_mark = false;
	for (struct gn_header_ring *r = s->rings; r < s->rings + s->n_rings; r++) {
		s->m->estimated += s->sampled ? r->estimated : 0;
		r->estimated = 0;
	}
	if (!s->sampled) {
		gn_flows_flush(s->flows, NULL, NULL);
		s->m->missed = 0;
	} else if (gn_flows_count(s->flows) <= allowed || s->is_last) {
		s->m->merged += gn_flows_flush(s->flows, queue_flow, s);
		s->flushed = s->sampled;
	}
}

/* Wait until a block of packets is ready, the main process calls, or the time @until; and read the packets.
 */
static void read_packets(struct sampler *s, gn_time until)
{
	struct pollfd fds[RINGS_MAX + 1] = { { .fd = s->o->socket, .events = POLLIN } };
	const gn_time now = gn_now();
	const gn_dur wait = until > now ? GN_MIN(until - now, GN_SEC) : 0;
	bool reached = true;
	char call;

	for (uint32_t i = 0; i < s->n_rings; i++)
		fds[i + 1] = (struct pollfd){
			.fd = !s->at_mark || is_before_mark(&s->rings[i]) ? s->rings[i].fd : -1,
			.events = POLLIN,
		};
	ppoll(fds, s->n_rings + 1, &(struct timespec){ (time_t)(wait / GN_SEC), (long)(wait % GN_SEC) },
	      NULL);
	if (fds[0].revents && read(fds[0].fd, &call, 1) <= 0)
		_exit(EXIT_FAILURE);
	for (struct gn_header_ring *r = s->rings; r < s->rings + s->n_rings; r++) {
		header_ring_read(r, s->at_mark ? r->marked : UINT64_MAX, s->o, s->flows);
		reached &= !is_before_mark(r);
	}
	if (s->at_mark && reached)
		end_interval(s);
}

static void mark_rings(struct sampler *s)
{
	for (uint32_t i = 0; i < s->n_rings; i++)
		s->m->missed += header_ring_mark(&s->rings[i]);
	s->at_mark = s->n_rings;
}

static void read_to_marks(struct sampler *s)
{
	const gn_time deadline = gn_now() + MARK_TIMEOUT;

	if (s->at_mark)
		read_packets(s, 0);
	while (s->at_mark && gn_now() < deadline)
		read_packets(s, deadline);
	if (s->at_mark)
		end_interval(s);
}

/* ---- resources ---- */

static void pause_if_due(struct sampler *s)
{
	const gn_time now = gn_now();

	if (now - s->slice_began < SLICE || s->m->end)
		return;
	read_packets(s, now + SLICE_PAUSE);
	s->slice_began = gn_now();
	s->paused += s->slice_began - now;
}

/* The guest counts CPU time only in coarse ticks. */
static gn_dur cost_clock(const struct sampler *s)
{
	return s->o->in_guest ? gn_now() - s->paused : gn_own_thread_cpu();
}

static gn_dur sample_cost(const struct sampler *s)
{
	return GN_MIN(s->costs[0], s->costs[1]);
}

static void read_processes(struct sampler *s)
{
	s->slice_began = gn_now();
	for (uint32_t node = 0; node < s->t->n_nodes; node++) {
		process_meter_read(&s->nodes[node].gossip, s->o->pids[node].gossip, NULL);
		if (s->t->nodes[node].program)
			process_meter_read(&s->nodes[node].program, s->o->pids[node].supervisor,
					   &gn_shared_slice(s->o->shared, gn_runner_of(s->t, node))
						    ->counters.reaped_cpu);
		pause_if_due(s);
	}
}

static bool read_interfaces(struct sampler *s)
{
	struct gn_err why;

	s->slice_began = gn_now();
	for (uint32_t i = 0; i < s->o->ends->n_netns; i++) {
		if (byte_counts_read(s->bytes, s->o->ends, i, s->sockets[i], &why) < 0) {
			gn_fail(&s->m->resource_warning, 0, "some samples lack the network bytes: %s",
				why.text);
			return false;
		}
		pause_if_due(s);
	}
	return true;
}

static void queue_node(struct sampler *s, uint32_t node, bool has_bytes, bool sees_processes)
{
	const struct gn_node *planned = &s->t->nodes[node];
	struct node *n = &s->nodes[node];
	const gn_dur cpu = n->gossip.cpu + n->program.cpu;
	struct gn_byte_counts bytes = { 0 };

	for (uint32_t k = 0; k < planned->n_ports; k++) {
		const struct gn_port *port = &s->t->ports[planned->first_port + k];

		bytes.sent += s->bytes[2 * port->link + port->end].sent;
		bytes.received += s->bytes[2 * port->link + port->end].received;
	}
	if (!s->sampled) {
		n->cpu_before = cpu;
		n->bytes_before = bytes;
	}
	queue_row(s,
		  &(struct gn_usage_row){ .t = s->sampled,
					  .resource = {
						  .node = node,
						  .has_process = sees_processes &&
								 (planned->program || gn_gossips(s->t, node)),
						  .has_bytes = has_bytes,
						  .cpu = cpu - n->cpu_before,
						  .memory = n->gossip.memory + n->program.memory,
						  .sent = bytes.sent - n->bytes_before.sent,
						  .received = bytes.received - n->bytes_before.received,
					  } });
}

static void sample(struct sampler *s, gn_dur t)
{
	const gn_dur before = cost_clock(s);
	const bool sees_processes = gn_process_usage_works(s->o->parent);

	if (!sees_processes)
		gn_fail(&s->m->resource_warning, 0,
			"CPU time and memory were not recorded, because /proc hides other processes (hidepid) "
			"or does not list children (CONFIG_PROC_CHILDREN)");
	s->sampled = t;
	mark_rings(s);
	const bool has_bytes = read_interfaces(s);

	read_processes(s);
	for (uint32_t node = 0; node < s->t->n_nodes; node++)
		if (!gn_bridges(s->t->nodes[node].kind) && gn_is_local(s->t, node))
			queue_node(s, node, has_bytes, sees_processes);
	s->costs[1] = s->costs[0];
	s->costs[0] = cost_clock(s) - before;
	if (!t)
		s->costs[1] = s->costs[0] / 2; /* the first sample finds all caches cold */
}

/* ---- the schedule of samples ---- */

/* Return the multiple of the planned interval at which sampling stays cheap. */
static gn_dur choose_interval(const struct sampler *s)
{
	const struct gn_usage_plan *plan = s->t->usage;
	const gn_dur least = sample_cost(s) * (plan->interval_written ? COST_FACTOR_WRITTEN : COST_FACTOR);

	return (least / plan->interval + 1) * plan->interval;
}

/*
 * The kernel discards the CPU time of a killed node. Return when to read the processes so as to lose little
 * to the next scheduled fault; GN_NEVER if there is none, or if faults are too frequent for that.
 */
static gn_time anticipation(const struct sampler *s)
{
	const gn_time fault = s->m->next_fault;
	const gn_dur lead = FAULT_MARGIN + 4 * sample_cost(s);

	if (fault == GN_NEVER || fault < s->anticipated + 2 * lead + 4 * COST_FACTOR * sample_cost(s))
		return GN_NEVER;
	return fault - lead;
}

/* Return: false if the run has ended before the time @until. */
static bool wait_until(struct sampler *s, gn_time until)
{
	for (gn_time now = gn_now(); !s->m->end && now < until; now = gn_now()) {
		const gn_time early = anticipation(s);

		if (early <= now) {
			s->anticipated = now;
			read_processes(s);
		} else {
			read_packets(s, GN_MIN(until, early));
		}
	}
	return !s->m->end;
}

static bool has_room(const struct sampler *s)
{
	return s->m->head - s->m->tail <= gn_sample_rows(s->t);
}

static void sample_run(struct sampler *s)
{
	const gn_dur planned = s->t->usage->interval;

	while (!(s->start = s->m->start))
		read_packets(s, GN_NEVER);
	wait_until(s, s->start);
	sample(s, 0);
	read_to_marks(s);
	for (gn_dur due = 0;;) {
		const gn_dur interval = choose_interval(s);

		due = GN_MAX(due + interval, ((gn_now() - s->start) / planned + 1) * planned);
		/* A sample just before the last one would give rates that are mostly noise. */
		if (!wait_until(s, due + planned / 4 > s->t->duration ? GN_NEVER : s->start + due))
			return;
		s->m->longest_interval = GN_MAX(s->m->longest_interval, interval);
		const gn_time now = gn_now();

		if (has_room(s) && !s->m->end) {
			sample(s, now - s->start);
			read_to_marks(s);
		}
	}
}

/* ---- setup ---- */

static void report_unwatched(struct sampler *s)
{
	const struct gn_far_ends *ends = s->o->ends;
	uint32_t unwatched = 0, example = 0;

	for (uint32_t d = 0; d < ends->n_directions; d++)
		if (ends->netns_of[d] != GN_NONE && ends->netns_of[d] >= s->n_rings && !unwatched++)
			example = gn_sender_of(s->t, d);
	if (unwatched)
		gn_fail(&s->m->traffic_warning, 0,
			"the traffic that %u interfaces sent was not recorded, for example of %s: with netem, "
			"it is seen only at switches and at %d other nodes; use --shaper user",
			unwatched, s->t->nodes[example].name, RINGS_MAX - 1);
}

static int open_sockets(struct sampler *s, struct gn_err *err)
{
	const struct gn_far_ends *ends = s->o->ends;
	const uint32_t rings = GN_MIN(ends->n_netns, (uint32_t)RINGS_MAX);
	int ring_error = 0;

	for (uint32_t i = 0; i < ends->n_netns; i++) {
		if (setns(ends->netns[i], CLONE_NEWNET))
			return gn_fail(err, -errno, "cannot enter a network namespace: %m");
		close(ends->netns[i]);
		const int r = gn_nl_open(NETLINK_ROUTE, &s->sockets[i], err);

		if (r < 0)
			return r;
		if (i < rings && !ring_error)
			ring_error =
				header_ring_open(&s->rings[i], ends, i, RING_MEMORY / (i ? 2 * rings : 2));
	}
	s->n_rings = ring_error ? 0 : rings;
	if (ring_error)
		gn_fail(&s->m->traffic_warning, 0,
			"traffic was not recorded: cannot set up a packet ring (CONFIG_PACKET): %s",
			strerror(-ring_error));
	else
		report_unwatched(s);
	return 0;
}

/* Let the meters keep as many files open as the hard limit allows. Return: the new limit. */
static unsigned share_descriptors(struct sampler *s)
{
	enum { SPARE = GN_ALL_GENERATIONS + 8 }; /* each level of a process tree may take one */
	struct rlimit l = { 0 };

	getrlimit(RLIMIT_NOFILE, &l);
	const unsigned limit = (unsigned)GN_MIN(l.rlim_max, (rlim_t)s->o->ends->n_netns + FILES_MAX);

	for (struct node *n = s->nodes; n < s->nodes + s->t->n_nodes; n++)
		n->gossip.files.fd_limit = n->program.files.fd_limit = (int)limit - SPARE;
	return limit;
}

static int set_up(struct sampler *s, struct gn_err *err)
{
	const struct gn_far_ends *ends = s->o->ends;

	s->nodes = gn_alloc(s->t->n_nodes, sizeof(*s->nodes));
	s->bytes = gn_alloc(ends->n_directions, sizeof(*s->bytes));
	s->sockets = gn_alloc(ends->n_netns, sizeof(*s->sockets));
	s->flows = gn_flows_new(s->t);
	int r = open_sockets(s, err);

	gn_priority_set(0, GN_PRIORITY_HIGH);
	if (r == 0)
		r = gn_clear_bounding_set(err);
	/* The sampler parses whatever the nodes send. */
	return r < 0 ? r : gn_privileges_drop(SAMPLER_USER, share_descriptors(s), s->o->parent, err);
}

void gn_sampler_run(const struct gn_sampler_options *o)
{
	static struct sampler s;
	struct gn_err why;

	s = (struct sampler){ .o = o, .t = o->t, .m = o->memory };
	prctl(PR_SET_NAME, "usage-sampler", 0, 0, 0);
	if (set_up(&s, &why) < 0) {
		gn_fail(&s.m->resource_warning, 0, "resources and traffic were not recorded: %s", why.text);
		_exit(EXIT_FAILURE);
	}
	reach_stage(&s);
	sample_run(&s);
	s.is_last = true;
	if (s.m->end > s.start) /* a sample may have begun just as the run ended */
		sample(&s, GN_MAX(s.m->end - s.start, s.sampled + 1));
	reach_stage(&s);
	read_to_marks(&s);
	reach_stage(&s);
	_exit(EXIT_SUCCESS);
}
