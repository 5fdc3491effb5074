/* SPDX-License-Identifier: MIT */
/* Tests of fetching counters in chunks from a mock server, whose replies are queued in advance. */
#include <setjmp.h>
#include <stdarg.h>
#include <string.h>
#include <sys/socket.h>

#include <cmocka.h>

#include "live/control/client.h"
#include "live/control/counts.h"

struct fixture {
	struct gn_channel *network, *client;
};

static int setup(void **state)
{
	struct fixture *p = calloc(1, sizeof(*p));
	int ends[2];

	*state = p;
	return p && socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) == 0 &&
			       gn_channel_new(ends[0], 1 << 20, &p->network, NULL) == 0 &&
			       gn_channel_new(ends[1], 1 << 20, &p->client, NULL) == 0
		       ? 0
		       : -1;
}

static int teardown(void **state)
{
	struct fixture *p = *state;

	gn_channel_free(p->network);
	gn_channel_free(p->client);
	free(p);
	return 0;
}

/* Queue a chunk with one node, which has sent @sent datagrams. */
static void answer(const struct fixture *p, uint32_t next, uint32_t node, uint64_t sent)
{
	char *const keys[] = { (char[]){ "alive" }, (char[]){ "datagrams_sent" }, NULL };
	struct gn_pack m;

	gn_pack_init(&m);
	gn_pack_u32(&m, GN_CLIENT_SESSION);
	gn_pack_u32(&m, next);
	gn_pack_u64(&m, 5 * GN_SEC);
	gn_pack_strings(&m, keys);
	gn_pack_u32(&m, node);
	gn_pack_u64(&m, 1);
	gn_pack_u64(&m, sent);
	assert_int_equal(gn_channel_send_pack(p->network, GN_MESSAGE_COUNTED, &m, NULL), 0);
}

static void chunks_are_combined(void **state)
{
	const struct fixture *p = *state;
	struct gn_counts c = { 0 };
	struct gn_channel_message m;
	struct gn_unpack u;

	for (int again = 0; again < 2; again++) {
		answer(p, 700, 1, 10);
		answer(p, 0, 701, UINT64_MAX);
		assert_int_equal(gn_counts_fetch(p->client, &c, NULL), 0);
		assert_int_equal(c.n, 2);
		assert_int_equal(c.t_ns, 5 * GN_SEC);
		assert_int_equal(c.nodes[1], 701);
		assert_int_equal(gn_counts_key(&c, "datagrams_sent"), 1);
		assert_int_equal(c.values[1], 10);
		assert_int_equal(c.values[3], -1);
	}
	for (int i = 0; i < 2; i++) {
		assert_int_equal(gn_channel_next(p->network, &m, NULL), 1);
		gn_unpack_init(&u, m.data, m.len);
		gn_unpack_u32(&u);
		assert_int_equal(gn_unpack_u32(&u), i * 700);
	}
	gn_counts_done(&c);
}

static void endless_reply_is_refused(void **state)
{
	const struct fixture *p = *state;
	struct gn_counts c = { 0 };

	answer(p, 700, 1, 10);
	answer(p, 700, 1, 10);
	assert_int_equal(gn_counts_fetch(p->client, &c, NULL), -EBADMSG);
	gn_counts_done(&c);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(chunks_are_combined, setup, teardown),
		cmocka_unit_test_setup_teardown(endless_reply_is_refused, setup, teardown),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
