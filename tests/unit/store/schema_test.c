/* SPDX-License-Identifier: MIT */
/* Tests of the declarations of the columns of run.db. */
#include "sample.h"

#include "store/schema.h"

/* A time that is declared as a plain integer would not be converted from an agent's clock. */
static void each_number_of_ns_is_a_time_or_a_duration(void **state GN_UNUSED)
{
	for (int table = 0; table < GN_N_TABLES; table++) {
		for (size_t i = 0; i < gn_schema_width(table); i++) {
			const struct gn_column c = gn_schema_column(table, i);

			if (gn_ends_with(c.name, "_ns") !=
			    (c.kind == GN_COLUMN_TIME || c.kind == GN_COLUMN_DURATION))
				fail_msg("the kind of the column %s of table %d does not fit its name",
					 c.name, table);
		}
	}
}

static void the_times_of_a_lost_write_are_converted(void **state GN_UNUSED)
{
	assert_int_equal(gn_schema_column(GN_TABLE_LOST_WRITE, 1).kind, GN_COLUMN_TIME);
	assert_int_equal(gn_schema_column(GN_TABLE_LOST_WRITE, 2).kind, GN_COLUMN_TIME);
}

static void a_latency_is_not_converted(void **state GN_UNUSED)
{
	assert_string_equal(gn_schema_column(GN_TABLE_REQUEST, 2).name, "latency_ns");
	assert_int_equal(gn_schema_column(GN_TABLE_REQUEST, 2).kind, GN_COLUMN_DURATION);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(each_number_of_ns_is_a_time_or_a_duration),
		cmocka_unit_test(the_times_of_a_lost_write_are_converted),
		cmocka_unit_test(a_latency_is_not_converted),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
