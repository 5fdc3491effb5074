/* SPDX-License-Identifier: MIT */
#include "live/fidelity/program_wait.h"

#define INTERVAL (250 * GN_MSEC) /* shortest time between two samples of a program */
#define CREDIT	 (100 * GN_MSEC) /* longest idle time that one poll may make up for */
enum { PAUSE_FACTOR = 100 };	 /* a sample is followed by a pause that is this many times as long */

/* A sample of one program, while it is being taken. */
struct sample {
	struct gn_program_waits *all;
	const struct gn_program_wait *previous;
	pid_t supervisor;
	gn_dur interval; /* time since the previous sample */
	gn_dur wait;	 /* sum over all threads during @interval */
	struct gn_thread *threads;
	size_t n, cap;
};

static int compare_threads(const void *a, const void *b)
{
	const struct gn_thread *x = a, *y = b;

	return (x->tid > y->tid) - (x->tid < y->tid);
}

/*
 * Estimate the waiting time for which a thread stands that is seen for the first time. Short-lived threads,
 * such as the commands of a shell script, mostly start and exit between two samples. Those that a sample
 * does find represent the others, so their waiting time is scaled to the sampling interval.
 */
static gn_dur first_wait(const struct gn_thread *t, gn_dur interval)
{
	const gn_dur span = GN_MIN(interval, 2 * INTERVAL), age = span ? gn_thread_age(t) : 0;

	return age && age < span ? (gn_dur)((double)t->wait * (double)span / (double)age) : t->wait;
}

static void add_thread(void *context, const struct gn_thread *t)
{
	struct sample *s = context;
	const struct gn_program_wait *p = s->previous;

	s->all->is_known = true;
	if (t->pid == s->supervisor)
		return;
	const struct gn_thread *old =
		p->n_threads ? bsearch(t, p->threads, p->n_threads, sizeof(*t), compare_threads) : NULL;

	/* If the time has decreased, a new thread has reused the ID. */
	s->wait += old && old->wait <= t->wait ? t->wait - old->wait : first_wait(t, s->interval);
	*GN_APPEND(s->threads, s->n, s->cap) = *t;
}

static void sample(struct gn_program_waits *w, struct gn_program_wait *p)
{
	const gn_time now = gn_now();
	const struct gn_node_process *process = gn_nodes_program(w->nodes, p->node);
	struct sample s = { .all = w,
			    .previous = p,
			    .supervisor = process->pid,
			    .interval = p->sampled ? now - p->sampled : 0 };

	if (s.supervisor)
		gn_threads_visit(s.supervisor, GN_ALL_GENERATIONS, add_thread, &s);
	if (s.n)
		qsort(s.threads, s.n, sizeof(*s.threads), compare_threads);
	w->node_went_down |= process->ending || (p->supervisor && s.supervisor != p->supervisor);
	p->supervisor = s.supervisor;
	free(p->threads);
	p->threads = s.threads;
	p->n_threads = s.n;
	p->sampled = now;
	/* Threads can wait at the same time. The cap keeps a burst of many threads as short as it was. */
	p->total += GN_MIN(s.wait, s.interval);
}

void gn_program_waits_begin(struct gn_program_waits *w, const struct gn_nodes *nodes)
{
	const struct gn_topology *t = nodes->topology;
	size_t cap = 0;

	gn_program_waits_done(w);
	w->nodes = nodes;
	for (uint32_t node = 0; node < t->n_nodes; node++) {
		if (!t->nodes[node].program || !gn_is_local(t, node))
			continue;
		struct gn_program_wait *p = GN_APPEND(w->of, w->n, cap);

		p->node = node;
		sample(w, p);
	}
}

/*
 * Return the clock that measures the cost of a sample. Elapsed time would include the sampler's own wait for
 * a CPU, and so suspend sampling during an overload. But the guest counts CPU time only in coarse ticks.
 */
static gn_dur cost_clock(bool in_guest)
{
	return in_guest ? gn_now() : gn_own_thread_cpu();
}

void gn_program_waits_poll(struct gn_program_waits *w, bool in_guest)
{
	const gn_time now = gn_now();

	w->not_before = GN_MAX(w->not_before, now - CREDIT);
	while (w->n && w->not_before <= now && w->of[w->next].sampled + INTERVAL <= now) {
		const gn_dur before = cost_clock(in_guest);

		sample(w, &w->of[w->next]);
		w->not_before += PAUSE_FACTOR * (cost_clock(in_guest) - before);
		w->next = (w->next + 1) % w->n;
	}
}

const struct gn_program_wait *gn_program_waits_end(struct gn_program_waits *w)
{
	const struct gn_program_wait *worst = NULL;

	for (uint32_t i = 0; i < w->n; i++) {
		struct gn_program_wait *p = &w->of[i];

		if (p->is_excluded)
			continue;
		sample(w, p);
		if (!worst || p->total > worst->total)
			worst = p;
	}
	return w->is_known ? worst : NULL;
}

void gn_program_waits_done(struct gn_program_waits *w)
{
	for (uint32_t i = 0; i < w->n; i++)
		free(w->of[i].threads);
	free(w->of);
	*w = (struct gn_program_waits){ 0 };
}
