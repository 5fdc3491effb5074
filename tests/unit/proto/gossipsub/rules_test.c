/* SPDX-License-Identifier: MIT */
/* Tests each rule of GossipSub on a single member. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include "unit/proto/gossipsub/member.h"

#define PEER(p)		   (UINT64_C(1) << (p))
#define PEERS(first, last) (PEER((last) + 1) - PEER(first))
#define LARGE		   200000

static struct member m;

static int free_member(void **unused)
{
	(void)unused;
	member_free(&m);
	return 0;
}

static int size_of(uint64_t set)
{
	return __builtin_popcountll(set);
}

static uint64_t mesh(void)
{
	const struct gn_gossipsub_peer *peers = m.body;
	uint64_t set = 0;

	for (uint32_t i = 0; i < m.cluster.members - 2; i++)
		set |= peers[i].in_mesh ? PEER(peers[i].member) : 0;
	return set;
}

static void tell(uint32_t from, uint8_t kind)
{
	assert_int_equal(member_control(&m, from, kind, NULL, 0), 0);
}

static void tell_about(uint32_t from, uint8_t kind, uint32_t event)
{
	assert_int_equal(member_control(&m, from, kind, &event, 1), 0);
}

static void copy_from(uint32_t from, uint32_t origin, uint32_t event, uint32_t size)
{
	static const uint8_t payload[GN_PAYLOAD_MAX];
	const uint32_t length = size > GN_PAYLOAD_MAX ? size : 0;
	struct gn_wire_writer w;

	gn_wire_begin(&w, MESSAGE, 0, 0, m.now);
	gn_wire_put_record(&w, &(struct gn_wire_record){ event, origin, 2, 0, payload, size - length });
	assert_int_equal(member_receive(&m, from, w.data, w.size, event, length), 0);
	assert_int_equal(m.out.delivered, 1);
}

/* Publish a small event, and let its validation end. */
static void publish(uint32_t event)
{
	member_step(&m, (struct gn_input){ .type = GN_PUBLISH, .event = event });
	member_timer(&m);
}

static void heartbeats(unsigned n)
{
	while (n--)
		member_timer(&m);
}

/* Start the member just after a heartbeat, with all peers subscribed and the peers 1 to @n in its mesh. */
static void start_with_mesh(uint32_t n)
{
	member_start(&m);
	heartbeats(2); /* joins without any peer */
	for (uint32_t p = 1; p < m.cluster.members - 1; p++) {
		member_subscribe(&m, p, 1, 1);
		if (p <= n)
			tell(p, GRAFT);
	}
	assert_int_equal(mesh(), PEERS(1, n));
}

/* ---- subscriptions ---- */

static void a_member_joins_when_all_peers_have_subscribed(void **unused)
{
	(void)unused;
	member_configure(&m, 20, 5);
	member_start(&m);
	assert_int_equal(m.out.to[SUBSCRIBE], PEERS(1, 20));
	for (uint32_t p = 1; p <= 20; p++) {
		assert_int_equal(mesh(), 0);
		member_subscribe(&m, p, 1, 0);
		assert_int_equal(m.out.to[SUBSCRIBE], PEER(p));
		member_subscribe(&m, p, 1, 1);
		assert_int_equal(m.out.n[SUBSCRIBE], 0);
	}
	assert_int_equal(m.out.n[GRAFT], 6);
	assert_int_equal(m.out.to[GRAFT], mesh());
}

static void a_silent_peer_delays_joining_until_the_second_heartbeat(void **unused)
{
	(void)unused;
	member_configure(&m, 4, 2);
	member_start(&m);
	for (uint32_t p = 1; p <= 3; p++)
		member_subscribe(&m, p, 1, 1);
	heartbeats(1);
	assert_int_equal(m.out.total, 0);
	heartbeats(1);
	assert_int_equal(m.out.to[GRAFT], PEERS(1, 3));
}

static void a_failed_peer_is_redialed_ever_more_slowly(void **unused)
{
	static const unsigned waits[] = { 0, 1, 2, 4, 8, 8, 8 };

	(void)unused;
	member_configure(&m, 6, 3);
	start_with_mesh(6);
	for (unsigned i = 0; i < 7; i++) {
		unsigned waited = 0;

		member_step(&m, (struct gn_input){ .type = GN_DISCONNECTED, .from = 2 });
		for (; !m.out.total && waited < 20; waited++)
			heartbeats(1);
		assert_int_equal(waited, waits[i]);
		assert_int_equal(m.out.to[SUBSCRIBE], PEER(2));
	}
	member_subscribe(&m, 2, 1, 7); /* echoes the previous session */
	tell(2, GRAFT);
	assert_false(mesh() & PEER(2));
	member_subscribe(&m, 2, 1, 8);
	tell(2, GRAFT);
	assert_true(mesh() & PEER(2));
	member_step(&m, (struct gn_input){ .type = GN_DISCONNECTED, .from = 2 });
	assert_int_equal(m.out.to[SUBSCRIBE], PEER(2));
}

static void a_restarted_peer_loses_its_link_and_its_idontwants(void **unused)
{
	(void)unused;
	member_configure(&m, 6, 3);
	start_with_mesh(6);
	publish(0);
	tell_about(2, IDONTWANT, 0);
	member_subscribe(&m, 2, 5, 0);
	assert_int_equal(m.out.to[SUBSCRIBE], PEER(2));
	assert_int_equal(mesh(), PEERS(1, 6) - PEER(2));
	tell_about(2, IWANT, 0);
	assert_int_equal(m.out.to[MESSAGE], PEER(2));
	tell(2, GRAFT);
	member_subscribe(&m, 2, 4, 0); /* a straggler from the old stream */
	assert_int_equal(mesh(), PEERS(1, 6));
}

/* ---- the mesh ---- */

static void a_heartbeat_grafts_only_below_mesh_low(void **unused)
{
	(void)unused;
	member_configure(&m, 20, 2);
	start_with_mesh(4);
	heartbeats(1);
	assert_int_equal(m.out.total, 0);
	tell(4, PRUNE);
	heartbeats(1);
	assert_int_equal(m.out.n[GRAFT], 3);
	assert_int_equal(mesh(), PEERS(1, 3) | m.out.to[GRAFT]);
}

static void a_full_mesh_accepts_only_outbound_peers(void **unused)
{
	(void)unused;
	member_configure(&m, 20, 13);
	start_with_mesh(11);
	tell(14, GRAFT);
	assert_int_equal(m.out.total, 0);
	tell(14, GRAFT);
	assert_int_equal(m.out.total, 0);
	tell(15, GRAFT);
	assert_int_equal(m.out.to[PRUNE], PEER(15));
	heartbeats(1);
	assert_int_equal(m.out.total, 0);
	tell(12, GRAFT);
	assert_int_equal(mesh(), PEERS(1, 12) | PEER(14));
	heartbeats(1);
	assert_int_equal(m.out.n[PRUNE], 7);
	assert_int_equal(mesh(), (PEERS(1, 12) | PEER(14)) - m.out.to[PRUNE]);
}

static void the_outbound_quota_is_filled_and_survives_pruning(void **unused)
{
	uint64_t ever_kept = 0;

	(void)unused;
	for (uint64_t seed = 0; seed < 40; seed++) {
		member_configure(&m, 14, 2);
		m.random.state = seed;
		start_with_mesh(0);
		for (uint32_t p = 3; p <= 14; p++)
			tell(p, GRAFT);
		heartbeats(1);
		assert_int_equal(m.out.to[GRAFT], PEERS(1, 2));
		heartbeats(1);
		assert_int_equal(size_of(mesh()), 6);
		assert_int_equal(mesh() & PEERS(1, 2), PEERS(1, 2));
		ever_kept |= mesh();
		member_free(&m);
	}
	assert_int_equal(ever_kept, PEERS(1, 14));
}

static void backoff_ends_earlier_for_the_peer_than_for_the_member(void **unused)
{
	(void)unused;
	member_configure(&m, 3, 3);
	start_with_mesh(3);
	for (uint32_t p = 1; p <= 3; p++)
		tell(p, PRUNE);
	heartbeats(59);
	tell(1, GRAFT); /* starts the backoff again */
	assert_int_equal(m.out.to[PRUNE], PEER(1));
	heartbeats(1);
	tell(2, GRAFT);
	heartbeats(2);
	assert_int_equal(mesh(), PEER(2));
	heartbeats(1);
	assert_int_equal(m.out.to[GRAFT], PEER(3));
	heartbeats(58);
	assert_int_equal(mesh(), PEERS(2, 3));
	heartbeats(1);
	assert_int_equal(m.out.to[GRAFT], PEER(1));
}

/* ---- forwarding ---- */

static void an_event_is_forwarded_after_validation_to_those_who_need_it(void **unused)
{
	(void)unused;
	member_configure(&m, 9, 3);
	m.parameters[VALIDATION] = 5000000;
	start_with_mesh(6);
	const uint64_t arrival = m.now;

	copy_from(1, 2, 7, LARGE);
	assert_int_equal(m.out.to[IDONTWANT], PEERS(2, 6));
	assert_int_equal(m.last[IDONTWANT].words[0], 7);
	m.now += 1000;
	copy_from(3, 2, 7, LARGE);
	assert_int_equal(m.out.total, 0);
	tell_about(4, IDONTWANT, 7);
	tell_about(8, IWANT, 7);
	assert_int_equal(m.out.total, 0);
	tell_about(8, IHAVE, 7);
	assert_int_equal(m.out.total, 0);
	member_timer(&m);
	assert_int_equal(m.now - arrival, 5000000);
	assert_int_equal(m.out.to[MESSAGE], PEERS(5, 6));
	assert_int_equal(m.last[MESSAGE].record.hop, 3);
	assert_int_equal(m.last[MESSAGE].record.origin, 2);
}

static void only_the_publisher_floods(void **unused)
{
	(void)unused;
	member_configure(&m, 9, 3);
	start_with_mesh(5);
	member_step(&m, (struct gn_input){ .type = GN_DISCONNECTED, .from = 9 });
	publish(0);
	assert_int_equal(m.out.to[MESSAGE], PEERS(1, 8));
	copy_from(1, 1, 1, 10);
	member_timer(&m);
	assert_int_equal(m.out.to[MESSAGE], PEERS(2, 5));
	m.parameters[FLOOD_PUBLISH] = 0;
	publish(2);
	assert_int_equal(m.out.to[MESSAGE], PEERS(1, 5));
}

static void idontwant_starts_at_its_size(void **unused)
{
	(void)unused;
	member_configure(&m, 9, 3);
	start_with_mesh(5);
	copy_from(1, 1, 0, 1023);
	assert_int_equal(m.out.total, 0);
	copy_from(1, 1, 1, 1024);
	assert_int_equal(m.out.to[IDONTWANT], PEERS(2, 5));
	member_step(&m, (struct gn_input){ .type = GN_PUBLISH, .event = 2, .length = LARGE });
	assert_int_equal(m.out.to[IDONTWANT], PEERS(1, 5));
	m.parameters[USE_IDONTWANT] = 0;
	copy_from(1, 1, 3, LARGE);
	assert_int_equal(m.out.total, 0);
}

static void idontwant_expires_is_limited_and_cancels_on_request(void **unused)
{
	(void)unused;
	member_configure(&m, 5, 3);
	start_with_mesh(5);
	for (unsigned i = 0; i < 999; i++)
		tell_about(1, IDONTWANT, 1);
	assert_int_equal(m.out.canceled, 0);
	tell_about(1, IDONTWANT, 0);
	tell_about(1, IDONTWANT, 2);
	publish(2);
	assert_int_equal(m.out.to[MESSAGE], PEERS(1, 5));
	heartbeats(2);
	publish(0);
	assert_int_equal(m.out.to[MESSAGE], PEERS(2, 5));
	tell_about(1, IWANT, 0);
	assert_int_equal(m.out.total, 0);
	heartbeats(1);
	publish(1);
	assert_int_equal(m.out.to[MESSAGE], PEERS(1, 5));
	m.parameters[CANCEL_QUEUED] = 1;
	tell_about(1, IDONTWANT, 1);
	assert_int_equal(m.out.canceled, PEER(1));
}

static void a_full_queue_drops_only_gossip(void **unused)
{
	static const struct gn_stream_backlog backlogs[] = { { 31, 1 << 30 },
							     { 999, 262143 },
							     { 32, 262144 } };

	(void)unused;
	member_configure(&m, 4, 2);
	start_with_mesh(3);
	for (uint32_t i = 0; i < 3; i++) {
		m.backlog = backlogs[i];
		publish(i);
		assert_int_equal(m.out.to[MESSAGE], PEERS(1, 4));
		tell_about(4, IHAVE, 9);
		assert_int_equal(m.out.n[IWANT], i < 2);
	}
	heartbeats(1);
	assert_int_equal(m.out.to[GRAFT], PEER(4));
	assert_int_equal(m.out.total, 1);
}

/* ---- gossip ---- */

static void gossip_goes_outside_the_mesh_for_three_heartbeats(void **unused)
{
	(void)unused;
	member_configure(&m, 45, 3);
	start_with_mesh(6);
	publish(4);
	heartbeats(1);
	assert_int_equal(size_of(m.out.to[IHAVE] & PEERS(7, 45)), 9); /* a quarter of 39 */
	assert_int_equal(m.out.total, 9);
	m.parameters[GOSSIP_FACTOR] = 50000;
	publish(9);
	heartbeats(2);
	assert_int_equal(m.out.total, 6);
	assert_int_equal(m.last[IHAVE].n_words, 2);
	heartbeats(1);
	assert_int_equal(m.last[IHAVE].n_words, 1);
	assert_int_equal(m.last[IHAVE].words[0], 9);
	heartbeats(1);
	assert_int_equal(m.out.total, 0);
}

static void a_new_mesh_peer_hears_of_recent_events(void **unused)
{
	(void)unused;
	member_configure(&m, 3, 3);
	start_with_mesh(0);
	publish(4);
	tell(2, GRAFT);
	assert_int_equal(m.out.to[IHAVE], PEER(2));
	heartbeats(1);
	assert_int_equal(m.out.to[IHAVE], PEER(1) | PEER(3));
	assert_int_equal(m.out.n[IHAVE], 2);
}

static void many_events_take_up_to_ten_ihaves(void **unused)
{
	(void)unused;
	member_configure(&m, 5, 3);
	m.cluster.max_events = 4000;
	m.cluster.max_payload = 0;
	start_with_mesh(4);
	for (uint32_t event = 0; event < 4000; event++) {
		publish(event);
		if (event == 345) {
			heartbeats(1);
			assert_int_equal(m.out.n[IHAVE], 2);
			assert_int_equal(m.last[IHAVE].n_words, 1);
		}
	}
	heartbeats(1);
	assert_int_equal(m.out.n[IHAVE], 10);
	assert_int_equal(m.last[IHAVE].words[0], 4000 - 3450);
}

static void ten_ihaves_per_peer_and_heartbeat_are_answered(void **unused)
{
	(void)unused;
	member_configure(&m, 9, 3);
	start_with_mesh(6);
	publish(4);
	for (unsigned i = 0; i < 11; i++) {
		member_control(&m, 8, IHAVE, (const uint32_t[]){ 3, 4, 19 }, 3);
		assert_int_equal(m.out.to[IWANT], i < 10 ? PEER(8) : 0);
	}
	member_control(&m, 9, IHAVE, (const uint32_t[]){ 3, 4, 19 }, 3);
	assert_int_equal(m.last[IWANT].n_words, 2);
	assert_memory_equal(m.last[IWANT].words, ((const uint32_t[]){ 3, 19 }), 8);
	heartbeats(1);
	tell_about(8, IHAVE, 3);
	assert_int_equal(m.out.to[IWANT], PEER(8));
}

static void iwant_is_answered_three_times_and_for_five_heartbeats(void **unused)
{
	(void)unused;
	member_configure(&m, 9, 3);
	start_with_mesh(6);
	publish(4);
	for (unsigned i = 0; i < 6; i++) {
		member_control(&m, 8, IWANT, (const uint32_t[]){ 3, 4 }, 2);
		assert_int_equal(m.out.total, i < 3);
	}
	heartbeats(4);
	tell_about(9, IWANT, 4);
	assert_int_equal(m.out.to[MESSAGE], PEER(9));
	heartbeats(1);
	tell_about(9, IWANT, 4);
	assert_int_equal(m.out.total, 0);
}

static void a_paused_member_skips_heartbeats_and_keeps_its_phase(void **unused)
{
	(void)unused;
	member_configure(&m, 9, 3);
	start_with_mesh(6);
	const uint64_t start = m.now;

	m.now += 10 * SECOND + 5;
	copy_from(1, 1, 0, 10);
	assert_int_equal(m.deadline, start + SECOND);
	heartbeats(2);
	assert_int_equal(m.out.to[MESSAGE], PEERS(2, 6));
	assert_int_equal(m.deadline, start + 11 * SECOND);
}

/* ---- invalid input ---- */

static void malformed_messages_are_rejected(void **unused)
{
	static const uint32_t words[] = { 1, 2, 3, 4, 20 };
	static const struct {
		uint8_t from, kind, n_words;
	} cases[] = { { 0, GRAFT, 0 },	   { 7, GRAFT, 0 },	{ 99, GRAFT, 0 },    { 1, GRAFT, 1 },
		      { 1, PRUNE, 1 },	   { 1, MESSAGE, 0 },	{ 1, SUBSCRIBE, 3 }, { 1, SUBSCRIBE, 5 },
		      { 1, IHAVE, 0 },	   { 1, IHAVE, 5 },	{ 1, IWANT, 0 },     { 1, IWANT, 5 },
		      { 1, IDONTWANT, 0 }, { 1, IDONTWANT, 2 }, { 1, KINDS, 0 } };
	struct gn_wire_writer w;

	(void)unused;
	member_configure(&m, 6, 3);
	start_with_mesh(6);
	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++)
		assert_int_equal(member_control(&m, cases[i].from, cases[i].kind, words, cases[i].n_words),
				 -1);
	assert_int_equal(member_control(&m, 1, IDONTWANT, &words[4], 1), -1);
	gn_wire_begin(&w, PRUNE, 0, 0, 0);
	assert_int_equal(member_receive(&m, 1, w.data, w.size, 3, LARGE), -1);
	assert_int_equal(member_receive(&m, 1, w.data, w.size, 3, 0), -1);
	gn_wire_put_own(&w, (const uint8_t *)"abc", 3);
	assert_int_equal(member_receive(&m, 1, w.data, w.size, GN_NO_EVENT, 0), -1);
	gn_wire_begin(&w, MESSAGE, 0, 0, 0);
	gn_wire_put_record(&w, &(struct gn_wire_record){ 3, 1, 0, 0, (const uint8_t *)"abc", 3 });
	assert_int_equal(member_receive(&m, 1, w.data, w.size, 4, 0), -1);
	assert_int_equal(member_receive(&m, 1, w.data, w.size, 3, LARGE), -1);
	for (size_t size = 0; size < w.size; size++)
		assert_int_equal(member_receive(&m, 1, w.data, size, 3, 0), -1);
	assert_int_equal(member_receive(&m, 1, w.data, w.size, 3, 0), 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_teardown(a_member_joins_when_all_peers_have_subscribed, free_member),
		cmocka_unit_test_teardown(a_silent_peer_delays_joining_until_the_second_heartbeat,
					  free_member),
		cmocka_unit_test_teardown(a_failed_peer_is_redialed_ever_more_slowly, free_member),
		cmocka_unit_test_teardown(a_restarted_peer_loses_its_link_and_its_idontwants, free_member),
		cmocka_unit_test_teardown(a_heartbeat_grafts_only_below_mesh_low, free_member),
		cmocka_unit_test_teardown(a_full_mesh_accepts_only_outbound_peers, free_member),
		cmocka_unit_test(the_outbound_quota_is_filled_and_survives_pruning),
		cmocka_unit_test_teardown(backoff_ends_earlier_for_the_peer_than_for_the_member, free_member),
		cmocka_unit_test_teardown(an_event_is_forwarded_after_validation_to_those_who_need_it,
					  free_member),
		cmocka_unit_test_teardown(only_the_publisher_floods, free_member),
		cmocka_unit_test_teardown(idontwant_starts_at_its_size, free_member),
		cmocka_unit_test_teardown(idontwant_expires_is_limited_and_cancels_on_request, free_member),
		cmocka_unit_test_teardown(a_full_queue_drops_only_gossip, free_member),
		cmocka_unit_test_teardown(gossip_goes_outside_the_mesh_for_three_heartbeats, free_member),
		cmocka_unit_test_teardown(a_new_mesh_peer_hears_of_recent_events, free_member),
		cmocka_unit_test_teardown(many_events_take_up_to_ten_ihaves, free_member),
		cmocka_unit_test_teardown(ten_ihaves_per_peer_and_heartbeat_are_answered, free_member),
		cmocka_unit_test_teardown(iwant_is_answered_three_times_and_for_five_heartbeats, free_member),
		cmocka_unit_test_teardown(a_paused_member_skips_heartbeats_and_keeps_its_phase, free_member),
		cmocka_unit_test_teardown(malformed_messages_are_rejected, free_member),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
