/* SPDX-License-Identifier: MIT */
#include "live/shaper/frame.h"

#include <arpa/inet.h>
#include <endian.h>
#include <linux/if_ether.h>
#include <string.h>

#include "topo/ethernet.h"

_Static_assert(offsetof(struct gn_frame, data) ==
		       offsetof(struct gn_frame, offload) + sizeof(struct virtio_net_hdr),
	       "the data must follow the offload header");

/* Sizes of the headers, and offsets within them. */
enum { ETHERTYPE = 2 * ETH_ALEN, TAG = 4 };
enum {
	IPV4_TOS = 1,
	IPV4_LENGTH,
	IPV4_ID = 4,
	IPV4_FRAGMENT = 6,
	IPV4_PROTOCOL = 9,
	IPV4_CHECKSUM,
	IPV4_FROM = 12
};
enum { IPV4_TO = 16, IPV4 = 20 };
enum { IPV6_LENGTH = 4, IPV6_NEXT = 6, IPV6_FROM = 8, IPV6_TO = 24, IPV6 = 40 };
enum { UDP_TO = 2, UDP = 8 };
enum { TCP_SEQUENCE = 4, TCP_ACK = 8, TCP_OFFSET = 12, TCP_FLAGS, TCP_WINDOW, TCP_CHECKSUM = 16, TCP = 20 };

enum { MORE_FRAGMENTS = 0x2000, FRAGMENT_OFFSET = 0x1fff };
enum { PLAIN_IPV4 = 0x45, DONT_FRAGMENT = 0x4000, FLAG_PSH = 0x08, FLAG_ACK = 0x10 };

static uint16_t get16(const uint8_t *p)
{
	return (uint16_t)(p[0] << 8 | p[1]);
}

static uint32_t get32(const uint8_t *p)
{
	return (uint32_t)get16(p) << 16 | get16(p + 2);
}

static void put16(uint8_t *p, uint32_t value)
{
	p[0] = (uint8_t)(value >> 8);
	p[1] = (uint8_t)value;
}

/* Replace a word of an IPv4 header, and update the header's checksum: RFC 1624, equation 3. */
static void replace_ipv4_word(uint8_t *ip, int at, uint16_t value)
{
	const uint64_t sum =
		(uint64_t)(uint16_t)~get16(ip + IPV4_CHECKSUM) + (uint16_t)~get16(ip + at) + value;

	put16(ip + at, value);
	put16(ip + IPV4_CHECKSUM, (uint16_t)~gn_ip_fold(sum));
}

static bool has_unfinished_checksum(const struct gn_frame *f)
{
	return f->offload.flags & VIRTIO_NET_HDR_F_NEEDS_CSUM;
}

struct gn_frame *gn_frame_new(const struct virtio_net_hdr *offload, const uint8_t *data, uint32_t size,
			      const uint8_t *tag)
{
	const uint32_t gap = tag && size >= ETHERTYPE ? TAG : 0;
	struct gn_frame *f = malloc(sizeof(*f) + size + gap);

	if (!f)
		return NULL;
	*f = (struct gn_frame){ .size = size + gap, .offload = *offload };
	if (!gap) {
		memcpy(f->data, data, size);
		return f;
	}
	memcpy(f->data, data, ETHERTYPE);
	memcpy(f->data + ETHERTYPE, tag, TAG);
	memcpy(f->data + ETHERTYPE + TAG, data + ETHERTYPE, size - ETHERTYPE);
	f->offload.csum_start += TAG;
	return f;
}

struct gn_frame *gn_frame_copy(const struct gn_frame *f)
{
	struct gn_frame *copy = malloc(sizeof(*f) + f->size);

	return copy ? memcpy(copy, f, sizeof(*f) + f->size) : NULL;
}

struct gn_frame *gn_frame_copy_headers(const struct gn_frame *f)
{
	const uint32_t size = GN_MIN(f->size, (uint32_t)(ETH_HLEN + TAG + IPV6));
	struct gn_frame *copy = malloc(sizeof(*f) + size);

	if (copy) {
		memcpy(copy, f, sizeof(*f) + size);
		copy->size = size;
	}
	return copy;
}

/* The position of an IP header whose fixed part is within the frame. */
struct ip_header {
	uint32_t at;
	int version; /* 4, 6, or 0 if the frame has no such header */
};

static struct ip_header find_ip_after(const struct gn_frame *f, uint32_t ethernet)
{
	uint32_t at = ethernet + ETH_HLEN;
	uint16_t type = f->size >= at + IPV4 ? get16(f->data + ethernet + ETHERTYPE) : 0;

	if (type == ETH_P_8021Q || type == ETH_P_8021AD) {
		type = get16(f->data + ethernet + ETHERTYPE + TAG);
		at += TAG;
	}
	if (type == ETH_P_IP && f->size >= at + IPV4)
		return (struct ip_header){ at, 4 };
	return (struct ip_header){ at, type == ETH_P_IPV6 && f->size >= at + IPV6 ? 6 : 0 };
}

static struct ip_header find_ip(const struct gn_frame *f)
{
	return find_ip_after(f, 0);
}

/* Return whether the frame is untagged IPv4 without options, with @size bytes of the given @protocol, whose
 * checksum is unfinished. Those bytes can change without an update of the checksum. */
static bool is_unfinished(const struct gn_frame *f, uint8_t protocol, uint32_t size)
{
	return f->size >= ETH_HLEN + IPV4 + size && get16(f->data + ETHERTYPE) == ETH_P_IP &&
	       f->data[ETH_HLEN] == PLAIN_IPV4 && f->data[ETH_HLEN + IPV4_PROTOCOL] == protocol &&
	       has_unfinished_checksum(f) && f->offload.csum_start == ETH_HLEN + IPV4 &&
	       f->offload.gso_type == VIRTIO_NET_HDR_GSO_NONE;
}

bool gn_frame_addresses(const struct gn_frame *f, struct gn_address_key *ret_source,
			struct gn_address_key *ret_destination)
{
	enum { DISCOVERY = IPPROTO_ICMPV6 << 8 | 255 }; /* next header and hop limit: RFC 4861, 4.3 */
	const struct ip_header ip = find_ip(f);

	if (ip.version == 4) {
		*ret_source = (struct gn_address_key){ .ipv4 = htonl(get32(f->data + ip.at + IPV4_FROM)) };
		*ret_destination = (struct gn_address_key){ .ipv4 = htonl(get32(f->data + ip.at + IPV4_TO)) };
		return true;
	}
	if (!ip.version || get16(f->data + ip.at + IPV6_NEXT) == DISCOVERY)
		return false;
	memcpy(ret_source, f->data + ip.at + IPV6_FROM, sizeof(*ret_source));
	memcpy(ret_destination, f->data + ip.at + IPV6_TO, sizeof(*ret_destination));
	return true;
}

/* What follows the headers of an IP packet. */
struct payload {
	uint32_t at;
	uint8_t protocol;
	bool continues;	   /* it is a fragment other than the first */
	uint64_t datagram; /* for a fragment, a hash of its addresses and its ID; otherwise 0 */
};

static struct payload find_ipv4_payload(const struct gn_frame *f, uint32_t at)
{
	const uint8_t *ip = f->data + at;
	const uint16_t fragment = get16(ip + IPV4_FRAGMENT);
	struct payload p = { at + 4 * (ip[0] & 0xfu), ip[IPV4_PROTOCOL], fragment & FRAGMENT_OFFSET, 0 };

	if (p.continues || fragment & MORE_FRAGMENTS)
		p.datagram = gn_hash_bytes(gn_hash_bytes(GN_HASH_START, ip + IPV4_ID, 2), ip + IPV4_FROM, 8);
	return p;
}

/* Skip the extension headers of RFC 8200, section 4. */
static struct payload find_ipv6_payload(const struct gn_frame *f, uint32_t at)
{
	enum { UNIT = 8, LENGTH = 1, OFFSET = 2, ID = 4 };
	const uint8_t *ip = f->data + at;
	struct payload p = { .at = at + IPV6, .protocol = ip[IPV6_NEXT] };

	for (; !p.continues && p.at + UNIT <= f->size; p.at += UNIT) {
		const uint8_t *h = f->data + p.at;

		if (p.protocol == IPPROTO_FRAGMENT) {
			p.continues = get16(h + OFFSET) >= UNIT;
			p.datagram =
				gn_hash_bytes(gn_hash_bytes(GN_HASH_START, h + ID, 4), ip + IPV6_FROM, 32);
		} else if (p.protocol == IPPROTO_HOPOPTS || p.protocol == IPPROTO_ROUTING ||
			   p.protocol == IPPROTO_DSTOPTS) {
			p.at += UNIT * h[LENGTH];
		} else {
			break;
		}
		p.protocol = h[0];
	}
	return p;
}

static uint32_t ports_after(const struct gn_frame *f, uint32_t ethernet, struct gn_fragment_ports *known)
{
	enum { VXLAN = 8 }; /* RFC 7348, section 5 */
	const struct ip_header ip = find_ip_after(f, ethernet);

	if (!ip.version)
		return 0;
	const struct payload p = (ip.version == 4 ? find_ipv4_payload : find_ipv6_payload)(f, ip.at);
	_Atomic uint64_t *entry = &known->of[(p.datagram >> 32) % GN_ARRAY_LEN(known->of)];

	if (p.continues) {
		const uint64_t first = *entry;

		return first >> 32 == (uint32_t)p.datagram ? (uint32_t)first : 0;
	}
	const bool has_ports =
		(p.protocol == IPPROTO_TCP || p.protocol == IPPROTO_UDP) && p.at + UDP <= f->size;
	uint32_t ports = has_ports ? get32(f->data + p.at) : 0;

	if (!ethernet && p.protocol == IPPROTO_UDP && (uint16_t)ports == GN_VXLAN_PORT)
		ports = ports_after(f, p.at + UDP + VXLAN, known);
	if (p.datagram)
		*entry = p.datagram << 32 | ports;
	return ports;
}

uint32_t gn_frame_ports(const struct gn_frame *f, struct gn_fragment_ports *known)
{
	return ports_after(f, 0, known);
}

bool gn_frame_is_plain_ip(const struct gn_frame *f)
{
	const struct ip_header ip = find_ip(f);

	return ip.version && ip.at == ETH_HLEN && !(f->data[ETH_ALEN] & 1);
}

void gn_frame_address_on_lan(struct gn_frame *f)
{
	const struct ip_header ip = find_ip(f);
	uint8_t placeholder[ETH_ALEN];

	gn_mac_of(GN_LAN_MAC_IP, placeholder);
	if (ip.version == 4 && ip.at == ETH_HLEN && !memcmp(f->data, placeholder, ETH_ALEN))
		gn_mac_of(get32(f->data + ETH_HLEN + IPV4_TO), f->data);
}

void gn_frame_stamp(struct gn_frame *f, uint32_t ip, uint16_t port, gn_time sent)
{
	enum { DATAGRAM = ETH_HLEN + IPV4 + UDP, SENT = DATAGRAM + 12 };
	const uint8_t magic[] = { 'G', 'n', GN_WIRE_VERSION };
	const uint64_t value = htobe64(sent);

	if (is_unfinished(f, IPPROTO_UDP, UDP + GN_WIRE_HEADER) &&
	    get32(f->data + ETH_HLEN + IPV4_FROM) == ip &&
	    get16(f->data + ETH_HLEN + IPV4 + UDP_TO) == port &&
	    !memcmp(f->data + DATAGRAM, magic, sizeof(magic)))
		memcpy(f->data + SENT, &value, sizeof(value));
}

/* Return the mask of the ECN field in the second byte of an IP header. */
static uint8_t ecn_mask(struct ip_header ip)
{
	return ip.version == 4 ? 0x03 : 0x30;
}

bool gn_frame_is_ecn_capable(const struct gn_frame *f)
{
	const struct ip_header ip = find_ip(f);

	return ip.version && f->data[ip.at + IPV4_TOS] & ecn_mask(ip);
}

void gn_frame_mark_congestion(struct gn_frame *f)
{
	const struct ip_header ip = find_ip(f);

	if (ip.version == 4)
		replace_ipv4_word(f->data + ip.at, 0, get16(f->data + ip.at) | ecn_mask(ip));
	else if (ip.version)
		f->data[ip.at + IPV4_TOS] |= ecn_mask(ip);
}

/* The kernel's skb_checksum_help(). The checksum field holds the sum of the pseudo header. */
static void finish_checksum(struct gn_frame *f)
{
	const uint32_t start = f->offload.csum_start, field = start + f->offload.csum_offset;

	if (has_unfinished_checksum(f) && field + 2 <= f->size) {
		const uint16_t sum = (uint16_t)~gn_ip_fold(gn_ip_sum(0, f->data + start, f->size - start));

		put16(f->data + field, sum ? sum : 0xffff);
	}
	f->offload = (struct virtio_net_hdr){ .flags = 0 };
}

void gn_frame_corrupt(struct gn_frame *f, uint64_t random)
{
	finish_checksum(f);
	if (f->size)
		f->data[random / 8 % f->size] ^= (uint8_t)(1 << random % 8);
}

uint64_t gn_frame_fingerprint(const struct gn_frame *f)
{
	enum { TRANSPORT = 16 }; /* ports and sequence numbers, or the start of a datagram */
	const struct ip_header ip = find_ip(f);
	const uint32_t from = ip.at + (ip.version == 4 ? IPV4_FROM : IPV6_FROM);
	const uint32_t to = GN_MIN(ip.at + (ip.version == 4 ? IPV4 : IPV6) + TRANSPORT, f->size);

	if (!ip.version)
		return 0;
	/* The lengths of both versions, and the identification of IPv4, are within these four bytes. */
	const uint64_t h = gn_hash_bytes(GN_HASH_START, f->data + ip.at + IPV4_LENGTH, 4);

	return gn_hash_bytes(h, f->data + from, to - from);
}

/* Merged TCP segments get new IDs. The body of an ICMP error is translated too. */
uint64_t gn_frame_identity(const struct gn_frame *f)
{
	enum { ICMP_SEQUENCE = 6, UDP_LENGTH = 4, PAYLOAD = 16 };
	const struct ip_header header = find_ip(f);
	const uint8_t *ip = f->data + header.at;
	uint8_t transport[UDP + PAYLOAD] = { 0 };

	if (header.version != 4 || get16(ip + IPV4_FRAGMENT) & FRAGMENT_OFFSET)
		return 0;
	const uint32_t at = GN_MIN(header.at + 4 * (ip[0] & 0xfu), f->size);
	const uint64_t h = gn_hash_bytes(GN_HASH_START, ip + IPV4_PROTOCOL, 1),
		       id = gn_hash_bytes(h, ip + IPV4_ID, 2);

	memcpy(transport, f->data + at, GN_MIN(f->size - at, (uint32_t)sizeof(transport)));
	if (ip[IPV4_PROTOCOL] == IPPROTO_TCP)
		return gn_hash_bytes(h, transport + TCP_SEQUENCE, TCP_OFFSET - TCP_SEQUENCE);
	if (ip[IPV4_PROTOCOL] == IPPROTO_ICMP)
		return gn_hash_bytes(gn_hash_bytes(id, transport, 2), transport + ICMP_SEQUENCE, 2);
	return gn_hash_bytes(gn_hash_bytes(id, transport + UDP_LENGTH, 2), transport + UDP, PAYLOAD);
}

/* ---- segmentation offload; the conditions are those of the kernel's tcp_gro_receive() ---- */

/* Return the size of all headers of a TCP segment that carries ordinary data, or 0 for any other frame. */
static uint32_t headers_of_segment(const struct gn_frame *f)
{
	if (!is_unfinished(f, IPPROTO_TCP, TCP))
		return 0;
	const uint8_t *ip = f->data + ETH_HLEN, *tcp = ip + IPV4;
	const uint32_t tcp_size = 4 * (uint32_t)(tcp[TCP_OFFSET] >> 4), size = ETH_HLEN + IPV4 + tcp_size;

	return tcp_size >= TCP && size < f->size && get16(ip + IPV4_LENGTH) == f->size - ETH_HLEN &&
			       get16(ip + IPV4_FRAGMENT) == DONT_FRAGMENT &&
			       (tcp[TCP_FLAGS] & ~FLAG_PSH) == FLAG_ACK
		       ? size
		       : 0;
}

static bool has_push(const struct gn_frame *f)
{
	return f->data[ETH_HLEN + IPV4 + TCP_FLAGS] & FLAG_PSH;
}

void gn_segments_begin(struct gn_segments *s, struct gn_frame *first)
{
	const uint32_t headers = headers_of_segment(first);

	*s = (struct gn_segments){ .first = first,
				   .n = 1,
				   .headers = headers && !has_push(first) ? headers : 0,
				   .payload = first->size - headers };
}

/* Return whether two segments have equal headers, except for the fields that differ within a flow. */
static bool is_same_flow(const uint8_t *a, const uint8_t *b, uint32_t headers)
{
	enum { AT_IP = ETH_HLEN, AT_TCP = AT_IP + IPV4 };
	const uint32_t ranges[][2] = {
		{ 0, AT_IP + IPV4_LENGTH },
		{ AT_IP + IPV4_FRAGMENT, AT_IP + IPV4_CHECKSUM },
		{ AT_IP + IPV4_FROM, AT_TCP + TCP_SEQUENCE },
		{ AT_TCP + TCP_ACK, AT_TCP + TCP_FLAGS },
		{ AT_TCP + TCP_WINDOW, AT_TCP + TCP_CHECKSUM },
		{ AT_TCP + TCP_CHECKSUM + 2, headers },
	};

	for (size_t i = 0; i < GN_ARRAY_LEN(ranges); i++)
		if (memcmp(a + ranges[i][0], b + ranges[i][0], ranges[i][1] - ranges[i][0]))
			return false;
	return true;
}

uint32_t gn_segments_add(struct gn_segments *s, const struct gn_frame *f)
{
	const uint32_t headers = s->headers;

	if (!headers || headers_of_segment(f) != headers || f->size > s->first->size)
		return 0;
	const uint8_t *first = s->first->data + ETH_HLEN, *ip = f->data + ETH_HLEN;

	if (s->payload + f->size > UINT16_MAX || !is_same_flow(s->first->data, f->data, headers) ||
	    get16(ip + IPV4_ID) != (uint16_t)(get16(first + IPV4_ID) + s->n) ||
	    get32(ip + IPV4 + TCP_SEQUENCE) != get32(first + IPV4 + TCP_SEQUENCE) + s->payload)
		return 0;
	s->n++;
	s->payload += f->size - headers;
	s->push = has_push(f);
	if (s->push || f->size < s->first->size)
		s->headers = 0;
	return headers;
}

void gn_segments_end(const struct gn_segments *s)
{
	if (s->n == 1)
		return;
	struct gn_frame *f = s->first;
	uint8_t *ip = f->data + ETH_HLEN, *tcp = ip + IPV4;
	const uint32_t headers = headers_of_segment(f), each = f->size - headers;

	replace_ipv4_word(ip, IPV4_LENGTH, (uint16_t)(headers - ETH_HLEN + s->payload));
	/* The sum of the pseudo header includes the length. */
	put16(tcp + TCP_CHECKSUM, gn_ip_fold((uint64_t)get16(tcp + TCP_CHECKSUM) + s->payload - each));
	tcp[TCP_FLAGS] |= s->push ? FLAG_PSH : 0;
	f->offload.gso_type = VIRTIO_NET_HDR_GSO_TCPV4;
	f->offload.gso_size = (uint16_t)each;
	f->offload.hdr_len = (uint16_t)headers;
}
