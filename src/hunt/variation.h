/* SPDX-License-Identifier: MIT */
/*
 * The variations of a finding, and the key `retest`, which records how many of them failed. A variation has
 * another seed, and its schedule is shifted and scaled as a whole. The starts and ends of the faults so keep
 * their order, and no faults overlap that a hunt had to keep apart.
 */
#pragma once

#include "hunt/subject.h"

/* Turn the topology @text into its variation @number > 0. The caller frees the result. */
char *gn_variation_text(const struct gn_subject *s, const char *text, uint32_t number);

/* Hash what a rate of failure depends on, apart from the cluster: @plan, and the schedule, duration and
 * checks of the topology @text. */
uint32_t gn_variation_digest(const struct gn_retest_plan *plan, const char *text);

/* Return the key `retest` as YAML, which the caller frees. */
char *gn_retest_plan_text(const struct gn_retest_plan *plan);

struct gn_moved_project {
	const char *then, *now; /* its directory in a result, and in place of that; or "" */
};

/* Return the topology @text for a file in the absolute directory @dir: its paths that lie in the working
 * directory become relative. Warn of the others. The caller frees the result. */
char *gn_portable_text(const char *text, struct gn_moved_project project, const char *dir);

/* Put the key `retest` into the topology of the result in @dir. */
int gn_retest_plan_store(const struct gn_retest_plan *plan, const char *dir, struct gn_err *err);
