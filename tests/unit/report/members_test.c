/* SPDX-License-Identifier: MIT */
/* Tests of the printed member table at several times of one run. */
#include "unit/store/sample.h"

#include "store/membership/belief_rows.h"
#include "report/report.h"

static void add_belief(struct gn_store *s, gn_time t, uint32_t observer, uint32_t subject,
		       enum gn_state state)
{
	struct gn_belief belief = { .subject = subject, .state = state };

	gn_store_belief(s, observer, subject, t * GN_SEC, &belief);
}

static void add_presence(struct gn_store *s, gn_time t, uint32_t node, enum gn_member_status now,
			 uint32_t part)
{
	gn_store_presence(s, node, t * GN_SEC, now, part);
}

static void end(struct gn_store *s, gn_time t)
{
	gn_store_meta(s, "beliefs", "all");
	gn_store_meta_int(s, "ended_ns", (int64_t)(t * GN_SEC));
	finish(s);
}

static char *table(const struct place *p, gn_time at, const char *of, bool all)
{
	const struct gn_members_options wanted = { .at = at == GN_NEVER ? at : at * GN_SEC,
						   .of = of,
						   .all = all };
	char *text = NULL;
	size_t size;
	FILE *f = open_memstream(&text, &size);
	struct gn_err err = { "" };

	assert_non_null(f);
	if (gn_members_print(p->db, &wanted, f, &err))
		fputs(err.text, f);
	fclose(f);
	return text;
}

static void expect(const struct place *p, gn_time at, const char *of, const char *want)
{
	char *got = table(p, at, of, false);

	assert_string_equal(got, want);
	free(got);
}

/* n3 is killed at 2 s and restarted at 6 s, n1 is killed at 5 s, and n2 declares n0 dead at 4 s. A live
 * run stores its rows in any order. */
static void beliefs_at_several_times(void **state)
{
	const struct place *p = *state;
	struct gn_store *s = create(p, 4, false);

	add_belief(s, 4, 1, 3, GN_DEAD);
	add_belief(s, 3, 0, 3, GN_SUSPECTED);
	add_belief(s, 4, 2, 0, GN_DEAD);
	add_belief(s, 7, 0, 3, GN_ALIVE);
	add_presence(s, 2, 3, GN_KILLED, 0);
	add_presence(s, 5, 1, GN_KILLED, 0);
	add_presence(s, 6, 3, GN_PRESENT, 0);
	end(s, 8);
	expect(p, 0, NULL,
	       "after 0.0 us, 4 of 4 members are there\n"
	       "node  is      taken for\n"
	       "n0    up      alive\n"
	       "n1    up      alive\n"
	       "n2    up      alive\n"
	       "n3    up      alive\n");
	expect(p, 4, NULL,
	       "after 4.000 s, 3 of 4 members are there\n"
	       "node  is      taken for\n"
	       "n0    up      alive; dead for 1 of 2: n2\n"
	       "n1    up      alive\n"
	       "n2    up      alive\n"
	       "n3    killed  alive; suspect for 1 of 3: n0; dead for 1 of 3: n1\n");
	expect(p, GN_NEVER, NULL,
	       "after 8.000 s, 3 of 4 members are there\n"
	       "node  is      taken for\n"
	       "n0    up      alive; dead for 1 of 2: n2\n"
	       "n1    killed  alive\n"
	       "n2    up      alive\n"
	       "n3    up      alive\n");
	expect(p, 4, "n2",
	       "after 4.000 s, 3 of 4 members are there\n"
	       "node  is      taken for by n2\n"
	       "n0    up      dead\n"
	       "n1    up      alive\n"
	       "n3    killed  alive\n");
	expect(p, 9, NULL, "the time given with --at is too late: the run ended after 8.000 s");
	expect(p, 4, "n22", "--of n22: no such member; did you mean n2?");
}

static void identical_lines_are_merged(void **state)
{
	const struct place *p = *state;
	struct gn_store *s = create(p, 40, false);

	for (uint32_t m = 0; m < 40; m++)
		add_presence(s, 1, m, m == 7 ? GN_PAUSED : GN_PRESENT, m >= 30);
	for (uint32_t m = 0; m < 30; m++)
		if (m != 7)
			add_belief(s, 2, m, 35, GN_DEAD);
	add_belief(s, 2, 36, 35, GN_DEAD);
	end(s, 3);
	expect(p, GN_NEVER, NULL,
	       "after 3.000 s, 39 of 40 members are there\n"
	       "node       is              taken for\n"
	       "n7         paused, part 0  alive; across: alive\n"
	       "n30        up, part 1      alive; across: alive\n"
	       "n31        up, part 1      alive; across: alive\n"
	       "n32        up, part 1      alive; across: alive\n"
	       "n33        up, part 1      alive; across: alive\n"
	       "n34        up, part 1      alive; across: alive\n"
	       "n35        up, part 1      alive; dead for 1 of 9: n36; across: dead\n"
	       "n36        up, part 1      alive; across: alive\n"
	       "n37        up, part 1      alive; across: alive\n"
	       "n38        up, part 1      alive; across: alive\n"
	       "n39        up, part 1      alive; across: alive\n"
	       "29 others  up, part 0      alive; across: alive\n");
	char *all = table(p, GN_NEVER, NULL, true);

	assert_non_null(strstr(all, "\nn29   up, part 0      alive; across: alive\n"));
	free(all);
}

static void protocol_without_membership(void **state)
{
	const struct place *p = *state;
	struct gn_store *s = create(p, 2, false);

	finish(s);
	expect(p, GN_NEVER, NULL,
	       "the protocol push keeps no membership table; use swim, or memberlist with \"membership: true\"");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(beliefs_at_several_times),
		TEST(identical_lines_are_merged),
		TEST(protocol_without_membership),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
