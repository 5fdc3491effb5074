/* SPDX-License-Identifier: MIT */
/* Turns live failures into findings. Rules in which chance plays a known part take the place of the runs. */
#include "unit/topo/topo.h"

#include "hunt/hunter.h"
#include "hunt/output.h"

enum { SCHEDULES = 20 };

/* Return whether the run @c crashes. @is_final marks the repeats that follow the shrinking. */
typedef bool rule(const struct gn_candidate *c, bool is_final);

static rule *crashes;
static bool is_exact, only_kills_act;

int gn_hunter_execute(struct gn_hunter *h GN_UNUSED, struct gn_hunter_runs *runs,
		      struct gn_err *err GN_UNUSED)
{
	for (uint32_t i = 0; i < runs->n; i++) {
		const bool crashed = crashes(&runs->candidates[i], runs->keeps);

		runs->outcomes[i] = (struct gn_trial_outcome){ .held = !crashed, .broken = crashed };
		for (uint32_t k = 0; only_kills_act && k < runs->candidates[i].faults.n; k++)
			runs->outcomes[i].notes.futile |=
				(uint32_t)(runs->candidates[i].faults.all[k].kind != GN_DRAWN_KILL) << k;
	}
	return 0;
}

char *gn_hunter_result_dir(const struct gn_hunter *h, const struct gn_candidate *c GN_UNUSED)
{
	return gn_strdup(h->o->dir);
}

int gn_journal_commit(struct gn_journal *j GN_UNUSED, gn_dur spent GN_UNUSED, struct gn_err *err GN_UNUSED)
{
	return 0;
}

int gn_finding_save(const struct gn_hunt_options *o GN_UNUSED, const struct gn_finding *f GN_UNUSED,
		    struct gn_err *err GN_UNUSED)
{
	return 0;
}

int gn_finding_describe(const struct gn_hunt_options *o GN_UNUSED, const struct gn_finding *f GN_UNUSED,
			struct gn_err *err GN_UNUSED)
{
	return 0;
}

void gn_finding_announce(const struct gn_hunt_options *o GN_UNUSED, const struct gn_finding *f GN_UNUSED)
{
}

static bool has_kill(const struct gn_candidate *c)
{
	return gn_faults_kinds(&c->faults) >> GN_DRAWN_KILL & 1;
}

/* Investigate random schedules with a kill. Each finding must have from @fewest to @most faults, and must
 * fail in @failures of its ten repeats. */
static void investigate(rule *r, uint32_t fewest, uint32_t most, uint32_t failures)
{
	const char text[] = "duration: 30s\nnodes: [{name: n, count: 3}]\n";
	const struct gn_subject subject = { .properties = { { .name = "crash" } },
					    .n_properties = 1,
					    .assertion = GN_NONE };
	struct gn_hunt_options o = { &subject, .dir = "/nonexistent" };
	GN_CLEANUP(gn_diag_lines_done) struct gn_diag_lines errors = { .n = 0 };
	GN_CLEANUP(gn_topology_free_p) struct gn_topology *t = NULL;
	struct gn_rand random;

	assert_int_equal(gn_topology_load_text(&(struct gn_load_options){ .file = "t.yaml" }, text,
					       strlen(text), gn_limits_default(), &t, &errors),
			 0);
	assert_int_equal(gn_space_new(t, &(struct gn_subject_options){ .live = false }, &o.space, NULL), 0);
	gn_rand_init(&random, 1, GN_RAND_HUNT, 0);
	crashes = r;
	for (int i = 0; i < SCHEDULES; i++) {
		GN_CLEANUP(gn_free_p) struct gn_hunt_result *result = gn_alloc(1, sizeof(*result));
		struct gn_hunter h = { &o, result, .live = true, .is_exact = is_exact };
		struct gn_finding *f = result->findings;

		f->shrunk.duration = o.space->duration;
		while (!has_kill(&f->shrunk) || (only_kills_act && !r(&f->shrunk, false)))
			gn_space_draw(o.space, &random, &f->shrunk.faults);
		assert_int_equal(gn_hunter_complete_finding(&h, 0, NULL), 0);
		assert_int_equal(result->n_findings, 1);
		assert_in_range(f->shrunk.faults.n, fewest, most);
		assert_int_equal(has_kill(&f->shrunk), most > 0);
		assert_int_equal(f->failures, failures);
		assert_int_equal(f->outcome.notes.futile, 0);
		free(h.shapes);
	}
	gn_space_free(o.space);
}

static bool kill_or_every_second_run(const struct gn_candidate *c, bool is_final GN_UNUSED)
{
	return has_kill(c) || c->attempt % 2;
}

static void chance_does_not_replace_a_reliable_cause(void **state GN_UNUSED)
{
	investigate(kill_or_every_second_run, 1, 1, 10);
}

static bool kill_or_any_test(const struct gn_candidate *c, bool is_final)
{
	return has_kill(c) || !is_final;
}

static void a_misled_shrinker_falls_back(void **state GN_UNUSED)
{
	investigate(kill_or_any_test, 1, UINT32_MAX, 10);
}

static bool every_second_kill(const struct gn_candidate *c, bool is_final GN_UNUSED)
{
	return has_kill(c) && c->attempt % 2;
}

static void a_rare_failure_keeps_its_cause(void **state GN_UNUSED)
{
	investigate(every_second_kill, 1, 1, 5);
}

static bool kill_only_seems_to_matter(const struct gn_candidate *c, bool is_final)
{
	return (is_final || has_kill(c)) && c->attempt % 2;
}

static void a_rare_failure_blames_no_needless_fault(void **state GN_UNUSED)
{
	investigate(kill_only_seems_to_matter, 0, 0, 5);
}

/* The other faults have no effect, but a kill fails without them only by luck. */
static bool kill_in_a_shifted_run(const struct gn_candidate *c, bool is_final)
{
	return has_kill(c) &&
	       (gn_faults_kinds(&c->faults) != 1u << GN_DRAWN_KILL || c->seed == 7 || is_final);
}

static void a_finding_has_no_fault_without_an_effect(void **state GN_UNUSED)
{
	only_kills_act = is_exact = true;
	investigate(kill_in_a_shifted_run, 1, 1, 2);
	is_exact = false;
	investigate(kill_in_a_shifted_run, 1, 1, 10);
	only_kills_act = false;
}

static void a_hunt_of_mostly_invalid_runs_does_not_pass(void **state GN_UNUSED)
{
	GN_CLEANUP(gn_free_p) struct gn_hunt_result *r = gn_alloc(1, sizeof(*r));

	r->coverage.held_with_faults = 1;
	r->coverage.runs = 14;
	r->coverage.invalid = 7;
	assert_null(gn_hunt_doubt(r, 0));
	r->coverage.invalid++;
	assert_non_null(gn_hunt_doubt(r, 0));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(chance_does_not_replace_a_reliable_cause),
		cmocka_unit_test(a_misled_shrinker_falls_back),
		cmocka_unit_test(a_rare_failure_keeps_its_cause),
		cmocka_unit_test(a_rare_failure_blames_no_needless_fault),
		cmocka_unit_test(a_finding_has_no_fault_without_an_effect),
		cmocka_unit_test(a_hunt_of_mostly_invalid_runs_does_not_pass),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
