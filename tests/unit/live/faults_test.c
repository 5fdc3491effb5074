/* SPDX-License-Identifier: MIT */
/* tests/run: real-time */
/* Tests of manual actions and their interaction with the schedule, on a mock network. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

/* The command layer is not linked, because it contains main(). */
#include "live/faults/choices.c"
#include "live/faults/faults.c"
#include "live/faults/manual.c"
#include "live/faults/network.c"
#include "live/faults/nodes.c"
#include "live/faults/programs.c"
#include "live/faults/signals.c"
#include "live/fidelity/delays.c"
#include "live/fidelity/verdict.c"
#include "plugin/plugin.h"
#include "proto/proto.h"

/* ---- mocks ---- */

static uint32_t n_shaped, n_killed;
static char rows[4096]; /* rows of table action, as "WHAT TARGET: DETAIL" */

int gn_network_shape(struct gn_network *n GN_UNUSED, const uint32_t *directions_ GN_UNUSED, uint32_t count,
		     const struct gn_shape *shapes GN_UNUSED, struct gn_err *err GN_UNUSED)
{
	n_shaped += count;
	return 0;
}

int gn_network_shape_paths(struct gn_network *n GN_UNUSED, const uint32_t *pairs GN_UNUSED,
			   uint32_t count GN_UNUSED, const struct gn_shape *shapes GN_UNUSED,
			   struct gn_err *err GN_UNUSED)
{
	return -ENOSYS;
}

int gn_network_down(struct gn_network *n GN_UNUSED, const uint32_t *links GN_UNUSED, uint32_t count GN_UNUSED,
		    bool down GN_UNUSED, struct gn_err *err GN_UNUSED)
{
	return 0;
}

int gn_network_pair_rules(struct gn_network *n GN_UNUSED, const struct gn_pair_rules *rules GN_UNUSED,
			  struct gn_err *err GN_UNUSED)
{
	return 0;
}

int gn_network_partition(struct gn_network *n GN_UNUSED, const struct gn_reachability *reach GN_UNUSED,
			 struct gn_err *err GN_UNUSED)
{
	return 0;
}

int gn_network_fault_hits(const struct gn_network *n GN_UNUSED, struct gn_fault_hits *ret,
			  struct gn_err *err GN_UNUSED)
{
	*ret = (struct gn_fault_hits){ 0 };
	return 0;
}

int gn_network_traffic(const struct gn_network *n GN_UNUSED, const struct gn_action *set GN_UNUSED,
		       struct gn_traffic *ret, struct gn_err *err GN_UNUSED)
{
	*ret = (struct gn_traffic){ .met = 1 };
	return 0;
}

int gn_network_capture(struct gn_network *net GN_UNUSED, const bool *links GN_UNUSED,
		       uint32_t bytes GN_UNUSED, gn_time start GN_UNUSED, struct gn_tap **ret GN_UNUSED,
		       struct gn_err *err GN_UNUSED)
{
	return -ENOSYS;
}

int gn_connections_reset(const struct gn_network *net GN_UNUSED, uint32_t node GN_UNUSED,
			 const struct gn_connection_filter *filter GN_UNUSED, struct gn_reset_counts *ret,
			 struct gn_err *err GN_UNUSED)
{
	*ret = (struct gn_reset_counts){ 0 };
	return 0;
}

int gn_network_flush_neighbors(const struct gn_network *net GN_UNUSED, uint32_t node GN_UNUSED,
			       struct gn_err *err GN_UNUSED)
{
	return 0;
}

int gn_connections_forget(const struct gn_network *net GN_UNUSED, uint32_t node GN_UNUSED,
			  bool time_wait GN_UNUSED, struct gn_err *err GN_UNUSED)
{
	return 0;
}

int gn_command_runners_switch_power(struct gn_command_runners *k GN_UNUSED, uint32_t node GN_UNUSED,
				    bool on GN_UNUSED, struct gn_err *err GN_UNUSED)
{
	return 0;
}

void gn_nodes_kill_leaving(struct gn_nodes *n GN_UNUSED, uint32_t node GN_UNUSED)
{
}

uint32_t gn_runner_of(const struct gn_topology *t GN_UNUSED, uint32_t node)
{
	return node;
}

void gn_store_action(struct gn_store *s GN_UNUSED, int64_t t GN_UNUSED, const char *what, const char *target,
		     const char *detail, enum gn_action_outcome outcome GN_UNUSED)
{
	const size_t at = strlen(rows);

	snprintf(rows + at, sizeof(rows) - at, "%s %s: %s\n", what, target, detail);
}

void gn_store_row(struct gn_store *s GN_UNUSED, enum gn_db_table table GN_UNUSED, struct gn_row row GN_UNUSED)
{
}

void gn_store_meta_int(struct gn_store *s GN_UNUSED, const char *key GN_UNUSED, int64_t value GN_UNUSED)
{
}

void gn_store_meta(struct gn_store *s GN_UNUSED, const char *key, const char *value)
{
	gn_store_action(s, 0, "meta", key, value, GN_ACTION_APPLIED);
}

void gn_presence_act(struct gn_presence *p GN_UNUSED, const struct gn_active_faults *f GN_UNUSED,
		     const struct gn_action *a GN_UNUSED, uint32_t node GN_UNUSED,
		     enum gn_node_change change GN_UNUSED, gn_time t GN_UNUSED)
{
}

void gn_presence_repartition(struct gn_presence *p GN_UNUSED, const struct gn_active_faults *f GN_UNUSED,
			     gn_time t GN_UNUSED)
{
}

void gn_belief_log_exited(struct gn_belief_log *o GN_UNUSED, gn_time t GN_UNUSED, uint32_t member GN_UNUSED)
{
}

bool gn_nodes_kill(struct gn_nodes *n GN_UNUSED, uint32_t member GN_UNUSED)
{
	n_killed++;
	return true;
}

#define NO_EFFECT(name)                                                    \
	bool name(struct gn_nodes *n GN_UNUSED, uint32_t member GN_UNUSED) \
	{                                                                  \
		return false;                                              \
	}
NO_EFFECT(gn_nodes_leave)
NO_EFFECT(gn_nodes_pause)
NO_EFFECT(gn_nodes_resume)

bool gn_nodes_has_supervisor(const struct gn_nodes *n GN_UNUSED, uint32_t node GN_UNUSED)
{
	return false;
}

bool gn_nodes_lacks_process(const struct gn_nodes *n, uint32_t node)
{
	return !n->processes[node].pid;
}

void gn_nodes_finish(struct gn_nodes *n GN_UNUSED, uint32_t node GN_UNUSED)
{
}

bool gn_nodes_drop_next(struct gn_nodes *n GN_UNUSED, uint32_t member GN_UNUSED, uint32_t datagrams GN_UNUSED)
{
	return false;
}

int gn_nodes_prepare(struct gn_nodes *n GN_UNUSED, uint32_t member GN_UNUSED,
		     const struct gn_network *net GN_UNUSED, struct gn_err *err GN_UNUSED)
{
	return 0;
}

int gn_nodes_restart(struct gn_nodes *n GN_UNUSED, uint32_t member GN_UNUSED, gn_time born GN_UNUSED,
		     const struct gn_network *net GN_UNUSED, struct gn_err *err GN_UNUSED)
{
	return 0;
}

int gn_cgroups_prepare_for(struct gn_cgroups *c GN_UNUSED, const struct gn_topology *t GN_UNUSED,
			   struct gn_err *err GN_UNUSED)
{
	return 0;
}

bool gn_cgroups_skips(const struct gn_cgroups *c GN_UNUSED, const struct gn_action *a GN_UNUSED)
{
	return false;
}

int gn_cgroups_join(struct gn_cgroups *c GN_UNUSED, const char *node GN_UNUSED, pid_t pid GN_UNUSED,
		    struct gn_err *err GN_UNUSED)
{
	return 0;
}

int gn_cgroups_limit(struct gn_cgroups *c GN_UNUSED, enum gn_cgroup_kind kind GN_UNUSED,
		     const char *node GN_UNUSED, pid_t pid GN_UNUSED, uint64_t value GN_UNUSED,
		     bool of_container GN_UNUSED, struct gn_err *err GN_UNUSED)
{
	return 0;
}

void gn_collector_ended(struct gn_collector *c GN_UNUSED, uint32_t member GN_UNUSED, int64_t t GN_UNUSED,
			bool permanent GN_UNUSED)
{
}

void gn_collector_forget(struct gn_collector *c GN_UNUSED, int64_t t GN_UNUSED)
{
}

void gn_collector_restarted(struct gn_collector *c GN_UNUSED, uint32_t member GN_UNUSED,
			    gn_time born GN_UNUSED)
{
}

uint32_t gn_collector_end_of_events(const struct gn_collector *c GN_UNUSED)
{
	return 0;
}

bool gn_collector_event(const struct gn_collector *c GN_UNUSED, uint32_t event GN_UNUSED,
			struct gn_event_plan *ret GN_UNUSED, char text[GN_PAYLOAD_MAX + 1] GN_UNUSED)
{
	return false;
}

bool gn_collector_is_lost(const struct gn_collector *c GN_UNUSED, uint32_t event GN_UNUSED,
			  gn_time now GN_UNUSED)
{
	return false;
}

void gn_live_states_refresh(struct gn_live_states *s GN_UNUSED)
{
}

bool gn_live_states_has(const struct gn_live_states *s GN_UNUSED, uint32_t node GN_UNUSED,
			const char *value GN_UNUSED)
{
	return false;
}

/* ---- fixture ---- */

struct run {
	struct gn_topology *t;
	struct gn_nodes nodes;
	struct gn_node_process processes[3];
	struct gn_collector collector;
	struct gn_live_faults *faults;
};

/* Set up a run that started a second ago, whose three links have the settings @shape. */
static void begin(struct run *r, const char *shape, const char *schedule)
{
	GN_CLEANUP(gn_diag_lines_done) struct gn_diag_lines mistakes = { 0 };
	char path[] = "/tmp/gossipnet-faults-XXXXXX";
	int fd = mkstemp(path);

	assert_true(fd >= 0);
	dprintf(fd,
		"duration: 20s\nnodes: [{name: n, count: 3}, {name: s, kind: switch}]\n"
		"links: [{between: [n, s], %s}]\nschedule:\n%s",
		shape, schedule);
	close(fd);
	const struct gn_load_options o = { .file = path,
					   .find_protocol = gn_plugin_find,
					   .protocol_at = gn_protocol_at };

	*r = (struct run){ .t = NULL };
	assert_int_equal(gn_topology_load(&o, &r->t, &mistakes), 0);
	unlink(path);
	r->nodes = (struct gn_nodes){ .topology = r->t, .processes = r->processes };
	gn_delays_init(&r->collector.delays, r->t);
	const struct gn_live_faults_options co = {
		.topology = r->t, .nodes = &r->nodes, .collector = &r->collector, .start = gn_now() - GN_SEC
	};

	r->faults = gn_live_faults_new(&co);
	n_shaped = n_killed = 0;
	*rows = '\0';
}

static void end(struct run *r)
{
	gn_live_faults_free(r->faults);
	gn_delays_done(&r->collector.delays);
	gn_topology_free(r->t);
}

/* Advance the run's clock by @time. */
static void advance(struct run *r, gn_dur time)
{
	r->faults->o.start -= time;
}

static void conflict_with_manual_change_is_not_fatal(void **state GN_UNUSED)
{
	struct run r;
	struct gn_err err;
	struct gn_acted t;

	begin(&r, "delay: 10ms", "  - {at: 2s, set: [n1, s], jitter: 5ms}\n  - {at: 3s, kill: n2}\n");
	assert_int_equal(gn_live_faults_manual(r.faults, "set: [n1, s], delay: 1ms", &t, &err), 0);
	advance(&r, 3 * GN_SEC);
	assert_int_equal(gn_live_faults_due(r.faults, &err), 0);
	assert_non_null(strstr(rows, "set n1 - s: jitter 5ms; no effect: jitter"));
	assert_int_equal(n_killed, 1); /* the run has continued */
	assert_int_equal(n_shaped, 2);
	assert_int_equal(r.collector.fields_set, GN_SHAPE_DELAY); /* used by the fidelity verdict */
	end(&r);
}

static void netem_refuses_codel_by_hand(void **state GN_UNUSED)
{
	struct run r;
	struct gn_err err;
	struct gn_acted t;

	begin(&r, "rate: 1mbit", "  - {at: 5s, kill: n2}\n");
	r.faults->o.shaper = GN_SHAPER_NETEM;
	assert_int_equal(gn_live_faults_manual(r.faults, "set: [n1, s], b_to_a: {queue: codel}", &t, &err),
			 -EINVAL);
	assert_non_null(
		strstr(err.text, "does not support \"queue: codel\"; start the run with --shaper user"));
	assert_int_equal(n_shaped, 0);
	r.faults->o.shaper = GN_SHAPER_USER;
	assert_int_equal(gn_live_faults_manual(r.faults, "set: [n1, s], b_to_a: {queue: codel}", &t, &err),
			 0);
	assert_int_equal(n_shaped, 1);
	end(&r);
}

static void netem_warns_once_of_a_rising_rate(void **state GN_UNUSED)
{
	struct run r;
	struct gn_err err;

	for (int is_netem = 0; is_netem < 2; is_netem++) {
		begin(&r, "rate: 1mbit", "  - {at: 2s, set: [n1, s], rate: 8kbit, for: 2s, every: 4s}\n");
		r.faults->o.shaper = is_netem ? GN_SHAPER_NETEM : GN_SHAPER_USER;
		advance(&r, 10 * GN_SEC);
		assert_int_equal(gn_live_faults_due(r.faults, &err), 0);
		const char *warning = strstr(rows, "netem_backlog: the rate of n1 - s rose at 4.000 s");

		assert_int_equal(warning != NULL, is_netem);
		assert_null(strstr(warning ? warning + 1 : rows, "netem_backlog"));
		end(&r);
	}
}

static void manual_set_is_atomic(void **state GN_UNUSED)
{
	struct run r;
	struct gn_err err;
	struct gn_acted t;

	begin(&r, "delay: 10ms", "  - {at: 5s, kill: n2}\n");
	assert_int_equal(
		gn_live_faults_manual(r.faults,
				      "set: [n1, s], a_to_b: {delay: 20ms}, b_to_a: {jitter: 11ms}, for: 1s",
				      &t, &err),
		-EINVAL);
	assert_int_equal(n_shaped, 0);
	assert_string_equal(rows, "");
	end(&r);
}

static void future_actions_are_queued(void **state GN_UNUSED)
{
	struct run r;
	struct gn_err err;
	struct gn_acted t;

	begin(&r, "delay: 10ms", "  - {at: 19s, kill: n2}\n");
	/* The first kills are some seconds away. */
	assert_int_equal(gn_live_faults_manual(r.faults, "churn: n, every: 5s, seed: 1", &t, &err), 0);
	assert_int_equal(n_killed, 0);
	advance(&r, 20 * GN_SEC);
	assert_int_equal(gn_live_faults_due(r.faults, &err), 0);
	assert_in_range(n_killed, 2, 100);
	end(&r);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(conflict_with_manual_change_is_not_fatal),
		cmocka_unit_test(netem_refuses_codel_by_hand),
		cmocka_unit_test(netem_warns_once_of_a_rising_rate),
		cmocka_unit_test(manual_set_is_atomic),
		cmocka_unit_test(future_actions_are_queued),
	};

	return cmocka_run_group_tests_name("faults", tests, NULL, NULL);
}
