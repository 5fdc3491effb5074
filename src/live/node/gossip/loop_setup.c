/* SPDX-License-Identifier: MIT */
/* Creates the event loop of a gossip process and its protocol instance. */
#include <string.h>
#include <sys/mman.h>

#include "live/node/gossip/loop_state.h"
#include "proto/membership/transport.h"
#include "util/rand.h"

static int make_protocol(struct gn_loop *l, struct gn_err *err)
{
	const struct gn_topology *t = l->topology;
	struct gn_sizes sizes = { 0 };

	l->protocol = t->gossip.protocol;
	l->cluster = gn_live_cluster_of(t);
	l->has_membership = gn_tracks_membership(l->protocol, &l->cluster);
	l->protocol->sizes(&l->cluster, &sizes);
	sizes.head = (sizes.head + 15) / 16 * 16;
	l->state_size = sizes.head + sizes.body;
	l->state = calloc(1, l->state_size + 1);
	l->shared = calloc(1, sizes.shared + 1);
	l->known = calloc(l->cluster.max_events, 1);
	l->beliefs = calloc(l->has_membership ? l->cluster.members : 1, 1);
	if (!l->state || !l->shared || !l->known || !l->beliefs)
		return gn_fail(err, -ENOMEM, "out of memory for the protocol state");
	l->body = (uint8_t *)l->state + sizes.head;
	const char *error = l->protocol->prepare ? l->protocol->prepare(&l->cluster, l->shared) : NULL;

	l->cluster.shared = l->shared;
	if (l->config.tcp)
		gn_set_tcp_mode(&l->cluster, l->shared, GN_TCP_REAL);
	return error ? gn_fail(err, -EINVAL, "%s: %s", l->protocol->name, error) : 0;
}

static int prepare(struct batch *b, uint16_t port)
{
	/* Not zeroed, because most nodes never touch more than one page of it. */
	b->data = malloc(RECEIVE_BATCH * sizeof(*b->data));
	if (!b->data)
		return -ENOMEM;
	for (unsigned i = 0; i < RECEIVE_BATCH; i++) {
		b->address[i].sin_family = AF_INET;
		b->address[i].sin_port = htons(port);
		b->part[i] = (struct iovec){ .iov_base = b->data[i], .iov_len = sizeof(b->data[i]) };
		b->message[i].msg_hdr = (struct msghdr){
			.msg_name = &b->address[i],
			.msg_namelen = sizeof(b->address[i]),
			.msg_iov = &b->part[i],
			.msg_iovlen = 1,
		};
	}
	return 0;
}

/* Zero @data without changing which pages are resident. Most of the protocol state is reserved for events
 * that may never be published, and those pages must not start to use memory. */
static void clear(uint8_t *data, size_t size)
{
	enum { PAGES = 256 };
	const size_t page = (size_t)sysconf(_SC_PAGESIZE), head = GN_MIN(size, -(uintptr_t)data % page);
	uint8_t *at = data + head, *const end = at + (size - head) / page * page;
	unsigned char resident[PAGES];

	memset(data, 0, head);
	memset(end, 0, (size_t)(data + size - end));
	for (size_t n; at < end; at += n * page) {
		n = GN_MIN((size_t)(end - at) / page, (size_t)PAGES);
		if (mincore(at, n * page, resident) < 0)
			memset(resident, 1, sizeof(resident));
		for (size_t i = 0, span; i < n; i += span) {
			for (span = 1; i + span < n && !((resident[i + span] ^ resident[i]) & 1); span++)
				;
			if (resident[i] & 1 || madvise(at + i * page, span * page, MADV_DONTNEED) < 0)
				memset(at + i * page, 0, span * page);
		}
	}
}

/* Reset the protocol instance to its initial state. */
static void reset_protocol(struct gn_loop *l)
{
	l->random.state = gn_rand_seed(l->topology->seed, GN_RAND_PROTOCOL,
				       gn_rand_generation_index(l->config.member, l->config.generation));
	clear(l->state, l->state_size);
	memset(l->known, 0, l->cluster.max_events);
	if (l->has_membership)
		memset(l->beliefs, 0, l->cluster.members);
	l->next_event = gn_loop_next_local_event(l, 0);
	l->deadline = GN_NEVER;
	l->violation = NULL;
}

/*
 * Warm up the process before it reports readiness. The first execution of each code path causes page
 * faults, which cost about 1 ms per node in the guest kernel. With hundreds of nodes, the first rounds
 * would be late by half a period. The warm-up has no external effect: it uses no socket, and counts and
 * logs into scratch memory.
 */
static int warm_up(struct gn_loop *l, struct gn_err *err)
{
	enum { RECORDS = 64 };
	const struct gn_loop_config real = l->config;
	GN_CLEANUP(gn_free_p)
	struct gn_slice *scratch = aligned_alloc(_Alignof(struct gn_slice),
						 sizeof(*scratch) + RECORDS * sizeof(scratch->records[0]));
	const struct gn_node_mapping own = { .control = real.own->control,
					     .slice = scratch,
					     .capacity = RECORDS };

	if (!scratch)
		return gn_fail(err, -ENOMEM, "out of memory during warm-up of the gossip process");
	memset(scratch, 0, sizeof(*scratch));
	l->config.own = &own;
	l->config.socket = -1;
	l->config.ipc = NULL;
	l->config.tcp = NULL;
	l->config.streams = NULL;
	l->counters = &scratch->counters;
	gn_loop_exercise(l);
	l->config = real;
	l->counters = &real.own->slice->counters;
	reset_protocol(l);
	return 0;
}

int gn_loop_new(const struct gn_loop_config *config, struct gn_loop **ret, struct gn_err *err)
{
	GN_CLEANUP(gn_loop_free_p) struct gn_loop *l = calloc(1, sizeof(*l));

	if (!l)
		return gn_fail(err, -ENOMEM, "out of memory for the gossip event loop");
	l->config = *config;
	l->topology = config->topology;
	l->counters = &config->own->slice->counters;
	int r = prepare(&l->in, config->topology->gossip.port);

	if (r == 0)
		r = prepare(&l->out, config->topology->gossip.port);
	if (r)
		return gn_fail(err, r, "out of memory for datagram buffers");
	gn_loop_init_output(l);
	gn_loop_init_callbacks(l);
	r = make_protocol(l, err);
	if (r == 0)
		r = warm_up(l, err);
	if (r)
		return r;
	*ret = gn_steal_ptr(&l);
	return 0;
}

struct gn_loop *gn_loop_free(struct gn_loop *l)
{
	if (l) {
		free(l->state);
		free(l->shared);
		free(l->known);
		free(l->beliefs);
		free(l->in.data);
		free(l->out.data);
		free(l);
	}
	return NULL;
}
