/* SPDX-License-Identifier: MIT */
/* Tests that the handshake, the channel and the probes accept only what the peer has sent, and only once. */
#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

#include "remote/agent/handshake.h"

enum { COORDINATOR, AGENT, TRANSCRIPT = 2 * (48 + 128) + 16 };

/* Two ends, between which the test carries the bytes. */
struct meeting {
	struct gn_handshake ends[2];
	int far[2], results[2];
	struct gn_err why[2];
	size_t carried, flipped; /* the position of the byte that is damaged on the way */
	uint8_t said[512];	 /* by the coordinator */
	size_t n_said;
};

static const struct gn_aead_key secret = { { 1 } };

static void begin(struct meeting *m, const struct gn_aead_key *of_agent, size_t flipped)
{
	*m = (struct meeting){ .flipped = flipped };
	for (int i = 0, pair[2]; i < 2; i++) {
		assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, pair), 0);
		gn_handshake_init(&m->ends[i], pair[0], i == AGENT, i == AGENT ? of_agent : &secret);
		m->far[i] = pair[1];
	}
}

static void step(struct meeting *m, int i)
{
	if (!m->results[i])
		m->results[i] = gn_handshake_step(&m->ends[i], &m->why[i]);
}

/* Carry single bytes, so that every message arrives in pieces. */
static void meet(struct meeting *m)
{
	uint8_t byte;

	step(m, COORDINATOR);
	for (int turn = 0; turn < 4; turn++) {
		while (read(m->far[turn % 2], &byte, 1) == 1) {
			if (turn % 2 == COORDINATOR)
				m->said[m->n_said++] = byte;
			byte ^= m->carried++ == m->flipped;
			assert_int_equal(write(m->far[!(turn % 2)], &byte, 1), 1);
			step(m, !(turn % 2));
		}
	}
}

static void part(struct meeting *m)
{
	for (int i = 0; i < 2; i++) {
		gn_close_p(&m->ends[i].fd);
		close(m->far[i]);
	}
}

static void any_damage_fails_the_handshake(void **state GN_UNUSED)
{
	for (size_t flipped = 0; flipped <= TRANSCRIPT; flipped++) {
		struct meeting m;

		begin(&m, &secret, flipped);
		meet(&m);
		assert_int_equal(m.results[COORDINATOR] == 1, flipped == TRANSCRIPT);
		assert_int_equal(m.results[AGENT] == 1, flipped >= TRANSCRIPT - GN_AEAD_TAG_BYTES);
		part(&m);
	}
}

static void another_secret_is_named(void **state GN_UNUSED)
{
	struct meeting m;

	begin(&m, &(struct gn_aead_key){ { 2 } }, SIZE_MAX);
	meet(&m);
	assert_int_equal(m.results[COORDINATOR], -EACCES);
	assert_non_null(strstr(m.why[COORDINATOR].text, "secret differs"));
	assert_int_not_equal(m.results[AGENT], 1);
	part(&m);
}

static void another_build_is_named(void **state GN_UNUSED)
{
	uint8_t greeting[48], proof[128] = "0.0.1+abc for vax";
	struct meeting m;

	begin(&m, &secret, SIZE_MAX);
	step(&m, COORDINATOR);
	assert_int_equal(read(m.far[COORDINATOR], greeting, 48), 48);
	assert_int_equal(write(m.far[AGENT], greeting, 48), 48);
	step(&m, AGENT);
	assert_int_equal(read(m.far[AGENT], greeting, 48), 48);
	const struct gn_key_pair keys = gn_handshake_keys(&m.ends[AGENT], "handshake");

	gn_aead_seal(&keys.send, 112, proof, 112);
	assert_int_equal(write(m.far[COORDINATOR], greeting, 48) + write(m.far[COORDINATOR], proof, 128),
			 176);
	step(&m, COORDINATOR);
	assert_int_equal(m.results[COORDINATOR], -ENOEXEC);
	assert_non_null(strstr(m.why[COORDINATOR].text, "it runs gossipnet 0.0.1+abc for vax, but this is"));
	part(&m);
}

static void a_recorded_handshake_is_useless(void **state GN_UNUSED)
{
	struct meeting first, second;

	begin(&first, &secret, SIZE_MAX);
	meet(&first);
	begin(&second, &secret, SIZE_MAX);
	assert_int_equal(write(second.far[AGENT], first.said, first.n_said), first.n_said);
	assert_int_equal(gn_handshake_step(&second.ends[AGENT], NULL), -EACCES);
	part(&first);
	part(&second);
}

static void the_channel_refuses_replays_and_reflections(void **state GN_UNUSED)
{
	struct gn_channel *channels[2];
	struct gn_channel_message got;
	struct meeting m;
	uint8_t frame[100];

	begin(&m, &secret, SIZE_MAX);
	meet(&m);
	for (int i = 0; i < 2; i++)
		assert_int_equal(gn_handshake_channel(&m.ends[i], &channels[i], NULL), 0);
	assert_int_equal(gn_channel_send(channels[COORDINATOR], GN_MESSAGE_ORDER, "private", 8, NULL), 0);
	const size_t n = (size_t)read(m.far[COORDINATOR], frame, sizeof(frame));

	assert_null(memmem(frame, n, "private", 7));
	for (int i = 0; i < 3; i++)
		assert_int_equal(write(m.far[i ? AGENT : COORDINATOR], frame, n), n);
	assert_int_equal(gn_channel_next(channels[AGENT], &got, NULL), 1);
	assert_int_equal(got.type, GN_MESSAGE_ORDER);
	assert_string_equal((const char *)got.data, "private");
	for (int i = 0; i < 2; i++) {
		assert_int_equal(gn_channel_next(channels[i], &got, NULL), -EBADMSG);
		gn_channel_free(channels[i]);
	}
	part(&m);
}

static void only_fresh_and_whole_probes_count(void **state GN_UNUSED)
{
	struct gn_clock_probe probe = { .trip.sent = 42, .cause = "why" }, got;
	uint8_t datagram[2000] = { 0 };
	int pair[2];

	assert_int_equal(socketpair(AF_UNIX, SOCK_DGRAM | SOCK_NONBLOCK, 0, pair), 0);
	struct gn_probe_socket from = { .fd = pair[0], .keys.send = secret };
	struct gn_probe_socket to = { .fd = pair[1], .keys.receive = secret };

	gn_clock_probe_send(&from, &probe);
	const size_t n = (size_t)read(to.fd, datagram, sizeof(datagram));

	for (size_t size = 0; size < sizeof(datagram); size++) {
		datagram[size % n] ^= 1;
		assert_int_equal(write(from.fd, datagram, n), n);
		datagram[size % n] ^= 1;
		assert_true(size == n || send(from.fd, datagram, size, 0) >= 0);
		assert_false(gn_clock_probe_receive(&to, &got));
	}
	for (int i = 0; i < 2; i++) {
		assert_int_equal(write(from.fd, datagram, n), n);
		assert_int_equal(gn_clock_probe_receive(&to, &got) != 0, i == 0);
	}
	assert_int_equal(got.trip.sent, 42);
	assert_string_equal(got.cause, "why");
	close(pair[0]);
	close(pair[1]);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(any_damage_fails_the_handshake),
		cmocka_unit_test(another_secret_is_named),
		cmocka_unit_test(another_build_is_named),
		cmocka_unit_test(a_recorded_handshake_is_useless),
		cmocka_unit_test(the_channel_refuses_replays_and_reflections),
		cmocka_unit_test(only_fresh_and_whole_probes_count),
	};

	if (gn_aead_init(NULL) < 0) {
		puts("needs libsodium");
		return 77;
	}
	return cmocka_run_group_tests(tests, NULL, NULL);
}
