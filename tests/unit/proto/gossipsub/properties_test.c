/* SPDX-License-Identifier: MIT */
/*
 * Checks the properties of GossipSub in seeded random scenarios, with random overlays, degrees, delays,
 * stream failures, restarts and partitions. GN_SCENARIOS sets their number.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include "link/stream_queue.h"
#include "unit/proto/gossipsub/member.h"

enum { MEMBERS_MAX = 24, EVENTS = 8, TICKS = 20 /* per heartbeat */ };
enum { FAULTS_END = 8 * TICKS, RECOVERED = FAULTS_END + 12 * TICKS, END = RECOVERED + 8 * TICKS };

struct direction {
	struct gn_stream_queue queue;
	uint64_t delay;
	uint64_t pruned; /* when the sender last sent or accepted a PRUNE */
	bool connected;
	bool stale; /* the receiver has restarted since the stream was opened */
};

struct node {
	struct gn_gossipsub_head head;
	struct gn_gossipsub_peer *peers; /* the start of the body */
	uint64_t deadline;
	uint32_t life, known, grafted;
	bool was_above; /* mesh_high, ever since its previous heartbeat */
	struct direction to[MEMBERS_MAX];
};

static struct network {
	const struct gn_protocol *protocol;
	struct gn_cluster cluster;
	int64_t parameters[GN_PARAMETERS_MAX];
	uint32_t first_peer[MEMBERS_MAX + 1], overlay[MEMBERS_MAX * MEMBERS_MAX * 2];
	struct gn_sizes sizes;
	struct gn_random random;
	struct gn_input in;
	uint64_t now;
	uint32_t cut; /* the members below this number are cut off from the others */
	struct node nodes[MEMBERS_MAX];
} net;

static uint64_t scenario, n_sent[KINDS], n_starved;

#define CHECK(holds) ((holds) ? (void)0 : fail_now(#holds))

static void fail_now(const char *property)
{
	fail_msg("scenario %llu, member %u, %llu ms: %s", (unsigned long long)scenario, net.in.self,
		 (unsigned long long)net.now / 1000000, property);
}

static uint32_t below(uint32_t n)
{
	return gn_random_below(&net.random, n);
}

static struct gn_gossipsub_peer *peer_of(uint32_t member, uint32_t peer)
{
	for (uint32_t i = 0; i < net.nodes[member].head.n_peers; i++) {
		if (net.nodes[member].peers[i].member == peer)
			return &net.nodes[member].peers[i];
	}
	return NULL;
}

static bool in_backoff(const struct direction *d, uint64_t slack)
{
	return d->pruned && net.now < d->pruned + (uint64_t)net.parameters[BACKOFF] + slack;
}

/* ---- the host ---- */

static void on_stream(void *host, const struct gn_stream_message *s)
{
	struct node *n = host;
	const bool known = s->event < EVENTS && n->known >> s->event & 1;

	CHECK(!gn_output_check_message(net.protocol, &net.cluster, &net.in, s, known, 0));
	CHECK(n->to[s->to].connected);
	CHECK(s->kind != GRAFT || !in_backoff(&n->to[s->to], 2 * SECOND));
	if (s->kind == PRUNE)
		n->to[s->to].pruned = net.now;
	n->grafted += s->kind == GRAFT;
	n_sent[s->kind]++;
	gn_stream_queue_put(&n->to[s->to].queue, s, s->event == GN_NO_EVENT ? 0 : 5000, net.now);
}

static struct gn_stream_backlog on_backlog(void *host, uint32_t to)
{
	return ((struct node *)host)->to[to].queue.backlog;
}

static uint32_t on_cancel(void *host, uint32_t to, uint32_t event)
{
	struct gn_message_counts counts[KINDS] = { 0 };

	return gn_stream_queue_cancel(&((struct node *)host)->to[to].queue, event, counts);
}

static void on_deliver(void *host, const struct gn_delivery *d)
{
	struct node *n = host;

	CHECK(!gn_output_check_deliver(&net.cluster, &net.in, d));
	CHECK(!gn_output_check_first(d, true, n->known >> d->event & 1));
	n->known |= 1u << d->event;
}

static void step(uint32_t member, struct gn_input in)
{
	struct node *n = &net.nodes[member];
	const struct gn_output out = { .host = n,
				       .deliver = on_deliver,
				       .stream = on_stream,
				       .backlog = on_backlog,
				       .cancel = on_cancel };
	const uint64_t before = n->deadline;
	uint32_t degree = 0;

	net.in = in;
	net.in.self = member;
	net.in.now = net.now;
	net.in.random = &net.random;
	n->grafted = 0;
	CHECK(!net.protocol->step(&net.cluster, &n->head, n->peers, &net.in, &out, &n->deadline));
	CHECK(!gn_output_check_deadline(&net.in, before, n->deadline));
	for (uint32_t i = 0; i < n->head.n_peers; i++) {
		CHECK(!n->peers[i].in_mesh || !in_backoff(&n->to[n->peers[i].member], 0));
		degree += n->peers[i].in_mesh;
	}
	n->was_above &= degree > net.parameters[MESH_HIGH];
}

static void start(uint32_t member)
{
	struct node *n = &net.nodes[member];

	n->head = (struct gn_gossipsub_head){ 0 };
	memset(n->peers, 0, net.sizes.body);
	n->deadline = GN_NO_DEADLINE;
	n->known = 0;
	n->was_above = false;
	for (uint32_t other = 0; other < net.cluster.members; other++) {
		gn_stream_queue_clear(&n->to[other].queue);
		n->to[other].pruned = 0;
		n->to[other].stale = false;
		/* A stream that was still connecting reaches the new process. */
		net.nodes[other].to[member].stale |= n->life && below(2);
	}
	step(member, (struct gn_input){ .type = GN_START, .life = n->life++ });
}

static void break_stream(uint32_t from, uint32_t to)
{
	gn_stream_queue_clear(&net.nodes[from].to[to].queue);
	net.nodes[from].to[to].stale = false;
	step(from, (struct gn_input){ .type = GN_DISCONNECTED, .from = to });
}

static void transmit(uint32_t from, uint32_t to)
{
	struct direction *d = &net.nodes[from].to[to];

	while (d->queue.first && d->queue.first->queued + d->delay <= net.now) {
		if (d->stale || (from < net.cut) != (to < net.cut)) {
			break_stream(from, to);
			return;
		}
		struct gn_queued_message *m = gn_stream_queue_take(&d->queue, net.now);

		if (m->kind == PRUNE && peer_of(to, from)->subscribed)
			net.nodes[to].to[from].pruned = net.now;
		step(to, (struct gn_input){ .type = GN_DATAGRAM,
					    .from = from,
					    .event = m->event,
					    .data = m->data,
					    .size = m->size,
					    .length = m->length });
		free(m);
	}
}

/* ---- properties ---- */

/*
 * A heartbeat leaves at least mesh_low peers and the outbound quota in the mesh, unless every other suitable
 * peer is unsubscribed or in backoff. It leaves more than mesh_high only by grafting for the quota. The next
 * heartbeat then ends the excess, unless mesh_high is less than mesh_degree plus the quota.
 */
static void check_degrees(struct node *n)
{
	const int64_t *v = net.parameters;
	int64_t degree = 0, outbound = 0, spare = 0, spare_outbound = 0;

	for (const struct gn_gossipsub_peer *p = n->peers; p < n->peers + n->head.n_peers; p++) {
		const bool is_spare =
			p->subscribed && !p->in_mesh && !in_backoff(&n->to[p->member], 2 * SECOND + 1);

		degree += p->in_mesh;
		outbound += p->in_mesh && p->outbound;
		spare += is_spare;
		spare_outbound += is_spare && p->outbound;
	}
	const bool above = degree > v[MESH_HIGH];

	n_starved += degree < v[MESH_LOW];
	CHECK(degree >= v[MESH_LOW] || !spare);
	CHECK(outbound >= v[MESH_OUTBOUND] || !spare_outbound);
	CHECK(!above || (outbound <= v[MESH_OUTBOUND] && degree - n->grafted <= v[MESH_HIGH]));
	CHECK(!above || !n->was_above || v[MESH_HIGH] < v[MESH_DEGREE] + v[MESH_OUTBOUND]);
	n->was_above = above;
}

/* Two subscribed members agree about their mesh link whenever no message is between them. */
static void check_link(uint32_t a, const struct gn_gossipsub_peer *b, bool recovered)
{
	const struct gn_gossipsub_peer *back = peer_of(b->member, a);

	CHECK(back && back->outbound != b->outbound);
	CHECK(b->subscribed || !recovered);
	if (b->subscribed && back->subscribed && !net.nodes[a].to[b->member].queue.first &&
	    !net.nodes[b->member].to[a].queue.first)
		CHECK(b->in_mesh == back->in_mesh);
}

/* Connected members know the same @events. */
static void check_delivery(uint32_t events)
{
	for (uint32_t a = 0; a < net.cluster.members; a++) {
		for (uint32_t b = 0; b < net.cluster.members; b++) {
			CHECK(net.nodes[a].to[b].connected == (peer_of(a, b) != NULL));
			CHECK(!peer_of(a, b) || !((net.nodes[a].known ^ net.nodes[b].known) & events));
		}
	}
}

/* ---- scenarios ---- */

static void draw_overlay(void)
{
	const uint32_t n = net.cluster.members, percent = below(5) ? 3 + below(60) : 100;
	uint32_t end = 0;

	for (uint32_t a = 0; a < n; a++) {
		for (uint32_t b = 0; b < n; b++) {
			net.nodes[a].to[b].delay = 1 + below(300000000);
			if (a == b || below(100) >= percent)
				continue;
			for (uint32_t copies = below(10) ? 1 : 2; copies; copies--)
				net.overlay[end++] = b;
			net.nodes[a].to[b].connected = net.nodes[b].to[a].connected = true;
		}
		net.first_peer[a + 1] = end;
	}
	net.cluster.first_peer = percent < 100 ? net.first_peer : NULL;
	net.cluster.peers = percent < 100 ? net.overlay : NULL;
}

static void draw_parameters(void)
{
	int64_t *v = net.parameters;

	for (uint32_t i = 0; i < net.protocol->n_parameters; i++)
		v[i] = net.protocol->parameters[i].value;
	v[FLOOD_PUBLISH] = below(2);
	v[USE_IDONTWANT] = below(2);
	v[CANCEL_QUEUED] = v[USE_IDONTWANT] && below(2);
	v[VALIDATION] = below(2) * below(200000000);
	v[BACKOFF] = (1 + below(10)) * (int64_t)SECOND;
	if (below(3) == 0)
		return;
	v[MESH_OUTBOUND] = below(3);
	v[MESH_LOW] = v[MESH_OUTBOUND] + 1 + below(3);
	v[MESH_DEGREE] = v[MESH_LOW] + (v[MESH_OUTBOUND] > 1) + below(3);
	v[MESH_HIGH] = v[MESH_DEGREE] + below(5);
	v[GOSSIP_FACTOR] = 1000000; /* a mesh this thin can fall apart, and then only gossip connects it */
}

static void inject_fault(void)
{
	const uint32_t a = below(net.cluster.members), b = below(net.cluster.members);

	if (below(4) == 0)
		start(a);
	if (net.nodes[a].to[b].connected)
		break_stream(a, b);
	if (below(2 * TICKS) == 0)
		net.cut = below(2) * a;
}

static void run_tick(bool recovered)
{
	for (uint32_t a = 0; a < net.cluster.members; a++) {
		struct node *n = &net.nodes[a];
		const uint32_t heartbeats = n->head.heartbeats;

		if (n->deadline <= net.now)
			step(a, (struct gn_input){ .type = GN_TIMER });
		if (heartbeats && n->head.heartbeats > heartbeats)
			check_degrees(n);
		for (uint32_t i = 0; i < n->head.n_peers; i++) {
			transmit(a, n->peers[i].member);
			check_link(a, &n->peers[i], recovered);
		}
	}
}

/* Half of the events are published while the mesh forms or fails, and half after it has recovered. */
static void run(bool faults)
{
	uint32_t published = 0;

	for (uint32_t a = 0; a < net.cluster.members; a++)
		start(a);
	for (uint32_t tick = 0; tick < END; tick++, net.now += SECOND / TICKS) {
		const uint32_t due = published % (EVENTS / 2) * 7 + (published < EVENTS / 2 ? 0 : RECOVERED);

		if (tick == due)
			step(below(net.cluster.members),
			     (struct gn_input){ .type = GN_PUBLISH, .event = published++, .length = 5000 });
		if (faults && tick < FAULTS_END)
			inject_fault();
		else
			net.cut = 0;
		run_tick(tick >= RECOVERED);
	}
	CHECK(published == EVENTS);
	check_delivery(faults ? 0xf0 : 0xff);
}

static void run_scenario(void)
{
	net = (struct network){ .protocol = gn_protocol_find("gossipsub"),
				.random = { gn_hash(scenario, 0) } };
	net.cluster = (struct gn_cluster){ .members = 2 + below(MEMBERS_MAX - 1),
					   .fanout = 1,
					   .period = SECOND,
					   .max_events = EVENTS,
					   .seed = scenario,
					   .parameters = net.parameters,
					   .streams = true };
	draw_overlay();
	draw_parameters();
	net.protocol->sizes(&net.cluster, &net.sizes);
	void *shared = calloc(1, net.sizes.shared + 1);

	net.cluster.shared = shared;
	CHECK(shared && !net.protocol->prepare(&net.cluster, shared));
	for (uint32_t a = 0; a < net.cluster.members; a++)
		net.nodes[a].peers = malloc(net.sizes.body);
	run(scenario % 2);
	for (uint32_t a = 0; a < net.cluster.members; a++) {
		for (uint32_t b = 0; b < net.cluster.members; b++)
			gn_stream_queue_clear(&net.nodes[a].to[b].queue);
		free(net.nodes[a].peers);
	}
	free(shared);
}

static void properties_hold_in_random_scenarios(void **unused)
{
	const char *wanted = getenv("GN_SCENARIOS");

	(void)unused;
	for (scenario = 0; scenario < (wanted ? strtoull(wanted, NULL, 10) : 200); scenario++)
		run_scenario();
	for (unsigned kind = 0; kind < KINDS; kind++)
		assert_true(n_sent[kind] > 0);
	assert_true(n_starved > 0);
}

/* Return the size of a member's body if the last of @members is dialed by the first @n, and 0 if refused. */
static size_t body_size(uint32_t members, uint32_t n)
{
	static uint32_t first[40001], peers[40000];
	const struct gn_cluster c = {
		.members = members, .max_events = 1, .first_peer = first, .peers = peers
	};
	struct gn_sizes sizes;

	for (uint32_t a = 0; a < members; a++) {
		peers[a] = members - 1;
		first[a + 1] = a < n ? a + 1 : n;
	}
	gn_protocol_find("gossipsub")->sizes(&c, &sizes);
	return sizes.body;
}

static void memory_depends_on_the_degree_and_not_on_the_members(void **unused)
{
	(void)unused;
	assert_int_equal(body_size(40000, 200), body_size(300, 200));
	assert_in_range(body_size(40000, 200), 200 * sizeof(struct gn_gossipsub_peer), 10000);
	assert_int_equal(body_size(40000, 210), 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(properties_hold_in_random_scenarios),
		cmocka_unit_test(memory_depends_on_the_degree_and_not_on_the_members),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
