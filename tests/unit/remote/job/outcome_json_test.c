/* SPDX-License-Identifier: MIT */
/* Tests of the outcome that a worker sends for a run of a hunt. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "remote/job/outcome_json.h"

/* A hunt is inconclusive after such a run, wherever it was executed. */
static void an_unread_assertion_reaches_the_hunt(GN_UNUSED void **state)
{
	for (int is_unread = 0; is_unread < 2; is_unread++) {
		const struct gn_trial_outcome sent = { .held = 1, .notes.has_unread_assertion = is_unread };
		json_auto_t *json = gn_trial_outcome_to_json(&sent);
		struct gn_trial_outcome received;

		assert_true(gn_trial_outcome_from_json(json, 1, &received));
		assert_int_equal(received.notes.has_unread_assertion, is_unread);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = { cmocka_unit_test(an_unread_assertion_reaches_the_hunt) };

	return cmocka_run_group_tests(tests, NULL, NULL);
}
