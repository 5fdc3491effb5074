/* SPDX-License-Identifier: MIT */
#include "live/process/command_proxy.h"

#include <string.h>
#include <sys/eventfd.h>

#define FORWARD_BUDGET (2 * GN_MSEC)

/* The payload of GN_MESSAGE_COMMAND. */
struct command_request {
	enum { REQUEST_RUN, REQUEST_STOP, REQUEST_ABORT } what;
	uint32_t node, command;
};

/* The payload of GN_MESSAGE_COMMAND_REPORT, up to the end of the output. An empty message says that all
 * runners of the agent have exited. */
struct forwarded_report {
	uint32_t node;
	struct gn_command_report report;
};

/* ---- the coordinator's proxy for the runners of its agents ---- */

struct queued_report {
	struct queued_report *next;
	size_t len;
	char payload[];
};

struct gn_command_proxy {
	const struct gn_topology *t;
	struct gn_dispatcher *d;
	int epoll, has_reports; /* the latter is an eventfd */
	struct queued_report *first, **last;
	bool is_stopping;
	bool has_exited[]; /* by machine */
};

static int on_report(void *context, uint32_t from, const struct gn_channel_message *m,
		     struct gn_err *err GN_UNUSED)
{
	struct gn_command_proxy *p = context;

	eventfd_write(p->has_reports, 1);
	p->has_exited[from] |= !m->len;
	if (m->len <= offsetof(struct forwarded_report, report.output) ||
	    m->len > sizeof(struct forwarded_report))
		return m->len ? -EBADMSG : 0;
	struct queued_report *q = gn_alloc(1, sizeof(*q) + m->len);

	q->len = m->len;
	memcpy(q->payload, m->data, m->len);
	*p->last = q;
	p->last = &q->next;
	return 0;
}

/* After the run, the caller may wait without an event loop, so the messages are handled here. */
int gn_command_proxy_read(struct gn_command_proxy *p, uint32_t *ret_node, struct gn_command_report *ret)
{
	struct forwarded_report f;

	if (!p->first && p->is_stopping)
		gn_dispatcher_handle(p->d);
	while (p->first) {
		GN_CLEANUP(gn_free_p) struct queued_report *q = p->first;

		p->first = q->next;
		p->last = p->first ? p->last : &p->first;
		memcpy(&f, q->payload, q->len);
		((char *)&f)[q->len - 1] = f.report.reason.text[sizeof(f.report.reason.text) - 1] = '\0';
		if (f.report.command >= p->t->n_commands || f.report.outcome > GN_COMMAND_ERROR)
			continue;
		*ret_node = f.node;
		*ret = f.report;
		return 1;
	}
	eventfd_read(p->has_reports, &(eventfd_t){ 0 });
	return 0;
}

int gn_command_proxy_fd(const struct gn_command_proxy *p)
{
	return p->epoll;
}

void gn_command_proxy_run(struct gn_command_proxy *p, uint32_t node, uint32_t command)
{
	const struct command_request request = { REQUEST_RUN, node, command };

	gn_dispatcher_send(p->d, p->t->placement->machine_of[node], GN_MESSAGE_COMMAND, &request,
			   sizeof(request));
}

void gn_command_proxy_stop(struct gn_command_proxy *p, bool aborts)
{
	const struct command_request request = { .what = aborts ? REQUEST_ABORT : REQUEST_STOP };

	if (!p->is_stopping) /* on failure, the caller's waits last until their deadlines */
		epoll_ctl(p->epoll, EPOLL_CTL_ADD, gn_dispatcher_fd(p->d),
			  &(struct epoll_event){ .events = EPOLLIN });
	p->is_stopping = true;
	gn_dispatcher_send(p->d, GN_DISPATCH_ALL, GN_MESSAGE_COMMAND, &request, sizeof(request));
}

/* After an error of the run, the agents may have left their main loops, and would never answer. */
uint32_t gn_command_proxy_left(const struct gn_command_proxy *p)
{
	uint32_t n = p->first != NULL;

	for (uint32_t i = 0; !gn_dispatcher_check(p->d, NULL) && i < gn_dispatcher_count(p->d); i++)
		n += !p->has_exited[i] && gn_dispatcher_is_open(p->d, i);
	return n;
}

int gn_command_proxy_new(const struct gn_topology *t, struct gn_dispatcher *d, struct gn_command_proxy **ret,
			 struct gn_err *err)
{
	struct gn_command_proxy *p = *ret =
		gn_alloc(1, sizeof(*p) + gn_dispatcher_count(d) * sizeof(*p->has_exited));

	p->t = t;
	p->d = d;
	p->last = &p->first;
	p->epoll = epoll_create1(EPOLL_CLOEXEC);
	p->has_reports = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
	if (p->epoll < 0 || p->has_reports < 0 ||
	    epoll_ctl(p->epoll, EPOLL_CTL_ADD, p->has_reports, &(struct epoll_event){ .events = EPOLLIN }) <
		    0)
		return gn_fail(err, -errno, "cannot wait for the commands that run in the nodes: %m");
	gn_dispatcher_on(d, GN_MESSAGE_COMMAND_REPORT, on_report, p);
	return 0;
}

void gn_command_proxy_free(struct gn_command_proxy *p)
{
	if (!p)
		return;
	gn_dispatcher_on(p->d, GN_MESSAGE_COMMAND_REPORT, NULL, NULL);
	for (struct queued_report *q = p->first, *next; q; q = next) {
		next = q->next;
		free(q);
	}
	gn_close_p(&p->epoll);
	gn_close_p(&p->has_reports);
	free(p);
}

/* ---- an agent's server for that proxy ---- */

struct gn_command_server {
	const struct gn_topology *t;
	struct gn_dispatcher *d;
	struct gn_command_runners *local;
	struct command_request *waiting; /* for room in a runner's socket */
	size_t n, cap, next;
	bool owes_exit; /* the coordinator waits until the runners have exited */
};

static void pass_requests(struct gn_command_server *s)
{
	while (s->next < s->n &&
	       gn_command_runners_run(s->local, s->waiting[s->next].node, s->waiting[s->next].command))
		s->next++;
	if (s->next == s->n)
		s->next = s->n = 0;
}

static void report_exit(struct gn_command_server *s)
{
	if (!s->owes_exit || gn_command_runners_left(s->local))
		return;
	s->owes_exit = false;
	gn_dispatcher_send(s->d, 0, GN_MESSAGE_COMMAND_REPORT, "", 0);
}

static int on_request(void *context, uint32_t from GN_UNUSED, const struct gn_channel_message *m,
		      struct gn_err *err GN_UNUSED)
{
	struct gn_command_server *s = context;
	struct command_request request;

	if (m->len != sizeof(request))
		return -EBADMSG;
	memcpy(&request, m->data, sizeof(request));
	if (request.what != REQUEST_RUN) {
		(request.what == REQUEST_STOP ? gn_command_runners_stop : gn_command_runners_abort)(s->local);
		s->owes_exit = true;
		report_exit(s);
		return 0;
	}
	if (request.node >= s->t->n_nodes || request.command >= s->t->n_commands)
		return -EBADMSG;
	*GN_APPEND(s->waiting, s->n, s->cap) = request;
	pass_requests(s);
	return 0;
}

int gn_command_server_forward(struct gn_command_server *s, struct gn_err *err)
{
	const struct gn_clock_estimate clock = gn_dispatcher_clock(s->d, 0);
	const gn_time until = gn_now() + FORWARD_BUDGET;
	struct forwarded_report f;
	int r = 0;

	pass_requests(s);
	while (gn_now() < until && (r = gn_command_runners_read(s->local, &f.node, &f.report, err)) > 0) {
		gn_time *const times[] = { &f.report.began, &f.report.ready, &f.report.ended };

		for (size_t i = 0; i < GN_ARRAY_LEN(times); i++)
			*times[i] = *times[i] ? gn_clock_to_coordinator(&clock, *times[i]) : 0;
		gn_dispatcher_send(s->d, 0, GN_MESSAGE_COMMAND_REPORT, &f,
				   offsetof(struct forwarded_report, report.output) +
					   strlen(f.report.output) + 1);
	}
	report_exit(s);
	return GN_MIN(r, 0);
}

struct gn_command_server *gn_command_server_new(const struct gn_topology *t, struct gn_dispatcher *d,
						struct gn_command_runners *local)
{
	struct gn_command_server *s =
		gn_memdup(&(struct gn_command_server){ .t = t, .d = d, .local = local }, sizeof(*s));

	gn_dispatcher_on(d, GN_MESSAGE_COMMAND, on_request, s);
	return s;
}

void gn_command_server_free(struct gn_command_server *s)
{
	if (!s)
		return;
	gn_dispatcher_on(s->d, GN_MESSAGE_COMMAND, NULL, NULL);
	free(s->waiting);
	free(s);
}
