/* SPDX-License-Identifier: MIT */
/*
 * Entering the kernel is what costs in a guest, so an idle node makes no call, a round costs ppoll() and
 * sendmmsg(), an incoming batch ppoll() and recvmmsg(), an answer one sendmmsg(). The clock is read
 * once for each input, right before the protocol sees it, and what the protocol sends leaves
 * right after. Where the kernel can, it writes the time at which a datagram leaves into it: net/cut.h.
 *
 * That is why a node has a wait of its own: in util/loop.h each deadline would cost a third call, and need
 * descriptors that a node may not have (gn_privileges_drop()).
 */
#include "node/gossip_loop.h"

#include <arpa/inet.h>
#include <netinet/in.h>
#include <poll.h>
#include <signal.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/socket.h>

#include "node/socket.h"
#include "plugin/check_output.h"
#include "proto/carry.h"
#include "util/rand.h"

/* Datagrams taken at once: timers are looked at in between, however many come in. */
#define RECEIVE_BATCH 32
/* Datagrams sent at once; a step that sends more leaves in several parts. */
#define SEND_BATCH 32
/* Two readings of two clocks, one after the other, differ by less from what they should, unless somebody has
 * set the machine's clock, or the process had to wait in between. */
#define CLOCK_TOLERANCE GN_MSEC
/* How often the kernel is asked for the datagrams it dropped. */
#define DROPS_EVERY GN_SEC

typedef uint8_t room[GN_DATAGRAM_MAX + 1]; /* one byte more shows that a datagram is too long */

struct batch {
	struct mmsghdr message[RECEIVE_BATCH];
	struct iovec part[RECEIVE_BATCH];
	struct sockaddr_in address[RECEIVE_BATCH];
	room *data; /* for each */
};

/* Room for the one control message that we ask for: when the kernel received the datagram. */
union control {
	struct cmsghdr header; /* for its alignment */
	uint8_t space[CMSG_SPACE(sizeof(struct timespec))];
};

/* Data that a program sends: what the protocol sends to the same member now goes with them. */
struct ride {
	uint32_t to;
	const uint8_t *data;
	size_t size;
	bool waits; /* else nothing is under way */
};

struct gn_loop {
	struct gn_loop_config config;
	const struct gn_topology *topology;
	struct gn_counters *counters;
	const struct gn_protocol *protocol;
	struct gn_cluster cluster;
	void *shared, *state; /* state: the head, then, aligned to 16, the body */
	void *body;
	size_t state_size;
	struct gn_output output;
	struct gn_random random;
	/* The step under way. The protocol may be anybody's: what it answers is
	 * checked before it is carried out. */
	const struct gn_input *input;
	uint32_t n_sent;
	uint64_t n_outputs;
	const char *breach; /* what it did wrong, or NULL */
	uint8_t *known;	    /* by event: was it delivered? */
	bool keeps_members;
	uint8_t *held; /* by member: what this one holds of it, enum gn_state + 1; 0: as at its start */
	/* What the step under way has changed, for the program beside it: that can wait until all is sent. */
	struct gn_belief changes[GN_DOOR_DATA_MAX / sizeof(struct gn_belief)];
	unsigned n_changes;
	gn_time start, now, deadline, drops_asked;
	bool early;	       /* the start may lie ahead */
	uint64_t drops_before; /* in former lives */
	gn_time arrived; /* of the input at hand: at the node, which may be earlier than at this process */
	gn_dur realtime_ahead; /* gn_realtime_ahead() */
	uint32_t next_event;   /* the next one that starts here, or topology->n_events */
	unsigned n_queued;
	struct ride ride;
	struct batch in, out;
	union control control[RECEIVE_BATCH];
};

_Static_assert(SEND_BATCH <= RECEIVE_BATCH, "both use struct batch");

/* This process is the only writer. */
static void add(_Atomic uint64_t *counter, uint64_t n)
{
	atomic_store_explicit(counter, atomic_load_explicit(counter, memory_order_relaxed) + n,
			      memory_order_relaxed);
}

static void read_clock(struct gn_loop *l)
{
	l->now = gn_now();
}

/* A node takes its first step ahead of the run's start, and mostly sleeps through that: thousands that all
 * woke then would make the first of their timers late. But it does nothing before that others could see. */
static void await_start(struct gn_loop *l)
{
	const struct timespec when = gn_timespec(l->start);

	while (l->early && clock_nanosleep(CLOCK_MONOTONIC, TIMER_ABSTIME, &when, NULL) == EINTR)
		;
	l->early = false;
}

static void flush(struct gn_loop *l)
{
	unsigned done = 0;

	while (done < l->n_queued) {
		int n = sendmmsg(l->config.socket, l->out.message + done, l->n_queued - done, MSG_DONTWAIT);

		if (n < 0) {
			if (errno == EINTR)
				continue;
			add(&l->counters->send_errors, 1);
			done++; /* the first one was refused: lost, as on any network */
			continue;
		}
		for (int i = 0; i < n; i++)
			add(&l->counters->bytes_sent, l->out.part[done + (unsigned)i].iov_len);
		add(&l->counters->datagrams_sent, (uint64_t)n);
		done += (unsigned)n;
	}
	l->n_queued = 0;
	l->output.room = l->out.data[0];
}

/* The first breach is kept. */
static bool is_breach(struct gn_loop *l, const char *breach)
{
	if (breach && !l->breach)
		l->breach = breach;
	return l->breach != NULL;
}

/* Send the data that are under way, if what the protocol says has room with them. */
static bool send_ride(struct gn_loop *l, const uint8_t *gossip, size_t size)
{
	struct ride *r = &l->ride;
	const int sent = gn_door_send(l->config.door, l->topology, r->to, gossip, size, r->data, r->size);

	if (!sent)
		return false;
	if (sent < 0) {
		add(&l->counters->send_errors, 1);
	} else {
		add(&l->counters->datagrams_sent, 1);
		add(&l->counters->bytes_sent, (uint64_t)sent);
	}
	r->waits = false;
	return true;
}

static void on_send(void *host, uint32_t to, const uint8_t *data, size_t size)
{
	struct gn_loop *l = host;
	unsigned i = l->n_queued;

	await_start(l);
	l->n_outputs++;
	if (is_breach(l, gn_output_check_send(&l->cluster, l->input, to, data, size, l->n_sent++)))
		return;
	if (l->ride.waits && to == l->ride.to && send_ride(l, data, size))
		return;
	l->out.address[i].sin_addr.s_addr = htonl(gn_address_of(l->topology, to));
	l->out.part[i].iov_len = size;
	if (data != l->output.room)
		memcpy(l->out.data[i], data, size);
	l->output.room = l->out.data[++l->n_queued % SEND_BATCH];
	if (l->n_queued == SEND_BATCH)
		flush(l);
}

static void on_deliver(void *host, const struct gn_delivery *d)
{
	struct gn_loop *l = host;

	await_start(l);
	l->n_outputs++;
	/* Whether the event has been published yet is not known here. */
	if (is_breach(l, gn_output_check_deliver(&l->cluster, l->input, d)) ||
	    is_breach(l, gn_output_check_first(d, true, l->known[d->event])))
		return;
	l->known[d->event] = 1;

	const struct gn_record r = {
		.type = GN_RECORD_ARRIVAL,
		/* The two clocks are read one after the other: nothing arrives before it was sent. */
		.t = GN_MAX(l->arrived, GN_MIN(d->sent, l->now)),
		.sent = d->sent,
		.event = d->event,
		.via = d->via,
		.hop = d->hop,
		.first = d->first != 0,
	};

	if (d->first)
		add(&l->counters->informed, 1);
	if (d->first && l->config.door)
		gn_door_tell(l->config.door,
			     &(struct gn_door_message){ .kind = GN_DOOR_EVENT,
							.event = d->event,
							.member = d->via,
							.hop = d->hop,
							.t = r.t },
			     d->payload, d->size);
	if (d->first || l->topology->log != GN_RECORDS_FIRST)
		gn_ring_write(l->config.own->slice, l->config.own->capacity, &r);
}

static void on_call(void *host, uint32_t round, uint32_t partner)
{
	struct gn_loop *l = host;

	if (is_breach(l, gn_output_check_call(&l->cluster, l->input, partner)))
		return;

	const struct gn_record r = {
		.type = GN_RECORD_CALL,
		.t = l->now,
		.event = round,
		.via = partner,
	};

	await_start(l);
	add(&l->counters->calls, 1);
	/* However many there are, they do not push out arrivals. */
	if (l->topology->log == GN_RECORDS_CALLS)
		gn_ring_write_spare(l->config.own->slice, l->config.own->capacity, &r);
}

/* enum gn_state; -1: it has not heard of the member. */
static int held_of(const struct gn_loop *l, uint32_t member)
{
	const int at_start = l->cluster.n_seeds ? -1 : GN_ALIVE;

	return l->held[member] ? l->held[member] - 1 : at_start;
}

static void tell_changes(struct gn_loop *l)
{
	const struct gn_door_message m = { .kind = GN_DOOR_BELIEFS, .t = l->now };

	if (l->n_changes && l->config.door)
		gn_door_tell(l->config.door, &m, l->changes, l->n_changes * sizeof(*l->changes));
	l->n_changes = 0;
}

static void on_believe(void *host, const struct gn_belief *b)
{
	struct gn_loop *l = host;

	await_start(l);
	l->n_outputs++;
	if (is_breach(l, gn_output_check_believe(&l->cluster, l->input, l->keeps_members, b)) ||
	    is_breach(l, gn_output_check_change(b, held_of(l, b->subject))))
		return;
	l->held[b->subject] = (uint8_t)(b->state + 1);

	const struct gn_record r = gn_record_belief(l->now, b);

	gn_ring_write(l->config.own->slice, l->config.own->capacity, &r);
	l->changes[l->n_changes++] = *b;
	if (l->n_changes == GN_ARRAY_LEN(l->changes))
		tell_changes(l);
}

static int feed(struct gn_loop *l, struct gn_input *in)
{
	const gn_time before = l->deadline;

	in->self = l->config.member;
	in->now = l->now;
	in->random = &l->random;
	in->life = l->config.life;
	l->input = in;
	l->n_sent = 0;
	l->n_outputs = 0;
	int r = l->protocol->step(&l->cluster, l->state, l->body, in, &l->output, &l->deadline);

	flush(l);
	tell_changes(l);
	if (!is_breach(l, gn_output_check_return(in, r, l->n_outputs)))
		is_breach(l, gn_output_check_deadline(in, before, l->deadline));
	return r;
}

/* The next event from @first on that starts here. */
static uint32_t next_own(const struct gn_loop *l, uint32_t first)
{
	uint32_t self = l->topology->gossip.members[l->config.member], e = first;

	while (e < l->topology->n_events && l->topology->events[e].node != self)
		e++;
	return e;
}

static gn_time next_publish(const struct gn_loop *l)
{
	return l->next_event < l->topology->n_events ? l->start + l->topology->events[l->next_event].at
						     : GN_NEVER;
}

static void publish(struct gn_loop *l)
{
	uint8_t payload[GN_PAYLOAD_MAX];
	const struct gn_event_plan *plan = &l->topology->events[l->next_event];
	struct gn_input in = {
		.type = GN_PUBLISH,
		.event = l->next_event,
		.data = payload,
		.size = plan->size,
	};

	/* Any bytes will do, as long as they are the same in each run. */
	for (size_t i = 0; i < sizeof(payload); i++)
		payload[i] = (uint8_t)(l->next_event + i);
	l->next_event = next_own(l, l->next_event + 1);
	l->arrived = l->now;
	feed(l, &in);
}

/* When the schedule woke the node up again: what came or was due before is of
 * that moment. 0: it never slept. */
static gn_time resumed(const struct gn_loop *l)
{
	return atomic_load_explicit(&l->config.own->slice->orders.resumed, memory_order_relaxed);
}

/* Something has been there, or due, since @since, and gets its turn now: whoever stops or starves the process
 * is found out by the longest wait. What the schedule let sleep did not wait, nor what comes after the end.
 */
static void count_wait(struct gn_loop *l, gn_time since)
{
	const gn_time ended = atomic_load_explicit(&l->config.own->control->ended, memory_order_relaxed);
	const gn_time until = ended ? GN_MIN(ended, l->now) : l->now;
	_Atomic uint64_t *longest = &l->counters->stalled;

	if (since > resumed(l) && until > since &&
	    until - since > atomic_load_explicit(longest, memory_order_relaxed))
		atomic_store_explicit(longest, until - since, memory_order_relaxed);
}

static void count_lateness(struct gn_counters *c, gn_dur late)
{
	_Atomic uint32_t *bucket = &c->lateness[gn_lateness_bucket(late)];

	atomic_store_explicit(bucket, atomic_load_explicit(bucket, memory_order_relaxed) + 1,
			      memory_order_relaxed);
	if (late > atomic_load_explicit(&c->lateness_max, memory_order_relaxed))
		atomic_store_explicit(&c->lateness_max, late, memory_order_relaxed);
	add(&c->timers, 1);
}

/* Do what is due, and leave the present time in @l->now. */
static void do_due(struct gn_loop *l)
{
	read_clock(l);
	if (l->deadline <= l->now) {
		count_wait(l, l->deadline);
		if (l->deadline > resumed(l))
			count_lateness(l->counters, l->now - l->deadline);
		feed(l, &(struct gn_input){ .type = GN_TIMER });
		read_clock(l);
	}
	while (next_publish(l) <= l->now) {
		count_wait(l, next_publish(l));
		publish(l);
		read_clock(l);
	}
}

/* After the end of the run what is under way still arrives, so that sent and received can be compared. */
static bool is_quiet(const struct gn_loop *l)
{
	return atomic_load_explicit(&l->config.own->control->quiet, memory_order_relaxed);
}

/* It was told to leave, maybe while it slept: it publishes nothing more. */
static bool is_leaving(const struct gn_loop *l)
{
	return atomic_load_explicit(&l->config.own->slice->orders.leave, memory_order_relaxed);
}

/* Read the clock, and see whether that with which the kernel stamps has been set. */
static void read_clocks(struct gn_loop *l)
{
	struct timespec ts;

	for (int tries = 0; tries < 3; tries++) {
		clock_gettime(CLOCK_REALTIME, &ts);
		read_clock(l);
		const gn_dur ahead = (gn_time)ts.tv_sec * GN_SEC + (gn_time)ts.tv_nsec - l->now;

		if (ahead - l->realtime_ahead + CLOCK_TOLERANCE < 2 * CLOCK_TOLERANCE)
			return;
	}
	l->realtime_ahead = gn_realtime_ahead();
}

/* When the kernel received a datagram, CLOCK_MONOTONIC. A process that waits for its turn does
 * not make the network slower. */
static gn_time arrival_of(const struct gn_loop *l, struct msghdr *m)
{
	struct cmsghdr *c = CMSG_FIRSTHDR(m);
	struct timespec ts;

	if (!c || c->cmsg_level != SOL_SOCKET || c->cmsg_type != SCM_TIMESTAMPNS)
		return l->now;
	memcpy(&ts, CMSG_DATA(c), sizeof(ts));
	gn_time t = (gn_time)ts.tv_sec * GN_SEC + (gn_time)ts.tv_nsec - l->realtime_ahead;

	return GN_MIN(GN_MAX(t, resumed(l)), l->now);
}

/* Is one more of the next datagrams to be ignored? */
static bool is_to_ignore(struct gn_loop *l)
{
	_Atomic uint32_t *left = &l->config.own->slice->orders.drop_next;

	if (!atomic_load_explicit(left, memory_order_relaxed))
		return false;
	atomic_fetch_sub_explicit(left, 1, memory_order_relaxed);
	add(&l->counters->ignored, 1);
	return true;
}

/* Does a datagram bring an event whose time has not come? No node can know of it. A protocol with a format of
 * its own has to look for itself. */
static bool is_forged(const struct gn_loop *l, const struct gn_input *in)
{
	const struct gn_topology *t = l->topology;
	struct gn_wire_datagram d;
	struct gn_wire_record r;
	const uint8_t *own;
	size_t size;

	if (!t->n_events || l->now >= l->start + t->events[t->n_events - 1].at ||
	    gn_wire_read_own(&l->cluster, in->data, in->size, &d, &own, &size))
		return false;
	for (uint32_t k = 0; k < d.n_records; k++) {
		d.records = gn_wire_next(d.records, &r);
		if (r.event < t->n_events && l->now < l->start + t->events[r.event].at)
			return true;
	}
	return false;
}

/* From the member with this address. */
static void take_gossip(struct gn_loop *l, uint32_t ip, const uint8_t *data, size_t size)
{
	struct gn_input in = { .type = GN_DATAGRAM,
			       .data = data,
			       .size = size,
			       .from = gn_addresses_find(l->config.addresses, ip) };

	/* Nobody sends to itself: that a protocol may rely on. */
	if (in.from == GN_NONE || in.from == l->config.member || is_forged(l, &in) || feed(l, &in))
		add(&l->counters->malformed, 1);
}

static void receive_one(struct gn_loop *l, unsigned i)
{
	struct mmsghdr *m = &l->in.message[i];
	const struct sockaddr_in *from = &l->in.address[i];

	add(&l->counters->datagrams_received, 1);
	add(&l->counters->bytes_received, m->msg_len);
	if (i) /* for the first it has just been read */
		read_clock(l);
	l->arrived = arrival_of(l, &m->msg_hdr);
	count_wait(l, l->arrived);
	if (is_quiet(l) || is_to_ignore(l))
		return;
	if (from->sin_port != htons(l->config.topology->gossip.port) || m->msg_hdr.msg_flags & MSG_TRUNC)
		add(&l->counters->malformed, 1);
	else
		take_gossip(l, ntohl(from->sin_addr.s_addr), l->in.data[i], m->msg_len);
}

static int receive(struct gn_loop *l, struct gn_err *err)
{
	for (unsigned i = 0; i < RECEIVE_BATCH; i++) {
		struct msghdr *m = &l->in.message[i].msg_hdr;

		m->msg_namelen = sizeof(l->in.address[i]);
		m->msg_control = &l->control[i];
		m->msg_controllen = sizeof(l->control[i]);
	}
	int n = recvmmsg(l->config.socket, l->in.message, RECEIVE_BATCH, MSG_DONTWAIT, NULL);

	if (n < 0)
		return errno == EAGAIN || errno == EINTR ? 0 : gn_fail(err, -errno, "receiving: %m");
	read_clocks(l);
	for (unsigned i = 0; i < (unsigned)n; i++)
		receive_one(l, i);
	return 0;
}

/* ---- programs ---- */

/* An event that no file has: its number was given to nobody else. */
static void publish_now(struct gn_loop *l, const struct gn_door *d)
{
	const uint32_t event = d->message.event;

	if (event < l->topology->n_events || event >= l->cluster.max_events || l->known[event] ||
	    d->size > l->cluster.max_payload)
		return;
	l->arrived = l->now;
	feed(l, &(struct gn_input){ .type = GN_PUBLISH, .event = event, .data = d->rest, .size = d->size });
}

static void send_data(struct gn_loop *l, const struct gn_door *d)
{
	const uint32_t to = d->message.member;

	if (to >= l->cluster.members || to == l->config.member)
		return;
	l->ride = (struct ride){ .to = to, .data = d->rest, .size = d->size, .waits = true };
	l->input = &(struct gn_input){
		.type = GN_TIMER, .self = l->config.member, .now = l->now, .random = &l->random, .from = to
	};
	l->n_sent = 0;
	gn_carry(l->protocol, &l->cluster, l->state, l->body, l->input, &l->output);
	flush(l);
	if (l->ride.waits)
		send_ride(l, NULL, 0);
}

/* What another member's program sends to this one's. */
static void take_data(struct gn_loop *l, struct gn_door *d)
{
	const uint32_t from = gn_addresses_find(l->config.addresses, d->from);

	add(&l->counters->datagrams_received, 1);
	add(&l->counters->bytes_received, GN_DOOR_FRAME + d->gossip_size + d->size);
	if (from == GN_NONE || from == l->config.member || is_quiet(l) || is_to_ignore(l))
		return;
	l->arrived = arrival_of(l, &d->header);
	if (d->gossip_size)
		take_gossip(l, d->from, d->gossip, d->gossip_size);
	gn_door_tell(d, &(struct gn_door_message){ .kind = GN_DOOR_DATA, .member = from, .t = l->now },
		     d->rest, d->size);
}

static void open_door(struct gn_loop *l)
{
	struct gn_door *d = l->config.door;
	int r;

	for (unsigned i = 0; i < RECEIVE_BATCH && (r = gn_door_read(d)) >= 0; i++) {
		read_clocks(l);
		if (r && d->from)
			take_data(l, d);
		else if (r && !is_quiet(l) && !is_leaving(l) && d->message.kind == GN_DOOR_PUBLISH)
			publish_now(l, d);
		else if (r && !is_quiet(l) && !is_leaving(l) && d->message.kind == GN_DOOR_SEND)
			send_data(l, d);
	}
}

/* ---- waiting ---- */

static void ask_for_drops(struct gn_loop *l)
{
	const uint32_t door = l->config.door ? gn_socket_drops(l->config.door->fd) : 0;

	l->drops_asked = l->now;
	atomic_store_explicit(&l->counters->socket_drops,
			      l->drops_before + gn_socket_drops(l->config.socket) + door,
			      memory_order_relaxed);
}

/* Sleep until something is due or comes in. Return: 1: stop; 0; -Exxx. */
static int wait_and_receive(struct gn_loop *l, struct gn_err *err)
{
	enum { SOCKET, STOP, DOOR };
	struct pollfd fds[] = {
		[SOCKET] = { .fd = l->config.socket, .events = POLLIN },
		[STOP] = { .fd = l->config.stop_fd, .events = POLLIN },
		[DOOR] = { .fd = l->config.door ? l->config.door->fd : -1, .events = POLLIN },
	};
	gn_time wake = is_quiet(l) || is_leaving(l) ? GN_NEVER : GN_MIN(l->deadline, next_publish(l));
	struct timespec left = gn_timespec(wake > l->now ? wake - l->now : 0);

	if (ppoll(fds, GN_ARRAY_LEN(fds), wake == GN_NEVER ? NULL : &left, NULL) < 0)
		return errno == EINTR ? 0 : gn_fail(err, -errno, "waiting: %m");
	if (l->early) { /* what is due at the start comes first */
		await_start(l);
		return 0;
	}
	if (fds[STOP].revents)
		return 1;
	if (fds[DOOR].revents)
		open_door(l);
	return fds[SOCKET].revents ? receive(l, err) : 0;
}

/* After SIGSTOP and SIGCONT ppoll() goes on with what was left of its time, which is late. With a handler it
 * comes back instead, and the time that is left is counted anew. */
static void on_continue(int signal GN_UNUSED)
{
}

/* In a later life, what was to be published before is past: before the moment that the parent says, which
 * tells from the same one what is never published. */
static void begin(struct gn_loop *l, gn_time start)
{
	const gn_time born = atomic_load_explicit(&l->config.own->slice->orders.born, memory_order_relaxed);

	l->early = true;
	l->start = l->now = start;
	l->realtime_ahead =
		atomic_load_explicit(&l->config.own->control->realtime_ahead, memory_order_relaxed);
	l->drops_before = atomic_load_explicit(&l->counters->socket_drops, memory_order_relaxed);
	if (l->config.life) /* also if it was made to sleep before it ran */
		l->now = born;
	while (next_publish(l) < born)
		l->next_event = next_own(l, l->next_event + 1);
	l->drops_asked = l->now;
	feed(l, &(struct gn_input){ .type = GN_START });
	if (!l->config.life && l->deadline != GN_NEVER)
		atomic_store_explicit(&l->counters->phase, l->deadline - start, memory_order_relaxed);
}

/* Whoever keeps no members calls its partners a last time, before its time. */
static void take_leave(struct gn_loop *l)
{
	if (!is_leaving(l) || is_quiet(l) || (l->deadline == GN_NEVER && !l->keeps_members))
		return;
	read_clock(l);
	if (l->keeps_members) {
		feed(l, &(struct gn_input){ .type = GN_LEAVE });
		return;
	}
	l->deadline = GN_MIN(l->deadline, l->now);
	feed(l, &(struct gn_input){ .type = GN_TIMER });
}

int gn_loop_run(struct gn_loop *l, gn_time start, struct gn_err *err)
{
	int r = 0;

	signal(SIGCONT, on_continue);
	begin(l, start);
	while (!r && !l->breach) {
		if (!is_quiet(l) && !is_leaving(l))
			do_due(l);
		if (l->now >= l->drops_asked + DROPS_EVERY)
			ask_for_drops(l);
		r = wait_and_receive(l, err);
	}
	if (r > 0)
		take_leave(l);
	if (is_quiet(l)) { /* one that stood still to the end has missed what was due before */
		read_clock(l);
		count_wait(l, GN_MIN(l->deadline, next_publish(l)));
	}
	ask_for_drops(l);
	if (l->breach)
		return gn_fail(err, -EPROTO,
			       "protocol %s %s, %.6f s after the start: it breaks gossipnet-protocol(3)",
			       l->protocol->name, l->breach, (double)(l->now - start) / GN_SEC);
	return r < 0 ? r : 0;
}

static int make_protocol(struct gn_loop *l, struct gn_err *err)
{
	const struct gn_topology *t = l->topology;
	struct gn_sizes sizes = { 0 };

	l->protocol = t->gossip.protocol;
	l->cluster = gn_live_cluster_of(t);
	l->keeps_members = gn_keeps_members(l->protocol, &l->cluster);
	l->protocol->sizes(&l->cluster, &sizes);
	sizes.head = (sizes.head + 15) / 16 * 16;
	l->state_size = sizes.head + sizes.body;
	l->state = calloc(1, l->state_size + 1);
	l->shared = calloc(1, sizes.shared + 1);
	l->known = calloc(l->cluster.max_events, 1);
	l->held = calloc(l->keeps_members ? l->cluster.members : 1, 1);
	if (!l->state || !l->shared || !l->known || !l->held)
		return gn_fail(err, -ENOMEM, "no memory for the protocol's state");
	l->body = (uint8_t *)l->state + sizes.head;
	const char *wrong = l->protocol->prepare ? l->protocol->prepare(&l->cluster, l->shared) : NULL;

	l->cluster.shared = l->shared;
	return wrong ? gn_fail(err, -EINVAL, "%s: %s", l->protocol->name, wrong) : 0;
}

static int prepare(struct batch *b, uint16_t port)
{
	/* Not cleared: most nodes never touch more than a page of it. */
	b->data = malloc(RECEIVE_BATCH * sizeof(*b->data));
	if (!b->data)
		return -ENOMEM;
	for (unsigned i = 0; i < RECEIVE_BATCH; i++) {
		b->address[i].sin_family = AF_INET;
		b->address[i].sin_port = htons(port);
		b->part[i] = (struct iovec){ .iov_base = b->data[i], .iov_len = sizeof(b->data[i]) };
		b->message[i].msg_hdr = (struct msghdr){
			.msg_name = &b->address[i],
			.msg_namelen = sizeof(b->address[i]),
			.msg_iov = &b->part[i],
			.msg_iovlen = 1,
		};
	}
	return 0;
}

/* Zeros again. Most of it is for events that nobody may ever publish, and was never touched: that takes no
 * memory afterwards either, and what was touched stays in its place. */
static void clear(uint8_t *data, size_t size)
{
	enum { PAGES = 256 };
	const size_t page = (size_t)sysconf(_SC_PAGESIZE), head = GN_MIN(size, -(uintptr_t)data % page);
	uint8_t *at = data + head, *const end = at + (size - head) / page * page;
	unsigned char resident[PAGES];

	memset(data, 0, head);
	memset(end, 0, (size_t)(data + size - end));
	for (size_t n; at < end; at += n * page) {
		n = GN_MIN((size_t)(end - at) / page, (size_t)PAGES);
		if (mincore(at, n * page, resident) < 0)
			memset(resident, 1, sizeof(resident));
		for (size_t i = 0, alike; i < n; i += alike) {
			for (alike = 1; i + alike < n && !((resident[i + alike] ^ resident[i]) & 1); alike++)
				;
			if (resident[i] & 1 || madvise(at + i * page, alike * page, MADV_DONTNEED) < 0)
				memset(at + i * page, 0, alike * page);
		}
	}
}

/* All that an instance knows: as it was before its start. */
static void forget_all(struct gn_loop *l)
{
	l->random.state = gn_rand_seed(l->topology->seed, GN_RAND_PROTOCOL,
				       gn_rand_life(l->config.member, l->config.life));
	clear(l->state, l->state_size);
	memset(l->known, 0, l->cluster.max_events);
	if (l->keeps_members)
		memset(l->held, 0, l->cluster.members);
	l->next_event = next_own(l, 0);
	l->deadline = GN_NEVER;
	l->breach = NULL;
}

/* What a node does in a run, once: its start, a round, an answer. */
static void act_once(struct gn_loop *l)
{
	const uint32_t other = l->config.member ? 0 : 1;
	struct gn_err err;

	read_clock(l);
	feed(l, &(struct gn_input){ .type = GN_START });
	l->deadline = l->now;
	do_due(l);
	memcpy(l->in.data[0], l->out.data[0], GN_DATAGRAM_MAX);
	if (other < l->cluster.members)
		feed(l, &(struct gn_input){ .type = GN_DATAGRAM,
					    .from = other,
					    .data = l->in.data[0],
					    .size = l->out.part[0].iov_len });
	l->deadline = l->now;
	wait_and_receive(l, &err);
	receive(l, &err);
}

/*
 * The first time that a process does something, the kernel has to find each page that it touches. In a guest
 * that is a millisecond for each node: hundreds of nodes, whose first rounds all come within one period,
 * would be late by half of it. So a node goes through all of it before it says that it is ready; nothing of
 * that can be seen outside: it has no socket, and counts and logs into memory of its own.
 */
static int rehearse(struct gn_loop *l, struct gn_err *err)
{
	enum { RECORDS = 64 };
	const struct gn_loop_config real = l->config;
	GN_CLEANUP(gn_free_p)
	struct gn_slice *stage = aligned_alloc(_Alignof(struct gn_slice),
					       sizeof(*stage) + RECORDS * sizeof(stage->records[0]));
	const struct gn_own own = { .control = real.own->control, .slice = stage, .capacity = RECORDS };

	if (!stage)
		return gn_fail(err, -ENOMEM, "no memory for the node's rehearsal");
	memset(stage, 0, sizeof(*stage));
	l->config.own = &own;
	l->config.socket = -1;
	l->config.door = NULL;
	l->counters = &stage->counters;
	act_once(l);
	l->config = real;
	l->counters = &real.own->slice->counters;
	forget_all(l);
	return 0;
}

int gn_loop_new(const struct gn_loop_config *config, struct gn_loop **ret, struct gn_err *err)
{
	GN_CLEANUP(gn_loop_free_p) struct gn_loop *l = calloc(1, sizeof(*l));

	if (!l)
		return gn_fail(err, -ENOMEM, "no memory for the node's loop");
	l->config = *config;
	l->topology = config->topology;
	l->counters = &config->own->slice->counters;
	int r = prepare(&l->in, config->topology->gossip.port);

	if (r == 0)
		r = prepare(&l->out, config->topology->gossip.port);
	if (r)
		return gn_fail(err, r, "no memory for datagrams");
	l->output = (struct gn_output){ .host = l,
					.send = on_send,
					.deliver = on_deliver,
					.call = on_call,
					.believe = on_believe,
					.room = l->out.data[0] };
	r = make_protocol(l, err);
	if (r == 0)
		r = rehearse(l, err);
	if (r)
		return r;
	*ret = gn_steal_ptr(&l);
	return 0;
}

struct gn_loop *gn_loop_free(struct gn_loop *l)
{
	if (l) {
		free(l->state);
		free(l->shared);
		free(l->known);
		free(l->held);
		free(l->in.data);
		free(l->out.data);
		free(l);
	}
	return NULL;
}
