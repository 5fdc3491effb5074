/* SPDX-License-Identifier: MIT */
#include "live/shaper/user/process.h"

#include <malloc.h>
#include <sched.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/syscall.h>

#include "live/shaper/user/forwarding.h"
#include "util/fd_passing.h"
#include "util/priority.h"
#include "util/privileges.h"

#define SHAPER_USER	UINT32_C(0x0ffdffff) /* the last ID of the range at GN_NODE_UID */
#define CPUS_PER_WORKER 4

/* A copy of a table that the main process has at the address @original. */
struct table {
	struct table *next;
	uint64_t original;
	struct gn_distribution distribution; /* the values, seen as either kind of table */
	struct gn_trace trace;
};

struct shaper {
	const struct gn_shaper_process *p;
	struct gn_workers workers;
	struct table *tables;
};

struct request {
	struct gn_shaper_request header;
	void *data; /* a handler may take it over */
	int fd;
};

/* ---- requests ---- */

static void add_table(struct shaper *s, struct request *r)
{
	struct table *t = gn_alloc(1, sizeof(*t));

	*t = (struct table){ .next = s->tables,
			     .original = r->header.value,
			     .distribution = { "", r->data,
					       r->header.size / sizeof(*t->distribution.values) },
			     .trace = { "", r->data, r->header.size / sizeof(*t->trace.values) } };
	r->data = NULL;
	s->tables = t;
}

static const struct table *copy_of(const struct shaper *s, const void *original)
{
	const struct table *t = s->tables;

	while (t->original != (uintptr_t)original)
		t = t->next;
	return t;
}

static void change_queues(struct shaper *s, struct gn_queue_change *changes, size_t n)
{
	const gn_time now = gn_now();
	bool moved = false;

	for (struct gn_queue_change *c = changes; c < changes + n; c++) {
		struct gn_shape *shape = &c->shape;

		if (shape->distribution)
			shape->distribution = &copy_of(s, shape->distribution)->distribution;
		if (shape->slot.distribution)
			shape->slot.distribution = &copy_of(s, shape->slot.distribution)->distribution;
		if (shape->trace)
			shape->trace = &copy_of(s, shape->trace)->trace;
		moved |= gn_links_retime(&s->workers.links, c->queue, shape, now);
		gn_links_shape(&s->workers.links, c->queue, shape, c->changes);
	}
	for (uint32_t i = 0; moved && i < s->workers.n; i++)
		gn_forwarder_retime(&s->workers.each[i].forwarder, now);
	if (moved)
		gn_links_end_retiming(&s->workers.links);
}

static void shape_paths(struct shaper *s, struct gn_path_change *changes, size_t n)
{
	for (struct gn_path_change *c = changes; c < changes + n; c++)
		if (c->shape.distribution)
			c->shape.distribution = &copy_of(s, c->shape.distribution)->distribution;
	gn_user_paths_change(&s->workers.links.paths, changes, n);
}

static void set_pair_rules(struct shaper *s, struct gn_pair_rules rules)
{
	for (struct gn_pair_rule *r = rules.all; r < rules.all + rules.n; r++)
		if (r->shape.distribution)
			r->shape.distribution = &copy_of(s, r->shape.distribution)->distribution;
	gn_links_set_pair_rules(&s->workers.links, rules);
}

static void partition(struct gn_links *l, uint32_t n_classes, const uint8_t *data)
{
	l->partitioned = n_classes > 0;
	if (l->partitioned)
		gn_reach_copy_set(&l->cuts,
				  &(struct gn_reachability){ n_classes, data, data + l->t->n_nodes });
}

static void report(struct shaper *s)
{
	const struct gn_links *l = &s->workers.links;
	struct gn_shaper_report *r = s->p->report;

	r->load = gn_workers_load(&s->workers, false);
	if (s->p->tunnels)
		gn_workers_tunnel_counters(&s->workers, r->tunnels);
	r->hits.partition = l->partition_drops;
	r->hits.down = l->down_drops;
	for (int i = 0; i < GN_RULE_COUNTERS; i++) {
		r->hits.met[i] = l->rule_hits[i];
		r->hits.lost[i] = l->rule_drops[i];
	}
	for (uint32_t i = 0; i < gn_shapes_queues(l->t); i++)
		r->queues[i] = gn_links_counters(l, i);
}

static int handle(struct shaper *s, struct request *r)
{
	struct gn_links *l = &s->workers.links;
	const uint64_t value = r->header.value;
	const uint32_t size = r->header.size, *links = r->data;

	if (r->header.verb != GN_SHAPER_REPORT)
		gn_workers_admit_held(&s->workers);
	switch (r->header.verb) {
	case GN_SHAPER_SELECT:
		return gn_workers_select(&s->workers);
	case GN_SHAPER_TABLE:
		add_table(s, r);
		break;
	case GN_SHAPER_SHAPE:
		change_queues(s, r->data, size / sizeof(struct gn_queue_change));
		break;
	case GN_SHAPER_PATHS:
		shape_paths(s, r->data, size / sizeof(struct gn_path_change));
		break;
	case GN_SHAPER_DOWN:
		for (size_t i = 0; i < size / sizeof(*links); i++)
			gn_links_set_down(l, links[i], value, gn_now());
		break;
	case GN_SHAPER_PARTITION:
		partition(l, (uint32_t)value, r->data);
		break;
	case GN_SHAPER_PAIR_RULES:
		set_pair_rules(s, (struct gn_pair_rules){ gn_steal_ptr(&r->data),
							  size / sizeof(struct gn_pair_rule) });
		break;
	case GN_SHAPER_TAP:
		return gn_user_taps_add(&l->taps, (uint32_t)(value >> 32), r->fd, gn_steal_ptr(&r->data),
					(uint32_t)value);
	case GN_SHAPER_UNTAP:
		gn_user_taps_remove(&l->taps, (uint32_t)value);
		break;
	case GN_SHAPER_BEGIN:
		gn_links_set_origin(l, value);
		gn_workers_load(&s->workers, true);
		break;
	case GN_SHAPER_REPORT:
		report(s);
		break;
	}
	return 0;
}

static bool reply(const struct shaper *s, int result)
{
	return gn_send_with_fd(s->p->socket, &result, sizeof(result), -1);
}

/* MSG_WAITALL would return only part of the data if the process were suspended meanwhile. */
static bool receive_all(int socket, char *data, size_t size)
{
	for (ssize_t received; size; data += received, size -= (size_t)received) {
		received = recv(socket, data, size, 0);
		if (received <= 0)
			return false;
	}
	return true;
}

/* Answer one request. Return: false if the main process is gone, or if memory is exhausted. */
static bool serve(struct shaper *s)
{
	struct request r = { .data = NULL };

	if (!gn_receive_with_fd(s->p->socket, &r.header, sizeof(r.header), &r.fd))
		return false;
	r.data = malloc(r.header.size + 1);
	bool ok = r.data && receive_all(s->p->socket, r.data, r.header.size);

	if (ok) {
		gn_workers_pause(&s->workers);
		const int result = handle(s, &r);

		gn_workers_resume(&s->workers);
		ok = reply(s, result);
	}
	free(r.data);
	gn_close_p(&r.fd);
	return ok;
}

/* ---- starting ---- */

static uint32_t count_workers(void)
{
	const char *wanted = getenv("GOSSIPNET_SHAPER_THREADS");
	cpu_set_t cpus;
	long n = sched_getaffinity(0, sizeof(cpus), &cpus) ? 1 : CPU_COUNT(&cpus) / CPUS_PER_WORKER;

	/* Without a real-time priority, each thread gets no more CPU time than a busy thread of a node. */
	if (gn_priority_shares_session())
		n = GN_WORKERS_MAX;
	if (wanted)
		n = strtol(wanted, NULL, 10);
	return (uint32_t)GN_MIN(GN_MAX(n, 1), GN_WORKERS_MAX);
}

/* Make the process, and the threads that it creates, run as soon as a frame is due. Without the privilege for
 * a real-time priority, a short time slice lets a thread preempt others when it wakes (Linux 6.12). */
static void outrank_nodes(void)
{
	const struct sched_param realtime = { .sched_priority = GN_PRIORITY_REALTIME_HIGH };
	struct {
		uint32_t size, policy;
		uint64_t flags;
		int32_t nice;
		uint32_t priority;
		uint64_t runtime, deadline, period;
	} attributes = { .size = sizeof(attributes), .policy = SCHED_OTHER, .runtime = 100 * GN_USEC };

	prctl(PR_SET_TIMERSLACK, 1, 0, 0, 0);
	if (!sched_setscheduler(0, SCHED_RR, &realtime))
		return;
	setpriority(PRIO_PROCESS, 0, -20);
	attributes.nice = getpriority(PRIO_PROCESS, 0);
	syscall(SYS_sched_setattr, 0, &attributes, 0);
}

/* The shaper parses whatever the nodes send. Unlike a gossip process, it must be able to create threads. */
static int drop_privileges(pid_t parent, struct gn_err *err)
{
	const struct gn_confinement c = { .user = GN_NODE_USER(SHAPER_USER), .parent = parent };
	const int r = gn_clear_bounding_set(err);

	return r ? r : gn_confine_process(&c, err);
}

static int start(struct shaper *s, struct gn_err *err)
{
	prctl(PR_SET_NAME, "link shaper", 0, 0, 0);
	outrank_nodes();
	/* Keep the memory of departed frames instead of faulting it in again for the next burst. */
	mallopt(M_TRIM_THRESHOLD, 64 << 20);
	mallopt(M_TOP_PAD, 16 << 20);
	if (setns(s->p->netns, CLONE_NEWNET))
		return gn_fail(err, -errno, "cannot enter a network namespace: %m");
	close(s->p->netns);
	int r = gn_links_init(&s->workers.links, s->p->shapes, s->p->diversions, err);

	if (!r && s->p->paths && gn_user_paths_init(&s->workers.links.paths, s->p->shapes->t, s->p->paths))
		r = gn_fail(err, -ENOMEM, "out of memory for the matrix of the network");
	s->workers.tunnels = s->p->tunnels;
	s->workers.has_exact_timers = s->p->has_exact_timers;
	if (!r)
		r = gn_workers_open(&s->workers, count_workers(), err);
	if (!r)
		r = drop_privileges(s->p->parent, err);
	return r ? r : gn_workers_start(&s->workers, err);
}

void gn_shaper_process_run(const struct gn_shaper_process *p)
{
	static struct shaper s;

	s.p = p;
	const int r = start(&s, &p->report->error);

	for (bool running = reply(&s, r) && !r; running;)
		running = serve(&s);
	_exit(1);
}
