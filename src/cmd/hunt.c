/* SPDX-License-Identifier: MIT */
/* `gossipnet hunt`: search for faults that break a topology, and shrink them to a small file. */
#include <string.h>

#include "cmd/executor.h"
#include "hunt/output.h"
#include "topo/hunt.h"
#include "topo/operation.h"
#include "util/log.h"
#include "util/printable.h"
#include "util/signals.h"

#define DEFAULT_TIME (1200 * GN_SEC)
enum { DEFAULT_RUNS = 10000, RUNS_MAX = 1000000000, EXIT_FOUND = 3 };

static int parse_limits(const struct gn_options *o, struct gn_hunt_options *ret, struct gn_err *err)
{
	uint64_t *limits = ret->limits, cores = GN_MIN(gn_sim_cpu_count(), GN_HUNT_PARALLEL_MAX);
	const bool has_budget = o->runs || o->budget;

	limits[GN_HUNT_RUNS] = has_budget ? UINT64_MAX : DEFAULT_RUNS;
	limits[GN_HUNT_TIME] = o->budget ? o->budget : has_budget ? UINT64_MAX : DEFAULT_TIME;
	limits[GN_HUNT_FINDINGS] = GN_FINDINGS_MAX;
	if (o->findings && o->maximize)
		return gn_fail(err, -EINVAL, "--findings has no effect with --maximize; remove one of them");
	int r = gn_option_count("runs", o->runs, 1, RUNS_MAX, &limits[GN_HUNT_RUNS], err);

	r = r ? r
	      : gn_option_count("findings", o->findings, 1, GN_FINDINGS_MAX, &limits[GN_HUNT_FINDINGS], err);
	r = r ? r : gn_option_count("cores", o->cores, 1, GN_HUNT_PARALLEL_MAX, &cores, err);
	ret->cores = (uint32_t)cores;
	ret->has_cores = o->cores || o->virtual_time; /* such a run keeps one core busy */
	return r;
}

/* Choose between simulated and live runs, and check that the options suit the choice. */
static int choose_backend(const struct gn_options *o, const struct gn_topology *t, bool is_remote,
			  bool *ret_live, struct gn_err *err)
{
	struct gn_err why;

	*ret_live = o->live || o->virtual_time || gn_topology_check_sim(t, &why);
	if (!*ret_live && (o->kernel || o->shaper))
		return gn_fail(err, -EINVAL,
			       "--%s applies only to live runs, and %s is simulated; add --live",
			       o->kernel ? "kernel" : "shaper", t->name);
	if (is_remote && o->kernel)
		return gn_fail(err, -EINVAL, "--kernel applies only to this machine; give it to the workers");
	if (!is_remote && o->with[0])
		return gn_fail(err, -EINVAL, "--with also needs --queue or --machine");
	if (*ret_live && !o->live && !o->virtual_time)
		gn_log(GN_LOG_INFO, "hunting with live runs: %.*s", (int)strcspn(why.text, ";"), why.text);
	return 0;
}

/* Name the first property that makes the hunt inconclusive, or else its shortfall. */
static void log_doubt(const struct gn_hunt_options *o, const struct gn_hunt_result *r)
{
	const struct gn_subject *s = o->subject;
	uint32_t p = s->options.metric ? GN_NONE : r->n_unconfirmed ? r->unconfirmed[0].property : 0;
	const uint32_t n = gn_hunt_properties(s, &r->coverage);
	struct gn_err title;

	while (p != n && !gn_hunt_doubt(r, p))
		p++;
	if (p == n) {
		gn_log(GN_LOG_ERROR, "the hunt is inconclusive: %s", gn_hunt_shortfall(o, r).text.text);
		return;
	}
	snprintf(title.text, sizeof(title.text), "%s",
		 p == GN_NONE ? s->metric_title : s->properties[p].title);
	gn_make_printable(title.text);
	gn_log(GN_LOG_ERROR, "the hunt is inconclusive about \"%s\": %s", title.text, gn_hunt_doubt(r, p));
}

static void warn_about_endless_faults(const struct gn_topology *t)
{
	for (uint32_t i = 0; i < t->n_actions; i++) {
		if (t->actions[i].after || t->actions[i].at <= t->tail)
			continue;
		gn_log(GN_LOG_WARNING,
		       "entry %u of the schedule repeats until the run ends, so the cluster has no quiet period and "
		       "may seem not to recover; limit the entry with \"repeat\" or \"until\"",
		       t->actions[i].entry);
		return;
	}
}

static int print_result(const struct gn_hunt_options *o, const struct gn_hunt_result *r, bool quiet)
{
	const enum gn_hunt_verdict verdict = gn_hunt_verdict_of(o, r);

	if (!quiet)
		gn_hunt_print(o, r, stdout);
	fflush(stdout);
	if (r->interrupted)
		gn_log(GN_LOG_WARNING, "interrupted; repeat the command to resume the hunt");
	else if (r->is_cut_short)
		gn_log(GN_LOG_WARNING, "the time is up; repeat the command with a longer --for to continue");
	else if (GN_MAX(r->n_findings, r->n_unconfirmed) == GN_FINDINGS_MAX)
		gn_log(GN_LOG_WARNING, "stopped at the maximum of %d findings or unconfirmed failures",
		       GN_FINDINGS_MAX);
	if (verdict == GN_HUNT_INCONCLUSIVE && !r->interrupted)
		log_doubt(o, r);
	return verdict == GN_HUNT_FOUND ? EXIT_FOUND : verdict == GN_HUNT_INCONCLUSIVE;
}

static int hunt(const struct gn_options *o, struct gn_hunt_options *ho, struct gn_executor_choice *remote,
		struct gn_err *err)
{
	static struct gn_hunt_result result; /* too large for the stack */
	GN_CLEANUP(gn_free_p)
	char *dir =
		o->output ? gn_strdup(o->output) : gn_format("results/%s/hunt", ho->subject->topology->name);
	struct gn_display *c = ho->context;
	int r = gn_signals_open(&c->signals, err);

	if (r)
		return r;
	for (size_t n = strlen(dir); n > 1 && dir[n - 1] == '/';)
		dir[--n] = '\0';
	ho->dir = dir;
	ho->executor = remote->executor;
	ho->executor_context = remote->context;
	gn_progress_init(&c->progress, stderr);
	r = gn_hunt_run(ho, &result, err);
	gn_progress_end(&c->progress);
	gn_signals_close(&c->signals);
	if (!r && !result.interrupted)
		gn_executor_finish(remote, dir);
	if (result.spent)
		gn_result_dir_chown_tree(dir);
	r = r ? r : print_result(ho, &result, c->quiet);
	gn_behaviors_done(&result.behaviors);
	return r;
}

int cmd_hunt(const struct gn_options *o, int argc GN_UNUSED, char **argv, struct gn_err *err)
{
	GN_CLEANUP(gn_executor_choice_done) struct gn_executor_choice remote = { 0 };
	GN_CLEANUP(gn_topology_free_p) struct gn_topology *t = NULL;
	struct gn_display c = { .signals = GN_SIGNALS_NONE, .quiet = o->verbosity < 0 };
	struct gn_hunt_options ho = {
		.fresh = o->fresh, .is_strict = o->strict, .context = &c, .on_progress = gn_display_progress
	};
	struct gn_subject_options so = {
		.metric = o->maximize, .kernel = o->kernel, .shaper = o->shaper, .trust = o->trust
	};
	struct gn_subject *subject = NULL;
	int r = parse_limits(o, &ho, err);

	r = r ? r : gn_executor_choose(o, argv[1], &c.signals, &remote, err);
	r = r ? r : gn_options_load(o, argv[1], GN_LOAD_TO_HUNT, &t, err);
	r = r ? r : choose_backend(o, t, remote.executor, &so.live, err);
	so.observes = !r && gn_has_programs(t) && !remote.executor && !so.metric;
	if (!r && o->inherit)
		r = so.observes
			    ? gn_corpus_read(o->inherit, &ho.corpus, err)
			    : gn_fail(err, -EINVAL,
				      "--inherit needs a hunt of programs on this machine, without --maximize");
	r = r ? r : gn_subject_new(t, &so, &subject, err);
	if (!r && !subject->n_properties && !so.metric)
		r = gn_fail(err, -EINVAL, "%s has no property to test; add checks, or shorten hunt.ignore",
			    t->name);
	if (!r && (r = gn_space_new(subject->topology, &so, &ho.space, err)) == -EINVAL)
		gn_wrap(err, r, "%s", t->hunt->place);
	if (!r)
		warn_about_endless_faults(t);
	for (uint32_t i = 0; !r && i < t->n_operations; i++)
		if (gn_space_operator(ho.space, i) == GN_NONE)
			gn_log(GN_LOG_WARNING,
			       "the operation %s is never drawn; add one of its nodes to \"hunt.targets\"",
			       t->operations[i].name);
	ho.subject = subject;
	r = r ? r : hunt(o, &ho, &remote, err);
	json_decref(ho.corpus);
	gn_space_free(ho.space);
	gn_subject_free(subject);
	return r;
}
