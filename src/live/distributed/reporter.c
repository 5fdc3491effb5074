/* SPDX-License-Identifier: MIT */
#include "live/distributed/reporter.h"

#include <string.h>

#include "live/distributed/node_files.h"

#define COUNTERS_INTERVAL (2 * GN_SEC) /* the counters of a machine that is lost are at most this old */

enum {
	WORDS = sizeof(struct gn_counters) / sizeof(uint64_t),
	RECORDS_HEADER = 2 * sizeof(uint32_t),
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

/* ---- processes ---- */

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

/* ---- records ---- */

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

int gn_reporter_new(const struct gn_nodes *nodes, const char *dir, struct gn_dispatcher *coordinator,
		    struct gn_reporter **ret, struct gn_err *err)
{
	const struct gn_topology *t = nodes->topology;
	struct gn_reporter *r = calloc(1, sizeof(*r) + t->gossip.n_runners * sizeof(*r->runners));

	if (!r)
		return gn_fail(err, -ENOMEM, "out of memory");
	r->nodes = nodes;
	r->dir = dir;
	r->coordinator = coordinator;
	for (uint32_t runner = 0; runner < t->gossip.n_runners; runner++)
		if (gn_is_local(t, t->gossip.members[runner]))
			r->runners[r->n++].reported = report_of(r, runner);
	gn_dispatcher_on(coordinator, GN_MESSAGE_COUNTERS, on_counters_request, r);
	*ret = r;
	return 0;
}

void gn_reporter_free(struct gn_reporter *r)
{
	if (r)
		gn_dispatcher_on(r->coordinator, GN_MESSAGE_COUNTERS, NULL, NULL);
	free(r);
}
