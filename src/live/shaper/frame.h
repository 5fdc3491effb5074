/* SPDX-License-Identifier: MIT */
/* Inspects and rewrites Ethernet frames for the userspace shaper, which includes merging TCP segments. A
 * program in a node can send any bytes, so every function here accepts any content and any size. This module
 * makes no system calls. */
#pragma once

#include <linux/virtio_net.h>

#include "live/shaper/address_keys.h"

/* Where a frame is on its link. */
enum gn_frame_stage {
	GN_BEFORE_LINK, /* in the queue of a switch's shared rate */
	GN_ON_LINK,
	GN_AFTER_LINK, /* like GN_BEFORE_LINK */
	/* The remaining stages occur only in distributed runs; see user/links.h. */
	GN_ENTERING,   /* about to enter a link that this machine models */
	GN_ARRIVING,   /* on a link that another machine models */
	GN_EXPORTED,   /* the headers of a frame that another machine will deliver */
	GN_PORT_STATE, /* not a frame: one byte that tells whether the switch has learned the link's host */
};

/* What the addresses of a packet may not show in a topology with NAT. */
struct gn_frame_history {
	uint32_t sender;   /* 1 + the node that sent the packet first, or 0 */
	uint32_t delay_us; /* the sum of the mean delays of the links that have delayed it */
};

struct gn_frame {
	/* Only in a distributed run: when the frame entered its link, and when it reached this machine or 0.
	 */
	gn_time entered, received;
	gn_dur port_delay; /* what the settings of its port add to its time in the current queue */
	struct gn_frame_history history;
	uint32_t direction; /* the link direction that the frame is crossing */
	uint32_t changes;   /* how often that link had gone down or up when the frame entered it */
	uint32_t number;    /* the frame's number in packet captures */
	uint32_t size;	    /* bytes in @data */
	uint16_t origin; /* 1 + the machine that the frame came from; 0 if none, or once it is counted as late
			  */
	bool numbered;	 /* whether @number is valid */
	uint8_t stage;	 /* see enum gn_frame_stage */
	/* Describes the checksum that the sender left unfinished. A packet socket expects it directly before
	 * the data. */
	struct virtio_net_hdr offload;
	uint8_t data[];
};

static inline uint32_t gn_sender_of(const struct gn_topology *t, uint32_t direction)
{
	return t->links[direction / 2].node[direction % 2];
}

/* Return a copy of a frame for the caller to free(), or NULL if out of memory. @tag is a VLAN tag of four
 * bytes that the kernel has taken out of the frame, or NULL. */
struct gn_frame *gn_frame_new(const struct virtio_net_hdr *offload, const uint8_t *data, uint32_t size,
			      const uint8_t *tag);
struct gn_frame *gn_frame_copy(const struct gn_frame *f);
/* Like gn_frame_copy(), but with no more data than gn_frame_addresses() reads. */
struct gn_frame *gn_frame_copy_headers(const struct gn_frame *f);

/* Read the IP addresses of a frame. Return false if a partition never drops the frame: it is not IP, or it
 * is neighbor discovery, which passes like ARP because routers serve all parts. */
bool gn_frame_addresses(const struct gn_frame *f, struct gn_address_key *ret_source,
			struct gn_address_key *ret_destination);

/* The ports of recent fragmented datagrams, which only their first fragments carry. Threads may share it. */
struct gn_fragment_ports {
	_Atomic uint64_t of[1024]; /* a hash of the datagram's identity, and both ports */
};

/* Return the source port of a TCP or UDP packet in the high half and its destination port in the low half, or
 * 0. For VXLAN, which carries multicast between regions, they are those of the inner packet. */
uint32_t gn_frame_ports(const struct gn_frame *f, struct gn_fragment_ports *known);

/* Return whether a frame is IP without a VLAN tag, from a MAC address that a bridge accepts. */
bool gn_frame_is_plain_ip(const struct gn_frame *f);

/* Replace the placeholder MAC address of `lan: direct` by that of the destination; see live/netlink/nft.h. */
void gn_frame_address_on_lan(struct gn_frame *f);

/* If the frame is a gossip datagram from the address @ip (host byte order) to @port, write @sent into its
 * send time, as live/shaper/cut.h does. */
void gn_frame_stamp(struct gn_frame *f, uint32_t ip, uint16_t port, gn_time sent);

/* Return whether the frame's sender supports explicit congestion notification (RFC 3168). */
bool gn_frame_is_ecn_capable(const struct gn_frame *f);
/* Set "congestion experienced" in a frame for which gn_frame_is_ecn_capable() is true. */
void gn_frame_mark_congestion(struct gn_frame *f);

/* Finish the checksum, and then flip the bit that @random selects. */
void gn_frame_corrupt(struct gn_frame *f, uint64_t random);

/* Return a hash of those bytes of an IP packet that switches and routers do not change, or 0 if the frame is
 * not IP. */
uint64_t gn_frame_fingerprint(const struct gn_frame *f);

/* Like gn_frame_fingerprint(), for the bytes that NAT and fragmentation do not change either. Return 0 unless
 * the frame is an IPv4 packet or its first fragment. */
uint64_t gn_frame_identity(const struct gn_frame *f);

/* Consecutive TCP segments of one connection, which the kernel accepts as one packet (segmentation offload).
 * That packet consists of the frame @first and the payloads of the others. */
struct gn_segments {
	struct gn_frame *first;
	uint32_t n;
	uint32_t headers; /* bytes before the payload in each segment; 0 if no further segment may follow */
	uint32_t payload; /* bytes in all segments */
	bool push;	  /* the last segment has the flag PSH */
};

void gn_segments_begin(struct gn_segments *s, struct gn_frame *first);
/* Append @f if it continues the segments. Return: the offset of its payload, or 0 if it does not. */
uint32_t gn_segments_add(struct gn_segments *s, const struct gn_frame *f);
/* Rewrite the headers of the first frame to describe all segments. */
void gn_segments_end(const struct gn_segments *s);
