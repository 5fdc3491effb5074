/* SPDX-License-Identifier: MIT */
/* The output of a hunt: text (output.c), files for a finding (reproducer.c) and for CI (ci_summary.c). */
#pragma once

#include "hunt/verdict.h"

/* Write the topology file of the finding @f. */
int gn_finding_save(const struct gn_hunt_options *o, const struct gn_finding *f, struct gn_err *err);

/* Write that file and a README to the result directory of @f, and name the broken property in its run.db. */
int gn_finding_describe(const struct gn_hunt_options *o, const struct gn_finding *f, struct gn_err *err);

/* Write README.md to the failed result in @dir. Outside virtual time, "gossipnet @command" reproduces it. */
int gn_bug_report_save(const char *dir, const char *command, const struct gn_retest_plan *plan,
		       struct gn_err *err);

static inline const char *gn_retest_runs_name(const struct gn_retest_plan *plan)
{
	return plan->time == GN_RETEST_REAL ? "repeats" : "variations of the seed and the times";
}

/* Log what the probe has measured, and the times that follow from it. */
void gn_hunt_announce_pace(const struct gn_space *s, const struct gn_hunt_probe *probe);

/* Log the schedule of @f, which has been saved but is not yet shrunk. */
void gn_finding_announce(const struct gn_hunt_options *o, const struct gn_finding *f);

/* Print the findings and the coverage. */
void gn_hunt_print(const struct gn_hunt_options *o, const struct gn_hunt_result *r, FILE *out);

/* Write junit.xml and hunt.json. */
int gn_hunt_save_summaries(const struct gn_hunt_options *o, const struct gn_hunt_result *r,
			   struct gn_err *err);

/* Print a finding or one of its parts. Untrusted text is made printable. */
void gn_finding_print(const struct gn_hunt_options *o, const struct gn_hunt_result *r,
		      const struct gn_finding *f, FILE *out);
void gn_finding_print_claim(const struct gn_subject *s, const struct gn_finding *f, FILE *out);
void gn_finding_print_reason(const struct gn_subject *s, const struct gn_finding *f, const char *prefix,
			     FILE *out);
void gn_finding_print_repeats(const struct gn_subject *s, const struct gn_finding *f, FILE *out);
void gn_print_first_line(const char *text, FILE *out);

/* The findings come first, and then the unconfirmed failures. */
const struct gn_finding *gn_hunt_failure_at(const struct gn_hunt_result *r, uint32_t i);
/* Return the number of pairs of different kinds in the mask @kinds that were active at the same time. */
uint32_t gn_overlapped_pairs(const struct gn_hunt_coverage *c, uint32_t kinds);
