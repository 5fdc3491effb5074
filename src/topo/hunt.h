/* SPDX-License-Identifier: MIT */
/* The plans of the blocks `hunt:` and `retest:`. Only the commands of those names act on them. */
#pragma once

#include "topo/names.h"
#include "topo/topology.h"

/* The properties that a hunt judges besides the file's checks, in the order of the keywords of `ignore`. */
enum gn_default_property {
	GN_PROPERTY_CRASHES = 1 << 0,
	GN_PROPERTY_INFORMED = 1 << 1,
	GN_PROPERTY_AGREED = 1 << 2,
	GN_PROPERTY_SERVED = 1 << 3,
	GN_PROPERTY_INVENTED = 1 << 4,
	GN_PROPERTY_REFUSED = 1 << 5,
	GN_PROPERTY_LOST = 1 << 6,
	GN_PROPERTY_READY = 1 << 7,
	GN_PROPERTY_ISOLATION = 1 << 8,
};

#define GN_HUNT_MINORITY UINT32_MAX

enum gn_retest_time { GN_RETEST_VIRTUAL, GN_RETEST_REAL, GN_RETEST_SIMULATED };

struct gn_retest_plan {
	const char *property; /* NULL unless the topology is a finding */
	enum gn_retest_time time;
	uint32_t vary_ppm;
	bool lengthens, ignores_crashes;
	uint32_t failed, of, digest; /* the measurement of the broken program; @of is 0 without one */
};

/* A member is 0 if the file does not set its key, except for @feedback, @max_faults, @openings and @after. */
struct gn_hunt_plan {
	uint32_t kinds, except;	       /* masks with the bit 1 << kind; see config/hunt_keys.h */
	bool all_kinds;		       /* `kinds: all` */
	uint32_t triggers;	       /* mask by enum gn_trigger_kind */
	bool has_triggers;	       /* the file sets that key */
	uint32_t feedback;	       /* mask by enum gn_feedback_source */
	uint32_t ignored;	       /* mask of enum gn_default_property */
	const struct gn_name *targets; /* ranges of hosts and routers, which may overlap */
	uint32_t n_targets;
	uint32_t max_faults;
	bool openings;
	uint32_t max_broken; /* or GN_HUNT_MINORITY */
	gn_dur shortest, longest, quiet;
	gn_time after;	       /* GN_NEVER if not set */
	bool has_duration;     /* the topology sets `duration` */
	bool has_seeded_links; /* another seed may give the topology other links or classes */
	const char *place;     /* of the block, or else of the file, as "FILE:LINE:COL" */
	struct gn_retest_plan retest;
};
