/* SPDX-License-Identifier: MIT */
/*
 * gossipsub: libp2p's GossipSub v1.0 to v1.2 (github.com/libp2p/specs, pubsub/gossipsub) for one topic and
 * without peer scoring. Where the specification leaves a choice, this follows go-libp2p-pubsub.
 * gossipnet-gossip(5) lists the differences.
 */
#include "proto/gossipsub/gossipsub.h"

#include <string.h>

/* A member during one step. */
struct gossipsub {
	const struct gn_cluster *cluster;
	const struct gn_input *in;
	const struct gn_output *out;
	struct gn_gossipsub_head *head;
	struct gn_rumors rumors;
	struct gn_gossipsub_peer *peers; /* sorted by member */
	uint32_t *seen;			 /* the known events, in the order of their arrival */
	struct gn_gossipsub_mark *marks; /* max_events for each peer */
};

typedef bool peer_filter(const struct gossipsub *g, const struct gn_gossipsub_peer *p);
typedef void peer_action(const struct gossipsub *g, struct gn_gossipsub_peer *p);

/* Return the value of a parameter other than a duration. */
static inline uint32_t setting(const struct gossipsub *g, unsigned parameter)
{
	return (uint32_t)g->cluster->parameters[parameter];
}

/* Return the marks of the peer @p, indexed by event. */
static inline struct gn_gossipsub_mark *marks_of(const struct gossipsub *g, const struct gn_gossipsub_peer *p)
{
	return g->marks + (size_t)(p - g->peers) * g->cluster->max_events;
}

/*
 * ---- connections ----
 *
 * Two members are connected if the overlay lists either as a peer of the other. The member that lists the
 * other has dialed; if both do, a hash of the pair decides.
 *
 * Unless the overlay is full, the shared memory holds members + 1 offsets, followed by the connections of
 * each member.
 */

enum {
	/* Every member gets memory for as many peers as the member with the most. This limits the total. */
	PEER_SLOTS_MAX = 1 << 23,
	MEMBERS_MAX = 1 << 20,
	BLOCK = 1 << 14, /* members whose connections are counted in one pass */
};

/* Return true if the overlay lists @peer as a peer of @member. */
static bool lists(const struct gn_cluster *c, uint32_t member, uint32_t peer)
{
	if (!c->peers)
		return true;
	for (uint32_t low = c->first_peer[member], high = c->first_peer[member + 1]; low < high;) {
		const uint32_t middle = low + (high - low) / 2;

		if (c->peers[middle] == peer)
			return true;
		if (c->peers[middle] < peer)
			low = middle + 1;
		else
			high = middle;
	}
	return false;
}

static bool dials(const struct gn_cluster *c, uint32_t member, uint32_t peer)
{
	const uint64_t pair = member < peer ? (uint64_t)member << 32 | peer : (uint64_t)peer << 32 | member;

	if (!lists(c, member, peer))
		return false;
	return !lists(c, peer, member) || (gn_hash(c->seed, pair) & 1) == (member < peer);
}

/* Return true if c->peers[@i], in the list of @member, is the one entry that stands for a connection. */
static bool is_connection(const struct gn_cluster *c, uint32_t member, uint32_t i)
{
	const bool repeated = i > c->first_peer[member] && c->peers[i] == c->peers[i - 1];

	return !repeated && c->peers[i] != member && dials(c, member, c->peers[i]);
}

/* Add the number of connections of each of the @n members from @first on to @counts. */
static void count_connections(const struct gn_cluster *c, uint32_t first, uint32_t n, uint32_t *counts)
{
	for (uint32_t m = 0; m < c->members; m++) {
		for (uint32_t i = c->first_peer[m]; i < c->first_peer[m + 1]; i++) {
			const uint32_t near = m - first, far = c->peers[i] - first;

			if ((near >= n && far >= n) || !is_connection(c, m, i))
				continue;
			if (near < n)
				counts[near]++;
			if (far < n)
				counts[far]++;
		}
	}
}

/* Store the largest number of connections of a member in @ret. Return: false if the overlay is too large.
 *
 * gn_protocol.sizes() needs the result and cannot allocate memory, so the members are counted in blocks. */
static bool most_peers(const struct gn_cluster *c, uint32_t *ret)
{
	const uint32_t limit = PEER_SLOTS_MAX / c->members;

	*ret = c->peers ? 0 : c->members - 1;
	if (c->members > MEMBERS_MAX)
		return false;
	for (uint32_t first = 0; c->peers && first < c->members && *ret <= limit; first += BLOCK) {
		uint32_t counts[BLOCK] = { 0 };

		count_connections(c, first, BLOCK, counts);
		for (uint32_t i = 0; i < BLOCK; i++)
			*ret = counts[i] > *ret ? counts[i] : *ret;
	}
	return *ret <= limit;
}

/* Return the size of the table of connections, which is the cluster's shared memory. */
static size_t connections_size(const struct gn_cluster *c)
{
	return c->peers ? (c->members + 1 + 2 * (size_t)c->first_peer[c->members]) * sizeof(uint32_t) : 0;
}

static void connect_members(const struct gn_cluster *c, void *shared)
{
	if (!c->peers)
		return;
	uint32_t *first = shared, *connections = first + c->members + 1;

	/* Each offset starts at the end of its list, and moves to the start as the list is filled. */
	count_connections(c, 0, c->members, first);
	for (uint32_t m = 0; m < c->members; m++)
		first[m + 1] += first[m];
	for (uint32_t m = c->members; m--;) {
		for (uint32_t i = c->first_peer[m + 1]; i-- > c->first_peer[m];) {
			if (is_connection(c, m, i)) {
				connections[--first[m]] = c->peers[i];
				connections[--first[c->peers[i]]] = m;
			}
		}
	}
}

static uint32_t n_peers_of(const struct gn_cluster *c, uint32_t member)
{
	const uint32_t *first = c->shared;

	return c->peers ? first[member + 1] - first[member] : c->members - 1;
}

/* Fill in the member and the direction of each of g->peers. */
static void list_peers(const struct gossipsub *g)
{
	const struct gn_cluster *c = g->cluster;
	const uint32_t self = g->in->self, *first = c->shared;

	for (uint32_t i = 0; i < g->head->n_peers; i++) {
		const uint32_t member = c->peers ? first[c->members + 1 + first[self] + i] : i + (i >= self);
		uint32_t at = i;

		for (; at && g->peers[at - 1].member > member; at--)
			g->peers[at] = g->peers[at - 1];
		g->peers[at] =
			(struct gn_gossipsub_peer){ .member = member, .outbound = dials(c, self, member) };
	}
}

/* Return the connection to @member, or NULL. */
static struct gn_gossipsub_peer *find_peer(const struct gossipsub *g, uint32_t member)
{
	for (uint32_t low = 0, high = g->head->n_peers; low < high;) {
		const uint32_t middle = low + (high - low) / 2;

		if (g->peers[middle].member == member)
			return &g->peers[middle];
		if (g->peers[middle].member < member)
			low = middle + 1;
		else
			high = middle;
	}
	return NULL;
}

static uint32_t count_peers(const struct gossipsub *g, peer_filter *filter)
{
	uint32_t n = 0;

	for (uint32_t i = 0; i < g->head->n_peers; i++)
		n += filter(g, &g->peers[i]);
	return n;
}

/* Apply @action to @n peers, drawn uniformly from those that pass @filter, or to all if there are fewer.
 *
 * Selection sampling (Knuth, TAOCP volume 2, section 3.4.2, algorithm S). */
static void sample(const struct gossipsub *g, uint32_t n, peer_filter *filter, peer_action *action)
{
	uint32_t left = count_peers(g, filter);

	for (struct gn_gossipsub_peer *p = g->peers; n && left; p++) {
		if (filter(g, p) && gn_random_below(g->in->random, left--) < n) {
			action(g, p);
			n--;
		}
	}
}

/* ---- messages, in the format of enum gn_gossipsub_kind ---- */

/*
 * A queue is full at the limits of go-libp2p-pubsub: 32 messages, and the stream multiplexer's window of
 * 256 KiB. The library then drops any message. Only gossip is dropped here, because it recurs at every
 * heartbeat, whereas a dropped copy can lose an event for good.
 */
enum { QUEUE_MESSAGES = 32, QUEUE_BYTES = 256 << 10 };

static bool is_full(const struct gossipsub *g, const struct gn_gossipsub_peer *to)
{
	const struct gn_stream_backlog backlog = g->out->backlog(g->out->host, to->member);

	return backlog.messages >= QUEUE_MESSAGES && backlog.bytes >= QUEUE_BYTES;
}

static void enqueue(const struct gossipsub *g, const struct gn_gossipsub_peer *to,
		    enum gn_gossipsub_kind kind, uint32_t event, const struct gn_wire_writer *w)
{
	const struct gn_stream_message m = {
		.to = to->member,
		.event = event,
		.data = w->data,
		.size = w->size,
		.kind = (uint8_t)kind,
		.urgent = kind == IDONTWANT,
	};

	if ((kind != IHAVE && kind != IWANT) || !is_full(g, to))
		g->out->stream(g->out->host, &m);
}

/* Queue a control message with at most RPC_WORDS_MAX words. */
static void send_words(const struct gossipsub *g, const struct gn_gossipsub_peer *to,
		       enum gn_gossipsub_kind kind, const uint32_t *words, uint32_t n_words)
{
	struct gn_wire_writer w;

	gn_wire_begin(&w, (uint8_t)kind, 0, 0, g->in->now);
	for (uint32_t i = 0; i < n_words; i++) {
		const uint8_t bytes[] = { (uint8_t)(words[i] >> 24), (uint8_t)(words[i] >> 16),
					  (uint8_t)(words[i] >> 8), (uint8_t)words[i] };

		gn_wire_put_own(&w, bytes, sizeof(bytes));
	}
	enqueue(g, to, kind, GN_NO_EVENT, &w);
}

static void send_event(const struct gossipsub *g, const struct gn_gossipsub_peer *to, uint32_t event)
{
	const struct gn_wire_record record = gn_rumors_record(g->rumors, event);
	struct gn_wire_writer w;

	gn_wire_begin(&w, MESSAGE, 0, 0, g->in->now);
	gn_wire_put_record(&w, &record);
	enqueue(g, to, MESSAGE, event, &w);
}

static bool are_events(const struct gn_cluster *c, const struct gn_gossipsub_rpc *rpc)
{
	for (uint32_t i = 0; i < rpc->n_words; i++) {
		if (rpc->words[i] >= c->max_events)
			return false;
	}
	return rpc->n_words > 0;
}

static bool has_valid_words(const struct gn_cluster *c, const struct gn_gossipsub_rpc *rpc)
{
	switch (rpc->header.kind) {
	case MESSAGE:
		return !rpc->n_words && !rpc->record.note;
	case GRAFT:
	case PRUNE:
		return !rpc->n_words;
	case SUBSCRIBE:
		return rpc->n_words == 4;
	case IHAVE:
	case IWANT:
		return are_events(c, rpc);
	case IDONTWANT:
		return rpc->n_words == 1 && are_events(c, rpc);
	}
	return false;
}

int gn_gossipsub_parse(const struct gn_cluster *c, const struct gn_input *in, struct gn_gossipsub_rpc *ret)
{
	const struct gn_wire_datagram *d = &ret->header;
	const uint8_t *at;
	size_t size;

	if (gn_wire_read_own(c, in->data, in->size, &ret->header, &at, &size) || size % 4)
		return -1;
	if (d->note || d->number || d->has_digest || d->n_records != (d->kind == MESSAGE) ||
	    !gn_wire_matches_stream(d, in))
		return -1;
	for (ret->n_words = 0; ret->n_words < size / 4; at += 4)
		ret->words[ret->n_words++] =
			(uint32_t)at[0] << 24 | (uint32_t)(at[1] << 16 | at[2] << 8 | at[3]);
	if (d->kind == MESSAGE)
		gn_wire_next(d->records, &ret->record);
	return has_valid_words(c, ret) ? 0 : -1;
}

/*
 * ---- subscriptions ----
 *
 * In libp2p, both peers notice the end of a connection and drop their state for it. Here each direction is a
 * stream of its own, and only its sender notices a failure. A member therefore numbers its sessions with each
 * peer, and starts a new session after a restart or a failure.
 *
 * A member that learns of a new session drops the mesh link and echoes the session number. The peer ignores
 * control messages until it gets the echo. Since streams preserve the order, both then agree that there is no
 * mesh link, whatever was lost or still in flight.
 */

enum { REDIAL_WAIT_MAX = 8 }; /* heartbeats */

static void send_subscription(const struct gossipsub *g, struct gn_gossipsub_peer *p)
{
	const uint32_t words[] = { (uint32_t)(p->session >> 32), (uint32_t)p->session,
				   (uint32_t)(p->their_session >> 32), (uint32_t)p->their_session };

	p->redial = 0;
	send_words(g, p, SUBSCRIBE, words, 4);
}

static void end_session(const struct gossipsub *g, struct gn_gossipsub_peer *p)
{
	p->in_mesh = false;
	if (p->subscribed)
		memset(marks_of(g, p), 0, g->cluster->max_events * sizeof(*g->marks));
}

static void subscribe(const struct gossipsub *g)
{
	for (uint32_t i = 0; i < g->head->n_peers; i++) {
		g->peers[i].session = (uint64_t)g->in->life << 32 | 1;
		send_subscription(g, &g->peers[i]);
	}
}

static void join(const struct gossipsub *g);

static void on_subscribe(const struct gossipsub *g, struct gn_gossipsub_peer *p, const uint32_t words[4])
{
	const uint64_t session = (uint64_t)words[0] << 32 | words[1],
		       echo = (uint64_t)words[2] << 32 | words[3];

	if (session > p->their_session) {
		end_session(g, p);
		p->their_session = session;
		send_subscription(g, p);
	}
	if (session == p->their_session && echo == p->session) {
		p->subscribed = true;
		p->redial_wait = 0;
		join(g);
	}
}

/* The first attempt to subscribe again is immediate, and the wait then doubles with each failure. */
static void on_disconnect(const struct gossipsub *g, struct gn_gossipsub_peer *p)
{
	end_session(g, p);
	p->subscribed = false;
	p->session++;
	p->redial = p->redial_wait;
	if (p->redial_wait < REDIAL_WAIT_MAX)
		p->redial_wait = p->redial_wait ? (uint8_t)(2 * p->redial_wait) : 1;
	if (!p->redial)
		send_subscription(g, p);
}

static void redial(const struct gossipsub *g)
{
	for (uint32_t i = 0; i < g->head->n_peers; i++) {
		if (g->peers[i].redial && !--g->peers[i].redial)
			send_subscription(g, &g->peers[i]);
	}
}

/* ---- the mesh: GRAFT and PRUNE of v1.0, with the backoff and outbound quota of v1.1 ---- */

/* Heartbeats to wait after the end of a backoff, because the peer's backoff may have started later. */
enum { BACKOFF_SLACK = 2 };

static bool is_subscribed(const struct gossipsub *g, const struct gn_gossipsub_peer *p)
{
	(void)g;
	return p->subscribed;
}

static bool in_mesh(const struct gossipsub *g, const struct gn_gossipsub_peer *p)
{
	(void)g;
	return p->in_mesh;
}

static bool outbound_in_mesh(const struct gossipsub *g, const struct gn_gossipsub_peer *p)
{
	return p->outbound && in_mesh(g, p);
}

static bool inbound_in_mesh(const struct gossipsub *g, const struct gn_gossipsub_peer *p)
{
	return !p->outbound && in_mesh(g, p);
}

static bool is_eligible(const struct gossipsub *g, const struct gn_gossipsub_peer *p)
{
	return p->subscribed && (!p->backoff || g->in->now > p->backoff + BACKOFF_SLACK * g->cluster->period);
}

static bool is_candidate(const struct gossipsub *g, const struct gn_gossipsub_peer *p)
{
	return !p->in_mesh && is_eligible(g, p);
}

static bool is_outbound_candidate(const struct gossipsub *g, const struct gn_gossipsub_peer *p)
{
	return p->outbound && is_candidate(g, p);
}

static void announce(const struct gossipsub *g, struct gn_gossipsub_peer *p);

/*
 * A new mesh peer has missed the recent events and gets no more gossip, so it is told about them once. This
 * is an addition to the specification, without which events that precede the mesh could be lost.
 */
static void add_to_mesh(const struct gossipsub *g, struct gn_gossipsub_peer *p)
{
	p->in_mesh = true;
	announce(g, p);
}

static void graft(const struct gossipsub *g, struct gn_gossipsub_peer *p)
{
	if (p->in_mesh)
		return;
	send_words(g, p, GRAFT, NULL, 0);
	add_to_mesh(g, p);
}

static void on_prune(const struct gossipsub *g, struct gn_gossipsub_peer *p)
{
	p->in_mesh = false;
	p->backoff = g->in->now + (uint64_t)g->cluster->parameters[BACKOFF];
}

static void prune(const struct gossipsub *g, struct gn_gossipsub_peer *p)
{
	send_words(g, p, PRUNE, NULL, 0);
	on_prune(g, p);
}

static void on_graft(const struct gossipsub *g, struct gn_gossipsub_peer *p)
{
	if (p->in_mesh)
		return;
	if (g->in->now < p->backoff || (!p->outbound && count_peers(g, in_mesh) >= setting(g, MESH_HIGH)))
		prune(g, p);
	else
		add_to_mesh(g, p);
}

/* Join the mesh, unless the member has done so or still waits for subscriptions.
 *
 * A joining member has no mesh in the specification, so its choice ignores the GRAFTs that it has received.
 * It waits for missing subscriptions until its second heartbeat, which is at least a period after its start.
 */
static void join(const struct gossipsub *g)
{
	struct gn_gossipsub_head *h = g->head;

	if (h->joined || (!h->heartbeats && count_peers(g, is_subscribed) < h->n_peers))
		return;
	h->joined = true;
	sample(g, setting(g, MESH_DEGREE), is_eligible, graft);
}

/* Prune @n random peers, but no outbound peer that the quota needs. */
static void shrink(const struct gossipsub *g, uint32_t n)
{
	while (n--) {
		const bool above_quota = count_peers(g, outbound_in_mesh) > setting(g, MESH_OUTBOUND);

		sample(g, 1, above_quota ? in_mesh : inbound_in_mesh, prune);
	}
}

static void maintain_mesh(const struct gossipsub *g)
{
	join(g);
	if (!g->head->joined)
		return;
	const uint32_t degree = count_peers(g, in_mesh);

	if (degree < setting(g, MESH_LOW))
		sample(g, setting(g, MESH_DEGREE) - degree, is_candidate, graft);
	else if (degree > setting(g, MESH_HIGH))
		shrink(g, degree - setting(g, MESH_DEGREE));
	const uint32_t outbound = count_peers(g, outbound_in_mesh);

	if (outbound < setting(g, MESH_OUTBOUND))
		sample(g, setting(g, MESH_OUTBOUND) - outbound, is_outbound_candidate, graft);
}

/*
 * ---- the cache ----
 *
 * Every validation takes the same time, so events enter the cache in the order of their arrival. The cache
 * is therefore the end of the validated part of gossipsub.seen, and needs no work at a heartbeat.
 */

/* The limits of go-libp2p-pubsub. Its limit of 5000 event numbers per peer and heartbeat needs no check,
 * because IHAVES_MAX messages hold fewer. */
enum {
	IHAVES_MAX = 10,       /* per peer and heartbeat */
	IDONTWANTS_MAX = 1000, /* per peer and heartbeat */
	IDONTWANT_HEARTBEATS = 3,
	ANSWERS_MAX = 3, /* to the IWANTs of one peer for one event */
};

static struct gn_gossipsub_event *event_at(const struct gossipsub *g, uint32_t event)
{
	return gn_rumors_extra(g->rumors, event);
}

/* Return true if @event is in one of the newest @windows of the cache. */
static bool is_cached(const struct gossipsub *g, uint32_t event, uint32_t windows)
{
	const struct gn_gossipsub_event *e = event_at(g, event);

	return e->validated && g->head->heartbeats - e->window < windows;
}

static bool is_unwanted(const struct gossipsub *g, const struct gn_gossipsub_peer *p, uint32_t event)
{
	return g->head->heartbeats < marks_of(g, p)[event].unwanted_until;
}

/* ---- events ---- */

/* Start to validate a new event with a payload of @size bytes. @source is NULL for the member's own event. */
static void validate(const struct gossipsub *g, uint32_t event, size_t size,
		     const struct gn_gossipsub_peer *source)
{
	const uint64_t delay = (uint64_t)g->cluster->parameters[VALIDATION];

	event_at(g, event)->valid_at = delay ? g->in->now + delay : gn_soon(g->cluster, g->in->now);
	g->seen[g->head->n_seen++] = event;
	if (!setting(g, USE_IDONTWANT) || size < setting(g, IDONTWANT_SIZE))
		return;
	for (uint32_t i = 0; i < g->head->n_peers; i++) {
		if (g->peers[i].in_mesh && &g->peers[i] != source)
			send_words(g, &g->peers[i], IDONTWANT, &event, 1);
	}
}

/* Return: 0, or -1 if the event exceeds the cluster's limits. */
static int publish(const struct gossipsub *g)
{
	const struct gn_input *in = g->in;
	const bool is_new = in->event < g->cluster->max_events && !gn_rumors_knows(g->rumors, in->event);

	if (gn_take_publish(g->rumors, in, g->out))
		return -1;
	if (is_new)
		validate(g, in->event, in->size + in->length, NULL);
	return 0;
}

static void on_message(const struct gossipsub *g, const struct gn_gossipsub_peer *p,
		       const struct gn_gossipsub_rpc *rpc)
{
	marks_of(g, p)[rpc->record.event].has = true;
	if (gn_take_record(g->rumors, g->in, g->out, &rpc->header, &rpc->record))
		validate(g, rpc->record.event, rpc->record.size + g->in->length, p);
}

/* Return the time at which the next validation ends, or GN_NO_DEADLINE. */
static uint64_t next_valid(const struct gossipsub *g)
{
	const struct gn_gossipsub_head *h = g->head;

	return h->n_validated < h->n_seen ? event_at(g, g->seen[h->n_validated])->valid_at : GN_NO_DEADLINE;
}

static void forward(const struct gossipsub *g, uint32_t event)
{
	const struct gn_rumor *rumor = gn_rumors_at(g->rumors, event);
	const bool floods = !rumor->hop && setting(g, FLOOD_PUBLISH);

	for (uint32_t i = 0; i < g->head->n_peers; i++) {
		const struct gn_gossipsub_peer *p = &g->peers[i];

		if ((floods ? p->subscribed : p->in_mesh) && p->member != rumor->origin &&
		    !marks_of(g, p)[event].has && !is_unwanted(g, p, event))
			send_event(g, p, event);
	}
}

/* Cache and forward the events whose validation has ended. */
static void forward_valid(const struct gossipsub *g)
{
	while (next_valid(g) <= g->in->now) {
		const uint32_t event = g->seen[g->head->n_validated++];

		event_at(g, event)->validated = true;
		event_at(g, event)->window = g->head->heartbeats;
		forward(g, event);
	}
}

static void on_idontwant(const struct gossipsub *g, struct gn_gossipsub_peer *p, uint32_t event)
{
	if (p->idontwants == IDONTWANTS_MAX)
		return;
	p->idontwants++;
	marks_of(g, p)[event].unwanted_until = g->head->heartbeats + IDONTWANT_HEARTBEATS;
	if (setting(g, CANCEL_QUEUED))
		g->out->cancel(g->out->host, p->member, event);
}

/* ---- gossip ---- */

/* Return true if the last of the first @n events that the member has seen is in a gossip window. */
static bool is_gossip(const struct gossipsub *g, uint32_t n)
{
	return n && is_cached(g, g->seen[n - 1], setting(g, GOSSIP_WINDOWS));
}

/* Send IHAVE for the events in the gossip windows, if there are any. */
static void announce(const struct gossipsub *g, struct gn_gossipsub_peer *p)
{
	uint32_t first = g->head->n_validated;

	for (unsigned sent = 0; sent < IHAVES_MAX && is_gossip(g, first); sent++) {
		const uint32_t end = first;

		while (end - first < RPC_WORDS_MAX && is_gossip(g, first))
			first--;
		send_words(g, p, IHAVE, &g->seen[first], end - first);
	}
}

static bool is_outside_mesh(const struct gossipsub *g, const struct gn_gossipsub_peer *p)
{
	(void)g;
	return p->subscribed && !p->in_mesh;
}

/* Emit the gossip of a heartbeat, and reset the limits on control messages. */
static void gossip(const struct gossipsub *g)
{
	for (uint32_t i = 0; i < g->head->n_peers; i++) {
		g->peers[i].ihaves = 0;
		g->peers[i].idontwants = 0;
	}
	if (!is_gossip(g, g->head->n_validated))
		return;
	const uint64_t outside = count_peers(g, is_outside_mesh);
	const uint32_t share = (uint32_t)(outside * setting(g, GOSSIP_FACTOR) / 1000000);
	const uint32_t least = setting(g, GOSSIP_DEGREE);

	sample(g, share > least ? share : least, is_outside_mesh, announce);
}

/* Like go-libp2p-pubsub, a member asks every peer that announces an event until a copy has arrived. */
static void on_ihave(const struct gossipsub *g, struct gn_gossipsub_peer *p,
		     const struct gn_gossipsub_rpc *rpc)
{
	uint32_t wanted[RPC_WORDS_MAX], n = 0;

	if (p->ihaves == IHAVES_MAX)
		return;
	p->ihaves++;
	for (uint32_t i = 0; i < rpc->n_words; i++) {
		if (!gn_rumors_knows(g->rumors, rpc->words[i]))
			wanted[n++] = rpc->words[i];
	}
	if (n)
		send_words(g, p, IWANT, wanted, n);
}

static void on_iwant(const struct gossipsub *g, const struct gn_gossipsub_peer *p,
		     const struct gn_gossipsub_rpc *rpc)
{
	for (uint32_t i = 0; i < rpc->n_words; i++) {
		const uint32_t event = rpc->words[i];
		struct gn_gossipsub_mark *mark = &marks_of(g, p)[event];

		if (is_cached(g, event, setting(g, CACHE_WINDOWS)) && !is_unwanted(g, p, event) &&
		    mark->answers < ANSWERS_MAX) {
			mark->answers++;
			send_event(g, p, event);
		}
	}
}

#define MS	     INT64_C(1000000)
#define MAX_DURATION (24 * 3600 * 1000 * MS)

enum { DEGREE_MAX = 1000, WINDOWS_MAX = 1000 };
enum { LIBP2P, GO, ETHEREUM };

static const char *const profiles[] = { "libp2p", "go", "ethereum", NULL };

static const struct gn_parameter parameters[] = {
	[PROFILE] = { "profile",
		      "GossipSub configuration preset; sets the defaults of period and the other parameters",
		      GN_PARAMETER_CHOICE, 0, 2, profiles, LIBP2P },
	[MESH_DEGREE] = { "mesh_degree", "target number of mesh peers (D)", GN_PARAMETER_WHOLE, 1, DEGREE_MAX,
			  NULL, 6 },
	[MESH_LOW] = { "mesh_low", "number of mesh peers below which a heartbeat grafts (D_low)",
		       GN_PARAMETER_WHOLE, 1, DEGREE_MAX, NULL, 4 },
	[MESH_HIGH] = { "mesh_high", "number of mesh peers above which a heartbeat prunes (D_high)",
			GN_PARAMETER_WHOLE, 1, DEGREE_MAX, NULL, 12 },
	[MESH_OUTBOUND] = { "mesh_outbound",
			    "minimum number of mesh peers that the member has dialed (D_out)",
			    GN_PARAMETER_WHOLE, 0, DEGREE_MAX, NULL, 2 },
	[GOSSIP_DEGREE] = { "gossip_degree", "minimum number of peers that get IHAVE at a heartbeat (D_lazy)",
			    GN_PARAMETER_WHOLE, 0, DEGREE_MAX, NULL, 6 },
	[GOSSIP_FACTOR] = { "gossip_factor",
			    "fraction of the peers outside the mesh that get IHAVE at a heartbeat",
			    GN_PARAMETER_DECIMAL, 0, 1000000, NULL, 250000 },
	[CACHE_WINDOWS] = { "cache_windows",
			    "heartbeats for which a member answers IWANT for an event (mcache_len)",
			    GN_PARAMETER_WHOLE, 1, WINDOWS_MAX, NULL, 5 },
	[GOSSIP_WINDOWS] = { "gossip_windows",
			     "heartbeats for which a member announces an event (mcache_gossip)",
			     GN_PARAMETER_WHOLE, 0, WINDOWS_MAX, NULL, 3 },
	[FLOOD_PUBLISH] = { "flood_publish",
			    "send a member's own events to all its peers instead of its mesh",
			    GN_PARAMETER_SWITCH, 0, 1, NULL, 1 },
	[BACKOFF] = { "backoff", "time after a PRUNE during which the two peers do not graft each other",
		      GN_PARAMETER_DURATION, 1000 * MS, MAX_DURATION, NULL, 60000 * MS },
	[USE_IDONTWANT] = { "idontwant", "tell the mesh peers not to send an event that has arrived",
			    GN_PARAMETER_SWITCH, 0, 1, NULL, 1 },
	[IDONTWANT_SIZE] = { "idontwant_size",
			     "bytes of the smallest payload for which a member sends IDONTWANT",
			     GN_PARAMETER_WHOLE, 0, GN_LARGE_PAYLOAD_MAX, NULL, 1024 },
	[CANCEL_QUEUED] = { "cancel_queued", "on IDONTWANT, also remove the copies that are already queued",
			    GN_PARAMETER_SWITCH, 0, 1, NULL, 0 },
	[VALIDATION] = { "validation", "time that a member needs to validate an event before it forwards it",
			 GN_PARAMETER_DURATION, 0, MAX_DURATION, NULL, 0 },
};

static const struct gn_preset presets[] = {
	{ NULL, 0, "period", 1000 * MS },
	{ "profile", GO, "mesh_low", 5 },
	{ "profile", GO, "flood_publish", 0 },
	{ "profile", ETHEREUM, "period", 700 * MS },
	{ "profile", ETHEREUM, "mesh_degree", 8 },
	{ "profile", ETHEREUM, "mesh_low", 6 },
	{ "profile", ETHEREUM, "cache_windows", 6 },
	{ "profile", ETHEREUM, "flood_publish", 0 },
};

static const char *const message_kinds[] = {
	[MESSAGE] = "message", [SUBSCRIBE] = "subscribe", [GRAFT] = "graft",	     [PRUNE] = "prune",
	[IHAVE] = "ihave",     [IWANT] = "iwant",	  [IDONTWANT] = "idontwant", NULL,
};

/* ---- configuration and memory ---- */

/* The offsets of the parts of a member's body, which starts with the peers. */
struct layout {
	size_t rumors, seen, marks, end;
};

static struct layout lay_out(const struct gn_cluster *c, uint32_t n_peers)
{
	struct layout l = { .rumors = n_peers * sizeof(struct gn_gossipsub_peer) };

	l.seen = l.rumors + gn_rumors_size(c, sizeof(struct gn_gossipsub_event));
	l.marks = l.seen + c->max_events * sizeof(uint32_t);
	l.end = l.marks + (size_t)n_peers * c->max_events * sizeof(struct gn_gossipsub_mark);
	return l;
}

static void sizes(const struct gn_cluster *c, struct gn_sizes *ret)
{
	uint32_t n_peers;

	*ret = (struct gn_sizes){ .head = sizeof(struct gn_gossipsub_head) };
	if (!most_peers(c, &n_peers)) /* prepare() reports this */
		return;
	ret->body = (lay_out(c, n_peers).end + 7) / 8 * 8;
	ret->shared = connections_size(c);
}

static bool is_default(const int64_t *v, unsigned parameter)
{
	return v[parameter] == parameters[parameter].value;
}

static const char *check_parameters(const int64_t *v)
{
	if (v[MESH_LOW] > v[MESH_DEGREE])
		return "mesh_low must not exceed mesh_degree; lower it";
	if (v[MESH_HIGH] < v[MESH_DEGREE])
		return "mesh_high must be at least mesh_degree; raise it";
	if (v[MESH_OUTBOUND] >= v[MESH_LOW] || 2 * v[MESH_OUTBOUND] > v[MESH_DEGREE])
		return "mesh_outbound must be below mesh_low, and at most half of mesh_degree; lower it";
	if (v[CACHE_WINDOWS] < v[GOSSIP_WINDOWS])
		return "cache_windows must be at least gossip_windows; raise it";
	if (!v[GOSSIP_WINDOWS] && !is_default(v, GOSSIP_DEGREE))
		return "gossip_degree has no effect with `gossip_windows: 0`; remove one of them";
	if (!v[GOSSIP_WINDOWS] && !is_default(v, GOSSIP_FACTOR))
		return "gossip_factor has no effect with `gossip_windows: 0`; remove one of them";
	if (!v[USE_IDONTWANT] && v[CANCEL_QUEUED])
		return "cancel_queued has no effect with `idontwant: false`; remove one of them";
	if (!v[USE_IDONTWANT] && !is_default(v, IDONTWANT_SIZE))
		return "idontwant_size has no effect with `idontwant: false`; remove one of them";
	return NULL;
}

static const char *prepare(const struct gn_cluster *c, void *shared)
{
	uint32_t n_peers;

	if (c->avoid_last)
		return "the key `memory` does not apply, because members forward to their mesh; remove it";
	if (c->clock != GN_CLOCK_PERIODIC)
		return "the key `clock` does not apply, because heartbeats are always periodic; remove it";
	if (!most_peers(c, &n_peers))
		return "the overlay is too large: the limits are 1048576 members, and 8388608 for the members "
		       "times the largest number of peers; use fewer members or a sparser overlay, such as k-out";
	connect_members(c, shared);
	return check_parameters(c->parameters);
}

/* ---- inputs ---- */

static void start(const struct gossipsub *g)
{
	g->head->next_heartbeat = gn_first_round(g->cluster, g->in);
	list_peers(g);
	subscribe(g);
}

static void heartbeat(const struct gossipsub *g)
{
	struct gn_gossipsub_head *h = g->head;
	const uint64_t period = g->cluster->period;

	redial(g);
	maintain_mesh(g);
	gossip(g);
	h->heartbeats++; /* shifts the cache */
	/* A member that was paused skips the heartbeats that it missed. */
	h->next_heartbeat = g->in->now + period - (g->in->now - h->next_heartbeat) % period;
}

static int receive(const struct gossipsub *g)
{
	struct gn_gossipsub_peer *p = find_peer(g, g->in->from);
	struct gn_gossipsub_rpc rpc;

	if (!p || gn_gossipsub_parse(g->cluster, g->in, &rpc))
		return -1;
	const enum gn_gossipsub_kind kind = rpc.header.kind;

	if (!p->subscribed && kind != MESSAGE && kind != SUBSCRIBE) /* belongs to an earlier session */
		return 0;
	switch (kind) {
	case MESSAGE:
		on_message(g, p, &rpc);
		break;
	case SUBSCRIBE:
		on_subscribe(g, p, rpc.words);
		break;
	case GRAFT:
		on_graft(g, p);
		break;
	case PRUNE:
		on_prune(g, p);
		break;
	case IHAVE:
		on_ihave(g, p, &rpc);
		break;
	case IWANT:
		on_iwant(g, p, &rpc);
		break;
	case IDONTWANT:
		on_idontwant(g, p, rpc.words[0]);
		break;
	}
	return 0;
}

static int handle_input(const struct gossipsub *g)
{
	const struct gn_input *in = g->in;

	if (in->type == GN_DATAGRAM)
		return receive(g);
	if (in->type == GN_PUBLISH)
		return publish(g);
	if (in->type == GN_START) {
		start(g);
	} else if (in->type == GN_TIMER) {
		forward_valid(g);
		if (g->head->next_heartbeat <= in->now)
			heartbeat(g);
	} else if (in->type == GN_DISCONNECTED) {
		struct gn_gossipsub_peer *p = find_peer(g, in->from);

		if (p)
			on_disconnect(g, p);
	}
	return 0;
}

static int step(const struct gn_cluster *c, void *head, void *body, const struct gn_input *in,
		const struct gn_output *out, uint64_t *deadline)
{
	struct gn_gossipsub_head *h = head;
	uint8_t *bytes = body;

	if (in->type == GN_START)
		h->n_peers = n_peers_of(c, in->self);
	const struct layout l = lay_out(c, h->n_peers);
	const struct gossipsub g = {
		.cluster = c,
		.in = in,
		.out = out,
		.head = h,
		.rumors = { c, &h->rumors, bytes + l.rumors, sizeof(struct gn_gossipsub_event) },
		.peers = body,
		.seen = (void *)(bytes + l.seen),
		.marks = (void *)(bytes + l.marks),
	};

	if (handle_input(&g))
		return -1;
	const uint64_t valid = next_valid(&g);

	*deadline = valid < h->next_heartbeat ? valid : h->next_heartbeat;
	return 0;
}

const struct gn_protocol gn_gossipsub = {
	.abi = GN_PROTOCOL_ABI,
	.name = "gossipsub",
	.help = "libp2p's GossipSub: events travel over a mesh of TCP streams, and gossip repairs the gaps",
	.parameters = parameters,
	.n_parameters = sizeof(parameters) / sizeof(parameters[0]),
	.sizes = sizes,
	.prepare = prepare,
	.step = step,
	.presets = presets,
	.n_presets = sizeof(presets) / sizeof(presets[0]),
	.streams = GN_STREAMS_ALWAYS,
	.message_kinds = message_kinds,
};
