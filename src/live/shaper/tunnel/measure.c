/* SPDX-License-Identifier: MIT */
/*
 * Measures the paths between agents. An agent greets each peer until that peer answers, then sends its
 * probes, and finally keeps answering until the peer has said that it has finished too. Padded probes find
 * the largest datagram without relying on ICMP, as in RFC 8899.
 */
#include <endian.h>
#include <string.h>

#include "live/shaper/tunnel/datagram.h"
#include "live/shaper/tunnel/socket.h"

#define PROBE_INTERVAL	  (4 * GN_MSEC)
#define GREETING_INTERVAL (20 * GN_MSEC)
#define CANCEL_INTERVAL	  (100 * GN_MSEC)
#define ANSWER_TIMEOUT	  (500 * GN_MSEC) /* in addition to two round trips */
#define SILENCE_TIMEOUT	  (2 * GN_SEC)
#define START_TIMEOUT	  (8 * GN_SEC)

enum { PROBES = 50, FAREWELLS = 3, MTU_MAX = 9000 };

/* Ethernet and jumbo frames, both also within common tunnels, and the minimums of IPv6 and IPv4. */
static const uint16_t mtus[] = { MTU_MAX, 8900, 4000, 1500, 1480, 1450, 1420, 1400,
				 1350,	  1280, 1200, 1000, 576,  500,	256 };

enum probe_kind { GREETING, TIMING, SIZE };

/* Little-endian. An answer repeats the fields of its request, without the padding. */
struct path_probe {
	uint8_t kind, is_answer, has_aes;
	uint8_t finished; /* the sender needs no more answers from the receiver */
	uint32_t bytes;	  /* the size of the request */
	uint64_t sent;	  /* when the request was sent, plus the time that it waited for the answer */
} __attribute__((packed));

struct probed_peer {
	struct gn_sealer sealer;
	gn_time next, heard, last_probe;
	gn_dur round_trip; /* the latest one; GN_NEVER before the first answer */
	gn_dur round_trips[PROBES];
	uint32_t sent, answered, sizes_tried, farewells;
	bool finished, has_finished; /* this agent with the peer, and the peer with this agent */
};

struct path_survey {
	struct gn_tunnels *t;
	struct gn_opener opener;
	struct gn_tunnel_reader reader;
	gn_time began;
	struct probed_peer peers[];
};

static int send_probe(struct path_survey *s, uint32_t to, struct path_probe probe, uint32_t bytes)
{
	uint8_t datagram[MTU_MAX];

	bytes = GN_MAX(bytes, (uint32_t)(GN_DATAGRAM_OVERHEAD + sizeof(probe)));
	probe.finished = s->peers[to].finished;
	probe.has_aes = gn_aes_gcm_is_fast();
	memset(datagram, 0, bytes);
	memcpy(datagram + GN_DATAGRAM_HEADER, &probe, sizeof(probe));
	gn_datagram_seal(&s->peers[to].sealer, datagram, bytes);
	return gn_tunnel_socket_send(s->t, &(struct gn_datagram_train){ to, bytes, datagram, bytes }, 1,
				     &(bool){ false });
}

static int request(struct path_survey *s, uint32_t to, enum probe_kind kind, uint32_t bytes)
{
	const struct path_probe probe = { .kind = kind, .bytes = htole32(bytes), .sent = htole64(gn_now()) };

	return send_probe(s, to, probe, bytes);
}

static void handle_probe(void *survey, uint8_t *data, size_t size, gn_time arrived)
{
	struct path_survey *s = survey;
	struct gn_tunnel_payload payload;
	struct path_probe probe;

	if (!gn_datagram_open(&s->opener, data, size, &payload) || payload.lane != GN_PROBE_LANE ||
	    payload.size < sizeof(probe))
		return;
	struct probed_peer *p = &s->peers[payload.from];
	struct gn_tunnel_path *path = &s->t->peers[payload.from].path;

	memcpy(&probe, payload.data, sizeof(probe));
	const gn_time sent = le64toh(probe.sent);

	p->heard = gn_now();
	p->has_finished |= probe.finished;
	s->t->peers[payload.from].uses_aes = probe.has_aes && gn_aes_gcm_is_fast();
	if (!probe.is_answer) {
		probe.is_answer = true;
		probe.sent = htole64(sent + (p->heard - arrived));
		send_probe(s, payload.from, probe, 0);
		return;
	}
	p->round_trip = arrived - GN_MIN(sent, arrived);
	if (probe.kind == TIMING && p->answered < p->sent)
		p->round_trips[p->answered++] = p->round_trip;
	if (probe.kind == SIZE && le32toh(probe.bytes) <= MTU_MAX)
		path->datagram_bytes = GN_MAX(path->datagram_bytes, le32toh(probe.bytes));
}

static uint32_t datagram_bytes(const struct gn_tunnel_peer *peer, uint32_t mtu)
{
	enum { IPV4 = 20, IPV6 = 40, UDP = 8 };

	return mtu - UDP - (IN6_IS_ADDR_V4MAPPED(&peer->address.sin6_addr) ? IPV4 : IPV6);
}

/* Try the next size that is larger than the best so far, and that the local interface accepts. The sizes are
 * tried in turn, so that each gets at least three chances on a lossy path. */
static void probe_size(struct path_survey *s, uint32_t to)
{
	const struct gn_tunnel_peer *peer = &s->t->peers[to];

	for (size_t i = 0; i < GN_ARRAY_LEN(mtus); i++) {
		const uint32_t bytes =
			datagram_bytes(peer, mtus[s->peers[to].sizes_tried++ % GN_ARRAY_LEN(mtus)]);

		if (bytes > peer->path.datagram_bytes && request(s, to, SIZE, bytes) != -EMSGSIZE)
			return;
	}
}

static bool has_all_answers(const struct path_survey *s, const struct probed_peer *p, gn_time now)
{
	if (p->round_trip == GN_NEVER)
		return now > s->began + START_TIMEOUT;
	return p->answered == PROBES ||
	       (p->sent == PROBES && now > p->last_probe + 2 * p->round_trip + ANSWER_TIMEOUT);
}

/* Send to a peer what is due. Return: when to call again, or GN_NEVER if neither side needs more. */
static gn_time advance(struct path_survey *s, uint32_t to, gn_time now)
{
	struct probed_peer *p = &s->peers[to];

	if (now < p->next)
		return p->next;
	p->finished |= has_all_answers(s, p, now);
	if (p->farewells >= FAREWELLS && (p->has_finished || !p->heard || now > p->heard + SILENCE_TIMEOUT))
		return p->next = GN_NEVER;
	if (!p->finished && p->round_trip != GN_NEVER && p->sent < PROBES) {
		p->sent++;
		p->last_probe = now;
		probe_size(s, to);
		request(s, to, TIMING, 0);
		return p->next = now + PROBE_INTERVAL;
	}
	p->farewells += p->finished;
	request(s, to, GREETING, 0);
	return p->next =
		       now + (p->finished && p->farewells <= FAREWELLS ? PROBE_INTERVAL : GREETING_INTERVAL);
}

static int compare_durations(const void *a, const void *b)
{
	const gn_dur x = *(const gn_dur *)a, y = *(const gn_dur *)b;

	return (x > y) - (x < y);
}

static void summarize(struct probed_peer *p, struct gn_tunnel_path *path)
{
	qsort(p->round_trips, p->answered, sizeof(*p->round_trips), compare_durations);
	path->transit = p->answered ? p->round_trips[p->answered / 2] / 2 : GN_NEVER;
	path->probes = PROBES;
	path->lost = PROBES - p->answered;
}

static int survey(struct path_survey *s, const struct gn_cancel_check *cancel, struct gn_err *err)
{
	for (gn_time checked = s->began;;) {
		gn_time now = gn_now(), next = GN_NEVER;

		for (int i = 0; i < GN_TUNNEL_BATCH && gn_tunnel_socket_read(s->t, &s->reader); i++)
			;
		for (uint32_t m = 0; m < s->t->n_machines; m++) {
			const gn_time due = advance(s, m, now);

			next = GN_MIN(next, due);
		}
		if (next == GN_NEVER)
			return 0;
		if (now > checked + CANCEL_INTERVAL) {
			if (cancel && !gn_keep_waiting(cancel))
				return gn_fail(err, -EINTR, "interrupted");
			checked = now;
		}
		now = gn_now();
		const struct timespec timeout = gn_timespec(next - GN_MIN(next, now));

		ppoll(&(struct pollfd){ s->t->socket, POLLIN, 0 }, 1, &timeout, NULL);
	}
}

static void begin_survey(struct path_survey *s, struct gn_tunnels *t)
{
	s->t = t;
	s->began = gn_now();
	s->reader.handle = handle_probe;
	s->reader.context = s;
	for (uint32_t m = 0; m < t->n_machines; m++) {
		struct probed_peer *p = &s->peers[m];

		gn_sealer_init(&p->sealer, t, m, GN_PROBE_LANE, s->began);
		p->round_trip = GN_NEVER;
		/* Staggered probes do not overflow a small receive buffer. */
		p->next = s->began + GREETING_INTERVAL * ((m + t->here) % t->n_machines) / t->n_machines;
		t->peers[m].path = (struct gn_tunnel_path){
			.datagram_bytes = datagram_bytes(&t->peers[m], mtus[GN_ARRAY_LEN(mtus) - 1])
		};
	}
	s->peers[t->here].next = GN_NEVER;
}

int gn_tunnels_measure(struct gn_tunnels *t, const struct gn_cancel_check *cancel, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p)
	struct path_survey *s = gn_alloc(1, sizeof(*s) + t->n_machines * sizeof(*s->peers));
	GN_CLEANUP(gn_free_p)
	struct gn_tunnel_counters *before_run = gn_alloc(t->n_machines, sizeof(*before_run));

	for (uint32_t m = 0; m < t->n_machines; m++)
		t->peers[m].uses_aes = false;
	gn_opener_init(&s->opener, t, before_run);
	begin_survey(s, t);
	const int r = survey(s, cancel, err);

	for (uint32_t m = 0; m < t->n_machines; m++)
		if (m != t->here)
			summarize(&s->peers[m], &t->peers[m].path);
	gn_opener_done(&s->opener);
	return r;
}
