/* SPDX-License-Identifier: MIT */
#include "live/faults/programs.h"

#include <fcntl.h>
#include <fnmatch.h>
#include <limits.h>
#include <signal.h>
#include <string.h>

#include "live/faults/files.h"
#include "live/faults/injector.h"
#include "live/node/program/process.h"
#include "util/proc.h"

#define CRASH_TIMEOUT (10 * GN_SEC) /* how long `until: done` waits for an expected crash */

/* The latest action that expected a node to crash, or the first whose expectation was not met. */
struct gn_expected_crash {
	enum gn_action_what what;
	gn_time at;
	bool missed;
};

/* Return the memory shared with the supervisor of @node, or NULL if the node has no program. */
static struct gn_slice *slice_of(const struct gn_live_faults *c, uint32_t node)
{
	const struct gn_topology *t = c->o.topology;

	return t->nodes[node].program ? gn_shared_slice(&c->o.nodes->shared, gn_runner_of(t, node)) : NULL;
}

static struct gn_orders *orders_of(const struct gn_live_faults *c, uint32_t node)
{
	struct gn_slice *slice = slice_of(c, node);

	return slice ? &slice->orders : NULL;
}

static bool has_supervisor(const struct gn_live_faults *c, uint32_t node)
{
	const struct gn_node_process *p = gn_nodes_program(c->o.nodes, node);

	return p->pid && !p->ending;
}

/* ---- signals ---- */

enum { WORDS_MAX = 32 << 10 }; /* bytes of a command line that are compared */

/* The second word may be the script of an interpreter. The text after `sh -c` names other processes. */
static bool matches(pid_t pid, const char *pattern)
{
	char name[32], words[WORDS_MAX + 1] = "";
	const char *second =
		words + strlen(gn_proc_read(words, WORDS_MAX, AT_FDCWD, "/proc/%d/cmdline", (int)pid)) + 1;
	size_t n = WORDS_MAX;

	if (!*words || !strcmp(words, program_invocation_name)) /* a zombie, or a helper of the supervisor */
		return false;
	*strchrnul(gn_proc_read(name, sizeof(name), AT_FDCWD, "/proc/%d/comm", (int)pid), '\n') = '\0';
	if (!fnmatch(pattern, name, 0) || !fnmatch(pattern, basename(words), 0) ||
	    (*second != '-' && !fnmatch(pattern, basename(second), 0)))
		return true;
	if (gn_ends_with(words, "sh") && !strcmp(second, "-c"))
		return false;
	while (n && (!words[n] || words[n] == ' '))
		words[n--] = '\0';
	while (n--)
		words[n] = words[n] ?: ' ';
	return !fnmatch(pattern, words, 0);
}

/* All receivers are found first, so that the successor of a killed process is not among them. */
static int signal_matching(pid_t supervisor, int signal, const char *pattern)
{
	GN_CLEANUP(gn_free_p) pid_t *found = NULL;
	size_t n = 0, cap = 0;
	int sent = 0;

	GN_EACH_PID (it, "/proc")
		if (gn_proc_descends_from(it.pid, supervisor) && matches(it.pid, pattern))
			*GN_APPEND(found, n, cap) = it.pid;
	for (size_t i = 0; i < n; i++)
		sent += kill(found[i], signal) == 0;
	return sent;
}

int gn_faults_signal(struct gn_live_faults *c, uint32_t node, int signal, const char *pattern)
{
	const struct gn_node_process *p = gn_nodes_program(c->o.nodes, node);

	if (pattern) /* a program that is draining, or has left a daemon behind, still has processes */
		return p->pid ? signal_matching(p->pid, signal, pattern) : -ESRCH;
	if (!has_supervisor(c, node) || p->type->is_done(p->common, node))
		return -ESRCH;
	return sigqueue(p->pid, GN_SIGNAL_FORWARD, (union sigval){ .sival_int = signal }) < 0 ? -ESRCH : 1;
}

/* ---- starts and crashes ---- */

int gn_faults_progress(const struct gn_live_faults *c, uint32_t node)
{
	const uint64_t word = atomic_load(&slice_of(c, node)->counters.progress);

	return word >> 32 == gn_nodes_program(c->o.nodes, node)->generation ? (int)(word & INT_MAX) : -EAGAIN;
}

void gn_faults_prepare_start(struct gn_live_faults *c, const struct gn_action *a, uint32_t node)
{
	struct gn_slice *slice = slice_of(c, node);

	if (!slice)
		return;
	if (a->wipes) {
		gn_faults_examine_spared(c, a, node, GN_GAP_UNWIPED_FILE);
		atomic_store(&slice->orders.wipe, 1);
		gn_faults_keep_files(c, node);
	}
	/* The new supervisor needs time to start, and the program must not count as finished meanwhile. */
	atomic_store(&slice->counters.done, 0);
}

static void allocate_crashes(struct gn_live_faults *c)
{
	if (!c->crashes)
		c->crashes = gn_alloc(c->o.topology->n_nodes, sizeof(*c->crashes));
}

void gn_faults_expect_crash(struct gn_live_faults *c, const struct gn_action *a, uint32_t node)
{
	struct gn_orders *orders = orders_of(c, node);

	if (!a->expects_crash || !orders)
		return;
	allocate_crashes(c);
	if (!c->crashes[node].missed)
		c->crashes[node] = (struct gn_expected_crash){ .what = a->what, .at = a->at };
	atomic_store(&orders->expect_crash, 1);
}

void gn_faults_end_expectation(struct gn_live_faults *c, uint32_t node)
{
	struct gn_orders *orders = orders_of(c, node);

	if (c->crashes && orders && atomic_exchange(&orders->expect_crash, 0))
		c->crashes[node].missed = true;
}

struct gn_program_duties gn_faults_duties(const struct gn_live_faults *c, uint32_t node)
{
	struct gn_orders *orders = gn_is_local(c->o.topology, node) ? orders_of(c, node) : NULL;

	return (struct gn_program_duties){ .wipe = orders && atomic_load(&orders->wipe),
					   .crash = orders && atomic_load(&orders->expect_crash),
					   .crash_since = c->crashes ? c->crashes[node].at : 0 };
}

void gn_faults_mirror_duties(struct gn_live_faults *c, uint32_t node, const struct gn_program_duties *duties)
{
	struct gn_orders *orders = orders_of(c, node);

	if (!orders)
		return;
	allocate_crashes(c);
	atomic_store(&orders->wipe, duties->wipe);
	atomic_store(&orders->expect_crash, duties->crash);
	c->crashes[node].at = duties->crash_since;
}

bool gn_faults_is_wiping(const struct gn_live_faults *c, uint32_t node)
{
	struct gn_orders *orders = orders_of(c, node);

	return orders && atomic_load(&orders->wipe) && has_supervisor(c, node);
}

bool gn_faults_is_setting_up(const struct gn_live_faults *c, uint32_t node)
{
	return gn_faults_is_wiping(c, node) ||
	       (slice_of(c, node) && has_supervisor(c, node) && gn_faults_progress(c, node) < 0 &&
		!gn_nodes_program(c->o.nodes, node)->paused);
}

bool gn_faults_await_crash(const struct gn_live_faults *c)
{
	for (uint32_t node = 0; c->crashes && node < c->o.topology->n_nodes; node++) {
		struct gn_orders *orders = orders_of(c, node);

		if (orders && atomic_load(&orders->expect_crash) && has_supervisor(c, node) &&
		    elapsed(c) < (int64_t)(c->crashes[node].at + CRASH_TIMEOUT))
			return true;
	}
	return false;
}

int gn_faults_check_crashed(struct gn_live_faults *c, uint32_t node, struct gn_err *err)
{
	if (!gn_is_local(c->o.topology, node))
		return 0;
	gn_faults_end_expectation(c, node);
	if (!c->crashes || !c->crashes[node].missed)
		return 0;
	return gn_fail(
		err, -ECHILD,
		"node %s: the program was expected to crash after the action \"%s\" at %.3f s, but did not",
		c->o.topology->nodes[node].name, gn_action_name(c->crashes[node].what),
		(double)c->crashes[node].at / GN_SEC);
}
