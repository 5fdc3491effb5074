/* SPDX-License-Identifier: MIT */
/* Simulates a trial. Each simulation of a plugin has its own process, with limits on CPU time and memory.
 * That costs speed, but a crash becomes a finding, and neither static variables nor corrupted memory reach
 * the next trial. */
#include <string.h>
#include <sys/resource.h>
#include <sys/time.h>
#include <sys/wait.h>

#include "hunt/trial.h"
#include "sim/simulated_run.h"
#include "store/directory.h"
#include "topo/load/inputs.h"
#include "util/spawn.h"

/* A plugin hangs if it needs more than cpu_limit() for one of this many equal parts of the run. */
enum { PARTS = 100 };

/* A simulation and its result.  */
struct simulated_trial {
	const struct gn_subject *s;
	const struct gn_trial *trial;
	const struct gn_topology *t; /* only during execute() */
	bool is_limited;
	gn_time next_part;

	int status;
	struct gn_err why;
	struct gn_trial_outcome outcome;
};

/* Return the number of bytes that the members hold if each has every event. */
static double event_bytes(const struct gn_topology *t)
{
	double bytes = 0;

	for (uint32_t i = 0; i < t->n_events; i++)
		bytes += t->events[i].size + 1000;
	return bytes * t->gossip.n_members;
}

/* In seconds. The built-in protocols need less than this for a whole run. */
static time_t cpu_limit(const struct gn_topology *t)
{
	return (time_t)(3 + t->gossip.n_members * 1e-3 + event_bytes(t) * 50e-9);
}

static void restart_cpu_limit(const struct gn_topology *t)
{
	setitimer(ITIMER_PROF, &(struct itimerval){ .it_value.tv_sec = cpu_limit(t) }, NULL);
}

static int on_progress(void *context, const struct gn_sim_progress *p)
{
	struct simulated_trial *j = context;

	if (p->now >= j->next_part) {
		j->next_part = p->now + j->t->duration / PARTS;
		restart_cpu_limit(j->t);
	}
	return 0;
}

/* Allow 1 GiB in addition to the current address space, the protocol's state and the members' beliefs. */
static void limit_resources(const struct gn_topology *t)
{
	const struct gn_cluster cluster = gn_cluster_of(t);
	const double members = cluster.members;
	GN_CLEANUP(gn_fclose_p) FILE *statm = fopen("/proc/self/statm", "re");
	struct gn_sizes sizes = { 0 };
	double pages;

	signal(SIGPROF, SIG_DFL);
	sigprocmask(SIG_UNBLOCK, GN_SIGSET(SIGPROF), NULL);
	restart_cpu_limit(t);
	setrlimit(RLIMIT_CORE, &(struct rlimit){ 0 });
	t->gossip.protocol->sizes(&cluster, &sizes);
	if (statm && fscanf(statm, "%lf", &pages) == 1) {
		const rlim_t bytes =
			(rlim_t)(0x1p30 + pages * getpagesize() + (double)sizes.shared + event_bytes(t) +
				 members * ((double)sizes.head + (double)sizes.body + 64 * members + 4096));

		setrlimit(RLIMIT_AS, &(struct rlimit){ bytes, bytes });
	}
}

static void metric_of_simulation(const struct gn_subject *s, const struct gn_topology *t,
				 const struct gn_sim_result *result, struct gn_trial_outcome *ret)
{
	struct gn_study_outcome o = { .counted = t->gossip.n_counted };

	gn_study_measure_simulation(t, result, &o);
	gn_trial_take_metric(s, t, &o, ret);
}

static int simulate(struct simulated_trial *j)
{
	const struct gn_topology *t = j->t;
	const struct gn_sim_options o = { .topology = t,
					  .context = j,
					  .on_progress = j->is_limited ? on_progress : NULL };
	GN_CLEANUP(gn_sim_result_done) struct gn_sim_result result = { 0 };
	const int r = gn_sim_run(&o, &result, &j->why);

	if (r)
		return r;
	gn_trial_judge(&j->outcome, j->s->crash, GN_CHECK_PASSED, "");
	for (uint32_t i = 0; i < t->n_checks; i++) {
		const struct gn_judgment judged =
			gn_judge_simulated(t, &t->checks[i], &result.evidence, GN_AS_EXECUTED);

		gn_trial_judge(&j->outcome, j->s->first_check + i, judged.outcome, judged.why);
	}
	if (j->s->options.retest && !j->outcome.broken && result.evidence.missed.exists)
		return gn_trial_discard(&j->outcome, GN_TRIAL_INVALID, result.evidence.missed.text);
	if (j->s->metric)
		metric_of_simulation(j->s, t, &result, &j->outcome);
	return 0;
}

static int write_result(struct simulated_trial *j, const char *dir)
{
	const struct gn_simulated_options o = { .topology = j->t,
						.output = dir,
						.wanted = { .quiet = true, .no_report = true },
						.is_isolated = true };

	return GN_MIN(gn_simulated_run(&o, &j->why), 0); /* a failed check is no error */
}

/* Judge the trial @j, or write its result to the directory @keep. */
static int execute(struct simulated_trial *j, const char *keep)
{
	GN_CLEANUP(gn_topology_free_p) struct gn_topology *t = NULL;
	const int r = gn_trial_load(j->s, j->trial, &t, &j->why);

	if (r)
		return r;
	j->t = t;
	if (j->is_limited)
		limit_resources(t);
	return keep ? write_result(j, keep) : simulate(j);
}

/* Describe how a child ended without a result. Return: -EPROTO if the protocol is to blame, or -Exxx. */
static int explain_death(const struct gn_topology *t, int status, struct gn_err *why)
{
	const char *name = t->gossip.protocol->name;
	const int number = WIFSIGNALED(status) ? WTERMSIG(status) : 0;

	if (status < 0)
		return gn_fail(why, status, "cannot wait for a simulation: %s", strerror(-status));
	if (number == SIGINT || number == SIGTERM || number == SIGHUP || number == SIGKILL ||
	    number == SIGXFSZ)
		return gn_wrap(why, gn_fail_wait_status(status, why), "the simulation failed");
	if (number == SIGPROF)
		return gn_fail(
			why, -EPROTO,
			"the protocol %s loops or floods: the simulation advanced by less than 1 %% in %d s of "
			"CPU time",
			name, (int)cpu_limit(t));
	if (number)
		return gn_fail(why, -EPROTO, "the protocol %s crashed with signal %d (%s)", name, number,
			       strsignal(number));
	return gn_fail(why, -EPROTO, "the protocol %s exited with status %d", name, WEXITSTATUS(status));
}

struct execution {
	struct simulated_trial *trial;
	const char *keep;
};

static int execute_in_child(const void *context, struct gn_err *err)
{
	const struct execution *e = context;
	const int r = execute(e->trial, e->keep);

	*err = e->trial->why;
	return r;
}

static int run_in_child(struct simulated_trial *j, const char *keep)
{
	struct gn_child_call c = { .spawn = { .name = "a simulation",
					      .death_signal = SIGKILL,
					      .stdio = GN_STDIO_ALL_NULL,
					      .keep = GN_FDS(0, 1, 2) },
				   .function = execute_in_child,
				   .context = &(struct execution){ j, keep },
				   .result = j,
				   .size = sizeof(*j) };

	j->status = gn_call_in_child(&c, &j->why);
	if (c.has_died)
		return explain_death(j->s->topology, c.status, &j->why);
	if (j->is_limited && j->status == -ENOMEM)
		return gn_fail(&j->why, -EPROTO,
			       "the protocol %s floods: the simulation exceeded its memory limit",
			       j->s->topology->gossip.protocol->name);
	return j->status;
}

/* The worker creates the directory, because its child may outlive it for a moment when the worker is killed.
 * A directory that the child created then would appear after gn_trial_remove_files(). */
static int keep_result(struct simulated_trial *j)
{
	const char *dir = j->trial->keep;
	bool created;
	const int r = gn_mkdir_output(dir, &created, &j->why) ?: run_in_child(j, dir);

	if (r)
		rmdir(dir); /* only if the child has written nothing */
	return r;
}

int gn_trial_simulate(const struct gn_subject *s, const struct gn_trial *trial, struct gn_trial_outcome *ret,
		      struct gn_err *err)
{
	struct simulated_trial j = {
		.s = s, .trial = trial, .is_limited = gn_topology_has_plugin(s->topology), .outcome = *ret
	};
	int r = j.is_limited ? run_in_child(&j, NULL) : execute(&j, NULL);

	if (r == -EINVAL)
		return gn_trial_discard(ret, GN_TRIAL_REFUSED, j.why.text);
	if (!r)
		*ret = j.outcome;
	for (uint32_t p = 0; r == -EPROTO && p < s->n_properties; p++)
		gn_trial_judge(ret, p, p == s->crash ? GN_CHECK_FAILED : GN_CHECK_UNJUDGED,
			       p == s->crash ? j.why.text : "the protocol crashed");
	/* A second run writes the result, so that the outcome cannot depend on @keep. That run is slower, and
	 * has limits only if the first one failed. */
	if (trial->keep && (!r || r == -EPROTO)) {
		j = (struct simulated_trial){ .s = s, .trial = trial, .is_limited = r };
		r = keep_result(&j);
	}
	return r && r != -EPROTO ? gn_fail(err, r, "%s", j.why.text) : 0;
}
