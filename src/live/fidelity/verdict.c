/* SPDX-License-Identifier: MIT */
#include "live/fidelity/verdict.h"

#include <math.h>
#include <string.h>

#include "report/format.h"

/* The unit of a threshold: the measure's own unit, gossip periods, or a fraction of the packets. */
enum scale { ABSOLUTE, PERIODS, PACKETS };

#define NEVER INFINITY

/*
 * A measure above its thresholds makes the run suspect or invalid. Causes are listed before effects,
 * because the reason names them in this order. The values in the comments were observed with two CPUs, 20
 * to 50 nodes and a period of 200 ms, on an idle machine and beside two busy loops
 * (tests/bench/fidelity.sh).
 */
static const struct check {
	const char *what, *unit;
	enum scale scale;
	double suspect, invalid;
	const char *message; /* %s is the value */
} checks[GN_N_MEASURES] = {
	/* Idle 0, busy 1. The threshold tolerates a background job that runs for a second. */
	[GN_MEASURE_CPU_SATURATED] = { "cpu_saturated", "share", ABSOLUTE, 0.1, NEVER,
				       "the machine had no idle CPU for %s of the run" },
	/* A quota stops all of the run's processes for up to 100 ms at a time. */
	[GN_MEASURE_CPU_THROTTLED] = { "cpu_throttled", "share", ABSOLUTE, 0.1, NEVER,
				       "a cgroup's CPU quota throttled the run for %s of the time" },
	[GN_MEASURE_GUEST_SATURATED] = { "guest_saturated", "share", ABSOLUTE, 0.1, NEVER,
					 "the guest kernel's only CPU was saturated for %s of the run" },
	/* In the guest: idle 0.01 to 0.05, busy 0.2 to 0.6. On the host kernel: idle 0.0001, busy 0.01, so
	 * other measures detect overload there. */
	[GN_MEASURE_CPU_WAIT] = { "cpu_wait", "share", ABSOLUTE, 0.1, NEVER,
				  "the run's processes waited for a CPU for %s of the time" },
	[GN_MEASURE_CPU_OWN] = { "cpu_own", "share", ABSOLUTE, NEVER, NEVER, "" },
	[GN_MEASURE_CPU_OTHERS] = { "cpu_others", "share", ABSOLUTE, NEVER, NEVER, "" },
	/* A hypervisor steals CPU time for milliseconds at a time. */
	[GN_MEASURE_CPU_STEAL] = { "cpu_steal", "share", ABSOLUTE, 0.05, NEVER,
				   "the hypervisor took away %s of the CPU time" },
	/* This covers the whole machine, so it says little about the run if there are many CPUs. */
	[GN_MEASURE_CPU_PRESSURE] = { "cpu_pressure", "share", ABSOLUTE, NEVER, NEVER, "" },
	/* The schedule requested the limit. */
	[GN_MEASURE_CPU_LIMIT] = { "cpu_limit", "share", ABSOLUTE, NEVER, NEVER, "" },
	/* A saturated shaper limits the throughput of TCP even if no packet is very late. */
	[GN_MEASURE_SHAPER_SATURATED] = { "shaper_saturated", "share", ABSOLUTE, 0.1, NEVER,
					  "the link shaper was saturated for %s of the run" },
	[GN_MEASURE_SHAPER_PEAK_RATE] = { "shaper_peak_rate", "", ABSOLUTE, NEVER, NEVER, "" },
	/* Each time of a distributed run may be wrong by this much. The thresholds are those of
	   delay_error_p99. */
	[GN_MEASURE_CLOCK_ERROR] = { "clock_error", "ns", ABSOLUTE, 5.0 * GN_MSEC, 50.0 * GN_MSEC,
				     "a machine's clock was known only to within %s" },
	/* A LAN takes about 0.1 ms, which is as much as a local run adds to a link without delay. */
	[GN_MEASURE_TUNNEL_EXCESS] = { "tunnel_excess", "ns", ABSOLUTE, 0.3 * GN_MSEC, 10.0 * GN_MSEC,
				       "the real network added %s to the delay of a link" },
	[GN_MEASURE_TUNNEL_LOST] = { "tunnel_lost", "share", ABSOLUTE, 0, 0.01,
				     "the real network lost %s of the frames between the machines" },
	/* This covers all namespaces, so it may include unrelated traffic. */
	[GN_MEASURE_SOFTNET_DROPS] = { "softnet_drops", "", ABSOLUTE, 0, NEVER,
				       "%s packets were dropped because a CPU's input queue was full" },
	[GN_MEASURE_NEIGHBOUR_OVERFLOWS] = { "neighbour_overflows", "", ABSOLUTE, 0, NEVER,
					     "the kernel's neighbor table overflowed %s times" },
	/* The emulator itself must not lose anything. */
	[GN_MEASURE_RECORDS_LOST] = { "records_lost", "", ABSOLUTE, NEVER, 0,
				      "%s log records of the nodes were lost or invalid" },
	[GN_MEASURE_SOCKET_DROPS] = { "socket_drops", "", ABSOLUTE, NEVER, 0,
				      "%s datagrams were dropped by a node's socket "
				      "rather than by the network" },
	[GN_MEASURE_SEND_ERRORS] = { "send_errors", "", ABSOLUTE, NEVER, 0,
				     "%s datagrams could not be sent because the "
				     "node's kernel refused them or the node had too many TCP connections" },
	[GN_MEASURE_SHAPER_MISSED] = { "shaper_missed", "", ABSOLUTE, NEVER, 0,
				       "%s packets were lost because the link shaper could not read them" },
	/* The thresholds of delay_error_p99, which covers only gossip datagrams. */
	[GN_MEASURE_SHAPER_LATENESS_P99] = { "shaper_lateness_p99", "ns", ABSOLUTE, 5.0 * GN_MSEC,
					     50.0 * GN_MSEC,
					     "the link shaper sent packets late by %s (99th percentile)" },
	/* A hypervisor can stall a CPU for tens of milliseconds. Longer stalls trigger TCP's timeouts. */
	[GN_MEASURE_SHAPER_LATENESS_MAX] = { "shaper_lateness_max", "ns", ABSOLUTE, 200.0 * GN_MSEC,
					     1.0 * GN_SEC, "the link shaper sent a packet late by %s" },
	/* A program that waits for half of the time measures the CPU rather than the network. */
	[GN_MEASURE_PROGRAM_WAIT] = { "program_wait", "share", ABSOLUTE, 0.1, 0.5,
				      "a node's program waited for a CPU for %s of the run" },
	[GN_MEASURE_CLIENT_UNSENT] = { "client_unsent", "", ABSOLUTE, NEVER, 0,
				       "the clients were unable to send %s requests" },
	/* A client's lateness adds to the latency that it records. */
	[GN_MEASURE_CLIENT_LATENESS_P99] = { "client_lateness_p99", "ns", ABSOLUTE, 5.0 * GN_MSEC,
					     50.0 * GN_MSEC,
					     "a client sent its requests late by %s (99th percentile)" },
	/* A stall of the client looks like an outage. The allowance covers those too short to be one. */
	[GN_MEASURE_CLIENT_LATENESS_MAX] = { "client_lateness_max", "ns", ABSOLUTE, 25.0 * GN_MSEC,
					     1.0 * GN_SEC, "a client itself stalled for %s" },
	/* The same without an allowance, which judge/gaps.c subtracts from outages. */
	[GN_MEASURE_CLIENT_LATENESS_ANY] = { "client_lateness_any", "ns", ABSOLUTE, NEVER, NEVER, "" },
	/* Idle 0.003 to 0.02 periods, busy 0.1 and more. Beyond half a period, gossip rounds lose their
	 * meaning. */
	[GN_MEASURE_TIMER_LATENESS_P99] = { "timer_lateness_p99", "ns", PERIODS, 0.05, 0.5,
					    "the machine was too slow: timers were late "
					    "by %s (99th percentile)" },
	/* A single late node hardly affects the overall percentile. */
	[GN_MEASURE_TIMER_LATENESS_NODE] = { "timer_lateness_node", "ns", PERIODS, 0.05, 0.5,
					     "one node's timers were late by %s (median)" },
	/* Among thousands of timers, the maximum is arbitrary. */
	[GN_MEASURE_TIMER_LATENESS_MAX] = { "timer_lateness_max", "ns", ABSOLUTE, NEVER, NEVER, "" },
	/* Observed: 0.1 to 3 ms, even on busy machines, because the main process has the highest priority. */
	[GN_MEASURE_ACTION_LATENESS] = { "action_lateness", "ns", ABSOLUTE, 20.0 * GN_MSEC, 200.0 * GN_MSEC,
					 "a scheduled action was late by %s" },
	/* A process was stopped from outside, or the machine stalled. Idle up to 0.05 periods; brief
	 * stalls have an allowance. */
	[GN_MEASURE_STALLED] = { "stalled", "ns", PERIODS, 0.5, 2,
				 "a node stalled for %s without a scheduled pause" },
	[GN_MEASURE_NODES_LOST] = { "nodes_lost", "", ABSOLUTE, NEVER, 0,
				    "node processes that died or stopped responding: %s" },
	[GN_MEASURE_DELAY_SAMPLES] = { "delay_samples", "", ABSOLUTE, NEVER, NEVER, "" },
	/* Idle 0.02 to 0.2 ms: the kernel's queues at both ends, and a context switch in the guest. */
	[GN_MEASURE_DELAY_ERROR_MEDIAN] = { "delay_error_median", "ns", ABSOLUTE, 1.0 * GN_MSEC,
					    10.0 * GN_MSEC,
					    "the median datagram delay differed from the "
					    "configured delay by %s" },
	[GN_MEASURE_DELAY_ERROR_P99] = { "delay_error_p99", "ns", ABSOLUTE, 5.0 * GN_MSEC, 50.0 * GN_MSEC,
					 "the 99th percentile of the datagram delay "
					 "exceeded the configured delay by %s" },
	/* A datagram that arrives too early was not delayed at all. */
	[GN_MEASURE_DELAY_EARLY] = { "delay_early", "share", ABSOLUTE, 0.01, 0.1,
				     "%s of the datagrams arrived before the minimum delay of their links" },
	[GN_MEASURE_LOSS] = { "loss", "share", ABSOLUTE, NEVER, NEVER, "" },
	[GN_MEASURE_LOSS_CONFIGURED] = { "loss_configured", "share", ABSOLUTE, NEVER, NEVER, "" },
	/* The allowance covers all random variation. */
	[GN_MEASURE_LOSS_DEVIATION] = { "loss_deviation", "", PACKETS, 0, 0.01,
					"the packet loss on the links differed from the "
					"configured loss by %s packets" },
	/* Idle 0: every datagram either arrives or is dropped by a link. */
	[GN_MEASURE_LOST_ELSEWHERE] = { "lost_elsewhere", "share", ABSOLUTE, 0.001, 0.01,
					"%s of the datagrams were lost outside the links" },
	[GN_MEASURE_QDISC_BACKLOG] = { "qdisc_backlog", "", ABSOLUTE, NEVER, NEVER, "" },
	[GN_MEASURE_QDISC_OVERLIMITS] = { "qdisc_overlimits", "", ABSOLUTE, NEVER, NEVER, "" },
	[GN_MEASURE_QDISC_REQUEUES] = { "qdisc_requeues", "", ABSOLUTE, NEVER, NEVER, "" },
};

void gn_measures_init(struct gn_measures *f, gn_dur period)
{
	*f = (struct gn_measures){ .period = period };
	for (int i = 0; i < GN_N_MEASURES; i++)
		f->of[i].value = NAN;
}

bool gn_measure_keep_worst(struct gn_measure *m, double value, double allowance, const char *detail)
{
	if (value - allowance <= m->value - m->allowance) /* false for NAN */
		return false;
	*m = (struct gn_measure){ .value = value, .allowance = allowance, .detail = detail };
	return true;
}

const char *gn_measure_name(enum gn_measure_id id)
{
	return checks[id].what;
}

const char *gn_grade_name(enum gn_grade grade)
{
	static const char *const names[] = {
		[GN_VALID] = "valid", [GN_SUSPECT] = "suspect", [GN_INVALID] = "invalid"
	};

	return names[grade];
}

/* Comparisons with NAN are false, so an unknown measure counts as valid. */
static enum gn_grade grade_of(const struct gn_judged *j)
{
	if (j->value > j->invalid)
		return GN_INVALID;
	return j->value > j->suspect ? GN_SUSPECT : GN_VALID;
}

static void format(char text[GN_NUMBER_MAX], double value, const char *unit)
{
	if (!strcmp(unit, "ns"))
		gn_duration(text, (int64_t)value);
	else if (!strcmp(unit, "share"))
		snprintf(text, GN_NUMBER_MAX, "%.3g %%", 100 * value);
	else
		snprintf(text, GN_NUMBER_MAX, "%.0f", value);
}

/* Append to a string, truncating if necessary. */
static void append(char *text, size_t size, const char *part)
{
	const size_t used = strlen(text);

	snprintf(text + used, size - used, "%s", part);
}

/* Append the reason why a measure is suspect or invalid. */
static void explain(char *text, size_t size, const struct check *c, const struct gn_judged *j)
{
	const double limit = j->grade == GN_INVALID ? j->invalid : j->suspect;
	char value[GN_NUMBER_MAX], allowed[GN_NUMBER_MAX], part[256];

	format(value, j->value, c->unit);
	format(allowed, limit, c->unit);
	if (*text)
		append(text, size, "; ");
	snprintf(part, sizeof(part), c->message, value);
	append(text, size, part);
	if (j->detail) {
		snprintf(part, sizeof(part), " (%s)", j->detail);
		append(text, size, part);
	}
	if (limit > 0) {
		snprintf(part, sizeof(part), ", above the limit of %s", allowed);
		append(text, size, part);
	}
}

void gn_fidelity_judge(const struct gn_measures *measures, struct gn_fidelity_verdict *ret)
{
	*ret = (struct gn_fidelity_verdict){ .grade = GN_VALID };
	for (int i = 0; i < GN_N_MEASURES; i++) {
		const struct gn_measure *f = &measures->of[i];
		const struct check *c = &checks[i];
		const double unit = c->scale == PERIODS	  ? (double)measures->period
				    : c->scale == PACKETS ? measures->packets
							  : 1;
		struct gn_judged *j = &ret->of[i];

		*j = (struct gn_judged){
			.what = c->what,
			.unit = c->unit,
			.detail = f->detail,
			.value = f->value,
			.suspect = c->suspect * unit + f->allowance,
			.invalid = c->invalid * unit + f->allowance,
		};
		j->grade = grade_of(j);
		ret->grade = GN_MAX(ret->grade, j->grade);
		if (j->grade == GN_VALID)
			continue;
		explain(ret->reason, sizeof(ret->reason), c, j);
		if (f->remedy && !strstr(ret->reason, f->remedy)) {
			append(ret->reason, sizeof(ret->reason), ", so ");
			append(ret->reason, sizeof(ret->reason), f->remedy);
		}
	}
}

/* A crash is the program's own doing, and lost records and unsent requests only hide what happened. */
bool gn_verdict_has_disturbed_programs(const struct gn_fidelity_verdict *verdict)
{
	for (enum gn_measure_id i = 0; i < GN_N_MEASURES; i++)
		if (verdict->of[i].grade == GN_INVALID && i != GN_MEASURE_NODES_LOST &&
		    i != GN_MEASURE_RECORDS_LOST && i != GN_MEASURE_CLIENT_UNSENT)
			return true;
	return false;
}
