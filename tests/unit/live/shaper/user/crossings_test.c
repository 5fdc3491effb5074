/* SPDX-License-Identifier: MIT */
/* A topology that is divided among several shapers must treat each frame exactly as one shaper does. The
 * shapers exchange real datagrams in memory, with a transit of up to 2 ms in virtual time. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>
#include <string.h>

#include "live/shaper/tunnel/packing.h"
#include "live/shaper/user/links.h"
#include "topo/ethernet.h"
#include "topo/load/load.h"

/* The hosts are the first nodes. Host h has the link h, whose direction 0 leads to the switch. */
enum { HOSTS = 6, SWITCH = HOSTS, MACHINES_MAX = 4, FRAMES = 1500, SEEDS = 6, ID_AT = 40 };
#define TRANSIT (2 * GN_MSEC)
#define LAN(top, options, link)                                                                           \
	"{duration: 1s, " top "nodes: [{name: n, count: 6}, {name: s, kind: switch" options "}], links: " \
	"[{between: [n, s], " link "}]}"

struct scenario {
	const char *yaml;
	bool broadcasts, cuts;
};

struct outcome {
	gn_time delivered[FRAMES][HOSTS]; /* the sum over all copies */
	uint64_t contents;		  /* a sum of hashes */
	uint64_t sent[2 * HOSTS], dropped[2 * HOSTS], queued, down_drops, partition_drops;
	uint64_t captured, captured_arrivals;
};

struct traffic {
	uint64_t late, sent, received, at_switch, through_bridge;
	gn_dur lateness_max;
};

struct machine {
	struct gn_forwarder forwarder;
	struct world *world;
	struct gn_topology t;
	struct gn_placement placement;
	struct gn_shapes shapes;
	struct gn_links links;
	struct gn_path_counters paths[HOSTS * HOSTS];
	struct gn_tunnels tunnels;
	struct gn_tunnel_counters counters[MACHINES_MAX];
	struct gn_packer packers[MACHINES_MAX];
	struct gn_unpacker unpacker;
	struct gn_tap tap;
};

struct world {
	uint32_t n;
	gn_time now;
	uint16_t machine_of[HOSTS + 1];
	struct gn_tunnel_peer peers[MACHINES_MAX];
	struct gn_diversions *diversions;
	struct gn_departures datagrams; /* as frames whose direction is the receiving machine */
	struct outcome outcome;
	struct traffic traffic;
	struct machine machines[MACHINES_MAX];
};

static void mac_of(const struct gn_topology *t, uint32_t host, uint8_t *ret)
{
	if (t->ethernet)
		memcpy(ret, gn_interface_at(t, host, 0)->mac, 6);
	else
		gn_mac_of(t->nodes[host].ip, ret);
}

/* Return an IPv4 frame from one host to another, or to all if they are the same. */
static struct gn_frame *make_frame(const struct gn_topology *t, uint32_t id, uint32_t from, uint32_t to,
				   uint32_t size)
{
	uint8_t d[1514] = { 255, 255, 255, 255, 255, 255, [12] = 8, [14] = 0x45 };
	const uint32_t addresses[] = { htonl(t->nodes[from].ip), to == from ? ~0u : htonl(t->nodes[to].ip) };

	if (to != from)
		mac_of(t, to, d);
	mac_of(t, from, d + 6);
	memcpy(d + 26, addresses, sizeof(addresses));
	memcpy(d + ID_AT, &id, sizeof(id));
	for (uint32_t i = ID_AT + sizeof(id); i < size; i++)
		d[i] = (uint8_t)(id + i);
	struct gn_frame *f =
		gn_frame_new(&(struct virtio_net_hdr){ .csum_start = (uint16_t)id }, d, size, NULL);

	f->direction = 2 * from;
	return f;
}

/* Do what the kernel's bridge would. */
static void bridge(struct machine *m, const struct gn_frame *f, gn_time t)
{
	uint8_t mac[6];

	m->world->traffic.through_bridge++;
	for (uint32_t host = 0; host < HOSTS; host++) {
		mac_of(&m->t, host, mac);
		if (host == f->direction / 2 || (f->data[0] != 255 && memcmp(mac, f->data, sizeof(mac))))
			continue;
		struct gn_frame *copy = gn_frame_new(&f->offload, f->data, f->size, NULL);

		copy->direction = 2 * host + 1;
		gn_forwarder_enter(&m->forwarder, copy, t);
	}
}

static void on_transmit(struct gn_forwarder *fw, struct gn_frame *f, gn_time due)
{
	struct machine *m = (struct machine *)fw;
	const uint32_t node = gn_sender_of(&m->t, f->direction ^ 1);
	uint32_t id;

	assert_true(gn_is_local(&m->t, node));
	memcpy(&id, f->data + ID_AT, sizeof(id));
	if (node == SWITCH) {
		bridge(m, f, due);
	} else {
		m->world->outcome.delivered[id][node] += due;
		m->world->outcome.contents += gn_hash_bytes(f->offload.csum_start, f->data, f->size);
	}
	free(f);
}

static void on_export(struct gn_forwarder *fw, uint32_t to, const struct gn_frame *f, gn_time t)
{
	struct machine *m = (struct machine *)fw;
	struct gn_packer *p = &m->packers[to];
	const gn_dur transit = TRANSIT / (1 + (m->placement.here + to) % 2);

	assert_int_not_equal(to, m->placement.here);
	assert_true(gn_packer_add(p, f, t, t - f->entered, &(uint32_t){ 0 }));
	for (size_t size = gn_packer_finish(p), at = 0; at < size; at += p->datagram_bytes) {
		struct gn_frame *datagram = gn_frame_new(
			&f->offload, p->train + at, (uint32_t)GN_MIN(size - at, p->datagram_bytes), NULL);

		datagram->direction = to;
		assert_int_equal(gn_departures_add(&m->world->datagrams, datagram, m->world->now + transit),
				 0);
	}
}

static void on_frame(void *machine, struct gn_frame *f, gn_time t, gn_dur age)
{
	struct machine *m = machine;

	f->entered = t - age;
	f->received = m->world->now;
	gn_forwarder_import(&m->forwarder, f, t);
}

static void start_machine(struct world *w, uint32_t here, const struct gn_topology *t)
{
	struct machine *m = &w->machines[here];
	bool *all = memset(malloc(HOSTS), true, HOSTS);

	m->world = w;
	m->t = *t;
	m->placement = (struct gn_placement){ .n_machines = w->n, .machine_of = w->machine_of, .here = here };
	m->t.placement = w->n > 1 ? &m->placement : NULL;
	m->tunnels = (struct gn_tunnels){ .peers = w->peers, .n_machines = w->n, .here = here };
	m->unpacker = (struct gn_unpacker){ .take = on_frame, .context = m };
	m->forwarder = (struct gn_forwarder){
		.links = &m->links, .transmit = on_transmit, .export = on_export, .tunnels = m->counters
	};
	for (uint32_t to = 0; to < w->n; to++) {
		w->peers[to].path.datagram_bytes = 548;
		gn_packer_init(&m->packers[to], &m->tunnels, to, 0, 1);
	}
	gn_unpacker_init(&m->unpacker, &m->tunnels, m->counters);
	gn_shapes_init(&m->shapes, &m->t);
	assert_int_equal(gn_links_init(&m->links, &m->shapes, w->diversions, NULL), 0);
	m->links.transit_bound = 2 * TRANSIT;
	if (t->hidden_switch)
		assert_int_equal(gn_user_paths_init(&m->links.paths, &m->t, m->paths), 0);
	all[0] = all[1] = false;
	assert_int_equal(gn_tap_create_memory(&m->tap, 0, NULL), 0);
	assert_int_equal(gn_user_taps_add(&m->links.taps, 1, m->tap.maps.ring, all, 0), 0);
	gn_reach_copy_set(&m->links.cuts, &(struct gn_reachability){ 2, (const uint8_t[HOSTS + 1]){ 1, 0, 1 },
								     (const uint8_t[]){ 0, 1, 1, 0 } });
}

static void count_record(void *outcome, const struct gn_tap_record *r)
{
	struct outcome *o = outcome;

	o->captured += r->size ? r->t : 0;
	o->captured_arrivals += !r->size;
}

static void collect(struct world *w, struct machine *m)
{
	struct gn_tap_reader reader;

	assert_int_equal(gn_tap_open(&reader, m->tap.maps, NULL), 0);
	gn_tap_read(&reader, count_record, &w->outcome);
	gn_tap_close(&reader);
	for (uint32_t d = 0; d < 2 * HOSTS; d++) {
		w->outcome.sent[d] += gn_links_counters(&m->links, d).sent;
		w->outcome.dropped[d] += gn_links_counters(&m->links, d).dropped;
		w->outcome.queued += gn_links_counters(&m->links, d).queued;
	}
	w->outcome.down_drops += m->links.down_drops;
	w->outcome.partition_drops += m->links.partition_drops;
	for (const struct gn_tunnel_counters *c = m->counters; c < m->counters + w->n; c++) {
		w->traffic.late += c->late;
		w->traffic.lateness_max = GN_MAX(w->traffic.lateness_max, c->lateness_max);
		w->traffic.sent += c->sent;
		w->traffic.received += c->received;
		w->traffic.at_switch += gn_is_local(&m->t, SWITCH) ? c->received : 0;
	}
}

static void stop_machine(struct machine *m)
{
	gn_user_taps_remove(&m->links.taps, 1);
	close(m->tap.maps.ring);
	gn_departures_done(&m->forwarder.waiting);
	gn_departures_done(&m->forwarder.passing);
	gn_departures_done(&m->forwarder.held);
	gn_departures_done(&m->forwarder.exported);
	gn_unpacker_done(&m->unpacker);
	gn_links_done(&m->links);
	gn_shapes_done(&m->shapes);
}

static void advance(struct world *w, gn_time until)
{
	for (;;) {
		struct gn_forwarder *first = &w->machines->forwarder;

		for (uint32_t i = 1; i < w->n; i++)
			if (gn_forwarder_next(&w->machines[i].forwarder) < gn_forwarder_next(first))
				first = &w->machines[i].forwarder;
		const gn_time next = GN_MIN(gn_forwarder_next(first), gn_departures_next(&w->datagrams));

		if (next > until)
			break;
		w->now = GN_MAX(w->now, next);
		if (next == gn_forwarder_next(first)) {
			gn_forwarder_depart(first);
			continue;
		}
		struct gn_frame *datagram = gn_departures_take(&w->datagrams);

		gn_unpack(&w->machines[datagram->direction].unpacker, datagram->data, datagram->size);
		free(datagram);
	}
	w->now = until;
	for (uint32_t i = 0; i < w->n; i++)
		gn_forwarder_settle(&w->machines[i].forwarder, until);
}

/* Some cuts are shorter than the delay of a link, so they must hit frames that are in flight. */
static void cut(struct world *w, struct gn_rand *random)
{
	const uint32_t link = (uint32_t)gn_rand_below(random, 2 * HOSTS);
	const bool partitioned = !gn_rand_below(random, 10);

	for (struct machine *m = w->machines; m < w->machines + w->n; m++) {
		gn_forwarder_admit_held(&m->forwarder);
		for (uint32_t i = 0; i < HOSTS; i++)
			gn_links_set_down(&m->links, i, i == link, w->now);
		m->links.partitioned = partitioned;
	}
}

static void send_frames(struct world *w, const struct scenario *s, uint64_t seed)
{
	struct gn_rand random;

	gn_rand_init(&random, seed, GN_RAND_NETEM, 0);
	for (uint32_t id = 0; id < FRAMES; id++) {
		const uint32_t from = (uint32_t)gn_rand_below(&random, HOSTS);
		const uint32_t to =
			(from + 1 + (uint32_t)gn_rand_below(&random, HOSTS - !s->broadcasts)) % HOSTS;
		const uint32_t size = 60 + (uint32_t)gn_rand_below(&random, 1455);
		struct machine *m = &w->machines[w->machine_of[from]];

		advance(w, w->now + 1 + gn_rand_below(&random, GN_MSEC));
		if (s->cuts && id % 5 == 0)
			cut(w, &random);
		gn_forwarder_enter(&m->forwarder, make_frame(&m->t, id, from, to, size), w->now);
	}
	advance(w, w->now + 100 * GN_SEC);
}

/* With four machines, the switch has one to itself. */
static struct world *run(const struct scenario *s, uint32_t machines, uint64_t seed)
{
	const struct gn_load_options o = { .file = "t.yaml", .seed = &seed, .live = true };
	GN_CLEANUP(gn_topology_free_p) struct gn_topology *t = NULL;
	struct gn_diag_lines errors = { .n = 0 };
	struct world *w = calloc(1, sizeof(*w));

	if (gn_topology_load_text(&o, s->yaml, strlen(s->yaml), gn_limits_default(), &t, &errors))
		fail_msg("%s", errors.lines[0]);
	w->n = machines;
	w->now = GN_SEC;
	w->diversions = calloc(1, sizeof(*w->diversions) + 2 * HOSTS * sizeof(gn_time));
	for (uint32_t host = 0; host < HOSTS; host++)
		w->machine_of[host] = (uint16_t)((host + seed) % GN_MIN(machines, 3));
	w->machine_of[SWITCH] = (uint16_t)(machines - 1);
	for (uint32_t i = 0; i < machines; i++)
		start_machine(w, i, t);
	send_frames(w, s, seed);
	for (uint32_t i = 0; i < machines; i++) {
		collect(w, &w->machines[i]);
		stop_machine(&w->machines[i]);
	}
	gn_departures_done(&w->datagrams);
	free(w->diversions);
	return w;
}

/* Return the traffic of the last run, which has four machines. */
static struct traffic compare(const struct scenario *s)
{
	struct traffic traffic = { .late = 0 };

	for (uint32_t seed = 0; seed < SEEDS; seed++) {
		GN_CLEANUP(gn_free_p) struct world *one = run(s, 1, seed), *many = run(s, 2 + seed % 3, seed);

		traffic = many->traffic;
		for (uint32_t i = 0; i < FRAMES * HOSTS; i++)
			assert_int_equal(many->outcome.delivered[i / HOSTS][i % HOSTS],
					 one->outcome.delivered[i / HOSTS][i % HOSTS]);
		assert_memory_equal(&many->outcome, &one->outcome, sizeof(one->outcome));
		assert_true(one->outcome.contents && one->outcome.captured_arrivals);
		assert_true(!s->cuts || (one->outcome.down_drops && one->outcome.partition_drops));
		assert_true(traffic.sent > FRAMES / 4);
		assert_int_equal(traffic.received, traffic.sent);
	}
	return traffic;
}

#define BUSY "delay: 6ms, jitter: 2ms, rate: 4mbit, loss: 5%, duplicate: 2%, limit: 8"

static void rates_losses_and_broadcasts_are_the_same(void **state GN_UNUSED)
{
	assert_int_equal(compare(&(struct scenario){ LAN("", "", BUSY), .broadcasts = true }).late, 0);
}

static void cuts_hit_the_same_frames_and_unicast_skips_the_switch(void **state GN_UNUSED)
{
	const struct traffic t = compare(&(struct scenario){ LAN("", "", BUSY), .cuts = true });

	assert_int_equal(t.late + t.at_switch, 0);
}

static void a_shared_rate_is_the_same(void **state GN_UNUSED)
{
	const char *yaml = LAN("", ", shared: true", "delay: 3ms, rate: 30mbit, loss: 5%");

	assert_int_equal(compare(&(struct scenario){ yaml, .broadcasts = true, .cuts = true }).late, 0);
}

static void machines_learn_the_ports_of_an_ethernet_switch(void **state GN_UNUSED)
{
	const struct traffic t = compare(&(struct scenario){ .yaml = LAN("lan: ethernet, ", "", BUSY) });

	assert_int_equal(t.late, 0);
	assert_in_range(t.at_switch, HOSTS, FRAMES / 20);
}

static void the_second_link_absorbs_the_transit(void **state GN_UNUSED)
{
	static const struct scenario cases[] = {
		{ .yaml = LAN("", "", "b_to_a: {delay: 5ms}") },
		{ .yaml = LAN("", "", "a_to_b: {delay: 500us}, b_to_a: {" BUSY "}") },
		{ .yaml = "{duration: 1s, nodes: [{name: n, count: 6}], network: {delay: 3ms}}" },
	};

	for (size_t i = 0; i < GN_ARRAY_LEN(cases); i++) {
		const struct traffic t = compare(&cases[i]);

		assert_int_equal(t.late + t.at_switch, 0);
	}
}

/* Of the three paths between the machines of the hosts, one has the full transit and two have half of it. */
static void frames_are_late_if_both_delays_are_too_short(void **state GN_UNUSED)
{
	const struct traffic t = compare(&(struct scenario){ .yaml = LAN("", "", "delay: 750us") });

	assert_in_range(t.late, t.sent / 4, t.sent / 2);
	assert_int_equal(t.lateness_max, TRANSIT - 1500 * GN_USEC);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(rates_losses_and_broadcasts_are_the_same),
		cmocka_unit_test(cuts_hit_the_same_frames_and_unicast_skips_the_switch),
		cmocka_unit_test(a_shared_rate_is_the_same),
		cmocka_unit_test(machines_learn_the_ports_of_an_ethernet_switch),
		cmocka_unit_test(the_second_link_absorbs_the_transit),
		cmocka_unit_test(frames_are_late_if_both_delays_are_too_short),
	};

	return gn_aead_init(NULL) ? 77 : cmocka_run_group_tests(tests, NULL, NULL);
}
