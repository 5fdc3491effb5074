/* SPDX-License-Identifier: MIT */
/* Shrinks random schedules against predicates whose smallest failing schedule is known. */
#include "unit/topo/topo.h"

#include "hunt/shrink.h"

enum { SCHEDULES = 60, N2 = 1 };

typedef bool predicate(const struct gn_candidate *c);

struct oracle {
	predicate *fails;
	uint32_t runs; /* up to and including each first failure */
};

static bool hits_n2(const struct gn_drawn_fault *f, enum gn_drawn_kind kind)
{
	for (uint32_t i = 0; f->kind == kind && i < f->targets.n; i++)
		if (f->targets.all[i] == N2)
			return true;
	return false;
}

static bool n2_pauses_for_long(const struct gn_candidate *c)
{
	for (const struct gn_drawn_fault *f = c->faults.all; f < c->faults.all + c->faults.n; f++)
		if (hits_n2(f, GN_DRAWN_PAUSE) && f->duration >= 1300 * GN_MSEC)
			return true;
	return false;
}

static bool n2_is_killed_during_a_partition(const struct gn_candidate *c)
{
	const struct gn_drawn_fault *end = c->faults.all + c->faults.n;

	for (const struct gn_drawn_fault *p = c->faults.all; p < end; p++)
		for (const struct gn_drawn_fault *k = p + 1; p->kind == GN_DRAWN_PARTITION && k < end; k++)
			if (hits_n2(k, GN_DRAWN_KILL) && k->at < p->at + p->duration)
				return true;
	return false;
}

/* As in a simulation, every other fault and the seed decide whether the cause takes effect. */
static bool n2_pauses_with_bad_luck(const struct gn_candidate *c)
{
	const uint64_t inputs[] = { c->seed, c->faults.n };

	return n2_pauses_for_long(c) && (gn_hash_bytes(GN_HASH_START, inputs, sizeof(inputs)) >> 40) % 3;
}

static int first_failing(void *context, const struct gn_candidate *c, uint32_t n,
			 const bool *is_removal GN_UNUSED, struct gn_err *err GN_UNUSED)
{
	struct oracle *o = context;

	for (uint32_t i = 0; i < n; i++)
		if (o->runs++, o->fails(&c[i]))
			return (int)i;
	return (int)n;
}

/* Return the shrunk faults as text, followed by the number of runs. */
static char *shrink(const struct gn_space *space, predicate *fails, uint32_t width, struct gn_candidate *c)
{
	struct oracle o = { .fails = fails };
	const struct gn_shrinker s = { .space = space, .width = width, .context = &o, .test = first_failing };

	for (int stage = 0; stage < GN_SHRINK_STAGES; stage++)
		assert_int_equal(gn_shrink(&s, stage, c, NULL), 0);
	assert_true(fails(c));
	assert_true(gn_space_contains(space, &c->faults));
	GN_CLEANUP(gn_free_p) char *text = gn_space_format(space, &c->faults);

	return gn_format("%s%u", text, o.runs);
}

static void shrink_many(predicate *fails, void (*check)(const struct gn_faults *f))
{
	const char text[] = "duration: 30s\nnodes: [{name: n, count: 7}]\n";
	const struct gn_load_options options = { .file = "t.yaml" };
	GN_CLEANUP(gn_diag_lines_done) struct gn_diag_lines errors = { .n = 0 };
	GN_CLEANUP(gn_topology_free_p) struct gn_topology *t = NULL;
	struct gn_space *space;
	struct gn_rand random;

	assert_int_equal(
		gn_topology_load_text(&options, text, strlen(text), gn_limits_default(), &t, &errors), 0);
	assert_int_equal(gn_space_new(t, &(struct gn_subject_options){ .live = false }, &space, NULL), 0);
	gn_rand_init(&random, 1, GN_RAND_HUNT, 0);
	for (int n = 0; n < SCHEDULES;) {
		struct gn_candidate serial = { .seed = gn_rand_next(&random) };

		gn_space_draw(space, &random, &serial.faults);
		if (!fails(&serial))
			continue;
		struct gn_candidate parallel = serial;
		GN_CLEANUP(gn_free_p) char *one = shrink(space, fails, 1, &serial);
		GN_CLEANUP(gn_free_p) char *many = shrink(space, fails, GN_SHRINK_WIDTH_MAX, &parallel);

		assert_string_equal(one, many);
		check(&serial.faults);
		n++;
	}
	gn_space_free(space);
}

static void check_pause(const struct gn_faults *f)
{
	assert_int_equal(f->n, 1);
	assert_int_equal(f->all[0].targets.n, 1);
	assert_int_equal(f->all[0].at % GN_SEC, 0);
	assert_in_range(f->all[0].duration, 1300 * GN_MSEC, 2 * GN_SEC);
	assert_int_equal(f->all[0].duration % (100 * GN_MSEC), 0);
}

static void check_kill_and_partition(const struct gn_faults *f)
{
	assert_int_equal(f->n, 2);
	assert_int_equal(f->all[0].targets.n + f->all[1].targets.n, 2);
}

static void one_fault_becomes_short_narrow_and_round(void **state GN_UNUSED)
{
	shrink_many(n2_pauses_for_long, check_pause);
}

static void two_necessary_faults_remain(void **state GN_UNUSED)
{
	shrink_many(n2_is_killed_during_a_partition, check_kill_and_partition);
}

static void luck_does_not_keep_an_irrelevant_fault(void **state GN_UNUSED)
{
	shrink_many(n2_pauses_with_bad_luck, check_pause);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(one_fault_becomes_short_narrow_and_round),
		cmocka_unit_test(two_necessary_faults_remain),
		cmocka_unit_test(luck_does_not_keep_an_irrelevant_fault),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
