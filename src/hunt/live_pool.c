/* SPDX-License-Identifier: MIT */
#include "hunt/live_pool.h"

#include <fcntl.h>
#include <inttypes.h>
#include <poll.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/statvfs.h>

#include "live/fidelity/cpu_load.h"
#include "live/fidelity/threads.h"
#include "live/process/cgroups.h"
#include "store/tree.h"
#include "util/log.h"
#include "util/proc.h"
#include "util/spawn.h"
#include "util/sysctl.h"

/* No trial starts while less than this fraction of the CPU time is idle. Faults cause bursts of load. */
#define IDLE_MIN 0.3
/* Beside other load, no CPU is ever idle. The demand of the trials then counts instead, which is their mean
 * number of runnable threads per CPU. Their CPU time would be low just when they starve. */
#define DEMAND_LOW  0.5
#define DEMAND_HIGH 3
/* Other trials would slow the start that a probe measures. */
#define PROBE_HEAD_START (1500 * GN_MSEC)
/* The weight of the latest sample in the moving average of the idle time. */
#define SMOOTHING 0.2
enum { FIRST_LIMIT_PER_CPU = 4, OVERLOAD_SECONDS = 5 };

struct job {
	struct gn_trial trial; /* owns .faults, and has no .keep */
	uint32_t attempt;
	bool is_search;
	uint64_t number;
	gn_time begun;
	pid_t pid;
	int socket, sightings; /* the latter is a file, because they do not fit into a message */
};

struct reply {
	int error;
	struct gn_err why;
	struct gn_trial_outcome outcome;
};

struct gn_live_pool {
	const struct gn_hunt_options *o;
	struct gn_journal *journal;
	struct gn_behaviors *known;
	char *scratch; /* holds one directory for each job */
	struct job jobs[GN_HUNT_PARALLEL_MAX];
	uint32_t n, peak;
	uint32_t limit;	    /* grows with each valid run, and shrinks by a factor after an invalid one */
	uint32_t ceiling;   /* of @limit */
	gn_time changed;    /* when @limit last changed */
	uint64_t started;   /* the number of jobs so far */
	uint64_t shrunk_at; /* the value of @started when @limit last shrank */
	struct gn_cpu_load load;
	gn_time sampled;
	gn_time counted;       /* when the runnable threads were last counted */
	double demand;	       /* moving average */
	uint32_t overloaded;   /* the demand was high in this many counts in a row */
	double idle;	       /* moving average */
	uint32_t starts;       /* the trials that may start before the next sample */
	uint64_t memory, disk; /* the bytes that were available when the pool was last empty */
};

/* ---- admission ---- */

/* Return whether the trials have taken less than half of the memory and of the disk space. */
static bool has_space(struct gn_live_pool *p)
{
	const uint64_t memory = gn_sysctl_read("/proc/meminfo", "MemAvailable:", 0) * 1024;
	struct statvfs fs;
	const uint64_t disk = statvfs(p->o->dir, &fs) ? 0 : (uint64_t)fs.f_bavail * fs.f_frsize;

	if (!p->n) {
		p->memory = memory;
		p->disk = disk;
	}
	return disk >= p->disk / 2 && memory + GN_MIN(p->memory, gn_cgroups_own_memory()) / 2 >= p->memory;
}

struct census {
	uint32_t threads, runnable;
};

static void count_runnable(void *census, const struct gn_thread *t)
{
	struct census *c = census;
	char stat[128];
	const char *name_end = strrchr(
		gn_proc_read(stat, sizeof(stat), AT_FDCWD, "/proc/%d/task/%d/stat", t->pid, t->tid), ')');

	c->runnable += t->pid != getpid() && name_end && !strncmp(name_end, ") R", 3);
	c->threads++;
}

/* Counting is costly, so it is done once a second. Return: whether that was now, and the demand is low. */
static bool sample_demand(struct gn_live_pool *p, uint32_t cpus)
{
	struct census c = { 0 };

	if (p->sampled - p->counted < GN_SEC)
		return false;
	gn_threads_visit(getpid(), GN_ALL_GENERATIONS, count_runnable, &c);
	const double demand = (double)c.runnable / GN_MAX(cpus, 1u);

	p->counted = gn_now();
	p->demand += SMOOTHING * (demand - p->demand);
	p->overloaded = p->demand > DEMAND_HIGH && demand > 1 ? p->overloaded + 1 : 0;
	return c.threads > p->n &&
	       GN_MAX(demand, p->demand) <= DEMAND_LOW; /* some kernels hide the threads */
}

static void set_limit(struct gn_live_pool *p, uint32_t limit)
{
	p->limit = GN_MIN(GN_MAX(limit, 1u), p->ceiling);
	p->changed = gn_now();
}

/* A trial needs the most CPU time while it starts, so trials start a few at a time. */
static void sample(struct gn_live_pool *p)
{
	const struct gn_cpu_stats s = gn_cpu_load_end(&p->load);
	const double idle = s.throttled ? 0 : (double)s.idle / (double)(s.idle + s.busy + s.steal + 1);

	gn_cpu_load_begin(&p->load, GN_CPU_NO_PROCESSES);
	p->sampled = gn_now();
	p->idle += SMOOTHING * (idle - p->idle);
	const double spare = GN_MIN(idle, p->idle) - IDLE_MIN;
	const bool fits_another = spare > 0 ? spare * p->n > 1 - p->idle : sample_demand(p, s.cpus);

	p->overloaded = spare > 0 ? 0 : p->overloaded;
	p->starts = !has_space(p) ? 0
		    : spare > 0	  ? 1 + (uint32_t)(spare * s.cpus / 2)
				  : p->n < p->o->cores || fits_another;
	/* Long trials that mostly wait would raise the limit too slowly by ending. */
	if (p->n == p->limit && fits_another && p->sampled - p->changed >= (p->shrunk_at ? 5 : 1) * GN_SEC)
		set_limit(p, p->limit + 1);
}

bool gn_live_pool_has_room(const struct gn_live_pool *p)
{
	if (p->n == 1 && p->jobs->trial.probe && gn_now() < p->jobs->begun + PROBE_HEAD_START)
		return false;
	return p->n < p->limit && (!p->n || p->starts || p->o->has_cores);
}

uint32_t gn_live_pool_capacity(const struct gn_live_pool *p)
{
	return GN_MIN(p->peak, p->limit);
}

static void shrink_limit(struct gn_live_pool *p)
{
	set_limit(p, gn_live_pool_capacity(p) * 2 / 3);
	p->shrunk_at = p->started;
}

void gn_live_pool_back_off(struct gn_live_pool *p)
{
	shrink_limit(p);
	p->ceiling = p->limit;
}

/* One overload spoils all runs in progress, and counts only once. */
static void adapt_limit(struct gn_live_pool *p, const struct job *j, enum gn_trial_status status)
{
	if (j->number < p->shrunk_at)
		return;
	if (status == GN_TRIAL_INVALID) {
		if (!p->shrunk_at && p->peak > 1)
			gn_log(GN_LOG_INFO, "a run was invalid, so fewer runs now execute at a time");
		shrink_limit(p);
	} else if (!p->shrunk_at || p->limit < p->o->cores || j->number % 4 == 0) {
		set_limit(p, p->limit + 1);
	}
}

/* ---- jobs ---- */

static char *directory_of(const struct gn_live_pool *p, const struct job *j)
{
	return gn_format("%s/%" PRIu64, p->scratch, j->number);
}

/* The outcome of a trial counts even without its sightings. */
static void send_sightings(const struct gn_live_pool *p, const struct job *j, const char *dir)
{
	struct gn_err why = { "out of memory" };
	json_auto_t *sightings = gn_sightings_read(dir, p->known, &why);
	GN_CLEANUP(gn_free_p) char *text = json_dumps(sightings, JSON_COMPACT);

	if (!text || dprintf(j->sightings, "%s", text) < 0)
		gn_log(GN_LOG_WARNING, "cannot observe the behavior in a run: %s", why.text);
}

static int receive_sightings(const struct gn_live_pool *p, const struct job *j, int64_t *ret,
			     struct gn_err *err)
{
	const off_t size = lseek(j->sightings, 0, SEEK_END);
	GN_CLEANUP(gn_free_p) char *text = size > 0 ? gn_alloc((size_t)size + 1, 1) : NULL;

	return text && pread(j->sightings, text, (size_t)size, 0) == size
		       ? gn_journal_add_sightings(p->journal, text, ret, err)
		       : 0;
}

static void execute_job(const struct gn_live_pool *p, const struct job *j, const char *keep)
{
	GN_CLEANUP(gn_free_p) char *dir = directory_of(p, j);
	struct gn_trial trial = j->trial;
	struct reply a = { 0 };

	trial.keep = keep ? dir : NULL;
	a.error = gn_mkdir_parents(p->scratch, &a.why);
	if (!a.error)
		a.error = gn_trial_run(p->o->subject, &trial, dir, &a.outcome, &a.why);
	if (keep && !a.error && p->o->subject->options.observes && !trial.captures &&
	    a.outcome.status == GN_TRIAL_COMPLETE)
		send_sightings(p, j, dir);
	if (keep && !a.error && gn_trial_is_notable(&trial, &a.outcome)) {
		gn_tree_remove(keep);
		if (rename(dir, keep))
			a.error = gn_fail(&a.why, -errno, "cannot create %s: %m", keep);
	}
	gn_tree_remove(dir);
	send(j->socket, &a, sizeof(a), MSG_NOSIGNAL);
}

int gn_live_pool_offer(struct gn_live_pool *p, const struct gn_trial *trial, uint32_t attempt, bool is_search,
		       struct gn_err *err)
{
	struct job *j = p->jobs;

	if (!gn_live_pool_has_room(p))
		return 0;
	for (const uint64_t key = gn_trial_key(trial, attempt); j < p->jobs + p->n; j++)
		if (gn_trial_key(&j->trial, j->attempt) == key)
			return 0;
	has_space(p);
	*j = (struct job){ *trial, attempt, is_search, .number = p->started++, .begun = gn_now() };
	GN_CLEANUP(gn_close_p) int sightings = memfd_create("sightings", MFD_CLOEXEC);

	if (sightings < 0)
		return gn_fail(err, -errno, "cannot start a hunt worker: %m");
	j->pid = gn_spawn(&(struct gn_spawn_options){ .name = "a hunt worker",
						      .death_signal = SIGKILL,
						      .new_session = true,
						      .keep = GN_FDS(0, 1, 2, sightings),
						      .ret_socket = &j->socket },
			  err);
	if (j->pid < 0)
		return j->pid;
	j->sightings = gn_steal_fd(&sightings);
	if (!j->pid) {
		execute_job(p, j, trial->keep);
		_exit(EXIT_SUCCESS);
	}
	j->trial.faults = gn_strdup(trial->faults);
	j->trial.keep = NULL;
	p->starts -= p->starts > 0;
	p->n++;
	p->peak = GN_MAX(p->peak, p->n);
	return 0;
}

static void end_job(struct gn_live_pool *p, struct job *j)
{
	GN_CLEANUP(gn_free_p) char *dir = directory_of(p, j);

	gn_kill_and_reap(j->pid);
	gn_trial_remove_files(dir);
	close(j->socket);
	close(j->sightings);
	free((char *)j->trial.faults);
	*j = p->jobs[--p->n];
}

static int collect(struct gn_live_pool *p, struct job *j, struct gn_err *err)
{
	struct reply a = { -EIO, .why = { "its worker process died" } };

	recv(j->socket, &a, sizeof(a), 0);
	int r = a.error ? gn_trial_fail(&j->trial, a.error, a.why.text, err)
			: receive_sightings(p, j, &a.outcome.notes.sightings, err);

	r = r ? r : gn_journal_add(p->journal, &j->trial, j->attempt, &a.outcome, err);
	adapt_limit(p, j, a.outcome.status);
	end_job(p, j);
	return r;
}

/* An overload would make all trials invalid, which long ones show only minutes later. End the youngest one
 * instead. It has no outcome, so the hunt offers it again. */
static void shed_load(struct gn_live_pool *p)
{
	struct job *youngest = p->jobs;

	for (struct job *j = p->jobs; j < p->jobs + p->n; j++)
		if (j->number > youngest->number)
			youngest = j;
	end_job(p, youngest);
	set_limit(p, p->n);
	p->overloaded = 0;
}

int gn_live_pool_wait(struct gn_live_pool *p, struct gn_err *err)
{
	struct pollfd sockets[GN_HUNT_PARALLEL_MAX] = { { 0 } };
	int r = 0;

	for (uint32_t i = 0; i < p->n; i++)
		sockets[i] = (struct pollfd){ .fd = p->jobs[i].socket, .events = POLLIN };
	poll(sockets, p->n, GN_STUDY_PROGRESS / GN_MSEC);
	for (uint32_t i = p->n; !r && i--;)
		if (sockets[i].revents)
			r = collect(p, &p->jobs[i], err);
	if (gn_now() - p->sampled >= GN_STUDY_PROGRESS)
		sample(p);
	if (p->overloaded >= OVERLOAD_SECONDS && p->n > p->o->cores)
		shed_load(p);
	return r;
}

void gn_live_pool_cancel(struct gn_live_pool *p)
{
	for (uint32_t i = p->n; i--;)
		if (!p->jobs[i].is_search)
			end_job(p, &p->jobs[i]);
}

void gn_live_pool_clear(struct gn_live_pool *p)
{
	for (uint32_t i = p->n; i--;)
		if (!p->jobs[i].trial.probe)
			end_job(p, &p->jobs[i]);
}

void gn_live_pool_keep_overdue(struct gn_live_pool *p)
{
	for (uint32_t i = p->n; i--;)
		if (gn_now() - p->jobs[i].begun < p->jobs[i].trial.duration)
			end_job(p, &p->jobs[i]);
}

bool gn_live_pool_is_empty(const struct gn_live_pool *p)
{
	return !p->n || (p->n == 1 && p->jobs->trial.probe);
}

struct gn_live_pool *gn_live_pool_new(const struct gn_hunt_options *o, struct gn_journal *journal,
				      struct gn_behaviors *known)
{
	struct gn_live_pool *p = gn_alloc(1, sizeof(*p));

	p->o = o;
	p->journal = journal;
	p->known = known;
	p->scratch = gn_format("%s/scratch", o->dir);
	p->ceiling = o->has_cores ? o->cores : GN_HUNT_PARALLEL_MAX;
	set_limit(p, FIRST_LIMIT_PER_CPU * o->cores);
	p->idle = IDLE_MIN;
	gn_cpu_load_begin(&p->load, GN_CPU_NO_PROCESSES);
	gn_trial_remove_files(p->scratch);
	return p;
}

void gn_live_pool_free(struct gn_live_pool *p)
{
	if (!p)
		return;
	while (p->n)
		end_job(p, p->jobs);
	gn_trial_remove_files(p->scratch);
	free(p->scratch);
	free(p);
}
