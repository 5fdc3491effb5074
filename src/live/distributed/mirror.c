/* SPDX-License-Identifier: MIT */
#include "live/distributed/mirror.h"

#include <limits.h>
#include <string.h>

#include "live/distributed/reporter.h"
#include "topo/machines/protocol_clock.h"

#define REMOTE_PID INT_MAX /* above the largest possible pid_max, so it names no process here */

static uint32_t machine_of(const struct gn_topology *t, uint32_t runner)
{
	return runner < t->gossip.n_runners ? t->placement->machine_of[t->gossip.members[runner]] : GN_NONE;
}

static gn_time convert_if_set(const struct gn_mirror *m, uint32_t machine, gn_time t)
{
	return t ? gn_agent_clocks_convert(m->clocks, machine, t) : 0;
}

/* ---- processes ---- */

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
		uint64_t words[sizeof(struct gn_counters) / sizeof(uint64_t)] = { 0 };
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

/* ---- records ---- */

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
static int add_record(const struct gn_mirror *m, uint32_t runner, const struct gn_record *r,
		      struct gn_err *err)
{
	const struct gn_shared *shared = &m->nodes->shared;
	struct gn_slice *slice = gn_shared_slice(shared, runner);
	const bool is_full = gn_ring_unread(slice) >= shared->capacity;

	if (is_full && gn_store_has_backlog(m->collector->store)) {
		m->collector->dropped++;
		return 0;
	}
	const int e = is_full ? gn_collector_drain_one(m->collector, runner, err) : 0;

	gn_ring_write(slice, shared->capacity, r);
	return e;
}

int gn_mirror_records(const struct gn_mirror *m, uint32_t machine, const struct gn_channel_message *message,
		      struct gn_err *err)
{
	struct gn_unpack u = gn_message_payload(message);
	int r = m->collector->topology ? 0 : -EBADMSG;

	while (r == 0 && u.left) {
		const uint32_t runner = gn_unpack_u32(&u), n = gn_unpack_u32(&u);
		struct gn_record record;

		if (u.bad || machine_of(m->nodes->topology, runner) != machine || n > u.left / sizeof(record))
			return -EBADMSG;
		for (uint32_t i = 0; r == 0 && i < n; i++) {
			gn_unpack_bytes(&u, &record, sizeof(record));
			convert_record(m, machine, &record);
			r = add_record(m, runner, &record, err);
		}
	}
	return r;
}
