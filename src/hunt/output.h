/* SPDX-License-Identifier: MIT */
/* The results of a hunt for people and for CI: the text summary, the findings' files, JUnit and JSON. */
#pragma once

#include "hunt/verdict.h"

/* Write the topology file of the finding @f. */
int gn_finding_save(const struct gn_hunt_options *o, const struct gn_finding *f, struct gn_err *err);

/* Write that file and a README to the result directory of @f, and name the broken property in its run.db. */
int gn_finding_describe(const struct gn_hunt_options *o, const struct gn_finding *f, struct gn_err *err);

/* Log what the probe has measured, and the times that follow from it. */
void gn_hunt_announce_pace(const struct gn_space *s, const struct gn_hunt_probe *probe);

/* Log the schedule of @f, which has been saved but is not yet shrunk. */
void gn_finding_announce(const struct gn_hunt_options *o, const struct gn_finding *f);

/* Print the findings and the coverage. */
void gn_hunt_print(const struct gn_hunt_options *o, const struct gn_hunt_result *r, FILE *out);

/* Write junit.xml and hunt.json. */
int gn_hunt_save_summaries(const struct gn_hunt_options *o, const struct gn_hunt_result *r,
			   struct gn_err *err);
