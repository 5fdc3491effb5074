/* SPDX-License-Identifier: MIT */
/* Collecting the settings of runs (protocol, period, number of nodes, ...) and finding those that differ
 * between two sets of runs. */
#pragma once

#include <sqlite3.h>

#include "util/err.h"

enum gn_setting { GN_SETTING_BACKEND, GN_SETTINGS = 19 };

/* The distinct values of one setting in a set of runs, formatted for display. */
struct gn_setting_values {
	char **v;
	size_t n, cap;
};

/* The distinct values of one protocol parameter, which is a key under `gossip:` in the topology file. */
struct gn_parameter_values {
	char *key;
	struct gn_setting_values values;
};

/* The settings of a set of runs. Start with a zeroed struct and release it with gn_settings_done(). */
struct gn_settings {
	struct gn_setting_values of[GN_SETTINGS];
	/* protocol parameters that are not in @of; a run may lack some */
	struct gn_parameter_values *parameters;
	size_t n, cap;
};

/* Add the settings of one more run to the set @s. Return: 0 or -Exxx. */
int gn_settings_add(struct gn_settings *s, sqlite3 *db, struct gn_err *err);
void gn_settings_done(struct gn_settings *s);

/* Join the values of a setting, such as "push and pull". Return: a string that the caller frees. */
char *gn_settings_list(const struct gn_setting_values *values);

/* Callback for a setting that differs between runs. @name is the setting, and @a and @b are its values in
 * the two sets of runs that are being compared. */
typedef void gn_setting_difference_fn(void *context, const char *name, const struct gn_setting_values *a,
				      const struct gn_setting_values *b);
/*
 * Compare the settings of two sets of runs, @a and @b, and call @each for every setting that does not have
 * the same value in all runs. The backend (live or simulated) is not compared, nor are protocol parameters
 * that only one set has.
 */
void gn_settings_compare(const struct gn_settings *a, const struct gn_settings *b,
			 gn_setting_difference_fn *each, void *context);

/*
 * Describe the settings that differ between two sets of runs, such as "nodes 60 and 400 in A, 100 in B;
 * period 1 s in A, 200 ms in B". Return: a possibly empty string that the caller frees.
 */
char *gn_settings_differences(const struct gn_settings *a, const struct gn_settings *b);
