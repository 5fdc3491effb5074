/* SPDX-License-Identifier: MIT */
#include "live/distributed/taps.h"

#include <string.h>

#include "util/buffer.h"

/* GN_MESSAGE_TAP opens a tap, with a bitmap of its links after this header, or closes it. */
struct gn_tap_request {
	uint32_t slot;
	uint32_t bytes; /* the snapshot length; 0 closes the tap */
};

/* GN_MESSAGE_TAP_RECORDS has this header, and then a series of struct gn_tap_record with their data. */
struct gn_tap_report {
	uint32_t slot;
	bool is_last;
	gn_time complete; /* all records up to this time on the agent's clock have been sent */
	uint64_t missed;  /* since the previous report */
};

/* ---- an agent ---- */

#define SHAPER_LAG (3 * GN_MSEC) /* the shaper may record a frame this long after its time */

enum { BYTES_MAX = GN_MESSAGE_MAX - sizeof(struct gn_tap_report) - sizeof(struct gn_tap_record) };

struct sending {
	struct gn_dispatcher *coordinator;
	struct gn_tap_report report;
	struct gn_pack pack;
};

static void begin_message(struct sending *s)
{
	gn_pack_init(&s->pack);
	s->pack.len = sizeof(s->report);
}

static void send_message(struct sending *s)
{
	memcpy(s->pack.data, &s->report, sizeof(s->report));
	gn_dispatcher_send_pack(s->coordinator, 0, GN_MESSAGE_TAP_RECORDS, &s->pack);
	begin_message(s);
}

static void add_record(void *context, const struct gn_tap_record *r)
{
	struct sending *s = context;

	if (s->pack.len + sizeof(*r) + r->captured > GN_MESSAGE_MAX)
		send_message(s);
	gn_pack_bytes(&s->pack, r, sizeof(*r) + r->captured);
}

static void send_records(struct gn_tap_server *server, uint32_t slot, bool is_last)
{
	struct gn_served_tap *t = &server->slots[slot];
	struct sending s = { server->coordinator, .report = { .slot = slot } };
	const gn_time complete = gn_now() - SHAPER_LAG;

	begin_message(&s);
	if (t->reader.control) {
		gn_tap_read(&t->reader, add_record, &s);
		s.report.missed = t->reader.control->missed - t->missed;
		t->missed += s.report.missed;
	}
	s.report.complete = complete;
	s.report.is_last = is_last;
	send_message(&s);
}

static void close_tap(struct gn_served_tap *t)
{
	if (t->reader.control)
		gn_tap_close(&t->reader);
	gn_tap_free(t->tap);
	free(t->links);
	*t = (struct gn_served_tap){ .tap = NULL };
}

static int open_tap(struct gn_tap_server *s, struct gn_served_tap *t, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) bool *links = gn_steal_ptr(&t->links);
	const int r = gn_network_capture(*s->net, links, t->bytes, 0, &t->tap, err);

	return r < 0 ? r : gn_tap_open(&t->reader, t->tap->maps, err);
}

/* While the connection has a backlog, the records stay in the ring, which counts those that do not fit. */
int gn_tap_server_poll(struct gn_tap_server *s, struct gn_err *err)
{
	int r = 0;

	for (uint32_t slot = 0; r == 0 && *s->net && slot < GN_REMOTE_TAPS; slot++) {
		if (s->slots[slot].links)
			r = open_tap(s, &s->slots[slot], err);
		if (s->slots[slot].tap && !gn_dispatcher_has_backlog(s->coordinator, 0))
			send_records(s, slot, false);
	}
	return r;
}

int gn_tap_server_request(struct gn_tap_server *s, const struct gn_channel_message *m, struct gn_err *err)
{
	struct gn_unpack u = gn_message_payload(m);
	struct gn_tap_request request;

	gn_unpack_bytes(&u, &request, sizeof(request));
	if (u.bad || request.slot >= GN_REMOTE_TAPS || (request.bytes && u.left * 8 < s->t->n_links))
		return -EBADMSG;
	struct gn_served_tap *t = &s->slots[request.slot];

	if (!request.bytes)
		send_records(s, request.slot, true);
	close_tap(t);
	if (!request.bytes)
		return 0;
	t->bytes = GN_MIN(request.bytes, (uint32_t)BYTES_MAX);
	t->links = gn_alloc(s->t->n_links, sizeof(*t->links));
	for (uint32_t link = 0; link < s->t->n_links; link++)
		t->links[link] = u.at[link / 8] >> link % 8 & 1;
	return gn_tap_server_poll(s, err);
}

void gn_tap_server_done(struct gn_tap_server *s)
{
	for (uint32_t slot = 0; slot < GN_REMOTE_TAPS; slot++)
		close_tap(&s->slots[slot]);
}

/* ---- the coordinator ---- */

/* A packet's arrival must precede its departure on the next link, although another machine may have backdated
 * that departure to make up for its own lateness. */
#define ARRIVAL_PRECEDENCE (500 * GN_USEC)

enum { NUMBERS = 1 << 18 }; /* packets that can be on the links of one machine at once */

struct source {
	struct gn_buffer queue; /* records with their data, from @read on */
	size_t read;
	gn_time complete; /* as in struct gn_tap_report, but on the coordinator's clock; 0 before the first */
	struct renumbering {
		uint32_t theirs, ours; /* @ours is never 0 */
	} * numbers;
};

struct gn_merged_tap {
	struct gn_tap base;
	struct gn_merged_taps *all;
	uint32_t slot, packets;
	struct gn_tap_writer ring;
	struct source sources[]; /* by machine */
};

static uint32_t machines(const struct gn_merged_tap *t)
{
	return gn_dispatcher_count(t->all->agents);
}

/* Return the time by which the first record of @s is sorted, or GN_NEVER. */
static gn_time next_time(const struct source *s)
{
	struct gn_tap_record r;

	if (s->read == s->queue.n)
		return GN_NEVER;
	memcpy(&r, s->queue.text + s->read, sizeof(r));
	return r.size ? r.t : r.t - ARRIVAL_PRECEDENCE;
}

static void write_next(struct gn_merged_tap *t, struct source *s)
{
	const uint8_t *data = (const uint8_t *)s->queue.text + s->read + sizeof(struct gn_tap_record);
	struct gn_tap_record r;

	memcpy(&r, s->queue.text + s->read, sizeof(r));
	s->read += sizeof(r) + r.captured;
	struct renumbering *number = &s->numbers[r.number % NUMBERS];

	if (r.size)
		*number = (struct renumbering){ r.number, ++t->packets };
	if (number->theirs != r.number || !number->ours) /* the tap did not see the packet leave */
		return;
	r.number = number->ours;
	gn_tap_write(&t->ring, &r, data);
}

/* Write the records that no agent can precede any more. */
static void merge(struct gn_merged_tap *t)
{
	struct source *const end = t->sources + machines(t);
	gn_time complete = GN_NEVER;

	for (uint32_t i = 0; i < machines(t); i++)
		if (gn_dispatcher_is_open(t->all->agents, i))
			complete = GN_MIN(complete, t->sources[i].complete);
	for (;;) {
		struct source *first = t->sources;

		for (struct source *s = t->sources + 1; s < end; s++)
			first = next_time(s) < next_time(first) ? s : first;
		if (next_time(first) >= complete)
			break;
		write_next(t, first);
	}
	for (struct source *s = t->sources; s < end; s++) {
		if (s->read)
			memmove(s->queue.text, s->queue.text + s->read, s->queue.n -= s->read);
		s->read = 0;
	}
}

static int on_records(void *context, uint32_t from, const struct gn_channel_message *m,
		      struct gn_err *err GN_UNUSED)
{
	const struct gn_merged_taps *all = context;
	const struct gn_clock_estimate clock = gn_dispatcher_clock(all->agents, from);
	struct gn_unpack u = gn_message_payload(m);
	struct gn_tap_report report;
	struct gn_tap_record r;

	gn_unpack_bytes(&u, &report, sizeof(report));
	struct gn_merged_tap *t = report.slot < GN_REMOTE_TAPS ? all->slots[report.slot] : NULL;

	if (!t)
		return 0;
	struct source *s = &t->sources[from];

	while (u.left) {
		gn_unpack_bytes(&u, &r, sizeof(r));
		if (u.bad || r.captured > GN_MIN((size_t)r.size, u.left) ||
		    r.direction >= 2 * all->t->n_links)
			return -EBADMSG;
		const size_t before = s->queue.n;

		r.t = gn_clock_to_coordinator(&clock, r.t);
		if (!gn_buffer_add(&s->queue, (const char *)&r, sizeof(r), GN_TAP_RING_SIZE) ||
		    !gn_buffer_add(&s->queue, (const char *)u.at, r.captured, GN_TAP_RING_SIZE)) {
			s->queue.n = before;
			report.missed++;
		}
		gn_unpack_init(&u, u.at + r.captured, u.left - r.captured);
	}
	t->ring.control->missed += report.missed;
	if (report.complete)
		s->complete = report.is_last ? GN_NEVER : gn_clock_to_coordinator(&clock, report.complete);
	merge(t);
	return 0;
}

static bool is_opening(void *tap, uint32_t machine)
{
	return !((const struct gn_merged_tap *)tap)->sources[machine].complete;
}

static bool is_closing(void *tap, uint32_t machine)
{
	return ((const struct gn_merged_tap *)tap)->sources[machine].complete != GN_NEVER;
}

static void detach(struct gn_tap *tap)
{
	struct gn_merged_tap *t = (struct gn_merged_tap *)tap;
	const struct gn_tap_request request = { .slot = t->slot };

	if (t->all->slots[t->slot]) {
		gn_dispatcher_send(t->all->agents, GN_DISPATCH_ALL, GN_MESSAGE_TAP, &request,
				   sizeof(request));
		gn_dispatcher_wait(t->all->agents, is_closing, t, NULL);
		merge(t);
	}
	t->all->slots[t->slot] = NULL;
	for (uint32_t i = 0; i < machines(t); i++) {
		gn_buffer_done(&t->sources[i].queue);
		free(t->sources[i].numbers);
	}
	if (t->ring.control)
		gn_tap_writer_close(&t->ring);
}

static int allocate(struct gn_merged_tap *t, gn_time start, struct gn_err *err)
{
	int r = gn_tap_create_memory(&t->base, start, err);

	if (r < 0)
		return r;
	r = gn_tap_writer_open(&t->ring, t->base.maps.ring);
	for (uint32_t i = 0; i < machines(t); i++)
		t->sources[i].numbers = gn_alloc(NUMBERS, sizeof(*t->sources[i].numbers));
	return r < 0 ? gn_fail(err, r, "out of memory for a packet capture") : 0;
}

static void send_request(struct gn_merged_tap *t, const struct gn_tap_options *o)
{
	const struct gn_tap_request request = { t->slot, o->bytes };
	const uint32_t n_links = t->all->t->n_links;
	struct gn_pack p;

	gn_pack_init(&p);
	gn_pack_bytes(&p, &request, sizeof(request));
	for (uint32_t first = 0; first < n_links; first += 8) {
		uint8_t bits = 0;

		for (uint32_t link = first; link < GN_MIN(first + 8, n_links); link++)
			bits |= (uint8_t)(o->links[link] << link % 8);
		gn_pack_bytes(&p, &bits, 1);
	}
	t->all->slots[t->slot] = t;
	gn_dispatcher_on(t->all->agents, GN_MESSAGE_TAP_RECORDS, on_records, t->all);
	gn_dispatcher_send_pack(t->all->agents, GN_DISPATCH_ALL, GN_MESSAGE_TAP, &p);
}

int gn_merged_taps_open(struct gn_merged_taps *all, const struct gn_tap_options *o, bool waits,
			struct gn_tap **ret, struct gn_err *err)
{
	struct gn_merged_tap *t =
		gn_alloc(1, sizeof(*t) + gn_dispatcher_count(all->agents) * sizeof(*t->sources));

	t->base.detach = detach;
	t->all = all;
	while (all->slots[t->slot]) /* the callers have limits of their own, which GN_REMOTE_TAPS adds up */
		t->slot++;
	int r = allocate(t, o->start, err);

	if (r == 0)
		send_request(t, o);
	if (r == 0 && waits)
		r = gn_dispatcher_wait(all->agents, is_opening, t, err);
	*ret = r < 0 ? gn_tap_free(&t->base) : &t->base;
	return r;
}
