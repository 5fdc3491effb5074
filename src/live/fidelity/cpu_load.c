/* SPDX-License-Identifier: MIT */
#include "live/fidelity/cpu_load.h"

#include <inttypes.h>
#include <string.h>

#include "live/fidelity/threads.h"
#include "live/process/cgroups.h"

/* ---- CPU statistics ---- */

/* Add up the lines of /proc/stat for the CPUs in @allowed, or for all CPUs if it is NULL. */
static void add_cpus(struct gn_cpu_stats *f, FILE *file, const cpu_set_t *allowed)
{
	const uint64_t tick = GN_SEC / (uint64_t)sysconf(_SC_CLK_TCK);
	uint64_t user, nice, system, idle, iowait, irq, softirq, steal;
	unsigned cpu;
	char line[256];

	while (fgets(line, sizeof(line), file) && !strncmp(line, "cpu", 3)) {
		if (line[3] == ' ' || /* the total */
		    sscanf(line,
			   "cpu%u %" SCNu64 " %" SCNu64 " %" SCNu64 " %" SCNu64 " %" SCNu64 " %" SCNu64
			   " %" SCNu64 " %" SCNu64,
			   &cpu, &user, &nice, &system, &idle, &iowait, &irq, &softirq, &steal) != 9)
			continue;
		f->machine_cpus++;
		if (allowed && !CPU_ISSET(cpu, allowed))
			continue;
		f->cpus++;
		f->idle += (idle + iowait) * tick;
		f->busy += (user + nice + system + irq + softirq) * tick;
		f->steal += steal * tick;
	}
}

/* A container may renumber the CPUs in /proc/stat (lxcfs does). It then lists only the allowed ones. */
static void read_cpus(struct gn_cpu_stats *f, const cpu_set_t *allowed)
{
	GN_CLEANUP(gn_fclose_p) FILE *file = fopen("/proc/stat", "re");
	struct gn_cpu_stats some = *f;

	if (!file)
		return;
	add_cpus(&some, file, allowed);
	if (some.cpus == (uint32_t)CPU_COUNT(allowed)) {
		*f = some;
		return;
	}
	rewind(file);
	add_cpus(f, file, NULL);
}

/* Read pressure stall information: "some avg10=.. avg60=.. avg300=.. total=<us>". Many kernels lack it. */
static void read_pressure(struct gn_cpu_stats *f)
{
	FILE *file = fopen("/proc/pressure/cpu", "re");
	uint64_t us;

	f->has_pressure =
		file && fscanf(file, "some avg10=%*s avg60=%*s avg300=%*s total=%" SCNu64, &us) == 1;
	gn_fclose_p(&file);
	if (f->has_pressure)
		f->pressure = us * GN_USEC;
}

/* ---- the run's processes ---- */

struct tree {
	struct gn_cpu_stats *stats;
	bool all_reap; /* any process may have had children, not only this one */
};

static void add_thread(void *context, const struct gn_thread *t)
{
	const struct tree *tree = context;
	struct gn_cpu_stats *f = tree->stats;

	if (t->tid != t->pid)
		return;
	f->has_own = true;
	f->own_cpu += gn_process_cpu(t->pid);
	if (tree->all_reap || t->pid == getpid())
		f->own_cpu += gn_process_reaped_cpu(t->pid);
	f->own_wait += t->wait;
	f->processes++;
}

/* Read the counters that are needed only at the start and at the end. */
static void read_own(struct gn_cpu_stats *f, enum gn_cpu_scope scope)
{
	const bool deep = scope == GN_CPU_DESCENDANTS;

	if (scope == GN_CPU_NO_PROCESSES)
		return;
	gn_threads_visit(getpid(), deep ? GN_ALL_GENERATIONS : 1, add_thread, &(struct tree){ f, deep });
	f->throttled = gn_cgroups_own_throttled();
}

/* ---- sampling during a run ---- */

static gn_dur since(gn_dur before, gn_dur after)
{
	return after > before ? after - before : 0;
}

static struct gn_cpu_stats sample(const struct gn_cpu_load *m)
{
	struct gn_cpu_stats f = { .elapsed = gn_now() };

	read_cpus(&f, &m->allowed);
	read_pressure(&f);
	return f;
}

void gn_cpu_load_begin(struct gn_cpu_load *m, enum gn_cpu_scope scope)
{
	*m = (struct gn_cpu_load){ .scope = scope };
	if (sched_getaffinity(0, sizeof(m->allowed), &m->allowed) < 0)
		memset(&m->allowed, 0xff, sizeof(m->allowed));
	m->first = m->last = sample(m);
	read_own(&m->first, scope);
}

static void end_window(struct gn_cpu_load *m)
{
	const struct gn_cpu_stats now = sample(m);
	const gn_dur window = now.elapsed - m->last.elapsed;

	if (now.cpus && (double)since(m->last.idle, now.idle) < GN_CPU_LOAD_SATURATED * (double)window)
		m->saturated += window;
	m->last = now;
}

void gn_cpu_load_poll(struct gn_cpu_load *m)
{
	if (gn_now() - m->last.elapsed >= GN_CPU_LOAD_WINDOW)
		end_window(m);
}

struct gn_cpu_stats gn_cpu_load_end(struct gn_cpu_load *m)
{
	const struct gn_cpu_stats *a = &m->first, *b = &m->last;

	/* Ignore the incomplete last window, unless it is the only one. */
	if (m->last.elapsed == m->first.elapsed)
		end_window(m);
	m->last = sample(m);
	read_own(&m->last, m->scope);
	return (struct gn_cpu_stats){
		.elapsed = b->elapsed - a->elapsed,
		.cpus = GN_MIN(a->cpus, b->cpus),
		.machine_cpus = b->machine_cpus,
		.idle = since(a->idle, b->idle),
		.busy = since(a->busy, b->busy),
		.steal = since(a->steal, b->steal),
		.saturated = m->saturated,
		.throttled = since(a->throttled, b->throttled),
		.has_own = a->has_own && b->has_own,
		.own_cpu = since(a->own_cpu, b->own_cpu),
		.own_wait = since(a->own_wait, b->own_wait),
		.processes = b->processes,
		.has_pressure = a->has_pressure && b->has_pressure,
		.pressure = since(a->pressure, b->pressure),
	};
}
