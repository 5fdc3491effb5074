/* SPDX-License-Identifier: MIT */
/* Tests the `hunt:` block and the search space. The environment variable GN_DRAWS sets the number of
 * schedules that are loaded for each topology. */
#include "unit/topo/topo.h"

#include <glob.h>

#include "hunt/kinds.h"
#include "hunt/shrink.h"
#include "hunt/strategies.h"
#include "store/tree.h"
#include "topo/hunt.h"
#include "topo/load/warnings.h"
#include "util/log.h"

#define KIND(name) (1u << GN_DRAWN_##name)
#define IDEAL5	   "duration: 30s\nnodes: [{name: n, count: 5}]\n"
#define SWITCHED(nodes)                 \
	"duration: 30s\nnodes: [" nodes \
	", {name: lan, kind: switch}]\nlinks: [{between: [n, lan], delay: 1ms}]\n"
#define CLUSTER(state)                                                                             \
	"duration: 30s\nnetwork: {delay: 1ms}\n"                                                   \
	"nodes: [{name: r, count: 5, command: exec sleep 99, state: " state "}, {name: client}]\n" \
	"clients: [{name: c, node: client, target: r, http: 'http://$TARGET'}]\n"

struct fixture {
	struct gn_topology *t;
	struct gn_space *s;
	struct gn_rand random;
	bool live;
	char error[1024];
};

static void fixture_done(struct fixture *f)
{
	gn_space_free(f->s);
	gn_topology_free(f->t);
}

static struct gn_topology *load_from(const char *file, const char *text, bool live, char error[1024])
{
	const struct gn_load_options o = { .file = file, .live = live };
	struct gn_diag_lines errors = { .n = 0 };
	struct gn_topology *t = NULL;

	gn_topology_load_text(&o, text, text ? strlen(text) : 0, gn_limits_default(), &t, &errors);
	snprintf(error, 1024, "%s", errors.n ? errors.lines[0] : "");
	gn_diag_lines_done(&errors);
	return t;
}

/* The hunt is live if the topology cannot be simulated. */
static struct fixture open_space(const char *file, const char *text, bool live)
{
	struct fixture f = { .t = NULL };
	struct gn_err err;

	f.t = load_from(file, text, live, f.error);
	f.live = live || (f.t && gn_topology_check_sim(f.t, NULL));
	if (f.t && gn_space_new(f.t, &(struct gn_subject_options){ .live = f.live }, &f.s, &err))
		snprintf(f.error, sizeof(f.error), "%s", err.text);
	gn_rand_init(&f.random, 1, GN_RAND_SCHEDULE, 0);
	return f;
}

#define SPACE(f, text)                                                                 \
	GN_CLEANUP(fixture_done) struct fixture f = open_space("t.yaml", text, false); \
	assert_string_equal(f.error, "")

/* Return the topology with the run's duration and with @lines after its own schedule. */
static char *with_faults(const struct fixture *f, const char *lines, gn_dur growth)
{
	struct gn_arena arena = { 0 };
	struct gn_diagnostics diag = { .n = 0 };
	struct gn_yaml_reader r = { .arena = &arena, .diag = &diag, .limits = gn_limits_default() };
	GN_CLEANUP(gn_free_p)
	char *added = gn_format("duration: %lluns\nuntil: duration\nschedule:\n%s",
				(unsigned long long)(f->s->duration + growth), lines);
	const char *own = gn_topology_resolved(f->t);
	struct gn_yaml *root = gn_yaml_read_text(&r, "t.yaml", own, strlen(own));
	struct gn_yaml *more = gn_yaml_read_text(&r, "t.yaml", added, strlen(added));
	struct gn_yaml *schedule = gn_yaml_get(root, "schedule");

	assert_non_null(more);
	for (struct gn_yaml *y = more->first, *next; y; y = next) {
		next = y->next;
		y->next = NULL;
		if (next || !schedule || !schedule->n) {
			gn_yaml_put(root, y);
			continue;
		}
		schedule->last->next = y->first;
		schedule->last = y->last;
		schedule->n += y->n;
	}
	char *text = gn_yaml_emit(root);

	gn_diag_done(&diag);
	gn_arena_done(&arena);
	return text;
}

static void assert_loads(const struct fixture *f, const struct gn_faults *faults)
{
	GN_CLEANUP(gn_free_p) char *lines = gn_space_format(f->s, faults);
	GN_CLEANUP(gn_free_p)
	char *text = with_faults(f, lines, (gn_dur)-GN_MIN(gn_space_spare_time(f->s, faults), 0));
	const enum gn_backend backend = f->live ? GN_BACKEND_LIVE : GN_BACKEND_SIM;
	char error[1024], warning[GN_PARTITION_TEXT];
	GN_CLEANUP(gn_topology_free_p) struct gn_topology *t = load_from("t.yaml", text, f->live, error);

	if (!t || t->n_warnings > f->t->n_warnings)
		fail_msg("%s: %s\n%s", f->t->name, t ? t->warnings[t->n_warnings - 1] : error, lines);
	assert_true(gn_space_admits(f->s, faults));
	assert_int_equal(gn_partition_warning(t, warning), gn_partition_warning(f->t, warning));
	assert_int_equal(!gn_ignored_key_warning(t, backend, 0), !gn_ignored_key_warning(f->t, backend, 0));
	assert_true(f->live || !gn_topology_check_sim(t, NULL));
}

static void observe(const struct fixture *f, struct gn_behaviors *b, const struct gn_kept_run *run,
		    struct gn_sighting s)
{
	json_auto_t *json = json_pack("{s[[io]]}", "sightings", 0, gn_sighting_to_json(&s));

	gn_behaviors_add(b, f->s, json, b->runs + 1, run);
}

/* Each run shows a random behavior, by which the later ones are steered. */
static void assert_strategies_load(struct fixture *f, struct gn_behaviors *b, int n)
{
	struct gn_kept_run run;

	for (uint32_t i = 1; i <= (uint32_t)n; i++) {
		GN_CLEANUP(gn_free_p) char *text = gn_format(i % 2 ? "step %u" : "create /var/%u.log", i);

		gn_strategy_draw(f->s, b, i, &run);
		assert_loads(f, &run.faults);
		observe(f, b, &run,
			(struct gn_sighting){ i % 2 ? GN_FEEDBACK_OUTPUT : GN_FEEDBACK_FILES, "n", text,
					      i % 2 ? "no" : "/var/*.log", 1,
					      f->s->targets[i % f->s->n_targets],
					      .at = (int64_t)gn_rand_below(&f->random, f->s->duration) });
	}
}

static void assert_draws_load(struct fixture *f, int n)
{
	GN_CLEANUP(gn_behaviors_done) struct gn_behaviors b = { .n = 0 };
	struct gn_faults faults;

	n = getenv("GN_DRAWS") ? atoi(getenv("GN_DRAWS")) : n;
	for (int i = 0; i < n; i++) {
		if (i % 3 == 1 && f->s->n_openings)
			gn_space_vary_openings(f->s, &f->random, &faults);
		else if (i % 3 < 2)
			gn_space_draw(f->s, &f->random, &faults);
		for (int k = 0; i % 3 == 2 && k < 10; k++)
			gn_space_mutate(f->s, &f->random, &faults);
		assert_int_not_equal(faults.n, 0);
		assert_true(gn_space_contains(f->s, &faults));
		assert_loads(f, &faults);
	}
	if (gn_has_programs(f->t))
		assert_strategies_load(f, &b, n);
}

static void draws_load_in_examples(void **state)
{
	glob_t files;
	int tested = 0;

	(void)state;
	assert_int_equal(glob("topo/*.yaml", 0, NULL, &files), 0);
	for (size_t i = 0; i < files.gl_pathc; i++) {
		GN_CLEANUP(fixture_done) struct fixture f = open_space(files.gl_pathv[i], NULL, false);

		if (!f.s && (!f.t || strstr(f.error, "add the key \"duration\"")))
			continue; /* a study, or a test that ends with its commands */
		assert_string_equal(f.error, "");
		if (f.t->n_nodes <= 2000)
			assert_draws_load(&f, f.t->n_nodes > 100 ? 3 : 15);
		tested++;
	}
	globfree(&files);
	assert_true(tested >= 15);
}

static void draws_load_in_unusual_networks(void **state)
{
	static const char *const texts[] = {
		IDEAL5,
		IDEAL5 "gossip: {clock: rounds, period: 7s, on: [n2, n4, n5]}\nhunt: {quiet: 1s}",
		IDEAL5 "schedule: [{at: 3s, partition: [[n1]], for: 5s}, {at: 12s, partition: [[n2]]}]",
		IDEAL5 "schedule: [{at: 9s, set: network, delay: 5ms}]\nhunt: {kinds: [delay, reorder]}",
		IDEAL5 "network: {delay: 300ms, jitter: 200ms, distribution: normal}",
		"nodes: [{name: 'null'}, {name: 'no'}, {name: '1e3'}, {name: network}]",
		"nodes: [{name: n, count: 5000}, {name: m, count: 2}]\nhunt: {max_broken: 3}",
		"duration: 30ms\nnodes: [{name: n, count: 2}]",
		"generate: {graph: erdos-renyi, nodes: 12, probability: 0.6, kind: router, name: n}\ngossip: {on: n}\nhunt: {max_broken: minority}",
		"generate: {graph: ring, nodes: 6, delay: 300ms, jitter: 250ms, reorder: 5%, rate: 1gbit}\n"
		"gossip: {overlay: neighbours}",
		"nodes: [{name: n, count: 4}, {name: s, kind: switch, shared: true}]\n"
		"links: [{between: [n, s], rate: 1mbit}]",
		"nodes: [{name: n, count: 2}, {name: r, kind: router}]\nlinks: [{between: [n, r]}]\n"
		"hunt: {targets: [r, n1]}",
		"regions: [paris, oslo]\nnodes: [{name: n, count: 4}]\nhunt: {targets: oslo}",
		"duration: 9s\nnetworks: [a, b]\nhunt: {kinds: all}\nnodes: [{name: p, count: 2, networks: [a], "
		"command: sleep 9, start: 2s}, {name: q, networks: [a, b], command: sleep 9}]",
		CLUSTER("{output: '(leader|follower)'}") "hunt: {kinds: all}",
		CLUSTER("{output: '(.)', leader: 'a \"b', rename: {x: 'on'}}"),
	};

	(void)state;
	for (size_t i = 0; i < GN_ARRAY_LEN(texts); i++) {
		SPACE(f, texts[i]);
		assert_draws_load(&f, 60);
	}
}

static void bad_blocks_are_refused(void **state)
{
	static const char *const cases[][2] = {
		{ IDEAL5 "hunt: {kinds: [kil]}",
		  "t.yaml:3:16: unknown kinds \"kil\" (did you mean \"kill\"?)" },
		{ IDEAL5 "hunt: {kinds: []}", "the list of kinds is empty" },
		{ IDEAL5 "hunt: {kinds: kill, except: kill}", "kill is in both" },
		{ IDEAL5 "hunt: {targets: n6}", "t.yaml:3:17: unknown node \"n6\"" },
		{ IDEAL5 "hunt: {shortest: 2s, longest: 1s}", "must be at least \"shortest\"" },
		{ IDEAL5 "hunt: {max_broken: most}", "must be minority or a number" },
		{ IDEAL5 "hunt: {max_broken: minority, targets: [n1, n2]}",
		  "a minority of 2 targets is empty" },
		{ IDEAL5 "hunt: {kinds: [kill, down]}", "remove down from \"kinds\"" },
		{ IDEAL5 "hunt: {kinds: cpu}", "needs a live run" },
		{ IDEAL5 "hunt: {kinds: partition}\nschedule: [{partition: [[n1]]}]", "no such fault fits" },
		{ IDEAL5 "hunt: {after: 25s}", "no fault fits between 25s and the quiet period at 20s" },
		{ IDEAL5 "hunt: {quiet: 30s}", "leaves no time for faults" },
		{ SWITCHED("{name: n, count: 2}") "hunt: {targets: lan}", "lan is a switch or hub" },
		{ "nodes: [{name: n, count: 2, command: date}]\nnetwork: {delay: 1ms}\nduration: 4000s",
		  "at most an hour" },
	};

	(void)state;
	for (size_t i = 0; i < GN_ARRAY_LEN(cases); i++) {
		GN_CLEANUP(fixture_done) struct fixture f = open_space("t.yaml", cases[i][0], false);

		if (!strstr(f.error, cases[i][1]))
			fail_msg("expected %s, but got \"%s\"", cases[i][1], f.error);
	}
}

static void kinds_and_times_follow_the_topology(void **state)
{
	const uint32_t everywhere = KIND(KILL) | KIND(LEAVE) | KIND(PAUSE) | KIND(PARTITION) | KIND(CUT) |
				    KIND(ONE_WAY) | KIND(LOSS) | KIND(DELAY) | KIND(REORDER) |
				    KIND(DUPLICATE) | KIND(DROP_NEXT);
	SPACE(ideal, IDEAL5);
	SPACE(lan,
	      SWITCHED(
		      "{name: n, count: 3}") "events: [{at: 25s}]\nhunt: {quiet: 8s, except: kill, ignore: agreed}");
	SPACE(late, SWITCHED("{name: n, count: 3, command: sleep 99, start: {at: 1s, every: 2s}}"));
	SPACE(graph, "generate: {graph: k-regular, nodes: 8, degree: 3}\ngossip: {overlay: neighbours}");

	(void)state;
	assert_int_equal(ideal.s->kinds, everywhere);
	assert_int_equal(ideal.s->until, 20 * GN_SEC);
	assert_int_equal(ideal.s->duration, 30 * GN_SEC);
	assert_int_equal(ideal.s->patient_duration, 140 * GN_SEC);
	assert_int_equal(lan.s->kinds, (everywhere & ~KIND(KILL)) | KIND(DOWN) | KIND(FLAP) | KIND(RATE));
	assert_int_equal(lan.s->until, 26 * GN_SEC);
	assert_int_equal(lan.s->duration, 34 * GN_SEC);
	assert_int_equal(lan.s->patient_duration, 34 * GN_SEC);
	assert_int_equal(lan.t->hunt->ignored, GN_PROPERTY_AGREED);
	assert_int_equal(late.s->from, 5 * GN_SEC);
	assert_int_equal(late.s->patient_duration, 50 * GN_SEC);
	assert_int_equal(late.s->kinds & (KIND(LEAVE) | KIND(WIPE) | KIND(SLOW_DISK)), KIND(SLOW_DISK));
	assert_true(graph.s->fixed_seed && !lan.s->fixed_seed);
}

static void limits_hold(void **state)
{
	SPACE(f,
	      "duration: 30s\nnodes: [{name: m, count: 2}, {name: n, count: 5}]\nhunt: {targets: n, max_broken: "
	      "minority, max_faults: 6, after: 2s, shortest: 1s, longest: 4s, except: drop-next}");
	uint32_t most_broken = 0, most_faults = 0, kinds = 0;
	struct gn_faults faults;

	(void)state;
	for (int run = 0; run < 2000; run++) {
		gn_space_draw(f.s, &f.random, &faults);
		gn_space_mutate(f.s, &f.random, &faults);
		most_faults = GN_MAX(most_faults, faults.n);
		kinds |= gn_faults_kinds(&faults);
		for (const struct gn_drawn_fault *a = faults.all; a < faults.all + faults.n; a++) {
			uint32_t broken = 0;

			assert_in_range(a->duration, GN_SEC, 4 * GN_SEC);
			assert_in_range(a->at, 2 * GN_SEC, 20 * GN_SEC - a->duration);
			assert_int_equal(a->at % GN_MSEC + a->duration % GN_MSEC, 0);
			for (const struct gn_drawn_fault *b = faults.all; b <= a; b++)
				for (uint32_t i = 0; b->at + b->duration > a->at && i < b->targets.n; i++)
					broken |= 1u << b->targets.all[i];
			assert_int_equal(broken & 3, 0);
			most_broken = GN_MAX(most_broken, (uint32_t)__builtin_popcount(broken));
		}
	}
	assert_int_equal(most_broken, 2);
	assert_int_equal(most_faults, 6);
	assert_int_equal(kinds, f.s->kinds);
}

static void faults_read_like_a_schedule(void **state)
{
	SPACE(f, CLUSTER("{output: 'became (leader|follower)'}"));
	struct gn_faults faults = { 4,
				    {
					    { GN_DRAWN_KILL,
					      1500 * GN_MSEC,
					      GN_SEC,
					      { 1, { GN_TARGET_LEADER } },
					      { .n = 0 },
					      0,
					      .operation = 0 },
					    { GN_DRAWN_PARTITION,
					      2 * GN_SEC,
					      6 * GN_SEC,
					      { 2, { 0, 5 } },
					      { .n = 0 },
					      0,
					      .operation = 0 },
					    { GN_DRAWN_POWER_OFF,
					      9 * GN_SEC,
					      GN_SEC,
					      { 5, { 0, 1, 2, 3, 4 } },
					      { .n = 0 },
					      0,
					      .operation = 0 },
					    { GN_DRAWN_ONE_WAY,
					      11 * GN_SEC,
					      GN_SEC,
					      { 1, { 2 } },
					      { .n = 0 },
					      1,
					      .operation = 0 },
				    } };

	(void)state;
	assert_true(gn_fault_simplify(&faults.all[2]));
	assert_false(gn_fault_simplify(&faults.all[2]));
	assert_loads(&f, &faults);
	GN_CLEANUP(gn_free_p) char *text = gn_space_format(f.s, &faults);

	assert_string_equal(text, "  - {at: 1500ms, kill: {state: leader, within: 3s}, for: 1s}\n"
				  "  - {at: 2s, partition: [[r1, client]], for: 6s}\n"
				  "  - {at: 9s, kill: r, for: 1s}\n"
				  "  - {at: 11s, cut: [[r, client], r3], one_way: true, for: 1s}\n");
}

static uint32_t drawn_triggers(struct fixture *f)
{
	struct gn_faults faults;
	uint32_t kinds = 0;

	for (int run = 0; run < 100; run++) {
		gn_space_draw(f->s, &f->random, &faults);
		assert_true(gn_space_contains(f->s, &faults));
		for (const struct gn_drawn_fault *a = faults.all; a < faults.all + faults.n; a++)
			kinds |= a->when.count ? 1u << a->when.kind : 0;
	}
	return kinds;
}

/* Only a kill at the fourth or a later sync fails, unless *@context says that every kill does. */
static int first_late_sync(void *context, const struct gn_candidate *c, uint32_t n,
			   const bool *is_removal GN_UNUSED, struct gn_err *err GN_UNUSED)
{
	uint32_t i = 0;

	while (i < n && !(c[i].faults.n && (*(bool *)context || c[i].faults.all->when.count >= 4)))
		i++;
	return (int)i;
}

#define ROLES(hunt) CLUSTER("{output: '(leader|follower)'}") "\nhunt: {" hunt "}"

static void triggers_are_drawn_and_shrunk(void **state)
{
	SPACE(all, ROLES(""));
	SPACE(listed, ROLES("kinds: kill"));
	SPACE(none, ROLES("triggers: none"));
	SPACE(syncs, ROLES("kinds: kill, triggers: sync"));
	GN_CLEANUP(fixture_done)
	struct fixture bad =
		open_space("t.yaml", "nodes: [{name: n, count: 3}]\nhunt: {triggers: sync}", false);

	(void)state;
	assert_non_null(strstr(bad.error, "remove sync from \"triggers\""));
	assert_int_equal(drawn_triggers(&all), (1u << GN_ON_OUTPUT) - 1);
	assert_int_equal(drawn_triggers(&listed) | drawn_triggers(&none), 0);
	assert_int_equal(drawn_triggers(&syncs), 1u << GN_ON_SYNC);
	assert_draws_load(&all, 30);
	for (int i = 0; i < 2; i++) {
		bool any_time = i;
		const struct gn_shrinker s = { .space = syncs.s,
					       .live = true,
					       .width = 1,
					       .context = &any_time,
					       .test = first_late_sync };
		struct gn_candidate c = { .faults.n = 1 };

		c.faults.all[0] = (struct gn_drawn_fault){ .kind = GN_DRAWN_KILL,
							   .at = GN_SEC,
							   .duration = 100 * GN_MSEC,
							   .targets = { 1, { 0 } },
							   .when = { .kind = GN_ON_SYNC, .count = 20 } };
		for (int stage = 0; stage < GN_SHRINK_STAGES; stage++)
			assert_int_equal(gn_shrink(&s, stage, &c, NULL), 0);
		GN_CLEANUP(gn_free_p) char *text = gn_space_format(syncs.s, &c.faults);

		assert_string_equal(
			text,
			any_time
				? "  - {at: 1s, kill: r1, for: 100ms}\n"
				: "  - {at: 1s, when: {sync: /, node: r1, count: 5, within: 3s}, kill: r1, for: 100ms}\n");
	}
}

static const struct gn_opening *opening(const struct fixture *f, const char *title)
{
	for (size_t i = 0; i < f->s->n_openings; i++)
		if (!strcmp(f->s->openings[i].title, title))
			return &f->s->openings[i];
	return NULL;
}

static void assert_opening(const struct fixture *f, const char *title, const char *expected)
{
	assert_non_null(opening(f, title));
	GN_CLEANUP(gn_free_p) char *text = gn_space_format(f->s, &opening(f, title)->faults);

	assert_string_equal(text, expected);
}

static void a_live_hunt_opens_with_the_classic_scenarios(void **state GN_UNUSED)
{
	SPACE(roles, ROLES(""));
	SPACE(names, CLUSTER("{output: '(up|down)'}"));
	SPACE(kills, ROLES("kinds: kill, max_faults: 2, max_broken: 1"));
	SPACE(none, ROLES("openings: false"));
	SPACE(simulated, SWITCHED("{name: n, count: 3}"));
	uint32_t first_kinds = 0;

	assert_opening(
		&roles, "isolate the leader with the clients",
		"  - {at: 3300ms, partition: [[client, {state: leader, within: 3s}]], for: 13700ms}\n");
	assert_opening(
		&roles, "stall the leader's syncs",
		"  - {at: 3300ms, disk: slow, sync_delay: 60s, node: {state: leader, within: 3s}, for: 13700ms}\n");
	assert_opening(&roles, "power off all nodes",
		       "  - {at: 6600ms, power-off: r, lose: writes, for: 1600ms}\n");
	assert_opening(&roles, "cut off the leader and step its clock",
		       "  - {at: 3300ms, cut: [{state: leader, within: 3s}, r], for: 6800ms}\n"
		       "  - {at: 3350ms, clock: -60s, node: {state: leader, within: 3s}, for: 6800ms}\n");
	assert_opening(&roles, "power off all nodes at an acknowledgment",
		       "  - {at: 3300ms, disk: slow, sync_delay: 500ms, node: r, for: 8300ms}\n"
		       "  - {at: 11550ms, power-off: r, lose: writes, for: 2s}\n");
	assert_opening(&names, "isolate the leader with the clients",
		       "  - {at: 3300ms, partition: [[r1, client]], for: 16700ms}\n");
	assert_opening(&kills, "power off each node in turn",
		       "  - {at: 6600ms, kill: r1, for: 800ms}\n  - {at: 13300ms, kill: r2, for: 800ms}\n");
	assert_opening(&roles, "wake a leader that is cut off",
		       "  - {at: 3300ms, cut: [{state: leader, within: 3s}, r], for: 13700ms}\n"
		       "  - {at: 3350ms, pause: {state: leader, within: 3s}, for: 10200ms}\n");
	assert_int_equal(kills.s->n_openings, 8);
	assert_int_equal(none.s->n_openings + simulated.s->n_openings, 0);
	for (size_t i = 0; i < roles.s->n_openings; i++)
		assert_loads(&roles, &roles.s->openings[i].faults);
	for (size_t i = 0; i < names.s->n_openings; i++)
		assert_loads(&names, &names.s->openings[i].faults);
	for (size_t i = 0; i < 7; i++)
		first_kinds |= gn_faults_kinds(&roles.s->openings[i].faults);
	assert_int_equal(__builtin_popcount(first_kinds), 7);
}

static void openings_strike_during_a_recovery(void **state GN_UNUSED)
{
	SPACE(f, ROLES(""));
	SPACE(late, "duration: 30s\nnetwork: {}\nnodes: [{name: db, command: x, start: 1s}]\n");

	assert_opening(
		&f, "restart a new leader",
		"  - {at: 3300ms, kill: {state: leader, within: 3s}, for: 10200ms}\n"
		"  - {at: 3350ms, when: {state: leader, within: 10200ms}, kill: {triggered: true}, for: 2500ms}\n");
	assert_opening(
		&f, "power off a node that catches up after a partition",
		"  - {at: 3300ms, partition: [[r1]], for: 8300ms}\n"
		"  - {at: 11600ms, when: {write: /, node: r1, count: 2, within: 4150ms}, power-off: r1, lose: writes, for: 2s}\n");
	assert_opening(
		&f, "power off a node that catches up after a restart",
		"  - {at: 3300ms, kill: r1, for: 8300ms}\n"
		"  - {at: 11600ms, when: {write: /, node: r1, count: 2, within: 4150ms}, power-off: r1, lose: writes, for: 2s}\n");
	assert_int_equal(f.s->openings[f.s->n_openings - 1].faults.all[1].when.count, 8);
	assert_null(opening(&f, "power off a node in its first start"));
	assert_opening(
		&late, "power off a node in its first start",
		"  - {at: 1s, when: {sync: /, node: db, within: 15900ms}, power-off: db, lose: sectors, for: 1900ms}\n");
}

static void the_times_follow_the_pace_within_the_limits_of_the_file(void **state GN_UNUSED)
{
	const struct gn_pace quick = { GN_SEC, .failover = GN_SEC },
			     slow = { GN_SEC, .failover = 30 * GN_SEC };
	SPACE(f, ROLES(""));
	SPACE(limited, ROLES("longest: 5s, quiet: 7s"));
	SPACE(tied, ROLES("") "\nschedule: [{at: 25s, run: 'true', node: client}]\n");

	assert_true(gn_space_fits(f.s, &quick));
	assert_false(gn_space_fits(f.s, &slow));
	gn_space_fit(f.s, &slow);
	assert_opening(&f, "pause the leader",
		       "  - {at: 10100ms, pause: {state: leader, within: 3s}, for: 61s}\n");
	assert_int_equal(f.s->duration - f.s->until, 30 * GN_SEC);
	assert_int_equal(f.s->patient_duration - f.s->until, 180 * GN_SEC);
	assert_int_equal(f.s->duration - gn_space_spare_time(f.s, &opening(&f, "pause the leader")->faults),
			 105 * GN_SEC);
	gn_space_fit(limited.s, &slow);
	assert_int_equal(gn_space_long_fault(limited.s), 5 * GN_SEC);
	assert_int_equal(limited.s->patient_duration - limited.s->until, 7 * GN_SEC);
	assert_non_null(strstr(gn_space_remedy(limited.s), "hunt.longest"));
	gn_space_fit(tied.s, &slow);
	assert_int_equal(tied.s->duration, 30 * GN_SEC);
	assert_non_null(strstr(gn_space_remedy(tied.s), "scheduled commands"));
}

static void every_pace_keeps_all_openings(void **state GN_UNUSED)
{
	struct gn_rand random;

	gn_rand_init(&random, 1, GN_RAND_HUNT, 0);
	for (int i = 0; i < 100; i++) {
		SPACE(f, ROLES(""));
		const size_t n = f.s->n_openings;
		gn_dur t[4];

		for (int k = 0; k < 4; k++)
			t[k] = gn_rand_below(&random, 120 * GN_SEC) >> gn_rand_below(&random, 8);
		gn_space_fit(f.s, &(struct gn_pace){ t[0] + t[1], t[1], 0, t[2], .recovery = t[3] });
		const struct gn_drawn_fault *pause = opening(&f, "pause the leader")->faults.all;

		assert_int_equal(f.s->n_openings, n);
		assert_true(pause->at + 100 * GN_MSEC >= t[1] && pause->duration + 100 * GN_MSEC >= 2 * t[2]);
		assert_draws_load(&f, 3);
	}
}

static void openings_share_a_run_after_a_slow_start(void **state GN_UNUSED)
{
	SPACE(f, ROLES(""));
	struct gn_faults faults = f.s->openings[0].faults;

	assert_false(gn_space_append_opening(f.s, &f.s->openings[1], &faults));
	gn_space_fit(f.s, &(struct gn_pace){ 30 * GN_SEC, .failover = 5 * GN_SEC, .recovery = 8 * GN_SEC });
	for (faults.n = 0; gn_space_append_opening(f.s, &f.s->openings[faults.n], &faults);)
		;
	assert_opening(&f, "kill a node while it restarts",
		       "  - {at: 1800ms, kill: r1, for: 11s}\n  - {at: 18300ms, kill: r1, for: 2700ms}\n");
	assert_int_equal(faults.n, 6);
	for (const struct gn_drawn_fault *a = faults.all + 1; a < faults.all + faults.n; a++)
		assert_true(a->at >= a[-1].at + a[-1].duration + 8 * GN_SEC);
	assert_loads(&f, &faults);
}

/* Both are rare among evenly drawn faults. */
static void variations_repeat_faults_and_restart_nodes_that_catch_up(void **state GN_UNUSED)
{
	SPACE(f, ROLES("max_faults: 10"));
	int repeated = 0, restarted = 0;

	for (int run = 0; run < 200; run++) {
		struct gn_faults v;
		int power_losses = 0;

		gn_space_vary_openings(f.s, &f.random, &v);
		assert_loads(&f, &v);
		for (const struct gn_drawn_fault *a = v.all; a < v.all + v.n; a++)
			power_losses += a->kind == GN_DRAWN_LOSE_DATA;
		repeated += power_losses >= 4;
		restarted += v.n > 1 && v.all[0].duration >= 5 * GN_SEC && v.all[1].kind == GN_DRAWN_KILL &&
			     v.all[1].at - (v.all[0].at + v.all[0].duration) < 2 * GN_SEC;
	}
	assert_in_range(repeated, 10, 100);
	assert_in_range(restarted, 3, 50);
}

static void an_opening_cuts_the_power_when_a_write_is_acknowledged(void **state GN_UNUSED)
{
	SPACE(f, "duration: 30s\nnetwork: {delay: 1ms}\nnodes: [{name: db, command: x}, {name: c}]\n"
		 "clients: [{name: get, node: c, http: 'http://db/'},\n"
		 "  {name: put, node: c, http: 'http://db/$VALUE', verify: {http: 'http://db/all'}}]\n");

	assert_opening(
		&f, "power off all nodes at an acknowledgment",
		"  - {at: 3300ms, disk: slow, sync_delay: 500ms, node: db, for: 8300ms}\n"
		"  - {at: 7400ms, when: {acknowledged: put, within: 3s}, power-off: db, lose: writes, for: 2s}\n");
}

static void a_live_hunt_draws_the_kinds_evenly(void **state GN_UNUSED)
{
	SPACE(f, ROLES(""));
	unsigned runs[GN_DRAWN_KINDS] = { 0 };
	struct gn_faults faults;

	for (int run = 0; run < 2000; run++) {
		gn_space_draw(f.s, &f.random, &faults);
		for (int kind = 0; kind < GN_DRAWN_KINDS; kind++)
			runs[kind] += gn_faults_kinds(&faults) >> kind & 1;
	}
	for (int kind = 0; kind < GN_DRAWN_KINDS; kind++)
		if (f.s->kinds >> kind & 1)
			assert_in_range(runs[kind], runs[GN_DRAWN_KILL] * 3 / 4, runs[GN_DRAWN_KILL] * 4 / 3);
}

/* Only a pause of the leader for at least 2 s fails reliably. */
static int first_paused_leader(void *context GN_UNUSED, const struct gn_candidate *c, uint32_t n,
			       const bool *is_removal GN_UNUSED, struct gn_err *err GN_UNUSED)
{
	for (uint32_t i = 0; i < n; i++)
		for (const struct gn_drawn_fault *f = c[i].faults.all; f < c[i].faults.all + c[i].faults.n;
		     f++)
			if (f->kind == GN_DRAWN_PAUSE && f->targets.all[0] == GN_TARGET_LEADER &&
			    f->duration >= 2 * GN_SEC)
				return (int)i;
	return (int)n;
}

static void a_flaky_schedule_gets_a_role_and_a_shorter_run(void **state GN_UNUSED)
{
	SPACE(f, ROLES(""));
	const struct gn_shrinker s = { f.s, .live = true, .is_flaky = true, .width = 4,
				       .test = first_paused_leader };
	struct gn_candidate c = { .faults.n = 2 };

	c.faults.all[0] = (struct gn_drawn_fault){ GN_DRAWN_KILL, GN_SEC, GN_SEC, .targets = { 1, { 0 } } };
	c.faults.all[1] =
		(struct gn_drawn_fault){ GN_DRAWN_PAUSE, 8 * GN_SEC, 12 * GN_SEC, .targets = { 1, { 2 } } };
	for (int stage = 0; stage < GN_SHRINK_STAGES; stage++)
		assert_int_equal(gn_shrink(&s, stage, &c, NULL), 0);
	GN_CLEANUP(gn_free_p) char *text = gn_space_format(f.s, &c.faults);

	assert_string_equal(text, "  - {at: 1s, pause: {state: leader, within: 3s}, for: 2s}\n");
	assert_int_equal(c.cut, 14 * GN_SEC);
}

static void few_runs_cover_all_crash_points(void **state GN_UNUSED)
{
	SPACE(f, ROLES(""));
	GN_CLEANUP(gn_behaviors_done) struct gn_behaviors b = { .n = 0 };
	const char *const operations[] = { "create /a", "create /b-*", "rename /c", "create /d",
					   "delete /e" };
	uint32_t files[GN_TRIGGER_KINDS] = { 0 };
	struct gn_kept_run run;

	assert_false(gn_crash_points_draw(&b, f.s, &f.random, &run));
	for (size_t i = 0; i < GN_ARRAY_LEN(operations); i++)
		observe(&f, &b, NULL,
			(struct gn_sighting){ GN_FEEDBACK_FILES, "r", operations[i], "", .count = 1 });
	for (int i = 0; i < 2; i++) {
		assert_true(gn_crash_points_draw(&b, f.s, &f.random, &run));
		assert_loads(&f, &run.faults);
		for (const struct gn_drawn_fault *a = run.faults.all; a < run.faults.all + run.faults.n; a++)
			files[a->when.kind] |= *a->when.pattern ? 1u << (a->when.pattern[1] - 'a') : 0;
	}
	assert_int_equal(files[GN_ON_WRITE], 0xf);
	assert_int_equal(files[GN_ON_SYNC], 0xf);
}

static void crash_points_cover_a_first_start(void **state GN_UNUSED)
{
	SPACE(f, "{duration: 30s, network: {}, nodes: [{name: r, command: exec sleep 99, start: 50ms}]}");
	GN_CLEANUP(gn_behaviors_done) struct gn_behaviors b = { .n = 0 };
	uint32_t early = 0;
	struct gn_kept_run run;

	observe(&f, &b, NULL, (struct gn_sighting){ GN_FEEDBACK_FILES, "r", "create /id", "", .count = 1 });
	assert_true(gn_crash_points_draw(&b, f.s, &f.random, &run));
	assert_loads(&f, &run.faults);
	for (const struct gn_drawn_fault *a = run.faults.all; a < run.faults.all + run.faults.n; a++)
		early += a->at == 50 * GN_MSEC;
	assert_in_range(early, 1, run.faults.n - 1);
}

static void a_node_crashes_again_soon_after_its_recovery(void **state GN_UNUSED)
{
	SPACE(f, ROLES(""));
	int runs = 0;

	for (int i = 0; i < 20; i++) {
		GN_CLEANUP(gn_behaviors_done) struct gn_behaviors b = { .n = 0 };
		const gn_dur scale = gn_space_time_scale(f.s);
		struct gn_kept_run run;
		bool has_pair = false;

		observe(&f, &b, NULL,
			(struct gn_sighting){ GN_FEEDBACK_FILES, "r", "create /a", "", .count = 1 });
		assert_true(gn_crash_points_draw(&b, f.s, &f.random, &run));
		for (const struct gn_drawn_fault *z = run.faults.all; z < run.faults.all + run.faults.n; z++)
			for (const struct gn_drawn_fault *a = run.faults.all; a < z; a++)
				has_pair |= a->when.count && !*a->when.pattern && !*z->when.pattern &&
					    a->targets.all[0] == z->targets.all[0] &&
					    z->at >= a->at + a->duration + scale / 8 &&
					    z->at <= a->at + a->duration + scale / 4;
		runs += has_pair;
	}
	assert_in_range(runs, 17, 20);
}

static void each_member_crashes_once_while_it_catches_up(void **state GN_UNUSED)
{
	SPACE(f, ROLES("longest: 3s"));
	GN_CLEANUP(gn_behaviors_done) struct gn_behaviors b = { .n = 0 };
	uint32_t members = 0;
	struct gn_kept_run run;

	assert_false(gn_crash_points_draw_catch_ups(&b, f.s, &f.random, &run));
	observe(&f, &b, NULL, (struct gn_sighting){ GN_FEEDBACK_FILES, "r", "create /a", "", .count = 1 });
	assert_true(gn_crash_points_draw_catch_ups(&b, f.s, &f.random, &run));
	assert_loads(&f, &run.faults);
	for (const struct gn_drawn_fault *z = run.faults.all; z < run.faults.all + run.faults.n; z++)
		for (const struct gn_drawn_fault *a = run.faults.all; z->when.count && a < z; a++)
			if (a->targets.n && a->targets.all[0] == z->targets.all[0]) {
				assert_int_equal(z->at, a->at + 3 * GN_SEC);
				members |= 1u << z->targets.all[0];
			}
	assert_int_equal(__builtin_popcount(members), 3);
}

static void a_member_stalls_when_it_has_caught_up(void **state GN_UNUSED)
{
	SPACE(f, ROLES("") "\noperations: [{name: demote, node: r, run: x, undo: y}]\n");
	GN_CLEANUP(gn_behaviors_done) struct gn_behaviors b = { .n = 0 };
	const struct gn_sighting lines[] = {
		{ GN_FEEDBACK_OUTPUT, "follower", "compacted", "compacted", 1, 0, GN_SEC, true },
		{ GN_FEEDBACK_OUTPUT, "candidate", "compacted", "compacted", 1, 0, GN_SEC, true },
		{ GN_FEEDBACK_OUTPUT, "follower", "timed out", "timed out", 1, 0, GN_SEC, false },
		{ GN_FEEDBACK_OUTPUT, "follower", "installed", "installed", 1, 0, GN_SEC, true },
	};
	struct gn_kept_run run = { 0 };
	int operations = 0;

	for (size_t i = 0; i < GN_ARRAY_LEN(lines); i++) {
		assert_false(gn_behaviors_stall_catch_up(&b, f.s, &f.random, &run));
		observe(&f, &b, &run, lines[i]);
	}
	for (int i = 0; i < 40; i++) {
		assert_true(gn_behaviors_stall_catch_up(&b, f.s, &f.random, &run));
		const struct gn_drawn_fault *outage = run.faults.all, *stall = outage + run.faults.n - 1;

		assert_loads(&f, &run.faults);
		assert_string_equal(stall->when.pattern, "installed");
		assert_int_equal(stall->at, outage->at + outage->duration);
		assert_int_equal(stall->targets.all[0], outage->targets.all[0]);
		operations += outage[1].kind == GN_DRAWN_OPERATION &&
			      outage[1].targets.all[0] != outage->targets.all[0];
	}
	assert_in_range(operations, 24, 37);
}

static void half_of_the_steered_runs_add_no_restart(void **state GN_UNUSED)
{
	SPACE(f, ROLES("kinds: [kill, clock]"));
	GN_CLEANUP(gn_behaviors_done) struct gn_behaviors b = { .n = 0 };
	struct gn_kept_run run = { 0 };
	int runs = 0;

	observe(&f, &b, &run,
		(struct gn_sighting){ GN_FEEDBACK_OUTPUT, "r", "voted", "voted", 1, 0, GN_SEC, false });
	for (int i = 0; i < 100; i++) {
		assert_true(gn_behaviors_steer(&b, f.s, &f.random, &run));
		runs += !(gn_faults_kinds(&run.faults) & 1u << GN_DRAWN_KILL);
	}
	assert_in_range(runs, 35, 70);
}

/* A line that is rare in one role is no rare moment, because a trigger fires in any role. */
static void steering_prefers_the_conclusion_of_a_rare_step(void **state GN_UNUSED)
{
	SPACE(f, ROLES("max_faults: 1"));
	GN_CLEANUP(gn_behaviors_done) struct gn_behaviors b = { .n = 0 };
	const struct gn_sighting lines[] = {
		{ GN_FEEDBACK_OUTPUT, "follower", "installed", "installed", 1, 0, GN_SEC, true },
		{ GN_FEEDBACK_OUTPUT, "follower", "timed out", "timed out", 1, 0, GN_SEC, false },
		{ GN_FEEDBACK_OUTPUT, "follower", "compacted", "compacted", 500, 0, GN_SEC, true },
		{ GN_FEEDBACK_OUTPUT, "candidate", "compacted", "compacted", 1, 0, GN_SEC, true },
	};
	struct gn_kept_run run = { 0 };
	int hits = 0;

	for (size_t i = 0; i < GN_ARRAY_LEN(lines); i++)
		observe(&f, &b, &run, lines[i]);
	for (int i = 0; i < 100; i++) {
		assert_true(gn_behaviors_steer(&b, f.s, &f.random, &run));
		hits += !strcmp(run.faults.all->when.pattern, "installed");
	}
	assert_in_range(hits, 65, 95);
}

/* Replace some of the numbers and strings in @json. */
static void damage(json_t *json, struct gn_rand *random)
{
	static const json_int_t numbers[] = { -1, 0, 1, 7, INT32_MAX, INT64_MAX, INT64_MIN };
	static const char *const strings[] = { "",	"client", "@leader", "load",
					       "state", "sync",	  "/*",	     "(\n- {run: x" };
	const char *key;
	json_t *member;

	json_object_foreach (json, key, member) {
		if (strcmp(key, "format"))
			damage(member, random);
	}
	for (size_t i = 0; i < json_array_size(json); i++)
		damage(json_array_get(json, i), random);
	if (gn_rand_below(random, 20))
		return;
	json_integer_set(json, numbers[gn_rand_below(random, GN_ARRAY_LEN(numbers))]);
	json_string_set(json, strings[gn_rand_below(random, GN_ARRAY_LEN(strings))]);
}

static void a_damaged_corpus_leads_to_valid_runs(void **state GN_UNUSED)
{
	SPACE(f, ROLES(""));
	GN_CLEANUP(gn_behaviors_done) struct gn_behaviors first = { .n = 0 };
	char dir[] = "/tmp/corpus-XXXXXX";
	json_auto_t *corpus = NULL;

	assert_strategies_load(&f, &first, 12);
	assert_int_equal(gn_corpus_save(&first, f.t, mkdtemp(dir), NULL), 0);
	assert_int_equal(gn_corpus_read(dir, &corpus, NULL), 0);
	gn_log_set_level(GN_LOG_ERROR);
	for (int i = atoi(getenv("GN_DRAWS") ?: "200"); i > 0; i--) {
		GN_CLEANUP(gn_behaviors_done) struct gn_behaviors b = { .n = 0 };
		json_auto_t *copy = json_deep_copy(corpus);

		damage(copy, &f.random);
		assert_int_equal(gn_corpus_inherit(&b, f.t, dir, copy, NULL), 0);
		assert_strategies_load(&f, &b, 8);
	}
	gn_tree_remove(dir);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(draws_load_in_examples),
		cmocka_unit_test(draws_load_in_unusual_networks),
		cmocka_unit_test(bad_blocks_are_refused),
		cmocka_unit_test(kinds_and_times_follow_the_topology),
		cmocka_unit_test(limits_hold),
		cmocka_unit_test(faults_read_like_a_schedule),
		cmocka_unit_test(triggers_are_drawn_and_shrunk),
		cmocka_unit_test(a_live_hunt_opens_with_the_classic_scenarios),
		cmocka_unit_test(variations_repeat_faults_and_restart_nodes_that_catch_up),
		cmocka_unit_test(openings_strike_during_a_recovery),
		cmocka_unit_test(the_times_follow_the_pace_within_the_limits_of_the_file),
		cmocka_unit_test(every_pace_keeps_all_openings),
		cmocka_unit_test(openings_share_a_run_after_a_slow_start),
		cmocka_unit_test(an_opening_cuts_the_power_when_a_write_is_acknowledged),
		cmocka_unit_test(a_live_hunt_draws_the_kinds_evenly),
		cmocka_unit_test(a_flaky_schedule_gets_a_role_and_a_shorter_run),
		cmocka_unit_test(few_runs_cover_all_crash_points),
		cmocka_unit_test(crash_points_cover_a_first_start),
		cmocka_unit_test(a_node_crashes_again_soon_after_its_recovery),
		cmocka_unit_test(each_member_crashes_once_while_it_catches_up),
		cmocka_unit_test(a_member_stalls_when_it_has_caught_up),
		cmocka_unit_test(half_of_the_steered_runs_add_no_restart),
		cmocka_unit_test(steering_prefers_the_conclusion_of_a_rare_step),
		cmocka_unit_test(a_damaged_corpus_leads_to_valid_runs),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
