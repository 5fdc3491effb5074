/* SPDX-License-Identifier: MIT */
/* Replicates the state of the agents' nodes to the coordinator: their processes, counters and ring buffers.
 * The sender and the receiver share this file, because the formats of their messages are private. */
#include "live/distributed/mirror.h"

#include <limits.h>
#include <string.h>

#include "live/distributed/node_files.h"
#include "topo/machines/protocol_clock.h"

#define COUNTERS_INTERVAL (2 * GN_SEC) /* the counters of a machine that is lost are at most this old */

enum {
	WORDS = sizeof(struct gn_counters) / sizeof(uint64_t),
	RECORDS_HEADER = 2 * sizeof(uint32_t),
};

/* The state of a process. GN_MESSAGE_PROCESSES holds a series of these. Each is followed by the words of its
 * struct gn_counters that are not zero. */
struct gn_process_report {
	uint32_t runner; /* index into gossip.members */
	uint32_t generation, done;
	bool is_running, ending, absent, paused;
	uint64_t progress;
	gn_time resumed;
	uint8_t has_word[(sizeof(struct gn_counters) / sizeof(uint64_t) + 63) / 64 * 8]; /* a bitmap */
};

struct runner {
	struct gn_process_report reported; /* without the bitmap */
	off_t output_sent;
};

struct gn_reporter {
	const struct gn_nodes *nodes;
	const char *dir;
	struct gn_dispatcher *coordinator;
	bool has_begun, under_pressure;
	gn_time counters_sent;
	struct gn_pack pack;
	uint32_t n, next;	 /* @next: whose ring buffer is sent first */
	struct runner runners[]; /* those on this machine */
};

static void send_pack(struct gn_reporter *r, enum gn_message_type type)
{
	if (r->pack.len)
		gn_dispatcher_send_pack(r->coordinator, 0, type, &r->pack);
	gn_pack_init(&r->pack);
}

/* ---- an agent: processes ---- */

static struct gn_process_report report_of(const struct gn_reporter *r, uint32_t runner)
{
	const struct gn_node_process *p = gn_nodes_runner(r->nodes, runner);
	const struct gn_slice *slice = gn_shared_slice(&r->nodes->shared, runner);

	return (struct gn_process_report){ .runner = runner,
					   .generation = p->generation,
					   .done = slice->counters.done,
					   .is_running = p->pid,
					   .ending = p->ending,
					   .absent = p->absent,
					   .paused = p->paused,
					   .progress = slice->counters.progress,
					   .resumed = slice->orders.resumed };
}

static void pack_process(struct gn_reporter *r, struct gn_process_report report)
{
	uint64_t words[WORDS];
	size_t n = 0;

	memcpy(words, &gn_shared_slice(&r->nodes->shared, report.runner)->counters, sizeof(words));
	for (size_t i = 0; i < WORDS; i++) {
		if (!words[i])
			continue;
		report.has_word[i / 8] |= (uint8_t)(1 << i % 8);
		words[n++] = words[i];
	}
	if (r->pack.len + sizeof(report) + n * sizeof(*words) > GN_MESSAGE_MAX)
		send_pack(r, GN_MESSAGE_PROCESSES);
	gn_pack_bytes(&r->pack, &report, sizeof(report));
	gn_pack_bytes(&r->pack, words, n * sizeof(*words));
}

static void send_processes(struct gn_reporter *r, bool also_unchanged)
{
	for (struct runner *k = r->runners; k < r->runners + r->n; k++) {
		const struct gn_process_report now = report_of(r, k->reported.runner);

		if (also_unchanged ||
		    memcmp(&now, &k->reported, offsetof(struct gn_process_report, has_word)))
			pack_process(r, now);
		k->reported = now;
	}
	send_pack(r, GN_MESSAGE_PROCESSES);
}

/* ---- an agent: records ---- */

/* GN_MESSAGE_RECORDS holds a series of u32 runner, u32 count, and that many struct gn_record. */
static void pack_records(struct gn_reporter *r, uint32_t runner, const struct gn_record *records, size_t n)
{
	while (n) {
		if (r->pack.len + RECORDS_HEADER + sizeof(*records) > GN_MESSAGE_MAX)
			send_pack(r, GN_MESSAGE_RECORDS);
		const size_t part =
			GN_MIN(n, (GN_MESSAGE_MAX - r->pack.len - RECORDS_HEADER) / sizeof(*records));

		gn_pack_u32(&r->pack, runner);
		gn_pack_u32(&r->pack, (uint32_t)part);
		gn_pack_bytes(&r->pack, records, part * sizeof(*records));
		records += part;
		n -= part;
	}
}

static void send_ring(struct gn_reporter *r, struct runner *k)
{
	const struct gn_topology *t = r->nodes->topology;
	const uint32_t runner = k->reported.runner;
	struct gn_slice *slice = gn_shared_slice(&r->nodes->shared, runner);
	const struct gn_record *run[2];
	size_t len[2];
	const size_t n = gn_ring_peek(slice, r->nodes->shared.capacity, run, len);

	if (!n)
		return;
	/* The record of a line refers to the output file, so the file must arrive first. */
	if (gn_nodes_runner(r->nodes, runner)->type->own_pids)
		gn_node_files_send_output(r->coordinator, r->dir, t->nodes[t->gossip.members[runner]].name,
					  &k->output_sent);
	for (int i = 0; i < 2; i++)
		pack_records(r, runner, run[i], len[i]);
	gn_ring_release(slice, n);
	r->under_pressure |= n >= r->nodes->shared.capacity / 4;
}

/* The processes come first, because the coordinator checks records against their generation. */
static void flush(struct gn_reporter *r, bool with_counters, bool stops_at_backlog)
{
	send_processes(r, with_counters);
	if (with_counters)
		r->counters_sent = gn_now();
	r->under_pressure = false;
	for (uint32_t i = 0; r->has_begun && i < r->n; i++) {
		if (stops_at_backlog && gn_dispatcher_has_backlog(r->coordinator, 0))
			break;
		send_ring(r, &r->runners[r->next]);
		r->next = (r->next + 1) % r->n;
	}
	send_pack(r, GN_MESSAGE_RECORDS);
}

void gn_reporter_flush(struct gn_reporter *r)
{
	if (r)
		flush(r, false, false);
}

void gn_reporter_flush_counters(struct gn_reporter *r)
{
	flush(r, true, false);
}

bool gn_reporter_poll(struct gn_reporter *r)
{
	if (gn_dispatcher_has_backlog(r->coordinator, 0))
		return false;
	flush(r, r->has_begun && gn_now() > r->counters_sent + COUNTERS_INTERVAL, true);
	return r->under_pressure;
}

void gn_reporter_begin(struct gn_reporter *r)
{
	r->has_begun = true;
	r->counters_sent = gn_now();
}

static int on_counters_request(void *context, uint32_t from, const struct gn_channel_message *m GN_UNUSED,
			       struct gn_err *err GN_UNUSED)
{
	struct gn_reporter *r = context;

	flush(r, true, false);
	gn_dispatcher_send(r->coordinator, from, GN_MESSAGE_COUNTERS, NULL, 0);
	return 0;
}

struct gn_reporter *gn_reporter_new(const struct gn_nodes *nodes, const char *dir,
				    struct gn_dispatcher *coordinator)
{
	const struct gn_topology *t = nodes->topology;
	struct gn_reporter *r = gn_alloc(1, sizeof(*r) + t->gossip.n_runners * sizeof(*r->runners));

	r->nodes = nodes;
	r->dir = dir;
	r->coordinator = coordinator;
	for (uint32_t runner = 0; runner < t->gossip.n_runners; runner++)
		if (gn_is_local(t, t->gossip.members[runner]))
			r->runners[r->n++].reported = report_of(r, runner);
	gn_dispatcher_on(coordinator, GN_MESSAGE_COUNTERS, on_counters_request, r);
	return r;
}

void gn_reporter_free(struct gn_reporter *r)
{
	if (r)
		gn_dispatcher_on(r->coordinator, GN_MESSAGE_COUNTERS, NULL, NULL);
	free(r);
}

/* ---- the coordinator: processes ---- */

#define REMOTE_PID INT_MAX /* above the largest possible pid_max, so it names no process here */

static uint32_t machine_of(const struct gn_topology *t, uint32_t runner)
{
	return runner < t->gossip.n_runners ? t->placement->machine_of[t->gossip.members[runner]] : GN_NONE;
}

static gn_time convert_if_set(const struct gn_mirror *m, uint32_t machine, gn_time t)
{
	return t ? gn_agent_clocks_convert(m->clocks, machine, t) : 0;
}

static void set_process(struct gn_nodes *n, const struct gn_process_report *report)
{
	struct gn_node_process *p = gn_nodes_runner(n, report->runner);

	n->alive += (uint32_t)(report->is_running - (p->pid != 0));
	n->absent += (uint32_t)(report->absent - p->absent);
	p->pid = report->is_running ? REMOTE_PID : 0;
	p->generation = report->generation;
	p->ending = report->ending;
	p->absent = report->absent;
	p->paused = report->paused;
}

int gn_mirror_processes(const struct gn_mirror *m, uint32_t machine, const struct gn_channel_message *message)
{
	struct gn_unpack u = gn_message_payload(message);

	while (u.left) {
		uint64_t words[WORDS] = { 0 };
		struct gn_process_report report;

		gn_unpack_bytes(&u, &report, sizeof(report));
		for (size_t i = 0; i < GN_ARRAY_LEN(words); i++)
			if (report.has_word[i / 8] >> i % 8 & 1)
				gn_unpack_bytes(&u, &words[i], sizeof(*words));
		if (u.bad || machine_of(m->nodes->topology, report.runner) != machine)
			return -EBADMSG;
		struct gn_slice *slice = gn_shared_slice(&m->nodes->shared, report.runner);

		set_process(m->nodes, &report);
		memcpy(&slice->counters, words, sizeof(words));
		slice->counters.started_at = convert_if_set(m, machine, slice->counters.started_at);
		slice->counters.ready_at = convert_if_set(m, machine, slice->counters.ready_at);
		slice->orders.resumed = convert_if_set(m, machine, report.resumed);
	}
	return 0;
}

static int on_counted(void *context, uint32_t from, const struct gn_channel_message *m GN_UNUSED,
		      struct gn_err *err GN_UNUSED)
{
	bool *has_answered = context;

	has_answered[from] = true;
	return 0;
}

static bool is_awaited(void *context, uint32_t machine)
{
	const bool *has_answered = context;

	return !has_answered[machine];
}

void gn_mirror_refresh_counters(struct gn_dispatcher *agents)
{
	bool has_answered[GN_MACHINES_MAX] = { false };

	gn_dispatcher_on(agents, GN_MESSAGE_COUNTERS, on_counted, has_answered);
	gn_dispatcher_send(agents, GN_DISPATCH_ALL, GN_MESSAGE_COUNTERS, NULL, 0);
	gn_dispatcher_wait(agents, is_awaited, has_answered, NULL);
	gn_dispatcher_on(agents, GN_MESSAGE_COUNTERS, NULL, NULL);
}

/* ---- the coordinator: records ---- */

/* The send time of an arrival is on the protocol clock of the sender's machine. If the link is faster than
 * the clocks are accurate, it can seem to follow the arrival. */
static void convert_send_time(const struct gn_mirror *m, uint32_t machine, struct gn_record *r)
{
	const struct gn_topology *t = m->nodes->topology;
	const uint32_t sender = machine_of(t, r->arrival.via);

	if (sender == GN_NONE)
		return;
	const struct gn_agent_clock *of = m->clocks->of;
	const gn_time sent = gn_agent_clocks_convert(
		m->clocks, sender, r->arrival.sent - gn_protocol_clock_shift(t, of[sender].start));

	r->arrival.sent = sent > r->t && sent - r->t <= of[sender].error + of[machine].error ? r->t : sent;
}

/* A node may have logged any bytes. The collector validates the converted record. */
static void convert_record(const struct gn_mirror *m, uint32_t machine, struct gn_record *r)
{
	r->t = gn_agent_clocks_convert(m->clocks, machine, r->t);
	if (r->type == GN_RECORD_ARRIVAL)
		convert_send_time(m, machine, r);
	if (r->type == GN_RECORD_STATE)
		r->state.earliest =
			GN_MIN(gn_agent_clocks_convert(m->clocks, machine, r->state.earliest), r->t);
}

/* If the disk cannot keep up, a full ring loses records as in a local run. Waiting would delay the schedule.
 */
static void add_record(const struct gn_mirror *m, uint32_t runner, const struct gn_record *r)
{
	const struct gn_shared *shared = &m->nodes->shared;
	struct gn_slice *slice = gn_shared_slice(shared, runner);
	const bool is_full = gn_ring_unread(slice) >= shared->capacity;

	if (is_full && gn_store_has_backlog(m->collector->store)) {
		m->collector->dropped++;
		return;
	}
	if (is_full)
		gn_collector_drain_one(m->collector, runner);
	gn_ring_write(slice, shared->capacity, r);
}

int gn_mirror_records(const struct gn_mirror *m, uint32_t machine, const struct gn_channel_message *message)
{
	struct gn_unpack u = gn_message_payload(message);

	while (u.left) {
		const uint32_t runner = gn_unpack_u32(&u), n = gn_unpack_u32(&u);
		struct gn_record record;

		if (u.bad || !m->collector->topology || machine_of(m->nodes->topology, runner) != machine ||
		    n > u.left / sizeof(record))
			return -EBADMSG;
		for (uint32_t i = 0; i < n; i++) {
			gn_unpack_bytes(&u, &record, sizeof(record));
			convert_record(m, machine, &record);
			add_record(m, runner, &record);
		}
	}
	return 0;
}
