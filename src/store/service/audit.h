/* SPDX-License-Identifier: MIT */
/* The terms of the table `audit`, which a client writes and the judge reads. */
#pragma once

#include "util/util.h"

/* When a probe was sent, relative to the run. */
enum gn_audit_stage { GN_AUDIT_BEFORE, GN_AUDIT_DURING, GN_AUDIT_AFTER, GN_AUDIT_STAGES };

/* How a target answers, from the worst to the best. A standby refuses writes with an error message. */
enum gn_answer { GN_SILENT, GN_REFUSES, GN_SERVES };

static inline enum gn_answer gn_answer_of(const char *outcome)
{
	return gn_has_word("ok aborted", outcome)	  ? GN_SERVES
	       : gn_has_word("unexpected error", outcome) ? GN_REFUSES
							  : GN_SILENT;
}
