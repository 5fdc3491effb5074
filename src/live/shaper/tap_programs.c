/* SPDX-License-Identifier: MIT */
#include "live/shaper/tap_programs.h"

#include <linux/if_ether.h>
#include <linux/pkt_cls.h>
#include <sys/sysinfo.h>

#include "live/netlink/request.h"
#include "live/shaper/bpf.h"
#include "live/shaper/hooks.h"

#define ALIGN8(n) (((n) + 7) & ~(uint64_t)7)
#define NUMBERED  INT32_MIN /* flag in skb->priority, which the kernel clears at the other end of the link */

struct tap {
	struct gn_tap base;
	struct gn_tap_options o;
	struct gn_tap_attachment at;
	bool *links;	   /* o.links without the blocked links */
	int scratch;	   /* map */
	int sent, arrived; /* programs */
	struct gn_nl_batch *batch;
};

/* ---- eBPF programs ---- */

enum label { PASS, MISSED, HAS_NUMBER, SHORT, WHOLE };
enum { TAG_AT = 2 * ETH_ALEN, TAG = 4 };
enum { KEY = -4, RECORD = -(int)sizeof(struct gn_tap_record) - 8 };
#define AT(field) offsetof(struct gn_tap_record, field)

/* Set R6 to the packet and R7 to its number. Another tap on the same link may have numbered it already. */
static void emit_number(struct gn_bpf_program *p, const struct tap *t)
{
	EMIT(p, ALU_REG(BPF_MOV, BPF_REG_6, BPF_REG_1), FIELD(BPF_REG_8, priority),
	     JUMP(BPF_JSET, BPF_REG_8, NUMBERED, HAS_NUMBER), ADDRESS(BPF_REG_1, t->at.packet_counter, 0),
	     ALU(BPF_MOV, BPF_REG_2, 1),
	     INSN(BPF_STX | BPF_ATOMIC | BPF_DW, BPF_REG_1, BPF_REG_2, 0, BPF_ADD | BPF_FETCH),
	     ALU_REG(BPF_MOV, BPF_REG_1, BPF_REG_6), CALL(BPF_FUNC_set_hash),
	     ALU(BPF_OR, BPF_REG_8, NUMBERED),
	     STORE(BPF_W, BPF_REG_6, offsetof(struct __sk_buff, priority), BPF_REG_8));
	p->labels[HAS_NUMBER] = p->n;
	EMIT(p, FIELD(BPF_REG_7, hash));
}

/* Fill the header of the record at R8. Set @flip if the interface is the receiving end. */
static void emit_head(struct gn_bpf_program *p, int flip)
{
	EMIT(p, CALL(BPF_FUNC_ktime_get_ns), STORE(BPF_DW, BPF_REG_8, AT(t), BPF_REG_0),
	     STORE(BPF_W, BPF_REG_8, AT(number), BPF_REG_7), FIELD(BPF_REG_1, ifindex),
	     ALU(BPF_SUB, BPF_REG_1, gn_link_ifindex(0, 0)), ALU(BPF_XOR, BPF_REG_1, flip),
	     STORE(BPF_W, BPF_REG_8, AT(direction), BPF_REG_1));
}

/* Copy the packet behind the record header, and set R9 to the number of bytes copied. */
static void emit_copy(struct gn_bpf_program *p, const struct tap *t)
{
	EMIT(p, FIELD(BPF_REG_9, len), STORE(BPF_W, BPF_REG_8, AT(size), BPF_REG_9),
	     JUMP(BPF_JLT, BPF_REG_9, 1, PASS), JUMP(BPF_JLE, BPF_REG_9, t->o.bytes, SHORT),
	     ALU(BPF_MOV, BPF_REG_9, t->o.bytes));
	p->labels[SHORT] = p->n;
	EMIT(p, STORE(BPF_W, BPF_REG_8, AT(captured), BPF_REG_9), ALU_REG(BPF_MOV, BPF_REG_1, BPF_REG_6),
	     ALU(BPF_MOV, BPF_REG_2, 0), ALU_REG(BPF_MOV, BPF_REG_3, BPF_REG_8),
	     ALU(BPF_ADD, BPF_REG_3, AT(data)), ALU_REG(BPF_MOV, BPF_REG_4, BPF_REG_9),
	     CALL(BPF_FUNC_skb_load_bytes), JUMP(BPF_JNE, BPF_REG_0, 0, MISSED));
}

/* The kernel stores a VLAN tag outside the frame. Copy the frame again with a gap, and insert the tag. */
static void emit_tag(struct gn_bpf_program *p)
{
	EMIT(p, FIELD(BPF_REG_1, vlan_present), JUMP(BPF_JEQ, BPF_REG_1, 0, WHOLE),
	     JUMP(BPF_JLE, BPF_REG_9, TAG_AT, WHOLE), ALU_REG(BPF_MOV, BPF_REG_1, BPF_REG_6),
	     ALU(BPF_MOV, BPF_REG_2, TAG_AT), ALU_REG(BPF_MOV, BPF_REG_3, BPF_REG_8),
	     ALU(BPF_ADD, BPF_REG_3, AT(data) + TAG_AT + TAG), ALU_REG(BPF_MOV, BPF_REG_4, BPF_REG_9),
	     ALU(BPF_SUB, BPF_REG_4, TAG_AT), CALL(BPF_FUNC_skb_load_bytes));
	EMIT(p, FIELD(BPF_REG_1, vlan_proto), STORE(BPF_H, BPF_REG_8, AT(data) + TAG_AT, BPF_REG_1),
	     FIELD(BPF_REG_1, vlan_tci), INSN(BPF_ALU | BPF_END | BPF_TO_BE, BPF_REG_1, 0, 0, 16),
	     STORE(BPF_H, BPF_REG_8, AT(data) + TAG_AT + 2, BPF_REG_1), FIELD(BPF_REG_1, len),
	     ALU(BPF_ADD, BPF_REG_1, TAG), STORE(BPF_W, BPF_REG_8, AT(size), BPF_REG_1),
	     ALU(BPF_ADD, BPF_REG_9, TAG), STORE(BPF_W, BPF_REG_8, AT(captured), BPF_REG_9));
	p->labels[WHOLE] = p->n;
}

/* The reader polls the ring, so no wakeup is needed. */
static void emit_output(struct gn_bpf_program *p, const struct tap *t)
{
	EMIT(p, MAP(BPF_REG_1, t->base.maps.ring), ALU_REG(BPF_MOV, BPF_REG_2, BPF_REG_8),
	     ALU_REG(BPF_MOV, BPF_REG_3, BPF_REG_9), ALU(BPF_ADD, BPF_REG_3, AT(data)),
	     ALU(BPF_MOV, BPF_REG_4, BPF_RB_NO_WAKEUP), CALL(BPF_FUNC_ringbuf_output),
	     JUMP(BPF_JEQ, BPF_REG_0, 0, PASS));
}

/* Count a missed packet if necessary. Every packet continues to the next filter. */
static void emit_end(struct gn_bpf_program *p, const struct tap *t)
{
	p->labels[MISSED] = p->n;
	EMIT(p, ADDRESS(BPF_REG_1, t->base.maps.control, offsetof(struct gn_tap_control, missed)),
	     ALU(BPF_MOV, BPF_REG_2, 1),
	     INSN(BPF_STX | BPF_ATOMIC | BPF_DW, BPF_REG_1, BPF_REG_2, 0, BPF_ADD));
	p->labels[PASS] = p->n;
	EMIT(p, ALU(BPF_MOV, BPF_REG_0, TC_ACT_UNSPEC), EXIT());
}

static int load_sent(struct tap *t, struct gn_err *err)
{
	struct gn_bpf_program p = { .n = 0 };

	emit_number(&p, t);
	EMIT(&p, CALL(BPF_FUNC_get_smp_processor_id), STORE(BPF_W, BPF_REG_10, KEY, BPF_REG_0),
	     MAP(BPF_REG_1, t->scratch), ALU_REG(BPF_MOV, BPF_REG_2, BPF_REG_10),
	     ALU(BPF_ADD, BPF_REG_2, KEY), CALL(BPF_FUNC_map_lookup_elem), JUMP(BPF_JEQ, BPF_REG_0, 0, PASS),
	     ALU_REG(BPF_MOV, BPF_REG_8, BPF_REG_0));
	emit_head(&p, 0);
	emit_copy(&p, t);
	emit_tag(&p);
	EMIT(&p, MAP(BPF_REG_1, t->base.maps.ring), ALU(BPF_MOV, BPF_REG_2, BPF_RB_AVAIL_DATA),
	     CALL(BPF_FUNC_ringbuf_query), JUMP(BPF_JGT, BPF_REG_0, GN_TAP_RING_SIZE / 2, MISSED));
	emit_output(&p, t);
	emit_end(&p, t);
	return gn_bpf_load(&p, "gossipnet_sent", &t->sent, err);
}

static int load_arrived(struct tap *t, struct gn_err *err)
{
	struct gn_bpf_program p = { .n = 0 };

	EMIT(&p, ALU_REG(BPF_MOV, BPF_REG_6, BPF_REG_1), FIELD(BPF_REG_7, hash),
	     ALU_REG(BPF_MOV, BPF_REG_8, BPF_REG_10), ALU(BPF_ADD, BPF_REG_8, RECORD),
	     ALU(BPF_MOV, BPF_REG_9, 0), STORE(BPF_DW, BPF_REG_8, AT(size), BPF_REG_9));
	emit_head(&p, 1);
	emit_output(&p, t);
	emit_end(&p, t);
	return gn_bpf_load(&p, "gossipnet_come", &t->arrived, err);
}

/* ---- attaching ---- */

static void queue_end(struct tap *t, uint32_t link, int end, bool on)
{
	const uint32_t index = gn_link_ifindex(link, end);
	const struct gn_topology *topology = t->at.topology;
	const char *a = topology->nodes[topology->links[link].node[0]].name;
	const char *b = topology->nodes[topology->links[link].node[1]].name;

	for (int arrived = 1; arrived >= 0; arrived--) {
		struct nlmsghdr *m =
			gn_nl_request(t->batch, "link %s - %s: cannot attach the packet capture", a, b);

		if (on)
			gn_msg_tap(m, index, arrived, arrived ? t->arrived : t->sent, t->at.handle);
		else
			gn_msg_untap(m, index, arrived, t->at.handle);
		gn_hooks_address(topology->n_links, m);
	}
}

/* Attach or detach the programs at all captured links of @node. */
static int attach_at(struct tap *t, uint32_t node, int socket, bool on, struct gn_err *err)
{
	const struct gn_topology *topology = t->at.topology;
	const struct gn_node *n = &topology->nodes[node];

	gn_nl_use(t->batch, socket);
	for (uint32_t i = 0; i < n->n_ports; i++) {
		const struct gn_port *port = &topology->ports[n->first_port + i];

		if (t->links[port->link])
			queue_end(t, port->link, (int)port->end, on);
	}
	return gn_nl_flush(t->batch, err);
}

static bool has_links(const struct tap *t, uint32_t node)
{
	const struct gn_topology *topology = t->at.topology;
	const struct gn_node *n = &topology->nodes[node];
	bool has = false;

	for (uint32_t i = 0; i < n->n_ports && !has; i++)
		has = t->links[topology->ports[n->first_port + i].link];
	return has;
}

static int attach(struct tap *t, bool on, struct gn_err *err)
{
	const struct gn_topology *topology = t->at.topology;
	GN_NETNS_GUARD home = { .fd = -1 };
	GN_CLEANUP(gn_close_p) int switches = -1;
	int r = gn_netns_guard_open(&home, err);

	for (uint32_t v = 0; !r && v < topology->n_nodes; v++) {
		const bool bridges = gn_bridges(topology->nodes[v].kind);
		GN_CLEANUP(gn_close_p) int consumer = -1;

		if (!has_links(t, v))
			continue;
		if (!bridges)
			r = gn_netns_open(t->at.netns->nodes[v], &consumer, err);
		else if (switches < 0)
			r = gn_netns_open(t->at.netns->switches, &switches, err);
		if (!r)
			r = attach_at(t, v, bridges ? switches : consumer, on, err);
	}
	return r;
}

/* ---- creating and freeing ---- */

static int create_maps(struct tap *t, struct gn_err *err)
{
	const struct gn_tap_control control = { .start = t->o.start };
	int r = gn_bpf_map(BPF_MAP_TYPE_RINGBUF, 0, 0, 0, GN_TAP_RING_SIZE, &t->base.maps.ring, err);

	if (!r)
		r = gn_bpf_map(BPF_MAP_TYPE_ARRAY, BPF_F_MMAPABLE, sizeof(uint32_t), sizeof(control), 1,
			       &t->base.maps.control, err);
	if (!r)
		r = gn_bpf_write(t->base.maps.control, &control, err);
	/* One scratch record per CPU; the elements of a per-CPU array are too small for large packets. */
	return r ? r
		 : gn_bpf_map(BPF_MAP_TYPE_ARRAY, 0, sizeof(uint32_t),
			      ALIGN8(sizeof(struct gn_tap_record) + t->o.bytes + TAG),
			      (uint32_t)get_nprocs_conf(), &t->scratch, err);
}

static int set_up(struct tap *t, struct gn_err *err)
{
	const struct gn_topology *topology = t->at.topology;

	t->links = gn_alloc(topology->n_links, sizeof(*t->links));
	t->batch = gn_alloc(1, sizeof(*t->batch));
	for (uint32_t i = 0; i < topology->n_links; i++) /* a blocked link carries nothing */
		t->links[i] = t->o.links[i] && !topology->links[i].blocked;
	int r = create_maps(t, err);

	if (r || !topology->n_links)
		return r;
	r = load_sent(t, err);
	if (!r)
		r = load_arrived(t, err);
	return r ? r : attach(t, true, err);
}

static void detach(struct gn_tap *base)
{
	struct tap *t = (struct tap *)base;

	if (t->arrived >= 0)
		attach(t, false, NULL);
	gn_close_p(&t->scratch);
	gn_close_p(&t->sent);
	gn_close_p(&t->arrived);
	free(t->links);
	free(t->batch);
}

int gn_tap_attach(const struct gn_tap_attachment *at, const struct gn_tap_options *o, struct gn_tap **ret,
		  struct gn_err *err)
{
	struct tap *t = gn_alloc(1, sizeof(*t));

	*t = (struct tap){ .base = { .maps = { .ring = -1, .control = -1 }, .detach = detach },
			   .o = *o,
			   .at = *at,
			   .scratch = -1,
			   .sent = -1,
			   .arrived = -1 };
	const int r = set_up(t, err);

	*ret = r ? gn_tap_free(&t->base) : &t->base;
	return r;
}
