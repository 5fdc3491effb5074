/* SPDX-License-Identifier: MIT */
/*
 * What the programs have done in the runs of a hunt, and the runs that the hunt keeps because of it.
 * sightings.c reduces a run to its behavior, behavior.c accumulates that, steering.c and crash_points.c
 * derive new runs from it, corpus.c passes it on to a later hunt, and reached.c describes it.
 */
#pragma once

#include <jansson.h>

#include "hunt/space.h"

enum { GN_BEHAVIOR_TEXT = 200, GN_BEHAVIORS_MAX = 20000, GN_COUNTERS_MAX = 500000 };
#define GN_MOMENT_GAP ((int64_t)(20 * GN_MSEC)) /* a longer pause separates two moments */

/* One behavior in one run. All strings are printable. */
struct gn_sighting {
	enum gn_feedback_source source;
	const char *role;    /* the node's group and its role; for a counter, the executable */
	const char *text;    /* without the parts that vary; for a counter, its index */
	const char *pattern; /* for a trigger that fires at the behavior, or "" */
	uint32_t count;	     /* 0 for an assertion that is declared, but was not satisfied */
	uint32_t node;	     /* this and @at describe a random one of the occurrences */
	int64_t at;
	bool concludes; /* the line is usually the last of a step that changes files */
};

/* The behaviors that a trigger cannot tell apart, such as one line in different roles. */
struct gn_behavior_family {
	uint32_t moment;      /* GN_NONE until a fault could have met one of them */
	uint32_t first_run;   /* of this hunt, or 0 */
	uint64_t count;	      /* of their occurrences in this hunt */
	uint64_t conclusions; /* those of the sightings that have .concludes */
	bool was_attempted;
};

struct gn_known_behavior {
	struct gn_sighting example;	    /* in @kept_run */
	uint32_t runs, first_run, last_run; /* of this hunt */
	uint32_t vain_waits;		    /* of triggers for the behavior, since it has had this example */
	uint32_t fewest_faults;		    /* that have preceded an example in this hunt */
	bool is_inherited;
	uint32_t misses;   /* the number of earlier hunts in a row that have not reached it */
	uint32_t kept_run; /* GN_NONE until a fault could have met the behavior */
	struct gn_behavior_family *family;
};

/* Programs have too many counters to store them all for every run, so a hunt stops counting these. */
static inline bool gn_is_common_counter(const struct gn_known_behavior *b)
{
	return b->example.source == GN_FEEDBACK_COVERAGE && b->runs >= 4;
}

struct gn_kept_run {
	uint64_t seed;
	struct gn_faults faults;
};

/* A call on a kind of file, at which a program can crash. */
struct gn_crash_point {
	const struct gn_group *group;
	struct gn_drawn_trigger when;
	uint32_t attempts;
};

struct gn_behaviors {
	struct gn_known_behavior *all;
	size_t n, cap, n_counters;
	struct gn_kept_run *kept;
	size_t n_kept, cap_kept, n_inherited_runs;
	/* A moment is a set of behaviors that first appeared together, such as the lines and files of one
	 * compaction. This array has the number of runs that were aimed at each. */
	uint32_t *attempts;
	size_t n_moments, cap_moments;
	struct gn_crash_point *points;
	size_t n_points, cap_points;
	uint32_t runs, last_run, last_novel_run; /* the number of observed runs, and two of their positions */
	uint32_t steered_runs;
	uint32_t earlier_draws, draws; /* the numbers that earlier hunts and this one have used for runs */
	uint32_t all_counters;	       /* of the instrumented programs */
	bool is_full;		       /* behavior was dropped because of a limit */
	void *prefixes;		       /* tsearch(3) tree */
	struct gn_arena strings;
};

void gn_behaviors_done(struct gn_behaviors *b);

/* Return the behavior of @s, which is added if it is new, or NULL if there is no room. The pointer is valid
 * until the next call. */
struct gn_known_behavior *gn_behaviors_find(struct gn_behaviors *b, const struct gn_sighting *s);

/* Make @s the example of @known. */
void gn_behaviors_set_example(struct gn_behaviors *b, struct gn_known_behavior *known,
			      const struct gn_sighting *s);

/* Return the sightings in the result @dir as JSON, or NULL. The coverage counters that are common in @known
 * are left out. The call adds to @known, so it belongs in the process of a trial. */
json_t *gn_sightings_read(const char *dir, struct gn_behaviors *known, struct gn_err *err);

json_t *gn_sighting_to_json(const struct gn_sighting *s);
/* Return whether @json is valid. @ret borrows its strings. */
bool gn_sighting_from_json(json_t *json, struct gn_sighting *ret);

/* Add the @sightings of the @position-th run of the search. @run is NULL if it must not be kept. */
void gn_behaviors_add(struct gn_behaviors *b, const struct gn_space *s, json_t *sightings, uint32_t position,
		      const struct gn_kept_run *run);

/* Draw a run that equals a kept one up to a rare moment, and has a fault at that moment. Return: false if
 * there is none. */
bool gn_behaviors_steer(struct gn_behaviors *b, const struct gn_space *s, struct gn_rand *random,
			struct gn_kept_run *ret);

/* Likewise, draw a run in which a member falls behind, and stalls as soon as it has caught up. */
bool gn_behaviors_stall_catch_up(struct gn_behaviors *b, const struct gn_space *s, struct gn_rand *random,
				 struct gn_kept_run *ret);

/* Note that the fault @f has had no effect in its run. */
void gn_steering_miss(struct gn_behaviors *b, const struct gn_drawn_fault *f);

/* Draw a run with crashes at the points with the fewest attempts. Return: false to pass the turn on. */
bool gn_crash_points_draw(struct gn_behaviors *b, const struct gn_space *s, struct gn_rand *random,
			  struct gn_kept_run *ret);
/* Likewise, draw a run in which each member of a group falls behind, and crashes while it catches up. */
bool gn_crash_points_draw_catch_ups(struct gn_behaviors *b, const struct gn_space *s, struct gn_rand *random,
				    struct gn_kept_run *ret);
/* Like gn_steering_miss(). */
void gn_crash_points_miss(struct gn_behaviors *b, const struct gn_space *s, const struct gn_drawn_fault *f);

/* Read the corpus.json of the hunt in @dir. The caller releases *@ret even after a failure. */
int gn_corpus_read(const char *dir, json_t **ret, struct gn_err *err);
/* Fill @b with what the hunt in @dir has inherited, which is @offered unless that is NULL. */
int gn_corpus_inherit(struct gn_behaviors *b, const struct gn_topology *t, const char *dir, json_t *offered,
		      struct gn_err *err);
int gn_corpus_save(const struct gn_behaviors *b, const struct gn_topology *t, const char *dir,
		   struct gn_err *err);

/* Describe @b for the summary of the hunt in @dir, for its hunt.json, and in its report.md. */
void gn_reached_print(const struct gn_behaviors *b, const char *dir, FILE *out);
json_t *gn_reached_to_json(const struct gn_behaviors *b);
int gn_reached_save(const struct gn_behaviors *b, const char *dir, struct gn_err *err);
