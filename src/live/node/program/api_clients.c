/* SPDX-License-Identifier: MIT */
#include "live/node/program/api_clients.h"

#include <string.h>
#include <sys/socket.h>

static void drop(struct gn_api_client *c)
{
	gn_descriptor_watch(c->all->loop, &c->d, 0);
	gn_close_p(&c->d.fd);
	gn_buffer_done(&c->out);
	c->in_use = false;
}

/* Write as much as the socket accepts, and poll for writability if data remains. A client that has stopped
 * reading stays connected, because it may still send requests. */
static void flush(struct gn_api_client *c)
{
	if (!c->output_closed && gn_buffer_write(&c->out, c->d.fd) < 0)
		c->output_closed = true;
	if (c->output_closed)
		c->out.n = 0;
	if (c->input_closed && (c->output_closed || (!c->out.n && !c->topics && !c->waiting)))
		drop(c);
	else
		gn_descriptor_watch(c->all->loop, &c->d,
				    (c->input_closed ? 0 : EPOLLIN) | (c->out.n ? EPOLLOUT : 0) | EPOLLHUP);
}

void gn_api_send_text(struct gn_api_client *c, const char *text, size_t n)
{
	if (!c->in_use || c->output_closed)
		return;
	if (gn_buffer_add(&c->out, text, n, GN_API_UNREAD_MAX + c->all->history.n))
		flush(c);
	else
		drop(c);
}

static char *text_of(const json_t *line, size_t *ret_n)
{
	char *text = line ? json_dumps(line, JSON_COMPACT) : NULL,
	     *whole = text ? gn_format("%s\n", text) : NULL;

	free(text);
	*ret_n = whole ? strlen(whole) : 0;
	return whole;
}

void gn_api_send(struct gn_api_client *c, const json_t *line)
{
	size_t n;
	GN_CLEANUP(gn_free_p) char *text = text_of(line, &n);

	if (text)
		gn_api_send_text(c, text, n);
}

void gn_api_broadcast(struct gn_api_clients *all, enum gn_api_topic what, const json_t *line, bool keep)
{
	size_t n;
	GN_CLEANUP(gn_free_p) char *text = text_of(line, &n);

	if (!text)
		return;
	if (keep)
		gn_buffer_add(&all->history, text, n, GN_API_HISTORY_MAX);
	for (size_t i = 0; i < GN_API_CLIENTS; i++)
		if (all->clients[i].topics & what)
			gn_api_send_text(&all->clients[i], text, n);
}

void gn_api_subscribe(struct gn_api_client *c, enum gn_api_topic what)
{
	if (what == GN_API_EVENTS && !(c->topics & what) && c->all->history.n)
		gn_api_send_text(c, c->all->history.text, c->all->history.n);
	if (c->in_use)
		c->topics |= what;
}

/* ---- requests ---- */

static void handle_lines(struct gn_api_client *c)
{
	char *line = c->in, *end;

	while (c->in_use && (end = memchr(line, '\n', c->n - (size_t)(line - c->in)))) {
		if (end > line)
			c->all->on_line(c->all->context, c, line, (size_t)(end - line));
		line = end + 1;
	}
	c->n -= (size_t)(line - c->in);
	memmove(c->in, line, c->n);
	if (c->n == sizeof(c->in)) /* the request is too long */
		drop(c);
}

static void on_client(struct gn_descriptor *d)
{
	struct gn_api_client *c = d->context;

	if (d->ready & EPOLLIN) {
		const ssize_t got = recv(d->fd, c->in + c->n, sizeof(c->in) - c->n, MSG_DONTWAIT);

		if (got > 0) {
			c->n += (size_t)got;
			handle_lines(c);
		} else if (!got) { /* half-closed: the client may still read */
			c->input_closed = true;
		} else if (errno != EAGAIN && errno != EINTR) {
			c->input_closed = c->output_closed = true;
		}
	} else if (d->ready & (EPOLLHUP | EPOLLERR)) {
		drop(c);
	}
	if (c->in_use)
		flush(c);
}

void gn_api_accept(struct gn_api_clients *all, int listener)
{
	GN_CLEANUP(gn_close_p) int fd = accept4(listener, NULL, NULL, SOCK_CLOEXEC | SOCK_NONBLOCK);
	struct gn_api_client *c = NULL;

	for (size_t i = 0; i < GN_API_CLIENTS && !c; i++)
		c = all->clients[i].in_use ? NULL : &all->clients[i];
	if (fd < 0 || !c)
		return;
	*c = (struct gn_api_client){ .all = all, .number = ++all->n_accepted, .in_use = true };
	c->d = (struct gn_descriptor){ .fd = gn_steal_fd(&fd), .on_ready = on_client, .context = c };
	if (gn_descriptor_watch(all->loop, &c->d, EPOLLIN) < 0)
		drop(c);
}
