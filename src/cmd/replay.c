/* SPDX-License-Identifier: MIT */
/* `gossipnet replay`: repeat a run in virtual time, stop it, or let it continue differently. */
#include "replay/replay.h"

#include <inttypes.h>
#include <string.h>

#include "cmd/cmd.h"
#include "config/scalar.h"
#include "config/units.h"
#include "live/node/enter.h"

enum { DEFAULT_RUNS = 6, RUNS_MAX = 1000 };

static int check_options(const struct gn_options *o, struct gn_err *err)
{
	if (o->command ? !*o->command : o->outside)
		return gn_fail(err, -EINVAL, "replay: a command is missing after --");
	if ((o->command || o->in) && !o->at)
		return gn_fail(err, -EINVAL,
			       "replay: a command and --in need a moment; add --at TIME or --at failure");
	if (o->has_seed && !o->from)
		return gn_fail(err, -EINVAL, "--seed: add --from TIME, the moment at which the seed changes");
	if (o->from && !o->has_seed && !o->without)
		return gn_fail(err, -EINVAL,
			       "--from: add what changes then, which is --seed N or --without ENTRIES");
	if (o->bisect && (o->at || o->from || o->without))
		return gn_fail(err, -EINVAL,
			       "--bisect chooses its own moments; remove --at, --from and --without");
	return o->runs && !o->bisect ? gn_fail(err, -EINVAL, "--runs needs --bisect") : 0;
}

/* Parse "10s", "failure" or "failure-1s". A thread that crashes still exists one nanosecond earlier. */
static int parse_moment(const char *option, const char *text, const struct gn_original *original,
			const struct gn_run_failure *f, gn_time *ret, struct gn_err *err)
{
	const gn_time end = GN_MAX(f->at, f->end);
	const bool is_relative = !strncmp(text, "failure-", strlen("failure-")),
		   is_failure = !strcmp(text, "failure");
	const char *unit;

	*ret = 1;
	if (!is_failure && gn_unit_parse(GN_QUANTITY_DURATION, is_relative ? strchr(text, '-') + 1 : text,
					 ret, &unit) != GN_UNIT_OK)
		return gn_fail(err, -EINVAL, "--%s %s: expected a time such as 10s, failure or failure-1s",
			       option, text);
	if (!is_relative && !is_failure)
		return *ret <= end ? 0
				   : gn_fail(err, -EINVAL,
					     "--%s: the run ends after %.3f s; choose an earlier time",
					     option, (double)end / 1e9);
	if (f->kind == GN_FAILED_NOTHING)
		return gn_fail(err, -EINVAL, "--%s %s: nothing has failed in %s; name a time", option, text,
			       original->dir);
	if (is_relative && *ret > f->at)
		return gn_fail(err, -EINVAL,
			       "--%s %s: the failure is only %.3f s after time zero; choose a later time",
			       option, text, (double)f->at / 1e9);
	if (!f->has_witness)
		gn_log(GN_LOG_WARNING, "the failure has no witness, so the end of the run stands for it");
	*ret = f->at - GN_MIN(*ret, f->at);
	return 0;
}

static bool has_faults(const struct gn_topology *t, uint64_t entry)
{
	for (uint32_t i = 0; entry && i < t->n_actions; i++)
		if (t->actions[i].entry == entry && t->actions[i].what != GN_ACTION_LOAD)
			return true;
	return false;
}

static int parse_omitted(const char *text, const struct gn_original *original, struct gn_omitted_faults *ret,
			 struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *copy = gn_strdup(text);
	uint64_t entry;

	ret->all = !strcmp(text, "all");
	for (char *rest = copy, *word; !ret->all && (word = strsep(&rest, ","));
	     ret->entries[ret->n++] = (uint32_t)entry)
		if (ret->n == GN_ARRAY_LEN(ret->entries) || !gn_parse_count(word, &entry) ||
		    !has_faults(original->topology, entry))
			return gn_fail(
				err, -EINVAL,
				"--without %s: expected all, or up to %zu positions of faults in the schedule of "
				"%s/topology.yaml, such as 1,3",
				text, GN_ARRAY_LEN(ret->entries), original->dir);
	return 0;
}

static int plan_stop(const struct gn_options *o, struct gn_original *original, const struct gn_run_failure *f,
		     struct gn_err *err)
{
	struct gn_replay_options *replay = &original->run.replay;

	replay->stops = true;
	replay->is_before_crash = f->kind == GN_FAILED_PROGRAM && !strcmp(o->at, "failure");
	replay->command = o->command;
	replay->is_outside = o->outside;
	replay->node = o->command ? f->node : GN_NONE;
	if (o->in && gn_node_find(original->topology, o->in, &replay->node, err))
		return gn_wrap(err, -EINVAL, "--in");
	if (o->command && replay->node >= original->topology->n_nodes)
		return gn_fail(err, -EINVAL, "replay: name the node for the command with --in NODE");
	const int r = parse_moment("at", o->at, original, f, &replay->stop_at, err);

	return !r && replay->stop_at < replay->branch.at
		       ? gn_fail(err, -EINVAL, "--at is before --from; choose a later time")
		       : r;
}

static int plan(const struct gn_options *o, struct gn_original *original, const struct gn_run_failure *f,
		struct gn_err *err)
{
	struct gn_branch *branch = &original->run.replay.branch;
	int r = 0;

	original->run.wanted = (struct gn_result_options){ .quiet = o->verbosity < 0,
							   .no_summary = o->verbosity <= 0 || o->at,
							   .no_report = o->no_report || o->bisect };
	*branch = (struct gn_branch){ .has_seed = o->has_seed, .seed = o->seed };
	if (!o->at && gn_run_meta_is(original->db, "real_time_limit_reached_ns", NULL))
		return gn_fail(
			err, -EINVAL,
			"%s ended at its limit of real time, which no replay can repeat; use --at %" PRIu64
			"ms or earlier",
			original->dir, f->end / GN_MSEC);
	if (gn_run_meta_is(original->db, "continued_ns", NULL))
		return gn_fail(err, -EINVAL,
			       "%s is a continuation; replay its original with the same options",
			       original->dir);
	if (o->bisect && f->kind == GN_FAILED_NOTHING)
		return gn_fail(err, -EINVAL, "--bisect: nothing has failed in %s", original->dir);
	if (o->from)
		r = parse_moment("from", o->from, original, f, &branch->at, err);
	if (!r && o->without)
		r = parse_omitted(o->without, original, &branch->omitted, err);
	return !r && o->at ? plan_stop(o, original, f, err) : r;
}

int cmd_replay(const struct gn_options *o, int argc GN_UNUSED, char **argv, struct gn_err *err)
{
	GN_CLEANUP(gn_original_done) struct gn_original original = { 0 };
	struct gn_options same_seed = *o;
	struct gn_run_failure failure;
	uint64_t runs = DEFAULT_RUNS;
	int r = check_options(o, err) ?: gn_option_count("runs", o->runs, 2, RUNS_MAX, &runs, err);

	same_seed.has_seed = false;
	r = r ?: gn_options_open_original(&same_seed, argv[1], &original, err);
	r = r ?: gn_run_failure_read(original.dir, &failure, err);
	r = r ?: plan(o, &original, &failure, err);
	r = r ?: gn_replay(&original, &failure, o->command ? stderr : stdout, err);
	if (r > 0 && o->bisect)
		return gn_fail(err, -EIO,
			       "--bisect needs an exact replay; if %s has the failure, bisect that result",
			       original.output);
	return !r && o->bisect ? gn_replay_bisect(&original, &failure, (uint32_t)runs, stdout, err) : r;
}
