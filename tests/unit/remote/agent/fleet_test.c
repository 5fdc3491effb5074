/* SPDX-License-Identifier: MIT */
/* tests/run: real-time */
/* Tests of a fleet with real agents on loopback, whose workers do nothing but send messages or fail. */
#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

#include "remote/agent/fleet.h"
#include "remote/agent/handshake.h"
#include "remote/agent/guard.h"
#include "util/spawn.h"

enum { AGENTS_MAX = 100, MESSAGES = 200, IDLERS = GN_CANDIDATES + 20 };

static struct local_engine {
	struct gn_engine engine;
	struct gn_placed_machine machines[AGENTS_MAX];
	struct gn_agent_address agents[AGENTS_MAX];
	pid_t pids[AGENTS_MAX];
	int statuses[AGENTS_MAX];
	struct gn_agent_monitor_options options;
	int idlers[IDLERS], n_idlers; /* connections that stall in the handshake */
	struct gn_fleet *fleet;
	struct gn_dispatcher *dispatcher;
	unsigned received;
} local;

static void start_agent(uint32_t i)
{
	const int stdio[] = { GN_STDIO_NULL, GN_STDIO_PIPE, GN_STDIO_INHERIT };
	int pipes[3];
	char line[100] = "";

	local.pids[i] = gn_spawn(&(struct gn_spawn_options){ .name = "an agent",
							     .death_signal = SIGKILL,
							     .stdio = stdio,
							     .keep = GN_FDS(0, 1, 2),
							     .ret_pipes = pipes },
				 NULL);
	if (!local.pids[i])
		_exit(gn_agent_serve(&local.options, NULL) != 0);
	assert_true(read(pipes[1], line, sizeof(line) - 1) > 0);
	close(pipes[1]);
	local.machines[i].name = "m";
	local.agents[i] = (struct gn_agent_address){ i % 2 ? "localhost" : "127.0.0.1",
						     (uint16_t)atoi(line + strlen(GN_AGENT_ANNOUNCEMENT)) };
}

static int start(struct gn_engine *e, struct gn_err *err GN_UNUSED)
{
	for (uint32_t i = 0; i < e->n_machines; i++)
		start_agent(i);
	const struct sockaddr_in to = { .sin_family = AF_INET,
					.sin_port = htons(local.agents[0].port),
					.sin_addr.s_addr = htonl(INADDR_LOOPBACK) };

	for (int i = 0; i < local.n_idlers; i++) {
		local.idlers[i] = socket(AF_INET, SOCK_STREAM, 0);
		assert_int_equal(connect(local.idlers[i], (const void *)&to, sizeof(to)), 0);
		send(local.idlers[i], i % 16 ? "gossip" : "GET / ", (size_t)i % 7, MSG_NOSIGNAL);
	}
	return 0;
}

static int check(struct gn_engine *e GN_UNUSED, uint32_t machine GN_UNUSED, struct gn_err *err GN_UNUSED)
{
	return 0;
}

static void remove_agents(struct gn_engine *e)
{
	for (uint32_t i = 0; i < e->n_machines; i++)
		local.statuses[i] = gn_reap(local.pids[i]);
	for (int i = 0; i < local.n_idlers; i++)
		close(local.idlers[i]);
}

static int count(void *context GN_UNUSED, uint32_t from GN_UNUSED,
		 const struct gn_channel_message *m GN_UNUSED, struct gn_err *err GN_UNUSED)
{
	local.received++;
	return 0;
}

static void start_fleet(uint32_t n, int n_idlers, __typeof__(local.options.work) work)
{
	static const struct gn_engine_ops ops = { .start = start, .check = check, .remove = remove_agents };
	const struct gn_aead_key secret = gn_aead_random_key();
	struct gn_err err = { "" };

	local = (struct local_engine){ .engine = { &ops, secret, local.machines, local.agents, n },
				       .options = { .secret = secret, .work = work },
				       .n_idlers = n_idlers };
	for (uint32_t i = 0; i < n; i++)
		local.machines[i].name = "m";
	if (gn_fleet_start(&local.engine, NULL, &local.fleet, &err) < 0)
		fail_msg("%s", err.text);
	assert_int_equal(gn_dispatcher_new(gn_fleet_connections(local.fleet), n, &local.dispatcher, NULL), 0);
	gn_dispatcher_on(local.dispatcher, GN_MESSAGE_ROWS, count, NULL);
}

/* Keep sending, so that the agent always has unread input. */
static void expect_loss(const char *cause)
{
	struct gn_err err;

	while (gn_dispatcher_check(local.dispatcher, &err) == 0) {
		poll(NULL, 0, 5);
		gn_dispatcher_send(local.dispatcher, 0, GN_MESSAGE_ORDER, "", 0);
		gn_dispatcher_handle(local.dispatcher);
	}
	assert_non_null(strstr(err.text, cause));
}

static void stop_fleet(void)
{
	gn_dispatcher_free(local.dispatcher);
	gn_fleet_free(local.fleet);
}

static int send_and_fail(void *context GN_UNUSED, const struct gn_run_connection *c,
			 const char *directory GN_UNUSED, struct gn_err *err)
{
	static const char payload[GN_MESSAGE_MAX] = "";

	for (int i = 0; i < MESSAGES; i++)
		gn_channel_send(c->channel, GN_MESSAGE_ROWS, payload, sizeof(payload), NULL);
	return gn_fail(err, -EIO, "out of luck");
}

static void the_last_messages_precede_the_cause(void **state GN_UNUSED)
{
	start_fleet(1, IDLERS, send_and_fail);
	expect_loss("machine m was lost: out of luck");
	assert_int_equal(local.received, MESSAGES);
	stop_fleet();
	assert_int_equal(gn_exit_status(local.statuses[0]), 1);
}

static int await_the_end(void *context GN_UNUSED, const struct gn_run_connection *c,
			 const char *directory GN_UNUSED, struct gn_err *err GN_UNUSED)
{
	const struct gn_clock_estimate e = gn_machine_clock_get(&c->heartbeat->clock);
	struct gn_channel_message m;

	gn_channel_wait(c->channel, 60 * GN_SEC, &m, NULL);
	return llabs(e.offset) < (int64_t)e.error ? 0 : -ERANGE;
}

/* All ends have the same clock here, so the offset is the error. */
static void many_agents_know_their_clocks(void **state GN_UNUSED)
{
	start_fleet(AGENTS_MAX, 0, await_the_end);
	for (uint32_t i = 0; i < AGENTS_MAX; i++) {
		const struct gn_clock_estimate e = gn_dispatcher_clock(local.dispatcher, i);

		assert_true(llabs(e.offset) < (int64_t)e.error);
	}
	stop_fleet();
	for (uint32_t i = 0; i < AGENTS_MAX; i++)
		assert_int_equal(local.statuses[i], 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_last_messages_precede_the_cause),
		cmocka_unit_test(many_agents_know_their_clocks),
	};

	if (gn_aead_init(NULL) < 0) {
		puts("needs libsodium");
		return 77;
	}
	return cmocka_run_group_tests(tests, NULL, NULL);
}
