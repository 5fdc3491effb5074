/* SPDX-License-Identifier: MIT */
/*
 * The simulated network of a topology with links. Datagrams take the same paths as in a live run:
 * longest-prefix routing at hosts and routers, the LAN's spanning tree through switches, and at most
 * GN_TTL - 1 routers. Each link direction behaves like netem on the sending interface (see link/netem.h),
 * in this order:
 *
 * - Duplication, then loss. A packet chosen for both is forwarded once, and a duplicate may itself be
 * lost. Each copy has its own delay, so copies and packets can overtake each other.
 * - Corruption flips one bit of the frame, independently for each copy. The next node or the destination's
 * UDP checksum rejects the packet, unless the bit is in the source MAC address.
 * - The queue limit drops packets when too many are queued or in flight. It is modeled only for links with
 * a rate or an explicit limit, because the default limit of other links is too large to reach.
 * - Delay, then rate. A packet arrives at max(now + its delay, arrival of the previous packet) plus the
 * transmission time of its frame, which is 42 bytes longer than the payload. A link with a rate therefore
 * never reorders. The hosts of an access network (a switch with `shared: true`) have separate delays but
 * share one rate-limited queue.
 *
 * A sender fragments a datagram that exceeds the MTU of its link or the path MTU that it has learned, and
 * each fragment then travels as a packet of its own. A router fragments an oversized fragment further, but
 * answers an oversized whole datagram, which has the DF flag, with an ICMP error. A switch drops both.
 *
 * TCP segments cross the same links in trains, which split where their packets have different fates.
 *
 * A host or router with the key `drop` discards the packets to the gossip port that reach it.
 *
 * A packet advances from one queue to the next in a single step, because links that only delay, lose and
 * duplicate are stateless. In a topology that injects faults, it advances one link at a time.
 */
#pragma once

#include "link/pair_rules.h"
#include "sim/fragments.h"
#include "topo/paths.h"

/* The headers that count toward a link's rate. */
#define GN_SIM_FRAME_BYTES (GN_SIM_ETHERNET_BYTES + GN_SIM_IP_BYTES + GN_SIM_UDP_BYTES)

/* Maximum number of copies that duplicating links may make of one datagram between two queues. */
#define GN_SIM_COPIES_MAX 65536

/* The position and state of a datagram in flight. */
struct gn_sim_flight {
	uint32_t at;	  /* current node; equals @to on arrival */
	uint32_t to;	  /* node id of the destination */
	uint32_t next;	  /* next hop: the host or router addressed on the current LAN */
	uint16_t size;	  /* bytes of the Ethernet frame */
	uint8_t ttl;	  /* hosts and routers that may still forward the datagram, including the sender */
	bool corrupt : 1; /* the destination will reject the datagram */
	enum gn_sim_access {
		GN_SIM_NO_ACCESS,
		GN_SIM_BEFORE_ACCESS, /* at a switch with a shared rate, before its queue */
		GN_SIM_BEHIND_ACCESS, /* past the shared queue, about to leave the switch */
	} access : 5;
	/* what a firewall sees; only packets to the gossip port can match its rules */
	enum gn_sim_target {
		GN_SIM_UDP_PORT,
		GN_SIM_TCP_PORT,
		GN_SIM_NO_PORT, /* an ICMP error, or a later message on a TCP connection */
	} target : 2;
	/*
	 * Used with fault injection to detect that a link went down under the datagram. @link is the link
	 * being crossed (GN_NONE at the sender), and @changes is that link's count of up/down transitions
	 * when the datagram entered it.
	 */
	uint32_t link;
	uint16_t changes;
};

/*
 * Consecutive TCP packets that travel as one unit, which costs one event per queue however long it is.
 *
 * A train enters a queue when its first packet arrives, and reserves the link for all its packets. Its last
 * packet departs when the link has sent them all, but not before it has arrived itself and been transmitted.
 * Loss and the queue limit act on each packet, and split the train. It also falls apart into single packets
 * on a link that treats them differently, for example with jitter or CoDel, and before a nearly full queue.
 */
struct gn_sim_train {
	gn_dur spread;		  /* time between the arrivals of the first and the last packet */
	uint32_t first;		  /* the caller's number for the first packet */
	uint32_t longest;	  /* ns; a link splits a train that would occupy it for longer */
	uint16_t count;		  /* packets */
	uint16_t size, last_size; /* bytes of each Ethernet frame but the last, and of the last */
	bool may_overtake;	  /* the packet has crossed a link that can reorder */
};

/* Return the time from the arrival of the first packet of @t to that of its packet @i, which counts from 0.
 */
static inline gn_dur gn_sim_train_offset(const struct gn_sim_train *t, uint32_t i)
{
	return i && t->spread ? t->spread * i / (t->count - 1u) : 0;
}

/* Return the @n packets of @t that begin with its packet @i. */
static inline struct gn_sim_train gn_sim_train_part(const struct gn_sim_train *t, uint32_t i, uint32_t n)
{
	struct gn_sim_train part = *t;

	if (n == t->count)
		return part;
	part.spread = gn_sim_train_offset(t, i + n - 1) - gn_sim_train_offset(t, i);
	part.first += i;
	part.count = (uint16_t)n;
	part.last_size = i + n == t->count ? t->last_size : t->size;
	return part;
}

struct gn_sim_network;

/* Packet counters of the simulated network. */
struct gn_sim_network_counts {
	uint64_t lost;	      /* random loss */
	uint64_t queue_drops; /* dropped at full queues */
	uint64_t unreachable; /* no route, or TTL exceeded */
	uint64_t corrupted;   /* rejected because of a flipped bit */
	uint64_t down_drops;  /* dropped by a link that was down or went down */
	uint64_t mtu_drops;   /* too big for the next link, and not fragmented */
	uint64_t duplicated;
};

/**
 * gn_sim_network_new() - create the simulated network of a topology.
 * @t: a topology with links, which must outlive the network. Its seed drives the random numbers.
 * @ret: released with gn_sim_network_free().
 *
 * Return: 0 or -ENOMEM.
 */
int gn_sim_network_new(const struct gn_topology *t, struct gn_sim_network **ret, struct gn_err *err);
struct gn_sim_network *gn_sim_network_free(struct gn_sim_network *n);

/* Return the initial state of a datagram with @size bytes of payload, from node @from to another node @to. */
static inline struct gn_sim_flight gn_sim_flight(uint32_t from, uint32_t to, size_t size)
{
	return (struct gn_sim_flight){
		.at = from,
		.to = to,
		.next = from,
		.size = (uint16_t)(size + GN_SIM_FRAME_BYTES),
		.ttl = GN_TTL,
		.link = GN_NONE,
	};
}

/*
 * Callback: a copy of a datagram reaches node @f->at at time @when. Unless that node is the destination,
 * the caller must call gn_sim_network_move() for the copy at that time. @f is valid only during the
 * callback, which must not call into the network.
 */
typedef void gn_sim_hop_callback(void *host, const struct gn_sim_flight *f, gn_time when);

/**
 * gn_sim_network_move() - forward the datagram @f from its current node toward its destination.
 * @now: must not decrease between calls. Datagrams with equal times enter a link in call order.
 * @land: callback that receives the node that the datagram reaches and the arrival time, which is not
 * before @now. It runs before this function returns: once normally, not at all if the packet is lost, and
 * once per copy if it is duplicated.
 * @host: passed to @land.
 *
 * Return: 0, or -EOVERFLOW if there are more than GN_SIM_COPIES_MAX copies.
 */
int gn_sim_network_move(struct gn_sim_network *n, const struct gn_sim_flight *f, gn_time now,
			gn_sim_hop_callback *land, void *host, struct gn_err *err);

/* Like gn_sim_network_move(), for the TCP packets @train. During each call of @land, *@train is the part that
 * reaches the node, and the time is that of its first packet. The size in @f is ignored. */
int gn_sim_network_move_train(struct gn_sim_network *n, const struct gn_sim_flight *f,
			      struct gn_sim_train *train, gn_time now, gn_sim_hop_callback *land, void *host,
			      struct gn_err *err);

/* Return the MTU that TCP uses from the node @from to the node @to. It is the smallest that the
 * two ends and the routers know; a switch reports none. */
uint32_t gn_sim_network_tcp_mtu(struct gn_sim_network *n, uint32_t from, uint32_t to);

/* A packet that will soon cross the first link of @host: away from it if @sends, otherwise toward it. */
struct gn_sim_turn {
	uint32_t host;
	bool sends;
	const struct gn_link_model *queue; /* set by the network */
};

/* Load the state of those links into the cache. */
void gn_sim_network_prefetch(const struct gn_sim_network *n, struct gn_sim_turn *turns, size_t n_turns);

/* Give the datagram of the next gn_sim_network_move() the delay and loss of its pair of hosts. */
void gn_sim_network_pair(struct gn_sim_network *n, struct gn_pair_effect effect);

/*
 * Return where the network keeps the IP header of the packet that it is moving, or NULL if every datagram
 * fits every link. The caller stores the header there before gn_sim_network_move() and
 * gn_sim_network_stop(), and saves it with the packet in the callback. The header is not part of struct
 * gn_sim_flight, so that simulations without fragments do not pay for it.
 */
struct gn_sim_ip *gn_sim_network_ip(struct gn_sim_network *n);

/* Pass the packet @f, whose header is in gn_sim_network_ip(), to the IP layer of the node that it is
 * addressed to. Return: whether a datagram is now complete. */
bool gn_sim_network_receive(struct gn_sim_network *n, const struct gn_sim_flight *f, gn_time now);

struct gn_sim_capture;

/* Make the network record every frame that crosses a link in the packet capture @c. Before moving a
 * datagram, the caller must then supply its addresses and payload with gn_sim_capture_datagram(). */
void gn_sim_network_capture(struct gn_sim_network *n, struct gn_sim_capture *c);
/* Record a datagram that a partition blocks: the packet capture shows it as lost on its first link. */
void gn_sim_network_stop(struct gn_sim_network *n, const struct gn_sim_flight *f, gn_time now);
/* Return the number under which the packet capture recorded the most recently forwarded datagram on its
 * latest link, for use with gn_sim_capture_arrives(). */
uint32_t gn_sim_network_captured(const struct gn_sim_network *n);

/* Return false if the datagram's link went down while the datagram was crossing it. Call this for each
 * datagram that reaches a node, before forwarding or delivering it. */
bool gn_sim_network_arrives(struct gn_sim_network *n, const struct gn_sim_flight *f);
bool gn_sim_network_train_arrives(struct gn_sim_network *n, const struct gn_sim_flight *f,
				  const struct gn_sim_train *train);

/*
 * Apply the new link parameters @s (delay, loss, rate and so on) to one direction of a link. @direction is
 * 2 * the link index, plus 0 or 1, and must be one that the fault schedule changes (GN_ACTION_SET).
 * Return: true if a new rate has moved a backlog, so that the caller must pass all packets in flight to
 * gn_sim_network_retime().
 */
bool gn_sim_network_shape(struct gn_sim_network *n, uint32_t direction, const struct gn_shape *s,
			  gn_time now);

/* Return the new value of the time @t at which @f, with the settings @pair of its hosts, reaches its node.
 * After the last packet, call gn_sim_network_end_retiming(). */
gn_time gn_sim_network_retime(const struct gn_sim_network *n, const struct gn_sim_flight *f,
			      struct gn_pair_effect pair, gn_time t, gn_time now);
void gn_sim_network_end_retiming(struct gn_sim_network *n);

/* Set a link down or up. A link that goes down accepts no packets and loses those in flight. Only for
 * topologies that inject faults. */
void gn_sim_network_down(struct gn_sim_network *n, uint32_t link, bool down);

/* Return the packet counters of the run so far. The network owns them. */
const struct gn_sim_network_counts *gn_sim_network_counts(const struct gn_sim_network *n);
