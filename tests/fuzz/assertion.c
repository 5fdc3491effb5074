/* SPDX-License-Identifier: MIT */
/* Fuzz the parser of assertions: its texts must be printable, and a declaration must violate nothing. */
#include "live/features/behavior/assertion.h"
#include "util/printable.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct gn_assertion a;

	if (gn_assertion_parse((const char *)data, size, &a) > 0 &&
	    (gn_has_control(a.message) || gn_has_control(a.location) || gn_has_control(a.details) ||
	     (a.is_violated && !a.hit)))
		abort();
	return 0;
}
