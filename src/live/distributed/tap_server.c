/* SPDX-License-Identifier: MIT */
#include "live/distributed/tap_server.h"

#include <string.h>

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

static int add_record(void *context, const struct gn_tap_record *r)
{
	struct sending *s = context;

	if (s->pack.len + sizeof(*r) + r->captured > GN_MESSAGE_MAX)
		send_message(s);
	gn_pack_bytes(&s->pack, r, sizeof(*r) + r->captured);
	return 0;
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
	t->links = calloc(s->t->n_links + 1, sizeof(*t->links));
	if (!t->links)
		return gn_fail(err, -ENOMEM, "out of memory");
	for (uint32_t link = 0; link < s->t->n_links; link++)
		t->links[link] = u.at[link / 8] >> link % 8 & 1;
	return gn_tap_server_poll(s, err);
}

void gn_tap_server_done(struct gn_tap_server *s)
{
	for (uint32_t slot = 0; slot < GN_REMOTE_TAPS; slot++)
		close_tap(&s->slots[slot]);
}
