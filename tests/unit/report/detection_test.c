/* SPDX-License-Identifier: MIT */
/* Tests of the membership part of the summary: absences, false alarms, and live members that are not
 * considered alive. */
#include "unit/store/sample.h"

#include "store/membership/belief_rows.h"
#include "store/reader.h"
#include "report/report.h"

static char *summary(const struct place *p)
{
	sqlite3 *db = NULL;
	char *text = NULL;
	size_t size;
	FILE *f = open_memstream(&text, &size);
	struct gn_err err = { "" };

	assert_non_null(f);
	assert_int_equal(gn_run_open(p->db, &db, &err), 0);
	if (gn_detection_print(db, f, &err))
		fail_msg("%s", err.text);
	sqlite3_close(db);
	fclose(f);
	return text;
}

static void expect(const struct place *p, const char *want)
{
	char *got = summary(p);

	assert_string_equal(got, want);
	free(got);
}

/* Convert a time in ms to a column value; a negative time becomes NULL. */
static struct gn_value ms(int64_t t)
{
	return t < 0 ? GN_NULL : gn_integer(t * (int64_t)GN_MSEC);
}

static void absence(struct gn_store *s, const char *what, uint32_t node, int64_t t, int64_t until,
		    int changed, int64_t suspected, int64_t first, int64_t all, int64_t back)
{
	gn_store_row(s, GN_TABLE_DETECTION,
		     GN_ROW(gn_text(what), gn_id(node), ms(t), ms(until), gn_integer(4), gn_integer(changed),
			    ms(suspected), ms(first), ms(first), ms(all), ms(all), ms(back)));
}

static void false_alarm(struct gn_store *s, uint32_t node, int believing)
{
	gn_store_row(s, GN_TABLE_FALSE_ALARM,
		     GN_ROW(gn_id(node), ms(1), ms(2), gn_integer(3), gn_integer(believing), GN_NULL, GN_NULL,
			    GN_NULL, GN_NULL));
}

static struct gn_store *members(const struct place *p, uint32_t n)
{
	struct gn_store *s = create(p, n, false);

	gn_store_meta(s, "beliefs", "all");
	return s;
}

static void each_absence(void **state)
{
	const struct place *p = *state;
	struct gn_store *s = members(p, 5);

	absence(s, "kill", 3, 5000, -1, 4, 1200, 5100, 5900, -1);
	absence(s, "pause", 2, 6000, 7000, 0, 800, -1, -1, 300);
	absence(s, "partition", GN_NONE, 20000, 30000, 3, 1000, 4000, -1, 2500);
	false_alarm(s, 1, 0);
	false_alarm(s, 0, 2);
	false_alarm(s, 0, 1);
	false_alarm(s, 4, 3);
	gn_store_presence(s, 3, 5 * GN_SEC, GN_KILLED, 0);
	for (uint32_t m = 0; m < 5; m++)
		gn_store_node_stat(s, m, "alive_to", m == 1 ? 2 : m == 3 ? 0 : 3);
	finish(s);
	expect(p,
	       "absence                           believed gone  suspected      first        all       back\n"
	       "n3 killed at 5.000 s                        4/4    1.200 s    5.100 s    5.900 s          -\n"
	       "n2 paused at 6.000 s for 1.000 s            0/4   800.0 ms          -          -   300.0 ms\n"
	       "partition at 20.00 s for 10.00 s            3/4    1.000 s    4.000 s          -    2.500 s\n"
	       "false alarms: 4, about n0 (2), n1 (1), n4 (1); declared dead: n4 (by 3), n0 (by 2)\n"
	       "alive at the end, but not considered alive by all: n1 (2 of 3)\n");
}

/* Seven of the 12 kills are never detected by all members, so the median of that time is "never". */
static void many_absences(void **state)
{
	const struct place *p = *state;
	struct gn_store *s = members(p, 5);

	for (int i = 0; i < 12; i++)
		absence(s, "kill", 0, 1000 * i, 1000 * i + 500, 4, 100 * i, 1000, i < 5 ? 2000 + i : -1, 10);
	absence(s, "leave", 1, 20000, -1, 4, 10, 10, 20, -1);
	finish(s);
	char *text = summary(p);

	/* The ten that took longest: those seven, and the kills at 4, 3 and 2 s. */
	assert_non_null(strstr(text, "\nn0 killed at 11.00 s for 500.0 ms"));
	assert_non_null(strstr(text, "\nn0 killed at 2.000 s"));
	assert_null(strstr(text, "\nn0 killed at 1.000 s"));
	assert_non_null(strstr(
		text,
		"\nand 3 more\n"
		"median of 12 kills                                 550.0 ms    1.000 s          -    10.0 ms\n"
		"median of 1 leave                                   10.0 ms    10.0 ms    20.0 ms          -\n"
		"false alarms: 0\n"));
	free(text);
}

static void protocols_without_members(void **state)
{
	const struct place *p = *state;

	finish(create(p, 2, false));
	expect(p, "");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(each_absence),
		TEST(many_absences),
		TEST(protocols_without_members),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
