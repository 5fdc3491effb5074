/* SPDX-License-Identifier: MIT */
#include "net/tap.h"

#include <linux/pkt_cls.h>
#include <signal.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/sysinfo.h>

#include "net/bpf.h"
#include "net/internal.h"
#include "net/hooks.h"
#include "net/request.h"

/* The kernel commits no memory before it is used. Packets take half of it at most, so that there is always
 * room for word of their arrival. */
#define RING_SIZE (UINT32_C(1) << 24)
#define ALIGN8(n) (((n) + 7) & ~(uint64_t)7)
#define NUMBERED  INT32_MIN /* in a packet's priority, which the kernel clears at the link's other end */

struct gn_tap {
	const struct gn_network *net;
	bool *links;
	uint32_t bytes, handle;
	int numbers, ring, control, room; /* maps */
	int sent, arrived;		  /* programs */
	struct gn_nl_batch *batch;
};

/* ---- the programs ---- */

enum label { PASS, MISSED, HAS_NUMBER, SHORT, WHOLE };
enum { TAG_AT = 2 * ETH_ALEN, TAG = 4 };
enum { KEY = -4, RECORD = -(int)sizeof(struct gn_tap_record) - 8 };
#define AT(field) offsetof(struct gn_tap_record, field)

/* R6: the packet. R7: its number. Others that look at the same link have given it one perhaps. */
static void emit_number(struct gn_bpf_program *p, const struct gn_tap *t)
{
	EMIT(p, ALU_REG(BPF_MOV, BPF_REG_6, BPF_REG_1), FIELD(BPF_REG_8, priority),
	     JUMP(BPF_JSET, BPF_REG_8, NUMBERED, HAS_NUMBER), ADDRESS(BPF_REG_1, t->numbers, 0),
	     ALU(BPF_MOV, BPF_REG_2, 1),
	     INSN(BPF_STX | BPF_ATOMIC | BPF_DW, BPF_REG_1, BPF_REG_2, 0, BPF_ADD | BPF_FETCH),
	     ALU_REG(BPF_MOV, BPF_REG_1, BPF_REG_6), CALL(BPF_FUNC_set_hash),
	     ALU(BPF_OR, BPF_REG_8, NUMBERED),
	     STORE(BPF_W, BPF_REG_6, offsetof(struct __sk_buff, priority), BPF_REG_8));
	p->labels[HAS_NUMBER] = p->n;
	EMIT(p, FIELD(BPF_REG_7, hash));
}

/* R8: where the record is made. @flip: the interface is at the end of its link's direction. */
static void emit_head(struct gn_bpf_program *p, int flip)
{
	EMIT(p, CALL(BPF_FUNC_ktime_get_ns), STORE(BPF_DW, BPF_REG_8, AT(t), BPF_REG_0),
	     STORE(BPF_W, BPF_REG_8, AT(number), BPF_REG_7), FIELD(BPF_REG_1, ifindex),
	     ALU(BPF_SUB, BPF_REG_1, gn_plan_index(0, 0)), ALU(BPF_XOR, BPF_REG_1, flip),
	     STORE(BPF_W, BPF_REG_8, AT(direction), BPF_REG_1));
}

/* R9: bytes of the packet that are kept, behind the head. */
static void emit_copy(struct gn_bpf_program *p, const struct gn_tap *t)
{
	EMIT(p, FIELD(BPF_REG_9, len), STORE(BPF_W, BPF_REG_8, AT(size), BPF_REG_9),
	     JUMP(BPF_JLT, BPF_REG_9, 1, PASS), JUMP(BPF_JLE, BPF_REG_9, t->bytes, SHORT),
	     ALU(BPF_MOV, BPF_REG_9, t->bytes));
	p->labels[SHORT] = p->n;
	EMIT(p, STORE(BPF_W, BPF_REG_8, AT(kept), BPF_REG_9), ALU_REG(BPF_MOV, BPF_REG_1, BPF_REG_6),
	     ALU(BPF_MOV, BPF_REG_2, 0), ALU_REG(BPF_MOV, BPF_REG_3, BPF_REG_8),
	     ALU(BPF_ADD, BPF_REG_3, AT(data)), ALU_REG(BPF_MOV, BPF_REG_4, BPF_REG_9),
	     CALL(BPF_FUNC_skb_load_bytes), JUMP(BPF_JNE, BPF_REG_0, 0, MISSED));
}

/* The kernel keeps a VLAN's tag beside the frame. Copy that again, with a gap for the tag. */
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
	     ALU(BPF_ADD, BPF_REG_9, TAG), STORE(BPF_W, BPF_REG_8, AT(kept), BPF_REG_9));
	p->labels[WHOLE] = p->n;
}

/* Nobody is woken: who reads looks by himself. */
static void emit_output(struct gn_bpf_program *p, const struct gn_tap *t)
{
	EMIT(p, MAP(BPF_REG_1, t->ring), ALU_REG(BPF_MOV, BPF_REG_2, BPF_REG_8),
	     ALU_REG(BPF_MOV, BPF_REG_3, BPF_REG_9), ALU(BPF_ADD, BPF_REG_3, AT(data)),
	     ALU(BPF_MOV, BPF_REG_4, BPF_RB_NO_WAKEUP), CALL(BPF_FUNC_ringbuf_output),
	     JUMP(BPF_JEQ, BPF_REG_0, 0, PASS));
}

/* What it counts, and what it lets pass, goes to the next filter. */
static void emit_end(struct gn_bpf_program *p, const struct gn_tap *t)
{
	p->labels[MISSED] = p->n;
	EMIT(p, ADDRESS(BPF_REG_1, t->control, offsetof(struct gn_tap_control, missed)),
	     ALU(BPF_MOV, BPF_REG_2, 1),
	     INSN(BPF_STX | BPF_ATOMIC | BPF_DW, BPF_REG_1, BPF_REG_2, 0, BPF_ADD));
	p->labels[PASS] = p->n;
	EMIT(p, ALU(BPF_MOV, BPF_REG_0, TC_ACT_UNSPEC), EXIT());
}

static int load_sent(struct gn_tap *t, struct gn_err *err)
{
	struct gn_bpf_program p = { .n = 0 };

	emit_number(&p, t);
	EMIT(&p, CALL(BPF_FUNC_get_smp_processor_id), STORE(BPF_W, BPF_REG_10, KEY, BPF_REG_0),
	     MAP(BPF_REG_1, t->room), ALU_REG(BPF_MOV, BPF_REG_2, BPF_REG_10), ALU(BPF_ADD, BPF_REG_2, KEY),
	     CALL(BPF_FUNC_map_lookup_elem), JUMP(BPF_JEQ, BPF_REG_0, 0, PASS),
	     ALU_REG(BPF_MOV, BPF_REG_8, BPF_REG_0));
	emit_head(&p, 0);
	emit_copy(&p, t);
	emit_tag(&p);
	EMIT(&p, MAP(BPF_REG_1, t->ring), ALU(BPF_MOV, BPF_REG_2, BPF_RB_AVAIL_DATA),
	     CALL(BPF_FUNC_ringbuf_query), JUMP(BPF_JGT, BPF_REG_0, RING_SIZE / 2, MISSED));
	emit_output(&p, t);
	emit_end(&p, t);
	return gn_bpf_load(&p, "gossipnet_sent", &t->sent, err);
}

static int load_arrived(struct gn_tap *t, struct gn_err *err)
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

/* ---- at the interfaces ---- */

static void queue_end(struct gn_tap *t, uint32_t link, int end, bool on)
{
	const uint32_t index = gn_plan_index(link, end);
	const struct gn_topology *topology = t->net->topology;
	const char *a = topology->nodes[topology->links[link].node[0]].name;
	const char *b = topology->nodes[topology->links[link].node[1]].name;

	for (int arrived = 1; arrived >= 0; arrived--) {
		struct nlmsghdr *m = gn_nl_request(t->batch, "link %s - %s: cannot capture there", a, b);

		if (on)
			gn_msg_tap(m, index, arrived, arrived ? t->arrived : t->sent, t->handle);
		else
			gn_msg_untap(m, index, arrived, t->handle);
		gn_hooks_end(t->batch, topology->n_links, m);
	}
}

/* All ends that the node has of links that are meant. */
static int attach_at(struct gn_tap *t, uint32_t node, int socket, bool on, struct gn_err *err)
{
	const struct gn_topology *topology = t->net->topology;
	const struct gn_node *n = &topology->nodes[node];

	gn_nl_use(t->batch, socket);
	for (uint32_t i = 0; i < n->n_ports; i++) {
		const struct gn_port *port = &topology->ports[n->first_port + i];

		if (t->links[port->link])
			queue_end(t, port->link, (int)port->end, on);
	}
	return gn_nl_flush(t->batch, err);
}

static bool has_links(const struct gn_tap *t, uint32_t node)
{
	const struct gn_topology *topology = t->net->topology;
	const struct gn_node *n = &topology->nodes[node];
	bool has = false;

	for (uint32_t i = 0; i < n->n_ports && !has; i++)
		has = t->links[topology->ports[n->first_port + i].link];
	return has;
}

static int attach(struct gn_tap *t, bool on, struct gn_err *err)
{
	const struct gn_topology *topology = t->net->topology;
	GN_NETNS_HOME home = { .fd = -1 };
	GN_CLEANUP(gn_close_p) int switches = -1;
	int r = gn_netns_home_open(&home, err);

	for (uint32_t v = 0; !r && v < topology->n_nodes; v++) {
		const bool bridges = gn_bridges(topology->nodes[v].kind);
		GN_CLEANUP(gn_close_p) int own = -1;

		if (!has_links(t, v))
			continue;
		if (!bridges)
			r = gn_netns_open(t->net->nodes[v], &own, err);
		else if (switches < 0)
			r = gn_netns_open(t->net->switches, &switches, err);
		if (!r)
			r = attach_at(t, v, bridges ? switches : own, on, err);
	}
	return r;
}

/* ---- life ---- */

static int make_maps(struct gn_tap *t, gn_time start, struct gn_err *err)
{
	const struct gn_tap_control control = { .start = start };
	int r = gn_bpf_ring(RING_SIZE, &t->ring, err);

	if (!r)
		r = gn_bpf_page(sizeof(control), &t->control, err);
	if (!r)
		r = gn_bpf_write(t->control, &control, err);
	/* For each processor: the kernel's own arrays of that kind have no room for large packets. */
	return r ? r
		 : gn_bpf_map(BPF_MAP_TYPE_ARRAY, ALIGN8(sizeof(struct gn_tap_record) + t->bytes + TAG),
			      (uint32_t)get_nprocs_conf(), &t->room, err);
}

static int set_up(struct gn_tap *t, const bool *links, gn_time start, struct gn_err *err)
{
	const struct gn_topology *topology = t->net->topology;

	t->links = calloc(topology->n_links + 1, sizeof(*t->links));
	t->batch = calloc(1, sizeof(*t->batch));
	if (!t->links || !t->batch)
		return gn_fail(err, -ENOMEM, "no memory to capture packets");
	for (uint32_t i = 0; i < topology->n_links; i++) /* one that is blocked carries nothing */
		t->links[i] = links[i] && !topology->links[i].blocked;
	int r = make_maps(t, start, err);

	if (r || !topology->n_links)
		return r;
	r = load_sent(t, err);
	if (!r)
		r = load_arrived(t, err);
	return r ? r : attach(t, true, err);
}

int gn_tap_new(struct gn_network *net, const bool *links, uint32_t bytes, gn_time start, struct gn_tap **ret,
	       struct gn_err *err)
{
	struct gn_tap *t = calloc(1, sizeof(*t));

	if (!t)
		return gn_fail(err, -ENOMEM, "no memory to capture packets");
	*t = (struct gn_tap){
		.net = net,
		.bytes = bytes,
		.numbers = net->numbers,
		.handle = ++net->taps,
		.ring = -1,
		.control = -1,
		.room = -1,
		.sent = -1,
		.arrived = -1,
	};
	int r = net->cut || !net->topology->n_links
			? set_up(t, links, start, err)
			: gn_fail(err, -EOPNOTSUPP,
				  "this kernel cannot capture packets (see `gossipnet doctor`)");

	if (r) {
		gn_tap_free(t);
		return r;
	}
	*ret = t;
	return 0;
}

struct gn_tap *gn_tap_free(struct gn_tap *t)
{
	if (!t)
		return NULL;
	if (t->links && t->batch && t->arrived >= 0)
		attach(t, false, NULL);
	gn_close_p(&t->ring);
	gn_close_p(&t->control);
	gn_close_p(&t->room);
	gn_close_p(&t->sent);
	gn_close_p(&t->arrived);
	free(t->links);
	free(t->batch);
	free(t);
	return NULL;
}

struct gn_tap_ends gn_tap_ends(const struct gn_tap *t)
{
	return (struct gn_tap_ends){ .ring = t->ring, .control = t->control };
}

int gn_tap_number(const struct gn_tap *t, uint64_t *ret, struct gn_err *err)
{
	uint32_t ring = 0, control = 0;
	int r = gn_bpf_number(t->ring, &ring, err);

	if (!r)
		r = gn_bpf_number(t->control, &control, err);
	*ret = (uint64_t)ring << 32 | control;
	return r;
}

int gn_tap_find(uint64_t number, struct gn_tap_ends *ret, struct gn_err *err)
{
	int r = gn_bpf_find((uint32_t)(number >> 32), &ret->ring, err);

	return r ? r : gn_bpf_find((uint32_t)number, &ret->control, err);
}

bool gn_tap_is_forsaken(const struct gn_tap *t)
{
	struct gn_tap_control control = { .reader = 0 };

	return !gn_bpf_read(t->control, &control, NULL) && control.reader && kill(control.reader, 0) &&
	       errno == ESRCH;
}

/* ---- reading ---- */

/* Linux: include/uapi/linux/bpf.h, "BPF ring buffer". A page with the reader's position, one with the
 * writers', and the data, twice, so that no record is in two pieces. */
int gn_tap_open(struct gn_tap_reader *r, struct gn_tap_ends ends, struct gn_err *err)
{
	const size_t page = (size_t)sysconf(_SC_PAGESIZE);
	void *control = mmap(NULL, page, PROT_READ | PROT_WRITE, MAP_SHARED, ends.control, 0);
	void *own = mmap(NULL, page, PROT_READ | PROT_WRITE, MAP_SHARED, ends.ring, 0);
	void *theirs =
		mmap(NULL, page + 2 * (size_t)RING_SIZE, PROT_READ, MAP_SHARED, ends.ring, (off_t)page);

	if (control == MAP_FAILED || own == MAP_FAILED || theirs == MAP_FAILED)
		return gn_fail(err, -errno, "cannot read captured packets: %m");
	*r = (struct gn_tap_reader){ .control = control, .consumed = own, .produced = theirs };
	r->control->reader = getpid();
	return 0;
}

void gn_tap_close(struct gn_tap_reader *r)
{
	const size_t page = (size_t)sysconf(_SC_PAGESIZE);

	munmap(r->control, page);
	munmap(r->consumed, page);
	munmap((void *)r->produced, page + 2 * (size_t)RING_SIZE);
}

int gn_tap_read(struct gn_tap_reader *r, gn_tap_take *take, void *context)
{
	const uint8_t *data = (const uint8_t *)r->produced + sysconf(_SC_PAGESIZE);
	const uint64_t end = __atomic_load_n(r->produced, __ATOMIC_ACQUIRE);
	uint64_t at = *r->consumed;
	int n = 0, result = 0;

	while (at < end && result >= 0) {
		const uint8_t *head = data + (at & (RING_SIZE - 1));
		const uint32_t len = __atomic_load_n((const uint32_t *)(const void *)head, __ATOMIC_ACQUIRE);

		if (len & BPF_RINGBUF_BUSY_BIT)
			break;
		if (!(len & BPF_RINGBUF_DISCARD_BIT)) {
			result = take(context, (const void *)(head + BPF_RINGBUF_HDR_SZ));
			n++;
		}
		at += ALIGN8((len & ~BPF_RINGBUF_DISCARD_BIT) + BPF_RINGBUF_HDR_SZ);
		__atomic_store_n(r->consumed, at, __ATOMIC_RELEASE);
	}
	return result < 0 ? result : n;
}
