/* SPDX-License-Identifier: MIT */
#include "live/channel/dispatcher.h"

#include <sys/eventfd.h>

#include "util/loop.h"

#define REPLY_TIMEOUT	 (8 * GN_SEC)
#define WATCHDOG_SILENCE (3 * GN_SEC) /* less than the time after which the agents give up */
#define CHECK_INTERVAL	 (50 * GN_MSEC)
#define HANDLING_BUDGET	 GN_MSEC /* per connection, so that a busy agent cannot delay the schedule */

struct connection {
	struct gn_run_connection c;
	uint32_t events; /* watched by epoll; 0 if the connection is not registered */
	bool is_held, is_closed;
};

struct gn_dispatcher {
	int epoll;
	int pending; /* an eventfd that is readable while a channel's buffer may hold messages */
	int error;
	struct gn_err why;
	struct {
		gn_message_handler *call;
		void *context;
	} handlers[GN_MESSAGE_END];
	uint32_t n;
	struct connection of[];
};

void gn_heartbeat_lose(struct gn_heartbeat *h, const char *cause)
{
	if (!h->is_lost)
		gn_fail(&h->cause, 0, "%s", cause);
	h->is_lost = true;
}

static void watch(struct gn_dispatcher *d, struct connection *c)
{
	const uint32_t wanted = (uint32_t)gn_channel_events(c->c.channel) & ~(c->is_held ? EPOLLIN : 0u);
	struct epoll_event event = { .events = c->is_closed ? 0 : wanted };
	const int operation = !event.events ? EPOLL_CTL_DEL : c->events ? EPOLL_CTL_MOD : EPOLL_CTL_ADD;

	if (event.events != c->events && !epoll_ctl(d->epoll, operation, gn_channel_fd(c->c.channel), &event))
		c->events = event.events;
}

static void lose(struct gn_dispatcher *d, struct connection *c, const char *cause)
{
	const struct gn_heartbeat *h = c->c.heartbeat;

	if (h->watched && gn_now() > h->watched + WATCHDOG_SILENCE)
		cause = "the watchdog process of the coordinator was killed or frozen";
	if (!c->is_closed && !d->error)
		d->error = gn_fail(&d->why, -ENOTCONN, "%s was lost: %s", c->c.name,
				   h->is_lost ? h->cause.text : cause);
	c->is_closed = true;
	watch(d, c);
}

static void lose_by_error(struct gn_dispatcher *d, struct connection *c, int error)
{
	lose(d, c,
	     error == -EBADMSG	 ? "it sent an invalid message"
	     : error == -ENOBUFS ? "it does not read its messages"
				 : "its connection was closed");
}

/* After a failed write, the messages that have been received are still read, because they may name the cause.
 */
static void send_one(struct gn_dispatcher *d, struct connection *c, enum gn_message_type type,
		     const void *data, size_t len)
{
	const int r = c->is_closed ? 0 : gn_channel_send(c->c.channel, type, data, len, NULL);

	if (r < 0 && r != -EPIPE)
		lose_by_error(d, c, r);
	watch(d, c);
}

void gn_dispatcher_send(struct gn_dispatcher *d, uint32_t to, enum gn_message_type type, const void *data,
			size_t len)
{
	if (to != GN_DISPATCH_ALL)
		send_one(d, &d->of[to], type, data, len);
	for (uint32_t i = 0; to == GN_DISPATCH_ALL && i < d->n; i++)
		send_one(d, &d->of[i], type, data, len);
}

void gn_dispatcher_send_pack(struct gn_dispatcher *d, uint32_t to, enum gn_message_type type,
			     const struct gn_pack *p)
{
	if (!p->overflow)
		gn_dispatcher_send(d, to, type, p->data, p->len);
	else if (!d->error)
		d->error = gn_fail(&d->why, -EMSGSIZE, "a message for another machine exceeds %d bytes",
				   GN_MESSAGE_MAX);
}

void gn_dispatcher_send_text(struct gn_dispatcher *d, uint32_t to, enum gn_message_type type, uint32_t number,
			     const char *text)
{
	struct gn_pack p;

	gn_pack_init(&p);
	gn_pack_u32(&p, number);
	gn_pack_string(&p, text);
	gn_dispatcher_send_pack(d, to, type, &p);
}

void gn_dispatcher_watch(struct gn_dispatcher *d, uint32_t i)
{
	watch(d, &d->of[i]);
}

static void dispatch(struct gn_dispatcher *d, uint32_t i, const struct gn_channel_message *m)
{
	const enum gn_message_type type = d->handlers[m->type].call ? m->type : GN_MESSAGE_OTHER;
	struct gn_err why = { "invalid message" };

	if (!d->handlers[type].call)
		return;
	const int r = d->handlers[type].call(d->handlers[type].context, i, m, &why);

	if (r < 0 && !d->error)
		d->error = gn_fail(&d->why, r, "%s: %s", d->of[i].c.name, why.text);
}

static void handle_one(struct gn_dispatcher *d, uint32_t i)
{
	const gn_time until = gn_now() + HANDLING_BUDGET;
	struct connection *c = &d->of[i];
	struct gn_channel_message m;
	int r = 0;

	if (!c->is_closed)
		gn_channel_flush(c->c.channel, NULL);
	while (!c->is_closed && !c->is_held && (r = gn_channel_next(c->c.channel, &m, NULL)) == 1) {
		dispatch(d, i, &m);
		if (gn_now() > until) {
			eventfd_write(d->pending, 1);
			break;
		}
	}
	if (r < 0)
		lose_by_error(d, c, r);
	watch(d, c);
}

void gn_dispatcher_handle(struct gn_dispatcher *d)
{
	eventfd_t ignored;

	eventfd_read(d->pending, &ignored);
	for (uint32_t i = 0; i < d->n; i++)
		handle_one(d, i);
}

int gn_dispatcher_check(struct gn_dispatcher *d, struct gn_err *err)
{
	for (uint32_t i = 0; d && i < d->n; i++) {
		if (d->of[i].is_closed || d->of[i].is_held || !d->of[i].c.heartbeat->is_lost)
			continue;
		/* A machine that has ended its part regularly also stops its heartbeats. */
		if (!gn_wait_for(gn_channel_fd(d->of[i].c.channel), POLLIN, 0) &&
		    !gn_wait_for(d->pending, POLLIN, 0))
			lose(d, &d->of[i], "");
	}
	return d && d->error ? gn_fail(err, d->error, "%s", d->why.text) : 0;
}

int gn_dispatcher_wait(struct gn_dispatcher *d, bool (*is_awaited)(void *context, uint32_t i), void *context,
		       struct gn_err *err)
{
	gn_time deadline = gn_now() + REPLY_TIMEOUT;

	for (uint32_t i = 0; i < d->n; i++) {
		while (!d->of[i].is_closed && is_awaited(context, i)) {
			const size_t queued = gn_channel_queued(d->of[i].c.channel);
			const bool is_idle = !gn_wait_for(d->epoll, POLLIN, gn_now() + CHECK_INTERVAL);

			gn_dispatcher_handle(d);
			gn_dispatcher_check(d, NULL);
			if (gn_channel_queued(d->of[i].c.channel) < queued) /* a slow reader is not lost */
				deadline = gn_now() + REPLY_TIMEOUT;
			if (is_idle && gn_now() > deadline && is_awaited(context, i))
				lose(d, &d->of[i], "it did not reply");
		}
	}
	return gn_dispatcher_check(d, err);
}

void gn_dispatcher_hold(struct gn_dispatcher *d, uint32_t i, bool hold)
{
	d->of[i].is_held = hold;
	watch(d, &d->of[i]);
	if (!hold)
		eventfd_write(d->pending, 1);
}

void gn_dispatcher_finish(struct gn_dispatcher *d, uint32_t i)
{
	d->of[i].is_closed = true;
	watch(d, &d->of[i]);
}

void gn_dispatcher_on(struct gn_dispatcher *d, enum gn_message_type type, gn_message_handler *handler,
		      void *context)
{
	d->handlers[type].call = handler;
	d->handlers[type].context = context;
}

bool gn_dispatcher_has_backlog(const struct gn_dispatcher *d, uint32_t i)
{
	return gn_channel_queued(d->of[i].c.channel) > GN_CONNECTION_QUEUE / 16;
}

bool gn_dispatcher_is_open(const struct gn_dispatcher *d, uint32_t i)
{
	return !d->of[i].is_closed;
}

uint32_t gn_dispatcher_count(const struct gn_dispatcher *d)
{
	return d->n;
}

struct gn_channel *gn_dispatcher_channel(const struct gn_dispatcher *d, uint32_t i)
{
	return d->of[i].c.channel;
}

struct gn_clock_estimate gn_dispatcher_clock(const struct gn_dispatcher *d, uint32_t i)
{
	const struct gn_heartbeat *h = d->of[i].c.heartbeat;
	struct gn_clock_estimate e = gn_machine_clock_get(&h->clock);
	const gn_time watched = h->watched;

	/* Without a watchdog, the clocks may drift apart by 1000 ppm, and the estimate by twice as much. */
	if (watched && gn_now() > watched + 2 * CHECK_INTERVAL)
		e.error += 3 * (gn_now() - watched) / 1000;
	return e;
}

int gn_dispatcher_fd(const struct gn_dispatcher *d)
{
	return d->epoll;
}

int gn_dispatcher_new(const struct gn_run_connection *connections, uint32_t n, struct gn_dispatcher **ret,
		      struct gn_err *err)
{
	struct gn_dispatcher *d = gn_alloc(1, sizeof(*d) + n * sizeof(*d->of));
	struct epoll_event readable = { .events = EPOLLIN };

	d->epoll = epoll_create1(EPOLL_CLOEXEC);
	d->pending = eventfd(1, EFD_CLOEXEC | EFD_NONBLOCK);
	if (d->epoll < 0 || d->pending < 0 || epoll_ctl(d->epoll, EPOLL_CTL_ADD, d->pending, &readable)) {
		const int r = gn_fail(err, -errno, "cannot wait for messages from other machines: %m");

		gn_dispatcher_free(d);
		return r;
	}
	for (; d->n < n; d->n++) {
		d->of[d->n].c = connections[d->n];
		watch(d, &d->of[d->n]);
	}
	*ret = d;
	return 0;
}

struct gn_dispatcher *gn_dispatcher_free(struct gn_dispatcher *d)
{
	if (d) {
		gn_close_p(&d->epoll);
		gn_close_p(&d->pending);
	}
	free(d);
	return NULL;
}
