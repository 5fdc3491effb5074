/* SPDX-License-Identifier: MIT */
/*
 * Fuzz the messages of GossipSub. A rejected message must leave the state unchanged, and everything that the
 * member sends must be well-formed; member.h checks both. The input is a sequence of records, each with one
 * byte of flags, the sender, the event of the frame (255 for none) and the size, followed by the message.
 */
#include "../unit/proto/gossipsub/member.h"

enum { PEERS = 6, HEADER = 4 };
enum { LARGE = 1, THEN_TIMER = 2, THEN_DISCONNECT = 4, THEN_PUBLISH = 8, CONGESTED = 16 };

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void start(struct member *m)
{
	member_configure(m, PEERS, 2);
	m->cluster.max_payload = 8;
	m->parameters[MESH_DEGREE] = m->parameters[MESH_LOW] = 2;
	m->parameters[MESH_HIGH] = 3;
	m->parameters[MESH_OUTBOUND] = m->parameters[CANCEL_QUEUED] = 1;
	m->parameters[BACKOFF] = SECOND;
	member_start(m);
	for (uint32_t peer = 1; peer < PEERS; peer++)
		member_subscribe(m, peer, 1, 1);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static struct member m;

	start(&m);
	while (size >= HEADER) {
		const uint32_t flags = data[0], from = data[1];
		const uint32_t event = data[2] == UINT8_MAX ? GN_NO_EVENT : data[2];
		const size_t n = data[3] < size - HEADER ? data[3] : size - HEADER;

		m.now++;
		m.backlog = flags & CONGESTED ? (struct gn_stream_backlog){ 100, 1 << 20 }
					      : (struct gn_stream_backlog){ 0 };
		member_receive(&m, from, data + HEADER, n, event, flags & LARGE ? 2000 : 0);
		if (flags & THEN_PUBLISH)
			member_step(&m, (struct gn_input){ .type = GN_PUBLISH,
							   .event = event % m.cluster.max_events });
		if (flags & THEN_DISCONNECT)
			member_step(&m, (struct gn_input){ .type = GN_DISCONNECTED, .from = from });
		if (flags & THEN_TIMER)
			member_timer(&m);
		data += HEADER + n;
		size -= HEADER + n;
	}
	member_free(&m);
	return 0;
}
