/* SPDX-License-Identifier: MIT */
#include "config/hunt_keys.h"

#include "util/time.h"

#define FIELD(member) .offset = offsetof(struct gn_raw_hunt, member)
#define TIME_MAX      (7 * 24 * 3600 * GN_SEC)

/* clang-format off */
const char *const gn_drawn_kind_names[GN_DRAWN_KINDS + 1] = {
	"kill", "leave", "power-off", "pause", "partition", "cut", "one-way", "down", "flap", "loss", "delay", "reorder",
	"duplicate", "rate", "drop-next", "reset-connections", "cpu", "clock", "slow-disk", "drift", "full-disk", "wipe",
	"memory", NULL,
};
static const char *const properties[] = { "crashes", "informed", "agreed", "served", NULL };

static const struct gn_key hunt_keys[] = {
	{ "kinds", "the kinds of fault to draw, or all for every kind that applies", GN_TYPE_VALUES, FIELD(kinds),
	  .choices = gn_drawn_kind_names, .default_note = "all that apply, except drift, full-disk, wipe and memory",
	  .synonyms = "faults only nemesis" },
	{ "except", "the kinds of fault to leave out", GN_TYPE_VALUES, FIELD(except), .choices = gn_drawn_kind_names,
	  .synonyms = "exclude without skip" },
	{ "targets", "the nodes that faults may break", GN_TYPE_REFERENCES, FIELD(targets),
	  .default_note = "all nodes that run a process, except clients", .synonyms = "nodes node on" },
	{ "max_faults", "maximum number of faults in one run", GN_TYPE_UINT, FIELD(max_faults), .min = 1,
	  .max = GN_FAULTS_MAX, .value = "10", .synonyms = "count budget" },
	{ "shortest", "minimum duration of a fault", GN_TYPE_DURATION, FIELD(shortest), .min = GN_MSEC, .max = TIME_MAX,
	  .default_note = "10ms in a simulation, 100ms in a live run", .synonyms = "min_duration" },
	{ "longest", "maximum duration of a fault", GN_TYPE_DURATION, FIELD(longest), .min = GN_MSEC, .max = TIME_MAX,
	  .default_note = "the time until the quiet period", .synonyms = "max_duration" },
	{ "max_broken", "maximum number of nodes that are broken at the same time, or minority", GN_TYPE_STRING,
	  FIELD(max_broken), .max = 20, .default_note = "unlimited", .synonyms = "max_down concurrent" },
	{ "after", "time before which no fault starts", GN_TYPE_DURATION, FIELD(after), .max = TIME_MAX,
	  .default_note = "the start of the last program", .synonyms = "start from warmup" },
	{ "quiet", "time without faults at the end of each run, in which the cluster must recover", GN_TYPE_DURATION,
	  FIELD(quiet), .min = GN_MSEC, .max = TIME_MAX,
	  .default_note = "a third of the duration, and longer to confirm a failure", .synonyms = "recovery settle" },
	{ "ignore", "the default properties to leave out: crashes, informed, agreed or served", GN_TYPE_VALUES,
	  FIELD(ignore), .choices = properties },
};
/* clang-format on */

const struct gn_schema gn_hunt_schema = GN_SCHEMA("hunt", hunt_keys, gn_raw_hunt, "{max_broken: minority}");
