/* SPDX-License-Identifier: MIT */
/* Tests of the subject of a hunt and of simulated trials. */
#include "../study/study.h"

#include <math.h>
#include <signal.h>
#include <sys/mman.h>
#include <sys/time.h>

#include "hunt/trial.h"
#include "topo/load/load.h"

#define NODES  "nodes: [{name: n, count: 5}]\nnetwork: {delay: 1ms}\n"
#define PUSH   NODES "gossip: {protocol: push, period: 100ms}\nevents: [{at: 1s, from: n1}]\n"
#define PLUGIN NODES "gossip: {protocol: ./plugin.so, period: 100ms}\nevents: [{at: 1s, from: n1}]\n"
#define SERVICE                                               \
	"nodes: [{name: s, command: sleep 100}, {name: c}]\n" \
	"network: {delay: 1ms}\nclients: [{name: w, node: c, target: s, tcp: {port: 80}}]\n"
#define ISOLATE "  - {at: 500ms, partition: [[n5]], for: 1h}\n"

/* ---- a variant of push that misbehaves ---- */

static enum { BEHAVE, SEGFAULT, EXIT, HANG, LEAK, VIOLATE, REMEMBER } behavior;
static struct gn_protocol plugin;

static int step(const struct gn_cluster *c, void *head, void *body, const struct gn_input *in,
		const struct gn_output *out, uint64_t *deadline)
{
	static uint64_t latest;
	struct itimerval limit;

	if (behavior == SEGFAULT) {
		signal(SIGSEGV, SIG_DFL); /* cmocka has a handler */
		raise(SIGSEGV);
	}
	if (behavior == EXIT || (behavior == REMEMBER && in->now < latest))
		_exit(0);
	if (behavior == HANG && !getitimer(ITIMER_PROF, &limit) && limit.it_value.tv_sec) {
		setitimer(ITIMER_PROF, &(struct itimerval){ .it_value.tv_usec = 1000 }, NULL);
		for (;;)
			continue;
	}
	for (int i = 0; behavior == LEAK && !in->now && !in->self && i < 100; i++)
		if (mmap(NULL, 1 << 28, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0) == MAP_FAILED)
			abort();
	latest = in->now;
	return behavior == VIOLATE ? -1 : gn_protocol_find("push")->step(c, head, body, in, out, deadline);
}

static int find(const char *name, const struct gn_protocol **ret, struct gn_err *err)
{
	if (!strchr(name, '/'))
		return gn_plugin_find(name, ret, err);
	plugin = *gn_protocol_find("push");
	plugin.name = "plugin";
	plugin.step = step;
	*ret = &plugin;
	return 0;
}

/* ---- fixtures ---- */

static struct gn_err err;

static struct gn_subject *try_subject(const char *text, struct gn_subject_options o)
{
	GN_CLEANUP(gn_diag_lines_done) struct gn_diag_lines errors = { 0 };
	GN_CLEANUP(gn_topology_free_p) struct gn_topology *t = NULL;
	struct gn_subject *s = NULL;

	o.load.file = "t.yaml";
	o.load.find_protocol = find;
	o.load.live = o.live;
	gn_topology_load_text(&o.load, text, strlen(text), gn_limits_default(), &t, &errors);
	assert_string_equal(errors.n ? errors.lines[0] : "", "");
	const int r = gn_subject_new(t, &o, &s, &err);

	assert_int_equal(r, s ? 0 : -EINVAL);
	return s;
}

static struct gn_subject *subject(const char *text, const char *metric)
{
	struct gn_subject *s = try_subject(text, (struct gn_subject_options){ .metric = metric });

	assert_string_equal(s ? "" : err.text, "");
	return s;
}

static struct gn_trial_outcome run(const struct gn_subject *s, const char *faults, const char *keep)
{
	struct gn_trial_outcome o;
	const int r = gn_trial_run(s, &(struct gn_trial){ 7, 10 * GN_SEC, faults, .keep = keep },
				   "/nonexistent", &o, &err);

	assert_string_equal(r ? err.text : "", "");
	return o;
}

static void assert_properties(const struct gn_subject *s, const char *expected)
{
	char names[200] = "";

	for (uint32_t i = 0; i < s->n_properties; i++)
		strcat(strcat(names, i ? " " : ""), s->properties[i].name);
	assert_string_equal(names, expected);
}

/* ---- the subject ---- */

static void only_clients_that_last_must_recover(void **state GN_UNUSED)
{
	struct gn_subject *s = subject("duration: 9s\nnetwork: {delay: 1ms}\n"
				       "nodes: [{name: s, command: x}, {name: c}]\n"
				       "clients: [{name: load, node: c, until: 1s, command: x},"
				       " {name: use, node: c, command: x}]\n",
				       NULL);
	struct gn_subject *again = subject(gn_topology_resolved(s->topology), NULL);

	assert_int_equal(again->topology->n_checks, 1);
	assert_string_equal(again->topology->checks[0].subject, "use");
	assert_properties(s, "crash no-recovery assertion");
	gn_subject_free(s);
	gn_subject_free(again);
}

static void default_properties_are_added_once(void **state GN_UNUSED)
{
	static const char *const cases[][2] = {
		{ PUSH, "crash uninformed" },
		{ PUSH "until: done\nduration: 9s\n", "crash uninformed" },
		{ PUSH "hunt: {ignore: crashes}\nchecks: [{eventually: informed}]\n", "uninformed" },
		{ PUSH "hunt: {ignore: informed}\n", "crash" },
		{ NODES "gossip: {protocol: swim}\nevents: [{at: 1s}]\n", "crash uninformed disagreement" },
		{ SERVICE "duration: 9s\nchecks: [{max_outage: 1s}]\nschedule: [{run: 'true', node: c}]\n",
		  "crash command outage no-recovery assertion" },
	};

	for (size_t i = 0; i < GN_ARRAY_LEN(cases); i++) {
		struct gn_subject *s = subject(cases[i][0], NULL);
		struct gn_subject *again = subject(gn_topology_resolved(s->topology), NULL);

		assert_properties(s, cases[i][1]);
		assert_properties(again, cases[i][1]);
		assert_false(s->topology->until_informed || s->topology->until_done);
		assert_int_equal(s->topology->duration, again->topology->duration);
		gn_subject_free(s);
		gn_subject_free(again);
	}
}

static void faults_cannot_add_checks(void **state GN_UNUSED)
{
	struct gn_subject *s = subject(PUSH "hunt: {ignore: informed}\n", NULL);

	assert_int_equal(run(s, "  - {kill: n2}\nchecks: [{eventually: informed}]\n", NULL).status,
			 GN_TRIAL_REFUSED);
	gn_subject_free(s);
}

static void too_many_checks_are_refused(void **state GN_UNUSED)
{
	char text[4096] = PUSH "checks:\n";

	for (int i = 0; i < GN_PROPERTIES_MAX - 1; i++)
		strcat(text, "- {eventually: informed}\n");
	gn_subject_free(subject(text, NULL));
	assert_null(
		try_subject(strcat(text, "- {eventually: informed}\n"), (struct gn_subject_options){ 0 }));
	assert_non_null(strstr(err.text, "at most 64 properties"));
}

static void assertions_leave_room_for_the_checks(void **state GN_UNUSED)
{
	char text[4096] = SERVICE "duration: 5s\nchecks:\n";

	for (int i = 0; i < GN_PROPERTIES_MAX - 2; i++) /* two properties are defaults */
		strcat(text, "- {max_outage: 1s}\n");
	struct gn_subject *s = try_subject(text, (struct gn_subject_options){ .live = true });

	assert_string_equal(s ? "" : err.text, "");
	assert_int_equal(s->n_properties, GN_PROPERTIES_MAX);
	assert_int_equal(s->assertion, GN_NONE);
	gn_subject_free(s);
}

static void the_text_ends_with_the_faults(void **state GN_UNUSED)
{
	struct gn_subject *s =
		subject("schedule: [{at: 1s, kill: n2}]\nseed: 3\nhunt: {quiet: 1s}\n" PUSH, NULL);
	GN_CLEANUP(gn_free_p)
	char *text = gn_trial_text(s, &(struct gn_trial){ 7, 2 * GN_SEC, .faults = ISOLATE });

	assert_string_equal(strstr(text, "seed:"),
			    "seed: 7\nduration: 2s\nschedule:\n  - {at: 1s, kill: n2}\n" ISOLATE);
	assert_null(strstr(text, "hunt"));
	gn_subject_free(s);
}

static void paths_stay_in_the_root_of_a_worker(void **state GN_UNUSED)
{
	const struct test_dir root = dir_make();

	dir_write(&root, "link.trace", "1\n");
	struct gn_subject *s =
		try_subject("nodes: [{name: a}, {name: b}]\nlinks: [{between: [a, b], trace: /link.trace}]\n",
			    (struct gn_subject_options){ .load.root = root.path });

	assert_non_null(s);
	assert_int_equal(run(s, NULL, NULL).status, GN_TRIAL_COMPLETE);
	gn_subject_free(s);
	dir_remove(&root);
}

static void the_hash_covers_seed_and_metric(void **state GN_UNUSED)
{
	struct gn_subject *all[] = { subject(PUSH, NULL), subject(PUSH, NULL), subject(PUSH, "t50"),
				     subject(PUSH "seed: 99\n", NULL) };
	uint64_t hash[GN_ARRAY_LEN(all)];

	for (size_t i = 0; i < GN_ARRAY_LEN(all); i++) {
		assert_int_equal(gn_subject_hash(all[i], &hash[i], NULL), 0);
		assert_int_equal(hash[i] == hash[0], i < 2);
		gn_subject_free(all[i]);
	}
}

/* ---- trials ---- */

static void trials_are_judged_and_measured(void **state GN_UNUSED)
{
	struct gn_subject *s = subject(PUSH, "t100");
	struct gn_trial_outcome o = run(s, "", NULL);

	assert_true(o.status == GN_TRIAL_COMPLETE && o.held == 3 && !o.broken && !*o.reasons);
	assert_true(s->metric_is_time && o.value > 0 && o.value < 2e9 && !o.censored);
	o = run(s, "  - {at: 0s, drop-next: 100000, node: n5}\n", NULL);
	assert_true(o.held == 1 && o.broken == 2 && !strncmp(o.reasons, "1 ", 2));
	assert_true(o.value == 9e9 && o.censored);
	o = run(s, "  - {at: 1s, kill: nobody}\n", NULL);
	assert_true(o.status == GN_TRIAL_REFUSED && !o.held && !o.broken && strstr(o.reasons, "nobody"));
	gn_subject_free(s);
	assert_null(try_subject(PUSH, (struct gn_subject_options){ .metric = "outage" }));
	assert_non_null(strstr(err.text, "t50, t90, t99"));
}

static void a_plugin_that_fails_is_a_crash(void **state GN_UNUSED)
{
	static const char *const reasons[] = { [SEGFAULT] = "signal 11",
					       [EXIT] = "exited with status 0",
					       [HANG] = "loops",
					       [LEAK] = "signal 6",
					       [VIOLATE] = "violated" };
	struct gn_subject *s = subject(PLUGIN, NULL);

	for (behavior = SEGFAULT; behavior <= VIOLATE; behavior++) {
		const struct gn_trial_outcome o = run(s, NULL, NULL);

		assert_true(o.status == GN_TRIAL_COMPLETE && o.broken == 1 && !o.held);
		assert_non_null(strstr(o.reasons, reasons[behavior]));
	}
	behavior = REMEMBER;
	assert_int_equal(run(s, NULL, NULL).held, 3);
	assert_int_equal(run(s, NULL, NULL).held, 3);
	gn_subject_free(s);
}

static void a_kept_result_replaces_an_earlier_one(void **state GN_UNUSED)
{
	const struct test_dir dir = dir_make();
	GN_CLEANUP(gn_free_p)
	char *keep = gn_format("%s/result", dir.path), *db = gn_format("%s/run.db", keep);
	struct gn_subject *s = subject(PLUGIN, "t50");

	for (behavior = BEHAVE; behavior <= HANG; behavior++) {
		const struct gn_trial_outcome plain = run(s, NULL, NULL), kept = run(s, NULL, keep);

		assert_true(plain.held == kept.held && plain.broken == kept.broken);
		assert_string_equal(plain.reasons, kept.reasons);
		assert_true(behavior ? isnan(kept.value) : plain.value == kept.value);
		assert_int_equal(unlink(db), 0);
	}
	gn_subject_free(s);
	dir_remove(&dir);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(default_properties_are_added_once),
		cmocka_unit_test(only_clients_that_last_must_recover),
		cmocka_unit_test(faults_cannot_add_checks),
		cmocka_unit_test(too_many_checks_are_refused),
		cmocka_unit_test(assertions_leave_room_for_the_checks),
		cmocka_unit_test(the_text_ends_with_the_faults),
		cmocka_unit_test(paths_stay_in_the_root_of_a_worker),
		cmocka_unit_test(the_hash_covers_seed_and_metric),
		cmocka_unit_test(trials_are_judged_and_measured),
		cmocka_unit_test(a_plugin_that_fails_is_a_crash),
		cmocka_unit_test(a_kept_result_replaces_an_earlier_one),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
