/* SPDX-License-Identifier: MIT */
/* Assembles, loads and controls the eBPF programs at the ends of every link, which drop the packets that a
 * fault blocks and stamp gossip datagrams with their send time. */
#include "live/shaper/cut.h"

#include <arpa/inet.h>
#include <linux/if_ether.h>
#include <linux/in.h>
#include <linux/pkt_cls.h>
#include <string.h>

#include "live/netlink/request.h"
#include "live/shaper/address_keys.h"
#include "live/shaper/bpf.h"
#include "live/shaper/hooks.h"

/*
 * The eBPF programs and this process share one-element array maps, which this process writes with bpf(2).
 * That call copies the element in no defined order, so each decision of a program depends on a single
 * byte: whether a link is down, which class a node is in, whether one class reaches another, which table
 * is active. The maps are not mmap()ed because User-Mode Linux leaves such a mapping in forked children,
 * where it hides their own mappings.
 *
 * The tables, of which this process keeps a copy:
 *	uint32_t changes[n_links]	number of times the link went down or up; odd while it is down
 *	uint8_t class_of[n_nodes][2]	the node's class, in each of two alternating tables
 *	uint8_t blocked[2][256][256]	by table, sender's class and receiver's class; in a map of its own
 */
struct counters {
	uint64_t partitioned, down; /* packets dropped */
};

/* The partition word holds these two bits, and above them a generation number that never repeats. */
#define TABLE  1
#define ACTIVE 2

struct gn_cut {
	uint32_t n_links, n_nodes;
	int count_bits;					    /* see emit_mark() */
	uint16_t port;					    /* UDP port of the gossip protocol */
	int tables, matrix, partition, counters, addresses; /* maps */
	int ingress, egress, relay;			    /* programs */
	uint32_t *changes;				    /* local copy of the tables */
	uint8_t *class_of;				    /* in the same allocation as @changes */
	uint8_t blocked[2][GN_REACH_CLASSES][GN_REACH_CLASSES];
	size_t tables_size;	 /* bytes */
	uint64_t partition_word; /* current partition word */
};

/* Offsets on the stack of the eBPF programs. */
enum { HERE = -120, SOURCE = -104, DESTINATION = -88, NOW = -72, HEADERS = -64, ATTEMPTS = -16 };
enum { INTERFACE = offsetof(struct gn_address_key, interface), IPV4 = offsetof(struct gn_address_key, ipv4) };
enum { ATTEMPTS_MAX = 4, MARK_BITS = 16, COUNT_BITS_MIN = 4 };

enum label {
	PASS,
	DOWN,
	PARTITIONED,
	AGAIN,
	STABLE,
	STAMPED,
	IPV6,
	LOADED,
	KNOWN,
	SENDER,
	MARK,
	UNMARKED,
	DECIDED
};

/* Set R6 to the packet and R7 to the change count of its link. Drop the packet if the link is down. */
static void emit_link(struct gn_bpf_program *p, const struct gn_cut *c)
{
	EMIT(p, ALU_REG(BPF_MOV, BPF_REG_6, BPF_REG_1), FIELD(BPF_REG_2, ifindex),
	     ALU(BPF_SUB, BPF_REG_2, gn_link_ifindex(0, 0)), ALU(BPF_RSH, BPF_REG_2, 1),
	     JUMP(BPF_JGE, BPF_REG_2, c->n_links, PASS), ALU(BPF_LSH, BPF_REG_2, 2),
	     ADDRESS(BPF_REG_1, c->tables, 0), ALU_REG(BPF_ADD, BPF_REG_1, BPF_REG_2),
	     LOAD(BPF_W, BPF_REG_7, BPF_REG_1, 0), JUMP(BPF_JSET, BPF_REG_7, 1, DOWN));
}

/*
 * Write the current time into the send time of a gossip datagram that leaves its originating node. The
 * sender only knows when it began to build the datagram, one system call earlier; in a guest kernel that
 * difference is 0.1 to 0.2 ms.
 */
static void emit_stamp(struct gn_bpf_program *p, uint16_t port)
{
	enum { IP = HEADERS, UDP = IP + 20, DATA = UDP + 8, SENT = DATA + 12, AT = ETH_HLEN - HEADERS };
	const uint8_t magic[2] = { 'G', 'n' };
	uint16_t magic_word;

	memcpy(&magic_word, magic, sizeof(magic_word));
	EMIT(p, FIELD(BPF_REG_1, ingress_ifindex), JUMP(BPF_JNE, BPF_REG_1, 0, STAMPED),
	     FIELD(BPF_REG_1, protocol), JUMP(BPF_JNE, BPF_REG_1, htons(ETH_P_IP), STAMPED),
	     ALU_REG(BPF_MOV, BPF_REG_1, BPF_REG_6), ALU(BPF_MOV, BPF_REG_2, IP + AT),
	     ALU_REG(BPF_MOV, BPF_REG_3, BPF_REG_10), ALU(BPF_ADD, BPF_REG_3, IP),
	     ALU(BPF_MOV, BPF_REG_4, DATA + GN_WIRE_HEADER - IP), CALL(BPF_FUNC_skb_load_bytes),
	     JUMP(BPF_JNE, BPF_REG_0, 0, STAMPED), LOAD(BPF_B, BPF_REG_1, BPF_REG_10, IP),
	     JUMP(BPF_JNE, BPF_REG_1, 0x45, STAMPED), LOAD(BPF_B, BPF_REG_1, BPF_REG_10, IP + 9),
	     JUMP(BPF_JNE, BPF_REG_1, IPPROTO_UDP, STAMPED), LOAD(BPF_H, BPF_REG_1, BPF_REG_10, UDP + 2),
	     JUMP(BPF_JNE, BPF_REG_1, htons(port), STAMPED), LOAD(BPF_H, BPF_REG_1, BPF_REG_10, DATA),
	     JUMP(BPF_JNE, BPF_REG_1, magic_word, STAMPED), LOAD(BPF_B, BPF_REG_1, BPF_REG_10, DATA + 2),
	     JUMP(BPF_JNE, BPF_REG_1, GN_WIRE_VERSION, STAMPED));
	EMIT(p, CALL(BPF_FUNC_ktime_get_ns), INSN(BPF_ALU | BPF_END | BPF_TO_BE, BPF_REG_0, 0, 0, 64),
	     STORE(BPF_DW, BPF_REG_10, NOW, BPF_REG_0), ALU_REG(BPF_MOV, BPF_REG_1, BPF_REG_10),
	     ALU(BPF_ADD, BPF_REG_1, SENT), ALU(BPF_MOV, BPF_REG_2, 8),
	     ALU_REG(BPF_MOV, BPF_REG_3, BPF_REG_10), ALU(BPF_ADD, BPF_REG_3, NOW),
	     ALU(BPF_MOV, BPF_REG_4, 8), ALU(BPF_MOV, BPF_REG_5, 0), CALL(BPF_FUNC_csum_diff),
	     ALU_REG(BPF_MOV, BPF_REG_4, BPF_REG_0), ALU_REG(BPF_MOV, BPF_REG_1, BPF_REG_6),
	     ALU(BPF_MOV, BPF_REG_2, UDP + 6 + AT), ALU(BPF_MOV, BPF_REG_3, 0),
	     ALU(BPF_MOV, BPF_REG_5, BPF_F_MARK_MANGLED_0), CALL(BPF_FUNC_l4_csum_replace),
	     ALU_REG(BPF_MOV, BPF_REG_1, BPF_REG_6), ALU(BPF_MOV, BPF_REG_2, SENT + AT),
	     ALU_REG(BPF_MOV, BPF_REG_3, BPF_REG_10), ALU(BPF_ADD, BPF_REG_3, NOW),
	     ALU(BPF_MOV, BPF_REG_4, 8), ALU(BPF_MOV, BPF_REG_5, 0), CALL(BPF_FUNC_skb_store_bytes));
	p->labels[STAMPED] = p->n;
}

/* Copy @n bytes from the IP header to the stack. */
static void emit_load(struct gn_bpf_program *p, int from, int to, int n, enum label if_short)
{
	EMIT(p, ALU_REG(BPF_MOV, BPF_REG_1, BPF_REG_6), ALU(BPF_MOV, BPF_REG_2, ETH_HLEN + from),
	     ALU_REG(BPF_MOV, BPF_REG_3, BPF_REG_10), ALU(BPF_ADD, BPF_REG_3, to), ALU(BPF_MOV, BPF_REG_4, n),
	     CALL(BPF_FUNC_skb_load_bytes), JUMP(BPF_JNE, BPF_REG_0, 0, if_short));
}

/* Build the key HERE, and zero SOURCE and DESTINATION. */
static void emit_here(struct gn_bpf_program *p)
{
	EMIT(p, ALU(BPF_MOV, BPF_REG_1, 0));
	for (int at = HERE; at < NOW; at += 8)
		EMIT(p, STORE(BPF_DW, BPF_REG_10, at, BPF_REG_1));
	EMIT(p, FIELD(BPF_REG_1, ifindex), STORE(BPF_W, BPF_REG_10, HERE + INTERFACE, BPF_REG_1));
}

static void emit_lookup(struct gn_bpf_program *p, const struct gn_cut *c, int key)
{
	EMIT(p, MAP(BPF_REG_1, c->addresses), ALU_REG(BPF_MOV, BPF_REG_2, BPF_REG_10),
	     ALU(BPF_ADD, BPF_REG_2, key), CALL(BPF_FUNC_map_lookup_elem));
}

/* Set R8 to 1 + the host that owns this interface or else the IPv4 source address, unless R8 has a value. */
static void emit_sender(struct gn_bpf_program *p, const struct gn_cut *c)
{
	EMIT(p, JUMP(BPF_JNE, BPF_REG_8, 0, MARK), FIELD(BPF_REG_1, protocol),
	     JUMP(BPF_JNE, BPF_REG_1, htons(ETH_P_IP), MARK));
	emit_here(p);
	emit_lookup(p, c, HERE);
	EMIT(p, JUMP(BPF_JNE, BPF_REG_0, 0, SENDER));
	emit_load(p, 12, SOURCE + IPV4, 4, MARK);
	emit_lookup(p, c, SOURCE);
	EMIT(p, JUMP(BPF_JEQ, BPF_REG_0, 0, MARK));
	p->labels[SENDER] = p->n;
	EMIT(p, LOAD(BPF_W, BPF_REG_8, BPF_REG_0, 0), ALU(BPF_ADD, BPF_REG_8, 1));
	p->labels[MARK] = p->n;
}

/*
 * A packet carries its link's change count to the other end in tc_index, a 16-bit field that survives a
 * change of namespace. A packet that arrives with an old count was in flight when the link went down. The
 * field also survives forwarding, so with NAT, its bits above c->count_bits hold 1 + the packet's first
 * sender.
 */
static void emit_mark(struct gn_bpf_program *p, const struct gn_cut *c)
{
	if (c->count_bits < MARK_BITS) {
		EMIT(p, FIELD(BPF_REG_8, tc_index), ALU(BPF_RSH, BPF_REG_8, c->count_bits));
		emit_sender(p, c);
		EMIT(p, ALU(BPF_LSH, BPF_REG_8, c->count_bits),
		     ALU(BPF_AND, BPF_REG_7, (1 << c->count_bits) - 1),
		     ALU_REG(BPF_OR, BPF_REG_7, BPF_REG_8));
	}
	EMIT(p, STORE(BPF_W, BPF_REG_6, offsetof(struct __sk_buff, tc_index), BPF_REG_7));
}

static void emit_check_mark(struct gn_bpf_program *p, const struct gn_cut *c)
{
	EMIT(p, FIELD(BPF_REG_1, tc_index), ALU_REG(BPF_XOR, BPF_REG_1, BPF_REG_7),
	     JUMP(BPF_JSET, BPF_REG_1, (1 << c->count_bits) - 1, DOWN));
}

/* Replace the node in R9 by its class, given the partition word in R7. */
static void emit_class_of_node(struct gn_bpf_program *p, const struct gn_cut *c)
{
	EMIT(p, JUMP(BPF_JGE, BPF_REG_9, c->n_nodes, PASS), ALU(BPF_LSH, BPF_REG_9, 1),
	     ALU_REG(BPF_MOV, BPF_REG_1, BPF_REG_7), ALU(BPF_AND, BPF_REG_1, TABLE),
	     ALU_REG(BPF_ADD, BPF_REG_9, BPF_REG_1),
	     ADDRESS(BPF_REG_1, c->tables, c->n_links * sizeof(*c->changes)),
	     ALU_REG(BPF_ADD, BPF_REG_1, BPF_REG_9), LOAD(BPF_B, BPF_REG_9, BPF_REG_1, 0));
}

/* Set R9 to the class of the address at R10 + @offset, given the partition word in R7. With @near, a host
 * that owns this interface takes precedence over the address. */
static void emit_class(struct gn_bpf_program *p, const struct gn_cut *c, int offset, bool near)
{
	if (near) {
		emit_lookup(p, c, HERE);
		EMIT(p, JUMP(BPF_JNE, BPF_REG_0, 0, KNOWN));
	}
	emit_lookup(p, c, offset);
	if (near)
		p->labels[KNOWN] = p->n;
	EMIT(p, JUMP(BPF_JEQ, BPF_REG_0, 0, PASS), LOAD(BPF_W, BPF_REG_9, BPF_REG_0, 0));
	emit_class_of_node(p, c);
}

/* Set R9 to whether packets from the class in R9 to the class in R8 are blocked, given the partition word in
 * R7. */
static void emit_blocked(struct gn_bpf_program *p, const struct gn_cut *c)
{
	EMIT(p, ALU_REG(BPF_MOV, BPF_REG_2, BPF_REG_7), ALU(BPF_AND, BPF_REG_2, TABLE),
	     ALU(BPF_LSH, BPF_REG_2, 8), ALU_REG(BPF_ADD, BPF_REG_2, BPF_REG_9), ALU(BPF_LSH, BPF_REG_2, 8),
	     ALU_REG(BPF_ADD, BPF_REG_2, BPF_REG_8), ADDRESS(BPF_REG_1, c->matrix, 0),
	     ALU_REG(BPF_ADD, BPF_REG_1, BPF_REG_2), LOAD(BPF_B, BPF_REG_9, BPF_REG_1, 0));
}

/* Build the keys HERE, SOURCE and DESTINATION. Neighbor discovery passes, as ARP does, because routers
 * serve all parts. */
static void emit_addresses(struct gn_bpf_program *p)
{
	enum { DISCOVERY = 58 << 8 | 255 }; /* next header and hop limit: RFC 4861, 4.3 */

	emit_here(p);
	EMIT(p, FIELD(BPF_REG_1, protocol), JUMP(BPF_JEQ, BPF_REG_1, htons(ETH_P_IPV6), IPV6),
	     JUMP(BPF_JNE, BPF_REG_1, htons(ETH_P_IP), PASS));
	emit_load(p, 12, SOURCE + IPV4, 4, PASS);
	emit_load(p, 16, DESTINATION + IPV4, 4, PASS);
	EMIT(p, JUMP(BPF_JA, 0, 0, LOADED));
	p->labels[IPV6] = p->n;
	emit_load(p, 6, SOURCE, 2, PASS);
	EMIT(p, LOAD(BPF_H, BPF_REG_1, BPF_REG_10, SOURCE), JUMP(BPF_JEQ, BPF_REG_1, htons(DISCOVERY), PASS));
	emit_load(p, 8, SOURCE, 2 * sizeof(struct gn_address_key), PASS);
	p->labels[LOADED] = p->n;
}

/*
 * Drop IP packets that a partition or a cut blocks. If the partition word changed during the lookup,
 * the next update may be overwriting the table just read, so retry. Drop a packet that never sees a stable
 * word.
 */
static void emit_partition(struct gn_bpf_program *p, const struct gn_cut *c, bool ingress)
{
	EMIT(p, ALU(BPF_MOV, BPF_REG_1, 0), STORE(BPF_DW, BPF_REG_10, ATTEMPTS, BPF_REG_1));
	p->labels[AGAIN] = p->n;
	EMIT(p, ADDRESS(BPF_REG_1, c->partition, 0), LOAD(BPF_DW, BPF_REG_7, BPF_REG_1, 0),
	     ALU_REG(BPF_MOV, BPF_REG_1, BPF_REG_7), ALU(BPF_AND, BPF_REG_1, ACTIVE),
	     JUMP(BPF_JEQ, BPF_REG_1, 0, PASS));
	emit_addresses(p);
	emit_class(p, c, DESTINATION, ingress);
	EMIT(p, ALU_REG(BPF_MOV, BPF_REG_8, BPF_REG_9));
	if (c->count_bits < MARK_BITS) {
		EMIT(p, FIELD(BPF_REG_9, tc_index), ALU(BPF_RSH, BPF_REG_9, c->count_bits),
		     JUMP(BPF_JEQ, BPF_REG_9, 0, UNMARKED), ALU(BPF_SUB, BPF_REG_9, 1));
		emit_class_of_node(p, c);
		emit_blocked(p, c);
		EMIT(p, JUMP(BPF_JNE, BPF_REG_9, 0, DECIDED));
		p->labels[UNMARKED] = p->n;
	}
	emit_class(p, c, SOURCE, !ingress);
	emit_blocked(p, c);
	p->labels[DECIDED] = p->n;
	EMIT(p, ADDRESS(BPF_REG_1, c->partition, 0), LOAD(BPF_DW, BPF_REG_1, BPF_REG_1, 0),
	     JUMP_REG(BPF_JEQ, BPF_REG_1, BPF_REG_7, STABLE), LOAD(BPF_DW, BPF_REG_1, BPF_REG_10, ATTEMPTS),
	     ALU(BPF_ADD, BPF_REG_1, 1), STORE(BPF_DW, BPF_REG_10, ATTEMPTS, BPF_REG_1),
	     JUMP(BPF_JLT, BPF_REG_1, ATTEMPTS_MAX, AGAIN), JUMP(BPF_JA, 0, 0, PARTITIONED));
	p->labels[STABLE] = p->n;
	EMIT(p, JUMP(BPF_JNE, BPF_REG_9, 0, PARTITIONED));
}

/* TC_ACT_STOLEN, unlike TC_ACT_SHOT, reports no error to the sender, just as with netem's loss. */
static void emit_drop(struct gn_bpf_program *p, const struct gn_cut *c, enum label label, size_t counter)
{
	p->labels[label] = p->n;
	EMIT(p, ADDRESS(BPF_REG_1, c->counters, counter), ALU(BPF_MOV, BPF_REG_2, 1),
	     INSN(BPF_STX | BPF_ATOMIC | BPF_DW, BPF_REG_1, BPF_REG_2, 0, BPF_ADD),
	     ALU(BPF_MOV, BPF_REG_0, TC_ACT_STOLEN), EXIT());
}

static void emit_pass(struct gn_bpf_program *p)
{
	p->labels[PASS] = p->n;
	EMIT(p, ALU(BPF_MOV, BPF_REG_0, TC_ACT_UNSPEC), EXIT());
}

enum hook { INGRESS, EGRESS, RELAY };

static int load_program(const struct gn_cut *c, enum hook hook, int *ret, struct gn_err *err)
{
	struct gn_bpf_program p = { .n = 0 };

	emit_link(&p, c);
	if (hook == INGRESS)
		emit_check_mark(&p, c);
	else
		emit_mark(&p, c);
	if (hook == EGRESS)
		emit_stamp(&p, c->port);
	emit_partition(&p, c, hook == INGRESS);
	emit_pass(&p);
	emit_drop(&p, c, DOWN, offsetof(struct counters, down));
	emit_drop(&p, c, PARTITIONED, offsetof(struct counters, partitioned));
	return gn_bpf_load(&p, hook == INGRESS ? "gossipnet_in" : "gossipnet_out", ret, err);
}

static int create_tables(struct gn_cut *c, struct gn_err *err)
{
	c->tables_size = c->n_links * sizeof(*c->changes) + 2 * (size_t)c->n_nodes;
	c->changes = gn_alloc(1, c->tables_size);
	c->class_of = (uint8_t *)(c->changes + c->n_links);
	return gn_bpf_array(c->tables_size, &c->tables, err);
}

static int create_address_map(struct gn_cut *c, const struct gn_topology *t, struct gn_err *err)
{
	GN_CLEANUP(gn_address_keys_done) struct gn_address_keys all;

	gn_address_keys_list(&all, t);
	const int r = gn_bpf_map(BPF_MAP_TYPE_HASH, 0, sizeof(*all.keys), sizeof(*all.nodes), all.n + 1,
				 &c->addresses, err);

	return r ? r : gn_bpf_fill(c->addresses, all.keys, all.nodes, all.n, err);
}

static int set_up(struct gn_cut *c, const struct gn_topology *t, bool relays, struct gn_err *err)
{
	int r = create_tables(c, err);

	if (!r)
		r = gn_bpf_array(sizeof(c->blocked), &c->matrix, err);
	if (!r)
		r = gn_bpf_array(sizeof(c->partition_word), &c->partition, err);
	if (!r)
		r = gn_bpf_array(sizeof(struct counters), &c->counters, err);
	if (!r)
		r = create_address_map(c, t, err);
	if (!r)
		r = load_program(c, INGRESS, &c->ingress, err);
	if (!r && relays)
		r = load_program(c, RELAY, &c->relay, err);
	return r ? r : load_program(c, EGRESS, &c->egress, err);
}

static int count_bits_of(const struct gn_topology *t)
{
	int bits = MARK_BITS;

	while (gn_has_nat(t) && t->n_nodes >> (MARK_BITS - bits))
		bits--;
	return bits < COUNT_BITS_MIN ? MARK_BITS : bits;
}

int gn_cut_new(const struct gn_topology *t, bool relays, struct gn_cut **ret, struct gn_err *err)
{
	struct gn_cut *c = gn_alloc(1, sizeof(*c));

	*c = (struct gn_cut){ .n_links = t->n_links,
			      .n_nodes = t->n_nodes,
			      .count_bits = count_bits_of(t),
			      .port = t->gossip.port,
			      .tables = -1,
			      .matrix = -1,
			      .partition = -1,
			      .counters = -1,
			      .addresses = -1,
			      .ingress = -1,
			      .egress = -1,
			      .relay = -1 };
	const int r = set_up(c, t, relays, err);

	*ret = r ? gn_cut_free(c) : c;
	return r;
}

struct gn_cut *gn_cut_free(struct gn_cut *c)
{
	if (!c)
		return NULL;
	gn_close_p(&c->tables);
	gn_close_p(&c->matrix);
	gn_close_p(&c->partition);
	gn_close_p(&c->counters);
	gn_close_p(&c->addresses);
	gn_close_p(&c->ingress);
	gn_close_p(&c->egress);
	gn_close_p(&c->relay);
	free(c->changes);
	free(c);
	return NULL;
}

void gn_cut_queue(struct gn_nl_batch *b, const struct gn_cut *c, uint32_t index, bool relays,
		  const char *what)
{
	struct nlmsghdr *m = gn_nl_request(b, "%s", what);

	gn_msg_program(m, index, true, c->ingress);
	gn_hooks_address(c->n_links, m);
	m = gn_nl_request(b, "%s", what);
	gn_msg_program(m, index, false, relays ? c->relay : c->egress);
	gn_hooks_address(c->n_links, m);
}

int gn_cut_links(struct gn_cut *c, const uint32_t *links, uint32_t n, bool down, struct gn_err *err)
{
	for (uint32_t i = 0; i < n; i++)
		c->changes[links[i]] += c->changes[links[i]] % 2 != down;
	return gn_bpf_write(c->tables, c->changes, err);
}

/* Fill the inactive table, then activate it with a single store. */
int gn_cut_partition(struct gn_cut *c, const struct gn_reachability *reach, struct gn_err *err)
{
	uint64_t next = (c->partition_word | TABLE | ACTIVE) + 1;
	int r = 0;

	if (reach) {
		next |= ACTIVE | (~c->partition_word & TABLE);
		for (uint32_t i = 0; i < c->n_nodes; i++)
			c->class_of[2 * i + (next & TABLE)] = reach->class_of[i];
		for (uint32_t i = 0; i < reach->n_classes; i++)
			memcpy(c->blocked[next & TABLE][i], &reach->blocked[i * reach->n_classes],
			       reach->n_classes);
		r = gn_bpf_write(c->tables, c->changes, err);
		if (!r)
			r = gn_bpf_write(c->matrix, c->blocked, err);
	}
	if (!r)
		r = gn_bpf_write(c->partition, &next, err);
	if (!r)
		c->partition_word = next;
	return r;
}

int gn_cut_drops(const struct gn_cut *c, uint64_t *ret_partition, uint64_t *ret_down, struct gn_err *err)
{
	struct counters counters = { 0 };
	const int r = gn_bpf_read(c->counters, &counters, err);

	*ret_partition = counters.partitioned;
	*ret_down = counters.down;
	return r;
}
