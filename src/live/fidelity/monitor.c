/* SPDX-License-Identifier: MIT */
/* Gathers the measures of overload on which a run's fidelity verdict rests, and stores them with the
 * verdict. */
#include "live/fidelity/monitor.h"

#include <inttypes.h>

#include "live/shaper/shaper.h"

/* With fewer packets, the 99th percentile would describe a single hiccup of the machine. */
#define PERCENTILE_PACKETS 1000

void gn_measure_shaper(struct gn_fidelity_monitor *w, const struct gn_network *net, gn_dur elapsed,
		       struct gn_measures *measures)
{
	static const char remedy[] = "limit the traffic with `rate`, or use a machine with more idle CPUs";
	struct gn_measure *of = measures->of;
	struct gn_shaper_load load;

	if (!gn_network_shaper_load(net, &load))
		return;
	snprintf(w->shaper_rate, sizeof(w->shaper_rate), "it managed up to %" PRIu64 " packets per second",
		 load.peak_rate);
	const struct gn_measure overload = { .detail = w->shaper_rate, .remedy = remedy };

	of[GN_MEASURE_SHAPER_SATURATED] = of[GN_MEASURE_SHAPER_MISSED] = overload;
	of[GN_MEASURE_SHAPER_SATURATED].value = GN_MIN((double)load.saturated / (double)(elapsed + 1), 1.0);
	of[GN_MEASURE_SHAPER_MISSED].value = (double)load.missed;
	of[GN_MEASURE_SHAPER_PEAK_RATE].value = (double)load.peak_rate;
	if (load.packets)
		of[GN_MEASURE_SHAPER_LATENESS_MAX].value = (double)load.lateness_max;
	if (load.packets >= PERCENTILE_PACKETS)
		of[GN_MEASURE_SHAPER_LATENESS_P99] =
			(struct gn_measure){ .value = (double)load.lateness_p99, .detail = w->shaper_rate };
}

/* Processes are expensive to start, above all in the guest kernel. For this much of a run, programs may wait
 * for a CPU and the guest's CPU may be saturated without affecting the verdict. */
#define BURST (1500 * GN_MSEC)
/* Each command of the schedule adds this much for the guest's CPU. A schedule of short commands keeps that
 * CPU busy all the time, because each command starts when the previous one ends. */
#define COMMAND_BURST (500 * GN_MSEC)

static const char guest_remedy[] = "use fewer or lighter nodes, or the host's kernel (--kernel host)";
static const char host_remedy[] = "use fewer or lighter programs, or give the run more CPUs";
static const char load_remedy[] = "repeat the run when the machine has less other load";
static const char affinity_remedy[] = "widen the run's CPU affinity mask or cpuset";
static const char quota_remedy[] = "raise the CPU quota of the container or service";

/* Many gossip processes spend most of their CPU time on context switches. */
void gn_fidelity_advise(const struct gn_topology *t, struct gn_measures *measures)
{
	static const enum gn_measure_id overloads[] = { GN_MEASURE_CPU_SATURATED, GN_MEASURE_GUEST_SATURATED,
							GN_MEASURE_CPU_WAIT, GN_MEASURE_TIMER_LATENESS_P99,
							GN_MEASURE_TIMER_LATENESS_NODE };
	enum { MANY = 100 };

	if (t->gossip.n_members < MANY || t->gossip.by_programs || t->gossip.shares_processes)
		return;
	for (size_t i = 0; i < GN_ARRAY_LEN(overloads); i++)
		measures->of[overloads[i]].remedy = "set gossip.processes to shared";
}

void gn_fidelity_begin(struct gn_fidelity_monitor *w, const struct gn_nodes *nodes, bool in_guest)
{
	const struct gn_topology *t = nodes->topology;
	const enum gn_cpu_scope on_host = gn_has_programs(t) || gn_all_commands(t) || t->n_clients
						  ? GN_CPU_DESCENDANTS
						  : GN_CPU_CHILDREN;

	w->in_guest = in_guest;
	w->drops = gn_kernel_drops();
	if (w->computes_instantly)
		return;
	gn_program_waits_begin(&w->programs, nodes);
	gn_cpu_load_begin(&w->kernel, in_guest ? GN_CPU_NO_PROCESSES : on_host);
}

void gn_fidelity_done(struct gn_fidelity_monitor *w)
{
	gn_program_waits_done(&w->programs);
}

void gn_fidelity_limited(struct gn_fidelity_monitor *w, uint32_t node, gn_dur time)
{
	w->limited += time;
	for (uint32_t i = 0; time && i < w->programs.n; i++)
		w->programs.of[i].is_excluded |= w->programs.of[i].node == node;
}

void gn_fidelity_poll(struct gn_fidelity_monitor *w)
{
	if (w->computes_instantly)
		return;
	gn_cpu_load_poll(&w->kernel);
	gn_program_waits_poll(&w->programs, w->in_guest);
}

static double fraction(gn_dur part, double whole)
{
	return whole > 0 ? (double)part / whole : NAN;
}

/* Split the CPU time between this run and other programs. */
static void measure_cpu_use(struct gn_fidelity_monitor *w, const struct gn_cpu_stats *m,
			    struct gn_measures *f)
{
	const double capacity = (double)(m->idle + m->busy + m->steal);
	const double own = fraction(m->own_cpu, capacity);
	const double others = fraction(m->busy > m->own_cpu ? m->busy - m->own_cpu : 0, capacity);
	/* The kernel discards the CPU time of a killed node, which would then count as other load. */
	const bool is_known = !isnan(others) && (w->in_guest || !w->programs.node_went_down);
	int n = 0;

	if (m->cpus < m->machine_cpus) {
		n = snprintf(w->cpu_use, sizeof(w->cpu_use), "the run may use only %u of the %u CPUs",
			     m->cpus, m->machine_cpus);
		f->of[GN_MEASURE_CPU_SATURATED].remedy = affinity_remedy;
	}
	if (is_known) {
		f->of[GN_MEASURE_CPU_OWN].value = own;
		f->of[GN_MEASURE_CPU_OTHERS].value = others;
		if (others > own && !w->in_guest)
			f->of[GN_MEASURE_PROGRAM_WAIT].remedy = load_remedy;
		snprintf(w->cpu_use + n, sizeof(w->cpu_use) - (size_t)n,
			 "%sother programs used %.0f %% of the CPU time, this run %.0f %%",
			 n ? ", where " : "", 100 * others, 100 * own);
	}
	if (n || is_known)
		f->of[m->saturated ? GN_MEASURE_CPU_SATURATED : GN_MEASURE_CPU_WAIT].detail = w->cpu_use;
}

static void measure_cpu_load(struct gn_fidelity_monitor *w, const struct gn_cpu_stats *m,
			     struct gn_measures *f)
{
	if (m->cpus) {
		f->of[GN_MEASURE_CPU_SATURATED].value = fraction(m->saturated, (double)m->elapsed);
		f->of[GN_MEASURE_CPU_STEAL].value =
			fraction(m->steal, (double)(m->idle + m->busy + m->steal));
		f->of[GN_MEASURE_CPU_THROTTLED] = (struct gn_measure){
			.value = fraction(GN_MIN(m->throttled, m->elapsed), (double)m->elapsed),
			.remedy = quota_remedy,
		};
	}
	/* The processes of the guest kernel run one at a time, so all of them wait when one does.
	 * Throttling inside the guest does not appear as waiting on the host. */
	if (m->has_own)
		f->of[GN_MEASURE_CPU_WAIT].value =
			w->in_guest ? fraction(m->own_wait, (double)m->elapsed)
				    : fraction(m->own_wait - GN_MIN(m->own_wait, w->limited),
					       (double)m->elapsed * m->processes);
	if (m->cpus && m->has_own)
		measure_cpu_use(w, m, f);
	if (m->has_pressure)
		f->of[GN_MEASURE_CPU_PRESSURE].value = fraction(m->pressure, (double)m->elapsed);
}

/* Return the measure for a @time of overload in a run that lasted @elapsed, of which @allowed is free. */
static struct gn_measure overload(const struct gn_fidelity_monitor *w, gn_dur time, gn_dur allowed,
				  gn_dur elapsed)
{
	return (struct gn_measure){
		.value = fraction(GN_MIN(time, elapsed), (double)elapsed),
		.allowance = (double)allowed / (double)GN_MAX(elapsed, allowed),
		.remedy = w->in_guest ? guest_remedy : host_remedy,
	};
}

static void measure_program_wait(struct gn_fidelity_monitor *w, gn_dur elapsed, struct gn_measure *ret)
{
	const struct gn_program_wait *worst = gn_program_waits_end(&w->programs);

	if (!worst)
		return;
	snprintf(w->waiting, sizeof(w->waiting), "%s%s", w->programs.nodes->topology->nodes[worst->node].name,
		 w->in_guest ? ", on the guest kernel's only CPU" : "");
	*ret = overload(w, worst->total, BURST, elapsed);
	ret->detail = w->waiting;
}

static void measure_cpus(struct gn_fidelity_monitor *w, const struct gn_cpu_stats *machine,
			 struct gn_measures *ret)
{
	const struct gn_cpu_stats kernel = gn_cpu_load_end(&w->kernel);
	const uint32_t commands = w->programs.nodes->topology->n_commands;

	measure_program_wait(w, kernel.elapsed, &ret->of[GN_MEASURE_PROGRAM_WAIT]);
	measure_cpu_load(w, machine ? machine : &kernel, ret);
	/* The guest is idle only while it sleeps, so the host's work for its system calls counts as load. */
	if (w->in_guest && kernel.cpus)
		ret->of[GN_MEASURE_GUEST_SATURATED] =
			overload(w, kernel.saturated, BURST + commands * COMMAND_BURST, kernel.elapsed);
}

void gn_fidelity_end(struct gn_fidelity_monitor *w, const struct gn_cpu_stats *machine,
		     struct gn_measures *ret)
{
	const struct gn_kernel_drops drops = gn_kernel_drops();

	if (!w->computes_instantly)
		measure_cpus(w, machine, ret);
	ret->of[GN_MEASURE_SOFTNET_DROPS].value = (double)(drops.softnet - w->drops.softnet);
	ret->of[GN_MEASURE_NEIGHBOUR_OVERFLOWS].value = (double)(drops.neighbours - w->drops.neighbours);
}

void gn_fidelity_write(const struct gn_measures *measures, struct gn_store *store,
		       struct gn_fidelity_verdict *ret)
{
	gn_fidelity_judge(measures, ret);
	for (int i = 0; i < GN_N_MEASURES; i++) {
		const struct gn_judged *j = &ret->of[i];
		const struct gn_store_fidelity row = {
			.what = j->what,
			.unit = j->unit,
			.verdict = isnan(j->value) ? NULL : gn_grade_name(j->grade),
			.detail = j->detail,
			.value = j->value,
			.suspect = j->suspect,
			.invalid = j->invalid,
		};

		gn_store_fidelity(store, &row);
	}
	gn_store_meta(store, "verdict", gn_grade_name(ret->grade));
	if (*ret->reason)
		gn_store_meta(store, "verdict_reason", ret->reason);
}
