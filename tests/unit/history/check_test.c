/* SPDX-License-Identifier: MIT */
/* Sentences, lack of evidence, the budget and long histories. tests/sim/consistency.c tests the verdicts. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include "history/check.h"
#include "tools/busy_history.h"

/* An operation is "SESSION REPLICA FROM_MS UNTIL_MS LETTERS VALUE [EXPECTED]". The letters are r, w, c, p
 * (append) or a, and then f (failed), j (rejected), u (unknown) or 1 (final). "-" is no value, and a read
 * of a set has one letter for each member. */
static void parse(struct gn_history *h, const char *script)
{
	GN_CLEANUP(gn_free_p) char *copy = gn_strdup(script);
	const int64_t unit = h->unit ? 1 : BUSY_MS;

	for (char *rest = copy, *line; (line = strsep(&rest, ";"));) {
		char session[8], replica[8], letters[4], value[80], expected[8] = "";
		struct gn_text_range members[8];
		int from, until;
		size_t n = 0;

		assert_true(sscanf(line, "%7s %7s %d %d %3s %79s %7s", session, replica, &from, &until,
				   letters, value, expected) >= 6);
		struct gn_op op = { .start = from * unit,
				    .end = until * unit,
				    .session = text_id(h, session),
				    .replica = text_id(h, replica),
				    .key = text_id(h, "2"),
				    .final = strchr(letters, '1') != NULL,
				    .function = (uint8_t)strcspn("rwcap", letters),
				    .outcome = (uint8_t)(strcspn("-fju", letters) % 4) };

		value[strcspn(value, "-")] = '\0';
		op.value = text_id(h, value);
		op.expected = text_id(h, expected);
		if (h->model == GN_HISTORY_SET && op.function == GN_OP_READ) {
			for (; value[n]; n++)
				members[n].first = members[n].last = text_id(h, (char[]){ value[n], 0 });
			assert_int_equal(gn_history_set_members(h, &op, members, n), 0);
		}
		add_op(h, op);
	}
}

static void expect(struct gn_history h, const char *script, enum gn_guarantee property,
		   enum gn_finding_outcome outcome, const char *text)
{
	struct gn_findings f;

	parse(&h, script);
	gn_history_check(&h, GN_SEARCH_BUDGET, &f);
	assert_string_equal(f.of[property].text ?: "", text);
	assert_int_equal(f.of[property].outcome, outcome);
	gn_findings_done(&f);
	gn_history_done(&h);
}

#define REGISTER ((struct gn_history){ .model = GN_HISTORY_REGISTER })
#define SET	 ((struct gn_history){ .model = GN_HISTORY_SET })
#define VIOLATES(h, script, property, text) \
	expect(h, script, GN_GUARANTEE_##property, GN_FINDING_VIOLATED, text)
#define UNJUDGED(h, script, property, text) \
	expect(h, script, GN_GUARANTEE_##property, GN_FINDING_UNJUDGED, text)
#define HOLDS(h, script, property) expect(h, script, GN_GUARANTEE_##property, GN_FINDING_HOLDS, "")

static void anomalies_of_registers_are_explained(GN_UNUSED void **state)
{
	VIOLATES(
		REGISTER, "app2 etcd1 2900 2950 w a; app1 etcd1 3050 3100 w b; app3 etcd3 4210 4220 r a",
		LINEARIZABLE,
		"app3 read key 2 from etcd3 at 4.21 s and got the value written at 2.95 s, but app1 had overwritten it at 3.10 s");
	VIOLATES(
		(struct gn_history){ .unit = "line" }, "p1 n1 1 2 w a; p1 n1 3 4 w b; p1 n2 5 6 r a",
		READ_YOUR_WRITES,
		"p1 read key 2 from n2 at line 5 and got \"a\", written at line 2, but it had itself overwritten that at line 4");
	VIOLATES(
		REGISTER, "p1 n1 0 9 wu a; p2 n1 10 11 r a; p2 n2 12 13 r -", MONOTONIC_READS,
		"p2 read key 2 from n1 at 0.010 s and got the value written at 0.011 s, but then read from n2 at 0.012 s and got something older, no value");
	VIOLATES(REGISTER, "p1 n1 0 10 w a; p2 n2 30 40 r -; p2 n2 50 60 r -", NO_STALE_READS,
		 "p2 read key 2 from n2 at 0.05 s and got no value, but p1 had written one at 0.01 s");
	VIOLATES(
		REGISTER, "p1 n1 0 10 wf a; p2 n2 30 40 r a", NO_REFUSED,
		"p2 read key 2 from n2 at 0.03 s and got \"a\", but the write of that value by p1 had been refused at 0.01 s");
	VIOLATES(
		REGISTER, "p1 n1 0 10 w a; p1 n1 20 40 c b a; p2 n2 30 50 c c a", LINEARIZABLE,
		"no order of the operations on key 2 explains these results, whatever the other writes did: p1 changed \"a\" to \"b\" at n1 (0.02 s to 0.04 s); p2 changed \"a\" to \"c\" at n2 (0.03 s to 0.05 s)");
	VIOLATES(
		REGISTER, "p1 n1 0 10 r \033[2J_the_middle_of_a_long_value_is_left_out_of_it", NO_INVENTED,
		"p1 read key 2 from n1 at 0.00 s and got \"?[2J_the_m...ue_is_left_out_of_it\", which nobody had written to that key by then");
}

static void anomalies_of_sets_are_explained(GN_UNUSED void **state)
{
	VIOLATES(
		SET, "p1 n1 0 10 a a; p1 n1 20 30 r1 -", NO_LOST,
		"p1 added \"a\", which was acknowledged at 0.01 s, but no replica that was read at the end had it");
	VIOLATES(
		SET, "p1 n1 0 10 a a; p1 n1 20 30 r a; p1 n1 40 50 r -; p1 n1 60 70 r a", NO_FLICKER,
		"p1 read the set from n1 at 0.02 s and got \"a\". That value was missing there at 0.04 s, and was back at 0.06 s");
	VIOLATES(
		SET, "p1 n1 0 10 a a; p1 n1 20 30 r1 a; p1 n2 20 30 r1 -", CONVERGED,
		"at the end, p1 read the set from n1 at 0.02 s and got values with \"a\", but p1 read the set from n2 at 0.02 s and got values without \"a\"");
}

static void a_lagging_replica_neither_loses_nor_flickers(GN_UNUSED void **state)
{
	const char *lagging =
		"p1 n1 0 1 a a; p1 n1 2 3 r a; p1 n2 4 5 r -; p1 n1 6 7 r a; p1 n1 8 9 r1 a; p1 n2 8 9 r1 -";

	HOLDS(SET, lagging, NO_LOST);
	HOLDS(SET, lagging, NO_FLICKER);
	UNJUDGED(SET, "p1 n1 0 1 a a; p1 n1 8 9 rf1 -; p1 n2 8 9 r1 -", NO_LOST,
		 "the missing values may be on a replica that did not answer the final read");
}

static void nothing_holds_without_evidence(GN_UNUSED void **state)
{
	const char *others = "p1 n1 0 1 w a; p2 n1 2 3 r a";

	UNJUDGED(REGISTER, "p1 n1 0 1 w a; p1 n1 2 3 rf -", LINEARIZABLE, "no read succeeded");
	UNJUDGED(REGISTER, "p1 n1 0 1 wu a; p1 n1 2 3 r -", LINEARIZABLE, "no write was acknowledged");
	UNJUDGED((struct gn_history){ .incomplete = true }, "p1 n1 0 1 w a; p1 n1 2 3 r b", NO_INVENTED,
		 "some operations were not recorded");
	UNJUDGED(REGISTER, others, READ_YOUR_WRITES, "no client read a key after it had written that key");
	UNJUDGED(REGISTER, others, MONOTONIC_READS, "no client read a key again after it had seen a write");
	UNJUDGED(REGISTER, others, CONVERGED, "the replicas were not read at the end");
	UNJUDGED(REGISTER, "p1 n1 0 1 p a; p1 n1 2 3 r a", NO_STALE_READS,
		 "with appends, a read cannot be traced to one write");
	UNJUDGED(REGISTER, "p1 n1 0 1 w a; p1 n1 2 3 r1 a", CONVERGED,
		 "only one replica was read at the end");
	UNJUDGED(REGISTER, "p1 n1 0 1 w a; p1 n1 2 3 r1 a; p1 n2 2 3 r1 a; p1 n3 2 3 rf1 -", CONVERGED,
		 "a replica did not answer the final read");
	UNJUDGED(REGISTER, "p1 n1 0 4 w a; p1 n1 2 3 r1 -; p1 n2 5 6 r1 a", CONVERGED,
		 "a write was still in progress when the final reads began");
	UNJUDGED(REGISTER, "p1 n1 0 1 w a; p1 n1 2 3 wu b; p1 n1 4 5 r1 a; p1 n2 6 7 r1 b", CONVERGED,
		 "a write with an unknown outcome may have taken effect between the final reads");
	UNJUDGED(SET, "p1 n1 0 1 a a; p1 n1 2 3 au b; p1 n1 4 5 r1 a; p1 n2 6 7 r1 ab", CONVERGED,
		 "a write with an unknown outcome may have taken effect between the final reads");
	UNJUDGED(SET, "p1 n1 0 1 a a; p1 n1 2 3 r a", NO_LOST, "no read at the end succeeded");
	UNJUDGED(SET, "p1 n1 0 1 a b; p1 n1 0 4 a a; p1 n1 2 3 r1 b", NO_LOST,
		 "a value was still being added when the final reads began");
	UNJUDGED(SET, "p1 n1 0 1 a a; p1 n1 2 3 r a", NO_FLICKER,
		 "no replica answered three reads, one after the other");
}

static void an_incomplete_history_still_shows_violations(GN_UNUSED void **state)
{
	VIOLATES((struct gn_history){ .incomplete = true },
		 "p1 n1 0 10 w a; p2 n1 20 30 r b; p2 n1 40 50 r -", LINEARIZABLE,
		 "p2 read key 2 from n1 at 0.04 s and got no value, but p1 had written one at 0.01 s");
}

/* Twelve concurrent appends have 4096 subsets, and none explains the read. */
static void an_exhausted_budget_is_no_pass(GN_UNUSED void **state)
{
	struct gn_history h = { 0 };
	struct gn_findings f;

	for (uint32_t i = 0; i < 12; i++)
		add_op(&h, (struct gn_op){
				   .end = 1, .function = GN_OP_APPEND, .value = numbered_text(&h, "", i) });
	add_op(&h, (struct gn_op){ .start = 2, .end = 3, .value = text_id(&h, "x") });
	gn_history_check(&h, 1000, &f);
	assert_int_equal(f.of[GN_GUARANTEE_LINEARIZABLE].outcome, GN_FINDING_UNJUDGED);
	assert_in_range(f.search_steps, 1000, 10000);
	gn_findings_done(&f);
	gn_history_check(&h, GN_SEARCH_BUDGET, &f);
	assert_int_equal(f.of[GN_GUARANTEE_LINEARIZABLE].outcome, GN_FINDING_VIOLATED);
	assert_int_equal(f.anomalies[0].n_witness, 1);
	gn_findings_done(&f);
	gn_history_done(&h);
}

static void long_histories_of_unique_values_need_no_budget(GN_UNUSED void **state)
{
	for (uint32_t i = 0; i < 8; i++) {
		struct gn_history h = { 0 };
		struct gn_findings f;

		generate_registers(&h, (struct busy_store){ .n_ops = 12000,
							    .keys = i & 1 ? 1 : 5,
							    .unknown_percent = i & 2 ? 33 : 0,
							    .latency_ms = 20,
							    .cas = i & 4,
							    .seed = i });
		gn_history_check(&h, 0, &f);
		assert_int_equal(f.of[GN_GUARANTEE_LINEARIZABLE].outcome, GN_FINDING_HOLDS);
		assert_int_equal(f.n_anomalies, 0);
		assert_true(f.search_steps <= (i & 4 ? 50 * h.n_ops : 0));
		gn_findings_done(&f);
		gn_history_done(&h);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(anomalies_of_registers_are_explained),
		cmocka_unit_test(anomalies_of_sets_are_explained),
		cmocka_unit_test(a_lagging_replica_neither_loses_nor_flickers),
		cmocka_unit_test(nothing_holds_without_evidence),
		cmocka_unit_test(an_incomplete_history_still_shows_violations),
		cmocka_unit_test(an_exhausted_budget_is_no_pass),
		cmocka_unit_test(long_histories_of_unique_values_need_no_budget),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
