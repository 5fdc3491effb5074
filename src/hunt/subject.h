/* SPDX-License-Identifier: MIT */
/* The private part of a subject, and the functions that the source files behind trial.h share. */
#ifndef GN_HUNT_SUBJECT_H
#define GN_HUNT_SUBJECT_H

#include "hunt/trial.h"
#include "store/service/metrics.h"
#include "study/outcome.h"
#include "topo/check.h"

struct gn_subject_state {
	struct gn_subject subject;
	struct gn_topology *topology;
	struct gn_load_options load; /* for the texts of the subject and its trials */
	/* A trial's text is @head, its seed and duration, the key `schedule`, @entries and its faults. */
	char *head, *entries;
	/* Indexes of properties, or GN_NONE. The checks follow @first_check in the order of the topology. */
	uint32_t crash, command, first_check;
	const struct gn_hunt_metric *metric; /* or NULL */
};

static inline const struct gn_subject_state *gn_subject_state(const struct gn_subject *s)
{
	return (const struct gn_subject_state *)s; /* s is the first member */
}

/* Load @trial and check that its backend supports it. The caller frees *@ret even after a failure. Return: 0,
 * -EINVAL with the first diagnostic in @err, or -ENOMEM. */
int gn_trial_load(const struct gn_subject_state *s, const struct gn_trial *trial, struct gn_topology **ret,
		  struct gn_err *err);

/* Return the index of the check of @t that demands @what of all clients or states, or GN_NONE. */
uint32_t gn_find_eventual(const struct gn_topology *t, enum gn_eventual what);

/* Record the @result of @property, which may be GN_NONE. @reason is unused if the property held. */
void gn_trial_judge(struct gn_trial_outcome *o, uint32_t property, enum gn_check_outcome result,
		    const char *reason);
/* Give the trial a @status other than complete. Return: 0. */
int gn_trial_discard(struct gn_trial_outcome *o, enum gn_trial_status status, const char *reason);

/* Execute the loaded trial @t live in the result directory @dir, or simulate @trial. Return: as
 * gn_trial_run(). */
int gn_trial_emulate(const struct gn_subject_state *s, const struct gn_topology *t, const char *dir,
		     struct gn_trial_outcome *ret, struct gn_err *err);
int gn_trial_simulate(const struct gn_subject_state *s, const struct gn_trial *trial,
		      struct gn_trial_outcome *ret, struct gn_err *err);

/* Look up the metric that the options of @s name. Return: 0 or -EINVAL. */
int gn_metric_choose(struct gn_subject_state *s, struct gn_err *err);
/* Store in @ret the metric of the simulation @result, or of the live run in @dir with the database @db. */
int gn_metric_of_simulation(const struct gn_subject_state *s, const struct gn_topology *t,
			    const struct gn_sim_result *result, struct gn_trial_outcome *ret,
			    struct gn_err *err);
int gn_metric_of_result(const struct gn_subject_state *s, const struct gn_topology *t, const char *dir,
			sqlite3 *db, struct gn_trial_outcome *ret, struct gn_err *err);

#endif
