/* SPDX-License-Identifier: MIT */
/* The results of a hunt for people and for CI: the text summary, the findings' files, JUnit and JSON. */
#ifndef GN_HUNT_OUTPUT_H
#define GN_HUNT_OUTPUT_H

#include "hunt/hunt.h"

/* Write the topology file of the finding @f. If @f has a report, describe it in that directory too. */
int gn_finding_save(const struct gn_hunt_options *o, const struct gn_finding *f, struct gn_err *err);

/* Log the schedule of @f, which has been saved but is not yet shrunk. */
void gn_finding_announce(const struct gn_hunt_options *o, const struct gn_finding *f);

/* Print the findings and the coverage. */
void gn_hunt_print(const struct gn_hunt_options *o, const struct gn_hunt_result *r, FILE *out);

/* Write junit.xml and hunt.json. */
int gn_hunt_save_summaries(const struct gn_hunt_options *o, const struct gn_hunt_result *r,
			   struct gn_err *err);

enum gn_hunt_verdict {
	GN_HUNT_PASSED,
	GN_HUNT_FOUND,
	GN_HUNT_INCONCLUSIVE, /* the hunt was interrupted, or could never judge a property or the metric */
};

enum gn_hunt_verdict gn_hunt_verdict_of(const struct gn_hunt_options *o, const struct gn_hunt_result *r);

/* Return why @property, or the metric for GN_NONE, has neither passed nor failed, or NULL. */
const char *gn_hunt_doubt(const struct gn_hunt_result *r, uint32_t property);

#endif
