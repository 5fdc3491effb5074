/* SPDX-License-Identifier: MIT */
/*
 * An eBPF fast path through a large switch that is split into several Linux bridges (bridges.h), where a
 * frame would otherwise cross three bridges. An eBPF program at each port redirects a unicast frame
 * straight to the destination's port, with the same result as normal forwarding. It leaves all other
 * frames, such as broadcasts, to the bridges.
 */
#include <linux/if_ether.h>
#include <linux/pkt_cls.h>

#include "live/net/builder.h"
#include "live/shaper/bpf.h"

/* Stack offsets of the frame's headers. The last four bytes of the destination MAC are an IPv4 address;
 * see gn_mac_of(). */
enum { FRAME = -38, MAC_IP = FRAME + 2, IP_TO = FRAME + ETH_HLEN + 16, FRAME_END = IP_TO + 4 };
struct port {
	uint32_t index;
	uint32_t max_frame; /* maximum frame length of the port's link */
};
enum label { PASS, ADDRESSED };

/* Set R6 to the frame, and store its destination IPv4 address at MAC_IP. */
static void emit_destination(struct gn_bpf_program *p)
{
	uint8_t mac[6];

	gn_mac_of(0, mac);
	EMIT(p, ALU_REG(BPF_MOV, BPF_REG_6, BPF_REG_1), FIELD(BPF_REG_2, protocol),
	     JUMP(BPF_JNE, BPF_REG_2, htons(ETH_P_IP), PASS), ALU(BPF_MOV, BPF_REG_2, 0),
	     ALU_REG(BPF_MOV, BPF_REG_3, BPF_REG_10), ALU(BPF_ADD, BPF_REG_3, FRAME),
	     ALU(BPF_MOV, BPF_REG_4, FRAME_END - FRAME), CALL(BPF_FUNC_skb_load_bytes),
	     JUMP(BPF_JNE, BPF_REG_0, 0, PASS));
	EMIT(p, LOAD(BPF_H, BPF_REG_1, BPF_REG_10, FRAME),
	     JUMP(BPF_JNE, BPF_REG_1, htons(mac[0] << 8 | mac[1]), PASS),
	     LOAD(BPF_W, BPF_REG_1, BPF_REG_10, MAC_IP),
	     INSN(BPF_ALU | BPF_K | BPF_XOR, BPF_REG_1, 0, 0, htonl(GN_LAN_MAC_IP)),
	     JUMP(BPF_JNE, BPF_REG_1, 0, ADDRESSED), LOAD(BPF_W, BPF_REG_1, BPF_REG_10, IP_TO),
	     STORE(BPF_W, BPF_REG_10, MAC_IP, BPF_REG_1));
	p->labels[ADDRESSED] = p->n;
}

/* Like a bridge, never forward a frame to its ingress port or to a port whose MTU it exceeds. */
static void emit_forward(struct gn_bpf_program *p, int ports)
{
	EMIT(p, MAP(BPF_REG_1, ports), ALU_REG(BPF_MOV, BPF_REG_2, BPF_REG_10),
	     ALU(BPF_ADD, BPF_REG_2, MAC_IP), CALL(BPF_FUNC_map_lookup_elem),
	     JUMP(BPF_JEQ, BPF_REG_0, 0, PASS),
	     LOAD(BPF_W, BPF_REG_1, BPF_REG_0, offsetof(struct port, max_frame)), FIELD(BPF_REG_2, len),
	     JUMP_REG(BPF_JGT, BPF_REG_2, BPF_REG_1, PASS),
	     LOAD(BPF_W, BPF_REG_7, BPF_REG_0, offsetof(struct port, index)), FIELD(BPF_REG_1, ifindex),
	     JUMP_REG(BPF_JEQ, BPF_REG_1, BPF_REG_7, PASS));
	EMIT(p, ALU_REG(BPF_MOV, BPF_REG_1, BPF_REG_6), ALU(BPF_MOV, BPF_REG_2, MAC_IP - FRAME),
	     ALU_REG(BPF_MOV, BPF_REG_3, BPF_REG_10), ALU(BPF_ADD, BPF_REG_3, MAC_IP),
	     ALU(BPF_MOV, BPF_REG_4, 4), ALU(BPF_MOV, BPF_REG_5, 0), CALL(BPF_FUNC_skb_store_bytes),
	     JUMP(BPF_JNE, BPF_REG_0, 0, PASS), ALU_REG(BPF_MOV, BPF_REG_1, BPF_REG_7),
	     ALU(BPF_MOV, BPF_REG_2, 0), CALL(BPF_FUNC_redirect), EXIT());
	p->labels[PASS] = p->n;
	EMIT(p, ALU(BPF_MOV, BPF_REG_0, TC_ACT_UNSPEC), EXIT());
}

/* Create the map from address to port: the forwarding entries of the switch's bridges, except for trunks. */
static int create_port_map(const struct gn_topology *t, const struct gn_bridge_plan *plan, uint32_t node,
			   int *ret, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) uint32_t *ips = gn_alloc(t->n_nodes, sizeof(*ips));
	GN_CLEANUP(gn_free_p) struct port *ports = gn_alloc(t->n_nodes, sizeof(*ports));
	uint32_t n = 0;

	for (size_t i = 0; i < plan->n_entries; i++) {
		const uint32_t end = plan->entries[i].index - gn_link_ifindex(0, 0);

		if (end >= 2 * t->n_links || t->links[end / 2].node[end % 2] != node)
			continue;
		ips[n] = htonl(plan->entries[i].ip);
		ports[n++] = (struct port){ plan->entries[i].index, ETH_HLEN + gn_link_mtu(t, end / 2) };
	}
	const int r = gn_bpf_map(BPF_MAP_TYPE_HASH, 0, sizeof(*ips), sizeof(*ports), n + 1, ret, err);

	return r ? r : gn_bpf_fill(*ret, ips, ports, n, err);
}

int gn_shortcut_load(const struct gn_topology *t, const struct gn_bridge_plan *plan, uint32_t node, int *ret,
		     struct gn_err *err)
{
	GN_CLEANUP(gn_close_p) int ports = -1;
	struct gn_bpf_program p = { .n = 0 };
	const int r = create_port_map(t, plan, node, &ports, err);

	if (r)
		return r;
	emit_destination(&p);
	emit_forward(&p, ports);
	return gn_bpf_load(&p, "gossipnet_short", ret, err);
}
