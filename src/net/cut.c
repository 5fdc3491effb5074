/* SPDX-License-Identifier: MIT */
#include "net/cut.h"

#include <arpa/inet.h>
#include <linux/if_ether.h>
#include <linux/in.h>
#include <linux/pkt_cls.h>
#include <string.h>

#include "gossipnet/protocol.h"
#include "net/bpf.h"
#include "net/hooks.h"
#include "net/request.h"
#include "net/rstp.h"
#include "topo/owners.h"

/*
 * What the programs and this process share are array maps of one element each, written by system calls. A
 * call copies the element in an order of its own, so whatever a program decides by lies within one byte:
 * whether a link is down, which part a node is in, which table is in force. (A map could be mapped into
 * memory; but User-Mode Linux leaves such a mapping in the address space of forked children, where what they
 * map themselves then does not show.)
 *
 * The tables, of which this process keeps a copy:
 *	uint32_t changes[n_links]	how often the link went down or up: odd while it is down
 *	uint8_t part[n_nodes][2]	a node's part, in either of two tables
 */
struct counters {
	uint64_t parted, down; /* packets dropped */
};

/* The partition: these two, and above them its number: never the same twice. */
#define TABLE	 1
#define IN_FORCE 2

struct gn_cut {
	uint32_t n_links, n_nodes;
	uint16_t port;				    /* of gossip */
	int tables, partition, counters, addresses; /* maps */
	int ingress, egress, relay;		    /* programs */
	uint32_t *changes;			    /* the tables */
	uint8_t *part;				    /* in the same memory */
	size_t tables_size;			    /* bytes */
	uint64_t present;			    /* the partition */
};

/* What tells a node: an address of IPv6; or zeros, but for one of IPv4, or for the interface of a host on an
 * ethernet. Whatever passes that is from the host or for it: a broadcast, too, or an address that others have
 * as well. */
struct key {
	uint32_t zeros[2], interface, ipv4;
};

/* On the programs' stack. */
enum { HERE = -120, SOURCE = -104, DESTINATION = -88, NOW = -72, HEADERS = -64, TURNS = -16 };
enum { TURNS_MAX = 4 };

enum label { PASS, DOWN, PARTED, AGAIN, AT_REST, STAMPED, IPV6, LOADED, KNOWN };

/* R6: the packet. R7: how often its link, told by the interface, went down or up. */
static void emit_link(struct gn_bpf_program *p, const struct gn_cut *c)
{
	EMIT(p, ALU_REG(BPF_MOV, BPF_REG_6, BPF_REG_1), FIELD(BPF_REG_2, ifindex),
	     ALU(BPF_SUB, BPF_REG_2, gn_plan_index(0, 0)), ALU(BPF_RSH, BPF_REG_2, 1),
	     JUMP(BPF_JGE, BPF_REG_2, c->n_links, PASS), ALU(BPF_LSH, BPF_REG_2, 2),
	     ADDRESS(BPF_REG_1, c->tables, 0), ALU_REG(BPF_ADD, BPF_REG_1, BPF_REG_2),
	     LOAD(BPF_W, BPF_REG_7, BPF_REG_1, 0), JUMP(BPF_JSET, BPF_REG_7, 1, DOWN));
}

/* A packet bears the number of changes from one end to the other, in a field of 16 bits that no namespace
 * clears: who comes with another number was under way when the link went down. */
static void emit_mark(struct gn_bpf_program *p)
{
	EMIT(p, STORE(BPF_W, BPF_REG_6, offsetof(struct __sk_buff, tc_index), BPF_REG_7));
}

static void emit_check_mark(struct gn_bpf_program *p)
{
	EMIT(p, FIELD(BPF_REG_1, tc_index), ALU(BPF_AND, BPF_REG_7, 0xffff),
	     JUMP_REG(BPF_JNE, BPF_REG_1, BPF_REG_7, DOWN));
}

/*
 * A datagram of gossip that leaves the node where it was made gets the present time as the time of its
 * sending. What the sender knows is when it began to make it, and a system call later it is on its way: in a
 * guest that is a tenth of a millisecond or two.
 */
static void emit_stamp(struct gn_bpf_program *p, uint16_t port)
{
	enum { IP = HEADERS, UDP = IP + 20, DATA = UDP + 8, SENT = DATA + 12, AT = ETH_HLEN - HEADERS };
	const uint8_t magic[2] = { 'G', 'n' };
	uint16_t begins;

	memcpy(&begins, magic, sizeof(begins));
	EMIT(p, FIELD(BPF_REG_1, ingress_ifindex), JUMP(BPF_JNE, BPF_REG_1, 0, STAMPED),
	     FIELD(BPF_REG_1, protocol), JUMP(BPF_JNE, BPF_REG_1, htons(ETH_P_IP), STAMPED),
	     ALU_REG(BPF_MOV, BPF_REG_1, BPF_REG_6), ALU(BPF_MOV, BPF_REG_2, IP + AT),
	     ALU_REG(BPF_MOV, BPF_REG_3, BPF_REG_10), ALU(BPF_ADD, BPF_REG_3, IP),
	     ALU(BPF_MOV, BPF_REG_4, DATA + GN_WIRE_HEADER - IP), CALL(BPF_FUNC_skb_load_bytes),
	     JUMP(BPF_JNE, BPF_REG_0, 0, STAMPED), LOAD(BPF_B, BPF_REG_1, BPF_REG_10, IP),
	     JUMP(BPF_JNE, BPF_REG_1, 0x45, STAMPED), LOAD(BPF_B, BPF_REG_1, BPF_REG_10, IP + 9),
	     JUMP(BPF_JNE, BPF_REG_1, IPPROTO_UDP, STAMPED), LOAD(BPF_H, BPF_REG_1, BPF_REG_10, UDP + 2),
	     JUMP(BPF_JNE, BPF_REG_1, htons(port), STAMPED), LOAD(BPF_H, BPF_REG_1, BPF_REG_10, DATA),
	     JUMP(BPF_JNE, BPF_REG_1, begins, STAMPED), LOAD(BPF_B, BPF_REG_1, BPF_REG_10, DATA + 2),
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

static void emit_lookup(struct gn_bpf_program *p, const struct gn_cut *c, int key)
{
	EMIT(p, MAP(BPF_REG_1, c->addresses), ALU_REG(BPF_MOV, BPF_REG_2, BPF_REG_10),
	     ALU(BPF_ADD, BPF_REG_2, key), CALL(BPF_FUNC_map_lookup_elem));
}

/* R9: the part of the address at R10 + @offset, by the partition R7. @near: a host here is meant instead. */
static void emit_part(struct gn_bpf_program *p, const struct gn_cut *c, int offset, bool near)
{
	if (near) {
		emit_lookup(p, c, HERE);
		EMIT(p, JUMP(BPF_JNE, BPF_REG_0, 0, KNOWN));
	}
	emit_lookup(p, c, offset);
	if (near)
		p->labels[KNOWN] = p->n;
	EMIT(p, JUMP(BPF_JEQ, BPF_REG_0, 0, PASS), LOAD(BPF_W, BPF_REG_9, BPF_REG_0, 0),
	     JUMP(BPF_JGE, BPF_REG_9, c->n_nodes, PASS), ALU(BPF_LSH, BPF_REG_9, 1),
	     ALU_REG(BPF_MOV, BPF_REG_1, BPF_REG_7), ALU(BPF_AND, BPF_REG_1, TABLE),
	     ALU_REG(BPF_ADD, BPF_REG_9, BPF_REG_1),
	     ADDRESS(BPF_REG_1, c->tables, c->n_links * sizeof(*c->changes)),
	     ALU_REG(BPF_ADD, BPF_REG_1, BPF_REG_9), LOAD(BPF_B, BPF_REG_9, BPF_REG_1, 0));
}

/* From the header of IP to the stack. */
static void emit_load(struct gn_bpf_program *p, int from, int to, int n)
{
	EMIT(p, ALU_REG(BPF_MOV, BPF_REG_1, BPF_REG_6), ALU(BPF_MOV, BPF_REG_2, ETH_HLEN + from),
	     ALU_REG(BPF_MOV, BPF_REG_3, BPF_REG_10), ALU(BPF_ADD, BPF_REG_3, to), ALU(BPF_MOV, BPF_REG_4, n),
	     CALL(BPF_FUNC_skb_load_bytes), JUMP(BPF_JNE, BPF_REG_0, 0, PASS));
}

/* The keys HERE, SOURCE and DESTINATION. Neighbour discovery passes, as ARP does: routers serve all parts. */
static void emit_addresses(struct gn_bpf_program *p)
{
	enum { INTERFACE = offsetof(struct key, interface), IPV4 = offsetof(struct key, ipv4) };
	enum { DISCOVERY = 58 << 8 | 255 }; /* next header and hop limit: RFC 4861, 4.3 */

	EMIT(p, ALU(BPF_MOV, BPF_REG_1, 0));
	for (int at = HERE; at < NOW; at += 8)
		EMIT(p, STORE(BPF_DW, BPF_REG_10, at, BPF_REG_1));
	EMIT(p, FIELD(BPF_REG_1, ifindex), STORE(BPF_W, BPF_REG_10, HERE + INTERFACE, BPF_REG_1),
	     FIELD(BPF_REG_1, protocol), JUMP(BPF_JEQ, BPF_REG_1, htons(ETH_P_IPV6), IPV6),
	     JUMP(BPF_JNE, BPF_REG_1, htons(ETH_P_IP), PASS));
	emit_load(p, 12, SOURCE + IPV4, 4);
	emit_load(p, 16, DESTINATION + IPV4, 4);
	EMIT(p, JUMP(BPF_JA, 0, 0, LOADED));
	p->labels[IPV6] = p->n;
	emit_load(p, 6, SOURCE, 2);
	EMIT(p, LOAD(BPF_H, BPF_REG_1, BPF_REG_10, SOURCE), JUMP(BPF_JEQ, BPF_REG_1, htons(DISCOVERY), PASS));
	emit_load(p, 8, SOURCE, 2 * sizeof(struct key));
	p->labels[LOADED] = p->n;
}

/*
 * Where the network is parted, IP from one part to another ends here. If another partition has come
 * meanwhile, its successor may be filling the table just read: look again, and let nothing pass that never
 * finds it at rest.
 */
static void emit_partition(struct gn_bpf_program *p, const struct gn_cut *c, bool ingress)
{
	EMIT(p, ALU(BPF_MOV, BPF_REG_1, 0), STORE(BPF_DW, BPF_REG_10, TURNS, BPF_REG_1));
	p->labels[AGAIN] = p->n;
	EMIT(p, ADDRESS(BPF_REG_1, c->partition, 0), LOAD(BPF_DW, BPF_REG_7, BPF_REG_1, 0),
	     ALU_REG(BPF_MOV, BPF_REG_1, BPF_REG_7), ALU(BPF_AND, BPF_REG_1, IN_FORCE),
	     JUMP(BPF_JEQ, BPF_REG_1, 0, PASS));
	emit_addresses(p);
	emit_part(p, c, SOURCE, !ingress);
	EMIT(p, ALU_REG(BPF_MOV, BPF_REG_8, BPF_REG_9));
	emit_part(p, c, DESTINATION, ingress);
	EMIT(p, ADDRESS(BPF_REG_1, c->partition, 0), LOAD(BPF_DW, BPF_REG_1, BPF_REG_1, 0),
	     JUMP_REG(BPF_JEQ, BPF_REG_1, BPF_REG_7, AT_REST), LOAD(BPF_DW, BPF_REG_1, BPF_REG_10, TURNS),
	     ALU(BPF_ADD, BPF_REG_1, 1), STORE(BPF_DW, BPF_REG_10, TURNS, BPF_REG_1),
	     JUMP(BPF_JLT, BPF_REG_1, TURNS_MAX, AGAIN), JUMP(BPF_JA, 0, 0, PARTED));
	p->labels[AT_REST] = p->n;
	EMIT(p, JUMP_REG(BPF_JNE, BPF_REG_8, BPF_REG_9, PARTED));
}

/* Stolen, not shot: whoever sends is not told, as he is not told of what netem loses. */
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
		emit_check_mark(&p);
	else
		emit_mark(&p);
	if (hook == EGRESS)
		emit_stamp(&p, c->port);
	emit_partition(&p, c, hook == INGRESS);
	emit_pass(&p);
	emit_drop(&p, c, DOWN, offsetof(struct counters, down));
	emit_drop(&p, c, PARTED, offsetof(struct counters, parted));
	return gn_bpf_load(&p, hook == INGRESS ? "gossipnet_in" : "gossipnet_out", ret, err);
}

static int make_tables(struct gn_cut *c, struct gn_err *err)
{
	c->tables_size = c->n_links * sizeof(*c->changes) + 2 * (size_t)c->n_nodes;
	c->changes = calloc(1, c->tables_size);
	if (!c->changes)
		return gn_fail(err, -ENOMEM, "no memory for what can be cut of %u links", c->n_links);
	c->part = (uint8_t *)(c->changes + c->n_links);
	return gn_bpf_array(c->tables_size, &c->tables, err);
}

static struct key key_of(const struct gn_ip *ip)
{
	struct key key = { .ipv4 = 0 };

	memcpy((char *)&key + sizeof(key) - gn_ip_size(ip), ip->bytes, gn_ip_size(ip));
	return key;
}

/* The one that an interface makes of its MAC address: RFC 4291, appendix A. */
static struct key link_local_of(const uint8_t mac[6])
{
	return key_of(&(struct gn_ip){
		AF_INET6,
		{ 0xfe, 0x80, [8] = mac[0] ^ 2, mac[1], mac[2], 0xff, 0xfe, mac[3], mac[4], mac[5] },
		64 });
}

/* Whose is it? */
static int make_addresses(struct gn_cut *c, const struct gn_topology *t, struct gn_err *err)
{
	const struct gn_ethernet *e = t->ethernet;
	uint32_t n = 0;
	GN_CLEANUP(gn_free_p) struct gn_owner *owners = gn_owners_list(t, &n);
	const uint32_t room = n + 1 + (e ? 2 * e->n_interfaces : 0);
	GN_CLEANUP(gn_free_p) struct key *keys = calloc(room, sizeof(*keys));
	GN_CLEANUP(gn_free_p) uint32_t *ids = calloc(room, sizeof(*ids));

	if (!owners || !keys || !ids)
		return gn_fail(err, -ENOMEM, "no memory for the addresses of %u nodes", t->n_nodes);
	for (uint32_t k = 0; k < n; k++) {
		keys[k] = key_of(&owners[k].ip);
		ids[k] = owners[k].node;
	}
	for (uint32_t k = 0; e && k < e->n_interfaces; k++) {
		const struct gn_interface *i = &e->interfaces[k];

		if (gn_bridges(t->nodes[i->node].kind) || i->bridge)
			continue;
		keys[n] = link_local_of(i->mac);
		ids[n++] = i->node;
		if (e->setups[i->node].forwards)
			continue;
		keys[n] = (struct key){ .interface = i->index };
		ids[n++] = i->node;
	}
	const int r = gn_bpf_hash(sizeof(*keys), room, &c->addresses, err);

	return r ? r : gn_bpf_fill(c->addresses, keys, ids, n, err);
}

static int set_up(struct gn_cut *c, const struct gn_topology *t, struct gn_err *err)
{
	int r = make_tables(c, err);

	if (!r)
		r = gn_bpf_array(sizeof(c->present), &c->partition, err);
	if (!r)
		r = gn_bpf_array(sizeof(struct counters), &c->counters, err);
	if (!r)
		r = make_addresses(c, t, err);
	if (!r)
		r = load_program(c, INGRESS, &c->ingress, err);
	if (!r && gn_rstp_serves_any(t))
		r = load_program(c, RELAY, &c->relay, err);
	return r ? r : load_program(c, EGRESS, &c->egress, err);
}

int gn_cut_new(const struct gn_topology *t, struct gn_cut **ret, struct gn_err *err)
{
	struct gn_cut *c = malloc(sizeof(*c));
	int r;

	if (!c)
		return gn_fail(err, -ENOMEM, "no memory");
	*c = (struct gn_cut){ .n_links = t->n_links,
			      .n_nodes = t->n_nodes,
			      .port = t->gossip.port,
			      .tables = -1,
			      .partition = -1,
			      .counters = -1,
			      .addresses = -1,
			      .ingress = -1,
			      .egress = -1,
			      .relay = -1 };
	r = set_up(c, t, err);
	if (r) {
		gn_cut_free(c);
		return r;
	}
	*ret = c;
	return 0;
}

struct gn_cut *gn_cut_free(struct gn_cut *c)
{
	if (!c)
		return NULL;
	gn_close_p(&c->tables);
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
	gn_hooks_end(b, c->n_links, m);
	m = gn_nl_request(b, "%s", what);
	gn_msg_program(m, index, false, relays ? c->relay : c->egress);
	gn_hooks_end(b, c->n_links, m);
}

int gn_cut_links(struct gn_cut *c, const uint32_t *links, uint32_t n, bool down, struct gn_err *err)
{
	for (uint32_t i = 0; i < n; i++)
		c->changes[links[i]] += c->changes[links[i]] % 2 != down;
	return gn_bpf_write(c->tables, c->changes, err);
}

/* The table that is not in force is filled; then one store puts it in force. */
int gn_cut_partition(struct gn_cut *c, const uint8_t *part, struct gn_err *err)
{
	uint64_t next = (c->present | TABLE | IN_FORCE) + 1;
	int r = 0;

	if (part) {
		next |= IN_FORCE | (~c->present & TABLE);
		for (uint32_t i = 0; i < c->n_nodes; i++)
			c->part[2 * i + (next & TABLE)] = part[i];
		r = gn_bpf_write(c->tables, c->changes, err);
	}
	if (!r)
		r = gn_bpf_write(c->partition, &next, err);
	if (!r)
		c->present = next;
	return r;
}

int gn_cut_drops(const struct gn_cut *c, uint64_t *ret_partition, uint64_t *ret_down, struct gn_err *err)
{
	struct counters counters = { 0 };
	int r = gn_bpf_read(c->counters, &counters, err);

	if (r)
		return r;
	*ret_partition = counters.parted;
	*ret_down = counters.down;
	return 0;
}
