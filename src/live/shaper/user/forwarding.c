/* SPDX-License-Identifier: MIT */
#include "live/shaper/user/forwarding.h"

#include <string.h>
#include <sys/eventfd.h>

#define CLOCK_STEP  GN_MSEC	    /* a larger change of the clock offset means that the clock was set */
#define NAP_MAX	    (2 * GN_MSEC)   /* longest sleep during which the ring is not watched */
#define NAP_MIN	    (100 * GN_USEC) /* under load, departures within this time share one wakeup */
#define LONG_SLEEP  (500 * GN_USEC) /* after this time the CPU is likely to be idle, and slow to wake */
#define LEAD_MAX    (250 * GN_USEC)
#define LEAD_STEP   (2 * GN_USEC)
#define CREDIT_MASK UINT64_C(0xffffffff)

enum { EXCHANGE_INTERVAL = 128 };    /* events after which a busy thread attends to the tunnels */
enum { NAP_BUFFER_BYTES = 4 << 20 }; /* holds what arrives at 10 Gbit/s during the longest nap */

/* ---- lateness over several hops ---- */

static bool forwards(const struct gn_topology *t, uint32_t link_end)
{
	return t->nodes[gn_sender_of(t, link_end)].kind != GN_HOST;
}

static _Atomic uint64_t *credit_of(struct gn_workers *all, uint64_t fingerprint)
{
	return &all->credits[fingerprint % GN_CREDITS];
}

static void note_lateness(struct gn_workers *all, const struct gn_frame *f, gn_time due, gn_time now)
{
	const gn_dur lateness = now - due;
	const uint64_t fingerprint = forwards(all->links.t, f->direction ^ 1) ? gn_frame_fingerprint(f) : 0;

	if (!fingerprint)
		return;
	atomic_store_explicit(credit_of(all, fingerprint),
			      (fingerprint & ~CREDIT_MASK) | GN_MIN(lateness, CREDIT_MASK),
			      memory_order_relaxed);
	if (all->tunnels)
		all->origins[fingerprint % GN_CREDITS] = f->received > due ? f->origin : 0;
}

/* Return how late a frame, which returned at the time @t, left its previous link. The next link's delay is
 * shortened by that much. */
static gn_dur earlier_lateness(struct gn_workers *all, struct gn_frame *f, gn_time t)
{
	const uint64_t fingerprint = forwards(all->links.t, f->direction) ? gn_frame_fingerprint(f) : 0;
	const uint64_t credit = atomic_load_explicit(credit_of(all, fingerprint), memory_order_relaxed);

	if (!fingerprint || (credit ^ fingerprint) & ~CREDIT_MASK)
		return 0;
	f->origin = all->tunnels ? all->origins[fingerprint % GN_CREDITS] : 0;
	f->received = f->origin ? t : 0;
	return credit & CREDIT_MASK;
}

/* ---- tunnels ---- */

static void note_arrival(struct gn_worker *w, gn_time t)
{
	w->load.frames++;
	w->arrival_gap = t - GN_MIN(t, w->last_arrival);
	w->last_arrival = t;
}

static void export(struct gn_forwarder *fw, uint32_t machine, const struct gn_frame *f, gn_time t)
{
	gn_tunnel_sender_add(&((struct gn_worker *)fw)->sender, machine, f, t);
}

static void import(struct gn_worker *w, struct gn_frame *f, gn_time t)
{
	note_arrival(w, f->received);
	gn_forwarder_import(&w->forwarder, f, t);
}

/* Runs in the first thread. The directions are divided as by gn_packet_io_select(). */
static void distribute(void *workers, struct gn_frame *f, gn_time t)
{
	struct gn_workers *all = workers;
	const uint32_t k = (f->direction + 1) / 2 % all->n;
	struct gn_worker *w = &all->each[k];

	if (!k) {
		import(w, f, t);
		return;
	}
	pthread_mutex_lock(&w->inbox_lock);
	all->to_wake |= (uint32_t)!w->inbox.n << k;
	if (gn_departures_add(&w->inbox, f, t))
		free(f); /* it counts as lost on the way */
	pthread_mutex_unlock(&w->inbox_lock);
}

static void read_tunnels(struct gn_worker *w)
{
	struct gn_workers *all = w->all;

	if (w == all->each) {
		gn_tunnel_receive(all->receiver);
		for (; all->to_wake; all->to_wake &= all->to_wake - 1)
			eventfd_write(all->each[__builtin_ctz(all->to_wake)].wake, 1);
		return;
	}
	pthread_mutex_lock(&w->inbox_lock);
	while (w->inbox.n) {
		const gn_time t = gn_departures_next(&w->inbox);

		import(w, gn_departures_take(&w->inbox), t);
	}
	pthread_mutex_unlock(&w->inbox_lock);
}

/* ---- frames ---- */

/* Send the batch. The kernel delivers the frames one after the other, so their times are interpolated. */
static void flush(struct gn_worker *w)
{
	const uint32_t n = w->io.n_outgoing;

	if (!n)
		return;
	const gn_time began = gn_now();

	for (struct gn_outgoing *o = w->io.outgoing; o < w->io.outgoing + n; o++) {
		note_lateness(w->all, o->frame, o->due, began);
		/* The lateness that a transit causes is counted for the tunnel, not for the shaper. */
		o->due = GN_MIN(GN_MAX(o->due, o->frame->received), began);
	}
	gn_packet_io_send(&w->io);
	w->forwarder.now = n > 1 ? gn_now() : began;
	for (uint32_t i = 0; i < n; i++)
		gn_load_add_lateness(&w->load,
				     began + (w->forwarder.now - began) * i / n - w->io.outgoing[i].due);
}

static void transmit(struct gn_forwarder *fw, struct gn_frame *f, gn_time due)
{
	struct gn_worker *w = (struct gn_worker *)fw;

	gn_packet_io_add(&w->io, f, due);
	if (w->io.n_outgoing == GN_SEND_BATCH)
		flush(w);
}

static void receive(struct gn_worker *w, gn_time t)
{
	struct gn_frame *f = gn_packet_io_receive(&w->io);

	note_arrival(w, t);
	if (!f)
		w->load.missed++;
	else if (t < w->all->links.diversions->since[f->direction])
		free(f); /* the kernel has forwarded it */
	else
		gn_forwarder_enter(&w->forwarder, f, t - earlier_lateness(w->all, f, t));
}

/* Return the current time, and follow the system clock if it was set. */
static gn_time read_clocks(struct gn_worker *w)
{
	struct timespec real;

	clock_gettime(CLOCK_REALTIME, &real);
	const gn_time now = gn_now();
	const int64_t error =
		(int64_t)((gn_time)real.tv_sec * GN_SEC + (gn_time)real.tv_nsec - w->clock_offset - now);

	if (llabs(error) > (int64_t)CLOCK_STEP)
		w->clock_offset = gn_realtime_offset();
	return now;
}

/* Return the time of the oldest unread frame, or GN_NEVER. A frame that was stamped before the clock was set
 * back counts as arriving @now. */
static gn_time next_arrival(const struct gn_worker *w, gn_time now)
{
	const gn_time stamp = gn_packet_io_peek(&w->io), t = stamp - w->clock_offset;

	if (stamp == GN_NEVER)
		return GN_NEVER;
	return t > now && t > gn_now() + CLOCK_STEP ? now : t;
}

/* Handle all arrivals and departures up to the present. */
static void step(struct gn_worker *w)
{
	const gn_time now = w->forwarder.now = w->handled = read_clocks(w);

	for (uint32_t events = 0;; events++) {
		if (w->all->tunnels && events % EXCHANGE_INTERVAL == 0) {
			gn_tunnel_sender_flush(&w->sender);
			read_tunnels(w);
		}
		const gn_time arrival = next_arrival(w, now);
		const gn_time departure = gn_forwarder_next(&w->forwarder);

		if (GN_MIN(arrival, departure) > now)
			break;
		if (departure <= arrival)
			gn_forwarder_depart(&w->forwarder);
		else
			receive(w, arrival);
	}
	flush(w);
	gn_tunnel_sender_flush(&w->sender);
	gn_forwarder_settle(&w->forwarder, now);
}

/* ---- sleeping ---- */

struct sleep {
	gn_time until; /* or GN_NEVER */
	bool watches;  /* an arriving frame ends the sleep */
	bool early;    /* the sleep ends w->lead before the next departure */
};

/*
 * Waking for an arrival costs as much as forwarding the frame. No frame leaves sooner than the shortest
 * delay, so under load the thread ignores the ring for up to that time. After a long sleep, the thread
 * wakes early and spins until the departure, because an idle CPU responds slowly.
 */
static struct sleep plan_sleep(const struct gn_worker *w, gn_time now)
{
	const gn_time due = gn_forwarder_deadline(&w->forwarder, w->all->min_delay);
	const gn_dur nap = GN_MIN(w->all->min_delay, NAP_MAX);
	const gn_time nap_end = w->handled + nap;
	const bool has_frames = due != GN_NEVER || w->forwarder.exported.n;

	if (has_frames && w->arrival_gap < nap / 4 && now < w->last_arrival + nap)
		return (struct sleep){ .until = GN_MIN(GN_MAX(due, now + NAP_MIN), nap_end) };
	if (due != GN_NEVER && due > now + LONG_SLEEP && !w->all->has_exact_timers)
		return (struct sleep){ .until = due - w->lead, .watches = due > nap_end, .early = true };
	return (struct sleep){ .until = due, .watches = due > nap_end };
}

/* Return: whether the sleep lasted until its planned end. */
static bool sleep_for(const struct gn_worker *w, const struct sleep *s, gn_time now)
{
	const struct gn_workers *all = w->all;
	const bool watches_tunnels = all->tunnels && w == all->each && (s->watches || all->small_buffer);
	struct pollfd fds[] = { { w->wake, POLLIN, 0 },
				{ s->watches ? w->io.fd : -1, POLLIN, 0 },
				{ watches_tunnels ? all->tunnels->socket : -1, POLLIN, 0 } };
	const struct timespec timeout = gn_timespec(s->until - now);
	eventfd_t ignored;
	const int ready = ppoll(fds, GN_ARRAY_LEN(fds), s->until == GN_NEVER ? NULL : &timeout, NULL);

	if (fds[0].revents)
		eventfd_read(w->wake, &ignored);
	return !ready;
}

/* Wait for the departure after an early wakeup. Adapt the lead so that three wakeups in four are in time. */
static void spin(struct gn_worker *w, gn_time due, gn_time now)
{
	w->lead =
		now > due ? GN_MIN(w->lead + 3 * LEAD_STEP, LEAD_MAX) : w->lead - GN_MIN(w->lead, LEAD_STEP);
	while (gn_now() < due && (w->all->min_delay > LEAD_MAX || gn_packet_io_peek(&w->io) == GN_NEVER))
		;
}

static void wait_for_work(struct gn_worker *w)
{
	const gn_time now = gn_now();
	const struct sleep s = plan_sleep(w, now);

	if (s.until <= now || (s.watches && gn_packet_io_peek(&w->io) != GN_NEVER))
		return;
	pthread_mutex_unlock(&w->lock);
	const bool expired = sleep_for(w, &s, now);
	const gn_time woke = gn_now();

	pthread_mutex_lock(&w->lock);
	w->load.slept += woke - now;
	if (expired && s.early)
		spin(w, s.until + w->lead, woke);
}

static void *work(void *worker)
{
	struct gn_worker *w = worker;

	pthread_mutex_lock(&w->lock);
	for (;;) {
		step(w);
		/* A pause must not take this sample, because it cannot count a sleep that has not ended. */
		gn_load_sample(&w->load, w->forwarder.now);
		wait_for_work(w);
		if (!w->all->pausing)
			continue;
		/* A mutex is not fair, so a busy thread must wait elsewhere until the pause is over. */
		pthread_mutex_unlock(&w->lock);
		pthread_mutex_lock(&w->all->pause);
		pthread_mutex_unlock(&w->all->pause);
		pthread_mutex_lock(&w->lock);
	}
	return NULL;
}

/* ---- all workers ---- */

static void open_tunnels(struct gn_workers *all)
{
	const struct gn_tunnels *t = all->tunnels;
	const uint32_t directions = 2 * all->links.t->n_links;

	for (uint32_t m = 0; m < t->n_machines; m++)
		if (t->peers[m].path.transit != GN_NEVER)
			all->transit = GN_MAX(all->transit, t->peers[m].path.transit);
	all->links.transit_bound = 2 * (all->transit + NAP_MAX);
	all->small_buffer = gn_tunnel_socket_buffer(t) < NAP_BUFFER_BYTES;
	for (uint32_t i = 0; i < all->n; i++) {
		struct gn_worker *w = &all->each[i];

		pthread_mutex_init(&w->inbox_lock, NULL);
		w->forwarder.export = export;
		w->forwarder.tunnels = gn_alloc(t->n_machines, sizeof(*w->forwarder.tunnels));
		gn_tunnel_sender_init(&w->sender, t, directions, i);
	}
	all->receiver = gn_alloc(1, sizeof(*all->receiver));
	all->receiver->take = distribute;
	all->receiver->context = all;
	gn_tunnel_receiver_init(all->receiver, t, directions, all->each->forwarder.tunnels);
}

/* A frame between machines may meet a nap on each, and some of its delay must remain as a margin. */
static void update_min_delay(struct gn_workers *all)
{
	const gn_dur least = gn_links_min_delay(&all->links);

	all->min_delay = all->tunnels ? (least - GN_MIN(least, all->transit)) / 4 : least;
}

int gn_workers_open(struct gn_workers *all, uint32_t n, struct gn_err *err)
{
	int r = 0;

	pthread_mutex_init(&all->pause, NULL);
	all->each = gn_alloc(n, sizeof(*all->each));
	for (; !r && all->n < n; all->n++) {
		struct gn_worker *w = &all->each[all->n];

		w->all = all;
		w->forwarder = (struct gn_forwarder){ .links = &all->links, .transmit = transmit };
		w->clock_offset = gn_realtime_offset();
		w->lead = LEAD_MAX / 4;
		pthread_mutex_init(&w->lock, NULL);
		w->wake = eventfd(0, EFD_CLOEXEC);
		r = w->wake < 0 ? gn_fail(err, -errno, "cannot create an eventfd: %m")
				: gn_packet_io_open(&w->io, all->links.t, err);
	}
	if (r)
		return r;
	if (all->tunnels)
		open_tunnels(all);
	r = gn_workers_select(all);
	return r ? gn_fail(err, r, "cannot attach a socket filter: %s", strerror(-r)) : 0;
}

int gn_workers_start(struct gn_workers *all, struct gn_err *err)
{
	pthread_t thread;
	int r = 0;

	update_min_delay(all);
	for (uint32_t i = 0; !r && i < all->n; i++)
		r = pthread_create(&thread, NULL, work, &all->each[i]);
	return r ? gn_fail(err, -r, "cannot create a thread: %s", strerror(r)) : 0;
}

void gn_workers_pause(struct gn_workers *all)
{
	pthread_mutex_lock(&all->pause);
	all->pausing = true;
	for (uint32_t i = 0; i < all->n; i++)
		pthread_mutex_lock(&all->each[i].lock);
	for (uint32_t i = 0; i < all->n; i++)
		step(&all->each[i]);
}

void gn_workers_resume(struct gn_workers *all)
{
	update_min_delay(all);
	all->pausing = false;
	for (uint32_t i = 0; i < all->n; i++) {
		pthread_mutex_unlock(&all->each[i].lock);
		eventfd_write(all->each[i].wake, 1);
	}
	pthread_mutex_unlock(&all->pause);
}

int gn_workers_select(struct gn_workers *all)
{
	int r = 0;

	for (uint32_t i = 0; !r && i < all->n; i++)
		r = gn_packet_io_select(&all->each[i].io, &all->links, i, all->n);
	return r;
}

void gn_workers_admit_held(struct gn_workers *all)
{
	for (uint32_t i = 0; i < all->n; i++)
		gn_forwarder_admit_held(&all->each[i].forwarder);
}

void gn_workers_tunnel_counters(const struct gn_workers *all, struct gn_tunnel_counters *ret)
{
	for (uint32_t m = 0; m < all->tunnels->n_machines; m++) {
		struct gn_tunnel_counters sum = all->each->forwarder.tunnels[m];

		for (uint32_t i = 1; i < all->n; i++) {
			const struct gn_tunnel_counters *c = &all->each[i].forwarder.tunnels[m];

			sum.sent += c->sent;
			sum.received += c->received;
			sum.late += c->late;
			sum.lateness_max = GN_MAX(sum.lateness_max, c->lateness_max);
			sum.forged += c->forged;
		}
		ret[m] = sum;
	}
}

struct gn_shaper_load gn_workers_load(struct gn_workers *all, bool reset)
{
	struct gn_thread_load sum = { .missed = 0 };

	for (struct gn_worker *w = all->each; w < all->each + all->n; w++) {
		w->load.missed += gn_packet_io_overflows(&w->io) + w->forwarder.missed;
		w->forwarder.missed = 0;
		gn_load_merge(&sum, &w->load);
		if (reset)
			w->load = (struct gn_thread_load){ .missed = 0 };
	}
	return gn_load_summary(&sum);
}
