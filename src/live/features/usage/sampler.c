/* SPDX-License-Identifier: MIT */
#include "live/features/usage/sampler.h"

#include <poll.h>
#include <sched.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/socket.h>

#include <linux/if_link.h>
#include <linux/rtnetlink.h>

#include "live/features/usage/header_ring.h"
#include "live/fidelity/threads.h"
#include "live/netlink/netlink.h"
#include "live/shaper/frame.h"
#include "topo/usage.h"
#include "util/activity.h"
#include "util/priority.h"
#include "util/privileges.h"

/* ---- totals that only grow, from counters that vanish with a process or an interface ---- */

/* The resources of a gossip process, or of the successive runs of a program. */
struct process_meter {
	pid_t pid;
	struct gn_proc_files files;
	gn_dur cpu;	 /* total so far */
	gn_dur current;	 /* the part of @cpu that the kernel still attributes to @pid */
	uint64_t memory; /* resident bytes */
};

struct byte_counts {
	uint64_t sent, received;
};

/* The time of reaped children is reported in clock ticks, so the sum for a tree may fall by this much. */
#define ROUNDING (50 * GN_MSEC)

/* Update @m from the process @pid, which is 0 while the node is down. For @reaped_cpu, see
 * gn_process_usage(). */
static void process_meter_read(struct process_meter *m, pid_t pid, const _Atomic uint64_t *reaped_cpu)
{
	struct gn_process_usage now = { 0 };

	if (pid != m->pid) {
		m->current = 0;
		gn_proc_files_close(&m->files);
	}
	m->pid = pid;
	m->memory = 0;
	if (!pid || !gn_process_usage(pid, reaped_cpu, &m->files, &now))
		return;
	/* A child that is reaped during the walk is missed once. If the time stays away, then its parent
	 * ignores SIGCHLD and the kernel has discarded it. */
	if (now.cpu + ROUNDING < m->current && gn_process_usage(pid, reaped_cpu, &m->files, &now) &&
	    !now.cpu_unknown && now.cpu + ROUNDING < m->current)
		m->current = now.cpu;
	if (!now.cpu_unknown && now.cpu > m->current) {
		m->cpu += now.cpu - m->current;
		m->current = now.cpu;
	}
	m->memory = now.resident;
}

struct dump {
	struct byte_counts *counts;
	const struct gn_far_ends *ends;
	uint32_t netns;
};

/* What a far end receives is what the node has sent. */
static int take_interface(const struct nlmsghdr *m, void *context)
{
	const struct dump *d = context;
	const struct if_stats_msg *header = mnl_nlmsg_get_payload(m);
	const struct nlattr *attr = mnl_nlmsg_get_payload_offset(m, sizeof(*header));
	const uint32_t direction = gn_far_end_direction(d->ends, d->netns, header->ifindex);
	struct rtnl_link_stats64 stats = { .rx_bytes = 0 };

	/* Only one attribute was requested, but padding may precede it. */
	for (const char *end = (const char *)m + m->nlmsg_len;
	     direction != GN_NONE && mnl_attr_ok(attr, (int)(end - (const char *)attr));
	     attr = mnl_attr_next(attr)) {
		if (mnl_attr_get_type(attr) != IFLA_STATS_LINK_64)
			continue;
		struct byte_counts *c = &d->counts[direction];

		memcpy(&stats, mnl_attr_get_payload(attr),
		       GN_MIN(sizeof(stats), (size_t)mnl_attr_get_payload_len(attr)));
		c->sent = GN_MAX(c->sent, (uint64_t)stats.rx_bytes);
		c->received = GN_MAX(c->received, (uint64_t)stats.tx_bytes);
	}
	return 0;
}

/* Update @counts, indexed by the link direction in which a node sends, from the far ends in one namespace.
 * @socket is an rtnetlink socket in ends->netns[@netns]. */
static int byte_counts_read(struct byte_counts *counts, const struct gn_far_ends *ends, uint32_t netns,
			    int socket, struct gn_err *err)
{
	_Alignas(8) char buffer[64] = { 0 };
	struct nlmsghdr *request = mnl_nlmsg_put_header(buffer);
	struct if_stats_msg *header = mnl_nlmsg_put_extra_header(request, sizeof(*header));

	request->nlmsg_type = RTM_GETSTATS;
	header->filter_mask = IFLA_STATS_FILTER_BIT(IFLA_STATS_LINK_64);
	return gn_nl_dump(socket, request, take_interface, &(struct dump){ counts, ends, netns }, err);
}

/* ---- the state of the sampler ---- */

#define SAMPLER_USER UINT32_C(0x0ffdfffd) /* added to GN_NODE_UID */
/* The sampler outranks the nodes, so it works in short slices and leaves them most of its CPU meanwhile. */
#define SLICE	     (500 * GN_USEC)
#define SLICE_PAUSE  (2 * SLICE)
#define FAULT_MARGIN (10 * GN_MSEC)  /* between the end of a reading and the fault that it anticipates */
#define MARK_TIMEOUT (500 * GN_MSEC) /* for the packets before a mark to become readable */

enum {
	/* Before Linux 6.15, each ring slows down every packet of the machine a little. */
	RINGS_MAX = 32,
	FILES_MAX = 8192, /* in /proc; each takes a page of kernel memory */
	RING_MEMORY = 8 << 20,
	TRAFFIC_ROWS_PER_SECOND = 1000,
	/* An interval is at least this many times as long as the CPU time of a sample. */
	COST_FACTOR = 60,
	COST_FACTOR_WRITTEN = 4, /* if the file sets the interval */
	/* Where idle time is free, this many samples come as planned, and as many in the rest of the run. */
	SAMPLES = 200,
};

struct node {
	struct process_meter gossip, program;
	struct process_meter shared; /* used only in the first node of a shared process */
	gn_dur shared_cpu;	     /* the node's part of that process */
	uint64_t shared_memory;
	gn_dur cpu_before; /* totals at time zero */
	struct byte_counts bytes_before;
};

struct sampler {
	const struct gn_sampler_options *o;
	const struct gn_topology *t;
	struct gn_sampler_memory *m;
	struct node *nodes;
	struct byte_counts *bytes; /* by link direction */
	int *sockets;		   /* rtnetlink, by namespace of far ends */
	struct gn_header_ring rings[RINGS_MAX];
	uint32_t n_rings;
	struct gn_flows *flows;
	gn_time start;
	gn_dur sampled, flushed; /* times of the last sample, and of the last rows of traffic */
	bool at_mark;		 /* the rings are read only up to their marks, to end an interval there */
	bool is_last;
	gn_time slice_began;
	gn_dur paused;	 /* total time between slices */
	gn_dur costs[2]; /* of the last two samples */
	gn_time anticipated;
};

static void reach_stage(const struct sampler *s)
{
	send(s->o->socket, "", 1, MSG_NOSIGNAL);
}

static void queue_row(struct sampler *s, const struct gn_usage_row *row)
{
	const uint64_t head = atomic_load_explicit(&s->m->head, memory_order_relaxed);

	s->m->rows[head % gn_sampler_capacity(s->t)] = *row;
	atomic_store_explicit(&s->m->head, head + 1, memory_order_release);
	gn_activity_note();
}

/* ---- traffic ---- */

static void queue_flow(void *context, const struct gn_flow *flow)
{
	struct sampler *s = context;

	queue_row(s, &(struct gn_usage_row){
			     .t = s->sampled, .interval = s->sampled - s->flushed, .flow = *flow });
}

void gn_sampler_add_segment(struct gn_sampler_memory *m, const struct gn_tcp_segment *s, gn_time sent)
{
	static struct gn_tcp_events events;
	const enum gn_tcp_event event = gn_tcp_events_add(&events, s, sent);

	if (!event || !m->start)
		return;
	const int64_t t = (int64_t)(sent - gn_wall_now() + gn_now() - m->start);
	const uint64_t n = m->connections_queued;
	struct gn_connection_row *oldest = &m->connections[n % GN_CONNECTION_ROWS];

	if (t < 0)
		return;
	if (n - m->connections_taken >= GN_CONNECTION_ROWS ||
	    (oldest->event && (gn_dur)t < oldest->t + GN_SEC)) {
		m->connections_left_out++;
		return;
	}
	*oldest = (struct gn_connection_row){ (gn_dur)t, s->src, s->dst, s->port, (uint16_t)event };
	m->connections_queued++;
	gn_activity_note();
}

static bool is_before_mark(const struct gn_header_ring *r)
{
	return r->read < r->marked;
}

/* The packets before time zero only tell which ports are the servers'. */
static void end_interval(struct sampler *s)
{
	const gn_dur allowed = GN_MAX(s->sampled - s->flushed, GN_SEC) / (GN_SEC / TRAFFIC_ROWS_PER_SECOND);

	s->at_mark = false;
	for (struct gn_header_ring *r = s->rings; r < s->rings + s->n_rings; r++) {
		s->m->estimated += s->sampled ? r->estimated : 0;
		r->estimated = 0;
	}
	if (!s->sampled) {
		gn_flows_flush(s->flows, NULL, NULL);
		s->m->missed = 0;
	} else if (gn_flows_count(s->flows) <= allowed || s->is_last) {
		s->m->merged += gn_flows_flush(s->flows, queue_flow, s);
		s->flushed = s->sampled;
	}
}

/* Wait until a block of packets is ready, the main process calls, or @until is reached. Read the packets. */
static void read_packets(struct sampler *s, gn_time until)
{
	struct pollfd fds[RINGS_MAX + 1] = { { .fd = s->o->socket, .events = POLLIN } };
	const gn_time now = gn_now();
	const gn_dur wait = until > now ? GN_MIN(until - now, GN_RUN_MAX) : 0;
	bool reached = true;
	char call;

	for (uint32_t i = 0; i < s->n_rings; i++)
		fds[i + 1] = (struct pollfd){
			.fd = !s->at_mark || is_before_mark(&s->rings[i]) ? s->rings[i].fd : -1,
			.events = POLLIN,
		};
	const struct timespec timeout = gn_timespec(wait);

	ppoll(fds, s->n_rings + 1, &timeout, NULL);
	if (fds[0].revents && read(fds[0].fd, &call, 1) <= 0)
		_exit(EXIT_FAILURE);
	for (struct gn_header_ring *r = s->rings; r < s->rings + s->n_rings; r++) {
		gn_header_ring_read(r, s->at_mark ? r->marked : UINT64_MAX, s->o, s->flows);
		reached &= !is_before_mark(r);
	}
	if (s->at_mark && reached)
		end_interval(s);
}

static void mark_rings(struct sampler *s)
{
	for (uint32_t i = 0; i < s->n_rings; i++)
		s->m->missed += gn_header_ring_mark(&s->rings[i]);
	s->at_mark = s->n_rings;
}

static void read_to_marks(struct sampler *s)
{
	const gn_time deadline = gn_now() + MARK_TIMEOUT;

	if (s->at_mark)
		read_packets(s, 0);
	while (s->at_mark && gn_now() < deadline)
		read_packets(s, deadline);
	if (s->at_mark)
		end_interval(s);
}

/* ---- resources ---- */

static void pause_if_due(struct sampler *s)
{
	const gn_time now = gn_now();

	if (now - s->slice_began < SLICE || s->m->end)
		return;
	read_packets(s, now + SLICE_PAUSE);
	s->slice_began = gn_now();
	s->paused += s->slice_began - now;
}

/* The guest counts CPU time only in coarse ticks. */
static gn_dur cost_clock(const struct sampler *s)
{
	return s->o->in_guest ? gn_now() - s->paused : gn_own_thread_cpu();
}

static gn_dur sample_cost(const struct sampler *s)
{
	return GN_MIN(s->costs[0], s->costs[1]);
}

/* The nodes of a shared process get equal parts of it. They are consecutive among the shared nodes. */
static void read_shared_processes(struct sampler *s)
{
	struct process_meter *whole = NULL;

	for (uint32_t node = 0; node < s->t->n_nodes; node++) {
		const struct gn_node_pids *p = &s->o->pids[node];
		struct node *n = &s->nodes[node];

		if (!p->sharers)
			continue;
		if (!whole || whole->pid != p->shared)
			process_meter_read(whole = &n->shared, p->shared, NULL);
		n->shared_cpu = whole->cpu / p->sharers;
		n->shared_memory = whole->memory / p->sharers;
	}
}

static void read_processes(struct sampler *s)
{
	s->slice_began = gn_now();
	read_shared_processes(s);
	for (uint32_t node = 0; node < s->t->n_nodes; node++) {
		process_meter_read(&s->nodes[node].gossip, s->o->pids[node].gossip, NULL);
		if (s->t->nodes[node].program)
			process_meter_read(&s->nodes[node].program, s->o->pids[node].supervisor,
					   &gn_shared_slice(s->o->shared, gn_runner_of(s->t, node))
						    ->counters.reaped_cpu);
		pause_if_due(s);
	}
}

static bool read_interfaces(struct sampler *s)
{
	struct gn_err why;

	s->slice_began = gn_now();
	for (uint32_t i = 0; i < s->o->ends->n_netns; i++) {
		if (byte_counts_read(s->bytes, s->o->ends, i, s->sockets[i], &why) < 0) {
			gn_fail(&s->m->resource_warning, 0, "some samples lack the network bytes: %s",
				why.text);
			return false;
		}
		pause_if_due(s);
	}
	return true;
}

static void queue_node(struct sampler *s, uint32_t node, bool has_bytes, bool sees_processes)
{
	const struct gn_node *planned = &s->t->nodes[node];
	struct node *n = &s->nodes[node];
	const gn_dur cpu = n->gossip.cpu + n->program.cpu + n->shared_cpu;
	struct byte_counts bytes = { 0 };

	for (uint32_t k = 0; k < planned->n_ports; k++) {
		const struct gn_port *port = &s->t->ports[planned->first_port + k];

		bytes.sent += s->bytes[2 * port->link + port->end].sent;
		bytes.received += s->bytes[2 * port->link + port->end].received;
	}
	if (!s->sampled) {
		n->cpu_before = cpu;
		n->bytes_before = bytes;
	}
	queue_row(s, &(struct gn_usage_row){
			     .t = s->sampled,
			     .resource = {
				     .node = node,
				     .has_process =
					     sees_processes && (planned->program || gn_gossips(s->t, node)),
				     .has_bytes = has_bytes,
				     .cpu = cpu - n->cpu_before,
				     .memory = n->gossip.memory + n->program.memory + n->shared_memory,
				     .sent = bytes.sent - n->bytes_before.sent,
				     .received = bytes.received - n->bytes_before.received,
			     } });
}

static void sample(struct sampler *s, gn_dur t)
{
	const gn_dur before = cost_clock(s);
	const bool sees_processes = gn_process_usage_works(s->o->parent);

	if (!sees_processes)
		gn_fail(&s->m->resource_warning, 0,
			"CPU time and memory were not recorded, because /proc hides other processes (hidepid) "
			"or does not list children (CONFIG_PROC_CHILDREN)");
	s->sampled = t;
	mark_rings(s);
	const bool has_bytes = read_interfaces(s);

	read_processes(s);
	for (uint32_t node = 0; node < s->t->n_nodes; node++)
		if (!gn_bridges(s->t->nodes[node].kind) && gn_is_local(s->t, node))
			queue_node(s, node, has_bytes, sees_processes);
	s->costs[1] = s->costs[0];
	s->costs[0] = cost_clock(s) - before;
	if (!t)
		s->costs[1] = s->costs[0] / 2; /* the first sample finds all caches cold */
}

/* ---- the schedule of samples ---- */

/* Return the multiple of the planned interval at which sampling stays cheap. */
static gn_dur choose_interval(const struct sampler *s)
{
	const struct gn_usage_plan *plan = s->t->usage;
	gn_dur least = sample_cost(s) * (plan->interval_written ? COST_FACTOR_WRITTEN : COST_FACTOR);

	if (s->o->skips_idle_time && !plan->interval_written && s->sampled >= SAMPLES * plan->interval)
		least = (s->t->duration - 1) / SAMPLES;
	return (least / plan->interval + 1) * plan->interval;
}

/*
 * The kernel discards the CPU time of a killed node. Return when to read the processes so as to lose little
 * to the next scheduled fault; GN_NEVER if there is none, or if faults are too frequent for that.
 */
static gn_time anticipation(const struct sampler *s)
{
	const gn_time fault = s->m->next_fault;
	const gn_dur lead = FAULT_MARGIN + 4 * sample_cost(s);

	if (fault == GN_NEVER || fault < s->anticipated + 2 * lead + 4 * COST_FACTOR * sample_cost(s))
		return GN_NEVER;
	return fault - lead;
}

/* Return: false if the run has ended before the time @until. */
static bool wait_until(struct sampler *s, gn_time until)
{
	for (gn_time now = gn_now(); !s->m->end && now < until; now = gn_now()) {
		const gn_time early = anticipation(s);

		if (early <= now) {
			s->anticipated = now;
			read_processes(s);
		} else {
			read_packets(s, GN_MIN(until, early));
		}
	}
	return !s->m->end;
}

static bool has_room(const struct sampler *s)
{
	return s->m->head - s->m->tail <= gn_sample_rows(s->t);
}

static void sample_run(struct sampler *s)
{
	const gn_dur planned = s->t->usage->interval;

	while (!(s->start = s->m->start))
		read_packets(s, GN_NEVER);
	wait_until(s, s->start);
	sample(s, 0);
	read_to_marks(s);
	for (gn_dur due = 0;;) {
		const gn_dur interval = choose_interval(s);

		due = GN_MAX(due + interval, ((gn_now() - s->start) / planned + 1) * planned);
		/* A sample just before the last one would give rates that are mostly noise. */
		if (!wait_until(s, due + planned / 4 > s->t->duration ? GN_NEVER : s->start + due))
			return;
		s->m->longest_interval = GN_MAX(s->m->longest_interval, interval);
		const gn_time now = gn_now();

		if (has_room(s) && !s->m->end) {
			sample(s, now - s->start);
			read_to_marks(s);
		}
	}
}

/* ---- setup ---- */

static void report_unwatched(struct sampler *s)
{
	const struct gn_far_ends *ends = s->o->ends;
	uint32_t unwatched = 0, example = 0;

	for (uint32_t d = 0; d < ends->n_directions; d++)
		if (ends->netns_of[d] != GN_NONE && ends->netns_of[d] >= s->n_rings && !unwatched++)
			example = gn_sender_of(s->t, d);
	if (unwatched)
		gn_fail(&s->m->traffic_warning, 0,
			"the traffic that %u interfaces sent was not recorded, for example of %s: with netem, "
			"it is seen only at switches and at %d other nodes; use --shaper user",
			unwatched, s->t->nodes[example].name, RINGS_MAX - 1);
}

static int open_sockets(struct sampler *s, struct gn_err *err)
{
	const struct gn_far_ends *ends = s->o->ends;
	const uint32_t rings = GN_MIN(ends->n_netns, (uint32_t)RINGS_MAX);
	int ring_error = 0;

	for (uint32_t i = 0; i < ends->n_netns; i++) {
		if (setns(ends->netns[i], CLONE_NEWNET))
			return gn_fail(err, -errno, "cannot enter a network namespace: %m");
		close(ends->netns[i]);
		const int r = gn_nl_open(NETLINK_ROUTE, &s->sockets[i], err);

		if (r < 0)
			return r;
		if (i < rings && !ring_error)
			ring_error =
				gn_header_ring_open(&s->rings[i], ends, i, RING_MEMORY / (i ? 2 * rings : 2));
	}
	s->n_rings = ring_error ? 0 : rings;
	if (ring_error)
		gn_fail(&s->m->traffic_warning, 0,
			"traffic was not recorded: cannot set up a packet ring (CONFIG_PACKET): %s",
			strerror(-ring_error));
	else
		report_unwatched(s);
	return 0;
}

/* Let the meters keep as many files open as the hard limit allows. Return: the new limit. */
static unsigned share_descriptors(struct sampler *s)
{
	enum { SPARE = GN_ALL_GENERATIONS + 8 }; /* each level of a process tree may take one */
	struct rlimit l = { 0 };

	getrlimit(RLIMIT_NOFILE, &l);
	const unsigned limit = (unsigned)GN_MIN(l.rlim_max, (rlim_t)s->o->ends->n_netns + FILES_MAX);

	for (struct node *n = s->nodes; n < s->nodes + s->t->n_nodes; n++)
		n->gossip.files.fd_limit = n->program.files.fd_limit = (int)limit - SPARE;
	return limit;
}

static int set_up(struct sampler *s, struct gn_err *err)
{
	const struct gn_far_ends *ends = s->o->ends;

	s->nodes = gn_alloc(s->t->n_nodes, sizeof(*s->nodes));
	s->bytes = gn_alloc(ends->n_directions, sizeof(*s->bytes));
	s->sockets = gn_alloc(ends->n_netns, sizeof(*s->sockets));
	s->flows = gn_flows_new(s->t);
	int r = open_sockets(s, err);

	gn_priority_set(0, GN_PRIORITY_HIGH);
	if (r == 0)
		r = gn_clear_bounding_set(err);
	/* The sampler parses whatever the nodes send. */
	return r < 0 ? r : gn_privileges_drop(SAMPLER_USER, share_descriptors(s), s->o->parent, err);
}

void gn_sampler_run(const struct gn_sampler_options *o)
{
	static struct sampler s;
	struct gn_err why;

	s = (struct sampler){ .o = o, .t = o->t, .m = o->memory };
	prctl(PR_SET_NAME, "usage-sampler", 0, 0, 0);
	if (set_up(&s, &why) < 0) {
		gn_fail(&s.m->resource_warning, 0, "resources and traffic were not recorded: %s", why.text);
		_exit(EXIT_FAILURE);
	}
	reach_stage(&s);
	sample_run(&s);
	s.is_last = true;
	if (s.m->end > s.start) /* a sample may have begun just as the run ended */
		sample(&s, GN_MAX(s.m->end - s.start, s.sampled + 1));
	reach_stage(&s);
	read_to_marks(&s);
	reach_stage(&s);
	_exit(EXIT_SUCCESS);
}
