/* SPDX-License-Identifier: MIT */
#include "config/hunt_keys.h"

#include "util/time.h"

#define FIELD(member) .offset = offsetof(struct gn_raw_hunt, member)

/* clang-format off */
static const char *const properties[] = { "crashes", "informed", "agreed", "served", "invented", "refused", "lost", "ready", "isolation", NULL };
static const char *const triggers[] = { "write", "sync", "state", "acknowledged", "output", "none", NULL };
const char *const gn_feedback_names[] = { "output", "states", "files", "coverage", "assertions", "none", NULL };

static const struct gn_key hunt_keys[] = {
	{ "kinds", "the kinds of fault to draw, or all for every kind that applies", GN_TYPE_VALUES, FIELD(kinds),
	  .choices = gn_drawn_kind_names, .default_note = "all that apply, except those that correct software need not survive, and slow-reads",
	  .synonyms = "faults only nemesis" },
	{ "except", "the kinds of fault to leave out", GN_TYPE_VALUES, FIELD(except), .choices = gn_drawn_kind_names,
	  .synonyms = "exclude without skip" },
	{ "triggers", "the events for which drawn faults may wait: write, sync, state, acknowledged or output; or none", GN_TYPE_VALUES,
	  FIELD(triggers), .choices = triggers, .default_note = "all that apply, unless kinds is a list without lose-data",
	  .synonyms = "when trigger" },
	{ "openings", "a live hunt begins with the scenarios that every cluster should survive", GN_TYPE_BOOL,
	  FIELD(openings), .max = 1, .value = "true", .synonyms = "scenarios" },
	{ "feedback", "the behavior that steers a live hunt: output, states, files, coverage or assertions; or none", GN_TYPE_VALUES,
	  FIELD(feedback), .choices = gn_feedback_names, .default_note = "output, files and assertions",
	  .synonyms = "guidance signals" },
	{ "targets", "the nodes that faults may break", GN_TYPE_REFERENCES, FIELD(targets),
	  .default_note = "all nodes that run a process, except clients", .synonyms = "nodes node on" },
	{ "max_faults", "maximum number of faults in one run", GN_TYPE_UINT, FIELD(max_faults), .min = 1,
	  .max = GN_FAULTS_MAX, .value = "10", .synonyms = "count budget" },
	{ "shortest", "minimum duration of a fault", GN_TYPE_DURATION, FIELD(shortest), .min = GN_MSEC, .max = GN_RUN_MAX,
	  .default_note = "10ms in a simulation, 100ms in a live run", .synonyms = "min_duration" },
	{ "longest", "maximum duration of a fault", GN_TYPE_DURATION, FIELD(longest), .min = GN_MSEC, .max = GN_RUN_MAX,
	  .default_note = "the time until the quiet period", .synonyms = "max_duration" },
	{ "max_broken", "maximum number of nodes that are broken at the same time, or minority", GN_TYPE_STRING,
	  FIELD(max_broken), .max = 20, .default_note = "unlimited", .synonyms = "max_down concurrent" },
	{ "after", "time before which no fault starts", GN_TYPE_DURATION, FIELD(after), .max = GN_RUN_MAX,
	  .default_note = "the start of the last program", .synonyms = "start from warmup" },
	{ "quiet", "time without faults at the end of each run, in which the cluster must recover", GN_TYPE_DURATION,
	  FIELD(quiet), .min = GN_MSEC, .max = GN_RUN_MAX,
	  .default_note = "a third of the duration, and longer to confirm a failure", .synonyms = "recovery settle" },
	{ "ignore", "the default properties to leave out: crashes, informed, agreed, served, invented, refused, lost, ready or isolation", GN_TYPE_VALUES,
	  FIELD(ignore), .choices = properties },
};

#define OF_RETEST(member) .offset = offsetof(struct gn_raw_retest, member)

const char *const gn_retest_times[] = { "virtual", "real", "simulated", NULL };

static const struct gn_key retest_keys[] = {
	{ "property", "what the finding broke: the title of a check, crash, command, undo or assertion", GN_TYPE_STRING,
	  OF_RETEST(property), .max = 4096, .multiline = true },
	{ "time", "the kind of the runs", GN_TYPE_CHOICE, OF_RETEST(time), .choices = gn_retest_times, .value = "virtual" },
	{ "vary", "the greatest change of the schedule's times", GN_TYPE_PERCENT, OF_RETEST(vary), .max = 500000, .value = "10%" },
	{ "lengthen", "a variation may make faults longer", GN_TYPE_BOOL, OF_RETEST(lengthen), .max = 1, .value = "true" },
	{ "ignore_crashes", "a crash does not fail the test", GN_TYPE_BOOL, OF_RETEST(ignore_crashes), .max = 1, .value = "false" },
	{ "failed", "the number of variations in which the broken program failed", GN_TYPE_UINT, OF_RETEST(failed),
	  .max = GN_RETEST_RUNS_MAX, .value = "0" },
	{ "of", "the number of variations that the broken program ran", GN_TYPE_UINT, OF_RETEST(of),
	  .max = GN_RETEST_RUNS_MAX, .value = "0" },
	{ "digest", "identifies the test for which those numbers were measured", GN_TYPE_UINT, OF_RETEST(digest),
	  .max = UINT32_MAX, .value = "0" },
};
/* clang-format on */

const struct gn_schema gn_hunt_schema = GN_SCHEMA("hunt", hunt_keys, gn_raw_hunt, "{max_broken: minority}");
const struct gn_schema gn_retest_schema =
	GN_SCHEMA("retest", retest_keys, gn_raw_retest, "{property: crash}");
